# SPDX-License-Identifier: Apache-2.0
"""Deployments, pools and hangs of exec workers, as callers and operators see them."""
import json
import os
import signal
import sys
import unittest

import mpreg
import ws
from load import Load
from test_workers import is_alive
from world import World, await_that, free_port

# Runs one call at a time. "wait NAME" blocks until that file exists, and "skip" gets no answer.
# Some tests let it sleep for 1.5 s at its start, to outlast the second before which no process counts as started.
WORKER = """import json, os, sys, time
def wait(name):
    open(name + ".reached", "w").close()
    while not os.path.exists(name):
        time.sleep(0.02)
{begin}
for line in sys.stdin:
    call = json.loads(line)
    what = call["args"][0]
    if what.startswith("wait "):
        wait(what[5:])
    if what == "late":
        time.sleep(0.5)
    if what != "skip":
        print(json.dumps({{"id": call["id"], "result": {{"code": {code!r}, "pid": os.getpid()}}.get(what, what)}}), flush=True)
"""
COMMAND = [sys.executable, "f.py"]
PEER = "ws://127.0.0.1:1"


class PoolCase(unittest.TestCase):
    maxDiff = None

    def setUp(self):
        self.world = World()
        self.addCleanup(self.world.close)
        os.chmod(self.world.write("token", "no-secret-of-anybody\n"), 0o600)
        self.node = self.world.node("node", "us", free_port(), [])
        self.write_code("old")

    def write_code(self, code, begin="", name="f.py"):
        self.world.write(name, WORKER.format(code=code, begin=begin))

    def configure(self, function=None, **keys):
        self.world.write("node.yaml", json.dumps({
            "node": {"cluster_id": "us", "listen": self.node.url}, "log": {"format": "json"},
            "admin": {"listen": self.node.admin_url.removeprefix("http://"), "token_file": "token"},
            "functions": [{"name": "f", "exec": COMMAND, **(function or {})}], **keys}))

    def start(self, function=None, **keys):
        self.configure(function, **keys)
        self.node.start().await_fact("node.ready")

    def ctl(self, code, *words):
        done = self.world.ctl(*words, "--config", self.node.config_file)
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        return done.stdout + done.stderr

    def workers(self, key):
        return sorted(worker[key] for worker in self.node.get_json("/v1/status")["workers"])

    def await_states(self, *states):
        await_that(f"the processes are {states}", lambda: self.workers("state") == sorted(states))

    def await_reached(self, gate):
        await_that(f"a worker waits at {gate}", lambda: os.path.exists(self.world.path(gate + ".reached")))

    def block(self, gate):
        """Begins a call that occupies a process. Returns a function that lets it finish, and checks its result."""
        client = self.enterContext(self.node.client())
        call = client.begin_call("f", f"wait {gate}")
        self.await_reached(gate)

        def finish():
            self.world.open_gate(gate)
            self.assertEqual(client.finish(call)["r"], {"result_of_call": f"wait {gate}"})
        return finish

    def time_out(self, what):
        """A call of another member, which waits for only 300 ms."""
        if not hasattr(self, "peer"):
            self.peer = ws.connect(self.node.url)
            self.addCleanup(self.peer.close)
            self.peer.send(mpreg.status(PEER, "us"))
        request = mpreg.request(PEER, "us", "f", [what], target_node=self.node.url)
        request["payload"]["headers"]["metadata"]["timeout_ms"] = 300
        served = self.node.metric("mpreg_node_calls_total", kind="served")
        others = self.node.metric("mpreg_worker_calls_open")
        self.peer.send(request)
        await_that("it arrives", lambda: self.node.metric("mpreg_node_calls_total", kind="served") > served)
        await_that("it times out", lambda: self.node.metric("mpreg_worker_calls_open") <= others)

    def reload_under_load(self, callers, *options, function="f"):
        for caller in callers:
            caller.await_knows(function)
        loads = [Load(caller, function, clients=1) for caller in callers]
        self.world.helpers += loads
        output = self.ctl(0, "reload", *options)
        await_that("the old processes have ended", lambda: "draining" not in self.workers("state"))
        for load in loads:
            load.await_more(50)
            load.stop()
        self.assertEqual([(load.failed[:2], load.unanswered()) for load in loads], [([], 0)] * len(loads))
        return output

    def other_node(self):
        return self.world.node("other", "us", free_port(), [self.node.url]).start()


class DeploymentTest(PoolCase):
    def test_a_changed_script_is_deployed_and_the_old_process_finishes_its_call(self):
        self.start()
        old = self.node.call("f", "pid")
        self.ctl(0, "reload")
        self.write_code("newer")
        self.assertIn("its file has changed", self.ctl(2, "reload", "--dry-run"))
        self.assertEqual(self.workers("pid"), [old])
        finish = self.block("gate")
        self.ctl(0, "reload")
        self.assertEqual(self.node.call("f", "code"), "newer")
        self.assertRegex(self.ctl(0, "status"), rf"f.py +{old} +draining +1 +0")
        finish()
        await_that("the old process ends", lambda: not is_alive(old))

    def test_the_old_worker_serves_during_a_slow_start_and_stays_if_that_fails(self):
        self.start()
        old = self.node.call("f", "pid")
        self.write_code("new", "time.sleep(1.5); wait('boot'); sys.exit(3)")
        self.configure({"version": "2.0.0"})
        self.node.popen.send_signal(signal.SIGHUP)
        self.await_reached("boot")
        self.assertEqual((self.node.call("f", "code"), self.workers("state")), ("old", ["starting", "up"]))
        self.world.open_gate("boot")
        self.node.await_fact("config.reload_ended", outcome="refused", reason="f.py did not start.*status 3")
        self.configure({"exec": ["./missing"]})
        self.assertRegex(self.ctl(1, "reload"), "(?s)there is no program.*the old workers stay")
        self.assertIn("the last reload was refused", self.ctl(2, "doctor"))
        self.assertEqual(self.node.call("f", "pid"), old)
        self.assertEqual([item["identity"]["version"] for item in self.node.call("rpc_list", function_name="f")["items"]], ["1.0.0"])
        self.await_states("up")

    def test_a_broken_worker_that_replaces_none_is_a_warning(self):
        self.start()
        self.configure(workers=[{"exec": ["false"]}])
        self.assertRegex(self.ctl(0, "reload"), "(?s)with warnings.*worker false did not start")
        self.assertIn("a process of false is down", self.ctl(1, "doctor"))
        self.assertEqual(self.node.get_json("/health")["federation_health"]["overall_status"], "critical")

    def test_workers_that_do_not_block_in_a_read_start_too(self):
        self.start()
        self.write_code("new", "import select; os.set_blocking(0, sys.argv[1:] == []); select.select([0], [], [])")
        self.configure(workers=[{"exec": [*COMMAND, "non-blocking"]}])
        self.ctl(0, "reload")
        self.assertEqual(self.node.call("f", "code"), "new")
        self.await_states("up", "up")
        self.assertEqual(self.workers("name"), ["f.py", "f.py#2"])

    def test_a_node_stops_during_a_deployment(self):
        self.start()
        self.node.call("f", "pid")
        self.write_code("new", "wait('boot')")
        self.node.popen.send_signal(signal.SIGHUP)
        self.await_reached("boot")
        pids = self.workers("pid")
        self.assertEqual((self.node.stop(), list(map(is_alive, pids))), (0, [False, False]))


class ChangedCodeTest(PoolCase):
    def test_a_script_is_found_behind_wrappers_and_options(self):
        python = sys.executable
        commands = [["env", "A=1", *COMMAND], [python, "-W", "ignore", "f.py"], [python, "-B", "-m", "f"],
                    [python, "-B", "-m", "app.jobs"], [python, "-Bum", "f"], ["sh", "-c", f"{python} f.py; exit"]]
        os.makedirs(self.world.path("app/jobs"))
        os.symlink("../../f.py", self.world.path("app/jobs/__main__.py"))
        functions = [{"name": f"f{i}", "exec": command} for i, command in enumerate(commands)]
        self.start(functions=functions)
        self.assertEqual([self.node.call(f["name"], "code") for f in functions], ["old"] * len(commands))
        self.write_code("newer")
        self.ctl(0, "reload")
        self.assertEqual([self.node.call(f["name"], "code") for f in functions], ["newer"] * len(commands))

    def test_a_link_to_another_release_is_a_change_although_the_script_is_shared(self):
        for release in "ab":
            os.mkdir(self.world.path(release))
            os.link(self.world.path("f.py"), self.world.path(f"{release}/f.py"))
        os.symlink("a", current := self.world.path("current"))
        self.start({"directory": "current"})
        self.node.call("f", "pid")
        os.remove(current)
        os.symlink("b", current)
        self.ctl(0, "reload")
        self.assertTrue(os.path.samefile(f"/proc/{self.node.call('f', 'pid')}/cwd", current))

    def test_a_link_in_the_path_of_an_interpreter_is_followed_and_the_workers_that_stay_are_listed(self):
        for release in "ab":
            os.mkdir(self.world.path(release))
            os.symlink(sys.executable, self.world.path(f"{release}/python"))
        os.symlink("a", current := self.world.path("current"))
        self.write_code("old", name="stays.py")
        self.start({"exec": ["current/python", "f.py"]}, workers=[{"exec": [sys.executable, "stays.py"]}])
        old = self.node.call("f", "pid")
        os.remove(current)
        os.symlink("b", current)
        self.assertIn("not replaced: stays.py;", self.ctl(0, "reload"))
        self.assertNotEqual(self.node.call("f", "pid"), old)

    def test_a_reload_without_changes_says_so_and_names_a_worker_that_is_down(self):
        self.start(workers=[{"exec": ["false"]}])
        self.node.await_fact("worker.ended")
        self.assertRegex(self.ctl(0, "reload"), "(?s)false is down.*no worker was replaced.*--workers")

    def test_an_updated_interpreter_or_data_file_is_no_change(self):
        os.chmod(self.world.write("python3", f'#!/bin/sh\nexec {sys.executable} "$@"\n'), 0o700)
        self.start({"exec": ["./python3", "f.py", "data.db"]})
        os.utime(self.world.path("python3"), (1, 1))
        self.world.write("data.db", "rows")
        self.assertIn("no differences", self.ctl(0, "reload", "--dry-run"))


class TrialTest(PoolCase):
    def test_a_worker_that_never_gets_to_its_input_replaces_none(self):
        self.start(hang_time="1s")
        old = self.node.call("f", "pid")
        self.write_code("new", "import select; select.select([os.pipe()[0]], [], [])")
        self.assertIn('{"register":[]}', self.ctl(1, "reload"))
        self.assertEqual(self.node.call("f", "pid"), old)

    def test_a_worker_that_opens_its_input_first_must_also_register(self):
        register = "print(json.dumps({'register': [{'name': 'g'}]}), flush=True)"
        self.write_code("old", register)
        self.start()
        self.node.await_knows("g")
        self.write_code("new", f"os.set_blocking(0, False); time.sleep(1.5); wait('boot'); os.set_blocking(0, True); {register}")
        self.node.popen.send_signal(signal.SIGHUP)
        self.await_reached("boot")
        self.assertEqual(self.node.call("g", "code"), "old")
        self.world.open_gate("boot")
        await_that("the new code runs", lambda: self.node.call("g", "code") == "new")

    def test_an_empty_registration_marks_the_end_of_a_setup(self):
        self.write_code("old", "print(json.dumps({'register': []}), flush=True)")
        self.start()
        old = self.node.call("f", "pid")
        self.write_code("new", "os.set_blocking(0, False); time.sleep(1.5); sys.exit(3)")
        self.assertIn("the old workers stay", self.ctl(1, "reload"))
        self.assertEqual((self.node.call("f", "pid"), self.node.facts("function.not_offered")), (old, []))

    def test_a_registration_counts_as_the_start_of_a_worker_whose_waiting_cannot_be_seen(self):
        self.start()
        self.write_code("new", "print('{\"register\":[]}', flush=True); wait('boot')")
        self.ctl(0, "reload")
        self.world.open_gate("boot")
        self.assertEqual(self.node.call("f", "code"), "new")

    def test_a_worker_that_waits_in_epoll_pwait2_starts(self):
        self.start()
        self.write_code("new", "import ctypes, select; e = select.epoll(); e.register(0, select.EPOLLIN)\n"
                               "ctypes.CDLL(None).syscall(441, e.fileno(), ctypes.create_string_buffer(16), 1, None, None, 0)")
        self.ctl(0, "reload")
        self.assertEqual(self.node.call("f", "code"), "new")

    def test_force_replaces_a_worker_that_cannot_run_twice(self):
        lock = "import fcntl; fcntl.flock(lock := open('lock', 'w'), fcntl.LOCK_EX | fcntl.LOCK_NB)"
        self.write_code("old", lock)
        self.start()
        old = self.node.call("f", "pid")
        self.write_code("newer", lock)
        self.assertIn("--force", self.ctl(1, "reload"))
        self.ctl(0, "reload", "--force")
        await_that("the old process ends", lambda: not is_alive(old))
        self.await_states("up")
        self.assertEqual(self.node.call("f", "code"), "newer")

    def test_a_broken_new_function_does_not_keep_a_removed_one(self):
        self.start()
        self.configure({"name": "h", "exec": ["./missing"]})
        self.assertIn("did not start", self.ctl(0, "reload"))
        self.node.await_forgets("f")

    def test_a_worker_that_waits_in_select_poll_or_epoll_is_up_after_a_skipped_call(self):
        self.start()
        for kind in ("Select", "Poll", "Epoll"):
            self.write_code(kind, f"import selectors; s = selectors.{kind}Selector(); s.register(0, selectors.EVENT_READ)\n"
                                  "sys.stdin = iter(lambda: s.select() and sys.__stdin__.readline(), '')")
            self.ctl(0, "reload")
            pid = self.node.call("f", "pid")
            self.time_out("skip")
            self.await_states("up")
            self.assertEqual(self.workers("pid"), [pid])


class DeploymentUnderLoadTest(PoolCase):
    def test_a_new_version_fails_no_call_in_the_cluster_or_of_a_partner(self):
        world, port = self.world, free_port()
        self.start()
        partner = world.node("partner", "eu", free_port(), []).start()
        world.make_authority()
        for own, far, seed, side, way in (("us", "eu", self.node, "export", "accept: true"),
                                          ("eu", "us", partner, "import", f"connect: ['127.0.0.1:{port}']")):
            world.make_certificate(own, own)
            policy = world.write(f"{own}.policy", f"policy: p\nlinks: {far}\n{side}: {{rules: [{{id: f, match: {{function: f}}, action: accept}}]}}\n")
            world.bridge(own, own, free_port(), [seed.url], [f"{{name: {far}, federation: {far}, {way}}}"],
                         port if own == "us" else None, [policy]).start()
        old = self.node.call("f", "pid")
        self.configure({"version": "2.0.0"})
        self.reload_under_load([self.node, self.other_node(), partner])
        self.assertNotEqual(partner.call("f", "pid"), old)
        self.assertEqual([item["identity"]["version"] for item in self.node.call("rpc_list", function_name="f")["items"]], ["2.0.0"])
        await_that("the old process ends", lambda: not is_alive(old))
        self.write_code("rolled back")
        self.configure({"version": "1.5.0"})
        self.assertIn("answers for 3 s more", self.reload_under_load([self.node, partner, partner, partner]))
        self.assertEqual(partner.call("f", "code"), "rolled back")

    def test_one_command_replaces_a_pool_and_its_registered_functions_stay_on_offer(self):
        self.write_code("old", "for name in open('names').read().split(): print(json.dumps({'register': [{'name': name}]}), flush=True)")
        self.world.write("names", "gone stays")
        self.start(functions=[], workers=[{"exec": COMMAND, "processes": 2}])
        self.await_states("up", "up")
        other, old = self.other_node(), self.workers("pid")
        self.world.write("names", "comes stays")
        self.assertIn("replaced on request", self.reload_under_load([other], "--workers", function="stays"))
        other.await_forgets("gone")
        other.await_knows("comes")
        self.assertNotIn(other.call("stays", "pid"), old)


class PoolTest(PoolCase):
    def test_a_call_goes_to_the_least_busy_process(self):
        self.start({"processes": 3})
        finishes = [self.block("first"), self.block("second")]
        self.assertEqual(len({self.node.call("f", "pid") for _ in range(6)}), 1)
        self.assertEqual(self.workers("open_calls"), [0, 1, 1])
        self.assertEqual(sorted(worker["open_calls"] for worker in self.node.get_json("/health")["workers"]), [0, 1, 1])
        self.assertEqual(self.node.metric("mpreg_worker_calls_open", worker="f.py"), 2)
        for finish in finishes:
            finish()
        self.assertEqual(len({self.node.call("f", "pid") for _ in range(3)}), 3)
        self.assertIn("f answers", self.world.ctl_ok("doctor", self.node.config_file, "f", "pid"))
        self.configure({"processes": 0})
        self.assertIn("processes", self.ctl(1, "doctor"))
        self.configure()
        self.ctl(0, "reload")
        self.await_states("up")

    def test_a_busy_process_is_preferred_to_one_whose_caller_has_given_up(self):
        self.start({"processes": 2})
        self.await_states("up", "up")
        with self.node.client() as impatient:
            impatient.begin_call("f", "wait never")
            self.await_reached("never")
        await_that("the call is cancelled", lambda: self.workers("open_calls") == [0, 0])
        self.block("gate")
        self.enterContext(self.node.client()).begin_call("f", "pid")
        await_that("the call arrives", lambda: sum(self.workers("open_calls")) == 2)
        self.assertEqual(self.workers("open_calls"), [0, 2])
        self.world.open_gate("gate")
        self.world.open_gate("never")

    def test_the_log_names_a_worker_as_status_does(self):
        self.start(workers=[{"exec": [*COMMAND, "second"]}])
        await_that("both start", lambda: len(self.node.facts("worker.started")) == 2)
        self.assertEqual({fact.get("name") for fact in self.node.facts("worker.started")}, {"f.py", "f.py#2"})

    def test_the_other_processes_serve_while_one_is_down(self):
        self.write_code("old", "print(json.dumps({'register': [{'name': 'g'}]}), flush=True)")
        self.start({"processes": 2})
        self.await_states("up", "up")
        killed, left = self.workers("pid")
        self.write_code("new", "sys.exit(1)")
        os.kill(killed, signal.SIGKILL)
        await_that("a restart", lambda: self.node.metric("mpreg_worker_process_restarts_total", worker="f.py"))
        self.assertEqual({self.node.call(name, "pid") for name in "ffgg" * 3}, {left})
        self.assertEqual(self.node.metric("mpreg_worker_processes", state="down"), 1)
        self.assertEqual([finding["severity"] for finding in self.node.get_json("/health")["findings"]], ["warning"])

    def test_a_blocked_worker_behind_a_shell_ends_with_its_killed_node(self):
        self.start({"exec": ["sh", "-c", f"{sys.executable} f.py; exit 1"]})
        pid = self.node.call("f", "pid")
        self.block("never")
        self.node.kill()
        await_that("the worker ends", lambda: not is_alive(pid))

    def test_an_echo_is_no_answer_unless_it_has_a_result_or_an_error(self):
        self.world.write("f.py", """import json, sys
for line in sys.stdin:
    call = json.loads(line)
    print(line + json.dumps(call, sort_keys=True))
    print(json.dumps({**call, **call["args"][0]}), flush=True)
""")
        self.start()
        self.assertEqual([self.node.call("f", answer) for answer in ({"result": 5}, {"result": None}, {"error": None})], [5, None, None])
        with self.assertRaisesRegex(mpreg.CallError, "no funds"):
            self.node.call("f", {"error": {"type": "Declined", "message": "no funds"}})
        self.node.await_fact("worker.echo")


class HangTest(PoolCase):
    def test_a_hung_worker_is_replaced_with_a_growing_pause(self):
        self.start(hang_time="1s")
        for count in (1, 2):
            self.await_states("up")
            pid = self.node.call("f", "pid")
            self.time_out("wait never")
            await_that("it is ended", lambda count=count: len(self.node.facts("worker.ended", reason="answered nothing")) == count)
            self.assertFalse(is_alive(pid))
        self.assertEqual([fact["pause_ms"] for fact in self.node.facts("worker.ended")], [100, 200])
        self.await_states("up")
        self.assertEqual((self.node.call("f", "code"), self.node.metric("mpreg_worker_hangs_total")), ("old", 2))

    def test_a_worker_that_reads_on_but_answers_nothing_is_replaced(self):
        self.start(hang_time="1s")
        self.await_states("up")
        await_that("it is ended", lambda: self.time_out("skip") or self.node.facts("worker.hung"))

    def test_a_silent_process_is_shown_and_avoided_until_its_late_answer(self):
        self.start({"processes": 2})
        self.await_states("up", "up")
        self.time_out("wait gate")
        self.await_states("silent", "up")
        self.assertIn("hang_time", self.ctl(1, "doctor"))
        self.assertIn("hang_time", self.node.get_json("/health")["findings"][0]["message"])
        self.assertEqual(len({self.node.call("f", "pid") for _ in range(4)}), 1)
        self.world.open_gate("gate")
        self.await_states("up", "up")
        self.assertEqual(self.workers("restarts"), [0, 0])

    def test_a_worker_that_reads_on_is_silent_while_its_next_call_waits(self):
        self.start()
        self.await_states("up")
        self.time_out("skip")
        self.await_states("up")
        finish = self.block("gate")
        self.assertEqual(self.workers("state"), ["silent"])
        finish()
        finish = self.block("next")
        self.assertEqual(self.workers("state"), ["up"])
        finish()

    def test_a_worker_that_drops_a_cancelled_call_is_up_during_its_next_one(self):
        self.write_code("old", """print('{"cancellations":true}', flush=True); sys.stdin = (it for it in sys.stdin if "args" in it)""")
        self.start()
        self.await_states("up")
        self.time_out("skip")
        self.await_states("up")
        finish = self.block("gate")
        self.assertEqual(self.workers("state"), ["up"])
        finish()

    def test_a_long_call_survives_the_calls_that_time_out_behind_it(self):
        self.start(hang_time="500ms")
        finish = self.block("gate")
        for _ in range(6):
            self.time_out("pid")
        finish()

    def test_a_skipped_call_leaves_the_worker_up_and_does_not_keep_an_old_process(self):
        self.start()
        pid = self.node.call("f", "pid")
        self.time_out("skip")
        self.await_states("up")
        self.ctl(0, "reload", "--workers")
        await_that("the old process ends", lambda: not is_alive(pid))

    def test_an_overloaded_worker_whose_answers_are_all_late_stays(self):
        self.start(hang_time="3s")
        pid = self.node.call("f", "pid")
        for _ in range(14):
            self.time_out("late")
        self.assertEqual(self.node.call("f", "pid"), pid)
