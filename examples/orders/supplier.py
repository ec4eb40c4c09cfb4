# SPDX-License-Identifier: Apache-2.0
"""supplier.py HOST PORT DATABASE - an unchanged MPREG server that takes orders, and keeps each customer's data apart."""
import asyncio
import sys
from typing import Any

import outbox
from mpreg.server import MPREGServer, MPREGSettings

try:
    from mpreg import MPREGClient
except ImportError:  # MPREG 0.1.0
    from mpreg.client.pubsub_client import MPREGPubSubExtendedClient as MPREGClient

CUSTOMERS = {"acme": "acme", "hub/cog": "cog"}  # by the proven caller. Other sites behind the hub are no customers
PRICES = {"bolt": 3, "nut": 2, "anvil": 900}
RETENTION_SECONDS = 30 * 24 * 3600

host, port, path = sys.argv[1:]
db = outbox.open_database(path)
db.execute("CREATE TABLE IF NOT EXISTS orders(customer TEXT, key TEXT NOT NULL, item TEXT, PRIMARY KEY (customer, key))")
changed: asyncio.Queue[str] = asyncio.Queue()  # customers with a new event


def find_customer(caller: str) -> str:
    if caller not in CUSTOMERS:
        raise PermissionError(f"{caller} is no customer")
    return CUSTOMERS[caller]


async def quote(item: str) -> dict[str, Any]:
    if item not in PRICES:
        raise ValueError(f"there is no {item}")
    return {"item": item, "price": PRICES[item]}


async def quote_v2(item: str) -> dict[str, Any]:
    return {**await quote(item), "currency": "EUR"}


async def place(key: str, quoted: dict[str, Any], *, mpreg_caller: str) -> dict[str, Any]:
    """Place the order with this key, unless it exists. A repeat gets the same answer."""
    if quoted.get("item") not in PRICES:  # in a chain, the error of `quote` arrives here as its value
        raise ValueError(f"the quote has failed: {quoted.get('error')}")
    customer, order = find_customer(mpreg_caller), {"key": key, "item": quoted["item"]}
    with outbox.transaction(db):
        earlier = db.execute("SELECT item FROM orders WHERE customer = ? AND key = ?", [customer, key]).fetchone()
        if earlier is None:
            db.execute("INSERT INTO orders VALUES (?, ?, ?)", [customer, key, order["item"]])
            outbox.add(db, customer, order)
        elif earlier[0] != order["item"]:
            raise ValueError(f"the key {key} belongs to another order")
    changed.put_nowait(customer)
    return order


async def list_orders(*, mpreg_caller: str) -> dict[str, Any]:
    """The caller's orders, and the number and mark of the last event that they include."""
    customer = find_customer(mpreg_caller)
    with outbox.transaction(db, "DEFERRED"):
        rows = db.execute("SELECT key, item FROM orders WHERE customer = ? ORDER BY rowid", [customer])
        last = outbox.last_number(db, customer)
        return {"orders": [{"key": key, "item": item} for key, item in rows], "last_event": last, "last_mark": outbox.mark(db, customer, last)}


async def events(after: int, size: int = outbox.BATCH_MIN, *, mpreg_caller: str) -> outbox.Batch:
    """The caller's events that follow the number `after`."""
    return outbox.read(db, find_customer(mpreg_caller), after, size)


async def wake_readers() -> None:
    """The publication has no data, so its loss only delays a reader until its next poll."""
    async def publish(customer: str) -> None:
        async with MPREGClient(f"ws://{host}:{port}") as client:
            while await asyncio.wait_for(client.publish(f"orders.changed.{customer}", None), 5):
                customer = await asyncio.wait_for(changed.get(), 30)  # the server would close an idle connection after 60 s

    while True:
        await asyncio.gather(publish(await changed.get()), return_exceptions=True)


async def trim_daily() -> None:
    while True:
        for customer in CUSTOMERS.values():
            outbox.trim(db, customer, RETENTION_SECONDS)
        await asyncio.sleep(24 * 3600)


async def main() -> None:
    server = MPREGServer(MPREGSettings(host=host, port=int(port), cluster_id="supplier", monitoring_enabled=False, log_level="ERROR"))
    server.register_command("orders.quote", quote, [], version="1.0.0", tags=["idempotent"])
    server.register_command("orders.quote", quote_v2, [], version="2.0.0", tags=["idempotent"])
    for name, function in ("orders.place", place), ("orders.list", list_orders), ("orders.events", events):
        server.register_command(name, function, [], tags=["idempotent", "mpreg-bridge:caller"])
    await asyncio.gather(server.server(), wake_readers(), trim_daily())


if __name__ == "__main__":
    asyncio.run(main())
