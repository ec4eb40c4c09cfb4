# SPDX-License-Identifier: Apache-2.0
"""peering.py - federations that get their partners through mpregctl peer."""
import json

from partners import PartnersCase
from world import free_port


class PeerCase(PartnersCase):
    def side(self, name, starts=True, serves=False, **settings):
        more = {"peers_dir": f"{name}-peers", "link_listen": f"127.0.0.1:{free_port()}", **settings}
        node = self.world.node(f"{name}-node", name, free_port(), [], [("text.upper", ""), ("vault.open", "")])
        if serves:
            node.start().await_fact("node.ready")
            more["cluster"] = {"cluster_id": name, "listen": f"ws://127.0.0.1:{free_port()}", "seeds": node.url}
        bridge = self.bridge(f"{name}-1", None, starts=starts, **more)
        bridge.node, bridge.federation = node, name
        return bridge

    def peer(self, bridge, *arguments, code=0):
        done = self.world.ctl("-o", "json", "peer", *arguments, "--config", bridge.config_file)
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        return json.loads(done.stdout)

    def send(self, bridge, *arguments, code=0):
        """A command that writes a file for the far side."""
        return self.peer(bridge, *arguments, "--authority", self.world.path(f"{bridge.federation}-ca.pem"),
                         "--out", self.world.path(f"{bridge.federation}.card"), code=code)

    def pair(self, host, guest, of_host=(), of_guest=()):
        invitation = self.send(host, "invite", guest.federation, *of_host)
        reply = self.send(guest, "accept", invitation["file"], "--code", invitation["code"], *of_guest)
        done = self.peer(host, "accept", reply["file"], "--code", reply["code"].lower())
        self.assertEqual((done["code"], done["state"]), (reply["code"], "up"))

    def states(self, bridge):
        return {one["name"]: one["state"] for one in self.peer(bridge, "list")["peers"]}

    def edit(self, path, **changes):
        with open(path, encoding="utf-8") as file:
            return self.world.write("edited.card", json.dumps({**json.load(file), **changes}))
