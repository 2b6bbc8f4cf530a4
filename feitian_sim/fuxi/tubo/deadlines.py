"""A Tubo's deadlines: when to kill processes, and when unused grants and start requests time out. Pure."""

from feitian_sim.fuxi.config import TuboConfig
from feitian_sim.fuxi.process_table import LocalUnit, ProcessTable, WorkerProcess
from feitian_sim.fuxi.resources import MEMORY, PHYSICAL

_MEMORY = PHYSICAL.index(MEMORY)


class Deadlines:
    """The deadlines of one incarnation of a Tubo.

    ``time_ns``: the time of the next check, which may find nothing; None while nothing is due.
    """

    def __init__(self, config: TuboConfig) -> None:
        self._config = config
        self.time_ns: int | None = None
        self._checked_ns = -1
        # Processes that use too much memory, and when that is noticed.
        self._over: list[tuple[int, WorkerProcess]] = []

    def add(self, time_ns: int) -> None:
        """Register a deadline, moving the next check earlier if necessary."""
        if self.time_ns is None or time_ns < self.time_ns:
            self.time_ns = time_ns

    def watch(self, worker: WorkerProcess, now_ns: int) -> None:
        """Schedule a worker for detection at the next memory check, if it exceeds its memory limit."""
        if self.overuses(worker):
            due_ns = self.compute_next_check_ns(now_ns)
            self._over.append((due_ns, worker))
            self.add(due_ns)

    def overuses(self, worker: WorkerProcess) -> bool:
        """Whether a worker exceeds its memory limit."""
        return worker.spec.memory_bytes > worker.unit.vector[_MEMORY] * self._config.memory_slack

    def compute_next_check_ns(self, now_ns: int) -> int:
        """The time of the next check of memory."""
        every_ns = self._config.watch_every
        return (now_ns // every_ns + 1) * every_ns

    def take_detected(self, now_ns: int) -> list[WorkerProcess]:
        """Remove and return the workers whose excess memory use is due to be detected by ``now_ns``."""
        found = [worker for due_ns, worker in self._over if due_ns <= now_ns]
        self._over = [entry for entry in self._over if entry[0] > now_ns]
        return found

    def add_unit(self, unit: LocalUnit) -> None:
        """Register an allocation's deadlines for revocations, waiting start requests and unused grants."""
        timeout_ns = self._config.allocation_timeout
        for due_ns, _ in unit.revoked:
            if due_ns > self._checked_ns:
                self.add(due_ns)
                break
        if unit.waiting:
            self.add(unit.waiting[0].requested_ns + timeout_ns)
        if unit.unused_ns >= 0:
            self.add(unit.unused_ns + timeout_ns)

    def mark_checked(self, table: ProcessTable, now_ns: int) -> None:
        """Mark all deadlines up to ``now_ns`` as handled, and compute the next deadline."""
        self._checked_ns = now_ns
        self.time_ns = None
        for due_ns, _ in self._over:
            self.add(due_ns)
        for app in table.live:
            table.deactivate_if_idle(app)
            for unit in app.units.values():
                self.add_unit(unit)
