import secrets
from collections.abc import Iterable, Iterator, Mapping
from functools import partial
from urllib.parse import quote

import httpx

from ._changes import Changes
from ._errors import ClusterError, Unavailable, error_of
from ._nodes import body_of
from ._ordering import Turn
from ._pieces import json_of

MOST_LINES = 500
MOST_BYTES = 256 << 10

Result = str | ClusterError


async def publish_one(changes: Changes, event: Mapping[str, object], key: str | None) -> Result:
    """Without a `key` of its own, the event may share a request with others that wait for the same channel."""
    channels = _channels_of([event])
    if key or not channels:
        return (await publish_batch(changes, [event], key or secrets.token_hex(10)))[0]
    return await changes.in_order(channels, partial(_send_merged, changes), json_of(dict(event)))


async def publish_batch(changes: Changes, events: Iterable[Mapping[str, object]], key: str) -> list[Result]:
    """Publishes in requests that a node takes, one after the other. Gives an id or an error for each event."""
    copies = [dict(event) for event in events]
    all_lines = [json_of(event) for event in copies]

    async def send(turn: Turn, _: list[bytes]) -> list[list[Result]]:
        results: list[Result] = []
        outage: Result | None = None
        for lines in _split(all_lines):
            own_key = f"{quote(str(key), safe='')}/{len(results)}"
            part = [outage] * len(lines) if outage else await _send(changes, turn, lines, own_key)
            outage = next((result for result in part if isinstance(result, Unavailable)), None)
            results += part
        return [results]

    try:
        return await changes.in_order(_channels_of(copies), send)
    except ClusterError as error:
        return [error] * len(all_lines)


def _channels_of(events: Iterable[Mapping[str, object]]) -> list[str]:
    """Leaves out what is not a name. The node rejects such an event."""
    names: list[object] = []
    for event in events:
        more = event.get("channels")
        names += [event.get("channel"), *(more if isinstance(more, list | tuple) else ())]
    return list({name for name in names if isinstance(name, str)})


async def _send_merged(changes: Changes, turn: Turn, lines: list[bytes]) -> list[Result]:
    """Sends the events of separate calls for one channel in one request."""
    results = await _send(changes, turn, lines, f"{secrets.token_hex(10)}/0", keeps_order=True)
    if len(lines) == 1 or not all(isinstance(result, ClusterError) and result.status == 413 for result in results):
        return results
    # The body limit of the node or a proxy may still allow each event by itself.
    half = len(lines) // 2
    first = await _send_merged(changes, turn, lines[:half])
    return first + await _send_merged(changes, turn, lines[half:])


def _split(lines: list[bytes]) -> Iterator[list[bytes]]:
    part: list[bytes] = []
    size = 0
    for line in lines:
        if len(part) == MOST_LINES or (part and size + len(line) + 1 > MOST_BYTES):
            yield part
            part = []
            size = 0
        part.append(line)
        size += len(line) + 1
    if part:
        yield part


async def _send(changes: Changes, turn: Turn, lines: list[bytes], key: str, keeps_order: bool = False) -> list[Result]:
    """A temporarily rejected line is retried at the same position: a line's key depends on its number.

    keeps_order: a line fails instead of being retried once a later line is published.
    """
    results: dict[int, Result] = {}
    first_open = 0

    def is_open(i: int) -> bool:
        return i >= first_open and (i not in results or isinstance(results[i], Unavailable))

    def content() -> bytes:
        return b"\n".join(line if is_open(i) else b"{}" for i, line in enumerate(lines))

    def check(response: httpx.Response) -> None:
        nonlocal first_open
        answers = body_of(response).get("results", [])
        if len(answers) != len(lines):
            raise error_of(response.status_code, {})
        for i, line in enumerate(answers):
            if is_open(i):
                results[i] = error_of(line["status"], {"detail": line["detail"]}) if "status" in line else line["id"]
        if keeps_order:
            first_open = max((i + 1 for i, result in results.items() if isinstance(result, str)), default=0)
        for i, result in results.items():
            if i >= first_open and isinstance(result, Unavailable):
                raise result

    headers = {"content-type": "application/x-ndjson", "idempotency-key": key}
    try:
        await changes.request(turn, "POST", "/publish", headers, content, check)
    except ClusterError as error:
        return [results.get(i, error) for i in range(len(lines))]
    return list(results.values())
