# SPDX-License-Identifier: Apache-2.0
"""Previews name each key that differs, versions share their files, and a stored block survives damage."""
import shutil
import sqlite3

from state_world import BLOCK, NEVER, POLICY, StateTest
from world import await_that

LIMITED = POLICY.replace("id: public,", "id: public, limits: {rate: 1/h},")
LIMIT = "export.rules[public].limits.rate: 1/h\n"


def many_rules(link, first="a", count=300):
    return f"policy: {link}\nlinks: {link}\nexport:\n  rules:\n" + "".join(
        f"  - {{id: r{n}, match: {{function: {first if n == 0 else 'b'}{n}.*}}, action: accept}}\n" for n in range(count))


class PreviewTest(StateTest):
    def test_each_preview_and_change_names_a_key_that_changes_no_verdict(self):
        self.start()
        sent = self.world.write("sent.yaml", LIMITED)
        self.ctl("policy", "shadow", sent)
        self.world.write("us.yaml", LIMITED)
        for preview in (("policy", "shadow"), ("policy", "diff", sent), ("policy", "apply", "--dry-run", sent), ("reload", "--dry-run")):
            said = self.ctl(*preview, code=2)
            self.assertIn(f"policy of link eu\n+ {LIMIT}", said)
            self.assertNotIn("no differences", said)
            answer = self.ask(*preview, code=2)
            self.assertEqual(answer.get("policy_differences", answer)["keys"], [
                {"links": ["eu"], "changes": [{"key": "export.rules[public].limits.rate", "before": None, "after": "1/h"}], "more": False}])
        for change in (("policy", "apply", sent), ("reload",), ("policy", "reload")):
            self.assertIn(f"+ {LIMIT}", self.ctl(*change))
            self.assertIn(f"- {LIMIT}", self.ctl("policy", "rollback"))

    def test_a_preview_sees_order_includes_and_new_links_but_not_layout(self):
        self.world.write("us.yaml", BLOCK)
        self.start()
        lines = BLOCK.splitlines(keepends=True)
        lines[5], lines[6] = lines[6], lines[5]
        self.assertIn("+ export.rules[public].position: 2", self.ctl("policy", "diff", self.world.write("sent.yaml", "".join(lines)), code=2))
        self.world.write("us.yaml", BLOCK.replace("[eu]", "eu # a comment"))
        self.assertIn("no differences", self.ctl("reload", "--dry-run"))
        self.world.write("never.yaml", NEVER.replace("action", "reason: secret, action"))
        self.assertIn("+ export.rules[internal].reason: secret", self.ctl("reload", "--dry-run", code=2))
        self.world.write("sa.yaml", many_rules("sa", count=1100))
        self.world.write("us-1.yaml", self.world.config.replace("links:\n", 'links:\n  - {name: sa, federation: sa, connect: "127.0.0.1:1", policy: sa.yaml}\n'))
        self.assertRegex(self.ctl("reload", "--dry-run", code=2), r"(?s)policy of link sa\n\+ policy: sa\n.*rules\[r0\].*and more keys")


class VersionsTest(StateTest):
    def memory(self):
        return self.bridge.metric("mpreg_memory_used_bytes")

    def versions(self):
        return [one["version"] for one in self.bridge.get_json("/v1/policy/versions")["versions"]]

    def configure_ap(self, more=""):
        self.world.write("us-1.yaml", self.world.config.replace("{name: ap,", "{name: ap, policy: ap.yaml,") + more)

    def test_a_rollback_undoes_the_last_change_after_reloads_without_one(self):
        self.start()
        self.world.write("us.yaml", BLOCK)
        for _ in range(2):
            self.ctl("reload")
            self.apply(BLOCK + "# the same\n")
        self.assertEqual(self.versions(), [2, 1])
        self.assertRegex(self.ctl("policy", "rollback"), r"- export.rules\[block\]")
        self.await_exports("math.add", "math.square")

    def test_versions_share_unchanged_files_and_count_as_memory(self):
        self.start()
        empty = self.memory()
        self.world.write("ap.yaml", many_rules("ap", count=1200))
        self.configure_ap()
        self.ctl("reload")
        one = self.memory()
        self.assertGreater(one - empty, 300_000)
        for number in range(10):
            self.world.write("us.yaml", POLICY.replace("us-eu", f"p{number}"))
            self.ctl("reload")
        self.assertLess(self.memory() - one, (one - empty) / 2)

    def test_old_versions_give_way_and_too_large_a_policy_is_refused(self):
        self.configure_ap("memory_max: 64MiB\n")
        self.world.write("ap.yaml", many_rules("ap", count=1))
        self.start()
        for first in "abcd":
            self.apply(many_rules("ap", first, 10000))
        self.bridge.await_fact("policy.version_dropped", version=1)
        self.assertEqual(self.versions()[:2], [5, 4])
        self.assertIn("more than half of memory_max", self.apply(many_rules("ap", count=15000), code=1))
        self.ctl("policy", "rollback")

    def test_an_unchanged_file_keeps_its_warnings_and_is_tested(self):
        self.world.write("us.yaml", POLICY + "tests: [{name: wrong, export: {function: f}, expect: {action: accept}}]\n")
        self.world.write("ap.yaml", "{policy: ap, links: ap, export: {rules: [{id: a, match: {function: vault.#}, action: reject}]}}")
        self.configure_ap()
        self.start()
        for _ in range(2):
            self.assertIn("test 'wrong' fails", self.ctl("reload", code=1))
        self.world.write("us.yaml", POLICY)
        for _ in range(2):
            self.assertRegex(self.ctl("reload"), r"ap.yaml:1:\d+: warning")

    def test_no_damaged_cell_of_the_decisions_lifts_a_block(self):
        self.start()
        self.apply(BLOCK)
        self.ctl("link", "disable", "ap")
        self.bridge.stop()
        edits = [edit for table in ("settings", "policy_files") for edit in self.cell_edits(table, ("NULL", "{0} || '0'"))]
        self.sql("PRAGMA wal_checkpoint(TRUNCATE)")
        shutil.copytree(self.world.path("disk/state"), self.world.path("disk/good"))
        for edit in edits:
            shutil.rmtree(self.world.path("disk/state"))
            shutil.copytree(self.world.path("disk/good"), self.world.path("disk/state"))
            try:
                self.sql(edit)
            except sqlite3.IntegrityError:
                continue
            self.bridge.start()
            await_that("a start or a refusal", lambda: not self.bridge.is_running() or self.bridge.facts("bridge.ready"))
            if self.bridge.is_running():
                self.assertEqual(self.bridge.link("ap")["state"], "disabled", edit)
                source = self.bridge.get_json("/v1/policy/source?link=eu")["source"]
                self.assertIn(source and source["text"], (None, BLOCK), edit)
                self.bridge.kill()
            else:
                self.assertIn("is damaged", self.bridge.text(), edit)
