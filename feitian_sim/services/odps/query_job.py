"""Builds a query's Fuxi job: each stage becomes a task, with parallelism sized to its data."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, replace

import numpy as np

from feitian_sim.fuxi.job.data_program import JobCommitter
from feitian_sim.fuxi.job.plan import EdgePlan, JobPlan, TaskPlan
from feitian_sim.fuxi.resources import Vector
from feitian_sim.services.odps.config import OdpsConfig
from feitian_sim.services.odps.map_reduce import MapReduceProgram, ProgramStage
from feitian_sim.services.odps.sql.skew import instance_shares
from feitian_sim.services.odps.sql.stages import QueryPlan, Stage, StageInput, TableInput
from feitian_sim.services.odps.stage_program import DataStage, SizedStage, TableFile, Target, compute_time_ns, pattern_of
from feitian_sim.services.odps.stored_table import StoredTable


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

    def instances(self, plan: QueryPlan, tables: Mapping[str, StoredTable]) -> dict[str, int]:
        """Return the number of parallel task instances for each query stage."""
        found: dict[str, int] = {}
        stages = {stage.name: stage for stage in plan.stages}
        for stage in plan.stages:
            scans = [source for source in stage.inputs if isinstance(source, TableInput)]
            taken = [source for source in stage.inputs if isinstance(source, StageInput)]
            beside = next((source for source in taken if source.exchange == "one-to-one"), None)
            if stage.single:
                found[stage.name] = 1
            elif scans:
                read_bytes = sum(self._scanned_bytes(scan, tables) for scan in scans)
                found[stage.name] = max(1, -(-read_bytes // self._config.split))
            elif beside is not None:
                found[stage.name] = found[beside.stage]
            elif self._config.exchange_instances is not None:
                found[stage.name] = self._config.exchange_instances
            else:
                dealt_bytes = sum(
                    int(stages[source.stage].bytes_estimate) for source in taken if source.exchange == "shuffle"
                )
                wanted = -(-dealt_bytes // self._config.exchange_split)
                found[stage.name] = min(self._config.max_instances, max(1, wanted))
        return found

    def costs(self, plan: QueryPlan, tables: Mapping[str, StoredTable]) -> dict[Stage, StageCost]:
        """The expected cost of each stage, by the statistics of the tables."""
        counts = self.instances(plan, tables)
        stages = {stage.name: stage for stage in plan.stages}
        found: dict[Stage, StageCost] = {}
        for stage in plan.stages:
            count = counts[stage.name]
            scanned = 0
            taken = np.zeros(count, dtype=np.int64)
            for stage_input in stage.inputs:
                if isinstance(stage_input, TableInput):
                    scanned += self._scanned_bytes(stage_input, tables)
                else:
                    source, pattern = stages[stage_input.stage], pattern_of(stage, stage_input)
                    skew = source.shuffle_skew if pattern == "shuffle" else source.output_skew
                    shares = (1.0,) if pattern == "broadcast" else instance_shares(skew, count) or (1 / count,)
                    taken += (source.bytes_estimate * np.array(shares)).astype(np.int64)
            total = sum(taken.tolist())
            mean_ns = compute_time_ns(self._config.costs, scanned // count, total // count)
            max_ns = compute_time_ns(self._config.costs, scanned // count, int(taken.max()))
            found[stage] = StageCost(count, scanned + total, mean_ns, max_ns)
        return found

    def read_bytes(self, plan: QueryPlan, tables: Mapping[str, StoredTable]) -> int:
        """Return the table bytes that a query reads, counting only the partitions and columns that it needs."""
        scans = [source for stage in plan.stages for source in stage.inputs if isinstance(source, TableInput)]
        return sum(self._scanned_bytes(scan, tables) for scan in scans)

    def _scanned_bytes(self, scan: TableInput, tables: Mapping[str, StoredTable]) -> int:
        stored = tables[scan.table.lower()]
        return int(stored.width(scan.columns) * sum(file.size_bytes for file in stored.files_for(scan).values()))

    def job(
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
        counts = self.instances(plan, tables)
        places = {stage.name: number for number, stage in enumerate(plan.stages)}
        by_size = any(not stored.table.has_rows for stored in tables.values())
        sources = {stage.name: stage for stage in plan.stages}
        tasks: list[TaskPlan] = []
        for stage in plan.stages:
            is_last = stage is plan.stages[-1]
            files: dict[str, TableFile] = {}
            for source in stage.inputs:
                if isinstance(source, TableInput):
                    for path, file in tables[source.table.lower()].files_for(source).items():
                        # Several inputs may read the same file.
                        there = files.get(path)
                        files[path] = file if there is None else replace(file, inputs=(*there.inputs, *file.inputs))
            count = counts[stage.name]
            total_bytes = sum(max(1, file.size_bytes) for file in files.values())
            tasks.append(
                TaskPlan(
                    stage.name,
                    count,
                    self._vector,
                    edges=_edges(stage, places, sources, count),
                    files=tuple(files),
                    split_bytes=max(1, -(-total_bytes // count)) if files else 0,
                    output_path=folder if is_last else "",
                    program=self._program(stage, tables, files, sources, by_size, target if is_last else None, own),
                )
            )
        return JobPlan(name, tuple(tasks), committer=committer)

    def _program(
        self,
        stage: Stage,
        tables: Mapping[str, StoredTable],
        files: Mapping[str, TableFile],
        sources: Mapping[str, Stage],
        by_size: bool,
        target: Target | None,
        own: MapReduceProgram | None,
    ) -> SizedStage:
        scans = [source for source in stage.inputs if isinstance(source, TableInput)]
        stored_bytes = sum(file.size_bytes for file in files.values())
        read_bytes = sum(self._scanned_bytes(scan, tables) for scan in scans)
        width = read_bytes / stored_bytes if stored_bytes else 0.0
        if by_size:
            return SizedStage(stage, self._config.costs, width)
        types = {scan.name: tables[scan.table.lower()].types for scan in scans}
        parts = stage, self._config.costs, width, files, types, sources, target
        return DataStage(*parts) if own is None else ProgramStage(own, *parts)


def _edges(stage: Stage, places: Mapping[str, int], sources: Mapping[str, Stage], instances: int) -> tuple[EdgePlan, ...]:
    """Return a stage's edges from earlier stages. A stage read twice with the same pattern gets one edge."""
    edges = []
    for source in stage.inputs:
        if isinstance(source, StageInput):
            pattern = pattern_of(stage, source)
            shares = instance_shares(sources[source.stage].shuffle_skew, instances) if pattern == "shuffle" else ()
            edges.append(EdgePlan(places[source.stage], pattern=pattern, shares=shares))
    return tuple(dict.fromkeys(edges))
