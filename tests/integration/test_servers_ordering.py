# SPDX-License-Identifier: Apache-2.0
"""A server applies a bridge's snapshot on one connection after a withdrawal on the other."""
import unittest

from servers import REFERENCE, Server, ServerFederations
from world import await_that

RULES = "".join(f'{direction}: {{rules: [{{id: jobs, match: {{function: "job.*"}}, action: accept}}]}}\n' for direction in ("export", "import"))


class LateSnapshots(ServerFederations):
    def _describe(self):
        self.make_authority()
        self.us = Server(self, "us", "us", ["us.own"], holds_snapshots=True)
        self.eu = Server(self, "eu", "eu", ["job.where"])
        self.us_bridge, _ = self.bridge_pair(1, [self.us], [self.eu], RULES)

    def await_whole(self):
        self.us.await_offers(self.us_bridge, "job.where")


@unittest.skipIf(REFERENCE, "only a stand-in can hold a snapshot back")
class LateSnapshotTest(unittest.TestCase):
    def test_a_withdrawn_function_does_not_stay_on_the_server(self):
        world = self.world = LateSnapshots()
        self.addCleanup(world.close)
        # The restarted server dials a bridge that already has the import.
        world.us.kill()
        world.us.start()
        await_that("the snapshot waits", lambda: world.us.call("stand_in_held", {}) == ["job.where"])
        world.await_whole()
        world.ctl_ok("--admin", world.us_bridge.admin_url, "--token-file", world.token_file, "link", "disable", "eu")
        await_that("the withdrawal is applied", lambda: not world.us.providers("job.where"))
        world.us.call("stand_in_release", {})
        await_that("the snapshot is applied", lambda: world.us.call("stand_in_held", {}) == [])
        await_that("the withdrawal is repeated", lambda: not world.us.providers("job.where"))
