#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""How long admin requests hold the loop of a hub that exports one of its functions. Its links are down.

    tests/bench/admin_stall.py PROGRAMS [--links N] [--functions N]

The stall is the longest round trip of /healthz while another process makes the request: the median of three tries.
It includes scheduling, so it needs a quiet machine.
"""
import argparse
import http.client
import os
import statistics
import subprocess
import sys
import time

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "integration"))
from world import Bridge, World, await_that, free_port, program

PATHS = ("/metrics", "/v1/status", "/v1/links", "/v1/history", "/v1/certificates", "/v1/alerts", "/v1/events?limit=20000",
         "/v1/functions?limit=200000", "/v1/policy/stats", "/topology")
VERBS = ("complete functions", "complete links", "functions --search billing", "explain s.f1 --export f0")
FETCH = "import sys, urllib.request as r; r.build_opener(r.ProxyHandler({})).open(sys.argv[1]).read()"


def start_hub(world: World, links: int, functions: int) -> Bridge:
    names = [f"f{i}" for i in range(links)]
    policy = world.write("policy.yaml", f"policy: p\nlinks: [{', '.join(names)}]\n"
                         "export: {rules: [{id: one, match: {function: s.f1}, action: accept}]}\n")
    world.make_authority()
    world.make_certificate("hub", "hub-1")
    node = world.node("node", "hub", free_port(), [], more="functions:\n" + "".join(
        f"  - {{name: s.f{i}, exec: cat}}\n" for i in range(functions))).start()
    hub = world.bridge("hub-1", "hub", free_port(), [node.url], [f"{{name: {name}, federation: {name}, accept: true}}" for name in names],
                       link_port=free_port(), policies=[policy]).start()
    await_that("the tables", lambda: hub.get_json("/v1/functions?limit=0")["total"] == links * functions, 300)
    return hub


def stall_ms(hub: Bridge, command: list[str]) -> float:
    probe = http.client.HTTPConnection(hub.admin_url.removeprefix("http://"))
    longest = 0.0
    with subprocess.Popen(["nice", *command], stdout=subprocess.DEVNULL) as client:
        while client.poll() is None:
            began = time.monotonic()
            probe.request("GET", "/healthz")
            probe.getresponse().read()
            longest = max(longest, time.monotonic() - began)
            time.sleep(0.0005)
    probe.close()
    if client.returncode != 0:
        sys.exit(f"failed: {command}")
    return longest * 1000


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("programs")
    parser.add_argument("--links", type=int, default=1000)
    parser.add_argument("--functions", type=int, default=10000)
    options = parser.parse_args()
    os.environ["INTEGRATION_PROGRAMS"] = os.path.abspath(options.programs)
    world = World()
    try:
        hub = start_hub(world, options.links, options.functions)
        commands = {"none, for 1 s": ["sleep", "1"],
                    **{path: [sys.executable, "-c", FETCH, hub.admin_url + path] for path in PATHS},
                    **{verb: [program("mpregctl"), "--admin", hub.admin_url, *verb.split()] for verb in VERBS}}
        print("| request | stall, ms |\n|---|--:|")
        for name, command in commands.items():
            print(f"| {name} | {statistics.median(stall_ms(hub, command) for _ in range(3)):.1f} |", flush=True)
    finally:
        world.close()


if __name__ == "__main__":
    main()
