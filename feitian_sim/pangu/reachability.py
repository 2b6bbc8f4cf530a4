"""Determines which chunk servers can reach the masters; shared by both models of Pangu."""

from collections.abc import Sequence

from feitian_sim.hardware import DataCenter, Machine


class Reachability:
    """Connectivity to the master on the larger side of a partition, which is assumed to lead."""

    def __init__(self, datacenter: DataCenter, masters: Sequence[Machine]) -> None:
        self._datacenter = datacenter
        self._masters = list(masters)

    def choose_master(self) -> None:
        """Select the master that most machines can reach, keeping the current one on a tie.

        Call after each change of the network.
        """
        network, machines = self._datacenter.network, self._datacenter.machines
        self._masters.sort(key=lambda master: -sum(network.connected(machine, master) for machine in machines))

    def reaches(self, machine: Machine) -> bool:
        """Return whether ``machine`` and the selected master can reach each other in both directions."""
        network, master = self._datacenter.network, self._masters[0]
        return network.connected(machine, master) and network.connected(master, machine)
