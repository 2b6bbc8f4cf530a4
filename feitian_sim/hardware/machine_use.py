"""Samples of the utilisation of individual machines: CPU cores, memory, GPUs, disks and NIC.

Sampling is off unless ``cluster.sample_machines`` is set, since each sample reads every listed machine. Busy cores
include those running queued jobs and those allocated to application workers. Rates are those of the bulk transfers at the
time of the sample. Aggregate transfers of a whole rack (in a shuffle) are not attributed to any NIC.
"""

from collections.abc import Sequence
from typing import TYPE_CHECKING

from feitian_sim.hardware.facts import MachineInstalled, MachineUse
from feitian_sim.hardware.inventory import matches
from feitian_sim.hardware.service_queue import Job
from feitian_sim.hardware.time_integral import TimeIntegral
from feitian_sim.kernel import SECOND
from feitian_sim.kernel.portable_math import sum_sequentially
from feitian_sim.kernel.units import convert_to_bytes_per_s

if TYPE_CHECKING:
    from feitian_sim.hardware.datacenter import DataCenter
    from feitian_sim.hardware.machine import Machine

#: Thousandths in one core and in one GPU.
_WHOLE = 1000


def emit_installed(datacenter: DataCenter) -> None:
    """Publish each server's hardware, if the scenario defines machine kinds or requests usage samples."""
    config = datacenter.config
    if not (config.inventory.is_mixed or config.sample_machines) or not datacenter.sim.facts.wants(MachineInstalled):
        return
    labels = config.inventory.labels or ("",) * len(datacenter.machines)
    for machine, label in zip(datacenter.machines, labels, strict=True):
        of = machine.config
        datacenter.sim.emit(
            MachineInstalled(
                machine=machine.name,
                machine_kind=machine.kind,
                label=label,
                cores=of.cores,
                memory_bytes=of.memory,
                gpus=of.gpus or 0,
                disks=of.disk_count,
                disk_bytes=of.capacity_bytes,
                nic_bytes_per_s=convert_to_bytes_per_s(of.nic),
            )
        )


class _Use:
    """Integrates one machine's usage of CPU cores, memory and GPUs over time.

    It takes over the CPU's job notifications, and forwards them to the machine's own usage counters.
    """

    def __init__(self, machine: Machine) -> None:
        self.machine = machine
        #: What applications hold: thousandths of cores, bytes of memory, thousandths of GPUs.
        self.occupied = (0, 0, 0)
        self.cores, self.memory, self.gpus = (TimeIntegral(machine.sim) for _ in range(3))
        self._jobs = 0
        machine.cpu.book(self)
        machine.on_occupied = self._update_occupied

    def on_job_started(self, job: Job) -> None:
        self._add_jobs(1)
        if self.machine.account is not None:
            self.machine.account.on_job_started(job)

    def on_job_ended(self, job: Job, *, done: bool) -> None:
        self._add_jobs(-1)
        if self.machine.account is not None:
            self.machine.account.on_job_ended(job, done=done)

    def _add_jobs(self, count: int) -> None:
        self._jobs += count
        self.cores.set(min(self._jobs * _WHOLE + self.occupied[0], self.machine.config.cores * _WHOLE))

    def _update_occupied(self) -> None:
        found = [occupied() for occupied in self.machine.occupied]
        cores, memory_bytes, gpus = (sum(column) for column in zip((0, 0, 0), *found, strict=True))
        self.occupied = cores, memory_bytes, gpus
        self._add_jobs(0)
        self.memory.set(min(memory_bytes, self.machine.config.memory))
        self.gpus.set(gpus)


class MachineUseSampling:
    """Samples the resource usage of the servers that match one of ``patterns``."""

    def __init__(self, datacenter: DataCenter, patterns: Sequence[str]) -> None:
        self._datacenter = datacenter
        self._uses = [
            _Use(machine)
            for machine in datacenter.machines
            if any(matches(pattern, machine.name, machine.kind) for pattern in patterns)
        ]

    def sample(self) -> None:
        """Publish a sample of each machine."""
        sim, network = self._datacenter.sim, self._datacenter.network
        if not sim.facts.wants(MachineUse):
            return
        rates = network.link_rates()
        for use in self._uses:
            machine, (cores, memory_bytes, gpus) = use.machine, use.occupied
            sent, received = (rates.get(link, 0.0) for link in network.topology.pairs[f"{machine.name}/nic"])
            sim.emit(
                MachineUse(
                    machine.name,
                    machine.cpu.busy + cores / _WHOLE,
                    memory_bytes,
                    gpus / _WHOLE,
                    machine.used_bytes,
                    sum_sequentially(rates.get(disk.read_link, 0.0) for disk in machine.disks),
                    sum_sequentially(rates.get(disk.write_link, 0.0) for disk in machine.disks),
                    sent,
                    received,
                    use.cores.total / (_WHOLE * SECOND),
                    use.memory.total / SECOND,
                    use.gpus.total / (_WHOLE * SECOND),
                )
            )
