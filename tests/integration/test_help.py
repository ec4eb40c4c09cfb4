# SPDX-License-Identifier: Apache-2.0
"""The help of mpregctl, and its examples, which are typed on a bridge of us that has the partner eu."""
import re
import select
import shlex
import shutil
import signal
import subprocess
import unittest
from pathlib import Path

import pubsub
from hosts import HostsCase, absent_node
from test_manual import manual, run
from world import POLICIES, await_that, free_port, program

# These run until Ctrl-C, or until a message comes.
WAITING = re.compile(r"mpregctl (top$|subscribe )")
# These disturb the link or the policy, so they come last, in this order.
LAST = ("link discard", "policy apply", "policy confirm", "policy rollback", "policy reload", "link refresh", "link forget", "link drain",
        "link disable", "backup", "restore")


def read_help(*verb):
    """The help of each verb below this one, by its name."""
    text = run(program("mpregctl"), "help", *verb).stdout
    found = {" ".join(verb): text}
    if "VERB --help" in text:
        for name in re.findall(r"(?m)^  ([a-z]+)(?: \.\.\.)?   ", text):
            found |= read_help(*verb, name)
    return found


def examples_in(text):
    return re.findall(r"(?m)^  ([^#].*)", text.partition("\nExamples:\n")[2].partition("\n\n")[0])


class HelpTest(unittest.TestCase):
    def test_each_verb_has_examples_in_its_help_and_in_the_manual_page(self):
        helps = read_help()
        page = manual("mpregctl.1").replace("\\-", "-").replace("\\(aq", "'")
        self.assertGreater(len(helps), 55)
        for verb, text in helps.items():
            with self.subTest(verb):
                self.assertLessEqual(max(map(len, text.splitlines())), 80, text)
                self.assertTrue(not verb or any(f"mpregctl {verb}" in line for line in examples_in(text)))
                self.assertEqual([line for line in examples_in(text) if f"\n{line}" not in page], [])

    def test_the_verbs_print_the_same_as_the_options(self):
        for verb, option in (("help", "--help"), ("help peer invite", "peer invite --help"), ("version", "--version")):
            first, second = (run(program("mpregctl"), *line.split()) for line in (verb, option))
            self.assertEqual((first.returncode, first.stdout), (0, second.stdout))
        for line, words in (("help peer invit", "did you mean 'invite'?"), ("help links eu", "unexpected argument 'eu'")):
            done = run(program("mpregctl"), *line.split())
            self.assertEqual(done.returncode, 64)
            self.assertIn(words, done.stderr)


class ExamplesTest(HostsCase):
    def start_federation(self, name, functions):
        node = self.world.node(f"{name}-node", name, free_port(), [], [(function, "") for function in functions.split()]).start()
        host = self.first_bridge(name, seed=node.url)
        host.node = node
        return host.start()

    def setUp(self):
        super().setUp()
        self.us = self.start_federation("us", "math.add stock.count orders.get orders.delete vault.open")
        self.eu = self.start_federation("eu", "text.upper stock.count")
        self.ap = self.first_bridge("ap", seed=absent_node()).start()
        self.pair(self.us, self.eu, "--export 'math.*' --export 'orders.*' --export-topic 'orders.**' --keep 1h --import 'text.*' --prefix eu.",
                  "--export 'text.*' --export stock.count --import '**' --import-topic 'orders.**' --keep 1h --prefix us.")
        self.us.node.await_knows("eu.text.upper")
        self.eu.node.await_knows("us.math.add")
        shutil.copy(Path(POLICIES, "us-eu.yaml"), self.us.folder)

    def type_until_output(self, line):
        with subprocess.Popen([program("mpregctl"), *shlex.split(line)[1:]], cwd=self.us.folder, stdout=subprocess.PIPE) as process:
            def has_output():
                pubsub.publish(self.us.node, "orders.created", 7)
                return select.select([process.stdout], [], [], 0)[0]
            try:
                await_that(line, has_output)
                self.assertRegex(process.stdout.readline(), b"^us-1|orders.created")
            finally:
                process.send_signal(signal.SIGINT)

    def type(self, line):
        here = re.sub(r"[\w.]*us\.example", self.us.address, line).replace("/etc/mpreg", self.us.folder)
        if line.startswith("mpregctl restore") and self.us.is_running():
            self.us.kill()
        if WAITING.match(line):
            self.type_until_output(here)
        elif line.startswith(("mpregctl doctor", "mpregctl link agree", "mpregctl policy stats --never-hit")):
            # Their warnings depend on the host, or on the examples before them.
            self.us.shell(f"{here} || [ $? = 2 ]")
        else:
            self.us.shell(here, 2 if line.startswith("mpregctl policy diff us-eu.yaml") or line == "mpregctl policy shadow" else 0)
        if line.startswith("mpregctl peer invite ap"):
            self.ap.ctl("peer accept ../us-1/us-to-ap.invitation --out ../us-1/ap-to-us.reply")

    def test_each_example_works(self):
        helps = read_help()
        for verb in sorted(helps, key=lambda verb: LAST.index(verb) if verb in LAST else -1):
            for line in examples_in(helps[verb]):
                with self.subTest(line):
                    self.type(line)
