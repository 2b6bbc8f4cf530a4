"""The decisions of a TaskMaster that a scenario can replace: backup instances, and the work of a free worker."""

from collections.abc import Iterable, Sequence
from dataclasses import dataclass

from feitian_sim.fuxi.config.jobs import BackupConfig
from feitian_sim.fuxi.job.backup_instance import find_stragglers
from feitian_sim.fuxi.job.instance_sizes import TaskSizes
from feitian_sim.fuxi.job.instance_table import InstanceTable
from feitian_sim.fuxi.job.pending_instances import PendingInstances
from feitian_sim.fuxi.job.plan import TaskPlan
from feitian_sim.kernel import SECOND
from feitian_sim.kernel.components import Component


@dataclass(frozen=True, slots=True)
class RunningInstance:
    """The original attempt of an instance, as of its worker's last progress report."""

    #: The numbers of the instance and of its machine.
    instance: int
    machine: int
    #: The share of its computation that was done, from 0 to 1. It is 0 while it reads its input, and 1 while it writes.
    progress: float
    #: For how long it had run by then; 0 before the first report.
    elapsed_s: float
    #: Whether a backup of it runs or waits for a worker.
    has_backup: bool


class TaskComponent(Component):
    """A component of which each task has one, in its JobMaster."""

    readable = (
        "job_name",
        "task_name",
        "instance_count",
        "done_count",
        "waiting_count",
        "mean_s",
        "list_input_machines",
        "get_work_s",
    )

    def __init__(
        self,
        job: str,
        plan: TaskPlan,
        sizes: TaskSizes,
        table: InstanceTable,
        waiting: PendingInstances,
        config: BackupConfig,
    ) -> None:
        self._job = job
        self._plan = plan
        self._sizes = sizes
        self._table = table
        self._waiting = waiting
        self._config = config

    @property
    def job_name(self) -> str:
        """The name of the job, as in :attr:`~feitian_sim.fuxi.scheduler.matching.Request.app`."""
        return self._job

    @property
    def task_name(self) -> str:
        """The name of the task."""
        return self._plan.name

    @property
    def instance_count(self) -> int:
        """The number of the task's instances."""
        return self._table.count

    @property
    def done_count(self) -> int:
        """The number of instances that have a result."""
        return self._table.done

    @property
    def waiting_count(self) -> int:
        """The number of instances that wait for a worker."""
        return len(self._waiting)

    @property
    def mean_s(self) -> float | None:
        """The mean run time of the instances that finished under this JobMaster; None before the first."""
        return self._table.finished_ns / self._table.finished / SECOND if self._table.finished else None

    def list_input_machines(self, instance: int) -> Sequence[int]:
        """Return the machines that held an instance's input in Pangu when the job started."""
        return self._waiting.get_input_machines(instance)

    def get_work_s(self, instance: int) -> float:
        """Return an instance's exact computing time on a healthy machine. A real scheduler has only an estimate."""
        return float(self._sizes.compute_ns[instance]) / SECOND


class Speculator(TaskComponent):
    """Chooses the instances of a task that get a backup instance (speculative execution). The first to finish wins.

    Your own ``choose`` needs ``fuxi.jobs.track_instances``, and so does ``record_result`` in the batched model.
    Gangs, and tasks whose backups are switched off, get none.
    """

    overridable = ("choose", "may_host", "record_result")

    def choose(self, running: list[RunningInstance], now_ns: int) -> Iterable[int]:
        """Return the numbers of the instances to back up. Each has at most one backup, and waiting ones go first."""
        return find_stragglers(self._table, self._config, self._plan.normal_runtime_ns, now_ns)

    def may_host(self, machine: int) -> bool:
        """Return whether a backup may start on this machine. It never runs on that of its original."""
        return True

    def record_result(self, instance: int, machine: int) -> None:
        """Learn that an attempt on ``machine`` has finished an instance. Any other attempt of it is stopped."""


class Dispatcher(TaskComponent):
    """Decides what a free worker of a task does next.

    Your own ``keeps_worker`` or ``choose_instance`` needs ``fuxi.jobs.track_instances``.
    """

    overridable = ("keeps_worker", "choose_instance", "rank_for_eviction")

    def keeps_worker(self, machine: int) -> bool:
        """Return whether a worker that has finished an instance stays, or its resources go back to the scheduler."""
        return True

    def choose_instance(self, machine: int, instances: list[int]) -> int | None:
        """Return one of the waiting ``instances`` for a worker. None takes the oldest of those with the nearest input."""
        return None

    def rank_for_eviction(self, instance: int, elapsed_s: float) -> float:
        """Rank a running instance, when some workers of its machine are preempted. The lowest goes first."""
        return elapsed_s
