#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Two reference servers, joined by bridges or by the reference's own federation.

    REFERENCE_0_3=… REFERENCE_PYTHON=… tests/bench/servers.py PROGRAMS rates|cpu|instructions|calls|memory|join|replicas|restart [--functions N] [--minutes M] [--rounds R]

tests/reference/README.md has the variables, and MPREG_VERSION chooses the version.
"""
import argparse
import concurrent.futures
import contextlib
import itertools
import json
import os
import pathlib
import re
import statistics
import subprocess
import sys
import threading
import time

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "integration"))
import dialects
import mpreg
from servers import reference_script
from world import World, await_that, free_port, is_free

SERVER = '''
import asyncio, json, sys
from mpreg.client.client_api import MPREGClientAPI
from mpreg.fabric.federation_config import create_explicit_bridging_config
from mpreg.server import MPREGServer, MPREGSettings
own, far, port, peers, native, count = json.loads(sys.argv[1])
more = {"federation_config": create_explicit_bridging_config(own, {far})} if native else {}
server = MPREGServer(MPREGSettings(port=port, cluster_id=own, peers=peers, monitoring_enabled=False, log_level="ERROR", **more))
def add(a: int, b: int = 1) -> int:
    "Add two numbers."
    return a + b
async def wait(seconds):
    await asyncio.sleep(seconds)
    return seconds
def text(size):
    return "x" * size
async def nest(depth):
    if depth == 0:
        return 0
    async with MPREGClientAPI(f"ws://127.0.0.1:{port}", full_log=False) as client:
        return await client.call(far + ".nest", depth - 1) + 1
if count is not None:
    for function in add, wait, text, nest:
        server.register_command(f"{own}.{function.__name__}", function, [])
    for number in range(count):
        server.register_command(f"{own}.f{number}", add, [])
asyncio.run(server.server())
'''
WORKER = """
import json, sys, time
spec = {"doc": "Sleep.", "parameters": [{"name": "seconds", "type": "float"}], "returns": "float"}
print(json.dumps({"register": [{"name": f"eu.f{number}", "spec": spec} for number in range(int(sys.argv[1]))]}), flush=True)
for call in map(json.loads, sys.stdin):
    time.sleep(call["args"][0])
    print(json.dumps({"id": call["id"], "result": call["args"][0]}), flush=True)
"""
PATIENCE_SECONDS = 300
# A name, the number of callers, and their call with its result.
TRIVIAL = ("eu.add", 1, 2)
WORKLOADS = (("a function of 20 ms", 16, ("eu.wait", 0.02, 0.02)), ("results of 100 kB", 8, ("eu.text", 100_000, "x" * 100_000)),
             ("trivial calls", 8, TRIVIAL), ("trivial calls", 1, TRIVIAL))
CALLGRIND = ("valgrind", "--tool=callgrind", "--instr-atstart=no")


class Server:
    def __init__(self, world, own, far, peers, native, count, wrapper=()):
        self.port = port = free_port()
        self.folder = pathlib.Path(world.folder)
        self.url = f"ws://127.0.0.1:{port}"
        (*python, _), environment = reference_script("")
        command = [*wrapper, *python, "-c", SERVER, json.dumps([own, far, port, peers, native, count])]
        self.popen = subprocess.Popen(command, env=environment, cwd=world.folder, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        world.helpers.append(self)

    def close(self):
        self.popen.kill()
        self.popen.wait()

    def call(self, function, *args):
        with mpreg.Client(self.url) as client:
            return client.call(dialects.built_in(function), *args)

    def await_knows(self, name):
        def probe():
            time.sleep(0.5)
            return self.call("rpc_list", {"function_name": name})["items"]
        await_that(name, probe, PATIENCE_SECONDS)

    def seconds(self, function, argument, expected):
        """How long a call takes; infinite if it fails."""
        began = time.monotonic()
        try:
            result = self.call(function, argument)
        except (mpreg.CallError, OSError) as error:
            result = error
        if result == expected:
            return time.monotonic() - began
        print(f"  {function} failed after {time.monotonic() - began:.1f} s: {str(result)[-500:]}", file=sys.stderr)
        return float("inf")

    def cpu_seconds(self):
        """User and system time of all threads."""
        tasks = pathlib.Path(f"/proc/{self.popen.pid}/task").iterdir()
        return sum(int((task / "schedstat").read_text().split()[0]) for task in tasks) / 1e9

    def ask_callgrind(self, *words):
        subprocess.run(["vgdb", f"--pid={self.popen.pid}", *words], check=True, capture_output=True)

    def megabytes(self):
        with open(f"/proc/{self.popen.pid}/status", encoding="ascii") as status:
            return int(re.search(r"VmRSS:\s*(\d+)", status.read())[1]) // 1000


def start_node(world, name, seeds, count):
    worker = json.dumps({"exec": [sys.executable, world.write(f"{name}.py", WORKER), str(count)]})
    return world.node(name, "eu", free_port(), seeds, more=f"workers: [{worker}]\n").start()


def start_bridges(world, us, eu):
    world.make_authority()
    port, rules, bridges = free_port(), {"rules": [{"id": "all", "action": "accept"}]}, []
    for own, far, server, way in ("eu", "us", eu, {"accept": True}), ("us", "eu", us, {"connect": [f"127.0.0.1:{port}"]}):
        world.make_certificate(own, own)
        policy = world.write(f"{own}.policy", json.dumps({"policy": own, "links": [far], "export": rules, "import": rules}))
        bridges.append(world.bridge(own, own, free_port(), [server.url], [json.dumps({"name": far, "federation": far, **way})],
                                    link_port=port if own == "eu" else None, policies=[policy]))
        config = pathlib.Path(bridges[-1].config_file)
        config.write_text(config.read_text().replace("level: debug", "level: info"))
        bridges[-1].start()
    return bridges[1]


@contextlib.contextmanager
def federation(native, count=0, wrapper=()):
    """The server that imports `count` further functions."""
    with contextlib.closing(World()) as world:
        eu = Server(world, "eu", "us", [], native, count, wrapper)
        eu.await_knows("eu.add")
        us = Server(world, "us", "eu", [eu.url] * native, native, 0, wrapper)
        us.await_knows("us.add")
        us.partner = eu
        if not native:
            us.bridge = start_bridges(world, us, eu)
        us.await_knows(f"eu.f{count - 1}" if count else "eu.nest")
        eu.await_knows("us.nest")
        time.sleep(6)  # a server dials its peers every 5 s
        yield us


def count_calls(us, pool, callers, call, seconds):
    """Each caller has its own connection, and calls again when it has its result."""
    function, argument, expected = call
    end = time.monotonic() + seconds

    def caller(_):
        with mpreg.Client(us.url) as client:
            for count in itertools.count(1):
                assert client.call(function, argument) == expected
                if time.monotonic() >= end:
                    return count
    return sum(pool.map(caller, range(callers)))


def rates(options):
    """The ratio is taken within each pair of rounds, which follow each other, so that other work on the machine hits both alike."""
    with federation(False) as bridged, federation(True) as native, concurrent.futures.ThreadPoolExecutor(16) as pool:
        def rate(us, callers, call):
            began = time.monotonic()
            return count_calls(us, pool, callers, call, 1) / (time.monotonic() - began)
        for name, callers, call in WORKLOADS:
            _, *rounds = ([rate(us, callers, call) for us in (bridged, native)] for _ in range(1 + options.rounds))  # the first one opens the pool
            ours, theirs = map(statistics.median, zip(*rounds))
            low, median, high = statistics.quantiles((one / other for one, other in rounds), n=4)
            print(f"{name}, {callers} callers: bridged {ours:.0f} calls/s, native {theirs:.0f}; ratio {median:.2f}, quartiles {low:.2f} and {high:.2f}; "
                  f"load {os.getloadavg()[0]:.1f}")


def cpu_per_call(us, pool, callers):
    """Microseconds of CPU time in the calling and in the called server."""
    servers = us, us.partner
    before = [server.cpu_seconds() for server in servers]
    count = count_calls(us, pool, callers, TRIVIAL, 1)
    return [(server.cpu_seconds() - began) / count * 1e6 for server, began in zip(servers, before)]


def cpu(options):
    """The ratio is taken within each pair of rounds, which follow each other."""
    with federation(False) as bridged, federation(True) as native, concurrent.futures.ThreadPoolExecutor(8) as pool:
        for callers in 8, 1:
            rounds = [[cpu_per_call(us, pool, callers) for us in (bridged, native)] for _ in range(options.rounds)]
            for index, name in enumerate(("bridged", "native")):
                calling, called = (statistics.median(each[index][column] for each in rounds) for column in (0, 1))
                print(f"{callers} callers, {name}: {calling:.0f} µs a call in the calling server, {called:.0f} µs in the called one")
            low, median, high = statistics.quantiles((sum(ours) / sum(theirs) for ours, theirs in rounds), n=4)
            print(f"{callers} callers, ratio: {median:.2f}, quartiles {low:.2f} and {high:.2f}")


def call_in_parallel(us, pool, count):
    def caller(_):
        with mpreg.Client(us.url) as client:
            for _ in range(count):
                assert client.call("eu.add", 1) == 2
    list(pool.map(caller, range(8)))


def instructions(_):
    """What 8 callers cost the servers in user space, under callgrind. Other work on the machine hardly changes it."""
    totals = []
    for native in False, True:
        with federation(native, wrapper=CALLGRIND) as us, concurrent.futures.ThreadPoolExecutor(8) as pool:
            servers, counts = (us, us.partner), []
            call_in_parallel(us, pool, 10)
            for server in servers:
                server.ask_callgrind("instrumentation", "on")
            call_in_parallel(us, pool, 50)
            for server in servers:
                server.ask_callgrind("dump")
                dump = (server.folder / f"callgrind.out.{server.popen.pid}.1").read_text()
                counts.append(int(re.search(r"^totals: (\d+)", dump, re.MULTILINE)[1]) // 400)
        totals.append(sum(counts))
        print(f"{'native' if native else 'bridged'}: {counts[0]} instructions a call in the calling server, {counts[1]} in the called one")
    print(f"ratio: {totals[0] / totals[1]:.3f}")


def calls(_):
    """A call that calls back leaves the native connection stuck, so each has a federation of its own."""
    for native in False, True:
        with federation(native) as us, concurrent.futures.ThreadPoolExecutor(32) as pool:
            print("native" if native else "bridged")
            slow = pool.submit(us.call, "eu.wait", 25)
            time.sleep(1)
            print(f"  a call beside one of 25 s: {us.seconds('eu.add', 1, 2):.3f} s")
            slow.result()
            for count in 4, 32:
                print(f"  {count} callers of 2 s: {max(pool.map(us.seconds, ['eu.wait'] * count, [2] * count, [2] * count)):.2f} s")
        for depth in 1, 8:
            with federation(native) as us:
                print(f"  a call that calls back, {depth} deep: {us.seconds('eu.nest', depth, depth):.3f} s")


def memory(options):
    with federation(False, options.functions) as bridged, federation(True, options.functions) as native:
        for minute in range(1, options.minutes + 1):
            time.sleep(60)
            print(f"minute {minute}: bridged {bridged.megabytes()} MB, native {native.megabytes()} MB")


def join(options):
    """The functions come from an mpreg-node: a server takes minutes to register thousands."""
    with contextlib.closing(World()) as world:
        eu = start_node(world, "eu-node", [], options.functions)
        us = Server(world, "us", "eu", [], False, 0)
        us.await_knows("us.add")
        bridge = start_bridges(world, us, eu)
        for number in range(0, options.functions, options.functions // 10):
            us.await_knows(f"eu.f{number}")
        time.sleep(10)
        print(f"{len(bridge.facts('catalog.large'))} warnings of the bridge")
        joined = Server(world, "us", "eu", [us.url], False, None)
        await_that("the new server", lambda: not is_free(joined.port), PATIENCE_SECONDS)
        times = []
        for _ in range(40):
            time.sleep(0.75)
            times.append(us.seconds("us.add", 1, 2))
        print(f"while a server joins: {times.count(float('inf'))} of 40 local calls fail, the slowest takes {max(times):.1f} s")
        joined.await_knows("eu.f0")
        print(f"the new server calls an import in {joined.seconds('eu.f0', 0, 0):.2f} s; the old one has {us.megabytes()} MB")
        bridge.kill()
        began = time.monotonic()
        bridge.start()
        await_that("the snapshot", lambda: bridge.get_json("/v1/functions?search=us.add")["functions"], PATIENCE_SECONDS)
        print(f"a restarted bridge knows the cluster after {time.monotonic() - began:.1f} s")


def restart(_):
    """The only bridge beside a server gets TERM three times, and is started again after 1 s."""
    with federation(False) as us, concurrent.futures.ThreadPoolExecutor(8) as pool:
        times, done = [], threading.Event()

        def caller(seconds):
            while not done.is_set():
                times.append(us.seconds("eu.wait", seconds, seconds))
        try:
            pool.map(caller, [0.01] * 7 + [1])
            for _ in range(3):
                us.bridge.stop()
                time.sleep(1)
                us.bridge.start()
                time.sleep(10)
        finally:
            done.set()
    print(f"{times.count(float('inf'))} of {len(times)} calls fail, the slowest takes {max(times):.1f} s")


def replicas(_):
    """Needs no reference: nodes whose workers take 20 ms a call, behind bridges."""
    for count in 1, 3:
        with contextlib.closing(World()) as world:
            us, first = world.node("us-node", "us", free_port(), []).start(), start_node(world, "eu-0", [], 1)
            for number in range(1, count):
                start_node(world, f"eu-{number}", [first.url], 1)
            start_bridges(world, us, first)
            us.await_knows("eu.f0")
            time.sleep(2)
            with us.client() as client:
                began = time.monotonic()
                for u in [client.begin_call("eu.f0", 0.02) for _ in range(240)]:
                    assert client.finish(u)["r"] == {"result_of_call": 0.02}
                print(f"{count} nodes: {240 / (time.monotonic() - began):.0f} calls/s")


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("programs")
    parser.add_argument("what", choices=("rates", "cpu", "instructions", "calls", "memory", "join", "replicas", "restart"))
    parser.add_argument("--functions", type=int, default=1000)
    parser.add_argument("--minutes", type=int, default=12)
    parser.add_argument("--rounds", type=int, default=30)
    options = parser.parse_args()
    os.environ["INTEGRATION_PROGRAMS"] = os.path.abspath(options.programs)
    sys.stdout.reconfigure(line_buffering=True)
    {"rates": rates, "cpu": cpu, "instructions": instructions, "calls": calls, "memory": memory,
     "join": join, "replicas": replicas, "restart": restart}[options.what](options)


if __name__ == "__main__":
    main()
