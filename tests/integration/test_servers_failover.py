# SPDX-License-Identifier: Apache-2.0
"""Bridges drain, stop and restart between MPREG servers, real ones if REFERENCE is set: no call fails, and none runs twice."""
import contextlib
import threading
import unittest
from concurrent.futures import ThreadPoolExecutor

import mpreg
from servers import REFERENCE, ROUTE_SECONDS, Server, ServerFederations
from world import NotYet, await_that

RULES = """\
export: {rules: [{id: jobs, match: {function: "job.{op}"}, set: {function: "OWN.{op}"}, action: accept}]}
import: {rules: [{id: far, match: {function: "FAR.*"}, action: accept}]}
"""


class Pairs(ServerFederations):
    def __init__(self, count, route_seconds=ROUTE_SECONDS, more=""):
        self.count, self.route_seconds, self.more = count, route_seconds, more
        super().__init__()

    def _describe(self):
        self.make_authority()
        self.us, self.eu = (Server(self, name, name, ["job.same"], route_seconds=self.route_seconds) for name in ("us", "eu"))
        self.pairs = [self.bridge_pair(number + 1, [self.us], [self.eu], RULES, self.more) for number in range(self.count)]

    def await_whole(self):
        for us_bridge, eu_bridge in self.pairs:
            self.us.await_offers(us_bridge, "eu.same")
            self.eu.await_offers(eu_bridge, "us.same")
            # A call before that would open a connection whose end the server does not notice.
            us_bridge.await_fact("peer.up", peer=self.us.url, direction="accepted")
            eu_bridge.await_fact("peer.up", peer=self.eu.url, direction="accepted")
        for side in zip(*self.pairs):
            for bridge in side:
                bridge.await_connected(side)

    def pair_in_use(self):
        """The server of us has its route cached from now on."""
        assert self.us.call("eu.same", None) is None
        return next(pair for pair in self.pairs if pair[0].metric("mpreg_calls_total"))


class ServersFailoverTest(unittest.TestCase):
    def begin(self, *arguments):
        self.world = Pairs(*arguments)
        self.addCleanup(self.world.close)
        return self.world.pair_in_use()

    @contextlib.contextmanager
    def calls_from(self, *names):
        world, ending, answers = self.world, threading.Event(), [[] for _ in names]
        near = [getattr(world, name) for name in names]
        far = [world.eu if name == "us" else world.us for name in names]

        def keep_calling(server, function, seen):
            while not ending.wait(0.01):
                seen.append(server.call(function, len(seen)))

        def await_more():
            goals = [len(seen) + 20 for seen in answers]
            await_that("calls are answered", lambda: all(len(seen) >= goal for seen, goal in zip(answers, goals)), 45)
        with ThreadPoolExecutor(2) as threads:
            callers = threads.map(keep_calling, near, [f"{server.name}.same" for server in far], answers)
            try:
                await_more()
                yield
                await_more()
            finally:
                ending.set()
                list(callers)
        for seen, server in zip(answers, far):
            self.assertEqual([(number, answer) for number, answer in enumerate(seen) if answer != number][:3], [])
            self.assertEqual([number for _, (number,) in world.executed_calls(server) if number is not None], seen)

    def test_the_twin_covers_for_a_killed_far_bridge(self):
        near, far = self.begin(2)
        far.kill()

        def withdrawn():
            if near.url in self.world.us.providers("eu.same"):
                raise NotYet("it still offers the function")
            return True
        await_that("the near bridge has withdrawn", withdrawn)
        self.assertEqual([self.world.us.call("eu.same", number) for number in range(20)], list(range(20)))

    def test_a_link_drains_beside_its_twin(self):
        near, _ = self.begin(2)
        with self.calls_from("us", "eu"):
            self.world.ctl_ok("--admin", near.admin_url, "--token-file", self.world.token_file, "link", "drain", "eu")
            near.await_link("eu", "drained")

    def test_one_of_two_bridges_stops(self):
        route_seconds, leave_seconds = (ROUTE_SECONDS, 35) if REFERENCE else (1, 4)
        near, _ = self.begin(2, route_seconds, f"leave_time: {leave_seconds}s\n")
        with self.calls_from("us", "eu"):
            near.popen.terminate()
            self.assertEqual(near.popen.wait(leave_seconds + 30), 0)
        for process in self.world.processes:
            process.kill()

    def test_the_only_far_bridge_restarts(self):
        _, far = self.begin(1)
        with self.calls_from("us"):
            for _ in range(2):
                self.assertEqual(far.stop(), 0)
                far.start().await_link("us")

    def test_a_call_waits_for_the_only_near_bridge(self):
        """Not under load: a server fails a call that it sends just as the connection closes (docs/availability.md)."""
        near, _ = self.begin(1)
        self.assertEqual(near.stop(), 0)
        self.assertIn(near.url, self.world.us.providers("eu.same"))
        with mpreg.Client(self.world.us.url) as client:
            call = client.begin_call("eu.same", 7)
            self.assertIn(near.url, self.world.us.providers("eu.same"))
            near.start()
            answer = client.finish(call)
            self.assertEqual(answer["r"], {"result_of_call": 7}, answer["error"])
        self.assertEqual(self.world.executed_calls(self.world.eu).count(("job.same", [7])), 1)
