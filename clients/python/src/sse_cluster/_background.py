"""One event loop in a thread of its own, on which every Client does its work."""

import asyncio
import os
import threading
from collections.abc import Awaitable
from concurrent.futures import Future
from typing import TypeVar

T = TypeVar("T")

# By process, as no thread outlives a fork. The parent's loop is kept: closing it here would disturb the parent.
_loops: dict[int, asyncio.AbstractEventLoop] = {}


def run(work: Awaitable[T]) -> T:
    future = start(work)
    try:
        return future.result()
    finally:
        future.cancel()  # after Ctrl-C


def start(work: Awaitable[T]) -> Future[T]:
    async def as_coroutine() -> T:
        return await work

    return asyncio.run_coroutine_threadsafe(as_coroutine(), _loop())


def _loop() -> asyncio.AbstractEventLoop:
    process = os.getpid()
    if process not in _loops:
        loop = asyncio.new_event_loop()
        if _loops.setdefault(process, loop) is loop:
            threading.Thread(target=loop.run_forever, name="sse-cluster", daemon=True).start()
        else:
            loop.close()  # another thread was first
    return _loops[process]
