"""Fixtures that pytest discovers automatically once this package is installed."""

from collections.abc import Iterator, Mapping

import pytest

from ._node import start_node


@pytest.fixture
def sse_options() -> Mapping[str, object]:
    """The configuration of `sse_node`. Override or parametrize this fixture to change it."""
    return {}


@pytest.fixture
def sse_node(sse_options: Mapping[str, object], request: pytest.FixtureRequest) -> Iterator[str]:
    """The URL of a new node that stops after the test. If the test fails, its report includes the node's log."""
    with start_node(sse_options) as node:
        yield node.url
    request.node.add_report_section("teardown", "sse-cluster", node.log)
