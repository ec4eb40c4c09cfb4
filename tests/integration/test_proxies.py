# SPDX-License-Identifier: Apache-2.0
"""Links through nginx, HAProxy and tinyproxy, and the handshake limits of each source address."""
import os
import shutil
import socket
import subprocess

import tls_peer
from partners import PartnersCase
from world import ROOT, await_that, free_port

TOOLS = os.path.join(ROOT, "build", "tools")


class ProxiedLinks(PartnersCase):
    def serve(self, name, config, *arguments):
        """Run a proxy with its configuration as the last argument; the port that stands for PORT in it."""
        port = free_port()
        path = shutil.which(name, path=os.pathsep.join((TOOLS, os.environ["PATH"], "/usr/sbin")))
        self.assertIsNotNone(path, f"{name} is missing: script/bootstrap --with-all-tests")
        file = self.world.write(f"{name}.conf", config.replace("PORT", str(port)))
        proxy = subprocess.Popen([path, *arguments, file], stdout=subprocess.DEVNULL)
        self.addCleanup(proxy.wait)
        self.addCleanup(proxy.kill)
        await_that(f"{name} listens", lambda: socket.create_connection(("127.0.0.1", port)).close() is None)
        return port

    def check_router(self, port):
        """It routes by SNI and connects from 127.0.0.9. The log names the dialer, not the router."""
        hub = self.hub(self.link("eu", accept=None, connect=f"127.0.0.1:{free_port()}"), self.link("ap"), proxy_protocol_from="127.0.0.8/30")
        self.partner("eu-1", connect=f"127.0.0.1:{port}", server_name="us.example").await_link("us")
        self.partner("ap-1", connect=f"localhost:{port}").await_link("us")
        hub.await_fact("link.accept_missing", address=r"^127\.0\.0\.1:")
        return hub

    def test_nginx_with_sni_and_proxy_protocol_1(self):
        self.check_router(self.serve("nginx", f"""
            load_module {TOOLS}/ngx_stream_module.so; daemon off; master_process off; pid nginx.pid; error_log stderr crit; events {{}}
            stream {{
                map $ssl_preread_server_name $bridge {{ us.example 127.0.0.1:{self.port}; localhost 127.0.0.1:{self.port}; }}
                server {{ listen 127.0.0.1:PORT; ssl_preread on; proxy_pass $bridge; proxy_protocol on; proxy_bind 127.0.0.9; }}
            }}""", "-p", self.world.folder, "-e", "stderr", "-c"))

    def test_haproxy_with_sni_proxy_protocol_2_and_health_checks(self):
        hub = self.check_router(self.serve("haproxy", f"""
            global
                maxconn 50
            defaults
                timeout connect 30s
                timeout client 30s
                timeout server 30s
            frontend links
                bind 127.0.0.1:PORT
                tcp-request inspect-delay 30s
                tcp-request content accept if {{ req.ssl_hello_type 1 }}
                use_backend us if {{ req.ssl_sni -i us.example localhost }}
            backend us
                server us 127.0.0.1:{self.port} source 127.0.0.9 send-proxy-v2 proxy-v2-options crc32c check inter 100ms fall 999 rise 1
""", "-q", "-db", "-f"))
        await_that("health checks", lambda: hub.metric("mpreg_link_handshakes_total", result="silent") > 1)
        self.assertEqual(hub.facts("link.rejected"), [])

    def test_tinyproxy_with_credentials(self):
        port = self.serve("tinyproxy", "Port PORT\nListen 127.0.0.1\nTimeout 60\nBasicAuth bridge open-sesame\n", "-d", "-c")
        self.hub(self.link("eu"), self.link("ap"))
        wrong = self.partner("ap-1", proxy=f"http://bridge:no-sesame@127.0.0.1:{port}")
        self.await_reason(wrong, "us", "check the user and password")
        eu = self.partner("eu-1", starts=False, proxy=f"http://bridge:open%2Dsesame@127.0.0.1:{port}/")
        self.assertIn("accept each other", self.world.ctl("doctor", "--verbose", eu.config_file).stdout)
        eu.start().await_link("us")
        wrong.config["links"][0]["proxy"] = eu.config["links"][0]["proxy"]
        said = self.reload(wrong)
        wrong.await_link("us")
        self.assertNotIn("sesame", said + wrong.text())

    def knock(self, source, first=b""):
        plain = socket.socket()
        self.addCleanup(plain.close)
        plain.settimeout(30)
        plain.bind((source, 0))
        try:
            plain.connect(("127.0.0.1", self.port))
            plain.sendall(first)
        except ConnectionError:
            pass  # turned away
        return plain

    def test_a_proxy_header_is_required_of_listed_addresses_and_refused_from_others(self):
        hub = self.hub(self.link("eu"), proxy_protocol_from=["127.0.0.1"])
        self.knock("127.0.0.2", b"PROXY TCP4 192.0.2.1 192.0.2.2 1 2\r\n")
        hub.await_fact("link.rejected", address=r"^127\.0\.0\.2:", reason="does not speak TLS")
        self.assertIsInstance(tls_peer.dial(self.world, self.port, "eu-1"), OSError)
        hub.await_fact("link.rejected", reason="no valid PROXY header")

    def test_one_address_cannot_use_up_the_handshakes_of_another(self):
        hub = self.hub(self.link("eu"), self.link("ap"), link_handshakes={"rate": "1/h", "burst": 20}, proxy_protocol_from="127.0.0.9")
        for _ in range(25):
            self.knock("127.0.0.9", b"PROXY TCP4 192.0.2.1 192.0.2.2 1 2\r\n")
        await_that("the limit", lambda: hub.metric("mpreg_link_handshakes_total", result="limited") == 5)
        self.partner("eu-1").await_link("us")
        behind = self.knock("127.0.0.9", b"PROXY TCP6 2001:db8::1 2001:db8::2 1 2\r\n")
        with tls_peer.context(self.world, "ap-1", False).wrap_socket(behind) as secure:
            self.assertEqual(secure.recv(8), bytes(8))  # READY
