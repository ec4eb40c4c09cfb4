# SPDX-License-Identifier: Apache-2.0
"""The admin interface: HTTPS, client certificates, token roles, changes that wait their turn, and secrets in output."""
import concurrent.futures
import http.client
import json
import os
import pathlib
import re
import shutil
import signal
import ssl
import subprocess
import unittest
import urllib.request

from world import PATIENCE_SECONDS, World, await_that, free_port, program

TOKENS = "tokens: [{name: viewer, role: read, token_file: viewer}, {name: ops, role: change, token_file: ops}]"
TLS = "tls: {cert_file: web.pem, key_file: web.key%s}"
POLICY = "policy: p\nlinks: [eu]\nexport: {rules: [{id: %s, match: {function: 'a.**'}, action: accept}]}\n"


class AdminCase(unittest.TestCase):
    def setUp(self):
        self.world = World()
        self.addCleanup(self.world.close)
        self.world.make_authority()
        for name in ("us-1", "web", "client"):
            self.world.make_certificate("us", name)
        for name in ("viewer", "ops", "legacy"):
            os.chmod(self.world.write(name, name * 8), 0o600)
        self.bridge = self.world.bridge("us-1", "us", free_port(), [], ["{name: eu, federation: eu, accept: true}"],
                                        link_port=free_port(), policies=[self.world.write("p.yaml", POLICY % "a")])
        self.port = int(self.bridge.admin_url.rpartition(":")[2])
        self.config = pathlib.Path(self.bridge.config_file).read_text(encoding="utf-8")

    def configure(self, admin, more=""):
        self.world.write("us-1.yaml", re.sub(r"(?m)^(admin: .*)}$", rf"\1, {admin}}}", self.config) + more)

    def start(self, admin, more=""):
        self.configure(admin, more)
        self.bridge.start().await_fact("bridge.ready")

    def check(self):
        return subprocess.run([program("mpreg-bridge"), "--config", self.bridge.config_file, "--check"], capture_output=True,
                              text=True, timeout=PATIENCE_SECONDS, check=False)

    def ctl(self, *arguments, token="ops"):
        return self.world.ctl("--admin", f"127.0.0.1:{self.port}", *arguments, MPREG_TOKEN=token * 8)

    def context(self, client=None):
        context = ssl.create_default_context(cafile=self.world.path("ca.pem"))
        if client:
            context.load_cert_chain(self.world.path(client + ".pem"), self.world.path(client + ".key"))
        return context

    def status(self, method, path, token=None, tls=None, body=None):
        connection = (http.client.HTTPSConnection("127.0.0.1", self.port, context=tls, timeout=PATIENCE_SECONDS) if tls
                      else http.client.HTTPConnection("127.0.0.1", self.port, timeout=PATIENCE_SECONDS))
        self.addCleanup(connection.close)
        connection.request(method, path, body, {"Authorization": f"Bearer {token * 8}"} if token else {})
        answer = connection.getresponse()
        answer.read()
        return answer.status


class AdminTokenTest(AdminCase):
    def test_a_read_token_changes_nothing(self):
        self.start(f"{TOKENS}, token_file: legacy, require_token: true")
        for token, reading, changing in ((None, 401, 401), ("other", 401, 401), ("viewer", 200, 403), ("ops", 200, 202), ("legacy", 200, 202)):
            with self.subTest(token):
                self.assertEqual(self.status("GET", "/healthz", token), 200)
                for path in ("/v1/links", "/metrics", "/topology"):
                    self.assertEqual(self.status("GET", path, token), reading)
                self.assertEqual(self.status("POST", "/v1/links/eu/enable", token), changing)
        for path in ("/v1/reload", "/v1/policy/apply", "/v1/policy/rollback", "/alerts/acknowledge"):
            self.assertEqual(self.status("POST", path, "viewer"), 403)
        self.assertIn("has the role read", self.ctl("reload", token="viewer").stderr)
        self.bridge.await_fact("admin.change", token="ops", status=202)
        self.bridge.await_fact("admin.change", token="viewer", status=403)
        self.assertNotIn("opsops", self.bridge.text())

    def test_a_reload_replaces_a_token(self):
        self.start(TOKENS)
        self.assertEqual(self.status("GET", "/v1/links"), 200)
        self.configure(f"{TOKENS}, require_token: true")
        self.world.write("viewer", "fresh" * 8)
        self.assertIn("admin.tokens[viewer].token_file", self.ctl("reload").stdout)
        self.assertEqual([self.status("GET", "/v1/links", token) for token in (None, "viewer", "fresh")], [401, 401, 200])

    def test_a_token_follows_its_file_while_reloads_are_refused(self):
        self.start(f"{TOKENS}, token_file: legacy")
        self.world.write("p.yaml", "[")
        self.assertEqual(self.ctl("reload").returncode, 1)
        for name, fresh in (("ops", "fresh"), ("legacy", "newer")):
            self.world.write(name, fresh * 8)
            await_that("the new token works", lambda fresh=fresh: self.status("GET", "/v1/reload", fresh) == 200)
            self.assertEqual(self.status("GET", "/v1/reload", name), 401)

    def test_a_token_file_that_is_invalid_or_a_duplicate_changes_nothing(self):
        self.start(f"{TOKENS}, require_token: true")
        for text, reason in (("short", "has no token"), ("viewer" * 8, "same secret")):
            self.world.write("ops", text)
            self.bridge.await_fact("admin.token_refused", file="/ops$", reason=reason)
            self.assertEqual([self.status("GET", "/v1/reload", token) for token in (None, "viewer", "ops")], [401, 403, 200])

    def test_ambiguous_or_missing_tokens_are_errors(self):
        for admin, message in (("require_token: true", "no token is configured"), (f"{TOKENS}, token_file: viewer", "same name or secret"),
                               (TOKENS.replace("name: ops", "name: viewer"), "same name or secret"), ("tokens: [x]", "tokens"),
                               (TOKENS.replace("role: read, ", ""), "role")):
            self.configure(admin)
            done = self.check()
            self.assertEqual(done.returncode, 2, admin)
            self.assertIn(message, done.stderr)


class AdminHttpsTest(AdminCase):
    def test_mpregctl_reads_and_changes_over_https(self):
        self.start(f"{TOKENS}, {TLS % ''}")
        self.assertIn("speaks HTTPS", self.ctl("links").stderr)
        self.assertIn("see --admin-ca", self.ctl("--admin", f"https://127.0.0.1:{self.port}", "links").stderr)
        large = self.world.write("large.yaml", POLICY % "b" + "# padding\n" * 30000)
        for verb in (["links"], ["reload"], ["policy", "apply", large]):
            done = self.ctl("--admin-ca", self.world.path("ca.pem"), *verb)
            self.assertEqual(done.returncode, 0, done.stderr)

    def test_a_renewed_certificate_is_served(self):
        self.start(TLS % "")
        before = ssl.get_server_certificate(("127.0.0.1", self.port))
        for ending in (".pem", ".key"):
            shutil.copy(self.world.path("client" + ending), self.world.path("web" + ending))
        self.bridge.popen.send_signal(signal.SIGHUP)
        await_that("another certificate", lambda: ssl.get_server_certificate(("127.0.0.1", self.port)) != before)

    def test_only_health_pages_do_without_a_client_certificate(self):
        self.start(f"{TOKENS}, {TLS % ', ca_file: ca.pem'}")
        self.assertEqual(self.status("GET", "/healthz", tls=self.context()), 200)
        self.assertEqual(self.status("GET", "/v1/links", "ops", self.context()), 403)
        self.assertEqual(self.status("POST", "/v1/reload", "ops", self.context()), 403)
        self.assertEqual(self.status("GET", "/v1/links", tls=self.context("client")), 200)
        self.assertEqual(self.status("POST", "/v1/reload", tls=self.context("client")), 401)
        os.mkdir(self.world.path("other"))
        self.world.make_authority(self.world.path("other"))
        self.world.make_certificate("us", "stranger", authority=self.world.path("other"))
        with self.assertRaises(OSError):
            self.status("GET", "/v1/links", tls=self.context("stranger"))
        done = self.ctl("--admin-ca", self.world.path("ca.pem"), "--admin-cert", self.world.path("client.pem"),
                        "--admin-key", self.world.path("client.key"), "links")
        self.assertEqual(done.returncode, 0, done.stderr)


class AdminTurnTest(AdminCase):
    def test_changes_right_after_a_signal_succeed(self):
        self.start(TOKENS)
        for verb in (["reload"], ["policy", "reload"]) * 3:
            self.bridge.popen.send_signal(signal.SIGHUP)
            done = self.ctl(*verb)
            self.assertEqual(done.returncode, 0, done.stderr)

    def test_a_policy_change_during_another_is_told_to_retry(self):
        self.start(TOKENS)
        connections = [http.client.HTTPConnection("127.0.0.1", self.port, timeout=PATIENCE_SECONDS) for _ in range(2)]
        for connection in connections:
            self.addCleanup(connection.close)
            connection.connect()
        self.assertEqual(self.status("GET", "/healthz"), 200)
        # The bridge finds both requests in one turn of its loop, so the first change cannot have ended.
        self.bridge.popen.send_signal(signal.SIGSTOP)
        os.waitid(os.P_PID, self.bridge.popen.pid, os.WSTOPPED)
        try:
            for connection in connections:
                connection.request("POST", "/v1/policy/reload", b"{}", {"Authorization": "Bearer " + "ops" * 8})
        finally:
            self.bridge.popen.send_signal(signal.SIGCONT)
        answers = [connection.getresponse() for connection in connections]
        self.assertCountEqual([(answer.status, json.load(answer).get("retry")) for answer in answers],
                              [(202, None), (409, True)])

    def test_concurrent_clients_each_get_their_own_outcome(self):
        self.start(TOKENS)
        wrong = self.world.write("wrong.yaml", POLICY.replace("[eu]", "[nowhere]") % "a")
        cases = [(["reload"], "applied"), (["reload", "--dry-run"], "compared"), (["policy", "apply", wrong], "invalid"),
                 (["policy", "reload"], "applied")] * 2
        with concurrent.futures.ThreadPoolExecutor(len(cases)) as pool:
            answers = list(pool.map(lambda case: json.loads(self.ctl("-o", "json", *case[0]).stdout), cases))
        self.assertEqual([answer.get("outcome", answer) for answer in answers], [outcome for _, outcome in cases])


class AdminSecretTest(AdminCase):
    def test_no_output_has_the_secrets_of_a_webhook(self):
        port = free_port()
        host = f"127.0.0.1:{free_port()}"
        monitoring = f"monitoring: {{listen: '127.0.0.1:{port}'}}\n"
        self.start(TOKENS, monitoring + f"alerts: {{webhook: 'http://me:SECRET1@{host}/'}}\n")
        self.configure(TOKENS, monitoring + f"alerts: {{webhook: 'http://me:SECRET2@{host}/'}}\n")
        self.assertRegex(self.ctl("reload").stdout, rf"alerts.webhook.url .*http://\*\*\*@{host}/")
        urls = (f"https://{host}/hooks/SECRET", f"http://{host}?key=SECRET", f"htp://me:SECRET@{host}", f"me:SECRET@{host}/SECRET",
                f"http://me:SECRET SECRET@{host}", f"http://me:1/SECRET@{host}", f"http://me:{'SECRET' * 90}@{host}/ x",
                f"http:/me:SECRET@{host}", f"http://me:SECRET${{@{host}", f"http://me:SECRET@{host}/${{UNSET_VARIABLE}}")
        misplaced = [f"{key} 'http://me:SECRET@{host}/SECRET'{end}" for key, end in (
            ("alerts:", ""), ("alerts: {webhook: {wait:", "}}"), ("alerts: {webhook: [", "]}"), ("alerts: {webhook: {", "}}"))]
        for text in [f"alerts: {{webhook: '{url}'}}" for url in urls] + misplaced:
            with self.subTest(text):
                self.configure(TOKENS, monitoring + text + "\n")
                for done in (self.ctl("reload"), self.check()):
                    self.assertNotIn("SECRET", done.stdout + done.stderr)
                with urllib.request.urlopen(f"http://127.0.0.1:{port}/config/validation", timeout=PATIENCE_SECONDS) as answer:
                    self.assertNotIn(b"SECRET", answer.read())
        self.bridge.stop()
        self.assertNotIn("SECRET", self.bridge.text())

    def test_no_output_has_the_password_of_a_proxy(self):
        self.start(TOKENS)
        link = f"{{name: ap, federation: ap, connect: '127.0.0.1:{free_port()}', proxy: 'http://me:SECRET@127.0.0.1:{free_port()}'}}"
        self.config = self.config.replace("links:\n", f"links:\n  - {link}\n")
        self.configure(TOKENS)
        outputs = [self.ctl("reload"), self.check()]
        self.assertIn("http://***@127.0.0.1", outputs[0].stdout)
        await_that("a dial fails", lambda: self.bridge.link("ap")["session"]["last_reason"])
        outputs += [self.ctl("links"), self.ctl("events"), self.ctl("doctor", "--verbose", self.bridge.config_file)]
        self.bridge.stop()
        self.assertNotIn("SECRET", self.bridge.text() + "".join(done.stdout + done.stderr for done in outputs))


class AdminServiceTest(AdminCase):
    def test_the_reload_command_of_the_unit_reports_the_outcome(self):
        environment = {**os.environ, "RUNTIME_DIRECTORY": self.world.folder}
        self.configure(TOKENS)
        self.bridge.start(env=environment).await_fact("bridge.ready")

        def reload():
            return subprocess.run([program("mpreg-bridge"), "--reload", str(self.bridge.popen.pid)], env=environment,
                                  capture_output=True, text=True, timeout=PATIENCE_SECONDS, check=False)
        self.assertEqual(reload().returncode, 0)
        self.ctl("policy", "apply", "--confirm-within", "1h", self.world.write("b.yaml", POLICY % "b"))
        refused = reload()
        self.assertEqual(refused.returncode, 1)
        self.assertRegex(refused.stderr, "reload refused: .*confirm")
        self.ctl("policy", "confirm")
        self.assertEqual(reload().returncode, 0)
        self.configure("nonsense: 1")
        self.assertIn("reload invalid", reload().stderr)

    def test_only_the_journal_gets_priorities(self):
        log = os.stat(self.world.write("us-1.log", ""))
        self.bridge.start(env={**os.environ, "JOURNAL_STREAM": "1:1"}).await_fact("bridge.ready")
        self.bridge.stop()
        self.bridge.start(env={**os.environ, "JOURNAL_STREAM": f"{log.st_dev}:{log.st_ino}"})
        await_that("an info line", lambda: re.search("(?m)^<6>.*bridge.ready", self.bridge.text()))
        self.configure("allowed_hosts: a.example")
        self.bridge.popen.send_signal(signal.SIGHUP)
        await_that("a warning", lambda: re.search("(?m)^<4>.*config.needs_restart", self.bridge.text()))
