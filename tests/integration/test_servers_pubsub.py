# SPDX-License-Identifier: Apache-2.0
"""The habits of MPREG servers with topics and services. The same tests run with stand-ins, and with real servers if REFERENCE is set."""
from __future__ import annotations

import contextlib
import select
import time
import unittest
from concurrent.futures import ThreadPoolExecutor
from typing import Any

import mpreg
import pubsub
import ws
from case import SharedTest
from servers import REFERENCE, Server, ServerFederations
from world import PATIENCE_SECONDS, await_that, free_port


class ThreeServers(ServerFederations):
    def _describe(self) -> None:
        self.servers: list[Server] = []
        for name in "abc":
            self.servers.append(Server(self, name, "us", [f"of.{name}"], [server.url for server in self.servers]))

    def await_whole(self) -> None:
        for server in self.servers:
            for other in self.servers:
                server.await_offers(other, f"of.{other.name}")
        # The catalog can arrive by way of a third server, but a publication needs a direct connection.
        for server in self.servers:
            with pubsub.Subscriber(server, "whole.#") as subscriber:
                for other in self.servers:
                    def arrives(other: Server = other, subscriber: pubsub.Subscriber = subscriber) -> bool:
                        pubsub.publish(other, f"whole.{mpreg.unique()}", other.name)
                        return other.name in subscriber.payloads()
                    await_that(f"{other.name} reaches {server.name}", arrives)


class Peer(mpreg.FakeServer):
    """A member in the place of a bridge. Collects the publications and catalog updates that servers send it."""

    def __init__(self, servers: list[Server]) -> None:
        self.publications: list[dict[str, Any]] = []
        self.updates: list[dict[str, Any]] = []
        super().__init__("us", free_port())
        for server in servers:
            self.dial(server.url)
            self.await_that(f"the snapshot of {server.name}", lambda url=server.url: url in self.dialed and any(
                update["sender_id"] == url for update in self.updates))

    def _hear(self, connection: ws.Connection, message: dict[str, Any], dialed_url: str | None) -> None:
        body = message.get("payload") or {}
        if body.get("message_type") != "pubsub":
            super()._hear(connection, message, dialed_url)
        with self.changed:
            {"pubsub": self.publications, "catalog_update": self.updates}.get(body.get("message_type"), []).append(body)
            self.changed.notify_all()

    def announce(self, **delta: Any) -> None:
        for connection in self.own_connections():
            connection.send(mpreg.gossip(self.url, "us", **delta))

    def announce_only_to(self, server: Server, **delta: Any) -> None:
        """No server relays it. A relayed copy could arrive after a GOODBYE, and bring the entry back."""
        message = mpreg.gossip(self.url, "us", **delta)
        message["payload"].update(ttl=0, max_hops=0)
        self.dialed[server.url].send(message)

    def entry(self, **fields: Any) -> dict[str, Any]:
        return {"node_id": self.url, "cluster_id": "us", "advertised_at": time.time(), "ttl_seconds": 120, **fields}

    def subscribe(self, servers: list[Server], pattern: str) -> None:
        self.announce(topics=[self.entry(subscription_id=mpreg.unique(), patterns=[pattern])])
        for server in servers:
            pubsub.await_subscription(server, pattern, of=self)

    def heard(self, key: str) -> list[Any]:
        return [item for update in [*self.updates] for item in update["payload"].get(key, [])]


class ServersCase(SharedTest):
    make_world = ThreeServers

    def setUp(self) -> None:
        self.a, self.b, self.c = self.servers = self.world.servers
        self.topic = mpreg.unique()

    def keep(self, client: Any) -> Any:
        self.addCleanup(client.close)
        return client

    def subscribe(self, server: Server, *patterns: str) -> pubsub.Subscriber:
        return self.keep(pubsub.Subscriber(server, *patterns or [f"{self.topic}.#"], known_at=self.servers))

    def add_peer(self) -> Peer:
        peer = self.keep(Peer(self.servers))
        self.addCleanup(peer.say_goodbye)
        return peer


class TopicHabitsTest(ServersCase):
    def inject(self, connection: ws.Connection, payload: Any, path: list[str], budget: int, suffix: str = "") -> None:
        connection.send(pubsub.envelope(pubsub.message(self.topic + suffix, payload), "us", path, budget))

    def test_patterns_match_whole_segments(self) -> None:
        subscriber = self.subscribe(self.a, f"{self.topic}.one.*", f"{self.topic}.any.#.z", f"{self.topic}.a*")
        with pubsub.Publisher(self.a) as publisher:
            for rest in ("one", "one.x", "one.x.y", "any.z", "any.x.y.z", "any.x", "ab", "a*"):
                publisher.publish(f"{self.topic}.{rest}", rest)
        subscriber.await_payload("a*")
        self.assertEqual(subscriber.payloads(), ["one.x", "any.z", "any.x.y.z", "a*"])

    def test_a_subscription_is_advertised_and_withdrawn(self) -> None:
        peer = self.add_peer()
        for end in (pubsub.Subscriber.unsubscribe, pubsub.Subscriber.close):
            with self.subTest(end.__name__):
                subscriber = self.subscribe(self.a)
                own = subscriber.subscription_id
                entry = peer.await_that("the subscription", lambda own=own: next(
                    (entry for entry in peer.heard("topics") if entry["subscription_id"] == own), None))
                self.assertEqual((entry["node_id"], entry["patterns"], entry["ttl_seconds"]), (self.a.url, [f"{self.topic}.#"], 120))
                end(subscriber)
                peer.await_that("the removal", lambda own=own: own in peer.heard("topic_removals"))

    def test_the_snapshot_has_the_subscriptions_of_all_nodes(self) -> None:
        own = self.subscribe(self.b).subscription_id
        self.assertIn(own, [entry["subscription_id"] for entry in snapshot_of(self.a)["topics"]])

    def test_goodbye_ends_the_subscriptions_of_a_member(self) -> None:
        peer = self.keep(Peer(self.servers))
        peer.announce_only_to(self.a, topics=[peer.entry(subscription_id=mpreg.unique(), patterns=[self.topic])])
        pubsub.await_subscription(self.a, self.topic, of=peer)
        peer.say_goodbye()
        await_that("the subscription ends", lambda: all(entry["node_id"] != peer.url for entry in pubsub.subscriptions(self.a)))

    def test_each_other_server_with_a_subscriber_relays_copies(self) -> None:
        peer = self.add_peer()
        peer.subscribe(self.servers, f"{self.topic}.#")
        names = {server.url: server.name for server in self.servers}
        for server, paths in ((None, ["a"]), (self.b, ["a", "ab"]), (self.c, ["a", "ab", "abc", "ac", "acb"])):
            if server:
                self.subscribe(server)
            topic = f"{self.topic}.{len(paths)}"
            with pubsub.Publisher(self.a) as publisher:
                sent = publisher.publish(topic, "first", {"k": "v"})
                publisher.publish(topic, "last")

            def copies(payload: str, topic: str = topic) -> list[dict[str, Any]]:
                return [copy for copy in peer.publications if copy["topic"] == topic and copy["payload"]["payload"] == payload]
            peer.await_that("all copies", lambda paths=paths: min(len(copies("first")), len(copies("last"))) >= len(paths))
            self.assertEqual(sorted("".join(names[url] for url in copy["headers"]["routing_path"]) for copy in copies("first")), paths)
            for copy in copies("first"):
                self.assertEqual(copy["payload"], {**sent, "routing_path": None, "current_hop": None})
                self.assertEqual((copy["headers"]["hop_budget"], copy["headers"]["federation_path"]), (5, ["us"]))

    def test_the_direct_copies_keep_the_order_of_the_publisher(self) -> None:
        subscriber = self.subscribe(self.b)
        self.assertEqual(pubsub.flood(self.a, self.topic, range(300)), 300)
        subscriber.await_count(300)
        self.assertEqual(subscriber.payloads(), list(range(300)))

    def test_nowhere_is_cached(self) -> None:
        with pubsub.Publisher(self.a) as publisher:
            publisher.publish(f"{self.topic}.busy", "before")
            subscriber = self.subscribe(self.b)
            publisher.publish(f"{self.topic}.busy", "missed")
            publisher.publish(f"{self.topic}.new", "new")
        self.assertEqual(subscriber.await_count(1)[0]["payload"], "new")

    def test_a_route_is_cached(self) -> None:
        early = self.subscribe(self.b)
        with pubsub.Publisher(self.a) as publisher:
            publisher.publish(f"{self.topic}.busy", "before")
            # Once b has relayed the second message, it has cached its route for the first.
            publisher.publish(f"{self.topic}.other", "marker")
            early.await_payload("marker")
            late = self.subscribe(self.c, f"{self.topic}.busy", f"{self.topic}.new")
            publisher.publish(f"{self.topic}.busy", "missed")
            publisher.publish(f"{self.topic}.new", "new")
        early.await_payload("missed")
        late.await_count(2)
        self.assertEqual(late.payloads(), ["new", "new"])

    def test_the_hop_budget_decides_whether_a_server_relays(self) -> None:
        near, far = self.subscribe(self.a), self.subscribe(self.b)
        connection = self.keep(ws.connect(self.a.url))
        path = [f"ws://127.0.0.1:{free_port()}"]
        rows = {"0 with a path": (path, 0), "-1 without": ([], -1), "0 without": ([], 0), "1 with a path": (path, 1)}
        for name, (routing_path, budget) in rows.items():
            self.inject(connection, name, routing_path, budget)
        near.await_count(4)
        far.await_payload("1 with a path")
        self.assertEqual((near.payloads(), far.payloads()), (list(rows), ["0 without", "1 with a path"]))

    def test_duplicates_are_delivered(self) -> None:
        subscriber = self.subscribe(self.a)
        connection = self.keep(ws.connect(self.a.url))
        twice = pubsub.envelope(pubsub.message(self.topic, "twice"), "us", [], -1)
        connection.send(twice)
        connection.send(twice)
        self.assertEqual(*subscriber.await_count(2))

    def test_an_invalid_message_closes_the_connection(self) -> None:
        subscriber = self.subscribe(self.a)
        good = pubsub.message(self.topic, "invalid")
        rows = {f"no {key}": {other: value for other, value in good.items() if other != key}
                for key in ("topic", "payload", "timestamp", "message_id", "publisher")}
        rows.update({f"{key} is {value}": {**good, key: value} for key, value in (
            ("timestamp", "now"), ("headers", None), ("headers", []), ("publisher", 7), ("routing_path", "a"), ("current_hop", "x"))})
        for name, bad in rows.items():
            for sent in (pubsub.envelope(bad, "us", [], -1), {"role": "pubsub-publish", "u": "u", "message": bad}):
                with self.subTest(name, role=sent["role"]), contextlib.closing(ws.connect(self.a.url)) as connection:
                    connection.send(sent)
                    self.assertEqual(connection.receive_close()[0], [])
        pubsub.publish(self.a, self.topic, None)
        self.assertEqual(subscriber.await_count(1)[0]["payload"], None)

    def test_a_subscriber_that_does_not_read_blocks_the_connection_that_brings_its_messages(self) -> None:
        stuck, other = self.subscribe(self.a, f"{self.topic}.stuck"), self.subscribe(self.a, f"{self.topic}.other")
        stuck.stop_reading()
        connection = self.keep(ws.connect(self.a.url))
        connection.sock.settimeout(2 * PATIENCE_SECONDS)
        count = 256  # 64 MiB, more than the buffers on the way hold

        def send_all() -> None:
            for _ in range(count):
                self.inject(connection, "x" * 2**18, [], -1, ".stuck")
            self.inject(connection, "behind", [], -1, ".other")
        with ThreadPoolExecutor(1) as threads:
            sending = threads.submit(send_all)
            try:
                await_that("the server stops reading", lambda: not select.select([], [connection.sock], [], 1)[1])
                pubsub.publish(self.a, f"{self.topic}.other", "beside")
            finally:
                stuck.resume_reading()
            sending.result()
        other.await_count(2)
        self.assertEqual((other.payloads(), len(stuck.await_count(count))), (["beside", "behind"], count))

    def test_a_member_that_does_not_read_does_not_slow_publishers(self) -> None:
        url = f"ws://127.0.0.1:{free_port()}"
        member = self.keep(ws.connect(self.a.url))
        member.send(mpreg.status(url, "us"))
        member.send(mpreg.gossip(url, "us", topics=[{"subscription_id": self.topic, "patterns": [self.topic], "node_id": url, "cluster_id": "us"}]))
        pubsub.await_subscription(self.a, self.topic)
        self.assertEqual(pubsub.flood(self.a, self.topic, ([number, "x" * 2**18] for number in range(128))), 128)
        received = [member.receive_until(lambda sent: sent.get("role") == "fabric-message") for _ in range(128)]
        self.assertEqual([sent["payload"]["payload"]["payload"][0] for sent in received], list(range(128)))


def snapshot_of(server: Server) -> dict[str, Any]:
    with contextlib.closing(ws.connect(server.url)) as connection:
        connection.send(mpreg.status(f"ws://127.0.0.1:{free_port()}", "us"))
        return connection.receive_until(
            lambda sent: sent.get("role") == "fabric-gossip" and sent["payload"]["ttl"] == 0
            and sent["payload"]["payload"].get("functions"))["payload"]["payload"]


class FailureHabitsTest(ServersCase):
    """The habits by which the failure of a server or subscriber loses kept publications."""

    def add_server(self) -> tuple[Server, pubsub.Subscriber]:
        server = Server(self.world, mpreg.unique(), "us", [], [self.a.url], says_goodbye=True).start()
        self.addCleanup(server.end)
        await_that("it knows the cluster", lambda: server.providers("of.a"), 120)
        return server, self.keep(pubsub.Subscriber(server, self.topic, known_at=[self.a]))

    def test_a_restarted_server_lists_its_dead_subscription_with_the_old_stamp(self) -> None:
        server, subscriber = self.add_server()

        def stamps(member: Server) -> list[float]:
            return [entry["advertised_at"] for entry in pubsub.subscriptions(member) if entry["subscription_id"] == subscriber.subscription_id]
        server.kill()
        before = stamps(self.a)
        server.start()
        self.assertEqual(await_that("it lists the subscription", lambda: stamps(server), 120), before)
        self.assertEqual(stamps(self.a), before)

    def test_the_instance_id_is_a_ulid_of_the_start(self) -> None:
        before = time.time()
        server, _ = self.add_server()
        after = time.time()
        peer = self.keep(ws.connect(server.url))
        peer.send(mpreg.status(f"ws://127.0.0.1:{free_port()}", "us", mpreg.unique()))
        ulid = peer.receive_until(lambda message: message.get("role") == "server", PATIENCE_SECONDS)["server"]["instance_id"]
        milliseconds = int(ulid[:10].translate(str.maketrans("JKMNPQRSTVWXYZ", "IJKLMNOPQRSTUV")), 32)
        self.assertEqual(len(ulid), 26)
        self.assertTrue(before <= milliseconds / 1000 <= after, ulid)

    def test_a_server_that_leaves_in_order_says_goodbye(self) -> None:
        server, _ = self.add_server()
        peer = self.keep(ws.connect(server.url))
        peer.send(mpreg.status(f"ws://127.0.0.1:{free_port()}", "us", mpreg.unique()))
        peer.receive_until(lambda message: message.get("role") == "fabric-gossip", PATIENCE_SECONDS)
        server.stop()
        goodbye = peer.receive_until(lambda message: message.get("server", {}).get("what") == "GOODBYE", PATIENCE_SECONDS)
        self.assertEqual(goodbye["server"]["departing_node_url"], server.url)

    def test_a_publication_for_a_member_without_a_connection_is_acknowledged_and_dropped(self) -> None:
        absent = self.keep(Peer([]))
        peer = self.add_peer()
        peer.announce_only_to(self.a, topics=[absent.entry(subscription_id=mpreg.unique(), patterns=[self.topic])])
        pubsub.await_subscription(self.a, self.topic, of=absent)
        pubsub.publish(self.a, self.topic, "missed")
        absent.dial(self.a.url)
        self.addCleanup(absent.say_goodbye)
        await_that("a later one arrives", lambda: pubsub.publish(self.a, self.topic, "later") and absent.publications)
        self.assertEqual(absent.publications[0]["payload"]["payload"], "later")

    def test_a_fence_is_answered_although_nobody_got_the_publication(self) -> None:
        with pubsub.Client(self.a) as feed:
            feed.connection.send(pubsub.envelope(pubsub.message(self.topic, "unread"), "us", ["ws://127.0.0.1:1"], 0))
            feed.send("pubsub-unsubscribe", subscription_id=mpreg.unique())
            # After the envelope, the server takes this connection for a member's, and may gossip over it.
            answer = feed.connection.receive_until(lambda message: message["role"] != "fabric-gossip", PATIENCE_SECONDS)
            self.assertEqual(answer["role"], "pubsub-ack")
        subscriber = self.subscribe(self.a)
        pubsub.publish(self.a, self.topic, "later")
        self.assertEqual(subscriber.await_count(1)[0]["payload"], "later")


class ServiceHabitsTest(ServersCase):
    def await_names(self, server: Server, names: list[str]) -> None:
        await_that(f"{server.name} lists {names[:3]}",
                   lambda: sorted(item["name"] for item in pubsub.list_services(server, namespace=self.topic)) == names)

    def record(self, peer: Peer, name: str) -> dict[str, Any]:
        return peer.entry(name=name, namespace=self.topic, protocol="tcp", port=5432, targets=["192.0.2.7"])

    def test_a_registration_is_announced_and_removed(self) -> None:
        peer = self.add_peer()
        pubsub.register_service(self.a, "db", self.topic, tags=["t"], priority=1, weight=5)
        key = {"name": "db", "namespace": self.topic, "protocol": "tcp", "port": 5432, "node_id": self.a.url, "cluster_id": "us"}
        record = peer.await_that("the record", lambda: next((item for item in peer.heard("services") if item["namespace"] == self.topic), None))
        self.assertEqual(record, {**key, "targets": ["192.0.2.7"], "scope": "zone", "tags": ["t"], "capabilities": [], "metadata": {},
                                  "priority": 1, "weight": 5, "advertised_at": record["advertised_at"], "ttl_seconds": 120})
        self.await_names(self.b, ["db"])
        self.assertEqual([pubsub.unregister_service(server, "db", self.topic) for server in (self.b, self.a, self.a)], [False, True, False])
        peer.await_that("the removal", lambda: key in peer.heard("service_removals"))
        self.await_names(self.b, [])

    def test_the_snapshot_has_no_services(self) -> None:
        pubsub.register_service(self.a, "db", self.topic)
        self.assertFalse(snapshot_of(self.a).get("services"))

    def test_a_member_lists_services_in_pages_of_200(self) -> None:
        peer = self.add_peer()
        names = [f"db{number:03}" for number in range(201)]
        peer.announce(services=[self.record(peer, name) for name in names])
        self.await_names(self.a, names)

        def ask(**query: Any) -> dict[str, Any]:
            request = mpreg.request(peer.url, "us", pubsub.built_in(self.a, "dns_list"), [{"namespace": self.topic, **query}], target_node=self.a.url)
            peer.dialed[self.a.url].send(request)
            return peer.await_that("a page", lambda: peer.answers.get(request["payload"]["message_id"]))["result"]
        first = ask()
        second = ask(page_token=first["next_page_token"])
        self.assertEqual((len(first["items"]), len(second["items"]), second.get("next_page_token")), (200, 1, None))

    def test_a_member_removes_its_record(self) -> None:
        peer = self.add_peer()
        record = self.record(peer, "db")
        # A relayed copy could arrive after the removal, and bring the record back.
        staying = mpreg.gossip(peer.url, "us", services=[record, self.record(peer, "web")])
        staying["payload"].update(ttl=0, max_hops=0)
        peer.dialed[self.a.url].send(staying)
        self.await_names(self.a, ["db", "web"])
        peer.announce(service_removals=[{key: record[key] for key in ("cluster_id", "node_id", "namespace", "name", "protocol", "port")}])
        self.await_names(self.a, ["web"])

    def test_a_record_is_relayed_to_all_members_unless_it_may_not_travel(self) -> None:
        peer = self.add_peer()
        peer.announce_only_to(self.a, services=[self.record(peer, "stays")])
        peer.dialed[self.a.url].send(mpreg.gossip(peer.url, "us", services=[self.record(peer, "travels")]))
        self.await_names(self.b, ["travels"])
        self.await_names(self.a, ["stays", "travels"])
        peer.await_that("its own record", lambda: any(item["name"] == "travels" for item in peer.heard("services")))

    def test_goodbye_leaves_the_services(self) -> None:
        peer = self.keep(Peer(self.servers))
        peer.announce(services=[self.record(peer, "db")])
        peer.announce_only_to(self.a, functions=[mpreg.endpoint(f"{self.topic}.get", peer.url, "us", ())])
        self.await_names(self.a, ["db"])
        self.a.await_offers(peer, f"{self.topic}.get")
        peer.say_goodbye()
        await_that("its function is gone", lambda: not self.a.providers(f"{self.topic}.get"))
        self.assertEqual([item["node_id"] for item in pubsub.list_services(self.a, namespace=self.topic)], [peer.url])


class ServerAndNode(ServerFederations):
    def _describe(self) -> None:
        self.server = Server(self, "server", "us", ["of.server"])
        self.member = self.node("node", "us", free_port(), [self.server.url])

    def await_whole(self) -> None:
        self.member.await_knows("of.server")
        # A server changes to its own connection once it has dialed, and messages on the two can overtake each other.
        await_that("both have dialed", lambda: any(
            node["dialed"] and node["inbound"] for node in self.member.get_json("/v1/status")["cluster"]["nodes"]))


class ClientsTest(SharedTest):
    """pubsub.py, in both directions between a server and mpreg-node."""

    make_world = ServerAndNode

    def directions(self) -> list[tuple[Any, Any, str]]:
        return [(self.world.server, self.world.member, mpreg.unique()), (self.world.member, self.world.server, mpreg.unique())]

    def test_a_flood_arrives_in_order(self) -> None:
        for near, far, topic in self.directions():
            with self.subTest(near.name), pubsub.Subscriber(far, topic, known_at=[near]) as subscriber:
                self.assertEqual(pubsub.flood(near, topic, range(200)), 200)
                subscriber.await_count(200)
                self.assertEqual(subscriber.payloads(), list(range(200)))

    def test_a_responder_replies(self) -> None:
        for near, far, topic in self.directions():
            with self.subTest(near.name), pubsub.Responder(far, topic, answer=lambda asked: asked["payload"] + 1, known_at=[near]):
                self.assertEqual(pubsub.publish_with_reply(near, topic, 1, known_at=[far])["payload"], 2)

    def test_a_service_is_listed_until_it_is_unregistered(self) -> None:
        for near, far, namespace in self.directions():
            with self.subTest(near.name):
                pubsub.register_service(near, "db", namespace)
                listed = await_that("it is listed", lambda far=far, namespace=namespace: pubsub.list_services(far, namespace=namespace))
                self.assertEqual([(item["name"], item["node_id"]) for item in listed], [("db", near.url)])
                self.assertTrue(pubsub.unregister_service(near, "db", namespace))
                await_that("it is gone", lambda far=far, namespace=namespace: not pubsub.list_services(far, namespace=namespace))

    @unittest.skipUnless(REFERENCE, "needs the reference's client library")
    def test_the_client_of_the_reference_subscribes_publishes_and_gets_a_reply(self) -> None:
        for node, _, topic in self.directions():
            with self.subTest(node.name), pubsub.ReferenceClient(node) as responder, pubsub.ReferenceClient(node) as client:
                responder.subscribe(f"{topic}.#", responds=True)
                self.assertTrue(client.publish(f"{topic}.told", 1, {"k": "v"}))
                self.assertEqual(client.publish_with_reply(f"{topic}.asked", 2), {"success": True, "payload": 2, "error": None})
                told, asked = responder.await_count(2)
                self.assertEqual((told["headers"], asked["topic"]), ({"k": "v"}, f"{topic}.asked"))
