"""The program sse-cluster, and a node for tests."""

from ._node import Node, StartFailed, start_node
from ._program import NoBuild, find_program

__all__ = ["NoBuild", "Node", "StartFailed", "find_program", "start_node"]
