"""Samples of what single machines use: cores, memory, GPUs, disks, network card.

Nothing is sampled unless ``cluster.sample_machines`` asks for it, since each sample looks at every machine that it
names. Cores are those of the machine's own queue and those that workers of applications hold; rates are those of the
bulk transfers at the instant of the sample. Transfers that stand for those of a whole rack (bundles of a shuffle) are on
no single card.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING

from feitian_sim.hardware.facts import MachineInstalled, MachineUse
from feitian_sim.hardware.inventory import matches
from feitian_sim.kernel.portable_math import plain_sum
from feitian_sim.kernel.units import bytes_per_s

if TYPE_CHECKING:
    from feitian_sim.hardware.datacenter import DataCenter
    from feitian_sim.hardware.machine import Machine

#: Thousandths in one core and in one GPU.
_WHOLE = 1000


def tell_installed(datacenter: DataCenter) -> None:
    """Publish what each server is made of, where the scenario names kinds or asks for samples."""
    config = datacenter.config
    if not (config.inventory.is_mixed or config.sample_machines) or not datacenter.sim.facts.wants(MachineInstalled):
        return
    labels = config.inventory.labels or ("",) * len(datacenter.machines)
    for machine, label in zip(datacenter.machines, labels, strict=True):
        of = machine.config
        datacenter.sim.emit(
            MachineInstalled(
                machine.name,
                machine.kind,
                label,
                of.cores,
                of.memory,
                of.gpus or 0,
                of.disk_count,
                of.capacity_bytes,
                bytes_per_s(of.nic),
            )
        )


class MachineUseSampling:
    """Samples the servers that one of ``patterns`` names."""

    def __init__(self, datacenter: DataCenter, patterns: Sequence[str]) -> None:
        self._datacenter = datacenter
        self._machines = [
            machine
            for machine in datacenter.machines
            if any(matches(pattern, machine.name, machine.kind) for pattern in patterns)
        ]

    def sample(self) -> None:
        """Publish a sample of each machine."""
        sim, network = self._datacenter.sim, self._datacenter.network
        if not sim.facts.wants(MachineUse):
            return
        rates = network.link_rates()
        for machine in self._machines:
            cores, memory_bytes, gpus = self._occupied(machine)
            sent, received = (rates.get(link, 0.0) for link in network.topology.pairs[f"{machine.name}/nic"])
            sim.emit(
                MachineUse(
                    machine.name,
                    machine.cpu.busy + cores / _WHOLE,
                    memory_bytes,
                    gpus / _WHOLE,
                    machine.used_bytes,
                    plain_sum(rates.get(disk.read_link, 0.0) for disk in machine.disks),
                    plain_sum(rates.get(disk.write_link, 0.0) for disk in machine.disks),
                    sent,
                    received,
                )
            )

    @staticmethod
    def _occupied(machine: Machine) -> tuple[int, int, int]:
        found = [occupied() for occupied in machine.occupied]
        cores, memory_bytes, gpus = (sum(column) for column in zip((0, 0, 0), *found, strict=True))
        return cores, memory_bytes, gpus
