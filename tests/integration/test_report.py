# SPDX-License-Identifier: Apache-2.0
"""mpregctl report has what a bug report needs, and none of the secrets and users' data that are planted here."""
import contextlib
import json
import os
import zipfile
from pathlib import Path

import mpreg
import pubsub
from hosts import HostsCase
from world import await_that, free_port

FILES = {"versions.json", "configuration.json", "status.json", "links.json", "findings.json", "events.json", "metrics.txt"}


class ReportTest(HostsCase):
    def setUp(self):
        super().setUp()
        self.node = self.world.node("us-node", "us", free_port(), [], [("fail.now", ""), ("math.add", "")]).start()
        self.us = self.first_bridge("us", seed=self.node.url)
        self.us.environment = {"HOOK": "planted-variable"}
        closed = f"127.0.0.1:{free_port()}"
        self.us.append("bridge.yaml", f"""# planted-comment
x-anchors: planted-anchor
access_log: access.log
alerts: {{webhook: {{url: "http://planted-user:planted-password@{closed}/planted-path?key=${{HOOK}}", wait: 0s}}}}
links:
  - {{name: af, federation: af, connect: "wss://{closed}/planted-path", ca_file: authority/ca.pem, wss_headers_file: headers}}
  - {{name: ap, federation: ap, connect: "{closed}", ca_file: authority/ca.pem, proxy: "http://planted-user:planted-password@{closed}"}}
""")
        os.chmod(self.world.write("us-1/headers", "Authorization: planted-header\n"), 0o600)

    def report(self, code):
        """The files of a new report. None of them has a secret."""
        self.us.shell("mpregctl report - >report.zip", code)
        with zipfile.ZipFile(self.us.path("report.zip")) as archive:
            files = {name: archive.read(name).decode() for name in archive.namelist()}
        secrets = [line for name in ("token", "us-1.key", "authority/ca.key") for line in self.us.read(name).splitlines() if len(line) > 15]
        for name, text in files.items():
            self.assertEqual([line for line in text.splitlines() if "planted" in line.lower() or any(secret in line for secret in secrets)], [], name)
        return files

    def send_users_data(self, eu):
        self.node.await_knows("eu.text.upper")
        eu.node.await_knows("us.fail.now")
        self.assertEqual(self.node.call("eu.text.upper", "planted-argument"), "PLANTED-ARGUMENT")
        with pubsub.Subscriber(eu.node, "us.news") as subscriber:
            await_that("a publication arrives", lambda: (pubsub.publish(self.node, "news", "planted-payload"), subscriber.messages)[1])

        def is_quoted():
            with contextlib.suppress(mpreg.CallError):
                eu.node.call("us.fail.now", "planted-error")
            return "planted-error" in self.us.ctl("status -o json")
        await_that("the verdict quotes the error", is_quoted, 90)

    def test_of_a_running_bridge(self):
        eu = self.first_bridge("eu").start()
        self.pair(self.us.start(), eu, "--export fail.now --export-topic news --import 'text.*' --prefix eu.",
                  "--export 'text.*' --import fail.now --import-topic news --prefix us.")
        self.us.append("peers/eu.yaml", "probes: [{function: eu.text.upper, args: [planted-probe]}]\n")
        self.us.append("peers/eu.d/policy.yaml", "# planted-comment\n")
        self.us.ctl("reload --author planted-author")
        self.assertIn("af: dials wss://", self.us.ctl("links"))
        await_that("both dials have failed", lambda: all(self.us.link(name)["session"]["last_reason"] for name in ("af", "ap")))
        self.assertIn("wss://127.0.0.1:", self.report(0)["links.json"])
        for name in ("af", "ap"):
            self.us.ctl(f"link disable {name}")
        self.us.ctl("silence --link ap --for 1h --comment planted-silence")
        self.send_users_data(eu)
        files = self.report(0)
        self.assertEqual(set(files), FILES)
        self.assertEqual(json.loads(files["versions.json"])["bridge"], self.us.json("version")["version"])
        configuration = json.loads(files["configuration.json"])
        self.assertEqual((configuration["peers"][0]["max_bridges"], configuration["policies"][0]["rules"][0]["match"]), ("4", "fail.now"))
        self.assertRegex(files["findings.json"], '"cause": ".*fail.now')
        self.assertIn('"reason": "policy_rejected"', files["events.json"])
        self.assertIn('mpreg_link_flaps_total{link="eu"}', files["metrics.txt"])

        self.us.append("bridge.yaml", "keepalive: planted-value\n")
        self.assertIn("planted-value", self.us.ctl("reload", 1))
        self.assertIn("reload-refused", self.report(0)["findings.json"])

    def test_of_a_bridge_that_cannot_start(self):
        self.us.append("bridge.yaml", "planted-key: planted-value\nkeepalive: planted-value\nretry: [planted-item]\ndial_timeout: 7s\n")
        Path(self.us.path("peers/sa.yaml")).write_text("{name: sa, connect: 'wss://a:planted@127.0.0.1/planted', key_file: planted}", encoding="utf-8")
        files = self.report(2)
        self.assertEqual(set(files), {"versions.json", "configuration.json"})
        configuration = json.loads(files["configuration.json"])
        self.assertEqual([configuration["bridge"][key] for key in ("keepalive", "dial_timeout")], ["***", "7s"])
        self.assertEqual(configuration["peers"], [{"name": "sa", "connect": "wss://***@127.0.0.1/***", "key_file": "***"}])
        self.us.append("bridge.yaml", "{planted: 'syntax\n")
        self.assertRegex(json.loads(self.report(2)["configuration.json"])["errors"][0], r"bridge.yaml:\d+:\d+$")

    def test_the_archive_is_private_and_replaces_no_file(self):
        written = self.us.json("report", 2)
        self.assertEqual(set(written["missing"]), FILES - {"versions.json", "configuration.json"})
        self.assertEqual(os.stat(self.us.path(written["file"])).st_mode & 0o777, 0o600)
        self.assertIn("cannot write bridge.yaml: File exists", self.us.ctl("report bridge.yaml", 1))
