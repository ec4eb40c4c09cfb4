# SPDX-License-Identifier: Apache-2.0
"""worker.py - answers a call as its first argument says: a line for standard output, with ID for the call's id.

Without an argument the answer is the call itself. `hang` is never answered, `gate` when the file that the second
argument names is there, and `end` ends the worker.
"""
import json
import os
import sys
import threading
import time


def pass_gate(path, answer):
    while not os.path.exists(path):
        time.sleep(0.01)
    print(answer, flush=True)


for line in sys.stdin:
    call = json.loads(line)
    done = json.dumps({"id": call["id"], "result": call})
    if not call["args"]:
        print(done, flush=True)
    elif call["args"][0] == "gate":
        threading.Thread(target=pass_gate, args=(call["args"][1], done), daemon=True).start()
    elif call["args"][0] == "end":
        sys.exit(1)
    elif call["args"][0] != "hang":
        print(call["args"][0].replace("ID", str(call["id"])), flush=True)
