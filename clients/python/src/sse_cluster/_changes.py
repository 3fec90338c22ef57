import asyncio
import time
from collections.abc import Callable, Mapping, Sequence
from typing import Any, TypeVar

import httpx

from ._clock import CLOCK_ERROR_SECONDS, NodeClock
from ._dispatcher import Dispatcher, Send
from ._errors import ClusterError, Unavailable, error_of
from ._nodes import ANSWER_SECONDS, Nodes, Retries, body_of
from ._ordering import Call, Turn

T = TypeVar("T")

RESPONSE_SECONDS = 1  # an attempt's deadline comes this long before its timeout, which leaves time for the response
SLOW_BYTES_PER_SECOND = 32_000  # a large body extends the timeout, as if it were uploaded at this speed
MAX_EXTRA_HOLD_SECONDS = 60  # limits how much longer a channel is held because the local clock was ahead


class Changes:
    """Sends the requests that publish or remove.

    Each attempt has a `Publish-Deadline`, after which nodes reject it. If an attempt is abandoned, the next call for
    its channels waits until that deadline has passed, so the attempt can never undo that call.
    """

    def __init__(self, nodes: Nodes) -> None:
        self._nodes = nodes
        self._clock = NodeClock()
        self._dispatchers: dict[asyncio.AbstractEventLoop, Dispatcher] = {}

    async def in_order(self, channels: Sequence[str], send: Send[T], line: bytes | None = None) -> T:
        """As `Dispatcher.run`. The order holds among the calls of one event loop."""
        loop = asyncio.get_running_loop()
        if loop not in self._dispatchers:
            for other in list(self._dispatchers):
                if other.is_closed():
                    self._dispatchers.pop(other, None)
            self._dispatchers[loop] = Dispatcher(self._nodes.patience)
        return await self._dispatchers[loop].run(Call(channels, line), send)

    async def request(
        self,
        turn: Turn,
        method: str,
        path: str,
        headers: Mapping[str, str],
        content: Callable[[], bytes] = bytes,
        check: Callable[[httpx.Response], None] | None = None,
        refusal_of: Callable[[int, Mapping[str, Any]], ClusterError] = error_of,
    ) -> httpx.Response:
        """As `Nodes.request`, for a call that has its turn."""
        # A large batch takes several requests, and an abandoned part must not undo the next one either.
        if (delay := turn.hold_until - time.monotonic()) > 0:
            await asyncio.sleep(delay)
        retries = None
        while True:
            node, response = "", None
            try:
                async with self._nodes.connections.slot(is_retry=retries is not None):
                    start = turn.start_of_timeout()
                    if retries is None:
                        since, retries = start, Retries(self._nodes, start)
                    node = self._nodes.current
                    response = await self._attempt(turn, method, node + path, headers, content())
                    if _time_in_rejection(response) is not None:  # the clocks may differ, which is corrected now
                        response = await self._attempt(turn, method, node + path, headers, content())
                if not response.is_success:
                    raise refusal_of(response.status_code, body_of(response))
                if check:
                    check(response)
                turn.succeeded()
                return response
            except Unavailable as error:
                if retries is None or not node:
                    raise
                try:
                    await retries.after(node, error, response)
                except Unavailable:
                    turn.gave_up(error, since)
                    raise
            except ClusterError:
                turn.completed()
                raise

    async def _attempt(
        self, turn: Turn, method: str, url: str, headers: Mapping[str, str], content: bytes
    ) -> httpx.Response:
        timeout = ANSWER_SECONDS + len(content) / SLOW_BYTES_PER_SECOND
        valid = timeout - RESPONSE_SECONDS
        began, offset = time.monotonic(), self._clock.offset
        headers = {**headers, "publish-deadline": str(int(1000 * (self._clock.now() + valid)))}
        is_abandoned = True  # also if the task is cancelled
        turn.is_attempting = True
        try:
            async with self._nodes.open(method, url, headers, httpx.Timeout(timeout), content) as response:
                await response.aread()
            is_abandoned = _is_from_proxy(response)
            if (node_time := _time_in_rejection(response)) is not None:
                self._clock.set(node_time)
            else:
                self._clock.check(response.headers.get("node-time", ""), time.monotonic() - began)
            return response
        except ClusterError as error:
            cause = error.__cause__
            is_abandoned = isinstance(cause, OSError | httpx.TransportError) and not isinstance(
                cause, httpx.ConnectError | httpx.ConnectTimeout
            )
            raise
        finally:
            if is_abandoned:
                turn.abandoned.append((began + valid + CLOCK_ERROR_SECONDS, offset))
            self._update_hold(turn)
            turn.is_attempting = False
            if turn.is_cancelled:
                raise asyncio.CancelledError

    def _update_hold(self, turn: Turn) -> None:
        """If the clock has turned out to be ahead, the deadlines of the abandoned attempts pass that much later."""
        for until, offset in turn.abandoned:
            ahead = min(max(offset - self._clock.offset, 0), MAX_EXTRA_HOLD_SECONDS)
            turn.hold_until = max(turn.hold_until, until + ahead)


def _time_in_rejection(response: httpx.Response) -> float | None:
    """The node's time in seconds, if it has rejected the request because of its deadline."""
    now = body_of(response).get("now") if response.status_code == 503 else None
    return now / 1000 if isinstance(now, int) else None


def _is_from_proxy(response: httpx.Response) -> bool:
    """True if a proxy has given up on the request, which may still be on its way to a node."""
    status = response.status_code
    return (status >= 500 or status in (408, 499)) and "detail" not in body_of(response)
