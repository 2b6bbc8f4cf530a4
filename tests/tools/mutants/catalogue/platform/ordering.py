"""Bugs that lose the order of reports or commands, or waste workers."""

from feitian_sim.dayu.client import DayuClient
from feitian_sim.fuxi.job.worker_pool import WorkerPool
from feitian_sim.fuxi.master.context import AppState
from feitian_sim.fuxi.master.machines import Machines
from feitian_sim.runtime.retry_contract import RequestTable
from tests.tools.mutants.edits import edit, together
from tests.tools.mutants.mutant import Mutant

_FOUND = "found here, unplanted"

_exits_before_starts = together(
    edit(
        Machines.on_updates,
        "in message.masters:",
        "in sorted(message.masters, key=lambda it: type(it) is not MasterExit):",
    ),
    edit(AppState.is_outdated, " or attempt <= self.ended_attempt", ""),
)
_commands_are_retried_independently = edit(
    DayuClient.send, "self._commands.submit(", "CommandQueue(self._endpoint.owner, _PAUSE_NS).submit("
)
_remote_workers_are_released = edit(
    WorkerPool._is_misplaced,
    "worker.is_local and not task.accepts_remote",
    "worker.attempt > 0 and task.waiting.has_places",
)

MUTANTS = (
    Mutant("OWN-930", "the FuxiMaster handles the exits in a Tubo's report before the starts", _FOUND,
           ("FX11",), _exits_before_starts, "scenarios/check/locality.yaml"),
    Mutant("OWN-931", "Dayu's client retries each command independently", _FOUND,
           ("CO1",), _commands_are_retried_independently, "scenarios/check/drains.yaml"),
    Mutant("OWN-932", "a job releases each worker without local input, also after the locality wait", _FOUND,
           ("FX23",), _remote_workers_are_released, "scenarios/check/locality.yaml"),
    Mutant("RT-01", "a master executes a retry again if it has answered the first attempt", _FOUND,
           ("CO2",), edit(RequestTable.serve, "self._answers.knows(key)", "False"), "scenarios/check/instances.yaml"),
)  # fmt: skip
