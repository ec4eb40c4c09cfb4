# SPDX-License-Identifier: Apache-2.0
"""containers.py - the image and docker/compose.yaml, under podman with Docker's command line and API."""
import json
import os
import pathlib
import resource
import subprocess

from commands import REPOSITORY, ROOT, VERSION, attempt, documented, edit, sh, until


def start_podman(images):
    if os.path.exists("/run/docker.sock"):
        return
    files = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    pathlib.Path("/etc/containers/containers.conf").write_text(f"""
        [containers]
        # Podman's defaults may be above the hard limits.
        default_ulimits = ["nofile={files}:{files}", "nproc=4096:4096"]
        init_path = "/usr/bin/catatonit"
        [engine]
        cgroup_manager = "cgroupfs"
        events_logger = "file"
        runtime = "runc"
        [network]
        network_backend = "netavark"
        """)
    sh(f"podman load --input {images}/mpreg-bridge-{VERSION}.tar; podman tag {REPOSITORY}:{VERSION} mpreg-bridge")
    subprocess.Popen(["podman", "system", "service", "--time", "0", "unix:///run/docker.sock"],
                     stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
    until("podman listens", lambda: os.path.exists("/run/docker.sock"))


def inspect(name):
    return json.loads(sh(f"podman inspect {name}"))[0]


def await_healthy(name):
    until(f"{name} is healthy", lambda: attempt(f"podman healthcheck run {name}").returncode == 0, 60)


def docker(images):
    """The commands of docs/tasks/installation.md, on a folder of an ordinary user."""
    start_podman(images)
    assert inspect("mpreg-bridge")["Config"]["User"] == "10001:10001"
    labels = inspect("mpreg-bridge")["Config"]["Labels"]
    assert [labels[f"org.opencontainers.image.{key}"] for key in ("title", "version", "licenses")] == ["mpreg-bridge", VERSION, "Apache-2.0"], labels
    *preparation, run, status, renew = documented("docs/tasks/installation.md", "Containers", "mpregctl|mv|mkdir|docker run|docker exec")
    sh(" && ".join([*preparation, "chown -R 1000:1000 us us-ca.key"]))
    sh("id() { echo 1000; }; " + run.replace("docker", "podman"))
    await_healthy("us")
    assert "us-1" in sh(status.replace("docker", "podman"))
    assert inspect("us")["Config"]["StopTimeout"] == 90

    assert sh("podman exec us grep -rl 'PRIVATE KEY' /etc/mpreg") == "/etc/mpreg/us-1.key\n"
    sh("podman exec us sh -c 'cd /etc/mpreg && ! cat authority/ca.key && ! touch peers/new.yaml && ! touch bridge.yaml'")
    sh(f"{renew} --force")
    until("the bridge has the new certificate", lambda: "certificate.renewed" in sh("podman logs us 2>&1"))

    sh("mpregctl cert issue --ca us/authority --name admin --dns admin.example --out us/admin; chown 1000:1000 us/admin.*")
    edit("us/bridge.yaml", "token_file: token", "token_file: token, tls: {cert_file: admin.pem, key_file: admin.key}")
    sh("podman stop us; podman start us")
    await_healthy("us")
    sh("podman exec us mpregctl reload")
    check = "podman exec --env MPREG_ADMIN={} us /usr/local/lib/mpreg/healthcheck"
    sh(check.format("https://127.0.0.1:9180"))
    assert attempt(check.format("127.0.0.1:9179")).returncode == 1
    sh("podman stop us")
    assert inspect("us")["State"]["ExitCode"] == 0
    sh("podman rm us; rm -r us us-ca.key")


def compose(images):
    start_podman(images)
    command = f"DOCKER_HOST=unix:///run/docker.sock docker-compose --file {ROOT}/docker/compose.yaml"
    sh(f"{command} up --detach --no-build --pull never")
    call = "podman exec mpreg-demo-{0}-node-1-1 mpregctl call --url ws://{0}-node-1:{1} {2}"
    until("us calls eu", lambda: sh(call.format("us", 9101, "eu.text.upper hello")) == '"HELLO"\n')
    until("eu calls us", lambda: sh(call.format("eu", 9201, "us.math.add 2 3")) == "5\n")
    assert "Command not found" in attempt(call.format("eu", 9201, "us.vault.open")).stdout
    for name in ("us-bridge", "eu-bridge", "us-node-1"):
        await_healthy(f"mpreg-demo-{name}-1")
    assert inspect("mpreg-demo-us-bridge-1")["Config"]["StopTimeout"] == 90
    sh(f"{command} down --volumes")
