# SPDX-License-Identifier: Apache-2.0
"""Revocation lists as authorities publish them: each one is applied or refused."""
import base64
import json
import re
import shutil
import ssl
import subprocess
from pathlib import Path

import tls_peer
from authority import DAY, Authority, stamp
from partners import PartnersCase
from world import await_that, program

URL = "URI:http://ca.example/root.crl"


def point(*lines):
    return "\n".join(["issuingDistributionPoint=critical,@point", "[point]", *lines])


def der(text):
    return ssl.PEM_cert_to_DER_cert(text.replace("X509 CRL", "CERTIFICATE"))


def openssl(text, *words):
    return subprocess.run(["openssl", *words], input=text, capture_output=True, text=True, check=True).stdout


def describe(text, *words):
    return openssl(text, "crl", "-text", *words)


def await_judged_links(bridge):
    """A new process takes a link that is down for its own fault, unless it knows another cause."""
    def are_judged():
        causes = [one["cause"] for one in bridge.get_json("/v1/findings")["findings"] if one["id"] == "link-down"]
        return causes and not any("has just started" in cause for cause in causes)
    await_that("the start is over", are_judged, 30)


class RevocationLists(PartnersCase):
    def setUp(self):
        super().setUp()
        self.root = self.ca["eu"]
        self.root.make_list()
        self.us = self.hub(self.link("eu", crl_file="eu-ca.crl"))

    def use(self, content):
        Path(self.world.path("eu-ca.crl")).write_bytes(content if isinstance(content, bytes) else content.encode())
        return self.reload(self.us)

    def admits(self, certificate="eu-1"):
        return not isinstance(tls_peer.dial(self.world, self.port, certificate), OSError)

    def test_a_new_list_is_not_logged_as_a_renewal(self):
        self.root.revoke("eu-1")
        self.use(self.root.make_list())
        self.us.await_fact("certificate.trust_changed", link="^eu$", links="^1$")
        self.assertEqual(self.us.facts("certificate.renewed"), [])

    def test_a_replaced_list_gives_its_memory_back(self):
        def memory_after(lists):
            count = len(self.us.facts("certificate.trust_changed"))
            self.root.replace("eu-ca.crl", lists)
            await_that("the list is in use", lambda: len(self.us.facts("certificate.trust_changed")) > count)
            self.us.get_json("/v1/status")
            return int(re.search(r"VmRSS:\s+(\d+)", Path(f"/proc/{self.us.popen.pid}/status").read_text(encoding="ascii"))[1])
        if b"__asan_init" in Path(program("mpreg-bridge")).read_bytes():
            self.skipTest("AddressSanitizer has an allocator of its own")
        idle = memory_after(self.root.make_list(-50))
        self.world.write("eu-ca.index", "".join(f"R\t490101000000Z\t250101000000Z\t7{serial:031X}\tunknown\t/CN=x\n" for serial in range(60000)))
        large = [self.root.run("-gencrl", "-crl_lastupdate", stamp(start), "-crldays", "30") for start in (-40, -30)]
        sizes = [memory_after(large[i % 2]) for i in range(7)]
        self.assertLess(sizes[-1] - idle, 2 * (sizes[0] - idle), sizes)

    def test_the_renewal_of_a_links_own_certificate_names_the_link(self):
        self.us.stop()
        self.ca["us"].issue("us-1")
        for suffix in ("pem", "key"):
            shutil.copy(self.world.path(f"us-1.{suffix}"), self.world.path(f"own.{suffix}"))
        self.ca["us"].issue("us-1")
        us = self.hub(self.link("eu", cert_file="own.pem", key_file="own.key"))
        for suffix in ("key", "pem"):
            shutil.copy(self.world.path(f"us-1.{suffix}"), self.world.path(f"own.{suffix}"))
        us.await_fact("certificate.renewed", link="^eu$")
        self.assertEqual(len(us.facts("certificate.renewed")), 1)

    def test_a_link_that_begins_to_share_a_damaged_list_trusts_nobody(self):
        self.us.kill()
        self.us = self.hub(self.link("eu"), self.link("ap"), tls={"ca_file": "eu-ca.pem", "crl_file": "eu-ca.crl"})
        self.us.config["links"][0] = self.link("eu", ca_file=None)
        self.use("damaged")
        self.assertFalse(self.admits())

    def test_the_list_of_a_root_revokes_an_issuer_that_is_trusted_without_it(self):
        issuing = Authority(self.world, "issuing", self.root)
        issuing.issue("eu-1", "below")
        self.world.write("only.pem", issuing.text().split("-----END CERTIFICATE-----")[0] + "-----END CERTIFICATE-----\n")
        self.us.config["links"][0]["ca_file"] = "only.pem"
        for is_revoked in (False, True):
            if is_revoked:
                self.root.revoke("issuing")
            for extensions in ("authorityKeyIdentifier=keyid", None):
                self.use(self.root.make_list(extensions=extensions) + issuing.make_list())
                self.assertEqual(self.admits("below"), not is_revoked, extensions)

    def test_a_certificate_of_several_federations_needs_an_identity(self):
        uris = [f"spiffe://mpreg/federation/{name}/bridge/{name}-1" for name in ("eu", "ap")]
        self.root.issue("eu-1", "both", names=",".join(f"URI:{uri}" for uri in uris))
        self.assertFalse(self.admits("both"))
        self.us.config["links"][0]["identity"] = uris[0]
        self.reload(self.us)
        self.partner("eu-1", "both").await_link("us")

    def test_a_partners_authority_in_the_shared_file_of_another_is_warned_of(self):
        for others, warnings in (("us", 0), ("ap", 1)):
            self.us.kill()
            self.world.write("all.pem", self.ca["eu"].text() + self.ca[others].text())
            self.us = self.hub(self.link("eu", ca_file=None), self.link("ap"), tls={"ca_file": "all.pem"})
            self.assertEqual(len(self.us.facts("certificate.shared_trust", reason="federation ap")), warnings)

    def test_the_list_of_an_absent_root_does_not_hide_the_end_of_the_issuers(self):
        issuing = Authority(self.world, "issuing", self.root)
        self.world.write("only.pem", issuing.text().split("-----END CERTIFICATE-----")[0] + "-----END CERTIFICATE-----\n")
        self.us.config["links"][0]["ca_file"] = "only.pem"
        self.use(self.root.make_list() + issuing.make_list(end=3600))
        [left] = re.findall(r'(?m)^mpreg_certificate_expiry_seconds{[^}]*which="crl"[^}]*} (.*)', self.us.get("/metrics"))
        self.assertLessEqual(float(left), 3600)

    def test_a_partial_list_is_refused(self):
        self.root.revoke("eu-1")
        complete = self.root.make_list(-120)
        self.world.write("eu-ca.index", "")
        for words, extensions in (("a delta list", "2.5.29.27=critical,DER:02:01:01"), ("a delta list", "2.5.29.27=DER:02:01:01"),
                                  ("an indirect list", point("indirectCRL=TRUE")),
                                  ("some reasons only", point("onlysomereasons=keyCompromise"))):
            self.assertIn(words, self.use(complete + self.root.make_list(extensions=extensions)))
            self.assertFalse(self.admits(), words)

    def test_no_other_list_of_the_issuer_hides_a_revocation(self):
        others = [self.root.make_list(), self.root.make_list(-10), self.root.make_list(-10, extensions=point(f"fullname={URL}"))]
        self.root.revoke("eu-1")
        revoking = self.root.make_list()
        for other in others:
            for content in (other + revoking, revoking + other):
                self.use(content)
                self.assertFalse(self.admits())

    def use_expired_list_of_issuer(self):
        """The root's list stays valid. Returns the issuer of the certificate `below`."""
        issuing = Authority(self.world, "issuing", self.root)
        issuing.issue("eu-1", "below")
        self.use(self.root.make_list() + issuing.make_list(-120, -60))
        return issuing

    def test_a_valid_list_of_the_root_does_not_hide_an_expired_one_of_the_issuer(self):
        def ending():
            return [(one["kind"], one["name"]) for one in self.us.get_json("/v1/certificates")["ending"]]
        issuing = self.use_expired_list_of_issuer()
        self.assertEqual(ending(), [("revocations", "CN=issuing")])
        shown = self.world.ctl("--admin", self.us.admin_url, "cert", "show")
        self.assertEqual(shown.returncode, 2)
        self.assertIn("link eu: revocations CN=issuing expired at", shown.stdout)

        successor = Authority(self.world, "successor", self.root)
        self.use(self.root.make_list() + issuing.make_list(-120, -60) + successor.make_list())
        self.assertEqual(ending(), [])
        self.use(self.root.make_list(-120, -60) + successor.make_list())
        self.assertEqual(ending(), [("revocations", "CN=eu-ca")])

    def test_an_expired_list_that_refuses_one_of_two_bridges_stays_in_use(self):
        def ending():
            return [(one["kind"], one["name"]) for one in self.us.get_json("/v1/certificates")["ending"]]
        issuing = self.use_expired_list_of_issuer()
        self.partner("eu-1").await_fact("link.up")
        await_that("no connection needs the list", lambda: not ending())
        self.assertFalse(self.admits("below"))
        await_that("the list is in use", lambda: ending() == [("revocations", "CN=issuing")])
        await_that("the verdict names it", lambda: "list of CN=issuing" in self.us.get_json("/v1/status")["verdict"]["text"])
        series = [line for line in self.us.get("/metrics").splitlines() if line.startswith("mpreg_chain_expiry_seconds{") and "revocations" in line]
        self.assertEqual([float(line.split()[-1]) < 0 for line in series], [True])
        self.reload(self.us)
        self.assertEqual(ending(), [("revocations", "CN=issuing")], "a reload has renewed nothing")
        self.use(Path(self.world.path("eu-ca.crl")).read_text() + issuing.make_list())
        self.assertEqual(ending(), [], "the expired list has a successor")

    def test_an_expired_list_is_a_fault_of_this_bridge(self):
        def findings():
            return {one["id"]: one for one in self.us.get_json("/v1/findings")["findings"]}
        self.use_expired_list_of_issuer()
        await_judged_links(self.us)
        await_that("the link's finding names us", lambda: findings().get("link-down", {}).get("party") == "bridge")
        found, = (one for one in findings().values() if "revocation list of CN=issuing" in one["cause"])
        self.assertEqual((found["party"], "crl_file" in found["remedy"]), ("bridge", True))

    def test_an_unusable_file_is_a_fault_of_this_bridge_before_any_dial(self):
        def findings():
            return [one for one in self.us.get_json("/v1/findings")["findings"] if one["id"] == "link-down" and "unusable" in one["cause"]]
        self.world.write("eu-ca.pem", "junk")
        [found] = await_that("the link's finding names the file", findings)
        self.assertEqual(found["party"], "bridge")
        self.assertRegex(found["cause"], "authority file .*eu-ca.pem")
        self.assertNotIn("just started", found["cause"])
        self.assertIn("repair that file", found["remedy"])

    def test_a_damaged_certificate_of_a_link_is_refused_after_a_restart_too(self):
        self.us.stop()
        self.world.write("own.pem", "junk")
        us = self.hub(self.link("eu", cert_file="own.pem", key_file="us-1.key"))

        def naming():
            return [one["id"] for one in us.get_json("/v1/findings")["findings"] if "own.pem" in one["cause"]]
        await_that("only the outage names the file", lambda: naming() == ["link-down"])
        self.partner("eu-1").await_link("us")
        await_that("the file has a finding of its own", lambda: naming() == ["certificate-refused"])

    def test_an_expired_shared_list_counts_only_for_the_links_that_use_it(self):
        def parties():
            return {one["link"]: one["party"] for one in us.get_json("/v1/findings")["findings"] if one["id"] == "link-down"}
        self.us.kill()
        self.root.make_list(-120, -60)
        us = self.hub(self.link("eu", ca_file=None), self.link("ap"), tls={"ca_file": "eu-ca.pem", "crl_file": "eu-ca.crl"})
        self.assertFalse(self.admits())
        await_judged_links(us)
        await_that("the finding of eu names us", lambda: parties().get("eu") == "bridge")
        self.assertEqual(parties()["ap"], "path")

    def test_an_expired_list_is_not_reported_to_the_partner_as_its_expired_certificate(self):
        self.use_expired_list_of_issuer()
        self.await_reason(self.partner("eu-1", "below"), "us", "TLS alert 48")
        self.assertIn("CRL has expired (link eu)", self.us.await_fact("link.rejected")["reason"])

    def test_a_list_that_cannot_be_read_is_not_skipped(self):
        empty = self.root.make_list()
        self.root.revoke("eu-1")
        revoking = self.root.make_list()
        headless, body = revoking.split("\n", 1)[1], "".join(revoking.splitlines(keepends=True)[1:-1])
        rests = {"no BEGIN": headless, "no head": headless.split("\n", 1)[1], "only the body": body, "cut in BEGIN": revoking[:12],
                 "a dash is lost": revoking[1:], "behind a word": "crl: " + revoking, "BEGIN is a comment": "# " + revoking,
                 "in JSON": json.dumps({"crl": revoking}), "in base64": base64.b64encode(revoking.encode()),
                 "another label": revoking.replace("X509 CRL", "CRL"), "DER": der(revoking), "zeros": bytes(512),
                 "only described": describe(revoking, "-noout"), "in PKCS #7": openssl(revoking, "crl2pkcs7"),
                 "after a part without END": empty[:empty.index("-----END")] + revoking,
                 "second in its part": ssl.DER_cert_to_PEM_cert(der(empty) + der(revoking)).replace("CERTIFICATE", "X509 CRL")}
        files = {name: empty.encode() + (rest if isinstance(rest, bytes) else rest.encode()) for name, rest in rests.items()}
        files |= {"after DER": der(empty) + (headless + empty).encode(), "after UTF-16": empty.encode("utf-16") + revoking.encode()}
        files["in the other byte order"] = ("\ufeff" + empty).encode("utf-16-le") + ("\ufeff" + revoking).encode("utf-16-be")
        for name, content in files.items():
            with self.subTest(name):
                self.assertIn("eu-ca.crl", self.use(content))
                self.assertFalse(self.admits())
        self.use(files["no BEGIN"])
        self.assertIn("eu-ca.crl has data that is not read", self.world.ctl("cert", "show", self.world.path("eu-ca.crl")).stderr)

    def test_a_list_with_a_damaged_bit_is_not_ignored_beside_a_good_one(self):
        def flip(text, part):
            data = bytearray(der(text))
            data[data.index(part) + len(part) - 1 if part else -3] ^= 1
            return bytes(data)
        good = der(self.root.make_list(-10))
        self.root.revoke("eu-1")
        plain, with_key = self.root.make_list(), self.root.make_list(extensions="authorityKeyIdentifier=keyid")
        serial = bytes.fromhex(openssl(Path(self.world.path("eu-1.pem")).read_text(), "x509", "-noout", "-serial").split("=")[1])
        for name, damaged, warns in (("signature", flip(plain, b""), False), ("issuer", flip(with_key, b"eu-ca"), True),
                                     ("signature of the newest", flip(self.root.make_list(-5), b""), True),
                                     ("serial", flip(with_key, serial), True)):
            with self.subTest(name):
                self.assertEqual("signature is not that of its authority" in self.use(good + damaged), warns)
                self.assertFalse(self.admits())

    def test_a_list_of_another_authority_revokes_nothing_and_is_no_damage(self):
        self.root.revoke("eu-1")
        self.world.write("ap-ca.index", Path(self.world.path("eu-ca.index")).read_text())
        self.world.write("eu-ca.index", "")
        self.assertNotIn("eu-ca.crl", self.use(self.root.make_list() + self.ca["ap"].make_list()))
        self.assertTrue(self.admits())

    def test_a_list_that_has_not_begun_causes_a_warning_unless_the_file_has_its_predecessor(self):
        present, future = self.root.make_list(), self.root.make_list(3600)
        self.assertIn("is not valid before", self.use(future))
        self.assertTrue(self.admits())
        self.assertNotIn("eu-ca.crl", self.use(present + future))

    def test_a_list_that_changes_without_a_reload_is_warned_of_in_the_log(self):
        self.root.make_list(3600)
        self.us.await_fact("certificate.refused", link="^eu$", reason="is not valid before")

    def test_the_list_of_another_key_with_the_same_name_is_no_predecessor(self):
        issuers = []
        for name in ("old", "new"):
            self.root.sign(name, ["basicConstraints=critical,CA:TRUE", "keyUsage=keyCertSign,cRLSign"], -400, 86400, "/CN=issuing")
            issuers.append(Authority(self.world, name, self.root))
        issuers[1].issue("eu-1", "below")
        with_key = "authorityKeyIdentifier=keyid"
        others = self.root.make_list() + issuers[0].make_list(-10, extensions=with_key)
        self.use(others + issuers[1].make_list(extensions=with_key))
        self.assertIn("is not valid before", self.use(others + issuers[1].make_list(3600, extensions=with_key)))
        self.assertTrue(self.admits("below"))

    def test_a_future_list_hides_no_wrong_signature(self):
        damaged = bytearray(der(self.root.make_list(-10)))
        damaged[-3] ^= 1
        content = der(self.root.make_list()) + damaged + der(self.root.make_list(3600))
        self.assertIn("signature is not that of its authority", self.use(content))

    def test_a_file_with_a_valid_and_a_future_list_is_used_as_at_a_start(self):
        present, future = self.root.make_list(), self.root.make_list(3600)
        self.root.revoke("eu-1")
        for content, admitted in ((self.root.make_list(-30), False), (present + future, True), (present + self.root.make_list(3600), False)):
            self.use(content)
            self.assertEqual(self.admits(), admitted)

    def test_a_newer_list_that_has_expired_is_not_in_use_beside_a_valid_one(self):
        self.use(self.root.make_list(-300) + self.root.make_list(-120, -60))
        self.partner("eu-1").await_link("us")
        self.us.await_link("eu")
        [left] = re.findall(r'(?m)^mpreg_certificate_expiry_seconds{which="crl"} (.*)', self.us.get("/metrics"))
        self.assertGreater(float(left), 0)

    def test_other_text_beside_the_lists_is_no_damage(self):
        one = self.root.make_list()
        authority = Path(self.world.path("eu-ca.pem")).read_text()
        for name, content in {"words": f"-----Issuing CRL-----\n{'0f' * 32}\n{one}",
                              "a URL": f"Source: https://ca.example{'/CertEnroll' * 8}/root.crl\n{one}", "a certificate": authority + one,
                              "a comment": one + "".join("#" + line for line in one.splitlines(keepends=True)),
                              "described": 2 * describe(one), "CR LF": 2 * one.replace("\n", "\r\n"),
                              "byte order marks": 2 * one.encode("utf-8-sig"),
                              "DER first": der(one) + one.encode()}.items():
            with self.subTest(name):
                self.assertNotIn("eu-ca.crl", self.use(content))
                self.assertTrue(self.admits())

    def test_lists_in_der_count_unless_they_are_cut(self):
        empty, foreign = der(self.root.make_list()), der(self.ca["ap"].make_list())
        self.root.revoke("eu-1")
        revoking = der(self.root.make_list())
        for content, admitted in ((empty, True), (revoking, False), (foreign + empty, True), (empty + revoking[:-1], False),
                                  (empty + revoking[:1], False)):
            self.use(content)
            self.assertEqual(self.admits(), admitted)

    def test_a_newer_list_of_another_scope_does_not_hide_the_end_of_the_needed_one(self):
        self.root.sign("eu-1", ["subjectAltName=URI:spiffe://mpreg/federation/eu/bridge/eu-1", "extendedKeyUsage=serverAuth,clientAuth",
                                f"crlDistributionPoints={URL}"], -60, 90 * DAY)
        self.partner("eu-1")
        self.us.await_link("eu")
        for days, other in ((10, f"fullname={URL}2"), (20, "onlyCA=TRUE")):
            with self.subTest(other):
                self.use(self.root.make_list(-days * DAY, 3600, point(f"fullname={URL}")) + self.root.make_list(extensions=point(other)))
                await_that("the connection ends with the needed list", lambda days=days: self.watched_days() == days)
                self.assertEqual([one["kind"] for one in self.us.get_json("/v1/certificates")["ending"]], ["revocations"])

    def test_the_list_that_covers_only_the_root_is_needed_and_watched(self):
        for_users = self.root.make_list(extensions=point("onlyuser=TRUE"))
        self.use(for_users + self.root.make_list(-120, -60, point("onlyCA=TRUE")))
        self.assertFalse(self.admits())
        self.use(for_users + self.root.make_list(-10 * DAY, 3600, point("onlyCA=TRUE")))
        self.partner("eu-1")
        self.us.await_link("eu")
        self.assertEqual([one["kind"] for one in self.us.get_json("/v1/certificates")["ending"]], ["revocations"])

    def watched_days(self):
        """The lifetime of the list at whose end the connection closes."""
        return round(self.us.metric("mpreg_chain_lifetime_seconds", link="eu", side="peer", kind="revocations") / DAY)

    def test_the_watched_list_is_the_one_that_a_handshake_uses(self):
        self.partner("eu-1")
        self.us.await_link("eu")
        cases = {10: ((-10 * DAY, 3600), (-60, 30 * DAY, point(f"fullname={URL}"))),
                 20: ((-DAY, 19 * DAY, point("onlyuser=TRUE")), (-120, -60, point(f"fullname={URL}", "onlyCA=TRUE"))),
                 40: ((-DAY, 39 * DAY, point(f"fullname={URL}", "onlyuser=TRUE")), (-60, 50 * DAY, point(f"fullname={URL}2", "onlyCA=TRUE"))),
                 60: ((-DAY, 59 * DAY, point("onlyuser=TRUE")), (-60, DAY, point("onlyAA=TRUE")))}
        for days, lists in cases.items():
            with self.subTest(days):
                self.use("".join(self.root.make_list(*one) for one in lists))
                await_that("the connection ends with that list", lambda days=days: self.watched_days() == days)
        self.assertEqual(self.us.facts("link.down"), [])

    def test_a_connection_closes_at_the_end_of_its_list_beside_a_valid_one_of_another_scope(self):
        self.partner("eu-1")
        self.us.await_link("eu")
        self.use(self.root.make_list(-DAY, 3, point("onlyuser=TRUE")) + self.root.make_list(extensions=point("onlyCA=TRUE")))
        await_that("the link is not up", lambda: self.us.link("eu")["state"] != "up", 30)
        self.assertFalse(self.admits())

    def test_a_list_of_another_scope_is_no_predecessor(self):
        other = self.root.make_list(extensions=point("onlyCA=TRUE"))
        self.use(other + self.root.make_list(-120, extensions=point("onlyuser=TRUE")))
        self.assertIn("is not valid before", self.use(other + self.root.make_list(3600, extensions=point("onlyuser=TRUE"))))
        self.assertTrue(self.admits())

    def test_the_only_list_stays_until_a_successor_with_another_scope_begins(self):
        self.use(self.root.make_list(extensions=point(f"fullname={URL}")))
        self.assertIn("is not valid before", self.use(self.root.make_list(3600, extensions=point(f"fullname={URL}2"))))
        self.assertTrue(self.admits())

    def test_all_earlier_lists_stay_while_one_is_awaited(self):
        def make(start, *scope):
            return self.root.make_list(start, extensions=point(*scope) if scope else None)
        users, authorities = "onlyuser=TRUE", "onlyCA=TRUE"
        for before, after in ((make(-60), make(-60, authorities) + make(3600, users)),
                              (make(-120, users) + make(-60, authorities), make(3600, authorities, f"fullname={URL}2") + make(3600, users, f"fullname={URL}"))):
            self.use(before)
            for _ in range(2):
                self.assertIn("is not valid before", self.use(after))
                self.assertTrue(self.admits())
        silent = make(-60, f"fullname={URL}2")
        self.root.revoke("eu-1")
        self.root.issue("eu-2")
        for lists in (make(-120, f"fullname={URL}") + silent, make(3600, f"fullname={URL}3")):
            self.use(lists)
            self.assertEqual((self.admits(), self.admits("eu-2")), (False, True))

    def test_a_future_list_goes_on_revoking_when_its_predecessor_leaves_the_file(self):
        present = self.root.make_list()
        self.root.revoke("eu-1")
        self.root.issue("eu-2")
        future = self.root.make_list(3600)
        for lists in (present + future, future, self.root.make_list(3700)):
            self.use(lists)
            self.assertEqual((self.admits(), self.admits("eu-2")), (False, True))

    def test_a_future_list_without_a_scope_yields_to_a_valid_one_with_a_scope(self):
        scope = point(f"fullname={URL}")
        for lists in (self.root.make_list(extensions=scope) + self.root.make_list(3600, extensions=scope), self.root.make_list(3700)):
            self.use(lists)
            self.assertTrue(self.admits())

    def test_the_list_of_a_retired_key_succeeds_none_of_the_present_key(self):
        self.ca["ap"].sign("retired", ["basicConstraints=critical,CA:TRUE"], -400, DAY, "/CN=eu-ca")
        retired = Authority(self.world, "retired").make_list(-DAY)
        for start in (-60, 3600):
            self.use(retired + self.root.make_list(start))
            self.assertTrue(self.admits())

    def test_an_expired_list_does_not_stay_beside_a_valid_one(self):
        self.use(self.root.make_list(-120, -60) + self.ca["ap"].make_list())
        self.assertFalse(self.admits())
        self.use(self.root.make_list(extensions=point(f"fullname={URL}")) + self.root.make_list(3600, extensions=point(f"fullname={URL}2")))
        self.assertEqual((self.admits(), self.us.get_json("/v1/certificates")["ending"]), (True, []))

    def test_a_removed_list_without_a_scope_does_not_return_beside_a_valid_one(self):
        self.partner("eu-1")
        self.us.await_link("eu")
        self.use(self.root.make_list(-DAY, 9 * DAY, point(f"fullname={URL}")) + self.root.make_list(3600, extensions=point(f"fullname={URL}2")))
        await_that("the connection ends with the valid list", lambda: self.watched_days() == 10)

    def test_the_list_of_a_root_that_ca_file_leaves_out_raises_no_alert_while_the_link_is_down(self):
        issuer = Authority(self.world, "issuer", self.root)
        lists = self.root.make_list(-10 * DAY, 3600) + issuer.make_list()
        for authorities, ending in ((self.root.text() + issuer.text(), ["revocations"]), (issuer.text(), [])):
            self.root.replace("eu-ca.pem", authorities)
            self.use(lists)
            self.assertEqual([one["kind"] for one in self.us.get_json("/v1/certificates")["ending"]], ending)

    def test_a_list_with_an_issuing_distribution_point_covers_its_scope(self):
        names = "subjectAltName=URI:spiffe://mpreg/federation/eu/bridge/eu-1"
        self.root.sign("named", [names, f"crlDistributionPoints={URL}"], -60, 600)
        self.root.sign("elsewhere", [names, f"crlDistributionPoints={URL}.2"], -60, 600)
        issuing = Authority(self.world, "issuing", self.root)
        issuing.issue("eu-1", "below")
        below = issuing.make_list(extensions=point("onlyuser=TRUE"))
        certificates = ("eu-1", "named", "elsewhere", "below")
        def admitted(*lines, **times):
            self.use(below + self.root.make_list(extensions=point(*lines), **times))
            return [name for name in certificates if self.admits(name)]
        self.assertEqual(admitted(f"fullname={URL}"), ["eu-1", "named", "below"])
        self.assertEqual(admitted(f"fullname={URL}", "onlyCA=TRUE"), ["below"])
        self.assertEqual(admitted("onlyuser=TRUE"), ["eu-1", "named", "elsewhere"])
        self.assertEqual(admitted(f"fullname={URL}", start=-120, end=-60), [])
        for name in ("eu-1", "named", "issuing"):
            self.root.revoke(name)
        self.assertEqual(admitted(f"fullname={URL}"), [])
