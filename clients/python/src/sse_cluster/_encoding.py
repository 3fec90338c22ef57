"""Converts the data of events and the chunks of runs to bytes."""

import dataclasses
import datetime
import json
import re
from collections.abc import Callable, Mapping
from contextlib import suppress
from decimal import Decimal
from enum import Enum
from typing import Any, Literal
from uuid import UUID

Format = Literal["text", "json", "events"]
EncoderOption = type[json.JSONEncoder] | Callable[[Any], Any] | None

CONTENT_TYPES = {"text": "text/plain", "json": "application/x-ndjson", "events": "text/event-stream"}


class JsonEncoder:
    """Encodes values as one line of JSON. The application's encoder takes precedence over the built-in conversions."""

    def __init__(self, custom: EncoderOption = None) -> None:
        if custom is not None and not callable(custom):
            raise TypeError(f"json_encoder: expected a JSONEncoder subclass or a function, got {type(custom).__name__}")
        options: dict[str, Any] = {"ensure_ascii": False, "allow_nan": False, "separators": (",", ":")}
        self._convert_custom: Callable[[Any], Any] | None = custom
        encoder_class = json.JSONEncoder
        if isinstance(custom, type) and issubclass(custom, json.JSONEncoder):
            encoder_class, self._convert_custom = custom, custom(**options).default
        self._encoder = encoder_class(**options, default=self._convert)

    def encode(self, value: object) -> bytes:
        # UTF-8 cannot encode half of a surrogate pair, but a JSON escape can, and JavaScript joins the halves again.
        return self._encoder.encode(value).encode(errors="backslashreplace")

    def _convert(self, value: Any) -> Any:
        if self._convert_custom:
            with suppress(TypeError):
                return self._convert_custom(value)
        if isinstance(value, datetime.date | datetime.time):
            return value.isoformat()
        if isinstance(value, Decimal | UUID):
            return str(value)
        if isinstance(value, Enum):
            return value.value
        if hasattr(value, "model_dump"):  # pydantic
            return value.model_dump(mode="json", by_alias=True)
        if dataclasses.is_dataclass(value) and not isinstance(value, type):
            return {field.name: getattr(value, field.name) for field in dataclasses.fields(value)}
        raise TypeError(
            f"data: expected a value that JSON can represent, got {type(value).__name__}; "
            "convert it, or set the client's option json_encoder"
        )


class ChunkEncoder:
    """Encodes the chunks of one run."""

    def __init__(self, format: Format, json_encoder: JsonEncoder) -> None:
        if format not in CONTENT_TYPES:
            raise ValueError(f"format: expected text, json or events, got {format!r}")
        self.format = format
        self._json = json_encoder
        self._high_surrogate = ""  # the end of the last chunk, if that split a character

    def encode(self, chunk: object) -> bytes:
        if self.format != "json" and (chunk is None or isinstance(chunk, str)):
            return self._encode_text(chunk or "")  # the first and the last delta of a model often have no text
        self.check_complete()
        if isinstance(chunk, bytes | bytearray | memoryview):
            return bytes(chunk)
        if self.format == "json":
            return self._json.encode(chunk) + b"\n"
        if self.format == "text":
            raise TypeError(f'source: expected text or bytes, got {type(chunk).__name__}; pass format="json" for that')
        return self._encode_event(chunk)

    def finish(self) -> bytes:
        """Returns the bytes that are still buffered. Raises if the run must not end as `done`."""
        self.check_complete()
        return b""

    def check_complete(self) -> None:
        """Raises `UnicodeEncodeError` if the text so far ends with half of a character."""
        self._high_surrogate.encode()

    def _encode_text(self, chunk: str) -> bytes:
        """JSON from a model can split an emoji into two UTF-16 surrogates, which arrive in separate chunks."""
        text, self._high_surrogate = self._high_surrogate + chunk, ""
        if "\ud800" <= text[-1:] <= "\udbff":
            text, self._high_surrogate = text[:-1], text[-1]
        try:
            return text.encode()
        except UnicodeEncodeError:
            return text.encode("utf-16-le", "surrogatepass").decode("utf-16-le", "surrogatepass").encode()

    def _encode_event(self, chunk: Any) -> bytes:
        if hasattr(chunk, "to_dict") and hasattr(chunk, "model_dump"):  # from a model's SDK: keep what its server sent
            chunk = chunk.model_dump(mode="json", by_alias=True, exclude_unset=True)
        name = chunk.get("type") if isinstance(chunk, Mapping) else getattr(chunk, "type", None)
        line = "event: " + name + "\n" if isinstance(name, str) and re.fullmatch(r"[\w.-]+", name) else ""
        return line.encode() + b"data: " + self._json.encode(chunk) + b"\n\n"
