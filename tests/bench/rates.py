# SPDX-License-Identifier: Apache-2.0
"""Calls a second, and the CPU time of each process for a call."""
import chart
from rig import BUILD, median, nats_server, print_table, ratio
from subjects import BridgePair, Echo, Hub, NatsPair, RelayPair


def compare(rig, title, subjects, yardstick, processes, shapes=("1x1", "64x1", "1x64", "64x64")):
    """Prints one table. Returns {shape: {subject: its rate relative to the yardstick}}."""
    rows, ratios = [], {}
    for shape in rig.options.shape or shapes:
        rounds = rig.alternate(subjects, lambda subject, shape=shape: subject.measure(*shape.split("x")))
        ratios[shape] = {name: ratio(own, rounds[yardstick]) for name, own in rounds.items()}
        rows += [[shape, name, f"{median(own, 'rate'):,.0f}", f"{ratios[shape][name]:.2f}", f"{median(own, 'p99'):,.0f}",
                  *(f"{median(own, process + ' user'):.2f} + {median(own, process + ' system'):.2f}" for process in processes)]
                 for name, own in rounds.items()]
    print_table(f"{title}; {rig.method()}; CPU in µs a call, user + system",
                ["shape", "", "calls/s", "ratio", "p99 µs", *processes], rows)
    return ratios


def bridge(rig):
    subjects = {name: BridgePair(rig, programs) for name, programs in rig.versions("bridge").items()}
    subjects["relay"] = RelayPair(rig)
    subjects |= {f"NATS {version}": NatsPair(rig, server) for version, server in nats_server(rig.options).items()}
    yardstick = list(subjects)[-1]
    ratios = compare(rig, "931-byte calls through two bridges", subjects, yardstick, ["caller", "near", "far", "callee"])
    if rig.options.chart:
        rig.options.chart.write_text(chart.bars(f"Calls a second, relative to {yardstick}", ratios))


def node(rig):
    subjects = {name: Echo(rig, programs) for name, programs in {**rig.versions("node"), "bare": None}.items()}
    compare(rig, "931-byte calls of echo", subjects, "bare", ["caller", "server"])


def links(rig):
    subjects = {f"{count:,} links" if count > 1 else "1 link": Hub(rig, BUILD, count, 10) for count in (1, 10, 64, 1024)}
    compare(rig, "calls through a hub, of whose links at most 10 are busy", subjects, "10 links", ["hub"], ["10x1", "10x64"])


def minute(rig):
    figures = BridgePair(rig, BUILD).measure(64, 64, seconds=60)
    print("64x64 for a minute: {calls:,} calls, {lost} lost, {failed} failed, {rate:,}/s, p99 {p99:,} µs".format(**figures))
