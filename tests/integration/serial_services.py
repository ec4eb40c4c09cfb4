# SPDX-License-Identifier: Apache-2.0
"""serial_services.py - services in serial_server.py, with the habits of the reference's server.

It announces a record when it is registered and at each refresh, but not in a snapshot. A record stays after its node's GOODBYE.
test_servers_pubsub.py holds it and the real server to the same behaviour.
"""
from __future__ import annotations

import time
from typing import TYPE_CHECKING, Any

import mpreg

if TYPE_CHECKING:
    from serial_server import Server

PAGE_SIZE = 200
PAGE_SIZE_MAX = 2000
TTL_SECONDS = 120.0
KEY = ("namespace", "name", "protocol", "port", "cluster_id", "node_id")
DEFAULTS = {"targets": [], "scope": "zone", "tags": [], "capabilities": [], "metadata": {}, "priority": 0, "weight": 0}


def key_of(record: dict[str, Any]) -> tuple[Any, ...]:
    return tuple(record[field] for field in KEY)


def page(items: list[dict[str, Any]], query: dict[str, Any]) -> dict[str, Any]:
    """The answer of a listing."""
    offset, size = map(int, (query.get("page_token") or f"0:{PAGE_SIZE}").split(":"))
    size = min(query.get("limit") or size, PAGE_SIZE_MAX)
    more = {"next_page_token": f"{offset + size}:{size}"} if offset + size < len(items) else {}
    return {"generated_at": time.time(), "items": items[offset:offset + size], **more}


class Services:
    def __init__(self, server: Server) -> None:
        self.server = server
        self.catalog: dict[tuple[Any, ...], dict[str, Any]] = {}   # key_of() -> record, of any node
        self.local: dict[tuple[Any, ...], dict[str, Any]] = {}

    def believe(self, delta: dict[str, Any]) -> None:
        for key in delta.get("service_removals", []):
            self.catalog.pop(key_of(key), None)
        for given in delta.get("services", []):
            record = {**DEFAULTS, "advertised_at": time.time(), "ttl_seconds": 30.0, **given}
            if (record.get("cluster_id") == self.server.cluster_id
                    and record["advertised_at"] >= self.catalog.get(key_of(record), record)["advertised_at"]):
                self.catalog[key_of(record)] = record

    def refresh(self) -> None:
        if records := [{**record, "advertised_at": time.time()} for record in [*self.local.values()]]:
            self.server.announce(services=records)

    def own_key(self, request: dict[str, Any]) -> dict[str, Any]:
        return {**{field: request[field] for field in KEY[:4]}, "cluster_id": self.server.cluster_id, "node_id": self.server.url}

    # ---- built-in functions

    def register(self, request: dict[str, Any]) -> dict[str, Any]:
        service = {**{field: request[field] for field in KEY[:4]}, **{field: request.get(field, value) for field, value in DEFAULTS.items()}}
        record = {**service, **self.own_key(request), "advertised_at": time.time(), "ttl_seconds": request.get("ttl_seconds") or TTL_SECONDS}
        self.local[key_of(record)] = record
        self.server.announce(services=[record], nodes=[self.server.descriptor()])
        return {"registration_id": mpreg.unique(), "service": service, "registered_at": record["advertised_at"]}

    def unregister(self, request: dict[str, Any]) -> dict[str, Any]:
        key = self.own_key(request)
        removed = self.local.pop(key_of(key), None) is not None
        if removed:
            self.server.announce(service_removals=[key])
        return {"removed": removed, "generated_at": time.time()}

    def query(self, query: dict[str, Any]) -> dict[str, Any]:
        def is_wanted(record: dict[str, Any]) -> bool:
            return (record["advertised_at"] + record["ttl_seconds"] > time.time()
                    and all(query.get(field) in (None, record[field]) for field in KEY[1:])
                    and (not query.get("namespace") or f"{record['namespace']}.".startswith(f"{query['namespace']}."))
                    and all(set(query.get(field, ())) <= set(record[field]) for field in ("tags", "capabilities")))
        return page(sorted(filter(is_wanted, [*self.catalog.values()]), key=key_of), query)
