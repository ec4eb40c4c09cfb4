# SPDX-License-Identifier: Apache-2.0
"""released_nodes.py - workers and merged clusters with the programs of 0.7.0, which are in RELEASED_PROGRAMS."""
import os
import subprocess

import test_worker_pools
from test_servers_merged import OneId, alerts, edit
from world import PATIENCE_SECONDS, await_that, program


class OlderMembers(test_worker_pools.PoolCase):
    def setUp(self):
        self.released = os.environ["RELEASED_PROGRAMS"]
        if "0.7.0" not in subprocess.check_output([program("mpregctl", self.released), "--version"], text=True, timeout=PATIENCE_SECONDS):
            self.skipTest("0.7.0 is the last release without these features")
        super().setUp()

    def test_the_tools_say_what_an_older_node_lacks(self):
        self.node.programs = self.released
        self.start()
        self.assertIn("needs a node of 0.8.0", self.ctl(1, "reload", "--workers"))
        self.assertIn("does not list its workers", self.ctl(0, "doctor"))
        self.assertNotIn("WORKER", self.ctl(0, "status"))

    def test_an_older_bridge_of_a_partner_is_found_in_the_cluster(self):
        world = self.world = OneId(starts=False)
        self.addCleanup(world.close)
        world.us.programs = self.released
        edit(world.us, "seeds: [", f"seeds: [{world.eu.url}, ")
        for process in world.processes:
            process.start()
        self.assertEqual(await_that("eu alerts", lambda: alerts(world.eu))[0]["subject"], "us")
