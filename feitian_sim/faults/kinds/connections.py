"""Faults of connections: reset by a middlebox, or half-open because one end forgot them."""

from collections.abc import Callable
from fnmatch import fnmatchcase
from typing import ClassVar, Literal

from pydantic import Field

from feitian_sim.faults.cluster_names import Places
from feitian_sim.faults.fault import LINKS, Fault, Target, Unit
from feitian_sim.faults.fault_context import FaultContext
from feitian_sim.faults.targets import describe_unknown
from feitian_sim.faults.timing import Streams
from feitian_sim.hardware.network.topology import Station
from feitian_sim.kernel.fault_traits import DataEffect, FaultTraits
from feitian_sim.kernel.settings.types import Names


class NetworkReset(Fault):
    """An instantaneous fault that resets all connections across a link, as a middlebox might."""

    unit: ClassVar[Unit] = "link"
    traits = FaultTraits(data_effect=DataEffect.NONE)
    kind: Literal["network-reset"]
    target: Target = Field(description=LINKS)

    def absorbs(self, context: FaultContext, target: str) -> str:
        """Return a reason to skip the fault if no connection is open over the link, otherwise ""."""
        over = self._create_link_filter(context, target)
        owners = context.datacenter.network.connection_owners
        return "" if any(owner.has_connections(over) for owner in owners) else "no connection is open over the link"

    def inject(self, context: FaultContext, target: str, streams: Streams) -> None:
        """Reset the link's connections; both ends notice. Calls in flight are lost but may have been executed."""
        for owner in context.datacenter.network.connection_owners:
            owner.break_connections(self._create_link_filter(context, target))

    def _create_link_filter(self, context: FaultContext, link: str) -> Callable[[Station, Station], bool]:
        network = context.datacenter.network
        return lambda station, other: network.crosses(station, other, link)


class NetworkHalfOpen(Fault):
    """An instantaneous fault in which a machine drops its connections without notifying its peers."""

    unit: ClassVar[Unit] = "machine"
    traits = FaultTraits(data_effect=DataEffect.NONE)
    kind: Literal["network-half-open"]
    target: Target = Field(description="Which machines forget.")
    peer: Names | None = Field(
        default=None, description="Only connections to these machines: r3/m12, or r3/*. Default: to all."
    )

    def problems(self, where: Places) -> list[str]:
        """Return an error message for each ``peer`` pattern that matches no machine."""
        return [
            describe_unknown("machine", name, where.machines)
            for name in self.peer or ()
            if not any(fnmatchcase(machine, name) for machine in where.machines)
        ]

    def absorbs(self, context: FaultContext, target: str) -> str:
        """Return a reason to skip the fault if the machine has no matching connection, otherwise ""."""
        machine = context.datacenter.machine(target)

        def over(station: Station, other: Station) -> bool:
            return (station is machine and self._is_peer(other)) or (other is machine and self._is_peer(station))

        owners = context.datacenter.network.connection_owners
        return "" if any(owner.has_connections(over) for owner in owners) else "no connection is open to forget"

    def inject(self, context: FaultContext, target: str, streams: Streams) -> None:
        """Silently drop the machine's connections. The peers notice when they next send or probe."""
        for owner in context.datacenter.network.connection_owners:
            owner.forget_connections(context.datacenter.machine(target), self._is_peer)

    def _is_peer(self, machine: Station) -> bool:
        return any(fnmatchcase(machine.name, name) for name in self.peer or ("*",))
