# SPDX-License-Identifier: Apache-2.0
"""chart_scripts.py - the scripts of deploy/helm/files, on folders that stand for the volumes of their pods."""
import base64
import hashlib
import json
import os
import pathlib
import re
import shutil

from chart_case import CHART, ChartCase, files_of, named, pod_of
from commands import attempt, edit, sh


def script(name):
    """The script, with its mount points below the working directory."""
    return re.sub(r"""(?<=[ "(>])(?=/(tmp|var/tmp|candidate|authority|current|source|etc/mpreg|admin)\b)""", os.getcwd(), (CHART / "files" / name).read_text())


def read_tree(folder):
    return {name: pathlib.Path(folder, name).read_text() for name in sh(f"find -L {folder} -name '.*' -prune -o -type f -printf '%P\\n'").split()}


class Scripts(ChartCase):
    def run_job(self, name, variables):
        """The folder `current` stands for the job's Secret. Returns whether the job has patched it."""
        secret = {"data": {path.name: base64.b64encode(path.read_bytes()).decode() for path in pathlib.Path("current").iterdir()}}
        pathlib.Path("secret.json").write_text(json.dumps(secret, indent=2))
        sh(f"rm -rf tmp; mkdir tmp; {variables} SECRET=s sh", 'request_secret() { cp ../secret.json "$2"; }\npatch_secret() { cp "$1" sent; }\n' + script(name))
        if sent := os.path.exists("tmp/sent"):
            for key, value in json.loads(pathlib.Path("tmp/sent").read_text())["data"].items():
                pathlib.Path("current", key).write_bytes(base64.b64decode(value))
        return sent

    def test_the_renewal_replaces_only_a_damaged_secret(self):
        sh("mkdir authority current; cp us/authority/ca.pem authority/tls.crt; cp us/authority/ca.key authority/tls.key")
        for damage in ("true", "echo >current/tls.crt", "echo >current/tls.key", "cp eu/eu-1.key current/tls.key", "rm current/issued-for"):
            with self.subTest(damage):
                sh(damage)
                self.assertEqual([self.run_job("renew.sh", "IDENTITY=bridge.us.example DAYS=90 CERTIFICATE=abc") for _ in range(2)], [True, False])

    def test_the_admin_job_makes_only_what_is_missing(self):
        os.mkdir("current")
        certificate = {"admin.pem", "admin.key", "admin-ca.pem"}
        for damage, made in (("true", {"token", "read-token", *certificate}), (": >current/token", {"token"}), ("rm current/admin.key", certificate)):
            before = read_tree("current")
            sh(damage)
            self.assertEqual([self.run_job("admin.sh", "NAME=us") for _ in range(2)], [True, False])
            self.assertEqual({key for key, value in read_tree("current").items() if value != before.get(key)}, made)
        sh("openssl verify -CAfile current/admin-ca.pem -verify_hostname us -verify_ip 127.0.0.1 current/admin.pem")

    def check(self, options=""):
        """Run the check job on the rendered files, and on the folder `secrets`."""
        objects = self.render(f"--set node.enabled=true{options}")
        sh("rm -rf candidate etc var; mkdir -p candidate etc/mpreg var/tmp; cp -r secrets/* candidate")
        for key, text in objects["ConfigMap", "us-check"]["data"].items():
            path = pathlib.Path("candidate", key.replace("__", "/"))
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_text(text.replace("/etc/mpreg", f"{os.getcwd()}/etc/mpreg"))
        variables = {item["name"]: item.get("value") for item in pod_of(named(objects, "Job", "us-check"))["spec"]["containers"][0]["env"]}
        return attempt(f"NAME={variables['NAME'] or 'us-check-abcde'} POD_IP=127.0.0.1 sh", script("check.sh"))

    def test_the_check_only_warns_of_the_certificate_of_a_link(self):
        sh("mkdir secrets; printf 'cert_file: ../own.pem\\nkey_file: ../own.key\\n' >>us/peers/eu.yaml")
        for bridge in ("us-0", "other"):
            sh(f"mpregctl cert issue --ca us/authority --federation us --bridge {bridge} --out secrets/own --force")
            done = self.check()
            self.assertEqual((done.returncode, "cannot use its certificate" in done.stdout), (0, bridge == "other"), done.stdout)
        for old, new in (("action: accept", "action: acept"), ("action: acept", "action: accept")):
            edit("us/peers/eu.d/policy.yaml", old, new)
            self.assertEqual(self.check().returncode, 2 if new.endswith("acept") else 0)
        sh("mkdir secrets/cluster; cp us/us-1.pem secrets/cluster/tls.crt; cp us/authority/ca.pem secrets/cluster/ca.crt")
        for key, code in (("us/us-1.key", 0), ("eu/eu-1.key", 2)):
            sh(f"cp {key} secrets/cluster/tls.key")
            done = self.check(",cluster.tlsSecret=members")
            self.assertEqual(done.returncode, code, done.stdout)

    def sync(self, version, certificate, checksum=None):
        """Mount the ConfigMap as the kubelet does, and run the sidecar once. Returns the checksum that a new pod has."""
        data = files_of(self.render()) | {"tls.crt": certificate}
        shutil.rmtree("source", ignore_errors=True)
        os.makedirs(f"source/..{version}")
        os.makedirs("etc/mpreg", exist_ok=True)
        os.symlink(f"..{version}", "source/..data")
        for key, text in data.items():
            pathlib.Path("source/..data", key).write_text(text)
        sh(f"CERTIFICATE={checksum or data['.certificate']} sh -s once", script("sync.sh"))
        return data[".certificate"]

    def test_files_arrive_unchanged_and_keys_do_not(self):
        pathlib.Path("us/peers/eu.d/two__words.yaml").write_text("  # indented\n\n{{ .Values }}: 'ü'\n")
        self.sync(1, "first")
        arrived = read_tree("etc/mpreg")
        objects = self.render()
        self.assertEqual((arrived.pop("tls.crt"), arrived.pop("bridge.yaml")), ("first", files_of(objects)["bridge.yaml"]))
        self.assertEqual(arrived, {name: pathlib.Path("us", name).read_text()
                                   for name in ("peers/eu.yaml", "peers/eu.d/ca.pem", "peers/eu.d/two__words.yaml", "peers/eu.d/policy.yaml")})
        self.assertEqual(files_of(objects), objects["ConfigMap", "us-check"]["data"])
        self.assertEqual(objects["ConfigMap", "us-node"]["data"], objects["ConfigMap", "us-node-check"]["data"])

    def test_removed_files_go_and_the_folder_of_partners_stays(self):
        pathlib.Path("us/more.yaml").write_text("a: b\n")
        self.sync(1, "first")
        sh("rm -r us/peers us/more.yaml")
        self.sync(2, "first")
        self.sync(3, "first")
        self.assertEqual(sorted(os.listdir("etc/mpreg")), ["..2", "..3", "..data", ".certificate", ".paths", "bridge.yaml", "peers", "tls.crt"])
        self.assertEqual(os.listdir("etc/mpreg/peers"), [])

    def test_a_pod_takes_a_renewed_certificate_but_not_one_of_another_authority(self):
        checksum = self.sync(1, "first")
        self.sync(2, "renewed", checksum)
        sh("mpregctl cert ca --out us/authority --force")
        edit("us/peers/eu.d/policy.yaml", "example", "other")
        self.sync(3, "foreign", checksum)
        arrived = read_tree("etc/mpreg")
        self.assertEqual(arrived["tls.crt"], "renewed")
        self.assertIn("other", arrived["peers/eu.d/policy.yaml"])

    def test_a_new_pod_waits_until_its_certificate_is_issued(self):
        checksum = self.sync(1, "first")
        sh("rm -r etc/mpreg; mkdir etc/mpreg; echo earlier >source/..data/.issued-for")
        # Nothing sleeps: the certificate is issued in place of the script's pause.
        issue = f"sleep() {{ cd {os.getcwd()}/source/..data; echo {checksum} >.issued-for; echo issued >tls.crt; cd -; }}\n"
        sh(f"CERTIFICATE={checksum} sh -s once", issue + script("sync.sh"))
        self.assertEqual(read_tree("etc/mpreg")["tls.crt"], "issued\n")

    def test_helm_test_needs_the_files_of_the_release_in_use(self):
        objects = self.render()
        variables = {item["name"]: item["value"] for item in named(objects, "Pod", "us-test")["spec"]["containers"][0]["env"]}
        digest = hashlib.sha256(files_of(objects)["bridge.yaml"].encode()).hexdigest()
        self.assertEqual(variables["DIGEST"], digest)
        sh("mkdir admin; touch admin/read-token")
        for status, words in (({"reload_refused": None, "config_digest": digest}, "us-1: ok"), ({"reload_refused": None}, "us-1: ok"),
                              ({"reload_refused": "an error", "config_digest": digest}, 'refused a reload: "an error"'),
                              ({"reload_refused": None, "config_digest": "0" * 64}, "does not use the files"),
                              ({"reload_refused": None, "config_digest": None}, "does not use the files")):
            pathlib.Path("status").write_text(json.dumps(status | {"bridge": "us-0"}, separators=(",", ":")))
            done = attempt(f"NAME=us PODS='{variables['PODS']}' DIGEST={digest} PATIENCE=0 sh", "curl() { cat status; }\n" + script("test.sh"))
            self.assertIn(words, done.stdout)
            self.assertEqual(done.returncode == 0, words.endswith("ok"))
