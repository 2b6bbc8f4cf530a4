"""Converts trace jobs to runnable plans, with instance times, cores and bytes of memory. Pure.

Depending on its format, a trace gives the duration of a whole task or of an instance (see ``traces``). If each worker
runs k instances in sequence, an instance takes 1/k of the task's duration. Memory given as a share of a machine becomes
the same share of a simulated machine, so that a trace fills larger machines as it filled its own. A task reads its input
from the dataset if there is one (:mod:`.trace_inputs`); otherwise reading only takes time.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass

from feitian_sim.fuxi.job.plan import EdgePlan, JobPlan, TaskPlan
from feitian_sim.fuxi.loads.config import FuxiTraceLoad
from feitian_sim.fuxi.loads.trace_inputs import Inputs
from feitian_sim.fuxi.resources import CPU, MEMORY, Dimensions, Vector, fits, gpus_requested
from feitian_sim.kernel.units import bytes_per_s
from feitian_sim.workloads.trace_span import AFTER_THE_END
from feitian_sim.workloads.traces import FORMATS, TraceAccount, TraceJob, TraceTask
from feitian_sim.workloads.traces.job import WHOLE_MACHINE_PPM

TOO_LARGE = "asks for more than a machine has"


@dataclass(frozen=True, slots=True)
class MachineSize:
    """The capacity of each machine kind, and the memory size that a trace's memory shares refer to.

    If machines differ, ``memory_bytes`` is the memory of the largest.
    """

    dimensions: Dimensions
    memory_bytes: int
    machines: tuple[Vector, ...]


@dataclass(frozen=True, slots=True)
class TraceArrival:
    """A trace job's plan and its arrival time, relative to the start of the load."""

    after_ns: int
    plan: JobPlan


def arrivals_of(
    jobs: Sequence[TraceJob],
    config: FuxiTraceLoad,
    size: MachineSize,
    account: TraceAccount,
    prefix: str,
    inputs: Inputs | None = None,
    end_ns: int | None = None,
) -> list[TraceArrival]:
    """Return the arrival time and plan of each job, in order; jobs that cannot run are counted as dropped.

    A job cannot run if it fits on no machine, or arrives ``end_ns`` or more after the load's start. ``inputs`` picks the
    files that jobs read; if it is None, reading only takes time.
    """
    found = []
    for job in jobs:
        after_ns = round(job.arrive_ns * config.time_scale)
        if end_ns is not None and after_ns >= end_ns:
            account.unkeep(job.rows, len(job.tasks), job.instances, job.edges, AFTER_THE_END)
            continue
        if all(_has_machine(task, config, size) for task in job.tasks):
            found.append(TraceArrival(after_ns, plan_of_trace(job, config, size, f"{prefix}{job.name}", inputs)))
        else:
            account.unkeep(job.rows, len(job.tasks), job.instances, job.edges, TOO_LARGE)
    return found


def _has_machine(task: TraceTask, config: FuxiTraceLoad, size: MachineSize) -> bool:
    """Whether an instance of the task fits on any machine."""
    try:
        vector = _vector(task, config, size)
    except KeyError:
        # No machine has GPUs, or none of these models.
        return False
    return any(fits(vector, machine) for machine in size.machines)


def plan_of_trace(
    job: TraceJob, config: FuxiTraceLoad, size: MachineSize, name: str, inputs: Inputs | None = None
) -> JobPlan:
    """The plan of one job."""
    order = _order(job.tasks)
    place = {position: number for number, position in enumerate(order)}
    tasks = tuple(_task(job, job.tasks[position], place, config, size, inputs) for position in order)
    return JobPlan(name, tasks, config.user, config.group or config.user, config.priority)


def _order(tasks: Sequence[TraceTask]) -> list[int]:
    """Return the task indices in dependency order, otherwise keeping the order of the trace."""
    placed: dict[int, None] = {}
    for start in range(len(tasks)):
        path = [start]
        while path:
            open_parents = [parent for parent in tasks[path[-1]].parents if parent not in placed]
            if open_parents:
                path.append(open_parents[0])
            else:
                placed[path.pop()] = None
    return list(placed)


def _task(
    job: TraceJob,
    task: TraceTask,
    place: dict[int, int],
    config: FuxiTraceLoad,
    size: MachineSize,
    inputs: Inputs | None,
) -> TaskPlan:
    shuffled = task.shuffle_bytes > 0
    # An input without a name in the trace is read by no other job.
    files = inputs(task.input_path or job.name, task.input_bytes) if inputs is not None and task.input_bytes else ()
    return TaskPlan(
        name=task.name,
        instances=task.instances,
        vector=_vector(task, config, size),
        # Where the trace gives no bytes, an edge only orders the tasks.
        edges=tuple(EdgePlan(place[parent], pattern="shuffle" if shuffled else "none") for parent in task.parents),
        files=files,
        input_bytes=task.input_bytes if files else 0,
        time_ns=_time_ns(task, config),
        output_bytes=task.output_bytes // task.instances,
        workers=_workers(task, config),
        package=config.package,
        priority=config.priority,
    )


def _vector(task: TraceTask, config: FuxiTraceLoad, size: MachineSize) -> Vector:
    """Return one task instance's resource vector. Raises KeyError if the cell has no suitable GPUs."""
    share_ppm = task.memory_ppm or round(config.memory * WHOLE_MACHINE_PPM)
    memory = task.memory_bytes or size.memory_bytes * share_ppm // WHOLE_MACHINE_PPM
    return size.dimensions.vector(
        {CPU: task.cpu_millicores, MEMORY: max(1, memory)} | gpus_requested(task.gpu_thousandths, task.gpu_models)
    )


def _workers(task: TraceTask, config: FuxiTraceLoad) -> int:
    if FORMATS[config.format].duration_of != "task" or config.instances_per_worker == 1:
        return 0
    return max(1, round(task.instances / config.instances_per_worker))


def _time_ns(task: TraceTask, config: FuxiTraceLoad) -> int:
    of = FORMATS[config.format].duration_of
    if of == "bytes":
        read = (task.input_bytes + task.shuffle_bytes) / task.instances
        return max(1, round(read * 1e9 / bytes_per_s(config.rate) * config.duration_scale))
    workers = _workers(task, config) or task.instances
    waves = -(-task.instances // workers) if of == "task" else 1
    return max(1, round((task.duration_ns or config.default_duration) / waves * config.duration_scale))
