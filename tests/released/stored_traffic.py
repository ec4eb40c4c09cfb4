# SPDX-License-Identifier: Apache-2.0
"""stored_traffic.py - what a release from 0.6.0 on stores of its traffic: a backlog, books, a silence, members and the ledger.

stored.py records these on the bridge of us, and runs the tests.
"""
import json

import pubsub
from topic_world import books, topics
from world import Member, await_that

# Long enough for the tests, whose clock is an hour after the recording.
KEEP_RULE = '{id: bills, match: {topic: "bills.*"}, keep: {for: 24h}, action: accept}'
DELIVERED, WAITING = 5, 7
# The ledger needs some calls to learn what is usual.
CALLS, FAILED_CALLS = 120, 2
BOOKS = ("accepted", "delivered", "waiting", "lost", "uncertain")
MEMBER_ADDRESS = "127.0.3.10"


def start_member(site, seeds):
    """A node of us that is no seed of the bridge."""
    config = {"node": {"cluster_id": "us", "listen": f"ws://{MEMBER_ADDRESS}:9101", "seeds": seeds}, "admin": {"listen": f"{MEMBER_ADDRESS}:9181"}}
    return site.start_process(Member(site, "us-member", "mpreg-node", json.dumps(config), (9101, 9181)), MEMBER_ADDRESS)


def await_books(bridge, *figures):
    await_that(f"the books have {dict(zip(BOOKS, figures))}", lambda: tuple(map((books(bridge, "bills") or {}).get, BOOKS)) == figures)


def record(site, us, eu):
    """us and eu: a node and a bridge each. Stops the bridge of eu. Returns the entry of the manifest."""
    (us_node, us_bridge), (eu_node, eu_bridge) = us, eu
    us_bridge.await_connected([start_member(site, [us_node.url])])
    for number in range(CALLS):
        eu_node.call("us.math.add", 1, "no number" if number < FAILED_CALLS else 2)
    await_that("eu consents", lambda: topics(us_bridge)["streams"]["backlogs"][0]["state"] != "no_consent")
    with pubsub.Subscriber(eu_node, "bills.new"):
        pubsub.flood(us_node, "bills.new", range(DELIVERED))
        await_books(us_bridge, DELIVERED, DELIVERED, 0, 0, 0)
    eu_bridge.stop()
    pubsub.flood(us_node, "bills.new", range(DELIVERED, DELIVERED + WAITING))
    await_books(us_bridge, DELIVERED + WAITING, DELIVERED, WAITING, 0, 0)
    site.ask("us", "silence", "--for", "24h", "--link", "eu", "--comment", "planned work")
    row, = us_bridge.get_json("/v1/ledger")["functions"]
    return {"traffic": {"silences": us_bridge.get_json("/v1/silences")["silences"], "usual": row["usual"], "calls": CALLS}}


class Tests:
    """For a StoredCase."""

    def test_the_backlog_arrives_and_the_books_go_on(self):
        total = DELIVERED + WAITING
        await_books(self.us, total, DELIVERED, WAITING, 0, 0)
        with pubsub.Subscriber(self.site.start("eu")[0], "bills.new") as subscriber:
            subscriber.await_payload(total - 1)
            self.assertEqual(subscriber.payloads(), list(range(DELIVERED, total)))
            await_books(self.us, total, total, 0, 0, 0)

    def test_the_silence_holds(self):
        (then,), (now,) = self.manifest["traffic"]["silences"], self.us.get_json("/v1/silences")["silences"]
        self.assertEqual({key: now[key] for key in then}, then)

    def test_the_ledger_knows_what_is_usual(self):
        node, _ = self.site.start("eu")
        node.await_knows("us.math.add")
        node.call("us.math.add", 1, 2)
        row, = await_that("the ledger has the call", lambda: self.us.get_json("/v1/ledger")["functions"])
        self.assertAlmostEqual(row["usual"]["success_ratio"], self.manifest["traffic"]["usual"]["success_ratio"], delta=0.001)
