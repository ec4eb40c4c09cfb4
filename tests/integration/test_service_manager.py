# SPDX-License-Identifier: Apache-2.0
"""Programs that a service manager starts, or a container as its process 1. The test is the manager, with a socket of its own."""
from __future__ import annotations

import os
import signal
import socket
import subprocess
import sys
import unittest
from functools import partial
from pathlib import Path

from world import PATIENCE_SECONDS, Member, World, await_that, free_port, program

# Becomes the program, and has then a child that has ended already.
WITH_A_DEAD_CHILD = """import os, sys
child = os.fork()
if child == 0:
    os._exit(0)
os.waitid(os.P_PID, child, os.WEXITED | os.WNOWAIT)
os.execv(sys.argv[1], sys.argv[1:])
"""


class ServiceTest(unittest.TestCase):
    def setUp(self) -> None:
        self.world = World()
        self.addCleanup(self.world.close)
        self.address = os.path.join(self.world.folder, "notify")
        self.manager = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
        self.addCleanup(self.manager.close)
        self.manager.bind(self.address)
        self.manager.settimeout(PATIENCE_SECONDS)

    def make_members(self) -> tuple[Member, Member]:
        self.world.make_authority()
        self.world.make_certificate("us", "us-1")
        bridge = self.world.bridge("us-1", "us", free_port(), [], ["{name: eu, federation: eu, accept: true}"],
                                   link_port=free_port())
        return bridge, self.world.node("us-node", "us", free_port(), [])

    def start(self, member: Member, watchdog_us: int, before: tuple[str, ...] = ()) -> None:
        environment = {**os.environ, "NOTIFY_SOCKET": self.address, "WATCHDOG_USEC": str(watchdog_us)}
        with open(member.log_file, "ab") as log:
            member.popen = subprocess.Popen([*before, program(member.program_name), "--config", member.config_file],
                                            stdin=subprocess.DEVNULL, stdout=log, stderr=log, env=environment)

    def hear(self, *but: str) -> list[str]:
        """The lines of the next datagram that does not begin with one of these."""
        while True:
            lines = self.manager.recv(4096).decode().splitlines()
            if not lines[0].startswith(but):
                return lines

    def test_the_manager_hears_the_whole_life(self) -> None:
        bridge, node = self.make_members()
        for member, line in ((bridge, "0 of 1 links up, 0 functions imported"), (node, "1 nodes and ")):
            with self.subTest(member.name):
                self.start(member, 3600 * 1000000)
                ready, status = self.hear("WATCHDOG=1")
                self.assertEqual(ready, "READY=1")
                self.assertTrue(status.startswith(f"STATUS={line}"), status)
                self.assertEqual(member.get("/healthz"), "ok\n")  # it serves

                member.popen.send_signal(signal.SIGHUP)
                reloading, since, _ = self.hear("WATCHDOG=1", "STATUS=")
                self.assertEqual(reloading, "RELOADING=1")
                self.assertRegex(since, r"^MONOTONIC_USEC=[1-9]\d*$")
                self.assertEqual(self.hear()[0], "READY=1")

                with open(member.config_file, "a", encoding="utf-8") as config:
                    config.write("nonsense: true\n")
                member.popen.send_signal(signal.SIGHUP)
                self.assertEqual(self.hear("STATUS=")[0], "RELOADING=1")
                ready, status = self.hear()
                self.assertEqual(ready, "READY=1")
                self.assertIn("; last reload: invalid, see the log", status)

                self.assertEqual(member.stop(), 0)
                self.assertEqual(self.hear("STATUS=")[0], "STOPPING=1")

    def test_the_watchdog_hears_the_loop(self) -> None:
        for member in self.make_members():
            with self.subTest(member.name):
                self.start(member, 20000)
                for _ in range(5):
                    self.assertEqual(self.hear("READY=1", "STATUS="), ["WATCHDOG=1"])
                self.assertEqual(member.stop(), 0)
                while self.hear("WATCHDOG=1", "READY=1", "STATUS=")[0] != "STOPPING=1":
                    pass

    def test_workers_cannot_speak_for_the_node(self) -> None:
        _, node = self.make_members()
        self.world.write("environment.py", "import json, os, sys\nfor line in sys.stdin:\n    print(json.dumps({'id': json."
                         "loads(line)['id'], 'result': sorted(os.environ)}), flush=True)\n")
        with open(node.config_file, "a", encoding="utf-8") as config:
            config.write("functions: [{name: own.environment, exec: [python3, environment.py]}]\n")
        self.start(node, 20000)
        node.await_fact("node.ready")
        names = node.call("own.environment")
        self.assertIn("PATH", names)
        self.assertNotIn("NOTIFY_SOCKET", names)
        self.assertNotIn("WATCHDOG_USEC", names)

    def test_who_ended_before_the_start_is_reaped(self) -> None:
        """As in a container whose entry point has started something before it became the program."""
        for member in self.make_members():
            with self.subTest(member.name):
                self.start(member, 0, (sys.executable, "-c", WITH_A_DEAD_CHILD))
                await_that("it serves", partial(member.get, "/healthz"))
                with open(f"/proc/{member.popen.pid}/task/{member.popen.pid}/children", encoding="utf-8") as children:
                    self.assertIn([Path(f"/proc/{pid}/comm").read_text() for pid in children.read().split()], ([], ["mpreg-log-open\n"]))
