# SPDX-License-Identifier: Apache-2.0
"""MPREG's own client library, with the few conveniences that scenes need."""
import asyncio
import contextlib
import importlib
import pathlib
import sys
import time
import uuid

from mpreg.client.client import Client
from mpreg.core.model import MPREGException, RPCCommand
from mpreg.core.transport.interfaces import TransportError

sys.path.append(str(pathlib.Path(__file__).parents[2] / "integration"))  # last, since that folder has an mpreg.py of its own
dialects = importlib.import_module("dialects")

NO_ANSWER = "no answer"
PATIENCE_SECONDS = 20  # for what takes milliseconds on an idle machine
CONNECTION_ERRORS = (OSError, TransportError)


async def poll(probe, is_done=bool, seconds=PATIENCE_SECONDS):
    """The first result of `probe` that satisfies `is_done`, or the last one before the deadline."""
    deadline, pause = time.monotonic() + seconds, 0.2
    while True:
        result = await probe()
        if is_done(result) or time.monotonic() > deadline:
            return result
        await asyncio.sleep(pause)
        pause = min(pause * 1.5, 1.5)


class Connection:
    """A client of one server. It connects on demand, and again after a failure."""

    def __init__(self, url):
        self.url = url
        self.client = None

    async def __aenter__(self):
        return self

    async def __aexit__(self, *_):
        await self.close()

    async def close(self):
        client, self.client = self.client, None
        if client:
            with contextlib.suppress(*CONNECTION_ERRORS):
                await asyncio.wait_for(client.disconnect(), 1)

    async def exchange(self, operation):
        try:
            if not self.client:
                self.client = Client(url=self.url, full_log=False)
                await self.client.connect()
            return await operation(self.client)
        except MPREGException as error:
            # From 0.3 on, the library's own timeout looks like a server's error.
            if isinstance(error.__cause__, TimeoutError):
                await self.close()
                return NO_ANSWER
            # The details of an exception can be a traceback, of which only the last line is about the call.
            return {"error": error.rpc_error.message, "code": error.rpc_error.code, "details": str(error.rpc_error.details).strip().split("\n")[-1]}
        except asyncio.CancelledError:
            # The library cancels its open requests when the server closes the connection.
            if asyncio.current_task().cancelling():
                raise
        except CONNECTION_ERRORS:
            pass
        await self.close()
        return NO_ANSWER

    async def request(self, commands, seconds=PATIENCE_SECONDS):
        """The result of the last command, an error as an object, or NO_ANSWER."""
        async def send(client):
            results = await client.request([RPCCommand(**command) for command in commands], seconds)
            return results[commands[-1]["name"]]
        return await self.exchange(send)

    async def call(self, function, *args, seconds=PATIENCE_SECONDS, **options):
        return await self.request([{"name": "_result", "fun": dialects.built_in(function), "args": args, **options}], seconds)

    async def items(self, function, **query):
        """The first page of a listing, or no items if the server does not answer."""
        page = await self.call(function, query)
        return page.get("items", []) if isinstance(page, dict) else []

    async def submit(self, role, **fields):
        """Send a message as written, without the defaults that the Python models would add. Whether the server accepts it, or NO_ANSWER."""
        answer = await self.exchange(lambda client: client.send_raw_message({"role": role, **fields}))
        # After 10 s without an answer, the library of 0.1 makes one up with the status "sent".
        return NO_ANSWER if answer == NO_ANSWER or answer.get("status") == "sent" else bool(answer.get("success"))

    async def send(self, role, **fields):
        """True if the server accepts the message."""
        return await self.submit(role, **fields) is True

    async def subscribe(self, patterns, **fields):
        return await self.send("pubsub-subscribe", subscription=subscription(patterns, **fields))

    async def publish(self, topic, payload=None):
        return await self.send("pubsub-publish", message=publication(topic=topic, payload=payload))

    def take_publications(self):
        """The publications that have arrived since the last call."""
        if not self.client:
            return []
        queue = self.client.get_notification_queue()
        return [queue.get_nowait().message for _ in range(queue.qsize())]


def subscription(patterns, **fields):
    return {"subscription_id": uuid.uuid4().hex, "subscriber": "shop", "created_at": time.time(),
            "patterns": [{"pattern": pattern} for pattern in patterns], **fields}


def publication(**fields):
    return {"payload": 1, "timestamp": time.time(), "message_id": uuid.uuid4().hex, "publisher": "shop", **fields}
