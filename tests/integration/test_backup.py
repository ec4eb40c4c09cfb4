# SPDX-License-Identifier: Apache-2.0
"""mpregctl backup and restore: what a backup holds, and what a restore refuses."""
import hashlib
import json
import os
import pwd
import shutil
import sqlite3
import unittest
from pathlib import Path

from hosts import Host, HostsCase, absent_node, printed_commands


class BackupCase(HostsCase):
    def setUp(self):
        super().setUp()
        self.us = self.first_bridge("us", "--far eu", seed=absent_node())
        self.backup = Path(self.world.path("backup"))
        self.new = Host(self.world, "new")

    def restore(self, options="", code=0):
        return self.new.ctl(f"restore ../backup --config bridge.yaml {options}", code)

    def rewrite(self, change):
        """Change the head of the backup, and give it a fitting digest."""
        _, head, data = self.backup.read_bytes().split(b"\n", 2)
        head = json.loads(head)
        change(head)
        rest = json.dumps(head).encode() + b"\n" + data
        self.backup.write_bytes(f"mpreg-bundle/1 {hashlib.sha256(rest).hexdigest()}\n".encode() + rest)


class BackupOfState(BackupCase):
    def test_a_database_that_is_not_found_is_named(self):
        self.us.start()
        os.rename(self.us.path("state"), self.us.path("elsewhere"))
        self.assertIn("the backup lacks", self.us.ctl("backup ../running", 2))
        self.us.kill()
        self.assertIn("the backup lacks", self.us.ctl("backup ../stopped"))

    def test_a_running_bridge_moves_to_a_new_host_with_its_block_and_audit(self):
        self.us.start().ctl("link disable eu")
        new = self.new_host("us-3")
        printed = printed_commands("tasks/backup.md", "Move to another host")
        backup, restore = (command for _, command in printed if command.startswith("mpregctl"))
        self.assertIn("Keep it secret", self.us.shell(backup))
        self.assertEqual(os.stat(self.us.path("us.backup")).st_mode & 0o777, 0o600)
        shutil.copy(self.us.path("us.backup"), new.folder)
        self.assertIn("Disabled links: eu\nLinks that are enabled again: none\n", new.shell(restore.replace("10.0.0.3", new.address)))
        self.assertEqual(new.read("bridge.yaml"), self.us.read("bridge.yaml").replace(self.us.address, new.address))
        self.assertEqual(new.start().link("eu")["state"], "disabled")
        self.assertIn("disable", new.ctl("audit"))
        new.ctl("audit verify")

    def test_later_blocks_stay(self):
        self.us.start().ctl("backup ../backup")
        self.us.ctl("link disable eu")
        self.us.ctl("link disable ap --all --force")
        self.assertIn("stop it first", self.us.ctl("restore ../backup --force", 1))
        self.us.kill()
        before = self.us.files()
        self.assertIn("would be lost: none", self.us.ctl("restore ../backup", 1))
        self.assertEqual(self.us.files(), before)
        self.assertEqual(sorted(self.us.json("restore ../backup --force")["blocks"]), ["ap", "eu"])
        self.assertEqual(self.us.files()["state/state.db.~1~"], before["state/state.db"])
        self.assertEqual(self.us.json("restore ../backup")["changed"], [])
        self.assertEqual(self.us.start().link("eu")["state"], "disabled")
        self.assertEqual(list(self.us.get_json("/v1/partners")["blocks"]), ["ap"])

    def test_a_later_block_in_a_file_becomes_a_stored_one(self):
        self.us.start().ctl("backup ../backup")
        self.us.stop()
        self.world.write("us-1/bridge.yaml", self.us.read("bridge.yaml").replace("{name: eu,", "{name: eu, enabled: false,"))
        self.us.ctl("restore ../backup --force")
        self.assertEqual(self.us.start().link("eu")["state"], "disabled")
        self.us.ctl("link enable eu")
        self.assertNotEqual(self.us.link("eu")["state"], "disabled")

    def test_a_block_in_a_file_counts_as_a_stored_one_does(self):
        self.world.write("us-1/peers/ap.yaml", "name: ap\nfederation: ap\naccept: true\nca_file: ../authority/ca.pem\n")
        self.us.ctl("backup ../open")
        self.us.append("peers/ap.yaml", "enabled: false\n")
        self.us.ctl("backup ../blocked")
        self.us.append("peers/ap.yaml", "# later\n")
        self.assertIn("Disabled links: ap\nLinks that are enabled again: none\n", self.us.ctl("restore ../blocked --force"))
        self.assertIn("Blocks that would be lost: ap\n", self.us.ctl("restore ../open --dry-run", 2))
        self.assertIn("would be lost: ap", self.us.ctl("restore ../open", 1))
        self.assertIn("Disabled links: none\nLinks that are enabled again: ap\n", self.us.ctl("restore ../open --force", 2))
        self.us.append("peers/ap.yaml", "enabled: false\n")
        self.us.append("bridge.yaml", "[")
        self.assertIn("the blocks by `enabled: false` here are unknown", self.us.ctl("restore ../open --force"))

    def test_a_block_in_a_file_that_a_restore_leaves_alone_is_not_lost(self):
        self.world.write("us-1/bridge.yaml", self.us.read("bridge.yaml").replace("peers_dir: peers", "peers_dir: ../outside"))
        os.mkdir(self.world.path("outside"))
        self.us.ctl("backup ../backup", 2)
        self.world.write("outside/ap.yaml", "{name: ap, federation: ap, accept: true, ca_file: ../us-1/authority/ca.pem, enabled: false}")
        self.assertEqual(self.us.json("restore ../backup --dry-run")["lost_blocks"], {})

    def test_a_block_in_the_links_of_the_configuration_counts_too(self):
        self.us.ctl("backup ../open")
        self.world.write("us-1/bridge.yaml", self.us.read("bridge.yaml").replace("{name: eu,", "{name: eu, enabled: false,"))
        self.us.ctl("backup ../blocked")
        self.assertEqual(self.us.json("restore ../open --force", 2)["lost_blocks"], {"eu": {"eu": True}})
        self.assertEqual(self.us.json("restore ../blocked --force")["blocks"], {"eu": {"eu": True}})

    def test_a_dry_run_beside_the_running_bridge_shows_what_would_be_undone(self):
        self.us.start().ctl("backup ../backup")
        self.us.ctl("link disable eu")
        self.us.append("us-eu.yaml", "# later\n")
        said = self.us.ctl("restore ../backup --dry-run")
        self.assertRegex(said, r"(?s)Would write us-eu.yaml\n.*\n-# later\n")
        self.us.kill()
        self.us.append("bridge.yaml", "damaged: [\n")
        before = self.us.files()
        plan = self.us.json("restore ../backup --dry-run --force")
        self.assertEqual((plan["bridge"], list(plan["lost_blocks"])), ("us-1", []))
        self.assertEqual(self.us.files(), before)
        self.assertEqual(self.us.json("restore ../backup --force")["changed"], plan["changed"])

    def test_a_dry_run_makes_no_folder(self):
        self.us.ctl("backup ../backup")
        self.assertIn("Would write us-1.key", self.new.ctl("restore ../backup --config more/bridge.yaml --dry-run"))
        self.assertFalse(os.path.exists(self.new.path("more")))

    def test_unshare_makes_no_claim_about_the_time_without_records(self):
        Path(self.us.path("us-eu.yaml")).write_text(
            "policy: eu\nfederation: us\nlinks: eu\nexport:\n  rules:\n    - {id: math, match: {function: 'math.*'}, action: accept}\n")
        self.us.start()
        self.assertIn("The bridges that answer have seen no recent publication, and no call in the recorded part of the last 16 days", self.us.ctl("unshare eu --export math.add --yes"))

    def test_state_dir_may_be_a_link_to_another_disk(self):
        self.us.start().ctl("backup ../backup")
        os.mkdir(self.world.path("disk"))
        os.symlink("../disk", self.new.path("state"))
        self.restore()
        self.assertIn("state.db", os.listdir(self.world.path("disk")))

    def test_the_journal_of_a_killed_bridge_is_in_the_backup(self):
        self.us.start().kill()
        writer = sqlite3.connect(self.us.path("state/state.db"))
        self.addCleanup(writer.close)
        with writer:
            writer.execute("INSERT INTO recorded VALUES(1, 2)")
        self.assertGreater(os.path.getsize(self.us.path("state/state.db-wal")), 0)
        self.us.ctl("backup ../backup")
        self.restore()
        reader = sqlite3.connect(self.new.path("state/state.db"))
        self.addCleanup(reader.close)
        self.assertEqual(reader.execute("SELECT until FROM recorded WHERE since = 1").fetchall(), [(2,)])

    def test_a_damaged_database_is_not_saved_but_is_replaced(self):
        self.us.start().ctl("backup ../backup")
        self.us.kill()
        os.remove(self.us.path("state/state.db-wal"))
        Path(self.us.path("state/state.db")).write_bytes(b"x" * 8192)
        self.assertIn("is damaged", self.us.ctl("backup ../second", 1))
        self.assertIn("blocks and unshares here are unknown", self.us.ctl("restore ../backup --force"))
        self.us.start()


class BackupOfFiles(BackupCase):
    def test_files_and_modes_return_and_a_repeat_changes_nothing(self):
        self.us.ctl("peer invite ap --out ../invitation")
        os.mkdir(self.us.path("rules"))
        self.us.append("rules/shared.yaml", "assert: []\n")
        self.us.append("us-eu.yaml", "include: rules/shared.yaml\n")
        os.chmod(self.us.path("us-1.key"), 0o640)
        os.remove(self.us.path("us-to-eu.pem"))
        self.us.ctl("backup ../backup")
        self.restore()
        self.assertEqual(self.new.files(), self.us.files())
        self.assertEqual(os.stat(self.new.path("authority")).st_mode & 0o777, 0o700)
        os.chmod(self.new.path("token"), 0o644)
        self.restore()
        self.assertEqual(self.new.files(), self.us.files())

    @unittest.skipUnless(os.geteuid() == 0, "only root can give a file away")
    def test_owners_return_by_name_or_number(self):
        nobody = pwd.getpwnam("nobody")
        os.chown(self.us.path("token"), nobody.pw_uid, nobody.pw_gid)
        os.chown(self.us.path("us-1.key"), 54321, 54322)
        self.us.ctl("backup ../backup")
        self.rewrite(lambda head: head["files"]["us-1.pem"].update(user="no-such-user"))
        self.assertIn("lacks the user or group of", self.restore())
        for name in ("token", "us-1.key", "us-1.pem"):
            self.assertEqual(self.new.files()[name], self.us.files()[name])

    def test_a_refused_restore_leaves_permissions_and_makes_no_folder(self):
        self.us.ctl("backup ../backup")
        os.chmod(self.us.path("us-1.key"), 0o640)
        before = self.us.files()
        self.assertIn("nothing was changed", self.us.ctl("restore ../backup --force --seed nonsense", 1))
        self.assertEqual(self.us.files(), before)
        self.new.ctl("restore ../backup --config etc/bridge.yaml --seed nonsense", 1)
        self.assertEqual(os.listdir(self.new.folder), [])
        self.us.ctl("restore ../backup")
        self.assertEqual(os.stat(self.us.path("us-1.key")).st_mode & 0o777, 0o600)

    def test_nothing_is_replaced_without_force(self):
        self.us.ctl("backup ../backup")
        self.assertIn("--force", self.us.ctl("backup ../backup", 1))
        self.us.ctl("backup ../backup --force")
        self.assertIn("one of the files to back up", self.us.ctl("backup bridge.yaml --force", 1))
        self.new.append("token", "mine")
        self.assertIn("--force", self.restore(code=1))
        self.assertEqual(list(self.new.files()), ["token"])
        self.restore("--force")
        self.assertEqual((self.new.read("token.~1~"), self.new.read("token")), ("mine", self.us.read("token")))

    def test_a_link_that_the_backup_lacks_does_not_stay(self):
        self.us.ctl("backup ../backup")
        self.us.append("peers/ap.yaml", "{name: ap, federation: ap, accept: true, ca_file: ../authority/ca.pem}\n")
        self.assertIn("peers/ap.yaml", self.us.ctl("restore ../backup", 1))
        self.assertTrue(os.path.exists(self.us.path("peers/ap.yaml")))
        said = self.us.ctl("restore ../backup --force")
        self.assertIn("Links: eu\n", said)
        self.assertIn("Removed peers/ap.yaml", said)
        self.assertEqual(os.listdir(self.us.path("peers")), ["ap.yaml.~1~"])

    def test_an_outside_file_with_two_uses_is_named_once(self):
        self.world.write("both.pem", self.us.read("us-1.pem") + self.us.read("us-1.key"))
        config = self.us.read("bridge.yaml")
        Path(self.us.config_file).write_text(config.replace("us-1.pem", "../both.pem").replace("us-1.key", "../both.pem"))
        self.assertEqual(self.us.json("backup ../backup", 2)["outside"], [self.us.path("../both.pem")])

    def test_absolute_paths_follow_the_folder_and_others_are_named(self):
        outside = shutil.move(self.us.path("us-eu.yaml"), self.world.folder)
        config = self.us.read("bridge.yaml").replace("[us-eu.yaml]", "[../us-eu.yaml]")
        Path(self.us.config_file).write_text(config.replace("token_file: token", f"token_file: {self.us.folder}/token"))
        self.assertEqual(self.us.json("backup ../backup", 2)["outside"], [self.us.path("../us-eu.yaml")])
        os.rename(outside, f"{outside}.away")
        self.new.append("token", "mine")
        before = self.new.files()
        self.assertIn("us-eu.yaml", self.restore("--force", 1))
        self.assertEqual((self.new.files(), os.listdir(self.new.folder)), (before, ["token"]))
        os.rename(f"{outside}.away", outside)
        self.restore("--force")
        self.assertIn(f"token_file: {self.new.folder}/token", self.new.read("bridge.yaml"))

    def test_a_path_follows_the_folder_in_a_file_that_is_not_utf8(self):
        os.mkdir(self.us.path("peers/eu.d"))
        Path(self.us.path("peers/eu.d/old.yaml")).write_bytes(b"# \xe9\nca_file: %s/a\n" % self.us.folder.encode())
        self.us.ctl("backup ../backup")
        self.restore()
        self.assertEqual(self.new.files()["peers/eu.d/old.yaml"][0], b"# \xe9\nca_file: %s/a\n" % self.new.folder.encode())

    def test_a_sibling_keeps_its_authority_while_the_key_of_the_root_is_away(self):
        second = self.second_bridge(self.us)
        os.rename(self.us.path("authority/ca.key"), self.world.path("ca.key"))
        self.carry(self.us, "--files-only")
        self.assertIn("is renewed", second.ctl("cert renew --force"))

    def test_a_sibling_trusts_the_root_where_the_first_bridge_does(self):
        """A configuration may name authority/ca.pem as a ca_file."""
        self.assertIn(self.us.read("authority/ca.pem"), self.second_bridge(self.us).read("authority/ca.pem"))

    def test_an_authority_whose_key_could_be_made_to_fit_is_not_taken_for_ours(self):
        """With a free choice of the RSA exponent, anyone can construct a key that verifies a given signature."""
        self.us.shell("openssl req -x509 -newkey rsa:2048 -pkeyopt rsa_keygen_pubexp:0x20000000000000001 -nodes -subj /CN=us -days 800 "
                      "-addext basicConstraints=critical,CA:TRUE -config /dev/null -keyout authority/ca.key -out authority/ca.pem && "
                      "mpregctl cert issue --ca authority --federation us --bridge us-1 --out us-1 --force")
        self.assertIn("was not found", self.us.ctl("peer invite ap --out ../invitation", 1))

    def test_a_new_address_opens_no_private_port(self):
        config = self.us.read("bridge.yaml").replace(f"'{self.us.address}:9443'", "0.0.0.0:9443")
        Path(self.us.config_file).write_text(config.replace(f"'ws://{self.us.address}:9100'", f"ws://{self.us.address}:9100"))
        self.us.ctl("backup ../backup")
        self.restore("--address 2001:db8::1 --seed ws://[2001:db8::2]:9101", 2)  # this host lacks the address
        for line in ("listen: 'ws://[2001:db8::1]:9100'", "seeds: ['ws://[2001:db8::2]:9101']", "link_listen: 0.0.0.0:9443",
                     f"listen: '{self.us.address}:9180'"):
            self.assertIn(line, self.new.read("bridge.yaml"))
        self.assertIn("not an IP address", self.restore("--address example", 64))

    def test_a_damaged_or_cut_file_is_refused(self):
        self.us.ctl("backup ../backup")
        whole = self.backup.read_bytes()
        flipped = [whole[:at] + bytes([whole[at] ^ 1]) + whole[at + 1:] for at in (3, 20, 100, len(whole) - 1)]
        for text in (*flipped, *(whole[:size] for size in (0, 15, 80, 200, len(whole) - 1)), whole + b"\n"):
            self.backup.write_bytes(text)
            self.assertRegex(self.restore(code=1), "damaged or cut short|not a backup" if text else "is empty")
        for size in (-1, 1, 10 ** 12):
            self.backup.write_bytes(whole)
            self.rewrite(lambda head, size=size: head["files"]["token"].update(size=size))
            self.assertIn("damaged", self.restore(code=1))
        self.assertEqual(os.listdir(self.new.folder), [])

    def test_no_path_leaves_the_folder(self):
        self.us.ctl("backup ../backup")
        whole = self.backup.read_bytes()
        for name in ("../out", "peers/../../out", self.world.path("out"), "..", "/../out", "token/out", "", "peers//out"):
            self.backup.write_bytes(whole)
            self.rewrite(lambda head, name=name: head["files"].update({name: {"mode": 0o600, "size": 0}}))
            self.assertIn("leaves the folder", self.restore("--force", 1))
        self.backup.write_bytes(whole)
        os.mkdir(self.world.path("elsewhere"))
        os.symlink("../elsewhere", self.new.path("authority"))
        self.assertIn("symbolic link", self.restore("--force", 1))
        self.assertEqual((os.listdir(self.new.folder), os.listdir(self.world.path("elsewhere"))), (["authority"], []))
