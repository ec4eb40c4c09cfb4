# SPDX-License-Identifier: Apache-2.0
"""A key of a policy has its effect on calls, or a tool says that it cannot. The servers are real if REFERENCE is set."""
import datetime
import time

from case import PolicyCase
from policy_world import PolicyWorldCase
from world import await_that


def rule(keys=""):
    return "rules: [{id: jobs, match: {function: 'job.*'}, action: accept, " + keys + "}]"


class KeysTest(PolicyWorldCase, PolicyCase):
    def link(self, export, imports, servers, more=""):
        self.begin([self.write(f"policy: us\nfederation: us\nlinks: eu\nexport: {{{export}}}\n", "us.yaml"),
                    self.write(f"policy: eu\nfederation: eu\nlinks: us\nimport: {{{imports}}}\n", "eu.yaml")], {"eu": [], **servers}, more)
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

    def test_rejected_functions_displace_no_import(self):
        self.link(rule(), "limits: {functions: {max: 1, action: block}}, " + rule().replace("job.*", "job.n20"),
                  {"us": [f"job.n{number}" for number in range(40)]})
        self.assert_reaches("eu", "job.n20", "us")

    def test_stored_answers_end_with_the_owners_period_during_an_outage(self):
        cache = "cache: {for: 1h, stale: 1h}"
        eu = self.link(rule(cache), rule(cache), {"us": ["job.get"]}, "resume_window: 0s\nrestart_grace: 0s\nwatch_files: true\n")
        until = datetime.datetime.fromtimestamp(int(time.time()) + 12, datetime.UTC)
        limited = rule(f"{cache}, set: {{function: job.limited}}, merge: true, valid: {{until: '{until.isoformat()}'}}")
        self.write(f"policy: us\nlinks: eu\nexport: {{{limited}}}\n", "us.yaml")
        self.assert_reaches("eu", "job.limited", "us")
        self.bridges["us"].kill()
        await_that("the link is down", lambda: self.bridges["eu"].link("us")["state"] != "up")
        self.assertEqual(eu.call("job.limited"), "us")
        await_that("the period is over", lambda: time.time() > until.timestamp())
        self.assertIn("error", eu.call("job.limited"))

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
        self.assertIn("the result of test 'out' changes", self.ctl(2, "check", self.write(text % "")).stdout)
        self.ctl(0, "check", self.write(text % ", at: 2100-01-01"))
