# SPDX-License-Identifier: Apache-2.0
"""Links inside WebSockets, through HTTPS front ends."""
import contextlib
import json
import os
import re
import select
import shlex
import socket
import ssl

import tls_peer
from fault_proxy import Proxy
from front_ends import SECTION, FrontEndCase
from world import PATIENCE_SECONDS, await_that, free_port

UPGRADE = ("GET /any HTTP/1.1\r\nHost: gateway\r\nUpgrade: websocket\r\nConnection: Upgrade\r\nSec-WebSocket-Version: 13\r\n"
           "Sec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n")
CHECK = "GET / HTTP/1.0\r\n"
# How a listener logs a dialer's address: a forwarded one has no port.
FORWARDED, DIRECT = r"^127\.0\.0\.1$", r"^127\.0\.0\.1:"


class Recipes(FrontEndCase):
    def test_nginx(self):
        self.check_recipe(self.nginx)

    def test_nginx_with_tls_1_2_on_both_sides(self):
        self.check_recipe(self.nginx, (" TLSv1.3;", "; proxy_ssl_protocols TLSv1.2;"), ("http://", "https://"))

    def test_haproxy(self):
        self.check_recipe(self.haproxy)

    def test_traefik(self):
        self.check_recipe(self.traefik)

    def test_haproxy_that_encrypts_and_checks_after_a_proxy_header(self):
        us = self.listener(proxy_protocol_from="127.0.0.1")
        self.haproxy((" check", " check inter 1s fall 999 rise 1 ssl verify none send-proxy-v2"), ("timeout connect 5s", "timeout connect 30s\n timeout check 30s"))
        self.dialer().await_link("us")
        await_that("health checks", lambda: us.metric("mpreg_link_handshakes_total", result="silent") > 2)
        self.assertEqual(us.facts("link.rejected"), [])

    def test_sessions_resume_through_a_balancer_that_picks_any_sibling(self):
        ports = free_port(), free_port()
        ways = Proxy(ports[0], self.port), Proxy(ports[1], self.second_port)
        self.world.helpers.extend(ways)
        bridges = self.listener(), self.second_listener()
        self.nginx(("server {", f"upstream any {{ server 127.0.0.1:{ports[0]} max_fails=0; server 127.0.0.1:{ports[1]} max_fails=0; }} server {{"),
                   locations="location = /any { proxy_pass http://any; }")
        link = self.link("us", accept=None, connect=self.url("any"), wss_ca_file="gateway-ca.pem", max_bridges=4)
        eu = self.bridge("eu-1", [link], retry={})
        for cut in ((0,), (0,), (1,), (0, 1), (0, 1)):
            self.await_bridges(eu, "us-1", "us-2")
            for bridge in bridges:
                bridge.await_link("eu")
            before = [len(bridge.facts("link.resumed")) for bridge in bridges]
            for index in cut:
                ways[index].cut()
            await_that(f"{cut} resume", lambda cut=cut, before=before: all(len(bridges[i].facts("link.resumed")) > before[i] for i in cut))


class Partners(FrontEndCase):
    def test_an_invitation_is_all_that_it_takes(self):
        front_end = self.nginx()
        options = re.search(r"mpregctl peer invite us (.*)", SECTION)[1].replace("wss://gateway.example/eu-", self.url("us-"))
        load = self.pair_under_load(*self.sides(), *shlex.split(options))
        front_end.kill()
        front_end.wait()
        self.nginx()
        self.assert_no_call_failed(load)

    def test_an_update_moves_a_link_in_both_directions(self):
        self.nginx()
        us, eu = self.sides()
        load = self.pair_under_load(us, eu, "--address", f"127.0.0.1:{self.port}")
        for address, seen in ((self.url(), FORWARDED), (f"127.0.0.1:{self.port}", DIRECT)):
            before = len(us.facts("link.replaced", address=seen))
            update = self.peer(us, "update", "eu", "--address", address, "--out", self.world.path("update"))
            self.peer(eu, "accept", update["file"], "--code", update["code"])
            await_that(f"the link is at {address}", lambda seen=seen, before=before: len(us.facts("link.replaced", address=seen)) > before)
            load.await_more(8)
        self.assert_no_call_failed(load)

    def test_each_session_moves_to_the_path_of_its_sibling(self):
        bridges = self.listener(forwarded_for_from="127.0.0.1"), self.second_listener(forwarded_for_from="127.0.0.1")
        self.nginx()
        eu = self.dialer(connect=[f"127.0.0.1:{self.port}", f"127.0.0.1:{self.second_port}"], max_bridges=4)
        self.await_bridges(eu, "us-1", "us-2")
        eu.config["links"][0]["connect"] = [self.url("us-2"), self.url("us-1")]
        self.reload(eu)
        for bridge in bridges:
            bridge.await_fact("link.replaced", address=FORWARDED)
            bridge.await_fact("link.resumed")


class Dialer(FrontEndCase):
    def test_a_list_mixes_both_kinds_behind_a_proxy(self):
        port = free_port()
        self.serve("tinyproxy", "-d", "-c", self.world.write("proxy.conf", f"Port {port}\nListen 127.0.0.1\nTimeout 60\n"), port=port)
        self.listener()
        self.second_listener()
        self.nginx()
        eu = self.dialer(connect=[self.url(), f"127.0.0.1:{self.second_port}"], max_bridges=2, proxy=f"http://127.0.0.1:{port}")
        self.await_bridges(eu, "us-1", "us-2")

    def test_a_cut_session_first_dials_the_address_that_it_had(self):
        ports = free_port(), free_port()
        ways = [Proxy(port, self.front_port) for port in ports]
        self.world.helpers.extend(ways)
        bridges = self.listener(), self.second_listener()
        self.nginx()
        with socket.socket() as skipped:
            skipped.bind(("127.0.0.1", 0))
            eu = self.dialer(connect=[self.url("us-3", skipped.getsockname()[1]), self.url("us-1", ports[0]), self.url("us-2", ports[1])], max_bridges=2)
            self.await_bridges(eu, "us-1", "us-2")
            skipped.listen()
            for way, bridge in 2 * list(zip(ways, bridges, strict=True)):
                bridge.await_link("eu")
                before = len(eu.facts("link.resumed"))
                way.cut()
                await_that("the session resumes", lambda before=before: len(eu.facts("link.resumed")) > before)
                self.assertEqual(select.select([skipped], [], [], 0)[0], [])

    def test_the_wrong_one_of_two_paths_is_named(self):
        self.listener()
        self.nginx(locations="location = /absent { return 404; }")
        eu = self.dialer(connect=[self.url(), self.url("absent")], max_bridges=2)
        eu.await_fact("link.refused", reason="404")
        self.assertTrue(eu.facts("link.refused", reason=f"404.*, at {self.url('absent')}$"))

    def test_headers_are_sent_read_again_and_kept_secret(self):
        us = self.listener()
        self.nginx(("location = /us-1 {", "location = /us-1 { if ($http_x_token != open-sesame) { return 403; }"))
        self.ca["eu"].replace("headers", "open-sesame\n")
        eu = self.dialer(wss_headers_file="headers")
        self.await_reason(eu, "us", "wss_headers_file: line 1 is not of the form")
        shown = self.world.ctl("doctor", "--verbose", eu.config_file).stdout
        self.ca["eu"].replace("headers", "X-Token: no-sesame\n")
        self.await_reason(eu, "us", "403")
        self.ca["eu"].replace("headers", "# for the gateway\nX-Token: open-sesame\n")
        eu.await_link("us")
        eu.config["peers_dir"] = "peers"
        os.mkdir(self.world.path("peers"))
        shown += self.reload(eu) + eu.text() + us.text() + json.dumps([eu.get_json(f"/v1/{view}") for view in ("links", "status", "certificates")])
        eu.federation = "eu"
        self.send(eu, "invite", "ap")
        self.assertNotIn("sesame", shown + self.read("eu.card"))
        for more in ((), ("--sibling", "eu-2", "--authority", self.world.path("eu-ca.pem"))):
            self.assertIn("X-Token: open-sesame", self.world.ctl("backup", "--config", eu.config_file, *more, "-").stdout)

    def test_each_failure_is_explained(self):
        self.listener()
        self.nginx(locations=f"""
            location = /login {{ return 302 https://login.example/start?state=sesame; }}
            location = /denied {{ return 403; }}
            location = /absent {{ return 404; }}
            location = /page {{ return 200; }}
            location = /plain {{ proxy_set_header Upgrade ""; proxy_pass http://127.0.0.1:{self.port}; }}""")
        cases = (({"connect": self.url("login")}, "302: a redirect, as to a login (https://login.example/start)", "exempt this path"),
                 ({"connect": self.url("denied")}, "403: access is denied", "wss_headers_file"),
                 ({"connect": self.url("absent")}, "404: it has no route", "correct the host and path"),
                 ({"connect": self.url("us-2")}, "502: it cannot reach", "wss_accept"),
                 ({"connect": self.url("page")}, "200: the WebSocket upgrade is missing", "turn on WebSocket"),
                 ({"connect": self.url("plain")}, "426: the WebSocket upgrade is missing", "Upgrade and Connection"),
                 ({"wss_ca_file": "us-ca.pem"}, "the front end's certificate is not trusted", "wss_ca_file"),
                 ({"connect": self.url().replace("localhost", "127.0.0.1")}, "is for another host", "use the host name"),
                 ({"connect": f"localhost:{self.front_port}"}, "does not speak", "needs a wss:// address"),
                 ({"ca_file": "gateway-ca.pem"}, "certificate verify failed", "ca_file"),
                 ({"name": "ap-1"}, "lacks wss_accept", "set wss_accept: true"))
        for keys, reason, remedy in cases:
            with self.subTest(reason):
                bridge = self.dialer(starts=False, **keys)
                said = " ".join(self.world.ctl("doctor", "--verbose", bridge.config_file).stdout.split())
                self.assertIn(reason, said)
                self.assertIn(remedy, said)
                bridge.start().await_fact("bridge.ready")
                self.await_reason(bridge, "us", reason)
                self.assertIn(remedy, bridge.link("us")["session"]["remedy"])
                bridge.stop()


class Listener(FrontEndCase):
    def ask(self, request, source="127.0.0.1", secure=False, then=b""):
        """The status of the link port's answer; None: there is none."""
        with contextlib.ExitStack() as stack, contextlib.suppress(ConnectionError, ssl.SSLError):
            peer = stack.enter_context(socket.create_connection(("127.0.0.1", self.port), PATIENCE_SECONDS, (source, 0)))
            if secure:
                context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
                context.check_hostname = False
                context.load_verify_locations(self.world.path("us-ca.pem"))
                peer = stack.enter_context(context.wrap_socket(peer))
            peer.sendall(request.encode() + b"\r\n" + then)
            answer = peer.recv(4096)
            return int(answer[9:12]) if answer.startswith(b"HTTP/") else None
        return None

    def test_the_port_speaks_http_only_while_a_link_asks_for_it(self):
        us = self.hub(self.link("eu"))
        for accepts in (True, False):
            us.config["links"][0]["wss_accept"] = accepts
            self.reload(us)
            self.assertEqual(us.facts("link.rejected"), [])
            for secure in (False, True):
                answers = [self.ask(request, secure=secure) for request in (CHECK, "HEAD /x HTTP/1.0\r\n", "OPTIONS / HTTP/1.0\r\n", UPGRADE)]
                self.assertEqual(answers, [200, 200, 200, 101] if accepts else [None] * 4)
            await_that("the checks are counted", lambda: us.metric("mpreg_link_handshakes_total", result="silent") >= 8)
        us.await_fact("link.rejected", reason="needs a link with wss_accept")

    def test_a_direct_handshake_may_come_in_pieces(self):
        self.listener()
        incoming, outgoing = ssl.MemoryBIO(), ssl.MemoryBIO()
        with contextlib.suppress(ssl.SSLWantReadError):
            tls_peer.context(self.world, "eu-1", False).wrap_bio(incoming, outgoing).do_handshake()
        hello = outgoing.read()
        with socket.create_connection(("127.0.0.1", self.port), PATIENCE_SECONDS) as peer:
            for piece in (hello[:1], hello[1:50], hello[50:]):
                peer.sendall(piece)
                self.assertEqual(self.ask(CHECK), 200)  # the bridge has taken a turn
            self.assertEqual(peer.recv(1), b"\x16")

    def test_a_close_frame_ends_the_connection(self):
        self.listener(dial_timeout="60s")
        with socket.create_connection(("127.0.0.1", self.port), PATIENCE_SECONDS) as peer:
            peer.sendall(f"{UPGRADE}\r\n".encode())
            self.assertIn(b" 101 ", peer.recv(4096))
            peer.sendall(b"\x88\x80mask")
            self.assertEqual(peer.recv(4, socket.MSG_WAITALL), b"\x88\x02\x03\xe8")
            self.assertEqual(peer.recv(1), b"")

    def test_a_forwarded_address_counts_only_from_a_listed_front_end(self):
        us = self.listener(forwarded_for_from="127.0.0.9")
        for source, logged in (("127.0.0.9", r"^192\.0\.2\.7$"), ("127.0.0.2", r"^127\.0\.0\.2:")):
            self.ask(UPGRADE + "X-Forwarded-For: 192.0.2.1, 192.0.2.7\r\n", source, then=b"\x82\x88\0\0\0\0not TLS.")
            us.await_fact("link.rejected", address=logged)

    def test_the_limits_hold_for_each_dialer_behind_a_front_end(self):
        self.listener(forwarded_for_from="127.0.0.9", link_handshakes={"rate": "1/h", "burst": 20})
        self.assertEqual([self.ask(UPGRADE + "X-Forwarded-For: 192.0.2.1\r\n", "127.0.0.9") for _ in range(22)], [101] * 20 + [None] * 2)
        self.assertEqual(self.ask(UPGRADE + "X-Forwarded-For: 192.0.2.2\r\n", "127.0.0.9"), 101)
        self.assertEqual(self.ask(CHECK, "127.0.0.9"), 200)
        self.assertEqual([self.ask(UPGRADE + f"X-Forwarded-For: 192.0.2.{10 + i}\r\n", "127.0.0.2") for i in range(3)], [101, 101, None])
