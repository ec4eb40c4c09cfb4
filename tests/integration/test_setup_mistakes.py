# SPDX-License-Identifier: Apache-2.0
"""The mistakes that people make while they set up bridges and partners. Each is named, and can be corrected in place."""
import os
import re
import shutil
import socketserver
import ssl
import subprocess
import threading
from pathlib import Path

from hosts import HostsCase, absent_node, printed_commands
from world import await_that, program

CARRY = "mpregctl sync"
# RFC 5737 reserves it for documentation, so a host is unlikely to have it.
ABSENT_ADDRESS = "203.0.113.77"


class SetupCase(HostsCase):
    def offline(self, *federations):
        return [self.first_bridge(name, seed=absent_node()) for name in federations]

    @staticmethod
    def exchange(us, eu, of_us="", of_eu=""):
        """What both accept commands print."""
        us.ctl(f"peer invite eu --files-only --out ../invitation {of_us}")
        return eu.ctl(f"peer accept ../invitation --files-only --out ../reply {of_eu}"), us.ctl("peer accept ../reply --files-only")


class PeerMistakes(SetupCase):
    def test_a_code_is_accepted_as_people_type_it(self):
        us, eu = self.offline("us", "eu")

        def assert_forms(host, file, code):
            accept = f"peer accept ../{file} --files-only {'--out ../reply' if file == 'invitation' else ''} --code"
            self.assertRegex(host.ctl(f"{accept} {code[:-1]}", 1), "--code needs (the 12|all 24) letters")
            self.assertIn("does not have the code", host.ctl(f"{accept} {code[:-1]}{'3' if code[-1] == '2' else '2'}", 1))
            for typed in (code.replace("-", ""), f" {code.replace('-', ' ').lower()}.", code.replace("0", "O").replace("1", "l").replace("-", "\u2013")):
                answer = host.json(f"{accept} '{typed}'")
            return answer

        # The codes are random; this one has both digits that people read as letters.
        code = await_that("a code with 0 and 1", lambda: re.fullmatch(r"(?=.*0)(?=.*1).*", self.new_invitation(us)))[0]
        assert_forms(us, "reply", assert_forms(eu, "invitation", code)["code"])
        assert_forms(eu, "update", us.json("peer update eu --files-only --address new.example:1 --out ../update")["code"])

    @staticmethod
    def new_invitation(us):
        if os.path.exists(us.path("peers/eu.d/invitation.json")):
            os.remove(us.path("peers/eu.d/invitation.json"))
        return us.json("peer invite eu --files-only --out ../invitation")["code"]

    def test_accept_shows_what_is_shared_and_under_which_names(self):
        us, eu = self.offline("us", "eu")
        guest, host = self.exchange(us, eu, "--export 'math.*' --export-topic 'news.**' --transit ap",
                                    "--import 'math.*' --import-service '*.shop' --prefix us.")
        self.assertIn("Exports to us: nothing\nImports from us: functions math.* as us.math.*\nImports from us: services *.shop as us-*.shop\n", guest)
        self.assertIn("Exports to eu: functions math.*\nExports to eu: topics news.**\nExports to eu: all functions with the origin ap\n"
                      "Exports to eu: all topics with the origin ap\nImports from eu: nothing\n", host)
        self.assertNotIn("do not pass in transit", guest + host)
        self.assertEqual(eu.json("peer accept ../invitation --files-only")["shared"][0],
                         {"direction": "import", "kind": "functions", "pattern": "math.*", "as": "us.math.*"})
        eu.append("peers/us.d/policy.yaml", "# edited\n")
        self.assertIsNone(eu.json("peer accept ../invitation --files-only")["shared"])
        self.assertIn("edited policy", eu.ctl("peer accept ../invitation --files-only --import 'text.*'"))
        self.assertIn("# edited", eu.read("peers/us.d/policy.yaml"))

    def test_the_advice_for_a_prefix_without_a_dot_works_for_share(self):
        us, eu = self.offline("us", "eu")
        self.exchange(us, eu)
        share = "share us --files-only --import math.add"
        self.assertIn("unshare these imports and repeat this command with --prefix us.", eu.ctl(f"{share} --prefix us"))
        eu.ctl(f"un{share}")
        self.assertIn("math.add as us.math.add", eu.ctl(f"{share} --prefix us."))

    def test_a_readable_secret_in_a_link_file_is_named_by_its_key(self):
        us, eu = self.offline("us", "eu")
        self.exchange(us, eu, "--address wss://127.0.0.1:1/us-1")
        eu.append("peers/us.d/headers", "X-Token: sesame\n")
        os.chmod(eu.path("peers/us.d/headers"), 0o644)
        eu.append("peers/us.yaml", "wss_headers_file: us.d/headers\n")
        self.assertIn(": wss_headers_file: everybody on this machine can read", eu.ctl("doctor", 1))

    def test_links_names_the_front_end_of_two_siblings_once(self):
        us, eu = self.offline("us")[0], self.first_bridge("eu")
        self.exchange(us, eu, "--address wss://127.0.0.1:1/us-1")
        self.second_bridge(eu.start()).start()
        shown = await_that("both siblings answer", lambda: re.search(r"(?s)\neu-2 +us .*", eu.shell("mpregctl links --all || true")))
        self.assertEqual(shown[0].count("us: dials wss://127.0.0.1:1/us-1"), 1)

    def test_a_wrong_option_is_corrected_without_a_new_exchange(self):
        us, eu = self.first_bridge("us").start(), self.first_bridge("eu").start()
        us.ctl("peer invite eu --export 'text.*' --out ../invitation")
        accept = "peer accept ../invitation --out ../reply --import '**'"
        self.assertIn("usmath.add; for us.math.add, repeat this command with --prefix us.", eu.ctl(f"{accept} --prefix us"))
        us.ctl("peer accept ../reply")
        eu.node.await_knows("ustext.upper")
        reply = eu.read("../reply")
        self.assertNotIn("warning", eu.ctl(f"{accept} --prefix us."))
        eu.node.await_knows("us.text.upper")
        self.assertIn("Exports to eu: functions math.*\nImports", us.ctl("peer invite eu --export 'math.*' --out ../invitation"))
        eu.node.await_knows("us.math.add")
        eu.node.await_forgets("us.text.upper", "ustext.upper")
        self.assertEqual(eu.read("../reply"), reply)
        self.assertIn("peer update us --address", eu.ctl(f"{accept} --address other.example:1", 1))
        before = us.files()
        us.ctl("peer invite eu --out ../invitation", 1)
        us.ctl("peer accept ../reply --export '**' --code 0000-0000-0000-0000-0000-0000", 1)
        self.assertEqual(us.files(), before)

    def test_each_verb_says_that_the_example_bridge_still_runs(self):
        us, eu = self.new_host("us-1"), self.offline("eu")[0]
        example = us.read("bridge.yaml").replace("127.0.0.1:9101", absent_node()[5:]).replace("127.0.0.1:91", f"{us.address}:91")
        self.world.write("us-1/bridge.yaml", example.replace("/var/lib/mpreg-bridge/local-1", "state").replace("35s", "0s"))
        us.start()
        us.ctl(f"init --federation us --out . --address {us.address} --seed {absent_node()} --force")
        eu.ctl("peer invite us --files-only --out ../invitation")
        for command, code in (("doctor", 1), ("reload", 1), ("peer accept ../invitation", 2)):
            said = us.ctl(command, code)
            self.assertRegex(said, "the example bridge local-1 of federation local still runs.*systemctl restart mpreg-bridge")
            self.assertNotIn("Address already in use", said)


class OptionMistakes(SetupCase):
    def test_a_pattern_that_hardly_matches_gets_a_warning(self):
        us, = self.offline("us")
        for options, warning in (("--export '*'", "--export '*' matches no name that has a dot; for all names, write '**'"),
                                 ("--import-topic '*'", "--import-topic '*' matches no name that has a dot; for all names, write '**'"),
                                 ("--import 'job.>' --prefix eu.", """--import: the '>' in 'job.>' matches only itself; write "job.**\""""),
                                 ("--export-topic 'job.+'", """--export-topic: the '+' in 'job.+' matches only itself; write "job.*\""""),
                                 ("--export '**' --import '**' --export-topic '**' --export-service '*.shop'", None)):
            with self.subTest(options):
                said = us.ctl(f"peer invite eu --files-only {options}")
                self.assertEqual(re.findall("warning: (.*)", said), [warning] if warning else [])

    def test_doctor_names_a_star_that_stops_at_a_dot(self):
        us, eu = self.first_bridge("us").start(), self.first_bridge("eu").start()
        self.pair(us, eu, "--export '*' --export 'text.*' --export 'absent.*'", "--import '**'")
        await_that("the bridge knows the functions", lambda: "math.add" in us.ctl("functions --side denied"))
        warnings = re.findall(r"'(\S+)' in rule '\S+' matches no function, and '(\S+)' is not exported", us.shell("mpregctl doctor || true"))
        self.assertEqual(warnings, [("*", "math.add")])

    def test_an_address_that_is_a_url_is_called_one(self):
        us, = self.offline("us")
        self.assertIn("is a URL; write HOST:PORT, without a scheme", us.ctl("peer invite eu --address https://us.example:9443", 64))

    def test_a_front_end_that_opens_tls_is_in_the_remedy(self):
        us, eu = self.offline("us", "eu")
        eu.ctl("cert ca --out other")
        eu.ctl("cert issue --ca other --name front --dns eu.example --out front")
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(eu.path("front.pem"), eu.path("front.key"))
        front = socketserver.TCPServer(("127.0.0.1", 0), lambda connection, *_: context.wrap_socket(connection, server_side=True).close())
        front.handle_error = lambda *_: None
        threading.Thread(target=front.serve_forever, daemon=True).start()
        self.addCleanup(front.server_close)
        self.addCleanup(front.shutdown)
        self.exchange(us, eu, "--dial", f"--address 127.0.0.1:{front.server_address[1]}")
        us.start()
        await_that("the remedy", lambda: "must let TLS pass unopened" in str(us.link("eu")["session"]["remedy"]))

    def test_the_advice_for_a_token_quotes_its_path(self):
        us, = self.offline("us")
        us.shell("mpregctl init --federation us --out 'a;b' && echo short >'a;b/token' && chmod 644 'a;b/token'")
        said = us.shell("mpreg-bridge --check --config 'a;b/bridge.yaml'", 2)
        for command in ("chmod 640", "openssl rand -hex 32 >"):
            self.assertIn(f"{command} '{os.path.realpath(us.folder)}/a;b/token'", said)

    def test_the_advice_for_a_worker_quotes_its_path(self):
        worker = self.world.write("worker;x", "#!/bin/sh\n")
        config = self.world.write("node.yaml", f"node: {{cluster_id: us, listen: '{absent_node()}'}}\nfunctions: [{{name: f, exec: ['{worker}']}}]\n")
        said = subprocess.run([program("mpreg-node"), "--check", "--config", config], capture_output=True, text=True, check=False).stderr
        self.assertIn(f"chmod +x '{worker}'", said)


class RenamedFederation(SetupCase):
    def test_init_refuses_a_new_name_while_partners_know_the_old_one(self):
        us, eu = self.offline("us", "eu")
        self.exchange(us, eu)
        for lost in ("token", "bridge.yaml"):
            os.remove(us.path(lost))
            before = us.files()
            self.assertIn("the partner eu knows this federation as us", us.ctl("init --federation am --out . --force", 1))
            self.assertEqual(us.files(), before)
        us.ctl("init --federation us --out . --force")

    def test_the_steps_of_the_manual_rename_it(self):
        hosts = {name: self.first_bridge(name).start() for name in ("us", "eu")}
        us, eu = hosts.values()
        self.pair(us, eu, "--export 'text.*'", "--import 'math.*'")
        eu.ctl("unshare us --import math.secret --yes")
        for name, command in printed_commands("tasks/rename.md", "Steps"):
            host = hosts[name]
            if command.startswith("systemctl"):
                host.kill()
                host.start()
                continue
            host.shell(f"{command} --out . --address {us.address} --seed {us.node.url}" if " init " in command else command.replace("/etc/mpreg/", ""))
            for file in (*Path(host.folder).glob("am-to-*"), *Path(host.folder).glob("*-to-am.*")):
                shutil.copyfile(file, (eu if host is us else us).path(file.name))
        eu.await_far("am-1")
        await_that("eu imports from am", lambda: "math.add" in eu.ctl("functions --link am --side imported"))
        self.assertIn("math.secret", eu.ctl("policy show --all"))


class RemovalMistakes(SetupCase):
    def test_an_alert_rule_that_names_the_link_is_given_as_the_obstacle(self):
        us, eu = (self.first_bridge(name).start() for name in ("us", "eu"))
        self.pair(us, eu, "--export 'text.*'", "--import 'text.*'")
        without_rule = us.read("bridge.yaml")
        us.append("bridge.yaml", "alerts: {rules: [{name: down, when: link_down, links: [eu]}]}\n")
        us.ctl("reload")
        self.assertIn("only without the link eu. Take it out of the alert rules", us.ctl("peer remove eu", 1))
        Path(us.path("bridge.yaml")).write_text(without_rule)
        self.assertIn("eu is removed", us.ctl("peer remove eu"))


class SiblingMistakes(SetupCase):
    def test_a_bridge_of_another_federation_in_the_cluster_is_not_to_get_the_authority(self):
        us = self.first_bridge("us").start()
        self.first_bridge("eu", "--cluster us", seed=us.node.url).start()
        await_that("the remedy", lambda: any("compare bridge.federation" in finding["remedy"] for finding in us.get_json("/v1/findings")["findings"]))

    def test_a_sibling_has_its_own_name_in_its_heading(self):
        us, = self.offline("us")
        self.assertEqual(self.second_bridge(us).read("bridge.yaml").splitlines()[0], "# Bridge us-2 of the federation us.")

    def test_restore_takes_a_seed_with_a_slash_and_names_one_that_it_drops(self):
        us, = self.offline("us")
        second = self.second_bridge(us)
        self.assertIn("ws://a:1 is not used", self.carry(us, "--files-only --seed ws://a:1 --seed ws://b:2/"))
        self.assertIn("seeds: ['ws://b:2']", second.read("bridge.yaml"))

    def test_the_command_for_a_sibling_quotes_the_path(self):
        us, = self.offline("us")
        self.second_bridge(us)
        shutil.copytree(us.folder, self.world.path("my bridge; x"))
        self.assertIn("mpregctl sync --config '../my bridge; x/bridge.yaml'\n",
                      us.ctl("peer invite eu --files-only --config '../my bridge; x/bridge.yaml'"))

    def test_each_verb_that_changes_files_names_the_sibling_and_the_command(self):
        us, eu = self.offline("us", "eu")
        second = self.second_bridge(us)
        us.ctl("backup ../saved")
        self.assertIn(CARRY, self.exchange(us, eu)[1])
        self.assertNotIn("Sibling", us.ctl("peer accept ../reply --files-only"))
        self.assertNotIn("Sibling", us.ctl("cert renew --force"))
        issue = "cert issue --ca authority --federation us --bridge us-1 --force --out us-1"
        for_link = "cert issue --ca authority --name us --dns us.example --force --out for-eu"
        self.assertNotIn("Sibling", us.ctl(issue) + us.ctl(for_link))
        us.append("peers/eu.yaml", "cert_file: ../for-eu.pem\nkey_file: ../for-eu.key\n")
        self.carry(us, "--files-only")
        self.assertIn("Sibling us-1 does not have the changed files. It does not get its files from here", second.ctl("peer remove eu --files-only"))
        code = eu.json("peer update us --files-only --address new.example:1 --out ../update")["code"]
        for command in ("peer invite ap --files-only", "peer accept ../reply --files-only --export 'math.*'",
                        "peer update eu --files-only --address new.example:2", f"peer accept ../update --files-only --code {code}",
                        "cert renew --force", for_link, "peer remove eu --files-only",
                        f"init --federation us --out . --address {us.address} --force"):
            self.assertIn(f"Sibling us-2 does not have the changed files.\nTo carry the change over: {CARRY}\n", us.ctl(command), command)
        self.assertIn(f"Sibling us-2 cannot be asked, and may differ.\nTo carry the change over: {CARRY}\n", us.ctl("restore ../saved --force"))
        us.shell("mv authority old && mpregctl cert ca --out authority")
        self.assertIn(CARRY, us.ctl(issue))

    def test_peering_again_names_the_sibling_that_still_blocks(self):
        us, eu = self.first_bridge("us").start(), self.first_bridge("eu").start()
        self.pair(eu, us)
        second = self.second_bridge(us).start()
        eu.await_far("us-1", "us-2")
        await_that("the siblings have met", lambda: "us-2" in str([one for one in us.get_json("/v1/siblings?fresh=1")["bridges"] if "partners" in one]))
        second.ctl("link disable eu")
        us.ctl("peer remove eu")
        eu.ctl("peer remove us")
        eu.ctl("peer invite us --out ../invitation")
        said = us.ctl("peer accept ../invitation --out ../reply")
        eu.ctl("peer accept ../reply")
        enable = "mpregctl link enable eu --all"
        self.assertRegex(said, f"(?s){re.escape(CARRY)}.*Sibling us-2 still blocks eu.*{enable}")
        carried = us.shell(CARRY)
        self.assertIn(enable, carried)
        self.assertNotIn("removed-link", carried)
        us.shell(enable)
        second.await_far("eu-1")


class BackupMistakes(SetupCase):
    def test_a_missing_authority_of_a_partner_is_named_by_both_verbs(self):
        us, eu = self.offline("us", "eu")
        self.exchange(us, eu)
        os.remove(us.path("peers/eu.d/ca.pem"))
        for answer in (us.json("backup ../saved", 2), self.new_host("new").json("restore ../saved --force", 2)):
            self.assertRegex(" ".join(answer["problems"]), r"^link eu: .*eu\.d/ca\.pem cannot be read")

    def test_restore_names_an_address_that_the_host_lacks(self):
        us, new = self.offline("us")[0], self.new_host("new")
        us.ctl("backup ../saved")
        said = new.ctl(f"restore ../saved --force --address {ABSENT_ADDRESS}", 2)
        self.assertIn(f"cluster.listen: this host does not have the address {ABSENT_ADDRESS}", said)
        self.assertNotIn("Start the bridge", said)
        self.assertIn("Start the bridge", new.ctl(f"restore ../saved --force --address {new.address}"))

    def test_restore_says_what_is_wrong_with_its_input(self):
        us = self.offline("us")[0]
        self.assertIn("the input is empty", us.ctl("restore -", 1))
        us.ctl("backup ../saved")
        us.append("token", "0")
        self.assertIn("1 file here differs", us.ctl("restore ../saved", 1))
