# SPDX-License-Identifier: Apache-2.0
"""mpregctl share and unshare on running bridges, with the commands of the task pages."""
import contextlib
import os
import pty
import subprocess

import pubsub
from hosts import HostsCase, printed_commands
from mpreg import CallError
from test_findings import findings, replace
from test_planned_work import silenced
from world import PATIENCE_SECONDS, await_that, free_port, program

POLICY = "peers/us.d/policy.yaml"
FUNCTIONS = ("orders.get", "orders.delete", "stock.count", "price.get")


def listed(host, partner, state):
    return {one["as"] or one["name"] for one in host.json(f"share {partner}")["names"] if one["state"] == state}


class ShareTest(HostsCase):
    def link(self, more=()):
        node = self.world.node("eu-node", "eu", free_port(), [], [(name, "") for name in (*FUNCTIONS, *more)]).start()
        self.us, self.eu = self.first_bridge("us").start(), self.first_bridge("eu", seed=node.url).start()
        self.eu.node = node
        self.pair(self.us, self.eu, "--import 'orders.*' --import-topic 'orders.*' --prefix eu.", "--export 'orders.*' --export-topic 'orders.*'")
        self.us.node.await_knows("eu.orders.delete")
        return self.us, self.eu

    def type(self, page, heading):
        """The first command prints the last one, but for options at its end."""
        commands = printed_commands(page, heading)
        printed = [getattr(self, host).shell(command) for host, command in commands]
        self.assertIn(f"    {commands[-1][1].removesuffix(' --yes').removesuffix(' --cache 10s')}", printed[0])
        return printed

    def await_silenced(self, host, finding):
        await_that(f"{finding} is silenced", lambda: finding in silenced(host))
        self.assertEqual([one["cause"] for one in findings(host) if one["id"] == finding and one["explained_by"] != "silence"], [])

    def test_the_task_pages(self):
        us, eu = self.link()
        self.type("tasks/policy.md", "Share more")
        us.node.await_knows("eu.stock.count")
        self.assertEqual(listed(us, "eu", "imported"), {"eu.orders.get", "eu.orders.delete", "eu.stock.count", "eu.orders.*"})

        us.node.call("eu.orders.delete", 1)
        before = eu.read(POLICY)
        self.assertIn("orders.delete: 1 call\n", eu.ctl("unshare us --export 'orders.*' --export orders.delete --dry-run"))
        self.assertIn("orders.delete: 1 call\n", self.type("tasks/policy.md", "Stop sharing")[0])
        self.assertEqual(listed(eu, "us", "exported"), {"orders.get", "stock.count", "orders.*"})
        for host in (eu, us):
            self.await_silenced(host, "function-lost")
        eu.ctl("share us --export orders.delete")
        self.assertEqual((eu.read(POLICY), eu.ctl("silence")), (before, "no silence\n"))
        await_that("it is offered again", lambda: listed(us, "eu", "offered") == {"orders.delete"})
        self.assertIn("give the earlier name: --import orders.get", us.ctl("unshare eu --import eu.orders.get", 1))
        self.assertNotIn("--import '**'", us.ctl("unshare eu --import 'eu.**'", 1))

        self.type("tasks/cache.md", "Set it up")
        us.node.await_knows("price.get")
        self.assertRegex(us.ctl("explain --import eu price.get"), "caching +on: for 10s")
        self.type("tasks/keep-publications.md", "Set it up")
        await_that("the rule keeps", lambda: [one for one in eu.get_json("/v1/topics")["links"][0]["streams"]["backlogs"] if one["state"] != "no_consent"])

        pubsub.register_service(eu.node, "db", "shop")
        command = eu.json("share us --export-service '*.shop'")["partner_command"]
        us.shell(command)
        await_that("the record crosses", lambda: "eu-db.shop" in listed(us, "eu", "imported"))

    def test_another_partner_keeps_its_alerts(self):
        us, eu = self.link()
        ap = self.first_bridge("ap").start()
        self.pair(ap, eu, "--import '**' --import-topic 'orders.*' --prefix eu.", "--export 'orders.*' --export-topic 'orders.*'")
        for host in (us, ap):
            host.node.await_knows("eu.orders.get")
            host.node.call("eu.orders.get", 1)
        self.assertIn("give the earlier name: --import orders.get", ap.ctl("unshare eu --import eu.orders.get --yes", 1))
        eu.ctl("unshare us --export orders.get --yes")
        self.await_silenced(eu, "function-lost")
        with pubsub.Subscriber(us.node, "eu.orders.#") as at_us, pubsub.Subscriber(ap.node, "eu.orders.#") as at_ap:
            await_that("publications arrive", lambda: (pubsub.publish(eu.node, "orders.new", 1), at_us.messages and at_ap.messages)[1])
        self.assertIn("the silence of topic orders.* also holds back its alerts on link ap", eu.ctl("unshare us --export-topic 'orders.*' --dry-run"))
        replace(eu, "peers/ap.d/policy.yaml", "accept", "reject")
        eu.ctl("reload")
        await_that("the loss at ap counts", lambda: [one for one in findings(eu) if (one["id"], one["link"], one["explained_by"]) == ("function-lost", "ap", None)])

    def test_an_unshared_topic_raises_no_alert(self):
        us, eu = self.link()
        eu.ctl("share us --export-topic 'stock.*'")
        subscriber = self.enterContext(pubsub.Subscriber(us.node, "eu.orders.#"))
        await_that("a publication arrives", lambda: (pubsub.publish(eu.node, "orders.new", 1), subscriber.messages)[1])
        for host in (us, eu):
            findings(host)
        self.assertRegex(eu.ctl("unshare us --export-topic 'orders.*' --yes"), r"orders.new: \d+ publications? .*since their starts")
        self.await_silenced(eu, "topics-stopped")
        us.ctl("unshare eu --import-topic 'orders.*' --yes")
        self.assertEqual([(one["kind"], one["name"]) for one in us.json("silence")["silences"]], [("topic", "eu.orders.*")])

    def test_without_state_dir_the_last_minutes_count(self):
        us, eu = self.link()
        us.stop()
        replace(us, "bridge.yaml", "\nstate_dir:", "\n# state_dir:")
        us.start().await_far("eu-1")
        await_that("a call passes", lambda: us.shell("mpregctl call eu.orders.get 7 || true") == "7\n")
        eu.ctl("unshare us --export orders.get --yes")
        self.assertIn("each partner that uses this may raise an alert", us.ctl("unshare eu --import 'orders.*' --shared-file --dry-run"))
        self.assertIn("In use in the last minutes:\n    eu.orders.get: ", us.ctl("unshare eu --import 'orders.*' --yes"))
        self.assertEqual({one["name"] for one in us.json("silence")["silences"]}, {"eu.orders.get", "eu.orders.delete"})

    def test_a_wide_unshare_leaves_room_for_other_silences(self):
        us, _ = self.link(f"orders.f{i}" for i in range(200))
        await_that("all are imported", lambda: len(listed(us, "eu", "imported")) > 202)
        for i in range(200):
            us.node.call(f"eu.orders.f{i}", 1)
        us.ctl("unshare eu --import 'orders.*' --yes --force")
        us.ctl("silence --link eu --for 1m")

    def test_sharing_a_part_again_ends_the_silence_of_that_part(self):
        us, eu = self.link()
        for name in "get", "delete":
            us.node.call(f"eu.orders.{name}", 1)
        for host, partner, option, prefix in (us, "eu", "--import", "eu."), (eu, "us", "--export", ""):
            host.ctl(f"unshare {partner} {option} 'orders.*' --yes")
            host.ctl(f"share {partner} {option} orders.get" + (" --prefix eu." if prefix else ""))
            self.assertEqual([one["name"] for one in host.json("silence")["silences"]], [f"{prefix}orders.delete"])

    def answer(self, text, meanwhile=lambda: None, verb="unshare", options=()):
        """The exit code of a command whose question gets this answer. `asked` is what it has printed before."""
        master, slave = pty.openpty()
        self.addCleanup(os.close, master)
        self.addCleanup(os.close, slave)
        with subprocess.Popen([program("mpregctl"), verb, "us", "--export", "orders.delete", *options], cwd=self.eu.folder, stdin=slave,
                              stdout=subprocess.DEVNULL, stderr=subprocess.PIPE) as process:
            self.asked = b""
            while (byte := process.stderr.read(1)) not in (b"?", b""):
                self.asked += byte
            meanwhile()
            os.write(master, text)
            return process.wait(PATIENCE_SECONDS)

    def test_an_answer_lifts_no_later_unshare(self):
        _, eu = self.link()
        self.world.write(f"eu-1/{POLICY}", eu.read(POLICY).replace("function: 'orders.*'", "function: 'orders.*', tags: {any: reviewed}"))
        eu.ctl("reload")
        self.assertEqual(self.answer(b"y\n", lambda: eu.ctl("unshare us --export orders.delete --yes"), "share"), 1)
        self.assertIn("unshared-orders-delete", eu.read(POLICY))

    def test_a_refusal_changes_nothing(self):
        _, eu = self.link()
        eu.append(POLICY, "guard: {withdraw_max: 50%}\n")

        def refused(command, words):
            def state():
                return {name: file for name, file in eu.files().items() if name.startswith("peers/")}, eu.get_json("/v1/policy")["version"]
            before = state()
            self.assertIn(words, eu.ctl(command, 1))
            self.assertEqual((state(), eu.ctl("silence")), (before, "no silence\n"))
        refused("share us --export stock.count", "other changes that are not in use")
        eu.ctl("reload")
        refused("unshare us --export orders.delete", "add --yes")
        self.assertIn("guard.withdraw_max would refuse", eu.ctl("unshare us --export 'orders.*' --dry-run"))
        self.assertNotIn("guard.withdraw_max would refuse", eu.ctl("share us --export stock.count --dry-run"))
        refused("unshare us --export 'orders.*' --yes", "guard.withdraw_max allows; --dry-run lists them")
        self.assertIsNone(eu.get_json("/v1/status")["reload_refused"])
        refused(f"share us --export stock.count --token-file {self.us.path('token')}", "token")
        eu.ctl("cert renew --force")
        eu.ctl("share us --export stock.count")
        eu.ctl("policy rollback")
        refused("share us --export price.get", "rolled back policy")
        eu.ctl("policy reload")

        self.assertEqual(self.answer(b"\n"), 1)
        self.assertNotIn("unshared", eu.read(POLICY))
        self.assertEqual(self.answer(b"y\n", lambda: eu.append(POLICY, "# an edit\n")), 0)
        self.assertIn("# an edit", eu.read(POLICY))
        self.assertNotIn("orders.delete", listed(eu, "us", "exported"))
        eu.stop()
        self.assertIn("does not answer", eu.ctl("share us --export price.get", 2))

    def test_an_open_question_holds_up_no_other_unshare(self):
        _, eu = self.link()
        self.assertEqual(self.answer(b"y\n", lambda: eu.ctl("unshare us --export orders.get --yes")), 0)
        self.assertEqual(listed(eu, "us", "exported"), {"orders.*"})
        self.assertEqual({name for name in eu.files() if name.startswith(POLICY)}, {POLICY, POLICY + ".~1~", POLICY + ".~2~"})

    def test_a_name_in_its_renamed_form_is_not_reported_as_shared(self):
        us, eu = self.link()
        eu.ctl("share us --export stock.count")
        self.world.write(f"eu-1/{POLICY}", eu.read(POLICY).replace("{function: stock.count}", "{function: stock.count}\n      set: {function: shop.stock.count}"))
        eu.ctl("reload")
        await_that("the function is renamed", lambda: "shop.stock.count" in listed(eu, "us", "exported"))
        for host, options, earlier in ((eu, "us --export shop.stock.count", "stock.count"), (eu, "us --export shop.price.get", "price.get"),
                                       (eu, "us --export 'eu.price.*'", "price.get"), (us, "eu --import eu.orders.get", "orders.get")):
            said = host.ctl(f"share {options}")
            self.assertNotRegex(said, "Now (ex|im)ported|Ask the operator")
            self.assertRegex(said, f"(?s)Nothing new is .*give the earlier name, such as {earlier}")

    def test_an_option_lifts_no_unshare(self):
        _, eu = self.link()
        eu.ctl("unshare us --export 'orders.*' --export-topic 'orders.*' --yes")
        before = eu.read(POLICY)
        for options in ("--export 'orders.*' --cache 5s", "--export orders.get --cache 5s",
                        "--export-topic 'orders.*' --keep 1h", "--export-topic orders.new --replies"):
            self.assertIn("until you share --export", eu.ctl(f"share us {options} --yes", 1))
        self.assertEqual((eu.read(POLICY), listed(eu, "us", "exported")), (before, set()))
        self.assertIn("until you share --export 'orders.*'", eu.ctl("share us --export '**' --cache 5s"))
        self.assertEqual(listed(eu, "us", "exported"), set())

    def test_share_asks_before_it_lifts_an_unshare_with_a_reason(self):
        _, eu = self.link()
        eu.ctl("unshare us --export orders.delete --files-only")
        self.world.write(f"eu-1/{POLICY}", eu.read(POLICY).replace("id: unshared-orders-delete", "id: unshared-orders-delete\n      reason: audit"))
        eu.ctl("reload")
        self.assertEqual(self.answer(b"\n", verb="share"), 1)
        self.assertIn(b"stopped by rule 'unshared-orders-delete'", self.asked)
        self.assertNotIn("orders.delete", listed(eu, "us", "exported"))

    def test_only_a_known_renamed_name_makes_an_unshare_incomplete(self):
        us, eu = self.link()
        us.ctl("share eu --import '**' --import-topic '**' --import-service '*.*' --prefix eu.")
        eu.ctl("share us --export-service '*.shop'")
        pubsub.register_service(eu.node, "db", "shop")
        subscriber = self.enterContext(pubsub.Subscriber(us.node, "eu.orders.#"))
        await_that("all cross", lambda: (pubsub.publish(eu.node, "orders.new", 1), subscriber.messages and "eu-db.shop" in listed(us, "eu", "imported"))[1])
        self.assertNotIn("in part", us.ctl("unshare eu --import '*.delete' --yes"))
        for names in ("--import '*.*.get' --force", "--import-topic '*.*.new'", "--import-service '*-db.shop'"):
            self.assertIn("in part", us.ctl(f"unshare eu {names} --yes", 2))

    def test_an_unshared_backlog_waits_unsent_until_it_is_shared_again(self):
        us, eu = self.link()
        subscriber = self.enterContext(pubsub.Subscriber(us.node, "eu.orders.#"))
        eu.ctl("share us --export-topic 'orders.*' --keep 6h")
        us.ctl("share eu --import-topic 'orders.*' --keep 6h")

        def total(key):
            return sum(one[key] or 0 for one in eu.get_json("/v1/topics")["links"][0]["streams"]["backlogs"])
        await_that("the rule keeps", lambda: (pubsub.publish(eu.node, "orders.new", 1), subscriber.messages and total("for_seconds"))[1])
        await_that("nothing waits", lambda: not total("waiting"))
        us.stop()
        eu.await_far()
        await_that("publications wait", lambda: (pubsub.publish(eu.node, "orders.old", "old"), total("waiting") > 2)[1])
        self.assertIn("until then a share releases them", eu.ctl("unshare us --export-topic 'orders.*' --yes"))
        us.start().await_far("eu-1")
        await_that("a call passes", lambda: us.shell("mpregctl call eu.orders.get 7 || true") == "7\n")
        self.assertGreater(total("waiting"), 2)
        self.assertNotIn("old", subscriber.payloads())
        eu.ctl("share us --export-topic 'orders.*'")
        await_that("they arrive", lambda: "old" in subscriber.payloads())

    def test_share_asks_before_it_gets_around_a_condition(self):
        _, eu = self.link()
        replace(eu, POLICY, "{function: 'orders.*'}", "{function: 'orders.*', tags: {any: public}}")
        eu.ctl("reload")
        self.assertRegex(eu.ctl("share us --export 'orders.*' --cache 5s"), r"(?s)in part.*still held back: function orders.delete")
        self.assertEqual((self.answer(b"\n", verb="share"), listed(eu, "us", "exported")), (1, {"orders.*"}))
        self.assertRegex(self.asked, b"(?s)without the conditions and limits of rule 'export-1'.*would cross to us: function orders.delete")
        self.assertEqual((self.answer(b"y\n", verb="share"), listed(eu, "us", "exported")), (0, {"orders.*", "orders.delete"}))

    def test_the_partner_gets_the_names_of_a_renamed_export(self):
        _, eu = self.link()
        replace(eu, POLICY, "{function: 'orders.*'}", "{function: 'orders.{x}'}\n      set: {function: 'shop.{x}'}")
        eu.ctl("reload")
        for verb in ("unshare", "share"):
            self.assertEqual(eu.json(f"{verb} us --export orders.get --yes")["partner_command"], f"mpregctl {verb} eu --import shop.get")

    def test_the_partner_keeps_a_name_that_a_merged_function_serves(self):
        _, eu = self.link()
        rules = "".join(f"    - {{id: {name}, match: {{function: '{pattern}'}}, set: {{function: '{result}'}}, merge: true, action: accept}}\n"
                        for name, pattern, result in (("old", "orders.{x}", "shop.orders.{x}"), ("new", "price.get", "shop.orders.get")))
        replace(eu, POLICY, "\nexport:\n  rules:\n", "\nexport:\n  rules:\n" + rules)
        eu.ctl("reload")
        for name, command in (("orders.delete", "mpregctl unshare eu --import shop.orders.delete"), ("price.get", None)):
            self.assertEqual(eu.json(f"unshare us --export {name} --yes")["partner_command"], command)
        eu.ctl("share us --export price.get")
        printed = eu.ctl("unshare us --export orders.get --yes")
        self.assertIn("shop.orders.get can still cross, since rules merge other names into it", printed)
        self.assertNotIn("mpregctl unshare eu", printed)
        self.assertEqual(eu.json("unshare us --export price.get --yes")["partner_command"], "mpregctl unshare eu --import shop.orders.get")

    def test_the_partner_keeps_an_export_that_the_new_names_of_an_unshare_cover(self):
        _, eu = self.link()
        rule = "    - {id: price, match: {function: ['price.{x}', 'stock.{x}']}, set: {function: 'orders.{x}'}, action: accept}\n"
        replace(eu, POLICY, "\nexport:\n  rules:\n", "\nexport:\n  rules:\n" + rule)
        eu.ctl("reload")
        for names in ("price.get", "'price.*'"):
            printed = eu.ctl(f"unshare us --export {names} --yes")
            self.assertNotIn("mpregctl unshare eu", printed)
            self.assertRegex(printed, r"orders\.\w+ still crosses by rule 'export-1'; us should keep that import")
            eu.ctl(f"share us --export {names}")
        self.assertEqual(eu.json("unshare us --export stock.count --yes")["partner_command"], "mpregctl unshare eu --import orders.count")

    def test_an_unshare_is_partial_if_a_withheld_function_takes_over_a_name(self):
        _, eu = self.link()
        rule = "    - {id: price, match: {function: price.get}, set: {function: orders.get}, action: accept}\n"
        replace(eu, POLICY, "\nexport:\n  rules:\n", "\nexport:\n  rules:\n" + rule)
        eu.ctl("reload")
        self.assertRegex(eu.ctl("functions --side denied"), "price.get .* version_conflict")
        self.assertIn("functions orders.*, in part", eu.ctl("unshare us --export 'orders.*' --yes", 2))

    def test_a_preview_knows_that_a_function_keeps_its_name_against_a_renamed_one(self):
        _, eu = self.link()
        first = eu.read(POLICY)
        rename = "    - {id: new, match: {function: %s}, set: {function: orders.get}, action: accept}\n"
        block = "    - {id: block, match: {function: orders.get}, action: reject}\n"
        for rules, counts, names in ((rename % "price.get", "appear 0, vanish 0, change 0", {"orders.get", "orders.delete"}),
                                     (rename % "orders.delete", "appear 0, vanish 1, change 0", {"orders.get"}),
                                     (rename % "price.get" + block, "appear 1, vanish 1, change 0", {"price.get", "orders.delete"})):
            with self.subTest(rules):
                replace(eu, POLICY, eu.read(POLICY), first)
                eu.ctl("reload")
                replace(eu, POLICY, "\nexport:\n  rules:\n", "\nexport:\n  rules:\n" + rules)
                for command, code in (("policy diff", 2), ("reload --dry-run", 2), ("reload", 0)):
                    self.assertIn(counts, eu.ctl(command, code))
                self.assertEqual({row["source_name"] for row in eu.get_json("/v1/functions?side=exported")["functions"]}, names)

    def merge(self):
        """Export price.get and stock.count as orders.both. Each takes one call, so two calls reach both."""
        us, eu = self.link()
        rules = "".join(f"    - {{id: {name.split('.')[0]}, match: {{function: {name}}}, set: {{function: orders.both}}, merge: true, "
                        "limits: {rate: 1/h}, action: accept}\n" for name in ("price.get", "stock.count"))
        replace(eu, POLICY, "\nexport:\n  rules:\n", "\nexport:\n  rules:\n" + rules)
        eu.ctl("reload")
        us.node.await_knows("eu.orders.both")
        return us, eu

    def test_usage_names_the_merged_function_that_ran(self):
        us, eu = self.merge()
        for _ in range(2):
            us.node.call("eu.orders.both", 1)
        self.assertEqual(sorted(self.world.executed(eu.node)), ["price.get", "stock.count"])
        self.assertEqual({row["function"]: row["calls"] for row in eu.get_json("/v1/usage/recent")["functions"]}, {"price.get": 1, "stock.count": 1})

    def test_a_reload_that_changes_merge_admits_or_withholds_the_second_function(self):
        us, eu = self.link()
        first = eu.read(POLICY)

        def use(merges):
            rules = "".join(f"    - {{id: {name.split('.')[0]}, match: {{function: {name}}}, set: {{function: orders.both}}, merge: {merge}, "
                            "action: accept}\n" for name, merge in merges.items())
            replace(eu, POLICY, eu.read(POLICY), first.replace("\nexport:\n  rules:\n", "\nexport:\n  rules:\n" + rules))
            eu.ctl("reload")
            return [row["name"] for row in eu.get_json("/v1/functions")["functions"] if row.get("reason") == "version_conflict"]

        # The bridge judges the two in a fixed order, so each holds the name once.
        for holder, other in (("price.get", "stock.count"), ("stock.count", "price.get")):
            use({holder: "false"})
            self.assertEqual(use({holder: "false", other: "false"}), [other])
            self.assertEqual(use({holder: "true", other: "true"}), [])
            self.assertEqual(use({holder: "false", other: "true"}), [other])
        us.node.await_knows("eu.orders.both")

    def test_a_reload_that_removes_merge_parts_functions_of_different_resources(self):
        us, eu = self.link()
        first = eu.read(POLICY)

        def use(merges):
            rules = "".join(f"    - {{id: {name.split('.')[0]}, match: {{function: {name}}}, merge: {merge}, action: accept, "
                            f"set: {{function: orders.both, resources: {{add: [{name.split('.')[0]}]}}}}}}\n"
                            for name, merge in zip(("price.get", "stock.count"), merges, strict=True))
            replace(eu, POLICY, eu.read(POLICY), first.replace("\nexport:\n  rules:\n", "\nexport:\n  rules:\n" + rules))
            eu.ctl("reload")
            return [row["name"] for row in eu.get_json("/v1/functions")["functions"] if row.get("reason") == "version_conflict"]

        def reached():
            """The functions that run when the partner calls with each resource."""
            before = len(self.world.executed(eu.node))
            for resource in ("price", "stock"):
                with contextlib.suppress(CallError):
                    us.node.call("eu.orders.both", 1, locs=[resource])
            return set(self.world.executed(eu.node)[before:])

        both = {"price.get", "stock.count"}
        for merges in (("false", "false"), ("true", "false"), ("false", "true")):
            with self.subTest(merges):
                self.assertEqual(use(("true", "true")), [])
                await_that("calls reach both", lambda: reached() == both)
                withheld = use(merges)
                self.assertEqual(len(withheld), 1)
                await_that("calls reach only the holder", lambda holder=both - set(withheld): reached() == holder)

    def test_unshare_knows_each_merged_function(self):
        _, eu = self.merge()
        self.assertNotIn("matches no function", eu.ctl("unshare us --export price.get --export stock.count --dry-run"))

    def test_a_suggestion_merges_a_function_that_it_reopens(self):
        us, eu = self.merge()
        for name in ("price.get", "stock.count"):
            eu.ctl(f"unshare us --export {name} --yes")
            us.node.call("eu.orders.both", 1)
            eu.ctl(f"share us --export {name}")
        eu.ctl("unshare us --export price.get --yes")
        eu.shell("mpregctl policy suggest --link us > narrow.yaml")
        self.assertIn("id: reopened", eu.read("narrow.yaml"))
        eu.shell("mpregctl policy check narrow.yaml")

    def test_an_unshared_import_is_no_longer_requested(self):
        us, eu = self.link()
        self.enterContext(pubsub.Subscriber(us.node, "eu.orders.#"))
        for verb, wanted in (("share", True), ("unshare", False), ("share", True)):
            us.ctl(f"{verb} eu --import-topic 'orders.*' --yes")
            await_that(f"the partner follows {verb}", lambda wanted=wanted: bool(eu.get_json("/v1/topics")["links"][0]["partner"]["wants"]) == wanted)

    def link_two_origins(self, prefix=""):
        """The hub hq passes math.add and db.shop of us and of eu on to ap, under the same names."""
        node = self.world.node("hq-node", "hq", free_port(), [], []).start()
        hub = self.first_bridge("hq", seed=node.url).start()
        for origin in ("us", "eu"):
            site = self.first_bridge(origin).start()
            pubsub.register_service(site.node, "db", "shop")
            self.pair(hub, site, "--import '**' --import-service '**'" + (prefix and f" --prefix {prefix}"), "--export 'math.*' --export-service '**'")
        node = self.world.node("ap-node", "ap", free_port(), [], []).start()
        self.pair(hub, self.first_bridge("ap", seed=node.url).start(), "--transit us --transit eu", "--import '**' --import-service '**'")
        node.await_knows(prefix + "math.add")
        await_that("both origins arrive", lambda: all(prefix + "math.add" in listed(hub, origin, "imported") for origin in ("us", "eu")) and
                   sum(one["direction"] == "export" for one in hub.json("services")["services"]) == 2)
        return hub, node

    def test_the_partner_keeps_a_name_that_another_origin_brings(self):
        hub, _ = self.link_two_origins()
        announced = next(one["origin"] for one in hub.json("functions --side exported")["functions"] if one["name"] == "math.add")
        said = hub.ctl(f"unshare ap --transit {announced} --yes")
        self.assertNotRegex(said, "--import math.add|--import-service")
        self.assertIn("db.shop can still cross from another origin", said)
        said = hub.ctl(f"unshare ap --transit {'us' if announced == 'eu' else 'eu'} --yes")
        self.assertRegex(said, "--import math.add.*--import-service db.shop")
        self.assertNotIn("another origin", said)

    def test_the_partner_keeps_a_prefix_that_another_origin_has(self):
        hub, _ = self.link_two_origins("sites.")
        self.assertNotIn("--import 'sites.**'", hub.ctl("unshare ap --transit us --yes"))
        self.assertIn("--import 'sites.**'", hub.ctl("unshare ap --transit eu --yes"))

    def test_a_preview_lists_what_the_first_rule_for_transit_passes_on(self):
        hub, _ = self.link_two_origins()
        policy = "peers/ap.d/policy.yaml"
        self.world.write(f"hq-1/{policy}", "{policy: ap, links: ap}")
        hub.ctl("reload")
        for origin in ("us", "eu"):
            self.assertIn("would cross to ap: function math.add", hub.ctl(f"share ap --transit {origin} --dry-run"))
        self.world.write(f"hq-1/{policy}", "{policy: ap, links: ap, export: {rules: [{id: on, match: {function: math.add, origin: [us, eu]}, transit: true, action: accept}]}}")
        self.assertIn("appear 1, vanish 0", hub.ctl("policy diff", 2))
        self.world.write(f"hq-1/{policy}", "{policy: ap, links: ap, export: {rules: [{id: on, match: {function: math.add}, transit: true, action: accept}]}}")
        self.assertIn("appear 1, vanish 0", hub.ctl("policy diff", 2))
        self.assertIn("appear 1, vanish 0", hub.ctl("reload"))
        self.assertEqual(listed(hub, "ap", "exported"), {"math.add"})
        # No policy in use tells origins apart, and only one of them has the best route.
        replace(hub, policy, "math.add", "math.absent")
        hub.ctl("reload")
        for origin in ("us", "eu"):
            self.assertIn("would cross to ap: function math.add", hub.ctl(f"share ap --transit {origin} --dry-run"))

    def test_a_preview_returns_no_function_to_its_origin(self):
        hub, _ = self.link_two_origins()
        self.world.write("back.yaml", hub.read(POLICY).replace(
            "export:\n  rules: []", "export: {rules: [{id: back, match: {origin: us}, transit: true, action: accept}]}", 1))
        self.assertIn("appear 0, vanish 0", hub.ctl("policy diff ../back.yaml", 2))

    def test_two_origins_count_a_call_once(self):
        hub, node = self.link_two_origins()
        for _ in range(2):
            node.call("math.add", 1, 2)
        self.assertIn("math.add: 2 calls\n", hub.ctl("unshare ap --transit us --transit eu --dry-run"))
        announced = next(one["origin"] for one in hub.json("functions --side exported")["functions"] if one["name"] == "math.add")
        hub.ctl(f"unshare ap --transit {announced} --yes")
        await_that("the other origin is announced", lambda: any(
            one["name"] == "math.add" and one["origin"] != announced for one in hub.json("functions --side exported")["functions"]))
        node.await_knows("math.add")
        node.call("math.add", 1, 2)
        hub.ctl(f"share ap --transit {announced}")
        self.assertIn("math.add: 3 calls\n", hub.ctl("unshare ap --transit us --transit eu --dry-run"))

    def test_a_topic_of_two_origins_is_in_use_for_each(self):
        hub, ap = self.first_bridge("hq").start(), self.first_bridge("ap").start()
        sites = [self.first_bridge(origin).start() for origin in ("us", "eu")]
        for site in sites:
            self.pair(hub, site, "--import-topic '**'", "--export-topic news")
        self.pair(hub, ap, "--transit us --transit eu", "--import-topic '**'")
        subscriber = self.enterContext(pubsub.Subscriber(ap.node, "news"))
        for site in sites:
            await_that("it arrives", lambda site=site: (pubsub.publish(site.node, "news", site.name), site.name in subscriber.payloads())[1])
        pubsub.publish(sites[1].node, "news", "last")
        await_that("the last one arrives", lambda: "last" in subscriber.payloads())
        for options in ("--transit eu", "--transit us", "--transit us --transit eu", "--transit eu --transit us"):
            self.assertIn(f"news: {len(subscriber.messages)} publications", hub.ctl(f"unshare ap {options} --dry-run"), options)
        hub.ctl("unshare ap --transit us --yes")
        self.assertIn(f"news: {len(subscriber.messages)} publications", hub.ctl("unshare ap --transit us --transit eu --dry-run"))

    def test_an_outage_shows_in_the_messages(self):
        us, eu = self.link()
        subscriber = self.enterContext(pubsub.Subscriber(us.node, "eu.orders.#"))
        eu.ctl("share us --export-topic 'orders.*' --keep 6h --export 'orders.*' --cache 5s")
        us.ctl("share eu --import-topic 'orders.*' --keep 6h")

        def backlogs(key):
            return [one[key] for one in eu.get_json("/v1/topics")["links"][0]["streams"]["backlogs"] if one[key]]
        await_that("the rule keeps", lambda: (pubsub.publish(eu.node, "orders.new", 1), subscriber.messages and backlogs("for_seconds"))[1])
        us.stop()
        eu.await_far()
        await_that("publications wait", lambda: (pubsub.publish(eu.node, "orders.old", 1), backlogs("waiting"))[1])
        self.assertIn("may use its cached answers", eu.ctl("unshare us --export orders.get --yes"))
        said = eu.ctl("unshare us --export-topic orders.old --dry-run")
        self.assertIn("publications wait in the backlog", said)
        self.assertNotIn("no recent publication", said)
        self.assertNotIn("are lost", eu.ctl("share us --export-topic 'orders.*' --keep 7h --dry-run"))
        self.assertIn("those older than 30s are lost", eu.ctl("share us --export-topic 'orders.*' --keep off"))
        await_that("the time is gone", lambda: not backlogs("for_seconds"))
        self.assertRegex(eu.ctl("topics"), r"RELEASED\nus +export-1 +\d.*\n(?!us +export-1)")
