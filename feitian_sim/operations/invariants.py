"""Liveness invariants of machines that enter and leave service: additions, drains and decommissions."""

from collections.abc import Iterator
from dataclasses import dataclass
from typing import TYPE_CHECKING

from feitian_sim.checking.context import InvariantContext
from feitian_sim.checking.eventual_invariant import Core, EventualInvariant, Open
from feitian_sim.checking.invariant import Invariant, on
from feitian_sim.fuxi.invariants.resources import Name, name_of
from feitian_sim.kernel.names import split_names

if TYPE_CHECKING:
    from feitian_sim.dayu import facts as dayu_facts
    from feitian_sim.fuxi import facts as fuxi_facts
    from feitian_sim.fuxi import trace_facts as fuxi_trace_facts
    from feitian_sim.hardware import facts as hardware_facts
    from feitian_sim.operations import facts
    from feitian_sim.pangu.facts import core as pangu_facts
    from feitian_sim.pangu.facts import moves as pangu_move_facts
    from feitian_sim.pangu.facts import trace as pangu_trace_facts

_CHUNK_SERVER = "pangu.chunkserver"
_TUBO = "fuxi.tubo"
#: Processes that execute a part of an operation.
_OPERATORS = ("pangu.master", "fuxi.master", "ecs.master")
#: A server whose disks are fuller than this may have no room for a replica.
_FULL_RATIO = 0.9


@dataclass(slots=True)
class _Operation:
    """The last operation requested for a machine, and its progress."""

    action: str
    #: Steps so far: replicas moved, roles installed.
    steps: int = 0
    has_no_work: bool = False
    has_no_data: bool = False
    is_blocked: bool = False


class OperationsEnd(EventualInvariant):
    """OP1: an operation keeps making progress. A drain may be blocked only if there is no room elsewhere."""

    id = "OP1"
    name = "operations.finish"
    needs = ("operations",)
    claim = "with a healthy core, each addition, drain and decommission of a machine completes, or reports why not"
    remedy = "add an operation on a machine that runs no master"

    def __init__(self, core: Core) -> None:
        super().__init__(core)
        self._width = 0
        self._operations: dict[str, _Operation] = {}
        self._off: dict[str, None] = {}
        self._full: dict[str, bool] = {}
        self._processes: dict[Name, None] = {}
        self._closed: list[str] = []
        self._drain_ns = self._linger_ns = 0

    # Operations and their steps

    @on("operations.requested")
    def _on_operation_requested(self, now_ns: int, fact: facts.OperationRequested) -> None:
        self._operations[fact.machine] = _Operation(fact.action)

    @on("pangu.operation_rejected")
    def _on_operation_rejected(self, now_ns: int, fact: pangu_move_facts.OperationRejected) -> None:
        self._operations.pop(fact.server, None)

    def _get_operation(self, machine: str) -> _Operation:
        """Return the operation on a machine, or a throwaway placeholder if there is none."""
        return self._operations.get(machine) or _Operation("")

    @on("pangu.move")
    def _on_replica_moved(self, now_ns: int, fact: pangu_move_facts.ReplicaMoved) -> None:
        self._get_operation(fact.source).steps += 1

    @on("dayu.installed")
    def _on_installed(self, now_ns: int, fact: dayu_facts.Installed) -> None:
        self._get_operation(fact.machine).steps += not fact.error

    @on("pangu.drain_blocked")
    def _on_drain_blocked(self, now_ns: int, fact: pangu_move_facts.DrainBlocked) -> None:
        self._get_operation(fact.server).is_blocked = True

    @on("pangu.drained")
    def _on_server_drained(self, now_ns: int, fact: pangu_move_facts.ServerDrained) -> None:
        self._get_operation(fact.server).has_no_data = True

    @on("fuxi.machine_drained")
    def _on_machine_drained(self, now_ns: int, fact: fuxi_facts.MachineDrained) -> None:
        self._get_operation(fact.machine).has_no_work = True

    # The machines

    @on("hardware.machine_switched_off")
    def _on_machine_switched_off(self, now_ns: int, fact: hardware_facts.MachineSwitchedOff) -> None:
        self._off[fact.machine] = None

    @on("hardware.machine_switched_on")
    def _on_machine_switched_on(self, now_ns: int, fact: hardware_facts.MachineSwitchedOn) -> None:
        self._off.pop(fact.machine, None)

    @on("hardware.disk_use")
    def _on_disk_use(self, now_ns: int, fact: hardware_facts.DiskUse) -> None:
        self._full[fact.machine] = fact.used_bytes > _FULL_RATIO * fact.capacity_bytes

    @on("fuxi.process_started")
    def _on_process_started(self, now_ns: int, fact: fuxi_facts.ProcessStarted) -> None:
        self._processes[name_of(fact)] = None

    @on("fuxi.process_ended")
    def _on_process_ended(self, now_ns: int, fact: fuxi_facts.ProcessEnded) -> None:
        self._processes.pop(name_of(fact), None)

    @on("hardware.machine_crashed")
    def _on_machine_crashed(self, now_ns: int, fact: hardware_facts.MachineCrashed) -> None:
        self._processes = {name: None for name in self._processes if name[0] != fact.machine}

    @on("fuxi.machines_status")
    def _on_machines_status(self, now_ns: int, fact: fuxi_trace_facts.MachinesStatus) -> None:
        self._drain_ns, self._closed = fact.drain_ns, split_names(fact.drained)

    @on("pangu.drain_status")
    def _on_drain_status(self, now_ns: int, fact: pangu_trace_facts.DrainStatus) -> None:
        self._linger_ns, self._width = fact.linger_ns, fact.width

    # Evaluation

    def open(self, now_ns: int) -> Iterator[Open]:
        """Yield the unfinished additions, drains and decommissions of machines that stay healthy."""
        for machine, operation in self._operations.items() if self.core.can_lead(*_OPERATORS) else ():
            if not self._is_within_core(machine, operation):
                continue
            self.evaluated += 1
            missing, grace_ns = (
                self._to_join(machine) if operation.action == "add" else self._to_leave(machine, operation)
            )
            if missing:
                text = f"the command to {operation.action} {machine} makes no progress: {missing}"
                yield Open((machine, operation.action, operation.steps, missing), text, grace_ns)

    def _is_within_core(self, machine: str, operation: _Operation) -> bool:
        """Whether the machine, and any package source or Nuwa servers that its operation needs, are healthy."""
        core, nuwa = self.core, self.core.roles.get("nuwa.server")
        is_replaced = nuwa is not None and "dayu.node" in core.roles and machine in split_names(nuwa.installed)
        servers = split_names(nuwa.placed) if nuwa is not None and is_replaced else []
        has_packages = core.can_lead("dayu.source") or not (is_replaced or operation.action == "add")
        return has_packages and all(name in core.machines for name in (machine, *servers))

    def _to_join(self, machine: str) -> tuple[str, int]:
        """Return the reason why an addition is unfinished (empty if it is done), and its grace period."""
        if machine in self._off:
            return "it is switched off", 0
        for role, status in self.core.roles.items():
            if (
                not status.is_quorum
                and machine in split_names(status.placed)
                and machine not in split_names(status.installed)
            ):
                return f"{role} is not installed", 0
        return "Fuxi gives it no work" if machine in self._closed else "", 0

    def _to_leave(self, machine: str, operation: _Operation) -> tuple[str, int]:
        """Return the reason why a drain or decommission is unfinished (empty if none), and its grace period."""
        if machine in self._off:
            return "", 0
        roles = self.core.roles
        if _TUBO in roles and "dayu.node" in roles:
            if any(name[0] == machine for name in self._processes):
                return "processes of Fuxi's applications run there", self._drain_ns
            if not operation.has_no_work:
                return "Fuxi has not drained it", 0
        if _CHUNK_SERVER not in roles:
            return "", 0
        if not operation.has_no_data:
            return "" if operation.is_blocked and not self._has_place() else "Pangu has not drained it", 0
        return "it is not switched off" if operation.action == "decommission" else "", self._linger_ns

    def _has_place(self) -> bool:
        """Return whether the remaining healthy servers have free space in enough racks for a chunk or stripe."""
        staying = [
            machine
            for machine in self.core.list_running(_CHUNK_SERVER)
            if self._get_operation(machine).action in ("", "add")
        ]
        return len({machine.partition("/")[0] for machine in staying if not self._full.get(machine)}) >= self._width

    @on("pangu.chunk_status")
    def _on_chunk_status(self, now_ns: int, fact: pangu_facts.ChunkStatus) -> None:
        for machine in split_names(fact.believed):
            operation = self._get_operation(machine)
            if operation.action != "add" and operation.has_no_data and machine in split_names(fact.holders):
                self.violate(
                    now_ns, f"{machine} was reported as drained, and chunk {fact.chunk} still has a replica there"
                )


def create_invariants(context: InvariantContext) -> list[Invariant]:
    """The invariants of planned operations."""
    if context.core is None:
        return []
    return [OperationsEnd(context.core)]
