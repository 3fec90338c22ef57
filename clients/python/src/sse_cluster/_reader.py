import logging
import math
from collections import deque
from collections.abc import Sequence
from urllib.parse import urlencode

from ._errors import Unavailable, error_of
from ._log import log
from ._nodes import SILENCE_SECONDS, Nodes, channel_query, check_address, read_body
from ._parser import Event, Parser
from ._retries import Retries
from ._steps import Read, Response, Steps, TransportError

OPENING_SECONDS = 15.0
# With these headers a node treats the client as an EventSource, and reports its position in terminated SSE blocks.
HEADERS = {"accept": "text/event-stream", "pragma": "no-cache"}


class Reader:
    """The state of one subscription: its position, and the events that the application has not yet taken.

    The position always belongs to the last event in `events`, so a stream can be dropped at any time without losing or
    repeating an event. Only the first connection is subject to the retry timeout.
    """

    def __init__(
        self, nodes: Nodes, channels: Sequence[str], match: bool, last_id: str, last: int | None, retry_seconds: float
    ) -> None:
        self.events: deque[Event] = deque()
        self.has_ended = False  # nothing more is added to `events`
        self._nodes = nodes
        self._only_channel = channels[0] if len(channels) == 1 and not match else None
        self._query = channel_query(channels, match)
        if self._only_channel is None:
            self._query.append(("names", "true"))
        if last is not None:
            self._query.append(("last", str(last)))
        self._parser = Parser(last_id, self._only_channel)
        self._retry_seconds = retry_seconds
        self._retries: Retries | None = None
        self._node = nodes.current
        self._response: Response | None = None
        self._silence: float | None = None  # set while a stream is open

    def disconnected(self) -> None:
        """The driver has closed the stream."""
        self._silence = self._retries = None

    def fill(self) -> Steps[None]:
        """Reads until `events` is not empty or the subscription has ended. Use the same driver for each call."""
        while not self.events and not self.has_ended:
            retries = self._retries = self._retries or Retries(self._nodes, "subscribe", self._retry_seconds)
            try:
                yield from self._advance()
            except Unavailable as error:
                self._silence = None
                yield from retries.after(self._node, error, self._response)

    def _advance(self) -> Steps[None]:
        try:
            if self._silence is None:
                yield from self._connect()
            else:
                self._parse((yield Read(self._silence)))
        except TransportError as error:
            raise Unavailable(f"{self._node}: {error}") from error

    def _connect(self) -> Steps[None]:
        last_id = self._parser.last_id
        query = [*self._query, ("last_event_id", last_id)] if last_id else self._query
        self._node, self._response = self._nodes.current, None
        request = yield from self._nodes.prepare(self._node, "GET", f"/subscribe?{urlencode(query)}", HEADERS)
        request.timeout, request.needs_new_connection = OPENING_SECONDS, True
        response: Response = yield request
        self._response = response
        if response.status == 204:
            self.has_ended = True
        elif response.status == 200 and "last-event-id" in response.headers:
            heartbeat = int(response.headers.get("heartbeat-interval", 25_000)) / 1000
            self._silence = 2 * heartbeat + 2
            self._parser = Parser(last_id, self._only_channel)
            self._retries, self._retry_seconds = None, math.inf
            log(logging.DEBUG, "subscribed at %s", self._node)
        else:
            response.body = yield from read_body(SILENCE_SECONDS)
            if response.body.startswith(b": "):  # a temporary rejection, whose reason is in this comment
                raise Unavailable(response.body[2:].decode(errors="replace").partition("\n")[0], 503)
            check_address(self._node, response)
            raise error_of(response.status, response.json)

    def _parse(self, chunk: bytes) -> None:
        if not chunk:
            raise Unavailable("the stream has ended")
        for event in self._parser.feed(chunk):
            self.events.append(event)
            if event.ended and self._only_channel is not None:
                self.has_ended = True
                return
