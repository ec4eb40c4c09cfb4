# SPDX-License-Identifier: Apache-2.0
"""Publications that wait, between real programs: a blocked subscriber, a busy rule on a slow link, and a bridge that stops."""
import base64
import os

import mpreg
from test_servers_topics import OwnWorld
from topic_world import books, count, topics
from world import await_that


def incompressible(size):
    return base64.b64encode(os.urandom(size * 3 // 4)).decode()


def row(bridge, direction, topic):
    return next(seen for seen in topics(bridge)[direction]["topics"] if seen["topic"] == topic)


class TopicQueuesTest(OwnWorld):
    def flowing(self, source, topic, target, name):
        publisher, subscriber = self.publisher(source), self.subscribe(target, name)
        self.await_flowing(publisher, topic, subscriber)
        return publisher, subscriber

    def test_a_subscriber_that_does_not_read_stops_nothing_in_the_other_direction(self):
        world = self.begin(members=2)
        _, far = world.pairs[0]
        inbound, stuck = self.flowing(world.us[0], "news.stuck", world.eu[0], "us.news.stuck")
        outbound, subscriber = self.flowing(world.eu[1], "orders.back", world.us[1], "eu.orders.back")
        stuck.stop_reading()
        await_that("the queue is full", lambda: inbound.flood("news.stuck", ["x" * 500_000] * 8, window=2)
                   and count(far, "import", "queue_full"), 120)
        outbound.flood("orders.back", ["x" * 600_000] * 3, window=1)
        subscriber.await_count(3)
        self.assertGreater(row(far, "import", "us.news.stuck")["dropped"], 0)
        for process in world.processes:
            process.kill()

    def test_alarms_overtake_a_busy_rule_and_its_drops_count_on_its_topic(self):
        world = self.begin(servers=False, link_keys=", bandwidth: 2Mbit")
        near, _ = world.pairs[0]
        publisher, busy = self.flowing(world.us[0], "news.busy", world.eu[0], "us.news.busy")
        _, alarms = self.flowing(world.us[0], "orders.alarm", world.eu[0], "us.orders.alarm")
        accepted = books(near, "news")["accepted"]
        publisher.flood("news.busy", [incompressible(250_000)] * 25, window=2)
        await_that("all are queued", lambda: books(near, "news")["accepted"] == accepted + 25)
        publisher.flood("orders.alarm", range(60))
        alarms.await_count(60)
        self.assertEqual(alarms.payloads(), list(range(60)))
        self.assertLess(len(busy.payloads()), 25)
        await_that("the alarms are confirmed", lambda: books(near, "orders")["waiting"] == 0)
        world.ctl_ok("--admin", near.admin_url, "--token-file", world.token_file, "link", "disable", "eu")
        await_that("the queue is dropped", lambda: books(near, "news")["waiting"] == 0)
        news = books(near, "news")
        self.assertGreater(news["lost"], 0)
        self.assertEqual(news["lost_by_result"], {"link_down": count(near, "export", "link_down")})
        self.assertEqual(row(near, "export", "news.busy")["dropped"], news["lost"] + news["uncertain"])
        self.assertEqual(row(near, "export", "orders.alarm")["dropped"], 0)

    def check_stop(self, side):
        """The only bridge of a side gets TERM while a call is open. The call ends after publications have crossed both ways."""
        world = self.begin(members=2, more="leave_time: 60s\n")
        streams = {"news.out": self.flowing(world.us[1], "news.out", world.eu[1], "us.news.out"),
                   "news.back": self.flowing(world.eu[1], "news.back", world.us[1], "eu.news.back")}
        bridge, partner = world.pairs[0][side], world.pairs[0][1 - side]
        world.us[0].await_offers(world.pairs[0][0], "eu.gate")
        with mpreg.Client(world.us[0].url) as client:
            client.begin_call("eu.gate", world.path("gate"))
            await_that("the call runs", lambda: any("job.gate" in world.executed(server) for server in world.eu))
            bridge.popen.terminate()
            await_that("the link drains", lambda: partner.get_json("/v1/links")["links"][0]["state"] == "draining")
            for topic, (publisher, subscriber) in streams.items():
                publisher.flood(topic, range(50))
                subscriber.await_count(50)
                self.assertEqual(subscriber.payloads(), list(range(50)))
            world.open_gate("gate")
            self.assertIsNone(client.next_answer().get("error"))
        self.assertEqual(bridge.stop(), 0)

    def test_publications_flow_while_the_calling_bridge_stops(self):
        self.check_stop(0)

    def test_publications_flow_while_the_serving_bridge_stops(self):
        self.check_stop(1)
