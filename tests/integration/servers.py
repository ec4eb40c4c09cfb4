# SPDX-License-Identifier: Apache-2.0
"""servers.py - worlds with MPREG servers: real ones if their checkout is set (tests/reference/README.md), else stand-ins.

REFERENCE here is the checkout of the run's version, which MPREG_VERSION chooses.
"""
import json
import os
import shlex
import signal
import subprocess
import sys
import urllib.request

import dialects
import server_functions
from world import HERE, ROOT, Federations, Process, await_that, free_port

REFERENCE = dialects.checkout()
ROUTE_SECONDS = 30
MONITORING_TOKEN = "no-secret-of-anybody"


def reference_script(name, version=dialects.VERSION):
    """The command and the environment that run a script of tests/reference with the reference's Python."""
    return ([*shlex.split(os.environ.get("REFERENCE_PYTHON", "python3.14")), os.path.join(ROOT, "tests/reference", name)],
            {**os.environ, "PYTHONDONTWRITEBYTECODE": "1", "LOGURU_DIAGNOSE": "NO", "MPREG_VERSION": version,
             "PYTHONPATH": os.pathsep.join(filter(None, [dialects.checkout(version), os.environ.get("PYTHONPATH")]))})


class Server(Process):
    def __init__(self, world, name, cluster_id, functions, seeds=(), route_seconds=ROUTE_SECONDS, advertised_urls=(), holds_snapshots=False,
                 says_goodbye=False, own_resources=(), version=dialects.VERSION, namespace=dialects.NAMESPACE, **real):
        """functions: "name[@version] resource… #tag…" each. own_resources: those of its settings.
        route_seconds: only a stand-in can cache routes for another time.
        holds_snapshots: a stand-in applies a snapshot on a connection that it dialed only after a call of stand_in_release.
        says_goodbye: TERM makes it leave in order.
        version: of MPREG; a change of this attribute takes effect at the next start. namespace: that of bare names, from 0.3 on.
        real: further keys of tests/reference/real_server.py."""
        self.version, self.namespace = version, namespace
        port, self.monitoring_port = free_port(), real.get("settings", {}).get("monitoring_port")
        self.url = f"ws://127.0.0.1:{port}"
        self.executed_file = world.write(f"{name}.executed", "")
        super().__init__(world, name, "server", json.dumps({
            "name": name, "cluster_id": cluster_id, "port": port, "seeds": seeds, "executed": self.executed_file, "resources": own_resources,
            "route_seconds": route_seconds, "advertised_urls": advertised_urls, "holds_snapshots": holds_snapshots, "says_goodbye": says_goodbye,
            "namespace": namespace, **real,
            "functions": [{"name": name.partition("@")[0], "version": name.partition("@")[2] or "1.0.0",
                           "resources": [word for word in words if word[0] != "#"], "tags": [word[1:] for word in words if word[0] == "#"]}
                          for name, *words in map(str.split, functions)]}))
        world.processes.append(self)

    def start(self):
        command = [sys.executable, os.path.join(HERE, "serial_server.py")]
        environment = {**os.environ, "PYTHONDONTWRITEBYTECODE": "1", "MPREG_VERSION": self.version}
        if dialects.checkout(self.version):
            command, environment = reference_script("real_server.py", self.version)
        with open(self.log_file, "ab") as log:
            self.popen = subprocess.Popen([*self.wrapper, *command, self.config_file], env=environment, stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        return self

    def call(self, function, *args, **options):
        """A built-in command gets the name that this version has for it."""
        return server_functions.call(self.url, dialects.built_in(function, self.version), *args, **options)

    def manage(self, path, body):
        """A change by the management interface of a real server, which needs a `monitoring_port`."""
        request = urllib.request.Request(f"http://127.0.0.1:{self.monitoring_port}/mgmt/v1/{path}", json.dumps(body).encode(),
                                         {"Content-Type": "application/json", "Authorization": f"Bearer {MONITORING_TOKEN}"})
        await_that(path, lambda: json.load(urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=20))["applied"], 120)

    def apply_namespace_rules(self, *rules, default_allow=True):
        """The command namespace_policy_apply of a real server would not change which publications it drops."""
        policy = {"enabled": True, "default_allow": default_allow, "rules": rules}
        if dialects.checkout(self.version):
            self.manage("policy/apply", policy)
        else:
            self.call("namespace_policy_apply", policy)

    def drain(self, is_draining=True):
        """The change has happened when this returns."""
        if dialects.checkout(self.version):
            self.manage("nodes/drain", {"draining": is_draining})
        else:
            self.popen.send_signal(signal.SIGUSR1 if is_draining else signal.SIGUSR2)
        await_that(f"{self.name} follows", lambda: ("code" in self.call("rpc_list", {})) == is_draining)

    def providers(self, name):
        """From the catalog, which leaves the route cache as it is. A bare name stands for what this server makes of it."""
        name = dialects.registered(name, self.version, self.namespace)
        items = self.call("rpc_list", {"function_name": name})["items"]
        return {item["node_id"] for item in items if item["identity"]["name"] == name}

    def await_offers(self, provider, *names):
        await_that(f"{self.name} has {names} of {provider.url}", lambda: all(provider.url in self.providers(name) for name in names))


class ServerFederations(Federations):
    def start(self):
        """The clusters exist before their bridges."""
        servers = [process.start() for process in self.processes if isinstance(process, Server)]
        for server in servers:
            await_that(f"{server.name} listens", lambda server=server: server.call("rpc_list", {}), 120)
        for process in self.processes:
            if process not in servers:
                process.start()
        self.await_whole()

    def bridge_pair(self, number, us_servers, eu_servers, rules, more=""):
        """us-NUMBER dials eu-NUMBER. rules: export and import of both, with OWN and FAR for the federations."""
        port = free_port()
        self.token_file = self.write("token", "no-secret-of-anybody\n")
        os.chmod(self.token_file, 0o600)
        pair = []
        for own, far, servers, way in (("eu", "us", eu_servers, "accept: true"), ("us", "eu", us_servers, f'connect: ["127.0.0.1:{port}"]')):
            self.make_certificate(own, f"{own}-{number}")
            policy = self.write(f"{own}-{far}.yaml", ("policy: OWN-FAR\nlinks: FAR\n" + rules).replace("OWN", own).replace("FAR", far))
            pair.append(self.bridge(f"{own}-{number}", own, free_port(), [server.url for server in servers],
                                    [f"{{name: {far}, federation: {far}, {way}}}"], link_port=port if own == "eu" else None,
                                    policies=[policy], token_file=self.token_file, more=more))
        return pair[::-1]
