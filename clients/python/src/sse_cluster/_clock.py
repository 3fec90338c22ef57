import time
from email.utils import mktime_tz, parsedate_tz

CLOCK_ERROR_SECONDS = 2  # how far a `Date` header can be behind: it is rounded down, and a node reuses it for a second


class NodeClock:
    """Estimates the nodes' time for `Publish-Deadline`. It uses the local clock until a response contradicts it."""

    def __init__(self) -> None:
        self._offset = 0.0

    def now(self) -> float:
        """In Unix seconds."""
        return time.time() + self._offset

    def set(self, node_time: float) -> None:
        """`node_time` is what a node has just reported."""
        self._offset = node_time - time.time()

    def check_date(self, header: str, elapsed: float) -> None:
        """`header` is the `Date` of a response that has just arrived, `elapsed` seconds after its request."""
        try:
            fields = parsedate_tz(header)
            date = mktime_tz(fields) if fields else None
        except (ValueError, OverflowError):
            return
        now = self.now()
        if date is not None and (now < date or now - elapsed > date + CLOCK_ERROR_SECONDS):
            self.set(date)
