# SPDX-License-Identifier: Apache-2.0
"""A firewall that refuses new connections to one server. Stand-ins, or real servers if REFERENCE is set."""
import itertools
import subprocess

import pubsub
from test_black_hole import BlackHoleCase
from test_servers_entry import WithState
from world import await_that


class RefusedConnections(BlackHoleCase):
    def setUp(self):
        self.enter_namespace()
        self.world = WithState()
        self.addCleanup(self.world.close)

    def refuse(self, server):
        rule = f"tcp dport {server.url.rpartition(':')[2]} tcp flags syn reject with tcp reset"
        subprocess.run(["nft", "-f", "-"], text=True, check=True,
                       input=f"table inet wall {{\nchain input {{\ntype filter hook input priority 0\n{rule}\n}}\n}}\n")

    def test_a_server_that_takes_no_connection_for_publications_is_named_until_it_does(self):
        world, numbers = self.world, itertools.count()

        def finding():
            pubsub.publish(world.us, "price.new", next(numbers))
            return world.findings(world.eu_bridge).get("server-not-dialed")
        with pubsub.Subscriber(world.second, "price.*") as subscriber:
            self.refuse(world.second)
            found = await_that("the finding", finding)
            self.assertEqual((found["subject"], found["party"]), (world.second.url, "cluster"))
            self.assertIn("takes no new connection", found["cause"])
            self.assertEqual(subscriber.messages, [])
            self.assertEqual(world.us.call("eu.where"), "second")
            subprocess.run(["nft", "delete", "table", "inet", "wall"], check=True)
            await_that("publications arrive, and the finding ends", lambda: finding() is None and subscriber.messages)
