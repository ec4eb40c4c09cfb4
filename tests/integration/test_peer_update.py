# SPDX-License-Identifier: Apache-2.0
"""mpregctl peer update: a partner gets a new address or authority, and nothing else changes."""
import json
import os
import re
import shutil
from pathlib import Path

from authority import DAY, Authority
from hosts import HostsCase, printed_commands
from load import Load
from peering import PeerCase
from test_health import set_clock
from world import await_that, free_port


class PeersUpdate(PeerCase):
    def read(self, name):
        return Path(self.world.path(name)).read_text()

    def update(self, bridge, far, *options, out="update", code=0):
        return self.peer(bridge, "update", far, *options, "--out", self.world.path(out), code=code)

    def accept(self, bridge, update, *options, code=0):
        return self.peer(bridge, "accept", update["file"], "--code", update["code"], *options, code=code)

    def test_an_authority_is_replaced_without_a_failed_call(self):
        us, eu = self.side("us", serves=True), self.side("eu", serves=True)
        self.pair(us, eu, ["--export", "text.*"], ["--import", "text.*", "--prefix", "us."])
        before = self.read("eu-peers/us.yaml"), self.read("eu-peers/us.d/policy.yaml")
        eu.node.await_knows("us.text.upper")
        load = Load(eu.node, "us.text.upper", str.upper)
        self.addCleanup(load.stop)
        new = Authority(self.world, "new-ca")
        self.accept(eu, self.update(us, "eu", "--authority", self.world.path("new-ca.pem")))
        self.assertEqual(self.read("eu-peers/us.d/ca.pem"), new.text() + self.ca["us"].text())
        load.await_more(3)
        self.assertRegex(self.world.ctl_ok("cert", "show", "--config", eu.config_file), r"USES AUTHORITY +SERIAL\nus +us-1 +CN=us-ca +\w+")
        new.issue("us-1")
        self.reload(us)
        await_that("eu sees the new authority", lambda: [one["authority"] for one in eu.get_json("/v1/certificates")["far_bridges"]] == ["CN=new-ca"])
        self.accept(eu, self.update(us, "eu", "--authority", self.world.path("new-ca.pem")))
        self.assertEqual(self.read("eu-peers/us.d/ca.pem"), new.text())
        load.await_more(20)
        load.stop()
        self.assertEqual((load.unanswered(), load.failed), (0, []))
        self.assertEqual((self.read("eu-peers/us.yaml"), self.read("eu-peers/us.d/policy.yaml")), before)
        eu.stop()
        eu.start().await_fact("bridge.ready")
        await_that("a new handshake succeeds", lambda: self.states(eu) == {"us": "up"})

    def test_trust_is_narrowed_to_an_issuer_and_widened_to_its_root(self):
        us, eu = self.side("us"), self.side("eu")
        self.pair(us, eu)
        issuers = [Authority(self.world, name, self.ca["us"]) for name in ("first", "second")]

        def use(issuer):
            issuer.issue("us-1")
            self.reload(us)
            await_that("eu sees it", lambda: [one["chain"] for one in eu.get_json("/v1/certificates?chains=us")["far_bridges"]] == [self.read("us-1.pem")])
        use(issuers[0])
        narrow = self.update(us, "eu", "--authority", self.world.path("first.pem"))
        use(issuers[1])
        self.assertIn("bridge us-1 still uses another authority", str(self.accept(eu, narrow, code=1)))
        use(issuers[0])
        for update, trusted in ((lambda: narrow, issuers[0]), (lambda: self.update(us, "eu", "--authority", self.world.path("us-ca.pem")), self.ca["us"])):
            self.accept(eu, update())
            self.assertEqual(self.read("eu-peers/us.d/ca.pem"), trusted.text())
        self.assertEqual(eu.link("us")["session"]["count"], 1)
        self.assertNotIn("chain", eu.get_json("/v1/certificates")["far_bridges"][0])

    def test_an_invitation_cannot_keep_the_authority_of_a_removed_partner(self):
        us, eu = self.side("us"), self.side("eu")
        self.pair(us, eu)
        self.peer(us, "remove", "eu")
        self.peer(eu, "remove", "us")
        self.send(eu, "accept", self.edit(self.send(us, "invite", "eu")["file"], authority=self.ca["ap"].text(), keep_authorities=True))
        self.assertEqual(self.read("eu-peers/us.d/ca.pem"), self.ca["ap"].text())

    def test_a_moved_bridge_is_dialed_at_its_new_address(self):
        us, eu = self.side("us"), self.side("eu")
        self.pair(us, eu)
        old, new = us.config["link_listen"], f"127.0.0.1:{free_port()}"
        edited = self.read("eu-peers/us.yaml") + "bandwidth: 10Mbit\n"
        self.world.write("eu-peers/us.yaml", edited)
        update = self.update(us, "eu", "--address", new)
        self.assertEqual(self.update(us, "eu", "--address", new), update)
        for _ in range(2):
            self.assertTrue(self.accept(eu, update)["in_effect"])
        self.assertEqual((self.read("eu-peers/us.yaml"), self.read("eu-peers/us.d/ca.pem")), (edited.replace(old, new), self.ca["us"].text()))
        us.stop()
        self.world.write(f"{us.name}.yaml", self.read(f"{us.name}.yaml").replace(old, new))
        us.start().await_fact("bridge.ready")
        await_that("the link is up", lambda: self.states(us) == {"eu": "up"})

    def test_a_formatted_link_takes_an_update(self):
        us, eu = self.side("us"), self.side("eu")
        self.pair(us, eu)
        self.world.write("eu-peers/us.yaml", self.read("eu-peers/us.yaml").replace("'", '"').replace("\n  - ", " "))
        self.accept(eu, self.update(us, "eu", "--address", "127.0.0.1:1"))
        self.assertIn("connect:\n  - '127.0.0.1:1'\naccept:", self.read("eu-peers/us.yaml"))

    def test_a_refused_update_changes_nothing(self):
        us, eu = self.side("us"), self.side("eu")
        self.pair(us, eu)
        self.assertIn("no partner", self.update(us, "ap", "--address", "127.0.0.1:1", code=1)["error"])
        self.assertIn("what changes", self.update(us, "eu", code=1)["error"])
        for file in ("us-1.pem", "us-1.key", "absent"):
            self.assertIn("cannot use", self.update(us, "eu", "--authority", self.world.path(file), code=1)["error"])
        older = self.update(us, "eu", "--address", "127.0.0.1:1", out="older")
        self.accept(eu, self.update(us, "eu", "--address", "127.0.0.1:2"))
        expired = self.update(us, "eu", "--address", "127.0.0.1:3", "--expires", "1ms", out="expired")
        good = self.update(us, "eu", "--address", "127.0.0.1:4", "--authority", self.world.path("ap-ca.pem"))
        edited = self.read("eu-peers/us.yaml").replace("127.0.0.1:2", "127.0.0.1:5")
        self.world.write("eu-peers/us.yaml", edited)
        self.assertIn("--code", self.peer(eu, "accept", good["file"], code=1)["error"])
        forged = {**good, "file": self.edit(good["file"], addresses=["127.0.0.1:6"])}
        for update, words in ((older, "newer one"), (expired, "expired"), (forged, "does not have the code that --code names"), (good, "connect was edited")):
            self.assertIn(words, self.accept(eu, update, code=1)["error"])
        self.assertIn("takes no policy", self.accept(eu, good, "--export", "**", code=1)["error"])
        self.assertEqual(self.read("eu-peers/us.yaml"), edited)
        self.world.write("eu-peers/us.yaml", edited.replace("us.d/ca.pem", "../us-ca.pem"))
        self.assertIn("another ca_file", self.accept(eu, good, code=1)["error"])
        self.assertEqual(self.read("eu-peers/us.d/ca.pem"), self.ca["us"].text())
        self.peer(eu, "remove", "us")
        self.assertIn("no link", self.accept(eu, good, code=1)["error"])


class UpdatesOnHosts(HostsCase):
    def setUp(self):
        super().setUp()
        self.us, self.eu = self.first_bridge("us").start(), self.first_bridge("eu").start()
        self.pair(self.us, self.eu)
        self.us.ctl("cert ca --out new --name us-2036")

    def update(self, options, accept="", code=0):
        said = self.us.json(f"peer update eu {options} --out ../update")
        return self.eu.ctl(f"peer accept ../update --code {said['code']} {accept}", code)

    def issue_new(self):
        self.us.shell("mv authority old && mv new authority && mpregctl cert issue --ca authority --federation us --bridge us-1 --out us-1 --force")

    def test_an_update_carries_what_an_unaccepted_one_said(self):
        us, eu = self.us, self.eu
        us.ctl("peer update eu --authority new/ca.pem")
        self.update(f"--address {us.address}:9443")
        self.assertEqual(eu.read("peers/us.d/ca.pem"), us.read("new/ca.pem") + us.read("authority/ca.pem"))
        Path(eu.path("peers/us.yaml")).write_text(eu.read("peers/us.yaml").replace("max_bridges: 4\n", ""))  # as 0.3.0 wrote it
        us.ctl(f"peer update eu --address {us.address}:9443 --address {us.address}:1")
        self.update("--authority new/ca.pem")
        self.assertRegex(eu.read("peers/us.yaml"), rf"(?s){us.address}:1\b.*max_bridges: 4\n")
        Path(eu.path("peers/us.yaml")).write_text(eu.read("peers/us.yaml").replace(f"{us.address}:1", f"{us.address}:2"))
        self.update("--authority authority/ca.pem")

    def test_a_partner_of_the_meantime_gets_both_authorities(self):
        self.update("--authority new/ca.pem")
        ap = self.first_bridge("ap").start()
        self.us.ctl("peer invite ap --out ../invitation")
        self.assertRegex(ap.ctl("peer accept ../invitation --out ../reply"), "Authority of us: CN=us,.*\nNext authority of us: CN=us-2036,")
        self.assertEqual(ap.read("peers/us.d/ca.pem"), self.us.read("authority/ca.pem") + self.us.read("new/ca.pem"))
        self.issue_new()
        self.assertNotIn("does not verify", self.us.ctl("peer accept ../reply"))

    def test_an_added_authority_keeps_the_comments_of_its_file_and_needs_a_whole_one(self):
        old, file = self.us.read("authority/ca.pem"), Path(self.eu.path("peers/us.d/ca.pem"))
        # A cut certificate, and one that is no authority's: with either, the link trusts nothing.
        for text in (old + old[:100], self.us.read("us-1.pem")):
            file.write_text(text, encoding="ascii")
            self.assertIn("nothing was changed", self.update("--authority new/ca.pem", code=1))
            self.assertEqual(file.read_text(encoding="ascii"), text)
        old += "# " + self.us.read("new/ca.pem")
        file.write_text(old, encoding="ascii")
        self.update("--authority new/ca.pem")
        self.assertEqual(file.read_text(encoding="ascii"), self.us.read("new/ca.pem") + old)
        self.eu.await_far("us-1")

    def test_an_authority_of_one_partner_is_not_passed_on_to_the_next(self):
        theirs = self.world.write("of-eu.pem", self.eu.read("authority/ca.pem"))
        self.update(f"--authority {theirs}")
        ap = self.first_bridge("ap").start()
        self.assertIn("does not get the authority of the last update for eu", self.us.ctl("peer invite ap --out ../invitation"))
        ap.ctl("peer accept ../invitation --out ../reply")
        self.assertEqual(ap.read("peers/us.d/ca.pem"), self.us.read("authority/ca.pem"))

    def test_only_a_root_whose_key_the_last_update_had_is_passed_on(self):
        def is_passed_on(options):
            self.us.ctl(f"peer update eu {options} --out ../update")
            self.us.ctl("peer invite ap --out ../invitation")
            return "next_authority" in self.us.read("../invitation")
        Authority(self.world, "ended", start=-9 * DAY, end=-DAY)
        os.mkdir(self.us.path("mixed"))
        shutil.copy(self.world.path("ended.key"), self.us.path("mixed/ca.key"))
        self.world.write("us-1/mixed/ca.pem", self.us.read("../ended.pem") + self.eu.read("authority/ca.pem"))
        self.world.write("copy.pem", self.us.read("new/ca.pem"))
        options = ("--authority mixed/ca.pem", "--authority ../copy.pem", "--authority new/ca.pem", "--address 127.0.0.1:9")
        self.assertEqual([is_passed_on(one) for one in options], [False, False, True, False])

    def test_an_invitation_that_was_open_during_the_replacement_needs_an_update(self):
        ap = self.first_bridge("ap").start()
        self.us.ctl("peer invite ap --out ../invitation")
        self.assertIn("'ap' is only invited", self.us.ctl("peer update ap --authority new/ca.pem", 1))
        self.issue_new()
        ap.ctl("peer accept ../invitation --out ../reply")
        self.assertIn("run mpregctl peer update ap --authority", self.us.ctl("peer accept ../reply --wait 1s", 2))
        ap.ctl(f"peer accept ../update --code {self.us.json('peer update ap --authority authority/ca.pem --out ../update')['code']}")
        ap.await_far("us-1")

    def test_a_refused_certificate_is_named_and_its_old_authority_is_not_dropped(self):
        def doctor():
            return self.us.shell("mpregctl doctor --verbose || true")
        self.issue_new()
        await_that("the doctor warns", lambda: "bridge eu-1 has not accepted our new certificate, or we refuse its own" in doctor())
        self.assertIn("accept each other on their open connection", doctor())
        await_that("the bridge has seen a refusal", lambda: self.us.get_json("/v1/status")["last_tls_alert"])
        before = self.eu.read("peers/us.d/ca.pem")
        self.assertIn("bridge us-1 still uses another authority", self.update("--authority authority/ca.pem --files-only", code=1))
        self.assertEqual(self.eu.read("peers/us.d/ca.pem"), before)
        self.us.stop()
        self.us.start()
        await_that("the doctor names the alert", lambda: "TLS alert 48" in doctor())
        self.assertNotIn("IPv4", doctor())
        self.update("--authority authority/ca.pem")
        self.us.await_far("eu-1")
        self.assertNotIn("has not accepted", doctor())

    def test_a_link_that_was_never_dialed_has_a_remedy(self):
        self.us.ctl("peer invite ap --out ../invitation")
        self.first_bridge("ap").ctl("peer accept ../invitation --files-only --out ../reply")
        self.us.ctl("peer accept ../reply --wait 1s", 2)
        self.assertRegex(self.us.ctl("doctor", 1), r"link ap is down.*\n +> run mpregctl doctor on the partner's host")

    def test_an_update_after_a_refused_certificate_adds_its_authority(self):
        self.issue_new()
        await_that("the doctor warns", lambda: "has not accepted our new certificate" in self.us.shell("mpregctl doctor || true"))
        self.assertIn("trusts the authority of this update, and drops none", self.update("--authority authority/ca.pem"))
        self.assertEqual(self.eu.read("peers/us.d/ca.pem"), self.us.read("authority/ca.pem") + self.us.read("old/ca.pem"))
        await_that("the session moves", lambda: [one["outdated"] for one in self.us.get_json("/v1/certificates")["far_bridges"]] == [False])
        await_that("eu sees it", lambda: [one["authority"] for one in self.eu.get_json("/v1/certificates")["far_bridges"]] == ["CN=us-2036"])
        self.update("--authority authority/ca.pem")
        self.assertEqual(self.eu.read("peers/us.d/ca.pem"), self.us.read("authority/ca.pem"))

    def test_an_authority_that_only_a_sibling_needs_is_not_dropped(self):
        def connections():
            shown = json.loads(self.eu.shell("mpregctl cert show --all -o json || true"))
            return [(one["bridge"], one["far_bridge"], one["authority"]) for one in shown["far_bridges"]]
        second = self.second_bridge(self.eu).start()
        self.eu.ctl("link disable us")
        await_that("only the sibling is connected", lambda: connections() == [("eu-2", "us-1", "CN=us")])
        self.assertRegex(self.eu.ctl("cert show --all"), r"(?ms)^eu-1 links .*^eu-2 links .*^eu-2 +us\S* +us-1 +CN=us ")
        self.assertIn("takes no FILE", self.eu.ctl("cert show --all eu-1.pem", 64))
        self.issue_new()
        self.assertIn("bridge us-1 still uses another authority", self.update("--authority authority/ca.pem", code=1))
        second.kill()
        self.assertIn("sibling eu-2 cannot be asked", self.update("--authority authority/ca.pem", code=1))
        self.assertEqual(self.eu.read("peers/us.d/ca.pem"), second.read("peers/us.d/ca.pem"))
        self.update("--authority authority/ca.pem", "--force")

    def test_a_session_that_cannot_move_is_no_refusal(self):
        self.us.append("bridge.yaml", "resume_window: 0s\n")
        self.us.ctl("reload")
        self.us.ctl("cert renew --force")
        await_that("the certificate is in use", lambda: self.us.get_json("/v1/certificates")["far_bridges"][0]["outdated"])
        self.assertNotIn("has not accepted", self.us.shell("mpregctl doctor || true"))
        self.assertIn("link eu: the connection with eu-1 still has our previous certificate", self.us.ctl("cert show"))
        self.assertIn("resume_window: 0s, restart your bridges first", self.us.ctl("peer update eu --authority authority/ca.pem --out ../update"))
        self.us.stop()
        self.us.start().await_far("eu-1")
        self.assertNotIn("previous certificate", self.us.ctl("cert show"))
        self.assertNotIn("restart", self.us.ctl("peer update eu --authority authority/ca.pem --out ../update"))

    def test_a_renewal_keeps_the_connection_if_only_the_partner_cannot_resume(self):
        def session():
            return self.us.get_json("/v1/links")["links"][0]["session"]

        def await_frames(count):
            until = session()["frames_received"] + count
            await_that("keepalives pass", lambda: session()["frames_received"] >= until)
        self.eu.append("bridge.yaml", "resume_window: 0s\n")
        self.eu.ctl("reload")
        await_frames(4)
        self.us.ctl("cert renew --force")
        await_that("the certificate is in use", lambda: self.us.get_json("/v1/certificates")["far_bridges"][0]["outdated"])
        # The acceptor would cut the connection after three requests, and warn before that.
        await_frames(10)
        self.assertEqual(session()["count"], 1)
        self.assertNotIn("has not accepted", self.us.shell("mpregctl doctor || true"))
        Path(self.eu.path("bridge.yaml")).write_text(self.eu.read("bridge.yaml").replace("resume_window: 0s\n", ""))
        self.eu.ctl("reload")
        await_that("the session moves", lambda: [one["outdated"] for one in self.us.get_json("/v1/certificates")["far_bridges"]] == [False])
        self.assertEqual(session()["count"], 1)

    def test_force_cuts_off_a_bridge_of_the_old_authority(self):
        self.us.shell("mpregctl cert issue --ca new --federation us --bridge us-1 --out other")
        self.us.shell("sed s/us-1.pem/other.pem/\\;s/us-1.key/other.key/ bridge.yaml > other.yaml")
        self.update("--authority new/ca.pem --config other.yaml", "--force")
        self.eu.await_far()

    def test_a_side_that_only_dialed_accepts_once_it_gives_an_address(self):
        eu, command = self.eu, f"peer update us --address {self.eu.address}:9443"
        written = eu.read("peers/us.yaml")
        Path(eu.path("peers/us.yaml")).write_text(written.replace("accept: false", "accept: false # by order"))
        self.assertIn("refuses dials", eu.ctl(command, 1))
        Path(eu.path("peers/us.yaml")).write_text(written)
        self.assertIn("accept dials", eu.ctl(command))
        self.assertEqual(eu.read("peers/us.yaml"), written.replace("accept: false", "accept: true"))

    def test_an_invitation_warns_of_one_address_for_two_bridges_and_of_an_unknown_transit(self):
        self.assertNotIn("warning", self.us.ctl("peer invite ap --transit eu"))
        self.assertIn("--transit ue names no partner", self.us.ctl("peer invite ap --transit ue"))
        second = self.second_bridge(self.us)
        self.assertIn("sibling us-2, the link has no redundancy", self.us.ctl("peer invite ap"))
        self.assertNotIn("warning", self.us.ctl(f"peer invite ap --address {self.us.address}:9443 --address {second.address}:9443"))


class SharedIdentity(HostsCase):
    def test_siblings_with_one_dns_name_ask_each_other_through_a_replacement(self):
        def await_answer():
            await_that("the sibling answers", lambda: [one["bridge"] for one in us.get_json("/v1/siblings?fresh=1")["bridges"] if not one.get("error")] == ["us-1", "us-2"])
        us, eu = self.first_bridge("us", "--identity bridge.us.example").start(), self.first_bridge("eu").start()
        self.pair(us, eu)
        # The intermediate authority as 0.7.0 has made it. It stays while the root's key is away.
        us.shell("mkdir authority/us-2 && openssl req -new -newkey ed25519 -nodes -keyout authority/us-2/ca.key -subj '/CN=us-2 authority'"
                 " -addext basicConstraints=critical,CA:TRUE -addext keyUsage=keyCertSign,cRLSign"
                 " | openssl x509 -req -days 900 -CA authority/ca.pem -CAkey authority/ca.key -copy_extensions copy -out authority/us-2/ca.pem"
                 " && mv authority/ca.key root.key")
        second = self.second_bridge(us).start()
        self.assertNotIn("URI:", second.ctl("cert show us-2.pem"))
        # The second round begins as a sibling of 0.7.0 leaves the files: with the new authority, and the old certificate.
        second.shell("cp us-2.pem old.pem && cp us-2.key old.key")
        us.shell("mv root.key authority/ca.key")
        for _ in range(2):
            second.shell("cp old.key us-2.key && cp old.pem us-2.pem")
            us.shell("mpregctl sync")
            self.assertIn("URI:spiffe://mpreg/federation/us/", second.ctl("cert show us-2.pem"))
        await_answer()
        self.assertIn("is renewed", second.ctl("cert renew --force"))
        certificate = second.read("us-2.pem")
        us.shell("mpregctl sync")
        self.assertEqual(second.read("us-2.pem"), certificate)
        us.ctl("cert ca --out new --name us-2036")
        eu.ctl(f"peer accept ../update --code {us.json('peer update eu --authority new/ca.pem --out ../update')['code']}")
        us.shell("mv authority old && mv new authority")
        self.assertIn("the partner expects the identity bridge.us.example",
                      us.ctl("cert issue --ca authority --federation us --bridge us-1 --out us-1 --force"))
        self.assertNotIn("identity", us.ctl("cert issue --ca authority --name bridge --dns bridge.us.example --out us-1 --force"))
        us.shell("mpregctl sync")
        await_that("eu sees the new authority", lambda: {one["authority"] for one in eu.get_json("/v1/certificates")["far_bridges"]} == {"CN=us-2036"})
        await_answer()


class SharedAuthorities(HostsCase):
    def test_a_sibling_names_sync_for_the_renewal_of_a_links_certificate(self):
        us = self.first_bridge("us", "--identity bridge.us.example")
        us.ctl("cert issue --ca authority --name bridge --dns own.us.example --out own")
        Path(us.path("peers")).mkdir(exist_ok=True)
        Path(us.path("peers/eu.yaml")).write_text("{name: eu, federation: eu, accept: true, ca_file: ../us-1.ca, cert_file: ../own.pem, key_file: ../own.key}")
        shutil.copy(us.path("authority/ca.pem"), us.path("us-1.ca"))
        self.assertRegex(self.second_bridge(us).ctl("cert renew --force", 2), "own.pem expires .* if mpregctl sync has copied it here, renew it at its source")

    def test_a_bridge_of_init_survives_damage_of_its_shared_ca_file(self):
        us = self.first_bridge("us")
        Path(us.path("partners.pem")).write_text(Authority(self.world, "partner").text())
        Path(us.path("bridge.yaml")).write_text(re.sub(r"(?m)^tls: \{", "tls: {ca_file: partners.pem, ", us.read("bridge.yaml")))
        # A use of freed memory inside OpenSSL then reads garbage. The sanitizers do not see it there.
        us.environment = {"MALLOC_PERTURB_": "165", "GLIBC_TUNABLES": "glibc.malloc.tcache_count=0"}
        us.start()
        Path(us.path("partners.pem")).write_text("damaged")
        await_that("the file is refused", lambda: us.get_json("/v1/certificates")["refused"])


class ExpiredAuthority(HostsCase):
    def test_the_manual_replaces_it_without_steps_2_3_and_7(self):
        hosts = {name: self.first_bridge(name) for name in ("us", "eu")}
        us, eu = hosts.values()
        us.environment = eu.environment = set_clock(self.world, 0)
        us.shell("rm -r authority && mpregctl cert ca --out authority --name us --days 100 && "
                 "mpregctl cert issue --ca authority --federation us --bridge us-1 --out us-1 --force")
        self.pair(eu.start(), us.start())
        second = self.second_bridge(us).start()
        eu.await_far("us-1", "us-2")
        second.stop()
        set_clock(self.world, 101 * 86400)
        eu.await_far()
        code = ""
        for step, (name, command) in enumerate(printed_commands("tasks/certificates.md", "Replace the authority"), 1):
            if step == 2:
                self.assertIn("expired", us.shell(command, 1))
            if step in (2, 3, 7):
                continue
            if "accept" in command:
                shutil.copy(us.path("us-to-eu.update"), eu.folder)
            said = hosts[name].shell(command.replace("CODE", code), 2 if step == 6 else 0)  # 2: the sibling is stopped
            code = "".join(re.findall(r"Code of the update: (.*)", said)) or code
            if step == 6:
                second.start()
        eu.await_far("us-1", "us-2")
        self.assertEqual(eu.read("peers/us.d/ca.pem"), us.read("authority/ca.pem"))
