"""Client of a database: transactions, and reads from replicas.

A transaction is a generator function that takes the open transaction::

    def transfer(t):
        yield from t.update("accounts", (1,), add={"balance": -5})
        yield from t.update("accounts", (2,), add={"balance": 5})

    yield from client.transaction(transfer)

It is executed on the primary, which is found in Nuwa, and retried after a deadlock, a timeout or a failover. So the
function must have no other side effects. Its changes are made exactly once: if the reply to a commit is lost, the client
queries the commit status before it retries.
"""

from __future__ import annotations

from collections.abc import Callable, Generator, Mapping
from contextlib import suppress
from functools import partial
from typing import Any

from feitian_sim.kernel import SECOND, Simulation, Steps
from feitian_sim.kuafu import CallError, Endpoint
from feitian_sim.kuafu.client import CallEvent
from feitian_sim.runtime.leader_finder import LeaderFinder
from feitian_sim.services.rds import messages as m
from feitian_sim.services.rds.config import RdsClientConfig
from feitian_sim.services.rds.engine.pages import Key, Row
from feitian_sim.services.rds.errors import ACCESS_DENIED, READ_ONLY, RETRIABLE, SERVER_LOST, UNKNOWN_OUTCOME, RdsError
from feitian_sim.services.rds.facts import TransactionEnded, TryFailed
from feitian_sim.services.rds.statements import Delete, Insert, Select, SelectRange, Statement, Update

_LONGEST_PAUSE_NS = SECOND


class OpenTransaction:
    """A transaction that has not ended. Its statements raise :class:`RdsError`."""

    def __init__(self, client: DatabaseClient, connection: str, number: int) -> None:
        self._client = client
        self.connection = connection
        self.number = number
        self._is_first = True
        #: Whether the server has rolled it back, or it has ended.
        self.is_over = False
        #: Whether its commit was sent, and whether it was acknowledged without replication to a standby.
        self.is_committing = self.is_alone = False

    def do(self, *statements: Statement) -> Generator[Any, Any, tuple[Any, ...]]:
        """Execute statements, which are sent together; returns their results."""
        executed = yield from self._execute(statements, commit=False)
        return executed.results

    def _execute(self, statements: tuple[Statement, ...], *, commit: bool) -> Generator[Any, Any, m.Executed]:
        message = m.Execute(self._client.database, self.connection, self.number, statements, self._is_first, commit)
        self._is_first = False
        reply = yield from self._client.query(message)
        if isinstance(reply, m.Refused):
            self.is_over = not reply.is_open
            raise RdsError(reply.code, reply.text)
        assert isinstance(reply, m.Executed)
        return reply

    def commit(self) -> Steps:
        """Commit. :meth:`DatabaseClient.transaction` does this at the end."""
        if self._is_first:
            self.is_over = True
            return
        self.is_committing = True
        executed = yield from self._execute((), commit=True)
        self.is_alone = executed.is_alone
        self.is_over = True

    def roll_back(self) -> Steps:
        """Roll the transaction back. It is not retried."""
        if not self.is_over and not self._is_first:
            self.is_over = True
            yield from self._client.query(m.RollBack(self._client.database, self.connection, self.number))
        self.is_over = True

    # Single statements: see :mod:`.statements`

    def select(self, table: str, key: Key, *, for_update: bool = False) -> Generator[Any, Any, Row | None]:
        """Read a row; None if it is not there."""
        (row,) = yield from self.do(Select(table, key, for_update))
        found: Row | None = row
        return found

    def select_range(
        self, table: str, low: Key = (), high: Key = (), limit: int = 1000
    ) -> Generator[Any, Any, tuple[tuple[Key, Row], ...]]:
        """Read rows in the order of their keys, from ``low`` up to ``high``."""
        (rows,) = yield from self.do(SelectRange(table, low, high, limit))
        found: tuple[tuple[Key, Row], ...] = rows
        return found

    def insert(self, table: str, key: Key, row: Row) -> Steps:
        """Insert a row."""
        yield from self.do(Insert(table, key, row))

    def update(
        self, table: str, key: Key, set: Row | None = None, add: Mapping[str, int | float] | None = None
    ) -> Generator[Any, Any, Row | None]:
        """Set columns or add to their values. Return the updated row, or None if the row does not exist."""
        (row,) = yield from self.do(Update(table, key, set, add))
        found: Row | None = row
        return found

    def delete(self, table: str, key: Key) -> Generator[Any, Any, Row | None]:
        """Delete a row; returns the deleted row."""
        (row,) = yield from self.do(Delete(table, key))
        found: Row | None = row
        return found


class DatabaseClient:
    """A client process of one database. Several transactions may run at once, each on a connection of its own.

    ``replicas()`` gives the addresses of the read replicas.
    """

    def __init__(
        self,
        sim: Simulation,
        endpoint: Endpoint,
        finder: LeaderFinder,
        replicas: Callable[[], tuple[str, ...]],
        database: str,
        config: RdsClientConfig,
        *,
        name: str,
        load: str = "",
    ) -> None:
        self._sim = sim
        self._endpoint = endpoint
        self._finder = finder
        self._replicas = replicas
        self.database = database
        self._config = config
        self.name = name
        self.load = load
        self._jitter = sim.stream("rds.client", name, "backoff")
        # Idle connections, each with the number of its last transaction.
        self._free: list[tuple[str, int]] = []
        self._connections = 0
        self._reads = 0

    def query(self, message: object) -> Generator[Any, Any, Any]:
        """Send a request to the primary and return its reply. Raises :class:`RdsError` if there is none."""
        ended = CallEvent(self._sim)
        self._finder.call(message, self._config.call, ended.arrived, ended.arrived)
        reply = yield ended
        if isinstance(reply, CallError):
            raise _error(reply)
        return reply

    # Transactions

    def transaction(self, steps: Callable[[OpenTransaction], Steps], op: str = "") -> Steps:
        """Run ``steps`` as a transaction, with retries, and return its result. ``op`` labels the emitted facts."""
        start_ns, unfinished = self._sim.now, self._sim.unfinished
        until_ns, pause_ns, tries = start_ns + self._config.deadline, self._config.backoff, 0
        connection, number = self._connection()
        unfinished_number = unfinished.start(start_ns, TransactionEnded.kind, op, self.load or self.name)
        try:
            while True:
                tries, number = tries + 1, number + 1
                transaction = OpenTransaction(self, connection, number)
                try:
                    result = yield from self._try(transaction, steps, until_ns)
                except RdsError as error:
                    if error.code not in RETRIABLE or self._sim.now + 2 * pause_ns > until_ns:
                        self._emit(op, start_ns, tries, error.code, False)
                        raise
                    self._sim.trace(TryFailed, self.database, op, error.code)
                    yield from self._pause(pause_ns, error.code)
                    pause_ns = min(2 * pause_ns, _LONGEST_PAUSE_NS)
                else:
                    self._emit(op, start_ns, tries, "", transaction.is_alone)
                    return result
        finally:
            # Also when the client's process dies.
            unfinished.end(unfinished_number)
            self._free.append((connection, number))

    def _connection(self) -> tuple[str, int]:
        if self._free:
            return self._free.pop()
        self._connections += 1
        return f"{self._endpoint.identity}.{self._connections}", 0

    def _emit(self, op: str, start_ns: int, tries: int, error: str, is_alone: bool) -> None:
        self._sim.trace(TransactionEnded, self.database, self.load, op, start_ns, tries, error, is_alone)

    def _try(self, transaction: OpenTransaction, steps: Callable[[OpenTransaction], Steps], until_ns: int) -> Steps:
        result = None
        try:
            result = yield from steps(transaction)
            if not transaction.is_over:
                yield from transaction.commit()
        except RdsError as error:
            if transaction.is_committing and error.code == SERVER_LOST:
                if (yield from self._has_committed(transaction, until_ns)):
                    return result
                raise
            if not transaction.is_over and error.code != SERVER_LOST:
                # If this fails, the server rolls back by itself when another transaction needs the locks.
                with suppress(RdsError):
                    yield from transaction.roll_back()
            raise
        return result

    def _has_committed(self, transaction: OpenTransaction, until_ns: int) -> Generator[Any, Any, bool]:
        """Query the commit status of a transaction whose reply was lost. If it has not committed, it never will."""
        message = m.AskFate(self.database, transaction.connection, transaction.number)
        while True:
            try:
                reply = yield from self.query(message)
            except RdsError as error:
                if error.code not in RETRIABLE:
                    raise
            else:
                if isinstance(reply, m.Fate):
                    return reply.has_committed
            if self._sim.now + _LONGEST_PAUSE_NS > until_ns:
                raise RdsError(UNKNOWN_OUTCOME, "the commit status of the transaction is unknown")
            yield from self._pause(_LONGEST_PAUSE_NS, SERVER_LOST)

    def _pause(self, pause_ns: int, code: str) -> Steps:
        """Back off before a retry. If the primary was lost, stop waiting as soon as a new primary is found."""
        pause = self._sim.timeout(int(pause_ns * (0.5 + self._jitter.uniform())))
        if code in (SERVER_LOST, READ_ONLY):
            moved = CallEvent(self._sim)
            self._finder.at_next_move(partial(moved.arrived, None))
            yield pause | moved
        else:
            yield pause

    # Replicas

    def read(self, *statements: Select | SelectRange) -> Generator[Any, Any, m.RowsRead]:
        """Read a consistent snapshot from one of the replicas; returns the results and their maximum staleness.

        The first attempt goes to a replica in the client's zone, if there is one.
        """
        until_ns, is_first = self._sim.now + self._config.call, True
        while True:
            try:
                return (yield from self._read(m.ReadRows(self.database, statements), until_ns - self._sim.now, is_first))
            except RdsError as error:
                if error.code not in RETRIABLE or self._sim.now + _LONGEST_PAUSE_NS >= until_ns:
                    raise
            is_first = False
            yield self._sim.timeout(int(_LONGEST_PAUSE_NS * (0.5 + self._jitter.uniform())))

    def _read(self, message: m.ReadRows, deadline_ns: int, is_local: bool) -> Generator[Any, Any, m.RowsRead]:
        addresses = self._endpoint.in_own_zone(self._replicas()) if is_local else self._replicas()
        if not addresses:
            raise RdsError(SERVER_LOST, f"no replica of {self.database} is known")
        self._reads += 1
        ended = CallEvent(self._sim)
        self._endpoint.call(addresses[self._reads % len(addresses)], message, deadline_ns, ended.arrived, ended.arrived)
        reply = yield ended
        if isinstance(reply, CallError):
            raise _error(reply)
        if isinstance(reply, m.Refused):
            raise RdsError(reply.code, reply.text)
        assert isinstance(reply, m.RowsRead)
        return reply


def _error(error: CallError) -> RdsError:
    if error.kind == "denied":
        return RdsError(ACCESS_DENIED, error.text)
    # Where no primary was reached, nothing was done.
    return RdsError(READ_ONLY if error.kind == "refused" else SERVER_LOST, str(error))
