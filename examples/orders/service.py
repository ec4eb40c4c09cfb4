# SPDX-License-Identifier: Apache-2.0
"""service.py billing|shipping URL - a service of a customer. It handles each order once, in the database billing.db or shipping.db.

With `replay` in the place of the URL, it tries the events of outbox_failed again, and exits with 1 if some still fail.
"""
import asyncio
import fcntl
import json
import os
import sys
from typing import IO, Any

import outbox

try:
    from mpreg import MPREGClient
except ImportError:  # MPREG 0.1.0
    from mpreg.client.pubsub_client import MPREGPubSubExtendedClient as MPREGClient

ATTEMPTS = int(os.environ.get("ATTEMPTS", "10"))  # they take four minutes

name, url = sys.argv[1:]
db = outbox.open_database(f"{name}.db")
db.execute("CREATE TABLE IF NOT EXISTS handled(key TEXT, item TEXT)")
db.execute("CREATE INDEX IF NOT EXISTS handled_keys ON handled(key)")


def handle(order: dict[str, str]) -> None:
    db.execute("INSERT INTO handled VALUES (:key, :item)", order)
    if (name, order["item"]) == ("shipping", "anvil"):
        raise ValueError("no carrier takes an anvil")  # an event that always fails


def make_client() -> Any:
    return MPREGClient(url)


async def rebuild(reader: outbox.Reader) -> None:
    """Take the missing orders from the supplier's list, in place of events that it no longer has."""
    async with make_client() as client:
        state = await asyncio.wait_for(client.call("orders.list"), outbox.CALL_SECONDS)
    query = "SELECT 1 FROM handled WHERE key = :key UNION SELECT 1 FROM outbox_failed WHERE json_extract(event, '$.key') = :key"
    for order in state["orders"]:
        with outbox.defer_stop(), outbox.transaction(db), outbox.refuse_commits(db):
            is_missing = db.execute(query, order).fetchone() is None
            if is_missing and not reader.process(state["last_event"], json.dumps(order)):
                return
        await asyncio.sleep(reader.yield_seconds())
    with outbox.transaction(db):
        reader.seek(state["last_event"], state.get("last_mark", ""))


async def main(lock: IO[str]) -> None:
    reader = outbox.Reader(db, "orders.events", handle, attempts=ATTEMPTS)
    if url == "replay":
        count = reader.replay()
        sys.exit(f"{count} events still fail; see the table outbox_failed" if count else 0)
    while True:
        try:
            await reader.run(make_client, "orders.changed.*")
        except outbox.CursorLost as lost:
            fcntl.flock(lock, fcntl.LOCK_EX)  # two processes with different lists would handle an order twice
            if reader.cursor() == lost.cursor:  # or else another process has rebuilt meanwhile
                error, = await asyncio.gather(rebuild(reader), return_exceptions=True)
                print(f"{lost}; after rebuilding it is {reader.cursor()}", error or "", file=sys.stderr)
            fcntl.flock(lock, fcntl.LOCK_UN)
            await asyncio.sleep(reader.pause or outbox.RETRY_SECONDS)


with open(f"{name}.lock", "w") as lock_file:
    asyncio.run(main(lock_file))
