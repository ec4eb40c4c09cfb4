# SPDX-License-Identifier: Apache-2.0
"""Exec workers that are not there, do not end, or leave something behind."""
from __future__ import annotations

import json
import os
import signal
import subprocess
import sys
import unittest

import mpreg
from world import PATIENCE_SECONDS, Member, World, await_that, free_port, program

# Starts a program as one that becomes the parent of orphans, as process 1 of a container is.
AS_SUBREAPER = """import ctypes, os, sys
PR_SET_CHILD_SUBREAPER = 36
ctypes.CDLL(None).prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0)
os.execv(sys.argv[1], sys.argv[1:])
"""

# Answers each call with what `answer` makes of the function's name.
WORKER = """import json, os, signal, subprocess, sys, time
{begin}
for line in sys.stdin:
    call = json.loads(line)
    print(json.dumps({{"id": call["id"], "result": {answer}}}), flush=True)
"""


def state_of(pid: int | str) -> tuple[str, int]:
    """A letter, and its parent. Z: it has ended, and waits for its parent to notice."""
    try:
        with open(f"/proc/{pid}/stat", encoding="utf-8", errors="replace") as file:
            state, parent = file.read().rsplit(")", 1)[1].split()[:2]
            return state, int(parent)
    except (FileNotFoundError, ProcessLookupError):
        return "Z", 0


def is_alive(pid: int) -> bool:
    return state_of(pid)[0] != "Z"


def count_children(pid: int) -> int:
    return sum(state_of(name)[1] == pid for name in os.listdir("/proc") if name.isdigit())


class WorkerTest(unittest.TestCase):
    def setUp(self) -> None:
        self.world = World()
        self.addCleanup(self.world.close)

    def make_node(self, *functions: tuple[str, list[str]]) -> Member:
        node = self.world.node("us-node", "us", free_port(), [])
        with open(node.config_file, "a", encoding="utf-8") as config:
            config.write("functions:\n")
            config.writelines(f"  - {{name: {name}, exec: {json.dumps(arguments)}}}\n" for name, arguments in functions)
        return node

    def write_worker(self, name: str, answer: str, begin: str = "") -> str:
        return self.world.write(name, WORKER.format(answer=answer, begin=begin))

    def test_the_worker_of_a_killed_node_ends_before_the_folder_of_its_test_is_removed(self) -> None:
        self.write_worker("stays.py", "os.getpid()", begin="import atexit; atexit.register(signal.pause)")
        node = self.make_node(("own.pid", ["python3", "stays.py"])).start()
        node.await_fact("node.ready")
        pid = node.call("own.pid")
        node.kill()
        await_that("the worker has ended", lambda: not is_alive(pid))

    def test_a_program_that_is_missing_stops_only_its_functions(self) -> None:
        self.write_worker("pid.py", "os.getpid()")
        others = [(f"own.pid{number}", ["python3", "pid.py", str(number)]) for number in range(6)]
        node = self.make_node(*others[:3], ("not.there", ["nosuch.py"]), *others[3:]).start()
        node.await_fact("node.ready")
        node.await_fact("worker.cannot_start", worker="nosuch.py", reason="there is no program 'nosuch.py' in PATH")
        self.assertEqual(len({node.call(name) for name, _ in others}), len(others))
        with self.assertRaises(mpreg.CallError) as raised:
            node.call("not.there")
        self.assertIn("WorkerDied", str(raised.exception))
        await_that("it is tried again", lambda: node.metric("mpreg_worker_restarts_total") >= 2)
        self.assertEqual(node.stop(), 0)

    def test_a_result_may_be_absent_and_an_error_null(self) -> None:
        self.world.write("terse.py", """import json, sys
for line in sys.stdin:
    call = json.loads(line)
    more = {"own.nothing": {}, "own.five": {"error": None, "result": 5}}[call["function"]]
    print(json.dumps({"id": call["id"], **more}), flush=True)
""")
        program_and_file = ["python3", "terse.py"]
        node = self.make_node(("own.nothing", program_and_file), ("own.five", program_and_file)).start()
        node.await_fact("node.ready")
        self.assertIsNone(node.call("own.nothing"))
        self.assertEqual(node.call("own.five"), 5)

    def test_an_answer_that_is_not_json_ends_its_call_at_once(self) -> None:
        """Python writes NaN as it is, and halves of characters as escapes."""
        answers = {
            "own.nan": '{"id": %d, "result": [NaN]}',
            "own.infinity": '{"result": -Infinity, "id": %d}',
            "own.large": '{"id": %d, "result": 1e999}',
            "own.half": '{"id": %d, "result": "\\ud83d"}',
            "own.error": '{"id": %d, "error": {"type": "E", "message": "\\ud83d"}}',
        }
        self.world.write("odd.py", f"""import json, sys
for line in sys.stdin:
    call = json.loads(line)
    print({answers!r}[call["function"]] % call["id"], flush=True)
""")
        node = self.make_node(*((name, ["python3", "odd.py"]) for name in answers)).start()
        node.await_fact("node.ready")
        for name in answers:
            with self.subTest(name), self.assertRaises(mpreg.CallError) as raised:
                node.call(name)
            self.assertIn("the worker's answer is not JSON", str(raised.exception))

    def test_a_line_that_is_too_long_is_named_as_the_cause(self) -> None:
        self.write_worker("long.py", '"x" * call["args"][0]')
        node = self.make_node(("own.text", ["python3", "long.py"])).start()
        node.await_fact("node.ready")
        with self.assertRaisesRegex(mpreg.CallError, "WorkerDied: the worker wrote a line that is too long"):
            node.call("own.text", 21 << 20)
        node.await_fact("worker.ended", reason="the worker wrote a line that is too long")

    def test_functions_come_and_go_while_the_node_runs(self) -> None:
        """Told by a program that the file names without functions; and what those of the file take."""
        self.world.write("plugins.py", """import json, sys
def say(**line):
    print(json.dumps(line), flush=True)
say(describe=[{"name": "plugin.load", "spec": {"parameters": [{"name": "name", "type": "str"}], "returns": "str"}}])
say(register=[{"name": "plugin.names", "tags": ["public"]}])
for line in sys.stdin:
    call = json.loads(line)
    name = (call["args"] or [""])[0]
    if call["function"] == "plugin.load":
        say(register=[{"name": name, "version": "2.1.0", "spec": {"parameters": []}}])
    elif call["function"] == "plugin.drop":
        say(withdraw=[{"name": name}])
    elif name == "end":
        sys.exit(3)
    say(id=call["id"], result=call["function"])
""")
        node = self.make_node(*((name, [sys.executable, "plugins.py"]) for name in ("plugin.load", "plugin.drop")))
        with open(node.config_file, "a", encoding="utf-8") as config:
            config.write(f"workers:\n  - {{exec: [{sys.executable}, plugins.py]}}\n")
        other = self.world.node("us-other", "us", free_port(), [node.url]).start()
        node.start().await_fact("node.ready")
        other.await_knows("plugin.names", "plugin.load")
        self.assertEqual(other.call("plugin.load"), {"command": "plugin.load", "error_type": "TypeError", "error":
                         "plugin.load() missing 1 required positional argument: 'name'"})
        self.assertEqual(other.call("plugin.load", "my.tool"), "plugin.load")
        other.await_knows("my.tool")
        self.assertEqual(other.call("my.tool"), "my.tool")
        items = node.call("rpc_list", {"function_name": "my.tool"})["items"]
        self.assertEqual([(item["identity"]["version"], item["summary"]["parameter_count"]) for item in items],
                         [("2.1.0", 0)])
        node.call("plugin.drop", "my.tool")
        other.await_forgets("my.tool")
        node.call("plugin.load", "my.tool")
        other.await_knows("my.tool")
        # Its functions go with a program that ends, and it tells them anew.
        with self.assertRaises(mpreg.CallError):
            node.call("plugin.names", "end")
        other.await_forgets("my.tool")
        other.await_knows("plugin.names")

    def test_check_and_start_warn_of_programs(self) -> None:
        self.world.write("windows.sh", "#!/bin/sh\r\ncat\r\n")
        os.chmod(self.world.path("windows.sh"), 0o755)
        node = self.make_node(("a.a", ["nosuch.py"]), ("a.b", ["python3 f.py"]), ("a.c", ["./windows.sh"]), ("a.d", ["cat"]))
        done = subprocess.run([program("mpreg-node"), "--check", "--config", node.config_file], capture_output=True,
                              text=True, timeout=PATIENCE_SECONDS, check=False)
        self.assertEqual(done.returncode, 0, done.stderr)
        lines = done.stderr.splitlines()
        self.assertEqual(len(lines), 3, done.stderr)
        self.assertIn("there is no program 'nosuch.py' in PATH", lines[0])
        self.assertIn("as a list, such as [python3, ", lines[1])
        self.assertIn("line ends of Windows (CRLF)", lines[2])
        node.start().await_fact("node.ready")
        self.assertEqual(node.text().splitlines()[:3], lines)

    def test_a_worker_that_closes_its_output_is_replaced_even_if_it_ignores_term(self) -> None:
        self.write_worker("deaf.py", "(os.close(1), time.sleep(3600)) if call['function'] == 'be.deaf' else os.getpid()",
                          "signal.signal(signal.SIGTERM, signal.SIG_IGN)")
        node = self.make_node(("own.pid", ["python3", "deaf.py"]), ("be.deaf", ["python3", "deaf.py"])).start()
        node.await_fact("node.ready")
        first = node.call("own.pid")
        with self.assertRaises(mpreg.CallError):
            node.call("be.deaf")

        def another_answers() -> bool:
            try:
                return node.call("own.pid") != first
            except mpreg.CallError:
                return False
        await_that("a new worker", another_answers)
        self.assertFalse(is_alive(first))

    def test_what_a_worker_has_started_ends_with_it(self) -> None:
        """A shell does not pass on that its standard input has ended, nor a signal."""
        self.write_worker("stays.py", "[os.getpid(), os.getppid()]",
                          "import atexit\natexit.register(time.sleep, 3600)\nsignal.signal(signal.SIGTERM, signal.SIG_IGN)")
        node = self.make_node(("own.pids", ["sh", "-c", "python3 stays.py; exit 1"])).start()
        node.await_fact("node.ready")
        worker, shell = node.call("own.pids")
        os.kill(shell, signal.SIGKILL)
        await_that("its program has ended", lambda: not is_alive(worker))

        def another_answers() -> list[int] | None:
            try:
                return node.call("own.pids")
            except mpreg.CallError:
                return None
        worker, shell = await_that("a new worker", another_answers)
        self.assertEqual(node.stop(), 0)
        await_that("all have ended", lambda: not is_alive(worker) and not is_alive(shell))

    def test_orphans_are_reaped_and_own_workers_keep_their_status(self) -> None:
        """As process 1 of a container: whose parent has ended becomes a child of the node."""
        self.write_worker("leaves.py", "subprocess.call(['sh', '-c', 'sleep 0.01 & exit 0'])"
                          " if call['function'] == 'leave.one' else os._exit(7)")
        node = self.make_node(("leave.one", ["python3", "leaves.py"]), ("exit.now", ["python3", "leaves.py"]))
        with open(node.log_file, "ab") as log:
            node.popen = subprocess.Popen([sys.executable, "-c", AS_SUBREAPER, program("mpreg-node"), "--config",
                                           node.config_file], stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        node.await_fact("node.ready")
        for _ in range(10):
            self.assertEqual(node.call("leave.one"), 0)
        await_that("only the worker is left", lambda: count_children(node.popen.pid) == 1)
        with self.assertRaises(mpreg.CallError) as raised:
            node.call("exit.now")
        self.assertIn("exited with status 7", str(raised.exception))
        node.await_fact("worker.ended", reason="exited with status 7")
