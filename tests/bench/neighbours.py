# SPDX-License-Identifier: Apache-2.0
"""How much longer small calls take beside other work: large results, and a flood of announcements."""
import re
import time
from pathlib import Path

from rig import ENDS, median, print_table, ratio
from subjects import CALLERS_MAX, BridgePair

# With its envelope just below 1 MiB, the most that a node takes on a connection that it has dialed.
BIG_SIZE = 1024 * 1024 - 1024
BIG_EVERY_MS = 10
FLOOD_COUNT = 1_000_000
FLOOD_LIMITS = {"functions": {"max": 10000, "action": "block"}}


def big(rig):
    def measure(pair, shape):
        alone = pair.measure(*shape)
        caller = rig.start(0, *pair.near.load("eu.bench.big", 1, 1, rig.options.seconds + 0.2, BIG_EVERY_MS,
                                              first_caller=CALLERS_MAX))
        return alone, pair.measure(*shape), rig.result(caller)

    pairs = {name: BridgePair(rig, programs) for name, programs in rig.versions("bridge").items()}
    for pair in pairs.values():
        pair.far.serve("bench.big", BIG_SIZE)
    rows = []
    for shape in rig.options.shape or ["1x1", "64x1"]:
        for name, rounds in rig.alternate(pairs, lambda pair, shape=shape: measure(pair, shape.split("x"))).items():
            alone, beside, large = zip(*rounds)
            rows.append([shape, name, median(alone, "p99"), median(beside, "p99"), f"{ratio(beside, alone, 'p99'):.2f}",
                         median(large, "rate"), median(large, "p50")])
    print_table(f"small calls beside a result of 1 MiB every {BIG_EVERY_MS} ms on the same link; {rig.method()}",
                ["shape", "", "p99 µs alone", "p99 µs beside", "ratio", "large/s", "large p50 µs"], rows)


class Flooded:
    """A pair of bridges; a third federation announces a million functions to the near one, again and again."""

    def __init__(self, rig, programs):
        rig.certificate("ap")
        self.rig = rig
        self.pair = BridgePair(rig, programs, ["ap"], resume_window="0s", stale_time="0s")
        self.pair.near.limit_imports(FLOOD_LIMITS)
        self.before_kb = 0
        self.round()  # fills the lists of the last events
        self.before_kb = self.resident_kb()

    def resident_kb(self):
        return int(re.search(r"VmRSS:\s*(\d+)", Path(f"/proc/{self.pair.near.process.pid}/status").read_text())[1])

    def table_size(self):
        return next(link for link in self.pair.near.page("/v1/links")["links"] if link["name"] == "ap")["table"]["bytes"]

    def calls(self, seconds=None):
        return self.pair.measure(4, 1, core=1, seconds=seconds)

    def round(self):
        quiet = self.calls()
        # At idle priority, since a flood comes from another machine.
        flooder = self.rig.start(1, "chrt", "--idle", 0, ENDS / "bench_flood", self.pair.near.link_port, self.rig.folder,
                                 "ap", "us", FLOOD_COUNT)
        self.rig.wait_for("the flood", lambda: self.table_size() >= 1_000_000)
        during = {**self.calls(), "kB": self.resident_kb()}
        flooder.terminate()
        during["sent"] = int(re.search(r"rate (\d+)", flooder.communicate()[0])[1])
        after = self.calls(seconds=1)
        self.rig.wait_for("the removal of the flood", lambda: self.table_size() == 0)
        end = time.monotonic() + 15  # what was freed last is given back some seconds later
        self.rig.wait_for("memory", lambda: self.resident_kb() <= self.before_kb * 1.1 or time.monotonic() > end)
        return quiet, during, {**after, "kB": self.resident_kb()}


def flood(rig):
    def slower(rounds, quiet):
        return [f"{ratio(rounds, quiet, key):.2f}" for key in ("p50", "p99")]

    subjects = {name: Flooded(rig, programs) for name, programs in rig.versions("bridge").items()}
    rows = [["no flood", name, 0, *slower(*zip(*rounds)), "", "", "", f"{subjects[name].before_kb:,}"]
            for name, rounds in rig.alternate(subjects, lambda subject: (subject.calls(), subject.calls())).items()]
    for rate in (None, "20000/s", "2000/s"):
        for subject in subjects.values():
            subject.pair.near.limit_imports({**FLOOD_LIMITS, **({"updates": {"rate": rate}} if rate else {})})
        for name, rounds in rig.alternate(subjects, Flooded.round).items():
            quiet, during, after = zip(*rounds)
            rows.append([rate or "no limit", name, f"{median(during, 'sent'):,.0f}", *slower(during, quiet),
                         *slower(after, quiet), f"{median(during, 'kB'):,.0f}", f"{median(after, 'kB'):,.0f}"])
    print_table(f"duration of calls during a flood on another link and in the second after it, relative to before; {rig.method()}",
                ["updates", "", "sent/s", "p50", "p99", "p50 after", "p99 after", "kB during", "kB after"], rows)
