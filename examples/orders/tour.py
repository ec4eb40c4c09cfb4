# SPDX-License-Identifier: Apache-2.0
"""tour.py ACME_URL COG_URL - act as both customers, and check what they see. `run` starts it in the folder of the databases."""
import asyncio
import contextlib
import os
import pathlib
import sqlite3
import subprocess
import sys
from collections.abc import Iterator
from typing import Any

import outbox
from mpreg import MPREGClient
from mpreg.core.model import RPCCommand

acme_url, cog_url = sys.argv[1:]


def show(what: str, seen: Any, expected: Any) -> None:
    print(f"{what}: {seen}", flush=True)
    if seen != expected:
        sys.exit(f"expected: {expected}")


async def await_imports(client: Any, count: int) -> None:
    """A server remembers "not found" for 30 s, so look before the first call."""
    while len((await client.rpc_list(namespace="orders")).items) < count:
        await asyncio.sleep(0.5)


async def order(client: Any, key: str, item: str) -> Any:
    return await client.call("orders.place", key, await client.call("orders.quote", item))


async def list_keys(client: Any) -> list[str]:
    return [order["key"] for order in (await client.call("orders.list"))["orders"]]


async def show_calls(acme: Any, cog: Any) -> None:
    for client, key in (acme, "A-1"), (acme, "A-1"), (cog, "C-1"):
        await order(client, key, "bolt")
    show("acme has sent the order A-1 twice, and has", await list_keys(acme), ["A-1"])
    show("cog, behind the hub, has", await list_keys(cog), ["C-1"])
    show("cog claims to be acme, and gets the error", (await cog.call("orders.list", mpreg_caller="acme"))["code"], 1008)
    for name, client, share in ("acme", acme, 10), ("cog", cog, 0):
        quotes = [await client.call("orders.quote", "nut") for _ in range(50)]
        count = sum("currency" in quote for quote in quotes)
        show(f"about {share} of 50 quotes for {name} come from version 2", abs(count - share) <= share / 2, True)
    answer = await acme.request([RPCCommand(name="quoted", fun="orders.quote", args=("unicorn",)),
                                 RPCCommand(name="placed", fun="orders.place", args=("A-2", "quoted"))])
    show("a chain whose quote fails ends with", answer["placed"]["error"], "the quote has failed: there is no unicorn")


@contextlib.contextmanager
def running(service: str) -> Iterator[None]:
    """Ends the service by KILL."""
    with open(f"{service}.log", "ab") as log, subprocess.Popen(
            [sys.executable, pathlib.Path(__file__).with_name("service.py"), service, cog_url], stderr=log,
            env={**os.environ, "ATTEMPTS": "3"}) as process:
        try:
            yield
        finally:
            process.kill()


def select(service: str, query: str) -> list[str]:
    with contextlib.suppress(sqlite3.OperationalError), contextlib.closing(sqlite3.connect(f"{service}.db")) as db:
        return [row[0] for row in db.execute(query)]
    return []  # the service has not made its tables yet


async def await_handled(service: str, key: str) -> list[str]:
    while key not in (keys := select(service, "SELECT key FROM handled ORDER BY rowid")):
        await asyncio.sleep(0.1)
    return keys


async def show_events(cog: Any) -> None:
    with running("billing"):
        with running("shipping"):
            await await_handled("shipping", "C-1")
        await order(cog, "C-2", "anvil")
        await order(cog, "C-3", "nut")
        show("shipping was killed, and billing has handled", await await_handled("billing", "C-3"), ["C-1", "C-2", "C-3"])
    with running("shipping"):
        await order(cog, "C-4", "nut")
        show("shipping is back, and has handled", await await_handled("shipping", "C-4"), ["C-1", "C-3", "C-4"])
        show("it has set C-2 aside", select("shipping", "SELECT error FROM outbox_failed"), ["ValueError('no carrier takes an anvil')"])
    outbox.trim(outbox.open_database("supplier.db"), "cog", 0)
    with running("billing"):
        show("billing was away for longer than the retention, and has rebuilt", await await_handled("billing", "C-4"), ["C-1", "C-2", "C-3", "C-4"])


async def main() -> None:
    async with MPREGClient(acme_url) as acme, MPREGClient(cog_url) as cog:
        await asyncio.gather(await_imports(acme, 5), await_imports(cog, 4))
        await show_calls(acme, cog)
        await show_events(cog)


asyncio.run(asyncio.wait_for(main(), 240))
