"""The bytes of what users publish and write."""

import json
import re
from collections.abc import Mapping
from typing import Any, Literal

Format = Literal["text", "json", "events"]

CONTENT_TYPES = {"text": "text/plain", "json": "application/x-ndjson", "events": "text/event-stream"}


def bytes_of(piece: object, format: Format) -> bytes:
    if isinstance(piece, bytes | bytearray | memoryview):
        return bytes(piece)
    if format == "json":
        return json_of(piece) + b"\n"
    # The first and the last delta of a model often have no text.
    if piece is None or isinstance(piece, str):
        return (piece or "").encode()
    if format == "text":
        raise TypeError(f"piece: expected text or bytes, got {type(piece).__name__}; see the option format")
    if hasattr(piece, "to_dict") and hasattr(piece, "model_dump"):  # an SDK's object, as its server has sent it
        piece = piece.model_dump(mode="json", by_alias=True, exclude_unset=True)
    name = piece.get("type") if isinstance(piece, Mapping) else getattr(piece, "type", None)
    line = "event: " + name + "\n" if isinstance(name, str) and re.fullmatch(r"[\w.-]+", name) else ""
    return line.encode() + b"data: " + json_of(piece) + b"\n\n"


def json_of(value: object) -> bytes:
    return json.dumps(value, ensure_ascii=False, allow_nan=False, separators=(",", ":"), default=_dump_model).encode()


def _dump_model(value: Any) -> Any:
    """The SDKs of models give objects of pydantic."""
    if not hasattr(value, "model_dump"):
        raise TypeError(f"data: expected what JSON can hold, got {type(value).__name__}")
    return value.model_dump(mode="json", by_alias=True)
