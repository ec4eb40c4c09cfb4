# SPDX-License-Identifier: Apache-2.0
"""What a compromised bridge cannot do, and the steps after a compromise. tests/unit/host/system has a test of each denial."""
import ctypes
import os
import re
import shutil
import signal
import unittest
from pathlib import Path

import task_pages
from hosts import HostsCase, absent_node, printed_commands
from state_world import BLOCK, POLICY, StateTest
from world import await_that, children_of

LANDLOCK_CREATE_RULESET = 444
needs_landlock = unittest.skipUnless(ctypes.CDLL(None).syscall(LANDLOCK_CREATE_RULESET, None, ctypes.c_long(0), 1) > 0, "this kernel has no Landlock")


class ConfinementTest(StateTest):
    def path(self, name):
        return Path(self.world.path(name))

    def misdirect_writes(self):
        """Lead a write of the loop onto the policy, and one of another thread beside it."""
        for name in ("run", "first", "other"):
            self.path(f"disk/{name}").mkdir()
        self.path("disk/run/reload").symlink_to(self.path("us.yaml"))
        fallback = self.path("disk/fallback")
        fallback.symlink_to("first")
        self.start(RUNTIME_DIRECTORY=self.world.path("disk/run"), MPREG_FALLBACK_DIR=str(fallback))
        await_that("the snapshot is saved", self.path("disk/first/last-good-files").exists)
        fallback.unlink()
        fallback.symlink_to("other")
        self.ctl("reload")

    @needs_landlock
    def test_each_thread_is_confined(self):
        self.misdirect_writes()
        self.bridge.await_fact("config.fallback_not_saved", reason="Permission denied")
        self.assertEqual((self.path("us.yaml").read_text(), os.listdir(self.path("disk/other"))), (POLICY, []))
        def filters(folder):
            return int(re.search(r"Seccomp_filters:\s(\d+)", Path(folder, "status").read_text())[1])
        [opener] = children_of(self.bridge.popen.pid)
        tasks = [*Path(f"/proc/{self.bridge.popen.pid}/task").iterdir(), f"/proc/{opener}"]
        self.assertGreater(len(tasks), 3)
        self.assertEqual({filters(task) for task in tasks}, {filters("/proc/self") + 1})
        self.assertRegex(self.ctl("status"), r"confined   (yes, by seccomp and Landlock|partly; no seccomp: the sanitizers [^;]*)\n")
        self.bridge.kill()
        await_that("the opener ends with the bridge", lambda: not self.bridge.children_left())

    def test_one_key_turns_it_off(self):
        self.configure("confine: false\n")
        self.misdirect_writes()
        await_that("both writes arrive", lambda: "applied" in self.path("us.yaml").read_text() and os.listdir(self.path("disk/other")))
        self.assertEqual(self.ask("status")["confinement"], {"enabled": False, "seccomp": False, "landlock": False, "reason": None})
        self.assertIn("confined   no; the key confine is false", self.ctl("status"))
        self.assertEqual(children_of(self.bridge.popen.pid), [])

    def test_a_reload_names_files_in_a_new_folder_and_the_log_is_rotated_with_it(self):
        self.start()
        self.await_whole()
        self.path("disk/new").mkdir()
        for name in ("us.yaml", "never.yaml"):
            shutil.copy(self.path(name), self.path("disk/new"))
        self.world.write("us-1.yaml", self.world.config.replace("us.yaml", "disk/new/us.yaml") + "access_log: disk/new/calls\n")
        self.ctl("reload")
        for count in (1, 2):
            self.world.eu_node.call("us.math.add", 1)
            await_that("the line is written", lambda count=count: self.state()["access_log"]["written"] == count)
            self.assertEqual(self.path("disk/new/calls").read_text().count("\n"), 1)
            self.path("disk/new").rename(self.path(f"disk/old-{count}"))
            self.path("disk/new").mkdir()
            self.world.write("us-1.yaml", "an edit: [in progress")

    @needs_landlock
    def test_the_remedy_for_a_killed_opener_is_a_restart(self):
        def findings():
            return [one for one in self.bridge.get_json("/v1/findings?fresh=1")["findings"] if one["id"] == "access-log-failing"]
        self.configure("access_log: disk/calls\n")
        self.start()
        self.await_whole()
        [opener] = children_of(self.bridge.popen.pid)
        os.kill(int(opener), signal.SIGKILL)
        self.world.eu_node.call("us.math.add", 1)
        [finding] = await_that("the log fails", findings)
        self.assertIn("mpreg-log-open has ended", finding["cause"])
        self.assertIn("restart the bridge", finding["remedy"])
        self.assertEqual(self.bridge.stop(), 0)
        self.start()
        self.await_whole()
        self.world.eu_node.call("us.math.add", 1)
        await_that("the line is written", lambda: self.state()["access_log"]["written"] == 1)

    def test_the_database_may_be_a_link_to_another_disk(self):
        self.start()
        self.assertEqual(self.bridge.stop(), 0)
        self.path("disk/state").rename(self.path("disk/other"))
        self.path("disk/state").mkdir()
        Path(self.database).symlink_to("../other/state.db")
        self.start()
        self.assertTrue(self.post("/v1/links/eu/disable")["stored"])

    def test_the_runbook_discards_an_applied_policy_for_good(self):
        self.start()
        self.apply(BLOCK)
        section = task_pages.sections("runbook/symptoms.md")["A partner or a host is compromised"]
        self.ctl(*re.search(r"`mpregctl (policy reload[^`]*)`", section)[1].split())
        self.crash()
        self.await_exports("math.add", "math.square")
        self.assertEqual(self.state()["policy_differs"], [])


class SecretsTest(HostsCase):
    def setUp(self):
        super().setUp()
        self.us = self.first_bridge("us", seed=absent_node())

    def test_doctor_notes_a_readable_key_of_the_authority_without_a_warning(self):
        def look():
            answer = self.us.json("doctor", 2)
            return answer["warnings"], [check["state"] for check in answer["checks"] if "authority's key" in check["text"]]
        warnings, notes = look()
        self.assertEqual(notes, ["note"])
        self.assertRegex(self.us.ctl("doctor", 2), "note +a bridge that runs here as your user can read")
        os.rename(self.us.path("authority/ca.key"), self.world.path("ca.key"))
        self.assertEqual(look(), (warnings, []))
        self.assertRegex(self.us.ctl("doctor", 2), r"note +\S*authority/ca.key is missing")
        os.symlink("elsewhere", self.us.path("authority/ca.key"))
        self.assertNotIn("is missing", self.us.ctl("doctor", 2))

    @unittest.skipUnless(os.geteuid() == 0, "only root can look as another user")
    def test_doctor_looks_at_that_key_as_the_user_of_the_bridge(self):
        os.chmod(self.world.folder, 0o755)
        self.assertNotIn("authority's key", self.us.ctl("doctor --user nobody", 1))
        self.us.shell("mpregctl backup --sibling us-2 ../bundle; chmod 755 authority authority/us-2 && chmod 644 authority/us-2/ca.key")
        self.assertIn("key of a sibling's authority", " ".join(self.us.ctl("doctor --user nobody", 1).split()))
        self.us.shell("chown -R nobody authority")
        self.assertIn("as nobody can read the authority's key", self.us.ctl("doctor --user nobody", 1))

    def test_renewal_and_backup_follow_a_link_to_that_key(self):
        key, certificate = self.us.read("authority/ca.key"), self.us.read("us-1.pem")
        self.us.shell("mv authority/ca.key ../us-ca.key && ln -s ../../us-ca.key authority/ca.key")
        self.us.ctl("cert renew --force")
        self.assertNotEqual(self.us.read("us-1.pem"), certificate)
        self.assertIn(key, self.us.ctl("backup -"))

    def test_a_backup_passes_through_age(self):
        hosts = {"us": self.us, "safe": self.new_host("safe"), "new": self.new_host("new")}
        # The page calls the folder of us-1 "us".
        os.symlink("us-1", self.world.path("us"))
        commands = printed_commands("tasks/backup.md", "Encrypt a backup")
        for host, command in commands:
            hosts[host].shell(f'scp() {{ cp "$1" "../${{2%:}}/"; }}; {command}')
        self.assertEqual(hosts["new"].read("authority/ca.key"), self.us.read("authority/ca.key"))
        encrypted = Path(hosts["safe"].path("us.backup.age"))
        self.assertNotIn(b"PRIVATE KEY", encrypted.read_bytes())
        encrypted.write_bytes(encrypted.read_bytes()[:-1])
        self.assertIn("nothing was changed", hosts["safe"].shell(commands[-1][1], 1))
