# SPDX-License-Identifier: Apache-2.0
"""A bridge that restarts and cannot join its cluster harms no call while its sibling works."""
import pathlib
import unittest

from test_siblings import Siblings
from world import await_that, free_port


class OutsideTest(unittest.TestCase):
    def setUp(self):
        self.world = world = Siblings()
        self.addCleanup(world.close)
        world.eu_node.await_knows("us.math.add")

        def has_carried_a_call():
            world.eu_node.call("us.math.add", 1, 2)
            return any(row["calls"] for row in world.two.get_json("/v1/usage/recent")["functions"])
        await_that("us-2 has carried a call", has_carried_a_call)

    def restart(self, bridge, seed):
        self.assertEqual(bridge.stop(), 0)
        config = pathlib.Path(bridge.config_file)
        config.write_text(config.read_text().replace(self.world.us_node.url, seed))
        bridge.start().await_fact("bridge.ready")

    def await_judgement(self):
        """Wait until us-2 has run for longer than a lost function needs to become a failure, which is 10 s."""
        await_that("the start is over", lambda: self.world.two.get_json("/v1/status")["uptime_seconds"] > 13)

    def findings(self):
        return {one["id"]: one["severity"] for one in self.world.two.get_json("/v1/findings?fresh=1")["findings"] if one["bridge"] == "us-2"}

    def test_it_is_a_warning_until_the_sibling_stops_covering(self):
        world = self.world
        self.restart(world.two, f"ws://127.0.0.1:{free_port()}")
        await_that("the lost cluster is a warning", lambda: self.findings().get("cluster-lost") == "warning")
        self.await_judgement()
        self.assertEqual(world.eu_node.call("us.math.add", 1, 2), 3)
        self.assertNotIn("function-lost", self.findings())
        for bridge in world.one, world.two:
            self.assertRegex(bridge.get_json("/v1/status")["verdict"]["text"], "^Traffic passes with less redundancy.*: on us-2, ")
        self.assertEqual(world.one.stop(), 0)
        await_that("it is an outage", lambda: self.findings().get("cluster-lost") == "failed" and "function-lost" in self.findings())

    def test_a_sibling_that_has_only_this_bridge_covers_nothing(self):
        world = self.world
        world.us_node.kill()
        self.restart(world.one, world.two.url)
        self.restart(world.two, world.us_node.url)
        world.await_whole()
        self.await_judgement()
        self.assertEqual(self.findings().get("cluster-lost"), "failed")
        self.assertIn("function-lost", self.findings())

    def test_a_function_that_was_lost_before_the_restart_stays_lost(self):
        world = self.world
        config = pathlib.Path(world.two.config_file)
        config.write_text(config.read_text().replace("alerts: {", f"alerts: {{webhook: {{url: 'http://127.0.0.1:{free_port()}/', wait: 0s}}, "))
        self.assertEqual(world.run(world.two, "reload").returncode, 0)
        self.await_judgement()
        self.assertEqual(world.us_node.stop(), 0)
        config = pathlib.Path(world.us_node.config_file)
        config.write_text(config.read_text().replace("math.add", "math.square"))
        world.us_node.start()
        world.eu_node.await_knows("us.math.square")
        await_that("its alert fires", lambda: any(one["alert"].startswith("function-lost") for one in world.two.facts("alert.firing")))
        world.two.await_fact("alert.not_sent")
        self.restart(world.two, f"ws://127.0.0.1:{free_port()}")
        self.await_judgement()
        self.assertEqual(self.findings().get("cluster-lost"), "warning")
        self.assertIn("function-lost", self.findings())
