"""Programs of a query's tasks: what the task instances of a stage read, compute and write.

If the tables have actual rows, an instance runs its stage's SQL over its input. If they have only statistics, its CPU
time and output size come from the estimates.
"""

from collections.abc import Mapping, Sequence
from typing import Any
from urllib.parse import quote

import pyarrow as pa
import pyarrow.compute as pc

from feitian_sim.fuxi.job.data_program import DataOutput
from feitian_sim.fuxi.job.description import Pattern
from feitian_sim.fuxi.job.program import InstanceView
from feitian_sim.fuxi.job.split import Split
from feitian_sim.kernel import ScenarioError, SimulatedError, record
from feitian_sim.services.odps.config import OdpsConfig
from feitian_sim.services.odps.costs import (
    compute_operator_time_ns,
    compute_time_ns,
    estimate_rows,
    map_join_error,
    run_and_count_rows,
)
from feitian_sim.services.odps.rows import Rows
from feitian_sim.services.odps.sql.errors import SqlError, build_internal_error
from feitian_sim.services.odps.sql.skew import compute_instance_shares
from feitian_sim.services.odps.sql.stages import Stage, StageInput, TableInput
from feitian_sim.services.odps.sql.types import parse_arrow_type

#: What an instance has read of earlier stages.
Taken = Mapping[tuple[str, Pattern], Sequence[Any]]


def choose_pattern(stage: Stage, stage_input: StageInput) -> Pattern:
    """Return how an earlier stage's rows reach this stage; always broadcast if it has one task instance."""
    return "broadcast" if stage.single else stage_input.exchange


@record
class TableFile:
    """A table file that a stage reads: the stage inputs that use it, its size, and its partition values."""

    inputs: tuple[str, ...]
    size_bytes: int
    values: tuple[tuple[str, str], ...] = ()


@record
class Target:
    """The table that a query writes to: its column types, and its static and dynamic partition columns."""

    columns: tuple[tuple[str, str], ...]
    #: The partition's values as far as the statement gives them.
    fixed: tuple[str, ...] = ()
    #: Names of the remaining partition columns, whose values are the last columns of the rows.
    dynamic: tuple[str, ...] = ()


class SizedStage:
    """The program of a stage that is simulated from size estimates only, without actual rows.

    ``width``: the fraction of the table's bytes taken up by the columns that the stage reads.
    """

    def __init__(self, stage: Stage, config: OdpsConfig, width: float) -> None:
        self.stage = stage
        self._config = config
        self._costs = config.costs
        self._width = width

    def read_bytes(self, instance: InstanceView) -> int:
        """Return the bytes that a task instance reads from table files, counting only the columns it needs."""
        return int(self._width * sum(split.length_bytes for split in instance.files))

    def compute_ns(self, instance: InstanceView) -> int:
        """Return a task instance's CPU time, from the bytes that it reads and the estimated rows of its operators."""
        operators_ns = compute_operator_time_ns(self._costs, self.stage, estimate_rows(self.stage, instance.number))
        return operators_ns + compute_time_ns(self._costs, self.read_bytes(instance), sum(instance.taken.values()))

    def output_bytes(self, instance: InstanceView) -> int:
        """Return a task instance's share of the stage's estimated output bytes, allowing for key skew."""
        if shares := compute_instance_shares(self.stage.output_skew, instance.instances):
            return max(1, int(self.stage.bytes_estimate * shares[instance.number]))
        return max(1, int(self.stage.bytes_estimate) // instance.instances)


class DataStage(SizedStage):
    """The program of a stage that runs its SQL over actual rows.

    ``files``: the files of its tables, by path. ``types``: the column types of each table input. ``target``: the output
    table, set only for the last stage of a statement that writes to a table.
    """

    def __init__(
        self,
        stage: Stage,
        config: OdpsConfig,
        width: float,
        files: Mapping[str, TableFile],
        types: Mapping[str, Mapping[str, str]],
        sources: Mapping[str, Stage],
        target: Target | None = None,
    ) -> None:
        super().__init__(stage, config, width)
        self._files = files
        self._types = types
        self._sources = sources
        self._target = target

    def run(self, instance: InstanceView, files: Sequence[tuple[Split, Any]], taken: Taken) -> DataOutput:
        """See :class:`~feitian_sim.fuxi.job.data_program.DataProgram`. An error fails only this task instance."""
        try:
            return self._run(instance, files, taken)
        except SimulatedError, ScenarioError:
            raise
        except SqlError as error:
            raise SimulatedError(str(error)) from None
        except Exception as error:
            raise SimulatedError(str(build_internal_error(error))) from None

    def _run(self, instance: InstanceView, files: Sequence[tuple[Split, Any]], taken: Taken) -> DataOutput:
        relations: dict[str, pa.Table] = {}
        for stage_input in self.stage.inputs:
            if isinstance(stage_input, TableInput):
                relations[stage_input.name] = self._read_splits(stage_input, files)
            else:
                relations[stage_input.name] = self._concatenate_input(stage_input, taken)
        broadcast = [relations[source.name] for source in self.stage.select_inputs("broadcast")]
        broadcast_bytes = sum(Rows(side).size_bytes for side in broadcast)
        if error := map_join_error(self._config, self.stage, sum(map(len, broadcast)), broadcast_bytes):
            raise SimulatedError(error)
        table, counts = run_and_count_rows(self.stage, instance.number, relations)
        taken_bytes = sum(part.size_bytes for parts in taken.values() for part in parts)
        compute_ns = compute_time_ns(self._costs, self.read_bytes(instance), taken_bytes)
        compute_ns += compute_operator_time_ns(self._costs, self.stage, counts)
        if self._target is None:
            return DataOutput(compute_ns, Rows(table, self.stage.shuffle_by))
        return self._build_output(compute_ns, table, self._target)

    def _read_splits(self, scan: TableInput, files: Sequence[tuple[Split, Any]]) -> pa.Table:
        """Return the rows in a task instance's file splits of a table, with the partition columns filled in."""
        types = self._types[scan.name]
        schema = pa.schema([(name.lower(), parse_arrow_type(types[name.lower()])) for name in scan.columns])
        parts = [schema.empty_table()]
        for split, rows in files:
            file = self._files[split.path]
            if scan.name not in file.inputs:
                continue
            table = rows.slice_byte_range(split.offset_bytes, split.length_bytes, file.size_bytes)
            values = dict(file.values)
            columns = [
                pa.array([values[field.name]] * table.num_rows, pa.string()).cast(field.type)
                if field.name in values
                else table.column(field.name)
                for field in schema
            ]
            parts.append(pa.table(columns, schema=schema))
        return pa.concat_tables(parts)

    def _concatenate_input(self, stage_input: StageInput, taken: Taken) -> pa.Table:
        parts = [part.table for part in taken.get((stage_input.stage, choose_pattern(self.stage, stage_input)), ())]
        if not parts:
            columns = self._sources[stage_input.stage].columns
            return pa.schema([(column.name, parse_arrow_type(column.type)) for column in columns]).empty_table()
        # An empty output may have the null type where the others have a real one.
        return pa.concat_tables(parts, promote_options="permissive")

    def _build_output(self, compute_ns: int, table: pa.Table, target: Target) -> DataOutput:
        """Convert rows to the target table's format: columns matched by position, one file per partition."""
        own = len(target.columns)
        try:
            columns = [
                column.cast(parse_arrow_type(kind))
                for column, (_, kind) in zip(table.columns[:own], target.columns, strict=True)
            ]
        except pa.ArrowInvalid as error:
            raise SimulatedError(f"a row does not fit into the table: {error}") from None
        rows = pa.table(columns, names=[name for name, _ in target.columns])
        if not target.dynamic:
            return DataOutput(compute_ns, Rows(rows), ((format_partition_suffix(target.fixed), Rows(rows)),))
        keys = pa.table([column.cast(pa.string()) for column in table.columns[own:]], names=list(target.dynamic))
        for name in target.dynamic:
            if keys.column(name).null_count:
                raise SimulatedError(f"a row has NULL for the partition column {name}")
        files: list[tuple[str, Rows]] = []
        for key in (
            keys.group_by(list(target.dynamic))
            .aggregate([])
            .sort_by([(name, "ascending") for name in target.dynamic])
            .to_pylist()
        ):
            mask = None
            for name in target.dynamic:
                same = pc.equal(keys.column(name), key[name])
                mask = same if mask is None else pc.and_(mask, same)
            values = (*target.fixed, *(str(key[name]) for name in target.dynamic))
            files.append((format_partition_suffix(values), Rows(rows.filter(mask))))
        return DataOutput(compute_ns, Rows(rows), tuple(files))


def format_partition_suffix(values: Sequence[str]) -> str:
    """Return the file name suffix that encodes these partition values."""
    return "".join(f",{quote(value, safe='')}" for value in values)
