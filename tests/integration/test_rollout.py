# SPDX-License-Identifier: Apache-2.0
"""/readyz/rollout: a refused certificate stops a rollout, and a partner that is down does not."""
import json
import urllib.error

from authority import Authority
from partners import PartnersCase
from world import await_that, free_port


def obstacles(bridge):
    try:
        return bridge.get_json("/readyz/rollout")["reasons"]
    except urllib.error.HTTPError as error:
        with error:
            return json.load(error)["reasons"]


class Rollout(PartnersCase):
    def setUp(self):
        super().setUp()
        stranger = Authority(self.world, "other-ca")
        stranger.issue("us-1", out="us-foreign")
        stranger.issue("eu-1", out="eu-foreign")

    def await_refused(self, bridge):
        await_that("the refusal stops the rollout", lambda: "certificate was refused" in "".join(obstacles(bridge)))

    def test_a_dialer_with_a_foreign_certificate_stops_it(self):
        self.hub(self.link("eu"))
        self.await_refused(self.partner("eu-1", "eu-foreign"))

    def test_a_listener_with_a_foreign_certificate_stops_it(self):
        hub = self.hub(self.link("eu"), certificate="us-foreign")
        self.partner("eu-1")
        self.await_refused(hub)

    def test_a_listener_with_another_identity_stops_it(self):
        hub = self.hub(self.link("eu"))
        self.partner("eu-1", identity="bridge.us.example")
        self.await_refused(hub)

    def test_a_listener_with_the_wrong_authority_for_its_partner_stops_it(self):
        hub = self.hub(self.link("eu", ca_file="ap-ca.pem"))
        self.partner("eu-1")
        self.await_refused(hub)

    def refuse_renewal(self, hub):
        """The hub takes a foreign certificate, and is refused more often than it would ask before it cuts a connection."""
        hub.await_link("eu")
        hub.config["tls"] = {"cert_file": "us-foreign.pem", "key_file": "us-foreign.key"}
        self.reload(hub)
        await_that("the partner has tried for a while", lambda: len(hub.facts("link.rejected")) > 15)

    def test_a_listener_keeps_its_link_while_its_new_certificate_is_refused(self):
        hub = self.hub(self.link("eu"), keepalive="500ms")
        self.partner("eu-1")
        self.refuse_renewal(hub)
        self.assertEqual(hub.facts("link.moving"), [])
        self.assert_undisturbed(hub, "eu")
        self.assertEqual(obstacles(hub), [])

    def test_a_listener_keeps_its_link_whichever_alert_refuses_it(self):
        hub = self.hub(self.link("eu"), keepalive="500ms")
        self.partner("eu-1")
        hub.await_link("eu")
        name, issuer = "subjectAltName=URI:spiffe://mpreg/federation/us/bridge/us-1", ["basicConstraints=critical,CA:TRUE", "keyUsage=keyCertSign"]
        self.ca["us"].sign("clients", [*issuer, "extendedKeyUsage=clientAuth"], -60, 3600)
        Authority(self.world, "clients", self.ca["us"]).issue("us-1", "us-43")
        self.ca["us"].sign("us-46", [name, "1.2.3.4=critical,ASN1:NULL"], -60, 3600)
        Authority(self.world, "impostor").sign("same-name", issuer, -60, 3600, "/CN=us-ca")
        Authority(self.world, "same-name").sign("us-51", [name, "authorityKeyIdentifier=none"], -60, 3600)
        for alert in (43, 46, 51):
            with self.subTest(alert):
                hub.config["tls"] = {"cert_file": f"us-{alert}.pem", "key_file": f"us-{alert}.key"}
                self.reload(hub)
                await_that("the partner has tried for a while", lambda alert=alert: len(hub.facts("link.rejected", reason=f"alert {alert}: it does not trust")) > 15)
                self.assertEqual(hub.facts("link.moving"), [])
                self.assert_undisturbed(hub, "eu")
                self.assertTrue(hub.get_json("/v1/certificates")["far_bridges"][0]["outdated"])

    def check_alert_about_the_refusal(self, bridge, link):
        def alerted():
            return [alert["subject"] for alert in bridge.get_json("/v1/alerts")["alerts"]
                    if alert["rule"] == "reconnect-failing" and alert["state"] != "resolved"]
        bridge.await_link(link)
        trusted, name = bridge.config["tls"], bridge.config["bridge"]["federation"]
        bridge.config["tls"] = {"cert_file": f"{name}-foreign.pem", "key_file": f"{name}-foreign.key"}
        self.reload(bridge)
        await_that("the alert begins", lambda: alerted() == [link])
        await_that("it has the reason", lambda: "the other end refused" in json.dumps(bridge.get_json("/v1/alerts")))
        self.assert_undisturbed(bridge, link)
        bridge.config["tls"] = trusted
        self.reload(bridge)
        await_that("the alert ends", lambda: not alerted())
        self.assert_undisturbed(bridge, link)

    def test_a_dialer_alerts_while_its_new_certificate_is_refused(self):
        self.hub(self.link("eu"))
        self.check_alert_about_the_refusal(self.partner("eu-1"), "us")

    def test_a_listener_alerts_while_its_new_certificate_is_refused(self):
        hub = self.hub(self.link("eu"))
        self.partner("eu-1")
        self.check_alert_about_the_refusal(hub, "eu")

    def test_a_partner_that_expires_meanwhile_loses_its_link(self):
        hub = self.hub(self.link("eu"), keepalive="500ms")
        self.ca["eu"].issue("eu-1", out="eu-short", end=10)
        self.partner("eu-1", "eu-short")
        self.refuse_renewal(hub)
        await_that("the connection is closed", lambda: hub.link("eu")["state"] != "up")

    def test_a_dead_address_does_not_hide_the_refusal(self):
        self.hub(self.link("eu"))
        bridge = self.partner("eu-1", "eu-foreign", connect=[f"127.0.0.1:{self.port}", f"127.0.0.1:{free_port()}"])
        self.await_refused(bridge)
        for _ in range(3):
            self.await_reason(bridge, "us", "TLS alert")
            self.await_reason(bridge, "us", "onnection refused")
            self.assertTrue(obstacles(bridge))

    def test_it_goes_on_when_the_link_is_up_or_disabled(self):
        hub = self.hub(self.link("eu"))
        bridge = self.partner("eu-1", "eu-foreign")
        self.await_refused(bridge)
        link = ("--admin", bridge.admin_url, "--token-file", self.world.path("token"), "link")
        self.world.ctl_ok(*link, "disable", "us")
        self.assertEqual(obstacles(bridge), [])
        self.world.ctl_ok(*link, "enable", "us")
        self.await_refused(bridge)
        hub.config["links"][0]["ca_file"] = "other-ca.pem"
        self.reload(hub)
        bridge.await_link("us")
        self.assertEqual(obstacles(bridge), [])

    def test_a_partner_that_is_down_does_not_stop_it_nor_a_stranger_that_dials(self):
        hub = self.hub(self.link("eu", connect=f"127.0.0.1:{free_port()}"))
        self.partner("ap-1")
        hub.await_fact("link.rejected")
        self.await_reason(hub, "eu", "onnection refused")
        self.assertEqual(obstacles(hub), [])
        self.assertFalse(hub.is_ready())
