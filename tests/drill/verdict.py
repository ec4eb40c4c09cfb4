# SPDX-License-Identifier: Apache-2.0
"""verdict.py CASE BRIDGES nodes|servers - run one case, and print its row as JSON. main.py starts it in new namespaces."""
import concurrent.futures
import json
import os
import pathlib
import re
import sys
import time

from cases import CASES
from installation import SETUP_SECONDS, Installation
from traffic import LATE_SECONDS, Traffic
from world import ROOT, NotYet, await_that

NOTICE_SECONDS = 60
FAILOVER_SECONDS = 5 + int(os.environ["DRILL_SLACK_SECONDS"])
SERVER_FAILOVER_SECONDS = 45  # a server prefers another provider once a STATUS is 15 s old, and caches its route for 30 s
STEADY_SECONDS = 5  # without a failure, after which traffic counts as unharmed
POLL_SECONDS = 3
DOCTOR_FAILED = 1
PROMETHEUS_RULES = pathlib.Path(ROOT, "deploy/prometheus/alerts.yaml").read_text(encoding="utf-8")


def complaints(world, bridge):
    """doctor's exit code, and the texts of its warnings and failures in order."""
    code, answer = world.ask(bridge, "doctor")
    return code, [check["text"] for check in answer.get("checks", []) if check["state"] in ("warning", "failed")]


def running(world, bridges):
    return [bridge for bridge in bridges if bridge.is_running() and bridge not in world.frozen]


def is_healthy(world):
    for bridge in world.all_bridges():
        if texts := complaints(world, bridge)[1]:
            time.sleep(1)  # doctor is too costly for the pace of await_that
            raise NotYet(f"{bridge.name}: {texts}")
    return world.traffic.flows()


def find_omission(world, case, is_harmed):
    """What the tools of the affected side fail to say, or None; and doctor's first finding."""
    bridges = running(world, world.bridges[case.side])
    with concurrent.futures.ThreadPoolExecutor() as pool:
        answers = list(pool.map(lambda bridge: complaints(world, bridge), bridges))
    for bridge, (code, texts) in zip(bridges, answers, strict=True):
        if not texts:
            return f"doctor on {bridge.name} says nothing", ""
        if not re.search(case.cause, texts[0], re.IGNORECASE):
            return f"doctor on {bridge.name} does not begin with the cause", texts[0]
        verdict = bridge.get_json("/v1/status")["verdict"]
        if not re.fullmatch(case.party, verdict["party"] or ""):
            return f"the verdict of {bridge.name} blames {verdict['party']}", verdict["text"]
        if is_harmed and code != DOCTOR_FAILED:
            return f"doctor on {bridge.name} does not fail", texts[0]
        if is_harmed and not any(finding["severity"] in ("warning", "failed") for finding in bridge.get_json("/v1/findings")["findings"]):
            return f"the page of {bridge.name} has no finding", texts[0]
    if is_harmed and not any(alert["state"] != "resolved" for bridge in bridges for alert in bridge.get_json("/v1/alerts")["alerts"]):
        return "no alert is pending", texts[0]
    if is_harmed and all(bridge.get_json("/health")["federation_health"]["overall_status"] == "healthy" for bridge in bridges):
        return "/health says healthy", texts[0]
    for bridge in bridges:
        if len(rules := {alert["rule"] for alert in bridge.get_json("/v1/alerts")["alerts"]}) > case.event_count:
            return f"{bridge.name} has several alerts: {sorted(rules)}", texts[0]
    return None, texts[0]


def watch_fault(world, case):
    case.act(world)
    began, notice_seconds = time.monotonic(), case.notice_seconds or NOTICE_SECONDS
    allowed = SERVER_FAILOVER_SECONDS if world.has_servers else FAILOVER_SECONDS
    must_recover = case.is_covered and world.bridge_count > 1
    shortest_watch = max(case.watch_seconds, (allowed if must_recover else FAILOVER_SECONDS) + STEADY_SECONDS + LATE_SECONDS)
    named_at = None
    while True:
        time.sleep(POLL_SECONDS)  # each sample runs doctor on all bridges of the side
        elapsed, outages = time.monotonic() - began, world.traffic.outages(began)
        longest = max(outages.values(), default=0)
        is_harmed = bool(outages) and longest > elapsed - LATE_SECONDS - STEADY_SECONDS
        omission, text = find_omission(world, case, is_harmed and not must_recover and not case.is_warning)
        print(f"{elapsed:.0f} s: {omission or 'named'}: {text}", file=sys.stderr)
        named_at = None if omission else named_at or time.monotonic() - began
        if not is_harmed and case.may_pass_unnoticed:
            omission = None
        if must_recover and longest > allowed:
            omission = f"{', '.join(stream for stream in outages if outages[stream] > allowed)} fail beside a working bridge"
        if named_at and named_at > notice_seconds:
            omission = "the cause is named too late"
        if elapsed > notice_seconds or (elapsed > shortest_watch and not omission):
            return {"problem": omission, "outage": "lasts" if is_harmed else f"{longest:.1f} s", "named_at": named_at, "finding": text}


def count_failed_handshakes(world):
    return sum(bridge.metric("mpreg_link_handshakes_total", result="failed") for bridge in world.all_bridges())


def watch_routine(world, case):
    began, failed_before = time.monotonic(), count_failed_handshakes(world)
    case.act(world)
    time.sleep(NOTICE_SECONDS / 3)  # a false finding needs time to appear, and no event marks its absence
    await_that("the installation is healthy", lambda: is_healthy(world), NOTICE_SECONDS)
    problems = [f"{bridge.name}: {alert['message']}" for bridge in world.all_bridges() for alert in bridge.get_json("/v1/alerts")["alerts"]]
    if count_failed_handshakes(world) > failed_before:
        problems.append("a handshake counts as failed")
    problems += [f"{bridge.name}: Prometheus alerts for {finding['id']}" for bridge in world.all_bridges()
                 for finding in bridge.get_json("/v1/findings")["findings"]
                 if finding["explained_by"] != "silence" and re.search(f'["|]{finding["id"]}["|]', PROMETHEUS_RULES)]
    return {"problem": "; ".join(problems), "outage": f"{max(world.traffic.outages(began).values(), default=0):.1f} s"}


def main(name, bridge_count, members):
    case = CASES[name]
    world = Installation(int(bridge_count), members == "servers", case.member_count, case.function)
    try:
        world.start()
        world.traffic = Traffic(world, case.argument)
        await_that("traffic flows", world.traffic.flows, SETUP_SECONDS)
        await_that("the installation is healthy", lambda: is_healthy(world), SETUP_SECONDS)
        print(json.dumps((watch_fault if case.cause else watch_routine)(world, case)))
    finally:
        print(world.tell(), world.traffic and world.traffic.list_failures(), sep="\n", file=sys.stderr)
        world.close()


main(*sys.argv[1:])
