# SPDX-License-Identifier: Apache-2.0
"""two_versions.py - a federation of released programs linked to one of today's; its bridge dials, or is dialed."""
import itertools
import json
import os
import subprocess
import unittest

import pubsub
import yaml
from case import SharedTest
from record import Items, compare
from test_resume import CutFederations
from test_siblings import Siblings, check_ledger_is_the_sum
from topic_world import TopicWorld
from world import PATIENCE_SECONDS, await_that, program

CALLS = 20
VERBS = ("status", "links", "functions", "events", "policy show", "policy versions", "policy stats")


class TwoVersions(CutFederations):
    """us-1 dials eu-1 through a proxy. One of the two federations has released programs only."""

    FUNCTIONS = (("text.upper", "public"), ("text.reverse", "public"), ("gate.pass", "public"), ("fail.now", "public"))

    def __init__(self, released):
        self.released = released
        super().__init__()

    def _describe(self):
        super()._describe()
        for process in self.processes:
            if process.name.startswith(self.released):
                process.programs = os.environ["RELEASED_PROGRAMS"]

    def released_processes(self):
        return [process for process in self.processes if process.programs]

    def await_whole(self):
        super().await_whole()
        self.us_node.await_knows("eu.gate.pass", "eu.fail.now")
        self.eu_node.await_knows("us.gate.pass", "us.fail.now")


class Tests:
    """For both worlds."""

    def ways(self):
        """Who calls, the prefix of what it calls, and who serves it."""
        world = self.world
        return (world.us_node, "eu", world.eu_node), (world.eu_node, "us", world.us_node)

    def test_calls_pass_both_ways(self):
        for caller, far, _ in self.ways():
            self.assertEqual(caller.call(f"{far}.text.upper", "hello"), "HELLO")
            self.assertEqual(caller.call(f"{far}.fail.now", "words")["error_type"], "ValueError")

    def test_a_cut_while_calls_are_open_loses_none(self):
        self.check_resumes("cut.gate", self.world.proxy.cut)

    def test_a_new_certificate_while_calls_are_open_loses_none(self):
        """Today's bridge moves the session to another connection, whoever has dialed."""
        world = self.world
        bridge, link = next((bridge, link) for bridge, link in world.ends() if not bridge.programs)
        federation = "us" if link == "eu" else "eu"
        self.check_resumes("move.gate", lambda: world.ctl_ok(
            "cert", "issue", "--ca", world.folder, "--federation", federation, "--bridge", bridge.name, "--force", "--out",
            world.path(bridge.name)))

    def check_resumes(self, gate_name, interrupt):
        world = self.world
        before = [self.sessions(bridge, link) for bridge, link in world.ends()]
        gate = world.path(gate_name)
        with world.us_node.client() as us, world.eu_node.client() as eu:
            open_calls = [(client, number, client.begin_call(f"{far}.gate.pass", gate, number))
                          for client, far in ((us, "eu"), (eu, "us")) for number in range(CALLS)]
            for _, _, serving in self.ways():
                await_that(f"{serving.name} runs all of them", lambda serving=serving: self.ran(serving, gate) == CALLS)
            interrupt()
            for (bridge, link), (_, resumes) in zip(world.ends(), before):
                await_that(f"{bridge.name} has resumed",
                           lambda bridge=bridge, link=link, resumes=resumes: self.sessions(bridge, link)[1] > resumes)
            world.open_gate(gate_name)
            for client, number, u in open_calls:
                self.assertEqual(client.finish(u)["r"], {"result_of_call": number})
        for (bridge, link), (sessions, _) in zip(world.ends(), before):
            self.assertEqual(self.sessions(bridge, link)[0], sessions, f"{bridge.name} has begun another session")
        for _, _, serving in self.ways():
            self.assertEqual(self.ran(serving, gate), CALLS)

    def ran(self, node, gate):
        return sum(arguments[0] == gate for _, arguments in self.world.executed_calls(node))

    def sessions(self, bridge, link):
        return tuple(bridge.metric(f"mpreg_link_{what}_total", link=link) for what in ("sessions", "resumes"))

    def test_configurations_of_released_programs_mean_the_same(self):
        for process in self.world.released_processes():
            then, now = (self.load(process, folder) for folder in (process.programs, None))
            then.pop(f"{process.name}: hang_time", None)  # its new default has an upgrade step
            self.assertEqual(compare(then, now), {}, process.name)

    def load(self, process, folder):
        """What a program makes of the configuration."""
        done = subprocess.run([program(process.program_name, folder), "--check", "--config", process.config_file],
                              capture_output=True, text=True, timeout=PATIENCE_SECONDS, check=False)
        self.assertEqual(done.returncode, 0, done.stderr)
        items = Items()
        items.see_values(process.name, yaml.safe_load(done.stdout))
        return items

    def test_each_mpregctl_asks_each_bridge(self):
        world = self.world
        for folder in (os.environ["RELEASED_PROGRAMS"], None):
            for bridge, link in world.ends():
                for verb in (*VERBS, f"link agree {link}"):
                    command = [program("mpregctl", folder), "--admin", bridge.admin_url, "-o", "json", *verb.split()]
                    done = subprocess.run(command, capture_output=True, text=True, timeout=PATIENCE_SECONDS,
                                          check=False)
                    self.assertEqual(done.returncode, 0, f"{bridge.name} {verb}: {done.stdout} {done.stderr}")
                    self.assertIsInstance(json.loads(done.stdout), dict, verb)

    def test_today_takes_the_place_of_what_was_released(self):
        """An upgrade: the programs are others, the configurations stay, one process after the other."""
        world = self.world
        for process in reversed(world.released_processes()):  # the bridge first: then it meets a released node
            folder = process.programs
            self.assertEqual(process.stop(), 0)
            process.programs = None
            process.start()
            self.addCleanup(self.bring_back, process, folder)
            world.await_whole()
            self.test_calls_pass_both_ways()

    def test_a_call_waits_for_a_released_bridge_that_restarts(self):
        world = self.world
        (today, link), = ((bridge, link) for bridge, link in world.ends() if not bridge.programs)
        released, = (bridge for bridge, _ in world.ends() if bridge.programs)
        caller, far, _ = next(way for way in self.ways() if way[1] == link)
        self.assertEqual(released.stop(), 0)
        today.await_link(link, "down")
        with caller.client() as client:
            call = client.begin_call(f"{far}.text.upper", "held")
            released.start()
            self.assertEqual(client.finish(call)["r"], {"result_of_call": "HELD"})
        world.await_whole()

    def bring_back(self, process, folder):
        process.stop()
        process.programs = folder
        process.start()
        self.world.await_whole()


class ReleasedDialsTodayTest(Tests, SharedTest):
    @classmethod
    def make_world(cls):
        return TwoVersions("us")


class TodayDialsReleasedTest(Tests, SharedTest):
    @classmethod
    def make_world(cls):
        return TwoVersions("eu")


def use_released_programs(world, names):
    for process in world.processes:
        process.programs = os.environ["RELEASED_PROGRAMS"] if process.name in names else None


class TopicsWithReleased(TopicWorld):
    """The processes with these names have released programs."""

    def __init__(self, *released):
        self.released = released
        super().__init__(servers=False)

    def _describe(self):
        super()._describe()
        use_released_programs(self, self.released)

    def await_whole(self):
        self.us[0].await_knows("eu.same")
        self.eu[0].await_knows("us.same")


class TopicsTest(unittest.TestCase):
    def begin(self, *released):
        world = TopicsWithReleased(*released)
        self.addCleanup(world.close)
        return world

    def test_publications_cross_between_released_nodes(self):
        world = self.begin("us0", "eu0")
        with pubsub.Responder(world.eu[0], "us.orders.ask"):
            world.await_interest("us.orders.#")
            pubsub.await_subscription(world.us[0], "orders.#")
            self.assertEqual(pubsub.publish_with_reply(world.us[0], "orders.ask", 7)["payload"], 7)


class MixedPairs(TopicWorld):
    """Two bridges a side. Each link, and each pair of siblings, has one released bridge and one of today."""

    def __init__(self):
        super().__init__(pairs=2, servers=False)

    def _describe(self):
        super()._describe()
        use_released_programs(self, ("us-1", "eu-2"))


class MixedSiblings(Siblings):
    def _describe(self):
        super()._describe()
        use_released_programs(self, ("us-2",))


class SiblingsTest(unittest.TestCase):
    def begin(self, make_world):
        self.world = make_world()
        self.addCleanup(self.world.close)
        return self.world

    def test_topics_and_services_cross_each_mixed_link_once(self):
        world = self.begin(MixedPairs)
        us, eu = world.us[0], world.eu[0]
        for round_number in range(2):
            for source, target, prefix in ((us, eu, "us"), (eu, us, "eu")):
                name, topic = f"db{round_number}", f"orders.round{round_number}"
                pubsub.register_service(source, name, "shop")
                await_that("the record crosses", lambda target=target, name=f"{prefix}-{name}": pubsub.list_services(target, name=name))
                with pubsub.Subscriber(target, f"{prefix}.{topic}") as subscriber:
                    await_that("a publication crosses", lambda source=source, topic=topic, subscriber=subscriber:
                               pubsub.publish(source, topic, "first") and subscriber.payloads())
                    pubsub.flood(source, topic, range(CALLS))
                    subscriber.await_payload(CALLS - 1)
                    self.assertEqual([payload for payload in subscriber.payloads() if payload != "first"], list(range(CALLS)))
            for bridge in world.carrying_pair():
                self.assertEqual(bridge.stop(), 0)

    def test_the_ledger_counts_the_calls_of_a_released_sibling(self):
        world = self.begin(MixedSiblings)
        world.eu_node.await_knows("us.math.add")

        def both_have_calls():
            world.eu_node.call("us.math.add", 1, 2)
            return all(bridge.get_json("/v1/usage/recent")["functions"] for bridge in (world.one, world.two))
        await_that("both bridges have carried calls", both_have_calls)
        check_ledger_is_the_sum(self, world, "math.add")
        self.assertEqual([bridge["has_ledger"] for bridge in world.one.get_json("/v1/ledger")["bridges"]], [True, True])

    def test_a_block_reaches_the_sibling_of_the_other_version(self):
        world = self.begin(MixedSiblings)
        for (bridge, link), (other, other_link) in itertools.permutations(((world.one, "eu"), (world.two, "europe"))):
            for verb, state in (("disable", "disabled"), ("enable", "up")):
                done = world.run(bridge, "link", verb, link, "--all")
                self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
                other.await_link(other_link, state)
                self.assertEqual(done.stderr, "")
            self.assertEqual(bridge.get_json("/v1/siblings?fresh=1")["differences"], [])

    def test_a_block_holds_after_going_back_and_can_be_ended_through_either_version(self):
        world = self.begin(MixedSiblings)
        (old, old_link), (new, link) = sorted(((world.one, "eu"), (world.two, "europe")), key=lambda pair: pair[0].programs is None)
        self.assertEqual(world.run(new, "link", "disable", link, "--all").returncode, 0)
        for programs in (old.programs, None):
            new.kill()
            new.programs = programs
            new.start().await_link(link, "disabled")
        await_that("the block has ended", lambda: world.run(old, "link", "enable", old_link, "--all").returncode == 0)
        world.await_whole()
