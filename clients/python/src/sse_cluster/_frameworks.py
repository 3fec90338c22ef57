"""Reads the streaming responses and event objects of web frameworks. The SDK depends on none of them."""

import asyncio
import contextvars
import json
import sys
from collections.abc import AsyncGenerator, AsyncIterable, AsyncIterator, Callable
from concurrent.futures import ThreadPoolExecutor
from contextlib import asynccontextmanager
from importlib import import_module
from typing import Any

from ._async_write import close_source
from ._sse_blocks import block_of


def encode_event_object(chunk: Any) -> str | None:
    """Encodes a `ServerSentEvent` of FastAPI or sse-starlette. Returns None for anything else."""
    if _is_instance(chunk, "sse_starlette.sse", "ServerSentEvent"):
        return str(chunk.encode(), "utf-8")
    if not _is_instance(chunk, "fastapi.sse", "ServerSentEvent"):
        return None
    if chunk.raw_data is not None:
        return block_of(chunk.event, chunk.raw_data)
    return "" if chunk.data is None else block_of(chunk.event, _fastapi_json(chunk.data))


def body_of(response: Any) -> AsyncGenerator[object, None]:
    """Yields what the framework would send for a response. Closing the result closes the route's generator."""
    if hasattr(response, "aiter_bytes"):  # HTTPX
        return _read(response.aiter_bytes(), response)
    if _is_instance(response, "sse_starlette.sse", "EventSourceResponse"):
        return _read_sse_starlette(response)
    if _is_instance(response, "fastapi.sse", "EventSourceResponse"):
        return _read(response.body_iterator, response.body_iterator, _encode_fastapi_item)
    if hasattr(response, "body_iterator"):
        return _read(response.body_iterator, response.body_iterator)
    if getattr(response, "is_async", False):  # Django's wrapper does not close the generator
        return _read(response.streaming_content, getattr(response, "_iterator", None))
    if hasattr(response, "streaming_content"):
        return _read_django_in_thread(response)
    found = type(response).__name__
    raise TypeError(f"source: expected a streaming response, got {found}; return it from the route without respond")


@asynccontextmanager
async def own_django_thread() -> AsyncIterator[None]:
    """Lets the current task use Django's ORM after its request has ended. The settings are local to the task.

    asgiref sends such calls to a thread of the request, or of a synchronous middleware. That thread and its database
    connections end with the request, and nothing would close those that a later call creates.
    """
    asgiref, database = sys.modules.get("asgiref.sync"), sys.modules.get("django.db")
    if asgiref:
        asgiref.AsyncToSync.executors.current = None
    if not (asgiref and database and asgiref.SyncToAsync.thread_sensitive_context.get(None)):
        yield
        return
    async with asgiref.ThreadSensitiveContext() as context:
        # Entering has no effect inside the request's context, so this replaces that one explicitly.
        context.token = asgiref.SyncToAsync.thread_sensitive_context.set(context)
        try:
            yield
        finally:
            await asgiref.sync_to_async(database.connections.close_all)()


def _is_instance(value: object, module: str, name: str) -> bool:
    return isinstance(value, getattr(sys.modules.get(module), name, ()))


async def _read(
    chunks: AsyncIterable[object], owner: object, encode: Callable[[Any], object] = lambda chunk: chunk
) -> AsyncGenerator[object, None]:
    try:
        async for chunk in chunks:
            yield encode(chunk)
    finally:
        await close_source(owner)


def _encode_fastapi_item(item: object) -> object:
    """Text is sent as a returned response sends it, and objects as a route with `yield` sends them."""
    if isinstance(item, str | bytes | memoryview) or _is_instance(item, "fastapi.sse", "ServerSentEvent"):
        return item
    return import_module("fastapi.sse").ServerSentEvent(raw_data=_fastapi_json(item, by_alias=True))


def _fastapi_json(data: Any, **model_options: bool) -> str:
    if hasattr(data, "model_dump_json"):
        return str(data.model_dump_json(**model_options))
    value = import_module("fastapi.encoders").jsonable_encoder(data)
    try:
        return json.dumps(value, allow_nan=False)
    except ValueError:  # FastAPI sends NaN and infinity as null
        return json.dumps(json.loads(json.dumps(value), parse_constant=lambda _: None))


async def _read_sse_starlette(response: Any) -> AsyncGenerator[object, None]:
    """Does not run the response as an ASGI application, which ends a truncated stream normally at shutdown."""
    ensure_bytes = import_module("sse_starlette.sse").ensure_bytes
    send = getattr(response, "data_sender_callable", None)
    sender = asyncio.ensure_future(send()) if send else None
    chunks = aiter(response.body_iterator)
    try:
        while True:
            yield ensure_bytes(await (_next_unless_failed(chunks, sender) if sender else anext(chunks)), response.sep)
    except StopAsyncIteration:
        return
    finally:
        if sender:
            sender.cancel()
            await asyncio.gather(sender, return_exceptions=True)
        await close_source(response.body_iterator)


async def _next_unless_failed(chunks: AsyncIterator[object], sender: asyncio.Future[Any]) -> object:
    """Raises the error of the task that produces the chunks."""
    reading = asyncio.ensure_future(anext(chunks))
    try:
        await asyncio.wait([reading, sender], return_when=asyncio.FIRST_COMPLETED)
        if sender.done():
            sender.result()
        return await reading
    finally:
        reading.cancel()
        await asyncio.gather(reading, return_exceptions=True)


async def _read_django_in_thread(response: Any) -> AsyncGenerator[object, None]:
    """One thread runs the whole generator, because Django's database connections belong to a thread."""
    chunks, context = response.streaming_content, contextvars.copy_context()
    thread = ThreadPoolExecutor(1, "sse-cluster-respond")
    try:
        while (chunk := await asyncio.wrap_future(thread.submit(context.run, lambda: next(chunks, None)))) is not None:
            yield chunk
    finally:
        closing = thread.submit(context.run, response.close)
        thread.shutdown(wait=False)
        await asyncio.shield(asyncio.wrap_future(closing))
