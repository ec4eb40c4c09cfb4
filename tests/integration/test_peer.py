# SPDX-License-Identifier: Apache-2.0
"""mpregctl peer: partners come and go, and a partner's file is only text."""
import glob
import json
import os
import subprocess

from load import Load
from peering import PeerCase
from world import await_that, program


class Peers(PeerCase):
    def test_an_address_that_the_listener_cannot_serve_gets_a_warning(self):
        us = self.side("us", starts=False)
        for name, address, warns in (("eu", "[::1]:9443", True), ("ap", "192.0.2.1:9443", True), ("sa", "127.0.0.1:9443", False)):
            done = self.world.ctl("peer", "invite", name, "--address", address, "--config", us.config_file,
                                  "--authority", self.world.path("us-ca.pem"), "--out", self.world.path(f"{name}.card"))
            self.assertEqual((done.returncode, f"nothing answers at {address}" in done.stderr), (0, warns), done.stderr)

    def test_a_further_partner_comes_and_goes_without_a_failed_call(self):
        self.ca["ap"].issue("ap-1", names="DNS:bridge.ap.example")
        us, eu, ap = self.side("us", serves=True), self.side("eu", serves=True), self.side("ap")
        self.pair(us, eu, ["--export", "text.*"], ["--import", "**", "--prefix", "us."])
        eu.node.await_knows("us.text.upper")
        load = Load(eu.node, "us.text.upper", str.upper)
        self.addCleanup(load.stop)
        load.await_more(1)
        self.pair(us, ap, ["--dial"], ["--import", "**"])
        self.assertEqual(self.states(us), {"eu": "up", "ap": "up"})
        exported = json.loads(self.world.ctl_ok("--admin", us.admin_url, "-o", "json", "functions", "--side", "exported"))
        self.assertEqual([(one["link"], one["name"]) for one in exported["functions"]], [("eu", "text.upper")])
        self.peer(us, "remove", "ap")
        await_that("ap is cut off", lambda: ap.link("us")["state"] != "up")
        load.await_more(3)
        load.stop()
        self.assertEqual((load.unanswered(), load.failed, self.states(us)), (0, [], {"eu": "up"}))
        self.assert_undisturbed(us, "eu")

    def test_names_in_a_partners_file_stay_text(self):
        us, eu = self.side("us", starts=False), self.side("eu", starts=False)
        good = self.send(us, "invite", "eu")["file"]
        with open(self.world.path("us-1.pem"), encoding="ascii") as leaf:
            changes = [{"authority": leaf.read()}, {"to": "ap"}, {"format": "mpreg-peer/2"}, {"identity": "a:${HOME}"},
                       {"addresses": ["a:1\naccept: true"]}, {"addresses": [{}]}, {"addresses": ["a:1"] * 9},
                       *({"from": name} for name in ("../us", "..", "a: b", "${HOME}", "a\0b", "", "eu", ["us"]))]
        for change in changes:
            with self.subTest(change):
                self.send(eu, "accept", self.edit(good, **change), code=1)
                self.assertFalse(os.path.exists(self.world.path("eu-peers")))
        self.send(eu, "accept", self.edit(good, **{"from": "null", "identity": "a:'$HOME#,[b]"}), code=2)
        check = [program("mpreg-bridge"), "--check", "--config"]
        whole = subprocess.run([*check, eu.config_file], capture_output=True, text=True, check=True).stdout
        self.assertRegex(whole, r"""name: .null.,.*accept: false,.*identity: .a:'+\$\$HOME#,\[b\]""")
        again = subprocess.run([*check, self.world.write("whole.yaml", whole)], capture_output=True, text=True, check=True).stdout
        self.assertEqual(again, whole)

    def test_a_file_that_was_changed_on_its_way_is_refused(self):
        us, eu, forged = self.side("us", starts=False), self.side("eu", starts=False), {"authority": self.ca["ap"].text()}
        invitation = self.send(us, "invite", "eu")
        self.send(eu, "accept", self.edit(invitation["file"], **forged), "--code", invitation["code"], code=1)
        reply = self.send(eu, "accept", self.edit(invitation["file"], **forged), code=2)
        self.assertIn("changed on its way", self.peer(us, "accept", reply["file"], code=1)["error"])
        self.assertIn("partner already", self.send(eu, "accept", invitation["file"], code=1)["error"])
        self.peer(eu, "remove", "us", code=2)
        reply = self.send(eu, "accept", invitation["file"], code=2)
        self.peer(us, "accept", self.edit(reply["file"], **forged), "--code", reply["code"], code=1)
        self.assertEqual(self.states(us), {"eu": "invited"})
        self.peer(us, "remove", "eu")
        self.peer(us, "accept", reply["file"], code=1)

    def test_a_refused_reload_leaves_the_links_as_they_were(self):
        us, eu = self.side("us"), self.side("eu")
        self.pair(us, eu)
        reply = self.send(self.side("ap", starts=False), "accept", self.send(us, "invite", "ap")["file"], "--files-only")
        us.config["admin"]["require_token"] = True
        self.reload(us)
        os.rename(self.world.path("us-peers"), self.world.path("away"))
        self.assertIn("peers_dir is missing", self.reload(us, 1))
        os.rename(self.world.path("away"), self.world.path("us-peers"))
        self.world.write("us-1.key", "damaged")
        self.assertIn("refuses to reload", self.peer(us, "accept", reply["file"], code=1)["error"])
        self.peer(us, "remove", "eu", "--token-file", self.world.write("wrong", "x" * 20), code=1)
        self.assertEqual(glob.glob("*.yaml", root_dir=self.world.path("us-peers")), ["eu.yaml"])
