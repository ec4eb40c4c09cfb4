# SPDX-License-Identifier: Apache-2.0
"""Law 3, the verdict follows the harm: lasting harm is named where it is suffered, with the right party, and without harm nothing pages."""
import collections
import itertools
import math
import re

import flows
from law_books import ROUTE_SECONDS
from record import name_of, origin_of

LASTING_SECONDS = 60
QUIET_FAILURES = 4  # in a row, which are lasting harm to a function that is rarely called
SILENT_SECONDS = 30
CALM_SECONDS = 30
UNREAD_SECONDS = 300  # after which a kept topic without a subscriber is harm
START_SECONDS = 15  # that a new process has to find the harm again
LATE_SECONDS = 5
PAGING = ("error", "critical")
ENDING_SECONDS = 60  # in which an alert must end, once its fault is repaired and all flows again
LOOKING_BACK = ("publications-lost", "function-failing", "function-slow", "failures")  # alerts about the last 5 minutes
ORIGINS = {"eu": "eu", "ap": "ap", "hub": "ap", "spare": "ap"}  # whose traffic a site carries
OURS = {"cluster", "bridge"}


# ---- Harm, as the clients saw it

def list_attempts(record):
    """(flow, client) -> [(began, when it succeeded or infinity)]. The client is a caller, a subscriber or a publisher."""
    attempts = collections.defaultdict(list)
    for call in record.notes["called"]:
        if call["error"] != "no server":
            attempts[call["flow"], call["by"]].append((call["began"], math.inf if call["error"] else call["at"]))
    for flow, sent in record.publications.items():
        for publication in sent.values():
            listeners = [subscriber for subscriber in record.readers[flow] if is_listening(record, subscriber, publication.at)]
            if publication.is_acknowledged:
                first = min((times[0] for times in publication.arrivals.values()), default=math.inf)
                if listeners or record.is_kept(flow):
                    attempts[flow, publication.publisher if listeners else "nobody"].append((publication.at, first))
                for subscriber in listeners:
                    attempts[flow, subscriber].append((publication.at, publication.arrivals.get(subscriber, [math.inf])[0]))
    return attempts


def is_listening(record, subscriber, at):
    """A subscriber that hangs keeps its session."""
    return any(start <= at <= end for start, end in record.sessions[subscriber]) and not any(
        event.who in ("subscriber", "host") and event.what == "freeze" and subscriber == f"{event.site}-subscriber-{event.host}"
        and event.began - 1 < at < event.ended for event in record.events)


def is_lasting(attempts, now, seconds):
    """Whether attempts span that time, and none has succeeded by now or just after."""
    recent = [(began, done) for began, done in attempts if now - seconds <= began <= now]
    return (bool(recent) and max(recent)[0] - min(recent)[0] > seconds - LATE_SECONDS and all(done > now + LATE_SECONDS for _, done in recent)
            and not any(now - seconds < done < now + LATE_SECONDS for _, done in attempts))


def keeps_failing(attempts, now):
    """Whether the last calls of a quiet function have failed, and the next one will. Only that shows that the fault is still there."""
    past = [done for began, done in attempts if began < now - LATE_SECONDS]
    around = [done for _, done in attempts[:len(past) + 1]][-QUIET_FAILURES - 1:]
    return len(attempts) > len(past) and around.count(math.inf) > QUIET_FAILURES


def is_about(alert, flow):
    """Whether an alert of us can stand for this flow's harm. A subject is LINK, LINK:DIRECTION:FUNCTION, or a member of the cluster."""
    if re.match("cluster|member|server|offers", alert["rule"]):
        return True
    link, *parts = alert["subject"].split(":")
    kinds = "topics|publications|backlog" if name_of(flow) in flows.READERS else "function|failures"
    return (ORIGINS.get(link.partition("~")[0]) == origin_of(flow) and bool(re.search(f"link-down|unreachable|{kinds}", alert["rule"]))
            and all(part == flow for part in parts if name_of(part) in (flows.WRITE, flows.READ, *flows.READERS)))


def has_harm(attempts, sample, alert):
    """Whether anything that the alert may be about has failed or was late just before."""
    now, since = sample["at"], sample["at"] - CALM_SECONDS
    site = re.split("[:~]", alert["subject"])[0] if sample["site"] == "us" else sample["site"]
    origin = ORIGINS.get(site)
    return any(began < now and (began + flows.CALL_SECONDS if done == math.inf else done) > since and done - began > LATE_SECONDS
               for (flow, _), own in attempts.items() if origin in (None, origin_of(flow)) for began, done in own)


# ---- Parties

def list_parties(event):
    """Those that us may name for this event. A bridge cannot tell a dead host from a cut path."""
    if event.who == "path":
        return {"path"}
    if event.site == "us":
        return {"subscriber": {"cluster"}, "server": {"cluster"}, "policy": {"bridge"}, "disk": {"bridge"}}.get(event.who, OURS)
    if event.who in ("server", "publisher"):
        return {"partner_cluster"} | ({"partner_bridge"} if event.what in ("freeze", "cut") else set())  # the manual's party for a silent cluster
    return {"policy": {"partner_bridge"}, "host": {"path", "partner_bridge", "partner_cluster"},
            "clock": {"partner_bridge", "partner_cluster"}}.get(event.who, {"path", "partner_bridge"})


def blames(event, party, link, text):
    """Of a fault behind the hub, us must name the origin, or say no more than that."""
    if event.site == "ap":
        return party not in OURS and bool(re.search(r"\bap\b(?![.-]\w)|behind", f"{link} {text}")) and not re.search("(cluster of|path to) (hub|spare)", text)
    return party in list_parties(event) and (event.site == "us" or (link or "").partition("~")[0] == event.site)


def can_harm(event, flow):
    only = {"server": [flows.WRITE], "policy": [flows.READ, flows.LIVE]}.get(event.who) if event.what == "edit" else None
    return event.concerns(origin_of(flow)) and (not only or name_of(flow) in only)


def find_omission(record, sample, flow):
    """What a bridge of us fails to say of this flow's lasting harm: (kind, text), or None."""
    verdict = sample["verdict"]
    if verdict["state"] == "ok":
        return "3:unnamed", verdict["text"]
    active = [event for event in record.events if event.began < sample["at"] < event.ended]
    causes = [event for event in active if can_harm(event, flow)]
    # Cached routes prolong the harm of a repaired event, so it need not be that of another event that still lasts.
    is_aftermath = any(event.ended < sample["at"] < event.ended + ROUTE_SECONDS and event.seconds >= LASTING_SECONDS and can_harm(event, flow)
                       for event in record.events)
    if not causes or is_aftermath or any(blames(event, verdict["party"], verdict["link"], verdict["text"]) for event in causes):
        return None
    # The verdict has room for one cause. Beside another, a finding that no other explains will do.
    if len(record.events) - ("restart" in record.row.options) > 1 and any(
            not finding["explained_by"] and finding["function"] in (None, flow)
            and blames(event, finding["party"], finding["party_link"] or finding["link"], finding["cause"])
            for event in causes for finding in sample["findings"]):
        return None
    return "3:wrong-party", f"{verdict['party']}: {verdict['text']}"


def is_hidden(sample, flow):
    """Whether the flow's findings are all put down to findings about other functions. A topic needs one that is not about calls."""
    def is_foreign(cause):
        causes = [finding for finding in sample["findings"] if finding["id"] == cause]
        return bool(causes) and all(finding["function"] not in (None, flow) for finding in causes)
    if name_of(flow) in flows.READERS:
        return bool(sample["findings"]) and not re.search("(?i)topic|publication", sample["verdict"]["text"]) and all(
            re.match("function|calls|stale|breakers|failures", finding["id"]) for finding in sample["findings"])
    own = [finding for finding in sample["findings"] if finding["function"] == flow and finding["id"] != "breakers-open"]
    return bool(own) and flow not in sample["verdict"]["text"] and all(is_foreign(finding["explained_by"]) for finding in own)


def is_cached_refusal(record, flow, client, now):
    """Whether all is repaired, and the caller's server still answers "not found" by itself."""
    repaired = max((event.ended for event in record.events_of(flow)), default=math.inf)
    return repaired < now < repaired + ROUTE_SECONDS and any(
        (call["flow"], call["by"]) == (flow, client) and now < call["began"] and "Command not found" in (call["error"] or "") for call in record.notes["called"])


def list_omissions(record, attempts, sample, ruling):
    """Where only one publisher is cut off, its own side may name that."""
    now, omissions = sample["at"], {}
    near = [other for other in record.samples if abs(other["at"] - now) <= 2 * LATE_SECONDS]
    for (flow, client), own in attempts.items():
        seconds = UNREAD_SECONDS if client == "nobody" else LASTING_SECONDS
        if not (keeps_failing(own, now) if flows.is_quiet(record.row, name_of(flow)) else is_lasting(own, now, seconds)):
            continue
        if "publisher" in client:
            is_named = any(other["verdict"]["state"] != "ok" for other in near if other["site"] in ("us", origin_of(flow)))
            omission = None if is_named else ("3:unnamed", sample["verdict"]["text"])
        else:
            omission = ("3:hidden", sample["verdict"]["text"]) if is_hidden(sample, flow) else find_omission(record, sample, flow)
            if not omission and client != "nobody" and not any(
                    alert["state"] != "resolved" and is_about(alert, flow) for other in near if other["site"] == "us" for alert in other["alerts"]):
                omission = "3:no-alert", sample["verdict"]["text"]
        if omission and is_cached_refusal(record, flow, client, now):
            ruling.excuse("cached-route")
        elif omission:
            omissions[omission[0]] = f"{flow} is harmed, and {sample['bridge']} says at {now:.0f} s: {omission[1]}"
    return omissions


def is_separated(record, sample):
    return any(event.hits_bridges and event.what in ("cut", "freeze") and sample["bridge"] == f"{event.site}-{event.host}"
               and event.began < sample["at"] < event.ended + START_SECONDS for event in record.events)


def is_isolated_hub(record, sample):
    return sample["site"] == "hub" and any(event.who == "hub" and event.what == "cut" and not event.host
                                           and event.began < sample["at"] < event.ended + START_SECONDS for event in record.events)


def check_naming(record, attempts, ruling):
    """An omission counts if two samples in a row have it, since siblings hear of each other's findings late."""
    processes = collections.defaultdict(list)
    for sample in record.samples:
        if sample["site"] == "us":
            processes[sample["process"]].append(sample)
    for samples in processes.values():
        omissions = [list_omissions(record, attempts, sample, ruling) for sample in samples if sample["at"] >= samples[0]["at"] + START_SECONDS]
        for kind, text in {kind: text for one, other in itertools.pairwise(omissions) for kind, text in other.items() if kind in one}.items():
            ruling.breach(kind, text)


def check_pages(record, attempts, ruling):
    """An error or a critical alert pages. After planned work, so does a warning."""
    is_planned = all(event.what in ("add", "drain", "edit") or event.who == "publisher" for event in record.events)
    judged = set()
    for sample in record.samples:
        for alert in sample["alerts"]:
            key = sample["bridge"], alert["id"]
            if not alert["fired_at"] or key in judged or not (is_planned or alert["severity"] in PAGING):
                continue
            judged.add(key)
            if has_harm(attempts, sample, alert):
                continue
            if is_separated(record, sample):
                ruling.excuse("separated")
            elif alert["rule"] == "link-down" and is_isolated_hub(record, sample):
                ruling.excuse("isolated-hub")
            elif any(event.who in ("server", "host") and event.what != "add" and event.site == sample["site"]
                     and event.began < sample["at"] < event.ended + CALM_SECONDS for event in record.events):
                ruling.excuse("unseen-clients")
            elif alert["rule"].endswith("-not-stored") and any(event.who == "disk" and event.site == sample["site"] for event in record.events):
                ruling.excuse("no-foresight")
            else:
                ruling.breach("3:false-page", f"{sample['bridge']} fires {alert['rule']} ({alert['severity']}) for {alert['subject']} at {sample['at']:.0f} s")


def list_open_alerts(sample):
    """The firing alerts that speak of the present."""
    return [alert for alert in sample["alerts"] if alert["fired_at"] and alert["state"] != "resolved" and alert["rule"] not in LOOKING_BACK]


def check_endings(record, attempts, ruling):
    calm = max([0, *(event.ended for event in record.events),
                *(began if done == math.inf else done for own in attempts.values() for began, done in own if done - began > LATE_SECONDS)])
    for sample in {sample["bridge"]: sample for sample in record.samples}.values():
        for alert in list_open_alerts(sample) if sample["at"] > calm + ENDING_SECONDS else ():
            ruling.breach("3:endless", f"{sample['bridge']} still fires {alert['rule']} for {alert['subject']}, {sample['at'] - calm:.0f} s after the harm")


def check_samples(record, ruling):
    """A bridge that does not answer names nothing. Only an event that stops or freezes it explains that."""
    first = min(note["at"] for note in record.notes["publishing"])
    for bridge in {sample["bridge"] for sample in record.samples} or {"us-1"}:
        times = [first] * (not bridge.endswith("-3")) + [sample["at"] for sample in record.samples if sample["bridge"] == bridge]
        away = [event for event in record.events if event.hits_bridges and event.what in ("stop", "kill", "freeze", "move")
                and bridge.startswith(f"{event.site}-{event.host or ''}")]
        for since, until in itertools.pairwise([*times, record.seen["stopped"]]):
            if until - since - sum(max(0, min(until, event.ended) - max(since, event.began)) for event in away) > SILENT_SECONDS:
                ruling.breach("3:silent", f"{bridge} did not answer from {since:.0f} to {until:.0f} s")


def judge(record, ruling):
    check_samples(record, ruling)
    attempts = list_attempts(record)
    check_naming(record, attempts, ruling)
    check_pages(record, attempts, ruling)
    check_endings(record, attempts, ruling)
