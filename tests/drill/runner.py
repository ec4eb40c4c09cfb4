# SPDX-License-Identifier: Apache-2.0
"""Starts each run in namespaces of its own, as many at once as the machine has CPU for."""
import os
import pathlib
import subprocess
import sys
import tempfile
import threading
import time

from servers import REFERENCE, reference_script

HERE = pathlib.Path(__file__).parent
GAP_SECONDS = 8  # between two starts, since a setup costs more CPU than a minute of traffic


class Broken(Exception):
    """A run has ended without a result."""


class Starved(Exception):
    """A run has missed a deadline while it had too little CPU."""


class Runner:
    def __init__(self, programs, folder, jobs, is_short):
        self.programs, self.folder, self.is_short = os.path.abspath(programs), folder, is_short
        self.places, self.gate = threading.Semaphore(jobs), threading.Lock()
        self.scratch = tempfile.TemporaryDirectory(prefix="mpreg-drill.")
        self.socket = os.path.join(self.scratch.name, "launcher")
        self.launcher, self.children, self.is_closed, self.next_start = None, [], False, 0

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
            **environment, "MPREG_CLOCK_FILE": str(clock), "LD_PRELOAD": f"{self.programs}/tests/ordinary_events.so"})
        self.launcher.stdout.readline()

    def execute(self, name, script, *arguments, **environment):
        """Returns the script's output. Its errors go to the log of that name."""
        if self.is_closed:
            raise Broken("interrupted")
        self.folder.mkdir(parents=True, exist_ok=True)
        with self.path(name, ".log").open("w") as log:
            child = subprocess.Popen(["unshare", "--net", "--mount", sys.executable, HERE / script, *arguments], stdout=subprocess.PIPE, stderr=log,
                                     env={**os.environ, "INTEGRATION_PROGRAMS": self.programs, **environment})
        self.children.append(child)
        output = child.communicate()[0]
        if child.returncode == os.EX_TEMPFAIL:
            raise Starved(f"the run had too little CPU to finish; use fewer --jobs; see {log.name}")
        if child.returncode:
            raise Broken(f"{self.path(name, '.log').read_text(errors='replace').strip().rpartition(os.linesep)[2][:300]}; see {log.name}")
        return output

    def run_case(self, name):
        with self.places:
            return self.execute(name, "verdict.py", *name.split("/"), DRILL_SLACK_SECONDS="10" if self.is_short else "0")

    def play(self, row):
        with self.places:
            with self.gate:
                if not self.is_closed:
                    if not self.launcher:
                        self.start_launcher()
                    time.sleep(max(0, self.next_start - time.monotonic()))  # the rate of starts
                    self.next_start = time.monotonic() + GAP_SECONDS
            self.execute(row, "play.py", str(row), self.path(row, ".json.gz"), DRILL_LAUNCHER=self.socket, DRILL_SETUP_NICENESS="0" if self.is_short else "3")
