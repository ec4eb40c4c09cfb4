# SPDX-License-Identifier: Apache-2.0
"""stored.py - the files that a release wrote, used by today's programs.

stored/COMMIT/ has a folder of `mpregctl init` for each federation. us has three partners of `mpregctl peer`: eu with an applied
policy and usage, af with a disabled link, and ap with an open invitation. sa comes from `init --far`.

Certificates and usage records expire, so the programs run with their wall clock set to an hour after the recording.
"""
import contextlib
import fcntl
import json
import os
import shutil
import struct
import subprocess
import sys
import tempfile
import time
import unittest
from pathlib import Path

from world import (
    PATIENCE_SECONDS,
    WORKER,
    Bridge,
    Member,
    World,
    await_that,
    program,
    programs_folder,
)

STORED = Path(__file__).resolve().parent / "stored"
ADDRESSES = {name: f"127.0.3.{number}" for number, name in enumerate(("us", "eu", "af", "ap", "sa"), 1)}
CALLS = 3
APPLIED = """policy: us-eu
links: [eu]
export:
  rules:
    - {id: block, match: {function: math.square}, action: reject}
    - {id: math, match: {function: "math.*"}, action: accept}
"""


class Site(World):
    """The programs run on the files in the world's folder, as `init` wrote them."""

    def __init__(self):
        super().__init__()
        self.environment = dict(os.environ)
        # The addresses are fixed, so runs on one machine take turns.
        self.lock = os.open(tempfile.gettempdir(), os.O_RDONLY)
        fcntl.flock(self.lock, fcntl.LOCK_EX)

    def close(self):
        for process in self.processes:
            if process.is_running():
                process.kill()
        super().close()
        os.close(self.lock)

    def set_clock(self, seconds):
        Path(self.path("clock")).write_bytes(struct.pack("q", int((seconds - time.time()) * 1e9)))
        library = os.path.join(programs_folder(), "tests", "ordinary_events.so")
        if not os.path.exists(library):
            raise FileNotFoundError(f"{library} sets the clock; build it")
        self.environment.update(LD_PRELOAD=library, MPREG_CLOCK_FILE=self.path("clock"))

    def run(self, *arguments, codes=(0,)):
        done = subprocess.run([program("mpregctl"), "-o", "json", *arguments], cwd=self.folder, env=self.environment, text=True,
                              capture_output=True, stdin=subprocess.DEVNULL, timeout=PATIENCE_SECONDS, check=False)
        if done.returncode not in codes:
            raise AssertionError(f"mpregctl {' '.join(arguments)}: exit {done.returncode}: {done.stdout}{done.stderr}")
        return json.loads(done.stdout)

    def ask(self, name, *arguments):
        return self.run("--admin", f"{ADDRESSES[name]}:9180", "--token-file", f"{name}/token", *arguments)

    def peer(self, name, *arguments):
        return self.run("peer", *arguments, "--config", f"{name}/bridge.yaml")

    def start(self, name):
        """The node and the bridge of a federation."""
        address = ADDRESSES[name]
        worker = [sys.executable, WORKER, self.path("executed")]
        functions = [{"name": function, "exec": worker} for function in ("math.add", "math.square") if name == "us"]
        config = {"node": {"cluster_id": name, "listen": f"ws://{address}:9101"}, "functions": functions,
                  "admin": {"listen": f"{address}:9181"}}
        node = Member(self, f"{name}-node", "mpreg-node", json.dumps(config), (9101, 9181))
        bridge = Bridge(self, f"{name}-1", "mpreg-bridge", "", (9100, 9180))
        bridge.config_file = self.path(f"{name}/bridge.yaml")
        for process in (node, bridge):
            process.url, process.admin_url = (url.replace("127.0.0.1", address) for url in (process.url, process.admin_url))
            self.processes.append(process.start(env=self.environment))
            await_that(f"{process.name} answers", lambda process=process: process.get("/v1/status"))
        return node, bridge


def save(site, folder, facts):
    """git keeps neither modes nor empty folders, so the manifest lists both."""
    source = Path(site.folder)
    paths = [source / facts["invitation"]["file"], *(path for name in ADDRESSES for path in (source / name, *(source / name).rglob("*")))]
    modes = {str(path.relative_to(source)) + "/" * path.is_dir(): f"{path.stat().st_mode & 0o777:o}" for path in sorted(paths)}
    shutil.rmtree(folder, ignore_errors=True)
    for name in modes:
        if not name.endswith("/"):
            (folder / name).parent.mkdir(parents=True, exist_ok=True)
            shutil.copyfile(source / name, folder / name)
    (folder / "manifest.json").write_text(json.dumps({**facts, "modes": modes}, indent=1) + "\n", encoding="utf-8")


def record(commit):
    """Let the programs write stored/COMMIT."""
    with contextlib.closing(Site()) as site:
        for name, address in ADDRESSES.items():
            far = ("--far", "us", "--connect", f"{ADDRESSES['us']}:9443") if name == "sa" else ()
            site.run("init", "--federation", name, "--address", address, *far)
        _, us = site.start("us")
        nodes = {}
        for name in ("eu", "af"):
            nodes[name], _ = site.start(name)
            invitation = site.peer("us", "invite", name, "--export", "math.*")
            site.peer("us", "accept", site.peer(name, "accept", invitation["file"], "--import", "math.*", "--prefix", "us.")["file"])
        nodes["eu"].await_knows("us.math.add", "us.math.square")
        for _ in range(CALLS):
            nodes["eu"].call("us.math.add", 1, 2)
        site.ask("us", "link", "disable", "af")
        site.ask("us", "policy", "apply", site.write("applied.yaml", APPLIED), "--force")
        invitation = site.peer("us", "invite", "ap", "--export", "math.add")
        audit = us.get_json("/v1/audit?limit=1000")["records"]
        for process in site.processes:
            process.stop()
        for name in nodes:
            shutil.rmtree(site.path(f"{name}/state"))
        os.remove(site.path("us/state/state.db-shm"))  # SQLite's index of the log, which it builds again
        save(site, STORED / commit, {"recorded_at": int(time.time()), "audit": audit,
                                     "invitation": {key: invitation[key] for key in ("file", "code")}})


class StoredTest(unittest.TestCase):
    folder = None

    def setUp(self):
        self.manifest = json.loads((self.folder / "manifest.json").read_text(encoding="utf-8"))
        self.site = Site()
        self.addCleanup(self.site.close)
        for name, mode in self.manifest["modes"].items():
            if name.endswith("/"):
                os.mkdir(self.site.path(name))
            else:
                shutil.copyfile(self.folder / name, self.site.path(name))
            os.chmod(self.site.path(name), int(mode, 8))
        self.site.set_clock(self.manifest["recorded_at"] + 3600)
        _, self.us = self.site.start("us")

    def test_a_partner_links_and_calls_under_the_applied_policy(self):
        node, _ = self.site.start("eu")
        node.await_knows("us.math.add")
        self.assertEqual(node.call("us.math.add", 1, 2), 3)
        await_that("math.square is denied", lambda: self.us.link("eu")["functions"]["denied"] == 1)
        self.assertFalse(node.knows("us.math.square"))
        self.site.ask("us", "policy", "rollback")
        node.await_knows("us.math.square")

    def test_a_disabled_link_stays_disabled_until_it_is_enabled(self):
        self.assertEqual(self.us.link("af")["state"], "disabled")
        self.site.ask("us", "link", "enable", "af")
        self.site.start("af")[0].await_knows("us.math.add", "us.math.square")

    def test_audit_and_usage_are_whole(self):
        now = {record["number"]: record for record in self.us.get_json("/v1/audit?limit=1000")["records"]}
        self.assertLessEqual({"link.disable", "policy.apply"}, {record["action"] for record in self.manifest["audit"]})
        for record in self.manifest["audit"]:
            self.assertEqual({key: now[record["number"]][key] for key in record}, record)
        self.site.ask("us", "audit", "verify")
        usage = self.site.ask("us", "usage", "--since", "7d")["functions"]
        self.assertEqual([(row["function"], row["calls"]) for row in usage], [("math.add", CALLS)])

    def test_an_open_invitation_is_accepted(self):
        invitation = self.manifest["invitation"]
        self.assertIn(("ap", "invited"), [(one["name"], one["state"]) for one in self.site.peer("us", "list")["peers"]])
        node, _ = self.site.start("ap")
        reply = self.site.peer("ap", "accept", invitation["file"], "--code", invitation["code"], "--import", "**")
        self.assertEqual(self.site.peer("us", "accept", reply["file"], "--code", reply["code"])["state"], "up")
        node.await_knows("math.add")
        self.assertEqual(node.call("math.add", 1, 2), 3)

    def test_the_folder_of_init_with_a_far_federation_starts(self):
        _, bridge = self.site.start("sa")
        self.assertEqual(bridge.link("us")["federation"], "us")


def check():
    """The name of each test of each release, and what it found broken."""
    verdicts = {}
    for folder in sorted(STORED.iterdir()):
        for test in unittest.defaultTestLoader.loadTestsFromTestCase(StoredTest):
            test.folder = folder
            result = test.run(unittest.TestResult())
            verdicts[f"{folder.name}/{test.id().split('.')[-1]}"] = [text for _, text in result.failures + result.errors]
    return verdicts
