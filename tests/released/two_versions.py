# SPDX-License-Identifier: Apache-2.0
"""two_versions.py - a federation of released programs linked to one of today's; its bridge dials, or is dialed."""
import contextlib
import itertools
import json
import os
import subprocess
import unittest

import mpreg
import pubsub
import ws
import yaml
from case import SharedTest
from record import Items, compare
from servers import REFERENCE, Server, ServerFederations
from service_world import ServiceWorld
from test_resume import CutFederations
from test_siblings import Siblings, check_ledger_is_the_sum
from topic_world import RULES, StoringWorld, TopicWorld, count, counting, topics
from world import PATIENCE_SECONDS, await_that, free_port, program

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
            # The two defaults that changed on purpose (README.md). These files set neither resume_buffer nor accept: false.
            if then.get(f"{process.name}: resume_buffer") == "8MiB":
                then[f"{process.name}: resume_buffer"] = "auto"
            if then.get(f"{process.name}: links[0].accept") == "false":
                del then[f"{process.name}: links[0].accept"]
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


def released_has_topics():
    """Topics, services and the siblings' channel came with 0.4.0."""
    return subprocess.run([program("mpregctl", os.environ["RELEASED_PROGRAMS"]), "topics", "--help"], capture_output=True,
                          timeout=PATIENCE_SECONDS, check=False).returncode == 0


def released_is_before(*version):
    said = subprocess.run([program("mpregctl", os.environ["RELEASED_PROGRAMS"]), "--version"], capture_output=True, text=True,
                          timeout=PATIENCE_SECONDS, check=True).stdout
    return tuple(map(int, said.split()[1].split("."))) < version


def use_released_programs(world, names):
    for process in world.processes:
        process.programs = os.environ["RELEASED_PROGRAMS"] if process.name in names else None


class TopicsWithReleased(TopicWorld):
    """The processes with these names have released programs. A released bridge has only the rules for functions."""

    def __init__(self, *released):
        self.released = released
        super().__init__(servers=False)

    def _describe(self):
        super()._describe()
        use_released_programs(self, self.released)
        if "eu-1" in self.released:
            self.write("eu-us.yaml", ("policy: eu-us\nlinks: us\n" + RULES[:RULES.index("topics:")]).replace("OWN", "eu").replace("FAR", "us"))

    def await_whole(self):
        self.us[0].await_knows("eu.same")
        self.eu[0].await_knows("us.same")


class TopicsTest(unittest.TestCase):
    def begin(self, *released):
        world = TopicsWithReleased(*released)
        self.addCleanup(world.close)
        return world

    def test_a_released_bridge_gets_no_frame_of_topics_or_services(self):
        if released_has_topics():
            self.skipTest("this release has topics")
        world = self.begin("eu-1")
        near, _ = world.pairs[0]
        pubsub.await_subscription(world.us[0], "news.#")
        pubsub.register_service(world.us[0], "db", "shop")
        pubsub.publish(world.us[0], "news.new", 1)
        await_that("the bridge has judged both",
                   lambda: count(near, "export", "no_interest") and near.metric("mpreg_services", direction="export"))
        self.assertFalse(topics(near)["partner"]["supports"])
        self.assertIn("too old", str(topics(near)["import"]["obstacle"]))
        self.assertEqual((near.link("eu")["state"], near.metric("mpreg_link_sessions_total")), ("up", 1))

    def test_publications_cross_between_released_nodes(self):
        world = self.begin("us0", "eu0")
        if "subscriptions" not in world.us[0].get("/metrics"):
            self.skipTest("this release's node has no topics")
        with pubsub.Responder(world.eu[0], "us.orders.ask"):
            world.await_interest("us.orders.#")
            pubsub.await_subscription(world.us[0], "orders.#")
            self.assertEqual(pubsub.publish_with_reply(world.us[0], "orders.ask", 7)["payload"], 7)


class LongVersions(ServerFederations):
    """us imports a function whose version has more digits than released programs read."""

    def _describe(self):
        self.make_authority()
        self.us = Server(self, "us", "us", ["us.own"])
        self.eu = Server(self, "eu", "eu", ["job.where", "job.dated@1.0.2026122618"])
        rules = "".join(f'{direction}: {{rules: [{{id: jobs, match: {{function: "job.*"}}, action: accept}}]}}\n' for direction in ("export", "import"))
        self.us_bridge, _ = self.bridge_pair(1, [self.us], [self.eu], rules)

    def await_whole(self):
        self.us.await_offers(self.us_bridge, "job.where", "job.dated")


class LongVersionsTest(unittest.TestCase):
    def test_a_released_node_joins_after_a_long_version_was_offered(self):
        world = self.world = LongVersions()
        self.addCleanup(world.close)
        for name, seed in (("by-server", world.us), ("by-bridge", world.us_bridge)):
            with self.subTest(name):
                node = world.node(name, "us", free_port(), [seed.url])
                node.programs = os.environ["RELEASED_PROGRAMS"]
                node.start()
                if seed is world.us and not REFERENCE:
                    # The node closes at each snapshot, so its own descriptor reaches the stand-in only by chance.
                    with contextlib.closing(ws.connect(seed.url)) as connection:
                        connection.send(mpreg.gossip(node.url, "us", nodes=[mpreg.describe_node(node.url, "us")]))
                node.await_knows("us.own", "job.where")
                self.assertEqual(node.call("job.where"), "eu")
                if released_is_before(0, 5):
                    await_that("the long version is withdrawn", lambda: not world.us.providers("job.dated"))
                else:
                    node.await_knows("job.dated")
                self.assertEqual(node.stop(), 0)
                world.await_whole()


class MixedPairs(TopicWorld):
    """Two bridges a side. Each link, and each pair of siblings, has one released bridge and one of today."""

    def __init__(self):
        super().__init__(pairs=2, servers=False)

    def _describe(self):
        super()._describe()
        use_released_programs(self, ("us-1", "eu-2"))


class KeepingBesideReleased(StoringWorld):
    """One bridge a side. That of us is of today, and all its topic rules have `keep`."""

    def __init__(self):
        super().__init__(servers=False, more="leave_time: 0s\n")

    def _describe(self):
        super()._describe()
        rule = '{rules: [{id: all, match: {topic: "**"}, keep: {for: 1h}, action: accept}]}'
        self.write("us-eu.yaml", f"policy: us-eu\nlinks: eu\ntopics: {{export: {rule}, import: {rule}}}\n")
        use_released_programs(self, ("eu-1",))


class MixedSiblings(Siblings):
    def _describe(self):
        super()._describe()
        use_released_programs(self, ("us-2",))


class ReleasedSpoke(ServiceWorld):
    def __init__(self):
        super().__init__([("old", "hub"), ("new", "hub")], hubs=["hub"])

    def _describe(self):
        super()._describe()
        use_released_programs(self, ("old-1",))


class SiblingsTest(unittest.TestCase):
    def begin(self, make_world):
        if not released_has_topics():
            self.skipTest("this release has no topics, and no channel between siblings")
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

    def test_a_released_spoke_is_an_origin_of_records_and_gets_none_in_transit(self):
        if released_is_before(0, 5) or not released_is_before(0, 6):
            self.skipTest("0.5.0 stands for the releases without records in transit")
        world = self.begin(ReleasedSpoke)
        for federation in ("old", "new"):
            pubsub.register_service(world.members[federation], f"of-{federation}", "shop")
        world.await_listed("new", "of-old", "old")
        await_that("doctor says why", lambda: "link old: service records in transit are not sent, since the partner's bridge is older than 0.6.0: 1"
                   in world.ctl("--admin", world.bridges["hub"].admin_url, "doctor", "--config", world.bridges["hub"].config_file).stdout)
        pubsub.register_service(world.members["hub"], "of-hub", "shop")
        world.await_listed("old", "of-hub", "hub")
        self.assertEqual(world.listed("old", "of-new"), set())
        pubsub.unregister_service(world.members["old"], "of-old", "shop")
        world.await_unlisted("new", "of-old")

    def test_rules_with_keep_deliver_live_and_in_order_through_restarts_of_both_versions(self):
        if released_is_before(0, 5) or not released_is_before(0, 6):
            self.skipTest("0.5.0 stands for the releases without keep")
        world = self.begin(KeepingBesideReleased)
        us, eu = world.us[0], world.eu[0]
        with pubsub.Subscriber(eu, "us.ticks.out") as far, pubsub.Subscriber(us, "eu.news.in") as near, \
                counting(us, "us.ticks.out") as exported, counting(eu, "news.in") as imported:
            for bridge in (*world.pairs[0], None):
                for subscriber, sent in (far, exported), (near, imported):
                    first = len(sent)
                    await_that("new publications arrive", lambda subscriber=subscriber, first=first: max(subscriber.payloads(), default=-1) > first)
                if bridge:
                    self.assertEqual(bridge.stop(), 0)
                    bridge.start()
            for subscriber in far, near:
                payloads = subscriber.payloads()
                self.assertEqual(payloads, sorted(set(payloads)))
        await_that("doctor says why", lambda: "live only: the partner's bridge is older than 0.6.0" in world.pairs[0][0].get("/v1/findings"))

    def test_the_ledger_counts_the_calls_of_an_older_sibling(self):
        if released_is_before(0, 5):
            self.skipTest("this release does not add up its usage by partner")
        world = self.begin(MixedSiblings)
        world.eu_node.await_knows("us.math.add")

        def both_have_calls():
            world.eu_node.call("us.math.add", 1, 2)
            return all(bridge.get_json("/v1/usage/recent")["functions"] for bridge in (world.one, world.two))
        await_that("both bridges have carried calls", both_have_calls)
        check_ledger_is_the_sum(self, world, "math.add")
        self.assertEqual([bridge["has_ledger"] for bridge in world.one.get_json("/v1/ledger")["bridges"]], [True, not released_is_before(0, 6)])

    def test_a_block_reaches_the_sibling_of_the_other_version(self):
        world = self.begin(MixedSiblings)
        warns = released_is_before(0, 5)
        for (bridge, link), (other, other_link) in itertools.permutations(((world.one, "eu"), (world.two, "europe"))):
            for verb, state in (("disable", "disabled"), ("enable", "up")):
                done = world.run(bridge, "link", verb, link, "--all")
                self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
                other.await_link(other_link, state)
                self.assertEqual("Its version is 0.4.0" in done.stdout, warns and verb == "disable" and other.programs is not None)
                self.assertEqual("this bridge has version 0.4.0" in done.stderr, warns and verb == "disable" and bridge.programs is not None)
                self.assertNotIn("no newer bridge", done.stderr)
            self.assertEqual(bridge.get_json("/v1/siblings?fresh=1")["differences"], [])

    def test_a_block_that_only_an_older_bridge_gets_has_a_warning(self):
        if not released_is_before(0, 5):
            self.skipTest("this release shares blocks")
        world = self.begin(MixedSiblings)
        (old, link), (new, _) = sorted(((world.one, "eu"), (world.two, "europe")), key=lambda pair: pair[0].programs is None)
        await_that("the siblings have met", lambda: len(old.get_json("/v1/siblings?fresh=1")["bridges"]) == 2)
        new.kill()
        done = world.run(old, "link", "disable", link, "--all")
        self.assertEqual(done.returncode, 2, done.stdout + done.stderr)
        self.assertIn("Repeat this command as soon as it answers", done.stdout)
        self.assertIn("no newer bridge has confirmed the block", done.stderr)
        old.await_link(link, "disabled")
        self.assertIs(json.loads(world.run(old, "link", "disable", link, "--all", "-o", "json").stdout)["shares_blocks"], False)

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
