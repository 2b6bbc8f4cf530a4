"""Query execution in the ODPS master: each query is compiled, waits for project quota, and runs as a Fuxi job.

A query is recorded before its client gets a reply and before its job is submitted. After a failover the new master
resumes the unfinished queries: job submission is idempotent, and a job ends only after its result is committed here.
"""

from collections import deque
from collections.abc import Callable, Mapping
from dataclasses import dataclass, field, replace
from functools import partial
from typing import Any

from feitian_sim.fuxi.client import FuxiClient
from feitian_sim.fuxi.job.facts import JobSent
from feitian_sim.fuxi.messages import Status, Submitted
from feitian_sim.kernel import SECOND, Simulation
from feitian_sim.kuafu import IncomingCall
from feitian_sim.runtime.retry_contract import Execution
from feitian_sim.services.odps import errors
from feitian_sim.services.odps import messages as m
from feitian_sim.services.odps.committer import QueryCommitter
from feitian_sim.services.odps.compiler import Compiled, Compiler
from feitian_sim.services.odps.config import OdpsConfig
from feitian_sim.services.odps.errors import OdpsError
from feitian_sim.services.odps.explain import describe_plan
from feitian_sim.services.odps.facts import FilesCommitted, QueryEnded, QueryStarted, QuotaStatus
from feitian_sim.services.odps.query_job import JobBuilder
from feitian_sim.services.odps.records import Partition, Query, Table, partition_id
from feitian_sim.services.odps.sql import statements as s
from feitian_sim.services.odps.stage_program import Target
from feitian_sim.services.odps.warehouse import Warehouse

#: Folder of the files that queries write, in Pangu.
FOLDER = "/odps"
#: A long poll is answered after this time at the latest, well before the client takes the master for dead.
_POLL_NS = 60 * SECOND


@dataclass(frozen=True, slots=True)
class QueryContext:
    """Context that the queries of all masters share."""

    config: OdpsConfig
    builder: JobBuilder
    compiler: Compiler
    #: The content of files, by path.
    contents: dict[str, Any]
    #: Finds the master for a process on a machine.
    directory: Callable[[Any], Any]
    #: For facts only: the rows of each query whose end was written, or None once that end was published.
    ends: dict[str, int | None] = field(default_factory=dict)


class Queries:
    """Admits, runs and commits queries during one leadership term of the master."""

    def __init__(self, sim: Simulation, warehouse: Warehouse, fuxi: FuxiClient, parts: QueryContext) -> None:
        self._sim = sim
        self._warehouse = warehouse
        self._log = warehouse.log
        self._fuxi = fuxi
        self._parts = parts
        self._compiled: dict[str, Compiled] = {}
        # The queries whose jobs run, by project.
        self._running: dict[str, dict[str, None]] = {name: {} for name in parts.config.projects}
        self._waiting: dict[str, deque[str]] = {name: deque() for name in parts.config.projects}
        # Calls that wait for the end of a query.
        self._requested: dict[str, list[IncomingCall]] = {}
        for query in list(self._log.get_all(Query).values()):
            if query.state in ("waiting", "running"):
                self._advance(query)
            elif query.id in parts.ends:
                # The previous master may have died between the write and its acknowledgement.
                self._emit_end(query)
            if query.state == "failed":
                self._discard_result(query)

    @property
    def waiting(self) -> int:
        """The number of queries that are queued for their project's quota."""
        return sum(len(queue) for queue in self._waiting.values())

    def list_waiting_since_ns(self) -> list[int]:
        """Return the time at which each queued query was accepted."""
        queries = self._log.get_all(Query)
        return [queries[query_id].started_ns for queue in self._waiting.values() for query_id in queue]

    def count_queued_and_running(self, project: str) -> tuple[int, int]:
        """Return the numbers of queued and running queries in a project."""
        return len(self._waiting[project]), len(self._running[project])

    def _advance(self, query: Query) -> None:
        """Resume a query that a previous master left unfinished."""
        try:
            compiled = self._parts.compiler.compile(query.project, query.text, self._warehouse)
        except OdpsError as error:
            # A table that it reads is gone.
            self._fuxi.stop(_name_job(query.id), lambda _: None)
            self._close(query, error.code, error.text)
            return
        self._compiled[query.id] = compiled
        self._admit(query)

    # Start

    def run(self, query: Query, compiled: Compiled, call: Execution) -> None:
        """Record a query; once that is durable, answer the call and start the query."""
        reply = call.promise(m.StatementStatus(query))

        def on_durable() -> None:
            reply()
            self._admit(query, is_new=True)

        self._compiled[query.id] = compiled
        self._log.write((query,), on_durable)

    def _admit(self, query: Query, *, is_new: bool = False) -> None:
        """Admission control: run a query, or queue it behind others of its project. ``is_new``: it has not waited yet."""
        project = query.project
        if len(self._running[project]) >= self._parts.config.projects[project].queries:
            self._waiting[project].append(query.id)
            return
        self._running[project][query.id] = None
        self._emit_quota(project)
        compiled, config = self._compiled[query.id], self._parts.config
        assert compiled.plan is not None, "only a query runs as a job"
        target = self._build_target(compiled)
        last = compiled.plan.stages[-1]
        fixed = target.fixed if target is not None else ()
        committer = QueryCommitter(
            project=query.project,
            query=query.id,
            partition_values=len(fixed) + (len(target.dynamic) if target is not None else 0),
            contents=self._parts.contents,
            directory=self._parts.directory,
            rows_estimate=max(1, int(last.rows_estimate)),
            fixed=fixed,
            is_for_table=target is not None,
        )
        job = self._parts.builder.build_job(
            _name_job(query.id),
            compiled.plan,
            compiled.tables,
            folder=_format_output_folder(query),
            committer=committer,
            target=target,
            own=compiled.own,
        )
        read_bytes = self._parts.builder.read_bytes(compiled.plan, compiled.tables)
        waited_ns = 0 if is_new else self._sim.now - query.started_ns
        started = QueryStarted(
            query=query.id,
            project=project,
            stages=len(job.tasks),
            input_bytes=read_bytes,
            waited_ns=waited_ns,
            by_size=not compiled.has_rows,
            plan=describe_plan(compiled),
            job=job.name,
        )
        self._sim.emit(started)
        self._sim.emit(JobSent(load="", job=job.name, template=""))
        self._fuxi.submit(
            job.name, "job", job, partial(self._on_submitted, query.id), group=config.projects[project].group
        )

    def _build_target(self, compiled: Compiled) -> Target | None:
        """The table that a query writes to."""
        statement = compiled.statement
        if isinstance(statement, s.Insert):
            # The table may have been dropped while the query waited. Its commit then fails.
            stored = compiled.used[statement.table]
            fixed = tuple(value for _, value in statement.partition or ())
            return Target(stored.table.columns, fixed, statement.dynamic)
        if isinstance(statement, s.CreateTable):
            return Target(tuple((column.name, column.type) for column in statement.schema.columns))
        return None

    def _on_submitted(self, query: str, answer: object) -> None:
        if isinstance(answer, Submitted):
            self._fuxi.end_of(_name_job(query), partial(self._on_job_ended, query))
        else:
            self._fail(query, errors.FAILED, str(answer))

    # Completion

    def _on_job_ended(self, query: str, status: object) -> None:
        """Handle the end of a query's job: fail the query unless its result has been committed."""
        if self._log.get_all(Query)[query].state == "running":
            reason = status.reason if isinstance(status, Status) else str(status)
            self._fail(
                query, errors.RUNTIME if "of task" in reason else errors.FAILED, reason or "its job has disappeared"
            )

    def _fail(self, name: str, code: str, text: str) -> None:
        query = self._log.get_all(Query)[name]
        if query.state == "running":
            self._close(query, code, text)

    def _close(self, query: Query, code: str, text: str) -> None:
        failed = replace(query, state="failed", code=code, error=text)
        self._note_rows(query, 0)
        self._log.write((failed,), lambda: self._on_query_ended(failed))

    def _note_rows(self, query: Query, rows: int) -> None:
        if self._parts.ends.get(query.id, 0) is not None:
            self._parts.ends[query.id] = rows

    def _emit_end(self, query: Query) -> None:
        """Emit the end of a query, unless another master has done so."""
        rows, self._parts.ends[query.id] = self._parts.ends[query.id], None
        if rows is not None:
            self._sim.emit(QueryEnded(query.id, query.project, query.started_ns, query.code, rows))

    def _on_query_ended(self, query: Query) -> None:
        """Clean up after a query's outcome is durable: admit the next queued query and answer waiting calls."""
        project = query.project
        self._compiled.pop(query.id, None)
        if query.id in self._running[project]:
            del self._running[project][query.id]
            self._emit_quota(project)
            if self._waiting[project]:
                self._admit(self._log.get_all(Query)[self._waiting[project].popleft()])
        self._emit_end(query)
        if query.state == "failed":
            self._discard_result(query)
        for call in self._requested.pop(query.id, ()):
            call.reply(m.StatementStatus(query))

    def _discard_result(self, query: Query) -> None:
        """Delete the files of a query whose failure is durable, once its job has ended."""
        warehouse = self._warehouse
        self._fuxi.end_of(
            _name_job(query.id),
            lambda _: warehouse.owner.process(warehouse.delete_files_in(_format_output_folder(query))),
        )

    def query(self, call: IncomingCall) -> None:
        """Handle a long poll for a query: reply when the query has ended, or when the poll expires."""
        requested: m.PollQuery = call.message
        query = self._log.get_all(Query).get(requested.query)
        if query is None or query.project != requested.project:
            call.reply(m.Rejected(errors.FAILED, f"there is no query {requested.query} in project {requested.project}"))
        elif query.state in ("waiting", "running"):
            self._requested.setdefault(query.id, []).append(call)
            self._warehouse.owner.call_later(_POLL_NS, self._expire_poll, query, call)
        else:
            self._log.write((), lambda: call.reply(m.StatementStatus(query)))

    def _expire_poll(self, query: Query, call: IncomingCall) -> None:
        """Reply that the query is still running, so that the client polls again."""
        if not call.answered and call in self._requested.get(query.id, ()):
            self._requested[query.id].remove(call)
            call.reply(m.StatementStatus(query))

    # The result

    def commit(self, call: IncomingCall) -> None:
        """Commit the files of a query, or reply with the reason why not."""
        requested: m.CommitQuery = call.message
        query = self._log.get_all(Query).get(requested.query)
        if query is None or query.state == "failed":
            call.reply(m.Committed("the query has ended already"))
            return
        if query.state == "finished":
            # The job's master has died since, and the next one commits again.
            self._log.write((), lambda: call.reply(m.Committed()))
            return
        compiled = self._compiled[query.id]
        try:
            self._commit(query, compiled, requested, lambda: call.reply(m.Committed()))
        except OdpsError as error:
            self._fail(query.id, error.code, error.text)
            call.reply(m.Committed(error.text))

    def _commit(self, query: Query, compiled: Compiled, requested: m.CommitQuery, done: Callable[[], object]) -> None:
        self._note_rows(query, sum(file.rows for file in requested.files))
        finished = replace(query, state="finished")

        def on_durable() -> None:
            self._sim.trace(FilesCommitted, query.id, " ".join(file.path for file in requested.files))
            self._on_query_ended(finished)
            done()

        statement = compiled.statement
        if isinstance(statement, s.Query):
            columns = tuple((column.name, column.type) for column in statement.columns)
            finished = replace(finished, files=tuple(file.path for file in requested.files), columns=columns)
            self._log.write((finished,), on_durable)
        else:
            table, partitions = self._apply_writes(query, compiled, requested)
            self._check_quota(query.project, table, partitions)
            self._warehouse.change("insert", table, partitions, more=(finished,), then=on_durable)

    def _apply_writes(self, query: Query, compiled: Compiled, requested: m.CommitQuery) -> tuple[Table, list[Partition]]:
        """The table after the query's writes, and its changed partitions."""
        statement = compiled.statement
        name = statement.table if isinstance(statement, s.Insert) else _as_create_table(statement).schema.name
        stored = self._warehouse.find(query.project, name)
        if isinstance(statement, s.CreateTable):
            if stored is not None:
                raise OdpsError(errors.DDL, f"another statement has made the table {name} meanwhile")
            table = build_table_record(query.project, statement, has_rows=compiled.has_rows)
            there: Mapping[tuple[str, ...], Partition] = {}
        else:
            if stored is None or _get_layout(stored.table) != _get_layout(compiled.used[name].table):
                raise OdpsError(errors.DDL, f"the table {name} has been dropped or changed meanwhile")
            table = stored.table if compiled.has_rows else replace(stored.table, has_rows=False)
            there = {partition.values: partition for partition in stored.partitions}
        if requested.figures:
            table = replace(table, figures=requested.figures)
        elif compiled.plan is not None and not compiled.has_rows and _replaces_all_rows(statement, table, there):
            # Later queries see the widths and the skew that were estimated for these rows.
            columns = zip(table.columns, compiled.plan.stages[-1].statistics, strict=False)
            figures = [
                (name, c.distinct, c.width_bytes, c.null_ratio, c.low, c.high, c.groups) for (name, _), c in columns
            ]
            table = replace(table, figures=tuple(figures))
        files: dict[tuple[str, ...], list[tuple[str, int, int]]] = {}
        if not isinstance(statement, s.Insert):
            files[()] = []
        elif not statement.dynamic:
            files[tuple(value for _, value in statement.partition or ())] = []
        for file in requested.files:
            files.setdefault(file.values, []).append((file.path, file.size_bytes, file.rows))
        partitions = []
        for values, written in files.items():
            if isinstance(statement, s.Insert) and not statement.overwrite and values in there:
                written = [*there[values].files, *written]
            partitions.append(Partition(partition_id(table, values), table.id, values, tuple(written), self._sim.now))
        return table, partitions

    def _check_quota(self, project: str, table: Table, partitions: list[Partition]) -> None:
        maximum = self._parts.config.projects[project].storage
        if maximum is None:
            return
        stored = self._warehouse.find(project, table.name)
        before = {old.id: old for old in stored.partitions} if stored is not None else {}
        more = sum(size for partition in partitions for _, size, _ in partition.files)
        less = sum(
            size for partition in partitions if partition.id in before for _, size, _ in before[partition.id].files
        )
        size_bytes = self._warehouse.get_project_bytes(project) + more - less
        if size_bytes > maximum:
            raise OdpsError(
                errors.QUOTA, f"project {project} may have {maximum} bytes in its tables, and would have {size_bytes}"
            )

    def _emit_quota(self, project: str) -> None:
        config = self._parts.config.projects[project]
        self._sim.trace(
            QuotaStatus,
            project,
            len(self._running[project]),
            config.queries,
            self._warehouse.get_project_bytes(project),
            -1 if config.storage is None else config.storage,
        )


def _format_output_folder(query: Query) -> str:
    """The output directory of a query's job."""
    return f"{FOLDER}/{query.project}/{query.id}"


def _name_job(query: str) -> str:
    """The name of a query's job."""
    return f"odps.{query}"


def _replaces_all_rows(statement: s.Statement, table: Table, partitions: Mapping[tuple[str, ...], Partition]) -> bool:
    """Return whether, after the statement, the table contains only the rows that the statement writes."""
    overwrites = isinstance(statement, s.Insert) and statement.overwrite and not table.partitioned_by
    return overwrites or not any(rows for partition in partitions.values() for _, _, rows in partition.files)


def _get_layout(table: Table) -> tuple[object, ...]:
    return table.columns, table.partitioned_by


def _as_create_table(statement: s.Statement) -> s.CreateTable:
    assert isinstance(statement, s.CreateTable), "only INSERT and CREATE TABLE write to a table"
    return statement


def build_table_record(project: str, statement: s.CreateTable, *, has_rows: bool = True) -> Table:
    """The record of a new table."""
    schema = statement.schema
    columns = tuple((column.name, column.type) for column in schema.columns)
    keys = tuple((column.name, column.type) for column in schema.partitioned_by)
    days = schema.lifecycle_days or 0
    return Table(f"{project}.{schema.name}", project, schema.name, columns, keys, days, has_rows=has_rows)
