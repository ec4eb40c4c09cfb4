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

    def findings(self, kind):
        self.us.get_json("/v1/siblings?fresh=1")
        return [finding for finding in self.us.get_json("/v1/findings?fresh=1")["findings"] if finding["id"] == kind]

    def assert_gap_is_shown(self, cause):
        await_that("the gap is a finding", lambda: self.findings("block-incomplete"))
        self.assertIn(f"A block is incomplete: {cause}", self.us.shell("mpregctl doctor || true"))
        status = self.us.ctl("status")
        self.assertIn(cause, status)
        self.assertNotIn("on all bridges", status)

    def start_older_sibling(self):
        second = self.second_bridge(self.us)
        second.programs = self.released
        second.start()
        await_that("us-2 answers", lambda: any(row["bridge"] == "us-2" and "error" not in row
                                               for row in self.us.get_json("/v1/siblings?fresh=1")["bridges"]))
        return second

    def test_an_older_hub_keeps_to_its_announced_route_and_the_command_warns(self):
        # The hub starts with aa alone. So it exports the route of aa first, and announces that among equal routes.
        self.hub.ctl("link disable zz")
        self.hub.stop()
        self.hub.programs = self.released
        self.hub.start()
        await_that("a call passes the older hub", lambda: "3\n" == self.us.shell("mpregctl call far.math.add 1 2 || true"))
        self.hub.ctl("link enable zz")
        self.await_spread()
        said = self.us.ctl("link disable zz --all --force")
        self.assertIn("us-1 is linked to a hub of version 0.5.0 or older (link hb)", said)
        self.assert_zz_is_avoided()
        self.assert_gap_is_shown("us-1 is linked to a hub of version 0.5.0 or older (link hb)")
        self.us.ctl("link enable zz --all")
        self.assertEqual(self.findings("block-incomplete"), [])

    def test_the_command_says_what_an_older_sibling_leaves_open(self):
        self.await_spread()
        self.start_older_sibling()
        gap = {"0.4.0": "calls to and from aa still pass it in transit", "0.5.0": "a hub with several paths may still send its calls"}
        self.assertIn(f"us-2 has version {self.version}, so {gap[self.version]}", self.us.ctl("link disable aa --all --force"))
        self.assertEqual(self.us.json("link disable aa --all")["open_in_transit"], ["us-2"])

    def test_the_gap_of_a_sibling_that_joins_later_is_shown_until_its_link_to_the_hub_is_closed(self):
        self.await_spread()
        self.us.ctl("link disable zz --all --force")
        second = self.start_older_sibling()
        self.assert_gap_is_shown(f"us-2 has version {self.version}")
        second.ctl("link disable hb")
        await_that("the gap is closed", lambda: not self.findings("block-incomplete"))
        self.assertIn("zz, on all bridges", self.us.ctl("status"))
        self.assertEqual(self.us.json("link disable zz --all")["open_in_transit"], [])
        # 0.4.0 reports no findings to its siblings.
        for kind in ("siblings-differ", "link-closed") if self.version == "0.5.0" else ("siblings-differ",):
            await_that(f"{kind} is found", lambda kind=kind: self.findings(kind))
            for finding in self.findings(kind):
                self.assertIn("upgrade us-2 first: with an open link to hb, it lets calls pass the block of zz", finding["remedy"])

    def test_a_sibling_of_0_5_has_no_gap_without_a_hub(self):
        self.await_spread()
        self.hub.ctl("link disable aa")
        self.hub.ctl("link disable zz")
        await_that("hb announces no route", lambda: not self.us.get_json("/v1/paths")["paths"])
        self.start_older_sibling()
        expected = [] if self.version == "0.5.0" else ["us-2"]
        self.assertEqual(self.us.json("link disable zz --all --force")["open_in_transit"], expected)
        self.assertEqual([finding["subject"] for finding in self.findings("block-incomplete")], expected)
