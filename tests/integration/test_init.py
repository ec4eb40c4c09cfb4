# SPDX-License-Identifier: Apache-2.0
"""mpregctl init: what it writes is accepted as it is, by all who read it."""
import json
import os
import pty
import re
import socket
import ssl
import subprocess
import tempfile
import unittest

import yaml
from world import PATIENCE_SECONDS, program


class InitTest(unittest.TestCase):
    maxDiff = None

    def setUp(self):
        folder = tempfile.TemporaryDirectory(prefix="mpreg-test.")
        self.addCleanup(folder.cleanup)
        self.folder = folder.name

    def run_program(self, name, *arguments, code=0, answers=""):
        done = subprocess.run([program(name), *arguments], cwd=self.folder, input=answers, capture_output=True, text=True,
                              timeout=PATIENCE_SECONDS, check=False)
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        return done

    def init(self, *arguments, **more):
        return self.run_program("mpregctl", "init", *arguments, **more)

    def read(self, *names):
        with open(os.path.join(self.folder, *names), encoding="utf-8") as file:
            return file.read()

    def contents(self):
        return {os.path.join(folder, name): self.read(folder, name)
                for folder, _, names in os.walk(self.folder) for name in names}

    def expect_good(self, own, far):
        self.run_program("mpreg-bridge", "--config", f"{own}/bridge.yaml", "--check")
        for verb in ("check", "test", "prove"):
            self.run_program("mpregctl", "policy", verb, f"{own}/{own}-{far}.yaml")

    def test_answers_and_options_make_the_same(self):
        self.init(answers="us\neu eu.example:9443\n")
        self.init("--federation", "us", "--far", "eu", "--connect", "eu.example:9443", "--out", "other")
        for name in ("bridge.yaml", "us-eu.yaml"):
            self.assertEqual(self.read("us", name), self.read("other", name))
        self.assertIn("connect: ['eu.example:9443']", self.read("us", "bridge.yaml"))

    def test_the_programs_accept_what_it_writes(self):
        for own, far, more in (("us", "eu", ()), ("eu", "us", ("--connect", "[::1]:9443", "--address", "::1")),
                               ("no", "1.0", ("--cluster", "it's ${HOME}", "--seed", "ws://127.0.0.2:9101"))):
            with self.subTest(own=own):
                self.init("--federation", own, "--far", far, *more)
                self.expect_good(own, far)

    def test_each_seed_and_each_address_of_the_partner_is_kept_once(self):
        self.init("--federation", "us", "--seed", "ws://a:1", "--seed", "ws://[::1]:2/", "--seed", "ws://a:1/",
                  "--far", "eu", "--connect", "c:3", "--connect", "d:4", "--connect", "wss://e/eu-1")
        config = yaml.safe_load(self.read("us", "bridge.yaml"))
        self.assertEqual((config["cluster"]["seeds"], config["links"][0]["connect"]), (["ws://a:1", "ws://[::1]:2"], ["c:3", "d:4", "wss://e/eu-1"]))
        self.expect_good("us", "eu")

    def test_options_set_the_ports(self):
        self.init("--federation", "us", "--far", "eu", "--cluster-port", "7001", "--link-port", "7002", "--admin-port", "7003")
        config = yaml.safe_load(self.read("us", "bridge.yaml"))
        self.assertEqual((config["cluster"]["listen"], config["link_listen"], config["admin"]["listen"]),
                         ("ws://127.0.0.1:7001", "0.0.0.0:7002", "127.0.0.1:7003"))
        self.assertIn("--connect OUR-HOST:7002\n", self.read("us", "us-to-eu.pem"))
        self.expect_good("us", "eu")

    def test_only_a_terminal_is_asked(self):
        self.assertEqual(self.init(answers="us\n").stderr, "")
        script = f"{program('mpregctl')} init --federation ap >/dev/null\necho next line\n"
        done = subprocess.run(["bash"], input=script, cwd=self.folder, capture_output=True, text=True, timeout=PATIENCE_SECONDS, check=True)
        self.assertEqual((done.stdout, done.stderr), ("next line\n", ""))
        keyboard, terminal = pty.openpty()
        self.addCleanup(os.close, keyboard)
        self.addCleanup(os.close, terminal)
        os.write(keyboard, b"eu\n")
        done = subprocess.run([program("mpregctl"), "init", "--federation", "af"], stdin=terminal, cwd=self.folder, capture_output=True,
                              text=True, timeout=PATIENCE_SECONDS, check=True)
        self.assertIn("A first partner", done.stderr)
        self.expect_good("af", "eu")

    def run_script(self, script):
        """bash reads the script from its standard input. Returns the output, and the links of us."""
        script = "rm -rf us eu ap\n" + script.replace("INIT", f"{program('mpregctl')} >/dev/null init --federation")
        done = subprocess.run(["bash", "-e"], input=script, cwd=self.folder, capture_output=True, text=True, timeout=PATIENCE_SECONDS, check=True)
        links = yaml.safe_load(self.read("us", "bridge.yaml")).get("links") or []
        return done.stdout, [(link["name"], *link.get("connect", ())) for link in links]

    def test_a_piped_partner_gets_its_link_and_the_rest_stays_unread(self):
        dialed = [("eu", "eu.example:9443")]
        for script, expected in (
                ("echo 'eu eu.example:9443' | INIT us", ("", dialed)),
                ("printf ' eu\\teu.example:9443' | INIT us", ("", dialed)),
                ("echo 'eu eu.example:9443' | timeout 60 INIT us", ("", dialed)),
                ("echo eu | INIT us --connect eu.example:9443", ("", dialed)),
                ("echo eu | timeout 60 INIT us", ("", [("eu",)])),
                ("echo eu | INIT us", ("", [("eu",)])),
                ("printf 'eu eu.example:9443\\r\\nrest' >answers; { INIT us; cat; } <answers", ("rest", dialed)),
                ("exec 3<<<$'eu eu.example:9443\\nrest'; INIT us <&3; cat <&3", ("rest\n", dialed))):
            with self.subTest(script):
                self.assertEqual(self.run_script(script), expected)

    def test_input_that_only_resembles_a_partner_stays_unread(self):
        for script, output in (
                ("INIT us\nuname\n", "Linux\n"),
                ("INIT us\necho host:80\necho end\n", "host:80\nend\n"),
                ("printf 'us\\neu\\n' | while read -r name; do INIT $name; echo $name; done", "us\neu\n"),
                ("printf 'us\\nap\\n' >names; while read -r name; do INIT $name; echo $name; done <names", "us\nap\n"),
                ("printf 'us h:1\\nap h:2\\n' >sites; while read -r name _; do INIT $name; echo $name; done <sites", "us\nap\n"),
                ("printf 'us\\neu\\n' | while read -r name; do timeout 60 INIT $name; echo $name; done", "us\neu\n"),
                ("yes | INIT us", ""),
                ("INIT us </dev/zero", "")):
            with self.subTest(script):
                self.assertEqual(self.run_script(script), (output, []))

    def test_input_that_stays_open_does_not_hang_it(self):
        for name, (reading, writing) in (("pipe", os.pipe()), ("socket", [end.detach() for end in socket.socketpair()])):
            self.addCleanup(os.close, reading)
            self.addCleanup(os.close, writing)
            for own, written in ((f"idle-{name}", b"eu eu.example:94"), (name, b"43\n")):
                os.write(writing, written)
                done = subprocess.run([program("mpregctl"), "init", "--federation", own], stdin=reading, cwd=self.folder,
                                      capture_output=True, text=True, timeout=PATIENCE_SECONDS, check=True)
                self.assertEqual("eu.example:9443" in self.read(own, "bridge.yaml"), own == name)
                self.assertEqual("named no partner" in done.stderr, own != name)

    def test_a_shell_reads_a_printed_path_as_one_word(self):
        for folder, options in (("my bridge; x", ()), ("it's $(x)", ("--far", "eu")), ("-x", ("--far", "eu"))):
            with self.subTest(folder):
                said = self.init("--federation", "us", f"--out={folder}", *options).stdout
                word = re.search(r"(?:--config|mpregctl doctor) (.*?)(?:, or peer|\n)", said)[1]
                done = subprocess.run(["sh", "-c", f"cat {word}"], cwd=self.folder, capture_output=True, text=True, check=False)
                self.assertEqual((done.stdout, done.stderr), (self.read(folder, "bridge.yaml"), ""))

    def test_too_many_partners_are_refused_with_the_limit(self):
        self.init("--federation", "us")
        for number in range(1025):
            with open(os.path.join(self.folder, "us", "peers", f"p{number}.yaml"), "w", encoding="utf-8"):
                pass
        self.assertIn("too many files: 1025, and a bridge has at most 1024 links",
                      self.run_program("mpreg-bridge", "--check", "--config", "us/bridge.yaml", code=2).stderr)

    def test_replicas_share_a_certificate_with_an_identity(self):
        self.init("--federation", "us", "--identity", "bridge.us.example")
        self.init("--federation", "eu", answers="\n")
        self.run_program("mpregctl", "--config", "us/bridge.yaml", "peer", "invite", "eu", "--address", "us.example:9443", "--files-only")
        self.run_program("mpregctl", "--config", "eu/bridge.yaml", "peer", "accept", "us-to-eu.invitation", "--files-only")
        self.assertIn("identity: bridge.us.example\n", self.read("eu", "peers", "us.yaml"))
        with open(os.path.join(self.folder, "us", "replica.yaml"), "w", encoding="utf-8") as file:
            file.write(self.read("us", "bridge.yaml").replace("name: us-1", "name: us-7"))
        self.run_program("mpreg-bridge", "--config", "us/replica.yaml", "--check")

    def test_an_identity_is_a_dns_name_for_peer(self):
        for name in ("", "a b", "*.example", "10.0.0.1", "us.example:9443", "spiffe://a/b"):
            self.assertIn("is not a DNS name", self.init("--federation", "us", "--identity", name, code=64).stderr)
        self.assertIn("mpregctl peer", self.init("--federation", "us", "--identity", "us.example", "--far", "eu", code=64).stderr)
        self.assertEqual(self.contents(), {})

    def test_nothing_passes_until_the_rules_are_uncommented(self):
        self.init("--federation", "us", "--far", "eu")
        path = os.path.join(self.folder, "us", "us-eu.yaml")
        ask = ("policy", "explain", path, "export", "function=math.add", "tags=public", "-o", "json")
        self.assertEqual(json.loads(self.run_program("mpregctl", *ask).stdout)["action"], "reject")
        text = self.read(path).replace("    #- ", "    - ").replace("    #  ", "      ")
        with open(path, "w", encoding="utf-8") as file:
            file.write(text)
        self.expect_good("us", "eu")
        verdict = json.loads(self.run_program("mpregctl", *ask).stdout)
        self.assertEqual((verdict["action"], verdict["advertisement"]["function"]), ("accept", "us.math.add"))

    def test_secrets_are_secret_and_the_file_for_the_far_side_has_none(self):
        self.init("--federation", "us", "--far", "eu")
        for name in ("token", "us-1.key", "authority/ca.key"):
            self.assertEqual(os.stat(os.path.join(self.folder, "us", name)).st_mode & 0o777, 0o600, name)
        handed = self.read("us", "us-to-eu.pem")
        self.assertIn(self.read("us", "authority", "ca.pem"), handed)
        self.assertNotIn("PRIVATE", handed)

    def test_existing_files_are_kept_without_force(self):
        self.init("--federation", "us", "--far", "eu")
        os.remove(os.path.join(self.folder, "us", "bridge.yaml"))
        before = self.contents()
        said = self.init("--federation", "us", "--far", "eu", code=1).stderr
        self.assertIn("exists already, so nothing was written", said)
        self.assertEqual(self.contents(), before)
        self.init("--federation", "us", "--far", "eu", "--force")
        self.assertNotEqual(self.read("us", "token"), before[os.path.join(self.folder, "us", "token")])
        self.expect_good("us", "eu")

    def test_check_of_the_bridge_warns_of_what_a_reload_refuses(self):
        self.init("--federation", "us", "--far", "eu")
        check = ("mpreg-bridge", "--check", "--config", "us/bridge.yaml")
        self.assertNotIn("a reload refuses", self.run_program(*check).stderr)
        with open(os.path.join(self.folder, "us", "us-eu.yaml"), "w", encoding="utf-8") as file:
            file.write("policy: p\nlinks: eu\nassert: [{name: open, always: {export: {}}}]\n"
                       "tests: [{name: out, export: {function: a}, expect: {action: accept}}]\n")
        self.assertRegex(self.run_program(*check).stderr,
                         "warning: a reload refuses these policies:\n.*assert 'open' does not hold.*\n.*test 'out' fails")

    def test_a_node_names_the_program_for_the_file_of_a_bridge(self):
        self.init("--federation", "us")
        self.assertIn("this is a bridge's file; use mpreg-bridge --check",
                      self.run_program("mpreg-node", "--check", "--config", "us/bridge.yaml", code=2).stderr)

    def test_force_speaks_of_replaced_files_only_if_there_were_some(self):
        self.assertNotIn("replaced", self.init("--federation", "us", "--force").stdout)
        self.assertIn("replaced is kept as", self.init("--federation", "us", "--force").stdout)

    def test_no_command_destroys_a_key(self):
        self.init("--federation", "us", "--far", "eu")
        self.assertIn("mpregctl peer invite", self.init("--federation", "us", "--far", "ap", code=1).stderr)
        key = self.read("us", "authority", "ca.key")
        for command in ("init --federation us --far ap", "cert issue --ca us/authority --federation us --bridge us-1 --out us/us-1", "cert ca --out us/authority"):
            self.assertEqual(self.read("us", "authority", "ca.key"), key)
            before = set(self.contents().values())
            self.run_program("mpregctl", *command.split(), "--force")
            self.assertLess(before, set(self.contents().values()))
        self.assertEqual(os.stat(os.path.join(self.folder, "us", "authority", "ca.key.~1~")).st_mode & 0o777, 0o600)

    def test_doctor_reads_as_the_user_of_the_service(self):
        self.init("--federation", "us", "--address", "127.77.77.78")
        os.chmod(self.folder, 0o755)
        can_switch = subprocess.run(["setpriv", "--reuid=nobody", "--clear-groups", "true"], capture_output=True, check=False).returncode == 0
        said = self.run_program("mpregctl", "doctor", "--user", "nobody", "us/bridge.yaml", code=1 if can_switch else 2).stdout
        self.assertRegex(said, r"failed +the user nobody cannot read \S+us-1.key" if can_switch else "skipped +whether the user nobody")
        self.assertNotIn("us-1.pem", said)

    def test_a_companys_authority_gets_a_request(self):
        self.run_program("mpregctl", "cert", "ca", "--out", "company")
        made = json.loads(self.init("-o", "json", "--federation", "us", "--far", "eu", "--authority", "company/ca.pem",
                                    "--address", "127.77.77.77").stdout)
        self.assertIn("us/us-1.csr", made["files"])
        self.assertFalse(os.path.exists(os.path.join(self.folder, "us", "authority")))
        self.assertIn(self.read("company", "ca.pem"), self.read("us", "us-to-eu.pem"))
        self.assertIn("us-1.pem is provisional", self.run_program("mpreg-bridge", "--check", "--config", "us/bridge.yaml", code=2).stderr)
        said = self.run_program("mpregctl", "doctor", "us/bridge.yaml", code=1).stdout
        self.assertIn("us-1.pem is provisional", said)
        done = subprocess.run(["openssl", "x509", "-req", "-in", "us/us-1.csr", "-CA", "company/ca.pem", "-CAkey",
                               "company/ca.key", "-copy_extensions", "copyall", "-days", "90", "-out", "us/us-1.pem"],
                              cwd=self.folder, capture_output=True, text=True, check=False)
        self.assertEqual(done.returncode, 0, done.stderr)
        self.expect_good("us", "eu")
        self.assertNotIn("provisional", self.run_program("mpregctl", "doctor", "us/bridge.yaml", code=1).stdout)

    def test_an_own_authority_outlives_the_change_to_a_companys(self):
        self.run_program("mpregctl", "cert", "ca", "--out", "company")
        self.init("--federation", "us", "--far", "eu")
        before = self.read("us", "authority", "ca.key")
        self.init("--federation", "us", "--far", "eu", "--authority", "company/ca.pem", "--force")
        self.assertEqual(self.read("us", "authority", "ca.key"), before)
        self.assertFalse(os.path.exists(os.path.join(self.folder, "us", ".provisional")))

    def test_a_file_with_a_key_is_not_handed_over(self):
        self.run_program("mpregctl", "cert", "ca", "--out", "company")
        with open(os.path.join(self.folder, "both.pem"), "w", encoding="utf-8") as file:
            file.write(self.read("company", "ca.pem") + self.read("company", "ca.key"))
        with open(os.path.join(self.folder, "ca.der"), "wb") as file:
            file.write(ssl.PEM_cert_to_DER_cert(self.read("company", "ca.pem")))
        for name, why in (("ca.der", "openssl x509 -inform DER"), ("both.pem", "has a private key"), ("company/ca.key", "it needs a certificate"),
                          ("missing.pem", "cannot read")):
            said = self.init("--federation", "us", "--far", "eu", "--authority", name, code=1).stderr
            self.assertIn(why, said)
        self.assertFalse(os.path.exists(os.path.join(self.folder, "us")))

    def test_answers_that_make_no_sense(self):
        for arguments, answers, why in (
                ((), "", "the local federation is missing"),
                (("--federation", "us", "--connect", "eu.example:9443"), "\n", "the partner is missing"),
                ((), "us\nus\n", "both federations are called 'us'"),
                ((), "u/s\neu\n", "the own federation 'u/s' has characters other than"),
                ((), "us\n-eu\n", "'-eu' does not begin with a letter"),
                ((), "us\neu eu.example\n", "has no port"),
                (("--address", "here"), "us\neu\n", "--address 'here' is not an IP address"),
                (("--seed", "node:1"), "us\neu\n", "node:1"),
                (("--seed", "ws://node:1/path/"), "us\n", "'ws://node:1/path/' has more than"),
                ([f"--seed=ws://node:{port}" for port in range(1, 18)], "us\n", "--seed is given more than 16 times"),
                (("--address", "0.0.0.0"), "us\n", "nobody can dial --address 0.0.0.0"),
                (("--address", "0::0"), "us\n", "nobody can dial --address 0::0"),
                (("--connect", "https://eu.example:9443"), "us\neu\n", "is a URL; write HOST:PORT, without a scheme"),
                (("--link-port", "0"), "us\n", "--link-port '0' is not a number from 1 to 65535"),
                (("--admin-port", "65536"), "us\n", "--admin-port '65536' is not a number"),
                (("--cluster-port", "9443"), "us\n", "must differ, but are 9443, 9443 and 9180"),
                (("--cluster", "a\tb"), "us\neu\n", "has a control character"),
                (("more",), "us\neu\n", "unexpected argument 'more'")):
            with self.subTest(why=why):
                self.assertIn(why, self.init(*arguments, answers=answers, code=64).stderr)
        self.assertEqual(os.listdir(self.folder), [])
