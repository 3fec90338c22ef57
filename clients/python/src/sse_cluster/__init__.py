"""The server SDK for sse-cluster: publish events, stream LLM responses and subscribe to channels."""

from ._async_client import AsyncClient
from ._async_subscription import AsyncSubscription
from ._client import Client
from ._errors import BatchFailed, ClusterError, Denied, Lost, Refused, Stopped, Unavailable
from ._parser import Event
from ._respond import RunReply
from ._subscription import Subscription
from ._upload import Written

__all__ = [
    "AsyncClient",
    "AsyncSubscription",
    "BatchFailed",
    "Client",
    "ClusterError",
    "Denied",
    "Event",
    "Lost",
    "Refused",
    "RunReply",
    "Stopped",
    "Subscription",
    "Unavailable",
    "Written",
]
