# SPDX-License-Identifier: Apache-2.0
"""/readyz/rollout: a refused certificate stops a rollout, and a partner that is down does not."""
import json
import urllib.error

from authority import Authority
from partners import PartnersCase
from world import await_that, free_port

NAME = "subjectAltName=URI:spiffe://mpreg/federation/us/bridge/us-1"
ISSUER = ["basicConstraints=critical,CA:TRUE", "keyUsage=keyCertSign"]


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
        self.use(hub, "us-foreign")
        await_that("the partner has tried for a while", lambda: len(hub.facts("link.rejected")) > 15)

    def test_a_listener_keeps_its_link_while_its_new_certificate_is_refused(self):
        hub = self.hub(self.link("eu"), keepalive="500ms")
        self.partner("eu-1")
        self.refuse_renewal(hub)
        self.assertEqual(hub.facts("link.moving"), [])
        self.assert_undisturbed(hub, "eu")
        self.assertEqual(obstacles(hub), [])

    def check_link_stays(self, reason, partner_certificate=None):
        """The hub renews to us-new, and the partner's further handshakes fail."""
        hub = self.hub(self.link("eu"), keepalive="500ms")
        partner = self.partner("eu-1")
        hub.await_link("eu")
        for bridge, name in ((partner, partner_certificate), (hub, "us-new")):
            if name:
                self.use(bridge, name)
        before = len(hub.facts("link.rejected", reason=reason))
        await_that("the partner has tried for a while", lambda: len(hub.facts("link.rejected", reason=reason)) > before + 15)
        self.assertEqual(hub.facts("link.moving"), [])
        self.assert_undisturbed(hub, "eu")
        self.assertTrue(hub.get_json("/v1/certificates")["far_bridges"][0]["outdated"])

    def test_a_listener_keeps_its_link_while_its_new_issuer_is_only_for_clients(self):
        self.ca["us"].sign("clients", [*ISSUER, "extendedKeyUsage=clientAuth"], -60, 3600)
        Authority(self.world, "clients", self.ca["us"]).issue("us-1", "us-new")
        self.check_link_stays("alert 43: it does not trust")

    def test_a_listener_keeps_its_link_while_its_new_certificate_has_an_unknown_extension(self):
        self.ca["us"].sign("us-new", [NAME, "1.2.3.4=critical,ASN1:NULL"], -60, 3600)
        hub = self.hub(self.link("eu"))
        self.partner("eu-1")
        hub.await_link("eu")
        hub.config["tls"] = {"cert_file": "us-new.pem", "key_file": "us-new.key"}
        self.reload(hub, 1)
        self.assert_undisturbed(hub, "eu")

    def test_a_listener_keeps_its_link_while_its_new_certificate_has_a_wrong_signature(self):
        Authority(self.world, "impostor").sign("same-name", ISSUER, -60, 3600, "/CN=us-ca")
        Authority(self.world, "same-name").sign("us-new", [NAME, "authorityKeyIdentifier=none"], -60, 3600)
        self.check_link_stays("alert 51: it does not trust")

    def test_a_renewed_listener_keeps_its_link_while_it_refuses_the_partners_new_certificate(self):
        self.ca["us"].issue("us-1", "us-new")
        self.check_link_stays("certificate verify failed", "eu-foreign")

    def test_a_renewed_listener_keeps_its_link_while_it_refuses_the_partners_new_name(self):
        self.ca["us"].issue("us-1", "us-new")
        self.ca["eu"].issue("eu-1", "eu-renamed", "DNS:bridge.eu.example")
        self.check_link_stays("names no federation", "eu-renamed")

    def slow_partner(self, certificate=None):
        """It dials the hub, and waits far longer after a failure than the hub asks before it cuts a connection."""
        return self.bridge("eu-1", [self.link("us", accept=None, connect=f"127.0.0.1:{self.port}")], certificate,
                           retry={"base": "5m", "cap": "5m"})

    def use(self, bridge, certificate):
        bridge.config["tls"] = {"cert_file": f"{certificate}.pem", "key_file": f"{certificate}.key"}
        self.reload(bridge)

    def test_a_listener_that_renews_between_two_refused_dials_keeps_its_link(self):
        hub = self.hub(self.link("eu"), self.link("ap"), keepalive="200ms")
        partner = self.slow_partner()
        unable = self.partner("ap-1")
        hub.await_link("eu")
        hub.await_link("ap")
        unable.config["links"][0]["connect"] = f"127.0.0.1:{free_port()}"
        self.reload(unable)
        self.use(partner, "eu-foreign")
        hub.await_fact("link.rejected")
        self.ca["us"].issue("us-1", "us-new")
        self.use(hub, "us-new")
        # Both links are asked in the same turns, so the cut of one shows that the other has outlasted its requests.
        hub.await_fact("link.down", link="^ap$")
        self.assertEqual(hub.facts("link.moving", link="^eu$"), [])
        self.assert_undisturbed(hub, "eu")

    def test_a_corrected_certificate_ends_the_dialers_pause(self):
        self.hub(self.link("eu"))
        partner = self.slow_partner("eu-foreign")
        self.await_refused(partner)
        self.use(partner, "eu-1")
        partner.await_link("us")

    def test_a_corrected_authority_ends_the_dialers_pause(self):
        self.hub(self.link("eu"), certificate="us-foreign")
        partner = self.slow_partner()
        self.await_refused(partner)
        partner.config["links"][0]["ca_file"] = "other-ca.pem"
        self.reload(partner)
        partner.await_link("us")

    def test_a_refused_partner_keeps_no_other_link_on_the_old_certificate(self):
        hub = self.hub(self.link("eu"), self.link("ap"), keepalive="500ms")
        unable = self.partner("ap-1")
        hub.await_link("ap")
        unable.config["links"][0]["connect"] = f"127.0.0.1:{free_port()}"
        self.reload(unable)
        self.partner("eu-1", "eu-foreign")
        hub.await_fact("link.rejected")
        self.ca["us"].issue("us-1")
        self.reload(hub)
        hub.await_fact("link.moving", link="^ap$")
        hub.await_fact("link.down", link="^ap$", reason="check that new connections get through")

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
