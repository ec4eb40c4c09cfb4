# SPDX-License-Identifier: Apache-2.0
"""deploy/kubernetes, as far as it can be judged without a cluster: its objects fit each other, and the bridge takes its files."""
from __future__ import annotations

import os
import re
import shutil
import ssl
import subprocess
import tempfile
import unittest
import urllib.request
from typing import Any

import yaml
from world import PATIENCE_SECONDS, ROOT, World, await_that, free_port, program

SOURCE = os.path.join(ROOT, "deploy", "kubernetes")
Object = dict[str, Any]


def is_chosen(selector: Object, labels: Object) -> bool:
    return bool(selector) and selector.items() <= labels.items()


class KubernetesTest(unittest.TestCase):
    """A copy of the folder, with the secrets that its README makes."""

    world: World

    @classmethod
    def setUpClass(cls) -> None:
        cls.world = World()
        cls.addClassCleanup(cls.world.close)
        cls.folder = cls.world.path("kubernetes")
        shutil.copytree(SOURCE, cls.folder, ignore=shutil.ignore_patterns("secret", "authority"))
        cls.kustomization = cls.read("kustomization.yaml")[0]
        cls.make_secrets()
        cls.objects = [item for name in cls.kustomization["resources"] for item in cls.read(name)]
        cls.bridges = cls.find("StatefulSet", "mpreg-bridge")
        cls.pod = cls.bridges["spec"]["template"]
        cls.container = cls.pod["spec"]["containers"][0]
        cls.ports = {port["name"]: port["containerPort"] for port in cls.container["ports"]}
        cls.pods = [f"{cls.bridges['metadata']['name']}-{i}" for i in range(cls.bridges["spec"]["replicas"])]

    @classmethod
    def read(cls, name: str) -> list[Object]:
        with open(os.path.join(cls.folder, name), encoding="utf-8") as file:
            return list(yaml.safe_load_all(file))

    @classmethod
    def make_secrets(cls) -> None:
        """By the commands of the README, up to those that need a cluster."""
        with open(os.path.join(cls.folder, "README.md"), encoding="utf-8") as file:
            commands = re.findall(r"^ {7}((?:mkdir|mpregctl|cp|openssl) .*)$", file.read(), re.MULTILINE)
        environment = {**os.environ, "PATH": os.path.dirname(program("mpregctl")) + os.pathsep + os.environ["PATH"]}
        subprocess.run(["sh", "-euc", "\n".join(commands)], cwd=cls.folder, env=environment, check=True,
                       capture_output=True, timeout=PATIENCE_SECONDS)

    @classmethod
    def find(cls, kind: str, name: str) -> Object:
        found = [item for item in cls.objects if item["kind"] == kind and item["metadata"]["name"] == name]
        if len(found) != 1:
            raise AssertionError(f"there are {len(found)} objects {kind} {name}")
        return found[0]

    @classmethod
    def generated(cls, kind: str) -> dict[str, dict[str, str]]:
        """Name of the object -> its keys, with the file of each."""
        return {item["name"]: {os.path.basename(file.split("=")[0]): os.path.join(cls.folder, file.split("=")[-1]) for file in item["files"]}
                for item in cls.kustomization[kind]}

    def mount(self, pod: str) -> tuple[str, dict[str, str]]:
        """The folder that a pod sees at its mount path, and its environment."""
        folder = tempfile.mkdtemp(dir=self.world.folder)
        volume = next(item for item in self.pod["spec"]["volumes"] if item["name"] == self.container["volumeMounts"][0]["name"])
        for source in volume["projected"]["sources"]:
            (kind, reference), = source.items()
            for key, file in self.generated({"configMap": "configMapGenerator", "secret": "secretGenerator"}[kind])[
                    reference["name"]].items():
                self.assertFalse(os.path.exists(os.path.join(folder, key)), f"two sources have the file {key}")
                shutil.copy(file, os.path.join(folder, key))
                os.chmod(os.path.join(folder, key), volume["projected"]["defaultMode"])
        fields = {"metadata.name": pod, "status.podIP": "127.0.0.7"}
        return folder, {item["name"]: item.get("value") or fields[item["valueFrom"]["fieldRef"]["fieldPath"]]
                        for item in self.container["env"]}

    def test_every_file_has_its_place(self) -> None:
        listed = {*self.kustomization["resources"], "kustomization.yaml", "README.md", ".gitignore"}
        for kind in ("configMapGenerator", "secretGenerator"):
            for keys in self.generated(kind).values():
                listed |= {os.path.relpath(file, self.folder) for file in keys.values()}
        there = {os.path.relpath(os.path.join(folder, name), self.folder)
                 for folder, _, names in os.walk(self.folder) for name in names if os.path.basename(folder) != "authority"}
        self.assertEqual(listed, there)
        self.assertTrue(self.kustomization["generatorOptions"]["disableNameSuffixHash"])  # the names below are whole

    def test_kustomize_builds_every_object(self) -> None:
        done = subprocess.run(["kubectl", "kustomize", self.folder], env={**os.environ, "KUBECONFIG": os.devnull},
                              capture_output=True, text=True, timeout=PATIENCE_SECONDS, check=False)
        self.assertEqual(done.returncode, 0, done.stderr)
        built = {(item["kind"], item["metadata"]["name"]): item for item in yaml.safe_load_all(done.stdout)}
        for kind, generator in (("ConfigMap", "configMapGenerator"), ("Secret", "secretGenerator")):
            for name, files in self.generated(generator).items():
                self.assertCountEqual(built.pop((kind, name))["data"], files)
        self.assertCountEqual(built.values(), self.objects)

    def test_the_bridge_takes_its_files(self) -> None:
        path = self.container["volumeMounts"][0]["mountPath"]
        option, config = self.container["args"]
        self.assertEqual(option, "--config")
        self.assertEqual(os.path.dirname(config), path)
        for pod in (*self.pods, "mpreg-bridge-7"):
            with self.subTest(pod):
                folder, environment = self.mount(pod)
                done = subprocess.run([program("mpreg-bridge"), "--config", os.path.join(folder, os.path.basename(config)),
                                       "--check"], env={**os.environ, **environment}, capture_output=True, text=True,
                                      timeout=PATIENCE_SECONDS, check=False)
                self.assertEqual(done.returncode, 0, done.stderr)
                known = yaml.safe_load(done.stdout)
                self.assertEqual(known["bridge"]["name"], pod)
                self.assertEqual(self.ports, {
                    "cluster": int(known["cluster"]["listen"].rpartition(":")[2]),
                    "link": int(known["link_listen"].rpartition(":")[2]),
                    "admin": int(known["admin"]["listen"].rpartition(":")[2])})
                self.assertEqual(known["cluster"]["advertise"], f"ws://127.0.0.7:{self.ports['cluster']}")

    def test_services_lead_to_the_bridges(self) -> None:
        labels = self.pod["metadata"]["labels"]
        self.assertTrue(is_chosen(self.bridges["spec"]["selector"]["matchLabels"], labels))
        names = self.find("Service", self.bridges["spec"]["serviceName"])["spec"]
        self.assertEqual(names["clusterIP"], "None")  # each pod has a name of its own
        dialed = set()
        for service in (item for item in self.objects if item["kind"] == "Service"):
            with self.subTest(service["metadata"]["name"]):
                chosen = [pod for pod in self.pods if is_chosen(
                    service["spec"]["selector"], {**labels, "statefulset.kubernetes.io/pod-name": pod})]
                self.assertTrue(chosen)
                for port in service["spec"]["ports"]:
                    self.assertEqual(port["port"], self.ports[port["targetPort"]])
                    if port["targetPort"] == "link":
                        self.assertEqual(len(chosen), 1)  # a session belongs to one bridge
                        dialed.update(chosen)
        self.assertEqual(dialed, set(self.pods))

    def test_the_other_objects_mean_the_bridges(self) -> None:
        labels = self.pod["metadata"]["labels"]
        budget = self.find("PodDisruptionBudget", "mpreg-bridge")["spec"]
        self.assertTrue(is_chosen(budget["selector"]["matchLabels"], labels))
        self.assertLess(budget["maxUnavailable"], len(self.pods))

        policy = self.find("NetworkPolicy", "mpreg-bridge")["spec"]
        self.assertTrue(is_chosen(policy["podSelector"]["matchLabels"], labels))
        self.assertEqual({port["port"] for rule in policy["ingress"] for port in rule["ports"]}, set(self.ports))
        self.assertTrue(is_chosen(policy["egress"][0]["to"][0]["podSelector"]["matchLabels"], labels))

        monitor = self.find("ServiceMonitor", "mpreg-bridge")["spec"]
        services = [item["spec"] for item in self.objects if item["kind"] == "Service"
                    and is_chosen(monitor["selector"]["matchLabels"], item["metadata"]["labels"])]
        self.assertEqual(len(services), 1)  # else each bridge is asked twice
        for endpoint in monitor["endpoints"]:
            self.assertIn(endpoint["port"], [port["name"] for port in services[0]["ports"]])
            secret = endpoint["authorization"]["credentials"]
            self.assertIn(secret["key"], self.generated("secretGenerator")[secret["name"]])

    def test_probes_and_monitor_ask_for_pages_that_are_there(self) -> None:
        """With the manifests' admin section, and a partner that is down."""
        folder, environment = self.mount(self.pods[0])
        bridge = self.world.bridge(self.pods[0], "us", free_port(), [], [])
        config = self.read("bridge.yaml")[0]
        address = f"127.0.0.1:{free_port()}"
        config.update(cluster={"cluster_id": "us", "listen": bridge.url}, link_listen=f"127.0.0.1:{free_port()}", state_dir="state")
        config["links"][0]["connect"] = [f"127.0.0.1:{free_port()}"]
        config["admin"].update(listen=address, require_token=True)
        bridge.config_file = self.world.write(f"{folder}/test.yaml", yaml.safe_dump(config))
        bridge.start(env={**os.environ, **environment}).await_fact("bridge.ready")
        endpoint, = self.find("ServiceMonitor", "mpreg-bridge")["spec"]["endpoints"]
        context = ssl.create_default_context(cafile=f"{folder}/{endpoint['tlsConfig']['ca']['secret']['key']}")

        def get(page: Object, **headers: str) -> str:
            self.assertEqual(page["port"], "admin")
            request = urllib.request.Request(f"{page['scheme'].lower()}://{address}{page['path']}", headers=headers)
            with urllib.request.urlopen(request, context=context, timeout=PATIENCE_SECONDS) as answer:
                return answer.read().decode()
        await_that("the rollout may go on", lambda: get(self.container["readinessProbe"]["httpGet"]))
        with self.assertRaisesRegex(OSError, "503"):
            get({**endpoint, "path": "/readyz"})
        self.assertEqual(get(self.container["livenessProbe"]["httpGet"]), "ok\n")
        with open(f"{folder}/{endpoint['authorization']['credentials']['key']}", encoding="ascii") as token:
            self.assertIn("mpreg_ready 0", get(endpoint, Authorization=f"Bearer {token.read().strip()}"))

    def test_a_bridge_outside_its_cluster_stops_a_rollout(self) -> None:
        bridge = self.world.bridge("mpreg-bridge-1", "us", free_port(), [f"ws://127.0.0.1:{free_port()}"],
                                   ["{name: eu, federation: eu, accept: true}"], link_port=free_port(),
                                   certificate="kubernetes/secret/tls")
        shutil.copy(os.path.join(self.folder, "secret", "ca.pem"), self.world.folder)
        bridge.start().await_fact("bridge.ready")
        with self.assertRaisesRegex(OSError, "503"):
            bridge.get(self.container["readinessProbe"]["httpGet"]["path"])


class VolumeTest(unittest.TestCase):
    """Kubernetes changes the files of a volume all at once, by one symbolic link that leads to their folder."""

    def test_a_changed_volume_is_seen(self) -> None:
        self.world = World()
        self.addCleanup(self.world.close)
        node = self.world.node("node", "us", free_port(), [])
        with open(node.config_file, encoding="utf-8") as file:
            config = file.read() + "watch_files: true\n"
        for folder, text in (("first", config), ("second", config.replace("level: debug", "level: info"))):
            os.mkdir(self.world.path(folder))
            self.world.write(f"{folder}/node.yaml", text)
        os.symlink("first", self.world.path("..data"))
        os.unlink(node.config_file)
        os.symlink("..data/node.yaml", node.config_file)
        node.start().await_fact("node.ready")

        os.symlink("second", self.world.path("..next"))
        os.rename(self.world.path("..next"), self.world.path("..data"))
        await_that("the change is in use", lambda: node.facts("config.reload_ended", outcome="applied", author="file change"))
