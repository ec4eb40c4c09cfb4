# SPDX-License-Identifier: Apache-2.0
"""Manual pages and completion, made from the tables of commands by the build."""
import os
import pty
import re
import subprocess
import tempfile
import unittest

from case import SharedTest
from world import PATIENCE_SECONDS, await_that, free_port, program, programs_folder

PROGRAMS = {"mpregctl": 1, "mpreg-bridge": 8, "mpreg-node": 8}
OPTION = re.compile(r"^  (?:-(\w), |    )--([a-z-]+)", re.MULTILINE)


# The shell at a terminal, its file, how it learns of that, and a command that notes its arguments instead of running.
SHELLS = {
    "bash": (["bash", "--norc", "--noprofile", "-i"], "mpregctl.bash", "source {manual}/{file}", """mpregctl() {{
        case "$*" in *complete*) command mpregctl "$@" ;; *) printf '%s\\n' "$@" end >{file} ;; esac; }}"""),
    "zsh": (["zsh", "-f", "-i"], "_mpregctl", "fpath=({manual} $fpath); autoload -Uz compinit; compinit -u -D",
            """mpregctl() {{
        case "$*" in *complete*) command mpregctl "$@" ;; *) printf '%s\\n' "$@" end >{file} ;; esac; }}"""),
    "fish": (["fish", "--no-config", "-i"], "mpregctl.fish", "source {manual}/{file}", """function mpregctl
        if contains complete $argv; command mpregctl $argv; else; printf '%s\\n' $argv end >{file}; end; end"""),
}


def read(path):
    with open(path, encoding="utf-8") as file:
        return file.read()


def manual(name):
    return read(os.path.join(programs_folder(), "manual", name))


def run(*command, **environment):
    return subprocess.run(command, capture_output=True, text=True, timeout=PATIENCE_SECONDS, check=False,
                          env={**os.environ, "LC_ALL": "C.UTF-8", **environment})


def verbs_of(command):
    """What the program names when it is asked for a verb that it does not have."""
    if command[1:] == ["help"]:  # it names the verbs of mpregctl
        return []
    said = run(program(command[0]), *command[1:], "no-such-verb", "--help").stderr  # --help keeps a verb from running
    allowed = re.search(r"unknown verb .*\(allowed: (.*)\)", said)
    return [[*command, verb] for verb in allowed[1].split(", ")] if allowed else []


def all_commands():
    found = [[name] for name in PROGRAMS]
    for command in found:  # it grows meanwhile
        found += verbs_of(command)
    return found


class ManualTest(unittest.TestCase):
    def test_the_build_renders_the_page_of_admin_routes(self):
        for route in ("GET /v1/usage", "GET /v1/stability", "POST /v1/reload"):
            self.assertIn(route, manual("admin-routes.md"))

    def test_every_verb_and_option_is_in_the_page_and_in_all_completions(self):
        seen = 0
        for command in all_commands():
            name, path = command[0], " ".join(command[1:])
            texts = {file: manual(file) for file in
                     (f"{name}.{PROGRAMS[name]}", f"{name}.bash", f"_{name}", f"{name}.fish")}
            page, bash, zsh, fish = texts.values()
            options = OPTION.findall(run(program(name), *command[1:], "--help").stdout)
            with self.subTest(command=command):
                self.assertIn(f"    '{' '.join(command)}')\n", bash)
                described = bash.split(f"    '{' '.join(command)}')\n")[1].split(";;")[0]
                function = zsh.split(f"\n_{'_'.join(command).replace('mpreg-', 'mpreg_')}()\n")[1].split("\n}\n")[0]
                if path and not verbs_of(command):
                    self.assertRegex(page, rf"(?m)^\.SS {path}\b")
                    page = re.split(rf"(?m)^\.SS {path}\b", page)[1].split("\n.S")[0]
                for letter, option in options:
                    seen += 1
                    self.assertIn(f"--{option}\\fR".replace("-", "\\-"), page)
                    self.assertRegex(described, rf"options='.* --{option}\b")
                    self.assertRegex(function, rf"--{option}\b")
                    where = f"""_at "{path}"' -l {option}""" if path else f"-c {name} -l {option}"
                    self.assertIn(where + (f" -s {letter}" if letter else ""), fish)
        self.assertGreater(seen, 60)

    def test_pages_have_no_warnings(self):
        for name, section in PROGRAMS.items():
            page = os.path.join(programs_folder(), "manual", f"{name}.{section}")
            done = run("groff", "-man", "-ww", "-z", "-Tutf8", page)
            self.assertEqual((done.returncode, done.stderr), (0, ""))

    def test_shells_can_read_their_files(self):
        for shell, file in (("bash", "{}.bash"), ("zsh", "_{}"), ("fish", "{}.fish")):
            for name in PROGRAMS:
                done = run(shell, "-n", os.path.join(programs_folder(), "manual", file.format(name)))
                self.assertEqual((done.returncode, done.stderr), (0, ""))

    def test_they_are_installed_where_shells_and_man_look(self):
        with tempfile.TemporaryDirectory() as folder:
            done = run("cmake", "--install", programs_folder(), "--prefix", folder)
            self.assertEqual(done.returncode, 0, done.stderr)
            for name, section in PROGRAMS.items():
                for file in (f"man/man{section}/{name}.{section}", f"bash-completion/completions/{name}",
                             f"zsh/site-functions/_{name}", f"fish/vendor_completions.d/{name}.fish"):
                    self.assertTrue(os.path.isfile(os.path.join(folder, "share", file)), file)


class CompletionTest(SharedTest):
    """What a shell offers when somebody presses the tabulator."""

    def bash(self, line):
        script = (f"source {programs_folder()}/manual/mpregctl.bash\n"
                  'COMP_LINE=$1 COMP_POINT=${#1}; _mpregctl; printf "%s\\n" "${COMPREPLY[@]}"')
        done = run("bash", "-c", script, "bash", line, PATH=f"{programs_folder()}:{os.environ['PATH']}")
        return done.stdout.split()

    def test_verbs_options_and_words(self):
        self.assertEqual(self.bash("mpregctl li"), ["links", "link"])
        self.assertEqual(self.bash("mpregctl -o json link d"), ["disable", "drain", "discard"])
        self.assertEqual(self.bash("mpregctl policy apply --f"), ["--force"])
        self.assertEqual(self.bash("mpregctl functions --side "), ["exported", "denied", "imported", "rejected", "local", "remote"])
        self.assertEqual(self.bash("mpregctl functions --side=ex"), ["exported"])
        self.assertEqual(self.bash("mpregctl policy explain p.yaml e"), ["export"])
        self.assertNotIn("complete", self.bash("mpregctl "))

    def test_files(self):
        self.world.write("policy-a.yaml", "")
        self.assertEqual(self.bash(f"mpregctl policy check {self.world.folder}/policy-a"),
                         [self.world.path("policy-a.yaml")])

    def test_names_that_the_running_bridge_knows(self):
        ask = f"mpregctl --admin {self.world.us_bridge.admin_url}"
        self.assertEqual(self.bash(f"{ask} link drain "), ["eu"])
        self.assertEqual(self.bash(f"{ask} functions --link=e"), ["eu"])
        self.assertEqual(self.bash(f"{ask} explain math.a"), ["math.add"])
        self.assertEqual(self.bash(f"{ask} policy stats public-f"), ["public-functions"])

    def test_nobody_answers(self):
        self.assertEqual(self.bash(f"mpregctl --admin 127.0.0.1:{free_port()} link drain "), [])
        done = self.world.ctl("--admin", f"127.0.0.1:{free_port()}", "complete", "links")
        self.assertEqual((done.returncode, done.stdout, done.stderr), (0, "", ""))

    def typed(self, shell, keys):
        """The arguments with which a shell runs mpregctl when somebody types this at its terminal."""
        command, file, setup, note = SHELLS[shell]
        result = self.world.path("typed")
        self.world.write("typed", "")
        path = f"{programs_folder()}:{os.environ['PATH']}"
        master, slave = pty.openpty()
        with subprocess.Popen(["setsid", "--ctty", *command], stdin=slave, stdout=slave, stderr=slave, env={
                "PATH": path, "HOME": self.world.folder, "TERM": "dumb", "LC_ALL": "C.UTF-8"}) as process:
            os.close(slave)
            manual = os.path.join(programs_folder(), "manual")
            lines = [setup.format(manual=manual, file=file), note.format(file=result), keys]
            os.write(master, "".join(f"{line}\n" for line in lines).encode())
            try:
                await_that(f"{shell} runs {keys!r}", lambda: read(result).endswith("\nend\n"))
            finally:
                process.kill()
                os.close(master)
        return read(result).splitlines()[:-1]

    def test_at_a_terminal(self):
        admin = self.world.us_bridge.admin_url
        for shell in SHELLS:
            with self.subTest(shell=shell):
                self.assertEqual(self.typed(shell, f"mpregctl --admin {admin} link dr\te\t"),
                                 ["--admin", admin, "link", "drain", "eu"])
                self.assertEqual(self.typed(shell, f"mpregctl explain --admin={admin} --export e\tmath.a\t"),
                                 ["explain", f"--admin={admin}", "--export", "eu", "math.add"])

    def test_statistics_of_one_rule(self):
        admin = self.world.us_bridge.admin_url
        rows = self.world.ctl_ok("--admin", admin, "policy", "stats", "public-functions").splitlines()
        self.assertTrue(all("public-functions" in row for row in rows[1:-1]))
        self.assertGreater(len(rows), 2)
        done = self.world.ctl("--admin", admin, "policy", "stats", "no-such-rule")
        self.assertEqual(done.returncode, 1)
        self.assertIn("there is no rule 'no-such-rule'", done.stderr)
