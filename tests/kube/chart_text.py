# SPDX-License-Identifier: Apache-2.0
"""chart_text.py - pods get the names and files of the folder unchanged, and a pod that never starts raises an alert."""
import json
import pathlib

import yaml
from chart_case import CHART, EVERYTHING, ChartCase, bridge_pod, files_of, pod_of
from commands import attempt, edit, sh

SPELLINGS = ("2026.10", "2026.1", "1.0", "010", "0", "7", "0x1F", "0o17", "1e3", "1_000", "+5", ".5", ".inf", "12345678901234567890123", "1000000",
             "no", "N", "On", "True", "false", "2026-10-01", "12:30")


def as_text(text):
    """Each scalar as it is spelled, which is how a bridge reads it."""
    return yaml.load(text, yaml.BaseLoader)


class Text(ChartCase):
    def test_the_values_of_bridge_yaml_keep_their_spelling(self):
        words = ", ".join(SPELLINGS)
        with open("us/bridge.yaml", "a", encoding="utf-8") as file:
            file.write(f"x-flow: [{words}]\nx-tight: [{words.replace(' ', '')}]\nx-quoted: \"\\n {words}\" # {words}\nx-literal: |\n  {words}\n"
                       "x-block:\n" + "".join(f"  - {word}\n" for word in SPELLINGS) + 'x-json: {"a":1.10}\nx-keys: {010: a, no: b}\n')
        written = as_text(pathlib.Path("us/bridge.yaml").read_text())
        rendered = as_text(files_of(self.render())["bridge.yaml"])
        for key in (key for key in written if key.startswith("x-")):
            self.assertEqual(rendered[key], written[key], key)

    def test_bridges_and_nodes_get_the_cluster_id_of_the_folder(self):
        before = "us"
        for word in ("2026.10", "0", "false"):
            edit("us/bridge.yaml", f"cluster_id: {before}", f"cluster_id: {word}")
            before = word
            objects = self.render()
            self.assertEqual((as_text(files_of(objects)["bridge.yaml"])["cluster"]["cluster_id"],
                              as_text(objects["ConfigMap", "us-node"]["data"]["node.yaml"])["node"]["cluster_id"]), (word, word))

    def test_a_bridge_accepts_the_numbers_that_get_quotes(self):
        with open("us/bridge.yaml", "a", encoding="utf-8") as file:
            file.write("access_log: {file: /dev/stdout, sample: 1000000}\nkeepalive: 1.50s\n")
        sh(f"{CHART}/check us --set node.enabled=true")

    def test_a_name_whose_spelling_helm_has_lost_is_refused(self):
        for values, words in (("config: {cluster: {cluster_id: 2026.10}}", "config.cluster.cluster_id must be text, but Helm has read it as 2026.1"),
                              ("config: {bridge: {federation: no}}", "config.bridge.federation must be text"),
                              ("node: {config: {functions: [{name: f, exec: [run, 1.10]}]}}", "node.config.functions[0].exec[1] must be text")):
            with self.subTest(values):
                pathlib.Path("more").write_text(values)
                done = attempt(self.command("--set node.enabled=true -f more"))
                self.assertNotEqual(done.returncode, 0)
                self.assertIn(words, done.stdout)
        for word, is_warned in (("010", True), ("'010'", False)):
            pathlib.Path("more").write_text(f"config: {{cluster: {{cluster_id: {word}}}}}")
            self.assertEqual("# warning: config.cluster.cluster_id must be text" in sh(self.command("--set node.enabled=true -f more")), is_warned)

    def test_an_authority_and_a_list_in_der_arrive_under_any_name(self):
        pathlib.Path("ca.cnf").write_text("[ca]\ndefault_ca = own\n[own]\ndatabase = index\ndefault_md = sha256\n")
        sh("touch index; openssl ca -config ca.cnf -gencrl -crldays 9 -cert eu/authority/ca.pem -keyfile eu/authority/ca.key -out list.pem;"
           "cp eu/authority/ca.pem us/root.cer")
        original = pathlib.Path("us/bridge.yaml").read_text()
        for name in ("list.crl", "list.der"):
            sh(f"openssl crl -in list.pem -outform DER -out us/{name}")
            pathlib.Path("us/bridge.yaml").write_text(original)
            edit("us/bridge.yaml", "key_file: us-1.key", f"key_file: us-1.key, ca_file: root.cer, crl_file: {name}")
            files = files_of(self.render())
            self.assertEqual((files["root.cer"], files[name]), (pathlib.Path("us/root.cer").read_text(), pathlib.Path("list.pem").read_text()))
        sh(f"{CHART}/check us --set node.enabled=true")
        sh("cat eu/authority/ca.key >>us/root.cer")
        self.assertIn("left out us/root.cer", sh(f"{CHART}/values-from us >values"))

    def test_a_client_certificate_that_is_left_out_is_named(self):
        sh("cp us/us-1.pem us/peers/eu.d/client.pem; cp us/us-1.key us/peers/eu.d/client.key")
        with open("us/peers/eu.yaml", "a", encoding="utf-8") as link:
            link.write("wss_cert_file: eu.d/client.pem\nwss_key_file: eu.d/client.key\n")
        self.assertIn("left out us/peers/eu.d/client.pem", sh(f"{CHART}/values-from us >values"))

    def test_a_pod_that_never_starts_raises_an_alert(self):
        objects = self.render(f"{EVERYTHING} --namespace prod")
        groups = [group for (kind, _), item in objects.items() if kind == "PrometheusRule" for group in item["spec"]["groups"]]
        pathlib.Path("rules.yaml").write_text(json.dumps({"groups": groups}))
        # The labels of the Prometheus Operator.
        pods = {f"{name}-{ordinal}": f'{{job="{name}", namespace="prod", pod="{name}-{ordinal}", instance="{name}-{ordinal}:1", '
                                     f'container="{pod["spec"]["containers"][0]["name"]}"}}'
                for name, pod in (("us", bridge_pod(objects)), ("us-node", pod_of(objects["StatefulSet", "us-node"])))
                for ordinal in range(objects["StatefulSet", name]["spec"]["replicas"])}

        def case(broken, values, alert, severities=("critical",), ready="1x20"):
            series = [{"series": "up" + labels, "values": values if pod == broken else "1x20"} for pod, labels in pods.items()]
            series.append({"series": "mpreg_ready" + pods["us-0"], "values": ready})
            return {"interval": "1m", "input_series": [*series, {"series": "mpreg_build_info" + pods["us-0"], "values": "1x20"}],
                    "promql_expr_test": [{"expr": 'count by (alertname, severity) (ALERTS{alertname!="MpregNotReady", alertstate="firing"})', "eval_time": "20m",
                                          "exp_samples": [{"labels": f'{{alertname="{alert}", severity="{one}"}}', "value": 1} for one in severities]}]}
        tests = [case(None, "", None, []), case("us-1", "0x20", "MpregDown"), case("us-node-0", "0x20", "MpregDown"),
                 case("us-node-0", "1 stale", "MpregPodMissing"), case("us-1", "1 stale", "MpregPodMissing", ["warning"]),
                 *(case("us-1", "1 stale", "MpregPodMissing", ["warning", "critical"], ready) for ready in ("0x20", "1 stale"))]
        pathlib.Path("test.yaml").write_text(json.dumps({"rule_files": ["rules.yaml"], "tests": tests}))
        sh("promtool test rules test.yaml")
