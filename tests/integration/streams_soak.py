# SPDX-License-Identifier: Apache-2.0
"""streams_soak.py SECONDS [--servers] [--keep] - each event of the promise in docs/concepts/topics.md, under a flow of publications.

A row compares what the subscriber got with the books of an exporting bridge. The rows repeat until the time is over.
With --keep, the rules have `keep`.
"""
import collections
import contextlib
import itertools
import sys
import time
from collections.abc import Callable, Iterator
from typing import NamedTuple

import pubsub
from topic_world import RULES, StoringWorld, TopicWorld, counting, topics
from world import Bridge, await_that

TOPIC = "news.soak"
EXPORTER, IMPORTER = 0, 1
DOWN_SECONDS = 2
SHORT_OUTAGE_SECONDS, LONG_OUTAGE_SECONDS = 10, 40
ROW = "{:44} {:>6} {:>7} {:>7} {:>9} {:>5} {:>9} {:>4}"
KEEP_RULES = RULES.replace("{id: news,", "{id: news, keep: {for: 1h},").replace("{id: rest,", "{id: rest, keep: {for: 1h},")
UNCONFIRMED_MAX = 256


class Row(NamedTuple):
    """What one event did to the publications."""
    sent: int
    missing: int
    doubled: int
    reordered: int
    lost: int
    uncertain: int
    has_gap: bool


def loses_nothing(row: Row) -> bool:
    return (row.missing, row.lost, row.uncertain, row.has_gap) == (0, 0, 0, False)


def counts_each_loss(row: Row) -> bool:
    return row.lost <= row.missing <= row.lost + row.uncertain


def reports_a_gap(row: Row) -> bool:
    return row.has_gap


def is_right(row: Row, holds: Callable[[Row], bool], keeps: bool, has_killed_importer: bool) -> bool:
    """With `keep`, only a gap loses publications, and only a killed importer repeats some."""
    if keeps and has_killed_importer:
        return loses_nothing(row) and row.doubled <= UNCONFIRMED_MAX and row.reordered == 0
    return (loses_nothing if keeps and holds is counts_each_loss else holds)(row) and row.doubled == row.reordered == 0


class Run:
    """One world, whose bridges store their books. us publishes, and eu subscribes."""

    def __init__(self, world: TopicWorld, subscriber: pubsub.Subscriber, sent: list[int], servers: bool) -> None:
        self.world, self.subscriber, self.sent, self.servers = world, subscriber, sent, servers
        self.victim: Bridge | None = None

    def restart(self, side: int, kills: bool) -> None:
        bridge = self.victim = self.world.carrying_pair()[side]
        if kills:
            bridge.kill()
        else:
            bridge.popen.terminate()
            bridge.popen.wait(120)
        time.sleep(DOWN_SECONDS)  # the length of the outage
        bridge.start().await_fact("bridge.ready")

    def break_link(self, seconds: int) -> None:
        self.world.wires[0].break_off()
        time.sleep(seconds)  # the length of the outage
        self.world.wires[0].mend()

    def drain(self) -> None:
        pair = self.world.carrying_pair()
        link = ("--admin", pair[EXPORTER].admin_url, "--token-file", self.world.token_file, "link")
        self.world.ctl_ok(*link, "drain", "eu")
        await_that("the other pair carries", lambda: self.world.carrying_pair() is not pair)
        self.world.ctl_ok(*link, "enable", "eu")

    def await_calm(self) -> int:
        """Until all links are up, and every exporter has had the publications so far confirmed. Returns their number."""
        for near, _ in self.world.pairs:
            near.await_link("eu", "up")
            if self.servers:
                await_that("the server dials", lambda near=near: near.facts("peer.inherited") or near.facts(
                    "peer.up", direction="accepted", peer=self.world.us[0].url))
        count = len(self.sent) + 50
        self.subscriber.await_that("publications arrive", lambda: max(self.subscriber.payloads()[-20:], default=-1) >= count)
        for near, _ in self.world.pairs:
            accepted = topics(near)["streams"]["accepted"] + 50
            await_that(f"{near.name} has its confirmations", lambda near=near, accepted=accepted: settled(near) >= accepted, 90)
        return count

    def measure(self, event: Callable[["Run"], None]) -> Row:
        first = self.await_calm()
        before = {near: topics(near)["streams"] for near, _ in self.world.pairs}
        self.victim = None
        event(self)
        end = self.await_calm()
        got = [number for number in self.subscriber.payloads() if first <= number < end]
        changes = [(before[near], topics(near)["streams"]) for near in before if near is not self.victim or len(before) == 1]
        lost, uncertain = (max(new[key] - old[key] for old, new in changes) for key in ("lost", "uncertain"))
        return Row(end - first, end - first - len(set(got)), sum(count - 1 for count in collections.Counter(got).values()),
                   sum(a > b for a, b in itertools.pairwise(dict.fromkeys(got))), lost, uncertain,
                   any(new["gap"] not in (None, old["gap"]) for old, new in changes))


def settled(bridge: Bridge) -> int:
    books = topics(bridge)["streams"]
    return books["accepted"] - books["waiting"]


def kill_importer(run: Run) -> None:
    run.restart(IMPORTER, True)


# For one bridge a side, and for two: the name, the event, and what must hold besides "none is doubled or reordered".
EVENTS: dict[int, list[tuple[str, Callable[[Run], None], Callable[[Row], bool]]]] = {
    1: [("TERM of the only exporter", lambda run: run.restart(EXPORTER, False), loses_nothing),
        ("TERM of the only importer", lambda run: run.restart(IMPORTER, False), loses_nothing),
        (f"the link is away for {SHORT_OUTAGE_SECONDS} s", lambda run: run.break_link(SHORT_OUTAGE_SECONDS), loses_nothing),
        (f"the link is away for {LONG_OUTAGE_SECONDS} s", lambda run: run.break_link(LONG_OUTAGE_SECONDS), counts_each_loss),
        ("KILL of the only importer", kill_importer, counts_each_loss),
        ("KILL of the only exporter", lambda run: run.restart(EXPORTER, True), reports_a_gap)],
    2: [("TERM of the exporter that sends, of two", lambda run: run.restart(EXPORTER, False), loses_nothing),
        ("TERM of the carrier, of two", lambda run: run.restart(IMPORTER, False), loses_nothing),
        ("drain of the link that carries, of two", Run.drain, loses_nothing),
        ("KILL of the exporter that sends, of two", lambda run: run.restart(EXPORTER, True), loses_nothing),
        ("KILL of the carrier, of two", kill_importer, counts_each_loss)],
}


@contextlib.contextmanager
def flowing(pairs: int, servers: bool, keeps: bool) -> Iterator[Run]:
    with contextlib.closing(StoringWorld(pairs=pairs, servers=servers, rules=KEEP_RULES if keeps else RULES)) as world:
        try:
            with pubsub.Subscriber(world.eu[0], f"us.{TOPIC}") as subscriber:
                world.await_interest("us.#")
                with counting(world.us[0], TOPIC) as sent:
                    yield Run(world, subscriber, sent, servers)
        except Exception:
            print(world.tell(), file=sys.stderr)
            raise
        finally:
            for bridge in itertools.chain(*world.pairs):
                if bridge.is_running():
                    bridge.kill()  # TERM would wait for leave_time


def main(seconds: float, servers: bool, keeps: bool) -> int:
    end = time.monotonic() + seconds
    faults = 0
    print(ROW.format("event", "sent", "missing", "doubled", "reordered", "lost", "uncertain", "gap"))
    while True:
        for pairs, events in EVENTS.items():
            with flowing(pairs, servers, keeps) as run:
                for name, event, holds in events:
                    row = run.measure(event)
                    passes = is_right(row, holds, keeps, event is kill_importer)
                    faults += not passes
                    print(ROW.format(name, *row[:-1], "yes" if row.has_gap else "no") + ("" if passes else "  FAULT"), flush=True)
        if time.monotonic() >= end:
            print(f"soak: {'failed' if faults else 'ok'}, {seconds / 60:g} minutes")
            return 1 if faults else 0


if __name__ == "__main__":
    sys.exit(main(float(sys.argv[1]), "--servers" in sys.argv, "--keep" in sys.argv))
