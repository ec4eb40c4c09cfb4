# SPDX-License-Identifier: Apache-2.0
"""guide.py - follows docs/node/getting-started.md and then the task pages, on three hosts that have only network cables in common.

A host is a small Debian in a folder and a network namespace. The commands, files and outputs come from the document; what is
not the product's is done by hand: apt, scp and systemctl.
"""
from __future__ import annotations

import os
import re
import shutil
import signal
import subprocess
from collections.abc import Iterator

import task_pages
from bare_tree import BareTree, run
from world import PATIENCE_SECONDS, NotYet, await_that

NAMES = ("us", "eu", "ap")
ADDRESSES = {"us": "10.77.0.1", "eu": "10.77.0.2", "ap": "10.77.0.3"}
FOLDER = "/root"
COMMAND = re.compile(r"    (us|eu|ap|all)# (.*)")
THIRD_BRIDGE = """
## The bridge that the task pages expect

    ap# mpregctl init --federation ap --cluster local --out /etc/mpreg --force
    ap# systemctl restart mpreg-bridge
"""
FILE = re.compile(r"^On the host of (\w+), `(\S+)`.*\n\n((?:    .*\n)+)", re.MULTILINE)


class Host:
    def __init__(self, name: str, packages: list[str]) -> None:
        self.name = name
        self.code = ""  # of its last `peer update`
        self.services: dict[str, subprocess.Popen[bytes]] = {}
        # Whoever sleeps there keeps the namespace.
        self.keeper = subprocess.Popen(["unshare", "--net", "sh", "-c", "ip link set lo up && echo && exec sleep infinity"],
                                       stdout=subprocess.PIPE)
        if not self.keeper.stdout.readline():
            raise AssertionError("no network namespace")
        self.enter = ("nsenter", "--net", f"--target={self.keeper.pid}")
        self.tree = BareTree(packages, "python3", enter=self.enter)
        self.tree.dpkg("--install", *packages)
        self.tree.run("install", "-d", "-o", "mpreg-bridge", "/var/lib/mpreg-bridge")  # the unit's StateDirectory
        self.tree.write("etc/hosts", "127.0.0.1 localhost\n" + "".join(f"{ADDRESSES[of]} {of}.example\n" for of in NAMES))

    def close(self) -> None:
        for process in (*self.services.values(), self.keeper):
            process.terminate()
        for process in (*self.services.values(), self.keeper):
            process.wait(PATIENCE_SECONDS)
        self.keeper.stdout.close()
        self.tree.close()

    def connect(self, other: Host) -> None:
        run(*self.enter, "ip", "link", "add", other.name, "type", "veth", "peer", "name", self.name, "netns", str(other.keeper.pid))
        for host, far in ((self, other), (other, self)):
            run(*host.enter, "ip", "address", "add", ADDRESSES[host.name], "peer", ADDRESSES[far.name], "dev", far.name)
            run(*host.enter, "ip", "link", "set", far.name, "up")

    def shell(self, command: str) -> str:
        expected = " || [ $? = 2 ]" if "policy diff" in command else ""
        return self.tree.run("sh", "-c", f"cd {FOLDER} && {command}{expected}")

    def systemctl(self, verb: str, *arguments: str) -> None:
        if verb == "restart" and len(arguments) > 1:
            self.systemctl(verb, *arguments[:-1])
        unit = arguments[-1]
        if unit in self.services:
            self.services[unit].send_signal({"reload": signal.SIGHUP, "kill": signal.SIGKILL}.get(verb, signal.SIGTERM))
            if verb == "reload":
                return
            self.services.pop(unit).wait(PATIENCE_SECONDS)
        if verb == "stop":
            return
        self.tree.write(f"var/log/{unit}", "")
        self.services[unit] = self.tree.start(unit)
        await_that(f"{unit} is ready", lambda: ".ready" in self.tree.read(f"var/log/{unit}"))

    def upgrade(self) -> None:
        """The packages start their services, or restart them."""
        for unit in ("mpreg-node", "mpreg-bridge"):
            self.systemctl("restart", unit)


def blocks(section: str) -> Iterator[tuple[str, str, list[str]]]:
    """Each command with the name of its host, and the lines that it is said to print."""
    lines = section.splitlines()
    for index, line in enumerate(lines):
        match = COMMAND.fullmatch(line)
        if not match:
            continue
        output = []
        for after in lines[index + 1:]:
            if not after.startswith("    ") or COMMAND.fullmatch(after):
                break
            output.append(after[4:])
        yield match[1], match[2], output


def write_files(section: str, hosts: dict[str, Host]) -> None:
    for host, name, text in FILE.findall(section):
        hosts[host].tree.write(name, re.sub("^    ", "", text, flags=re.MULTILINE))


def follow(document: str, hosts: dict[str, Host]) -> int:
    """Do what it says. Returns how many lines of output were as it shows them."""
    seen = 0
    for section in [*re.split(r"^(?=## )", document + THIRD_BRIDGE, flags=re.MULTILINE), *task_pages.after_a_tutorial()]:
        write_files(section, hosts)
        for name, command in task_pages.QUESTION.findall(section):
            hosts[name].shell(command)
        for names, command, expected in blocks(section):
            for name in NAMES if names == "all" else (names,):
                seen += do(hosts, name, command, expected)
    return seen


def do(hosts: dict[str, Host], name: str, command: str, expected: list[str]) -> int:
    host = hosts[name]
    words = command.split()
    if words[0] == "apt":
        host.upgrade()
        return 0
    if words[0] == "systemctl":
        host.systemctl(*words[1:])
        return 0
    if words[0] == "scp":
        shutil.copy(host.tree.path(f"{FOLDER}/{words[1]}"), hosts[words[2].partition(".")[0]].tree.path(FOLDER))
        return 0
    wanted = [line for line in expected if line != "…"]

    def probe() -> bool:
        output = host.shell(command.replace("new.us.example", "us.example").replace("--code CODE", f"--code {hosts['us'].code}"))
        host.code = "".join(task_pages.CODE.findall(output)) or host.code
        missing = [line for line in wanted if not re.search(f"^{re.escape(line).replace('…', '.*')}$", output, re.MULTILINE)]
        if missing:
            raise AssertionError(f"{command}: no line {missing[0]!r} in {output}")
        return True

    def probe_again() -> bool:
        try:
            return probe()
        except AssertionError as error:
            raise NotYet(error) from None
    # A function takes a moment until all nodes know it.
    if words[1] in ("call", "doctor"):
        await_that(command, probe_again)
    else:
        probe()
    return len(wanted)


def can_have_networks() -> bool:
    return subprocess.run(["unshare", "--net", "ip", "link", "set", "lo", "up"], check=False, capture_output=True).returncode == 0


def read(root: str) -> str:
    with open(os.path.join(root, "docs", "node", "getting-started.md"), encoding="utf-8") as file:
        return file.read()
