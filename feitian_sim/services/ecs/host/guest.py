"""Guest: one boot of an instance on its host, and all that belongs to it.

It is what a live migration sends: the instance's process, its virtual processors, memory and disks go on elsewhere.
"""

from __future__ import annotations

from collections.abc import Callable
from itertools import count
from typing import Any

from feitian_sim.hardware import Machine
from feitian_sim.kernel import Owner, Simulation
from feitian_sim.kuafu import Endpoint, Identities, Kuafu
from feitian_sim.nuwa.client import NuwaClient
from feitian_sim.nuwa.wiring import NuwaCell
from feitian_sim.services.ecs.host.disk_stalls import DiskStalls
from feitian_sim.services.ecs.host.guest_memory import GuestMemory
from feitian_sim.services.ecs.host.layered_disk import LayeredDisk
from feitian_sim.services.ecs.host.shared_cores import VirtualCores
from feitian_sim.services.ecs.permissions import port_in
from feitian_sim.services.ecs.ports import FIRST_GUEST_PORT
from feitian_sim.services.ecs.program import InstanceProgram
from feitian_sim.services.ecs.records import Instance


class Guest:
    """Guest; its program sees it as a :class:`~feitian_sim.services.ecs.program.RunningInstance`."""

    def __init__(
        self,
        sim: Simulation,
        record: Instance,
        owner: Owner,
        machine: Machine,
        program: InstanceProgram,
        network: GuestNetwork,
    ) -> None:
        self.sim = sim
        self.record = record
        self.owner = owner
        self.machine = machine
        self.program = program
        self._network = network
        self.cores = VirtualCores(owner, record.cores)
        self.memory = GuestMemory(sim, record.memory_bytes)
        self.disks: dict[str, LayeredDisk] = {}
        self.disk_stalls = DiskStalls(sim, record.id)
        owner.on_death(self.disk_stalls.end_all)
        #: Its disk operations, which belong to the process of the present host.
        self.io: Owner
        #: Whether its program runs.
        self.is_up = False
        #: Whether it is on its way to another host, or is being shut down: its disks are left alone.
        self.is_moving = False
        #: Disks that are just being attached or detached.
        self.plugging = 0
        #: Number of the last order about a disk.
        self.plugged = 0
        #: Why a disk of it cannot be used any more; empty while all can.
        self.failure = ""

    @property
    def id(self) -> str:
        """The instance's id."""
        return self.record.id

    @property
    def boot(self) -> int:
        """Number of this boot."""
        return self.record.boot

    @property
    def settings(self) -> Any:
        """Settings of the program, as the user gave them."""
        return self.record.settings

    def disk(self, device: str) -> LayeredDisk:
        """An attached disk by its device name. Raises KeyError if there is none."""
        return self.disks[device]

    def compute(self, duration_ns: int, then: Callable[..., object], *args: Any) -> None:
        """Compute for so much of one core's time, then call."""
        self.cores.compute(duration_ns, then, args)

    def write_memory(self, size_bytes: int) -> None:
        """So many bytes of its memory have been written."""
        self.memory.write(size_bytes)

    def endpoint(self, port: int) -> Endpoint:
        """Open a port of the host's machine for the instance."""
        return self._network.endpoint(self, port)

    def nuwa(self, name: str, timeout_ns: int) -> NuwaClient:
        """A client of Nuwa, whose session is not open yet."""
        return self._network.nuwa(self, name, timeout_ns)


class GuestNetwork:
    """The network of instances: their ports, credentials and sessions."""

    def __init__(self, kuafu: Kuafu, identities: Identities, nuwa: NuwaCell) -> None:
        self._kuafu = kuafu
        self._identities = identities
        self._nuwa = nuwa
        self._ports = count(FIRST_GUEST_PORT)

    def endpoint(self, guest: Guest, port: int) -> Endpoint:
        """See :meth:`Guest.endpoint`. The instances of a host can have the same port: each gets another one of the host,
        which others learn from the endpoint's address. Callers need a permission of the instance's security group."""
        credential = self._identities.user(guest.record.user)
        endpoint = self._kuafu.endpoint(guest.owner, guest.machine, next(self._ports), credential)
        endpoint.admit_only(port_in(guest.record.security_group, port))
        return endpoint

    def nuwa(self, guest: Guest, name: str, timeout_ns: int) -> NuwaClient:
        """See :meth:`Guest.nuwa`."""
        return self._nuwa.client(guest.owner, guest.machine, name, timeout_ns=timeout_ns)
