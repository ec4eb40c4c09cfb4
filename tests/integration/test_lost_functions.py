# SPDX-License-Identifier: Apache-2.0
"""Lost functions in the real programs: what is in use after a start, and who has taken it away."""
import hashlib

from fault_proxy import Proxy
from hosts import HostsCase
from state_world import BLOCK, StateTest
from test_findings import replace
from test_health import set_clock
from world import await_that, free_port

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
        self.assertEqual(self.findings(), {})
        self.apply(BLOCK.replace("function: math.add", "function: 'math.*'"))
        await_that("the job's function is missed", lambda: "our export policy" in str(self.findings()))
        self.assertEqual(list(self.findings()), ["math.add"])
        self.assertRegex(self.findings()["math.add"]["cause"], "after 2 calls, the last 7[12] h ago")
        self.bridge.stop()
        self.start(**set_clock(self.world, 20 * 86400))
        self.assertEqual(list(await_that("it is still missed", self.findings)), ["math.add"])

    def test_a_function_that_was_retired_under_an_earlier_release_is_not_missed(self):
        self.start()
        self.await_whole()
        self.world.eu_node.call("us.math.add", 1)
        self.apply(BLOCK)
        self.bridge.stop()
        self.sql("DELETE FROM settings WHERE name = 'in_use'", f"UPDATE usage SET at = at - {DAY_MS}",
                 "CREATE TEMP TABLE daily AS SELECT * FROM usage", f"UPDATE daily SET at = at - {DAY_MS}", "INSERT INTO usage SELECT * FROM daily")
        self.start()
        self.bridge.await_link("eu")
        self.world.eu.await_link("us")
        self.bridge.await_connected([self.world.us_node])
        self.world.eu_node.call("us.math.square", 1)
        self.apply(BLOCK.replace("function: math.add", "function: 'math.*'"))
        await_that("the other function is missed", lambda: "math.square" in self.findings())
        self.assertEqual(list(self.findings()), ["math.square"])

    def test_after_a_start_an_earlier_acknowledgement_of_the_link_s_alert_covers_no_later_loss(self):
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
        self.assertEqual([alert["id"] for alert in await_that("they alert", lambda: firing(self.bridge)) if alert["acknowledged_at"]], [])


def firing(host):
    return [alert for alert in host.get_json("/v1/alerts")["alerts"] if (alert["rule"], alert["state"]) == ("function-lost", "firing")]


class LostOnSiblingsTest(HostsCase):
    def setUp(self):
        super().setUp()
        self.us, self.eu = self.first_bridge("us").start(), self.first_bridge("eu").start()
        self.pair(self.eu, self.us, "--export 'math.*'", "--import '**' --prefix eu.")

    def test_the_stale_import_of_a_sibling_hides_no_loss(self):
        us, eu, port = self.us, self.eu, free_port()
        wire = Proxy(port, 9443, eu.address)
        self.addCleanup(wire.close)
        second = self.second_bridge(us)
        replace(second, "peers/eu.yaml", f"{eu.address}:9443", f"127.0.0.1:{port}")
        second.append("bridge.yaml", "stale_time: 1h\n")
        self.addCleanup(second.start().kill)
        second.await_far("eu-1")
        await_that("the sibling has the import", lambda: "eu.math.add" in second.ctl("functions --side imported"))
        us.node.await_knows("eu.math.add")
        wire.break_off()
        # A call that the sibling sends before it has seen the break waits 30 s for the session to resume.
        await_that("the sibling has seen the break", lambda: all(link["state"] != "up" for link in second.get_json("/v1/links")["links"]))
        await_that("the first bridge carries calls", lambda: us.node.call("eu.math.add", 1) and us.get_json("/v1/usage/recent")["functions"])
        eu.ctl("unshare us --export math.add --yes")
        self.assertRegex(await_that("it alerts", lambda: firing(us))[0]["message"], "calls? that us-1 carried .*: withdrawn by the partner")
        self.assertIn("eu.math.add", second.ctl("functions --side imported"))

    def test_one_acknowledgement_covers_both_siblings(self):
        us, eu = self.us, self.eu
        second = self.second_bridge(us).start()
        us.node.await_knows("eu.math.add")

        def both_carry():
            for _ in range(10):
                us.node.call("eu.math.add", 1)
            return all(host.get_json("/v1/usage/recent")["functions"] for host in (us, second))

        await_that("both siblings carry calls", both_carry)
        eu.ctl("unshare us --export math.add --yes")
        await_that("both alert", lambda: firing(us) and firing(second))
        us.shell(f"mpregctl alerts --acknowledge {firing(us)[0]['id']} || test $? = 2")
        await_that("the sibling follows", lambda: firing(second)[0]["acknowledged_at"])
