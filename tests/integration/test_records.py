# SPDX-License-Identifier: Apache-2.0
"""The audit, the access log, usage, and policies judged by the recorded calls."""
import contextlib
import hashlib
import json
import os
import subprocess
from pathlib import Path

from mpreg import CallError
from state_world import BLOCK, BLOCK_RULE, POLICY, StateTest
from world import ROOT, await_that


class AuditTest(StateTest):
    def test_each_change_and_refusal_is_recorded_with_its_actor_and_difference(self):
        self.start()
        self.ctl("link", "disable", "ap")
        self.ctl("link", "enable", "ap", token="viewer", code=1)
        self.post("/v1/links/ap/enable", token="nobody")
        self.ctl("reload", "--dry-run")
        self.apply(BLOCK, "--confirm-within", "1h", "--author", "night shift")
        self.ctl("policy", "confirm")
        self.apply(BLOCK.replace("[eu]", "[nowhere]"), code=1)
        self.world.write("us.yaml", POLICY + "# changed\n")
        self.configure("hold_down: 1s\n")
        self.ctl("reload")
        logged = await_that("all are logged", lambda: self.bridge.facts("audit.record", number=9) and self.bridge.facts("audit.record"))
        self.crash()
        records = self.ask("audit")["records"]
        self.assertEqual([(r["action"], r["subject"], r["outcome"], r["token"], r["difference"]) for r in records[1:-1]], [
            ("link.disable", "ap", "applied", "ada", ["the link was down"]),
            ("link.enable", "ap", "refused", "viewer", []),
            ("link.enable", "ap", "refused", None, []),
            ("policy.apply", "eu", "unconfirmed", "ada", ["policy of link eu", "+" + BLOCK_RULE]),
            ("policy.confirm", "eu", "confirmed", "ada", ["policy of link eu", "+" + BLOCK_RULE]),
            ("policy.apply", None, "invalid", "ada", []),
            ("policy.reload", "eu", "applied", "ada", ["policy of link eu", "-" + BLOCK_RULE, "+# changed"]),
            ("reload", None, "applied", "ada", ["-hold_down: 0s", "+hold_down: 1s"])])
        self.assertEqual({record["address"].split(":")[0] for record in records[1:-1]}, {"127.0.0.1"})
        self.assertEqual(self.ask("audit", token="viewer")["records"][-2], {**records[-2], "difference": []})
        self.assertEqual(records[4]["author"], "night shift")
        self.assertEqual([fact["hash"] for fact in logged], [record["hash"] for record in records[:-1]])
        self.assertNotIn(b"secret-of", Path(self.database).read_bytes())
        self.assertEqual(self.ask("audit", "--limit", "2", "--before", "5")["records"], records[2:4])
        self.assertEqual(self.ask("audit", "--since", records[-1]["at"])["records"], records[-1:])

    def test_the_name_in_a_client_certificate_is_recorded(self):
        world = self.world
        world.write("us-1.yaml", world.config.replace("admin: {", "admin: {tls: {cert_file: us-1.pem, key_file: us-1.key, ca_file: ca.pem}, "))
        self.start()
        https = ("--admin", self.bridge.admin_url.replace("http", "https"), "--admin-ca", world.path("ca.pem"),
                 "--admin-cert", world.path("eu-1.pem"), "--admin-key", world.path("eu-1.key"))
        self.ctl(*https, "link", "disable", "ap")
        self.assertIn("eu-1", self.ask(*https, "audit")["records"][-1]["certificate"])

    def test_verify_finds_each_kind_of_edit(self):
        self.start()
        for verb in ("disable", "enable", "disable"):
            self.ctl("link", verb, "ap")
        last = self.ask("audit", "verify")["hash"]
        self.ctl("audit", "verify", "--hash", last)
        self.ctl("audit", "verify", "--hash", last.upper())
        self.assertIn("64 digits", self.ctl("audit", "verify", "--hash", last[:12], code=1))
        previous = ""
        for record, stored in self.sql("CREATE TABLE copy AS SELECT * FROM audit", "SELECT record, hash FROM audit"):
            previous = hashlib.sha256((previous + record).encode()).hexdigest()
            self.assertEqual(stored, previous)
        for edit, words in (("UPDATE audit SET record = replace(record, 'ada', 'bob') WHERE number = 3", "record 3 was changed"),
                            ("DELETE FROM audit WHERE number = 1", "record 1 is missing"),
                            ("DELETE FROM audit WHERE number = 2", "record 2 is missing"),
                            ("DELETE FROM audit", "at the end are missing"),
                            ("DELETE FROM audit WHERE number = 4", "at the end are missing")):
            self.sql("REPLACE INTO audit SELECT * FROM copy", edit)
            self.assertIn(words, self.ctl("audit", "verify", code=2))
        self.sql("UPDATE audit_chain SET (head, head_hash) = (SELECT number, hash FROM audit WHERE number = 3)")
        self.assertIn("this process stored", self.ctl("audit", "verify", code=2))
        self.crash()
        self.assertIn("no record has the given hash", self.ctl("audit", "verify", "--hash", last, code=2))

    def test_verify_fails_for_any_damaged_cell_of_the_chain(self):
        self.start()
        for verb in ("disable", "enable", "disable"):
            self.ctl("link", verb, "ap")
        last = self.ask("audit", "verify")["hash"]
        def problem():
            return self.bridge.get_json(f"/v1/audit/verify?hash={last}")["problem"]
        for trim in ("SELECT 1", "UPDATE audit_chain SET (base, base_hash) = (SELECT number, hash FROM audit WHERE number = 1)"):
            self.sql(trim, "DELETE FROM audit WHERE number <= (SELECT base FROM audit_chain)")
            for table in ("audit", "audit_chain"):
                # A copy has no constraints, and so takes NULL too.
                self.sql(f"CREATE TABLE good AS SELECT * FROM {table}", f"DROP TABLE {table}", f"CREATE TABLE {table} AS SELECT * FROM good")
                edits = [f"DELETE FROM {table}", f"INSERT INTO {table} SELECT * FROM good", *self.cell_edits(table)]
                for edit in edits:
                    self.sql(edit)
                    self.assertIsNotNone(problem(), edit)
                    self.sql(f"DELETE FROM {table}", f"INSERT INTO {table} SELECT * FROM good")
                self.sql("DROP TABLE good")
                self.assertIsNone(problem())
        for edits in (["UPDATE audit SET number = number + 10", "UPDATE audit_chain SET base = base + 10, head = head + 10"],
                      ["UPDATE audit SET number = number - 10", "UPDATE audit_chain SET base = 1, head = 4, base_hash = base_hash || '{'",
                       "UPDATE audit SET record = substr(record, 2) WHERE number = 2"]):
            self.sql(*edits)
            self.assertIsNotNone(problem(), edits)

    def test_a_start_with_a_damaged_head_overwrites_no_record(self):
        self.start()
        for edit in ("UPDATE audit_chain SET head = NULL", "UPDATE audit_chain SET head = 1", "DELETE FROM audit_chain"):
            before = self.audit()
            self.bridge.kill()
            self.sql(edit)
            self.start()
            self.assertEqual(self.audit()[:-1], before, edit)
        self.ctl("audit", "verify", code=2)

    def test_a_flood_of_refusals_is_counted_and_hides_no_change(self):
        self.start()
        for _ in range(100):
            self.post("/v1/links/ap/disable", token="nobody")
        self.ctl("link", "disable", "ap")
        self.bridge.await_fact("audit.record", token="ada")
        self.bridge.stop()
        self.start()
        records = self.audit()
        self.assertEqual([record["outcome"] for record in records[1:32]], ["refused"] * 30 + ["applied"])
        self.assertEqual(records[32]["reason"], "70 more requests lacked the right to change")


class UsageTest(StateTest):
    def fail_call(self, *call):
        with contextlib.suppress(CallError):
            self.assertIn("error", self.world.eu_node.call(*call))

    def make_calls(self):
        self.start()
        self.await_whole()
        for _ in range(3):
            self.assertEqual(self.world.eu_node.call("us.math.add", 12345), 12345)
        for _ in range(2):
            self.assertEqual(self.world.us_node.call("eu.text.upper", "private"), "PRIVATE")
        self.fail_call("us.fail.now", "private")

    def add_usage(self, key):
        """Record each call once more, under the key that this SQL expression makes."""
        self.bridge.stop()
        self.sql(f"INSERT INTO usage_keys (id, key) SELECT id + 1000, {key} FROM usage_keys WHERE key != {key}",
                 "CREATE TABLE more AS SELECT * FROM usage WHERE id + 1000 IN (SELECT id FROM usage_keys)",
                 "UPDATE more SET id = id + 1000", "INSERT INTO usage SELECT * FROM more", "DROP TABLE more")
        self.start()

    def lines(self, count, name="disk/access.log"):
        await_that(f"{count} lines are written", lambda: self.state()["access_log"]["written"] >= count)
        return [json.loads(line) for line in Path(self.world.path(name)).read_text(encoding="utf-8").splitlines()]

    def test_doctor_does_not_warn_of_a_report_from_before_a_policy_change(self):
        self.start()
        self.await_whole()
        for policy in (BLOCK, POLICY, BLOCK):
            self.apply(policy, "--force")
            output = self.world.ctl("doctor", "--verbose", self.bridge.config_file).stdout
            self.assertRegex(output, r"link eu: the partner( accepts (\d+) of \2 functions|'s bridge has not said yet)")

    def test_usage_adds_up_across_a_restart_and_names_the_gap(self):
        self.make_calls()
        self.bridge.stop()
        self.make_calls()
        usage = self.ask("usage", "--since", "7d")
        rows = usage["functions"]
        self.assertEqual([(row["link"], row["direction"], row["function"], row["calls"], row["failed"]) for row in rows], [
            ("eu", "export", "math.add", 6, 0), ("eu", "import", "eu.text.upper", 4, 0), ("eu", "export", "fail.now", 2, 2)])
        self.assertEqual((rows[0]["args_bytes"], rows[0]["result_bytes"]), (6 * len("[12345]{}"), 6 * len("12345")))
        self.assertTrue(0 < rows[0]["max_seconds"] < rows[0]["seconds"])
        self.assertEqual(len(usage["gaps"]), 2, "before the first start, and between the two")
        self.assertRegex(self.ctl("usage", "--limit", "1"), r"(?s)eu +export +math.add +6 +0 +0 +54B +30B.*fewest calls are left out")
        self.assertIn("no call", self.ctl("usage", "--link", "ap"))
        self.assertIn("since must be", self.ctl("usage", "--since", "soon", code=1))
        self.assertEqual(sum(row["calls"] for row in self.bridge.get_json("/v1/usage/recent")["functions"]), 6)
        self.assertNotIn(b"private", Path(self.database).read_bytes().lower())

    def test_the_access_log_has_each_call_without_its_payload_and_follows_rotation(self):
        self.configure("access_log: disk/access.log\n")
        self.make_calls()
        lines = self.lines(6)
        self.assertEqual({**lines[3], "time": 0, "seconds": 0, "trace_id": 0}, {
            "link": "eu", "federation": "eu", "direction": "import", "function": "eu.text.upper", "link_function": "text.upper",
            "rule": "all", "result": "ok", "args_bytes": 13, "result_bytes": 9, "sample": 1, "time": 0, "seconds": 0, "trace_id": 0})
        self.assertEqual([line["link_function"] for line in lines], ["us.math.add"] * 3 + ["text.upper"] * 2 + ["us.fail.now"])
        self.assertNotIn("private", json.dumps(lines).lower())
        os.rename(self.world.path("disk/access.log"), self.world.path("disk/access.log.1"))
        self.ctl("trace", "--url", self.world.us_node.url, "eu.text.upper", "a")
        [line] = self.lines(7)
        self.assertIn(line["trace_id"], self.bridge.get("/v1/traces"))

    def test_the_packaged_rule_of_logrotate_loses_no_line_while_calls_flow(self):
        self.configure("access_log: disk/access.log\n")
        self.make_calls()
        disk = Path(self.world.path("disk"))
        rule = Path(ROOT, "deploy/logrotate/mpreg-bridge").read_text(encoding="utf-8").replace("/var/log/mpreg-bridge", str(disk))
        config = self.world.write("logrotate.conf", rule.replace("su mpreg-bridge mpreg-bridge", f"su {disk.owner()} {disk.group()}"))
        os.chmod(config, 0o644)
        results = []
        with self.world.eu_node.client() as client:
            def call_until(what, probe):
                await_that(what, lambda: results.append(client.call("us.math.add", 1)) or probe())
            for _ in range(3):
                call_until("the log has a line", lambda: (disk / "access.log").stat().st_size)
                with subprocess.Popen(["/usr/sbin/logrotate", "--force", "--state", f"{config}.state", config]) as rotation:
                    call_until("logrotate ends", lambda: rotation.poll() is not None)
                self.assertEqual(rotation.returncode, 0)
        self.assertEqual(sum(row["calls"] for row in self.ask("usage")["links"]), 6 + len(results))
        self.bridge.stop()
        self.assertEqual(sorted(path.name for path in disk.glob("access.log.*")), ["access.log.1", "access.log.2.gz", "access.log.3.gz"])
        lines = subprocess.check_output(["gzip", "--decompress", "--stdout", "--force", *disk.glob("access.log*")]).splitlines()
        self.assertEqual(len([json.loads(line) for line in lines]), 6 + len(results))

    def test_sampling_and_errors_only_leave_out_only_successful_calls(self):
        self.configure("access_log: {file: disk/access.log, errors_only: true}\n")
        self.make_calls()
        self.assertEqual([line["function"] for line in self.lines(1)], ["fail.now"])
        self.configure("access_log: {file: disk/sampled.log, sample: 4}\n")
        self.ctl("reload")
        with self.world.eu_node.client() as client:
            for _ in range(200):
                client.call("us.math.add", 1)
        for _ in range(5):
            self.fail_call("us.fail.now", "x")
        self.bridge.stop()
        text = Path(self.world.path("disk/sampled.log")).read_text(encoding="utf-8")
        self.assertTrue(10 < text.count('"sample":4') < 100)
        self.assertEqual(text.count('"sample":1'), 5)

    def test_diff_gives_each_merged_function_its_own_cause(self):
        self.start()
        self.await_whole()
        merge = "    - {id: one, match: {function: [math.add, math.square]}, set: {function: one}, merge: true, action: accept}\n"
        self.apply(POLICY.replace("    - {id: public", merge + "    - {id: public"))
        self.world.eu_node.await_knows("one")
        called = {2: "math.add", 4: "math.square"}[self.world.eu_node.call("one", 2)]
        usage = self.ask("policy", "diff", self.world.write("sent.yaml", POLICY), "--since", "7d", code=2)["usage"]
        self.assertEqual([(row["function"], row["why"]) for row in usage["refused"]], [(called, f"renamed to us.{called}")])

    def test_diff_tells_whose_recorded_calls_a_policy_would_have_refused(self):
        def refused(text, code=2):
            usage = self.ask("policy", "diff", self.world.write("sent.yaml", text), "--since", "7d", code=code)["usage"]
            self.assertEqual(usage["calls"], 6)
            self.assertIn("records are missing from", usage["incomplete"][0])
            return [(row["caller"], row["function"], row["calls"], row["rule"], row["why"]) for row in usage["refused"]]
        self.make_calls()
        self.ctl("link", "disable", "eu")
        self.crash()
        self.assertEqual(refused(POLICY, code=0), [])
        self.assertEqual(refused(POLICY.replace("eu.{name}", "far.{name}")), [(None, "eu.text.upper", 2, "all", "renamed to far.text.upper")])
        self.assertIn(("eu", "math.add", 3, "public", "renamed to math.add, but called as us.math.add"), refused(POLICY.replace("us.{name}", "{name}")))
        self.assertEqual(refused(POLICY.replace("id: all,", "id: all, limits: {args: 12B},")),
                         [(None, "eu.text.upper", 2, "all", "some exceed limits.args")])
        def limited(limits):
            return [(row[1], row[4]) for row in refused(POLICY.replace("id: public,", f"id: public, limits: {{{limits}}},"))]
        self.sql("UPDATE usage SET at = at - 2 * 86400000, time_us = calls * 1500000000, time_max_us = 1500000000")
        shared = "may exceed limits.{} with the rule's other functions".format
        self.assertEqual(limited("rate: 1/h"), [("math.add", "some exceed limits.rate"), ("fail.now", shared("rate"))])
        self.assertEqual(limited("rate: 2/h, burst: 1"), [("math.add", shared("rate")), ("fail.now", shared("rate"))])
        self.assertEqual(limited("rate: 1/h, burst: 3, in_flight: 2"), [])
        self.assertEqual(limited("in_flight: 1"), [("math.add", "some exceed limits.in_flight"), ("fail.now", shared("in_flight"))])
        self.assertEqual([why for name, why in limited("args: 1B, timeout: 1s") if name == "math.add"],
                         ["some exceed limits.args", "some exceed limits.timeout"])
        self.assertEqual(refused(POLICY.replace("import:", "import:\n  limits: {name: 9B}")),
                         [(None, "eu.text.upper", 2, "all", "some exceed import.limits.name")])
        self.assertIn("2 of 6 calls", self.ctl("policy", "diff", self.world.path("sent.yaml"), "--since", "7d", code=2))
        self.assertEqual([row[1] for row in refused(POLICY.replace("any: public", "any: other"))], ["math.add", "fail.now"])
        self.assertEqual(refused(BLOCK), [("eu", "math.add", 3, "block", "denied")])
        self.assertIn("3 of 6 calls", self.ctl("policy", "diff", self.world.path("sent.yaml"), "--since", "7d", code=2))

    def test_diff_says_only_what_is_certain_of_a_rate(self):
        def limited(keys, rule="all"):
            path = self.world.write("sent.yaml", POLICY.replace(f"id: {rule},", f"id: {rule}, {keys},"))
            return [(row["calls"], row["why"]) for row in self.ask("policy", "diff", path, "--since", "7d", code=2)["usage"]["refused"]]
        self.make_calls()
        # Usage has a row for each rule that has accepted a function, as for each bridge of the partner.
        self.apply(POLICY.replace("id: all,", "id: renamed,"))
        for _ in range(3):
            self.world.us_node.call("eu.text.upper", "a")
        self.assertEqual(limited("limits: {rate: 1/h}"), [(5, "some exceed limits.rate")])
        self.assertEqual(limited("limits: {rate: 2/h}"), [(5, "may exceed limits.rate")])
        self.assertEqual(limited("limits: {rate: 1/h}, cache: {for: 1h}"), [(5, "may exceed limits.rate, unless the cache answers them")])
        self.assertIn((3, "some exceed limits.rate"), limited("limits: {rate: 1/h}, cache: {for: 1h}", "public"), "an exporter stores no answer")

    def test_diff_lists_a_function_once_that_was_called_by_two_names(self):
        self.make_calls()
        self.apply(POLICY.replace("us.{name}", "america.{name}"))
        self.world.eu_node.await_knows("america.math.add")
        self.world.eu_node.call("america.math.add", 1)
        said = self.ctl("policy", "diff", self.world.write("sent.yaml", BLOCK), "--since", "7d", code=2)
        self.assertEqual([line.split() for line in said.splitlines() if line.endswith("denied")], [["eu", "eu", "math.add", "4", "block", "denied"]])
        usage = self.ask("policy", "diff", self.world.path("sent.yaml"), "--since", "7d", code=2)["usage"]
        self.assertEqual({row["called_as"]: row["calls"] for row in usage["refused"] if row["why"] == "denied"}, {"us.math.add": 3, "america.math.add": 1})

    def test_diff_compares_import_limits_with_what_the_link_brings(self):
        def diff(limits, code=2):
            path = self.world.write("sent.yaml", POLICY.replace("import:", f"import:\n  limits: {{{limits}}}"))
            usage = self.ask("policy", "diff", path, "--since", "7d", code=code)["usage"]
            return ([(row["link"], row["limit"], row["used"], row["allowed"]) for row in usage["import_limits"]],
                    [line for line in usage["incomplete"] if "import.limits" in line])
        self.start()
        self.await_whole()
        size = self.bridge.link("eu")["table"]["bytes"]
        self.assertEqual(diff("name: 100B"), ([], []))
        self.assertEqual(diff(f"functions: {{max: 1, action: disable}}, bytes: {{max: {size - 1}B}}"),
                         ([("eu", "functions", 2, 1), ("eu", "bytes", size, size - 1)], []))
        self.assertIn(" would not have found their function, not counting those that an exceeded import limit stops\n"
                      "exceeded: import.limits.functions of link eu allows 1, but there are 2 now (action: disable)\n",
                      self.ctl("policy", "diff", self.world.path("sent.yaml"), "--since", "7d", code=2))
        past = "import.limits.{} of link eu holds now, but cannot be judged for the past: earlier imports are not recorded".format
        self.assertEqual(diff(f"functions: {{max: 2}}, bytes: {{max: {size}B}}"), ([], [past("functions"), past("bytes")]))
        self.assertEqual(diff("updates: {rate: 1/h}"), ([("eu", "updates", self.bridge.link("eu")["announcements"]["received"], 1)], []))
        self.assertEqual(diff("updates: {rate: 1/h, burst: 100}"), ([], [
            "import.limits.updates of link eu cannot be judged: the total since the bridge started fits, but bursts are not recorded"]))
        self.ctl("policy", "apply", self.world.write("sent.yaml", POLICY.replace("import:", "import:\n  limits: {functions: {max: 1}}")))
        self.assertEqual(diff("functions: {max: 1}")[0], [("eu", "functions", 2, 1)], "the exit code is 2 without a difference too")
        self.ctl("link", "disable", "eu")
        await_that("the table is empty", lambda: self.bridge.link("eu")["table"]["bytes"] == 0)
        self.assertEqual(diff("functions: {max: 1}", code=0), ([], ["import.limits.functions of link eu cannot be judged: the link is not up"]))

    def apply_suggestion(self):
        text = self.ctl("policy", "suggest", "--link", "eu")
        self.apply(text)
        self.assertIn("3 passed, 0 failed", self.ctl("policy", "test", self.world.path("sent.yaml")))
        self.assertEqual(self.exports(), {"math.add", "fail.now"})
        self.assertEqual(self.bridge.link("eu")["functions"]["imported"], 1)
        return text

    def test_the_suggested_policy_carries_exactly_what_was_called(self):
        self.make_calls()
        self.assertIn("--link", self.ctl("policy", "suggest", code=1))
        text = self.apply_suggestion()
        for words in ("# exported, but not called: math.square\n", "# incomplete: records are missing from", "id: internal"):
            self.assertIn(words, text)
        self.assertEqual(self.world.eu_node.call("us.math.add", 1, 2), 3)
        self.assertEqual(self.world.us_node.call("eu.text.upper", "a"), "A")
        self.apply(POLICY.replace("id: public,", "id: public, limits: {rate: 100/s},"))
        self.assertEqual(self.apply_suggestion().count("rate: 100/s"), 1, "a shared limit is not multiplied")
        self.apply(BLOCK)
        self.assertRegex(self.apply_suggestion(), "(?s)WARNING: this reopens .*: export math.add.*id: internal.*id: reopened.*id: block")

    def test_a_suggestion_names_the_assert_that_it_breaks(self):
        self.make_calls()
        self.assertNotIn("would refuse", self.ctl("policy", "suggest", "--link", "eu"))
        self.apply(BLOCK + "assert: [{name: no-adding, never: {export: {function: math.add}}}]\n")
        words = "a reload would refuse this file: assert 'no-adding' does not hold"
        self.assertRegex(self.ctl("policy", "suggest", "--link", "eu"), f"(?s)# incomplete: {words}.*warning: {words}")

    def test_a_suggestion_repeats_no_comment(self):
        self.make_calls()
        self.apply(BLOCK.replace("eu.{name}", "far.{name}"))
        self.add_usage("replace(key, '1.0.0', '2.0.0')")
        comments = [line for line in self.ctl("policy", "suggest", "--link", "eu").splitlines() if line.startswith("#")]
        for words in ("refuses: export math.add", "text.upper was called as"):
            self.assertEqual(sum(words in line for line in comments), 1, comments)

    def test_a_suggestion_takes_a_partners_names_literally(self):
        self.make_calls()
        self.ctl("usage")
        name = "text.upper"
        for odd in ("$HOME", "@x", "a:#[b]", "null", "größe😀", "**"):
            self.sql(f"UPDATE usage_keys SET key = replace(key, '{name}\"', '{odd}\"')")
            name = odd
            suggestion = self.ask("policy", "suggest", "--link", "eu")
            file = self.world.write("sent.yaml", suggestion["policy"])
            self.assertIn(f"{2 if odd == '**' else 3} passed, 0 failed", self.ctl("policy", "test", file))
        self.assertIn("import ** is left out: no pattern matches it alone", suggestion["incomplete"])

    def test_a_suggestion_keeps_the_included_rules_for_topics_and_services(self):
        section = "%ss: {export: {rules: [{id: %s, match: {%s: '%s'}, action: %s}]}}\n"
        kinds = ("topic", "service")
        self.world.write("never.yaml", "".join(section % (kind, "secret", kind, "a.secret", "reject") for kind in kinds))
        self.world.write("us.yaml", POLICY + "".join(section % (kind, "open", kind, "a.*", "accept") for kind in kinds))
        self.make_calls()
        self.ctl("reload")
        text = self.ask("policy", "suggest", "--link", "eu")["policy"]
        self.assertRegex(text, "(?s)topics:.*id: secret.*id: open.*services:.*id: secret.*id: open")
