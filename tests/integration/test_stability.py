# SPDX-License-Identifier: Apache-2.0
"""The stability record of real bridges: terminal, events, metrics and page, through restarts and new siblings."""
import contextlib
import json
import signal
import sqlite3
import time
from datetime import UTC, datetime
from pathlib import Path

from browser import Browser
from hosts import HostsCase
from world import await_that


def report(bridge, options=""):
    link, = bridge.json(f"links --stability --since 30d {options}")["stability"]["links"]
    return link


def causes(subject):
    return [(outage["reason"], outage["party"]) for outage in subject["outages"]]


def events(bridge, options):
    return [(one["kind"], one["function"], one["reason"]) for one in bridge.json(f"events {options}")["events"]]


def iso(milliseconds):
    return datetime.fromtimestamp(milliseconds / 1000, UTC).strftime("%Y-%m-%dT%H:%M:%SZ")


class StabilityCase(HostsCase):
    def setUp(self):
        super().setUp()
        self.us, self.eu = (self.first_bridge(name).start() for name in ("us", "eu"))
        self.pair(self.eu, self.us, "--export 'math.*'", "--import 'math.*' --prefix eu.")
        self.us.node.await_knows("eu.math.add")
        self.assertEqual(self.us.node.call("eu.math.add", 1, 2), 3)

    def await_prunes(self, bridge, **counts):
        await_that(f"{bridge.name} has the prunes {counts}", lambda: report(bridge)["prunes"] == counts)


class OneBridge(StabilityCase):
    def test_all_views_have_a_dead_node_and_its_return(self):
        series = [line for line in self.us.get("/metrics").splitlines() if '="eu"' in line and 'function="' not in line]
        self.assertIn('mpreg_prunes_total{port="eu",reason="node_dead"} 0', series)
        self.assertLessEqual(len(series), 200)
        self.eu.node.kill()
        self.await_prunes(self.us, node_dead=1)
        self.await_prunes(self.eu, node_dead=1)
        self.assertEqual(self.us.metric("mpreg_prunes_total", port="eu"), 1)
        for name in ("math.add", "eu.math.add"):
            function, = report(self.us, f"--function {name}")["functions"]
            self.assertEqual((function["in_use"], causes(function)), (True, [("node_dead", "partner_cluster")]))
            for period in ("", "--since yesterday"):
                self.assertEqual(events(self.us, f"--kind pruned --function {name} {period}"), [("pruned", "math.add", "node_dead")])
        self.assertRegex(self.us.ctl("explain eu.math.add", code=1), r"went at \S+ node_dead \(partner_cluster\)\. It has been missing")
        self.eu.node.start()
        await_that("the return", lambda: self.us.metric("mpreg_returns_total") == 1)
        self.assertEqual(events(self.us, "--since 1h --limit 2"), [(kind, "math.add", "node_dead") for kind in ("pruned", "returned")])
        self.assertIn(("link", None, "up"), events(self.us, "--since 1h --limit 9"))
        self.assertEqual(events(self.us, "--until 1h"), [])
        self.assertRegex(self.us.ctl("links --stability --since 1h"), r"eu +eu\.math\.add +node_dead +partner_cluster")

        browser = Browser()
        self.addCleanup(browser.close)
        for view in ("link/eu", "function/eu/import/eu.math.add"):
            browser.open("about:blank")
            browser.open(f"{self.us.admin_url}/#/{view}")
            browser.await_text("the partner's cluster")
            self.assertTrue(browser.run("return !!document.querySelector('[data-key^=import] .strip rect:not(.fill-good)')"))
        self.assertEqual(browser.complaints(), [])

    def test_a_removed_link_keeps_its_past(self):
        self.us.ctl("peer remove eu")
        self.await_prunes(self.us, operator=1)
        self.us.stop()
        self.us.start()
        self.assertEqual(events(self.us, "--since 1h --link eu"), [("pruned", "math.add", "operator")])

    def test_peering_again_is_no_downtime_of_the_bridge(self):
        self.us.ctl("peer remove eu")
        self.eu.ctl("peer remove us")
        self.pair(self.eu, self.us, "--export 'math.*'", "--import 'math.*' --prefix eu.")
        self.assertEqual(causes(report(self.us)), [("operator", "bridge")])

    def test_a_wrong_period_is_refused(self):
        for command in ("events", "links --stability"):
            self.assertIn("since must be today, yesterday", self.us.ctl(f"{command} --since soon", code=1))
            self.assertIn("zone", self.us.ctl(f"{command} --since 2026-12-01T08:00:00", code=1))
            self.assertIn("before until", self.us.ctl(f"{command} --since 1h --until 2h", code=1))
        self.assertIn("there is no link 'ap'", self.us.ctl("links --stability --link ap", code=1))


class Answers(StabilityCase):
    def test_explain_names_our_rule_for_the_name_that_callers_lost(self):
        self.us.ctl("unshare eu --import math.add --yes")
        self.await_prunes(self.us, policy_rejected=1)
        for options in ("", "--import eu"):
            self.assertRegex(self.us.ctl(f"explain eu.math.add {options}"), r"(?s)reject by .*eu\.math\.add, import over link eu, went at")

    def test_a_report_says_what_it_lacks(self):
        self.assertIn("no function named 'eu.typo'", self.us.ctl("links --stability --function eu.typo"))
        await_that("the function is recorded", lambda: report(self.us)["functions"])
        self.assertNotIn("no function named", self.us.ctl("links --stability --function eu.math.add"))
        self.assertRegex(self.us.ctl("links --stability --until 2d"), r"eu +- +- +- +0 ")

    def test_a_cut_answer_says_so_in_each_format(self):
        self.us.ctl("silence --link eu --for 1m")
        self.us.ctl("reload")
        for command in ("events --limit 1", "events --since 1h --limit 1", "audit --limit 1", "functions --limit 1"):
            with self.subTest(command):
                bridge = self.eu if command.startswith("functions") else self.us
                self.assertTrue(bridge.json(command)["more"])
                for output in ("table", "lines"):
                    self.assertIn("incomplete: ", bridge.ctl(f"-o {output} {command}"))
        for command in ("events", "audit", "functions", "links --stability"):
            with self.subTest(command):
                self.assertNotIn("incomplete", self.us.ctl(command))
        for command in ("events", "links --stability", "usage"):
            with self.subTest(f"{command} of a time before the first start"):
                answer = self.us.json(f"{command} --since 2d")
                self.assertEqual(len(answer.get("stability", answer)["gaps"]), 1)
                for output in ("table", "lines"):
                    self.assertIn("incomplete: ", self.us.ctl(f"-o {output} {command} --since 2d"))

    def test_a_lost_function_is_gone_in_all_views(self):
        self.eu.ctl("unshare us --export math.add --yes")
        await_that("the finding", lambda: "function-lost" in self.us.get("/v1/findings"))
        with self.subTest("usage"):
            self.assertRegex(self.us.ctl("usage --recent"), r"eu\.math\.add +gone")
        browser = Browser()
        self.addCleanup(browser.close)
        with self.subTest("the function's page"):
            browser.open(f"{self.us.admin_url}/#/function/eu/import/eu.math.add")
            browser.await_text("Availability")
            self.assertIn("gone", browser.text("h2.title"))
        for view in ("links", "link/eu"):
            with self.subTest("the bars cover the whole hour, although the charts begin later", view=view):
                browser.open("about:blank")
                browser.open(f"{self.us.admin_url}/#/{view}")
                browser.await_text("Availability")
                self.assertEqual(browser.run("""return performance.getEntriesByType("resource").map((one) => new URL(one.name))
                    .find((url) => url.pathname === "/v1/stability").searchParams.get("since")"""), "1h")


class Restarts(StabilityCase):
    def test_our_downtime_is_ours_and_a_loss_during_it_is_noticed(self):
        self.us.stop()
        self.eu.ctl("unshare us --export math.add --yes")
        self.us.start()
        self.await_prunes(self.us, unknown=1)
        self.assertEqual(causes(report(self.us)), [("bridge_down", "bridge")])
        self.us.stop()
        self.us.start()
        self.assertRegex(self.us.ctl("links --stability"), r"% +0 +- +1 unknown")
        self.assertEqual(len(events(self.us, "--kind pruned")), 1)

    def test_the_time_that_a_backup_lacks_is_no_downtime_unless_the_bridge_was_stopped(self):
        self.us.stop()
        self.us.ctl("backup ../stopped")
        self.us.ctl("restore ../stopped --force")
        self.us.start()
        await_that("the end of the outage", lambda: self.us.links_up() and report(self.us)["outages"][-1]["until"])
        self.assertEqual(causes(report(self.us)), [("bridge_down", "bridge")])
        # A change is stored before it is answered, and the record with it.
        self.us.ctl("silence --link eu --for 1m")
        self.us.ctl("backup ../running")
        self.us.stop()
        self.eu.stop()
        self.us.ctl("restore ../running --force")
        restored = time.time()
        self.us.start()
        await_that("the second outage", lambda: len(report(self.us)["outages"]) == 2)
        self.assertGreater(datetime.fromisoformat(report(self.us)["outages"][-1]["since"]).timestamp(), restored)

    def test_events_that_a_restart_has_dropped_are_a_gap(self):
        self.us.stop()
        with contextlib.closing(sqlite3.connect(self.us.path("state/state.db"))) as database, database:
            database.executemany("INSERT INTO events(kind, at, event) VALUES('reload', ?, '{\"reason\":\"applied\"}')",
                                 [(int(time.time() * 1000),)] * 1000)
        self.us.start()
        self.assertEqual([len(self.us.json(f"events --kind {kind}")["gaps"]) for kind in ("reload", "link")], [1, 0])

    def test_a_policy_that_changes_during_a_restart_is_named(self):
        for bridge, link in ((self.us, "eu"), (self.eu, "us")):
            bridge.stop()
            policy = Path(bridge.path(f"peers/{link}.d/policy.yaml"))
            policy.write_text(policy.read_text(encoding="utf-8").replace("math.", "other."), encoding="utf-8")
            self.await_prunes(bridge.start(), policy_rejected=1)
            self.assertEqual(causes(report(bridge)["functions"][0])[-1], ("policy_rejected", "bridge"))

    def test_an_earlier_prune_does_not_get_the_rule_of_the_latest(self):
        self.eu.node.kill()
        self.await_prunes(self.us, node_dead=1)
        self.eu.node.start()
        await_that("the return", lambda: self.us.metric("mpreg_returns_total") == 1)
        self.us.ctl("unshare eu --import math.add --yes")
        self.await_prunes(self.us, node_dead=1, policy_rejected=1)
        self.us.stop()
        self.us.start()
        prunes = self.us.json("events --kind pruned --since 1h")["events"]
        [unshare] = self.us.json("policy show")["unshares"]
        self.assertEqual([(one["reason"], one.get("rule")) for one in prunes], [("node_dead", None), ("policy_rejected", unshare["rule"])])

    def test_a_silent_partner_is_an_outage_without_a_prune(self):
        self.eu.popen.send_signal(signal.SIGSTOP)
        try:
            await_that("the outage", lambda: report(self.us)["outages"])
        finally:
            self.eu.popen.send_signal(signal.SIGCONT)
        await_that("its end", lambda: report(self.us)["outages"][0]["until"])
        link = report(self.us)
        self.assertEqual((link["stalls"] + link["flaps"], link["outages"][0]["party"], link["prunes"]), (1, "path", {}))

    def test_the_history_of_an_earlier_release_counts(self):
        def cells(count, *numbers):
            """A stored slot: LEB128 numbers, padded with zeros."""
            return b"".join(bytes(number >> shift & 127 | (128 if shift < 21 else 0) for shift in (0, 7, 14, 21))
                            for number in numbers) + bytes(count - len(numbers))
        step = 3 * 3600 * 1000
        first = int(time.time() * 1000) // step - 40
        self.us.stop()
        with contextlib.closing(sqlite3.connect(self.us.path("state/state.db"))) as database, database:
            database.executescript("DROP TABLE stability; DELETE FROM history")
            for slot, up in enumerate((step, step // 3, step), first):
                database.executemany("INSERT INTO history VALUES(?, ?, ?, ?)",
                                     [(step, slot * step, "", cells(21, step)), (step, slot * step, "eu", cells(39, step, up))])
        for _ in range(2):
            link = report(self.us.start(), "--until 1d")
            self.assertEqual((link["recorded_seconds"], link["down_seconds"], causes(link)), (9 * 3600, 2 * 3600, [("unknown", None)]))
            self.assertEqual(report(self.us)["flaps"], 0)
            # That time has no prunes, and the answer says so.
            since, until = (iso((first + slots) * step) for slots in (0, 3))
            gap, = self.us.json(f"links --stability --since {since} --until {until}")["stability"]["gaps"]
            self.assertEqual((gap["from"][:19], gap["until"][:19]), (since[:19], until[:19]))
            self.us.stop()


class StoredPast(StabilityCase):
    # Codes of src/admin/stability/record_codec.h.
    UP, WITHDRAWN, RETIRED = 32 << 4, 1 << 4 | 5 << 1 | 1, 41 << 4

    def store(self, **functions):
        """An earlier bridge has recorded 100 hours of a link for each function, whose marks are (hours since the last one, code)."""
        hour = 3_600_000
        start = int(time.time() * 1000) - 200 * hour
        items = [[1, start, start + 100 * hour, 1]]
        for name, marks in functions.items():
            link = {"kind": 0, "link": name, "witnesses": [1], "marks": [start, self.UP]}
            items += [link, {**link, "kind": 1, "name": name, "source": name, "first_used": 1, "last_used": start // (24 * hour) + 6,
                             "marks": link["marks"] + [number for hours, code in marks for number in (hours * hour, code)]}]
        self.us.stop()
        with contextlib.closing(sqlite3.connect(self.us.path("state/state.db"))) as database, database:
            database.executemany("INSERT INTO stability VALUES(?, ?)", enumerate(map(json.dumps, items)))
        self.us.start()

    def test_usual_absences_and_retirement_are_told_from_outages(self):
        def absences(*lengths):
            return [mark for hours in lengths for mark in ((1, self.WITHDRAWN), (hours, self.UP))]
        self.store(batch=absences(23, 23, 23, 23), service=absences(1, 1, 48), old=[(1, self.WITHDRAWN), (2, self.RETIRED)])
        for name, own, together in (("batch", 0.08, 1), ("service", 0.5, 0.5)):
            with self.subTest(name):
                link = report(self.us, f"--link {name} --until 1d")
                self.assertEqual((link["functions"][0]["availability"], link["functions_availability"]), (own, together))
        with self.subTest("explain"):
            self.assertRegex(self.us.ctl("explain old", code=1), r"It\s+was\s+retired\s+after\s+2h")
        with self.subTest("silence"):
            self.assertNotIn("no function named", self.us.ctl("silence --function old --for 1h"))
            self.assertIn("no function named", self.us.ctl("silence --function typo --for 1h"))


class Siblings(StabilityCase):
    def test_an_alert_counts_the_prunes_from_before_the_start_of_its_bridge(self):
        self.us.append("bridge.yaml", "alerts: {rules: [{name: lost, when: prunes, limit: 0, for: 0s}]}\n")
        self.us.ctl("reload")
        self.eu.node.kill()
        self.await_prunes(self.us, node_dead=1)
        second = self.second_bridge(self.us).start()

        def alerts(bridge):
            return "removed in the last 5m: 1," in bridge.get("/v1/alerts")
        await_that("both siblings alert", lambda: alerts(self.us) and alerts(second))
        self.us.stop()
        second.stop()
        second.start()
        await_that("the stored record raises the alert", lambda: alerts(second))

    def test_siblings_share_one_past(self):
        second = self.second_bridge(self.us).start()
        second.await_link("eu")
        self.us.stop()
        self.us.start().await_link("eu")
        self.eu.node.kill()
        for bridge in (self.us, second):
            self.await_prunes(bridge, node_dead=1)
            await_that("the restart is covered", lambda bridge=bridge: report(bridge)["availability"] == 1)
        self.assertEqual(len(events(self.us, "--kind pruned --since 1h --all")), 1)
        before = report(second)["functions"][0]["outages"][0]["pruned_at"]

        self.us.stop()
        for file in Path(self.us.path("state")).glob("state.db*"):
            file.unlink()
        self.await_prunes(self.us.start(), node_dead=1)
        second.stop()
        function, = report(self.us)["functions"]
        self.assertEqual((function["in_use"], [outage["pruned_at"] for outage in function["outages"]]), (True, [before]))
