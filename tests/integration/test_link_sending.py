# SPDX-License-Identifier: Apache-2.0
"""Real bridges on a link with little `bandwidth`: compression, overtaking, the socket's algorithm, and a stop in mid-transfer."""
import os
import random
import socket

from case import SharedTest
from world import POLICIES, Federations, await_that, free_port


class SlowFederations(Federations):
    def _describe(self):
        self.make_authority()
        port, functions = free_port(), (("text.upper", "public"),)
        self.us_node, self.us_bridge = self.federation(
            "us", functions, [f'{{name: eu, federation: eu, connect: ["127.0.0.1:{port}"], bandwidth: 2Mbit}}'],
            [os.path.join(POLICIES, "us-eu.yaml")])
        self.eu_node, self.eu_bridge = self.federation(
            "eu", functions, ["{name: us, federation: us, accept: true, bandwidth: 4Mbit, congestion_control: reno}"],
            [os.path.join(POLICIES, "eu-us.yaml")], port)

    def await_whole(self):
        self.us_bridge.await_link("eu")
        self.us_node.await_knows("eu.text.upper")


class SendingTest(SharedTest):
    @classmethod
    def make_world(cls):
        return SlowFederations()

    def setUp(self):
        self.world.await_whole()

    def sent(self):
        return self.world.us_bridge.link("eu")["traffic"]["compressed_bytes"]

    def test_arguments_are_compressed(self):
        before = self.sent()
        self.assertEqual(self.world.us_node.call("eu.text.upper", "order " * 100_000), "ORDER " * 100_000)
        self.assertIn(self.sent() - before, range(1, 10_000))

    def test_a_large_argument_is_overtaken_and_survives_a_stop_of_its_bridge(self):
        text, before = random.Random(1).randbytes(450_000).hex(), self.sent()
        with self.world.us_node.client() as client:
            large = client.begin_call("eu.text.upper", text)
            await_that("the transfer has begun", lambda: self.sent() > before + 5000)
            small = client.begin_call("eu.text.upper", "a")
            self.assertEqual(client.next_answer()["u"], small)
            self.assertEqual(self.world.us_bridge.stop(), 0)
            self.world.us_bridge.start()
            answer = client.finish(large)
            self.assertEqual(answer["r"], {"result_of_call": text.upper()}, answer["error"])

    def test_sockets_use_bbr_where_the_kernel_allows_it(self):
        with socket.socket() as probe:
            try:
                probe.setsockopt(socket.IPPROTO_TCP, socket.TCP_CONGESTION, b"bbr")
            except OSError:
                self.skipTest("the kernel does not allow BBR")
        await_that("the sockets have reported", lambda: [
            bridge.link(link)["socket"]["congestion_control"]
            for bridge, link in ((self.world.us_bridge, "eu"), (self.world.eu_bridge, "us"))] == ["bbr", "reno"])
