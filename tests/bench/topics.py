# SPDX-License-Identifier: Apache-2.0
"""Delivered publications a second: on loopback, through a hub, and with records over a wide-area path. A lost one ends the benchmark."""
import contextlib
import os
import re
import sys
import time
from collections.abc import Callable
from functools import partial
from pathlib import Path
from typing import Any, NamedTuple

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "integration"))

import pubsub
import wan
from rig import BUILD, ENDS, Rig, cpu_seconds, median, nats_server, print_table, ratio
from subjects import Bridge, NatsPair, nats_tls
from topic_world import TopicWorld
from wan_subjects import ADDRESSES, FAR, NEAR, Network, nats
from wan_worker import all_records

LOOPBACK = "931-byte publications on loopback"
HUB = "931-byte publications through a hub"
WIDE = "16 kB records over path A"
SERVERS = "CPU time of MPREG servers"
SERVER_RATE = 500
WINDOWS = {LOOPBACK: [1, 64, 1024], HUB: [1024], WIDE: [1024]}
SPOKE_COUNTS = [1, 10, 100]
HUB_WARM_SECONDS = 2  # new links begin with small windows
WIDE_WARM_SECONDS, WIDE_SECONDS = 4, 12


class Way(NamedTuple):
    """From the publisher to the subscriber."""
    protocol: str
    publisher_port: int
    subscriber_port: int | str  # or several, with commas
    pattern: str
    watched: dict[str, Any]

    def command(self, window: int, warm_seconds: float, seconds: float) -> list[Any]:
        return [ENDS / "bench_topics", self.protocol, self.publisher_port, self.subscriber_port, self.pattern, window, warm_seconds, seconds]


class TopicBridge(Bridge):
    def write_policy(self, more_of_import: dict[str, Any]) -> Path:
        export = {"id": "bench", "match": {"topic": "bench.{t**}"}, "set": {"topic": self.federation + ".bench.{t}"}, "action": "accept"}
        return self.rig.write(f"{self.port}-policy.yaml", {"policy": "bench", "links": self.links, "topics": {
            "export": {"rules": [export]},
            "import": {"rules": [{"id": "far", "match": {"topic": self.links[0] + ".**"}, "action": "accept"}]}}})


def start_node(rig: Rig, programs: Path, core: int | None, cluster_id: str, seeds: list[int]) -> tuple[int, Any]:
    port = rig.ports()
    config = {"node": {"cluster_id": cluster_id, "listen": f"ws://127.0.0.1:{port}", "seeds": [f"ws://127.0.0.1:{seed}" for seed in seeds]},
              "log": {"level": "warn"}}
    return port, rig.start(core, programs / "mpreg-node", "--config", rig.write(f"{port}.yaml", config), listens=port)


def bridges(rig: Rig, network: Network | None, programs: Path, link: dict[str, str] | None = None) -> Way:
    """A node and a bridge on each side. On loopback each side has a core."""
    host, cores = (ADDRESSES[FAR], [None, None]) if network else ("127.0.0.1", [0, 1])
    at = network.at if network else contextlib.nullcontext
    with at(FAR):
        far = TopicBridge(rig, programs, cores[FAR], "eu", {"us": None}, link_host=host, link=link)
        far_port, far_node = start_node(rig, programs, cores[FAR], "eu", [far.port])
    with at(NEAR):
        near = TopicBridge(rig, programs, cores[NEAR], "us", {"eu": far.link_port}, far_host=host, link=link)
        near_port, near_node = start_node(rig, programs, cores[NEAR], "us", [near.port])
    # A change of connection could reorder messages, so each node and its bridge must have dialed each other.
    for side, bridge in ((NEAR, near), (FAR, far)):
        with at(side):
            rig.wait_for("the node's connections", lambda bridge=bridge: any(
                node["dialed"] and node["inbound"] for node in bridge.page("/v1/status")["cluster"]["nodes"]))
    return Way("mpreg", near_port, far_port, "us.bench.topic",
               {"near node": near_node, "near": near.process, "far": far.process, "far node": far_node})


def bridges_alone(rig: Rig, _: None, programs: Path) -> Way:
    """The benchmark's ends are the nodes, as in the benchmark of calls."""
    far = TopicBridge(rig, programs, 1, "eu", {"us": None})
    near = TopicBridge(rig, programs, 0, "us", {"eu": far.link_port})
    return Way(f"nodes:{near.callers}", near.port, far.port, "us.bench.topic", {"near": near.process, "far": far.process})


def one_node(rig: Rig, _: None) -> Way:
    port, node = start_node(rig, BUILD, 0, "us", [])
    return Way("mpreg", port, port, "bench.topic", {"near node": node})


def leaf_pair(rig: Rig, network: Network | None, server: str) -> Way:
    if network:
        port = nats(network, server).port
        return Way("nats", port, port, "bench.topic", {})
    pair = NatsPair(rig, server)
    return Way("nats", pair.port, pair.far_port, "bench.topic", {side: pair.watched[side] for side in ("near", "far")})


def subjects(rig: Rig, more: dict[str, Callable[..., Way]], own: Callable[..., Way] = bridges,
             peer: Callable[..., Way] = leaf_pair) -> dict[str, Callable[..., Way]]:
    chosen = {**{name: partial(own, programs=programs) for name, programs in rig.versions("bridge").items()}, **more}
    for version, server in nats_server(rig.options).items():
        chosen[f"NATS {version}"] = partial(peer, server=server)
    return {name: start for name, start in chosen.items() if re.search(rig.options.subjects, name)}


def loopback(rig: Rig) -> None:
    alone = {f"{name} alone": partial(bridges_alone, programs=programs) for name, programs in rig.versions("bridges").items()}
    ways = {name: start(rig, None) for name, start in subjects(rig, {**alone, "one node": one_node}).items()}
    yardstick = next((name for name in ways if name.startswith("NATS")), None)
    processes = ["caller", "near node", "near", "far", "far node"]
    rows = []
    for window in rig.options.window or WINDOWS[LOOPBACK]:
        rounds = rig.alternate(ways, lambda way, window=window: rig.measure(None, way.command(window, 0, rig.options.seconds), way.watched))
        rows += [[window, name, f"{median(own, 'rate'):,.0f}", f"{ratio(own, rounds[yardstick]):.2f}" if yardstick else "",
                  *(f"{median(own, it + ' user'):.2f} + {median(own, it + ' system'):.2f}" if it + " user" in own[0] else "" for it in processes)]
                 for name, own in rounds.items()]
    print_table(f"{LOOPBACK}; {rig.method()}; CPU in µs a publication, user + system",
                ["window", "", "delivered/s", "ratio", "clients", *processes[1:]], rows)


class TransitBridge(Bridge):
    def write_policy(self, more_of_import: dict[str, Any]) -> Path:
        rule = {"id": "bench", "match": {"topic": "bench.**"}, "action": "accept"}
        exports = {"export": {"rules": [{**rule, "transit": self.federation == "hub"}]}} if self.federation in ("us", "hub") else {}
        imports = {"import": {"rules": [rule]}} if self.federation != "us" else {}
        return self.rig.write(f"{self.port}-policy.yaml", {"policy": "bench", "links": self.links, "topics": {**exports, **imports}})


def hub_of_bridges(rig: Rig, spoke_count: int, programs: Path) -> Way:
    """The benchmark's ends are the nodes, so a site is one process, as a leaf node is. All subscribers name the cluster eu."""
    names = [f"f{i}" for i in range(spoke_count)]
    hub = TransitBridge(rig, programs, None, "hub", dict.fromkeys(["us", *names]), link_handshakes={"burst": 2000})
    near = TransitBridge(rig, programs, None, "us", {"hub": hub.link_port})
    spokes = [TransitBridge(rig, programs, None, name, {"hub": hub.link_port}, cluster_id="eu") for name in names]
    rig.wait_for("all links", lambda: all(link["state"] == "up" for link in hub.page("/v1/links")["links"]))
    return Way(f"nodes:{rig.ports(1 + spoke_count)}", near.port, ",".join(str(spoke.port) for spoke in spokes), "bench.topic",
               {"origin": near.process, "hub": hub.process, "one spoke": spokes[0].process})


def hub_of_leaves(rig: Rig, spoke_count: int, server: str) -> Way:
    """Each site has a leaf node, with mTLS to the hub."""
    tls, leaf_port, ports = nats_tls(rig, "127.0.0.1"), rig.ports(), [rig.ports() for _ in range(1 + spoke_count)]
    config = rig.write("hub.conf", f'listen: "127.0.0.1:{rig.ports()}"\n'
                                   f'leafnodes {{ listen: "127.0.0.1:{leaf_port}", tls {{ {tls}, verify: true }} }}\n')
    hub = rig.start(None, server, "-c", config, listens=leaf_port)
    remote = f'leafnodes {{ remotes: [{{ url: "tls://127.0.0.1:{leaf_port}", tls {{ {tls} }} }}] }}\n'
    leaves = [rig.start(None, server, "-c", rig.write(f"{port}.conf", f'listen: "127.0.0.1:{port}"\n{remote}'), listens=port) for port in ports]
    return Way("nats", ports[0], ",".join(map(str, ports[1:])), "bench.topic", {"origin": leaves[0], "hub": hub, "one spoke": leaves[1]})


def through_hub(rig: Rig) -> None:
    processes, rows = ["caller", "origin", "hub", "one spoke"], []
    for spoke_count in rig.options.spokes or SPOKE_COUNTS:
        with Rig(rig.options) as own:
            ways = {name: start(own, spoke_count) for name, start in subjects(own, {}, hub_of_bridges, hub_of_leaves).items()}
            yardstick = next((name for name in ways if name.startswith("NATS")), None)
            for window in rig.options.window or WINDOWS[HUB]:
                rounds = own.alternate(ways, lambda way, own=own, window=window: own.measure(
                    None, way.command(window, HUB_WARM_SECONDS, rig.options.seconds), way.watched))
                rows += [[spoke_count, window, name, f"{median(figures, 'rate'):,.0f}",
                          f"{ratio(figures, rounds[yardstick]):.2f}" if yardstick else "",
                          *(f"{median(figures, it + ' user'):.2f} + {median(figures, it + ' system'):.2f}" for it in processes)]
                         for name, figures in rounds.items()]
    print_table(f"{HUB}; {rig.method()}; CPU in µs a publication, user + system",
                ["spokes", "window", "", "delivered/s to each", "ratio", "clients", *processes[1:]], rows)


def record_lines(size: int) -> str:
    """Arrays of records. Each record occurs once, so that a compressor finds no copy of it nearby."""
    text, boundary, lines, begin = all_records(), b',{"order_id"', [], 0
    while (end := text.find(boundary, begin + size)) > 0:
        lines.append(f"[{text[begin + 1:end].decode()}]\n")
        begin = end
    return "".join(lines)


def wide(rig: Rig) -> None:
    if os.geteuid() != 0 or not os.path.exists("/dev/net/tun"):
        print(f"bench: {WIDE} is left out; it needs root and /dev/net/tun", file=sys.stderr)
        return
    records, path, rows = rig.write("records", record_lines(wan.RESULT_SIZE)), wan.PATHS["A"], []
    chosen = subjects(rig, {"uncompressed": partial(bridges, programs=BUILD, link={"compression": "off"})})
    for window in rig.options.window or WINDOWS[WIDE]:
        for name, start in chosen.items():
            for algorithm in ["cubic", "bbr"] if name.startswith("NATS") else ["cubic"]:
                with Rig(rig.options) as own:
                    network = Network(own, path, algorithm)
                    command = start(own, network).command(window, WIDE_WARM_SECONDS, WIDE_SECONDS)
                    figures = own.result(own.start(None, *command, records, *network.namespaces))
                rows.append([window, name + ", BBR" * (algorithm == "bbr"), f"{figures['rate']:,}", f"{figures['mbit']:.1f}",
                             f"{figures['mbit'] / path.mbit:.2f}"])
    print_table(f"{WIDE} ({path.round_trip_ms} ms, {path.mbit} Mbit/s); one run of {WIDE_SECONDS} s",
                ["window", "", "delivered/s", "Mbit/s", "ratio to the path"], rows)


class ServerWorld(TopicWorld):
    """A server and a bridge on each side."""

    def __init__(self, programs: Path) -> None:
        self.programs = str(programs)
        super().__init__()

    def bridge(self, *arguments: Any, **options: Any) -> Any:
        bridge = super().bridge(*arguments, **options)
        bridge.programs = self.programs
        return bridge

    def measure(self, seconds: float) -> dict[str, float]:
        count, servers = round(SERVER_RATE * seconds), {"publisher's": self.us[0].popen, "subscriber's": self.eu[0].popen}
        with pubsub.Subscriber(self.eu[0], "us.news.bench") as subscriber, pubsub.Publisher(self.us[0]) as publisher:
            while not subscriber.payloads():
                publisher.publish("news.bench", -1)
                time.sleep(0.2)  # until the subscription has crossed
            before, began = {name: sum(cpu_seconds(it)) for name, it in servers.items()}, time.monotonic()
            for number in range(count):
                publisher.publish("news.bench", [number, "x" * 700])
                time.sleep(max(0, began + number / SERVER_RATE - time.monotonic()))  # until the next one is due
            subscriber.await_payload([count - 1, "x" * 700])
            return {name: (sum(cpu_seconds(it)) - before[name]) * 1e6 / count for name, it in servers.items()}


def server_time(rig: Rig) -> None:
    if not os.environ.get("REFERENCE"):
        print(f"bench: {SERVERS} is left out; it needs REFERENCE", file=sys.stderr)
        return
    os.environ["INTEGRATION_PROGRAMS"] = str(BUILD)
    with contextlib.ExitStack() as stack:
        worlds = {name: stack.enter_context(contextlib.closing(ServerWorld(programs))) for name, programs in rig.versions("bridge").items()}
        rounds = rig.alternate(worlds, lambda world: world.measure(rig.options.seconds))
    last, keys = list(rounds.values())[-1], ["publisher's", "subscriber's"]
    print_table(f"{SERVERS} at {SERVER_RATE} publications a second; {rig.method()}; µs a publication, and the ratio to the last row", ["", *keys],
                [[name, *(f"{median(own, key):.0f} ({ratio(own, last, key):.2f})" for key in keys)] for name, own in rounds.items()])


def show(rig: Rig) -> None:
    for title, benchmark in ((LOOPBACK, loopback), (HUB, through_hub), (WIDE, wide), (SERVERS, server_time)):
        if re.search(rig.options.rows, title):
            with Rig(rig.options) as own:
                benchmark(own)
