import asyncio
import ssl
from collections.abc import AsyncIterator
from contextlib import aclosing, asynccontextmanager
from dataclasses import dataclass, field

import httpx

MOST_IDLE = 64
MOST_POSTS = 32


class Connections:
    """Lends each request a transport of httpx for itself.

    One pool for all would walk through every open run and stream with each request, and take most of the time with a
    few hundred. A connection belongs to its event loop, so each loop has its own.
    """

    def __init__(self, tls: ssl.SSLContext | None) -> None:
        self._tls = tls or httpx.create_ssl_context()
        self._by_loop: dict[asyncio.AbstractEventLoop, _OfLoop] = {}

    @asynccontextmanager
    async def send(self, request: httpx.Request) -> AsyncIterator[httpx.Response]:
        idle = self._of_loop().idle
        transport = idle.pop() if idle else httpx.AsyncHTTPTransport(verify=self._tls)
        is_kept = False
        try:
            async with aclosing(await transport.handle_async_request(request)) as response:
                response.request = request
                yield response
            is_kept = len(idle) < MOST_IDLE
        finally:
            if is_kept:
                idle.append(transport)
            else:
                await transport.aclose()

    def turn(self) -> asyncio.Semaphore:
        """For short requests, so that ten thousand at once do not take as many sockets."""
        return self._of_loop().turns

    @asynccontextmanager
    async def slot(self, is_retry: bool) -> AsyncIterator[None]:
        """As `turn`, but retries overtake first attempts, so that a long queue cannot delay their timeout."""
        state = self._of_loop()
        if is_retry:
            await state.turns.acquire()
        else:
            async with state.first_attempts:
                await state.turns.acquire()
        try:
            yield
        finally:
            state.turns.release()

    async def aclose(self) -> None:
        idle = self._of_loop().idle
        while idle:
            await idle.pop().aclose()

    def _of_loop(self) -> "_OfLoop":
        loop = asyncio.get_running_loop()
        if loop not in self._by_loop:
            for other in list(self._by_loop):
                if other.is_closed():
                    self._by_loop.pop(other, None)
            self._by_loop[loop] = _OfLoop()
        return self._by_loop[loop]


@dataclass
class _OfLoop:
    idle: list[httpx.AsyncHTTPTransport] = field(default_factory=list)
    turns: asyncio.Semaphore = field(default_factory=lambda: asyncio.Semaphore(MOST_POSTS))
    first_attempts: asyncio.Lock = field(default_factory=asyncio.Lock)  # only its holder waits for `turns`
