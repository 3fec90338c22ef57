import threading

from ._encoding import Format
from ._steps import Signal

RETAINED_BYTES = 4 << 20  # stored bytes kept for resending, as a relay node may crash before its peers have them
MAX_UNSTORED_BYTES = 32 << 20  # the source is paused at this size

_EVENT_ENDS = {"text": (), "json": (b"\n",), "events": (b"\n\n", b"\n\r\n", b"\r\r")}


class Backlog:
    """The newest bytes of a run, which its writer may still have to send. One thread appends while another sends.

    Offsets count from the beginning of the run, and `first <= stored <= offered <= end`. A node has stored the bytes
    before `stored`. It has also received those before `offered`, but discarded them as an unfinished event.
    """

    def __init__(self, format: Format) -> None:
        self.first = self.stored = self.offered = self.end = 0
        self.is_closed = False  # nothing more is appended
        self.grown = Signal()  # `end` or `is_closed` has changed
        self._event_ends = _EVENT_ENDS[format]
        self._bytes = bytearray()
        self._lock = threading.Lock()

    @property
    def has_unsent(self) -> bool:
        return self.offered < self.end

    @property
    def is_full(self) -> bool:
        return self.end - self.stored >= MAX_UNSTORED_BYTES and self.has_unsent

    def append(self, data: bytes) -> None:
        with self._lock:
            self._bytes += data
            self.end += len(data)
        self.grown.notify()

    def close(self) -> None:
        self.is_closed = True
        self.grown.notify()

    def acknowledge(self, stored: int, offered: int) -> None:
        """Records a node's offset, which is at least `first`. After a failover, it may be lower than before."""
        with self._lock:
            self.stored, self.offered = stored, max(stored, offered)
            dropped = max(0, stored - RETAINED_BYTES - self.first)
            del self._bytes[:dropped]
            self.first += dropped

    def read(self, start: int, stop: int) -> bytes:
        with self._lock:
            return bytes(self._bytes[start - self.first : stop - self.first])

    def next_body(self, limit: int) -> bytes:
        """The unstored bytes, up to `limit`. The result is longer if no further event ends within the limit."""
        with self._lock:
            start, offered = self.stored - self.first, self.offered - self.first
            stop = max(start + limit, offered + 1)
            if self._event_ends and not any(self._bytes.find(mark, offered, stop) >= 0 for mark in self._event_ends):
                ends = (at + len(mark) for mark in self._event_ends if (at := self._bytes.find(mark, offered)) >= 0)
                stop = min(ends, default=len(self._bytes))
            return bytes(self._bytes[start:stop])
