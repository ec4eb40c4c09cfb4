# SPDX-License-Identifier: Apache-2.0
"""stored_wss.py - what a release from 0.7.0 on stores of a `wss` link, of `share`, and in the journal of `keep`.

In stored/COMMIT/wss, eu dials us through an HTTPS front end, and ap has an open invitation to do so. `share` and `unshare` have
written the policies. The bridge of us was killed while a backlog waited, so only the journal has those publications.
"""
import contextlib
import shutil
import subprocess
import time
import unittest
from pathlib import Path

import pubsub
from stored import ADDRESSES, STORED, Site, StoredCase, save
from topic_world import topics
from world import ROOT, await_that

FRONT_END = f"{ADDRESSES['us']}:9444"
BILLS = [f"bill {number}" for number in range(100)]


@contextlib.contextmanager
def front_end(site):
    """HAProxy ends TLS before the link port of us. The site's programs trust it."""
    site.environment["SSL_CERT_FILE"] = site.path("us/front/ca.pem")
    site.write("front.pem", "".join(Path(site.path(f"us/front/front.{kind}")).read_text(encoding="ascii") for kind in ("pem", "key")))
    config = site.write("haproxy.conf", f"global\n maxconn 50\nlisten front\n mode http\n bind {FRONT_END} ssl crt front.pem\n"
                                        f" server us {ADDRESSES['us']}:9443\n")
    with subprocess.Popen([shutil.which("haproxy") or Path(ROOT, "build/tools/haproxy"), "-q", "-db", "-f", config], cwd=site.folder) as proxy:
        try:
            yield
        finally:
            proxy.kill()


def edit(site, name, command):
    return site.run(*command.split(), "--config", f"{name}/bridge.yaml")


def crash_with_backlog(site, us_node, us):
    """Publish BILLS, which nobody reads, and kill the bridge once its journal has them."""
    def is_written(payload):
        return any(payload.encode() in file.read_bytes() for file in Path(site.path("us/state/keep")).glob("journal.db*"))
    await_that("eu consents", lambda: any(backlog["state"] != "no_consent" for backlog in topics(us)["streams"]["backlogs"]))
    pubsub.flood(us_node, "bills.new", BILLS)
    await_that("the journal has the bills", lambda: is_written(BILLS[-1]))
    # A later write proves that the former one is complete.
    pubsub.publish(us_node, "bills.other", "later write")
    await_that("the journal has a later write", lambda: is_written("later write"))
    us.kill()


def read_bills(node):
    with pubsub.Subscriber(node, "bills.new") as subscriber:
        subscriber.await_payload(BILLS[-1])
        return subscriber.payloads()


def record(commit):
    with contextlib.closing(Site()) as site:
        for name in ("us", "eu", "ap"):
            site.run("init", "--federation", name, "--address", ADDRESSES[name])
        site.run("cert", "ca", "--out", "us/front")
        site.run("cert", "issue", "--ca", "us/front", "--name", "front", "--ip", ADDRESSES["us"], "--out", "us/front/front")
        with front_end(site):
            us, (_, eu) = site.start("us"), site.start("eu")
            invitation = site.peer("us", "invite", "eu", "--address", f"wss://{FRONT_END}/us-1")
            site.peer("us", "accept", site.peer("eu", "accept", invitation["file"])["file"])
            for name, command in (("us", "share eu --export math.* --cache 1h"), ("eu", "share us --import math.* --prefix us."),
                                  ("us", "share eu --export-topic bills.* --keep 24h"), ("eu", "share us --import-topic bills.* --keep 24h"),
                                  ("us", "unshare eu --export math.square --yes --force")):
                edit(site, name, command)
            invitation = site.peer("us", "invite", "ap", "--address", f"wss://{FRONT_END}/us-1", "--export", "math.add")
            crash_with_backlog(site, *us)
            eu.stop()
        shutil.rmtree(site.path("eu/state"))
        for index in Path(site.folder).rglob("*-shm"):
            index.unlink()
        save(site, STORED / commit / "wss", {"recorded_at": int(time.time()), "invitation": {key: invitation[key] for key in ("file", "code")}})


class WssTest(StoredCase):
    def start_us(self):
        stack = contextlib.ExitStack()
        self.addCleanup(stack.close)
        stack.enter_context(front_end(self.site))
        super().start_us()

    def test_the_journal_is_delivered_through_the_front_end(self):
        node, bridge = self.site.start("eu")
        self.assertEqual(read_bills(node), BILLS)
        self.assertEqual(bridge.link("us")["connect"], [f"wss://{FRONT_END}/us-1"])

    def test_the_edits_hold_and_can_be_undone(self):
        node, _ = self.site.start("eu")
        node.await_knows("us.math.add")
        await_that("math.square is denied", lambda: self.us.link("eu")["functions"]["denied"] == 1)
        self.assertFalse(node.knows("us.math.square"))
        edit(self.site, "us", "share eu --export math.square")
        node.await_knows("us.math.square")
        self.assertEqual(node.call("us.math.square", 3), 9)

    def test_an_open_invitation_is_accepted(self):
        invitation = self.manifest["invitation"]
        node, _ = self.site.start("ap")
        reply = self.site.peer("ap", "accept", invitation["file"], "--code", invitation["code"], "--import", "**")
        self.site.peer("us", "accept", reply["file"], "--code", reply["code"])
        node.await_knows("math.add")
        self.assertEqual(node.call("math.add", 1, 2), 3)


def list_tests():
    """The arguments of stored.run_test()."""
    return [(folder, WssTest, name) for folder in sorted(STORED.glob("*/wss")) for name in unittest.defaultTestLoader.getTestCaseNames(WssTest)]
