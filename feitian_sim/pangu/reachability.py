"""Which chunk servers the network connects to the masters. Both models of Pangu use this one definition."""

from __future__ import annotations

from collections.abc import Sequence

from feitian_sim.hardware import DataCenter, Machine


class Reachability:
    """Connectivity to the master on the larger side of a partition, which is assumed to lead."""

    def __init__(self, datacenter: DataCenter, masters: Sequence[Machine]) -> None:
        self._datacenter = datacenter
        self._masters = list(masters)

    def choose_master(self) -> None:
        """After a change of the network: prefer the master that most machines reach, and on a tie the current one."""
        network, machines = self._datacenter.network, self._datacenter.machines
        self._masters.sort(key=lambda master: -sum(network.connected(machine, master) for machine in machines))

    def reaches(self, machine: Machine) -> bool:
        """Whether there is a path between the machine and that master in both directions."""
        network, master = self._datacenter.network, self._masters[0]
        return network.connected(machine, master) and network.connected(master, machine)
