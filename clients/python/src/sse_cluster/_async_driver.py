import asyncio
import inspect
import math
from collections.abc import AsyncIterator, Callable
from typing import TypeVar, cast

import anyio
import httpcore

from ._address import Address
from ._http import NETWORK_ERRORS, Pool, from_httpcore, to_httpcore, token_failure_of, transport_error_of
from ._steps import CallTokenFunction, Command, Read, Request, Response, Steps, Wait
from ._watchdog import Watchdog

T = TypeVar("T")

WRITE_BYTES = 16 << 10  # each write of this size counts as progress
TOKEN_SECONDS = 30  # for an async token function


class AsyncDriver:
    """Performs commands on the running event loop. It has at most one open response."""

    def __init__(self, pool: Pool[httpcore.AsyncHTTPConnection]) -> None:
        self._pool = pool
        self._connection: httpcore.AsyncHTTPConnection | None = None
        self._response: tuple[Address, httpcore.Response, AsyncIterator[bytes]] | None = None

    async def run(self, steps: Steps[T]) -> T:
        """Performs all commands, and returns the result of the steps."""
        try:
            command = next(steps)
            while True:
                try:
                    result = await self._perform(command)
                except BaseException as error:
                    command = steps.throw(error)
                else:
                    command = steps.send(result)
        except StopIteration as end:
            return cast(T, end.value)
        finally:
            steps.close()

    async def aclose(self) -> None:
        """Closes the connection of a response that has not been read to its end."""
        connection, self._connection, self._response = self._connection, None, None
        if connection:
            with anyio.CancelScope(shield=True):
                await connection.aclose()

    async def _perform(self, command: Command) -> object:
        if isinstance(command, Wait):
            return await _wait(command)
        if isinstance(command, CallTokenFunction):
            return await _call_token_function(command.function)
        try:
            return await (self._read(command) if isinstance(command, Read) else self._send(command))
        except (Exception, asyncio.CancelledError) as error:
            await self.aclose()
            if isinstance(error, NETWORK_ERRORS):
                raise transport_error_of(error) from error
            raise

    async def _send(self, request: Request) -> Response:
        await self.aclose()
        self._connection = connection = await self._connection_for(request)
        with Watchdog(request.connect_timeout, is_connected=connection.is_available()) as watchdog:
            response = await connection.handle_async_request(to_httpcore(request, self._body_of(request, watchdog), {}))
        self._response = request.node, response, response.aiter_stream()
        return from_httpcore(response)

    async def _connection_for(self, request: Request) -> httpcore.AsyncHTTPConnection:
        while connection := self._pool.take(request.node):
            if not request.needs_new_connection and not connection.has_expired():
                return connection
            await connection.aclose()
            if request.needs_new_connection:  # replace the closed connection, so that retries do not grow the pool
                break
        return self._pool.create(request.node)

    async def _body_of(self, request: Request, watchdog: Watchdog) -> AsyncIterator[bytes]:
        body = request.body
        while True:
            watchdog.restart()  # no timeout applies while waiting for the source
            chunk = body if isinstance(body, bytes) else await self.run(body())
            for start in range(0, len(chunk), WRITE_BYTES):
                watchdog.restart(request.timeout)
                yield chunk[start : start + WRITE_BYTES]
            if isinstance(body, bytes) or not chunk:
                break
        watchdog.restart(request.timeout)

    async def _read(self, read: Read) -> bytes:
        assert self._response and self._connection
        node, response, chunks = self._response
        with Watchdog(read.timeout, is_connected=True):
            chunk = await anext(chunks, b"")
        if not chunk:
            await response.aclose()
            if self._pool.keep(node, self._connection):
                self._connection = None
            await self.aclose()
        return chunk


async def _wait(wait: Wait) -> bool:
    if wait.condition():
        return True
    loop = asyncio.get_running_loop()
    finished = loop.create_future()

    def finish() -> None:
        if not finished.done():
            finished.set_result(None)

    def check() -> None:
        if wait.condition():
            finish()

    timer = None if math.isinf(wait.timeout) else loop.call_later(wait.timeout, finish)
    wait.signal.listeners.append(check)
    try:
        await finished
    finally:
        wait.signal.listeners.remove(check)
        if timer:
            timer.cancel()
    return wait.condition()


async def _call_token_function(function: Callable[[], object]) -> object:
    try:
        token = function()
        return await asyncio.wait_for(token, TOKEN_SECONDS) if inspect.isawaitable(token) else token
    except Exception as error:
        raise token_failure_of(error) from error
