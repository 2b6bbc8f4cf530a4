"""The page caches of the chunk servers: each an LRU cache of byte ranges, which reads and writes fill.

A cache belongs to the operating system, so it survives its process, but not a crash of the machine. It only saves disk
time: contents and checksums come from the replica. A read that is cached in part is a hit with that probability, which
gives the disk the right number of bytes. Data from before the run is cached as :mod:`..cache_model` predicts.
A cache shrinks while workers and their outputs need the memory (:mod:`feitian_sim.hardware.free_memory`).
"""

from bisect import bisect_left, insort
from collections import OrderedDict
from functools import cached_property

import numpy as np

from feitian_sim.hardware import DataCenter, Machine
from feitian_sim.kernel.portable_math import exp
from feitian_sim.pangu.config.cell import PanguConfig
from feitian_sim.pangu.dataset import Dataset
from feitian_sim.pangu.facts.core import PageCacheUse
from feitian_sim.pangu.facts.trace import ReadWithoutDisk
from feitian_sim.pangu.reads.cache_model import CacheDemand, SteadyCaches


class RangeCache:
    """An LRU cache of ``capacity_bytes``. Its cost follows the requests, whatever their sizes."""

    def __init__(self, capacity_bytes: int) -> None:
        self._capacity_bytes = capacity_bytes
        #: The smallest capacity that it has had.
        self.min_capacity_bytes = capacity_bytes
        self.free_bytes = capacity_bytes
        # By chunk: its disjoint ranges as (start, end, use), sorted. By use, oldest first: its chunk and the starts of
        # the ranges that no later use has covered.
        self._ranges: dict[int, list[tuple[int, int, int]]] = {}
        self._uses: OrderedDict[int, tuple[int, set[int]]] = OrderedDict()
        self._use_count = 0

    def use(self, chunk: int, start: int, end: int) -> int:
        """Make a non-empty range of bytes the most recently used, and return how many of them were cached."""
        cached_bytes = self._remove(chunk, start, end)
        self._use_count += 1
        self._uses[self._use_count] = chunk, {start}
        insort(self._ranges.setdefault(chunk, []), (start, end, self._use_count))
        self.free_bytes -= end - start
        self._evict()
        return cached_bytes

    def resize(self, capacity_bytes: int) -> None:
        """Change the capacity, and evict what no longer fits."""
        self.free_bytes += capacity_bytes - self._capacity_bytes
        self._capacity_bytes = capacity_bytes
        self.min_capacity_bytes = min(self.min_capacity_bytes, capacity_bytes)
        self._evict()

    def _evict(self) -> None:
        while self.free_bytes < 0:
            chunk, starts = next(iter(self._uses.values()))
            start, end, _ = self._ranges[chunk][bisect_left(self._ranges[chunk], (min(starts),))]
            self._remove(chunk, start, min(end, start - self.free_bytes))

    def _remove(self, chunk: int, start: int, end: int) -> int:
        ranges, removed_bytes = self._ranges.get(chunk, []), 0
        position = bisect_left(ranges, (end,)) - 1
        while position >= 0 and ranges[position][1] > start:
            low, high, use = ranges[position]
            kept = [part for part in ((low, start, use), (end, high, use)) if part[0] < part[1]]
            ranges[position : position + 1] = kept
            starts = self._uses[use][1]
            starts.remove(low)
            starts.update(part[0] for part in kept)
            if not starts:
                del self._uses[use]
            removed_bytes += min(high, end) - max(low, start)
            position -= 1
        self.free_bytes += removed_bytes
        return removed_bytes


class PageCaches:
    """The caches of all servers. Loads choose among the first ``file_count`` files of ``dataset``."""

    def __init__(self, datacenter: DataCenter, config: PanguConfig, dataset: Dataset, file_count: int) -> None:
        assert config.page_cache, "there is no page cache"
        self._sim = datacenter.sim
        self._config = config
        self._size_bytes = config.page_cache
        self.file_sizes, self._file_ends = dataset.file_sizes[:file_count], np.cumsum(dataset.chunks_per_file)
        #: The demands of the loads that have warmed the caches; complete before the first read.
        self.demands: list[CacheDemand] = []
        self._caches = [RangeCache(self._size_bytes) for _ in datacenter.machines]
        self._is_warm = [bool(machine.up and machine.disks) for machine in datacenter.machines]
        self._warm_bytes = self._size_bytes * sum(self._is_warm)
        self._clock_bytes = self._hits = self._misses = 0
        datacenter.on_change(self._clear_if_down)
        self._sim.probes.append(self._emit_use)

    @cached_property
    def _steady(self) -> SteadyCaches:
        return SteadyCaches(self._config, self._warm_bytes, self.file_sizes, self.demands)

    def add(self, machine: Machine, chunk: int, offset_bytes: int, size_bytes: int) -> int:
        """Cache a range that a server writes or reads, and return how much of it this run had cached already."""
        self._clock_bytes += size_bytes
        cache = self._caches[machine.index]
        cache.resize(machine.free_memory.limit_storage_cache(self._size_bytes))
        return size_bytes and cache.use(chunk, offset_bytes, offset_bytes + size_bytes)

    def read(self, machine: Machine, chunk: int, offset_bytes: int, size_bytes: int) -> bool:
        """Record the read of a non-empty range, and return whether it needs no disk."""
        sim, miss_ratio = self._sim, self._estimate_initial_miss_ratio(machine, chunk)
        miss_ratio *= 1.0 - self.add(machine, chunk, offset_bytes, size_bytes) / size_bytes
        if sim.stream("pangu.page_cache", machine.name).uniform() < miss_ratio:
            self._misses += 1
            return False
        self._hits += 1
        sim.trace(ReadWithoutDisk, machine.name, size_bytes)
        return True

    def _estimate_initial_miss_ratio(self, machine: Machine, chunk: int) -> float:
        """Return the probability that a byte has not stayed cached since before the run."""
        file = int(self._file_ends.searchsorted(chunk, "right"))
        size_ratio = self._caches[machine.index].min_capacity_bytes / self._size_bytes
        left_bytes = self._steady.compute_horizon_bytes(size_ratio) - self._clock_bytes
        is_warm = self._is_warm[machine.index] and self._caches[machine.index].free_bytes and left_bytes > 0
        density = self._steady.densities.item(file) if is_warm and file < len(self.file_sizes) else 0.0
        return exp(-density * left_bytes) if density else 1.0

    def _clear_if_down(self, machine: Machine | None) -> None:
        if machine is not None and machine.disks and not machine.up:
            self._caches[machine.index], self._is_warm[machine.index] = RangeCache(self._size_bytes), False

    def _emit_use(self) -> None:
        if self._hits or self._misses:
            self._sim.emit(PageCacheUse(self._hits, self._misses))
            self._hits = self._misses = 0
