# SPDX-License-Identifier: Apache-2.0
"""The manual's tables of keys, verbs, metrics and alerts, compared with the programs; and who types its commands."""
import json
import re
import tempfile
import unittest
from pathlib import Path

import task_pages
import yaml
from case import SharedTest
from test_manual import all_commands, run
from world import ROOT, program

DOCS = Path(ROOT, "docs")
NAME = re.compile(r"`([^`]+)`")
# With one item of each list, so that --check prints the defaults of its keys.
BRIDGE = {"bridge": {"name": "us-1", "federation": "us"},
          "cluster": {"cluster_id": "us", "listen": "ws://127.0.0.1:9100"},
          "tls": {"cert_file": "us/us-1.pem", "key_file": "us/us-1.key", "ca_file": "us/authority/ca.pem"},
          "links": [{"name": "eu", "federation": "eu", "connect": "127.0.0.1:9443", "probes": [{"function": "f"}]}],
          "access_log": {"file": "access.log"},
          "alerts": {"webhook": {"url": "http://127.0.0.1:9093/"}, "rules": [{"name": "r", "when": "failures", "limit": "5%"}]}}
NODE = {"node": {"cluster_id": "us", "listen": "ws://127.0.0.1:9101"}, "functions": [{"name": "f", "exec": "true"}]}
SAME_AS_A_BRIDGE = ("admin", "monitoring", "log", "memory_max", "leave_time", "watch_files")


def rows(text, head):
    """The cells of the tables whose first column has that head."""
    for table in re.findall(rf"(?m)^\| {head} \|.*\n\|[-|]+\n((?:\|.*\n)+)", text):
        for line in table.splitlines():
            yield [cell.strip() for cell in line.split("|")[1:-1]]


def documented_keys(text, prefix=""):
    """Each key with its default, or with None where the page has words. `.b` after `x.a` is x.b."""
    found = {}
    for names, defaults, _ in rows(text, "key"):
        keys, values = NAME.findall(names.replace("[]", "")), NAME.findall(defaults)
        for index, name in enumerate(keys):
            key = prefix + (keys[0].rpartition(".")[0] if name.startswith(".") else "") + name
            for kind in ("links", "functions"):
                found[key.replace("*", kind)] = values[index] if values else None
    return found


def flattened(value, path=""):
    if isinstance(value, list) and value and isinstance(value[0], dict):
        value = value[0]
    if not isinstance(value, dict):
        return {path[1:]: value}
    return {key: leaf for name, item in value.items() for key, leaf in flattened(item, f"{path}.{name}").items()}


class KeysTest(unittest.TestCase):
    maxDiff = None

    def setUp(self):
        folder = tempfile.TemporaryDirectory(prefix="mpreg-test.")
        self.addCleanup(folder.cleanup)
        self.folder = Path(folder.name)
        self.page = (DOCS / "reference/configuration.md").read_text(encoding="utf-8")

    def check(self, name, config):
        (self.folder / "config.yaml").write_text(json.dumps(config), encoding="utf-8")
        return run(program(name), "--check", "--config", str(self.folder / "config.yaml"))

    def keys_of(self, name, path=()):
        """The program answers an unknown key with those that it has. An empty part of the path is a list's item."""
        config = {"no_such_key": 1}
        for key in reversed(path):
            config = {key: config} if key else [config]
        said = self.check(name, config).stderr
        if "must be a list, not a mapping" in said and path[-1]:
            return self.keys_of(name, (*path, ""))
        allowed = re.search(r"unknown key 'no_such_key'.*\(allowed: (.*)\)", said)
        if not allowed or "spec" in path:  # docs/node/exec-workers.md explains a spec
            return {".".join(filter(None, path))}
        return {key for item in allowed[1].split(", ") for key in self.keys_of(name, (*path, item))}

    def compare(self, name, config, documented):
        self.assertEqual(self.keys_of(name), set(documented))
        done = self.check(name, config)
        self.assertEqual(done.returncode, 0, done.stderr)
        effective = flattened(yaml.load(done.stdout, yaml.BaseLoader))
        defaults = {key: value for key, value in documented.items() if value is not None and key in effective}
        self.assertEqual({key: effective[key] for key in defaults}, defaults)
        self.assertGreater(len(defaults), 20)

    def test_the_keys_and_defaults_of_a_bridge(self):
        self.assertEqual(run(program("mpregctl"), "init", "--federation", "us", "--out", str(self.folder / "us")).returncode, 0)
        self.compare("mpreg-bridge", BRIDGE, documented_keys(self.page))

    def test_the_keys_and_defaults_of_a_node(self):
        shared = {key.replace("cluster.", "node.", 1): value for key, value in documented_keys(self.page).items()
                  if key.partition(".")[0] in ("cluster", *SAME_AS_A_BRIDGE)}
        own, _, discovery = (DOCS / "node/configuration.md").read_text(encoding="utf-8").partition("## Discovery")
        self.assertLessEqual(set(SAME_AS_A_BRIDGE), set(NAME.findall(own)))
        self.compare("mpreg-node", NODE, shared | documented_keys(own) | documented_keys(discovery, "discovery."))

    def test_the_core_has_fifteen_keys(self):
        self.assertEqual(len(documented_keys(task_pages.sections("reference/configuration.md")["Core keys"])), 15)


class VerbsTest(unittest.TestCase):
    def listed(self):
        return {purpose: NAME.findall(cell) for purpose, cell in rows(task_pages.sections("reference/mpregctl.md")["Commands"], "purpose")}

    def test_the_page_lists_each_command(self):
        commands = {" ".join(command[1:]) for command in all_commands() if command[0] == "mpregctl"}
        groups = {command.rpartition(" ")[0] for command in commands}
        self.assertEqual({name for names in self.listed().values() for name in names}, commands - groups)

    def test_help_and_page_group_the_verbs_alike(self):
        groups = re.findall(r"(?m)^(\w.*):\n((?:  [a-z].*\n)+)", run(program("mpregctl"), "--help").stdout)
        self.assertEqual({heading.lower(): set(re.findall(r"(?m)^  (\S+)", lines)) for heading, lines in groups},
                         {purpose: {name.split()[0] for name in names} for purpose, names in self.listed().items()})

    def test_each_option_on_the_page_exists(self):
        known = "".join(run(program(command[0]), *command[1:], "--help").stdout for command in all_commands())
        named = set(re.findall(r"(?<![\w-])--[a-z][a-z-]+", (DOCS / "reference/mpregctl.md").read_text(encoding="utf-8")))
        self.assertEqual(named - set(re.findall(r"--[a-z][a-z-]+", known)), set())


class MetricsAndAlertsTest(SharedTest):
    maxDiff = None

    def test_the_page_has_each_metric_with_its_type(self):
        page = (DOCS / "reference/metrics.md").read_text(encoding="utf-8")
        documented = {(name, row[1]) for row in rows(page, "metric") for name in NAME.findall(row[0])}
        served = self.world.us_bridge.get("/metrics") + self.world.us_node_1.get("/metrics")
        self.assertEqual(set(re.findall(r"(?m)^# TYPE (\S+) (\S+)$", served)), documented)

    def test_the_runbook_has_each_alert(self):
        page = task_pages.sections("runbook/alerts.md")
        built_in = re.findall(r'mpreg_builtin_alerts_firing\{rule="([^"]+)"', self.world.us_bridge.get("/metrics"))
        self.assertEqual({NAME.search(row[0])[1] for row in rows(page["Built-in alerts"], "alert")}, set(built_in))

    def test_the_runbook_names_the_alerts_that_a_sibling_makes_warnings(self):
        table = Path(ROOT, "src/admin/health/finding_kinds.def").read_text(encoding="utf-8")
        outages = set(re.findall(r'KIND\(\w+, "([^"]+)".*HARM_CLUSTER,', table))
        introduction = task_pages.sections("runbook/alerts.md")["Alerts about the cluster"].partition("|")[0]
        self.assertEqual(set(NAME.findall(introduction)), outages)

    def test_each_prometheus_rule_points_to_the_runbook(self):
        """tools/check_paths.py checks that the headings exist."""
        groups = yaml.safe_load(Path(ROOT, "deploy/prometheus/alerts.yaml").read_text(encoding="utf-8"))["groups"]
        for rule in (rule for group in groups for rule in group["rules"]):
            self.assertRegex(rule["annotations"].get("runbook", ""), "^docs/runbook/", rule["alert"])
            self.assertIn(f"`{rule['alert']}`", task_pages.sections("runbook/alerts.md")["Alerts of Prometheus"])


class TaskPagesTest(unittest.TestCase):
    def test_each_section_with_commands_has_a_test_that_types_them(self):
        pages = [str(path.relative_to(DOCS)) for folder in ("tasks", "runbook") for path in (DOCS / folder).glob("*.md")]
        with_commands = {(page, heading) for page in pages for heading, text in task_pages.sections(page).items()
                         if re.search(r"(?m)^ {4}.*mpregctl [a-z-]+", text) or task_pages.QUESTION.search(text)}
        self.assertEqual(with_commands, {*task_pages.AFTER_A_TUTORIAL, *task_pages.ELSEWHERE})
        for (page, heading), test in task_pages.ELSEWHERE.items():
            self.assertIn(f'{page}", "{heading}"', Path(ROOT, test).read_text(encoding="utf-8"))
