"""A layout: the server or disk of every replica or fragment, and the data that a set of failed devices destroys."""

import math
from collections.abc import Iterator
from dataclasses import dataclass, replace
from functools import cached_property
from itertools import combinations

import numpy as np
import numpy.typing as npt

from feitian_sim.kernel import Stream
from feitian_sim.pangu.dataset import round_up
from feitian_sim.pangu.placement.cluster_view import ClusterView
from feitian_sim.pangu.placement.policy import mask_all_distinct
from feitian_sim.pangu.redundancy import Redundancy
from feitian_sim.pangu.risk.unseen import estimate_unseen

Ints = npt.NDArray[np.int64]
Rows = npt.NDArray[np.integer]
#: A bit for each of up to 64 sets of failed devices, by device: uint64[devices].
Bits = npt.NDArray[np.uint64]
SETS_AT_ONCE = 64
#: Up to this many servers, partners are counted in a matrix; beyond, pairs are sorted.
_SQUARE_SERVERS = 10_000
#: Rows that are processed at once, so that temporary arrays stay in the processor's cache.
_BLOCK_ROWS = 1 << 15
#: Up to this width, exchanging whole columns is faster than sorting row by row.
_NARROW = 8


@dataclass(frozen=True)
class Layout:
    """The devices and sizes of all groups of a dataset. The devices are the servers of ``view``, or its disks.

    With a ``weight`` above 1, the rows are a sample of that many times as many (:mod:`..batched.table.weights`).
    ``chunks``, ``groups``, ``pieces_on`` and ``scatter_widths`` are those of the whole dataset; all else is of the rows.
    """

    view: ClusterView
    scheme: Redundancy
    #: [rows, width]: the device of each piece. A server that holds several pieces is listed once for each.
    rows: Rows
    #: [rows, data chunks]: the bytes of each chunk; 0 pads the last stripe.
    lengths: Rows
    weight: int = 1
    #: ``pangu.allocation_unit``.
    unit_bytes: int = 1
    is_by_disk: bool = False

    @staticmethod
    def of_chunks(view: ClusterView, scheme: Redundancy, rows: Rows, lengths: Rows, unit_bytes: int = 1) -> Layout:
        """Return the layout with these ``rows`` of servers, given the ``lengths`` of the chunks in one column."""
        padded = np.pad(lengths, (0, -len(lengths) % scheme.data_count))
        return Layout(view, scheme, rows, padded.reshape(-1, scheme.data_count), unit_bytes=unit_bytes)

    def select(self, rows: npt.NDArray[np.bool_], scheme: Redundancy, devices: Rows) -> Layout:
        """Return the marked ``rows`` under another ``scheme``, with their pieces on ``devices``."""
        return replace(self, scheme=scheme, rows=devices, lengths=self.lengths[rows])

    @property
    def groups(self) -> int:
        """The number of real replica sets or stripes."""
        return self.weight * len(self.rows)

    @cached_property
    def chunks(self) -> int:
        """The number of real chunks."""
        return self.weight * int(np.count_nonzero(self.lengths))

    @cached_property
    def piece_bytes(self) -> Rows:
        """The size of a replica or parity of each row."""
        longest: Rows = self.lengths[:, 0] if self.lengths.shape[1] == 1 else self.lengths.max(axis=1)
        return longest

    @cached_property
    def mean_piece_bytes(self) -> float:
        """The mean of ``piece_bytes``."""
        return int(self.piece_bytes.sum(dtype=np.int64)) / len(self.rows)

    @cached_property
    def server_of(self) -> Ints:
        """The server of each device."""
        return (self.view.disk_list.server if self.is_by_disk else np.arange(self.view.count)).astype(np.int64)

    @property
    def rack_of(self) -> Ints:
        """The rack of each device."""
        return self.view.rack[self.server_of].astype(np.int64)

    @property
    def device_count(self) -> int:
        """The number of devices, with those that are not in service."""
        return len(self.server_of)

    @cached_property
    def servers(self) -> Ints:
        """Live servers that have disks, ascending."""
        return np.flatnonzero(self.view.alive & (self.view.capacity_bytes > 0))

    @property
    def raw_bytes(self) -> int:
        """The capacity of the live servers."""
        return int(self.view.capacity_bytes[self.servers].sum())

    @cached_property
    def pieces_on(self) -> Ints:
        """The number of real replicas or fragments on each device."""
        counts = np.zeros(self.device_count, dtype=np.int64)
        for block in split_into_blocks(len(self.rows), 32 * _BLOCK_ROWS):
            counts += np.bincount(self.rows[block].ravel(), minlength=self.device_count)
        return self.weight * counts

    @cached_property
    def used_bytes(self) -> Ints:
        """Bytes on each device."""
        used = np.zeros(self.device_count, dtype=np.int64)
        for block in split_into_blocks(len(self.rows)):
            for piece, column in enumerate(self.rows[block].T):
                sizes = self.lengths[block, piece] if piece < self.scheme.data_count else self.piece_bytes[block]
                # Sums of whole bytes below 2**53, so the floats of bincount are exact.
                used += np.bincount(column, round_up(sizes, self.unit_bytes), len(used)).astype(np.int64)
        return used

    @cached_property
    def is_apart(self) -> bool:
        """Whether no device holds several pieces of one group."""
        blocks = split_into_blocks(len(self.rows))
        return all(mask_all_distinct(np.asfortranarray(self.rows[block])).all() for block in blocks)

    @property
    def is_order_free(self) -> bool:
        """Whether only the number of a group's lost pieces decides its loss, as under replicas and MDS codes."""
        return self.scheme.fewest_fatal > self.scheme.width - self.scheme.data_count

    @cached_property
    def copysets(self) -> tuple[Ints, Ints]:
        """The distinct sets of devices of the rows, each sorted, in ascending order; and how many rows each has."""
        ordered = np.empty(self.rows.shape, dtype=self.rows.dtype, order="F")
        for block in split_into_blocks(len(ordered)):
            ordered[block] = sort_rows(self.rows[block])
        return count_distinct_rows(ordered)

    @cached_property
    def distinct(self) -> tuple[Layout, Ints]:
        """A layout with one row for all rows that the same failures destroy, and the number of those."""
        rows, counts = self.copysets if self.is_order_free else count_distinct_rows(self.rows)
        return self._replace_rows(rows), counts

    @cached_property
    def merged(self) -> tuple[Layout, Ints] | None:
        """As ``distinct``, but rows keep their order of pieces, and are merged in blocks, which bounds the memory.

        None if that does not halve the rows; it does under placement groups and copysets.
        """
        first = self.rows[: 8 * _BLOCK_ROWS]
        if 2 * len(count_distinct_rows(first)[1]) > len(first):
            return None
        found = [count_distinct_rows(self.rows[block]) for block in split_into_blocks(len(self.rows), 32 * _BLOCK_ROWS)]
        rows, counts = (np.concatenate(column) for column in zip(*found, strict=True))
        return self._replace_rows(rows), counts

    def _replace_rows(self, rows: Ints) -> Layout:
        return replace(self, rows=rows, lengths=np.broadcast_to(np.int64(1), (len(rows), 1)), weight=1)

    @cached_property
    def codes(self) -> Ints:
        """The rows as :meth:`encode` gives them."""
        return self.encode(self.rows)

    @property
    def can_encode(self) -> bool:
        """Whether a row fits into one integer."""
        return self.device_count.bit_length() * self.scheme.width < 64

    def encode(self, rows: Rows) -> Ints:
        """Return one integer for each row of devices, which keeps their order. It needs :attr:`can_encode`."""
        return _pack_rows(rows, self.device_count.bit_length())

    @cached_property
    def scatter_widths(self) -> Ints:
        """For each server with disks, the number of other servers with which it shares a chunk.

        See Cidon et al., ATC 2013. The devices must be servers.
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
            for low, high in combinations(range(self.scheme.width), 2):
                codes = columns[low] * self.view.count + columns[high]
                yield codes if self.is_apart else codes[is_new[low] & is_new[high]]

    def count_max_per_domain(self, domain: Ints) -> int:
        """Return the most pieces of one group in one domain, at least 1. ``domain``: that of each device, or -1."""
        max_pieces = 1
        for block in split_into_blocks(len(self.rows)):
            domains = domain.take(self.rows[block])
            if max_pieces == 1 and mask_all_distinct(domains).all():
                continue
            domains.sort(axis=1)
            while ((domains[:, max_pieces:] == domains[:, :-max_pieces]) & (domains[:, max_pieces:] >= 0)).any():
                max_pieces += 1
        return max_pieces

    def draw_groups(self, stream: Stream, count: int) -> Ints:
        """Return the indexes of ``count`` redundancy groups, sampled uniformly at random."""
        return (stream.uniforms(count) * len(self.rows)).astype(np.int64)

    def find_endangered(self, failed: Bits) -> Bits:
        """Return for each row the sets of failed devices that take ``fewest_fatal`` of its pieces or more."""
        fewest, width = self.scheme.fewest_fatal, self.scheme.width
        parts = [np.zeros(0, dtype=np.uint64)]
        for block in split_into_blocks(len(self.rows), _BLOCK_ROWS // 2):
            rows = self.rows[block]
            # A counter in bits: minimum[j] has the sets in which j + 1 of the columns so far have failed.
            minimum = np.zeros((fewest, len(rows)), dtype=np.uint64)
            for column, hit in enumerate(failed.take(rows.T)):
                for count in range(min(column, fewest - 1), max(0, fewest - 1 - width + column), -1):
                    minimum[count] |= minimum[count - 1] & hit
                minimum[0] |= hit
            parts.append(minimum[-1])
        return np.concatenate(parts)

    def find_destroyed(self, failed: Bits) -> tuple[Ints, Ints]:
        """For up to 64 sets of failed devices, return the (set, redundancy group) pairs that lose data."""
        bits = self.find_endangered(failed)
        groups = np.flatnonzero(bits)
        bits = bits[groups]
        pairs = [(np.zeros(0, dtype=np.int64), np.zeros(0, dtype=np.int64))]
        while len(groups):
            rest = bits & (bits - np.uint64(1))
            pairs.append((np.bitwise_count((bits ^ rest) - np.uint64(1)).astype(np.int64), groups))
            groups, bits = groups[rest != 0], rest[rest != 0]
        sets, groups = (np.concatenate(column) for column in zip(*pairs, strict=True))
        fatal = self.scheme.mask_fatal(self.mask_missing(failed, sets, groups))
        return sets[fatal], groups[fatal]

    def mask_missing(self, failed: Bits, sets: Ints, groups: Ints) -> Ints:
        """For each (set of failed devices, redundancy group) pair, return the bit mask of the lost fragments."""
        masks, shifts = np.zeros(len(groups), dtype=np.int64), sets.astype(np.uint64)
        for column in range(self.scheme.width):
            masks |= (failed[self.rows[groups, column]] >> shifts & np.uint64(1)).astype(np.int64) << column
        return masks


def split_into_blocks(rows: int, size: int = _BLOCK_ROWS) -> Iterator[slice]:
    """Cut ``rows`` rows into consecutive blocks."""
    return (slice(first, first + size) for first in range(0, rows, size))


def sort_rows(rows: Rows) -> Rows:
    """Sort each row."""
    if rows.shape[1] > _NARROW:
        return np.sort(rows, axis=1)
    columns = list(np.ascontiguousarray(rows.T))
    for last in range(1, len(columns)):
        for at in range(last, 0, -1):
            columns[at - 1 : at + 1] = np.minimum(columns[at - 1], columns[at]), np.maximum(columns[at - 1], columns[at])
    return np.array(columns).T


def count_distinct_rows(rows: Rows) -> tuple[Ints, Ints]:
    """Return the distinct rows of non-negative integers in ascending order, and how often each occurs.

    Rows are packed into a few words, which sort many times faster than ``np.unique(axis=0)`` does.
    """
    if not len(rows):
        return rows.astype(np.int64), np.zeros(0, dtype=np.int64)
    bits = max(1, int(rows.max()).bit_length())
    parts = list(split_into_blocks(rows.shape[1], 63 // bits))
    words = np.array([_pack_rows(rows[:, part], bits) for part in parts])
    words = np.sort(words) if len(words) == 1 else words[:, np.lexsort(words[::-1])]
    starts = np.flatnonzero(np.r_[True, (words[:, 1:] != words[:, :-1]).any(axis=0)])
    columns = np.empty((rows.shape[1], len(starts)), dtype=np.int64)
    for part, word in zip(parts, words.take(starts, axis=1), strict=True):
        for column in columns[part][::-1]:
            np.bitwise_and(word, (1 << bits) - 1, out=column)
            np.right_shift(word, bits, out=word)
    return columns.T, np.diff(starts, append=len(rows))


def _pack_rows(rows: Rows, bits: int) -> Ints:
    words = np.zeros(len(rows), dtype=np.int64)
    for block in split_into_blocks(len(rows)):
        for column in rows[block].T:
            words[block] = words[block] << bits | column
    return words


def count_by_set(bits: Bits, weights: Ints | None = None) -> Ints:
    """Return for each of the 64 sets how many entries of ``bits`` have it, or the sum of their ``weights``."""
    rows = np.flatnonzero(bits)
    octets, of_rows = bits[rows].astype("<u8").view(np.uint8).reshape(-1, 8), None if weights is None else weights[rows]
    by_value = np.stack([np.bincount(column, of_rows, minlength=256) for column in octets.T]).astype(np.int64)
    counts: Ints = (by_value @ (np.arange(256)[:, np.newaxis] >> np.arange(8) & 1)).ravel()
    return counts


def pack_masks(flags: npt.NDArray[np.bool_]) -> Ints:
    """The bit mask of each row of flags, bool[rows, width]."""
    masks: Ints = flags @ (1 << np.arange(flags.shape[1], dtype=np.int64))
    return masks
