# SPDX-License-Identifier: Apache-2.0
"""service_world.py - federations in any topology, whose hubs pass service records on."""
import os

import pubsub
from servers import REFERENCE, Server, ServerFederations
from world import await_that, free_port

POLICY = """\
policy: {own}
links: [{partners}]
services:
  export: {{rules: [{{id: out, {transit}action: accept}}]}}
  import: {{rules: [{{id: in, action: accept}}]}}
"""


class ServiceWorld(ServerFederations):
    """Of each pair in `links` the first federation dials. Each has one member: a real server with REFERENCE, else a node.

    members and bridges are by federation. One in `doubled` has a second bridge, in `siblings`, with the same links.
    """

    def __init__(self, links, hubs, doubled=()):
        self.shape = links, hubs, doubled
        super().__init__()

    def _describe(self):
        links, hubs, doubled = self.shape
        self.make_authority()
        self.token_file = self.write("token", "no-secret-of-anybody\n")
        os.chmod(self.token_file, 0o600)
        names = sorted({name for link in links for name in link})
        ports = {name: [free_port() for _ in range(1 + (name in doubled))] for name in names}
        self.members, self.bridges, self.siblings = {}, {}, {}
        for own in names:
            member = self.members[own] = Server(self, f"{own}0", own, [f"{own}.job"]) if REFERENCE else self.node(f"{own}0", own, free_port(), [])
            ways = {far: "accept: true" for far, near in links if near == own}
            ways |= {far: f"connect: {[f'127.0.0.1:{port}' for port in ports[far]]}" for near, far in links if near == own}
            policy = self.write(f"{own}.policy", POLICY.format(own=own, partners=", ".join(ways), transit="transit: true, " * (own in hubs)))
            for name, port, place in zip((f"{own}-1", f"{own}-2"), ports[own], (self.bridges, self.siblings)):
                self.make_certificate(own, name)
                place[own] = self.bridge(name, own, free_port(), [member.url],
                                         [f"{{name: {far}, federation: {far}, max_bridges: {len(ports[far])}, {way}}}" for far, way in ways.items()],
                                         link_port=port, policies=[policy], token_file=self.token_file, more="leave_time: 0s\n")

    def await_whole(self):
        for bridge in (*self.bridges.values(), *self.siblings.values()):
            bridge.await_fact("bridge.ready")

    def listed(self, federation, name):
        """The tags and targets of the records that the federation's member has, without the copies of siblings."""
        return {(*record["tags"], *record["targets"]) for record in pubsub.list_services(self.members[federation], name=name)}

    def await_listed(self, federation, name, origin, target="192.0.2.7"):
        await_that(f"{federation} has {name} of {origin}", lambda: self.listed(federation, name) == {(f"mpreg-bridge:origin={origin}", target)})

    def await_unlisted(self, federation, name):
        await_that(f"{federation} has no {name}", lambda: not self.listed(federation, name))

    def imports(self, federation, name):
        """The result of each path over which the federation's first bridge has the service."""
        return {" ".join(entry["path"]): entry["result"] for entry in self.bridges[federation].get_json("/v1/services")["services"]
                if entry["direction"] == "import" and entry["service"] == f"{name}.shop"}

    def await_imports(self, federation, name, expected):
        await_that(f"{federation} imports {name} as {expected}", lambda: self.imports(federation, name) == expected)

    def command(self, federation, *words):
        return self.ctl_ok("--admin", self.bridges[federation].admin_url, "--token-file", self.token_file, *words)
