# SPDX-License-Identifier: Apache-2.0
"""The shares of an MPREG server's calls behind a hub, against a model that follows each provider alone."""
import collections
import json
import random
import unittest

from servers import Server, ServerFederations
from world import await_that, free_port

CALLS = 100
SERVERS = ("eu0", "eu1", "ap0")
CONDITIONS = ({"origin": "eu"}, {"origin": "ap"}, {"version": "==2.0.0"}, {"tags": {"any": ["red"]}})
Provider = collections.namedtuple("Provider", "server origin version is_red")


def draw_rules(draw, name, may_reject):
    has_weights = draw.random() < 0.6
    for number, condition in enumerate([*draw.sample(CONDITIONS, 2), {}]):
        rule = {"id": f"{name}-{number}", "match": {"function": name, **condition}, "action": "reject"}
        if not (condition and may_reject and draw.random() < 0.3):
            keys = {"preference": draw.choice((100, 100, 100, 200)), **({"weight": draw.choice((0, 25, 100, 300))} if has_weights else {})}
            rule.update(action="accept", set=keys)
        yield rule


def rule_for(rules, provider):
    facts = ({"origin": provider.origin}, {"version": f"=={provider.version}"}, {"tags": {"any": ["red" if provider.is_red else ""]}}, {})
    return next(rule for rule in rules if {key: value for key, value in rule["match"].items() if key != "function"} in facts)


def expected_shares(providers, policies, share=1.0):
    """The model. Yields sets of servers with their share of all calls, where the keys decide one. policies: the caller's first."""
    yield {provider.server for provider in providers}, share
    if not policies:
        return
    rules = {provider: rule_for(policies[0], provider) for provider in providers}
    best = max(rule["set"]["preference"] for rule in rules.values())
    left = [provider for provider in providers if rules[provider]["set"]["preference"] == best]
    if "weight" not in rules[left[0]]["set"]:
        yield from expected_shares(left, policies[1:], share)
        return
    groups = collections.defaultdict(list)
    for provider in left:
        groups[len(policies) == 1 and provider.origin, provider.version, rules[provider]["id"]].append(provider)
    weights = [rules[group[0]]["set"]["weight"] for group in groups.values()]
    weights = weights if any(weights) else [1] * len(weights)
    for group, weight in zip(groups.values(), weights):
        yield from expected_shares(group, policies[1:], share * weight / sum(weights))


class Hub(ServerFederations):
    """eu and ap supply the shop through a hub that has no servers."""

    def __init__(self, providers, hub_rules, shop_rules):
        self.given = providers, hub_rules, shop_rules
        super().__init__()

    def _describe(self):
        providers, hub_rules, shop_rules = self.given
        self.make_authority()
        self.servers, self.bridges, seeds, port = {}, {}, collections.defaultdict(list), free_port()
        for name in (*SERVERS, "shop0"):
            functions = [f"{function}@{one.version}" + " #red" * one.is_red for function, of_name in providers.items() for one in of_name if one.server == name]
            self.servers[name] = Server(self, name, name[:-1], functions, [*seeds[name[:-1]]], route_seconds=0)
            seeds[name[:-1]].append(self.servers[name].url)
        everything = {"id": "all", "action": "accept"}
        sections = {"hub": {"import": {"rules": hub_rules}, "export": {"rules": [{**everything, "transit": True}]}}, "shop": {"import": {"rules": shop_rules}}}
        for site in ("hub", "eu", "ap", "shop"):
            partners = ["eu", "ap", "shop"] if site == "hub" else ["hub"]
            way = "accept: true" if site == "hub" else f'connect: ["127.0.0.1:{port}"]'
            policy = self.write(f"{site}.policy", json.dumps({"policy": site, "links": partners, **sections.get(site, {"export": {"rules": [everything]}})}, indent=1))
            self.make_certificate(site, f"{site}-1")
            self.bridges[site] = self.bridge(f"{site}-1", site, free_port(), seeds[site], [f"{{name: {far}, federation: {far}, {way}}}" for far in partners],
                                             link_port=port if site == "hub" else None, policies=[policy], more="leave_time: 0s\n")

    def await_whole(self):
        for name in self.given[0]:
            await_that(f"the shop knows each provider of {name}", lambda name=name: self.classes(name) == {
                (one.origin, one.version, one.is_red) for one in self.given[0][name]}, 120)

    def classes(self, name):
        explained = self.bridges["shop"].get_json(f"/v1/policy/explain?function={name}&link=hub&direction=import")["explanations"]
        return {(one["in"]["origin"], one["in"]["version"], "red" in one["in"]["tags"]) for one in explained}


class ModelTest(unittest.TestCase):
    def test_a_site_gets_the_shares_of_its_own_keys_and_then_of_the_hubs(self):
        draw = random.Random(1)
        names = [f"f{number}.where" for number in range(20)]
        providers = {name: [Provider(server, server[:-1], draw.choice(("1.0.0", "2.0.0")), draw.random() < 0.5) for server in SERVERS] for name in names}
        hub, shop = ({name: list(draw_rules(draw, name, may_reject)) for name in names} for may_reject in (False, True))
        world = Hub(providers, *([rule for rules in policy.values() for rule in rules] for policy in (hub, shop)))
        self.addCleanup(world.close)
        splits = 0
        for name in names:
            allowed = [one for one in providers[name] if rule_for(shop[name], one)["action"] == "accept"]
            if allowed:
                world.servers["shop0"].await_offers(world.bridges["shop"], name)
                served = collections.Counter(str(world.servers["shop0"].call(name)) for _ in range(CALLS))
                for servers, share in expected_shares(allowed, [shop[name], hub[name]]):
                    splits += 0 < share < 1
                    self.assertAlmostEqual(sum(served[server] for server in servers), share * CALLS, delta=5 if 0 < share < 1 else 0, msg=(name, servers, served))
        self.assertGreater(splits, len(names))
