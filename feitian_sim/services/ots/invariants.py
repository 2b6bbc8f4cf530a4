"""Invariants of OTS: rows are linearizable, and are served again after faults."""

from collections.abc import Mapping
from typing import Any, ClassVar

from feitian_sim.checking import protocols
from feitian_sim.checking.client_histories import Linearizable
from feitian_sim.checking.context import InvariantContext
from feitian_sim.checking.invariant import Invariant
from feitian_sim.checking.liveness import AnsweredAgain
from feitian_sim.checking.models import Deterministic, Rejection, State


class RowGroup(Deterministic):
    """Sequential model of a group of rows that are always in one partition, for linearizability checks.

    The state is a sorted tuple of (row, value). The operations and their results are:

    - get(row): the value or None.
    - put((row, value)) and delete(row): None.
    - insert((row, value)): None or exists.
    - swap((row, old, new)): None or bad-version.
    - remove((row, old)): None or bad-version.
    - touch(row), which leaves the value as it is: None or no-node.
    - pair((row, other row, value)): None.
    - scan: the whole state.
    """

    reads = frozenset({"get", "scan", "touch"})

    def create_initial_state(self) -> State:
        """Return the initial state, which has no rows."""
        return ()

    def apply(self, state: tuple[tuple[str, str], ...], op: str, argument: Any) -> tuple[object, State]:
        """Apply an operation and return (result, new state). The class docstring lists the operations."""
        if op == "scan":
            return state, state
        rows = dict(state)
        match op:
            case "get":
                return rows.get(argument), state
            case "put":
                row, rows[row] = argument
            case "insert":
                row, value = argument
                if row in rows:
                    return Rejection.EXISTS, state
                rows[row] = value
            case "swap":
                row, old, new = argument
                if rows.get(row) != old:
                    return Rejection.BAD_VERSION, state
                rows[row] = new
            case "delete":
                rows.pop(argument, None)
            case "remove":
                row, old = argument
                if rows.pop(row, None) != old:
                    return Rejection.BAD_VERSION, state
            case "touch":
                return None if argument in rows else Rejection.NO_NODE, state
            case "pair":
                row, other, value = argument
                rows[row] = rows[other] = value
            case _:
                raise ValueError(f"a group of rows has no operation {op}")
        return None, tuple(sorted(rows.items()))


class LinearizableRows(Linearizable):
    """OT1: linearizability of OTS's rows, and of scans of a partition."""

    id = "OT1"
    name = "ots.linearizable"
    needs = ("table-history",)
    claim = "the operations of clients on the rows of a partition are linearizable, scans and writes together included"
    service = "ots.rows"
    model = RowGroup
    operations: ClassVar[Mapping[str, str]] = {
        "update": "put",
        **{op: op for op in ("get", "put", "insert", "swap", "delete", "remove", "touch", "pair", "scan")},
        "batch": "put",
        "duplicate_write": "put",
    }
    listings = ("fetch", "sweep")

    def locate(self, load: str, name: str) -> tuple[str, Any]:
        """Return a row's history key and its name in the model. Rows that are scanned together share one key."""
        group, _, row = name.partition("/")
        return f"{load}/{group}", row

    def parse_request(self, fact: protocols.Invoked, op: str) -> tuple[str, Any]:
        """Return an operation's history key and argument."""
        key, row = self.locate(fact.load, fact.key)
        match op:
            case "scan":
                argument: Any = None
            case "get" | "delete" | "touch":
                argument = row
            case _:
                argument = (row, *fact.argument.split(">"))
        return key, argument

    def parse_result(self, op: str, text: str) -> Any:
        """Parse an operation's recorded result text into the value that the model returns."""
        if text.startswith("!"):
            return Rejection(text[1:])
        if op == "scan":
            return tuple(tuple(row.split("=")) for row in text.split())
        return text or None


class RowsAreServedAgain(AnsweredAgain):
    """OT2: while the checked machines are healthy, every row operation ends with a known outcome (cf. NW15)."""

    id = "OT2"
    name = "ots.available"
    needs = ("table-history",)
    claim = "with a healthy core, every partition is served: each operation on rows ends, and its effect is known"
    service = "ots.rows"
    section = "ots"


def create_invariants(context: InvariantContext) -> list[Invariant]:
    """The invariants of OTS."""
    safety: list[Invariant] = [LinearizableRows()]
    if context.core is None:
        return safety
    return [*safety, RowsAreServedAgain(context.config, context.recoverable)]
