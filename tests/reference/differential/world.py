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
from deployment import DEPLOYMENTS, DNS_PORT, FRONT_PORT, SERVER_PORT, SERVERS
from mpreg.client.dns_client import MPREGDnsClient
from mpreg.core.model import MPREGException

STORE_SECONDS = 2  # a bridge stores its members each second


class SetupError(Exception):
    """A precondition of a scene did not come true."""


class World:
    def __init__(self, program, layout, programs):
        self.program, self.layout = program, layout
        self.launcher = None  # set after set_up(), so that servers start in the deployment's namespaces
        self.deployment = DEPLOYMENTS[program.get("deployment", "loopback")]()
        self.deployment.cluster_of = self.cluster
        self.host = self.deployment.host
        self.settings = collections.defaultdict(dict)  # by server: what scenes need beyond the program's choices
        self.functions = collections.defaultdict(list)  # by server: what it registers when it starts
        self.pids = {}
        self.fronts = {}
        self.bridges = None
        if layout != "single":
            names = {cluster: [name for name in program["servers"] if self.cluster(name) == cluster] for cluster in PARTNER}
            seeds = {cluster: self.deployment.seeds(cluster, listed[:1] if program["one_seed"] else listed) if listed else []
                     for cluster, listed in names.items()}
            self.bridges = Bridges(programs, self.deployment, program, seeds, importers=tuple(PARTNER) if layout == "split" else ())

    def set_up(self):
        self.deployment.set_up()
        if self.deployment.uses_tls or any("front" in item for item in self.program["servers"].values()):
            front.issue_certificate(self.host)

    def cluster(self, name):
        return "us" if name.startswith("eu") and self.layout != "split" else name[:2]

    def url(self, name):
        return self.deployment.url(name)

    def node_id(self, name):
        return f"ws://{self.deployment.settings(name)['host']}:{SERVER_PORT + SERVERS.index(name)}"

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
        except (OSError, EOFError, MPREGException):  # from 0.3 on, the client wraps the first two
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
        deployed = self.deployment.settings(name)
        if "advertised_urls" in deployed:
            settings.pop("front", None)
        settings.update(deployed)
        if scheme := settings.pop("front", None):
            settings["advertised_urls"] = (f"{scheme}://{self.host}:{FRONT_PORT + index}",)
            if name not in self.fronts:
                self.fronts[name] = await front.listen(self.host, FRONT_PORT + index, SERVER_PORT + index, uses_tls=scheme == "wss")
        return {"name": name, "port": SERVER_PORT + index, "cluster_id": self.cluster(name),
                "peers": [self.url(other) for other in self.pids if self.cluster(other) == self.cluster(name)] or None,
                "dns_gateway_enabled": True, "dns_udp_port": DNS_PORT + index, "dns_tcp_port": DNS_PORT + index,
                **settings, **self.settings[name]}

    async def start(self, name):
        """Start a server, with the running servers of its cluster as seeds, and wait until it accepts clients."""
        self.pids[name] = self.launcher.start_server(await self.server_settings(name), self.functions[name])

        async def answers():
            return await self.resolve(name, "up.mpreg", "A") != NO_ANSWER
        await self.require(f"{name} starts", answers)
        self.deployment.note_running(self.pids)

    async def stop(self, name, says_goodbye):
        pid = self.pids.pop(name)
        self.deployment.note_running(self.pids)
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
        members = {self.node_id(other) for other in self.pids if other != name and self.cluster(other) == cluster}

        async def knows_all():
            if self.bridges and self.bridges.processes and not await self.bridges.are_connected(cluster, self.node_id(name)):
                return False
            peers = await self.call(name, "list_peers")
            return isinstance(peers, list) and members <= {peer["url"] for peer in peers if peer["status"] == "ok"}
        await self.require(f"{name} meets its members", knows_all)

    async def wait_for_all_members(self):
        await asyncio.gather(*map(self.wait_for_members, self.pids))

    async def retire_seeds(self):
        """Stop the deployment's first servers for good, and crash the bridges that had them as seeds."""
        if not self.deployment.retired:
            return
        await asyncio.sleep(STORE_SECONDS)
        for name in self.deployment.retired:
            await self.stop(name, says_goodbye=True)
        if self.bridges:
            await self.bridges.crash_all()
        await self.wait_for_all_members()
