# SPDX-License-Identifier: Apache-2.0
"""Service records cross a link between MPREG servers, real ones if REFERENCE is set, and between nodes."""
import unittest

import pubsub
from case import SharedTest
from topic_world import RULES, TopicWorld
from world import await_that


def imported(member, name):
    return [record for record in pubsub.list_services(member, name=name) if "mpreg-bridge:origin=us" in record["tags"]]


def await_targets(member, name, *targets):
    await_that(f"{member.name} has {name} with the targets {targets}",
               lambda: sorted(target for record in imported(member, name) for target in record["targets"]) == sorted(targets))


def results(bridge, direction):
    return {entry["service"]: entry["result"] for entry in bridge.get_json("/v1/services")["services"] if entry["direction"] == direction}


class Records:
    """The tests, for both kinds of cluster."""

    def test_a_record_crosses_renamed_and_goes_with_its_provider(self):
        us, eu = self.world.us, self.world.eu
        details = {"priority": 1, "weight": 5, "capabilities": ["sql"], "metadata": {"tier": "gold"}}
        pubsub.register_service(us[0], "db", "shop", tags=["a", "mpreg-bridge:stale"], **details)
        for member in eu:
            await_targets(member, "us-db", "192.0.2.7")
        expected = {**details, "namespace": "shop", "port": 5432, "protocol": "tcp", "tags": ["a", "mpreg-bridge:origin=us"],
                    "node_id": self.world.pairs[0][1].url, "cluster_id": "eu"}
        record = imported(eu[0], "us-db")[0]
        self.assertEqual({key: record[key] for key in expected}, expected)
        pubsub.unregister_service(us[0], "db", "shop")
        await_targets(eu[0], "us-db")

    def test_providers_of_one_service_become_one_record(self):
        for number, member in enumerate(self.world.us):
            pubsub.register_service(member, "web", "shop", targets=[f"192.0.2.{number}", "web.internal"])
        await_targets(self.world.eu[0], "us-web", "192.0.2.0", "192.0.2.1", "web.internal")
        pubsub.unregister_service(self.world.us[0], "web", "shop")
        await_targets(self.world.eu[0], "us-web", "192.0.2.1", "web.internal")

    def test_a_standby_is_advertised_only_when_the_primary_has_gone(self):
        us, eu = self.world.us, self.world.eu[0]
        pubsub.register_service(us[1], "pg", "shop", targets=["192.0.2.71"], priority=10)
        await_targets(eu, "us-pg", "192.0.2.71")
        pubsub.register_service(us[0], "pg", "shop", targets=["192.0.2.70"], priority=0)
        await_targets(eu, "us-pg", "192.0.2.70")
        entries = self.world.pairs[0][1].get_json("/v1/services")["services"]
        self.assertEqual([entry["result"] for entry in entries if entry["service"] == "pg.shop"], ["standby", "passed"])
        self.assertEqual(imported(eu, "us-pg")[0]["priority"], 0)
        pubsub.unregister_service(us[0], "pg", "shop")
        await_targets(eu, "us-pg", "192.0.2.71")

    def test_denied_invalid_and_imported_records_stay_in(self):
        near, far = self.world.pairs[0]
        pubsub.register_service(self.world.us[0], "payroll", "office")
        pubsub.register_service(self.world.us[0], "heavy", "shop", weight=70000)
        pubsub.register_service(self.world.us[0], "last", "shop")
        await_targets(self.world.eu[0], "us-last", "192.0.2.7")
        self.assertEqual([results(near, "export")[name] for name in ("payroll.office", "heavy.shop")], ["denied", "invalid"])
        self.assertFalse({"payroll.office", "heavy.shop"} & set(results(far, "import")))
        self.assertNotIn("us-last.shop", results(far, "export"))

    def test_an_import_does_not_share_a_local_short_name_unless_its_rule_merges(self):
        us, eu = self.world.us[0], self.world.eu[0]
        for name in ("cache", "pool"):
            pubsub.register_service(us, name, "shop")
            await_targets(eu, name, "192.0.2.7")
        for name in ("pool", "cache"):
            pubsub.register_service(eu, name, "local", targets=["198.51.100.1"])
        await_targets(eu, "cache")
        seen = results(self.world.pairs[0][1], "import")
        self.assertEqual((seen["cache.shop"], seen["pool.shop"], len(imported(eu, "pool"))), ("local_name", "passed", 1))
        pubsub.unregister_service(eu, "cache", "local")
        await_targets(eu, "cache", "192.0.2.7")


class ServerServicesTest(Records, SharedTest):
    @classmethod
    def make_world(cls):
        return TopicWorld(members=2)


class NodeServicesTest(Records, SharedTest):
    @classmethod
    def make_world(cls):
        return TopicWorld(members=2, servers=False)


class ServiceLifeTest(unittest.TestCase):
    def begin(self, count=1, **shape):
        world = self.world = TopicWorld(**shape)
        self.addCleanup(world.close)
        for number in range(count):
            pubsub.register_service(world.us[0], f"s{number}", "shop")
        self.await_count(count)
        return world.pairs[0]

    def await_count(self, count):
        await_that(f"eu has {count} records", lambda: len(pubsub.list_services(self.world.eu[0])) == count)

    def test_a_new_bridge_asks_the_servers_for_all_pages(self):
        near, _ = self.begin(230, more="resume_window: 0s\n")
        near.kill()
        self.await_count(0)
        near.start()
        self.await_count(230)

    def test_records_go_with_a_disabled_link_and_with_their_rule(self):
        near, far = self.begin()
        for verb, count in (("disable", 0), ("enable", 1)):
            self.world.ctl_ok("--admin", near.admin_url, "--token-file", self.world.token_file, "link", verb, "eu")
            self.await_count(count)
        for bridge in (near, far):
            for rules, count in ((RULES[:RULES.index("services:")], 0), (RULES, 1)):
                self.world.write_policies(rules)
                self.world.reload(bridge)
                self.await_count(count)

    def test_a_bridge_that_stops_for_good_takes_all_its_records_back(self):
        _, far = self.begin(230, more="restart_grace: 0s\nleave_time: 0s\n")
        self.assertEqual(far.stop(), 0)
        self.await_count(0)

    def test_a_bridge_without_functions_leaves_its_records_for_a_restart(self):
        _, far = self.begin(rules=RULES[RULES.index("topics:"):])
        self.assertEqual(far.stop(), 0)
        self.assertEqual(len(pubsub.list_services(self.world.eu[0])), 1)

    def begin_with_siblings(self, more):
        """Each importing bridge advertises its copy of one record."""
        world = self.world = TopicWorld(pairs=2, more=more)
        self.addCleanup(world.close)
        pubsub.register_service(world.us[0], "s0", "shop")
        self.await_count(2)
        return world.pairs

    def providers(self):
        return [record["node_id"] for record in pubsub.list_services(self.world.eu[0])]

    def test_a_stopping_bridge_leaves_its_records_to_a_sibling(self):
        (_, stopping), (_, staying) = self.begin_with_siblings("leave_time: 0s\nrestart_grace: 1m\n")
        self.assertEqual(stopping.stop(), 0)
        await_that("only the sibling has the record", lambda: self.providers() == [staying.url])

    def test_a_bridge_without_a_link_has_its_records_only_while_no_sibling_has_a_link(self):
        (first_near, first), (second_near, second) = self.begin_with_siblings("resume_window: 5m\n")
        first_near.kill()
        await_that("only the linked bridge has the record", lambda: self.providers() == [second.url])
        second_near.kill()
        await_that("both bridges have the record", lambda: sorted(self.providers()) == sorted([first.url, second.url]))

    def test_a_restarted_bridge_withdraws_the_records_that_it_no_longer_imports(self):
        """It is killed, so the records would stay for 2 minutes. 230 are more than a page of a listing."""
        for servers in (True, False):
            with self.subTest(servers=servers):
                _, far = self.begin(230, servers=servers)
                far.kill()
                self.world.write_policies(RULES[:RULES.index("services:")])
                far.start()
                self.await_count(0)

    def test_a_restarted_bridge_withdraws_the_record_of_each_weight(self):
        _, far = self.begin(members=2)
        pubsub.register_service(self.world.us[1], "s0", "shop", weight=10, targets=["192.0.2.8"])
        self.await_count(2)
        far.kill()
        self.world.write_policies(RULES[:RULES.index("services:")])
        far.start()
        self.await_count(0)

    def test_a_record_that_was_unregistered_during_a_restart_goes_and_the_others_stay(self):
        _, far = self.begin(2)
        far.kill()
        pubsub.unregister_service(self.world.us[0], "s0", "shop")
        far.start()
        self.await_count(1)
        self.assertEqual(len(imported(self.world.eu[0], "us-s1")), 1)
