"""MapReduce over tables: a user's class with ``map`` and ``reduce``, which runs as a job like a query.

It is started with the statement ``jar file.py:Class INPUT OUTPUT``, as a MapReduce job of the real service is started
with ``jar``. The result replaces the rows of the output table.
"""

from collections.abc import Iterable, Mapping, Sequence
from itertools import groupby
from traceback import walk_tb
from typing import Any, Protocol, runtime_checkable
from zlib import crc32

import pyarrow as pa

from feitian_sim.fuxi.job.data_program import DataOutput
from feitian_sim.fuxi.job.description import Pattern
from feitian_sim.fuxi.job.program import InstanceView
from feitian_sim.fuxi.job.split import Split
from feitian_sim.kernel import SimulatedError
from feitian_sim.kernel.plugin_errors import place_of
from feitian_sim.services.odps import errors
from feitian_sim.services.odps.catalogue import ProjectCatalogue
from feitian_sim.services.odps.config import PROGRAM_STATEMENT
from feitian_sim.services.odps.costs import compute_operator_time_ns, compute_time_ns
from feitian_sim.services.odps.errors import OdpsError
from feitian_sim.services.odps.sql import statements as s
from feitian_sim.services.odps.sql.catalogue import Column
from feitian_sim.services.odps.sql.errors import suggest_name
from feitian_sim.services.odps.sql.operators import Operator, RowCount
from feitian_sim.services.odps.sql.stages import QueryPlan, Stage, StageInput, TableInput
from feitian_sim.services.odps.stage_program import DataStage, Taken, Target

_MAP, _REDUCE = "map", "reduce"
#: Size of what a pair has beside its key and value.
_PAIR_BYTES = 8


@runtime_checkable
class MapReduceProgram(Protocol):
    """A user's MapReduce program over a table. Both methods must be pure, since failed tasks are rerun."""

    def map(self, row: Mapping[str, Any]) -> Iterable[tuple[Any, Any]]:
        """Pairs of key and value for a row of the input table."""
        ...

    def reduce(self, key: Any, values: Sequence[Any]) -> Iterable[Sequence[Any]]:
        """Rows of the output table for a key and all its values."""
        ...


class Pairs:
    """Key-value pairs output by a map task. See :class:`~feitian_sim.fuxi.job.data_program.Content`."""

    def __init__(self, pairs: Sequence[tuple[str, Any, Any]]) -> None:
        #: The key as text, by which pairs are partitioned and sorted; the key; the value.
        self.pairs = pairs
        self.size_bytes = sum(_PAIR_BYTES + len(text) + len(repr(value)) for text, _, value in pairs)

    def select_part(self, _: Pattern, number: int, parts: int) -> Pairs:
        """Return the pairs whose keys hash to partition ``number`` of ``parts``."""
        return Pairs([pair for pair in self.pairs if crc32(pair[0].encode()) % parts == number])


class ProgramStage(DataStage):
    """Runs the map stage or the reduce stage of a user-defined MapReduce program."""

    def __init__(self, own: MapReduceProgram, *stage: Any) -> None:
        super().__init__(*stage)
        self._own = own

    def run(self, instance: InstanceView, files: Sequence[tuple[Split, Any]], taken: Taken) -> DataOutput:
        """See :class:`~feitian_sim.fuxi.job.data_program.DataProgram`."""
        (source,) = self.stage.inputs
        taken_bytes = sum(part.size_bytes for parts in taken.values() for part in parts)
        compute_ns = compute_time_ns(self._costs, self.read_bytes(instance), taken_bytes)
        try:
            if isinstance(source, TableInput):
                rows = self._read_splits(source, files).to_pylist()
                pairs = [(repr(key), key, value) for row in rows for key, value in self._own.map(row)]
                return DataOutput(compute_ns, Pairs(pairs))
            assert self._target is not None, "a program writes to a table"
            pair_count = sum(len(part.pairs) for parts in taken.values() for part in parts)
            counts = {operator.rows: pair_count for operator in self.stage.operators}
            compute_ns += compute_operator_time_ns(self._costs, self.stage, counts)
            return self._build_output(compute_ns, self._reduce(taken, self._target), self._target)
        except (TypeError, ValueError, pa.ArrowException) as error:
            if any(frame.f_code.co_name in (_MAP, _REDUCE) for frame, _ in walk_tb(error.__traceback__)):
                # A bug in the program, not a row that does not fit: it ends the run, which names its line.
                raise
            method = _MAP if isinstance(source, TableInput) else _REDUCE
            raise SimulatedError(f"{place_of(self._own, method)}: {type(self._own).__name__}.{method}: {error}") from None

    def _reduce(self, taken: Taken, target: Target) -> pa.Table:
        pairs = [pair for parts in taken.values() for part in parts for pair in part.pairs]
        pairs.sort(key=lambda pair: pair[0])
        rows: list[tuple[Any, ...]] = []
        for _, group in groupby(pairs, key=lambda pair: pair[0]):
            same = list(group)
            rows += [tuple(row) for row in self._own.reduce(same[0][1], [value for _, _, value in same])]
        names = [name for name, _ in target.columns]
        for row in rows:
            if len(row) != len(names):
                raise ValueError(f"a row has {len(row)} values, and the output table {len(names)} columns: {row!r}")
        columns = [pa.array([row[at] for row in rows]) for at in range(len(names))]
        return pa.table(columns, names=names)


def plan_of(
    text: str, catalogue: ProjectCatalogue, programs: Mapping[str, Any]
) -> tuple[s.Insert, QueryPlan, MapReduceProgram] | None:
    """Compile a ``jar`` statement into (insert statement, plan, program); return None for any other text.

    Raises :class:`OdpsError`.
    """
    found = PROGRAM_STATEMENT.match(text)
    if found is None:
        return None
    reference, source, target = found[1], found[2].lower(), found[3].lower()
    try:
        own = programs[reference]
    except KeyError:
        raise OdpsError(errors.SEMANTICS, f"{reference} is not among the files that the scenario names") from None
    tables = []
    for name in (source, target):
        table = catalogue.find_schema(name)
        if table is None:
            raise OdpsError(errors.NO_TABLE, f"there is no table {name}{suggest_name(name, catalogue.list_names())}")
        tables.append(table)
    if tables[1].partitioned_by:
        raise OdpsError(errors.SEMANTICS, f"{target} is partitioned: a program writes to a table without partitions")
    statistics = catalogue.find_statistics(source)
    size_bytes = float(catalogue.used[source].size_bytes)
    columns = tuple(column.name for column in tables[0].all_columns)
    pairs = (Column("key", "STRING"), Column("value", "STRING"))
    rows = float(statistics.rows if statistics is not None else 0)
    stages = (
        Stage(
            name=_MAP,
            inputs=(TableInput("rows", source, columns),),
            sql="",
            columns=pairs,
            shuffle_by=("key",),
            single=False,
            rows_estimate=rows,
            bytes_estimate=size_bytes,
        ),
        Stage(
            name=_REDUCE,
            inputs=(StageInput("pairs", _MAP, "shuffle"),),
            sql="",
            columns=tables[1].columns,
            shuffle_by=(),
            single=False,
            rows_estimate=rows,
            bytes_estimate=size_bytes,
            operators=(Operator("compare", RowCount(rows, relation="pairs")),),
        ),
    )
    query = s.Query(None, tables[1].columns)  # type: ignore[arg-type]
    return s.Insert(target, query, overwrite=True), QueryPlan(stages, tables[1].columns, False), own
