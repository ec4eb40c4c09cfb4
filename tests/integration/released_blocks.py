# SPDX-License-Identifier: Apache-2.0
"""released_blocks.py - blocks in transit beside a hub or sibling of an older release, whose programs are in RELEASED_PROGRAMS."""
import os
import re
import subprocess

import test_blocks
from world import PATIENCE_SECONDS, await_that, program


class OlderBridges(test_blocks.TwoRoutesCase):
    def setUp(self):
        self.released = os.environ["RELEASED_PROGRAMS"]
        said = subprocess.run([program("mpreg-bridge", self.released), "--version"], capture_output=True, text=True,
                              timeout=PATIENCE_SECONDS, check=True).stdout
        self.version = re.search(r"\d+\.\d+\.\d+", said)[0]
        if self.version not in ("0.4.0", "0.5.0"):
            self.skipTest("only the hubs of 0.4.0 and 0.5.0 choose among routes without knowing their caller's blocks")
        super().setUp()

    def test_an_older_hub_keeps_to_its_announced_route_and_the_command_warns(self):
        self.hub.kill()
        self.hub.programs = self.released
        self.hub.start()
        self.await_spread()
        said = self.us.ctl("link disable zz --all --force")
        self.assertIn("us-1 is linked to a hub of version 0.5.0 or older (link hb)", said)
        self.assert_zz_is_avoided()

    def test_the_command_says_what_an_older_sibling_leaves_open(self):
        second = self.second_bridge(self.us)
        second.programs = self.released
        second.start()
        await_that("us-2 answers", lambda: any(row["bridge"] == "us-2" and "error" not in row
                                               for row in self.us.get_json("/v1/siblings?fresh=1")["bridges"]))
        gap = {"0.4.0": "calls to and from aa still pass it in transit", "0.5.0": "a hub with several routes may still send its calls"}
        self.assertIn(f"us-2 has version {self.version}, so {gap[self.version]}", self.us.ctl("link disable aa --all --force"))
        self.assertEqual(self.us.json("link disable aa --all")["open_in_transit"], ["us-2"])
