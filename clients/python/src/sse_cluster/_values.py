from collections.abc import Mapping, Sequence
from typing import Any
from urllib.parse import quote, urlencode

import httpx

from ._changes import Changes
from ._errors import ClusterError, Unavailable, error_of
from ._nodes import Nodes, body_of, publish_path
from ._ordering import Turn
from ._reader import query_of


async def read_values(nodes: Nodes, channels: Sequence[str], match: bool) -> dict[str, str]:
    values: dict[str, str] = {}

    def take(response: httpx.Response) -> None:
        answer = body_of(response).get("values")
        if not isinstance(answer, dict):
            raise Unavailable("the answer has broken off, or is not a node's")
        values.update((channel, data) for channel, data in answer.items() if data is not None)

    await nodes.request("GET", f"/values?{urlencode(query_of(channels, match))}", {}, check=take, refusal_of=_error_of)
    return values


async def remove_value(changes: Changes, channel: str, key: str) -> str:
    headers = {"idempotency-key": f"{quote(str(key), safe='')}/remove"}
    path = publish_path(channel)

    async def send(turn: Turn, _: list[bytes]) -> list[httpx.Response]:
        return [await changes.request(turn, "DELETE", path, headers, refusal_of=_error_of)]

    response = await changes.in_order([channel], send)
    event_id = body_of(response).get("id")
    if not isinstance(event_id, str):
        raise error_of(response.status_code, {})
    return event_id


def _error_of(status: int, problem: Mapping[str, Any]) -> ClusterError:
    """During an upgrade the next node may have the routes that this one lacks."""
    if status in (404, 405) and problem.get("detail"):
        return Unavailable("this node is too old to keep values", status)
    return error_of(status, problem)
