"""Invariants of ODPS: answers, committed files, and quotas of projects.

Answers are checked against an independent reference engine: DuckDB runs the whole text of a query on the whole tables,
translated by sqlglot alone.
"""

import csv
import io
import math
from collections.abc import Iterator, Mapping
from functools import cache, lru_cache
from itertools import product
from typing import TYPE_CHECKING, Any, ClassVar

lazy import pyarrow as pa
lazy from sqlglot import exp, parse_one

from feitian_sim.checking.config import CheckConfig
from feitian_sim.checking.context import InvariantContext
from feitian_sim.checking.invariant import Invariant, When, on
from feitian_sim.checking.liveness import Recoverable
from feitian_sim.kernel.sql_connection import CachedQueries, open_sql_connection

if TYPE_CHECKING:
    from feitian_sim.services.odps import facts

_REMEDY = "add a load of kind odps-queries whose statements run as jobs and write tables"

_ODPS = ("odps",)
#: Maximum number of table states that one answer is compared with.
_MAX_STATES = 64
#: Relative error of doubles: sums over parts are added in another order.
_ERROR = 1e-9
#: After these errors a statement, or a delayed duplicate of it, may still take effect. The last two are
#: "authorization failed" and "table not found".
_UNDECIDED = ("RequestTimeout", "ServiceUnavailable", "ODPS-0130013", "ODPS-0130131")


@cache
def _open_engine() -> Any:
    return open_sql_connection()


@lru_cache(maxsize=256)
def _parse(text: str) -> Any:
    return parse_one(text, read="hive")


@CachedQueries
def _run_reference_query(sql: str, tables: Mapping[str, Any]) -> Any:
    """Run a query on whole tables in the reference engine, and return the result."""
    engine = _open_engine()
    for name, table in tables.items():
        engine.register(name, table)
    try:
        return engine.sql(sql).to_arrow_table()
    finally:
        for name in tables:
            engine.unregister(name)


@lru_cache(maxsize=16)
def _build_table(columns: str, text: str) -> Any:
    """Build an Arrow table from SQL column definitions and rows in CSV format."""
    engine = _open_engine()
    names, *rows = csv.reader(io.StringIO(text))
    texts = pa.table([[row[at] or None for row in rows] for at in range(len(names))], names=names)
    engine.execute(_parse(f"CREATE TABLE reported ({columns})").sql(dialect="duckdb"))
    engine.register("texts", texts)
    engine.execute("INSERT INTO reported SELECT * FROM texts")
    found = engine.sql("SELECT * FROM reported").to_arrow_table()
    engine.unregister("texts")
    engine.execute("DROP TABLE reported")
    return found


def _apply_insert(before: Any, rows: Any, insert: Any) -> Any:
    """Return a table after the statement ``insert`` has written ``rows``.

    As in Hive, an overwrite replaces only the partition that it names, or else those for which it has rows.
    """
    clause = insert.this.args.get("partition")
    spec = clause.expressions if clause else []
    given = [part.expression.name for part in spec if part.expression is not None]
    first = before.num_columns - len(spec)
    for at, value in enumerate(given, start=first):
        rows = rows.add_column(at, "given", pa.array([value] * rows.num_rows, pa.string()))
    rows = rows.rename_columns(before.column_names).cast(before.schema)

    def list_partitions(table: Any) -> list[tuple[str, ...]]:
        return [tuple(map(str, row.values()))[first:] for row in table.to_pylist()]

    if insert.args.get("overwrite"):
        replaced = {tuple(given)} if len(given) == len(spec) else set(list_partitions(rows))
        before = before.filter(pa.array([found not in replaced for found in list_partitions(before)], pa.bool_()))
    return pa.concat_tables([before, rows])


def _same(reported: list[str], right: tuple[Any, ...]) -> bool:
    """Return whether a result row equals the reference row, within a tolerance for floats."""
    for value, other in zip(reported, right, strict=True):
        if isinstance(other, float):
            if not value or not math.isclose(float(value), other, rel_tol=_ERROR, abs_tol=_ERROR):
                return False
        elif value != ("" if other is None else str(other)):
            return False
    return True


class AnswersAreRight(Invariant):
    """OD1: the rows that a client reads for a query match the reference engine, after the writes that succeeded."""

    id = "OD1"
    name = "odps.correct-results"
    needs = ("odps-queries",)
    claim = "the answer of a query is that of the reference engine, whatever fails while it runs"
    remedy = _REMEDY

    def __init__(self) -> None:
        super().__init__()
        # The states of each table: since when, and its rows, or None once it was dropped.
        self._states: dict[str, list[tuple[int, Any]]] = {}
        self._requested: dict[str, tuple[int, str]] = {}
        # The writes that were committed, and the statements that were reported to their clients as failed.
        self._committed: set[str] = set()
        self._failed: set[str] = set()

    @on("odps.table_preloaded")
    def _on_report(self, now_ns: int, fact: facts.TablePreloaded) -> None:
        self._states[fact.table] = [(now_ns, _build_table(fact.columns, fact.text))]

    @on("odps.statement_started")
    def _on_started(self, now_ns: int, fact: facts.StatementStarted) -> None:
        self._requested[fact.query] = now_ns, fact.text

    @on("odps.query_ended")
    def _on_query_ended(self, now_ns: int, fact: facts.QueryEnded) -> None:
        """Apply a committed write statement to the reference tables."""
        if fact.code or fact.query not in self._requested:
            return
        tree = _parse(self._requested[fact.query][1])
        if not isinstance(tree, exp.Insert | exp.Create):
            return
        self._committed.add(fact.query)
        if fact.query in self._failed:
            self.violate(now_ns, f"{fact.query} is committed, although it was reported to its client as failed")
        if isinstance(tree, exp.Create) and any(t.name not in self._states for t in tree.expression.find_all(exp.Table)):
            return
        # Statements of a checked load read tables that never change.
        sources = {table.name: self._states[table.name][-1][1] for table in tree.expression.find_all(exp.Table)}
        rows, states = (
            _run_reference_query(tree.expression.sql(dialect="duckdb"), sources),
            self._states.setdefault(tree.this.name, []),
        )
        if isinstance(tree, exp.Create):
            states.append((now_ns, rows))
        elif states[-1][1] is None:
            self.violate(now_ns, f"{fact.query} inserts into {tree.this.name}, which was dropped")
        else:
            states.append((now_ns, _apply_insert(states[-1][1], rows, tree)))

    @on("odps.statement")
    def _on_statement_ended(self, now_ns: int, fact: facts.StatementEnded) -> None:
        """Compare the reply to a client with what was committed, and apply an acknowledged drop."""
        requested_ns, text = self._requested[fact.query]
        if fact.error and fact.error not in _UNDECIDED:
            self._failed.add(fact.query)
            if fact.query in self._committed:
                self.violate(now_ns, f"{fact.query} is committed, although it was reported to its client as failed")
        elif not fact.error and text.upper().startswith("INSERT") and fact.query not in self._committed:
            self.violate(now_ns, f"{fact.query} was acknowledged, but is not committed")
        elif not fact.error and text.upper().startswith("DROP TABLE"):
            states = self._states.get(text.rstrip("; \n").split()[-1])
            # After a concurrent write, the table may have been created again.
            if states and states[-1][0] < requested_ns:
                states.append((now_ns, None))

    @on("odps.rows_read")
    def _on_rows_read(self, now_ns: int, fact: facts.RowsRead) -> None:
        requested_ns, text = self._requested[fact.query]
        tree = _parse(text)
        names = list(dict.fromkeys(table.name for table in tree.find_all(exp.Table) if table.name in self._states))
        _, *reported = csv.reader(io.StringIO(fact.text))
        wrong = ""
        self.evaluated += 1
        for number, states in enumerate(product(*(self._list_versions_since(name, requested_ns) for name in names))):
            if self.excuse("too-many-table-states", number == _MAX_STATES):
                return
            rows = _run_reference_query(tree.sql(dialect="duckdb"), dict(zip(names, states, strict=True)))
            right = list(zip(*rows.to_pydict().values(), strict=True))
            if not tree.args.get("order"):
                right.sort(key=str)
                reported.sort(key=lambda row: str(tuple(row)))
            if _matches(reported, right, is_ordered=bool(tree.args.get("order"))):
                return
            wrong = wrong or f"{text!r} is answered with {reported[:5]}; the reference has {right[:5]}"
        self.violate(now_ns, wrong or f"{text!r} is answered, although its table was dropped")

    def _list_versions_since(self, name: str, since_ns: int) -> Iterator[Any]:
        """Yield each version of a table's rows that was current at or after ``since_ns``."""
        states = self._states[name]
        for number, (_, rows) in enumerate(states):
            if rows is not None and (number + 1 == len(states) or states[number + 1][0] >= since_ns):
                yield rows


def _matches(reported: list[list[str]], right: list[tuple[Any, ...]], *, is_ordered: bool) -> bool:
    if len(reported) != len(right):
        return False
    if is_ordered:
        return all(map(_same, reported, right, strict=True))
    left = list(right)
    for row in reported:
        place = next((at for at, other in enumerate(left) if _same(row, other)), None)
        if place is None:
            return False
        del left[place]
    return True


class OneOutputCounts(Invariant):
    """OD2: a query's committed result contains the files of only one attempt per task instance."""

    id = "OD2"
    name = "odps.one-attempt-commits"
    needs = _ODPS
    claim = "of each instance that writes the result of a query, the files of one attempt count"
    remedy = _REMEDY

    def __init__(self) -> None:
        super().__init__()
        self._files: dict[str, str] = {}

    @on("odps.files_committed")
    def _on_files_committed(self, now_ns: int, fact: facts.FilesCommitted) -> None:
        self.evaluated += 1
        if self._files.setdefault(fact.query, fact.files) != fact.files:
            self.violate(now_ns, f"{fact.query} is committed with {fact.files} after {self._files[fact.query]}")
        attempts: dict[str, str] = {}
        for path in fact.files.split():
            instance, _, attempt = path.rpartition("/")[2].partition(",")[0].partition(".")
            if attempts.setdefault(instance, attempt) != attempt:
                self.violate(
                    now_ns, f"of {instance} of {fact.query} the attempts {attempts[instance]} and {attempt} count"
                )


class QuotasHold(Invariant):
    """OD3: each project stays within its query and storage quotas, according to the master's usage reports."""

    id = "OD3"
    name = "odps.quota-limits"
    needs = _ODPS
    claim = "a project runs no more queries, and has no more bytes in its tables, than its quota"
    remedy = _REMEDY

    @on("odps.quota_status")
    def _on_quota(self, now_ns: int, fact: facts.QuotaStatus) -> None:
        self.evaluated += 1
        if fact.running > fact.max_queries:
            self.violate(now_ns, f"{fact.running} queries of {fact.project} run, and {fact.max_queries} may")
        if 0 <= fact.max_bytes < fact.size_bytes:
            self.violate(
                now_ns, f"{fact.project} has {fact.size_bytes} bytes in its tables, and may have {fact.max_bytes}"
            )


class StatementsEnd(Invariant):
    """OD4: clients get a result for every statement once the core (the machines kept fault-free) is healthy."""

    id = "OD4"
    name = "odps.statements-finish"
    needs = ("odps-queries",)
    claim = "with a healthy core, every statement is answered"
    remedy = _REMEDY
    when: ClassVar[When] = "liveness"

    def __init__(self, config: CheckConfig, recoverable: Recoverable) -> None:
        super().__init__()
        assert config.liveness is not None
        self._recoverable = recoverable
        self._healed_ns = config.liveness.after
        self._bound_ns = config.converge
        self._open: dict[str, int] = {}

    @on("odps.statement_started")
    def _on_started(self, now_ns: int, fact: facts.StatementStarted) -> None:
        self._open[fact.query] = now_ns

    @on("odps.statement")
    def _on_statement_ended(self, now_ns: int, fact: facts.StatementEnded) -> None:
        started_ns = self._open.pop(fact.query)
        if started_ns < self._healed_ns + self._bound_ns:
            return
        self.evaluated += 1
        if fact.error and not self._recoverable.explain_rejection():
            self.violate(now_ns, f"{fact.name}, sent in a healthy core, ended with {fact.error}")

    def settled(self, now_ns: int) -> bool:
        """Whether the core machines are yet to heal, or else no statement is pending."""
        return not self._find_overdue(now_ns, 0)

    def _find_overdue(self, now_ns: int, bound_ns: int) -> list[str]:
        """Return the pending statements that have waited at least ``bound_ns`` since the core machines healed."""
        return [
            query for query, started_ns in self._open.items() if max(started_ns, self._healed_ns) <= now_ns - bound_ns
        ]

    def at_end(self, now_ns: int) -> None:
        """Report each statement that has been pending for longer than the time bound."""
        for query in self._find_overdue(now_ns, self._bound_ns):
            if not self._recoverable.explain_rejection():
                waited_s = (now_ns - max(self._open[query], self._healed_ns)) / 1e9
                self.violate(now_ns, f"{query} has waited for {waited_s:.1f} s in a healthy core")


def create_invariants(context: InvariantContext) -> list[Invariant]:
    """The invariants of ODPS."""
    safety: list[Invariant] = [AnswersAreRight(), OneOutputCounts(), QuotasHold()]
    if context.core is None:
        return safety
    return [*safety, StatementsEnd(context.config, context.recoverable)]
