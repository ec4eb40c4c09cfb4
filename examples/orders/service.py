# SPDX-License-Identifier: Apache-2.0
"""service.py billing|shipping URL - a service of a customer. It handles each order once, in the database billing.db or shipping.db."""
import asyncio
import json
import sys
from typing import Any

import outbox
from mpreg import MPREGClient

name, url = sys.argv[1:]
db = outbox.open_database(f"{name}.db")
db.execute("CREATE TABLE IF NOT EXISTS handled(key TEXT, item TEXT)")


def handle(order: dict[str, str]) -> None:
    db.execute("INSERT INTO handled VALUES (:key, :item)", order)
    if (name, order["item"]) == ("shipping", "anvil"):
        raise ValueError("no carrier takes an anvil")  # an event that always fails


def make_client() -> Any:
    return MPREGClient(url)


async def rebuild(reader: outbox.Reader) -> None:
    """Take the missing orders from the supplier's list, in place of events that it no longer has."""
    lost_cursor = reader.cursor()
    async with make_client() as client:
        state = await asyncio.wait_for(client.call("orders.list"), outbox.CALL_SECONDS)
    with outbox.transaction(db), outbox.refuse_commits(db):
        if reader.cursor() != lost_cursor:
            return  # another process of this service has rebuilt meanwhile
        known = {key for key, in db.execute("SELECT key FROM handled UNION SELECT json_extract(event, '$.key') FROM outbox_failed")}
        if all(reader.process(state["last_event"], json.dumps(order)) for order in state["orders"] if order["key"] not in known):
            reader.seek(state["last_event"])


async def main() -> None:
    reader = outbox.Reader(db, "orders.events", handle, attempts=3)
    while True:
        try:
            await reader.run(make_client, "orders.changed.*")
        except outbox.CursorLost as lost:
            error, = await asyncio.gather(rebuild(reader), return_exceptions=True)
            print(f"{lost}; after rebuilding it is {reader.cursor()}", error or "", file=sys.stderr)
            await asyncio.sleep(outbox.RETRY_SECONDS)


asyncio.run(main())
