"""Shortfall: how many sealed chunks are missing 0, 1, 2, ... replicas, updated incrementally."""

from collections.abc import Iterable, Sequence
from itertools import chain, zip_longest
from typing import NamedTuple

import numpy as np
import numpy.typing as npt

from feitian_sim.pangu.columns import grow_column
from feitian_sim.pangu.master.chunk_table import ChunkTable, Counts
from feitian_sim.pangu.master.stripe_table import StripeTable

Ints = npt.NDArray[np.int64]
_BLOCK_ROWS = 1 << 20
#: Up to this many chunks are cheaper to update one by one than as arrays.
_FEW = 64


class Minimum(NamedTuple):
    """The replicas of a chunk, and the pieces of a stripe, without which it serves no reads."""

    replicas: int
    pieces: int


#: Whatever is there or can be decoded is served.
ANY_READABLE = Minimum(replicas=1, pieces=0)


class Shortfall:
    """Counts the sealed chunks of one chunk table by the number of replicas that they are missing.

    An erasure-coded stripe counts as one chunk, and its fragments as replicas. An empty chunk without any replica is
    missing none: it has no data to lose, and no copy can be made of it.
    """

    def __init__(self, table: ChunkTable, replicas: int, minimum: Minimum = ANY_READABLE) -> None:
        self._minimum = minimum
        self._table = table
        self._replicas = replicas
        self._settled_seen = 0
        # Missing replicas of each chunk; replicas + 1 if it is open or coded, or no file has it. Longer than the table.
        self._is_missing = np.zeros(0, dtype=np.int8)
        self._known = 0
        # Chunks that were sealed without a byte: readers need no replica of them.
        self._empty: set[int] = set()
        # Of the chunks that are not coded.
        self._chunks = [0] * (replicas + 2)
        self._stripes = None if table.stripes is None else StripeShortfall(table, table.stripes, minimum.pieces)

    @property
    def empty_without_replica(self) -> int:
        """The number of chunks that were sealed without a byte, and have no replica."""
        if not self._chunks[self._replicas]:
            return 0
        return sum(self._is_missing.item(chunk) == self._replicas for chunk in self._empty)

    def _count_replicated_by_level(self) -> list[int]:
        """Return :attr:`by_level` for the chunks that are not coded."""
        levels, empty = self._chunks[:-1], self.empty_without_replica
        levels[0] += empty
        levels[-1] -= empty
        return levels

    @property
    def by_level(self) -> list[int]:
        """Numbers of chunks that are missing 0, 1, ... replicas."""
        levels = self._count_replicated_by_level()
        if self._stripes is None:
            return levels
        return [sum(both) for both in zip_longest(levels, self._stripes.by_level, fillvalue=0)]

    @property
    def unreadable(self) -> int:
        """The number of file chunks that hold data, and cannot be read or decoded or are below the minimum."""
        return sum(self._count_replicated_by_level()[-self._minimum.replicas :]) + (
            0 if self._stripes is None else self._stripes.unreadable
        )

    @property
    def has_blocked(self) -> bool:
        """Whether some chunk or stripe has as many replicas or pieces as its data, but fewer than the minimum."""
        if any(self._count_replicated_by_level()[-self._minimum.replicas : -1]):
            return True
        return self._stripes is not None and self._stripes.has_blocked

    @property
    def critical(self) -> int:
        """The number of degraded chunks and stripes that one further loss may destroy."""
        chunks = sum(self._count_replicated_by_level()[max(1, self._replicas - 1) :])
        return chunks + (0 if self._stripes is None else self._stripes.critical)

    @property
    def missing(self) -> int:
        """Total number of missing replicas."""
        return sum(level * chunks for level, chunks in enumerate(self.by_level))

    @property
    def under_replicated(self) -> int:
        """The number of file chunks that are missing a replica, or whose stripe is missing a fragment."""
        return sum(self._count_replicated_by_level()[1:]) + (
            0 if self._stripes is None else self._stripes.under_replicated
        )

    def count_degraded(self, chunks: Ints) -> int:
        """Count the given chunks that are missing a replica, or whose stripe is missing a fragment."""
        missing = self._is_missing[chunks[chunks < self._known]]
        pieces = 0 if self._stripes is None else self._stripes.count_degraded(chunks)
        return pieces + int(((missing > 0) & (missing <= self._replicas)).sum())

    def update(self, good: Counts, changed: Sequence[Sequence[int] | Ints]) -> None:
        """Update the counts from ``good``, the number of good replicas of each chunk.

        ``changed`` lists, in batches, the chunks whose number may have changed.
        """
        table, known = self._table, self._known
        settled = table.settled[self._settled_seen :]
        self._settled_seen += len(settled)
        if settled:
            self._empty.update(filter(table.is_empty, settled))
        self._known = table.count
        if table.count > len(self._is_missing):
            self._is_missing = grow_column(self._is_missing, table.count)
        if self._stripes is None and table.count - known + len(settled) + sum(map(len, changed)) <= _FEW:
            # New chunks start at level 0: nothing missing.
            self._chunks[0] += table.count - known
            self._update_each(good, chain(range(known, table.count), settled, *changed))
            return
        if table.count > known:
            # In blocks, as the parts of the expression would take more memory than the table.
            for first in range(known, table.count, _BLOCK_ROWS):
                rows = slice(first, min(first + _BLOCK_ROWS, table.count))
                fresh = self._count_missing(good, rows)
                if self._stripes is not None:
                    self._stripes.update(good, first + np.flatnonzero(table.coded[rows] & (good[rows] <= 0)))
                if fresh.any():
                    self._is_missing[rows] = fresh
                    self._count(fresh, 1)
                else:
                    # Zeros are there already, in memory that takes no space until it is written to.
                    self._chunks[0] += len(fresh)
        if known and (changed or settled):
            chunks = np.unique(np.concatenate([np.asarray(part, dtype=np.int64) for part in (*changed, settled)]))
            chunks = chunks[: np.searchsorted(chunks, known)]
            now = self._count_missing(good, chunks)
            self._count(self._is_missing[chunks], -1)
            self._count(now, 1)
            self._is_missing[chunks] = now
            if self._stripes is not None:
                self._stripes.update(good, chunks[table.coded[chunks]])

    def _update_each(self, good: Counts, chunks: Iterable[int]) -> None:
        replicas, missing, table = self._replicas, self._is_missing, self._table
        for chunk in dict.fromkeys(chunks):
            if chunk < self._known:
                now = max(0, replicas - good.item(chunk)) if table.is_complete(chunk) else replicas + 1
                before = missing.item(chunk)
                if now != before:
                    missing[chunk] = now
                    self._chunks[before] -= 1
                    self._chunks[now] += 1

    def _count_missing(self, good: Counts, chunks: slice | Ints) -> Counts:
        counts = self._table.are_complete(chunks)
        if self._stripes is not None:
            counts &= ~self._table.coded[chunks]
        missing = np.clip(self._replicas - good[chunks], 0, self._replicas)
        return np.where(counts, missing, self._replicas + 1).astype(np.int8)

    def _count(self, missing: Counts, by: int) -> None:
        for level, chunks in enumerate(np.bincount(missing).tolist()):
            self._chunks[level] += by * chunks


class StripeShortfall:
    """Tracks the erasure-coded stripes that are missing fragments."""

    def __init__(self, chunks: ChunkTable, stripes: StripeTable, min_pieces: int = 0) -> None:
        self._max_missing = stripes.code.width - min_pieces
        self._chunks = chunks
        self._stripes = stripes
        # For each degraded stripe: its missing pieces, whether it is critical, and its unreadable chunks.
        self._short: dict[int, tuple[int, bool, int]] = {}
        # The chunks of those stripes; None until first needed.
        self._members: set[int] | None = None
        self._by_level = [0] * (stripes.code.width + 1)
        self.critical = 0
        self.unreadable = 0

    @property
    def by_level(self) -> list[int]:
        """Numbers of stripes that are missing 0, 1, ... fragments."""
        return [self._stripes.count - self._stripes.removed_count - len(self._short), *self._by_level[1:]]

    @property
    def has_blocked(self) -> bool:
        """See :attr:`Shortfall.has_blocked`."""
        return any(self._by_level[self._max_missing + 1 : -self._stripes.code.data_count])

    @property
    def under_replicated(self) -> int:
        """The number of file chunks whose stripe is missing a fragment."""
        return sum(len(self._stripes.find_file_chunks(stripe)) for stripe in self._short)

    def count_degraded(self, chunks: Ints) -> int:
        """Count the given chunks whose stripe is missing a fragment."""
        if self._members is None:
            self._members = {chunk for stripe in self._short for chunk in self._stripes.list_members(stripe)}
        return len(self._members.intersection(chunks.tolist()))

    def update(self, good: Counts, changed: Ints) -> None:
        """Re-evaluate the stripes that contain the erasure-coded chunks in ``changed``."""
        stripes, self._members = self._stripes, None
        for stripe in stripes.list_stripes(changed.tolist()):
            self._count(self._short.pop(stripe, (0, False, 0)), -1)
            missing = stripes.find_missing(stripe, good)
            if missing and self._chunks.knows(stripes.list_members(stripe)[0]):
                is_blocked = missing.bit_count() > self._max_missing
                unreadable = stripes.find_file_chunks(stripe) if is_blocked else stripes.list_unreadable(stripe, missing)
                found = missing.bit_count(), stripes.code.compute_margin(missing) <= 0, len(unreadable)
                self._short[stripe] = found
                self._count(found, 1)

    def _count(self, short: tuple[int, bool, int], by: int) -> None:
        self._by_level[short[0]] += by
        self.critical += by * short[1]
        self.unreadable += by * short[2]
