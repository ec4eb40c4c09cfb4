# SPDX-License-Identifier: Apache-2.0
"""The part of MPREG's client that clients.py uses, for runs without the reference."""
import asyncio
import contextlib
import socket
import threading
import time
import types

import mpreg
import pubsub
import ws


class Client:
    def __init__(self, url, **_):
        self.url, self.connection, self.callback = url, None, None
        self.answers, self.pubsub = asyncio.Queue(), types.SimpleNamespace(subscriptions={})

    async def __aenter__(self):
        self.connection = await asyncio.to_thread(ws.connect, self.url)
        threading.Thread(target=self.read, args=[asyncio.get_running_loop()], daemon=True).start()
        return self

    async def __aexit__(self, *_):
        await self.disconnect()

    async def disconnect(self):
        with contextlib.suppress(OSError):
            self.connection.sock.shutdown(socket.SHUT_RDWR)

    def read(self, loop):
        with contextlib.suppress(OSError, ws.Closed, ws.Silent):
            while True:
                message = self.connection.receive(3600)
                if message.get("role") == "pubsub-notification":
                    loop.call_soon_threadsafe(self.callback, types.SimpleNamespace(**message["message"]))
                else:
                    loop.call_soon_threadsafe(self.answers.put_nowait, message)
        self.connection.abort()
        loop.call_soon_threadsafe(self.answers.put_nowait, {"error": "the connection is closed"})

    async def ask(self, role, **fields):
        self.connection.send({"role": role, "u": mpreg.unique(), **fields})
        answer = await self.answers.get()
        if answer.get("error"):
            raise ConnectionError(answer["error"])
        return answer

    async def call(self, function, *args):
        return (await self.ask("rpc", cmds=[{"name": "r", "fun": function, "args": args}]))["r"]["r"]

    async def publish(self, topic, payload):
        return (await self.ask("pubsub-publish", message=pubsub.message(topic, payload)))["success"]

    async def subscribe(self, patterns, callback, get_backlog):
        self.callback = callback
        await self.ask("pubsub-subscribe", subscription={
            "subscription_id": mpreg.unique(), "patterns": [{"pattern": pattern} for pattern in patterns], "subscriber": "drill",
            "created_at": time.time(), "get_backlog": get_backlog})
