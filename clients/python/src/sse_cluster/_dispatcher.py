import asyncio
import contextvars
import time
from collections.abc import Awaitable, Callable, Sequence
from dataclasses import dataclass, field
from typing import Any, TypeVar

from ._ordering import Call, Ordering, Turn

T = TypeVar("T")

# Makes the requests of a turn. It returns one result, or one for each of the lines if the call has a line.
Send = Callable[[Turn, list[bytes]], Awaitable[Sequence[T]]]


@dataclass
class _Caller:
    send: Send[Any]
    result: asyncio.Future[Any]
    context: contextvars.Context = field(default_factory=contextvars.copy_context)
    timer: asyncio.TimerHandle | None = None  # set while its channels are held
    sending: tuple[Turn, asyncio.Task[Any]] | None = None


class Dispatcher:
    """Drives an `Ordering` on one event loop.

    Each turn runs in a task of its own, so that cancelling one caller does not affect the others in its request.
    """

    def __init__(self, retry_seconds: float) -> None:
        self._ordering = Ordering(retry_seconds)
        self._callers: dict[Call, _Caller] = {}

    async def run(self, call: Call, send: Send[T]) -> T:
        """Queues the call, and returns its result. A call that is cancelled before its turn is never sent."""
        is_ready = self._ordering.add(call)
        result: asyncio.Future[T] = asyncio.get_running_loop().create_future()
        self._callers[call] = _Caller(send, result)
        if is_ready:
            self._start([call])
        try:
            return await result
        except asyncio.CancelledError:
            self._cancel(call)
            raise

    def _start(self, ready: list[Call]) -> None:
        loop = asyncio.get_running_loop()
        while ready:
            call = ready.pop()
            caller = self._callers[call]
            if caller.result.cancelled():
                del self._callers[call]
                ready += self._ordering.remove(call)
            elif (delay := self._ordering.held_until(call) - time.monotonic()) > 0:
                caller.timer = loop.call_later(delay, self._start, [call])
            else:
                # A token function sees the context of this caller, and not that of the call before.
                caller.context.run(self._begin, self._ordering.begin(call))

    def _begin(self, turn: Turn) -> None:
        callers = [self._callers[call] for call in turn.calls]
        lines = [call.line for call in turn.calls if call.line is not None]
        task = asyncio.ensure_future(callers[0].send(turn, lines))
        task.add_done_callback(lambda _: self._finish(turn, task))
        for caller in callers:
            caller.sending = turn, task

    def _finish(self, turn: Turn, task: asyncio.Task[Sequence[Any]]) -> None:
        error = None if task.cancelled() else task.exception()
        for i, call in enumerate(turn.calls):
            result = self._callers.pop(call).result
            if task.cancelled() or result.cancelled():
                result.cancel()
            elif error:
                result.set_exception(error)
            else:
                result.set_result(task.result()[i])
        self._start(self._ordering.finish(turn))

    def _cancel(self, call: Call) -> None:
        caller = self._callers.get(call)
        if caller is None:
            return
        if caller.sending:
            turn, task = caller.sending
            if all(self._callers[each].result.cancelled() for each in turn.calls):
                turn.is_cancelled = True
                # An interrupted attempt would hold its channels until its deadline, so it is left to finish.
                if not turn.is_attempting:
                    task.cancel()
            return
        if caller.timer:
            caller.timer.cancel()
        del self._callers[call]
        self._start(self._ordering.remove(call))
