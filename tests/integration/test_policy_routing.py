# SPDX-License-Identifier: Apache-2.0
"""set.resources.add, set.weight and compression in the verbs of mpregctl policy."""
import json

import yaml
from case import PolicyCase, SharedTest
from servers import Server, ServerFederations

POLICY = """\
policy: p
links: eu
import:
  rules:
    - {id: model, match: {function: model}, set: {resources: {rename: {gpu: far}, add: [eu, far]}, weight: 0}, compression: off, action: accept}
    - {id: plain, match: {function: plain}, action: accept}
tests:
  - {name: t, import: {function: model, resources: gpu}, expect: {resources: [far, eu], weight: 0, compression: off}}
  - {name: u, import: {function: plain}, expect: {weight: 100, compression: auto}}
"""


class RoutingKeysTest(PolicyCase):
    def test_explain_shows_them(self):
        question = ("explain", self.write(POLICY), "import", "function=model", "resources=gpu")
        answer = json.loads(self.ctl(0, *question, "-o", "json").stdout)
        self.assertEqual((answer["advertisement"]["resources"], answer["weight"], answer["compression"]), (["far", "eu"], 0, "off"))
        self.assertRegex(self.ctl(0, *question).stdout, r"weight +0\n +compression +off")

    def test_tests_compare_them(self):
        self.ctl(0, "test", self.write(POLICY))
        said = self.ctl(1, "test", self.write(POLICY.replace("weight: 100, compression: auto", "weight: 5, compression: off"))).stdout
        self.assertRegex(said, r"weight +5 +100")
        self.assertRegex(said, r"compression +off +auto")

    def test_fmt_keeps_them_for_any_reader_of_yaml(self):
        formatted = self.ctl(0, "fmt", self.write(POLICY)).stdout
        self.ctl(0, "test", self.write(formatted))
        self.assertEqual(yaml.safe_load(formatted)["import"]["rules"][0]["compression"], "off")

    def test_misplaced_ones_are_errors(self):
        for side, rule, words in (("export", "set: {weight: 5}, action: accept", "weight is not allowed on export"),
                                  ("import", "set: {weight: 1001}, action: accept", "1000"),
                                  ("import", "compression: off, action: reject", "not allowed in a rejecting rule")):
            done = self.ctl(1, "check", self.write(f"policy: p\nlinks: eu\n{side}: {{rules: [{{id: r, {rule}}}]}}\n"))
            self.assertIn(words, done.stdout + done.stderr)

    def test_proofs_follow_an_added_resource(self):
        near = self.write("policy: a\nfederation: us\nlinks: eu\nexport: {rules: [{id: r, match: {resources: {none: us}}, "
                          "set: {resources: {add: us}}, action: accept}]}\n", "us.yaml")
        for condition, result in (("any", "passes"), ("all", "passes"), ("none", "nothing")):
            far = self.write("policy: b\nfederation: eu\nlinks: us\n"
                             f"import: {{rules: [{{id: r, match: {{resources: {{{condition}: us}}}}, action: accept}}]}}\n")
            self.assertRegex(self.ctl(0, "prove", near, far).stdout, rf"us +eu +- +{result}")


class OneImport(ServerFederations):
    def _describe(self):
        self.make_authority()
        self.us, eu = Server(self, "us", "us", []), Server(self, "eu", "eu", ["model"])
        rules = "{rules: [{id: r, match: {function: model}, action: accept}]}"
        self.near, _ = self.bridge_pair(1, [self.us], [eu], f"export: {rules}\nimport: {rules}\n")

    def await_whole(self):
        self.us.await_offers(self.near, "model")


class RoutingDiffTest(SharedTest):
    make_world = OneImport

    def test_diff_sees_each_of_them(self):
        world = self.world
        used = world.near.get_json("/v1/policy/source?link=eu")["source"]["text"].split("import:")[0]
        for keys, code in (("set: {preference: 100}", 0), ("set: {weight: 100}", 2), ("set: {weight: 5}", 2), ("compression: off", 2), ("set: {resources: {add: eu}}", 2)):
            with self.subTest(keys):
                path = world.write("new.yaml", used + f"import: {{rules: [{{id: r, match: {{function: model}}, {keys}, action: accept}}]}}\n")
                done = world.ctl("--admin", world.near.admin_url, "--token-file", world.token_file, "policy", "diff", path)
                self.assertEqual(done.returncode, code, done.stdout + done.stderr)
                self.assertIn("alter 1" if code else "no differences", done.stdout)
