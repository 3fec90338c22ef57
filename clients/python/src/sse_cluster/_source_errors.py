"""Describes a failed source to subscribers, in the `detail` of a lost run. `resumableFetch` parses this text."""

from collections.abc import Callable
from contextlib import suppress
from operator import attrgetter

Explain = Callable[[BaseException], str]


class InvalidSource(ValueError):
    """The source of `respond` is not a usable event stream. The message is public, so it never quotes the source."""


class ResponseError(Exception):
    """The source of `respond` is an HTTP response with an error status."""

    def __init__(self, status_code: int) -> None:
        super().__init__(f"source: expected a response with status 200, got status {status_code}")
        self.status_code = status_code


def explain_by_type(error: BaseException) -> str:
    """Names the error's class and HTTP status. It leaves out the error's message, which may contain secrets."""
    if isinstance(error, InvalidSource):
        return str(error)
    status = _status_of(error)
    return f"the source has failed: {type(error).__name__}" + (f" (status {status})" if status else "")


def detail_of(error: BaseException, explain: Explain) -> str:
    """Calls the application's `explain` function, and falls back to the default if that raises."""
    try:
        return str(explain(error))
    except Exception:
        return explain_by_type(error)


def _status_of(error: BaseException) -> int | None:
    for attribute in ("status_code", "status", "response.status_code"):
        with suppress(Exception):  # the attribute can be missing, or a property that raises
            status = attrgetter(attribute)(error)
            if isinstance(status, int) and 400 <= status < 600:
                return int(status)
    return None
