"""The interface between an instance and the program that runs in it: a load, or the server of another service.

A host starts the program when the instance boots, and again at each later boot, on whatever host. What it must remember
is on the instance's disks. All that it starts belongs to the instance's owner, and ends with the instance.
"""

from __future__ import annotations

from collections.abc import Callable, Generator, Sequence
from typing import Any, Protocol

from feitian_sim.hardware import Machine
from feitian_sim.kernel import Owner, Simulation, Steps
from feitian_sim.kuafu import Endpoint
from feitian_sim.nuwa.client import NuwaClient


class BlockDevice(Protocol):
    """Disk of an instance: reads and writes of whole blocks anywhere in it. Each raises a SimulatedError if it fails."""

    @property
    def size_bytes(self) -> int:
        """Its size."""
        ...

    @property
    def block_bytes(self) -> int:
        """Size of a block."""
        ...

    def read(self, offset: int = 0, length: int | None = None) -> Generator[Any, Any, tuple[bytes, ...]]:
        """The values of whole blocks, one for each; empty where nothing was written. Default: up to the end."""
        ...

    def write(self, offset: int, length: int, values: Sequence[bytes] = ()) -> Steps:
        """Write whole blocks. ``values``: the content of each; by default a placeholder."""
        ...

    def preload(self, offset: int, length: int) -> Steps:
        """Mark one range of whole blocks as written before the simulation, without the time to write it.

        The blocks read as empty until they are overwritten, but take space and cost a disk read like written ones.
        Repeating the call changes nothing.
        """
        ...

    def flush(self) -> Steps:
        """Make every write durable that was acknowledged before."""
        ...


class RunningInstance(Protocol):
    """One boot of an instance, as its program sees it."""

    @property
    def sim(self) -> Simulation:
        """The simulation."""
        ...

    @property
    def id(self) -> str:
        """The instance's id, which no other instance ever has."""
        ...

    @property
    def boot(self) -> int:
        """Number of this boot among all of the instance; it only grows."""
        ...

    @property
    def owner(self) -> Owner:
        """The instance as a process: killed when it stops, paused while a live migration switches hosts."""
        ...

    @property
    def machine(self) -> Machine:
        """The machine of its host; another one after a live migration."""
        ...

    @property
    def settings(self) -> Any:
        """Settings of the program, as the user gave them when the instance was made."""
        ...

    def disk(self, device: str) -> BlockDevice:
        """An attached disk by its device name; ``vda`` is the one from which the instance boots."""
        ...

    def compute(self, duration_ns: int, then: Callable[..., object], *args: Any) -> None:
        """Compute for ``duration_ns`` of one core's time, then call ``then(*args)``.

        At most one computation runs per vCPU; the others wait. It takes longer while the instances of the host demand
        more cores than the host has.
        """
        ...

    def write_memory(self, size_bytes: int) -> None:
        """Mark ``size_bytes`` of its memory as dirty: a live migration must send these pages again."""
        ...

    def endpoint(self, port: int) -> Endpoint:
        """Open a port of the host's machine for the instance; closed when the instance ends or leaves the host.

        It is reached only with a permission of the instance's security group."""
        ...

    def nuwa(self, name: str, timeout_ns: int) -> NuwaClient:
        """A client of Nuwa, whose session is not open yet."""
        ...


class InstanceProgram(Protocol):
    """Program of instances. One object serves all instances: it must not keep anything of them."""

    @property
    def is_live(self) -> bool:
        """Whether an instance can be moved to another host while the program runs. A program with open ports cannot: its
        callers have connections to the host's machine. It is stopped, and boots on the other host."""
        ...

    def start(self, instance: RunningInstance) -> None:
        """The instance has booted."""
        ...

    def prepare_stop(self, instance: RunningInstance, done: Callable[[], object]) -> None:
        """The instance is about to be stopped or moved: hand over what others need, then call ``done()``."""
        ...
