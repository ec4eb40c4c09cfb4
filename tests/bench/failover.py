# SPDX-License-Identifier: Apache-2.0
"""What callers notice when the only bridge or node of a federation restarts or is replaced, with default settings."""
from __future__ import annotations

import collections
import itertools
import json
import os
import re
import sys
import threading
import time
from collections.abc import Callable
from contextlib import closing
from pathlib import Path
from typing import Any, NamedTuple

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "integration"))

import pods
import server_functions
import servers
import world
from rig import BUILD, Rig, print_table

CALL_PAUSE_SECONDS = 0.04
ABSENCE_SECONDS = 2.5  # part of the scenario: how long a restarted process stays away
REST_SECONDS = 8  # the measuring period before and after each event, in which calls go on
FAR = {"us": "eu", "eu": "us"}
RULES = """\
export: {rules: [{id: pay, match: {function: "pay.*"}, set: {function: OWN.pay}, action: accept}]}
import: {rules: [{id: pay, match: {function: FAR.pay}, action: accept}]}
"""


class Call(NamedTuple):
    caller: str
    began: float
    ended: float
    succeeded: bool


class Sites(servers.ServerFederations):
    """One node or server a side. The bridge of us dials."""

    def __init__(self, with_servers: bool, replaced: str) -> None:
        self.with_servers, self.replaced = with_servers, replaced
        super().__init__()

    def _describe(self) -> None:
        self.make_authority()
        self.members: dict[str, Any] = {
            own: servers.Server(self, own, own, ["pay.same"]) if self.with_servers
            else self.node(own, own, world.free_port(), [], [("pay.charge", "public")]) for own in FAR}
        self.members["dialer"], self.members["acceptor"] = self.bridge_pair(1, [self.members["us"]], [self.members["eu"]], RULES)
        for process in self.processes:
            config = Path(process.config_file)
            config.write_text(config.read_text().replace("keepalive: 500ms\n", "").replace("level: debug", "level: info"))
        self.pod = pods.Pod(self.members[self.replaced]) if self.replaced else None

    def await_whole(self) -> None:
        for own, far in FAR.items():
            world.await_that(f"{own} has the import", lambda own=own, far=far: f"{far}.pay" in json.dumps(
                self.members[own].call("rpc_list", {})))


class Callers:
    """Each call has a client of its own, so calls begin at an even rate however long others wait."""

    def __init__(self, sites: Sites) -> None:
        self.sites = sites
        self.calls: list[Call] = []
        self.threads: list[threading.Thread] = []
        self.ending = threading.Event()
        self.starter = threading.Thread(target=self.start_calls, daemon=True)
        self.starter.start()

    def call(self, own: str, number: int) -> None:
        began = time.monotonic()
        try:
            succeeded = server_functions.call(self.sites.members[own].url, f"{FAR[own]}.pay", number) == number
        except (OSError, server_functions.ws.Closed, server_functions.ws.Silent):
            succeeded = False
        self.calls.append(Call(own, began, time.monotonic(), succeeded))

    def start_calls(self) -> None:
        for number, own in enumerate(itertools.cycle(FAR)):
            if self.ending.wait(CALL_PAUSE_SECONDS / len(FAR)):
                return
            self.threads.append(threading.Thread(target=self.call, args=(own, number), daemon=True))
            self.threads[-1].start()

    def finish(self) -> list[Call]:
        self.ending.set()
        self.starter.join()
        for thread in self.threads:
            thread.join()
        return self.calls


def restart(sites: Sites, name: str) -> None:
    sites.members[name].stop()
    time.sleep(ABSENCE_SECONDS)
    sites.members[name].start()


def replace(sites: Sites, _: str) -> None:
    assert sites.pod is not None
    sites.pod.replace()


def measure(rig: Rig, with_servers: bool, event: Callable[[Sites, str], None], name: str) -> list[str]:
    """The delay is the time from the start of the new process to the end of the last call that waited for it or began to fail."""
    with closing(Sites(with_servers, name if event is replace else "")) as sites:
        callers, starts = Callers(sites), []
        for _ in range(rig.options.rounds):
            time.sleep(REST_SECONDS)
            event(sites, name)
            starts.append(time.monotonic())
        time.sleep(REST_SECONDS)
        calls = callers.finish()
        runs = collections.Counter(arguments[0] for own in FAR for _, arguments in sites.executed_calls(sites.members[own]))
    if max(runs.values()) > 1:
        sys.exit("bench: a call has run twice")
    delays = [call.ended - start if call.succeeded else call.began - start for start in starts for call in calls
              if call.began < start + (0 if call.succeeded else REST_SECONDS - ABSENCE_SECONDS / 5) and call.ended > start]
    return [f"{sum(not call.succeeded for call in calls)} of {len(calls):,}", f"{max(delays, default=0):.2f} s"]


EVENTS = {"the dialing bridge restarts": (restart, "dialer"), "the accepting bridge restarts": (restart, "acceptor"),
          "the node restarts": (restart, "eu"), "the node is replaced": (replace, "eu"),
          "the dialing bridge is replaced": (replace, "dialer"), "the accepting bridge is replaced": (replace, "acceptor")}


def show(rig: Rig) -> None:
    os.environ["INTEGRATION_PROGRAMS"] = str(BUILD)
    rows = [[title, *measure(rig, False, event, name), *(["", ""] if name in FAR else measure(rig, True, event, name))]
            for title, (event, name) in EVENTS.items() if re.search(rig.options.rows, title)]
    print_table(f"{rig.options.rounds} events each, beside {'reference servers' if servers.REFERENCE else 'stand-ins for servers'}",
                ["event", "our nodes: failed calls", "delay", "servers: failed calls", "delay"], rows)
