# SPDX-License-Identifier: Apache-2.0
"""Stored usage under a wrong clock, its cache of days, and the cost of its queries."""
import os
import socket
import struct
import time
from pathlib import Path

from state_world import StateTest
from world import await_that, programs_folder

HOUR, DAY = 3600000, 86400000


class UsageStoreTest(StateTest):
    def record(self, functions, hours):
        """Store 3 calls of each function in each of the last hours, as version 0.3.0 would."""
        self.start()
        self.audit()
        self.bridge.stop()
        now = int(time.time() * 1000)
        self.sql(f"WITH n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < {functions}) INSERT INTO usage_keys"
                 " SELECT i, json_object('link', 'eu', 'direction', 'export', 'function', 'f' || i) FROM n",
                 f"WITH h(n) AS (SELECT {hours} UNION ALL SELECT n - 1 FROM h WHERE n > 1) INSERT INTO usage"
                 f" SELECT {now // HOUR * HOUR} - n * {HOUR}, id, 3, 0, 1, 9, 9, 9000, 3, 3, 1000 FROM h CROSS JOIN usage_keys",
                 "DELETE FROM recorded", f"INSERT INTO recorded VALUES({now - hours * HOUR - HOUR}, {now})")

    def set_clock(self, days):
        with open(os.open(self.world.path("clock"), os.O_RDWR | os.O_CREAT), "wb") as file:
            file.write(struct.pack("q", days * DAY * 1000000))

    def start_with_clock(self, days):
        self.set_clock(days)
        self.start(LD_PRELOAD=os.path.join(programs_folder(), "tests", "ordinary_events.so"), MPREG_CLOCK_FILE=self.world.path("clock"))

    def calls(self, since):
        return sum(row["calls"] for row in self.ask("usage", "--since", since)["links"])

    def test_a_start_with_a_wrong_clock_deletes_nothing(self):
        self.record(2, 700)
        for days in (40, -40):
            oldest = self.sql("SELECT min(at) FROM history WHERE step = 10800000 AND at > (strftime('%s') - 86400) * 1000")
            self.start_with_clock(days)
            self.audit()
            self.bridge.stop()
            self.assertEqual(self.sql("SELECT min(at) FROM history WHERE step = 10800000 AND at > (strftime('%s') - 86400) * 1000"), oldest)
        self.start()
        self.assertEqual(self.calls("30d"), 2 * 700 * 3)

    def test_publications_expire_with_the_calls(self):
        self.record(1, 800)
        self.sql("INSERT INTO usage_topics SELECT at, 'eu', 'eu~2', 'export', 'news', 2, 20, 1 FROM usage")
        self.start()
        await_that("the oldest hours are deleted", lambda: self.sql("SELECT count(*) < 800 FROM usage_topics") == [(1,)])
        (hours,), = self.sql("SELECT count(*) FROM usage")
        self.assertEqual(self.ask("usage", "--since", "40d", "--link", "eu")["topics"], [
            {"link": "eu", "member": "eu~2", "direction": "export", "rule": "news", "passed": 2 * hours, "bytes": 20 * hours, "dropped": hours}])

    def test_the_books_of_streams_expire_with_the_calls(self):
        self.record(1, 800)
        for result, outcome, count in (("passed", "delivered", 5), ("link_down", "lost", 2), ("expired", "lost", 1)):
            self.sql(f"INSERT INTO usage_streams SELECT at, 'eu', 'news', '{result}', '{outcome}', {count} FROM usage")
        self.start()
        await_that("the oldest hours are deleted", lambda: self.sql("SELECT count(*) < 2400 FROM usage_streams") == [(1,)])
        (hours,), = self.sql("SELECT count(*) FROM usage")
        self.assertEqual(self.ask("usage", "--since", "40d")["streams"], [
            {"link": "eu", "rule": "news", "delivered": 5 * hours, "lost": 3 * hours, "uncertain": 0, "released": 0,
             "lost_by_result": {"link_down": 2 * hours, "expired": hours}}])

    def test_until_ends_the_period_of_each_table_also_within_a_cached_day(self):
        self.record(1, 100)
        self.sql("INSERT INTO usage_topics SELECT at, 'eu', 'eu', 'export', 'news', 1, 20, 0 FROM usage",
                 "INSERT INTO usage_streams SELECT at, 'eu', 'news', 'passed', 'delivered', 1 FROM usage",
                 "INSERT INTO usage_cache SELECT at, 'eu', 'f', 1, 0, 0, 0, 0 FROM usage",
                 "INSERT INTO usage_not_stored SELECT at, 'eu', 'f', 'error', 1 FROM usage")
        self.start()
        self.audit()
        await_that("the days are cached", lambda: self.sql("SELECT count(DISTINCT at) >= 4 FROM usage_days") == [(1,)])
        for period, hours in (("--since 90h --until 31h", 59), ("--since 90h --until 30h", 60), ("--since 51h --until 50h", 1), ("--until 2d", 24),
                              ("--since 30d --until 2200-01-01", 100)):
            usage = self.ask("usage", *period.split())
            self.assertEqual([usage["links"][0]["calls"] / 3, usage["topics"][0]["passed"], usage["streams"][0]["delivered"],
                              usage["cache"][0]["hits"], usage["cache"][0]["not_stored"]["error"]], [hours] * 5, period)
        self.assertRegex(self.ctl("usage", "--until", "2d"), r"^calls since \S+ until \S+:00:00.000Z\n")
        self.assertIn("later hour than since", self.ctl("usage", "--since", "1d", "--until", "2d", code=1))
        self.assertIn("until must be", self.ctl("usage", "--until", "soon", code=1))

    def test_time_that_the_clock_skips_is_a_gap(self):
        self.start_with_clock(0)
        self.ctl("usage")
        self.set_clock(8)
        usage = self.ask("usage", "--since", "7d")
        self.assertEqual(usage["gaps"][0]["from"], usage["from"])
        self.assertEqual(usage["gaps"][0]["until"][:10], usage["until"][:10])
        self.assertIn("# incomplete: ", self.ctl("policy", "suggest", "--link", "eu", "--since", "7d"))

    def test_cached_days_give_the_sums_of_their_hours_also_after_an_older_version_wrote(self):
        self.record(3, 100)
        self.sql(*(f"DROP TRIGGER usage_{event}" for event in ("insert", "update", "delete")),
                 "DROP TABLE usage_days", "DROP TABLE usage_latency")
        self.start()
        self.audit()
        await_that("the days are cached", lambda: self.sql("SELECT count(DISTINCT at) >= 4 FROM usage_days") == [(1,)])
        for since in ("1h", "30h", "77h", "30d"):
            usage = self.ask("usage", "--since", since)
            [(calls,)] = self.sql(f"SELECT sum(calls) FROM usage WHERE at >= strftime('%s', '{usage['from']}') * 1000")
            self.assertEqual((sum(row["calls"] for row in usage["functions"]), usage["links"][0]["calls"]), (calls, calls))
            self.assertGreaterEqual(usage["links"][0]["max_seconds"], 0.003, "the mean, which includes refused calls")
        self.sql("UPDATE usage SET calls = 5 WHERE id = 1", "DELETE FROM usage WHERE id = 2")
        self.assertEqual(self.calls("30d"), 100 * (5 + 3))

    def test_the_maximum_of_a_link_is_not_below_that_of_its_functions_in_old_records(self):
        self.record(2, 1)
        self.sql("UPDATE usage SET time_us = 60000000 WHERE id = 1")
        self.start()
        usage = self.ask("usage")
        self.assertEqual([row["max_seconds"] for row in usage["functions"] + usage["links"]], [20, 0.003, 20])

    def test_percentiles_add_up_across_restarts_and_stay_in_the_cache_of_a_day(self):
        for _ in range(2):
            self.start()
            self.await_whole()
            for _ in range(5):
                self.world.us_node.call("eu.text.upper", "a")
            self.bridge.stop()
        self.start()
        [row] = self.ask("usage")["functions"]
        total = row["latency"]["total"]
        self.assertEqual(total["calls"], 10)
        self.assertTrue(0 < total["p50_seconds"] <= total["p95_seconds"] <= total["p99_seconds"] <= row["max_seconds"])
        self.bridge.stop()
        self.sql(*(f"UPDATE {table} SET at = at - 2 * {DAY}" for table in ("usage", "usage_latency")))
        self.start()
        await_that("the day is cached", lambda: self.sql("SELECT sum(calls) FROM usage_days") == [(10,)])
        self.assertEqual(self.ask("usage", "--since", "7d")["functions"], [row])

    def test_abandoned_queries_end_and_few_run_at_once(self):
        self.record(400, 700)
        self.start()
        self.audit()
        process = Path(f"/proc/{self.bridge.popen.pid}")
        threads = len(list((process / "task").iterdir()))
        clients = [socket.create_connection(("127.0.0.1", int(self.bridge.admin_url.rpartition(":")[2]))) for _ in range(12)]
        for client in clients:
            client.sendall(b"GET /v1/usage?since=30d HTTP/1.1\r\nHost: localhost\r\n\r\n")
        for client in clients:
            client.recv(1000)
            self.assertLessEqual(len(list((process / "task").iterdir())), threads + 3, "two run, and one may be ending")
            client.close()
        self.assertEqual(self.calls("30d"), 400 * 700 * 3)
        await_that("the queries have ended", lambda: len(list((process / "task").iterdir())) <= threads)
