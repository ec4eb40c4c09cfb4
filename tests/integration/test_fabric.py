# SPDX-License-Identifier: Apache-2.0
"""Topics, services and forwarded calls between real nodes, and where they end: at a bridge and at a strict node."""
from __future__ import annotations

import json
import time
import urllib.request
from concurrent.futures import ThreadPoolExecutor
from typing import Any

import mpreg
import ws
from case import SharedTest
from world import (
    PATIENCE_SECONDS,
    Federations,
    Member,
    TwoFederations,
    await_that,
    free_port,
)

SERVICE = {"name": "db", "namespace": "shop", "protocol": "tcp", "port": 5432, "targets": ["127.0.0.1"]}


def bridging(*allowed: str, transit: bool = False) -> str:
    return f"federation: {{mode: bridging, allowed_foreign_cluster_ids: [{', '.join(allowed)}], transit: {str(transit).lower()}}}\n"


def patterns_known(node: Member) -> set[str]:
    return {pattern for item in node.call("catalog_query", entry_type="topics")["items"] for pattern in item["patterns"]}


def next_payload(connection: ws.Connection) -> Any:
    return connection.receive()["message"]["payload"]


class FabricCase(SharedTest):
    def operate(self, node: Member, role: str, **members: Any) -> ws.Connection:
        connection = ws.connect(node.url)
        self.addCleanup(connection.abort)
        connection.send({"role": role, "u": "u", **members})
        acknowledgement = connection.receive()
        self.assertTrue(acknowledgement["success"], acknowledgement)
        return connection

    def subscribe(self, node: Member, pattern: str, known_at: Member | None = None) -> ws.Connection:
        connection = self.operate(node, "pubsub-subscribe", subscription={
            "subscription_id": mpreg.unique(), "patterns": [{"pattern": pattern}], "subscriber": "test", "created_at": time.time()})
        if known_at is not None:
            await_that(f"{known_at.name} knows of {pattern}", lambda: pattern in patterns_known(known_at))
        return connection

    def publish(self, node: Member, topic: str, payload: Any) -> None:
        self.operate(node, "pubsub-publish", message={
            "topic": topic, "payload": payload, "timestamp": time.time(), "message_id": mpreg.unique(), "publisher": "test"})

    def assert_got_nothing(self, node: Member, subscriber: ws.Connection, topic: str) -> None:
        self.publish(node, topic, "the first")
        self.assertEqual(next_payload(subscriber), "the first")


class Chain(Federations):
    """a - b - c as direct peers. `wary` is a cluster beside b without transit."""

    def _describe(self) -> None:
        self.b = self.node("b", "b", free_port(), [], [("math.square", "")], more=bridging("a", "c", "wary"))
        self.a = self.node("a", "a", free_port(), [self.b.url], [("math.add", "")], more=bridging("b", transit=True) + """
discovery:
  summary_resolver: true
  tenants: true
  rate_limit: {requests: 1000000}
  policy: {enabled: true, rules: [{namespace: hr, visibility_tenants: [payroll]}, {namespace: vault, owners: [a]}]}
""")
        self.c = self.node("c", "c", free_port(), [self.b.url], [("vault.open", ""), ("hr.salary", ""), ("text.upper", "")],
                           more=bridging("b", transit=True) + "discovery: {summary_export: {enabled: true, interval: 100ms, namespaces: text}}")
        self.wary = self.node("wary", "wary", free_port(), [self.b.url], more=bridging("b"))

    def await_whole(self) -> None:
        self.a.await_knows("text.upper", "math.square")
        self.c.await_knows("math.add")
        self.wary.await_knows("math.square")


class ChainTest(FabricCase):
    make_world = Chain

    def test_calls_reach_a_neighbour_and_the_cluster_behind_it(self) -> None:
        self.assertEqual(self.world.a.call("math.square", 3), 9)
        self.assertEqual(self.world.a.call("text.upper", "far"), "FAR")
        self.assertEqual(self.world.c.call("math.add", 1, 2), 3)
        self.assertEqual(self.world.b.metric("mpreg_node_forwards_total", result="sent"), 2)

    def test_without_transit_only_the_neighbour_is_known(self) -> None:
        self.assertEqual(self.world.wary.call("math.square", 4), 16)
        await_that("wary leaves something out", lambda: self.world.wary.metric("mpreg_isolation_rejects_total", reason="foreign_entry"))
        self.assertFalse(self.world.wary.knows("text.upper"))

    def test_messages_are_relayed_in_order(self) -> None:
        subscriber = self.subscribe(self.world.c, "news.#", known_at=self.world.a)
        for number in range(5):
            self.publish(self.world.a, "news.today", number)
        self.assertEqual([next_payload(subscriber) for _ in range(5)], list(range(5)))

    def test_a_resolver_collects_summaries_of_a_distant_cluster(self) -> None:
        items = await_that("a has summaries", lambda: self.world.a.call("summary_query", scope="global")["items"])
        self.assertEqual([(item["service_id"], item["source_cluster"]) for item in items], [("text.upper", "c")])

    def test_the_configured_policy_hides_and_rejects(self) -> None:
        a = self.world.a
        await_that("payroll sees hr", lambda: a.call("rpc_list", namespace="hr", viewer_tenant_id="payroll")["items"])
        await_that("a rejects vault", lambda: a.metric("mpreg_rejects_total", reason="policy_rejected"))
        self.assertFalse({"hr.salary", "vault.open"} & a.functions())


class Ring(Federations):
    """a reaches c through b and through d."""

    def _describe(self) -> None:
        self.between = [self.node(name, name, free_port(), [], more=bridging("a", "c")) for name in "bd"]
        seeds, more = [node.url for node in self.between], bridging("b", "d", transit=True)
        self.a = self.node("a", "a", free_port(), seeds, more=more)
        self.c = self.node("c", "c", free_port(), seeds, [("gate.pass", "")], more=more)

    def await_whole(self) -> None:
        for node in (self.a, self.c):
            node.await_connected(self.between)
        for node in (self.a, *self.between):
            node.await_knows("gate.pass")


class RingTest(SharedTest):
    make_world = Ring

    def test_an_answer_returns_by_the_other_path(self) -> None:
        world = self.world
        with ThreadPoolExecutor() as pool:
            call = pool.submit(world.a.call, "gate.pass", world.path("gate"), "around")
            await_that("c runs the call", lambda: world.executed_calls(world.c))
            other, forwarder = sorted(world.between, key=lambda node: node.metric("mpreg_node_forwards_total", result="sent"))
            forwarder.kill()
            for node in (world.a, world.c):
                node.await_fact("peer.down", peer=forwarder.url)
            world.open_gate("gate")
            self.assertEqual(call.result(), "around")
        self.assertEqual(other.metric("mpreg_node_answers_rerouted_total"), 1)


class Exporter(Federations):
    def _describe(self) -> None:
        self.monitor = f"127.0.0.1:{free_port()}"
        self.exporter = self.node("exporter", "us", free_port(), [], [("math.add", "")], more=f"""
monitoring: {{listen: "{self.monitor}"}}
discovery: {{summary_export: {{enabled: true, interval: 100ms, hold_down: 10m, namespaces: math}}}}
""")

    def await_whole(self) -> None:
        self.exporter.await_knows("math.add")


class ExportTest(SharedTest):
    make_world = Exporter

    def page(self, name: str, key: str) -> Any:
        with urllib.request.urlopen(f"http://{self.world.monitor}/discovery/{name}", timeout=PATIENCE_SECONDS) as answer:
            return json.load(answer)[key]

    def status(self) -> Any:
        return self.page("summary", "summary_export")

    def test_the_monitor_shows_exports_and_changes_that_are_held_down(self) -> None:
        await_that("an export", lambda: self.status()["summaries_exported"])
        self.assertEqual(self.status()["hold_downs_total"], 0)
        self.assertIn("summary_export_lag_seconds", self.page("lag", "lag"))
        self.world.node("second", "us", free_port(), [self.world.exporter.url], [("math.square", "")]).start()
        await_that("a change is held down", lambda: self.status()["hold_downs_total"])
        self.assertEqual([(item["namespace"], item["last_export_count"]) for item in self.status()["per_namespace"]], [("math", 1)])


class Guest(TwoFederations):
    """One more node of us admits the cluster `guest`. The other nodes and the bridge stay strict."""

    def _describe(self) -> None:
        super()._describe()
        self.door = self.node("door", "us", free_port(), [self.us_node_1.url], more=bridging("guest"))
        self.guest = self.node("guest", "guest", free_port(), [self.door.url], more=bridging("us"))

    def await_whole(self) -> None:
        super().await_whole()
        self.door.await_connected((self.us_node_1, self.us_node_2, self.us_bridge))
        self.guest.await_knows("vault.open", "eu.text.upper")


class BorderTest(FabricCase):
    make_world = Guest

    def test_a_topic_stays_in_its_federation(self) -> None:
        world = self.world
        far = self.subscribe(world.eu_node_1, "orders.#", known_at=world.eu_node_2)
        near = self.subscribe(world.us_node_2, "orders.*", known_at=world.us_node_1)
        self.publish(world.us_node_1, "orders.new", {"id": 7})
        self.assertEqual(next_payload(near), {"id": 7})
        self.assertEqual(next_payload(self.subscribe(world.us_node_2, "orders.new")), {"id": 7})
        self.assertEqual(world.us_node_1.call("eu.text.reverse", "ab"), "ba")
        self.assertNotIn("orders.#", patterns_known(world.us_node_1))
        self.assert_got_nothing(world.eu_node_1, far, "orders.own")

    def test_a_service_is_seen_and_watched_in_its_federation_only(self) -> None:
        world = self.world
        watcher = self.subscribe(world.us_node_2, world.us_node_2.call("catalog_watch", namespace="shop")["topic"])
        world.us_node_1.call("dns_register", SERVICE)
        self.assertEqual([service["name"] for service in next_payload(watcher)["delta"]["services"]], ["db"])
        self.assertEqual(len(world.us_node_2.call("dns_list")["items"]), 1)
        self.assertEqual(world.us_node_1.call("eu.text.reverse", "ab"), "ba")
        self.assertEqual(world.eu_node_1.call("dns_list")["items"], [])
        world.us_node_1.call("dns_unregister", SERVICE)
        self.assertEqual(next_payload(watcher)["counts"]["services_removed"], 1)

    def test_a_guest_reaches_neither_a_strict_node_nor_a_bridge(self) -> None:
        world = self.world
        for function, node in (("vault.open", world.us_node_2), ("eu.text.upper", world.eu_node_1)):
            with self.subTest(function):
                self.assertEqual(world.guest.call(function, "guest")["error_type"], "IsolationError")
                self.assertNotIn("guest", str(world.executed_calls(node)))

    def test_a_message_of_a_guest_ends_at_a_strict_node(self) -> None:
        world = self.world
        subscriber = self.subscribe(world.us_node_1, "private", known_at=world.guest)
        self.publish(world.guest, "private", "from outside")
        world.us_node_1.await_fact("pubsub.refused", cluster="guest")
        self.assert_got_nothing(world.us_node_1, subscriber, "private")

    def test_a_node_forwards_a_call_for_another_and_a_bridge_does_not(self) -> None:
        world = self.world
        url = f"ws://127.0.0.1:{free_port()}"
        for member, function, target, served in ((world.us_node_1, "eu.text.upper", world.us_bridge, True),
                                                 (world.us_bridge, "vault.open", world.us_node_2, False),
                                                 (world.us_bridge, "eu.text.upper", world.us_node_2, False)):
            with self.subTest(by=member.name, function=function):
                connection = ws.connect(member.url)
                self.addCleanup(connection.abort)
                connection.send(mpreg.status(url, "us"))
                connection.send(mpreg.request(url, "us", function, ["x"], target_node=target.url, request_id="q"))
                answer = connection.receive_until(mpreg.is_response_to("q"))["payload"]["payload"]
                self.assertEqual(answer["success"], served, answer)
