# SPDX-License-Identifier: Apache-2.0
"""faults.py - the alerts and series by which a program selects a fault, when two functions fail or go together, or one provider fails."""
import contextlib
import re
from concurrent.futures import ThreadPoolExecutor

from record import Items
from topic_world import TopicWorld
from world import await_that, free_port

FUNCTIONS = ("serial", "parallel")
KINDS = ("function-failing", "function-lost", "breakers-open")
# A function counts as failing or lost after 10 s.
FAULT_SECONDS = 60


class FaultWorld(TopicWorld):
    """Each cluster has a node without functions. eu also has two providers, since a breaker needs a choice."""

    def __init__(self):
        super().__init__(servers=False, more="breaker: {failures: 1, open_time: 10m}\nleave_time: 0s\n")

    def cluster(self, name, _count, _servers):
        first = self.node(f"{name}0", name, free_port(), [])
        functions = [(f"job.{function}", "") for function in (*FUNCTIONS, "replica")]
        return [first, *(self.node(f"eu{number}", name, free_port(), [first.url], functions) for number in (1, 2) if name == "eu")]

    def call_each(self, argument):
        return [self.us[0].call(f"eu.{function}", argument) for function in FUNCTIONS]


def two_functions_fail(world):
    def has_all(bridge):
        return [finding["id"] for finding in bridge.get_json("/v1/findings")["findings"]].count("function-failing") == len(FUNCTIONS)
    await_that("both bridges report both functions", lambda: world.call_each("no number") and all(map(has_all, world.pairs[0])), FAULT_SECONDS)


def two_functions_go(world):
    def all_fire(bridge):
        return {alert["state"] for alert in bridge.get_json("/v1/alerts")["alerts"] if alert["rule"] == "function-lost"} == {"firing"}
    world.call_each(0)
    for provider in world.eu[1:]:
        provider.stop()
    await_that("the alerts of both bridges fire", lambda: all(map(all_fire, world.pairs[0])), FAULT_SECONDS)


def one_provider_fails(world):
    _, exporter = world.pairs[0]
    world.us[0].await_knows("eu.replica")
    await_that("a breaker opens", lambda: world.us[0].call("eu.replica", "eu1") is None and exporter.metric("mpreg_breakers_open"), FAULT_SECONDS)


def observe_fault(provoke):
    items = Items()
    with contextlib.closing(FaultWorld()) as world:
        world.us[0].await_knows(*(f"eu.{function}" for function in FUNCTIONS))
        provoke(world)
        for side, bridge in zip(("importer", "exporter"), world.pairs[0]):
            subject = f"{provoke.__name__.replace('_', ' ')}, {side}"
            for _ in range(3):  # functions share an alert from the third round on
                findings = bridge.get_json("/v1/findings?fresh=1")
            findings["findings"] = [finding for finding in findings["findings"] if finding["id"] in KINDS]
            items.see_fields(f"{subject} GET /v1/findings", findings)
            for alert in bridge.get_json("/v1/alerts")["alerts"]:
                if alert["rule"] in KINDS:
                    items.see(f"{subject}: alert {alert['rule']} of {alert['subject']}", f"{alert['condition']}, {alert['severity']}")
            for series, kind in re.findall(r'(?m)^(mpreg_findings\{id="([^"]*)".*\}) 1$', bridge.get("/metrics")):
                if kind in KINDS:
                    items.see(f"{subject}: " + re.sub(r"ws://[\d.:]+", "MEMBER", series), "1")
            items.see(f"{subject}: mpregctl alerts: exit code", world.ctl("alerts", "--admin", bridge.admin_url).returncode)
    return items


def observe():
    with ThreadPoolExecutor() as pool:
        seen = pool.map(observe_fault, (two_functions_fail, two_functions_go, one_provider_fails))
    return {"faults.txt": Items(item for items in seen for item in items.items())}
