"""Transactions on the primary: statements under row locks, and the commit.

A transaction keeps its writes private until it commits. Then they go to the pages and, as one record, to the log. Its
locks are released when the commit is acknowledged (strict two-phase locking), so transactions are serializable, except
that range reads do not prevent phantoms.
"""

from collections.abc import Callable, Generator
from functools import partial
from typing import Any

from feitian_sim.kernel import Owner, Simulation, Steps
from feitian_sim.kuafu.client import CallEvent
from feitian_sim.services.rds.config import TransactionConfig
from feitian_sim.services.rds.engine.locks import Request, RowLocks
from feitian_sim.services.rds.engine.pages import Key, Row
from feitian_sim.services.rds.engine.storage import RowName, Storage
from feitian_sim.services.rds.engine.tables import Table
from feitian_sim.services.rds.errors import (
    DEADLOCK,
    DUPLICATE_KEY,
    IDLE_TIMEOUT,
    LOCK_WAIT_TIMEOUT,
    NO_SUCH_TABLE,
    UNKNOWN_COLUMN,
    RdsError,
)
from feitian_sim.services.rds.statements import Delete, Insert, Select, SelectRange, Statement, Update

#: By connection, the number of its last committed transaction. It is written with the transaction itself, so a client
#: that got no reply can query the commit status, also after a failover.
COMMITS = Table("_commits", 64)


class Transaction:
    """State of one transaction. ``id`` is its sequence number within its connection."""

    __slots__ = ("connection", "error", "id", "is_committing", "is_running", "number", "seen_ns", "writes")

    def __init__(self, number: int, connection: str, id: int, now_ns: int) -> None:
        self.number = number
        self.connection = connection
        self.id = id
        self.seen_ns = now_ns
        #: Rows that it has written; None for those that it has deleted.
        self.writes: dict[RowName, Row | None] = {}
        #: Whether a statement runs, and whether it can still be rolled back.
        self.is_running = self.is_committing = False
        #: Why the server has rolled it back.
        self.error = ""

    @property
    def weight(self) -> int:
        """The number of rows that the transaction has written."""
        return len(self.writes)


class Transactions:
    """The transactions of a primary. ``on_abort(transaction)`` is called for those that the server rolls back."""

    def __init__(
        self,
        sim: Simulation,
        owner: Owner,
        storage: Storage,
        config: TransactionConfig,
        on_abort: Callable[[Transaction], object] = lambda _: None,
    ) -> None:
        self._sim = sim
        self._owner = owner
        self._storage = storage
        self._config = config
        self._on_abort = on_abort
        self.locks = RowLocks()
        self._started = 0

    def start(self, connection: str = "", id: int = 0) -> Transaction:
        """Start a transaction."""
        self._started += 1
        return Transaction(self._started, connection, id, self._sim.now)

    def execute(self, transaction: Transaction, statement: Statement) -> Steps:
        """Execute a statement and return its result. Raises :class:`RdsError`."""
        if transaction.error:
            raise RdsError(transaction.error)
        if not self._storage.has(statement.table):
            raise RdsError(NO_SUCH_TABLE, f"there is no table {statement.table}")
        match statement:
            case Select(table, key, for_update):
                yield from self._lock(transaction, (table, key), for_update)
                return (yield from self._read_row(transaction, table, key))
            case SelectRange():
                return (yield from self._select_range(transaction, statement))
            case Insert(table, key, row):
                yield from self._lock(transaction, (table, key), True)
                if (yield from self._read_row(transaction, table, key)) is not None:
                    raise RdsError(DUPLICATE_KEY, f"Duplicate entry {key} for key {table}.PRIMARY")
                transaction.writes[table, key] = row
                return row
            case Update(table, key, columns, add):
                yield from self._lock(transaction, (table, key), True)
                old = yield from self._read_row(transaction, table, key)
                if old is None:
                    return None
                unknown = [name for name in add or () if name not in old]
                if unknown:
                    raise RdsError(UNKNOWN_COLUMN, f"Unknown column '{unknown[0]}' in 'field list'")
                new = {**old, **(columns or {}), **{name: old[name] + by for name, by in (add or {}).items()}}
                transaction.writes[table, key] = new
                return new
            case Delete(table, key):
                yield from self._lock(transaction, (table, key), True)
                old = yield from self._read_row(transaction, table, key)
                if old is not None:
                    transaction.writes[table, key] = None
                return old

    def _read_row(self, transaction: Transaction, table: str, key: Key) -> Generator[Any, Any, Row | None]:
        """A row as the transaction sees it."""
        if (table, key) in transaction.writes:
            return transaction.writes[table, key]
        return (yield from self._storage.run_fetching_pages(partial(self._storage.find, table, key)))

    def _select_range(self, transaction: Transaction, requested: SelectRange) -> Steps:
        table, low, high = requested.table, requested.low, requested.high
        # Each of the transaction's own writes may be a deletion that hides a row.
        maximum = requested.limit + len(transaction.writes)
        found = yield from self._storage.run_fetching_pages(partial(self._storage.scan, table, low, high, maximum))
        keys = [key for key, _ in found]
        own = [key for name, key in transaction.writes if name == table and key >= low and (not high or key < high)]
        if own:
            keys = sorted(dict.fromkeys([*keys, *own]))
        rows: list[tuple[Key, Row]] = []
        for key in keys:
            if len(rows) == requested.limit:
                break
            yield from self._lock(transaction, (table, key), requested.for_update)
            row = yield from self._read_row(transaction, table, key)
            if row is not None:
                rows.append((key, row))
        return tuple(rows)

    # Locks

    def _lock(self, transaction: Transaction, row: RowName, exclusive: bool) -> Steps:
        """Take a lock, or wait for it."""
        if transaction.error:
            # It was rolled back while it read a page.
            raise RdsError(transaction.error)
        locks = self.locks
        if locks.take(transaction, row, exclusive):
            return
        granted = CallEvent(self._sim)
        request = Request(transaction, row, exclusive, granted.arrived)
        locks.wait(request)
        while (victim := locks.choose_victim(transaction)) is not None:
            self.abort(victim, DEADLOCK)
        timeout = self._owner.start_timer(self._config.lock_wait, locks.give_up, transaction)
        self._owner.call_later(self._config.idle, self._check_idle, request, granted)
        since_ns = self._sim.now
        is_granted = yield granted
        self._sim.costs_ns["rds.lock_wait", ""] += self._sim.now - since_ns
        timeout.cancel()
        if not is_granted:
            raise RdsError(transaction.error or LOCK_WAIT_TIMEOUT, f"{row[0]} {row[1]}")

    def _check_idle(self, request: Request, granted: CallEvent) -> None:
        """After a long lock wait: roll back the blocking transactions whose clients are idle."""
        if granted.triggered:
            return
        for holder in list(self.locks.list_blockers(request)):
            assert isinstance(holder, Transaction)
            silent_ns = self._sim.now - holder.seen_ns
            if silent_ns >= self._config.idle and not (holder.is_running or holder.is_committing):
                self.abort(holder, IDLE_TIMEOUT)
        if not granted.triggered:
            self._owner.call_later(self._config.idle, self._check_idle, request, granted)

    # Commit and rollback

    def abort(self, transaction: Any, error: str) -> None:
        """Abort a transaction on the server's initiative."""
        transaction.error = error
        self.roll_back(transaction)
        self._on_abort(transaction)

    def roll_back(self, transaction: Transaction) -> None:
        """Discard a transaction's writes and release its locks."""
        transaction.writes.clear()
        self.locks.release(transaction)

    def write(self, transaction: Transaction, epoch: int) -> Generator[Any, Any, int]:
        """Write the transaction to the pages and the log. Return its LSN, or 0 if it wrote nothing.

        The transaction is committed once that record is durable on the primary and, if required, on the standby. The
        caller must then call :meth:`end`.
        """
        if transaction.error:
            raise RdsError(transaction.error)
        transaction.is_committing = True
        if not transaction.writes:
            return 0
        if transaction.connection:
            yield from self._lock(transaction, (COMMITS.name, (transaction.connection,)), True)
            transaction.writes[COMMITS.name, (transaction.connection,)] = {"id": transaction.id}
        record = yield from self._storage.commit(transaction.writes, epoch)
        return record.lsn

    def end(self, transaction: Transaction) -> None:
        """Release the locks once the commit is acknowledged."""
        self.locks.release(transaction)
