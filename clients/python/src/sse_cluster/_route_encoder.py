import codecs
import re
import sys
import warnings

from ._encoding import ChunkEncoder, JsonEncoder
from ._frameworks import encode_event_object
from ._source_errors import InvalidSource
from ._sse_blocks import block_of, split_block

# Half of the default `grow.max_bytes`, so that a run with such an event can still be read from its beginning.
MAX_JOINED_BYTES = 32 << 20
MIN_EVENT_BYTES = 4096

_FIELDS = {"event", "data", "id", "retry", "comment"}
_BLOCK_END = re.compile(r"\n\n|[\r\n]\r\n?")
_DATA_LINE = re.compile(r"(^|[\r\n])data([:\r\n]|$)")
_FIELD_OR_BLANK = re.compile(r"\s*($|(data|event|id|retry)?:)")

_TOO_LARGE = f"source: expected events of at most {MAX_JOINED_BYTES >> 20} MiB; send a URL instead of the content"
_EMPTY = (
    "the source has ended without an event; if it stops when its request disconnects, as with is_disconnected(), "
    "remove that check, because the request ends as soon as respond returns; otherwise, the route or its framework "
    "may have caught an error"
)
_DICT_AS_DATA = (
    'respond: a dict with "data" but no "event" is sent whole as JSON, unlike in sse-starlette; '
    "pass sse-starlette's EventSourceResponse instead of its generator"
)
_NOT_AN_EVENT = (
    'source: expected Server-Sent Events such as "data: Hello\\n\\n", got other text; '
    "yield ServerSentEvent objects, or pass sse-starlette's EventSourceResponse instead of its generator"
)


class RouteEncoder(ChunkEncoder):
    """Encodes the source of one `respond` call, and buffers at most one unfinished SSE block.

    It splits large events, and raises `InvalidSource` for a stream that would otherwise end as `done` without its
    content. Invalid UTF-8 becomes U+FFFD, as it would in the client.
    """

    def __init__(self, json_encoder: JsonEncoder, max_event_bytes: int) -> None:
        if not isinstance(max_event_bytes, int) or max_event_bytes < MIN_EVENT_BYTES:
            raise ValueError(f"max_event_bytes: expected at least {MIN_EVENT_BYTES}, got {max_event_bytes!r}")
        super().__init__("events", json_encoder)
        self._max_event_bytes = max_event_bytes
        self._decoder = codecs.getincrementaldecoder("utf-8-sig")("replace")
        self._pending: list[str] = []  # none of them is empty
        self._pending_length = 0
        self._has_event = False
        self._has_event_object = False
        self._has_warned = False
        self._stray_text = ""  # the beginning of the first block that is not SSE

    def encode(self, chunk: object) -> bytes:
        last = self._pending[-1][-1] if self._pending else ""
        text = last + self._decoder.decode(super().encode(self._convert(chunk)))
        start, blocks = len(last), []
        for match in _BLOCK_END.finditer(text):
            blocks.append(self._encode_block("".join([*self._pending, text[start : match.end()]])))
            start, self._pending, self._pending_length = match.end(), [], 0
        if rest := text[start:]:
            self._pending.append(rest)
            self._pending_length += len(rest)
        if self._pending_length > MAX_JOINED_BYTES:
            raise InvalidSource(_TOO_LARGE)
        return b"".join(blocks)

    def finish(self) -> bytes:
        """Returns a final block without its blank line. The node decides whether that was truncated."""
        self.check_complete()
        rest = "".join(self._pending) + self._decoder.decode(b"", final=True)
        has_event = self._has_event or _DATA_LINE.search(rest)
        stray_text = self._stray_text if _FIELD_OR_BLANK.match(rest) else rest
        if stray_text and (not has_event or self._has_event_object):
            raise InvalidSource(_NOT_AN_EVENT) from ValueError(repr(stray_text[:300]))
        if not has_event:
            raise InvalidSource(_EMPTY)
        if len(data := rest.encode()) > self._max_event_bytes:
            raise InvalidSource("the source has ended in the middle of an event")
        return data

    def _convert(self, chunk: object) -> object:
        """Encodes an object that describes an event instead of being its data. Other chunks are unchanged."""
        block = encode_event_object(chunk)
        if isinstance(chunk, dict) and {"data"} <= chunk.keys() <= _FIELDS:
            name, data = chunk.get("event"), chunk["data"]
            if isinstance(name, str):
                block = block_of(name, data if isinstance(data, str) else self._json.encode(data).decode())
            elif name is None and "sse_starlette" in sys.modules and not self._has_warned:
                self._has_warned = True
                warnings.warn(_DICT_AS_DATA, stacklevel=1)  # the application's line is not on this task's stack
        if block is None:
            return chunk
        if text := "".join(self._pending).strip():
            raise InvalidSource(_NOT_AN_EVENT) from ValueError(repr(text[:300]))
        self._has_event_object = True
        return block

    def _encode_block(self, block: str) -> bytes:
        if _DATA_LINE.search(block):
            self._has_event = True
        elif not self._stray_text and not _FIELD_OR_BLANK.match(block):
            self._stray_text = block[:300]
        if len(data := block.encode()) <= self._max_event_bytes:
            return data
        if len(data) > MAX_JOINED_BYTES:
            raise InvalidSource(_TOO_LARGE)
        return split_block(block, self._max_event_bytes).encode()
