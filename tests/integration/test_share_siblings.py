# SPDX-License-Identifier: Apache-2.0
"""A change is done when all siblings have it: sync and --all over a real sshd, and what is said while siblings differ."""
import json
import os
import shutil
import signal
from pathlib import Path

import pubsub
from authority import Authority
from hosts import HostsCase, printed_commands
from sshd import Sshd
from test_findings import findings, replace
from world import await_that, free_port

POLICY = "peers/eu.d/policy.yaml"


def exported(host):
    return {one["name"] for one in host.get_json("/v1/functions?side=exported")["functions"]}


def still_shared(*hosts):
    for host in hosts:
        host.get_json("/v1/siblings?fresh=1")
    return [one["cause"] for host in hosts for one in findings(host) if one["id"] == "still-shared"]


def unshare_in_file(host, name):
    host.ctl(f"unshare eu --export {name} --files-only")
    host.ctl("reload")


class SiblingsCase(HostsCase):
    def setUp(self):
        super().setUp()
        self.us, self.eu = self.first_bridge("us").start(), self.first_bridge("eu").start()
        self.pair(self.eu, self.us, "--import '**' --prefix us.", "--export 'math.*'")
        self.sshd = Sshd(self)
        self.us.environment = {"MPREG_SSH": self.sshd.command}

    def add_siblings(self, *names, programs=None, partners=("eu-1",)):
        hosts = [self.new_host(name) for name in names]
        for host in hosts:
            host.programs = programs
        self.sshd.admit(*hosts)
        for host in hosts:
            self.us.ctl(f"sync {host.name} --address {host.address} --force")
            host.start().await_far(*partners)
        await_that("the siblings work", lambda: {"us-1", *names} == {
            one["bridge"] for one in self.us.get_json("/v1/siblings?fresh=1")["bridges"] if one.get("partners", {}).get("eu", {}).get("working")})
        return hosts


class SiblingsTest(SiblingsCase):
    def test_one_command_reaches_each_sibling(self):
        us, (second, third) = self.us, self.add_siblings("us-2", "us-3")
        self.assertRegex(us.ctl("share eu --export text.upper --all"), r"(Sibling us-[23] has the files.\n.* appears +text.upper.*\n){2}$")
        for host in (second, third):
            self.assertEqual(host.read(POLICY), us.read(POLICY))
            await_that("the sibling exports it", lambda host=host: exported(host) == {"math.add", "text.upper"})

        self.sshd.admit(third)
        us.ctl("unshare eu --export text.upper --yes --all")
        self.assertEqual([exported(host) for host in (us, second, third)], [{"math.add"}] * 3)
        unshare_in_file(us, "text.upper")
        self.assertIn("Sibling us-2 lacks the files: ssh cannot log in", us.ctl("share eu --export stock.count --all", 2))
        self.assertEqual({one["bridge"]: one["result"] for one in us.json("sync", 1)["siblings"]}, {"us-2": "failed", "us-3": "done"})
        self.sshd.admit(second, third)
        us.ctl(printed_commands("tasks/second-bridge.md", "Keep them alike")[0][1].removeprefix("mpregctl "))
        self.assertEqual(exported(second), {"math.add"})

        second.environment = us.environment
        self.sshd.admit(second)
        self.assertIn("Sibling us-1", second.ctl("share eu --export text.upper --all", 2))
        self.sshd.admit(second, third)
        self.assertIn("Sibling us-2 still differs", us.ctl("sync us-2", 2))
        us.append(POLICY, "guard: {withdraw_max: 0%}\n")
        us.ctl("reload")
        self.assertIn("was edited here and stays", us.ctl("sync us-2", 2))
        us.ctl("sync us-3")
        self.assertRegex(us.ctl("sync us-2 --force", 1), "guard.*--files-only.*reload --force on us-2")
        us.ctl("sync us-2 --force --files-only")
        second.ctl("reload --force")
        us.ctl("unshare eu --export 'math.*' --yes --force --all")
        self.assertEqual([exported(host) for host in (us, second, third)], [set()] * 3)

        self.assertIn("--remote", us.ctl("sync us-2 --remote absent", 1))
        self.assertIn("add --address", us.ctl("sync us-4", 1))
        us.ctl("sync us-4 --address 127.0.0.1", 1)
        self.assertEqual(sorted(os.listdir(us.path("siblings"))), ["us-1", "us-2", "us-3"])

    def test_a_function_that_a_sibling_still_shares_is_not_gone(self):
        us = self.us
        self.eu.node.await_knows("us.math.add")
        self.assertEqual(self.eu.node.call("us.math.add", 1, 2), 3)
        self.add_siblings("us-2")
        self.assertNotIn("Sibling", us.ctl("reload"))
        self.world.write("other.yaml", us.read(POLICY).replace("math.*", "math.add"))
        self.assertIn("Sibling us-2 differs. This change is not in the files", us.ctl("policy apply ../other.yaml"))
        self.assertNotIn("Sibling", us.ctl("policy rollback"))

        replace(us, POLICY, "action: accept", "action: reject")
        for command in ("reload", "policy reload", "share eu --export text.upper"):
            said = us.ctl(command)
            before = r"^Sibling us-2 differs. On us-1:\n(.*\n)+" if command.startswith("share") else r"Sibling us-2 differs.\n"
            self.assertRegex(said, before + r"To carry the change over: mpregctl sync\n$")
            self.assertNotIn("everything is in use", said)
        await_that("the verdict says so", lambda: "us-1 has stopped exporting math.add, but it is still shared by us-2"
                   in us.get_json("/v1/findings?fresh=1")["verdict"]["text"])
        self.assertNotIn("function-lost", [one["id"] for one in findings(us)])

        us.ctl("sync")
        us.ctl("share eu --export stock.count")
        await_that("another difference hides no loss", lambda: "function-lost" in [one["id"] for one in findings(us)])

    def test_a_command_that_puts_nothing_into_use_makes_no_sibling_differ(self):
        us, (second,) = self.us, self.add_siblings("us-2")
        said = us.ctl("unshare eu --export math.add --files-only")
        self.assertIn("Sibling us-2 does not have the changed files.", said)
        self.assertNotIn("differs", said)
        us.ctl("reload")
        for host, command in ((us, "reload"), (second, "reload"), (us, "share eu --export math.sub")):
            said = host.ctl(command)
            self.assertRegex(said, r"Sibling us-[12] differs\.")
            self.assertNotIn("the same change", said)

    def test_a_rollback_to_a_number_says_that_siblings_have_other_numbers(self):
        us = self.us
        us.ctl("share eu --export text.upper")
        second, = self.add_siblings("us-2")
        good = us.get_json("/v1/policy")["version"]
        self.assertNotEqual(second.get_json("/v1/policy")["version"], good)
        us.ctl("share eu --export stock.count --all")
        self.assertRegex(us.ctl(f"policy rollback {good}"), r"repeat it there.\nBut each bridge numbers its own versions.*policy versions\n$")
        self.assertNotIn("numbers", us.ctl(f"policy rollback {good + 1}"))
        self.assertRegex(us.ctl("policy rollback"), r"repeat it there.\n$")

    def test_applying_the_links_own_file_says_that_a_reload_lets_sync_carry_it(self):
        us, (second,) = self.us, self.add_siblings("us-2")
        replace(us, POLICY, "math.*", "text.upper")
        self.assertIn("not in the files, as the bridge last read them. If they have it now, reload", us.ctl(f"policy apply {POLICY}"))
        self.assertIn("To carry the change over: mpregctl sync", us.ctl("reload"))
        us.ctl("sync")
        await_that("the sibling exports it", lambda: exported(second) == {"text.upper"})

    def test_sync_says_what_ends_a_siblings_rollback_when_no_file_changes(self):
        us, (second,) = self.us, self.add_siblings("us-2")
        us.ctl("share eu --export text.upper --all")
        second.ctl("policy rollback")
        self.assertRegex(us.ctl("sync", 2), r"us-2 still differs.*\n.*on us-2: mpregctl policy reload\n")
        second.ctl("policy reload")
        self.assertNotIn("differs", us.ctl("sync"))

    def test_sync_says_that_a_siblings_edited_trust_or_block_stays(self):
        us, (second,) = self.us, self.add_siblings("us-2")
        for name, more in ("peers/eu.d/ca.pem", us.read("authority/ca.pem")), ("peers/eu.yaml", "enabled: false\n"):
            second.append(name, more)
            second.ctl("reload")
            self.assertIn("Sibling us-2 still differs", us.ctl("sync", 2))
            self.assertNotIn("differs", us.ctl("sync --force"))
        second.ctl("link disable eu")
        self.assertNotIn("differs", us.ctl("sync"))


class EmergencyTest(SiblingsCase):
    def test_a_sibling_that_lacks_the_rule_of_an_unshare_raises_an_alert(self):
        us, (second,) = self.us, self.add_siblings("us-2")
        unshare_in_file(us, "math.add")
        self.assertEqual({one["bridge"]: [row["name"] for row in one["names"]] for one in us.json("share eu --all")["bridges"]}, {"us-1": [], "us-2": ["math.add"]})
        self.assertEqual(["unshared-math-add" in part for part in us.ctl("policy show --all").split("On us-2:")], [True, False])
        await_that("both report it", lambda: still_shared(us, second))
        self.assertIn("us-2 still has rules that export the functions math.add to eu, which us-1 has unshared", second.ctl("doctor", 1))
        await_that("both verdicts name us-2", lambda: all("The fault is in our bridge us-2:" in one.get_json("/v1/findings")["verdict"]["text"] for one in (us, second)))
        await_that("the alert fires", lambda: [one for one in second.get_json("/v1/alerts")["alerts"] if (one["rule"], one["state"]) == ("still-shared", "firing")])
        unshare_in_file(us, "math.sub")
        await_that("it names both", lambda: "functions math.add, functions math.sub to eu" in "".join(still_shared(second)))
        self.sshd.admit(second)
        us.ctl("sync")
        await_that("it has ended", lambda: not still_shared(us, second))

    def test_the_stop_of_a_sibling_ends_still_shared_only_if_that_sibling_has_exported(self):
        def misses_sibling(host):
            return not all("partners" in one for one in host.get_json("/v1/siblings?fresh=1")["bridges"])

        us, (second,) = self.us, self.add_siblings("us-2")
        unshare_in_file(us, "math.add")
        await_that("both report it", lambda: still_shared(us) and still_shared(second))
        us.stop()
        await_that("us-1 is missed", lambda: misses_sibling(second))
        self.assertEqual(still_shared(second), ["us-2 still has rules that export the functions math.add to eu, which us-1 has unshared"])
        second.shell("mpregctl link disable eu || true")
        await_that("a disabled link exports nothing", lambda: not still_shared(second))
        second.shell("mpregctl link enable eu || true")
        await_that("it is reported again", lambda: still_shared(second))
        us.start()
        await_that("us-1 reports it again", lambda: still_shared(us))
        second.stop()
        await_that("us-2 is missed", lambda: misses_sibling(us))
        self.assertEqual(still_shared(us), [])
        second.start()
        await_that("us-2 reports it again", lambda: still_shared(second))
        us.stop()
        second.ctl("unshare eu --export math.add --yes", 2)
        self.assertEqual(still_shared(second), [])

    def test_all_works_from_any_bridge_and_without_the_variables_of_the_service(self):
        us, (second,) = self.us, self.add_siblings("us-2")
        for host in (us, second):
            host.stop()
            host.append("bridge.yaml", f"alerts: {{webhook: {{url: 'http://127.0.0.1:{free_port()}/${{HOOK}}'}}}}\n")
            host.environment = {"HOOK": "secret"}
            host.start().await_far("eu-1")
            host.environment = {"MPREG_SSH": self.sshd.command}
        self.sshd.admit(us, second)
        for host in (us, second):
            await_that("the siblings have met", lambda host=host: ["error" in one for one in host.get_json("/v1/siblings?fresh=1")["bridges"]] == [False] * 2)
        us.ctl("sync --force")
        for host, verb, names in ((second, "unshare", set()), (us, "share", {"math.add"}), (us, "unshare", set()), (second, "share", {"math.add"})):
            host.ctl(f"{verb} eu --export math.add --yes --all")
            await_that(f"{verb} holds on both", lambda names=names: exported(us) == exported(second) == names)

    def test_unshare_leaves_the_drafts_and_errors_of_other_files_unused(self):
        us, ap = self.us, self.first_bridge("ap").start()
        self.pair(ap, us, "--import '**' --prefix us.")
        us.ctl("share eu --export text.upper")
        (second,) = self.add_siblings("us-2", partners=("ap-1", "eu-1"))
        other, good = "peers/ap.d/policy.yaml", us.read("peers/ap.d/policy.yaml")
        us.ctl("share ap --export 'math.*' --files-only")
        self.assertIn("no longer crosses to eu: function math.add", us.ctl("unshare eu --export math.add --yes --all"))
        self.assertEqual([exported(us), exported(second)], [{"text.upper"}] * 2)
        us.append(other, "export: [\n")
        os.rename(us.path("us-1.key"), us.path("away"))
        self.assertIn("the policy file is not changed", us.ctl("unshare eu --export text.upper --yes --all"))
        self.assertEqual([exported(us), exported(second)], [set()] * 2)
        os.rename(us.path("away"), us.path("us-1.key"))
        self.world.write(f"us-1/{other}", good)
        us.ctl("reload")
        us.ctl("share eu --export math.add --all")
        self.assertEqual([exported(us), exported(second)], [{"math.add"}] * 2)

    def test_unshare_reaches_the_sibling_of_a_frozen_bridge(self):
        us, (second,) = self.us, self.add_siblings("us-2")
        us.popen.send_signal(signal.SIGSTOP)
        try:
            said = us.ctl("unshare eu --export math.add --yes --all", 2)
        finally:
            us.popen.send_signal(signal.SIGCONT)
        self.assertIn("The bridge does not answer", said)
        self.assertNotIn("may still share", said)
        self.assertEqual(exported(second), set())
        await_that("the bridge has it too", lambda: not exported(us))

    def test_an_edit_of_a_shared_file_undoes_no_rollback_of_another_link(self):
        us, ap = self.us, self.first_bridge("ap").start()
        self.pair(ap, us, "--import '**' --prefix us.")
        self.world.write("us-1/peers/eu.d/common.yaml", "export:\n  rules:\n    - {id: common, match: {function: 'math.*'}, action: accept}\n")
        self.world.write(f"us-1/{POLICY}", "policy: eu\nlinks: eu\ninclude: common.yaml\n")
        self.world.write("us-1/peers/eu.d/ap.yaml", "policy: ap\nlinks: ap\ninclude: common.yaml\n")
        replace(us, "peers/ap.yaml", "ap.d/policy.yaml", "eu.d/ap.yaml")
        us.ctl("reload")
        self.assertRegex(us.ctl("unshare eu --export math.add --shared-file --dry-run"), "(?s)(?=.*would stop crossing to eu).*would stop crossing to ap")
        us.ctl("share ap --export text.upper")
        us.ctl("policy rollback")
        for command, code, names in (("share eu --export math.add --cache 1s", 1, {"math.add"}), ("unshare eu --export math.add --yes", 2, set())):
            self.assertIn("link ap has an applied or rolled back policy", us.ctl(f"{command} --shared-file", code))
            self.assertEqual(exported(us), names)
        us.ctl("share eu --export text.upper")

    def test_an_unshare_outlasts_a_new_name_of_its_link(self):
        us, (second,) = self.us, self.add_siblings("us-2")
        second.ctl("unshare eu --export math.add --yes")
        replace(us, POLICY, "links: eu", "links: europe")
        os.rename(us.path(POLICY), us.path("peers/eu.d/europe.yaml"))
        replace(us, "peers/eu.yaml", "name: eu", "name: europe")
        replace(us, "peers/eu.yaml", "policy.yaml", "europe.yaml")
        us.ctl("reload")
        us.ctl("sync")
        await_that("the new link works", lambda: [(one["name"], one["state"]) for one in second.get_json("/v1/links")["links"]] == [("europe", "up")])
        self.assertEqual([exported(us), exported(second)], [set()] * 2)
        os.remove(us.path("peers/eu.yaml"))
        us.ctl("reload")
        us.ctl("sync")
        self.assertEqual(second.get_json("/v1/links")["links"], [])

    def test_an_unshare_on_a_stopped_bridge_puts_no_draft_into_use(self):
        us = self.us
        replace(us, POLICY, "\nexport:", "\nguard: {withdraw_max: 0%}\nexport:")
        us.ctl("reload")
        us.stop()
        replace(us, POLICY, "math.*", "text.*")
        draft = us.read(POLICY)
        us.ctl("unshare eu --export text.lower --yes", 2)
        self.assertEqual(us.read(POLICY), draft)
        self.assertIn("policy.deferred", us.start().text())

    def test_share_warns_of_a_link_that_its_limit_has_closed(self):
        eu = self.eu
        replace(eu, "peers/us.d/policy.yaml", "import:\n", "import:\n  limits: {bytes: {max: 1B, action: disable}}\n")
        eu.ctl("reload")
        await_that("the limit closes the link", lambda: eu.get_json("/v1/links")["links"][0]["state"] == "held")
        self.assertIn("link us has exceeded import.limits", eu.ctl("share us --export text.upper"))

    def test_share_says_what_it_cannot_promise(self):
        self.assertIn("records that are new to this link are not listed", self.us.ctl("share eu --export-service '*.shop'"))
        self.us.ctl("link drain eu")
        await_that("the drain ends", lambda: self.us.get_json("/v1/links")["links"][0]["state"] == "drained")
        self.assertIn("link eu is drained", self.us.ctl("share eu --export-topic news"))
        self.us.ctl("link disable eu")
        self.assertIn("link eu is disabled", self.us.ctl("share eu --export text.upper"))

    def test_sync_shows_what_it_would_undo(self):
        us, (second,) = self.us, self.add_siblings("us-2")
        unshare_in_file(second, "math.add")

        def files():
            return [{name: file for name, file in host.files().items() if not name.startswith("state/")} for host in (us, second)]
        before = files()
        self.assertRegex(us.ctl("sync --dry-run", 2), "(?s)was only compared.*would stay")
        self.assertRegex(us.ctl("sync --force --dry-run"), f"(?s)Would write {POLICY}.*\n    -    - id: unshared-math-add")
        self.assertEqual(files(), before)
        self.assertRegex(us.ctl("sync --force"), "export +appears +math.add")
        second.stop()
        self.assertRegex(us.ctl("unshare eu --export math.add --yes --all", 2), "has run the same command.\nThe change is left there")

    def test_a_command_that_leads_back_to_this_bridge_does_not_count_for_the_sibling(self):
        us, (second,) = self.us, self.add_siblings("us-2")
        second.stop()
        said = us.shell("mpregctl unshare eu --export math.add --yes --all --remote 'echo Welcome; cd ../us-1 && mpregctl'", 2)
        self.assertIn("Sibling us-2 was not reached: the command ran on another bridge", said)
        self.assertIn("Sibling us-2 cannot be asked, and may still share this", said)

    def test_a_share_that_leads_back_to_this_bridge_leaves_the_sibling_different(self):
        us, (second,) = self.us, self.add_siblings("us-2")
        before = second.read(POLICY)
        us.shell("mpregctl share eu --export stock.count --yes --all --remote 'cd ../us-1 && mpregctl'", 2)
        self.assertEqual((us.read(POLICY).count("function: stock.count"), second.read(POLICY)), (1, before))


class OtherSettingsTest(SiblingsCase):
    def test_each_variable_that_may_differ_is_named(self):
        us = self.us
        self.world.write(f"us-1/{POLICY}", "policy: eu\nlinks: eu\nexport:\n  rules:\n    - {id: v, action: accept,"
                                           " match: {function: ['${ONE:-a}.b', '${ONE:-a}.c', '${TWO:-math.*}']}}\n")
        us.ctl("reload")
        self.assertIn("default of ONE, TWO;", us.ctl("share eu"))
        us.environment = {"TWO": "math.add"}
        self.assertIn("default of ONE;", us.ctl("share eu"))
        self.assertIn("(ONE, TWO)", us.ctl("share eu --export text.upper", 1))

    def test_a_variable_with_a_default_needs_the_value_of_the_bridge(self):
        us = self.us
        self.world.write(f"us-1/{POLICY}", "policy: eu\nlinks: eu\nexport:\n  rules:\n"
                                           "    - {id: v, match: {function: '${NAMES:-text.*}'}, action: accept}\n")
        us.stop()
        self.assertIn("default of NAMES", us.ctl("share eu --export a.b --dry-run"))
        us.environment = {"NAMES": "math.*"}
        us.start()
        await_that("the variable applies", lambda: exported(us) == {"math.add"})
        for us.environment in ({}, {"NAMES": "stock.*"}):
            self.assertRegex(us.ctl("share eu --export a.b", 1), "other values.*NAMES")
        self.assertRegex(us.ctl("unshare eu --export math.add --yes"), "^No longer exported")
        self.assertEqual(exported(us), set())
        us.environment = {"NAMES": "math.*"}
        us.append(POLICY, "    - {id: draft, match: {function: a.b}, action: accept}\n")
        self.assertIn("text.upper", us.ctl("share eu --export text.upper --dry-run"))

    def test_sync_leaves_the_drafted_link_file_of_a_sibling_unused(self):
        us, (second,) = self.us, self.add_siblings("us-2")
        self.world.write("us-2/peers/eu.d/next.yaml", second.read(POLICY).replace("math.*", "*.*"))
        replace(second, "peers/eu.yaml", "eu.d/policy.yaml", "eu.d/next.yaml")
        self.assertIn("has not reloaded", us.ctl("share eu --export stock.count --all", 2))
        self.assertNotIn("text.upper", exported(second))

    def test_sync_leaves_a_drafted_partner_of_a_sibling_unused(self):
        us, (second,) = self.us, self.add_siblings("us-2")
        self.world.write("us-2/peers/ap.yaml", "name: ap\nfederation: ap\naccept: true\nca_file: eu.d/ca.pem\n")
        us.ctl("unshare eu --export math.add --yes --all")
        self.assertEqual(exported(second), set())
        self.assertIn("ap.yaml exists only on us-2", us.ctl("sync --force", 1))
        self.assertNotIn("ap", [link["name"] for link in second.get_json("/v1/links")["links"]])
        second.ctl("reload")
        self.assertIn("us-2 has the files", us.ctl("sync", 2))

    def test_the_list_of_topics_follows_periods_and_names_a_default(self):
        self.us.append(POLICY, "topics: {export: {rules: [{id: later, valid: {from: 2200-01-01}, match: {topic: a}, action: accept},"
                               " {id: present, match: {topic: '${TOPIC:-b}'}, action: accept}]}}\n")
        self.us.ctl("reload")
        self.assertEqual([row["rule"] for row in self.us.json("share eu")["names"] if row["kind"] == "topic"], ["present"])
        self.assertIn("default of TOPIC", self.us.ctl("share eu"))

    def test_the_list_of_topics_says_whose_variables_it_has(self):
        us = self.us
        us.stop()
        us.append(POLICY, "topics: {export: {rules: [{id: t, match: {topic: '${TOPIC}'}, action: accept}]}}\n")
        us.environment = {"TOPIC": "news"}
        us.start()
        us.environment = {"TOPIC": "other"}
        self.assertIn("this shell's values of TOPIC", us.ctl("share eu"))

    def test_the_file_is_not_listed_for_an_applied_policy_that_needs_a_variable(self):
        us = self.us
        us.stop()
        us.environment = {"TOPIC": "news"}
        us.start()
        self.world.write("us-1/next.yaml", us.read(POLICY) + "topics: {export: {rules: [{id: t, match: {topic: '${TOPIC}'}, action: accept}]}}\n")
        us.ctl("policy apply next.yaml")
        self.assertIn("news", us.ctl("share eu"))
        us.environment = {}
        self.assertIn("set its variables", us.ctl("share eu", 1))
        self.assertIn("us-1 cannot be asked: its policy does not load in this shell", us.ctl("share eu --all", 2))

    def test_the_list_has_no_rule_of_a_file_that_the_start_has_refused(self):
        us = self.us
        us.stop()
        shutil.rmtree(us.path("state"))
        us.append(POLICY, "topics: {export: {rules: [{id: t, match: {topic: news}, action: accept}]}}\nassert: [{never: {export: {topic: news}}}]\n")
        us.start()
        self.assertEqual([row for row in us.json("share eu")["names"] if row["state"] == "exported"], [])
        self.assertNotIn("cannot be asked", us.ctl("share eu --all"))

    def test_unshare_counts_a_publication_once_beside_two_bridges_of_the_partner(self):
        us, eu = self.us, self.eu
        us.ctl("share eu --export-topic news")
        eu.ctl("share us --import-topic news")
        self.add_siblings("us-2")
        subscriber = pubsub.Subscriber(eu.node, "news")
        self.addCleanup(subscriber.close)
        await_that("a publication arrives", lambda: (pubsub.publish(us.node, "news", "early"), subscriber.messages)[1])
        pubsub.publish(us.node, "news", "last")
        await_that("the last one arrives", lambda: "last" in subscriber.payloads())
        self.assertIn(f"news: {len(subscriber.messages)} publications", eu.ctl("unshare us --import-topic news --yes"))

    def test_unshare_tells_of_a_topic_that_only_a_sibling_has_carried(self):
        us, eu = self.us, self.eu
        us.ctl("share eu --export-topic news")
        eu.ctl("share us --import-topic news")
        subscriber = self.enterContext(pubsub.Subscriber(eu.node, "news"))
        await_that("a publication arrives", lambda: (pubsub.publish(us.node, "news", 1), subscriber.messages)[1])
        eu.node.await_knows("us.math.add")
        eu.node.call("us.math.add", 1, 2)
        (second,) = self.add_siblings("us-2")
        self.assertNotIn("are listed under", us.ctl("unshare eu --export-topic news --dry-run"))
        self.assertRegex(second.ctl("unshare eu --export-topic news --export math.add --dry-run"),
                         r"In use in [\w ]*the last 16 days:\n    math.add: 1 call\nIn use in the last 2 hours:\n    news: ")
        for option in ("--dry-run", "--yes"):
            said = second.ctl(f"unshare eu --export-topic news {option}")
            self.assertNotRegex(said, "no name that|16 days")
            self.assertIn('are listed under "In use"', said)

    def test_sync_keeps_the_address_of_a_sibling_that_has_moved(self):
        us, (second,) = self.us, self.add_siblings("us-2")
        second.stop()
        second.ctl("backup ../moved")
        second.ctl("restore ../moved --address 127.0.0.77 --force")
        us.append("bridge.yaml", "breaker: {failures: 7}\n")
        us.ctl("reload")
        us.ctl("backup --sibling us-2 ../update")
        second.ctl("restore ../update --files-only")
        self.assertRegex(second.read("bridge.yaml"), r"(?s)127\.0\.0\.77.*failures: 7")

    def share_math_from_one_file(self):
        us, ap = self.us, self.first_bridge("ap").start()
        self.pair(ap, us, "--import '**' --prefix us.")
        rules = "export:\n  rules:\n    - {id: math, match: {function: 'math.*'}, action: accept}\n"
        self.world.write("us-1/peers/eu.d/common.yaml", rules)
        self.world.write(f"us-1/{POLICY}", "policy: eu\nlinks: eu\ninclude: common.yaml\n")
        self.world.write("us-1/peers/eu.d/ap.yaml", "policy: ap\nlinks: ap\ninclude: common.yaml\n")
        replace(us, "peers/ap.yaml", "ap.d/policy.yaml", "eu.d/ap.yaml")
        us.ctl("reload")
        return us, rules

    def test_the_guard_of_any_partner_of_a_shared_file_refuses_an_unshare(self):
        us, _ = self.share_math_from_one_file()
        for guarded in ("peers/eu.d/ap.yaml", POLICY):
            us.append(guarded, "guard: {withdraw_max: 0%}\n")
            us.ctl("reload")
            self.assertIn("guard.withdraw_max allows", us.ctl("unshare eu --export math.add --yes --shared-file", 1))
            self.assertEqual(exported(us), {"math.add"})
            replace(us, guarded, "guard: {withdraw_max: 0%}\n", "")
        us.ctl("reload")
        self.assertRegex(us.ctl("unshare eu --export math.add --yes --shared-file"), "(?s)(?=.*no longer crosses to eu).*no longer crosses to ap")

    def test_an_unshare_beside_a_draft_of_a_shared_file_warns_of_the_other_partners(self):
        us, _ = self.share_math_from_one_file()
        changes = json.loads(us.shell("mpregctl unshare eu --export math.add --shared-file --dry-run -o json 2>/dev/null"))["changes"]
        self.assertEqual(sorted((row["link"], row["change"], row["name"]) for row in changes), [("ap", "vanish", "math.add"), ("eu", "vanish", "math.add")])
        us.append("peers/eu.d/common.yaml", "    - {id: text, match: {function: 'text.*'}, action: accept}\n")
        self.assertIn("other partners may lack this change", us.ctl("unshare eu --export math.add --yes --shared-file", 2))
        us.ctl("unshare ap --export math.add --yes")
        self.assertEqual(exported(us), set())

    def test_a_sibling_learns_the_unshare_for_each_partner_of_a_shared_file(self):
        us, rules = self.share_math_from_one_file()
        (second,) = self.add_siblings("us-2", partners=("ap-1", "eu-1"))
        self.world.write("us-2/peers/eu.d/ap.yaml", f"policy: ap\nlinks: ap\n{rules}")
        second.ctl("reload")
        us.ctl("unshare eu --export math.add --yes --shared-file")
        self.assertEqual([exported(us), exported(second)], [set()] * 2)


class StoredPolicyTest(HostsCase):
    def setUp(self):
        super().setUp()
        self.us, self.eu = self.first_bridge("us").start(), self.first_bridge("eu").start()
        self.pair(self.eu, self.us, "--import '**' --prefix us.", "--export 'math.*'")

    def test_no_edit_restores_the_text_that_an_applied_policy_replaces(self):
        us = self.us
        us.ctl("unshare eu --export math.add --files-only")
        us.ctl(f"policy apply {POLICY}")
        us.stop()
        before = us.read(POLICY)
        for option in ("--dry-run", "--yes"):
            self.assertIn("would keep its applied policy", us.ctl(f"share eu --export math.add {option}", 1))
        self.assertEqual(us.read(POLICY), before)


class InUseTest(SiblingsCase):
    def test_the_partner_counts_its_calls_of_a_lost_function_over_all_siblings(self):
        self.add_siblings("us-2")
        await_that("eu has both routes", lambda: len(self.eu.get_json("/v1/functions?side=imported")["functions"]) == 2)
        for _ in range(10):
            self.eu.ctl("call us.math.add 1 2")
        self.us.ctl("unshare eu --export math.add --yes --all")
        [lost] = await_that("eu misses it", lambda: [one for one in findings(self.eu) if one["id"] == "function-lost"])
        self.assertIn("gone after 10 calls", lost["cause"])

    def test_the_draft_or_rollback_of_a_sibling_stays(self):
        us, (second,) = self.us, self.add_siblings("us-2")
        replace(second, POLICY, "math.*", "*.*")
        for command in ("sync --dry-run", "sync"):
            self.assertIn("has not reloaded", us.ctl(command, 1))
        us.ctl("unshare eu --export math.sub --yes --all")
        self.assertNotIn("text.upper", exported(second))
        us.ctl("sync --force")
        us.ctl("share eu --export text.upper --all")
        second.ctl("policy rollback")
        us.ctl("unshare eu --export math.add --yes --all")
        self.assertEqual(exported(second), set())
        self.assertIn("rolled back policy, which a changed file replaces", us.ctl("sync --dry-run"))
        self.assertNotIn("text.upper", exported(second))
        us.ctl("policy rollback")
        self.assertIn("rolled back", us.ctl("backup --sibling us-2 ../copy", 1))

    def test_sync_does_not_spread_a_damaged_authority_file(self):
        us, (second,) = self.us, self.add_siblings("us-2")
        good = us.read("peers/eu.d/ca.pem")
        last = good
        for bad in (good.replace("-----END CERTIFICATE-----", ""), us.read("us-1.pem")):
            replace(us, "peers/eu.d/ca.pem", last, bad)
            last = bad
            self.assertRegex(us.ctl("sync", 1), "No files are sent to us-2: authority file .*ca.pem")
            self.assertEqual(second.read("peers/eu.d/ca.pem"), good)
        us.ctl("sync --force", 2)
        self.assertEqual(second.read("peers/eu.d/ca.pem"), last)

    def test_sync_deletes_no_file_that_the_configuration_still_names(self):
        us, (second,) = self.us, self.add_siblings("us-2")
        name = "peers/eu.d/ca.pem"
        good = us.read(name)
        for _ in range(2):
            Path(us.path(name)).unlink(missing_ok=True)
            self.assertIn("ca.pem stays: us-1 lacks it", us.ctl("sync", 2))
            self.assertEqual(second.read(name), good)
        # The sibling does not take the kept file for an edit of its own.
        Path(us.path(name)).write_text(good + "# restored\n")
        us.ctl("sync")
        self.assertEqual(second.read(name), us.read(name))
        os.remove(us.path(name))
        us.ctl("sync --force", 2)
        self.assertFalse(os.path.exists(second.path(name)))

    def test_sync_sends_a_revocation_list_unless_it_is_damaged(self):
        us, (second,) = self.us, self.add_siblings("us-2")
        good = Authority(self.world, "other").make_list()
        Path(us.path("peers/eu.d/crl.pem")).write_text(good)
        Path(us.path("peers/eu.yaml")).write_text(us.read("peers/eu.yaml") + "crl_file: eu.d/crl.pem\n")
        us.ctl("reload")
        us.ctl("sync")
        # The bridge rereads a list only after a second, and sync must not take that for a difference.
        good = Authority(self.world, "other").make_list(-30)
        Path(us.path("peers/eu.d/crl.pem")).write_text(good)
        us.ctl("sync")
        Path(us.path("peers/eu.d/crl.pem")).write_text(good + good.split("\n", 1)[1])
        self.assertIn("crl.pem is not a whole PEM file", us.ctl("sync", 1))
        os.remove(us.path("peers/eu.d/crl.pem"))
        self.assertIn("crl.pem cannot be read", us.ctl("sync", 1))
        self.assertEqual(second.read("peers/eu.d/crl.pem"), good)
        Path(us.path("peers/eu.d/crl.pem")).write_text(good + Authority(self.world, "later").make_list(3600))
        # These lists are not the partner's, so the link is down.
        await_that("the link is down", lambda: us.get_json("/v1/links")["links"][0]["state"] != "up")
        self.assertRegex(us.ctl("doctor", 1), "warning +link eu: revocation list .* is not valid before")
        self.assertRegex(us.ctl("cert show", 2), "warning: link eu: revocation list .* is not valid before")
        us.ctl("backup ../copy")

    def test_sync_ignores_damage_of_a_list_outside_the_folder(self):
        us, _ = self.us, self.add_siblings("us-2")
        Authority(self.world, "other").make_list()
        us.append("peers/eu.yaml", "crl_file: ../../other.crl\n")
        us.ctl("reload")
        self.world.write("other.crl", "damaged")
        # The sibling reads the same file, so its link is down and sync exits with 2.
        said = us.ctl("sync", 2)
        self.assertIn("other.crl is outside of", said)
        self.assertNotIn("No files are sent", said)

    def test_sync_holds_back_a_damaged_list_while_the_ca_file_is_missing(self):
        us, _ = self.us, self.add_siblings("us-2")
        Path(us.path("peers/eu.d/crl.pem")).write_text("damaged")
        us.append("peers/eu.yaml", "crl_file: eu.d/crl.pem\n")
        os.remove(us.path("peers/eu.d/ca.pem"))
        us.ctl("reload")
        self.assertRegex(us.ctl("sync", 1), "No files are sent to us-2: revocation list")

    def test_sync_carries_a_new_and_a_renewed_certificate_of_the_admin_interface(self):
        us, (second,) = self.us, self.add_siblings("us-2")
        us.ctl("cert issue --ca authority --name adm --dns admin.example --out adm")
        text = us.read("bridge.yaml").replace("admin: {", "admin: {tls: {cert_file: adm.pem, key_file: adm.key}, ")
        Path(us.path("bridge.yaml")).write_text(text)
        us.kill()
        us.start()
        self.assertIn("admin.tls", us.shell("mpregctl sync us-2 || [ $? = 2 ]"))
        self.assertIn("adm.pem", second.read("bridge.yaml"))
        second.kill()
        second.start()
        us.ctl("cert renew --force")
        us.shell("mpregctl sync us-2 || [ $? = 2 ]")
        self.assertEqual(second.read("adm.pem"), us.read("adm.pem"))

    def test_all_sends_no_draft_of_a_stopped_bridge(self):
        us, (second,) = self.us, self.add_siblings("us-2")
        us.stop()
        self.assertIn("us-2 may differ; it was not checked, because this bridge does not answer.", us.ctl("share eu --export stock.count --all", 2))
        self.assertEqual(second.read(POLICY), us.read(POLICY))
        replace(us, POLICY, "math.*", "*.*")
        said = us.ctl("unshare eu --export math.add --yes --all", 2)
        self.assertEqual(exported(second), set())
        self.assertIn("no longer crosses to eu: function math.add", said)
        self.assertIn("No files are sent", us.ctl("share eu --export-topic news --all", 2))
        self.assertEqual(exported(second), set())

    def test_an_unshared_name_is_reported_with_its_rule(self):
        us = self.us
        replace(us, POLICY, "'math.*'", "['math.*', text.upper]")
        us.ctl("reload")
        us.ctl("unshare eu --export text.upper --yes")
        self.assertEqual([row["state"] for row in us.json("share eu --files-only")["names"] if row["name"] == "text.upper"], ["not exported"])
        self.assertRegex(us.ctl("share eu --export 'text.*'"), "still held back: function text.upper .*rule 'unshared-text-upper.")

    def test_a_sibling_keeps_ten_copies_of_a_policy(self):
        us, (second,) = self.us, self.add_siblings("us-2")
        for number in range(1, 11):
            self.world.write(f"us-2/{POLICY}.~{number}~", f"# copy {number}\n")
        before = second.read(POLICY)
        us.ctl("share eu --export text.upper --all")
        self.assertEqual([second.read(f"{POLICY}.~{number}~") for number in (1, 10)], ["# copy 2\n", before])
        self.assertRaises(FileNotFoundError, second.read, f"{POLICY}.~11~")

    def test_an_unconfirmed_edit_is_synced_after_its_confirmation(self):
        us, (second,) = self.us, self.add_siblings("us-2")
        replace(us, POLICY, "math.*", "text.*")
        said = us.ctl(f"policy apply {POLICY} --confirm-within 1h")
        self.assertIn("But sync sends nothing until you have confirmed the change.", said)
        self.assertIn("waits for mpregctl policy confirm", us.ctl("sync", 1))
        self.assertIn("To carry the change over: mpregctl sync", us.ctl("policy confirm"))
        us.ctl("sync")
        self.assertEqual(second.read(POLICY), us.read(POLICY))

    def test_the_advice_to_sync_a_rollback_allows_for_an_unread_file(self):
        us, (second,) = self.us, self.add_siblings("us-2")
        us.ctl("unshare eu --export math.add --yes --files-only")
        us.ctl(f"policy apply {POLICY}")
        unshare_in_file(second, "math.add")
        self.assertIn("mpregctl sync\nBut sync sends nothing if the files have changes that are not in use. Then repeat this change there.",
                      us.ctl("policy rollback"))
        self.assertIn("changes that are not in use", us.ctl("sync", 1))

    def test_the_advice_to_sync_names_an_applied_policy_that_stops_it(self):
        us = self.us
        self.pair(self.first_bridge("ap").start(), us, "--import '**' --prefix us.", "--export 'math.*'")
        self.add_siblings("us-2", partners=("ap-1", "eu-1"))
        self.world.write("us-1/other.yaml", us.read(POLICY).replace("math.*", "math.a*"))
        us.ctl("policy apply other.yaml")
        for command in ("reload", "share ap --export text.upper"):
            self.assertIn("mpregctl sync\nBut sync sends nothing while link eu has an applied or rolled back policy.", us.ctl(command))
        self.assertIn("link eu has an applied or rolled back policy", us.ctl("sync", 1))

    def test_unshare_warns_of_a_service_without_namespace(self):
        self.assertIn("write NAME.NAMESPACE", self.us.ctl("unshare eu --export-service db --yes"))

    def test_sync_needs_no_variable_of_a_short_webhook(self):
        self.us.append("bridge.yaml", "alerts: {webhook: '${HOOK}'}\n")
        self.assertIn("No sibling", self.us.ctl("sync"))

    def test_all_completes_an_undo_and_adds_no_rule(self):
        us = self.us
        replace(us, POLICY, "'math.*'", "'math.*', tags: {any: public}")
        us.ctl("reload")
        (second,), before = self.add_siblings("us-2"), us.read(POLICY)
        for host in (us, second):
            unshare_in_file(host, "'math.*'")
        for code in (0, 1):
            us.ctl("share eu --export 'math.*' --all", code)
            self.assertEqual([host.read(POLICY) for host in (us, second)], [before] * 2)

    def test_an_undo_shares_nothing_that_the_unshare_found_closed(self):
        us, (second,) = self.us, self.add_siblings("us-2")
        before = us.read(POLICY)
        options = "--export 'math.*' --export-service '**' --transit ap"
        for manner in ("--yes", "--files-only"):
            us.ctl(f"unshare eu {options} {manner}")
            said = us.ctl(f"share eu {options} {manner}")
            self.assertEqual([one.read(POLICY) for one in (us, second)], [before] * 2)
        self.assertIn("--export-service '**' is left out", said)
        unshare_in_file(us, "'math.*'")
        self.assertIn("--export text.upper undoes nothing", us.ctl("share eu --export 'math.*' --export text.upper --yes"))
        self.assertIn("text.upper", exported(us))

    def test_a_sibling_does_not_get_our_key_as_that_of_a_front_end(self):
        self.us.append("peers/eu.yaml", "wss_cert_file: ../us-1.pem\nwss_key_file: ../us-1.key\n")
        self.assertIn("this bridge's own key", self.us.ctl("backup --sibling us-2 ../bundle", 1))

    def test_sync_carries_what_the_next_start_uses(self):
        us, (second,) = self.us, self.add_siblings("us-2")
        us.append("bridge.yaml", "confine: false\n")
        self.assertIn("does not use yet: confine", us.ctl("sync --dry-run"))
        replace(us, "bridge.yaml", "confine: false\n", "")
        before = us.read(POLICY)
        us.ctl("share eu --export text.upper")
        us.ctl("policy rollback")
        us.stop()
        for command in ("sync", "sync --files-only"):
            self.assertIn("rolled back", us.ctl(command, 1))
        self.assertEqual(second.read(POLICY), before)
        self.world.write(f"us-1/{POLICY}", before)
        self.assertNotIn("not use yet", us.ctl("sync"))
        us.ctl("unshare eu --export math.add --yes", 2)
        self.assertIn("has not used the edits of the policy of link eu", us.ctl("sync", 1))
        self.assertNotEqual(second.read(POLICY), us.read(POLICY))
        us.start()
        us.ctl("sync")
        self.assertEqual(exported(second), set())
