# SPDX-License-Identifier: Apache-2.0
"""The process of one unchanged MPREG server, with the application's functions."""
import asyncio
import signal
import time

import values
from mpreg.core.cache_models import GlobalCacheKey
from mpreg.core.model import CommandNotFoundException
from mpreg.datastructures.rpc_spec import RpcDocSpec, RpcExampleSpec
from mpreg.datastructures.vector_clock import VectorClock
from mpreg.fabric.consensus import StateValue
from mpreg.fabric.federation_config import create_explicit_bridging_config
from mpreg.server import MPREGServer, MPREGSettings


class OutOfStock(Exception):
    pass


ERRORS = {
    "value-error": lambda: ValueError("bad \"input\"\né"), "key-error": lambda: KeyError("id"), "own-class": lambda: OutOfStock(1, "two"),
    "no-text": RuntimeError, "long-text": lambda: ValueError("x" * 100000), "timeout": TimeoutError,
    "not-found": lambda: CommandNotFoundException(command_name="inner"),
}


def respond(origin, args, kwargs):
    if "raises" in kwargs:
        raise ERRORS[kwargs["raises"]]()
    if "result" in kwargs:
        return values.make(values.JSON[kwargs["result"]])
    return {"origin": origin, "args": args, "kwargs": kwargs}


def plain_handler(origin):
    async def handle(*args, **kwargs):
        await asyncio.sleep(kwargs.get("seconds", 0))
        return respond(origin, args, kwargs)
    return handle


def typed_handler(origin):
    async def handle(order: dict[str, int] | None = None, *more: str, limit: float = 1.5, **kwargs: object) -> dict[str, object]:
        """Look up an order.

        Args:
            order: Which one.
        """
        return respond(origin, [order, *more], kwargs)
    return handle


def blocking_handler(origin):
    def handle(*args, **kwargs):
        time.sleep(kwargs.get("seconds", 0))
        return respond(origin, args, kwargs)
    return handle


HANDLERS = {"plain": plain_handler, "typed": typed_handler, "blocking": blocking_handler}


class Application:
    """What only code inside a server can do. A scene reaches each public method by the function control.NAME."""

    def __init__(self, server):
        self.server = server
        self.jobs = []

    async def control(self, method, arguments):
        return await getattr(self, method)(*arguments)

    async def register(self, functions):
        for function in functions:
            options = dict(function)
            name, resources = options.pop("name"), options.pop("resources", [])
            handler = HANDLERS[options.pop("handler", "plain")](f"{self.server.settings.name} {options.get('version', '')}".strip())
            if "doc" in options:
                options["doc"] = RpcDocSpec(summary=options["doc"], description=options["doc"])
            if "examples" in options:
                options["examples"] = [RpcExampleSpec(name="example", request=options["examples"])]
            self.server.register_command(name, handler, resources, **options)

    async def cpu_seconds(self):
        return time.process_time()

    async def create_queue(self, name):
        queues = self.server._fabric_queue_federation
        await queues.create_queue(name)
        queues.queue_manager.subscribe_to_queue(name, "worker", "#", callback=lambda message: self.jobs.append(message.payload))

    async def send_job(self, name, job, cluster):
        sent = await self.server._fabric_queue_federation.send_message_globally(name, "job.new", job, target_cluster=cluster)
        return sent.error_message

    async def received_jobs(self):
        return sorted(set(self.jobs))

    async def cache_put(self, key, value):
        return (await self.server._cache_manager.put(GlobalCacheKey("shop", key), value)).success

    async def cache_get(self, key):
        found = await self.server._cache_manager.get(GlobalCacheKey("shop", key))
        return found.entry.value if found.success else None

    async def propose(self, key, threshold):
        value = StateValue(value=1, vector_clock=VectorClock.empty(), node_id=self.server.cluster.local_url)
        return await self.server.consensus_manager.propose_state_change(key, value, threshold)

    async def vote(self, proposal_id):
        return await self.server.consensus_manager.vote_on_proposal(proposal_id, True)

    async def is_accepted(self, proposal_id):
        return self.server.consensus_manager.active_proposals[proposal_id].has_consensus()


async def serve(settings, functions):
    """Run until TERM, which makes the server say GOODBYE. The setting `trusts` names a cluster of MPREG's own federation."""
    if trusted := settings.pop("trusts", None):
        settings["federation_config"] = create_explicit_bridging_config(settings["cluster_id"], {trusted})
    server = MPREGServer(MPREGSettings(monitoring_enabled=False, log_level="ERROR", **settings))
    application = Application(server)
    server.register_command(f"control.{settings['name']}", application.control, [])
    await application.register(functions)
    terminated = asyncio.Event()
    asyncio.get_running_loop().add_signal_handler(signal.SIGTERM, terminated.set)
    await asyncio.wait([asyncio.create_task(server.server()), asyncio.create_task(terminated.wait())], return_when=asyncio.FIRST_COMPLETED)
    await server.shutdown_async()
