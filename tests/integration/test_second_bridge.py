# SPDX-License-Identifier: Apache-2.0
"""backup --sibling and restore: a second bridge, and the changes that follow it."""
import ctypes
import os
import re
import shutil
import subprocess
import unittest

from authority import Authority
from hosts import HostsCase, absent_node
from world import Bridge, await_that

PR_CAPBSET_DROP, CAP_DAC_OVERRIDE, CAP_DAC_READ_SEARCH = 24, 1, 2


class SecondBridge(HostsCase):
    def test_a_partner_that_listens_takes_it_unchanged_and_a_block_comes_along(self):
        us, eu, ap = (self.first_bridge(name).start() for name in ("us", "eu", "ap"))
        self.pair(eu, us, "--import 'math.*' --prefix us.", "--export 'math.*'")
        self.pair(ap, us)
        us.ctl("link disable ap")
        second = self.second_bridge(us)
        self.assertIn("Disabled links: ap\n", second.said)
        self.assertNotIn(us.read("authority/ca.key").encode(), b"".join(file[0] for file in second.files().values()))
        self.assertNotIn("us-1.key", second.files())
        second.start()
        eu.await_far("us-1", "us-2")
        self.assertEqual(second.link("ap")["state"], "disabled")
        self.assertEqual({one["far_bridge"]: one["authority"] for one in eu.json("cert show")["far_bridges"]}, {"us-1": "CN=us", "us-2": "CN=us"})
        self.assertIn("renewed", second.ctl("cert renew --force"))
        renewed = second.files()
        self.carry(us)
        self.assertEqual({name for name, file in second.files().items() if renewed.get(name) != file and "state/" not in name}, {"restored.json"})
        us.stop()
        eu.await_far("us-2")
        eu.node.await_knows("us.math.add")
        self.assertEqual(eu.node.call("us.math.add", 1, 2), 3)
        self.assertIn("root's key", second.ctl("backup --sibling us-3 ../bundle", 1))

    def test_one_command_carries_each_change_and_keeps_edits(self):
        us, eu = self.first_bridge("us").start(), self.first_bridge("eu").start()
        second = self.second_bridge(us).start()
        self.pair(eu, us)
        us.ctl("backup --sibling us-2 ../with-eu")
        self.carry(us)
        eu.await_far("us-1", "us-2")

        policy = "peers/eu.d/policy.yaml"
        second.append(policy, "# mine\n")
        code = eu.json(f"peer update us --address {eu.address}:9443 --address {eu.address}:1 --out ../update")["code"]
        us.ctl(f"peer accept ../update --code {code}")
        self.carry(us)
        self.assertIn(f"{eu.address}:1", second.read("peers/eu.yaml"))
        us.append(policy, "# theirs\n")
        for _ in range(2):
            self.assertIn("policy.yaml was edited here and stays", self.carry(us, code=2))
        self.assertTrue(second.read(policy).endswith("# mine\n"))
        self.carry(us, "--force")
        self.assertEqual((second.read(policy), second.read(f"{policy}.~1~")[-7:]), (us.read(policy), "# mine\n"))

        second.append("peers/eu.yaml", "bandwidth: 10Mbit\n")
        us.ctl("peer remove eu")
        self.carry(us)
        eu.await_far()
        self.assertIn("10Mbit", second.read("peers/eu.yaml.~2~"))
        self.assertIn("newer files", second.ctl("restore ../with-eu", 1))
        self.assertFalse(os.path.exists(second.path("peers/eu.yaml")))

    @unittest.skipUnless(os.geteuid() == 0, "mpregctl must be able to read a file that the bridge cannot")
    def test_an_update_repairs_permissions_before_it_reloads(self):
        def obey_permissions():
            for capability in (CAP_DAC_OVERRIDE, CAP_DAC_READ_SEARCH):
                assert ctypes.CDLL(None).prctl(PR_CAPBSET_DROP, capability, 0, 0, 0) == 0
        us, eu = self.first_bridge("us").start(), self.first_bridge("eu").start()
        self.pair(eu, us)
        second = self.second_bridge(us)
        Bridge.start(second, preexec_fn=obey_permissions)
        eu.await_far("us-1", "us-2")
        os.chmod(second.path("peers/eu.yaml"), 0)
        self.assertIn("Permission denied", second.ctl("reload", 1))
        self.carry(us)
        self.assertEqual(second.files()["peers/eu.yaml"], us.files()["peers/eu.yaml"])

    def test_each_bridge_keeps_its_own_signing_requests(self):
        us, eu = self.first_bridge("us").start(), self.first_bridge("eu").start()
        self.pair(eu, us)
        second = self.second_bridge(us)
        for host in (us, second):
            self.world.write(f"{host.name}/peers/eu.d/own.csr", host.name)
        self.carry(us, "--files-only")
        self.assertEqual(second.read("peers/eu.d/own.csr"), "us-2")

    def test_a_partner_removed_at_the_sibling_does_not_return(self):
        us, eu = self.first_bridge("us").start(), self.first_bridge("eu").start()
        self.pair(eu, us)
        second = self.second_bridge(us)
        second.ctl("peer remove eu --files-only")
        self.carry(us, "--files-only")
        self.assertEqual(second.json("peer list --files-only")["peers"], [])

    def test_a_host_that_is_set_up_under_a_new_name_loses_the_partners_files_of_the_old_one(self):
        us, eu = self.first_bridge("us").start(), self.first_bridge("eu").start()
        self.pair(eu, us)
        us.ctl("peer update eu --address old.example:9443 --out ../update")
        second = self.second_bridge(us)
        us.ctl("peer remove eu")
        us.ctl("backup --sibling us-3 ../bundle")
        said = second.ctl(f"restore ../bundle --address {second.address} --force --files-only")
        for name in ("peers/eu.yaml", "peers/eu.d/update.json"):
            self.assertEqual((said.count(f"Removed {name},"), name in second.files()), (1, False), said)

    def test_a_companys_authority_gets_a_request(self):
        company = Authority(self.world, "company")
        us = self.first_bridge("us", "--authority ../company.pem", seed=absent_node())
        company.issue("us-1", out="signed")
        for kind in ("pem", "key"):
            shutil.copy(self.world.path(f"signed.{kind}"), us.path(f"us-1.{kind}"))
        second = self.second_bridge(us, code=2)
        self.assertIn("sign us-2.csr", second.said)
        request = subprocess.check_output(["openssl", "req", "-noout", "-text", "-in", second.path("us-2.csr")], text=True)
        self.assertIn("URI:spiffe://mpreg/federation/us/bridge/us-2", request)
        self.assertFalse(os.path.exists(second.path("authority")))
        key = second.read("us-2.key")
        company.openssl("x509", "-req", "-in", second.path("us-2.csr"), "-CA", "company.pem", "-CAkey", "company.key",
                        "-copy_extensions", "copy", "-out", second.path("us-2.pem"))
        self.carry(us, "--files-only")
        self.assertEqual(second.read("us-2.key"), key)

    def test_both_bridges_move_to_a_companys_root_by_the_steps_of_the_manual(self):
        def update():
            eu.ctl(f"peer accept ../update --code {us.json('peer update eu --authority ../root.pem --out ../update')['code']}")

        def assert_no_warning():
            for host in (us, second):
                self.assertNotRegex(host.shell("mpreg-bridge --check --config bridge.yaml"), "warning: .*(authority|certificate)")
        root = Authority(self.world, "root")
        issuer = Authority(self.world, "issuer", root)
        us, eu = self.first_bridge("us").start(), self.first_bridge("eu").start()
        self.pair(eu, us, "--import 'math.*' --prefix us.", "--export 'math.*'")
        second = self.second_bridge(us).start()
        eu.await_far("us-1", "us-2")
        update()
        self.carry(us)
        for host in (us, second):
            os.rename(host.path("authority"), self.world.path(f"former-{host.name}"))
            host.ctl("cert renew --force", 2)
            root.replace(f"{host.name}/{host.name}.pem", issuer.run("-in", host.path(f"{host.name}.csr"), "-days", "90") + issuer.text())
            assert_no_warning()
        await_that("eu sees the new root", lambda: [one["authority"] for one in eu.json("cert show")["far_bridges"]] == ["CN=root"] * 2)
        await_that("us has no old connection", lambda: not any(one["outdated"] for one in us.json("cert show")["far_bridges"]))
        update()
        shutil.copy(self.world.path("root.pem"), us.path("own-authority.pem"))
        self.carry(us)
        assert_no_warning()
        self.assertEqual([eu.read("peers/us.d/ca.pem"), second.read("own-authority.pem")], [root.text()] * 2)
        self.assertFalse(os.path.exists(second.path("authority")))
        us.stop()
        second.stop()
        second.start()
        eu.await_far("us-2")
        eu.node.await_knows("us.math.add")
        self.assertEqual(eu.node.call("us.math.add", 1, 2), 3)

    def test_a_certificate_with_only_a_dns_name_has_the_authority_that_siblings_need(self):
        us = self.first_bridge("us", "--identity bridge.us.example", seed=absent_node())
        self.second_bridge(us)
        root = us.read("authority/ca.pem")
        self.assertIn(root, us.read("us-1.pem"))
        os.remove(us.path("us-1.pem"))
        us.ctl("cert issue --ca authority --name bridge --dns bridge.us.example --out us-1 --force")
        self.assertIn(root, us.read("us-1.pem"))
        self.world.write("us-1/us-1.pem", us.read("us-1.pem").replace(root, ""))
        us.ctl("cert renew --force")
        self.assertIn(root, us.read("us-1.pem"))

    @unittest.skipUnless(os.geteuid() == 0, "only root can look as another user")
    def test_doctor_names_an_unreadable_authority_only_if_siblings_need_it(self):
        def is_named():
            return any("to accept its siblings" in one["text"] for one in us.json("doctor --user nobody", 1)["checks"])
        us = self.first_bridge("us", seed=absent_node())
        root, whole = us.read("authority/ca.pem"), us.read("us-1.pem")
        self.second_bridge(us)
        self.assertFalse(is_named())
        self.world.write("us-1/us-1.pem", whole.replace(root, ""))
        self.assertTrue(is_named())
        self.world.write("us-1/own-authority.pem", root)
        self.assertFalse(is_named())

    def test_a_sibling_that_was_never_met_is_named_by_both(self):
        us = self.first_bridge("us", "--far eu", seed=absent_node()).start()
        second = self.second_bridge(us).start()
        for host, other in ((us, "us-2"), (second, "us-1")):
            self.assertIn(f"sibling {other} cannot be asked, and may still serve eu", host.ctl("link disable eu --all", 2))
            self.assertIn(f"{other} cannot be asked: it has not been met", host.shell("mpregctl doctor || true"))
        self.assertIn("Disabled here: eu\n", self.carry(us))
        us.ctl("status --forget us-2")
        us.ctl("link disable eu --all")

    def test_a_seed_on_loopback_does_not_go_to_another_host(self):
        """No bridge is started, so nothing is sent to these addresses."""
        us, second = self.first_bridge("us", seed=absent_node()), self.new_host("us-2")
        command = "mpregctl backup --sibling us-2 - | ssh us-2 mpregctl restore - --address 203.0.113.2 --force"
        self.assertIn("could never meet", us.shell(command, 1))
        us.ctl("backup ../backup")
        self.assertIn("joins the node on this host", us.ctl("restore ../backup --address 203.0.113.1 --force", 2))
        us.shell(command, 2)  # this host has neither address
        self.assertIn("seeds: ['ws://203.0.113.1:9100']", second.read("bridge.yaml"))

    def test_a_new_token_comes_along_and_the_changes_are_listed(self):
        us, eu = self.first_bridge("us").start(), self.first_bridge("eu").start()
        second = self.second_bridge(us).start()
        self.pair(eu, us)
        self.assertIn("Links added: eu\nLinks removed: none\n", self.carry(us))
        us.ctl("peer remove eu")
        us.append("token.new", "a" * 64)
        os.replace(us.path("token.new"), us.path("token"))
        self.assertRegex(self.carry(us), r"(?s)Wrote token\n.*Links added: none\nLinks removed: eu\n")
        shutil.copy(second.path("token"), second.path("given"))
        us.append("token.new", "b" * 64)
        os.replace(us.path("token.new"), us.path("token"))
        self.carry(us, "-T given")
        second.ctl("reload")

    def test_an_update_from_an_older_backup_or_another_federation_needs_force(self):
        us, eu = (self.first_bridge(name, seed=absent_node()) for name in ("us", "eu"))
        us.ctl("backup ../before-sibling")
        second = self.second_bridge(us)
        us.ctl("backup ../with-sibling")
        for backup in ("with-sibling", "before-sibling"):
            us.shell(f"mpregctl cert ca --out new --name {backup} && rm -r authority && mv new authority && "
                     "mpregctl cert issue --ca authority --federation us --bridge us-1 --out us-1 --force")
            self.assertRegex(self.carry(us, "--files-only"), r"(?s)another authority.*a new key")
            us.ctl(f"restore ../{backup} --force")
            before = second.files()
            for _ in range(2):
                self.assertIn("older backup", self.carry(us, "--files-only", 1))
            self.assertEqual(second.files(), before)
            self.carry(us, "--files-only --force")
        eu.ctl("backup --sibling us-2 ../bundle")
        self.assertIn("another federation", second.ctl("restore ../bundle", 1))

    def test_mistakes_are_refused(self):
        us = self.first_bridge("us", seed=absent_node())
        self.assertIn("another name", us.ctl("backup --sibling us-1 ../bundle", 1))
        self.assertIn("'../x'", us.ctl("backup --sibling ../x ../bundle", 64))
        us.ctl("backup --sibling us-2 ../bundle")
        before = us.files()
        self.assertRegex(us.ctl("restore ../bundle", 1), "for the bridge us-2, and bridge.yaml is not that bridge.*--address")
        self.assertIn("--force", us.ctl("restore ../bundle --address 127.0.0.2", 1))
        self.assertEqual(us.files(), before)


class UnmetSiblingTest(HostsCase):
    def test_a_change_is_not_reported_as_done_on_it(self):
        us, eu = (self.first_bridge(name, seed=absent_node()).start() for name in ("us", "eu"))
        self.pair(us, eu)
        us.ctl("backup --sibling us-2 ../us-2.bundle")
        self.assertEqual(re.findall(r"(?m)^(\S+): link eu", us.ctl("cache purge eu", 2)), ["us-1"])
