# SPDX-License-Identifier: Apache-2.0
"""Rules with `keep`: the backlog on disk, between nodes and between MPREG servers, real ones if REFERENCE is set."""
import contextlib
import glob
import hashlib
import itertools
import json
import os
import pathlib
import re
import shutil
import signal
import socket
import sqlite3
import subprocess
import time
import unittest

import dialects
import pubsub
from servers import REFERENCE
from topic_world import StoringWorld, books, count, topics
from world import await_that, programs_folder

SO_RCVBUFFORCE = 33  # Linux; the socket module lacks it

RULES = """\
topics:
  export: {rules: [{id: orders, match: {topic: "orders.**"}, keep: {for: 1h}, action: accept}]}
  import: {rules: [{id: orders, match: {topic: "orders.**"}, keep: {for: 2h, rate: 100000/s}, action: accept}]}
"""


class KeepTest(unittest.TestCase):
    def begin(self, servers, rules=RULES):
        self.world = StoringWorld(servers=servers, rules=rules, more="leave_time: 0s\n")
        self.addCleanup(self.world.close)
        self.near, self.far = self.world.pairs[0]
        await_that("the partner consents", lambda: self.backlog()["state"] != "no_consent")

    def backlog(self):
        return topics(self.near)["streams"]["backlogs"][0]

    def await_backlog(self, **wanted):
        await_that(f"the backlog has {wanted}", lambda: wanted.items() <= self.backlog().items())

    def ctl(self, *arguments):
        return self.world.ctl("--admin", self.near.admin_url, "--token-file", self.world.token_file, *arguments)

    def files(self):
        return glob.glob(self.world.path("us-1-state/keep/*"))

    def subscribe(self):
        subscriber = pubsub.Subscriber(self.world.eu[0], "orders.new")
        self.addCleanup(subscriber.close)
        return subscriber

    def publish(self, numbers, padding=0):
        self.assertEqual(pubsub.flood(self.world.us[0], "orders.new", ([n, "x" * padding] for n in numbers)), len(numbers))

    def expect_books(self, **wanted):
        for figures in (topics(self.near)["streams"], books(self.near, "orders")):
            self.assertEqual({key: figures[key] for key in wanted}, wanted)

    def restart(self, **options):
        self.assertEqual(self.near.stop(), 0)
        self.near.start(**options).await_fact("bridge.ready")

    def check_outage(self, servers):
        """The importer is away, and the exporter restarts meanwhile."""
        self.begin(servers)
        subscriber = self.subscribe()
        self.publish(range(10))
        subscriber.await_count(10)
        self.await_backlog(waiting=0)
        self.assertEqual(self.far.stop(), 0)
        self.publish(range(10, 600), padding=1000)
        self.await_backlog(waiting=590, state="no_carrier")
        self.restart()
        self.await_backlog(waiting=590)
        self.assertRegex(self.ctl("topics").stdout, r"eu +orders +590 +\S+KiB .* waits: the link is not up")
        self.far.start()
        self.world.await_whole()
        self.publish(range(600, 610))
        subscriber.await_count(610)
        self.await_backlog(waiting=0)
        self.assertEqual([payload[0] for payload in subscriber.payloads()], list(range(610)))
        self.expect_books(accepted=610, delivered=610, lost=0, uncertain=0)

    def test_an_outage_between_nodes(self):
        self.check_outage(servers=False)

    def test_an_outage_between_servers(self):
        self.check_outage(servers=True)

    def restart_importer_in_outage(self, change=None):
        """The frozen server confirms only after the link has broken, so no exporter gets that checkpoint."""
        self.begin(servers=True)
        server, subscriber = self.world.eu[0], self.subscribe()
        self.publish(range(10))
        subscriber.await_count(10)
        self.await_backlog(waiting=0)
        server.popen.send_signal(signal.SIGSTOP)
        self.publish(range(10, 20))
        await_that("the importer has fed all", lambda: count(self.far, "import", "passed") == 20)
        self.world.wires[0].break_off()
        server.popen.send_signal(signal.SIGCONT)
        subscriber.await_count(20)
        self.assertEqual(self.far.stop(), 0)
        if change:
            with contextlib.closing(sqlite3.connect(self.world.path("eu-1-state/state.db"))) as state, state:
                [[value]] = state.execute(f"SELECT json_set(value, {change}) FROM settings WHERE name = 'checkpoints'")
                state.execute("REPLACE INTO settings VALUES('checkpoints', ?, ?)", [value, hashlib.sha256(f"checkpoints{value}".encode()).hexdigest()])
        self.far.start().await_fact("bridge.ready")
        self.far.kill()
        self.far.start()
        self.publish([20])
        self.world.wires[0].mend()
        subscriber.await_payload([20, ""])
        return [payload[0] for payload in subscriber.payloads()]

    def test_an_importer_that_restarts_during_an_outage_doubles_nothing(self):
        self.assertEqual(self.restart_importer_in_outage(), list(range(21)))

    def test_a_damaged_checkpoint_costs_only_copies(self):
        self.assertEqual(self.restart_importer_in_outage("'$.frames.us', '00ff'"), [*range(20), *range(10, 21)])

    def test_a_checkpoint_from_before_the_last_run_is_ignored(self):
        self.assertEqual(self.restart_importer_in_outage("'$.at_ms', 1"), [*range(20), *range(10, 21)])

    def check_failing_member(self, servers, stops_importer=False):
        """The subscriber's member stops reading and is then killed, so that publications are in its socket, at the importer and on the link."""
        self.begin(servers)
        member, first = self.world.eu[0], self.subscribe()
        self.publish(range(10))
        first.await_count(10)
        self.await_backlog(waiting=0)
        member.popen.send_signal(signal.SIGSTOP)
        self.publish(range(10, 400))
        await_that("the importer has fed some", lambda: count(self.far, "import", "passed") > 100)
        if stops_importer:
            self.assertEqual(self.far.stop(), 0)
        member.kill()
        member.start()
        if stops_importer:
            self.far.start()
        self.world.await_whole()
        second = self.subscribe()
        second.await_count(390)
        self.assertEqual([payload[0] for payload in second.payloads()], list(range(10, 400)))
        self.await_backlog(waiting=0)
        self.expect_books(accepted=400, delivered=400, lost=0, uncertain=0)
        self.assertEqual([count(self.far, "import", result) for result in ("uncertain", "node_down")], [0, 0])

    def test_a_stop_beside_a_stalled_node_loses_nothing(self):
        self.check_failing_member(servers=False, stops_importer=True)

    def test_a_killed_node_loses_nothing(self):
        self.check_failing_member(servers=False)

    def test_a_killed_server_loses_nothing(self):
        self.check_failing_member(servers=True)

    def test_a_backlog_waits_for_a_subscriber_and_follows_policy_and_operator(self):
        self.begin(servers=False)
        self.publish(range(20))
        self.await_backlog(waiting=20, state="no_subscriber")
        await_that("the backlog has a file", self.files)
        self.assertEqual({os.stat(name).st_mode & 0o777 for name in self.files()}, {0o600})

        narrow = self.world.write("narrow.yaml", "policy: us-eu\nlinks: eu\n" + RULES.replace("orders.**", "orders.old.**"))
        self.assertIn("link eu: the backlog of rule orders, with 20 publications, loses 20 of its oldest 20", self.ctl("policy", "diff", narrow).stdout)
        self.assertIn("no backlog of this rule", self.ctl("link", "discard", "eu", "--rule", "other").stderr)
        self.assertEqual(self.ctl("link", "discard", "eu", "--rule", "orders", "--all").stdout,
                         "us-1: link eu, rule orders: publications discarded: 20\n")
        self.assertEqual(topics(self.near)["streams"]["lost_by_result"], {"discarded": 20})

        self.publish(range(20, 30))
        self.await_backlog(waiting=10)
        self.world.write_policies(RULES.replace("id: orders", "id: renamed"))
        self.world.reload(self.near)
        subscriber = self.subscribe()
        self.publish(range(30, 40))
        subscriber.await_count(20)
        self.assertEqual([payload[0] for payload in subscriber.payloads()], list(range(20, 40)))

        self.world.write_policies(RULES.replace("keep: {for: 2h, rate: 100000/s}, ", ""))
        self.world.reload(self.far)
        await_that("doctor names the missing consent", lambda: "the partner's import rule has no keep" in self.near.get("/v1/findings"))
        self.publish([40])
        subscriber.await_count(21)

        self.world.write_policies("topics: {export: {rules: []}}\n")
        self.world.reload(self.near)
        await_that("the files are gone", lambda: not self.files())

    def test_only_a_block_warns_that_it_loses_kept_publications(self):
        self.begin(servers=False)
        self.assertNotIn("keep", self.ctl("link", "disable", "eu").stderr)
        self.publish(range(5))
        self.await_backlog(waiting=5)
        self.assertIn("during the block is lost, even with keep, unless it waits in the backlog of another federation", self.ctl("link", "disable", "eu", "--all").stderr)
        self.assertNotIn("keep", self.ctl("link", "enable", "eu", "--all").stderr)
        self.subscribe().await_count(5)

    def test_a_block_counts_its_losses_without_a_subscriber_and_after_a_restart(self):
        self.begin(servers=False)
        self.ctl("link", "disable", "eu", "--all")
        self.publish(range(5))
        await_that("all are lost", lambda: topics(self.near)["streams"]["lost"] == 5)
        self.restart()

        def is_counted():
            self.publish([5])
            return topics(self.near)["streams"]["accepted"] > 5
        await_that("the new process gets publications", is_counted)
        self.expect_books(released=0, waiting=0)

    def test_a_former_rule_still_shows_what_passed_before_it_kept(self):
        self.begin(servers=False)
        self.world.write_policies(RULES.replace("keep: {for: 1h}, ", ""))
        self.world.reload(self.near)
        self.subscribe()
        self.world.await_interest("orders.#")
        self.publish(range(7))
        await_that("all are confirmed", lambda: topics(self.near)["streams"]["delivered"] == 7)
        self.world.write_policies(RULES)
        self.world.reload(self.near)
        self.await_backlog(state="live")
        self.assertEqual(self.far.stop(), 0)
        self.publish(range(10))
        self.await_backlog(waiting=10)
        self.world.write_policies(RULES.replace("id: orders", "id: renamed"))
        self.world.reload(self.near)
        self.assertRegex(self.ctl("topics").stdout, r"eu +orders +17 +7 +10 ")

    def test_the_books_of_a_renamed_rule_are_stored_once(self):
        self.begin(servers=False)
        self.publish(range(20))
        self.await_backlog(waiting=20)
        self.restart()
        self.world.write_policies(RULES.replace("id: orders", "id: renamed"))
        self.world.reload(self.near)
        self.subscribe().await_count(20)
        await_that("the old backlog is gone", lambda: [one["rule"] for one in topics(self.near)["streams"]["backlogs"]] == ["renamed"])
        self.restart()
        self.assertEqual([topics(self.near)["streams"][key] for key in ("accepted", "delivered")], [20, 20])
        self.assertEqual([(one["rule"], one["delivered"]) for one in json.loads(self.ctl("usage", "-o", "json").stdout)["streams"]], [("orders", 20)])

    def test_a_rule_that_is_renamed_during_an_outage_keeps_and_stays_in_order(self):
        self.begin(servers=False)
        subscriber = self.subscribe()
        self.assertEqual(self.far.stop(), 0)
        self.publish(range(10))
        self.await_backlog(waiting=10)
        self.world.write_policies(RULES.replace("id: orders", "id: renamed"))
        self.world.reload(self.near)
        self.publish(range(10, 30))
        await_that("both backlogs wait", lambda: [one["waiting"] for one in topics(self.near)["streams"]["backlogs"]] == [10, 20])
        self.assertRegex(self.ctl("topics").stdout, r"eu +orders +10 +0 +10 ")
        self.restart()
        self.far.start()
        subscriber.await_count(30)
        self.assertEqual([payload[0] for payload in subscriber.payloads()], list(range(30)))

    def test_a_start_rebuilds_a_file_whose_head_is_damaged(self):
        self.begin(servers=False)
        self.publish(range(200), padding=1000)
        self.await_backlog(waiting=200)
        self.assertEqual(self.near.stop(), 0)
        with open(self.files()[0], "r+b") as file:
            file.write(bytes(65536))
        self.near.start().await_fact("keep.damaged", backlog="rebuilt from its intact parts")
        subscriber = self.subscribe()
        subscriber.await_count(200)
        self.assertEqual([payload[0] for payload in subscriber.payloads()], list(range(200)))
        self.assertIn("damaged or unreadable at the start: 1", self.near.get("/v1/findings"))

    def test_a_file_that_was_set_aside_is_sent_when_it_has_its_name_again(self):
        self.begin(servers=False)
        self.publish(range(20))
        self.await_backlog(waiting=20)
        self.assertEqual(self.near.stop(), 0)
        name = self.files()[0]
        os.rename(name, name + ".aside-1")
        self.near.start().await_fact("bridge.ready")
        self.assertEqual(self.near.stop(), 0)
        self.assertIn(name, self.files())
        os.rename(name + ".aside-1", name)
        self.near.start()
        subscriber = self.subscribe()
        subscriber.await_count(20)
        self.assertEqual([payload[0] for payload in subscriber.payloads()], list(range(20)))

    def set_aside(self):
        """Returns a function that stops the bridge, puts the file back and starts it."""
        def rename(old, new):
            for suffix in ("", "-wal"):
                with contextlib.suppress(FileNotFoundError):
                    os.rename(old + suffix, new + suffix)

        def put_back():
            self.await_backlog(waiting=0)
            self.assertEqual(self.near.stop(), 0)
            for other in self.files():
                if ".aside" not in other:
                    os.remove(other)
            rename(name + ".aside-1", name)
            self.near.start().await_fact("bridge.ready")

        [name] = [name for name in self.files() if re.search(r"[0-9a-f]{16}\.db$", name)]
        rename(name, name + ".aside-1")
        self.near.start().await_fact("bridge.ready")
        self.world.await_whole()
        await_that("the partner consents", lambda: self.backlog()["state"] != "no_consent")
        return put_back

    def test_a_file_that_is_put_back_is_sent_once_after_later_publications(self):
        self.begin(servers=False)
        # The bulk makes it more than a window. It has a subscriber of its own, since a node skips one that is 4 MiB behind.
        for first in range(0, 600, 50):
            self.assertEqual(pubsub.flood(self.world.us[0], "orders.bulk", ["x" * 100_000] * 10), 10)
            self.publish(range(first, first + 50))
        self.await_backlog(waiting=720)
        self.assertEqual(self.near.stop(), 0)
        self.addCleanup(pubsub.Subscriber(self.world.eu[0], "orders.bulk").close)
        put_back, subscriber = self.set_aside(), self.subscribe()
        self.publish([600])
        subscriber.await_count(1)
        self.await_backlog(waiting=0)
        self.world.wires[0].break_off()
        put_back()
        self.restart()
        self.await_backlog(waiting=720)
        self.world.wires[0].mend()
        self.await_backlog(waiting=0)
        self.restart()
        self.world.await_whole()
        self.publish([601])
        subscriber.await_payload([601, ""])
        self.await_backlog(waiting=0)
        self.assertEqual([payload[0] for payload in subscriber.payloads()], [600, *range(600), 601])
        self.expect_books(delivered=722, lost=720, uncertain=0)

    def test_a_file_that_is_put_back_after_a_crash_follows_the_journals_publications(self):
        def is_stored(text, in_journal):
            return any(text in pathlib.Path(name).read_bytes() for name in self.files() if ("journal.db" in name) == in_journal)

        self.begin(servers=False)
        self.publish(range(20), padding=100_000)
        await_that("the file has its part", lambda: is_stored(b"[19,", in_journal=False))
        await_that("the stamps differ", lambda: self.backlog()["oldest_seconds"] > 2)
        self.publish([20])
        await_that("the journal has the last one", lambda: is_stored(b"[20,", in_journal=True))
        self.near.kill()
        put_back, subscriber = self.set_aside(), self.subscribe()
        subscriber.await_payload([20, ""])
        put_back()
        self.world.await_whole()
        self.publish([21])
        subscriber.await_payload([21, ""])
        self.assertEqual({payload[0] for payload in subscriber.payloads()}, set(range(22)))

    def test_a_file_that_is_put_back_beside_a_sibling_counts_as_uncertain(self):
        self.near, _ = self.begin_with_siblings()
        self.publish(range(20))
        self.await_backlog(waiting=20)
        self.assertEqual(self.near.stop(), 0)
        put_back, subscriber = self.set_aside(), self.subscribe()
        subscriber.await_count(20)
        self.publish([20])
        subscriber.await_count(21)
        # The sibling has sent it, so this bridge may not even have stored it yet, and its backlog would seem empty.
        await_that("the last publication is confirmed", lambda: books(self.near, "orders")["delivered"] > 0)
        put_back()
        self.await_backlog(waiting=0)
        self.expect_books(delivered=1, uncertain=20)
        self.assertEqual([payload[0] for payload in subscriber.payloads()], list(range(21)))

    def test_findings_name_a_full_backlog_and_what_a_stop_has_lost(self):
        self.begin(servers=False)
        self.subscribe()
        self.world.await_interest("orders.#")
        self.assertEqual(self.far.stop(), 0)
        self.world.write_policies(RULES.replace("for: 1h", "for: 1h, size: 1MiB").replace(
            "rules: [", "rules: [{id: live, match: {topic: orders.live}, action: accept}, "))
        self.world.reload(self.near)
        self.publish(range(20), padding=100_000)
        await_that("the limit is named", lambda: "the backlog of rule orders has reached keep.size" in self.near.get("/v1/findings"))
        self.assertEqual(pubsub.flood(self.world.us[0], "orders.live", range(3)), 3)
        await_that("the live ones wait", lambda: (books(self.near, "live") or {}).get("waiting") == 3)
        self.restart()
        await_that("the loss is reported", lambda: "not confirmed when this bridge stopped: 3" in self.near.get("/v1/findings"))

    def test_both_ends_blame_a_missing_subscriber_on_its_cluster(self):
        def parties(bridge, kind):
            return {one["party"] for one in bridge.get_json("/v1/findings")["findings"] if one["id"] == kind}

        self.begin(servers=False)
        self.world.write_policies(RULES.replace("for: 1h", "for: 1h, size: 1MiB"))
        self.world.reload(self.near)
        self.publish(range(20), padding=100_000)
        for bridge, kind, party in ((self.near, "publications-lost", "partner_cluster"), (self.far, "partner-topics-failing", "cluster")):
            with self.subTest(kind):
                await_that(kind, lambda bridge=bridge, kind=kind: parties(bridge, kind))
                self.assertEqual(parties(bridge, kind), {party})
        self.subscribe()
        seen = set()
        await_that("the partner's report has ended", lambda: seen.update(found := parties(self.far, "partner-topics-failing")) or not found)
        self.assertEqual(seen, {"cluster"})
        self.await_backlog(waiting=0, state="live")
        await_that("the loss has ended", lambda: "that has stopped" in self.near.get_json("/v1/findings")["verdict"]["text"])
        self.assertEqual(parties(self.near, "publications-lost"), {"partner_cluster"})

    def test_a_rule_that_has_lost_its_subscriber_is_blamed_beside_one_that_is_read(self):
        def parties():
            return {one["party"] for one in self.far.get_json("/v1/findings")["findings"] if one["id"] == "partner-topics-failing"}

        other = '{id: news, match: {topic: "news.**"}, action: accept}'
        self.begin(servers=False, rules=RULES.replace("for: 1h", "for: 1h, size: 1MiB").replace("accept}]", "accept}, " + other + "]"))
        reader = pubsub.Subscriber(self.world.eu[0], "news.x")
        self.addCleanup(reader.close)
        subscriber = self.subscribe()
        self.publish(range(3))
        subscriber.await_count(3)
        await_that("the topic is in use", lambda: self.far.get_json("/v1/findings?fresh=1") and "orders.new" in str(self.far.get_json("/v1/partners")["flows"]))
        subscriber.close()
        numbers = itertools.count()
        await_that("the loss is ours", lambda: self.publish([next(numbers)], padding=100_000) or parties() == {"cluster"}, 60)

    def test_a_backlog_that_was_full_is_named_after_it_has_left(self):
        self.begin(servers=False)
        self.world.write_policies(RULES.replace("for: 1h", "for: 1h, size: 1MiB"))
        self.world.reload(self.near)
        self.publish(range(20), padding=100_000)
        await_that("all are accepted", lambda: topics(self.near)["streams"]["accepted"] == 20)
        self.subscribe()
        self.await_backlog(waiting=0, state="live")
        self.assertRegex(self.ctl("topics").stdout, r"queue_full +raise keep\.size")
        self.world.write_policies(RULES.replace("keep: {for: 1h}, ", ""))
        self.world.reload(self.near)
        await_that("the backlog is gone", lambda: not topics(self.near)["streams"]["backlogs"])
        self.assertIn("the former backlog of rule orders has reached keep.size", self.ctl("topics", "-o", "json").stdout)

    def test_a_backlog_outlasts_a_kill_and_another_far_bridge_but_not_its_link(self):
        self.begin(servers=False)
        self.publish(range(20))
        await_that("the last one is on disk", lambda: any(b"[19," in pathlib.Path(name).read_bytes() for name in self.files()))
        written = max(map(os.path.getmtime, self.files()))
        await_that("the next summary is on disk", lambda: max(map(os.path.getmtime, self.files())) > written)
        self.near.kill()
        self.near.start().await_fact("bridge.ready")
        self.await_backlog(waiting=20)
        await_that("the gap is reported", lambda: topics(self.near)["streams"]["gap"])
        await_that("its finding claims no loss", lambda: any(one["uncertain"] for one in self.near.get_json("/v1/findings")["findings"]))

        config = pathlib.Path(self.near.config_file)
        config.write_text(config.read_text().replace("federation: eu,", "federation: eu, bridge: eu-1,"))
        self.assertEqual(self.ctl("reload").returncode, 0)
        self.near.await_fact("link.added")
        subscriber = self.subscribe()
        subscriber.await_count(20)
        self.await_backlog(waiting=0)
        self.assertEqual([payload[0] for payload in subscriber.payloads()], list(range(20)))

        self.assertEqual(self.far.stop(), 0)
        self.publish(range(5))
        self.await_backlog(waiting=5)
        self.restart()
        before = {name for name in self.files() if "journal" not in os.path.basename(name)}
        self.assertTrue(before)
        config.write_text(config.read_text().replace("federation: eu,", "federation: ap,"))
        self.assertEqual(self.ctl("reload").returncode, 0)
        self.near.await_fact("keep.discarded", count=5)
        await_that("the loss is reported", lambda: "were discarded with their link: 5" in self.near.get("/v1/findings"))
        await_that("the files are gone", lambda: not before & set(self.files()))

    def test_a_backlog_is_counted_if_its_file_or_its_link_goes(self):
        def lost():
            return {one["link"]: one["lost"] for one in json.loads(self.ctl("usage", "-o", "json").stdout)["streams"]}

        self.begin(servers=False)
        self.publish(range(20))
        self.await_backlog(waiting=20)
        self.assertEqual(self.near.stop(), 0)
        shutil.rmtree(self.world.path("us-1-state/keep"))
        self.near.start().await_fact("bridge.ready")
        await_that("the loss is reported", lambda: "has not found in the folder keep of state_dir: 20" in self.near.get("/v1/findings"))
        self.expect_books(accepted=20, lost_by_result={"disk_failed": 20})
        self.restart()
        self.world.await_whole()
        await_that("the partner consents", lambda: self.backlog()["state"] != "no_consent")
        self.publish(range(7))
        self.await_backlog(waiting=7)
        for name, old, new in (self.near.config_file, "name: eu,", "name: europe,"), (self.world.path("us-eu.yaml"), "links: eu", "links: europe"):
            pathlib.Path(name).write_text(pathlib.Path(name).read_text().replace(old, new))
        self.assertEqual(self.ctl("reload").returncode, 0)
        await_that("the loss is reported", lambda: "were discarded with their link: 7" in self.near.get("/v1/findings"))
        await_that("usage has both losses", lambda: lost() == {"eu": 27})

    def test_a_backlog_outlasts_an_import_rule_that_is_removed_by_mistake(self):
        self.begin(servers=False)
        self.publish(range(20))
        self.await_backlog(waiting=20)
        self.world.write_policies("topics: {import: {rules: []}}\n")
        self.world.reload(self.far)
        await_that("the exporter has heard it", lambda: "withdrawn its consent" in self.backlog()["reason"])
        self.world.write_policies(RULES)
        self.world.reload(self.far)
        self.subscribe().await_count(20)

    def test_another_topics_subscriber_empties_no_backlog(self):
        """The backlog is longer than its window, so the wanted publication is found on disk."""
        self.begin(servers=False)
        self.publish(range(100), padding=100_000)
        self.assertEqual(pubsub.flood(self.world.us[0], "orders.paid", [1]), 1)
        self.publish(range(100, 110), padding=100_000)
        self.await_backlog(waiting=111)
        self.restart()
        self.addCleanup(pubsub.Subscriber(self.world.eu[0], "orders.test").close)
        self.world.await_interest("orders.#")
        self.await_backlog(waiting=111, state="no_subscriber")
        paid = pubsub.Subscriber(self.world.eu[0], "orders.paid")
        self.addCleanup(paid.close)
        paid.await_count(1)
        self.await_backlog(waiting=10)
        self.expect_books(delivered=1, released=100)
        self.assertIn("eu: 100 kept publications reached no subscriber there", self.ctl("topics").stdout)
        self.assertIn("us: 100 kept publications reached no subscriber here",
                      self.world.ctl("--admin", self.far.admin_url, "--token-file", self.world.token_file, "topics").stdout)
        for bridge in (self.near, self.far):
            await_that("doctor names them", lambda bridge=bridge: "kept publications reached no subscriber" in bridge.get("/v1/findings"))
        self.subscribe().await_count(10)

        def ended():
            return [one for one in self.near.get_json("/v1/findings")["findings"] if one["stopped"] and "reached no subscriber" in json.dumps(one)]
        await_that("the skipping has stopped", ended)
        self.assertEqual(ended()[0]["severity"], "warning")

    def test_an_exporter_that_restarts_still_awaits_the_reader_that_is_away(self):
        self.begin(servers=False)
        staying = self.subscribe()
        with pubsub.Subscriber(self.world.eu[0], "orders.paid") as leaving:
            pubsub.publish(self.world.us[0], "orders.paid", 0)
            leaving.await_count(1)
            self.await_backlog(waiting=0)
        self.restart()
        self.world.await_whole()
        pubsub.publish(self.world.us[0], "orders.paid", 1)
        self.publish([2])
        await_that("the 3 s for further readers are over", lambda: staying.messages or (self.backlog()["oldest_seconds"] or 0) > 4)
        self.expect_books(waiting=2, released=0)
        self.enterContext(pubsub.Subscriber(self.world.eu[0], "orders.paid")).await_payload(1)
        staying.await_count(1)

    def test_a_discard_names_the_sibling_that_still_has_the_backlog(self):
        bridges = self.begin_with_siblings()
        self.publish(range(5))
        for self.near in bridges:
            self.await_backlog(waiting=5)
        self.assertIn("sibling us-1 can still send 5 publications", self.ctl("link", "discard", "eu", "--rule", "orders").stderr)
        self.near = bridges[0]
        self.assertEqual(self.ctl("link", "discard", "eu", "--rule", "orders").stderr, "")

    def test_subscribe_takes_a_backlog_only_if_told(self):
        def subscribe(*options):
            popen = subprocess.Popen([os.path.join(programs_folder(), "mpregctl"), "subscribe", "--url", self.world.eu[0].url, "#", *options],
                                     stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)
            self.addCleanup(lambda: (popen.kill(), popen.communicate()))
            return popen.stderr.readline() + popen.stderr.readline()

        self.begin(servers=False)
        self.publish(range(5))
        self.assertIn("--take-backlog", subscribe())
        # The node announces in order, so the exporter's news of this subscriber follows the watcher.
        self.addCleanup(pubsub.Subscriber(self.world.eu[0], "orders.test").close)
        self.world.await_interest("orders.#")
        self.await_backlog(waiting=5, state="no_subscriber")
        self.assertIn("takes their backlogs", subscribe("--take-backlog"))
        self.await_backlog(waiting=0)

    def test_exporters_restart_in_turn_while_the_subscriber_is_away(self):
        holder, other = self.begin_with_siblings()
        self.assertEqual(other.stop(), 0)
        self.publish(range(20))
        other.start()
        self.world.await_whole()
        await_that("doctor warns", lambda: "waiting publications may be only on this bridge" in holder.get("/v1/findings"))
        self.assertEqual(holder.stop(), 0)
        self.publish(range(20, 30))
        subscriber = self.subscribe()
        await_that("the sibling waits", lambda: "waiting publications may be only on a sibling" in other.get("/v1/findings"))
        holder.start()
        subscriber.await_count(30)
        self.assertEqual([payload[0] for payload in subscriber.payloads()], list(range(30)))

    def begin_with_siblings(self):
        self.world = StoringWorld(pairs=2, rules=RULES, more="leave_time: 0s\nrestart_grace: 0s\n", servers=False)
        self.addCleanup(self.world.close)
        bridges = [near for near, _ in self.world.pairs]
        for self.near in bridges:
            await_that("the partner consents", lambda: self.backlog()["state"] != "no_consent")
        return bridges

    def let_send(self, sender, other):
        self.near = other
        self.ctl("link", "disable", "eu")
        self.near = sender
        self.await_backlog(state="live")
        self.near = other
        self.ctl("link", "enable", "eu")
        self.world.await_whole()
        self.near = sender

    def faulty_disk(self, part):
        return {**os.environ, "LD_PRELOAD": os.path.join(programs_folder(), "tests", "faulty_disk.so"),
                "MPREG_FAULTY_DISK": os.path.realpath(self.world.path(f"{self.near.name}-state/{part}"))}

    def restart_on_faulty_disk(self, part="keep"):
        self.restart(env=self.faulty_disk(part))

    def test_the_counts_of_a_disk_fault_are_stored_after_its_repair(self):
        self.begin(servers=False)
        self.restart_on_faulty_disk("state.db")
        self.world.await_whole()
        subscriber, marker = self.subscribe(), pathlib.Path(self.world.path("us-1-state/state.db.full"))
        marker.touch()
        await_that("the fault is known", lambda: self.near.metric("mpreg_state_failing") == 1)
        self.publish(range(20))
        subscriber.await_count(20)
        self.await_backlog(waiting=0)
        self.ctl("usage")  # A query makes the bridge write its counts.
        marker.unlink()
        await_that("the disk works", lambda: self.near.metric("mpreg_state_failing") == 0)
        self.restart()
        self.expect_books(accepted=20, delivered=20)

    def test_a_backlog_that_a_start_on_a_read_only_disk_has_lost_stays_counted(self):
        self.begin(servers=False)
        self.publish(range(20))
        self.await_backlog(waiting=20)
        self.assertEqual(self.near.stop(), 0)
        shutil.rmtree(self.world.path("us-1-state/keep"))
        marker = self.world.write("us-1-state/state.db.readonly", "")
        self.near.start(env=self.faulty_disk("state.db")).await_fact("bridge.ready")
        await_that("the loss is reported", lambda: "folder keep of state_dir: 20" in self.near.get("/v1/findings"))
        await_that("the fault is known", lambda: self.near.metric("mpreg_state_failing") == 1)
        os.remove(marker)
        await_that("the disk works", lambda: self.near.metric("mpreg_state_failing") == 0)
        self.restart()
        self.expect_books(accepted=20, lost_by_result={"disk_failed": 20})
        await_that("it is still reported", lambda: "folder keep of state_dir: 20" in self.near.get("/v1/findings"))

    def overflow_full_disks(self, full_count):
        """Returns the numbers that arrive, without copies. The sending bridge has the first full disk."""
        bridges = self.begin_with_siblings()
        for self.near in bridges[:full_count]:
            with open(self.near.config_file, "a", encoding="utf-8") as config:
                config.write("memory_max: 64MiB\n")
            self.restart_on_faulty_disk()
            self.world.await_whole()
        self.let_send(*bridges)
        markers = [self.world.write(f"{bridge.name}-state/keep.full", "") for bridge in bridges[:full_count]]
        for first in range(0, 140, 20):
            self.publish(range(first, first + 20), padding=100_000)
            await_that("both have them", lambda first=first: all(books(bridge, "orders")["accepted"] == first + 20 for bridge in bridges))
            await_that("the second of doubt after each start is over", lambda: self.backlog()["oldest_seconds"] > 3)
        self.assertGreater(books(self.near, "orders")["lost"], 0)
        for marker in markers:
            os.remove(marker)
        self.await_backlog(disk_fault=None)
        subscriber = self.subscribe()
        # A node skips a subscriber that is 4 MiB behind, so let the kernel hold all 14 MB. Only root may set that size.
        with contextlib.suppress(PermissionError):
            subscriber.connection.sock.setsockopt(socket.SOL_SOCKET, SO_RCVBUFFORCE, 32 << 20)
        await_that("the last one arrives", lambda: 139 in (payload[0] for payload in subscriber.payloads()))
        return list(dict.fromkeys(payload[0] for payload in subscriber.payloads()))

    def test_a_sibling_sends_what_a_full_disk_has_lost(self):
        self.assertEqual(self.overflow_full_disks(1), list(range(140)))

    def test_siblings_whose_disks_were_both_full_send_the_rest(self):
        arrived = self.overflow_full_disks(2)
        self.assertEqual(arrived, sorted(arrived))
        self.assertIn(140 - len(arrived), range(1, sum(books(near, "orders")["lost"] for near, _ in self.world.pairs) + 1))

    def test_a_rule_that_siblings_rename_in_turn_leaves_no_backlog(self):
        def rules_of(bridge):
            return [(one["rule"], one["state"]) for one in topics(bridge)["streams"]["backlogs"]]

        sender, other = self.begin_with_siblings()
        subscriber = self.subscribe()
        self.let_send(sender, other)
        self.world.write_policies(RULES.replace("id: orders", "id: renamed"))
        self.world.reload(sender)
        await_that("the sender has the new rule", lambda: rules_of(sender) == [("renamed", "live")])
        self.publish(range(10))
        subscriber.await_count(10)
        self.world.reload(other)
        await_that("its sibling keeps for it too", lambda: ("renamed", "no_carrier") in rules_of(other))
        self.publish([10])
        await_that("the former backlog is gone", lambda: rules_of(other) == [("renamed", "no_carrier")])
        self.assertEqual(sender.stop(), 0)
        self.publish([11])
        subscriber.await_payload([11, ""])
        self.assertEqual([payload[0] for payload in subscriber.payloads()], list(range(12)))

    def test_the_backlog_of_a_renamed_rule_reports_no_gap_for_a_time_that_a_sibling_has_covered(self):
        def waiting(bridge):
            return {one["rule"]: one["waiting"] for one in topics(bridge)["streams"]["backlogs"]}

        def oldest_seconds():
            return min(one["oldest_seconds"] or 0 for one in topics(sender)["streams"]["backlogs"])

        sender, other = self.begin_with_siblings()
        self.let_send(sender, other)
        self.publish(range(10))
        await_that("both have them", lambda: waiting(sender) == waiting(other) == {"orders": 10})
        self.world.write_policies(RULES.replace("id: orders", "id: renamed"))
        for self.near in sender, other:
            self.world.reload(self.near)
            await_that("the new rule keeps", lambda: [one["state"] != "no_consent" for one in topics(self.near)["streams"]["backlogs"]] == [True] * 2)
        self.ctl("link", "discard", "eu", "--rule", "orders")
        await_that("only the sender has the former backlog", lambda: waiting(other) == {"renamed": 0})
        self.publish([10])
        await_that("its disk has a publication from after both reloads", lambda: oldest_seconds() > 1)
        sender.kill()
        sender.start().await_fact("bridge.ready")
        self.world.await_whole()
        age = oldest_seconds()
        await_that("its wait for the sibling's first note is over", lambda: oldest_seconds() > age + 4)
        self.assertNotIn("may be missing", sender.get("/v1/findings"))

    def test_a_backlog_that_fills_for_lack_of_a_subscriber_is_the_fault_of_the_partner(self):
        self.begin(servers=False, rules=RULES.replace("for: 1h", "for: 1h, size: 1MiB"))
        self.publish(range(9), padding=100_000)
        await_that("doctor warns", lambda: "(waits: the partner has no subscriber)" in self.near.get("/v1/findings"))
        findings = json.loads(self.near.get("/v1/findings"))["findings"]
        self.assertEqual([one["party"] for one in findings if one["id"] == "backlog-filling"], ["partner_cluster"])

    def test_the_sibling_that_does_not_send_also_blames_a_missing_subscriber_on_its_cluster(self):
        def parties(bridge):
            findings = bridge.get_json("/v1/findings")["findings"]
            return {(one["id"], one["party"]) for one in findings if one["id"] in ("backlog-filling", "publications-lost")}

        bridges = self.begin_with_siblings()
        self.world.write_policies(RULES.replace("for: 1h", "for: 1h, size: 1MiB"))
        for bridge in bridges:
            self.world.reload(bridge)
        self.publish(range(20), padding=100_000)
        expected = {("backlog-filling", "partner_cluster"), ("publications-lost", "partner_cluster")}
        await_that("both blame the partner's cluster", lambda: all(parties(bridge) == expected for bridge in bridges))

    def test_siblings_that_turn_keep_off_in_turn_lose_and_double_nothing(self):
        sender, other = self.begin_with_siblings()
        subscriber = self.subscribe()
        self.let_send(sender, other)
        self.world.write_policies(RULES.replace("keep: {for: 1h}, ", ""))
        self.world.reload(sender)
        await_that("the sender keeps no more", lambda: not topics(sender)["streams"]["backlogs"])
        self.publish(range(1, 11))
        subscriber.await_payload([10, ""])
        self.world.reload(other)
        await_that("the former backlog is gone", lambda: not topics(other)["streams"]["backlogs"])
        self.assertEqual(books(other, "orders")["lost"], 0)
        self.assertEqual(sender.stop(), 0)
        self.publish([11])
        subscriber.await_payload([11, ""])
        self.assertEqual([payload[0] for payload in subscriber.payloads()], list(range(1, 12)))

    def test_many_backlogs_share_the_journal_across_a_stop_and_a_kill(self):
        def waiting():
            return sum(one["waiting"] for one in topics(self.near)["streams"]["backlogs"])

        def publish(numbers):
            for rule in range(40):
                pubsub.flood(self.world.us[0], f"orders.r{rule}", ([rule, n, "x" * (40_000 if rule == 0 else 0)] for n in numbers))
            await_that("all wait", lambda: waiting() == 40 * numbers.stop)

        self.begin(servers=False)
        self.world.write_policies(RULES.replace("export: {rules: [", "export: {rules: [" + "".join(
            f"{{id: r{n}, match: {{topic: orders.r{n}}}, keep: {{for: 1h}}, action: accept}}, " for n in range(40))))
        self.world.reload(self.near)
        publish(range(3))
        self.assertEqual(self.near.stop(), 0)
        self.assertLessEqual(sum(not name.endswith("journal.db-wal") for name in self.files()), 2, "the journal, and the only backlog with a full block")
        self.near.start()
        self.world.await_whole()
        publish(range(3, 7))
        journal = pathlib.Path(self.world.path("us-1-state/keep/journal.db-wal"))
        await_that("the last one is on disk", lambda: any(re.search(rb"\[39, ?6,", pathlib.Path(name).read_bytes()) for name in self.files()))
        written = journal.stat().st_mtime_ns
        await_that("the next write has begun", lambda: journal.stat().st_mtime_ns > written + 10**9)
        self.assertIsNone(topics(self.near)["streams"]["gap"])
        self.near.kill()
        self.near.start()
        subscriber = pubsub.Subscriber(self.world.eu[0], "orders.#")
        self.addCleanup(subscriber.close)
        subscriber.await_count(280)
        self.assertEqual(sorted((payload[:2] for payload in subscriber.payloads()), key=lambda pair: pair[0]),
                         [[rule, n] for rule in range(40) for n in range(7)])

    def test_a_journal_that_an_exit_has_outdated_is_ignored(self):
        """As after a crash, a run of 0.6.0, which does not know the journal, and another upgrade."""
        self.begin(servers=False)
        self.publish(range(20))
        await_that("the last one is on disk", lambda: any(b"[19," in pathlib.Path(name).read_bytes() for name in self.files()))
        self.near.kill()
        folder = self.world.path("us-1-state/keep")
        os.rename(folder, folder + "-old")
        self.near.start().await_fact("bridge.ready")
        self.world.await_whole()
        await_that("the partner consents", lambda: self.backlog()["state"] != "no_consent")
        self.publish(range(3))
        self.await_backlog(waiting=3)
        self.assertEqual(self.near.stop(), 0)
        shutil.copytree(folder + "-old", folder, dirs_exist_ok=True)
        self.near.start().await_fact("bridge.ready")
        self.await_backlog(waiting=3)

    @unittest.skipUnless(REFERENCE, "needs MPREG's client")
    def test_the_manuals_subscriber_stays_connected_reconnects_and_drops_copies(self):
        def start():
            with output.open("a") as file:
                process = subprocess.Popen([os.environ.get("REFERENCE_PYTHON", "python3"), "-c", code, self.world.eu[0].url, "orders.#"], stdout=file,
                                           stderr=subprocess.DEVNULL, cwd=output.parent, env={**os.environ, "PYTHONPATH": REFERENCE})
            self.addCleanup(process.wait)
            self.addCleanup(process.kill)
            return process

        def pass_on(numbers):
            for number in numbers:
                pubsub.publish(self.world.us[0], "orders.new", number, message_id=f"id-{number}")
            await_that("the last one has arrived", lambda: str(numbers[-1]) in output.read_text().split(), 90)
            self.assertEqual(output.read_text().split(), list(map(str, range(numbers.stop))))

        def is_idle():
            with contextlib.closing(sqlite3.connect(output.with_name("inbox.db"))) as inbox:
                return not inbox.execute("SELECT 1 FROM inbox WHERE done = 0").fetchall()

        self.begin(servers=True)
        code = (pathlib.Path(__file__).parents[2] / "docs/tasks/keep-publications.md").read_text().split("```python")[1].split("```")[0]
        if dialects.VERSION == "0.1":  # as the page says
            code = code.replace("mpreg import", "mpreg.client.pubsub_client import MPREGPubSubExtendedClient as").replace("async def receive", "def receive")
        output = pathlib.Path(self.world.path("processed"))
        first = start()
        pass_on(range(10))
        await_that("the subscriber has noted its work, which it would repeat otherwise", is_idle)
        first.terminate()
        first.wait()
        start()
        pass_on(range(5, 20))
        self.world.eu[0].popen.send_signal(signal.SIGSTOP)
        time.sleep(6)  # the subscriber sends each 5 s, so the server dies while a request is open
        self.world.eu[0].kill()
        self.world.eu[0].start()
        pass_on(range(15, 30))
        end = time.monotonic() + 65  # a server closes a silent connection after 60 s
        while time.monotonic() < end:
            self.assertEqual(topics(self.near)["partner"]["wants"], ["orders.#"])
            time.sleep(0.5)
        pass_on(range(30, 40))

    def test_a_full_disk_is_reported_for_the_rule_whose_publications_wait(self):
        self.begin(servers=False, rules=RULES.replace("rules: [", "rules: [{id: idle, match: {topic: idle}, keep: {for: 1h}, action: accept}, "))
        self.restart_on_faulty_disk()
        self.world.await_whole()
        self.world.write("us-1-state/keep.full", "")
        self.publish(range(10))
        await_that("only that rule is named",
                   lambda: set(re.findall(r"rule (\w+): the backlog is not stored", self.near.get("/v1/findings"))) == {"orders"})

    def test_a_full_disk_stops_no_live_publication(self):
        self.begin(servers=False)
        self.restart_on_faulty_disk()
        marker = self.world.write("us-1-state/keep.full", "")
        self.world.await_whole()
        subscriber = self.subscribe()
        self.publish(range(10))
        await_that("the fault is reported", lambda: "backlog-not-stored" in self.near.get("/v1/findings"))
        self.publish(range(10, 20))
        subscriber.await_count(20)
        os.remove(marker)
        self.await_backlog(waiting=0, disk_fault=None)
        self.expect_books(accepted=20, delivered=20, lost=0)
