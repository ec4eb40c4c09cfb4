# SPDX-License-Identifier: Apache-2.0
"""Law 1, the books are true: what subscribers did not get is counted or lies in a gap, what they got is not called lost, and the promise holds."""
import collections
import datetime
import itertools
import json
import math
import os

import flows
from record import CLOCK_STEP_SECONDS, name_of, origin_of

MARGIN_SECONDS = 1
REDIAL_SECONDS = 10
HICCUP_SECONDS = 5
GRACE_SECONDS = 10  # `restart_grace`
LOG_SECONDS = 30  # for which a live publication waits
COLUMNS = ("accepted", "delivered", "waiting", "lost", "uncertain", "released")
REFRESH_SECONDS = 60
IDLE_SECONDS = 60  # after which a server drops a silent client
PEER_TIMEOUT_SECONDS = 40  # after which a bridge closes the connection of a silent server
ROUTE_SECONDS = 45  # for which a server can keep an old route
ABSENCE_SECONDS = 300  # for which a kept topic waits for a silent server, if others read it
NOTICE_SECONDS = 50  # until a bridge has noticed that silence
COPIES_MAX = 256
RECORD_SECONDS = 5  # in which a service record crosses


def describe(publications):
    return f"{len(publications)} of {publications[0].flow} from {publications[0].at:.0f} to {publications[-1].at:.0f} s"


# ---- What the subscribers missed

def find_exception(record, publication, subscriber):
    """Why this subscriber could not get this publication, or None."""
    flow, at = publication.flow, publication.at
    # A delayed publication was due between the arrivals of its neighbours.
    arrivals = [(other.number, other.arrivals[subscriber][0]) for other in record.publications[flow].values()
                if other.publisher == publication.publisher and subscriber in other.arrivals]
    due = min((time for number, time in arrivals if number > publication.number), default=math.inf)
    due = min([due, *(times[0] for times in publication.arrivals.values())])
    for event in record.events_of(flow):
        if (event.who, event.what, name_of(flow)) == ("policy", "edit", flows.LIVE) and due > event.began and at < event.ended + MARGIN_SECONDS:
            return "denied"
        if event.who in ("server", "host") and event.what == "kill" and event.site != "us" and event.began - MARGIN_SECONDS < at < event.struck:
            return "early-ack"
    for left, back in record.list_absences(subscriber):
        if due < left - MARGIN_SECONDS or at > back + MARGIN_SECONDS:
            continue
        if publication.arrivals or not record.is_kept(flow):
            return "no-replay"
        if left - MARGIN_SECONDS < at < left + 1 / flows.RATE + MARGIN_SECONDS or any(
                event.who == "subscriber" and event.what in ("freeze", "cut") and event.began < at < min(event.ended, event.began + IDLE_SECONDS)
                for event in record.events):
            return "no-receipt"
    return None


def list_missed(record, flow, ruling):
    """The acknowledged publications that a subscriber did not get, but for the exceptions."""
    missed = []
    for publication in record.publications[flow].values():
        if publication.is_acknowledged:
            exceptions = {find_exception(record, publication, subscriber) for subscriber in record.readers[flow] - set(publication.arrivals)}
            if None in exceptions:
                missed.append(publication)
            elif exceptions:
                ruling.excuse(min(exceptions))
    return missed


# ---- What the bridges say

def list_links(record, flow):
    """(sample, link) of each link on the flow's way, the oldest first."""
    return [(sample, link) for sample in record.samples for link in sample["links"]
            if ("eu" in (sample["site"], link["federation"])) == (origin_of(flow) == "eu")]


def read_books(record, flow):
    """The last books of the flow's export rule: (site, partner) -> bridge -> books. Each session of a link shows the same."""
    rule, books = flows.rule_id(name_of(flow)), collections.defaultdict(dict)
    for sample, link in list_links(record, flow):
        if own := link["books"].get(rule):
            books[sample["site"], link["federation"]][sample["bridge"]] = collections.Counter({key: own[key] for key in COLUMNS})
    return books


def read_imports(record, flow):
    """(lost, uncertain, dropped by topic) of each importing process and partner. Results are those of a session, and topics those of the link."""
    results, dropped = collections.defaultdict(dict), collections.defaultdict(collections.Counter)
    for sample, link in list_links(record, flow):
        key = sample["process"], link["federation"]
        results[key][link["name"]] = max(results[key].get(link["name"], ()), (link["import_lost"], link["import_results"].get("uncertain", 0)))
        dropped[key] |= collections.Counter(link["import_dropped"])
    return [(*map(sum, zip(*sessions.values(), strict=True)), dropped[key]) for key, sessions in results.items()]


def count_import_losses(record, flow):
    """Those that importers count for this topic, and those that they count for no topic. `dropped` includes the denied."""
    imports = read_imports(record, flow)
    return (sum(min(lost, dropped[flow]) for lost, _, dropped in imports),
            sum(max(0, lost - dropped.total()) + uncertain for lost, uncertain, dropped in imports))


def read_gaps(record, flow):
    """(from, until) of each gap that any sample has. A gap without an end holds until that sample. 0.6.0 shows only the newest."""
    def read(text):
        return datetime.datetime.fromisoformat(text).timestamp() - record.seen["wall_epoch"]

    def convert(gap, at):
        """Both ends are by one clock, which may be a step ahead. A gap can also be a step long."""
        first = gap["from"] or gap["until"]
        ahead = CLOCK_STEP_SECONDS * round(read(first) / CLOCK_STEP_SECONDS) if first else 0
        return read(gap["from"]) - ahead if gap["from"] else -math.inf, read(gap["until"]) - ahead if gap["until"] else at
    return {convert(gap, sample["at"])
            for sample, link in list_links(record, flow) for gap in link.get("gaps") or [link["gap"]] if gap}


def check_books(record, flow, missed, ruling):
    books, gaps = read_books(record, flow), read_gaps(record, flow)
    named, unnamed = count_import_losses(record, flow)
    counted = named + unnamed + sum(max(own["lost"] + own["uncertain"] for own in siblings.values()) for siblings in books.values())
    outside = [publication for publication in missed
               if not any(start - MARGIN_SECONDS <= publication.at <= end + MARGIN_SECONDS for start, end in gaps)]
    if len(outside) > counted:
        shown = ", ".join(f"{start:.0f} to {end:.0f} s" for start, end in sorted(gaps)[-3:])
        ruling.breach("1:uncounted", f"{describe(outside)} are missing; {counted} are counted; gaps: {shown or 'none'}")
    if not books:
        ruling.breach("1:unbalanced", f"no bridge has books of {flow}")
    incomplete = sum(len(publication.arrivals) < len(flows.READERS[name_of(flow)]) for publication in record.publications[flow].values())
    for (_, partner), siblings in books.items():
        for bridge, own in siblings.items():
            if own["lost"] > incomplete:
                ruling.breach("1:false-loss", f"{bridge} calls {own['lost']} of {flow} lost for {partner}; {incomplete} are missing")
            if own["waiting"]:
                ruling.breach("1:unsettled", f"{own['waiting']} of {flow} still wait on {bridge} for {partner}")
            if 2 * own["accepted"] != own.total():
                ruling.breach("1:unbalanced", f"the books of {flow} on {bridge} are {dict(own)}")


def may_reach_one_sibling(event, publication):
    """A server sends to one bridge after the other. So only one may get a publication of a server that is separated, wakes from a long freeze, or is killed between the two."""
    if not publication.publisher.startswith(f"{event.site}-publisher-{event.host or ''}") or publication.at < event.began - MARGIN_SECONDS:
        return False
    if (event.who, event.what) in (("host", "cut"), ("host", "freeze"), ("server", "cut")):
        return publication.at <= event.ended + ROUTE_SECONDS
    if (event.who, event.what) == ("server", "freeze"):  # a long one ends its connections, and the siblings dial again one after the other
        return event.seconds > PEER_TIMEOUT_SECONDS and event.ended <= publication.at <= event.ended + REDIAL_SECONDS
    return event.who in ("host", "server") and event.what == "kill" and publication.at <= event.struck


def check_accepted(record, flow, ruling):
    """No exporter accepts more than was published. One that was with its source throughout accepts what arrived, and with `keep` all."""
    sent, origin = record.publications[flow].values(), origin_of(flow)
    for (site, partner), siblings in read_books(record, flow).items():
        events = [event for event in record.events if event.site == site and (event.hits_bridges or event.who == "server")]
        takes_all = site == origin and record.is_kept(flow) and not events
        due = sum(bool(publication.arrivals) or (takes_all and publication.is_acknowledged) for publication in sent)
        copies = REDIAL_SECONDS * 2 * flows.publication_rate(record.row, origin) if site != origin and events and find_reason_for_copies(record, flow) else 0
        for bridge, own in siblings.items():
            was_away = any(event.hits_bridges and bridge.startswith(f"{site}-{event.host or ''}") for event in events)
            has_other_way = origin == "ap" and "two-hubs" in record.row.options
            apart = sum(any(may_reach_one_sibling(event, publication) for event in events) for publication in sent if publication.arrivals)
            lacking = 0 if was_away or has_other_way else due - own["accepted"]
            edits = [event for event in record.events if (event.who, event.what, event.site, name_of(flow)) == ("policy", "edit", site, flows.LIVE)]
            # Siblings reload one after the other, so one still or already denies what the other passes.
            denied = sum(any(event.began <= publication.at <= event.ended for event in edits) for publication in sent if publication.arrivals)
            if 0 < lacking <= denied + apart:
                ruling.excuse("denied" if denied else "cut-off", lacking)
            elif lacking > 0 or own["accepted"] > len(sent) + copies:
                ruling.breach("1:miscounted", f"{bridge} has accepted {own['accepted']} of {flow} for {partner}; {len(sent)} were published, and {due} are due")


def check_importers(record, origin, ruling):
    """An importer's results are for a whole link."""
    lost = max((own[0] for own in read_imports(record, origin)), default=0)
    missing = sum(len(record.readers[flow] - set(publication.arrivals))
                  for flow, sent in record.publications.items() if origin_of(flow) == origin for publication in sent.values())
    if lost > missing:
        ruling.breach("1:false-loss", f"an importer calls {lost} of {origin} lost; {missing} are missing")


def check_rates(record, origin, ruling):
    """No publisher reaches a limit, so no event explains a loss to one."""
    limited = {sample["bridge"] for sample, link in list_links(record, origin)
               for results in (link["import_results"], *(own.get("lost_by_result", {}) for own in link["books"].values())) if results.get("rate_limited")}
    if limited:
        ruling.breach("1:rate-limited", f"{', '.join(sorted(limited))} dropped delayed publications of {origin} for `limits.rate`")


# ---- The promise of docs/concepts/topics.md

def is_hiccup(event):
    """A silence that is shorter than each timer of a server. It changes no cached route, so its harm must end with it."""
    return event.seconds <= HICCUP_SECONDS and (event.who == "path" or event.what in ("freeze", "cut"))


def may_lose(record, event, flow, at=None):
    """Whether the table allows this event to lose publications of this flow, or those of the time `at`."""
    is_origin, is_whole = event.site == origin_of(flow), record.takes_all_bridges(event, at)
    is_long = event.seconds + REDIAL_SECONDS > LOG_SECONDS
    if event.what in ("add", "drain") or event.who in ("publisher", "disk") or (event.what == "edit" and event.who == "server"):
        return False
    if is_origin and event.who in ("server", "host"):
        return True  # no exporter is connected to a publisher's server
    if is_origin and event.who == "bridge" and is_whole and event.what != "edit":
        return event.what != "stop" or event.seconds >= GRACE_SECONDS
    if record.is_kept(flow):
        return False
    if event.who in ("subscriber", "server", "host", "policy", "clock") or event.what == "edit":
        return event.who not in ("bridge", "hub") or is_whole
    has_other_way = not is_whole or (event.site == "hub" and "two-hubs" in record.row.options)
    if event.who == "path" or event.what in ("stop", "move"):
        return is_long and not has_other_way
    return not is_origin and not (is_whole and has_other_way)  # an importer has crashed or hangs


def may_leave_gap(record, event, flow):
    """Only an exporter that was without its source has a time without figures, or an importer that was without a running server."""
    is_apart = event.who in ("server", "host") or (event.who == "bridge" and record.takes_all_bridges(event))
    if event.site == "us" and is_apart and event.what in ("cut", "freeze"):
        return event.seconds > REDIAL_SECONDS
    if (event.who, event.what, event.site) == ("policy", "add", origin_of(flow)):
        return True  # the servers' cached routes may lack the new topic, and a gap is that of a whole link
    if event.site == "hub":
        return event.who == "hub" and event.what not in ("add", "drain", "edit")
    return event.site != "us" and event.who != "path" and may_lose(record, event, f"{origin_of(flow)}.{flows.LIVE}")


def find_start(record, event, flow):
    """An event reaches back to what has waited since an earlier one."""
    return min(other.began for other in record.events_of(flow) if other.ended >= event.began) - 3 * MARGIN_SECONDS


def can_reach(record, event, publication):
    """A kept publication that was taken before the fault is safe on a disk, and a failed server stops only its own publisher."""
    if not may_lose(record, event, publication.flow, publication.at):
        return False
    if is_hiccup(event) and len(record.events_of(publication.flow)) == 1 and publication.at > event.ended + 2 * MARGIN_SECONDS:
        return False
    if not record.is_kept(publication.flow):
        return find_start(record, event, publication.flow) <= publication.at <= event.ended + ROUTE_SECONDS
    is_whole = not event.host or (event.hits_bridges and record.takes_all_bridges(event, publication.at))
    return event.began - 2 * MARGIN_SECONDS <= publication.at <= event.ended + ROUTE_SECONDS and (is_whole or publication.publisher.endswith(str(event.host)))


def find_reason_for_copies(record, flow):
    for event in record.events_of(flow):
        is_importer = event.site != origin_of(flow)
        if is_importer and event.hits_bridges and event.what == "cut" and not record.takes_all_bridges(event):
            return "separated"
        if is_importer and record.is_kept(flow) and (
                event.who in ("subscriber", "server", "host") or (event.hits_bridges and event.what in ("kill", "freeze", "cut"))):
            return "unconfirmed"
    return None


def was_given_up(record, publication):
    """Whether it went to the other subscribers after the promised wait for a silent server. The books must still have its gap."""
    if not publication.arrivals or not record.is_kept(publication.flow):
        return False
    missing, arrival = record.readers[publication.flow] - set(publication.arrivals), min(times[0] for times in publication.arrivals.values())
    return any((event.site, event.what) == ("us", "cut") and event.who in ("server", "host") and event.seconds > ABSENCE_SECONDS
               and missing == {f"us-subscriber-{event.host}"} and event.began - MARGIN_SECONDS <= publication.at <= event.ended + REDIAL_SECONDS
               and not NOTICE_SECONDS < arrival - event.began < ABSENCE_SECONDS - REDIAL_SECONDS for event in record.events)


def check_promise(record, flow, missed, ruling):
    causes = [event for event in record.events_of(flow) if may_lose(record, event, flow)]
    unexplained = [publication for publication in missed if not any(can_reach(record, event, publication) for event in causes)]
    broken = [publication for publication in unexplained if not was_given_up(record, publication)]
    ruling.excuse("no-replay", len(unexplained) - len(broken))
    if broken:
        ruling.breach("1:kept-lost" if record.is_kept(flow) else "1:live-lost", f"{describe(broken)} are missing")
    # A hub that loses all its links cannot learn whether the other hub has delivered what was under way.
    under_way = sum(event.began - 2 * MARGIN_SECONDS <= publication.at <= event.struck for publication in record.publications[flow].values()
                    for event in record.events_of(flow) if (event.who, event.host) == ("hub", 0) and event.what in ("cut", "freeze") and event not in causes)
    doubts = [(own["uncertain"], under_way * (site == "hub")) for (site, _), siblings in read_books(record, flow).items() for own in siblings.values()]
    uncertain = max((count - allowed for count, allowed in doubts), default=0)
    if excused := max(map(min, doubts), default=0):
        ruling.excuse("cut-off", excused)
    reached = sum(any(can_reach(record, event, publication) for event in causes) for publication in record.publications[flow].values())
    if uncertain > max(reached, len(missed)):
        ruling.breach("1:false-doubt", f"{uncertain} of {flow} are uncertain, and the promise leaves {reached} in doubt")
    if read_gaps(record, flow) and not missed and not any(may_leave_gap(record, event, flow) for event in record.events_of(flow)):
        ruling.breach("1:false-doubt", f"all of {flow} arrived as promised, but a gap is reported")
    has_handover = any((event.who, event.what, event.site) == ("bridge", "stop", origin_of(flow)) and event.seconds < GRACE_SECONDS
                       and not record.takes_all_bridges(event) for event in record.events)
    if not read_gaps(record, flow) and any((event.who, event.what, event.site) == ("bridge", "kill", origin_of(flow))
                                           and not (event.host and has_handover) for event in causes):
        ruling.breach("1:uncounted", f"all exporters of {flow} have crashed, and no gap is reported")
    reason = find_reason_for_copies(record, flow)
    for subscriber in sorted(record.readers[flow]):
        doubled = [publication for publication in record.publications[flow].values() if len(publication.arrivals.get(subscriber, ())) > 1]
        if reason and len(doubled) <= COPIES_MAX and all(
                publication.at >= min(event.began for event in record.events_of(flow)) - REDIAL_SECONDS for publication in doubled):
            ruling.excuse(reason, len(doubled))
        elif doubled:
            ruling.breach("1:doubled", f"{subscriber} got {describe(doubled)} twice")
        firsts = dict.fromkeys((note["publisher"], note["number"]) for note in record.notes["received"] if (note["by"], note["flow"]) == (subscriber, flow))
        if swaps := [(one, other) for one, other in itertools.pairwise(sorted(firsts, key=lambda key: key[0])) if one > other]:
            ruling.breach("1:reordered", f"{subscriber} got {swaps[0][1][1]} of {flow} after {swaps[0][0][1]}")


def check_takeover(record, flow, ruling):
    """While only one bridge of a site is down, its sibling carries. Law 2 cannot see a delay, nor compare with a single bridge that is down."""
    events = record.events_of(flow)
    for event in events:
        if event.who in ("bridge", "hub") and event.what != "add" and not record.takes_all_bridges(event, event.ended):
            since = max([event.struck, *(other.ended for other in events if other != event and other.began < event.ended)]) + ROUTE_SECONDS
            if late := [publication for publication in record.publications[flow].values() if publication.is_acknowledged and since < publication.at < event.ended
                        and all(times[0] > publication.at + REDIAL_SECONDS for times in publication.arrivals.values())]:
                ruling.breach("1:no-takeover", f"{describe(late)} were late or lost beside a running sibling")


# ---- Calls and service records

def may_fail(record, event, call):
    """A sibling covers planned work on one bridge. Disabling a link ends only the calls that are open on it."""
    if event.who in ("bridge", "hub") and event.what in ("stop", "move", "edit") and not record.takes_all_bridges(event, call["began"]):
        return event.what == "edit" and event.began <= call["at"] and call["began"] <= event.struck
    if is_hiccup(event) and len(record.events_of(call["flow"])) == 1:
        return event.began <= call["at"] and call["began"] <= event.ended
    is_harmless = event.who in ("publisher", "subscriber", "disk") or event.what == "drain" or (event.what == "add" and event.who != "server")
    return not is_harmless and event.began <= call["at"] and call["began"] <= event.ended + REDIAL_SECONDS + ROUTE_SECONDS


def check_stale_reads(record, ruling):
    """The crash of all providers is an outage, which `stale` covers. Law 2 cannot see this, since the reads fail without `cache` too."""
    for event in record.events if len(record.events) == 1 and "plain" not in record.row.options else ():
        failed = [call for call in record.notes["called"] if call["error"] and call["flow"] == f"{event.site}.{flows.READ}"
                  and event.struck + 2 * MARGIN_SECONDS < call["began"] < event.ended and not flows.asks_for_unknown_item(call["number"])]
        if failed and (event.who, event.what, event.host) == ("server", "kill", 0):
            ruling.breach("1:not-stale", f"{len(failed)} reads of stored keys of {event.site} failed: {failed[0]['error']}")


def check_leaks(record, ruling):
    """Nothing passes a policy that denies it, or a path that is cut. The latter shows a fault of the drill itself."""
    passed = [(call["flow"], call["began"], call["at"]) for call in record.notes["called"] if not call["error"]]
    passed += [(flow, publication.at, times[0]) for flow, sent in record.publications.items()
               for publication in sent.values() for times in publication.arrivals.values()]
    cuts = [event for event in record.events if event.who == "path" and not event.host]
    for event in record.events:
        # A withdrawal cannot reach a cache behind another fault.
        denied = (flows.LIVE, flows.READ) if event.site == "us" or len(record.events) == 1 else (flows.LIVE,)
        names = denied if (event.who, event.what) == ("policy", "edit") else (flows.WRITE, *flows.READERS) if event in cuts else ()
        if event.site == "hub" and "two-hubs" in record.row.options:
            continue
        for flow, began, done in passed:
            if name_of(flow) in names and event.concerns(origin_of(flow)) and event.struck + 2 * MARGIN_SECONDS < began and done < event.began + event.seconds:
                ruling.breach("1:leaked", f"{flow} passed at {done:.0f} s, during {event}")


def check_calls(record, ruling):
    runs = collections.Counter(record.seen["executed"])
    for call in record.notes["called"]:
        count = runs[f"{call['flow']} {json.dumps([call['by'], call['number']])}"]
        if call["error"] == "wrong answer" or (name_of(call["flow"]) == flows.WRITE and (count > 1 or not (count or call["error"]))):
            ruling.breach("1:wrong-call", f"call {call['number']} of {call['flow']} ran {count} times, and ended with {call['error'] or 'success'}")
        elif call["error"] and not any(may_fail(record, event, call) for event in record.events_of(call["flow"])):
            ruling.breach("1:call-failed", f"{call['flow']} failed at {call['at']:.0f} s, which no event explains: {call['error']}")


def check_outboxes(record, ruling):
    """No event excuses a difference."""
    for origin, own in record.seen.get("outboxes", {}).items():
        for host, handled in enumerate(own["handled"], 1):
            if not handled or handled != own["stored"]:
                ruling.breach("1:outbox", f"{origin} has stored {len(own['stored'])} events; service {host} has handled {len(handled)}, "
                                          f"of which the first {len(os.path.commonprefix([handled, own['stored']]))} are right")


def check_records(record, ruling):
    """In the end, each subscriber lists each publisher's newest record, and none that has come and gone since the last repair."""
    repaired = max((event.ended for event in record.events), default=0)
    withdrawn = {note["record"]: note["at"] for note in record.notes["unregistered"]}
    newest = {note["by"]: note for note in record.notes["registered"]}
    for subscriber, last in {note["by"]: note for note in record.notes["listed"] if note["at"] > record.seen["stopped"]}.items():
        for note in record.notes["registered"]:
            name, settled = note["record"], last["at"] - RECORD_SECONDS
            if name in last["records"] and note["at"] > repaired and withdrawn.get(name, math.inf) < settled:
                ruling.breach("1:record", f"{subscriber} still lists {name}")
            elif name not in last["records"] and note is newest[note["by"]] and note["at"] < settled:
                if note["at"] < repaired + REDIAL_SECONDS and last["at"] < repaired + REFRESH_SECONDS + REDIAL_SECONDS and any(
                        event.site == name.partition("-")[0] and (event.hits_bridges or event.who in ("server", "clock")) for event in record.events):
                    ruling.excuse("no-snapshot")
                else:
                    ruling.breach("1:record", f"{subscriber} does not list {name}")


def judge(record, ruling):
    for flow in sorted(record.publications):
        missed = list_missed(record, flow, ruling)
        check_books(record, flow, missed, ruling)
        check_accepted(record, flow, ruling)
        check_promise(record, flow, missed, ruling)
        check_takeover(record, flow, ruling)
    for origin in record.row.origins:
        check_importers(record, origin, ruling)
        check_rates(record, origin, ruling)
    check_calls(record, ruling)
    check_stale_reads(record, ruling)
    check_leaks(record, ruling)
    check_outboxes(record, ruling)
    check_records(record, ruling)
    if stopped := record.find_stopped_flows():
        ruling.breach("1:no-recovery", f"{', '.join(stopped)} did not flow again")
    if record.seen["exited"]:
        ruling.breach("1:exited", f"{', '.join(record.seen['exited'])} ended unasked")
