"""Decides when each call that changes channels may be sent. It does no I/O, never waits and is not thread-safe.

All times are those of `time.monotonic()`.
"""

import time
from collections import OrderedDict
from collections.abc import Sequence
from dataclasses import dataclass, field
from itertools import islice

from ._errors import Unavailable

MAX_CALLS_PER_CHANNEL = 100_000
MAX_MERGED_LINES = 500
MAX_MERGED_BYTES = 64 << 10


@dataclass(eq=False)
class Call:
    """A call that changes channels, each of which it names once."""

    channels: Sequence[str]
    line: bytes | None = None  # set for a publish that may share a request with its neighbors in the channel's queue
    queued_at: float = field(default_factory=time.monotonic)
    blockers: int = 0  # in how many of its channels an earlier call is not finished


@dataclass
class _Outage:
    """A request was retried from `since` to `at`, and then gave up."""

    error: Unavailable
    since: float
    at: float


@dataclass
class _ChannelQueue:
    calls: OrderedDict[Call, None] = field(default_factory=OrderedDict)  # removes any call in constant time
    outage: _Outage | None = None


class Ordering:
    """Makes the calls for each channel take effect in the order in which they were made.

    A call is ready when all earlier calls for its channels are finished, including their retries. Its owner then waits
    until `held_until`, takes a turn with `begin`, sends the turn's calls, and ends it with `finish`.
    """

    def __init__(self, retry_seconds: float) -> None:
        self.retry_seconds = retry_seconds
        self.outage: _Outage | None = None  # set while no request of any channel succeeds
        self.succeeded_at = 0.0  # when a request last succeeded
        self._queues: dict[str, _ChannelQueue] = {}
        self._holds: OrderedDict[str, float] = OrderedDict()

    def add(self, call: Call) -> bool:
        """Queues the call, and returns whether it is ready. Raises `Unavailable` if one of its queues is full."""
        for name in call.channels:
            if name in self._queues and len(self._queues[name].calls) >= MAX_CALLS_PER_CHANNEL:
                raise Unavailable(f'channel: {MAX_CALLS_PER_CHANNEL} calls already wait for "{name}"; await some first')
        for name in call.channels:
            calls = self._queues.setdefault(name, _ChannelQueue()).calls
            call.blockers += 1 if calls else 0
            calls[call] = None
        return call.blockers == 0

    def held_until(self, call: Call) -> float:
        """Until when an abandoned attempt of an earlier call may still be applied."""
        return max((self._holds.get(name, 0) for name in call.channels), default=0)

    def begin(self, call: Call) -> "Turn":
        """Begins the turn of a ready call, together with the publishes behind it that fit into its request."""
        queues = [self._queues[name] for name in call.channels]
        calls = [call]
        if call.line is not None:
            size = len(call.line)
            for other in islice(queues[0].calls, 1, MAX_MERGED_LINES):
                if other.line is None or (size := size + len(other.line)) > MAX_MERGED_BYTES:
                    break
                calls.append(other)
        return Turn(self, calls, queues)

    def finish(self, turn: "Turn") -> list[Call]:
        """Ends the turn, and returns the calls that have become ready."""
        now = time.monotonic()
        while self._holds and next(iter(self._holds.values())) <= now:
            self._holds.popitem(last=False)
        if turn.hold_until > now:
            for name in turn.calls[0].channels:
                self._holds[name] = turn.hold_until
                self._holds.move_to_end(name)
        # From the back, so that no call of this turn becomes ready.
        return [ready for call in reversed(turn.calls) for ready in self.remove(call)]

    def remove(self, call: Call) -> list[Call]:
        """Removes a call that is not being sent, and returns the calls that have become ready."""
        ready = []
        for name in call.channels:
            calls = self._queues[name].calls
            was_first = next(iter(calls)) is call
            del calls[call]
            if not calls:
                del self._queues[name]
            elif was_first:
                first = next(iter(calls))
                first.blockers -= 1
                if first.blockers == 0:
                    ready.append(first)
        return ready


class Turn:
    """The state of the calls that are being sent, through which their requests report to the `Ordering`.

    Waiting behind requests that succeed does not count toward a call's retry timeout, so a long queue does not fail by
    itself. Waiting behind one that gives up does count, so during an outage the whole queue fails in about that time.
    """

    def __init__(self, ordering: Ordering, calls: list[Call], queues: list[_ChannelQueue]) -> None:
        self.calls = calls
        self.hold_until = 0.0  # the next call for these channels must not start before this time
        self.abandoned: list[tuple[float, float]] = []  # each abandoned attempt's hold, and the clock offset it assumed
        self.is_attempting = False  # a request is in flight
        self.is_cancelled = False  # all callers are cancelled, so no further attempt may start
        self._ordering = ordering
        self._queues = queues

    def start_of_timeout(self) -> float:
        """Call it before each attempt. Raises if the retry timeout ran out while the calls waited."""
        since = now = time.monotonic()
        queued_at = self.calls[-1].queued_at
        for outage in [*(queue.outage for queue in self._queues), self._ordering.outage]:
            if outage and outage.at >= queued_at:
                since = min(since, max(queued_at, outage.since))
                if now - since >= self._ordering.retry_seconds:
                    raise Unavailable(outage.error.detail, outage.error.status)
        return since

    def succeeded(self) -> None:
        """A request has succeeded, so the cluster works."""
        self._ordering.outage = None
        self._ordering.succeeded_at = time.monotonic()
        self.completed()

    def completed(self) -> None:
        """A request has received its final response."""
        for queue in self._queues:
            queue.outage = None

    def gave_up(self, error: Unavailable, since: float) -> None:
        """A request has used up its retry timeout, which began at `since`."""
        now = time.monotonic()
        for queue in self._queues:
            queue.outage = _Outage(error, since, now)
        if error.status == 429:  # a node that limits a rate works, and may accept other channels
            return
        if self._ordering.outage:
            since = min(since, self._ordering.outage.since)
        self._ordering.outage = _Outage(error, max(since, self._ordering.succeeded_at), now)
