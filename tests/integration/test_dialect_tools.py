# SPDX-License-Identifier: Apache-2.0
"""What mpregctl and the findings say about the versions of MPREG, and about names without a dot."""
import json
import pathlib

import dialects
import mpreg
from case import PolicyCase
from dialect_world import Partners, accept, reject, start
from hosts import HostsCase
from servers import Server
from test_findings import findings
from world import await_that, free_port

RULES = """\
policy: p
links: eu
export:
  rules:
    - {id: lists, match: {function: "*.list"}, action: accept}
    - {id: bare, match: {function: "*"}, action: accept}
    - {id: wipe, match: {function: app.wipe}, action: reject}
"""
WIPE_STAYS = "tests:\n  - {name: stays, export: {function: wipe}, expect: {action: reject}}\n"
NEVER_WIPE = "assert:\n  - {name: stays, never: {export: {function: wipe}}}\n"


class FileVerbsTest(PolicyCase):
    def explain(self, function, *options):
        done = self.ctl(0, "explain", *options, "-o", "json", self.write(RULES), "export", f"function={function}")
        said = json.loads(done.stdout)
        return said["rule"], (said["advertisement"] or {}).get("function"), "0.3" in done.stderr

    def test_explain_judges_for_one_version_or_warns_of_a_difference(self):
        self.assertEqual(self.explain("wipe", "--mpreg", "0.1"), ("bare", "wipe", False))
        self.assertEqual(self.explain("wipe", "--mpreg", "0.3"), ("wipe", None, False))
        self.assertEqual(self.explain("wipe", "--mpreg", "0.3", "--namespace", "shop"), ("bare", "wipe", False))
        self.assertEqual(self.explain("app.list", "--mpreg", "0.3"), ("bare", "list", False))
        self.assertEqual(self.explain("wipe"), ("bare", "wipe", True))
        self.assertEqual(self.explain("add"), ("bare", "add", False))

    def test_tests_and_asserts_do_the_same(self):
        for verb, more in (("test", WIPE_STAYS), ("prove", NEVER_WIPE)):
            path = self.write(RULES + more)
            self.ctl(1, verb, "--mpreg", "0.1", path)
            self.assertNotIn("MPREG 0.", self.ctl(0, verb, "--mpreg", "0.3", path).stderr)
            self.assertIn("with servers of MPREG 0.1", self.ctl(0, verb, path).stderr)

    def test_a_broken_assert_names_the_function_as_its_application_does(self):
        path = self.write(RULES + "assert:\n  - never: {export: {function: app.add}}\n")
        self.ctl(0, "prove", "--mpreg", "0.1", path)
        self.assertIn("function=add", self.ctl(1, "prove", "--mpreg", "0.3", path).stdout)

    def test_an_assert_on_the_name_of_an_import_covers_both_spellings(self):
        path = self.write("policy: p\nlinks: eu\nimport:\n  rules:\n    - {id: pay, match: {function: pay}, action: reject}\n"
                          "    - {id: rest, match: {function: '*.*'}, action: accept}\nassert:\n  - never: {import: {as: {function: pay}}}\n")
        self.ctl(0, "prove", "--mpreg", "0.1.0", path)
        self.assertIn("function=app.pay", self.ctl(1, "prove", "--mpreg", "0.3.2", path).stdout)

    def test_wrong_options_are_refused(self):
        self.assertIn("allowed: 0.1, 0.3", self.ctl(64, "test", "--mpreg", "0.2", self.write(RULES)).stderr)
        self.assertIn("reserved", self.ctl(64, "test", "--namespace", "mpreg", self.write(RULES)).stderr)


class RunningBridgeTest(HostsCase):
    def partners(self, servers, exports, **more):
        world = Partners(servers, exports, [accept("**")], **more)
        self.addCleanup(world.close)
        return world

    @staticmethod
    def ctl(world, own, *arguments):
        return world.ctl("--config", world.bridges[own].config_file, *arguments)

    def test_doctor_names_what_an_upgrade_would_change(self):
        world = self.partners({"sup": ("0.1", ["add", "wipe", "app.total"]), "shop": ("0.1", [])}, [reject("app.wipe"), accept("**")])
        world.await_imports("add", "wipe", "app.total")
        said = [line for line in self.ctl(world, "sup", "doctor").stdout.splitlines() if "with MPREG 0.3" in line]
        self.assertEqual(len(said), 2, said)
        self.assertRegex("\n".join(said), "'wipe' is exported .* reject it")
        self.assertRegex("\n".join(said), "'app.total' is exported .* export it as 'total'")
        world.upgrade("sup")
        world.await_imports("add", "total")
        self.assertNotIn("with MPREG 0.3", self.ctl(world, "sup", "doctor").stdout)

    def test_doctor_notices_a_wrong_namespace(self):
        world = self.partners({"sup": ("0.3", ["add"]), "shop": ("0.3", [])}, [accept("**")], namespaces={"sup": "stock"})
        self.assertNotIn("has the namespace", self.ctl(world, "sup", "doctor").stdout)
        path = pathlib.Path(world.bridges["sup"].config_file)
        path.write_text(path.read_text(encoding="utf-8").replace("  namespace: stock\n", ""), encoding="utf-8")
        done = self.ctl(world, "sup", "doctor")
        self.assertEqual(done.returncode, 1)
        self.assertIn("set cluster.namespace to stock", done.stdout)

    def test_doctor_fails_until_the_bridge_has_restarted_with_the_right_namespace(self):
        world = self.partners({"sup": ("0.3", ["add"]), "shop": ("0.3", [])}, [accept("**")], namespaces={"sup": "stock"}, starts=False)
        path = pathlib.Path(world.bridges["sup"].config_file)
        right = path.read_text(encoding="utf-8")
        path.write_text(right.replace("  namespace: stock\n", ""), encoding="utf-8")
        start(world.sup)
        world.bridges["sup"].start().await_fact("bridge.ready")
        self.assertIn("set cluster.namespace to stock", self.ctl(world, "sup", "doctor").stdout)
        path.write_text(right, encoding="utf-8")
        self.assertIn("the running program has 'app'", self.ctl(world, "sup", "doctor").stdout)

    def test_status_and_explain_know_the_version(self):
        world = self.partners({"sup": ("0.3", ["add", "wipe"]), "shop": ("0.1", [])}, [accept("*"), reject("app.wipe")])
        world.await_imports("add")
        self.assertRegex(self.ctl(world, "sup", "status").stdout, f"(?m)^{world.sup.url} .* 0\\.3$")
        self.assertRegex(self.ctl(world, "shop", "status").stdout, f"(?m)^{world.shop.url} .* 0\\.1$")
        for name, said in (("wipe", "reject by rule 'rule-1'"), ("app.wipe", "reject by rule 'rule-1'"), ("app.add", "accept by rule 'rule-0'")):
            self.assertIn(said, self.ctl(world, "sup", "explain", "--export", "shop", name).stdout)

    def test_a_mixed_cluster_lists_the_imports_that_old_clients_miss(self):
        world = self.partners({"sup": ("0.1", ["total", "stock.get"]), "shop": ("0.1", []), "shop_new": ("0.3", [])}, [accept("**")])
        causes = await_that("the finding", lambda: [one["cause"] for one in findings(world.bridges["shop"]) if one["id"] == "bare-imports-hidden"])
        self.assertTrue(causes[0].endswith(": total"), causes)
        world.upgrade("shop")
        await_that("it has ended", lambda: all(one["id"] != "bare-imports-hidden" for one in findings(world.bridges["shop"])))

    def bridge_beside(self, commands):
        server = mpreg.FakeServer("us", free_port(), status_keys={"funs": list(commands), "metrics": {"route_metrics": {}}})
        self.addCleanup(server.close)
        host = self.first_bridge("us", seed=server.url).start()
        return server, host

    def test_a_server_of_another_version_is_a_finding(self):
        server, host = self.bridge_beside(name.replace("disco", "discovery") for name in dialects.NEW_NAMES.values())
        await_that("the finding", lambda: [one for one in findings(host) if (one["id"], one["subject"]) == ("server-dialect-unknown", server.url)])

    def test_a_server_that_keeps_closing_is_a_finding(self):
        server, host = self.bridge_beside(dialects.NEW_NAMES.values())

        def close_again():
            if host.get_json("/v1/status")["cluster"]["nodes"][:1] and host.get_json("/v1/status")["cluster"]["nodes"][0]["dialed"]:
                for connection in [*server.accepted]:
                    connection.abort()
            return [one for one in findings(host) if one["id"] == "server-closes-connection"]
        await_that("the finding", close_again)

    def test_a_node_lists_no_command_of_a_new_server(self):
        server = start(Server(self.world, "server", "eu", ["add"], [], version="0.3"))
        node = self.world.node("node", "eu", free_port(), [server.url]).start()
        await_that("only the application is listed", lambda: [one["name"] for one in node.get_json("/v1/functions")["functions"]] == ["app.add"])

    def test_share_unshare_and_a_reload_take_either_spelling(self):
        server = start(Server(self.world, "eu-server", "eu", ["add", "wipe", "list", "orders.list", "echo"], [], version="0.3"))
        us, eu = self.first_bridge("us").start(), self.first_bridge("eu", seed=server.url).start()
        self.pair(us, eu, "--import '**'", "--export '*.list'")

        def await_exports(*names):
            await_that(f"{names} cross", lambda: {one["name"] for one in eu.get_json("/v1/functions?side=exported")["functions"]} == {*names})
        await_exports("orders.list")
        eu.ctl("share us --export add --export app.wipe --yes")
        await_exports("orders.list", "add", "app.wipe")
        self.assertIn("crosses as app.echo", eu.ctl("share us --export echo --yes", 1))
        self.assertIn("unshare eu --import app.wipe\n", eu.ctl("unshare us --export wipe --yes"))
        await_exports("orders.list", "add")
        self.assertIn("unshare eu --import add\n", eu.ctl("unshare us --export app.add --yes"))
        await_exports("orders.list")
        self.assertIn("until you share --export app.add", eu.ctl("share us --export add --yes", 1))
        path = pathlib.Path(eu.path("peers/us.d/policy.yaml"))
        rules = path.read_text(encoding="utf-8")
        own_rules = rules.replace("id: unshared-", "id: own-")  # asserts ignore the copy of an unshare
        for claim, code in (("always", 1), ("never", 0)):
            path.write_text(f"{own_rules}assert:\n  - {claim}: {{export: {{function: add}}}}\n", encoding="utf-8")
            eu.ctl("reload", code)
        path.write_text(rules, encoding="utf-8")
        eu.ctl("reload")
        eu.ctl("share us --export app.add --yes")
        await_exports("orders.list", "add")
