# SPDX-License-Identifier: Apache-2.0
"""mixed_features.py - transit, `keep`, `cache`, silences, `share` and workers, between today's programs and released ones."""
import itertools
import os
import unittest
from unittest import mock

import pubsub
import test_balancer
import test_blocks
import test_cache
import test_caller
import test_hub_topics
import test_keep
import test_providers
import test_share_siblings
import test_worker_pools
from hub_world import HubWorld, without_probes
from peering import PeerCase
from test_share_siblings import POLICY, exported, still_shared
from topic_world import StoringWorld, topics
from two_versions import MixedSiblings, use_released_programs
from world import await_that

COUNT = 50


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

    def test_kept_publications_wait_at_a_hub_of_the_other_version_through_its_restart(self):
        for released in (("hb-1",), ("us-1", "eu-1")):
            test = test_hub_topics.KeepingHubTest()
            self.addCleanup(test.doCleanups)
            with self.subTest(released), mock.patch("test_hub_topics.HubWorld", with_released(HubWorld, *released)):
                test.test_a_hub_keeps_publications_for_a_spoke_that_is_away_through_its_own_restart()


class ProvidersTest(unittest.TestCase):
    def test_a_rule_on_tags_tells_providers_apart_through_a_released_bridge(self):
        for released, border in (("eu-1", 2), ("eu-1", 3), ("hub-1", 3), ("shop-1", 3)):
            with self.subTest(released=released, border=border):
                self.check(released, test_providers.BORDERS[border])

    def check(self, released, border):
        world = self.world = with_released(test_providers.Supply, released)({"eu0": [{"name": "f"}], "eu1": [{"name": "f", "tags": ["staging"]}]})
        self.addCleanup(world.close)
        await_that("both providers serve", lambda: world.tally("f", 10).keys() == {"eu0", "eu1"})
        world.set_policy(border, [test_providers.NO_STAGING, test_providers.ALL])
        await_that("only the accepted provider serves", lambda: world.tally("f", 10) == {"eu0": 10})


class CallerTest(unittest.TestCase):
    def test_released_partners_and_hubs_are_named(self):
        world = self.world = with_released(test_caller.Supplier, "hub-1", "cog-1")()
        self.addCleanup(world.close)
        self.assertEqual([world.nodes[site].call("f.who", 1)[0] for site in test_caller.CALLERS], [*test_caller.CALLERS.values()])


class CallsInTransitTest(test_blocks.TwoRoutesCase):
    def test_a_released_hub_balances_calls_and_obeys_a_block(self):
        self.hub.stop()
        self.hub.programs = os.environ["RELEASED_PROGRAMS"]
        self.hub.start()
        await_that("a call passes the released hub", lambda: self.us.shell("mpregctl call far.math.add 1 2 || true") == "3\n")
        self.await_spread()
        self.make_hub_announce_aa()
        self.assertEqual(self.us.json("link disable zz --all --force")["open_in_transit"], [])
        self.assert_zz_is_avoided()

    def make_hub_announce_aa(self):
        def announces_aa():
            return self.us.get_json("/v1/paths")["paths"] == [["aa", "hb"]]

        # Among equal routes the released hub announces only the one that it has exported first.
        if not announces_aa():
            self.hub.ctl("link disable zz")
            await_that("only aa is left", announces_aa)
            self.hub.ctl("link enable zz")
            self.await_spread()
        await_that("the hub announces aa", announces_aa)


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

    def test_mpregctl_reads_rules_usage_and_stability_of_a_released_sibling(self):
        world = self.world = MixedSiblings()
        self.addCleanup(world.close)
        for bridge in (world.one, world.two):
            for command in ("policy show --rules", "usage --until 1d --all", "links --stability", f"report {world.path(bridge.name)}.zip"):
                done = world.ctl("--config", bridge.config_file, *command.split())
                self.assertEqual(done.returncode, 0, f"{command}: {done.stderr}")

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
    def test_a_released_bridge_dials_a_port_that_also_speaks_http(self):
        self.hub(self.link("eu", wss_accept=True))
        eu = self.partner("eu-1", starts=False)
        eu.programs = os.environ["RELEASED_PROGRAMS"]
        eu.start().await_link("us")


class BalancerTest(test_balancer.BalancerCase):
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


class ShareTest(test_share_siblings.SiblingsCase):
    def test_share_and_unshare_reach_a_released_sibling(self):
        us, (sibling,) = self.us, self.add_siblings("us-2", programs=os.environ["RELEASED_PROGRAMS"])
        self.assertIn("    mpregctl unshare eu --yes --export 'math.*'\n", us.ctl("unshare eu --export 'math.*' --yes", 2))
        await_that("today's bridge reports the difference", lambda: still_shared(us))
        for verb, names in (("unshare", set()), ("share", {"math.add"})):
            us.ctl(f"{verb} eu --export 'math.*' --yes --all")
            self.assertEqual((exported(sibling), sibling.read(POLICY)), (names, us.read(POLICY)))

    def test_a_released_sibling_that_has_missed_an_unshare_differs(self):
        us, (sibling,) = self.us, self.add_siblings("us-2", programs=os.environ["RELEASED_PROGRAMS"])
        sibling.kill()
        us.get_json("/v1/siblings?fresh=1")
        us.ctl("unshare eu --export math.add --yes", 2)
        sibling.start()
        await_that("today's bridge reports it", lambda: us.get_json("/v1/siblings?fresh=1")["differences"])

    def test_each_mpregctl_undoes_the_edits_of_the_other(self):
        us, released = self.us, os.environ["RELEASED_PROGRAMS"]
        for pattern in ("math.add", "'math.*'"):
            for stopping, resuming in ((released, None), (None, released)):
                us.programs = stopping
                us.ctl(f"unshare eu --export {pattern} {'--yes' if stopping else '--files-only'}")
                us.ctl("reload")
                self.assertEqual(exported(us), set())
                us.programs = resuming
                us.ctl(f"share eu --export {pattern}")
                self.assertEqual(exported(us), {"math.add"})


class NodeTest(test_worker_pools.PoolCase):
    def test_mpregctl_shows_and_replaces_the_workers_of_a_released_node(self):
        self.node.programs = os.environ["RELEASED_PROGRAMS"]
        self.start()
        before = self.workers("pid")
        self.assertIn("WORKER", self.ctl(0, "status"))
        self.ctl(0, "doctor")
        self.ctl(0, "reload", "--workers")
        await_that("the worker is another one", lambda: not set(before) & set(self.workers("pid")))
