# SPDX-License-Identifier: Apache-2.0
"""Values that MPREG accepts, taken from its models and validators.

A table maps each field to its named choices. An *item*, such as a function, names a choice for a few fields and leaves the
others ordinary: {"version": "date-and-hour"}. So programs stay short, and a difference names the choices behind it.
A choice is a value, or a function that makes it.
"""
import time

MIB = 1 << 20
COSTLY = ("2-mib", "17-mib")  # drawn less often


def numbered(stem, count):
    return [f"{stem}{number}" for number in range(count)]


def nested(levels):
    return [nested(levels - 1)] if levels else 0


TEXT = {
    "capitals": "Get-All", "space": "two words", "cyrillic": "заказ", "emoji": "ok\U0001F600", "quotes": 'a"b\\c', "slash": "v1/items:get",
    "braces": "{id}", "star": "a*b", "control-tab": "a\tb", "control-nul": "a\0b", "200-bytes": "x" * 200, "over-512-bytes": "x" * 600,
}
NAME = {**TEXT, "deep": "a.b.c.d.e.f", "empty-segment": "a..b", "final-dot": "a.", "digits": "404"}
LABELS = {
    "one": ["gpu"], "several": ["b", "a", "c"], "repeated": ["a", "a"], "key-value": ["team=shop", "tier:1"], "comma": ["a,b"],
    "cyrillic": ["склад"], "empty-text": ["", "a"], "control-tab": ["a\tb"], "40-labels": numbered("l", 40),
    "over-64-labels": numbered("l", 100), "over-512-bytes": ["x" * 600],
}
SCOPE = {"local": "local", "region": "region", "global": "global", "alias": "cluster", "capitals": "GLOBAL", "unknown": "planet"}
JSON = {
    "null": None, "false": False, "zero": 0, "empty-text": "", "empty-list": [], "empty-object": {},
    "integers": [2**31, 2**53 + 1, 2**63 - 1, -2**63], "unsigned-64": 2**64 - 1,
    "floats": [1.0, -0.0, 0.1, 1e21, 1e-7, 5e-324, 1.7976931348623157e308],
    "escapes": "\0\b\x1f\x7f\"\\/\u2028\ufeff\uffff\U0010ffff", "odd-keys": {"": 1, "a\0b": 2, "é": 3, "a.b": 4, "1": 5},
    "key-order": {"z": 1, "a": 2, "m": 3}, "like-an-error": {"error": "none", "command": "x", "error_type": "ValueError"},
    "like-an-envelope": {"role": "server", "r": 1, "u": "x", "kind": "rpc-response"},
    "nested-40": nested(40), "nested-over-63": nested(100), "wide": lambda: dict.fromkeys(numbered("k", 5000), 1),
    "100-kib": lambda: "é" * 51200, "2-mib": lambda: "x" * 2 * MIB, "17-mib": lambda: "x" * 17 * MIB,
}

# MPREGSettings. A server's `front` is a second address: a relay, with or without TLS.
SERVER = {
    "cache_region": {"west": "west", "east": "east", "capitals": "US East (Ohio)", "empty": ""},
    "front": {"tls": "wss", "plain": "ws"},
    "resources": {name: LABELS[name] for name in ("several", "cyrillic", "over-64-labels", "over-512-bytes")},
    "rpc_spec_gossip_mode": {"full": "full"},
    "fabric_catalog_ttl_seconds": {"45-s": 45.0, "day": 86400.0, "century": 3.2e9},
    "gossip_interval": {"1-s": 1.0, "15-s": 15.0},
    "discovery_summary_export_enabled": {"yes": True},
    "enable_default_cache": {"yes": True},
    "enable_default_queue": {"yes": True},
}

# MPREGServer.register_command. The `handler` is one of server.HANDLERS.
FUNCTION = {
    "name": NAME,
    "function_id": {"uuid": "7c9e6679-7425-40de-944b-e07fc1f90ae7", **TEXT},
    "version": {"short": "2", "prefixed": "v1.2", "zero": "0.0.0", "leading-zeros": "01.002.0003", "date": "2026.12.26",
                "day-number": "1.0.20261226", "date-and-hour": "1.0.2026122618", "milliseconds": "1.0.1798233472800",
                "over-64-bits": "1.0.123456789012345678901234"},
    "resources": LABELS, "tags": {**LABELS, "idempotent": ["idempotent"]}, "capabilities": LABELS, "scope": SCOPE,
    "namespace": {"other": "billing", "deep": "a.b.c", "cyrillic": "заказ", "over-512-bytes": "x" * 600},
    "doc": {"line": "Returns its arguments.", "lines": "Zeile ä.\n\n\tMore.", "10-kib": "word " * 2000, "100-kib": "word " * 20000},
    "examples": {name: JSON[name] for name in ("key-order", "floats", "nested-40", "nested-over-63", "100-kib")},
    "handler": {"typed": "typed", "blocking": "blocking"},
    "private": {"yes": True},
}

# RPCCommand. In `function_id`, `locs` and `target_cluster`, True stands for the value that fits the function.
CALL = {
    "argument": JSON, "keyword": JSON, "result": {name: name for name in JSON},
    "raises": {name: name for name in ("value-error", "key-error", "own-class", "no-text", "long-text", "timeout", "not-found")},
    "seconds": {"two": 2},
    "version_constraint": {"any": ">=0", "range": ">=0.0.0, <3000", "words": "(version >= v0.0)", "unmet": "<0.0.0", "empty": "",
                           "exact": "==1.0.0", "bare": "1", "comma": ">=0,", "date-and-hour": "<=9.0.2026122618",
                           "many": ",".join([">=0"] * 12), "over-512-bytes": ">=0" + " " * 600 + ",<9999"},
    "function_id": {"right": True, "wrong": "other", "empty": ""},
    "locs": {"right": True, "wrong": ["nowhere"]},
    "target_cluster": {"provider": True, "unknown": "mars"},
    "routing_topic": {"some": "shop.route"},
    "chain": {"yes": True},
}

# PubSubMessage. Clients in other languages write other ids and clocks, and leave out what has a default.
PUBLICATION = {
    "topic": {**NAME, "hash": "#", "wildcard": "*", "100-segments": ".".join("x" * 100)},
    "payload": JSON,
    "timestamp": {"integer": lambda: int(time.time()), "text": lambda: str(time.time()), "zero": 0, "negative": -1.5,
                  "yesterday": lambda: time.time() - 86400, "ahead-milliseconds": lambda: int(time.time() * 1000),
                  "ahead-nanoseconds": time.time_ns, "ahead-an-hour": lambda: time.time() + 3600},
    "message_id": {"constant": "1", "empty": "", **TEXT},
    "publisher": {"empty": "", "url": "ws://127.0.0.1:1", **TEXT},
    "headers": {"trace": {"traceparent": "00-0af7-b7ad-01", "priority": 5}, "nested": {"a": {"b": [1, None]}}, "odd-keys": JSON["odd-keys"],
                "null-reply": {"reply_to": None}, "empty-reply": {"reply_to": ""}, "numeric-reply": {"reply_to": 7},
                "wide": lambda: dict.fromkeys(numbered("k", 1000), "v"), "over-64-kib": lambda: {"token": "x" * 70000}},
    "routing_path": {"null": None, "empty": [], "hops": ["a", "b"]},
    "current_hop": {"null": None, "one": 1, "negative": -1},
    "unknown_key": {"some": {"a": 1}},
}

# PubSubSubscription. In `patterns`, @ stands for the scene's prefix; `extra` are patterns that match nothing.
SUBSCRIPTION = {
    "patterns": {"everything": ["#"], "one-segment": ["@.*.plain"], "exact": ["@.p0.plain"], "inner-hash": ["@.#.plain"],
                 "leading-star": ["*.p0.#"], "leading-hash": ["#.plain"], "two-hashes": ["@.#.#"], "overlapping": ["@.#", "@.*.*"],
                 "repeated": ["@.#", "@.#"], "literal-star": ["@.p*.plain"], "none": []},
    "extra": {"100": numbered("other.t", 100), "300": numbered("other.t", 300), "1100": numbered("other.t", 1100),
              "empty-text": [""], "empty-segment": ["a..b"], "cyrillic": ["заказ.#"], "control-tab": ["a\tb"],
              "over-512-bytes": ["x" * 600], "100-segments": [".".join("*" * 100)]},
    "subscription_id": TEXT, "subscriber": {"empty": "", **TEXT},
    "get_backlog": {"no": False}, "backlog_seconds": {"zero": 0, "negative": -1}, "created_at": {"zero": 0},
}

# DnsRegisterRequest, which checks little more than the types.
SERVICE = {
    "name": {**TEXT, "dotted": "db.main", "underscore": "_db", "63-bytes": "x" * 59},
    "namespace": {"deep": ".a.b.c", "capitals": ".Prod", "cyrillic": ".заказ", "over-512-bytes": "." + "x" * 600},
    "protocol": {"udp": "udp", "grpc": "grpc", "wss": "wss", "capitals": "TCP", "slash": "http/2", "empty": ""},
    "port": {"zero": 0, "highest": 65535, "text": "8080", "over-16-bits": 70000},
    "targets": {"none": [], "ipv6": ["2001:db8::1"], "names": ["db.internal", "DB2.internal."], "text": "192.0.2.9",
                "mixed": ["192.0.2.1", "2001:db8::2", "db.internal"], "20": numbered("192.0.2.", 20), "over-64-labels": numbered("192.0.2.", 200)},
    "tags": LABELS, "capabilities": LABELS, "scope": SCOPE,
    "metadata": {"texts": {"owner": "shop", "é": "ü"}, "types": {"n": 1, "f": 0.5, "b": True, "big": 2**63}, "nested": {"a": {"b": 1}},
                 "odd-keys": JSON["odd-keys"], "wide": dict.fromkeys(numbered("k", 100), "v"), "10-kib": {"pem": "x" * 10240}},
    "priority": {"ten": 10, "highest": 65535, "negative": -1, "over-16-bits": 70000},
    "weight": {"ninety": 90, "highest": 65535, "negative": -1, "over-16-bits": 70000},
    "ttl_seconds": {"30-s": 30, "day": 86400, "century": 3.2e9},
}


def draw(random, table, counts=(0, 1, 1, 2)):
    """An item with one of `counts` unusual fields. Fields with more choices are drawn more often."""
    pairs = [(field, choice) for field, choices in table.items() for choice in choices]
    weights = [(0.1 if choice in COSTLY else 1) / len(table[field]) ** 0.5 for field, choice in pairs]
    return dict(random.choices(pairs, weights, k=random.choice(counts)))


def make(choice):
    return choice() if callable(choice) else choice


def resolve(table, item):
    """The values of an item's unusual fields."""
    return {field: make(table[field][choice]) for field, choice in item.items()}


def traits(item):
    return [f"{field}={choice}" for field, choice in item.items()]
