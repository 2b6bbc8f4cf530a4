"""Guest: one boot of an instance on its host, with all its state.

A live migration transfers the guest: the instance's process, vCPUs, memory and disks resume on the target.
"""

from collections.abc import Callable
from itertools import count
from typing import Any

from feitian_sim.fuxi.resources import MILLICORES
from feitian_sim.hardware import Machine
from feitian_sim.hardware.resources import start_lifetime
from feitian_sim.hardware.time_integral import TimeIntegral
from feitian_sim.kernel import Owner, Simulation
from feitian_sim.kuafu import Endpoint, Identities, Kuafu
from feitian_sim.nuwa.client import NuwaClient
from feitian_sim.nuwa.wiring import NuwaCell
from feitian_sim.services.ecs.host.disk_stalls import DiskStalls
from feitian_sim.services.ecs.host.guest_memory import GuestMemory
from feitian_sim.services.ecs.host.layered_disk import LayeredDisk
from feitian_sim.services.ecs.host.shared_cores import VirtualCores
from feitian_sim.services.ecs.permissions import build_port_permission
from feitian_sim.services.ecs.ports import FIRST_GUEST_PORT
from feitian_sim.services.ecs.program import InstanceProgram
from feitian_sim.services.ecs.records import Instance


class _CoreMeter:
    """Presents a meter of millicores in cores."""

    def __init__(self, millicores: TimeIntegral) -> None:
        self._millicores = millicores

    @property
    def total(self) -> int:
        """See :attr:`TimeIntegral.total`."""
        return self._millicores.total // MILLICORES


class Guest:
    """A VM on its host, from one boot until it stops.

    The guest program sees it as a :class:`~feitian_sim.services.ecs.program.RunningInstance`.
    """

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
        self.cores = VirtualCores(sim, owner, record.cores)
        if resource_type := getattr(program, "resource_type", ""):
            name = f"{record.id}#{record.boot}"
            sim.meters[resource_type, name] = record.cores, _CoreMeter(self.cores.busy)
            start_lifetime(sim, resource_type, name, owner)
        self.memory = GuestMemory(sim, record.memory_bytes)
        self.disks: dict[str, LayeredDisk] = {}
        self.disk_stalls = DiskStalls(sim, record.id)
        owner.on_death(self.disk_stalls.end_all)
        #: Its disk operations, which belong to the process of the present host.
        self.io: Owner
        #: Whether its program runs.
        self.is_up = False
        #: Whether it is migrating or shutting down: its disks must not be changed.
        self.is_migrating_or_stopping = False
        #: The number of disks that are being attached or detached.
        self.disk_changes_in_progress = 0
        #: Sequence number of the last attach or detach command.
        self.last_disk_command_number = 0
        #: The number of migrations after which a host has taken it.
        self.arrivals = 0
        #: Why one of its disks is unusable; empty while all work.
        self.failure = ""

    @property
    def id(self) -> str:
        """The instance's id."""
        return self.record.id

    @property
    def boot(self) -> int:
        """The VM's boot number, which distinguishes this boot from earlier ones."""
        return self.record.boot

    @property
    def settings(self) -> Any:
        """Settings of the program, as the user gave them."""
        return self.record.settings

    @property
    def busy_ns(self) -> int:
        """The time for which its vCPUs have been occupied since the boot, summed over them."""
        return self.cores.busy.total // MILLICORES

    @property
    def memory_bytes(self) -> int:
        """The size of its memory."""
        return self.record.memory_bytes

    def keep_busy(self, millicores: int) -> None:
        """Set a steady background load on its vCPUs."""
        self.cores.keep_busy(millicores)

    def get_disk(self, device: str) -> LayeredDisk:
        """An attached disk by its device name. Raises KeyError if there is none."""
        return self.disks[device]

    def compute(self, duration_ns: int, then: Callable[..., object], *args: Any) -> None:
        """Use ``duration_ns`` of CPU time on one vCPU, then call ``then``."""
        self.cores.compute(duration_ns, then, args)

    def rescale_work(self, then: Callable[..., object], ratio: float) -> None:
        """Multiply the remaining CPU time of the computations that end with ``then`` by ``ratio``."""
        self.cores.rescale(then, ratio)

    def write_memory(self, size_bytes: int) -> None:
        """Mark ``size_bytes`` of its memory as dirty."""
        self.memory.write(size_bytes)

    def open_endpoint(self, port: int, owner: Owner | None = None) -> Endpoint:
        """Open a port of the host's machine for the instance."""
        return self._network.open_endpoint(self, port, owner or self.owner)

    def create_nuwa_client(self, name: str, timeout_ns: int, owner: Owner | None = None) -> NuwaClient:
        """A client of Nuwa, whose session is not open yet."""
        return self._network.create_nuwa_client(self, name, timeout_ns, owner or self.owner)


class GuestNetwork:
    """Network access for VMs: provides their ports, credentials and Nuwa clients."""

    def __init__(self, kuafu: Kuafu, identities: Identities, nuwa: NuwaCell) -> None:
        self._kuafu = kuafu
        self._identities = identities
        self._nuwa = nuwa
        self._ports = count(FIRST_GUEST_PORT)

    def open_endpoint(self, guest: Guest, port: int, owner: Owner) -> Endpoint:
        """Open a port for an instance; see :meth:`Guest.open_endpoint`.

        Instances on one host can use the same port number: each is mapped to a different host port, which callers learn
        from the endpoint's address. Callers need a permission of the instance's security group.
        """
        credential = self._identities.issue_for_user(guest.record.user)
        endpoint = self._kuafu.open_endpoint(owner, guest.machine, next(self._ports), credential)
        endpoint.admit_only(build_port_permission(guest.record.security_group, port))
        return endpoint

    def create_nuwa_client(self, guest: Guest, name: str, timeout_ns: int, owner: Owner) -> NuwaClient:
        """See :meth:`Guest.create_nuwa_client`."""
        return self._nuwa.client(owner, guest.machine, name, timeout_ns=timeout_ns)
