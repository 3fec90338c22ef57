"""Locates the sse-cluster executable."""

import os
import platform
from pathlib import Path


class NoBuild(RuntimeError):
    """The package has no executable for this system. The message lists the alternatives."""


def find_program() -> str:
    """Returns the environment variable `SSE_BINARY` if it is set, or else the path of this package's executable."""
    if chosen := os.environ.get("SSE_BINARY"):
        return chosen
    package = Path(__file__).parent
    program = package / "program/bin/sse-cluster"
    if program.exists():
        return str(program)
    advice = (package / "no-build.txt").read_text(encoding="utf-8").rstrip()
    where = 'Only the wheels with "manylinux" in their names contain one.'
    raise NoBuild(f"sse-cluster: this wheel has no build for {platform.platform()}. {where}\n{advice}")
