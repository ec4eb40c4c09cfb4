# SPDX-License-Identifier: Apache-2.0
"""Bridges between clusters of MPREG servers. The same tests run with stand-ins, and with real servers if REFERENCE is set."""
import contextlib
from concurrent.futures import ThreadPoolExecutor

import dialects
import mpreg
import server_functions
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
TRACE = f"00-{'a' * 32}-{'b' * 16}-01"


class VersionedWorld(ServerFederations):
    def __init__(self, version):
        self.version = version
        super().__init__()


class OneServer(VersionedWorld):
    def _describe(self):
        functions = ["job.gate", "job.where", "job.fail", "job.take", "job.typed #described", "payroll.total", "shared", "add", LONG_VERSION]
        self.server = Server(self, "server", "us", functions, advertised_urls=[FRONT_END], version=self.version, namespace="shop")

    def await_whole(self):
        self.server.await_offers(self.server, "shared")


class HabitsTest(SharedTest):
    """What makes a stand-in one. The expected values are written out here, since the stand-in takes its own from dialects.py."""

    version = "0.3"

    @classmethod
    def make_world(cls):
        return OneServer(cls.version)

    def by_version(self, old, new):
        return old if self.version == "0.1" else new

    def ask(self, **request):
        with contextlib.closing(ws.connect(self.world.server.url)) as connection:
            connection.send({"u": "u", **request})
            return connection.receive()

    def join(self):
        """A member's connection, and its URL."""
        url, connection = f"ws://127.0.0.1:{free_port()}", ws.connect(self.world.server.url)
        self.addCleanup(connection.close)
        connection.send(mpreg.status(url, "us"))
        return connection, url

    def call_as_member(self, name, *args):
        """The result, the text of the error, or "closed"."""
        connection, url = self.join()
        request = mpreg.request(url, "us", name, args, target_node=self.world.server.url)
        connection.send(request)
        try:
            answer = connection.receive_until(mpreg.is_response_to(request["payload"]["message_id"]))["payload"]["payload"]
        except ws.Closed:
            return "closed"
        return answer["result"] if answer["success"] else answer["error"]["error"]

    def add_peer(self, name):
        """It reports one client, fewer than the server has during a call."""
        return self.add_peer_with(self.by_version(name, name if "." in name else f"shop.{name}"))

    def add_peer_with(self, listed):
        peer = mpreg.FakeServer("us", free_port(), {listed: ((), lambda: "peer")})
        self.addCleanup(peer.close)
        peer.dial(self.world.server.url)
        await_that(f"{listed} is listed", lambda: listed in self.names_of(peer.url))
        return peer

    def names_of(self, url):
        return {item["identity"]["name"] for item in self.world.server.call("rpc_list", {"node_id": url})["items"] if item["node_id"] == url}

    def test_built_in_commands_are_in_the_status_and_the_catalog(self):
        status = self.join()[0].receive()["server"]
        listed = self.names_of(self.world.server.url)
        self.assertEqual(status["funs"], sorted(listed))
        some = self.by_version({"echos", "rpc_list", "discovery_access_audit"},
                               {"mpreg.system.echos", "mpreg.rpc.list", "mpreg.disco.access_audit", "mpreg.queue.send", "mpreg.cache.put"})
        all_of_them = {*(dialects.built_in(name, self.version) for name in dialects.NEW_NAMES), *self.by_version((), dialects.PLANE_COMMANDS)}
        self.assertLessEqual(some, all_of_them)
        self.assertEqual({name for name in listed if name.startswith("mpreg.") or name in dialects.NEW_NAMES}, all_of_them)

    def test_a_client_needs_the_built_in_names_of_the_version(self):
        own, other = self.by_version(("dns_list", "mpreg.dns.list"), ("mpreg.dns.list", "dns_list"))
        self.assertEqual(server_functions.call(self.world.server.url, own, {})["items"], [])
        self.assertEqual(server_functions.call(self.world.server.url, other, {})["code"], 1001)

    def test_a_bare_name_gets_the_namespace_from_0_3_on(self):
        server = self.world.server
        name = self.by_version("add", "shop.add")
        self.assertEqual([item["identity"] for item in server.call("rpc_list", {"function_name": "add"})["items"]],
                         [{"name": name, "function_id": name, "version": "1.0.0"}])
        self.assertEqual((server.call("add"), server.call("add", function_id="add"), server.call(name)), ("server",) * 3)
        self.assertEqual(server.call("absent")["details"], self.by_version("Command not found: absent", "Command not found: shop.absent"))

    def test_a_bare_entry_provides_each_name_that_ends_in_it_from_0_3_on(self):
        self.add_peer_with("total")
        self.assertEqual(self.world.server.call("payroll.total") == "server", self.by_version(True, False))

    def test_a_members_call_that_matches_only_a_last_part_closes_the_connection_from_0_3_on(self):
        missing = "fabric_route_not_found"
        expected = {"echos": ([], "closed"), "mpreg.system.echos": (missing, []), "add": ("server", "closed"), "shop.add": (missing, "server"),
                    "where": (missing, "closed"), "other.where": (missing, missing)}
        self.assertEqual({name: self.call_as_member(name) for name in expected}, {name: self.by_version(*both) for name, both in expected.items()})
        self.assertEqual(self.call_as_member(self.by_version("mpreg.rpc.list", "rpc_list")), missing)

    def test_an_applications_own_exception_closes_a_members_connection_from_0_3_on(self):
        self.assertEqual(self.call_as_member("job.fail", "no stock"), "no stock")
        self.assertEqual(self.call_as_member("job.take"), self.by_version("none left", "closed"))

    def test_errors_have_the_codes_and_texts_of_the_version(self):
        server = self.world.server
        errors = [server.call("job.absent"), server.call("job.where", version_constraint=">=2.0.0"), server.call("job.where", target_cluster="far"),
                  server.call("job.fail", "no stock"), server.call("job.take"), self.ask(role="other")["error"]]
        self.assertEqual([(error["code"], error["message"], error.get("retryable")) for error in errors], self.by_version(
            [(1001, "Command not found", None)] * 3 + [(1003, "RPC execution failed", None)] * 2 + [(1004, "Invalid RPC request role: other", None)],
            [(1001, "Command not found", False), (1002, "Function version constraint not satisfied", False), (1005, "No route to target", True),
             (1099, "Internal server error", False), (1099, "Internal server error", False), (1008, "Invalid argument", False)]))

    def test_a_member_of_another_cluster_is_refused(self):
        error = self.ask(**mpreg.status(f"ws://127.0.0.1:{free_port()}", "other"))["error"]
        self.assertEqual(error["code"], self.by_version(1003, 1004))
        self.assertEqual([key for key in ("message", "details") if "Local: us, Remote: other" in str(error[key])], [self.by_version("message", "details")])

    def test_a_response_repeats_the_trace_from_0_3_on(self):
        answer = self.ask(role="rpc", traceparent=TRACE, cmds=[{"name": "r", "fun": "add", "args": []}])
        self.assertEqual({key: answer[key] for key in ("headers", "traceparent", "tracestate") if key in answer},
                         self.by_version({}, {"headers": {"traceparent": TRACE}, "traceparent": TRACE, "tracestate": None}))

    def test_an_update_needs_an_id_of_its_own_from_0_3_on(self):
        connection, url = self.join()
        for name, update_id in (("id.first", "once"), ("id.repeated", "once"), ("id.empty", ""), ("id.last", "other")):
            connection.send(mpreg.gossip(url, "us", update_id=update_id, functions=[mpreg.endpoint(name, url, "us")]))
        await_that("the last is listed", lambda: "id.last" in self.names_of(url))
        self.assertEqual(self.names_of(url), {"id.first", "id.last", *self.by_version(("id.repeated", "id.empty"), ())})

    def test_a_spec_is_given_on_request(self):
        item, = self.call_as_member(dialects.built_in("rpc_describe_local", self.version), {"function_name": "job.typed"})["items"]
        self.assertEqual([parameter["name"] for parameter in item["spec"]["parameters"]], ["args"])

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
            return {"job.gate", self.by_version("shared", "shop.shared"), "of.peer"} <= {entry["identity"]["name"] for entry in functions}
        with contextlib.closing(ws.connect(self.world.server.url)) as connection:
            connection.send(mpreg.status(f"ws://127.0.0.1:{free_port()}", "us"))
            self.assertEqual(connection.receive_until(has_all)["payload"]["ttl"], 0)


class OldHabitsTest(HabitsTest):
    version = "0.1"


class BridgedServers(VersionedWorld):
    def _describe(self):
        self.make_authority()
        functions = [*(f"job.{job}" for job in JOBS), "report", "twin"]
        self.us = Server(self, "us", "us", [*functions, "model data-us"], version=self.version)
        self.eu = Server(self, "eu", "eu", [*functions, "model data-eu", "job.replicated", "job.failback", "payroll"], version=self.version)
        self.replica = Server(self, "replica", "eu", ["job.replicated", "job.elsewhere"], [self.eu.url], version=self.version)
        self.us_bridge, self.eu_bridge = self.bridge_pair(1, [self.us], [self.eu, self.replica], RULES)

    def await_whole(self):
        self.us.await_offers(self.us_bridge, *(f"eu.{job}" for job in (*JOBS, "replicated", "elsewhere", "failback")))
        self.eu.await_offers(self.eu_bridge, *(f"us.{job}" for job in JOBS))
        self.eu_bridge.await_connected([self.eu, self.replica])


class BridgedServersTest(SharedTest):
    version = "0.3"

    @classmethod
    def make_world(cls):
        return BridgedServers(cls.version)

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


class OldBridgedServersTest(BridgedServersTest):
    version = "0.1"
