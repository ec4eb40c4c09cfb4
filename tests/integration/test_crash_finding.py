# SPDX-License-Identifier: Apache-2.0
"""A bridge that crashes again and again is named, by itself and by its sibling."""
import contextlib
import sqlite3
from datetime import UTC, datetime

from hosts import HostsCase
from test_alerts import Webhook
from test_findings import findings
from world import await_that


def crashing(bridge):
    return [one["subject"] for one in findings(bridge) if one["id"] == "bridge-crashing" and one["bridge"] == bridge.name]


def count_stored_starts(bridge):
    return sum(one["action"] == "start" for one in bridge.get_json("/v1/audit")["records"])


def has_stored_alert(bridge):
    with contextlib.closing(sqlite3.connect(f"file:{bridge.path('state/state.db')}?mode=ro", uri=True)) as database:
        return "bridge-crashing" in str(database.execute("SELECT * FROM settings WHERE name = 'firing_alerts'").fetchall())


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

        before_third_crash = datetime.now(UTC)
        self.restart(second, second.kill)
        for bridge in (second, first):
            await_that("the crashes are found", lambda bridge=bridge: crashing(bridge) == ["us-2"])
            self.assertIn("us-2 has crashed or was killed 3 times, with the restarts within", bridge.shell("! mpregctl doctor"))
            self.assertIn(("bridge-crashing", "us-2", "firing"), [(one["rule"], one["subject"], one["state"]) for one in bridge.get_json("/v1/alerts")["alerts"]])

        def stay_away():
            second.kill()
            await_that("the verdict names the dead bridge", lambda: "our bridge us-2: us-2 has crashed or was killed repeatedly"
                       in first.get_json("/v1/findings")["verdict"]["text"])
            self.assertLess(datetime.fromisoformat(first.get_json("/v1/findings")["verdict"]["since"]), before_third_crash)
        self.restart(second, stay_away)
        self.restart(second, second.stop)
        await_that("an orderly restart ends the finding", lambda: crashing(first) + crashing(second) == [])

    def test_the_backup_of_a_running_bridge_is_no_crash(self):
        bridge = self.first_bridge("us").start()
        self.starts = 1

        def restore():
            bridge.ctl(f"backup ../backup-{self.starts}")
            bridge.stop()
            bridge.ctl(f"restore ../backup-{self.starts} --force")
        for end in [restore] * 3 + [bridge.kill] * 2:
            self.restart(bridge, end)
            self.assertEqual(crashing(bridge), [])
        self.restart(bridge, bridge.kill)
        await_that("later crashes count", lambda: crashing(bridge) == ["us-1"])

    def crash_with_a_stored_alert(self, webhook):
        self.addCleanup(webhook.close)
        bridge = self.first_bridge("us")
        bridge.append("bridge.yaml", f"alerts:\n  webhook: {{url: '{webhook.url}', wait: 5m}}\n")
        bridge.start()
        self.starts = 1
        for _ in range(3):
            self.restart(bridge, bridge.kill)
        await_that("the alert is stored", lambda: has_stored_alert(bridge))
        self.restart(bridge, bridge.kill)

    def test_the_webhook_hears_of_crashes_that_come_sooner_than_its_wait(self):
        webhook = Webhook()
        self.crash_with_a_stored_alert(webhook)
        await_that("it is sent", lambda: ("bridge-crashing", "us-1") in webhook.alerts("firing"))

    def test_a_message_of_the_first_second_has_no_verdict(self):
        webhook = Webhook()
        webhook.refused = 1  # a second attempt would come later
        self.crash_with_a_stored_alert(webhook)
        await_that("it is sent", lambda: webhook.messages)
        self.assertEqual(webhook.messages[0]["commonAnnotations"], {})
