# SPDX-License-Identifier: Apache-2.0
"""views.py - the columns of mpregctl's piped tables and the fields of its JSON, at a hub and its spokes with `cache` and `keep`."""
import contextlib
import json
import re
from pathlib import Path

import mpreg
import pubsub
import ws
from hub_world import HubWorld
from live import NAMES
from record import Items
from topic_world import topics
from world import await_that, free_port

RULES = """\
federation: OWN
export:
  rules:
    - {id: odd, match: {function: job.replica}, action: accept}
    - {id: jobs, match: {function: "job.{op}"}, set: {function: "OWN.{op}"}, cache: {for: 1h, stale: 1h}, action: accept}
import:
  report: names
  rules: [{id: far, match: {function: ["*.same", "*.serial"]}, cache: {for: 1h, stale: 1h}, action: accept}]
topics:
  export:
    rules:
      - {id: own, match: {topic: "orders.{t**}"}, set: {topic: "OWN.orders.{t}"}, action: accept}
      - {id: through, match: {topic: "*.orders.**"}, transit: true, action: accept}
      - {id: bills, match: {topic: "bills.**"}, keep: {for: 1h}, action: accept}
  import:
    rules:
      - {id: orders, match: {topic: "*.orders.**"}, action: accept}
      - {id: bills, match: {topic: "bills.**"}, keep: {for: 1h}, action: accept}
services:
  export: {rules: [{id: shop, match: {service: "*.shop"}, transit: true, action: accept}]}
  import: {rules: [{id: shop, match: {service: "*.shop"}, action: accept}]}
"""
CHECKS = """\
tests: [{name: t, export: {function: job.same}, expect: {action: reject}}]
assert: [{name: a, never: {export: {}}}]
"""
# Each of these also runs with --all.
OF_SIBLINGS = ("status", "links", "links --wide", "topics", "usage", "cert show", "top --times 1")
OF_BRIDGE = ("functions", "services", "usage --recent", "silence", "audit", "peer list", "link agree hb", "topics orders.new", "services db.shop",
             "explain job.same --export hb", "explain hb.same --import hb", "trace hb.serial 0", "reload --dry-run",
             "policy show", "policy versions", "policy stats", "policy diff NARROW", "policy diff NARROW --since 1h")
OF_FILES = ("policy test CHECKED", "policy prove CHECKED", "policy prove US HB", "policy explain US export function=job.same")
OF_NODE = ("status", "functions", "top --times 1")
HEAD = re.compile(r"([A-Z]{2}|p\d\d)[\w %/]*")


class ViewWorld(HubWorld):
    def __init__(self):
        super().__init__([("us-1", "hb-1"), ("eu-1", "hb-1")], servers=False, rules=RULES)

    def node(self, *arguments):
        return super().node(*arguments, [(f"job.{name}", "") for name in ("same", "serial", "replica")])

    def bridge(self, *arguments, more, **options):
        return super().bridge(*arguments, more=more + "alerts: {rules: [{name: down, when: link_down, for: 0s}]}\n", **options)


class Viewer:
    def __init__(self, world):
        self.world, self.bridge = world, world.bridges["us-1"]
        self.tables, self.fields = Items(), Items()
        self.words = {"US": world.path("us-1-policy.yaml"), "HB": world.path("hb-1-policy.yaml")}
        policy = Path(self.words["US"]).read_text(encoding="utf-8")
        self.words["CHECKED"] = world.write("checked.yaml", policy + CHECKS)
        self.words["NARROW"] = world.write("narrow.yaml", policy.replace('"*.same", ', ""))

    def run(self, line, *options):
        return self.world.ctl(*options, *(self.words.get(word, word) for word in line.split())).stdout

    def ask(self, line):
        answer = json.loads(self.run(line, "--config", self.bridge.config_file, "-o", "json"))
        self.fields.see_fields(f"mpregctl {line} -o json", answer, NAMES)
        return answer

    def show(self, *lines, node=None):
        for line in lines:
            for row in self.run(line, *(("--admin", node.admin_url) if node else ("--config", self.bridge.config_file))).splitlines():
                heads = re.split(r"  +", row.strip())
                if len(heads) > 1 and all(map(HEAD.fullmatch, heads)):
                    self.tables.see(f"mpregctl {line}{' of a node' if node else ''}: table {' | '.join(heads)}", "piped")

    def make_traffic(self):
        world, us = self.world, self.world.members["us"]
        us.await_knows("hb.same", "hb.serial")
        for function in ("hb.same", "hb.same", "hb.serial"):
            us.call(function, "no number")
        with world.subscribed("eu", "us", "orders.new"):
            self.show("topics")  # the table of topics has another form once one has passed a hub
        with world.subscribed("us", "eu", "orders.new"):
            pubsub.register_service(world.members["eu"], "db", "shop")
            await_that("the record passes the hub", lambda: pubsub.list_services(us, name="db"))
            await_that("usage has all traffic", lambda: all(map(self.bridge.get_json("/v1/usage").get, ("functions", "topics", "cache", "streams"))))
            self.show("topics", "topics --all")

    def view_health(self):
        self.words["ID"] = self.ask("silence --for 1h --function hb.same --comment work")["silence"]["id"]
        with open(self.bridge.config_file, "a", encoding="utf-8") as config:
            config.write("error_messages: false\n")
        self.show(*OF_SIBLINGS, *(f"{line} --all" for line in OF_SIBLINGS), *OF_BRIDGE, *OF_FILES)
        self.show(*OF_NODE, node=self.world.members["us"])
        for line in ("silence", "silence --end ID", "usage", "usage --recent", "services", "explain hb.same --import hb", "cache purge hb"):
            self.ask(line)

    def view_outage(self):
        await_that("nothing waits", lambda: not topics(self.bridge)["streams"]["waiting"])
        self.world.bridges["hb-1"].stop()
        pubsub.publish(self.world.members["us"], "bills.new", 1)
        await_that("a publication waits", lambda: topics(self.bridge)["streams"]["backlogs"][0]["waiting"])
        await_that("an alert fires", lambda: any(alert["state"] == "firing" for alert in self.bridge.get_json("/v1/alerts")["alerts"]))
        self.ask("topics")
        self.ask("link discard hb --rule bills")
        await_that("it is lost", lambda: topics(self.bridge)["streams"]["lost"])
        self.show("alerts", "alerts --all", "topics", "topics --all")

    def view_unreadable_advertisement(self):
        url = f"ws://127.0.0.1:{free_port()}"
        with contextlib.closing(ws.connect(self.bridge.url)) as connection:
            connection.send(mpreg.status(url, "us"))
            connection.send(mpreg.gossip(url, "us", functions=[mpreg.endpoint("odd", url, "us", version="1.0." + "9" * 20)]))
            await_that("it is skipped", lambda: self.bridge.get_json("/v1/functions").get("skipped"))
            self.show("functions")


def observe():
    with contextlib.closing(ViewWorld()) as world:
        viewer = Viewer(world)
        viewer.make_traffic()
        viewer.view_health()
        viewer.view_outage()
        viewer.view_unreadable_advertisement()
    return {"tables.txt": viewer.tables, "views.txt": viewer.fields}
