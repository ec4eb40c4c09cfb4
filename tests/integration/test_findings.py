# SPDX-License-Identifier: Apache-2.0
"""What the tools say of faults and changes: findings, also those of siblings, and the words of reload, events and peer."""
import os
import pathlib
import re
import signal
import socket
import struct
import unittest

from hosts import HostsCase
from terminal import Terminal
from world import PATIENCE_SECONDS, ROOT, World, await_that, free_port

POLICY = "peers/eu.d/policy.yaml"


def findings(bridge, notes=False):
    return [one for one in bridge.get_json("/v1/findings?fresh=1")["findings"] if (one["severity"] == "note") == notes]


def replace(host, name, old, new):
    pathlib.Path(host.path(name)).write_text(host.read(name).replace(old, new), encoding="utf-8")


class FindingsTest(HostsCase):
    def setUp(self):
        super().setUp()
        self.us, self.eu = self.first_bridge("us").start(), self.first_bridge("eu").start()
        self.pair(self.eu, self.us, "--export 'math.*'", "--import 'math.*' --prefix eu.")
        self.us.node.await_knows("eu.math.add")

    def test_any_bridge_shows_the_findings_alerts_events_and_traces_of_its_sibling(self):
        trace = re.search(r"trace (\w{32})", self.us.ctl("trace eu.math.add 1 2"))[1]
        second = self.second_bridge(self.us).start()
        self.addCleanup(second.kill)
        second.await_far("eu-1")
        os.truncate(self.us.path("us-1.pem"), 200)
        await_that("only that finding", lambda: [(one["id"], one["bridge"]) for one in findings(second)] == [("certificate-refused", "us-1")])
        self.assertRegex(second.ctl("doctor", 2), r"warning +on us-1: New certificate files are refused.*\n +> repair or replace those files")
        self.assertEqual([bridge.metric("mpreg_findings") for bridge in (self.us, second)], [1, 0])
        self.assertEqual(second.ctl("alerts"), "no alert\n")
        self.assertRegex(second.ctl("alerts --all", 2), r"us-1 +certificate-refused:us-1:\d+ +firing")
        events = second.json("events --all")["events"]
        self.assertEqual({event["bridge"] for event in events}, {"us-1", "us-2"})
        self.assertEqual([event["at"] for event in events], sorted(event["at"] for event in events))
        self.assertIn("--all", second.ctl(f"trace --id {trace}", 1))
        self.assertIn("eu.math.add: ok", second.ctl(f"trace --id {trace} --all"))

    def test_a_link_that_is_down_is_critical_only_if_no_sibling_has_it(self):
        def severities():
            return ([one["severity"] for one in findings(second) if one["id"] == "link-down" and one["bridge"] == "us-2"],
                    [one["severity"] for one in second.get_json("/v1/alerts")["alerts"] if one["rule"] == "link-down"])
        second = self.second_bridge(self.us)
        replace(second, "peers/eu.yaml", ":9443", f":{free_port()}")
        self.addCleanup(second.start().kill)
        await_that("a warning", lambda: severities() == (["warning"], ["warning"]))
        self.eu.kill()
        await_that("an outage", lambda: severities() == (["failed"], ["critical"]))

    def test_doctor_shows_findings_beside_a_broken_file_and_names_a_frozen_bridge(self):
        self.eu.kill()
        replace(self.us, POLICY, "accept", "acept")
        await_that("the link is down", lambda: findings(self.us))
        self.assertRegex(self.us.ctl("doctor", 1), r"(?s)acept.*failed +link eu is")
        replace(self.us, POLICY, "acept", "accept")
        self.us.popen.send_signal(signal.SIGSTOP)
        self.addCleanup(self.us.kill)
        self.assertRegex(self.us.ctl("doctor", 1), r"ports\n +failed +a program has the admin address, but does not answer")

    def test_a_cause_comes_before_its_symptom_also_without_alerts(self):
        self.eu.append("bridge.yaml", "alerts: {enabled: false}\n")
        self.eu.ctl("reload")
        self.assertEqual(self.us.node.call("eu.math.add", 1, 2), 3)
        self.eu.node.kill()
        await_that("both findings", lambda: [one["id"] for one in findings(self.eu)] == ["cluster-lost", "function-lost"])
        self.assertEqual(self.eu.get_json("/v1/alerts")["alerts"], [])
        self.assertIn(f"member {self.eu.node.url} was lost at that time", findings(self.eu)[1]["cause"])
        self.assertEqual(self.eu.get_json("/v1/findings")["verdict"]["count"], 1)
        short = Terminal(self.eu, "doctor", self.eu.config_file, NO_COLOR="1").end()
        self.assertIn("1 further finding follows from those above", short)
        self.assertNotIn("failed  Export", short)
        for finding in findings(self.eu):
            page, section = finding["runbook"].split("#")
            self.assertIn(f"## {section.replace('-', ' ')}\n", pathlib.Path(ROOT, page).read_text(encoding="utf-8").lower())

    def test_the_runbook_has_each_kind_of_finding(self):
        runbook = "".join(pathlib.Path(ROOT, "docs", page).read_text(encoding="utf-8") for page in ("runbook/alerts.md", "reference/findings.md"))
        kinds = re.findall(r'mpreg_findings\{id="([^"]*)"', self.us.get("/metrics"))
        self.assertIn("member-silent", kinds)
        self.assertEqual([kind for kind in kinds if f"`{kind}`" not in runbook], [])
        rules = pathlib.Path(ROOT, "deploy/prometheus/alerts.yaml").read_text(encoding="utf-8")
        alerted = {kind for match in re.findall(r'mpreg_findings\{id=~?"([^"]*)"', rules) for kind in match.split("|")}
        silent = set(re.findall(r"`([a-z-]+)`", re.search("These findings have no Prometheus rule: (.*)", runbook)[1]))
        self.assertEqual(sorted([*alerted, *silent]), sorted(set(kinds)))

    def test_a_partner_that_dials_before_its_reply_is_accepted_is_only_a_note(self):
        ap = self.first_bridge("ap").start()
        refused_before = self.eu.metric("mpreg_link_handshakes_total", result="no_link")
        self.eu.ctl("peer invite ap --export 'math.*' --out ../ap.invitation")
        ap.ctl("peer accept ../ap.invitation --import 'math.*' --out ../ap.reply")
        await_that("a refused dial", lambda: self.eu.metric("mpreg_link_handshakes_total", result="no_link") > refused_before)
        self.assertEqual(([one["id"] for one in findings(self.eu, notes=True)], findings(self.eu)), (["dialer-without-link"], []))
        self.assertEqual(self.eu.metric("mpreg_link_handshakes_total", result="failed"), 0)
        self.assertIn("whose federation has no link here", self.eu.ctl("doctor"))

    def test_a_partner_that_gives_up_its_handshake_is_no_stranger(self):
        def counts():
            return [self.eu.metric("mpreg_link_handshakes_total", result=result) for result in ("silent", "failed")]
        with socket.create_server((self.eu.address, free_port())) as trap:
            trap.settimeout(PATIENCE_SECONDS)
            replace(self.us, "peers/eu.yaml", ":9443", f":{trap.getsockname()[1]}")
            self.us.ctl("reload")
            with trap.accept()[0] as dial:
                hello = dial.recv(65536)
        silent, failed = counts()
        with socket.create_connection((self.eu.address, 9443)) as dial:
            dial.sendall(hello)
            dial.recv(1)
        await_that("the dial is counted", lambda: counts() != [silent, failed])
        self.assertEqual(counts(), [silent + 1, failed])
        # A bridge that was frozen finds the dials given up, and learns of their ends by a failed write.
        dials = [socket.create_connection((self.eu.address, 9443)) for _ in range(8)]
        counts()
        self.eu.popen.send_signal(signal.SIGSTOP)
        try:
            os.waitid(os.P_PID, self.eu.popen.pid, os.WSTOPPED)
            for dial in dials:
                dial.sendall(hello)
                dial.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
                dial.close()
        finally:
            self.eu.popen.send_signal(signal.SIGCONT)
        await_that("the dials are counted", lambda: sum(counts()) >= silent + failed + 9)
        self.assertEqual(counts()[1], failed)

    def test_bridges_that_meet_only_each_other_miss_their_cluster(self):
        second = self.second_bridge(self.us).start()
        self.addCleanup(second.kill)
        second.await_far("eu-1")
        self.us.node.kill()
        second.kill()
        replace(second, "bridge.yaml", self.us.node.url, f"{self.us.node.url}', '{self.us.url}")
        second.start()
        await_that("the bridges have met", lambda: second.get_json("/v1/status")["ready"])
        await_that("the failure", lambda: ("cluster-lost", "us-2", "failed") in [(one["id"], one["bridge"], one["severity"]) for one in findings(second)])

    def test_a_peering_that_waits_raises_no_alert_until_its_link_has_been_up(self):
        def causes():
            return [one["explained_by"] for one in findings(self.us) if one["id"] == "link-down"]

        def alerts():
            return [one["rule"] for one in self.us.get_json("/v1/alerts")["alerts"]]
        ap = self.first_bridge("ap").start()
        ap.ctl("peer invite us --out ../invitation-of-ap")
        self.us.ctl("peer accept ../invitation-of-ap --out ../us-to-ap.reply")
        await_that("the link waits", lambda: causes() == ["new-partner"])
        self.assertEqual(alerts(), [])
        ap.ctl("peer accept ../us-to-ap.reply")
        await_that("the link is up", lambda: not causes())
        ap.kill()
        await_that("the link is down", lambda: causes() == [None])
        self.assertEqual(alerts(), ["link-down"])

    def test_a_link_whose_federation_is_mistyped_is_no_new_partner(self):
        self.assertEqual(findings(self.us), [])  # this round sees the link up
        replace(self.us, "peers/eu.yaml", "federation: eu", "federation: ue")
        self.us.ctl("reload")
        await_that("the link is down", lambda: [one["explained_by"] for one in findings(self.us) if one["id"] == "link-down"] == [None])
        self.assertEqual([one["rule"] for one in self.us.get_json("/v1/alerts")["alerts"]], ["link-down"])

    def test_events_fold_like_calls(self):
        replace(self.us, POLICY, "      action: accept", "      limits: {rate: 1/h}\n      action: accept")
        self.us.ctl("reload")
        for _ in range(4):
            self.us.node.call("eu.math.add", 1, 2)
        self.assertEqual(len(self.us.ctl("events --kind call").splitlines()), 3)
        self.assertRegex(self.us.ctl("events"), r"\A(?s:.*) reload .*\n\S+ call x3 +eu import eu.math.add .*\n\Z")

    def test_a_renamed_import_has_an_event_and_reload_names_a_rollback(self):
        replace(self.us, POLICY, "'eu.math", "'ue.math")
        self.assertIn("everything is in use", self.us.ctl("reload"))
        self.us.node.await_knows("ue.math.add")
        self.assertIn("import math.add renamed to ue.math.add", self.us.ctl("events --kind pruned"))
        self.us.ctl("policy rollback")
        said = self.us.ctl("reload")
        self.assertNotIn("everything", said)
        self.assertRegex(said, "link eu keeps .*mpregctl policy reload")

    def test_an_address_at_which_nothing_answers_is_named_until_it_is_corrected(self):
        def announce(port):
            code = self.eu.json(f"peer update us --address {self.eu.address}:{port} --out ../{port}.update")["code"]
            return self.us.ctl(f"peer accept ../{port}.update --code {code}")
        self.assertIn("nothing answers at", announce(free_port()))
        await_that("the link knows", lambda: self.us.link("eu")["redial_error"])
        self.assertIn("will stay down after its next break", self.us.ctl("links"))
        self.assertNotIn("nothing answers at", announce(9443))
        await_that("the link has recovered", lambda: not self.us.link("eu")["redial_error"], 60)


class HubFindingsTest(unittest.TestCase):
    def test_rounds_in_slices_miss_no_link_and_resolve_no_alert(self):
        self.world = world = World()
        self.addCleanup(world.close)
        world.make_authority()
        world.make_certificate("hub", "hub-1")
        links = [f"{{name: f{i}, federation: f{i}, accept: true}}" for i in range(300)]
        hub = world.bridge("hub-1", "hub", free_port(), [], links, link_port=free_port(),
                           more="alerts: {rules: [{name: down, when: link_down, for: 2s}]}\n").start()
        hub.await_fact("bridge.ready")
        await_that("all findings", lambda: hub.metric("mpreg_findings", id="link-down") == len(links))

        def all_alerts_fire():
            self.assertEqual(hub.metric("mpreg_findings", id="link-down"), len(links))
            return sum(one["state"] == "firing" and one["rule"] == "down" for one in hub.get_json("/v1/alerts")["alerts"]) == len(links)
        await_that("all alerts", all_alerts_fire)
        self.assertEqual([one for one in hub.get_json("/v1/alerts")["alerts"] if one["state"] == "resolved"], [])
