# SPDX-License-Identifier: Apache-2.0
"""The certificates of a partner's bridges are watched one by one."""
import time
import unittest
from unittest import mock

from authority import DAY
from test_siblings import Siblings
from world import await_that


class Unequal(Siblings):
    """The certificate of us-1 ends first, but is new. That of us-2 is in its last tenth."""

    def _describe(self):
        super()._describe()
        self.root.issue("us-1", end=DAY)
        self.root.issue("us-2", start=-97 * DAY, end=3 * DAY)


class Equal(Siblings):
    """The certificates of us-1 and us-2 end in the same second."""

    def _describe(self):
        super()._describe()
        with mock.patch("authority.time.time", return_value=time.time()):
            for name in "us-1", "us-2":
                self.root.issue(name, start=-97 * DAY, end=3 * DAY)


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

    def test_the_order_of_connections_does_not_decide_which_certificate_comes_first(self):
        world = Equal()
        self.addCleanup(world.close)

        def message():
            texts = [one["message"] for one in world.eu.get_json("/v1/alerts")["alerts"] if one["rule"] == "certificate"]
            return texts[0] if texts and "also affected" in texts[0] else None
        for later in world.one, world.two:
            self.assertEqual(later.stop(), 0)
            await_that("one certificate is left", lambda: not message())
            later.start()
            self.assertRegex(await_that("both are named", message), "^CN=us-1 expires .*; also affected: CN=us-2$")
