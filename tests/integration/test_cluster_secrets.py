# SPDX-License-Identifier: Apache-2.0
"""The cluster's token and gossip secret, between our own programs. test_servers_settings.py has them beside MPREG servers."""
import os
import socket
import zipfile

import mpreg
import ws
import yaml
from case import SharedTest
from world import Federations, await_that, free_port

TOKEN, SECRET = "the-token-of-us", "the gossip secret of üs"
KEYS = "  token_file: us.token\n  gossip_secret_file: us.secret\n  seeds:"


def add_keys(member, keys=KEYS):
    """The keys stand before `seeds` in its file."""
    with open(member.config_file, encoding="utf-8") as file:
        text = file.read()
    with open(member.config_file, "w", encoding="utf-8") as file:
        file.write(text.replace("  seeds:", keys, 1))
    return member


def write_secret(world, name, text):
    os.chmod(world.write(f"{name}.new", text), 0o600)
    os.replace(world.path(f"{name}.new"), world.path(name))


def findings(bridge):
    return {finding["id"]: finding for finding in bridge.get_json("/v1/findings?fresh=1")["findings"]}


class Guarded(Federations):
    """us has both secrets, in files as editors save them. It imports and exports job.same."""

    def _describe(self):
        self.make_authority()
        write_secret(self, "us.token", f"\ufeff{TOKEN}\r\n")
        write_secret(self, "us.secret", SECRET)
        write_secret(self, "node.secret", f" {SECRET}\n\n")
        port, links = free_port(), {"eu": "accept: true"}
        links["us"] = f'connect: ["127.0.0.1:{port}"]'
        self.nodes, self.bridges = {}, {}
        for own, far in (("eu", "us"), ("us", "eu")):
            self.make_certificate(own, f"{own}-1")
            policy = self.write(f"{own}.yaml", f"policy: p\nlinks: {far}\nexport: {{rules: [{{id: own, match: {{function: job.same}}, set: {{function: {own}.echo}}, action: accept}}]}}\n"
                                "import: {rules: [{id: all, action: accept}]}\n")
            self.nodes[own] = self.node(f"{own}-node", own, free_port(), [], [("job.same", "")])
            self.bridges[own] = self.bridge(f"{own}-1", own, free_port(), [self.nodes[own].url], [f"{{name: {far}, federation: {far}, {links[own]}}}"],
                                            link_port=port if own == "eu" else None, policies=[policy])
        add_keys(self.nodes["us"], KEYS.replace("us.secret", "node.secret"))
        add_keys(self.bridges["us"])

    def ask(self, headers, function="eu.echo"):
        connection = ws.connect(self.nodes["us"].url, headers=headers)
        try:
            connection.send({"role": "rpc", "u": "u", "cmds": [{"name": "r", "fun": function, "args": [1]}]})
            return connection.receive()
        finally:
            connection.close()

    def await_whole(self):
        self.bridges["us"].await_fact("bridge.ready")
        await_that("us has the import", lambda: not self.ask(f"Authorization: Bearer {TOKEN}\r\n")["error"])
        await_that("eu has the import", lambda: self.nodes["eu"].knows("us.echo"))


class SecretsTest(SharedTest):
    @classmethod
    def make_world(cls):
        return Guarded()

    def test_a_node_serves_only_clients_with_the_token(self):
        node = self.world.nodes["us"]
        for headers in (f"authorization: bearer  {TOKEN}\r\n", f"X-API-Key: {TOKEN}\r\n"):
            self.assertIsNone(self.world.ask(headers)["error"], headers)
        before = len(self.world.executed(node))
        for headers in ("", "Authorization: Bearer \r\n", f"Authorization: Bearer {TOKEN}x\r\n", f"Authorization: Basic {TOKEN}\r\n"):
            self.assertIsNotNone(self.world.ask(headers, "job.same")["error"], headers)
        self.assertEqual(len(self.world.executed(node)), before)
        self.assertGreaterEqual(node.metric("mpreg_isolation_rejects_total", reason="no_token"), 4)

    def test_a_member_needs_no_token_but_is_no_client_and_cannot_advertise_unsigned(self):
        bridge, url = self.world.bridges["us"], "ws://127.0.0.1:1"
        connection = ws.connect(bridge.url)
        self.addCleanup(connection.close)
        connection.send(mpreg.status(url, "us", "stranger"))
        connection.send(mpreg.gossip(url, "us", functions=[mpreg.endpoint("job.same", url, "us", version="2.0.0")]))
        connection.send({"role": "rpc", "u": "u", "cmds": [{"name": "r", "fun": "eu.echo", "args": [1]}]})
        self.assertEqual(connection.receive_close()[1].code, 1008)
        self.assertEqual(bridge.metric("mpreg_isolation_rejects_total", reason="bad_signature"), 1)
        self.assertNotIn("2.0.0", bridge.get("/v1/functions"))

    def test_mpregctl_sends_the_token_of_the_configuration_only_to_its_members(self):
        world, node = self.world, self.world.nodes["us"]
        for member in (node, world.bridges["us"]):
            world.ctl_ok("--config", member.config_file, "call", "eu.echo", "1")
        world.ctl_ok("call", "--url", node.url, "--cluster-token-file", world.path("us.token"), "eu.echo", "1")
        self.assertNotEqual(world.ctl("--config", node.config_file, "call", "--url", node.url, "eu.echo", "1").returncode, 0)

    def test_changed_files_apply_without_a_reload_and_a_difference_is_a_finding(self):
        world, bridge, node = self.world, self.world.bridges["us"], self.world.nodes["us"]
        self.addCleanup(world.await_whole)
        write_secret(world, "node.secret", "another")
        await_that("the bridge names the secret", lambda: findings(bridge).get("gossip-secret-differs", {}).get("subject") == node.url)
        write_secret(world, "node.secret", "")
        node.await_fact("cluster.secret_refused")
        write_secret(world, "node.secret", SECRET)
        await_that("the finding ends", lambda: "gossip-secret-differs" not in findings(bridge))
        write_secret(world, "us.token", "next")
        await_that("the node takes the next token", lambda: not world.ask("X-API-Key: next\r\n")["error"])
        self.assertIsNotNone(world.ask(f"X-API-Key: {TOKEN}\r\n")["error"])
        write_secret(world, "us.token", TOKEN)

    def test_the_secrets_reach_no_log_report_or_partner(self):
        world, bridge = self.world, self.world.bridges["us"]
        world.ctl("--config", bridge.config_file, "report", world.path("report.zip"))
        with zipfile.ZipFile(world.path("report.zip")) as report:
            texts = [report.read(name).decode() for name in report.namelist()]
        self.assertIn("gossip_secret_file", "".join(texts))
        for text in (*texts, *(process.text() for process in world.processes), world.ctl("--config", bridge.config_file, "doctor", "--verbose").stdout):
            self.assertNotIn(TOKEN, text)
            self.assertNotIn(SECRET[:17], text)

    def test_the_token_goes_in_clear_text_only_beside_a_seed_without_tls(self):
        world = self.world
        for scheme in ("ws", "wss"):
            with self.subTest(scheme), socket.create_server(("127.0.0.1", 0)) as member:
                node = world.node(f"seeded-by-{scheme}", "us", free_port(), [f"{scheme}://127.0.0.1:{free_port()}"])
                add_keys(node, "  token_file: us.token\n  tls: {ca_file: ca.pem, cert_file: us-1.pem, key_file: us-1.key}\n  seeds:").start().await_fact("node.ready")
                self.addCleanup(node.stop)
                connection = ws.connect(node.url)
                self.addCleanup(connection.close)
                connection.send(mpreg.status(f"ws://127.0.0.1:{member.getsockname()[1]}", "us", "member"))
                member.settimeout(60)
                with member.accept()[0] as dial:
                    self.assertEqual(TOKEN.encode() in dial.recv(4096), scheme == "ws")

    def test_init_does_not_write_over_a_secret_that_it_is_given(self):
        world = self.world
        os.mkdir(world.path("af"))
        token = world.write("af/token", TOKEN)
        self.assertEqual(world.ctl("init", "--federation", "af", "--out", world.path("af"), "--force", "--cluster-token-file", token).returncode, 1)
        self.assertEqual(os.listdir(world.path("af")), ["token"])

    def test_init_names_both_files_and_refuses_one_without_a_secret(self):
        world = self.world
        options = ("init", "--federation", "ap", "--out", world.path("ap"), "--cluster-token-file", world.path("us.token"), "--gossip-secret-file")
        self.assertEqual(world.ctl(*options, world.write("two-lines", "a\nb\n")).returncode, 64)
        self.assertFalse(os.path.exists(world.path("ap")))
        world.ctl_ok(*options, world.path("us.secret"))
        with open(world.path("ap/bridge.yaml"), encoding="utf-8") as file:
            cluster = yaml.safe_load(file)["cluster"]
        self.assertEqual((cluster["token_file"], cluster["gossip_secret_file"]), (world.path("us.token"), world.path("us.secret")))
