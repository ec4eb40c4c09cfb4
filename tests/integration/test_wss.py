# SPDX-License-Identifier: Apache-2.0
"""A cluster that speaks wss: who has no certificate of its authority does not even get to say a first message."""
import ssl
import unittest

import mpreg
import ws
from authority import DAY, Authority
from world import World, await_that, free_port


class WssTest(unittest.TestCase):
    def setUp(self):
        self.world = World()
        self.addCleanup(self.world.close)
        self.world.make_authority()
        ports = [free_port(), free_port()]
        urls = [f"wss://127.0.0.1:{port}" for port in ports]
        for number in (1, 2):
            self.world.ctl_ok("cert", "issue", "--ca", self.world.folder, "--name", f"node-{number}", "--ip",
                              "127.0.0.1", "--out", self.world.path(f"node-{number}"))
        self.first = self.world.node("node-1", "us", ports[0], urls[1:], [("math.add", "public")], "node-1")
        self.second = self.world.node("node-2", "us", ports[1], urls[:1], [("math.square", "public")], "node-2")
        for node in (self.first, self.second):
            node.tls = self.context("node-2")
            node.start()
        for node in (self.first, self.second):
            node.await_fact("node.ready")
            node.await_knows("math.add", "math.square")

    def context(self, name=None, folder=None):
        made = ssl.create_default_context(cafile=self.world.path("ca.pem"))
        if name:
            made.load_cert_chain(f"{folder or self.world.folder}/{name}.pem", f"{folder or self.world.folder}/{name}.key")
        return made

    def test_nodes_and_clients_with_certificates_call_each_other(self):
        self.assertEqual(self.first.call("math.square", 7), 49)
        self.assertEqual(self.second.call("math.add", 2, 3), 5)
        done = self.world.ctl_ok("call", "--url", self.first.url, "--ca", self.world.path("ca.pem"), "--cert",
                                 self.world.path("node-1.pem"), "--key", self.world.path("node-1.key"), "math.square", "6")
        self.assertEqual(done, "36\n")

    def assert_says(self, code, pattern, *arguments):
        done = self.world.ctl(*arguments)
        self.assertRegex(done.stdout + done.stderr, pattern)
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)

    def write_file(self, certificate):
        """A file for the first node, without `admin`."""
        self.world.write("other.yaml", f"node:\n  cluster_id: us\n  listen: {self.first.url}\n"
                                       f"  tls: {{cert_file: {certificate}.pem, key_file: {certificate}.key, ca_file: ca.pem}}\n")
        return self.world.path("other.yaml")

    def test_mpregctl_takes_the_file_of_a_node(self):
        bare = self.write_file("node-1")
        for file in (bare, self.first.config_file):
            self.assert_says(0, "^36\n$", "call", "--config", file, "math.square", "6")
        self.assert_says(1, "^mpregctl status: .* has no admin.listen", "status", "--config", bare)
        self.assert_says(1, "^mpregctl cert renew: .* is a node's file", "cert", "renew", "--config", bare)

    def test_call_names_the_refused_certificate(self):
        path = self.world.path
        Authority(self.world, "rogue").issue("us-9")
        call = ("call", "math.square", "6", "--url", self.first.url, "--ca")
        self.assert_says(1, "we sent no certificate; see --ca", *call, path("ca.pem"))
        self.assert_says(1, "authority of our certificate; see --ca", *call, path("ca.pem"), "--cert", path("us-9.pem"), "--key", path("us-9.key"))
        self.assert_says(1, "is not trusted: [^;]*; see --ca", *call, path("rogue.pem"))
        self.assert_says(1, "TLS alert 48.*\n.*> .*certificates", "doctor", self.write_file("us-9"), "math.square", "6")
        plain = self.world.node("plain", "us", free_port(), [])
        plain.start().await_fact("node.ready")
        self.assert_says(1, "TLS handshake failed", "call", "echo", "--url", plain.url.replace("ws", "wss"), "--ca", path("ca.pem"))

    def test_doctor_checks_the_certificates_of_a_node(self):
        authority = Authority(self.world, "ca")
        for name, address, end in (("elsewhere", "127.0.0.9", 300 * DAY), ("expired", "127.0.0.1", -60), ("ending", "127.0.0.1", DAY)):
            authority.sign(name, [f"subjectAltName=IP:{address}"], -300 * DAY, end)
        self.assert_says(2, "node.tls: .* is not issued for 127.0.0.1", "doctor", self.write_file("elsewhere"))
        self.assert_says(1, "node.tls: .*expired.pem.* expired", "doctor", self.write_file("expired"))
        self.assert_says(1, "node.tls.cert_file: cannot read", "doctor", self.write_file("missing"))
        self.assert_says(0, "nothing is wrong", "doctor", self.first.config_file)
        for name, words in (("ending", "CN=ending expires"), ("elsewhere", "node.tls: .* is not issued for")):
            node = self.world.node(name, "us", free_port(), [], certificate=name)
            node.start().await_fact("node.ready")
            self.assert_says(2, words, "doctor", node.config_file)
            self.assert_says(2, words, "cert", "show", "--config", node.config_file)

    def test_strangers_do_not_get_in(self):
        rogue = World()
        self.addCleanup(rogue.close)
        rogue.make_authority(name="rogue")
        rogue.ctl_ok("cert", "issue", "--ca", rogue.folder, "--name", "node-2", "--ip", "127.0.0.1", "--out",
                     rogue.path("node-2"))
        for name, url, tls in (
                ("plain", self.first.url.replace("wss", "ws"), None),
                ("no certificate", self.first.url, self.context()),
                ("a certificate of another authority", self.first.url, self.context("node-2", rogue.folder))):
            with self.subTest(name), self.assertRaises((OSError, ws.Closed, ws.Silent)):
                connection = ws.connect(url, tls)
                self.addCleanup(connection.abort)
                connection.send(mpreg.status("ws://127.0.0.1:9", "us"))
                connection.receive()
        peers = self.first.get_json("/v1/status")["cluster"]
        self.assertNotIn("ws://127.0.0.1:9", str(peers))

    def test_a_node_that_dies_is_noticed_and_comes_back(self):
        self.second.kill()
        self.first.await_forgets("math.square")
        self.second.start()
        self.first.await_knows("math.square")
        await_that("its answer", lambda: self.first.call("math.square", 3) == 9)
