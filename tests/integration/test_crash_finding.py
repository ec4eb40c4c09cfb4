# SPDX-License-Identifier: Apache-2.0
"""A bridge that crashes again and again is named, by itself and by its sibling."""
from hosts import HostsCase
from test_findings import findings
from world import await_that


def crashing(bridge):
    return [one["subject"] for one in findings(bridge) if one["id"] == "bridge-crashing" and one["bridge"] == bridge.name]


def count_stored_starts(bridge):
    return sum(one["action"] == "start" for one in bridge.get_json("/v1/audit")["records"])


class CrashFindingTest(HostsCase):
    def restart(self, bridge, end):
        await_that("the start is stored", lambda: count_stored_starts(bridge) == self.starts)
        end()
        bridge.start()
        self.starts += 1

    def test_the_third_crash_is_named_and_orderly_restarts_are_not(self):
        first = self.first_bridge("us").start()
        self.pair(self.first_bridge("eu").start(), first, "--export 'math.*'", "--import 'math.*' --prefix eu.")
        second = self.second_bridge(first).start()
        self.starts = 1
        for end in [second.stop] * 3 + [second.kill] * 2:
            self.restart(second, end)
            self.assertEqual(crashing(second), [])

        self.restart(second, second.kill)
        for bridge in (second, first):
            await_that("the crashes are found", lambda bridge=bridge: crashing(bridge) == ["us-2"])
            self.assertIn("us-2 has crashed or was killed 3 times", bridge.shell("! mpregctl doctor"))
            self.assertIn(("bridge-crashing", "us-2", "firing"), [(one["rule"], one["subject"], one["state"]) for one in bridge.get_json("/v1/alerts")["alerts"]])

        def stay_away():
            second.kill()
            await_that("the verdict names the dead bridge", lambda: "our bridge us-2: us-2 has crashed or was killed repeatedly"
                       in first.get_json("/v1/findings")["verdict"]["text"])
        self.restart(second, stay_away)
        self.restart(second, second.stop)
        await_that("an orderly restart ends the finding", lambda: crashing(first) + crashing(second) == [])
