"""The httpcore helpers that `BlockingDriver` and `AsyncDriver` share.

The drivers use httpcore's connections directly, instead of its pool or httpx. The pool scans all connections for each
request, which dominates the CPU time with a few hundred open streams. httpx imports modules on first use, which fails
in a `__del__` at interpreter shutdown.
"""

import codecs
import ssl
from collections import defaultdict
from collections.abc import AsyncIterable, Callable, Iterable, Iterator
from typing import Any, Generic, TypeVar

import httpcore

from ._address import Address
from ._errors import Unavailable
from ._steps import Request, Response, TransportError

Connection = TypeVar("Connection", httpcore.HTTPConnection, httpcore.AsyncHTTPConnection)

MAX_IDLE_CONNECTIONS = 64  # for each node
KEEP_ALIVE_SECONDS = 5.0

NETWORK_ERRORS = (httpcore.TimeoutException, httpcore.NetworkError, httpcore.ProtocolError, ssl.SSLError)

codecs.lookup("idna")  # resolving a host name needs this codec, which cannot be imported at interpreter shutdown


class Pool(Generic[Connection]):
    """Keeps idle connections. It needs no lock, so threads, signal handlers and `__del__` may all use it."""

    def __init__(
        self,
        connection_class: Callable[..., Connection],
        tls: ssl.SSLContext | None,
        max_idle: int = MAX_IDLE_CONNECTIONS,
    ) -> None:
        self._connection_class: Callable[..., Connection] = connection_class
        self._tls = tls
        self._max_idle = max_idle
        self._idle: defaultdict[Address, list[Connection]] = defaultdict(list)

    def create(self, node: Address) -> Connection:
        """The connection is established by its first request."""
        origin = httpcore.Origin(node.scheme, node.host, node.port)
        return self._connection_class(origin, ssl_context=self._tls, keepalive_expiry=KEEP_ALIVE_SECONDS)

    def take(self, node: Address) -> Connection | None:
        """The most recently used connection, which may have expired."""
        try:
            return self._idle[node].pop()
        except IndexError:
            return None

    def keep(self, node: Address, connection: Connection) -> bool:
        """Returns False if the caller has to close the connection."""
        if not connection.is_available() or len(self._idle[node]) >= self._max_idle:
            return False
        self._idle[node].append(connection)
        return True

    def drain(self) -> Iterator[Connection]:
        for node in list(self._idle):
            while connection := self.take(node):
                yield connection


def to_httpcore(
    request: Request, body: Iterable[bytes] | AsyncIterable[bytes], extensions: dict[str, Any]
) -> httpcore.Request:
    node = request.node
    headers = [("host", node.authority), ("user-agent", "sse-cluster-python"), *request.headers.items()]
    if not isinstance(request.body, bytes):
        headers.append(("transfer-encoding", "chunked"))
    elif request.body or request.method in ("POST", "PUT"):
        headers.append(("content-length", str(len(request.body))))
    target = node.path_prefix + request.path.encode()
    url = httpcore.URL(scheme=node.scheme, host=node.host, port=node.port, target=target)
    return httpcore.Request(request.method, url, headers=headers, content=body, extensions=extensions)


def from_httpcore(response: httpcore.Response) -> Response:
    headers = {name.decode("latin-1").lower(): value.decode("latin-1") for name, value in response.headers}
    return Response(response.status, headers)


def transport_error_of(error: Exception) -> TransportError:
    return TransportError(
        f"{type(error).__name__}: {error}" if str(error) else type(error).__name__,
        was_connected=not isinstance(error, httpcore.ConnectError | httpcore.ConnectTimeout),
        is_timeout=isinstance(error, httpcore.TimeoutException),
    )


def token_failure_of(error: Exception) -> Unavailable:
    """Leaves out the error's message, which may contain credentials."""
    return Unavailable(f"token: its function has raised {type(error).__name__}")
