# SPDX-License-Identifier: Apache-2.0
"""Topics and records through hubs, between MPREG servers: real ones if REFERENCE is set."""
import contextlib
import signal
import unittest

import pubsub
from case import SharedTest
from hub_world import RULES, HubWorld, without_probes
from topic_world import count, counting
from world import await_that

COUNT = 200

KEEPING = """\
topics:
  export: {rules: [{id: orders, match: {topic: "**"}, transit: true, keep: {for: 1h}, action: accept}]}
  import: {rules: [{id: orders, match: {topic: "us.**"}, keep: {for: 1h, rate: 100000/s}, action: accept}]}
"""


def await_newer(subscriber, sent):
    """Until a publication arrives that is made from now on."""
    first = len(sent)
    await_that("new publications arrive", lambda: max(without_probes(subscriber), default=-1) > first)


class HubTest(SharedTest):
    def restart(self, name):
        bridge = self.world.bridges[name]
        self.addCleanup(self.revive, bridge)
        self.assertEqual(bridge.stop(), 0)
        bridge.start()
        self.world.await_whole()

    def describe_books(self):
        """Shows whether a bridge has counted a loss, which its log does not."""
        return {f"{name} to {link['name']}": {key: link["streams"][key] for key in ("lost", "uncertain", "gap")}
                for name, bridge in self.world.bridges.items() if bridge.is_running() for link in bridge.get_json("/v1/topics")["links"]}

    def assert_all_arrived(self, subscriber, sent):
        subscriber.await_payload(sent[-1])
        arrived = without_probes(subscriber)
        self.assertEqual((sorted(set(sent) - set(arrived)), len(arrived)), ([], len(sent)), self.describe_books())
        self.assertTrue(arrived == sent, "the order differs")


class ChainTest(HubTest):
    """us - hb - eu - ap. Each of the two bridges of hb has one of its links."""

    @classmethod
    def make_world(cls):
        return HubWorld([("us-1", "hb-1"), ("eu-1", "hb-2"), ("ap-1", "eu-1")])

    def test_one_ordered_copy_passes_two_hubs_in_each_direction(self):
        for origin, far in ("us", "ap"), ("ap", "us"):
            with self.subTest(origin=origin), self.world.subscribed(far, origin, "orders.new") as subscriber:
                pubsub.flood(self.world.members[origin], "orders.new", range(COUNT))
                self.assert_all_arrived(subscriber, list(range(COUNT)))

    def test_the_fences_behind_relays_are_no_calls(self):
        with self.world.subscribed("ap", "us", "orders.fenced") as subscriber:
            pubsub.publish(self.world.members["us"], "orders.fenced", 1)
            subscriber.await_payload(1)
        await_that("the hub has confirmed all", lambda: not self.world.bridges["us-1"].metric("mpreg_stream_waiting"))
        self.assertEqual(self.world.bridges["hb-2"].get_json("/v1/events?kind=call&function=echos")["events"], [])

    def test_the_origin_header_replaces_that_of_the_publisher(self):
        with self.world.subscribed("ap", "us", "orders.signed") as subscriber:
            pubsub.publish(self.world.members["us"], "orders.signed", 1, {"x-origin": "eu", "note": "stays"})
            self.assertEqual(subscriber.await_payload(1)[-1]["headers"], {"x-origin": "us", "note": "stays"})

    def test_a_reply_returns_through_both_hubs_and_no_hub_sees_it(self):
        us = self.world.members["us"]
        with pubsub.Responder(self.world.members["ap"], "us.orders.ask", answer=lambda _: "answer") as responder, \
                pubsub.Subscriber(self.world.members["hb"], "reply.#", "us.orders.ask") as bystander:
            self.world.await_passage("us", "orders.ask", responder, bystander)
            self.assertEqual(pubsub.publish_with_reply(us, "orders.ask", "question")["payload"], "answer")
            self.world.await_passage("us", "orders.ask", bystander)
            self.assertEqual(without_probes(bystander), ["question"])

    def test_restarts_of_the_bridges_of_both_hubs_lose_nothing(self):
        """hb-2 is left out: its sibling counts what it cannot relay to it as lost."""
        with self.world.subscribed("ap", "us", "orders.steady") as subscriber:
            with counting(self.world.members["us"], "orders.steady") as sent:
                for name in "hb-1", "eu-1":
                    await_newer(subscriber, sent)
                    self.restart(name)
                await_newer(subscriber, sent)
            self.assert_all_arrived(subscriber, sent)

    def reload(self, name, rules):
        self.world.write_policy(name, rules)
        self.world.operate(name, "policy", "reload", "--force")

    def test_a_reload_ends_the_transit_and_another_one_begins_it(self):
        with self.world.subscribed("ap", "us", "orders.loaded") as far, self.world.subscribed("eu", "us", "orders.loaded") as near, \
                self.world.subscribed("ap", "eu", "orders.marker") as marker:
            self.addCleanup(self.reload, "eu-1", RULES)
            self.reload("eu-1", RULES.replace("transit: true, ", ""))
            pubsub.publish(self.world.members["us"], "orders.loaded", "stopped")
            near.await_payload("stopped")
            self.world.await_passage("eu", "orders.marker", marker)
            self.assertEqual(without_probes(far), [])
            self.reload("eu-1", RULES)
            self.world.await_passage("us", "orders.loaded", far)


class RingTest(HubTest):
    NAMES = "us", "eu", "ap", "af"

    @classmethod
    def make_world(cls):
        return HubWorld([(f"{own}-1", f"{far}-1") for own, far in zip(cls.NAMES, cls.NAMES[1:] + cls.NAMES[:1])])

    def subscribe_all(self, stack, topic):
        subscribers = {name: stack.enter_context(pubsub.Subscriber(self.world.members[name], f"*.{topic}")) for name in self.NAMES}
        for origin in self.NAMES:
            self.world.await_passage(origin, topic, *(subscribers[name] for name in self.NAMES if name != origin))
        return subscribers

    def test_each_federation_gets_one_copy_from_each_other_one_and_none_of_its_own(self):
        with contextlib.ExitStack() as stack:
            subscribers = self.subscribe_all(stack, "orders.round")
            for origin in self.NAMES:
                pubsub.flood(self.world.members[origin], "orders.round", range(COUNT))
            for origin in self.NAMES:
                self.world.await_passage(origin, "orders.round", *(subscribers[name] for name in self.NAMES if name != origin))
            for name, subscriber in subscribers.items():
                for origin in self.NAMES:
                    topic, wanted = f"{origin}.orders.round", [] if origin == name else list(range(COUNT))
                    subscriber.await_that(f"all of {origin}", lambda subscriber=subscriber, topic=topic, wanted=wanted:
                                          len(without_probes(subscriber, topic)) >= len(wanted))
                    self.assertEqual(without_probes(subscriber, topic), wanted, f"from {origin} at {name}")

    def test_a_block_holds_the_other_way_round_the_ring(self):
        with contextlib.ExitStack() as stack:
            subscribers = self.subscribe_all(stack, "orders.blocked")
            self.addCleanup(self.world.await_whole)
            self.addCleanup(self.world.operate, "us-1", "link", "enable", "eu", "--all")
            self.world.operate("us-1", "link", "disable", "eu", "--all", "--force")
            for origin, other in ("us", "eu"), ("eu", "us"):
                self.world.await_passage(origin, "orders.blocked", subscribers["ap"], subscribers["af"])
                pubsub.publish(self.world.members[origin], "orders.blocked", origin)
                for name in "ap", "af":
                    subscribers[name].await_payload(origin)
                    self.world.await_passage(name, "orders.blocked", subscribers[other])
                self.assertNotIn(origin, subscribers[other].payloads())


class TwoHubsTest(HubTest):
    HUBS = "ha-1", "hb-1"

    @classmethod
    def make_world(cls):
        return HubWorld([(spoke, hub) for spoke in ("us-1", "eu-1") for hub in cls.HUBS])

    def carrying_hub(self):
        """While us publishes."""
        def passed():
            return [count(self.world.bridges[name], "export", "passed") for name in self.HUBS]

        def probe():
            before = passed()
            after = await_that("a hub passes publications on", lambda: sum(now := passed()) > sum(before) + 20 and now)
            busy = [name for name, now, then in zip(self.HUBS, after, before) if now > then]
            return len(busy) == 1 and busy[0]
        return await_that("one hub carries", probe)

    def test_a_hub_that_stops_loses_nothing(self):
        with self.world.subscribed("eu", "us", "orders.stopped") as subscriber:
            with counting(self.world.members["us"], "orders.stopped") as sent:
                hub = self.world.bridges[self.carrying_hub()]
                self.addCleanup(self.revive, hub)
                self.assertEqual(hub.stop(), 0)
                await_newer(subscriber, sent)
                self.revive(hub)
                await_newer(subscriber, sent)
            self.assert_all_arrived(subscriber, sent)

    def test_the_other_hub_carries_after_a_kill_and_doubles_nothing(self):
        with self.world.subscribed("eu", "us", "orders.killed") as subscriber, \
                counting(self.world.members["us"], "orders.killed") as sent:
            hub = self.world.bridges[self.carrying_hub()]
            self.kill(hub)
            await_newer(subscriber, sent)
            self.revive(hub)
            await_newer(subscriber, sent)
            payloads = without_probes(subscriber)
        self.assertEqual(payloads, sorted(set(payloads)))

    def assert_pause_counts_no_loss(self, topic, choose):
        """`choose` gets the carrying hub's bridge, and returns the bridge and the link to disable."""
        def streams():
            return next(link for link in self.world.bridges[name].get_json("/v1/topics")["links"] if link["name"] == far)["streams"]

        with self.world.subscribed("eu", "us", topic) as subscriber:
            with counting(self.world.members["us"], topic) as sent:
                name, far = choose(self.carrying_hub())
                before = streams()
                self.addCleanup(self.world.operate, name, "link", "enable", far)
                self.world.operate(name, "link", "disable", far)
                accepted = streams()["accepted"]
                await_that("the link takes further publications", lambda: streams()["accepted"] > accepted + 20)
                await_newer(subscriber, sent)
                self.world.operate(name, "link", "enable", far)
                self.world.await_whole()
                accepted = streams()["accepted"]
                await_that("the bridge has settled the time without the link", lambda: (now := streams())["accepted"] - now["waiting"] >= accepted)
            self.assert_all_arrived(subscriber, sent)
        await_that("nothing waits", lambda: streams()["waiting"] == 0)
        self.assertEqual(streams()["lost"], before["lost"])

    def test_a_hub_that_disables_a_link_counts_no_loss_while_the_other_hub_carries(self):
        self.assert_pause_counts_no_loss("orders.paused", lambda hub: (hub, "eu"))

    def test_an_origin_that_disables_its_link_to_a_hub_counts_no_loss_while_the_other_hub_carries(self):
        self.assert_pause_counts_no_loss("orders.diverted", lambda hub: ("us-1", hub.removesuffix("-1")))

    def test_a_record_arrives_once_and_stays_without_either_hub(self):
        def tags():
            return [record["tags"] for record in pubsub.list_services(self.world.members["eu"], name="db")]
        pubsub.register_service(self.world.members["us"], "db", "shop")
        for name in self.HUBS:
            await_that("the record arrives", lambda: tags() == [["mpreg-bridge:origin=us"]])
            self.restart(name)
        self.assertEqual(tags(), [["mpreg-bridge:origin=us"]])
        pubsub.unregister_service(self.world.members["us"], "db", "shop")
        await_that("the record ends", lambda: not tags())


class BareHubTest(HubTest):
    """The hub has no server, so no member can tell its next process how the last one has ended."""

    @classmethod
    def make_world(cls):
        return HubWorld([("us-1", "hb-1"), ("eu-1", "hb-1")], bare=("hb",))

    def test_a_restart_loses_nothing_and_a_kill_is_reported_as_a_gap(self):
        hub = self.world.bridges["hb-1"]

        def gaps():
            return [link["name"] for link in hub.get_json("/v1/topics")["links"] if link["streams"]["gap"]]

        with self.world.subscribed("eu", "us", "orders.steady") as subscriber:
            with counting(self.world.members["us"], "orders.steady") as sent:
                self.restart("hb-1")
                await_newer(subscriber, sent)
            self.assert_all_arrived(subscriber, sent)
            await_that("all is confirmed", lambda: not hub.metric("mpreg_stream_waiting"))
            self.assertEqual(gaps(), [])
            hub.kill()
            hub.start()
            self.world.await_whole()
            await_that("the hub reports a gap", lambda: gaps() == ["eu"])
        self.restart("hb-1")
        self.assertEqual(gaps(), ["eu"])


class RestartsTest(HubTest):
    @classmethod
    def make_world(cls):
        return HubWorld([("us-1", "hb-1"), ("eu-1", "hb-1")], bare=("hb",))

    def test_a_hub_and_a_spoke_that_restart_together_lose_nothing(self):
        hub, eu = self.world.bridges["hb-1"], self.world.bridges["eu-1"]
        with self.world.subscribed("eu", "us", "orders.steady") as subscriber:
            with counting(self.world.members["us"], "orders.steady") as sent:
                await_newer(subscriber, sent)
                self.assertEqual((hub.stop(), eu.stop()), (0, 0))
                hub.start()
                await_that("the hub holds publications", lambda: hub.facts("topics.carrying", federation="us"))
                eu.start()
                await_newer(subscriber, sent)
                await_newer(subscriber, sent)
            self.assert_all_arrived(subscriber, sent)


class CrashTest(unittest.TestCase):
    def test_a_crash_is_reported_although_the_partner_has_lost_its_checkpoint_or_the_hub_restarts_again(self):
        for restarts_again in False, True:
            with self.subTest(restarts_again=restarts_again):
                self.crash(restarts_again)

    def crash(self, restarts_again):
        self.world = world = HubWorld([("us-1", "hb-1"), ("eu-1", "hb-1")], servers=False)
        self.addCleanup(world.close)
        hub, eu = world.bridges["hb-1"], world.bridges["eu-1"]

        def gap():
            return next(link["streams"]["gap"] for link in hub.get_json("/v1/topics")["links"] if link["name"] == "eu")

        def restart_hub():
            self.assertEqual(hub.stop(), 0)
            hub.start()
            hub.await_link("us")

        with world.subscribed("eu", "us", "orders.new"):
            restart_hub()  # so that the books are stored
            self.assertEqual(eu.stop(), 0)
            world.operate("hb-1", "link", "enable", "us")  # a change is stored at once, with the time
            self.assertIsNone(gap())
            hub.kill()
            hub.start()
            hub.await_link("us")
            if restarts_again:
                restart_hub()
            else:
                eu.start()
            await_that("the hub reports a gap", gap)


class KeepingHubTest(unittest.TestCase):
    def test_a_stalled_sibling_of_the_hub_holds_up_no_kept_publications(self):
        self.world = world = HubWorld([("us-1", "hb-1"), ("eu-1", "hb-1"), ("ap-1", "hb-2")], rules=KEEPING)
        self.addCleanup(world.close)
        hub, sibling = world.bridges["hb-1"], world.bridges["hb-2"]
        with pubsub.Subscriber(world.members["eu"], "us.orders.new") as subscriber, \
                pubsub.Subscriber(world.members["ap"], "us.orders.new") as relayed:
            await_that("a publication arrives", lambda: pubsub.publish(world.members["us"], "us.orders.new", "probe")
                       and subscriber.payloads() and relayed.payloads())
            sibling.popen.send_signal(signal.SIGSTOP)
            self.addCleanup(sibling.popen.send_signal, signal.SIGCONT)
            pubsub.flood(world.members["us"], "us.orders.new", range(COUNT))
            subscriber.await_payload(COUNT - 1)
            self.assertEqual(hub.facts("peer.down", peer=sibling.url), [])

    def begin_with_one_spoke(self, origin_rules=KEEPING, rules=KEEPING):
        """Returns a subscriber of the spoke eu, for which nothing waits."""
        self.world = world = HubWorld([("us-1", "hb-1"), ("eu-1", "hb-1")], servers=False, rules=rules)
        self.addCleanup(world.close)
        world.write_policy("us-1", origin_rules)
        world.operate("us-1", "policy", "reload")
        subscriber = pubsub.Subscriber(world.members["eu"], "us.orders.new")
        self.addCleanup(subscriber.close)
        await_that("a publication arrives", lambda: pubsub.publish(world.members["us"], "us.orders.new", "probe") and subscriber.payloads())
        await_that("nothing waits", lambda: self.streams("us-1", "hb")["waiting"] + self.streams("hb-1", "eu")["waiting"] == 0)
        return subscriber

    def streams(self, name, partner):
        return next(link for link in self.world.bridges[name].get_json("/v1/topics")["links"] if link["name"] == partner)["streams"]

    def test_a_hub_collects_publications_for_a_link_that_it_has_disabled(self):
        subscriber = self.begin_with_one_spoke(KEEPING.replace("keep: {for: 1h}, ", ""))
        self.world.operate("hb-1", "link", "disable", "eu")
        pubsub.publish(self.world.members["us"], "us.orders.new", "probe")
        await_that("the hub has reviewed its demand", lambda: (self.streams("hb-1", "eu")["oldest_seconds"] or 0) > 1.5)
        pubsub.flood(self.world.members["us"], "us.orders.new", range(COUNT))
        await_that("the hub has the backlog", lambda: self.streams("hb-1", "eu")["waiting"] > COUNT)
        self.world.operate("hb-1", "link", "enable", "eu")
        subscriber.await_payload(COUNT - 1)
        self.assertEqual(without_probes(subscriber), list(range(COUNT)))

    def test_a_hub_counts_what_a_link_without_keep_misses_while_it_is_disabled(self):
        def publish_through_hub():
            """A hub that withdraws its subscription at the origin gets only the publications of the first moment."""
            accepted = self.streams("hb-1", "eu")["accepted"]
            for wanted in range(accepted + 1, accepted + 41):
                await_that("the hub gets a further publication", lambda wanted=wanted: pubsub.publish(self.world.members["us"], "us.orders.new", "probe")
                           and self.streams("hb-1", "eu")["accepted"] >= wanted)

        live = KEEPING.replace("keep: {for: 1h}, ", "")
        self.begin_with_one_spoke(live, live)
        self.world.operate("hb-1", "link", "disable", "eu")
        await_that("the link is down", lambda: self.world.bridges["eu-1"].facts("link.down"))
        publish_through_hub()
        hub = self.world.bridges["hb-1"]
        self.assertEqual(hub.stop(), 0)
        hub.start()
        hub.await_link("us")
        publish_through_hub()
        self.world.operate("hb-1", "link", "enable", "eu")
        await_that("the hub counts them as lost", lambda: self.streams("hb-1", "eu")["lost"] >= 80)

    def test_a_hub_holds_its_backlog_back_while_the_origin_blocks_the_spoke(self):
        subscriber = self.begin_with_one_spoke()
        us, hub, eu = (self.world.bridges[name] for name in ("us-1", "hb-1", "eu-1"))

        def backlog():
            return self.streams("hb-1", "eu")["backlogs"][0]

        def await_hold():
            """The hub has a reader for the backlog, and has sent nothing for longer than it waits for further subscribers."""
            await_that("the backlog is held or has left", lambda: backlog()["state"] == "no_subscriber" or without_probes(subscriber))
            age = backlog()["oldest_seconds"] or 0
            await_that("the hub has had time to send", lambda: (backlog()["oldest_seconds"] or 0) > age + 3 or without_probes(subscriber))
            self.assertEqual(without_probes(subscriber), [])

        self.assertEqual(eu.stop(), 0)
        pubsub.flood(self.world.members["us"], "us.orders.new", range(COUNT))
        await_that("the hub has the backlog", lambda: self.streams("hb-1", "eu")["waiting"] == COUNT)
        self.world.operate("us-1", "link", "disable", "eu", "--all", "--force")
        await_that("the hub has heard of the block", lambda: pubsub.publish(self.world.members["us"], "us.orders.new", "probe")
                   and self.streams("us-1", "hb")["backlogs"][0]["state"] == "no_subscriber")
        eu.start()
        await_hold()
        self.assertEqual((us.stop(), hub.stop()), (0, 0))
        hub.start()
        await_hold()
        us.start()
        hub.await_link("us")
        await_hold()
        self.world.operate("us-1", "link", "enable", "eu", "--all")
        subscriber.await_payload(COUNT - 1)
        self.assertEqual(without_probes(subscriber), list(range(COUNT)))

    def test_a_spoke_names_its_block_as_the_reason_why_it_drops_a_backlog(self):
        subscriber = self.begin_with_one_spoke()
        self.world.operate("eu-1", "link", "disable", "hb")
        pubsub.flood(self.world.members["us"], "us.orders.new", range(COUNT))
        await_that("the hub has the backlog", lambda: self.streams("hb-1", "eu")["waiting"] == COUNT)
        self.world.operate("eu-1", "link", "disable", "us", "--all", "--force")
        self.world.operate("eu-1", "link", "enable", "hb")
        [row] = await_that("the spoke drops it", lambda: [
            row for link in self.world.bridges["eu-1"].get_json("/v1/topics")["links"] for row in link["import"]["topics"] if row["result"] == "denied"])
        self.assertIn("denied by a block", row["reason"])
        self.assertEqual(without_probes(subscriber), [])

    def test_a_hub_discards_the_backlog_of_a_blocking_origin_that_holds_up_another_one(self):
        self.world = world = HubWorld([("us-1", "hb-1"), ("eu-1", "hb-1")], servers=False, rules=KEEPING.replace('"us.**"', '"**"'))
        self.addCleanup(world.close)
        eu = world.bridges["eu-1"]
        with pubsub.Subscriber(world.members["eu"], "us.orders.new", "hb.news") as subscriber:
            await_that("a publication arrives", lambda: pubsub.publish(world.members["us"], "us.orders.new", "probe") and subscriber.payloads())
            await_that("nothing waits", lambda: self.streams("us-1", "hb")["waiting"] + self.streams("hb-1", "eu")["waiting"] == 0)
            self.assertEqual(eu.stop(), 0)
            pubsub.flood(world.members["us"], "us.orders.new", range(COUNT))
            await_that("the hub has the backlog", lambda: self.streams("hb-1", "eu")["waiting"] == COUNT)
            pubsub.publish(world.members["hb"], "hb.news", "behind")
            await_that("the hub has its own publication", lambda: self.streams("hb-1", "eu")["waiting"] == COUNT + 1)
            world.operate("us-1", "link", "disable", "eu", "--all", "--force")
            await_that("the hub has heard of the block", lambda: pubsub.publish(world.members["us"], "us.orders.new", "probe")
                       and self.streams("us-1", "hb")["backlogs"][0]["state"] == "no_subscriber")
            eu.start()
            subscriber.await_payload("behind")
            self.assertEqual(without_probes(subscriber), ["behind"])
            self.assertEqual(self.streams("hb-1", "eu")["lost"], COUNT)  # a probe that reached the hub waits behind

    def test_a_hub_keeps_publications_for_a_spoke_that_is_away_through_its_own_restart(self):
        self.world = world = HubWorld([("us-1", "hb-1"), ("eu-1", "hb-1")], rules=KEEPING)
        self.addCleanup(world.close)
        us, hub, eu = (world.bridges[name] for name in ("us-1", "hb-1", "eu-1"))

        def waiting(bridge, partner):
            link = next(link for link in bridge.get_json("/v1/topics")["links"] if link["name"] == partner)
            return sum(backlog["waiting"] for backlog in link["streams"]["backlogs"])

        with pubsub.Subscriber(world.members["eu"], "us.orders.new") as subscriber:
            await_that("a publication arrives", lambda: pubsub.publish(world.members["us"], "us.orders.new", "probe") and subscriber.payloads())
            await_that("nothing waits", lambda: waiting(us, "hb") + waiting(hub, "eu") == 0)
            self.assertEqual(eu.stop(), 0)
            pubsub.flood(world.members["us"], "us.orders.new", range(COUNT))
            await_that("the hub has the backlog", lambda: (waiting(us, "hb"), waiting(hub, "eu")) == (0, COUNT))
            self.assertEqual((us.stop(), hub.stop()), (0, 0))
            hub.start()
            eu.start()
            subscriber.await_payload(COUNT - 1)
            self.assertEqual(without_probes(subscriber), list(range(COUNT)))
