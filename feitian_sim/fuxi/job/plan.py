"""A job's execution plan: plain integers, built from a description or a trace and checked against a cell.

Each task comes after all tasks that it depends on, and is identified by its position.
"""

from collections.abc import Mapping, Sequence

from feitian_sim.fuxi.job.data_program import DataProgram, JobCommitter
from feitian_sim.fuxi.job.description import JobDescription, Pattern, TaskConfig
from feitian_sim.fuxi.job.external_sort import ExternalSort
from feitian_sim.fuxi.job.graph import sort_tasks
from feitian_sim.fuxi.job.program import TaskProgram, format_program_key
from feitian_sim.fuxi.messages import Gang, Preference, UnitDemand
from feitian_sim.fuxi.progress import JobProgress, TaskProgress
from feitian_sim.fuxi.resources import Dimensions, Vector, fits
from feitian_sim.kernel import SECOND, Distribution, ScenarioError, record
from feitian_sim.kernel.distributions import Constant
from feitian_sim.kernel.units import convert_to_bytes_per_s


@record
class EdgePlan:
    """A task's dependency on an earlier task, and how it reads that task's output."""

    #: Position of the earlier task.
    source: int
    stream: bool = False
    pattern: Pattern = "shuffle"
    #: For a skewed shuffle of local outputs, the share of each output that each consumer reads; empty: equal parts.
    shares: tuple[float, ...] = ()


@record
class CheckpointPlan:
    """The computing time between an instance's checkpoints, and the times to write and to load one."""

    every_ns: int
    cost_ns: int
    restore_ns: int


@record
class TaskPlan:
    """One task of a job."""

    name: str
    #: 0: one for each split of its input files.
    instances: int
    vector: Vector
    edges: tuple[EdgePlan, ...] = ()
    files: tuple[str, ...] = ()
    #: 0: the size of a chunk.
    split_bytes: int = 0
    #: Bytes read from the start of its files; 0: all.
    input_bytes: int = 0
    #: Computing time of an instance beside the time for its bytes: constant, drawn, or one value for each.
    time_ns: int | Distribution | tuple[int, ...] = 0
    #: Input bytes computed per second; 0: bytes take no time.
    rate_bytes_per_s: int = 0
    output_bytes: int | Distribution = 0
    output_ratio: float = 0.0
    #: Output directory in Pangu; empty: the machine's own disk.
    output_path: str = ""
    #: Maximum concurrent workers; 0: no limit.
    workers: int = 0
    threads: bool = False
    package: str = ""
    #: Memory that a worker really uses; 0: unknown.
    memory_bytes: int = 0
    normal_runtime_ns: int = 0
    #: None: the value of the cell's configuration.
    backup: bool | None = None
    failure_ratio: float = 0.0
    priority: int = 0
    program: TaskProgram | None = None
    #: None: its instances do not sort.
    sort: ExternalSort | None = None
    #: Whether its instances run at the same time or not at all, and the user's estimate of that time (0: unknown).
    is_gang: bool = False
    requested_ns: int = 0
    #: None: each attempt starts from the beginning.
    checkpoints: CheckpointPlan | None = None
    #: Whether each instance gets ``split_bytes`` of the input across the ends of files, instead of whole splits.
    combines_splits: bool = False

    @property
    def fixed_ns(self) -> int | None:
        """``time_ns`` if it is the same for all instances."""
        time_ns = self.time_ns
        return time_ns if type(time_ns) is int else int(time_ns.value) if isinstance(time_ns, Constant) else None

    @property
    def has_compute_time(self) -> bool:
        """Whether it states a time, a rate or a program."""
        return self.fixed_ns != 0 or self.rate_bytes_per_s > 0 or self.program is not None

    def build_demand(
        self, unit: int, delta: int, avoid: tuple[str, ...] | None = None, preferences: tuple[Preference, ...] = ()
    ) -> UnitDemand:
        """Return the request for ``delta`` more of its workers, which are the resource unit ``unit``."""
        return UnitDemand(
            unit, delta, self.vector, self.priority, preferences, avoid, Gang(self.requested_ns) if self.is_gang else None
        )

    @property
    def mean_ns(self) -> float:
        """The mean computing time of an instance, without the time for its bytes."""
        if isinstance(self.time_ns, tuple):
            return sum(self.time_ns) / len(self.time_ns)
        return self.time_ns if isinstance(self.time_ns, int) else self.time_ns.compute_mean()


@record
class JobPlan:
    """The execution plan of a job, with its tasks in dependency order."""

    name: str
    tasks: tuple[TaskPlan, ...]
    user: str = "user"
    group: str = ""
    priority: int = 0
    #: None: its output is complete once it is in the output directories.
    committer: JobCommitter | None = None

    @property
    def is_rigid(self) -> bool:
        """Whether all its tasks are gangs. As in a batch system, its master then takes no resources."""
        return all(task.is_gang for task in self.tasks)

    def compute_critical_path_ns(self, durations_ns: Sequence[int]) -> int:
        """Return the length of the critical path if the tasks take ``durations_ns``, a lower bound on the job's time."""
        ends_ns: list[int] = []
        for task, duration_ns in zip(self.tasks, durations_ns, strict=True):
            ends_ns.append(duration_ns + max([ends_ns[edge.source] for edge in task.edges], default=0))
        return max(ends_ns)

    def build_progress(self, sizes: Sequence[tuple[int, int, float]] | None = None) -> JobProgress:
        """Describe the job to a fairness policy.

        ``sizes`` has each task's instances, those without a result, and their mean time in ns; by default as planned.
        """
        sizes = sizes or [(task.instances, task.instances, task.mean_ns) for task in self.tasks]
        return JobProgress(
            tuple(
                TaskProgress(
                    task.name,
                    tuple([edge.source for edge in task.edges]),
                    task.vector,
                    instances,
                    remaining,
                    (task.requested_ns or mean_ns) / SECOND,
                )
                for task, (instances, remaining, mean_ns) in zip(self.tasks, sizes, strict=True)
            )
        )

    def count_snapshot_integers(self) -> list[int]:
        """Return, per task, how many integers the snapshot stores for each instance (0 or 1).

        The integer is the machine that stores the instance's output, or the number of the attempt that wrote its Pangu
        file.
        """
        read = {edge.source for task in self.tasks for edge in task.edges if edge.pattern != "none"}
        return [1 if task.output_path or number in read else 0 for number, task in enumerate(self.tasks)]

    @property
    def instances(self) -> int:
        """The number of all instances, as far as it is known before the input files are read."""
        return sum([task.instances for task in self.tasks])


def build_plan(
    job: JobDescription,
    dimensions: Dimensions,
    machines: Sequence[Vector],
    programs: Mapping[str, object] | None = None,
) -> JobPlan:
    """Build the plan for ``job`` on a cell whose machines have the capacities in ``machines``.

    ``programs`` maps references to user-defined programs. Raises :class:`ScenarioError` naming the task.
    """
    order = sort_tasks({name: tuple(task.after) for name, task in job.tasks.items()})
    place = {name: number for number, name in enumerate(order)}
    tasks = []
    for name in order:
        task = job.tasks[name]
        where = f"job {job.name}, task {name}"
        vector = _build_vector(task, dimensions, machines, where)
        program = _find_program(job, task, programs or {}, where)
        edges = tuple(EdgePlan(place[other], edge.mode == "stream", edge.pattern) for other, edge in task.after.items())
        tasks.append(_plan_task(job, name, task, vector, edges, program))
    return JobPlan(job.name, tuple(tasks), job.user, job.group or job.user, job.priority)


def plan_rollback(description: object, *, ok: bool) -> tuple[str, ...] | None:
    """Return the directories from which an ended application's output must be removed; None if it writes to none."""
    paths: list[str] = []
    is_kept = ok
    if isinstance(description, JobPlan):
        paths = [task.output_path for task in description.tasks]
        is_kept = ok or description.committer is not None
    elif isinstance(description, JobDescription):
        paths = [_find_output_path(description, name) for name in description.tasks]
    if not any(paths):
        return None
    return () if is_kept else tuple(dict.fromkeys(filter(None, paths)))


def _find_output_path(job: JobDescription, name: str) -> str:
    output = job.tasks[name].output
    return (output.path.rstrip("/") or f"/fuxi/{job.name}/{name}") if output.to == "pangu" else ""


def _plan_task(
    job: JobDescription,
    name: str,
    task: TaskConfig,
    vector: Vector,
    edges: tuple[EdgePlan, ...],
    program: TaskProgram | None,
) -> TaskPlan:
    output = task.output
    return TaskPlan(
        name=name,
        instances=task.instances or len(task.times),
        vector=vector,
        edges=edges,
        files=task.input.files if task.input is not None else (),
        split_bytes=(task.input.split or 0) if task.input is not None else 0,
        input_bytes=(task.input.bytes or 0) if task.input is not None else 0,
        time_ns=tuple(task.times) or task.time,
        rate_bytes_per_s=int(convert_to_bytes_per_s(task.rate)) if task.rate is not None else 0,
        output_bytes=int(output.bytes.value) if isinstance(output.bytes, Constant) else output.bytes,
        output_ratio=output.ratio,
        output_path=_find_output_path(job, name),
        workers=task.workers or 0,
        threads=task.threads,
        package=task.package,
        memory_bytes=task.memory_used or 0,
        normal_runtime_ns=task.normal_runtime,
        backup=task.backup,
        failure_ratio=task.failures,
        priority=job.priority if task.priority is None else task.priority,
        program=program,
        sort=_plan_sort(task),
        is_gang=task.gang,
        requested_ns=task.requested_time or 0,
        checkpoints=_plan_checkpoints(task),
    )


def _plan_checkpoints(task: TaskConfig) -> CheckpointPlan | None:
    if task.checkpoint_every is None:
        return None
    return CheckpointPlan(every_ns=task.checkpoint_every, cost_ns=task.checkpoint_cost, restore_ns=task.restore_cost)


def _plan_sort(task: TaskConfig) -> ExternalSort | None:
    sort = task.sort
    if sort is None:
        return None
    memory = int(task.resources.memory * sort.memory)
    return ExternalSort(max(1, memory), sort.fan_in, sort.read, sort.part or 0, sort.moves)


def _build_vector(task: TaskConfig, dimensions: Dimensions, machines: Sequence[Vector], where: str) -> Vector:
    try:
        vector = dimensions.build_vector(task.resources.compute_amounts())
    except KeyError as error:
        raise ScenarioError(
            f"{where}: there is no resource {error.args[0]!r} in this cell ({', '.join(dimensions.names)})"
        ) from None
    if any(fits(vector, machine) for machine in machines):
        return vector
    for position, name in enumerate(dimensions.names):
        maximum = max((machine[position] for machine in machines), default=0)
        if vector[position] > maximum:
            raise ScenarioError(
                f"{where}: a worker needs {vector[position]} of {name}, and no machine has over {maximum}"
            )
    raise ScenarioError(
        f"{where}: no machine has all that a worker needs: {dict(zip(dimensions.names, vector, strict=True))}"
    )


def _find_program(
    job: JobDescription, task: TaskConfig, programs: Mapping[str, object], where: str
) -> TaskProgram | None:
    if task.program is None:
        return None
    key = format_program_key(task.program)
    own = programs.get(key)
    if own is None:
        raise ScenarioError(f"{where}: {key} is not loaded")
    if not isinstance(own, TaskProgram):
        raise ScenarioError(f"{where}: {key} has no compute_ns(instance) and output_bytes(instance)")
    if isinstance(own, DataProgram):
        for name, edge in task.after.items():
            if edge.mode == "stream" or job.tasks[name].output.to == "pangu":
                reads = f"{key} runs on data: it reads {name} when that is done, and from local disks"
                raise ScenarioError(f"{where}: {reads}. Write a barrier, and let {name} leave its output local")
    return own
