# SPDX-License-Identifier: Apache-2.0
"""Partners with one cluster_id, merged by a wrong seed. Stand-ins, or real servers if REFERENCE is set."""
import os
import pathlib
import unittest

from servers import Server, ServerFederations
from world import await_that

RULES = """\
export:
  rules: [{id: where, match: {function: job.where}, set: {function: OWN.where}, action: accept}]
import:
  rules: [{id: all, action: accept}]
"""


def edit(process, old, new):
    path = pathlib.Path(process.config_file)
    assert old in path.read_text()
    path.write_text(path.read_text().replace(old, new))


def alerts(bridge):
    return [alert for alert in bridge.get_json("/v1/alerts")["alerts"] if (alert["rule"], alert["state"]) == ("clusters-merged", "firing")]


class OneId(ServerFederations):
    def _describe(self):
        self.make_authority()
        self.us_server = Server(self, "us-a", "same", [])
        self.eu_server = Server(self, "eu-a", "same", ["job.where"])
        self.us, self.eu = self.bridge_pair(1, [self.us_server], [self.eu_server], RULES)
        for name, bridge in ("us", self.us), ("eu", self.eu):
            edit(bridge, f"cluster_id: {name}", "cluster_id: same")
            os.mkdir(self.path(f"{name}.state"))
            edit(bridge, "keepalive:", f"state_dir: {name}.state\nkeepalive:")

    def await_whole(self):
        self.us_server.await_offers(self.us, "eu.where")


class MergedClustersTest(unittest.TestCase):
    def test_both_sides_alert_and_the_steps_of_the_runbook_separate_them(self):
        world = self.world = OneId()
        self.addCleanup(world.close)
        us, eu = world.us, world.eu
        self.assertEqual(alerts(us) + alerts(eu), [])

        wrong_seed = f"seeds: [{world.eu_server.url}, "
        edit(us, "seeds: [", wrong_seed)
        world.ctl_ok("reload", "--config", us.config_file)
        world.us_server.await_offers(world.eu_server, "job.where")
        for bridge, partner in (us, "eu"), (eu, "us"):
            [alert] = await_that(f"{bridge.name} alerts", lambda bridge=bridge: alerts(bridge))
            self.assertEqual((alert["severity"], alert["subject"]), ("critical", partner))
            self.assertRegex(alert["message"], "policy is bypassed.*another cluster_id")
            self.assertEqual(bridge.metric("mpreg_findings", id="clusters-merged"), 1)
            doctor = world.ctl("doctor", bridge.config_file)
            self.assertEqual(doctor.returncode, 1)
            self.assertNotIn("cannot be asked", doctor.stdout)
            links = world.ctl("links", "--all", "--config", bridge.config_file)
            self.assertEqual((links.returncode, links.stderr), (0, ""), "the partner's bridge is no sibling")
        world.ctl_ok("alerts", "--acknowledge", alerts(eu)[0]["id"], "--config", eu.config_file)
        await_that("an intended overlap fails no check", lambda: world.ctl("doctor", eu.config_file).returncode != 1)

        edit(us, wrong_seed, "seeds: [")
        done = world.ctl("reload", "--config", us.config_file)
        self.assertRegex(done.stdout + done.stderr, f"still connected: .*{world.eu_server.url}")
        us.await_fact("seed.removed", seed=world.eu_server.url)
        self.assertTrue(alerts(us))

        us.stop()
        world.us_server.stop()
        edit(us, "cluster_id: same", "cluster_id: us")
        edit(world.us_server, '"same"', '"us"')
        world.us_server.start()
        await_that("the server listens", lambda: world.us_server.call("rpc_list", {}), 120)
        us.start()
        world.await_whole()
        self.assertIn("eu-a", str(world.us_server.call("eu.where")))
        for bridge in us, eu:
            await_that(f"{bridge.name} is alone", lambda bridge=bridge: "clusters-merged" not in bridge.get("/v1/findings") and not bridge.metric("mpreg_siblings_unreachable"))
        self.assertEqual(world.us_server.providers("job.where"), set())
