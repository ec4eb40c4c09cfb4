# SPDX-License-Identifier: Apache-2.0
"""Providers of one function that differ, behind a hub: calls, explain and prove against a model that follows each provider alone."""
import collections
import json
import os
import random
import sys
import unittest

from world import Federations, await_that, free_port

FUNCTIONS = int(os.environ.get("PROVIDER_FUNCTIONS", "20"))
WORKER = """import json, sys
for line in sys.stdin:
    print(json.dumps({'id': json.loads(line)['id'], 'result': sys.argv[1]}), flush=True)"""
TAGS, SCOPES = ("red", "blue"), ("zone", "region")
# The policies from a site to the shop: federation, links and direction.
BORDERS = (("eu", ["hub"], "export"), ("hub", ["eu", "ap"], "import"), ("hub", ["shop"], "export"), ("shop", ["hub"], "import"))
ALL = {"id": "all", "action": "accept"}
NO_STAGING = {"id": "no-staging", "match": {"tags": {"any": ["staging"]}}, "action": "reject"}


class Supply(Federations):
    """The sites eu and ap, a hub and a shop. `servers` has the functions of each node, whose name begins with its federation."""

    def __init__(self, servers):
        self.servers = servers
        super().__init__()

    def _describe(self):
        self.make_authority()
        port, self.nodes, self.bridges = free_port(), {}, {}
        token = self.write("token", "no-secret-of-anybody\n")
        os.chmod(token, 0o600)
        for name, functions in {"shop0": [], **self.servers}.items():
            command = [sys.executable, self.write("answers.py", WORKER), name]
            self.nodes[name] = self.node(name, name[:-1], free_port(), [], more=f"functions: {json.dumps([{**one, 'exec': command} for one in functions])}\n")
        borders = [*BORDERS, ("ap", ["hub"], "export")]
        for site in ["hub", *sorted({name[:-1] for name in self.nodes} - {"hub"})]:
            self.make_certificate(site, f"{site}-1")
            links = ([f"{{name: {far}, federation: {far}, accept: true}}" for far in ("eu", "ap", "shop")] if site == "hub"
                     else [f'{{name: hub, federation: hub, connect: ["127.0.0.1:{port}"]}}'])
            self.bridges[site] = self.bridge(
                f"{site}-1", site, free_port(), [node.url for name, node in self.nodes.items() if name[:-1] == site], links, token_file=token,
                more=f"state_dir: {site}-state\n",
                link_port=port if site == "hub" else None, policies=[self.write_policy(border, [ALL]) for border in borders if border[0] == site])

    def await_whole(self):
        for name, functions in self.servers.items():
            self.bridges[name[:-1]].await_connected([self.nodes[name]])
            for one in functions:
                self.await_offer(one["name"], True)

    def await_offer(self, name, is_offered):
        """Asks for the one name, since a whole rpc_list can have several pages."""
        await_that(f"the shop sees {name}: {is_offered}", lambda: is_offered == any(
            item["identity"]["name"] == name for item in self.nodes["shop0"].call("rpc_list", {"function_name": name})["items"]))

    def write_policy(self, border, rules, **more):
        site, links, direction = border
        rules = [{**rule, "transit": True} if border == BORDERS[2] and rule["action"] == "accept" else rule for rule in rules]
        name = f"{site}-{direction}"
        return self.write(f"{name}.yaml", json.dumps({"policy": name, "links": links, direction: {"rules": rules}, **more}, indent=1))

    def set_policy(self, border, rules, **more):
        path = self.write_policy(border, rules, **more)
        self.ctl_ok("policy", "reload", "--force", "--config", self.bridges[border[0]].config_file)
        return path

    def say(self, site, *words):
        return self.ctl(*words, "--config", self.bridges[site].config_file).stdout

    def explain(self, border, name):
        site, links, direction = border
        try:
            return self.bridges[site].get_json(f"/v1/policy/explain?function={name}&link={links[0]}&direction={direction}")["explanations"]
        except OSError as error:
            if getattr(error, "code", None) != 404:
                raise
            return []

    def tally(self, name, count, **options):
        """How often each node answers; None counts the errors."""
        with self.nodes["shop0"].client() as client:
            answers = [client.finish(client.begin([{"name": "result_of_call", "fun": name, "args": [], **options}])) for _ in range(count)]
        results = [None if answer.get("error") else answer["r"]["result_of_call"] for answer in answers]
        return collections.Counter(result if isinstance(result, str) else None for result in results)


def matches(match, provider):
    for key, wanted in match.items():
        if isinstance(wanted, dict):
            (comparison, [item]), = wanted.items()
            if (item in provider[key]) != (comparison == "any"):
                return False
        elif provider["name" if key == "function" else key] != wanted.lstrip("="):
            return False
    return True


def follow(provider, policies):
    """The model: the provider as each policy sees it, with the rule that decides."""
    for rules in policies:
        rule = next(rule for rule in rules if matches(rule["match"], provider))
        yield provider, rule
        if rule["action"] == "reject":
            return
        provider = {**provider, "tags": sorted({*provider["tags"], *rule["set"].get("tags", {}).get("add", [])})}


def draw_provider(draw, name):
    return {"name": name, "version": draw.choice(("1.0.0", "1.0.0", "2.0.0")), "tags": sorted(draw.sample(TAGS, draw.randrange(3))),
            "resources": ["gpu"] * (draw.random() < 0.2), "scope": draw.choice(SCOPES), "spec": {"doc": draw.choice("ab"), "parameters": []}}


def draw_rules(draw, border, providers):
    name = providers[0]["name"]
    conditions = [{"tags": {draw.choice(("any", "none")): [tag]}} for tag in TAGS]
    conditions += [{"scope": draw.choice(SCOPES)}, {"version": "==2.0.0"}, {"resources": {"any": ["gpu"]}}, {"spec_digest": draw.choice(providers)["spec_digest"]}]
    for number, condition in enumerate([*draw.sample(conditions, draw.randrange(3)), {}]):
        rule = {"id": f"{name}-{number}", "match": {"function": name, **condition}, "action": "reject"}
        if not condition or draw.random() < 0.6:
            changes = {"preference": draw.choice((50, 100, 200))} if border == BORDERS[3] else {"tags": {"add": [draw.choice((*TAGS, "seen", "seen"))]}}
            rule.update(action="accept", set=changes, limits={"in_flight": 9})
        yield rule


def claim_of(direction, provider, rule):
    """An assert that says of the provider what the model says."""
    def exactly(key, items):
        return {word: found for word, has in (("all", True), ("none", False)) if (found := [item for item in items if (item in provider[key]) == has])}
    match = {"function": provider["name"], "version": "==" + provider["version"], "scope": provider["scope"],
             "spec_digest": provider["spec_digest"], "tags": exactly("tags", TAGS), "resources": exactly("resources", ["gpu"])}
    return {"always" if rule["action"] == "accept" else "never": {direction: match}}


class ModelTest(unittest.TestCase):
    def check_explain(self, name, journeys):
        def key(one, digest, rule):
            return one["version"], tuple(sorted(one["tags"])), tuple(one["resources"]), one["scope"], digest, rule
        for step, border in enumerate(BORDERS):
            wanted = {key(one, one["spec_digest"], rule["id"]) for journey in journeys for one, rule in journey[step:step + 1]}
            await_that(f"explain of {name} at {border} shows {wanted}", lambda border=border, wanted=wanted: wanted == {
                key(one["in"], one["spec_digest"], one["rule"]) for one in self.world.explain(border, name)})

    def check_calls(self, name, journeys):
        """Returns the calls that each rule should have been charged."""
        allowed = {node: journey[-1][1]["set"]["preference"] for node, journey in journeys.items() if journey[-1][1]["action"] == "accept"}
        best = {node for node, preference in allowed.items() if preference == max(allowed.values())}
        self.world.await_offer(name, bool(best))
        served = self.world.tally(name, 6) if best else {}
        self.assertLessEqual(set(served), best, journeys)
        shared = {one["rule"] for one in self.world.explain(BORDERS[3], name) if one.get("share", {}).get("part")}
        self.assertEqual(shared, {journeys[node][-1][1]["id"] for node in served})
        return collections.Counter((border[0], border[2], rule["id"]) for node in collections.Counter(served).elements()
                                   for border, (_, rule) in zip(BORDERS, journeys[node]))

    def test_calls_explain_and_prove_agree_with_the_model(self):
        draw = random.Random(1)
        names = [f"f{number}" for number in range(FUNCTIONS)]
        servers = {f"eu{number}": [draw_provider(draw, name) for name in names] for number in range(3)}
        world = self.world = Supply(servers)
        self.addCleanup(world.close)
        for node, providers in servers.items():
            items = world.nodes[node].call("rpc_list", {"limit": 1000})["items"]
            digests = {item["identity"]["name"]: item.get("spec_digest") for item in items if item["node_id"] == world.nodes[node].url}
            for provider in providers:
                provider["spec_digest"] = digests[provider["name"]]
        policies = [[rule for providers in zip(*servers.values()) for rule in draw_rules(draw, border, providers)] for border in BORDERS]
        journeys = {name: {node: list(follow(servers[node][index], policies)) for node in servers} for index, name in enumerate(names)}
        for step, border in enumerate(BORDERS):
            claims = [claim_of(border[2], *journey[step]) for of_name in journeys.values() for journey in of_name.values() if step < len(journey)]
            world.ctl_ok("policy", "prove", world.set_policy(border, policies[step], **{"assert": claims}))
        charged = collections.Counter()
        for stopped in (None, "eu0"):
            if stopped:
                world.nodes[stopped].stop()
            for name in names:
                journeys[name].pop(stopped, None)
                self.check_explain(name, journeys[name].values())
                charged += self.check_calls(name, journeys[name])
        self.assertGreater(len(charged), 2 * FUNCTIONS)
        counted = collections.Counter()
        for site in ("eu", "hub", "shop"):
            for row in world.bridges[site].get_json("/v1/usage/recent?details=1")["functions"]:
                counted[site, row["direction"], row["rule"]] += row["calls"]
        self.assertEqual(+counted, charged)


class ExplainTest(unittest.TestCase):
    def open(self, servers):
        self.world = Supply(servers)
        self.addCleanup(self.world.close)
        return self.world

    def await_words(self, site, name, words):
        await_that(f"explain on {site} says: {words}", lambda: words in self.world.say(site, "explain", name))

    def test_it_shows_each_class_and_the_shares_that_calls_then_take(self):
        world = self.open({"eu0": [{"name": "f", "tags": ["staging"]}], "eu1": [{"name": "f"}], "eu2": [{"name": "f", "version": "1.0.1"}]})
        canary = {"id": "canary", "match": {"version": ">1.0.0"}, "action": "accept"}
        world.set_policy(BORDERS[3], [NO_STAGING, {**canary, "set": {"weight": 25}}, ALL])
        for words in ("policy_rejected\n  providers    in eu with tags [staging]", "20 % by weight", "80 % by weight"):
            self.await_words("shop", "f", words)
        self.assertRegex(world.say("shop", "functions"), r"1\.0\.1 .* 20 % of the calls by weight")
        served = world.tally("f", 50)
        self.assertEqual(set(served), {"eu1", "eu2"})
        self.assertAlmostEqual(served["eu2"], 10, delta=2)
        self.assertNotIn("cannot be enforced", world.say("shop", "doctor"))
        apart = {"id": "apart", "match": {"function": "f", **NO_STAGING["match"]}, "set": {"function": "trial"}, "action": "accept"}
        world.set_policy(BORDERS[3], [apart, {**canary, "set": {"preference": 1}}, ALL])
        self.await_words("shop", "f", "it loses by preference")
        self.assertIn("other providers as f by rule all", world.say("shop", "functions"))
        world.nodes["shop0"].await_knows("trial")
        self.assertEqual([world.tally("f", 4), world.tally("trial", 4), world.tally("f", 4, version_constraint=">1.0.0")], [{"eu1": 4}, {"eu0": 4}, {"eu2": 4}])

    def test_recorded_calls_are_tried_with_each_class_that_could_serve_them(self):
        world = self.open({"eu0": [{"name": "f", "tags": ["red"]}], "eu1": [{"name": "f", "tags": ["blue"]}]})
        rules = [{"id": tag, "match": {"tags": {"any": [tag]}}, "action": "accept"} for tag in TAGS]
        world.set_policy(BORDERS[3], rules)
        for tag in TAGS:
            self.await_words("shop", "f", f"[{tag}]")
        self.assertEqual(set(world.tally("f", 4)), {"eu0", "eu1"})
        self.assertRegex(world.say("shop", "policy", "suggest", "--link", "hub"), "(?s)id: red.*id: blue")
        for rule in rules:
            path = world.write_policy(BORDERS[3], [rule])
            self.assertIn("0 of 4 calls", world.say("shop", "policy", "diff", "--since", "1h", path))

    def test_a_suggestion_gives_no_uncalled_version_to_a_later_rule(self):
        world = self.open({"eu0": [{"name": "f"}], "eu1": [{"name": "f", "version": "2.0.0"}, {"name": "g", "version": "2.0.0"}]})
        world.set_policy(BORDERS[3], [
            {"id": "unused", "match": {"function": ["g", "h"]}, "action": "accept"},
            {"id": "other-id", "match": {"function_id": "g"}, "action": "accept"},
            {"id": "v3", "match": {"function": "{name}", "version": ">=3.0.0"}, "set": {"function": "next.{name}"}, "action": "accept"},
            {"id": "v2", "match": {"version": ">=2.0.0"}, "set": {"preference": 50}, "action": "accept"}, ALL])
        self.await_words("shop", "f", "it loses by preference")
        self.assertEqual(world.tally("f", 2), {"eu0": 2})
        text = world.say("shop", "policy", "suggest", "--link", "hub")
        self.assertRegex(text, r"(?s)id: v3.*function: next\.f\b.*id: v2.*function: \[f\].*preference: 50.*id: all")
        self.assertNotRegex(text, "id: (unused|other-id)")

    def test_a_site_gets_each_origin_that_it_allows(self):
        world = self.open({"ap0": [{"name": "f"}], "eu0": [{"name": "f"}, {"name": "g"}], "hub0": [{"name": "g"}]})
        world.set_policy(BORDERS[1], [{"id": "first", "match": {"origin": "ap"}, "set": {"preference": 200}, "action": "accept"}, ALL])
        self.await_words("shop", "f", "it loses by hub")
        self.assertEqual([world.tally("f", 4), world.tally("g", 4)], [{"ap0": 4}, {"hub0": 4}])
        world.set_policy(BORDERS[3], [{**ALL, "match": {"origin": "eu"}}])
        await_that("eu serves both", lambda: [world.tally("f", 4), world.tally("g", 4)] == [{"eu0": 4}] * 2)

    def test_a_site_shows_and_gets_the_shares_of_the_hubs_weights(self):
        world = self.open({"ap0": [{"name": "f", "version": "1.0.1"}], "eu0": [{"name": "f"}]})
        world.set_policy(BORDERS[1], [{"id": "canary", "match": {"origin": "ap"}, "set": {"weight": 25}, "action": "accept"}, ALL])
        for words in ("20 % by weight", "80 % by weight"):
            self.await_words("shop", "f", words)
        self.assertAlmostEqual(world.tally("f", 50)["ap0"], 10, delta=2)

    def test_it_gives_no_share_to_a_class_that_lacks_the_tag_idempotent(self):
        world = self.open({"eu0": [{"name": "f", "tags": ["idempotent"]}], "eu1": [{"name": "f"}]})
        world.nodes["eu1"].stop()
        await_that("one class is left", lambda: len(world.explain(BORDERS[3], "f")) == 1)
        world.nodes["eu1"].start()
        self.await_words("shop", "f", "it loses by idempotent")
        self.assertNotIn("together", world.say("shop", "explain", "f"))
        self.assertEqual(world.tally("f", 4), {"eu0": 4})
