"""An attempt of a write can reach its partition at any time after its client has given up."""

import pytest

from feitian_sim.kernel import MINUTE, SECOND
from feitian_sim.services.ots.errors import TOO_OLD
from feitian_sim.services.ots.messages import CONDITION_FAILED, FENCED, Condition, Write, WriteRows
from tests.support.services.table_harness import ServedPartition, TableHarness

PUT = Write("put", b"a", (("n", 1),))
DELETE = Write("delete", b"a")


def send(served: ServedPartition, request: WriteRows, *, is_retry: bool = False) -> str:
    (code,) = served.answer(request, write=True, is_retry=is_retry).errors
    return code


def wait(served: ServedPartition, seconds: int) -> None:
    sim = served.context.sim
    sim.run_until(sim.now + seconds * SECOND)


def roll_log(served: ServedPartition) -> None:
    """Fill the memtable with other rows."""
    served.write(Write("put", b"other", (("pad", "x" * 10_000),)))
    served.settle()


def outlast_window(served: ServedPartition) -> None:
    roll_log(served)
    wait(served, 4)
    roll_log(served)


def load_successor(served: ServedPartition, successor: str) -> ServedPartition:
    if successor == "none":
        return served
    served.context.owner.kill()
    parents = (served.context.folder,) if successor == "child" else ()
    return served.harness.load(2 if parents else 1, parents=parents)


@pytest.mark.parametrize("successor", ["none", "owner", "child"])
@pytest.mark.parametrize(("client_ahead_ns", "worker_ahead_ns"), [(0, 0), (MINUTE, 0), (0, MINUTE), (0, -MINUTE)])
def test_a_write_is_not_repeated_after_the_window_whatever_the_clocks_show(successor, client_ahead_ns, worker_ahead_ns):
    harness = TableHarness(dedup_window="3s")
    served = harness.load()
    served.context.machine.clock.step_wall(worker_ahead_ns)
    request = WriteRows("late", (PUT,), final=True, date_ns=harness.cell.sim.now + client_ahead_ns)
    assert send(served, request) == ""
    wait(served, 1)
    assert served.write(DELETE) == ("",)
    outlast_window(served)
    served = load_successor(served, successor)
    # The outcome is kept until the worker's clock shows its date plus the window.
    is_remembered = client_ahead_ns > worker_ahead_ns
    assert send(served, request) == ("" if is_remembered else TOO_OLD)
    assert served.read(b"a") == (None,)
    assert served.write(PUT) == ("",)


@pytest.mark.parametrize("successor", ["none", "owner"])
def test_a_write_is_not_applied_after_its_retry_has_failed_its_condition(successor):
    served = TableHarness().load()
    insert = Write("put", b"a", (("n", 2),), condition=Condition(exists=False))
    served.write(PUT)
    request = WriteRows("shared", (insert,), operation="first")
    assert send(served, request, is_retry=True) == CONDITION_FAILED
    served.write(DELETE)
    served = load_successor(served, successor)
    assert send(served, request) == CONDITION_FAILED
    assert served.read(b"a") == (None,)
    assert send(served, WriteRows("shared", (insert,), operation="second")) == ""


def test_a_fence_stops_only_the_writes_that_name_it():
    served = TableHarness().load()
    never = Write("update", b"a", condition=Condition(exists=True))
    assert send(served, WriteRows("file-1", (never,), final=True)) == CONDITION_FAILED
    assert send(served, WriteRows("put", (PUT,), fences=("file-1",))) == FENCED
    assert served.read(b"a") == (None,)
    assert send(served, WriteRows("put", (PUT,), fences=("file-2",))) == ""


def test_a_stalled_write_is_shed_when_it_has_waited_for_its_timeout():
    harness = TableHarness()
    served = harness.load()
    served.write(Write("put", b"other", (("pad", "x" * 100_000),)))
    brief = served.query(WriteRows("brief", (PUT,)), write=True, within_ns=1000)
    patient = served.query(WriteRows("patient", (Write("put", b"b", (("n", 1),)),)), write=True, within_ns=SECOND)
    harness.run_until(lambda: brief and patient)
    assert served.read(b"a", b"b") == (None, {"n": 1})
