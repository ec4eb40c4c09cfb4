# SPDX-License-Identifier: Apache-2.0
"""Every admin route in every phase of a program's life, in random order. The routes come from the program, so a new one is included.

Sanitizers find most faults here. PHASE_SEEDS="7 8" runs other seeds.
"""
import contextlib
import http.client
import itertools
import json
import os
import random
import re
import signal

from hosts import HostsCase
from world import PATIENCE_SECONDS, await_that, free_port

SEEDS = [int(seed) for seed in os.environ.get("PHASE_SEEDS", "1").split()]

# A phase may end before all its requests are made. The program then starts again for the rest.
LIVES_MAX = 30
BATCH_SIZE = 5

# A configuration is freed two reloads after its own, so each phase gets several.
RELOADS = 6


class Ended(Exception):
    """The program has closed its admin port."""


class PhasesCase(HostsCase):
    """A subclass sets `subject`, `token` and `placeholders`, and defines phase(), live() and change_files()."""

    def send(self, method, path, body=None):
        connection = http.client.HTTPConnection(self.subject.admin_url.removeprefix("http://"), timeout=PATIENCE_SECONDS)
        try:
            connection.request(method, path, body and json.dumps(body), {"Authorization": f"Bearer {self.token}"})
            answer = connection.getresponse()
            text = answer.read()
        except (ConnectionError, http.client.HTTPException) as error:
            raise Ended(f"{method} {path}") from error
        finally:
            connection.close()
        return answer, text

    def request(self, method, path, body=None):
        answer, text = self.send(method, path, body)
        self.assertTrue(answer.status < 500 or answer.status == 503, f"{method} {path}: {answer.status} {text}")
        return json.loads(text) if answer.getheader("content-type", "").startswith("application/json") else text

    def list_requests(self):
        """Each route with each method that it allows, and with each value of its placeholders. An unknown placeholder gets a name that nothing has."""
        routes = self.request("GET", "/no/such/page")["pages"] + re.findall(r'"(/[^" ]*)"', json.dumps(self.request("GET", "/endpoints")))
        self.assertLessEqual({"/v1/status", "/v1/reload", "/health/summary"}, set(routes))
        paths = []
        for route in sorted(set(routes)):
            choices = [self.placeholders.get(part, ["unknown"]) if part.startswith("{") else [part] for part in route.split("/")]
            paths += map("/".join, itertools.product(*choices))
        allowed = {path: self.send("DELETE", path)[0].getheader("allow", "GET, POST") for path in paths}
        return [(method, path) for path in paths for method in ("GET", "POST") if method in allowed[path]] + [("POST", "/v1/reload")] * RELOADS

    def body(self):
        return {"force": True}

    def perform(self, method, path):
        if (method, path) == ("POST", "/v1/reload"):
            self.change_files()
        self.request(method, path, self.body() if method == "POST" else None)
        # Most reloads get to their end at once. The others meet the next requests, or the next phase.
        if (method, path) == ("POST", "/v1/reload") and self.random.random() < 0.8:
            await_that("the reload has ended", lambda: self.request("GET", "/v1/reload")["state"] == "idle")

    def visit(self, phase):
        """Make the phase's remaining requests while it lasts. A batch counts only if the phase holds before and after it."""
        requests = self.remaining[phase]
        holds = requests and self.phase() == phase
        while requests and holds:
            for request in requests[:BATCH_SIZE]:
                self.perform(*request)
            holds = self.phase() == phase
            del requests[:BATCH_SIZE if holds else 0]

    def signal_subject(self):
        self.is_signalled = True
        self.subject.popen.send_signal(self.random.choice((signal.SIGTERM, signal.SIGINT)) if self.may_interrupt() else signal.SIGTERM)

    def may_interrupt(self):
        return True

    def follow(self, phases):
        requests = self.list_requests()
        self.assertEqual(self.subject.stop(), 0)
        self.subject.wrapper = ["env", "MALLOC_PERTURB_=88"]  # without sanitizers, a use of freed memory then reads garbage
        for seed in SEEDS:
            self.random = random.Random(seed)
            self.remaining = {phase: self.random.sample(requests, len(requests)) for phase in phases}
            for _ in range(LIVES_MAX):
                self.is_signalled = False
                with contextlib.ExitStack() as cleanup:
                    try:
                        self.live(cleanup)
                    except Ended as ended:
                        self.assertTrue(self.is_signalled, f"seed {seed}: no answer to {ended}")
                self.assertEqual(self.subject.popen.wait(PATIENCE_SECONDS), 0, f"seed {seed}")
                if not any(self.remaining.values()):
                    break
            self.assertEqual({phase: len(left) for phase, left in self.remaining.items() if left}, {}, f"seed {seed}")


class BridgePhases(PhasesCase):
    """An open call to eu keeps us-1 draining. The requests change the link to ap, and ask the sibling us-2."""

    def setUp(self):
        super().setUp()
        self.node = self.world.node("us-node", "us", free_port(), []).start()
        self.subject = us = self.first_bridge("us", seed=self.node.url)
        self.world.write("us-1/bridge.yaml", us.read("bridge.yaml").replace("leave_time: 35s", "leave_time: 0s"))
        sibling = self.second_bridge(us.start()).start()
        self.eu_node = self.world.node("eu-node", "eu", free_port(), [], [("gate.pass", "")]).start()
        self.pair(self.first_bridge("eu", seed=self.eu_node.url).start(), us, "--export 'gate.*'", "--import 'gate.*'")
        self.pair(self.first_bridge("ap").start(), us, "--export 'math.*'", "--import 'math.*'")
        self.world.write("us-1/siblings/us-3", "")  # a start waits for this sibling, which does not exist
        self.token = us.read("token").strip()
        self.ap_file = us.read("peers/ap.yaml")
        self.gates = (f"gate-{number}" for number in itertools.count())
        address = await_that("the siblings have met", lambda: [
            row["address"] for row in us.get_json("/v1/siblings?fresh=1")["bridges"] if row.get("bridge") == sibling.name and "error" not in row])
        self.placeholders = {
            "{name}": ["ap"], "{what}": ["agreement", "enable", "disable", "refresh", "drain", "forget"],
            "{federation}": ["ap", "zz"], "{verb}": ["disable", "enable"],
            "{address}": address, "{route}": ["v1/status", "v1/partners/zz/disable", "forget"],
            "{file}": ["main.js"], "{cluster_id}": ["us", "ap"],
        }

    def body(self):
        text = f"{self.subject.read('peers/eu.d/policy.yaml')}# {self.random.random()}\n"
        return {"force": True, "files": [{"path": "peers/eu.d/policy.yaml", "text": text}],
                **self.random.choice(({}, {"confirm_within_seconds": 0.05}))}

    def change_files(self):
        """Remove the partner ap, add it, or disable it in its file."""
        self.world.write("us-1/peers/ap.new", self.ap_file + self.random.choice(("", "", "enabled: false\n")))
        os.replace(self.subject.path("peers/ap.new"), self.subject.path("peers/ap.yaml"))
        if self.random.random() < 0.5:
            os.remove(self.subject.path("peers/ap.yaml"))

    def phase(self):
        states = {link["name"]: link["state"] for link in self.request("GET", "/v1/links?view=partners")["links"]}
        self.assertLessEqual(set(states), {"eu", "ap"})
        if self.is_signalled:
            return {"up": "withdrawing", "draining": "draining"}.get(states["eu"], "leaving")
        return "starting" if any("siblings have reported" in reason for reason in self.request("GET", "/readyz")["reasons"]) else "running"

    def may_interrupt(self):
        """After INT, a bridge drains at once."""
        return not self.remaining["withdrawing"]

    def live(self, cleanup):
        us, gate = self.subject.start(), next(self.gates)
        self.visit("starting")
        self.request("POST", "/v1/siblings/us-3/forget")
        us.await_link("eu")
        self.visit("running")
        client = cleanup.enter_context(self.node.client())
        cleanup.callback(self.world.open_gate, gate)
        await_that("eu's function is offered", lambda: us.link("eu")["functions"]["imported"] and self.node.knows("gate.pass"))
        client.begin_call("gate.pass", self.world.path(gate), "")
        await_that("the call is open", lambda: us.metric("mpreg_calls_in_flight", port="eu") == 1)
        # A frozen node confirms neither the withdrawal nor the goodbye, so both phases last for their whole time.
        self.node.popen.send_signal(signal.SIGSTOP)
        cleanup.callback(self.node.popen.send_signal, signal.SIGCONT)
        self.signal_subject()
        self.visit("withdrawing")
        await_that("the withdrawal has ended", lambda: self.phase() != "withdrawing")
        self.visit("draining")
        self.world.open_gate(gate)
        await_that("the drain has ended", lambda: self.phase() == "leaving")
        self.visit("leaving")

    def test_every_route_in_every_phase(self):
        self.follow(("starting", "running", "withdrawing", "draining", "leaving"))


class NodePhases(PhasesCase):
    """The node starts without its seed, and an open call keeps it draining."""

    def setUp(self):
        super().setUp()
        self.token = "0123456789abcdef" * 2
        self.seed = self.world.node("seed", "us", free_port(), []).start()
        self.subject = node = self.world.node("us-node", "us", free_port(), [self.seed.url], [("gate.pass", ""), ("math.add", "")])
        with open(node.config_file, encoding="utf-8") as file:
            self.config = file.read().replace("admin: {", f"admin: {{token_file: {self.world.write('token', self.token)}, ")
        os.chmod(self.world.path("token"), 0o600)
        self.world.write("us-node.yaml", self.config)
        self.placeholders = {"{file}": ["main.js"], "{cluster_id}": ["us"]}
        self.gates = (f"gate-{number}" for number in itertools.count())
        node.start().await_fact("node.ready")

    def change_files(self):
        """Remove or add a function."""
        self.world.write("node.new", re.sub(r".*name: math\.add.*\n", "", self.config) if self.random.random() < 0.5 else self.config)
        os.replace(self.world.path("node.new"), self.subject.config_file)

    def phase(self):
        return "draining" if self.is_signalled else "running" if self.request("GET", "/readyz")["ready"] else "starting"

    def live(self, cleanup):
        node, gate = self.subject, next(self.gates)
        self.seed.popen.send_signal(signal.SIGSTOP)
        cleanup.callback(self.seed.popen.send_signal, signal.SIGCONT)
        node.start().await_fact("node.ready")
        self.visit("starting")
        self.seed.popen.send_signal(signal.SIGCONT)
        await_that("the node is ready", node.is_ready)
        self.visit("running")
        client, calls_before = cleanup.enter_context(node.client()), self.world.executed(node)
        client.begin_call("gate.pass", self.world.path(gate), "")
        await_that("the call is open", lambda: self.world.executed(node) != calls_before)
        self.signal_subject()
        self.visit("draining")
        self.world.open_gate(gate)

    def test_every_route_in_every_phase(self):
        self.follow(("starting", "running", "draining"))
