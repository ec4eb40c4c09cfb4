# SPDX-License-Identifier: Apache-2.0
"""going_back.py - the manual's steps for going back: today's bridge, the last release's and today's again use one folder."""
import os
import re
import subprocess
import unittest
from pathlib import Path

import pubsub
from stored import ADDRESSES, APPLIED, Site
from stored_wss import BILLS, crash_with_backlog, edit, read_bills
from world import PATIENCE_SECONDS, ROOT, Bridge, await_that, program

TOPICS = 'topics: {export: {rules: [{id: news, match: {topic: "news.*"}, action: accept}]}}\n'


def run_released(name: str, *arguments: str) -> subprocess.CompletedProcess[str]:
    return subprocess.run([program(name, os.environ["RELEASED_PROGRAMS"]), *arguments], capture_output=True, text=True,
                          stdin=subprocess.DEVNULL, timeout=PATIENCE_SECONDS, check=False)


class GoingBackTest(unittest.TestCase):
    """us exports math.* and the topics news.* to eu, and has a link to af. Today's `init` and `peer` have written all files."""

    def setUp(self) -> None:
        self.world = site = Site()
        self.addCleanup(site.close)
        for name in ("us", "eu", "af"):
            site.run("init", "--federation", name, "--address", ADDRESSES[name])
        self.add_partner("eu", ["--export-topic", "news.*", "--export-service", "db.shop"], ["--import-topic", "news.*"])
        self.add_partner("af", [], [])

    def add_partner(self, name: str, exports: list[str], imports: list[str]) -> None:
        site = self.world
        invitation = site.peer("us", "invite", name, "--files-only", "--export", "math.*", *exports)
        reply = site.peer(name, "accept", invitation["file"], "--files-only", "--import", "math.*", *imports)
        site.peer("us", "accept", reply["file"], "--files-only")

    def start(self) -> None:
        self.us_node, self.us = self.world.start("us")
        self.eu_node, self.eu = self.world.start("eu")
        self.eu_node.await_knows("math.add", "math.square")

    def refusal(self) -> str:
        """Why the release does not take the configuration of us; empty if it does."""
        done = run_released("mpreg-bridge", "--check", "--config", self.world.path("us/bridge.yaml"))
        self.assertIn(done.returncode, (0, 2), done.stderr)
        return done.stderr if done.returncode else ""

    def apply(self, text: str) -> None:
        self.world.ask("us", "policy", "apply", self.world.write("applied.yaml", text), "--force")

    def restart(self, bridge: Bridge, released: bool) -> None:
        if bridge.is_running():
            self.assertEqual(bridge.stop(), 0)
        bridge.programs = os.environ["RELEASED_PROGRAMS"] if released else None
        bridge.start()
        await_that("the bridge answers", lambda: bridge.get("/v1/status"))

    def await_exports(self, exported: int, denied: int) -> None:
        def probe() -> bool:
            members = [link for link in self.us.get_json("/v1/links")["links"] if link["federation"] == "eu" and link["state"] == "up"]
            return [(link["functions"]["exported"], link["functions"]["denied"]) for link in members] == [(exported, denied)]
        await_that(f"us exports {exported} functions to eu and denies {denied}", probe)

    def call_under_the_applied_policy(self, calls: int) -> None:
        """calls: how many the bridge has recorded with this one."""
        self.await_exports(1, 1)
        self.eu_node.await_knows("math.add")
        self.assertEqual(self.eu_node.call("math.add", 1, 2), 3)
        self.assertEqual(self.us.link("af")["state"], "disabled")
        await_that(f"usage has {calls} calls", lambda: [(row["function"], row["calls"]) for row in self.usage()["functions"]]
                   == [("math.add", calls)])

    def usage(self) -> dict:
        return self.world.ask("us", "usage", "--since", "1d")

    def crash_with_backlog(self) -> None:
        self.start()
        edit(self.world, "us", "share eu --export-topic bills.* --keep 1h")
        edit(self.world, "eu", "share us --import-topic bills.* --keep 1h")
        crash_with_backlog(self.world, self.us_node, self.us)

    def test_blocks_policies_audit_and_usage_survive_both_changes(self) -> None:
        site = self.world
        self.start()
        site.ask("us", "link", "disable", "af")
        with pubsub.Subscriber(self.eu_node, "news.#") as subscriber:
            await_that("a publication crosses", lambda: pubsub.publish(self.us_node, "news.new", 1) and subscriber.payloads())
        self.apply(APPLIED + TOPICS)
        self.call_under_the_applied_policy(1)
        self.assertEqual(self.refusal(), "")
        publications = await_that("usage has the publications", lambda: self.usage()["topics"])
        audit = self.us.get_json("/v1/audit?limit=1000")["records"]

        self.restart(self.us, released=True)
        self.call_under_the_applied_policy(2)
        listed = run_released("mpregctl", "peer", "list", "--config", site.path("us/bridge.yaml"))
        self.assertEqual(listed.returncode, 0, listed.stderr)

        self.restart(self.us, released=False)
        self.assertNotIn("policy.not_restored", self.us.text())
        self.call_under_the_applied_policy(3)
        self.assertEqual(self.usage()["topics"], publications)
        now = self.us.get_json("/v1/audit?limit=1000")["records"]
        self.assertEqual([record for record in audit if record not in now], [])
        site.ask("us", "audit", "verify")

    def test_the_steps_name_each_key_that_the_release_refuses(self) -> None:
        steps = Path(ROOT, "docs/tasks/upgrade.md").read_text(encoding="utf-8").split("To go back to ")[1]
        for name, section in (("mpreg-bridge", "%s"), ("mpreg-bridge", "cluster: %s"), ("mpreg-bridge", "links: [%s]"),
                              ("mpreg-node", "%s"), ("mpreg-node", "node: %s"), ("mpreg-node", "functions: [%s]")):
            arguments = ("--check", "--config", self.world.write("keys.yaml", section % "{no_such_key: 1}"))
            today = subprocess.run([program(name), *arguments], capture_output=True, text=True, timeout=PATIENCE_SECONDS, check=False)
            new, old = (set(re.search(r"'no_such_key'.*\(allowed: (.*)\)", done.stderr)[1].split(", "))
                        for done in (today, run_released(name, *arguments)))
            self.assertEqual([key for key in new - old if not re.search(rf"[`.]{key}`", steps)], [])

    def test_the_backlog_of_a_crash_arrives(self) -> None:
        self.crash_with_backlog()
        self.restart(self.us, released=True)
        self.assertEqual(read_bills(self.eu_node), BILLS)

    def test_what_is_unshared_stays_so(self) -> None:
        self.start()
        self.apply(APPLIED)
        edit(self.world, "us", "unshare eu --export math.* --yes --force")
        self.world.ask("us", "policy", "reload", "--force")
        self.await_exports(0, 2)
        edit(self.world, "us", "unshare eu --export math.* --files-only")
        self.world.ask("us", "reload")
        self.assertEqual(self.refusal(), "")
        self.restart(self.us, released=True)
        self.await_exports(0, 2)
