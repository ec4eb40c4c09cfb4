# SPDX-License-Identifier: Apache-2.0
"""deploy/prometheus: its rules pass their tests, and each metric and label that rules and dashboard name is one of ours."""
import json
import os
import re
import shutil
import subprocess
import unittest

from case import SharedTest
from world import ROOT, await_that

FOLDER = os.path.join(ROOT, "deploy", "prometheus")
# The second place is where script/bootstrap --with-all-tests unpacks it.
PROMTOOL = shutil.which("promtool") or os.path.join(ROOT, "build", "tools", "promtool")
METRIC = re.compile(r"\b(mpreg_\w+|process_\w+)(?:\{([^}]*)\})?")


def expressions():
    """Where each stands, and the expression."""
    with open(os.path.join(FOLDER, "alerts.yaml"), encoding="utf-8") as file:
        rules = file.read()
    for rule in rules.split("- alert: ")[1:]:
        name, rest = rule.split("\n", 1)
        yield name, rest[rest.index("expr:"):rest.index("labels:")]
    with open(os.path.join(FOLDER, "dashboard.json"), encoding="utf-8") as file:
        dashboard = json.load(file)
    for panel in dashboard["panels"]:
        for target in panel.get("targets", ()):
            yield panel["title"], target["expr"]


class PrometheusTest(SharedTest):
    def known(self):
        """Each metric with the labels that its samples have."""
        metrics = {}
        for member in (self.world.us_bridge, self.world.us_node_1):
            for line in member.get("/metrics").splitlines():
                if line.startswith("# TYPE "):
                    _, _, name, kind = line.split()
                    for suffix in ("_bucket", "_sum", "_count") if kind == "histogram" else ("",):
                        metrics.setdefault(name + suffix, set())
                elif not line.startswith("#"):
                    name, _, labels = line.rpartition(" ")[0].partition("{")
                    metrics[name] |= set(re.findall(r'(\w+)="', labels))
        return metrics

    def test_rules_and_dashboard_name_metrics_that_exist(self):
        self.world.us_node_1.call("eu.text.upper", "x")
        await_that("the bridge has counted the call", lambda: self.world.us_bridge.metric("mpreg_calls_total", result="ok") > 0)
        known = self.known()
        count = 0
        for place, expression in expressions():
            for name, selectors in METRIC.findall(expression):
                count += 1
                with self.subTest(place=place, metric=name):
                    self.assertIn(name, known)
                    labels = set(re.findall(r"(\w+)\s*(?:=~|!~|!=|=)", selectors)) - {"instance", "job"}
                    if known[name]:
                        self.assertLessEqual(labels, known[name])
        self.assertGreater(count, 40)

    def test_prometheus_parses_the_metrics(self):
        for member in (self.world.us_bridge, self.world.us_node_1):
            done = subprocess.run([PROMTOOL, "check", "metrics"], input=member.get("/metrics"), capture_output=True, text=True,
                                  check=False)
            self.assertEqual(done.returncode, 0, done.stdout + done.stderr)


class RulesTest(unittest.TestCase):
    def test_rules_pass_their_tests(self):
        done = subprocess.run([PROMTOOL, "test", "rules", "alerts_test.yaml"], cwd=FOLDER, capture_output=True, text=True, check=False)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
