# SPDX-License-Identifier: Apache-2.0
"""Links that share a hub (calls beside a partner at its limits; memory), and bridges that share a load."""
from __future__ import annotations

import functools
import json
import re
import subprocess
import urllib.request
from pathlib import Path
from typing import Any, NamedTuple

from rig import BUILD, ENDS, Rig, cpu_seconds, median, print_table, ratio, run
from subjects import Bridge, build_yardstick, loadgen

Figures = dict[str, float]
SILENT_WORKER = ["sed", "d"]
# The CPU time of a call depends on how many arrive together, so each bridge has the same number open, whatever their number.
OPEN_CALLS_A_BRIDGE = (4, 256)
HUB_LINKS = 1024
HUB_FUNCTIONS = 10_000


class Excess(NamedTuple):
    """The calls that the partner keeps open."""
    function: str
    depth: int
    argument_size: int


LIMITS = {"bench.rated": {"rate": "1000/s"}, "bench.few": {"in_flight": 100}, "bench.small": {"args": "1KiB"}}
EXCESSES = {"call slots (default)": Excess("bench.silent", 70_000, 10), "rate: 1000/s": Excess("bench.rated", 256, 500),
            "in_flight: 100": Excess("bench.few", 256, 500), "args: 1KiB": Excess("bench.small", 16, 1_000_000),
            "none; 256 open calls": Excess("bench.echo", 256, 500)}


def start_node(rig: Rig, programs: Path, bridges: list[Bridge], functions: list[dict[str, Any]]) -> int:
    """A node in the bridges' cluster. Returns its port."""
    port: int = rig.ports()
    config = {"node": {"cluster_id": bridges[0].federation, "listen": f"ws://127.0.0.1:{port}",
                       "seeds": [f"ws://127.0.0.1:{bridge.port}" for bridge in bridges]},
              "functions": functions, "log": {"level": "error"}}
    rig.start(1, programs / "mpreg-node", "--config", rig.write(f"{port}.yaml", config), listens=port)
    return port


def calls_ended(bridge: Bridge, label: str = "") -> float:
    direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    with direct.open(f"http://127.0.0.1:{bridge.admin_port}/metrics") as answer:
        lines = answer.read().decode().splitlines()
    return sum(float(line.split()[-1]) for line in lines if line.startswith("mpreg_calls_total{") and label in line)


class LimitingBridge(Bridge):
    def write_policy(self, more_of_import: dict[str, Any]) -> Path:
        path: Path = super().write_policy(more_of_import)
        policy = json.loads(path.read_text())
        policy["export"]["rules"][:0] = [
            {"id": name, "match": {"function": name}, "set": {"function": f"hub.{name}"}, "limits": limits, "action": "accept"}
            for name, limits in LIMITS.items()]
        path.write_text(json.dumps(policy))
        return path


class SharedHub:
    """The hub has core 0. The measured federation us, the hub's nodes and the partner f0 share core 1."""

    def __init__(self, rig: Rig, programs: Path) -> None:
        rig.certificate("f0")
        self.rig = rig
        self.hub = LimitingBridge(rig, programs, 0, "hub", {"us": None, "f0": None}, resume_window="0s")
        self.near = Bridge(rig, programs, 1, "us", {"hub": self.hub.link_port})
        self.hub.serve("bench.echo")
        self.hub.serve("bench.rated")
        start_node(rig, programs, [self.hub], [{"name": name, "tags": ["public"], "exec": SILENT_WORKER}
                                               for name in ("bench.silent", "bench.few", "bench.small")])

    def calls(self) -> Figures:
        """Four calls every millisecond, which leaves most of core 1 to the partner."""
        load = self.rig.start(1, *self.near.load("hub.bench.echo", 4, 1, self.rig.options.seconds, 1))
        figures: Figures = self.rig.result(load)
        return figures

    def partner_calls(self) -> float:
        return calls_ended(self.hub, 'port="f0"')

    def round(self, excess: Excess) -> tuple[Figures, Figures]:
        alone = self.calls()
        before = self.partner_calls()
        # At idle priority, since a partner runs on another machine.
        process = self.rig.start(1, "chrt", "--idle", 0, ENDS / "bench_spokes", self.hub.link_port, self.rig.folder, 1,
                                 f"hub.{excess.function}", excess.depth, excess.argument_size)
        self.rig.wait_for("the partner's limit", lambda: self.partner_calls() > before + min(excess.depth, 2000))
        before = self.partner_calls()
        beside = {**self.calls(), "partner": (self.partner_calls() - before) / self.rig.options.seconds}
        if process.poll() is not None:
            raise SystemExit("bench: the partner has lost its link")
        process.terminate()
        process.wait()
        self.calls()  # meanwhile the hub ends the partner's calls
        return alone, beside


def partner(rig: Rig) -> None:
    rows = []
    for limit, excess in EXCESSES.items():
        first = len(rig.processes)
        hubs = {name: SharedHub(rig, programs) for name, programs in rig.versions("bridge").items()}
        for name, rounds in rig.alternate(hubs, lambda hub, excess=excess: hub.round(excess)).items():
            alone, beside = zip(*rounds)
            rows.append([limit, name, f"{median(beside, 'partner'):,.0f}", median(alone, "p99"), median(beside, "p99"),
                         *(f"{ratio(beside, alone, key):.2f}" for key in ("p50", "p99"))])
        for process in rig.processes[first:]:
            process.kill()
    print_table(f"calls of one link beside a partner that exceeds a limit as fast as it can; none failed; {rig.method()}",
                ["the partner's limit", "", "its calls/s", "p99 µs alone", "p99 µs beside", "p50 ratio", "p99 ratio"], rows)


def megabytes(process: subprocess.Popen[str], field: str) -> str:
    kilobytes = re.findall(rf"{field}:\s*(\d+)", Path(f"/proc/{process.pid}/status").read_text())[0]
    return f"{int(kilobytes) * 1024 / 1e6:.1f}"


def measure_memory(rig: Rig, programs: Path, federations: list[str]) -> list[str]:
    bridge = Bridge(rig, programs, 0, "hub", dict.fromkeys(federations), link={"max_bridges": 4},
                    link_handshakes={"burst": 10 * HUB_LINKS})
    start_node(rig, programs, [bridge], [{"name": f"team.f{i}", "tags": ["public" if i < 10 else "internal"],
                                          "exec": SILENT_WORKER} for i in range(HUB_FUNCTIONS)])
    rig.wait_for("the catalog", lambda: bridge.page("/v1/status")["cluster"]["functions_known"] >= HUB_FUNCTIONS, 180)
    down = megabytes(bridge.process, "VmRSS")
    rig.start(1, ENDS / "bench_spokes", bridge.link_port, rig.folder, HUB_LINKS)
    rig.wait_for("all links", lambda: all(link["state"] == "up" for link in bridge.page("/v1/links")["links"]), 180)
    return [down, megabytes(bridge.process, "VmRSS"), megabytes(bridge.process, "VmHWM")]


def memory(rig: Rig) -> None:
    federations = [f"f{i}" for i in range(HUB_LINKS)]
    for federation in federations:
        rig.certificate(federation)
    print_table(f"resident MB of a hub with {HUB_LINKS:,} partners of one policy and {HUB_FUNCTIONS:,} functions, 10 of them exported",
                ["", "links down", "links up", "peak"],
                [[name, *measure_memory(rig, programs, federations)] for name, programs in rig.versions("bridge").items()])


class Bridges:
    """`count` bridges on core 0 dial the bridge of eu; everything else has core 1.

    Siblings are in one cluster and use one link. Otherwise each has a federation, a cluster and a link of its own.
    """

    def __init__(self, rig: Rig, count: int, siblings: bool) -> None:
        self.rig = rig
        federations = ["us" if siblings else f"f{number}" for number in range(count)]
        self.far = Bridge(rig, BUILD, 1, "eu", dict.fromkeys(federations), link={"max_bridges": count if siblings else 1})
        self.bridges = [self.add_bridge(federation, f"{federation}-{count}-{number}") for number, federation in enumerate(federations)]
        self.node_ports = [start_node(rig, BUILD, cluster, []) for cluster in ([self.bridges] if siblings else [[it] for it in self.bridges])]
        for bridge in [self.far, *self.bridges]:
            bridge.serve("bench.echo")
        rig.wait_for("the imports", lambda: all(link["functions"]["imported"] and link["state"] == "up"
                                                for bridge in [self.far, *self.bridges] for link in bridge.page("/v1/links")["links"]))

    def add_bridge(self, federation: str, name: str) -> Bridge:
        folder = self.rig.folder
        run(BUILD / "mpregctl", "cert", "issue", "--ca", folder / "ca", "--federation", federation, "--bridge", name, "--out", folder / name)
        return Bridge(self.rig, BUILD, 0, federation, {"eu": self.far.link_port}, bridge={"name": name, "federation": federation},
                      tls={"cert_file": f"{name}.pem", "key_file": f"{name}.key", "ca_file": "ca/ca.pem"})

    def measure(self, commands: list[list[Any]]) -> Figures:
        def counters() -> tuple[list[float], float]:
            return ([calls_ended(bridge, 'result="ok"') for bridge in self.bridges],
                    sum(sum(cpu_seconds(bridge.process)) for bridge in self.bridges))

        calls_before, cpu_before = counters()
        made = sum(self.rig.result(load)["calls"] for load in [self.rig.start(1, *command) for command in commands])
        calls_after, cpu_after = counters()
        calls = [after - before for before, after in zip(calls_before, calls_after)]
        if sum(calls) < 0.99 * made:
            raise SystemExit("bench: calls have failed")
        return {"least": min(calls) / sum(calls), "most": max(calls) / sum(calls), "cpu": (cpu_after - cpu_before) * 1e6 / sum(calls)}

    def called_from_afar(self, open_calls: int) -> Figures:
        functions = ",".join(f"{bridge.federation}.bench.echo" for bridge in self.bridges)
        return self.measure([self.far.load(functions, len(self.bridges), open_calls, self.rig.options.seconds)])

    def called_directly(self, open_calls: int) -> Figures:
        return self.measure([bridge.load("eu.bench.echo", 1, open_calls, self.rig.options.seconds) for bridge in self.bridges])

    def called_by_node(self) -> Figures:
        request = self.rig.write("request.json", json.dumps(
            {"role": "rpc", "cmds": [{"name": "a", "fun": "eu.bench.echo", "args": ["x" * 500]}], "u": "@" * 16}, separators=(",", ":")))
        return self.measure([loadgen(self.rig, self.node_ports[0], 64, 1, "--payload", request, "--find", '"u":"')])


def spread(rig: Rig) -> None:
    """Four processes on one core wake more often than one, and share its caches. Four unrelated bridges do the same."""
    build_yardstick()
    subjects = {"one": Bridges(rig, 1, True), "unrelated": Bridges(rig, 4, False), "siblings": Bridges(rig, 4, True)}
    siblings = subjects["siblings"]
    shares = {"the far bridge": siblings.called_from_afar(16), "a node of their cluster": siblings.called_by_node()}
    print_table("shares of four bridges of one federation", ["calls come from", "shares"],
                [[chooser, f"{figures['least']:.1%} to {figures['most']:.1%}"] for chooser, figures in shares.items()])
    rows = []
    for direction, method in ("incoming", Bridges.called_from_afar), ("outgoing", Bridges.called_directly):
        for open_calls in OPEN_CALLS_A_BRIDGE:
            rounds = rig.alternate(subjects, functools.partial(method, open_calls=open_calls))
            rows.append([direction, open_calls, *(f"{median(own, 'cpu'):.2f}" for own in rounds.values()),
                         f"{ratio(rounds['siblings'], rounds['unrelated'], 'cpu'):.2f}"])
    print_table(f"CPU µs a call; {rig.method()}",
                ["calls", "open calls a bridge", "one bridge", "four unrelated", "four siblings", "siblings to unrelated"], rows)
