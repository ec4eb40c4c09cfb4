# SPDX-License-Identifier: Apache-2.0
"""state_world.py - two federations for the tests of state_dir and the records. The bridge of us stores and dials."""
import contextlib
import glob
import json
import os
import shutil
import sqlite3
import urllib.error
import urllib.request

from case import SharedTest
from world import PATIENCE_SECONDS, Federations, await_that, free_port, programs_folder

POLICY = """policy: us-eu
links: [eu]
include: [never.yaml]
export:
  rules:
    - {id: public, match: {function: "{name**}", tags: {any: public}}, set: {function: "us.{name}"}, action: accept}
import:
  rules:
    - {id: all, match: {function: "{name**}"}, set: {function: "eu.{name}"}, action: accept}
"""
NEVER = "export: {rules: [{id: internal, match: {tags: {any: internal}}, action: reject}]}\n"
BLOCK_RULE = "    - {id: block, match: {function: math.add}, action: reject}"
BLOCK = POLICY.replace("    - {id: public", BLOCK_RULE + "\n    - {id: public")


class StateWorld(Federations):
    def _describe(self):
        self.make_authority()
        port = free_port()
        for name in ("ada", "viewer"):
            os.chmod(self.write(f"{name}.token", f"secret-of-{name}-0123456789\n"), 0o600)
        self.write("eu.yaml", "{policy: eu, links: us, export: {rules: [{id: all, action: accept}]},"
                              " import: {rules: [{id: all, action: accept}]}}\n")
        common = "restart_grace: 0s\ndamping: {links: false}\n"
        self.eu_node, self.eu = self.federation(
            "eu", [("text.upper", "public"), ("text.reverse", "public")], ["{name: us, federation: us, accept: true}"],
            ["eu.yaml"], port, common)
        self.us_node, self.us = self.federation(
            "us", [(name, "public") for name in ("math.add", "math.square", "fail.now", "gate.pass")] + [("vault.open", "internal")],
            [f'{{name: eu, federation: eu, connect: ["127.0.0.1:{port}"]}}',
             f'{{name: ap, federation: ap, connect: ["127.0.0.1:{free_port()}"]}}'], ["us.yaml"],
            more=common + "state_dir: disk/state\nalerts: {rules: [{name: gone, when: link_down, links: [ap], for: 0s}]}\n")
        with open(self.us.config_file, encoding="utf-8") as file:
            self.config = file.read().replace("admin: {", "admin: {tokens: [{name: ada, role: change, token_file: ada.token}, "
                                              "{name: viewer, role: read, token_file: viewer.token}], ")


class StateTest(SharedTest):
    """Each test begins with the bridge of us stopped, its files as above and its disk empty."""

    @classmethod
    def make_world(cls):
        world = StateWorld(starts=False)
        for process in (world.eu_node, world.eu, world.us_node):
            process.start()
        return world

    def setUp(self):
        world = self.world
        self.bridge = world.us
        self.database = world.path("disk/state/state.db")
        if self.bridge.is_running():
            self.bridge.kill()
        self.mend_disk()
        shutil.rmtree(world.path("disk"), ignore_errors=True)
        os.makedirs(world.path("disk/state"))
        world.write("us.yaml", POLICY)
        world.write("never.yaml", NEVER)
        self.configure()

    def configure(self, more=""):
        self.world.write("us-1.yaml", self.world.config + more)

    def start(self, faulty=False, **variables):
        if faulty:
            variables = {"LD_PRELOAD": os.path.join(programs_folder(), "tests", "faulty_disk.so"),
                         "MPREG_FAULTY_DISK": os.path.realpath(self.world.path("disk"))}
        self.bridge.start(env={**os.environ, **variables}).await_fact("bridge.ready")

    def crash(self, **options):
        self.bridge.kill()
        self.start(**options)

    def break_disk(self, fault):
        self.world.write(f"disk.{fault}", "")

    def mend_disk(self):
        for marker in glob.glob(self.world.path("disk.*")):
            os.remove(marker)

    def await_whole(self):
        self.await_exports("math.add", "math.square")
        self.bridge.await_link("eu")
        self.world.eu.await_link("us")
        self.bridge.await_connected([self.world.us_node])
        await_that("eu has the exports", lambda: self.world.eu.link("us")["functions"]["imported"] == 4)
        await_that("us has the imports", lambda: self.bridge.link("eu")["functions"]["imported"] == 2)
        self.world.eu_node.await_knows("us.math.add", "us.math.square", "us.fail.now", "us.gate.pass")
        self.world.us_node.await_knows("eu.text.upper")

    def exports(self):
        return {item["source_name"] for item in self.bridge.get_json("/v1/functions?link=eu&side=exported")["functions"]}

    def await_exports(self, *names):
        await_that(f"the math exports are {names}", lambda: self.exports() - {"fail.now", "gate.pass"} == set(names))

    def ctl(self, *arguments, code=0, token="ada"):
        done = self.world.ctl("--admin", self.bridge.admin_url, "--token-file", self.world.path(f"{token}.token"), *arguments)
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        return done.stdout + done.stderr

    def ask(self, *arguments, **options):
        return json.loads(self.ctl("-o", "json", *arguments, **options))

    def apply(self, text, *arguments, **options):
        return self.ctl("policy", "apply", self.world.write("sent.yaml", text), *arguments, **options)

    def post(self, path, body=None, token="ada"):
        request = urllib.request.Request(self.bridge.admin_url + path, json.dumps(body or {}).encode(),
                                         {"Authorization": f"Bearer secret-of-{token}-0123456789"})
        try:
            with urllib.request.urlopen(request, timeout=PATIENCE_SECONDS) as answer:
                return json.load(answer)
        except urllib.error.HTTPError as error:
            return json.load(error)

    def state(self):
        return self.bridge.get_json("/v1/status")["state"]

    def firing(self):
        return {alert["rule"]: alert for alert in self.bridge.get_json("/v1/alerts")["alerts"] if alert["state"] == "firing"}

    def audit(self):
        return self.bridge.get_json("/v1/audit?limit=1000")["records"]

    def sql(self, *statements):
        """The rows of the last one."""
        with contextlib.closing(sqlite3.connect(self.database, timeout=PATIENCE_SECONDS)) as database, database:
            return [database.execute(statement).fetchall() for statement in statements][-1]

    def cell_edits(self, table, values=("NULL", "''", "'x'", "-1", "0.5", "CAST({0} AS BLOB)", "{0} || '0'")):
        """Statements that each change one cell of a table with rowids."""
        return [f"UPDATE {table} SET {column} = {value.format(column)} WHERE rowid = {row}"
                for [column] in self.sql(f"SELECT name FROM pragma_table_info('{table}')") for value in values
                for [row] in self.sql(f"SELECT rowid FROM {table} WHERE ({value.format(column)}) IS NOT {column}")]
