# SPDX-License-Identifier: Apache-2.0
"""A circuit breaker in a running bridge: calls avoid a node that has failed, but never the last one."""
import os

from case import SharedTest
from world import POLICIES, Federations, free_port


class TwoProviders(Federations):
    def _describe(self):
        self.make_authority()
        link_port = free_port()
        self.caller, _ = self.federation("us", (), [f'{{name: eu, federation: eu, connect: ["127.0.0.1:{link_port}"]}}'],
                                         [os.path.join(POLICIES, "us-eu.yaml")])
        first, self.far = self.federation(
            "eu", [("text.upper", "public"), ("text.reverse", "public")], ["{name: us, federation: us, accept: true}"],
            [os.path.join(POLICIES, "eu-us.yaml")], link_port, more="breaker: {failures: 1, open_time: 10m}\n")
        self.providers = [first, self.node("second", "eu", free_port(), [first.url], [("text.upper", "public"), ("only.here", "public")])]

    def await_whole(self):
        self.far.await_connected(self.providers)
        self.caller.await_knows("eu.text.upper", "eu.text.reverse", "eu.only.here")


class BreakerTest(SharedTest):
    make_world = TwoProviders

    def test_calls_avoid_a_failed_node_but_not_the_last_one(self):
        world = self.world
        self.assertEqual(world.caller.call("eu.text.upper", 1)["error_type"], "AttributeError")
        self.assertEqual(world.far.metric("mpreg_breakers_open", port="us"), 1)
        for _ in range(5):
            self.assertEqual(world.caller.call("eu.text.upper", "a"), "A")
        self.assertEqual(sorted(len(world.executed(node)) for node in world.providers), [1, 5])

        for _ in range(10):  # a provider that has succeeded gets nine times as many errors
            world.caller.call("eu.text.upper", 1)
        self.assertEqual(world.far.metric("mpreg_breakers_open", port="us"), 2)
        self.assertEqual(world.caller.call("eu.text.upper", "b"), "B")
        world.far.await_fact("breaker.closed")
