# SPDX-License-Identifier: Apache-2.0
"""Years of a partnership under calls, with no file edited by hand. The clusters are MPREG servers, real ones if REFERENCE is set."""
import re
import shutil
import threading
import time

from hosts import HostsCase, printed_commands
from servers import Server
from test_health import set_clock
from world import await_that

DAY = 86400


class Caller:
    """Calls us.job.same at a server, one call after the other, each with the next number."""

    def __init__(self, server, locs):
        self.server, self.locs, self.answers, self.ending = server, locs, [], threading.Event()
        self.thread = threading.Thread(target=self.call_on, daemon=True)
        self.thread.start()

    def call_on(self):
        while not self.ending.wait(0.01):
            self.answers.append(self.server.call("us.job.same", len(self.answers), locs=self.locs))

    def await_more(self):
        goal = len(self.answers) + 10
        await_that("calls are answered", lambda: len(self.answers) >= goal)

    def close(self):
        self.ending.set()
        self.thread.join()

    def failures(self):
        self.await_more()
        self.close()
        return [(number, answer) for number, answer in enumerate(self.answers) if answer != number]


class Years(HostsCase):
    def setUp(self):
        super().setUp()
        self.clock, self.days = set_clock(self.world, 0), 0
        self.servers = {name: Server(self.world, name, name, ["job.same jobs"]).start() for name in ("us", "eu")}
        for server in self.servers.values():
            await_that(f"{server.name} listens", lambda server=server: server.call("rpc_list", {}), 120)
        self.us, self.eu = (self.first_bridge(name, seed=server.url) for name, server in self.servers.items())
        for host in (self.us, self.eu):
            host.environment = self.clock
            host.start()
        self.pair(self.us, self.eu, "--export 'job.*'", "--import 'job.*' --prefix us.")
        self.servers["eu"].await_offers(self.eu, "us.job.same")

    def begin_calls(self, locs=()):
        caller = Caller(self.servers["eu"], locs)
        self.world.helpers.append(caller)
        caller.await_more()
        return caller

    def announce(self, *bridges):
        addresses = " ".join(f"--address {bridge.address}:9443" for bridge in bridges)
        self.eu.ctl(f"peer accept ../update --code {self.us.json(f'peer update eu {addresses} --out ../update')['code']}")
        self.carry(self.eu)
        for host in (self.eu, self.eu_second):
            host.await_far("us-1", "us-2")

    def live_until_renewal(self):
        """Two thirds of a certificate's year pass, and the timer of each host runs."""
        self.days += 250
        set_clock(self.world, self.days * DAY)
        hosts = self.us, self.second, self.eu, self.eu_second
        for host in hosts:
            self.assertIn("is renewed", host.ctl("cert renew"))
        soon = time.strftime("%Y-%m-%d", time.gmtime(time.time() + (self.days + 300) * DAY))

        def has_new_peers(host):
            return all(link["state"] == "up" and link["session"]["far_certificate_ends_at"] > soon
                       for link in host.get_json("/v1/links")["links"] if not link["spare"])
        await_that("all connections have the new certificates", lambda: all(map(has_new_peers, hosts)))

    def replace_authority(self):
        code = ""
        for name, command in printed_commands("tasks/certificates.md", "Replace the authority"):
            if "accept" in command:
                shutil.copy(self.us.path("us-to-eu.update"), self.eu.folder)
            if "cert show" in command:
                await_that("all connections use the new authority", lambda command=command: len(
                    re.findall(r"(?m)^eu-\d +us\S* +us-\d +CN=us-2036 ", self.eu.shell(f"{command} || true"))) == 4)
            said = getattr(self, name).shell(command.replace("CODE", code))
            if "accept" in command:
                self.carry(self.eu)
            code = "".join(re.findall(r"Code of the update: (.*)", said)) or code
        self.assertEqual(self.eu_second.read("peers/us.d/ca.pem"), self.us.read("authority/ca.pem"))

    def move_first_bridge(self):
        new = self.new_host("us-3")
        new.environment = self.clock
        self.us.ctl("backup ../backup")
        self.us.stop()
        new.ctl(f"restore ../backup --address {new.address} --force")
        self.us = new.start()
        self.announce(self.us, self.second)
        self.carry(self.us)

    def block_and_enable(self):
        await_that("us-1 can ask us-2", lambda: "us-2" in self.us.shell("links=$(mpregctl links --all) && echo $links || true"))
        self.assertIn("sibling us-2 blocks eu", self.us.ctl("link disable eu --all"))
        for host in (self.eu, self.eu_second):
            host.await_far()
        refusal = self.servers["eu"].call("us.job.same", "blocked")
        self.assertNotEqual(refusal, "blocked")
        self.us.ctl("link enable eu --all")
        for host in (self.eu, self.eu_second):
            host.await_far("us-1", "us-2")
            self.servers["eu"].await_offers(host, "us.job.same")
        return refusal

    def test_no_call_fails_but_the_blocked_ones(self):
        caller = self.begin_calls()
        self.second, self.eu_second = (self.second_bridge(host).start() for host in (self.us, self.eu))
        self.announce(self.us, self.second)
        for step in (self.live_until_renewal, self.live_until_renewal, self.replace_authority, self.live_until_renewal,
                     self.move_first_bridge, self.live_until_renewal):
            step()
            caller.await_more()
        self.assertEqual(caller.failures(), [])
        # If the server's cached route expired during the block, it now caches "no route". A call with a resource has another cache key.
        route_expired = self.block_and_enable().get("code") == 1001
        later = self.begin_calls(locs=["jobs"] if route_expired else [])
        self.assertEqual(later.failures(), [])
        self.assertEqual([arguments[0] for _, arguments in self.world.executed_calls(self.servers["us"])], caller.answers + later.answers)
