# SPDX-License-Identifier: Apache-2.0
"""caller_functions.py [PORT] - functions that want to know their caller: a node's worker, or an MPREG server on that port."""
import inspect
import json
import sys
import time

TAG = "mpreg-bridge:caller"


def who(key, *, mpreg_caller, note=None):
    return [mpreg_caller, key, note, time.monotonic()]


def ordinary(mpreg_caller):
    return mpreg_caller


def positional(mpreg_caller, /, **_):
    return mpreg_caller


def defaulted(*, mpreg_caller="acme"):
    return mpreg_caller


def lacking():
    return "ran"


def keywords(**kwargs):
    return kwargs


FUNCTIONS = {"who": (who, [TAG]), "cached": (who, [TAG, "idempotent"]), "ordinary": (ordinary, [TAG]), "positional": (positional, [TAG]),
             "defaulted": (defaulted, [TAG]), "lacking": (lacking, [TAG]), "wrapped": (keywords, [TAG]), "untagged": (who, []), "plain": (keywords, [])}


def describe(parameter):
    return {"name": parameter.name, "kind": parameter.kind.name.lower(), **({} if parameter.default is parameter.empty else {"default": parameter.default})}


def work():
    print(json.dumps({"register": [{"name": f"f.{name}", "tags": tags, "spec": {"parameters": [*map(describe, inspect.signature(function).parameters.values())]}}
                                   for name, (function, tags) in FUNCTIONS.items()]}), flush=True)
    for call in map(json.loads, sys.stdin):
        print(json.dumps({"id": call["id"], "result": FUNCTIONS[call["function"][2:]][0](*call["args"], **call["kwargs"])}), flush=True)


def serve(port):
    del sys.path[0]  # this folder has an mpreg.py of its own
    import asyncio

    from mpreg.server import MPREGServer, MPREGSettings
    server = MPREGServer(MPREGSettings(host="127.0.0.1", port=port, cluster_id="supplier", monitoring_enabled=False, log_level="ERROR"))
    for name, (function, tags) in FUNCTIONS.items():
        server.register_command(f"f.{name}", function, [], tags=tags)
    asyncio.run(server.server())


if __name__ == "__main__":
    serve(int(sys.argv[1])) if sys.argv[1:] else work()
