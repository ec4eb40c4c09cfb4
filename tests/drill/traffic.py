# SPDX-License-Identifier: Apache-2.0
"""Calls and publications in both directions, and the times at which they fail."""
import contextlib
import itertools
import math
import threading
import time

import pubsub
import server_functions
import ws
from installation import PARTNER

PACE_SECONDS = 0.5
LATE_SECONDS = 3  # an attempt without a result by then has failed
SUBSCRIPTION_SECONDS = 2  # a server caches that a topic has no subscriber, so the first publication must not be early
ERRORS = (OSError, ws.Closed, ws.Silent)


def spawn(function, *arguments):
    threading.Thread(target=function, args=arguments, daemon=True).start()


class Traffic:
    """Clients use the last member of each side. Each attempt has its own thread, so one that hangs delays no other."""

    def __init__(self, world, argument):
        self.members, self.function = {side: world.members[side][-1] for side in PARTNER}, world.function
        # A case may change these, for the calls and publications that begin on one side.
        self.arguments = {side: itertools.repeat(argument) for side in PARTNER}
        self.options = {side: {} for side in PARTNER}
        self.topics = dict.fromkeys(PARTNER, "news.flash")
        self.call_pauses = dict.fromkeys(PARTNER, 0)
        self.called_at = dict.fromkeys(PARTNER, 0)
        self.attempts = []  # (stream, start time)
        self.successes = set()
        for side, far in PARTNER.items():
            subscriber = pubsub.Subscriber(self.members[side], f"{far}.news.*")
            subscriber.add = lambda message: self.note_success(tuple(message["payload"]))
        spawn(self.run)

    def note_success(self, attempt):
        if time.monotonic() - attempt[1] < LATE_SECONDS:
            self.successes.add(attempt)

    def call(self, side, attempt):
        with contextlib.suppress(*ERRORS):
            answer = server_functions.call(self.members[side].url, f"{PARTNER[side]}.{self.function}", next(self.arguments[side]), **self.options[side])
            if not isinstance(answer, dict):
                self.note_success(attempt)

    def publish(self, side, attempt):
        with contextlib.suppress(*ERRORS):
            pubsub.publish(self.members[side], self.topics[side], attempt)

    def begin(self, kind, side, send):
        self.attempts.append((f"{kind} from {side}", time.monotonic()))
        spawn(send, side, self.attempts[-1])

    def run(self):
        time.sleep(SUBSCRIPTION_SECONDS)  # a trial publication would fill that cache itself
        while True:
            for side in PARTNER:
                self.begin("publications", side, self.publish)
                if time.monotonic() >= self.called_at[side] + self.call_pauses[side]:
                    self.called_at[side] = time.monotonic()
                    self.begin("calls", side, self.call)
            time.sleep(PACE_SECONDS)  # sets the rate of the traffic

    def stop_calls(self, side):
        self.call_pauses[side] = math.inf

    def flows(self):
        recent = time.monotonic() - LATE_SECONDS
        return len({stream for stream, began in [*self.successes] if began > recent}) == 2 * len(PARTNER) - [*self.call_pauses.values()].count(math.inf)

    def outages(self, since):
        """For each stream with failures: the seconds from `since` to the start of its last failed attempt."""
        decided = time.monotonic() - LATE_SECONDS
        return {stream: began - since for stream, began in [*self.attempts] if since <= began < decided and (stream, began) not in self.successes}

    def list_failures(self):
        """For the log: each stream's failed attempts, in seconds since the first attempt."""
        decided, lines = time.monotonic() - LATE_SECONDS, {}
        for stream, began in [*self.attempts]:
            if began < decided and (stream, began) not in self.successes:
                lines[stream] = lines.get(stream, f"failed {stream}:") + f" {began - self.attempts[0][1]:.1f}"
        return "\n".join(lines.values())
