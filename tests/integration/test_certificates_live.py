# SPDX-License-Identifier: Apache-2.0
"""Certificates that change while the programs run: new ones serve at once, bad ones change nothing, calls go on."""
import os
import re
import socket
import ssl
import unittest
from pathlib import Path

from authority import DAY, Authority
from load import Load
from world import POLICIES, Federations, World, await_that, free_port


def days_left(program):
    return program.metric("mpreg_certificate_expiry_seconds", which="certificate") / 86400


class LinkedWithCertificates(unittest.TestCase):
    def setUp(self):
        self.world = World()
        self.addCleanup(self.world.close)
        self.world.make_authority()
        self.world.make_certificate("us", "us-1")
        self.world.make_certificate("eu", "eu-1")
        link_port = free_port()
        self.eu = self.world.bridge("eu-1", "eu", free_port(), [], ["{name: us, federation: us, accept: true}"],
                                    link_port=link_port)
        self.us = self.world.bridge("us-1", "us", free_port(), [],
                                    [f'{{name: eu, federation: eu, connect: ["127.0.0.1:{link_port}"]}}'])
        for bridge in (self.eu, self.us):
            bridge.start().await_fact("bridge.ready")
        self.us.await_link("eu")
        self.eu.await_link("us")

    def issue(self, federation, bridge, days):
        self.world.ctl_ok("cert", "issue", "--ca", self.world.folder, "--federation", federation, "--bridge", bridge,
                          "--days", str(days), "--force", "--out", self.world.path(bridge))

    def test_a_new_certificate_is_used_without_a_word(self):
        self.assertGreater(days_left(self.eu), 300)
        self.issue("eu", "eu-1", 100)
        self.eu.await_fact("certificate.renewed", use="^links$", days_left="^99$|^100$")
        await_that("the metric follows", lambda: days_left(self.eu) < 101)
        self.assertEqual(self.eu.facts("certificate.refused"), [])

    def test_a_bridges_certificate_that_could_sign_others_is_watched_as_its_certificate(self):
        names = "subjectAltName=URI:spiffe://mpreg/federation/eu/bridge/eu-1"
        Authority(self.world, "ca").sign("eu-1", [names, "basicConstraints=CA:TRUE"], -345 * DAY, 20 * DAY)
        self.eu.await_fact("certificate.renewed", use="^links$")
        self.assertLess(days_left(self.eu), 21)
        await_that("the alert", lambda: "renewal-overdue" in [one["rule"] for one in self.eu.get_json("/v1/alerts")["alerts"]])
        self.assertEqual(self.eu.get_json("/v1/certificates")["certificates"][0]["kind"], "certificate")
        ending = await_that("the partner has it", lambda: self.us.get_json("/v1/certificates")["ending"])
        self.assertEqual([(one["kind"], one["of_peer"]) for one in ending], [("certificate", True)])

    def test_an_expired_copy_of_an_authority_is_listed_as_unused(self):
        root = Authority(self.world, "ca")
        root.sign("copy", ["basicConstraints=critical,CA:TRUE"], -2 * DAY, -DAY, key="ca.key")
        root.replace("ca.pem", root.text() + Path(self.world.path("copy.pem")).read_text(encoding="ascii"))
        self.eu.await_fact("certificate.trust_changed")
        shown = self.world.ctl_ok("--admin", self.eu.admin_url, "cert", "show")
        self.assertEqual(re.findall(r"unused copy +(\S+)", shown), ["CN=copy"])

    def test_a_partner_uses_the_copy_of_its_authority_that_ends_last(self):
        def serial():
            return self.eu.get_json("/v1/certificates")["far_bridges"][0]["serial"]
        root, before = Authority(self.world, "ca"), serial()
        copy = root.openssl("x509", "-in", "ca.pem", "-key", "ca.key", "-days", "5000", "-set_serial", "0x77")
        root.replace("ca.pem", root.text() + copy)
        self.eu.await_fact("certificate.trust_changed")
        self.assertEqual((serial(), before == "77"), ("77", False))

    def test_a_bad_file_changes_nothing_and_is_named(self):
        with open(self.world.path("eu-1.pem"), encoding="ascii") as file:
            good = file.read()
        self.world.write("eu-1.pem", good[:200])
        self.eu.await_fact("certificate.refused", use="^links$", reason="eu-1.pem is not a whole PEM file")
        self.assertGreater(days_left(self.eu), 300)
        self.assertEqual(self.eu.link("us")["state"], "up")
        shown = self.world.ctl("--admin", self.eu.admin_url, "cert", "show")
        self.assertEqual(shown.returncode, 2, shown.stderr)
        self.assertIn("a file of links is refused: certificate", shown.stdout)
        self.assertIn("URI:spiffe://mpreg/federation/eu/bridge/eu-1", shown.stdout)
        Authority(self.world, "ca").issue("eu-1", start=-345 * DAY, end=20 * DAY)
        self.eu.await_fact("certificate.renewed", use="^links$")
        self.eu.await_fact("certificate.expires", use="^links$", kind="^certificate$", days_left="^19$|^20$")
        self.assertEqual(self.world.ctl("--admin", self.eu.admin_url, "cert", "show").returncode, 0)

    def test_the_certificate_of_another_bridge_is_refused(self):
        self.world.ctl_ok("cert", "issue", "--ca", self.world.folder, "--federation", "eu", "--bridge", "eu-9", "--force",
                          "--out", self.world.path("eu-1"))
        self.eu.await_fact("certificate.refused", reason="names bridge eu-9, but bridge.name is eu-1")


class TwoFederations(Federations):
    """us and eu, a node and a bridge each; us-1 dials eu-1."""

    def _describe(self):
        self.make_authority()
        link_port = free_port()
        functions = (("text.upper", "public"),)
        self.us_node, self.us_bridge = self.federation(
            "us", functions, [f'{{name: eu, federation: eu, connect: ["127.0.0.1:{link_port}"]}}'],
            [os.path.join(POLICIES, "us-eu.yaml")])
        self.eu_node, self.eu_bridge = self.federation(
            "eu", functions, ["{name: us, federation: us, accept: true}"], [os.path.join(POLICIES, "eu-us.yaml")],
            link_port)

    def await_whole(self):
        self.us_bridge.await_link("eu")
        self.eu_bridge.await_link("us")
        self.us_node.await_knows("eu.text.upper")
        self.eu_node.await_knows("us.text.upper")


class MovingWithCertificates(unittest.TestCase):
    """The session of a link moves to a connection that was made with the new certificate."""

    def setUp(self):
        self.world = TwoFederations()
        self.addCleanup(self.world.close)
        self.world.await_whole()
        self.ends = ((self.world.us_bridge, "eu"), (self.world.eu_bridge, "us"))

    def counts(self, what):
        return [bridge.metric(f"mpreg_link_{what}_total", link=link) for bridge, link in self.ends]

    def check_moves(self, bridge, federation):
        loads = [Load(self.world.us_node, "eu.text.upper", str.upper), Load(self.world.eu_node, "us.text.upper", str.upper)]
        for load in loads:
            self.addCleanup(load.stop)
            load.await_more(1)
        before = self.counts("sessions"), self.counts("resyncs")
        self.world.ctl_ok("cert", "issue", "--ca", self.world.folder, "--federation", federation, "--bridge", bridge.name,
                          "--force", "--out", self.world.path(bridge.name))
        bridge.await_fact("certificate.renewed", use="^links$")
        await_that("both ends have resumed", lambda: min(self.counts("resumes")) >= 1)
        for load in loads:
            load.await_more(3)
            load.stop()
            self.assertEqual((load.unanswered(), load.failed), (0, []), load.function)
        self.assertEqual((self.counts("sessions"), self.counts("resyncs")), before)

    def test_the_end_that_has_dialed_dials_again(self):
        self.check_moves(self.world.us_bridge, "us")

    def test_the_end_that_was_dialed_asks_for_it(self):
        self.check_moves(self.world.eu_bridge, "eu")
        self.assertEqual(self.world.us_bridge.facts("link.moving", reason="have changed or expired"), [])


class WssWithCertificates(unittest.TestCase):
    def test_a_node_serves_with_its_new_certificate(self):
        world = World()
        self.addCleanup(world.close)
        world.make_authority()
        port = free_port()
        issue = ("cert", "issue", "--ca", world.folder, "--name", "node-1", "--ip", "127.0.0.1", "--out",
                 world.path("node-1"))
        world.ctl_ok(*issue)
        node = world.node("node-1", "us", port, [f"wss://127.0.0.1:{free_port()}"], [], "node-1")
        node.start().await_fact("node.ready")
        context = ssl.create_default_context(cafile=world.path("ca.pem"))
        context.load_cert_chain(world.path("node-1.pem"), world.path("node-1.key"))

        def serial():
            with socket.create_connection(("127.0.0.1", port), 10) as plain, \
                    context.wrap_socket(plain, server_hostname="127.0.0.1") as connection:
                return connection.getpeercert()["serialNumber"]

        before = serial()
        world.ctl_ok(*issue, "--force")
        await_that("another certificate", lambda: serial() != before)
        node.await_fact("certificate.renewed", use="^cluster$")
        self.assertEqual(node.facts("certificate.trust_changed"), [])
        other = Authority(world, "other")
        other.replace("ca.pem", Path(world.path("ca.pem")).read_text(encoding="ascii") + other.text())
        node.await_fact("certificate.trust_changed", use="^cluster$")
        self.assertEqual(len(node.facts("certificate.renewed")), 1)
