"""Serves `useChat` of the AI SDK: writes the LLM response that a page has requested with `ClusterTransport`."""

import asyncio
import inspect
from collections.abc import AsyncIterable, AsyncIterator, Awaitable, Callable, Iterable, Iterator, Mapping, Sequence
from typing import Any, Literal

from ._async_client import AsyncClient
from ._chat_lines import DEFAULT_MAX_EVENT_BYTES, ResponseEncoder
from ._client import Client
from ._errors import ClusterError, Stopped

__all__ = ["write_answer", "write_answer_async"]

Outcome = Literal["done", "stopped"]
Chunks = Iterable[object]
AsyncChunks = AsyncIterable[object] | Sequence[object]

DUPLICATE_STATUS = 422  # the idempotency key was used for another run's name


def write_answer(
    client: Client,
    channel: str,
    request: Mapping[str, Any],
    source: Chunks | Callable[[], Chunks],
    *,
    max_event_bytes: int = DEFAULT_MAX_EVENT_BYTES,
    **options: Any,
) -> Outcome:
    """Writes the response to a request from `ClusterTransport`. Call it in a background task or a queue worker.

    Args:
        client: The client that writes the response. For an `AsyncClient`, use `write_answer_async`.
        channel: The chat's channel.
        request: The parsed JSON body of the request, with `messages` and `run`.
        source: A generator, or a function that returns an iterable. It yields strings, which become the text of the
            response, or chunks of the AI SDK's UI message stream as dicts or pydantic models. If it begins with a
            string, the ID of a new message is `request["run"]`. It is not started if another tab has already sent the
            same tool results, and it is closed when the response is stopped.
        max_event_bytes: A larger chunk is split into several events. Set it if the nodes' `limits.body` is below its
            default of 1 MiB.
        **options: `ttl`, `writer_timeout`, `window`, `explain` and `retry_timeout`, as for `Client.write`.

    Returns:
        "done", or "stopped" if the response was stopped or replaced before it was complete.

    Raises:
        Lost: The source yielded an `error` or `abort` chunk. An exception in the source is raised unchanged.
        ClusterError: As for `Client.write`.
        TypeError: An argument or a chunk has the wrong type.
        ValueError: An argument or a chunk is invalid.

    Examples:
        ```python
        def respond(user, body):  # a background task
            write_answer(events, f"chat/{user}/{body['id']}", body, lambda: ["Hello, ", user])
        ```
    """
    _check_client(client, Client, "write_answer_async")
    encoder = ResponseEncoder(request, max_event_bytes, client._json.encode)
    try:
        client.publish(f"{channel}/answers", encoder.run, text=True, key=encoder.continuation_key)
    except ClusterError as error:
        # Only a duplicate prevents the response. After any other failure, other tabs find the response when they load.
        if error.status == DUPLICATE_STATUS:
            return "stopped"
    try:
        client.write(channel, _encode(encoder, source), format="json", new=True, run=encoder.run, **options)
    except Stopped as error:
        return _outcome_of(error, encoder)
    return "done"


async def write_answer_async(
    client: AsyncClient,
    channel: str,
    request: Mapping[str, Any],
    source: AsyncChunks | Callable[[], AsyncChunks | Awaitable[AsyncChunks]],
    *,
    max_event_bytes: int = DEFAULT_MAX_EVENT_BYTES,
    **options: Any,
) -> Outcome:
    """The same as `write_answer`, for an `AsyncClient`.

    Args:
        client: The client that writes the response.
        channel: The chat's channel.
        request: The parsed JSON body of the request, with `messages` and `run`.
        source: An async generator or a list, or a function or coroutine function that returns one. It yields the same
            values as the source of `write_answer`.
        max_event_bytes: A larger chunk is split into several events. Set it if the nodes' `limits.body` is below its
            default of 1 MiB.
        **options: `ttl`, `writer_timeout`, `window`, `explain` and `retry_timeout`, as for `AsyncClient.write`.

    Returns:
        "done", or "stopped" if the response was stopped or replaced before it was complete.

    Raises:
        Lost: The source yielded an `error` or `abort` chunk. An exception in the source is raised unchanged.
        ClusterError: As for `AsyncClient.write`.
        TypeError: An argument or a chunk has the wrong type.
        ValueError: An argument or a chunk is invalid.
    """
    _check_client(client, AsyncClient, "write_answer")
    encoder = ResponseEncoder(request, max_event_bytes, client._json.encode)
    announcing = asyncio.create_task(_announce(client, channel, encoder))
    try:
        if encoder.continuation_key and not await announcing:
            return "stopped"
        lines = _encode_async(encoder, source)
        await client.write(channel, lines, format="json", new=True, run=encoder.run, **options)
    except Stopped as error:
        return _outcome_of(error, encoder)
    except asyncio.CancelledError:
        announcing.cancel()
        raise
    finally:
        await asyncio.wait([announcing])
    return "done"


def _outcome_of(error: Stopped, encoder: ResponseEncoder) -> Outcome:
    """Returns "done" if all lines were stored: a page that has the last line may replace the run before it closes."""
    return "done" if error.bytes == encoder.total_bytes else "stopped"


async def _announce(client: AsyncClient, channel: str, encoder: ResponseEncoder) -> bool:
    """Publishes the run's name. Returns False if another tab's request has continued the same run."""
    try:
        await client.publish(f"{channel}/answers", encoder.run, text=True, key=encoder.continuation_key)
    except ClusterError as error:
        return error.status != DUPLICATE_STATUS
    return True


def _encode(encoder: ResponseEncoder, source: Chunks | Callable[[], Chunks]) -> Iterator[bytes]:
    yield encoder.begin()
    chunks = source() if callable(source) else source
    if not isinstance(chunks, Iterable):
        raise TypeError(f"source: expected an iterable, got {type(chunks).__name__}; see write_answer_async")
    try:
        for chunk in [chunks] if isinstance(chunks, str) else chunks:
            yield from encoder.encode(chunk)
    finally:
        if close := getattr(chunks, "close", None):
            close()
    yield from encoder.end()


async def _encode_async(encoder: ResponseEncoder, source: Any) -> AsyncIterator[bytes]:
    yield encoder.begin()
    chunks = source() if callable(source) else source
    if inspect.isawaitable(chunks):
        chunks = await chunks
    try:
        async for chunk in chunks if isinstance(chunks, AsyncIterable) else _iterate(chunks):
            for line in encoder.encode(chunk):
                yield line
    finally:
        # Generators have `aclose`, and the streams of models' SDKs have `close`.
        close = getattr(chunks, "aclose", None) or getattr(chunks, "close", None)
        if close and inspect.isawaitable(closing := close()):
            await closing
    for line in encoder.end():
        yield line


async def _iterate(chunks: object) -> AsyncIterator[object]:
    # Any other iterable might wait for the model, and thereby block the event loop.
    if not isinstance(chunks, list | tuple | str):
        raise TypeError(f"source: expected an async iterable or a list, got {type(chunks).__name__}; see write_answer")
    for chunk in [chunks] if isinstance(chunks, str) else chunks:
        yield chunk


def _check_client(client: object, expected: type, alternative: str) -> None:
    if not isinstance(client, expected):
        found = type(client).__name__
        remedy = f"use {alternative} for that" if isinstance(client, Client | AsyncClient) else "pass the client first"
        raise TypeError(f"client: expected {expected.__name__}, got {found}; {remedy}")
