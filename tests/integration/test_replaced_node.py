# SPDX-License-Identifier: Apache-2.0
"""The URL of a node or bridge passes to a new process while the old one is silent, as when a pod is replaced."""
import pathlib
import unittest

from pods import Pod
from servers import Server, ServerFederations
from test_servers_failover import RULES
from world import World, await_that, free_port


class ReplacedNodeTest(unittest.TestCase):
    def test_the_new_process_gets_the_calls(self):
        self.world = World()
        self.addCleanup(self.world.close)
        entry = self.world.node("entry", "us", free_port(), []).start()
        pod = Pod(self.world.node("pod", "us", free_port(), [entry.url], [("math.add", "public")]))
        pod.member.start()
        entry.await_knows("math.add")
        await_that("the dial", lambda: entry.facts("peer.up", direction="dialed"))
        new = pod.replace()
        entry.await_fact("peer.replaced")
        self.assertEqual(entry.call("math.add", 2, 3), 5)
        self.assertEqual(self.world.executed(new), ["math.add"])

    def test_a_new_process_without_seeds_is_found_when_a_call_waits(self):
        self.world = World()
        self.addCleanup(self.world.close)
        pod = Pod(self.world.node("pod", "us", free_port(), [], [("math.add", "public")]))
        entry = self.world.node("entry", "us", free_port(), [pod.member.start().url]).start()
        entry.await_knows("math.add")
        new = pod.replace()
        with entry.client() as client:
            lost = client.begin_call("math.add", 1, 1)
            entry.await_fact("peer.replaced")
            self.assertNotEqual(client.finish(lost)["r"], {"result_of_call": 2})
        self.assertEqual(entry.call("math.add", 2, 3), 5)
        self.assertEqual(self.world.executed_calls(new), [("math.add", [2, 3])])


class ReplacedAcceptorTest(unittest.TestCase):
    def test_the_far_bridge_dials_beside_its_silent_connection(self):
        """With this keepalive, the old connection would end after three minutes."""
        self.world = world = ThroughPod()
        self.addCleanup(world.close)
        self.assertEqual(world.us.call("eu.charge", 1), 1)
        world.pod.replace()
        world.near.await_fact("link.replaced")
        world.near.await_link("eu")
        self.assertEqual(world.us.call("eu.charge", 2), 2)


class ThroughPod(ServerFederations):
    def _describe(self):
        self.make_authority()
        self.us, self.eu = (self.node(name, name, free_port(), [], [("pay.charge", "")]) for name in ("us", "eu"))
        self.near, far = self.bridge_pair(1, [self.us], [self.eu], RULES.replace("job.", "pay."))
        for bridge in self.near, far:
            config = pathlib.Path(bridge.config_file)
            config.write_text(config.read_text().replace("keepalive: 500ms", "keepalive: 1m"))
        self.pod = Pod(far)

    def await_whole(self):
        self.us.await_knows("eu.charge")


class BridgeInPod(ServerFederations):
    def _describe(self):
        self.make_authority()
        self.us, self.eu = (Server(self, name, name, ["job.same"]) for name in ("us", "eu"))
        self.near, self.far = self.bridge_pair(1, [self.us], [self.eu], RULES)
        self.pod = Pod(self.near)

    def await_whole(self):
        self.us.await_offers(self.near, "eu.same")
        self.eu.await_offers(self.far, "us.same")
        self.near.await_fact("peer.up", direction="accepted", peer=self.us.url)


class SiblingOfPod(BridgeInPod):
    def _describe(self):
        super()._describe()
        self.sibling, _ = self.bridge_pair(2, [self.us], [self.eu], RULES)

    def await_whole(self):
        super().await_whole()
        self.us.await_offers(self.sibling, "eu.same")
        self.sibling.await_dialed(self.near)


class SiblingsBesideNodes(ServerFederations):
    def _describe(self):
        self.make_authority()
        self.us, self.eu = (self.node(name, name, free_port(), [], [("job.same", "")]) for name in ("us", "eu"))
        self.near, _ = self.bridge_pair(1, [self.us], [self.eu], RULES)
        self.sibling, _ = self.bridge_pair(2, [self.us], [self.eu], RULES)
        self.pod = Pod(self.near)

    def await_whole(self):
        for member in self.us, self.sibling:
            member.await_dialed(self.near)
        self.near.await_link("eu")


class ReplacedSiblingTest(unittest.TestCase):
    def test_a_seed_that_still_has_the_old_process_is_not_taken_for_a_dead_one(self):
        """The node refuses the first STATUS of each new process. Whether the link would win that race varies."""
        self.world = world = SiblingsBesideNodes()
        self.addCleanup(world.close)
        world.ctl_ok("--admin", world.sibling.admin_url, "--token-file", world.token_file, "link", "disable", "eu", "--all")
        for _ in range(5):
            new = world.pod.replace()
            new.await_fact("partner.blocked", federation="eu")
            self.assertEqual(new.facts("link.up"), [])
            new.await_fact("peer.up", direction="accepted", peer=world.us.url)


class ReplacedBridgeTest(unittest.TestCase):
    def test_a_server_is_made_to_leave_the_old_process(self):
        self.world = world = BridgeInPod()
        self.addCleanup(world.close)
        self.assertEqual(world.near.facts("peer.stale_dial"), [])
        world.pod.replace().await_fact("peer.stale_dial")
        world.near.await_fact("peer.up", direction="accepted")
        await_that("the second dial", lambda: len(world.near.facts("peer.up", direction="dialed")) == 2)
        await_that("the export", lambda: world.near.link("eu")["functions"]["exported"])
        self.assertEqual((world.us.call("eu.same", 1), world.eu.call("us.same", 2)), (1, 2))
        self.assertEqual(world.far.metric("mpreg_prunes_total", reason="withdrawn"), 0)
        self.assertEqual(world.near.facts("blocks.unconfirmed"), [])

    def test_a_new_process_without_state_does_not_serve_a_partner_that_its_sibling_has_blocked(self):
        """Only the server can name the sibling, and it sends its snapshot to the old process."""
        self.world = world = SiblingOfPod()
        self.addCleanup(world.close)
        world.ctl_ok("--admin", world.sibling.admin_url, "--token-file", world.token_file, "link", "disable", "eu", "--all")
        new = world.pod.replace()
        new.await_fact("partner.blocked", federation="eu")
        new.await_link("eu", "disabled")
        self.assertEqual(new.facts("link.up"), [])
        self.assertEqual(new.facts("blocks.unconfirmed"), [])

        world.ctl_ok("--admin", world.sibling.admin_url, "--token-file", world.token_file, "link", "enable", "eu", "--all")
        new.await_fact("peer.stale_dial")
        world.sibling.stop()
        await_that("the export", lambda: new.link("eu")["functions"]["exported"])
        self.assertEqual(world.eu.call("us.same", 2), 2)


def bridge_names(bridge):
    return [one["bridge"] for one in bridge.get_json("/v1/siblings?fresh=1")["bridges"]]


class SiblingsWithState(ServerFederations):
    def _describe(self):
        self.make_authority()
        self.us = Server(self, "us", "us", ["job.same"])
        self.eu = self.node("eu", "eu", free_port(), [], [("job.same", "")])
        self.near, _ = self.bridge_pair(1, [self.us], [self.eu], RULES)
        self.sibling, _ = self.bridge_pair(2, [self.us], [self.eu], RULES)
        for bridge in self.near, self.sibling:
            config = pathlib.Path(bridge.config_file)
            config.write_text(f"{config.read_text()}state_dir: {bridge.name}.state\n")

    def await_whole(self):
        await_that("us-1 has met us-2", lambda: bridge_names(self.near) == ["us-1", "us-2"])
        await_that("the server lists both", lambda: len(self.us.call("catalog_query", {"entry_type": "topics", "tags": ["mpreg-bridge"]})["items"]) == 2)


class ForgottenSiblingTest(unittest.TestCase):
    """A server lists a killed bridge until its entry expires."""

    def forget_and_stop(self):
        self.world = world = SiblingsWithState()
        self.addCleanup(world.close)
        world.sibling.kill()
        world.near.await_fact("peer.down", peer=world.sibling.url)
        world.ctl_ok("--admin", world.near.admin_url, "--token-file", world.token_file, "status", "--forget", "us-2")
        world.near.stop()
        return world

    def test_the_next_process_does_not_miss_it(self):
        near = self.forget_and_stop().near.start()
        near.await_fact("link.up")
        self.assertEqual(bridge_names(near), ["us-1"])

    def test_the_next_process_asks_it_if_it_has_returned(self):
        world = self.forget_and_stop()
        world.sibling.start().await_link("eu")
        world.ctl("--admin", world.sibling.admin_url, "--token-file", world.token_file, "link", "disable", "eu", "--all")
        near = world.near.start()
        near.await_fact("partner.blocked", federation="eu")
        self.assertEqual(near.facts("link.up"), [])
