"""The operations that change channels: `publish`, `publish_many` and `remove`."""

import json
import secrets
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from typing import Any, Generic, TypeVar
from urllib.parse import quote

from ._changes import ChangeRequest, Changes
from ._encoding import JsonEncoder
from ._errors import BatchFailed, ClusterError, Unavailable, error_of
from ._nodes import publish_path
from ._ordering import Call, Turn
from ._queries import value_error_of
from ._steps import Response, Steps

T = TypeVar("T")

MAX_BATCH_LINES = 500
MAX_BATCH_BYTES = 256 << 10

Result = str | ClusterError


@dataclass
class Operation(Generic[T]):
    """A call that a dispatcher queues and sends."""

    call: Call
    send: Callable[[Changes, Turn], Steps[Sequence[Any]]]  # returns an outcome for each call of the turn
    finish: Callable[[Any], T]  # turns the call's outcome, or the `ClusterError` that it failed with, into its result


def publish_one(
    event: Mapping[str, object], key: str | None, encoder: JsonEncoder, retry_seconds: float | None
) -> Operation[str]:
    """Without a `key` of its own, the event may share a request with others that wait for the same channel."""
    line = encoder.encode(event)
    channels = _channels_of(event, line)
    if key or not channels:
        call = Call(channels, retry_seconds=retry_seconds)
        return Operation(call, lambda changes, turn: _send_batch(changes, turn, [line], key or turn.key), _id_of)
    call = Call(channels, line, retry_seconds)
    return Operation(call, lambda changes, turn: _send_merged(changes, turn, turn.lines, turn.key), _id_of)


def publish_batch(
    events: Iterable[Mapping[str, object]], key: str | None, encoder: JsonEncoder, retry_seconds: float | None
) -> Operation[list[str]]:
    lines: list[bytes] = []
    channels: set[str] = set()
    for event in events:
        if isinstance(event, str):
            raise TypeError('events: expected a list of dictionaries, such as [{"channel": "news", "data": 1}]')
        fields = dict(event)
        lines.append(encoder.encode(fields))
        channels.update(_channels_of(fields, lines[-1]))

    def send(changes: Changes, turn: Turn) -> Steps[list[list[Result]]]:
        return [(yield from _send_batch(changes, turn, lines, key or turn.key))]

    def finish(outcome: list[Result] | ClusterError) -> list[str]:
        results: Sequence[Result] = [outcome] * len(lines) if isinstance(outcome, ClusterError) else outcome
        for result in results:
            if isinstance(result, ClusterError):
                raise BatchFailed(result.detail, result.status, results, result.code)
        return [str(result) for result in results]

    return Operation(Call(list(channels), retry_seconds=retry_seconds), send, finish)


def remove_value(channel: str, key: str | None, retry_seconds: float | None) -> Operation[str]:
    headers = {"idempotency-key": f"{quote(str(key or secrets.token_hex(10)), safe='')}/remove"}
    change = ChangeRequest("remove", "DELETE", publish_path(channel), headers, error_of=value_error_of)

    def send(changes: Changes, turn: Turn) -> Steps[list[Result]]:
        response = yield from changes.send(turn, change)
        event_id = response.json.get("id")
        return [event_id if isinstance(event_id, str) else error_of(response.status, {})]

    return Operation(Call([channel], retry_seconds=retry_seconds), send, _id_of)


def _id_of(outcome: Result) -> str:
    if isinstance(outcome, ClusterError):
        raise outcome
    return outcome


def _channels_of(event: Mapping[str, object], line: bytes) -> list[str]:
    """Returns the event's channels. Values that are not strings are skipped, as the node rejects such an event."""
    if isinstance(channel := event.get("channel"), str) and "channels" not in event:
        return [channel]
    sent = json.loads(line)  # the encoder may have turned a UUID or an enum into a name
    names = [sent.get("channel"), *(sent["channels"] if isinstance(sent.get("channels"), list) else ())]
    return list({name for name in names if isinstance(name, str)})


def _send_batch(changes: Changes, turn: Turn, lines: list[bytes], key: str) -> Steps[list[Result]]:
    """Sends the lines in consecutive requests, each small enough for a node."""
    results: list[Result] = []
    outage: Result | None = None
    for part in _split(lines):
        part_key = f"{quote(str(key), safe='')}/{len(results)}"
        outcomes = [outage] * len(part) if outage else (yield from _Batch(part).send(changes, turn, part_key))
        outage = next((result for result in outcomes if isinstance(result, Unavailable)), None)
        results += outcomes
    return results


def _send_merged(changes: Changes, turn: Turn, lines: list[bytes], key: str) -> Steps[list[Result]]:
    """Sends the events of separate calls for one channel in one request."""
    results = yield from _Batch(lines, keeps_order=True).send(changes, turn, f"{key}/0")
    if len(lines) == 1 or not all(isinstance(result, ClusterError) and result.status == 413 for result in results):
        return results
    # The body limit of the node or a proxy may still allow each event by itself.
    half = len(lines) // 2
    first = yield from _send_merged(changes, turn, lines[:half], f"{key}a")
    return first + (yield from _send_merged(changes, turn, lines[half:], f"{key}b"))


def _split(lines: list[bytes]) -> Iterator[list[bytes]]:
    part: list[bytes] = []
    size = 0
    for line in lines:
        if len(part) == MAX_BATCH_LINES or (part and size + len(line) + 1 > MAX_BATCH_BYTES):
            yield part
            part = []
            size = 0
        part.append(line)
        size += len(line) + 1
    if part:
        yield part


class _Batch:
    """The lines of one request and their results.

    A temporarily rejected line is retried at the same position, because a line's idempotency key depends on its number.
    With `keeps_order`, a line fails instead of being retried once a later line is published.
    """

    def __init__(self, lines: list[bytes], keeps_order: bool = False) -> None:
        self._lines = lines
        self._keeps_order = keeps_order
        self._results: dict[int, Result] = {}
        self._first_pending = 0

    def send(self, changes: Changes, turn: Turn, key: str) -> Steps[list[Result]]:
        headers = {"content-type": "application/x-ndjson", "idempotency-key": key}
        try:
            yield from changes.send(
                turn, ChangeRequest("publish", "POST", "/publish", headers, self._body, self._check)
            )
        except ClusterError as error:
            return [self._results.get(i, error) for i in range(len(self._lines))]
        return list(self._results.values())

    def _is_pending(self, i: int) -> bool:
        return i >= self._first_pending and (i not in self._results or isinstance(self._results[i], Unavailable))

    def _body(self) -> bytes:
        return b"\n".join(line if self._is_pending(i) else b"{}" for i, line in enumerate(self._lines))

    def _check(self, response: Response) -> None:
        lines = response.json.get("results", [])
        if len(lines) != len(self._lines):
            raise error_of(response.status, {})
        for i, line in enumerate(lines):
            if self._is_pending(i):
                problem = {"detail": line.get("detail"), "code": line.get("code")}
                self._results[i] = error_of(line["status"], problem) if "status" in line else line["id"]
        if self._keeps_order:
            published = (i for i, result in self._results.items() if isinstance(result, str))
            self._first_pending = max(published, default=-1) + 1
        for i, result in self._results.items():
            if i >= self._first_pending and isinstance(result, Unavailable):
                raise result
