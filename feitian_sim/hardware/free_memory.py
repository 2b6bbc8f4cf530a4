"""The account of a machine's free memory, which its operating system uses as the page cache.

Processes come first: a worker that starts evicts cached data, which does not return when the worker exits. Temporary
files, such as the outputs of jobs, come next, since they are the newest data. A storage server's cache gets the rest.

Other data that jobs read and write passes through the same memory, and evicts temporary files in the order of their
age. Source: Linux keeps pages that were used once on one list, and reclaims the oldest of them first.
"""

from collections import deque
from collections.abc import Hashable
from dataclasses import dataclass, field
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from feitian_sim.hardware.machine import Machine


@dataclass(slots=True)
class _Extent:
    """Bytes that entered the cache together. ``file`` is None for data that nothing reads again."""

    file: Hashable
    size_bytes: int


@dataclass(slots=True)
class _CachedFile:
    """The extents of a temporary file, oldest first, and their total size."""

    extents: deque[_Extent] = field(default_factory=deque)
    size_bytes: int = 0


class FreeMemory:
    """Tracks how much of each temporary file is cached on one machine. The least recently written is evicted first."""

    __slots__ = ("_extents", "_files", "_machine", "_used_bytes", "reserved_bytes")

    def __init__(self, machine: Machine) -> None:
        self._machine = machine
        self._files: dict[Hashable, _CachedFile] = {}
        # All that is cached, oldest first. Deleted extents stay here with a size of zero.
        self._extents: deque[_Extent] = deque()
        self._used_bytes = 0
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
        left_bytes = self._count_free_bytes(reserved_bytes=0) - sum(file.size_bytes for file in self._files.values())
        return max(0, min(size_bytes, left_bytes))

    def _count_free_bytes(self, reserved_bytes: int) -> int:
        machine = self._machine
        # The batched model has grants, but no processes for them.
        granted_bytes = sum([occupied()[1] for occupied in machine.occupied])
        return max(0, machine.config.memory - max(machine.memory.used_bytes, granted_bytes + reserved_bytes))

    def get_cached_bytes(self, file: Hashable) -> int:
        """Return how many bytes of a file are cached."""
        return self._files[file].size_bytes if file in self._files else 0

    def write(self, file: Hashable, size_bytes: int) -> None:
        """Cache ``size_bytes`` that were appended to a file."""
        if not size_bytes:
            return
        extent = _Extent(file, size_bytes)
        cached = self._files.setdefault(file, _CachedFile())
        cached.extents.append(extent)
        cached.size_bytes += size_bytes
        self._add(extent)

    def pass_through(self, size_bytes: int) -> None:
        """Make room for ``size_bytes`` of other files that were read or written."""
        if self._files:
            self._add(_Extent(None, size_bytes))

    def _add(self, extent: _Extent) -> None:
        self._extents.append(extent)
        self._used_bytes += extent.size_bytes
        self.reclaim()

    def truncate(self, file: Hashable, size_bytes: int) -> None:
        """Keep at most ``size_bytes`` of a file."""
        while (excess_bytes := self.get_cached_bytes(file) - max(0, size_bytes)) > 0:
            self._shrink(self._files[file].extents[0], excess_bytes)

    def reclaim(self) -> None:
        """Evict what no longer fits. Call it after a process has taken memory."""
        if not self._extents:
            return
        capacity_bytes = self.file_capacity_bytes
        while self._extents:
            oldest = self._extents[0]
            if oldest.file is None or not oldest.size_bytes:
                # It would be evicted before any temporary file, so its memory is as good as free.
                self._used_bytes -= self._extents.popleft().size_bytes
            elif self._used_bytes > capacity_bytes:
                self._shrink(oldest, self._used_bytes - capacity_bytes)
            else:
                return

    def _shrink(self, extent: _Extent, max_bytes: int) -> None:
        """Drop up to ``max_bytes`` of the oldest extent of a temporary file."""
        dropped_bytes = min(max_bytes, extent.size_bytes)
        cached = self._files[extent.file]
        extent.size_bytes -= dropped_bytes
        cached.size_bytes -= dropped_bytes
        self._used_bytes -= dropped_bytes
        if not extent.size_bytes:
            cached.extents.popleft()
        if not cached.extents:
            del self._files[extent.file]
