# SPDX-License-Identifier: Apache-2.0
"""files.py - configurations and policies as users write them, and what they load to.

files/ has them: node-*, bridge-* and policy-*; in files/refused/ those that have something wrong with them.
"""
import json
import os
import shutil
import subprocess
import tempfile

import yaml
from record import Items
from world import PATIENCE_SECONDS, program

HERE = os.path.dirname(os.path.abspath(__file__))
DAEMONS = {"node": "mpreg-node", "bridge": "mpreg-bridge"}
ENVIRONMENT = {"RELEASED_CLUSTER": "us"}
# What a question is about that does not say `at`.
MOMENT = "2026-12-18"


class Folder:
    """The files in a folder of their own, with the certificates that they name."""

    def __init__(self):
        self.path = tempfile.mkdtemp(prefix="mpreg-released.")
        shutil.copytree(os.path.join(HERE, "files"), self.path, dirs_exist_ok=True)
        shutil.copytree(os.path.join(HERE, "files", "refused"), self.path, dirs_exist_ok=True)
        os.mkdir(os.path.join(self.path, "workers"))
        with open(os.path.join(self.path, "token"), "w", encoding="ascii") as file:
            file.write("no-secret-of-anybody\n")
        os.chmod(os.path.join(self.path, "token"), 0o600)
        self.run("mpregctl", "cert", "ca", "--out", ".")
        for bridge in ("us-1", "ap-1"):
            self.issue(bridge, "--federation", bridge[:2], "--bridge", bridge)
        self.issue("node", "--name", "node", "--ip", "127.0.0.1")
        self.revoke_nothing()

    def issue(self, out, *whom):
        self.run("mpregctl", "cert", "issue", "--ca", ".", "--out", out, *whom)

    def revoke_nothing(self):
        """A list of revocations without any."""
        settings = "[ca]\ndefault_ca = a\n[a]\ndatabase = index\ndefault_md = sha256\n"
        for name, text in (("index", ""), ("openssl.cnf", settings)):
            with open(os.path.join(self.path, name), "w", encoding="ascii") as file:
                file.write(text)
        subprocess.run(["openssl", "ca", "-gencrl", "-config", "openssl.cnf", "-keyfile", "ca.key", "-cert", "ca.pem",
                        "-crldays", "2", "-out", "crl.pem"], cwd=self.path, check=True, capture_output=True)

    def run(self, name, *arguments):
        return subprocess.run([program(name), *arguments], cwd=self.path, env={**os.environ, **ENVIRONMENT}, text=True,
                              capture_output=True, stdin=subprocess.DEVNULL, timeout=PATIENCE_SECONDS, check=False)

    def json(self, *arguments):
        """The lines of an answer of mpregctl."""
        return [json.loads(line) for line in self.run("mpregctl", "-o", "json", *arguments).stdout.splitlines()]

    def close(self):
        shutil.rmtree(self.path)


def observe_configuration(folder, name, items):
    done = folder.run(DAEMONS[name.split("-")[0]], "--check", "--config", name)
    items.see(f"{name}: exit code", done.returncode)
    if done.returncode == 0:
        items.see_values(name, yaml.safe_load(done.stdout.replace(folder.path, "FOLDER")))


def questions(folder, name):
    """The functions that the tests in a policy are about, as arguments of `policy explain`."""
    with open(os.path.join(folder.path, name), encoding="utf-8") as file:
        tests = yaml.load(file, yaml.BaseLoader).get("tests", [])
    for test in tests:
        direction = "export" if "export" in test else "import"
        about = {"at": MOMENT, **test[direction]}
        yield test["name"], direction, [f"{key}={value if isinstance(value, str) else ','.join(value)}"
                                        for key, value in about.items()]


def observe_policy(folder, name, items):
    for verb in ("check", "test", "prove"):
        items.see(f"{name}: exit code of policy {verb}", folder.run("mpregctl", "policy", verb, name).returncode)
    formatted = folder.run("mpregctl", "policy", "fmt", name)
    items.see(f"{name}: exit code of policy fmt", formatted.returncode)
    if formatted.returncode == 0:
        items.see_values(f"{name} in its canonical form", yaml.load(formatted.stdout, yaml.BaseLoader))
    for verdict in folder.json("policy", "prove", name):
        if verdict.get("holds") is not None:  # what could not be decided may be decided later
            items.see(f"{name}: holds: {verdict['assert']}", verdict["holds"])
    for test, direction, question in questions(folder, name):
        answer, = folder.json("policy", "explain", name, direction, *question)
        del answer["reason"], answer["trace"], answer["at"]
        items.see_values(f"{name}: {test}", answer)


def observe():
    items = Items()
    folder = Folder()
    try:
        all_files = os.path.join(HERE, "files")
        for name in sorted(os.listdir(all_files) + os.listdir(os.path.join(all_files, "refused"))):
            if name.startswith("policy-"):
                observe_policy(folder, name, items)
            elif name.endswith(".yaml"):
                observe_configuration(folder, name, items)
    finally:
        folder.close()
    return items
