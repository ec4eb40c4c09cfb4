# SPDX-License-Identifier: Apache-2.0
"""A bridge as a member among MPREG servers with unusual content. Stand-ins, or real servers if REFERENCE is set."""
import contextlib
import time

import mpreg
import ws
from case import SharedTest
from servers import Server, ServerFederations
from world import await_that, free_port

ARTICLE = "article" * 9  # with it, 1,100 patterns take over 64 KiB
RULES = """\
export:
  rules: [{id: jobs, match: {function: "job.{op}"}, set: {function: "OWN.{op}"}, action: accept}]
import:
  rules: [{id: all, action: accept}]
topics:
  export:
    rules: [{id: prices, match: {topic: "price.*"}, action: accept}]
  import:
    rules: [{id: prices, match: {topic: "price.*"}, action: accept}]
"""


class UnusualServers(ServerFederations):
    def _describe(self):
        self.make_authority()
        self.us = Server(self, "us", "us", [])
        self.fronted = Server(self, "fronted", "us", [], [self.us.url], advertised_urls=["wss://127.0.0.1:1"])
        self.eu = Server(self, "eu", "eu", ["propose", "job.where", "job.dated@1.0.2026122618", "private.job@1.0.12345678901234567890"])
        self.us_bridge, self.eu_bridge = self.bridge_pair(1, [self.us], [self.eu], RULES)

    def await_whole(self):
        self.us.await_offers(self.us_bridge, "eu.where")


class ManyPatternsTest(SharedTest):
    """It has its own world, since real servers stay busy with so large a subscription."""

    make_world = UnusualServers

    def test_many_patterns_behind_a_front_end_receive_publications(self):
        world = self.world
        with contextlib.closing(ws.connect(world.fronted.url)) as subscriber, contextlib.closing(ws.connect(world.eu.url)) as publisher:
            subscriber.send({"role": "pubsub-subscribe", "u": "s", "subscription": {
                "subscription_id": "long" * 200, "subscriber": "test", "created_at": time.time(),
                "patterns": [{"pattern": f"price.{ARTICLE}-{number}"} for number in range(1100)]}})
            numbers = iter(range(1099, 0, -1))

            def arrives():
                """A new topic each time, since servers cache routes. The timestamp is in milliseconds, as JavaScript has it."""
                publisher.send({"role": "pubsub-publish", "u": "p", "message": {
                    "topic": f"price.{ARTICLE}-{next(numbers)}", "payload": 7, "timestamp": time.time() * 1000,
                    "message_id": mpreg.unique(), "publisher": "test"}})
                with contextlib.suppress(ws.Silent):
                    return subscriber.receive(0.2).get("message")
            self.assertEqual(await_that("a publication", arrives)["payload"], 7)


class UnusualServersTest(SharedTest):
    make_world = UnusualServers

    def doctor(self, bridge):
        return self.world.ctl("doctor", "--config", bridge.config_file).stdout

    def test_an_unreadable_function_costs_only_itself_and_is_named(self):
        world = self.world
        self.assertEqual(world.us.call("eu.where"), "eu")
        shown = world.ctl_ok("--admin", world.eu_bridge.admin_url, "functions")
        self.assertRegex(shown, rf"SKIPPED .*\nprivate.job +1.0.12345678901234567890 +{world.eu.url} +version +bad_value")
        self.assertIn("cannot read: 1, such as private.job", self.doctor(world.eu_bridge))
        self.assertEqual(world.eu_bridge.facts("peer.down"), [])

    def test_a_version_with_a_date_crosses(self):
        self.world.us.await_offers(self.world.us_bridge, "eu.dated")
        listed = [item["identity"] for item in self.world.us.call("rpc_list", {"function_name": "eu.dated"})["items"]]
        self.assertIn({"name": "eu.dated", "function_id": "eu.dated", "version": "1.0.2026122618"}, listed)

    def test_functions_says_what_a_function_loses(self):
        bridge, url = self.world.eu_bridge, f"ws://127.0.0.1:{free_port()}"
        entries = [mpreg.endpoint(name, url, "eu", (), "1.0.0") for name in ("job.billed", "job.wordy")]
        entries[0]["rpc_spec"] = {"identity": entries[0]["identity"], "namespace": "billing"}
        entries[1]["rpc_spec"] = {"identity": entries[1]["identity"], "parameters": [5]}
        with contextlib.closing(ws.connect(bridge.url)) as member:
            member.send(mpreg.status(url, "eu"))
            member.send(mpreg.gossip(url, "eu", functions=entries))
            self.world.us.await_offers(self.world.us_bridge, "eu.billed", "eu.wordy")
            for side in bridge, self.world.us_bridge:
                shown = self.world.ctl_ok("--admin", side.admin_url, "functions")
                self.assertRegex(shown, r"eu.billed .*its own namespace is replaced")
                self.assertRegex(shown, r"eu.wordy .*crosses without summary")
            member.send(mpreg.goodbye(url, "eu"))

    def test_the_bridge_is_in_no_cluster_map_and_counts_in_no_vote(self):
        world = self.world
        self.assertEqual({node["node_id"] for node in world.eu.call("cluster_map")["nodes"]}, {world.eu.url})
        await_that("the server has dialed the bridge", lambda: world.eu.call("propose") == 1)
        self.assertEqual(world.us.call("eu.where"), "eu")

    def test_doctor_names_the_restart_of_a_clusters_only_server(self):
        world = self.world
        self.assertRegex(self.doctor(world.eu_bridge), f"the bridge reaches one MPREG server: .* {world.eu_bridge.url} in its peers")
        await_that("the bridge of two servers has no such finding", lambda: "one MPREG server" not in self.doctor(world.us_bridge))

    def test_a_server_of_another_cluster_is_told_to_forget_the_bridge(self):
        bridge = self.world.us_bridge
        with contextlib.closing(ws.connect(bridge.url)) as foreign:
            foreign.send(mpreg.status(f"ws://127.0.0.1:{free_port()}", "ap", metrics={"route_metrics": {}}))
            self.assertEqual(foreign.receive(10)["payload"]["payload"]["node_removals"], [{"cluster_id": "us", "node_id": bridge.url}])
            self.assertEqual(foreign.receive(10)["error"]["code"], 1003)
