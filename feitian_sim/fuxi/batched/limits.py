"""What the batched model leaves out of a job or a run: errors, and notes for the run's warnings."""

from feitian_sim.fuxi.config import FuxiConfig
from feitian_sim.fuxi.facts import LeftOut
from feitian_sim.fuxi.job.data_program import DataProgram
from feitian_sim.fuxi.job.plan import JobPlan
from feitian_sim.hardware import Machine
from feitian_sim.kernel import ScenarioError, Simulation

REMEDY = "set fuxi.model: explicit"
ADD_PANGU = "add pangu: {model: batched}"
#: The utilisation of the FuxiMaster from which its queue would matter. Source: M/M/4 waits a third of a service time.
_BUSY = 0.7


def check_plan(plan: JobPlan, *, has_storage: bool) -> None:
    """Raise ScenarioError if a job needs what the batched model lacks. ``has_storage``: whether there is a Pangu."""
    for task in plan.tasks:
        if task.package:
            what = f"packages: {REMEDY}"
        elif task.program is not None and isinstance(task.program, DataProgram):
            what = f"programs that run on data: {REMEDY}"
        elif (task.files or task.output_path) and not has_storage:
            what = f"{'input files' if task.files else 'output to Pangu'} without Pangu: {ADD_PANGU}"
        else:
            continue
        raise ScenarioError(f"job {plan.name}, task {task.name}: the batched model has no {what}")


def moves_data(plan: JobPlan) -> bool:
    """Return whether a job may read or write anything."""
    return any(task.files or task.output_bytes != 0 or task.program is not None for task in plan.tasks)


class Omissions:
    """Counts what would have taken time in the explicit model. ``leader``: the machine of the first FuxiMaster."""

    def __init__(self, sim: Simulation, config: FuxiConfig, leader: Machine) -> None:
        self._sim = sim
        self._config = config
        self._leader = leader
        self.jobs_with_data = 0
        #: Requests and reports of freed resources that the FuxiMaster would have decided.
        self.requests = self.offers = 0
        self._has_failover = False

    def record_silence(self, machine: int) -> None:
        """Note that a machine is down or cut off."""
        self._has_failover = self._has_failover or machine == self._leader.index

    def emit(self) -> None:
        """Emit a fact for each omission that affects this run."""
        config = self._config
        emit = self._sim.emit
        if self.jobs_with_data:
            what = f"{self.jobs_with_data:,} job(s) write and shuffle their outputs in no time"
            emit(LeftOut(f"data transfer: {what} unless you {ADD_PANGU}"))
        if self._has_failover:
            emit(LeftOut(f"the failover of the FuxiMaster on {self._leader.name}, which would stop grants for seconds"))
        work_ns = self.requests * config.decision + self.offers * config.offer
        busy = work_ns / max(1, self._sim.now * config.concurrent_decisions)
        if busy > _BUSY:
            emit(LeftOut(f"the FuxiMaster's queue: this run would keep it {busy:.0%} busy (fuxi.decision, fuxi.offer)"))
