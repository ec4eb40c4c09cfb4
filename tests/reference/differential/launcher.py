# SPDX-License-Identifier: Apache-2.0
"""Starts servers by fork. Importing MPREG takes seconds of CPU, and a fork takes milliseconds."""
import asyncio
import gc
import importlib
import multiprocessing
import os
import pkgutil
import signal
import traceback

import mpreg.core
import mpreg.dns
import mpreg.fabric
import server


def preload():
    """Import what a server would import only when it starts, and keep those pages shared between the forks."""
    for package in (mpreg.core, mpreg.dns, mpreg.fabric):
        for module in pkgutil.walk_packages(package.__path__, f"{package.__name__}."):
            importlib.import_module(module.name)
    gc.freeze()


def fork(log_path, function, *args):
    """Run the function in a child process whose output goes to the log. Returns its pid."""
    if pid := os.fork():
        return pid
    try:
        log = os.open(log_path, os.O_WRONLY | os.O_CREAT | os.O_APPEND, 0o600)
        os.dup2(log, 1)
        os.dup2(log, 2)
        function(*args)
    except Exception:  # noqa: BLE001 - the child must never return into its parent's code
        traceback.print_exc()
    finally:
        os._exit(0)


class Launcher:
    """A helper process that forks servers. Create it before the event loop, so that servers inherit no sockets."""

    def __init__(self):
        self.pipe, helper_end = multiprocessing.Pipe()
        fork("launcher.log", self.serve_requests, helper_end)

    def serve_requests(self, pipe):
        self.pipe.close()
        signal.signal(signal.SIGCHLD, signal.SIG_IGN)
        while True:
            settings, functions = pipe.recv()
            pipe.send(fork(f"{settings['name']}.log", lambda *args: asyncio.run(server.serve(*args)), settings, functions))

    def start_server(self, settings, functions):
        self.pipe.send((settings, functions))
        return self.pipe.recv()
