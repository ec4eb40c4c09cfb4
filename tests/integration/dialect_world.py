# SPDX-License-Identifier: Apache-2.0
"""dialect_world.py - a supplier and a shop whose servers each have their own version of MPREG."""
import json
import pathlib

import dialects
import pubsub
from servers import Server, ServerFederations
from world import NotYet, await_that, free_port

START_SECONDS = 120  # a real server imports for seconds


def accept(pattern, rename=None, **conditions):
    return {"match": {"function": pattern, **conditions}, **({"set": {"function": rename}} if rename else {}), "action": "accept"}


def reject(pattern):
    return {"match": {"function": pattern}, "action": "reject"}


def listed(server, provider):
    """The ids of the provider's functions in the server's catalog, by name."""
    return {item["identity"]["name"]: item["identity"]["function_id"] for item in pubsub.all_pages(server, "rpc_list", {"node_id": provider.url})
            if item["node_id"] == provider.url}


def await_listed(server, provider, names):
    """Until the provider has exactly these names there."""
    def probe():
        if (seen := set(listed(server, provider))) != set(names):
            raise NotYet(f"too many: {sorted(seen - set(names))}, missing: {sorted(set(names) - seen)}")
        return True
    await_that(f"{server.name} lists the functions of {provider.name}", probe)


def configure(server, **keys):
    """Changes keys of the server's file, for its next start. tests/reference/real_server.py has those that only a real server knows."""
    path = pathlib.Path(server.config_file)
    path.write_text(json.dumps({**json.loads(path.read_bytes()), **keys}), encoding="utf-8")
    return server


def start(server):
    server.start()
    await_that(f"{server.name} listens", lambda: server.call("rpc_list", {}), START_SECONDS)
    return server


def set_namespace(member, namespace):
    """Of a bridge or a node, before its start."""
    path = pathlib.Path(member.config_file)
    path.write_text(path.read_text(encoding="utf-8").replace("  cluster_id:", f"  namespace: {namespace}\n  cluster_id:", 1), encoding="utf-8")


class Partners(ServerFederations):
    """shop imports what sup exports, service records included. start() returns when the link is up."""

    def __init__(self, servers, exports, imports, namespaces=None, more="", starts=True):
        """servers: {"sup[_SUFFIX]" or "shop[_SUFFIX]": (version, functions)}. namespaces: by federation. more: lines for both bridges."""
        self.given = servers, {"sup": ("export", exports), "shop": ("import", imports)}, namespaces or {}, more
        super().__init__(starts)

    def _describe(self):
        servers, rules, namespaces, more = self.given
        self.make_authority()
        self.servers, self.bridges, seeds, port = {}, {}, {"sup": [], "shop": []}, free_port()
        for name, (version, functions) in servers.items():
            own = name.partition("_")[0]
            self.servers[name] = Server(self, name, own, functions, [*seeds[own]], route_seconds=0, says_goodbye=True, version=version,
                                        namespace=namespaces.get(own, dialects.NAMESPACE))
            seeds[own].append(self.servers[name].url)
        for own, far, way in (("sup", "shop", "accept: true"), ("shop", "sup", f'connect: ["127.0.0.1:{port}"]')):
            direction, given = rules[own]
            policy = self.write(f"{own}.policy", json.dumps({
                "policy": own, "links": far, direction: {"rules": [{"id": f"rule-{number}", **rule} for number, rule in enumerate(given)]},
                "services": {direction: {"rules": [{"id": "all", "action": "accept"}]}}}, indent=1))
            self.make_certificate(own, f"{own}-1")
            self.bridges[own] = self.bridge(f"{own}-1", own, free_port(), seeds[own], [f"{{name: {far}, federation: {far}, {way}}}"],
                                            link_port=port if own == "sup" else None, policies=[policy], more="leave_time: 0s\n" + more)
            if own in namespaces:
                set_namespace(self.bridges[own], namespaces[own])
        self.sup, self.shop = self.servers["sup"], self.servers["shop"]

    def await_whole(self):
        self.bridges["shop"].await_link("sup")
        for name, server in self.servers.items():
            self.bridges[name.partition("_")[0]].await_connected([server])

    def await_imports(self, *names, at="shop"):
        await_listed(self.servers[at], self.bridges["shop"], names)

    def upgrade(self, name):
        server = self.servers[name]
        server.stop()
        server.version = "0.3"
        start(server)
