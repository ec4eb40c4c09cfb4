# SPDX-License-Identifier: Apache-2.0
"""Further writes while the callers get no answer, which show when an outage really ends.

A server keeps a route or "not found" for 30 s, so its callers can fail long after a repair. Each probe has a version constraint of its own,
for which the server has no cached route.
"""
import itertools
import json
import time

import flows
import server_functions
from sites import SERVER_PORT
from traffic import ERRORS, spawn

PACE_SECONDS = 1
SILENCE_SECONDS = 2


class Prober:
    def __init__(self, world):
        self.world, self.probes, self.is_stopped = world, [], False

    def start(self):
        """A quiet function must stay quiet."""
        if "quiet" not in self.world.row.options:
            spawn(self.watch)

    def watch(self):
        answered = {f"{origin}.{flows.WRITE}": self.world.now() for origin in self.world.row.origins}
        with open(self.world.notes_file, "rb") as notes:
            for number in itertools.takewhile(lambda _: not self.is_stopped, itertools.count()):
                for call in (json.loads(line) for line in notes if line.startswith(b'{"kind": "called"') and line.endswith(b"\n")):
                    if call["flow"] in answered and flows.has_reached_provider(call):
                        answered[call["flow"]] = call["at"]
                for flow, at in answered.items():
                    if self.world.now() - at > SILENCE_SECONDS:
                        spawn(self.probe, flow, number)
                time.sleep(PACE_SECONDS)  # the rate of the probes

    def probe(self, flow, number):
        server, order, began = self.world.find("server", "us", 1 + number % 2)[0], ["prober", number], self.world.now()
        try:
            answer = server_functions.call(f"ws://{server.address}:{SERVER_PORT}", flow, *order, version_constraint=f">=0.0.{number}")
        except ERRORS:
            answer = "no server"
        self.probes.append({"flow": flow, "began": began, "at": self.world.now(), "error": None if answer == order else str(answer)[:200]})
