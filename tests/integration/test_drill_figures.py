# SPDX-License-Identifier: Apache-2.0
"""The drill's fourth law and its judge of the outbox, on small records that are made here. No program runs."""
import collections
import datetime
import unittest

from test_drill_laws import WRITE, Story, judge


def to_text(seconds):
    return datetime.datetime.fromtimestamp(seconds, datetime.UTC).isoformat()


def tell(story, outages=(), prunes=(), party="partner_cluster"):
    """Let all tools report these figures for the write."""
    function = {"version": None, "outages": [{"since": to_text(since), "until": to_text(until), "party": party} for since, until in outages]}
    report = {"links": [{"link": "eu", "availability": 0.5, "recorded_seconds": 100, "prunes": collections.Counter(prunes), "functions": [function]}]}
    events = [{"link": "eu", "function": WRITE, "reason": reason} for reason in prunes]
    story.said = {"terminal": report, "page": report, "day": report, "functions": {WRITE: report}, "pruned": events, "returned": events}
    story.dashboard = {"prunes": [{"partner": "eu", "reason": reason, "value": 1.1} for reason in prunes], "availability": [{"link": "eu", "value": 0.51}]}
    story.seen.setdefault("probes", [])
    story.seen["figures"] = {"since": 0, "until": story.seen["stopped"], "bridges": {"us-1": story.said}, "dashboard": story.dashboard}
    return story


def crash():
    """The servers are away from 20 to 70 s, and the callers' cached "not found" lasts until 90 s."""
    story = Story("server-kill-eu-50").harm(WRITE, 20, 90)
    story.seen["probes"] = [{"flow": WRITE, "began": at, "at": at, "error": "Command not found" if at < 70 else None} for at in range(22, 90)]
    return story


class DrillFiguresTest(unittest.TestCase):
    def check(self, story, *kinds, law="4:"):
        breaches = judge.judge(story.record(), {}).breaches
        self.assertEqual({kind for kind in breaches if kind.startswith(law)}, set(kinds), dict(breaches))

    def test_downtime_is_that_of_the_callers_within_3_seconds(self):
        for outages, kinds in (([(20, 70)], []), ([(20, 40), (41, 70)], []), ([(25, 70)], ["4:too-short"]), ([], ["4:too-short"]),
                               ([(20, 76)], ["4:too-long"]), ([(5, 9), (20, 70)], ["4:false-outage"])):
            with self.subTest(outages):
                self.check(tell(crash(), outages, ["node_dead"]), *kinds)
        self.check(tell(crash(), [(20, 70)], ["node_dead"], party="path"), "4:wrong-party")

    def test_a_lost_function_is_one_prune_with_the_origins_reason(self):
        for prunes, kind in ([], "4:miscounted"), (["node_dead"] * 2, "4:miscounted"), (["withdrawn"], "4:wrong-reason"):
            self.check(tell(crash(), [(20, 70)], prunes), kind)

    def test_the_loss_of_one_sibling_is_no_prune_and_need_not_be_an_outage(self):
        self.check(tell(Story("bridge-kill-us1-20").harm(WRITE, 20, 40)))
        self.check(tell(Story("bridge-stop-eu1-20"), prunes=["superseded"]), "4:miscounted")

    def test_our_own_downtime_counts(self):
        for outages, kinds in ([(20, 40)], []), ([], ["4:too-short"]):
            self.check(tell(Story("bridge-kill-us-20").harm(WRITE, 20, 40), outages, party="bridge"), *kinds)

    def test_each_tool_must_agree(self):
        for part, change, kind in (("said", {"returned": []}, "4:no-return"), ("said", {"terminal": {"links": []}}, "4:tools-differ"),
                                   ("dashboard", {"prunes": []}, "4:tools-differ"), ("dashboard", {"availability": [{"link": "eu", "value": 0.6}]}, "4:tools-differ")):
            story = tell(crash(), [(20, 70)], ["node_dead"])
            getattr(story, part).update(change)
            self.check(story, kind)

    def test_each_service_handles_each_event_once_and_in_order(self):
        for handled in "abc", "ab", "acb", "abbc":
            story = Story("none")
            story.seen["outboxes"] = {"eu": {"stored": [*"abc"], "handled": [[*"abc"], [*handled]]}}
            self.check(story, *["1:outbox"] * (handled != "abc"), law="1:")
