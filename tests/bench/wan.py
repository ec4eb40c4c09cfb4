# SPDX-License-Identifier: Apache-2.0
"""Calls over emulated wide-area paths. Each figure is one run with new processes on a new path."""
import math
import os
import re
import statistics
import sys
import threading
import time
from collections.abc import Callable
from functools import partial
from pathlib import Path
from types import SimpleNamespace
from typing import NamedTuple

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "integration"))

import chart
import pubsub
from rig import BUILD, ENDS, Rig, nats_server, print_table
from wan_clients import Call, wait
from wan_front import NGINX
from wan_subjects import (
    FAR,
    NEAR,
    Bridges,
    FrontedBridges,
    Network,
    Shape,
    Subject,
    bare_tcp,
    nats,
)
from wan_worker import all_records

PATHS = {"A": Shape(80, 100), "B": Shape(200, 10), "C": Shape(300, 2), "L": Shape(80, 100, 10),
         "G": Shape(80, 1000), "M": Shape(20, 1000), "U": Shape(20, 20, uplink_kbit=256)}
SIZES = [1_000, 16_000, 100_000, 500_000, 2_000_000, 8_000_000]
RESULT_SIZE = 16_000
CALL_TIMEOUT = 30
FUNCTION_COUNT = 100_000


def latency(calls: list[Call]) -> str:
    wait(calls, CALL_TIMEOUT)
    times = sorted(call.took * 1000 for call in calls if call.ok) or [math.inf]
    failed = sum(not call.ok for call in calls)
    return (f"{times[len(times) // 2]:.0f}/{times[len(times) * 99 // 100]:.0f}"
            + (f", {failed} of {len(calls)} failed" if failed else ""))


def goodput(subject: Subject) -> str:
    shape = subject.network.shape
    in_path = shape.mbit * 125 * shape.round_trip_ms // RESULT_SIZE
    # Python cannot make enough small calls for a gigabit.
    factor = 16 if shape.mbit >= 1000 else 1
    for _ in range(in_path * (16 if shape.loss_per_mille else 8 if factor == 1 else 4) // factor):
        subject.large.repeat(result=RESULT_SIZE * factor)
    time.sleep(16)  # 4 s to get up to speed, and the measurement
    return f"{subject.large.mbit(12):.1f}"


def shared(subject: Subject) -> str:
    """Another TCP connection fills the same path."""
    other = bare_tcp(subject.network).large
    for _ in range(200):
        other.repeat(result=RESULT_SIZE)
    for _ in range(100):
        subject.large.repeat(result=RESULT_SIZE)
    time.sleep(40)  # 10 s to settle, and the measurement
    return f"{subject.large.mbit(30):.1f}, {other.mbit(30):.1f}"


def beside(subject: Subject, argument: int = 0, result: int = 0) -> str:
    subject.large.repeat(argument, result)
    text = latency(subject.small.paced(50, 24))
    failed = sum(call.ended < math.inf and not call.ok for call in list(subject.large.calls.values()) if call.then)
    return text + (f", {failed} large failed" if failed else "")


def lone_argument(subject: Subject) -> str:
    call = subject.large.call(argument=2_000_000)
    wait([call], CALL_TIMEOUT)
    return f"{call.took:.1f}" if call.ok else "failed"


def one_call(subject: Subject, rest: float, direction: str, size: int) -> float:
    time.sleep(rest)  # the idle time that is measured
    ended = threading.Event()
    call = subject.large.call(size * (direction == "argument"), size * (direction == "result"), ended.set)
    ended.wait(CALL_TIMEOUT)
    return call.took * 1000


def by_size(subject: Subject, direction: str, rest: float) -> str:
    """The median for each of SIZES, after a few calls of that size."""
    medians = []
    for size in SIZES:
        for _ in range(5):
            one_call(subject, 0, direction, size)
        medians.append(statistics.median(one_call(subject, rest, direction, size) for _ in range(3 if rest else 9)))
    return " ".join(f"{it:.0f}" for it in medians)


def failures(calls: list[Call]) -> str:
    wait(calls, CALL_TIMEOUT)
    return f"{sum(not call.ok for call in calls)} of {len(calls)}, {max((call.took for call in calls if call.ok), default=0):.1f} s"


def full_uplink(subject: Subject) -> str:
    """Downloads that need 0.6 of their direction without compression."""
    for _ in range(2):
        subject.small.repeat(argument=200_000)
    time.sleep(1)  # for the uplink to fill
    return failures(subject.large.paced(5, 20, result=300_000))


def batch(subject: Subject) -> str:
    return failures(subject.large.paced(30, 6, argument=100_000))


def wrong_guess(subject: Subject) -> str:
    """Two results take longer than their calls may, beside steady small ones. Then the same function has tiny results."""
    for _ in range(8):
        subject.small.repeat(result=RESULT_SIZE * 4)
    time.sleep(4)  # for the link to learn its rate
    subject.large.call(result=12_000_000)
    subject.large.call(result=12_000_000)
    time.sleep(1)  # for both to be executed
    calls = subject.large.paced(10, 8)
    wait(calls, CALL_TIMEOUT)
    return f"{max((call.sent - calls[0].sent + 0.1 for call in calls if not call.ok), default=0):.1f}"


def black_hole(subject: Subject) -> str:
    subject.network.drop(-2)
    time.sleep(0.1)  # for the path to read that
    call = subject.large.call(argument=10_000)
    calls = subject.small.paced(5, 15)
    wait([call, *calls], 1)
    return f"{call.took:.1f}" if all(it.ok for it in [call, *calls]) else "over 15"


def overload(subject: Subject) -> str:
    """Goodput counts the results that arrive within the usual timeout of a call."""
    client = subject.large
    calls = [client.call(result=RESULT_SIZE) for _ in range(250)]
    wait(calls, CALL_TIMEOUT)
    ends = sorted(call.ended for call in calls if call.ok)
    capacity = (len(ends) - 101) / (ends[-1] - ends[100])
    calls = client.paced(2 * capacity, 75, result=RESULT_SIZE)
    end = time.monotonic()
    share = sum(call.took < CALL_TIMEOUT and call.ended > end - 15 for call in calls) / 15 / capacity
    calls = client.paced(4, 10, result=RESULT_SIZE)
    wait(calls, 2)
    slow = [call.sent - end + 0.25 for call in calls if call.took > 2.5 * subject.network.shape.round_trip_ms / 1000]
    recovery = max(slow, default=0)
    return (f"{share:.2f}, " + (f"{recovery:.1f} s" if recovery < 9.9 else "over 10 s")
            + (f", {subject.peak_megabytes():.0f} MB" if subject.gateways else ""))


def blackout(subject: Subject) -> str:
    calls = []
    for second in range(16):
        subject.network.drop(-1 if 2 <= second < 10 else 0)
        calls += subject.crowd[second % len(subject.crowd)].paced(300, 1, argument=20_000)
    wait(calls, CALL_TIMEOUT)
    return str(sum(call.took > CALL_TIMEOUT for call in calls))


def sync(subject: Subject) -> str:
    """The far bridge learns the functions first. Then a new policy exports them."""
    assert isinstance(subject, Bridges)
    far, rig = subject.far[0], subject.network.rig
    with subject.network.at(FAR):
        rig.start(None, ENDS / "bench_bridge", "serve", rig.ports(), far.port, far.federation, "catalog", 0, FUNCTION_COUNT)
        rig.wait_for("the functions", lambda: far.page("/v1/links")["links"][0]["functions"]["denied"] >= FUNCTION_COUNT)
        far.exported_tags.append("later")
        far.write_policy({})
        start, calls = time.monotonic(), []
        rig.start(None, *far.reload_command(), "--force")
    with subject.network.at(NEAR):
        while subject.near.page("/v1/links")["links"][0]["functions"]["imported"] < FUNCTION_COUNT:
            if time.monotonic() - start > 60:
                return "over 60 s"
            calls += subject.small.paced(50, 0.1)
    took = time.monotonic() - start
    return f"{latency(calls)}, {took:.1f} s"


def silent_link(subject: Subject) -> str:
    assert isinstance(subject, Bridges)
    subject.small.paced(50, 5)
    with subject.network.at(NEAR):
        carried = [link["calls"]["to_link"]["results"].get("ok", 0) for link in subject.near.page("/v1/links")["links"]]
    subject.network.drop(subject.far[carried.index(max(carried))].link_port)
    calls = subject.small.paced(50, 8)
    wait(calls, 1)
    return f"{max((call.sent - calls[0].sent for call in calls if call.took > 0.4), default=0):.1f}"


def routine_cuts(subject: Subject) -> str:
    """20 calls a second, and as many publications each way. nginx loses its connections each 30 s, and reloads once a minute."""
    assert isinstance(subject, FrontedBridges)
    network, topics = subject.network, ["us.news", "eu.news"]
    publishers, subscribers = [], []
    for side in NEAR, FAR:
        with network.at(side):
            node = SimpleNamespace(url=f"ws://127.0.0.1:{subject.node_ports[side]}")
            publishers.append(pubsub.Publisher(node))
            subscribers.append(pubsub.Subscriber(node, topics[1 - side]))

    def publish(number: int) -> bool:
        for publisher, topic in zip(publishers, topics, strict=True):
            publisher.publish(topic, number)
        return all(it.payloads() for it in subscribers) if number < 0 else True

    network.rig.wait_for("the first publications", lambda: publish(-1))
    calls, count = [], network.rig.options.away * 20
    for number in range(count):
        if number % 600 == 100:
            subject.nginx.cut()
        if number % 1200 == 400:
            subject.nginx.reload()
        publish(number)
        calls += subject.small.paced(20, 0.05)
    time.sleep(3)  # for the last publications
    got = [[number for number in it.payloads() if number >= 0] for it in subscribers]
    with network.at(NEAR):
        session = subject.bridges[NEAR].page("/v1/links")["links"][0]["session"]
    return (f"{failures(calls)}; {sum(count - len(set(it)) for it in got)}, {sum(len(it) - len(set(it)) for it in got)}; "
            f"{session['resumes']}, {session['flaps']}")


class Row(NamedTuple):
    title: str
    path: str
    measure: Callable[[Subject], str]
    far_bridges: int = 0  # above 0: only bridges are measured
    fronted: bool = False  # it is measured through nginx too


ROWS = [*(Row(f"goodput on {path}, Mbit/s", path, goodput, fronted=path in "AB") for path in "ABCLGM"),
        *(Row(f"one {direction} of 1 kB to 8 MB, {'after 3 s of rest' if rest else 'back to back'}, G, ms", "G",
              partial(by_size, direction=direction, rest=rest)) for direction in ("result", "argument") for rest in (0, 3)),
        Row("downloads beside a full uplink, U: failed, slowest", "U", full_uplink),
        Row("18 MB of arguments in 6 s, B: failed, slowest", "B", batch),
        Row("tiny results after two oversize ones, C: refused for s", "C", wrong_guess),
        Row("packets above 1,400 bytes vanish, A: calls pass after s", "A", black_hole),
        Row("sharing B with a download: own and its Mbit/s", "B", shared),
        Row("small calls beside 12 MB arguments, A", "A", partial(beside, argument=12_000_000), fronted=True),
        Row("small calls beside 4 MB arguments, B", "B", partial(beside, argument=4_000_000), fronted=True),
        Row("small calls beside 4 MB results, B", "B", partial(beside, result=4_000_000), fronted=True),
        Row("small calls while 100,000 functions sync, B", "B", sync, 1),
        Row("one 2 MB argument, C, s", "C", lone_argument),
        Row("overload, C: goodput, recovery, memory", "C", overload),
        Row("8 s blackout, A: failed calls", "A", blackout),
        Row("silent loss of one of two links, A: avoided after s", "A", silent_link, 2),
        Row("cuts and reloads, A: failed calls, slowest; lost, doubled publications; resumes, flaps", "A", routine_cuts, 1, True)]


def subjects(rig: Rig, row: Row) -> dict[str, Callable[[Network], Subject]]:
    bridges = partial(Bridges, far_count=row.far_bridges or 1)
    chosen: dict[str, Callable[[Network], Subject]] = {
        name: partial(bridges, programs=programs, link={}) for name, programs in rig.versions("bridge").items()}
    chosen["uncompressed"] = partial(bridges, programs=BUILD, link={"compression": "off"})
    if row.measure is routine_cuts:
        chosen.clear()
    if row.fronted and NGINX:
        chosen["bridge, nginx"] = partial(FrontedBridges, programs=BUILD)
    if not row.far_bridges:
        chosen["TCP"] = chosen["TCP, BBR"] = bare_tcp
        for version, server in nats_server(rig.options).items():
            name = f"NATS {version}"
            chosen[name] = partial(nats, server=server)
            chosen[f"{name} fast"] = chosen[f"{name} fast, BBR"] = partial(nats, server=server, mode="s2_fast")
            if row.fronted and NGINX:
                chosen[f"{name}, nginx"] = partial(nats, server=server, fronted=True)
    return {name: start for name, start in chosen.items() if re.search(rig.options.subjects, name)}


def show(rig: Rig) -> None:
    if os.geteuid() != 0 or not os.path.exists("/dev/net/tun"):
        sys.exit("bench: wan needs root and /dev/net/tun")
    if not NGINX:
        print("bench: the columns through nginx are left out; install the package nginx-light", file=sys.stderr)
    all_records()
    table: dict[str, dict[str, str]] = {}
    for row in (row for row in ROWS if re.search(rig.options.rows, row.title)):
        for name, start in subjects(rig, row).items():
            with Rig(rig.options) as own:
                figure = row.measure(start(Network(own, PATHS[row.path], "bbr" if name.endswith("BBR") else "cubic")))
            table.setdefault(row.title, {})[name] = figure
            print(f"{row.title} | {name} | {figure}", file=sys.stderr, flush=True)
    names = list(dict.fromkeys(name for figures in table.values() for name in figures))
    print_table("calls over wide-area paths; durations are p50/p99 in ms", ["", *names],
                [[title, *(figures.get(name, "") for name in names)] for title, figures in table.items()])
    if rig.options.chart:
        has_goodput = any(row.measure is goodput and row.title in table for row in ROWS)
        rig.options.chart.write_text(goodput_chart(table) if has_goodput else size_chart(table))


def goodput_chart(table: dict[str, dict[str, str]]) -> str:
    ratios = {row.path: {name: float(figure) / PATHS[row.path].mbit for name, figure in table[row.title].items()
                         if name != "against" and "nginx" not in name}
              for row in ROWS if row.measure is goodput and row.title in table and row.path in "ABCL"}
    return str(chart.bars("Goodput of JSON results, relative to the path's rate", ratios,
                          "A: 80 ms, 100 Mbit/s. B: 200 ms, 10 Mbit/s. C: 300 ms, 2 Mbit/s. L: A with 1 % loss"))


def size_chart(table: dict[str, dict[str, str]]) -> str:
    """The first row of calls by size. The limit is a round trip, and the time of the uncompressed bytes on the line."""
    title = next(title for title in table if "1 kB to 8 MB" in title)
    series = {name: [float(it) for it in figures.split()] for name, figures in table[title].items()}
    series["limit"] = [PATHS["G"].round_trip_ms + size * 8e-3 / PATHS["G"].mbit for size in SIZES]
    return chart.lines("Time of one call against its size", f"{title}; G: 80 ms, 1 Gbit/s; lower is better", SIZES, series)
