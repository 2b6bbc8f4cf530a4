"""Executes page steps inside one application VM, using its OTS, OSS and RDS clients."""

from typing import Protocol

from feitian_sim.kernel import Steps
from feitian_sim.kernel.components import Component
from feitian_sim.kuafu import Endpoint
from feitian_sim.kuafu.client import CallEvent
from feitian_sim.services.ace.messages import Visit
from feitian_sim.services.ace.pages import (
    ComputeStep,
    GetObjectStep,
    PageConfig,
    ReadRowStep,
    SleepStep,
    Statement,
    Subject,
    TransactionStep,
    WriteRowStep,
)
from feitian_sim.services.ecs.program import RunningInstance
from feitian_sim.services.oss.client import ObjectClient
from feitian_sim.services.ots.client import TableClient
from feitian_sim.services.ots.records import record_name
from feitian_sim.services.ots.rows import Blob
from feitian_sim.services.rds.client import DatabaseClient, OpenTransaction
from feitian_sim.services.rds.datasets import RECORDS
from feitian_sim.services.rds.statements import Delete, Insert, Select, SelectRange, Update
from feitian_sim.services.rds.statements import Statement as SqlStatement

#: Rows that an instance caches in memory; the oldest is evicted first.
_KEPT_ROWS = 10_000
#: Bytes of the column that a page writes. Source: a field of YCSB.
_CELL_BYTES = 100
#: Records of a range.
_RANGE = 10
#: The id of a new record is the time in microseconds, followed by the number of its instance.
_INSTANCES = 1 << 12


class Backends(Protocol):
    """Creates clients of the backend services that pages use, for the process that owns a given endpoint."""

    def create_table_client(self, endpoint: Endpoint) -> TableClient:
        """A client of OTS."""
        ...

    def create_object_client(self, endpoint: Endpoint, name: str) -> ObjectClient:
        """A client of OSS."""
        ...

    def create_database_client(self, endpoint: Endpoint, database: str, name: str) -> DatabaseClient:
        """A client of a database of RDS."""
        ...

    def count_records(self, table: str) -> int:
        """Initial number of records in a table of OTS or a database of RDS."""
        ...


class PageHandler(Component):
    """Decides how much of a page is executed, as for a brownout or a cache. Each instance of an application has one."""

    overridable = ("runs_step", "record_page")

    def runs_step(self, visit: Visit, number: int, left_ns: int) -> bool:
        """Return whether to execute a step of the page, counted from 0. ``left_ns`` remain until its deadline."""
        return True

    def record_page(self, visit: Visit, duration_ns: int) -> None:
        """Learn from a page that was executed. Its duration includes the waits for a core, but not that for a thread."""


class PageSteps:
    """Executes pages in one VM; holds its row cache and its lazily created backend clients."""

    def __init__(
        self, instance: RunningInstance, endpoint: Endpoint, name: str, slower: float, backends: Backends
    ) -> None:
        self._instance = instance
        self._sim = instance.sim
        self._endpoint = endpoint
        self._name = f"{name}.{instance.boot}"
        self._number = int(name.rpartition("-")[2]) % _INSTANCES
        self._slower = slower
        self._backends = backends
        self._draws = self._sim.stream("ace.pages", self._name, "compute")
        self._tables: TableClient | None = None
        self._objects: ObjectClient | None = None
        self._databases: dict[str, DatabaseClient] = {}
        self._rows: dict[tuple[str, str], None] = {}
        self._written = 0
        self._last_record = 0
        self._handler = PageHandler.create()

    def execute(self, page: PageConfig, visit: Visit, until_ns: int) -> Steps:
        """Execute a page. Raises a SimulatedError if a step fails.

        Calls to other services end by the page's deadline, the time ``until_ns``. Computing and sleeping are not
        interrupted.
        """
        started_ns = self._sim.now
        for number, step in enumerate(page.steps):
            if not self._handler.runs_step(visit, number, until_ns - self._sim.now):
                continue
            if type(step) is ComputeStep:
                duration_ns = int(step.time.sample(self._draws) * self._slower)
                computed = CallEvent(self._sim)
                self._instance.compute(duration_ns, computed.succeed)
                yield computed
            elif type(step) is SleepStep:
                slept = CallEvent(self._sim)
                duration_ns = step.time.sample(self._draws)
                self._instance.owner.call_later(duration_ns, slept.succeed)
                yield slept
            elif type(step) is ReadRowStep:
                yield from self._read_row(step, visit, until_ns)
            elif type(step) is WriteRowStep:
                self._written += 1
                cell = Blob(f"{self._name}.{self._written}".encode(), _CELL_BYTES)
                yield from self._ensure_table_client(until_ns).update(
                    step.table, (self._choose_record_name(step.table, step.of, visit),), {"field0": cell}
                )
            elif type(step) is GetObjectStep:
                if self._objects is None:
                    self._objects = self._backends.create_object_client(self._endpoint, self._name)
                yield from self._objects.get(
                    step.bucket, format_object_name(visit.item % step.objects), until_ns=until_ns
                )
            elif type(step) is TransactionStep:
                yield from self._run_transaction(step, visit, until_ns)
        self._handler.record_page(visit, self._sim.now - started_ns)

    # OTS

    def _ensure_table_client(self, until_ns: int) -> TableClient:
        if self._tables is None:
            self._tables = self._backends.create_table_client(self._endpoint)
        return self._tables.limit_to_deadline(until_ns)

    def _choose_record_name(self, table: str, of: Subject, visit: Visit) -> str:
        number = visit.item if of == "item" else visit.user
        return record_name(number % (self._backends.count_records(table) or number + 1))

    def _read_row(self, step: ReadRowStep, visit: Visit, until_ns: int) -> Steps:
        row = step.table, self._choose_record_name(step.table, step.of, visit)
        if step.keep and row in self._rows:
            return
        yield from self._ensure_table_client(until_ns).get(step.table, (row[1],))
        if step.keep:
            self._rows[row] = None
            if len(self._rows) > _KEPT_ROWS:
                del self._rows[next(iter(self._rows))]

    # RDS

    def _run_transaction(self, step: TransactionStep, visit: Visit, until_ns: int) -> Steps:
        client = self._databases.get(step.database)
        if client is None:
            name = f"{self._name}.{step.database}"
            client = self._databases[step.database] = self._backends.create_database_client(
                self._endpoint, step.database, name
            )
        statements = [self._build_statement(kind, step.database, visit) for kind in step.statements]

        def run_statements(transaction: OpenTransaction) -> Steps:
            for statement in statements:
                yield from transaction.do(statement)

        yield from client.transaction(run_statements, visit.page, until_ns)

    def _build_statement(self, kind: Statement, database: str, visit: Visit) -> SqlStatement:
        """Build the SQL statement of the given kind for the record of the requested item."""
        count = self._backends.count_records(database)
        number = 1 + visit.item % count
        match kind:
            case "select":
                return Select(RECORDS, (number,))
            case "select-range":
                return SelectRange(RECORDS, (number,), (), _RANGE)
            case "update":
                return Update(RECORDS, (number,), add={"value": 1})
            case "delete":
                return Delete(RECORDS, (number,))
            case "insert":
                made = count + (self._sim.now // 1000 + 1) * _INSTANCES + self._number
                self._last_record = max(made, self._last_record + _INSTANCES)
                return Insert(RECORDS, (self._last_record,), {"value": 0})


def format_object_name(number: int) -> str:
    """Return the name of the OSS object with this number, which pages fetch."""
    return f"object-{number}"
