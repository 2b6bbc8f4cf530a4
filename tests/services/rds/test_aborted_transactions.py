"""A transaction that the server has rolled back is never reported as committed."""

from contextlib import suppress

from feitian_sim.kernel import SECOND, Steps
from feitian_sim.services.rds.client import OpenTransaction
from feitian_sim.services.rds.errors import DUPLICATE_KEY, RdsError
from feitian_sim.services.rds.messages import Execute, Rejected, RollBack
from feitian_sim.services.rds.statements import Select
from tests.support.services.rds_harness import RdsHarness


def _list_keys(harness: RdsHarness) -> list[int]:
    (rows,) = harness.do(harness.client().transaction(lambda t: t.select_range("t")), within_s=10)
    return [key for (key,), _ in rows]


def test_a_duplicate_key_does_not_hide_the_rollback_of_a_switchover() -> None:
    """The switchover rolls back the holder of a lock, which wakes the waiter, and then rolls back the waiter."""
    harness = RdsHarness()
    harness.do(harness.client().transaction(lambda t: t.insert("t", (1,), {"v": 1})))
    codes = []

    def hold(transaction: OpenTransaction) -> Steps:
        yield from transaction.select("t", (1,), for_update=True)
        yield harness.sim.timeout(100 * SECOND)

    def insert(transaction: OpenTransaction) -> Steps:
        yield from transaction.insert("t", (2,), {"v": 2})
        try:
            yield from transaction.insert("t", (1,), {"v": 2})
        except RdsError as error:
            codes.append(error.code)
            if error.code != DUPLICATE_KEY:
                raise

    for steps in (hold, insert):
        harness.sim.process(harness.client().transaction(steps))
        harness.run(0.05)
    harness.member("db-1").pause(lambda: None)
    harness.run(5)
    assert harness.primary == "db-2"
    assert codes[-1] == DUPLICATE_KEY
    assert _list_keys(harness) == [1, 2]


def test_a_deadlock_victim_that_ignores_the_error_is_retried() -> None:
    harness = RdsHarness()

    def insert(transaction: OpenTransaction, own_key: int, other_key: int) -> Steps:
        yield from transaction.insert("t", (own_key,), {"v": 0})
        yield harness.sim.timeout(SECOND // 10)
        with suppress(RdsError):
            yield from transaction.select("t", (other_key,))

    harness.do(
        harness.client().transaction(lambda t: insert(t, 1, 2)), harness.client().transaction(lambda t: insert(t, 2, 1))
    )
    assert harness.facts("rds.deadlock")
    assert _list_keys(harness) == [1, 2]


def test_statements_that_arrive_after_their_rollback_start_no_transaction() -> None:
    """Its client would never end it, and it would hold its locks."""
    harness = RdsHarness()
    client = harness.client()
    harness.do(client.transaction(lambda t: t.insert("t", (1,), {"v": 1})))
    harness.do(client.query(RollBack("db", "given-up", 1)))
    (reply,) = harness.do(client.query(Execute("db", "given-up", 1, (Select("t", (1,), True),), is_first=True)))
    assert isinstance(reply, Rejected)
