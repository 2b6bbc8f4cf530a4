"""Builds a query's Fuxi job: each stage becomes a task."""

from collections.abc import Mapping
from dataclasses import dataclass, replace

import numpy as np

from feitian_sim.fuxi.job.data_program import JobCommitter
from feitian_sim.fuxi.job.description import SortConfig
from feitian_sim.fuxi.job.external_sort import ExternalSort
from feitian_sim.fuxi.job.plan import EdgePlan, JobPlan, TaskPlan
from feitian_sim.fuxi.resources import Vector
from feitian_sim.services.odps.config import OdpsConfig
from feitian_sim.services.odps.costs import compute_operator_time_ns, compute_time_ns, estimate_rows
from feitian_sim.services.odps.map_reduce import MapReduceProgram, ProgramStage
from feitian_sim.services.odps.sql.skew import compute_instance_shares
from feitian_sim.services.odps.sql.stages import QueryPlan, Stage, StageInput, TableInput
from feitian_sim.services.odps.stage_program import DataStage, SizedStage, TableFile, Target, choose_pattern
from feitian_sim.services.odps.stored_table import StoredTable, sum_scanned_bytes


@dataclass(frozen=True, slots=True)
class StageCost:
    """Expected cost of a query stage: task instance count, bytes read, and mean and maximum CPU time each."""

    instances: int
    read_bytes: int
    compute_ns: int
    max_compute_ns: int


class JobBuilder:
    """Builds Fuxi jobs from query plans. ``vector``: the resources of a worker."""

    def __init__(self, config: OdpsConfig, vector: Vector) -> None:
        self._config = config
        self._vector = vector

    def estimate_costs(self, plan: QueryPlan, tables: Mapping[str, StoredTable]) -> dict[Stage, StageCost]:
        """The expected cost of each stage, by the statistics of the tables."""
        stages = {stage.name: stage for stage in plan.stages}
        stage_costs: dict[Stage, StageCost] = {}
        for stage in plan.stages:
            count = stage.instances
            scanned = sum_scanned_bytes(stage, tables)
            taken = np.zeros(count, dtype=np.int64)
            for stage_input in stage.inputs:
                if isinstance(stage_input, StageInput):
                    source, pattern = stages[stage_input.stage], choose_pattern(stage, stage_input)
                    skew = source.shuffle_skew if pattern == "shuffle" else source.output_skew
                    shares = (1.0,) if pattern == "broadcast" else compute_instance_shares(skew, count) or (1 / count,)
                    taken += (source.bytes_estimate * np.array(shares)).astype(np.int64)
            times_ns = [
                compute_time_ns(self._config.costs, scanned // count, taken_bytes)
                + compute_operator_time_ns(self._config.costs, stage, estimate_rows(stage, instance))
                for instance, taken_bytes in enumerate(taken.tolist())
            ]
            stage_costs[stage] = StageCost(count, scanned + sum(taken.tolist()), sum(times_ns) // count, max(times_ns))
        return stage_costs

    def read_bytes(self, plan: QueryPlan, tables: Mapping[str, StoredTable]) -> int:
        """Return the table bytes that a query reads, counting only the partitions and columns that it needs."""
        return sum(sum_scanned_bytes(stage, tables) for stage in plan.stages)

    def _plan_external_sort(self, stage: Stage) -> ExternalSort | None:
        """Return how a stage that sorts its shuffled input spills what exceeds the memory of a worker."""
        sorts = any(operator.kind == "compare" and operator.limit is None for operator in stage.operators)
        if not sorts or not stage.select_inputs("shuffle"):
            return None
        defaults = SortConfig()
        return ExternalSort(
            memory_bytes=max(1, int(self._config.worker.memory * defaults.memory)),
            fan_in=defaults.fan_in,
            read_bytes=defaults.read,
            part_bytes=0,
            moves=1,
        )

    def build_job(
        self,
        name: str,
        plan: QueryPlan,
        tables: Mapping[str, StoredTable],
        *,
        folder: str,
        committer: JobCommitter,
        target: Target | None = None,
        own: MapReduceProgram | None = None,
    ) -> JobPlan:
        """Build the Fuxi job that computes a query and writes its result to a Pangu folder."""
        places = {stage.name: number for number, stage in enumerate(plan.stages)}
        by_size = any(not stored.table.has_rows for stored in tables.values())
        sources = {stage.name: stage for stage in plan.stages}
        tasks: list[TaskPlan] = []
        for stage in plan.stages:
            is_last = stage is plan.stages[-1]
            files: dict[str, TableFile] = {}
            for source in stage.inputs:
                if isinstance(source, TableInput):
                    for path, file in tables[source.table.lower()].select_files(source).items():
                        # Several inputs may read the same file.
                        there = files.get(path)
                        files[path] = file if there is None else replace(file, inputs=(*there.inputs, *file.inputs))
            count = stage.instances
            total_bytes = sum(max(1, file.size_bytes) for file in files.values())
            tasks.append(
                TaskPlan(
                    stage.name,
                    count,
                    self._vector,
                    edges=_build_edges(stage, places, sources, count),
                    files=tuple(files),
                    split_bytes=max(1, -(-total_bytes // count)) if files else 0,
                    combines_splits=True,
                    sort=self._plan_external_sort(stage),
                    output_path=folder if is_last else "",
                    program=self._build_program(stage, tables, files, sources, by_size, target if is_last else None, own),
                )
            )
        return JobPlan(name, tuple(tasks), committer=committer)

    def _build_program(
        self,
        stage: Stage,
        tables: Mapping[str, StoredTable],
        files: Mapping[str, TableFile],
        sources: Mapping[str, Stage],
        by_size: bool,
        target: Target | None,
        own: MapReduceProgram | None,
    ) -> SizedStage:
        stored_bytes = sum(file.size_bytes for file in files.values())
        read_bytes = sum_scanned_bytes(stage, tables)
        width = read_bytes / stored_bytes if stored_bytes else 0.0
        if by_size:
            return SizedStage(stage, self._config, width)
        types = {scan.name: tables[scan.table.lower()].types for scan in stage.scans}
        parts = stage, self._config, width, files, types, sources, target
        return DataStage(*parts) if own is None else ProgramStage(own, *parts)


def _build_edges(
    stage: Stage, places: Mapping[str, int], sources: Mapping[str, Stage], instances: int
) -> tuple[EdgePlan, ...]:
    """Return a stage's edges from earlier stages. A stage read twice with the same pattern gets one edge."""
    edges = []
    for source in stage.inputs:
        if isinstance(source, StageInput):
            pattern = choose_pattern(stage, source)
            shares = (
                compute_instance_shares(sources[source.stage].shuffle_skew, instances) if pattern == "shuffle" else ()
            )
            edges.append(EdgePlan(places[source.stage], pattern=pattern, shares=shares))
    return tuple(dict.fromkeys(edges))
