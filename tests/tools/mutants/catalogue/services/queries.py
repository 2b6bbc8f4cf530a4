"""Bugs in ODPS: rows that are read twice or dealt out wrongly, results that count twice, queries that are forgotten."""

from collections.abc import Generator, Sequence
from dataclasses import replace
from typing import Any

from feitian_sim.fuxi.job.instance_work import _Run
from feitian_sim.fuxi.job.output_commit import format_staging_directory
from feitian_sim.pangu.client.directories import list_paths
from feitian_sim.services.odps.committer import QueryCommitter
from feitian_sim.services.odps.compiler import Compiler
from feitian_sim.services.odps.queries import Queries
from feitian_sim.services.odps.records import Query
from feitian_sim.services.odps.rows import Rows
from feitian_sim.services.odps.sql.joins import Joiner
from feitian_sim.services.odps.warehouse import Warehouse
from tests.tools.mutants.edits import edit
from tests.tools.mutants.mutant import FirstResult, Hit, Mutant, Patch

_QUERIES = "scenarios/check/queries.yaml"
_m = Mutant


def _every_attempt_counts(patch: Patch, hit: Hit) -> None:
    def check(self: QueryCommitter, pangu: Any, files: Sequence[str]) -> Generator[Any, Any, Any]:
        written = yield from right(self, pangu, files)
        if staged := (yield from list_paths(pangu, format_staging_directory(f"odps.{self.query}"))):
            hit()
            written += yield from right(self, pangu, [path.partition(",")[0] for path in staged])
        return written

    right = QueryCommitter._check
    patch.setattr(QueryCommitter, "_check", check)


def _dealt_by_place(patch: Patch, hit: Hit) -> None:
    part = Rows.select_part

    def by_place(self: Rows, pattern: Any, number: int, parts: int) -> Rows:
        if pattern == "shuffle" and parts > 1:
            hit()
            pattern = "one-to-one"
        return part(self, pattern, number, parts)

    patch.setattr(Rows, "select_part", by_place)


def _looked_for_when_all_is_read(patch: Patch, hit: Hit) -> None:
    """What has been read of a machine is gone if the machine goes down before the last output has arrived."""

    def pull_content(self: _Run, offer: Any, read: Any, done: Any) -> None:
        def pulled(lost: tuple[int, ...]) -> None:
            parts = dict(zip(offer.instances.tolist(), self._find_parts(offer, read), strict=True))
            machines = offer.machines.tolist()
            if any(part is None and machine not in lost for part, machine in zip(parts.values(), machines, strict=True)):
                hit()
            taken = self._taken.setdefault((read.task, read.pattern), {})
            taken.update({producer: part for producer, part in parts.items() if part is not None})
            done(lost)

        self._pull_offer(offer, pulled)

    patch.setattr(_Run, "_pull_content", pull_content)


def _forgotten_by_the_next_master(patch: Patch, hit: Hit) -> None:
    def advance(self: Queries, _: Query) -> None:
        hit()

    patch.setattr(Queries, "_advance", advance)


def _more_than_the_quota(patch: Patch, hit: Hit) -> None:
    """Queries of an earlier master run beside those that the next one admits."""
    advance, admit = Queries._advance, Queries._admit

    def unnoticed(self: Queries, query: Query) -> None:
        waiting = self._waiting[query.project]
        advance(self, query)
        while waiting:
            hit()
            self._running[query.project], there = {}, self._running[query.project]
            admit(self, self._log.get_all(Query)[waiting.popleft()])
            self._running[query.project] |= there
            self._emit_quota(query.project)

    patch.setattr(Queries, "_advance", unnoticed)


def _appended_instead_of_replaced(patch: Patch, hit: Hit) -> None:
    written = Queries._apply_writes

    def append(self: Queries, query: Query, compiled: Any, requested: Any) -> Any:
        if getattr(compiled.statement, "overwrite", False):
            hit()
            compiled = replace(compiled, statement=replace(compiled.statement, overwrite=False))
        return written(self, query, compiled, requested)

    patch.setattr(Queries, "_apply_writes", append)


def _compiled_query_outlives_its_table(patch: Patch, hit: Hit) -> None:
    compile_text = Compiler.compile

    def cached(self: Compiler, project: str, text: str, warehouse: Any) -> Any:
        known = self._known.get((project, text))
        if known is None:
            return compile_text(self, project, text, warehouse)
        if any(warehouse.find(project, name) is not table for name, table in known.used.items()):
            hit()
        return known

    patch.setattr(Compiler, "compile", cached)


MUTANTS: tuple[Mutant, ...] = (
    _m(
        "OD-01",
        "files of attempts that failed or lost a race count too",
        "Hadoop, before the output committer",
        ("OD1", "OD2"),
        _every_attempt_counts,
        _QUERIES,
    ),
    _m("OD-02", "a shuffle deals rows out by place, not by key", "generic", ("OD1",), _dealt_by_place, _QUERIES),
    _m(
        "OD-03",
        "rows that have arrived are looked for at their machine",
        "own",
        ("OD1",),
        _looked_for_when_all_is_read,
        "scenarios/check/shuffles.yaml",
        "crash-heavy",
    ),
    _m("OD-04", "a new master forgets queries", "generic", ("OD4", "G5"), _forgotten_by_the_next_master, _QUERIES),
    _m("OD-05", "a new master lets too many queries run", "generic", ("OD3",), _more_than_the_quota, _QUERIES),
    _m("OD-06", "INSERT OVERWRITE appends", "generic", ("OD1",), _appended_instead_of_replaced, _QUERIES),
    _m(
        "OD-07",
        "a dropped table stays in the master's memory",
        "generic",
        ("OD1", "OD4"),
        edit(Warehouse.drop, "self._stored.pop(table.id)", "self._stored[table.id]"),
        _QUERIES,
    ),
    Mutant(
        "PB-28",
        "a compiled query is used again after its table was overwritten",
        "SPARK-15678",
        ("OD1",),
        _compiled_query_outlives_its_table,
        "scenarios/check/queries.yaml",
        origin="published",
        first_result=FirstResult("found", 2, "queries"),
    ),
    Mutant(
        id="BL-19",
        what="INSERT INTO adds its files to those that the table had when the query was compiled",
        provenance="duckdb/duckdb-iceberg issue 631, MonetDB bug 3175: an insert overwrites a concurrent one",
        expected=(),
        plant=edit(
            Queries._apply_writes,
            "for partition in stored.partitions}",
            "for partition in compiled.used[name].partitions}",
        ),
        scenario="scenarios/check/queries.yaml",
        origin="blind-1",
        first_result=FirstResult("found", 6, "queries", "OD1"),
    ),
    Mutant(
        "BL-38",
        "a full outer join broadcasts its small side, so every instance emits that side's unmatched rows",
        "DataFusion Ballista issue 1055; Pinot issue 17873; TAJO-972",
        (),
        edit(Joiner.plan_join, 'if kind == "FULL":', "if False:"),
        scenario="scenarios/check/queries.yaml",
        origin="blind-2",
        first_result=FirstResult("missed", 47, "queries"),
    ),
    Mutant(
        "BL-39",
        "INSERT OVERWRITE with an empty result leaves the old rows of the partition",
        "HUDI-6828; FLINK-23857; TAJO-1194",
        (),
        edit(
            Queries._apply_writes,
            "    for values, written in files.items():\n",
            "    for values, written in files.items():\n"
            "        if isinstance(statement, s.Insert) and not any(rows for _, _, rows in written):\n"
            "            continue\n",
        ),
        scenario="scenarios/check/queries.yaml",
        origin="blind-2",
        first_result=FirstResult("missed", 47, "queries"),
    ),
)
