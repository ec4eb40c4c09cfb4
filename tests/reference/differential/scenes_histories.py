# SPDX-License-Identifier: Apache-2.0
"""Scenes that change the deployment as operators do, and measure for how long clients notice it."""
import asyncio
import contextlib
import itertools
import signal
import time

import bridges
from client import NO_ANSWER, poll
from scene import Scene
from world import SetupError

ROUTE_CACHE_SECONDS = 30
WATCH_SECONDS = ROUTE_CACHE_SECONDS + 6  # some failures begin or end only when a cached route expires
SERVICE_REFRESH_SECONDS = 90
RETURN_SECONDS = 4  # clients of a restarted server return after this time
OUTAGE_MARGIN_SECONDS = 2
CALL_SECONDS = 5
PACE_SECONDS = 1  # between two calls, and between two publications
SUBSCRIPTION_SECONDS = 2  # fixed, since a wait for the first publication would hide an outage


class Traffic:
    """Once a second the consumer calls the scene's function, and a publication goes in each direction."""

    def __init__(self, scene, provider, **call_options):
        self.scene, self.world, self.provider, self.call_options = scene, scene.world, provider, call_options
        self.failed_seconds = 0
        self.last_result = NO_ANSWER
        self.arrived = {"down": set(), "up": set()}
        self.lost = {}
        self.has_ended = False

    async def call_steadily(self):
        async with self.world.connect(self.scene.consumer) as connection:
            while not self.has_ended:
                began = time.monotonic()
                self.last_result = await connection.call(self.scene.function, seconds=CALL_SECONDS, **self.call_options)
                await asyncio.sleep(PACE_SECONDS)
                if "origin" not in self.last_result:
                    self.failed_seconds += time.monotonic() - began
                    print(time.strftime("%T", time.gmtime()), self.last_result, flush=True)

    async def publish_steadily(self, direction, publisher, subscriber):
        topic, arrived = f"{self.scene.name}.{direction}", self.arrived[direction]
        async with self.world.connect(publisher) as sender, self.world.connect(subscriber) as receiver:
            await receiver.subscribe([topic])
            await asyncio.sleep(SUBSCRIPTION_SECONDS)
            for number in itertools.count():
                arrived.update(message.payload for message in receiver.take_publications())
                if self.has_ended:
                    break
                await sender.publish(topic, number)
                if number % 20 == 19:
                    await receiver.call("dns_list", {"name": "none"})  # a server closes a connection that is idle for 60 s
                await asyncio.sleep(PACE_SECONDS)
        self.lost[direction] = number - len(arrived)

    async def wait_until_established(self):
        """Wait until the servers have cached the routes that the history is to disturb. A failure is counted as an outage."""
        async def is_established():
            return "origin" in self.last_result and all(self.arrived.values())
        await poll(is_established)

    @contextlib.asynccontextmanager
    async def flowing(self):
        """Run during the block and for WATCH_SECONDS after it, then record the outages."""
        async with asyncio.TaskGroup() as tasks:
            tasks.create_task(self.call_steadily())
            tasks.create_task(self.publish_steadily("down", self.provider, self.scene.consumer))
            tasks.create_task(self.publish_steadily("up", self.scene.consumer, self.provider))
            yield self
            await asyncio.sleep(WATCH_SECONDS)
            self.has_ended = True
        self.scene.observe_cost("history.seconds_of_failed_calls", self.failed_seconds, margin=OUTAGE_MARGIN_SECONDS)
        for direction, count in self.lost.items():
            self.scene.observe_cost(f"history.lost_publications.{direction}", count, margin=OUTAGE_MARGIN_SECONDS)


class History(Scene):
    """The provider serves one function when the history begins."""

    disturbs = True

    @property
    def function(self):
        return f"{self.name}.get"

    def release(self, version="1.0.0", **options):
        return {"name": self.function, "version": version, **options}

    def replace_release(self, server, release):
        """Choose what the server registers at its next start."""
        self.world.functions[server] = [function for function in self.world.functions[server] if function["name"] != self.function]
        if release:
            self.world.functions[server].append(release)

    async def begin(self, **release):
        await self.world.register(self.provider, [self.release(**release)])
        if not await self.wait_for_function(self.consumer, self.function):
            raise SetupError("the function is listed")
        if "origin" not in await self.world.call(self.consumer, self.function):
            raise SetupError("the first call succeeds")

    def service(self, suffix=""):
        return {"name": self.name + suffix, "namespace": "shop", "protocol": "tcp", "port": 80, "targets": ["192.0.2.7"]}

    async def is_listed(self, server, record):
        return bool(await self.world.items(server, "dns_list", name=record["name"]))

    async def add_service(self, record):
        await self.world.call(self.provider, "dns_register", record)
        await self.world.require("the service is listed", lambda: self.is_listed(self.consumer, record))


class Restart(History):
    """The provider or the consumer restarts or reboots. The provider may return with another release."""

    @staticmethod
    def generate(random):
        return {"who": random.choice(("provider", "consumer")), "goodbye": random.random() < 0.4, "away_seconds": random.choice((0, 6, 25, 55)),
                "release": random.choice(("same", "same", "upgrade", "rollback", "resources"))}

    async def play(self):
        server = self.plan[self.plan["who"]]
        await self.begin(version="2.0.0")
        await self.add_service(self.service())
        await self.world.stop(server, self.plan["goodbye"])
        await asyncio.sleep(self.plan["away_seconds"])
        if server == self.provider:
            self.replace_release(server, {"same": self.release("2.0.0"), "upgrade": self.release("2.1.0"), "rollback": self.release("1.9.0"),
                                          "resources": self.release("2.0.0", resources=["gpu"])}[self.plan["release"]])
        if self.plan["away_seconds"]:
            await self.world.refuse_next_dial(server)  # the worst moment to return is just after a failed dial
        await self.world.start(server)
        if server == self.provider:
            await self.world.call(server, "dns_register", self.service())
        await asyncio.sleep(RETURN_SECONDS)
        traffic = Traffic(self, self.provider)
        async with traffic.flowing():
            pass
        self.observe_cost("history.last_call_fails", "origin" not in traffic.last_result)
        # A server's snapshot has no services, so in one cluster a restarted server waits for their next refresh.
        is_listed = await poll(lambda: self.is_listed(self.consumer, self.service()), seconds=SERVICE_REFRESH_SECONDS)
        self.observe_cost("history.service_is_missing", not is_listed)


class Scale(History):
    """A second provider starts, perhaps with a newer release. Then one of the two stops, while calls flow."""

    @staticmethod
    def generate(random):
        return {"version": random.choice(("1.0.0", "1.1.0")), "stops": random.choice(("old", "old", "new")), "goodbye": random.random() < 0.6}

    async def play(self):
        spare = self.provider[:2] + "3"
        await self.begin()
        self.replace_release(spare, self.release(self.plan["version"]))
        await self.world.start(spare)
        await self.world.wait_for_all_members()
        leaves, stays = (self.provider, spare) if self.plan["stops"] == "old" else (spare, self.provider)
        async with Traffic(self, stays).flowing() as traffic:
            await traffic.wait_until_established()
            await self.world.stop(leaves, self.plan["goodbye"])


class Join(History):
    """A new server joins the consumer's side by one seed. Its clients call as soon as it lists the function, and it brings a function of its own."""

    @staticmethod
    def generate(random):
        return {"seed_busy_seconds": random.choice((0, 1, 3))}

    async def play(self):
        spare, own_function = self.consumer[:2] + "3", f"{self.name}.new"
        await self.begin()
        self.world.settings[spare]["peers"] = [self.world.url(self.consumer)]
        self.world.functions[spare].append({"name": own_function})
        self.world.signal(self.consumer, signal.SIGSTOP)
        starting = asyncio.create_task(self.world.start(spare))
        await asyncio.sleep(self.plan["seed_busy_seconds"])  # the length of the injected stall
        self.world.signal(self.consumer, signal.SIGCONT)
        await starting
        began = time.monotonic()
        self.consumer = spare
        await self.wait_for_function(spare, self.function)
        async with Traffic(self, self.provider).flowing():
            await self.wait_for_function(self.provider, own_function)
            self.observe_cost("history.seconds_until_listed", time.monotonic() - began, margin=OUTAGE_MARGIN_SECONDS)


class Failback(History):
    """A provider on the consumer's side appears or returns, while the consumer calls the remote one."""

    @staticmethod
    def generate(random):
        return {"version": random.choice(("1.0.0", "1.0.0", "1.1.0")), "on": random.choice(("consumer", "spare")), "leaves_again": random.random() < 0.3}

    async def play(self):
        spare = self.consumer[:2] + "3"
        await self.begin()
        async with Traffic(self, self.provider).flowing():
            if self.plan["on"] == "consumer":
                await self.world.register(self.consumer, [self.release(self.plan["version"])])
                return
            self.replace_release(spare, self.release(self.plan["version"]))
            await self.world.start(spare)
            if self.plan["leaves_again"]:
                await self.world.wait_for_members(spare)
                await self.wait_for_function(self.consumer, self.function,
                                             lambda entries: any(entry["node_id"] == self.world.node_id(spare) for entry in entries))
                await self.world.stop(spare, says_goodbye=True)


class Busy(History):
    """A server on the consumer's side is busy for a second, while a service comes and goes."""

    BUSY_SECONDS = 1
    RELAY_SECONDS = 3  # for the server to relay what it has missed; no event marks the end of that

    async def play(self):
        spare = self.consumer[:2] + "3"
        await self.world.start(spare)
        await self.world.wait_for_all_members()
        records = [self.service(f"job{number}") for number in range(3)]
        for record in records:
            self.world.signal(spare, signal.SIGSTOP)
            await self.add_service(record)
            await asyncio.sleep(self.BUSY_SECONDS / 2)
            await self.world.call(self.provider, "dns_unregister", record)
            await asyncio.sleep(self.BUSY_SECONDS / 2)
            self.world.signal(spare, signal.SIGCONT)
            await asyncio.sleep(self.RELAY_SECONDS)

        async def remaining():
            return sum([await self.is_listed(self.consumer, record) for record in records])
        self.observe_cost("history.services_outlive_removal", await poll(remaining, lambda count: count == 0))


class Stall(History):
    """The provider is frozen for longer than a dial takes, beside another server. Calls come at once, during and after that."""

    STALL_SECONDS = 8
    RECOVERY_SECONDS = 10  # no event shows that all members have heard from the provider again

    async def count_answers(self, count):
        results = await asyncio.gather(*(self.world.call(self.consumer, self.function, kwargs={"seconds": 0.2}, seconds=12) for _ in range(count)))
        return sum("origin" in result for result in results)

    async def play(self):
        await self.world.start(self.provider[:2] + "3")
        await self.world.wait_for_all_members()
        await self.begin()
        self.world.signal(self.provider, signal.SIGSTOP)
        during = asyncio.create_task(self.count_answers(8))
        await asyncio.sleep(self.STALL_SECONDS)
        self.world.signal(self.provider, signal.SIGCONT)
        await during
        await asyncio.sleep(self.RECOVERY_SECONDS)
        self.observe_cost("history.unanswered_calls", 24 - await self.count_answers(24))


class BridgeRestart(History):
    """One side's bridges are upgraded while calls flow. One cluster has no such event, so there nothing fails."""

    @staticmethod
    def generate(random):
        return {"side": random.choice(("provider", "consumer"))}

    async def play(self):
        await self.begin()
        await self.add_service(self.service())
        async with Traffic(self, self.provider).flowing() as traffic:
            await traffic.wait_until_established()
            if self.world.bridges:
                await self.world.bridges.restart(self.world.cluster(self.plan[self.plan["side"]]))
            elif self.world.program["bridges"] > 1:
                # Servers have outages of their own, so one cluster is watched for as long as the restarts take.
                await asyncio.sleep(self.world.program["bridges"] * bridges.LEAVE_SECONDS)
        self.observe_cost("history.service_is_missing", not await self.is_listed(self.consumer, self.service()))


class Denial(History):
    """A service is taken away from the consumer: by its provider in one cluster, and by the import policy across bridges."""

    layouts = ("single", "split")

    @staticmethod
    def generate(random):
        return {"by": random.choice(("reload", "restart", "restart"))}

    async def play(self):
        record = self.service()
        await self.add_service(record)
        if self.world.bridges:
            federation = self.world.cluster(self.consumer)
            self.world.bridges.service_rules.append(bridges.reject("service", f"{self.name}.shop"))
            self.world.bridges.write_policy(federation)
            await (self.world.bridges.reload if self.plan["by"] == "reload" else self.world.bridges.restart)(federation)
        else:
            await self.world.call(self.provider, "dns_unregister", record)
        self.observe_cost("history.service_outlives_denial", await poll(lambda: self.is_listed(self.consumer, record), lambda listed: not listed))


class Rename(History):
    """A service gets a prefix: from its provider in one cluster, and from the import policy across bridges.

    DNS names ignore case, so the name must resolve, unless `policy check` objects to it.
    """

    layouts = ("single", "split")

    @staticmethod
    def generate(random):
        return {"prefix": random.choice(("us-", "US-"))}

    async def play(self):
        record, renamed = self.service(), self.plan["prefix"] + self.name
        if self.world.bridges:
            federation = self.world.cluster(self.consumer)
            self.world.bridges.service_rules.append(bridges.accept("service", f"{self.name}.shop", set={"service": f"{renamed}.shop"}))
            self.world.bridges.write_policy(federation)
            if not renamed.islower() and await self.world.bridges.objects_to_policy(federation):
                self.world.bridges.service_rules.pop()
                self.world.bridges.write_policy(federation)
                return
            await self.world.bridges.reload(federation)
        else:
            record["name"] = renamed.lower()
        await self.world.call(self.provider, "dns_register", record)
        answers = await poll(lambda: self.world.resolve(self.consumer, f"{renamed}.shop.mpreg", "A"))
        self.observe("history.renamed_service_resolves", answers != NO_ANSWER and bool(answers))


class Idle(History):
    """The provider has many functions or services, and nothing happens. They should cost the consumer's server no more CPU."""

    layouts = ("single", "split")
    SETTLE_SECONDS = 20  # servers relay new entries over several gossip cycles, and no event marks the last
    SECONDS = 65  # covers one refresh of a server's catalog

    @staticmethod
    def generate(random):
        return {"entries": random.choice(("functions", "services", "services")), "count": 500}

    async def cpu_seconds(self):
        seconds = await poll(lambda: self.world.control(self.consumer, "cpu_seconds"), lambda answer: isinstance(answer, float), self.SECONDS)
        if not isinstance(seconds, float):
            raise SetupError("the consumer's server answers")
        return seconds

    async def play(self):
        suffixes = [f"n{number}" for number in range(self.plan["count"])]
        if self.plan["entries"] == "functions":
            await self.world.register(self.provider, [{"name": f"{self.name}.{suffix}"} for suffix in suffixes])
            await self.world.require("the last function is listed", lambda: self.wait_for_function(self.consumer, f"{self.name}.{suffixes[-1]}"), 120)
        else:
            async with self.world.connect(self.provider) as connection:
                for suffix in suffixes[:-1]:
                    await connection.call("dns_register", self.service(suffix))
            await self.add_service(self.service(suffixes[-1]))
        await asyncio.sleep(self.SETTLE_SECONDS)
        before = await self.cpu_seconds()
        await asyncio.sleep(self.SECONDS)
        self.observe_cost("history.idle_cpu_seconds", await self.cpu_seconds() - before, factor=1.5, margin=0.3)
