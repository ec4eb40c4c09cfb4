# SPDX-License-Identifier: Apache-2.0
"""Starts each run in namespaces of its own, as many at once as the machine has CPU for."""
import contextlib
import os
import pathlib
import subprocess
import sys
import tempfile
import threading
import time

from servers import REFERENCE, reference_script

HERE = pathlib.Path(__file__).parent
GAP_SECONDS = 3  # between two starts
WAITING_MAX = 10  # processes that wait for a CPU, on average. With more, no further row starts


class Broken(Exception):
    """A run has ended without a result."""


class Starved(Exception):
    """A run has missed a deadline while it had too little CPU."""


def read_waits(parents):
    """For how many seconds each child of these processes has waited for a CPU."""
    waits = {}
    for pid in filter(str.isdigit, os.listdir("/proc")):
        with contextlib.suppress(OSError):
            if int(pathlib.Path(f"/proc/{pid}/stat").read_bytes().rpartition(b")")[2].split()[1]) in parents:
                waits[pid] = int(pathlib.Path(f"/proc/{pid}/schedstat").read_bytes().split()[1]) / 1e9
    return waits


class Runner:
    def __init__(self, programs, folder, jobs, is_short):
        self.programs, self.folder, self.is_short = os.path.abspath(programs), folder, is_short
        self.places, self.gate = threading.Semaphore(jobs), threading.Lock()
        self.scratch = tempfile.TemporaryDirectory(prefix="mpreg-drill.")
        self.socket = os.path.join(self.scratch.name, "launcher")
        self.launcher, self.children, self.is_closed = None, [], False

    def close(self):
        self.is_closed = True
        for child in self.children:
            child.terminate()
        for child in self.children:
            child.wait()
        if self.launcher:
            self.launcher.communicate()
        self.scratch.cleanup()

    def path(self, name, suffix):
        return self.folder / (str(name).replace("/", ",") + suffix)

    def start_launcher(self):
        (*python, _), environment = reference_script("") if REFERENCE else ([sys.executable, ""], os.environ)
        clock = pathlib.Path(self.scratch.name, "clock").resolve()
        clock.write_bytes(bytes(16))
        self.launcher = subprocess.Popen([*python, HERE / "launcher.py", self.socket], stdin=subprocess.PIPE, stdout=subprocess.PIPE, env={
            **environment, "MPREG_CLOCK_FILE": str(clock), "LD_PRELOAD": f"{self.programs}/tests/ordinary_events.so"}, start_new_session=True)
        self.launcher.stdout.readline()

    def execute(self, name, script, *arguments, **environment):
        """Returns the script's output. Its errors go to the log of that name."""
        if self.is_closed:
            raise Broken("interrupted")
        self.folder.mkdir(parents=True, exist_ok=True)
        with self.path(name, ".log").open("w") as log:
            child = subprocess.Popen(["unshare", "--net", "--mount", sys.executable, HERE / script, *arguments], stdout=subprocess.PIPE, stderr=log,
                                     env={**os.environ, "INTEGRATION_PROGRAMS": self.programs, "OPENSSL_CONF": str(HERE.parent / "integration/openssl.cnf"), **environment},
                                     start_new_session=True)  # a share of the CPU for each run, as in launcher.py
        self.children.append(child)
        output = child.communicate()[0]
        if child.returncode == os.EX_TEMPFAIL:
            raise Starved(f"the run had too little CPU to finish; use fewer --jobs; see {log.name}")
        if child.returncode:
            raise Broken(f"{self.path(name, '.log').read_text(errors='replace').strip().rpartition(os.linesep)[2][:300]}; see {log.name}")
        return output

    def run_case(self, name):
        version = {"MPREG_VERSION": "0.1"} if name.startswith("upgrade/") else {}  # the only one that the released bridge knows
        with self.places:
            return self.execute(name, "verdict.py", *name.split("/"), DRILL_SLACK_SECONDS="10" if self.is_short else "0", **version)

    def await_cpu(self):
        """Wait until the running rows leave CPU time for one more. So their number follows what else the machine does."""
        while not self.is_closed:
            parents = {self.launcher.pid, *(child.pid for child in self.children if child.returncode is None)}
            before = read_waits(parents)
            time.sleep(GAP_SECONDS)  # the length of the measurement
            waited = sum(wait - before.get(pid, 0) for pid, wait in read_waits(parents).items())
            if waited < WAITING_MAX * GAP_SECONDS or len(parents) == 1:
                return

    def play(self, row, has_figures):
        with self.places:
            with self.gate:
                if not self.launcher and not self.is_closed:
                    self.start_launcher()
                elif self.launcher and not self.is_short:
                    self.await_cpu()
            self.execute(row, "play.py", str(row), self.path(row, ".json.gz"), DRILL_LAUNCHER=self.socket,
                         DRILL_FIGURES="1" * has_figures, DRILL_SETUP_NICENESS="0" if self.is_short else "3")
