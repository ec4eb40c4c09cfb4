# SPDX-License-Identifier: Apache-2.0
"""clients.py CONFIG - a publisher, subscriber or caller. It reconnects by itself, and notes all that it does as JSON lines.

Times are those of the monotonic clock, which all hosts share. Numbers count the ticks since CONFIG's `epoch`, so a new process repeats none.
"""
import asyncio
import contextlib
import itertools
import json
import os
import pathlib
import signal
import sys
import time

import dialects
import outbox_flow
from flows import (
    CALL_SECONDS,
    EVENTS,
    LIVE,
    QUIET_SECONDS,
    RATE,
    READ,
    READERS,
    WRITE,
    asks_for_unknown_item,
)

if dialects.checkout():
    from loguru import logger
    if dialects.VERSION == "0.1":
        from mpreg.client.pubsub_client import MPREGPubSubExtendedClient as Client
    else:
        from mpreg import MPREGClient as Client
    logger.remove()
else:
    from stand_in_client import Client

CONNECT_SECONDS = 6
SILENCE_SECONDS = 30  # after which a subscriber gives up its connection
LOOK_SECONDS = 4
RECORD_SECONDS = 45
LARGE_BYTES = 100_000


class Failed(Exception):
    pass


def read_config():
    return json.loads(pathlib.Path(sys.argv[1]).read_text(encoding="utf-8"))


CONFIG = read_config()
NOTES = os.open(CONFIG["notes"], os.O_WRONLY | os.O_APPEND)
FOLDER = os.path.dirname(CONFIG["notes"])
stopping = asyncio.Event()
tasks = set()  # the loop keeps only weak references
idle = []  # (client, time of its last use)


def note(kind, **fields):
    os.write(NOTES, json.dumps({"kind": kind, "by": CONFIG["name"], "at": round(time.monotonic() - CONFIG["epoch"], 3), **fields}).encode() + b"\n")


def spawn(work):
    tasks.add(task := asyncio.create_task(work))
    task.add_done_callback(tasks.discard)


async def within(seconds, work):
    try:
        return await asyncio.wait_for(work, seconds)
    except (Exception, asyncio.CancelledError) as error:  # MPREG's client cancels the requests of a closed connection
        raise Failed(f"{type(error).__name__}: {getattr(error, 'rpc_error', error)}"[:120]) from error


async def connect():
    try:
        return await within(CONNECT_SECONDS, Client(read_config()["url"], full_log=False).__aenter__())
    except Failed as error:
        raise Failed("no server") from error


async def close(client):
    with contextlib.suppress(Failed):
        await within(CONNECT_SECONDS, client.disconnect())


async def ticks(rate):
    """Missed ticks are skipped, so a client never exceeds its rate. Two hosts take turns, so that a short fault cannot lie between their ticks."""
    number = -1
    while not stopping.is_set():
        now = time.monotonic() - CONFIG["epoch"] - CONFIG["host"] % 2 / (2 * rate)
        number = max(number, int(now * rate)) + 1
        await asyncio.sleep(number / rate - now)
        yield number


async def stay_connected(work):
    while not stopping.is_set():
        client = None
        try:
            await work(client := await connect())
            await within(CONNECT_SECONDS, client.__aexit__(None, None, None))
        except Failed as error:
            note("disconnected", error=str(error))
            if client:
                spawn(close(client))
            await asyncio.sleep(1)


async def publish(client):
    record, due = None, 0
    db = outbox_flow.open_supplier(FOLDER, CONFIG["site"]) if CONFIG["has_outbox"] else None
    async for number in ticks(CONFIG["rate"]):
        if db:
            outbox_flow.add(db, [CONFIG["name"], number])
        for topic in READERS:
            fields = {"flow": f"{CONFIG['site']}.{topic}", "number": number}
            note("publishing", **fields)
            if not await within(CALL_SECONDS, client.publish(fields["flow"], [CONFIG["name"], number])):
                raise Failed("no acknowledgement")
            note("published", **fields)
        if number >= due:
            name, due = f"{CONFIG['name']}-{number}", number + RECORD_SECONDS * CONFIG["rate"]
            old, record = record, {"name": name, "namespace": CONFIG["site"], "protocol": "tcp", "port": 80}
            await within(CALL_SECONDS, client.call(dialects.built_in("dns_register"), {**record, "targets": ["127.0.0.1"]}))
            note("registered", record=name)
            if old:
                await within(CALL_SECONDS, client.call(dialects.built_in("dns_unregister"), old))
                note("unregistered", record=old["name"])


async def subscribe(client):
    """The look at the service records also keeps the server from closing the connection as idle."""
    def receive(message):
        note("received", flow=message.topic, publisher=message.payload[0], number=message.payload[1])

    async def receive_in_order(message):
        receive(message)
    has_threads = dialects.checkout() and dialects.VERSION != "0.1"  # in which that client runs a plain callback
    await within(SILENCE_SECONDS, client.subscribe(CONFIG["topics"], receive_in_order if has_threads else receive, get_backlog=False))
    note("subscribed", flows=CONFIG["topics"])
    while not stopping.is_set():
        listing = await within(SILENCE_SECONDS, client.call(dialects.built_in("dns_list"), {}))
        note("listed", records=sorted({item["name"] for item in listing["items"]}))
        with contextlib.suppress(TimeoutError):
            await asyncio.wait_for(stopping.wait(), LOOK_SECONDS)


async def call(flow, number, arguments, expected):
    """A server finishes a call before it reads on, so each open call has a connection of its own."""
    began, client, error = time.monotonic(), None, None
    while idle and began - idle[0][1] > CALL_SECONDS:
        spawn(close(idle.pop(0)[0]))
    try:
        client = idle.pop()[0] if idle else await connect()
        answer = await within(CALL_SECONDS + 2, client.call(flow, *arguments))
        idle.append((client, time.monotonic()))
        if isinstance(answer, dict) and "error" in answer:
            error = None if answer["error"] == expected else f"{answer.get('error_type')}: {answer['error']}"[:120]
        elif answer != expected:
            error = "wrong answer"
    except Failed as failure:
        error = str(failure)
        if client:
            spawn(close(client))
    note("called", flow=flow, number=number, began=round(began - CONFIG["epoch"], 3), error=error)


def write(number):
    order = [CONFIG["name"], number]
    for origin in CONFIG["origins"]:
        spawn(call(f"{origin}.{WRITE}", number, order, order))


async def make_calls():
    """Of six reads, one is large. Of 24, one asks for an unknown item, and its error is the right answer. In a quiet row, only host 1 writes. USR1 adds a write."""
    due, extra_numbers = None, itertools.count(-1, -1)
    asyncio.get_running_loop().add_signal_handler(signal.SIGUSR1, lambda: write(next(extra_numbers)))
    async for number in ticks(RATE):
        due = due or number + QUIET_SECONDS * RATE
        if not CONFIG["is_quiet"] or (CONFIG["host"] == 1 and number >= due):
            write(number)
            due = number + QUIET_SECONDS * RATE
        item, size = (None, 0) if asks_for_unknown_item(number) else ("all", LARGE_BYTES) if number % 6 == 0 else (number % 3, 10)
        for origin in CONFIG["origins"]:
            spawn(call(f"{origin}.{READ}", number, [item, size], "no such item" if item is None else [origin, item, "x" * size]))
    await asyncio.gather(*tasks)


async def read_events(origin):
    """Begins with the first event, since a server caches "not found" for a call before the import. The live topic wakes it."""
    while not outbox_flow.serve(FOLDER, origin, 0, 0)["last"]:
        await asyncio.sleep(1)
    reader = outbox_flow.make_reader(outbox_flow.open_service(FOLDER, origin, CONFIG["service"]), f"{origin}.{EVENTS}")
    await reader.run(lambda: Client(read_config()["url"], full_log=False), f"{origin}.{LIVE}")


async def main():
    for origin in CONFIG["origins"] if CONFIG["has_outbox"] and CONFIG["role"] == "subscriber" else ():
        spawn(read_events(origin))
    asyncio.get_running_loop().add_signal_handler(signal.SIGTERM, stopping.set)
    await (make_calls() if CONFIG["role"] == "caller" else stay_connected({"publisher": publish, "subscriber": subscribe}[CONFIG["role"]]))
    os._exit(0)  # MPREG's client leaves tasks behind that would delay the loop's end


asyncio.run(main())
