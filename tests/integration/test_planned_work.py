# SPDX-License-Identifier: Apache-2.0
"""docs/tasks/planned-work.md, typed: silences hold on all siblings, survive a restart, and are audited."""
import re

from hosts import HostsCase, printed_commands
from test_findings import findings, replace
from world import await_that


def alerts(*bridges):
    return [alert["rule"] for bridge in bridges for alert in bridge.get_json("/v1/alerts")["alerts"]]


def silenced(bridge):
    return {one["id"] for one in findings(bridge) if one["explained_by"] == "silence"}


class PlannedWorkTest(HostsCase):
    def setUp(self):
        super().setUp()
        self.us, self.eu = self.first_bridge("us").start(), self.first_bridge("eu").start()
        self.pair(self.eu, self.us, "--export 'math.*'", "--import 'math.*' --prefix eu.")
        self.us.node.await_knows("eu.math.add")

    def test_a_silenced_bridge_is_not_missed_by_its_sibling(self):
        second = self.second_bridge(self.us).start()
        self.addCleanup(second.kill)
        second.await_far("eu-1")
        # Exit code 2 is a warning, as for a sibling that answers late on a busy machine.
        for _, command in printed_commands("tasks/planned-work.md", "Take a bridge out for maintenance"):
            self.us.shell(f"{command} || [ $? = 2 ]")
        [silence] = await_that("the sibling has it", lambda: second.json("silence")["silences"])
        self.assertEqual((silence["kind"], silence["name"], silence["comment"]), ("bridge", "us-2", "new kernel"))
        for bridge, via in ((self.us, ""), (second, ".*via=us-1")):
            await_that("the audit has it", lambda bridge=bridge, via=via: re.search(f"silences.add bridge us-2: applied{via}", bridge.ctl("audit")))
        second.kill()
        self.us.kill()
        self.us.start()
        await_that("the stored silence covers the sibling", lambda: "sibling-unreachable" in silenced(self.us))
        self.assertIn("us-2 cannot be asked", self.us.ctl(f"silence --end {silence['id']}", 2))
        self.assertEqual(silenced(self.us), set())
        second.start()
        await_that("the sibling learns of the end", lambda: second.ctl("silence") == "no silence\n")

    def test_a_silence_warns_of_a_name_that_nothing_has(self):
        self.assertEqual(self.us.node.call("eu.math.add", 1, 2), 3)
        for subject, warning in (("--function math.add", "no function named math.add"), ("--bridge us1", "is named us1")):
            self.assertIn(warning, self.us.shell(f"mpregctl silence {subject} --for 1m"))
        for subject in ("--function eu.math.add", "--bridge us-1"):
            self.assertNotIn(" named ", self.us.shell(f"mpregctl silence {subject} --for 1m"))

    def test_a_retired_function_raises_no_alert_on_either_side(self):
        self.assertEqual(self.us.node.call("eu.math.add", 1, 2), 3)
        for host, command in printed_commands("tasks/planned-work.md", "Retire a function or version"):
            getattr(self, host).shell(command)
        replace(self.eu, "peers/us.d/policy.yaml", "math.*", "text.*")
        self.eu.ctl("reload --force")
        for bridge in (self.us, self.eu):
            await_that("the loss is silenced", lambda bridge=bridge: "function-lost" in silenced(bridge))
            self.assertIn("this is silenced", str([one["cause"] for one in findings(bridge)]))
        self.assertNotIn("function-lost", alerts(self.us, self.eu))
