# SPDX-License-Identifier: Apache-2.0
"""Processes of a measurement: started on fixed cores, measured in alternating rounds, and ended."""
import json
import os
import random
import re
import resource
import secrets
import statistics
import subprocess
import sys
import tempfile
import time
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
BUILD = ROOT / os.environ.get("BENCH_BUILD", "build")
ENDS = BUILD / "bench"
YARDSTICK = ENDS / "yardstick"
CORES = (sorted(os.sched_getaffinity(0)) * 2)[:2]


def run(*command):
    done = subprocess.run(list(map(str, command)), capture_output=True, text=True, check=False)
    if done.returncode != 0:
        sys.exit(f"bench: {command[0]} failed:\n{done.stdout}{done.stderr}")
    return done.stdout


def nats_server(options):
    """{version: program} of --nats, or nothing."""
    if options.nats is None:
        print("bench: NATS is left out; name its server with --nats", file=sys.stderr)
        return {}
    return {re.findall(r"\d+\.\d+", run(options.nats, "--version"))[0]: options.nats}


def is_bound(port, state=""):
    """Read from the system, since the relay takes one connection only."""
    return re.search(rf"\d: \w+:{port:04X} \S+ {state}", Path("/proc/net/tcp").read_text()) is not None


def cpu_seconds(process):
    """User and system."""
    fields = Path(f"/proc/{process.pid}/stat").read_text().rpartition(")")[2].split()
    return [int(ticks) / os.sysconf("SC_CLK_TCK") for ticks in fields[11:13]]


def median(rounds, key):
    return statistics.median(figures[key] for figures in rounds)


def ratio(rounds, others, key="rate"):
    """The median of the ratios of rounds that ran one after the other."""
    return statistics.median(a[key] / b[key] for a, b in zip(rounds, others))


def print_table(title, head, rows):
    """As Markdown, so that it can go into docs/reference/performance.md."""
    lines = [[str(cell) for cell in row] for row in [head, *rows]]
    widths = [max(map(len, column)) for column in zip(*lines)]
    lines.insert(1, ["-" * width for width in widths])
    print(f"== {title}")
    for line in lines:
        print("| " + " | ".join(cell.rjust(width) for cell, width in zip(line, widths)) + " |", flush=True)


class Rig:
    def __init__(self, options):
        self.options = options
        self.scratch = tempfile.TemporaryDirectory(prefix="mpreg-bench.")
        self.folder = Path(self.scratch.name)
        self.processes = []
        self.next_port = random.randrange(20000, 30000)
        most = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
        resource.setrlimit(resource.RLIMIT_NOFILE, (most, most))
        self.write("token", secrets.token_hex()).chmod(0o600)
        run(BUILD / "mpregctl", "cert", "ca", "--out", self.folder / "ca")

    def __enter__(self):
        return self

    def __exit__(self, kind, *_):
        if kind is SystemExit and (self.folder / "log").exists():
            print(*(self.folder / "log").read_text().splitlines()[-20:], sep="\n", file=sys.stderr)
        for process in reversed(self.processes):
            process.kill()
            process.wait()
        self.scratch.cleanup()

    def ports(self, count=1):
        """The first of so many free ones in a row."""
        bound = {int(port, 16) for port in re.findall(r"\d: \w+:(\w{4}) ", Path("/proc/net/tcp").read_text())}
        while not bound.isdisjoint(range(self.next_port, self.next_port + count)):
            self.next_port += count
        self.next_port += count
        return self.next_port - count

    def write(self, name, content):
        path = self.folder / name
        path.write_text(content if isinstance(content, str) else json.dumps(content, indent=1))
        return path

    def certificate(self, federation):
        if not (self.folder / f"{federation}-1.pem").exists():
            run(BUILD / "mpregctl", "cert", "issue", "--ca", self.folder / "ca", "--federation", federation,
                "--bridge", f"{federation}-1", "--out", self.folder / f"{federation}-1")

    def wait_for(self, what, condition, seconds=60):
        end = time.monotonic() + seconds
        while not condition():
            if time.monotonic() > end:
                sys.exit(f"bench: timed out waiting for {what}")
            time.sleep(0.05)  # between two looks at the condition

    def start(self, core, *command, listens=None):
        pin = [] if core is None else ["taskset", "-c", CORES[core]]
        with open(self.folder / "log", "ab") as log:
            process = subprocess.Popen(list(map(str, [*pin, *command])), cwd=self.folder,
                                       stdout=subprocess.PIPE, stderr=log, text=True)
        self.processes.append(process)
        if listens is not None:
            self.wait_for(command[0], lambda: is_bound(listens, "0A") or process.poll() is not None)
            if process.poll() is not None:
                sys.exit(f"bench: {command[0]} has ended")
        return process

    def result(self, load):
        """What a load generator has measured. A call that was lost or has failed ends the benchmark."""
        line = load.communicate()[0]
        if load.returncode != 0:
            sys.exit(f"bench: calls or publications were lost or have failed: {line}")
        if line.startswith("{"):
            return json.loads(line)
        said = {key: float(value) for key, value in re.findall(r"(\S+)=([\d.]+)", line)}
        return {**said, "rate": said["msg/s"], "calls": said["msg/s"] * self.options.seconds}

    def measure(self, core, command, watched):
        """Runs a load generator. Adds the CPU time a call in microseconds, as "NAME user" and "NAME system"."""
        def times():
            own = resource.getrusage(resource.RUSAGE_CHILDREN)
            return {"caller": [own.ru_utime, own.ru_stime], **{name: cpu_seconds(it) for name, it in watched.items()}}

        before = times()
        figures = self.result(self.start(core, *command))
        for name, after in times().items():
            for i, mode in enumerate(["user", "system"]):
                figures[f"{name} {mode}"] = (after[i] - before[name][i]) * 1e6 / figures["calls"]
        return figures

    def alternate(self, subjects, measure):
        """For each name of `subjects`, the figures of its rounds."""
        rounds = {name: [] for name in subjects}
        for _ in range(self.options.rounds):
            for name, subject in subjects.items():
                rounds[name].append(measure(subject))
        return rounds

    def versions(self, name):
        """Folders of the programs that are measured."""
        return {name: BUILD, **({"against": self.options.against.resolve()} if self.options.against else {})}

    def method(self):
        return f"{self.options.rounds} rounds of {self.options.seconds:g} s, medians"
