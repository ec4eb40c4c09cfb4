# SPDX-License-Identifier: Apache-2.0
"""mpregctl peer, run again: edits stay, old files are refused, and repeated commands change nothing."""
import json
from pathlib import Path

import pubsub
from peering import PeerCase
from topic_world import topics
from world import await_that

OFFLINE = "--files-only"
REJECT = "  rules:\n    - {id: never, match: {function: vault.open}, action: reject}\n"


class PeersAgain(PeerCase):
    def sides(self):
        return self.side("us", starts=False), self.side("eu", starts=False)

    def file(self, name):
        return Path(self.world.path(name))

    def change(self, name, old, new):
        text = self.file(name).read_text()
        self.assertIn(old, text)
        self.file(name).write_text(text.replace(old, new, 1))
        return self.file(name).read_text()

    def files(self):
        paths = [*self.file(".").glob("*-peers/**/*"), *self.file(".").glob("*.card*")]
        return {path: path.read_bytes() for path in paths if path.is_file()}

    def exchange(self, us, eu, of_us=(), of_eu=()):
        invitation = self.send(us, "invite", "eu", OFFLINE, *of_us)
        reply = self.send(eu, "accept", invitation["file"], OFFLINE, *of_eu)
        return invitation, reply, self.peer(us, "accept", reply["file"], OFFLINE)

    def part(self, us, eu):
        self.peer(us, "remove", "eu", OFFLINE)
        self.peer(eu, "remove", "us", OFFLINE)

    def test_the_options_do_not_describe_a_link_that_has_another_policy_file(self):
        us, eu = self.sides()
        self.exchange(us, eu)
        self.file("wide.yaml").write_text("policy: eu\nlinks: eu\nexport: {rules: [{id: all, action: accept}]}\n")
        self.change("us-peers/eu.yaml", "eu.d/policy.yaml", "../wide.yaml")
        self.part(us, eu)

        def assert_names_the_file(*command):
            done = self.world.ctl("peer", *command, OFFLINE, "--config", us.config_file)
            self.assertEqual(done.returncode, 0, done.stderr)
            self.assertNotRegex(done.stdout, "Exports to|eu.d/policy.yaml")
            self.assertIn("wide.yaml", done.stdout)
            return done.stderr
        assert_names_the_file("invite", "eu", "--authority", self.world.path("us-ca.pem"), "--out", self.world.path("unsent"))
        _, reply, accepted = self.exchange(us, eu)
        self.assertIsNone(accepted["shared"])
        self.assertIn("are not applied", assert_names_the_file("accept", reply["file"], "--export", "text.*"))
        self.change("us-peers/eu.yaml", "../wide.yaml", "./eu.d/policy.yaml")
        self.assertTrue(self.peer(us, "accept", reply["file"], OFFLINE)["shared"])

    def test_options_replace_the_policy_of_a_former_partner(self):
        us, eu = self.sides()
        policy = "us-peers/eu.d/policy.yaml"
        self.file("wide.yaml").write_text("policy: eu\nlinks: eu\nexport: {rules: [{id: all, action: accept}]}\n")
        for options_of_invite in (True, False):
            self.exchange(us, eu, ["--export", "pay.*"])
            edited = self.change(policy, "pay.*", "**")
            self.change("us-peers/eu.yaml", "eu.d/policy.yaml", "../wide.yaml")
            self.part(us, eu)
            options = ["--export", "shop.status"]
            reply = self.send(eu, "accept", self.send(us, "invite", "eu", OFFLINE, *options * options_of_invite)["file"], OFFLINE)
            accepted = self.peer(us, "accept", reply["file"], OFFLINE, *options * (not options_of_invite))
            self.assertEqual([item["pattern"] for item in accepted["shared"]], ["shop.status"])
            self.assertEqual([self.verdict(policy, "export", f"function={name}") for name in ("pay.all", "shop.status")], [None, "shop.status"])
            self.assertRegex(self.file("us-peers/eu.yaml").read_text(), "policy: '?eu.d/policy.yaml")
            self.assertEqual(self.file("us-peers/eu.d/removed-policy.yaml").read_text(), edited)
            self.part(us, eu)

    def test_without_options_an_edited_policy_still_decides(self):
        us, eu = self.side("us", serves=True), self.side("eu")
        self.pair(us, eu, ["--export", "**"])
        edited = self.change("us-peers/eu.d/policy.yaml", "  rules:\n", REJECT)
        self.peer(us, "remove", "eu")
        self.peer(eu, "remove", "us")
        self.pair(us, eu, [])
        self.assertEqual(self.file("us-peers/eu.d/policy.yaml").read_text(), edited)
        await_that("one function is denied", lambda: us.link("eu")["functions"]["denied"] == 1)

    def verdict(self, policy, direction, question):
        """The resulting name, or None."""
        answer = json.loads(self.world.ctl_ok("policy", "explain", "-o", "json", self.world.path(policy), direction, question))
        return answer["advertisement"] and answer["advertisement"][question.split("=")[0]]

    def test_options_for_topics_and_services_write_their_sections(self):
        us, eu = self.sides()
        ours, theirs = "us-peers/eu.d/policy.yaml", "eu-peers/us.d/policy.yaml"
        of_eu = ["--import-topic", "orders.**", "--import-service", "*.shop", "--prefix", "us."]
        invitation = self.send(us, "invite", "eu", OFFLINE, "--export-topic", "orders.**", "--export-service", "db.shop")
        reply = self.send(eu, "accept", invitation["file"], OFFLINE, *of_eu)
        self.assertNotIn("orders", Path(invitation["file"]).read_text() + Path(reply["file"]).read_text())
        self.peer(us, "accept", reply["file"], OFFLINE, "--export-topic", "stock")
        for policy, direction, question, name in (
                (ours, "export", "topic=orders.new", "orders.new"), (ours, "export", "topic=stock", "stock"),
                (ours, "export", "service=db.shop", "db.shop"), (ours, "export", "topic=other", None),
                (ours, "export", "function=orders.new", None), (ours, "import", "topic=orders.new", None),
                (theirs, "import", "topic=orders.a.b", "us.orders.a.b"), (theirs, "import", "service=db.shop", "us-db.shop"),
                (theirs, "export", "topic=orders.new", None), (theirs, "export", "service=db.shop", None)):
            with self.subTest(policy, direction=direction, question=question):
                self.assertEqual(self.verdict(policy, direction, question), name)
        self.send(eu, "accept", invitation["file"], OFFLINE, "--import-topic", "**")
        self.assertEqual(self.verdict(theirs, "import", "topic=news.a"), "news.a")
        refused = self.world.ctl("peer", "invite", "ap", "--config", us.config_file, "--export-topic", "orders.#")
        self.assertEqual((refused.returncode, "write **" in refused.stderr), (64, True))

    def test_replies_are_allowed_only_by_their_option(self):
        us, eu = self.sides()
        policy = self.file("us-peers/eu.d/policy.yaml")
        for options, is_allowed in (([], False), (["--replies"], True)):
            self.exchange(us, eu, ["--export-topic", "orders.**", *options])
            answer = json.loads(self.world.ctl_ok("policy", "explain", "-o", "json", str(policy), "export", "topic=orders.new"))
            self.assertEqual(answer["advertisement"]["replies"], is_allowed)
            self.part(us, eu)

    def test_keep_is_written_into_the_topic_rules_of_both_directions(self):
        us, eu = self.sides()
        self.exchange(us, eu, ["--export-topic", "orders.**", "--import-topic", "orders.**", "--keep", "6h"])
        for direction in ("export", "import"):
            answer = self.world.ctl_ok("policy", "explain", "-o", "json", str(self.file("us-peers/eu.d/policy.yaml")), direction, "topic=orders.new")
            self.assertEqual(json.loads(answer)["keep"]["for_seconds"], 6 * 3600)
        refused = self.world.ctl("peer", "invite", "ap", "--config", us.config_file, "--export-topic", "orders.**", "--keep", "5s")
        self.assertEqual((refused.returncode, "from 1m to 30d" in refused.stderr), (64, True))

    def test_a_removal_names_the_backlogs_that_it_discards(self):
        us, eu = self.side("us", serves=True, state_dir="us-state"), self.side("eu", serves=True)
        self.pair(us, eu, ["--export-topic", "orders.**", "--keep", "6h"], ["--import-topic", "orders.**", "--keep", "6h"])
        await_that("a publication is kept", lambda: pubsub.flood(us.node, "orders.new", [1]) and topics(us)["streams"]["backlogs"][0]["waiting"])
        done = self.world.ctl("peer", "remove", "eu", "--config", us.config_file)
        self.assertRegex(done.stderr, r"the backlog of rule \S+ is discarded; publications: [1-9]")

    def test_topic_rules_follow_the_options(self):
        us, eu = self.sides()
        policy = "us-peers/eu.d/policy.yaml"
        self.exchange(us, eu, ["--export-topic", "orders.**"])
        self.part(us, eu)
        self.exchange(us, eu, ["--export", "**"])
        self.assertNotIn("topics", self.file(policy).read_text())
        self.part(us, eu)
        self.exchange(us, eu, ["--export-topic", "orders.**"])
        self.change(policy, "orders.**", "orders.public.**")
        self.part(us, eu)
        self.exchange(us, eu, ["--export-topic", "**"])
        self.assertEqual([self.verdict(file, "export", "topic=orders.new") for file in ("us-peers/eu.d/removed-policy.yaml", policy)], [None, "orders.new"])

    def test_other_options_set_aside_only_a_policy_with_edits(self):
        us, eu = self.sides()
        policy = self.file("us-peers/eu.d/policy.yaml")
        self.exchange(us, eu, ["--export", "vault.*"])
        self.part(us, eu)
        self.assertEqual(self.exchange(us, eu, ["--export", "text.*"])[2]["kept"], [])
        self.assertEqual(("vault" in policy.read_text(), "text" in policy.read_text()), (False, True))
        aside = self.file("us-peers/eu.d/removed-policy.yaml")
        self.assertFalse(aside.exists())
        for has_record in (True, False):
            edited = self.change(policy, "text.*", f"text.{has_record}")
            self.part(us, eu)
            if not has_record:
                self.file("us-peers/eu.d/exchange.json").unlink()
            self.assertEqual(self.exchange(us, eu, ["--export", "text.*"])[2]["kept"], [])
            self.assertEqual(aside.read_text(), edited)
            self.assertIn("text.*", policy.read_text())

    def test_a_link_returns_with_its_edits_and_the_new_address(self):
        us, eu = self.sides()
        link = self.file("eu-peers/us.yaml")
        self.exchange(us, eu, ["--address", "127.0.0.1:1", "--address", "127.0.0.1:2"])
        edited = self.change(link, "accept: false\n", "# a shared line\nbandwidth: 10Mbit\naccept: false\n")
        link.chmod(0o600)
        self.part(us, eu)
        reply = self.exchange(us, eu, ["--address", "127.0.0.1:3"])[1]
        lines = [line.replace("127.0.0.1:1", "127.0.0.1:3") for line in edited.splitlines() if "127.0.0.1:2" not in line]
        self.assertEqual((link.read_text().splitlines(), link.stat().st_mode & 0o777, reply["kept"]), (lines, 0o600, [str(link)]))
        edited = self.change(link, "127.0.0.1:3", "127.0.0.1:4")
        self.part(us, eu)
        self.exchange(us, eu, ["--address", "127.0.0.1:5"])
        self.assertEqual(link.read_text(), edited)

    def test_a_link_that_cannot_be_merged_stops_the_command(self):
        us, eu = self.sides()
        self.exchange(us, eu)
        self.file("eu-peers/us.yaml").write_text(json.dumps({"name": "us", "federation": "us", "connect": "127.0.0.1:1", "accept": False,
                                                            "ca_file": "us.d/ca.pem"}))
        self.part(us, eu)
        removed = self.file("eu-peers/us.d/removed-link.yaml")
        whole = removed.read_text()
        removed.write_text(whole[:-1])
        invitation, before = self.send(us, "invite", "eu"), self.files()
        self.assertIn("cannot merge", self.send(eu, "accept", invitation["file"], "--import", "**", OFFLINE, code=1)["error"])
        after = self.files()
        self.assertEqual({path: after[path] for path in before}, before)
        self.assertEqual(self.states(eu), {})
        removed.write_text(whole)
        self.send(eu, "accept", invitation["file"], "--import", "**", OFFLINE)
        self.assertEqual(json.loads(self.file("eu-peers/us.yaml").read_text())["connect"], "127.0.0.1:1")

    def test_old_files_do_not_restore_a_removed_partner(self):
        us, eu = self.sides()
        invitation, reply, _ = self.exchange(us, eu)
        old = self.edit(invitation["file"])
        self.part(us, eu)
        self.assertNotEqual(self.send(us, "invite", "eu")["code"], invitation["code"])
        self.assertIn("was removed", self.peer(us, "accept", reply["file"], code=1)["error"])
        self.assertIn("was removed", self.send(eu, "accept", old, code=1)["error"])
        self.assertEqual((self.states(us), self.states(eu)), ({"eu": "invited"}, {}))

    def test_a_reply_to_a_withdrawn_invitation_does_not_answer_the_next(self):
        us, eu = self.sides()
        reply = self.send(eu, "accept", self.send(us, "invite", "eu")["file"], code=2)
        self.peer(us, "remove", "eu")
        self.send(us, "invite", "eu")
        self.assertIn("not the reply", self.peer(us, "accept", reply["file"], code=1)["error"])

    def test_an_invitation_that_cannot_be_written_leaves_no_partner(self):
        us = self.sides()[0]
        failed = self.peer(us, "invite", "eu", "--authority", self.world.path("us-ca.pem"), "--out", self.world.path("missing/file"), code=1)
        self.assertIn("cannot write", failed["error"])
        self.assertIn("no partner", self.peer(us, "remove", "eu", code=1)["error"])

    def test_an_invitation_expires_on_both_sides(self):
        us, eu = self.sides()
        reply = self.exchange(us, eu)[1]
        self.part(us, eu)
        invitation = self.send(us, "invite", "eu", "--expires", "1ms")
        await_that("the invitation expires", lambda: self.states(us) == {"eu": "expired"})
        self.assertIn("expired", self.send(eu, "accept", invitation["file"], code=1)["error"])
        self.assertIn("expired", self.peer(us, "accept", self.edit(reply["file"], reply_to=invitation["code"]), code=1)["error"])
        self.assertNotEqual(self.send(us, "invite", "eu")["code"], invitation["code"])
        for expires, words in (("2020-01-01T00:00:00Z", "expired"), ("soon", "not a time"), (1, "not a time")):
            self.assertIn(words, self.send(eu, "accept", self.edit(invitation["file"], expires=expires), code=1)["error"])

    def test_an_invitation_without_id_and_expiry_is_accepted_again(self):
        us, eu = self.sides()
        card = json.loads(self.file(self.send(us, "invite", "eu")["file"]).read_text())
        plain = self.world.write("plain", json.dumps({key: card[key] for key in card.keys() - {"id", "expires"}}))
        for _ in range(2):
            self.send(eu, "accept", plain, OFFLINE)
            self.peer(eu, "remove", "us", OFFLINE)

    def test_crossed_invitations_give_one_link(self):
        us, eu = self.side("us", serves=True), self.side("eu", serves=True)
        of_us = self.edit(self.send(us, "invite", "eu", "--export", "text.*")["file"])
        of_eu = self.send(eu, "invite", "us", "--import", "text.*", "--prefix", "us.")["file"]
        self.assertIn("have us accept your invitation", self.send(eu, "accept", of_us, code=1)["error"])
        reply = self.send(us, "accept", of_eu)
        self.assertEqual(self.peer(eu, "accept", reply["file"], "--code", reply["code"])["state"], "up")
        eu.node.await_knows("us.text.upper")
        self.assertIn("accept: true", self.file("us-peers/eu.yaml").read_text())

    def test_an_open_invitation_keeps_its_options_when_it_is_repeated_without_any(self):
        us, _ = self.sides()
        self.send(us, "invite", "eu", "--export", "text.*")
        before = self.files()
        self.send(us, "invite", "eu")
        self.assertEqual(self.files(), before)

    def test_a_refusal_by_a_guard_advises_options_that_override_it(self):
        us, eu = self.side("us", serves=True), self.side("eu", serves=True)
        self.pair(us, eu, ["--export", "text.*"], ["--import", "text.*", "--prefix", "us."])
        eu.node.await_knows("us.text.upper")
        self.change("us-peers/eu.d/policy.yaml", "links: eu\n", "links: eu\nguard: {withdraw_max: 0%}\n")
        self.world.ctl("reload", "--config", us.config_file)
        self.change("us-peers/eu.d/policy.yaml", "text.*", "none.*")
        self.assertIn("reload --force", self.peer(us, "accept", self.world.path("eu.card"), code=1)["error"])

    def test_a_draft_of_another_partners_policy_stays_out_of_use(self):
        us, eu, ap = self.side("us", serves=True), self.side("eu"), self.side("ap", starts=False)
        self.pair(us, eu, ["--export", "none.*"], ["--import", "**"])
        reply = self.send(ap, "accept", self.send(us, "invite", "ap")["file"], OFFLINE)["file"]
        for command, before, after in (("accept", reply), "invited", "down"), (("remove", "ap"), "down", None):
            self.change("us-peers/eu.d/policy.yaml", "none.*", "text.*")
            self.assertIn("policy of link eu", self.peer(us, *command, code=1)["error"])
            self.assertEqual((us.link("eu")["functions"]["exported"], self.states(us)["ap"]), (0, before))
            self.change("us-peers/eu.d/policy.yaml", "text.*", "none.*")
            self.world.ctl("peer", *command, "--config", us.config_file, *(["--wait", "1ms"] if after else []))
            self.assertEqual(self.states(us).get("ap"), after)

    def roll_back(self):
        """Returns us, whose file for eu exports text.*, and whose policy in use does not."""
        us, eu = self.side("us", serves=True, state_dir="us-state"), self.side("eu")
        self.pair(us, eu, [], ["--import", "**"])
        self.assertTrue(self.peer(us, "accept", self.world.path("eu.card"), "--export", "text.*")["shared"])
        self.assertEqual(self.world.ctl("policy", "rollback", "--config", us.config_file).returncode, 0)
        return us

    def test_a_repeat_after_a_rollback_does_not_claim_that_its_options_are_in_use(self):
        us = self.roll_back()
        repeat = "accept", self.world.path("eu.card"), "--export", "text.*"
        self.assertIsNone(self.peer(us, *repeat)["shared"])
        said = self.world.ctl("peer", *repeat, "--config", us.config_file).stdout
        self.assertIn("rolled back policy decides", said)
        self.assertNotIn("Exports to", said)

    def test_the_rollback_of_another_partner_stays(self):
        us = self.roll_back()
        self.pair(us, self.side("ap"))
        self.peer(us, "remove", "ap")
        self.assertEqual(us.get_json("/v1/status")["state"]["policy_differs"], ["eu"])
        self.assertEqual(us.link("eu")["functions"]["exported"], 0)

    def test_a_repeated_script_changes_nothing(self):
        us, eu = self.sides()
        options = ["--export", "text.*"], ["--import", "text.*"]
        invitation = self.send(us, "invite", "eu", *options[0])
        first = self.exchange(us, eu, *options)
        self.assertEqual(first[0], invitation)
        self.change("us-peers/eu.d/policy.yaml", "  rules:\n", REJECT)
        before = self.files()
        self.assertEqual(self.exchange(us, eu, *options), (*first[:2], {**first[2], "shared": None}))
        self.assertIn("partner already", self.send(us, "invite", "eu", "--address", "new.example:1", code=1)["error"])
        self.assertIn("other addresses", self.send(eu, "accept", invitation["file"], "--address", "new.example:1", code=1)["error"])
        self.assertEqual(self.files(), before)
        self.part(us, eu)
        before = self.files()
        self.part(us, eu)
        self.assertEqual(self.files(), before)
        self.peer(us, "remove", "ap", code=1)

    def test_files_only_leaves_a_running_bridge_alone_until_the_command_is_repeated(self):
        us, eu = self.side("us"), self.side("eu")
        invitation, reply, _ = self.exchange(us, eu)
        self.assertEqual((us.get_json("/v1/links")["links"], eu.get_json("/v1/links")["links"]), ([], []))
        self.send(eu, "accept", invitation["file"])
        self.assertEqual(self.peer(us, "accept", reply["file"])["state"], "up")
        self.assertFalse(self.peer(us, "remove", "eu", OFFLINE)["in_effect"])
        self.assertEqual(us.link("eu")["state"], "up")
        self.assertTrue(self.peer(us, "remove", "eu")["in_effect"])
        await_that("eu is cut off", lambda: eu.link("us")["state"] != "up")

    def test_a_partner_adds_a_bridge_without_a_change_here(self):
        us, eu = self.side("us"), self.side("eu")
        self.pair(us, eu)
        self.ca["eu"].issue("eu-2")
        self.bridge("eu-2", None, peers_dir="eu-peers")
        await_that("both bridges are linked", lambda: [link["state"] for link in us.get_json("/v1/links")["links"]].count("up") == 2)

    def test_a_bridge_takes_1024_links_whatever_their_max_bridges(self):
        links = [self.link(f"ap{number}", federation=f"ap{number}", max_bridges=16) for number in range(1023)]
        us = self.bridge("us-1", links, starts=False, peers_dir="us-peers", link_listen=f"127.0.0.1:{self.port}")
        us.federation = "us"
        self.exchange(us, self.side("eu", starts=False))
        self.assertIn("max_bridges: 4\n", self.file("us-peers/eu.yaml").read_text())
        invitation = self.send(self.side("ap", starts=False), "invite", "us")
        for verb in (("invite", "ap"), ("accept", invitation["file"])):
            self.assertRegex(self.send(us, *verb, code=1)["error"], "is full: it has 1024 links")
        self.assertFalse(self.file("us-peers/ap.d").exists())
