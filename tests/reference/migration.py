#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""tests/reference/migration.py PROGRAMS - the steps of docs/tasks/migration.md between real servers, under load.

Needs real servers (README.md); exit 77 without them. Prints what callers and subscribers notice in each step.
"""
import collections
import importlib
import itertools
import os
import pathlib
import sys
import threading
import time

sys.dont_write_bytecode = True
sys.path.insert(0, str(pathlib.Path(__file__).parent.parent / "integration"))
os.environ["INTEGRATION_PROGRAMS"] = os.path.abspath(sys.argv[1] if len(sys.argv) > 1 else "build")
dialect_world, pubsub, servers = map(importlib.import_module, ("dialect_world", "pubsub", "servers"))
configure, start = dialect_world.configure, dialect_world.start

PACE_SECONDS = 0.05
ROUTE_SECONDS = servers.ROUTE_SECONDS + 6  # the servers' cached routes have expired by then
FUNCTIONS = """\
export: {rules: [{id: orders, match: {function: "orders.*"}, action: accept}]}
import: {rules: [{id: orders, match: {function: "orders.*"}, action: accept}]}
"""
TOPICS = """\
topics:
  export: {rules: [{id: news, match: {topic: "news.*"}, action: accept}]}
  import: {rules: [{id: news, match: {topic: "news.*"}, action: accept}]}
"""


class Federated(servers.ServerFederations):
    """Two servers on each side, joined by MPREG's own federation."""

    def _describe(self):
        self.make_authority()
        self.eu = [servers.Server(self, "eu1", "eu", ["orders.get"])]
        self.eu.append(servers.Server(self, "eu2", "eu", ["orders.get"], [self.eu[0].url]))
        self.us = [servers.Server(self, "us1", "us", [], [self.eu[0].url])]
        self.us.append(servers.Server(self, "us2", "us", [], [self.us[0].url]))
        for server in self.eu + self.us:
            configure(server, trusts="us" if server in self.eu else "eu")
        self.bridges = self.bridge_pair(1, self.us, self.eu, FUNCTIONS)

    def start(self):
        for server in self.eu + self.us:
            start(server)
        for server in self.us:
            server.await_offers(self.eu[0], "orders.get")


class Load:
    """Calls from a server of us, and publications from a server of eu to a subscriber there."""

    def __init__(self, caller, publisher):
        self.calls, self.sent, self.is_over = collections.Counter(), 0, False
        self.subscriber = pubsub.Subscriber(caller, "news.*", known_at=[publisher] if Load.is_direct else ())
        self.topic = f"news.{next(Load.numbers)}"
        time.sleep(3)  # a server caches for 30 s that a topic has no subscriber, and no event shows that it has heard of the bridge's
        self.threads = [threading.Thread(target=self.call, args=(caller,)), threading.Thread(target=self.publish, args=(publisher,))]
        for thread in self.threads:
            thread.start()

    numbers = itertools.count()
    is_direct = True

    def call(self, server):
        while not self.is_over:
            try:
                self.calls[server.call("orders.get") in ("eu1", "eu2")] += 1
            except Exception:  # noqa: BLE001 - any failure is one that the caller notices
                self.calls[False] += 1
            time.sleep(PACE_SECONDS)

    def publish(self, server):
        with pubsub.Publisher(server) as publisher:
            while not self.is_over:
                publisher.publish(self.topic, self.sent)
                self.sent += 1
                time.sleep(PACE_SECONDS)

    def end(self):
        self.is_over = True
        for thread in self.threads:
            thread.join()
        time.sleep(2)  # for the last publications, of which some may never come
        self.subscriber.close()
        copies = collections.Counter(self.subscriber.payloads(self.topic))
        return {"calls": self.calls.total(), "failed": self.calls[False], "publications": self.sent, "lost": self.sent - len(copies),
                "repeated": sum(count > 1 for count in copies.values())}


def bridged_calls(federated):
    bridge = federated.bridges[0]
    return sum(int(float(line.split()[-1])) for line in bridge.get("/metrics").splitlines() if line.startswith("mpreg_function_calls_total")) if bridge.is_running() else 0


def direct_paths(federated):
    return sum(finding["id"] == "joined-directly" for bridge in federated.bridges if bridge.is_running()
               for finding in bridge.get_json("/v1/findings?fresh=1")["findings"])


def step(federated, name, action, seconds, index=0):
    """Clients use the servers with this index, which `action` leaves running."""
    before = bridged_calls(federated)
    load = Load(federated.us[index], federated.eu[index])
    action()
    time.sleep(seconds)
    seen = {**load.end(), "bridged": bridged_calls(federated) - before, "warnings": direct_paths(federated)}
    print(f"{name:34}", *(f"{key} {value}" for key, value in seen.items()), sep="  ", flush=True)
    return seen


def main():
    federated = Federated()

    def start_bridges():
        for bridge in federated.bridges:
            bridge.start()

    def switch_link(verb):
        federated.ctl_ok("--admin", federated.bridges[0].admin_url, "--token-file", federated.token_file, "link", verb, "eu")

    def add_topics():
        for name in ("us-eu.yaml", "eu-us.yaml"):
            with open(federated.path(name), "a", encoding="utf-8") as file:
                file.write(TOPICS)
        for bridge in federated.bridges:
            federated.ctl_ok("--admin", bridge.admin_url, "--token-file", federated.token_file, "reload")

    def isolate(side, index):
        side[index].stop()
        configure(side[index], trusts=None, seeds=[side[1 - index].url])
        start(side[index])

    try:
        step(federated, "before", lambda: None, 5)
        step(federated, "bridges carry the functions", start_bridges, ROUTE_SECONDS)
        step(federated, "going back", lambda: switch_link("disable"), ROUTE_SECONDS)
        step(federated, "gone back", lambda: None, 5)
        step(federated, "bridges carry the functions again", lambda: switch_link("enable"), ROUTE_SECONDS)
        step(federated, "bridges carry the topics too", add_topics, ROUTE_SECONDS)
        Load.is_direct = False
        for side in federated.us, federated.eu:
            for index in 0, 1:
                step(federated, f"{side[index].name} restarts in strict isolation", lambda side=side, index=index: isolate(side, index), ROUTE_SECONDS, 1 - index)
        after = step(federated, "after", lambda: None, 60)
    finally:
        federated.close()
    is_right = after["bridged"] == after["calls"] and not any(after[key] for key in ("failed", "lost", "repeated", "warnings"))
    print(f"{int(is_right)} passed, {int(not is_right)} failed")
    return not is_right


if __name__ == "__main__":
    if not servers.REFERENCE:
        print("set REFERENCE_0_3 to a checkout of MPREG 0.3, or REFERENCE to one of 0.1 with MPREG_VERSION=0.1")
        sys.exit(77)
    sys.exit(main())
