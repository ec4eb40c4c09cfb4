# SPDX-License-Identifier: Apache-2.0
"""server_functions.py - the functions that serial_server.py and the reference's server run in the same scenarios."""
import ctypes
import importlib
import json
import os
import threading
import time

import ws

serial = threading.Lock()


class OutOfStock(Exception):
    """An application's own exception."""


def call(url, function, *args, **options):
    """As a client: the value, or the error."""
    connection = ws.connect(url)
    try:
        connection.send({"role": "rpc", "u": os.urandom(8).hex(), "cmds": [{"name": "r", "fun": function, "args": args, **options}]})
        answer = connection.receive(40)
    finally:
        connection.close()
    return answer["error"] or answer["r"]["r"]


def run(config, name, *args):
    """The last part of the name says what the function does. Most answer with the name of their server."""
    with open(config["executed"], "a", encoding="utf-8") as file:
        file.write(f"{name} {json.dumps(args)}\n")
    kind = name.rpartition(".")[2]
    if kind == "fail":
        raise ValueError(args[0])
    if kind == "take":
        raise OutOfStock("none left")
    if kind == "upper" and args == (None,):
        raise ValueError("the argument is no text")
    if kind == "same":
        return args[0]
    if kind == "book":
        if os.path.exists(config["executed"] + ".broken"):
            raise ConnectionError("the database is down")
        return list(args)
    if kind == "price":
        if args[0] is None:
            raise ValueError("no such item")
        return [name.partition(".")[0], args[0], "x" * args[1]]
    if kind == "events":
        return importlib.import_module("outbox_flow").serve(os.path.dirname(config["executed"]), name.partition(".")[0], *args)  # of tests/drill
    if kind == "relay":
        return [config["name"], call(f"ws://127.0.0.1:{config['port']}", *args)]
    if kind == "serial":
        with serial:
            time.sleep(args[0])  # the function's work, which limits its capacity
    if kind == "parallel":
        time.sleep(args[0])  # the function's work, of which any amount runs at once
    if kind == "block":
        ctypes.PyDLL(None).sleep(args[0])  # keeps the interpreter's lock, so it stops the server as a function without async does
    if kind == "replica":
        if args[0] == config["name"]:
            raise ValueError("bad settings on this host")
        time.sleep(0.2)  # a healthy replica is slower than a broken one
    while kind == "gate" and not os.path.exists(args[0]):
        time.sleep(0.05)
    return config["name"]
