# SPDX-License-Identifier: Apache-2.0
"""On generated policies and running siblings: a message is the effect that a model predicts, and sync carries only what is in use."""
import fnmatch
import json
import random

import pubsub
from test_share_siblings import POLICY, SiblingsCase
from world import await_that, free_port

SEEDS = range(6)
TAGS = {"a.get": "public", "a.put": "", "b.get": "", "b.put": "public"}
PATTERNS = ("a.get", "b.put", "a.*", "b.*", "*.get")
OPTIONS = {"function": "--export", "topic": "--export-topic", "service": "--export-service"}


def draw_rules(draw):
    return [{"pattern": draw.choice(PATTERNS), "accepts": draw.random() < 0.8, "tagged": draw.random() < 0.4, "expired": draw.random() < 0.15,
             "prefix": draw.choice(("", "us-"))} for _ in range(4)]


def write_rule(rule, kind, number):
    pattern = rule["pattern"].replace("*", "{x}")
    written = {"id": f"r{number}", "match": {kind: pattern}, "action": "accept" if rule["accepts"] else "reject"}
    if rule["tagged"] and kind == "function":
        written["match"]["tags"] = {"any": "public"}
    if rule["expired"]:
        written["valid"] = {"until": "2020-01-01"}
    if rule["accepts"] and rule["prefix"]:
        written["set"] = {kind: rule["prefix"] + pattern}
    return written


def predict(rules, kind):
    """{name: the name on the link} of what crosses."""
    crossing = {}
    for name, tag in TAGS.items():
        matching = [rule for rule in rules if fnmatch.fnmatch(name, rule["pattern"]) and not rule["expired"] and (tag or kind != "function" or not rule["tagged"])]
        if matching and matching[0]["accepts"]:
            crossing[name] = matching[0]["prefix"] + name
    return crossing


class LawsTest(SiblingsCase):
    def setUp(self):
        super().setUp()
        self.node = self.world.node("us-more", "us", free_port(), [self.us.node.url], list(TAGS.items())).start()
        self.await_functions(self.us)

    def await_functions(self, host):
        await_that("the functions are known", lambda: set(TAGS) <= {one["name"] for one in host.get_json("/v1/functions")["functions"]})

    def write(self, rules):
        sides = {kind: {"export": {"rules": [write_rule(rule, kind, number) for number, rule in enumerate(rules)]}} for kind in OPTIONS}
        self.world.write(f"us-1/{POLICY}", json.dumps({"policy": "eu", "links": "eu", **sides["function"], "topics": sides["topic"], "services": sides["service"]}))

    def make_topics_and_services_known(self):
        self.us.ctl("share eu --export-topic '*.*' --export-service '*.*'")
        self.eu.ctl("share us --import-topic '*.*' --import-service '*.*'")
        subscriber = self.enterContext(pubsub.Subscriber(self.eu.node, "*.*"))
        for name in TAGS:
            pubsub.register_service(self.node, *name.split("."))
            await_that(f"{name} crosses", lambda name=name: (pubsub.publish(self.node, name, name), name in subscriber.payloads())[1])
        await_that("the records are known", lambda: len(self.us.get_json("/v1/services")["services"]) == len(TAGS))

    def test_the_message_is_the_effect(self):
        self.make_topics_and_services_known()
        for seed in SEEDS:
            draw = random.Random(seed)
            rules = draw_rules(draw)
            self.write(rules)
            self.us.ctl("reload")
            for kind, option in OPTIONS.items():
                pattern = draw.choice(rules)["pattern"]
                stopped = {pair for pair in predict(rules, kind).items() if fnmatch.fnmatch(pair[0], pattern)}
                for verb, change in (("unshare", "vanish"), ("share", "appear"))[:2 if stopped else 1]:
                    said = self.us.json(f"{verb} eu {option} '{pattern}' --yes")["changes"]
                    self.assertEqual({(one["kind"], one["change"], one["name"], one["as"]) for one in said},
                                     {(kind, change, *pair) for pair in stopped}, f"seed {seed}: {verb} {option} {pattern}")

    def test_sync_carries_only_what_is_in_use(self):
        us, (second,) = self.us, self.add_siblings("us-2")
        self.await_functions(second)
        for seed in SEEDS:
            draw = random.Random(seed)
            used = draw_rules(draw)
            self.write(used)
            us.ctl("policy reload")
            us.ctl("sync")
            self.write(draw_rules(draw))
            is_draft = seed % 2 == 0
            for command in () if is_draft else ("reload", "policy rollback"):
                us.ctl(command)
            before = second.read(POLICY)
            self.assertIn("other changes" if is_draft else "rolled back", us.ctl("sync " + ("", "--force", "--files-only")[seed % 3], 1))
            exports = {one["source_name"]: one["name"] for one in second.get_json("/v1/functions?side=exported")["functions"]}
            self.assertEqual((exports, second.read(POLICY)), (predict(used, "function"), before), f"seed {seed}")
