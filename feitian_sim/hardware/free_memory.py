"""The account of a machine's free memory, which its operating system uses as the page cache.

Processes come first: a worker that starts evicts cached data, which does not return when the worker exits. Temporary
files, such as the outputs of jobs, come next, since they are the newest data. A storage server's cache gets the rest.
"""

from __future__ import annotations

from collections.abc import Hashable
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from feitian_sim.hardware.machine import Machine


class FreeMemory:
    """Tracks how much of each temporary file is cached on one machine. The least recently written is evicted first."""

    __slots__ = ("_cached_bytes", "_machine", "reserved_bytes")

    def __init__(self, machine: Machine) -> None:
        self._machine = machine
        # By file, in the order of their last writes.
        self._cached_bytes: dict[Hashable, int] = {}
        #: Memory that is kept for the system's processes and the storage server's cache. Temporary files get none of it.
        self.reserved_bytes = 0

    @property
    def file_capacity_bytes(self) -> int:
        """The memory in which temporary files can be cached now."""
        return self._count_free_bytes(self.reserved_bytes)

    def limit_storage_cache(self, size_bytes: int) -> int:
        """Return how much of a storage server's cache of ``size_bytes`` fits beside applications and their files."""
        if not self._machine.occupied:
            return size_bytes
        left_bytes = self._count_free_bytes(reserved_bytes=0) - sum(self._cached_bytes.values())
        return max(0, min(size_bytes, left_bytes))

    def _count_free_bytes(self, reserved_bytes: int) -> int:
        machine = self._machine
        # The batched model has grants, but no processes for them.
        granted_bytes = sum([occupied()[1] for occupied in machine.occupied])
        return max(0, machine.config.memory - max(machine.memory.used_bytes, granted_bytes + reserved_bytes))

    def get_cached_bytes(self, file: Hashable) -> int:
        """Return how many bytes of a file are cached."""
        return self._cached_bytes.get(file, 0)

    def write(self, file: Hashable, size_bytes: int) -> None:
        """Cache ``size_bytes`` that were appended to a file."""
        self._cached_bytes[file] = self._cached_bytes.pop(file, 0) + size_bytes
        self.reclaim()

    def truncate(self, file: Hashable, size_bytes: int) -> None:
        """Keep at most ``size_bytes`` of a file."""
        if size_bytes <= 0:
            self._cached_bytes.pop(file, None)
        elif size_bytes < self.get_cached_bytes(file):
            self._cached_bytes[file] = size_bytes

    def reclaim(self) -> None:
        """Evict what no longer fits. Call it after a process has taken memory."""
        if not self._cached_bytes:
            return
        excess_bytes = sum(self._cached_bytes.values()) - self.file_capacity_bytes
        while excess_bytes > 0:
            file, cached_bytes = next(iter(self._cached_bytes.items()))
            self.truncate(file, cached_bytes - excess_bytes)
            excess_bytes -= cached_bytes
