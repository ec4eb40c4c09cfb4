# SPDX-License-Identifier: Apache-2.0
"""The production settings of MPREG 0.3. Drain and namespace policy also run on stand-ins; the rest needs REFERENCE_0_3."""
import pathlib
import subprocess
import tomllib
import unittest

import dialects
import pubsub
from servers import MONITORING_TOKEN, Server, ServerFederations, reference_script
from test_cluster_secrets import add_keys, findings, write_secret
from topic_world import count
from world import World, await_that, free_port

CHECKOUT = dialects.checkout("0.3")
RULES = """\
export: {rules: [{id: jobs, match: {function: "job.{op}"}, set: {function: "OWN.{op}"}, action: accept}]}
import: {rules: [{id: far, match: {function: "FAR.*"}, action: accept}]}
topics:
  export:
    rules:
      - {id: orders, match: {topic: "OWN.orders.*"}, keep: {for: 1h}, action: accept}
      - {id: news, match: {topic: "OWN.news.**"}, action: accept}
  import:
    rules:
      - {id: kept, match: {topic: "FAR.orders.*"}, keep: {for: 1h}, action: accept}
      - {id: live, match: {topic: "FAR.news.**"}, action: accept}
"""


class Shop(ServerFederations):
    """us has servers of 0.3 with these keys each, and eu a node. Nothing waits for the link, since some settings keep the bridge out."""

    def __init__(self, *servers, keys=None, secret=""):
        self.shape = servers, keys, secret
        super().__init__(starts=False)
        for process in self.processes:
            process.start()

    def _describe(self):
        servers, keys, secret = self.shape
        self.make_authority()
        self.servers = []
        for number, real in enumerate(servers):
            self.servers.append(Server(self, f"us{number}", "us", ["job.where"], [server.url for server in self.servers], version="0.3", **real))
        self.eu = self.node("eu", "eu", free_port(), [], [("job.same", "")])
        self.near, self.far = self.bridge_pair(1, self.servers, [self.eu], RULES)
        if keys:
            write_secret(self, "secret", secret)
            add_keys(self.near, f"  {keys}: secret\n  seeds:")

    def bridge(self, name, *arguments, more="", **options):
        return super().bridge(name, *arguments, more=f"{more}state_dir: {name}-state\n", **options)

    def await_calls(self):
        await_that("eu has the import", lambda: self.eu.knows("us.where"), 120)
        await_that("eu calls us", lambda: self.eu.call("us.where") in [server.name for server in self.servers])

    def subscribe(self, server):
        """It has got a publication of each rule."""
        reader = pubsub.Subscriber(server, "eu.#")
        self.helpers.append(reader)
        for topic in ("eu.news.first", "eu.orders.first"):
            await_that(f"{topic} crosses", lambda topic=topic: reader.payloads(topic) or not pubsub.publish(self.eu, topic, "first"))
        await_that("all is confirmed", lambda: self.far.get_json("/v1/topics")["links"][0]["export"]["rules"][0]["stream"]["waiting"] == 0)
        return reader


def monitored():
    return {"settings": {"monitoring_enabled": True, "monitoring_host": "127.0.0.1", "monitoring_port": free_port(), "monitoring_auth_token": MONITORING_TOKEN}}


class SettingsCase(unittest.TestCase):
    def open(self, *servers, **options):
        world = Shop(*servers, **options)
        self.addCleanup(world.close)
        return world


class DrainTest(SettingsCase):
    def test_calls_go_to_the_other_server_and_return(self):
        world = self.open(monitored(), monitored())
        drained, other = world.servers
        world.await_calls()
        await_that("both servers get calls", lambda: len({world.eu.call("us.where") for _ in range(4)}) == 2, 120)
        drained.drain()
        self.assertEqual({world.eu.call("us.where") for _ in range(10)}, {other.name})
        await_that("the finding", lambda: findings(world.near).get("server-drained", {}).get("subject") == drained.url)
        drained.drain(False)
        await_that("it is used again", lambda: world.eu.call("us.where") == drained.name)
        self.assertEqual(world.near.facts("breaker.opened"), [])

    def test_the_call_that_meets_the_drain_of_the_only_server_waits(self):
        world = self.open(monitored())
        server, = world.servers
        world.await_calls()
        server.drain()
        with world.eu.client() as client:
            waiting = client.begin([{"name": "r", "fun": "us.where", "args": []}])
            world.near.await_fact("peer.drained")
            server.drain(False)
            self.assertEqual(client.finish(waiting)["r"], {"r": server.name})

    def test_publications_wait_for_the_only_server_and_a_refusal_confirms_nothing(self):
        world = self.open(monitored())
        server, = world.servers
        world.await_calls()
        reader = world.subscribe(server)
        server.drain()
        for number in range(20):
            pubsub.publish(world.eu, "eu.orders.new", number)
        world.near.await_fact("peer.drained")
        pubsub.publish(world.eu, "eu.news.new", "live")
        await_that("the finding", lambda: "server-drained" in findings(world.near))
        self.assertEqual(reader.payloads("eu.orders.new"), [])
        with world.eu.client() as client:
            waiting = client.begin([{"name": "r", "fun": "us.where", "args": []}])
            server.drain(False)
            self.assertEqual(client.finish(waiting)["r"], {"r": server.name})
        reader.await_payload(19)
        reader.await_payload("live")
        self.assertEqual(reader.payloads("eu.orders.new"), [*range(20)])


class NamespacePolicyTest(SettingsCase):
    def test_denied_publications_are_counted_or_wait_and_the_finding_names_both_rules(self):
        world = self.open(monitored())
        server, = world.servers
        world.await_calls()
        reader = world.subscribe(server)
        server.apply_namespace_rules({"namespace": "eu", "owners": ["eu"]}, {"namespace": "eu.news.open", "owners": ["us"]},
                                     {"namespace": "eu.news.open.gold", "visibility_tenants": ["t"]})
        await_that("the bridge has the policy", lambda: count(world.near, "import", "server_denied") or not pubsub.publish(world.eu, "eu.news.probe", 0))
        pubsub.publish(world.eu, "eu.news.open.sync", "sync")
        reader.await_payload("sync")
        before = count(world.near, "import", "server_denied")
        for topic in ("eu.news.opening", "eu.news.open.gold", "eu.news.open.silver"):
            pubsub.publish(world.eu, topic, topic)
        reader.await_payload("eu.news.open.silver")
        self.assertEqual(count(world.near, "import", "server_denied"), before + 2)
        cause = await_that("the finding", lambda: findings(world.near).get("server-denies-topic"))["cause"]
        self.assertTrue("'live'" in cause and "'eu.news.open.gold'" in cause, cause)
        for number in range(5):
            pubsub.publish(world.eu, "eu.orders.new", number)
        await_that("the kept ones wait", lambda: "'kept'" in findings(world.near)["server-denies-topic"]["cause"])
        server.apply_namespace_rules({"namespace": "eu", "owners": ["eu", "us"]})
        reader.await_payload(4)
        self.assertEqual(reader.payloads("eu.orders.new"), [*range(5)])
        await_that("the finding ends", lambda: "server-denies-topic" not in findings(world.near))


@unittest.skipUnless(CHECKOUT, "REFERENCE_0_3 is not set")
class RealSettingsTest(SettingsCase):
    def check_traffic(self, world):
        server, = world.servers
        world.await_calls()
        server.await_offers(world.near, "eu.same")
        await_that("us calls eu", lambda: server.call("eu.same", 7) == world.eu.call("job.same", 7), 60)
        world.subscribe(server)
        with pubsub.Subscriber(world.eu, "us.news.*") as reader:
            await_that("a publication leaves us", lambda: reader.payloads() or not pubsub.publish(server, "us.news.new", 1), 60)

    def test_each_shipped_profile_carries_calls_and_publications_both_ways(self):
        profiles = sorted(pathlib.Path(CHECKOUT, "mpreg/profiles").glob("*.toml"))
        self.assertEqual(len(profiles), 7)
        for path in profiles:
            with self.subTest(path.name):
                profile = tomllib.loads(path.read_text())["mpreg"]
                secret = profile.get("fabric_gossip_hmac_secret")
                world = Shop({"profile": str(path), **monitored()}, keys=secret and "gossip_secret_file", secret=secret)
                try:
                    if not profile.get("discovery_policy_default_allow", True):
                        world.servers[0].apply_namespace_rules(*({"namespace": name, "owners": ["us"]} for name in ("eu", "us", "job")), default_allow=False)
                    self.check_traffic(world)
                finally:
                    world.close()

    def test_without_the_secret_or_with_another_the_finding_names_the_key(self):
        world = self.open({"settings": {"fabric_gossip_require_hmac": True, "fabric_gossip_hmac_secret": "right"}}, keys="gossip_secret_file", secret="wrong")
        self.assertIn("cluster.gossip_secret_file", await_that("the finding", lambda: findings(world.near).get("gossip-secret-differs"), 120)["remedy"])
        self.assertFalse(world.eu.knows("us.where"))
        write_secret(world, "secret", "right")
        self.check_traffic(world)

    def test_the_token_lets_the_bridge_and_mpregctl_in(self):
        world = self.open({"settings": {"rpc_auth_token": "right"}}, keys="token_file", secret="wrong")
        await_that("the finding", lambda: "cluster.token_file" in findings(world.near)["seed-not-joined"]["remedy"], 120)
        write_secret(world, "secret", "right")
        world.await_calls()
        await_that("us calls eu", lambda: world.ctl("--config", world.near.config_file, "call", "eu.same", "7").returncode == 0, 60)

    def test_doctor_names_a_node_without_the_token_that_the_server_has_dialed(self):
        world = self.open({"settings": {"rpc_auth_token": "right"}}, keys="token_file", secret="right")
        node = world.node("open", "us", free_port(), [world.servers[0].url, world.near.url]).start()
        await_that("the server has dialed the node", lambda: node.knows("job.where") and node.call("job.where") == world.servers[0].name, 120)
        done = world.ctl("--config", node.config_file, "doctor")
        self.assertEqual(done.returncode, 1)
        self.assertIn("node.token_file", done.stdout)

    def test_mpreg_accepts_the_signature_of_drawn_messages(self):
        world = World()
        self.addCleanup(world.close)
        write_secret(world, "secret", "sécret " * 12 + ".")
        node = add_keys(world.node("node", "us", free_port(), []), "  gossip_secret_file: secret\n  seeds:")
        node.start().await_fact("node.ready")
        command, environment = reference_script("signatures.py", "0.3")
        done = subprocess.run([*command, node.url, "us", "sécret " * 12 + ".", "1", "4000"], env=environment, capture_output=True, text=True, timeout=300, check=False)
        self.assertEqual(done.stdout, "4000\n", done.stderr)
