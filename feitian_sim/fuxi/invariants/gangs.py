"""Invariants of gangs: they start together, and do not continue without a member (FX24, FX25)."""

from collections.abc import Iterator
from typing import TYPE_CHECKING, NamedTuple

from feitian_sim.checking.eventual_invariant import Core, EventualInvariant, Open
from feitian_sim.checking.invariant import Invariant, on

if TYPE_CHECKING:
    from feitian_sim.fuxi import facts, trace_facts
    from feitian_sim.fuxi.job import facts as job_facts
    from feitian_sim.hardware import facts as hardware_facts

GANGS = ("fuxi-gangs",)
_REMEDY = "add a load of kind fuxi-jobs with a task that has gang: true"


class Launch(NamedTuple):
    """One start of a gang by a JobMaster."""

    app: str
    task: int
    incarnation: int
    at_ns: int


class GangsStartTogether(Invariant):
    """FX24: no decision grants a part of a gang, and a JobMaster dispatches all its unfinished instances at once."""

    id = "FX24"
    name = "fuxi.gangs-start-together"
    needs = GANGS
    is_built_on = True
    claim = "a gang is granted all that it requests or nothing, and its unfinished instances are dispatched together"
    remedy = _REMEDY

    def __init__(self) -> None:
        super().__init__()
        # The number of instances of each gang, by job and task.
        self._sizes: dict[tuple[str, int], int] = {}
        #: The attempt of each instance of each launch; and the instances that a worker has finished, by job.
        self.launches: dict[Launch, dict[int, int]] = {}
        self.finished: set[tuple[str, str]] = set()
        self._unchecked: Launch | None = None

    @on("fuxi.task_planned")
    def _on_task_planned(self, now_ns: int, fact: job_facts.TaskPlanned) -> None:
        if fact.is_gang:
            self._sizes[fact.app, fact.number] = fact.instances

    @on("fuxi.unit_requests")
    def _on_unit_requests(self, now_ns: int, fact: trace_facts.UnitRequests) -> None:
        if fact.granted and (fact.app, fact.unit - 1) in self._sizes:
            self.evaluated += 1
            if fact.wanted:
                text = f"the gang {fact.app}/{fact.unit} was granted {fact.granted} workers"
                self.violate(now_ns, f"{text}, and waits for {fact.wanted} more")

    @on("fuxi.instance_dispatched")
    def _on_instance_dispatched(self, now_ns: int, fact: job_facts.InstanceDispatched) -> None:
        launch = Launch(fact.app, fact.task, fact.incarnation, now_ns)
        if launch != self._unchecked:
            self.at_end(now_ns)
        if (fact.app, fact.task) in self._sizes:
            self.launches.setdefault(launch, {})[fact.instance] = fact.attempt
            self._unchecked = launch

    @on("fuxi.work_started")
    def _on_work_started(self, now_ns: int, fact: trace_facts.WorkStarted) -> None:
        self.at_end(now_ns)

    @on("fuxi.work_done")
    def _on_work_done(self, now_ns: int, fact: trace_facts.WorkDone) -> None:
        if fact.ok and (fact.app, fact.unit - 1) in self._sizes:
            self.finished.add((fact.app, fact.piece.rpartition("/")[0]))

    def at_end(self, now_ns: int) -> None:
        """Check the latest launch, which is complete."""
        launch, self._unchecked = self._unchecked, None
        if launch is None:
            return
        self.evaluated += 1
        for instance in range(self._sizes[launch.app, launch.task]):
            if instance not in self.launches[launch] and (launch.app, f"{launch.task}/{instance}") not in self.finished:
                text = f"the gang of {launch.app}, task {launch.task}, was dispatched without its instance {instance}"
                self.violate(launch.at_ns, text)


class BrokenGangsStop(EventualInvariant):
    """FX25: no worker keeps running an instance of a gang of which another instance neither runs nor has finished.

    The bound is a third of ``check.converge``, because the gang must also run again within that time.
    """

    id = "FX25"
    name = "fuxi.broken-gangs-stop"
    needs = GANGS
    claim = "with a healthy core, a gang that has lost a worker stops its other instances"
    remedy = _REMEDY

    def __init__(self, core: Core, gangs: GangsStartTogether) -> None:
        super().__init__(core)
        self._gangs = gangs
        # The work that runs, by machine, job and worker.
        self._running: dict[tuple[str, str, int], str] = {}

    @on("fuxi.work_started")
    def _on_work_started(self, now_ns: int, fact: trace_facts.WorkStarted) -> None:
        self._running[fact.machine, fact.app, fact.worker] = fact.piece

    @on("fuxi.work_done", "fuxi.process_ended")
    def _on_work_ended(self, now_ns: int, fact: trace_facts.WorkDone | facts.ProcessEnded) -> None:
        self._running.pop((fact.machine, fact.app, fact.worker), None)

    @on("hardware.machine_crashed")
    def _on_machine_crashed(self, now_ns: int, fact: hardware_facts.MachineCrashed) -> None:
        self._running = {worker: piece for worker, piece in self._running.items() if worker[0] != fact.machine}

    def open(self, now_ns: int) -> Iterator[Open]:
        """See :meth:`EventualInvariant.open`."""
        machines = {(app, piece): machine for (machine, app, _), piece in self._running.items()}
        for launch, attempts in self._gangs.launches.items():
            self.evaluated += 1
            app, task = launch.app, launch.task
            places = {
                instance: machines.get((app, f"{task}/{instance}/{attempt}")) for instance, attempt in attempts.items()
            }
            absent = [instance for instance, machine in places.items() if machine is None]
            lost = [instance for instance in absent if (app, f"{task}/{instance}") not in self._gangs.finished]
            if lost and any(machine in self.core.machines for machine in places.values()):
                text = f"the gang of {app}, task {task}, runs without its instance {lost[0]}"
                yield Open(launch, text, -self.core.bound_ns * 2 // 3)
