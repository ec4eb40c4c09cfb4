# SPDX-License-Identifier: Apache-2.0
"""On a hub without a transit rule, the tools say that topics and services do not pass in transit."""
import unittest

from world import World, await_that, free_port

SECTION = "{%s: {rules: [{id: all, action: accept}]}}"
TRANSIT = "{%s: {rules: [{id: all, action: accept, transit: true}]}}"


class HubNotesTest(unittest.TestCase):
    def notes(self, directions, exports=SECTION):
        """Whether topics, services and doctor mention transit, if the link to each federation has rules of that direction."""
        world = self.world = World()
        self.addCleanup(world.close)
        world.make_authority()
        world.make_certificate("hub", "hub-1")
        sections = {far: (exports if way == "export" else SECTION) % way for far, way in directions.items()}
        policies = [world.write(f"{far}.policy", f"policy: {far}\nlinks: {far}\ntopics: {section}\nservices: {section}\n")
                    for far, section in sections.items()]
        hub = world.bridge("hub-1", "hub", free_port(), [], [f"{{name: {far}, federation: {far}, accept: true}}" for far in directions],
                           link_port=free_port(), policies=policies)
        hub.start()
        await_that("the hub answers", lambda: world.ctl("--admin", hub.admin_url, "topics").returncode == 0)
        return ["do not pass in transit" in world.ctl("--admin", hub.admin_url, *words).stdout
                for words in (["topics"], ["services"], ["doctor", "--config", hub.config_file])]

    def test_a_bridge_that_imports_from_one_partner_and_exports_to_another_says_so(self):
        self.assertEqual(self.notes({"us": "import", "eu": "export"}), [True] * 3)

    def test_one_with_a_transit_rule_does_not(self):
        self.assertEqual(self.notes({"us": "import", "eu": "export"}, TRANSIT), [False] * 3)

    def test_a_bridge_that_only_imports_does_not(self):
        self.assertEqual(self.notes({"us": "import", "eu": "import"}), [False] * 3)
