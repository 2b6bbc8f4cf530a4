"""The life cycle of the processes on one machine: start, termination and timeouts. Pure.

This is the lower half of the Tubo's state machine; the upper half (:mod:`.tubo`) handles commands. A process starts once
its application has requested it and the FuxiMaster has granted its resources (an *allowance*). Its resources are freed
only after it has exited. A process whose grant is revoked is killed after the grace period. Unused grants and unserved
requests time out.
"""

from feitian_sim.fuxi.config import TuboConfig
from feitian_sim.fuxi.process_table import (
    ENDING,
    GONE,
    RUNNING,
    STARTING,
    WAITING,
    LocalMaster,
    LocalUnit,
    Process,
    ProcessTable,
    WorkerProcess,
)
from feitian_sim.fuxi.tubo.deadlines import Deadlines
from feitian_sim.fuxi.tubo.effects import Effect, Kill, NotifyApp, Start
from feitian_sim.fuxi.tubo.health import LaunchHistory
from feitian_sim.fuxi.tubo.status_reports import StatusReports
from feitian_sim.fuxi.worker_messages import UNRESPONSIVE

#: Worker exits that their application did not request -> the reason with which their resources are reported free.
_FREED = {
    "crashed": "exited",
    "memory": "killed",
    "revoked": "killed",
    UNRESPONSIVE: "killed",
    "launch-failed": "not-started",
    "no-package": "not-started",
}


class Processes:
    """Manages the processes of one Tubo incarnation. ``table`` is the process table found on the machine."""

    def __init__(self, machine: str, incarnation: int, table: ProcessTable, config: TuboConfig) -> None:
        self.table = table
        self._config = config
        self._effects: list[Effect] = []
        #: Reports to the FuxiMaster.
        self.updates = StatusReports(machine, incarnation, table.epoch)
        self._launches = LaunchHistory()
        self.due = Deadlines(config)

    def _take(self) -> list[Effect]:
        """Return and clear the pending effects. Every event that changes the process table ends with this call."""
        self.table.on_change()
        effects, self._effects = self._effects, []
        return effects

    # Starting and ending

    def _serve(self, unit: LocalUnit, now_ns: int) -> None:
        """Start as many waiting processes of ``unit`` as its granted resources permit."""
        while unit.waiting and unit.held < unit.allowed + unit.returning:
            process = unit.waiting.popleft()
            unit.add_held(1)
            process.state = STARTING
            process.allowed_ns = now_ns
            self._effects.append(Start(process))
        if unit.unused and not unit.waiting:
            if unit.unused_ns < 0:
                unit.unused_ns = now_ns
        else:
            unit.unused_ns = -1
        self.due.add_unit(unit)

    def on_process_up(self, process: Process, now_ns: int) -> list[Effect]:
        """Mark a starting process as running, and return the resulting effects."""
        if process.state != STARTING:
            return []
        process.state = RUNNING
        process.ready_ns = now_ns
        self._launches.record(True)
        if isinstance(process, LocalMaster):
            self.updates.queue_master_started(process)
        else:
            assert isinstance(process, WorkerProcess), process
            self.due.watch(process, now_ns)
        return self._take()

    def on_launch_failed(self, process: Process, reason: str = "launch-failed") -> list[Effect]:
        """Handle a failed launch. A missing package does not lower the machine's health score."""
        if process.state == STARTING:
            if reason == "launch-failed":
                self._launches.record(False)
            self._release(process, reason)
        return self._take()

    def on_process_died(self, process: Process) -> list[Effect]:
        """Release the resources of a process that has crashed."""
        self._release(process, "crashed")
        return self._take()

    def give_up(self, master: LocalMaster) -> list[Effect]:
        """Kill an application master that leaves probes unanswered. Its exit is reported once it is gone."""
        self._end_process(master, UNRESPONSIVE)
        return self._take()

    def on_process_gone(self, process: Process) -> list[Effect]:
        """Release the resources of a killed process that has now exited."""
        if process.state == ENDING:
            self._release(process, process.reason)
        return self._take()

    def _end_process(self, process: Process, reason: str) -> None:
        if process.state == WAITING:
            process.unit.waiting.remove(process)
            self._drop(process)
            if process.unit.number == 0:
                self.updates.queue_master_ended(process, reason)
        elif process.state in (STARTING, RUNNING):
            process.state = ENDING
            process.unit.add_ending(1)
            process.reason = reason
            self._effects.append(Kill(process))
        elif process.state == ENDING and reason == "ended":
            process.reason = reason

    def _drop_unallowed(self, process: Process) -> None:
        """Drop a process whose resource grant never arrived, and notify the master that requested it."""
        self._drop(process)
        if process.unit.number == 0:
            self.updates.queue_master_ended(process, "not-allowed")
        else:
            self._report(process, "not-allowed")

    def _drop(self, process: Process) -> None:
        """Remove a process that is gone, or was never started."""
        if process.state == ENDING:
            process.unit.add_ending(-1)
        process.state = GONE
        app = process.app
        if process is app.master:
            app.master = None
        elif isinstance(process, WorkerProcess):
            app.workers.pop(process.number, None)
            app.past[process.number] = None

    def _release(self, process: Process, reason: str) -> None:
        """Remove an ended process, free its resources, and queue the reports of its exit."""
        unit = process.unit
        self._drop(process)
        unit.release()
        self.updates.queue_freed(unit, 1, _FREED.get(reason, "stopped"))
        if unit.number == 0:
            self.updates.queue_master_ended(process, reason)
        elif reason in _FREED:
            self._report(process, reason)
        self.table.forget_if_done(process.app)
        self.table.deactivate_if_idle(process.app)

    def _return_unused(self, unit: LocalUnit, count: int) -> None:
        """Return ``count`` unused resource grants to the FuxiMaster."""
        if count:
            unit.allowed -= count
            self.updates.queue_freed(unit, count, "not-started")
            if not unit.unused:
                unit.unused_ns = -1

    def _report(self, process: Process, reason: str) -> None:
        app = process.app
        if not app.ended:
            app.gone.append((process.unit.number, process.number, reason, 0))
            self._effects.append(NotifyApp(app))

    # Timers

    def wake(self, now_ns: int) -> list[Effect]:
        """Kill processes that were revoked or exceed their memory; time out stale requests and grants."""
        for worker in self.due.take_detected(now_ns):
            if worker.state == RUNNING:
                self._end_process(worker, "memory")
        for app in self.table.live:
            for unit in app.units.values():
                self._enforce(unit, now_ns)
                self._expire_allocations(unit, now_ns)
        self.due.mark_checked(self.table, now_ns)
        return self._take()

    def _enforce(self, unit: LocalUnit, now_ns: int) -> None:
        due = sum(count for due_ns, count in unit.revoked if due_ns <= now_ns)
        if not due:
            return
        there = [process for process in self._list_processes(unit) if process.owner is not None]
        due -= sum(process.state == ENDING for process in there)
        # The process that started last loses the least work.
        for process in reversed(there):
            if due <= 0:
                return
            if process.state in (STARTING, RUNNING):
                self._end_process(process, "revoked")
                due -= 1

    def _list_processes(self, unit: LocalUnit) -> list[Process]:
        app = unit.app
        if unit.number == 0:
            return [app.master] if app.master is not None else []
        return [worker for worker in app.workers.values() if worker.unit is unit]

    def _expire_allocations(self, unit: LocalUnit, now_ns: int) -> None:
        before_ns = now_ns - self._config.allocation_timeout
        while unit.waiting and unit.waiting[0].requested_ns <= before_ns:
            self._drop_unallowed(unit.waiting.popleft())
        if 0 <= unit.unused_ns <= before_ns:
            count = unit.unused
            self._return_unused(unit, count)
            if unit.number and count:
                unit.app.gone.append((unit.number, -1, "not-allowed", count))
                self._effects.append(NotifyApp(unit.app))
