"""The interface between a VM and its guest program: a load, or the server of another service.

A host starts the program at every boot of the VM, on whichever host that is. State that must survive a reboot has to be
stored on the VM's disks. All activity that the program starts belongs to the VM's simulated process (``owner``), and ends
with the VM.
"""

from collections.abc import Callable, Generator, Sequence
from typing import Any, Protocol

from feitian_sim.hardware import Machine
from feitian_sim.kernel import Owner, Simulation, Steps
from feitian_sim.kuafu import Endpoint
from feitian_sim.nuwa.client import NuwaClient


class BlockDevice(Protocol):
    """An instance's disk, with random access to whole blocks. A failed operation raises a SimulatedError."""

    @property
    def size_bytes(self) -> int:
        """Size of the disk in bytes."""
        ...

    @property
    def block_bytes(self) -> int:
        """Size of a block."""
        ...

    def read(self, offset: int = 0, length: int | None = None) -> Generator[Any, Any, tuple[bytes, ...]]:
        """Read whole blocks, by default up to the end of the disk, and return one value per block.

        A block that was never written is empty.
        """
        ...

    def write(self, offset: int, length: int, values: Sequence[bytes] = ()) -> Steps:
        """Write whole blocks. ``values``: the content of each; by default a placeholder."""
        ...

    def preload(self, offset: int, length: int) -> Steps:
        """Mark a range of whole blocks as holding pre-existing data, without simulating the writes.

        The blocks read as empty until they are overwritten, but take space and cost a disk read like written ones.
        Repeating the call changes nothing.
        """
        ...

    def flush(self) -> Steps:
        """Make all previously acknowledged writes durable."""
        ...

    def drain(self) -> Steps:
        """Wait until no operation is in flight, not even one of a process that has died."""
        ...


class RunningInstance(Protocol):
    """A running VM, from boot until it stops, as its guest program sees it."""

    @property
    def sim(self) -> Simulation:
        """The simulation."""
        ...

    @property
    def id(self) -> str:
        """The instance's id, which no other instance ever has.

        It does not identify a VM: an earlier boot may still run on a paused host. ``owner`` does.
        """
        ...

    @property
    def boot(self) -> int:
        """The sequence number of this boot of the instance; it increases monotonically."""
        ...

    @property
    def owner(self) -> Owner:
        """The instance as a process: killed when it stops, paused while a live migration switches hosts."""
        ...

    @property
    def machine(self) -> Machine:
        """The machine that currently hosts the instance; it changes after a live migration."""
        ...

    @property
    def settings(self) -> Any:
        """Settings of the program, as the user gave them when the instance was made."""
        ...

    @property
    def busy_ns(self) -> int:
        """The time for which its vCPUs have been occupied since the boot, summed over them; steal time included."""
        ...

    @property
    def memory_bytes(self) -> int:
        """The size of its memory."""
        ...

    def keep_busy(self, millicores: int) -> None:
        """Set a steady background load on its vCPUs."""
        ...

    def get_disk(self, device: str) -> BlockDevice:
        """An attached disk by its device name; ``vda`` is the one from which the instance boots."""
        ...

    def compute(self, duration_ns: int, then: Callable[..., object], *args: Any) -> None:
        """Compute for ``duration_ns`` of one core's time, then call ``then(*args)``.

        At most one computation runs per vCPU; the others wait. It takes longer while the instances of the host demand
        more cores than the host has.
        """
        ...

    def rescale_work(self, then: Callable[..., object], ratio: float) -> None:
        """Multiply the remaining CPU time of the computations that end with ``then`` by ``ratio``."""
        ...

    def write_memory(self, size_bytes: int) -> None:
        """Mark ``size_bytes`` of its memory as dirty: a live migration must send these pages again."""
        ...

    def open_endpoint(self, port: int, owner: Owner | None = None) -> Endpoint:
        """Open a port of the host's machine for the instance; closed when the instance ends or leaves the host.

        It is reached only with a permission of the instance's security group. ``owner``: the guest process that
        has it; by default the whole instance."""
        ...

    def create_nuwa_client(self, name: str, timeout_ns: int, owner: Owner | None = None) -> NuwaClient:
        """A client of Nuwa, whose session is not open yet. ``owner``: as for :meth:`open_endpoint`."""
        ...


class InstanceProgram(Protocol):
    """A program that runs in instances. One object serves all instances, so it must keep no instance state."""

    @property
    def is_live(self) -> bool:
        """Whether an instance that runs this program can be live-migrated.

        A program with open ports cannot, because its callers are connected to the host's machine. Such an instance is
        stopped and booted on the other host.
        """
        ...

    def start(self, instance: RunningInstance) -> None:
        """Start the program in an instance that has just booted."""
        ...

    def prepare_stop(self, instance: RunningInstance, done: Callable[[], object]) -> None:
        """Prepare for the instance to be stopped or moved: hand over any duties, then call ``done()``."""
        ...
