"""Invalid requests to RDS. The fixture is one row of a table that the scenario declares and no other load uses.

Each invalid statement follows a valid one in its transaction, which must be rolled back with it.
"""

from collections.abc import Callable, Generator, Iterator
from functools import partial
from typing import Any

from feitian_sim.kernel import ScenarioError, Steps
from feitian_sim.services.rds import errors
from feitian_sim.services.rds import messages as m
from feitian_sim.services.rds.client import OpenTransaction
from feitian_sim.services.rds.errors import RdsError
from feitian_sim.services.rds.statements import Delete, Insert, Select, SelectRange, Statement, Update
from feitian_sim.services.rds.wiring import RdsCell
from feitian_sim.workloads.context import LoadContext
from feitian_sim.workloads.invalid_requests.tenant import InvalidRequest, Tenant, build_invalid_request, catch_error

_KEY, _ROW = (0,), {"value": 0}
#: A transaction that is too large for the redo log is tested only if it needs at most this many rows.
_MAX_ROWS = 1000


class RdsTenant(Tenant):
    """Test tenant that sends invalid requests to RDS."""

    undecided = (*errors.RETRIABLE, errors.ACCESS_DENIED, errors.UNKNOWN_OUTCOME)

    def __init__(self, context: LoadContext, name: str) -> None:
        super().__init__(context, name)
        self._cell = cell = context.cell(RdsCell)
        database = next((candidate for candidate in cell.config.databases if candidate.tables), None)
        if database is None:
            raise ScenarioError(f"load {name}: a database of rds needs a table for it: add tables: [{{name: notes}}]")
        self._database, self._table = database, database.tables[0].name
        self.database_name = database.name
        self._change = Update(self._table, _KEY, add={"value": 1})
        # The attempt timeout must exceed the lock wait timeout.
        policy = cell.config.client
        timeout_ns = policy.attempt_timeout and policy.attempt_timeout + database.transactions.lock_wait
        patient = policy.model_copy(update={"attempt_timeout": timeout_ns})
        self._client = cell.create_client_for(self.create_endpoint(name), database.name, name, name, patient)
        self._operator = cell.create_client_for(self.create_operator_endpoint(), database.name, f"{name}-operator", name)

    def call_when_ready(self, then: Callable[[], object]) -> None:
        """See :class:`Tenant`."""
        self._cell.call_when_ready(self._database.name, then)

    def _commit(self, *statements: Statement) -> Steps:
        return self._client.transaction(lambda transaction: transaction.do(*statements), self.name)

    def make(self) -> Generator[Any, Any, str]:
        """See :class:`Tenant`."""
        yield from self._commit(Delete(self._table, _KEY), Insert(self._table, _KEY, _ROW))
        return str(((_KEY, _ROW),))

    def read(self) -> Generator[Any, Any, str]:
        """Read the table with locks, which blocks if a lock was leaked. See :class:`Tenant`."""
        (rows,) = yield from self._commit(SelectRange(self._table, for_update=True))
        return str(rows)

    def list_requests(self) -> Iterator[InvalidRequest]:
        """See :class:`Tenant`."""
        database, table, change, commit = self._database, self._table, self._change, self._commit
        yield from (
            build_invalid_request(
                "insert a row that exists", errors.DUPLICATE_KEY, commit, change, Insert(table, _KEY, {"value": 1})
            ),
            build_invalid_request(
                "add to a missing column", errors.UNKNOWN_COLUMN, commit, change, Update(table, _KEY, add={"no": 1})
            ),
            build_invalid_request("read a missing table", errors.NO_SUCH_TABLE, commit, change, Select("missing", _KEY)),
            build_invalid_request(
                "write without the right", errors.ACCESS_DENIED, self._operator.transaction, lambda t: t.do(change)
            ),
            build_invalid_request(
                "write with the right to another database", errors.ACCESS_DENIED, self._write_as, "another"
            ),
            build_invalid_request("write a row that is locked", errors.LOCK_WAIT_TIMEOUT, self._write_what_is_locked),
        )
        if database.replicas:
            read = partial(self._client.read, Select("no", _KEY))
            yield InvalidRequest("read a missing table of a replica", errors.NO_SUCH_TABLE, read, reads_replica=True)
        if database.transactions.idle < database.transactions.lock_wait:
            yield build_invalid_request(
                "commit after the locks were taken away", errors.IDLE_TIMEOUT, self._commit_too_late
            )
        rows = database.storage.log // database.tables[0].row
        if rows <= _MAX_ROWS:
            inserts = [Insert(table, (number + 1,), _ROW) for number in range(rows)]
            yield build_invalid_request(
                "write more than the redo log holds", errors.TRANSACTION_TOO_LARGE, commit, change, *inserts
            )

    def _start(self) -> OpenTransaction:
        """A transaction on a new connection, without retries."""
        return OpenTransaction(self._client, self.allocate_name(), 1)

    def _write_as(self, database: str) -> Steps:
        """Send a write that names ``database``, so that the permission check uses that name."""
        reply = yield from self._client.query(m.Execute(database, self.allocate_name(), 1, (self._change,), True, True))
        if isinstance(reply, m.Rejected):
            raise RdsError(reply.code, reply.text)

    def _write_what_is_locked(self) -> Steps:
        """Provoke a lock wait timeout. The lock holder keeps sending statements to avoid an idle rollback."""
        holder, waiter = self._start(), self._start()
        yield from holder.do(self._change)
        waiting = self.sim.process(catch_error(waiter.do(self._change)))
        is_over = False
        while not is_over:
            yield self.sim.timeout(self._database.transactions.idle // 4)
            is_over = waiting.triggered
            yield from holder.select(self._table, _KEY)
        for transaction in (holder, waiter):
            yield from catch_error(transaction.roll_back())
        if waiting.value is not None:
            raise waiting.value

    def _commit_too_late(self) -> Steps:
        """Provoke an idle timeout: the lock holder commits only after another transaction has taken its lock."""
        holder, waiter = self._start(), self._start()
        yield from holder.do(self._change)
        yield from waiter.do(self._change)
        yield from waiter.roll_back()
        yield from holder.commit()
