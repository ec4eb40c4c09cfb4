# SPDX-License-Identifier: Apache-2.0
"""tutorial.py - runs a page of the manual: its commands, its files, and what it says that they print.

Three loopback addresses and three folders are the hosts. What would change this machine has a stand-in of the same name here
(Host.apt and so on); tests of the packages install them.
"""
import json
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

import task_pages
from world import PATIENCE_SECONDS, ROOT, NotYet, await_that, program, programs_folder

PORTS = (9100, 9101, 9180, 9181, 9443)
# Asked again until they say what the page says: a link takes its time to come up.
QUESTIONS = re.compile(r"mpregctl (links|call|functions|doctor|topics)\b")
# One operator may wait a day for the other to type these.
AWAITED_STEP = re.compile(r"mpregctl peer (accept|remove)\b")
PROMPT = re.compile(r"(us|eu|ap|all)# (.*)")
FILE = re.compile(r"On the host of (\w+), `/etc/mpreg/(\S+)`")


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


def finish(process: subprocess.Popen[str]) -> subprocess.CompletedProcess[str]:
    output, errors = process.communicate(timeout=PATIENCE_SECONDS * 2)
    return subprocess.CompletedProcess(process.args, process.returncode, output, errors)


class Host:
    def __init__(self, name, folder, address):
        self.name, self.folder, self.address = name, folder, address
        self.services = {}
        self.commands = []
        self.has_crashed = False
        os.mkdir(folder)

    def begin(self, command: str) -> subprocess.Popen[str]:
        """mpregctl finds bridge.yaml in the current folder, which stands for /etc/mpreg."""
        environment = {name: value for name, value in os.environ.items() if name == "MPREG_CLOCK_FILE" or not name.startswith("MPREG_")}
        environment.update(LC_ALL="C.UTF-8", PATH=f"{programs_folder()}:{os.environ['PATH']}")
        process = subprocess.Popen(["bash", "-c", command], cwd=self.folder, stdin=subprocess.DEVNULL, env=environment,
                                   stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)
        self.commands.append(process)
        return process

    def run(self, command):
        return finish(self.begin(command))

    def close(self) -> None:
        """INT, since TERM would leave a process that keeps the connections of MPREG servers."""
        for process in self.commands:
            with process:
                process.kill()
        for service in self.services.values():
            service.send_signal(signal.SIGINT)
            service.wait(PATIENCE_SECONDS)

    # ---- stand-ins

    def apt(self, install, *packages):
        """A package starts an example of its service; a newer one restarts what runs."""
        assert install == "install"
        assert set(packages) - {"./mpreg-node_*.deb"} == {"./mpreg-bridge_*.deb", "./mpregctl_*.deb"}
        for name in ("node", "bridge"):
            if f"./mpreg-{name}_*.deb" not in packages:
                continue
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
        if verb == "restart" and len(arguments) > 1:
            self.systemctl(verb, *arguments[:-1])
        unit = arguments[-1]
        self.has_crashed |= verb == "kill"
        if verb != "start":
            self.services[unit].send_signal({"reload": signal.SIGHUP, "kill": signal.SIGKILL}.get(verb, signal.SIGTERM))
        if verb != "reload":
            self.services[unit].wait(PATIENCE_SECONDS)
        if verb not in ("reload", "stop"):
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


class TutorialTest(unittest.TestCase):
    """A subclass names its page and its hosts."""

    PAGE = ""
    HOSTS = ()
    maxDiff = None

    def setUp(self):
        self.folder = tempfile.mkdtemp(prefix="mpreg-test.")
        self.addCleanup(shutil.rmtree, self.folder)
        self.hosts = {name: Host(name, os.path.join(self.folder, name), address)
                      for name, address in zip(self.HOSTS, free_addresses())}
        for host in self.hosts.values():
            self.addCleanup(host.close)
        self.page = task_pages.read(self.PAGE)
        self.commands = 0
        self.code = ""  # of the last `peer update`
        self.expects_quiet = False
        self.days = None  # a subclass whose programs all follow the test's clock sets it

    def here(self, text, host):
        """What is meant on this machine."""
        text = text.replace("new.us.example", "us.example").replace("--code CODE", f"--code {self.code}")
        for other in self.hosts.values():
            text = text.replace(f"{other.name}.example:9443", f"{other.address}:9443").replace(f"{other.name}.example:", other.folder)
        return text.replace("/etc/mpreg", host.folder)

    def do(self, host, command, expected):
        self.commands += not command.startswith(("apt", "scp"))
        words = shlex.split(command, comments=True)
        if AWAITED_STEP.match(command):
            self.pass_day(f"a day before {command}")
        if words[0] == "scp":
            words[0] = "cp"
            command = shlex.join(words)
        elif hasattr(Host, words[0]):
            getattr(host, words[0])(*words[1:])
            self.await_quiet(command)
            return

        def probe():
            done = host.run(command)
            self.code = "".join(task_pages.CODE.findall(done.stdout)) or self.code
            if done.returncode == (2 if "policy diff" in command else 0) and (not expected or matches(expected, done.stdout)):
                return True
            seen = f"{host.name}# {command}\n{done.stdout}{done.stderr}exit {done.returncode}"
            if QUESTIONS.match(command):
                raise NotYet(seen)
            self.fail(seen)
        await_that(command, probe)
        self.await_quiet(command)

    def await_quiet(self, after, is_fresh=False):
        """A step can raise an alert on the partner or a sibling too. doctor makes a bridge judge anew."""
        hosts = [host for host in self.hosts.values() if "mpreg-bridge" in host.services and host.services["mpreg-bridge"].poll() is None]
        if self.expects_quiet:
            for host in hosts:
                if is_fresh:
                    host.run("mpregctl doctor")
                await_that(f"{host.name} has no alert after {after}", lambda host=host: self.is_quiet(host))

    def pass_day(self, what):
        if self.expects_quiet and self.days:
            self.await_quiet(what, is_fresh=True)
            self.days.pass_one()
            self.await_quiet(what, is_fresh=True)

    def end_link_silences(self):
        """Without a clock that passes days, such a silence would cover all later pages."""
        for host in self.hosts.values():
            for silence in json.loads(host.run("mpregctl silence -o json").stdout or "{}").get("silences", ()):
                if silence["kind"] == "link":
                    self.type([f"{host.name}# mpregctl silence --end {silence['id']}"])

    def is_quiet(self, host):
        """An alert that stays pending would fire if the next step took a day. A resolved one has fired."""
        alerts = json.loads(host.run("mpregctl alerts -o json").stdout)["alerts"]
        # The crash is no step of a page, and the bridge may have missed publications.
        alerts = [alert for alert in alerts if not (host.has_crashed and "no exporting bridge was connected" in alert["message"])]
        if alerts:
            raise NotYet(str([(alert["state"], alert["message"]) for alert in alerts]))
        return True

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

    def follow(self, text):
        """Write the files and type the commands of a page or a section."""
        for _, before, lines in blocks_of(text):
            if file := FILE.match(before):
                self.hosts[file[1]].write(file[2], "\n".join(lines) + "\n")
            elif "═" not in lines[0] and "host of us" not in lines[0]:  # a picture
                self.assertRegex(lines[0], PROMPT)
                self.type(lines)
        for name, command in task_pages.QUESTION.findall(text):
            self.do(self.hosts[name], command, [])

    def follow_task_pages(self, cluster_of_ap, retired):
        """cluster_of_ap: options of `init`. retired: by host, the function of the tutorial that the policy of tasks/policy.md withdraws."""
        self.type([f"{name}# mpregctl silence --function {function} --for 2h" for name, function in retired.items()])
        self.type([f"ap# mpregctl init --federation ap {cluster_of_ap} --out /etc/mpreg --force", "ap# systemctl restart mpreg-bridge"])
        before, self.expects_quiet = self.commands, True
        for section in task_pages.after_a_tutorial():
            self.follow(section)
            self.await_quiet(section.partition("\n")[0], is_fresh=True)
            if "mpregctl silence" in section:
                self.pass_day("the end of the silences")
            if "mpregctl silence --link" in section and not self.days:
                self.end_link_silences()
        self.expects_quiet = False
        self.assertGreater(self.commands - before, 30)
