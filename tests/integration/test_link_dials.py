# SPDX-License-Identifier: Apache-2.0
"""Changed settings for dialing, client certificates, the codes of failed dials, and the record of accepted ones."""
import json
import os
import re
import socket
from pathlib import Path

from authority import DAY, Authority
from fault_proxy import Proxy
from front_ends import FrontEndCase
from test_health import set_clock
from world import ROOT, await_that, free_port


def await_cause(bridge, cause, link="us"):
    await_that(f"link {link} has the code {cause}", lambda: bridge.link(link)["session"]["last_cause"] == cause)


class Changes(FrontEndCase):
    def test_a_reload_tries_each_change_and_keeps_the_working_connection(self):
        self.listener()
        self.nginx(("location = /us-1 {", "location = /us-1 { if ($http_x_token !~ good) { return 403; }"))
        for token in ("good", "also-good", "mistyped"):
            self.world.write(token, f"X-Token: {token}\n")
        eu = self.dialer(wss_headers_file="good")
        eu.await_link("us")
        working = eu.config["links"][0]
        for change, error, remedy in (({"wss_headers_file": "mistyped"}, "403", "wss_headers_file"),
                                      ({"wss_ca_file": "ap-ca.pem"}, "not trusted", "wss_ca_file"),
                                      ({"proxy": f"http://127.0.0.1:{free_port()}"}, "proxy", "`proxy`")):
            eu.config["links"] = [working | change]
            self.reload(eu)
            await_that(f"{change} fails", lambda error=error, remedy=remedy: error in ((link := eu.link("us"))["redial_error"] or "")
                       and remedy in link["session"]["remedy"])
        eu.config["links"] = [working | {"wss_headers_file": "also-good"}]
        self.reload(eu)
        eu.await_fact("link.resumed")
        self.assertIsNone(eu.link("us")["redial_error"])
        self.assert_undisturbed(eu, "us")

    def test_a_link_that_is_down_tries_a_change_without_its_pause(self):
        self.listener()
        self.nginx()
        link = self.link("us", accept=None, connect=self.url(), wss_ca_file="ap-ca.pem", proxy=f"http://127.0.0.1:{free_port()}")
        eu = self.bridge("eu-1", [link], retry={"base": "1h", "cap": "1h"})
        await_cause(eu, "proxy")
        del link["proxy"]
        self.reload(eu)
        await_cause(eu, "front_untrusted")
        link["wss_ca_file"] = "gateway-ca.pem"
        self.reload(eu)
        eu.await_link("us")

    def test_a_hanging_address_of_one_of_two_bridges_is_reported(self):
        self.listener()
        self.second_listener()
        eu = self.partner("eu-1", connect=[f"127.0.0.1:{self.port}", f"127.0.0.1:{self.second_port}"], max_bridges=4)
        self.await_bridges(eu, "us-1", "us-2")
        first = eu.link("us")["connection"]["address"]
        with socket.create_server(("127.0.0.1", 0)) as mute:
            mute.settimeout(30)
            wrong = f"127.0.0.1:{mute.getsockname()[1]}"
            eu.config["links"][0]["connect"] = [first, wrong]
            self.reload(eu)
            # The search for a third bridge dials first, and still hangs when the second session tries the address.
            with mute.accept()[0], mute.accept()[0]:
                pass
        await_that("the note", lambda: "after its next break" in " ".join(self.world.ctl("links", "--config", eu.config_file).stdout.split()))

    def test_a_direct_address_is_tried_too(self):
        self.listener()
        eu, port = self.partner("eu-1"), free_port()
        eu.await_link("us")
        eu.config["links"][0]["connect"] = f"127.0.0.1:{port}"
        self.reload(eu)
        await_that("the address fails", lambda: "refused" in (eu.link("us")["redial_error"] or ""))
        self.world.helpers.append(Proxy(port, self.port))
        eu.await_fact("link.resumed")
        self.assertEqual(eu.link("us")["connection"]["address"], f"127.0.0.1:{port}")
        self.assert_undisturbed(eu, "us")

    def test_an_address_of_another_federation_under_the_same_authority_is_reported(self):
        self.listener()
        self.ca["us"].issue("ap-9")
        self.bridge("ap-9", [self.link("eu")], link_listen=f"127.0.0.1:{self.second_port}")
        eu = self.partner("eu-1")
        eu.await_link("us")
        eu.config["links"][0]["connect"] = f"127.0.0.1:{self.second_port}"
        self.reload(eu)
        await_that("the address fails", lambda: "federation" in (eu.link("us")["redial_error"] or ""))
        self.assert_undisturbed(eu, "us")


class OuterTls(FrontEndCase):
    def demand(self, authority, mode="on"):
        return self.nginx(("server {", f"server {{ ssl_client_certificate {self.world.path(authority)}; ssl_verify_client {mode};"))

    def test_a_demanded_certificate_is_named_and_then_shown(self):
        Authority(self.world, "clients").sign("client", ["extendedKeyUsage=clientAuth"], -60, DAY)
        self.listener()
        for start in (lambda: self.demand("clients.pem"),
                      lambda: self.haproxy(("ssl crt", f"ssl verify required ca-file {self.world.path('clients.pem')} crt"))):
            front_end, eu = start(), self.dialer()
            await_cause(eu, "front_client_certificate")
            eu.config["links"][0]["wss_cert_file"] = "client.pem"
            self.assertIn("needs both wss_cert_file and wss_key_file", self.reload(eu, code=1))
            eu.config["links"][0]["wss_key_file"] = "client.key"
            self.reload(eu)
            eu.await_link("us")
            eu.kill()
            front_end.kill()
            front_end.wait()

    def test_the_own_certificate_is_shown_only_to_a_front_end_that_names_its_issuer(self):
        self.listener()
        eu = self.dialer()
        for authority, mode, fact in (("eu-ca.pem", "on", "link.up"), ("ap-ca.pem", "optional", "link.resumed")):
            front_end = self.demand(authority, mode)
            eu.await_fact(fact)
            front_end.kill()
            front_end.wait()

    def test_the_lowest_version_of_openssl_cnf_holds(self):
        self.nginx((" TLSv1.3;", ";"))
        config = self.world.write("openssl.cnf", "openssl_conf = a\n[a]\nssl_conf = b\n[b]\nsystem_default = c\n[c]\nMinProtocol = TLSv1.3\n")
        eu = self.dialer(starts=False).start(env=os.environ | {"OPENSSL_CONF": config})
        self.await_reason(eu, "us", "does not speak TLS 1.3")


class Codes(FrontEndCase):
    def test_the_code_does_not_depend_on_words_in_the_message(self):
        self.listener()
        self.nginx(locations="location = /busy { add_header Retry-After 3600 always; return 429; }")
        cases = {"port_closed": {"connect": f"127.0.0.1:{free_port()}"},
                 "front_busy": {"connect": self.url("busy"), "wss_ca_file": "gateway-ca.pem"},
                 "untrusted": {"connect": f"127.0.0.1:{self.port}"}}
        eu = self.bridge("eu-1", [self.link(f"expired-{cause}", federation=cause, accept=None, ca_file="ap-ca.pem", **keys) for cause, keys in cases.items()])
        for cause in cases:
            await_cause(eu, cause, f"expired-{cause}")
        self.assertEqual(eu.facts("link.asked_to_wait")[0]["asked_ms"], 30000)

    def test_the_manual_has_each_code(self):
        codes = re.findall(r'\[CONN_CAUSE_\w+\] = \{ "(\w+)"', Path(ROOT, "src/host/link/link_remedy.c").read_text())
        self.assertIn("name_lookup", codes)
        self.assertEqual(re.findall(r"(?m)^\| `(\w+)`", Path(ROOT, "docs/reference/link-errors.md").read_text()), codes)


class Mistakes(FrontEndCase):
    def test_an_unexpected_proxy_header_is_named(self):
        us = self.listener()
        for source, header in (("127.0.0.2", b"PROXY UNKNOWN\r\n"), ("127.0.0.3", b"\r\n\r\n\0\r\nQUIT\n\x20\0\0\0")):
            with socket.create_connection(("127.0.0.1", self.port), source_address=(source, 0)) as peer:
                peer.sendall(header + b"GET / HTTP/1.0\r\n\r\n")
                us.await_fact("link.rejected", address=source, reason="PROXY header.*proxy_protocol_from")

    def test_doctor_names_a_missing_proxy_header(self):
        us = self.listener(proxy_protocol_from="127.0.0.1")
        self.partner("eu-1")
        await_that("the note", lambda: "sent no valid PROXY header" in " ".join(self.world.ctl("doctor", us.config_file).stdout.split()))

    def test_a_denial_does_not_ask_for_a_certificate_that_was_shown(self):
        self.nginx(("server {", f"server {{ ssl_client_certificate {self.world.path('eu-ca.pem')}; ssl_verify_client optional;"),
                   locations="location = /denied { return 403; }")
        for name, is_missing in (("eu-1", False), ("ap-1", True)):
            dialer = self.dialer(name, connect=self.url("denied"))
            await_cause(dialer, "front_denied")
            self.assertEqual("client certificate" in dialer.link("us")["session"]["last_reason"], is_missing)

    def test_an_expired_client_certificate_is_not_left_to_cert_renew(self):
        Authority(self.world, "clients").sign("client", ["extendedKeyUsage=clientAuth"], -2 * DAY, -DAY)
        self.nginx()
        eu = self.dialer(wss_cert_file="client.pem", wss_key_file="client.key")
        self.await_reason(eu, "us", "has expired")
        self.assertNotIn("cert renew", eu.link("us")["session"]["last_reason"])

    def test_a_wrong_setting_is_tried_at_once_and_reported_once(self):
        self.listener()
        self.second_listener()
        self.nginx()
        eu = self.dialer(connect=[self.url(), self.url("us-2")], max_bridges=2)
        self.await_bridges(eu, "us-1", "us-2")
        eu.config["links"][0]["wss_ca_file"] = "ap-ca.pem"
        self.world.write(f"{eu.name}.yaml", json.dumps(eu.config))
        told = self.world.ctl("reload", "--config", eu.config_file).stdout
        await_that("both sessions fail", lambda: all(one["redial_error"] for one in eu.get_json("/v1/links")["links"]))

        def count_findings():
            return " ".join(self.world.ctl("doctor", eu.config_file).stdout.split()).count("cannot replace its connection")
        await_that("the finding", count_findings)
        self.assertEqual((count_findings(), "tried at once" in told, "next connection" in told), (1, True, False))

    def test_a_refusal_is_logged_with_the_address_that_was_reached(self):
        self.listener()
        self.nginx()
        right, wrong = f"127.0.0.1:{self.port}", f"127.0.0.1:{self.front_port}"
        eu = self.partner("eu-1", connect=[right, wrong], max_bridges=2)
        # The dials name the addresses in turn, and skip the connected one.
        await_that("three refusals", lambda: len(eu.facts("link.refused")) >= 3)
        self.assertEqual({fact["address"] for fact in eu.facts("link.refused")}, {wrong})

    def test_a_closed_port_is_logged_with_its_own_address(self):
        self.listener()
        right, closed = f"127.0.0.1:{self.port}", f"127.0.0.1:{free_port()}"
        eu = self.partner("eu-1", connect=[right, closed], max_bridges=2)
        await_that("three refusals", lambda: len(eu.facts("link.refused", reason=closed)) >= 3)
        self.assertEqual({fact["address"] for fact in eu.facts("link.refused", reason=f"^{closed}")}, {closed})

    def test_a_failed_lookup_is_logged_with_its_own_address(self):
        self.listener()
        unknown = "us.unanswered.invalid:9443"
        eu = self.partner("eu-1", starts=False, connect=[f"127.0.0.1:{free_port()}", unknown], max_bridges=2)
        eu.start(env=os.environ | set_clock(self.world, 0))
        self.assertEqual(eu.await_fact("link.refused", reason="^the name")["address"], unknown)

    def test_an_address_of_the_wrong_form_is_named(self):
        self.listener()
        self.nginx()
        for address, advice in ((self.url(port=self.port), "dial HOST:PORT"), (f"localhost:{self.front_port}", "wss://")):
            eu = self.dialer(connect=address) if "/" in address else self.partner("eu-1", connect=address)
            await_that(advice, lambda eu=eu, advice=advice: advice in str(eu.link("us")["session"]["remedy"]))
            eu.kill()

    def test_a_route_to_a_cluster_port_is_named(self):
        self.world.node("node", "us", self.port, []).start().await_fact("node.ready")
        self.nginx()
        eu = self.dialer()
        self.await_reason(eu, "us", "exposes a cluster port")
        await_cause(eu, "front_no_route")

    def test_status_400_with_an_optional_certificate_names_both_causes(self):
        self.nginx(("server {", f"server {{ ssl_client_certificate {self.world.path('ap-ca.pem')}; ssl_verify_client optional;"),
                   locations="location = /bad { return 400; }")
        self.await_reason(self.dialer(connect=self.url("bad")), "us", "or the WebSocket upgrade is missing")

    def test_the_accepting_side_is_not_told_to_check_an_address(self):
        us, front_end = self.listener(), self.haproxy()
        self.dialer()
        us.await_link("eu")
        front_end.kill()
        await_that("the remedy", lambda: "balancer still leads to this bridge" in " ".join(self.world.ctl("doctor", us.config_file).stdout.split()))

    def test_a_lowered_max_bridges_is_not_taken_for_a_removed_link(self):
        bridges = self.listener(), self.second_listener()
        self.nginx()
        eu = self.dialer(connect=[self.url(), self.url("us-2")], max_bridges=2)
        self.await_bridges(eu, "us-1", "us-2")
        eu.config["links"][0]["max_bridges"] = 1
        self.reload(eu)
        await_that("one bridge is told", lambda: "full" in [bridge.link("eu")["session"]["last_cause"] for bridge in bridges])


class Accepted(FrontEndCase):
    def test_address_and_certificate_are_in_links_events_audit_and_log(self):
        us = self.listener(forwarded_for_from="127.0.0.1", state_dir="state")
        self.haproxy()  # it adds a line of its own to that of an earlier front end
        self.world.write("headers", "X-Forwarded-For: 192.0.2.77\n")
        self.dialer(wss_headers_file="headers")
        us.await_link("eu")
        printed = self.ca["eu"].openssl("x509", "-in", "eu-1.pem", "-noout", "-serial", "-fingerprint", "-sha256")
        serial, fingerprint = re.findall(r"=(\w+)", printed.replace(":", "").lower())
        connection = us.link("eu")["connection"]
        self.assertEqual([connection["accepted"], connection["address"], connection["serial"].lower(), connection["fingerprint"].lower()],
                         [True, "192.0.2.77", serial, fingerprint])
        us.await_fact("link.accepted", address="192.0.2.77", serial=connection["serial"])
        for verb in ("links", "events", "audit"):
            await_that(f"{verb} has both", lambda verb=verb: re.search(
                rf"(?si)192\.0\.2\.77.*{serial}", self.world.ctl_ok(verb, "--wide", "--config", us.config_file)))
