"""The FastAPI backend of docs/api-ai.md, which ai_python.test.mjs passes as a file, with more routes for the tests."""

import asyncio
import os
import runpy
import time
from collections.abc import AsyncIterator, Iterator
from typing import Any

from fastapi import BackgroundTasks, Request
from sse_cluster import Client, Lost
from sse_cluster.chat import write_answer, write_answer_async

documented = runpy.run_path(os.environ["DOCUMENTED"])
app, async_client = documented["app"], documented["events"]
client = Client(os.environ["SSE_NODE"])
log: list[str] = []


def model(body: dict[str, Any]) -> Iterator[object]:
    """Yields the chunks that the request lists. With `endless`, it then continues until it is closed."""
    log.append("called")
    try:
        yield from body["chunks"]
        while body.get("endless"):
            time.sleep(0.02)
            yield {"type": "data-tick", "data": 0, "transient": True}
    finally:
        log.append("closed")


async def async_model(body: dict[str, Any]) -> AsyncIterator[object]:
    log.append("called")
    try:
        for chunk in body["chunks"]:
            yield chunk
        if body.get("endless"):
            await asyncio.Event().wait()
    finally:
        log.append("closed")


async def respond(kind: str, body: dict[str, Any]) -> None:
    try:
        if kind == "async":
            log.append(await write_answer_async(async_client, kind, body, async_model(body)))
        else:
            log.append(await asyncio.to_thread(write_answer, client, kind, body, lambda: model(body)))
    except Lost:
        log.append("lost")


@app.post("/write/{kind}", status_code=202)
async def write(kind: str, request: Request, tasks: BackgroundTasks) -> None:
    tasks.add_task(respond, kind, await request.json())


@app.get("/log")
async def read_log() -> list[str]:
    return log


@app.post("/mistakes")
async def mistakes(request: Request) -> list[str]:
    body = await request.json()
    calls: list[tuple[Any, ...]] = [
        (async_client, "m", request, []),
        (async_client, "m", {**body, "trigger": "submit-message"}, []),
        (client, "m", body, []),
        (async_client, "m", body, model(body)),
        (async_client, "m", body, [b"bytes"]),
    ]
    results = await asyncio.gather(*(write_answer_async(*call) for call in calls[:3]), return_exceptions=True)
    for call in calls[3:]:  # one after the other, because each replaces the channel's run
        results += await asyncio.gather(write_answer_async(*call), return_exceptions=True)
    return [str(result) for result in results]
