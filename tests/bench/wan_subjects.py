# SPDX-License-Identifier: Apache-2.0
"""Emulated paths, and what carries calls over them. Callers are on the near side, functions on the far side."""
import contextlib
import ctypes
import json
import os
import re
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any, NamedTuple

import wan_worker
from rig import ENDS, Rig, run
from subjects import Bridge, nats_tls
from wan_clients import Client, MpregClient, NatsClient, wait
from wan_front import AUTHORITY, Nginx

NEAR, FAR = 0, 1
ADDRESSES = ["192.0.2.1", "192.0.2.2"]
WORKER = [sys.executable, wan_worker.__file__]
FUNCTIONS = ["small", "large"]
SERVED = [{"name": name, "tags": ["public"], "exec": [*WORKER, "exec"]} for name in FUNCTIONS]


class Shape(NamedTuple):
    round_trip_ms: int
    mbit: int
    loss_per_mille: int = 0
    uplink_kbit: int = 0  # from the near side; 0: as the other direction


def enter(namespace: int) -> None:
    if ctypes.CDLL(None, use_errno=True).setns(namespace, 0) != 0:
        raise OSError(ctypes.get_errno(), os.strerror(ctypes.get_errno()))


class Network:
    """Two namespaces with nothing but the path between them. `algorithm` is the congestion control of sockets that choose none."""

    def __init__(self, rig: Rig, shape: Shape, algorithm: str) -> None:
        self.rig, self.shape = rig, shape
        self.process = subprocess.Popen(["nice", "-n", "-5", str(ENDS / "bench_path"), *map(str, shape)], stdin=subprocess.PIPE,
                                        stdout=subprocess.PIPE, text=True)
        rig.processes.append(self.process)
        assert self.process.stdout is not None
        self.namespaces = self.process.stdout.readline().split()
        if len(self.namespaces) != 2:
            sys.exit("bench: the path could not be set up")
        for side in NEAR, FAR:
            with self.at(side):
                run("ip", "-batch", rig.write("ip", "link set lo up\nlink set wan0 up txqueuelen 10000\n"
                                                    f"route replace local 127.0.0.1 dev lo table local congctl {algorithm}\n"
                                                    f"address add {ADDRESSES[side]} dev wan0\n"
                                                    f"route add {ADDRESSES[1 - side]} dev wan0 congctl {algorithm}\n"))

    @contextlib.contextmanager
    def at(self, side: int) -> Iterator[None]:
        """Sockets and processes that are created meanwhile belong to this side."""
        with open("/proc/self/ns/net", "rb") as before, open(self.namespaces[side], "rb") as wanted:
            enter(wanted.fileno())
            try:
                yield
            finally:
                enter(before.fileno())

    def drop(self, port: int) -> None:
        """0: nothing. -1: everything. -2: packets above 1,400 bytes."""
        print(port, file=self.process.stdin, flush=True)


class Subject:
    """Small and large calls have a client and a worker each, so that they meet only in the transport."""

    def __init__(self, network: Network, clients: list[Client], gateways: list[Any], port: int = 0) -> None:
        self.network, self.gateways = network, gateways
        self.port = port  # of the NATS server on each side
        self.small, self.large = clients[:2]
        self.crowd = clients[1:]  # for many open calls, since a node limits those of one client
        network.rig.wait_for("the first calls", self.answers)

    def answers(self) -> bool:
        calls = [self.small.call(), self.large.call()]
        wait(calls, 1)
        return all(call.ok for call in calls)

    def peak_megabytes(self) -> float:
        sizes = [re.findall(r"VmHWM:\s*(\d+)", Path(f"/proc/{it.pid}/status").read_text())[0] for it in self.gateways]
        return max(map(int, sizes), default=0) * 1024 / 1e6


class Bridges(Subject):
    """A node and a bridge on each side. `link` has further keys for the links."""

    def __init__(self, network: Network, programs: Path, link: dict[str, str], far_count: int = 1) -> None:
        rig = network.rig
        with network.at(FAR):
            self.far = [Bridge(rig, programs, None, name, {"us": None}, link_host=ADDRESSES[FAR], link=link, prefix="eu")
                        for name in ["eu", "ap"][:far_count]]
            for bridge in self.far:
                self.start_node(programs, bridge, SERVED)
        with network.at(NEAR):
            self.near = Bridge(rig, programs, None, "us", {it.federation: it.link_port for it in self.far},
                               far_host=ADDRESSES[FAR], link=link)
            port = self.start_node(programs, self.near, [])
            super().__init__(network, [MpregClient("127.0.0.1", port, name) for name in FUNCTIONS + ["large"] * 4],
                             [it.process for it in [self.near, *self.far]])

    @staticmethod
    def start_node(programs: Path, bridge: Bridge, functions: list[Any]) -> int:
        port: int = bridge.rig.ports()
        config = {"node": {"cluster_id": bridge.federation, "listen": f"ws://127.0.0.1:{port}",
                           "seeds": [f"ws://127.0.0.1:{bridge.port}"]}, "functions": functions, "log": {"level": "warn"}}
        bridge.rig.start(None, programs / "mpreg-node", "--config", bridge.rig.write(f"{port}.yaml", config), listens=port)
        return port


class PublishingBridge(Bridge):
    """Also exports the topic that has its federation's name, and imports the partner's."""

    def write_policy(self, more_of_import: dict[str, Any]) -> Path:
        path: Path = super().write_policy(more_of_import)
        topics = {side: {"rules": [{"id": "news", "match": {"topic": f"{name}.news"}, "action": "accept"}]}
                  for side, name in (("export", self.federation), ("import", self.links[0]))}
        path.write_text(json.dumps({**json.loads(path.read_text()), "topics": topics}))
        return path


class FrontedBridges(Subject):
    """As Bridges, with nginx before the far bridge."""

    def __init__(self, network: Network, programs: Path) -> None:
        rig = network.rig
        with network.at(FAR):
            far = PublishingBridge(rig, programs, None, "eu", {"us": None}, link={"wss_accept": True})
            far_port = Bridges.start_node(programs, far, SERVED)
            self.nginx = Nginx(rig, ADDRESSES[FAR], far.link_port)
        with network.at(NEAR):
            near = PublishingBridge(rig, programs, None, "us", {"eu": far.link_port},
                                    link={"connect": [self.nginx.url + "/eu-1"], "wss_ca_file": AUTHORITY})
            self.bridges, self.node_ports = [near, far], [Bridges.start_node(programs, near, []), far_port]
            super().__init__(network, [MpregClient("127.0.0.1", self.node_ports[NEAR], name) for name in FUNCTIONS],
                             [near.process, far.process])


def bare_tcp(network: Network) -> Subject:
    """One connection without TLS, shared by all calls."""
    port = network.rig.ports()
    with network.at(FAR):
        network.rig.start(None, *WORKER, "tcp", port, listens=port)
    with network.at(NEAR):
        return Subject(network, [NatsClient(ADDRESSES[FAR], port, "all")] * 2, [])


def nats(network: Network, server: str, mode: str = "", fronted: bool = False) -> Subject:
    """A server and its leaf node, with mTLS or over a WebSocket through nginx. By default they compress harder the longer the round trip is."""
    rig = network.rig
    port, leaf, tls = rig.ports(), f"{ADDRESSES[FAR]}:{rig.ports()}", nats_tls(rig, ADDRESSES[FAR])
    more = f", compression: {mode}" if mode else ""
    common = f'listen: "127.0.0.1:{port}"\nmax_payload: 16MB\n'
    url, listener = f"tls://{leaf}", f'leafnodes {{ listen: "{leaf}", tls {{ {tls}, verify: true }}{more} }}\n'
    if fronted:
        upstream = rig.ports()
        with network.at(FAR):
            url = Nginx(rig, ADDRESSES[FAR], upstream).url
        listener = f'leafnodes {{ listen: "{leaf}"{more} }}\nwebsocket {{ listen: "127.0.0.1:{upstream}", no_tls: true }}\n'
    rig.write("far.conf", common + listener)
    rig.write("near.conf", common + f'leafnodes {{ remotes: [{{ url: "{url}", tls {{ {tls} }}{more} }}] }}\n')
    with network.at(FAR):
        far = rig.start(None, server, "-c", "far.conf", listens=port)
        for name in FUNCTIONS:
            rig.start(None, *WORKER, "nats", port, name)
    with network.at(NEAR):
        near = rig.start(None, server, "-c", "near.conf", listens=port)
        return Subject(network, [NatsClient("127.0.0.1", port, name) for name in FUNCTIONS], [near, far], port)
