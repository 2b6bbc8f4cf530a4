"""Converts trace jobs to runnable plans, with instance times, cores and bytes of memory. Pure.

Depending on its format, a trace gives the duration of a whole task or of an instance (see ``traces``). If each worker
runs k instances in sequence, an instance takes 1/k of the task's duration. Memory given as a share of a machine becomes
the same share of a simulated machine, so that a trace fills larger machines as it filled its own. A task reads its input
from the dataset if there is one (:mod:`.trace_inputs`); otherwise reading only takes time.
"""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from functools import lru_cache
from operator import attrgetter
from typing import Any

from feitian_sim.fuxi.job.description import Pattern
from feitian_sim.fuxi.job.plan import EdgePlan, JobPlan, TaskPlan
from feitian_sim.fuxi.loads.config import FuxiTraceLoad
from feitian_sim.fuxi.loads.trace_inputs import Inputs
from feitian_sim.fuxi.resources import (
    CPU,
    MEMORY,
    TOO_LARGE,
    TOO_WIDE,
    Dimensions,
    Vector,
    build_gpu_request,
    count_slots,
)
from feitian_sim.kernel.units import convert_to_bytes_per_s
from feitian_sim.workloads.trace_span import AFTER_THE_END
from feitian_sim.workloads.traces import FORMATS, TraceJob, TraceTask
from feitian_sim.workloads.traces.job import WHOLE_MACHINE_PPM

_resources_of = attrgetter("cpu_millicores", "memory_bytes", "memory_ppm", "gpu_thousandths", "gpu_models")


@dataclass(frozen=True, slots=True)
class MachineSize:
    """The number of machines by capacity, and the memory size that a trace's memory shares refer to.

    If machines differ, ``memory_bytes`` is the memory of the largest.
    """

    dimensions: Dimensions
    memory_bytes: int
    machines: Mapping[Vector, int]


class TracePlanner:
    """Makes the plans of one load's jobs.

    ``inputs`` picks the files that jobs read; if it is None, reading only takes time. ``end_ns``: the end of the run,
    from the start of the load.
    """

    def __init__(
        self, config: FuxiTraceLoad, size: MachineSize, inputs: Inputs | None = None, end_ns: int | None = None
    ) -> None:
        self._config = config
        self._size = size
        self._inputs = inputs
        self._end_ns = end_ns
        self._duration_of = FORMATS[config.format].duration_of
        self._place = lru_cache(maxsize=4096)(self._compute_place)

    def compute_arrival_ns(self, job: TraceJob) -> int:
        """The job's arrival, from the start of the load."""
        scale = self._config.time_scale
        return job.arrive_ns if scale == 1 else round(job.arrive_ns * scale)

    def explain_rejection(self, job: TraceJob) -> str:
        """Why the job cannot run; empty if it can."""
        if self._end_ns is not None and self.compute_arrival_ns(job) >= self._end_ns:
            return AFTER_THE_END
        for task in job.tasks:
            slots = self._place(_resources_of(task))[1]
            if slots < (task.instances if task.is_gang else 1):
                return TOO_WIDE if slots else TOO_LARGE
        return ""

    def plan(self, job: TraceJob, name: str) -> JobPlan:
        """The plan of a job that can run."""
        config, order = self._config, _order(job.tasks) if len(job.tasks) > 1 else [0]
        place = {position: number for number, position in enumerate(order)}
        tasks = tuple([self._plan_task(job, job.tasks[position], place) for position in order])
        return JobPlan(name, tasks, config.user, config.group or config.user, config.priority)

    def _compute_place(self, resources: tuple[Any, ...]) -> tuple[Vector, int]:
        """Return the vector of an instance with these resources, and how many fit into the empty cluster."""
        millicores, memory_bytes, memory_ppm, gpu_thousandths, gpu_models = resources
        size = self._size
        share_ppm = memory_ppm or round(self._config.memory * WHOLE_MACHINE_PPM)
        memory_bytes = memory_bytes or size.memory_bytes * share_ppm // WHOLE_MACHINE_PPM
        try:
            vector = size.dimensions.build_vector(
                {CPU: millicores, MEMORY: max(1, memory_bytes)} | build_gpu_request(gpu_thousandths, gpu_models)
            )
        except KeyError:
            # No machine has GPUs, or none of these models.
            return (), 0
        return vector, count_slots(vector, size.machines.items())

    def _plan_task(self, job: TraceJob, task: TraceTask, place: dict[int, int]) -> TaskPlan:
        config, inputs = self._config, self._inputs
        # An input without a name in the trace is read by no other job.
        files = inputs(task.input_path or job.name, task.input_bytes) if inputs is not None and task.input_bytes else ()
        # Where the trace gives no bytes, an edge only orders the tasks.
        pattern: Pattern = "shuffle" if task.shuffle_bytes > 0 else "none"
        workers = 0
        if self._duration_of == "task" and config.instances_per_worker != 1:
            workers = max(1, round(task.instances / config.instances_per_worker))
        time_ns = self._compute_instance_time_ns(task, workers)
        return TaskPlan(
            name=task.name,
            instances=task.instances,
            vector=self._place(_resources_of(task))[0],
            edges=tuple([EdgePlan(place[parent], pattern=pattern) for parent in task.parents]),
            files=files,
            input_bytes=task.input_bytes if files else 0,
            time_ns=time_ns,
            output_bytes=task.output_bytes // task.instances,
            workers=workers,
            package=config.package,
            priority=config.priority,
            is_gang=task.is_gang,
            requested_ns=max(time_ns, round(task.requested_ns * config.duration_scale)) if task.is_gang else 0,
        )

    def _compute_instance_time_ns(self, task: TraceTask, workers: int) -> int:
        config = self._config
        if self._duration_of == "bytes":
            read = (task.input_bytes + task.shuffle_bytes) / task.instances
            return max(1, round(read * 1e9 / convert_to_bytes_per_s(config.rate) * config.duration_scale))
        waves = -(-task.instances // workers) if workers else 1
        return max(1, round((task.duration_ns or config.default_duration) / waves * config.duration_scale))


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
