# SPDX-License-Identifier: Apache-2.0
"""The product of events, the names of rows, and the draw. A name such as host-kill-us1-20/outage says all that a row does."""
import collections
import dataclasses
import itertools
import random
import re

SECONDS = (5, 20, 50, 150)  # between the timers of a server: STATUS 15 s, routes 30 s, idle clients 60 s, catalog 120 s
FAILURES = ("stop", "kill", "freeze", "cut")
SITES = ("us", "eu", "ap")
ONE, ALL = (1, 2), (0,)  # host numbers; 0 is the whole site

# who: (what, sites, hosts), each a factor of the product
PRODUCT = {
    "publisher": [((*FAILURES, "move", "add"), ("eu", "ap"), ONE)],
    "subscriber": [((*FAILURES, "move", "add"), ("us",), ONE)],
    "server": [(FAILURES, SITES, ONE + ALL), (("move",), SITES, ONE), (("add",), SITES, ALL), (("edit",), ("eu", "ap"), ALL)],
    "bridge": [((*FAILURES, "move"), SITES, ONE + ALL), (("drain", "edit"), SITES, ONE), (("add",), SITES, ALL)],
    "hub": [(FAILURES, ("hub",), ONE + ALL), (("move", "drain", "edit"), ("hub",), ONE), (("add",), ("hub",), ALL)],
    "host": [(FAILURES, SITES, ONE)],
    "path": [(("cut", "kill"), (*SITES, "hub"), ONE + ALL)],
    "disk": [(("fill",), (*SITES, "hub"), ONE + ALL)],
    "clock": [(("move",), (*SITES, "hub"), ONE + ALL)],
    "policy": [(("edit", "add"), (*SITES, "hub"), ALL)],
}
OPTIONS = ("series", "outage", "catch-up", "restart", "tight", "quiet", "slow-disk", "fast", "nodes", "balancer", "outbox", "two-hubs", "one-hub", "one-bridge", "plain", "no-eu", "no-ap")


@dataclasses.dataclass(frozen=True)
class Event:
    who: str
    what: str
    site: str
    host: int
    seconds: int

    def __str__(self):
        return f"{self.who}-{self.what}-{self.site}{self.host or ''}-{self.seconds}"

    @property
    def hits_bridges(self):
        return self.who in ("bridge", "hub", "host")

    def concerns(self, origin):
        """Whether it happens on the way from that origin to us."""
        return self.site in ("us", origin) or (self.site, origin) == ("hub", "ap")


@dataclasses.dataclass(frozen=True)
class Row:
    events: tuple
    options: frozenset

    def __str__(self):
        return "/".join(["+".join(map(str, self.events)) or "none", *(option for option in OPTIONS if option in self.options)])

    @property
    def origins(self):
        return [origin for origin in ("eu", "ap") if f"no-{origin}" not in self.options]

    def changed(self, option):
        return Row(self.events, (self.options - {"two-hubs"} if option == "one-hub" else self.options) | {option})

    def keeps(self, origin):
        """`keep` pins a way, so the manual has the user choose between it and a second hub."""
        return "plain" not in self.options and not (origin == "ap" and self.options & {"two-hubs", "one-hub"})


def list_kinds(who):
    return [(who, what, site, host) for whats, sites, hosts in PRODUCT.get(who, ()) for what in whats for site in sites for host in hosts]


def are_unrelated(first, second):
    """Neither acts on a process that the other has taken away."""
    if first.who == second.who and first.who in ("bridge", "hub"):
        return first.site == second.site and {first.host, second.host} == {1, 2}
    return first.who != second.who and (first.site != second.site or {first.what, second.what} == {"edit"})


def parse(name):
    """Raises ValueError with the part that is wrong."""
    head, *options = name.split("/")
    events = []
    for part in head.split("+") if head != "none" else ():
        match = re.fullmatch(r"([a-z]+)-([a-z]+)-(\w+)-(\d+)", part)
        if not match:
            raise ValueError(f"{part} is no part of a case's name, and no event of the form WHO-WHAT-PLACE-SECONDS")
        who, what, place, seconds = match.groups()
        places = {f"{site}{host or ''}": (site, host) for _, own, site, host in list_kinds(who) if own == what}
        for given, allowed in ((who, PRODUCT), (what, {kind[1] for kind in list_kinds(who)}), (place, places)):
            if given not in allowed:
                raise ValueError(f"{part}: {given} is none of {', '.join(sorted(allowed))}")
        events.append(Event(who, what, *places[place], int(seconds)))
    if unknown := set(options) - set(OPTIONS):
        raise ValueError(f"{min(unknown)} is none of the options {', '.join(OPTIONS)}")
    if "series" not in options and (len(events) > 2 or (len(events) == 2 and not are_unrelated(*events))):
        raise ValueError("a row has one event, or two unrelated ones, unless it is a /series")
    if {"outage", "catch-up"} <= set(options):
        raise ValueError("an event is in an /outage or in the /catch-up after it, not in both")
    row = Row(tuple(events), frozenset(options))
    if not row.origins or not all(any(map(event.concerns, row.origins)) for event in events):
        raise ValueError(f"{name} leaves out a site that it needs")
    return row


def classify(who, what, site, host):
    """The class of an event in a draw. Both origins are one side, and the loss of all servers or bridges differs from the loss of one."""
    return who, what, "eu" if site == "ap" else site, not host and who in ("server", "bridge", "hub")


def deal(chance):
    """Yields kinds of events without end, one of each class before any class repeats. Host 2 is rarer, since its bridge is idle."""
    classes = collections.defaultdict(list)
    for who in PRODUCT:
        for kind in list_kinds(who):
            classes[classify(*kind)] += [kind] * (1 if kind[3] == 2 else 2)
    while True:
        yield from map(chance.choice, chance.sample([*classes.values()], len(classes)))


def draw_seconds(chance, who, what, _, host):
    """A long event costs the most CPU, so it is likeliest where harm or an alert can last."""
    is_light = who == "publisher" or what == "add"
    return chance.choices(SECONDS, (9, 8, 2, 1) if is_light else (2, 2, 2, 14) if what == "edit" else (6, 6, 6, 2) if host else (6, 6, 3, 5))[0]


def draw_circumstances(seed, row):
    """Add the options that matter only to some events. They have a generator of their own, so that their shares do not change a seed's events."""
    chance, first = random.Random(f"{seed} {row}"), row.events[0]
    is_receiver = first.site == "us" and first.who in ("subscriber", "server", "bridge")
    shares = {"catch-up": 0.5 * (is_receiver and first.what in ("stop", "kill", "move", "drain") and first.host > 0 and not row.options & {"outage", "restart"}),
              "quiet": 0.5 * (first.who == "server" and first.site != "us" and not first.host and first.seconds == SECONDS[-1] and "restart" not in row.options),
              "slow-disk": 0.5 * (first.hits_bridges and first.site != "us" and first.what in ("stop", "move")),
              "nodes": 0.5 * ([event.who for event in row.events] == ["bridge", "bridge"])}  # siblings take over in another way beside nodes
    return Row(row.events, row.options | {option for option, share in shares.items() if chance.random() < share})


def draw(seed, count, event_count=1):
    """A larger count gives the same rows first. Two events both last 150 s, so that their harm is lasting and overlaps; but the first of two siblings may return early."""
    chance, rows = random.Random(seed), {}
    kinds = deal(chance)
    while len(rows) < count:
        events = tuple(Event(*kind, draw_seconds(chance, *kind) if event_count == 1 else SECONDS[-1]) for kind in itertools.islice(kinds, event_count))
        if event_count == 2 and events[0].who in ("bridge", "hub") and events[0].host and chance.random() < 0.5:
            events = events[0], dataclasses.replace(events[0], what=chance.choice(FAILURES), host=3 - events[0].host)
        if event_count == 2 and not are_unrelated(*events):
            continue
        if event_count == 2 and events[0].who == events[1].who:
            events = dataclasses.replace(events[0], seconds=chance.choice(SECONDS)), events[1]
        outage = {"path": 0, "disk": 0.7, "clock": 0.7}.get(events[0].who, 0.25)  # disks and clocks matter most to a backlog
        shares = {"outage": outage * (event_count == 1), "tight": 0.2,
                  "two-hubs": 0.4 * any(event.site in ("hub", "ap") for event in events),
                  "restart": 0.5 * all(event.seconds == SECONDS[-1] and not (event.site == "us" and event.hits_bridges) for event in events)}
        rows[Row(events, frozenset(option for option, share in shares.items() if chance.random() < share))] = None
    return [draw_circumstances(seed, row) for row in rows]


def make_lean(drawn):
    """Leave an origin that no event needs out of four rows in five. The fifth still shows whether a fault spreads to the other partner."""
    def thin(index, row):
        spare = [origin for origin in row.origins if not any(event.concerns(origin) and event.site != "us" for event in row.events)]
        return row.changed(f"no-{spare[0 if index % 5 == 1 else -1]}") if spare and index % 5 else row
    return [*itertools.starmap(thin, enumerate(drawn))]


def list_promise():
    """The events of the promise in docs/concepts/topics.md, at up to 200 publications a second, with and without `keep`, beside servers and nodes."""
    restarts = [f"bridge-{what}-{site}1-2" for what in ("stop", "kill") for site in ("eu", "us")]
    names = [*restarts, "bridge-drain-eu1-5", *(f"{name}/one-bridge" for name in (*restarts, "path-kill-eu-10", "path-kill-eu-40"))]
    # In a series, each event meets the state that the earlier ones have left. Each one hits the bridge that carries by then.
    names += ["bridge-stop-eu1-2+bridge-stop-us1-2+bridge-kill-eu2-2+bridge-kill-us2-2+bridge-drain-eu1-5/series",
              "+".join([*restarts, "path-kill-eu-10", restarts[0]]) + "/series/one-bridge"]
    return [parse(f"{name}/fast/no-ap{options}") for options in ("", "/plain", "/nodes", "/nodes/plain") for name in names]
