"""Reads the streaming responses and event objects of web frameworks. The SDK depends on none of them."""

import asyncio
import contextvars
import json
import sys
from collections.abc import AsyncGenerator, AsyncIterable, AsyncIterator, Awaitable, Callable
from concurrent.futures import ThreadPoolExecutor
from contextlib import asynccontextmanager
from importlib import import_module
from typing import Any

from ._async_write import Source, close_source
from ._source_errors import InvalidSource
from ._sse_blocks import block_of

_DISCONNECTED = (
    "the source has seen its request disconnect, so the response is probably truncated; remove the "
    "is_disconnected() check, because the request ends as soon as respond returns"
)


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
    if hasattr(response, "body_iterator"):
        body = _starlette_body(response)
        if _is_instance(response, "fastapi.sse", "EventSourceResponse"):
            return _read(body, body, _encode_fastapi_item)
        return _read(body, body)
    if getattr(response, "is_async", False):  # Django's wrapper does not close the generator
        return _read(response.streaming_content, getattr(response, "_iterator", None))
    if hasattr(response, "streaming_content"):
        return _read_django_in_thread(response)
    is_raw = hasattr(response, "parse")  # from `with_raw_response` of a model's SDK
    advice = "pass the stream that its parse() returns" if is_raw else "return it from the route without respond"
    raise TypeError(f"source: expected a streaming response, got {type(response).__name__}; {advice}")


def guard_against_disconnect(chunks: Source, source: object) -> Source:
    """Makes `chunks` raise at its end if `is_disconnected()` has returned true to the route's generator.

    This finds a Starlette request among the generator's arguments and closure variables, but not inside other objects.
    """
    variables = _variables_of(getattr(source, "body_iterator", source))
    requests = [value for value in variables.values() if _is_instance(value, "starlette.requests", "Request")]
    return _read_unless_disconnected(chunks, requests) if requests and isinstance(chunks, AsyncIterable) else chunks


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


def _variables_of(generator: object) -> dict[str, Any]:
    """The local variables of an async generator that has not finished. Empty for anything else."""
    frame = getattr(generator, "ag_frame", None)
    return dict(frame.f_locals) if frame else {}


async def _read_unless_disconnected(
    chunks: AsyncIterable[object], requests: list[object]
) -> AsyncGenerator[object, None]:
    try:
        async for chunk in chunks:
            yield chunk
    finally:
        await close_source(chunks)
    # Starlette sets this flag only when it reports a disconnect to the application.
    if any(getattr(request, "_is_disconnected", False) for request in requests):
        raise InvalidSource(_DISCONNECTED)


def _starlette_body(response: Any) -> AsyncIterable[object]:
    body = response.body_iterator
    return _BlockingBody(body) if getattr(body, "__name__", None) == "iterate_in_threadpool" else body


class _BlockingBody:
    """Wraps Starlette's `iterate_in_threadpool`, which does not close the blocking generator that it reads."""

    def __init__(self, chunks: AsyncGenerator[object, None]) -> None:
        self._chunks = chunks
        self._reading: asyncio.Future[object] | None = None

    def __aiter__(self) -> AsyncIterator[object]:
        return self

    async def __anext__(self) -> object:
        # A cancellation cannot interrupt the thread, and the generator cannot be closed while it runs.
        self._reading = asyncio.ensure_future(anext(self._chunks))
        await asyncio.wait([self._reading])
        return self._reading.result()

    async def aclose(self) -> None:
        await asyncio.shield(_log_failure(self._close()))

    async def _close(self) -> None:
        if self._reading:
            await asyncio.gather(self._reading, return_exceptions=True)
        close = getattr(_variables_of(self._chunks).get("as_iterator"), "close", None)
        await self._chunks.aclose()
        if close:
            await asyncio.to_thread(close)


async def _log_failure(cleanup: Awaitable[object]) -> None:
    try:
        await cleanup
    except Exception as error:
        message = "sse-cluster: the cleanup of a response has failed"
        asyncio.get_running_loop().call_exception_handler({"message": message, "exception": error})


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
    body = _starlette_body(response)
    chunks = aiter(body)
    handling = None
    try:
        while True:
            yield ensure_bytes(await (_next_unless_failed(chunks, sender) if sender else anext(chunks)), response.sep)
    except StopAsyncIteration:
        return
    except (asyncio.CancelledError, GeneratorExit):
        # The handler runs while the body is being closed, because a blocking generator may be waiting for it.
        handling = asyncio.ensure_future(_log_failure(_call_close_handler(response)))
        raise
    finally:
        if sender:
            sender.cancel()
            await asyncio.gather(sender, return_exceptions=True)
        await close_source(body)
        if handling:
            await asyncio.shield(handling)


async def _call_close_handler(response: Any) -> None:
    if handler := getattr(response, "client_close_handler_callable", None):
        await asyncio.wait_for(handler({"type": "http.disconnect"}), getattr(response, "_close_handler_timeout", None))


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
