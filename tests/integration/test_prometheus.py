# SPDX-License-Identifier: Apache-2.0
"""deploy/prometheus: its rules pass their tests, and each metric and label that rules and dashboard name is one of ours."""
import json
import os
import re
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

import yaml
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

    def test_each_released_name_fires_whenever_its_released_rule_does(self):
        """Both sets of rules see each case of alerts_test.yaml, except those in which a released rule wrongly ignored a silence."""
        cases = yaml.safe_load(Path(FOLDER, "alerts_test.yaml").read_text(encoding="utf-8"))["tests"]
        new = Path(FOLDER, "alerts.yaml").read_text(encoding="utf-8")
        lost = ('label_replace(ALERTS{alertname=~"Old.*", alertstate="firing"}, "alertname", "Mpreg$1", "alertname", "Old(.*)")'
                ' unless on (alertname, job, instance, link, subject, severity) ALERTS{alertstate="firing"}')
        check = [{"expr": f"max_over_time(({lost})[21m:1m])", "eval_time": "20m", "exp_samples": []}]
        in_outage = "a silence during an outage does not raise the alert of the day's downtime, but the repair does"
        looks_back = "a silence also holds back the rules that look back, but that of one function hides no other"
        for commit, corrected in (("871f0da", {"a silenced bridge may stop", in_outage, looks_back}), ("fad1fe0", {in_outage, looks_back})):
            old = subprocess.run(["git", "-c", "safe.directory=*", "show", f"{commit}:deploy/prometheus/alerts.yaml"], cwd=ROOT,
                                 capture_output=True, text=True, check=False).stdout
            if not old:
                self.skipTest("the git history is missing")
            tests = [{**case, "alert_rule_test": [], "promql_expr_test": check} for case in cases if case["name"] not in corrected]
            with self.subTest(commit), tempfile.TemporaryDirectory() as folder:
                for name, rules in (("old", old.replace("Mpreg", "Old").replace("name: mpreg-", "name: old-")), ("new", new)):
                    # The cases last 20 minutes, and a subquery over a day would take most of the test's time.
                    Path(folder, f"{name}.yaml").write_text(rules.replace("[24h:", "[21m:"), encoding="utf-8")
                order = [f"{age}-{group}" for age in ("old", "mpreg") for group in re.findall(r"name: mpreg-(.*)", old)]
                Path(folder, "test.yaml").write_text(json.dumps(
                    {"rule_files": ["old.yaml", "new.yaml"], "group_eval_order": order, "tests": tests}), encoding="utf-8")
                done = subprocess.run([PROMTOOL, "test", "rules", "test.yaml"], cwd=folder, capture_output=True, text=True, check=False)
                self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
