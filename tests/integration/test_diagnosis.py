# SPDX-License-Identifier: Apache-2.0
"""What an operator is told when a bridge, its cluster, a sibling or one of a partner's addresses fails."""
import re
import shutil
import signal
from pathlib import Path

from authority import Authority
from hosts import HostsCase, absent_node, free_address
from world import await_that


def await_finding(host, pattern):
    await_that(f"doctor on {host.name} says {pattern}", lambda: re.search(pattern, host.shell("mpregctl doctor || true")))


class DiagnosisTest(HostsCase):
    def linked(self, of_host=""):
        us, eu = self.first_bridge("us").start(), self.first_bridge("eu").start()
        self.pair(us, eu, f"--export 'math.*' {of_host.format(us.address)}", "--import 'math.*' --prefix us.")
        return us, eu

    def test_a_stopped_bridge_and_its_damaged_database_are_named(self):
        us = self.first_bridge("us").start()
        us.stop()
        self.assertIn("bridge us-1 does not run", us.ctl("doctor --verbose", 2))  # the warning: it has no link
        with open(us.path("state/state.db"), "r+b") as database:
            database.write(b"damaged")
        Path(us.path("state/state.db-wal")).unlink(missing_ok=True)
        self.assertRegex(us.ctl("doctor", 1), r"failed .*state\.db is damaged")

    def test_a_state_dir_that_a_start_cannot_open_is_named(self):
        us = self.first_bridge("us")
        config = Path(us.path("bridge.yaml"))
        text = config.read_text()
        for folder, code, words in (("unmounted/state", 1, "failed +cannot open state_dir .*: No such file or directory"),
                                    ("token", 1, "failed +cannot open state_dir .*: Not a directory"),
                                    ("token/state", 1, "failed +cannot open state_dir .*: Not a directory"),
                                    ("new/", 2, "0 failed")):  # a start creates it; the warning: the bridge has no link
            with self.subTest(folder):
                config.write_text(text.replace("state_dir: state", f"state_dir: {folder}"))
                self.assertRegex(us.ctl("doctor", code), words)

    def test_a_state_dir_that_another_bridge_uses_is_named(self):
        us, eu = self.first_bridge("us"), self.first_bridge("eu").start()
        config = Path(us.path("bridge.yaml"))
        config.write_text(config.read_text().replace("state_dir: state", f"state_dir: {eu.path('state')}"))
        self.assertRegex(us.ctl("doctor", 1), "failed +state_dir .* is in use by another process")
        eu.stop()
        self.assertIn("0 failed", us.ctl("doctor", 2))

    def test_a_partner_stays_blocked_without_a_database_by_the_steps_of_the_runbook(self):
        us, eu = self.linked()
        us.stop()
        shutil.rmtree(us.path("state"))
        authority = Path(us.path("peers/eu.d/ca.pem")).rename(us.path("away.pem"))
        us.start()
        await_finding(eu, "trusts no certificate|does not trust")
        us.ctl("link disable eu")
        authority.rename(us.path("peers/eu.d/ca.pem"))
        await_finding(eu, "disabled")
        self.assertEqual(us.link("eu")["session"]["count"], 0)

    def test_a_new_token_reaches_a_sibling(self):
        us = self.first_bridge("us").start()
        second = self.second_bridge(us).start()
        us.shell("openssl rand -hex 32 > token")
        us.popen.send_signal(signal.SIGHUP)
        await_that("us-1 takes it", lambda: "taken" in us.shell("mpregctl reload && echo taken || true"))
        self.carry(us)
        self.assertEqual(second.read("token"), us.read("token"))
        second.ctl("reload")

    def test_a_bridge_without_its_cluster_fails_and_raises_an_alert(self):
        us = self.first_bridge("us", seed=absent_node()).start()
        self.assertRegex(us.ctl("doctor", 1), "failed +No MPREG server or node of the cluster is connected")
        await_that("the alert begins", lambda: re.search("critical .* cluster-lost", us.shell("mpregctl alerts || true")))

    def test_a_restart_neither_resolves_a_lost_cluster_nor_ends_its_acknowledgement(self):
        us, eu = self.linked()
        us.node.kill()
        firing = await_that("the alert fires", lambda: re.search(r"(cluster-lost:\S+) +firing", us.shell("mpregctl alerts || true")), 120)
        us.ctl(f"alerts --acknowledge {firing[1]}")
        eu.popen.send_signal(signal.SIGSTOP)  # so the stop lasts for some rounds of the alerts
        us.stop()
        eu.popen.send_signal(signal.SIGCONT)
        self.assertNotRegex(us.text(), "alert.resolved.*cluster-lost")
        us.start()
        await_that("it returns as it was", lambda: re.search(r"cluster-lost:\S+ +acknowledged", us.shell("mpregctl alerts || true")))

    def test_an_acknowledgement_names_the_sibling_that_has_the_same_fault_of_its_own(self):
        us, _ = self.linked()
        second = self.second_bridge(us).start()
        await_that("they find each other", lambda: len(us.get_json("/v1/siblings?fresh=1")["bridges"]) == 2)

        def refuse_reload(host):
            host.append("bridge.yaml", "no_such_key: 1\n")
            host.ctl("reload", 1)
            return await_that("the alert fires", lambda: re.search(r"(reload-refused:\S+) +firing", host.shell("mpregctl alerts || true")))[1]

        ours, theirs = refuse_reload(us), refuse_reload(second)
        self.assertIn(f"also fires on us-2, as {theirs}", us.shell(f"mpregctl alerts --acknowledge {ours} 2>&1"))
        self.assertNotIn("also fires", second.shell(f"mpregctl alerts --acknowledge {theirs} 2>&1"))

    def test_siblings_that_have_only_each_other_raise_the_alert(self):
        us = self.first_bridge("us").start()
        self.second_bridge(us).start()
        await_that("the bridge has had its node for some rounds", lambda: us.get_json("/v1/status")["uptime_seconds"] > 6)
        self.assertNotIn("cluster-lost", us.shell("mpregctl alerts || true"))
        us.node.kill()
        await_that("the alert begins", lambda: "cluster-lost" in us.shell("mpregctl alerts || true"))

    def test_the_only_bridge_of_a_partner_is_at_the_first_place(self):
        """Each place has its own schedule of dials, and the partner refuses the first ones."""
        us, eu = self.linked()
        for _ in range(4):
            eu.await_link("us")
            us.stop()
            eu.stop()
            eu.start()
            await_that("dials fail", lambda: sum(link["session"]["dials"] for link in eu.get_json("/v1/links")["links"]) > 4)
            us.start()
        eu.await_link("us")

    def test_the_dialer_names_an_address_that_fails_beside_one_that_works(self):
        wrong = free_address()
        _, eu = self.linked(f"--address {{}}:9443 --address {wrong}:9443")
        await_finding(eu, f"warning +link us: another of the partner's addresses fails: .*{wrong}")

    def test_an_address_with_a_refused_certificate_is_no_fault_of_the_path(self):
        us = self.first_bridge("us").start()
        second = self.second_bridge(us)
        eu = self.first_bridge("eu").start()
        self.pair(us, eu, f"--export 'math.*' --address {us.address}:9443 --address {second.address}:9443", "--import 'math.*' --prefix us.")
        self.carry(us, code=2)  # us-2 does not run yet
        second.ctl("cert ca --out other")
        second.shell("mpregctl cert issue --ca other --federation us --bridge us-2 --out new && mv new.pem us-2.pem && mv new.key us-2.key")
        second.start()

        def verdict():
            found = eu.get_json("/v1/findings")["verdict"]
            return found if found["finding"] == "address-failing" and "certificate verify failed" in found["text"] else None
        found = await_that("eu refuses the certificate of us-2", verdict)
        self.assertEqual(found["party"], "bridge")
        self.assertIn("The fault is in our bridge eu-1, or in the certificate of us", found["text"])

    def test_each_of_a_partners_bridges_has_the_refusal_of_its_own_certificate(self):
        us = self.first_bridge("us").start()
        second = self.second_bridge(us)
        eu = self.first_bridge("eu").start()
        self.pair(us, eu, f"--address {us.address}:9443 --address {second.address}:9443")
        self.carry(us, code=2)  # us-2 does not run yet
        second.start()
        eu.await_far("us-1", "us-2")
        sessions = {one["far_bridge"]: one["name"] for one in eu.get_json("/v1/links")["links"]}
        for suffix in ("pem", "key"):
            shutil.copy(us.path(f"authority/ca.{suffix}"), self.world.path(f"root.{suffix}"))
        root = Authority(self.world, "root")
        root.revoke(us.path("us-1"))
        root.make_list()  # the intermediate authority of us-2 has none
        eu.append("peers/us.yaml", f"crl_file: {self.world.path('root.crl')}\n")
        eu.ctl("reload")
        eu.await_far()
        for bridge, cause, other in (("us-1", "certificate revoked", second), ("us-2", "unable to get certificate CRL", us)):
            def has_dialed_the_other(name=sessions[bridge], cause=cause, other=other):
                has_dialed = f"link.refused link={name} address={other.address}:9443" in eu.text()
                self.assertIn(cause, eu.link(name)["session"]["last_reason"])
                return has_dialed
            await_that(f"the session of {bridge} has dialed the other bridge", has_dialed_the_other, 60)

    def test_a_sibling_that_is_not_ready_is_named(self):
        us, _ = self.linked()
        self.second_bridge(us).start()  # eu does not know its address
        await_finding(us, "warning +on us-2: link eu is down")

    def test_the_listener_names_a_certificate_that_it_refuses(self):
        us, eu = self.linked()
        eu.stop()
        Authority(self.world, "foreign").issue("eu-1")
        for suffix in ("pem", "key"):
            Path(eu.path(f"eu-1.{suffix}")).write_bytes(Path(self.world.path(f"eu-1.{suffix}")).read_bytes())
        eu.start()
        await_finding(us, "at a recent dial of this bridge, .*certificate verify failed")
        self.assertEqual(us.get_json("/v1/findings")["verdict"]["party"], "partner_bridge", "its goodbye is proven, and the dial is not")
        us.stop()
        us.start()
        await_that("the verdict names the certificate", lambda: "in our bridge us-1, or in the certificate of eu" in us.get_json("/v1/findings")["verdict"]["text"])
        self.assertIn("mpregctl cert issue --force", eu.ctl("cert renew --force", 2))

    def test_the_listener_says_that_the_dialer_refuses_its_certificate(self):
        us, _ = self.linked()
        us.stop()
        us.ctl("cert ca --out other")
        us.shell("mpregctl cert issue --ca other --federation us --bridge us-1 --out us-1 --force || true")
        us.start()
        await_that("the verdict names the certificate", lambda: "at the bridge of eu, or in our certificate" in us.get_json("/v1/findings")["verdict"]["text"])
        alert, = (one for one in us.get_json("/v1/alerts")["alerts"] if one["rule"] == "link-down")
        self.assertIn("it does not trust the authority of our certificate", alert["message"])
        said = us.ctl("doctor", 1)
        self.assertEqual(said.count("TLS alert 48"), 1)
        self.assertIn("Dials whose TLS handshake has failed", said)

    def test_a_removed_partner_is_told_that_it_may_be_removed(self):
        us, eu = self.linked()
        us.ctl("peer remove eu")
        await_finding(eu, "or has removed this bridge")

    def test_an_update_says_what_it_repeats_and_what_it_changes(self):
        us, eu = self.linked()
        us.ctl("peer update eu --address 127.0.0.1:1 --out ../update")
        us.ctl("cert ca --out new")
        said = us.ctl("peer update eu --authority new/ca.pem --out ../update")
        self.assertIn("That repeats the last update", said)
        accepted = eu.ctl(f"peer accept ../update --code {re.search(r'update: ([A-Z0-9-]+)', said)[1]}")
        self.assertIn(f"Former address: {us.address} port 9443\neu dials us at 127.0.0.1:1.\nThe link trusts the authority of this update, and drops none", accepted)
        said = us.ctl("peer update eu --address 127.0.0.1:1 --address 127.0.0.1:2 --out ../update")
        self.assertNotIn("Former address", eu.ctl(f"peer accept ../update --code {re.search(r'update: ([A-Z0-9-]+)', said)[1]}"))
        self.assertIn("Later updates stay in effect", eu.ctl("peer accept ../invitation --out ../again"))

    def test_a_restore_names_another_authority(self):
        us = self.first_bridge("us")
        us.ctl("backup ../backup")
        self.assertNotIn("another authority", us.ctl("restore ../backup --force"))
        us.ctl("cert ca --out authority --force")
        self.assertIn("another authority", us.ctl("restore ../backup --force"))
