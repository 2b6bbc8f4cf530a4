"""Local disks: a member's data on a disk of its own host, with no network in the way and no other replica."""

from collections import deque
from collections.abc import Generator, Mapping, Sequence
from functools import partial
from typing import Any

from feitian_sim.hardware import Disk
from feitian_sim.hardware.disk.disk import DiskRejected
from feitian_sim.kernel import Owner, Steps
from feitian_sim.kuafu.client import CallEvent
from feitian_sim.services.ecs.guest_process import Incarnation
from feitian_sim.services.rds.engine.pages import PAGE_BYTES

#: A write is sequential if it continues one of so many earlier ones, since the log and the pages take turns.
_RECENT_WRITES = 32


class LocalDisk:
    """A :class:`~feitian_sim.services.ecs.program.BlockDevice` on a physical disk. Raises DiskRejected without room."""

    block_bytes = PAGE_BYTES

    def __init__(self, disk: Disk, size_bytes: int) -> None:
        disk.allocate(size_bytes)
        self.disk = disk
        self.deposit = disk.deposit()
        self.size_bytes = size_bytes
        self._sim = disk.machine.sim
        self._owner: Owner
        self._durable: dict[int, bytes] = {}
        self._unsynced: dict[int, bytes] = {}
        self._write_ends: deque[int] = deque(maxlen=_RECENT_WRITES)

    def open(self, incarnation: Incarnation) -> None:
        """Give the disk to a process, which a failure of the disk stops. Unflushed writes last as long as its VM."""
        self._owner = incarnation.owner
        if not incarnation.is_restart:
            self._unsynced.clear()
        if incarnation.process not in self.disk.daemons:
            self.disk.daemons.append(incarnation.process)
            incarnation.vm.owner.on_death(partial(self.disk.daemons.remove, incarnation.process))

    def read(self, offset: int = 0, length: int | None = None) -> Generator[Any, Any, tuple[bytes, ...]]:
        """Read whole blocks in one request."""
        length = self.size_bytes - offset if length is None else length
        done = CallEvent(self._sim)
        self.disk.read(length, self._owner, done.arrived, None)
        yield done
        blocks = range(offset // PAGE_BYTES, (offset + length) // PAGE_BYTES)
        return tuple(self._unsynced.get(block, self._durable.get(block, b"")) for block in blocks)

    def write(self, offset: int, length: int, values: Sequence[bytes] = ()) -> Steps:
        """Write whole blocks: sequential ones into the disk's cache, others with an access of their own."""
        done = CallEvent(self._sim)
        try:
            self.disk.admit(length)
        except DiskRejected:
            self._owner.call_later(0, self.disk.stop, self._owner, "write")
        else:
            if offset in self._write_ends:
                self.disk.write(length, self._owner, done.arrived, None)
            else:
                self.disk.write_through(self.disk.journal("rds"), length, self._owner, done.arrived, None)
        self._write_ends.append(offset + length)
        yield done
        self._unsynced.update(enumerate(values, offset // PAGE_BYTES))

    def preload(self, offset: int, length: int) -> Steps:
        """Do nothing: all space is allocated, and every read costs an access."""
        yield from ()

    def flush(self) -> Steps:
        """Make all previously acknowledged writes durable."""
        covered = dict(self._unsynced)
        done = CallEvent(self._sim)
        self.disk.sync(self._owner, done.arrived, None)
        yield done
        self._durable.update(covered)
        self._unsynced = {block: value for block, value in self._unsynced.items() if covered.get(block) is not value}

    def drain(self) -> Steps:
        """Do nothing: the unacknowledged writes of a dead process are dropped."""
        yield from ()


class LocalDisks:
    """The local disks of one member, across the boots of its VM. ``sizes_bytes``: by device name."""

    def __init__(self, sizes_bytes: Mapping[str, int]) -> None:
        self._sizes_bytes = sizes_bytes
        self._devices: dict[str, LocalDisk] = {}
        #: Whether they replace disks whose data was lost.
        self.are_replacements = False

    def open(self, incarnation: Incarnation) -> Mapping[str, LocalDisk]:
        """Return the disks by device name. If one has lost its data, all are new. Raises DiskRejected without room."""
        if not all(device.deposit.is_kept for device in self._devices.values()):
            self.are_replacements = True
            for device in self._devices.values():
                if device.deposit.is_kept:
                    device.disk.release(device.size_bytes)
            self._devices = {}
        for name, size_bytes in self._sizes_bytes.items():
            if name not in self._devices:
                used = [device.disk for device in self._devices.values()]
                fitting = [disk for disk in incarnation.machine.disks if disk.free_bytes >= size_bytes]
                if not fitting:
                    raise DiskRejected(f"no working disk of {incarnation.machine.name} has room for its local disk")
                disk = max(fitting, key=lambda disk: (disk not in used, disk.free_bytes))
                self._devices[name] = LocalDisk(disk, size_bytes)
            self._devices[name].open(incarnation)
        return self._devices
