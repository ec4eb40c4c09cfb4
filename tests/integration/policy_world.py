# SPDX-License-Identifier: Apache-2.0
"""policy_world.py - federations with given policy files and servers, real ones if REFERENCE is set."""
import pathlib
import re
import unittest

from servers import Server, ServerFederations
from world import await_that, free_port


class PolicyWorld(ServerFederations):
    """One bridge for each federation. The `federation` and `links` of the policies say who is linked."""

    def __init__(self, files, servers, more=""):
        """servers: {"FEDERATION[_SUFFIX]": its functions}. A server has its suffix as a resource of its own."""
        self.given = files, servers, more
        super().__init__()

    def _describe(self):
        files, servers, more = self.given
        self.make_authority()
        self.servers, self.bridges, self.partners, policies = {}, {}, {}, {}
        for file in files:
            text = pathlib.Path(file).read_text(encoding="utf-8")
            own = re.search(r"(?m)^federation: (\S+)", text)[1]
            policies.setdefault(own, []).append(str(file))
            self.partners.setdefault(own, []).extend(re.findall(r"[\w-]+", re.search(r"(?m)^links: (.*)", text)[1]))
        seeds = {own: [] for own in policies}
        ports = {own: free_port() for own in policies}
        for name, functions in servers.items():
            own, *suffix = name.split("_")
            self.servers[name] = Server(self, name, own, functions, [*seeds[own]], route_seconds=0, says_goodbye=True, own_resources=suffix)
            seeds[own].append(self.servers[name].url)
        for own, partners in self.partners.items():
            self.make_certificate(own, f"{own}-1")
            links = [f"{{name: {far}, federation: {far}, " + ("accept: true}" if own < far else f"connect: '127.0.0.1:{ports[far]}'}}") for far in partners]
            self.bridges[own] = self.bridge(f"{own}-1", own, free_port(), seeds[own], links, link_port=ports[own] if own < max(partners) else None,
                                            policies=policies[own], more="leave_time: 0s\n" + more)

    def await_whole(self):
        for own, partners in self.partners.items():
            for partner in partners:
                self.bridges[own].await_link(partner)
        for name, functions in self.given[1].items():
            self.bridges[name.split("_")[0]].await_connected([self.servers[name]])
            for function in functions:
                await_that(f"the bridge of {name} knows {function}", lambda name=name, function=function:
                           f'"{function.split()[0]}"' in self.bridges[name.split("_")[0]].get("/v1/functions"))


class PolicyWorldCase(unittest.TestCase):
    def begin(self, files, servers, more=""):
        self.world = PolicyWorld(files, servers, more)
        self.addCleanup(self.world.close)
        self.servers, self.bridges = self.world.servers, self.world.bridges

    def assert_reaches(self, caller, function, provider):
        """Ten calls of an imported function all run on that server."""
        self.servers[caller].await_offers(self.bridges[caller], function)
        self.assertEqual([self.servers[caller].call(function) for _ in range(10)], [provider] * 10)

    def assert_unknown(self, caller, *functions):
        for function in functions:
            self.assertIn("not found", str(self.servers[caller].call(function)).lower(), function)
