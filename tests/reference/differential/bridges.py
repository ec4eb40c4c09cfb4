# SPDX-License-Identifier: Apache-2.0
"""The bridges of one world: their certificates, configurations, policies and processes."""
import asyncio
import contextlib
import json
import os
import pathlib
import signal

from client import poll

LEAVE_SECONDS = 35
PARTNER = {"us": "eu", "eu": "us"}


def write_private(path, content):
    with open(path, "w", encoding="utf-8", opener=lambda name, flags: os.open(name, flags, 0o600)) as file:
        file.write(content if isinstance(content, str) else json.dumps(content))


def accept(kind, pattern, **more):
    return {"match": {kind: pattern}, "action": "accept", **more}


def reject(kind, pattern):
    return {"match": {kind: pattern}, "action": "reject"}


def section(rules):
    return {"rules": [{"id": f"rule-{number}", **rule} for number, rule in enumerate(rules)]}


class Bridges:
    """Each bridge of us is linked to each bridge of eu, as `mpregctl peer` sets it up.

    `seeds` has the servers' URLs by federation. Only the federations in `importers` import anything.
    """

    def __init__(self, programs, deployment, program, seeds, importers):
        self.programs, self.deployment, self.seeds, self.importers = programs, deployment, seeds, importers
        self.host = deployment.bridge_host
        self.names = [f"{federation}-{number + 1}" for federation in PARTNER for number in range(program["bridges"])]
        # Servers break ties by URL, so it matters whether a bridge's sorts before or after theirs.
        self.first_port = 7000 if program["bridge_urls_first"] else 7800
        # A bridge asks for topics rule by rule. With one rule for all, any subscription draws every topic.
        self.topic_patterns = ["**"] if program["one_topic_rule"] else ["ready.**", *(f"{scene['name']}.**" for scene in program["scenes"])]
        self.service_rules = []  # import rules that scenes put before the one that accepts all
        self.processes = {}

    def of(self, federation):
        return [name for name in self.names if name.startswith(federation)]

    def address(self, name, offset=0):
        return f"{self.host}:{self.first_port + offset + self.names.index(name)}"

    async def mpregctl(self, *words):
        """Its exit code and output."""
        process = await asyncio.create_subprocess_exec(f"{self.programs}/mpregctl", *words, stdin=asyncio.subprocess.DEVNULL,
                                                       stdout=asyncio.subprocess.PIPE, stderr=asyncio.subprocess.STDOUT)
        output, _ = await process.communicate()
        return process.returncode, output.decode(errors="replace")

    async def require(self, *words):
        code, output = await self.mpregctl(*words)
        if code:
            raise RuntimeError(f"mpregctl {' '.join(words)}: {output}")

    def write_policy(self, federation):
        partner = PARTNER[federation]
        policy = {"policy": partner, "links": self.of(partner), "link_federations": dict.fromkeys(self.of(partner), partner),
                  "export": section([reject("function", ["control.**", "private.**"]), accept("function", "**")]),
                  "topics": {"export": section([accept("topic", "**", replies=True)])},
                  "services": {"export": section([accept("service", "**")])}}
        if federation in self.importers:
            policy["import"] = section([accept("function", "**")])
            policy["topics"]["import"] = section(accept("topic", pattern) for pattern in self.topic_patterns)
            policy["services"]["import"] = section([*self.service_rules, accept("service", "**")])
        write_private(f"{federation}-policy.yaml", policy)

    def write_configuration(self, name):
        federation = name[:2]
        links = [{"name": remote, "federation": PARTNER[federation], "bridge": remote, "accept": federation == "us",
                  **({} if federation == "us" else {"connect": [self.address(remote, 10)]})} for remote in self.of(PARTNER[federation])]
        cluster = {"cluster_id": federation, "listen": f"ws://{self.address(name)}", "seeds": self.seeds[federation]}
        if self.host.startswith("["):
            cluster["advertise"] = cluster["listen"].replace(self.host, "bridges.test")
        if self.deployment.uses_tls:
            cluster["tls"] = {"cert_file": f"{name}.pem", "key_file": f"{name}.key", "ca_file": "front.pem"}
        write_private(f"{name}.yaml", {
            "bridge": {"name": name, "federation": federation},
            "cluster": cluster,
            "tls": {"cert_file": f"{name}.pem", "key_file": f"{name}.key", "ca_file": "ca.pem"},
            "link_listen": self.address(name, 10), "links": links, "policies": [f"{federation}-policy.yaml"],
            "state_dir": f"{name}-state", "leave_time": f"{LEAVE_SECONDS}s", "admin": {"listen": self.address(name, 20), "token_file": "token"}})

    async def start_all(self):
        write_private("token", os.urandom(16).hex())
        await self.require("cert", "ca", "--out", ".")
        for federation in PARTNER:
            self.write_policy(federation)
        for name in self.names:
            await self.require("cert", "issue", "--ca", ".", "--federation", name[:2], "--bridge", name, "--out", name)
            self.write_configuration(name)
            await self.start(name)

    async def start(self, name):
        with pathlib.Path(f"{name}.log").open("ab") as log:  # noqa: ASYNC230 - a local file
            self.processes[name] = await asyncio.create_subprocess_exec(
                *self.deployment.on_bridge_host, f"{self.programs}/mpreg-bridge", "--config", f"{name}.yaml", stdin=asyncio.subprocess.DEVNULL, stdout=log, stderr=log)

    async def get(self, name, path):
        """The JSON of that bridge's admin route, or {} if it does not answer."""
        token = pathlib.Path("token").read_text(encoding="utf-8")
        try:
            reader, writer = await asyncio.open_connection(self.host.strip("[]"), self.address(name, 20).rpartition(":")[2])
            with contextlib.closing(writer):
                writer.write(f"GET {path} HTTP/1.0\r\nHost: {self.address(name, 20)}\r\nAuthorization: Bearer {token}\r\n\r\n".encode())
                return json.loads((await reader.read()).partition(b"\r\n\r\n")[2])
        except (OSError, ValueError):
            return {}

    async def are_connected(self, federation, url):
        """Whether all bridges of the federation are connected to that server, which does not list them as peers."""
        statuses = [await self.get(name, "/v1/status") for name in self.of(federation)]
        return all(any(node["url"] == url and node["state"] == "up" for node in status.get("cluster", {}).get("nodes", []))
                   for status in statuses)

    async def restart(self, federation):
        """Restart a federation's bridges as an upgrade does: each one when the one before it is ready."""
        for name in self.of(federation):
            self.processes[name].send_signal(signal.SIGTERM)
            await self.processes[name].wait()
            await self.start(name)
            readiness = await poll(lambda name=name: self.get(name, "/readyz"), lambda answer: answer.get("ready"))
            if not readiness.get("ready"):
                raise RuntimeError(f"{name} is not ready after its restart")

    async def crash_all(self):
        for name in self.names:
            self.processes[name].kill()
            await self.processes[name].wait()
            await self.start(name)

    async def reload(self, federation):
        for name in self.of(federation):
            await self.require("--admin", f"http://{self.address(name, 20)}", "--token-file", "token", "reload", "--force")

    async def objects_to_policy(self, federation):
        code, output = await self.mpregctl("policy", "check", f"{federation}-policy.yaml")
        return code != 0 or "warning" in output

    def crashed(self):
        return [name for name, process in self.processes.items() if process.returncode is not None]
