# SPDX-License-Identifier: Apache-2.0
"""wire.py - messages: what clients, other servers of the cluster and workers are answered, and what they are sent."""
import contextlib

import mpreg
from record import Items
from world import await_that, free_port

# Objects whose keys are names.
NAMES = ("vector_clock", "metadata", "r", "accumulated_results", "level_results")

# Built-in commands, each with a request that has an answer with something in it.
COMMANDS = (
    ("echo", "x"), ("echos", "x", 5), ("list_peers",), ("cluster_map",), ("cluster_map_v2", {"limit": 1}),
    ("catalog_query", {"entry_type": "functions", "function_name": "a.far"}),
    ("catalog_query", {"entry_type": "nodes"}),
    ("catalog_query", {"entry_type": "functions", "limit": 1}), ("catalog_watch", {"namespace": "a"}),
    ("summary_query", {}), ("summary_watch", {"namespace": "a", "scope": "zone"}), ("rpc_list", {"namespace": "a"}),
    ("rpc_list", {"limit": 1}), ("rpc_describe", {"function_name": "a.b"}),
    ("rpc_describe_local", {"function_name": "a.b"}), ("rpc_report",), ("resolver_cache_stats",), ("resolver_resync",),
    ("discovery_access_audit",), ("namespace_policy_audit",), ("namespace_policy_export",),
    ("namespace_policy_validate", {"rules": []}), ("namespace_policy_apply", {"rules": []}),
    ("namespace_status", {"namespace": "a"}), ("dns_list",), ("dns_describe",))

FAILS = '{"id":ID,"error":{"type":"KindOfError","message":"words"}}'
# What a worker may print for a call.
REPLIES = (
    ("a result", '{"id":ID,"result":{"a":[1,"b",null]}}'),
    ("an error", FAILS),
    ("an error without a type", '{"id":ID,"error":{"message":"words"}}'),
    ("a key of its own", '{"id":ID,"result":5,"more":true}'),
    ("other lines before the result", 'no JSON\n[]\n{"id":987654,"result":0}\n{"id":ID,"result":5}'))


class Peer(mpreg.FakeServer):
    """A server of the cluster that keeps what it hears."""

    def __init__(self, *arguments):
        self.heard = []
        super().__init__(*arguments)

    def _hear(self, connection, message, dialed_url):
        with self.changed:
            self.heard.append(message)
            self.changed.notify_all()
        super()._hear(connection, message, dialed_url)

    def await_heard(self, what, wanted):
        return self.await_that(what, lambda: next((message for message in self.heard if wanted(message)), None), 15)


def is_full_status(message):
    """The first one may come before it is known what the node offers."""
    return message.get("role") == "server" and message["server"]["what"] == "STATUS" and message["server"]["funs"]


def is_fabric(kind):
    return lambda message: message.get("role") == "fabric-message" and message["payload"]["payload"].get("kind") == kind


def has_gossip(key):
    return lambda message: message.get("role") == "fabric-gossip" and (message["payload"].get("payload") or {}).get(key)


class Wire:
    def __init__(self, place):
        self.place = place
        self.items = Items()
        self.failed = []

    def step_requests(self):
        """The envelope of a client's request."""
        one = {"name": "one", "fun": "a.b", "args": []}
        cases = (
            ("that is answered", [one], {}),
            ("that uses a result", [one, {"name": "two", "fun": "echo", "args": ["one"]}], {}),
            ("that wants all there is to tell", [one, {"name": "two", "fun": "echo", "args": ["one"]}],
             {"return_intermediate_results": True, "include_execution_summary": True}),
            ("for a resource that is there", [{**one, "locs": ["disk"]}], {}),
            ("for a resource that is not there", [{**one, "locs": ["none"]}], {}),
            ("for a version that is there", [{**one, "version_constraint": ">=1.0.0"}], {}),
            ("for a version that is not there", [{**one, "version_constraint": ">=2.0.0"}], {}),
            ("for a function that is not there", [{**one, "fun": "not.there"}], {}),
            ("without commands", [], {}))
        with self.place.us_node.client() as client:
            for name, commands, options in cases:
                answer = client.finish(client.begin(commands, **options))
                self.see_answer(f"mpreg-node: a client's request {name}", answer)

    def see_answer(self, subject, answer):
        kind = "a client's answer that is an error" if answer["error"] else "a client's answer"
        self.items.see_fields(f"{subject.partition(':')[0]}: {kind}", {**answer, "r": answer["r"] and {}})
        self.items.see(f"{subject}: error code", (answer["error"] or {}).get("code", 0))
        self.items.see(f"{subject}: results", sorted(answer["r"] or ()))

    def step_commands(self):
        with self.place.us_node.client() as client:
            for name, *arguments in COMMANDS:
                self.items.see_fields(f"mpreg-node: built-in command {name}", client.call(name, *arguments))

    def step_subscriptions(self):
        with self.place.us_node.client() as client:
            client.connection.send({"role": "pubsub-subscribe", "u": "1", "subscription": {
                "subscription_id": "s", "patterns": [{"pattern": "news.#", "exact_match": False}], "subscriber": "c",
                "created_at": 0.0, "get_backlog": False, "backlog_seconds": 0}})
            self.items.see_fields("mpreg-node: the answer of pubsub-subscribe", client.next_answer())
            client.connection.send({"role": "pubsub-publish", "u": "2", "message": {
                "topic": "news.today", "payload": 5, "timestamp": 0.0, "message_id": "m", "publisher": "c",
                "headers": {}}})
            for _ in range(2):
                answer = client.next_answer()
                self.items.see_fields(f"mpreg-node: {answer.get('role')} for pubsub-publish", answer)

    def step_peers(self):
        """Of both programs, to a server that joins, calls, is called and goes."""
        for member, function in ((self.place.us_node, "a.b"), (self.place.us_bridge, "eu.a.b")):
            name = member.program_name
            offered = f"of.{name}"
            peer = Peer("us", free_port(), {offered: (("public",), lambda _: 5)})
            with contextlib.closing(peer):
                peer.dial(member.url)
                for what, wanted in (
                        ("the answer of a STATUS", lambda message: message.get("r") == "STATUS"),
                        ("a STATUS", is_full_status), ("gossip of functions", has_gossip("functions")),
                        ("gossip of nodes", has_gossip("nodes"))):
                    self.items.see_fields(f"{name} sends a server {what}", peer.await_heard(what, wanted), NAMES)
                for outcome, arguments in (("ok", ()), ("failed", (FAILS,))):
                    answer = peer.call(function, *arguments)
                    subject = f"{name}: a server's call that is {outcome}"
                    self.items.see_fields(subject, {**answer, "result": None}, NAMES)
                    self.items.see(f"{subject}: success", answer["success"])
                    self.items.see(f"{subject}: error type", (answer["error"] or {}).get("error_type"))
                self.items.see_fields(f"{name} sends a server the answer of a call",
                                      peer.await_heard("an answer", is_fabric("rpc-response")), (*NAMES, "result"))
                if member is self.place.us_node:
                    member.await_knows(offered)
                    # The node's own query may be heard first. Both calls have an object as their argument.
                    assert member.call(offered, {}) == 5
                    self.items.see_fields(f"{name} sends a server a call",
                                          peer.await_heard("a call", is_fabric("rpc-request")), NAMES)
                peer.say_goodbye()
                self.items.see_fields(f"{name} sends a server the answer of a GOODBYE", peer.await_heard(
                    "the answer of a GOODBYE", lambda message: message.get("r") == "GOODBYE_PROCESSED"), NAMES)

    def step_strangers(self):
        """Who is refused at the door is told why, and how the connection ends."""
        for member in (self.place.us_node, self.place.us_bridge):
            for what, message in (("a STATUS of another cluster", mpreg.status("ws://127.0.0.1:9", "ap")),
                                  ("gossip before the STATUS", mpreg.gossip("ws://127.0.0.1:9", "us")),
                                  ("a call before the STATUS", mpreg.request("ws://127.0.0.1:9", "us", "a.b"))):
                with contextlib.closing(member.client().connection) as connection:
                    connection.send(message)
                    answers, closed = connection.receive_close()
                subject = f"{member.program_name}: {what}"
                self.items.see(f"{subject}: close code", closed.code)
                self.items.see(f"{subject}: error codes", [answer["error"]["code"] for answer in answers])

    def step_workers(self):
        """What a worker prints, and what callers get: of its own node, and of another one."""
        place = self.place
        place.us_node_2.await_knows("a.b")
        with place.us_node.client() as client:
            call = client.call("a.b", key=5)
            self.items.see_fields("worker: a call", call)
            self.items.see("worker: a call with a named argument: kwargs", call["kwargs"])
            for where, member in (("here", place.us_node), ("on another node", place.us_node_2)):
                for reply, line in REPLIES:
                    with member.client() as caller:
                        answer = caller.finish(caller.begin_call("a.b", line))
                    subject = f"worker prints {reply}, the caller {where} gets"
                    if answer["error"]:
                        self.items.see(f"{subject}: error code", answer["error"]["code"])
                        self.items.see(f"{subject}: details", answer["error"]["details"])
                    else:
                        self.items.see(f"{subject}: result", answer["r"]["result_of_call"])

    def step_worker_that_ends(self):
        node = self.place.us_node
        with self.place.us_node_2.client() as client:
            answer = client.finish(client.begin_call("a.b", "end"))
        self.items.see("worker ends, the caller on another node gets: error type",
                       answer["r"]["result_of_call"]["error_type"])
        await_that("the worker runs again", lambda: node.get_json("/v1/status")["worker_restarts"])


def observe(place):
    """The items, and the steps that went wrong."""
    wire = Wire(place)
    for name in [name for name in vars(Wire) if name.startswith("step_")]:
        try:
            getattr(wire, name)()
        except (AssertionError, OSError, ValueError, KeyError, TypeError) as error:
            wire.failed.append(f"{name.removeprefix('step_')}: {error!r}")
    return wire.items, wire.failed
