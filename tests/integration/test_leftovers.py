# SPDX-License-Identifier: Apache-2.0
"""What mpregctl says when files of an earlier setup are in use: after a restore, a removal or a rename."""
import os

from hosts import HostsCase


class Leftovers(HostsCase):
    def setUp(self):
        super().setUp()
        self.us, self.eu = (self.first_bridge(name).start() for name in ("us", "eu"))
        self.pair(self.us, self.eu, "--export 'math.*'", "--import 'math.*' --prefix us.")

    def test_restore_keeps_a_later_unshare(self):
        self.us.ctl("backup ../saved")
        self.us.ctl("unshare eu --export math.add --yes")
        self.us.stop()
        self.us.ctl("restore ../saved --force")
        self.assertNotIn("unshared", self.us.read("peers/eu.d/policy.yaml"))
        self.us.start().await_link("eu")
        self.assertNotIn("exported", self.us.ctl("functions").split())

    def test_invite_lists_no_exports_that_an_edited_policy_overrides(self):
        self.us.ctl("peer remove eu")
        self.assertIn("Exports to eu", self.us.ctl("peer invite eu --export text.upper"))
        self.us.append("peers/eu.d/policy.yaml", "# edited\n")
        self.assertIn("Exports to eu", self.us.ctl("peer invite eu --export text.upper"))
        self.us.ctl("peer remove eu")
        said = self.us.ctl("peer invite eu")
        self.assertNotIn("Exports to eu", said)
        self.assertIn("edited policy", said)

    def test_a_renamed_bridge_forgets_its_former_name(self):
        self.second_bridge(self.us)
        self.assertIn("there is no sibling", self.us.ctl("status --forget us-1", code=1))
        self.us.ctl("peer remove eu")
        self.us.stop()
        said = self.us.ctl(f"init --federation am --cluster us --force --out . --address {self.us.address} --seed {self.us.node.url}")
        self.assertIn("Sibling us-2", said)
        self.assertNotIn("Sibling us-1", said)
        self.us.start()
        for name in ("us-1", "us-2"):
            self.us.ctl(f"status --forget {name}")
        self.assertEqual(os.listdir(self.us.path("siblings")), [])
        self.assertNotIn("may be incomplete", self.us.ctl("status"))
        self.assertIn("there is no sibling", self.us.ctl("status --forget us-1", code=1))
