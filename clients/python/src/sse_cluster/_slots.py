import math
import threading
from collections import OrderedDict
from collections.abc import Callable

from ._steps import Signal, Steps, Wait

MAX_CONCURRENT_REQUESTS = 32


class Slots:
    """Limits concurrent requests, so that a burst of calls does not open a socket for each. Threads may share it.

    Slots are granted in order, except that retries overtake first attempts: a long queue must not use up their timeout.
    """

    def __init__(self) -> None:
        self._lock = threading.Lock()
        self._holders: set[Signal] = set()
        self._retries: OrderedDict[Signal, None] = OrderedDict()
        self._first_attempts: OrderedDict[Signal, None] = OrderedDict()

    def acquire(
        self, ticket: Signal, is_retry: bool, check: Callable[[], None] = lambda: None, interval: float = math.inf
    ) -> Steps[None]:
        """Waits for a slot. It calls `check` every `interval` seconds, which may raise to give up.

        `ticket` identifies the request. Pass it to `release` afterwards, even if this method has raised.
        """
        with self._lock:
            if len(self._holders) < MAX_CONCURRENT_REQUESTS:
                self._holders.add(ticket)
                return
            (self._retries if is_retry else self._first_attempts)[ticket] = None
        while not (yield Wait(ticket, lambda: ticket in self._holders, interval)):
            check()

    def release(self, ticket: Signal) -> None:
        with self._lock:
            self._retries.pop(ticket, None)
            self._first_attempts.pop(ticket, None)
            self._holders.discard(ticket)
            waiting = self._retries or self._first_attempts
            if not waiting or len(self._holders) >= MAX_CONCURRENT_REQUESTS:
                return
            following, _ = waiting.popitem(last=False)
            self._holders.add(following)
        following.notify()
