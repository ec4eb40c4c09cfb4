# SPDX-License-Identifier: Apache-2.0
"""A node's URL passes to a new process while the old one is silent, as when a pod is replaced."""
import contextlib
import select
import signal
import socket
import socketserver
import threading
import unittest

from world import World, await_that, free_port


class Relay(socketserver.BaseRequestHandler):
    """Stands for the pod's name: new connections lead to server.target."""

    def handle(self):
        with contextlib.suppress(OSError), socket.create_connection(("127.0.0.1", self.server.target)) as far:
            other = {far: self.request, self.request: far}
            while data := (ready := select.select(list(other), [], [])[0][0]).recv(65536):
                other[ready].sendall(data)


class ReplacedNodeTest(unittest.TestCase):
    def start_pod(self, name):
        self.relay.target = free_port()
        pod = self.world.node(name, "us", self.relay.target, [self.entry.url], [("math.add", "public")])
        with open(pod.config_file, encoding="utf-8") as file:
            config = file.read()
        advertise = f"  advertise: ws://127.0.0.1:{self.relay.server_address[1]}\n"
        self.world.write(f"{name}.yaml", config.replace("  seeds:", advertise + "  seeds:"))
        return pod.start()

    def test_the_new_process_gets_the_calls(self):
        self.world = World()
        self.addCleanup(self.world.close)
        self.relay = socketserver.ThreadingTCPServer(("127.0.0.1", 0), Relay)
        self.relay.daemon_threads = True
        threading.Thread(target=self.relay.serve_forever, daemon=True).start()
        self.addCleanup(self.relay.server_close)
        self.addCleanup(self.relay.shutdown)
        self.entry = self.world.node("entry", "us", free_port(), []).start()
        old = self.start_pod("old")
        self.entry.await_knows("math.add")
        await_that("the dial", lambda: self.entry.facts("peer.up", direction="dialed"))
        old.popen.send_signal(signal.SIGSTOP)
        self.addCleanup(old.kill)
        new = self.start_pod("new")
        self.entry.await_fact("peer.replaced")
        self.assertEqual(self.entry.call("math.add", 2, 3), 5)
        self.assertEqual(self.world.executed(new), ["math.add"])
