# SPDX-License-Identifier: Apache-2.0
"""play.py ROW FILE - run one row, and save what was observed. It judges nothing. main.py starts it in new namespaces."""
import concurrent.futures
import gzip
import json
import os
import pathlib
import signal
import subprocess
import sys
import time
import traceback

import events
import figures
import flows
import law_verdict
import outbox_flow
import rows
from observer import Observer
from prober import Prober
from record import STARVED_SECONDS, STEADY_SECONDS, Record
from servers import REFERENCE, ROUTE_SECONDS
from sites import Sites, await_slowly
from world import NotYet, TookTooLong

WARM_SECONDS = 14  # in which each key is read once
APART_SECONDS = 15  # at most between two events, and between an event and each end of the outage
SERIES_SECONDS = ROUTE_SECONDS + 5  # from a repair to the next event of a series
BACKLOG_SECONDS = 50  # of the outage before a catch-up
LEAVE_SECONDS = 35  # `leave_time`, as `init` writes it
RESTART_AT_SECONDS = 70
SETTLE_SECONDS = 12
RECOVERY_SECONDS = 150  # longer than the life of a catalog entry
CONFIRM_SECONDS = 75  # longer than a server takes to announce its subscriptions anew


def count_leave_seconds(row, event):
    return LEAVE_SECONDS * (event.hits_bridges and event.what in ("stop", "move") and event.site != "hub" and "nodes" not in row.options)


def plan(row):
    """(delay, event) of all that happens. A single bridge has no `leave_time`, so it gets TERM later and is away at the same time."""
    has_outage, has_catch_up = "outage" in row.options, "catch-up" in row.options
    steps, start, end = [], APART_SECONDS * has_outage + BACKLOG_SECONDS * has_catch_up, 0
    for event in row.events:
        leave = count_leave_seconds(row, event)
        is_late = "one-bridge" in row.options and has_outage + len(row.events) > 1
        steps.append((start + (leave if is_late else 0), event))
        end = max(end, start + leave + event.seconds)
        start = end + SERIES_SECONDS if "series" in row.options else start + leave + min(APART_SECONDS, 0.8 * event.seconds)
    if has_outage or has_catch_up:
        site = row.events[0].site if row.events else "us"
        steps.append((0, rows.Event("path", "cut", row.origins[0] if site == "us" else site, 0, BACKLOG_SECONDS if has_catch_up else end + APART_SECONDS)))
    if "restart" in row.options:
        steps.append((RESTART_AT_SECONDS, rows.Event("bridge", "stop", "us", 0, 0)))
    return steps


class Play:
    def __init__(self, world):
        self.world, self.observer, self.read_bytes = world, Observer(world), 0
        self.seen = {"row": str(world.row), "servers": "MPREG" if REFERENCE else "stand-in", "wall_epoch": time.time() - world.now(),
                     "version": world.ctl_ok("--version").strip(), "events": [], "notes": [], "samples": self.observer.samples, "stalls": self.observer.stalls}

    def read_notes(self):
        with open(self.world.notes_file, "rb") as file:
            file.seek(self.read_bytes)
            lines = [line for line in file if line.endswith(b"\n")]
        self.read_bytes += sum(map(len, lines))
        self.seen["notes"] += map(json.loads, lines)

    def is_flowing(self):
        self.read_notes()
        now = self.seen["stopped"] = self.world.now()
        return not Record({**self.seen, "notes": [note for note in self.seen["notes"] if note["at"] > now - 15 - flows.QUIET_SECONDS]}).find_stopped_flows()

    def is_healthy(self):
        for bridge in self.world.find("bridge"):
            if (verdict := bridge.get_json("/v1/findings")["verdict"])["state"] != "ok":
                raise NotYet(f"{bridge.name}: {verdict['text']}")
        return True

    def is_calm(self):
        latest = {sample["bridge"]: sample for sample in self.observer.samples}
        return self.is_flowing() and not any(map(law_verdict.list_open_alerts, latest.values()))

    def is_confirmed(self):
        return not any(books["waiting"] for sample in self.observer.sample() for link in sample["links"] for books in link["books"].values())

    def have_services_caught_up(self):
        self.seen["outboxes"] = {origin: outbox_flow.read_all(self.world.folder, origin) for origin in self.world.row.origins}
        return all(len(handled) >= len(own["stored"]) for own in self.seen["outboxes"].values() for handled in own["handled"])

    def wait(self, probe, seconds):
        """Returns false at the deadline. Whether that is a fault is for the judge to say."""
        deadline = time.monotonic() + seconds
        while time.monotonic() < deadline:
            time.sleep(3)  # each probe is costly
            if probe():
                return True
        return False

    def await_backlog(self, event):
        """Until the first publication comes from behind the repaired path. If none does, the event still happens, and the judge reports the flow."""
        origin, deadline = next(filter(event.concerns, self.world.row.origins)), time.monotonic() + ROUTE_SECONDS
        self.read_notes()
        while time.monotonic() < deadline:
            count = len(self.seen["notes"])
            time.sleep(0.005)  # a small backlog passes within a fraction of a second
            self.read_notes()
            if any(note["kind"] == "received" and note["flow"].startswith(f"{origin}.orders.") for note in self.seen["notes"][count:]):
                return

    def perform(self, delay, event):
        time.sleep(delay)  # the row's schedule
        if "catch-up" in self.world.row.options and delay == BACKLOG_SECONDS:
            self.await_backlog(event)
        if event.hits_bridges:
            self.observer.sample()  # the counters of a process end with it
        return events.perform(self.world, event)

    def run(self):
        world = self.world
        world.start()
        prober, prometheus = Prober(world), figures.Prometheus(world).start() if os.environ["DRILL_FIGURES"] else None
        await_slowly("each verdict is ok", self.is_healthy)
        time.sleep(5)  # a server dials a new member within that time, and a backlog starts 3 s after its first subscriber
        world.start_traffic()
        self.observer.start()
        time.sleep(WARM_SECONDS)  # a fixed time, so that the servers' cached routes have the same age in each run
        if not self.is_flowing() and not self.wait(self.is_flowing, 2 * ROUTE_SECONDS):
            raise TookTooLong(f"before the event, {Record(self.seen).find_stopped_flows()} do not flow")
        since = world.now() - STEADY_SECONDS
        if prometheus:
            prober.start()
        with concurrent.futures.ThreadPoolExecutor(len(world.row.events) + 2) as pool:
            self.seen["events"] = list(pool.map(lambda step: self.perform(*step), plan(world.row)))
        # Harm can begin when a route ends that was cached before the fault, and no event marks its absence.
        struck = max((event["struck"] for event in self.seen["events"]), default=world.now())
        time.sleep(max(SETTLE_SECONDS, struck + ROUTE_SECONDS - world.now()))
        if (self.is_flowing() or self.wait(self.is_flowing, RECOVERY_SECONDS)) and not self.is_calm():
            self.wait(self.is_calm, law_verdict.ENDING_SECONDS)
        self.seen["exited"] = [process.name for process in world.find() if not process.is_running() and not process.name.endswith("-3")]
        prober.is_stopped, until = True, world.now()
        events.terminate(world.find("publisher") + world.find("caller"))
        self.wait(self.is_confirmed, CONFIRM_SECONDS)
        if "outbox" in world.row.options and not self.have_services_caught_up():
            self.wait(self.have_services_caught_up, CONFIRM_SECONDS)
        if prometheus:
            self.seen.update(probes=prober.probes, figures=figures.read(world, prometheus, since, until))
        self.read_notes()
        self.seen["executed"] = [line for origin in world.row.origins
                                 for line in pathlib.Path(world.path(f"{origin}.executed")).read_text(encoding="utf-8").splitlines() if flows.WRITE in line]
        return self.seen


def main(name, path):
    signal.signal(signal.SIGTERM, lambda *_: sys.exit("terminated"))
    world = Sites(rows.parse(name))
    play = Play(world)
    try:
        pathlib.Path(path).write_bytes(gzip.compress(json.dumps(play.run()).encode(), 3))
    except (TookTooLong, subprocess.TimeoutExpired):
        if Record(play.seen).find_longest_stall() <= STARVED_SECONDS:
            raise
        traceback.print_exc()
        sys.exit(os.EX_TEMPFAIL)
    finally:
        for process in world.processes:
            if os.path.exists(process.log_file):
                print(f"---- {process.name}\n{pathlib.Path(process.log_file).read_text(errors='replace')[-200_000:]}", file=sys.stderr)
        world.close()


if __name__ == "__main__":
    main(*sys.argv[1:])
