# SPDX-License-Identifier: Apache-2.0
"""live.py - what running programs show: the admin interface, metrics, mpregctl -o json, exit codes, the log.

Fields that are there at times only are provoked: each step brings two federations into a state, waits until the
programs say so, and looks. What a step does not get to see is missing among the items, and nothing else.
"""
import contextlib
import http.client
import json
import os
import re
import signal
import subprocess
import urllib.error
import urllib.request

import pubsub
import wire
from place import EU_POLICY, TOKEN, US_POLICY, Place
from record import Items
from test_siblings import Siblings
from topic_world import TopicWorld, topics
from world import PATIENCE_SECONDS, await_that, free_port, program

# Objects whose keys are names, of which only those that occurred are there.
NAMES = ("connections", "isolation_rejects", "results", "prunes", "rejects", "reloads", "trust")
MONITORING_NAMES = ("transport_health_snapshots", "cluster_details", "connections_by_cluster", "clusters")
# Labels whose values are the user's, or the version's.
FREE_LABELS = {"link", "function", "port", "rule", "policy", "version", "subject"}
# How long a state may take to come; a step that waits in vain fails alone.
STATE_SECONDS = 15
POLICY_PAGES = ("/v1/policy", "/v1/policy/versions", "/v1/policy/differences", "/v1/policy/stats")
BRIDGE_PAGES = ("/readyz", "/v1/status", "/v1/links", "/v1/links/eu/agreement", "/v1/functions", "/v1/events",
                *POLICY_PAGES)
CHANGES = ("/v1/policy/diff", "/v1/policy/apply", "/v1/policy/reload", "/v1/policy/shadow", "/v1/policy/confirm",
           "/v1/policy/rollback", "/v1/links/eu/refresh")
REASONS = ("ttl_expired", "withdrawn", "link_down", "node_goodbye", "node_dead", "policy_rejected", "limit_exceeded",
           "damped", "loop", "isolation", "function_id_conflict", "version_conflict", "invalid", "superseded",
           "stale_timeout", "operator")
AMERICAN_POLICY = US_POLICY.replace('"us.{f}"', '"america.{f}"')


def words_at(value, path):
    """The texts at a path such as links[].state."""
    values = [value]
    for part in path.split("."):
        values = [inner[part.removesuffix("[]")] for inner in values if inner and part.removesuffix("[]") in inner]
        if part.endswith("[]"):
            values = [item for inner in values for item in inner or ()]
    return values


class Story:
    def __init__(self, place):
        self.place = place
        self.admin, self.measured, self.mpregctl, self.daemons, self.logged, self.monitoring = (Items() for _ in range(6))
        self.failed = []

    # ---- asking

    def request(self, member, method, path, body=None, token=None, accept=None):
        """The status and the text of the answer."""
        headers = {"authorization": f"Bearer {token}"} if token else {}
        if accept:
            headers["accept"] = accept
        data = None if body is None else json.dumps(body).encode()
        request = urllib.request.Request(member.admin_url + path, method=method, headers=headers, data=data)
        try:
            with urllib.request.urlopen(request, timeout=PATIENCE_SECONDS) as answer:
                return answer.status, answer.read().decode()
        except urllib.error.HTTPError as error:
            with error:
                return error.code, error.read().decode()

    def look(self, member, *pages):
        for page in pages:
            _, text = self.request(member, "GET", page)
            name = page.partition("?")[0].replace("/eu/", "/NAME/")
            self.admin.see_fields(f"{member.program_name} GET {name}", json.loads(text), NAMES)

    def await_word(self, member, page, path, word):
        """The page says this word there: a word of a closed list, which is an item of its own."""
        def probe():
            return word in words_at(json.loads(self.request(member, "GET", page)[1]), path)
        await_that(f"{member.name} {page} {path} is {word}", probe, STATE_SECONDS)
        self.admin.see(f"{member.program_name} GET {page.partition('?')[0]}: {path} says {word!r}", "seen")

    def answers(self, member, status, method, path, body=None, token=TOKEN, when=""):
        """Ask; the status is an item, with the fields of the answer. status: what has to come for the step to go on."""
        seen, text = self.request(member, method, path, body, token)
        subject = f"{member.program_name} {method} {path.partition('?')[0].replace('/eu/', '/NAME/')}"
        self.admin.see(f"{subject}{when and ' '}{when}: status", seen)
        if method != "HEAD" and text.startswith("{"):
            self.admin.see_fields(subject + (" refused" if seen >= 400 else ""), json.loads(text), NAMES)
        if seen != status:
            raise AssertionError(f"{method} {path} {when}: {seen} {text}")

    def ctl(self, code, *arguments, member=None, when="", token=True, subject=None):
        """mpregctl -o json; its exit code and its fields are items. The environment says whom it asks and the token."""
        member = member or self.place.us_bridge
        environment = {**os.environ, "MPREG_ADMIN": member.admin_url, "MPREG_URL": member.url,
                       "MPREG_TOKEN_FILE": self.place.token_file if token else ""}
        done = self.run("mpregctl", "-o", "json", *arguments, env=environment)
        subject = f"mpregctl {subject or ' '.join(arguments)}"
        self.mpregctl.see(f"{subject}{when and ', '}{when}: exit code", done.returncode)
        verb = " ".join(subject.split()[:3 if arguments[0] in ("policy", "link", "cert", "peer") else 2])
        for line in done.stdout.splitlines():
            answer = json.loads(line)
            failed = isinstance(answer, dict) and answer.get("ok") is False
            self.mpregctl.see_fields(f"{verb} -o json{' that failed' if failed else ''}", answer, NAMES)
        if done.returncode != code:
            raise AssertionError(f"{subject} {when}: {done.returncode} {done.stdout} {done.stderr}")

    def run(self, name, *arguments, **options):
        return subprocess.run([program(name), *arguments], cwd=self.place.folder, capture_output=True, text=True,
                              stdin=subprocess.DEVNULL, timeout=PATIENCE_SECONDS, check=False, **options)

    def call(self, function, *arguments):
        """The answer, whatever it is."""
        with self.place.us_node.client() as client:
            return client.finish(client.begin_call(function, *arguments))

    # ---- steps

    def step_whole(self):
        place = self.place
        for path, word in (("links[].state", "up"), ("links[].state", "down"), ("links[].probes[].result", "ok"),
                           ("links[].probes[].result", "absent"), ("links[].probes[].result", "timeout")):
            self.await_word(place.us_bridge, "/v1/links", path, word)
        for side in ("exported", "denied", "imported", "rejected"):
            self.await_word(place.us_bridge, f"/v1/functions?side={side}", "functions[].side", side)
            self.look(place.us_bridge, f"/v1/functions?side={side}&link=eu&limit=5")
        await_that("eu tells what it made of ours",
                   lambda: words_at(place.us_bridge.get_json("/v1/links/eu/agreement"), "export.functions[].name"))
        self.look(place.us_bridge, *BRIDGE_PAGES, "/v1/policy/explain?function=a.b&link=eu&direction=export",
                  "/v1/policy/explain?function=eu.a.narrow&link=eu&direction=import")
        self.look(place.us_node, "/readyz", "/v1/status")

    def step_ctl(self):
        place = self.place
        self.ctl(0, "status", when="a bridge")
        self.ctl(0, "status", when="a node", member=place.us_node)
        for verb in ("links", "functions", "events", "policy show", "policy versions", "policy stats"):
            self.ctl(0, *verb.split())
        self.ctl(1, "links", when="a node", member=place.us_node)
        self.ctl(2, "link", "agree", "eu", when="something is rejected")
        self.ctl(1, "link", "agree", "no-link")
        self.ctl(0, "explain", "a.b", "--export", "eu")
        self.ctl(0, "explain", "eu.a.narrow", "--import", "eu")
        self.ctl(1, "explain", "not.there", "--export", "eu")
        self.ctl(2, "policy", "stats", "--never-hit", "1ns", when="some did not")
        self.ctl(1, "link", "refresh", "eu", when="without a token", token=False)
        self.ctl(0, "call", "a.b", member=place.us_node)
        self.ctl(0, "call", "eu.a.b", member=place.us_node)
        self.ctl(1, "call", "not.there", member=place.us_node)
        for function in ("a.b", "eu.a.b"):
            self.ctl(1, "call", function, wire.FAILS, member=place.us_node, when="it fails", subject=f"call {function}")
        self.ctl(1, "call", "a.b", "--url", f"ws://127.0.0.1:{free_port()}", subject="call a.b", when="nobody is there")
        self.ctl(1, "status", "--admin", f"127.0.0.1:{free_port()}", subject="status", when="nobody is there")

    def step_methods(self):
        """Each page with each method, as somebody with the token and without."""
        bridge, node = self.place.us_bridge, self.place.us_node
        ready = self.request(bridge, "GET", "/readyz")[0]  # link ap is down
        for page in ("/healthz", "/metrics", *BRIDGE_PAGES):
            for member in (bridge, node):
                if member is bridge or page.count("/") == 1 or page == "/v1/status":
                    status = ready if (member, page) == (bridge, "/readyz") else 200
                    for method in ("GET", "HEAD"):
                        self.answers(member, status, method, page, token=None)
        for page in CHANGES:
            self.answers(bridge, 401, "POST", page, {}, token=None, when="without the token")
            self.answers(bridge, 401, "POST", page, {}, token="wrong", when="with another token")
            self.answers(self.place.eu_bridge, 403, "POST", page, {}, when="where nothing may be changed")
        self.answers(bridge, 404, "GET", "/v1/none")
        self.answers(bridge, 404, "POST", "/v1/links/none/refresh", {})
        self.answers(bridge, 400, "GET", "/v1/functions?side=none", when="with a side that is none")
        self.answers(bridge, 400, "GET", "/v1/events?limit=many", when="with a limit that is no number")

    def step_operator_verbs(self):
        bridge, node = self.place.us_bridge, self.place.us_node
        # The alert of link eu fires too, from the start until the first evaluation after that link is up.
        alert = await_that("the alert of link ap", lambda: [alert["id"] for alert in bridge.get_json("/v1/alerts")["alerts"]
                                                            if alert["state"] == "firing" and alert["subject"] == "ap"])[0]
        for member, path in ((bridge, "links[].series.rtt_seconds[]"), (node, "cluster.nodes[]")):
            await_that("the history has a sample", lambda member=member, path=path: any(words_at(member.get_json("/v1/history"), path)), 30)
        await_that("the verdict names a link", lambda: bridge.get_json("/v1/status")["verdict"]["link"], 30)
        self.ctl(0, "status", when="a bridge")
        self.look(bridge, "/v1/status", "/v1/findings")
        self.ctl(2, "alerts", when="one fires")
        self.look_at_monitoring(bridge)
        self.look_at_monitoring(node)
        self.ctl(0, "alerts", "--acknowledge", alert, subject="alerts --acknowledge")
        self.ctl(0, "trace", "--url", node.url, "eu.a.b", subject="trace eu.a.b")
        self.mpregctl.see("mpregctl top --times 1: exit code",
                          self.run("mpregctl", "--admin", bridge.admin_url, "top", "--times", "1").returncode)
        self.ctl(0, "cert", "show")
        self.ctl(0, "cert", "show", "us-1.pem")
        self.ctl(1, "doctor", "us-1.yaml", when="a link is down")
        for code, when in ((0, ""), (1, "the files exist")):
            self.ctl(code, "init", "--federation", "af", "--far", "us", when=when)
        for member in (bridge, node):
            with open(member.config_file, encoding="utf-8") as file:
                config = file.read()
            self.ctl(0, "reload", "--dry-run", member=member, when="no difference")
            for text, code, when in ((config + "no_key: 1\n", 1, "errors"), (config.replace("debug", "info"), 2, "differences")):
                self.place.write(member.config_file, text)
                self.ctl(code, "reload", "--dry-run", member=member, when=when)
                self.answers(member, 200, "GET", "/v1/reload")
            self.place.write(member.config_file, config)
            self.answers(member, 401, "POST", "/v1/reload", {}, token=None, when="without the token")
        self.ctl(0, "reload", member=node)
        self.ctl(0, "reload", "--workers", member=node)
        self.answers(node, 202, "POST", "/v1/reload", {})

    def step_records_and_partners(self):
        bridge = self.place.eu_bridge
        await_that("usage is stored", lambda: bridge.get_json("/v1/usage")["functions"])
        for verb in (("audit",), ("audit", "verify"), ("usage",)):
            self.ctl(0, *verb, member=bridge, token=False)
        for name in ("sa", "oc"):
            self.run("mpregctl", "init", "--federation", name, "--address", "127.0.4.1")
        self.ctl(0, "peer", "invite", "oc", "--config", "sa/bridge.yaml", subject="peer invite")
        self.ctl(2, "peer", "accept", "sa-to-oc.invitation", "--config", "oc/bridge.yaml", subject="peer accept", when="no bridge runs")

    def step_backups_and_updates(self):
        """They use the folders of the step before."""
        self.ctl(0, "peer", "update", "sa", "--address", "127.0.4.2:9443", "--files-only", "--config", "oc/bridge.yaml", subject="peer update")
        self.ctl(0, "backup", "oc.backup", "--config", "oc/bridge.yaml", subject="backup FILE")
        self.ctl(0, "backup", "oc-2.bundle", "--sibling", "oc-2", "--config", "oc/bridge.yaml", subject="backup FILE --sibling NAME")
        self.ctl(0, "restore", "oc.backup", "--dry-run", "--config", "restored/bridge.yaml", subject="restore FILE --dry-run")
        self.ctl(0, "restore", "oc.backup", "--config", "restored/bridge.yaml", subject="restore FILE")
        self.ctl(0, "restore", "oc-2.bundle", "--address", "127.0.4.2", "--config", "oc-2/bridge.yaml", subject="restore FILE", when="a sibling's")

    def step_blocks(self):
        """In two federations of their own."""
        with contextlib.closing(Siblings()) as world:
            await_that("the siblings have met", lambda: len(world.one.get_json("/v1/siblings?fresh=1")["bridges"]) == 2)
            for verb, state in (("disable", "disabled"), ("enable", "up")):
                done = world.run(world.one, "link", verb, "eu", "--all", "-o", "json")
                self.mpregctl.see(f"mpregctl link {verb} eu --all: exit code", done.returncode)
                self.mpregctl.see_fields(f"mpregctl link {verb} --all -o json", json.loads(done.stdout), NAMES)
                world.two.await_link("europe", state)
                if verb == "disable":
                    self.admin.see_fields("mpreg-bridge GET /v1/status", {"blocked_partners": world.one.get_json("/v1/status")["blocked_partners"]})

    def step_topics_and_services(self):
        """In two federations of their own."""
        with contextlib.closing(TopicWorld(servers=False)) as world, pubsub.Subscriber(world.eu[0], "us.news.#") as subscriber:
            pubsub.register_service(world.us[0], "db", "shop")
            await_that("a publication crosses", lambda: pubsub.publish(world.us[0], "news.new", 1) and subscriber.payloads())
            await_that("the service record crosses", lambda: pubsub.list_services(world.eu[0], name="us-db"))
            self.ctl(0, "publish", "news.new", "2", member=world.us[0], token=False, subject="publish TOPIC")
            await_that("nothing waits", lambda: 2 in subscriber.payloads() and not topics(world.pairs[0][0]).get("streams", {}).get("waiting"))
            for bridge in world.pairs[0]:
                self.look(bridge, "/v1/topics", "/v1/services")
                self.metrics(bridge)
                for verb in ("topics", "services"):
                    self.ctl(0, verb, member=bridge, token=False)

    def step_probe_that_recovers(self):
        bridge, node = self.place.us_bridge, self.place.eu_node
        failed = len(bridge.facts("link.probe_failed", function="eu.a.ping"))
        node.popen.send_signal(signal.SIGSTOP)
        try:
            await_that("the probe fails", lambda: len(bridge.facts("link.probe_failed", function="eu.a.ping")) > failed)
        finally:
            node.popen.send_signal(signal.SIGCONT)
        bridge.await_fact("link.probe_ok")

    def look_at_monitoring(self, member):
        for entry in [*member.get_json("/endpoints")["endpoints"], {"method": "GET", "path": "/dns/metrics"}]:
            subject = f"{member.program_name} {entry['method']} {entry['path']}"
            path = entry["path"].replace("{cluster_id}", "us").replace("/trace", "/trace?destination=eu")
            status, text = self.request(member, entry["method"], path, None if entry["method"] == "GET" else {}, TOKEN,
                                        accept="application/json")
            self.monitoring.see(f"{subject}: status", status)
            if path not in ("/live", "/ready", "/metrics/prometheus"):  # these are text
                self.monitoring.see_fields(subject, json.loads(text), MONITORING_NAMES)

    def step_failing_probe_in_the_ledger(self):
        """The ledger needs some seconds of the probes' calls."""
        bridge = self.place.us_bridge
        for page, path in (("/v1/ledger", "functions[].since"), ("/v1/ledger", "functions[].usual.success_ratio"),
                           ("/v1/findings", "findings[].error_type"), ("/v1/findings", "findings[].explained_by")):
            await_that(f"{page} has {path}", lambda page=page, path=path: any(words_at(bridge.get_json(page), path)), 2 * STATE_SECONDS)
        self.look(bridge, "/v1/ledger", "/v1/findings", "/v1/partners", "/v1/siblings")

    def step_other_pages(self):
        """The pages that a 404 lists, so that those of a later release are recorded without a step of their own."""
        for member in (self.place.us_bridge, self.place.us_node):
            for page in sorted({*re.findall(r"/v1/[a-z/]+\b(?!/)", self.request(member, "GET", "/v1/none")[1])} - {*BRIDGE_PAGES}
                               | {"/v1/functions"}):
                if self.request(member, "GET", page)[0] == 200:
                    self.answers(member, 200, "GET", page, token=None)

    def step_reasons(self):
        """The closed list of reasons: which of them a filter takes."""
        for reason in REASONS:
            self.answers(self.place.us_bridge, 200, "GET", f"/v1/events?reason={reason}", when=f"with reason={reason}")

    def step_limits(self):
        """Calls that reach a limit of a rule. The held one has begun when the next ones are answered."""
        bridge = self.place.us_bridge
        self.call("eu.a.rated")
        with self.place.us_node.client() as client:
            held = client.begin_call("eu.a.narrow", "gate", self.place.path("gate"))
            for function, arguments, reason in (
                    ("eu.a.rated", (), "rate_limited"), ("eu.a.quick", ("hang",), "deadline_exceeded"),
                    ("eu.a.narrow", ("x" * 100,), "payload_too_large"), ("eu.a.narrow", (), "overloaded")):
                answer = self.call(function, *arguments)
                value = answer["r"]["result_of_call"] if answer.get("r") else answer["error"]
                self.admin.see_fields(f"client's call that is {reason}", answer)
                self.admin.see(f"client's call that is {reason}: error_type", value.get("error_type"))
            self.place.open_gate("gate")
            client.finish(held)
        for result in ("ok", "rate_limited", "overloaded", "payload_too_large", "deadline_exceeded"):
            await_that(f"counted as {result}", lambda result=result: bridge.metric("mpreg_calls_total", result=result))

    def await_idle(self):
        bridge = self.place.us_bridge
        await_that("no change is under way",
                   lambda: bridge.get_json("/v1/policy")["reload"]["state"] in ("idle", "shadowing"))

    def step_policy_requests(self):
        """Changes as an mpregctl of then sends them."""
        bridge, place = self.place.us_bridge, self.place
        files = {"files": [{"path": "new.yaml", "text": AMERICAN_POLICY, "includes": []}]}
        self.answers(bridge, 409, "POST", "/v1/policy/confirm", {}, when="when nothing waits")
        self.answers(bridge, 404, "POST", "/v1/policy/rollback", {"version": 77}, when="to a version that is not there")
        self.answers(bridge, 400, "POST", "/v1/policy/apply", {"files": 5}, when="with a body that makes no sense")
        for page, body, outcome in (
                ("diff", files, "compared"), ("apply", {**files, "author": "a"}, "guarded"),
                ("apply", {"files": [{"path": "bad.yaml", "text": "policy: p\n", "includes": []}]}, "invalid"),
                ("reload", {"author": "a"}, "applied"), ("shadow", files, "shadowed")):
            self.answers(bridge, 202, "POST", f"/v1/policy/{page}", body)
            self.await_idle()
            if outcome != "shadowed":
                self.await_word(bridge, "/v1/policy", "reload.outcome", outcome)
            else:
                self.await_word(bridge, "/v1/policy", "reload.state", "shadowing")
            self.look(bridge, *POLICY_PAGES)
        self.answers(bridge, 200, "POST", "/v1/policy/shadow", {"stop": True}, when="to end it")
        self.await_idle()
        self.answers(bridge, 202, "POST", "/v1/policy/apply", {**files, "force": True, "confirm_within_seconds": 600})
        self.await_word(bridge, "/v1/policy", "reload.state", "confirming")
        self.look(bridge, *POLICY_PAGES)
        self.answers(bridge, 409, "POST", "/v1/policy/reload", {}, when="while another change is under way")
        self.answers(bridge, 200, "POST", "/v1/policy/confirm", {})
        self.await_idle()
        place.eu_node.await_knows("america.a.b")
        self.answers(bridge, 202, "POST", "/v1/policy/rollback", {"version": 1})
        self.await_idle()
        place.eu_node.await_knows("us.a.b")
        self.look(bridge, *POLICY_PAGES)

    def step_policy_verbs(self):
        place = self.place
        place.write("new.yaml", AMERICAN_POLICY)
        place.write("same.yaml", US_POLICY)
        place.write("bad.yaml", "policy: p\n")
        self.ctl(0, "policy", "diff", "same.yaml", when="no difference")
        self.ctl(2, "policy", "diff", "new.yaml", when="differences")
        self.ctl(1, "policy", "diff", "bad.yaml", when="errors")
        self.ctl(2, "policy", "apply", "--dry-run", "new.yaml", when="differences")
        self.ctl(1, "policy", "apply", "new.yaml", when="the guard refuses")
        self.ctl(1, "policy", "apply", "bad.yaml", when="errors")
        self.ctl(1, "policy", "confirm", when="nothing waits")
        self.ctl(0, "policy", "apply", "--force", "--confirm-within", "10m", "--author", "a", "new.yaml")
        self.ctl(0, "policy", "show", when="something waits")
        self.ctl(0, "policy", "confirm")
        self.ctl(0, "policy", "rollback")
        self.ctl(0, "policy", "reload")
        self.ctl(0, "policy", "shadow", "new.yaml")
        self.ctl(2, "policy", "shadow", when="differences")
        self.ctl(0, "policy", "shadow", "--stop")
        self.ctl(0, "policy", "versions", when="several")
        place.eu_node.await_knows("us.a.b")

    def step_files_verbs(self):
        """mpregctl on files alone: its JSON; files.py has the exit codes."""
        failing = ("tests: [{name: t, export: {function: a}, expect: {action: reject}}]\n"
                   "assert: [{name: a, never: {export: {}}}]\n")
        self.place.write("both.yaml", EU_POLICY + failing)
        self.place.write("bad.yaml", "policy: p\nlniks: [us]\n")
        self.place.write("far.yaml", US_POLICY)
        self.place.write("near.yaml", "federation: eu\nlink_federations: {us: us}\n" + EU_POLICY)
        self.ctl(1, "policy", "check", "bad.yaml")
        self.ctl(1, "policy", "test", "both.yaml")
        self.ctl(1, "policy", "prove", "both.yaml")
        self.ctl(0, "policy", "prove", "far.yaml", "near.yaml")
        self.ctl(0, "policy", "fmt", "far.yaml")
        self.ctl(0, "policy", "explain", "far.yaml", "export", "function=a.b", "tags=public")
        self.ctl(0, "policy", "explain", "far.yaml", "export", "function=a.b", when="rejected")
        self.ctl(0, "cert", "ca", "--out", "authority")
        self.ctl(1, "cert", "ca", "--out", "authority", when="the files exist")
        self.ctl(0, "cert", "issue", "--ca", "authority", "--federation", "us", "--bridge", "us-9", "--out", "us-9",
                 subject="cert issue")

    def step_broken_link(self):
        bridge = self.place.us_bridge
        self.place.proxy.break_off()
        self.await_word(bridge, "/v1/links", "links[].state", "suspended")
        await_that("its functions are stale", lambda: bridge.metric("mpreg_functions_stale", link="eu"))
        self.look(bridge, *BRIDGE_PAGES)
        self.ctl(0, "links", when="one is suspended")
        self.place.proxy.mend()
        bridge.await_link("eu")
        await_that("nothing is stale", lambda: not bridge.metric("mpreg_functions_stale", link="eu"))

    def step_link_verbs(self):
        bridge, place = self.place.us_bridge, self.place
        commands = (("refresh", "up"), ("forget", "up"), ("disable", "disabled"), ("enable", "up"),
                    ("drain", "drained"))
        for verb, state in commands:
            self.ctl(0, "link", verb, "eu")
            self.await_word(bridge, "/v1/links", "links[].state", state)
        self.look(bridge, *BRIDGE_PAGES)
        for verb, state in (("enable", "up"), *commands, ("enable", "up")):
            self.answers(bridge, 202, "POST", f"/v1/links/eu/{verb}")
            self.await_word(bridge, "/v1/links", "links[].state", state)
        place.us_node.await_knows("eu.a.b", "eu.a.comes")

    def step_function_that_comes_and_goes(self):
        bridge, node = self.place.us_bridge, self.place.eu_node_2
        self.daemons.see("mpreg-node, stopped by TERM: exit code", node.stop())
        self.place.us_node.await_forgets("eu.a.comes")
        node.start()
        self.await_word(bridge, "/v1/functions?side=rejected", "functions[].reason", "damped")
        self.await_word(bridge, "/v1/events", "events[].kind", "pruned")
        self.look(bridge, *BRIDGE_PAGES, "/v1/functions?side=rejected")
        self.ctl(0, "functions", "--side", "rejected")

    def step_lost_node(self):
        bridge, node = self.place.us_bridge, self.place.us_node_2
        node.kill()
        await_that("the node is lost", lambda: any(words_at(bridge.get_json("/v1/status"), "cluster.nodes[].lost_at")))
        for member in (bridge, self.place.us_node):
            await_that("it is taken for dead", lambda member=member: member.metric("mpreg_prunes_total", reason="node_dead"))
        self.look(bridge, "/v1/status")
        self.look(self.place.us_node, "/v1/status")
        node.start()
        bridge.await_connected((node,))
        self.place.us_node.await_connected((node,))
        self.place.eu_node.await_knows("us.a.far")

    def step_far_bridge_that_leaves(self):
        bridge = self.place.us_bridge
        self.daemons.see("mpreg-bridge, stopped by TERM: exit code", self.place.eu_bridge.stop())
        # TERM announces a restart, which is no flap. INT stops for good.
        self.place.eu_bridge.start().await_link("us")
        bridge.await_link("eu")
        self.place.eu_bridge.await_connected((self.place.eu_node,))
        await_that("the function is back", lambda: "error_type" not in str(answer := self.call("eu.a.b")) and not answer["error"])
        self.place.eu_bridge.popen.send_signal(signal.SIGINT)
        self.place.eu_bridge.popen.wait(PATIENCE_SECONDS)
        await_that("the link is damped", lambda: any(words_at(bridge.get_json("/v1/links"), "links[].damping.damped")))
        self.look(bridge, *BRIDGE_PAGES)
        answer = self.call("eu.a.b")
        self.daemons.see_fields("client's call over a link that is down", answer)
        self.place.eu_bridge.start()
        bridge.await_link("eu")

    def step_exit_codes(self):
        """Of the two daemons."""
        place = self.place
        for member in (place.us_node, place.us_bridge):
            name = member.program_name
            for when, code, arguments in (
                    ("whose port is taken", 1, ["--config", member.config_file]), ("--version", 0, ["--version"]),
                    ("without a configuration", 64, []), ("with an unknown option", 64, ["--no-such-option"]),
                    ("whose configuration is not there", 2, ["--config", "none.yaml"]),
                    ("--check", 0, ["--check", "--config", member.config_file])):
                done = self.run(name, *arguments)
                self.daemons.see(f"{name}, {when}: exit code", done.returncode)
                if done.returncode != code:
                    self.failed.append(f"{name}, {when}: {done.returncode}")
        for arguments in ([], ["no-such-verb"], ["status", "--no-such-option"], ["call"], ["policy", "diff"]):
            line = " ".join(["mpregctl", *arguments])
            self.mpregctl.see(f"{line}, a wrong command line: exit code", self.run("mpregctl", *arguments).returncode)

    def step_reload_by_signal(self):
        bridge = self.place.us_bridge
        applied = bridge.metric("mpreg_config_reloads_total", result="applied")
        bridge.popen.send_signal(signal.SIGHUP)
        await_that("HUP reads the policies again",
                   lambda: bridge.metric("mpreg_config_reloads_total", result="applied") > applied)
        self.daemons.see("mpreg-bridge, HUP: policies are read again", "true")

    def step_finding_with_alert(self):
        """A refused reload is a finding that has an alert at once."""
        bridge = self.place.us_bridge
        with open(bridge.config_file, encoding="utf-8") as file:
            self.place.write(bridge.config_file, file.read() + "no_key: 1\n")
        bridge.popen.send_signal(signal.SIGHUP)
        for page, path in (("/v1/findings", "findings[].alert"), ("/v1/partners", "findings[].alert"),
                           ("/v1/siblings?fresh=1", "bridges[].findings[].alert")):
            await_that(f"{page} has a finding with an alert", lambda page=page, path=path: any(words_at(bridge.get_json(page), path)),
                       STATE_SECONDS)
            self.look(bridge, page)

    def step_flooded_log(self):
        """The log takes 20 lines of one event in a second. The requests wait for a frozen bridge, so they come at once on any machine."""
        bridge = self.place.us_bridge
        connections = [http.client.HTTPConnection(bridge.admin_url.removeprefix("http://"), timeout=PATIENCE_SECONDS) for _ in range(45)]
        bridge.popen.send_signal(signal.SIGSTOP)
        try:
            for connection in connections:
                connection.request("POST", "/v1/links/none/refresh", headers={"authorization": f"Bearer {TOKEN}"})
        finally:
            bridge.popen.send_signal(signal.SIGCONT)
        for connection in connections:
            with contextlib.closing(connection):
                connection.getresponse().read()
        await_that("lines are suppressed", lambda: self.request(bridge, "POST", "/v1/links/none/refresh", {}, TOKEN)
                   and "log.suppressed" in bridge.text())
        bridge.await_link("eu")

    # ---- what is left behind

    def metrics(self, member):
        subject = f"{member.program_name} /metrics"
        kinds = {}
        for line in member.get("/metrics").splitlines():
            if line.startswith("# TYPE "):
                _, _, name, kinds[name] = line.split()
                self.measured.see(f"{subject}: {name}", kinds[name])
            elif not line.startswith("#"):
                name, labels = re.fullmatch(r"(\w+)(?:\{(.*)\})? \S+", line).groups()
                for label, value in re.findall(r'(\w+)="((?:[^"\\]|\\.)*)"', labels or ""):
                    what = label if label in FREE_LABELS else f'{label}="{value}"'
                    self.measured.see(f"{subject}: {name}{{{what}}}", "label")

    def log(self, member):
        """Events from info on; those of debug are for whoever looks for a bug."""
        lines = [line for line in member.text().splitlines() if line.startswith("{")]  # a worker may write others
        for fact in map(json.loads, lines):
            if fact["level"] != "debug":
                self.logged.see_fields(f"{member.program_name} log {fact['event']}", fact)

    def tell(self):
        steps = [name for name in vars(Story) if name.startswith("step_")]
        for name in steps:
            try:
                getattr(self, name)()
            except (AssertionError, OSError, ValueError, KeyError, TypeError) as error:
                self.failed.append(f"{name.removeprefix('step_')}: {error!r}")
        for member in (self.place.us_bridge, self.place.us_node):
            self.metrics(member)
        for process in self.place.processes:
            self.log(process)


def observe():
    """The items of each file of the record, and the steps that went wrong."""
    messages = Items()
    try:
        place = Place()
    except (AssertionError, OSError) as error:
        story, failed = Story(None), [f"the two federations did not come up: {error}"]
    else:
        with contextlib.closing(place):
            story = Story(place)
            story.tell()
            messages, failed = wire.observe(place)
    return {"admin.txt": story.admin, "metrics.txt": story.measured, "mpregctl.txt": story.mpregctl,
            "daemons.txt": story.daemons, "log.txt": story.logged, "messages.txt": messages,
            "monitoring.txt": story.monitoring}, story.failed + failed
