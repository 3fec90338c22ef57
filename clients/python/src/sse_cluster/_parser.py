import json
from collections.abc import Iterator
from dataclasses import dataclass
from typing import Any

# These events are not passed to the application. A node ends a stream when its token expires, and the next request gets
# a new token anyway.
OWN_EVENTS = ("sse-cluster-position", "token-expiring")


@dataclass(frozen=True)
class Event:
    """An event of a subscription.

    Attributes:
        id: The event's ID. Pass it as `last_event_id` to resume after this event.
        event: The event's name, or `message` if it has none.
        data: The event's data as text.
        channel: The channel that the event was published to.
        ended: The outcome of a run: `done`, `lost` or `stopped`. Only the run's final event has it.
    """

    id: str
    event: str
    data: str
    channel: str | None = None
    ended: str | None = None

    def json(self) -> Any:
        """Parses `data` as JSON."""
        return json.loads(self.data)


class Parser:
    """Parses one stream of a node, whose lines end with LF. It reads the comments too, which no publisher can write."""

    def __init__(self, last_id: str, channel: str | None) -> None:
        self.last_id = last_id
        self._channel = channel
        self._rest = b""

    def feed(self, chunk: bytes) -> Iterator[Event]:
        *blocks, self._rest = (self._rest + chunk).split(b"\n\n")
        for block in blocks:
            if event := self._parse(block.decode(errors="replace")):
                yield event

    def _parse(self, block: str) -> Event | None:
        fields: dict[str, list[str]] = {}
        comments: dict[str, str] = {}
        for line in block.split("\n"):
            field, _, value = line.partition(":")
            fields.setdefault(field, []).append(value.removeprefix(" "))
        for comment in fields.get("", []):
            word, _, text = comment.partition(" ")
            comments.setdefault(word, text)
        self.last_id = fields.get("id", [self.last_id])[-1]
        name = fields.get("event", ["message"])[-1]
        if "data" not in fields or name in OWN_EVENTS:
            return None
        data = "\n".join(fields["data"])
        channel = json.loads(data)["channel"] if name == "gap" else self._channel or comments.get("channel")
        return Event(self.last_id, name, data, channel, comments.get("ended"))
