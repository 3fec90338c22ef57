"""The wire format of a chat, as `clients/js/src/ai/protocol.mjs` defines it. This module does no I/O."""

import re
import secrets
from collections.abc import Callable, Iterator, Mapping, Sequence
from typing import Any

from ._errors import Lost

DEFAULT_MAX_EVENT_BYTES = (1 << 20) - 4096  # the default `limits.body`, less room for the headers that NATS counts
MIN_EVENT_BYTES = 1024
MAX_CHUNK_BYTES = 64 << 20  # a page does not buffer more
MAX_PROMPT_BYTES = 100_000  # a page loads a larger prompt from the backend
MAX_FRAGMENT_LENGTH = 64 << 10
ENVELOPE_BYTES = 512  # room in a line for everything but the fragment or the prompt's message
ERROR_FOR_OLD_PAGES = {"type": "error", "errorText": "this response needs a newer version of the page; reload it"}

_CONTINUATION = re.compile(r"[0-9a-f]{20}:continues:(.+)")


class ResponseEncoder:
    """Encodes and numbers the lines of one response, and keeps each within the node's size limit.

    Call `begin`, then `encode` for each chunk, then `end`.
    """

    def __init__(self, request: object, max_event_bytes: int, to_json: Callable[[object], bytes]) -> None:
        if not isinstance(max_event_bytes, int) or max_event_bytes < MIN_EVENT_BYTES:
            raise ValueError(f"max_event_bytes: expected at least {MIN_EVENT_BYTES}, got {max_event_bytes!r}")
        body = _checked_body(request)
        self.run: str = body.get("run") or secrets.token_hex(10)
        self.total_bytes: int | None = None  # the size of all lines, set when the last one is encoded
        self._messages: Sequence[Mapping[str, Any]] = body["messages"]
        self._summary = _summarize(self._messages)
        self._max_bytes = max_event_bytes
        self._to_json = to_json
        self._number = 0
        self._bytes = 0
        self._open_text: str | None = None  # the ID of the part that collects plain strings

    @property
    def continuation_key(self) -> str | None:
        """The idempotency key that the requests of all tabs share if they continue the same run."""
        match = _CONTINUATION.fullmatch(self.run)
        return f"continues-{match[1]}" if match else None

    def begin(self) -> bytes:
        summary = self._summary
        message = self._messages[-1] if self._messages else None
        if message is None or len(self._to_json(message)) > min(MAX_PROMPT_BYTES, self._max_bytes - ENVELOPE_BYTES):
            return self._line(summary)
        ids = {name: value for name, value in summary.items() if name in ("id", "after")}
        return self._line({**ids, "message": message})

    def encode(self, chunk: object) -> Iterator[bytes]:
        """Raises `Lost` after the lines of an `error` or `abort` chunk."""
        if chunk is None or chunk == "":  # the first and the last delta of a model often have no text
            return
        if isinstance(chunk, str):
            yield from self._encode_text(chunk)
            return
        fields = _checked_chunk(chunk)
        yield from self._end_text()
        yield from self._split(fields)
        if fields["type"] == "error":
            raise Lost(str(fields.get("errorText")))
        if fields["type"] == "abort":
            raise Lost("the call of the model was aborted")

    def end(self) -> Iterator[bytes]:
        yield from self._end_text()
        line = self._line(None, {"prompt": self._summary})
        self.total_bytes = self._bytes
        yield line

    def _encode_text(self, text: str) -> Iterator[bytes]:
        if self._number == 1:
            # Without an ID, each tab would invent its own.
            extends_prompt = self._summary.get("role") == "assistant"
            yield self._line({"type": "start", "messageId": self._summary.get("id") if extends_prompt else self.run})
            yield self._line({"type": "start-step"})
        if self._open_text is None:
            self._open_text = f"t{self._number}"
            yield self._line({"type": "text-start", "id": self._open_text})
        yield from self._split({"type": "text-delta", "id": self._open_text, "delta": text})

    def _end_text(self) -> Iterator[bytes]:
        if self._open_text is not None:
            yield self._line({"type": "text-end", "id": self._open_text})
            self._open_text = None

    def _split(self, chunk: Mapping[str, Any]) -> Iterator[bytes]:
        json = self._to_json(chunk)
        if len(json) > MAX_CHUNK_BYTES:
            found = f"{len(json)} in a chunk of the type {chunk['type']}"
            raise ValueError(f"source: expected at most {MAX_CHUNK_BYTES} bytes, got {found}; send a URL instead")
        whole = b"[%b,%d,%b]\n" % (self._to_json(self.run), self._number, json)
        if len(whole) <= self._max_bytes:
            yield self._count(whole)
            return
        text = json.decode()
        length = min(MAX_FRAGMENT_LENGTH, (self._max_bytes - ENVELOPE_BYTES) // 4)  # UTF-8 needs up to four bytes
        for at in range(0, len(text), length):
            yield self._line(ERROR_FOR_OLD_PAGES, {"fragment": text[at : at + length], "more": at + length < len(text)})

    def _line(self, *fields: object) -> bytes:
        return self._count(self._to_json([self.run, self._number, *fields]) + b"\n")

    def _count(self, line: bytes) -> bytes:
        self._number += 1
        self._bytes += len(line)
        return line


def _summarize(messages: Sequence[Mapping[str, Any]]) -> dict[str, Any]:
    """The prompt without its message. Pages distinguish a missing field from `null`."""
    last = messages[-1] if messages else {}
    summary = {
        "id": last.get("id"),
        "after": messages[-2].get("id") if len(messages) > 1 else None,
        "role": last.get("role"),
        "states": [part.get("state") or "" for part in last["parts"]] if "parts" in last else None,
    }
    return {name: value for name, value in summary.items() if value is not None}


def _checked_body(request: Any) -> Mapping[str, Any]:
    body = _as_dict(request)
    # Starlette's Request is also a Mapping (of the ASGI scope), so checking the type alone would accept it.
    if not isinstance(body, Mapping) or not isinstance(body.get("messages"), list | tuple):
        remedy = "pass the whole body that ClusterTransport has posted, such as `await request.json()`"
        raise TypeError(f"request: expected a dict with `messages` and `run`, got {type(request).__name__}; {remedy}")
    if "trigger" in body and not body.get("run"):
        remedy = "use ClusterTransport in the page, and keep that field if you parse the body into a model"
        raise ValueError(f"request: expected the field `run`, by which the page finds the response; {remedy}")
    return {**body, "messages": [_as_dict(message) for message in body["messages"][-2:]]}


def _checked_chunk(chunk: object) -> Mapping[str, Any]:
    fields = _as_dict(chunk)
    if not isinstance(fields, Mapping) or not isinstance(fields.get("type"), str):
        expected = "text, or a chunk of the AI SDK's UI message stream such as {'type': 'start'}"
        raise TypeError(f"source: expected {expected}, got {type(chunk).__name__}")
    return fields


def _as_dict(value: Any) -> Any:
    """Converts a pydantic model. The AI SDK expects an optional field to be absent, not `null`."""
    return value.model_dump(mode="json", by_alias=True, exclude_none=True) if hasattr(value, "model_dump") else value
