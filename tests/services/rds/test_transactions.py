"""Transactions on one server: isolation by row locks, deadlocks, time limits, and group commit beside published
numbers."""

from typing import Any

import pytest

from feitian_sim.kernel import MICROSECOND, SECOND, Simulation
from feitian_sim.services.rds import errors
from feitian_sim.services.rds.config import StorageConfig, TransactionConfig
from feitian_sim.services.rds.engine.disk import Disk
from feitian_sim.services.rds.engine.storage import Storage
from feitian_sim.services.rds.engine.tables import Table
from feitian_sim.services.rds.engine.transactions import COMMITS, Transactions
from feitian_sim.services.rds.errors import RdsError
from feitian_sim.services.rds.statements import Delete, Insert, Select, SelectRange, Update
from tests.support.fake_disk import FakeBlockFile


class TransactionHarness:
    """Transactions on a table ``t``, each run as a process."""

    def __init__(self, storage: dict[str, Any] | None = None, **config: Any) -> None:
        self.sim = Simulation(seed=1)
        self.file = FakeBlockFile(self.sim, write_ns=0)
        owner, disk = self.sim.owner("server"), Disk(self.sim, self.file)  # type: ignore[arg-type]
        self.storage = Storage(
            self.sim,
            owner,
            disk,
            disk,
            (Table("t", 200), COMMITS),
            StorageConfig.model_validate(storage or {}),
            owner.process,
        )
        self.transactions = Transactions(self.sim, owner, self.storage, TransactionConfig.model_validate(config))
        self.run(self.storage.open())

    def run(self, *steps: Any) -> list[Any]:
        """Run generators side by side; their results, or the errors of the database."""
        processes = [self.sim.process(_outcome(step)) for step in steps]
        self.sim.run(until=self.sim.all_of(processes))
        return [process.value for process in processes]

    def do(self, *statements: Any, pause_ns: int = 0, commit: bool = True) -> Any:
        """A transaction with a pause after each statement; the results."""
        transaction, results = self.transactions.start(), []
        try:
            for statement in statements:
                results.append((yield from self.transactions.execute(transaction, statement)))
                yield self.sim.timeout(pause_ns)
        except RdsError:
            self.transactions.roll_back(transaction)
            raise
        if commit:
            lsn = yield from self.transactions.write(transaction, 1)
            yield from self.storage.log.await_durable(lsn)
            self.transactions.end(transaction)
        else:
            self.transactions.roll_back(transaction)
        return results


def _outcome(steps: Any) -> Any:
    try:
        return (yield from steps)
    except RdsError as error:
        return error.code


def test_statements_see_what_their_transaction_has_written_and_others_do_not():
    harness = TransactionHarness()
    harness.run(harness.do(Insert("t", (1,), {"v": 1}), Insert("t", (2,), {"v": 2})))
    (results,) = harness.run(
        harness.do(
            Update("t", (1,), add={"v": 10}),
            Delete("t", (2,)),
            Insert("t", (3,), {"v": 3}),
            SelectRange("t"),
            Update("t", (9,), {"v": 0}),
            commit=False,
        )
    )
    assert results[0] == {"v": 11}
    assert results[3] == (((1,), {"v": 11}), ((3,), {"v": 3}))
    assert results[4] is None
    assert harness.run(harness.do(SelectRange("t"))) == [[(((1,), {"v": 1}), ((2,), {"v": 2}))]]


def test_wrong_statements_get_the_errors_that_users_of_mysql_know():
    harness = TransactionHarness()
    harness.run(harness.do(Insert("t", (1,), {})))
    wrong = (Insert("t", (1,), {}), Select("no", (1,)), Update("t", (1,), add={"v": 1}))
    assert harness.run(*(harness.do(statement) for statement in wrong)) == [
        errors.DUPLICATE_KEY,
        errors.NO_SUCH_TABLE,
        errors.UNKNOWN_COLUMN,
    ]


def test_a_writer_waits_for_readers_and_readers_for_a_writer():
    harness = TransactionHarness()
    harness.run(harness.do(Insert("t", (1,), {"v": 0})))
    ends: dict[str, int] = {}

    def timed(name: str, steps: Any, after_ns: int) -> Any:
        yield harness.sim.timeout(after_ns)
        result = yield from steps
        ends[name] = harness.sim.now
        return result

    started_ns, pause_ns = harness.sim.now, SECOND
    read, write = Select("t", (1,)), Update("t", (1,), add={"v": 1})
    results = harness.run(
        timed("one", harness.do(read, pause_ns=pause_ns), 0),
        timed("two", harness.do(read, pause_ns=pause_ns), 1),
        timed("writer", harness.do(write, pause_ns=pause_ns), 2),
        # It would fit beside the first two, but must not starve the writer.
        timed("late", harness.do(read, pause_ns=pause_ns), 3),
    )
    seconds = {name: round((end_ns - started_ns) / SECOND) for name, end_ns in ends.items()}
    assert seconds == {"one": 1, "two": 1, "writer": 2, "late": 3}
    assert [result[0]["v"] for result in results] == [0, 0, 1, 1]


def test_a_deadlock_ends_at_once_and_the_one_that_has_written_least_is_rolled_back():
    harness = TransactionHarness()
    harness.run(harness.do(*(Insert("t", (key,), {"v": 0}) for key in range(4))))
    add = {"v": 1}
    results = harness.run(
        harness.do(Update("t", (3,), add=add), Update("t", (1,), add=add), Update("t", (2,), add=add), pause_ns=1000),
        harness.do(Update("t", (2,), add=add), Select("t", (0,)), Update("t", (1,), add=add), pause_ns=1000),
    )
    assert results[1] == errors.DEADLOCK
    assert results[0][-1] == {"v": 1}
    assert harness.sim.now < SECOND


def test_two_readers_that_both_want_to_write_are_a_deadlock():
    harness = TransactionHarness()
    harness.run(harness.do(Insert("t", (1,), {"v": 0})))
    steps = [harness.do(Select("t", (1,)), Update("t", (1,), add={"v": 1}), pause_ns=1000) for _ in range(2)]
    results = harness.run(*steps)
    assert sorted(map(str, results))[0] == errors.DEADLOCK
    assert harness.run(harness.do(Select("t", (1,)))) == [[{"v": 1}]]


def test_a_lock_is_waited_for_no_longer_than_the_limit():
    harness = TransactionHarness(lock_wait="2s", idle="1h")
    harness.run(harness.do(Insert("t", (1,), {"v": 0})))
    started_ns = harness.sim.now
    slow = harness.sim.process(harness.do(Select("t", (1,), True), pause_ns=10 * SECOND))
    assert harness.run(harness.do(Update("t", (1,), {"v": 1}))) == [errors.LOCK_WAIT_TIMEOUT]
    assert harness.sim.now - started_ns == 2 * SECOND
    harness.sim.run(until=slow)


def test_a_transaction_whose_client_is_gone_does_not_block_others():
    harness = TransactionHarness(idle="3s")
    harness.run(harness.do(Insert("t", (1,), {"v": 0})))
    gone = harness.transactions.start()
    harness.run(harness.transactions.execute(gone, Update("t", (1,), {"v": 7})))
    started_ns = harness.sim.now
    assert harness.run(harness.do(Update("t", (1,), add={"v": 1}))) == [[{"v": 1}]]
    assert 3 * SECOND <= harness.sim.now - started_ns < 7 * SECOND
    assert gone.error == errors.IDLE_TIMEOUT


# Published: mysqlperformanceblog.com, 2006/05/19, sysbench update_key: transactions per second by threads.
GROUPED = {1: 1218.68, 4: 2686.36, 16: 3993.59, 64: 3630.55}
ONE_BY_ONE = {1: 1010.44, 4: 1162.60, 16: 1161.56, 64: 1151.36}


def committed_per_s(threads: int, *, groups: bool) -> float:
    """Commits per second of clients that update one row each, with a flush that gives the published number for one."""
    harness = TransactionHarness({"group_commit": groups, "checkpoint_every": "1h"})
    harness.file.flush_ns = int(SECOND / GROUPED[1])
    harness.run(*(harness.do(Insert("t", (key,), {"v": 0})) for key in range(threads)))
    done, end_ns = 0, harness.sim.now + 2 * SECOND

    def client(number: int) -> Any:
        nonlocal done
        while harness.sim.now < end_ns:
            yield from harness.do(Update("t", (number,), add={"v": 1}))
            done += 1

    harness.run(*(client(thread) for thread in range(threads)))
    return done / 2


@pytest.mark.slow
@pytest.mark.parametrize("threads", [1, 4, 16])
def test_group_commit_gives_the_published_gain(threads):
    """A commit waits for one to two flushes: 4 threads give 2 to 4 times the commits of one; published: 2.2."""
    found, one = committed_per_s(threads, groups=True), GROUPED[1]
    if threads == 1:
        assert found == pytest.approx(one, rel=0.02)
    else:
        assert one * threads / 2 * 0.98 < found < one * threads
    if threads == 4:
        assert found == pytest.approx(GROUPED[4], rel=0.15)


@pytest.mark.slow
@pytest.mark.parametrize("threads", [1, 4, 16])
def test_without_group_commit_threads_gain_nothing(threads):
    """One flush for each commit: flat in the threads. Fitted on one thread with group commit alone."""
    assert committed_per_s(threads, groups=False) == pytest.approx(
        ONE_BY_ONE[threads], rel=0.21 if threads == 1 else 0.08
    )


def test_a_commit_takes_microseconds_of_cpu_beside_its_flush():
    harness = TransactionHarness()
    started_ns = harness.sim.now
    harness.run(harness.do(Insert("t", (1,), {"v": 0})))
    assert harness.sim.now - started_ns < 2 * harness.file.flush_ns + 200 * MICROSECOND
