# SPDX-License-Identifier: Apache-2.0
"""stored.py - the files that a release wrote, used by today's programs.

stored/COMMIT/ has a folder of `mpregctl init` for each federation. us has three partners of `mpregctl peer`: eu with an applied
policy and usage, af with a disabled link, and ap with an open invitation. sa comes from `init --far`.

From 0.4.0 on, us also exports topics and services to eu. The folder then has a backup of us, the bundle for its sibling us-2, an update
for eu that announces that sibling, and the chart's values for a federation oc.

From 0.5.0 on, us has blocked the partner me, and has removed the partner nz with a block. us-fallback has the last good files of us.

From 0.6.0 on, the state of us also has what stored_traffic.py describes, and from 0.8.0 on what stored_stability.py does.

Certificates and usage records expire, so the programs run with their wall clock set to an hour after the recording.
"""
import contextlib
import fcntl
import hashlib
import json
import os
import re
import shutil
import struct
import subprocess
import sys
import time
import unittest
from pathlib import Path

import pubsub
import stored_stability
import stored_traffic
import yaml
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
SIBLING_ADDRESS = "127.0.3.6"
BLOCKED = {"me": "127.0.3.8", "nz": "127.0.3.9"}
ADDRESSES |= BLOCKED
FALLBACK = "us-fallback"
CALLS = 3
APPLIED = """policy: us-eu
links: [eu]
export:
  rules:
    - {id: block, match: {function: math.square}, action: reject}
    - {id: math, match: {function: "math.*"}, action: accept}
"""
SECTIONS = """topics: {export: {rules: [{id: news, match: {topic: "news.*"}, action: accept}, KEEP]}}
services: {export: {rules: [{id: db, match: {service: db.shop}, action: accept}]}}
""".replace("KEEP", stored_traffic.KEEP_RULE)


class Site(World):
    """The programs run on the files in the world's folder, as `init` wrote them."""

    def __init__(self):
        super().__init__()
        self.environment = dict(os.environ)
        self.falls_back = False  # the bridge of us starts with MPREG_FALLBACK_DIR
        # The addresses are fixed, so runs in one network namespace take turns.
        self.lock = os.open("/proc/self/ns/net", os.O_RDONLY)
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
        return self.start_node(name, ("math.add", "math.square") if name == "us" else ()), self.start_bridge(f"{name}-1", name, ADDRESSES[name])

    def start_node(self, name, functions):
        address = ADDRESSES[name]
        worker = [sys.executable, WORKER, self.path("executed")]
        config = {"node": {"cluster_id": name, "listen": f"ws://{address}:9101"}, "admin": {"listen": f"{address}:9181"},
                  "functions": [{"name": function, "exec": worker} for function in functions]}
        return self.start_process(Member(self, f"{name}-node", "mpreg-node", json.dumps(config), (9101, 9181)), address)

    def start_bridge(self, name, folder, address):
        bridge = Bridge(self, name, "mpreg-bridge", "", (9100, 9180))
        if self.falls_back and folder == "us":
            # The last good files have the configuration under the path that the command line gave.
            bridge.config_file = "us/bridge.yaml"
            return self.start_process(bridge, address, MPREG_FALLBACK_DIR=FALLBACK)
        bridge.config_file = self.path(f"{folder}/bridge.yaml")
        return self.start_process(bridge, address)

    def start_process(self, process, address, **variables):
        process.url, process.admin_url = (url.replace("127.0.0.1", address) for url in (process.url, process.admin_url))
        self.processes.append(process.start(cwd=self.folder, env={**self.environment, **variables}))
        await_that(f"{process.name} answers", lambda: process.get("/v1/status"))
        return process


def save(site, folder, facts):
    """git keeps neither modes nor empty folders, so the manifest lists both."""
    source = Path(site.folder)
    files = [facts["invitation"]["file"], *facts.get("files", {}).values()]
    paths = [*(source / name for name in files), *(path for name in (*ADDRESSES, FALLBACK) if (source / name).exists()
                                                   for path in (source / name, *(source / name).rglob("*")))]
    modes = {str(path.relative_to(source)) + "/" * path.is_dir(): f"{path.stat().st_mode & 0o777:o}" for path in sorted(paths)}
    shutil.rmtree(folder, ignore_errors=True)
    for name in modes:
        if not name.endswith("/"):
            (folder / name).parent.mkdir(parents=True, exist_ok=True)
            shutil.copyfile(source / name, folder / name)
    (folder / "manifest.json").write_text(json.dumps({**facts, "modes": modes}, indent=1) + "\n", encoding="utf-8")


def await_publication_and_service(publisher, receiver):
    pubsub.register_service(publisher, "db", "shop")
    await_that("the service record crosses", lambda: pubsub.list_services(receiver, name="db"))
    with pubsub.Subscriber(receiver, "news.#") as subscriber:
        await_that("a publication crosses", lambda: pubsub.publish(publisher, "news.new", 1) and subscriber.payloads())


def write_values(site, source):
    """The output of the release's values-from, for a federation with one partner."""
    site.run("init", "--federation", "oc", "--identity", "bridges.oc.example")
    site.run("init", "--federation", "an", "--address", "127.0.3.7")
    invitation = site.peer("an", "invite", "oc", "--files-only", "--export", "math.*")
    site.peer("oc", "accept", invitation["file"], "--files-only", "--import", "math.*")
    environment = {**os.environ, "PATH": programs_folder() + os.pathsep + os.environ["PATH"]}
    values = subprocess.run([os.path.abspath(os.path.join(source, "deploy/helm/values-from")), "oc"], cwd=site.folder, env=environment,
                            text=True, capture_output=True, timeout=PATIENCE_SECONDS, check=True).stdout
    site.write("oc-values.yaml", values)


def write_portable_files(site, source):
    """The files that operators carry to other hosts, apart from the bundle. Returns the manifest's entries for all."""
    addresses = [word for host in (ADDRESSES["us"], SIBLING_ADDRESS) for word in ("--address", f"{host}:9443")]
    update = site.peer("us", "update", "eu", *addresses)
    site.run("backup", "us.backup", "--config", "us/bridge.yaml")
    write_values(site, source)
    return {"files": {"backup": "us.backup", "bundle": "us-2.bundle", "update": update["file"], "values": "oc-values.yaml"},
            "update_code": update["code"]}


def add_partner(site, name, *options):
    invitation = site.peer("us", "invite", name, "--export", "math.*")
    site.peer("us", "accept", site.peer(name, "accept", invitation["file"], "--import", "math.*", *options)["file"])


def block_partners(site, us):
    """Returns the entry of the manifest."""
    for name in BLOCKED:
        site.start(name)
        add_partner(site, name)
    site.ask("us", "link", "disable", "me", "--all")
    site.peer("us", "remove", "nz", "--all")
    return {"blocked_partners": us.get_json("/v1/status")["blocked_partners"]}


def record(commit, source):
    """Let the programs write stored/COMMIT. source: the release's source tree."""
    with contextlib.closing(Site()) as site:
        for name, address in ADDRESSES.items():
            far = ("--far", "us", "--connect", f"{ADDRESSES['us']}:9443") if name == "sa" else ()
            site.run("init", "--federation", name, "--address", address, *far)
        site.falls_back = True
        us_node, us = site.start("us")
        nodes, bridges = {}, {}
        for name in ("eu", "af"):
            nodes[name], bridges[name] = site.start(name)
            add_partner(site, name, "--prefix", "us.")
        blocks = block_partners(site, us)
        with open(site.path("eu/peers/us.d/policy.yaml"), "a", encoding="utf-8") as policy:
            policy.write(SECTIONS.replace("export", "import"))
        site.ask("eu", "policy", "reload")
        nodes["eu"].await_knows("us.math.add", "us.math.square")
        for _ in range(CALLS):
            nodes["eu"].call("us.math.add", 1, 2)
        site.ask("us", "link", "disable", "af")
        site.run("backup", "us-2.bundle", "--sibling", "us-2", "--config", "us/bridge.yaml")  # refused once a policy is applied
        site.ask("us", "policy", "apply", site.write("applied.yaml", APPLIED + SECTIONS), "--force")
        await_publication_and_service(us_node, nodes["eu"])
        await_that("usage has the publications", lambda: site.ask("us", "usage")["topics"])
        stability = stored_stability.record(us)
        traffic = stored_traffic.record(site, (us_node, us), (nodes["eu"], bridges["eu"]))
        invitation = site.peer("us", "invite", "ap", "--export", "math.add")
        audit = us.get_json("/v1/audit?limit=1000")["records"]
        portable = write_portable_files(site, source)
        us.stop()  # first, so that it still knows its members
        for process in site.processes:
            if process.is_running():
                process.stop()
        for name in (*nodes, *BLOCKED):
            shutil.rmtree(site.path(f"{name}/state"))
        os.remove(site.path("us/state/state.db-shm"))  # SQLite's index of the log, which it builds again
        save(site, STORED / commit, {"recorded_at": int(time.time()), "audit": audit, **portable, **blocks, **traffic, **stability,
                                     "invitation": {key: invitation[key] for key in ("file", "code")}})


class StoredCase(unittest.TestCase):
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
        self.start_us()

    def start_us(self):
        self.us_node, self.us = self.site.start("us")


class StoredTest(StoredCase):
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
        self.assertEqual([(row["function"], row["calls"]) for row in usage], [("math.add", CALLS + self.manifest.get("traffic", {}).get("calls", 0))])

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


class RestoredCase(StoredCase):
    """Runs on the folder that today's `restore` makes of the release's backup."""

    def start_us(self):
        shutil.rmtree(self.site.path("us"))
        self.site.run("restore", self.manifest["files"]["backup"], "--config", "us/bridge.yaml")
        super().start_us()


class RestoredTest(RestoredCase, StoredTest):
    pass


class PortableFilesTest(StoredCase):
    def test_topics_and_services_cross_and_their_usage_is_kept(self):
        self.assertEqual(sorted(row["rule"] for row in self.site.ask("us", "usage", "--since", "7d")["topics"]),
                         ["bills", "news"] if "traffic" in self.manifest else ["news"])
        await_publication_and_service(self.us_node, self.site.start("eu")[0])

    def test_the_update_and_the_bundle_add_a_sibling(self):
        files = self.manifest["files"]
        _, eu = self.site.start("eu")
        self.site.peer("eu", "accept", files["update"], "--code", self.manifest["update_code"])
        self.assertIn(f"{SIBLING_ADDRESS}:9443", Path(self.site.path("eu/peers/us.yaml")).read_text(encoding="utf-8"))
        self.site.run("restore", files["bundle"], "--address", SIBLING_ADDRESS, "--config", "us-2/bridge.yaml")
        sibling = self.site.start_bridge("us-2", "us-2", SIBLING_ADDRESS)
        self.assertEqual(sibling.link("af")["state"], "disabled")
        await_that("eu has links to both bridges", lambda: sum(link["state"] == "up" for link in eu.get_json("/v1/links")["links"]) == 2)

    def test_the_files_in_the_chart_values_load(self):
        self.site.run("init", "--federation", "oc", "--identity", "bridges.oc.example")  # the secrets, which values leave out
        values = yaml.safe_load(Path(self.site.path(self.manifest["files"]["values"])).read_text(encoding="utf-8"))
        for name, text in values["files"].items():
            Path(self.site.path(f"oc/{name}")).parent.mkdir(parents=True, exist_ok=True)
            self.site.write(f"oc/{name}", text)
        self.assertEqual([peer["name"] for peer in self.site.peer("oc", "list", "--files-only")["peers"]], ["an"])


class BlocksTest(StoredCase):
    def assert_blocked(self, bridge):
        def blocks(partners):
            return {(partner["federation"], partner["bridge"], partner["author"]) for partner in partners}
        self.assertEqual({partner["federation"] for partner in self.manifest["blocked_partners"]}, set(BLOCKED))
        self.assertEqual(blocks(bridge.get_json("/v1/status")["blocked_partners"]), blocks(self.manifest["blocked_partners"]))
        self.assertEqual((bridge.link("me")["state"], bridge.link("me")["blocked_by"]), ("disabled", "federation"))

    def test_a_block_holds_until_the_federation_ends_it(self):
        self.assert_blocked(self.us)
        node, _ = self.site.start("me")
        self.site.ask("us", "link", "enable", "me", "--all")
        node.await_knows("math.add")

    def test_a_new_sibling_has_the_blocks(self):
        self.site.run("restore", self.manifest["files"]["bundle"], "--address", SIBLING_ADDRESS, "--config", "us-2/bridge.yaml")
        self.us.kill()
        self.assert_blocked(self.site.start_bridge("us-2", "us-2", SIBLING_ADDRESS))


class RestoredBlocksTest(RestoredCase, BlocksTest):
    pass


class LastGoodFilesTest(StoredCase):
    def start_us(self):
        # The copy has the absolute paths of the recording, and ends with its SHA-256 in hex.
        copy = Path(self.site.path(f"{FALLBACK}/last-good-files"))
        body = re.sub(rb"(?<=\0)/[^\0]*(?=/us/peers/)", os.path.realpath(self.site.folder).encode(), copy.read_bytes()[:-64])
        copy.write_bytes(body + hashlib.sha256(body).hexdigest().encode())
        self.site.falls_back = True
        for name in ("us/bridge.yaml", "us/peers/eu.yaml"):
            self.site.write(name, "{")
        super().start_us()

    def test_a_start_with_a_broken_configuration_uses_them(self):
        await_that("the bridge logs the fallback", lambda: "config.fallback" in self.us.text())
        node, _ = self.site.start("eu")
        node.await_knows("us.math.add")
        self.assertEqual(node.call("us.math.add", 1, 2), 3)


class TrafficTest(stored_traffic.Tests, StoredCase):
    pass


class StabilityTest(stored_stability.Tests, StoredCase):
    pass


class RestoredStabilityTest(stored_stability.Tests, RestoredCase):
    pass


class UseTest(stored_stability.UseTests, StoredCase):
    pass


class MembersTest(StoredCase):
    def start_us(self):
        self.member = stored_traffic.start_member(self.site, [])
        self.us = self.site.start_bridge("us-1", "us", ADDRESSES["us"])

    def test_a_stored_member_is_found_while_the_seed_is_down(self):
        self.us.await_connected([self.member])


def list_tests():
    """The arguments of run_test() for each test of each release."""
    for folder in sorted(STORED.iterdir()):
        manifest = json.loads((folder / "manifest.json").read_text(encoding="utf-8"))
        cases = [StoredTest]
        if "files" in manifest:
            cases += [RestoredTest, PortableFilesTest]
        if "blocked_partners" in manifest:
            cases += [BlocksTest, RestoredBlocksTest, LastGoodFilesTest]
        if "traffic" in manifest:
            cases += [TrafficTest, MembersTest]
        if "stability" in manifest:
            cases += [StabilityTest, RestoredStabilityTest, UseTest]
        yield from ((folder, case, name) for case in cases for name in unittest.defaultTestLoader.getTestCaseNames(case))


def run_test(folder, case, name):
    """The test's full name, and what it found broken."""
    test = case(name)
    test.folder = folder
    result = test.run(unittest.TestResult())
    return f"{folder.relative_to(STORED)}/{case.__name__}.{name}", [text for _, text in result.failures + result.errors]
