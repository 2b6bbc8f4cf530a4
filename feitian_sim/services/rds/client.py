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

from collections.abc import Callable, Generator, Mapping
from contextlib import suppress
from functools import partial
from typing import Any

from feitian_sim.kernel import SECOND, Simulation, Steps
from feitian_sim.kuafu import CallError, Endpoint
from feitian_sim.kuafu.client import CallEvent
from feitian_sim.kuafu.client_policy import FAIL_FAST_NS, NO_DEADLINE
from feitian_sim.runtime.leader_finder import LeaderFinder
from feitian_sim.services.rds import messages as m
from feitian_sim.services.rds.config import RdsClientConfig
from feitian_sim.services.rds.engine.pages import Key, Row
from feitian_sim.services.rds.errors import (
    ACCESS_DENIED,
    READ_ONLY,
    RETRIABLE,
    SERVER_LOST,
    TOO_MANY_CONNECTIONS,
    UNKNOWN_OUTCOME,
    RdsError,
)
from feitian_sim.services.rds.facts import REPLICA_READ, TransactionEnded, TryFailed
from feitian_sim.services.rds.statements import Delete, Insert, Select, SelectRange, Statement, Update

#: The errors that count against a circuit breaker. The others are answers of a healthy server.
_FAILURES = (READ_ONLY, SERVER_LOST, TOO_MANY_CONNECTIONS)
#: Queries of a commit's status wait for a failover, so they back off as after this many attempts: by ``backoff_max``.
_MANY = 64


class OpenTransaction:
    """A transaction that has not ended. Its statements raise :class:`RdsError`."""

    def __init__(self, client: DatabaseClient, connection: str, number: int, until_ns: int | None = None) -> None:
        self._client = client
        self.until_ns = until_ns
        self.connection = connection
        self.number = number
        self._is_first = True
        #: Whether the server has rolled it back, or it has ended.
        self.is_over = False
        #: The error with which the server has ended it.
        self.abort_error: RdsError | None = None
        #: Whether its commit was sent, and whether it was acknowledged without replication to a standby.
        self.is_committing = self.is_unreplicated = False

    def do(self, *statements: Statement) -> Generator[Any, Any, tuple[Any, ...]]:
        """Execute statements, which are sent together; returns their results."""
        executed = yield from self._execute(statements, commit=False)
        return executed.results

    def _execute(self, statements: tuple[Statement, ...], *, commit: bool) -> Generator[Any, Any, m.Executed]:
        database, sizes = self._client.database, self._client.row_bytes
        rows_bytes = sum(sizes.get(statement.table, 0) for statement in statements if isinstance(statement, Insert))
        message = m.Execute(database, self.connection, self.number, statements, self._is_first, commit, rows_bytes)
        self._is_first = False
        reply = yield from self._client.query(message, self.until_ns)
        if isinstance(reply, m.Rejected):
            error = RdsError(reply.code, reply.text)
            self.is_over = not reply.is_open
            if self.is_over:
                self.abort_error = error
            raise error
        assert isinstance(reply, m.Executed)
        return reply

    def commit(self) -> Steps:
        """Commit. :meth:`DatabaseClient.transaction` does this at the end."""
        if self._is_first:
            self.is_over = True
            return
        # A commit that is not sent because the deadline has passed has a known outcome.
        self.is_committing = self.until_ns is None or self._client.sim.now < self.until_ns
        executed = yield from self._execute((), commit=True)
        self.is_unreplicated = executed.is_unreplicated
        self.is_over = True

    def roll_back(self) -> Steps:
        """Roll the transaction back. It is not retried."""
        if not self.is_over and not self._is_first:
            self.is_over = True
            yield from self._client.query(m.RollBack(self._client.database, self.connection, self.number), self.until_ns)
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

    ``replicas()`` gives the addresses of the read replicas. ``row_bytes``: the size of a row, by table.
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
        row_bytes: Mapping[str, int],
        name: str,
        load: str = "",
    ) -> None:
        self.sim = sim
        self._endpoint = endpoint
        self._finder = finder
        self._replicas = replicas
        self.database = database
        self.row_bytes = row_bytes
        self.name = name
        self.load = load
        self._policy = config.build(sim.stream("rds.client", name, "backoff"))
        self._counters = endpoint.get_counters("rds")
        # Idle connections, each with the number of its last transaction.
        self._free: list[tuple[str, int]] = []
        self._connections = 0
        self._reads = 0

    def query(self, message: object, until_ns: int | None = None) -> Generator[Any, Any, Any]:
        """Send a request to the primary and return its reply. Raises :class:`RdsError` if there is none in time."""
        now_ns, until_ns = self.sim.now, until_ns or NO_DEADLINE
        if now_ns >= until_ns:
            raise RdsError(SERVER_LOST, "the deadline has passed")
        ended = CallEvent(self.sim)
        self._finder.call(message, self._policy.timeout_ns(now_ns, until_ns), ended.arrived, ended.arrived)
        reply = yield ended
        if isinstance(reply, CallError):
            raise _translate_call_error(reply)
        return reply

    # Transactions

    def transaction(self, steps: Callable[[OpenTransaction], Steps], op: str = "", until_ns: int | None = None) -> Steps:
        """Run ``steps`` as a transaction, with retries, and return its result. ``op`` labels the emitted facts.

        ``until_ns``: the time at which the caller gives up, if that is before the client's own deadline.
        """
        start_ns, unfinished, tries = self.sim.now, self.sim.unfinished, 0
        connection, number = self._take_connection()
        transaction: OpenTransaction | None = None

        def attempt(attempts: int, until_ns: int) -> Steps:
            nonlocal transaction, tries
            tries = attempts
            transaction = OpenTransaction(self, connection, number + tries, until_ns)
            return self._try(transaction, steps, until_ns)

        unfinished_number = unfinished.start(start_ns, TransactionEnded.kind, op, self.load or self.name)
        try:
            result = yield from self._run_with_retries(attempt, until_ns, op)
        except RdsError as error:
            self._emit(op, start_ns, tries, error.code, False)
            raise
        finally:
            # Also when the client's process dies.
            unfinished.end(unfinished_number)
            self._free.append((connection, number + tries))
        self._emit(op, start_ns, tries, "", transaction is not None and transaction.is_unreplicated)
        return result

    def _run_with_retries(self, attempt: Callable[[int, int], Steps], until_ns: int | None, op: str) -> Steps:
        """Run ``attempt(number, until_ns)`` under the client policy. ``op`` labels the emitted facts."""
        sim, policy, attempts, pause_ns = self.sim, self._policy, 0, 0
        until_ns = policy.start(sim.now, until_ns)
        self._counters.operations += 1
        while not self._finder.is_resolved and sim.now < until_ns:
            # The first lookup of the primary is no attempt.
            yield from self._pause(min(policy.backoff_ns(1), until_ns - sim.now), READ_ONLY)
        while policy.allows(sim.now):
            if attempts:
                self._counters.count_retry(sim, is_of_workload=bool(self.load))
            attempts += 1
            try:
                result = yield from attempt(attempts, until_ns)
            except RdsError as error:
                (policy.failed if error.code in (*_FAILURES, UNKNOWN_OUTCOME) else policy.succeeded)(sim.now)
                next_ns = policy.pause_ns(sim.now, until_ns, attempts, pause_ns) if error.code in RETRIABLE else None
                if next_ns is None:
                    if error.code == SERVER_LOST:
                        policy.config.report_timeout(sim, "rds", until_ns)
                    raise
                sim.trace(TryFailed, self.database, op, error.code)
                yield from self._pause(pause_ns := next_ns, error.code)
            else:
                policy.succeeded(sim.now)
                return result
        yield sim.timeout(max(0, min(FAIL_FAST_NS, until_ns - sim.now)))
        raise RdsError(TOO_MANY_CONNECTIONS, "the circuit breaker is open")

    def _take_connection(self) -> tuple[str, int]:
        if self._free:
            return self._free.pop()
        self._connections += 1
        return f"{self._endpoint.identity}.{self._connections}", 0

    def _emit(self, op: str, start_ns: int, tries: int, error: str, is_unreplicated: bool) -> None:
        self.sim.trace(TransactionEnded, self.database, self.load, op, start_ns, tries, error, is_unreplicated)

    def _try(self, transaction: OpenTransaction, steps: Callable[[OpenTransaction], Steps], until_ns: int) -> Steps:
        result = None
        try:
            result = yield from steps(transaction)
            if transaction.abort_error is not None:
                # The steps have caught it, but nothing is left to commit.
                raise transaction.abort_error
            if not transaction.is_over:
                yield from transaction.commit()
        except RdsError as error:
            if transaction.is_committing and error.code == SERVER_LOST:
                if (yield from self._has_committed(transaction, until_ns)):
                    return result
                raise
            if error.code == SERVER_LOST:
                # As a closed connection would: an abandoned attempt must not hold locks while its client backs off.
                self._finder.call(m.RollBack(self.database, transaction.connection, transaction.number), SECOND)
            elif not transaction.is_over:
                # If this fails, the server rolls back by itself when another transaction needs the locks.
                with suppress(RdsError):
                    yield from transaction.roll_back()
            raise
        return result

    def _has_committed(self, transaction: OpenTransaction, until_ns: int) -> Generator[Any, Any, bool]:
        """Query the commit status of a transaction whose reply was lost. If it has not committed, it never will."""
        message = m.GetCommitStatus(self.database, transaction.connection, transaction.number)
        while True:
            try:
                reply = yield from self.query(message, until_ns)
            except RdsError as error:
                if error.code not in RETRIABLE:
                    raise RdsError(UNKNOWN_OUTCOME, f"the commit status cannot be queried: {error}") from error
            else:
                if isinstance(reply, m.CommitStatus):
                    return reply.has_committed
            # This repeats no work, so neither attempts nor the retry budget limit it.
            pause_ns = self._policy.backoff_ns(_MANY)
            if self.sim.now + pause_ns >= until_ns:
                self._policy.config.report_timeout(self.sim, "rds", until_ns)
                raise RdsError(UNKNOWN_OUTCOME, "the commit status of the transaction is unknown")
            yield from self._pause(pause_ns, SERVER_LOST)

    def _pause(self, pause_ns: int, code: str) -> Steps:
        """Back off before a retry. If the primary was lost, stop waiting as soon as a new primary is found."""
        pause = self.sim.timeout(pause_ns)
        if code in (SERVER_LOST, READ_ONLY):
            moved = CallEvent(self.sim)
            self._finder.notify_on_leader_change(partial(moved.arrived, None))
            yield pause | moved
        else:
            yield pause

    # Replicas

    def read(self, *statements: Select | SelectRange, until_ns: int | None = None) -> Generator[Any, Any, m.RowsRead]:
        """Read a consistent snapshot from one of the replicas; returns the results and their maximum staleness.

        The first attempt goes to a replica in the client's zone, if there is one. The read is recorded as a transaction.
        """
        message = m.ReadRows(self.database, statements)
        start_ns = self.sim.now
        tries = 0

        def attempt(attempts: int, until_ns: int) -> Steps:
            nonlocal tries
            tries = attempts
            return self._read(message, attempts, until_ns)

        unfinished_number = self.sim.unfinished.start(
            start_ns, TransactionEnded.kind, REPLICA_READ, self.load or self.name
        )
        try:
            found: m.RowsRead = yield from self._run_with_retries(attempt, until_ns, REPLICA_READ)
        except RdsError as error:
            self._emit(REPLICA_READ, start_ns, tries, error.code, False)
            raise
        finally:
            self.sim.unfinished.end(unfinished_number)
        self._emit(REPLICA_READ, start_ns, tries, "", False)
        return found

    def _read(self, message: m.ReadRows, attempt: int, until_ns: int) -> Generator[Any, Any, m.RowsRead]:
        addresses = self._endpoint.select_in_own_zone(self._replicas()) if attempt == 1 else self._replicas()
        if not addresses:
            raise RdsError(SERVER_LOST, f"no replica of {self.database} is known")
        self._reads += 1
        ended, timeout_ns = CallEvent(self.sim), self._policy.timeout_ns(self.sim.now, until_ns)
        self._endpoint.call(addresses[self._reads % len(addresses)], message, timeout_ns, ended.arrived, ended.arrived)
        reply = yield ended
        if isinstance(reply, CallError):
            raise _translate_call_error(reply)
        if isinstance(reply, m.Rejected):
            raise RdsError(reply.code, reply.text)
        assert isinstance(reply, m.RowsRead)
        return reply


def _translate_call_error(error: CallError) -> RdsError:
    if error.kind == "denied":
        return RdsError(ACCESS_DENIED, error.text)
    # Where no primary was reached, nothing was done.
    return RdsError(READ_ONLY if error.kind == "refused" else SERVER_LOST, str(error))
