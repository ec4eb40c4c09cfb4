# SPDX-License-Identifier: Apache-2.0
"""topic_world.py - two federations whose bridges carry topics and services, between MPREG servers or nodes."""
import contextlib
import itertools
import os
import threading

import fault_proxy
import pubsub
from servers import Server, ServerFederations
from world import NotYet, await_that, free_port

RULES = """\
export: {rules: [{id: jobs, match: {function: "job.{op}"}, set: {function: "OWN.{op}"}, action: accept}]}
import: {rules: [{id: far, match: {function: "FAR.*"}, action: accept}]}
topics:
  export:
    rules:
      - {id: cards, match: {topic: "orders.secret.**"}, action: reject}
      - {id: orders, match: {topic: "orders.{t**}"}, set: {topic: "OWN.orders.{t}"}, replies: true, action: accept}
      - {id: news, match: {topic: "news.{t**}"}, set: {topic: "OWN.news.{t}"}, action: accept}
      - {id: ticks, match: {topic: "ticks.{t}"}, set: {topic: "OWN.ticks.{t}"}, limits: {rate: 3/h, burst: 3, size: 1KiB}, action: accept}
  import:
    rules:
      - {id: gossip, match: {topic: "FAR.news.gossip"}, action: reject}
      - {id: orders, match: {topic: "FAR.orders.**"}, action: accept}
      - {id: rest, match: {topic: "FAR.**"}, action: accept}
services:
  export: {rules: [{id: shop, match: {service: "*.shop"}, action: accept}]}
  import:
    rules:
      - {id: pooled, match: {service: "pool.shop"}, merge: true, action: accept}
      - {id: plain, match: {service: "cache.shop"}, set: {service: "cache.FAR"}, action: accept}
      - {id: shop, match: {service: "{n}.shop"}, set: {service: "FAR-{n}.shop"}, action: accept}
"""


class TopicWorld(ServerFederations):
    """us and eu: the members of each cluster. pairs: (us bridge, eu bridge) each, whose link goes through wires[n]."""

    def __init__(self, members=1, pairs=1, servers=True, rules=RULES, more="", link_keys=""):
        self.link_keys = link_keys
        self.shape = members, pairs, servers, rules, more
        super().__init__()

    def _describe(self):
        members, pairs, servers, rules, more = self.shape
        self.make_authority()
        self.token_file = self.write("token", "no-secret-of-anybody\n")
        os.chmod(self.token_file, 0o600)
        self.us, self.eu = (self.cluster(name, members, servers) for name in ("us", "eu"))
        self.write_policies(rules)
        self.wires = []
        self.pairs = [self.pair(number + 1, more) for number in range(pairs)]

    def cluster(self, name, count, servers):
        members = []
        for number in range(count):
            seeds = [member.url for member in members]
            members.append(Server(self, f"{name}{number}", name, ["job.same", "job.enqueue", "job.gate"], seeds) if servers
                           else self.node(f"{name}{number}", name, free_port(), seeds, [("job.same", "")]))
        return members

    def write_policies(self, rules):
        for own, far in (("us", "eu"), ("eu", "us")):
            self.write(f"{own}-{far}.yaml", ("policy: OWN-FAR\nlinks: FAR\n" + rules).replace("OWN", own).replace("FAR", far))

    def pair(self, number, more):
        port, wire_port = free_port(), free_port()
        self.wires.append(fault_proxy.Proxy(wire_port, port))
        self.helpers.append(self.wires[-1])
        bridges = []
        for own, far, way in (("eu", "us", "accept: true"), ("us", "eu", f'connect: ["127.0.0.1:{wire_port}"]')):
            self.make_certificate(own, f"{own}-{number}")
            bridges.append(self.bridge(f"{own}-{number}", own, free_port(), [member.url for member in getattr(self, own)],
                                       [f"{{name: {far}, federation: {far}, {way}{self.link_keys}}}"], link_port=port if own == "eu" else None,
                                       policies=[self.path(f"{own}-{far}.yaml")], token_file=self.token_file, more=more))
        return bridges[::-1]

    def await_whole(self):
        """Servers cache routes, so they must know the subscriptions of the bridges before the first publication."""
        for members, bridges in zip((self.us, self.eu), zip(*self.pairs)):
            for bridge in bridges:
                bridge.await_fact("bridge.ready")
                bridge.await_connected([*members, *bridges])
                for member in members:
                    await_that(f"{member.name} knows the subscription of {bridge.name}", lambda member=member, bridge=bridge: any(
                        entry["node_id"] == bridge.url and entry["patterns"] for entry in pubsub.subscriptions(member)))
        self.carrying_pair()

    def carrying_pair(self):
        """The pair that carries the publications of us to eu."""
        def probe():
            carrying = [pair for pair in self.pairs if pair[1].is_running() and topics(pair[1])["carrying"]]
            return len(carrying) == 1 and carrying[0]
        return await_that("one bridge of eu carries", probe)

    def await_interest(self, pattern):
        def probe():
            if not any(pattern in topics(near)["partner"]["wants"] for near, _ in self.pairs if near.is_running()):
                raise NotYet("no bridge of us has heard of it")
            return True
        await_that(f"eu wants {pattern}", probe)

    def reload(self, *bridges):
        for bridge in bridges:
            self.ctl_ok("--admin", bridge.admin_url, "--token-file", self.token_file, "policy", "reload", "--force")


class StoringWorld(TopicWorld):
    def bridge(self, name, *arguments, more="", **options):
        return super().bridge(name, *arguments, more=f"{more}state_dir: {name}-state\n", **options)


def topics(bridge):
    """Of its only link."""
    links = bridge.get_json("/v1/topics")["links"]
    if not links:
        raise NotYet("it has no topics")
    return links[0]


def books(bridge, rule):
    """Of an export rule that has accepted a publication."""
    return next(item["stream"] for item in topics(bridge)["export"]["rules"] if item["rule"] == rule)


def count(bridge, direction, result):
    return int(bridge.metric("mpreg_publications_total", direction=direction, result=result))


@contextlib.contextmanager
def counting(node, topic):
    """Publishes 0, 1, 2 and so on, about 200 a second. Yields the list of those that were acknowledged."""
    sent, ending = [], threading.Event()

    def keep_publishing():
        with pubsub.Publisher(node) as publisher:
            for number in itertools.takewhile(lambda _: not ending.wait(0.005), itertools.count()):
                publisher.publish(topic, number)
                sent.append(number)
    thread = threading.Thread(target=keep_publishing)
    thread.start()
    try:
        yield sent
    finally:
        ending.set()
        thread.join()
