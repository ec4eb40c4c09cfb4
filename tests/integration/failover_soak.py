# SPDX-License-Identifier: Apache-2.0
"""failover_soak.py SECONDS RELEASED_PROGRAMS [--servers] - bridges go and return under load. Run it with script/soak.

us and eu have two bridges each, in a full mesh over an emulated path. A third partner, ap, has one bridge, and reaches us
in transit through eu. The four bridges begin as the released programs and are upgraded one by one. Then restarts, renewals,
blackouts, drains and kills take turns, and our nodes also use target_cluster to call a name that each federation has.

No call may run twice. A call may fail only if it overlaps a kill; these are counted.
"""
from __future__ import annotations

import argparse
import collections
import itertools
import json
import os
import re
import sys
import threading
import time
from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager
from pathlib import Path
from typing import Any, NamedTuple

sys.path.append(str(Path(__file__).resolve().parents[1] / "bench"))

import mpreg
from rig import Rig
from servers import Server
from wan_subjects import ADDRESSES, FAR, NEAR, Network, Shape
from world import World, await_that, free_port

PATH = Shape(round_trip_ms=80, mbit=100)
MESH = ["us-1", "eu-1", "us-2", "eu-2"]
LINKS = [(dialer, acceptor) for dialer in ("us-1", "us-2", "ap-1") for acceptor in ("eu-1", "eu-2")]
DIRECTIONS = [("us", "eu"), ("eu", "us"), ("ap", "eu"), ("eu", "ap"), ("ap", "us"), ("us", "ap")]
TARGETED = [("us", "eu"), ("eu", "us"), ("ap", "eu")]
COMMON_FUNCTION = "pay.local"
SMALL_CALLERS = 4
LARGE_SIZE = 300_000
BLACKOUT_SECONDS = 8
ABSENCE_SECONDS = 2
REST_SECONDS = 3
LEAVE_SECONDS = 35


class Call(NamedTuple):
    key: str
    began: float
    ended: float
    error: str
    far: str


class Event(NamedTuple):
    name: str
    began: float
    ended: float
    may_lose: bool


class Sites(World):
    """eu is at the far end of the path. With `servers`, us and eu have an MPREG server in place of our node."""

    def __init__(self, network: Network, servers: bool) -> None:
        super().__init__()
        self.network = network
        self.make_authority()
        self.token = self.write("token", os.urandom(16).hex())
        os.chmod(self.token, 0o600)
        self.nodes: dict[str, Any] = {
            own: Server(self, f"{own}-node", own, ["pay.same"]) if servers and own != "ap"
            else self.node(f"{own}-node", own, free_port(), [], [("pay.charge", "public"), (COMMON_FUNCTION, "public")])
            for own in ("us", "eu", "ap")}
        self.link_ports = {acceptor: free_port() for _, acceptor in LINKS}
        self.bridges = {name: self.add_bridge(name) for name in [*MESH, "ap-1"]}
        for process in self.processes:  # default timers, and the path's address
            config = Path(process.config_file)
            config.write_text(config.read_text().replace("keepalive: 500ms\n", "").replace("level: debug", "level: info")
                              .replace('link_listen: "127.0.0.1', f'link_listen: "{ADDRESSES[FAR]}'))

    def add_bridge(self, name: str) -> Any:
        own = name[:2]
        peers = [a if b == name else b for a, b in LINKS if name in (a, b)]
        links = [json.dumps({"name": peer, "federation": peer[:2], "bridge": peer, **(
            {"accept": True} if own == "eu" else {"connect": [f"{ADDRESSES[FAR]}:{self.link_ports[peer]}"]})}) for peer in peers]
        function = "pay.same" if isinstance(self.nodes[own], Server) else "pay.charge"
        exports: list[dict[str, Any]] = [
            {"id": "pay", "match": {"function": function}, "set": {"function": f"{own}.pay"}, "action": "accept"},
            {"id": "common", "match": {"function": COMMON_FUNCTION}, "action": "accept"}]
        if own == "eu":
            exports.append({"id": "through", "match": {"function": "*.pay"}, "transit": True, "action": "accept"})
        policy = self.write(f"{name}.policy", json.dumps({
            "policy": own, "links": peers, "link_federations": {peer: peer[:2] for peer in peers},
            "export": {"rules": exports},
            "import": {"rules": [{"id": "pay", "match": {"function": ["*.pay", COMMON_FUNCTION]}, "action": "accept"}]}}))
        self.make_certificate(own, name)
        return self.bridge(name, own, free_port(), [self.nodes[own].url], links, self.link_ports.get(name), [policy],
                           token_file=self.token, more=f"leave_time: {LEAVE_SECONDS}s\n" if name in MESH else "")

    def at(self, name: str) -> AbstractContextManager[None]:
        """The side of this federation or bridge. Threads and processes stay on the side where they were started."""
        side: AbstractContextManager[None] = self.network.at(FAR if name.startswith("eu") else NEAR)
        return side

    def start(self, released: str) -> None:
        for own, node in self.nodes.items():
            with self.at(own):
                node.start()
                await_that(f"{node.name} listens", lambda node=node: node.call("rpc_list", {}), 120)
        for name, bridge in self.bridges.items():
            if name in MESH:
                bridge.programs = released
            with self.at(name):
                bridge.start()
        self.await_whole()

    def is_whole(self, name: str) -> bool:
        bridge = self.bridges[name]
        offered = {item["identity"]["name"] for item in self.nodes[name[:2]].call("rpc_list", {})["items"] if item["node_id"] == bridge.url}
        return bool(bridge.is_ready()) and offered >= {f"{far}.pay" for own, far in DIRECTIONS if own == name[:2]}

    def await_whole(self) -> None:
        for name in self.bridges:
            with self.at(name):
                await_that(f"{name} has its links and offers its imports", lambda name=name: self.is_whole(name), 90)

    def executions(self) -> dict[str, list[str]]:
        """For each call, the federations that ran it."""
        places = collections.defaultdict(list)
        for own, node in self.nodes.items():
            for key in re.findall(r"call-\d+", Path(node.executed_file).read_text(encoding="utf-8")):
                places[key].append(own)
        return places


class Soak:
    def __init__(self, world: Sites) -> None:
        self.world = world
        self.numbers = itertools.count()
        self.calls: list[Call] = []
        self.events: list[Event] = []
        self.faults: list[str] = []
        self.ending = threading.Event()
        self.callers: list[threading.Thread] = []

    def keep_calling(self, own: str, far: str, size: int, pause_seconds: float, targeted: bool = False) -> None:
        command = {"fun": COMMON_FUNCTION, "target_cluster": far} if targeted else {"fun": f"{far}.pay"}
        way = f"{own} to {far}{' by target_cluster' * targeted}"
        try:
            with mpreg.Client(self.world.nodes[own].url) as client:
                while not self.ending.wait(pause_seconds):
                    key, began = f"call-{next(self.numbers)}", time.monotonic()
                    value = f"{key} {os.urandom(size // 2).hex()}"
                    answer = client.finish(client.begin([{"name": "result_of_call", "args": [value], **command}]))
                    error = "" if answer["r"] == {"result_of_call": value} else f"{way}: {json.dumps(answer)[:300]}"
                    self.calls.append(Call(key, began, time.monotonic(), error, far))
        finally:
            if not self.ending.is_set():
                self.faults.append(f"a client of {own} has lost its connection, or got no answer")

    # ---- events; each gets one bridge, and runs on its side

    def restart(self, bridge: Any) -> None:
        bridge.popen.terminate()
        if bridge.popen.wait(LEAVE_SECONDS + 15) != 0:
            self.faults.append(f"{bridge.name} has ended with {bridge.popen.returncode}")
        time.sleep(ABSENCE_SECONDS)
        bridge.start()

    def upgrade(self, bridge: Any) -> None:
        bridge.programs = None
        self.restart(bridge)

    def kill(self, bridge: Any) -> None:
        bridge.kill()
        time.sleep(ABSENCE_SECONDS)
        bridge.start()

    def renew(self, bridge: Any) -> None:
        wanted = bridge.metric("mpreg_link_resumes_total") + sum(bridge.name in link for link in LINKS)
        self.world.ctl_ok("cert", "issue", "--ca", self.world.folder, "--federation", bridge.name[:2], "--bridge", bridge.name,
                          "--force", "--out", self.world.path(bridge.name))
        await_that(f"{bridge.name} uses its new certificate", lambda: bridge.metric("mpreg_link_resumes_total") >= wanted)

    def black_out(self, _: Any) -> None:
        self.world.network.drop(-1)
        time.sleep(BLACKOUT_SECONDS)
        self.world.network.drop(0)

    def drain(self, bridge: Any) -> None:
        links = [link["name"] for link in bridge.get_json("/v1/links")["links"]]
        for verb, state in ("drain", "drained"), ("enable", "up"):
            for link in links:
                self.world.ctl_ok("--admin", bridge.admin_url, "link", verb, link, "--token-file", self.world.token)
            for link in links:
                bridge.await_link(link, state)
            time.sleep(ABSENCE_SECONDS)

    def rounds(self) -> Iterator[list[tuple[str, Callable[[Any], None], str]]]:
        yield [("upgrade of a released bridge", self.upgrade, name) for name in MESH]
        for name in itertools.cycle(MESH):
            yield [("restart beside a sibling", self.restart, name), ("new certificate", self.renew, name),
                   (f"blackout of {BLACKOUT_SECONDS} s", self.black_out, name), ("restart of the only bridge", self.restart, "ap-1"),
                   ("drain of a bridge's links", self.drain, name), ("kill", self.kill, name)]

    def disturb(self, seconds: float) -> None:
        """Each kind of event happens at least once."""
        end = time.monotonic() + seconds
        for number, events in enumerate(self.rounds()):
            for title, act, name in events:
                time.sleep(REST_SECONDS)
                if self.faults or (number > 1 and time.monotonic() > end):
                    return
                began = time.monotonic()
                with self.world.at(name):
                    act(self.world.bridges[name])
                self.world.await_whole()
                self.events.append(Event(title, began, time.monotonic(), act == self.kill))

    def start_caller(self, own: str, *arguments: Any) -> None:
        self.callers.append(threading.Thread(target=self.keep_calling, args=(own, *arguments), daemon=True))
        with self.world.at(own):
            self.callers[-1].start()

    def start_targeted_callers(self) -> None:
        for own, far in TARGETED:
            if not any(isinstance(self.world.nodes[name], Server) for name in (own, far)):
                self.start_caller(own, far, 100, 0.05, True)

    def run(self, seconds: float) -> None:
        for own, far in DIRECTIONS:
            for size, pause_seconds in [(LARGE_SIZE, 3), *[(100, 0.05)] * SMALL_CALLERS]:
                self.start_caller(own, far, size, pause_seconds)
        self.start_targeted_callers()
        try:
            self.disturb(seconds)
        finally:
            self.ending.set()
            for thread in self.callers:
                thread.join()

    def judge(self) -> None:
        """A call belongs to the first event that it overlaps."""
        executions = self.world.executions()
        by_event = collections.defaultdict(list)
        for call in self.calls:
            event = next((it for it in self.events if call.began < it.ended and it.began < call.ended), Event("none", 0, 0, False))
            by_event[event.name].append(call)
            if call.error and not event.may_lose:
                self.faults.append(f"{event.name}: {call.key} failed after {call.ended - call.began:.1f} s: {call.error}")
            places = executions.get(call.key, [])
            if places != [call.far] and (places or not call.error):
                self.faults.append(f"{event.name}: {call.key} for {call.far} ran in {places}")
        if len(self.calls) != next(self.numbers):
            self.faults.append("some calls got no answer")
        print(f"{'event':30} {'times':>5} {'calls':>7} {'failed':>6} {'longest':>9}")
        for name, calls in by_event.items():
            print(f"{name:30} {sum(it.name == name for it in self.events):5} {len(calls):7} {sum(bool(it.error) for it in calls):6} "
                  f"{max(it.ended - it.began for it in calls):7.1f} s")
        counts = [len(places) for places in executions.values()]
        print(f"{len(self.calls)} calls, {sum(counts)} executions, {sum(count > 1 for count in counts)} ran twice")


def main(seconds: float, released: str, servers: bool) -> int:
    with Rig(argparse.Namespace()) as rig:
        world = Sites(Network(rig, PATH, "cubic"), servers)
        soak, passed = Soak(world), False
        try:
            world.start(released)
            soak.run(seconds)
            soak.judge()
            passed = not soak.faults
        finally:
            if not passed:
                print(world.tell(), file=sys.stderr)
            for bridge in world.bridges.values():
                if bridge.is_running():
                    bridge.kill()  # TERM would wait for leave_time
            world.close()
    for fault in soak.faults[:20]:
        print(f"FAULT: {fault}")
    print(f"soak: {'ok' if passed else 'failed'}, {seconds / 60:g} minutes")
    return 0 if passed else 1


if __name__ == "__main__":
    sys.exit(main(float(sys.argv[1]), sys.argv[2], "--servers" in sys.argv))
