# SPDX-License-Identifier: Apache-2.0
"""partners.py - a hub `us` and partners, each federation with its own authority: FEDERATION-ca.pem."""
import json
import unittest

from authority import Authority
from world import Bridge, World, await_that, free_port


class PartnersCase(unittest.TestCase):
    def setUp(self):
        self.world = World()
        self.addCleanup(self.world.close)
        self.world.write("token", "0123456789abcdef0123")
        self.port = free_port()
        self.ca = {name: Authority(self.world, f"{name}-ca") for name in ("us", "eu", "ap")}
        for name, authority in self.ca.items():
            authority.issue(f"{name}-1")

    def bridge(self, name, links, certificate=None, tls=(), starts=True, **more):
        ports = free_port(), free_port()
        files = certificate or name
        config = {"bridge": {"name": name, "federation": name[:2]},
                  "cluster": {"cluster_id": name[:2], "listen": f"ws://127.0.0.1:{ports[0]}"},
                  "tls": {"cert_file": f"{files}.pem", "key_file": f"{files}.key", **dict(tls)}, "links": links,
                  "retry": {"base": "50ms", "cap": "200ms"}, "log": {"format": "json"},
                  "admin": {"listen": f"127.0.0.1:{ports[1]}", "token_file": "token"}, **more}
        bridge = Bridge(self.world, f"{name}.{len(self.world.processes)}", "mpreg-bridge", json.dumps(config), ports)
        bridge.config = config
        self.world.processes.append(bridge)
        if starts:
            bridge.start().await_fact("bridge.ready")
        return bridge

    @staticmethod
    def link(name, **keys):
        """One that accepts, and trusts the authority of its federation. None leaves a key out."""
        keys = {"name": name, "federation": name[:2], "accept": True, "ca_file": f"{name[:2]}-ca.pem", **keys}
        return {key: value for key, value in keys.items() if value is not None}

    def hub(self, *links, **more):
        return self.bridge("us-1", list(links), link_listen=f"127.0.0.1:{self.port}", **more)

    def partner(self, name, certificate=None, starts=True, **keys):
        """It dials the hub."""
        link = self.link("us", **{"accept": None, "connect": f"127.0.0.1:{self.port}", **keys})
        return self.bridge(name, [link], certificate, starts=starts)

    def reload(self, bridge, code=0):
        """With what is in bridge.config now; what mpregctl says."""
        self.world.write(f"{bridge.name}.yaml", json.dumps(bridge.config))
        done = self.world.ctl("--admin", bridge.admin_url, "--token-file", self.world.path("token"), "reload", "-o", "json")
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        return done.stdout + done.stderr

    def await_reason(self, bridge, link, words):
        await_that(f"{bridge.name} tells of {words!r}", lambda: words in (bridge.link(link)["session"]["last_reason"] or ""))

    def assert_undisturbed(self, bridge, link):
        seen = bridge.link(link)
        self.assertEqual((seen["state"], seen["session"]["count"], seen["session"]["flaps"]), ("up", 1, 0))
