# SPDX-License-Identifier: Apache-2.0
"""Two federations that only dial are joined through a third."""
import glob
import shutil

from hosts import HostsCase, absent_node

COMMANDS = (("us", "peer invite ap --import 'math.*' --prefix ap."),
            ("us", "peer invite eu --transit ap"),
            ("ap", "peer accept us-to-ap.invitation --export 'math.*'"),
            ("eu", "peer accept us-to-eu.invitation --import 'ap.**'"),
            ("us", "peer accept ap-to-us.reply"),
            ("us", "peer accept eu-to-us.reply"))


class PeerTransit(HostsCase):
    def test_a_hub_passes_on_only_what_is_named(self):
        hosts = {name: self.first_bridge(name).start() for name in ("us", "eu", "ap")}
        for _ in range(2):
            for name, command in COMMANDS:
                if "accept" in command:
                    file = command.split()[2]
                    shutil.copy(hosts[file[:2]].path(file), hosts[name].folder)
                hosts[name].ctl(command)
        us, eu, _ = hosts.values()
        eu.node.await_knows("ap.math.add")
        self.assertEqual(eu.node.call("ap.math.add", 1, 2), 3)
        self.assertEqual([one["name"] for one in us.get_json("/v1/functions?side=exported")["functions"]], ["ap.math.add"])
        self.assertEqual(self.world.executed(hosts["ap"].node), ["math.add"])
        self.assertRegex(us.ctl("peer accept eu-to-us.reply --transit sa"), "(?s)with the origin sa.*with the origin ap")
        self.assertIn("'a b'", us.ctl("peer invite sa --transit 'a b'", 64))
        self.assertEqual(glob.glob(us.path("peers/sa*")), [])

    def test_transit_covers_topics_only_once_they_are_imported(self):
        us = self.first_bridge("us", seed=absent_node())
        self.assertNotIn("topics", us.ctl("peer invite eu --transit ap --files-only"))
        us.ctl("peer invite ap --import-topic 'orders.**' --files-only")
        printed = us.ctl("peer invite eu --transit ap --keep 6h --replies --files-only")
        self.assertIn("Exports to eu: all topics with the origin ap, with replies, kept for 6h\n", printed)
        self.assertNotRegex(printed, "services|warning")
