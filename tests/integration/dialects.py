# SPDX-License-Identifier: Apache-2.0
"""dialects.py - the versions of MPREG as the tests know them. It shares nothing with the programs' own table.

MPREG_VERSION chooses the version of a run. Tests name a built-in command as 0.1 does, and built_in() spells it for a version.
"""
import os

CHECKOUT_VARIABLES = {"0.1": "REFERENCE", "0.3": "REFERENCE_0_3"}
VERSIONS = tuple(CHECKOUT_VARIABLES)
VERSION = os.environ.get("MPREG_VERSION") or "0.3"
if VERSION not in VERSIONS:
    raise SystemExit(f"MPREG_VERSION is {VERSION}; set it to {' or '.join(VERSIONS)}")

NAMESPACE = "app"
NEW_NAMES = {
    **{name: f"mpreg.system.{name}" for name in ("echo", "echos", "list_peers", "cluster_map", "cluster_map_v2")},
    **{name: f"mpreg.disco.{name}" for name in ("catalog_query", "catalog_watch", "summary_query", "summary_watch", "resolver_cache_stats",
                                                "resolver_resync")},
    "discovery_access_audit": "mpreg.disco.access_audit",
    **{f"dns_{verb}": f"mpreg.dns.{verb}" for verb in ("register", "unregister", "list", "describe")},
    **{f"rpc_{verb}": f"mpreg.rpc.{verb}" for verb in ("list", "describe", "describe_local", "report")},
    **{f"namespace_{verb}": f"mpreg.policy.namespace_{verb}" for verb in ("status", "policy_validate", "policy_apply", "policy_export", "policy_audit")},
}
# The commands of 0.3 for its queues and its cache, each with its resource.
PLANE_COMMANDS = {**{f"mpreg.queue.{verb}": "queue" for verb in ("create", "send", "ack", "receive")},
                  **{f"mpreg.cache.{verb}": "cache" for verb in ("get", "put", "invalidate", "strong_retry_abort")}}

# cause -> version -> code and message. Without a message, the details take its place.
ERRORS = {
    "not found": {"0.1": (1001, "Command not found"), "0.3": (1001, "Command not found")},
    "no such version": {"0.1": (1001, "Command not found"), "0.3": (1002, "Function version constraint not satisfied")},
    "no such cluster": {"0.1": (1001, "Command not found"), "0.3": (1005, "No route to target")},
    "exception": {"0.1": (1003, "RPC execution failed"), "0.3": (1099, "Internal server error")},
    "timeout": {"0.1": (1004, None), "0.3": (1006, "Operation timed out")},
    "unknown role": {"0.1": (1004, None), "0.3": (1008, "Invalid argument")},
    "other cluster": {"0.1": (1003, None), "0.3": (1004, "Namespace or routing policy denied the request")},
    "drained": {"0.3": (1007, "Service temporarily unavailable")},
}
RETRYABLE_CODES = (1005, 1006, 1007)


def built_in(name, version=VERSION):
    """Other names stay as they are."""
    return name if version == "0.1" else NEW_NAMES.get(name, name)


def registered(name, version=VERSION, namespace=NAMESPACE):
    """What a server makes of the name that an application registers or calls."""
    return name if version == "0.1" or "." in name else f"{namespace}.{name}"


def is_match(asked, listed, version):
    """Whether a server takes an entry of its catalog for a provider of the name."""
    is_one_bare = "." not in asked or "." not in listed
    return asked == listed or (version != "0.1" and is_one_bare and asked.rpartition(".")[2] == listed.rpartition(".")[2])


def make_error(cause, details, version):
    code, message = ERRORS[cause][version]
    return {"code": code, "message": message or details, "details": details if message else None,
            **({} if version == "0.1" else {"retryable": code in RETRYABLE_CODES})}


def checkout(version=VERSION):
    """The folder of the real MPREG, or None. A run that has only the other version's must not pass for one with real servers."""
    folders = {each: os.environ.get(variable) or None for each, variable in CHECKOUT_VARIABLES.items()}
    if any(folders.values()) and not folders[VERSION]:
        raise SystemExit(f"set {CHECKOUT_VARIABLES[VERSION]} to a checkout of MPREG {VERSION}, or choose the other version with MPREG_VERSION")
    return folders[version]
