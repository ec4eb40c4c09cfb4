# SPDX-License-Identifier: Apache-2.0
"""mixed_features.py - transit, `keep`, `cache` and silences between today's bridges and released ones that have them too."""
import itertools
import os
import subprocess
import unittest
from unittest import mock

import pubsub
import test_balancer
import test_blocks
import test_cache
import test_caller
import test_keep
import test_providers
from hub_world import HubWorld, without_probes
from peering import PeerCase
from topic_world import StoringWorld, topics
from two_versions import MixedSiblings, released_is_before, use_released_programs
from world import PATIENCE_SECONDS, await_that, free_port, program

COUNT = 50


def setUpModule():
    if released_is_before(0, 6):
        raise unittest.SkipTest("these features came with 0.6.0")


def with_released(world_class, *names):
    """The same world, in which the processes with these names have released programs."""
    class Mixed(world_class):
        def _describe(self):
            super()._describe()
            use_released_programs(self, names)
    return Mixed


class PartnersTest(unittest.TestCase):
    def check_at_both_ends(self, case, world_class, check):
        """Run a check of the integration tests, first with a released exporter and then with a released importer."""
        for name in ("us-1", "eu-1"):
            test = case()
            self.addCleanup(test.doCleanups)
            with self.subTest(name), mock.patch(f"{case.__module__}.{world_class.__name__}", with_released(world_class, name)):
                check(test, servers=False)

    def test_kept_publications_outlast_an_outage(self):
        self.check_at_both_ends(test_keep.KeepTest, StoringWorld, test_keep.KeepTest.check_outage)

    def test_answers_are_cached_and_purged(self):
        self.check_at_both_ends(test_cache.CacheTest, test_cache.CacheWorld, test_cache.CacheTest.check_hits_and_purges)

    def test_a_released_caller_serves_stale_answers_of_a_lost_provider(self):
        test = test_cache.CacheTest()
        self.addCleanup(test.doCleanups)
        with mock.patch("test_cache.CacheWorld", with_released(test_cache.CacheWorld, "eu-1")):
            test.check_lost_provider(servers=False)

    def test_a_released_sibling_takes_part_in_an_outage_with_stored_answers(self):
        for name in ("eu-1", "eu-2"):
            test = test_cache.CacheTest()
            self.addCleanup(test.doCleanups)
            with self.subTest(name), mock.patch("test_cache.CacheWorld", with_released(test_cache.CacheWorld, name)):
                self.assertIn([1], [list((reply["r"] or {}).values()) for reply in test.read_in_an_outage_with_two_bridges()])


class HubsTest(unittest.TestCase):
    def test_topics_and_records_pass_a_chain_of_both_versions(self):
        links = [("us-1", "ha-1"), ("ha-1", "hb-1"), ("eu-1", "hb-1")]
        world = self.world = with_released(HubWorld, "ha-1", "eu-1")(links, servers=False)
        self.addCleanup(world.close)
        for origin, target in itertools.permutations(("us", "eu")):
            with world.subscribed(target, origin, "orders.new") as subscriber:
                pubsub.flood(world.members[origin], "orders.new", range(COUNT))
                self.assertEqual(subscriber.await_payload(COUNT - 1)[-1]["headers"], {"x-origin": origin})
                self.assertEqual(without_probes(subscriber), list(range(COUNT)))
            pubsub.register_service(world.members[origin], origin, "shop")
            await_that("the record passes both hubs", lambda origin=origin, target=target: pubsub.list_services(world.members[target], name=origin))


class ProvidersTest(unittest.TestCase):
    def setUp(self):
        if not released_is_before(0, 8):
            self.skipTest("0.8.0 lists the classes of providers")

    def test_doctor_warns_of_a_released_sibling(self):
        world = self.world = test_providers.Supply({"eu0": [{"name": "f"}]})
        self.addCleanup(world.close)
        policy = world.set_policy(test_providers.BORDERS[3], [test_providers.NO_STAGING, test_providers.ALL])
        world.make_certificate("shop", "shop-2")
        sibling = world.bridge("shop-2", "shop", free_port(), [world.nodes["shop0"].url], ["{name: hub, federation: hub, accept: true}"],
                               link_port=free_port(), policies=[policy], token_file=world.path("token"))
        sibling.programs = os.environ["RELEASED_PROGRAMS"]
        sibling.start()
        await_that("doctor names the sibling", lambda: "cannot be enforced by shop-2" in world.say("shop", "doctor"))

    def test_calls_pass_a_released_bridge_and_doctor_warns_of_a_rule_on_tags(self):
        for released, border in (("eu-1", 2), ("eu-1", 3), ("hub-1", 3), ("shop-1", 3)):
            with self.subTest(released=released, border=border):
                self.check(released, test_providers.BORDERS[border])

    def check(self, released, border):
        world = self.world = with_released(test_providers.Supply, released)({"eu0": [{"name": "f"}], "eu1": [{"name": "f", "tags": ["new"]}]})
        self.addCleanup(world.close)
        self.assertNotIn("cannot be enforced", world.say(border[0], "doctor"))
        world.set_policy(border, [test_providers.NO_STAGING, test_providers.ALL])
        await_that("both providers serve", lambda: world.tally("f", 10) == {"eu0": 5, "eu1": 5})
        self.assertIn("cannot be enforced", world.say(border[0], "doctor"))
        self.assertEqual("older than 0.8.0" in world.say(border[0], "explain", "f"), released != "shop-1")


class CallerTest(unittest.TestCase):
    def test_released_partners_and_hubs_are_named_and_a_released_sibling_fails_doctor(self):
        world = self.world = with_released(test_caller.Supplier, "hub-1", "cog-1")()
        self.addCleanup(world.close)
        self.assertEqual([world.nodes[site].call("f.who", 1)[0] for site in test_caller.CALLERS], [*test_caller.CALLERS.values()])
        if released_is_before(0, 8):
            world.make_certificate("supplier", "supplier-2")
            sibling = world.bridge("supplier-2", "supplier", free_port(), [world.nodes["supplier"].url], link_port=free_port(),
                                   links=[f"{{name: {far}, federation: {far}, accept: true}}" for far in ("acme", "hub")],
                                   policies=[world.path("supplier-out.yaml")])
            sibling.programs = os.environ["RELEASED_PROGRAMS"]
            sibling.start()
            await_that("doctor names the sibling", lambda: "supplier-2 exports with version" in world.ctl("doctor", "--config", world.bridges["supplier"].config_file).stdout)


class CallsInTransitTest(test_blocks.TwoRoutesCase):
    def test_a_released_hub_balances_calls_and_obeys_a_block(self):
        self.hub.stop()
        self.hub.programs = os.environ["RELEASED_PROGRAMS"]
        self.hub.start()
        await_that("a call passes the released hub", lambda: self.us.shell("mpregctl call far.math.add 1 2 || true") == "3\n")
        self.await_spread()
        self.assertEqual(self.us.json("link disable zz --all --force")["open_in_transit"], [])
        self.assert_zz_is_avoided()


class SiblingsTest(unittest.TestCase):
    def test_a_silence_begins_on_one_version_and_ends_on_the_other(self):
        world = self.world = MixedSiblings()
        self.addCleanup(world.close)
        for first, second in itertools.permutations((world.one, world.two)):
            self.assertEqual(world.run(first, "silence", "--for", "1h", "--function", "math.add").returncode, 0)
            silence, = second.get_json("/v1/silences")["silences"]
            self.assertEqual(world.run(second, "silence", "--end", silence["id"]).returncode, 0)
            self.assertEqual(first.get_json("/v1/silences")["silences"], [])

    def test_a_silence_of_topics_silences_nothing_else_on_a_sibling(self):
        world = self.world = MixedSiblings()
        self.addCleanup(world.close)
        for bridge in (world.one, world.two):
            world.run(bridge, "silence", "--for", "1h", "--topic", "#")
        self.assertEqual({one["kind"] for bridge in (world.one, world.two) for one in bridge.get_json("/v1/silences")["silences"]}, {"topic"})

    def test_mpregctl_names_a_bridge_that_is_too_old_for_an_option(self):
        world = self.world = MixedSiblings()
        self.addCleanup(world.close)
        recent, released = sorted((world.one, world.two), key=lambda bridge: bridge.programs is not None)
        for bridge, command in ((released, "policy show --rules"), (released, "usage --until 1d"), (recent, "usage --until 1d --all")):
            done = world.ctl("--config", bridge.config_file, *command.split())
            self.assertEqual(f"needs a bridge of 0.7.0 or later, and {released.name} has" in done.stderr, released_is_before(0, 7), done.stderr)
        self.assertEqual(world.ctl("--config", released.config_file, "report", world.path("report.zip")).returncode, 0)

    def check_kept_stream_moves(self, *released):
        world = self.world = with_released(StoringWorld, *released)(pairs=2, servers=False, rules=test_keep.RULES, more="leave_time: 0s\n")
        self.addCleanup(world.close)

        def backlogs():
            return [topics(near)["streams"]["backlogs"][0] for near, _ in world.pairs]
        await_that("the partner consents", lambda: all(backlog["state"] != "no_consent" for backlog in backlogs()))
        with pubsub.Subscriber(world.eu[0], "orders.new") as subscriber:
            pubsub.flood(world.us[0], "orders.new", range(COUNT))
            subscriber.await_count(COUNT)
            await_that("both siblings let go of them", lambda: not any(backlog["waiting"] for backlog in backlogs()))
            for bridge in world.carrying_pair():
                self.assertEqual(bridge.stop(), 0)
            pubsub.flood(world.us[0], "orders.new", range(COUNT, 2 * COUNT))
            subscriber.await_payload(2 * COUNT - 1)
            self.assertEqual(subscriber.payloads(), list(range(2 * COUNT)))

    def test_a_kept_stream_moves_to_the_siblings_of_the_other_version(self):
        for released in (("us-1", "eu-2"), ("us-2", "eu-1")):
            with self.subTest(released):
                self.check_kept_stream_moves(*released)


class FrontEndTest(PeerCase):
    def test_a_release_without_front_ends_refuses_their_invitation(self):
        if not released_is_before(0, 7):
            self.skipTest("0.7.0 has front ends")
        us, eu = self.side("us", starts=False), self.side("eu", starts=False)
        invitation = self.send(us, "invite", "eu", "--address", "wss://gateway.example/us-1")
        done = subprocess.run([program("mpregctl", os.environ["RELEASED_PROGRAMS"]), "peer", "accept", invitation["file"], "--config", eu.config_file],
                              capture_output=True, text=True, timeout=PATIENCE_SECONDS, check=False)
        self.assertEqual(done.returncode, 1)
        self.assertIn("addresses, each as HOST:PORT", done.stderr)
        self.assertEqual(self.states(eu), {})

    def test_a_released_bridge_dials_a_port_that_also_speaks_http(self):
        self.hub(self.link("eu", wss_accept=True))
        eu = self.partner("eu-1", starts=False)
        eu.programs = os.environ["RELEASED_PROGRAMS"]
        eu.start().await_link("us")


class BalancerTest(test_balancer.BalancerCase):
    def setUp(self):
        if released_is_before(0, 7):
            self.skipTest("front ends came with 0.7.0")
        super().setUp()

    def test_a_later_bridge_of_a_released_partner_is_found(self):
        node = self.node()
        first, second = self.listener(starts=False, **self.member_of(node)), self.second_listener(starts=False, **self.member_of(node))
        first.programs = second.programs = os.environ["RELEASED_PROGRAMS"]
        first.start()
        self.round_robin()
        eu = self.dialer(connect=self.url("any"), max_bridges=4)
        self.await_bridges(eu, "us-1")
        self.await_rounds(eu)
        second.start()
        self.await_bridges(eu, "us-1", "us-2")
