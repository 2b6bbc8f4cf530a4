"""Warm caches: what an LRU cache holds at the start, as if its load had been running for a long time.

An LRU cache holds the items that were used last. If requests are independent, a sample of them is also a sample of the
past, read backwards (King, "Analysis of demand paging algorithms", IFIP 1971). So the first distinct items of a sample
are a steady state of the cache. Room that the sample leaves goes to the last items, which is a steady state for uniform
requests and for repeated scans.
"""

import math
from collections.abc import Callable, Iterable, Iterator
from itertools import islice

import numpy as np

from feitian_sim.kernel.measures.diagnostic import Diagnostic, create_warning
from feitian_sim.kernel.measures.metric import Measured, Tables, compute_ratio
from feitian_sim.runtime.limitations import Limitation
from feitian_sim.runtime.measured_run import MeasuredRun

#: Most accesses that are sampled for one load. Source: own choice; they cost a few CPU seconds.
MAX_SAMPLE = 300_000
#: A hit rate counts as rising if misses fall by this share of all accesses, or of themselves. Source: own choice.
_OF_ACCESSES, _OF_MISSES = 0.02, 0.25
#: The fall must also exceed this many standard errors.
_STANDARD_ERRORS = 4


class WarmItems:
    """The items that a cache has held since before the run, and that no request has used yet.

    Items are the numbers below ``count``, and the cache holds ``capacity`` of them. ``recent`` yields past accesses, the
    latest first; it is read only as far as needed. Memory follows the sample and the accesses, not the capacity.
    """

    def __init__(self, count: int = 0, capacity: int = 0, recent: Iterable[int] = ()) -> None:
        self._left = min(count, capacity)
        self._sampled: dict[int, None] = {}
        for item in recent if 0 < capacity < count else ():
            self._sampled[item] = None
            if len(self._sampled) == capacity:
                break
        # The rest is the range from ``_first`` to ``_end``, without ``_excluded``.
        self._first, self._end = count - self._left + len(self._sampled), count
        self._excluded: dict[int, None] = {}
        for item in sorted(self._sampled, reverse=True):
            if item >= self._first:
                self._excluded[item] = None
                self._first -= 1

    def __len__(self) -> int:
        return self._left

    def take(self, item: int) -> bool:
        """Remove an item, and return whether it was there. The caller keeps it as its most recently used one."""
        if item in self._sampled:
            del self._sampled[item]
        elif self._first <= item < self._end and item not in self._excluded:
            self._excluded[item] = None
        else:
            return False
        self._left -= 1
        return True

    def evict(self) -> None:
        """Remove the least recently used item. Raises KeyError if there is none."""
        while self._first in self._excluded:
            del self._excluded[self._first]
            self._first += 1
        if self._first < self._end:
            self._first += 1
        else:
            self._sampled.popitem()
        self._left -= 1


def interleave(loads: Iterable[Iterable[int]], limit: int) -> Iterator[int]:
    """Yield up to ``limit`` accesses of each load in turn, and at most ``MAX_SAMPLE``. Loads count equally."""
    for accesses in islice(zip(*loads, strict=False), min(limit, MAX_SAMPLE)):
        yield from accesses


def measure_hit_ratio(kind: str, tables: Tables) -> Measured:
    """Return the share of hits after the warm-up, from the facts of ``kind``, which count ``hits`` and ``misses``."""
    hits, misses = (tables.sum_after_warmup(kind, column) for column in ("hits", "misses"))
    return compute_ratio(hits, hits + misses)


def warn_of_rising_hits(kind: str, cache: str, tables: Tables) -> Iterator[Diagnostic]:
    """Yield a warning if the hit rate is clearly higher in the last quarter of the accesses than in the second."""
    hits, misses = (np.cumsum(tables.read_column(kind, column)) for column in ("hits", "misses"))
    if not len(hits):
        return
    # Caches are sampled one after another, so a quarter may end only where the time changes.
    is_last = np.diff(tables.read_column(kind, "time_s"), append=math.inf) > 0
    accesses, misses = (hits + misses)[is_last], misses[is_last]
    cuts = np.searchsorted(accesses, accesses[-1] * np.arange(1, 5) // 4)
    counts = np.diff(accesses[cuts])[::2]
    if not counts.all():
        return
    before, after = np.diff(misses[cuts])[::2] / counts
    error = math.sqrt(before * (1 - before) / counts[0] + after * (1 - after) / counts[1])
    if before - after > max(_STANDARD_ERRORS * error, min(_OF_ACCESSES, _OF_MISSES * before)):
        yield create_warning(
            "cold-cache",
            f"the hit rate of {cache} is still rising, from {100 * (1 - before):.1f} % to {100 * (1 - after):.1f} % in "
            "the last quarter of the accesses; for the latency of the steady state, raise duration and warmup",
            subject=kind,
        )


def declare_sample_limit(subsystem: str, count_items: Callable[[MeasuredRun], int]) -> Limitation:
    """Declare that a subsystem's warm start is too cold if its caches hold more items than are sampled."""
    hits = f"{subsystem}.cache_hits_ratio"
    return Limitation(
        "warm-start",
        f"{hits} {subsystem}.*latency_s.*",
        "a real cache would hit more often if some data is popular: one this large starts only partly warm",
        lambda run: 0 < run.get_value(hits) < 0.99 and count_items(run) > MAX_SAMPLE,
    )
