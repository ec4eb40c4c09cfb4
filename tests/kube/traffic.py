# SPDX-License-Identifier: Apache-2.0
"""traffic.py - steady calls beside the steps, and their counts."""
import threading
import time

import mpreg
import ws
from commands import until

# A call that takes longer has stalled, and counts as failed.
STALL_SECONDS = 10


def call(url, function):
    with mpreg.Client(url) as client:
        return client.call(function)


class Calls:
    """Calls at a fixed rate, each on its own connection, so a stalled call delays no other."""

    def __init__(self, url, function, rate):
        self.url, self.function = url, function
        self.name = f"{function} at {url}"
        self.threads, self.ended = [], []
        self.stopped = threading.Event()
        until(self.name, self.works)
        threading.Thread(target=self.run, args=(rate,), daemon=True).start()

    def works(self):
        try:
            return call(self.url, self.function) == "hello"
        except (mpreg.CallError, ws.Closed, ws.Silent) as error:
            raise AssertionError(error) from error

    def run(self, rate):
        while not self.stopped.wait(1 / rate):
            thread = threading.Thread(target=self.call_once, daemon=True)
            thread.start()
            self.threads.append(thread)

    def call_once(self):
        began, stamp = time.monotonic(), time.strftime("%T")
        try:
            fault = None if self.works() else "a wrong result"
        except (AssertionError, OSError) as error:
            fault = str(error)
        seconds = time.monotonic() - began
        fault = fault or (seconds > STALL_SECONDS and "stalled")
        self.ended.append((seconds, fault and f"{stamp} {self.name}, after {seconds:.1f} s: {fault}"))

    def collect(self):
        """(seconds, fault) of the calls since the last collection. Waits for those that are open."""
        for _ in range(len(self.threads)):
            self.threads.pop(0).join()
        return [self.ended.pop(0) for _ in range(len(self.ended))]
