"""The sse-cluster executable, and helpers that start a node in tests."""

from ._node import Node, StartFailed, start_node
from ._program import NoBuild, find_program

__all__ = ["NoBuild", "Node", "StartFailed", "find_program", "start_node"]
