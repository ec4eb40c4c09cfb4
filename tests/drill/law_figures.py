# SPDX-License-Identifier: Apache-2.0
"""Law 4, the figures are true: the outages and prunes that us reports are those that its callers had, and all tools agree.

The truth comes from the events and from the answers to writes. It uses nothing that a bridge says.
"""
import collections
import dataclasses
import datetime
import functools
import itertools
import math

import flows
from law_verdict import OURS, list_parties
from record import name_of, origin_of

TOLERANCE_SECONDS = 3
PACE_SECONDS = 1  # between two writes
JOIN_SECONDS = 12  # from the start of a server until the bridges have dialed it
NOT_FOUND = "not found"
LINK_REASONS = {"link_down", "stale_timeout", "ttl_expired"}
SILENCE_REASONS = {"node_dead", "ttl_expired"}
SERVER_REASONS = {"stop": {"node_goodbye", "withdrawn"}, "kill": {"node_dead"}, "freeze": SILENCE_REASONS, "cut": SILENCE_REASONS}
STALE_SECONDS = 120


@dataclasses.dataclass
class Outage:
    since: float
    until: float
    events: list  # those that left no sibling and no provider
    is_lost: bool  # callers got "not found" on a route that was not cached
    slack: float = 0  # by which it may have ended earlier

    def touches(self, since, until):
        return since < self.until and self.since < until


# ---- The truth

def takes_all(record, event):
    """Whether the event leaves a write no way to a provider."""
    if event.who not in ("server", "bridge", "hub", "path") or event.what == "add" or (event.who, event.what) == ("server", "edit"):
        return False
    if event.site == "hub" and "two-hubs" in record.row.options:
        return False
    return not event.host if event.who == "server" else record.takes_all_bridges(event)


def is_lost_at_each_server(probes):
    """Probes take turns between the servers. A single server lacks all imports for a while after its start."""
    errors = [probe["error"] or "" for probe in sorted(probes, key=lambda probe: probe["began"]) if probe["error"] != "no server"]
    return any(NOT_FOUND in one and NOT_FOUND in other for one, other in itertools.pairwise(errors))


def list_outages(record, origin):
    """Each time in which no write was answered. A quiet row has too few writes, so its events stand in."""
    flow, figures = f"{origin}.{flows.WRITE}", record.seen["figures"]
    events = [event for event in record.events_of(flow) if takes_all(record, event)]
    calls = [call for call in record.notes["called"] if call["flow"] == flow]
    if "quiet" in record.row.options and events:
        return [Outage(min(event.began for event in events), max(event.ended for event in events) + JOIN_SECONDS, events,
                       any(NOT_FOUND in (call["error"] or "") for call in calls), JOIN_SECONDS)]
    probes = [probe for probe in record.seen["probes"] if probe["flow"] == flow]
    answers = sorted(call["at"] for call in calls + probes if flows.has_reached_provider(call) and call["at"] < figures["until"])
    return [Outage(since + PACE_SECONDS / 2, until, [event for event in events if event.began < until and since < event.ended],
                   is_lost_at_each_server(probe for probe in probes if since < probe["began"] < until), PACE_SECONDS)
            for since, until in itertools.pairwise([*answers, figures["until"]]) if until - since > 2 * PACE_SECONDS]


def list_denials(record, origin):
    """The times in which a policy removed the read. An edit at a partner does not show while the path is cut."""
    return [Outage(event.began, event.ended, [event], True, event.ended - event.began - event.seconds) for event in record.events
            if (event.who, event.what) == ("policy", "edit") and event.concerns(origin)
            and not (event.site == "hub" and "two-hubs" in record.row.options) and (event.site == "us" or "outage" not in record.row.options)]


def list_flow_outages(record, flow):
    """The read has the outages of the write, since they share their providers, and those of its rule."""
    merged = []
    denials = list_denials(record, origin_of(flow)) if name_of(flow) == flows.READ else []
    outages = list_outages(record, origin_of(flow))
    if name_of(flow) == flows.READ and "plain" not in record.row.options:
        # A cached function can stay offered without a provider, so only its own calls show whether it was lost.
        misses = [call["began"] for call in record.notes["called"] if call["flow"] == flow and NOT_FOUND in (call["error"] or "")]
        outages = [dataclasses.replace(outage, is_lost=any(outage.touches(at, at) for at in misses)) for outage in outages]
    for outage in sorted(outages + denials, key=lambda outage: outage.since):
        if merged and outage.since < merged[-1].until:
            last = merged.pop()
            outage = Outage(last.since, max(last.until, outage.until), last.events + outage.events, last.is_lost or outage.is_lost, max(last.slack, outage.slack))
        merged.append(outage)
    return merged


def hides_catalog(event):
    """While the bridges or servers of us are away, "not found" does not say that a function was pruned."""
    return event.site == "us" and event.who in ("bridge", "server")


def list_prune_reasons(outage):
    reasons = set()
    for event in outage.events:
        if event.who == "policy":
            reasons |= {"policy_rejected"}
        elif event.who == "server" and event.site != "us":
            reasons |= SERVER_REASONS[event.what]
        elif event.who != "server" and (not hides_catalog(event) or outage.until - outage.since > STALE_SECONDS):
            reasons |= LINK_REASONS | ({"node_dead"} if event.what == "cut" and event.who == "bridge" else set())
    if any(event.who in ("policy", "server") for event in outage.events) and any(event.who not in ("policy", "server") for event in outage.events):
        reasons |= {"unknown"}  # the withdrawal fell into an outage of a link or bridge
    return reasons


def list_outage_parties(outage):
    """A bridge cannot tell silent servers from its own isolation, and both are ours."""
    behind_hub = {"path", "partner_bridge", "partner_cluster"}
    return set().union(*(behind_hub if event.site == "ap" and event.who != "server" else OURS if hides_catalog(event) else list_parties(event)
                         for event in outage.events))


# ---- The reports

def to_row_time(record, text):
    return datetime.datetime.fromisoformat(text).timestamp() - record.seen["wall_epoch"] if text else math.inf


def read_outages(record, report):
    """(since, until, the report's entries) of each time in which no link brought the function. An outage with a prune stands for all links."""
    figures = record.seen["figures"]

    def intersect(outages, entries):
        parts = [(max(since, to_row_time(record, entry["since"])), min(until, to_row_time(record, entry["until"])), [*others, entry])
                 for since, until, others in outages for entry in entries]
        return [part for part in parts if part[0] < part[1]]

    period = [(figures["since"], figures["until"], [])]
    links = [function["outages"] for link in report["links"] for function in link["functions"] if not function["version"]]
    pruned = intersect(period, [entry for entries in links for entry in entries if entry.get("pruned_at")])
    return pruned + functools.reduce(intersect, ([entry for entry in entries if not entry.get("pruned_at")] for entries in links), period)


def count_misdated_seconds(record, outage):
    return sum(max(0, min(event.ended, outage.until) - max(event.began, outage.since)) for event in record.events
               if (event.who, event.site) == ("clock", "us") and record.takes_all_bridges(event))


def check_downtime(record, true, reported, subject, ruling):
    for since, until, entries in reported:
        if until - since > TOLERANCE_SECONDS and not any(outage.touches(since, until) for outage in true):
            ruling.breach("4:false-outage", f"{subject} from {since:.0f} to {until:.0f} s, while calls passed: {entries}")
    for outage in true:
        own = [other for other in reported if outage.touches(*other[:2])]
        seconds, length = sum(until - since for since, until, _ in own), outage.until - outage.since
        text = f"{subject} {[(round(since, 1), round(until, 1)) for since, until, _ in own]}; callers had {outage.since:.1f} to {outage.until:.1f} s"
        if seconds > length + TOLERANCE_SECONDS:
            ruling.breach("4:too-long", text)
        elif seconds < length - outage.slack - TOLERANCE_SECONDS:
            if not outage.events:
                ruling.excuse("could-serve")
            elif any((event.who, event.site) == ("server", "us") for event in outage.events):
                ruling.excuse("no-caller")
            elif seconds + count_misdated_seconds(record, outage) >= length - outage.slack - TOLERANCE_SECONDS:
                ruling.excuse("wrong-clock")
            else:
                ruling.breach("4:too-short", text)
        for since, until, entries in own:
            if outage.events and until - since > TOLERANCE_SECONDS and not {entry["party"] for entry in entries} & list_outage_parties(outage):
                ruling.breach("4:wrong-party", f"{subject} {entries}, for {', '.join(map(str, outage.events))}")


def check_prunes(true, pruned, returned, subject, ruling):
    possible = [outage for outage in true if list_prune_reasons(outage) and (outage.is_lost or any(map(hides_catalog, outage.events)))]
    certain = [outage for outage in possible if not any(map(hides_catalog, outage.events))]
    reasons, allowed = [event["reason"] for event in pruned], set().union(*map(list_prune_reasons, possible))
    if not len(certain) <= len(pruned) <= len(possible):
        ruling.breach("4:miscounted", f"{subject} the prunes {reasons}; callers lost it {len(certain)} times")
    elif not set(reasons) <= allowed:
        ruling.breach("4:wrong-reason", f"{subject} the prunes {reasons}, and not {' or '.join(sorted(allowed))}")
    if len(returned) != len(pruned):
        ruling.breach("4:no-return", f"{subject} {len(pruned)} prunes and {len(returned)} returns")


def check_agreement(name, said, dashboard, ruling):
    """Prometheus extrapolates an increase, and its last sample is some seconds older than the page."""
    if said["terminal"]["links"] != said["page"]["links"]:
        ruling.breach("4:tools-differ", f"{name}: the terminal has {said['terminal']['links']}, and the page {said['page']['links']}")
    page = +collections.Counter({(link["link"], reason): count for link in said["page"]["links"] for reason, count in link["prunes"].items()})
    events = collections.Counter((event["link"], event["reason"]) for event in said["pruned"] if event["link"])
    panel = collections.Counter()
    for series in dashboard["prunes"]:
        panel[series["partner"], series["reason"]] += round(series["value"]) * (series["partner"] != "cluster")
    if not page == events == +panel:
        ruling.breach("4:tools-differ", f"{name}: prunes on the page {dict(page)}, in the events {dict(events)}, in the dashboard {dict(+panel)}")
    for link in said["day"]["links"]:
        shown = [series["value"] for series in dashboard["availability"] if series["link"] == link["link"]]
        if not shown or any(abs(value - link["availability"]) * link["recorded_seconds"] > TOLERANCE_SECONDS for value in shown):
            ruling.breach("4:tools-differ", f"{name}: {link['link']} has {link['availability']} on the page, and {shown} in the dashboard")


def judge(record, ruling):
    figures = record.seen.get("figures", {"bridges": {}})
    for name, said in figures["bridges"].items():
        for flow, report in said["functions"].items():
            true, subject = list_flow_outages(record, flow), f"{name} reports for {flow}"
            check_downtime(record, true, read_outages(record, report), subject, ruling)
            check_prunes(true, *([event for event in said[kind] if event["function"] == flow] for kind in ("pruned", "returned")), subject, ruling)
        check_agreement(name, said, figures["dashboard"], ruling)
