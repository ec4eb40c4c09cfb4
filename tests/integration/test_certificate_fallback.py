# SPDX-License-Identifier: Apache-2.0
"""A link whose own certificate is missing presents that of `tls`, and follows its renewals."""
import pathlib
import signal
import unittest

from authority import DAY, Authority
from world import World, await_that, free_port

LINK = "{name: us, federation: us, accept: true"
OWN_FILES = ", cert_file: absent.pem, key_file: absent.key"


class Fallback(unittest.TestCase):
    def link(self, more):
        world = self.world = World()
        self.addCleanup(world.close)
        self.root = Authority(world, "ca")
        for name in ("us-1", "eu-1"):
            self.root.issue(name)
        port = free_port()
        self.eu = world.bridge("eu-1", "eu", free_port(), [], link_port=port, links=[f"{LINK}{more}}}"])
        self.us = world.bridge("us-1", "us", free_port(), [], [f'{{name: eu, federation: eu, connect: ["127.0.0.1:{port}"]}}'],
                               more="retry: {base: 100ms, cap: 200ms}\n")
        self.eu.start().await_fact("bridge.ready")
        self.us.start().await_link("eu")

    def assert_follows_renewals(self):
        for days in (77, 88):
            self.root.replace("eu-1.pem", self.root.run("-in", "eu-1.csr", "-days", str(days)))
            self.await_seen(days)

    def await_seen(self, days):
        await_that(f"the partner sees the certificate of {days} days",
                   lambda: round(self.us.metric("mpreg_chain_lifetime_seconds", link="eu", side="peer", kind="certificate") / DAY) == days)

    def test_after_a_start(self):
        self.link(OWN_FILES)
        self.assert_follows_renewals()

    def test_after_a_reload(self):
        self.link("")
        self.world.write("eu-1.yaml", pathlib.Path(self.eu.config_file).read_text(encoding="utf-8").replace(LINK, LINK + OWN_FILES))
        self.eu.popen.send_signal(signal.SIGHUP)
        self.eu.await_fact("certificate.refused", reason="absent")
        self.assert_follows_renewals()
        # The link stays with the issuer that its partner knows.
        self.root.replace("eu-1.pem", Authority(self.world, "other").run("-in", "eu-1.csr", "-days", "99"))
        self.eu.await_fact("certificate.renewed", days_left="^9[89]$")
        self.us.stop()
        self.us.start().await_link("eu")
        self.await_seen(88)
        self.root.replace("eu-1.pem", self.root.run("-in", "eu-1.csr", "-days", "55"))
        self.await_seen(55)
        # Its own files take over when they arrive.
        self.root.issue("eu-1", "absent", end=66 * DAY)
        self.await_seen(66)
