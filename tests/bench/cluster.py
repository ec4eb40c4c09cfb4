# SPDX-License-Identifier: Apache-2.0
"""What a cluster spends on gossip: while its nodes join, and at rest."""
import contextlib
import http.client
import json
import re
import time

from rig import cpu_seconds, print_table

SIZES = (10, 50)
REST_SECONDS = 80  # two periods of the refresh of functions


def get(port, path):
    with contextlib.closing(http.client.HTTPConnection("127.0.0.1", port, timeout=60)) as connection:
        connection.request("GET", path)
        return connection.getresponse().read().decode()


def start_node(rig, programs, core, port, seed):
    """Its admin interface has the next port."""
    node = {"cluster_id": "c", "listen": f"ws://127.0.0.1:{port}", "seeds": [f"ws://127.0.0.1:{seed}"] if seed != port else []}
    config = rig.write(f"{port}.yaml", {"node": node, "admin": {"listen": f"127.0.0.1:{port + 1}"}})
    return rig.start(core, programs / "mpreg-node", "--config", config, listens=port + 1)


def spent(nodes):
    """By a node on average: bytes sent, and seconds of CPU."""
    sent = sum(int(re.search(r'message_bytes_total{direction="out"} (\d+)', get(port + 1, "/metrics"))[1]) for port in nodes)
    return sent / len(nodes), sum(sum(cpu_seconds(process)) for process in nodes.values()) / len(nodes)


def measure(rig, programs, size):
    def is_meshed(port):
        return sum(node["state"] == "up" for node in json.loads(get(port + 1, "/v1/status"))["cluster"]["nodes"]) == size - 1

    seed = rig.ports(2 * size)
    nodes = {seed + 2 * i: start_node(rig, programs, i % 2, seed + 2 * i, seed) for i in range(size)}
    rig.wait_for("a full mesh", lambda: all(map(is_meshed, nodes)))
    time.sleep(10)  # snapshots of the last connections count as joining
    joined = spent(nodes)
    time.sleep(REST_SECONDS)  # the interval that is measured
    sent, cpu = ((after - before) / REST_SECONDS for before, after in zip(joined, spent(nodes)))
    for process in nodes.values():
        process.kill()
    return [f"{joined[0] / 1e6:.1f}", f"{sent / 1e3:,.0f}", f"{cpu * 100:.2f}"]


def at_rest(rig):
    print_table(f"a cluster without calls, for each node; {REST_SECONDS} s", ["nodes", "", "MB to join", "kB/s at rest", "% of a core"],
                [[size, name, *measure(rig, programs, size)] for size in SIZES for name, programs in rig.versions("node").items()])
