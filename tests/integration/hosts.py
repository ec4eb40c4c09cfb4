# SPDX-License-Identifier: Apache-2.0
"""hosts.py - folders and loopback addresses as hosts, whose files are written by mpregctl alone."""
import json
import os
import random
import re
import shlex
import shutil
import socket
import subprocess
import unittest

import task_pages
from world import (
    PATIENCE_SECONDS,
    ROOT,
    Bridge,
    World,
    await_that,
    free_port,
    program,
    programs_folder,
)


def free_address():
    """One on which the ports of `init` are free."""
    while True:
        address = f"127.{random.randrange(1, 255)}.{random.randrange(255)}.{random.randrange(1, 255)}"
        try:
            for port in (9100, 9180, 9443):
                with socket.socket() as probe:
                    probe.bind((address, port))
            return address
        except OSError:
            pass


def absent_node():
    """A seed for a bridge that needs no cluster."""
    return f"ws://127.0.0.1:{free_port()}"


def printed_commands(page, heading):
    """(host, command) of each prompt in a section of the manual."""
    section = task_pages.read(page).split(f"## {heading}\n")[1].split("\n#")[0]
    return re.findall(r"(?m)^ {4}([\w-]+)# (.*)$", section)


class Host(Bridge):
    def __init__(self, world, name):
        super().__init__(world, name, "mpreg-bridge", "", (0, 0))
        self.folder, self.address, self.environment = world.path(name), free_address(), {}
        self.url, self.admin_url = f"ws://{self.address}:9100", f"http://{self.address}:9180"
        self.config_file = self.path("bridge.yaml")
        os.mkdir(self.folder)
        world.processes.append(self)

    def path(self, name):
        return os.path.join(self.folder, name)

    def read(self, name):
        with open(self.path(name), encoding="utf-8") as file:
            return file.read()

    def append(self, name, text):
        with open(self.path(name), "a", encoding="utf-8") as file:
            file.write(text)

    def files(self):
        """The contents, mode and owner of each file, but for SQLite's index of its journal, and the state that a running bridge keeps writing."""
        found, changing = {}, ("-shm", "state.db", "state.db-wal") if self.is_running() else "-shm"
        for folder, _, names in os.walk(self.folder):
            for path in (os.path.join(folder, name) for name in names if not name.endswith(changing)):
                with open(path, "rb") as file:
                    status = os.fstat(file.fileno())
                    found[os.path.relpath(path, self.folder)] = file.read(), status.st_mode, status.st_uid, status.st_gid
        return found

    def ctl(self, command, code=0):
        """What mpregctl prints on both outputs."""
        done = subprocess.run([program("mpregctl", self.programs), *shlex.split(command)], cwd=self.folder, stdin=subprocess.DEVNULL,
                              env={**os.environ, **self.environment}, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
                              timeout=PATIENCE_SECONDS, check=False)
        assert done.returncode == code, f"{self.name}# mpregctl {command}: exit {done.returncode}: {done.stdout}"
        return done.stdout

    def shell(self, command, code=0):
        """A line of the manual. `ssh HOST` enters that host's folder, also for `mpregctl sync`."""
        script = f'set -o pipefail; ssh() (cd "../$1" && shift && "$@"); {command}'
        environment = {**os.environ, **self.environment, "PATH": f"{programs_folder()}:{os.environ['PATH']}",
                       "MPREG_SSH": """sh -c 'cd "../$0" && eval "$1"'"""}
        done = subprocess.run(["bash", "-c", script], cwd=self.folder, env=environment, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT, text=True, timeout=PATIENCE_SECONDS, check=False)
        assert done.returncode == code, f"{self.name}# {command}: exit {done.returncode}: {done.stdout}"
        return done.stdout

    def json(self, command, code=0):
        return json.loads(self.ctl(f"{command} -o json", code).splitlines()[-1])

    def start(self):
        super().start(env={**os.environ, **self.environment})
        await_that(f"{self.name} has started", self.has_started)
        return self

    def has_started(self):
        with open(self.log_file, encoding="utf-8") as log:
            log.seek(self.started_at)
            text = log.read()
        assert self.is_running(), text
        return "bridge.ready" in text and os.path.exists(self.path("state/state.db"))

    def links_up(self):
        return sorted(link["far_bridge"] for link in self.get_json("/v1/links")["links"] if link["state"] == "up")

    def await_far(self, *bridges):
        await_that(f"{self.name} is linked to {bridges}", lambda: self.links_up() == sorted(bridges))


class HostsCase(unittest.TestCase):
    def setUp(self):
        self.world = World()
        self.addCleanup(self.world.close)

    def first_bridge(self, federation, options="", seed=None, programs=None):
        """With a node that serves math.add and text.upper, unless `seed` names a member of its cluster."""
        host = Host(self.world, f"{federation}-1")
        host.programs = programs
        if seed is None:
            host.node = self.world.node(f"{federation}-node", federation, free_port(), [], [("math.add", ""), ("text.upper", "")]).start()
        host.ctl(f"init --federation {federation} --out . --address {host.address} --seed {seed or host.node.url} {options}")
        return host

    def new_host(self, name):
        """With the example configuration of the packages, so that no command falls back to /etc/mpreg."""
        host = Host(self.world, name)
        shutil.copy(os.path.join(ROOT, "deploy", "examples", "bridge.yaml"), host.folder)
        return host

    def second_bridge(self, first, code=0):
        """Set up by the manual's command; not started."""
        second = self.new_host(f"{first.name[:2]}-2")
        second.environment = first.environment
        command = printed_commands("tasks/second-bridge.md", "Set it up")[0][1]
        second.said = first.shell(command.replace("us-2", second.name).replace("10.0.0.2", second.address), code)
        return second

    def carry(self, first, options="", code=0):
        """By the two commands that `mpregctl sync` joins. `options` are those of restore."""
        second = f"{first.name[:2]}-2"
        return first.shell(f"mpregctl backup --sibling {second} - | ssh {second} mpregctl restore - {options}", code)

    def pair(self, host, guest, of_host="", of_guest=""):
        own, far = host.name[:2], guest.name[:2]
        host.ctl(f"peer invite {far} {of_host} --out ../invitation")
        guest.ctl(f"peer accept ../invitation {of_guest} --out ../{far}-to-{own}.reply")
        host.ctl(f"peer accept ../{far}-to-{own}.reply")
