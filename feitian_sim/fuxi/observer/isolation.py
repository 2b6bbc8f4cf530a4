"""Ground truth about the workers of services: when they cannot serve, whether or not any process knows."""

from collections.abc import Sequence

from feitian_sim.fuxi.machine_host import MachineHost
from feitian_sim.fuxi.service.facts import PartitionLoaded, WorkersIsolated
from feitian_sim.hardware import DataCenter, Machine
from feitian_sim.kuafu import Kuafu
from feitian_sim.replog import Group
from feitian_sim.runtime.reachability import HALF, Reachability


class WorkerIsolation:
    """Emits :class:`WorkersIsolated` for the machines that have served a partition.

    A machine whose proxy is dead or paused is cut off. ``nuwa`` is the group of Nuwa servers.
    """

    def __init__(self, datacenter: DataCenter, kuafu: Kuafu, nuwa: Group, hosts: Sequence[MachineHost]) -> None:
        self._datacenter = datacenter
        self._reachability = Reachability(datacenter, kuafu)
        self._nuwa = nuwa
        self._hosts = hosts
        self._is_isolated: dict[str, bool] = {}
        datacenter.sim.facts.subscribe(PartitionLoaded, self._on_partition_loaded)
        datacenter.on_change(self._review)

    def _on_partition_loaded(self, _: int, fact: PartitionLoaded) -> None:
        self._is_isolated.setdefault(fact.machine, False)
        # No change is announced when paused workers are killed and replaced.
        self._review_machine(self._datacenter.machine(fact.machine))

    def _review(self, changed: Machine | None) -> None:
        if changed is None or self._reachability.affects_others(changed):
            for name in self._is_isolated:
                self._review_machine(self._datacenter.machine(name))
        elif changed.name in self._is_isolated:
            self._review_machine(changed)

    def _review_machine(self, machine: Machine) -> None:
        is_isolated = self._hosts[machine.index].runtime.daemon.paused or self._is_cut_off(machine)
        if is_isolated != self._is_isolated[machine.name]:
            self._is_isolated[machine.name] = is_isolated
            self._datacenter.sim.emit(WorkersIsolated(machine.name, is_isolated))

    def _is_cut_off(self, machine: Machine) -> bool:
        """Whether a machine misses most of the cluster. Of two equal halves, the one without Nuwa is cut off."""
        reached_ratio = self._reachability.measure_ratio(machine)
        if reached_ratio == HALF:
            return self._nuwa.is_cut_off(machine, self._datacenter.network)
        return reached_ratio < HALF
