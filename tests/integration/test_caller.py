# SPDX-License-Identifier: Apache-2.0
"""The proven caller: a supplier with the customer acme, and with cog and dot behind a hub. Its provider is a real server if REFERENCE is set."""
import json
import subprocess
import sys
import unittest

import caller_functions
import ws
from servers import REFERENCE, Server, ServerFederations, reference_script
from world import await_that, free_port

CALLERS = {"acme": "acme", "hub": "hub", "cog": "hub/cog", "dot": "hub/dot"}
UPSTREAM = {"acme": "supplier", "hub": "supplier", "cog": "hub", "dot": "hub"}
RULES = [{"id": "cached", "match": {"function": "f.cached"}, "cache": {"for": "1h"}, "action": "accept"},
         {"id": "all", "match": {"function": "f.*"}, "action": "accept"}]


class RealProvider(Server):
    def start(self):
        (*python, _), environment = reference_script("")
        with open(self.log_file, "ab") as log:
            self.popen = subprocess.Popen([*python, caller_functions.__file__, self.url.rpartition(":")[2]], env=environment, stdout=log, stderr=log)
        return self


class Supplier(ServerFederations):
    def _describe(self):
        self.make_authority()
        ports, self.bridges = {site: free_port() for site in ("supplier", "hub")}, {}
        self.nodes = {site: self.node(f"{site}-node", site, free_port(), []) for site in CALLERS} | {"supplier": self.provider()}
        for site, node in self.nodes.items():
            self.make_certificate(site, f"{site}-1")
            links, policies = [], []
            if customers := [far for far, upstream in UPSTREAM.items() if upstream == site]:
                links += [f"{{name: {far}, federation: {far}, accept: true}}" for far in customers]
                policies.append({"policy": "out", "links": customers, "export": {"rules": [{**rule, "transit": site == "hub"} for rule in RULES]}})
            if far := UPSTREAM.get(site):
                links.append(f'{{name: {far}, federation: {far}, connect: ["127.0.0.1:{ports[far]}"]}}')
                policies.append({"policy": "in", "links": far, "import": {"rules": RULES}})
            self.bridges[site] = self.bridge(f"{site}-1", site, free_port(), [node.url], links, link_port=ports.get(site),
                                             policies=[self.write(f"{site}-{policy['policy']}.yaml", json.dumps(policy)) for policy in policies])

    def provider(self):
        if not REFERENCE:
            return self.node("provider", "supplier", free_port(), [], more=f"workers: [{{exec: [{sys.executable}, {caller_functions.__file__}]}}]\n")
        return RealProvider(self, "provider", "supplier", [])

    def await_whole(self):
        for site in CALLERS:
            await_that(f"{site} has each spec", lambda site=site: len(self.list_specs(site)) == len(caller_functions.FUNCTIONS), 120)

    def list_specs(self, site):
        items = self.nodes[site].call("rpc_describe", {"namespace": "f"})["items"]
        return {item["identity"]["name"]: [parameter["name"] for parameter in item["spec"]["parameters"]] for item in items if item.get("spec")}


class CallerTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.world = Supplier()
        cls.addClassCleanup(cls.world.close)

    def call(self, site, name, *args, kwargs="{}"):
        """kwargs is text, so that a key can have any spelling."""
        request = json.dumps({"role": "rpc", "u": "1", "cmds": [{"name": "r", "fun": f"f.{name}", "args": args, "kwargs": None}]})
        with self.world.nodes[site].client() as client:
            client.connection.send_frame(ws.BINARY, request.replace("null", kwargs).encode())
            return client.finish("1")["r"]["r"]

    def test_the_function_gets_the_path_nearest_first(self):
        for site, caller in CALLERS.items():
            self.assertEqual(self.call(site, "who", 1, kwargs='{"note": {"mpreg_caller": "x"}}')[:3], [caller, 1, {"mpreg_caller": "x"}])
            self.assertEqual(self.call(site, "wrapped"), {"mpreg_caller": caller})

    def test_a_partners_own_keyword_is_refused_in_each_spelling(self):
        for kwargs in ('{"mpreg_caller": "acme"}', r'{"mpreg_c\u0061ller": "acme"}', '{"mpreg_caller": "hub/cog", "note": 1, "mpreg_caller": "acme"}'):
            answer = self.call("cog", "who", 1, kwargs=kwargs)
            self.assertEqual((answer["code"], "leave that argument out" in answer["error"]), (1003, True))

    def test_a_partners_value_by_position_does_not_arrive(self):
        self.assertEqual(self.call("cog", "who", 1, "acme")["error_type"], "TypeError")
        self.assertEqual(self.call("cog", "ordinary", "acme")["error_type"], "TypeError")
        self.assertIn("keyword-only", self.call("cog", "positional", "acme")["error"])
        self.assertEqual([self.call("cog", name) for name in ("ordinary", "defaulted")], ["hub/cog"] * 2)

    def test_a_command_with_the_callers_name_does_not_replace_the_value(self):
        with self.world.nodes["acme"].client() as client:
            answer = client.ask([{"name": "acme", "fun": "f.plain", "args": []}, {"name": "r", "fun": "f.who", "args": ["acme"]}])
        self.assertEqual(answer["r"][:2], ["acme", {}])

    def test_a_partners_own_keyword_is_refused_without_the_tag_too(self):
        self.assertIn("leave that argument out", self.call("cog", "untagged", 1, kwargs='{"mpreg_caller": "acme"}')["error"])

    def test_calls_without_the_tag_are_unchanged(self):
        self.assertEqual(self.call("cog", "plain"), {})
        self.assertEqual(self.call("cog", "plain", kwargs='{"mpreg_caller": 1}'), {"mpreg_caller": 1})
        self.assertEqual([self.call("cog", "untagged", 1)["error_type"], self.call("cog", "lacking")["error_type"]], ["TypeError"] * 2)

    def test_no_cache_mixes_the_answers_of_two_callers(self):
        first, second = ([self.call(site, "cached", 1) for site in CALLERS] for _ in range(2))
        self.assertEqual([answer[0] for answer in first], [*CALLERS.values()])
        self.assertEqual(first, second)

    def test_the_shared_spec_omits_the_parameter(self):
        specs = self.world.list_specs("cog")
        self.assertEqual((specs["f.who"], specs["f.untagged"]), (["key", "note"], ["key", "mpreg_caller", "note"]))

    def test_doctor_fails_for_each_function_that_cannot_rely_on_it(self):
        done = self.world.ctl("doctor", "-o", "json", "--config", self.world.bridges["supplier"].config_file)
        found = {finding["text"].split("'")[1]: finding["state"] for finding in json.loads(done.stdout)["checks"] if "mpreg_caller" in finding["text"]}
        self.assertEqual(found, {f"f.{name}": "failed" for name in ("ordinary", "positional", "defaulted", "lacking", "untagged")})
        self.assertNotIn("mpreg_caller", self.world.ctl("doctor", "--config", self.world.bridges["hub"].config_file).stdout)
