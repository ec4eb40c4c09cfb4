# SPDX-License-Identifier: Apache-2.0
"""mpregctl finds its bridge, token and node in bridge.yaml."""
import json
import os
import socket
import subprocess
import unittest

from partners import PartnersCase
from world import PATIENCE_SECONDS, await_that, free_port, program


class FindsBridge(PartnersCase):
    def setUp(self):
        super().setUp()
        self.us = self.hub(self.link("eu"))
        self.configure()

    def configure(self, **keys):
        self.world.write("bridge.yaml", json.dumps({**self.us.config, **keys}))

    def ctl(self, *arguments, code=0, cwd=None, **environment):
        done = subprocess.run([program("mpregctl"), *arguments], cwd=cwd or self.world.folder, env={**os.environ, **environment},
                              capture_output=True, text=True, timeout=PATIENCE_SECONDS, check=False)
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        return done.stdout + done.stderr

    def test_verbs_need_no_options(self):
        for verb in ("status", "links", "reload", "link disable eu", "link enable eu", "policy versions", "cert show"):
            self.ctl(*verb.split())
        self.assertIn("eu", self.ctl("complete", "links"))

    def test_config_names_the_bridge_for_every_verb(self):
        named = ("--config", self.us.config_file)
        self.ctl("reload", *named, cwd="/", MPREG_ADMIN=f"127.0.0.1:{free_port()}")
        self.assertIn("eu", self.ctl(*named, "peer", "list", cwd="/"))
        self.assertIn(f"{self.us.config_file} and its policies", self.world.ctl("doctor", "--verbose", *named).stdout)
        self.assertIn("missing.yaml cannot be used", self.ctl("status", "--config", "missing.yaml", code=1))

    def test_a_found_token_goes_to_no_other_address(self):
        other = self.partner("eu-1")  # it accepts the same token
        self.assertIn("401", self.ctl("reload", "--admin", other.admin_url, code=1))
        self.assertIn("401", self.ctl("reload", MPREG_ADMIN=other.admin_url, code=1))
        self.assertIn("eu-1", self.ctl("status", MPREG_ADMIN=other.admin_url))
        self.ctl("reload", "--admin", self.us.admin_url)
        self.ctl("reload", MPREG_ADMIN=self.us.admin_url.removeprefix("http://"))

    def test_a_given_token_wins(self):
        wrong = self.world.write("wrong", "x" * 20)
        self.assertIn("401", self.ctl("reload", "--token-file", wrong, code=1))
        self.assertIn("401", self.ctl("reload", MPREG_TOKEN_FILE=wrong, code=1))
        self.assertIn("401", self.ctl("reload", MPREG_TOKEN="x" * 20, code=1))

    def test_a_wrong_token_is_named_and_a_replaced_one_is_used(self):
        os.chmod(self.world.write("other", "n" * 20), 0o600)
        said = self.ctl("reload", "--token-file", self.world.path("other"), code=1)
        self.assertRegex(said, r"the token of --token-file '\S*other' is another one; a bridge or node follows its token file")
        self.assertNotIn("give it with", said)
        self.world.write("token", "n" * 20)
        await_that("the new token is accepted", lambda: self.world.ctl("reload", "--config", self.us.config_file).returncode == 0)

    def test_an_unknown_name_points_to_the_verb_that_lists_them(self):
        self.assertIn("no link 'euu'; the links are: eu", self.ctl("explain", "f", "--export", "euu", code=1))
        self.assertIn("see mpregctl policy versions", self.ctl("policy", "rollback", "99", code=1))

    def test_doctor_names_a_dead_seed_once(self):
        seed = f"ws://127.0.0.1:{free_port()}"
        bridge = self.bridge("eu-1", [], cluster={"cluster_id": "eu", "listen": f"ws://127.0.0.1:{free_port()}", "seeds": seed})
        await_that("the bridge misses the seed", lambda: bridge.get_json("/v1/status")["cluster"]["missing_seeds"])
        checks = json.loads(self.world.ctl("doctor", "-o", "json", bridge.config_file).stdout)["checks"]
        text, = (check["text"] for check in checks if check["group"] == "ports" and seed in check["text"])
        self.assertRegex(text, f"^this bridge has not joined the seed {seed}: [^/]+$")

    def test_errors_matter_only_if_they_hide_the_address(self):
        self.configure(keepalive="soon", policies=["missing.yaml"])
        self.ctl("link", "disable", "eu")
        self.configure(admin={**self.us.config["admin"], "token_file": "missing"})
        self.ctl("status")
        self.configure(admin={"listen": "nowhere"})
        self.assertIn("bridge.yaml cannot be used", self.ctl("status", code=1))
        self.configure(admin=None)
        self.assertIn("has no admin.listen", self.ctl("status", code=1))
        self.world.write("bridge.yaml", "{")
        self.assertIn("bridge.yaml cannot be used", self.ctl("status", code=1))
        self.ctl("status", "--admin", self.us.admin_url)

    def test_call_asks_the_first_seed_that_accepts_a_connection(self):
        node = self.world.node("node", "us", free_port(), [], [("text.upper", "")])
        node.start().await_fact("node.ready")
        node.await_knows("text.upper")
        silent = socket.create_server(("127.0.0.1", free_port()))
        self.addCleanup(silent.close)
        dead = [f"ws://127.0.0.1:{free_port()}" for _ in range(2)]
        self.configure(cluster={**self.us.config["cluster"], "seeds": dead})
        self.assertRegex(self.ctl("call", "text.upper", "a", code=1), f"cannot reach {dead[0]}: .*; {dead[1]}: ")
        self.configure(cluster={**self.us.config["cluster"], "seeds": [dead[0], f"ws://127.0.0.1:{silent.getsockname()[1]}", node.url]})
        self.assertEqual(self.ctl("call", "text.upper", "a"), '"A"\n')
        self.ctl("publish", "news.today", "1")
        self.assertIn("cannot reach", self.ctl("call", "text.upper", "a", MPREG_URL=f"ws://127.0.0.1:{free_port()}", code=1))

    @unittest.skipUnless(os.geteuid() == 0, "only root can give a file away")
    def test_another_users_file_must_be_named(self):
        os.chown(self.world.path("bridge.yaml"), 54321, 54321)
        self.assertIn("belongs to another user", self.ctl("status", code=1))
        self.assertIn("belongs to another user", self.ctl("cert", "renew", code=1))
        for verb in (["doctor"], ["peer", "list"], ["peer", "remove", "eu"]):
            self.assertIn("belongs to another user", self.ctl(*verb, code=1))
        self.ctl("peer", "list", "--config", "bridge.yaml")
        self.ctl("--config", "bridge.yaml", "peer", "list")
        self.ctl("peer", "list", SUDO_UID="54321")
        self.ctl("status", "--config", "bridge.yaml")
        self.ctl("status", SUDO_UID="54321")
