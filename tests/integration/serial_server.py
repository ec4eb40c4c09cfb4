# SPDX-License-Identifier: Apache-2.0
"""serial_server.py CONFIG - a stand-in for the reference's server, with the habits that a bridge must cope with.

It finishes each call before it reads on, caches routes and "not found", takes the provider with the fewest clients, sends
its whole catalog in one message, and calls only on connections that it opened (docs/internals/cluster-protocol.md).
As version 0.3 it puts bare names into a namespace, matches them by their last part, and closes a member's connection at an
exception that it does not expect. It can be drained, and have a namespace policy. HabitsTest in test_servers_bridged.py holds it and the real server to the same behaviour.
serial_commands.py, serial_topics.py and serial_services.py have its built-in commands, topics and services.
"""
import contextlib
import json
import operator
import os
import queue
import re
import signal
import socket
import sys
import threading
import time

import dialects
import mpreg
import serial_commands
import serial_services
import serial_topics
import server_functions
import ws

CALL_SECONDS = 30
STATUS_SECONDS = 5
REFRESH_SECONDS = 60
READ_AHEAD = 16
DIALED_MESSAGE_MAX = 2**20
UPDATE_ID_SECONDS = 300
SNAPSHOT_ID = "catalog-rev:"
# From 0.3 on, a server answers a member only after these.
EXPECTED_EXCEPTIONS = (OSError, ValueError, TypeError, KeyError, RuntimeError)
COMPARISONS = {"": operator.eq, "==": operator.eq, ">=": operator.ge, "<=": operator.le, ">": operator.gt, "<": operator.lt}


class Refusal(Exception):
    """The arguments are a cause of dialects.ERRORS, and the details."""


def spawn(function, *arguments):
    threading.Thread(target=function, args=arguments, daemon=True).start()


def make_ulid():
    """The time in milliseconds and 80 random bits, in Crockford's base 32."""
    number = int(time.time() * 1000) << 80 | int.from_bytes(os.urandom(10), "big")
    return "".join("0123456789ABCDEFGHJKMNPQRSTVWXYZ"[number >> shift & 31] for shift in range(125, -1, -5))


def key_of(entry):
    return entry["node_id"], entry["identity"]["name"], entry["identity"]["version"], frozenset(entry["resources"])


def satisfies(version, constraint):
    def parse(text):
        return [*map(int, text.split(".")), 0, 0][:3]
    return all(COMPARISONS[sign](parse(version), parse(bound)) for sign, bound in re.findall(r"([<>=]*) *([\d.]+)", constraint or ""))


class Server:
    def __init__(self, config):
        self.config = config
        self.host = config.get("host", "127.0.0.1")
        self.url = f"ws://{self.host}:{config['port']}"
        self.cluster_id = config["cluster_id"]
        self.version = dialects.VERSION
        self.namespace = config.get("namespace") or dialects.NAMESPACE
        self.functions = [{**function, "written": function["name"], "name": dialects.registered(function["name"], self.version, self.namespace)}
                          for function in config["functions"]]
        self.instance_id = make_ulid()
        self.catalog = {}      # key_of() -> endpoint of another node
        self.ids = {function["name"]: function["name"] for function in self.functions}
        self.applied = {}      # update id -> its sent_at
        self.nodes = {}        # URL -> descriptor
        self.statuses = {}     # URL -> STATUS, while it is connected
        self.dialed = {}       # URL -> connection
        self.inbound = {}      # URL -> its newest connection
        self.accepted = set()
        self.routes = {}       # what was asked -> (URL or None, expiry)
        self.waiting = {}      # request id -> queue for the answer
        self.outboxes = {}     # URL -> queue of publications and announcements
        self.held = []         # the names of functions in snapshots that wait for `released`
        self.released = threading.Event()
        self.is_drained = False
        self.topics = serial_topics.Topics(self)
        self.services = serial_services.Services(self)
        self.commands = serial_commands.Commands(self)

    def run(self):
        ws.Listener(self.config["port"], self.accept, self.host)
        if self.config.get("says_goodbye"):
            signal.signal(signal.SIGTERM, lambda *_: spawn(self.leave))
        for number in (signal.SIGUSR1, signal.SIGUSR2):
            signal.signal(number, lambda number, _: setattr(self, "is_drained", number == signal.SIGUSR1))
        due = 0
        refresh_due = time.monotonic() + REFRESH_SECONDS
        while True:
            for url in {*self.config["seeds"], *self.nodes} - {self.url, *self.dialed}:
                with contextlib.suppress(OSError, ws.Closed, ws.Silent):
                    connection = ws.connect(url, seconds=self.config.get("dial_seconds", ws.WAIT_SECONDS))
                    connection.send(self.status())
                    connection.send(self.snapshot())
                    self.dialed[url] = connection
                    spawn(self.serve, connection, url)
            if time.monotonic() > due:
                due = time.monotonic() + STATUS_SECONDS
                for connection in [*self.dialed.values()]:
                    self.send(connection, self.status())
                    self.send(connection, mpreg.gossip(self.url, self.cluster_id, functions=self.own(), nodes=[self.descriptor()]))
            if time.monotonic() > refresh_due:
                refresh_due += REFRESH_SECONDS
                for connection in [*self.dialed.values()]:
                    self.send(connection, mpreg.gossip(self.url, self.cluster_id, functions=self.built_in()))
                self.topics.refresh()
                self.services.refresh()
            time.sleep(0.2)

    def leave(self):
        for connection in {**self.inbound, **self.dialed}.values():
            self.send(connection, mpreg.goodbye(self.url, self.cluster_id, self.instance_id))
        os._exit(0)

    # ---- catalog

    def status(self):
        return mpreg.status(self.url, self.cluster_id, self.instance_id, active_clients=len(self.accepted), metrics={"route_metrics": {}},
                            funs=sorted({*self.commands.resources, *(function["name"] for function in self.functions)}),
                            advertised_urls=self.advertised_urls())

    def advertised_urls(self):
        return self.config["advertised_urls"] or [self.url]

    def descriptor(self):
        """The URLs for clients are listed as internal endpoints too."""
        descriptor = {**mpreg.describe_node(self.url, self.cluster_id), "resources": self.config.get("resources", [])}
        for url in self.config["advertised_urls"]:
            descriptor["transport_endpoints"].append({**mpreg.describe_node(url, "")["transport_endpoints"][0], "protocol": url.split(":")[0]})
        return descriptor

    def live_nodes(self):
        """An expired descriptor is still dialed and counted in votes, but is in no map or snapshot."""
        return [node for node in [*self.nodes.values()] if node["advertised_at"] + node["ttl_seconds"] > time.time()]

    def own(self):
        """Only a function with the tag `described` has a spec."""
        entries = [{**mpreg.endpoint(function["name"], self.url, self.cluster_id, function.get("tags", ()), function["version"]),
                    "resources": function["resources"]} for function in self.functions]
        for entry in entries:
            if "described" in entry["tags"]:
                summary = serial_commands.describe(entry["identity"])[0]
                entry.update(rpc_summary=summary, spec_digest=summary["spec_digest"])
        return entries

    def built_in(self):
        return [{**mpreg.endpoint(name, self.url, self.cluster_id, ()), "resources": resources} for name, resources in self.commands.resources.items()]

    def endpoints(self):
        return [entry for entry in (*self.own(), *self.built_in(), *self.catalog.values()) if entry["advertised_at"] + entry["ttl_seconds"] > time.time()]

    def snapshot(self):
        message = mpreg.gossip(self.url, self.cluster_id, functions=self.endpoints(), nodes=[self.descriptor(), *self.live_nodes()],
                               topics=self.topics.entries())
        message["payload"]["ttl"] = 0
        if self.version != "0.1":
            message["payload"]["payload"]["update_id"] = f"{SNAPSHOT_ID}{self.cluster_id}:{len(self.catalog)}"
        return message

    def is_new(self, delta):
        """From 0.3 on, an update needs an id of its own. Unlike a real server, this one takes each snapshot, so that no test depends on luck."""
        update_id, sent_at = delta.get("update_id"), delta.get("sent_at", time.time())
        if self.version == "0.1" or (update_id or "").startswith(SNAPSHOT_ID):
            return True
        if not update_id or sent_at < self.applied.get(update_id, 0) + UPDATE_ID_SECONDS:
            return False
        self.applied[update_id] = sent_at
        return True

    def believe(self, delta):
        for key in delta.get("function_removals", []):
            self.catalog.pop(key_of(key), None)
        for key in delta.get("node_removals", []):
            self.nodes.pop(key["node_id"], None)
        for entry in delta.get("functions", []):
            name, function_id = entry["identity"]["name"], entry["identity"]["function_id"]
            if (entry["cluster_id"] == self.cluster_id and entry["node_id"] != self.url
                    and self.ids.setdefault(name, function_id) == function_id
                    and entry["advertised_at"] >= self.catalog.get(key_of(entry), entry)["advertised_at"]):
                self.catalog[key_of(entry)] = entry
        self.nodes.update({node["node_id"]: node for node in delta.get("nodes", []) if node["node_id"] != self.url
                           and node["advertised_at"] + node["ttl_seconds"] >= delta.get("sent_at", time.time())})
        self.topics.believe(delta)
        self.services.believe(delta)

    def announce(self, **delta):
        self.believe(delta)
        for url in {*self.dialed, *self.inbound}:
            self.post(url, mpreg.gossip(self.url, self.cluster_id, **delta))

    def load(self, url):
        if url == self.url:
            return len(self.accepted)
        status = self.statuses.get(url)
        if status is None:
            return 1000
        is_old = time.time() - status.get("timestamp", time.time()) > 3 * STATUS_SECONDS
        return status["active_clients"] + 1000 * (status["status"] != "ok") + 500 * is_old

    def provides(self, entry, command):
        identity = entry["identity"]
        return (dialects.is_match(command["fun"], identity["name"], self.version) and command.get("function_id") in (None, identity["function_id"])
                and set(command.get("locs", ())) <= set(entry["resources"]) and satisfies(identity["version"], command.get("version_constraint")))

    def route(self, command):
        key = command["fun"], command.get("function_id"), frozenset(command.get("locs", ())), command.get("version_constraint")
        url, expiry = self.routes.get(key, (None, 0))
        if time.monotonic() >= expiry:
            url = min(sorted(entry["node_id"] for entry in self.endpoints() if self.provides(entry, command)), key=self.load, default=None)
            self.routes[key] = url, time.monotonic() + self.config["route_seconds"]
        return url

    # ---- connections

    def send(self, connection, message):
        """A message for a closed connection is lost, and shows that it is closed."""
        try:
            if connection is not None:
                connection.send(message)
        except OSError:
            for url, known in [*self.dialed.items()]:
                if known is connection:
                    self.dialed.pop(url, None)

    def answer(self, connection, request, value=None, refusal=None):
        answer = {"u": request.get("u"), "r": value, "error": refusal and dialects.make_error(*refusal.args, self.version)}
        if self.version != "0.1":
            trace = request.get("traceparent")
            answer.update(headers={"traceparent": trace} if trace else {}, traceparent=trace, tracestate=None)
        self.send(connection, answer)

    def post(self, url, message):
        """Never blocks: messages for a peer that does not read are queued without a limit."""
        def drain(outbox):
            while True:
                self.send(*outbox.get())
        new = queue.Queue()
        if self.outboxes.setdefault(url, new) is new:
            spawn(drain, new)
        self.outboxes[url].put((self.dialed.get(url) or self.inbound.get(url), message))

    def accept(self, connection):
        self.accepted.add(connection)
        self.serve(connection, None)
        self.accepted.discard(connection)

    def read_ahead(self, connection, dialed, messages):
        """Pings are answered during a call, until the queue is full."""
        with contextlib.suppress(OSError, ws.Closed, ws.Silent):
            while True:
                message = connection.receive(60)
                if dialed and len(json.dumps(message, separators=",:")) > DIALED_MESSAGE_MAX:
                    break
                messages.put(message)
        messages.put(None)

    def serve(self, connection, dialed):
        messages = queue.Queue(READ_AHEAD)
        spawn(self.read_ahead, connection, dialed, messages)
        with contextlib.suppress(serial_topics.InvalidMessage):
            for message in iter(messages.get, None):
                self.hear(connection, message, dialed)
        self.topics.drop_client(connection)
        connection.close()
        for table in (self.dialed, self.inbound):
            for url, known in [*table.items()]:
                if known is connection:
                    table.pop(url, None)
                    self.statuses.pop(url, None)

    def hear(self, connection, message, dialed):
        role = message.get("role")
        if role == "server":
            self.hear_peer(connection, message, dialed)
        elif self.is_drained and role not in (None, "fabric-gossip"):
            self.answer(None if dialed else connection, {"u": message.get("u", "drain")}, refusal=Refusal("drained", "node_draining"))
        elif role == "fabric-gossip" and dialed and self.config["holds_snapshots"]:
            self.hear_gossip_late(message)
        elif role == "fabric-gossip":
            self.hear_gossip(message)
        elif role == "fabric-message" and message["payload"].get("message_type") == "pubsub":
            sender = dialed or next((url for url, known in [*self.inbound.items()] if known is connection), None)
            self.topics.hear_peer(message["payload"], sender)
        elif role == "fabric-message":
            self.hear_call(message["payload"])
        elif role == "rpc":
            self.hear_client(connection, message)
        elif role in ("pubsub-publish", "pubsub-subscribe", "pubsub-unsubscribe"):
            self.topics.hear_client(connection, message)
        elif not dialed and role and not role.startswith(("rpc", "pubsub", "fabric")):
            self.answer(connection, message, refusal=Refusal("unknown role", f"Invalid RPC request role: {role}"))

    def hear_gossip_late(self, message):
        """A server reads its connections independently. Here the one that it dialed stops at the first functions, until it is released."""
        self.held = [entry["identity"]["name"] for entry in message["payload"]["payload"].get("functions", [])]
        if self.held:
            self.released.wait()
        self.hear_gossip(message)
        self.held = []

    def hear_gossip(self, message):
        """News of members, subscriptions and service records that may travel go on to all members, the sender included."""
        gossip = message["payload"]
        delta = gossip.get("payload") or {}
        if self.is_new(delta):
            self.believe(delta)
        is_first_hand = gossip.get("hop_count", 0) == 0 or gossip.get("propagation_path") == [gossip.get("sender_id")]
        if (any(delta.get(key) for key in ("nodes", "topics", "services", "service_removals")) and is_first_hand
                and gossip.get("ttl", 10) > 0 and gossip.get("max_hops", 5) > 0):
            for url in {*self.dialed, *self.inbound}:
                self.post(url, {**message, "payload": {**gossip, "sender_id": self.url, "hop_count": gossip.get("hop_count", 0) + 1}})

    def hear_peer(self, connection, message, dialed):
        body = message["server"]
        if body["what"] == "GOODBYE":
            url = body["departing_node_url"]
            self.believe({"function_removals": [entry for entry in self.endpoints() if entry["node_id"] == url],
                          "node_removals": [{"node_id": url}]})
            self.topics.forget(url)
            spawn(self.close_connections, url)
            return
        if body["cluster_id"] != self.cluster_id and not dialed:
            reason = (f"Connection rejected: cluster_id mismatch. Local: {self.cluster_id}, Remote: {body['cluster_id']}. "
                      "Cross-federation connections not allowed in current federation mode.")
            self.answer(connection, message, refusal=Refusal("other cluster", reason))
            raise serial_topics.InvalidMessage(reason)
        self.statuses[body["server_url"]] = body
        if not dialed:
            self.send(connection, self.status())
            self.answer(connection, message, "STATUS")
            if self.inbound.get(body["server_url"]) is not connection:
                self.inbound[body["server_url"]] = connection
                self.send(self.dialed.get(body["server_url"], connection), self.snapshot())

    def close_connections(self, url):
        for table in (self.dialed, self.inbound):
            if (connection := table.pop(url, None)) is not None:
                with contextlib.suppress(OSError):
                    connection.sock.shutdown(socket.SHUT_RDWR)

    # ---- calls

    def execute(self, command):
        """The registry needs the exact name, although the catalog may not."""
        if self.commands.has(command["fun"]):
            return self.commands.run(command["fun"], command.get("args", []), command.get("kwargs", {}))
        for function in self.functions:
            if function["name"] == command["fun"]:
                return server_functions.run(self.config, function["written"], *command.get("args", []))
        raise Refusal("not found", f"Command not found: {command['fun']}")

    def hear_call(self, message):
        payload = message["payload"]
        if payload.get("kind") == "rpc-response":
            self.waiting.pop(payload["request_id"], queue.Queue()).put(payload["result" if payload["success"] else "error"])
        elif payload.get("kind") == "rpc-request":
            outcome = self.serve_member({**payload, "fun": payload["command"], "locs": payload["resources"]})
            self.post(payload["reply_to"], mpreg.response(self.url, self.cluster_id, message, "result" in outcome, **outcome))

    def serve_member(self, command):
        if not any(self.provides(entry, command) for entry in (*self.own(), *self.built_in())):
            return {"error": {"error": "fabric_route_not_found", "command": command["fun"]}}
        try:
            return {"result": self.execute(command)}
        except Exception as error:
            if self.version != "0.1" and not isinstance(error, EXPECTED_EXCEPTIONS):
                raise serial_topics.InvalidMessage(repr(error)) from error
            return {"error": {"error": str(error), "command": command["fun"], "error_type": type(error).__name__}}

    def forward(self, url, command):
        message = mpreg.request(self.url, self.cluster_id, command["fun"], command.get("args", []), command.get("kwargs"), target_node=url)
        message["payload"]["payload"].update(resources=command.get("locs", []), function_id=command.get("function_id"),
                                             version_constraint=command.get("version_constraint"))
        answers = self.waiting[message["payload"]["message_id"]] = queue.Queue()
        connection = self.dialed.get(url)
        if connection is None:
            self.call_on_unread(url, message)
            return answers.get(timeout=CALL_SECONDS)
        try:
            connection.send(message)
        except OSError:
            self.dialed.pop(url, None)
            raise
        return answers.get(timeout=CALL_SECONDS)

    def call_on_unread(self, url, call):
        """Open a connection for a call. What the peer writes there is lost, and only a later send finds it closed.

        The call is always its first message: the real server runs no other task between connecting and sending.
        """
        def discard(connection):
            self.read_ahead(connection, url, queue.Queue())
            connection.close()
        for pause in (1, 2, 4, 8, 16):
            with contextlib.suppress(OSError, ws.Closed):
                connection = ws.connect(url)
                connection.send(call)
                self.dialed[url] = connection
                spawn(discard, connection)
                return
            time.sleep(pause)
        raise queue.Empty

    def hear_client(self, connection, message):
        command, = message["cmds"]
        name = dialects.registered(command["fun"], self.version, self.namespace)
        function_id = name if command.get("function_id") == command["fun"] else command.get("function_id")
        try:
            self.answer(connection, message, {command["name"]: self.serve_client({**command, "fun": name, "function_id": function_id})})
        except Refusal as refusal:
            self.answer(connection, message, refusal=refusal)
        except queue.Empty:
            self.answer(connection, message, refusal=Refusal("timeout", "Timeout"))
        except Exception as error:  # noqa: BLE001 - it is the function's, and the caller's to know
            self.answer(connection, message, refusal=Refusal("exception", f"{type(error).__name__}: {error}"))

    def serve_client(self, command):
        name, cluster, constraint = command["fun"], command.get("target_cluster"), command.get("version_constraint")
        missing = f"Command not found: {name}"
        if cluster not in (None, self.cluster_id):
            raise Refusal("no such cluster", missing if self.version == "0.1" else f"No fabric route to cluster '{cluster}' for command '{name}'.")
        url = self.url if self.commands.has(name) and name not in self.commands.routed else self.route(command)
        if url is None and constraint and self.version != "0.1" and any(function["name"] == name for function in self.functions):
            raise Refusal("no such version", f"No endpoint for {name} matching {constraint}")
        if url is None:
            raise Refusal("not found", missing)
        return self.execute(command) if url == self.url else self.forward(url, command)


if __name__ == "__main__":
    with open(sys.argv[1], encoding="utf-8") as config_file:
        Server(json.load(config_file)).run()
