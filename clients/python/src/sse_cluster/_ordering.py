"""Decides when each call that changes channels may be sent. It does no I/O, never waits and is not thread-safe.

All times are those of `time.monotonic()`.
"""

import math
import secrets
import time
from collections import OrderedDict
from collections.abc import Sequence
from dataclasses import dataclass, field
from itertools import islice

from ._errors import Unavailable

MAX_CALLS = 200_000
MAX_CALLS_PER_CHANNEL = 100_000
MAX_MERGED_LINES = 500
MAX_MERGED_BYTES = 64 << 10


@dataclass(eq=False)
class Call:
    """A call that changes channels, each of which it names once."""

    channels: Sequence[str]
    line: bytes | None = None  # set for a publish that may share a request with its neighbors in the channel's queue
    retry_seconds: float | None = None  # set if the call overrides the client's retry timeout
    queued_at: float = field(default_factory=time.monotonic)
    blockers: int = 0  # in how many of its channels an earlier call is not finished

    @property
    def check_interval(self) -> float:
        """How often to call `Ordering.check_waiting` while the call waits."""
        return math.inf if self.retry_seconds is None else max(self.retry_seconds / 4, 0.1)


@dataclass
class _Outage:
    """A request has been failing from `since` to `at`."""

    error: Unavailable
    since: float
    at: float

    def copy_error(self) -> Unavailable:
        return Unavailable(self.error.detail, self.error.status, self.error.code)


@dataclass
class _ChannelQueue:
    calls: OrderedDict[Call, None] = field(default_factory=OrderedDict)  # removes any call in constant time
    outage: _Outage | None = None  # set when a request has given up
    failure: _Outage | None = None  # set as soon as an attempt has failed


class Ordering:
    """Makes the calls for each channel take effect in the order in which they were made.

    A call is ready when all earlier calls for its channels are finished, including their retries. Its owner then waits
    until `held_until`, takes a turn with `begin`, sends the turn's calls, and ends it with `finish`.
    """

    def __init__(self, retry_seconds: float) -> None:
        self.retry_seconds = retry_seconds
        self.outage: _Outage | None = None  # set while no request of any channel succeeds
        self.failure: _Outage | None = None  # the same, but set as soon as an attempt has failed
        self.succeeded_at = 0.0  # when a request last succeeded
        self._size = 0
        self._queues: dict[str, _ChannelQueue] = {}
        self._holds: OrderedDict[str, float] = OrderedDict()

    def add(self, call: Call) -> bool:
        """Queues the call, and returns whether it is ready. Raises `Unavailable` if too many calls wait."""
        if self._size >= MAX_CALLS:
            raise Unavailable(f"{MAX_CALLS} calls of this client already wait; await some first")
        for name in call.channels:
            if name in self._queues and len(self._queues[name].calls) >= MAX_CALLS_PER_CHANNEL:
                raise Unavailable(f'channel: {MAX_CALLS_PER_CHANNEL} calls already wait for "{name}"; await some first')
        for name in call.channels:
            calls = self._queues.setdefault(name, _ChannelQueue()).calls
            call.blockers += 1 if calls else 0
            calls[call] = None
        self._size += 1
        return call.blockers == 0

    def check_waiting(self, call: Call) -> None:
        """Raises `Unavailable` if requests have been failing for the whole of the waiting call's own retry timeout.

        Without this, a call with a short timeout would wait for as long as the calls ahead of it are retried.
        """
        if call.retry_seconds is None:
            return
        for failure in [*(self._queues[name].failure for name in call.channels), self.failure]:
            if failure and time.monotonic() - max(call.queued_at, failure.since) >= call.retry_seconds:
                raise failure.copy_error()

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
                if other.line is None or other.retry_seconds != call.retry_seconds:
                    break
                if (size := size + len(other.line)) > MAX_MERGED_BYTES:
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
        # Remove the calls in reverse order, so that no call of this turn becomes ready.
        return [ready for call in reversed(turn.calls) for ready in self.remove(call)]

    def remove(self, call: Call) -> list[Call]:
        """Removes a call that is not being sent, and returns the calls that have become ready."""
        self._size -= 1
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
    itself. Waiting behind one that gives up does count, so during an outage the whole queue fails in about one timeout.

    Its methods only read and replace single attributes of the `Ordering`, so threads may call them without a lock.
    """

    def __init__(self, ordering: Ordering, calls: list[Call], queues: list[_ChannelQueue]) -> None:
        self.calls = calls
        self.lines = [call.line for call in calls if call.line is not None]
        self.key = secrets.token_hex(10)  # the idempotency key for calls that have none
        self.retry_seconds = ordering.retry_seconds if calls[0].retry_seconds is None else calls[0].retry_seconds
        self.check_interval = calls[0].check_interval
        self.hold_until = 0.0  # the next call for these channels must not start before this time
        self.abandoned: list[tuple[float, float]] = []  # when each abandoned attempt expires, and its clock offset
        self.is_attempting = False  # a request is in flight
        self.is_cancelled = False  # all callers are cancelled, so no further attempt may start
        self._ordering = ordering
        self._queues = queues

    def check_waiting(self) -> None:
        """As `Ordering.check_waiting`."""
        self._ordering.check_waiting(self.calls[-1])

    def start_of_timeout(self) -> float:
        """Call it before each attempt. Raises if the retry timeout ran out while the calls waited."""
        since = now = time.monotonic()
        queued_at = self.calls[-1].queued_at
        for outage in [*(queue.outage for queue in self._queues), self._ordering.outage]:
            if outage and outage.at >= queued_at:
                since = min(since, max(queued_at, outage.since))
                if now - since >= self.retry_seconds:
                    raise outage.copy_error()
        return since

    def succeeded(self) -> None:
        """A request has succeeded, so the cluster works."""
        self._ordering.outage = self._ordering.failure = None
        self._ordering.succeeded_at = time.monotonic()
        self.completed()

    def completed(self) -> None:
        """A request has received its final response."""
        for queue in self._queues:
            queue.outage = queue.failure = None

    def failed(self, error: Unavailable, since: float) -> None:
        """An attempt has failed. The retry timeout of its request began at `since`."""
        now = time.monotonic()
        for queue in self._queues:
            queue.failure = _Outage(error, since, now)
        if error.status != 429 and not self._ordering.failure:
            self._ordering.failure = _Outage(error, max(since, self._ordering.succeeded_at), now)

    def gave_up(self, error: Unavailable, since: float) -> None:
        """A request has used up its retry timeout, which began at `since`."""
        now = time.monotonic()
        for queue in self._queues:
            queue.outage = _Outage(error, since, now)
        if error.status == 429:  # a rate limit is not an outage: the node may still accept other channels
            return
        if earlier := self._ordering.outage:
            since = min(since, earlier.since)
        self._ordering.outage = _Outage(error, max(since, self._ordering.succeeded_at), now)
