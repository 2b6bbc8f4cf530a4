"""Invariant against waste: jobs reuse their workers."""

from dataclasses import dataclass, field
from typing import TYPE_CHECKING

from feitian_sim.checking.invariant import Invariant, on

if TYPE_CHECKING:
    from feitian_sim.fuxi import facts, trace_facts
    from feitian_sim.fuxi.job import facts as job_facts

#: Restarts that each concurrent worker may have without a cause. Delay scheduling needs one, when the local input is used
#: up. The other is a margin for requests that cross their grants.
_RESTARTS_PER_WORKER = 2


@dataclass(slots=True)
class _Workers:
    """The workers of one task on one machine."""

    #: Each worker that has had work, and whether it is idle after a success.
    is_idle: dict[int, bool] = field(default_factory=dict)
    peak: int = 0
    #: Healthy, idle workers that the job has stopped and not replaced; and those that it has replaced.
    released: int = 0
    restarts: int = 0
    #: Workers that the FuxiMaster has recalled or revoked.
    reclaimed: int = 0


class WorkersAreReused(Invariant):
    """FX23: a task does not repeatedly stop a healthy worker and start another on the same machine.

    A restart counts if the job stopped an idle worker whose last instance succeeded, and a new worker then takes an
    instance that has never run. Each worker that the FuxiMaster reclaimed explains one restart. Counting starts again
    when the job gets a new master or loses output, and when the machine is disabled.
    """

    id = "FX23"
    name = "fuxi.workers-are-reused"
    needs = ("fuxi",)
    exercised_by = ("fuxi-jobs",)
    claim = "a task with waiting instances does not repeatedly replace a healthy worker on the same machine"
    remedy = "add a load of kind fuxi-jobs"

    def __init__(self) -> None:
        super().__init__()
        # By application, then by machine and resource unit.
        self._workers: dict[str, dict[tuple[str, int], _Workers]] = {}
        # By application: the instances that have started, as ``task/instance``.
        self._started: dict[str, set[str]] = {}

    def _get_workers(self, app: str, machine: str, unit: int) -> _Workers:
        return self._workers.setdefault(app, {}).setdefault((machine, unit), _Workers())

    @on("fuxi.work_started")
    def _on_work_started(self, now_ns: int, fact: trace_facts.WorkStarted) -> None:
        workers, started = self._get_workers(fact.app, fact.machine, fact.unit), self._started.setdefault(fact.app, set())
        instance = fact.piece.rpartition("/")[0]
        is_new_worker, is_first_attempt = fact.worker not in workers.is_idle, instance not in started
        started.add(instance)
        workers.is_idle[fact.worker] = False
        workers.peak = max(workers.peak, len(workers.is_idle))
        self.evaluated += is_new_worker
        if not (is_new_worker and is_first_attempt and workers.released):
            return
        workers.released -= 1
        workers.restarts += 1
        if workers.restarts > _RESTARTS_PER_WORKER * workers.peak + workers.reclaimed:
            text = f"{fact.app} has replaced {workers.restarts} healthy workers of unit {fact.unit} on {fact.machine}"
            self.violate(now_ns, f"{text}; at most {workers.peak} ran at once, and {workers.reclaimed} were reclaimed")

    @on("fuxi.work_done")
    def _on_work_done(self, now_ns: int, fact: trace_facts.WorkDone) -> None:
        is_idle = self._get_workers(fact.app, fact.machine, fact.unit).is_idle
        if fact.worker in is_idle:
            is_idle[fact.worker] = fact.ok

    @on("fuxi.process_ended")
    def _on_process_ended(self, now_ns: int, fact: facts.ProcessEnded) -> None:
        workers = self._workers.get(fact.app, {}).get((fact.machine, fact.unit))
        if workers is not None and workers.is_idle.pop(fact.worker, False) and fact.reason == "stopped":
            workers.released += 1

    @on("fuxi.units_recalled")
    def _on_units_recalled(self, now_ns: int, fact: facts.UnitsRecalled) -> None:
        self._get_workers(fact.app, fact.machine, fact.unit).reclaimed += max(0, fact.count)

    @on("fuxi.granted")
    def _on_granted(self, now_ns: int, fact: facts.UnitsGranted) -> None:
        if fact.count < 0:
            self._get_workers(fact.app, fact.machine, fact.unit).reclaimed -= fact.count

    @on("fuxi.master_requested", "fuxi.output_lost")
    def _on_job_disturbed(self, now_ns: int, fact: trace_facts.MasterRequested | job_facts.OutputLost) -> None:
        self._workers.pop(fact.app, None)

    @on("fuxi.machine_disabled")
    def _on_machine_disabled(self, now_ns: int, fact: facts.MachineDisabled) -> None:
        for by_machine in self._workers.values():
            for key in [key for key in by_machine if key[0] == fact.machine]:
                del by_machine[key]

    @on("fuxi.app_ended")
    def _on_app_ended(self, now_ns: int, fact: facts.AppEnded) -> None:
        self._workers.pop(fact.app, None)
        self._started.pop(fact.app, None)
