# SPDX-License-Identifier: Apache-2.0
"""The laws of the drill (tests/drill/README.md), on small records that are made here. No program runs."""
import collections
import datetime
import importlib
import json
import pathlib
import sys
import types
import unittest
from unittest import mock

sys.path.append(str(pathlib.Path(__file__).parents[1] / "drill"))
flows, judge, law_more, main, play, record, rows = map(importlib.import_module, ("flows", "judge", "law_more", "main", "play", "record", "rows"))

BEGAN = 20
LIVE, KEPT, SHARED, WRITE, READ = "eu.news.flash", "eu.orders.new", "eu.stock.moved", "eu.shop.book", "eu.shop.price"


class Story:
    """A run without harm, until a test changes it. Each client acts every 2 s, and a message's number is its time."""

    def __init__(self, name, after=40):
        events = rows.parse(name).events
        end = BEGAN + max((event.seconds for event in events), default=0) + after
        self.notes, self.samples, self.total = [], [], 2 * len(range(0, end, 2))
        self.seen = {"row": name, "wall_epoch": 0, "stopped": end - 2, "stalls": [], "exited": [], "executed": [], "samples": self.samples,
                     "events": [{"event": str(event), "began": BEGAN, "struck": BEGAN, "ended": BEGAN + event.seconds} for event in events]}
        for host in (1, 2):
            self.subscribe(host, -1)
            for at in range(0, end, 2):
                self.act("eu", host, at)
                self.act("ap", host, at)
        for at in range(0, end, 5):
            for bridge, far in (("us-1", "eu"), ("eu-1", "us"), ("eu-2", "us")):
                link = {"name": far, "federation": far, "gap": None, "books": {}, "import_lost": 0, "import_results": {}, "import_dropped": {}}
                self.samples.append({"at": at, "bridge": bridge, "site": bridge[:2], "process": bridge, "findings": [], "alerts": [], "links": [link, {**link, "name": f"{far}~2"}],
                                     "verdict": {"state": "ok", "text": "", "party": None, "link": None}})
        self.samples.insert(0, {**self.samples[1], "links": [
            {**link, "federation": "us", "books": {flows.rule_id(topic): collections.Counter(accepted=self.total, delivered=self.total) for topic in flows.READERS}}]})
        self.samples[1:1] = [{**self.samples[0], "at": at, "bridge": "ap-1", "site": "ap", "process": "ap-1"} for at in range(0, end, 20)]

    def note(self, kind, by, at, **fields):
        self.notes.append({"kind": kind, "by": by, "at": at, **fields})
        return self

    def subscribe(self, host, at):
        return self.note("subscribed", f"us-subscriber-{host}", at,
                         flows=[f"{origin}.{topic}" for origin in ("eu", "ap") for topic, hosts in flows.READERS.items() if host in hosts])

    def act(self, origin, host, at):
        publisher, caller = f"{origin}-publisher-{host}", f"us-caller-{host}"
        for topic, readers in flows.READERS.items():
            for kind, by in (("publishing", publisher), ("published", publisher), *(("received", f"us-subscriber-{reader}") for reader in readers)):
                self.note(kind, by, at, flow=f"{origin}.{topic}", number=at, publisher=publisher)
        for function in (flows.WRITE, flows.READ):
            self.note("called", caller, at, flow=f"{origin}.{function}", number=at, began=at, error=None)
        self.seen["executed"].append(f"{origin}.{flows.WRITE} {json.dumps([caller, at])}")

    def harm(self, flow, since, until, error="link_down"):
        """One call or publication for each second."""
        for note in self.notes:
            if note.get("flow") == flow and since <= note["at"] < until:
                note.update(error=error, kind=note["kind"].replace("received", "missed"))
        return self

    def receive(self, flow, number, at):
        return self.note("received", "us-subscriber-1", at, flow=flow, number=number, publisher="eu-publisher-1")

    def leave(self, until, waiting):
        """Subscriber 1 is away, and then gets what has waited of these flows."""
        for note in self.notes:
            if note["by"] == "us-subscriber-1" and BEGAN <= note["at"] < until:
                note.update({"at": until - 0.5} if note["flow"] in waiting else {"kind": "missed"})
        return self.subscribe(1, until - 1)

    def count(self, flow, **counts):
        for sample in self.samples[-2:]:
            sample["links"][0]["books"][flows.rule_id(flow[3:])] = {
                "accepted": self.total, "delivered": self.total - sum(counts.values()), **dict.fromkeys(("waiting", "lost", "uncertain", "released"), 0), **counts}
        return self

    def gap(self, *times):
        since, until = (datetime.datetime.fromtimestamp(time, datetime.UTC).isoformat() for time in times)
        self.samples[-1]["links"][0]["gap"] = {"from": since, "until": until}
        return self

    def show(self, since=BEGAN, **fields):
        for sample in self.samples:
            if sample["site"] == "us" and sample["at"] >= since:
                sample.update(fields)
        return self

    def alert(self, severity, fired_at="now", rule="link-down", subjects=("eu",)):
        return self.show(80, alerts=[{"id": "1", "rule": rule, "subject": subject, "severity": severity, "state": "pending", "fired_at": fired_at}
                                     for subject in subjects])

    def blame(self, party, link="eu", text=""):
        return self.show(verdict={"state": "failed", "party": party, "link": link, "text": text}).alert("warning", None, subjects=("eu", "hub"))

    def record(self):
        return record.Record({**self.seen, "notes": sorted(self.notes, key=lambda note: note["at"])})


class LawCase(unittest.TestCase):
    def check(self, story, *kinds, lesser=()):
        """A story harms only the flow that its test is about, so the others leak."""
        ruling = judge.judge(story.record(), {option: other.record() for option, other in dict(lesser).items()})
        self.assertEqual(set(ruling.breaches) - {"1:leaked"}, set(kinds), dict(ruling.breaches))
        return +ruling.exceptions


class DrillBooksTest(LawCase):
    def test_health_needs_no_exception(self):
        self.assertEqual(self.check(Story("none")), {})

    def test_without_an_event_no_call_may_fail(self):
        self.check(Story("none").harm(WRITE, 20, 22), "1:call-failed")

    def test_the_count_must_be_exact_and_siblings_do_not_add_up(self):
        for counts, kinds in (({"lost": 20}, []), ({"lost": 19}, ["1:uncounted"]), ({"lost": 21}, ["1:false-loss"]), ({"uncertain": 30}, []),
                              ({"released": 20}, ["1:uncounted"]), ({"lost": 20, "delivered": 21}, ["1:unbalanced"])):
            with self.subTest(counts):
                self.check(Story("path-cut-eu-50").harm(LIVE, 20, 40).count(LIVE, **counts), *kinds)

    def test_an_importers_count_outlives_its_process_and_must_be_true(self):
        story = Story("bridge-kill-us1-20")
        for link in next(sample for sample in story.samples if (sample["bridge"], sample["at"]) == ("us-1", 20))["links"]:
            link.update(import_lost=2, import_dropped={LIVE: 4})
        self.check(story.show(25, process="next"), "1:false-loss")
        self.check(story.harm(LIVE, 20, 24))

    def test_accepted_is_what_was_published(self):
        for name, count, kinds in (("path-cut-eu-20", 80, []), ("path-cut-eu-20", 79, ["1:miscounted"]), ("bridge-stop-eu1-20", 60, ["1:miscounted"]),
                                   ("bridge-stop-eu-20", 60, []), ("bridge-stop-eu-20", 81, ["1:miscounted"])):
            with self.subTest(name, count=count):
                self.check(Story(name).count(KEPT, accepted=count, delivered=count), *kinds)

    def test_a_sibling_need_not_accept_what_its_own_policy_denied(self):
        for count, kinds in (58, []), (55, ["1:miscounted"]):
            self.check(Story("policy-edit-eu-20").harm(LIVE, 22, 40).harm(READ, 22, 40).count(LIVE, accepted=count, delivered=count), *kinds)

    def test_a_killed_server_may_have_sent_its_last_publication_to_one_sibling(self):
        for count, kinds in (79, []), (78, ["1:miscounted"]):
            self.check(Story("server-kill-eu1-20").count(KEPT, accepted=count, delivered=count), *kinds)

    def test_a_shared_topic_waits_five_minutes_for_a_silent_server(self):
        for seconds, flow, gap_end, kinds in ((330, SHARED, 41, []), (330, SHARED, 25, ["1:uncounted"]), (330, KEPT, 41, ["1:kept-lost"]),
                                              (150, SHARED, 41, ["1:kept-lost"])):
            story = Story(f"server-cut-us1-{seconds}").gap(19, gap_end)
            for note in story.notes:
                if (note["by"], note.get("flow")) == ("us-subscriber-1", flow) and BEGAN <= note["at"] < 40:
                    note["kind"] = "missed"
            self.check(story, *kinds)

    def test_a_shared_topic_must_not_pass_a_silent_server_early(self):
        story = Story("server-cut-us1-330").gap(19, 351)
        for note in story.notes:
            if (note["by"], note.get("flow"), note["at"]) == ("us-subscriber-1", SHARED, 100):
                note["kind"] = "missed"
        self.check(story, "1:kept-lost")

    def test_a_server_whose_clock_is_ahead_must_send_to_both_exporters(self):
        self.check(Story("clock-move-eu1-20").count(KEPT, accepted=79, delivered=79), "1:miscounted")

    def test_the_harm_of_a_brief_silence_ends_with_it(self):
        self.check(Story("bridge-freeze-us1-5").harm(WRITE, 20, 26).harm(LIVE, 20, 26).count(LIVE, lost=6))
        self.check(Story("bridge-freeze-us1-5").harm(WRITE, 20, 28).harm(LIVE, 20, 30).count(LIVE, lost=10), "1:call-failed", "1:live-lost")

    def test_a_gap_must_cover_the_loss(self):
        self.check(Story("bridge-kill-eu-20").harm(KEPT, 20, 44).gap(19, 43))
        self.check(Story("bridge-kill-eu-20").harm(KEPT, 20, 44).gap(19, 40), "1:uncounted")

    def test_an_older_gap_counts_too(self):
        story = Story("bridge-kill-eu-20").harm(KEPT, 20, 44).gap(19, 43)
        link = story.samples[-1]["links"][0]
        older = link["gap"]
        story.gap(50, 51)
        link["gaps"] = [link["gap"], older]
        self.check(story)

    def test_a_crash_needs_a_gap_unless_the_sibling_has_a_handover(self):
        for first, kinds in (("stop-eu1-5", []), ("stop-eu1-20", ["1:uncounted"]), ("kill-eu1-5", ["1:uncounted"])):
            story = Story(f"bridge-{first}+bridge-kill-eu2-20")
            story.seen["events"][1].update(began=24, struck=24)
            self.check(story, *kinds)

    def test_counting_does_not_keep_the_promise(self):
        self.check(Story("path-cut-eu-50").harm(KEPT, 20, 22).count(KEPT, lost=2), "1:kept-lost")
        for name in ("path-cut-eu-20", "bridge-kill-eu1-50", "bridge-stop-us1-50", "bridge-drain-us1-5", "bridge-stop-eu1-2/one-bridge", "host-kill-ap1-5"):
            with self.subTest(name):
                self.check(Story(name).harm(LIVE, 20, 22).count(LIVE, lost=2), "1:live-lost")

    def test_only_a_kept_topic_waits_for_its_only_subscriber(self):
        self.assertEqual(self.check(Story("subscriber-stop-us1-20").leave(40, (KEPT, "ap.orders.new"))), {"no-replay": 80})
        self.check(Story("subscriber-stop-us1-20").leave(40, ("ap.orders.new",)), "1:uncounted", "1:kept-lost")

    def test_an_absence_excuses_nothing_that_another_subscriber_misses(self):
        self.check(Story("subscriber-stop-us1-20").leave(40, (KEPT, "ap.orders.new")).harm(SHARED, 30, 32), "1:uncounted", "1:kept-lost")

    def test_only_a_failed_importer_repeats_and_only_with_keep(self):
        self.assertEqual(self.check(Story("bridge-kill-us1-5").receive(KEPT, 18, 25)), {"unconfirmed": 1})
        self.check(Story("bridge-kill-us1-5").receive(LIVE, 18, 25), "1:doubled")
        self.check(Story("bridge-stop-us1-5").receive(KEPT, 18, 25), "1:doubled")

    def test_an_orderly_stop_leaves_no_doubt(self):
        self.check(Story("bridge-stop-eu1-5").count(LIVE, uncertain=1), "1:false-doubt")
        self.check(Story("bridge-stop-eu1-5").gap(20, 25), "1:false-doubt")

    def test_nothing_passes_a_policy_that_denies_it(self):
        story = Story("policy-edit-eu-20").harm(LIVE, 20, 40)
        self.assertEqual(set(judge.judge(story.record(), {}).breaches), {"1:leaked"})
        self.assertEqual(judge.judge(story.harm(READ, 20, 40).record(), {}).breaches, {})

    def test_an_event_explains_only_what_it_can_reach(self):
        self.check(Story("bridge-drain-us1-5").harm(WRITE, 20, 22), "1:call-failed")
        self.check(Story("server-kill-eu1-5").harm(KEPT, 22, 24).gap(20, 25), "1:kept-lost")
        self.check(Story("path-cut-eu-50").harm(LIVE, 10, 40).count(LIVE, uncertain=1000), "1:live-lost", "1:false-doubt")
        self.check(Story("bridge-kill-us1-5").receive(KEPT, 2, 25).gap(20, 25), "1:doubled", "1:false-doubt")

    def test_planned_work_on_one_of_two_bridges_fails_no_new_call(self):
        for name in ("bridge-edit-us1-5", "bridge-stop-eu1-5"):
            self.check(Story(name).harm(WRITE, 22, 24), "1:call-failed")
            self.check(Story(f"{name}/one-bridge").harm(WRITE, 22, 24))

    def test_a_bridge_carries_without_its_sibling(self):
        name = "bridge-kill-us2-90+bridge-stop-us1-5"
        self.check(Story(name).harm(LIVE, 20, 30).count(LIVE, lost=10))
        self.check(Story(name).harm(LIVE, 20, 80).count(LIVE, lost=60), "1:no-takeover")

    def test_a_sibling_that_is_back_stands_in_again(self):
        for since, kinds in ((30, []), (120, ["1:kept-lost", "1:call-failed", "1:no-takeover"])):
            story = Story("bridge-kill-eu1-20+bridge-stop-eu2-150").harm(KEPT, since, since + 4).harm(WRITE, since, since + 4).gap(since, since + 4)
            story.seen["events"][1].update(began=25, struck=25)
            self.check(story, *kinds)

    def test_the_books_must_exist_and_settle(self):
        story = Story("none").count(KEPT, waiting=1)
        self.check(story, "1:unsettled")
        story.samples.clear()
        self.check(story, "1:unbalanced", "3:silent")

    def test_a_subscriber_on_a_frozen_host_is_absent_although_its_session_lasts(self):
        story = Story("host-freeze-us1-20").leave(40, (KEPT, "ap.orders.new"))
        story.notes.pop()
        self.assertEqual(self.check(story), {"no-replay": 80})

    def test_no_event_explains_a_loss_to_a_rate(self):
        story = Story("path-cut-eu-50").harm(LIVE, 20, 40).count(LIVE, lost=20)
        story.samples[-1]["links"][0]["books"]["news-flash"]["lost_by_result"] = {"rate_limited": 5}
        self.check(story, "1:rate-limited")

    def test_stored_answers_outlive_their_servers(self):
        self.check(Story("server-kill-eu-20").harm(READ, 20, 40), "1:not-stale")
        self.check(Story("server-kill-eu-20/plain").harm(READ, 20, 40))

    def test_order(self):
        self.check(Story("path-cut-eu-50").harm(LIVE, 20, 22).count(LIVE, lost=2).receive(LIVE, 20, 25), "1:reordered")

    def test_a_write_runs_once(self):
        story = Story("none")
        story.seen["executed"].append(story.seen["executed"][0])
        self.check(story, "1:wrong-call")

    def test_traffic_returns(self):
        self.check(Story("path-cut-eu-20").harm(WRITE, 20, 99), "1:no-recovery")

    def test_service_records_come_and_go(self):
        def listing(*names):
            return Story("none").note("registered", "eu-publisher-1", 45, record="a").note("listed", "us-subscriber-1", 60, records=names)
        self.check(listing("a"))
        self.check(listing(), "1:record")
        self.check(listing("a").note("unregistered", "eu-publisher-1", 50, record="a"), "1:record")


class DrillMoreTest(LawCase):
    def test_only_harm_needs_second_runs(self):
        self.assertEqual(law_more.list_lesser_rows(Story("path-cut-eu-20").harm(READ, 20, 24).record()), {})
        lesser = law_more.list_lesser_rows(Story("hub-kill-hub-20/two-hubs").harm("ap.shop.book", 20, 40).record())
        self.assertEqual([str(row).partition("/")[2] for row in lesser.values()], ["two-hubs/plain/no-eu", "two-hubs/one-bridge/no-eu", "one-hub/no-eu"])

    def test_more_may_only_fail_what_was_under_way(self):
        lesser = {"one-bridge": Story("path-cut-eu-20/one-bridge").harm(READ, 20, 30)}
        self.assertEqual(self.check(Story("path-cut-eu-20").harm(READ, 20, 34), lesser=lesser), {"under-way": 4})
        self.check(Story("path-cut-eu-20").harm(READ, 20, 36), "2:bridge-fails", lesser=lesser)

    def test_a_long_cut_is_compared_only_where_a_run_could_do_better(self):
        story = Story("path-cut-eu-50").harm(WRITE, 20, 72).harm(LIVE, 20, 42)
        self.assertEqual([*law_more.list_lesser_rows(story.record())], [])
        self.assertEqual([*law_more.list_lesser_rows(story.harm(READ, 20, 72).record())], ["one-bridge"])
        self.assertEqual([*law_more.list_lesser_rows(story.harm(WRITE, 80, 90).record())], ["plain", "one-bridge"])

    def test_harm_that_each_run_must_have_needs_no_second_run(self):
        story = Story("bridge-kill-eu-20").harm(WRITE, 20, 40).harm(KEPT, 20, 40).harm(WRITE, 40, 60, "Command not found")
        self.assertEqual([*law_more.list_lesser_rows(story.record())], [])
        self.assertEqual(self.check(story.gap(19, 41)), {"no-provider": 40, "cached-route": 18})
        self.assertEqual([*law_more.list_lesser_rows(story.harm(READ, 20, 40).record())], ["one-bridge"])
        self.assertEqual([*law_more.list_lesser_rows(story.harm(WRITE, 40, 60).record())], ["plain", "one-bridge"])
        self.assertEqual([*law_more.list_lesser_rows(Story("bridge-kill-eu1-20").harm(WRITE, 20, 40).record())], ["plain", "one-bridge"])

    def test_an_origin_that_the_second_run_lacks_is_not_compared(self):
        for options, kinds in ("", ["2:bridge-fails"]), ("/no-ap", []):
            self.check(Story("bridge-kill-us-20").harm("ap.shop.book", 20, 40), *kinds, lesser={"one-bridge": Story(f"bridge-kill-us-20/one-bridge{options}")})

    def test_a_reported_loss_is_still_worse(self):
        self.check(Story("bridge-kill-eu-20").harm(KEPT, 20, 40).gap(19, 41), "2:keep-loses", lesser={"plain": Story("bridge-kill-eu-20/plain")})

    def test_keep_is_not_worse_for_a_loss_that_is_excused_without_it(self):
        lesser = {"plain": Story("subscriber-stop-us1-20/plain").leave(40, ())}
        self.check(Story("subscriber-stop-us1-20").leave(40, ()), "1:uncounted", "1:kept-lost", lesser=lesser)

    def test_a_cut_may_meet_a_ping_in_only_one_run(self):
        for name, until, kinds in (("bridge-cut-us-20", 52, []), ("bridge-cut-us-20", 62, ["2:bridge-fails"]), ("path-cut-us-20", 52, ["2:bridge-fails"])):
            used = self.check(Story(name).harm(WRITE, 20, until), *kinds, lesser={"one-bridge": Story(f"{name}/one-bridge").harm(WRITE, 20, 36)})
            self.assertEqual(used["ping-phase"], 0 if kinds else 16)

    def test_a_call_may_reach_a_new_server_before_its_catalog_in_only_one_run(self):
        for name, since, kinds in (("server-stop-us-20", 40, []), ("server-stop-us-20", 44, ["2:cache-fails"]),
                                   ("server-stop-us1-20", 40, ["2:cache-fails"]), ("server-stop-eu-20", 40, ["2:cache-fails"])):
            self.check(Story(name).harm(WRITE, since, 60, "Command not found"), *kinds, lesser={"plain": Story(f"{name}/plain")})

    def test_only_not_found_is_cached(self):
        lesser = {"plain": Story("server-stop-eu-20/plain").harm(READ, 20, 42)}
        self.assertEqual(self.check(Story("server-stop-eu-20").harm(READ, 20, 60, "Command not found"), lesser=lesser), {"cached-route": 18})
        self.check(Story("server-stop-eu-20").harm(READ, 20, 60), "2:cache-fails", lesser=lesser)


class DrillVerdictTest(LawCase):
    def test_lasting_harm_needs_its_party_and_an_alert(self):
        story = Story("server-edit-eu-150").harm(WRITE, 20, 170)
        self.check(story, "3:unnamed")
        self.check(story.blame("path"), "3:wrong-party")
        self.check(story.blame("partner_cluster", "hub"), "3:wrong-party")
        self.check(story.blame("partner_cluster"))
        self.check(story.show(alerts=[]), "3:no-alert")

    def test_the_alert_is_about_the_harmed_flow(self):
        story = Story("server-edit-eu-80").harm(WRITE, 20, 100).blame("partner_cluster")
        self.check(story.alert("warning", None, "function-failing", [f"eu:import:{WRITE}"]))
        for rule, subject in (("function-failing", f"eu:import:{READ}"), ("link-down", "hub"), ("publications-lost", "eu"), ("siblings-differ", "eu")):
            with self.subTest(rule):
                self.check(story.alert("warning", None, rule, [subject]), "3:no-alert")

    def test_an_alert_may_end_before_a_cached_refusal(self):
        story = Story("server-stop-eu-70").blame("partner_cluster").show(95, alerts=[])
        self.check(story.harm(WRITE, 20, 116), "3:no-alert")
        self.assertIn("cached-route", self.check(story.harm(WRITE, 20, 116, "Command not found")))

    def test_brief_harm_needs_no_name(self):
        self.check(Story("server-edit-eu-50").harm(WRITE, 20, 70))

    def test_four_failures_of_a_quiet_function_are_lasting(self):
        for seconds, kinds in ((120, []), (150, ["3:unnamed"])):
            story = Story(f"server-edit-eu-{seconds}/quiet", after=50).harm(WRITE, 20, 20 + seconds)
            story.notes = [note for note in story.notes if note.get("flow") != WRITE or (note["by"], note["at"] % 30) == ("us-caller-1", 0)]
            self.check(story, *kinds)

    def test_a_restart_must_not_forget(self):
        story = Story("server-edit-eu-150").harm(WRITE, 20, 170).blame("partner_cluster")
        self.check(story.show(100, process="next", verdict={"state": "ok", "text": ""}), "3:unnamed")

    def test_a_hub_is_not_the_origin(self):
        story = Story("server-edit-ap-150").harm("ap.shop.book", 20, 170)
        self.check(story.blame("partner_cluster", "hub", "ap.shop.book fails; the fault is in the cluster of hub"), "3:wrong-party")
        self.check(story.blame("partner_cluster", "hub", "ap.shop.book fails; the fault is in the cluster of ap."))

    def test_each_of_two_events_is_named(self):
        story = Story("server-edit-eu-150+hub-kill-hub-150").harm(WRITE, 20, 170).harm("ap.shop.book", 20, 170).blame("path", "hub")
        finding = {"id": "function-failing", "explained_by": None, "function": WRITE, "party": "partner_cluster", "party_link": None, "link": "eu", "cause": ""}
        self.check(story, "3:wrong-party")
        self.check(story.show(findings=[finding]))
        self.check(story.show(findings=[{**finding, "explained_by": "function-lost"}, {**finding, "id": "function-lost", "function": READ}]), "3:hidden")

    def test_a_lost_function_does_not_name_a_topic(self):
        story = Story("path-cut-eu-150").harm(LIVE, 20, 170).count(LIVE, lost=150).blame("path")
        self.check(story.show(findings=[{"id": "function-lost"}]), "3:hidden")
        self.check(story.show(findings=[{"id": "link-down"}]))

    def test_an_unread_backlog_is_harm_after_five_minutes(self):
        self.check(Story("subscriber-kill-us1-150").leave(170, (KEPT, "ap.orders.new")))
        self.check(Story("subscriber-kill-us1-330").leave(350, (KEPT, "ap.orders.new")), "3:unnamed")

    def test_an_alert_ends_after_the_harm(self):
        story = Story("path-cut-eu1-70", after=80).alert("warning")
        self.check(story, "3:endless")
        self.check(story.show(140, alerts=[]))
        self.check(story.alert("warning").harm(WRITE, 118, 120))

    def test_without_harm_nothing_pages(self):
        self.check(Story("path-cut-eu1-150").alert("critical"), "3:false-page")
        self.check(Story("path-cut-eu1-150").alert("critical").harm(WRITE, 60, 80))
        self.check(Story("server-kill-ap1-150").alert("critical").harm("ap.shop.book", 60, 80), "3:false-page")
        self.check(Story("path-cut-eu1-150").alert("warning"))
        self.check(Story("bridge-edit-us1-150").alert("warning"), "3:false-page")

    def test_only_a_hub_that_has_lost_all_links_may_page_without_harm(self):
        self.check(Story("hub-cut-hub-150").alert("critical"), "3:false-page")
        for name, breaches in (("hub-cut-hub-150", ()), ("path-cut-hub-150", ("3:false-page",))):
            story = Story(name).alert("critical")
            for sample in story.samples:
                if sample["alerts"]:
                    sample["site"] = "hub"
            self.check(story, *breaches)


class DrillRowsTest(unittest.TestCase):
    def test_a_seed_draws_the_same_rows_and_each_has_a_name(self):
        self.assertEqual(rows.draw(7, 10), rows.draw(7, 100)[:10])
        for row in (*rows.draw(7, 300), *rows.draw(7, 50, 2), *rows.list_promise(), *judge.read_known_failures()):
            self.assertEqual(rows.parse(str(row)), row)

    def test_a_hundred_rows_have_each_class_of_event(self):
        drawn = {rows.classify(event.who, event.what, event.site, event.host) for row in rows.draw(7, 100) for event in row.events}
        self.assertEqual(drawn, {rows.classify(*kind) for who in rows.PRODUCT for kind in rows.list_kinds(who)})

    def test_a_lean_draw_has_the_same_events_and_the_sites_that_they_need(self):
        lean = rows.make_lean(rows.draw(7, 100))
        self.assertEqual([rows.parse(str(row)).events for row in lean], [row.events for row in rows.draw(7, 100)])
        self.assertEqual(sum(len(row.origins) == 2 for row in lean), 20)

    def test_when_events_begin(self):
        for name, delays in (("bridge-stop-eu1-5+bridge-kill-eu2-20", [0, 39]), ("policy-edit-eu-150+server-edit-eu-150/outage", [15, 30, 0]),
                             ("bridge-stop-eu1-5+bridge-kill-eu2-20/series", [0, 75]), ("subscriber-stop-us1-5/catch-up", [50, 0]),
                             ("bridge-stop-eu-20/outage", [15, 0]), ("bridge-stop-eu-20/outage/one-bridge", [50, 0])):
            with self.subTest(name):
                self.assertEqual([delay for delay, _ in play.plan(rows.parse(name))], delays)

    def test_an_update_of_the_known_failures_changes_only_what_was_judged(self):
        text = "# head\n\n# fixed\nnone 1:record\n\n# open\nnone 1:doubled 2:keep-loses\nnone/tight 1:record\n"
        self.assertEqual(judge.update_known_failures(text, {rows.parse("none"): {"1:doubled", "3:silent"}}, "13"),
                         text.replace("# fixed\nnone 1:record\n\n", "") + "\n# the cause is not known\nnone 3:silent\n")

    def test_a_wrong_name_is_refused(self):
        for name in ("host-drain-us1-5", "host-kill-us1", "none/outag", "none/outage/catch-up", "host-kill-us1-5+bridge-stop-us1-5", "hub-kill-hub-5/no-ap"):
            with self.subTest(name), self.assertRaises(ValueError):
                rows.parse(name)

    def test_a_breach_counts_unless_it_is_starved_or_known(self):
        story, row = Story("none").receive(LIVE, 18, 25), rows.parse("none")
        for stall, known, state, run_count in ((0.1, set(), "FAIL", 1), (3, set(), "STARVED", 2), (0.1, {"1:doubled"}, "known", 1), (0.1, {"1:record"}, "FAIL", 1)):
            story.seen["stalls"] = [[20, stall], [22, stall]]
            with mock.patch.object(main, "obtain", return_value=story.record()) as obtain, mock.patch.object(judge, "read_known_failures", return_value={row: known}):
                self.assertEqual((main.run_row(None, row, types.SimpleNamespace(judge=False, laws="123")).state, obtain.call_count), (state, run_count))
