# SPDX-License-Identifier: Apache-2.0
"""mpregctl cert renew: what it renews, what it keeps, and that calls do not notice."""
import contextlib
import json
import os
import select
import shutil
import signal
import socket
import subprocess
import threading
import time

from authority import DAY, Authority
from load import Load
from partners import PartnersCase
from world import PATIENCE_SECONDS, ROOT, await_that, free_port, program


class RenewCase(PartnersCase):
    def renew(self, *arguments, code=0, folder=""):
        """The state of each file."""
        done = subprocess.run([program("mpregctl"), "cert", "renew", "-o", "json", *arguments], cwd=self.world.path(folder),
                              capture_output=True, text=True, timeout=PATIENCE_SECONDS, check=False)
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        self.said = done.stdout
        return {os.path.basename(one["file"]): one["state"] for one in json.loads(done.stdout)["certificates"]}

    def keep_authority(self, name, folder="authority"):
        os.makedirs(self.world.path(folder), exist_ok=True)
        for kind in ("pem", "key"):
            shutil.copy(self.world.path(f"{name}.{kind}"), self.world.path(f"{folder}/ca.{kind}"))
        return self.world.path(folder)

    def read(self, name):
        with open(self.world.path(name), encoding="ascii") as file:
            return file.read()

    def shown(self, name):
        return json.loads(self.world.ctl("cert", "show", self.world.path(name), "-o", "json").stdout)["certificates"][0]


class RenewFiles(RenewCase):
    def setUp(self):
        super().setUp()
        self.keep_authority("us-ca")
        self.us = self.hub(self.link("eu"), starts=False)
        self.configure()
        self.ca["us"].issue("us-1", start=-250 * DAY, end=115 * DAY)

    def configure(self, **keys):
        self.world.write("bridge.yaml", json.dumps({**self.us.config, **keys}))

    def assert_fails(self, words):
        before = self.read("us-1.pem")
        self.assertEqual(self.renew(code=1), {"us-1.pem": "failed"})
        self.assertIn(words, self.said)
        self.assertEqual(self.read("us-1.pem"), before)

    def test_two_thirds_of_the_lifetime_decide(self):
        for start, end, state in ((-240, 125, "valid"), (-245, 120, "renewed"), (-375, -10, "renewed")):
            with self.subTest(start=start):
                self.ca["us"].issue("us-1", start=start * DAY, end=end * DAY)
                self.assertEqual(self.renew(), {"us-1.pem": state})
                self.assertAlmostEqual(self.shown("us-1.pem")["days_left"], 365 if state == "renewed" else end, delta=1.1)
                self.assertEqual(self.renew(), {"us-1.pem": "valid"})
        self.ca["us"].issue("us-1", start=0, end=DAY + 1)
        self.renew()
        self.assertRegex(self.said, r"is not due before \S+:\d\d(\.000)?Z")

    def test_names_key_chain_owner_mode_and_symbolic_link_stay(self):
        self.ca["us"].issue("us-1", names="DNS:us.example,IP:192.0.2.1", start=-250 * DAY, end=115 * DAY)
        target = self.world.write("target.pem", self.read("us-1.pem") + self.ca["us"].text())
        os.remove(self.world.path("us-1.pem"))
        os.symlink(target, self.world.path("us-1.pem"))
        os.chmod(target, 0o640)
        if os.geteuid() == 0:
            os.chown(target, 54321, 54322)

        def kept():
            status = os.stat(target)
            return status.st_mode, status.st_uid, status.st_gid, self.read("us-1.key"), self.shown("target.pem")["names"]
        before, serial = kept(), self.shown("target.pem")["serial"]
        self.assertEqual(self.renew(), {"us-1.pem": "renewed"})
        self.assertEqual(kept(), before)
        self.assertNotEqual(self.shown("target.pem")["serial"], serial)
        self.assertTrue(self.read("target.pem").endswith(self.ca["us"].text()))
        self.ca["us"].openssl("verify", "-CAfile", "us-ca.pem", "us-1.pem")

    def test_a_key_or_list_in_the_certificates_file_stays(self):
        others = self.read("us-1.key") + self.read("eu-ca.key") + self.ca["us"].make_list()
        self.world.write("us-1.pem", others + self.read("us-1.pem"))
        self.assertEqual(self.renew(), {"us-1.pem": "renewed"})
        self.assertTrue(self.read("us-1.pem").endswith(others))
        self.assertEqual(self.renew(), {"us-1.pem": "valid"})

    def test_a_certificate_that_becomes_a_link_meanwhile_overwrites_nothing(self):
        key, other = self.read("us-ca.key"), self.world.write("other", "unchanged")
        os.remove(self.world.path("authority/ca.key"))
        os.mkfifo(self.world.path("authority/ca.key"))

        def swap():
            # The pipe opens after the certificate was read, and before it is written.
            with open(self.world.path("authority/ca.key"), "w", encoding="ascii") as pipe:
                os.remove(self.world.path("us-1.pem"))
                os.symlink(other, self.world.path("us-1.pem"))
                pipe.write(key)
        threading.Thread(target=swap, daemon=True).start()
        self.assertEqual(self.renew(code=1), {"us-1.pem": "failed"})
        self.assertEqual(self.read("other"), "unchanged")

    def test_a_folder_that_becomes_a_link_meanwhile_redirects_nothing(self):
        key = self.read("us-ca.key")
        for folder in ("certificates", "other"):
            os.mkdir(self.world.path(folder))
        os.rename(self.world.path("us-1.pem"), self.world.path("certificates/us-1.pem"))
        self.world.write("other/us-1.pem", "unchanged")
        self.configure(tls={"cert_file": "certificates/us-1.pem", "key_file": "us-1.key"})
        os.remove(self.world.path("authority/ca.key"))
        os.mkfifo(self.world.path("authority/ca.key"))

        def swap():
            with open(self.world.path("authority/ca.key"), "w", encoding="ascii") as pipe:
                os.rename(self.world.path("certificates"), self.world.path("moved"))
                os.symlink("other", self.world.path("certificates"))
                pipe.write(key)
        threading.Thread(target=swap, daemon=True).start()
        self.assertEqual(self.renew("--ca", "authority"), {"us-1.pem": "renewed"})
        self.assertEqual(self.read("other/us-1.pem"), "unchanged")
        self.assertGreater(self.shown("moved/us-1.pem")["days_left"], 360)

    def test_another_authority_gets_a_signing_request(self):
        self.ca["ap"].issue("us-1", start=-250 * DAY, end=115 * DAY)
        before = self.read("us-1.pem")
        for has_own_authority in (True, False):
            os.remove(self.world.path("us-1.csr"))
            if not has_own_authority:
                shutil.rmtree(self.world.path("authority"))
            self.assertEqual(self.renew(code=2), {"us-1.pem": "requested"})
            self.assertIn("us-1.csr", self.said)
            self.assertEqual(self.read("us-1.pem"), before)
        self.ca["ap"].replace("us-1.pem", self.ca["ap"].run("-in", "us-1.csr", "-days", "365"))
        self.assertEqual(self.renew(), {"us-1.pem": "valid"})
        self.us.start().await_fact("bridge.ready")

    def test_a_failure_changes_nothing(self):
        with open(self.world.path("us-1.pem"), "a", encoding="ascii") as both, open(self.world.path("us-1.key"), encoding="ascii") as key:
            both.write(key.read())
        self.configure(tls={"cert_file": "us-1.pem", "key_file": "us-1.pem"})
        self.assert_fails("also holds the key")
        self.configure()
        shutil.copy(self.world.path("eu-ca.key"), self.world.path("authority/ca.key"))
        self.assert_fails("does not belong")
        os.remove(self.world.path("authority/ca.key"))
        self.assert_fails("--ca")
        self.assertEqual(self.renew("--ca", self.keep_authority("us-ca", "safe")), {"us-1.pem": "renewed"})

    def test_a_missing_key_is_reported_and_stops_no_renewal(self):
        self.ca["us"].issue("us-1", out="admin", start=-250 * DAY, end=115 * DAY)
        self.configure(admin={**self.us.config["admin"], "tls": {"cert_file": "admin.pem", "key_file": "admin.key"}})
        for name in ("us-1", "admin"):
            os.remove(self.world.path(f"{name}.key"))
        for code, state in ((2, "renewed"), (1, "failed")):
            self.assertEqual(self.renew(code=code), {"us-1.pem": state, "admin.pem": state})
            self.assertRegex(self.said, r"(?s)us-1\.key is missing.*admin\.key is missing")
        shutil.rmtree(self.world.path("authority"))
        self.assertEqual(self.renew("--force", code=1), {"us-1.pem": "failed", "admin.pem": "failed"})

    def test_no_certificate_outlives_its_authority(self):
        old = Authority(self.world, "old-ca", end=200 * DAY)
        self.keep_authority("old-ca")
        old.issue("us-1", start=-250 * DAY, end=115 * DAY)
        self.assertEqual(self.renew(), {"us-1.pem": "renewed"})
        self.assertEqual(self.shown("us-1.pem")["not_after"], self.shown("old-ca.pem")["not_after"])
        self.assertEqual(self.renew("--force", code=1), {"us-1.pem": "failed"})
        self.assertIn("replace the authority", self.said)

    def test_errors_elsewhere_do_not_stop_it(self):
        self.ca["us"].issue("us-1", out="admin", start=-250 * DAY, end=115 * DAY)
        self.configure(keepalive="soon", admin={**self.us.config["admin"], "tls": {"cert_file": "admin.pem", "key_file": "admin.key"}})
        os.mkdir(self.world.path("broken"))
        self.world.write("broken/bridge.yaml", "{")
        self.assertEqual(self.renew(code=1), {"us-1.pem": "renewed", "admin.pem": "renewed", "bridge.yaml": "failed"})

    def test_the_folders_of_version_0_3_renew_as_instances(self):
        shutil.copytree(os.path.join(ROOT, "tests/released/stored/8a71192"), self.world.path("etc"))
        shutil.copy(os.path.join(ROOT, "deploy/examples/bridge.yaml"), self.world.path("etc"))
        names = ("af", "ap", "eu", "sa", "us")
        self.assertEqual(self.renew("--force", folder="etc"), {"bridge.yaml": "skipped", **{f"{name}-1.pem": "renewed" for name in names}})
        for name in names:
            self.ca["us"].openssl("verify", "-CAfile", f"etc/{name}/authority/ca.pem", f"etc/{name}/{name}-1.pem")

    def test_a_reload_places_a_certificates_warning_at_its_key(self):
        self.us.start().await_fact("bridge.ready")
        self.world.write("us-1.pem", self.read("us-1.pem") + "".join(self.read("eu-ca.pem").splitlines(True)[1:-1]))
        text = json.dumps(self.us.config, indent=1)
        self.world.write(f"{self.us.name}.yaml", text)
        said = self.world.ctl("--admin", self.us.admin_url, "--token-file", self.world.path("token"), "reload")
        first = text.splitlines().index(' "tls": {') + 1
        self.assertRegex(said.stdout + said.stderr, rf"yaml:{first}:\d+: warning: tls: .*us-1.pem")

    def test_a_fault_in_a_links_trust_hides_none_in_its_certificate(self):
        self.ca["us"].issue("us-1", out="own", start=-9 * DAY, end=-DAY)
        self.us.config["links"] = [self.link("eu", ca_file="absent.pem", cert_file="own.pem", key_file="own.key")]
        config = self.world.write(f"{self.us.name}.yaml", json.dumps(self.us.config))
        self.us.start().await_fact("bridge.ready")
        runs = {"--check": subprocess.run([program("mpreg-bridge"), "--check", "--config", config], capture_output=True, text=True,
                                          timeout=PATIENCE_SECONDS, check=False),
                "doctor": self.world.ctl("doctor", config),
                "backup": self.world.ctl("backup", self.world.path("saved"), "--config", config),
                "cert show": self.world.ctl("--admin", self.us.admin_url, "--token-file", self.world.path("token"), "cert", "show")}
        said = {verb: done.stdout + done.stderr for verb, done in runs.items()} | {"log": str(self.us.facts("certificate.refused"))}
        for verb, words in said.items():
            self.assertIn("absent.pem cannot be read", words, verb)
            self.assertIn("own.pem has expired", words, verb)

    def test_an_overdue_renewal_alerts_until_it_is_done(self):
        def firing():
            return [one["rule"] for one in self.us.get_json("/v1/alerts")["alerts"] if one["state"] == "firing"]
        self.ca["us"].issue("us-1", start=-280 * DAY, end=85 * DAY)
        self.us.start().await_fact("bridge.ready")
        await_that("the alert fires", lambda: firing() == ["renewal-overdue"])
        self.renew()
        await_that("the alert resolves", lambda: not firing())


class RenewUnderLoad(RenewCase):
    def test_a_renewal_during_a_handshake_reaches_the_far_side(self):
        us = self.hub(self.link("eu"))
        listener, other_end = self.enterContext(socket.create_server(("127.0.0.1", 0))), {}
        eu = self.partner("eu-1", connect=f"127.0.0.1:{listener.getsockname()[1]}")

        def relay_once(seconds):
            """A proxy from eu to us that moves only when it is called."""
            for source in select.select([listener, *other_end], [], [], seconds)[0]:
                if source is listener:
                    ends = self.enterContext(listener.accept()[0]), self.enterContext(socket.create_connection(("127.0.0.1", self.port)))
                    other_end.update(zip(ends, reversed(ends)))
                else:
                    with contextlib.suppress(OSError):
                        other_end[source].sendall(source.recv(65536))
        relay_once(PATIENCE_SECONDS)  # the connection
        relay_once(PATIENCE_SECONDS)  # the ClientHello
        self.assertTrue(select.select(list(other_end), [], [], PATIENCE_SECONDS)[0], "the old certificate is on its way")
        self.ca["us"].issue("us-1", end=100 * DAY)
        self.reload(us)
        end = self.shown("us-1.pem")["not_after"]
        await_that("eu sees the new certificate", lambda: relay_once(0) or eu.link("us")["session"]["far_certificate_ends_at"] == end)

    def test_twenty_renewals_on_both_sides_fail_no_call(self):
        port, sides, nodes = free_port(), {}, {}
        links = {"us": self.link("eu"), "eu": self.link("us", accept=None, connect=f"127.0.0.1:{port}")}
        for name, far in (("us", "eu"), ("eu", "us")):
            nodes[name] = self.world.node(f"{name}-node", name, free_port(), [], [(f"text.{'upper' if name == 'us' else 'reverse'}", "")])
            nodes[name].start().await_fact("node.ready")
            self.keep_authority(f"{name}-ca", f"{name}-authority")
            rules = {"rules": [{"id": "text", "match": {"function": "text.*"}, "action": "accept"}]}
            self.world.write(f"{name}-policy.yaml", json.dumps({"policy": name, "federation": name, "links": [far], "export": rules, "import": rules}))
        for name in ("us", "eu"):
            self.ca[name].issue(f"{name}-1", start=0, end=10)
            sides[name] = self.bridge(f"{name}-1", [links[name]], policies=[f"{name}-policy.yaml"],
                                      cluster={"cluster_id": name, "listen": f"ws://127.0.0.1:{free_port()}", "seeds": nodes[name].url},
                                      **({"link_listen": f"127.0.0.1:{port}"} if name == "us" else {}))
        nodes["eu"].await_knows("text.upper")
        nodes["us"].await_knows("text.reverse")
        loads = [Load(nodes["eu"], "text.upper", str.upper, clients=1), Load(nodes["us"], "text.reverse", lambda text: text[::-1], clients=1)]
        self.world.helpers += loads
        first_end = time.time() + 10
        for count in range(1, 21):
            for name, bridge in sides.items():
                self.assertEqual(self.renew("--force", "--config", bridge.config_file, "--ca", f"{name}-authority"), {f"{name}-1.pem": "renewed"})
                if count % 4 != 0:
                    bridge.popen.send_signal(signal.SIGHUP)  # saves the second that the file watcher waits
            await_that("both bridges take it", lambda count=count: all(len(one.facts("certificate.renewed")) >= count for one in sides.values()))
            for load in loads:
                load.await_more(8)
        await_that("the first certificates have expired", lambda: time.time() > first_end)
        for name, far in (("us", "eu"), ("eu", "us")):
            end = self.shown(f"{far}-1.pem")["not_after"]
            await_that("the link uses the last certificate", lambda name=name, far=far, end=end:
                       sides[name].link(far)["session"]["far_certificate_ends_at"] == end)
            self.assertEqual(sides[name].link(far)["session"]["count"], 1)
        for load in loads:
            load.stop()
            self.assertEqual((load.failed, load.unanswered()), ([], 0))
