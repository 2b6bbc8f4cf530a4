"""A FuxiMaster process: a candidate in the leader election, which serves once elected.

The elected FuxiMaster raises the epoch in Nuwa, reads the hard state, and starts its term (:mod:`.leader_term`) by
rebuilding its predecessor's soft state. The standbys wait, with nothing in memory but their session.
"""

import math
from collections.abc import Callable
from dataclasses import dataclass

from feitian_sim.fuxi import messages
from feitian_sim.fuxi.config import FuxiConfig
from feitian_sim.fuxi.facts import MasterStopped
from feitian_sim.fuxi.master.hard_records import Recovered
from feitian_sim.fuxi.master.hard_state import DescriptionStore, StateRecovery, Writer
from feitian_sim.fuxi.master.leader_term import LeaderTerm
from feitian_sim.fuxi.master.master import Master
from feitian_sim.fuxi.permissions import CHANGE_MACHINES, NOTIFY_MASTER, READ_STATUS, STOP, SUBMIT
from feitian_sim.fuxi.ports import MASTER_PORT, MASTER_ROLE
from feitian_sim.hardware import Machine
from feitian_sim.kernel import Fact, Owner, Simulation
from feitian_sim.kuafu import Identities, IncomingCall, Kuafu, Need
from feitian_sim.pangu.client import PanguClient
from feitian_sim.runtime.elected_server import ElectedServer
from feitian_sim.runtime.fencing import Fence
from feitian_sim.runtime.leader_election import LeaderElection
from feitian_sim.runtime.server_process import ServerProcess

#: The leader is ``nuwa://cell/fuxi.master``; the candidates are in the directory ``ELECTION``.
SERVICE = "fuxi.master"
ELECTION = "/fuxi/masters/"

REQUESTS: dict[type, Need] = {
    messages.Submit: SUBMIT,
    messages.Stop: STOP,
    messages.GetAppStatus: READ_STATUS,
    messages.ChangeMachines: CHANGE_MACHINES,
    messages.AwaitDrain: CHANGE_MACHINES,
    messages.Hello: NOTIFY_MASTER,
    messages.Beat: NOTIFY_MASTER,
    messages.MachineUpdates: NOTIFY_MASTER,
    messages.Register: NOTIFY_MASTER,
    messages.Demand: NOTIFY_MASTER,
    messages.BadMachine: NOTIFY_MASTER,
    messages.Ended: NOTIFY_MASTER,
}


@dataclass(frozen=True, slots=True)
class FuxiMasterContext:
    """The context that the FuxiMasters of a cell share.

    ``core_of(recovered, epoch, now)`` creates the state machine for a leadership term. ``on_turn()`` is called when a
    term starts or ends, and ``on_change()`` after each change of a term's state.
    """

    kuafu: Kuafu
    identities: Identities
    config: FuxiConfig
    election: LeaderElection
    shelf: DescriptionStore
    core_of: Callable[[Recovered, int, int], Master]
    on_turn: Callable[[], object]
    on_change: Callable[[], object]
    emit: Callable[[Fact, int], object]
    #: Creates a client of Pangu; None in a cell without Pangu.
    pangu: Callable[[Owner, Machine, str], PanguClient] | None


class FuxiMasterServer(ElectedServer[LeaderTerm]):
    """A FuxiMaster process across all its restarts; ``term`` is set while it serves."""

    def __init__(self, sim: Simulation, machine: Machine, number: int, parts: FuxiMasterContext) -> None:
        name = f"{MASTER_ROLE}-{number}"
        process = ServerProcess(parts.kuafu, parts.identities, machine, MASTER_ROLE, MASTER_PORT, name=name)
        super().__init__(process, parts.election, messages.NOT_SERVING)
        self._sim = sim
        self._parts = parts
        self._recovery: StateRecovery | None = None
        process.daemon.holds = self._estimate_memory_bytes
        process.daemon.export("fuxi.instances_waiting_count", self._count_waiting_instances)
        self._operator_fence = Fence()
        for request, need in REQUESTS.items():
            self.serve(request, self._serve_change if request is messages.ChangeMachines else LeaderTerm.serve, need)

    def _serve_change(self, term: LeaderTerm, call: IncomingCall) -> None:
        if self._operator_fence.admit_command(call):
            term.serve(call)

    def _estimate_memory_bytes(self) -> int:
        """Estimate memory use as 10 kB per machine and per unfinished application. Source: own assumption."""
        context = None if self.term is None else self.term.core.context
        return 0 if context is None else 10_000 * (len(context.machines) + len(context.apps))

    def _count_waiting_instances(self) -> float:
        if self.term is None:
            return math.nan
        return sum([wanted for _, _, wanted, _ in self.term.core.context.scheduler.list_waiting()])

    def on_elected(self) -> None:
        """Handle winning the election: recover the durable state from Nuwa, then start serving."""
        if self._sim.now:
            self._recovery = StateRecovery(self.client, self._parts.shelf, self._on_recovered, self._on_recovery_failed)
        else:
            # It has led since before time 0, as the first.
            self._start(1, Recovered())

    def _on_recovered(self, recovery: StateRecovery, recovered: Recovered) -> None:
        if recovery is self._recovery:
            self._recovery = None
            self._start(recovery.epoch, recovered)

    def _on_recovery_failed(self, recovery: StateRecovery) -> None:
        if recovery is self._recovery:
            self.step_down()

    def _start(self, epoch: int, recovered: Recovered) -> None:
        parts = self._parts
        core = parts.core_of(recovered, epoch, self._sim.now)
        writer = Writer(self.client, parts.shelf)
        self.term = LeaderTerm(
            sim=self._sim,
            process=self.process,
            core=core,
            nuwa=self.client,
            writer=writer,
            config=parts.config,
            elected_ns=self._elected_ns,
            step_down=self.step_down,
            on_change=parts.on_change,
            emit=parts.emit,
            pangu=parts.pangu,
        )
        self.term.start()
        for app, rollback in recovered.rollbacks:
            self.term.clean_output(app, rollback)
        parts.on_turn()
        self.announce()

    def on_deposed(self) -> None:
        """Abandon any state recovery in progress, because this process is no longer the leader."""
        self._recovery = None

    def on_term_ended(self, term: LeaderTerm) -> None:
        """Abort the term's in-flight work."""
        term.end()
        self._sim.emit(MasterStopped(self.machine.name, term.epoch))
        self._parts.on_turn()
