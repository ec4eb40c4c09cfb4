# SPDX-License-Identifier: Apache-2.0
"""What the benchmark `interfaces` measures: the bridge of us and its node, with the partner eu and with spokes, while calls flow."""
import mmap
import random
import struct
import sys
import time
from pathlib import Path
from subprocess import Popen
from typing import Any, NamedTuple

from rig import BUILD, ENDS, ROOT, Rig
from subjects import Bridge

sys.path.append(str(ROOT / "tests/integration"))
import mpreg

WORKER = """import json, sys
for line in sys.stdin:
    print(json.dumps({"id": json.loads(line)["id"], "result": 1}), flush=True)
"""
GROUPS = 100  # a function's name begins with g0 to g99
CALL_EVERY_MS = 10
OPEN_CALLS = 50
REST_PROBE_MS = 20.0


class Size(NamedTuple):
    functions: int = 1000  # in each of the two clusters
    rules: int = GROUPS  # that export to eu
    versions: int = 10  # of one more function in each cluster
    partners: int = 10  # beside eu


class Meter:
    """The CPU time of a daemon, and the longest turn of its loop. Start the daemon with `prefix`, and set `process`."""
    process: Popen[str]

    def __init__(self, rig: Rig, name: str) -> None:
        path = rig.write(f"{name}.turns", "\0" * 8)
        self.prefix = ["env", f"LD_PRELOAD={BUILD}/tests/loop_turns.so", f"LOOP_TURNS={path}"]
        with open(path, "r+b") as file:
            self.longest = mmap.mmap(file.fileno(), 0)

    def cpu_ms(self) -> float:
        """Of all threads. The clock's id is that of clock_getcpuclockid(3), which Python lacks."""
        return time.clock_gettime(~self.process.pid << 3 | 2) * 1000

    def await_rest(self) -> None:
        """A command can end before the work that it has caused."""
        before_ms = -REST_PROBE_MS
        while (used_ms := self.cpu_ms()) - before_ms > REST_PROBE_MS / 3:
            before_ms = used_ms
            time.sleep(REST_PROBE_MS / 1000)  # between two readings of the CPU time

    def take_hold_ms(self) -> float:
        """The longest turn since the last call."""
        longest_ns: int = struct.unpack("Q", self.longest)[0]
        self.longest[:] = bytes(8)
        return longest_ns / 1e6


def draw_word(draw: random.Random) -> str:
    return "".join(draw.choices("abcdefghijklmnopqrstuvwxyz", k=draw.randint(5, 12)))


def policy_text(name: str, links: list[str], exports: list[str], prefix: str) -> str:
    return (f"policy: {name}\nlinks: [{', '.join(links)}]\nexport:\n  rules:\n" + "".join(f"    - {rule}\n" for rule in exports) +
            f'import:\n  rules:\n    - {{id: far, match: {{function: "{{name**}}"}}, set: {{function: "{prefix}{{name}}"}}, action: accept}}\n')


def export_rule(number: int, word: str) -> str:
    """The first rules export a group each. The others match no function, and every tenth of those rejects."""
    if number >= GROUPS and number % 10 == 0:
        return f'{{id: r{number}, match: {{function: "{word}.*"}}, action: reject}}'
    return f'{{id: r{number}, match: {{function: "g{number}.*", tags: {{none: [{word}]}}}}, action: accept}}'


class Site:
    def __init__(self, rig: Rig, size: Size) -> None:
        draw = random.Random(rig.options.seed)
        self.rig, self.size = rig, size
        self.names = [f"g{i % GROUPS}.{draw_word(draw)}{i}" for i in range(size.functions)]
        self.functions: list[dict[str, Any]] = [{"name": name, "tags": [draw_word(draw)]} for name in self.names]
        self.meters = {"bridge": Meter(rig, "bridge"), "node": Meter(rig, "node")}
        self.spokes = [f"f{i}" for i in range(size.partners)]
        self.rules = [export_rule(i, draw_word(draw)) for i in range(size.rules)]
        self.start_bridges()
        self.node_port, self.node_admin_port, self.far_port = rig.ports(), rig.ports(), rig.ports()
        rig.write("worker.py", WORKER)
        self.meters["node"].process = rig.start(None, *self.meters["node"].prefix, BUILD / "mpreg-node", "--config", self.write_own_node(),
                                                listens=self.node_admin_port)
        self.far_node = self.start_node(self.far, self.far_port, self.functions)
        for bridge in (self.bridge, self.far):
            self.start_node(bridge, rig.ports(), [{"name": "g2.versions", "version": f"1.{i}.0"} for i in range(size.versions)])
        self.spoke_process = rig.start(None, ENDS / "bench_spokes", self.bridge.link_port, rig.folder, size.partners)
        self.wait_for_imports()
        rig.start(None, *self.bridge.load("f0.echo", 1, 1, 86400, CALL_EVERY_MS))
        self.values = {"function": draw.choice(self.names), "spoke": draw.choice(self.spokes), "url": f"ws://127.0.0.1:{self.node_port}",
                       "node": f"--admin http://127.0.0.1:{self.node_admin_port} --token-file token", "node_file": f"{self.node_port}.yaml"}

    def start_bridges(self) -> None:
        rig = self.rig
        for name in self.spokes:
            rig.certificate(name)
        self.write_policies()
        rig.write("far.yaml", policy_text("far", ["us"], ['{id: all, match: {function: "g*.*"}, action: accept}'], "us."))
        self.far = Bridge(rig, BUILD, None, "eu", {"us": None}, policies=["far.yaml"])
        self.bridge = Bridge(rig, BUILD, None, "us", {"eu": self.far.link_port, **dict.fromkeys(self.spokes)}, wrapper=self.meters["bridge"].prefix,
                             policies=["eu.yaml", "even.yaml", "odd.yaml"], state_dir="state", link_handshakes={"burst": 2000})
        self.meters["bridge"].process = self.bridge.process

    def write_policies(self) -> None:
        """next.yaml is eu.yaml with one more rule."""
        self.rig.write("eu.yaml", policy_text("eu", ["eu"], self.rules, "eu."))
        self.rig.write("next.yaml", policy_text("eu", ["eu"], ['{id: next, match: {function: "g7.a*"}, action: reject}', *self.rules], "eu."))
        exports = [f'{{id: s{i}, match: {{function: "g{i}.*"}}, action: accept}}' for i in (0, 1)]
        for first, name in enumerate(("even", "odd")):  # a bridge stores unshares for at most 512 partners
            self.rig.write(f"{name}.yaml", policy_text(name, self.spokes[first::2], exports, ""))

    def write_node(self, bridge: Bridge, port: int, functions: list[dict[str, Any]], **more: Any) -> Path:
        return self.rig.write(f"{port}.yaml", {
            "node": {"cluster_id": bridge.federation, "listen": f"ws://127.0.0.1:{port}", "seeds": [f"ws://127.0.0.1:{bridge.port}"]},
            "log": {"level": "warn"}, "functions": [{**function, "exec": [sys.executable, "worker.py"]} for function in functions], **more})

    def start_node(self, bridge: Bridge, port: int, functions: list[dict[str, Any]]) -> Popen[str]:
        return self.rig.start(None, BUILD / "mpreg-node", "--config", self.write_node(bridge, port, functions), listens=port)

    def write_own_node(self) -> Path:
        return self.write_node(self.bridge, self.node_port, self.functions, admin={"listen": f"127.0.0.1:{self.node_admin_port}", "token_file": "token"})

    def change_one_tag(self) -> None:
        self.functions[0]["tags"][0] += "x"
        self.write_own_node()

    def wait_for_imports(self) -> None:
        count = self.size.functions + self.size.versions

        def is_complete() -> bool:
            if self.spoke_process.poll() is not None:
                sys.exit("bench: the spokes have ended, as they do when one of their links closes")
            totals = [self.bridge.page(f"/v1/functions?limit=0&{query}")["total"] for query in ("side=imported", "side=exported&link=eu")]
            return totals == [(count if self.far_node.poll() is None else self.size.versions) + self.size.partners, count]
        self.rig.wait_for("the functions", is_complete, 300)

    def use_all(self) -> None:
        """Call each function once, in both directions."""
        for port, prefix in ((self.node_port, "eu."), (self.far_port, "us.")):
            with mpreg.Client(f"ws://127.0.0.1:{port}") as client:
                for first in range(0, len(self.names), OPEN_CALLS):
                    for call in [client.begin_call(prefix + name) for name in self.names[first:first + OPEN_CALLS]]:
                        if error := client.finish(call).get("error"):
                            sys.exit(f"bench: a call has failed: {error}")

    def lose_imports(self) -> None:
        self.far_node.terminate()
        self.far_node.wait()
        self.wait_for_imports()
