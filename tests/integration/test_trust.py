# SPDX-License-Identifier: Apache-2.0
"""Trust belongs to a link: its authorities, revocations and identity, also while files change and time passes."""
import os
import socket
import subprocess
from pathlib import Path

import tls_peer
from authority import DAY, Authority
from partners import PartnersCase
from world import await_that, free_port, program

UNKNOWN = "does not trust the authority of our certificate"
ISTIO = "spiffe://cluster.local/ns/mpreg/sa/bridge"


class TrustOfLinks(PartnersCase):
    def test_another_links_authority_neither_opens_nor_replaces_nor_resumes(self):
        self.ca["ap"].issue("eu-1", "forged")
        hub = self.hub(self.link("eu"), self.link("ap", ca_file=None), tls={"ca_file": "ap-ca.pem"})
        self.await_reason(self.partner("eu-1", "forged"), "us", UNKNOWN)
        eu = self.partner("eu-1")
        hub.await_link("eu")
        self.assertIsInstance(tls_peer.dial(self.world, self.port, "forged"), OSError)
        self.assert_undisturbed(hub, "eu")
        self.ca["ap"].issue("eu-1")  # the process that holds the session tries to resume it with this
        eu.await_fact("link.refused", reason=UNKNOWN)
        self.assertEqual(hub.metric("mpreg_link_resumes_total"), 0)

    def test_a_dial_trusts_only_its_own_link(self):
        self.ca["ap"].issue("us-1")
        self.hub(self.link("eu"))
        links = [self.link(name, accept=None, connect=f"127.0.0.1:{port}") for name, port in (("us", self.port), ("ap", free_port()))]
        self.await_reason(self.bridge("eu-1", links, tls={"ca_file": "ap-ca.pem"}), "us", "certificate verify failed")

    def test_replicas_and_two_meshes_share_one_identity(self):
        self.ca["us"].issue("us-1", names="DNS:bridge.us.example")
        for name in ("eu", "ap"):
            self.ca[name].issue(f"{name}-mesh", names=f"URI:{ISTIO}")
        hub = self.hub(self.link("ap", identity=ISTIO), *(self.link(name, bridge=name, identity=ISTIO) for name in ("eu-1", "eu-2")))
        us = {"identity": "Bridge.US.example"}
        self.await_reason(self.partner("eu-1", "ap-mesh", **us), "us", UNKNOWN)
        self.await_reason(self.partner("eu-1", **us), "us", f"does not have the name {ISTIO}")
        self.await_reason(self.partner("eu-1", "eu-mesh", identity="other.example"), "us", "does not have the name other.example")
        for name, link in (("eu-1", "eu-1"), ("eu-2", "eu-2"), ("ap-7", "ap")):
            partner = self.partner(name, f"{name[:2]}-mesh", **us)
            hub.await_link(link)
            partner.await_link("us")
            self.assertEqual((hub.link(link)["far_bridge"], partner.link("us")["far_bridge"]), (name, "us-1"))

    def test_one_identity_for_two_partners_needs_other_authorities(self):
        self.world.write("copy.pem", self.ca["eu"].text())
        hub = self.hub(self.link("eu", identity=ISTIO), self.link("ap", identity=ISTIO))
        self.assertEqual(hub.facts("certificate.shared_trust"), [])
        hub.config["links"][1]["ca_file"] = "./eu-ca.pem"
        self.assertIn("each could act as the other", self.reload(hub, 1))
        del hub.config["links"][1]["ca_file"]
        hub.config["tls"]["ca_file"] = "eu-ca.pem"
        self.assertIn("each could act as the other", self.reload(hub, 1))
        del hub.config["tls"]["ca_file"]
        hub.config["links"][1]["ca_file"] = "copy.pem"
        self.reload(hub)
        hub.await_fact("certificate.shared_trust", reason="one could act as the other")

    def test_one_identity_under_a_root_and_under_its_issuer_causes_a_warning(self):
        Authority(self.world, "issuing", self.ca["eu"])
        hub = self.hub(self.link("eu", identity=ISTIO), self.link("ap", identity=ISTIO, ca_file="issuing.pem"))
        hub.await_fact("certificate.shared_trust", reason="could act as the other")

    def test_one_identity_under_two_copies_of_an_issuer_causes_a_warning(self):
        Authority(self.world, "issuing", self.ca["eu"])
        self.world.write("renewed.pem", self.ca["eu"].run("-in", "issuing.csr", "-days", "300"))
        hub = self.hub(self.link("eu", identity=ISTIO, ca_file="renewed.pem"), self.link("ap", identity=ISTIO, ca_file="issuing.pem"))
        hub.await_fact("certificate.shared_trust", reason="could act as the other")

    def test_a_link_presents_its_own_certificate_in_both_roles(self):
        self.ca["eu"].issue("us-1", "for-eu")
        self.ca["us"].issue("eu-1", "for-us")
        hub = self.hub(self.link("eu", ca_file="us-ca.pem", cert_file="for-eu.pem", key_file="for-eu.key"), self.link("ap"))
        self.partner("eu-1", ca_file="eu-ca.pem", cert_file="for-us.pem", key_file="for-us.key").await_link("us")
        self.partner("ap-1").await_link("us")
        self.ca["eu"].issue("us-1", "for-eu")
        await_that("the session moves", lambda: hub.metric("mpreg_link_resumes_total", link="eu"))
        self.assertEqual(hub.metric("mpreg_link_resumes_total", link="ap"), 0)

    def test_bad_files_take_down_their_link_alone(self):
        hub = self.hub(self.link("eu"), self.link("ap", ca_file="missing.pem"))
        hub.await_fact("certificate.refused", link="^ap$", reason="missing.pem cannot be read")
        self.partner("eu-1").await_link("us")
        self.await_reason(self.partner("ap-1"), "us", UNKNOWN)
        self.assertRegex(self.world.ctl("doctor", hub.config_file).stdout, r"failed +link ap: authority file")
        self.assertIn("a file of link ap is refused", self.world.ctl("--admin", hub.admin_url, "cert", "show").stdout)
        self.world.write("missing.pem", self.ca["ap"].text())
        self.reload(hub)
        hub.await_link("ap")
        self.world.write("missing.pem", "damaged")
        self.assertIn("link 'ap': authority file", self.reload(hub))
        self.await_reason(hub, "ap", "trusts no certificate")
        self.assert_undisturbed(hub, "eu")

    def test_a_revocation_counts_beside_an_expired_list_and_a_bad_own_certificate(self):
        stale = self.ca["ap"].make_list(-DAY, -60)
        self.world.write("all.pem", self.ca["eu"].text() + self.ca["ap"].text())
        self.world.write("all.crl", stale + self.ca["eu"].make_list())
        hub = self.hub(self.link("eu", ca_file=None), self.link("ap", ca_file=None), tls={"ca_file": "all.pem", "crl_file": "all.crl"})
        hub.await_fact("certificate.shared_trust", reason="ap and eu share the 2 authorities")
        self.assertRegex(self.world.ctl("doctor", hub.config_file).stdout, "warning +federations ap and eu share")
        self.partner("eu-1").await_link("us")
        self.assertIsInstance(tls_peer.dial(self.world, self.port, "ap-1"), OSError)
        os.remove(self.world.path("us-1.key"))
        self.ca["eu"].revoke("eu-1")
        self.world.write("all.crl", stale + self.ca["eu"].make_list())
        self.await_reason(hub, "eu", "certificate revoked")

    def test_the_outage_of_a_refusal_belongs_to_the_bridge_that_refuses(self):
        hub, eu = self.hub(self.link("eu")), self.partner("eu-1")

        def report(bridge):
            return bridge.get_json("/v1/stability?since=1h")["links"][0]
        await_that("the link is recorded", lambda: all(report(one)["availability"] for one in (hub, eu)))
        hub.config["links"][0]["ca_file"] = "ap-ca.pem"
        self.reload(hub)
        for bridge, party in ((hub, "bridge"), (eu, "partner_bridge")):
            await_that(party, lambda bridge=bridge, party=party: [one["party"] for one in report(bridge)["outages"]] == [party])

    def test_each_end_says_whose_certificate_is_revoked(self):
        self.ca["eu"].revoke("eu-1")
        self.ca["eu"].make_list()
        hub, eu = self.hub(self.link("eu", crl_file="eu-ca.crl")), self.partner("eu-1")

        def codes(bridge):
            return [(one["cause_code"], one["side"]) for one in bridge.get_json("/v1/findings")["findings"] if one["id"] == "link-down"]
        for bridge, side in ((hub, "partner"), (eu, "ours")):
            await_that(side, lambda bridge=bridge, side=side: codes(bridge) == [("invalid_certificate", side)])

    def test_a_reload_changes_one_of_1024_links(self):
        others = [self.link(f"p{i}", federation=f"p{i}", ca_file=self.world.write(f"p{i}.pem", self.ca["ap"].text())) for i in range(1022)]
        hub = self.hub(self.link("eu"), self.link("ap"), *others)
        partners = {name: self.partner(f"{name}-1") for name in ("eu", "ap")}
        for partner in partners.values():
            partner.await_link("us")
        hub.config["links"][1]["ca_file"] = "eu-ca.pem"
        self.reload(hub)
        self.await_reason(partners["ap"], "us", UNKNOWN)
        self.assert_undisturbed(hub, "eu")
        self.assertEqual(len(hub.get_json("/v1/certificates")["certificates"]), 1025)

    def test_a_reload_cannot_set_certificate_and_running_name_at_odds(self):
        hub = self.hub(self.link("eu"))
        self.ca["us"].issue("us-2")
        hub.config["bridge"]["name"] = "us-2"
        hub.config["tls"] = {"cert_file": "us-2.pem", "key_file": "us-2.key"}
        self.assertIn("runs as us-1 of us until it is restarted", self.reload(hub, 1))
        self.partner("eu-1").await_link("us")

    def test_accept_false_refuses_and_an_absent_key_warns(self):
        hub = self.hub(self.link("eu", accept=None, connect=f"127.0.0.1:{free_port()}"))
        eu = self.partner("eu-1")
        hub.await_link("eu")
        hub.await_fact("link.accept_missing", link="^eu$")
        hub.config["links"][0]["accept"] = False
        self.assertIn("links[eu].accept", self.reload(hub))
        self.await_reason(eu, "us", "accept: false")
        self.assertNotEqual(hub.link("eu")["state"], "up")

    def test_frame_max_is_that_of_the_own_link(self):
        self.ca["eu"].issue("eu-2")
        hub = self.hub(self.link("eu-1", bridge="eu-1"), self.link("eu-2", bridge="eu-2", frame_max="2MiB"))
        for name, allowed in (("eu-1", 16 << 20), ("eu-2", 2 << 20)):
            with tls_peer.context(self.world, name, False).wrap_socket(socket.create_connection(("127.0.0.1", self.port), 30)) as secure:
                secure.sendall(bytes(8) + (17 << 20).to_bytes(4, "big") + b"\1\0\0\0")  # READY, and the header of a large frame
                while secure.recv(4096):
                    pass
            self.await_reason(hub, name, f"at most {allowed} are allowed")

    def test_wrong_keys_are_explained(self):
        for keys, words in (({"ca_file": None}, "has no ca_file"), ({"cert_file": "us-1.pem"}, "both cert_file and key_file"),
                            ({"identity": "spiffe://*/x"}, "without wildcards"), ({"identity": "DNS:a.example"}, "the name alone"),
                            ({"identity": ISTIO, "ca_file": "ap-ca.pem"}, "each could act as the other"),
                            ({"server_name": "192.0.2.1"}, "not a DNS name"), ({"proxy": "https://u:sesame@p:1"}, "http://"),
                            ({"proxy": "http://u:sesame@p"}, "a host and a port"), ({"proxy": "http://u:a/sesame%@p:1"}, "%25"),
                            ({"bandwidth": "10MB"}, "not a bandwidth"), ({"max_bridges": 2, "bridge": "eu-1"}, "both bridge and max_bridges")):
            with self.subTest(keys):
                hub = self.hub(self.link("eu", **keys), self.link("ap", identity=ISTIO), starts=False)
                done = subprocess.run([program("mpreg-bridge"), "--check", "--config", hub.config_file], capture_output=True, text=True, check=False)
                self.assertEqual(done.returncode, 2)
                self.assertIn(words, done.stderr)
                self.assertNotIn("sesame", done.stderr)


class SharedIdentity(PartnersCase):
    def test_an_identity_that_names_the_federation_of_another_link_causes_a_warning(self):
        hub = self.hub(self.link("ap", ca_file="eu-ca.pem", identity="spiffe://mpreg/federation/eu/bridge/eu-1"), self.link("eu"))
        hub.await_fact("certificate.shared_trust", reason="federations eu and ap have the same identity")

    def test_it_causes_none_if_that_link_accepts_only_another_bridge(self):
        hub = self.hub(self.link("ap", ca_file="eu-ca.pem", identity="spiffe://mpreg/federation/eu/bridge/x"), self.link("eu", bridge="eu-1"))
        self.assertEqual(hub.facts("certificate.shared_trust"), [])


class TrustOverTime(PartnersCase):
    def trust_issuer_alone(self):
        """Returns the hub, and a function that puts copies of eu's issuer into its ca_file, each valid from `start` to `end`."""
        def use_copies(*periods):
            text = self.ca["ap"].text()
            for start, end in periods:
                self.ca["eu"].sign("copy", ["basicConstraints=critical,CA:TRUE"], start, end, "/CN=issuer", "issuer.key")
                text += Path(self.world.path("copy.pem")).read_text(encoding="ascii")
            issuer.replace("alone.pem", text)
            self.reload(hub)
        issuer = Authority(self.world, "issuer", self.ca["eu"])
        issuer.issue("eu-1")
        issuer.replace("alone.pem", issuer.text())
        hub = self.hub(self.link("eu", ca_file="alone.pem"))
        return hub, use_copies

    def test_an_issuer_that_is_trusted_without_its_root_counts_only_while_it_is_valid(self):
        _, use_copies = self.trust_issuer_alone()
        expired, valid, future = (-2 * DAY, -DAY), (-DAY, DAY), (DAY, 2 * DAY)
        # A future copy keeps its valid predecessor in use.
        for periods, alert in (([expired], "EXPIRED"), ([future], "BAD_CERTIFICATE"), ([expired, valid], None), ([future], None), ([expired], "EXPIRED")):
            with self.subTest(periods):
                use_copies(*periods)
                result = tls_peer.dial(self.world, self.port, "eu-1")
                self.assertEqual(isinstance(result, OSError), alert is not None, result)
                self.assertIn(alert or "", str(result))

    def test_an_authority_that_never_began_does_not_stay_for_its_later_copy(self):
        hub, use_copies = self.trust_issuer_alone()
        for periods in ((-2 * DAY, -DAY), (DAY, 2 * DAY), (3 * DAY, 4 * DAY)):
            use_copies(periods)
        listed = [one for one in hub.get_json("/v1/certificates")["certificates"] if one["subject"] == "CN=issuer"]
        self.assertEqual([one["days_left"] for one in listed], [3])

    def test_a_removed_authority_does_not_stay_for_a_future_one(self):
        hub = self.hub(self.link("eu", ca_file="own.pem"))
        future = Authority(self.world, "future", start=DAY)
        for name, start, end in (("expired", -2 * DAY, -DAY), ("early", DAY, 2 * DAY), ("valid", -DAY, DAY)):
            root = Authority(self.world, name, start=start, end=end)
            issuer = Authority(self.world, f"under-{name}", root)
            issuer.issue("eu-1")
            for text in (root.text() + issuer.text(), future.text()):
                root.replace("own.pem", text)
                said = self.reload(hub)
                self.assertEqual(isinstance(tls_peer.dial(self.world, self.port, "eu-1"), OSError), name != "valid" or text == future.text(), name)
            self.assertRegex(said, "own.pem has no valid authority before")
        future.replace("own.pem", Authority(self.world, "expired").text() + future.text())
        self.assertRegex(self.reload(hub), 'own.pem has no valid authority before [^ ;]*"')
        self.assertIsInstance(tls_peer.dial(self.world, self.port, "eu-1"), OSError)

    def test_a_link_closes_at_the_end_of_an_issuer_that_is_trusted_without_its_root(self):
        hub, use_copies = self.trust_issuer_alone()
        self.partner("eu-1")
        hub.await_link("eu")
        use_copies((-DAY, 3))
        await_that("the link is not up", lambda: hub.link("eu")["state"] != "up")
        hub.await_fact("link.rejected", reason="certificate has expired")

    def test_an_issuer_that_is_not_valid_yet_is_named(self):
        hub = self.hub(self.link("eu"))
        Authority(self.world, "later", self.ca["us"], start=DAY).issue("us-1")
        self.assertRegex(self.reload(hub), "certificate of the authority CN=later in .*us-1.pem is not valid before")

    def test_what_is_not_valid_yet_comes_into_use_by_itself(self):
        self.ca["eu"].make_list()
        hub = self.hub(self.link("eu", crl_file="eu-ca.crl"), self.link("ap"))
        self.ca["eu"].make_list(start=DAY)
        self.ca["us"].issue("us-1", start=DAY)
        self.assertIn("is not valid before", self.reload(hub))
        self.partner("eu-1").await_link("us")  # by the certificate and the list before
        self.ca["eu"].revoke("eu-1")
        self.ca["eu"].make_list(start=DAY)  # its entries do not wait
        self.ca["us"].issue("us-1", start=3, end=100 * DAY)
        self.ca["ap"].issue("ap-1", start=3)
        self.reload(hub)
        self.partner("ap-1").await_link("us")
        hub.await_fact("certificate.renewed", days_left="^99$")
        hub.await_fact("link.rejected", reason="certificate revoked")

    def test_an_expired_intermediate_closes_its_link_and_healthy_chains_raise_no_alarm(self):
        old = Authority(self.world, "old", end=DAY)
        self.world.write("both.pem", old.text() + self.ca["ap"].text())
        self.ca["ap"].issue("ap-1", start=-1800, end=1800)
        hub = self.hub(self.link("eu"), self.link("ap", ca_file="both.pem"))
        self.partner("ap-1").await_link("us")
        self.assertEqual(hub.get_json("/v1/certificates")["ending"], [])
        self.assertEqual(self.world.ctl("--admin", hub.admin_url, "cert", "show").returncode, 0)
        Authority(self.world, "brief", self.ca["eu"], end=8).issue("eu-1")
        self.partner("eu-1")
        hub.await_fact("certificate.expires", link="^eu$", kind="^authority$", name="brief")
        self.assertEqual([(one["link"], one["name"]) for one in hub.get_json("/v1/certificates")["ending"]], [("eu", "CN=brief")])
        hub.await_fact("link.rejected", reason="certificate has expired")  # it was asked to dial again
        await_that("the link closes", lambda: hub.link("eu")["state"] != "up")
        self.assertEqual(hub.facts("certificate.expires", link="^ap$"), [])
        self.assert_undisturbed(hub, "ap")
