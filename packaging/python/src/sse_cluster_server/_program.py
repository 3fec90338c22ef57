"""Where the program is."""

import os
import platform
from pathlib import Path


class NoBuild(RuntimeError):
    """The package has no program for this system. The message says what to do."""


def find_program() -> str:
    """The path of sse-cluster: what the variable SSE_BINARY names, else the one in this package."""
    if chosen := os.environ.get("SSE_BINARY"):
        return chosen
    package = Path(__file__).parent
    program = package / "program/bin/sse-cluster"
    if program.exists():
        return str(program)
    advice = (package / "no-build.txt").read_text(encoding="utf-8").rstrip()
    where = 'The wheels with "manylinux" in their names have the builds.'
    raise NoBuild(f"sse-cluster: this wheel has no build for {platform.platform()}. {where}\n{advice}")
