"""Histories written as rows, one for each operation, and the checker's verdict on them."""

from feitian_sim.checking.history import History
from feitian_sim.checking.linearizability import Verdict, check
from feitian_sim.checking.models import Deterministic
from tests.tools.histories.agreement import replays

#: Client, operation, argument, result, called, returned; without a return the outcome is unknown.
Row = tuple[str, str, object, object, int, int | None]


def seen(*rows: Row, key: str = "k") -> History:
    """A history of these operations, in order of call."""
    history = History()
    for client, op, argument, result, called, returned in sorted(rows, key=lambda row: row[4]):
        operation = history.invoke(client, key, op, argument, called)
        if returned is not None:
            history.record_ok(operation, result, returned)
    return history


def evaluated(model: Deterministic, *rows: Row) -> Verdict:
    """The verdict; a legal order is replayed, to see that it is one."""
    history = seen(*rows)
    verdict = check(history.operations, model)
    assert replays(verdict, model)
    return verdict
