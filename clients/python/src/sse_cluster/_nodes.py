import asyncio
import random
import ssl
import time
from collections.abc import AsyncIterator, Callable, Mapping, Sequence
from contextlib import asynccontextmanager
from typing import Any
from urllib.parse import quote, urlencode

import httpx

from ._connections import Connections
from ._errors import ClusterError, Denied, Unavailable, error_of

ANSWER_SECONDS = 5.0
FIRST_PAUSE = 0.1
LONGEST_PAUSE = 2.0


class Nodes:
    """The nodes of a cluster. Requests go to one of them until it fails, so that they keep their order."""

    def __init__(
        self, urls: Sequence[str], token: Callable[[], str | None], patience: float, tls: ssl.SSLContext | None
    ) -> None:
        if not urls or not all(url.lower().startswith(("http://", "https://")) for url in urls):
            raise ValueError(f"nodes: expected URLs such as http://127.0.0.1:8080, got {list(urls)}")
        self.urls = [url.rstrip("/") for url in urls]
        self.patience = patience
        self.connections = Connections(tls)
        self._token = token
        self._at = 0

    @property
    def current(self) -> str:
        return self.urls[self._at]

    def leave(self, node: str) -> None:
        """`node` has failed. Another request may have left it already."""
        if node == self.current:
            self._at = (self._at + 1) % len(self.urls)

    @asynccontextmanager
    async def open(
        self,
        method: str,
        url: str,
        headers: Mapping[str, str],
        waits: httpx.Timeout,
        content: bytes | AsyncIterator[bytes] | None = None,
    ) -> AsyncIterator[httpx.Response]:
        """One try, whose answer is not read yet. A failure of the network is `Unavailable`."""
        request = httpx.Request(method, url, headers=headers, content=content, extensions={"timeout": waits.as_dict()})
        request.headers["user-agent"] = "sse-cluster-python"
        if token := (self._token() or "").strip():
            if not (token.isascii() and token.isprintable()):
                raise Denied("token: expected one line of ASCII")
            request.headers["authorization"] = f"Bearer {token}"
        try:
            async with self.connections.send(request) as response:
                yield response
        except (httpx.TransportError, ssl.SSLError) as error:
            raise Unavailable(f"{url.partition('?')[0]}: {str(error) or type(error).__name__}") from error

    async def request(
        self,
        method: str,
        path: str,
        headers: Mapping[str, str],
        content: Callable[[], bytes] = bytes,
        check: Callable[[httpx.Response], None] | None = None,
        refusal_of: Callable[[int, Mapping[str, Any]], ClusterError] = error_of,
    ) -> httpx.Response:
        """Tries node after node, so it must be safe to repeat. `check` may raise `Unavailable` for one more try."""
        retries = Retries(self)
        waits = httpx.Timeout(ANSWER_SECONDS)
        while True:
            response = None
            try:
                async with self.connections.turn():
                    node = self.current
                    async with self.open(method, node + path, headers, waits, content()) as response:
                        await response.aread()
                if not response.is_success:
                    raise refusal_of(response.status_code, body_of(response))
                if check:
                    check(response)
                return response
            except Unavailable as error:
                await retries.after(node, error, response)


class Retries:
    """When one request is tried again: at once at the next node, and after a pause when all have failed."""

    def __init__(self, nodes: Nodes, since: float | None = None) -> None:
        """since: when the retry timeout began, if not now."""
        self.patience = nodes.patience
        self._nodes = nodes
        self._not_before: dict[str, float] = {}  # by node, the time that its Retry-After names
        self.reset()
        if since is not None:
            self._worked_at = since

    def reset(self) -> None:
        self._failures = 0
        self._worked_at = time.monotonic()

    async def after(self, node: str, error: Unavailable, response: httpx.Response | None) -> None:
        """Waits for the next try. Raises `error` if there is to be none."""
        now = time.monotonic()
        retry_after = response.headers.get("retry-after", "") if response is not None else ""
        self._not_before[node] = now + (int(retry_after) if retry_after.isdecimal() else 0)
        is_limited = error.status == 429  # a node that limits a rate is well
        if not is_limited:
            self._nodes.leave(node)
        self._failures += 1
        rounds, within_round = divmod(self._failures, len(self._nodes.urls))
        backoff = min(FIRST_PAUSE * 2 ** min(rounds - 1, 10), LONGEST_PAUSE) * random.uniform(0.5, 1)
        asked = self._not_before.get(self._nodes.current, now) - now
        pause = max(asked, backoff if is_limited or within_round == 0 else 0)
        has_untried_node = rounds == 0 and not is_limited
        if now + pause - self._worked_at > self.patience and not has_untried_node:
            raise error
        await asyncio.sleep(pause)


def body_of(response: httpx.Response) -> dict[str, Any]:
    """Empty for anything but an object of JSON, such as a proxy's page."""
    try:
        body = response.json()
    except ValueError:
        return {}
    return body if isinstance(body, dict) else {}


def publish_path(channel: str, **query: str | None) -> str:
    """`/publish/chat%2F7?new=true`. Parameters without a value are left out."""
    if channel in ("", ".", ".."):
        raise ValueError(f'channel: a URL cannot name "{channel}"')
    given = {name: value for name, value in query.items() if value is not None}
    return f"/publish/{quote(channel, safe='')}?{urlencode(given, errors='replace')}"
