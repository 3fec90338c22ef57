"""Writes a run in the background for `AsyncClient.respond`."""

import asyncio
import json
from typing import Any

import httpcore

from ._async_write import Source, write_run
from ._errors import Stopped
from ._http import Pool
from ._upload import Written
from ._writer import Writer

# An event loop keeps only weak references to its tasks.
_writing: set[asyncio.Task[Written]] = set()


class RunReply:
    """The result of `AsyncClient.respond`: the HTTP response that your route returns to `resumableFetch`.

    Attributes:
        channel: The channel of the run.
        body: The response body, which names the channel.
        status: The response status, which is 202.
        headers: The response headers.
    """

    def __init__(self, channel: str, task: asyncio.Task[Written]) -> None:
        self.channel: str = channel
        self.body: str = json.dumps({"channel": channel})
        self.status: int = 202
        self.headers: dict[str, str] = {
            "content-type": "application/vnd.sse-cluster.run+json",
            "cache-control": "no-store",
        }
        self._task = task

    async def wait(self) -> None:
        """Waits until the run has ended, with any outcome. Cancelling this call does not affect the run.

        In FastAPI, add this method to the route's background tasks, so that a graceful shutdown waits for the run.
        """
        await asyncio.wait([self._task])


async def start_run(channel: str, writer: Writer, source: Source, pool: Pool[httpcore.AsyncHTTPConnection]) -> RunReply:
    """Returns once the run is open. Earlier errors are raised, and later ones go to the loop's exception handler."""
    loop = asyncio.get_running_loop()
    opened: asyncio.Future[Any] = loop.create_future()

    def on_done(task: asyncio.Task[Written]) -> None:
        _writing.discard(task)
        error = None if task.cancelled() else task.exception()
        if error and opened.done() and not isinstance(error, Stopped):
            message = f"sse-cluster: the response in {channel} has failed"
            loop.call_exception_handler({"message": message, "exception": error})

    task = loop.create_task(write_run(writer, source, pool, on_open=lambda: opened.set_result(None)))
    _writing.add(task)
    task.add_done_callback(on_done)
    try:
        await asyncio.wait([opened, task], return_when=asyncio.FIRST_COMPLETED)
    except asyncio.CancelledError:
        task.cancel()  # no client will learn the channel's name
        raise
    if not opened.done():
        task.result()
    return RunReply(channel, task)
