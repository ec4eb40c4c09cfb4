# SPDX-License-Identifier: Apache-2.0
"""The cost of the store of kept publications: idle writes, what a stop or a crash loses of many backlogs, and the space of a full one."""
import os
import re
import sys
import time
from pathlib import Path
from types import SimpleNamespace
from typing import Any

from keep_subjects import KeepingBridges
from rig import BUILD, Rig, print_table

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "integration"))
import pubsub

IDLE_SECONDS = 20
RATE = 1000
MIB = 1 << 20


class Backlogs(KeepingBridges):
    """The exporter has a rule for each of the topics bench.0, bench.1 and so on, and its link is disabled."""

    def __init__(self, rig: Rig, count: int, size: str = "1GiB") -> None:
        super().__init__(rig, None)
        rules = [{"id": f"r{n}", "match": {"topic": f"bench.{n}"}, "keep": {"for": "6h", "size": size}, "action": "accept"} for n in range(count)]
        rig.write(f"{self.near.port}-policy.yaml", {"policy": "bench", "links": self.near.links, "topics": {"export": {"rules": rules}}})
        self.near.ctl("policy", "reload", "--force")
        rig.wait_for("the backlogs", lambda: [one["state"] for one in self.streams()["backlogs"]] == ["no_carrier"] * count)
        self.count, self.command, self.folder = count, self.near.process.args, rig.folder / "state" / "keep"

    def streams(self) -> Any:
        return self.near.page("/v1/topics")["links"][0]["streams"]

    def restart_on_slow_disk(self, how: str) -> float:
        """`how` is a method of Popen. Returns the seconds until the exit."""
        began = time.monotonic()
        getattr(self.near.process, how)()
        self.near.process.wait()
        took = time.monotonic() - began
        self.folder.with_suffix(".sync").touch()
        self.near.process = self.rig.start(None, "env", f"LD_PRELOAD={BUILD}/tests/faulty_disk.so", f"MPREG_FAULTY_DISK={self.folder}",
                                           *self.command, listens=self.near.admin_port)
        self.rig.wait_for("the node", lambda: any(node["dialed"] and node["inbound"] for node in self.near.page("/v1/status")["cluster"]["nodes"]))
        return took

    def publish(self, count: int, size: int, rate: float) -> list[float]:
        """Returns the time of each."""
        times: list[float] = []
        with pubsub.Publisher(SimpleNamespace(url=f"ws://127.0.0.1:{self.ports[0]}")) as publisher:
            for n in range(count):
                time.sleep(max(0, times[0] + n / rate - time.monotonic()) if times else 0)
                publisher.publish(f"bench.{n % self.count}", "x" * size)
                times.append(time.monotonic())
        return times


def idle_writes(subject: Backlogs) -> str:
    def written() -> int:
        return int(re.findall(r"\nwrite_bytes: (\d+)", Path(f"/proc/{subject.near.process.pid}/io").read_text())[0])

    time.sleep(IDLE_SECONDS / 2)
    before = written()
    time.sleep(IDLE_SECONDS)
    return f"{(written() - before) / IDLE_SECONDS / 1000:.1f} kB/s"


def loss(subject: Backlogs, how: str, size: int) -> str:
    before = subject.streams()["waiting"]
    times = subject.publish(10 * RATE, size, RATE)
    took = subject.restart_on_slow_disk(how)
    lost = before + len(times) - subject.streams()["waiting"]
    return f"{lost} lost, of the last {(times[-1] - times[-max(lost, 1)]) * 1000:.0f} ms; exit after {took:.1f} s; {len(times) / (times[-1] - times[0]):.0f}/s"


def space(subject: Backlogs, size: int, rate: float) -> str:
    subject.publish(int(40 * MIB / (size + 130)), size, rate)
    return f"{sum(entry.stat().st_size for entry in os.scandir(subject.folder)) / MIB:.1f} MiB"


def show(options: Any) -> None:
    rows = []
    with Rig(options) as rig:
        rows.append(["writes of the process with 200 idle backlogs", idle_writes(Backlogs(rig, 200))])
    with Rig(options) as rig:
        subject = Backlogs(rig, 1000)
        subject.restart_on_slow_disk("terminate")
        # The large ones fill a block in each backlog, so that all files are written at once.
        rows += [[f"1,000 backlogs, 5 ms for a sync, {size:,} bytes: {how}", loss(subject, how, size)] for size in (700, 6000) for how in ("terminate", "kill")]
    for size, rate in (700, 5000), (8300, 500), (28_700, 100), (57_500, 50):
        with Rig(options) as rig:
            rows.append([f"disk for a full backlog of 32 MiB, {size:,} bytes at {rate:,}/s", space(Backlogs(rig, 1, "32MiB"), size, rate)])
    print_table("the store", ["", "exporting bridge"], rows)
