# SPDX-License-Identifier: Apache-2.0
"""A start evaluates the files as a reload does. With MPREG_FALLBACK_DIR it falls back to the last good ones."""
import hashlib
import os
import pathlib
import re
import shutil
import subprocess
import urllib.error
import urllib.request

from state_world import BLOCK, NEVER, POLICY, StateTest
from world import PATIENCE_SECONDS, await_that, program

GUARD = "guard: {withdraw_max: 30%}\n"
NO_EXPORTS = POLICY.replace("tags: {any: public}", "tags: {any: other}")
FAILING_TEST = "tests: [{name: wrong, export: {function: a, tags: [public]}, expect: {action: reject}}]\n"
FAILING_ASSERT = "assert: [{name: closed, never: {export: {function: 'math.**'}}}]\n"
AP = "policy: ap\nlinks: [ap]\nexport: {rules: [{id: a, match: {function: %s}, action: accept}]}\n"
PEER = "{name: %s, federation: %s, connect: ['127.0.0.1:1']}\n"


class FallbackCase(StateTest):
    def setUp(self):
        super().setUp()
        self.folder = self.world.path("disk/fallback")
        self.snapshot = pathlib.Path(self.folder, "last-good-files")
        shutil.rmtree(self.world.path("peers"), ignore_errors=True)

    def start(self, faulty=False, **variables):
        super().start(faulty, **{"MPREG_FALLBACK_DIR": self.folder, **variables})

    def run_once(self):
        self.start()
        self.await_whole()
        self.assertEqual(self.bridge.stop(), 0)

    def exit_code(self, folder, *arguments):
        return subprocess.run([program("mpreg-bridge"), "--config", self.bridge.config_file, *arguments], capture_output=True, check=False,
                              env={**os.environ, "MPREG_FALLBACK_DIR": folder}, timeout=PATIENCE_SECONDS).returncode

    def status(self):
        return self.bridge.get_json("/v1/status")

    def links(self):
        return {link["name"] for link in self.bridge.get_json("/v1/links")["links"]}

    def await_refusal(self):
        await_that("the alert fires", lambda: "reload-refused" in self.firing())

    def await_files_in_use(self):
        digest = hashlib.sha256(pathlib.Path(self.bridge.config_file).read_bytes()).hexdigest()
        await_that("the files are in use", lambda: self.status()["config_digest"] == digest and "reload-refused" not in self.firing())


class InvalidFilesTest(FallbackCase):
    def test_each_kind_of_error_starts_the_last_good_files_and_alerts(self):
        self.run_once()
        for name, text in (("us.yaml", BLOCK.replace("accept", "acept")), ("us.yaml", BLOCK + FAILING_TEST), ("never.yaml", "["),
                           ("us-1.yaml", self.world.config + "kepalive: 1s\n"), ("us-1.yaml", "{")):
            with self.subTest(name=name, text=text[-40:]):
                good = pathlib.Path(self.world.path(name)).read_text(encoding="utf-8")
                self.world.write(name, text)
                self.start()
                self.bridge.await_fact("config.fallback")
                self.await_refusal()
                self.await_whole()
                self.bridge.kill()
                self.world.write(name, good)

    def test_corrected_files_end_the_fallback(self):
        self.configure("watch_files: true\n")
        self.run_once()
        os.remove(self.world.path("us.yaml"))
        self.start()
        self.await_refusal()
        self.world.write("us.yaml", BLOCK)
        self.await_exports("math.square")
        self.await_files_in_use()

    def test_the_snapshot_follows_reloads_and_has_the_partners_of_its_time(self):
        os.mkdir(self.world.path("peers"))
        self.configure("peers_dir: peers\n")
        self.world.write("peers/af.yaml", PEER % ("af", "af"))
        self.start()
        os.remove(self.world.path("peers/af.yaml"))
        self.world.write("peers/sa.yaml", PEER % ("sa", "sa"))
        self.ctl("reload")
        self.world.write("us.yaml", BLOCK)
        self.ctl("policy", "reload")
        await_that("it is saved", lambda: b"id: block" in self.snapshot.read_bytes())
        self.assertEqual(self.snapshot.stat().st_mode & 0o777, 0o600)
        self.world.write("peers/oc.yaml", PEER % ("oc", "oc"))
        self.world.write("never.yaml", "[")
        self.crash()
        self.assertEqual(self.links(), {"eu", "ap", "sa"})
        self.await_exports("math.square")
        self.await_refusal()  # the start's reload must not find the corrected file

        self.world.write("never.yaml", NEVER)
        shutil.rmtree(self.world.path("peers"))
        self.crash()
        self.await_refusal()
        self.assertEqual(self.links(), {"eu", "ap", "sa"})

    def test_certificates_that_were_renamed_together_with_an_error_are_found(self):
        for name in ("ca.pem", "us-1.pem", "us-1.key"):
            for prefix in ("a", "c"):
                shutil.copy(self.world.path(name), self.world.path(f"{prefix}-{name}"))
        self.world.write("us-1.yaml", self.config_with("a", "c"))
        self.run_once()
        for name in ("ca.pem", "us-1.pem", "us-1.key"):
            for old, new in ("ab", "cd"):
                os.rename(self.world.path(f"{old}-{name}"), self.world.path(f"{new}-{name}"))
        self.world.write("us-1.yaml", self.config_with("b", "d") + "kepalive: 1s\n")
        for _ in range(2):
            self.start()
            self.await_refusal()
            self.await_whole()
            self.bridge.kill()
        self.world.write("us-1.yaml", self.config_with("absent", "d") + "kepalive: 1s\n")
        self.assertEqual(self.exit_code(self.folder), 2)

    def test_a_refused_change_replaces_no_certificate_that_still_exists(self):
        self.run_once()
        for name in ("ca.pem", "us-1.pem", "us-1.key"):
            self.world.write(f"damaged-{name}", "damaged")
        self.world.write("us-1.yaml", self.config_with("damaged", "damaged"))
        self.start()
        self.await_refusal()
        self.await_whole()

    def config_with(self, shared, of_link):
        """The names of the files of `tls`, and of the link to eu, get these prefixes."""
        files = "cert_file: {0}us-1.pem, key_file: {0}us-1.key, ca_file: {0}ca.pem"
        return (self.world.config.replace(files.format(""), files.format(f"{shared}-"))
                .replace("{name: eu, ", f"{{name: eu, {files.format(f'{of_link}-')}, "))

    def test_tokens_come_from_their_files(self):
        self.run_once()
        self.assertNotIn(b"secret-of", self.snapshot.read_bytes())
        self.assertNotIn(b"PRIVATE KEY", self.snapshot.read_bytes())
        self.addCleanup(self.world.write, "ada.token", "secret-of-ada-0123456789\n")
        self.world.write("ada.token", "the-next-secret-of-ada\n")
        self.world.write("us.yaml", "[")
        self.start()
        self.ctl("link", "disable", "eu")

    def test_without_the_option_or_a_usable_snapshot_the_start_fails(self):
        self.run_once()
        self.world.write("us.yaml", "[")
        self.assertEqual(self.exit_code(""), 2)
        self.assertEqual(self.exit_code(self.folder, "--check"), 2)
        self.assertEqual(self.exit_code(self.world.path("disk/other")), 2)
        good = self.snapshot.read_bytes()
        for damaged in (b"", good[:-1], good.replace(b"internal", b"external")):
            self.snapshot.write_bytes(damaged)
            self.assertEqual(self.exit_code(self.folder), 2)

    def test_a_failing_test_or_assert_stops_a_start_without_a_snapshot(self):
        for has_state in (False, True):
            for failing in (FAILING_TEST, FAILING_ASSERT):
                self.world.write("us.yaml", BLOCK + failing)
                self.assertEqual(self.exit_code(self.folder, "--check"), 0)
                self.assertEqual(self.exit_code(self.folder), 2)
                self.assertEqual((self.snapshot.exists(), os.path.exists(self.database)), (False, has_state))
            self.world.write("us.yaml", POLICY)
            self.run_once()
            self.snapshot.unlink()

    def answer_to(self, token):
        request = urllib.request.Request(f"{self.bridge.admin_url}/v1/status", headers={"Authorization": f"Bearer {token}"})
        try:
            with urllib.request.urlopen(request, timeout=PATIENCE_SECONDS) as answer:
                return answer.status
        except urllib.error.HTTPError as error:
            with error:
                return error.code

    def test_a_bad_token_file_stops_no_start_and_lets_nobody_in(self):
        ada, viewer = (f"secret-of-{name}-0123456789" for name in ("ada", "viewer"))
        self.addCleanup(self.world.write, "ada.token", ada)
        self.world.write("us-1.yaml", self.world.config.replace("admin: {", "admin: {require_token: true, "))
        self.start()
        await_that("it is saved", self.snapshot.exists)
        for text, for_viewer in (("short", 200), (None, 200), (viewer, 401)):
            with self.subTest(text):
                self.world.write("ada.token", text or "")
                if text is None:
                    os.remove(self.world.path("ada.token"))
                self.crash()
                self.bridge.await_fact("admin.token_refused", file="ada.token")
                self.assertEqual([self.answer_to(token) for token in ("", "short", ada, viewer)], [401, 401, 401, for_viewer])
                self.world.write("ada.token", ada)
                await_that("both tokens work", lambda: self.answer_to(ada) == self.answer_to(viewer) == 200)

    def test_a_partner_that_peer_has_removed_stays_removed(self):
        os.mkdir(self.world.path("peers"))
        self.configure("peers_dir: peers\n")
        for name in ("af", "sa"):
            self.world.write(f"peers/{name}.yaml", PEER % (name, name))
        self.run_once()
        subprocess.run([program("mpregctl"), "--config", self.bridge.config_file, "peer", "remove", "af", "--files-only"],
                       capture_output=True, check=True, timeout=PATIENCE_SECONDS)
        os.remove(self.world.path("peers/sa.yaml"))
        self.world.write("never.yaml", "[")
        self.start()
        self.assertEqual(self.links(), {"eu", "ap", "sa"})

    def test_a_folder_that_cannot_be_written_stops_no_start(self):
        self.start(MPREG_FALLBACK_DIR=self.world.path("disk/no/parent"))
        self.bridge.await_fact("config.fallback_not_saved")
        self.await_whole()


class GuardTest(FallbackCase):
    def setUp(self):
        super().setUp()
        self.world.write("us.yaml", POLICY + GUARD)

    def test_a_refused_policy_stays_refused_until_it_is_forced(self):
        self.start()
        self.await_whole()
        self.world.write("us.yaml", NO_EXPORTS + GUARD)
        self.ctl("reload", code=1)
        self.crash()
        self.crash()
        self.assertIn("guard.withdraw_max", self.ctl("reload", code=1))
        self.await_refusal()
        self.await_whole()
        self.assertIsNone(self.status()["config_digest"])
        self.ctl("reload", "--force")
        self.await_files_in_use()
        self.crash()
        self.assertEqual(self.bridge.facts("policy.deferred"), [])
        self.bridge.await_connected([self.world.us_node])
        self.assertEqual(self.exports(), set())

    def test_a_changed_file_stops_calls_until_the_guard_has_refused_it_once(self):
        def call():
            return self.world.eu_node.call("us.math.add", 1, 2)
        self.run_once()
        self.world.write("us.yaml", NO_EXPORTS + GUARD)
        self.start()
        self.await_whole()
        answer = call()
        if not self.bridge.facts("policy.change_ended", author="start"):  # on a stalled machine, the guard may be first
            self.assertEqual(answer != 3 and answer["error_type"], "policy_rejected")
        self.await_refusal()
        self.assertEqual(call(), 3)
        self.assertEqual(self.bridge.stop(), 0)
        self.start()
        self.await_whole()
        self.assertEqual(call(), 3)

    def test_the_status_says_why_and_which_configuration_was_refused(self):
        self.start()
        self.await_whole()
        self.world.write("us.yaml", NO_EXPORTS + GUARD)
        self.configure("# the next one\n")
        digest = hashlib.sha256(pathlib.Path(self.bridge.config_file).read_bytes()).hexdigest()
        for verb in (["reload"], ["policy", "reload"]):
            self.ctl(*verb, code=1)
            self.assertIn("guard.withdraw_max", self.status()["reload_refused"])
            self.assertEqual(self.status()["refused_digest"], digest)
        self.ctl("reload", "--force")
        self.assertEqual((self.status()["reload_refused"], self.status()["refused_digest"]), (None, None))

    def test_a_change_within_the_guard_comes_into_use_and_so_do_keys_that_need_a_restart(self):
        self.run_once()
        self.world.write("us.yaml", BLOCK + GUARD)
        self.world.write("us-1.yaml", self.world.config.replace("  seeds:", "  region: west\n  seeds:"))
        self.start()
        self.bridge.await_fact("policy.change_ended", author="start", outcome="applied")
        self.assertEqual(self.status()["restart_needed_keys"], 0)
        self.await_exports("math.square")
        self.await_files_in_use()

    def test_the_guard_waits_for_a_link_that_is_down_and_alerts(self):
        self.run_once()
        self.world.write("us.yaml", POLICY.replace("eu.{name}", "europe.{name}") + GUARD)
        self.world.eu.kill()
        try:
            self.start()
            await_that("the status says why", lambda: "waits for link eu" in str(self.status()["reload_refused"]), 2 * PATIENCE_SECONDS)
            self.await_refusal()
        finally:
            self.world.eu.start()
        self.bridge.await_fact("config.reload_ended", author="start", outcome="refused")
        self.await_whole()

    def test_the_late_reload_of_a_start_leaves_an_operators_refusal_alone(self):
        self.run_once()
        self.world.write("us.yaml", POLICY.replace("eu.{name}", "europe.{name}") + GUARD)
        self.world.eu.kill()
        try:
            self.start()
            self.configure("no_such_key: 1\n")
            self.ctl("reload", code=1)
        finally:
            self.world.eu.start()
        await_that("the guard has refused", lambda: "guard.withdraw_max" in str(self.status()["reload_refused"]))
        self.world.write("us.yaml", POLICY + GUARD)
        self.ctl("policy", "reload")
        await_that("the error of bridge.yaml stands", lambda: "us-1.yaml" in str(self.status()["reload_refused"]))

    def test_a_policy_without_a_guard_is_in_use_at_once(self):
        self.world.write("us.yaml", POLICY)
        self.run_once()
        self.world.write("us.yaml", BLOCK)
        self.start()
        self.assertIsNotNone(self.status()["config_digest"])
        self.await_exports("math.square")

    def test_without_the_option_a_start_asks_the_guard_too(self):
        self.run_once()
        self.world.write("us.yaml", BLOCK.replace("math.add", "'math.*'") + GUARD)
        self.start(MPREG_FALLBACK_DIR="")
        self.await_refusal()
        self.await_whole()


class DefaultStartTest(FallbackCase):
    """Without MPREG_FALLBACK_DIR."""

    def setUp(self):
        super().setUp()
        self.folder = ""

    def await_closed(self):
        self.bridge.await_fact("policy.refused", link="eu")
        self.await_refusal()
        await_that("the alert says so", lambda: "nothing passes" in self.bridge.get("/v1/alerts"))
        self.bridge.await_link("eu")
        await_that("the function is denied", lambda: "math.add" in self.bridge.get("/v1/functions?link=eu&side=denied"))
        self.assertEqual(self.exports(), set())

    def restart_with(self, for_eu, for_ap):
        """Both links had a guarded policy. The link to ap is down."""
        self.world.write("us-1.yaml", re.sub(r"us\.yaml['\"]?", r"\g<0>, ap.yaml", self.world.config))
        self.world.write("us.yaml", POLICY + GUARD)
        self.world.write("ap.yaml", AP % "x" + GUARD)
        self.run_once()
        self.world.write("us.yaml", for_eu + GUARD)
        self.world.write("ap.yaml", for_ap + GUARD)
        self.start()

    def await_unused(self, links):
        await_that(f"the refusal names {links}", lambda: f"not in use on link {links};" in str(self.status()["reload_refused"]))

    def test_a_link_that_is_down_holds_up_no_other_policy(self):
        self.restart_with(BLOCK, AP % "y")
        self.await_exports("math.square")
        self.world.eu_node.await_forgets("us.math.add")
        self.assertIsNone(self.status()["config_digest"])
        self.assertEqual(self.bridge.stop(), 0)
        self.start()
        self.bridge.await_fact("policy.deferred", link="ap")
        self.assertEqual(len(self.bridge.facts("policy.deferred")), 1)

    def test_a_failing_test_holds_up_no_other_policy(self):
        self.restart_with(BLOCK, AP % "a" + FAILING_TEST)
        self.await_exports("math.square")
        self.await_unused("ap")
        self.assertNotIn("changed nothing", self.world.ctl("--admin", self.bridge.admin_url, "status").stdout)
        await_that("the finding", lambda: "The policies have not passed their checks" in self.bridge.get("/v1/findings"))

    def test_the_refusal_names_each_link_that_does_not_use_its_file(self):
        self.restart_with(NO_EXPORTS, AP % "a" + FAILING_TEST)
        self.await_unused("eu, ap")
        self.await_whole()
        self.world.write("ap.yaml", AP % "a")
        self.ctl("reload", "--force")
        self.await_files_in_use()

    def unshare(self, option, pattern):
        self.assertIn("when it is started", self.world.ctl("--config", self.bridge.config_file, "unshare", "eu", option, pattern, "--yes").stdout)

    def unshare_while_stopped(self, pattern):
        self.world.write("us.yaml", POLICY + GUARD)
        self.run_once()
        self.unshare("--export", pattern)

    def test_an_unshare_holds_from_the_start_whatever_the_guard_says(self):
        self.unshare_while_stopped("math.*")
        self.start()
        self.assertEqual(self.bridge.facts("policy.deferred"), [])
        await_that("only the others cross", lambda: self.exports() == {"fail.now", "gate.pass"})
        self.assertEqual(self.bridge.stop(), 0)
        self.world.write("never.yaml", NEVER.replace("any: internal", "any: public"))
        self.start()
        self.bridge.await_fact("policy.deferred", link="eu")  # an old unshare lifts no guard

    def test_so_does_an_unshare_of_an_import_or_of_a_name_that_was_shared_again(self):
        self.unshare_while_stopped("math.*")
        for option, pattern in (("--import", "text.upper"), ("--export", "math.*"), ("--export", "math.add")):
            self.start()
            self.ctl("--config", self.bridge.config_file, "share", "eu", "--export", "math.add", "--files-only")
            self.ctl("reload", "--force")
            self.assertEqual(self.bridge.stop(), 0)
            self.unshare(option, pattern)
            self.start()
            self.assertEqual(self.bridge.facts("policy.deferred"), [], pattern)
            self.assertEqual(self.bridge.stop(), 0)

    def test_an_unshare_in_a_file_that_breaks_an_assert_closes_the_link(self):
        self.folder = self.world.path("disk/fallback")  # the snapshot lacks the unshare too
        self.unshare_while_stopped("math.add")
        with open(self.world.path("us.yaml"), "a", encoding="utf-8") as file:
            file.write(FAILING_ASSERT)
        self.start()
        self.await_closed()

    def test_the_last_policy_and_the_alert_outlast_restarts(self):
        self.world.write("us.yaml", BLOCK)
        self.start()
        for failing in (FAILING_ASSERT, FAILING_TEST):
            self.world.write("us.yaml", POLICY + failing)
            self.ctl("reload", code=1)
            for _ in range(2):
                self.assertEqual(self.bridge.stop(), 0)
                self.start()
                self.await_refusal()
                self.await_exports("math.square")
            self.bridge.await_link("eu")
            self.world.eu.await_link("us")
            self.world.eu_node.await_knows("us.math.square")
            self.assertEqual(self.world.eu_node.call("us.math.square", 3), 9)
            self.world.eu_node.await_forgets("us.math.add")
            self.assertRegex(self.world.ctl("doctor", self.bridge.config_file).stdout, "assert 'closed' does not hold|test 'wrong' fails")
        self.world.write("us.yaml", POLICY)
        self.ctl("reload")
        self.await_files_in_use()
        self.await_whole()

    def test_without_a_stored_policy_a_broken_assert_closes_the_link(self):
        for state in ("state_dir", "# state_dir"):
            self.world.write("us-1.yaml", self.world.config.replace("state_dir", state))
            self.world.write("us.yaml", POLICY + FAILING_ASSERT)
            self.start()
            self.await_closed()
            self.assertNotIn("link eu: our policy lets", self.world.ctl("doctor", "--verbose", self.bridge.config_file).stdout)
            self.assertIn("no policy in use has", self.world.ctl_ok("--admin", self.bridge.admin_url, "topics"))
            self.crash()
            self.await_closed()
            self.world.write("us.yaml", POLICY)
            self.ctl("reload")
            self.await_whole()
            self.bridge.kill()

    def test_a_stored_policy_that_breaks_its_assert_is_not_used(self):
        self.world.write("us.yaml", POLICY + FAILING_ASSERT.replace("function:", "tags: {any: '${TAG}'}, function:"))
        self.start(TAG="internal")
        self.await_whole()
        self.assertEqual(self.bridge.stop(), 0)
        self.start(TAG="public")
        self.await_closed()
        self.ctl("policy", "rollback", code=1)
        self.await_closed()

    def test_without_a_stored_policy_a_failure_that_forbids_nothing_only_alerts(self):
        self.world.write("us.yaml", POLICY + FAILING_TEST + FAILING_ASSERT.replace("never", "always"))
        self.start()
        self.await_refusal()
        self.assertIn("REFUSED; see mpregctl reload --dry-run\n", self.world.ctl("--admin", self.bridge.admin_url, "status").stdout)
        self.await_whole()

    def test_the_alert_says_that_a_failing_file_is_in_use(self):
        self.world.write("us.yaml", POLICY + FAILING_TEST)
        for _ in range(2):  # the second start has that file as its stored policy
            self.start()
            self.await_whole()
            self.await_refusal()
            await_that("the finding", lambda: "link eu uses its policy file although a test or assert fails" in self.bridge.get("/v1/findings"))
            self.assertNotRegex(self.bridge.get("/v1/findings"), "was refused|not in use")
            self.assertEqual(self.bridge.stop(), 0)

    def test_a_reload_of_the_corrected_policy_alone_ends_the_alert_of_the_start(self):
        self.world.write("us.yaml", POLICY + FAILING_TEST)
        self.start()
        self.await_refusal()
        await_that("the start's reload is refused", lambda: self.status()["refused_digest"])
        self.world.write("us.yaml", POLICY)
        self.ctl("policy", "reload")
        self.await_files_in_use()

    def test_an_outdated_test_stops_no_start_and_no_reload(self):
        self.world.write("us.yaml", POLICY.replace("import:", "    - {id: trial, match: {function: a}, valid: {until: 2020-01-01}, action: accept}\nimport:")
                         + "tests: [{name: trial, export: {function: a}, expect: {action: accept}}]\n")
        self.start(MPREG_FALLBACK_DIR=self.world.path("disk/fallback"))
        self.await_whole()
        self.assertIn("test 'trial' is outdated", self.bridge.text())
        self.ctl("reload")
