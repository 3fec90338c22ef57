import asyncio
import contextvars
import math
import time
from collections.abc import Callable, Coroutine, Sequence
from dataclasses import dataclass, field
from typing import Any

from ._changes import Changes
from ._errors import Unavailable
from ._ordering import Call, Ordering, Turn
from ._publishing import Operation
from ._steps import Steps

Drive = Callable[[Steps[Sequence[Any]]], Coroutine[Any, Any, Sequence[Any]]]


@dataclass
class _Caller:
    operation: Operation[Any]
    outcome: asyncio.Future[Any]
    context: contextvars.Context = field(default_factory=contextvars.copy_context)
    timer: asyncio.TimerHandle | None = None  # set while the call waits for `Ordering.held_until`
    sending: tuple[Turn, asyncio.Task[Any]] | None = None


class AsyncDispatcher:
    """Drives an `Ordering` on one event loop.

    Each turn runs in a task of its own, so that cancelling one caller does not affect the others in its request.
    """

    def __init__(self, changes: Changes, retry_seconds: float, drive: Drive) -> None:
        self._changes = changes
        self._drive = drive
        self._ordering = Ordering(retry_seconds)
        self._callers: dict[Call, _Caller] = {}

    async def run(self, operation: Operation[Any]) -> Any:
        """Queues the call, and returns its outcome. A call that is cancelled before its turn is never sent."""
        call = operation.call
        is_ready = self._ordering.add(call)
        caller = self._callers[call] = _Caller(operation, asyncio.get_running_loop().create_future())
        if is_ready:
            self._start([call])
        try:
            while not (caller.sending or caller.outcome.done() or math.isinf(call.check_interval)):
                await asyncio.wait([caller.outcome], timeout=call.check_interval)
                if not (caller.sending or caller.outcome.done()):
                    self._ordering.check_waiting(call)
            return await caller.outcome
        except (asyncio.CancelledError, Unavailable):
            caller.outcome.cancel()
            self._cancel(call)
            raise

    def _start(self, ready: list[Call]) -> None:
        loop = asyncio.get_running_loop()
        while ready:
            call = ready.pop()
            caller = self._callers[call]
            if caller.outcome.cancelled():
                del self._callers[call]
                ready += self._ordering.remove(call)
            elif (delay := self._ordering.held_until(call) - time.monotonic()) > 0:
                caller.timer = loop.call_later(delay, self._start, [call])
            else:
                # A token function sees the context of this caller, and not that of the call before.
                caller.context.run(self._begin, self._ordering.begin(call))

    def _begin(self, turn: Turn) -> None:
        callers = [self._callers[call] for call in turn.calls]
        task = asyncio.create_task(self._drive(callers[0].operation.send(self._changes, turn)))
        task.add_done_callback(lambda _: self._finish(turn, task))
        for caller in callers:
            caller.sending = turn, task

    def _finish(self, turn: Turn, task: asyncio.Task[Sequence[Any]]) -> None:
        error = None if task.cancelled() else task.exception()
        for i, call in enumerate(turn.calls):
            outcome = self._callers.pop(call).outcome
            if task.cancelled() or outcome.cancelled():
                outcome.cancel()
            elif error:
                outcome.set_exception(error)
            else:
                outcome.set_result(task.result()[i])
        self._start(self._ordering.finish(turn))

    def _cancel(self, call: Call) -> None:
        caller = self._callers.get(call)
        if caller is None:
            return
        if caller.sending:
            turn, task = caller.sending
            if all(self._callers[each].outcome.cancelled() for each in turn.calls):
                turn.is_cancelled = True
                # Let a request in flight finish. If it were interrupted, a node could still apply it, so the next call
                # for its channels would have to wait for its deadline.
                if not turn.is_attempting:
                    task.cancel()
            return
        if caller.timer:
            caller.timer.cancel()
        del self._callers[call]
        self._start(self._ordering.remove(call))
