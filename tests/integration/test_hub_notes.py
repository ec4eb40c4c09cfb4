# SPDX-License-Identifier: Apache-2.0
"""On a hub, the tools say that topics and services do not pass in transit."""
import unittest

from world import World, await_that, free_port

SECTION = "{%s: {rules: [{id: all, action: accept}]}}"


class HubNotesTest(unittest.TestCase):
    def notes(self, directions):
        """Whether topics, services and doctor mention transit, if the link to each federation has rules of that direction."""
        world = self.world = World()
        self.addCleanup(world.close)
        world.make_authority()
        world.make_certificate("hub", "hub-1")
        policies = [world.write(f"{far}.policy", f"policy: {far}\nlinks: {far}\ntopics: {SECTION % way}\nservices: {SECTION % way}\n")
                    for far, way in directions.items()]
        hub = world.bridge("hub-1", "hub", free_port(), [], [f"{{name: {far}, federation: {far}, accept: true}}" for far in directions],
                           link_port=free_port(), policies=policies)
        hub.start()
        await_that("the hub answers", lambda: world.ctl("--admin", hub.admin_url, "topics").returncode == 0)
        return ["do not pass in transit" in world.ctl("--admin", hub.admin_url, *words).stdout
                for words in (["topics"], ["services"], ["doctor", "--config", hub.config_file])]

    def test_a_bridge_that_imports_from_one_partner_and_exports_to_another_says_so(self):
        self.assertEqual(self.notes({"us": "import", "eu": "export"}), [True] * 3)

    def test_a_bridge_that_only_imports_does_not(self):
        self.assertEqual(self.notes({"us": "import", "eu": "import"}), [False] * 3)
