# SPDX-License-Identifier: Apache-2.0
"""released_share.py - share, unshare and sync with the programs of 0.7.0, which are in RELEASED_PROGRAMS."""
import os
import subprocess

import test_share_siblings
from test_share_siblings import POLICY, exported, still_shared
from world import PATIENCE_SECONDS, await_that, program


class OlderShare(test_share_siblings.SiblingsCase):
    def setUp(self):
        self.released = os.environ["RELEASED_PROGRAMS"]
        if "0.7.0" not in subprocess.check_output([program("mpregctl", self.released), "--version"], text=True, timeout=PATIENCE_SECONDS):
            self.skipTest("only 0.7.0 has these verbs in their first form")
        super().setUp()

    def test_an_older_sibling(self):
        us, (old,) = self.us, self.add_siblings("us-2", programs=self.released)
        self.assertRegex(us.ctl("unshare eu --export 'math.*' --yes"), "^Sibling us-2 has other rules, and may still share")
        await_that("the newer bridge reports it", lambda: still_shared(us))
        for command in ("share eu --all", "policy show --all"):
            self.assertIn("older than 0.8.0", us.ctl(command, 2))
        self.assertIn("needs 0.8.0", us.ctl("sync --dry-run", 1))
        for verb, names in (("unshare", set()), ("share", {"math.add"})):
            us.ctl(f"{verb} eu --export 'math.*' --yes --all")
            self.assertEqual((exported(old), old.read(POLICY)), (names, us.read(POLICY)))

    def test_an_older_bridge_and_the_edits_of_its_tool(self):
        us = self.us
        us.stop()
        us.programs = self.released
        us.start().await_far("eu-1")
        await_that("it exports", lambda: exported(us))
        for pattern in ("math.add", "'math.*'"):
            for stopping, resuming in ((self.released, None), (None, self.released), (None, None)):
                us.programs = stopping
                us.ctl(f"unshare eu --export {pattern} --yes")
                self.assertEqual(exported(us), set())
                us.programs = resuming
                self.assertIn("Now exported" if resuming else "now crosses to eu: function math.add", us.ctl(f"share eu --export {pattern}"))
                self.assertEqual(exported(us), {"math.add"})
        self.assertIn("math.*", us.ctl("policy show --rules"))
