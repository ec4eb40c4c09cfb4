# SPDX-License-Identifier: Apache-2.0
"""One file of a port or of the links is invalid, and another changes: the valid one comes into use."""
import json
import os
import re
import signal

from authority import DAY, Authority, stamp
from test_certificate_handshakes import FILES, LINK, PLACES, Case
from test_health import set_clock
from world import await_that

# A sibling needs our own authority, whatever ca_file has.
TRUSTING = [place for place in PLACES if place != "sibling port"]
OF_LINKS = [place for place in TRUSTING if PLACES[place][0] == LINK]


class MixedFiles(Case):
    def setUp(self):
        super().setUp()
        world = self.world
        self.other = Authority(world, "other")
        self.other.issue("eu-1", "newcomer", "URI:spiffe://mpreg/federation/eu/bridge/eu-1,IP:127.0.0.1")
        self.other.replace("lists.crl", world.read("ca.crl") + self.other.make_list())
        self.trust(world.root, self.other)
        self.await_newcomer(TRUSTING, True)

    def trust(self, *authorities):
        self.world.root.replace("trusted.pem", "".join(one.text() for one in authorities))

    def await_newcomer(self, places, is_accepted):
        for place in places:
            await_that(f"the {place} accepts the newcomer: {is_accepted}", lambda place=place: self.world.accepts(place, "newcomer") == is_accepted)

    def await_refusal(self, owner, words):
        await_that(f"{owner} refuses {words}", lambda: words in json.dumps(self.world.ask(owner, "cert", "show")["refused"]))

    def test_an_authority_is_removed_while_the_own_certificate_is_refused(self):
        world = self.world
        served = self.in_files()

        def damage():
            for name in FILES:
                world.root.replace(f"{name}.pem", "damaged\n")
        for change, words in ((lambda: world.issue(world.root, start=DAY), "is not valid before"), (damage, "not a whole PEM file")):
            change()
            self.trust(world.root)
            self.await_newcomer(TRUSTING, False)
            for owner in world.programs:
                self.await_refusal(owner, words)
            self.await_served(served)
            self.trust(world.root, self.other)
            self.await_newcomer(TRUSTING, True)

    def test_a_reload_warns_of_the_refused_file_of_each_port(self):
        world = self.world
        ports = {"us-1": ("cluster", "admin"), "node": ("node", "node-admin")}
        world.issue(world.root, start=DAY, files=ports["us-1"] + ports["node"])
        for owner, names in ports.items():
            world.programs[owner].popen.send_signal(signal.SIGHUP)
            for name in names:
                await_that(f"{owner} warns of {name}", lambda owner=owner, name=name: any(
                    re.search(f"/{name}.pem .*is not valid before", json.dumps(fact)) for fact in world.programs[owner].facts("config.fault")))

    def test_a_reload_warns_of_an_expired_issuer_in_a_ports_file(self):
        world = self.world
        world.issue(Authority(world, "former", world.root, end=-DAY), files=("cluster",))
        bridge = world.programs["us-1"]
        bridge.popen.send_signal(signal.SIGHUP)
        await_that("the reload warns", lambda: "CN=former has expired on" in json.dumps(bridge.facts("config.fault")))

    def test_a_certificate_whose_issuer_is_not_valid_yet_is_refused_in_each_place(self):
        world = self.world
        served = self.in_files()
        world.issue(Authority(world, "later", world.root, start=DAY))
        for name in FILES:
            self.await_refusal(FILES[name][0], f"/{name}.pem is not valid before")
        self.await_served(served)
        for name in ("cluster", "admin"):
            self.assertRegex("\n".join(world.ask("us-1", "cert", "show")["warnings"]), f"/{name}.pem .*CN=later is not valid before")

    def test_a_port_takes_a_file_with_a_future_version_of_the_root(self):
        world = self.world
        self.other.sign("crossed", ["basicConstraints=critical,CA:TRUE"], DAY, 400 * DAY, subject="/CN=ca", key="ca.key")
        issuer = Authority(world, "issuer", world.root)
        issuer.sign("next", ["subjectAltName=IP:127.0.0.1"], -60, 77 * DAY, key="cluster.key")
        world.root.replace("cluster.pem", world.read("next.pem") + world.read("crossed.pem"))
        world.programs["us-1"].await_fact("certificate.renewed", use="cluster", days_left="76")

    def test_a_reload_and_cert_show_warn_of_a_skipped_part_in_each_file(self):
        world = self.world
        for name in (*FILES, "trusted"):
            world.root.replace(f"{name}.pem", world.read(f"{name}.pem") + self.other.text().split("\n", 1)[1])
        for owner, process in world.programs.items():
            names = ["trusted", *(name for name in FILES if FILES[name][0] == owner)]
            warnings = " ".join(world.ask(owner, "cert", "show")["warnings"])
            process.popen.send_signal(signal.SIGHUP)
            for words in (f"/{name}.pem has data that is not read" for name in names):
                self.assertIn(words, warnings)
                await_that(f"{owner} logs {words}", lambda process=process, words=words: words in json.dumps(process.facts("config.fault")))

    def test_a_named_pipe_is_refused_and_holds_back_no_other_file(self):
        world = self.world
        for name in ("shared", "cluster", "node"):
            os.mkfifo(world.path("pipe"))
            if name == "cluster":
                # This pipe has a writer, which stalls after its first bytes.
                writer = os.open(world.path("pipe"), os.O_RDWR)
                self.addCleanup(os.close, writer)
                os.write(writer, b"-----BEGIN")
            os.replace(world.path("pipe"), world.path(f"{name}.pem"))
        for name in ("shared", "cluster", "node"):
            self.await_refusal(FILES[name][0], f"/{name}.pem cannot be read: it is a named pipe")
        self.trust(world.root)
        self.await_newcomer(TRUSTING, False)

    def test_mpregctl_does_not_wait_for_a_named_pipe(self):
        world = self.world
        os.mkfifo(world.path("pipe"))
        os.replace(world.path("pipe"), world.path("trusted.pem"))
        self.assertIn("named pipe", " ".join(world.ctl("doctor", world.programs["us-1"].config_file).stdout.split()))
        self.assertIn("not a regular file", world.ctl("backup", world.path("saved"), "--config", world.programs["us-1"].config_file).stderr)
        self.assertEqual(world.ctl("status", "--config", world.programs["us-1"].config_file, "--admin-cert", world.write("odd.pem", "odd"),
                                   "--admin-key", world.path("trusted.pem")).returncode, 1)
        os.replace(world.path("trusted.pem"), world.path("admin.pem"))
        self.assertIn("named pipe", world.ctl("status", "--config", world.programs["us-1"].config_file).stderr)

    def test_a_damaged_revocation_list_is_not_taken_for_a_certificate(self):
        world = self.world
        lists = world.root.make_list()
        world.write("cut.crl", lists[:len(lists) // 2])
        self.assertIn("cut.crl has data that is not read", world.ctl("cert", "show", world.path("cut.crl")).stderr)

    def test_a_certificate_is_renewed_while_the_authority_file_is_damaged(self):
        world = self.world
        world.root.replace("trusted.pem", "damaged\n")
        world.issue(world.root, "RSA")
        self.await_served(self.in_files())
        self.await_newcomer(TRUSTING, True)
        for owner in world.programs:
            self.await_refusal(owner, "trusted.pem")

    def test_an_authority_is_removed_while_the_revocation_lists_are_damaged(self):
        world = self.world
        world.root.issue("eu-1", "revoked", "URI:spiffe://mpreg/federation/eu/bridge/eu-1,IP:127.0.0.1")
        world.root.revoke("revoked")
        world.root.replace("lists.crl", world.root.make_list() + world.read("other.crl"))
        await_that("the list is in use", lambda: not world.accepts("link port", "revoked"))
        world.root.replace("lists.crl", "damaged\n")
        self.await_refusal("us-1", "lists.crl")
        self.trust(world.root)
        self.await_newcomer(OF_LINKS, False)
        self.assertEqual([world.accepts("link port", visitor) for visitor in ("visitor", "revoked")], [True, False])

    def test_another_version_of_an_issuer_is_no_longer_sent_once_it_has_ended(self):
        world = self.world
        issuer = Authority(world, "issuer", world.root)
        world.issue(issuer)
        lasting = self.in_files()
        ending = self.other.run("-in", "issuer.csr", "-startdate", stamp(-DAY), "-enddate", stamp(3600))
        for name in FILES:
            # Siblings follow the first version. So does mpregctl, which must reach the admin ports.
            leaf = lasting[name][0]
            world.root.replace(f"{name}.pem", leaf + (issuer.text() + ending if "admin" in name else ending + issuer.text()))
        for process in world.programs.values():
            process.kill()
            process.start(env=os.environ | set_clock(world, 0))

        def subjects(owner):
            return [one["issuer"] for one in world.ask(owner, "cert", "show").get("certificates", []) if one["subject"] == "CN=issuer"]
        for owner in world.programs:
            await_that(f"{owner} uses both versions", lambda owner=owner: "CN=other" in subjects(owner))
        set_clock(world, 7200)
        self.await_served(lasting)

    def test_a_removal_revokes_nothing_and_hides_no_revocation(self):
        world = self.world
        serial = world.root.openssl("x509", "-in", "newcomer.pem", "-noout", "-serial").strip().split("=")[1]
        for reasons, is_accepted in (((8, 1), False), ((8,), True), ((1, 8), False)):
            self.other.replace("lists.crl", world.read("ca.crl") + self.other.make_list_of([(serial, reason) for reason in reasons]))
            self.await_newcomer(OF_LINKS, is_accepted)

    def test_valid_lists_outlast_expired_and_future_ones_while_the_authority_file_is_damaged(self):
        world = self.world
        world.root.replace("trusted.pem", "damaged\n")
        self.await_refusal("us-1", "trusted.pem")
        for start, end in ((-2 * DAY, -DAY), (DAY, 2 * DAY)):
            world.root.replace("lists.crl", world.root.make_list(start, end))
            # The renewal shows when the files have been read.
            world.issue(world.root, files=("shared",))
            self.await_served(self.in_files())
            self.assertTrue(world.accepts("link port", "visitor"), start)

    def test_a_revocation_applies_although_the_rest_of_its_file_cannot_be_read(self):
        world = self.world
        self.other.revoke("newcomer")
        self.other.replace("lists.crl", self.other.make_list() + world.read("ca.crl").split("\n", 1)[1])
        self.await_refusal("us-1", "lists.crl")
        self.await_newcomer(OF_LINKS, False)
        self.assertTrue(world.accepts("link port", "visitor"))

    def test_each_invalid_file_of_the_links_is_named(self):
        world = self.world
        world.root.replace("lists.crl", "damaged\n")
        for name, text in (("shared.pem", "damaged\n"), ("trusted.pem", "damaged\n"), ("trusted.pem", world.root.text() + world.read("visitor.pem"))):
            before = world.read(name)
            world.root.replace(name, text)
            words = f"{name} is not a whole" if text == "damaged\n" else "not an authority's"
            await_that(f"both are named: {words}", lambda words=words: any(
                one["use"] == "links" and words in one["reason"] and "lists.crl" in one["reason"] for one in world.ask("us-1", "cert", "show")["refused"]))
            world.root.replace(name, before)

    def test_a_certificate_is_revoked_while_the_authority_file_is_damaged(self):
        world = self.world
        world.root.replace("trusted.pem", "damaged\n")
        self.await_refusal("us-1", "trusted.pem")
        self.other.revoke("newcomer")
        self.other.replace("lists.crl", world.read("ca.crl") + self.other.make_list())
        self.await_newcomer(OF_LINKS, False)
        self.assertTrue(world.accepts("link port", "visitor"))
        # The last good lists are now those with the revocation.
        self.other.replace("lists.crl", "damaged\n")
        self.trust(world.root, self.other)
        self.await_refusal("us-1", "lists.crl")
        self.assertEqual([world.accepts("link port", visitor) for visitor in ("visitor", "newcomer")], [True, False])
