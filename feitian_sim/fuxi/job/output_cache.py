"""What the page cache and read-ahead save of a shuffle's disk reads, in both models.

Outputs are written through to the disk, and stay in the machine's free memory (:mod:`feitian_sim.hardware.free_memory`).
The outputs of one task on one machine count as one file, of which every consumer finds the same share cached.

The rest is read from the disk, with a seek for each part. A read of a small part also brings in the parts of the next
consumers, which then need no seek if these are still in memory. Consumers start in order, so memory has to hold only the
parts of one *wave*: the consumers that run at the same time. Read-ahead succeeds for the share of a wave that fits,
and only costs the disk time for the rest.
"""

from collections import Counter
from dataclasses import dataclass
from functools import cached_property
from typing import NamedTuple

from feitian_sim.fuxi.config.jobs import ShuffleConfig
from feitian_sim.fuxi.resources import MILLICORES, Vector, count_slots
from feitian_sim.hardware import DataCenter
from feitian_sim.hardware.disk.models import DiskConfig


class Misses(NamedTuple):
    """What a fetch from one machine needs of its disks."""

    #: The share of the bytes that is read from disk.
    bytes_ratio: float
    #: The share of the parts on disk that needs a read of its own; the others have been read ahead.
    reads_ratio: float
    #: The bytes of each read that are read ahead in vain, because they are evicted before their consumer asks.
    wasted_bytes: float = 0.0

    def count_wasted_moves(self, disk: DiskConfig) -> float:
        """Return the time that ``wasted_bytes`` take of a hard disk, in positionings; 0 for a solid-state disk."""
        positioning_bytes = disk.compute_positioning_bytes(1)
        return self.wasted_bytes / positioning_bytes if positioning_bytes else 0.0


_ALL_CACHED = Misses(bytes_ratio=0.0, reads_ratio=1.0)
_NONE_CACHED = Misses(bytes_ratio=1.0, reads_ratio=1.0)


@dataclass(slots=True, eq=False)
class _File:
    """The outputs of one task on one machine."""

    outputs: int = 0
    size_bytes: int = 0


class OutputCache:
    """The cached outputs of all machines."""

    def __init__(self, datacenter: DataCenter, config: ShuffleConfig) -> None:
        self._machines = datacenter.machines
        self._config = config
        # By application, task and machine.
        self._files: dict[tuple[str, int, int], _File] = {}

    def add(self, app: str, task: int, machine: int, size_bytes: int) -> None:
        """Cache an output that has just been written."""
        if not self._config.page_cache:
            return
        file = self._files.setdefault((app, task, machine), _File())
        file.outputs += 1
        file.size_bytes += size_bytes
        self._machines[machine].free_memory.write(file, size_bytes)

    def remove(self, app: str, task: int, machine: int, size_bytes: int) -> None:
        """Release the memory of an output that is deleted or lost."""
        if not self._config.page_cache:
            return
        file = self._files[app, task, machine]
        file.outputs -= 1
        file.size_bytes -= size_bytes
        self._machines[machine].free_memory.truncate(file, file.size_bytes)
        if not file.outputs:
            del self._files[app, task, machine]

    def estimate_misses(self, app: str, task: int, machine: int, *, part_bytes: int, wave_ratio: float) -> Misses:
        """Return the misses of a fetch in parts of ``part_bytes``, if ``wave_ratio`` of the consumers run at a time."""
        file = self._files.get((app, task, machine))
        if file is None:
            return _NONE_CACHED
        memory = self._machines[machine].free_memory
        disk_bytes = file.size_bytes - memory.get_cached_bytes(file)
        if not disk_bytes:
            return _ALL_CACHED
        read_bytes = min(self._config.read_ahead, file.size_bytes // file.outputs)
        reads_ratio = 1.0
        wasted_bytes = 0.0
        if part_bytes < read_bytes:
            kept_ratio = min(1.0, memory.file_capacity_bytes / (wave_ratio * file.size_bytes))
            reads_ratio -= kept_ratio * (1.0 - part_bytes / read_bytes)
            wasted_bytes = (1.0 - kept_ratio) * (read_bytes - part_bytes) / reads_ratio
            # The same memory cannot hold both what is read ahead and what was written.
            left_bytes = max(0, memory.file_capacity_bytes - round(wave_ratio * disk_bytes))
            disk_bytes = max(disk_bytes, file.size_bytes - left_bytes)
        return Misses(bytes_ratio=disk_bytes / file.size_bytes, reads_ratio=reads_ratio, wasted_bytes=wasted_bytes)

    def estimate_wave_ratio(self, vector: Vector, *, instances: int, max_workers: int) -> float:
        """Return the share of a task's instances that the cell's cores and memory can run at a time.

        Each needs the resources ``vector``. A ``max_workers`` of 0 means no limit.
        """
        workers = min(count_slots(vector[:2], self._capacities.items()), max_workers or instances, instances)
        return max(1, workers) / max(1, instances)

    @cached_property
    def _capacities(self) -> Counter[Vector]:
        return Counter(
            (machine.config.cores * MILLICORES, max(0, machine.config.memory - machine.free_memory.reserved_bytes))
            for machine in self._machines
        )
