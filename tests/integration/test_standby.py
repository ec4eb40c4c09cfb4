# SPDX-License-Identifier: Apache-2.0
"""A standby gets the calls of a function when its provider is broken, and not because of what callers do."""
import json
import os
import sys
from pathlib import Path

from case import SharedTest
from world import Federations, Member, await_that, free_port

EXPORT = "export: {rules: [{id: all, match: {function: '**'}, transit: true, action: accept}]}\n"

# Answers with "local", and exits at its start or at a call while the file in its argument exists.
FRAGILE_WORKER = """import json, os, sys
broken = lambda: os.path.exists(sys.argv[1])
while not broken() and (line := sys.stdin.readline()) and not broken():
    print(json.dumps({"id": json.loads(line)["id"], "result": "local"}), flush=True)
sys.exit(1)
"""


class Partners(Federations):
    def policy(self, own, link, rules):
        return self.write(f"{own}-{link}.yaml", f"policy: {own}-{link}\nlinks: {link}\n{rules}")

    def spoke(self, name, functions, rules, hub_port):
        """A federation that dials the hub."""
        link = f'{{name: hub, federation: hub, connect: ["127.0.0.1:{hub_port}"]}}'
        return self.federation(name, functions, [link], [self.policy(name, "hub", rules)])[0]


class Hub(Partners):
    """The hub prefers `first` to `second`. `hasty` calls through the hub, and allows only 100 ms."""

    def _describe(self):
        self.make_authority()
        port = free_port()
        imports = "import: {rules: [{id: all, %saction: accept}]}\n"
        self.first, self.second = (self.spoke(name, [("gate.pass", ""), ("text.upper", "")], EXPORT, port) for name in ("first", "second"))
        self.hasty = self.spoke("hasty", [], imports % "limits: {timeout: 100ms}, ", port)
        policies = [self.policy("hub", "first", imports % "set: {preference: 200}, "), self.policy("hub", "second", imports % ""),
                    self.policy("hub", "hasty", EXPORT)]
        links = [f"{{name: {name}, federation: {name}, accept: true}}" for name in ("first", "second", "hasty")]
        self.caller, self.hub = self.federation("hub", [], links, policies, port)

    def await_whole(self):
        for name in ("first", "second"):
            await_that(f"the hub imports from {name}", lambda name=name: self.hub.link(name)["functions"]["imported"] == 2)
        for node in (self.caller, self.hasty):
            node.await_knows("gate.pass", "text.upper")


class HubTest(SharedTest):
    make_world = Hub

    def test_timeouts_of_a_partner_move_no_call_of_the_hub(self):
        world = self.world
        for _ in range(10):
            self.assertEqual(world.hasty.call("gate.pass", world.path("closed"), 1)["error_type"], "deadline_exceeded")
        world.open_gate("closed")
        for _ in range(5):
            self.assertEqual(world.caller.call("gate.pass", world.path("closed"), "own"), "own")
        self.assertEqual([arguments for _, arguments in world.executed_calls(world.second) if "own" in arguments], [])

    def test_bad_arguments_move_no_call_to_the_standby(self):
        world = self.world
        for _ in range(3):
            self.assertEqual(world.caller.call("text.upper", "good"), "GOOD")
            for _ in range(8):
                self.assertEqual(world.caller.call("text.upper", 1)["error_type"], "AttributeError")
        self.assertNotIn("text.upper", world.executed(world.second))


class LocalFunction(Partners):
    """The hub's node serves text.upper itself, and imports it from `standby` with `overlap: failover`."""

    def _describe(self):
        self.make_authority()
        self.make_certificate("hub", "hub-1")
        port, ports = free_port(), (free_port(), free_port())
        self.spoke("standby", [("text.upper", "")], EXPORT, port)
        worker = [sys.executable, self.write("fragile.py", FRAGILE_WORKER), self.path("broken")]
        config = {"node": {"cluster_id": "hub", "listen": f"ws://127.0.0.1:{ports[0]}"}, "admin": {"listen": f"127.0.0.1:{ports[1]}"},
                  "log": {"format": "json"}, "functions": [{"name": "text.upper", "version": "1.0.0", "exec": worker}]}
        self.local = Member(self, "hub-node", "mpreg-node", json.dumps(config), ports)
        self.processes.append(self.local)
        policy = self.policy("hub", "standby", "import: {overlap: failover, rules: [{id: all, action: accept}]}\n")
        self.hub = self.bridge("hub-1", "hub", free_port(), [self.local.url], ["{name: standby, federation: standby, accept: true}"],
                               link_port=port, policies=[policy])

    def await_whole(self):
        self.hub.await_connected([self.local])
        await_that("the hub has the import", lambda: self.hub.link("standby")["functions"]["imported"])


class LocalFunctionTest(SharedTest):
    make_world = LocalFunction

    def answer(self):
        """The result, or the whole error."""
        with self.world.local.client() as client:
            answer = client.finish(client.begin_call("text.upper", "standby"))
        return answer["error"] or answer["r"]["result_of_call"]

    def test_the_import_takes_over_while_the_worker_crashes(self):
        await_that("the local function answers", lambda: self.answer() == "local")
        Path(self.world.path("broken")).touch()
        await_that("the import answers", lambda: self.answer() == "STANDBY")
        self.assertEqual([self.answer() for _ in range(20)], ["STANDBY"] * 20)
        os.remove(self.world.path("broken"))
        await_that("the local function answers again", lambda: self.answer() == "local")
