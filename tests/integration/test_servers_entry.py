# SPDX-License-Identifier: Apache-2.0
"""How a bridge finds its MPREG servers: balancers, retired seeds, other clusters. Stand-ins, or real servers if REFERENCE is set."""
import concurrent.futures
import contextlib
import itertools
import pathlib
import socket
import threading
import unittest

import mpreg
import pubsub
import ws
from case import SharedTest
from servers import Server, ServerFederations
from world import await_that, free_port

AT_STAKE = "after a restart it would not find its cluster"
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


class Balancer:
    """A TCP load balancer that takes its servers in turn."""

    def __init__(self, servers):
        self.ports = itertools.cycle([int(server.url.rpartition(":")[2]) for server in servers])
        self.listener = socket.create_server(("127.0.0.1", free_port()))
        self.url = f"ws://127.0.0.1:{self.listener.getsockname()[1]}"
        threading.Thread(target=self.accept, daemon=True).start()

    def accept(self):
        with contextlib.suppress(OSError):
            while True:
                client = self.listener.accept()[0]
                threading.Thread(target=self.relay, args=(client, next(self.ports)), daemon=True).start()

    def relay(self, client, port):
        with client, contextlib.suppress(OSError), socket.create_connection(("127.0.0.1", port)) as server:
            back = threading.Thread(target=self.copy, args=(server, client), daemon=True)
            back.start()
            self.copy(client, server)
            back.join()

    @staticmethod
    def copy(source, target):
        with contextlib.suppress(OSError):
            while data := source.recv(65536):
                target.sendall(data)
        with contextlib.suppress(OSError):
            target.shutdown(socket.SHUT_RDWR)

    def close(self):
        self.listener.shutdown(socket.SHUT_RDWR)
        self.listener.close()


class TwoServers(ServerFederations):
    """eu has two servers. Only the second has job.where."""

    more = ""

    def seeds(self):
        return [self.first]

    def _describe(self):
        self.make_authority()
        self.us = Server(self, "us", "us", [])
        self.first = Server(self, "first", "eu", ["job.first"])
        self.second = Server(self, "second", "eu", ["job.where"], [self.first.url])
        self.us_bridge, self.eu_bridge = self.bridge_pair(1, [self.us], self.seeds(), RULES)
        self.edit_eu(lambda text: text + self.more)

    def edit_eu(self, change):
        path = pathlib.Path(self.eu_bridge.config_file)
        path.write_text(change(path.read_text(encoding="utf-8")), encoding="utf-8")

    def await_whole(self):
        self.us.await_offers(self.us_bridge, "eu.where", "eu.first")
        self.eu_bridge.await_dialed(self.second)

    def findings(self, bridge):
        return {finding["id"]: finding for finding in bridge.get_json("/v1/findings?fresh=1")["findings"]}

    def doctor(self, bridge):
        return " ".join(self.ctl("doctor", "--verbose", "--config", bridge.config_file).stdout.split())

    def await_finding(self, bridge, name):
        return await_that(f"the finding {name}", lambda: self.findings(bridge).get(name))


class BehindBalancer(TwoServers):
    def seeds(self):
        self.balancer = Balancer([self.first, self.second])
        return [self.balancer]

    def close(self):
        self.balancer.close()
        super().close()


class WithState(TwoServers):
    more = "state_dir: eu-state\n"


class BalancerTest(SharedTest):
    make_world = BehindBalancer

    def test_each_call_is_answered_by_the_server_that_has_the_function(self):
        with concurrent.futures.ThreadPoolExecutor(12) as pool:
            results = list(pool.map(self.world.us.call, ["eu.where", "eu.first"] * 24))
        self.assertEqual(results, ["second", "first"] * 24)
        self.assertEqual(self.world.eu_bridge.facts("call.forged_answer"), [])

    def test_each_server_gets_each_publication_once(self):
        world = self.world
        with pubsub.Subscriber(world.first, "price.*") as first, pubsub.Subscriber(world.second, "price.*") as second:
            topics = (f"price.warm{number}" for number in itertools.count())
            await_that("a first publication", lambda: pubsub.publish(world.us, next(topics), 0) and first.messages and second.messages)
            for number in range(10):
                pubsub.publish(world.us, "price.new", number)
            for subscriber in first, second:
                subscriber.await_payload(9)
                self.assertEqual(subscriber.payloads("price.new"), list(range(10)))


class RetiredSeedTest(unittest.TestCase):
    def retire_seed(self, make_world):
        self.world = world = make_world()
        self.addCleanup(world.close)
        world.first.kill()
        world.eu_bridge.await_fact("node.dead", node=world.first.url)
        return world

    def crash_once_stored(self, world):
        """A change is confirmed when it is on disk, and each batch of changes has the members.

        The next process gets another port, so that no server can dial it with an earlier invitation.
        """
        world.ctl_ok("--admin", world.eu_bridge.admin_url, "--token-file", world.token_file, "link", "enable", "us")
        world.eu_bridge.kill()
        former_url, world.eu_bridge.url = world.eu_bridge.url, f"ws://127.0.0.1:{free_port()}"
        world.edit_eu(lambda text: text.replace(former_url, world.eu_bridge.url))

    def test_a_restart_finds_the_cluster_by_a_remembered_member(self):
        world = self.retire_seed(WithState)
        for _ in range(2):
            self.crash_once_stored(world)
            world.eu_bridge.start()
            world.eu_bridge.await_dialed(world.second)
        await_that("a call crosses", lambda: world.us.call("eu.where") == "second")
        self.assertIn("docs/tasks/seeds.md", world.doctor(world.eu_bridge))
        self.assertNotIn(AT_STAKE, world.doctor(world.eu_bridge))

    def test_a_bridge_with_none_of_its_former_seeds_remembers_nobody(self):
        world = self.retire_seed(WithState)
        self.crash_once_stored(world)
        elsewhere = f"ws://127.0.0.1:{free_port()}"
        world.edit_eu(lambda text: text.replace(world.first.url, elsewhere))
        world.eu_bridge.start()
        world.eu_bridge.await_fact("seed.unreachable", seed=elsewhere)
        self.assertEqual(world.eu_bridge.facts("peer.up"), [])

    def test_without_state_doctor_says_what_a_restart_would_cost_until_the_seed_is_replaced(self):
        world = self.retire_seed(TwoServers)
        self.assertIn(AT_STAKE, world.doctor(world.eu_bridge))
        world.edit_eu(lambda text: text.replace(world.first.url, world.second.url))
        world.ctl_ok("--admin", world.eu_bridge.admin_url, "--token-file", world.token_file, "reload")
        self.assertNotIn(AT_STAKE, world.doctor(world.eu_bridge))
        self.assertEqual(world.us.call("eu.where"), "second")


class StartAfterCrashTest(unittest.TestCase):
    def test_a_starting_bridge_does_not_export_what_the_cluster_still_lists_of_a_dead_server(self):
        self.world = world = TwoServers()
        self.addCleanup(world.close)
        bridge = world.eu_bridge

        def restart():
            self.assertEqual(bridge.stop(), 0)
            bridge.start()
            bridge.await_dialed(world.first)

        world.second.kill()
        restart()
        await_that("the new process finds the server dead", lambda: bridge.facts("node.dead", node=world.second.url), 60)
        restart()
        bridge.await_link("us")
        await_that("a call crosses", lambda: world.us.call("eu.first") == "first")
        self.assertEqual({item["source_name"] for item in bridge.get_json("/v1/functions?link=us&side=exported")["functions"]}, {"job.first"})
        self.assertIn("job.where", str(world.first.call("rpc_list", {})))
        self.assertEqual(bridge.metric("mpreg_prunes_total", reason="node_dead"), 0)


class TakenSeedTest(unittest.TestCase):
    def test_doctor_warns_of_a_seed_that_another_cluster_has_taken_over(self):
        self.world = world = TwoServers()
        self.addCleanup(world.close)
        world.first.kill()
        path = pathlib.Path(world.first.config_file)
        path.write_text(path.read_text(encoding="utf-8").replace('"cluster_id": "eu"', '"cluster_id": "other"'), encoding="utf-8")
        world.first.start()
        await_that("the stranger listens", lambda: world.first.call("rpc_list", {}), 120)
        said = world.doctor(world.eu_bridge)
        self.assertIn(f"the seed {world.first.url} has the cluster_id other", said)
        self.assertIn(AT_STAKE, said)


class WrongClusterTest(unittest.TestCase):
    def test_a_bridge_with_a_wrong_cluster_id_blames_itself(self):
        self.world = world = TwoServers()
        self.addCleanup(world.close)
        self.assertEqual(world.eu_bridge.stop(), 0)
        world.edit_eu(lambda text: text.replace("cluster_id: eu", "cluster_id: ue"))
        world.eu_bridge.start()
        finding = world.await_finding(world.eu_bridge, "cluster-lost")
        self.assertEqual(finding["party"], "bridge")
        self.assertIn(f"the seed {world.first.url} has another cluster_id", finding["cause"])
        self.assertEqual(world.await_finding(world.eu_bridge, "seed-not-joined")["party"], "bridge")


class FindingsTest(SharedTest):
    make_world = TwoServers

    @contextlib.contextmanager
    def member(self, bridge, url, **status):
        """A member of eu that has dialed the bridge."""
        with contextlib.closing(ws.connect(bridge.url)) as connection:
            connection.send(mpreg.status(url, "eu", **status))
            yield connection
            connection.send(mpreg.goodbye(url, "eu"))

    def test_a_direct_path_to_a_partner_is_a_warning_and_one_to_another_cluster_a_note(self):
        bridge, url = self.world.eu_bridge, f"ws://127.0.0.1:{free_port()}"
        with self.member(bridge, url) as member:
            member.send(mpreg.gossip(url, "eu", nodes=[mpreg.describe_node("ws://127.0.0.1:1", "ap")]))
            self.assertEqual(self.world.await_finding(bridge, "other-cluster")["severity"], "note")
            self.assertNotIn("joined-directly", self.world.findings(bridge))
            # A relayed entry leaves no line in the log.
            self.assertIn("foreign_entry", self.world.await_finding(bridge, "strangers-refused")["remedy"])
            member.send(mpreg.gossip(url, "eu", nodes=[mpreg.describe_node("ws://127.0.0.1:2", "us")]))
            self.assertEqual(self.world.await_finding(bridge, "joined-directly")["severity"], "warning")
            self.assertRegex(self.world.doctor(bridge),
                             r"also joined directly with the cluster us \(ws://127.0.0.1:2\).* ignores the policy and the blocks of link us")

    def test_a_server_that_cannot_be_dialed_is_named_with_each_address_that_was_tried(self):
        bridge, port, published = self.world.eu_bridge, free_port(), f"ws://127.0.0.1:{free_port()}"
        url = f"ws://0.0.0.0:{port}"
        descriptor = mpreg.describe_node(url, "eu")
        descriptor["transport_endpoints"] += mpreg.describe_node(published, "eu")["transport_endpoints"]
        with self.member(bridge, url, metrics={"route_metrics": {}}) as member:
            member.send(mpreg.gossip(url, "eu", nodes=[descriptor]))

            def finding():
                member.send(mpreg.status(url, "eu", metrics={"route_metrics": {}}))
                return self.world.findings(bridge).get("server-not-dialed")
            found = await_that("the finding", finding)
        for address in published, f"ws://127.0.0.1:{port}", url:
            self.assertIn(f"at {address}: connection refused", found["cause"])
        self.assertIn("advertised_urls", found["remedy"])


class RenamedCluster(TwoServers):
    """The cluster of the federation us is called prod."""

    def _describe(self):
        super()._describe()
        for process, old in (self.us, '"cluster_id": "us"'), (self.us_bridge, "cluster_id: us"):
            path = pathlib.Path(process.config_file)
            path.write_text(path.read_text(encoding="utf-8").replace(old, old.replace(": us", ": prod").replace('"us"', '"prod"')), encoding="utf-8")


class RenamedClusterTest(SharedTest):
    make_world = RenamedCluster

    def test_a_partners_cluster_is_recognized_whatever_its_name(self):
        bridge, url = self.world.eu_bridge, f"ws://127.0.0.1:{free_port()}"
        with contextlib.closing(ws.connect(bridge.url)) as member:
            member.send(mpreg.status(url, "eu"))
            member.send(mpreg.gossip(url, "eu", nodes=[mpreg.describe_node("ws://127.0.0.1:2", name) for name in ("us", "prod")]))
            self.assertEqual(self.world.await_finding(bridge, "joined-directly")["subject"], "prod")
            self.assertEqual(self.world.await_finding(bridge, "other-cluster")["subject"], "us")
