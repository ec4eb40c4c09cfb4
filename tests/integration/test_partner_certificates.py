# SPDX-License-Identifier: Apache-2.0
"""The certificates of a partner's bridges are watched one by one."""
import unittest

from authority import DAY
from test_siblings import Siblings
from world import await_that


class Unequal(Siblings):
    """The certificate of us-1 ends first, but is new. That of us-2 is in its last tenth."""

    def _describe(self):
        super()._describe()
        self.root.issue("us-1", end=DAY)
        self.root.issue("us-2", start=-97 * DAY, end=3 * DAY)


class PartnerCertificatesTest(unittest.TestCase):
    def test_a_short_certificate_of_one_bridge_hides_no_old_one_of_another(self):
        world = Unequal()
        self.addCleanup(world.close)

        def expiring():
            return [one["subject"] for one in world.eu.get_json("/v1/findings?fresh=1")["findings"] if one["id"] == "certificate-expiring"]
        await_that("both bridges are connected", lambda: len(world.eu.get_json("/v1/certificates")["far_bridges"]) == 2)
        self.assertEqual(await_that("the finding", expiring), ["CN=us-2"])
        series = 'mpreg_chain_expiry_seconds{use="links",link="us",side="peer",kind="certificate"}'
        self.assertEqual(world.eu.get("/metrics").count(series), 1)
        self.assertLessEqual(world.eu.metric(series), DAY)
