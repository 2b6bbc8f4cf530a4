"""Common form of trace jobs, which all trace formats are converted to. Pure data."""

from feitian_sim.kernel import SECOND, record

#: Shares of a machine's memory are counted in millionths: published ones have up to nine digits, two of them real.
WHOLE_MACHINE_PPM = 1_000_000


@record
class TraceTask:
    """One task: ``instances`` identical parallel copies, which run after its ``parents`` (task indexes)."""

    name: str
    instances: int
    #: Of the whole task or of one instance, as the format says; 0: shorter than a tick of the trace's clock, or
    #: unknown.
    duration_ns: int = 0
    cpu_millicores: int = 1000
    #: Memory request of one instance: a share of a machine (millionths), or bytes; 0 where the trace gives none.
    memory_ppm: int = 0
    memory_bytes: int = 0
    #: GPUs of one instance, in thousandths: whole ones, or a share of one; and the allowed models (empty: any).
    gpu_thousandths: int = 0
    gpu_models: tuple[str, ...] = ()
    parents: tuple[int, ...] = ()
    #: Totals of the whole task: read from files, read from other tasks, written.
    input_bytes: int = 0
    shuffle_bytes: int = 0
    output_bytes: int = 0
    #: The input's name in the trace; jobs with the same name read the same data.
    input_path: str = ""
    #: Whether its instances hold their resources at the same time, and the time that the user requested for them.
    is_gang: bool = False
    requested_ns: int = 0

    @property
    def millicore_ns(self) -> int:
        """The millicores of all instances, times the duration."""
        return self.instances * self.cpu_millicores * self.duration_ns


@record
class TraceJob:
    """A job and its arrival time on the trace's clock."""

    arrive_ns: int
    name: str
    tasks: tuple[TraceTask, ...]
    #: The number of trace rows that this job came from.
    rows: int = 1

    @property
    def instances(self) -> int:
        """Total number of task instances in the job."""
        return sum([task.instances for task in self.tasks])

    @property
    def core_seconds(self) -> float:
        """The core time of all tasks."""
        return sum([task.millicore_ns for task in self.tasks]) / (1000 * SECOND)

    @property
    def moved_bytes(self) -> int:
        """The bytes that the job reads from files, passes between its tasks, and writes."""
        return sum([task.input_bytes + task.output_bytes for task in self.tasks])

    @property
    def edges(self) -> int:
        """Number of dependencies between tasks."""
        return sum([len(task.parents) for task in self.tasks])

    @property
    def depth(self) -> int:
        """Number of tasks on the longest dependency path. Raises ValueError for a cycle."""
        return max(compute_depths(self.tasks), default=0)


def compute_depths(tasks: tuple[TraceTask, ...]) -> list[int]:
    """For each task, the number of tasks on the longest path to it, itself included. Raises ValueError for a cycle."""
    task_depths = [0] * len(tasks)
    waiting = [len(task.parents) for task in tasks]
    children: list[list[int]] = [[] for _ in tasks]
    for position, task in enumerate(tasks):
        for parent in task.parents:
            children[parent].append(position)
    ready = [position for position, count in enumerate(waiting) if not count]
    for position in ready:
        task_depths[position] = 1 + max((task_depths[parent] for parent in tasks[position].parents), default=0)
        for child in children[position]:
            waiting[child] -= 1
            if not waiting[child]:
                ready.append(child)
    if len(ready) < len(tasks):
        raise ValueError("the tasks wait for each other in a circle")
    return task_depths


def find_cycle(tasks: tuple[TraceTask, ...]) -> list[str]:
    """Return the task names along a dependency cycle, repeating the first at the end; empty if there is none."""
    state = [0] * len(tasks)
    for start in range(len(tasks)):
        path, turns = [start], [iter(tasks[start].parents)]
        while path:
            state[path[-1]] = 1
            for parent in turns[-1]:
                if state[parent] == 1:
                    round_trip = [*path[path.index(parent) :], parent]
                    return [tasks[position].name for position in reversed(round_trip)]
                if not state[parent]:
                    path.append(parent)
                    turns.append(iter(tasks[parent].parents))
                    break
            else:
                state[path.pop()] = 2
                turns.pop()
    return []
