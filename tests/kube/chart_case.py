# SPDX-License-Identifier: Apache-2.0
"""chart_case.py - renders deploy/helm for the tests that tests/kube/chart runs."""
import os
import pathlib
import tempfile
import unittest

import yaml
from commands import ROOT, documented, sh

CHART = ROOT / "deploy/helm"
EVERYTHING = "--set node.enabled=true,node.metrics=true,monitoring.serviceMonitor=true,monitoring.prometheusRule=true,monitoring.dashboard=true"


def pod_of(item):
    """The metadata and spec of an object's pods, or None."""
    spec = item.get("spec", {})
    return item if item["kind"] == "Pod" else spec.get("jobTemplate", {}).get("spec", spec).get("template")


def bridge_pod(objects):
    return pod_of(objects["StatefulSet", "us"])


def files_of(objects):
    return objects["ConfigMap", "us-files"]["data"]


def named(objects, kind, prefix):
    """The one object whose name may end in a checksum."""
    [item] = [item for (its_kind, name), item in objects.items() if its_kind == kind and name.startswith(prefix)]
    return item


class ChartCase(unittest.TestCase):
    """Each test has the folders that docs/tasks/kubernetes.md makes."""

    def setUp(self):
        os.chdir(self.enterContext(tempfile.TemporaryDirectory()))
        for command in documented("docs/tasks/kubernetes.md", "Install", r"(?:us|eu)\$ mpregctl"):
            sh(command[4:])

    def command(self, options, release="us"):
        return f"{CHART}/values-from us | helm template {release} {CHART} -f - {options}"

    def render(self, options="--set node.enabled=true", release="us"):
        return self.parse(self.command(options, release))

    def parse(self, command):
        sh(f"{command} >rendered")
        objects = [item for item in yaml.load_all(pathlib.Path("rendered").read_text(), yaml.CSafeLoader) if item]
        by_name = {(item["kind"], item["metadata"]["name"]): item for item in objects}
        self.assertEqual(len(by_name), len(objects))
        return by_name

    def config(self, options):
        return yaml.safe_load(files_of(self.render(options))["bridge.yaml"])
