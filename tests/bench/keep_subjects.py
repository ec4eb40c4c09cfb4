# SPDX-License-Identifier: Apache-2.0
"""What keeps publications through an outage. Each subject starts apart: publications wait on the near side until connect()."""
import abc
import contextlib
import json
import socket
from pathlib import Path
from typing import Any

import wan_worker
from rig import BUILD, Rig, run
from subjects import Bridge, nats_tls
from wan_subjects import ADDRESSES, FAR, NEAR, WORKER, Network

UNPACED = "1000000/s"


class Keeper(abc.ABC):
    """On loopback each side has a core."""
    protocol: str
    pattern: str
    ports: list[int]  # for the publisher and the subscriber

    def __init__(self, rig: Rig, network: Network | None) -> None:
        self.rig, self.network = rig, network
        self.host, self.cores = (ADDRESSES[FAR], [None, None]) if network else ("127.0.0.1", [0, 1])
        self.at: Any = network.at if network else contextlib.nullcontext

    @abc.abstractmethod
    def connect(self) -> None: ...


class KeepingBridge(Bridge):
    """us exports the topic, and eu a function."""
    rate = UNPACED

    def write_policy(self, _: dict[str, Any]) -> Path:
        topics, functions, keep = ("export", "import", {"size": "64GiB"}) if self.federation == "us" else ("import", "export", {"rate": self.rate})
        return Path(self.rig.write(f"{self.port}-policy.yaml", {
            "policy": "bench", "links": self.links,
            functions: {"rules": [{"id": "small", "match": {"function": "eu.small"}, "action": "accept"}]},
            "topics": {topics: {"rules": [{"id": "bench", "match": {"topic": "bench.**"}, "keep": {"for": "6h", **keep}, "action": "accept"}]}}}))

    def ctl(self, *arguments: str) -> None:
        run(BUILD / "mpregctl", "--admin", f"http://127.0.0.1:{self.admin_port}", "--token-file", self.rig.folder / "token", *arguments)


class KeepingBridges(Keeper):
    """A node and a bridge on each side."""
    protocol, pattern = "mpreg", "bench.topic"

    def __init__(self, rig: Rig, network: Network | None) -> None:
        super().__init__(rig, network)
        with self.at(FAR):
            self.far = KeepingBridge(rig, BUILD, self.cores[FAR], "eu", {"us": None}, link_host=self.host)
            far_port = self.start_node(self.far, FAR, [{"name": "eu.small", "exec": [*WORKER, "exec"]}])
        with self.at(NEAR):
            self.near = KeepingBridge(rig, BUILD, self.cores[NEAR], "us", {"eu": self.far.link_port}, far_host=self.host, state_dir="state")
            self.ports = [self.start_node(self.near, NEAR, []), far_port]
            rig.wait_for("the partner's consent", lambda: self.backlog()["state"] != "no_consent")
            self.near.ctl("link", "disable", "eu")

    def start_node(self, bridge: Bridge, side: int, functions: list[Any]) -> int:
        port: int = self.rig.ports()
        config = {"node": {"cluster_id": bridge.federation, "listen": f"ws://127.0.0.1:{port}", "seeds": [f"ws://127.0.0.1:{bridge.port}"]},
                  "functions": functions, "log": {"level": "warn"}}
        wan_worker.all_records()
        self.rig.start(self.cores[side], BUILD / "mpreg-node", "--config", self.rig.write(f"{port}.yaml", config), listens=port)
        # A change of connection could reorder messages, so the node and its bridge must have dialed each other.
        self.rig.wait_for("the node's connections", lambda: any(
            node["dialed"] and node["inbound"] for node in bridge.page("/v1/status")["cluster"]["nodes"]))
        return port

    def backlog(self) -> Any:
        with self.at(NEAR):
            return self.near.page("/v1/topics")["links"][0]["streams"]["backlogs"][0]

    def connect(self) -> None:
        with self.at(NEAR):
            self.near.ctl("link", "enable", "eu")


class JetStream(Keeper):
    """A server and its leaf node with mTLS. A file stream of the far one has a file stream of the near one as its source."""
    protocol, pattern = "jetstream", "out"

    def __init__(self, rig: Rig, network: Network | None, server: str) -> None:
        super().__init__(rig, network)
        self.ports = [rig.ports(), rig.ports()]
        leaf, tls = f"{self.host}:{rig.ports()}", nats_tls(rig, self.host)
        leaves = {FAR: f'listen: "{leaf}", tls {{ {tls}, verify: true }}', NEAR: f'remotes: [{{ url: "tls://{leaf}", tls {{ {tls} }} }}]'}
        for side, name in (FAR, "eu"), (NEAR, "us"):
            config = rig.write(f"{name}.conf", f'server_name: {name}\nlisten: "127.0.0.1:{self.ports[side]}"\n'
                                               f'jetstream {{ store_dir: "{name}", domain: {name} }}\nleafnodes {{ {leaves[side]} }}\n')
            with self.at(side):
                rig.start(self.cores[side], server, "-c", config, listens=self.ports[side])
        self.request(NEAR, "$JS.API.STREAM.CREATE.A", {"name": "A", "subjects": ["bench.topic"], "storage": "file"})
        self.request(FAR, "$JS.us.API.STREAM.INFO.A", {})

    def request(self, side: int, subject: str, body: dict[str, Any]) -> None:
        """Repeats the request until it succeeds, since the servers need a moment to connect."""
        def succeeds() -> bool:
            text = json.dumps(body)
            with self.at(side), socket.create_connection(("127.0.0.1", self.ports[side]), 1) as client, contextlib.suppress(TimeoutError):
                client.sendall(f'CONNECT {{"verbose":false}}\r\nSUB answer 1\r\nPUB {subject} answer {len(text)}\r\n{text}\r\n'.encode())
                return "error" not in json.loads(next(line for line in client.makefile() if line.startswith("{")))
            return False

        self.rig.wait_for(subject, succeeds)

    def connect(self) -> None:
        source = {"name": "A", "external": {"api": "$JS.us.API"}}
        self.request(FAR, "$JS.API.STREAM.CREATE.B", {"name": "B", "storage": "file", "sources": [source]})
        self.request(FAR, "$JS.API.CONSUMER.DURABLE.CREATE.B.out",
                     {"stream_name": "B", "config": {"durable_name": "out", "deliver_subject": "out", "ack_policy": "none"}})


class Mosquitto(Keeper):
    """Two persistent brokers, and a bridge with QoS 1 and mTLS from the near one."""
    protocol, pattern = "mqtt", "bench.topic"

    def __init__(self, rig: Rig, network: Network | None, server: str) -> None:
        super().__init__(rig, network)
        self.server, self.ports, self.link_port = server, [rig.ports(), rig.ports()], rig.ports()
        nats_tls(rig, self.host)
        self.start(FAR, f"listener {self.link_port} {self.host}\ncafile nats.pem\ncertfile nats.pem\nkeyfile nats.key\nrequire_certificate true\n")
        self.near = self.start_near(rig.ports())

    def start(self, side: int, more: str) -> Any:
        config = self.rig.write(f"{side}.conf", "user root\nallow_anonymous true\nlog_type error\nset_tcp_nodelay true\n"
                                                f"persistence true\npersistence_file {side}.db\nmax_queued_messages 0\nmax_inflight_messages 1024\n"
                                                f"listener {self.ports[side]} 127.0.0.1\n{more}")
        with self.at(side):
            return self.rig.start(self.cores[side], self.server, "-c", config, listens=self.ports[side])

    def start_near(self, link_port: int) -> Any:
        return self.start(NEAR, f"connection eu\naddress {self.host}:{link_port}\ntopic bench.topic out 1\ncleansession false\nrestart_timeout 1\n"
                                "notifications false\nbridge_cafile nats.pem\nbridge_certfile nats.pem\nbridge_keyfile nats.key\n")

    def connect(self) -> None:
        """Only a restart changes the address of a bridge."""
        self.near.terminate()
        self.near.wait()
        self.start_near(self.link_port)
