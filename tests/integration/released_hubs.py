# SPDX-License-Identifier: Apache-2.0
"""released_hubs.py - a hub of today between spokes of which one is of 0.5.0. Its programs are in RELEASED_PROGRAMS."""
import os
import subprocess
import unittest

import pubsub
from hub_world import RULES, HubWorld, without_probes
from world import PATIENCE_SECONDS, await_that, program

COUNT = 50


class OlderSpoke(HubWorld):
    """us has the released bridge."""

    def __init__(self):
        super().__init__([("us-1", "hb-1"), ("eu-1", "hb-1")], servers=False)

    def _describe(self):
        super()._describe()
        self.bridges["us-1"].programs = os.environ["RELEASED_PROGRAMS"]
        self.write_policy("us-1", RULES.replace("transit: true, ", "").replace("origin_header: x-origin, ", ""))


class OlderSpokeTest(unittest.TestCase):
    def test_a_bridge_of_0_5_is_an_origin_and_is_sent_nothing_in_transit(self):
        said = subprocess.run([program("mpreg-bridge", os.environ["RELEASED_PROGRAMS"]), "--version"], capture_output=True, text=True,
                              timeout=PATIENCE_SECONDS, check=True).stdout
        if " 0.5." not in said:
            self.skipTest("0.5.0 stands for the releases without topics in transit")
        self.world = world = OlderSpoke()
        self.addCleanup(world.close)
        us, eu = world.members["us"], world.members["eu"]
        with world.subscribed("eu", "us", "orders.new") as subscriber:
            pubsub.flood(us, "orders.new", range(COUNT))
            self.assertEqual(subscriber.await_payload(COUNT - 1)[-1]["headers"], {"x-origin": "us"})
            self.assertEqual(without_probes(subscriber), list(range(COUNT)))
        with pubsub.Subscriber(us, "*.orders.back") as older, world.subscribed("hb", "eu", "orders.back") as at_hub:
            world.await_passage("hb", "orders.back", older)
            world.await_passage("eu", "orders.back", at_hub)
            world.await_passage("hb", "orders.back", older)
            self.assertEqual(older.payloads("eu.orders.back"), [])
        await_that("doctor on the hub says so", lambda: "no topic passes in transit: the partner's bridge is older than 0.6.0"
                   in world.ctl("--admin", world.bridges["hb-1"].admin_url, "--token-file", world.token_file, "doctor").stdout)
        pubsub.register_service(us, "old", "shop")
        await_that("the record of us passes the hub", lambda: pubsub.list_services(eu, name="old"))
