# SPDX-License-Identifier: Apache-2.0
"""What crosses a link with a call, between real programs: the chosen entry, names, the caller, its deadline and its giving up."""
import json
import os
import sys
import time

from case import SharedTest
from world import Federations, await_that, free_port

# Answers with its label and the call as it came. `wait` is never answered; its start and its cancellation leave a file.
WORKER = """import json, os, sys
os.chdir(os.path.dirname(sys.argv[0]))
print(json.dumps({"cancellations": True}), flush=True)
for line in sys.stdin:
    call = json.loads(line)
    if "cancel" in call or call["function"] == "wait":
        open("cancelled" if "cancel" in call else "waiting", "w").close()
    elif call["function"] == "hr.pay_out":
        print(json.dumps({"id": call["id"], "error": {"type": "KeyError", "message": "hr.pay_out failed"}}), flush=True)
    else:
        print(json.dumps({"id": call["id"], "result": {"label": sys.argv[1], **call}}), flush=True)
"""
EXPORTS = [
    {"id": "internal", "match": {"tags": {"any": ["internal"]}}, "action": "reject"},
    {"id": "renamed", "match": {"function": "hr.pay_out"}, "set": {"function": "quote"}, "action": "accept"},
    {"id": "long", "match": {"function": "report"}, "limits": {"timeout": "2m"}, "action": "accept"},
    {"id": "rest", "action": "accept"},
]


class Pair(Federations):
    def _describe(self):
        self.make_authority()
        worker = self.write("border_worker.py", WORKER)

        def function(name, label, **more):
            return {"name": name, "exec": [sys.executable, worker, label], **more}

        functions = {"us": [function("model", "us")], "eu": [
            function("db.query", "internal", resources=["db", "payroll"], tags=["internal"]),
            function("db.query", "eu", resources=["db"]),
            function("db.query", "internal", resources=["db"], version="2.0.0", tags=["internal"]),
            function("hr.pay_out", "eu", spec={"parameters": [{"name": "cents", "type": "int"}]}),
            *(function(name, "eu") for name in ("model", "report", "wait"))]}
        port = free_port()
        self.nodes = {}
        for own, far, way in (("eu", "us", "accept: true"), ("us", "eu", f'connect: ["127.0.0.1:{port}"]')):
            self.make_certificate(own, f"{own}-1")
            self.nodes[own] = self.node(f"{own}-node", own, free_port(), [], more=f"functions: {json.dumps(functions[own])}\n")
            policy = self.write(f"{own}.policy", json.dumps({
                "policy": own, "links": [far], "export": {"rules": EXPORTS}, "import": {"rules": EXPORTS[-1:]}}))
            self.bridge(f"{own}-1", own, free_port(), [self.nodes[own].url], [f"{{name: {far}, federation: {far}, {way}}}"],
                        port if own == "eu" else None, [policy])

    def await_whole(self):
        self.nodes["us"].await_knows("db.query", "quote", "report", "wait")
        self.processes[-1].await_link("eu")


class Border(SharedTest):
    make_world = Pair

    def setUp(self):
        self.us = self.world.nodes["us"]

    def test_the_exported_twin_runs_and_is_told_who_calls(self):
        for _ in range(10):
            seen = self.us.call("db.query")
            self.assertEqual([seen[key] for key in ("label", "version", "resources", "federation")], ["eu", "1.0.0", ["db"], "us"])

    def test_the_name_before_a_rename_is_in_no_error_and_no_spec(self):
        error = self.us.call("quote", 1)
        self.assertEqual((error["command"], error["error"]), ("quote", "quote failed"))

        def described():
            text = json.dumps(self.us.call("rpc_describe", {"function_name": "quote", "detail_level": "full"}))
            return "cents" in text and text
        self.assertNotIn("hr.pay", await_that("the spec has crossed", described))

    def test_the_timeout_of_an_export_rule_may_exceed_the_default(self):
        before = time.time()
        self.assertGreater(self.us.call("report")["deadline"], before + 60)
        self.assertLess(self.us.call("db.query")["deadline"], time.time() + 31)

    def test_a_client_that_disconnects_cancels_at_the_far_worker(self):
        with self.us.client() as client:
            client.begin_call("wait")
            await_that("the call runs", lambda: os.path.exists(self.world.path("waiting")))
        await_that("the partner's bridge is told", lambda: self.world.processes[1].metric("mpreg_calls_total", result="timed_out"))
        await_that("the worker is told", lambda: os.path.exists(self.world.path("cancelled")))

    def test_target_cluster_reaches_an_import_that_a_local_function_hides(self):
        self.assertEqual(self.us.call("model")["label"], "us")
        with self.us.client() as client:
            answer = client.ask([{"name": "far", "fun": "model", "args": [], "target_cluster": "eu"}])
        self.assertEqual(answer["far"]["label"], "eu")
