"""What the SDK reference shows about an export, in a form that is the same for Python and JavaScript.

Descriptions are Markdown. In a type, `{@link MODULE NAME}` refers to another export.
"""

from typing import Literal, NotRequired, TypedDict


class Field(TypedDict):
    """A parameter or a property."""

    name: str
    type: str
    default: str  # Markdown; empty if the field is required
    description: str


class Result(TypedDict):
    type: str
    description: str


class Entry(TypedDict):
    """An export, or a method of one. The signature and parameters of a class are those of its constructor."""

    name: str
    kind: Literal["function", "class", "error", "type"]
    description: str
    signature: NotRequired[str]
    base: NotRequired[str]
    definition: NotRequired[str]  # only for a type alias
    parameters: NotRequired[list[Field]]
    properties: NotRequired[list[Field]]
    returns: NotRequired[Result | None]
    errors: NotRequired[list[str]]
    example: NotRequired[str]
    methods: NotRequired[list["Entry"]]
