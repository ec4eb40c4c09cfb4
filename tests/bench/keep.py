# SPDX-License-Identifier: Apache-2.0
"""Kept publications: their live rate and catching up, beside JetStream and Mosquitto, and the cost of a large backlog."""
import os
import re
import shutil
import statistics
import sys
import time
from collections.abc import Callable
from functools import partial
from pathlib import Path
from typing import Any

import keep_store
import wan
from keep_subjects import UNPACED, JetStream, Keeper, KeepingBridges, Mosquitto
from rig import ENDS, Rig, nats_server, print_table, run
from topics import record_lines
from wan_clients import MpregClient
from wan_subjects import FAR, NEAR, Network

RECORD_SIZE, LARGE_RECORD_SIZE = 850, 16_000  # a record ends at the next boundary, so the first has 1 kB on average
WINDOWS = {"loopback": 1024, "path A": 8192}
FILL_BYTES_A_SECOND = 30_000_000  # less than the disk takes
CATCH_UP_SECONDS = 60
KILLED_COUNT = 60_000

Start = Callable[[Rig, Network | None], Keeper]


def subjects(options: Any) -> dict[str, Start]:
    chosen: dict[str, Start] = {"bridge": KeepingBridges}
    for version, server in nats_server(options).items():
        chosen[f"JetStream {version}"] = partial(JetStream, server=server)
    if mosquitto := shutil.which("mosquitto", path=os.environ["PATH"] + ":/usr/sbin"):
        chosen["Mosquitto"] = partial(Mosquitto, server=mosquitto)
    else:
        print("bench: Mosquitto is left out; install the package mosquitto", file=sys.stderr)
    return {name: start for name, start in chosen.items() if re.search(options.subjects, name)}


def network_of(rig: Rig, path: str) -> Network | None:
    """Links use BBR, so the peers get it too."""
    return None if path == "loopback" else Network(rig, wan.PATHS["A"], "bbr")


def live(subject: Keeper, path: str) -> float:
    rig = subject.rig
    subject.connect()
    warm_seconds, namespaces = (4, subject.network.namespaces) if subject.network else (1, [])
    command = [ENDS / "bench_topics", subject.protocol, *subject.ports, subject.pattern, WINDOWS[path], warm_seconds, rig.options.seconds]
    return float(rig.result(rig.start(None, *command, rig.write("records", record_lines(RECORD_SIZE)), *namespaces))["rate"])


def fill(subject: Keeper, count: int, size: int) -> None:
    with subject.at(NEAR):
        run(ENDS / "bench_backlog", "fill", subject.protocol, subject.ports[NEAR], count, FILL_BYTES_A_SECOND // size,
            subject.rig.write("records", record_lines(size)))


def subscribe(subject: Keeper, count: int, seconds: float) -> Any:
    with subject.at(FAR):
        subscriber = subject.rig.start(None, ENDS / "bench_backlog", "drain", subject.protocol, subject.ports[FAR], count, seconds, subject.pattern)
    subscriber.stdout.readline()
    return subscriber


def catch_up(subject: Keeper, _: str) -> float:
    count = subject.rig.options.backlog
    fill(subject, count, RECORD_SIZE)
    subscriber = subscribe(subject, count, CATCH_UP_SECONDS)
    subject.connect()
    figures = subject.rig.result(subscriber)
    if figures["repeated"] > 0:
        sys.exit(f"bench: publications were repeated: {figures}")
    return float(figures["rate"])


def kill_importer(options: Any) -> None:
    """The window of unconfirmed publications is full at the KILL."""
    rows = []
    for _ in range(options.rounds):
        with Rig(options) as rig:
            subject = KeepingBridges(rig, network_of(rig, "path A"))
            fill(subject, KILLED_COUNT, RECORD_SIZE)
            subscriber = subscribe(subject, KILLED_COUNT, 3600)
            subject.connect()
            rig.wait_for("half of the backlog", lambda subject=subject: subject.backlog()["waiting"] < KILLED_COUNT / 2)
            subject.far.process.kill()
            subject.far.process.wait()
            with subject.at(FAR):
                rig.start(None, *subject.far.process.args)
            figures = rig.result(subscriber)
            rows.append([f"{figures['calls']:,}", figures["repeated"]])
    print_table("KILL of the importer while it catches up on path A", ["delivered in order", "twice"], rows)


def compare(options: Any, title: str, measure: Callable[[Keeper, str], float], path: str) -> None:
    rates: dict[str, list[float]] = {}
    for _ in range(options.rounds):
        for name, start in subjects(options).items():
            with Rig(options) as rig:
                rates.setdefault(name, []).append(measure(start(rig, network_of(rig, path)), path))
    yardstick = next((own for name, own in rates.items() if name.startswith("JetStream")), None)
    print_table(f"{title}; records of 1 kB; medians of {options.rounds} rounds", ["", "delivered/s", "ratio"],
                [[name, f"{statistics.median(own):,.0f}", f"{statistics.median(a / b for a, b in zip(own, yardstick, strict=True)):.2f}" if yardstick else ""]
                 for name, own in rates.items()])


def megabytes(process: Any) -> str:
    return f"{int(re.findall(r'VmHWM:.*?([0-9]+)', Path(f'/proc/{process.pid}/status').read_text())[0]) * 1024 / 1e6:.0f}"


def restart(subject: KeepingBridges, waiting: int) -> str:
    """Returns the seconds until the new process shows the backlog."""
    near = subject.near
    near.process.terminate()
    near.process.wait()
    began = time.monotonic()
    with subject.at(NEAR):
        near.process = subject.rig.start(None, *near.process.args, listens=near.admin_port)
    subject.rig.wait_for("the backlog", lambda: subject.backlog()["waiting"] == waiting)
    return f"{time.monotonic() - began:.2f}"


def pace(subject: KeepingBridges, rate: str) -> None:
    subject.far.rate = rate
    subject.far.write_policy({})
    with subject.at(FAR):
        subject.far.ctl("policy", "reload")


def large_backlog(rig: Rig) -> None:
    count = int(rig.options.gigabytes * 1e9 / LARGE_RECORD_SIZE)
    subject = KeepingBridges(rig, network_of(rig, "path A"))
    rows = [["start without a backlog, s", restart(subject, 0)], ["peak memory without a backlog, MB", megabytes(subject.near.process)]]
    fill(subject, count, LARGE_RECORD_SIZE)
    rows += [["peak memory while it fills, MB", megabytes(subject.near.process)], ["start with the backlog, s", restart(subject, count)]]
    subject.connect()
    with subject.at(NEAR):
        caller = MpregClient("127.0.0.1", subject.ports[NEAR], "small")
    rig.wait_for("the first call", lambda: wan.latency([caller.call()])[0].isdigit())
    rows.append(["calls while it waits, p50/p99 ms", wan.latency(caller.paced(50, 12))])
    pace(subject, "1000/s")
    subscriber = subscribe(subject, count, 3600)
    for rate in "1000/s", UNPACED:
        pace(subject, rate)
        caller.paced(50, 6)  # until the backlog flows at its pace
        before = subject.backlog()["waiting"]
        took = wan.latency(caller.paced(50, 12))
        mbit = (before - subject.backlog()["waiting"]) * LARGE_RECORD_SIZE * 8e-6 / 12
        rows.append([f"calls while it drains with keep.rate {rate}, at {mbit:.0f} Mbit/s", took])
    if subscriber.poll():
        sys.exit("bench: publications were lost")
    rows.append(["peak memory while it drains, MB", megabytes(subject.near.process)])
    print_table(f"a backlog of {rig.options.gigabytes:g} GB on path A; records of 16 kB", ["", "exporting bridge"], rows)


def show(rig: Rig) -> None:
    options = rig.options
    benchmarks: dict[str, Callable[[], None]] = {}
    for path in WINDOWS:
        for title, measure in (f"live on {path}", live), (f"catching up {options.backlog:,} on {path}", catch_up):
            benchmarks[title] = partial(compare, options, title, measure, path)
    benchmarks["the store"] = partial(keep_store.show, options)
    benchmarks["KILL on path A"] = partial(kill_importer, options)
    benchmarks["a large backlog on path A"] = partial(large_backlog, rig)
    for title, benchmark in benchmarks.items():
        if not re.search(options.rows, title):
            continue
        if "path A" in title and (os.geteuid() != 0 or not os.path.exists("/dev/net/tun")):
            print(f"bench: {title} is left out; it needs root and /dev/net/tun", file=sys.stderr)
        else:
            benchmark()
