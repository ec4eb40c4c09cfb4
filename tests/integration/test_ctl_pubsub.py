# SPDX-License-Identifier: Apache-2.0
"""mpregctl publish and subscribe, with mpreg-node and with a server: a stand-in, or the real one if REFERENCE is set."""
from __future__ import annotations

import json
import queue
import signal
import subprocess
import threading
import unittest
from typing import Any

import mpreg
import pubsub
import ws
from case import SharedTest
from servers import Server, ServerFederations
from world import PATIENCE_SECONDS, await_that, free_port, program


class Ctl(unittest.TestCase):
    def start(self, *arguments: str, **options: Any) -> subprocess.Popen[str]:
        popen = subprocess.Popen([program("mpregctl"), *arguments], text=True,
                                 **{"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "stderr": subprocess.PIPE, **options})
        watchdog = threading.Timer(3 * PATIENCE_SECONDS, popen.kill)
        watchdog.start()
        self.addCleanup(popen.__exit__, None, None, None)
        self.addCleanup(popen.kill)
        self.addCleanup(watchdog.cancel)
        return popen

    def finish(self, popen: subprocess.Popen[str], stdin: str = "") -> tuple[int, str, str]:
        out, error = popen.communicate(stdin)
        return popen.returncode, out, error

    def ctl(self, *arguments: str, stdin: str = "") -> tuple[int, str, str]:
        return self.finish(self.start(*arguments), stdin)

    def assert_fails(self, done: tuple[int, str, str], code: int, text: str) -> None:
        self.assertEqual(done[:2], (code, ""), done)
        self.assertIn(text, done[2])


class Separate(ServerFederations):
    def _describe(self) -> None:
        self.make_authority()
        self.ctl_ok("cert", "issue", "--ca", self.folder, "--name", "secure", "--ip", "127.0.0.1", "--out", self.path("secure"))
        self.server = Server(self, "server", "us", [])
        self.plain = self.node("plain", "eu", free_port(), [])
        self.secure = self.node("secure", "ap", free_port(), [], certificate="secure")

    def await_whole(self) -> None:
        for node in (self.plain, self.secure):
            node.await_fact("node.ready")


class NodeTest(Ctl, SharedTest):
    make_world = Separate
    target = "plain"

    def setUp(self) -> None:
        self.node = getattr(self.world, self.target)
        self.topic = mpreg.unique()

    def publish(self, *arguments: str, stdin: str = "") -> tuple[int, str, str]:
        return self.ctl("publish", "--url", self.node.url, self.topic, *arguments, stdin=stdin)

    def subscribe(self, *arguments: str, **options: Any) -> subprocess.Popen[str]:
        popen = self.start("subscribe", "--url", self.node.url, *arguments, **options)
        self.assertEqual(popen.stderr.readline(), f"mpregctl subscribe: subscribed at {self.node.url}\n")
        self.assertIn("--take-backlog", popen.stderr.readline())
        return popen

    def test_the_payload_is_an_argument_or_standard_input(self) -> None:
        large = "x" * 2**20
        with pubsub.Subscriber(self.node, self.topic) as subscriber:
            for argument in ('{"n": 1}', "-5", "five", ""):
                self.assertEqual(self.publish(argument), (0, "", ""))
            for text in ("[1,\n 2]\n", json.dumps(large)):
                self.assertEqual(self.publish(stdin=text), (0, "", ""))
            subscriber.await_count(6)
            self.assertTrue(subscriber.payloads() == [{"n": 1}, -5, "five", "", [1, 2], large])

    def test_headers_and_the_message_id(self) -> None:
        with pubsub.Subscriber(self.node, self.topic) as subscriber:
            out = self.publish("1", "-H", "a=b=c", "--header", "empty=", "-o", "json")[1]
            message, = subscriber.await_count(1)
        self.assertEqual((json.loads(out), message["headers"]), ({"ok": True, "message_id": message["message_id"]}, {"a": "b=c", "empty": ""}))

    def test_a_topic_without_subscribers_is_no_failure(self) -> None:
        self.assertEqual(self.publish("1"), (0, "", ""))

    def test_a_reply_is_printed(self) -> None:
        with pubsub.Responder(self.node, self.topic, answer=lambda asked: asked["payload"] + int(asked["headers"]["add"])):
            self.assertEqual(self.publish("1", "--reply", "-H", "add=2"), (0, "3\n", ""))
            whole = json.loads(self.publish("1", "-H", "add=3", "--reply", "-o", "json")[1])
        self.assertEqual((whole["topic"][:6], whole["payload"]), ("reply.", 4))

    def test_a_missing_reply_is_an_error(self) -> None:
        self.assert_fails(self.publish("1", "--reply", "--timeout", "2s"), 1, "delivered no reply within 2s")

    def test_each_new_message_is_one_line(self) -> None:
        pubsub.publish(self.node, self.topic, "backlog")
        popen = self.subscribe(self.topic, f"{self.topic}.*", "--count", "3")
        pubsub.publish(self.node, f"{self.topic}.not.this", 0)
        pubsub.publish(self.node, f"{self.topic}.a\nb", "c\nd")
        self.publish(stdin="[1,\r\n2]")
        pubsub.flood(self.node, self.topic, [3, 4])
        code, out, error = self.finish(popen)
        lines = [line.split(" ", 1) for line in out.splitlines()]
        self.assertEqual((code, [(topic, json.loads(payload)) for topic, payload in lines], error),
                         (0, [(f"{self.topic}.a\\nb", "c\nd"), (self.topic, [1, 2]), (self.topic, 3)], ""))

    def test_json_is_the_whole_message(self) -> None:
        popen = self.subscribe(self.topic, "-n", "1", "-o", "json")
        sent = pubsub.publish(self.node, self.topic, {"n": 1}, {"k": "v"})
        printed = json.loads(self.finish(popen)[1])
        self.assertEqual({key: printed[key] for key in sent}, sent)

    def test_a_signal_ends_the_subscription(self) -> None:
        for number in (signal.SIGINT, signal.SIGTERM):
            popen = self.subscribe(self.topic)
            pubsub.publish(self.node, self.topic, 1)
            self.assertEqual(popen.stdout.readline(), f"{self.topic} 1\n")
            popen.send_signal(number)
            self.assertEqual(self.finish(popen), (0, "", ""))
        await_that("it has ended", lambda: all(self.topic not in entry["patterns"] for entry in pubsub.subscriptions(self.node)))

    def test_a_closed_pipe_is_no_failure_but_a_full_disk_is(self) -> None:
        with open("/dev/full", "wb") as full:
            piped, stored = self.subscribe(self.topic), self.subscribe(self.topic, stdout=full)
        piped.stdout.close()
        pubsub.publish(self.node, self.topic, 1)
        self.assertEqual((piped.wait(), stored.wait()), (0, 1))
        self.assertIn("cannot write to standard output", stored.stderr.read())

    def test_a_lost_connection_is_an_error(self) -> None:
        popen = self.subscribe(self.topic)
        self.node.kill()
        self.addCleanup(lambda: await_that("it is back", lambda: pubsub.call(self.node, "dns_list", {})))
        self.addCleanup(self.node.start)
        self.assert_fails(self.finish(popen), 1, f"{self.node.url}: the node closed the connection (1006)")


class ServerTest(NodeTest):
    target = "server"


class OptionsTest(Ctl, SharedTest):
    make_world = Separate

    def test_both_verbs_use_tls(self) -> None:
        path = self.world.path
        secure = ["--url", self.world.secure.url, "--ca", path("ca.pem"), "--cert", path("secure.pem"), "--key", path("secure.key")]
        popen = self.start("subscribe", *secure, "-n", "1", "a.#")
        self.assertIn("subscribed", popen.stderr.readline())
        self.assertIn("--take-backlog", popen.stderr.readline())
        self.assertEqual(self.ctl("publish", *secure, "a.b", "1"), (0, "", ""))
        self.assertEqual(self.finish(popen), (0, "a.b 1\n", ""))

    def test_a_refusal_of_the_node_is_shown(self) -> None:
        self.assert_fails(self.ctl("subscribe", "--url", self.world.plain.url, "x" * 513), 1, self.world.plain.url)

    def test_a_wrong_command_line(self) -> None:
        for arguments, text in (
                (["publish"], "TOPIC is missing"), (["publish", "", "1"], "TOPIC is empty"), (["publish", "t", "1", "2"], "more than one PAYLOAD"),
                (["publish", "t", "-H", "k"], "not KEY=VALUE"), (["publish", "t", "-H", "=v"], "not KEY=VALUE"),
                (["publish", "t", "-H", "k=1", "-H", "k=2"], "k is set twice"), (["publish", "t", "-r", "-H", "reply_to=x"], "reply_to is set twice"),
                (["publish", "t", *(f"--header=k{number}=v" for number in range(65))], "more than 64 headers"),
                (["subscribe"], "PATTERN is missing"), (["subscribe", ""], "PATTERN is empty"), (["subscribe", "t", "-n", "0"], "above 0"),
                (["subscribe", "t", "--url", "wss://127.0.0.1:9"], "needs --ca")):
            with self.subTest(text):
                self.assert_fails(self.ctl(*arguments), 64, text)

    def test_bad_input_is_not_published(self) -> None:
        node = self.world.plain
        with pubsub.Subscriber(node, "bad") as subscriber:
            for text, error in (("", "not one JSON value"), ("1 2", "not one JSON value"), ('{"n": ', "not one JSON value"),
                                (json.dumps("x" * (20 * 2**20 - 8)), "larger than 20 MiB"), (json.dumps("x" * 20 * 2**20), "larger than 20 MiB")):
                self.assert_fails(self.ctl("publish", "--url", node.url, "bad", stdin=text), 1, error)
            pubsub.publish(node, "bad", "good")
            self.assertEqual(subscriber.await_count(1)[0]["payload"], "good")

    def test_nobody_listens(self) -> None:
        url = f"ws://127.0.0.1:{free_port()}"
        for arguments in (["publish", "t", "1"], ["subscribe", "t"]):
            self.assert_fails(self.ctl(*arguments, "--url", url), 1, f"cannot reach {url}")


class ScriptedNodeTest(Ctl):
    def converse(self, *arguments: str) -> tuple[subprocess.Popen[str], ws.Connection]:
        port = free_port()
        accepted: queue.Queue[ws.Connection] = queue.Queue()
        self.addCleanup(ws.Listener(port, accepted.put).close)
        popen = self.start(*arguments, "--url", f"ws://127.0.0.1:{port}")
        connection = accepted.get(timeout=PATIENCE_SECONDS)
        self.addCleanup(connection.abort)
        return popen, connection

    def acknowledge(self, connection: ws.Connection, error: str | None = None) -> None:
        u = connection.receive()["u"]
        connection.send({"role": "pubsub-ack", "operation_id": u, "success": error is None, "error": error, "u": f"ack_{u}"})

    def test_a_failed_acknowledgement_is_an_error(self) -> None:
        popen, connection = self.converse("publish", "t", "1")
        self.acknowledge(connection, "node b\nis gone")
        self.assert_fails(self.finish(popen), 1, "reports a failure: node b\\nis gone")

    def test_a_missing_acknowledgement_is_an_error(self) -> None:
        self.assert_fails(self.finish(self.converse("subscribe", "t", "--timeout", "2s")[0]), 1, "did not answer within 2s")

    def test_a_message_without_a_topic_is_an_error(self) -> None:
        popen, connection = self.converse("subscribe", "t")
        self.acknowledge(connection)
        connection.send({"role": "pubsub-notification", "message": {"payload": 1}, "u": "n"})
        self.assert_fails(self.finish(popen), 1, "without a topic or payload")

    def test_ctrl_c_closes_the_connection_normally(self) -> None:
        popen, connection = self.converse("subscribe", "t")
        self.acknowledge(connection)
        popen.stderr.readline()
        popen.send_signal(signal.SIGINT)
        self.assertEqual((connection.receive_close()[1].code, popen.wait()), (1000, 0))

    def test_a_subscription_outlasts_the_timeout_and_ends_when_a_keepalive_gets_no_answer(self) -> None:
        popen, connection = self.converse("subscribe", "t", "--timeout", "5s")
        self.acknowledge(connection)
        self.assertEqual(connection.receive(2 * PATIENCE_SECONDS)["cmds"][0]["fun"], "dns_list")
        self.assert_fails(self.finish(popen), 1, "the connection is lost")
