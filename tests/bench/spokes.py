# SPDX-License-Identifier: Apache-2.0
"""A hub with 1,000 spokes that each export 10 topics and 10 service records."""
import itertools
import json
import re
import signal
import sys
import time
from pathlib import Path

from rig import BUILD, ENDS, median, print_table
from sharing import megabytes
from subjects import Bridge

SPOKES = 1000
EVERYTHING = {"rules": [{"id": "all", "action": "accept"}]}

# The size of a group, and whose group a spoke gets. 409 spokes have 4,090 records, and a link carries at most 4,096.
FAN_OUTS = {"no transit": (10, "none"), "groups of 10": (10, "own"), "409 to all": (409, "first")}


def write_policy(rig, source, group, links):
    """The hub imports everything. With `own`, it exports to these links what comes from them; with `first`, the first group's names."""
    more = {"origin": links} if source == "own" else {}
    transit = {} if source == "none" else {"transit": True}
    sections = {section: {"import": EVERYTHING,
                          "export": {"rules": [{"id": "out", "match": {key: pattern, **more}, **transit, "action": "accept"}]}}
                for section, key, pattern in (("topics", "topic", f"g{group}.**"), ("services", "service", f"*.g{group}"))}
    return rig.write(f"{source}-{group}.yaml", {"policy": f"g{group}", "links": links, "import": EVERYTHING, **sections}).name


def cpu_ms(process):
    return int(Path(f"/proc/{process.pid}/schedstat").read_text().split()[0]) / 1e6


def read_report(spokes):
    return json.loads(spokes.stdout.readline() or sys.exit("bench: the spokes have ended"))


def connect(rig, programs, size, source, **settings):
    """The hub, the spokes, and their report of the start."""
    names = [f"f{i}" for i in range(SPOKES)]
    for name in names:
        rig.certificate(name)
    groups = [names[i:i + size] for i in range(0, SPOKES, size)] if source == "own" else [names]
    hub = Bridge(rig, programs, 0, "hub", dict.fromkeys(names), link_handshakes={"burst": 2000},
                 policies=[write_policy(rig, source, *group) for group in enumerate(groups)], **settings)
    spokes = rig.start(1, ENDS / "bench_spokes", hub.link_port, rig.folder, SPOKES, size, source)
    report = read_report(spokes)
    if report["incomplete"]:
        sys.exit(f"bench: {report['incomplete']} spokes lack records 20 s after the last link")
    return hub, spokes, report


def end(*processes):
    for process in processes:
        process.kill()
        process.wait()


def converge(rig, *subject):
    hub, spokes, report = connect(rig, *subject)
    figures = {**report, "cpu": cpu_ms(hub.process) / 1000, "peak": float(megabytes(hub.process, "VmHWM"))}
    if sum(link["services"]["import"].get("passed", 0) for link in hub.page("/v1/links")["links"]) != 10 * SPOKES:
        sys.exit("bench: the hub has not imported all records")
    end(spokes, hub.process)
    return figures


def change(rig, *subject):
    """Pings are rare here, and the hub's CPU time at rest is subtracted. That time varies, by about 25 ms for each change."""
    hub, spokes, _ = connect(rig, *subject, keepalive="60s")
    marks = [(time.monotonic(), cpu_ms(hub.process))]
    time.sleep(5)  # the time at rest that is measured
    marks.append((time.monotonic(), cpu_ms(hub.process)))
    spokes.send_signal(signal.SIGUSR1)
    report = read_report(spokes)
    marks.append((time.monotonic(), cpu_ms(hub.process)))
    (rest_seconds, rest_ms), (seconds, used_ms) = ((b[0] - a[0], b[1] - a[1]) for a, b in itertools.pairwise(marks))
    end(spokes, hub.process)
    return {"cpu": max(0, used_ms - rest_ms * seconds / rest_seconds) / report["changes"],
            **{key: report[key] / report["changes"] for key in ("records", "bytes")}}


def show(rig):
    subjects = {name: (BUILD, *fan_out) for name, fan_out in FAN_OUTS.items()}
    if rig.options.against:
        subjects["no transit, against"] = (rig.options.against.resolve(), *FAN_OUTS["no transit"])
    subjects = {name: subject for name, subject in subjects.items() if re.search(rig.options.rows, name)}
    starts = rig.alternate(subjects, lambda subject: converge(rig, *subject))
    print_table(f"{SPOKES:,} spokes connect; medians of {rig.options.rounds} rounds",
                ["fan-out", "links come in, s", "records sent", "MB", "last record after, s", "frames about topics, MB",
                 "last one after, s", "hub's CPU, s", "peak memory, MB"],
                [[name, f"{median(rounds, 'links_seconds'):.1f}", f"{median(rounds, 'records'):,.0f}", f"{median(rounds, 'bytes') / 1e6:.0f}",
                  f"{median(rounds, 'records_seconds'):.1f}", f"{median(rounds, 'topic_bytes') / 1e6:.1f}",
                  f"{median(rounds, 'topics_seconds'):.1f}", f"{median(rounds, 'cpu'):.1f}", f"{median(rounds, 'peak'):.0f}"]
                 for name, rounds in starts.items()])
    changes = {name: change(rig, *subject) for name, subject in subjects.items()}
    print_table("one changed record; the mean of 20", ["fan-out", "receivers", "bytes sent", "hub's CPU, ms"],
                [[name, f"{it['records']:,.0f}", f"{it['bytes']:,.0f}", f"{it['cpu']:.1f}"] for name, it in changes.items()])
