# SPDX-License-Identifier: Apache-2.0
"""federations.py - the releases us and eu in one namespace, and what an operator does to them. The public methods are steps."""
import base64
import hashlib
import json
import os
import pathlib
import re
import shlex
import signal
import subprocess
import time

from commands import (
    RELEASE,
    REPOSITORY,
    ROOT,
    VERSION,
    attempt,
    documented,
    edit,
    sh,
    until,
)
from traffic import Calls, Publications, call

REFERENCE = os.environ.get("REFERENCE")
# An MPREG server keeps a route for 30 s, so a fault of a step can show this much later.
ROUTE_SECONDS = 35
IPV6 = os.environ.get("KUBE_IP_FAMILY") == "IPv6"


def get(what):
    return json.loads(sh(f"kubectl get {what} -o json"))


def in_url(address):
    return f"[{address}]" if ":" in address else address


def service_url(name):
    return f"ws://{get(f'service {name}')['spec']['clusterIP']}:9101"


def ctl(pod, words):
    return json.loads(sh(f"kubectl exec {pod} -- mpregctl -o json {words} || [ $? = 2 ]").partition("\ncommand terminated")[0])


def pods_of(release):
    return {pod["metadata"]["name"]: pod for pod in get(f"pods -l app.kubernetes.io/name=mpreg-bridge,app.kubernetes.io/instance={release}")["items"]}


def processes(release):
    """What changes when a pod is replaced or its container restarts."""
    return {name: (pod["metadata"]["uid"], pod["status"]["containerStatuses"][0]["restartCount"]) for name, pod in pods_of(release).items()}


def files_of(release):
    volume = get(f"statefulset {release}")["spec"]["template"]["spec"]["volumes"][0]
    return get(f"configmap {volume['projected']['sources'][0]['configMap']['name']}")["data"]


def is_ready(pod):
    return any(item["type"] == "Ready" and item["status"] == "True" for item in get(f"pod {pod}")["status"]["conditions"])


def far_bridges(pod, federation):
    return {link["far_bridge"] for link in ctl(pod, "links")["links"] if link["state"] == "up" and link["federation"] == federation}


def own_certificate(pod):
    return next(item for item in ctl(pod, "cert show")["certificates"] if item["kind"] == "certificate" and "bridge.us" in item["names"])


def sync_files(release):
    """A changed annotation makes the kubelet bring changed files at once, instead of within a minute."""
    sh(f"kubectl annotate pods {' '.join(pods_of(release))} --overwrite sync={time.time()}")


def await_files(release, pods=None):
    """Until the pods use the files of the release's ConfigMap."""
    digest = hashlib.sha256(files_of(release)["bridge.yaml"].encode()).hexdigest()
    sync_files(release)
    for pod in pods or pods_of(release):
        until(f"{pod} uses the files", lambda pod=pod: ctl(pod, "status")["config_digest"] == digest and not ctl(pod, "status")["reload_refused"])


def firing(pod):
    return {alert["rule"] for alert in ctl(pod, "alerts")["alerts"] if alert["state"] == "firing"}


def partners_of(pod):
    return {link["federation"] for link in ctl(pod, "links")["links"]}


def patch_secret(name, files):
    sh(f"kubectl patch secret {name} --patch-file /dev/stdin", json.dumps({"stringData": files}))


def make_namespace(name):
    sh(f"kubectl create namespace {name}; kubectl label namespace {name} pod-security.kubernetes.io/enforce=restricted")


class Federations:
    def __init__(self, images):
        self.images, self.server = images, None
        self.calls, self.publications = [], []
        self.options = {release: " --set cluster.ipFamily=IPv6" if IPV6 else "" for release in ("us", "eu")}
        self.commands = [re.sub(r"(us|eu)-(\d)\.example", r"\1-link-\2.mpreg", command[4:]).replace("registry.example/mpreg-bridge", REPOSITORY)
                         for command in documented("docs/tasks/kubernetes.md", "Install", r"(?:us|eu)\$ ")]

    def _helm(self, release):
        command = next(command for command in self.commands if f"--install {release} " in command)
        # No load balancer gives a Service an address here, and --wait would wait for one.
        return f"{command} --set service.type=ClusterIP{self.options[release]}"

    def _upgrade(self, release, more=""):
        self.options[release] += f" {more}"
        sh(self._helm(release))

    def deploy(self, release):
        """Not a step: upgrade the release to its folder, and wait until its pods use that."""
        self._upgrade(release)
        await_files(release)

    def _await_mesh(self):
        """Each bridge has links to the two that its partner has named."""
        for own, far in (("us", "eu"), ("eu", "us")):
            for pod in pods_of(own):
                until(f"{pod} has its links", lambda pod=pod, far=far: {f"{far}-0", f"{far}-1"} <= far_bridges(pod, far))

    def _await_rollout(self, release, before):
        sh(f"kubectl rollout status statefulset {release} --timeout 8m")
        after = processes(release)
        assert all(after[name][0] != before[name][0] and after[name][1] == 0 for name in before), (before, after)

    def _settle(self):
        self._await_mesh()
        if REFERENCE:
            time.sleep(ROUTE_SECONDS)  # not a wait for a condition: the calls of this time are part of the measurement

    def _start_server(self):
        address = in_url(get("node sandbox")["status"]["addresses"][0]["address"])
        seed = f"ws://{in_url(get('pod us-node-0')['status']['podIP'])}:9101"
        path = os.pathsep.join(filter(None, [REFERENCE, os.environ.get("PYTHONPATH")]))
        with open("/var/log/server.log", "wb") as log:
            subprocess.Popen([*shlex.split(os.environ.get("REFERENCE_PYTHON", "python3.14")), ROOT / "tests/kube/server.py", address, "us", seed],
                             env={**os.environ, "PYTHONPATH": path, "LOGURU_DIAGNOSE": "NO"}, stdout=log, stderr=log)
        self.server = f"ws://{address}:9101"
        for pod in pods_of("us"):
            until(f"{pod} has met the server", lambda pod=pod: re.search(rf"peer\.up.*{re.escape(self.server)}", sh(f"kubectl logs {pod}")))

    def _load_server(self):
        server, far = self.server, service_url("eu-node")
        self.calls += [Calls(server, "eu.example.hello", 5), Calls(far, "us.example.server", 5)]
        self.publications += [Publications(server, "news.server", far, "us.news.server", 5), Publications(far, "news.server", server, "eu.news.server", 5)]

    def install(self):
        sh(f"{ROOT}/tests/kube/cluster {self.images}; ln -s {ROOT}/deploy deploy")
        make_namespace("mpreg")
        sh("kubectl config set-context --current --namespace mpreg")
        assert len(self.commands) <= 8
        for command in self.commands[:-1]:
            release = re.search(r"--install (\w+)", command)
            topics = " --export-topic 'news.*' --import-topic 'news.*'" if "--export" in command else ""
            sh(self._helm(release[1]) if release else command + topics)
            # A server that joins while publications cross has a gap, of which `doctor` rightly warns.
            if REFERENCE and release and release[1] == "us":
                self._start_server()
        assert until("the documented call", lambda: sh(self.commands[-1]), 30) == '"hello"\n'
        self._await_mesh()
        self.calls += [Calls(service_url("us-node"), "eu.example.hello", 20), Calls(service_url("eu-node"), "us.example.hello", 20)]
        self.publications += [Publications(service_url(f"{own}-node"), "news.node", service_url(f"{far}-node"), f"{own}.news.node", 20)
                              for own, far in (("us", "eu"), ("eu", "us"))]
        if REFERENCE:
            self._load_server()

    def tools(self):
        for command in documented("docs/tasks/kubernetes.md", "Check", "helm|kubectl exec us-0 -- mpregctl links"):
            sh(command)
        # us has looked for the partner's names before they existed, and the cluster's DNS caches that answer.
        until("doctor finds the partner's names", lambda: ctl("us-0", "doctor"), 60)
        # The sandbox has no NTP.
        faults = [check for check in ctl("us-0", "doctor")["checks"] if check["state"] in ("failed", "warning") and check["group"] != "clocks"]
        assert not faults, faults
        sh("kubectl exec us-0 -- mpregctl reload")
        assert "eu" in sh("kubectl exec us-0 -- mpregctl peer list")
        holders = {pod["metadata"]["labels"]["app.kubernetes.io/name"] for pod in get("pods")["items"] if "us-authority" in json.dumps(pod["spec"])}
        assert holders == {"mpreg-renew"}, holders
        self._await_all_carry()

    def _await_all_carry(self):
        def carries(pod):
            lines = sh(f"kubectl exec {pod} -- curl -sk https://localhost:9180/metrics").splitlines()
            return any(line.startswith("mpreg_function_calls_total") and float(line.split()[-1]) > 0 for line in lines)
        for pod in (*pods_of("us"), *pods_of("eu")):
            until(f"{pod} carries calls", lambda pod=pod: carries(pod))

    def rollout(self):
        before = processes("us")
        sh("kubectl rollout restart statefulset us")
        self._await_rollout("us", before)
        self._settle()

    def deletion(self):
        sh("kubectl delete pod us-0 eu-1")
        self._settle()

    def blocked_scaling(self):
        """A new pod with an empty volume does not serve a blocked partner. Calls fail during the block; the runner only reports those."""
        sh("kubectl exec us-0 -- mpregctl link disable eu --all")
        self._upgrade("us", "--set replicas=3")
        assert [link["state"] for link in ctl("us-2", "links")["links"]] == ["disabled"]
        assert "link.up" not in sh("kubectl logs us-2")
        assert not far_bridges("eu-0", "us")
        sh("kubectl exec us-2 -- mpregctl link enable eu --all")
        self._await_mesh()
        self._upgrade("us", "--set replicas=2")
        until("two bridges are left", lambda: len(pods_of("us")) == 2)
        for pod in pods_of("us"):
            sh(f"kubectl exec {pod} -- mpregctl status --forget us-2")
        self._settle()
        for calls in self.calls:
            until(calls.name, calls.works)

    def scaling(self):
        self._upgrade("us", "--set replicas=4")
        assert len(pods_of("us")) == 4
        self._await_mesh()
        self._await_all_carry()
        self._upgrade("us", "--set replicas=2")
        until("two bridges are left", lambda: len(pods_of("us")) == 2)
        for pod in pods_of("us"):
            sh(f"kubectl exec {pod} -- sh -ec 'mpregctl status --forget us-2; mpregctl status --forget us-3'")
        self._settle()

    def policy(self):
        """A second name for an import, without a restart."""
        before = processes("us")
        edit("us/peers/eu.d/policy.yaml", "\nimport:\n  rules:\n",
             "\nimport:\n  rules:\n    - {id: second, match: {function: example.second}, set: {function: renamed.second}, action: accept}\n")
        functions = [{"name": f"example.{name}", "exec": ["sed", "-u", 's/,.*/,"result":"hello"}/']} for name in ("hello", "second")]
        self._upgrade("eu", f"--set-json {shlex.quote('node.config.functions=' + json.dumps(functions))}")
        self._upgrade("us")
        sync_files("us")
        sh("kubectl annotate pod eu-node-0 sync=now")
        for pod in before:
            until(f"{pod} has the policy", lambda pod=pod: "renamed.second" in json.dumps(ctl(pod, "functions")))
        assert call(service_url("us-node"), "renamed.second") == "hello"
        assert processes("us") == before

    def invalid_policy(self):
        before = files_of("us")
        for name, change, error in (
                ("policy.yaml", lambda text: text.replace("action: accept", "action: acept"), "acept"),
                ("policy.yaml", lambda text: text + "tests: [{name: wrong, export: {function: example.a}, expect: {action: reject}}]", "1 failed"),
                ("policy.yaml", lambda text: text + "assert: [{never: {export: {function: example.a}}}]", "1 broken"),
                ("ca.pem", lambda text: text[:200], "ca.pem")):
            path = pathlib.Path("us/peers/eu.d", name)
            good = path.read_text()
            path.write_text(change(good))
            assert attempt(self._helm("us")).returncode != 0
            assert error in sh("kubectl logs job/us-check --all-containers")
            assert files_of("us") == before
            path.write_text(good)

    def mistakes(self):
        """A typo for the nodes, a rollback to that revision, the partner's folder, and another volume."""
        before = files_of("us"), get("configmap us-node")["data"]
        assert attempt(f"{self._helm('us')} --set node.config.functons=1").returncode != 0
        assert "functons" in sh("kubectl logs job/us-check --all-containers")
        revisions = {item["status"]: item["revision"] for item in json.loads(sh("helm history us -o json"))}
        assert attempt(f"helm rollback us {revisions['failed']}").returncode != 0
        assert (files_of("us"), get("configmap us-node")["data"]) == before
        sh(f"helm rollback us {revisions['deployed']}")
        for command in (self._helm("us").replace("values-from us", "values-from eu"), f"{self._helm('us')} --set persistence.size=2Gi"):
            assert "cannot change" in attempt(command).stdout
        assert (files_of("us"), get("configmap us-node")["data"]) == before

    def renamed_file(self):
        """The first new pod cannot be scheduled, and the old one takes the new files by a reload."""
        before = processes("us")
        sh("mv us/peers/eu.d/ca.pem us/peers/eu.d/next.pem")
        edit("us/peers/eu.yaml", "ca.pem", "next.pem")
        sh(f"{self._helm('us').replace(' --wait', '')} --set resources.requests.cpu=1000")
        until("the new pod is pending", lambda: get("pod us-1")["status"]["phase"] == "Pending")
        await_files("us", ["us-0"])
        sh("kubectl exec us-0 -- sh -ec 'test -s /etc/mpreg/peers/eu.d/next.pem; test ! -e /etc/mpreg/peers/eu.d/ca.pem'")
        assert far_bridges("us-0", "eu") == {"eu-0", "eu-1"}
        sh("mv us/peers/eu.d/next.pem us/peers/eu.d/ca.pem")
        edit("us/peers/eu.yaml", "next.pem", "ca.pem")
        self._upgrade("us")
        await_files("us")
        assert processes("us")["us-0"] == before["us-0"]
        self._settle()

    def guard(self):
        """An upgrade that the guard refuses fails `helm test`, and is still refused after a rollout."""
        path = pathlib.Path("us/peers/eu.d/policy.yaml")
        good = path.read_text() + "guard: {withdraw_max: 20%}\n"
        path.write_text(good)
        self.deploy("us")
        path.write_text(good.replace("example.*", "other.*"))
        self._upgrade("us")
        sync_files("us")
        done = attempt("helm test us --logs")
        assert done.returncode != 0 and re.search("has refused a reload of the release's files.*guard.withdraw_max", done.stdout), done.stdout
        before = processes("us")
        sh("kubectl rollout restart statefulset us")
        self._await_rollout("us", before)
        for pod in before:
            until(f"{pod} alerts", lambda pod=pod: "reload-refused" in firing(pod))
        path.write_text(good)
        self.deploy("us")
        sh("helm test us")
        self._settle()

    def authority(self):
        """The recipe of the manual. Before it, a new authority that the partner does not know stops the rollout."""
        before = processes("us")
        sh("mv us/authority kept; mpregctl cert ca --out us/authority")
        sh(self._helm("us").replace(" --wait", ""))
        until("the new pod is refused", lambda: sync_files("us") or "certificate was refused" in sh("kubectl exec us-1 -- curl -sk https://localhost:9180/readyz/rollout"))
        assert processes("us")["us-0"] == before["us-0"] and own_certificate("us-0")["issuer"] == "CN=us"
        sh("rm -r us/authority; mv kept us/authority")
        self.deploy("us")
        self._await_mesh()

        before, code = {release: processes(release) for release in ("us", "eu")}, ""
        for command in documented("docs/tasks/kubernetes.md", "Replace the authority", r"(?:us|eu)\$ (?!kubectl|mv us-secrets)"):
            output = sh(command[4:].replace("CODE", code))
            if "peer update" in command:
                code = re.search(r"Code of the update: (\S+)", output)[1]
            elif "peer accept" in command or "cert issue" in command:
                self.deploy(command[:2])
                sh(f"helm test {command[:2]}")
        self._await_rollout("us", before["us"])
        assert processes("eu") == before["eu"]
        assert {own_certificate(pod)["issuer"] for pod in before["us"]} == {"CN=us-2036"}
        assert sh("kubectl exec eu-0 -- cat /etc/mpreg/peers/us.d/ca.pem") == pathlib.Path("us/authority/ca.pem").read_text()
        self._settle()

    def renewal(self):
        """The CronJob finds a certificate that is due, by its schedule."""
        before = processes("us")
        self._upgrade("us", "--set 'certificate.schedule=* * * * *'")
        pathlib.Path("tls.key").write_bytes(base64.b64decode(get("secret us-tls")["data"]["tls.key"]))
        pathlib.Path("ca.cnf").write_text("[ca]\ndefault_ca=own\n[own]\ndatabase=index\nnew_certs_dir=.\nrand_serial=yes\ndefault_md=sha256\n"
                                          "policy=names\ncopy_extensions=copy\n[names]\ncommonName=supplied\n")
        sh("touch index; openssl req -new -key tls.key -subj /CN=due -addext subjectAltName=DNS:bridge.us.example"
           " -addext extendedKeyUsage=serverAuth,clientAuth -out due.csr;"
           "openssl ca -batch -notext -config ca.cnf -cert us/authority/ca.pem -keyfile us/authority/ca.key -in due.csr -out due.pem"
           " -startdate $(date -ud '-70 days' +%y%m%d%H%M%SZ) -days 20; cat us/authority/ca.pem >>due.pem")
        patch_secret("us-tls", {"tls.crt": pathlib.Path("due.pem").read_text()})

        def is_renewed():
            sync_files("us")
            return all(item["subject"] == "CN=due" and item["days_left"] > 80 for item in map(own_certificate, before))
        until("both bridges use the renewed certificate", is_renewed)
        renewed = get("secret us-tls")["data"]
        self._upgrade("us", "--set 'certificate.schedule=0 0 1 1 *'")
        until("the jobs have ended", lambda: all(job["status"].get("succeeded") for job in get("jobs -l app.kubernetes.io/name=mpreg-renew")["items"]))
        assert get("secret us-tls")["data"] == renewed
        assert processes("us") == before
        self._await_mesh()

    def bad_secret(self):
        """A damaged certificate, then one of a foreign authority with a rollout."""
        before = processes("us")
        good = {key: base64.b64decode(value).decode() for key, value in get("secret us-tls")["data"].items()}
        patch_secret("us-tls", {"tls.crt": "damaged"})
        sync_files("us")
        until("the bridge reports the file", lambda: ctl("us-0", "cert show")["refused"])
        sh("mpregctl cert ca --out foreign; mpregctl cert issue --ca foreign --name bridge --dns bridge.us.example --out foreign/tls")
        patch_secret("us-tls", {"tls.crt": pathlib.Path("foreign/tls.pem").read_text(), "tls.key": pathlib.Path("foreign/tls.key").read_text()})
        sync_files("us")
        sh("kubectl rollout restart statefulset us")
        until("the new pod is refused", lambda: "certificate was refused" in sh("kubectl exec us-1 -- curl -sk https://localhost:9180/readyz/rollout")
              and processes("us")["us-1"] != before["us-1"])
        assert attempt("kubectl rollout status statefulset us --timeout 45s").returncode != 0
        assert not is_ready("us-1") and far_bridges("us-0", "eu") == {"eu-0", "eu-1"}
        assert processes("us")["us-0"] == before["us-0"] and "deletionTimestamp" not in pods_of("us")["us-0"]["metadata"]
        assert "does not trust" in attempt("kubectl exec us-1 -- mpregctl doctor").stdout
        patch_secret("us-tls", good)
        sync_files("us")
        self._await_rollout("us", before)
        self._settle()

    def partners(self):
        """A partner that never answers comes by a reload, does not stop a rollout, and goes by a reload with --reuse-values."""
        before = processes("us")
        sh("mpregctl init --federation sa --identity bridge.sa.example;"
           "mpregctl --config sa/bridge.yaml peer invite us --files-only --address sa.example:443;"
           "mpregctl --config us/bridge.yaml peer accept sa-to-us.invitation --files-only")
        self.deploy("us")
        assert {"port": 443, "protocol": "TCP"} in get("networkpolicy us")["spec"]["egress"][-1]["ports"]
        assert all("sa" in partners_of(pod) for pod in before) and processes("us") == before
        sh("kubectl rollout restart statefulset us")
        self._await_rollout("us", before)

        before = processes("us")
        sh("mpregctl --config us/bridge.yaml peer remove sa --files-only; deploy/helm/values-from us | helm upgrade us deploy/helm -f - --reuse-values")
        await_files("us")
        assert all(partners_of(pod) == {"eu"} for pod in before) and processes("us") == before
        self._settle()

    def upgrade(self):
        """The federation ap runs the manifests and programs of the last release, and follows the README of deploy/kubernetes."""
        sh(f"mkdir ap; git -c safe.directory='*' -C {ROOT} archive {RELEASE}:deploy/kubernetes | tar -x -C ap; cd ap;"
           r"sed -i 's/\bus\b/ap/g' *; mv us-eu.yaml ap-eu.yaml; sed -i /monitor.yaml/d kustomization.yaml;"
           r"sed -n 's/^       \(mkdir\|mpregctl\|cp\|openssl\)/\1/p' README.md | sh -e; cp ../eu/authority/ca.pem secret/ca.pem")
        for number in range(2):
            edit("ap/bridge.yaml", f"eu-{number}.example:9443", f"eu-link-{number}.mpreg:9443")
        edit("ap/ap-eu.yaml", '{function: "eu.**"}', '{function: example.hello}, set: {function: eu.example.hello}')
        if IPV6:
            edit("ap/bridge.yaml", "0.0.0.0", "[::]")
            edit("ap/bridge.yaml", "ws://${POD_IP}", "ws://[${POD_IP}]")
        with open("ap/kustomization.yaml", "a", encoding="utf-8") as file:
            file.write(f"images: [{{name: mpreg-bridge, newName: {REPOSITORY}, newTag: released}}]\n")
        sh("mkdir eu/peers/ap.d; cp ap/authority/ca.pem eu/peers/ap.d; sed 's/: us$/: ap/; /^import:/,$d' eu/peers/us.d/policy.yaml >eu/peers/ap.d/policy.yaml")
        pathlib.Path("eu/peers/ap.yaml").write_text("{name: ap, federation: ap, max_bridges: 4, accept: true, ca_file: ap.d/ca.pem,"
                                                    " identity: bridge.ap.example, policy: ap.d/policy.yaml}\n")
        make_namespace("ap")
        sh(f"helm template mpreg deploy/helm -n ap -s templates/node.yaml --set image.repository={REPOSITORY},node.enabled=true,replicas=0"
           f" --set config.bridge.federation=ap,certificate.existingSecret=none{' --set cluster.ipFamily=IPv6' * IPV6} 2>/dev/null | kubectl apply -f -")
        edit("ap/bridge.yaml", "mpreg-node-0.mpreg-node", "mpreg-node")
        sh("kubectl -n ap apply -k ap")
        self._upgrade("eu")
        sh("kubectl -n ap rollout status statefulset mpreg-bridge --timeout 5m")
        for pod in ("mpreg-bridge-0", "mpreg-bridge-1"):
            until(f"{pod} has its link", lambda pod=pod: far_bridges(f"-n ap {pod}", "eu"))
        self.calls.append(Calls(service_url("-n ap mpreg-node"), "eu.example.hello", 20))

        sh("cp deploy/kubernetes/{bridges,services,disruption-budget,network-policy}.yaml ap")
        edit("ap/kustomization.yaml", "newTag: released", f"newTag: {VERSION}")
        sh("kubectl -n ap apply -k ap; kubectl -n ap rollout status statefulset mpreg-bridge --timeout 5m")
        for pod in ("-n ap mpreg-bridge-0", "-n ap mpreg-bridge-1"):
            assert ctl(pod, "status")["version"] == VERSION
            until(f"{pod} has both links", lambda pod=pod: far_bridges(pod, "eu") == {"eu-0", "eu-1"})
            sh(f"kubectl exec {pod} -- mpregctl reload")
        self._settle()

    def wss(self):
        """A third release with TLS inside its cluster, and a certificate for links in the form of cert-manager's."""
        names = " ".join(f"--dns '{name}.mpreg.svc'" for name in ("*.af", "*.af-nodes", "af-node"))
        sh("mpregctl init --federation af --identity bridge.af.example;"
           f"mpregctl cert issue --ca af/authority --name cluster {names} --out cluster; openssl x509 -in af/af-1.pem -out leaf.pem;"
           "secret() { kubectl create secret generic $1 --type kubernetes.io/tls --from-file tls.crt=$2,tls.key=$3,ca.crt=af/authority/ca.pem; };"
           "secret af-cluster cluster.pem cluster.key; secret af-own leaf.pem af/af-1.key;"
           f"deploy/helm/values-from af | helm install af deploy/helm -f - --wait --set image.repository={REPOSITORY},node.enabled=true,node.replicas=2"
           f" --set service.enabled=false,persistence.enabled=false,cluster.tlsSecret=af-cluster,certificate.existingSecret=af-own,authority.key="
           f"{',cluster.ipFamily=IPv6' * IPV6}")
        assert sh("kubectl exec af-0 -- mpregctl call example.hello") == '"hello"\n'
        until("the siblings answer", lambda: "af-1" in sh("kubectl exec af-0 -- mpregctl status --all"))
        sh("helm uninstall af --wait")

    def kill(self):
        """Calls that are in the killed bridge fail, and an MPREG server's for up to 45 s. The runner only reports those."""
        before = processes("us")["us-0"]
        container = pods_of("us")["us-0"]["status"]["containerStatuses"][0]["containerID"].rpartition("/")[2]
        os.kill(int(re.search(rf"{container} +(\d+)", sh("ctr --namespace k8s.io tasks list"))[1]), signal.SIGKILL)
        until("the container has restarted", lambda: processes("us")["us-0"] == (before[0], before[1] + 1) and is_ready("us-0"))
        self._settle()
        for calls in self.calls:
            until(calls.name, calls.works)
