"""Publish events and answers of models to sse-cluster, and read them."""

from ._async_client import AsyncClient
from ._client import Client
from ._errors import BatchFailed, ClusterError, Denied, Lost, Refused, Stopped, Unavailable
from ._parser import Event
from ._writer import Written

__all__ = [
    "AsyncClient",
    "BatchFailed",
    "Client",
    "ClusterError",
    "Denied",
    "Event",
    "Lost",
    "Refused",
    "Stopped",
    "Unavailable",
    "Written",
]
