#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""How long a month's stability report takes, and how long calls take meanwhile.

    tests/bench/stability.py PROGRAMS

Two earlier siblings have recorded 13 months of 10,000 functions in use. In each month the link had 100 outages, and each function one prune.
"""
import contextlib
import json
import os
import resource
import sqlite3
import statistics
import subprocess
import sys
import time

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "integration"))
from hosts import Host, HostsCase
from world import await_that, free_port, program

FUNCTIONS = 9_999  # and math.add
MONTHS = 13
DAY_MS = 86_400_000
MONTH_MS = 30 * DAY_MS
# Codes of src/admin/stability/record_codec.h.
UP, LINK_DOWN, NODE_DEAD = 32 << 4, 2 << 4 | 3 << 1, 4 << 4 | 5 << 1 | 1
REPORT = "links --stability --since 30d"


def marks(start_ms: int, first_ms: int, count: int, code: int) -> dict:
    """Both witnesses see `count` outages of 20 s in each month."""
    steps = [(start_ms, UP), (first_ms, code), (20_000, UP)] + [(MONTH_MS // count - 20_000, code), (20_000, UP)] * (MONTHS * count - 1)
    return {"link": "eu", "witnesses": [1, 2], "marks": [number for step, state in steps for number in (step, state, 0, 1 << 10 | state)]}


def store_past(bridge: Host) -> None:
    now_ms = int(time.time() * 1000)
    start_ms = now_ms - MONTHS * MONTH_MS
    items = [[1, start_ms, now_ms, 0], [2, start_ms, now_ms, 0], {"kind": 0, **marks(start_ms, 3_600_000, 100, LINK_DOWN)},
             *({"kind": 1, "name": f"eu.orders.f{i}", "source": f"orders.f{i}", "first_used": 1, "last_used": now_ms // DAY_MS,
                **marks(start_ms, DAY_MS + 200_000 * i, 1, NODE_DEAD)} for i in range(FUNCTIONS))]
    with contextlib.closing(sqlite3.connect(bridge.path("state/state.db"))) as database, database:
        database.executemany("INSERT INTO stability VALUES(?, ?)", enumerate(json.dumps(item, separators=(",", ":")) for item in items))


def cpu_seconds(bridge: Host) -> float:
    """Of the bridge, and of the commands that have ended."""
    children = resource.getrusage(resource.RUSAGE_CHILDREN)
    with open(f"/proc/{bridge.popen.pid}/stat", encoding="ascii") as file:
        return children.ru_utime + children.ru_stime + sum(map(int, file.read().split()[13:15])) / os.sysconf("SC_CLK_TCK")


def measure(bridge: Host, command: list[str]) -> tuple[float, ...]:
    """The command's time and CPU time, and the median and longest call during it."""
    calls = []
    with bridge.node.client() as client:
        began, used = time.monotonic(), cpu_seconds(bridge)
        with subprocess.Popen(command, cwd=bridge.folder, stdout=subprocess.DEVNULL) as process:
            while process.poll() is None:
                sent = time.monotonic()
                assert client.call("eu.math.add", 1, 2) == 3
                calls.append(time.monotonic() - sent)
                time.sleep(0.002)  # the rate of the calls
        assert process.returncode == 0, command
        return time.monotonic() - began, cpu_seconds(bridge) - used, statistics.median(calls), max(calls)


def main() -> None:
    os.environ["INTEGRATION_PROGRAMS"] = os.path.abspath(sys.argv[1])
    case = HostsCase()
    case.setUp()
    try:
        us, eu = (case.first_bridge(name).start() for name in ("us", "eu"))
        case.world.node("orders", "eu", free_port(), [eu.node.url], more="functions:\n" + "".join(
            f"  - {{name: orders.f{i}, exec: cat}}\n" for i in range(FUNCTIONS))).start()
        us.stop()
        store_past(us)
        us.start()
        case.pair(eu, us, "--export 'math.*' --export 'orders.*'", "--import 'math.*' --import 'orders.*' --prefix eu.")
        await_that("the imports", lambda: us.link("eu")["functions"]["imported"] >= FUNCTIONS, 120)
        time.sleep(20)  # keeps the work after the start out of the measurement
        link, = us.json(REPORT)["stability"]["links"]
        print(f"{link['functions_in_use']} functions in use, {link['outage_count']} outages of the link, prunes {link['prunes']}")
        print("| command | its time, ms | CPU of it and the bridge, ms | median call, ms | longest call, ms |\n|---|--:|--:|--:|--:|")
        for words in ("", REPORT, f"{REPORT} -o json", "events --kind pruned --since 30d"):
            command = [program("mpregctl"), *words.split()] if words else ["sleep", "0.5"]
            columns = zip(*(measure(us, command) for _ in range(5)))
            print(f"| {words or 'none'} | " + " | ".join(f"{statistics.median(one) * 1000:.1f}" for one in columns) + " |", flush=True)
    finally:
        case.doCleanups()


if __name__ == "__main__":
    main()
