# SPDX-License-Identifier: Apache-2.0
"""stored_stability.py - the stability record, and the functions in use, of a release from 0.8.0 on.

stored.py records these on the bridge of us, and runs the tests.
"""
import contextlib
import sqlite3
import time

from record import leaves
from world import await_that


def record(bridge):
    """Returns the entry of the manifest: the bridge's report of a period that has ended."""
    until = int(time.time()) + 1
    await_that("the period has ended", lambda: time.time() > until + 2)
    since, end = (time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(moment)) for moment in (until - 3600, until))
    query = f"/v1/stability?since={since}&until={end}&functions=all"
    return {"stability": {"query": query, "report": bridge.get_json(query)}}


def figures(report):
    """Each value of a report, by a key that does not depend on the order of links and functions."""
    rows = {link["link"]: {**link, "functions": None} for link in report["links"]}
    for row in rows.values():  # the end and the reason of a link's open outage depend on what follows the period
        row["outages"] = [outage | {"until": None, "reason": None} if outage["until"] is None or outage["until"] > report["until"] else outage
                          for outage in row["outages"]]
    rows |= {f"{link['link']} {row['function']}": row for link in report["links"] for row in link["functions"]}
    return {f"{name}: {path}": value for name, row in rows.items() for path, value in leaves(row)}


class Tests:
    """For a StoredCase."""

    def test_the_report_of_that_period_is_the_same(self):
        stored = self.manifest["stability"]
        then, now = (figures(report) for report in (stored["report"], self.us.get_json(stored["query"])))
        self.assertEqual((then["eu math.square: outages[0].reason"], then["eu math.add: in_use"]), ("policy_rejected", True))
        self.assertEqual({key: (value, now.get(key)) for key, value in then.items() if now.get(key) != value}, {})


class UseTests:
    """For a StoredCase."""

    def start_us(self):
        self.site.set_clock(self.manifest["recorded_at"] + 60)  # a function is in use for an hour after its last call
        # If the list of functions in use were lost, the bridge would make one from the usage.
        with contextlib.closing(sqlite3.connect(self.site.path("us/state/state.db"))) as db, db:
            db.execute("UPDATE usage_keys SET key = replace(key, 'math.add', 'math.other')")
        super().start_us()

    def test_the_loss_of_a_function_in_use_is_found(self):
        self.site.start("eu")[0].await_knows("us.math.add")
        self.us_node.stop()
        self.site.start_node("us", ["math.square"])
        lost = await_that("the finding", lambda: [one for one in self.us.get_json("/v1/findings")["findings"] if one["id"] == "function-lost"], 30)
        self.assertIn("math.add", lost[0]["subject"])
