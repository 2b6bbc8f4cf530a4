"""Linearizability of the histories of Nuwa's clients."""

from collections.abc import Hashable, Mapping
from typing import Any, ClassVar

from feitian_sim.checking import protocols
from feitian_sim.checking.client_histories import Linearizable
from feitian_sim.checking.models import Deterministic, Rejection, State


class TreeNode(Deterministic):
    """Sequential model of one path in the tree. State: (value, version), or None if the node does not exist.

    A created node has version 0, even if the path existed before; each write adds exactly 1.

    Results: create(value) returns None or exists. delete(version or None) returns None, no-node or bad-version. exists
    returns a bool. get, stat, put and cas behave as for a ``VersionedRegister``, or return no-node.
    """

    reads = frozenset({"get", "stat", "exists"})

    def create_initial_state(self) -> State:
        """Return the initial state, None: the node does not exist."""
        return None

    def apply(self, state: tuple[Hashable, int] | None, op: str, argument: Any) -> tuple[object, State]:
        """Apply ``op`` to ``state``; return the result and the new state."""
        match op:
            case "create":
                return (None, (argument, 0)) if state is None else (Rejection.EXISTS, state)
            case "exists":
                return state is not None, state
            case "get" | "stat" | "put" | "cas" | "delete":
                return (Rejection.NO_NODE, None) if state is None else self._apply_to_node(state, op, argument)
        raise ValueError(f"a node has no operation {op}")

    @staticmethod
    def _apply_to_node(state: tuple[Hashable, int], op: str, argument: Any) -> tuple[object, State]:
        value, version = state
        match op:
            case "get":
                return value, state
            case "stat":
                return version, state
            case "put":
                return version + 1, (argument, version + 1)
            case "delete":
                return (None, None) if argument is None or argument == version else (Rejection.BAD_VERSION, state)
        new, expected = argument
        return (version + 1, (new, version + 1)) if expected == version else (Rejection.BAD_VERSION, state)


class LinearizableNodes(Linearizable):
    """NW6: linearizability of Nuwa."""

    id = "NW6"
    name = "nuwa.linearizable"
    needs = ("nuwa-history",)
    claim = "writes and fresh reads of Nuwa's files are linearizable"
    service = "nuwa"
    model = TreeNode
    operations: ClassVar[Mapping[str, str]] = {
        "linearizable_read": "get",
        **{op: op for op in ("put", "cas", "create", "delete", "stat")},
    }

    def parse_request(self, fact: protocols.Invoked, op: str) -> tuple[str, Any]:
        """Return the key that the operation targets, and its parsed argument."""
        return f"{fact.load}/{fact.key}", _parse_argument(op, fact.argument)

    def parse_result(self, op: str, text: str) -> Any:
        """Parse the operation's result from ``text``."""
        return _parse_result(op, text)


def _parse_argument(op: str, text: str) -> Any:
    if op == "cas":
        version, _, value = text.partition(":")
        return value, int(version)
    if op == "delete":
        return None
    return text


def _parse_result(op: str, text: str) -> Any:
    if text.startswith("!"):
        return Rejection(text[1:])
    match op:
        case "put" | "cas" | "stat":
            return int(text)
        case "get":
            return text
    return None
