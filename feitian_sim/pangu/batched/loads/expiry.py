"""Decides when the batched model deletes the files of a write load with ``lifetime`` or ``overwrite_after``."""

import math
from collections import deque

import numpy as np

from feitian_sim.pangu.batched.arrays import Ints
from feitian_sim.pangu.loads.config import WriteLoad

_FOREVER = 1 << 62


class Expiry:
    """The files of a load, oldest first. A file is a row: when it was written, its first chunk and the end of those."""

    def __init__(self, config: WriteLoad) -> None:
        self._lifetime_ns = config.lifetime or _FOREVER
        self._max_count = config.overwrite_after or _FOREVER
        self._batches: deque[Ints] = deque()
        self._count = 0
        # Files that are due, but in use.
        self._held = np.zeros((0, 3), dtype=np.int64)

    def add(self, files: Ints) -> None:
        """Append new files."""
        self._batches.append(files)
        self._count += len(files)

    def count_survivors(self, count: int, span_ns: int) -> int:
        """Return how many of ``count`` files that are written evenly over ``span_ns`` still exist at its end."""
        return min(count, self._max_count, math.ceil(count * self._lifetime_ns / span_ns))

    def expire(self, now_ns: int, incoming: int = 0) -> int:
        """Expire the files that are too old, or replaced once ``incoming`` more are written. Return their number."""
        before = self._count
        parts = [self._held]
        while self._batches:
            files = self._batches.popleft()
            old = int(np.searchsorted(files[:, 0], now_ns - self._lifetime_ns, side="right"))
            due = min(len(files), max(old, self._count + incoming - self._max_count))
            parts.append(files[:due])
            self._count -= due
            if due < len(files):
                self._batches.appendleft(files[due:])
                break
        self._held = np.concatenate(parts)
        return before - self._count

    def take_groups(self, chunks_in_use: Ints, data_count: int) -> Ints:
        """Return the chunks or stripes of the expired files, but for files with one of the sorted ``chunks_in_use``."""
        is_free = np.searchsorted(chunks_in_use, self._held[:, 1]) == np.searchsorted(chunks_in_use, self._held[:, 2])
        (first, end) = self._held[is_free, 1:].T // data_count
        self._held = self._held[~is_free]
        counts = end - first
        groups: Ints = np.repeat(end - np.cumsum(counts), counts) + np.arange(counts.sum())
        return groups
