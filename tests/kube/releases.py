# SPDX-License-Identifier: Apache-2.0
"""releases.py - steps that add a third federation as a partner of eu: one deployed without Helm's release, and one installed with the last release."""
import pathlib
import re

from commands import RELEASE, REPOSITORY, ROOT, VERSION, documented, sh, until
from federations import (
    IPV6,
    await_files,
    ctl,
    far_bridges,
    firing,
    get,
    partners_of,
    processes,
    service_url,
    sync_files,
)
from traffic import Calls

SANDBOX = f"--set service.type=ClusterIP{',cluster.ipFamily=IPv6' * IPV6}"


def peer_with_eu(federations, name):
    """Only eu is deployed."""
    shares = "--files-only --export 'example.*' --import 'example.*' --prefix"
    sh(f"mpregctl --config eu/bridge.yaml peer invite {name} --address eu-link-0.mpreg:9443 --address eu-link-1.mpreg:9443 {shares} {name}.;"
       f"mpregctl --config {name}/bridge.yaml peer accept eu-to-{name}.invitation {shares} eu.;"
       f"mpregctl --config eu/bridge.yaml peer accept {name}-to-eu.reply --files-only")
    federations.deploy("eu")


def await_links(name):
    for pod in (f"{name}-0", f"{name}-1"):
        until(f"{pod} has its links", lambda pod=pod: far_bridges(pod, "eu") == {"eu-0", "eu-1"})


def start_calls(federations, name):
    await_links(name)
    calls = [Calls(service_url(f"{name}-node"), "eu.example.hello", 10), Calls(service_url("eu-node"), f"{name}.example.hello", 10)]
    federations.calls += calls
    return calls


def restart(name):
    sh(f"kubectl rollout restart statefulset {name}; kubectl rollout status statefulset {name} --timeout 5m")
    assert {count for _, count in processes(name).values()} == {0}


def from_git(federations):
    """The federation oc follows "Deploy from git", and uses only `helm template` and `kubectl apply`."""
    *setup, command = (re.sub(r"\bus\b", "oc", line[4:]).replace("registry.example/mpreg-bridge", REPOSITORY).replace("--skip-tests", f"--skip-tests {SANDBOX}")
                       for line in documented("docs/tasks/kubernetes.md", "Deploy from git", r"us\$ "))
    # The authority's Secret comes late, and is the wrong one at first.
    sh(f"mpregctl init --federation oc --identity bridge.oc.example; cp -r oc/authority oc-authority; {setup[1]}; {command}")
    sh(setup[0].replace("oc/authority", "eu/authority"))
    logs = "kubectl logs --selector app.kubernetes.io/name=mpreg-renew,app.kubernetes.io/instance=oc"
    until("the job says why", lambda: "does not fit the value authority.cert" in sh(logs))
    assert not get("secret oc-tls").get("data")
    sh(f"kubectl delete secret oc-ca; {setup[0].replace('oc/authority', 'oc-authority')}; kubectl rollout status statefulset oc --timeout 8m")
    before, secrets = processes("oc"), get("secret oc-admin")["data"]
    assert not re.search(r" (created|pruned)$", sh(command), re.MULTILINE)

    peer_with_eu(federations, "oc")
    sh(command)
    await_files("oc")
    calls = start_calls(federations, "oc")
    assert processes("oc") == before

    policy = pathlib.Path("oc/peers/eu.d/policy.yaml")
    good = policy.read_text()
    policy.write_text(good.replace("action: accept", "action: acept"))
    sh(command)
    sh("""kubectl patch secret oc-admin --patch '{"stringData": {"token": "the-second-token-of-oc"}}'""")
    sync_files("oc")
    until("the new token works", lambda: sh("kubectl exec oc-0 -- env MPREG_TOKEN=the-second-token-of-oc mpregctl link enable eu"))
    restart("oc")
    for pod in before:
        until(f"{pod} alerts", lambda pod=pod: "reload-refused" in firing(pod))
        assert "config.fallback" in sh(f"kubectl logs {pod}")
    await_links("oc")
    policy.write_text(good)
    sh(command)
    await_files("oc")

    before = processes("oc")
    for item in calls:
        item.stop()
    sh(f"mpregctl --config oc/bridge.yaml peer remove eu --files-only; rm -r oc/peers; {command}")
    await_files("oc")
    assert not any(map(partners_of, before)) and processes("oc") == before
    assert get("secret oc-admin")["data"]["read-token"] == secrets["read-token"]
    sh(f"kubectl delete secret oc-admin oc-tls; {command}")
    for repair in documented("docs/tasks/kubernetes.md", "Deploy from git", "kubectl create job"):
        sh(re.sub(r"\bus\b", "oc", repair))
    until("the Secrets are filled again", lambda: "token" in get("secret oc-admin").get("data", {}) and "tls.crt" in get("secret oc-tls").get("data", {}))
    sh("mpregctl --config eu/bridge.yaml peer remove oc --files-only")
    federations.deploy("eu")


def chart_upgrade(federations):
    """The federation me is installed with the chart and image of the last release, and upgraded with the values that Helm has stored."""
    sh(f"mkdir released; git -c safe.directory='*' -C {ROOT} archive {RELEASE} deploy | tar -x -C released;"
       "mpregctl init --federation me --identity bridge.me.example")
    peer_with_eu(federations, "me")
    sh(f"released/deploy/helm/values-from me | helm install me released/deploy/helm -f - --wait {SANDBOX}"
       f" --set image.repository={REPOSITORY},image.tag=released,node.enabled=true,node.image={REPOSITORY}:released")
    start_calls(federations, "me")
    secrets, node = get("secret me-admin")["data"], get("pod me-node-0")["metadata"]["uid"]

    sh(f"helm upgrade me deploy/helm --reuse-values --set image.tag={VERSION} --wait; kubectl rollout status statefulset me --timeout 5m; helm test me")
    assert {ctl(pod, "status")["version"] for pod in processes("me")} == {VERSION}
    before = processes("me")
    sh("deploy/helm/values-from me | helm upgrade me deploy/helm -f - --reuse-values --wait; helm test me")
    assert processes("me") == before
    assert (get("secret me-admin")["data"], get("pod me-node-0")["metadata"]["uid"]) == (secrets, node)

    sh("helm rollback me 1 --wait; kubectl rollout status statefulset me --timeout 5m")
    await_links("me")
    assert get("secret me-admin")["data"] == secrets
