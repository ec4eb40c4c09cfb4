# SPDX-License-Identifier: Apache-2.0
"""serial_commands.py - the built-in commands of serial_server.py. It advertises all of its version, and runs those that tests need."""
from __future__ import annotations

import contextlib
import hashlib
import queue
from typing import TYPE_CHECKING, Any

import dialects
import serial_services

if TYPE_CHECKING:
    from serial_server import Server

Json = dict[str, Any]

ANY = {"display": "Any", "args": [], "is_optional": False, "module": "typing", "qualname": "Any"}


def describe(identity: Json) -> tuple[Json, Json]:
    """The summary and the spec of a function that takes `*args`."""
    name = identity["name"]
    shared = {"identity": identity, "namespace": name.rpartition(".")[0], "spec_version": "1", "spec_digest": hashlib.sha256(name.encode()).hexdigest()}
    parameter = {"name": "args", "kind": "var_positional", "type_spec": ANY, "required": False, "default": {"has_default": False}, "doc": ""}
    return ({**shared, "summary": name, "parameter_count": 1, "required_parameter_count": 0, "return_type": ANY},
            {**shared, "doc": {"summary": name, "description": "", "param_docs": [], "return_doc": ""}, "parameters": [parameter],
             "return_spec": {"type_spec": ANY, "doc": ""}, "resources": [], "tags": ["described"], "scope": "zone", "capabilities": [], "examples": []})


class Commands:
    def __init__(self, server: Server) -> None:
        self.server = server
        self.policy: Json = {"enabled": False, "default_allow": True, "rules": []}
        self.resources: dict[str, list[str]] = {dialects.built_in(name, server.version): [] for name in dialects.NEW_NAMES}
        if server.version != "0.1":
            self.resources |= {name: [resource] for name, resource in dialects.PLANE_COMMANDS.items()}
        # These can run on any member. The others run where they are asked.
        self.routed = {*dialects.PLANE_COMMANDS, *(dialects.built_in(name, server.version) for name in ("echo", "echos"))}
        queries = {"dns_register": server.services.register, "dns_unregister": server.services.unregister, "dns_list": server.services.query,
                   "catalog_query": self.query_catalog, "rpc_list": self.list_functions, "rpc_describe": self.describe_all,
                   "rpc_describe_local": self.describe_own, "cluster_map": self.cluster_map, "cluster_map_v2": self.local_map,
                   "namespace_status": lambda query: {"namespace": query["namespace"], "allowed": True, "reason": "policy_disabled"},
                   "namespace_policy_export": lambda _: self.policy, "namespace_policy_apply": self.apply_policy,
                   "resolver_cache_stats": lambda _: {"enabled": False}}
        self.queries = {dialects.built_in(name, server.version): query for name, query in queries.items()}
        # For tests, and in no catalog.
        self.controls = {dialects.registered(name, server.version, server.namespace): control for name, control in {
            "propose": self.propose, "stand_in_dialed": lambda: sorted(server.dialed), "stand_in_held": lambda: [*server.held],
            "stand_in_release": server.released.set}.items()}

    def has(self, name: str) -> bool:
        return name in self.resources or name in self.controls

    def run(self, name: str, args: list[Any], kwargs: Json) -> Any:
        if name in self.controls:
            return self.controls[name]()
        if name == dialects.built_in("echos", self.server.version):
            return args
        if name == dialects.built_in("echo", self.server.version):
            return args[0]
        if name not in self.queries:
            raise ValueError(f"the stand-in only advertises {name}")
        return self.queries[name](args[0] if args else kwargs)

    def apply_policy(self, request: Json) -> Json:
        self.policy = {**self.policy, **request}
        return {"applied": True}

    def may_publish(self, topic: str) -> bool:
        """From 0.3 on, the rule with the longest namespace judges each publication as one of this cluster."""
        rules = [rule for rule in self.policy["rules"] if f"{topic}.".startswith(rule["namespace"] + ".")]
        rule = max(rules, key=lambda each: len(each["namespace"]), default=None)
        if self.server.version == "0.1" or not self.policy["enabled"]:
            return True
        if rule is None:
            return bool(self.policy["default_allow"])
        return not rule.get("visibility_tenants") and all(self.server.cluster_id in (rule.get(key) or [self.server.cluster_id]) for key in ("owners", "visibility"))

    def cluster_map(self, _: Json) -> Json:
        server = self.server
        nodes = [{**node, "advertised_urls": server.statuses.get(node["node_id"], {}).get("advertised_urls") or [node["node_id"]]}
                 for node in server.live_nodes()]
        return {"cluster_id": server.cluster_id, "nodes": [{**server.descriptor(), "advertised_urls": server.advertised_urls()}, *nodes]}

    def local_map(self, query: Json) -> Json:
        if query.get("scope") != "local":
            raise ValueError("the stand-in has cluster_map_v2 only with the scope local")
        return {"cluster_id": self.server.cluster_id, "nodes": [self.server.descriptor()]}

    def propose(self) -> int:
        """The votes that a unanimous decision needs: one of each member with a descriptor."""
        return len(self.server.nodes) + 1

    def query_catalog(self, query: Json) -> Json:
        if query.get("entry_type") != "topics":
            raise ValueError("the stand-in lists only topics with catalog_query")
        tags = set(query.get("tags", ()))
        return serial_services.page([entry for entry in self.server.topics.entries() if tags <= set(entry["tags"])], query)

    def select(self, entries: list[Json], query: Json) -> list[Json]:
        name = query.get("function_name")
        return [{key: entry[key] for key in ("identity", "node_id", "cluster_id", "tags", "spec_digest") if key in entry} for entry in entries
                if query.get("node_id") in (None, entry["node_id"])
                and (not name or dialects.is_match(name, entry["identity"]["name"], self.server.version))]

    def list_functions(self, query: Json) -> Json:
        return {"items": self.select(self.server.endpoints(), query)}

    def describe_own(self, query: Json) -> Json:
        return {"items": [{**item, "spec": describe(item["identity"])[1]} for item in self.select(self.server.own(), query) if "spec_digest" in item],
                "errors": []}

    def describe_all(self, query: Json) -> Json:
        """It asks each provider for its specs."""
        server, answer = self.server, self.describe_own(query)
        for url in {item["node_id"] for item in self.select(server.endpoints(), query)} - {server.url}:
            theirs = {"error": "no answer"}
            with contextlib.suppress(queue.Empty, OSError):
                theirs = server.forward(url, {"fun": dialects.built_in("rpc_describe_local", server.version), "args": [query]})
            answer["items"] += theirs.get("items", [])
            answer["errors"] += [{"node_id": url, "error": theirs["error"]}] if "error" in theirs else []
        return answer
