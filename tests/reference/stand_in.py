# SPDX-License-Identifier: Apache-2.0
"""stand_in.py - a plugin of pytest: wherever a test of the reference starts a server, it gets mpreg-node.

The class `Server` has the surface of the reference's server. Its functions stay in the test: a worker of the node passes
calls on. What the node knows of its cluster (catalog_query) is copied into the tables that tests look into. Nothing here
knows a single test. Two kinds of test cannot say anything about a node and are told apart from failures: those that use
parts of a server which only exist inside its process, and those that set what a node has no setting for.
"""
import asyncio
import contextlib
import dataclasses
import datetime
import http.client
import json
import os
import re
import signal
import socket
import subprocess
import sys
import tempfile
import threading
import time
import traceback
from collections.abc import Generator, Iterator
from typing import Any

import mpreg.server
import orjson
import pytest
import websockets.asyncio.client
import websockets.sync.client
from mpreg.core.config import MPREGSettings
from mpreg.core.namespace_policy import NamespacePolicyRule
from mpreg.datastructures.function_identity import FunctionSelector
from mpreg.datastructures.rpc_spec import RpcRegistration
from mpreg.fabric.catalog_delta import RoutingCatalogDelta

Json = dict[str, Any]

HERE = os.path.dirname(os.path.abspath(__file__))
PROGRAM = os.environ["REFERENCE_NODE"]
START_SECONDS = 20
STOP_SECONDS = 8
SERVERS = os.environ["REFERENCE_SERVERS"]
REAL = mpreg.server.MPREGServer

# What a node has, by another name or always, or what only changes how often a server of the reference does something.
SETTINGS = {
    "host", "port", "name", "resources", "peers", "connect", "cluster_id", "gossip_interval", "log_level", "federation_config",
    "log_debug_scopes", "monitoring_enabled", "monitoring_port", "monitoring_host", "monitoring_enable_cors", "cache_region",
    "on_port_assigned", "on_monitoring_port_assigned", "fabric_routing_enabled", "fabric_catalog_ttl_seconds",
    "fabric_route_ttl_seconds", "fabric_route_announce_interval_seconds", "goodbye_reconnect_grace_seconds",
    "fabric_routing_max_hops", "rpc_spec_gossip_mode",
    "discovery_policy_enabled", "discovery_policy_default_allow", "discovery_policy_rules",
    "discovery_tenant_mode", "discovery_tenant_allow_request_override", "discovery_tenant_default_id",
}

# Systems of which a node has all settings.
SYSTEMS = ("discovery_summary_", "discovery_rate_limit_")

# What the names of a system's settings begin with, and the setting without which none of them matters.
SWITCHES = {
    "discovery_summary_export_": "discovery_summary_export_enabled", "discovery_resolver_": "discovery_resolver_mode",
    "discovery_summary_resolver_": "discovery_summary_resolver_mode", "discovery_tenant_": "discovery_tenant_mode",
    "discovery_rate_limit_": "discovery_rate_limit_requests_per_minute", "discovery_policy_": "discovery_policy_enabled",
    "dns_": "dns_gateway_enabled",
}

# Parts of a server that exist only inside its process, besides those whose names say so; and those that are kept here as a
# node has them.
INSIDE = {"register_raft_node", "clients", "consensus_manager", "federation_manager", "peer_status", "pubsub_clients",
          "subscription_to_client", "topic_exchange"}
KEPT = {"_fabric_control_plane", "_peer_directory", "_shutdown_event", "_summary_export_state",
        "_establish_peer_connection", "_get_all_peer_connections", "_transport_listener"}

# Parts of a server that hold a copy of what the node knows.
COPIES = {"cluster", "peer_connections", "_fabric_control_plane", "_peer_directory", "_summary_export_state"}

# The lists of a catalog: their names, what takes an item away, and its key there.
LISTS = {"functions": "function_removals", "nodes": "node_removals", "topics": "topic_removals", "queues": "queue_removals",
         "services": "service_removals"}

used: set[str] = set()        # parts inside a server that the running test has asked for
wanted: set[str] = set()      # settings that a node does not have
started = 0                   # by the running test, real ones included
launched = 0                  # nodes that the running test tried to start
ports: set[int] = set()       # of the nodes that became ready
served = False                # a node was reached by the test or by a peer, or the test read the copy of its catalog


def note_connection(event: str, arguments: tuple[Any, ...]) -> None:
    """An audit hook. The connections of this plugin do not count."""
    global served
    if event == "socket.connect" and not served and isinstance(arguments[1], tuple) and arguments[1][1] in ports:
        served = all(frame.f_code.co_filename != __file__ for frame, _ in traceback.walk_stack(sys._getframe(1)))


def asked_by_test() -> bool:
    """Whether the attribute that our caller looks up is wanted by a test, and not by the reference or by this file."""
    caller = sys._getframe(2).f_code.co_filename
    return "/tests/" in caller and HERE not in caller


def address(host: str) -> str:
    return "127.0.0.1" if host in ("localhost", "") else host


def describe(registration: RpcRegistration) -> Json:
    """A function as a worker registers it. Annotations in the reference only document, so they are not enforced."""
    spec, identity = registration.spec, registration.spec.identity
    parameters = []
    for parameter in spec.parameters:
        made = {"name": parameter.name, "type": parameter.type_spec.display, "kind": parameter.kind.value, "doc": parameter.doc}
        default = parameter.default
        if default.has_default and default.encoding.value == "json":
            made["default"] = default.json_value
        elif default.has_default:
            made["default_text"] = str(default.repr_value)
        parameters.append(made)
    return {"name": identity.name, "function_id": identity.function_id, "version": str(identity.version),
            "resources": sorted(spec.resources), "tags": sorted(spec.tags), "scope": spec.scope,
            "spec": {"doc": spec.doc.summary, "parameters": parameters, "returns": spec.return_spec.type_spec.display,
                     "check_types": False}}


def foreign_bridge(cluster_id: str, nodes: frozenset[str]) -> Json:
    """Leave an empty list out: in MPREG it admits every node, and in node.yaml none."""
    return {"cluster_id": cluster_id, **({"allowed_nodes": sorted(nodes)} if nodes else {})}


def federation(settings: MPREGSettings) -> Json:
    config = settings.federation_config
    modes = {"strict_isolation": "strict", "explicit_bridging": "bridging", "permissive_bridging": "open"}
    made = {"mode": modes[config.federation_mode.value], "max_hops": settings.fabric_routing_max_hops}
    if made["mode"] == "bridging":
        made["transit"] = True
        made["allowed_foreign_cluster_ids"] = sorted(config.allowed_foreign_cluster_ids)
        made["bridges"] = [foreign_bridge(bridge.remote_cluster_id, bridge.allowed_remote_nodes) for bridge in config.explicit_bridges]
    return made


def duration(seconds: float) -> str:
    return f"{round(seconds * 1000)}ms"


def rule(given: NamespacePolicyRule) -> Json:
    made = given.to_dict()
    for window in made.get("cutover_windows", []):
        window["summaries"] = {None: "as_rule", True: "allow", False: "deny"}[window.pop("allow_summaries", None)]
        for key in window.keys() & {"starts_at", "ends_at"}:
            window[key] = datetime.datetime.fromtimestamp(window[key], datetime.UTC).isoformat()
    return made


def discovery(settings: MPREGSettings) -> Json:
    def of(name: str) -> Any:
        return getattr(settings, "discovery_" + name)

    made = {
        "policy": {"enabled": of("policy_enabled"), "default_allow": of("policy_default_allow"),
                   "rules": [rule(given) for given in of("policy_rules")]},
        "tenants": {"enabled": of("tenant_mode"), "from_request": of("tenant_allow_request_override"),
                    "default": of("tenant_default_id")},
        "rate_limit": {"requests": of("rate_limit_requests_per_minute"), "window": duration(of("rate_limit_window_seconds"))},
        "summary_export": {"enabled": of("summary_export_enabled"), "interval": duration(of("summary_export_interval_seconds")),
                           "scope": of("summary_export_scope"), "unscoped": of("summary_export_include_unscoped"),
                           "namespaces": of("summary_export_namespaces"), "ttl": duration(settings.fabric_catalog_ttl_seconds),
                           "hold_down": duration(of("summary_export_hold_down_seconds")),
                           "backlog": duration(of("summary_export_store_forward_seconds")),
                           "backlog_messages": of("summary_export_store_forward_max_messages")},
        "summary_resolver": {"enabled": of("summary_resolver_mode"), "scopes": of("summary_resolver_scopes"),
                             "namespaces": of("summary_resolver_namespaces")},
    }
    return {name: {key: value for key, value in keys.items() if value is not None} for name, keys in made.items()}


class Worker:
    """The functions of one server, behind a socket that worker.py connects to. They run in the loop of the test."""

    def __init__(self, server: "Server", path: str) -> None:
        self.server = server
        self.loop = asyncio.get_running_loop()
        self.connection = None
        self.listener = socket.socket(socket.AF_UNIX, socket.SOCK_STREAM)
        self.listener.bind(path)
        self.listener.listen()
        threading.Thread(target=self.serve, daemon=True).start()

    def serve(self) -> None:
        with contextlib.suppress(OSError):
            while True:
                self.connection, _ = self.listener.accept()
                self.register(self.server.own_functions())
                with self.connection.makefile("rb") as lines:
                    for line in lines:
                        asyncio.run_coroutine_threadsafe(self.run(json.loads(line)), self.loop)

    async def run(self, call: Json) -> None:
        answer = {"id": call["id"]}
        try:
            function = self.server.registry.resolve(FunctionSelector(name=call["function"]))
            answer["result"] = await function.call_async(*call["args"], **call["kwargs"])
        except Exception as error:  # noqa: BLE001 - it is the function's, and the caller's to know
            answer["error"] = {"type": type(error).__name__, "message": str(error)}
        self.write(answer)

    def register(self, registrations: list[RpcRegistration]) -> None:
        self.write({"register": [describe(registration) for registration in registrations]})

    def write(self, message: Json) -> None:
        """Before the worker has connected there is nothing to do: serve() registers all functions."""
        with contextlib.suppress(OSError):
            if self.connection is not None:
                self.connection.sendall(self.server.serializer.serialize(message) + b"\n")

    def close(self) -> None:
        self.listener.close()


class Inside:
    """An object of a server, of which a node shows no more than what a subclass has."""

    def __getattr__(self, name: str) -> Any:
        if not name.startswith("_") and asked_by_test():
            used.add(name)
        raise AttributeError(name)


class Connection(Inside):
    is_connected = True

    async def send(self, _data: bytes) -> None:
        """From 0.3 on, the server's object gossips each registration. The node does that in its place."""


class Counters(Inside):
    """Counters that tests read inside a server, as far as the node shows them."""

    def __init__(self, server: "Server") -> None:
        self.server = server

    @property
    def total(self) -> int:
        return self.server.read_status()["calls"]["remote"]

    def summary_for_namespace(self, namespace: str) -> tuple[int | None, float | None]:
        with websockets.sync.client.connect(self.server.url) as client:
            client.send(json.dumps(request([("namespace_status", {"namespace": namespace})])))
            status = json.loads(client.recv(timeout=START_SECONDS))["r"]["0"]
        return status.get("summaries_exported"), status.get("last_export_at")


class Server(REAL):
    """mpreg-node, as a test of the reference sees it."""

    process = None
    counts = None

    def __new__(cls, *arguments: Any, **options: Any) -> Any:
        global started
        started += 1
        if SERVERS == "real" or (SERVERS == "mixed" and started % 2 == 0):
            return REAL(*arguments, **options)
        return super().__new__(cls)

    def __init__(self, settings: MPREGSettings | None = None) -> None:
        super().__init__(settings or MPREGSettings())
        self.cluster._remote_command_stats = self._summary_export_state = Counters(self)
        self.more_seeds: set[str] = set()
        self._fabric_control_plane.route_table = Inside()
        self.built_in = {spec.identity.name for spec in self.registry.specs()}
        self.folder = tempfile.TemporaryDirectory(prefix="mpreg-reference-")
        self.tasks: set[asyncio.Task[None]] = set()
        self.copied: dict[str, dict[bytes, Any]] = {name: {} for name in LISTS}
        wanted.update(name for name in self.changed_settings() if name not in SETTINGS and not name.startswith(SYSTEMS))

    def changed_settings(self) -> Iterator[str]:
        usual = MPREGSettings()
        for field in dataclasses.fields(usual):
            switch = next((switch for start, switch in SWITCHES.items() if field.name.startswith(start)), field.name)
            if getattr(self.settings, field.name) != getattr(usual, field.name) and getattr(self.settings, switch):
                yield field.name

    def __getattribute__(self, name: str) -> Any:
        global served
        if name in COPIES and self.counts is not None and asked_by_test():
            served = True
        is_inside = name in INSIDE or (name[0] == "_" and name[:2] != "__" and name not in KEPT)
        if is_inside and asked_by_test():
            used.add(name)
        return super().__getattribute__(name)

    # ---- The program

    def write_configuration(self) -> str:
        settings = self.settings
        seeds = sorted({*(settings.peers or []), *([settings.connect] if settings.connect else []), *self.more_seeds})
        node = {"cluster_id": settings.cluster_id, "listen": f"ws://{address(settings.host)}:{settings.port}", "seeds": seeds,
                "resources": sorted(settings.resources or []), "region": settings.cache_region}
        worker = ["python3", "-S", "-E", os.path.join(HERE, "worker.py"), self.folder.name + "/worker"]
        made = {"node": node, "federation": federation(settings), "discovery": discovery(settings), "workers": [{"exec": worker}], "leave_time": "0s"}
        self.admin = f"127.0.0.2:{settings.port}"
        made["admin"] = {"listen": self.admin}
        if settings.monitoring_enabled and settings.monitoring_port:
            host = address(settings.monitoring_host or settings.host)
            made["monitoring"] = {"listen": f"{host}:{settings.monitoring_port}"}
        path = os.path.join(self.folder.name, "node.yaml")
        with open(path + ".new", "w", encoding="utf-8") as file:
            json.dump(made, file)
        os.replace(path + ".new", path)
        return path

    @property
    def url(self) -> str:
        return f"ws://{address(self.settings.host)}:{self.settings.port}"

    def start_program(self) -> None:
        """As there, the port is open when this returns; the loop of the test stands still meanwhile."""
        global launched
        launched += 1
        environment = {key: value for key, value in os.environ.items() if not key.startswith(("PYTHON", "LD_"))}
        with open(os.path.join(self.folder.name, "log"), "w", encoding="utf-8") as log:
            self.process = subprocess.Popen([PROGRAM, "--config", self.write_configuration()], stderr=log, env=environment)
        deadline = time.monotonic() + START_SECONDS
        # The log tells, not the port: that may be another server's.
        with open(os.path.join(self.folder.name, "log"), encoding="utf-8") as log:
            said = ""
            while "node.ready" not in said:
                if self.process.poll() is not None or time.monotonic() > deadline:
                    self.process.kill()
                    self.process = None
                    self.worker.close()
                    raise RuntimeError(f"mpreg-node does not start: {said}{log.read()}")
                time.sleep(0.01)  # between two looks at the log
                said += log.read()
        ports.update({self.settings.port, self.settings.monitoring_port})

    async def server(self) -> None:
        self.worker = Worker(self, self.folder.name + "/worker")
        try:
            self.start_program()
        except Exception:
            traceback.print_exc()  # tests run this as a task, and never look at its end
            raise
        self.await_functions(self.own_functions())
        self._transport_listener = Inside()
        if not self.settings.discovery_rate_limit_requests_per_minute:  # the copy would use up the test's queries
            self.tasks.add(asyncio.create_task(self.watch()))
        try:
            await self._shutdown_event.wait()
        finally:
            await self.stop()

    async def stop(self) -> None:
        process, self.process = self.process, None
        if process is not None:
            process.send_signal(signal.SIGTERM)
            with contextlib.suppress(subprocess.TimeoutExpired):
                await asyncio.to_thread(process.wait, STOP_SECONDS)
            process.kill()
            process.wait()
            self.worker.close()
        for task in self.tasks:
            task.cancel()
        self.tasks.clear()

    async def shutdown_async(self) -> None:
        self._shutdown_event.set()
        await self.stop()

    async def send_goodbye(self, _reason: object) -> None:
        """A node says goodbye when it ends."""
        await self.stop()

    async def _establish_peer_connection(self, url: str, **_options: Any) -> bool:
        """One more seed, and a reload."""
        self.more_seeds.add(url)
        self.write_configuration()
        self.process.send_signal(signal.SIGHUP)
        return True

    # ---- Its functions

    def own_functions(self) -> list[RpcRegistration]:
        return [function for function in self.registry.registrations() if function.spec.identity.name not in self.built_in]

    def register_command(self, name: str, *arguments: Any, **options: Any) -> None:
        """From 0.3 on, the registry has a bare name in a namespace."""
        super().register_command(name, *arguments, **options)
        if self.process is not None:
            registered = [function for function in self.own_functions()
                          if name in (function.spec.identity.name, function.spec.identity.name.rpartition(".")[2])]
            self.worker.register(registered)
            self.await_functions(registered)

    def await_functions(self, functions: list[RpcRegistration]) -> None:
        """As there, they are known when this returns; the loop of the test stands still meanwhile."""
        missing = {function.spec.identity.name for function in functions}
        deadline = time.monotonic() + START_SECONDS
        with contextlib.suppress(OSError), websockets.sync.client.connect(self.url, max_size=None) as client:
            while missing and time.monotonic() < deadline:
                client.send(json.dumps(request([("rpc_list", {"function_names": sorted(missing), "scope": "local"})])))
                items = json.loads(client.recv(timeout=5))["r"]["0"]["items"]
                missing -= {item["identity"]["name"] for item in items}
                time.sleep(0.01)

    # ---- What it knows

    def read_status(self) -> Json:
        connection = http.client.HTTPConnection(self.admin, timeout=START_SECONDS)
        with contextlib.closing(connection):
            connection.request("GET", "/v1/status")
            return json.load(connection.getresponse())

    async def await_change(self) -> None:
        """Until the number of functions changes. The more servers there are, the later other changes are looked for."""
        for _ in range(max(1, started // 2)):
            await asyncio.sleep(0.1)
            status = self.read_status()
            self.copy_connections(status)
            before, self.counts = self.counts, status["cluster"]["functions_known"]
            if before != self.counts:
                return

    def copy_connections(self, status: Json) -> None:
        global served
        up = {node["url"] for node in status["cluster"]["nodes"] if node["state"] == "up"}
        served = served or bool(up)
        for url in self.peer_connections.keys() - up:
            self._peer_directory.mark_disconnected(url)
        for url in up:
            self._peer_directory.mark_connected(url)
        self.peer_connections = dict.fromkeys(up, Connection())

    async def watch(self) -> None:
        """Copy the node's catalog into the server's, as long as it runs."""
        last = b""
        while self.process is not None:
            with contextlib.suppress(OSError, websockets.exceptions.WebSocketException):
                async with websockets.asyncio.client.connect(self.url, max_size=None) as client:
                    while True:
                        await client.send(json.dumps(request([("catalog_query", {"entry_type": name, "limit": 2000})
                                                              for name in LISTS])))
                        text = re.sub(rb'"generated_at":[0-9.]+', b'"generated_at":0', await client.recv())
                        if text != last and (answer := orjson.loads(text)["r"]):
                            self.copy(answer)
                        last = text
                        await self.await_change()
            await asyncio.sleep(0.05)

    def copy(self, answer: Json) -> None:
        """Only what has changed: large clusters would keep the test's loop busy."""
        for number, (name, removals) in enumerate(LISTS.items()):
            items = {orjson.dumps(item): item for item in answer[str(number)]["items"]}
            before = self.copied[name]
            new = {text: item for text, item in items.items() if text not in before}
            told = RoutingCatalogDelta.from_dict({"update_id": os.urandom(8).hex(), "cluster_id": self.settings.cluster_id, name: list(new.values())})
            keys = [entry.subscription_id if name == "topics" else entry.key() for entry in getattr(told, name)]
            self.copied[name] = {text: key for text, key in before.items() if text in items} | dict(zip(new, keys))
            gone = {key for text, key in before.items() if text not in items} - set(keys)
            if new or gone:
                self._fabric_control_plane.applier.apply(dataclasses.replace(told, **{removals: tuple(gone)}))

    def _publish_discovery_delta(self, *_arguments: Any) -> None:
        """Nobody watches the copy."""


def request(calls: list[tuple[str, Json]]) -> Json:
    return {"role": "rpc", "u": "stand-in", "cmds": [{"name": str(number), "fun": function, "args": [argument]}
                                                     for number, (function, argument) in enumerate(calls)]}


mpreg.server.MPREGServer = Server
sys.addaudithook(note_connection)


# ---- What pytest tells

@pytest.hookimpl(tryfirst=True)
def pytest_runtest_setup() -> None:
    global started, launched, served
    started, launched, served = 0, 0, False
    ports.clear()
    used.clear()
    wanted.clear()


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_makereport(item: pytest.Item, call: pytest.CallInfo[None]) -> Generator[None, Any, None]:
    report = (yield).get_result()
    if report.when == "call" or report.failed:
        with open(os.environ["REFERENCE_REPORT"], "a", encoding="utf-8") as file:
            reason = str(call.excinfo.value).strip().splitlines()[:1] if call.excinfo else []
            json.dump({"test": item.nodeid, "outcome": report.outcome, "used": sorted(used),
                       "start_failed": launched > 0 and not ports, "served": started > 0 if SERVERS == "real" else served,
                       "running": bool(ports),
                       "wanted": sorted(wanted), "kind": call.excinfo.typename if call.excinfo else "", "reason": reason}, file)
            file.write("\n")
