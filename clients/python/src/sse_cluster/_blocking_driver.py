import inspect
import math
import threading
import time
from collections.abc import Callable, Iterator
from contextlib import suppress
from typing import Any, TypeVar, cast

import httpcore

from ._address import Address
from ._http import NETWORK_ERRORS, Pool, from_httpcore, to_httpcore, token_failure_of, transport_error_of
from ._steps import CallTokenFunction, Command, Read, Request, Response, Steps, Wait

T = TypeVar("T")

ASYNC_TOKEN_MESSAGE = "token: Client cannot await an async function; use AsyncClient, or pass an ordinary function"


class BlockingDriver:
    """Performs commands with blocking I/O in the calling thread. It has at most one open response.

    It only uses sockets and locks, so it cooperates with gevent once that has patched the standard library.
    """

    def __init__(self, pool: Pool[httpcore.HTTPConnection]) -> None:
        self._pool = pool
        self._connection: httpcore.HTTPConnection | None = None
        self._timeouts: dict[str, float] = {}
        self._response: tuple[Address, httpcore.Response, Iterator[bytes]] | None = None
        self._extensions: dict[str, Any] = {"timeout": self._timeouts}

    def run(self, steps: Steps[T]) -> T:
        """Performs all commands, and returns the result of the steps."""
        try:
            command = next(steps)
            while True:
                try:
                    result = self._perform(command)
                except BaseException as error:
                    command = steps.throw(error)
                else:
                    command = steps.send(result)
        except StopIteration as end:
            return cast(T, end.value)
        finally:
            steps.close()

    def close(self) -> None:
        """Closes the connection of a response that has not been read to its end."""
        connection, self._connection, self._response = self._connection, None, None
        if connection:
            connection.close()

    def _perform(self, command: Command) -> object:
        if isinstance(command, Wait):
            return self._wait(command)
        if isinstance(command, CallTokenFunction):
            return _call_token_function(command.function)
        try:
            return self._read(command) if isinstance(command, Read) else self._send(command)
        except BaseException as error:
            self.close()
            if isinstance(error, NETWORK_ERRORS):
                raise transport_error_of(error) from error
            raise

    def _wait(self, wait: Wait) -> bool:
        if wait.condition():
            return True
        # Unlike setting an Event, releasing a lock cannot deadlock in a signal handler.
        gate = threading.Lock()
        gate.acquire()

        def wake() -> None:
            with suppress(RuntimeError):
                gate.release()

        deadline = time.monotonic() + wait.timeout
        wait.signal.listeners.append(wake)
        try:
            while not wait.condition():
                remaining = deadline - time.monotonic()
                if remaining <= 0:
                    return False
                gate.acquire(timeout=-1 if math.isinf(remaining) else min(remaining, threading.TIMEOUT_MAX))
            return True
        finally:
            wait.signal.listeners.remove(wake)

    def _send(self, request: Request) -> Response:
        self.close()
        self._connection = connection = self._connection_for(request)
        self._timeouts.update(connect=request.connect_timeout, write=request.timeout, read=request.timeout)
        response = connection.handle_request(to_httpcore(request, self._body_of(request), self._extensions))
        self._response = request.node, response, response.iter_stream()
        return from_httpcore(response)

    def _connection_for(self, request: Request) -> httpcore.HTTPConnection:
        while connection := self._pool.take(request.node):
            if not request.needs_new_connection and not connection.has_expired():
                return connection
            connection.close()
            # The new connection replaces the one that was just closed, so that retries do not grow the pool.
            if request.needs_new_connection:
                break
        return self._pool.create(request.node)

    def _body_of(self, request: Request) -> Iterator[bytes]:
        if not isinstance(request.body, bytes):
            while chunk := self.run(request.body()):
                yield chunk
        elif request.body:
            yield request.body

    def _read(self, read: Read) -> bytes:
        assert self._response and self._connection
        node, response, chunks = self._response
        self._timeouts["read"] = read.timeout
        if chunk := next(chunks, b""):
            return chunk
        response.close()
        connection, self._connection, self._response = self._connection, None, None
        if not self._pool.keep(node, connection):
            connection.close()
        return b""


def _call_token_function(function: Callable[[], object]) -> object:
    try:
        token = function()
    except Exception as error:
        raise token_failure_of(error) from error
    if inspect.isawaitable(token):
        if inspect.iscoroutine(token):
            token.close()
        raise TypeError(ASYNC_TOKEN_MESSAGE)
    return token
