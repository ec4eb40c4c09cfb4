# SPDX-License-Identifier: Apache-2.0
"""routes.py - the admin routes and verbs that need stored state, a sibling, a backlog or the files of `peer`."""
import json
import os
import urllib.parse

import pubsub
from hosts import HostsCase
from live import NAMES, Story
from topic_world import topics
from world import await_that


class Routes(Story):
    def __init__(self, case):
        super().__init__(None)
        self.us, self.eu = case.first_bridge("us").start(), case.first_bridge("eu").start()
        case.pair(self.us, self.eu, "--export math.add", "--import '**' --prefix us.")
        self.sibling = case.second_bridge(self.us).start()
        self.us.environment["MPREG_SSH"] = """sh -c 'cd "../$0" && eval "$1"'"""
        self.us.environment["PATH"] = os.environ["INTEGRATION_PROGRAMS"] + os.pathsep + os.environ["PATH"]

    def route(self, method, path, body=None, name=None):
        status, text = self.request(self.us, method, path, body, self.us.read("token").strip())
        assert status < 400, f"{method} {path}: {status} {text}"
        subject = f"mpreg-bridge {method} {name or path.partition('?')[0].replace('/eu/', '/NAME/')}"
        self.admin.see(f"{subject}: status", status)
        self.admin.see_fields(subject, json.loads(text), NAMES)
        return json.loads(text)

    def verb(self, line):
        self.admin.see_fields(f"mpregctl {line} -o json", self.us.json(line), NAMES)

    def recorded(self, function):
        """Its row in the stability record, or None."""
        return next((row for row in self.us.get_json("/v1/stability?functions=all")["links"][0]["functions"] if row["function"] == function), None)

    def observe(self):
        us, eu = self.us, self.eu
        await_that("the siblings have met", lambda: len(us.get_json("/v1/siblings?fresh=1")["bridges"]) == 2)
        # The round trip and the partner's clock offset are null until the first ping is answered.
        await_that("the link has a round trip", lambda: us.get_json("/v1/links")["links"][0]["session"]["rtt_seconds"])
        for line in ("share eu --export text.upper --dry-run", "share eu --export text.upper --cache 1m", "share eu",
                     "share eu --export-topic 'bills.*' --keep 1h"):
            self.verb(line)
        await_that("the record has the function", lambda: self.recorded("text.upper"))
        self.verb("unshare eu --export text.upper --yes --force")
        await_that("the record has its prune", lambda: any(outage["pruned_at"] for outage in self.recorded("text.upper")["outages"]))
        for line in ("sync --dry-run", "sync", "share eu --all", "policy show --rules", "policy show --all", "links --stability", "report ../report.zip"):
            self.verb(line)
        eu.ctl("share us --import-topic 'bills.*' --keep 1h")
        eu.node.await_knows("us.math.add")
        await_that("usage has a call", lambda: eu.node.call("us.math.add", 1, 2) and us.get_json("/v1/usage")["functions"])
        await_that("the function is in use", lambda: self.recorded("math.add")["in_use"])
        for line in ("links --stability --since 1h", "events --kind pruned --since 1h"):
            self.verb(line)
        for page in ("stability?bars=2", "usage?details=1", "audit", "audit/verify", "policy/source?link=eu", "policy/rules?link=eu"):
            self.route("GET", f"/v1/{page}")
        await_that("a publication waits", lambda: pubsub.publish(us.node, "bills.new", 1) and topics(us)["streams"]["backlogs"][0]["waiting"])
        self.route("POST", "/v1/links/eu/discard", {"rule": topics(us)["streams"]["backlogs"][0]["rule"]})
        silence = self.route("POST", "/v1/silences/add", {"seconds": 60, "link": "eu", "comment": "work", "author": "operator"})["silence"]
        self.route("POST", "/v1/silences/end", {"id": silence["id"]})
        for change in ("links/eu/purge", "partners/eu/disable", "partners/eu/enable", "turn/end"):
            self.route("POST", f"/v1/{change}", {})
        address = urllib.parse.urlsplit(self.sibling.url).netloc
        self.route("GET", f"/v1/siblings/{address}/v1/busy", name="/v1/siblings/ADDRESS/v1/busy")


def observe():
    case = HostsCase()
    case.setUp()
    try:
        routes = Routes(case)
        routes.observe()
    finally:
        case.doCleanups()
    return {"routes.txt": routes.admin}
