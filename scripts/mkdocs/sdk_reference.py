"""An MkDocs hook that completes the pages docs/api-*.md with a reference generated from the SDKs' source.

Each of those pages has an introduction, and then a line `<!-- reference: MODULE... -->`. On the site, the reference of
those modules replaces the rest of the page, which is meant for readers on GitHub.
"""

import json
import re
import subprocess
from collections import Counter
from collections.abc import Iterable, Iterator
from pathlib import Path

import python_api
from api_entries import Entry, Field
from http_reference import table
from mkdocs.config.defaults import MkDocsConfig
from mkdocs.exceptions import PluginError
from mkdocs.structure.files import Files

FOLDER = Path(__file__).resolve().parent
MARKER = re.compile(r"^<!-- reference: (.+) -->$", re.M)
TYPE_LINK = re.compile(r"\{@link (\S+) (\w+)\}")
START = '<div class="sdk-reference"></div>'  # docs/site.css styles the tables after this element
GROUPS = {"function": "Functions", "error": "Errors", "type": "Types"}

Heading = tuple[int, str, str, Entry | None]  # level, title, module, entry


def on_files(files: Files, config: MkDocsConfig) -> Files:
    modules = read_modules()
    pages = [(file, found) for file in files.documentation_pages() if (found := MARKER.search(file.content_string))]
    outlines = {file.src_uri: list(outline(modules, found[1].split())) for file, found in pages}
    if missing := set(modules) - {name for _, found in pages for name in found[1].split()}:
        raise PluginError(f"no page in docs/ has a line <!-- reference: {missing.pop()} -->")
    links = {key: link for uri, headings in outlines.items() for key, link in links_of(uri, headings)}
    for file, found in pages:
        blocks = [block for heading in outlines[file.src_uri] for block in section(heading) if block]
        text = TYPE_LINK.sub(lambda link: f"[{link[2]}]({links[link[1], link[2]]})", "\n\n".join(blocks))
        file.content_string = f"{file.content_string[: found.start()]}{START}\n\n{text}\n"
    return files


def read_modules() -> dict[str, list[Entry]]:
    output = subprocess.run(["node", FOLDER / "javascript_api.mjs"], check=True, stdout=subprocess.PIPE).stdout
    return {**json.loads(output), **python_api.read(FOLDER.parents[1] / "clients/python/src")}


def outline(modules: dict[str, list[Entry]], names: list[str]) -> Iterator[Heading]:
    """Yields the headings of a page: each class with its methods, then the functions, errors and types."""
    exports = [(module, entry) for module in names for entry in modules[module]]
    # A base class precedes its subclasses, and `Client` precedes `AsyncClient`.
    exports.sort(key=lambda export: export[1]["name"] not in ("Client", "ClusterError"))
    for module, entry in exports:
        if entry["kind"] == "class":
            yield from headings_of(2, module, entry)
    for kind, title in GROUPS.items():
        members = [(module, entry) for module, entry in exports if entry["kind"] == kind]
        if members:
            yield 2, title, "", None
        for module, entry in members:
            yield from headings_of(3, module, entry)


def headings_of(level: int, module: str, entry: Entry) -> Iterator[Heading]:
    yield level, entry["name"], module, entry
    for method in entry.get("methods", []):
        yield level + 1, method["name"], f"{module}.{entry['name']}", method


def links_of(uri: str, headings: Iterable[Heading]) -> Iterator[tuple[tuple[str, str], str]]:
    """Yields the link to each heading. Python-Markdown numbers repeated anchors: `values`, `values_1`."""
    seen: Counter[str] = Counter()
    for _, title, module, _ in headings:
        anchor = title.lower()
        yield (module, title), f"{uri}#{anchor}_{seen[anchor]}" if seen[anchor] else f"{uri}#{anchor}"
        seen[anchor] += 1


def section(heading: Heading) -> Iterator[str]:
    level, title, module, entry = heading
    yield f"{'#' * level} {title}"
    if not entry:
        return
    language = "python" if module.startswith(python_api.PACKAGE) else "ts"
    if signature := entry.get("signature"):
        yield f"```{language}\n{signature}\n```"
    yield entry["description"].strip()
    if base := entry.get("base"):
        yield f"Extends {type_text(base)}."
    if definition := entry.get("definition"):
        yield f"**Type:** {type_text(definition)}"
    yield table(["Parameter", "Type", "Default", "Description"], map(parameter_row, entry.get("parameters", [])))
    yield table(["Property", "Type", "Description"], map(property_row, entry.get("properties", [])))
    if result := entry.get("returns"):
        yield f"**Returns** {type_text(result['type'])}. {one_line(result['description'])}"
    if errors := entry.get("errors"):
        yield "**Raises**" if language == "python" else "**Throws**"
        yield "\n".join(f"- {one_line(error)}" for error in errors)
    if example := entry.get("example"):
        yield "**Example**"
        yield example


def parameter_row(field: Field) -> list[str]:
    default = one_line(field["default"]) or "required"
    return [f"`{field['name']}`", type_text(field["type"]), default, one_line(field["description"])]


def property_row(field: Field) -> list[str]:
    name, default = field["name"], field["default"]
    note = "" if default in ("", "none") else f" Default: {one_line(default)}."
    return [f"`{name}?`" if default else f"`{name}`", type_text(field["type"]), one_line(field["description"]) + note]


def type_text(text: str) -> str:
    """Returns a type as HTML, because Markdown's code spans cannot contain links."""
    escaped = re.sub(r"[][<>&|*]", lambda found: f"&#{ord(found[0])};", text)
    return f"<code>{escaped}</code>"


def one_line(text: str) -> str:
    return " ".join(text.split())
