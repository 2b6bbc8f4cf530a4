"""Placement table: the disk of every replica or fragment, and the data that a set of failed disks destroys."""

from collections.abc import Iterator
from dataclasses import dataclass
from functools import cached_property

import numpy as np
import numpy.typing as npt

from feitian_sim.kernel import Stream
from feitian_sim.pangu.placement.policy import mask_all_distinct
from feitian_sim.pangu.redundancy import Redundancy

Ints = npt.NDArray[np.int64]
#: A bit for each of up to 64 sets of failed disks, by disk: uint64[disks].
Bits = npt.NDArray[np.uint64]
SETS_AT_ONCE = 64
#: Groups processed per block, so that their arrays stay in the CPU cache.
_BLOCK = 1 << 14


@dataclass(frozen=True)
class PieceTable:
    """The placement of all replicas or erasure-coded fragments on disks, one row per redundancy group.

    ``disks`` int[groups, width]: the disk of each fragment. ``lengths`` int[groups]: the size in bytes of each fragment
    of the group. Each row stands for ``weight`` real groups (:mod:`..batched.table.weights`).
    """

    scheme: Redundancy
    disks: npt.NDArray[np.integer]
    lengths: npt.NDArray[np.integer]
    disk_count: int
    weight: int = 1

    @property
    def rows(self) -> int:
        """Number of rows."""
        return len(self.disks)

    @property
    def groups(self) -> int:
        """Number of real redundancy groups (replica sets or stripes)."""
        return self.weight * self.rows

    @cached_property
    def mean_length(self) -> float:
        """The mean size in bytes of a replica or fragment, over all redundancy groups."""
        return int(self.lengths.sum(dtype=np.int64)) / self.rows

    @cached_property
    def pieces_on(self) -> Ints:
        """The number of real replicas or fragments on each disk."""
        counts = np.zeros(self.disk_count, dtype=np.int64)
        for _, block in self.list_blocks(1 << 20):
            counts += np.bincount(block.ravel(), minlength=self.disk_count)
        return self.weight * counts

    @cached_property
    def distinct(self) -> tuple[PieceTable, Ints] | None:
        """A table with one row for all groups on the same disks, and the number of groups for each row.

        None if that does not halve the table; it does under placement groups and copysets.
        """
        rows = np.ascontiguousarray(self.disks).view(f"V{self.disks.itemsize * self.disks.shape[1]}").ravel()
        if 2 * len(np.unique(rows[: 16 * _BLOCK])) > len(rows[: 16 * _BLOCK]):
            return None
        # In blocks, so that the memory does not grow with the table.
        found = [np.unique(rows[at : at + 64 * _BLOCK], return_counts=True) for at in range(0, len(rows), 64 * _BLOCK)]
        kept, counts = (np.concatenate(column) for column in zip(*found, strict=True))
        disks = kept.view(self.disks.dtype).reshape(len(kept), -1)
        return PieceTable(self.scheme, disks, np.zeros(len(kept), dtype=np.int64), self.disk_count), counts

    def list_blocks(self, size: int = _BLOCK) -> Iterator[tuple[int, Ints]]:
        """Yield (first row index, rows of ``disks``) for consecutive blocks of ``size`` redundancy groups."""
        for first in range(0, self.rows, size):
            yield first, self.disks[first : first + size].astype(np.int64)

    def count_max_per_domain(self, domain: Ints) -> int:
        """Return the most pieces of one group in one domain, at least 1. ``domain``: that of each disk, or -1."""
        max_pieces = 1
        for _, block in self.list_blocks():
            domains = domain[block]
            if max_pieces == 1 and mask_all_distinct(domains).all():
                continue
            domains.sort(axis=1)
            while ((domains[:, max_pieces:] == domains[:, :-max_pieces]) & (domains[:, max_pieces:] >= 0)).any():
                max_pieces += 1
        return max_pieces

    def draw_groups(self, stream: Stream, count: int) -> Ints:
        """Return the indexes of ``count`` redundancy groups, sampled uniformly at random."""
        return (stream.uniforms(count) * self.rows).astype(np.int64)

    def find_endangered(self, failed: Bits) -> Bits:
        """Return for each row the sets of failed disks that take ``fewest_fatal`` of its pieces or more."""
        fewest, width = self.scheme.fewest_fatal, self.scheme.width
        parts = [np.zeros(0, dtype=np.uint64)]
        for _, block in self.list_blocks():
            # A counter in bits: minimum[j] has the sets in which j + 1 of the columns so far have failed.
            minimum = np.zeros((fewest, len(block)), dtype=np.uint64)
            for column, hit in enumerate(failed.take(block.T)):
                for count in range(min(column, fewest - 1), max(0, fewest - 1 - width + column), -1):
                    minimum[count] |= minimum[count - 1] & hit
                minimum[0] |= hit
            parts.append(minimum[-1])
        return np.concatenate(parts)

    def find_destroyed(self, failed: Bits) -> tuple[Ints, Ints]:
        """For up to 64 sets of failed disks, return the (set, redundancy group) pairs that lose data."""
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
        """For each (failed-disk set, redundancy group) pair, return the bit mask of the lost fragments."""
        masks, shifts = np.zeros(len(groups), dtype=np.int64), sets.astype(np.uint64)
        for column in range(self.scheme.width):
            masks |= (failed[self.disks[groups, column]] >> shifts & np.uint64(1)).astype(np.int64) << column
        return masks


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
