# SPDX-License-Identifier: Apache-2.0
"""pubsub.py - clients for topics and services. They work with mpreg-node, with the stand-in and with real servers.

A `node` is anything with a `url`, and optionally a `tls` context and MPREG's `version`. A message is the client's: topic, payload, headers and so on.
A server caches the route of a topic for 30 s, so call await_subscription() before the first publication on a topic.
"""
from __future__ import annotations

import contextlib
import json
import subprocess
import threading
import time
from collections.abc import Callable, Iterable
from typing import Any

import dialects
import mpreg
import servers
import ws
from world import PATIENCE_SECONDS, TookTooLong, await_that

Message = dict[str, Any]

# A server closes a connection after 60 s without a message from the client.
KEEPALIVE_SECONDS = 20


def message(topic: str, payload: Any, headers: dict[str, Any] | None = None, **fields: Any) -> Message:
    return {"topic": topic, "payload": payload, "timestamp": time.time(), "message_id": mpreg.unique(), "publisher": "test",
            "headers": headers or {}, **fields}


def envelope(inner: Message, cluster_id: str, routing_path: Iterable[str], hop_budget: int) -> Message:
    """A publication as one member sends it to another."""
    return {"role": "fabric-message", "payload": {
        "message_id": mpreg.unique(), "topic": inner.get("topic", "no.topic"), "message_type": "pubsub", "delivery": "broadcast",
        "timestamp": time.time(), "payload": inner,
        "headers": {"correlation_id": mpreg.unique(), "source_cluster": cluster_id, "routing_path": list(routing_path),
                    "federation_path": [cluster_id], "hop_budget": hop_budget}}}


def built_in(node: Any, name: str) -> str:
    """mpreg-node has no version, and serves the old names too."""
    return dialects.built_in(name, getattr(node, "version", "0.1"))


class Client:
    def __init__(self, node: Any) -> None:
        self.node = node
        self.connection = ws.connect(node.url, getattr(node, "tls", None))

    def __enter__(self) -> Any:
        return self

    def __exit__(self, *unused: object) -> None:
        self.close()

    def close(self) -> None:
        self.connection.close()

    def send(self, role: str, **fields: Any) -> None:
        self.connection.sock.settimeout(PATIENCE_SECONDS)
        self.connection.send({"role": role, "u": mpreg.unique(), **fields})


# ---- publishing

class Publisher(Client):
    """One connection, so its messages have an order."""

    def publish(self, topic: str, payload: Any, headers: dict[str, Any] | None = None, **fields: Any) -> Message:
        """The message, after its acknowledgement. fields replace those of the message."""
        sent = message(topic, payload, headers, **fields)
        self.send("pubsub-publish", message=sent)
        ack = self.connection.receive(PATIENCE_SECONDS)
        if not ack["success"]:
            raise AssertionError(f"the publication on {topic} failed: {ack['error']}")
        return sent

    def flood(self, topic: str, payloads: Iterable[Any], window: int = 64) -> int:
        """Publishes with up to `window` messages unacknowledged. Returns how many were acknowledged with success."""
        waiting = succeeded = 0
        for payload in payloads:
            if waiting == window:
                succeeded += self.connection.receive(PATIENCE_SECONDS)["success"]
                waiting -= 1
            self.send("pubsub-publish", message=message(topic, payload))
            waiting += 1
        return succeeded + sum(self.connection.receive(PATIENCE_SECONDS)["success"] for _ in range(waiting))


def publish(node: Any, topic: str, payload: Any, headers: dict[str, Any] | None = None, **fields: Any) -> Message:
    with Publisher(node) as publisher:
        return publisher.publish(topic, payload, headers, **fields)


def flood(node: Any, topic: str, payloads: Iterable[Any], window: int = 64) -> int:
    with Publisher(node) as publisher:
        return publisher.flood(topic, payloads, window)


def publish_with_reply(node: Any, topic: str, payload: Any, headers: dict[str, Any] | None = None,
                       seconds: float = PATIENCE_SECONDS, known_at: Iterable[Any] = ()) -> Message:
    """The first reply, or TookTooLong. known_at: nodes that must know the reply topic first; the reference's client waits for none."""
    reply_to = f"reply.{mpreg.unique()}"
    with Subscriber(node, reply_to, known_at=known_at) as subscriber:
        publish(node, topic, payload, {**(headers or {}), "reply_to": reply_to})
        return subscriber.await_count(1, seconds)[0]


# ---- subscribing

class Inbox:
    """Messages that a thread collects."""

    def __init__(self) -> None:
        self.messages: list[Message] = []
        self.ended: str | None = None  # why no more can arrive
        self.changed = threading.Condition()

    def add(self, received: Message) -> None:
        with self.changed:
            self.messages.append(received)
            self.changed.notify_all()

    def end(self, why: str) -> None:
        with self.changed:
            self.ended = why
            self.changed.notify_all()

    def payloads(self, topic: str | None = None) -> list[Any]:
        return [received["payload"] for received in [*self.messages] if topic in (None, received["topic"])]

    def await_that(self, what: str, probe: Callable[[], Any], seconds: float = PATIENCE_SECONDS) -> list[Message]:
        """All messages so far, once probe() is true."""
        with self.changed:
            self.changed.wait_for(lambda: probe() or self.ended, seconds)
            if not probe():
                raise TookTooLong(f"not received: {what}; {len(self.messages)} messages, the last: {str(self.messages[-3:])[:600]}; "
                                  f"{self.ended or 'still connected'}")
            return [*self.messages]

    def await_count(self, count: int, seconds: float = PATIENCE_SECONDS) -> list[Message]:
        return self.await_that(f"{count} messages", lambda: len(self.messages) >= count, seconds)

    def await_payload(self, payload: Any, seconds: float = PATIENCE_SECONDS) -> list[Message]:
        return self.await_that(f"the payload {payload!r:.80}", lambda: payload in self.payloads(), seconds)


class Subscriber(Client, Inbox):
    """One subscription, acknowledged when the constructor returns. known_at: nodes whose catalog must have it by then."""

    def __init__(self, node: Any, *patterns: str, known_at: Iterable[Any] = ()) -> None:
        Client.__init__(self, node)
        Inbox.__init__(self)
        self.subscription_id = mpreg.unique()
        self.stopping = threading.Event()
        self.operate("pubsub-subscribe", subscription={
            "subscription_id": self.subscription_id, "patterns": [{"pattern": pattern} for pattern in patterns],
            "subscriber": "test", "created_at": time.time(), "get_backlog": False})
        self.resume_reading()
        for other in known_at:
            await_that(f"{other.url} knows the subscription to {patterns}", lambda other=other: any(
                entry["subscription_id"] == self.subscription_id for entry in subscriptions(other)))

    def close(self) -> None:
        self.stop_reading()
        Client.close(self)

    def unsubscribe(self) -> None:
        """The connection stays open."""
        self.stop_reading()
        self.operate("pubsub-unsubscribe", subscription_id=self.subscription_id)
        self.resume_reading()

    def stop_reading(self) -> None:
        """The connection stays open, and its buffers fill."""
        self.stopping.set()
        self.reader.join()

    def resume_reading(self) -> None:
        self.stopping.clear()
        self.reader = threading.Thread(target=self.read, daemon=True)
        self.reader.start()

    def operate(self, role: str, **fields: Any) -> None:
        self.send(role, **fields)
        while (answer := self.connection.receive(PATIENCE_SECONDS))["role"] != "pubsub-ack":
            self.add(answer["message"])
        if not answer["success"]:
            raise AssertionError(f"{role} failed: {answer['error']}")

    def read(self) -> None:
        due = time.monotonic() + KEEPALIVE_SECONDS
        try:
            while not self.stopping.is_set():
                if time.monotonic() > due:
                    due = time.monotonic() + KEEPALIVE_SECONDS
                    self.send("rpc", cmds=[{"name": "r", "fun": built_in(self.node, "dns_list"), "args": [{"limit": 1}]}])
                with contextlib.suppress(ws.Silent):
                    if (received := self.connection.receive(0.05)).get("role") == "pubsub-notification":
                        self.add(received["message"])
        except (ws.Closed, OSError) as error:
            self.end(str(error))


class Responder(Subscriber):
    """Publishes answer(message) on the `reply_to` of each message that has one."""

    def __init__(self, node: Any, *patterns: str, answer: Callable[[Message], Any] = lambda asked: asked["payload"],
                 known_at: Iterable[Any] = ()) -> None:
        self.answer = answer
        super().__init__(node, *patterns, known_at=known_at)

    def add(self, received: Message) -> None:
        super().add(received)
        if reply_to := received["headers"].get("reply_to"):
            publish(self.node, reply_to, self.answer(received))


# ---- the catalog

def call(node: Any, function: str, request: dict[str, Any]) -> Any:
    with mpreg.Client(node.url, getattr(node, "tls", None)) as client:
        return client.call(built_in(node, function), request)


def all_pages(node: Any, function: str, query: dict[str, Any]) -> list[dict[str, Any]]:
    answer = call(node, function, query)
    items = answer["items"]
    while answer.get("next_page_token"):
        answer = call(node, function, {**query, "page_token": answer["next_page_token"]})
        items += answer["items"]
    return items


def subscriptions(node: Any) -> list[dict[str, Any]]:
    """Of all members, as this node knows them. Asking leaves the route cache as it is."""
    return all_pages(node, "catalog_query", {"entry_type": "topics"})


def await_subscription(node: Any, pattern: str, of: Any = None) -> dict[str, Any]:
    """The entry, once the node knows a subscription with exactly this pattern. of: the member that must have it."""
    return await_that(f"{node.url} knows a subscription to {pattern}", lambda: next(
        (entry for entry in subscriptions(node) if pattern in entry["patterns"] and (of is None or entry["node_id"] == of.url)), None))


def register_service(node: Any, name: str, namespace: str, port: int = 5432, protocol: str = "tcp",
                     targets: Iterable[str] = ("192.0.2.7",), **fields: Any) -> dict[str, Any]:
    """fields: tags, capabilities, metadata, priority, weight, scope, ttl_seconds."""
    return call(node, "dns_register", {"name": name, "namespace": namespace, "protocol": protocol, "port": port,
                                       "targets": list(targets), **fields})


def unregister_service(node: Any, name: str, namespace: str, port: int = 5432, protocol: str = "tcp") -> bool:
    return call(node, "dns_unregister", {"name": name, "namespace": namespace, "protocol": protocol, "port": port})["removed"]


def list_services(node: Any, **filters: Any) -> list[dict[str, Any]]:
    return all_pages(node, "dns_list", filters)


# ---- the reference's client library; only with REFERENCE

class ReferenceClient(Inbox):
    """One connection of the reference's own client, in tests/reference/real_client.py. Collects what its subscriptions receive."""

    def __init__(self, node: Any) -> None:
        super().__init__()
        self.results = Inbox()
        command, environment = servers.reference_script("real_client.py")
        self.popen = subprocess.Popen([*command, node.url], env=environment, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        self.reader = threading.Thread(target=self.read, daemon=True)
        self.reader.start()

    def __enter__(self) -> Any:
        return self

    def __exit__(self, *unused: object) -> None:
        self.close()

    def close(self) -> None:
        self.popen.kill()
        self.reader.join()
        self.popen.communicate()

    def read(self) -> None:
        for line in map(json.loads, self.popen.stdout):
            if "result" in line:
                self.results.add(line)
            else:
                self.add(line)
        for inbox in (self, self.results):
            inbox.end("real_client.py ended")

    def ask(self, operation: str, **arguments: Any) -> Any:
        count = len(self.results.messages) + 1
        print(json.dumps({"operation": operation, **arguments}), file=self.popen.stdin, flush=True)
        return self.results.await_count(count, 2 * PATIENCE_SECONDS)[-1]["result"]

    def subscribe(self, *patterns: str, responds: bool = False) -> str:
        """The subscription's id. responds: it sends each payload back to the message's `reply_to`."""
        return self.ask("subscribe", patterns=patterns, responds=responds)

    def publish(self, topic: str, payload: Any, headers: dict[str, Any] | None = None) -> bool:
        return self.ask("publish", topic=topic, payload=payload, headers=headers)

    def publish_with_reply(self, topic: str, payload: Any, headers: dict[str, Any] | None = None,
                           seconds: float = PATIENCE_SECONDS) -> dict[str, Any]:
        """success, payload and error."""
        return self.ask("publish_with_reply", topic=topic, payload=payload, headers=headers, seconds=seconds)
