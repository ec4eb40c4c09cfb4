# SPDX-License-Identifier: Apache-2.0
"""Certificates as companies issue them. Each key type and file layout works in all verbs, or all name the same cause.

A layout lists the certificates of a file: L is the leaf, I its issuer and R the root. A small letter is an expired copy, and
N is a copy of the leaf that is not valid yet.
"""
import calendar
import concurrent.futures
import contextlib
import itertools
import json
import os
import re
import shutil
import socket
import ssl
import subprocess
import time
import unittest

import class_pool
from authority import DAY, Authority, stamp
from hosts import Host, absent_node
from test_health import set_clock
from world import PATIENCE_SECONDS, World, await_that, free_port, program

KEYS = {"rsa": "RSA", "rsa-pss": "RSA-PSS", "ed25519": "ED25519", "ed448": "ED448",
        **{curve: f"EC -pkeyopt ec_paramgen_curve:{curve}" for curve in ("P-256", "P-384", "P-521")}}
UNUSABLE_KEYS = {"secp256k1": "EC -pkeyopt ec_paramgen_curve:secp256k1", "rsa-1024": "RSA -pkeyopt rsa_keygen_bits:1024"}
LAYOUTS = ["LI", "RIL", "L", "rilLIR"]
MORE_LAYOUTS = ["LIR", "LRI", "ILR", "IRL", "RLI", "IL", "LLII", "NLI"]
PLACES = ["shared", "link", "cluster", "admin"]
LEAF = ["subjectAltName=URI:spiffe://mpreg/federation/us/bridge/us-1,IP:127.0.0.1", "extendedKeyUsage=serverAuth,clientAuth"]
AUTHORITY = ["basicConstraints=critical,CA:TRUE", "keyUsage=keyCertSign,cRLSign"]


def certificates(text):
    return re.findall(r"(?s)-----BEGIN CERTIFICATE-----.*?-----END CERTIFICATE-----\n", text)


def setUpModule():
    """These tests include what the host's own OpenSSL configuration forbids."""
    if os.environ.get("OPENSSL_CONF") == class_pool.OPENSSL_CONF:
        del os.environ["OPENSSL_CONF"]


class CompanyCase(unittest.TestCase):
    """The company has a root and an issuing authority. Its bridge us-1 dials eu with the shared certificate, and ap with another."""

    @classmethod
    def setUpClass(cls):
        cls.world = World()
        cls.addClassCleanup(cls.world.close)
        cls.root = Authority(cls.world, "root")
        cls.issuer = Authority(cls.world, "issuer", cls.root)
        cls.partners = Authority(cls.world, "partners")
        for name in ("eu-1", "ap-1", "sa-1"):
            cls.partners.issue(name)
        cls.texts = {"R": cls.root.text(), "I": certificates(cls.issuer.text())[0],
                     "r": cls.sign(cls.root, "root", -9 * DAY, -DAY, "-selfsign"), "i": cls.sign(cls.root, "issuer", -9 * DAY, -DAY)}
        cls.numbers = itertools.count()
        cls.eu = Host(cls.world, "eu-1")
        cls.eu.ctl("init --federation eu --out .")

    @staticmethod
    def sign(authority, name, start, end, *options):
        return authority.run("-in", f"{name}.csr", "-startdate", stamp(start), "-enddate", stamp(end), *options)

    def request(self, key, extensions):
        """Makes KEY.key once, and KEY.csr."""
        if not os.path.exists(self.world.path(f"{key}.key")):
            self.root.openssl("genpkey", "-algorithm", *{**KEYS, **UNUSABLE_KEYS}[key].split(), "-out", f"{key}.key")
        self.root.openssl("req", "-new", "-key", f"{key}.key", "-subj", f"/CN={key}", "-out", f"{key}.csr",
                          *(f"-addext={one}" for one in extensions))

    def issue(self, key):
        """The certificates by letter. The leaf is due for renewal in 30 days."""
        self.request(key, LEAF)
        dates = {"L": (-30 * DAY, 60 * DAY), "l": (-9 * DAY, -DAY), "N": (50 * DAY, 140 * DAY)}
        return {**self.texts, **{letter: self.sign(self.issuer, key, *span) for letter, span in dates.items()}}

    def host_allows(self, key, text):
        """Whether the OpenSSL configuration of this host lets TLS 1.3 use the key."""
        server = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        server.load_cert_chain(self.world.write(f"{key}.pem", text), self.world.path(f"{key}.key"))
        hello = ssl.MemoryBIO()
        try:
            with contextlib.suppress(ssl.SSLWantReadError):
                ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT).wrap_bio(ssl.MemoryBIO(), hello, server_hostname="us").do_handshake()
            with contextlib.suppress(ssl.SSLWantReadError):
                server.wrap_bio(hello, ssl.MemoryBIO(), server_side=True).do_handshake()
        except ssl.SSLError:
            return False
        return True

    def put(self, host, place, key, text):
        self.world.write(f"{host.name}/{place}.pem", text)
        shutil.copy(self.world.path(f"{key}.key"), host.path(f"{place}.key"))

    def bridge(self, key, text):
        """A folder with this key and certificate file in each place."""
        host = Host(self.world, f"us.{next(self.numbers)}")
        host.ports = {place: free_port() for place in PLACES}
        files = {place: {"cert_file": f"{place}.pem", "key_file": f"{place}.key"} for place in PLACES}
        links = [{"name": name, "federation": name, "connect": f"127.0.0.1:{host.ports[place]}", "ca_file": "partners.pem", **more}
                 for name, place, more in (("eu", "shared", {}), ("ap", "link", files["link"]))]
        host.config = {"bridge": {"name": "us-1", "federation": "us"}, "tls": files["shared"], "links": links, "peers_dir": ".peers",
                       "cluster": {"cluster_id": "us", "listen": f"wss://127.0.0.1:{host.ports['cluster']}",
                                   "tls": {**files["cluster"], "ca_file": "own-authority.pem", "require_client_cert": False}},
                       "admin": {"listen": f"127.0.0.1:{host.ports['admin']}", "tls": files["admin"]},
                       "state_dir": "state", "leave_time": "0s"}
        self.world.write(f"{host.name}/bridge.yaml", json.dumps(host.config))
        self.world.write(f"{host.name}/own-authority.pem", "".join(self.texts[letter] for letter in "riRI"))
        shutil.copy(self.world.path("partners.pem"), host.folder)
        for place in PLACES:
            self.put(host, place, key, text)
        return host

    def check(self, host, code, name="mpreg-bridge", config="bridge.yaml"):
        done = subprocess.run([program(name), "--check", "--config", host.path(config)], capture_output=True, text=True, check=False)
        self.assertEqual(done.returncode, code, done.stderr)
        return done.stderr

    @staticmethod
    def faults(host):
        """What doctor finds wrong with the files."""
        checks = host.json("doctor", 1)["checks"]
        return "\n".join(one["text"] for one in checks if one["group"] == "files" and one["state"] == "failed")

    def pinned(self, host, options=""):
        """The authority file that a new partner gets from an invitation."""
        host.ctl(f"peer invite sa --dial --files-only --out invitation {options}")
        partner = Host(self.world, f"sa.{next(self.numbers)}")
        config = {"bridge": {"name": "sa-1", "federation": "sa"}, "cluster": {"cluster_id": "sa", "listen": "ws://127.0.0.1:9100"},
                  "tls": {"cert_file": self.world.path("sa-1.pem"), "key_file": "absent.key"}, "link_listen": "127.0.0.1:9443", "peers_dir": "peers"}
        self.world.write(f"{partner.name}/bridge.yaml", json.dumps(config))
        partner.ctl(f"peer accept {host.path('invitation')} --files-only --authority {self.world.path('partners.pem')}")
        return partner.read("peers/us.d/ca.pem")

    def presented(self, host, trusted):
        """Runs the bridge. The certificate that it presents in each place, verified with `trusted`."""
        found = {}
        with contextlib.ExitStack() as stack:
            listeners = {place: stack.enter_context(socket.create_server(("127.0.0.1", host.ports[place]))) for place in PLACES[:2]}
            stack.callback(host.end)
            host.start()
            for place, partner in (("shared", "eu-1"), ("link", "ap-1")):
                context = self.context(ssl.PROTOCOL_TLS_SERVER, trusted)
                context.load_cert_chain(self.world.path(f"{partner}.pem"), self.world.path(f"{partner}.key"))
                context.set_alpn_protocols(["mpreg-link/1"])
                listeners[place].settimeout(PATIENCE_SECONDS)
                with context.wrap_socket(listeners[place].accept()[0], server_side=True) as connection:
                    found[place] = connection.getpeercert(True)
            host.ctl("links")
            found.update({place: self.served(host, place, trusted) for place in PLACES[2:]})
        return {place: ssl.DER_cert_to_PEM_cert(one) for place, one in found.items()}

    def served(self, host, place, trusted):
        plain = socket.create_connection(("127.0.0.1", host.ports[place]), PATIENCE_SECONDS)
        with self.context(ssl.PROTOCOL_TLS_CLIENT, trusted).wrap_socket(plain, server_hostname="127.0.0.1") as connection:
            return connection.getpeercert(True)

    @staticmethod
    def context(role, trusted):
        context = ssl.SSLContext(role)
        context.verify_mode = ssl.CERT_REQUIRED
        context.load_verify_locations(cadata=trusted)
        return context

    @staticmethod
    def renewals(host, options="", code=0):
        return {os.path.basename(one["file"]).split(".")[0]: one for one in host.json(f"cert renew {options}", code)["certificates"]}

    def assert_refused(self, cause, key, text, good):
        """Each verb names the file and the cause, in whichever place it is. The other places have the `good` P-256 certificates."""
        for place in PLACES:
            with self.subTest(cause=cause, place=place):
                host = self.bridge("P-256", good["L"] + good["I"])
                self.put(host, place, key, text)
                said = {"--check": self.check(host, 2), "doctor": self.faults(host), "backup": host.ctl("backup saved", 2),
                        "restore": host.ctl("restore saved", 2)}
                if place == "shared":
                    said["invite"] = host.ctl("peer invite sa --dial", 1)
                if place in ("shared", "link"):
                    said["update"] = host.ctl(f"peer update {'eu' if place == 'shared' else 'ap'} --authority own-authority.pem", 1)
                if cause != "has expired":
                    said["renew"] = host.ctl("cert renew", 1)
                for verb, words in said.items():
                    self.assertRegex(words, rf"{cause}.*{place}\.pem|{place}\.pem.*{cause}", verb)
                self.assertNotIn("Start the bridge", said["restore"])


class UsableFiles(CompanyCase):
    def assert_works(self, key, texts, layout):
        host = self.bridge(key, "".join(texts[letter] for letter in layout))
        self.check(host, 0)
        self.assertEqual(self.faults(host), "")
        host.ctl("backup saved")
        pinned = self.pinned(host)
        self.assertEqual(certificates(pinned), [texts[letter] for letter in ("R" if "I" in layout else "RI")])
        self.assertEqual(self.presented(host, pinned), dict.fromkeys(PLACES, texts["L"]))
        host.ctl("cert show shared.pem")
        due = {place: re.fullmatch(r"is not due before (\S+)", one["text"])[1] for place, one in self.renewals(host).items()}
        days = {place: round((calendar.timegm(time.strptime(text, "%Y-%m-%dT%H:%M:%SZ")) - time.time()) / DAY) for place, text in due.items()}
        self.assertEqual(days, dict.fromkeys(PLACES, 30))
        states = {place: one["state"] for place, one in self.renewals(host, "--force", 2).items()}
        self.assertEqual(states, {"shared": "requested", "link": "requested", "cluster": "skipped", "admin": "skipped"})
        self.assertIn(f"CN={key}", self.root.openssl("req", "-in", host.path("link.csr"), "-verify", "-noout", "-subject").replace(" ", ""))

    def test_each_key_type_and_layout_works_in_each_place_and_verb(self):
        texts = {key: self.issue(key) for key in KEYS}
        allowed = [key for key in KEYS if self.host_allows(key, texts[key]["L"])]
        for key in KEYS.keys() - allowed:
            self.assert_refused("cannot sign", key, texts[key]["L"], texts["P-256"])
        cases = [*itertools.product(allowed, LAYOUTS), *itertools.product(["P-256"], MORE_LAYOUTS)]
        with concurrent.futures.ThreadPoolExecutor(3) as pool:
            runs = [pool.submit(self.assert_works, key, texts[key], layout) for key, layout in cases]
        for (key, layout), run in zip(cases, runs, strict=True):
            with self.subTest(key=key, layout=layout):
                run.result()


class OtherFiles(CompanyCase):
    def test_an_unusable_certificate_has_one_cause_in_each_place_and_verb(self):
        good = self.issue("P-256")
        self.request("ed25519", LEAF)
        cases = {"does not belong": ("ed25519", good["R"] + good["L"]), "has expired": ("P-256", good["I"] + good["l"]),
                 "cannot sign": ("secp256k1", self.issue("secp256k1")["L"]), "2048 bits": ("rsa-1024", self.issue("rsa-1024")["L"])}
        for cause, (key, text) in cases.items():
            self.assert_refused(cause, key, text, good)

    def test_check_fails_without_links_and_for_a_node(self):
        host = self.bridge("P-256", self.issue("P-256")["L"])
        self.request("ed25519", LEAF)
        self.world.write(f"{host.name}/bridge.yaml", json.dumps({**host.config, "links": []}))
        self.world.write(f"{host.name}/node.yaml", json.dumps({"node": host.config["cluster"]}))
        for place, arguments in (("shared", ()), ("cluster", ("mpreg-node", "node.yaml"))):
            self.check(host, 0, *arguments)
            shutil.copy(self.world.path("ed25519.key"), host.path(f"{place}.key"))
            self.assertIn(f"{place}.key does not belong", self.check(host, 2, *arguments))
        self.assertIn("shared.key does not belong", self.faults(host))

    def test_an_authority_of_each_key_type_issues_and_renews(self):
        leaf = self.issue("P-256")["L"]
        for key in KEYS:
            with self.subTest(key=key):
                host = self.bridge("P-256", leaf)
                self.request(key, AUTHORITY)
                os.mkdir(host.path("authority"))
                copies = [self.sign(self.root, key, -9 * DAY, end) for end in (-DAY, 390 * DAY)]
                self.put(host, "authority/ca", key, self.texts["R"] + "".join(copies))
                for place in ("shared", "link"):
                    host.ctl(f"cert issue --ca authority --federation us --bridge us-1 --out {place} --force")
                issued = certificates(host.read("link.pem"))
                self.assertEqual(issued[1:], copies[1:])
                self.world.write(f"{host.name}/link.pem", "".join(reversed(issued)))
                states = {place: one["state"] for place, one in self.renewals(host, "--force").items()}
                self.assertEqual(states, {"shared": "renewed", "link": "renewed", "cluster": "skipped", "admin": "skipped"})
                self.assertNotIn(issued[0], host.read("link.pem"))
                self.root.openssl("verify", "-CAfile", "root.pem", "-untrusted", host.path("link.pem"), host.path("link.pem"))

    def test_peer_names_what_the_authority_file_lacks(self):
        host = self.bridge("P-256", self.issue("P-256")["L"])
        for layout, cause in (("R", "CN=issuer"), ("Ri", "has expired")):
            self.world.write(f"{host.name}/given.pem", "".join(self.texts[letter] for letter in layout))
            self.assertIn(cause, host.ctl("peer invite sa --dial --authority given.pem", 1))

    def test_a_partner_of_an_earlier_release_reads_the_issuer_first(self):
        """Those releases trust only the first certificate of `authority`."""
        host = self.bridge("P-256", self.issue("P-256")["L"])
        self.pinned(host)
        self.assertEqual(certificates(json.loads(host.read("invitation"))["authority"]), [self.texts["I"], self.texts["R"]])

    def test_an_update_for_a_link_with_its_own_certificate_is_about_that_one(self):
        host = self.bridge("P-256", self.issue("P-256")["L"])
        self.partners.issue("us-1", out="for-ap")
        for suffix in ("pem", "key"):
            shutil.copy(self.world.path(f"for-ap.{suffix}"), host.path(f"link.{suffix}"))
        self.assertIn("this authority alone", host.ctl("peer update ap --files-only --authority partners.pem"))
        self.assertIn("beside the present ones", host.ctl("peer update eu --files-only --authority partners.pem"))

    def test_a_removed_link_returns_with_the_authority_of_its_own_certificate(self):
        host = self.bridge("P-256", self.issue("P-256")["L"])
        self.partners.issue("us-1", out="for-sa")
        os.makedirs(host.path(".peers/sa.d"))
        self.world.write(f"{host.name}/.peers/sa.d/removed-link.yaml", "name: sa\ncert_file: ../../for-sa.pem\nkey_file: ../../for-sa.key\n")
        self.assertIn("for-sa.pem was not found", host.ctl("peer invite sa --dial", 1))
        self.assertEqual(self.pinned(host, "--authority partners.pem"), self.partners.text())

    def test_a_partner_that_signs_our_issuer_does_not_become_our_root(self):
        host = self.bridge("P-256", self.issue("P-256")["L"])
        os.remove(host.path("own-authority.pem"))
        crossed = self.sign(self.partners, "issuer", -DAY, 300 * DAY)
        self.world.write(f"{host.name}/all.pem", crossed + self.partners.text())
        config = {**host.config, "tls": {**host.config["tls"], "ca_file": "all.pem"}, "cluster": {"cluster_id": "us", "listen": "ws://127.0.0.1:9100"}}
        self.world.write(f"{host.name}/bridge.yaml", json.dumps(config))
        self.assertEqual(self.pinned(host), crossed)

    def test_a_link_outlives_a_change_of_the_issuing_authority(self):
        us, eu = Host(self.world, "us-1"), Host(self.world, "eu-2")
        bundle = self.world.write("bundle.pem", self.texts["I"] + self.texts["R"])
        us.ctl(f"init --federation us --out . --address {us.address} --seed {absent_node()} --authority {bundle}")
        eu.ctl(f"init --federation eu --out . --address {eu.address} --seed {absent_node()}")
        self.world.write("us-1/us-1.pem", self.sign(self.issuer, "us-1/us-1", -DAY, 90 * DAY))
        for host in (us, eu):
            self.addCleanup(host.start().end)
        us.ctl("peer invite eu --out ../invitation")
        eu.ctl("peer accept ../invitation --out ../reply")
        us.ctl("peer accept ../reply")
        # Without --force, the partner accepts only the authority that the link was verified with.
        code = us.json(f"peer update eu --authority {bundle} --out ../update")["code"]
        eu.ctl(f"peer accept ../update --code {code}")
        us.stop()
        eu.await_far()
        successor = Authority(self.world, "next-issuer", self.root)
        self.world.write("us-1/us-1.pem", successor.text() + self.sign(successor, "us-1/us-1", -DAY, 90 * DAY))
        us.start().await_far("eu-1")

    def test_both_versions_of_a_cross_signed_issuer_are_sent(self):
        texts = self.issue("P-256")
        crossed = self.sign(self.partners, "issuer", -DAY, 300 * DAY)
        host = self.bridge("P-256", crossed + texts["L"] + texts["I"])
        self.assertEqual(self.presented(host, self.partners.text()), dict.fromkeys(PLACES, texts["L"]))

    def test_a_cross_signed_root_counts_on_either_side_of_the_root_itself(self):
        texts = self.issue("P-256")
        crossed = self.sign(self.partners, "root", -DAY, 300 * DAY)
        for roots in (crossed + texts["R"], texts["R"] + crossed):
            host = self.bridge("P-256", texts["L"] + texts["I"] + roots)
            for trusted in (self.partners.text(), texts["R"]):
                self.assertEqual(self.presented(host, trusted), dict.fromkeys(PLACES, texts["L"]))

    def test_a_successor_in_the_same_file_comes_into_use_by_itself(self):
        texts = self.issue("P-256")
        successor = self.sign(self.issuer, "P-256", 3600, 90 * DAY)
        for place in ("admin", "shared"):
            host = self.bridge("P-256", texts["L"] + texts["I"])
            self.put(host, place, "P-256", successor + texts["L"] + texts["I"])
            host.environment = set_clock(self.world, 0)
            self.addCleanup(host.start().end)
            self.assertNotIn("certificate.renewed", host.text())
            set_clock(self.world, 7200)
            await_that(f"the successor is in use in {place}", lambda host=host: re.search("certificate.renewed.* days_left=89", host.text()))
            host.end()
