#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""overload.py PROGRAMS - calls over a bridge at twice a function's capacity, and beside a broken replica. A measurement, not a test.

The providers are workers of mpreg-node, then MPREG servers: real ones if REFERENCE is set (tests/reference/README.md).
"""
import collections
import contextlib
import os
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
CAPACITY = 20  # calls a second


class Replicas(ServerFederations):
    """The first has job.serial. All have job.replica, which fails where its argument names the provider."""

    def __init__(self, with_servers):
        self.with_servers = with_servers
        super().__init__()

    def _describe(self):
        self.make_authority()
        self.caller = self.node("us", "us", free_port(), [])
        self.providers = []
        for i in range(REPLICAS):
            functions = ["job.replica", *["job.serial"] * (i == 0)]
            seeds = [provider.url for provider in self.providers[:1]]
            self.providers.append(Server(self, f"eu{i}", "eu", functions, seeds) if self.with_servers else
                                  self.node(f"eu{i}", "eu", free_port(), seeds, [(name, "") for name in functions]))
        self.bridges = self.bridge_pair(1, [self.caller], self.providers, RULES)

    def await_whole(self):
        self.caller.await_knows("job.serial", "job.replica")
        self.bridges[1].await_connected(self.providers)


def call_steadily(url, rate, seconds, function, *args):
    """How the calls ended, and the slowest refusal in seconds."""
    sent, ends, refusal = {}, collections.Counter(), 0.0
    with mpreg.Client(url) as client:
        def send():
            began = time.monotonic()
            for i in range(rate * seconds):
                # Send at a fixed rate, whatever the answers do.
                time.sleep(max(0.0, began + i / rate - time.monotonic()))
                sent[str(i)] = time.monotonic()
                client.connection.send({"role": "rpc", "u": str(i), "cmds": [{"name": "r", "fun": function, "args": args}]})
        sender = threading.Thread(target=send)
        sender.start()
        for _ in range(rate * seconds):
            answer = client.next_answer()
            value = answer["error"] or answer["r"]["r"]
            ends[value.get("error_type", "error") if isinstance(value, dict) else "answered"] += 1
            if isinstance(value, dict) and value.get("details", {}).get("executed") is False:
                refusal = max(refusal, time.monotonic() - sent[answer["u"]])
        sender.join()
    return ends, refusal


for name, with_servers in (("workers", False), ("servers", True)):
    with contextlib.closing(Replicas(with_servers)) as world:
        ends, refusal = call_steadily(world.caller.url, 2 * CAPACITY, 15, "job.serial", 1 / CAPACITY)
        print(f"{name}, twice the capacity of {15 * CAPACITY}: {dict(ends)}; "
              f"{world.executed(world.providers[0]).count('job.serial')} ran; slowest refusal {refusal * 1000:.0f} ms")
        ends, _ = call_steadily(world.caller.url, 100, 10, "job.replica", "eu3")
        print(f"{name}, one of {REPLICAS} replicas fails at once: {dict(ends)}")
