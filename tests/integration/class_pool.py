# SPDX-License-Identifier: Apache-2.0
"""class_pool.py - runs test classes side by side, each in a process and, where possible, a network namespace of its own.

Most classes wait for timers, and some need a whole core. Starved programs miss the timeouts of their protocols. So the pool begins a
further class only while the machine has idle time.
"""
import multiprocessing
import multiprocessing.connection
import os
import time
from pathlib import Path

import own_network
import world

CORES = len(os.sched_getaffinity(0))
# Without namespaces, each class gets a share of the ports. Only every second one is used, since a test may take some ports above its own.
PORT_SHARES = 16
SAMPLE_SECONDS = 0.5
IDLE_SHARE_MIN = 0.25
OPENSSL_CONF = str(Path(__file__).with_name("openssl.cnf"))
NICE, IDLE = 1, 3  # columns of /proc/stat


class IdleMeter:
    def __init__(self):
        self.began, self.ticks = time.monotonic(), self.read()

    @staticmethod
    def read():
        """The ticks in each state, of the cores that this process may use."""
        names = {f"cpu{core}" for core in os.sched_getaffinity(0)}
        rows = [row for row in map(str.split, Path("/proc/stat").read_text(encoding="ascii").splitlines()) if row[0] in names]
        return [sum(int(row[column]) for row in rows) for column in range(1, 9)]

    def has_capacity(self):
        """Whether a sample has just ended with enough idle time."""
        if time.monotonic() - self.began < SAMPLE_SECONDS:
            return False
        before, self.began, self.ticks = self.ticks, time.monotonic(), self.read()
        # Work of a lower priority gives way to the tests, so its time counts as idle.
        states = (IDLE,) if os.nice(0) > 0 else (IDLE, NICE)
        return sum(self.ticks[state] - before[state] for state in states) > IDLE_SHARE_MIN * (sum(self.ticks) - sum(before))


def run_child(function, task, slot, pipe):
    if own_network.enter():
        # Both save CPU time. A distribution's libcurl loads GnuTLS for LDAP, which no program here uses.
        os.environ.setdefault("OPENSSL_CONF", OPENSSL_CONF)
        os.environ["GNUTLS_NO_IMPLICIT_INIT"] = "1"
    else:
        world.share_ports(2 * slot, PORT_SHARES)
    pipe.send(function(task))


def run(function, tasks):
    """Yields function(task) for each task, as they end."""
    context = multiprocessing.get_context("fork")
    slots = list(range(8 * CORES if own_network.is_available() else PORT_SHARES // 2))
    waiting, running, meter = list(tasks), {}, IdleMeter()
    while waiting or running:
        while waiting and slots and (len(running) <= CORES or meter.has_capacity()):
            reader, writer = context.Pipe(duplex=False)
            task, slot = waiting.pop(0), slots.pop(0)
            child = context.Process(target=run_child, args=(function, task, slot, writer))
            child.start()
            writer.close()
            running[reader] = child, task, slot
        for reader in multiprocessing.connection.wait(running, SAMPLE_SECONDS):
            child, task, slot = running.pop(reader)
            with reader:
                try:
                    yield reader.recv()
                except EOFError:
                    raise ChildProcessError(f"the process of {task} has ended without a result") from None
            child.kill()  # a test may have left a thread, for which its exit would wait
            child.join()
            slots.append(slot)
