"""The job's blacklist of machines, in three levels (F9; Fuxi, VLDB 2014, sec. 4.3.2).

An instance avoids a machine on which it failed. A task avoids a machine on which enough of its instances have failed, or
on which its workers did not start. The job avoids a machine that enough of its tasks avoid, and reports it to the
FuxiMaster, which disables a machine that different jobs report. The list is bounded, so that a job with a broken program
does not blacklist the whole cell.
"""

from __future__ import annotations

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

    def instance_failed(self, task: int, instance: int, machine: int) -> bool:
        """Record that an instance failed on a machine. Returns whether its task newly blacklists the machine."""
        if not self._config.enabled:
            return False
        self._by_instance.setdefault((task, instance), {})[machine] = None
        return self._count(task, machine, instance)

    def worker_failed(self, task: int, worker: int, machine: int) -> bool:
        """Record that a worker did not start on a machine. Returns whether its task newly blacklists the machine."""
        return self._config.enabled and self._count(task, machine, ~worker)

    def _count(self, task: int, machine: int, what: int) -> bool:
        failed = self._failed.setdefault((task, machine), {})
        failed[what] = None
        avoided = self._by_task.setdefault(task, {})
        if machine in avoided or len(failed) < self._config.task_after or len(avoided) >= self._maximum:
            return False
        avoided[machine] = None
        return True

    def job_must_know(self, machine: int) -> bool:
        """Blacklist ``machine`` for the whole job if enough tasks avoid it. Return whether it was newly added."""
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
        return machine not in avoided or 2 * len({*avoided, *self.of(task)}) >= self._machines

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

    def of(self, task: int) -> tuple[int, ...]:
        """All machines that a task avoids, ascending."""
        return tuple(sorted({**self.job, **self._by_task.get(task, {})}))
