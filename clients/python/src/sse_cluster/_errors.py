from collections.abc import Mapping, Sequence
from typing import Any


class ClusterError(Exception):
    """The base class of the errors that a request can fail with.

    Attributes:
        detail: The node's error message, or a description of the network failure.
        status: The HTTP status, or 0 if no response arrived.
        code: The node's stable error code, such as `too-large`. It is None if the error did not come from a node, or
            came from a node of version 0.2.0.
    """

    def __init__(self, detail: str, status: int = 0, code: str | None = None) -> None:
        super().__init__(detail)
        self.detail = detail
        self.status = status
        self.code = code


class Unavailable(ClusterError):
    """No node accepted the request in time. It may still have taken effect, so retry it with the same `key`."""


class Refused(ClusterError):
    """The node rejected the request, and would reject a retry too."""


class Denied(Refused):
    """The credentials are invalid (401), or lack the permission (403)."""


class Stopped(ClusterError):
    """The run was stopped, or replaced by a new run.

    Attributes:
        bytes: How many bytes of the run a node had confirmed as stored when `write` raised this error.
    """

    bytes: int = 0


class Lost(ClusterError):
    """The run has ended as `lost`, for example because its writer was disconnected for too long."""


class BatchFailed(ClusterError):
    """Some events of a batch have failed. `detail`, `status` and `code` are those of the first failure.

    Attributes:
        results: The ID or the error of each event.
    """

    def __init__(
        self, detail: str, status: int = 0, results: Sequence[str | ClusterError] = (), code: str | None = None
    ) -> None:
        super().__init__(detail, status, code)
        self.results = results


def error_of(status: int, problem: Mapping[str, Any]) -> ClusterError:
    """The error for a response, or for a failed line of a batch."""
    detail = str(problem.get("detail") or _explain_foreign_response(status))
    code = problem["code"] if isinstance(problem.get("code"), str) else None
    if status == 507:  # `latest.budget` is full; retries fail, as all nodes have the same values and none expires
        return Refused(detail, status, code)
    if status in (408, 429, 499) or (status >= 500 and status != 501):
        return Unavailable(detail, status, code)
    if status in (401, 403):
        return Denied(detail, status, code)
    # If the node requires `new=true`, `ended` describes an earlier run, not the caller's.
    is_new_required = code == "new-required" if code else "new=true" in detail
    ended = "" if is_new_required else str(problem.get("ended"))
    return {"stopped": Stopped, "lost": Lost}.get(ended, Refused)(detail, status, code)


def _explain_foreign_response(status: int) -> str:
    found = f"got status {status} with a body that is not from a node"
    if status == 413:
        return f"{found}; raise the proxy's body limit, such as client_max_body_size in nginx"
    return f"{found}; check that the proxy can reach the nodes" if status >= 500 else f"{found}; check the URL"
