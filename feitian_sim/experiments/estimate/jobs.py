"""Estimate of loads of jobs: how many instances, and the wall time of each."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from math import ceil, inf
from typing import Any, NamedTuple

from feitian_sim.experiments.estimate.services import active_s
from feitian_sim.kernel import SECOND, ScenarioError
from feitian_sim.kernel.data_files import find_data_file
from feitian_sim.scenario.load import Loaded

JOB_LOADS = ("fuxi-jobs", "fuxi-trace")

# Wall seconds per instance, with its share of its worker's, its task's and its job's, as those of `estimate`.
_PER_INSTANCE_S = 300e-6
#: Simulated seconds that a job takes to start its master and workers.
_START_S = 15.0
# A row of a trace is not read for an estimate: bytes of a row, packed and plain, and instances of one (Alibaba, 2018).
_PACKED_ROW_BYTES, _ROW_BYTES = 7, 45
_INSTANCES_PER_ROW = 48


class _Shape(NamedTuple):
    """The size of a job; seconds are simulated."""

    instances: float
    #: What the job takes at least.
    time_s: float = 0.0
    #: For how long it keeps a core busy.
    core_s: float = 0.0
    #: What one instance of each task takes, one after the other.
    path_s: float = 0.0


def job_operations(load: Any, loaded: Loaded, duration_s: float) -> tuple[float, float]:
    """Instances of a load in one run, and the wall seconds that each takes."""
    if load.kind == "fuxi-trace":
        return _replayed(load, loaded) * load.sample, _PER_INSTANCE_S
    span_s = active_s(load, duration_s)
    total = sum(choice.weight for choice in load.jobs)
    shapes = [(choice.weight / total, _shape(choice.job, loaded.scenario)) for choice in load.jobs]
    if load.arrival is not None:
        jobs = load.arrival.rate * span_s
    else:
        took_s = sum(weight * shape.time_s for weight, shape in shapes) + _START_S
        jobs = load.client_count(loaded.scenario.cluster.server_count) * max(1.0, span_s / took_s)
    jobs = jobs if load.limit is None else min(jobs, load.limit)
    # Jobs wait for each other where all cores are in use.
    core_s = sum(weight * shape.core_s for weight, shape in shapes)
    jobs = min(jobs, _cores(loaded.scenario) * span_s / core_s) if core_s else jobs
    return jobs * sum(weight * shape.instances for weight, shape in shapes), _PER_INSTANCE_S


def jobs_end_s(load: Any, scenario: Any) -> float:
    """The end of the last job of a load with a limit, in simulated seconds after the load's start; else infinity."""
    if load.limit is None:
        return inf
    total = sum(choice.weight for choice in load.jobs)
    took_s = sum(choice.weight / total * _shape(choice.job, scenario).time_s for choice in load.jobs) + _START_S
    if load.arrival is not None:
        return float(load.limit / load.arrival.rate + took_s)
    return float(ceil(load.limit / max(1, load.client_count(scenario.cluster.server_count))) * took_s)


def jobs_settle_s(load: Any, scenario: Any) -> float:
    """Simulated seconds until the mean client's job has ended one instance of each task; 0 for other loads."""
    if load.kind != "fuxi-jobs":
        return 0.0
    total = sum(choice.weight for choice in load.jobs)
    path_s = sum(choice.weight / total * _shape(choice.job, scenario).path_s for choice in load.jobs)
    return float(load.ramp / 2 / SECOND + _START_S + path_s)


def _replayed(load: Any, loaded: Loaded) -> float:
    rows = 0.0
    for name in load.file:
        try:
            path = find_data_file(name, loaded.base_dir, loaded.data_dirs)
        except ScenarioError:
            continue
        rows += path.stat().st_size / (_PACKED_ROW_BYTES if path.suffix == ".gz" else _ROW_BYTES)
    return rows * _INSTANCES_PER_ROW


def _cores(scenario: Any) -> float:
    return float(sum(kind.count * kind.machine.cores for kind in scenario.cluster.kinds))


def _shape(job: Any, scenario: Any) -> _Shape:
    if job.kind in ("wordcount", "terasort"):
        # One wave of instances after the other, where there are fewer workers than instances.
        instances, each_s = job.maps + job.reduces, job.time.expected() / SECOND
        waves = 2 * ceil(1 / job.workers_per_instance)
        return _Shape(instances, waves * each_s, instances * each_s * job.cpu, 2 * each_s)
    if job.kind in ("file", "own"):
        return _Shape(1.0)
    cores = _cores(scenario)
    instances = time_s = core_s = path_s = read_bytes = 0.0
    for task in _tasks(job):
        count, each_s = task.instances or len(task.times) or 1, task.time.expected() / SECOND
        if task.input is not None and scenario.pangu is not None:
            read_bytes = _read_bytes(task.input.files, scenario.pangu.dataset)
            count = task.instances or ceil(read_bytes / (task.input.split or scenario.pangu.chunk_size)) or 1
        # A later task is taken to get as many bytes as the one before it.
        each_s += read_bytes / count * 8 / task.rate if task.rate else 0.0
        instances += count
        core_s += count * each_s * task.resources.cpu
        time_s += each_s * max(1.0, count * task.resources.cpu / cores, count / (task.workers or count))
        path_s += each_s
    return _Shape(instances, time_s, core_s, path_s)


def _tasks(job: Any) -> Iterable[Any]:
    described = job if job.kind == "dag" else job.job("sort", None) if job.kind == "sort" else job.job()
    tasks: Iterable[Any] = described.tasks.values()
    return tasks


def _read_bytes(files: Sequence[str], dataset: Any) -> float:
    """The bytes of a task's files, as if each were one of the dataset, or a pattern all of it."""
    if dataset is None:
        return 0.0
    return float(sum(dataset.bytes if "*" in file else dataset.file_size.expected() for file in files))
