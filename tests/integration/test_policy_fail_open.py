# SPDX-License-Identifier: Apache-2.0
"""Rules that should hold functions back and match nothing: policy check, start, reload and doctor warn of them."""
import json
import signal

from case import PolicyCase, SharedTest
from world import Federations, await_that, free_port

HEAD = "policy: p\nlinks: eu\ndefine: {both: 'a, b'}\nexport:\n  rules:\n  - id: secret\n    action: reject\n    match:\n      "
BOTH = 'write ["vault.**", "hr.**"]'


class SpellingTest(PolicyCase):
    def test_the_warning_has_the_spelling_that_was_meant(self):
        for match, hint in (
                ("function: vault.**, hr.**", BOTH), ("function: vault.**,hr.**", BOTH), ("function: [vault.** hr.**]", BOTH),
                ('function: ["vault.** hr.**"]', BOTH), ("function: vault.**|hr.**", BOTH), ("function: vault.**; hr.**", BOTH),
                ("function:\n        vault.**\n        hr.**", BOTH), ("function:\n        - vault.**\n          - hr.**", BOTH),
                ("""function: '["vault.**","hr.**"]'""", BOTH), ("function_id: ${UNSET_LIST:-vault.** hr.**}", BOTH),
                ("tags: {none: [internal secret]}", '["internal", "secret"]'), ("tags: {any: '[internal]'}", '["internal"]'),
                ("resources: {all: ['a, b']}", '["a", "b"]'), ("origin: a b", '["a", "b"]'), ("path: {includes: '@both'}", '["a", "b"]'),
                ("function: vault.#", 'write "vault.**"'), ("function: [a, vault.>]", 'write "vault.**"'),
                ("function: ^vault.*", "not a regular expression"), ("function: '!vault.*'", "other action"),
                ("tags: {any: intern*}", "list each name"), ("tags: {any: '!public'}", "under none"),
                ("tags: {any: 'mpreg-bridge:origin=ap'}", "use origin")):
            with self.subTest(match):
                warning, = json.loads(self.ctl(2, "check", "-o", "json", self.write(HEAD + match + "\n")).stdout)["warnings"]
                self.assertIn(hint, warning["hint"])

    def test_lists_and_deliberate_names_draw_none(self):
        for match in ("function: [vault.**, hr.**]", 'tags: {any: ["two words", c#, a-b]}', 'version: ">=1.0.0, <2.0.0"'):
            with self.subTest(match):
                self.ctl(0, "check", self.write(HEAD + match + "\n"))

    def test_sections_may_be_empty_unless_more_would_pass(self):
        head = "policy: p\nlinks: eu\nx-rule: &rule {id: r, match: {function: a}, action: accept}\n"
        path = self.write(head + "export: {rules: [*rule]}\nimport:\n  rules:\ntests:\nassert:\n")
        self.ctl(0, "check", path)
        formatted = self.write(self.ctl(0, "fmt", path).stdout)
        self.assertIn("accept by rule 'r'", self.ctl(0, "explain", formatted, "export", "function=a").stdout)
        self.write("export:\n  rules:\n", "never.yaml")
        for text in ("include:\n", "include: never.yaml\n", "import:\n  limits:\n", "export: {rules: [{<<: *rule, match: }]}\n"):
            with self.subTest(text):
                self.ctl(1, "check", self.write(head + text))


POLICY = """\
policy: p
links: eu
export:
  rules:
    - {id: one-star, match: {function: "vault.*"}, action: reject}
    - {id: slip, match: {function: "payrlol.**"}, action: reject}
    - {id: new-name, match: {function: "us.keys.*"}, action: reject}
    - {id: joined, match: {function: "hr.**, law.**"}, action: reject}
    - {id: works, match: {function: "admin.*"}, action: reject}
    - {id: precaution, match: {function: "debug.**"}, action: reject}
    - {id: rest, match: {function: "{f**}", tags: {none: Internal}}, set: {function: "us.{f}"}, action: accept}
"""


class Leaky(Federations):
    def _describe(self):
        self.make_authority()
        names = ("vault.key.read", "payroll.run", "keys.list", "hr.salary", "admin.stop", "admins.list")
        _, self.us = self.federation(
            "us", [*((name, "public") for name in names), ("costs", "internal"), ("flush, scope: local", "public")],
            ["{name: eu, federation: eu, accept: true}"], [self.write("p.yaml", POLICY)], free_port())

    def await_whole(self):
        await_that("the exports", lambda: self.us.get_json("/v1/functions?side=exported")["total"] == 7)


class LeakyBridgeTest(SharedTest):
    make_world = Leaky

    def test_start_and_reload_warn(self):
        bridge = self.world.us
        self.assertIn("is read as one name", bridge.text())
        self.addCleanup(self.world.write, "p.yaml", POLICY)
        self.world.write("p.yaml", POLICY.replace("law.**", "legal.**"))
        bridge.popen.send_signal(signal.SIGHUP)
        await_that("the warning", lambda: "legal.**' is read as one name" in bridge.text())

    def test_doctor_names_near_misses_and_local_functions(self):
        said = self.world.ctl("-o", "json", "doctor", self.world.us.config_file).stdout
        misses = {"one-star": "vault.key.read", "slip": "payroll.run", "new-name": "keys.list", "joined": "hr.salary", "rest": "costs"}
        for rule, function in misses.items():
            self.assertIn(f"in rule '{rule}' matches no function, but '{function}' nearly matches", said)
        self.assertEqual(said.count("nearly matches"), len(misses))
        self.assertIn("'flush' has scope: local, and rule 'rest' exports it to eu", said)
