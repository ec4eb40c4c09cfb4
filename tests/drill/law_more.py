# SPDX-License-Identifier: Apache-2.0
"""Law 2, more is never worse: a row has no more harm than the same row without `cache` and `keep`, a second bridge, or a second hub."""
import collections

import flows
import law_books
from record import name_of, origin_of
from ruling import Ruling

UNDER_WAY_SECONDS = 4  # an idle link shows a silence after one `keepalive`, and a bridge acts 2 s later
ROUTE_SECONDS = 30
JOIN_SECONDS = 3  # from the start of a server until it has a catalog
CLIENT_COUNT = 2
PING_CUT_SECONDS = range(13, 40)  # a shorter cut outlasts no ping, even with TCP's backoff, and a longer one outlasts each
PING_HARM_SECONDS = (-6, 14)  # from the repair: calls that begin in this time fail if the server closes the connection


def list_failed_calls(record, flow):
    """A call that found no server has not reached a bridge."""
    return [call for call in record.notes["called"] if call["flow"] == flow and call["error"] not in (None, "no server")]


def list_harm(record):
    """When the failed calls and the missed publications began, by flow."""
    return ({flow: [call["began"] for call in list_failed_calls(record, flow)] for flow in {call["flow"] for call in record.notes["called"]}}
            | {flow: [publication.at for publication in law_books.list_missed(record, flow, Ruling())] for flow in record.publications})


def list_hopeless_times(record, flow, option):
    """(from, until) of each time in which neither run can save this flow, since all its paths are cut for longer than it waits."""
    name = name_of(flow)
    if name not in (flows.WRITE, flows.LIVE) and not (name == flows.READ and option == "plain"):
        return []
    wait = law_books.LOG_SECONDS if name == flows.LIVE else 0
    return [(event.began - UNDER_WAY_SECONDS, event.ended + law_books.REDIAL_SECONDS - wait) for event in record.events_of(flow)
            if event.who == "path" and not event.host and event.seconds > law_books.LOG_SECONDS
            and not (event.site == "hub" and record.row.options & {"two-hubs", "one-hub"})]


def count_avoidable(record, harm, option):
    counts = {}
    for flow, times in harm.items():
        hopeless = list_hopeless_times(record, flow, option)
        counts[flow] = sum(not any(since <= at <= until for since, until in hopeless) for at in times)
    return counts


def count_under_way(record, flow):
    rate = flows.publication_rate(record.row, origin_of(flow)) if name_of(flow) in flows.READERS else flows.RATE
    return UNDER_WAY_SECONDS * CLIENT_COUNT * rate * len(record.events_of(flow))


def dooms_call(event, call, option):
    """Whether the event leaves this call no way to an answer, also in the run with that option."""
    is_gone = event.what in ("stop", "kill", "move", "edit")
    if not event.struck <= call["began"] <= event.struck + event.seconds - (0 if is_gone else flows.CALL_SECONDS + 2):
        return False
    if event.what == "edit":
        return (event.who, name_of(call["flow"])) in (("server", flows.WRITE), ("policy", flows.READ))
    if event.host:
        return event.what == "cut" and event.who == "server" and call["by"] == f"{event.site}-caller-{event.host}"
    has_cache = name_of(call["flow"]) == flows.READ and option != "plain" and event.site != "us"
    return event.who in ("server", "bridge", "hub") and event.what != "add" and not has_cache


def count_doomed(record, flow, harm, option):
    """How much of the avoidable harm a second run is sure to have too, by the exception that covers it."""
    events = [event for event in record.events_of(flow) if event.site != "hub" or "two-hubs" not in record.row.options]
    if name_of(flow) in flows.READERS:
        times = [at for at in harm[flow] if any((event.who, event.site, event.host) == ("bridge", origin_of(flow), 0) and event.what in ("kill", "move")
                                                and event.struck < at < event.struck + event.seconds for event in events)]
    else:
        times = [call["began"] for call in list_failed_calls(record, flow) if any(dooms_call(event, call, option) for event in events)]
    doomed = count_avoidable(record, {flow: times}, option)[flow]
    return {"no-provider": doomed, "cached-route": count_cached_refusals(record, flow)} if doomed else {}


def list_lesser_rows(record):
    """The second runs that this record needs, by option. None is needed for harm that no run could undercut by enough."""
    harm, lesser = list_harm(record), {}
    for option in ("plain", "one-bridge", "one-hub"):
        harmed = {origin_of(flow) for flow, count in count_avoidable(record, harm, option).items()
                  if count - sum(count_doomed(record, flow, harm, option).values()) > count_under_way(record, flow)}
        if harmed and option not in record.row.options and (option != "one-hub" or ("ap" in harmed and "two-hubs" in record.row.options)):
            lesser[option] = record.row.changed(option)
            for origin in set(record.row.origins) - harmed:  # an unharmed origin without an event would only cost CPU
                if not any(event.concerns(origin) and event.site != "us" for event in record.events):
                    lesser[option] = lesser[option].changed(f"no-{origin}")
    return lesser


def count_cached_refusals(record, flow):
    return sum("not found" in call["error"].lower() and any(0 < call["began"] - event.ended < ROUTE_SECONDS + law_books.REDIAL_SECONDS
                                                            for event in record.events_of(flow)) for call in list_failed_calls(record, flow))


def count_early_refusals(record, flow):
    """A new server takes clients before it has a catalog, and keeps that "not found". Whether a call comes so early is chance."""
    count = 0
    for event in record.events_of(flow):
        if (event.who, event.site) == ("server", "us") and event.what in ("stop", "kill", "move"):
            for host in (event.host,) if event.host else (1, 2):
                delays = [call["began"] - event.ended for call in list_failed_calls(record, flow)
                          if call["by"] == f"us-caller-{host}" and "Command not found" in call["error"] and call["began"] >= event.ended]
                if delays and min(delays) < JOIN_SECONDS:
                    count += sum(delay < JOIN_SECONDS + ROUTE_SECONDS for delay in delays)
    return count


def count_ping_failures(record, flow):
    """Failed calls around the end of a cut between servers and bridges."""
    repairs = [event.ended for event in record.events_of(flow) if event.seconds in PING_CUT_SECONDS
               and (event.who, event.what) in (("server", "cut"), ("bridge", "cut"), ("host", "cut"), ("host", "freeze"))]
    return sum(any(PING_HARM_SECONDS[0] <= call["began"] - repair <= PING_HARM_SECONDS[1] for repair in repairs) for call in list_failed_calls(record, flow))


def count_unread(record, flow):
    """Publications that no subscriber got, and for which law 1 makes an exception."""
    missed = law_books.list_missed(record, flow, Ruling())
    return sum(publication.is_acknowledged and not publication.arrivals and publication not in missed for publication in record.publications[flow].values())


def excuse_doomed(record, harm, options, ruling):
    """Count the harm for which the second runs with these options were left out. Harm that spares several runs counts once."""
    for flow, times in harm.items():
        used = collections.Counter()
        for option in options:
            count, doomed = count_avoidable(record, {flow: times}, option)[flow], collections.Counter(count_doomed(record, flow, harm, option))
            if count - doomed.total() <= count_under_way(record, flow) < count:
                used |= doomed
        for name, count in used.items():
            ruling.excuse(name, count)


def judge(record, lesser_records, ruling):
    harm = list_harm(record)
    ruling.excuse("no-way", sum(map(len, harm.values())) - sum(count_avoidable(record, harm, "one-bridge").values()))
    excuse_doomed(record, harm, {"plain", "one-bridge"} - record.row.options - set(lesser_records), ruling)
    for option, lesser in lesser_records.items():
        other = count_avoidable(lesser, list_harm(lesser), option)
        for flow, count in sorted(count_avoidable(record, harm, option).items()):
            if origin_of(flow) not in lesser.row.origins:
                continue
            excess, allowed, is_topic = count - other.get(flow, 0), count_under_way(record, flow), name_of(flow) in flows.READERS
            if is_topic and option == "plain" and record.is_kept(flow):
                unread = max(0, min(excess, count_unread(lesser, flow) - count_unread(record, flow)))  # excused without `keep`, but just as lost
                ruling.excuse("no-replay", unread)
                excess -= unread
            if excess <= allowed:
                ruling.excuse("under-way", max(excess, 0))
            elif (excess - count_early_refusals(record, flow) + count_early_refusals(lesser, flow) <= allowed
                  or (other.get(flow) and excess - count_cached_refusals(record, flow) + count_cached_refusals(lesser, flow) <= allowed)):
                ruling.excuse("cached-route", excess)
            elif other.get(flow) and excess - count_ping_failures(record, flow) + count_ping_failures(lesser, flow) <= allowed:
                ruling.excuse("ping-phase", excess)
            else:
                more = {"plain": "keep" if is_topic else "cache", "one-bridge": "bridge", "one-hub": "hub"}[option]
                ruling.breach(f"2:{more}-{'loses' if is_topic else 'fails'}", f"{count} of {flow}, and {other.get(flow, 0)} with /{option}")
