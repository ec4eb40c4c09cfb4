# SPDX-License-Identifier: Apache-2.0
"""launcher.py SOCKET - forks the servers and clients of all rows, since importing MPREG takes seconds of CPU.

Each connection asks for one process, which is killed when the connection closes. The launcher ends with its standard input.
"""
import ctypes
import gc
import importlib
import json
import mmap
import os
import pathlib
import pkgutil
import runpy
import selectors
import signal
import socket
import sys
import traceback

LIBC = ctypes.CDLL(None, use_errno=True)
MAP_FIXED = 0x10


def preload():
    sys.path.append(str(pathlib.Path(__file__).parents[1] / "integration"))  # last, since that folder has an mpreg.py of its own
    names = ["asyncio", "server_functions", "outbox_flow"]
    if importlib.import_module("dialects").checkout():
        names += ["mpreg.server", "mpreg.client.pubsub_client"]
        for package in ("mpreg.core", "mpreg.dns", "mpreg.fabric"):
            names += [module.name for module in pkgutil.walk_packages(importlib.import_module(package).__path__, f"{package}.")]
    else:
        names += ["serial_server", "stand_in_client"]
    for name in names:
        importlib.import_module(name)
    gc.freeze()


def replace_clock(path):
    """Map another file over the clock that ordinary_events.so has mapped before the fork."""
    line = next(line for line in pathlib.Path("/proc/self/maps").read_text().splitlines() if line.endswith(os.environ["MPREG_CLOCK_FILE"]))
    address = ctypes.c_void_p(int(line.partition("-")[0], 16))
    if LIBC.mmap(address, ctypes.c_size_t(16), mmap.PROT_READ, mmap.MAP_SHARED | MAP_FIXED, os.open(path, os.O_RDONLY), ctypes.c_long(0)) == -1:
        raise OSError(ctypes.get_errno(), "mmap")


def become(request):
    try:
        log = os.open(request["log"], os.O_WRONLY | os.O_CREAT | os.O_APPEND)
        os.dup2(log, 1)
        os.dup2(log, 2)
        if LIBC.setns(os.open(request["network"], os.O_RDONLY), 0):
            raise OSError(ctypes.get_errno(), "setns")
        os.setsid()  # Linux shares the CPU among sessions, so in one session all servers would get as much as one compiler
        os.setpriority(os.PRIO_PROCESS, 0, request["nice"])
        os.setgid(request["group"])
        os.chdir(os.path.dirname(request["log"]))
        replace_clock(request["clock"])
        sys.argv = request["command"]
        runpy.run_path(sys.argv[0], run_name="__main__")
    except Exception:  # noqa: BLE001 - the child must never return into the launcher's loop
        traceback.print_exc()
    finally:
        os._exit(0)


def serve(listener):
    selector, children = selectors.PollSelector(), {}
    for source in (listener, sys.stdin):
        selector.register(source, selectors.EVENT_READ)
    try:
        while (source := selector.select()[0][0].fileobj) is not sys.stdin:
            if source is listener:
                connection = listener.accept()[0]
                request = json.loads(connection.recv(65536))
                if not (pid := os.fork()):
                    for inherited in (listener, connection, *children):
                        inherited.close()
                    become(request)
                children[connection] = pid
                selector.register(connection, selectors.EVENT_READ)
                connection.send(str(pid).encode())
            else:
                os.kill(children[source], signal.SIGKILL)
                os.waitpid(children.pop(source), 0)
                selector.unregister(source)
                source.close()
    finally:
        for pid in children.values():
            os.kill(pid, signal.SIGKILL)


if __name__ == "__main__":
    preload()
    with socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET) as requests:
        requests.bind(sys.argv[1])
        requests.listen(128)
        print("ready", flush=True)
        serve(requests)
