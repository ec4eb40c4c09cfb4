# SPDX-License-Identifier: Apache-2.0
"""The saved observations of one run, arranged for the laws: what clients sent and got, and what the bridges said."""
import collections
import dataclasses
import gzip
import itertools
import json
import math

import flows
import rows

CLOCK_STEP_SECONDS = 7 * 3600  # more than `keep.for`
STARVED_SECONDS = 3.7  # of waiting for a CPU, within 4 s
STEADY_SECONDS = 8
RETURN_SECONDS = 45  # in which the servers have routes to a bridge that is back
LATE_SECONDS = 2


@dataclasses.dataclass(frozen=True)
class Happening(rows.Event):
    began: float
    struck: float  # later than `began` if a process takes time to stop
    ended: float


@dataclasses.dataclass
class Publication:
    flow: str
    publisher: str
    number: int
    at: float
    is_acknowledged: bool = False
    arrivals: dict = dataclasses.field(default_factory=dict)  # subscriber -> times


def origin_of(flow):
    return flow.partition(".")[0]


def name_of(flow):
    return flow.partition(".")[2]


class Record:
    def __init__(self, seen):
        self.seen, self.row = seen, rows.parse(seen["row"])
        self.samples = sorted(seen["samples"], key=lambda sample: sample["at"])
        self.events = [Happening(*dataclasses.astuple(rows.parse(event["event"]).events[0]), event["began"], event["struck"], event["ended"])
                       for event in seen["events"]]
        self.notes = collections.defaultdict(list)  # by kind
        self.publications = collections.defaultdict(dict)  # flow -> (publisher, number) -> publication
        self.sessions = collections.defaultdict(list)  # subscriber -> [subscribed, last sign of the connection]
        self.readers = collections.defaultdict(set)  # flow -> subscribers
        for note in seen["notes"]:
            self.add(note)
        for sessions in self.sessions.values():
            if sessions[-1][1] >= seen["stopped"] - LATE_SECONDS:
                sessions[-1][1] = math.inf

    @classmethod
    def load(cls, path):
        return cls(json.loads(gzip.decompress(path.read_bytes())))

    def add(self, note):
        kind, client, at = note["kind"], note["by"], note["at"]
        self.notes[kind].append(note)
        if kind == "publishing":
            self.publications[note["flow"]][client, note["number"]] = Publication(note["flow"], client, note["number"], at)
        elif kind == "published" and (publication := self.publications[note["flow"]].get((client, note["number"]))):
            publication.is_acknowledged = True
        elif kind == "received" and (publication := self.publications[note["flow"]].get((note["publisher"], note["number"]))):
            publication.arrivals.setdefault(client, []).append(at)
        elif kind == "subscribed":
            self.sessions[client].append([at, at])
            for flow in note["flows"]:
                self.readers[flow].add(client)
        if kind in ("received", "listed") and client in self.sessions:
            self.sessions[client][-1][1] = at

    def is_kept(self, flow):
        return flows.is_kept(self.row, origin_of(flow), name_of(flow))

    def events_of(self, flow):
        return [event for event in self.events if event.concerns(origin_of(flow))]

    def takes_all_bridges(self, event, at=None):
        """Whether no sibling stands in for the event's bridge: when the event begins, and still at the time `at`."""
        return not event.host or "one-bridge" in self.row.options or any(
            (other.who, other.site, other.host) == (event.who, event.site, 3 - event.host)
            and other.began < event.began < other.ended and (at is None or at < other.ended + RETURN_SECONDS) for other in self.events)

    def list_absences(self, subscriber):
        """(from, until) of each time without a subscription, or on a frozen host."""
        times = [-math.inf, *(time for session in self.sessions[subscriber] for time in session), math.inf]
        return [(left, back) for left, back in zip(times[::2], times[1::2], strict=True) if left < back] + [
            (event.began, event.ended) for event in self.events
            if (event.who, event.what) == ("host", "freeze") and subscriber == f"{event.site}-subscriber-{event.host}"]

    def find_longest_stall(self):
        """Over two samples, since a busy process adds up many short waits without being silent."""
        return max((round(one[1] + other[1], 1) for one, other in itertools.pairwise(self.seen["stalls"])), default=0)

    def find_stopped_flows(self):
        """Those that did not work for each client of hosts 1 and 2 in the last seconds of the traffic."""
        until = self.seen["stopped"] - LATE_SECONDS
        since, stopped = until - STEADY_SECONDS, []
        for origin in self.row.origins:
            for flow in (f"{origin}.{flows.WRITE}", f"{origin}.{flows.READ}"):
                start, caller_count = (since - flows.QUIET_SECONDS, 0) if flows.is_quiet(self.row, name_of(flow)) else (since, 2)
                calls = [call for call in self.notes["called"] if call["flow"] == flow and start <= call["at"] <= until]
                if len({call["by"] for call in calls}) < caller_count or any(call["error"] for call in calls):
                    stopped.append(flow)
            for topic, hosts in flows.READERS.items():
                sent = [publication for publication in self.publications[f"{origin}.{topic}"].values() if since <= publication.at <= until]
                if len({publication.publisher for publication in sent}) < 2 or any(len(publication.arrivals) < len(hosts) for publication in sent):
                    stopped.append(f"{origin}.{topic}")
        return stopped
