# SPDX-License-Identifier: Apache-2.0
"""traffic.py - steady calls and publications beside the steps, and their counts."""
import contextlib
import itertools
import threading
import time
import types

import mpreg
import pubsub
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

    def stop(self):
        self.stopped.set()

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


class Publications:
    """Rising numbers on one topic, to a subscriber in the other federation. Delivery is at most once, and in order."""

    def __init__(self, publisher_url, topic, subscriber_url, far_topic, rate):
        self.name = f"{far_topic} at {subscriber_url}"
        self.subscriber = pubsub.Subscriber(types.SimpleNamespace(url=subscriber_url), far_topic)
        self.sent, self.refusals = 0, []
        threading.Thread(target=self.run, args=(publisher_url, topic, rate), daemon=True).start()
        self.counted = until(self.name, self.subscriber.payloads)[0]  # the last number of the last collection
        self.checked = 1  # messages whose order is known

    def run(self, url, topic, rate):
        with pubsub.Publisher(types.SimpleNamespace(url=url)) as publisher:
            for number in itertools.count(1):
                try:
                    publisher.publish(topic, number)
                except AssertionError as error:
                    self.refusals.append(f"{self.name}: {error}")
                self.sent = number
                time.sleep(1 / rate)

    def collect(self):
        """How many were sent since the last collection, how many of those were lost, and the faults."""
        last, faults = self.sent, [self.refusals.pop(0) for _ in range(len(self.refusals))]
        with contextlib.suppress(AssertionError):
            until("a later one", lambda: max(self.subscriber.payloads()) > last, 60)
        numbers = self.subscriber.payloads()
        if max(numbers) <= last:
            faults.append(f"{self.name}: nothing has arrived since {max(numbers)}; {self.subscriber.ended or 'still connected'}")
        faults += [f"{self.name}: {after} came after {before}" for before, after in itertools.pairwise(numbers[self.checked - 1:]) if after <= before]
        expected = set(range(self.counted + 1, last + 1))
        self.counted, self.checked = max(last, self.counted), len(numbers)
        return len(expected), len(expected - set(numbers)), faults
