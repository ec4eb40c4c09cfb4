# SPDX-License-Identifier: Apache-2.0
"""serial_server.py CONFIG - a stand-in for the reference's server, with the habits that a bridge must cope with.

It finishes each call before it reads on, caches routes and "not found", takes the provider with the fewest clients, sends
its whole catalog in one message, and calls only on connections that it opened (docs/internals/cluster-protocol.md).
HabitsTest in test_servers_bridged.py holds it and the real server to the same behaviour.
serial_topics.py and serial_services.py have its topics and services.
"""
import contextlib
import json
import os
import queue
import signal
import socket
import sys
import threading
import time

import mpreg
import serial_services
import serial_topics
import server_functions
import ws

CALL_SECONDS = 30
STATUS_SECONDS = 5
REFRESH_SECONDS = 60
READ_AHEAD = 16
DIALED_MESSAGE_MAX = 2**20


def spawn(function, *arguments):
    threading.Thread(target=function, args=arguments, daemon=True).start()


def make_ulid():
    """The time in milliseconds and 80 random bits, in Crockford's base 32."""
    number = int(time.time() * 1000) << 80 | int.from_bytes(os.urandom(10), "big")
    return "".join("0123456789ABCDEFGHJKMNPQRSTVWXYZ"[number >> shift & 31] for shift in range(125, -1, -5))


def key_of(entry):
    return entry["node_id"], entry["identity"]["name"], entry["identity"]["version"], frozenset(entry["resources"])


class Server:
    def __init__(self, config):
        self.config = config
        self.host = config.get("host", "127.0.0.1")
        self.url = f"ws://{self.host}:{config['port']}"
        self.cluster_id = config["cluster_id"]
        self.instance_id = make_ulid()
        self.catalog = {}      # key_of() -> endpoint of another node
        self.ids = {function["name"]: function["name"] for function in config["functions"]}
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
        self.topics = serial_topics.Topics(self)
        self.services = serial_services.Services(self)
        self.built_in = {"dns_register": self.services.register, "dns_unregister": self.services.unregister,
                         "dns_list": self.services.query, "catalog_query": self.query_catalog,
                         "rpc_list": self.list_functions, "cluster_map": self.cluster_map, "cluster_map_v2": self.local_map,
                         "propose": self.propose, "stand_in_dialed": lambda _: sorted(self.dialed),
                         "stand_in_held": lambda _: [*self.held], "stand_in_release": lambda _: self.released.set()}

    def run(self):
        ws.Listener(self.config["port"], self.accept, self.host)
        if self.config.get("says_goodbye"):
            signal.signal(signal.SIGTERM, lambda *_: spawn(self.leave))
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
                            advertised_urls=self.config["advertised_urls"] or [self.url])

    def descriptor(self):
        """The URLs for clients are listed as internal endpoints too."""
        descriptor = {**mpreg.describe_node(self.url, self.cluster_id), "resources": self.config.get("resources", [])}
        for url in self.config["advertised_urls"]:
            descriptor["transport_endpoints"].append({**mpreg.describe_node(url, "")["transport_endpoints"][0], "protocol": url.split(":")[0]})
        return descriptor

    def live_nodes(self):
        """An expired descriptor is still dialed and counted in votes, but is in no map or snapshot."""
        return [node for node in [*self.nodes.values()] if node["advertised_at"] + node["ttl_seconds"] > time.time()]

    def cluster_map(self, _):
        nodes = [{**node, "advertised_urls": self.statuses.get(node["node_id"], {}).get("advertised_urls") or [node["node_id"]]}
                 for node in self.live_nodes()]
        return {"cluster_id": self.cluster_id, "nodes": [{**self.descriptor(), "advertised_urls": self.status()["server"]["advertised_urls"]}, *nodes]}

    def local_map(self, query):
        if query.get("scope") != "local":
            raise ValueError("the stand-in has cluster_map_v2 only with the scope local")
        return {"cluster_id": self.cluster_id, "nodes": [self.descriptor()]}

    def propose(self, _):
        """The votes that a unanimous decision needs: one of each member with a descriptor."""
        return len(self.nodes) + 1

    def own(self):
        return [{**mpreg.endpoint(function["name"], self.url, self.cluster_id, function.get("tags", ()), function["version"]), "resources": function["resources"]}
                for function in self.config["functions"]]

    def endpoints(self):
        return [entry for entry in (*self.own(), *self.catalog.values()) if entry["advertised_at"] + entry["ttl_seconds"] > time.time()]

    def snapshot(self):
        message = mpreg.gossip(self.url, self.cluster_id, functions=self.endpoints(), nodes=[self.descriptor(), *self.live_nodes()],
                               topics=self.topics.entries())
        message["payload"]["ttl"] = 0
        return message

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

    def query_catalog(self, query):
        if query["entry_type"] != "topics":
            raise ValueError("the stand-in lists only topics with catalog_query")
        tags = set(query.get("tags", ()))
        return serial_services.page([entry for entry in self.topics.entries() if tags <= set(entry["tags"])], query)

    def list_functions(self, query):
        return {"items": [{"identity": entry["identity"], "node_id": entry["node_id"]} for entry in self.endpoints()
                          if query.get("node_id") in (None, entry["node_id"])]}

    def load(self, url):
        if url == self.url:
            return len(self.accepted)
        status = self.statuses.get(url)
        if status is None:
            return 1000
        is_old = time.time() - status.get("timestamp", time.time()) > 3 * STATUS_SECONDS
        return status["active_clients"] + 1000 * (status["status"] != "ok") + 500 * is_old

    def route(self, name, locs, constraint):
        url, expiry = self.routes.get((name, locs, constraint), (None, 0))
        if time.monotonic() >= expiry:
            urls = [entry["node_id"] for entry in self.endpoints() if entry["identity"]["name"] == name and locs <= set(entry["resources"])]
            url = min(sorted(urls), key=self.load, default=None)
            self.routes[name, locs, constraint] = url, time.monotonic() + self.config["route_seconds"]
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
        self.statuses[body["server_url"]] = body
        if not dialed:
            self.send(connection, self.status())
            self.send(connection, {"r": "STATUS", "error": None, "u": message["u"]})
            if self.inbound.get(body["server_url"]) is not connection:
                self.inbound[body["server_url"]] = connection
                self.send(self.dialed.get(body["server_url"], connection), self.snapshot())

    def close_connections(self, url):
        for table in (self.dialed, self.inbound):
            if (connection := table.pop(url, None)) is not None:
                with contextlib.suppress(OSError):
                    connection.sock.shutdown(socket.SHUT_RDWR)

    # ---- calls

    def execute(self, name, args):
        """Whether it succeeded, and the value or the error."""
        if name not in self.built_in and all(function["name"] != name for function in self.config["functions"]):
            return False, {"error": "fabric_route_not_found", "command": name}
        try:
            if name in self.built_in:
                return True, self.built_in[name](*args or [{}])
            return True, server_functions.run(self.config, name, *args)
        except (ValueError, ConnectionError) as error:
            return False, {"error": str(error), "command": name, "error_type": type(error).__name__}

    def hear_call(self, message):
        payload = message["payload"]
        if payload.get("kind") == "rpc-response":
            self.waiting.pop(payload["request_id"], queue.Queue()).put(payload["result" if payload["success"] else "error"])
        elif payload.get("kind") == "rpc-request":
            fits = payload["command"] in self.built_in or any(
                function["name"] == payload["command"] and set(payload["resources"]) <= set(function["resources"])
                for function in self.config["functions"])
            success, value = self.execute(payload["command"] if fits else None, payload["args"])
            self.post(payload["reply_to"],
                      mpreg.response(self.url, self.cluster_id, message, success, **{"result" if success else "error": value}))

    def forward(self, url, command):
        message = mpreg.request(self.url, self.cluster_id, command["fun"], command["args"], target_node=url)
        message["payload"]["payload"]["resources"] = command.get("locs", [])
        message["payload"]["payload"]["version_constraint"] = command.get("version_constraint")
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
        name, value, error = command["fun"], None, None
        if name in self.built_in:
            value = self.execute(name, command["args"])[1]
        elif (url := self.route(name, frozenset(command.get("locs", ())), command.get("version_constraint"))) is None:
            error = {"code": 1001, "message": f"Command not found: {name}"}
        else:
            try:
                value = self.execute(name, command["args"])[1] if url == self.url else self.forward(url, command)
            except queue.Empty:
                error = {"code": 1004, "message": "Timeout"}
            except OSError:
                error = {"code": 1003, "message": "RPC execution failed"}
        self.send(connection, {"u": message["u"], "r": None if error else {command["name"]: value}, "error": error})


if __name__ == "__main__":
    with open(sys.argv[1], encoding="utf-8") as config_file:
        Server(json.load(config_file)).run()
