# SPDX-License-Identifier: Apache-2.0
"""What a new connection gets at each port and dial after each change of the files, and whether the tools say the same."""
import contextlib
import functools
import http.server
import json
import os
import pathlib
import re
import shutil
import signal
import socket
import socketserver
import ssl
import subprocess
import textwrap
import threading
import unittest
import urllib.request

from authority import DAY, Authority, stamp
from world import (
    PATIENCE_SECONDS,
    NotYet,
    Process,
    World,
    await_that,
    free_port,
    program,
)

LINK, SIBLING, HTTP = "mpreg-link/1", "mpreg-sibling/1", "http/1.1"
SIBLING_MARK = b'\x01'  # the byte before a sibling's handshake on the cluster port
KEY_TYPES = {"P-256": "EC -pkeyopt ec_paramgen_curve:P-256", "RSA": "RSA", "Ed25519": "ED25519"}
# Each certificate file: the program that has it, and its use and link as the tools name them.
FILES = {"shared": ("us-1", "links", ""), "for-ap": ("us-1", "links", "ap"), "cluster": ("us-1", "cluster", ""), "admin": ("us-1", "admin", ""),
         "node": ("node", "cluster", ""), "node-admin": ("node", "admin", "")}
# Each port and dial: its protocol, and the file that it presents.
PORTS = {"link port": (LINK, "shared"), "sibling port": (SIBLING, "shared"), "cluster port": (HTTP, "cluster"), "admin port": (HTTP, "admin"),
         "node's port": (HTTP, "node"), "node's admin port": (HTTP, "node-admin")}
DIALS = {"link dial": (LINK, "shared"), "dial of a link with its own certificate": (LINK, "for-ap"), "cluster dial": (HTTP, "cluster"),
         "node's dial": (HTTP, "node")}
PLACES = {**PORTS, **DIALS}
BRIDGE = """
bridge: {{name: us-1, federation: us}}
cluster:
  cluster_id: us
  listen: wss://127.0.0.1:{cluster port}
  seeds: ["wss://127.0.0.1:{cluster dial}"]
  tls: {{cert_file: cluster.pem, key_file: cluster.key, ca_file: trusted.pem}}
tls: {{cert_file: shared.pem, key_file: shared.key, ca_file: trusted.pem, crl_file: lists.crl}}
link_listen: 127.0.0.1:{link port}
links:
  - {{name: eu, federation: eu, accept: true, connect: ["127.0.0.1:{link dial}"]}}
  - {{name: ap, federation: ap, connect: ["127.0.0.1:{dial of a link with its own certificate}"], cert_file: for-ap.pem, key_file: for-ap.key}}
retry: {{base: 100ms, cap: 200ms}}
admin: {{listen: "127.0.0.1:{admin port}", tls: {{cert_file: admin.pem, key_file: admin.key, ca_file: trusted.pem}}}}
log: {{format: json}}
"""
NODE = """
node:
  cluster_id: us
  listen: wss://127.0.0.1:{node's port}
  seeds: ["wss://127.0.0.1:{node's dial}"]
  tls: {{cert_file: node.pem, key_file: node.key, ca_file: trusted.pem}}
admin: {{listen: "127.0.0.1:{node's admin port}", tls: {{cert_file: node-admin.pem, key_file: node-admin.key, ca_file: trusted.pem}}}}
log: {{format: json}}
"""


def certificates_in(text):
    return re.findall(r"-----BEGIN CERTIFICATE-----\n.*?-----END CERTIFICATE-----\n", text, re.DOTALL)


def describe(connection):
    """The verified certificate of the other end, with the chain that it has sent."""
    # Python before 3.13 has no public method for the chain.
    return {**connection.getpeercert(), "chain": [one.public_bytes() for one in connection._sslobj.get_unverified_chain()]}


@contextlib.contextmanager
def serving(port, serve):
    """Calls serve(socket, address, server) in a thread for each connection."""
    class Server(socketserver.ThreadingTCPServer):
        allow_reuse_address = daemon_threads = True

    with Server(("127.0.0.1", port), serve) as server:
        threading.Thread(target=server.serve_forever, args=[0.02], daemon=True).start()
        try:
            yield
        finally:
            server.shutdown()


class Programs(World):
    """A bridge and a node with TLS on every port. The test is the other end of each port and dial, as the bridge eu-1."""

    def __init__(self):
        super().__init__()
        self.root = Authority(self, "ca", end=4000 * DAY)
        os.mkdir(self.path("authority"))
        for name in ("ca.pem", "ca.key"):
            shutil.copy(self.path(name), self.path("authority"))
        self.root.issue("eu-1", "visitor", "URI:spiffe://mpreg/federation/eu/bridge/eu-1,IP:127.0.0.1")
        self.root.replace("trusted.pem", self.root.text())
        self.root.replace("lists.crl", self.root.make_list())
        self.listeners = {name: socket.create_server(("127.0.0.1", free_port())) for name in DIALS}
        self.helpers += self.listeners.values()
        self.ports = {name: free_port() for name in PORTS} | {name: one.getsockname()[1] for name, one in self.listeners.items()}
        self.ports["sibling port"] = self.ports["cluster port"]
        self.programs = {"us-1": Process(self, "us-1", "mpreg-bridge", BRIDGE.format_map(self.ports)),
                         "node": Process(self, "node", "mpreg-node", NODE.format_map(self.ports))}
        self.processes += self.programs.values()
        self.days = 100
        self.context = functools.cache(self.make_context)

    def start(self):
        self.issue(self.root)
        for process in self.processes:
            process.start()
        await_that("the admin ports answer", lambda: all(self.get(name, "/metrics") for name in self.programs))

    def read(self, name):
        return pathlib.Path(self.path(name)).read_text(encoding="ascii")

    def make_key(self, key_type):
        self.root.openssl("genpkey", "-algorithm", *KEY_TYPES[key_type].split(), "-out", "next.key")
        self.root.openssl("req", "-new", "-key", "next.key", "-subj", "/CN=next", "-out", "next.csr",
                          "-addext", "subjectAltName=URI:spiffe://mpreg/federation/us/bridge/us-1,IP:127.0.0.1")

    def put_key(self, name, text):
        os.chmod(self.write("key.new", text), 0o600)
        os.replace(self.path("key.new"), self.path(f"{name}.key"))

    def issue(self, issuer, key_type="P-256", start=-60, end=None, files=FILES):
        """Replace each file and its key. Each certificate has its own lifetime, by which the metrics tell them apart."""
        self.make_key(key_type)
        texts = {}
        for name in files:
            self.days += 1
            texts[name] = issuer.run("-in", "next.csr", "-subj", f"/CN={name}", "-startdate", stamp(start), "-enddate", stamp(end or self.days * DAY))
        for name, text in texts.items():
            self.put_key(name, self.read("next.key"))
            self.root.replace(f"{name}.pem", text + (issuer.text() if issuer.parent else ""))

    def make_context(self, protocol, visitor, serves=False):
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER if serves else ssl.PROTOCOL_TLS_CLIENT)
        context.verify_mode = ssl.CERT_REQUIRED
        context.load_verify_locations(self.path("ca.pem"))
        context.load_cert_chain(self.path(f"{visitor}.pem"), self.path(f"{visitor}.key"))
        context.set_alpn_protocols([protocol])
        return context

    def shake_hands(self, place, visitor="visitor"):
        """describe() of a new connection. Raises SSLError if either end refuses the other."""
        protocol, _ = PLACES[place]
        if place in DIALS:
            self.listeners[place].settimeout(PATIENCE_SECONDS)
            plain = self.listeners[place].accept()[0]
        else:
            plain = socket.create_connection(("127.0.0.1", self.ports[place]))
        plain.settimeout(PATIENCE_SECONDS)
        if protocol == SIBLING:
            plain.sendall(SIBLING_MARK)
        with plain, self.context(protocol, visitor, place in DIALS).wrap_socket(
                plain, server_side=place in DIALS, server_hostname=None if place in DIALS else "127.0.0.1") as connection:
            seen = describe(connection)
            if place in PORTS and protocol != SIBLING:
                # A server's refusal comes after the client's handshake.
                connection.sendall(b"GET / HTTP/1.0\r\n\r\n")
                connection.recv(1)
            return seen

    def accepts(self, place, visitor):
        try:
            return bool(self.shake_hands(place, visitor))
        except ssl.SSLError as error:
            if "ALERT" not in str(error.reason):
                raise
            return False

    def get(self, owner, path):
        port = self.ports["admin port" if owner == "us-1" else "node's admin port"]
        with urllib.request.urlopen(f"https://127.0.0.1:{port}{path}", timeout=PATIENCE_SECONDS, context=self.context(HTTP, "visitor")) as answer:
            return answer.read().decode()

    def ask(self, owner, *words, visitor="visitor", knows_root=True):
        """Without the root, mpregctl expects the certificate that is in the file of admin.tls."""
        done = self.ctl(*words, "-o", "json", "--config", self.programs[owner].config_file, MPREG_ADMIN_CERT=self.path(f"{visitor}.pem"),
                        MPREG_ADMIN_KEY=self.path(f"{visitor}.key"), **({"MPREG_ADMIN_CA": self.path("ca.pem")} if knows_root else {}))
        return json.loads(done.stdout)

    def findings(self):
        return [one for one in json.loads(self.get("us-1", "/v1/findings"))["findings"] if one["id"].startswith("certificate-")]

    def complaints(self):
        """What doctor says of certificates. Its other complaints are about the missing partners."""
        checks = self.ask("us-1", "doctor")["checks"]
        return [f"{check['text']}; {check.get('help')}" for check in checks if check["state"] in ("warning", "failed")
                and re.search(r"\.(pem|key|crl)\b|expire", check["text"]) and "share the 2 authorities" not in check["text"]]


class Case(unittest.TestCase):
    maxDiff = None

    def setUp(self):
        self.world = Programs()
        self.addCleanup(self.world.close)
        self.world.start()

    def in_files(self):
        """Without the root, which an end may send or leave out."""
        return {name: [one for one in certificates_in(self.world.read(f"{name}.pem")) if one != self.world.root.text()] for name in FILES}

    def await_served(self, chains):
        """Every port and dial presents its chain of `chains`, and cert show and the metrics name that certificate."""
        world = self.world

        def probe(place, name):
            seen = world.shake_hands(place)
            if [one for one in seen["chain"] if one != world.root.text()] != chains[name]:
                raise NotYet(f"serial {seen['serialNumber']}, in a chain of {len(seen['chain'])}")
            return seen
        served = {name: await_that(f"the {place} presents {name}.pem", lambda place=place, name=name: probe(place, name))
                  for place, (_, name) in PLACES.items()}
        shown = {owner: world.ask(owner, "cert", "show")["certificates"] for owner in world.programs}
        metrics = {owner: world.get(owner, "/metrics") for owner in world.programs}
        for name, (owner, use, link) in FILES.items():
            self.assertEqual([int(one["serial"], 16) for one in shown[owner] if (one["kind"], one["use"], one["link"] or "") == ("certificate", use, link)],
                             [int(served[name]["serialNumber"], 16)], name)
            lifetime = ssl.cert_time_to_seconds(served[name]["notAfter"]) - ssl.cert_time_to_seconds(served[name]["notBefore"])
            labels = f'use="{use}",link="{link}",side="own",kind="certificate"'
            self.assertEqual(float(re.search(rf"mpreg_chain_lifetime_seconds\{{{labels}\}} (\S+)", metrics[owner])[1]), lifetime, name)

    def assert_doctor_advises_no_restart(self, words, **options):
        text = json.dumps(self.world.ask("us-1", "doctor", **options))
        self.assertIn(words, text)
        self.assertNotIn("restart", text)

    def await_content(self):
        """The files are in use, and no tool complains."""
        self.await_served(self.in_files())
        await_that("the findings end", lambda: not self.world.findings())
        self.assertEqual([self.world.ask(owner, "cert", "show")["refused"] for owner in self.world.programs], [[], []])
        self.assertEqual(self.world.complaints(), [])


class GoodFiles(Case):
    def test_each_new_key_type_issuer_and_chain_is_served(self):
        world = self.world
        issuer = Authority(world, "issuer", world.root)

        def extend_issuer():
            """Only the chain changes: the same authority, valid for longer."""
            before = issuer.text()
            world.root.sign("issuer", ["basicConstraints=critical,CA:TRUE"], -DAY, 900 * DAY, key="issuer.key")
            for name in FILES:
                issuer.replace(f"{name}.pem", world.read(f"{name}.pem").replace(before, issuer.text()))
        # Each row raises on its first failure, since the next one builds on it.
        for change in (lambda: world.issue(world.root, "RSA"), lambda: world.issue(world.root, "Ed25519"), lambda: world.issue(issuer, "RSA"),
                       extend_issuer, lambda: world.issue(world.root, "P-256")):
            change()
            self.await_content()

    def test_each_port_and_dial_follows_authorities_and_revocation_lists(self):
        world = self.world
        other = Authority(world, "other")
        other.issue("eu-1", "newcomer", "URI:spiffe://mpreg/federation/eu/bridge/eu-1,IP:127.0.0.1")
        # A sibling needs our own authority, whatever ca_file has.
        places = [place for place in PLACES if place != "sibling port"]
        of_links = [place for place in places if PLACES[place][0] == LINK]

        def revoke():
            other.revoke("newcomer")
            other.replace("lists.crl", world.read("ca.crl") + other.make_list())
        for name, change, refusing in (
                ("an unknown authority", lambda: None, places),
                ("an authority without a list", lambda: other.replace("trusted.pem", world.root.text() + other.text()), of_links),
                ("its list", lambda: other.replace("lists.crl", world.read("ca.crl") + other.make_list()), []),
                ("a revocation", revoke, of_links),
                ("a removed authority", lambda: other.replace("trusted.pem", world.root.text()), places)):
            change()
            for place in places:
                await_that(f"the {place} follows {name}", lambda place=place, refusing=refusing: world.accepts(place, "newcomer") != (place in refusing))
            trusted = {one["subject"] for one in world.ask("us-1", "cert", "show")["certificates"] if one["kind"] == "authority"}
            self.assertEqual("CN=other" in trusted, refusing != places, name)
        self.assert_doctor_advises_no_restart("cannot be asked", visitor="newcomer")
        self.await_content()


class BadFiles(Case):
    def await_refused(self, served, words):
        """The previous certificates stay in use, and each tool names the cause for each file."""
        world = self.world

        def probe():
            reasons = [one["reason"] for owner in world.programs for one in world.ask(owner, "cert", "show")["refused"]]
            found = {name: reason for name in FILES for reason in reasons if f"/{name}.pem" in reason and words in reason}
            if len(found) < len(FILES):
                raise NotYet(reasons)
            return found
        await_that("cert show names each file", probe)
        self.await_served(served)
        of_bridge = [name for name in FILES if FILES[name][0] == "us-1"]

        def lacking(texts):
            return [name for name in of_bridge if not any(f"/{name}.pem" in text and words in text for text in texts)]
        await_that("a finding for each file", lambda: not lacking([one["cause"] for one in world.findings() if one["id"] == "certificate-refused"]))
        self.assertEqual(lacking(world.complaints()), [])
        # The bridge serves, and would not start with these files.
        self.assert_doctor_advises_no_restart("so correct that file", knows_root=False)
        for name, (owner, _, _) in FILES.items():
            self.assertTrue(world.programs[owner].facts("certificate.refused", reason=f"/{name}.pem.*{re.escape(words)}|{words}.*/{name}.pem"), name)

    def test_a_key_that_does_not_match_and_its_remedy(self):
        world = self.world
        served = self.in_files()
        key = world.read("next.key")
        world.issue(world.root, "RSA")
        for name in FILES:
            world.put_key(name, key)
        self.await_refused(served, "use the two files that were made together")
        for name in FILES:
            world.put_key(name, world.read("next.key"))
        self.await_content()

    def test_an_expired_certificate_and_its_remedy(self):
        world = self.world
        served = self.in_files()
        world.issue(world.root, "RSA", start=-100 * DAY, end=-DAY)
        self.await_refused(served, "renew it (mpregctl cert renew; for a node, cert issue --force), or get a new one from its issuer")
        self.renew()

    def test_a_certificate_that_ends_soon_and_its_remedy(self):
        world = self.world
        world.issue(world.root, start=-100 * DAY, end=2 * DAY)
        self.await_served(self.in_files())
        names = {f"CN={name}" for name in FILES if FILES[name][0] == "us-1"}
        await_that("a finding for each", lambda: {one["subject"] for one in world.findings()} == names)
        complaints = [text for text in world.complaints() if "mpregctl cert renew" in text]
        self.assertEqual([name for name in names if not any(name in text for text in complaints)], [])
        self.renew()

    def renew(self):
        world = self.world
        self.assertEqual([one["state"] for one in world.ask("us-1", "cert", "renew")["certificates"]], ["renewed"] * 4)
        world.issue(world.root, files=("node", "node-admin"))
        self.await_content()


class RefusedByPeers(Case):
    """The bridge adopts these certificates, so only --check, doctor and cert show can name the cause."""

    def warnings(self, config):
        """Of cert show and --check, which read the local files. The admin port keeps its good certificate, so that it can be asked."""
        world = self.world
        done = world.ctl("cert", "show", "-o", "json", "--config", world.write("tried.yaml", config), MPREG_ADMIN_CERT=world.path("visitor.pem"),
                         MPREG_ADMIN_KEY=world.path("visitor.key"), MPREG_ADMIN_CA=world.path("ca.pem"))
        warnings = json.loads(done.stdout).get("warnings", [])
        self.assertEqual(done.returncode, 2 if warnings else 0)
        self.assertEqual(self.check("mpreg-bridge", world.path("tried.yaml")), warnings)
        return warnings

    def check(self, name, config_file):
        done = subprocess.run([program(name), "--check", "--config", config_file], capture_output=True, text=True, check=False)
        self.assertEqual(done.returncode, 0, done.stderr)
        return re.findall(r"(?m)^warning: (.*)", done.stderr)

    def test_the_check_of_a_node_warns_too(self):
        world = self.world
        world.root.sign("tried", ["subjectAltName=IP:127.9.9.9"], -60, 100 * DAY)
        config = NODE.format_map(world.ports).replace("node.pem", "tried.pem").replace("node.key", "tried.key")
        self.assertEqual(self.check("mpreg-node", world.programs["node"].config_file), [])
        [warning] = self.check("mpreg-node", world.write("tried.yaml", config))
        self.assertRegex(warning, "^node.tls: .*tried.pem is not issued for 127.0.0.1")

    def test_a_file_of_the_webhook_that_cannot_be_loaded_is_named_before_the_first_alert(self):
        world = self.world
        config = BRIDGE.format_map(world.ports) + "alerts: {webhook: {url: 'https://127.0.0.1:1/', ca_file: receiver.pem}}\n"
        world.root.openssl("x509", "-in", "ca.pem", "-addtrust", "serverAuth", "-out", "receiver.pem")
        self.assertEqual(self.warnings(config), [])
        world.root.openssl("x509", "-in", "ca.pem", "-outform", "DER", "-out", "receiver.pem")
        [warning] = self.warnings(config)
        self.assertRegex(warning, "^alerts.webhook.ca_file: .*receiver.pem is not a whole PEM file")
        first, second = world.root.text(), Authority(world, "other").text()
        for content in ((first.strip() + second).encode(), first.encode("utf-16"), (first + textwrap.indent(second, "  ")).encode()):
            pathlib.Path(world.path("receiver.pem")).write_bytes(content)
            self.assertRegex("".join(self.warnings(config)), "receiver.pem (is not a whole|has data that is not read)")
        pathlib.Path(world.path("receiver.pem")).write_bytes(first.encode() + ssl.PEM_cert_to_DER_cert(second))
        self.assertRegex("".join(self.warnings(config)), "receiver.pem has data that is not read")
        world.write("receiver.pem", first * 2 + second)
        self.assertEqual(self.warnings(config), [])
        os.mkfifo(world.path("pipe.pem"))
        self.assertRegex("".join(self.warnings(config.replace("receiver.pem", "pipe.pem"))), "pipe.pem must not be a pipe")

    def test_each_cause_is_named_and_ordinary_certificates_pass(self):
        world = self.world
        issuer = Authority(world, "issuer", world.root)
        other = Authority(world, "other")
        world.root.sign("servers", ["basicConstraints=critical,CA:TRUE", "extendedKeyUsage=serverAuth"], -DAY, 400 * DAY)
        servers = Authority(world, "servers", world.root)
        world.issue(issuer, files=("shared",))
        # Doctor asks only a seed that the running bridge does not report as missing.
        ports = world.ports | {"cluster dial": free_port()}
        here = "subjectAltName=IP:127.0.0.1"
        for key, authority, extensions, has_chain, words in (
                ("cluster", issuer, [here], True, None),
                ("cluster", issuer, [here], False, "CN=issuer is not trusted"),
                ("cluster", other, [here], True, "CN=other is not trusted"),
                ("cluster", issuer, [here, "extendedKeyUsage=serverAuth"], True, "extendedKeyUsage"),
                ("admin", issuer, [here, "extendedKeyUsage=serverAuth"], True, None),
                ("cluster", servers, [here], True, "CN=servers is refused"),
                ("admin", servers, [here], True, None),
                ("admin", other, [here], False, None),
                ("admin", issuer, ["subjectAltName=DNS:proxy.example,IP:127.9.9.9"], True, None),
                ("admin", issuer, ["subjectAltName=IP:127.9.9.9"], True, "is not issued for 127.0.0.1"),
                ("admin", issuer, [here, "extendedKeyUsage=clientAuth"], True, "extendedKeyUsage")):
            with self.subTest(key, issuer=authority.name, extensions=extensions, has_chain=has_chain):
                authority.sign("tried", extensions, -60, 100 * DAY)
                if not has_chain:
                    world.write("tried.pem", certificates_in(world.read("tried.pem"))[0])
                config = BRIDGE.format_map(ports).replace(f"{key}.pem", "tried.pem").replace(f"{key}.key", "tried.key")
                warnings = self.warnings(config)
                self.assertEqual([text.startswith(f"{key}.tls: ") and words in text for text in warnings], [True] if words else [], warnings)
                checks = json.loads(world.ctl("doctor", "-o", "json", "--config", world.path("tried.yaml"), MPREG_ADMIN_CERT=world.path("visitor.pem"),
                                              MPREG_ADMIN_KEY=world.path("visitor.key"), MPREG_ADMIN_CA=world.path("ca.pem")).stdout)["checks"]
                self.assertEqual([one["text"] for one in checks if "tried.pem" in one["text"] and one["state"] == "warning"], warnings)
                self.assertEqual(any("refuses the certificate" in (one.get("help") or "") for one in checks), key == "cluster" and bool(words))

    def test_a_wildcard_address_needs_no_name(self):
        self.world.root.sign("tried", ["subjectAltName=IP:127.0.0.1"], -60, 100 * DAY)
        config = BRIDGE.format_map(self.world.ports).replace("admin.pem", "tried.pem").replace("admin.key", "tried.key").replace(
            'admin: {listen: "127.0.0.1', 'admin: {listen: "0.0.0.0')
        self.assertEqual(self.warnings(config), [])

    def test_renew_says_that_it_cannot_renew_an_expired_certificate_of_another_authority(self):
        world = self.world
        world.issue(Authority(world, "other"), start=-100 * DAY, end=-DAY, files=("cluster",))
        done = world.ctl("cert", "renew", "--config", world.programs["us-1"].config_file)
        self.assertRegex(done.stdout, r"cluster.pem has expired on .*; get a new one from that authority")
        self.assertEqual(done.returncode, 2)


class SiblingDial(unittest.TestCase):
    """us-1 has met us-2, and keeps asking it. Then the test takes the port of us-2."""

    def setUp(self):
        world = self.world = World()
        self.addCleanup(world.close)
        self.root = Authority(world, "ca")
        for name in ("us-1", "us-2"):
            self.root.issue(name)
        self.root.replace("lists.crl", self.root.make_list())
        self.port = free_port()
        links = ["{name: eu, federation: eu, accept: true}"]
        self.us = world.bridge("us-1", "us", free_port(), [], links, link_port=free_port())
        world.write("us-1.yaml", pathlib.Path(self.us.config_file).read_text().replace("ca_file: ca.pem", "ca_file: trusted.pem, crl_file: lists.crl"))
        self.root.replace("trusted.pem", self.root.text())
        self.us.start().await_fact("bridge.ready")
        second = world.bridge("us-2", "us", self.port, [self.us.url], links, link_port=free_port()).start()
        await_that("us-2 answers", lambda: self.entry()["proven"])
        second.kill()

    def entry(self):
        """Begins a round, and waits for its end."""
        bridges = self.us.get_json("/v1/siblings?fresh=1")["bridges"]
        if len(bridges) < 2:
            raise NotYet("us-2 is not known")
        return bridges[1]

    @contextlib.contextmanager
    def listening(self, certificate):
        """Yields a list that gets describe() of each sibling's dial, or its error. Dials of the cluster come to the same port."""
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.verify_mode = ssl.CERT_REQUIRED
        context.load_verify_locations(self.world.path("ca.pem"))
        context.load_cert_chain(self.world.path(f"{certificate}.pem"), self.world.path(f"{certificate}.key"))
        context.set_alpn_protocols([SIBLING])
        dials = []

        def serve(plain, *_):
            try:
                if plain.recv(1) == SIBLING_MARK:
                    with context.wrap_socket(plain, server_side=True) as connection:
                        dials.append(describe(connection))
            except OSError as error:
                dials.append(error)
        with serving(self.port, serve):
            yield dials

    def await_dial(self, what, is_expected, certificate="us-2"):
        with self.listening(certificate) as dials:
            return await_that(what, lambda: self.entry() and dials and is_expected(dials[-1]) and dials[-1])

    def await_presented(self, text):
        """The dial presents this chain, and cert show and the metrics name its certificate."""
        chain = [one for one in certificates_in(text) if one != self.root.text()]
        seen = self.await_dial("the dial presents the chain", lambda dial: isinstance(dial, dict) and
                               [one for one in dial["chain"] if one != self.root.text()] == chain)
        shown = self.ask("cert", "show")["certificates"]
        self.assertEqual([int(one["serial"], 16) for one in shown if one["kind"] == "certificate"], [int(seen["serialNumber"], 16)])
        self.assertEqual(self.us.metric("mpreg_chain_lifetime_seconds", use="links", side="own", kind="certificate"),
                         ssl.cert_time_to_seconds(seen["notAfter"]) - ssl.cert_time_to_seconds(seen["notBefore"]))

    def ask(self, *words):
        return json.loads(self.world.ctl(*words, "-o", "json", "--config", self.us.config_file).stdout)

    def issue(self, issuer, key_type, days, start=-60):
        """Replaces both files of us-1, and returns the chain."""
        issuer.openssl("genpkey", "-algorithm", *KEY_TYPES[key_type].split(), "-out", "next.key")
        issuer.sign("next", ["subjectAltName=URI:spiffe://mpreg/federation/us/bridge/us-1"], start, days * DAY, key="next.key")
        text = pathlib.Path(self.world.path("next.pem")).read_text()
        for suffix in ("key", "pem"):
            os.replace(self.world.path(f"next.{suffix}"), self.world.path(f"us-1.{suffix}"))
        self.reload()
        return text

    def reload(self):
        """Spares the second that the bridge waits after a change of a file."""
        self.us.popen.send_signal(signal.SIGHUP)

    def test_the_dial_presents_each_good_change_and_no_bad_one(self):
        issuer = Authority(self.world, "issuer", self.root)
        for days, (authority, key_type) in enumerate(((self.root, "RSA"), (issuer, "P-256")), 101):
            served = self.issue(authority, key_type, days)
            self.await_presented(served)
        before = issuer.text()
        self.root.sign("issuer", ["basicConstraints=critical,CA:TRUE"], -DAY, 900 * DAY, key="issuer.key")
        served = served.replace(before, issuer.text())
        self.root.replace("us-1.pem", served)
        self.reload()
        self.await_presented(served)

        def await_refused(words):
            await_that(f"cert show says {words}", lambda: any(words in one["reason"] for one in self.ask("cert", "show")["refused"]))
            self.await_presented(served)
        os.replace(shutil.copy(self.world.path("us-2.key"), self.world.path("next.key")), self.world.path("us-1.key"))
        self.reload()
        await_refused("use the two files that were made together")
        self.issue(self.root, "RSA", -1, start=-100 * DAY)
        await_refused("renew it")

    def test_the_dial_refuses_a_bad_certificate_and_the_remedy_fits_the_cause(self):
        other = Authority(self.world, "other")
        other.issue("us-2", "foreign")
        self.root.issue("eu-1")
        self.root.issue("us-2", "expired", start=-100 * DAY, end=-DAY)
        self.root.issue("us-2", "revoked")
        self.root.revoke("revoked")
        self.await_dial("a certificate passes before its list is there", lambda dial: isinstance(dial, dict), "revoked")
        self.root.replace("trusted.pem", self.root.text() + other.text())
        self.root.replace("lists.crl", self.root.make_list() + other.make_list())
        self.reload()
        for certificate, cause, remedy in (("revoked", "revoked", "issue a new certificate"), ("expired", "expired", "renew the expired certificate"),
                                           ("foreign", "issuer", "give it the present authority"), ("eu-1", "rejected", "compare bridge.federation")):
            def doctor_agrees(cause=cause):
                return [one["help"] for one in self.ask("doctor")["checks"] if re.search(f"us-2 cannot be asked: .*{cause}", one["text"])]
            with self.subTest(certificate), self.listening(certificate) as dials:
                await_that("the entry has the cause", lambda cause=cause: cause in self.entry()["error"])
                await_that("the handshake is refused", lambda dials=dials: self.entry() and "ALERT" in str(dials[-1:]))
                self.assertIn(remedy, await_that("doctor has the cause", doctor_agrees)[0])
        self.await_dial("a good certificate passes", lambda dial: isinstance(dial, dict))


class WebhookDial(unittest.TestCase):
    """The dial has no certificate of its own and no revocation list. It checks the receiver by alerts.webhook.ca_file."""

    def setUp(self):
        world = self.world = World()
        self.addCleanup(world.close)
        self.root = Authority(world, "ca")
        self.root.issue("us-1")
        self.port = free_port()
        self.bridge = world.bridge("us-1", "us", free_port(), [], ["{name: eu, federation: eu, accept: true}"], link_port=free_port())
        self.config = pathlib.Path(self.bridge.config_file).read_text()
        self.bridge.start().await_fact("bridge.ready")
        self.delivered = []
        self.context = None
        self.enterContext(serving(self.port, self.serve))

    def serve(self, plain, *more):
        delivered = self.delivered

        class Receiver(http.server.BaseHTTPRequestHandler):
            def do_POST(self):
                delivered.extend(alert["labels"]["alertname"] for alert in json.loads(self.rfile.read(int(self.headers["Content-Length"])))["alerts"])
                # Like many small receivers, it sends neither a length nor TLS's close_notify.
                self.wfile.write(b"HTTP/1.0 200 OK\r\n\r\nok")
        with contextlib.suppress(OSError), self.context.wrap_socket(plain, server_side=True) as connection:
            Receiver(connection, *more)

    def present(self, issuer, key_type="P-256", address="127.0.0.1", end=DAY, has_chain=True):
        issuer.openssl("genpkey", "-algorithm", *KEY_TYPES[key_type].split(), "-out", "receiver.key")
        issuer.sign("receiver", [f"subjectAltName=IP:{address}"], -100 * DAY, end, key="receiver.key")
        if not has_chain:
            issuer.replace("receiver.pem", certificates_in(pathlib.Path(self.world.path("receiver.pem")).read_text())[0])
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(self.world.path("receiver.pem"), self.world.path("receiver.key"))
        self.context = context

    def raise_alert(self, name, trust=", ca_file: receivers.pem"):
        """Each alert has its own URL, so that the pause after an earlier failure does not delay it."""
        self.world.write("us-1.yaml", self.config + f"alerts: {{webhook: {{url: 'https://127.0.0.1:{self.port}/{name}', wait: 0s{trust}}}, "
                                                    f"rules: [{{name: {name}, when: link_down, for: 0s}}]}}\n")
        self.bridge.popen.send_signal(signal.SIGHUP)

    def await_complaint(self, cause):
        """First the finding, then doctor. None: neither complains."""
        def findings():
            return [one["cause"] for one in self.bridge.get_json("/v1/findings?fresh=1")["findings"]]

        def doctor():
            return [one["text"] for one in json.loads(self.world.ctl("doctor", "-o", "json", "--config", self.bridge.config_file).stdout)["checks"]]

        def agrees(tool):
            complaints = [text for text in tool() if "do not reach the webhook" in text]
            return any(cause in text for text in complaints) if cause else not complaints
        for tool in findings, doctor:
            await_that(f"the complaint of {tool.__name__} is {cause}", functools.partial(agrees, tool))

    def test_ssl_cert_file_names_the_authorities_unless_ca_file_does(self):
        self.present(self.root)
        self.root.replace("receivers.pem", Authority(self.world, "other").text())
        self.bridge.stop()
        self.bridge.start(env=os.environ | {"SSL_CERT_FILE": self.world.path("ca.pem")}).await_fact("bridge.ready")
        self.raise_alert("by-variable", trust="")
        await_that("the message counts as sent", lambda: self.bridge.metric("mpreg_alert_messages_total", result="sent"))
        self.assertIn("by-variable", self.delivered)
        self.raise_alert("by-file")
        self.await_complaint("unable to get local issuer certificate")

    def test_each_message_checks_the_receiver_by_the_present_file(self):
        root, other = self.root, Authority(self.world, "other")
        issuer = Authority(self.world, "issuer", root)
        for name, trusted, receiver, cause in (
                ("rsa", root, {"issuer": root, "key_type": "RSA"}, None),
                ("no-chain", root, {"issuer": issuer, "has_chain": False}, "unable to get local issuer certificate"),
                ("chain", root, {"issuer": issuer}, None),
                ("expired", root, {"issuer": root, "end": -DAY}, "certificate has expired"),
                ("other-name", root, {"issuer": root, "address": "127.9.9.9"}, "subject name matches"),
                ("removed-authority", other, {"issuer": root}, "unable to get local issuer certificate"),
                ("new-authority", other, {"issuer": other}, None)):
            with self.subTest(name):
                failed = self.bridge.metric("mpreg_alert_messages_total", result="failed")
                self.present(**receiver)
                root.replace("receivers.pem", trusted.text())
                self.raise_alert(name)
                if cause:
                    self.await_complaint(cause)
                    self.assertGreater(self.bridge.metric("mpreg_alert_messages_total", result="failed"), failed)
                    self.assertNotIn(name, self.delivered)
                else:
                    await_that("the alert arrives", lambda name=name: name in self.delivered)
                    self.await_complaint(None)


class Formats(unittest.TestCase):
    def test_each_other_format_is_refused_and_the_conversion_in_the_message_works(self):
        world = World()
        self.addCleanup(world.close)
        issuer = Authority(world, "issuer", Authority(world, "ca"))
        issuer.issue("us-1")
        bridge = world.bridge("us-1", "us", free_port(), [], ["{name: eu, federation: eu, accept: true}"], link_port=free_port())
        file = pathlib.Path(world.path("us-1.pem"))
        good = file.read_bytes()

        def shell(command):
            return subprocess.run(command.replace("FILE", "us-1.pem"), shell=True, cwd=world.folder, capture_output=True, check=True).stdout

        def check():
            return subprocess.run([program("mpreg-bridge"), "--check", "--config", bridge.config_file],
                                  capture_output=True, text=True, check=False)
        key = pathlib.Path(world.path("us-1.key"))
        pkcs12 = shell("openssl pkcs12 -export -in FILE -inkey us-1.key -passout pass:secret")
        for form, path, content in (("PKCS #7", file, shell("openssl crl2pkcs7 -nocrl -certfile FILE")), ("DER", file, shell("openssl x509 -in FILE -outform DER")),
                                    ("PKCS #12", file, pkcs12), ("UTF-16", file, good.decode().encode("utf-16")),
                                    ("DER", key, shell("openssl pkey -in us-1.key -outform DER")), ("UTF-16", key, key.read_text().encode("utf-16")),
                                    ("PKCS #12", key, pkcs12)):
            with self.subTest(form, file=path.name):
                path.write_bytes(content)
                done = check()
                self.assertEqual(done.returncode, 2)
                conversion = re.search(f"{path.name} .*{form}: ([^;]*)FILE", done.stderr)[1]
                path.write_bytes(shell(conversion + path.name + " -passin pass:secret" * (content == pkcs12)))
                self.assertEqual(check().returncode, 0)


class Partners(unittest.TestCase):
    """us-1 dials eu-1, which checks revocation, and presents a certificate of its own on that link."""

    def setUp(self):
        world = self.world = World()
        self.addCleanup(world.close)
        self.root = Authority(world, "ca")
        for name in ("us-1", "eu-1"):
            self.root.issue(name)
        self.root.issue("eu-1", "for-us")
        self.root.replace("lists.crl", self.root.make_list())
        port = free_port()
        self.eu = world.bridge("eu-1", "eu", free_port(), [], link_port=port, links=[
            "{name: us, federation: us, accept: true, ca_file: ca.pem, crl_file: lists.crl, cert_file: for-us.pem, key_file: for-us.key}"])
        self.us = world.bridge("us-1", "us", free_port(), [], [f'{{name: eu, federation: eu, connect: ["127.0.0.1:{port}"]}}'],
                               more="retry: {base: 100ms, cap: 200ms}\n")

    def start(self):
        self.eu.start().await_fact("bridge.ready")
        self.us.start().await_link("eu")

    def use_issuer(self, *versions):
        """Both bridges present a certificate of `issuing`, with these versions of that authority."""
        for name, bridge in (("us-1", "us-1"), ("for-us", "eu-1")):
            self.issuing.issue(bridge, name)
            leaf = certificates_in(pathlib.Path(self.world.path(f"{name}.pem")).read_text(encoding="ascii"))[0]
            self.issuing.replace(f"{name}.pem", leaf + "".join(versions))
        self.root.replace("lists.crl", self.root.make_list() + self.issuing.make_list())

    def test_the_version_of_an_issuer_under_the_trusted_root_counts_in_any_order(self):
        self.issuing = Authority(self.world, "issuing", self.root)
        other = Authority(self.world, "other", end=900 * DAY)
        versions = [self.issuing.text(), other.run("-in", "issuing.csr", "-days", "800")]
        self.world.write("own-authority.pem", self.root.text())
        # The other root has ended, and is still in the file.
        self.world.write("trusted.pem", other.run("-in", "other.csr", "-selfsign", "-startdate", stamp(-9 * DAY), "-enddate", stamp(-DAY)) + self.root.text())
        self.world.write("eu-1.yaml", pathlib.Path(self.eu.config_file).read_text(encoding="utf-8").replace("ca_file: ca.pem, crl_file", "ca_file: trusted.pem, crl_file"))
        for order in (versions, versions[::-1]):
            self.use_issuer(*order)
            self.assertNotIn("unused copy", self.world.ctl_ok("cert", "show", self.world.path("us-1.pem")))
            self.assertEqual(subprocess.run([program("mpreg-bridge"), "--check", "--config", self.us.config_file], capture_output=True, check=False).returncode, 0)
            self.start()
            self.us.kill()
            self.eu.kill()

    def test_the_version_of_an_issuer_that_ends_first_is_watched_in_any_order(self):
        self.issuing = Authority(self.world, "issuing", self.root, end=DAY)
        versions = [self.issuing.text(), Authority(self.world, "other", end=900 * DAY).run("-in", "issuing.csr", "-days", "800")]
        for order in (versions, versions[::-1]):
            self.use_issuer(*order)
            self.us.start().await_fact("bridge.ready")
            self.assertEqual([one["name"] for one in self.us.get_json("/v1/certificates")["ending"] if not one["of_peer"]], ["CN=issuing"])
            self.us.kill()

    def test_the_last_copy_of_an_authority_counts_in_any_order(self):
        self.issuing = Authority(self.world, "issuing", self.root)
        dates = ["-startdate", stamp(-900 * DAY), "-enddate", stamp(DAY)]
        issuers = [self.issuing.text(), self.root.run("-in", "issuing.csr", *dates)]
        roots = [self.root.text(), self.root.run("-in", "ca.csr", "-selfsign", *dates)]
        for step in (1, -1):
            self.use_issuer(*issuers[::step])
            self.world.write("ca.pem", "".join(roots[::step]))
            self.start()
            self.eu.await_link("us")
            for bridge in (self.us, self.eu):
                self.assertEqual(bridge.get_json("/v1/certificates")["ending"], [])
            self.us.kill()
            self.eu.kill()
            self.world.write("ca.pem", roots[0])

    def test_an_issuer_that_is_issued_again_outlasts_its_copy_at_the_partner(self):
        self.issuing = Authority(self.world, "issuing", self.root)
        self.use_issuer(self.issuing.text())
        root = self.root.text()
        for end in (DAY, -DAY):
            with self.subTest(end=end):
                self.world.write("ca.pem", root + self.root.run("-in", "issuing.csr", "-startdate", stamp(-90 * DAY), "-enddate", stamp(end)))
                self.start()
                self.eu.await_link("us")
                for bridge in (self.us, self.eu):
                    self.assertEqual([one for one in bridge.get_json("/v1/certificates")["ending"] if one["of_peer"]], [])
                self.us.kill()
                self.eu.kill()

    def test_the_lists_decide_about_an_issuer_whose_copy_at_the_partner_has_expired(self):
        self.issuing = Authority(self.world, "issuing", self.root)
        self.use_issuer(self.issuing.text())
        self.world.write("ca.pem", self.root.text() + self.root.run("-in", "issuing.csr", "-startdate", stamp(-90 * DAY), "-enddate", stamp(-DAY)))
        self.start()
        self.eu.await_link("us")
        self.root.revoke("issuing")
        self.root.replace("lists.crl", self.root.make_list() + self.issuing.make_list())
        self.eu.await_fact("link.down", reason="certificate revoked")
        self.root.replace("lists.crl", self.root.make_list())
        self.eu.await_fact("link.rejected", reason="unable to get certificate CRL")

    def test_a_later_copy_from_the_partner_does_not_extend_an_issuer_that_is_trusted_without_its_root(self):
        self.issuing = Authority(self.world, "issuing", self.root)
        self.use_issuer(self.issuing.text(), self.root.text())
        ended = self.root.run("-in", "issuing.csr", "-startdate", stamp(-9 * DAY), "-enddate", stamp(-DAY))
        self.world.write("trusted.pem", ended + Authority(self.world, "other").text())
        self.world.write("eu-1.yaml", pathlib.Path(self.eu.config_file).read_text(encoding="utf-8").replace("ca_file: ca.pem, crl_file", "ca_file: trusted.pem, crl_file"))
        self.eu.start().await_fact("bridge.ready")
        self.us.start()
        self.eu.await_fact("link.rejected", reason="certificate has expired")

    def test_an_added_root_or_a_renewal_that_is_taken_back_leaves_no_connection_outdated(self):
        def change(bridge, name, text):
            def serials():
                return [one["serial"] for one in bridge.get_json("/v1/certificates")["certificates"]]
            before = serials()
            self.root.replace(f"{name}.pem", text)
            await_that("the file is in use", lambda: serials() != before)
            return [one["outdated"] for one in bridge.get_json("/v1/certificates")["far_bridges"]]
        self.issuing = Authority(self.world, "issuing", self.root)
        self.use_issuer(self.issuing.text())
        self.world.write("eu-1.yaml", pathlib.Path(self.eu.config_file).read_text(encoding="utf-8") + "resume_window: 0s\n")
        self.start()
        self.eu.await_link("us")
        for bridge, name in ((self.us, "us-1"), (self.eu, "for-us")):
            first = pathlib.Path(self.world.path(f"{name}.pem")).read_text(encoding="ascii")
            self.assertEqual(change(bridge, name, first + self.root.text()), [False])
            self.assertEqual(bridge.facts("certificate.renewed"), [])
            self.assertEqual(change(bridge, name, self.issuing.run("-in", f"{name}.csr", "-days", "90") + self.issuing.text()), [True])
            bridge.await_fact("certificate.renewed")
            self.assertEqual(change(bridge, name, first), [False])

    def test_an_older_copy_stays_trusted_for_a_certificate_that_names_its_serial(self):
        config = pathlib.Path(self.world.path("ca.cnf"))
        config.write_text(config.read_text(encoding="ascii") + "[serial]\nauthorityKeyIdentifier=keyid,issuer:always\n", encoding="ascii")
        self.root.replace("us-1.pem", self.root.run("-in", "us-1.csr", "-days", "90", "-extensions", "serial"))
        self.world.write("ca.pem", self.root.text() + self.root.run("-in", "ca.csr", "-selfsign", "-days", "900"))
        self.start()
        self.eu.await_link("us")
        self.assertEqual(round(self.eu.metric("mpreg_chain_lifetime_seconds", link="us", side="peer", kind="authority") / DAY), 800)

    def await_seen(self, bridge, link, days):
        """The partner's certificate, as the link's connection has verified it."""
        await_that(f"{bridge.name} sees a certificate of {days} days",
                   lambda: round(bridge.metric("mpreg_chain_lifetime_seconds", link=link, side="peer", kind="certificate") / DAY) == days)

    def test_a_link_port_presents_the_new_key_type_of_a_link(self):
        self.start()
        self.root.openssl("genpkey", "-algorithm", "RSA", "-out", "next.key")
        self.root.sign("for-us", ["subjectAltName=URI:spiffe://mpreg/federation/eu/bridge/eu-1"], -60, 77 * DAY, key="next.key")
        os.replace(self.world.path("next.key"), self.world.path("for-us.key"))
        self.await_seen(self.us, "eu", 77)

    def test_a_new_issuer_needs_its_list_at_the_partner(self):
        self.start()
        issuer = Authority(self.world, "issuer", self.root)
        issuer.issue("us-1", end=77 * DAY)

        def remedies():
            return [one["remedy"] for one in self.us.get_json("/v1/findings")["findings"] if one["id"] == "certificate-not-accepted"]
        self.assertIn("For a missing CRL, send it the new issuer's revocation list for its crl_file", await_that("a finding", remedies)[0])
        self.eu.await_fact("link.rejected", reason="unable to get certificate CRL")
        self.root.replace("lists.crl", self.root.make_list() + issuer.make_list())
        self.await_seen(self.eu, "us", 77)
        await_that("the finding ends", lambda: not remedies())

    def test_a_list_with_a_wrong_signature_is_refused_after_a_good_one(self):
        self.start()
        self.root.openssl("crl", "-in", "lists.crl", "-badsig", "-out", "forged.crl")
        os.replace(self.world.path("forged.crl"), self.world.path("lists.crl"))
        self.eu.await_fact("link.rejected", reason="CRL signature failure")

    def test_files_as_large_as_those_of_real_authorities(self):
        world = self.world
        chain = [self.root]
        for depth in range(11):
            chain.append(Authority(world, f"issuer-{depth}", chain[-1]))
        uris = ",".join(f"URI:https://service-{i}.example" for i in range(255))
        hosts = ",".join(f"DNS:host-{i}.of-a-long-domain.example" for i in range(2000))
        chain[10].issue("us-1", names=f"URI:spiffe://mpreg/federation/us/bridge/us-1,{uris},{hosts}")
        world.write("ca.index", "".join(f"R\t400101000000Z\t200101000000Z\t{0x10**31 + i:X}\tunknown\t/CN=x\n" for i in range(50000)))
        world.write("lists.crl", "".join(authority.make_list() for authority in chain[:11]))
        self.assertGreater(os.path.getsize(world.path("lists.crl")), 2 * 2**20)
        self.root.replace("ca.pem", "# A bundle with its descriptions.\n" * 200000 + self.root.text())
        self.start()
        self.us.stop()
        chain[11].issue("us-1")
        done = world.ctl("doctor", "-o", "json", "--config", self.us.config_file)
        self.assertIn("chain too long", done.stdout)
