"""A layout: the locations of all replicas, and the copysets (sets of servers that hold a whole chunk)."""

import math
from collections.abc import Iterator
from dataclasses import dataclass
from functools import cached_property
from itertools import combinations

import numpy as np
import numpy.typing as npt

from feitian_sim.kernel.number_format import pluralize
from feitian_sim.pangu.dataset import compute_piece_lengths, round_up
from feitian_sim.pangu.placement.cluster_view import ClusterView
from feitian_sim.pangu.placement.policy import Servers, mask_all_distinct
from feitian_sim.pangu.redundancy import Redundancy
from feitian_sim.pangu.redundancy.reed_solomon import Punctured
from feitian_sim.pangu.risk.unseen import estimate_unseen

Ints = npt.NDArray[np.int64]
#: Up to this many servers, partners are counted in a matrix; beyond, pairs are sorted.
_SQUARE_SERVERS = 10_000
#: Rows that are processed at once, so that temporary arrays stay in the processor's cache.
_BLOCK_ROWS = 1 << 15


def split_into_blocks(rows: int) -> Iterator[slice]:
    """Cut ``rows`` rows into consecutive blocks."""
    return (slice(first, first + _BLOCK_ROWS) for first in range(0, rows, _BLOCK_ROWS))


def sort_rows(rows: npt.NDArray[np.integer]) -> npt.NDArray[np.integer]:
    """Sort each row by exchanging whole columns, which for a few columns is faster than sorting row by row."""
    columns = list(np.ascontiguousarray(rows.T))
    for last in range(1, len(columns)):
        for at in range(last, 0, -1):
            columns[at - 1 : at + 1] = np.minimum(columns[at - 1], columns[at]), np.maximum(columns[at - 1], columns[at])
    return np.array(columns).T


def count_distinct_rows(rows: npt.NDArray[np.integer]) -> tuple[Ints, Ints]:
    """Return the distinct rows of non-negative integers in ascending order, and how often each occurs.

    Rows are packed into a few words, which sort many times faster than ``np.unique(axis=0)`` does.
    """
    if not len(rows):
        return rows.astype(np.int64), np.zeros(0, dtype=np.int64)
    bits, words = max(1, int(rows.max()).bit_length()), []
    for start in range(0, rows.shape[1], 63 // bits):
        word = np.zeros(len(rows), dtype=np.int64)
        for column in rows.T[start : start + 63 // bits]:
            word = word << bits | column
        words.append(word)
    order = np.lexsort(words[::-1]) if len(words) > 1 else np.argsort(words[0])
    starts = np.flatnonzero(np.r_[True, np.any([np.diff(word[order]) != 0 for word in words], axis=0)])
    return rows[order[starts]].astype(np.int64), np.diff(np.r_[starts, len(rows)])


@dataclass(frozen=True)
class Layout:
    """The servers and sizes of all chunks of a dataset.

    ``rows``: int32[chunks, replicas], the servers of each chunk. ``lengths``: int64[chunks], the bytes of each replica.
    ``view``: the servers, without the space that the layout uses. With an erasure ``code``, a row holds the servers of a
    stripe, and these servers form a copyset; a server that holds several pieces is listed once for each.

    With a ``weight`` above 1, the rows are a sample of that many times as many. ``chunks`` and ``scatter_widths`` are
    those of the whole dataset, and all else is of the rows.
    """

    view: ClusterView
    rows: Servers
    lengths: Ints
    code: Redundancy | None = None
    #: ``pangu.allocation_unit``.
    unit_bytes: int = 1
    weight: int = 1

    @property
    def replicas(self) -> int:
        """The number of replicas per chunk, or of fragments per erasure-coded stripe."""
        return int(self.rows.shape[1])

    @property
    def scheme(self) -> Redundancy:
        """The erasure code, or replication as a scheme."""
        return self.code or Punctured(self.replicas, self.replicas - 1)

    @cached_property
    def shares_servers(self) -> bool:
        """Whether some server holds several pieces of one stripe."""
        return not all(
            mask_all_distinct(np.asfortranarray(self.rows[block])).all() for block in split_into_blocks(len(self.rows))
        )

    @cached_property
    def distinct(self) -> tuple[Ints, Ints]:
        """The distinct rows, in which the order of the pieces matters, and how often each occurs."""
        return count_distinct_rows(self.rows)

    @property
    def chunks(self) -> int:
        """Number of real chunks."""
        return self.weight * len(self.rows if self.code is None else self.lengths)

    @cached_property
    def servers(self) -> Ints:
        """Live servers that have disks, ascending."""
        return np.flatnonzero(self.view.alive & (self.view.capacity_bytes > 0))

    @property
    def raw_bytes(self) -> int:
        """The capacity of the live servers."""
        return int(self.view.capacity_bytes[self.servers].sum())

    @cached_property
    def used_bytes(self) -> Ints:
        """Bytes on each server of the view."""
        return self.sum_stored_bytes(self.rows, self.view.count)

    def sum_stored_bytes(self, rows: Servers, count: int) -> Ints:
        """Bytes on each of ``count`` servers or disks, given the one of each piece in the shape of ``rows``."""
        lengths = self.lengths[:, None] if self.code is None else compute_piece_lengths(self.lengths, self.code)
        pieces = np.broadcast_to(round_up(lengths, self.unit_bytes), self.rows.shape)
        # Sums of whole bytes below 2**53, so the floats of bincount are exact.
        used = np.zeros(count, dtype=np.int64)
        for block in split_into_blocks(len(rows)):
            for column, sizes in zip(rows[block].T, pieces[block].T, strict=True):
                used += np.bincount(column, weights=sizes, minlength=count).astype(np.int64)
        return used

    @cached_property
    def sets(self) -> Ints:
        """The distinct copysets as int64[sets, replicas]; each row is sorted, and rows are ordered as in ``codes``."""
        return self.decode_sets(self.codes) if self.code is None else self.counted_sets[0]

    @cached_property
    def counted_sets(self) -> tuple[Ints, Ints]:
        """The ``sets``, and how many rows each has."""
        return count_distinct_rows(np.sort(self.rows, axis=1))

    @cached_property
    def codes(self) -> Ints:
        """The distinct copysets, each encoded as one integer, in ascending order."""
        codes = np.empty(len(self.rows), dtype=np.int64)
        for block in split_into_blocks(len(codes)):
            codes[block] = self.encode_sets(sort_rows(self.rows[block]))
        codes.sort()
        return codes[np.r_[True, codes[1:] != codes[:-1]]] if len(codes) else codes

    def encode_sets(self, sets: npt.NDArray[np.integer]) -> Ints:
        """Encode each sorted row of servers as one integer. Raises ValueError if 64 bits are not enough."""
        width = sets.shape[1]
        if self.view.count**width >= 2**63:
            raise ValueError(f"sets of {width} among {pluralize(self.view.count, 'server')} are too many to be numbered")
        codes = np.zeros(len(sets), dtype=np.int64)
        for column in range(width):
            codes = codes * self.view.count + sets[:, column]
        return codes

    def decode_sets(self, codes: Ints) -> Ints:
        """Decode integers from :meth:`encode_sets` back into rows of ``replicas`` servers."""
        sets = np.empty((len(codes), self.replicas), dtype=np.int64)
        for block in split_into_blocks(len(codes)):
            left = codes[block]
            for column in reversed(range(self.replicas)):
                rest = left // self.view.count
                left, sets[block, column] = rest, left - rest * self.view.count
        return sets

    @cached_property
    def scatter_widths(self) -> Ints:
        """For each server with disks, the number of other servers with which it shares a chunk.

        See Cidon et al., ATC 2013.
        """
        count = self.view.count
        if count > _SQUARE_SERVERS:
            pairs, times = np.unique(np.concatenate([np.zeros(0, np.int64), *self._list_pairs()]), return_counts=True)
        else:
            together = np.zeros(count * count, dtype=np.int32)
            for codes in self._list_pairs():
                np.add.at(together, codes, np.int32(1))
            pairs = np.flatnonzero(together)
            times = together[pairs].astype(np.intp)

        def count_partners(codes: Ints) -> Ints:
            partners = np.bincount(codes // count, minlength=count) + np.bincount(codes % count, minlength=count)
            return partners[self.servers]

        widths = count_partners(pairs)
        loads = self.used_bytes.astype(np.float64)
        if unseen := estimate_unseen(times, math.comb(len(self.servers), 2), self.weight, loads, size=2):
            lacking = (len(self.servers) - 1 - widths) * (count_partners(pairs[times == 1]) > 0)
            widths += np.rint(lacking * min(1.0, 2 * unseen / max(1, int(lacking.sum())))).astype(np.int64)
        return widths

    def _list_pairs(self) -> Iterator[Ints]:
        """Yield each pair of different servers of each row once, as the lower times ``view.count`` plus the higher."""
        for block in split_into_blocks(len(self.rows)):
            columns = sort_rows(self.rows[block]).T.astype(np.int64)
            is_new = np.diff(columns, axis=0, prepend=-1) != 0
            for low, high in combinations(range(self.replicas), 2):
                codes = columns[low] * self.view.count + columns[high]
                yield codes[is_new[low] & is_new[high]] if self.shares_servers else codes
