"""Schedules the operations of a scenario."""

from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from typing import Protocol, cast

from feitian_sim.faults.cluster_names import Places, build_places
from feitian_sim.hardware import DataCenter, Machine
from feitian_sim.kernel import Simulation
from feitian_sim.operations.config import Operation
from feitian_sim.operations.facts import OperationRequested
from feitian_sim.operations.rules import PlannedOperation, list_absent_at_start, plan_operations
from feitian_sim.pangu.master.membership import Action


class Operator(Protocol):
    """Executes add, drain and decommission commands: Dayu if it is present, otherwise Pangu's operator."""

    def order(self, machines: Sequence[Machine], action: Action) -> None:
        """Request that machines be added, drained or decommissioned."""
        ...


@dataclass(frozen=True, slots=True)
class Installed:
    """The planned operations of one run, and the machines that are absent at its start."""

    orders: tuple[PlannedOperation, ...]
    #: Machines that are switched off until they are added.
    absent: tuple[str, ...]


def select_machines(sim: Simulation, where: Places, operations: Sequence[Operation], spares: Sequence[str]) -> Installed:
    """Select each operation's machines with the random streams of ``sim``. ``spares`` are absent at the start too."""
    streams = {
        position: sim.stream(f"operations.{operation.name or position}", "", "target")
        for position, operation in enumerate(operations)
    }
    found = plan_operations(operations, where, streams)
    absent = tuple(dict.fromkeys((*list_absent_at_start(found), *spares)))
    return Installed(tuple(found), absent)


def prepare(
    sim: Simulation,
    datacenter: DataCenter,
    operations: Sequence[Operation],
    roles: Mapping[str, Sequence[str]],
    spares: Sequence[str] = (),
) -> Installed:
    """Select each operation's machines and switch off those that are added later. Call before any placement."""
    planned = select_machines(sim, build_places(datacenter.config, roles), operations, spares)
    for name in planned.absent:
        datacenter.machine(name).switch_off("not added yet")
    return planned


def schedule(sim: Simulation, datacenter: DataCenter, operator: Operator, installed: Installed) -> None:
    """Schedule each command for its time."""
    for order in installed.orders:
        sim.call_at(order.at_ns, _build_command_callback(sim, datacenter, operator, order))


def _build_command_callback(
    sim: Simulation, datacenter: DataCenter, operator: Operator, order: PlannedOperation
) -> Callable[[], None]:
    def issue() -> None:
        for name in order.machines:
            sim.emit(OperationRequested(order.id, order.action, name))
        operator.order([datacenter.machine(name) for name in order.machines], cast(Action, order.action))

    return issue
