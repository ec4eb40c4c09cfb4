# SPDX-License-Identifier: Apache-2.0
"""The calls that a pool of worker processes carries, as a ratio to those of one process."""
from __future__ import annotations

import multiprocessing
import sys
import time
from functools import partial

from rig import BUILD, ROOT, Rig, median, print_table, ratio

sys.path.append(str(ROOT / "tests/integration"))
import mpreg

WORKER = """import json, sys, time
for line in sys.stdin:
    call = json.loads(line)
    time.sleep(0.02) if call["args"] == ["sleeps"] else sum(n * n for n in range(400_000))
    print(json.dumps({"id": call["id"], "result": 1}), flush=True)
"""
POOLS = {"sleeps": 4, "computes": 2}
OPEN_CALLS = 8


def measure(port: int, processes: int, work: str, seconds: float) -> dict[str, float]:
    with mpreg.Client(f"ws://127.0.0.1:{port}") as client:
        began, sent, answered = time.monotonic(), 0, 0
        while sent == 0 or answered < sent or time.monotonic() < began + seconds:
            while sent < OPEN_CALLS or (sent - answered < OPEN_CALLS and time.monotonic() < began + seconds):
                client.begin_call(f"pool.of{processes}", work)
                sent += 1
            if answered < sent:
                if error := client.next_answer().get("error"):
                    sys.exit(f"bench: a call has failed: {error}")
                answered += 1
        return {"rate": answered / (time.monotonic() - began)}


def compute(seconds: float) -> float:
    began, count = time.monotonic(), 0
    while time.monotonic() < began + seconds:
        sum(n * n for n in range(400_000))
        count += 1
    return count / (time.monotonic() - began)


def measure_machine(processes: int, seconds: float) -> dict[str, float]:
    """The same computation without a node, since virtual cores may share a real one."""
    with multiprocessing.Pool(processes) as pool:
        return {"rate": sum(pool.map(compute, [seconds] * processes))}


def show(rig: Rig) -> None:
    port, script = rig.ports(), rig.write("pool.py", WORKER)
    functions = [{"name": f"pool.of{count}", "exec": [sys.executable, str(script), str(count)], "processes": count} for count in (1, *POOLS.values())]
    config = {"node": {"cluster_id": "us", "listen": f"ws://127.0.0.1:{port}"}, "functions": functions}
    rig.start(None, BUILD / "mpreg-node", "--config", rig.write("node.yaml", config), listens=port)
    rows = []
    for work, count in POOLS.items():
        subjects = {("", n): partial(measure, port, n, work) for n in (1, count)}
        for subject in subjects.values():
            subject(0)  # waits for the processes to start
        if work == "computes":
            subjects |= {(", without a node", n): partial(measure_machine, n) for n in (1, count)}
        rounds = rig.alternate(subjects, lambda subject: subject(rig.options.seconds))
        for kind in dict.fromkeys(kind for kind, _ in subjects):
            one, pool = rounds[kind, 1], rounds[kind, count]
            rows.append([work + kind, count, f"{median(one, 'rate'):.1f}", f"{median(pool, 'rate'):.1f}", f"{ratio(pool, one):.2f}"])
    print_table("pools", ["the function", "processes", "one process: calls/s", "pool: calls/s", "ratio"], rows)
