# SPDX-License-Identifier: Apache-2.0
"""On generated policies and running siblings: a message is the effect that a model predicts, and sync carries only what is in use."""
import fnmatch
import json
import os
import random

import pubsub
from test_share_siblings import POLICY, SiblingsCase
from world import await_that, free_port

SEEDS = range(int(os.environ.get("SHARE_SEEDS", "6")))
TAGS = {"a.get": "public", "a.put": "", "b.get": "", "b.put": "public"}
IN_TRANSIT = {"a.far": "public", "c.get": ""}  # of the federation ap
PATTERNS = ("a.get", "b.put", "a.*", "b.*", "c.*", "*.get")
INCLUDED = "peers/eu.d/first.yaml"
OPTIONS = {"function": "--export", "topic": "--export-topic", "service": "--export-service"}


def draw_rules(draw):
    included = draw.randrange(4)
    return [{"pattern": draw.choice(PATTERNS), "accepts": draw.random() < 0.8, "tagged": draw.random() < 0.4, "expired": draw.random() < 0.15,
             "prefix": draw.choice(("", "us-")), "transit": draw.random() < 0.6, "of_ap": draw.random() < 0.2, "included": number < included}
            for number in range(4)]


def write_rule(rule, kind, number):
    pattern = rule["pattern"].replace("*", "{x}")
    written = {"id": f"r{number}", "match": {kind: pattern}, "action": "accept" if rule["accepts"] else "reject"}
    if rule["tagged"] and kind == "function":
        written["match"]["tags"] = {"any": "public"}
    if rule["of_ap"]:
        written["match"]["origin"] = "ap"
    if rule["accepts"] and rule["transit"]:
        written["transit"] = True
    if rule["expired"]:
        written["valid"] = {"until": "2020-01-01"}
    if rule["accepts"] and rule["prefix"]:
        written["set"] = {kind: rule["prefix"] + pattern}
    return written


def predict(rules, kind):
    """{name: the name on the link} of what crosses."""
    crossing = {}
    for name, tag in (TAGS | IN_TRANSIT).items():
        matching = [rule for rule in rules if fnmatch.fnmatch(name, rule["pattern"]) and not rule["expired"] and (tag or kind != "function" or not rule["tagged"])
                    and (rule["transit"] or not rule["accepts"] if name in IN_TRANSIT else not rule["of_ap"])]
        if matching and matching[0]["accepts"]:
            crossing[name] = matching[0]["prefix"] + name
    return crossing


def each_kind(direction):
    return " ".join(f"{option.replace('export', direction)} '*.*'" for option in OPTIONS.values())


def observe(host):
    """For each kind, as predict(). Only one sibling carries publications, so the bridge is asked about topics."""
    query = "/v1/policy/explain?link=eu&direction=export&topic="
    return {"function": {one["source_name"]: one["name"] for one in host.get_json("/v1/functions?link=eu&side=exported")["functions"]},
            "topic": {name: one["advertisement"]["topic"] for name in TAGS | IN_TRANSIT
                      for one in host.get_json(query + name + "&origin=ap" * (name in IN_TRANSIT))["explanations"] if one["action"] == "accept"},
            "service": {one["service"]: one["as"] for one in host.get_json("/v1/services?link=eu")["services"] if one["direction"] == "export" and one["as"]}}


class LawsTest(SiblingsCase):
    def setUp(self):
        super().setUp()
        near = self.world.node("us-more", "us", free_port(), [self.us.node.url], list(TAGS.items())).start()
        far = self.world.node("ap-node", "ap", free_port(), [], list(IN_TRANSIT.items())).start()
        self.pair(self.first_bridge("ap", seed=far.url).start(), self.us, each_kind("export"), each_kind("import"))
        self.us.ctl(f"share eu {each_kind('export')} --transit ap")
        self.eu.ctl("share us --import-topic '*.*' --import-service '*.*'")
        subscriber = self.enterContext(pubsub.Subscriber(self.eu.node, "*.*"))
        for name in TAGS | IN_TRANSIT:
            node = near if name in TAGS else far
            pubsub.register_service(node, *name.split("."), ttl_seconds=3600)
            await_that(f"{name} crosses", lambda name=name, node=node: (pubsub.publish(node, name, name), name in subscriber.payloads())[1])
            self.eu.node.await_knows(f"us.{name}")
        await_that("the records cross", lambda: len(pubsub.list_services(self.eu.node)) == len(TAGS | IN_TRANSIT))

    def write(self, rules):
        for file, head in ((POLICY, {"policy": "eu", "links": "eu", "include": os.path.basename(INCLUDED)}), (INCLUDED, {})):
            sides = {kind: {"export": {"rules": [write_rule(rule, kind, number) for number, rule in enumerate(rules) if rule["included"] == (file == INCLUDED)]}}
                     for kind in OPTIONS}
            self.world.write(f"us-1/{file}", json.dumps({**head, **sides["function"], "topics": sides["topic"], "services": sides["service"]}))

    def check_messages(self, options, stopped):
        """`stopped`: (kind, name, the name on the link) of all that the options cover."""
        for verb, change in (("unshare", "vanish"), ("share", "appear")):
            said = self.us.json(f"{verb} eu {options} --yes")["changes"]
            self.assertEqual({(one["change"], one["kind"], one["name"], one["as"]) for one in said}, {(change, *one) for one in stopped}, f"{verb} {options}")

    def test_the_message_is_the_effect(self):
        for seed in SEEDS:
            draw = random.Random(seed)
            rules = draw_rules(draw)
            self.write(rules)
            self.us.ctl("reload")
            crossing = {(kind, *pair) for kind in OPTIONS for pair in predict(rules, kind).items()}
            with self.subTest(seed=seed):
                for kind, option in OPTIONS.items():
                    pattern = draw.choice(rules)["pattern"]
                    self.check_messages(f"{option} '{pattern}'", {one for one in crossing if one[0] == kind and fnmatch.fnmatch(one[1], pattern)})
                self.check_messages("--transit ap", {one for one in crossing if one[1] in IN_TRANSIT})

    def test_sync_carries_only_what_is_in_use(self):
        us, (second,) = self.us, self.add_siblings("us-2", partners=("ap-1", "eu-1"))
        for seed in SEEDS:
            draw = random.Random(seed)
            used = draw_rules(draw)
            self.write(used)
            us.ctl("policy reload")
            us.ctl("sync")
            synced = [us.read(file) for file in (POLICY, INCLUDED)]
            changed = draw.randrange(len(used))
            self.write([{**rule, "accepts": rule["accepts"] != (number == changed)} for number, rule in enumerate(used)])
            is_draft = seed % 2 == 0
            for command in () if is_draft else ("reload", "policy rollback"):
                us.ctl(command)
            self.assertIn("other changes" if is_draft else "rolled back", us.ctl("sync " + ("", "--force", "--files-only")[seed % 3], 1))
            self.assertEqual([second.read(file) for file in (POLICY, INCLUDED)], synced, f"seed {seed}")
            expected = {kind: predict(used, kind) for kind in OPTIONS}
            await_that(f"seed {seed}: the sibling exports {expected}", lambda expected=expected: observe(second) == expected)
