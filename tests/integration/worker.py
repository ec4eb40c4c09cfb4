#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""worker.py FILE - the tests' functions. Each call is written to FILE before it runs, so that a test can prove that
nothing ran. Every call has a thread of its own: slow ones delay no other.
"""
import json
import os
import sys
import threading
import time


def slow_echo(seconds, value):
    time.sleep(seconds)
    return value


def pass_gate(path, value):
    """Answers when the file is there: the test decides when."""
    while not os.path.exists(path):
        time.sleep(0.01)
    return value


def fail(message):
    raise ValueError(message)


def run_serially(seconds):
    with serial:
        time.sleep(seconds)  # the function's work, which limits its capacity


def run_replica(broken):
    if os.path.basename(sys.argv[1]) == f"{broken}.executed":
        raise ValueError("bad settings on this host")
    time.sleep(0.2)  # a healthy replica is slower than a broken one


FUNCTIONS = {
    "math.add": lambda *numbers: sum(numbers),
    "math.square": lambda number: number * number,
    "vault.open": lambda name="main": f"the vault '{name}' is open",
    "text.upper": lambda text: text.upper(),
    "text.reverse": lambda text: text[::-1],
    "pay.charge": lambda cents: cents,
    "pay.local": lambda cents: cents,
    "payment.charge": lambda cents: cents,
    "hr.salary": lambda name: {"name": name, "salary": 4200},
    "slow.echo": slow_echo,
    "gate.pass": pass_gate,
    "fail.now": fail,
    "only.here": lambda: "only here",
    "worker.pid": os.getpid,
    "orders.get": lambda number: number,
    "orders.delete": lambda number: number,
    "job.same": lambda value: value,
    "job.serial": run_serially,
    "job.parallel": time.sleep,
    "job.replica": run_replica,
    "data.make": lambda size: "x" * size,
}
lock = threading.Lock()
serial = threading.Lock()


def run(call):
    try:
        result = FUNCTIONS[call["function"]](*call["args"], **call["kwargs"])
        answer = {"id": call["id"], "result": result}
    except Exception as error:  # whatever a function raises is the caller's answer
        answer = {"id": call["id"], "error": {"type": type(error).__name__, "message": str(error)}}
    with lock:
        print(json.dumps(answer), flush=True)


with open(sys.argv[1], "a", encoding="utf-8") as executed:
    for line in sys.stdin:
        call = json.loads(line)
        print(call["function"], json.dumps(call["args"]), file=executed, flush=True)
        threading.Thread(target=run, args=(call,), daemon=True).start()
