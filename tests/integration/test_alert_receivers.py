# SPDX-License-Identifier: Apache-2.0
"""Alerts on their way to a real Alertmanager, and to a receiver with TLS that asks for patience."""
import http.server
import json
import os
import pathlib
import shutil
import ssl
import subprocess
import threading
import urllib.request

from test_admin_access import TOKENS, AdminCase
from world import PATIENCE_SECONDS, ROOT, await_that, free_port

ALERTMANAGER = shutil.which("prometheus-alertmanager") or os.path.join(ROOT, "build", "tools", "prometheus-alertmanager")
ALERTS = "alerts: {webhook: {wait: 0s, %s}, rules: [{name: gone, when: link_down, for: 0s}]}\n"


class Busy(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        self.rfile.read(int(self.headers["Content-Length"]))
        self.send_response(429)
        self.send_header("Retry-After", "120")
        self.send_header("Content-Length", "0")
        self.end_headers()

    def log_message(self, *unused):
        pass


class AlertReceiverTest(AdminCase):
    def relocated_alertmanager(self):
        """Debian's build reads its templates from a fixed folder, which an unpacked package lacks. This copy looks in its own."""
        folder = "usr/share/prometheus/alertmanager"
        os.makedirs(self.world.path(f".{folder}"))
        for name in ("default.tmpl", "email.tmpl"):
            self.world.write(f".{folder}/{name}", "")
        copy = pathlib.Path(self.world.path("alertmanager"))
        copy.write_bytes(pathlib.Path(ALERTMANAGER).read_bytes().replace(f"/{folder}".encode(), f".{folder}".encode()))
        copy.chmod(0o755)
        return copy

    def start_alertmanager(self):
        """Returns the URL of its alerts."""
        address = f"127.0.0.1:{free_port()}"
        config = self.world.write("manager.yaml", "route: {receiver: nobody}\nreceivers: [{name: nobody}]\n")
        manager = subprocess.Popen([self.relocated_alertmanager(), f"--config.file={config}", "--storage.path=data", "--log.level=error",
                                    f"--web.listen-address={address}", "--cluster.listen-address="], cwd=self.world.folder)
        self.addCleanup(manager.wait)
        self.addCleanup(manager.kill)
        return f"http://{address}/api/v2/alerts"

    def test_alertmanager_shows_and_resolves_an_alert(self):
        url = self.start_alertmanager()

        def active():
            with urllib.request.urlopen(url, timeout=PATIENCE_SECONDS) as answer:
                return [[alert["labels"][key] for key in ("alertname", "subject", "bridge", "severity")] for alert in json.load(answer)]
        await_that("Alertmanager answers", lambda: active() == [])
        settings = "state_dir: state\n" + ALERTS % f"url: '{url}', format: alertmanager"
        self.start(TOKENS, settings.replace("for: 0s", "for: 0s, severity: critical"))
        self.assertEqual(await_that("the alert arrives", active), [["gone", "eu", "us-1", "critical"]])
        self.configure(TOKENS, settings)
        self.ctl("reload")
        await_that("the warning replaces it", lambda: active() == [["gone", "eu", "us-1", "warning"]])
        self.assertEqual(self.bridge.stop(), 0)
        self.world.make_certificate("us", "us-9")
        self.config = self.config.replace("us-1", "us-9")
        self.start(TOKENS, settings)
        await_that("the new name replaces the old one", lambda: active() == [["gone", "eu", "us-9", "warning"]])
        self.ctl("link", "disable", "eu")
        await_that("it is resolved", lambda: active() == [])

    def test_ca_file_and_retry_after(self):
        server = http.server.HTTPServer(("127.0.0.1", 0), Busy)
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(self.world.path("web.pem"), self.world.path("web.key"))
        server.socket = context.wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.serve_forever, daemon=True).start()
        self.addCleanup(server.server_close)
        self.addCleanup(server.shutdown)
        url = f"url: 'https://127.0.0.1:{server.server_port}/'"
        self.world.ctl_ok("cert", "ca", "--out", self.world.path("stranger"))
        self.start(TOKENS, ALERTS % f"{url}, ca_file: stranger/ca.pem")
        self.bridge.await_fact("alert.not_sent", reason="certificate")
        os.mkfifo(self.world.path("pipe"))
        self.configure(TOKENS, ALERTS % f"{url}, ca_file: pipe")
        self.ctl("reload")
        self.bridge.await_fact("alert.not_sent", reason="must not be a pipe")
        self.configure(TOKENS, ALERTS % f"{url}, ca_file: ca.pem")
        self.ctl("reload")
        self.bridge.await_fact("alert.not_sent", reason="429", again_in_ms=120000)
