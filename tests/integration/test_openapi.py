# SPDX-License-Identifier: Apache-2.0
"""The OpenAPI description has the routes, methods, access rules and parameters of the programs, and its check finds wrong answers."""
import http.client
import http.server
import json
import re
import threading
import unittest
import urllib.request
from pathlib import Path

import contract
import exchanges
import openapi
from case import SharedTest
from validator import jsonschema
from world import PATIENCE_SECONDS, ROOT, TwoFederations

SECRETS = {"read": "the-token-for-reading", "change": "the-token-for-changes"}
VALUES = {"name": "eu", "link": "eu", "federation": "eu", "file": "index.html", "cluster_id": "us", "address": "nobody",
          "route": "v1/status", "direction": "export", "destination": "eu", "function": "math.add"}
ROW = {"function": "f", "link": "eu", "direction": "import", "calls": 1}


def source(pattern):
    return "".join(path.read_text(encoding="utf-8") for path in Path(ROOT, "src/admin").glob(pattern))


def operations_of(tag):
    return {key: operation for key, operation in openapi.operations().items() if tag in operation["tags"]}


def find_row(rows, route):
    """The row of a program's table that serves a route. A row with a placeholder serves all that is below it."""
    return next((row for row in rows if row == route or "{" in row and route.startswith(row.partition("{")[0])), route)


class DescriptionTest(unittest.TestCase):
    def test_each_schema_is_valid_and_used_and_describes_its_fields(self):
        nodes = list(openapi.walk(openapi.document()))
        components = openapi.document()["components"]
        self.assertEqual({node["$ref"] for node in nodes if "$ref" in node},
                         {f"#/components/{kind}/{name}" for kind in ("schemas", "parameters", "responses") for name in components[kind]})
        for schema in [*components["schemas"].values(), *(node["schema"] for node in nodes if "schema" in node)]:
            jsonschema.Draft202012Validator.check_schema(schema)
        for node in (node for node in nodes if "properties" in node):
            self.assertLessEqual(set(node.get("required", [])), set(node["properties"]))
            self.assertEqual([name for name, field in node["properties"].items() if not field.get("description")], [])

    def test_each_operation_has_its_own_id_and_the_parameters_of_its_path(self):
        self.assertEqual(len({operation["operationId"] for operation in openapi.operations().values()}), len(openapi.operations()))
        for (_, route), operation in openapi.operations().items():
            self.assertEqual([one["name"] for one in openapi.parameters(operation) if one["in"] == "path"], re.findall(r"{(\w+)}", route))

    def test_each_parameter_that_the_source_reads_is_described(self):
        read = set(re.findall(r'(?:admin_query\w*\(\s*call|http_argument\(page->arguments|read_number\(page),\s*"(\w+)"', source("**/*.c")))
        described = {one["name"] for operation in openapi.operations().values() for one in openapi.parameters(operation) if one["in"] == "query"}
        self.assertEqual(read | {"topic", "service"}, described)  # policy_subject_noun() names these two

    def test_the_routes_that_siblings_forward_are_marked(self):
        rows = re.findall(r'\.path = "([^"]+)"[^"]*\.for_siblings = true', source("routes/admin_bridge_routes.c"))
        for (_, route), operation in openapi.operations().items():
            self.assertEqual("x-forwarded-by-siblings" in operation, find_row(rows, route) in rows, route)


class ViolationsTest(unittest.TestCase):
    def find(self, *bodies, path="/v1/busy", status=200):
        return "\n".join(contract.find_violations(
            [exchanges.Exchange("GET", path, b"", status, "application/json", json.dumps(body).encode()) for body in bodies]))

    def test_one_wrong_item_among_right_ones_is_found(self):
        wrong = {"'extra' was unexpected": {**ROW, "extra": 1}, "None is not of type 'string'": {**ROW, "link": None},
                 "1.5 is not of type 'integer'": {**ROW, "calls": 1.5}, "'up' is not one of": {**ROW, "direction": "up"},
                 "'inward' is not one of": {**ROW, "direction": "inward"}, "'calls' is a required": dict(list(ROW.items())[:3])}
        for path in ("/v1/busy?view=partners", "/v1/siblings/host:1/v1/busy"):
            self.assertEqual(self.find({"functions": [ROW]}, path=path), "")
            for words, row in wrong.items():
                self.assertIn(words, self.find({"functions": [ROW]}, {"functions": [ROW, row, ROW]}, path=path))

    def test_an_object_of_several_parts_has_their_fields_and_no_other(self):
        self.assertEqual(self.find({"error": "no", "stored": True}, status=403), "")
        self.assertIn("'extra' was unexpected", self.find({"error": "no", "extra": True}, status=403))

    def test_a_route_or_status_without_an_entry_is_found(self):
        self.assertIn("has no entry", self.find({}, path="/v1/new"))
        self.assertIn("has no entry", self.find({"error": "no"}, status=409))
        self.assertEqual(self.find({"error": "no such page"}, path="/v1/new", status=404), "")

    def test_an_accepted_body_must_fit_its_description(self):
        for sent, count in ((b'{"force": true, "ignored": 1}', 0), (b'{"force": 1}', 1)):
            exchange = exchanges.Exchange("POST", "/v1/reload", sent, 202, "application/json", b'{"state": "loading"}')
            self.assertEqual(len(contract.find_violations([exchange])), count)

    def test_the_answer_of_another_server_is_not_recorded(self):
        class Handler(http.server.BaseHTTPRequestHandler):
            def do_GET(self):
                self.wfile.write(b"HTTP/1.0 200 OK\r\nContent-Type: application/json\r\n\r\n{}")

        with http.server.HTTPServer(("127.0.0.1", 0), Handler) as server, exchanges.recording() as recorded:
            threading.Thread(target=server.handle_request, daemon=True).start()
            with urllib.request.urlopen(f"http://127.0.0.1:{server.server_port}/v1/status", timeout=PATIENCE_SECONDS) as answer:
                self.assertEqual(answer.read(), b"{}")
        self.assertEqual(list(recorded), [])


class Guarded(TwoFederations):
    """One bridge and one node have a token of each role, and demand one also over loopback."""

    def _describe(self):
        super()._describe()
        self.guarded = {"bridge": self.us_bridge, "node": self.us_node_1}
        tokens = [{"name": role, "role": role, "token_file": self.write(role, secret)} for role, secret in SECRETS.items()]
        for tag, member in self.guarded.items():
            file = Path(member.config_file)
            text = file.read_text(encoding="utf-8").replace("admin: {", f"admin: {{require_token: true, tokens: {json.dumps(tokens)}, ")
            file.write_text(text + ("state_dir: state\n" if tag == "bridge" else ""), encoding="utf-8")

    def await_whole(self):
        self.us_node_1.await_knows("eu.text.upper")
        self.eu_node_1.await_knows("us.math.add")


class RoutesTest(SharedTest):
    """The runner validates the answers that these tests get, as it does for each class."""

    make_world = Guarded

    def ask(self, tag, method, route, role="change", accept="*/*"):
        connection = http.client.HTTPConnection(self.world.guarded[tag].admin_url.removeprefix("http://"), timeout=PATIENCE_SECONDS)
        try:
            connection.request(method, route.format_map({**VALUES, "what": "unknown", "verb": "unknown"}),
                               headers={"Accept": accept, **({"Authorization": f"Bearer {SECRETS[role]}"} if role else {})})
            answer = connection.getresponse()
            answer.body = answer.read()
        finally:
            connection.close()
        return answer

    def test_both_programs_serve_the_description_and_point_to_it(self):
        for tag in self.world.guarded:
            path = re.fullmatch('<(.*)>; rel="service-desc"', self.ask(tag, "GET", "/v1/status", None).getheader("link"))[1]
            self.assertEqual(self.ask(tag, "GET", path, None).body, openapi.FILE.read_bytes())

    def test_the_routes_and_methods_are_those_of_the_programs(self):
        # /endpoints leaves out the pages that MPREG does not list.
        monitoring = re.findall(r'(?m)^    \{ (?:\.path = )?"(/[^"]*)"', source("monitor/monitor.c"))
        for tag in self.world.guarded:
            rows = json.loads(self.ask(tag, "GET", "/no/such/page").body)["pages"] + monitoring
            served = {(method, row) for row in rows for method in self.ask(tag, "DELETE", row).getheader("allow").split(", ") if method != "HEAD"}
            self.assertEqual({(method, find_row(rows, route)) for method, route in operations_of(tag)}, served)

    def test_the_verbs_are_those_that_a_bridge_offers(self):
        for prefix in ("/v1/links/{name}/", "/v1/partners/{federation}/"):
            offered = json.loads(self.ask("bridge", "POST", prefix + "unknown").body)["error"].partition(" with ")[2]
            self.assertEqual({route for method, route in openapi.operations() if method == "POST" and route.startswith(prefix)},
                             {prefix + verb for verb in re.split(", | or ", offered)})

    def test_each_route_demands_the_described_role(self):
        for tag in self.world.guarded:
            for (method, route), operation in operations_of(tag).items():
                roles = [role for choice in operation.get("security", openapi.document()["security"]) for role in choice.get("token", [])]
                self.assertEqual(self.ask(tag, method, route, None).status == 401, bool(roles), route)
                self.assertEqual(self.ask(tag, method, route, "read").status == 403, roles == ["change"], route)

    def list_readings(self):
        """(tag, route with the parameters that it needs, operation) of each GET that this world can answer."""
        for tag in self.world.guarded:
            for (method, route), operation in operations_of(tag).items():
                needed = [one["name"] for one in openapi.parameters(operation)
                          if one["in"] == "query" and (one.get("required") or one["name"] == "function")]
                if method == "GET" and "{address}" not in route:
                    yield tag, route + "?" + "".join(f"{name}={VALUES[name]}&" for name in needed), operation

    def test_each_reading_route_gives_a_described_answer(self):
        for tag, target, operation in self.list_readings():
            for accept in ("*/*", "application/json"):
                self.assertIn(str(self.ask(tag, "GET", target, accept=accept).status), operation["responses"].keys() & {"200", "503"}, target)

    def test_a_number_is_accepted_up_to_its_described_maximum(self):
        for tag, target, operation in self.list_readings():
            for parameter in openapi.parameters(operation):
                schema = parameter["schema"]
                if schema["type"] == "integer" and (most := schema.get("maximum", max(schema.get("enum", [0])))):
                    statuses = [self.ask(tag, "GET", f"{target}{parameter['name']}={value}").status for value in (most, most + 1)]
                    self.assertEqual(statuses, [200, 400], (target, parameter["name"]))

    def test_the_answers_to_tests_and_to_mpregctl_are_recorded(self):
        with exchanges.recording() as recorded:
            self.world.eu_bridge.get("/v1/paths")
            self.world.ctl_ok("--admin", self.world.eu_bridge.admin_url, "alerts")
        bodies = {one.target: json.loads(one.body) for one in recorded}
        self.assertEqual(bodies["/v1/paths"]["federation"], "eu")
        self.assertIs(bodies["/v1/alerts"]["webhook"]["enabled"], False)
