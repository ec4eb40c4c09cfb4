# SPDX-License-Identifier: Apache-2.0
"""docs/tasks/upgrade-mpreg.md moves an application from MPREG 0.1 to 0.3 while it and a partner call."""
import collections
import itertools
import pathlib
import re
import sys
import threading
import time
import unittest

import dialects
import pubsub
import task_pages
import ws
from dialect_world import start
from hosts import Host, HostsCase, printed_commands
from servers import Server
from world import NotYet, await_that

# A function whose name ends in `parallel` takes as long as its first argument says, so each step meets open calls.
PRIVATE = ("total", "stock.parallel")
EXPORTED = ("parallel", "orders.parallel", "orders.relay")
CALL_SECONDS = 0.2
PACE_SECONDS = 0.1
MOVE_SECONDS = 180  # the page's wait for the servers' routes


class Repeater(threading.Thread):
    def __init__(self, action):
        super().__init__(daemon=True)
        self.action, self.stopping = action, threading.Event()
        self.start()

    def run(self):
        while not self.stopping.wait(PACE_SECONDS):
            self.action()

    def close(self):
        self.stopping.set()
        self.join()


class Client:
    """Calls each function from a thread of its own, at `server`, which may change. Each call has its own last argument."""

    numbers = itertools.count()

    def __init__(self, world, server, *calls):
        """calls: a function's name each, or "RELAY FUNCTION" for a call that makes a call."""
        self.server = server
        self.answered, self.failed, self.last, self.longest_seconds = {}, [], dict.fromkeys(calls), 0
        self.repeaters = [Repeater(lambda call=call: self.call(call)) for call in calls]
        world.helpers.append(self)

    def close(self):
        for repeater in self.repeaters:
            repeater.close()

    def call(self, call):
        number, began = next(self.numbers), time.monotonic()
        try:
            answer = self.server.call(*call.split(), CALL_SECONDS, number)
        except (OSError, ws.Closed, ws.Silent) as error:
            answer = error
        self.longest_seconds = max(self.longest_seconds, time.monotonic() - began)
        providers = answer if isinstance(answer, list) else [answer]
        if all(isinstance(provider, str) for provider in providers):
            self.answered[number] = providers
            self.last[call] = providers
        else:
            self.failed.append((call, answer))

    def await_providers(self, *expected):
        """expected: the servers of each call, the called one first. Only calls that end from now on count."""
        self.last.update(dict.fromkeys(self.last))

        def probe():
            assert not self.failed, f"{len(self.failed)} calls at {self.server.name} have failed: {self.failed[:3]}"
            if [*self.last.values()] != [[server.name for server in servers] for servers in expected]:
                raise NotYet(self.last)
            return True
        await_that(f"the calls at {self.server.name} reach their providers", probe, MOVE_SECONDS)


class Feed:
    """Numbered publications on a topic, from the first one that has reached a subscriber of `heard_as` in another cluster."""

    def __init__(self, world, source, topic, target, heard_as):
        self.subscriber = pubsub.Subscriber(target, heard_as)
        self.source, self.topic, self.sent = source, topic, 0
        self.repeater = Repeater(self.publish)
        world.helpers += [self.repeater, self.subscriber]
        self.subscriber.await_count(1, MOVE_SECONDS)

    def publish(self):
        pubsub.publish(self.source, self.topic, self.sent)
        self.sent += 1

    def end(self):
        """The numbers that have arrived, and those that should have."""
        self.subscriber.await_payload(self.sent + 1, MOVE_SECONDS)
        self.repeater.close()
        self.subscriber.await_payload(self.sent - 1)
        received = self.subscriber.payloads()
        return received, list(range(received[0], self.sent))


@unittest.skipUnless(dialects.VERSION == "0.3" and all(map(dialects.checkout, dialects.VERSIONS)), "needs real servers of both versions")
class UpgradePageTest(HostsCase):
    maxDiff = None

    def server(self, name, cluster_id, version, functions, *seeds):
        return start(Server(self.world, name, cluster_id, functions, [seed.url for seed in seeds], says_goodbye=True, version=version))

    def type_commands(self, commands):
        for _, command in commands:
            if command.startswith("systemctl"):
                _, verb, unit = command.split()
                bridge = self.next if unit.endswith("@next") else self.us
                if verb != "start":
                    self.assertEqual(bridge.stop(), 0)
                if verb != "stop":
                    bridge.start()
            elif command == "mpregctl doctor":
                await_that("doctor finds nothing", lambda: "nothing is wrong" in self.said("mpregctl doctor || true"), MOVE_SECONDS)
            else:
                self.said(command)

    def said(self, command):
        for written, here in ("/etc/mpreg", self.us.folder), ("10.1.0.9", self.us.address), ("ws://10.1.0.21:9001", self.new.url):
            command = command.replace(written, here)
        return self.us.shell(command)

    def replace_section(self, path, section, text):
        """Gives the file the section that `text` has."""
        pattern, file = rf"(?m)^{section}:\n(?: .*\n)*", pathlib.Path(self.us.path(path))
        changed, count = re.subn(pattern, lambda _: re.search(pattern, text)[0], file.read_text(encoding="utf-8"))
        self.assertEqual(count, 1)
        file.write_text(changed, encoding="utf-8")

    def setUp(self):
        """us runs 0.1 and has the partner eu. Its clients use the server with the exported functions."""
        super().setUp()
        self.old = self.server("old", "us-prod", "0.1", EXPORTED)
        self.old_private = self.server("old-private", "us-prod", "0.1", PRIVATE, self.old)
        self.partner = self.server("partner", "eu", "0.3", ["text.parallel"])
        self.us = self.first_bridge("us", "--cluster us-prod", self.old.url).start()
        self.eu = self.first_bridge("eu", seed=self.partner.url).start()
        self.pair(self.us, self.eu, "--export parallel --export 'orders.*' --export-topic 'orders.*' --import 'text.*' --import-topic 'news.*' --prefix eu.",
                  "--import '**' --import-topic '**' --prefix us. --export 'text.*' --export-topic 'news.*'")
        self.old.await_offers(self.old_private, *PRIVATE)
        self.old.await_offers(self.us, "eu.text.parallel")
        self.partner.await_offers(self.eu, *(f"us.{name}" for name in EXPORTED))

    def link_a_new_cluster(self):
        self.new = self.server("new", "us-new", "0.3", [])
        self.next = Host(self.world, "us-1/next")
        self.next.url = f"ws://{self.us.address}:9200"
        self.type_commands(printed_commands("tasks/upgrade-mpreg.md", "1. Link a new cluster"))
        rule = re.search(r"(?m)^ +rules: .*\n", task_pages.read("tasks/upgrade-mpreg.md"))[0].strip()
        topics = re.search(r"(?m)^topics:\n(?: .*\n)*", self.us.read("peers/eu.d/policy.yaml"))[0]
        self.replace_section("peers/eu.d/policy.yaml", "topics", re.sub(r"(?m)^  export:\n(?:   .*\n)*", f"  export:\n    {rule}\n", topics))
        self.us.ctl("reload")
        self.new.await_offers(self.next, *PRIVATE, *EXPORTED, "eu.text.parallel")

    def test_no_call_fails_or_runs_twice_and_the_partner_changes_no_file(self):
        world, files, old, eu = self.world, self.eu.files(), self.old, self.partner
        calls = ("total", "stock.parallel", "parallel", "orders.parallel", "eu.text.parallel")
        early, late = Client(world, old, *calls), Client(world, old, *calls)
        partner = Client(world, eu, "us.parallel", "us.orders.parallel", "us.orders.relay parallel")

        def await_providers(client, private, exported):
            client.await_providers([private], [private], [exported], [exported], [eu])

        self.link_a_new_cluster()
        inside = [Feed(world, old, "jobs.old", self.new, "jobs.old"), Feed(world, self.new, "jobs.new", old, "jobs.new")]
        incoming, outgoing = Feed(world, eu, "news.day", self.new, "eu.news.day"), Feed(world, self.new, "orders.new", eu, "us.orders.new")

        early.server = self.new
        await_providers(early, self.old_private, old)
        new_private = self.server("new-private", "us-new", "0.3", [*PRIVATE, "relay"], self.new)
        await_providers(early, new_private, old)
        await_providers(late, self.old_private, old)
        old.await_offers(self.us, "relay")
        staying = Client(world, old, "relay parallel")
        staying.await_providers([new_private, old])
        late.server = self.new
        await_providers(late, new_private, old)
        self.old_private.stop()
        new_exported = self.server("new-exported", "us-new", "0.3", EXPORTED, self.new)
        for client in early, late:
            await_providers(client, new_private, new_exported)
        partner.await_providers([old], [old], [old, old])
        staying.await_providers([new_private, new_exported])
        staying.close()
        for feed in inside:
            self.assertEqual(*feed.end())

        self.replace_section("bridge.yaml", "cluster", self.next.read("bridge.yaml"))
        last_before = incoming.subscriber.payloads()[-1]
        self.type_commands(printed_commands("tasks/upgrade-mpreg.md", "3. Move the bridge"))
        moving = range(last_before + 1, incoming.sent)
        old.stop()
        partner.await_providers([new_exported], [new_exported], [new_exported, new_exported])
        for client in early, late:
            await_providers(client, new_private, new_exported)

        self.assertEqual(*outgoing.end())
        received, sent = incoming.end()
        lost = sorted(set(sent) - set(received))
        gap = range(lost[0], lost[-1] + 1) if lost else ()
        self.assertEqual(received, [number for number in sent if number not in gap])
        self.assertLessEqual(set(gap), set(moving))
        print(f"{len(lost)} of the partner's {len(sent)} publications were lost", file=sys.stderr)
        self.judge_calls(early, late, staying, partner)
        self.assertEqual(self.eu.files(), files)
        self.assertEqual({item["name"] for item in self.eu.get_json("/v1/functions?link=us&side=imported")["functions"]},
                         {f"us.{name}" for name in EXPORTED})

    def judge_calls(self, *clients):
        """Each call has run on the servers that its answer names, once, and no other call has run."""
        for client in clients:
            client.close()
        runs = collections.Counter((arguments[-1], server.name) for server in self.world.processes if isinstance(server, Server)
                                   for _, arguments in self.world.executed_calls(server))
        answers = collections.Counter((number, name) for client in clients for number, names in client.answered.items() for name in names)
        self.assertEqual([failure for client in clients for failure in client.failed], [])
        self.assertEqual((runs - answers, answers - runs), ({}, {}))
        print(f"{sum(len(client.answered) for client in clients)} calls, of which the partner made {len(clients[-1].answered)}; "
              f"the longest took {max(client.longest_seconds for client in clients):.1f} s", file=sys.stderr)
