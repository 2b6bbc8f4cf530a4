"""Ground truth about the workers of services: when they are paused or cut off, whether or not any process knows."""

from __future__ import annotations

from collections.abc import Sequence

from feitian_sim.fuxi.machine_host import MachineHost
from feitian_sim.fuxi.service.facts import PartitionLoaded, WorkersIsolated
from feitian_sim.hardware import DataCenter, Machine
from feitian_sim.kuafu import Kuafu
from feitian_sim.replog import Group


class WorkerIsolation:
    """Emits :class:`WorkersIsolated` when a machine that has served a partition is paused or cut off from Nuwa.

    A machine whose proxy is dead or paused is cut off. ``nuwa`` is the group of Nuwa servers.
    """

    def __init__(self, datacenter: DataCenter, kuafu: Kuafu, nuwa: Group, hosts: Sequence[MachineHost]) -> None:
        self._datacenter = datacenter
        self._kuafu = kuafu
        self._nuwa = nuwa
        self._hosts = hosts
        self._is_isolated: dict[str, bool] = {}
        datacenter.sim.facts.subscribe(PartitionLoaded, self._loaded)
        datacenter.on_change(self._review)

    def _loaded(self, _: int, fact: PartitionLoaded) -> None:
        self._is_isolated.setdefault(fact.machine, False)

    def _review(self, changed: Machine | None) -> None:
        for name in self._is_isolated if changed is None else (changed.name,):
            if name not in self._is_isolated:
                continue
            machine = self._datacenter.machine(name)
            is_paused = self._hosts[machine.index].runtime.daemon.paused
            lacks_proxy = machine.up and not self._kuafu.is_relaying(machine)
            is_isolated = is_paused or lacks_proxy or self._nuwa.is_cut_off(machine, self._datacenter.network)
            if is_isolated != self._is_isolated[name]:
                self._is_isolated[name] = is_isolated
                self._datacenter.sim.emit(WorkersIsolated(name, is_isolated))
