# SPDX-License-Identifier: Apache-2.0
"""chart_scripts.py - the scripts of deploy/helm/files, on folders that stand for the volumes of their pods."""
import base64
import hashlib
import json
import os
import pathlib
import re
import shlex
import shutil

from chart_case import CHART, ChartCase, files_of, named, pod_of
from commands import attempt, documented, edit, sh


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
        requests = f'request_secret() {{ cp {os.getcwd()}/secret.json "$2"; }}\npatch_secret() {{ cp "$1" {os.getcwd()}/sent; }}\n'
        # As in a container that restarts, /tmp keeps its files.
        sh(f"rm -f sent; mkdir -p tmp; {variables} SECRET=s sh", requests + script(name))
        if sent := os.path.exists("sent"):
            for key, value in json.loads(pathlib.Path("sent").read_text())["data"].items():
                pathlib.Path("current", key).write_bytes(base64.b64decode(value))
        return sent

    def test_the_renewal_replaces_only_a_damaged_secret(self):
        sh("mkdir authority current; cp us/authority/ca.pem authority/tls.crt; cp us/authority/ca.key authority/tls.key")
        for damage in ("true", "echo >current/tls.crt", "echo >current/tls.key", "cp eu/eu-1.key current/tls.key", "rm current/issued-for"):
            with self.subTest(damage):
                sh(damage)
                self.assertEqual([self.run_job("renew.sh", "IDENTITY=bridge.us.example DAYS=90 CERTIFICATE=abc") for _ in range(2)], [True, False])

    def issue(self, authority):
        """Run the job of the folder's values, with that folder as the authority's Secret."""
        sh(f"mkdir -p authority current; cp {authority}/ca.pem authority/tls.crt; cp {authority}/ca.key authority/tls.key")
        job = named(self.render("--set node.enabled=true,authority.existingSecret=own,authority.key="), "Job", "us-issue")
        return self.run_job("renew.sh", " ".join(f"{item['name']}={shlex.quote(item['value'])}" for item in pod_of(job)["spec"]["containers"][0]["env"]))

    def test_the_certificate_stays_until_the_secret_and_the_values_have_the_same_authority(self):
        sh("cp -r us/authority old; mpregctl cert ca --out next --name us")
        for values, secret in (("old", "next"), ("next", "old")):
            with self.subTest(values=values, secret=secret):
                sh("cp old/ca.pem us/authority")
                self.issue("old")
                before = read_tree("current")
                sh(f"cp {values}/ca.pem us/authority")
                with self.assertRaisesRegex(AssertionError, "keeps its certificate.*does not fit the value authority.cert"):
                    self.issue(secret)
                self.assertFalse(os.path.exists("sent"))
                self.assertEqual(read_tree("current"), before)
                sh("cp next/ca.pem us/authority")
                self.assertEqual([self.issue("next") for _ in range(2)], [True, False])
                sh("openssl verify -CAfile next/ca.pem current/tls.crt")

    def test_the_secret_may_hold_the_authority_in_another_form_or_an_intermediate_one(self):
        sh("cp -r us/authority same; (echo a comment; cat us/authority/ca.pem) | sed 's/$/\\r/' >same/ca.pem; mkdir below;"
           "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -noenc -subj /CN=below -days 400 -keyout below/ca.key -out below/ca.pem"
           " -CA us/authority/ca.pem -CAkey us/authority/ca.key")
        for authority in ("same", "below"):
            self.assertEqual([self.issue(authority) for _ in range(2)], [True, False], authority)
        sh("rm -r us/authority")
        self.assertTrue(self.issue("eu/authority"))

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
        mounts = shlex.quote(variables.get("CHECK_MOUNTS", ""))
        return attempt(f"NAME={variables['NAME'] or 'us-check-abcde'} POD_IP=127.0.0.1 CHECK_MOUNTS={mounts} sh", script("check.sh"))

    def test_the_check_only_warns_of_a_list_on_a_volume_that_it_cannot_see(self):
        sh("mkdir secrets lists; touch secrets/unused; echo crl_file: $PWD/lists/eu.crl >>us/peers/eu.yaml")
        mount = f",extraVolumeMounts[0].name=lists,extraVolumeMounts[0].mountPath={os.getcwd()}/lists/"
        done = self.check(mount)
        self.assertEqual((done.returncode, "eu.crl cannot be read" in done.stdout), (0, True), done.stdout)
        sh(f"{CHART}/check us --set node.enabled=true{mount}")
        self.assertEqual(self.check().returncode, 1)
        sh("touch lists/other.crl")
        self.assertEqual(self.check(mount).returncode, 1)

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
        sh("echo 'x-files: [peers/eu.d/two__words.yaml]' >>us/bridge.yaml")
        self.sync(1, "first")
        arrived = read_tree("etc/mpreg")
        objects = self.render()
        self.assertEqual((arrived.pop("tls.crt"), arrived.pop("bridge.yaml")), ("first", files_of(objects)["bridge.yaml"]))
        self.assertEqual(arrived, {name: pathlib.Path("us", name).read_text()
                                   for name in ("peers/eu.yaml", "peers/eu.d/ca.pem", "peers/eu.d/two__words.yaml", "peers/eu.d/policy.yaml")})
        self.assertEqual(files_of(objects), objects["ConfigMap", "us-check"]["data"])
        self.assertEqual(objects["ConfigMap", "us-node"]["data"], objects["ConfigMap", "us-node-check"]["data"])

    def test_each_path_has_a_key_of_its_own(self):
        paths = ("a/b.pem", "a__b.pem", "c_/d.pem", "c/_d.pem", "/".join(["e" * 100] * 3) + ".pem")
        for path in paths:
            sh(f"mkdir -p $(dirname us/{path}); echo {path} >us/{path}")
        self.sync(1, "first")
        self.assertEqual([read_tree("etc/mpreg")[path] for path in paths], [f"{path}\n" for path in paths])
        objects = self.render()
        items = pod_of(named(objects, "Job", "us-check"))["spec"]["volumes"][1]["projected"]["sources"][0]["configMap"]["items"]
        self.assertEqual({files_of(objects)[item["key"]] for item in items if item["path"] in paths}, {f"{path}\n" for path in paths})
        self.assertLessEqual(max(map(len, files_of(objects))), 253)

    def test_a_checkout_without_secrets_is_checked_by_the_documented_command(self):
        [command] = documented("docs/tasks/kubernetes.md", "Check before you merge", r"us\$ ")
        sh(f"ln -s {CHART}/.. deploy; rm us/authority/ca.key us/us-1.key us/token")
        for options in ("", "--set cluster.ipFamily=IPv6", "--set cluster.tlsSecret=members --namespace mpreg"):
            self.assertNotIn("warning", sh(f"{command[4:]} {options}"))
        policy = "us/peers/eu.d/policy.yaml"
        for spoil, options, words in ((f"sed -i s/accept/acept/ {policy}", "", policy), ("echo 'kepalive: 1s' >>us/bridge.yaml", "", "kepalive"),
                                      (f"echo 'tests: [{{name: a, export: {{function: example.a}}, expect: {{action: reject}}}}]' >>{policy}", "", "1 failed"),
                                      (f"echo 'assert: [{{never: {{export: {{function: example.a}}}}}}]' >>{policy}", "", "1 broken"),
                                      ("sed -i s,eu.d/policy,$PWD/us/peers/eu.d/policy, us/peers/eu.yaml", "", "no pod has"),
                                      ("echo >us/peers/eu.d/ca.pem", "", "ca.pem"), ("true", "--set config.keepalive=soon", "soon"),
                                      ("true", "--set node.config.functons=1", "functons"), ("true", "--set replica=3", "replica")):
            with self.subTest(words):
                done = attempt(f"cp -r us good; {spoil}; {command[4:]} {options}")
                sh("rm -r us; mv good us")
                self.assertNotEqual(done.returncode, 0)
                self.assertIn(words, done.stdout)

    def test_the_check_of_a_folder_prints_the_warnings_of_the_chart(self):
        sh("mpregctl --config us/bridge.yaml share eu --export-topic 'stock.*' --keep 6h --files-only;"
           "echo '# warning: a comment of the operator' >>us/peers/eu.yaml")
        check = f"{CHART}/check us --set 'config.cluster.seeds={{ws://server.shop.svc:9101}}'"
        output = sh(check)
        self.assertIn("warning: the volume of 1Gi fills", output)
        self.assertIn("warning: the NetworkPolicy blocks the seed server.shop.svc", output)
        self.assertNotIn("warning", sh(f"{check} --namespace shop --set persistence.size=2Gi"))

    def test_removed_files_go_and_the_folder_of_partners_stays(self):
        pathlib.Path("us/more.yaml").write_text("a: b\n")
        sh("echo 'x-files: [more.yaml]' >>us/bridge.yaml")
        self.sync(1, "first")
        self.assertIn("more.yaml", os.listdir("etc/mpreg"))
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

    def test_a_pod_that_the_rollout_has_not_reached_starts_with_its_certificate(self):
        self.sync(1, "first")
        sh("rm -r etc/mpreg; mkdir etc/mpreg; echo earlier >source/..data/.issued-for")
        sh("CERTIFICATE=earlier sh -s once", "sleep() { exit 1; }\n" + script("sync.sh"))
        self.assertEqual(read_tree("etc/mpreg")["tls.crt"], "first")

    def test_helm_test_waits_only_while_the_refusal_is_of_other_files(self):
        sh("mkdir admin; touch admin/read-token")
        # The tenth pause brings the files.
        stubs = """curl() { cat status; }\nsleep() { echo >>pauses; [ $(wc -l <pauses) -lt 10 ] || echo '{"config_digest":"new"}' >status; }\n"""
        for refused, code, words in (("new", 1, 'us-1: it has refused a reload of the release\'s files: "the guard"'), ("old", 0, "us-1: ok")):
            pathlib.Path("status").write_text(json.dumps({"reload_refused": "the guard", "refused_digest": refused}, separators=(",", ":")))
            done = attempt(": >pauses; NAME=us PODS='us-0 us-1' DIGEST=new sh", stubs + script("test.sh"))
            self.assertIn(words, done.stdout)
            self.assertEqual(done.returncode, code)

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
