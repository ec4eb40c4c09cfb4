# SPDX-License-Identifier: Apache-2.0
"""Lost functions in the real programs: what is in use after a start, and who has taken it away."""
import hashlib

from hosts import HostsCase
from state_world import BLOCK, StateTest
from test_health import set_clock
from world import await_that

DAY_MS = 86_400_000


class LostFunctionsTest(StateTest):
    def findings(self, kind="function-lost"):
        return {one["function"]: one for one in self.bridge.get_json("/v1/findings?fresh=1")["findings"] if one["id"] == kind}

    def test_a_weekly_job_counts_from_the_usage_of_an_earlier_release_and_is_missed_after_a_long_stop(self):
        self.start()
        self.await_whole()
        self.world.eu_node.call("us.math.add", 1)
        self.world.eu_node.call("us.math.square", 1)
        self.bridge.stop()
        # Both were called 3 days ago, and math.add also a week before that.
        self.sql("DELETE FROM settings WHERE name = 'in_use'", f"UPDATE usage SET at = at - {3 * DAY_MS}",
                 "CREATE TEMP TABLE weekly AS SELECT usage.* FROM usage JOIN usage_keys USING(id) WHERE key LIKE '%math.add%'",
                 f"UPDATE weekly SET at = at - {7 * DAY_MS}", "INSERT INTO usage SELECT * FROM weekly")
        self.start()
        self.await_whole()
        self.apply(BLOCK.replace("function: math.add", "function: 'math.*'"))
        await_that("the job's function is missed", lambda: "our export policy" in str(self.findings()))
        self.assertEqual(list(self.findings()), ["math.add"])
        self.assertRegex(self.findings()["math.add"]["cause"], "after 2 calls, the last 7[12] h ago")
        self.bridge.stop()
        self.start(**set_clock(self.world, 20 * 86400))
        self.assertEqual(list(await_that("it is still missed", self.findings)), ["math.add"])

    def test_after_a_start_an_earlier_acknowledgement_of_the_link_s_alert_covers_no_later_loss(self):
        def firing():
            return [alert for alert in self.bridge.get_json("/v1/alerts")["alerts"] if (alert["rule"], alert["state"]) == ("function-lost", "firing")]

        self.start()
        self.await_whole()
        self.world.eu_node.call("us.math.add", 1)
        self.world.eu_node.call("us.math.square", 1)
        self.apply(BLOCK.replace("function: math.add", "function: 'math.*'"))
        await_that("both are missed", lambda: {"math.add", "math.square"} <= set(self.findings()))
        self.bridge.stop()
        # The alert that other exports had shared was acknowledged before these two went.
        name, value = "acknowledged_alerts", f'{{"function-lost:eu:export": {DAY_MS}}}'
        self.sql(f"REPLACE INTO settings VALUES('{name}', '{value}', '{hashlib.sha256((name + value).encode()).hexdigest()}')")
        self.start()
        self.assertEqual([alert["id"] for alert in await_that("they alert", firing) if alert["acknowledged_at"]], [])


class LostOnSiblingsTest(HostsCase):
    def test_one_acknowledgement_covers_both_siblings(self):
        us, eu = self.first_bridge("us").start(), self.first_bridge("eu").start()
        self.pair(eu, us, "--export 'math.*'", "--import '**' --prefix eu.")
        second = self.second_bridge(us).start()
        us.node.await_knows("eu.math.add")

        def both_carry():
            for _ in range(10):
                us.node.call("eu.math.add", 1)
            return all(host.get_json("/v1/usage/recent")["functions"] for host in (us, second))

        def firing(host):
            return [alert for alert in host.get_json("/v1/alerts")["alerts"] if (alert["rule"], alert["state"]) == ("function-lost", "firing")]

        await_that("both siblings carry calls", both_carry)
        eu.ctl("unshare us --export math.add --yes")
        await_that("both alert", lambda: firing(us) and firing(second))
        us.shell(f"mpregctl alerts --acknowledge {firing(us)[0]['id']} || test $? = 2")
        await_that("the sibling follows", lambda: firing(second)[0]["acknowledged_at"])
