# SPDX-License-Identifier: Apache-2.0
"""A bridge that restarts and cannot join its cluster harms no call while its sibling works."""
import pathlib
import unittest

from test_siblings import Siblings
from world import await_that, free_port


class WrongSeedTest(unittest.TestCase):
    def test_it_is_a_warning_until_the_sibling_stops_covering(self):
        world = Siblings()
        self.addCleanup(world.close)
        world.eu_node.await_knows("us.math.add")

        def has_carried_a_call():
            world.eu_node.call("us.math.add", 1, 2)
            return any(row["calls"] for row in world.two.get_json("/v1/usage/recent")["functions"])
        await_that("us-2 has carried a call", has_carried_a_call)
        self.assertEqual(world.two.stop(), 0)
        config = pathlib.Path(world.two.config_file)
        config.write_text(config.read_text().replace(world.us_node.url, f"ws://127.0.0.1:{free_port()}"))
        world.two.start()

        def findings():
            return {one["id"]: one["severity"] for one in world.two.get_json("/v1/findings?fresh=1")["findings"] if one["bridge"] == "us-2"}
        await_that("the lost cluster is a warning", lambda: findings().get("cluster-lost") == "warning")
        # Functions are judged only after the start, which takes 10 s.
        await_that("the start is over", lambda: world.two.get_json("/v1/status")["uptime_seconds"] > 13)
        self.assertEqual(world.eu_node.call("us.math.add", 1, 2), 3)
        self.assertNotIn("function-lost", findings())
        for bridge in world.one, world.two:
            self.assertRegex(bridge.get_json("/v1/status")["verdict"]["text"], "^Traffic passes with less redundancy.*: on us-2, ")
        self.assertEqual(world.one.stop(), 0)
        await_that("it is an outage", lambda: findings().get("cluster-lost") == "failed" and "function-lost" in findings())
