import math
import re
import secrets
import time
from contextlib import suppress
from dataclasses import dataclass
from typing import TypeVar

from ._arguments import Duration, to_finite_seconds
from ._backlog import Backlog
from ._encoding import CONTENT_TYPES, ChunkEncoder, Format
from ._errors import ClusterError, Refused
from ._nodes import Nodes, publish_path
from ._queries import Queries
from ._source_errors import Explain, detail_of
from ._steps import Steps, Wait
from ._upload import Upload, UploadOptions, Written

T = TypeVar("T")

HEARTBEAT_SECONDS = 1.0
CATCH_UP_INTERVAL = 0.1
CATCH_UP_SECONDS = 0.05
# Behind a load balancer, only some attempts may reach a node that works, for example during a rolling upgrade.
ATTEMPTS_PER_WRITER_TIMEOUT = 20


@dataclass(frozen=True)
class WriteOptions:
    """The options of `write`, as the application has passed them."""

    format: Format
    new: bool
    run: str | None
    ttl: Duration | None
    writer_timeout: Duration
    window: Duration
    explain: Explain


class Writer:
    """Writes one run. It has two sides, which may run in different threads or tasks.

    The sender runs `send`. The producer runs `wait_until_open`, then `append` for each chunk, and finally calls
    `finish` or `fail`. If nothing can run concurrently, the producer runs `flush` before each of its waits, and `send`
    at the end.
    """

    def __init__(
        self, nodes: Nodes, queries: Queries, encoder: ChunkEncoder, channel: str, options: WriteOptions, retry: float
    ) -> None:
        run = options.run
        if run is not None and not (isinstance(run, str) and re.fullmatch(r"[\w.:-]{1,64}", run, re.ASCII)):
            raise ValueError(f"run: expected a string of 1 to 64 letters, digits and characters of -_.:, got {run!r}")
        self.is_over = False  # the sender has ended, or is to end after its current request
        self._queries = queries
        self._channel = channel
        self._run = run or secrets.token_hex(10)
        self._explain = options.explain
        self._encoder = encoder
        self._backlog = Backlog(options.format)
        self._retry_seconds = retry
        self._failure: str | None = None  # what subscribers receive because the source has failed
        self._caught_up_at = -math.inf
        timeout = to_finite_seconds("writer_timeout", options.writer_timeout)
        upload_options = self._upload_options(options, timeout)
        self._heartbeat = min(max(HEARTBEAT_SECONDS, upload_options.window), timeout / 3)
        self._upload = Upload(nodes, self._backlog, upload_options)

    def _upload_options(self, options: WriteOptions, timeout: float) -> UploadOptions:
        window = to_finite_seconds("window", options.window)
        if window < 0:
            raise ValueError(f"window: expected 0 or more seconds, got {window}")
        ttl = None if options.ttl is None else _format_duration(to_finite_seconds("ttl", options.ttl))
        return UploadOptions(
            path=publish_path(self._channel, run=self._run, ttl=ttl, writer_timeout=_format_duration(timeout)),
            content_type=CONTENT_TYPES[options.format],
            new=options.new,
            window=min(window, timeout / 3),  # behind a buffering proxy, the node sees no writer during a window
            silence=min(max(timeout / 4, 1), 10),
            max_backoff=timeout / ATTEMPTS_PER_WRITER_TIMEOUT,
            retry_seconds=self._retry_seconds,
        )

    def wait_until_open(self) -> Steps[None]:
        """Waits until a node has accepted the run, or until `is_over`."""
        yield Wait(self._upload.advanced, lambda: self._upload.is_open or self.is_over)

    def append(self, chunk: object) -> None:
        if data := self._encoder.encode(chunk):
            self._backlog.append(data)

    def wait_for_room(self) -> Steps[None]:
        """Waits until the next chunk may be read from the source, or until `is_over`."""
        upload, backlog = self._upload, self._backlog
        # Let the sender catch up regularly. A source that blocks the event loop, or gevent's hub, would otherwise
        # starve the sender.
        if time.monotonic() - self._caught_up_at > CATCH_UP_INTERVAL:
            yield Wait(upload.advanced, lambda: upload.written >= backlog.end or self.is_over, CATCH_UP_SECONDS)
            self._caught_up_at = time.monotonic()
        if backlog.is_full:
            yield Wait(upload.advanced, lambda: not backlog.is_full or self.is_over)

    def finish(self) -> None:
        """The run is to end as `done`. Raises if the encoder finds it incomplete."""
        if rest := self._encoder.finish():
            self._backlog.append(rest)
        self._backlog.close()

    def fail(self, error: BaseException) -> None:
        """The run is to end as `lost`, after the chunks so far. This has no effect after `finish`."""
        if self._backlog.is_closed:
            return
        self._failure = detail_of(error, self._explain)
        self._backlog.close()

    def abort(self) -> None:
        """Makes the sender give up after its current request. The nodes end the run after `writer_timeout`."""
        self.is_over = True
        self._upload.advanced.notify()
        self._backlog.grown.notify()

    def flush(self) -> Steps[None]:
        """Opens the run if necessary, and sends the chunks so far."""
        return self._ending_on_error(self._flush(may_stream=False))

    def send(self) -> Steps[Written]:
        """Sends the run to its end. It raises if the run does not end as `done`."""
        return self._ending_on_error(self._send())

    def _send(self) -> Steps[Written]:
        backlog = self._backlog
        while not self.is_over:
            was_closed = backlog.is_closed
            yield from self._flush(may_stream=True)
            if self.is_over:
                break
            if not was_closed:
                self._upload.needs_offset = not (yield Wait(backlog.grown, self._has_work, self._heartbeat))
            elif self._failure is not None:
                yield from self._end_as_lost(self._failure)
                break
            elif written := (yield from self._upload.complete()):
                return written
        raise ClusterError("the run was not completed")

    def _has_work(self) -> bool:
        return self._backlog.has_unsent or self._backlog.is_closed or self.is_over

    def _flush(self, may_stream: bool) -> Steps[None]:
        while (self._upload.needs_offset or self._backlog.has_unsent) and not self.is_over:
            yield from self._upload.append(may_stream)

    def _ending_on_error(self, steps: Steps[T]) -> Steps[T]:
        try:
            return (yield from steps)
        except BaseException as error:
            self.abort()
            if isinstance(error, Refused) and (error.status == 413 or error.code == "invalid-body"):
                # Subscribers see the detail, so cut off its quote of the body, which may be a model's error message.
                yield from self._end_as_lost(error.detail.partition(", got ")[0])
            elif isinstance(error, Refused) and error.code == "event-rejected":
                # Subscribers must not see the filter's reason, which may quote the rejected content.
                yield from self._end_as_lost("a filter has rejected an event")
            raise

    def _end_as_lost(self, detail: str) -> Steps[None]:
        """If this fails, the nodes end the run after `writer_timeout`."""
        with suppress(ClusterError):
            yield from self._queries.end_run(self._channel, "lost", self._run, self._retry_seconds, detail[:512])


def _format_duration(seconds: float) -> str:
    return f"{round(seconds * 1000)}ms"
