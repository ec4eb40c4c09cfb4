# SPDX-License-Identifier: Apache-2.0
"""A rejecting rule below the rule that accepts its names: each tool warns, and the fix that it prints works."""
import json
import unittest

from case import PolicyCase
from world import World, free_port

HEAD = "policy: p\nlinks: eu\n"
LATE = "this rule holds nothing back: rule '{}' before it accepts '{}'"
OVERLAP = LATE + ", and the rest is rejected anyway"
# Each section and direction, with the key of its names.
SIDES = [(section, direction, noun) for section, noun in ((None, "function"), ("topics", "topic"), ("services", "service"))
         for direction in ("export", "import")]


def accept(match, more=""):
    return f"match: {{{match}}}, {more}action: accept"


def reject(match, more=""):
    return f"match: {{{match}}}, {more}action: reject"


def side(rules, section=None, direction="export", prefix="r"):
    """The rules are r0, r1 and so on, each on its own line."""
    text = f"{direction}: {{rules: [\n" + "".join(f"    {{id: {prefix}{i}, {rule}}},\n" for i, rule in enumerate(rules)) + "  ]}\n"
    return f"{section}:\n  {text}" if section else text


ORDERS = accept('function: "orders.*"')
DELETE = reject("function: orders.delete")
PUBLIC = accept("tags: {any: public}")
TRANSIT = accept('function: "orders.*"', "transit: true, ")
# The export rules, and the warning. None: the order may well be meant.
CASES = {
    "the reject comes first": ([DELETE, ORDERS], None),
    "the same name twice": ([accept("function: orders.delete"), DELETE], LATE.format("r0", "orders.delete")),
    "a renaming accept": ([accept('function: "orders.{x}"', 'set: {function: "us.{x}"}, '), DELETE], LATE.format("r0", "orders.delete")),
    "one name of a list": ([ORDERS, reject('function: ["vault.**", orders.delete]')], "'orders.delete' in " + LATE.format("r0", "orders.delete")),
    "two accepts share the versions": ([accept('function: "orders.*", version: "<2.0.0"'), accept('function: "orders.*", version: ">=2.0.0"'),
                                        DELETE, PUBLIC], LATE.format("r0", "orders.delete")),
    "an earlier reject takes only a part": ([reject("tags: {none: public}"), ORDERS, DELETE], LATE.format("r1", "orders.delete")),
    "an earlier reject takes all": ([DELETE, ORDERS, DELETE], None),
    "a reject by tag": ([accept('function: "**"'), reject("tags: {any: internal}")], LATE.format("r0", "x")),
    "a reject by id": ([ORDERS, reject("function: orders.delete, function_id: [a, b]")], LATE.format("r0", "orders.delete")),
    "it stops only transit": ([ORDERS, DELETE, TRANSIT], LATE.format("r0", "orders.delete")),
    "it names the origin of the transit that it stops": ([ORDERS, reject("function: orders.delete, origin: ap"), TRANSIT], None),
    "transit is accepted before": ([TRANSIT, reject("function: orders.delete, origin: ap")], LATE.format("r0", "orders.delete")),
    "appended below an accept by tag": ([PUBLIC, DELETE], OVERLAP.format("r0", "orders.delete")),
    "appended below an accept that ends": ([accept('function: "orders.*"', "valid: {until: 2099-01-01}, "), DELETE], OVERLAP.format("r0", "orders.delete")),
    "it begins when the accept ends": ([accept('function: "orders.*"', "valid: {until: 2099-01-01}, "),
                                        reject("function: orders.delete", "valid: {from: 2099-01-01}, ")], None),
    "an exception above a reject that is needed": ([PUBLIC, DELETE, ORDERS], None),
    "it gives the other names a reason": ([accept("function: orders.get"), reject('function: "orders.*"')], None),
    "it gives the other tags a reason": ([accept('function: "orders.*", tags: {any: public}'), reject('function: "orders.*"')], None),
    "it gives the default a reason": ([accept('function: "**"'), reject('function: "**"')], None),
    "the patterns overlap": ([ORDERS, reject('function: "*.delete"')], OVERLAP.format("r0", "orders.delete")),
    "the reject covers longer names too": ([ORDERS, reject('function: "orders.delete**"')], OVERLAP.format("r0", "orders.deletex")),
    "only a tag": ([accept("function: orders.get"), reject("tags: {any: internal}")], OVERLAP.format("r0", "orders.get")),
    "only an id": ([ORDERS, reject("function_id: orders.delete")], OVERLAP.format("r0", "orders.x")),
    "only an origin": ([TRANSIT, reject("origin: ap")], OVERLAP.format("r0", "orders.x")),
    "an origin that no accept lets through": ([ORDERS, reject("origin: ap")], None),
    "a later accept has other names": ([PUBLIC, DELETE, accept("function: health.ping")], OVERLAP.format("r0", "orders.delete")),
    "a later accept continues the reject's beginning": ([PUBLIC, reject('function: "orders.*"'), accept('function: ["a.*", orders.get]')], None),
    "a later accept shares only a part of that beginning": ([PUBLIC, DELETE, accept('function: "orders.detach*"')], OVERLAP.format("r0", "orders.delete")),
    "a later accept needs the reject": ([ORDERS, reject('function: "*.delete"'), accept('function: "users.*"')], None),
    "the accept excludes the tag": ([accept('function: "orders.*", tags: {none: internal}'), reject("tags: {any: internal}")], None),
    "an exception by wildcard": ([accept('function: ["orders.v1.*", "users.*"]'), reject('function: "orders.**"')], None),
    "the accept has ended": ([accept('function: "orders.*"', "valid: {until: 2020-02-01}, "), DELETE], None),
    "other versions": ([accept('function: "orders.*", version: ">=2.0.0"'), reject('function: orders.delete, version: "<2.0.0"')], None),
}


class Check(PolicyCase):
    def warnings(self, text):
        done = World.ctl(None, "policy", "check", "-o", "json", self.write(text))
        answer = json.loads(done.stdout)
        self.assertEqual(answer["errors"], [])
        self.assertEqual(done.returncode, 2 if answer["warnings"] else 0)
        return answer["warnings"]

    def late(self, text):
        return [warning["message"] for warning in self.warnings(text) if "holds nothing back" in warning["message"]]

    def test_only_a_late_reject_is_named(self):
        for name, (rules, message) in CASES.items():
            for head in (HEAD, HEAD + "federation: us\n"):
                with self.subTest(name, head=head):
                    self.assertEqual(self.late(head + side(rules)), [message] if message else [])

    def test_each_section_and_direction_gets_one_warning_and_the_fix_ends_it(self):
        for section, direction, noun in SIDES:
            with self.subTest(section=section, direction=direction):
                rules = [accept(f'{noun}: "orders.*"'), reject(f"{noun}: orders.delete")]
                [warning] = self.warnings(HEAD + side(rules, section, direction))
                self.assertEqual(warning["message"], LATE.format("r0", "orders.delete"))
                self.assertEqual(warning["hint"], f"the first matching rule decides, so move this rule above {warning['file']}:{warning['line'] - 1}:5")
                self.assertEqual(self.warnings(HEAD + side(rules[::-1], section, direction)), [])

    def test_an_overlap_may_be_meant_so_its_warning_has_both_remedies(self):
        health, vault = accept('function: "*.health"'), reject('function: "vault.*"')
        [warning] = self.warnings(HEAD + side([health, vault]))
        self.assertEqual(warning["message"], OVERLAP.format("r0", "vault.health"))
        self.assertEqual(warning["hint"], f"to reject that too, move this rule above {warning['file']}:{warning['line'] - 1}:5; "
                                          "to keep accepting it, remove this rule")
        for rules in [vault, health], [health], [accept("function: vault.health"), vault, health]:
            self.assertEqual(self.warnings(HEAD + side(rules)), [])

    def test_an_origin_is_rejected_too_late_on_import(self):
        self.assertEqual(self.late(HEAD + side([ORDERS, reject("origin: zz")], direction="import")), [OVERLAP.format("r0", "orders.x")])

    def test_many_rejects_above_their_accepts_stay_within_the_limit(self):
        rules = [rule for i in range(10000) for rule in (reject(f"function: svc{i}.delete"), accept(f'function: "svc{i}.*"'))]
        self.assertEqual(self.warnings(HEAD + side(rules)), [])

    def test_included_rules_come_first(self):
        for section, direction, noun in SIDES:
            with self.subTest(section=section, direction=direction):
                shared = self.write(side([accept(f'{noun}: "orders.*"')], section, direction, "shared"), "shared.yaml")
                never = side([reject(f"{noun}: orders.delete")], section, direction)
                self.write(never, "never.yaml")
                for text in (f"include: shared.yaml\n{never}", "include: [shared.yaml, never.yaml]\n"):
                    [warning] = self.warnings(HEAD + text)
                    self.assertEqual(warning["message"], LATE.format("shared0", "orders.delete"))
                    self.assertRegex(warning["hint"], rf"above {shared}:\d+:5, or into a file that is included earlier$")
                self.assertEqual(self.warnings(HEAD + "include: [never.yaml, shared.yaml]\n"), [])

    def test_a_reject_behind_a_catch_all_gets_the_fix_too(self):
        [warning] = [one for one in self.warnings(HEAD + side([accept('function: "**"'), DELETE], direction="import")) if one["line"] == 5]
        self.assertIn("can never match", warning["message"])
        self.assertIn("move this rule above", warning["hint"])

    def test_a_reserved_topic_is_accepted_by_no_rule(self):
        self.assertEqual(self.late(HEAD + side([accept('topic: "*.x"'), reject("topic: mpreg.x")], "topics")), [])

    def test_a_large_policy_is_checked_to_its_end(self):
        rules = [rule for i in range(10000) for rule in (accept(f"function: svc{i}.get"), reject(f'function: "svc{i}.*"'))]
        self.assertEqual([one["message"] for one in self.warnings(HEAD + side([*rules, reject("function: svc7.get")]))],
                         [LATE.format("r14", "svc7.get")])

    def test_the_limit_of_the_comparison_is_named(self):
        rules = [accept(f'function: "a{i}.*", tags: {{any: public}}') for i in range(10000)] + [reject(f"function: b{i}") for i in range(10000)]
        [warning] = self.warnings(HEAD + side(rules))
        self.assertIn("were not compared with earlier rules", warning["message"])


class RunningBridge(unittest.TestCase):
    def test_reload_and_doctor_warn_until_the_rule_is_moved(self):
        world = World()
        self.addCleanup(world.close)
        world.make_authority()
        world.make_certificate("us", "us-1")
        world.write("token", "a-token-for-this-test\n")
        policy = world.write("p.yaml", HEAD + side([ORDERS, DELETE]))
        bridge = world.bridge("us-1", "us", free_port(), [], ["{name: eu, federation: eu, accept: true}"], link_port=free_port(),
                              policies=[policy], token_file="token")
        bridge.start().await_fact("bridge.ready")
        message = LATE.format("r0", "orders.delete")
        self.assertIn(message, bridge.text())
        # The first reload finds the file unchanged.
        for rules, is_late in (([ORDERS, DELETE], True), ([DELETE, ORDERS], False), ([ORDERS, DELETE], True)):
            world.write("p.yaml", HEAD + side(rules))
            for verb in ("reload", "doctor"):
                done = world.ctl(verb, "--config", bridge.config_file)
                text = " ".join((done.stdout + done.stderr).split())
                self.assertEqual((message in text, "move this rule above" in text), (is_late, is_late), text)
