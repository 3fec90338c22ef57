import math
import secrets
import ssl
import time
from collections.abc import Callable, Iterable, Mapping
from typing import Any

import jwt

from ._batch import publish_batch, publish_one
from ._changes import Changes
from ._errors import BatchFailed, ClusterError, Unavailable
from ._nodes import Nodes, publish_path
from ._values import remove_value

OWN_TOKEN_SECONDS = 600

Names = str | Iterable[str]


class BaseClient:
    """What Client and AsyncClient share. All times are seconds."""

    def __init__(
        self,
        nodes: Names,
        *,
        secret: str | bytes | None = None,
        token: str | Callable[[], str] | None = None,
        identity: str = "sse-cluster:backend",
        claims: Mapping[str, Any] | None = None,
        patience: float = 30,
        tls: ssl.SSLContext | None = None,
    ) -> None:
        """
        nodes: their addresses, or that of a load balancer.
        secret: the nodes' `jwt.secret`. It signs users' tokens, and the client's own.
        token: the client's own, such as an API key.
        identity: the name in the token that the client signs for itself.
        claims: for every token, such as `aud` and `iss`.
        patience: how long a request is repeated. Nodes know a repeat for 120.
        tls: for authorities or a certificate of your own.
        """
        self._secret = secret
        self._given_token = token
        self._identity = identity
        self._claims = claims or {}
        self._signed_token = ""
        self._signed_at = -math.inf
        self._nodes = Nodes(listed(nodes), self._own_token, patience, tls)
        self._changes = Changes(self._nodes)

    def token(
        self,
        user: object,
        *,
        subscribe: Names = (),
        publish: Names = (),
        end: Names = (),
        admin: Names = (),
        expires: float = 3600,
        claims: Mapping[str, Any] | None = None,
    ) -> str:
        """A token for a user's pages. It needs `secret`, and asks no node."""
        if not self._secret:
            raise ValueError("token: expected the option secret, with the nodes' jwt.secret")
        rights = {"subscribe": subscribe, "publish": publish, "end": end, "admin": admin}
        sse = {right: listed(patterns) for right, patterns in rights.items() if patterns}
        own = {"sub": str(user), "exp": math.ceil(time.time() + expires), "sse": sse}
        return jwt.encode({**self._claims, **(claims or {}), **own}, self._secret, "HS256")

    def _own_token(self) -> str | None:
        if callable(self._given_token):
            try:
                return self._given_token()
            except Exception as error:
                raise Unavailable(f"token: its function has raised {type(error).__name__}") from error
        if self._given_token or not self._secret:
            return self._given_token
        if time.time() - self._signed_at > OWN_TOKEN_SECONDS:
            self._signed_token = self.token(self._identity, publish="*", subscribe="*")
            self._signed_at = time.time()
        return self._signed_token

    async def _publish(
        self, channel: str, data: object, event: str | None, id: str | None, text: bool, key: str | None
    ) -> str:
        given = {name: value for name, value in (("event", event), ("id", id)) if value is not None}
        line = {"channel": channel, **given, "text" if text else "data": data}
        result = await publish_one(self._changes, line, key)
        if isinstance(result, ClusterError):
            raise result
        return result

    async def _publish_many(self, events: Iterable[Mapping[str, object]], key: str | None) -> list[str]:
        results = await publish_batch(self._changes, events, key or secrets.token_hex(10))
        for result in results:
            if isinstance(result, ClusterError):
                raise BatchFailed(result.detail, result.status, results)
        return [str(result) for result in results]

    async def _remove(self, channel: str, key: str | None) -> str:
        return await remove_value(self._changes, channel, key or secrets.token_hex(10))

    async def _stop(self, channel: str, run: str | None) -> bool:
        try:
            await self._nodes.request("POST", publish_path(channel, end="stopped", run=run), {})
        except ClusterError as error:
            if error.status == 409:
                return False
            raise
        return True


def listed(names: Names) -> list[str]:
    return [names] if isinstance(names, str) else list(names)
