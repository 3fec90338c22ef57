import asyncio
import inspect
from collections.abc import AsyncGenerator, AsyncIterable, Iterable, Mapping, Sequence

from ._base import BaseClient, Names, listed
from ._parser import Event
from ._pieces import Format
from ._reader import read_events
from ._values import read_values
from ._writer import Explain, Writer, Written, explain_by_type

CANCELLED_SECONDS = 5  # for a write that is cancelled, to tell its readers


class AsyncClient(BaseClient):
    """A backend's way to a cluster, for asyncio. Make one, and share it."""

    async def publish(
        self,
        channel: str,
        data: object,
        *,
        event: str | None = None,
        id: str | None = None,
        text: bool = False,
        key: str | None = None,
    ) -> str:
        """Publishes `data` as JSON, once, and gives the event's id. Calls for one channel take effect in order.

        text: `data` is a string, and goes out without the quotes of JSON.
        key: another call with the same key and event publishes nothing more.
        """
        return await self._publish(channel, data, event, id, text, key)

    async def publish_many(self, events: Iterable[Mapping[str, object]], *, key: str | None = None) -> list[str]:
        """Publishes events such as `{"channel": "a", "data": 1}`, each once. Raises `BatchFailed` if one fails."""
        return await self._publish_many(events, key)

    async def remove(self, channel: str, *, key: str | None = None) -> str:
        """Removes the value of a channel in a group with `latest`, once, and gives the removal's id.

        key: another call with the same key and channel removes nothing more.
        """
        return await self._remove(channel, key)

    async def values(self, channels: Names, *, match: bool = False) -> dict[str, str]:
        """The data of each channel's newest event, by channel. The channels must lie in groups with `latest`.

        match: the channels are patterns, such as `sensors/*`.
        """
        return await read_values(self._nodes, listed(channels), match)

    async def write(
        self,
        channel: str,
        source: AsyncIterable[object] | Sequence[object],
        *,
        format: Format = "text",
        new: bool = False,
        run: str | None = None,
        ttl: float | None = None,
        writer_timeout: float = 10,
        explain: Explain = explain_by_type,
    ) -> Written:
        """Writes a run, such as a model's answer, and resumes it at any node. Raises `Stopped` if somebody stops it.

        If the source raises, the run ends as `lost` and that error is raised here. The source is closed in any case.

        format: `text` is joined by readers, of `json` each piece is an event, `events` is a model's event stream.
        new: replaces the channel's run.
        run: a name for `stop`.
        ttl: how long nodes keep the run after its end.
        writer_timeout: how long readers wait for a writer that is gone.
        explain: gives what readers are told if the source raises.
        """
        if not isinstance(source, AsyncIterable | Sequence):
            raise TypeError(
                f"source: expected an async iterable or a list, got {type(source).__name__}; use Client for that"
            )
        writer = Writer(self._nodes, channel, format, new, run, ttl, writer_timeout)
        sending = asyncio.create_task(writer.send())
        reading = asyncio.create_task(_copy(source, writer))
        try:
            await asyncio.wait([sending, reading], return_when=asyncio.FIRST_COMPLETED)
            if reading.done() and (failure := reading.exception()):
                await writer.fail(failure, explain)
                await asyncio.wait([sending])
                raise failure
            if reading.done():
                await writer.finish()
            return await asyncio.shield(sending)
        except asyncio.CancelledError as error:
            reading.cancel()
            await writer.fail(error, explain)
            await asyncio.wait([sending], timeout=CANCELLED_SECONDS)
            raise
        finally:
            reading.cancel()
            # Not at once: under anyio each further `await` is cancelled too, and the readers are still to be told.
            _end_soon(sending)
            await asyncio.gather(reading, return_exceptions=True)

    async def stop(self, channel: str, *, run: str | None = None) -> bool:
        """Stops the channel's run. False if there is nothing to stop.

        run: stops only the one of this name, also if it begins within 30 seconds.
        """
        return await self._stop(channel, run)

    def subscribe(
        self, channels: Names, *, match: bool = False, last_event_id: str | None = None, last: int | None = None
    ) -> AsyncGenerator[Event, None]:
        """Every event from the first step of the loop on, or one named `gap`. It ends when its channels have ended.

        match: the channels are patterns, such as `orders/*`.
        last_event_id: begins behind this event, or with `earliest` at the oldest.
        last: begins so many events back.
        """
        return read_events(self._nodes, listed(channels), match, last_event_id or "", last)

    async def aclose(self) -> None:
        """Closes the connections that are idle."""
        await self._nodes.connections.aclose()

    async def __aenter__(self) -> "AsyncClient":
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.aclose()


def _end_soon(task: asyncio.Task[Written]) -> None:
    timer = task.get_loop().call_later(CANCELLED_SECONDS, task.cancel)
    task.add_done_callback(lambda _: timer.cancel())
    asyncio.gather(task, return_exceptions=True)  # so that its error is not logged as unnoticed


async def _copy(source: AsyncIterable[object] | Sequence[object], writer: Writer) -> None:
    if not isinstance(source, AsyncIterable):
        for piece in [source] if isinstance(source, str | bytes) else source:
            await writer.append(piece)
        return
    try:
        async for piece in source:
            if not await writer.append(piece):
                break
    finally:
        # Generators have `aclose`, and the streams of models' SDKs `close`.
        close = getattr(source, "aclose", None) or getattr(source, "close", None)
        if close and inspect.isawaitable(closing := close()):
            await closing
