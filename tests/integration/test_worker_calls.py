# SPDX-License-Identifier: Apache-2.0
"""What a worker is told about a call, which calls never reach it, and large snapshots of servers."""
import json
import sys
import time
import unittest

import mpreg
import ws
from world import World, await_that, free_port

# Notes each line, and answers with it. "block" waits for a file, "keep" is never answered.
WORKER = """import json, os, sys, time
if sys.argv[2:]:
    print('{"cancellations":true}', flush=True)
for line in sys.stdin:
    with open(sys.argv[1], "a") as seen:
        seen.write(line)
    call = json.loads(line)
    what = call.get("args", ["keep"])[0]
    while what == "block" and not os.path.exists("gate"):
        time.sleep(0.01)
    if what != "keep":
        print(json.dumps({"id": call["id"], "value" if what == "typo" else "result": call}), flush=True)
"""
ANSWERS_AS_TOLD = """import json, sys
for call in map(json.loads, sys.stdin):
    print(json.dumps({"id": call["id"], **call["kwargs"]}), flush=True)
"""
TRACEPARENT = f"01-{'ab' * 16}-{'cd' * 8}-01"


class WorkerCallsTest(unittest.TestCase):
    def setUp(self):
        self.world = World()
        self.addCleanup(self.world.close)
        self.entry = self.world.node("entry", "us", free_port(), []).start()
        self.entry.await_fact("node.ready")
        self.seen_file = self.world.write("seen", "")

    def provider(self, *options, name="provider", code=WORKER):
        command = [sys.executable, self.world.write(f"{name}.py", code), self.seen_file, *options]
        function = {"name": "f", "version": "1.2.3", "resources": ["db"], "exec": command}
        node = self.world.node(name, "us", free_port(), [self.entry.url], more=f"functions: [{json.dumps(function)}]\n").start()
        self.entry.await_dialed(node)
        await_that("its function", lambda: self.entry.call("rpc_list", function_name="f", node_id=node.url)["items"])
        return node

    def seen(self):
        with open(self.seen_file, encoding="utf-8") as file:
            return [json.loads(line) for line in file if line.endswith("\n")]

    def test_worker_is_told_the_context_and_a_client_cannot_name_a_federation(self):
        self.provider()
        commands = [{"name": "r", "fun": "f", "args": [1], "federation": "eu"}]
        with self.entry.client() as client:
            told = client.ask(commands, traceparent=TRACEPARENT + "-more\n", tracestate='a=1,b="2', federation="eu")["r"]
            self.assertNotIn("tracestate", client.ask(commands, traceparent=TRACEPARENT, tracestate="a=\n")["r"])
        self.assertGreater(told.pop("deadline"), time.time())
        self.assertEqual(told, {"id": told["id"], "function": "f", "args": [1], "kwargs": {}, "version": "1.2.3",
                                "resources": ["db"], "traceparent": TRACEPARENT, "tracestate": 'a=1,b="2'})

    def test_calls_that_wait_for_a_busy_worker_do_not_run_once_cancelled(self):
        node = self.provider()
        with self.entry.client() as client:
            client.begin_call("f", "block")
            await_that("the worker is busy", self.seen)
            for number in range(20):
                client.begin_call("f", number)
            client.call("echo", 1)
        await_that("the cancellations", lambda: node.metric("mpreg_calls_cancelled_total") == 21)
        self.world.open_gate("gate")
        self.entry.call("f", "last")
        self.assertEqual([line["args"] for line in self.seen()], [["block"], ["last"]])

    def test_worker_that_asks_is_told_of_cancellations(self):
        self.provider("asks")
        self.entry.call("f", 1)
        with self.entry.client() as client:
            for _ in range(200):
                client.begin_call("f", "keep")
            await_that("all calls are open at once", lambda: len(self.seen()) == 201)
        await_that("the cancellations", lambda: len(self.seen()) == 401)
        self.assertEqual(self.seen()[201:], [{"cancel": line["id"]} for line in self.seen()[1:201]])

    def test_answer_without_result_is_null_with_a_warning(self):
        node = self.provider()
        self.assertIsNone(self.entry.call("f", "typo"))
        node.await_fact("worker.no_result")

    def test_error_that_is_no_object_ends_its_call(self):
        node = self.provider(code=ANSWERS_AS_TOLD)
        for error, shown in (("no funds", "Error: no funds"), (402, "Error: 402"), (["late"], "late")):
            with self.assertRaisesRegex(mpreg.CallError, shown):
                node.call("f", error=error)
        self.assertEqual(node.call("f", result=5, error=False), 5)

    def test_a_long_error_is_cut_and_stays_an_error(self):
        self.provider(code=ANSWERS_AS_TOLD.replace('**call["kwargs"]', '"error": {"type": "E", "message": call["args"][0] * 3_000_000}'))
        for character in "x\x01\u20ac":
            answer = self.entry.call("f", character)
            self.assertEqual((answer["error_type"], answer["error"]), ("E", character * (65536 // len(character.encode())) + " [cut]"))

    def test_misspelt_key_of_a_registration_warns(self):
        line = json.dumps({"register": [{"name": "good", "tags": ["internal"]}, {"name": "typo", "tag": ["internal"]}]})
        node = self.provider(code=f"print({line!r}, flush=True)\n{WORKER}")
        node.await_fact("function.unknown_key", function="typo", key="tag")
        self.assertEqual(len(node.facts("function.unknown_key")), 1)

    def test_an_invalid_spec_is_logged_as_ignored_and_its_function_stays(self) -> None:
        line = json.dumps({"describe": [{"name": "f", "spec": {"parameters": 5}}]})
        node = self.provider(code=f"print({line!r}, flush=True)\n{ANSWERS_AS_TOLD}")
        node.await_fact("function.spec_ignored", function="f")
        self.assertEqual((node.call("f", result=1), node.facts("function.not_offered")), (1, []))

    def test_node_whose_worker_crashes_gets_no_calls(self):
        broken = self.provider(name="broken", code="raise SystemExit(1)")
        self.provider()
        await_that("the news", lambda: self.entry.call("summary_query", service_id="f")["items"][0]["health_band"] == "degraded")
        for node in [self.entry, broken] * 5:
            await_that("the other provider", lambda node=node: len(node.call("rpc_list", function_name="f")["items"]) == 2)
            self.assertEqual(node.call("f", 1)["args"], [1])

    def test_snapshot_of_a_server_may_exceed_20_mib_and_a_large_catalog_warns(self):
        url = f"ws://127.0.0.1:{free_port()}"
        connection = ws.connect(self.entry.url)
        self.addCleanup(connection.close)
        connection.send(mpreg.status(url, "us", "i", metrics={"route_metrics": {}}))
        functions = [mpreg.endpoint(f"a{number}", url, "us") for number in range(1400)]
        connection.send(mpreg.gossip(url, "us", functions=functions, padding="x" * (21 << 20)))
        self.entry.await_knows("a0")
        self.entry.await_fact("catalog.large")
