# SPDX-License-Identifier: Apache-2.0
"""mpregctl doctor: what goes wrong between two federations, each with its name and what to do."""
import json
import os
import re
import shutil
import socket
import subprocess
import unittest

from authority import DAY, Authority
from case import SharedTest
from world import POLICIES, await_that, free_port, program


class DoctorTest(SharedTest):
    def doctor(self, *arguments):
        """The exit code, and the findings as (group, state, text), in order."""
        done = self.world.ctl("doctor", "-o", "json", *arguments)
        said = json.loads(done.stdout)
        states = [check["state"] for check in said["checks"]]
        self.assertEqual((said["failed"], said["warnings"]), (states.count("failed"), states.count("warning")))
        self.assertEqual(done.returncode, 1 if said["failed"] else 2 if said["warnings"] else 0, done.stdout)
        self.assertEqual([check for check in said["checks"] if check["state"] == "warning" and not check["help"]], [])
        return done.returncode, [(check["group"], check["state"], check["text"]) for check in said["checks"]]

    def config(self, name, changes):
        """A copy of the configuration of us-1 with other words in it, beside the original."""
        with open(self.world.us_bridge.config_file, encoding="utf-8") as file:
            text = file.read()
        for old, new in changes.items():
            self.assertIn(old, text)
            text = text.replace(old, new)
        return self.world.write(name, text)

    def expect(self, found, group, state, pattern):
        self.assertTrue(any((group, state) == finding[:2] and re.search(pattern, finding[2]) for finding in found),
                        f"{group} {state} {pattern} is not in {found}")

    def test_all_is_well(self):
        def probe():
            code, found = self.doctor(self.world.us_bridge.config_file, "eu.text.upper", "hello")
            return code == 0 and any("the partner accepts" in text for _, _, text in found)
        await_that("nothing is wrong", probe)  # the far side reports after a while
        code, found = self.doctor(self.world.us_bridge.config_file, "eu.text.upper", "hello")
        self.assertEqual(code, 0)
        groups = list(dict.fromkeys(group for group, _, _ in found))
        self.assertEqual(groups, ["files", "ports", "clocks", "certificates", "policies", "network", "calls"])
        self.expect(found, "ports", "ok", "bridge us-1 is running")
        self.expect(found, "clocks", "ok", "the clock of node .* agrees")
        self.expect(found, "certificates", "ok", "bridge eu-1 and this one accept each other")
        self.expect(found, "policies", "ok", r"the partner accepts (\d+) of \1 functions")
        self.expect(found, "calls", "ok", "eu.text.upper answers")

    def test_a_policy_for_topics_alone_lets_something_pass(self):
        for rules, state in (("topics: {export: {rules: [{id: a, action: accept}]}}", "ok"), ("", "warning")):
            policy = self.world.write("topics.yaml", f"policy: p\nlinks: eu\n{rules}\n")
            _, found = self.doctor(self.config("topics-only.yaml", {os.path.join(POLICIES, "us-eu.yaml"): policy}))
            self.expect(found, "policies", state, "our policy lets functions neither out nor in")
            self.assertEqual(any("our policy lets topics out, and none in" in text for _, _, text in found), state == "ok")

    def test_the_side_that_is_dialed(self):
        _, found = self.doctor(self.world.eu_bridge.config_file)
        self.expect(found, "certificates", "ok", "link us: bridge us-1 and this one accept each other")
        self.expect(found, "calls", "skipped", "no function was called")

    def test_a_look_disturbs_no_session(self):
        before = self.world.us_bridge.link("eu")["session"]
        self.doctor(self.world.us_bridge.config_file)
        after = self.world.us_bridge.link("eu")
        self.assertEqual(after["state"], "up")
        for key in ("count", "resumes", "flaps"):
            self.assertEqual(after["session"][key], before[key])

    def test_a_function_that_does_not_pass(self):
        code, found = self.doctor(self.world.us_bridge.config_file, "eu.hr.salary", "me")
        self.assertEqual(code, 1)
        self.expect(found, "calls", "failed", r"eu.hr.salary failed: .*\(1001\)")

    def test_the_far_bridge_is_away(self):
        self.kill(self.world.eu_bridge)
        code, found = self.doctor(self.world.us_bridge.config_file)
        self.assertEqual(code, 1)
        self.expect(found, "certificates", "failed", "link eu is suspended|link eu is down")
        self.kill(self.world.us_bridge)
        _, found = self.doctor(self.world.us_bridge.config_file)
        self.expect(found, "certificates", "failed", "link eu: no connection to 127.0.0.1 port .* refused")
        self.world.eu_bridge.start()  # the other one is started last

    def test_before_the_start(self):
        self.kill(self.world.us_bridge)
        code, found = self.doctor(self.world.us_bridge.config_file)
        self.assertEqual(code, 0)
        self.expect(found, "ports", "ok", "cluster.listen: 127.0.0.1 port .* is free")
        self.expect(found, "certificates", "ok", "accept each other")
        self.expect(found, "calls", "skipped", "before the bridge runs")
        _, port = self.world.us_bridge.url.rsplit(":", 1)
        with socket.socket() as other:
            other.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
            other.bind(("127.0.0.1", int(port)))
            other.listen()
            code, found = self.doctor(self.world.us_bridge.config_file)
        self.assertEqual(code, 1)
        self.expect(found, "ports", "failed", "cluster.listen: cannot listen .* in use")

    def test_certificates_that_the_other_side_does_not_take(self):
        stranger = self.world.path("stranger")
        self.world.make_authority(stranger)
        self.addCleanup(shutil.rmtree, stranger)
        self.world.make_certificate("us", "us-1", "stranger/us-1", stranger)
        path = self.config("stranger.yaml", {"us-1.pem": "stranger/us-1.pem", "us-1.key": "stranger/us-1.key"})
        self.kill(self.world.us_bridge)
        code, found = self.doctor(path)
        self.assertEqual(code, 1)
        self.expect(found, "certificates", "failed", "link eu: no connection .*certificate")

    def test_files_that_are_wrong(self):
        code, found = self.doctor(self.world.path("missing.yaml"))
        self.assertEqual((code, found[0][:2]), (1, ("files", "failed")))
        path = self.config("odd.yaml", {"keepalive:": "keepalife:"})
        code, found = self.doctor(path)
        self.assertEqual([finding[:2] for finding in found], [("files", "failed")])
        self.assertIn("unknown key 'keepalife'", found[0][2])
        path = self.config("keyless.yaml", {"us-1.key": "eu-1.key"})
        _, found = self.doctor(path)
        self.expect(found, "files", "failed", "does not belong to certificate")

    @unittest.skipIf(os.path.exists("/etc/mpreg/bridge.yaml"), "this host has a configuration")
    def test_a_remote_bridge_needs_no_local_files(self):
        bridge = self.world.us_bridge.admin_url
        await_that("nothing fails", lambda: self.doctor("--admin", bridge)[0] != 1)
        self.expect(self.doctor("--admin", bridge)[1], "files", "skipped", "does not exist")
        self.expect(self.doctor("--admin", bridge, self.world.path("missing.yaml"))[1], "files", "failed", "cannot be read")
        for other in (f"127.0.0.1:{free_port()}", self.world.us_node_1.admin_url):
            self.expect(self.doctor("--admin", other)[1], "findings", "failed", "no bridge reports")

    def test_what_else_is_missing(self):
        path = self.config("poor.yaml", {
            "us-1": "us-2", self.world.us_node_1.url: "ws://127.0.0.1:1", "policies:": "#policies:"})
        Authority(self.world, "ca").issue("us-2", start=-360 * DAY, end=5 * DAY)
        code, found = self.doctor(path)
        self.assertEqual(code, 1)  # us-1 has the ports
        self.expect(found, "ports", "failed", "the bridge us-1 of federation us still runs at admin.listen, not us-2")
        self.expect(found, "ports", "warning", "nobody answers at the seed ws://127.0.0.1:1")
        self.expect(found, "certificates", "warning", r"certificate CN=us-2 expires in \d days")
        self.expect(found, "policies", "warning", "link eu has no policy")

    def test_an_error_of_a_whole_file_has_no_line(self):
        path = self.world.path("absent.yaml")
        self.expect(self.doctor(path)[1], "files", "failed", f"^{re.escape(path)}: ")

    def test_the_check_of_a_configuration_fails_for_a_state_dir_that_is_a_file(self):
        self.world.write("plain", "")
        for state_dir, code in (("absent", 0), ("plain", 2), ("plain/below", 2)):
            path = self.config("stateful.yaml", {"policies:": f"state_dir: {state_dir}\npolicies:"})
            done = subprocess.run([program("mpreg-bridge"), "--check", "--config", path], capture_output=True, text=True, check=False)
            self.assertEqual(done.returncode, code, done.stderr)

    def test_the_file_of_a_node(self):
        path = self.world.us_node_1.config_file
        self.world.us_node_1.call("worker.pid")
        self.assertEqual(self.doctor(path), (0, [("files", "ok", f"{path} can be used"), ("ports", "ok", "the node runs, and is ready"),
                                                 ("workers", "ok", "a process of worker.py is up")]))

    def test_as_a_text(self):
        def states(*options):
            said = self.world.ctl("doctor", self.world.us_bridge.config_file, *options).stdout
            return set(re.findall(r"(?m)^  (\w+) ", said)) & {"ok", "skipped"}
        self.assertEqual([states(), states("--verbose"), states("--passed")], [set(), {"ok", "skipped"}, {"ok", "skipped"}])
        done = self.world.ctl("doctor", "--verbose", self.world.us_bridge.config_file)
        self.assertRegex(done.stdout, r"(?s)^files\n  ok       .*\nports\n.*\ncalls\n  skipped  no function was called\n           > ")
        done = self.world.ctl("doctor", self.world.path("missing.yaml"))
        self.assertEqual(done.returncode, 1)
        self.assertTrue(done.stdout.endswith(": docs/runbook/symptoms.md\n1 failed, 0 warnings\n"), done.stdout)
