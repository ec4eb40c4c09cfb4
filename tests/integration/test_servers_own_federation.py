# SPDX-License-Identifier: Apache-2.0
"""What the README and docs/tasks/migration.md say of MPREG 0.3's own federation, beside what bridges do. It needs real servers."""
import unittest

import dialects
import mpreg
from case import SharedTest
from dialect_world import Partners, accept, configure, start
from servers import Server
from world import World, await_that, free_port

FUNCTIONS = ("orders.get", "vault.open")
# Only eu may own or see the namespace `vault`.
NAMESPACE_RULE = {"discovery_policy_enabled": True, "discovery_policy_rules": [{"namespace": "vault", "owners": ["eu"], "visibility": ["eu"]}]}
needs_real_servers = unittest.skipUnless(dialects.VERSION == "0.3" and dialects.checkout(), "needs real servers of MPREG 0.3")


@needs_real_servers
class OwnFederationTest(unittest.TestCase):
    """eu and us trust each other by explicit bridging. eu wants to share orders.get alone."""

    def setUp(self):
        self.world = World()
        self.addCleanup(self.world.close)

    def federate(self, **keys_of_eu):
        self.eu = start(configure(Server(self.world, "eu", "eu", FUNCTIONS), trusts="us", **keys_of_eu))
        self.us = start(configure(Server(self.world, "us", "us", ["orders.get", "hr.salary"], [self.eu.url]), trusts="eu"))
        self.eu.await_offers(self.us, "orders.get")

    def assert_us_opens_the_vault(self):
        self.us.await_offers(self.eu, "vault.open")
        self.assertEqual(self.us.call("vault.open"), "eu")
        self.assertEqual(self.world.executed(self.eu), ["vault.open"])

    def test_the_owners_allow_list_only_limits_what_the_owner_can_call(self):
        self.federate(allows=["orders.get"])
        self.assertEqual(self.eu.call("hr.salary")["code"], 1001)
        self.assert_us_opens_the_vault()

    def test_the_owners_namespace_rule_does_not_stop_a_neighbours_call(self):
        self.federate(settings=NAMESPACE_RULE)
        self.assert_us_opens_the_vault()
        verdicts = [viewer.call("namespace_status", {"namespace": "vault"}, target_cluster="eu")["allowed"] for viewer in (self.eu, self.us)]
        self.assertEqual(verdicts, [True, False])

    def test_target_cluster_chooses_the_neighbour(self):
        self.federate()
        self.us.await_offers(self.eu, "orders.get")
        self.assertEqual([self.us.call("orders.get"), self.us.call("orders.get", target_cluster="eu")], ["us", "eu"])

    def test_an_isolated_server_drops_what_a_member_offers_in_another_clusters_name(self):
        """So a bridge cannot make target_cluster work by advertising its imports as the partner's."""
        server = start(Server(self.world, "us", "us", []))
        member = mpreg.FakeServer("us", free_port(), {"orders.get": ((), lambda: "member")})
        self.addCleanup(member.close)
        member.dial(server.url)
        connection = member.await_that("its connection", lambda: member.dialed.get(server.url))
        for cluster_id in "us", "eu":
            connection.send(mpreg.gossip(member.url, cluster_id, nodes=[mpreg.describe_node(member.url, "eu")],
                                         functions=[mpreg.endpoint("orders.get", member.url, "eu")]))
        connection.send(mpreg.gossip(member.url, "us", functions=[mpreg.endpoint("orders.last", member.url, "us")]))
        server.await_offers(member, "orders.last")
        self.assertEqual([item["cluster_id"] for item in server.call("rpc_list", {"function_name": "orders.get"})["items"]], ["us"])
        self.assertEqual(server.call("orders.get", target_cluster="eu")["code"], 1005)


@needs_real_servers
class BridgesTest(SharedTest):
    """The same owner behind a bridge. The neighbour's policy takes all that it can get, and adds the resource of the migration page."""

    @classmethod
    def make_world(cls):
        return Partners({"sup": ("0.3", FUNCTIONS), "shop": ("0.3", ["orders.get"])}, [accept("orders.get")],
                        [{**accept("**"), "set": {"resources": {"add": "sup"}}}])

    def setUp(self):
        self.world.await_imports("orders.get")

    def test_the_owners_policy_keeps_a_function_private(self):
        ways = ({}, {"target_cluster": "sup"}, {"locs": ["sup"]})
        self.assertEqual([self.world.shop.call("vault.open", **way)["code"] for way in ways], [1001, 1005, 1001])
        self.assertNotIn("vault.open", self.world.executed(self.world.sup))

    def test_a_resource_takes_the_place_of_target_cluster(self):
        shop = self.world.shop
        self.assertEqual(shop.call("orders.get", target_cluster="sup")["code"], 1005)
        self.assertEqual(shop.call("orders.get", locs=["sup"]), "sup")
        await_that("other calls stay local", lambda: shop.call("orders.get") == "shop", 60)
