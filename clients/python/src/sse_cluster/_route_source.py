import copy
import re
from collections.abc import Awaitable, Callable
from typing import Any, Protocol

from ._async_write import Source, check_source, close_source
from ._frameworks import body_of, guard_against_disconnect
from ._source_errors import InvalidSource

# These headers describe the source's body or connection, and would be wrong for the reply.
_BODY_HEADERS = re.compile(r"content-.*|transfer-encoding|connection|keep-alive|cache-control|etag")
# The OpenAI and Anthropic clients decide from these whether and when to retry.
_RETRY_HEADERS = ("retry-after", "retry-after-ms", "x-should-retry")
# Without these, a page on another origin would see a network error instead of the status.
_CORS_HEADERS = re.compile(r"access-control-.*|vary")


class HttpResponse(Protocol):
    """A response of Starlette, FastAPI, sse-starlette, Django or HTTPX."""

    @property
    def status_code(self) -> int: ...


class RouteSource:
    """What a route has passed to `respond`: either chunks, or an HTTP response that contains them."""

    def __init__(self, source: Any) -> None:
        self._source = source
        self._is_response = isinstance(getattr(source, "status_code", None), int) and hasattr(source, "headers")
        self._is_fetched = hasattr(source, "aiter_bytes")
        self.status: int = source.status_code if self._is_response else 200
        self.background: Callable[[], Awaitable[None]] | None = None
        self.early_tasks: Callable[[], Awaitable[None]] | None = None
        if self._is_response:
            self.background = getattr(source, "background", None)
        if hasattr(self.background, "tasks"):
            # FastAPI also attaches a route's `BackgroundTasks` to the reply, and would run these before the run ends.
            self.early_tasks = copy.copy(self.background)
            source.background.tasks = []

    def chunks(self) -> Source:
        """Raises if a response is not an event stream. A route's own content type is ignored, as LLM clients do."""
        chunks: Source = self._source
        if self._is_response:
            chunks = body_of(self._source)
            media_type = self._source.headers.get("content-type", "text/event-stream").partition(";")[0].strip().lower()
            if self.status >= 300 or (self._is_fetched and media_type != "text/event-stream"):
                found = f"status {self.status} and {media_type}"
                raise InvalidSource(f"source: expected a response with status 200 and text/event-stream, got {found}")
        check_source(chunks, "use the model's async client, or pass a StreamingResponse of a blocking generator")
        return guard_against_disconnect(chunks, self._source)

    def reply_headers(self) -> dict[str, str]:
        """The headers that the route has set. Those of a model's response can name the provider account."""
        headers = [(name.lower(), value) for name, value in self._source.headers.items()] if self._is_response else []
        if self.status >= 400:
            cors = [] if self._is_fetched else [name for name, _ in headers if _CORS_HEADERS.fullmatch(name)]
            return {name: value for name, value in headers if name in _RETRY_HEADERS or name in cors}
        if self._is_fetched or not self._is_response:
            return {}
        headers += [("set-cookie", cookie.OutputString()) for cookie in getattr(self._source, "cookies", {}).values()]
        kept: dict[str, str] = {}
        for name, value in headers:
            if name == "set-cookie" and name in kept:
                raise ValueError("source: expected at most one cookie; set cookies on the response that you return")
            if not _BODY_HEADERS.fullmatch(name):
                kept[name] = f"{kept[name]}, {value}" if name in kept else value
        return kept

    async def discard(self) -> None:
        """Releases the connection of a model's response whose body is not going to be read."""
        if self._is_fetched and not self._source.is_closed:
            await close_source(self._source)
