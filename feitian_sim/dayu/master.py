"""A master of Dayu: a server of the configuration database. The leader of the log is the controller.

The database has its own replicated log and needs no other service, since it deploys them all. Any server answers a read
once it has reached the reader's revision, so reads are monotonic.
"""

from collections.abc import Callable, Mapping
from dataclasses import dataclass

from feitian_sim.dayu.config import DayuConfig
from feitian_sim.dayu.controller import Controller
from feitian_sim.dayu.database import Command, Database, MoveMachines, RejectOrder, StartRollout, What
from feitian_sim.dayu.facts import RolloutRejected
from feitian_sim.dayu.gates import Gate
from feitian_sim.dayu.history import DatabaseHistory, format_text
from feitian_sim.dayu.messages import (
    OPERATE,
    READ_ROLES,
    CommandResult,
    Elsewhere,
    ReadRole,
    RequestMove,
    RequestRollout,
    RoleMachines,
    RolloutControl,
)
from feitian_sim.dayu.moves import Operators
from feitian_sim.dayu.plan import PlanRejected, plan_deployment, plan_rollout
from feitian_sim.dayu.ports import MASTER_PORT, MASTER_ROLE
from feitian_sim.hardware import DataCenter, Machine
from feitian_sim.kuafu import Identities, IncomingCall, Kuafu
from feitian_sim.replog import Group, ReplicatedLog
from feitian_sim.runtime.server_process import ServerProcess


@dataclass(frozen=True, slots=True)
class MasterContext:
    """Context shared by all masters.

    ``database()`` creates the initial state; ``gate(process)`` and ``operators(process, epoch)`` create a leader's
    clients.
    """

    datacenter: DataCenter
    kuafu: Kuafu
    identities: Identities
    group: Group
    config: DayuConfig
    database: Callable[[], Database]
    gate: Callable[[ServerProcess], Gate]
    history: DatabaseHistory
    operators: Callable[[ServerProcess, int], Operators]


class DayuMaster:
    """One Dayu master, across all its restarts."""

    def __init__(self, parts: MasterContext, machine: Machine, number: int) -> None:
        self._parts = parts
        self.machine = machine
        self._number = number
        #: The disk of its log.
        self.disk = machine.disks[-1]
        name = f"{MASTER_ROLE}-{number}"
        self.process = ServerProcess(
            parts.kuafu, parts.identities, machine, MASTER_ROLE, MASTER_PORT, name=name, disk=self.disk
        )
        self.daemon = self.process.daemon
        self.daemon.serves = lambda: self._log.is_up_to_date
        self.controller: Controller | None = None
        self.process.on_start.append(self._open_log)
        self.process.on_death.append(self._on_deposed)
        self.process.serve(RequestRollout, self._require_leader(self._order), OPERATE)
        self.process.serve(RolloutControl, self._require_leader(self._steer), OPERATE)
        self.process.serve(RequestMove, self._require_leader(self._move), OPERATE)
        self.process.serve(ReadRole, self._read, READ_ROLES)

    def _open_log(self) -> None:
        parts, process = self._parts, self.process
        self.database = parts.database()
        # Reads that wait for this server to reach their revision.
        self._waiting: list[IncomingCall] = []
        self._log = ReplicatedLog(
            sim=process.machine.sim,
            datacenter=parts.datacenter,
            owner=process.owner,
            endpoint=process.endpoint,
            disk=self.disk,
            group=parts.group,
            me=self._number,
            state=self,
            config=parts.config.log,
        )
        self._log.on_lead.append(self._on_elected)
        self._log.on_follow.append(self._on_deposed)
        if self._log.is_leader:
            self._on_elected(self._log.epoch)

    @property
    def leads(self) -> bool:
        """Whether this master is the leader, and therefore runs the rollout controller."""
        return self.controller is not None

    def _on_elected(self, epoch: int) -> None:
        parts = self._parts
        self.epoch = epoch
        gate = parts.gate(self.process)
        operators = parts.operators(self.process, epoch)
        self.controller = Controller(self.process, self.database, self, gate, operators, parts.config)
        self.controller.start()

    def _on_deposed(self) -> None:
        if self.controller is not None:
            self.controller.end()
            self.controller = None

    # The replicated state

    def apply(self, index: int, command: Command) -> str:
        """See :class:`~feitian_sim.replog.StateMachine`."""
        result = self.database.apply(index, command)
        self._parts.history.check(self.database)
        waiting, self._waiting = self._waiting, []
        for call in waiting:
            self._read(call)
        return result

    def take_snapshot(self) -> tuple[object, int]:
        """See :class:`~feitian_sim.replog.StateMachine`."""
        return self.database.take_snapshot()

    @property
    def object_count(self) -> int:
        """See :class:`~feitian_sim.replog.StateMachine`."""
        return self.database.object_count

    def restore(self, image: object) -> None:
        """See :class:`~feitian_sim.replog.StateMachine`."""
        self.database.restore(image)
        self._parts.history.check(self.database)

    def propose(self, command: Command, then: Callable[[str], object]) -> None:
        """See :class:`~feitian_sim.dayu.controller.Log`."""
        self._log.propose(command, _COMMAND_BYTES, then, lambda _: None)

    # Requests

    def _require_leader(self, handler: Callable[[Controller, IncomingCall], object]) -> Callable[[IncomingCall], object]:
        def handle(call: IncomingCall) -> None:
            if self.controller is not None:
                handler(self.controller, call)
            else:
                leader = self._log.leader
                call.reply(Elsewhere(self._parts.group.addresses[leader] if leader is not None else ""))

        return handle

    def _order(self, controller: Controller, call: IncomingCall) -> None:
        """Plan a rollout, and start it unless the plan is rejected as unsafe."""
        order: RequestRollout = call.message
        versions, database, config = dict(order.versions), self.database, self._parts.config
        installed = {role.module: database.get_version(role.module) for role in database.roles}
        command: Command
        try:
            if versions:
                new = {
                    module: version
                    for module, version in versions.items()
                    if installed.get(module) != version or not database.is_settled(module)
                }
                batches = plan_rollout(new, installed, database.roles, config.list_packages(installed), config.strategy)
            else:
                batches = plan_deployment(dict.fromkeys(installed, config.version), database.roles)
        except PlanRejected as rejected:
            command = RejectOrder(order.order, str(rejected))
        else:
            what: What = "upgrade" if versions else "deploy"
            command = StartRollout(order.order, what, order.versions, batches, self.machine.sim.now)

        def on_started(rejection: str) -> None:
            if rejection:
                self._reject(versions, rejection, call)
                return
            call.reply(CommandResult())
            controller.check()

        self.propose(command, on_started)

    def _reject(self, versions: Mapping[str, str], reason: str, call: IncomingCall) -> None:
        self.machine.sim.emit(RolloutRejected(format_text(versions), reason))
        call.reply(CommandResult(reason))

    def _steer(self, controller: Controller, call: IncomingCall) -> None:
        message: RolloutControl = call.message
        reason, order = "the operator's order", message.order
        controller.steer(message.action, reason, order=order, then=lambda rejection: call.reply(CommandResult(rejection)))

    def _move(self, controller: Controller, call: IncomingCall) -> None:
        message: RequestMove = call.message

        def on_ordered(rejection: str) -> None:
            call.reply(CommandResult(rejection))
            controller.check()

        self.propose(MoveMachines(message.order, message.move, message.machines), on_ordered)

    def _read(self, call: IncomingCall) -> None:
        wanted: ReadRole = call.message
        database = self.database
        if database.revision < wanted.since:
            self._waiting.append(call)
            return
        role = next((candidate for candidate in database.roles if candidate.name == wanted.role), None)
        machines = role.machines if role is not None else ()
        found = tuple(
            [
                (machine, "" if machine in database.out else database.get_installed(machine, wanted.role))
                for machine in machines
            ]
        )
        call.reply(RoleMachines(database.revision, found))


_COMMAND_BYTES = 256
