# SPDX-License-Identifier: Apache-2.0
"""Bridges, nodes and mpregctl beside MPREG 0.1 and 0.3, whatever MPREG_VERSION says. Real servers if REFERENCE and REFERENCE_0_3 are set."""
import json
import pathlib
import re
import subprocess
import sys
import unittest
from concurrent.futures import ThreadPoolExecutor

import dialects
import mpreg
import pubsub
import server_functions
from case import SharedTest
from dialect_world import (
    START_SECONDS,
    Partners,
    accept,
    listed,
    reject,
    set_namespace,
    start,
)
from fault_proxy import Proxy
from servers import Server, reference_script
from world import World, await_that, free_port

EVERYTHING = [accept("**")]
CHECKS_SECONDS = 11  # a bridge checks each server every 5 s
WORKER = "import json, sys\nfor call in map(json.loads, sys.stdin): print(json.dumps({'id': call['id'], 'result': call['function']}), flush=True)\n"
CLIENT = """\
import asyncio, sys
from mpreg import MPREGClient, MPREGClusterClient
async def main():
    async with MPREGClient(sys.argv[1]) as client, MPREGClusterClient((sys.argv[1],), full_log=False) as cluster:
        names = [item.identity.name for item in (await client.rpc_list()).items]
        print(await client.call("greet"), await cluster.call("greet"), "app.greet" in names or "greet" in names, len((await client.cluster_map()).nodes))
asyncio.run(main())
"""


def bare(names):
    return {name for name in names if "." not in name}


def shown_dialects(member):
    return {node["url"]: node.get("dialect") for node in member.get_json("/v1/status")["cluster"]["nodes"]}


class Witness(mpreg.FakeServer):
    """A member that remembers each name that was ever advertised to it. With `funs` it passes for a server."""

    def __init__(self, cluster_id, funs=None):
        self.advertised = set()
        super().__init__(cluster_id, free_port(), status_keys={"funs": funs, "metrics": {"route_metrics": {}}} if funs else {})

    def _believe(self, delta):
        self.advertised |= {(entry["node_id"], entry["identity"]["name"]) for entry in delta.get("functions", [])}
        super()._believe(delta)

    def names_of(self, member):
        return {name for url, name in self.advertised if url == member.url}


class OwnWorldTest(unittest.TestCase):
    maxDiff = None

    def begin(self, world):
        self.world = world
        self.addCleanup(world.close)
        return world


class NewServersTest(SharedTest):
    """Both federations run 0.3."""

    FUNCTIONS = ("total", "sum #described", "stock.get #described", "stock.parallel", "wipe", "purge", "erase", "spelled", "list #private",
                 "orders.list #private", "out.mpreg.queue.send", "out.mpreg", "out.stock.moved", "in.mpreg.cache.get", "in.mpreg", "in.stock.turned")
    EXPORTS = (reject("wipe"), reject("app.purge"), accept("erase"), reject("app.erase"), accept("app.spelled"), accept("*.list"),
               accept("out.{name**}", "{name}"), accept("**", tags={"none": "private"}))
    IMPORTS = (accept("in.{name**}", "{name}"), accept("app.spelled", "sup.qualified"), accept("sum", "sup.sum"), accept("**"))
    OFFERED = ("app.total", "sup.sum", "stock.get", "stock.parallel", "sup.qualified", "orders.list", "stock.moved", "stock.turned")

    @classmethod
    def make_world(cls):
        return Partners({"sup": ("0.3", cls.FUNCTIONS), "shop": ("0.3", ["payroll.total"])}, cls.EXPORTS, cls.IMPORTS)

    def setUp(self):
        self.world.shop.await_offers(self.world.bridges["shop"], *self.OFFERED)

    def crossing(self):
        return {item["name"] for item in self.world.bridges["sup"].get_json("/v1/functions?link=shop&side=exported")["functions"]}

    def assert_stays_private(self, name):
        self.assertEqual(self.crossing() & {name, f"app.{name}"}, set())
        self.assertEqual(self.world.shop.call(name)["code"], 1001)
        self.assertNotIn(name, self.world.executed(self.world.sup))

    def test_the_shop_gets_these_functions_and_no_others(self):
        self.world.await_imports(*self.OFFERED)

    def test_a_bare_import_is_called_by_either_spelling_and_its_default_id(self):
        shop = self.world.shop
        self.assertEqual([shop.call("total"), shop.call("app.total"), shop.call("total", function_id="total")], ["sup"] * 3)

    def test_a_bare_import_takes_no_call_of_a_local_function_that_ends_in_it(self):
        self.assertEqual({self.world.shop.call("payroll.total") for _ in range(10)}, {"shop"})

    def test_import_rules_see_the_name_that_the_application_wrote(self):
        self.assertLessEqual({"total", "sum"}, self.crossing())
        self.assertEqual(self.world.shop.call("sup.sum"), "sup")

    def test_a_pattern_that_begins_with_the_namespace_exports_that_spelling(self):
        self.assertEqual(self.crossing() & {"spelled", "app.spelled"}, {"app.spelled"})
        self.assertEqual(self.world.shop.call("sup.qualified"), "sup")

    def test_a_rejecting_rule_matches_either_spelling(self):
        self.assert_stays_private("wipe")
        self.assert_stays_private("purge")

    def test_a_rule_that_rejects_by_the_namespace_wins_over_an_earlier_one_that_accepts_the_bare_name(self):
        self.assert_stays_private("erase")

    def test_a_wildcard_does_not_stand_for_the_namespace(self):
        self.assert_stays_private("list")

    def test_the_commands_of_the_servers_neither_cross_nor_come_from_a_rename_nor_are_listed(self):
        self.assertEqual({name for name in self.crossing() if name.partition(".")[0] == "mpreg"}, set())
        self.assertEqual({name for name in listed(self.world.shop, self.world.bridges["shop"]) if "mpreg" in name}, set())
        for bridge in self.world.bridges.values():
            shown = bridge.get("/v1/functions") + self.world.ctl_ok("--admin", bridge.admin_url, "functions")
            self.assertNotRegex(shown, r"mpreg\.(system|disco|dns|rpc|policy)\.|mpreg\.queue\.ack")

    def test_an_import_has_its_spec(self):
        for name in ("stock.get", "sup.sum"):
            def describe(name=name):
                answer = self.world.shop.call("rpc_describe", {"function_name": name})
                return not answer.get("errors") and [item["spec"] for item in answer["items"] if item.get("spec")]
            spec, = await_that(f"{name} has a spec", describe)
            self.assertEqual((spec["identity"]["name"], [parameter["name"] for parameter in spec["parameters"]]), (name, ["args"]))

    def test_a_call_outlasts_the_checks_of_its_server(self):
        self.assertEqual(self.world.shop.call("stock.parallel", CHECKS_SECONDS), "sup")
        self.assertEqual(self.world.executed(self.world.sup).count("stock.parallel"), 1)


class OldPartnerTest(OwnWorldTest):
    def test_an_old_shop_calls_the_bare_names_of_a_new_supplier_with_their_ids(self):
        world = self.begin(Partners({"sup": ("0.3", ["add", "stock.get"]), "shop": ("0.1", [])}, EVERYTHING, EVERYTHING))
        world.await_imports("add", "stock.get")
        self.assertEqual(listed(world.shop, world.bridges["shop"]), {"add": "add", "stock.get": "stock.get"})
        self.assertEqual([world.shop.call("add"), world.shop.call("add", function_id="add")], ["sup"] * 2)

    def test_an_old_supplier_cannot_offer_names_below_mpreg(self):
        functions = ["total", "mpreg", "mpreg.queue.send", "mpreg.other", "mpregs.get"]
        world = self.begin(Partners({"sup": ("0.1", functions), "shop": ("0.3", [])}, [accept("mpreg.**"), *EVERYTHING], [accept("{name**}", "sup.{name}")]))
        world.await_imports("sup.total", "sup.mpregs.get")
        self.assertEqual(world.shop.call("sup.total"), "sup")

    def test_the_namespace_of_each_cluster_replaces_app(self):
        world = self.begin(Partners({"sup": ("0.3", ["add", "wipe", "app.kept"]), "shop": ("0.3", [])}, [reject("store.wipe"), *EVERYTHING], EVERYTHING,
                                    namespaces={"sup": "store", "shop": "front"}))
        world.await_imports("front.add", "app.kept")
        self.assertEqual([world.shop.call("add"), world.shop.call("app.kept")], ["sup"] * 2)


class ExceptionTest(OwnWorldTest):
    def test_an_applications_exception_reads_as_that_and_harms_no_other_function(self):
        servers = {"sup": ("0.3", ["stock.take", "stock.gate", "stock.where"]), "sup_2": ("0.3", ["stock.where", "stock.other"]), "shop": ("0.3", [])}
        world = self.begin(Partners(servers, EVERYTHING, EVERYTHING, more="breaker: {failures: 2, open_time: 10m}\n"))
        world.await_imports("stock.take", "stock.gate", "stock.where", "stock.other")
        with ThreadPoolExecutor(1) as threads:
            running = threads.submit(world.shop.call, "stock.gate", world.path("gate"))
            try:
                await_that("a call runs", lambda: "stock.gate" in world.executed(world.sup))
                errors = [world.shop.call("stock.take") for _ in range(6)]
            finally:
                world.open_gate("gate")
        for error in errors:
            self.assertRegex(error["error"], "none left|exception|raise")
            self.assertEqual((error["command"], error["error_type"]), ("stock.take", "UnreportedException"))
        self.assertEqual((running.result(), world.executed(world.sup).count("stock.take")), ("sup", 6))
        self.assertEqual({world.shop.call("stock.where") for _ in range(10)}, {"sup", "sup_2"})


class MixedClustersTest(SharedTest):
    """Each federation has a server of each version."""

    @classmethod
    def make_world(cls):
        return Partners({"sup": ("0.1", ["add", "wipe", "old"]), "sup_new": ("0.3", ["add", "wipe", "new"]),
                         "shop": ("0.1", []), "shop_new": ("0.3", ["payroll.add"])}, [reject("wipe"), *EVERYTHING], EVERYTHING)

    def setUp(self):
        for name in ("shop", "shop_new"):
            self.world.await_imports("app.add", "app.old", "app.new", at=name)

    def test_both_spellings_are_one_function_with_two_providers(self):
        self.assertEqual({self.world.servers["shop_new"].call("add") for _ in range(10)}, {"sup", "sup_new"})

    def test_clients_of_both_versions_reach_both_versions(self):
        old, new = self.world.shop, self.world.servers["shop_new"]
        self.assertEqual([old.call("app.old"), old.call("app.new"), new.call("old"), new.call("new")], ["sup", "sup_new"] * 2)

    def test_a_bare_import_is_hidden_from_old_clients_so_that_it_takes_no_local_call(self):
        self.assertEqual(self.world.shop.call("add")["code"], 1001)
        self.assertEqual({self.world.servers["shop_new"].call("payroll.add") for _ in range(10)}, {"shop_new"})

    def test_a_bridge_shows_the_dialect_of_each_server(self):
        for own, bridge in self.world.bridges.items():
            shown = shown_dialects(bridge)
            self.assertEqual([shown[self.world.servers[name].url] for name in (own, f"{own}_new")], ["0.1", "0.3"])


class UpgradeTest(OwnWorldTest):
    def test_a_rolling_upgrade_of_the_supplier_changes_no_name_and_no_verdict(self):
        functions = ["add", "wipe", "stock.get"]
        world = self.begin(Partners({"sup": ("0.1", functions), "sup_2": ("0.1", functions), "shop": ("0.1", [])}, [reject("wipe"), *EVERYTHING],
                                    [accept("{name**}", "sup.{name}")]))
        world.await_imports("sup.add", "sup.stock.get")
        for name in ("sup_2", "sup"):
            world.upgrade(name)
            await_that(f"the bridge knows the new {name}", lambda name=name: shown_dialects(world.bridges["sup"]).get(world.servers[name].url) == "0.3")
            await_that(f"{name} serves again", lambda name=name: world.shop.call("sup.add") == name)
            self.assertEqual({world.shop.call("sup.add") for _ in range(10)}, {"sup", "sup_2"})
            self.assertEqual(set(listed(world.shop, world.bridges["shop"])), {"sup.add", "sup.stock.get"})
        self.assertEqual([world.shop.call(name)["code"] for name in ("sup.wipe", "sup.app.wipe")], [1001] * 2)

    def test_no_call_goes_to_the_bare_name_that_an_old_member_still_lists_for_an_upgraded_server(self):
        world = self.begin(Partners({"sup": ("0.3", ["add"]), "shop": ("0.3", [])}, EVERYTHING, [accept("{name**}", "sup.{name}")]))
        world.await_imports("sup.add")
        old, bridge = Witness("sup"), world.bridges["sup"]
        self.addCleanup(old.close)
        old.dial(bridge.url)
        old.await_that("its connection", lambda: bridge.url in old.dialed)
        entries = [mpreg.endpoint("add", world.sup.url, "sup", tags=()), mpreg.endpoint("old.marker", old.url, "sup")]
        old.dialed[bridge.url].send(mpreg.gossip(old.url, "sup", functions=entries))
        world.await_imports("sup.add", "sup.old.marker")
        self.assertEqual([world.shop.call("sup.add") for _ in range(6)], ["sup"] * 6)

    def test_an_upgraded_shop_calls_its_imports_as_before_and_gets_no_bare_name_while_its_server_restarts(self):
        world = self.begin(Partners({"sup": ("0.1", ["total"]), "shop": ("0.1", ["payroll.total"])}, EVERYTHING, EVERYTHING))
        shop, bridge = world.shop, world.bridges["shop"]
        world.await_imports("total")
        self.assertEqual(shop.call("total"), "sup")
        world.upgrade("shop")
        world.await_imports("app.total")
        self.assertEqual([shop.call("total"), shop.call("payroll.total")], ["sup", "shop"])

        shop.stop()
        await_that("the server has left", lambda: all(node["state"] != "up" for node in bridge.get_json("/v1/status")["cluster"]["nodes"]
                                                      if node["url"] == shop.url))
        witness = Witness("shop")
        self.addCleanup(witness.close)
        witness.dial(bridge.url)
        witness.await_that("the import", lambda: witness.names_of(bridge))
        start(shop)
        world.await_imports("app.total")
        self.assertEqual(witness.names_of(bridge), {"app.total"})


class OtherWaysTest(OwnWorldTest):
    def partners(self, shop_version, **more):
        return self.begin(Partners({"sup": ("0.3", ["add", "wipe"]), "shop": (shop_version, [])}, [reject("wipe"), *EVERYTHING], EVERYTHING, **more))

    def test_a_node_reaches_a_bare_function_by_target_cluster_and_no_rejected_one(self):
        for version in dialects.VERSIONS:
            with self.subTest(version):
                world = self.partners(version)
                node = world.node("node", "shop", free_port(), [world.shop.url, world.bridges["shop"].url]).start()
                node.await_fact("node.ready")
                await_that("the node knows the import", lambda node=node: {"add", "app.add"} & node.functions())
                answers = {name: server_functions.call(node.url, name, target_cluster="sup") for name in ("add", "app.add", "wipe", "app.wipe")}
                self.assertEqual([answers["add"], answers["app.add"]], ["sup"] * 2)
                self.assertEqual(set(world.executed(world.sup)), {"add"}, answers)

    def test_a_bridge_without_its_link_passes_a_bare_call_to_its_sibling(self):
        world = self.partners("0.3", starts=False)
        first, path = world.bridges["shop"], pathlib.Path(world.bridges["sup"].config_file)
        path.write_text(path.read_text(encoding="utf-8").replace("accept: true", "accept: true, max_bridges: 2"), encoding="utf-8")
        config = pathlib.Path(first.config_file).read_text(encoding="utf-8")
        port, detour = int(re.search(r'connect: \["127.0.0.1:(\d+)', config)[1]), free_port()
        proxy = Proxy(detour, port)
        self.addCleanup(proxy.close)
        world.make_certificate("shop", "shop-2")
        second = world.bridge("shop-2", "shop", free_port(), [world.shop.url], [f'{{name: sup, federation: sup, connect: ["127.0.0.1:{detour}"]}}'],
                              policies=[world.path("shop.policy")], more="leave_time: 0s\n")
        world.start()
        second.await_link("sup")
        second.await_connected([first])
        for bridge in (first, second):
            world.shop.await_offers(bridge, "add")
        caller = Witness("shop", funs=sorted(dialects.NEW_NAMES.values()))
        self.addCleanup(caller.close)
        caller.dial(second.url)
        caller.await_that("the import", lambda: "app.add" in caller.names_of(second))
        proxy.break_off()
        await_that("its link is down", lambda: second.link("sup")["state"] != "up")
        self.assertEqual(caller.call("app.add", node=second.url).get("result"), "sup")


class JoiningTest(OwnWorldTest):
    def test_a_record_that_is_older_than_the_bridge_crosses_without_its_refresh(self):
        world = self.begin(Partners({"sup": ("0.3", []), "shop": ("0.3", [])}, EVERYTHING, EVERYTHING, starts=False))
        for server in world.servers.values():
            start(server)
        pubsub.register_service(world.sup, "db", "orders")
        for bridge in world.bridges.values():
            bridge.start()
        await_that("the record has crossed", lambda: pubsub.list_services(world.shop, name="db"))

    def test_doctor_names_the_cluster_id_of_a_new_seed(self):
        world = self.begin(Partners({"sup": ("0.3", []), "shop": ("0.3", [])}, EVERYTHING, EVERYTHING, starts=False))
        path, bridge = pathlib.Path(world.sup.config_file), world.bridges["sup"]
        path.write_text(json.dumps({**json.loads(path.read_bytes()), "cluster_id": "supplier-production"}), encoding="utf-8")
        start(world.sup)
        bridge.start().await_fact("bridge.ready")
        said = world.ctl("--config", bridge.config_file, "doctor", "--verbose").stdout
        self.assertIn("supplier-production", said)
        self.assertNotIn("routing policy", said)


class NodeTest(OwnWorldTest):
    """The node's functions answer with their name."""

    def setUp(self):
        self.begin(World())

    def start_node(self, *seeds, namespace=None):
        functions = [{"name": name, "exec": [sys.executable, "-c", WORKER]} for name in ("greet", "app.spelled", "node.where")]
        node = self.world.node("node", "shop", free_port(), [seed.url for seed in seeds], more=f"functions: {json.dumps(functions)}\n")
        if namespace:
            set_namespace(node, namespace)
        node.start().await_fact("node.ready")
        await_that("its worker runs", lambda: server_functions.call(node.url, "node.where") == "node.where")
        return node

    def test_it_serves_each_built_in_command_by_both_names(self):
        node = self.start_node()
        for old, new in dialects.NEW_NAMES.items():
            with self.subTest(old):
                answers = [server_functions.call(node.url, name, {"entry_type": "functions"}) for name in (old, new)]
                self.assertNotIn("Command not found", str(answers))
                self.assertEqual(*(sorted(answer) if isinstance(answer, dict) else answer for answer in answers))

    def test_it_takes_both_spellings_of_its_functions(self):
        node = self.start_node()
        self.assertEqual([node.call(name) for name in ("greet", "app.greet", "app.spelled")], ["greet", "greet", "app.spelled"])
        self.assertEqual(server_functions.call(node.url, "app.greet", function_id="app.greet"), "greet")
        self.assertEqual(server_functions.call(node.url, "other.greet")["code"], 1001)

    @unittest.skipUnless(dialects.checkout("0.3"), "needs the client library of MPREG 0.3")
    def test_the_new_client_library_uses_it(self):
        (*python, _), environment = reference_script("", "0.3")
        done = subprocess.run([*python, "-c", CLIENT, self.start_node().url], env=environment, cwd=self.world.folder, capture_output=True, text=True,
                              timeout=START_SECONDS, check=False)
        self.assertEqual(done.stdout, "greet greet True 1\n", done.stderr[-2000:])

    def test_beside_a_new_server_it_takes_only_its_own_calls_and_calls_bare_names(self):
        server = start(Server(self.world, "server", "shop", ["health.echo", "letter.greet", "add"], version="0.3"))
        node = self.start_node(server)
        server.await_offers(node, "greet", "node.where")
        self.assertEqual(bare(listed(server, node)), set())
        self.assertEqual([server.call(name) for name in ("health.echo", "letter.greet", "greet", "spelled")], ["server", "server", "greet", "app.spelled"])
        self.assertEqual(server.call("echo", 7), 7)
        await_that("the node knows the server's function", lambda: {"add", "app.add"} & node.functions())
        self.assertEqual([node.call("add"), node.call("app.add")], ["server"] * 2)
        self.assertEqual(shown_dialects(node)[server.url], "0.3")

    def test_a_new_server_never_hears_a_bare_name_from_it(self):
        server = Witness("shop", funs=sorted(dialects.NEW_NAMES.values()))
        self.addCleanup(server.close)
        node = self.start_node(server)
        server.await_that("its function", lambda: "app.greet" in server.names_of(node))
        self.assertEqual(bare(server.names_of(node)), set())

    def test_replicas_keep_a_function_with_its_own_id_when_a_new_server_joins(self):
        server = Server(self.world, "server", "shop", [], version="0.3")
        functions = json.dumps([{"name": "greet", "function_id": "shop.greet", "exec": [sys.executable, "-c", WORKER]}])
        nodes = []
        for name in ("a", "b"):
            nodes.append(self.world.node(name, "shop", free_port(), [one.url for one in (server, *nodes)], more=f"functions: {functions}\n").start())

        def await_providers(name):
            for node in nodes:
                await_that(f"{node.name} offers {name}", lambda node=node: [name] == [
                    one["name"] for one in node.get_json("/v1/functions?side=local&search=greet")["functions"]])
        for node in nodes:
            node.await_fact("node.ready")
            await_that("it knows its replica", lambda node=node: node.get_json("/v1/functions?side=remote&search=greet")["functions"])
        await_providers("greet")
        start(server)
        await_providers("app.greet")
        for node in nodes:
            server.await_offers(node, "greet")

    def test_beside_an_old_server_it_keeps_bare_names(self):
        server = start(Server(self.world, "server", "shop", [], version="0.1"))
        node = self.start_node(server)
        server.await_offers(node, "greet")
        self.assertEqual((server.call("greet"), server.call("echo", 7)), ("greet", 7))

    def test_its_namespace_replaces_app(self):
        server = start(Server(self.world, "server", "shop", [], version="0.3", namespace="front"))
        node = self.start_node(server, namespace="front")
        server.await_offers(node, "greet")
        self.assertEqual((server.call("greet"), node.call("front.greet")), ("greet", "greet"))
        self.assertEqual(server_functions.call(node.url, "app.greet")["code"], 1001)

    def test_mpregctl_calls_a_built_in_command_by_either_name_at_any_member(self):
        members = [self.start_node(), *(start(Server(self.world, version, version, [], version=version)) for version in dialects.VERSIONS)]
        for member in members:
            for name in ("echo", "mpreg.system.echo"):
                self.assertEqual(self.world.ctl_ok("call", "--url", member.url, name, "7"), "7\n", f"{name} at {member.name}")
            for name in ("dns_list", "mpreg.dns.list"):
                self.assertEqual(json.loads(self.world.ctl_ok("call", "--url", member.url, name, "{}"))["items"], [])
