# SPDX-License-Identifier: Apache-2.0
"""Publications cross a link between MPREG servers, real ones if REFERENCE is set, and between nodes."""
import time
import unittest

import pubsub
from case import SharedTest
from servers import REFERENCE
from topic_world import RULES, TopicWorld, count, counting, topics
from world import await_that


class Crossing:
    """The tests, for both kinds of cluster. Each has topics of its own, since servers cache routes."""

    def subscribe(self, member, *patterns, kind=pubsub.Subscriber, known_at=()):
        subscriber = kind(member, *patterns, known_at=known_at)
        self.addCleanup(subscriber.close)
        return subscriber

    def await_flowing(self, publisher, topic, *subscribers):
        """Publishes None until all subscribers have it, and then a mark, after which their inboxes are emptied."""
        def probe():
            publisher.publish(topic, None)
            return all(None in subscriber.payloads() for subscriber in subscribers)
        await_that(f"{topic} arrives", probe)
        publisher.publish(topic, "mark")
        for subscriber in subscribers:
            subscriber.await_payload("mark")
            subscriber.messages.clear()

    def publisher(self, member):
        publisher = pubsub.Publisher(member)
        self.addCleanup(publisher.close)
        return publisher

    def test_each_subscriber_gets_one_copy_in_order(self):
        world = self.world
        for member in world.us[1:]:
            self.subscribe(member, "orders.once", known_at=world.us)
        subscribers = [self.subscribe(member, "us.orders.once") for member in world.eu]
        publisher = self.publisher(world.us[0])
        self.await_flowing(publisher, "orders.once", *subscribers)
        self.assertEqual(publisher.flood("orders.once", range(300)), 300)
        publisher.publish("orders.once", "end")
        for subscriber in subscribers:
            subscriber.await_payload("end")
            self.assertEqual(subscriber.payloads(), [*range(300), "end"])

    def test_only_the_topic_changes(self):
        subscriber = self.subscribe(self.world.eu[0], "us.news.same")
        publisher = self.publisher(self.world.us[0])
        self.await_flowing(publisher, "news.same", subscriber)
        sent = publisher.publish("news.same", {"text": "größer \"\n", "list": [1.5, None]}, {"k": "v", "n": {"deep": 1}}, publisher="ß")
        received = subscriber.await_count(1)[0]
        self.assertEqual({key: received[key] for key in sent}, {**sent, "topic": "us.news.same"})

    def test_a_timestamp_in_the_future_becomes_the_present(self):
        subscriber = self.subscribe(self.world.eu[0], "us.news.future")
        publisher = self.publisher(self.world.us[0])
        self.await_flowing(publisher, "news.future", subscriber)
        sent = publisher.publish("news.future", 1, timestamp=time.time() + 86400)
        self.assertLess(subscriber.await_count(1)[0]["timestamp"], sent["timestamp"] - 80000)

    def test_both_bridges_judge(self):
        subscriber = self.subscribe(self.world.eu[0], "#")
        publisher = self.publisher(self.world.us[0])
        self.await_flowing(publisher, "news.judged", subscriber)
        self.world.await_interest("us.orders.#")
        for topic in ("orders.secret.card", "news.gossip", "other", "news.judged"):
            publisher.publish(topic, topic)
        subscriber.await_payload("news.judged")
        self.assertEqual([message["topic"] for message in subscriber.messages if not message["topic"].startswith("mpreg.")],
                         ["us.news.judged"])
        near, far = self.world.carrying_pair()
        seen = {entry["topic"]: (entry["result"], entry["rule"])
                for entry in topics(near)["export"]["topics"] + topics(far)["import"]["topics"]}
        self.assertEqual((seen["orders.secret.card"], seen["us.news.gossip"]), (("denied", "cards"), ("denied", "gossip")))

    def test_limits_hold(self):
        subscriber = self.subscribe(self.world.eu[0], "us.ticks.a", "us.news.limits")
        publisher = self.publisher(self.world.us[0])
        self.await_flowing(publisher, "news.limits", subscriber)
        publisher.flood("ticks.a", ["x" * 2000, *range(5)])
        publisher.publish("news.limits", "end")
        subscriber.await_payload("end")
        self.assertEqual(subscriber.payloads(), [0, 1, 2, "end"])
        near, _ = self.world.carrying_pair()
        self.assertEqual((count(near, "export", "too_large"), count(near, "export", "rate_limited")), (1, 2))

    def test_a_deep_payload_is_dropped_alone(self):
        subscriber = self.subscribe(self.world.eu[0], "us.news.deep")
        publisher = self.publisher(self.world.us[0])
        self.await_flowing(publisher, "news.deep", subscriber)
        deep = []
        for _ in range(100):
            deep = [deep]
        publisher.flood("news.deep", [1, deep, 2])
        subscriber.await_payload(2)
        _, far = self.world.carrying_pair()
        self.assertEqual((subscriber.payloads(), count(far, "import", "invalid"), far.facts("feed.interrupted")), ([1, 2], 1, []))

    def test_a_request_gets_its_reply(self):
        responder = self.subscribe(self.world.eu[-1], "us.orders.ask", kind=pubsub.Responder)
        self.await_flowing(self.publisher(self.world.us[0]), "orders.ask", responder)
        reply = pubsub.publish_with_reply(self.world.us[0], "orders.ask", {"n": 7}, {"k": "v"})
        self.assertEqual(reply["payload"], {"n": 7})
        self.assertRegex(responder.messages[0]["headers"].pop("reply_to"), r"^reply\.mpreg-bridge\.\w+\.\w+$")
        self.assertEqual(responder.messages[0]["headers"], {"k": "v"})

    def test_reply_to_crosses_only_with_replies_and_never_for_a_reserved_topic(self):
        subscriber = self.subscribe(self.world.eu[0], "us.news.ask", "us.orders.reserved")
        publisher = self.publisher(self.world.us[0])
        self.await_flowing(publisher, "orders.reserved", subscriber)
        publisher.publish("news.ask", 1, {"reply_to": "orders.new", "k": "v"})
        publisher.publish("orders.reserved", 2, {"reply_to": "mpreg.discovery.delta"})
        self.assertEqual([message["headers"] for message in subscriber.await_count(2)], [{"k": "v"}, {}])
        seen = topics(self.world.carrying_pair()[0])["export"]["topics"]
        self.assertIn("without reply_to", next(entry["reason"] for entry in seen if entry["topic"] == "news.ask"))


class ServerTopicsTest(Crossing, SharedTest):
    @classmethod
    def make_world(cls):
        return TopicWorld(members=3, pairs=2)

    def test_a_subscriber_that_does_not_read_holds_up_no_call(self):
        stuck = self.subscribe(self.world.eu[0], "us.news.stuck")
        publisher = self.publisher(self.world.us[0])
        self.await_flowing(publisher, "news.stuck", stuck)
        _, far = self.world.carrying_pair()
        stuck.stop_reading()
        sent = 0
        # A queue also forms for a moment while the sockets still have room, so only the named stall shows that they are full.
        while (topics(far)["import"]["obstacle"] or {}).get("name") != "slow_subscriber" and sent < 1000:
            sent += publisher.flood("news.stuck", ["x" * 100_000] * 20, window=4)
        self.assertLess(sent, 1000)
        self.assertEqual([self.world.us[0].call("eu.same", number) for number in range(12)], list(range(12)))
        publisher.flood("news.stuck", ["x" * 100_000] * 20, window=4)
        sent += 20
        await_that("the stall is named", lambda: (topics(far)["import"]["obstacle"] or {}).get("name") == "slow_subscriber")
        stuck.resume_reading()
        stuck.await_count(sent)

    @unittest.skipUnless(REFERENCE, "needs the reference's client library")
    def test_the_reference_client_gets_its_reply(self):
        with pubsub.ReferenceClient(self.world.eu[1]) as responder, pubsub.ReferenceClient(self.world.us[1]) as requester:
            responder.subscribe("us.orders.client", responds=True)
            self.await_flowing(requester, "orders.client", responder)
            self.assertEqual(requester.publish_with_reply("orders.client", 5), {"success": True, "payload": 5, "error": None})

    @unittest.skipUnless(REFERENCE, "needs the reference's queues")
    def test_the_manuals_function_enqueues(self):
        us, eu = self.world.us, self.world.eu
        us[0].await_offers(self.world.pairs[0][0], "eu.enqueue")
        self.assertIs(us[0].call("eu.enqueue", {"n": 1}), True)
        await_that("the job is consumed", lambda: any(("job.consumed", [{"n": 1}]) in self.world.executed_calls(server) for server in eu))


class NodeTopicsTest(Crossing, SharedTest):
    @classmethod
    def make_world(cls):
        return TopicWorld(members=2, servers=False)


class OwnWorld(unittest.TestCase):
    subscribe, publisher, await_flowing = Crossing.subscribe, Crossing.publisher, Crossing.await_flowing

    def begin(self, **shape):
        self.world = TopicWorld(**shape)
        self.addCleanup(self.world.close)
        return self.world


class TopicInterestTest(OwnWorld):
    def test_nothing_crosses_without_interest_and_a_busy_topic_reaches_a_new_subscriber(self):
        world = self.begin()
        near, far = world.pairs[0]
        with counting(world.us[0], "orders.busy") as sent:
            await_that("the bridge has seen some", lambda: count(near, "export", "no_interest") > 10)
            self.assertEqual((count(near, "export", "passed"), topics(near)["partner"]["wants"]), (0, []))
            with pubsub.Subscriber(world.eu[0], "us.orders.busy", "local.private") as subscriber:
                # Less than the 30 s of a server's route cache.
                subscriber.await_count(5, 20)
                self.assertEqual(topics(near)["partner"]["wants"], ["us.orders.#", "us.#"])
                self.assertEqual([rule["subscribers"] for rule in topics(far)["import"]["rules"]], [0, 1, 1])
                subscriber.unsubscribe()
                await_that("the interest ends", lambda: not topics(near)["partner"]["wants"])
        self.assertLess(count(near, "export", "passed"), len(sent))

    def test_open_rules_in_both_directions_make_no_loop_and_keep_the_servers_topics_in(self):
        everything = "{rules: [{id: all, match: {topic: '**'}, action: accept}]}"
        world = self.begin(members=2, pairs=2, rules=f"topics: {{export: {everything}, import: {everything}}}\n")
        near, far = (self.subscribe(members[1], "loop", "mpreg.test", "end", known_at=members) for members in (world.us, world.eu))
        here, there = self.publisher(world.us[1]), self.publisher(world.eu[1])
        self.await_flowing(here, "loop", near, far)
        self.await_flowing(there, "loop", near, far)
        here.publish("mpreg.test", "reserved")
        here.publish("loop", "out")
        far.await_payload("out")
        there.publish("loop", "back")
        near.await_payload("back")
        here.publish("end", "end")
        for subscriber in (near, far):
            subscriber.await_payload("end")
        self.assertEqual((near.payloads(), far.payloads()), (["reserved", "out", "back", "end"], ["out", "back", "end"]))

    def test_a_reload_blocks_a_topic_and_its_open_requests(self):
        world = self.begin()
        near, _ = world.pairs[0]
        subscriber = self.subscribe(world.eu[0], "us.#")
        publisher = self.publisher(world.us[0])
        self.await_flowing(publisher, "orders.new", subscriber)
        requester = self.subscribe(world.us[0], "answers")
        publisher.publish("orders.new", "asked", {"reply_to": "answers"})
        reply_to = subscriber.await_count(1)[0]["headers"]["reply_to"]
        passed = topics(near)["export"]["rules"][1]["passed"]
        world.write_policies(RULES.replace("orders.secret.**", "orders.**"))
        world.reload(near)
        pubsub.publish(world.eu[0], reply_to, "too late")
        publisher.publish("orders.new", "blocked")
        publisher.publish("news.new", "end")
        subscriber.await_payload("end")
        await_that("the reply is denied", lambda: count(near, "import", "denied") == 1)
        self.assertEqual((subscriber.payloads(), requester.payloads()), (["asked", "end"], []))
        self.assertEqual(topics(near)["export"]["rules"][1]["passed"], passed)

    def test_rules_that_do_not_meet_are_named_and_an_import_is_found_by_its_own_name(self):
        rules = RULES.replace('match: {topic: "FAR.**"}', 'match: {topic: "FAR.{t**}"}, set: {topic: "far.{t}"}')
        world = self.begin(servers=False, rules=rules)
        near, far = world.pairs[0]
        self.await_flowing(self.publisher(world.us[0]), "news.a", self.subscribe(world.eu[0], "far.news.a"))
        self.assertRegex(world.ctl_ok("--admin", far.admin_url, "topics", "far.news.a"), r"import +accept +rest")
        world.write_policies(rules.replace('"OWN.', '"typo.'))
        world.reload(near)
        self.assertEqual(topics(near)["export"]["obstacle"]["name"], "no_common_topic")

    def test_a_publisher_on_a_node_does_not_notice_a_restart_of_the_bridge(self):
        world = self.begin(servers=False)
        near, _ = world.pairs[0]
        subscriber = self.subscribe(world.eu[0], "us.news.restart")
        publisher = self.publisher(world.us[0])
        self.await_flowing(publisher, "news.restart", subscriber)
        self.assertEqual(near.stop(), 0)
        publisher.publish("news.restart", "held")
        near.start()
        subscriber.await_payload("held")

    def test_a_subscription_outlives_its_bridge_but_not_its_rules(self):
        world = self.begin()
        near, _ = world.pairs[0]

        def lifetimes():
            return [entry["ttl_seconds"] for entry in pubsub.subscriptions(world.us[0]) if entry["node_id"] == near.url and entry["patterns"]]
        self.assertEqual(near.stop(), 0)
        self.assertEqual(lifetimes(), [24 * 3600])
        world.write_policies("export: {rules: []}\n")
        near.start()
        await_that("the server has lost the subscription", lambda: not lifetimes())

    def test_restarts_of_the_only_bridges_lose_nothing(self):
        world = self.begin(more="restart_grace: 60s\n")
        near, far = world.pairs[0]
        subscriber = self.subscribe(world.eu[0], "us.news.always")
        self.await_flowing(self.publisher(world.us[0]), "news.always", subscriber)
        # Only a connection that the server has dialed is handed over.
        await_that("the server dials", lambda: any(fact["direction"] == "accepted" for fact in near.facts("peer.up")))
        with counting(world.us[0], "news.always") as sent:
            for bridge in (near, far):
                subscriber.await_count(len(sent) + 20)
                self.assertEqual(bridge.stop(), 0)
                goal = len(sent) + 20
                await_that("publications are made meanwhile", lambda goal=goal: len(sent) > goal)
                bridge.start().await_fact("bridge.ready")
            subscriber.await_count(len(sent) + 20)
        subscriber.await_payload(sent[-1])
        self.assertEqual(subscriber.payloads(), sent)
        await_that("all are confirmed", lambda: topics(near)["streams"]["waiting"] == 0)
        books = topics(near)["streams"]
        self.assertEqual((books["delivered"], books["lost"], books["uncertain"], books["gap"]), (books["accepted"], 0, 0, None))
        self.assertRegex(world.ctl_ok("--admin", near.admin_url, "topics"), rf"\neu +news +{books['accepted']} +{books['accepted']} +0 ")


class TopicFailoverTest(OwnWorld):
    def test_a_broken_connection_loses_nothing(self):
        """With one link. Another link would take over from one that resumes slowly."""
        self.begin()
        subscriber = self.subscribe(self.world.eu[0], "us.news.cut")
        self.await_flowing(self.publisher(self.world.us[0]), "news.cut", subscriber)
        near, _ = self.world.pairs[0]
        with counting(self.world.us[0], "news.cut") as sent:
            for _ in range(3):
                subscriber.await_count(len(sent) + 20)
                resumes = near.link("eu")["session"]["resumes"]
                self.world.wires[0].cut()
                await_that("the session resumes", lambda resumes=resumes: near.link("eu")["session"]["resumes"] > resumes)
        subscriber.await_payload(sent[-1])
        self.assertEqual(subscriber.payloads(), sent)

    def check_failover(self, side, disturb, may_lose=False):
        """The stream goes on over the other pair, in order and without a repetition. Each loss is counted."""
        world = self.begin(pairs=2, more="leave_time: 0s\n")
        subscriber = self.subscribe(world.eu[0], "us.news.on")
        self.await_flowing(self.publisher(world.us[0]), "news.on", subscriber)
        pair = world.carrying_pair()
        with counting(world.us[0], "news.on") as sent:
            subscriber.await_count(20)
            disturb(pair[side], world.wires[world.pairs.index(pair)])
            goal = len(sent) + 50
            subscriber.await_that("later publications", lambda: subscriber.payloads()[-1] > goal)
        self.assertIsNot(world.carrying_pair(), pair)
        subscriber.await_payload(sent[-1])
        self.assertEqual(subscriber.payloads(), sorted(set(subscriber.payloads())) if may_lose else sent)
        self.assertLessEqual(len(sent) - len(subscriber.payloads()), topics(world.carrying_pair()[0])["streams"]["uncertain"])

    def test_the_importing_bridge_stops(self):
        self.check_failover(1, lambda bridge, _: bridge.stop())

    def test_the_importing_bridge_is_killed(self):
        self.check_failover(1, lambda bridge, _: bridge.kill(), may_lose=True)

    def test_the_exporting_bridge_stops(self):
        self.check_failover(0, lambda bridge, _: bridge.stop())

    def test_the_exporting_bridge_is_killed(self):
        self.check_failover(0, lambda bridge, _: bridge.kill())

    def test_an_exporter_without_functions_goes_on_for_its_leave_time(self):
        world = self.begin(pairs=2, rules=RULES[RULES.index("topics:"):], more="leave_time: 60s\n")
        subscriber = self.subscribe(world.eu[0], "us.news.leaving")
        publisher = self.publisher(world.us[0])
        self.await_flowing(publisher, "news.leaving", subscriber)
        near, _ = world.carrying_pair()
        passed = count(near, "export", "passed")
        near.popen.terminate()
        near.await_fact("bridge.draining")
        publisher.flood("news.leaving", range(200), window=1)
        subscriber.await_count(200)
        self.assertEqual(count(near, "export", "passed"), passed + 200)
        for process in world.processes:
            process.kill()

    def test_the_link_falls_silent(self):
        self.check_failover(0, lambda _, wire: wire.stall())
