import secrets
import time
from dataclasses import dataclass

from ._address import Address
from ._backlog import Backlog
from ._errors import ClusterError, Stopped, Unavailable, error_of
from ._nodes import Nodes, exchange, is_timeout
from ._retries import Retries
from ._steps import Request, Response, Signal, Steps, TransportError, Wait

# The size of a request adapts to the link, so that a slow upload is not mistaken for a silent node.
MIN_REQUEST_BYTES = 4 << 10
FIRST_REQUEST_BYTES = 16 << 10
MAX_REQUEST_BYTES = 512 << 10  # nginx rejects more than 1 MiB by default

# How often nodes may report another run, without progress in between, before this one counts as replaced.
MAX_CONFLICTS = 20

UPGRADE_MESSAGE = "write needs a node that is newer than version 0.2.0; upgrade the nodes"


@dataclass(frozen=True)
class Written:
    """The result of `write`.

    Attributes:
        bytes: The size of the run in bytes.
        events: The number of events in the run.
        id: The ID of the run's last event.
    """

    bytes: int
    events: int
    id: str


@dataclass(frozen=True)
class UploadOptions:
    path: str  # with a query
    content_type: str
    new: bool
    window: float
    silence: float
    max_backoff: float  # once the run is open
    retry_seconds: float


class Upload:
    """Sends a backlog with one short `PUT` after another, all with the same idempotency key.

    Each request appends at an offset and has `end=pause`, so no proxy or HTTP library can complete the run by ending a
    body. Only `complete` sends `end=true`, and it never streams its body.
    """

    def __init__(self, nodes: Nodes, backlog: Backlog, options: UploadOptions) -> None:
        self.is_open = False  # a node has acknowledged the run
        self.needs_offset = True  # the next request is an empty one, which opens the run or keeps it alive
        self.written = 0  # the offset up to which bytes have been written to a socket
        self.advanced = Signal()  # `is_open`, `written` or the backlog's `stored` has changed
        self._nodes = nodes
        self._backlog = backlog
        self._options = options
        self._key = secrets.token_hex(10)
        self._sent = 0  # how far the current request has read the backlog
        self._limit = FIRST_REQUEST_BYTES
        self._retries: Retries | None = None  # set while requests fail without progress
        self._timeouts = 0  # since the last progress
        self._lost_responses = 0  # of requests with a body, since the last progress
        self._conflicts = 0  # since the last progress
        self._highest_stored = 0
        self._old_node_error: Unavailable | None = None

    def append(self, may_stream: bool) -> Steps[None]:
        """Makes one `end=pause` request. If it fails temporarily, this waits until the next one is due."""
        node, response, is_empty = self._nodes.current, None, self.needs_offset
        try:
            request = yield from self._prepare(node, "pause")
            if not is_empty:
                self._add_body(request, may_stream)
            start, began = self._backlog.stored, time.monotonic()
            response = yield from exchange(request)
            if response.status == 401 and not is_empty:  # the token may have expired while the body was being sent
                self.needs_offset = True
            elif self._accept(response, is_empty):
                self._adapt_limit(self._sent - start, time.monotonic() - began)
        except Unavailable as error:
            self._adapt_to_failure(error, is_empty, response)
            yield from self._await_retry(node, error, response)

    def complete(self) -> Steps[Written | None]:
        """Makes one attempt to end the run as `done`. Returns None if the caller has to send the backlog and retry."""
        node, response = self._nodes.current, None
        try:
            request = yield from self._prepare(node, "true")
            self._set_body(request, self._backlog.read(self._backlog.stored, self._backlog.end))
            response = yield from exchange(request)
            result = response.json
            if response.status == 200 and {"bytes", "events", "id"} <= result.keys():
                return Written(result["bytes"], result["events"], result["id"])
            self._recover(response)
        except Unavailable as error:
            yield from self._await_retry(node, error, response)
        return None

    def _prepare(self, node: Address, end: str) -> Steps[Request]:
        options = self._options
        # Once the run exists, any other run in the channel is a newer one, which must not be replaced.
        path = f"{options.path}&end={end}{'&new=true' if options.new and not self.is_open else ''}"
        if self.is_open:
            # Otherwise a request at offset 0 would start the run again after its channel was deleted.
            path += "&resume=true"
        self._sent = self._backlog.stored
        headers = {"idempotency-key": self._key, "content-type": options.content_type, "upload-offset": str(self._sent)}
        request = yield from self._nodes.prepare(node, "PUT", path, headers)
        # If every node has timed out, the cluster may just be slow, so allow more time in each round.
        rounds = self._timeouts // len(self._nodes.addresses)
        request.connect_timeout = request.timeout = options.silence * min(1 + rounds, 4)
        request.needs_new_connection = bool(self._retries and self._retries.needs_new_connection)
        return request

    def _add_body(self, request: Request, may_stream: bool) -> None:
        backlog = self._backlog
        fits = backlog.end - backlog.stored <= self._limit
        if may_stream and fits and self._options.window > 0 and not backlog.is_closed and not self._retries:
            first_stop, closes_at = backlog.end, time.monotonic() + self._options.window
            request.body = lambda: self._next_chunk(first_stop, closes_at)
        else:
            self._set_body(request, backlog.next_body(self._limit))

    def _set_body(self, request: Request, body: bytes) -> None:
        request.body = body
        self._sent += len(body)
        if len(body) > self._limit:  # a single large event
            request.timeout += self._nodes.upload_speed.seconds_for(len(body), self._timeouts)

    def _next_chunk(self, first_stop: int, closes_at: float) -> Steps[bytes]:
        """Returns the next part of a streamed body, or no bytes when the request is to end."""
        backlog, stop = self._backlog, first_stop
        if self._sent >= first_stop:
            self.written = self._sent
            self.advanced.notify()
            if (remaining := closes_at - time.monotonic()) > 0:
                yield Wait(backlog.grown, lambda: self._sent < backlog.end or backlog.is_closed, remaining)
            stop = backlog.end
            if remaining <= 0 or stop - backlog.stored > self._limit:
                return b""
        start, self._sent = self._sent, stop
        return backlog.read(start, stop)

    def _accept(self, response: Response, is_empty: bool) -> bool:
        """Processes the response to an `end=pause` request, and returns whether that has succeeded."""
        stored, backlog = response.json.get("bytes"), self._backlog
        if response.status != 200 or not isinstance(stored, int) or not backlog.stored <= stored <= backlog.end:
            self._recover(response)
            return False
        backlog.acknowledge(stored, max(self._sent, backlog.offered))
        # While chunks are waiting, an empty request counts as progress only if it reports more stored bytes. Otherwise
        # the retry timeout would never expire if only the requests with chunks failed.
        if not is_empty or stored > self._highest_stored or not backlog.has_unsent:
            self._retries, self._timeouts, self._lost_responses, self._conflicts = None, 0, 0, 0
        self._highest_stored = max(stored, self._highest_stored)
        self.is_open, self.needs_offset, self.written = True, False, backlog.offered
        self.advanced.notify()
        return True

    def _adapt_limit(self, size: int, elapsed: float) -> None:
        if size >= self._limit // 2 and elapsed < self._options.silence / 4:
            self._limit = min(2 * self._limit, MAX_REQUEST_BYTES)
        elif size > self._limit:
            self._nodes.upload_speed.record(size, elapsed)

    def _adapt_to_failure(self, error: Unavailable, is_empty: bool, response: Response | None) -> None:
        if is_empty:
            self.needs_offset = not self.is_open or not self._backlog.has_unsent
            return
        if is_timeout(error):
            self._limit = max(self._limit // 4, MIN_REQUEST_BYTES)
        if response is None:
            # An empty request shows how far the last one got, and whether the run has ended. Sending one every time
            # could direct all chunks to the dead one of two nodes behind a round-robin load balancer.
            self._lost_responses += 1
            self.needs_offset = self._lost_responses % 2 == 1

    def _recover(self, response: Response) -> None:
        """Raises the error of a response, unless the next request can follow at once."""
        problem, backlog = response.json, self._backlog
        error = error_of(response.status, problem)
        # A 0.2.0 node sends no error codes. It rejects `end=pause`, and its other errors for a PUT have `bytes`.
        if not response.is_success and not error.code and (error.detail.startswith("end:") or "bytes" in problem):
            self._old_node_error = Unavailable(UPGRADE_MESSAGE, error.status)
            raise self._old_node_error
        if error.code == "new-required" and self.is_open:
            error = self._error_for_other_run(error)
        if isinstance(error, Stopped):
            error.bytes = max(backlog.stored, problem.get("bytes", 0))
        if error.code != "offset-mismatch":
            raise error
        stored = problem.get("bytes")
        if not isinstance(stored, int) or not backlog.first <= stored < backlog.stored:
            detail = f"the node has {stored} bytes of the run, and the writer can only resend from {backlog.first}"
            raise Unavailable(detail, error.status, error.code)
        backlog.acknowledge(stored, stored)

    def _error_for_other_run(self, error: ClusterError) -> ClusterError:
        """The node has another run and does not know this one. With the relay, the node may just be lagging."""
        self._conflicts += 1
        if self._conflicts > MAX_CONFLICTS:
            return Stopped("channel: a new run has replaced this one", error.status, error.code)
        return Unavailable("channel: the node has another run, and does not know this one", error.status, error.code)

    def _await_retry(self, node: Address, error: Unavailable, response: Response | None) -> Steps[None]:
        self._timeouts += isinstance(error.__cause__, TransportError) and error.__cause__.is_timeout
        self._retries = self._retries or Retries(self._nodes, "write", self._options.retry_seconds)
        if self.is_open:
            self._retries.max_backoff = min(self._retries.max_backoff, self._options.max_backoff)
        try:
            yield from self._retries.after(node, error, response)
        except Unavailable:
            if self._old_node_error and self._old_node_error is not error and not self.is_open:
                raise Unavailable(
                    f"{UPGRADE_MESSAGE} (last error: {error.detail})", error.status, error.code
                ) from error
            raise
