# SPDX-License-Identifier: Apache-2.0
"""Calls that wait for a process, and what becomes of calls when a process ends."""
import json
import os
import random
import signal
from concurrent.futures import ThreadPoolExecutor

import mpreg
from test_worker_pools import PoolCase
from world import await_that

# Notes each call in the file `runs`. "crash" ends the process, and "crash once" only the first one that runs it.
NOTING = """import json, os, sys
print(json.dumps({{"register": [{{"name": name}} for name in open("names").read().split()]}}), flush=True)
for count, line in enumerate(sys.stdin, 1):
    call = json.loads(line)
    what = call["args"][0]
    is_first = what not in open("runs").read().splitlines()
    os.write(os.open("runs", os.O_WRONLY | os.O_APPEND), what.encode() + b"\\n")
    if what.startswith("crash") and (is_first or "once" not in what):
        os._exit(3)
    print(json.dumps({{"id": call["id"], "result": what}}), flush=True)
    if count == {calls}:
        break
"""

# Reads on while its jobs wait for their files. It notes that it still runs 3 s after the end of its input, since a stop kills after 2 s.
THREADED = """import json, os, sys, threading, time
def run(call):
    while not os.path.exists(call["args"][0]):
        time.sleep(0.02)
    open(call["args"][0] + ".reached", "w").close()
    print(json.dumps({"id": call["id"], "result": None}), flush=True)
for line in sys.stdin:
    threading.Thread(target=run, args=[json.loads(line)]).start()
time.sleep(3)
open("outlived", "w").close()
"""


class ConcurrencyTest(PoolCase):
    def test_short_calls_pass_a_long_one(self):
        self.start({"processes": 2, "concurrency": 1})
        finish = self.block("gate")
        with self.node.client() as client:
            calls = [client.begin_call("f", "pid") for _ in range(16)]
            self.assertEqual(len({client.finish(call)["r"]["result_of_call"] for call in calls}), 1)
        finish()

    def test_calls_wait_in_the_node_and_a_reload_changes_the_limit_or_lets_them_finish(self):
        self.start({"concurrency": 1})
        finish = self.block("gate")
        client = self.enterContext(self.node.client())
        calls = [client.begin_call("f", "code") for _ in range(3)]
        await_that("three calls wait", lambda: self.workers("waiting_calls") == [3])
        self.assertEqual((self.workers("open_calls"), self.node.metric("mpreg_worker_calls_open")), ([1], 4))
        self.configure({"concurrency": 2})
        self.ctl(0, "reload")
        self.assertEqual((self.workers("open_calls"), self.workers("waiting_calls")), ([2], [2]))
        self.write_code("newer")
        self.ctl(0, "reload")
        finish()
        self.assertEqual([client.finish(call)["r"]["result_of_call"] for call in calls], ["old"] * 3)

    def test_a_cancelled_call_keeps_its_place_until_the_process_is_done_with_it(self):
        self.start({"concurrency": 1})
        self.await_states("up")
        self.time_out("skip")
        self.assertEqual(self.node.call("f", "code"), "old")
        self.time_out("wait gate")
        self.time_out("wait dropped")
        with self.node.client() as client:
            call = client.begin_call("f", "code")
            await_that("the call waits", lambda: self.workers("waiting_calls") == [1])
            self.world.open_gate("gate")
            self.assertEqual(client.finish(call)["r"]["result_of_call"], "old")
        self.assertFalse(os.path.exists(self.world.path("dropped.reached")))

    def test_a_silent_process_stays_a_finding_after_it_was_replaced(self):
        self.start()
        self.await_states("up")
        self.time_out("wait stuck")
        self.write_code("newer")
        self.ctl(0, "reload")
        self.await_states("silent", "up")
        self.world.open_gate("stuck")
        self.await_states("up")

    def test_a_call_waits_for_a_busy_process_and_not_at_a_silent_one(self):
        self.start({"processes": 2, "concurrency": 2})
        self.await_states("up", "up")
        self.time_out("wait stuck")
        self.await_states("silent", "up")
        finish = self.block("gate")
        with self.node.client() as client:
            calls = [client.begin_call("f", "pid") for _ in range(2)]
            await_that("one call waits", lambda: self.workers("waiting_calls") == [1, 1])
            finish()
            self.assertEqual(len({client.finish(call)["r"]["result_of_call"] for call in calls}), 1)
        self.world.open_gate("stuck")

    def test_doctor_suggests_the_key_where_a_call_waits_beside_an_idle_process(self):
        self.start({"processes": 2})
        self.await_states("up", "up")
        finishes = [self.block("first"), self.block("second")]
        self.assertNotIn("concurrency", self.ctl(0, "doctor"))
        client = self.enterContext(self.node.client())
        for _ in range(2):
            client.begin_call("f", "pid")
        await_that("both calls arrive", lambda: self.workers("open_calls") == [2, 2])
        finishes[0]()
        await_that("the node notices", lambda: all(self.workers("blocks_calls")))
        finishes[1]()
        self.assertIn("concurrency: 1", self.ctl(2, "doctor"))
        self.configure({"processes": 2, "concurrency": 1})
        self.ctl(0, "reload")
        self.ctl(0, "doctor")


class EndTest(PoolCase):
    def test_a_deployment_lets_an_event_loop_finish_the_jobs_whose_callers_have_given_up(self):
        self.world.write("f.py", THREADED)
        self.start()
        self.await_states("up")
        for job in ("first", "second"):
            self.time_out(job)
        self.write_code("newer")
        self.ctl(0, "reload")
        await_that("the old process has outlived the time to end", lambda: os.path.exists(self.world.path("outlived")))
        self.await_states("draining", "up")
        for job in ("first", "second"):
            self.world.open_gate(job)
            self.await_reached(job)
        self.await_states("up")

    def start_noting(self, function, calls=0, names=""):
        self.world.write("f.py", NOTING.format(calls=calls))
        self.world.write("runs", "")
        self.world.write("names", names)
        self.start(function)

    def runs(self):
        with open(self.world.path("runs"), encoding="utf-8") as file:
            return file.read().splitlines()

    def call_all(self, arguments, function="f"):
        """Returns the arguments of the calls that have failed."""
        def fails(argument):
            try:
                self.assertEqual(self.node.call(function, argument), argument)
            except mpreg.CallError as error:
                self.assertIn("WorkerDied", str(error))
                return True
            return False
        with ThreadPoolExecutor(8) as pool:
            return [argument for argument, failed in zip(arguments, pool.map(fails, arguments), strict=True) if failed]

    def test_calls_that_a_killed_process_has_not_read_go_to_its_successor(self):
        self.start()
        pid = self.node.call("f", "pid")
        with self.node.client() as client:
            begun = client.begin_call("f", "wait never")
            self.await_reached("never")
            arguments = ["a", "b" * 200_000, "c"]
            calls = [client.begin_call("f", argument) for argument in arguments]
            await_that("all calls arrive", lambda: self.workers("open_calls") == [4])
            os.kill(pid, signal.SIGKILL)
            self.assertIn("WorkerDied", json.dumps(client.finish(begun)))
            self.assertEqual([client.finish(call)["r"]["result_of_call"] for call in calls], arguments)

    def test_each_call_runs_once_and_only_those_that_crash_fail(self):
        self.start_noting({"processes": 3, "concurrency": 1}, calls=20)
        arguments = [f"call {number}" for number in range(200)] + [f"crash {number}" for number in range(4)]
        random.Random(1).shuffle(arguments)
        self.assertEqual(self.call_all(arguments), [argument for argument in arguments if "crash" in argument])
        self.assertEqual(sorted(self.runs()), sorted(arguments))

    def test_a_line_that_is_too_long_for_the_program_ends_only_two_processes(self):
        self.world.write("f.py", 'import sys\nsys.stdin.buffer.readline(1000)\nopen("runs", "a").write("x")\nsys.exit(3)')
        self.start()
        with self.node.client() as client:
            self.assertIn("WorkerDied", json.dumps(client.finish(client.begin_call("f", "x" * 500_000))))
        with open(self.world.path("runs")) as runs:
            self.assertEqual(runs.read(), "xx")

    def test_an_idempotent_call_is_repeated_once(self):
        self.start_noting({"processes": 2, "concurrency": 1, "tags": ["idempotent"]})
        self.assertEqual(self.call_all(["crash once", "crash"]), ["crash"])
        self.assertEqual(sorted(self.runs()), ["crash", "crash", "crash once", "crash once"])

    def test_recycling_fails_no_call_is_no_restart_and_keeps_what_is_registered_again(self):
        self.start_noting({"concurrency": 1}, calls=10, names="gone stays")
        self.node.await_knows("gone", "stays")
        self.world.write("names", "stays")
        self.assertEqual(self.call_all([str(number) for number in range(105)], "stays"), [])
        self.node.await_forgets("gone")
        self.assertEqual((len(self.runs()), self.workers("restarts"), self.node.facts("worker.ended")), (105, [0], []))
        self.ctl(0, "doctor")
