# SPDX-License-Identifier: Apache-2.0
"""The JSON Schemas of bridge.yaml and node.yaml accept and refuse what the loaders do."""
import hashlib
import json
import re
import subprocess
import tempfile
import unittest
from pathlib import Path

import yaml
from validator import find_errors, jsonschema
from world import PATIENCE_SECONDS, ROOT, program

CLUSTER = {"cluster_id": "us", "listen": "ws://127.0.0.1:9100"}
SMALLEST = {"bridge": {"bridge": {"name": "us-1", "federation": "us"}, "cluster": CLUSTER}, "node": {"node": CLUSTER}}
# Daemon and key: (accepted values, refused values).
VALUES = {
    "bridge stale_time": (["0s", "1.5s", "1m30s", "250µs", "${UNSET:-1s}"], [30, "30", "1 s", "01s", "-1s", "1w", None, ["1s"]]),
    "bridge memory_max": (["1GiB", "1.5GB", "512Mi", "1G", "900000k", "900000000B"], [900000000, "1gb", "900000K"]),
    "bridge confine": ([True, "False", "${UNSET:-true}"], ["yes", 1, None]),
    "bridge breaker.failures": ([0, 1000000, "7"], [-1, 1000001, 1.5, "many", True]),
    "bridge link_handshakes.burst": ([1, 2**32], [0]),
    "bridge access_log": (["log", {"file": "log", "sample": 2**32 - 1}], [{"sample": 1}, {"file": "log", "sample": 2**32}]),
    "bridge link_handshakes.rate": (["5/s", "5/h"], [5, "5/d", "0.5/s"]),
    "bridge admin": ([None, {"listen": "127.0.0.1:1"}, {"listen": "[::1]:1"}],
                     [{}, {"listen": "127.0.0.1"}, {"listen": "http://127.0.0.1:1"}, {"listen": "127.0.0.1:1", "tls": None}]),
    "bridge cluster.seeds": ([None, [], "ws://a:1", ["WS://a:1", "ws://[::1]:2"]],
                             ["a:1", "ws://a", "ws://a:1/b", [None], [f"ws://a:{port}" for port in range(1, 66)]]),
    "bridge cluster.region": (["west", 5, True], ["", {}]),
    "bridge log.level": (["debug", "${UNSET:-info}"], ["DEBUG", 1]),
    "bridge alerts": ([False, {"webhook": "http://127.0.0.1:1/"}, {"rules": None}], ["never", {"rules": []}]),
    "bridge alerts.rules": ([[{"name": "a", "when": "link_down", "severity": "info"}]], [[{"name": "a", "when": "link_down", "severity": "INFO"}]]),
    "node discovery.summary_export.scope": (["local", "zone", "region", "global"], ["GLOBAL"]),
    "bridge x-anchors": ([{"any": 1}], []),
    "bridge log.x-anchors": ([], [1]),
    "node functions": ([None, [{"name": "f", "exec": "true", "tags": None}],
                        [{"name": "f", "exec": ["true"], "spec": {"parameters": ["a", {"name": "b", "default": [None]}], "returns": "int"}}]],
                       [[{"name": "f"}], [{"name": "f", "exec": []}], {"name": "f", "exec": "true"}]),
    "node node": ([], [None, {"cluster_id": "us"}]),
    "node links": ([], [[]]),
}


class EditorLoader(yaml.SafeLoader):
    """Editors follow YAML 1.2, in which `off` and dates are texts."""


EditorLoader.add_constructor("tag:yaml.org,2002:bool", lambda _, node: {"true": True, "false": False}.get(node.value.lower(), node.value))
EditorLoader.add_constructor("tag:yaml.org,2002:timestamp", lambda _, node: node.value)


def with_value(config, path, value):
    """An empty part of the path is the only item of a list."""
    if not path:
        return value
    return {**config, path[0]: with_value(config.get(path[0], {}), path[1:], value)} if path[0] else [with_value({}, path[1:], value)]


def sections(schema, path=()):
    """(path, schemas by key) of each mapping."""
    if "properties" in schema:
        yield path, schema["properties"]
    for choice in schema.get("anyOf", []):
        yield from sections(choice, path)
    for key, inner in ({"": schema["items"]} if "items" in schema else schema.get("properties", {})).items():
        yield from sections(inner, (*path, key))


class ConfigSchemaTest(unittest.TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory(prefix="mpreg-test.")
        self.addCleanup(folder.cleanup)
        self.file = Path(folder.name, "config.yaml")
        self.schemas = {daemon: json.loads(Path(program(f"manual/{daemon}.schema.json")).read_bytes()) for daemon in SMALLEST}

    def load(self, daemon, config):
        self.file.write_text(json.dumps(config), encoding="utf-8")
        return subprocess.run([program(f"mpreg-{daemon}"), "--check", "--config", self.file], capture_output=True, text=True,
                              timeout=PATIENCE_SECONDS, check=False)

    def test_the_schemas_and_their_defaults_are_valid(self):
        for schema in self.schemas.values():
            jsonschema.Draft7Validator.check_schema(schema)
            keys = [key for _, section in sections(schema) for key in section.values() if "default" in key]
            self.assertGreater(len(keys), 20)
            self.assertEqual([error for key in keys for error in find_errors(key, key["default"])], [])

    def test_a_key_names_its_range_and_default_and_whether_it_needs_a_restart(self):
        keys = self.schemas["bridge"]["properties"]
        self.assertRegex(keys["keepalive"]["description"], "^a duration.*; at least 100ms; at most 1m; by default 2s$")
        self.assertRegex(keys["state_dir"]["description"], "needs a restart$")

    def test_the_examples_the_files_of_releases_and_the_effective_configuration_are_valid(self):
        for daemon, schema in self.schemas.items():
            files = [Path(ROOT, f"deploy/examples/{daemon}.yaml"), *Path(ROOT, "tests/released/files").glob(f"{daemon}-*.yaml")]
            self.assertGreater(len(files), 5)
            for text in [*(file.read_text(encoding="utf-8") for file in files), self.load(daemon, SMALLEST[daemon]).stdout]:
                self.assertEqual(find_errors(schema, yaml.load(text, EditorLoader)), [], text)

    def test_the_packaged_example_of_the_bridge_is_that_of_earlier_releases(self):
        """`init` replaces that file on each host. So after any change of it dpkg asks at the upgrade, and fails without a terminal."""
        self.assertEqual(hashlib.sha256(Path(ROOT, "deploy/examples/bridge.yaml").read_bytes()).hexdigest(),
                         "8900ceb35153bab4f0884ed881f2509467fb649644873d5a04ff13c3e90190a1")

    def test_each_section_has_the_keys_that_the_loader_allows(self):
        for daemon, schema in self.schemas.items():
            for path, keys in sections(schema):
                config = with_value(SMALLEST[daemon], (*path, "no_such_key"), 1)
                allowed = re.search(r"unknown key 'no_such_key'.*\(allowed: (.*)\)", self.load(daemon, config).stderr)[1]
                self.assertEqual(list(keys), allowed.split(", "), path)
                self.assertIn("no_such_key", "".join(find_errors(schema, config)), path)

    def test_schema_and_loader_agree_on_values(self):
        for name, (accepted, refused) in VALUES.items():
            daemon, key = name.split()
            for value, is_valid in [*((one, True) for one in accepted), *((one, False) for one in refused)]:
                with self.subTest(name, value=value):
                    config = with_value(SMALLEST[daemon], key.split("."), value)
                    done, errors = self.load(daemon, config), find_errors(self.schemas[daemon], config)
                    self.assertEqual((done.returncode == 0, not errors), (is_valid, is_valid), (done.stderr, errors))
