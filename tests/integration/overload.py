#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""overload.py PROGRAMS - cells of the simulator's grid of guards with real programs, and calls beside a broken replica. A measurement, not a test.

The providers are workers of mpreg-node, then MPREG servers: real ones if REFERENCE is set (tests/reference/README.md).
"""
import collections
import contextlib
import os
import random
import sys
import threading
import time

os.environ["INTEGRATION_PROGRAMS"] = os.path.abspath(sys.argv[1])

import mpreg
from servers import Server, ServerFederations
from world import free_port

RULES = """\
export: {rules: [{id: jobs, match: {function: "job.*"}, limits: {timeout: 2s}, action: accept}]}
import: {rules: [{id: jobs, match: {function: "job.*"}, action: accept}]}
"""
REPLICAS = 4
CAPACITY = 20  # calls a second, of job.serial
SECONDS = 30


class Replicas(ServerFederations):
    """The first has job.serial and job.parallel. All have job.replica, which fails where its argument names the provider."""

    def __init__(self, with_servers):
        self.with_servers = with_servers
        super().__init__()

    def _describe(self):
        self.make_authority()
        self.caller = self.node("us", "us", free_port(), [])
        self.providers = []
        for i in range(REPLICAS):
            functions = ["job.replica", *["job.serial", "job.parallel"] * (i == 0)]
            seeds = [provider.url for provider in self.providers[:1]]
            self.providers.append(Server(self, f"eu{i}", "eu", functions, seeds) if self.with_servers else
                                  self.node(f"eu{i}", "eu", free_port(), seeds, [(name, "") for name in functions]))
        self.bridges = self.bridge_pair(1, [self.caller], self.providers, RULES)

    def await_whole(self):
        self.caller.await_knows("job.serial", "job.parallel", "job.replica")
        self.bridges[1].await_connected(self.providers)


def make_calls(url, function, schedule):
    """schedule: the time and the argument of each call. Returns how the calls ended, and the slowest refusal in seconds."""
    sent, ends, refusal = {}, collections.Counter(), 0.0
    with mpreg.Client(url) as client:
        def send():
            began = time.monotonic()
            for i, (at, argument) in enumerate(schedule):
                # Send at fixed times, whatever the answers do.
                time.sleep(max(0.0, began + at - time.monotonic()))
                sent[str(i)] = time.monotonic()
                client.connection.send({"role": "rpc", "u": str(i), "cmds": [{"name": "r", "fun": function, "args": [argument]}]})
        sender = threading.Thread(target=send)
        sender.start()
        for _ in schedule:
            answer = client.next_answer()
            value = answer["error"] or answer["r"]["r"]
            ends[value.get("error_type", "error") if isinstance(value, dict) else "answered"] += 1
            if isinstance(value, dict) and value.get("details", {}).get("executed") is False:
                refusal = max(refusal, time.monotonic() - sent[answer["u"]])
        sender.join()
    return ends, refusal


def schedule_load(load, interval, duration):
    """`load` times the capacity of job.serial, in batches at this interval; 0: steadily. duration() has the mean 1."""
    times = (i / (load * CAPACITY) for i in range(load * CAPACITY * SECONDS))
    return [(at - at % interval if interval else at, duration() / CAPACITY) for at in times]


draw = random.Random(1)
OVERLOADS = {
    "equal, steady, twice the capacity": schedule_load(2, 0, lambda: 1),
    "spread, steady, four times the capacity": schedule_load(4, 0, lambda: draw.uniform(0.2, 1.8)),
    "two peaks, a batch each second, twice the capacity": schedule_load(2, 1, lambda: 0.02 if draw.random() < 0.75 else 3.94),
}
# A trickle of calls that get slower, and then a batch.
SLOW = [*((i / 4, 0.3 if i < 4 else 1.2) for i in range(20)), *((5, draw.uniform(0.6, 1.4)) for _ in range(60))]

for name, with_servers in (("workers", False), ("servers", True)):
    for cell, calls in OVERLOADS.items():
        with contextlib.closing(Replicas(with_servers)) as world:
            ends, refusal = make_calls(world.caller.url, "job.serial", calls)
            print(f"{name}, {cell}: {dict(ends)}; {ends['answered'] / (SECONDS * CAPACITY):.2f} of the capacity; "
                  f"slowest refusal {refusal * 1000:.0f} ms", flush=True)
    with contextlib.closing(Replicas(with_servers)) as world:
        ends, _ = make_calls(world.caller.url, "job.parallel", SLOW)
        print(f"{name}, a slow function without a limit gets a batch: {dict(ends)}")
        ends, _ = make_calls(world.caller.url, "job.replica", [(i / 100, "eu3") for i in range(1000)])
        print(f"{name}, one of {REPLICAS} replicas fails at once: {dict(ends)}", flush=True)
