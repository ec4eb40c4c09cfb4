# SPDX-License-Identifier: Apache-2.0
"""Bridges drain, stop and restart between MPREG servers, real ones if REFERENCE is set: no call fails, and none runs twice."""
import contextlib
import os
import pathlib
import re
import signal
import socket
import threading
import unittest
from concurrent.futures import ThreadPoolExecutor

import dialects
import mpreg
from browser import Browser
from servers import REFERENCE, ROUTE_SECONDS, Server, ServerFederations
from world import NotYet, await_that, children_of, free_port

RULES = """\
export: {rules: [{id: jobs, match: {function: "job.{op}"}, set: {function: "OWN.{op}"}, action: accept}]}
import: {rules: [{id: far, match: {function: "FAR.*"}, action: accept}]}
"""


def has_handover_child(bridge):
    """A running bridge's own child opens its access log, and is not meant."""
    return bool(set(bridge.children_left()) - set(children_of(bridge.popen.pid)))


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


class BetweenServers(unittest.TestCase):
    def begin(self, *arguments):
        self.world = Pairs(*arguments)
        self.addCleanup(self.world.close)
        return self.world.pair_in_use()

    @contextlib.contextmanager
    def calls_from(self, *names, padding=""):
        world, ending, answers = self.world, threading.Event(), [[] for _ in names]
        near = [getattr(world, name) for name in names]
        far = [world.eu if name == "us" else world.us for name in names]

        def keep_calling(server, function, seen):
            while not ending.wait(0.01):
                seen.append(server.call(function, len(seen), padding))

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
            self.assertEqual([number for _, (number, *_) in world.executed_calls(server) if number is not None], seen)


class ServersFailoverTest(BetweenServers):
    def test_the_twin_covers_for_a_killed_far_bridge(self):
        near, far = self.begin(2)
        far.kill()

        def withdrawn():
            if near.url in self.world.us.providers("eu.same"):
                raise NotYet("it still offers the function")
            return True
        await_that("the near bridge has withdrawn", withdrawn)
        self.assertRegex(self.world.ctl_ok("--admin", near.admin_url, "functions"), r"eu\.same .* not offered: left to a sibling")
        self.assertEqual([self.world.us.call("eu.same", number) for number in range(20)], list(range(20)))

    def test_a_call_waits_for_the_twin_when_both_far_bridges_go_together(self):
        near, far = self.begin(2)
        twin, far_twin = next(pair for pair in self.world.pairs if pair[0] is not near)
        far_twin.kill()
        far.popen.send_signal(signal.SIGINT)
        twin.await_link("eu", "suspended")
        await_that("the near bridge has lost its link", lambda: near.link("eu")["state"] != "up")
        with ThreadPoolExecutor(1) as threads:
            answer = threads.submit(self.world.us.call, "eu.same", 7)
            await_that("the call waits", lambda: answer.done() or any(
                bridge.metric("mpreg_calls_in_flight") for bridge in (near, twin)))
            far_twin.start()
            self.assertEqual(answer.result(), 7)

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

    def test_a_stopping_bridge_offers_again_while_its_sibling_is_frozen_or_dead(self):
        near, _ = self.begin(2, ROUTE_SECONDS, "leave_time: 5m\n")
        twin = next(bridge for bridge, _ in self.world.pairs if bridge is not near)

        def show(verb):
            return self.world.ctl("--admin", near.admin_url, verb).stdout

        def await_offer(is_made):
            await_that(f"the offer is made: {is_made}", lambda: (near.url in self.world.us.providers("eu.same")) == is_made, 60)

        # Started early: the frozen sibling is shown as silent only until its connection times out.
        browser = Browser()
        self.addCleanup(browser.close)
        near.popen.terminate()
        await_offer(False)
        self.assertRegex(show("status"), r"ready +no\n +the bridge is stopping\n")
        self.assertRegex(show("functions"), r"eu\.same .* pending; not offered: this bridge is stopping")

        twin.popen.send_signal(signal.SIGSTOP)
        await_offer(True)
        await_that("status marks the sibling", lambda: re.search(fr"{twin.url} +us +up, silent ", show("status")), 60)
        browser.open(f"{near.admin_url}/#/cluster")
        await_that("the page marks the sibling", lambda: re.search(fr"{twin.url}\s+silent", browser.text("main")))
        twin.popen.send_signal(signal.SIGCONT)
        await_offer(False)

        twin.kill()
        await_offer(True)
        twin.start()
        await_offer(False)
        for process in self.world.processes:
            process.kill()

    def test_a_stopping_bridge_does_not_offer_a_blocked_partner_again(self):
        near, _ = self.begin(2, ROUTE_SECONDS, "leave_time: 5m\n")
        twin = next(bridge for bridge, _ in self.world.pairs if bridge is not near)
        near.popen.terminate()
        await_that("the offer is withdrawn", lambda: near.url not in self.world.us.providers("eu.same"))
        self.world.ctl_ok("--admin", twin.admin_url, "--token-file", self.world.token_file, "link", "disable", "eu", "--all")
        twin.kill()
        await_that("the sibling is gone", lambda: not any(
            node["url"] == twin.url and node["state"] == "up" for node in near.get_json("/v1/status")["cluster"]["nodes"]))
        self.assertEqual(near.get_json("/v1/status")["functions_offered"], 0)
        self.assertNotEqual(self.world.us.call("eu.same", 7), 7)
        self.assertNotIn(7, [number for _, (number, *_) in self.world.executed_calls(self.world.eu)])
        for process in self.world.processes:
            process.kill()

    def test_a_bridge_without_state_finds_its_sibling_through_the_server_and_keeps_a_block(self):
        self.begin(2)
        (first, _), (second, _) = self.world.pairs
        done = self.world.ctl("--admin", first.admin_url, "--token-file", self.world.token_file, "link", "disable", "eu", "--all")
        self.assertIn("sibling us-2 blocks eu; it has no state_dir", done.stdout)
        second.kill()
        second.start().await_link("eu", "disabled")
        # On an overloaded machine the sibling may answer too late. The bridge then says so.
        self.assertFalse(second.facts("link.up") and not second.facts("blocks.unconfirmed"))

    def test_the_only_far_bridge_restarts(self):
        _, far = self.begin(1)
        with self.calls_from("us"):
            for _ in range(2):
                self.assertEqual(far.stop(), 0)
                far.start().await_link("us")


class OnlyBridgeTest(BetweenServers):
    """The server's connection goes from one process of its only bridge to the next."""

    def restart(self, bridge, state):
        self.assertEqual(bridge.stop(), 0)
        bridge.start().await_fact("peer.inherited", state=state)
        bridge.await_link("eu")

    @contextlib.contextmanager
    def call_while_absent(self, bridge, answers):
        """Afterwards `answers` has the value or the error."""
        with mpreg.Client(self.world.us.url) as client:
            self.assertIn(bridge.url, self.world.us.providers("eu.same"))
            call = client.begin_call("eu.same", None)
            self.assertIn(bridge.url, self.world.us.providers("eu.same"))
            yield
            answer = client.finish(call)
            answers.append(answer["error"] or answer["r"]["result_of_call"])

    def assert_call_waits_for_start(self, bridge):
        answers, executed = [], len(self.world.executed(self.world.eu))
        with self.call_while_absent(bridge, answers):
            bridge.start()
        if bridge.facts("peer.refused", reason="first_fabric"):
            self.assertEqual((answers[0]["code"], len(self.world.executed(self.world.eu))), (dialects.ERRORS["timeout"][dialects.VERSION][0], executed))
            self.skipTest("the server's redial came before the new process had met that server, so the call was refused")
        self.assertEqual((answers, len(self.world.executed(self.world.eu))), ([None], executed + 1))

    def assert_call_is_refused(self, bridge, meanwhile):
        answers, executed = [], self.world.executed(self.world.eu)
        with self.call_while_absent(bridge, answers):
            meanwhile()
        self.assertIn("has not returned", answers[0]["error"])
        self.assertIs(answers[0]["details"]["executed"], False)
        self.assertEqual(self.world.executed(self.world.eu), executed)
        await_that("the child ends", lambda: not has_handover_child(bridge))

    def test_restarts_under_load_fail_no_call(self):
        near, _ = self.begin(1)
        with self.calls_from("us", "eu", padding="x" * 200_000):
            for _ in range(5):
                self.restart(near, "up")

    def make_server_borrow(self, near):
        """Afterwards the server calls on a connection that it does not read."""
        near.kill()
        if REFERENCE:  # a real server opens such a connection when the bridge has dialed first
            near.start().await_fact("peer.up")
            self.assertIsNone(self.world.us.call("eu.same", None))
        else:
            await_that("the server has noticed the kill", lambda: near.url not in self.world.us.call("stand_in_dialed"))
            self.assert_call_waits_for_start(near)
        near.await_link("eu")
        self.world.us.await_offers(near, "eu.same")
        self.world.eu.await_offers(self.world.pairs[0][1], "us.same")

    def test_after_a_kill_the_catalog_comes_although_the_server_has_not_noticed_it(self):
        near, _ = self.begin(1)
        self.make_server_borrow(near)
        near.kill()
        near.start()
        await_that("the export", lambda: near.link("eu")["functions"]["exported"])
        self.assertEqual(near.facts("peer.stale_dial"), [])

    def test_restarts_fail_no_call_on_a_connection_that_the_server_does_not_read(self):
        near, _ = self.begin(1)
        self.make_server_borrow(near)
        with self.calls_from("us", "eu"):
            for _ in range(3):
                self.restart(near, "borrowed")

    def test_a_call_waits_for_the_only_near_bridge(self):
        near, _ = self.begin(1)
        self.assertEqual(near.stop(), 0)
        self.assert_call_waits_for_start(near)
        await_that("the child ends", lambda: not has_handover_child(near))

    def test_a_cached_route_to_a_hidden_import_waits_for_the_only_near_bridge(self):
        near, _ = self.begin(1)
        local = mpreg.FakeServer("us", free_port(), {"eu.same": ((), lambda _: "local")})
        self.addCleanup(local.close)
        for member in (self.world.us, near):
            local.dial(member.url)
        await_that("the import is hidden", lambda: self.world.us.providers("eu.same") == {local.url})
        self.restart(near, "up")

    def test_a_bridge_that_stops_before_it_has_tables_passes_the_connection_on(self):
        near, far = self.begin(1)
        self.assertEqual(near.stop(), 0)
        far.popen.send_signal(signal.SIGSTOP)
        try:
            near.start().await_fact("peer.inherited")
            self.assertEqual(near.stop(), 0)
        finally:
            far.popen.send_signal(signal.SIGCONT)
        self.assertTrue(near.facts("peer.handed_over"))
        self.assert_call_waits_for_start(near)
        self.assertTrue(near.facts("peer.inherited"))

    def test_a_call_fails_when_the_grace_ends(self):
        near, _ = self.begin(1, ROUTE_SECONDS, "restart_grace: 3s\n")
        self.assertEqual(near.stop(), 0)
        self.assert_call_is_refused(near, lambda: None)

    def test_a_call_fails_when_the_child_is_told_to_stop(self):
        near, _ = self.begin(1, ROUTE_SECONDS, "restart_grace: 60s\n")
        self.assertEqual(near.stop(), 0)
        child, = near.children_left()
        self.assertEqual({os.readlink(path).partition(":")[0] for path in pathlib.Path(f"/proc/{child}/fd").iterdir()}, {"socket"})
        self.assert_call_is_refused(near, lambda: os.kill(child, signal.SIGTERM))

    def test_int_leaves_no_process(self):
        near, _ = self.begin(1)
        near.popen.send_signal(signal.SIGINT)
        self.assertEqual((near.popen.wait(30), near.children_left()), (0, []))

    def test_without_a_handover_a_call_waits_for_the_servers_redial(self):
        """As in a container. Not under load: a server fails a call that it sends just as the connection closes."""
        near, _ = self.begin(1)
        self.assertEqual(near.stop(), 0)
        child, = near.children_left()
        inodes = {os.stat(path).st_ino for path in pathlib.Path(f"/proc/{child}/fd").iterdir()}
        name, = (name for inode, name in re.findall(r"(\d+) @(\S+)", pathlib.Path("/proc/net/unix").read_text()) if int(inode) in inodes)
        near.start().await_fact("peer.inherited")
        self.assertIsNone(self.world.us.call("eu.same", None))
        await_that("the child ends", lambda: not has_handover_child(near))
        with socket.socket(socket.AF_UNIX) as occupant:
            occupant.bind("\0" + name)
            self.assertEqual((near.stop(), near.children_left()), (0, []))
            self.assert_call_waits_for_start(near)
