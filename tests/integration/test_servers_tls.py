# SPDX-License-Identifier: Apache-2.0
"""A bridge beside a real MPREG 0.3 server that has tls_cert_file, with the settings that the manual gives. Needs REFERENCE_0_3."""
import json
import pathlib
import ssl
import unittest

import dialects
import mpreg
import pubsub
from dialect_world import START_SECONDS, Partners, accept, configure, start
from world import await_that

TOPICS = {"topics": {direction: {"rules": [{"id": "all", "action": "accept"}]} for direction in ("export", "import")}}
FUNCTIONS = {direction: {"rules": [{"id": "all", **accept("**")}]} for direction in ("export", "import")}


class SecureServer:
    """A server as a client with a certificate reaches it. Its id stays ws://."""

    def __init__(self, world, server):
        self.url, self.version = server.url.replace("ws:", "wss:"), server.version
        self.tls = ssl.create_default_context(cafile=world.path("ca.pem"))
        self.tls.load_cert_chain(world.path("member.pem"), world.path("member.key"))

    def call(self, function, *args):
        with mpreg.Client(self.url, self.tls) as client:
            return client.call(dialects.built_in(function, self.version), *args)


@unittest.skipUnless(dialects.VERSION == "0.3" and dialects.checkout(), "needs real servers of MPREG 0.3")
class TlsTest(unittest.TestCase):
    """The server of shop speaks TLS and demands a client certificate."""

    def begin(self, scheme, more_tls="", trusts_bridge=False):
        """scheme: of the bridge's cluster port. more_tls: further keys of cluster.tls. trusts_bridge: the server gets SSL_CERT_FILE."""
        self.world = world = Partners({"sup": ("0.3", ["stock.get"]), "shop": ("0.3", ["orders.get"])}, [], [], starts=False)
        self.addCleanup(world.close)
        world.ctl_ok("cert", "issue", "--ca", world.folder, "--name", "member", "--ip", "127.0.0.1", "--out", world.path("member"))
        for own, far in ("sup", "shop"), ("shop", "sup"):
            world.write(f"{own}.policy", json.dumps({"policy": own, "links": far, **FUNCTIONS, **TOPICS}))
        configure(world.shop, settings={"tls_cert_file": world.path("member.pem"), "tls_key_file": world.path("member.key"), "tls_ca_file": world.path("ca.pem")})
        world.shop.wrapper = ["env", f"SSL_CERT_FILE={world.path('ca.pem')}"] if trusts_bridge else []
        self.shop, self.bridge = SecureServer(world, world.shop), world.bridges["shop"]
        url, path = self.bridge.url.replace("ws:", f"{scheme}:"), pathlib.Path(self.bridge.config_file)
        tls = f"\n  tls: {{cert_file: member.pem, key_file: member.key, ca_file: ca.pem{more_tls}}}"
        path.write_text(path.read_text(encoding="utf-8").replace(world.shop.url, self.shop.url).replace(self.bridge.url, url + tls), encoding="utf-8")
        self.bridge.url = url
        world.shop.start()
        start(world.sup)
        await_that("the server listens", lambda: self.shop.call("rpc_list", {}), START_SECONDS)
        for bridge in world.bridges.values():
            bridge.start()
        self.bridge.await_link("sup")
        world.sup.await_offers(world.bridges["sup"], "orders.get")

    def assert_all_crosses(self):
        await_that("the server lists the import", lambda: self.shop.call("rpc_list", {"function_name": "stock.get"})["items"])
        self.assertEqual([self.shop.call("stock.get"), self.world.sup.call("orders.get")], ["sup", "shop"])
        for topic, source, target in ("news.in", self.world.sup, self.shop), ("news.out", self.shop, self.world.sup):
            with pubsub.Subscriber(target, topic) as subscriber:
                pubsub.await_subscription(source, "#")
                await_that(f"{topic} crosses", lambda topic=topic, source=source: pubsub.publish(source, topic, 1) and subscriber.payloads())
        self.assertIn("nothing is wrong", self.world.ctl("--config", self.bridge.config_file, "doctor").stdout)

    def await_refusal(self):
        await_that("the finding", lambda: "server-cannot-dial" in [one["id"] for one in self.bridge.get_json("/v1/findings?fresh=1")["findings"]], 60)

    def test_all_crosses_with_a_plain_cluster_port(self):
        self.begin("ws")
        self.assert_all_crosses()

    def test_all_crosses_with_tls_in_both_directions(self):
        self.begin("wss", ", require_client_cert: false", trusts_bridge=True)
        self.assert_all_crosses()

    def test_a_server_has_no_certificate_to_dial_with(self):
        self.begin("wss", trusts_bridge=True)
        self.await_refusal()

    def test_a_server_dials_without_its_tls_ca_file(self):
        self.begin("wss", ", require_client_cert: false")
        self.await_refusal()
