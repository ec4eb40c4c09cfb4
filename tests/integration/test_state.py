# SPDX-License-Identifier: Apache-2.0
"""state_dir: what survives reloads, restarts and kills, and what happens when the disk or the database fails."""
import contextlib
import fcntl
import hashlib
import http.client
import os
import random
import re
import signal
import sqlite3
import subprocess
import threading
import time
from pathlib import Path

from state_world import BLOCK, NEVER, POLICY, StateTest
from terminal import Terminal
from world import HERE, PATIENCE_SECONDS, Process, await_that, free_port


class StateKeptTest(StateTest):
    def hang_up(self):
        count = len(self.bridge.facts("config.reload_ended"))
        self.bridge.popen.send_signal(signal.SIGHUP)
        await_that("the reload has ended", lambda: len(self.bridge.facts("config.reload_ended")) > count)

    def assert_blocked(self):
        self.await_exports("math.square")
        self.assertEqual(self.state()["policy_differs"], ["eu"])

    def assert_open(self):
        self.await_exports("math.add", "math.square")
        self.assertEqual(self.state()["policy_differs"], [])

    def test_a_disabled_link_stays_disabled_and_a_drained_one_does_not(self):
        self.start()
        self.ctl("link", "disable", "eu")
        self.ctl("link", "drain", "ap")
        self.crash()
        self.world.write("us-1.yaml", self.world.config.replace('eu, connect: ["127.0.0.1', 'eu, connect: ["localhost'))
        self.hang_up()
        self.assertEqual([self.bridge.link(name)["state"] for name in ("eu", "ap")], ["disabled", "down"])
        self.assertEqual(self.bridge.facts("link.up"), [])
        self.assertEqual(self.bridge.stop(), 0)
        self.start()
        self.assertEqual(self.bridge.link("eu")["state"], "disabled")
        self.ctl("link", "enable", "eu")
        self.crash()
        self.bridge.await_link("eu")

    def test_a_block_outlasts_a_start_without_its_link(self):
        self.start()
        self.apply(BLOCK)
        self.ctl("link", "disable", "ap")
        self.world.write("us-1.yaml", re.sub(r"(?m)^(policies|alerts):.*", "", self.world.config.replace("- {name: ", "- {name: x")))
        for _ in range(2):
            self.crash()
            self.audit()
        self.configure()
        self.ctl("reload")
        self.assertEqual([self.bridge.link(name)["state"] for name in ("eu", "ap")], ["disabled"] * 2)
        self.assertEqual(self.bridge.facts("link.up", link="^eu"), [])
        self.ctl("link", "enable", "eu")
        self.crash()
        self.bridge.await_link("eu")

    def test_further_bridges_of_a_partner_stay_disabled_and_blocked_too(self):
        def configure(count):
            self.world.write("us-1.yaml", self.world.config.replace("{name: eu,", f"{{name: eu, max_bridges: {count},"))
        def members():
            return [link for link in self.bridge.get_json("/v1/links")["links"] if link["federation"] == "eu"]
        configure(2)
        self.start()
        self.apply(BLOCK)
        self.ctl("link", "disable", "eu")
        configure(3)
        self.crash()
        configure(4)
        self.ctl("reload")
        self.assert_blocked()
        await_that("the link denies two functions", lambda: [link["functions"]["denied"] for link in members()] == [2])
        self.assertEqual({link["state"] for link in members()}, {"disabled"})

    def test_an_applied_policy_stays_until_an_operator_reloads_policies(self):
        self.start()
        self.apply(BLOCK)
        self.hang_up()
        self.configure("hold_down: 1s\n")
        self.ctl("reload")
        versions = self.bridge.get_json("/v1/policy/versions")
        self.crash()
        self.assert_blocked()
        self.assertEqual(self.bridge.get_json("/v1/policy/versions"), versions)
        self.assertIn("differs from the files, as the bridge last read them, on link eu", self.world.ctl("--admin", self.bridge.admin_url, "status").stdout)
        self.assertIn("link eu differs from the files, as the bridge last read them", self.world.ctl("doctor", self.bridge.config_file).stdout)
        self.ctl("policy", "reload")
        self.crash()
        self.assert_open()
        self.ctl("policy", "rollback", "2")
        self.assert_blocked()

    def test_a_start_logs_only_the_policy_version_that_it_uses(self):
        def logged():
            return [(fact["version"], fact["origin"]) for fact in self.bridge.facts("policy.in_use")]

        self.start()
        self.apply(BLOCK)
        self.bridge.await_fact("policy.in_use", version=2)
        self.assertEqual(logged(), [(1, "start"), (2, "apply")])
        self.crash()
        self.assertEqual(logged(), [(2, "apply")])
        self.world.write("never.yaml", f"{NEVER}# edited\n")
        self.crash()
        self.assertEqual(logged(), [(3, "start")])

    def test_an_applied_policy_ends_with_a_warning_when_its_files_change(self):
        self.start()
        for number, read_files in enumerate((self.hang_up, self.crash)):
            self.apply(BLOCK)
            self.world.write("never.yaml", f"{NEVER}# {number}\n")
            read_files()
            self.assert_open()
            self.bridge.await_fact("policy.applied_dropped", link="eu", level="warn")

    def test_without_state_dir_a_reload_drops_an_applied_policy_with_a_warning(self):
        self.world.write("us-1.yaml", self.world.config.replace("state_dir: disk/state\n", ""))
        self.start()
        self.apply(BLOCK)
        self.assert_blocked()
        self.hang_up()
        self.assert_open()
        self.bridge.await_fact("policy.applied_dropped", level="warn", reason="set state_dir")
        self.assertIn("set state_dir", self.ctl("audit", code=1))
        self.assertEqual(os.listdir(self.world.path("disk/state")), [])

    def test_a_pending_confirmation_can_be_answered_after_a_crash(self):
        self.start()
        deadline = "SELECT json_extract(value, '$.at') FROM settings WHERE name = 'policy.pending'"
        for answer, check in (("rollback", self.assert_open), ("confirm", self.assert_blocked)):
            self.apply(BLOCK, "--confirm-within", "1h")
            stored = self.sql(deadline)
            self.crash()
            self.assert_blocked()
            self.assertEqual(self.bridge.get_json("/v1/policy")["reload"]["state"], "confirming")
            self.assertEqual(self.sql(deadline), stored)
            self.ctl("policy", answer)
            self.crash()
            check()

    def test_equal_texts_keep_their_own_file_names_across_a_restart(self):
        self.start()
        for name, options in (("first.yaml", ()), ("second.yaml", ("--confirm-within", "1h"))):
            self.ctl("policy", "reload")
            self.ctl("policy", "apply", self.world.write(name, BLOCK), *options)
        self.crash()
        self.assertIn("second.yaml", self.ctl("policy", "show"))
        self.ctl("policy", "confirm")
        self.crash()
        self.ctl("policy", "rollback")
        self.ctl("policy", "rollback", "2")
        self.assertIn("first.yaml", self.ctl("policy", "show"))

    def test_an_unconfirmed_edit_of_the_links_own_file_stays_rolled_back(self):
        self.start()
        self.world.write("us.yaml", "export: [")
        self.ctl("policy", "reload", code=1)
        self.ctl("policy", "apply", self.world.write("us.yaml", BLOCK), "--confirm-within", "1h")
        self.crash()
        self.await_exports("math.square")
        self.ctl("policy", "rollback")
        for event in (self.hang_up, self.crash):
            event()
            self.assertEqual(self.state()["policy_differs"], ["eu"])
            self.await_exports("math.add", "math.square")

    def test_a_confirmation_that_expired_meanwhile_is_rolled_back(self):
        self.start()
        self.apply(BLOCK, "--confirm-within", "1h")
        self.bridge.kill()
        [[value]] = self.sql("SELECT json_set(value, '$.at', 1) FROM settings WHERE name = 'policy.pending'")
        checksum = hashlib.sha256(f"policy.pending{value}".encode()).hexdigest()
        self.sql(f"REPLACE INTO settings VALUES('policy.pending', '{value}', '{checksum}')")
        self.start()
        self.assert_open()
        self.assertEqual(self.audit()[-1]["outcome"], "reverted")

    def test_a_stored_policy_that_was_altered_passes_nothing(self):
        self.start()
        self.apply(BLOCK)
        self.bridge.kill()
        self.sql("UPDATE policy_files SET file = replace(file, 'math.add', 'math.adx')")
        self.start()
        self.bridge.await_fact("policy.not_restored", link="eu", level="error")
        await_that("all five are denied", lambda: self.bridge.link("eu")["functions"]["denied"] == 5)

    def test_acknowledgements_events_and_history_span_a_restart(self):
        self.start()
        self.await_whole()
        self.assertIn("no alert of this id fires", self.ctl("alerts", "--acknowledge", "no-such-id", code=1))
        self.ctl("alerts", "--acknowledge", await_that("ap is missed", self.firing)["gone"]["id"])
        acknowledged = self.firing()["gone"]["acknowledged_at"]
        self.ctl("link", "disable", "eu")
        self.world.us_node.await_forgets("eu.text.upper")
        events = self.bridge.get_json("/v1/events")["events"]
        self.assertLessEqual({"link", "rejected", "pruned"}, {event["kind"] for event in events})
        self.assertEqual(self.bridge.stop(), 0)
        self.start()
        restored = [{**event, "number": 0} for event in self.bridge.get_json("/v1/events")["events"]]
        for event in events:
            self.assertIn({**event, "number": 0}, restored)
        self.assertTrue(0 < self.bridge.metric("mpreg_link_availability_ratio", link="eu", window="24h") < 1)
        for name in ("hour", "day", "month"):
            series = self.bridge.get_json(f"/v1/history?link=eu&range={name}")["links"][0]["series"]
            self.assertEqual(sum(filter(None, series["prunes"]["operator"])), 2, name)
        self.assertEqual(await_that("ap is missed", self.firing)["gone"]["acknowledged_at"], acknowledged)

    def test_an_acknowledged_alert_that_has_ended_is_listed_as_resolved(self):
        self.start()
        alert_id = await_that("ap is missed", self.firing)["gone"]["id"]
        self.ctl("alerts", "--acknowledge", alert_id)
        self.assertRegex(self.ctl("alerts", "--resolved"), f"{alert_id} +acknowledged ")
        self.ctl("link", "disable", "ap")
        await_that("the alert ends", lambda: "gone" not in self.firing())
        self.assertRegex(self.ctl("alerts", "--resolved"), f"{alert_id} +resolved ")
        self.assertNotIn("What to do", self.ctl("alerts", "--resolved"))

    def test_the_history_of_a_further_session_is_added_once(self):
        self.start()
        self.await_whole()
        self.ctl("link", "disable", "eu")
        self.assertEqual(self.bridge.stop(), 0)
        with contextlib.closing(sqlite3.connect(self.database)) as database, database:
            database.execute("INSERT INTO history SELECT step, at, 'eu~2', cells FROM history WHERE link = 'eu'")
        for _ in range(2):
            self.start()
            series = self.bridge.get_json("/v1/history?link=eu&range=month")["links"][0]["series"]
            self.assertEqual(sum(filter(None, series["prunes"]["operator"])), 4)
            self.assertEqual(self.bridge.stop(), 0)

    def test_a_terminal_gets_a_short_audit(self):
        self.start()
        self.apply(POLICY + "".join(f"# {number} {'long ' * 30}\n" for number in range(9)))
        short, whole = (Terminal(self.bridge, "audit", *wide).end().splitlines() for wide in ((), ("--wide",)))
        self.assertLessEqual(max(map(len, short)), 80, short)
        self.assertRegex(short[-1], r"\d+ more lines \(--wide\)")
        self.assertIn("# 8 " + "long " * 29, whole[-1])

    def test_a_database_of_schema_1_is_read(self):
        with contextlib.closing(sqlite3.connect(self.database)) as database:
            database.executescript(Path(HERE, "state_v1.sql").read_text(encoding="utf-8"))
        self.start()
        self.assertEqual(self.bridge.link("eu")["state"], "disabled")
        self.assert_blocked()
        self.assertEqual(self.bridge.get_json("/v1/policy")["reload"]["state"], "idle")
        self.assertIn("link.disable eu: applied  token=ada", self.ctl("audit"))
        self.ctl("audit", "verify")
        self.assertEqual([(row["function"], row["calls"]) for row in self.ask("usage", "--since", "7d")["functions"]], [("math.add", 3)])
        series = self.bridge.get_json("/v1/history?link=eu&range=month")["links"][0]["series"]
        self.assertEqual((series["from_link_ok"][0], series["prunes"]["operator"][0]), (3, 2))
        self.assertIn("text.upper", self.ctl("events", "--kind", "pruned"))
        self.assertIsNotNone(await_that("ap is missed", self.firing)["gone"]["acknowledged_at"])


class StateKillTest(StateTest):
    def change(self, step):
        """Even steps apply a policy that has the step's number. Odd ones disable or enable a link in turn."""
        if step % 2:
            return self.post("/v1/links/ap/" + ("disable" if step % 4 == 1 else "enable"))
        self.post("/v1/policy/apply", {"files": [{"path": "p.yaml", "text": f"{{policy: p{step}, links: ap}}"}]})
        while (answer := self.bridge.get_json("/v1/policy"))["reload"]["outcome"] != "applied":
            pass
        return answer

    def last_step(self):
        step = int(re.search(r'"policy":"p(\d+)"', self.bridge.get("/v1/policy"))[1])
        return step + ((self.bridge.link("ap")["state"] == "disabled") == (step % 4 == 0))

    def test_200_kills_during_changes_lose_no_confirmed_change(self):
        chance = random.Random(24)
        self.start()
        self.post("/v1/links/eu/disable")
        self.change(0)
        confirmed = 0
        for kill in range(200):
            # Three kills in four fall at a random moment of a change; the fourth follows an answer at once.
            began = time.monotonic()
            self.assertIs(self.change(confirmed + 1)["stored"], True)
            confirmed += 1
            killer = threading.Timer(chance.uniform(0, time.monotonic() - began) if kill % 4 else 0, self.bridge.kill)
            killer.start()
            with contextlib.suppress(OSError, http.client.HTTPException):
                while True:
                    self.assertIs(self.change(confirmed + 1)["stored"], True)
                    confirmed += 1
            killer.join()
            self.start()
            found = self.last_step()
            self.assertIn(found, (confirmed, confirmed + 1), f"kill {kill}")
            confirmed = found
        self.ctl("audit", "verify")
        self.assertEqual(self.sql("SELECT count(*) FROM audit WHERE json_extract(record, '$.subject') = 'ap'"), [(confirmed + 1,)])
        self.assertEqual(self.sql("SELECT count(*) FROM policy_files"), [(11,)], "only the texts of ten versions stay")


class StateDiskTest(StateTest):
    def check_fault(self, fault, words):
        self.configure("access_log: disk/access.log\n")
        self.start(faulty=True)
        self.await_whole()
        self.audit()
        self.break_disk(fault)
        self.assertEqual(self.world.eu_node.call("us.math.add", 1, 2), 3)
        self.assertRegex(self.apply(BLOCK, code=2), f"in effect, but it is not stored.*({words})")
        self.world.eu_node.await_forgets("us.math.add")
        self.assertEqual(self.world.eu_node.call("us.math.square", 3), 9)
        self.assertIn("not stored", self.ctl("link", "disable", "ap", code=2))
        await_that("both alerts fire", lambda: {"state-not-stored", "access-log-failing"} <= set(self.firing()))
        self.assertEqual(self.bridge.metric("mpreg_state_failing"), 1)
        self.assertEqual(self.state()["access_log"]["dropped"] > 0, fault != "slow")
        self.mend_disk()
        await_that("it catches up", lambda: self.bridge.get_json("/v1/policy")["stored"])
        self.crash()
        self.await_exports("math.square")
        self.assertEqual(self.bridge.link("ap")["state"], "disabled")
        self.ctl("audit", "verify")

    def test_a_full_disk_stops_neither_calls_nor_a_block(self):
        self.check_fault("full", "full|No space")

    def test_a_read_only_disk_stops_neither_calls_nor_a_block(self):
        self.check_fault("readonly", "readonly|Read-only|I/O error")

    def test_files_that_become_immutable_do_not_end_the_bridge(self):
        self.start()
        self.await_whole()
        self.apply(BLOCK)
        files = [f"{self.database}{suffix}" for suffix in ("", "-wal", "-shm")]
        if subprocess.run(["chattr", "+i", *files], capture_output=True, check=False).returncode != 0:
            self.skipTest("chattr needs root, and a file system that has the attribute")
        try:
            self.assertTrue(self.bridge.get_json("/v1/audit")["records"])
            self.assertIn("not stored", self.ctl("link", "disable", "ap", code=2))
            await_that("the alert fires", lambda: "state-not-stored" in self.firing())
            self.assertEqual(self.world.eu_node.call("us.math.square", 3), 9)
        finally:
            subprocess.run(["chattr", "-i", *files], check=True)
        await_that("it catches up", lambda: "state-not-stored" not in self.firing())
        self.crash()
        self.assertEqual(self.bridge.link("ap")["state"], "disabled")
        self.ctl("audit", "verify")

    def test_a_small_write_that_succeeds_on_a_full_disk_ends_no_alert(self):
        self.start(faulty=True)
        self.await_whole()
        self.break_disk("tight")
        self.break_disk("full")
        self.assertIn("not stored", self.ctl("link", "disable", "ap", code=2))
        await_that("the alert fires", lambda: "state-not-stored" in self.firing())
        Path(self.world.path("disk.full")).unlink()
        await_that("the change is stored", lambda: self.bridge.get_json("/v1/policy")["stored"])
        self.ctl("link", "enable", "ap")
        self.assertEqual(self.bridge.metric("mpreg_state_failing"), 1)
        self.mend_disk()
        self.ctl("link", "disable", "ap")
        await_that("the alert ends", lambda: "state-not-stored" not in self.firing())

    def test_a_hanging_disk_stops_neither_calls_nor_a_block(self):
        self.check_fault("slow", "more than 5 s")

    def test_a_backup_and_the_audit_say_that_they_lack_what_is_not_stored(self):
        def output(*arguments):
            return self.world.ctl("--config", self.world.path("us-1.yaml"), *arguments).stderr

        verbs = (("backup", self.world.path("saved"), "--force"), ("audit",), ("audit", "verify"))
        self.start(faulty=True)
        self.audit()
        self.break_disk("full")
        self.ctl("link", "disable", "ap", code=2)
        for verb in verbs:
            with self.subTest(verb):
                self.assertRegex(output(*verb), "cannot store.*(full|No space)")
                self.assertIn("cannot store", output("--token-file", self.world.path("viewer.token"), *verb))
        self.mend_disk()
        await_that("it catches up", lambda: self.bridge.get_json("/v1/policy")["stored"])
        for verb in verbs:
            self.assertNotIn("cannot store", output(*verb))

    def test_a_reloaded_file_that_is_not_stored_outlasts_a_restart(self):
        self.start(faulty=True)
        self.audit()
        self.break_disk("full")
        self.world.write("us.yaml", BLOCK)
        self.assertIn("edited files stay", self.ctl("reload", code=2))
        self.crash(faulty=True)
        self.await_exports("math.square")

    def test_a_bridge_starts_with_its_state_on_a_full_or_read_only_disk(self):
        self.start()
        self.apply(BLOCK)
        for fault in ("full", "readonly"):
            for has_journal in (True, False):
                self.ctl("usage")
                self.bridge.kill()
                if not has_journal:
                    self.sql("SELECT * FROM settings")
                self.break_disk(fault)
                self.start(faulty=True)
                self.await_exports("math.square")
                self.assertIs(self.post("/v1/links/ap/drain")["stored"], False)
                self.assertIn("policy.apply", self.ctl("audit"))
                self.mend_disk()

    def assert_refused(self, process, words):
        self.assertEqual(process.start().popen.wait(PATIENCE_SECONDS), 1)
        self.assertIn(words, process.text())
        self.assertEqual(process.facts("bridge.ready"), [])

    def test_a_damaged_or_newer_database_is_refused_and_left_as_it_is(self):
        self.start()
        self.ctl("link", "disable", "eu")
        self.bridge.stop()
        file = Path(self.database)
        whole = file.read_bytes()
        for name, content, words in (
                ("empty", b"", "is damaged"), ("garbage", b"x" * 9000, "is damaged"), ("cut", whole[:len(whole) // 2], "is damaged"),
                ("a page of zeros", whole[:-4096] + bytes(4096), "is damaged"),
                ("one bit", whole.replace(b'{"eu":true}', b'{"et":true}'), "checksum"),
                ("newer", whole[:63] + b"\2" + whole[64:], "schema version 2 and needs a newer mpreg-bridge")):
            with self.subTest(name):
                file.write_bytes(content)
                self.assert_refused(self.bridge, words)
                self.assertEqual(file.read_bytes(), content)

    def test_a_damaged_journal_reopens_no_link(self):
        self.start()
        self.ctl("link", "disable", "eu")
        self.bridge.kill()
        Path(self.database + "-wal").write_bytes(b"x" * 9000)
        self.start()
        self.assertEqual(self.bridge.link("eu")["state"], "disabled")

    def test_a_database_that_is_deleted_while_in_use_stores_nothing(self):
        self.start()
        self.audit()
        os.remove(self.database)
        self.assertIn("removed or replaced", self.ctl("link", "disable", "eu", code=2))

    def test_a_second_process_is_refused(self):
        self.start()
        second = Process(self.world, "second", "mpreg-bridge", re.sub(r"(?<=127.0.0.1:)\d+", lambda _: str(free_port()), self.world.config))
        self.addCleanup(second.end)
        self.assert_refused(second, "in use by another process")

    def test_a_start_waits_while_doctor_tests_the_lock(self):
        folder = os.open(self.world.path("disk/state"), os.O_RDONLY)
        self.addCleanup(os.close, folder)
        fcntl.flock(folder, fcntl.LOCK_SH)
        self.bridge.start()

        def has_opened_folder():
            with contextlib.suppress(OSError):
                return any(os.path.samestat(one.stat(), os.fstat(folder)) for one in Path(f"/proc/{self.bridge.popen.pid}/fd").iterdir())
            return False
        await_that("the bridge has met the lock", lambda: not self.bridge.is_running() or has_opened_folder())
        fcntl.flock(folder, fcntl.LOCK_UN)
        self.assertTrue(self.bridge.is_running())
        self.bridge.await_fact("bridge.ready")

    def test_the_oldest_records_make_room(self):
        self.start()
        self.ctl("link", "disable", "eu")
        self.bridge.stop()
        hour = int(time.time()) // 3600 * 3600000
        self.sql("WITH RECURSIVE n(i) AS (SELECT 0 UNION ALL SELECT i + 1 FROM n WHERE i < 799) "
                 "INSERT INTO usage_keys SELECT i, json_object('link', 'eu', 'direction', 'import', 'function', '' || i, "
                 "'rule', hex(zeroblob(1800))) FROM n",
                 f"INSERT INTO usage SELECT {hour} - id * 3600000, id, 1, 0, 0, 0, 0, 0, 0, 0, 0 FROM usage_keys",
                 "UPDATE recorded SET since = 0")
        self.start()
        self.assertIn(len(self.ask("usage", "--since", "40d")["functions"]), (720, 721), "30 days stay")
        self.configure("state_max: 4MiB\n")
        self.crash()
        usage = self.ask("usage", "--since", "29d")
        kept = sorted(int(row["function"]) for row in usage["functions"])
        self.assertTrue(100 < len(kept) < 400, len(kept))
        self.assertEqual(kept, list(range(len(kept))))
        self.assertEqual(usage["gaps"][0]["from"], usage["from"])
        for number in range(20):
            self.apply(POLICY + f"# {number}{'x' * 400}\n" * 100)
        self.assertLessEqual(self.state()["size_bytes"], 3 << 20)
        self.assertGreater(self.ask("audit", "verify")["first"], 1)
        self.assertEqual(self.bridge.link("eu")["state"], "disabled")
