# SPDX-License-Identifier: Apache-2.0
"""A world: the servers and bridges that run one program in one layout.

single  all servers form the cluster us. The other layouts are compared with it
split   the servers us1… and eu1… form two bridged clusters
beside  as single, with bridges that export everything and import nothing
"""
import asyncio
import collections
import contextlib
import os
import signal

import front
import values
from bridges import PARTNER, Bridges
from client import NO_ANSWER, PATIENCE_SECONDS, Connection, poll
from mpreg.client.dns_client import MPREGDnsClient

# The last of us and eu are spares that histories start. ap1 is a cluster of MPREG's own federation.
SERVERS = ("us1", "us2", "us3", "eu1", "eu2", "eu3", "ap1")
SERVER_PORT, DNS_PORT, FRONT_PORT = 7100, 7200, 7300


class SetupError(Exception):
    """A precondition of a scene did not come true."""


def own_loopback_address():
    """An address in 127.0.0.0/8 that no other world has, so that all worlds can use the same ports."""
    pid = os.getpid()
    return f"127.{64 + (pid >> 16)}.{pid >> 8 & 255}.{pid & 255}"


class World:
    def __init__(self, program, layout, programs, launcher):
        self.program, self.layout, self.launcher = program, layout, launcher
        self.host = own_loopback_address()
        self.settings = collections.defaultdict(dict)  # by server: what scenes need beyond the program's choices
        self.functions = collections.defaultdict(list)  # by server: what it registers when it starts
        self.pids = {}
        self.fronts = {}
        self.bridges = None
        if layout != "single":
            seeds = {cluster: [self.url(name) for name in program["servers"] if self.cluster(name) == cluster] for cluster in PARTNER}
            if program["one_seed"]:
                seeds = {cluster: urls[:1] for cluster, urls in seeds.items()}
            self.bridges = Bridges(programs, self.host, program, seeds, importers=tuple(PARTNER) if layout == "split" else ())

    def cluster(self, name):
        return "us" if name.startswith("eu") and self.layout != "split" else name[:2]

    def url(self, name):
        return f"ws://{self.host}:{SERVER_PORT + SERVERS.index(name)}"

    def connect(self, name):
        return Connection(self.url(name))

    async def call(self, name, function, *args, **options):
        async with self.connect(name) as connection:
            return await connection.call(function, *args, **options)

    async def items(self, name, function, /, **query):
        async with self.connect(name) as connection:
            return await connection.items(function, **query)

    async def control(self, name, method, *args):
        """Call a method of that server's Application."""
        return await self.call(name, f"control.{name}", method, args)

    async def resolve(self, name, question, kind):
        """The records that the server's DNS gateway answers, or NO_ANSWER."""
        try:
            return (await MPREGDnsClient(self.host, DNS_PORT + SERVERS.index(name), use_tcp=True, timeout=10).resolve(question, kind)).answers
        except (OSError, EOFError):
            return NO_ANSWER

    async def require(self, what, probe, seconds=40):
        if not await poll(probe, seconds=seconds):
            raise SetupError(what)

    async def register(self, name, functions):
        """Register functions now, and again whenever the server starts. Returns MPREG's error, if any."""
        error = await self.control(name, "register", functions)
        if not error:
            self.functions[name] += functions
        return error

    async def server_settings(self, name):
        index = SERVERS.index(name)
        settings = values.resolve(values.SERVER, self.program["servers"].get(name, {}))
        if scheme := settings.pop("front", None):
            settings["advertised_urls"] = (f"{scheme}://{self.host}:{FRONT_PORT + index}",)
            if name not in self.fronts:
                self.fronts[name] = await front.listen(self.host, FRONT_PORT + index, SERVER_PORT + index, uses_tls=scheme == "wss")
        return {"name": name, "host": self.host, "port": SERVER_PORT + index, "cluster_id": self.cluster(name),
                "peers": [self.url(other) for other in self.pids if self.cluster(other) == self.cluster(name)] or None,
                "dns_gateway_enabled": True, "dns_udp_port": DNS_PORT + index, "dns_tcp_port": DNS_PORT + index,
                **settings, **self.settings[name]}

    async def start(self, name):
        """Start a server, with the running servers of its cluster as seeds, and wait until it accepts clients."""
        self.pids[name] = self.launcher.start_server(await self.server_settings(name), self.functions[name])

        async def answers():
            return await self.resolve(name, "up.mpreg", "A") != NO_ANSWER
        await self.require(f"{name} starts", answers)

    async def stop(self, name, says_goodbye):
        pid = self.pids.pop(name)
        os.kill(pid, signal.SIGTERM if says_goodbye else signal.SIGKILL)

        async def has_ended():
            return not os.path.exists(f"/proc/{pid}")
        if not await poll(has_ended):
            os.kill(pid, signal.SIGKILL)

    async def refuse_next_dial(self, name):
        """Wait until a member dials the stopped server, and close that connection."""
        dialed = asyncio.Event()

        def refuse(_, writer):
            writer.close()
            dialed.set()
        async with await asyncio.start_server(refuse, self.host, SERVER_PORT + SERVERS.index(name)):
            with contextlib.suppress(TimeoutError):
                await asyncio.wait_for(dialed.wait(), PATIENCE_SECONDS)

    def signal(self, name, number):
        os.kill(self.pids[name], number)

    async def wait_for_members(self, name):
        """Wait until the server is connected to all servers and bridges of its cluster."""
        cluster = self.cluster(name)
        members = {self.url(other) for other in self.pids if other != name and self.cluster(other) == cluster}

        async def knows_all():
            if self.bridges and self.bridges.processes and not await self.bridges.are_connected(cluster, self.url(name)):
                return False
            peers = await self.call(name, "list_peers")
            return isinstance(peers, list) and members <= {peer["url"] for peer in peers if peer["status"] == "ok"}
        await self.require(f"{name} meets its members", knows_all)

    async def wait_for_all_members(self):
        await asyncio.gather(*map(self.wait_for_members, self.pids))
