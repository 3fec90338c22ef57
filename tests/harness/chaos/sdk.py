"""Calls the Python SDK for the chaos test: sdk.py RETRY_SECONDS URL...

Each line of standard input is a call in JSON. Its events and its result are printed with the call's id.
"""

import asyncio
import json
import sys
from collections.abc import AsyncIterator
from typing import Any

from sse_cluster import AsyncClient


def report(call: dict[str, Any], **fields: object) -> None:
    print(json.dumps({"id": call["id"], **fields}), flush=True)


async def chunks(count: int, interval_ms: int) -> AsyncIterator[str]:
    for number in range(count):
        yield f"{number},"
        await asyncio.sleep(interval_ms / 1000)


async def perform(client: AsyncClient, call: dict[str, Any]) -> None:
    if call["method"] == "ping":
        return
    method, channel = call["method"], call["channel"]
    if method == "publish":
        await client.publish(channel, call["text"], text=True)
    elif method == "remove":
        await client.remove(channel)
    elif method == "write":
        source = chunks(call["count"], call["intervalMs"])
        await client.write(channel, source, run=call["run"], writer_timeout=call["writerTimeout"])
    elif method == "subscribe":
        events = client.subscribe(channel, match=call.get("match", False), last_event_id=call.get("lastEventId"))
        async for event in events:
            report(call, event={"id": event.id, "event": event.event, "data": event.data, "ended": event.ended})


async def respond(client: AsyncClient, call: dict[str, Any]) -> None:
    try:
        await perform(client, call)
    except Exception as error:
        report(call, error={"name": type(error).__name__, "message": str(error)})
    else:
        report(call)


async def main() -> None:
    seconds, urls = float(sys.argv[1]), sys.argv[2:]
    clients = [AsyncClient(urls[first:] + urls[:first], patience=seconds) for first in range(len(urls))]
    lines = asyncio.StreamReader()
    await asyncio.get_running_loop().connect_read_pipe(lambda: asyncio.StreamReaderProtocol(lines), sys.stdin)
    tasks: set[asyncio.Task[None]] = set()
    async for line in lines:
        call = json.loads(line)
        task = asyncio.create_task(respond(clients[call["first"]], call))
        tasks.add(task)
        task.add_done_callback(tasks.discard)


asyncio.run(main())
