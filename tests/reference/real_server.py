# SPDX-License-Identifier: Apache-2.0
"""real_server.py CONFIG - an unchanged server of the reference, in the place of tests/integration/serial_server.py.

CONFIG has four keys that the stand-in lacks. `profile` is a file of MPREG's with all settings but port and cluster_id.
`settings` adds to the server's or replaces them. `trusts` names a cluster for MPREG's own
federation, and `allows` lists the functions that may cross there.
"""
import asyncio
import dataclasses
import importlib
import json
import os
import pathlib
import signal
import sys
import tomllib
from concurrent.futures import ThreadPoolExecutor

from mpreg.core.message_queue_manager import create_standard_queue_manager
from mpreg.datastructures.vector_clock import VectorClock
from mpreg.fabric.consensus import StateType, StateValue
from mpreg.fabric.federation_config import (
    FederationSecurityPolicy,
    create_explicit_bridging_config,
)
from mpreg.server import MPREGServer, MPREGSettings

# Last in the path: that folder has an mpreg.py of its own.
sys.path.append(str(pathlib.Path(__file__).parent.parent / "integration"))
dialects, functions = map(importlib.import_module, ("dialects", "server_functions"))
config = json.loads(pathlib.Path(sys.argv[1]).read_text(encoding="utf-8"))
threads = ThreadPoolExecutor(128)


def implement(name):
    async def run(*args):
        return await asyncio.get_running_loop().run_in_executor(threads, functions.run, config, name, *args)
    return run


settings = {"host": config.get("host", "127.0.0.1"), "port": config["port"], "cluster_id": config["cluster_id"], "peers": config["seeds"],
            "resources": set(config.get("resources", ())) or None, "advertised_urls": config["advertised_urls"], "monitoring_enabled": False,
            "log_level": "ERROR"}
if config.get("trusts"):
    settings["federation_config"] = dataclasses.replace(
        create_explicit_bridging_config(config["cluster_id"], {config["trusts"]}),
        security_policy=FederationSecurityPolicy(allowed_functions_cross_federation=frozenset(config.get("allows", ()))))
if dialects.VERSION != "0.1":
    settings.update(default_rpc_namespace=config.get("namespace", dialects.NAMESPACE), enable_default_queue=True, enable_default_cache=True)
if config.get("profile"):
    os.chdir(pathlib.Path(sys.argv[1]).parent)  # for its audit file
    profile = tomllib.loads(pathlib.Path(config["profile"]).read_text(encoding="utf-8"))["mpreg"]
    server = MPREGServer(MPREGSettings.from_dict({**profile, "port": config["port"], "cluster_id": config["cluster_id"], **config["settings"]}))
else:
    server = MPREGServer(MPREGSettings(**{**settings, **config.get("settings", {})}))


async def offer_queue():
    """The example of docs/concepts/topics.md. The consumer notes each job as a call of job.consumed."""
    queues = create_standard_queue_manager()
    await queues.create_queue("jobs")
    queues.subscribe_to_queue("jobs", "worker", "jobs.*", lambda message: functions.run(config, "job.consumed", message.payload))
    page = (pathlib.Path(__file__).parents[2] / "docs/concepts/topics.md").read_text(encoding="utf-8")
    exec(page.split("```python\n")[1].split("```")[0], {"queues": queues, "server": server})  # noqa: S102 - our own manual


async def propose():
    """The votes that a unanimous decision needs."""
    manager = server.consensus_manager
    value = StateValue(value=1, vector_clock=VectorClock.empty(), node_id="test", state_type=StateType.SIMPLE_VALUE)
    return manager.active_proposals[await manager.propose_state_change("key", value, 1.0)].required_votes


async def leave():
    try:
        await asyncio.wait_for(server.shutdown_async(), 5)
    finally:
        os._exit(0)


async def main():
    if config.get("says_goodbye"):
        asyncio.get_running_loop().add_signal_handler(signal.SIGTERM, lambda: asyncio.create_task(leave()))
    for function in config["functions"]:
        if function["name"] == "job.enqueue":
            await offer_queue()
        elif function["name"] == "propose":
            server.register_command("propose", propose, [])
        else:
            server.register_command(function["name"], implement(function["name"]), function["resources"], version=function["version"],
                                    tags=function.get("tags"))
    await server.server()


asyncio.run(main())
