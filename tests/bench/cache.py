# SPDX-License-Identifier: Apache-2.0
"""The goals of the cache that need no quiet machine: equal calls at once, reads without the partner, and the hit rate."""
import os
import signal
import sys
import time
from contextlib import ExitStack, closing
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "integration"))

import mpreg
from rig import BUILD, ENDS, Rig, print_table, run
from test_cache import RULES, CacheWorld
from world import await_that

EQUAL_CALLS = 1000
CLIENTS = 10
KEYS = 100


def call_at_once(world: CacheWorld) -> int:
    """The owner's node is stopped until all calls are open, so that the answer cannot come between them."""
    node, caller = world.us[0], world.pairs[0][1]
    with ExitStack() as stack:
        clients = [stack.enter_context(mpreg.Client(world.eu[0].url)) for _ in range(CLIENTS)] * (EQUAL_CALLS // CLIENTS)
        node.popen.send_signal(signal.SIGSTOP)
        stack.callback(node.popen.send_signal, signal.SIGCONT)
        for client in clients:
            client.begin_call("us.same", "equal")
        await_that("all are open", lambda: world.eu[0].get_json("/v1/status")["requests"]["open"] == EQUAL_CALLS)
        node.popen.send_signal(signal.SIGCONT)
        failed = sum(bool(client.next_answer()["error"]) for client in clients)
    print_table("equal calls at once", ["calls", "executions", "shared", "failed"],
                [[EQUAL_CALLS, len(world.executed(node)), caller.link("us")["cache"]["shared"], failed]])
    return failed


def read_without_partner(world: CacheWorld, seconds: int) -> int:
    calls = failed = 0
    with mpreg.Client(world.eu[0].url) as client:
        for key in range(KEYS):
            client.call("us.same", key)
        world.pairs[0][0].kill()
        end = time.monotonic() + seconds
        while time.monotonic() < end:
            failed += bool(client.finish(client.begin_call("us.same", calls % KEYS))["error"])
            calls += 1
            time.sleep(0.02)  # paces the calls at about 50 a second
    print_table("the partner's bridge is killed", ["seconds", "calls of stored keys", "failed"], [[seconds, calls, failed]])
    return failed


def show(rig: Rig) -> None:
    os.environ["INTEGRATION_PROGRAMS"] = str(BUILD)
    print("== hit rate with a tenth of the keys")
    print(run(ENDS / "bench_cache"), end="", flush=True)
    with closing(CacheWorld(servers=False, rules=RULES.replace("for: 30m", "for: 1s"))) as world:
        if call_at_once(world) + read_without_partner(world, rig.options.away) > 0:
            sys.exit(1)
