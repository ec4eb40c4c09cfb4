# SPDX-License-Identifier: Apache-2.0
"""chart_changes.py - what the chart renders for a folder that changes: merged values, `kubectl apply`, and the values of the last release."""
import json
import pathlib
import re

import yaml
from chart_case import CHART, EVERYTHING, ChartCase, bridge_pod, files_of, named, pod_of
from commands import RELEASE, ROOT, attempt, documented, edit, sh

REMOVE = "mpregctl --config us/bridge.yaml peer remove eu --files-only"


class Changes(ChartCase):
    def merged(self, options=""):
        return f"{CHART}/values-from us | helm template us {CHART} -f before -f - --set node.enabled=true {options}"

    def test_rendering_twice_gives_the_same_bytes(self):
        sh(f"{self.command(EVERYTHING)} >one; {self.command(EVERYTHING)} >two; cmp one two")

    def test_a_checkout_without_secrets_renders_the_same(self):
        command = self.command(f"{EVERYTHING},authority.existingSecret=own,authority.key=")
        sh(f"{command} >one; rm us/authority/ca.key us/us-1.key us/token; {command} >two; cmp one two")

    def test_a_job_or_pod_that_changes_gets_another_name(self):
        def immutable(options):
            return {key: item["spec"] for key, item in self.render(options).items() if key[0] in ("Job", "Pod")}
        before = immutable(EVERYTHING)
        self.assertEqual(len(before), 4)
        edit("us/peers/eu.d/policy.yaml", "example", "other")
        self.assertEqual(sorted(name.split("-")[1] for _, name in immutable(EVERYTHING).keys() - before.keys()), ["check", "test"])
        for change, options in (("true", ",image.tag=2"), ("true", ",commonLabels.a=b"), ("true", ",jobs.podLabels.a=b"), ("true", ",replicas=3"), (REMOVE, "")):
            sh(change)
            after = immutable(EVERYTHING + options)
            self.assertEqual([key for key in after if before.get(key, after[key]) != after[key]], [], options)

    def test_the_jobs_that_fill_secrets_never_give_up_and_have_a_cronjob(self):
        objects = self.render()
        for prefix, cron in (("us-admin", "us-admin"), ("us-issue", "us-renew")):
            job = named(objects, "Job", prefix)["spec"]
            self.assertEqual((job.get("activeDeadlineSeconds"), job["backoffLimit"], job["template"]["spec"]["restartPolicy"]), (None, 2**31 - 1, "OnFailure"))
            self.assertEqual(pod_of(objects["CronJob", cron])["spec"]["containers"], job["template"]["spec"]["containers"])

    def test_merged_values_render_what_the_folder_has_now(self):
        sh(f"sed -i s/eu-1.example:9443/eu-1.example:8443/ us/peers/eu.yaml; {CHART}/values-from us >before")
        for change in (REMOVE, "rm -r us/peers"):
            sh(change)
            self.assertEqual(self.parse(self.merged()), self.render())
            self.assertNotIn("peers__eu.yaml", files_of(self.render()))

    def test_a_partner_of_unknown_origin_is_an_error_and_other_files_stay(self):
        sh(f"{CHART}/values-from us | sed '/^folder:/,/^files:/c files:' >before; rm -r us/peers")
        self.assertIn("the values have the partner peers/eu.yaml", attempt(self.merged()).stdout)
        self.assertIn("peers__eu.yaml", files_of(self.parse(self.merged("--set folder=null"))))
        self.assertEqual(files_of(self.render("--set node.enabled=true,files.more=text"))["more"], "text")

    def test_a_policy_may_be_json(self):
        pathlib.Path("us/peers/eu.d/more.json").write_text("{}\n")
        sh("echo 'include: [more.json]' >>us/peers/eu.d/policy.yaml")
        self.assertEqual([key for key in files_of(self.render()) if key.endswith(".json")], ["peers__eu.d__more.json"])

    def test_json_that_no_file_names_is_left_out(self):
        for name, text in (("credentials", '{"password": "hidden", "file": "key.json"}'), ("key", '"hidden"'),
                           ("my-credentials", '{"include": ["part.json"]}'), ("part", "{}")):
            pathlib.Path(f"us/{name}.json").write_text(text)
        sh("echo 'policies: [./my-credentials.json] # not credentials.json' >>us/bridge.yaml")
        self.assertIn("left out us/credentials.json", sh(f"{CHART}/values-from us >values"))
        values = pathlib.Path("values").read_text()
        self.assertNotIn("hidden", values)
        self.assertEqual([name for name in yaml.safe_load(values)["files"] if name.endswith(".json")], ["my-credentials.json", "part.json"])

    def test_yaml_that_the_configuration_does_not_use_is_left_out(self):
        hidden = ("secrets.yaml", "policy.yaml", "old/bridge.yaml", "peers/eu.d/notes.yml", "peers/old/eu.yaml", "token.yaml", "shared.yaml")
        for path in hidden:
            sh(f"mkdir -p $(dirname us/{path}); echo 'password: hidden' >us/{path}")
        sh("echo '{}' | tee us/peers/eu.d/shared.yaml us/peers/ap.yml us/a.yaml us/b.yaml us/c.yaml; sed -i 's/token_file: token/&.yaml/' us/bridge.yaml;"
           "echo 'include: [shared.yaml]' >>us/peers/eu.d/policy.yaml; echo 'policy: ../c.yaml' >us/peers/ap.yml;"
           "echo 'policies: [/etc/mpreg/a.yaml, \"${POLICY:-./b.yaml}\"] # not secrets.yaml' >>us/bridge.yaml")
        self.assertCountEqual(re.findall(r"left out us/(\S+),", sh(f"{CHART}/values-from us >values")), hidden)
        self.assertCountEqual(yaml.safe_load(pathlib.Path("values").read_text())["files"],
                              ["bridge.yaml", "a.yaml", "b.yaml", "c.yaml", "peers/ap.yml", "peers/eu.yaml", *(f"peers/eu.d/{name}" for name in ("ca.pem", "policy.yaml", "shared.yaml"))])
        pathlib.Path("before").write_text("files: {secrets.yaml: 'password: hidden'}")
        self.assertNotIn("hidden", sh(self.merged()))

    def test_partners_stay_if_a_variable_or_a_value_names_their_folder(self):
        for line in ('peers_dir: "${PEERS}"', ""):
            sh(f"sed -i /^peers_dir:/d us/bridge.yaml; echo '{line}' >>us/bridge.yaml")
            self.assertLessEqual({"peers/eu.yaml", "peers/eu.d/policy.yaml"}, yaml.safe_load(sh(f"{CHART}/values-from us 2>log"))["files"].keys())

    def test_partners_in_a_folder_that_nothing_names_stop_the_values(self):
        sh("sed -i /^peers_dir:/d us/bridge.yaml; mv us/peers us/partners; mkdir us/peers")
        done = attempt(f"{CHART}/values-from us")
        self.assertNotEqual(done.returncode, 0)
        self.assertIn("add peers_dir: partners", done.stdout)

    def test_the_text_of_a_removed_partner_is_left_out(self):
        sh(f"echo 'proxy: http://a:hidden@proxy.example:3128' >>us/peers/eu.yaml; {REMOVE}")
        self.assertNotIn("hidden", sh(f"{CHART}/values-from us"))
        self.assertIn("peers__eu.d__removed-link.yaml", files_of(self.render()))

    def test_values_and_kubernetes_objects_in_the_folder_are_left_out(self):
        sh(f"rm us/authority/ca.key; {CHART}/values-from us >values")
        pathlib.Path("us/secret.yaml").write_text("apiVersion: v1\nkind: Secret\nstringData: {token: hidden}\n")
        for command in (">us/values.yaml", ">next; mv next us/values.yaml"):
            self.assertIn("left out us/secret.yaml", sh(f"ulimit -f 1000; {CHART}/values-from us {command}"))
            self.assertEqual(pathlib.Path("us/values.yaml").read_text(), pathlib.Path("values").read_text())

    def test_a_key_that_is_given_twice_is_refused(self):
        sh("printf 'leave_time: 10s\\nleave_time: 20s\\n' >>us/bridge.yaml")
        done = attempt(self.command("--set node.enabled=true"))
        self.assertNotEqual(done.returncode, 0)
        self.assertIn("key 'leave_time' is given twice", done.stdout)

    def test_the_identity_is_found_in_a_chain_of_any_order(self):
        sh("rm -r us/peers; cat us/authority/ca.pem us/us-1.pem >chain; mv chain us/us-1.pem")
        self.assertIn('certificate: {identity: "bridge.us.example"}', sh(f"{CHART}/values-from us"))

    def test_a_new_authority_leaves_no_key_in_a_committed_folder(self):
        page, code = "docs/tasks/kubernetes.md", ""
        for command in documented(page, "Deploy from git", r"us\$ mkdir") + documented(page, "Replace the authority", r"(?:us|eu)\$ (?!kubectl)"):
            output = sh(command[4:].replace("CODE", code))
            if "peer update" in command:
                code = re.search(r"Code of the update: (\S+)", output)[1]
        self.assertEqual(attempt("grep -rl 'PRIVATE KEY' us").stdout, "")
        self.assertIn(("StatefulSet", "us"), self.render("--set node.enabled=true,authority.existingSecret=us-ca"))

    def test_the_identity_survives_a_certificate_with_other_names(self):
        sh("mpregctl cert issue --ca us/authority --federation us --bridge us-1 --out us/us-1 --force")
        self.assertIn('certificate: {identity: "bridge.us.example"}', sh(f"{CHART}/values-from us"))

    def test_the_bridges_fall_back_unless_env_says_otherwise(self):
        for options, folder in (("", "/var/lib/mpreg-bridge/fallback"), (",env[0].name=MPREG_FALLBACK_DIR,env[0].value=", "")):
            variables = bridge_pod(self.render(f"--set node.enabled=true{options}"))["spec"]["containers"][0]["env"]
            self.assertEqual([item["value"] for item in variables if item["name"] == "MPREG_FALLBACK_DIR"], [folder])

    def test_the_last_release_can_be_upgraded_with_its_values(self):
        """--reuse-values also keeps the defaults of the old chart, so a copy of this chart gets its values.yaml."""
        if attempt(f"mkdir old; git -c safe.directory='*' -C {ROOT} archive {RELEASE} deploy | tar -x -C old").returncode != 0:
            self.skipTest("the history is missing")
        sh(f"cp {ROOT}/tests/released/stored/{RELEASE}/oc-values.yaml before; cp -RL {CHART} new; cp old/deploy/helm/values.yaml new")
        options = "-f before --set node.enabled=true,node.image=own,monitoring.serviceMonitor=true"
        old, new = self.parse(f"helm template us old/deploy/helm {options} --is-upgrade"), self.parse(f"helm template us new {options} --is-upgrade")
        self.assertEqual(new, self.parse(f"helm template us {CHART} {options} --is-upgrade"))
        fixed = [json.dumps({key: value for key, value in objects["StatefulSet", "us"]["spec"].items() if key != "template"}) for objects in (old, new)]
        self.assertEqual(*fixed)
        self.assertEqual(*(pod_of(objects["StatefulSet", "us-node"]) for objects in (old, new)))
        self.assertLessEqual({kind for kind, _ in old.keys() - new.keys()}, {"Job", "Pod"})
