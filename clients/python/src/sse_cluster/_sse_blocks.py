"""Encodes SSE blocks, and splits large ones in the format of `clients/js/src/fetch/split_events.mjs`."""

import json
import re

from ._source_errors import InvalidSource

_LINE_BREAK = re.compile(r"\r\n?|\n")
_SPLIT_MESSAGE = "a large event was split; reload the page, or read the response with a newer resumableFetch"


def block_of(name: str | None, data: str) -> str:
    if name and _LINE_BREAK.search(name):
        raise InvalidSource("source: expected an event name without line breaks")
    # Unlike formatting, joining uses the value of a string enum.
    return "".join([*(["event: ", name, "\n"] if name else []), "data: ", _LINE_BREAK.sub("\ndata: ", data), "\n\n"])


def split_block(block: str, max_bytes: int) -> str:
    """Returns a header and the event's parts, as blocks of at most `max_bytes`. A block without data is unchanged."""
    name, data = _parse(block)
    if not data:
        return block
    length = max_bytes // 8  # a line break takes seven bytes in a block, which is more than any other character
    parts = [block_of(name, data[start : start + length]) for start in range(0, len(data), length)]
    header = {
        "type": "RUN_ERROR",
        "code": "sse-cluster-split",
        "parts": len(parts),
        "message": _SPLIT_MESSAGE,
        "error": {"type": "sse-cluster-split", "message": _SPLIT_MESSAGE},
    }
    return "".join([block_of("error", json.dumps(header, separators=(",", ":"))), *parts])


def _parse(block: str) -> tuple[str, str]:
    name, lines = "", []
    for line in _LINE_BREAK.split(block):
        field, _, value = line.partition(":")
        if field == "event":
            name = value.removeprefix(" ")
        elif field == "data":
            lines.append(value.removeprefix(" "))
    return name, "\n".join(lines)
