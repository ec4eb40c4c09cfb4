# SPDX-License-Identifier: Apache-2.0
"""The tutorial's installation, in the namespaces of one case: eu dials us by name, and both share a function and a topic.

Each process has a group id of its own, by which the firewall knows who has opened a connection, and a clock of its own.
"""
import contextlib
import json
import os
import pathlib
import re
import shutil
import signal
import struct
import subprocess
import urllib.parse

import pubsub
from hosts import Host
from servers import Server
from world import ROOT, World, await_that, free_port, program, programs_folder

PARTNER = {"us": "eu", "eu": "us"}
SHARES = "--import 'NAMES.*' --export 'NAMES.*' --import-topic 'news.*' --export-topic 'news.*'"
LINK_PORT = 9443
GROUPS = range(40000, 40200)
SETUP_SECONDS = 120


def run(*command):
    subprocess.run(command, check=True)


def find_tool(name):
    path = shutil.which(name, path=f"{ROOT}/build/tools:{os.environ['PATH']}")
    assert path, f"{name} is missing: script/bootstrap --with-all-tests"
    return path


class Network(World):
    """The firewall, names, clocks and disks of one row."""

    def __init__(self):
        super().__init__()
        self.frozen, self.mounts = [], []

    def start(self):
        # The drill's own connections get the mark 0. Else one that reuses the port of a blocked attempt would inherit its mark, and be blocked too.
        marks = ", ".join([f"{os.getgid()} : 0", *(f"{group} : {group}" for group in GROUPS)])
        run("ip", "link", "set", "lo", "up")
        run("nft", "add table ip drill; add chain ip drill out { type filter hook output priority 0; }; "
                   "add chain ip drill in { type filter hook input priority 0; }; "
                   f"add rule ip drill out ct state new ct mark set meta skgid map {{ {marks} }}")
        run("mount", "--bind", self.write("hosts", ""), "/etc/hosts")
        run("mount", "--bind", self.write("nsswitch.conf", "hosts: files\n"), "/etc/nsswitch.conf")

    def close(self):
        for process in self.processes:
            if process.is_running():
                process.kill()
        for folder in self.mounts:
            run("umount", "--lazy", folder)
        super().close()

    def enrol(self, process):
        process.group = GROUPS[len(self.processes)]
        self.set_clock(process, 0)
        process.wrapper = ["setpriv", f"--regid={process.group}", "--clear-groups", "env", f"MPREG_CLOCK_FILE={self.path(process.name + '.clock')}",
                           f"LD_PRELOAD={programs_folder()}/tests/ordinary_events.so"]
        return process

    def ask(self, bridge, *arguments):
        """Run mpregctl on the bridge's host, behind its firewall and with its clock. Returns the exit code and the JSON output."""
        done = subprocess.run([*bridge.wrapper, program("mpregctl"), "-o", "json", *arguments], cwd=bridge.folder,
                              stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=SETUP_SECONDS, check=False)
        return done.returncode, json.loads(done.stdout.splitlines()[-1]) if done.stdout else {}

    def set_clock(self, process, seconds):
        with open(os.open(self.path(process.name + ".clock"), os.O_RDWR | os.O_CREAT), "wb") as file:
            file.write(struct.pack("q", seconds * 10 ** 9))

    def delay_syncs(self, processes, seconds):
        for process in processes:
            with open(self.path(process.name + ".clock"), "r+b") as file:
                file.seek(struct.calcsize("2q"))
                file.write(struct.pack("q", seconds * 10 ** 9))

    def freeze(self, process):
        self.frozen.append(process)
        process.popen.send_signal(signal.SIGSTOP)

    def fill_disk(self, bridge):
        with contextlib.suppress(OSError):
            pathlib.Path(bridge.path("state/ballast")).write_bytes(bytes(64 * 2 ** 20))

    def edit(self, bridge, name, old, new):
        text = bridge.read(name)
        assert old in text, f"{name} has no {old!r}"
        pathlib.Path(bridge.path(name)).write_text(text.replace(old, new, 1), encoding="utf-8")

    def mount_disk(self, bridge, mebibytes):
        self.mounts.append(bridge.path("state"))
        os.mkdir(self.mounts[-1])
        run("mount", "-t", "tmpfs", "-o", f"size={mebibytes}m,mode=700", "tmpfs", self.mounts[-1])


class Installation(Network):
    def __init__(self, bridge_count, has_servers, member_count, function):
        super().__init__()
        self.function, self.shares = function, SHARES.replace("NAMES", function.partition(".")[0])
        self.bridge_count, self.has_servers, self.member_count = bridge_count, has_servers, member_count
        self.members, self.bridges = {side: [] for side in PARTNER}, {side: [] for side in PARTNER}
        self.traffic = None

    def start(self):
        super().start()
        for side in PARTNER:
            for _ in range(self.member_count):
                self.add_member(side)
            self.add_first_bridge(side).start()
        self.peer("us", "eu")
        for side in PARTNER:
            for _ in range(self.bridge_count - 1):
                self.add_sibling(side).start()
        for side, far in PARTNER.items():
            for bridge in self.bridges[side]:
                bridge.await_far(*(other.name for other in self.bridges[far]))
            self.await_import(side)

    def all_bridges(self):
        return [bridge for side in PARTNER for bridge in self.bridges[side]]

    def await_import(self, side):
        """A server caches "not found", so nothing is called before it is listed."""
        name, urls = f"{PARTNER[side]}.{self.function}", {bridge.url for bridge in self.bridges[side]}

        def is_listed():
            items = pubsub.call(self.members[side][-1], "rpc_list", {"function_name": name})["items"]
            return urls <= {item["node_id"] for item in items if item["identity"]["name"] == name}
        await_that(f"{side} lists {name}", is_listed, SETUP_SECONDS)

    # ---- Processes

    def add_member(self, side):
        members = self.members.setdefault(side, [])
        name, seeds = f"{side}-member-{len(members) + 1}", [member.url for member in members]
        member = (Server(self, name, side, [self.function], seeds) if self.has_servers
                  else self.node(name, side, free_port(), seeds, [(self.function, "")]))
        members.append(self.enrol(member).start())
        await_that(f"{name} answers", lambda: pubsub.call(member, "rpc_list", {}), SETUP_SECONDS)
        return member

    def add_host(self, side):
        bridges = self.bridges.setdefault(side, [])
        bridges.append(self.enrol(Host(self, f"{side}-{len(bridges) + 1}")))
        self.mount_disk(bridges[-1], 8)
        self.set_names(*(bridge.address for bridge in self.bridges["us"]))
        return bridges[-1]

    def add_first_bridge(self, side):
        host = self.add_host(side)
        host.ctl(f"init --federation {side} --out . --address {host.address} --seed {self.members[side][0].url} --force")
        return host

    def add_sibling(self, side):
        host = self.add_host(side)
        self.carry_files(side, host, f"--address {host.address} --seed {self.members[side][0].url} --force")
        return host

    def carry_files(self, side, host, options=""):
        self.bridges[side][0].shell(f"mpregctl backup --sibling {host.name} - | ssh {host.name} mpregctl restore - --config bridge.yaml {options}")

    def peer(self, side, far, address=f"us.example:{LINK_PORT}", code=0):
        host, guest = self.bridges[side][0], self.bridges[far][0]
        host.ctl(f"peer invite {far} --address {address} {self.shares} --prefix {far}. --out ../{far}.invitation")
        guest.ctl(f"peer accept ../{far}.invitation {self.shares} --prefix {side}. --out ../{far}.reply")
        host.ctl(f"peer accept ../{far}.reply", code)

    # ---- Faults

    def block(self, source, target, how, port=None):
        """Refuse or silence the connections that `source` opens to `target`, also those that exist."""
        url = urllib.parse.urlsplit(target.url)
        verdict = {"refused": "tcp flags & rst == 0 reject with tcp reset", "silent": "drop"}[how]
        run("nft", f"add rule ip drill in ct mark {source.group} meta l4proto tcp ct original ip daddr {url.hostname} "
                   f"ct original proto-dst {port or url.port} {verdict}")

    def set_names(self, *addresses):
        self.write("hosts", "127.0.0.1 localhost\n" + "".join(f"{address} us.example\n" for address in addresses))

    def deploy(self, member, name=None, version="1.0.0", resources=()):
        """Replace the member's function. A node reloads, and a server restarts."""
        function = {"name": name or self.function, "version": version, "resources": [*resources]}
        path = pathlib.Path(member.config_file)
        text = path.read_text(encoding="utf-8")
        if self.has_servers:
            path.write_text(json.dumps({**json.loads(text), "functions": [function]}), encoding="utf-8")
            self.restart(member)
        else:
            path.write_text(re.sub(r'\{"?name.*, exec:', json.dumps(function)[:-1] + ", exec:", text), encoding="utf-8")
            member.popen.send_signal(signal.SIGHUP)

    def stop(self, process):
        """Beside servers, a bridge waits until their cached routes have expired."""
        process.popen.terminate()
        process.popen.wait(SETUP_SECONDS)

    def restart(self, process):
        self.stop(process)
        process.start()
