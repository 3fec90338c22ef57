"""Fixtures for pytest, which finds them once this package is installed."""

from collections.abc import Iterator, Mapping

import pytest

from ._node import start_node


@pytest.fixture
def sse_options() -> Mapping[str, object]:
    """The options of `sse_node`, as in a configuration file. Override or parametrize it."""
    return {}


@pytest.fixture
def sse_node(sse_options: Mapping[str, object], request: pytest.FixtureRequest) -> Iterator[str]:
    """The URL of a new node, which ends with the test. The report of a failed test has its log."""
    with start_node(sse_options) as node:
        yield node.url
    request.node.add_report_section("teardown", "sse-cluster", node.log)
