# SPDX-License-Identifier: Apache-2.0
"""serial_topics.py - topics in serial_server.py, with the habits of the reference's server.

It relays each publication to all other nodes with subscribers, drops no duplicate, and caches the routes of topics.
It writes to subscribers on the thread that read the message, so a subscriber that does not read blocks that connection.
test_servers_pubsub.py holds it and the real server to the same behaviour.
"""
from __future__ import annotations

import time
from typing import TYPE_CHECKING, Any

import ws

if TYPE_CHECKING:
    from serial_server import Server

HOP_BUDGET = 5
TTL_SECONDS = 120.0


class InvalidMessage(Exception):
    """The server closes the connection that brought it."""


def require(value: Any, **types: type | tuple[type, ...]) -> None:
    if not isinstance(value, dict) or not all(key in value and isinstance(value[key], kind) for key, kind in types.items()):
        raise InvalidMessage(f"expected an object with {', '.join(types)}")


def check_message(message: Any) -> dict[str, Any]:
    """The message with its defaults, and without unknown keys."""
    require(message, topic=str, payload=object, timestamp=(int, float), message_id=str, publisher=str)
    whole = {key: message[key] for key in ("topic", "payload", "timestamp", "message_id", "publisher")}
    whole.update(headers=message.get("headers", {}), routing_path=message.get("routing_path"), current_hop=message.get("current_hop"))
    require(whole, headers=dict, routing_path=(list, type(None)), current_hop=(int, type(None)))
    return whole


def matches(pattern: list[str], topic: list[str]) -> bool:
    if pattern[:1] == ["#"]:
        return any(matches(pattern[1:], topic[skipped:]) for skipped in range(len(topic) + 1))
    if not pattern or not topic:
        return pattern == topic
    return pattern[0] in ("*", topic[0]) and matches(pattern[1:], topic[1:])


def covers(entry: dict[str, Any], topic: str) -> bool:
    return any(matches(pattern.split("."), topic.split(".")) for pattern in entry["patterns"])


class Topics:
    def __init__(self, server: Server) -> None:
        self.server = server
        self.catalog: dict[str, dict[str, Any]] = {}                       # subscription id -> entry, of any node
        self.local: dict[str, tuple[ws.Connection, dict[str, Any]]] = {}   # subscription id -> its client, its entry
        self.routes: dict[tuple[str, int], tuple[set[str], float]] = {}    # topic, hop budget -> URLs, expiry

    # ---- catalog

    def entries(self) -> list[dict[str, Any]]:
        return [entry for entry in [*self.catalog.values()] if entry["advertised_at"] + entry["ttl_seconds"] > time.time()]

    def believe(self, delta: dict[str, Any]) -> None:
        for subscription_id in delta.get("topic_removals", []):
            self.catalog.pop(subscription_id, None)
        for given in delta.get("topics", []):
            entry = {"patterns": [], "scope": "zone", "tags": [], "advertised_at": time.time(), "ttl_seconds": 30.0, **given}
            if (entry.get("cluster_id") == self.server.cluster_id
                    and entry["advertised_at"] >= self.catalog.get(entry["subscription_id"], entry)["advertised_at"]):
                self.catalog[entry["subscription_id"]] = entry

    def forget(self, url: str) -> None:
        self.believe({"topic_removals": [entry["subscription_id"] for entry in self.entries() if entry["node_id"] == url]})

    def refresh(self) -> None:
        if entries := [{**entry, "advertised_at": time.time()} for _, entry in [*self.local.values()]]:
            self.server.announce(topics=entries)

    # ---- clients

    def hear_client(self, connection: ws.Connection, request: dict[str, Any]) -> None:
        require(request, u=str)
        success = True
        if request["role"] == "pubsub-publish":
            self.deliver(check_message(request.get("message")), {})
        elif request["role"] == "pubsub-subscribe":
            self.subscribe(connection, request.get("subscription"))
        else:
            require(request, subscription_id=str)
            success = self.unsubscribe(request["subscription_id"])
        self.server.send(connection, {"role": "pubsub-ack", "operation_id": request["u"], "success": success, "error": None,
                                      "u": f"ack_{request['u']}"})

    def subscribe(self, connection: ws.Connection, subscription: Any) -> None:
        require(subscription, subscription_id=str, patterns=list, subscriber=str, created_at=(int, float))
        for pattern in subscription["patterns"]:
            require(pattern, pattern=str)
        entry = {"subscription_id": subscription["subscription_id"], "node_id": self.server.url, "cluster_id": self.server.cluster_id,
                 "patterns": [pattern["pattern"] for pattern in subscription["patterns"]], "scope": "zone", "tags": [],
                 "advertised_at": time.time(), "ttl_seconds": TTL_SECONDS}
        self.local[entry["subscription_id"]] = connection, entry
        self.server.announce(topics=[entry])

    def unsubscribe(self, subscription_id: str) -> bool:
        known = self.local.pop(subscription_id, None) is not None
        if known:
            self.server.announce(topic_removals=[subscription_id])
        return known

    def drop_client(self, connection: ws.Connection) -> None:
        for subscription_id, (client, _) in [*self.local.items()]:
            if client is connection:
                self.unsubscribe(subscription_id)

    # ---- publications

    def hear_peer(self, envelope: dict[str, Any], sender: str | None) -> None:
        self.deliver(check_message(envelope.get("payload")), envelope.get("headers") or {}, sender)

    def deliver(self, message: dict[str, Any], headers: dict[str, Any], sender: str | None = None) -> None:
        for subscription_id, (client, entry) in [*self.local.items()]:
            if covers(entry, message["topic"]) and self.server.commands.may_publish(message["topic"]):
                try:
                    client.send({"role": "pubsub-notification", "message": message, "subscription_id": subscription_id,
                                 "u": f"notification_{message['message_id']}_{subscription_id}"})
                except OSError:
                    self.drop_client(client)
        self.relay(message, headers, sender)

    def relay(self, message: dict[str, Any], headers: dict[str, Any], sender: str | None) -> None:
        server = self.server
        path = headers.get("routing_path", [])
        budget = HOP_BUDGET if headers.get("hop_budget") is None else min(headers["hop_budget"], HOP_BUDGET)
        if server.url in path or len(path) > budget:
            return
        clusters = headers.get("federation_path", [])
        envelope = {"role": "fabric-message", "payload": {
            "message_id": message["message_id"], "topic": message["topic"], "message_type": "pubsub", "delivery": "broadcast",
            "timestamp": message["timestamp"], "payload": message,
            "headers": {"correlation_id": headers.get("correlation_id") or message["message_id"],
                        "source_cluster": headers.get("source_cluster") or server.cluster_id, "target_cluster": None,
                        "routing_path": [*path, server.url],
                        "federation_path": clusters if clusters[-1:] == [server.cluster_id] else [*clusters, server.cluster_id],
                        "hop_budget": budget, "priority": "normal", "metadata": headers.get("metadata", {})}}}
        for url in sorted(self.route(message["topic"], budget) - {server.url, sender, *path}):
            server.post(url, envelope)

    def route(self, topic: str, budget: int) -> set[str]:
        urls, expiry = self.routes.get((topic, budget), (set(), 0))
        if time.monotonic() >= expiry:
            urls = {entry["node_id"] for entry in self.entries() if covers(entry, topic)}
            self.routes[topic, budget] = urls, time.monotonic() + self.server.config["route_seconds"]
        return urls
