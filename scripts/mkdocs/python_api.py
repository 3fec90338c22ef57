"""Reads the Python SDK's exports and Google-style docstrings with Griffe, without importing the package."""

import re
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import griffe
from api_entries import Entry, Field

PACKAGE = "sse_cluster"
MAX_SIGNATURE_WIDTH = 90
GENERATOR_METHODS = {"send", "throw", "asend", "athrow"}  # only the iterator protocol calls them


def read(folder: Path) -> dict[str, list[Entry]]:
    """Returns the exports of each public module of the package in `folder`."""
    package: Any = griffe.load(PACKAGE, search_paths=[folder], docstring_parser="google", allow_inspection=False)
    modules = [package, *(module for name, module in package.modules.items() if not name.startswith("_"))]
    return {module.path: [entry_of(module[name]) for name in exports_of(module)] for module in modules}


def exports_of(module: griffe.Module) -> list[str]:
    return [str(name) for name in module.exports or []]


def entry_of(item: Any) -> Entry:
    item = item.final_target if item.is_alias else item
    if item.is_function:
        return call_of(item, item.name)
    sections = sections_of(item)
    constructor = item.all_members.get("__init__")
    is_client = bool(constructor and constructor.docstring)  # applications create no other objects themselves
    is_error = any(str(base) == "Exception" for each in [item, *item.mro()] for base in each.bases)
    entry = call_of(constructor, item.name) if is_client else Entry(name=item.name, kind="type", description="")
    entry["kind"] = "error" if is_error else "class" if is_client else "type"
    entry["description"] = f"{sections.get('text', '')}\n\n{entry['description']}"
    entry["base"] = linked(str(item.bases[0]), item) if is_error else ""
    entry["properties"] = [attribute_of(item, each.name, each.description) for each in sections.get("attributes", [])]
    members = {**item.inherited_members, **item.members}
    public = (each for name, each in members.items() if not name.startswith("_") and name not in GENERATOR_METHODS)
    entry["methods"] = [call_of(each, each.name) for each in public if each.is_function]
    return entry


def attribute_of(item: griffe.Class, name: str, description: str) -> Field:
    """An attribute without an annotation has the type of the constructor's parameter."""
    annotation = item[name].annotation or item.parameters[name].annotation
    return Field(name=name, type=linked(expand(annotation), item), default="", description=description)


def call_of(function: Any, name: str) -> Entry:
    sections = sections_of(function)
    described = {each.name.lstrip("*"): each.description for each in sections.get("parameters", [])}
    parameters = [each for each in function.parameters if each.name != "self"]
    has_result = str(function.returns) != "None"
    result = " ".join(each.description for each in sections.get("returns", []))
    return Entry(
        name=name,
        kind="function",
        description=sections.get("text", ""),
        signature=signature_of(function, name, parameters),
        parameters=[field_of(each, described.get(each.name, ""), function) for each in parameters],
        returns={"type": linked(expand(function.returns), function), "description": result} if has_result else None,
        errors=[f"`{each.annotation}`: {each.description}" for each in sections.get("raises", [])],
        example="\n\n".join(text for _, text in sections.get("examples", [])),
    )


def sections_of(item: Any) -> dict[str, Any]:
    if not item.docstring:
        return {}
    sections = item.docstring.parse("google", returns_multiple_items=False, returns_named_value=False)
    return {section.kind.value: section.value for section in sections}


def field_of(parameter: griffe.Parameter, description: str, function: Any) -> Field:
    is_variadic = parameter.kind is griffe.ParameterKind.var_keyword
    return Field(
        name=f"**{parameter.name}" if is_variadic else parameter.name,
        type=linked(expand(parameter.annotation), function),
        default="none" if is_variadic else f"`{expand(parameter.default)}`" if parameter.default else "",
        description=description,
    )


def signature_of(function: Any, name: str, parameters: list[griffe.Parameter]) -> str:
    start = f"async {name}(" if "async" in function.labels else f"{name}("
    end = ")" if function.name == "__init__" else f") -> {expand(function.returns)}"
    parts = list(parameter_texts(parameters))
    line = start + ", ".join(parts) + end
    return line if len(line) <= MAX_SIGNATURE_WIDTH else "\n".join([start, *(f"    {part}," for part in parts), end])


def parameter_texts(parameters: list[griffe.Parameter]) -> Iterator[str]:
    first_keyword = next((each for each in parameters if each.kind is griffe.ParameterKind.keyword_only), None)
    for parameter in parameters:
        if parameter is first_keyword:
            yield "*"
        text = f"{parameter.name}: {expand(parameter.annotation)}"
        if parameter.kind is griffe.ParameterKind.var_keyword:
            yield f"**{text}"
        else:
            yield f"{text} = {expand(parameter.default)}" if parameter.default else text


def expand(expression: Any) -> str:
    """Replaces the package's private type aliases and constants, which readers cannot look up, with their values."""
    if isinstance(expression, str):
        return expression
    return "".join(part if isinstance(part, str) else expand_name(part) for part in expression.iterate(flat=True))


def expand_name(name: Any) -> str:
    if name.canonical_path.startswith(f"{PACKAGE}."):
        target = name.parent.modules_collection[name.canonical_path]
        if target.is_attribute:
            return expand(target.value)
    return str(name)


def linked(text: str, item: Any) -> str:
    exports = exports_of(item.package)
    return re.sub(r"\w+", lambda word: f"{{@link {PACKAGE} {word[0]}}}" if word[0] in exports else word[0], text)
