# SPDX-License-Identifier: Apache-2.0
"""outbox_reader.py URL BACKLOG LIVE - read the example's outbox. Prints the rate for the backlog, and then the median delay of the live events."""
import asyncio
import importlib
import pathlib
import statistics
import sys
import time

from mpreg.client.pubsub_client import MPREGPubSubExtendedClient

sys.path.append(str(pathlib.Path(__file__).parents[2] / "examples/orders"))
outbox = importlib.import_module("outbox")
url, backlog, live = sys.argv[1], int(sys.argv[2]), int(sys.argv[3])
db, times, delays = outbox.open_database("reader.db"), [], []
db.execute("CREATE TABLE handled(size INTEGER)")


def handle(event):
    """The key of a live order is the time at which it was placed."""
    db.execute("INSERT INTO handled VALUES (?)", [len(event)])
    times.append(time.monotonic())
    if len(times) == backlog:
        print(backlog / (times[-1] - times[0]), flush=True)
    elif len(times) > backlog:
        delays.append(times[-1] - float(event["key"]))
    if len(delays) == live:
        print(statistics.median(delays), flush=True)


asyncio.run(outbox.Reader(db, "orders.events", handle).run(lambda: MPREGPubSubExtendedClient(url, full_log=False), "orders.changed.*"))
