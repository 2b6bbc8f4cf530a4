"""Estimates the CPU time that it takes to simulate a generated job, from a count of its instances and transfers."""

from collections.abc import Mapping
from typing import Any

from feitian_sim.fuxi.config import FuxiConfig
from feitian_sim.fuxi.job.description import JobDescription, TaskConfig
from feitian_sim.fuxi.loads.config import FuxiJobsLoad
from feitian_sim.fuxi.loads.custom_jobs import OwnJob
from feitian_sim.fuxi.loads.job_templates import JobFile, PaperJob, SortJob
from feitian_sim.kernel import Simulation
from feitian_sim.kernel.portable_math import sum_sequentially
from feitian_sim.pangu.config.cell import PanguConfig

#: Orders of magnitude in CPU seconds: an instance and a transfer in the explicit model, and in the batched one, where
#: instances without data cost next to nothing. Measured with three-stage jobs on 60 and 1,000 machines.
_EXPLICIT_S = 0.15e-3, 0.8e-3
_BATCHED_S = 0.0, 0.15e-3
#: A job whose class may not be loaded is taken to move data all over the cluster, as those did for 17 to 30 ms a server.
_UNKNOWN_PER_SERVER_S = 15e-3
#: The fewest legs of a consumer's sampled shuffle.
_SAMPLED_FETCHES = 10


def estimate_job_s(
    load: FuxiJobsLoad, fuxi: FuxiConfig, pangu: PanguConfig | None, servers: int, programs: Mapping[str, Any]
) -> float:
    """Return the mean CPU seconds of a job of a load. Jobs in files count as free."""
    total_s = 0.0
    for choice in load.jobs:
        job = choice.job
        draws = Simulation(0).stream("estimate")
        if isinstance(job, JobFile):
            continue
        if isinstance(job, OwnJob) and job.key not in list(programs):
            if pangu is not None and pangu.dataset is not None and not fuxi.is_batched:
                total_s += choice.weight * servers * _UNKNOWN_PER_SERVER_S
            continue
        if isinstance(job, OwnJob):
            described = job.build_job(programs[job.key], 0, draws)
        elif isinstance(job, PaperJob | SortJob):
            described = job.build_job(job.kind, draws)
        else:
            described = job if isinstance(job, JobDescription) else job.build_job()
        total_s += choice.weight * _estimate_s(described, fuxi, pangu, servers)
    return total_s / sum_sequentially(choice.weight for choice in load.jobs)


def _count_splits(task: TaskConfig, pangu: PanguConfig | None, split_bytes: int | None = None) -> float:
    """Return the splits of a task's input, by default its chunks. A path with a wildcard counts as one file."""
    if task.input is None or pangu is None or pangu.dataset is None:
        return 0.0
    size_bytes = task.input.bytes or len(task.input.files) * pangu.dataset.file_size.compute_mean()
    return size_bytes / (split_bytes or pangu.chunk_size)


def _estimate_s(job: JobDescription, fuxi: FuxiConfig, pangu: PanguConfig | None, servers: int) -> float:
    instances = {
        name: task.instances or len(task.times) or _count_splits(task, pangu, task.input.split if task.input else None)
        for name, task in job.tasks.items()
    }
    transfers = sum_sequentially(_count_splits(task, pangu) for task in job.tasks.values())
    for name, task in job.tasks.items():
        for source, edge in task.after.items():
            output = job.tasks[source].output
            if edge.pattern not in ("shuffle", "broadcast") or not (output.ratio or output.bytes.compute_mean()):
                continue
            pairs = instances[name] * min(instances[source], servers)
            if not fuxi.is_batched and pairs <= fuxi.jobs.shuffle.bundle_above:
                transfers += pairs
            elif fuxi.is_batched and pangu is not None:
                transfers += min(pairs, _SAMPLED_FETCHES * instances[name])
    instance_s, transfer_s = _BATCHED_S if fuxi.is_batched else _EXPLICIT_S
    return sum_sequentially(instances.values()) * instance_s + transfers * transfer_s
