# SPDX-License-Identifier: Apache-2.0
"""A front end that closes working connections harms no call, and shows in no finding."""
import test_resume
from case import SharedTest
from load import Load
from world import await_that

CUTS = 5


class DistantFederations(test_resume.CutFederations):
    """On this path a session has the longest time to reconnect, and six calls in turn take over a second."""

    DELAY_MS = 130


class RoutineCutsTest(SharedTest):
    @classmethod
    def make_world(cls):
        return DistantFederations()

    def look(self):
        """The state of the link and the findings, on each side."""
        return {(bridge.name, seen) for bridge, link in self.world.ends()
                for seen in [bridge.link(link)["state"], *(it["id"] for it in bridge.get_json("/v1/findings?fresh=1")["findings"])]}

    def test_cuts_are_no_flaps_and_raise_no_finding(self):
        world = self.world
        world.await_whole()
        load = Load(world.us_node, "eu.text.upper", str.upper, clients=1, depth=1)
        self.addCleanup(load.stop)
        load.await_more(6)
        before, seen = self.look(), set()
        for _ in range(CUTS):
            wanted = len(load.answered) + 8
            world.proxy.cut()
            await_that("further answers", lambda wanted=wanted: seen.update(self.look()) or len(load.answered) >= wanted)
        self.assertEqual(seen - before, set())
        self.assertEqual(load.failed, [])
        for bridge, link in world.ends():
            self.assertEqual(bridge.metric("mpreg_link_flaps_total", link=link), 0)
            self.assertGreaterEqual(bridge.metric("mpreg_link_resumes_total", link=link), CUTS)
            self.assertEqual(bridge.metric("mpreg_link_availability_ratio", link=link, window="5m"), 1)
