"""The master's handling of client statements: each runs as a Fuxi job or is answered directly."""

from collections.abc import Callable
from dataclasses import replace

from feitian_sim.kernel import Simulation, limits
from feitian_sim.kernel.portable_math import sum_sequentially
from feitian_sim.kernel.units import format_rounded_size
from feitian_sim.kuafu import IncomingCall
from feitian_sim.runtime.retry_contract import Execution, RequestTable
from feitian_sim.services.common.answer_log import RecordedAnswers
from feitian_sim.services.odps import errors
from feitian_sim.services.odps import messages as m
from feitian_sim.services.odps.compiler import Compiled
from feitian_sim.services.odps.config import OdpsConfig
from feitian_sim.services.odps.costs import map_join_error
from feitian_sim.services.odps.errors import OdpsError
from feitian_sim.services.odps.explain import explain_statement
from feitian_sim.services.odps.queries import Queries, QueryContext, build_table_record
from feitian_sim.services.odps.records import Partition, Query, partition_id
from feitian_sim.services.odps.sql import statements as s
from feitian_sim.services.odps.sql.stages import QueryPlan
from feitian_sim.services.odps.stored_table import StoredTable
from feitian_sim.services.odps.warehouse import Warehouse

Done = Callable[[], object]


class Statements:
    """Executes clients' statements during one leadership term of the master."""

    def __init__(self, sim: Simulation, warehouse: Warehouse, queries: Queries, parts: QueryContext) -> None:
        self._sim = sim
        self._warehouse = warehouse
        self._queries = queries
        self._parts = parts
        kinds = (m.StatementStatus, m.Committed, Query)
        self._requests = RequestTable(RecordedAnswers(sim, warehouse.log, "odps", rejection=m.Rejected, kinds=kinds))

    def serve(self, call: IncomingCall) -> None:
        """Execute or reject a statement or an upload, at most once."""
        self._requests.serve(call, self._execute)

    def _execute(self, call: Execution) -> None:
        requested: m.RunStatement | m.UploadTable = call.message
        try:
            self._check_project(requested.project)
            if isinstance(requested, m.UploadTable):
                self._upload(requested, call)
            else:
                self._run(requested, call)
        except OdpsError as error:
            call.reply(m.Rejected(error.code, error.text))

    def _check_project(self, name: str) -> None:
        projects = self._parts.config.projects
        if name not in projects:
            raise OdpsError(errors.NO_PROJECT, f"there is no project {name}; there are {', '.join(projects)}")

    def _run(self, requested: m.RunStatement, call: Execution) -> None:
        compiled = self._parts.compiler.compile(requested.project, requested.text, self._warehouse)
        statement = compiled.statement
        if isinstance(statement, s.CreateTable) and self._table_exists(requested, statement, call):
            return
        _check_size(compiled)
        query = Query(requested.token, requested.project, requested.user, requested.text, self._sim.now)
        if compiled.plan is not None and not isinstance(statement, s.Explain):
            without = [name for name, stored in compiled.tables.items() if not stored.table.has_rows]
            if isinstance(statement, s.Query) and requested.wants_rows and without:
                raise OdpsError(
                    errors.NO_ROWS,
                    f"of {', '.join(without)} only statistics are known, so there is no answer: give the table a file, "
                    "or do not request answers",
                )
            if isinstance(statement, s.Insert) and statement.dynamic and without:
                raise OdpsError(
                    errors.NO_ROWS,
                    f"of {', '.join(without)} only statistics are known, so the values of {', '.join(statement.dynamic)} "
                    "are not: give the table a file, or give each partition column a value",
                )
            if without:
                _check_memory(compiled.plan, self._parts.config)
            self._queries.run(query, compiled, call)
            return
        answer = self._answer(requested.project, compiled)
        if answer is not None:
            call.is_repeatable = True
            call.reply(m.StatementStatus(None, *answer))
            return
        finished = replace(query, state="finished")
        self._change(requested.project, statement, finished, call.promise(m.StatementStatus(finished)))

    def _table_exists(self, requested: m.RunStatement, statement: s.CreateTable, call: Execution) -> bool:
        """Return whether the table to create already exists, and if so, reply to the call.

        Raises :class:`OdpsError` if the table exists and the statement has no IF NOT EXISTS.
        """
        name = statement.schema.name
        if self._warehouse.find(requested.project, name) is None:
            return False
        if not statement.if_not_exists:
            raise OdpsError(errors.DDL, f"there is a table {name} already")
        call.reply(m.StatementStatus(None))
        return True

    # Read-only statements

    def _answer(self, project: str, compiled: Compiled) -> tuple[tuple[str, ...], tuple[tuple[str, ...], ...]] | None:
        """Return (column names, rows) for a read-only statement, or None for a statement that changes a table."""
        statement = compiled.statement
        match statement:
            case s.ShowTables():
                return ("table",), tuple(
                    (stored_table.table.name,) for stored_table in self._warehouse.list_tables(project)
                )
            case s.ShowPartitions():
                stored = self._get_table(project, statement.table)
                return ("partition",), tuple((partition.id.partition("/")[2],) for partition in stored.partitions)
            case s.Describe():
                return ("column", "type", "comment"), _describe_table(self._get_table(project, statement.table))
            case s.Explain():
                return explain_statement(compiled, self._parts.builder)
            case s.SetFlag():
                return (), ()
        return None

    def _get_table(self, project: str, name: str) -> StoredTable:
        stored = self._warehouse.find(project, name)
        if stored is None:
            raise OdpsError(errors.NO_TABLE, f"there is no table {name} in project {project}")
        return stored

    # Changes

    def _change(self, project: str, statement: s.Statement, record: Query, done: Done) -> None:
        """Execute a DDL statement. ``record``: the statement's record, which is logged together with the change."""
        match statement:
            case s.CreateTable():
                table = build_table_record(project, statement)
                partitions = [] if table.partitioned_by else [Partition(f"{table.id}/", table.id, (), (), self._sim.now)]
                self._warehouse.change("create", table, partitions, more=(record,), then=done)
            case s.DropTable():
                stored = self._warehouse.find(project, statement.table)
                if stored is not None:
                    self._warehouse.drop("drop", stored.table, (record,), done)
                elif statement.if_exists:
                    self._warehouse.log.write((), done)
                else:
                    raise OdpsError(errors.NO_TABLE, f"there is no table {statement.table} in project {project}")
            case s.SetLifecycle():
                table = self._get_table(project, statement.table).table
                self._warehouse.change(
                    "lifecycle", replace(table, lifecycle_days=statement.days), more=(record,), then=done
                )
            case s.AddPartitions() | s.DropPartitions():
                self._change_partitions(self._get_table(project, statement.table), statement, record, done)
            case _:
                raise AssertionError(f"a statement without a handler: {statement}")

    def _change_partitions(
        self, stored: StoredTable, statement: s.AddPartitions | s.DropPartitions, record: Query, done: Done
    ) -> None:
        table, there = stored.table, {partition.values: partition for partition in stored.partitions}
        wanted = [tuple(value for _, value in spec) for spec in statement.partitions]
        if isinstance(statement, s.AddPartitions):
            found = [values for values in wanted if values in there]
            if found and not statement.if_not_exists:
                raise OdpsError(errors.DDL, f"there is a partition {partition_id(table, found[0])} already")
            new = [
                Partition(partition_id(table, values), table.id, values, (), self._sim.now)
                for values in dict.fromkeys(wanted)
                if values not in there
            ]
            self._warehouse.change("add partition", table, new, more=(record,), then=done)
            return
        missing = [values for values in wanted if values not in there]
        if missing and not statement.if_exists:
            known = ", ".join(partition.id.partition("/")[2] for partition in stored.partitions[:10]) or "none"
            raise OdpsError(errors.DDL, f"there is no partition {partition_id(table, missing[0])} (there are {known})")
        gone = [there[values] for values in dict.fromkeys(wanted) if values in there]
        self._warehouse.change("drop partition", table, gone=gone, more=(record,), then=done)

    def _upload(self, requested: m.UploadTable, call: Execution) -> None:
        """Handle a request to register a table whose files a client has already written."""
        if self._warehouse.find(requested.project, requested.table.name) is not None:
            call.reply(m.Committed())
            return
        partitions = [replace(partition, changed_ns=self._sim.now) for partition in requested.partitions]
        self._warehouse.change("upload", requested.table, partitions, then=call.promise(m.Committed()))


def _check_size(compiled: Compiled) -> None:
    """Reject a query whose estimated output is too large to simulate, such as a cross join of large tables."""
    if compiled.plan is None:
        return
    writes_estimate = not compiled.has_rows and not isinstance(compiled.statement, s.Explain)
    for stage in compiled.plan.stages:
        limit = limits.RESULT_BYTES if writes_estimate and stage is compiled.plan.stages[-1] else limits.STAGE_BYTES
        if stage.bytes_estimate > limit.maximum:
            excess = limit.describe_excess(stage.bytes_estimate)
            raise OdpsError(errors.SEMANTICS, f"line 1, column 1: stage {stage.name}: {excess}")


def _check_memory(plan: QueryPlan, config: OdpsConfig) -> None:
    """Fail a query that runs by size if a map join does not fit. With real rows, its instances find that out."""
    stages = {stage.name: stage for stage in plan.stages}
    for stage in plan.stages:
        sides = [stages[source.stage] for source in stage.select_inputs("broadcast")]
        rows = sum_sequentially(side.rows_estimate for side in sides)
        if error := map_join_error(config, stage, rows, sum_sequentially(side.bytes_estimate for side in sides)):
            raise OdpsError(errors.RUNTIME, error)


def _describe_table(stored: StoredTable) -> tuple[tuple[str, ...], ...]:
    table = stored.table
    rows = sum(rows for partition in stored.partitions for _, _, rows in partition.files)
    lifecycle = f", deleted after {table.lifecycle_days} days without a change" if table.lifecycle_days else ""
    return (
        *((name, kind, "") for name, kind in table.columns),
        *((name, kind, "partition column") for name, kind in table.partitioned_by),
        ("", "", f"{rows} rows, {format_rounded_size(stored.size_bytes)}{lifecycle}"),
    )
