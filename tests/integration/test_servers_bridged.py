# SPDX-License-Identifier: Apache-2.0
"""Bridges between clusters of MPREG servers. The same tests run with stand-ins, and with real servers if REFERENCE is set."""
import contextlib
from concurrent.futures import ThreadPoolExecutor

import mpreg
import ws
from case import SharedTest
from servers import Server, ServerFederations
from world import await_that, free_port

RULES = """\
export:
  rules:
    - {id: jobs, match: {function: "job.{op}"}, set: {function: "OWN.{op}"}, action: accept}
    - {id: same-name, match: {function: [model, report, twin]}, action: accept}
import:
  rules:
    - {id: by-federation, match: {function: report}, set: {resources: {add: FAR}}, action: accept}
    - {id: rest, match: {function: ["FAR.*", model, twin]}, action: accept}
"""
JOBS = ("where", "same", "fail", "relay", "gate")
LONG_VERSION = "private.job@1.0.2026122618"
FRONT_END = "wss://127.0.0.1:1"


class OneServer(ServerFederations):
    def _describe(self):
        self.server = Server(self, "server", "us", ["job.gate", "job.where", "shared", LONG_VERSION], advertised_urls=[FRONT_END])

    def await_whole(self):
        self.server.await_offers(self.server, "shared")


class HabitsTest(SharedTest):
    """What makes a stand-in one."""

    make_world = OneServer

    def add_peer(self, name):
        """It reports one client, fewer than the server has during a call."""
        peer = mpreg.FakeServer("us", free_port(), {name: ((), lambda: "peer")})
        self.addCleanup(peer.close)
        peer.dial(self.world.server.url)
        self.world.server.await_offers(peer, name)
        return peer

    def test_a_connection_is_served_serially(self):
        server = self.world.server
        with mpreg.Client(server.url) as client:
            order = [client.begin_call("job.gate", self.world.path("gate")), client.begin_call("job.where", "behind")]
            await_that("the first runs", lambda: "job.gate" in self.world.executed(server))
            self.assertEqual(server.call("job.where", "beside"), "server")
            self.assertNotIn(("job.where", ["behind"]), self.world.executed_calls(server))
            self.world.open_gate("gate")
            self.assertEqual([client.next_answer()["u"] for _ in order], order)

    def test_a_version_has_parts_of_any_size(self):
        items = self.world.server.call("rpc_list", {"function_name": "private.job"})["items"]
        self.assertIn("1.0.2026122618", [item["identity"]["version"] for item in items])

    def test_a_url_for_clients_is_an_internal_endpoint_too(self):
        server = self.world.server
        own, = (node for node in server.call("cluster_map")["nodes"] if node["node_id"] == server.url)
        self.assertIn(("internal", "wss"), [(each["connection_type"], each["protocol"]) for each in own["transport_endpoints"]])

    def test_not_found_is_cached(self):
        self.assertEqual(self.world.server.call("late")["code"], 1001)
        self.add_peer("late")
        self.assertEqual(self.world.server.call("late")["code"], 1001)

    def test_a_peer_with_fewer_clients_takes_the_calls_of_a_local_function(self):
        self.add_peer("shared")
        self.assertEqual({self.world.server.call("shared") for _ in range(5)}, {"peer"})

    def test_a_route_is_cached(self):
        self.assertEqual(self.world.server.call("job.where"), "server")
        self.add_peer("job.where")
        self.assertEqual(self.world.server.call("job.where"), "server")

    def test_the_catalog_of_all_nodes_comes_in_one_message(self):
        self.add_peer("of.peer")

        def has_all(message):
            functions = message.get("payload", {}).get("payload", {}).get("functions", [])
            return {"job.gate", "shared", "of.peer"} <= {entry["identity"]["name"] for entry in functions}
        with contextlib.closing(ws.connect(self.world.server.url)) as connection:
            connection.send(mpreg.status(f"ws://127.0.0.1:{free_port()}", "us"))
            self.assertEqual(connection.receive_until(has_all)["payload"]["ttl"], 0)


class BridgedServers(ServerFederations):
    def _describe(self):
        self.make_authority()
        functions = [*(f"job.{job}" for job in JOBS), "report", "twin"]
        self.us = Server(self, "us", "us", [*functions, "model data-us"])
        self.eu = Server(self, "eu", "eu", [*functions, "model data-eu", "job.replicated", "job.failback", "payroll"])
        self.replica = Server(self, "replica", "eu", ["job.replicated", "job.elsewhere"], [self.eu.url])
        self.us_bridge, self.eu_bridge = self.bridge_pair(1, [self.us], [self.eu, self.replica], RULES)

    def await_whole(self):
        self.us.await_offers(self.us_bridge, *(f"eu.{job}" for job in (*JOBS, "replicated", "elsewhere", "failback")))
        self.eu.await_offers(self.eu_bridge, *(f"us.{job}" for job in JOBS))
        self.eu_bridge.await_connected([self.eu, self.replica])


class BridgedServersTest(SharedTest):
    make_world = BridgedServers

    def test_trace_shows_the_bridges_although_a_server_drops_traceparent(self):
        shown = self.world.ctl_ok("--admin", self.world.us_bridge.admin_url, "trace", "--url", self.world.us.url, "eu.same", "7")
        self.assertRegex(shown, r"(?s)^7\neu.same: ok in .*\nus-1 +rest .*\neu-1 +jobs ")

    @contextlib.contextmanager
    def running(self, count):
        """So many calls from us run in eu at once. Afterwards each is answered, and has run once."""
        world, gate = self.world, self.world.path(self.id())

        def started():
            return world.executed_calls(world.eu).count(("job.gate", [gate]))
        with ThreadPoolExecutor(count) as threads:
            calls = [threads.submit(world.us.call, "eu.gate", gate) for _ in range(count)]
            try:
                await_that(f"{count} calls run", lambda: started() == count, 20)
                yield
            finally:
                world.open_gate(self.id())
        self.assertEqual(([call.result() for call in calls], started()), (["eu"] * count, count))

    def test_renamed_functions_are_called_both_ways(self):
        self.assertEqual((self.world.us.call("eu.where"), self.world.eu.call("us.where")), ("eu", "us"))

    def test_a_function_that_is_not_exported_is_not_found(self):
        self.assertEqual(self.world.us.call("payroll")["code"], 1001)

    def test_an_error_names_the_function_as_it_was_called(self):
        self.assertEqual(self.world.us.call("eu.fail", "no stock"), {"error": "no stock", "error_type": "ValueError", "command": "eu.fail"})

    def test_values_above_a_servers_frame_limit_cross(self):
        value = "x" * 1_500_000
        self.assertTrue(self.world.us.call("eu.same", value) == value)

    def test_calls_nest_eight_deep_back_and_forth(self):
        expected = "eu"
        for name in ("us", "eu") * 4:
            expected = [name, expected]
        self.assertEqual(self.world.us.call(*("eu.relay", "us.relay") * 4, "eu.where"), expected)

    def test_other_calls_pass_a_long_one(self):
        with self.running(1):
            self.test_renamed_functions_are_called_both_ways()

    def test_32_calls_run_at_once(self):
        with self.running(32):
            self.test_renamed_functions_are_called_both_ways()

    def test_a_far_data_set_is_reached_beside_a_local_one(self):
        us = self.world.us
        us.await_offers(self.world.us_bridge, "model")
        self.assertEqual([us.call("model", locs=locs) for locs in (["data-eu"], ["data-us"], [])], ["eu", "us", "us"])

    def test_an_added_resource_chooses_the_federation(self):
        us = self.world.us
        us.await_offers(self.world.us_bridge, "report")
        self.assertEqual([us.call("report", locs=locs) for locs in (["eu"], [])], ["eu", "us"])

    def test_a_local_function_hides_an_equal_import(self):
        us = self.world.us
        self.assertEqual((us.call("twin"), us.providers("twin")), ("us", {us.url}))

    def test_a_cached_route_reaches_an_import_that_a_returned_provider_hides(self):
        us, bridge = self.world.us, self.world.us_bridge
        self.assertEqual(us.call("eu.failback"), "eu")
        local = mpreg.FakeServer("us", free_port(), {"eu.failback": ((), lambda: "local")})
        self.addCleanup(local.close)
        local.dial(us.url)
        local.dial(bridge.url)
        await_that("the import is hidden", lambda: us.providers("eu.failback") == {local.url})
        self.assertIn(us.call("eu.failback"), ("eu", "local"))

    def test_replicas_share_the_calls(self):
        self.assertEqual(sorted(self.world.us.call("eu.replicated") for _ in range(20)), ["eu"] * 10 + ["replica"] * 10)
