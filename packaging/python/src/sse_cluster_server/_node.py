"""Starts nodes for tests."""

from __future__ import annotations

import json
import os
import re
import subprocess
import tempfile
import threading
from collections.abc import Iterator, Mapping

from ._program import find_program

_DEFAULTS = {"http.port": 0, "drain.window": "0s", "node.stop_with_parent": True}
# The node inherits only these variables, because an application's LOG_LEVEL or HTTP_PORT would configure it.
_VARIABLES = ("PATH", "HOME", "TMPDIR", "SSL_CERT_FILE", "SSL_CERT_DIR")
_READY = re.compile(r"Ready\. The node is at (\S+)")
_STOP_SECONDS = 15


class StartFailed(RuntimeError):
    """The node did not become ready. The message contains its log."""


def start_node(options: Mapping[str, object] | None = None, *, timeout: float = 30) -> Node:
    """Starts `sse-cluster dev` on a free port, and waits at most `timeout` seconds until it is ready.

    `options` is the node's configuration, as `{"history": {"max_events": 2}}` or `{"history.max_events": 2}`.
    """
    node = Node({**_DEFAULTS, **dict(_dotted(options or {}))})
    try:
        if not node._settled.wait(timeout):
            raise StartFailed(f"sse-cluster was not ready after {timeout} s:\n{node.log}")
        if not node.url:
            raise StartFailed(f"sse-cluster ended with status {node._process.wait()}:\n{node.log}")
    except BaseException:
        node.stop()
        raise
    return node


class Node:
    """A node at `url`. It stops when you call `stop`, when its `with` block ends, or when this process exits."""

    def __init__(self, options: Mapping[str, object]) -> None:
        self.url = ""
        self._lines: list[str] = []
        self._settled = threading.Event()  # set when the node is ready or has exited
        with tempfile.TemporaryFile("w+") as file:
            json.dump(options, file, default=_text_of_path)
            file.seek(0)
            self._process = subprocess.Popen(
                [find_program(), "dev", "/dev/stdin"],
                env={name: os.environ[name] for name in _VARIABLES if name in os.environ},
                stdin=file,
                stdout=subprocess.PIPE,
                stderr=subprocess.STDOUT,
                encoding="utf-8",
                errors="replace",
            )
        self._reader = threading.Thread(target=self._read_output, daemon=True)
        self._reader.start()

    @property
    def log(self) -> str:
        """The node's output so far."""
        return "".join(self._lines)

    def stop(self) -> None:
        """Stops the node, which closes its streams, and waits for it to exit. You can call it repeatedly."""
        self._process.terminate()
        try:
            self._process.wait(_STOP_SECONDS)
        except subprocess.TimeoutExpired:
            self._process.kill()
            self._process.wait()
        self._reader.join()

    def __enter__(self) -> Node:
        return self

    def __exit__(self, *error: object) -> None:
        self.stop()

    def _read_output(self) -> None:
        assert self._process.stdout
        with self._process.stdout as output:
            for line in output:
                self._lines.append(line)
                if ready := _READY.match(line):
                    self.url = ready[1]
                    self._settled.set()
        self._settled.set()


def _text_of_path(value: object) -> str:
    if not isinstance(value, os.PathLike):
        raise TypeError(f'options: expected a JSON value or a path, such as "30s", got {value!r}')
    return os.fsdecode(value)


def _dotted(options: Mapping[str, object], prefix: str = "") -> Iterator[tuple[str, object]]:
    for key, value in options.items():
        if isinstance(value, Mapping):
            yield from _dotted(value, f"{prefix}{key}.")
        else:
            yield prefix + key, value
