# SPDX-License-Identifier: Apache-2.0
"""Scenes about what stays inside a cluster. A bridge beside it must change none of this."""
import asyncio

from client import NO_ANSWER, dialects, poll
from mpreg.client.cluster_client import MPREGClusterClient
from mpreg.core.model import MPREGException
from scene import Scene

INVITATION_SECONDS = 45  # a bridge withdraws its descriptor after 30 to 40 s at the latest


class ClusterScene(Scene):
    layouts = ("single", "beside")


class Map(ClusterScene):
    """The consumer reads the cluster's map, its peers and its reports."""

    async def play(self):
        servers = {self.world.node_id(name): name for name in self.world.program["servers"]}
        async with self.world.connect(self.consumer) as connection:
            def has_only_servers(peers):
                return isinstance(peers, list) and all(peer["url"] in servers or peer["cluster_id"] != "us" for peer in peers)
            # A bridge is a peer until the server has dialed it.
            peers = await poll(lambda: connection.call("list_peers"), has_only_servers, INVITATION_SECONDS)
            nodes = (await connection.call("cluster_map"))["nodes"]
            for label, entries, key in (("cluster.map", nodes, "node_id"), ("cluster.peers", peers, "url")):
                others = [entry for entry in entries if entry[key] not in servers and entry["cluster_id"] == "us"]
                self.observe(f"{label}.other_members", len(others))
                for entry in entries:
                    if entry[key] in servers:
                        for field in ("cluster_id", "region", "scope", "resources", "transport_endpoints", "advertised_urls"):
                            self.observe(f"{label}.{field}", entry.get(field), f".{servers[entry[key]]}")
                self.observe(f"{label}.claims_of_a_server_url", [url for entry in others for url in entry.get("advertised_urls", []) if url in servers])
            described = await connection.call("rpc_describe", {"mode": "scatter", "function_name": dialects.built_in("echo")})
            self.observe("cluster.describe", [sorted(item["node_id"] for item in described["items"] if item["node_id"] in servers), described.get("errors")])


class Regions(ClusterScene):
    """MPREGClusterClient chooses servers from the cluster's map, with or without a preferred region."""

    CALLS = 12

    @staticmethod
    def generate(random):
        return {"preferred": random.choice(("north", "north", "local", "none"))}

    def configure(self):
        self.world.functions[self.provider].append({"name": f"{self.name}.get"})
        self.world.settings[self.consumer]["cache_region"] = "north"

    async def play(self):
        servers = {self.world.node_id(name): name for name in self.world.program["servers"]}
        await asyncio.gather(*(self.wait_for_function(name, f"{self.name}.get") for name in servers.values()))
        preferred = None if self.plan["preferred"] == "none" else self.plan["preferred"]
        used, failures = set(), 0
        async with MPREGClusterClient((self.world.url(self.consumer),), full_log=False, preferred_region=preferred) as cluster:
            for _ in range(self.CALLS):
                # list_peers leaves out the server that answers it.
                peers = {peer["url"] for peer in await cluster.call(dialects.built_in("list_peers"), timeout=10)}
                used.update(name for url, name in servers.items() if url not in peers)
            for _ in range(self.CALLS):
                try:
                    failures += "origin" not in await cluster.call(f"{self.name}.get", timeout=10)
                except (MPREGException, OSError):
                    failures += 1
        self.observe_cost("cluster.client.failed_calls", failures)
        if preferred == "north":
            self.observe("cluster.client.servers", sorted(used))


class Votes(ClusterScene):
    """The consumer proposes a change, and every server votes for it."""

    @staticmethod
    def generate(random):
        return {"percent": random.choice((60, 60, 100))}

    async def play(self):
        async def is_accepted():
            proposal = await self.world.control(self.consumer, "propose", self.name, self.plan["percent"] / 100)
            for name in self.world.program["servers"]:
                await poll(lambda name=name: self.world.control(name, "vote", proposal), seconds=2)
            return await poll(lambda: self.world.control(self.consumer, "is_accepted", proposal), seconds=2)
        # A proposal is lost until the servers have dialed each other, so it is repeated.
        self.observe("cluster.vote", await poll(is_accepted))


class Cache(ClusterScene):
    """The provider stores entries in the distributed cache, and the consumer reads them."""

    def configure(self):
        for name in self.world.program["servers"]:
            self.world.settings[name]["enable_default_cache"] = True

    async def play(self):
        await self.world.require("the caches are listed", self.knows_caches)
        for number in range(3):
            key = f"{self.name}.{number}"
            self.observe("cluster.cache.put", await self.world.control(self.provider, "cache_put", key, "stored"), f".{number}")
            self.observe("cluster.cache.get", await poll(lambda key=key: self.world.control(self.consumer, "cache_get", key), seconds=10), f".{number}")

    async def knows_caches(self):
        caches = await self.world.items(self.consumer, "catalog_query", entry_type="caches")
        return self.world.node_id(self.provider) in {cache["node_id"] for cache in caches}


class Federation(ClusterScene):
    """The cluster ap is joined to us1 by MPREG's own federation. It calls, publishes and sends jobs to a queue.

    The queue is on us1, because a server sends jobs to the other cluster's member with the lowest URL.
    """

    def configure(self):
        for name in self.world.program["servers"]:
            self.world.settings[name].update(trusts="ap", enable_default_queue=True)
        self.world.settings["ap1"].update(trusts="us", enable_default_queue=True, peers=[self.world.url("us1")])
        for name in ("us1", "ap1"):
            self.world.functions[name].append({"name": f"{self.name}.{name}"})

    async def deploy(self):
        await self.world.start("ap1")
        await self.world.control("us1", "create_queue", self.name)

    async def play(self):
        for caller, callee in (("ap1", "us1"), ("us1", "ap1")):
            listed = await self.wait_for_function(caller, f"{self.name}.{callee}")
            self.observe("cluster.federation.call", await self.world.call(caller, f"{self.name}.{callee}") if listed else NO_ANSWER, f".{caller}")
            self.observe("cluster.federation.topics", await self.wait_for_topics(caller, callee), f".{caller}")
        await self.world.require("the queue is listed", lambda: self.world.items("ap1", "catalog_query", entry_type="queues", queue_name=self.name))
        jobs = list(range(12))
        for job in jobs:
            await self.world.control("ap1", "send_job", self.name, job, "us")
            await asyncio.sleep(1)  # spreads the jobs over the time in which ap1 dials the members that it learns of
        self.observe("cluster.federation.jobs", await poll(lambda: self.world.control("us1", "received_jobs"), jobs.__eq__, 10))
