"""Reads of a restored database are checked against its origin, whenever and whether a load runs there."""

from contextlib import nullcontext

import pytest

from feitian_sim.checking.invariant import InvariantViolated
from feitian_sim.kernel import SECOND
from feitian_sim.services.rds.facts import Restored
from feitian_sim.services.rds.invariants import SerializableBank, SerializableRows
from feitian_sim.workloads.facts import Invoked, Returned

#: The time in seconds, the operation, its argument and its result.
Step = tuple[int, str, str, str]
_BANK = [(3, "open", "5 5", ""), (5, "transfer", "0>1:2", "")]
_ROWS = [(5, "items", '[["insert", 1, "x"]]', '["x"]')]


def _record(invariant: SerializableBank, database: str, step: Step) -> None:
    time_s, op, argument, result = step
    invariant._on_invoked(time_s * SECOND, Invoked(invariant._service, "load", "client", time_s, database, op, argument))
    invariant._on_returned(time_s * SECOND, Returned("load", "client", time_s, "ok", result))


@pytest.mark.parametrize("database", ["copy", "copy-of-copy"])
@pytest.mark.parametrize("restore_s", [2, 6])
@pytest.mark.parametrize(
    ("oracle", "history", "read", "state_s"),
    [
        (SerializableBank, _BANK, (9, "read", "", "0:5 1:5"), 2),
        (SerializableBank, _BANK, (9, "read", "", "0:3 1:7"), 6),
        (SerializableRows, _ROWS, (9, "items", '[["select", 1, null]]', "[null]"), 2),
        (SerializableRows, _ROWS, (9, "items", '[["select", 1, null]]', '["x"]'), 6),
    ],
)
def test_only_the_state_at_the_restore_point_is_accepted(
    oracle: type[SerializableBank], history: list[Step], read: Step, state_s: int, restore_s: int, database: str
):
    invariant = oracle()
    for step in history:
        _record(invariant, "origin", step)
    invariant._on_restored(7 * SECOND, Restored("copy", "origin", restore_s * SECOND, 0, 0))
    invariant._on_restored(8 * SECOND, Restored("copy-of-copy", "copy", 8 * SECOND, 0, 0))
    _record(invariant, database, read)
    with nullcontext() if state_s == restore_s else pytest.raises(InvariantViolated):
        invariant.at_end(10 * SECOND)
