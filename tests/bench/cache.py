# SPDX-License-Identifier: Apache-2.0
"""The goals of the cache. --rows selects among them by the names in PARTS."""
import os
import re
import signal
import statistics
import sys
import time
from contextlib import ExitStack, closing
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "integration"))

import mpreg
from rig import BUILD, ENDS, Rig, median, print_table, ratio, run
from servers import REFERENCE, Server, ServerFederations
from subjects import Bridge, Echo
from test_cache import RULES, CacheWorld
from wan import PATHS
from wan_subjects import ADDRESSES, FAR, NEAR, Network
from world import await_that

EQUAL_CALLS = 1000
CLIENTS = 10
KEYS = 100
TIMED_CALLS = 300
NGINX = BUILD / "tools" / "nginx"
BODY_SIZE = 780  # with its headers, an answer of nginx is about as large as a call


def call_at_once(world: CacheWorld) -> int:
    """The owner's node is stopped until all calls are open, so that the answer cannot come between them."""
    node, caller = world.us[0], world.pairs[0][1]
    with ExitStack() as stack:
        clients = [stack.enter_context(mpreg.Client(world.eu[0].url)) for _ in range(CLIENTS)] * (EQUAL_CALLS // CLIENTS)
        node.popen.send_signal(signal.SIGSTOP)
        stack.callback(node.popen.send_signal, signal.SIGCONT)
        for client in clients:
            client.begin_call("us.same", "equal")
        await_that("all are open", lambda: world.eu[0].get_json("/v1/status")["requests"]["open"] == EQUAL_CALLS)
        node.popen.send_signal(signal.SIGCONT)
        failed = sum(bool(client.next_answer()["error"]) for client in clients)
    print_table("equal calls at once", ["calls", "executions", "shared", "failed"],
                [[EQUAL_CALLS, len(world.executed(node)), caller.link("us")["cache"]["shared"], failed]])
    return failed


def read_without_partner(world: CacheWorld, seconds: int) -> int:
    calls = failed = 0
    with mpreg.Client(world.eu[0].url) as client:
        for key in range(KEYS):
            client.call("us.same", key)
        world.pairs[0][0].kill()
        end = time.monotonic() + seconds
        while time.monotonic() < end:
            failed += bool(client.finish(client.begin_call("us.same", calls % KEYS))["error"])
            calls += 1
            time.sleep(0.02)  # paces the calls at about 50 a second
    print_table("the partner's bridge is killed", ["seconds", "calls of stored keys", "failed"], [[seconds, calls, failed]])
    return failed


def show_hit_rate(_: Rig) -> None:
    print("== hit rate with a tenth of the keys")
    print(run(ENDS / "bench_cache"), end="", flush=True)


def show_equal_calls(_: Rig) -> None:
    with closing(CacheWorld(servers=False, rules=RULES)) as world:
        if call_at_once(world) > 0:
            sys.exit(1)


def show_outage(rig: Rig) -> None:
    with closing(CacheWorld(servers=False, rules=RULES.replace("for: 30m", "for: 1s"))) as world:
        if read_without_partner(world, rig.options.away) > 0:
            sys.exit(1)


# ---- Hits a second


class CachingPair:
    """The caller's bridge has core 0 to itself. The callers, the partner's bridge and the function share core 1."""

    def __init__(self, rig: Rig, programs: Path, cache: dict[str, str] | None) -> None:
        self.rig = rig
        far = Bridge(rig, programs, 1, "eu", {"us": None}, cache=cache)
        self.near = Bridge(rig, programs, 0, "us", {"eu": far.link_port}, cache=cache)
        far.serve("bench.echo")

    def measure(self, connections: str, depth: str) -> dict[str, float]:
        command = self.near.load("eu.bench.echo", connections, depth, self.rig.options.seconds)
        figures: dict[str, float] = self.rig.measure(1, command, {"server": self.near.process})
        return figures


class Nginx:
    """The same for one nginx process in front of another one, with plain HTTP between them."""

    def __init__(self, rig: Rig, caches: bool) -> None:
        self.rig, self.port, origin = rig, rig.ports(), rig.ports()
        self.start(1, origin, "", f'return 200 "{"x" * BODY_SIZE}";')
        self.process = self.start(
            0, self.port,
            f"proxy_cache_path cache-{self.port} keys_zone=answers:1m; open_file_cache max=100;"
            f"upstream origin {{ server 127.0.0.1:{origin}; keepalive 128; keepalive_requests 1000000000; }}",
            'proxy_pass http://origin; proxy_http_version 1.1; proxy_set_header Connection "";'
            + caches * "proxy_cache answers; proxy_cache_valid 200 1h;")

    def start(self, core: int, port: int, general: str, location: str) -> object:
        folders = "".join(f"{kind}_temp_path temp-{port};" for kind in ("client_body", "proxy", "fastcgi", "scgi", "uwsgi"))
        config = self.rig.write(f"{port}.conf", (
            f"{'user root;' if os.geteuid() == 0 else ''} daemon off; master_process off; pid {port}.pid; error_log stderr crit; events {{}}"
            f"http {{ access_log off; keepalive_requests 1000000000; {folders} {general}"
            f"server {{ listen 127.0.0.1:{port}; location / {{ {location} }} }} }}"))
        return self.rig.start(core, NGINX, "-p", self.rig.folder, "-c", config, listens=port)

    def measure(self, connections: str, depth: str) -> dict[str, float]:
        command = [ENDS / "bench_http", self.port, "/", connections, depth, self.rig.options.seconds]
        figures: dict[str, float] = self.rig.measure(1, command, {"server": self.process})
        return figures


def show_rates(rig: Rig) -> None:
    """A bare WebSocket echo reads and writes as often as a bridge with hits, so it shows what the sockets allow."""
    subjects: dict[tuple[str, str], CachingPair | Echo | Nginx] = {
        (name, kind): CachingPair(rig, programs, cache)
        for name, programs in rig.versions("bridge").items() for kind, cache in (("forwarded", None), ("hits", {"for": "1h"}))}
    subjects["bridge", "a bare echo in its place"] = Echo(rig, None)
    if NGINX.exists():
        subjects |= {("nginx", "forwarded"): Nginx(rig, False), ("nginx", "hits"): Nginx(rig, True)}
    else:
        print(f"bench: nginx is left out; script/bootstrap --with-all-tests unpacks it as {NGINX}", file=sys.stderr)
    subjects = {name: subject for name, subject in subjects.items() if re.search(rig.options.subjects, name[0])}
    rows = []
    for shape in rig.options.shape or ("64x1", "64x64"):
        rounds = rig.alternate(subjects, lambda subject, shape=shape: subject.measure(*shape.split("x")))
        rows += [[shape, *name, f"{median(own, 'rate'):,.0f}", f"{ratio(own, rounds[name[0], 'forwarded']):.2f}",
                  f"{median(own, 'server user'):.2f} + {median(own, 'server system'):.2f}"] for name, own in rounds.items()]
    print_table(f"equal 931-byte calls at one gateway; {rig.method()}; CPU in µs a call, user + system",
                ["shape", "", "", "calls/s", "ratio to forwarded", "its CPU"], rows)


# ---- A hit beside MPREG servers


class PathWorld(ServerFederations):
    """eu is on the near side, with the server that is called and a neighbour. us is on the far side, with the function's owner."""

    def __init__(self, network: Network) -> None:
        self.network = network
        super().__init__()

    def _describe(self) -> None:
        self.make_authority()
        owner = Server(self, "us0", "us", ["job.same"])
        self.entry = Server(self, "eu0", "eu", [])
        self.neighbour = Server(self, "eu1", "eu", ["job.same"], [self.entry.url])
        far, self.near = self.bridge_pair(1, [owner], [self.entry, self.neighbour], RULES.replace(", purge_on: prices.changed", ""))
        self.sides = {FAR: [owner, far], NEAR: [self.entry, self.neighbour, self.near]}
        for config in (Path(bridge.config_file) for bridge in (far, self.near)):
            text = re.sub(r'(link_listen: "|connect: \[")127.0.0.1', rf"\g<1>{ADDRESSES[NEAR]}", config.read_text())
            config.write_text(text.replace("level: debug", "level: warn").replace("keepalive: 500ms\n", ""))

    def start(self) -> None:
        for side, processes in self.sides.items():
            with self.network.at(side):
                for process in processes:
                    process.start()
                    if isinstance(process, Server):
                        await_that(f"{process.name} listens", lambda server=process: server.call("rpc_list", {}), 120)
        with self.network.at(NEAR):
            self.entry.await_offers(self.near, "us.same")
            self.entry.await_offers(self.neighbour, "job.same")


def milliseconds(client: mpreg.Client, function: str, argument: int) -> float:
    began = time.perf_counter()
    if client.call(function, argument) != argument:
        sys.exit(f"bench: {function} gave a wrong answer")
    return (time.perf_counter() - began) * 1000


def show_latency(rig: Rig) -> None:
    if os.geteuid() != 0 or not os.path.exists("/dev/net/tun"):
        print("bench: the hit on path A is left out; it needs root and /dev/net/tun", file=sys.stderr)
        return
    network = Network(rig, PATHS["A"], "cubic")
    with closing(PathWorld(network)) as world, network.at(NEAR), mpreg.Client(world.entry.url) as client:
        misses = [milliseconds(client, "us.same", key) for key in range(20)]
        pairs = [(milliseconds(client, "job.same", 0), milliseconds(client, "us.same", 0)) for _ in range(TIMED_CALLS)]
        hits = world.near.link("us")["cache"]["hits"]
    if hits != TIMED_CALLS:
        sys.exit(f"bench: {hits} of {TIMED_CALLS} calls were hits")
    times = {"another server of the cluster": [pair[0] for pair in pairs], "hit": [pair[1] for pair in pairs], "miss": misses}
    usual = statistics.median(times["another server of the cluster"])
    print_table(f"one call at a time on path A, beside {'MPREG servers' if REFERENCE else 'stand-ins; set REFERENCE for real servers'}",
                ["answered by", "calls", "p50 ms", "p90 ms", "ratio"],
                [[name, len(own), f"{statistics.median(own):.2f}", f"{statistics.quantiles(own, n=10)[-1]:.2f}",
                  f"{statistics.median(own) / usual:.2f}"] for name, own in times.items()])


PARTS = {"hit rate": show_hit_rate, "latency": show_latency, "hits a second": show_rates, "equal calls": show_equal_calls,
         "outage": show_outage}


def show(rig: Rig) -> None:
    os.environ["INTEGRATION_PROGRAMS"] = str(BUILD)
    for part in (part for name, part in PARTS.items() if re.search(rig.options.rows, name)):
        with Rig(rig.options) as own:
            part(own)
