# SPDX-License-Identifier: Apache-2.0
"""real_client.py URL - the reference's client library, for ReferenceClient in tests/integration/pubsub.py.

Reads one operation a line from standard input. Prints one line for each result, and one for each message received. All are JSON.
"""
import asyncio
import json
import sys
from typing import Any

from loguru import logger
from mpreg.client.pubsub_client import MPREGPubSubExtendedClient
from mpreg.core.model import PubSubMessage
from mpreg.core.statistics import MessageHeaders

replies: set[asyncio.Task[bool]] = set()  # the loop keeps only weak references to tasks


async def operate(client: MPREGPubSubExtendedClient, request: dict[str, Any]) -> Any:
    loop = asyncio.get_running_loop()

    def receive(message: PubSubMessage) -> None:
        print(message.model_dump_json(), flush=True)
        if request["responds"] and (reply_to := message.headers.get("reply_to")):
            task = asyncio.create_task(client.publish(reply_to, message.payload))
            replies.add(task)
            task.add_done_callback(replies.discard)

    if request["operation"] == "subscribe":
        return await client.subscribe(request["patterns"], lambda message: loop.call_soon_threadsafe(receive, message), get_backlog=False)
    headers = MessageHeaders(custom_headers=request["headers"])
    if request["operation"] == "publish":
        return await client.publish(request["topic"], request["payload"], headers)
    reply = await client.publish_with_reply(request["topic"], request["payload"], headers, request["seconds"])
    return {"success": reply.success, "payload": reply.reply_payload, "error": reply.error}


async def main(url: str) -> None:
    async with MPREGPubSubExtendedClient(url, full_log=False) as client:
        while line := await asyncio.to_thread(sys.stdin.readline):
            print(json.dumps({"result": await operate(client, json.loads(line))}), flush=True)


logger.remove()
logger.add(sys.stderr, level="ERROR")
asyncio.run(main(sys.argv[1]))
