import threading
import time
from dataclasses import dataclass, field
from typing import Any

from ._changes import Changes
from ._ordering import Call, Ordering, Turn
from ._publishing import Operation
from ._steps import Signal, Steps, Wait, sleep


@dataclass
class _Caller:
    changed: Signal = field(default_factory=Signal)
    turn: Turn | None = None
    is_sender: bool = False
    is_done: bool = False
    outcome: Any = None


class ThreadDispatcher:
    """Drives an `Ordering` for threads or greenlets, without a thread of its own.

    The first caller of a turn sends the requests, and the others wait for their outcomes. If the sender is interrupted,
    for example by Ctrl-C or a timeout of gevent, the next caller sends them again with the same idempotency key.
    """

    def __init__(self, changes: Changes, retry_seconds: float) -> None:
        self._changes = changes
        self._lock = threading.Lock()  # never held while waiting
        self._ordering = Ordering(retry_seconds)
        self._callers: dict[Call, _Caller] = {}

    def run(self, operation: Operation[Any]) -> Steps[Any]:
        """Queues the call, and returns its outcome. A call that is interrupted before its turn is never sent."""
        call, caller = operation.call, _Caller()
        try:
            with self._lock:
                caller.is_sender = self._ordering.add(call)
                self._callers[call] = caller
            while not (yield Wait(caller.changed, lambda: caller.is_sender or caller.is_done, call.check_interval)):
                self._check_waiting(call, caller)
            if not caller.is_done:
                turn = caller.turn or (yield from self._begin(call, caller))
                outcomes = yield from operation.send(self._changes, turn)
                with self._lock:
                    self._finish(turn, dict(zip(turn.calls, outcomes, strict=True)))
            return caller.outcome
        finally:
            with self._lock:
                self._leave(call)

    def _check_waiting(self, call: Call, caller: _Caller) -> None:
        with self._lock:
            if not caller.turn:
                self._ordering.check_waiting(call)

    def _begin(self, call: Call, caller: _Caller) -> Steps[Turn]:
        while True:
            with self._lock:
                delay = self._ordering.held_until(call) - time.monotonic()
                if delay <= 0:
                    turn = self._ordering.begin(call)
                    for each in turn.calls:
                        self._callers[each].turn = turn
                    return turn
            self._check_waiting(call, caller)
            yield from sleep(min(delay, call.check_interval))

    def _finish(self, turn: Turn, outcomes: dict[Call, Any]) -> None:
        for call, outcome in outcomes.items():
            if caller := self._callers.pop(call, None):
                caller.outcome, caller.is_done = outcome, True
                caller.changed.notify()
        self._make_senders(self._ordering.finish(turn))

    def _leave(self, call: Call) -> None:
        """Cleans up after a call that has raised. It does nothing for one that has its outcome."""
        caller = self._callers.pop(call, None)
        if caller is None:
            return
        if caller.turn is None:
            self._make_senders(self._ordering.remove(call))
        elif caller.is_sender:
            successors = [each for each in caller.turn.calls if each in self._callers]
            self._make_senders(successors[:1] or self._ordering.finish(caller.turn))

    def _make_senders(self, calls: list[Call]) -> None:
        for call in calls:
            self._callers[call].is_sender = True
            self._callers[call].changed.notify()
