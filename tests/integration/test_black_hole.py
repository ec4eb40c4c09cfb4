# SPDX-License-Identifier: Apache-2.0
"""A path that silently drops large packets, made with nftables in a network namespace of the test's own."""
import ctypes
import json
import os
import random
import signal
import subprocess
import unittest

from authority import Authority
from world import POLICIES, Federations, await_that, free_port

CLONE_NEWNET = 0x40000000
LIBC = ctypes.CDLL(None, use_errno=True)
TEXT = random.Random(1).randbytes(3000).hex()


class Pair(Federations):
    """us dials eu."""

    def __init__(self, link_keys, acceptor_keys):
        self.link_keys, self.acceptor_keys = link_keys, acceptor_keys
        super().__init__(starts=False)

    def _describe(self):
        self.make_authority()
        self.port, functions = free_port(), (("text.upper", "public"),)
        self.us_node, self.us_bridge = self.federation(
            "us", functions, [f'{{name: eu, federation: eu, connect: ["127.0.0.1:{self.port}"]{self.link_keys}}}'],
            [os.path.join(POLICIES, "us-eu.yaml")])
        self.eu_node, self.eu_bridge = self.federation(
            "eu", functions, [f"{{name: us, federation: us, accept: true{self.acceptor_keys}}}"],
            [os.path.join(POLICIES, "eu-us.yaml")], self.port)

    def await_whole(self):
        self.us_node.await_knows("eu.text.upper")
        self.eu_node.await_knows("us.text.upper")


class BlackHoleCase(unittest.TestCase):
    def enter_namespace(self):
        """This thread and its children, until the test ends."""
        outside = os.open("/proc/thread-self/ns/net", os.O_RDONLY)
        self.addCleanup(os.close, outside)
        if LIBC.unshare(CLONE_NEWNET) != 0:
            self.skipTest("a network namespace needs root")
        self.addCleanup(lambda: self.assertEqual(LIBC.setns(outside, CLONE_NEWNET), 0))
        # Without segmentation offload, the filter sees packets as a wire does.
        subprocess.run(["ip", "link", "set", "lo", "up", "mtu", "1500", "gso_max_segs", "1"], check=True)

    def make_path(self, mtu, directions, link_keys="", acceptor_keys=""):
        """directions: `dport` is towards eu, `sport` towards us."""
        self.enter_namespace()
        self.world = Pair(link_keys, acceptor_keys)
        self.addCleanup(self.world.close)
        rules = "".join(f"tcp {one} {self.world.port} meta length > {mtu} drop\n" for one in directions)
        subprocess.run(["nft", "-f", "-"], text=True, check=True,
                       input=f"table inet path {{\nchain hole {{\ntype filter hook input priority 0\n{rules}}}\n}}\n")
        return self.world

    def findings(self):
        said = json.loads(self.world.ctl("-o", "json", "doctor", self.world.us_bridge.config_file).stdout)
        return [(one["state"], one["help"]) for one in said["checks"] if "MTU" in one["text"]]

    def expect_diagnosis(self, mss):
        bridge = self.world.us_bridge
        bridge.await_fact("link.mtu", mss=mss, advice=r"links\[\]\.mss")
        await_that("both bridges are ready", lambda: bridge.is_ready() and self.world.eu_bridge.is_ready())
        socket = bridge.link("eu")["socket"]
        self.assertEqual((socket["mss"], socket["mss_guessed"]), (mss, True))
        self.assertEqual(self.findings(), [("warning", f"correct the MTU of the path, or write mss: {mss} in this link")])


class HoleFromTheDialer(BlackHoleCase):
    def test_the_call_passes_and_a_reload_with_the_key_ends_the_warning(self):
        world = self.make_path(1400, ["dport"])
        world.start()
        self.assertEqual(world.us_node.call("eu.text.upper", TEXT), TEXT.upper())
        self.assertEqual(world.executed(world.eu_node), ["text.upper"])
        self.expect_diagnosis(1200)
        self.assertGreaterEqual(world.us_bridge.link("eu")["session"]["flaps"], 2)
        with open(world.us_bridge.config_file, encoding="utf-8") as file:
            world.write("us-1.yaml", file.read().replace("connect:", "mss: 1200, connect:"))
        world.us_bridge.popen.send_signal(signal.SIGHUP)
        world.eu_bridge.kill()
        world.eu_bridge.start()
        await_that("the key is in use", lambda: [world.us_bridge.link("eu")["socket"][key] for key in ("mss", "mss_guessed")] == [1200, False])
        self.assertEqual(self.findings(), [])

    def test_the_key_limits_both_directions_from_the_start(self):
        world = self.make_path(700, ["dport", "sport"], ", mss: 660")
        world.start()
        self.assertEqual(world.us_node.call("eu.text.upper", TEXT), TEXT.upper())
        link = world.us_bridge.link("eu")
        self.assertEqual((link["socket"]["mss"], link["socket"]["mss_guessed"]), (660, False))
        self.assertEqual(self.findings(), [])


class HoleFromTheAcceptor(BlackHoleCase):
    def test_the_key_of_the_side_that_accepts_limits_both_directions(self):
        world = self.make_path(700, ["dport", "sport"], acceptor_keys=", mss: 660")
        world.start()
        self.assertEqual(world.us_node.call("eu.text.upper", TEXT), TEXT.upper())
        link = world.us_bridge.link("eu")
        self.assertEqual((link["session"]["dials"] - link["session"]["dials_refused"], link["socket"]["mss"]), (1, None))

    def test_the_link_is_not_ready_until_the_call_passes(self):
        world = self.make_path(1400, ["sport"])
        world.start()
        with world.eu_node.client() as client:
            call = client.begin_call("us.text.upper", TEXT)
            await_that("the link stalls", lambda: world.us_bridge.link("eu")["session"]["stalls"] > 0
                       and "links[].mss" in "".join(world.us_bridge.get_json("/v1/status")["reasons"])
                       and not world.us_bridge.is_ready())
            self.assertEqual(client.finish(call)["r"], {"result_of_call": TEXT.upper()})
        self.expect_diagnosis(1200)


class HoleInTheHandshake(BlackHoleCase):
    def test_long_certificate_chains_pass(self):
        world = self.make_path(1400, ["dport", "sport"])
        issuer = Authority(world, "intermediate", Authority(world, "ca"))
        for name in ("us-1", "eu-1"):
            names = [f"URI:spiffe://mpreg/federation/{name[:2]}/bridge/{name}", *(f"DNS:host-{i}.example" for i in range(80))]
            issuer.issue(name, names=",".join(names))
        world.start()
        self.assertTrue(world.us_bridge.link("eu")["session"]["dials_refused"])
        self.assertEqual(world.us_node.call("eu.text.upper", TEXT), TEXT.upper())
        self.expect_diagnosis(1200)
