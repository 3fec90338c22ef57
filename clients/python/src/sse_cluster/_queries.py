from collections.abc import Callable, Mapping, Sequence
from typing import Any, TypeVar
from urllib.parse import urlencode

from ._errors import ClusterError, Unavailable, error_of
from ._nodes import Nodes, channel_query, exchange, publish_path
from ._retries import Retries
from ._slots import Slots
from ._steps import Response, Signal, Steps

T = TypeVar("T")


class Queries:
    """Sends the short requests that need no ordering: reading values and ending runs."""

    def __init__(self, nodes: Nodes, slots: Slots) -> None:
        self._nodes = nodes
        self._slots = slots

    def values(self, channels: Sequence[str], match: bool, retry_seconds: float) -> Steps[dict[str, str]]:
        path = f"/values?{urlencode(channel_query(channels, match))}"
        return self._request("GET", path, Retries(self._nodes, "values", retry_seconds), _parse_values)

    def end_run(
        self, channel: str, outcome: str, run: str | None, retry_seconds: float, detail: str | None = None
    ) -> Steps[bool]:
        """Returns False if there is no such run to end."""
        path = publish_path(channel, end=outcome, run=run, detail=detail)
        return self._request("POST", path, Retries(self._nodes, "ending a run", retry_seconds), _parse_end)

    def _request(self, method: str, path: str, retries: Retries, parse: Callable[[Response], T]) -> Steps[T]:
        is_retry = False
        while True:
            response, ticket = None, Signal()
            node = self._nodes.current
            try:
                try:
                    yield from self._slots.acquire(ticket, is_retry)
                    node = self._nodes.current
                    request = yield from self._nodes.prepare(node, method, path, {})
                    request.needs_new_connection = retries.needs_new_connection
                    response = yield from exchange(request)
                finally:
                    self._slots.release(ticket)
                return parse(response)
            except Unavailable as error:
                is_retry = True
                yield from retries.after(node, error, response)


def value_error_of(status: int, problem: Mapping[str, Any]) -> ClusterError:
    """As `error_of`, for the routes of current values. During an upgrade, the next node may already have them."""
    if status in (404, 405) and problem.get("detail") and not problem.get("code"):
        return Unavailable("this node is too old to keep values", status)
    return error_of(status, problem)


def _parse_values(response: Response) -> dict[str, str]:
    if not response.is_success:
        raise value_error_of(response.status, response.json)
    values = response.json.get("values")
    if not isinstance(values, dict):
        raise Unavailable("the response is incomplete, or not from a node")
    return {channel: data for channel, data in values.items() if data is not None}


def _parse_end(response: Response) -> bool:
    if not response.is_success and response.status != 409:
        raise error_of(response.status, response.json)
    return response.is_success
