import asyncio
from collections.abc import Callable

MARGIN = 4 << 20  # kept below what is confirmed: with the relay, a node that dies may have had more than its peers
MOST_UNCONFIRMED = 32 << 20  # the source waits then
LONGEST_CHUNK = 64 << 10


class Backlog:
    """The newest part of a body that grows: what its writer may have to send again. Offsets count from its start."""

    def __init__(self) -> None:
        self.first = 0
        self.confirmed = 0
        self.finished = False
        self._bytes = bytearray()
        self._changed = asyncio.Event()

    @property
    def end(self) -> int:
        return self.first + len(self._bytes)

    @property
    def is_full(self) -> bool:
        return self.end - self.confirmed >= MOST_UNCONFIRMED

    def append(self, piece: bytes) -> None:
        self._bytes += piece
        self.wake()

    def finish(self) -> None:
        self.finished = True
        self.wake()

    def confirm(self, offset: int) -> None:
        """A node has the body up to `offset`, which is `first` at least."""
        self.confirmed = offset
        dropped = max(0, offset - MARGIN - self.first)
        del self._bytes[:dropped]
        self.first += dropped
        self.wake()

    def chunk_at(self, offset: int) -> bytes:
        return bytes(self._bytes[offset - self.first : offset - self.first + LONGEST_CHUNK])

    async def until(self, holds: Callable[[], bool]) -> None:
        while not holds():
            self._changed.clear()
            await self._changed.wait()

    def wake(self) -> None:
        self._changed.set()
