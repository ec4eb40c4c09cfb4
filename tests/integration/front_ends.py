# SPDX-License-Identifier: Apache-2.0
"""front_ends.py - nginx, HAProxy and Traefik with the recipes of docs/tasks/network.md, before the bridges of `us`."""
import os
import re
import shutil
import socket
import subprocess
from pathlib import Path

import task_pages
from authority import Authority
from load import Load
from peering import PeerCase
from world import ROOT, await_that, free_port

PAGE, HEADING = "tasks/network.md", "HTTPS front ends"
SECTION = task_pages.sections(PAGE)[HEADING]


class FrontEndCase(PeerCase):
    """The front end listens on self.front_port. Its paths /us-1 and /us-2 lead to self.port and self.second_port."""

    def setUp(self):
        super().setUp()
        self.front_port, self.second_port = free_port(), free_port()
        Authority(self.world, "gateway-ca").issue("gateway", names="DNS:localhost")
        self.world.write("gateway-with-key.pem", self.read("gateway.pem") + self.read("gateway.key"))

    def read(self, name):
        return Path(self.world.path(name)).read_text()

    def url(self, path="us-1", port=None):
        return f"wss://localhost:{port or self.front_port}/{path}"

    def recipe(self, title, changes=()):
        text = re.search(rf"(?ms)^### {title}\n.*?^```\w+\n(.*?)^```", SECTION)[1]
        text = re.sub(r" :?443 ", f" 127.0.0.1:{self.front_port} ", text.replace("eu-", "us-"))
        for old, new in (("10.0.0.1:9443", f"127.0.0.1:{self.port}"), ("10.0.0.2:9443", f"127.0.0.1:{self.second_port}"),
                         ("/etc/gateway", self.world.folder), *changes):
            self.assertIn(old, text)
            text = text.replace(old, new)
        return text.replace("gateway.example", "localhost")

    def serve(self, name, *arguments, port=None):
        path = shutil.which(name, path=os.pathsep.join((os.path.join(ROOT, "build", "tools"), os.environ["PATH"], "/usr/sbin")))
        if path is None and name == "traefik" and not shutil.which("micromamba") and os.environ.get("CI") != "true":
            self.skipTest("script/bootstrap needs micromamba to install Traefik")
        self.assertIsNotNone(path, f"{name} is missing: script/bootstrap --with-all-tests")
        server = subprocess.Popen([path, *arguments], stdout=subprocess.DEVNULL)
        self.addCleanup(server.wait)
        self.addCleanup(server.kill)
        await_that(f"{name} listens", lambda: socket.create_connection(("127.0.0.1", port or self.front_port)).close() is None)
        return server

    def nginx(self, *changes, locations=""):
        server = self.recipe("nginx", (*changes, ("location = /us-1", f"{locations} location = /us-1")))
        folders = "".join(f"{kind}_temp_path nginx-temp;" for kind in ("client_body", "proxy", "fastcgi", "uwsgi", "scgi"))
        config = f"daemon off; master_process off; pid nginx.pid; error_log stderr emerg; events {{}} http {{ access_log off; {folders} {server} }}"
        return self.serve("nginx", "-p", self.world.folder, "-e", "stderr", "-c", self.world.write("nginx.conf", config))

    def haproxy(self, *changes, title="HAProxy"):
        return self.serve("haproxy", "-q", "-db", "-f", self.world.write("haproxy.conf", "global\n maxconn 50\n" + self.recipe(title, changes)))

    def traefik(self):
        return self.serve("traefik", f"--entryPoints.websecure.address=127.0.0.1:{self.front_port}", "--global.checkNewVersion=false",
                          "--global.sendAnonymousUsage=false", f"--providers.file.filename={self.world.write('routes.yaml', self.recipe('Traefik'))}")

    def listener(self, **more):
        return self.hub(self.link("eu", wss_accept=True), self.link("ap"), **more)

    def second_listener(self, **more):
        self.ca["us"].issue("us-2")
        return self.bridge("us-2", [self.link("eu", wss_accept=True)], link_listen=f"127.0.0.1:{self.second_port}", **more)

    def dialer(self, name="eu-1", **keys):
        return self.partner(name, **{"connect": self.url(), "wss_ca_file": "gateway-ca.pem", **keys})

    def sides(self):
        """us and eu, with nodes and without links. The host of eu trusts the front end."""
        us = self.side("us", serves=True, link_listen=f"127.0.0.1:{self.port}", forwarded_for_from="127.0.0.1")
        eu = self.side("eu", serves=True, starts=False)
        eu.start(env=os.environ | {"SSL_CERT_FILE": self.world.path("gateway-ca.pem")}).await_fact("bridge.ready")
        return us, eu

    def pair_under_load(self, us, eu, *options):
        """The calls are larger than a frame, also when compressed."""
        self.pair(us, eu, [*options, "--export", "text.*"], ["--import", "text.*", "--prefix", "us."])
        eu.node.await_knows("us.text.upper")
        load = Load(eu.node, "us.text.upper", str.upper, clients=1, padding=os.urandom(30000).hex())
        self.addCleanup(load.stop)
        load.await_more(8)
        return load

    def assert_no_call_failed(self, load):
        load.await_more(8)
        load.stop()
        self.assertEqual((load.unanswered(), [answer for _, answer in load.failed]), (0, []))

    def check_recipe(self, start, *changes):
        """Each sibling is reached at its path, and the sessions outlive the front end."""
        bridges = self.listener(), self.second_listener()
        front_end = start(*changes)
        eu = self.dialer(connect=[self.url("us-1"), self.url("us-2")], max_bridges=2)
        self.await_bridges(eu, "us-1", "us-2")
        self.assertEqual([bridge.facts("link.rejected") for bridge in bridges], [[], []])
        for bridge in bridges:
            bridge.await_link("eu")
        front_end.kill()
        front_end.wait()
        start(*changes)
        for bridge in bridges:
            bridge.await_fact("link.resumed")
        self.assertEqual(eu.link("us")["connect"], [self.url("us-1"), self.url("us-2")])
        self.assertTrue(bridges[0].link("eu")["wss_accept"])

    def await_bridges(self, dialer, *names):
        await_that(f"{names} are connected", lambda: sorted(
            one["far_bridge"] for one in dialer.get_json("/v1/links")["links"] if one["state"] == "up") == list(names))
