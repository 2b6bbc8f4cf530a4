"""The job's blacklist of machines, in three levels (F9; Fuxi, VLDB 2014, sec. 4.3.2).

An instance avoids a machine on which it failed. A task avoids a machine on which enough of its instances or workers have
failed. The job avoids a machine that enough of its tasks avoid, and reports it to the FuxiMaster, which disables a
machine that different jobs report. The list is bounded, so that a job with a broken program does not blacklist the whole
cell.

A machine on which workers crash, hang or do not start is a *suspect*. The bound does not keep a task from avoiding a
suspect, since it would start workers there for ever. Instead, suspects are cleared when they block the job.

With ``enabled: false``, failed instances never count and no machine is reported. A task still avoids a machine on which
its workers hang or end before they get an instance: no limit on attempts would end those retries.
"""

from feitian_sim.fuxi.config.jobs import BlacklistConfig


class Blacklist:
    """The machine blacklist of one job. ``machines`` is the number of machines in the cell."""

    def __init__(self, config: BlacklistConfig, machines: int) -> None:
        self._config = config
        self._maximum = max(1, int(config.max_share * machines))
        self._machines = machines
        # The machines that each instance avoids, by task and instance number.
        self._by_instance: dict[tuple[int, int], dict[int, None]] = {}
        # The failures of a task on a machine: instances by number, workers as negative numbers.
        self._failed: dict[tuple[int, int], dict[int, None]] = {}
        self._by_task: dict[int, dict[int, None]] = {}
        #: Machines that the whole job avoids.
        self.job: dict[int, None] = {}
        #: Machines on which a worker has failed since the last call of :meth:`clear_suspects`.
        self.suspects: dict[int, None] = {}

    def record_instance_failure(self, task: int, instance: int, machine: int) -> bool:
        """Record that an instance failed on a machine. Returns whether its task newly blacklists the machine."""
        if not self._config.enabled:
            return False
        self._by_instance.setdefault((task, instance), {})[machine] = None
        failures = self._count(task, machine, instance)
        has_room = len(self._by_task.get(task, ())) < self._maximum
        return failures >= self._config.task_after and has_room and self._add(task, machine)

    def record_worker_failure(
        self, task: int, worker: int, instance: int | None, machine: int, *, has_hung: bool
    ) -> bool:
        """Record that a worker failed on a machine. Returns whether its task newly blacklists the machine.

        The worker and the ``instance`` that it ran count as one failure. One hung worker is enough, because each takes
        a whole timeout to detect.
        """
        if not (self._config.enabled or has_hung or instance is None):
            return False
        self.suspects[machine] = None
        failures = self._count(task, machine, ~worker if instance is None else instance)
        return (has_hung or failures >= self._config.task_after) and self._add(task, machine)

    def _count(self, task: int, machine: int, what: int) -> int:
        failed = self._failed.setdefault((task, machine), {})
        failed[what] = None
        return len(failed)

    def _add(self, task: int, machine: int) -> bool:
        avoided = self._by_task.setdefault(task, {})
        is_new = machine not in avoided
        avoided[machine] = None
        return is_new

    def clear_suspects(self) -> list[int]:
        """Take the suspects off all levels, and return them. Their failures still count if a worker fails again."""
        suspects = list(self.suspects)
        self.suspects.clear()
        for avoided in (self.job, *self._by_task.values(), *self._by_instance.values()):
            for machine in suspects:
                avoided.pop(machine, None)
        return suspects

    def escalate_to_job(self, machine: int) -> bool:
        """Blacklist ``machine`` for the whole job if enough tasks avoid it. Return whether it was newly added."""
        if not self._config.enabled:
            return False
        marked = sum(machine in avoided for avoided in self._by_task.values())
        if machine in self.job or marked < self._config.job_after or len(self.job) >= self._maximum:
            return False
        self.job[machine] = None
        return True

    def may_run(self, task: int, instance: int, machine: int) -> bool:
        """Return whether a task instance may run on a machine.

        An instance avoids machines on which it has failed. This rule is waived if the instance's and the task's
        blacklists together cover at least half of all machines.
        """
        avoided = self._by_instance.get((task, instance), {})
        return machine not in avoided or 2 * len({*avoided, *self.list_avoided(task)}) >= self._machines

    def concerns_instances(self, task: int, machine: int) -> bool:
        """Return whether the task has any failure on ``machine``; if not, :meth:`may_run` is always true there."""
        return (task, machine) in self._failed

    @property
    def is_empty(self) -> bool:
        """Whether the job has recorded no failures and has blacklisted no machine."""
        return not self._failed and not self.job

    def avoids(self, task: int, machine: int) -> bool:
        """Return whether ``machine`` is blacklisted for the task or for the whole job."""
        return machine in self.job or machine in self._by_task.get(task, ())

    def list_avoided(self, task: int) -> tuple[int, ...]:
        """Return all machines that a task avoids, ascending."""
        return tuple(sorted({**self.job, **self._by_task.get(task, {})}))
