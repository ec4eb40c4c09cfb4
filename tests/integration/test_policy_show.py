# SPDX-License-Identifier: Apache-2.0
"""A policy's rules and their effect, as mpregctl and the README show them."""
import re
from pathlib import Path

import pubsub
import task_pages
from hosts import HostsCase
from terminal import Terminal
from tutorial import blocks_of, matches
from world import ROOT, NotYet, await_that, free_port

POLICY = """policy: eu
links: eu
include: never.yaml
define: {sums: [math.add, "sum.*"]}
export:
  rules:
    - {id: sums, match: {function: "@sums", tags: {none: [beta, old]}}, limits: {rate: 5/s, timeout: 2s}, cache: {for: 1s}, action: accept}
    - {id: of-ap, match: {origin: ap}, transit: true, set: {cost: 7}, action: accept}
topics:
  export: {rules: [{id: news, match: {topic: "news.{x}"}, set: {topic: "us.{x}"}, limits: {size: 1KiB}, action: accept}]}
services:
  import: {rules: [{id: db, match: {service: "db.*"}, action: accept}]}
"""


class PolicyShowTest(HostsCase):
    def start(self, policy):
        self.node = self.world.node("us-node", "us", free_port(), [], [("math.add", ""), ("math.square", ""), ("vault.open", "internal")]).start()
        self.us, self.eu = self.first_bridge("us", seed=self.node.url).start(), self.first_bridge("eu").start()
        self.pair(self.us, self.eu, "", "--export '**' --import '**' --import-topic 'us.*'")
        await_that("us knows all functions", lambda: [self.us.link("eu")["functions"][side] for side in ("denied", "rejected")] == [3, 2])
        self.world.write("us-1/peers/eu.d/never.yaml", "export: {rules: [{id: never, match: {tags: {any: internal}}, action: reject}]}")
        self.world.write("us-1/peers/eu.d/policy.yaml", policy)
        self.assertIn("math.add", self.us.ctl("policy diff", 2))
        self.us.ctl("reload")

    def await_printed(self, lines):
        """`lines` are a command with its prompt, and its output."""
        def probe():
            if not matches(lines[1:], output := self.us.shell(lines[0].removeprefix("us# "))):
                raise NotYet(output)
            return True
        await_that(lines[0], probe)

    def test_the_readme_and_the_task_page_show_real_output(self):
        policy, functions, stability, shares = (lines for heading, _, lines in blocks_of(Path(ROOT, "README.md").read_text(encoding="utf-8"))
                                                if heading == "Policy, stability and pruning")
        self.assertEqual(len(policy), 10)
        self.start("\n".join(policy))
        self.await_printed(functions)
        self.world.write("eu-1/peers/us.d/policy.yaml", "{policy: us, links: us, export: {rules: [{id: a, match: {function: math.add}, action: accept}]}}")
        self.eu.ctl("reload")
        self.await_printed(stability)
        page, heading = "tasks/stability.md", "See the figures"
        for _, _, lines in blocks_of(task_pages.sections(page)[heading]):
            self.await_printed(lines)
        for host, command in (line.split("# ") for line in shares):
            getattr(self, host).shell(command)
            self.assertIn("stock.count", getattr(self, host).ctl("policy show --rules"))

    def test_rules_of_all_sections_come_in_their_order(self):
        self.start(POLICY)
        rules = self.us.ctl("policy show --rules").removeprefix(self.us.ctl("policy show"))
        self.assertEqual([re.sub("  +", " | ", line) for line in rules.splitlines() if line and not line.startswith("RULE")], [
            "Link eu: export of functions",
            "never | **; tags.any: internal | reject | - | - | 1",
            "sums | math.add, sum.*; tags.none: beta, old | accept | - | rate: 5/s; timeout: 2s; cache.for: 1s | 1",
            "of-ap | **; origin: ap; transit: true | accept | - | set.cost: 7 | 0",
            "default | ** | reject | - | - | 1",
            "Link eu: import of functions",
            "default | ** | reject | - | - | 2",
            "Link eu: export of topics",
            "news | news.{x} | accept | us.{x} | size: 1KiB | 0",
            "default | ** | reject | - | - | -",
            "Link eu: import of services",
            "db | db.* | accept | - | - | 0",
            "default | ** | reject | - | - | 0"])
        with pubsub.Subscriber(self.eu.node, "us.#") as subscriber:
            await_that("a publication arrives", lambda: (pubsub.publish(self.node, "news.a", 1), subscriber.messages)[1])
        self.assertGreater(self.us.json("policy show eu")["links"][0]["rules"][5]["hits"], 0)
        shown = Terminal(self.us, "policy", "show", NO_COLOR="1").end()
        self.assertIn("rate: 5/s", shown)
        self.assertLessEqual(max(map(len, shown.splitlines())), 80, shown)
        self.assertRegex(Terminal(self.us, "topics", NO_COLOR="1").end().partition("\n")[0], "^(?!.*CARRIER).*PASSED")

    def test_a_link_need_not_be_named_and_a_wrong_name_gets_the_right_ones(self):
        self.start(POLICY)
        self.assertEqual(self.us.ctl("explain vault.open"), self.us.ctl("explain vault.open --export eu"))
        for subject in ("math.add", "--topic news.a"):
            self.assertEqual([answer["direction"] for answer in self.us.json(f"explain {subject}")["answers"]], ["export", "import"])
        self.assertIn("offers a function 'no.such'", self.us.ctl("explain no.such", 1))
        self.assertIn("each federation once", self.us.ctl("explain --topic a --path x,x", 1))
        for verb, option in (("policy show", ""), ("link drain", ""), ("functions", "--link"), ("topics", "--link")):
            self.assertEqual(self.us.ctl(f"{verb} {option} ue", 1), f"mpregctl {verb}: there is no link 'ue'; the links are: eu\n")

    def test_80_columns_keep_rules_versions_and_times_whole(self):
        self.start(POLICY.replace("id: sums", "id: unshared-orders-delete"))
        self.us.ctl("silence --function orders.delete --for 1h --comment 'unshare eu --export orders.delete, until the review has ended'")
        for words, expected in (("policy show", "unshared-orders-delete"), ("functions", r"(?s)^LINK.* VERSION .* RULE .*unshared-orders-delete"),
                                ("silence", re.escape(self.us.json("silence")["silences"][0]["until"]))):
            shown = Terminal(self.us, *words.split(), NO_COLOR="1").end()
            self.assertRegex(shown, expected)
            self.assertLessEqual(max(map(len, shown.splitlines())), 80)

    def test_a_version_lists_the_keys_that_it_has_changed(self):
        self.start(POLICY)
        self.us.ctl("unshare eu --export math.add --files-only")
        self.us.ctl("reload")
        number = self.us.get_json("/v1/policy")["version"]
        (group,) = self.us.get_json(f"/v1/policy/versions?changes={number}")["versions"][0]["keys"]
        self.assertEqual([(one["key"], one["before"]) for one in group["changes"]], [("export.rules[unshared-math-add]", None)])
        self.assertIsNone(self.us.get_json("/v1/policy/versions?changes=1")["versions"][-1]["keys"])
