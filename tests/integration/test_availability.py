# SPDX-License-Identifier: Apache-2.0
"""Bridges stop, restart and drain while both federations call a function that must not run twice (docs/concepts/availability.md).

ROLLING_STOPS sets the number of stops of the rolling restart.
"""
import os
import signal
import unittest

from load import Load
from world import Federations, ThreeFederations, await_that, free_port

POLICY = """policy: {own}-{far}
federation: {own}
links: [{links}]
export:
  rules:
    - {{id: all, match: {{function: "{{name**}}"}}, set: {{function: "{own}.{{name}}"}}, action: accept}}
import:
  rules:
    - {{id: theirs, match: {{function: "{far}.**"}}, action: accept}}
"""
FAR = {"us": "eu", "eu": "us"}


class Topology(Federations):
    """One node a side. `pairs`: the numbers of the bridges of us and eu that are linked; us dials."""

    def __init__(self, pairs, more=""):
        self.links = {}
        for us, eu in pairs:
            self.links.setdefault(f"eu-{eu}", []).append(f"us-{us}")
            self.links.setdefault(f"us-{us}", []).append(f"eu-{eu}")
        self.more = more
        super().__init__()

    def _describe(self):
        self.make_authority()
        self.token = self.write("token", "t" * 32)
        self.nodes = {own: self.node(f"{own}-node", own, free_port(), [], [("pay.charge", "public")]) for own in FAR}
        ports = {name: free_port() for name in self.links}
        self.bridges = {}
        for name, peers in self.links.items():
            own = name[:2]
            self.make_certificate(own, name)
            links = [f"{{name: {peer}, federation: {FAR[own]}, bridge: {peer}, "
                     + (f'connect: ["127.0.0.1:{ports[peer]}"]}}' if own == "us" else "accept: true}") for peer in peers]
            policy = self.write(f"{name}.policy", POLICY.format(own=own, far=FAR[own], links=", ".join(peers)))
            self.bridges[name] = self.bridge(name, own, free_port(), [self.nodes[own].url], links, ports[name], [policy],
                                             token_file=self.token, more=self.more)

    def offering(self, own):
        """The bridges whose import the node of this federation sees."""
        urls = {item["node_id"] for item in self.nodes[own].call("rpc_list")["items"]
                if item["identity"]["name"] == f"{FAR[own]}.pay.charge"}
        return {name for name, bridge in self.bridges.items() if bridge.url in urls}

    def await_whole(self):
        for own, node in self.nodes.items():
            names = {name for name in self.bridges if name.startswith(own)}
            for name in names:
                await_that(f"{name} is ready", self.bridges[name].is_ready)
                self.bridges[name].await_connected([node, *(self.bridges[other] for other in names)])
            await_that(f"{names} offer their import", lambda own=own, names=names: self.offering(own) == names)


class UnderLoad(unittest.TestCase):
    def begin(self, pairs, more=""):
        self.world = Topology(pairs, more)
        self.addCleanup(self.world.close)
        return self.world

    def load(self):
        self.loads = {own: Load(node, f"{FAR[own]}.pay.charge", clients=2, depth=2) for own, node in self.world.nodes.items()}
        self.world.helpers += self.loads.values()
        self.flow()

    def flow(self):
        for load in self.loads.values():
            load.await_more(40)

    def restart(self, name):
        self.assertEqual(self.world.bridges[name].stop(), 0)
        self.world.bridges[name].start()
        self.world.await_whole()
        self.flow()

    def assert_each_ran_once(self):
        for own, load in self.loads.items():
            load.stop()
            self.assertEqual(load.failed[:3], [])
            ran = [arguments[0] for _, arguments in self.world.executed_calls(self.world.nodes[FAR[own]])]
            self.assertTrue(sorted(ran) == sorted(load.called), f"{len(ran)} executions of {len(load.called)} calls")


class OneBridge(UnderLoad):
    def test_a_restart_of_either_bridge_fails_no_call(self):
        self.begin([(1, 1)])
        self.load()
        for name in ("eu-1", "us-1", "eu-1"):
            self.restart(name)
        self.assert_each_ran_once()

    def test_a_held_call_fails_when_the_far_bridge_does_not_return(self):
        world = self.begin([(1, 1)], "restart_grace: 1s\n")
        world.bridges["eu-1"].stop()
        error = world.nodes["us"].call("eu.pay.charge", 1)
        self.assertEqual((error["code"], error["details"]["executed"]), (2002, False))
        world.nodes["eu"].await_forgets("us.pay.charge")

    def test_int_stops_for_good(self):
        world = self.begin([(1, 1)], "restart_grace: 60s\n")
        world.bridges["eu-1"].popen.send_signal(signal.SIGINT)
        world.nodes["eu"].await_forgets("us.pay.charge")
        world.bridges["us-1"].await_link("eu-1", "down")
        self.assertEqual(world.nodes["us"].call("eu.pay.charge", 1)["code"], 2002)


class TwoPairs(UnderLoad):
    def test_the_other_pair_carries_all_calls_while_one_bridge_is_stopped(self):
        world = self.begin([(1, 1), (2, 2)])
        self.load()
        world.bridges["eu-1"].stop()
        await_that("us-1 withdraws", lambda: world.offering("us") == {"us-2"})
        self.flow()
        world.bridges["eu-1"].start()
        world.await_whole()
        self.assert_each_ran_once()

    def test_calls_made_after_a_kill_succeed(self):
        world = self.begin([(1, 1), (2, 2)])
        world.bridges["eu-1"].kill()
        world.bridges["us-1"].await_link("eu-1", "suspended")
        self.load()
        self.assert_each_ran_once()

    def test_a_drain_fails_no_call(self):
        world = self.begin([(1, 1), (2, 2)])
        self.load()
        world.ctl_ok("-a", world.bridges["us-1"].admin_url, "-T", world.token, "link", "drain", "eu-1")
        world.bridges["us-1"].await_link("eu-1", "drained")
        self.flow()
        self.assert_each_ran_once()


class FullMesh(UnderLoad):
    def test_a_rolling_restart_fails_no_call(self):
        names = list(self.begin([(1, 1), (1, 2), (2, 1), (2, 2)]).bridges)
        self.load()
        for stop in range(int(os.environ.get("ROLLING_STOPS", "4"))):
            self.restart(names[stop % len(names)])
        self.assert_each_ran_once()


class Spokes(ThreeFederations):
    """Everything passes, without limits."""

    US = (("pay.charge", "public"),)

    def federation(self, name, functions, links, policies, link_port=None, more=""):
        policy = self.write(f"{name}.policy", f"policy: {name}\nlinks: [{'us, ap' if name == 'eu' else 'eu'}]\n"
                            "export: {rules: [{id: all, transit: true, action: accept}]}\n"
                            "import: {rules: [{id: all, action: accept}]}\n")
        return super().federation(name, functions, links, [policy], link_port, more)

    def await_whole(self):
        self.ap_node.await_knows("pay.charge")


class Transit(unittest.TestCase):
    def test_a_restart_of_the_hub_or_of_the_serving_spoke_fails_no_call(self):
        self.world = world = Spokes()
        self.addCleanup(world.close)
        load = Load(world.ap_node, "pay.charge", clients=2, depth=2)
        world.helpers.append(load)
        for bridge in (world.us_bridge, world.eu_bridge):
            load.await_more(40)
            bridge.stop()
            bridge.start()
        load.await_more(40)
        load.stop()
        self.assertEqual(load.failed[:3], [])
        self.assertEqual(len(world.executed(world.us_node)), len(load.called))


class HubAndDirectLink(Federations):
    """ap reaches the node of us through the hub eu and us-1, and directly through us-2. A broken link's session outlasts a call's deadline."""

    def _describe(self):
        self.make_authority()
        self.token = self.write("token", "t" * 32)
        self.nodes = {own: self.node(f"{own}-node", own, free_port(), [], [("pay.charge", "public")] if own == "us" else [])
                      for own in ("us", "eu", "ap")}
        hub_port, direct_port = free_port(), free_port()
        dials_hub = f'{{name: eu, federation: eu, connect: ["127.0.0.1:{hub_port}"]}}'
        self.hub = self.add("eu-1", {name: f"{{name: {name}, federation: {name}, accept: true}}" for name in ("us", "ap")}, hub_port)
        self.spoke = self.add("us-1", {"eu": dials_hub})
        self.direct = self.add("us-2", {"ap": "{name: ap, federation: ap, accept: true}"}, direct_port)
        self.caller = self.add("ap-1", {"eu": dials_hub, "us": f'{{name: us, federation: us, connect: ["127.0.0.1:{direct_port}"]}}'})

    def add(self, name, links, link_port=None):
        own = name[:2]
        self.make_certificate(own, name)
        policy = self.write(f"{name}.policy", f"policy: {name}\nlinks: [{', '.join(links)}]\n"
                            f"export: {{rules: [{{id: all, transit: {'true' if own == 'eu' else 'false'}, action: accept}}]}}\n"
                            "import: {rules: [{id: all, action: accept}]}\n")
        return self.bridge(name, own, free_port(), [self.nodes[own].url], links.values(), link_port, [policy], token_file=self.token,
                           more="resume_window: 5m\n")

    def await_whole(self):
        for name in ("eu", "us"):
            await_that(f"the import from {name}", lambda name=name: self.caller.link(name)["functions"]["imported"] == 1)
        self.nodes["ap"].await_knows("pay.charge")


class Recall(unittest.TestCase):
    def test_a_call_that_a_hub_holds_takes_a_link_that_comes_up_later(self):
        self.world = world = HubAndDirectLink()
        self.addCleanup(world.close)
        world.ctl_ok("-a", world.caller.admin_url, "-T", world.token, "link", "disable", "us")
        world.caller.await_link("us", "disabled")
        world.spoke.kill()
        await_that("the hub has lost its link", lambda: world.hub.link("us")["state"] != "up")
        with world.nodes["ap"].client() as client:
            call = client.begin_call("pay.charge", 1)
            await_that("the hub holds the call", lambda: world.hub.metric("mpreg_calls_in_flight", port="ap") == 1)
            world.ctl_ok("-a", world.caller.admin_url, "-T", world.token, "link", "enable", "us")
            self.assertEqual(client.finish(call)["r"], {"result_of_call": 1})
        self.assertEqual(world.executed(world.nodes["us"]), ["pay.charge"])
        self.assertEqual(world.hub.metric("mpreg_calls_total", port="ap", result="link_down"), 1)
