# SPDX-License-Identifier: Apache-2.0
"""A key of a policy has its effect on calls, or a tool says that it cannot. The servers are real if REFERENCE is set."""
from case import PolicyCase
from policy_world import PolicyWorldCase
from state_world import POLICY, StateTest
from world import await_that


def rule(keys=""):
    return "rules: [{id: jobs, match: {function: 'job.*'}, action: accept, " + keys + "}]"


class KeysTest(PolicyWorldCase, PolicyCase):
    def link(self, export, imports, servers):
        self.begin([self.write(f"policy: us\nfederation: us\nlinks: eu\nexport: {{{export}}}\n", "us.yaml"),
                    self.write(f"policy: eu\nfederation: eu\nlinks: us\nimport: {{{imports}}}\n", "eu.yaml")], {"eu": [], **servers})
        return self.servers["eu"]

    def doctor(self, federation):
        return self.world.ctl("doctor", self.bridges[federation].config_file).stdout

    def test_in_flight_counts_timed_out_calls_until_they_end(self):
        eu = self.link(rule("limits: {in_flight: 2}"), rule("limits: {timeout: 500ms}"), {"us": ["job.gate"]})
        eu.await_offers(self.bridges["eu"], "job.gate")
        gate = self.world.path("gate")
        await_that("two calls run", lambda: eu.call("job.gate", gate) and len(self.world.executed(self.servers["us"])) >= 2)
        await_that("the rule refuses", lambda: "timed out count" in eu.call("job.gate", gate)["error"])
        self.assertEqual(len(self.world.executed(self.servers["us"])), 2)
        self.world.open_gate("gate")
        await_that("calls pass again", lambda: eu.call("job.gate", gate) == "us")
        self.assertNotIn("does not count a timed-out call", self.doctor("us"))

    def test_rejected_functions_displace_no_import(self):
        self.link(rule(), "limits: {functions: {max: 1, action: block}}, " + rule().replace("job.*", "job.n20"),
                  {"us": [f"job.n{number}" for number in range(40)]})
        self.assert_reaches("eu", "job.n20", "us")

    def test_doctor_names_the_keys_without_effect(self):
        self.link(rule().replace("'job.*'", "'job.*', resources: {none: [pii, gpu]}"), "overlap: balance, " + rule("set: {scope: local, ttl: 3s}"),
                  {"us_pii": ["job.get"]})
        self.assert_reaches("eu", "job.get", "us_pii")
        self.assertRegex(self.doctor("eu"), r"(?s)overlap: balance does not spread.*set.ttl.*resume_window.*set.scope is only a label")
        said = self.doctor("us")
        self.assertIn(f"'pii' is a resource of the server {self.servers['us_pii'].url}", said)
        self.assertNotRegex(said, "gpu|balance|set.ttl|set.scope")

    def test_check_names_a_test_that_time_will_break(self):
        text = "policy: p\nlinks: eu\nexport: {" + rule("valid: {until: 2200-01-01}") + "}\ntests: [{name: out, export: {function: job.a%s}, expect: {action: accept}}]\n"
        self.assertIn("the result of test 'out' changes", self.ctl(0, "check", self.write(text % "")).stderr)
        self.assertIn("test 'out' is outdated", self.ctl(2, "check", self.write(text.replace("2200", "2020") % "")).stdout)
        self.assertNotIn("note:", self.ctl(0, "check", self.write(text % ", at: 2100-01-01")).stderr)


class NodeKeysTest(StateTest):
    def test_doctor_names_the_limits_of_in_flight_and_of_valid_with_cache(self):
        self.start()
        self.await_whole()
        notes = ["in_flight of rule 'public' does not count a timed-out call", "cached answers of rule 'public' after valid.until"]
        cache, valid = "cache: {for: 1h}", "valid: {until: 2200-01-01}"
        for keys, expected in (("limits: {in_flight: 2}", notes[:1]), (f"{cache}, {valid}", notes[1:]), (cache, []), (valid, [])):
            with self.subTest(keys):
                self.world.write("us.yaml", POLICY.replace("id: public,", f"id: public, {keys},"))
                said = self.world.ctl("doctor", self.bridge.config_file).stdout
                self.assertEqual([note for note in notes if note in said], expected)
