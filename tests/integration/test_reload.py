# SPDX-License-Identifier: Apache-2.0
"""mpregctl reload and HUP: a node and a bridge that run get another configuration, whole or not at all."""
import json
import os
import re
import signal
import socket
import subprocess
import threading
from functools import partial
from typing import Any

from case import SharedTest
from mpreg import CallError
from test_policy_live import FAR, RENAMED, TOKEN, USUAL, LiveWorld
from world import Member, await_that, free_port


class ReloadWorld(LiveWorld):
    """The node of us may be changed too."""

    def _describe(self) -> None:
        super()._describe()
        with open(self.us_node.config_file, encoding="utf-8") as file:
            text = file.read()
        self.write("us-node.yaml", text.replace('admin: {', f"admin: {{token_file: {self.token_file}, ", 1))


class Calls:
    """One call after the other, until it is stopped; what does not answer as it should is kept."""

    def __init__(self, member: Member, function: str, arguments: list[Any], result: Any) -> None:
        self.answered = 0
        self.failures: list[str] = []
        self.stopping = threading.Event()
        self.thread = threading.Thread(target=self.run, args=(member, function, arguments, result))
        self.thread.start()

    def run(self, member: Member, function: str, arguments: list[Any], result: Any) -> None:
        with member.client() as client:
            while not self.stopping.is_set():
                try:
                    got = client.call(function, *arguments)
                    if got != result:
                        self.failures.append(f"answered {got!r}")
                    self.answered += 1
                except (CallError, OSError) as error:
                    self.failures.append(repr(error))
                    return

    def stop(self) -> None:
        self.stopping.set()
        self.thread.join()


class ReloadCase(SharedTest):
    @classmethod
    def make_world(cls) -> ReloadWorld:
        return ReloadWorld()

    def setUp(self) -> None:
        self.texts = {member: self.read(member) for member in (self.world.us_bridge, self.world.us_node)}

    def tearDown(self) -> None:
        """The next test finds every file as it was, and in use."""
        self.world.write("token", TOKEN + "\n")
        self.world.write("us-eu.yaml", USUAL)
        for member, text in self.texts.items():
            if self.read(member) != text:
                self.write(member, text)
                self.hang_up(member)
        self.world.await_whole()

    def read(self, member: Member) -> str:
        with open(member.config_file, encoding="utf-8") as file:
            return file.read()

    def write(self, member: Member, text: str) -> None:
        with open(member.config_file, "w", encoding="utf-8") as file:
            file.write(text)

    def change(self, member: Member, before: str, after: str) -> None:
        text = self.read(member)
        self.assertIn(before, text)
        self.write(member, text.replace(before, after, 1))

    def add(self, member: Member, lines: str) -> None:
        self.write(member, self.read(member) + lines)

    def ended(self, member: Member) -> int:
        return len(member.facts("config.reload_ended"))

    def has_ended_since(self, member: Member, before: int) -> bool:
        return self.ended(member) > before

    def hang_up(self, member: Member) -> dict[str, Any]:
        """What the log says of the end."""
        before = self.ended(member)
        member.popen.send_signal(signal.SIGHUP)
        await_that("the reload has ended", lambda: self.ended(member) > before)
        return member.facts("config.reload_ended")[before]

    def ask(self, member: Member, *arguments: str) -> subprocess.CompletedProcess[str]:
        done = self.world.ctl("--admin", member.admin_url, "--token-file", self.world.token_file, *arguments)
        self.assertNotIn(TOKEN, done.stdout + done.stderr)
        return done

    def tell(self, member: Member, code: int, *arguments: str) -> subprocess.CompletedProcess[str]:
        done = self.ask(member, "reload", *arguments)
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        return done

    def tell_json(self, member: Member, code: int, *arguments: str) -> dict[str, Any]:
        return json.loads(self.tell(member, code, "-o", "json", *arguments).stdout)


class ReportTest(ReloadCase):
    def test_the_same_files_change_nothing(self) -> None:
        for member in self.texts:
            self.assertEqual(self.tell(member, 0, "--dry-run").stdout, "no errors, no differences\n")
            self.assertEqual(self.tell(member, 0).stdout, "reloaded; everything is in use\n")

    def test_what_needs_a_restart_is_named_with_both_values_and_the_rest_is_in_use(self) -> None:
        for member in self.texts:
            self.change(member, "seeds: [", "region: east\n  seeds: [")
            self.change(member, "level: debug", "level: info")
            key = "cluster.region" if member is self.world.us_bridge else "node.region"
            wanted = [{"key": "log.level", "before": "debug", "after": "info", "needs_restart": False},
                      {"key": key, "before": "local", "after": "east", "needs_restart": True}]
            answer = self.tell_json(member, 2, "--dry-run")
            self.assertEqual((answer["outcome"], answer["changes"]), ("compared", wanted))
            done = self.tell(member, 2)
            self.assertRegex(done.stdout, rf"(?m)^{key} +local +east +after a restart$")
            self.assertRegex(done.stdout, r"(?m)^log\.level +debug +info +at once$")
            self.assertTrue(done.stdout.endswith("reloaded; 1 key needs a restart\n"), done.stdout)
            member.await_fact("config.needs_restart", key=key, in_use="local", in_file="east")
            self.assertEqual(member.metric("mpreg_restart_needed_keys"), 1)
            self.assertIn("restart    needed for 1 of the keys", self.ask(member, "status").stdout)
            self.assertEqual(self.tell_json(member, 2)["changes"], wanted[1:])

    def test_a_keepalive_is_said_to_wait_for_the_next_connection(self) -> None:
        bridge = self.world.us_bridge
        self.change(bridge, "keepalive: 500ms", "keepalive: 700ms")
        self.assertRegex(self.tell(bridge, 0).stdout,
                         r"keepalive +500ms +700ms +with the next connection\n(?s:.*)reloaded; 1 key applies with the next connection\n$")

    def test_an_error_is_reported_at_its_place_and_nothing_changes(self) -> None:
        for member in self.texts:
            self.change(member, "level: debug", "level: info")
            self.add(member, "memory_max: much\n")
            line = len(self.read(member).splitlines())
            done = self.tell(member, 1)
            self.assertRegex(done.stderr, rf"(?m)^\S+{member.name}\.yaml:{line}:13: memory_max: ")
            self.assertTrue(done.stderr.endswith("nothing was changed: the configuration has errors\n"), done.stderr)
            self.assertEqual(self.tell_json(member, 1)["errors"][0]["line"], line)
            self.assertEqual(self.hang_up(member)["outcome"], "invalid")
            member.await_fact("config.fault", line=line)
            self.write(member, self.texts[member])
            self.assertEqual(self.tell_json(member, 0, "--dry-run")["changes"], [])

    def test_a_token_is_replaced_at_once(self) -> None:
        os.chmod(self.world.write("other-token", "another-token-of-an-operator\n"), 0o600)
        for member in self.texts:
            self.change(member, self.world.token_file, self.world.path("other-token"))
            self.assertEqual(self.hang_up(member)["outcome"], "applied")
            self.assertIn("token", self.tell(member, 1).stderr)
            self.write(member, self.texts[member])
            self.assertEqual(self.hang_up(member)["outcome"], "applied")
            self.tell(member, 0)


class PolicyTest(ReloadCase):
    def version(self) -> int:
        return self.world.us_bridge.get_json("/v1/policy")["version"]

    def test_what_the_guard_refuses_keeps_everything_as_it_was(self) -> None:
        bridge, version = self.world.us_bridge, self.version()
        self.world.write("us-eu.yaml", RENAMED)
        self.change(bridge, "level: debug", "level: info")
        done = self.tell(bridge, 2, "--dry-run")
        self.assertRegex(done.stdout, r"(?m)^eu +export +renamed +math\.add +us\.math\.add +america\.math\.add ")
        self.assertIn("guard.withdraw_max would refuse", done.stdout)
        self.assertIn("guard.withdraw_max", self.tell(bridge, 1).stderr)
        self.assertEqual(self.version(), version)
        self.assertEqual(self.tell_json(bridge, 2, "--dry-run")["changes"][0]["key"], "log.level")
        self.tell(bridge, 0, "--force")
        self.world.eu_node.await_knows("america.math.add")
        self.write(bridge, self.texts[bridge])
        self.world.write("us-eu.yaml", USUAL)
        self.tell(bridge, 0, "--force")

    def test_another_file_of_policies_is_read_from_then_on(self) -> None:
        bridge = self.world.us_bridge
        other = self.world.write("other.yaml", USUAL.replace("not for export", "stays here"))
        self.change(bridge, self.world.policy_file, other)
        self.assertEqual([change["key"] for change in self.tell_json(bridge, 0)["changes"]], ["policies"])
        self.assertEqual(bridge.get_json("/v1/policy")["policies"][0]["file"], other)
        self.world.write("other.yaml", "policy: [\n")
        self.assertRegex(self.tell(bridge, 1).stderr, r"other\.yaml:\d+:\d+: ")
        self.assertEqual(bridge.get_json("/v1/policy")["reload"]["outcome"], "invalid")


class LinkTest(ReloadCase):
    """us gets, changes and loses a link to ap while it serves calls over the one to eu."""

    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        world = cls.world
        world.make_certificate("ap", "ap-1")
        cls.port, node_port, bridge_port = (free_port() for _ in range(3))
        cls.ap_node = world.node("ap-node", "ap", node_port, [], (("text.reverse", "public"),)).start()
        cls.ap_bridge = world.bridge(
            "ap-1", "ap", bridge_port, [cls.ap_node.url], ["{name: us, federation: us, accept: true}"],
            link_port=cls.port, policies=[world.write("ap-us.yaml", FAR.replace("eu", "ap"))]).start()
        cls.ap_policy = world.write("us-ap.yaml", USUAL.replace("us-eu", "us-ap").replace("[eu]", "[ap]"))

    def with_ap(self, text: str, more: str = "") -> str:
        text = text.replace("links:\n", f'links:\n  - {{name: ap, federation: ap, connect: "127.0.0.1:{self.port}"{more}}}\n')
        return text.replace("policies: [", f"policies: [{self.ap_policy}, ")

    def links(self) -> dict[str, dict[str, Any]]:
        return {link["name"]: link for link in self.world.us_bridge.get_json("/v1/links")["links"]}

    def keys(self, code: int = 0) -> list[str]:
        return [change["key"] for change in self.tell_json(self.world.us_bridge, code)["changes"]]

    def test_a_longer_dial_timeout_applies_to_the_handshake(self) -> None:
        bridge = self.world.us_bridge
        silent = self.enterContext(socket.create_server(("127.0.0.1", 0)))
        text = self.with_ap(self.texts[bridge]).replace(f":{self.port}\"", f":{silent.getsockname()[1]}\"")
        self.write(bridge, text + "dial_timeout: 5100ms\n")
        self.tell(bridge, 0)
        await_that("the dial gives up", lambda: "the handshake was not over within 5100 ms" in bridge.text())

    def test_links_come_change_and_go_and_the_others_do_not_notice(self) -> None:
        world, bridge = self.world, self.world.us_bridge
        usual = self.texts[bridge]
        calls = Calls(world.us_node, "eu.text.upper", ["hello"], "HELLO")
        self.addCleanup(calls.stop)
        for _ in range(3):
            self.write(bridge, self.with_ap(usual))
            self.assertEqual(self.keys(), ["links[ap]", "policies"])
            bridge.await_link("ap")
            world.us_node.await_knows("ap.text.reverse", "eu.text.upper")
            self.ap_node.await_knows("us.math.add")
            self.assertEqual(world.us_node.call("ap.text.reverse", "hello"), "olleh")
            self.assertEqual(self.ap_node.call("us.math.add", 2, 3), 5)
            # A version of the policies that is older than the link says nothing of it.
            self.assertEqual(self.ask(bridge, "policy", "rollback").returncode, 0)
            policies = bridge.get_json("/v1/policy")["policies"]
            self.assertEqual(sorted(policy["links"] for policy in policies), [["ap"], ["eu"]])
            self.assertEqual(world.us_node.call("ap.text.reverse", "hello"), "olleh")
            self.write(bridge, self.with_ap(usual, ", frame_max: 4MiB, probes: [{function: ap.text.reverse, args: [a]}]"))
            self.assertEqual(self.keys(), ["links[ap].probes[ap.text.reverse]", "links[ap].frame_max"])
            await_that("the probe has an answer", lambda: self.links()["ap"]["probes"][0]["results"].get("ok"))
            self.assertEqual(self.links()["ap"]["session"]["count"], 1)
            self.write(bridge, usual)
            self.assertEqual(self.keys(), ["links[ap]", "policies"])
            world.us_node.await_forgets("ap.text.reverse")
            self.ap_node.await_forgets("us.math.add")
            self.assertEqual(list(self.links()), ["eu"])
            self.assertNotIn('link="ap"', bridge.get("/metrics"))
            self.tell(bridge, 0)
        calls.stop()
        self.assertEqual(calls.failures, [])
        self.assertGreater(calls.answered, 0)
        session = self.links()["eu"]["session"]
        self.assertEqual((session["count"], session["resumes"], session["flaps"]), (1, 0, 0))


class FunctionTest(ReloadCase):
    """The node of us gets other functions and another worker while it serves calls."""

    def exec_of(self, member: Member) -> str:
        return re.search(r"exec: (\[[^]]*\])", self.read(member))[1]

    def is_alive(self, pid: int) -> bool:
        try:
            os.kill(pid, 0)
            return True
        except ProcessLookupError:
            return False

    def test_functions_come_and_go_and_calls_end_where_they_began(self) -> None:
        world, node = self.world, self.world.us_node
        usual = self.texts[node]
        before = self.exec_of(node)
        first = node.facts("worker.started")[-1]["pid"]
        calls = Calls(world.eu_node, "us.math.add", [2, 3], 5)
        self.addCleanup(calls.stop)

        # One more function of the same program: nothing is started.
        line = f"  - {{name: gate.pass, exec: {before}, tags: [public]}}\n"
        self.write(node, usual.replace("functions:\n", "functions:\n" + line))
        answer = self.tell_json(node, 0)
        self.assertEqual([change["key"] for change in answer["changes"]], ["functions[gate.pass]"])
        world.eu_node.await_knows("us.gate.pass")
        self.assertEqual(len(node.facts("worker.started")), 1)

        # Another program for all of them, while a call waits in the old one.
        waiting = Calls(node, "gate.pass", [world.path("gate"), 7], 7)
        self.addCleanup(waiting.stop)
        await_that("the call has begun", lambda: "gate.pass" in world.executed(node))
        other = world.write("other.executed", "")
        self.write(node, self.read(node).replace(before, before.replace(node.executed_file, other)))
        self.tell(node, 0)
        self.assertEqual(node.call("math.square", 4), 16)
        with open(other, encoding="utf-8") as file:
            self.assertIn("math.square", file.read())
        self.assertTrue(self.is_alive(first))
        self.assertEqual((waiting.answered, waiting.failures), (0, []))
        world.open_gate("gate")
        await_that("the call is answered", lambda: waiting.answered > 0)
        waiting.stop()
        await_that("the old program has ended", lambda: not self.is_alive(first))

        # One goes; the others stay.
        self.write(node, self.read(node).replace(line.replace(before, self.exec_of(node)), ""))
        self.tell(node, 0)
        world.eu_node.await_forgets("us.gate.pass")
        calls.stop()
        self.assertEqual((calls.failures, waiting.failures), ([], []))
        self.assertGreater(calls.answered, 0)


class WatchTest(ReloadCase):
    def test_files_are_read_again_when_one_changes(self) -> None:
        for member in self.texts:
            self.add(member, "watch_files: true\n")
            self.assertEqual(self.tell_json(member, 0)["changes"][0]["key"], "watch_files")
            # What is wrong changes nothing, and the next change is seen all the same.
            for text, outcome in (("level: loud", "invalid"), ("level: info", "applied")):
                before = self.ended(member)
                self.write(member, re.sub("level: [a-z]+", text, self.read(member)))
                await_that("the change was seen", partial(self.has_ended_since, member, before))
                member.await_fact("config.reload_ended", outcome=outcome, author="file change")
        version = self.world.us_bridge.get_json("/v1/policy")["version"]
        self.world.write("us-eu.yaml", USUAL.replace("not for export", "stays here"))
        await_that("the policy was seen",
                   lambda: self.world.us_bridge.get_json("/v1/policy")["version"] > version)
