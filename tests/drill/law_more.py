# SPDX-License-Identifier: Apache-2.0
"""Law 2, more is never worse: a row has no more harm than the same row without `cache` and `keep`, a second bridge, or a second hub."""
import flows
import law_books
from record import name_of, origin_of
from ruling import Ruling

UNDER_WAY_SECONDS = 4  # an idle link shows a silence after one `keepalive`, and a bridge acts 2 s later
ROUTE_SECONDS = 30
CLIENT_COUNT = 2


def list_failed_calls(record, flow):
    """A call that found no server has not reached a bridge."""
    return [call for call in record.notes["called"] if call["flow"] == flow and call["error"] not in (None, "no server")]


def count_harm(record):
    """Failed calls and missed publications, by flow."""
    return ({flow: len(list_failed_calls(record, flow)) for flow in {call["flow"] for call in record.notes["called"]}}
            | {flow: len(law_books.list_missed(record, flow, Ruling())) for flow in record.publications})


def count_under_way(record, flow):
    rate = flows.publication_rate(record.row, origin_of(flow)) if name_of(flow) in flows.READERS else flows.RATE
    return UNDER_WAY_SECONDS * CLIENT_COUNT * rate * len(record.events_of(flow))


def list_lesser_rows(record):
    """The second runs that this record needs, by option. None is needed for harm that no run could undercut by enough."""
    row = record.row
    harmed = {origin_of(flow) for flow, count in count_harm(record).items() if count > count_under_way(record, flow)}
    options = ["plain", "one-bridge"] * bool(harmed) + ["one-hub"] * ("ap" in harmed and "two-hubs" in row.options)
    for origin in record.row.origins:  # one that neither events nor harm touch would only cost CPU
        if origin not in harmed and not any(event.concerns(origin) for event in record.events):
            row = row.changed(f"no-{origin}")
    return {option: row.changed(option) for option in options if option not in row.options}


def count_cached_refusals(record, flow):
    return sum("not found" in call["error"].lower() and any(0 < call["began"] - event.ended < ROUTE_SECONDS + law_books.REDIAL_SECONDS
                                                            for event in record.events_of(flow)) for call in list_failed_calls(record, flow))


def judge(record, lesser_records, ruling):
    harm = count_harm(record)
    for option, lesser in lesser_records.items():
        other = count_harm(lesser)
        for flow, count in sorted(harm.items()):
            excess, allowed, is_topic = count - other.get(flow, 0), count_under_way(record, flow), name_of(flow) in flows.READERS
            if excess <= allowed:
                ruling.excuse("under-way", max(excess, 0))
            elif other.get(flow) and excess - count_cached_refusals(record, flow) + count_cached_refusals(lesser, flow) <= allowed:
                ruling.excuse("cached-route", excess)
            else:
                more = {"plain": "keep" if is_topic else "cache", "one-bridge": "bridge", "one-hub": "hub"}[option]
                ruling.breach(f"2:{more}-{'loses' if is_topic else 'fails'}", f"{count} of {flow}, and {other.get(flow, 0)} with /{option}")
