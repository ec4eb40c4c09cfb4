# SPDX-License-Identifier: Apache-2.0
"""docs/getting-started.md, typed: its commands, its files, and what it says that they print.

Three loopback addresses and three folders are the hosts. What would change this machine has a stand-in of the same name here
(Host.apt and so on); tests of the packages install them.
"""
import os
import random
import re
import shlex
import shutil
import signal
import socket
import subprocess
import tempfile
import unittest

from world import PATIENCE_SECONDS, ROOT, NotYet, await_that, program, programs_folder

PAGE = os.path.join(ROOT, "docs", "getting-started.md")
PORTS = (9100, 9101, 9180, 9181, 9443)
# Asked again until they say what the page says: a link takes its time to come up.
QUESTIONS = re.compile(r"mpregctl (links|call|functions|doctor)\b")
PROMPT = re.compile(r"(us|eu|ap|all)# (.*)")


def free_addresses():
    """Three, whose ports of the page nobody uses."""
    while True:
        net = f"127.{random.randrange(1, 255)}.{random.randrange(255)}"
        try:
            for last in (1, 2, 3):
                for port in PORTS:
                    with socket.socket() as probe:
                        probe.bind((f"{net}.{last}", port))
            return f"{net}.1", f"{net}.2", f"{net}.3"
        except OSError:
            pass


def blocks_of(page):
    """(heading, paragraph before it, lines) of each block of code."""
    heading, before, found = "", "", []
    for part in re.split(r"\n\n+", page):
        if part.startswith("    "):
            lines = [line[4:] for line in part.splitlines()]
            if before is None:
                found[-1][2].extend(["", *lines])  # the same block, with an empty line
            else:
                found.append((heading, before, lines))
            before = None
        elif part.startswith("## "):
            heading, before = part.splitlines()[0][3:], part
        else:
            before = part
    return found


def matches(expected, text):
    """… stands for anything, on a line of its own for any lines."""
    pattern = "\n".join(re.escape(line).replace("…", ".*") for line in expected)
    pattern = re.sub(r"(?m)^\.\*$\n?", r"(?:.*\\n)*?", pattern)
    return re.fullmatch(pattern, text if expected[-1] == "…" else text.rstrip("\n"))


class Host:
    def __init__(self, name, folder, address):
        self.name, self.folder, self.address = name, folder, address
        self.services = {}
        os.mkdir(folder)

    def run(self, command):
        environment = {**os.environ, "LC_ALL": "C.UTF-8", "PATH": f"{programs_folder()}:{os.environ['PATH']}",
                       "MPREG_ADMIN": f"http://{self.address}:9180", "MPREG_URL": f"ws://{self.address}:9101"}
        return subprocess.run(["bash", "-c", command], cwd=self.folder, stdin=subprocess.DEVNULL, env=environment, capture_output=True,
                              text=True, timeout=PATIENCE_SECONDS * 2, check=False)

    # ---- stand-ins

    def apt(self, install, *packages):
        """A package starts an example of its service; a newer one restarts what runs."""
        assert install == "install"
        assert list(packages) == [f"./{name}_*.deb" for name in ("mpreg-bridge", "mpreg-node", "mpregctl")]
        for name in ("node", "bridge"):
            if f"mpreg-{name}" in self.services:
                self.stop(f"mpreg-{name}")
            else:
                with open(os.path.join(ROOT, "deploy", "examples", f"{name}.yaml"), encoding="utf-8") as example:
                    self.write(f"{name}.yaml", example.read())
            self.start(f"mpreg-{name}")

    def write(self, name, text):
        with open(os.path.join(self.folder, name), "w", encoding="utf-8") as file:
            file.write(text.replace("127.0.0.1", self.address).replace("/var/lib", self.folder).replace("/mpreg-bridge/", "/"))

    def systemctl(self, verb, *arguments):
        unit = arguments[-1]
        self.services[unit].send_signal({"reload": signal.SIGHUP, "restart": signal.SIGTERM, "kill": signal.SIGKILL}[verb])
        if verb != "reload":
            self.services[unit].wait(PATIENCE_SECONDS)
            self.start(unit)

    # ---- services

    def log(self, unit):
        return os.path.join(self.folder, f"{unit}.log")

    def start(self, unit):
        config = os.path.join(self.folder, f"{unit.removeprefix('mpreg-')}.yaml")
        with open(self.log(unit), "wb") as log:
            process = subprocess.Popen([program(unit), "--config", config], stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        self.services[unit] = process

        def is_ready():
            with open(self.log(unit), encoding="utf-8", errors="replace") as log:
                text = log.read()
            if process.poll() is not None:
                raise AssertionError(f"{unit} ended: {text}")
            return re.search(r"\b(bridge|node)\.ready\b", text)
        await_that(f"{unit} is ready", is_ready)

    def stop(self, unit):
        self.services[unit].terminate()
        self.services[unit].wait(PATIENCE_SECONDS)


class GettingStartedTest(unittest.TestCase):
    maxDiff = None

    def setUp(self):
        self.folder = tempfile.mkdtemp(prefix="mpreg-test.")
        self.addCleanup(shutil.rmtree, self.folder)
        self.hosts = {name: Host(name, os.path.join(self.folder, name), address)
                      for name, address in zip(("us", "eu", "ap"), free_addresses())}
        self.addCleanup(self.end)
        with open(PAGE, encoding="utf-8") as file:
            self.blocks = blocks_of(file.read())
        self.commands = 0

    def end(self):
        for host in self.hosts.values():
            for unit, service in host.services.items():
                if service.poll() is None:
                    host.stop(unit)

    def here(self, text, host):
        """What is meant on this machine."""
        if text.startswith("mpregctl init"):
            text += f" --address {host.address}"
        for other in self.hosts.values():
            text = text.replace(f"{other.name}.example:9443", f"{other.address}:9443").replace(f"{other.name}.example:", other.folder)
        return text.replace("/etc/mpreg", host.folder)

    def do(self, host, command, expected):
        self.commands += not command.startswith(("apt", "scp"))
        words = shlex.split(command, comments=True)
        if words[0] == "scp":
            words[0] = "cp"
            command = shlex.join(words)
        elif hasattr(Host, words[0]):
            getattr(host, words[0])(*words[1:])
            return

        def probe():
            done = host.run(command)
            if done.returncode == 0 and (not expected or matches(expected, done.stdout)):
                return True
            seen = f"{host.name}# {command}\n{done.stdout}{done.stderr}exit {done.returncode}"
            if QUESTIONS.match(command):
                raise NotYet(seen)
            self.fail(seen)
        await_that(command, probe)

    def type(self, lines):
        """The commands of a block, with what each prints."""
        typed = []
        for line in lines:
            if prompt := PROMPT.fullmatch(line):
                typed.append((prompt[1], prompt[2], []))
            else:
                typed[-1][2].append(line)
        for name, command, expected in typed:
            for host in self.hosts.values() if name == "all" else [self.hosts[name]]:
                self.do(host, self.here(command, host), expected)

    def test_every_command_and_file(self):
        for index, (heading, before, lines) in enumerate(self.blocks):
            file = re.match(r"On the host of (\w+), `/etc/mpreg/(\S+)`", before)
            if PROMPT.fullmatch(lines[0]):
                self.type(lines)
                if heading == "4. Call":
                    self.assertEqual(self.commands, 8)
                if heading.startswith("When a call"):
                    self.run_inline()
            elif file:
                self.hosts[file[1]].write(file[2], "\n".join(lines) + "\n")
            else:
                self.assertEqual(index, 0, f"neither commands nor a file: {lines}")
        self.assertGreater(self.commands, 30)

    def run_inline(self):
        """The commands in the table."""
        with open(PAGE, encoding="utf-8") as file:
            commands = re.findall(r"^\|[^|]*\| `(mpregctl [^`]+)` *[|,]", file.read(), re.MULTILINE)
        self.assertGreater(len(commands), 4)
        for command in commands:
            if "policy`" not in command:
                self.do(self.hosts["eu"], command, [])
