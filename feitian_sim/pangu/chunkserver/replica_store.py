"""The replica store of one chunk server: the durable replica state that survives any crash.

Unmodified replicas of the initial dataset are rows in sorted arrays, and their content is generated on demand. A replica
that was written to or damaged is an object with its own extents and checksum. The store outlives the process, so only
synced changes are applied to it.
"""

from bisect import bisect_left
from collections.abc import Callable, Sequence
from dataclasses import dataclass, field, replace
from functools import lru_cache

import numpy as np
import numpy.typing as npt

from feitian_sim.kernel import noop
from feitian_sim.pangu.columns import Column, choose_narrowest_dtype, compact, pick_rows, write_value
from feitian_sim.pangu.content.blocks import BlockTable
from feitian_sim.pangu.content.extents import (
    Extent,
    compute_checksum,
    create_dataset_extents,
    extend_checksum,
    flip_bits,
    sum_extent_bytes,
)
from feitian_sim.pangu.content.stored_extents import StoredExtents
from feitian_sim.pangu.dataset import round_up

Ints = npt.NDArray[np.int64]


@dataclass(slots=True)
class Replica:
    """Replica of a chunk: its extents, their stored checksum, and whether the sectors can be read.

    It is never changed, only replaced; a frozen class would cost more for each append. A replica of a random access file
    has one extent, which represents its space, and its blocks in a separate table.
    """

    version: int
    disk: int
    extents: Sequence[Extent]
    crc: int
    readable: bool = True
    blocks: BlockTable | None = None
    #: Bytes in it. Follows from the extents, and is kept because it is read far more often than it changes.
    length_bytes: int = field(init=False)
    #: Whether it can be read and matches its checksum: the check of every read. It follows from the other fields too.
    sound: bool = field(init=False)

    def __post_init__(self) -> None:
        self.length_bytes = sum_extent_bytes(self.extents)
        sound = self.readable and compute_checksum(self.extents) == self.crc
        self.sound = sound and (self.blocks is None or self.blocks.is_sound)

    @property
    def content(self) -> Sequence[Extent]:
        """The extents of the replica, or of its blocks. Damage can alter them."""
        return self.extents if self.blocks is None else self.blocks.extents

    def copy_with_appended(self, version: int, disk: int, extents: Sequence[Extent], checksums: Sequence[int]) -> Replica:
        """Return a copy of the replica with ``extents`` and their ``checksums`` appended.

        The overall checksum is extended from the stored one, so existing damage stays detectable.
        """
        before = self.extents if isinstance(self.extents, StoredExtents) else StoredExtents(self.extents)
        longer = before.copy_with_appended(extents, checksums)
        grown = object.__new__(Replica)
        grown.version, grown.disk, grown.blocks = version, disk, None
        grown.extents, grown.length_bytes = longer, longer.length_bytes
        grown.crc = extend_checksum(self.crc, extents)
        grown.readable, grown.sound = self.readable, self.sound
        return grown

    def copy_with_damage(self, extents: Sequence[Extent]) -> Replica:
        """Return the replica with its content replaced by ``extents`` of equal length, keeping the old checksums."""
        if self.blocks is not None:
            self.blocks.alter(extents)
            return replace(self)
        assert sum_extent_bytes(extents) == self.length_bytes, "a replica has changed its length on the disk"
        here = self.extents
        return replace(self, extents=here.copy_with_damage(extents) if isinstance(here, StoredExtents) else extents)


#: Type of chunk numbers, small because there are tens of millions, and several replicas of each.
_NUMBER = np.int32
#: Chunks, versions, lengths, disks.
Row = tuple[Column, Column, Column, Column]


class ReplicaStore:
    """All replicas of one server, by chunk number; disks are numbered within the server."""

    def __init__(self) -> None:
        self._chunks, self._versions, self._lengths, self._disks = _pack_columns(*(np.zeros(0, dtype=np.int64),) * 4)
        # The largest chunk number in the rows.
        self._last = -1
        self._new_rows: list[Row] = []
        self._own: dict[int, Replica] = {}
        #: Counts the changes of the rows.
        self.rows_revision = 0
        #: Chunks whose replica was written, damaged or removed, in order of the changes; without rows that were added,
        #: or lost with their disk.
        self.changes: list[int] = []
        #: Called at each change of the replicas, or of what is known about them; for observers, which check later.
        self.on_change: Callable[[], object] = noop

    def __len__(self) -> int:
        self._merge()
        return len(self._chunks) + len(self._own)

    # Rows

    def add_rows(self, chunks: Ints, versions: Ints, lengths: Ints, disks: Ints) -> None:
        """Bulk-add preloaded dataset replicas in compact array form. None of the chunks may be stored already.

        The store may keep the arrays, so the caller must not change them.
        """
        self.on_change()
        self.rows_revision += 1
        self._new_rows.append(_pack_columns(chunks, versions, lengths, disks))

    def list_dataset_rows(self) -> tuple[Column, Column]:
        """Return the sorted chunk ids and versions of the unmodified dataset replicas, as read-only arrays."""
        self._merge()
        return self._chunks, self._versions

    def is_own(self, chunk: int) -> bool:
        """Whether the replica of ``chunk`` is a separate object, not an unmodified dataset entry in the arrays."""
        return chunk in self._own

    def note(self, chunk: int) -> None:
        """Add ``chunk`` to the change log and notify observers."""
        self.changes.append(chunk)
        self.on_change()

    def find_untouched(self, chunks: Ints) -> tuple[npt.NDArray[np.bool_], Column, Column]:
        """Return a mask of the ``chunks`` that are unmodified dataset replicas, and their versions and lengths."""
        self._merge()
        if not len(self._chunks):
            return np.zeros(len(chunks), dtype=np.bool_), np.zeros_like(chunks), np.zeros_like(chunks)
        rows = np.minimum(np.searchsorted(self._chunks, chunks.astype(_NUMBER)), len(self._chunks) - 1)
        return self._chunks[rows] == chunks, self._versions[rows], self._lengths[rows]

    def list_holdings(self) -> tuple[Ints, Ints, Ints]:
        """Chunks, versions and lengths of every replica, by chunk."""
        self._merge()
        own = sorted(self._own.items())
        chunks = np.concatenate([self._chunks, np.array([chunk for chunk, _ in own], dtype=np.int64)])
        versions = np.concatenate([self._versions, np.array([item.version for _, item in own], dtype=np.int64)])
        lengths = np.concatenate([self._lengths, np.array([item.length_bytes for _, item in own], dtype=np.int64)])
        order = np.argsort(chunks, kind="stable")
        return chunks[order], versions[order], lengths[order]

    def drop_many(self, chunks: Ints, unit_bytes: int = 1) -> dict[int, int]:
        """Remove replicas; returns the bytes freed on each disk, in whole units for each replica."""
        freed: dict[int, int] = {}
        self.on_change()
        self._merge()
        self.changes += chunks.tolist()
        for chunk in chunks.tolist():
            own = self._own.pop(chunk, None)
            if own is not None:
                freed[own.disk] = freed.get(own.disk, 0) + own.length_bytes + -own.length_bytes % unit_bytes
        gone = np.isin(self._chunks, chunks, assume_unique=True)
        if not gone.any():
            return freed
        by_disk = np.bincount(self._disks[gone], weights=round_up(self._lengths[gone], unit_bytes)).astype(np.int64)
        for disk in np.flatnonzero(by_disk).tolist():
            freed[disk] = freed.get(disk, 0) + int(by_disk[disk])
        self._keep(~gone)
        return freed

    def lose_disk(self, disk: int) -> Ints:
        """Remove all replicas of a failed disk; returns their chunks, ascending."""
        self.on_change()
        self._merge()
        own = [chunk for chunk, item in self._own.items() if item.disk == disk]
        for chunk in own:
            del self._own[chunk]
        self.changes += own
        gone = self._disks == disk
        chunks = np.concatenate([self._chunks[gone], np.array(own, dtype=np.int64)])
        self._keep(~gone)
        return np.sort(chunks)

    def on_disk(self, disk: int) -> Ints:
        """Chunks with a replica on a disk, ascending."""
        self._merge()
        own = np.array([chunk for chunk, item in self._own.items() if item.disk == disk], dtype=np.int64)
        return np.sort(np.concatenate([self._chunks[self._disks == disk], own]))

    # One replica

    def get(self, chunk: int) -> Replica | None:
        """The replica of a chunk, as it would be read from the disk."""
        own = self._own.get(chunk)
        if own is not None:
            return own
        row = self._find_row(chunk)
        if row is None:
            return None
        return _build_dataset_replica(chunk, self._lengths.item(row), self._versions.item(row), self._disks.item(row))

    def put(self, chunk: int, replica: Replica) -> None:
        """Store a replica, in place of any that was there."""
        self.on_change()
        row = self._find_row(chunk)
        if row is not None:
            keep = np.ones(len(self._chunks), dtype=np.bool_)
            keep[row] = False
            self._keep(keep)
        self._own[chunk] = replica
        self.changes.append(chunk)

    def change_disk(self, chunk: int, disk: int) -> tuple[int, int]:
        """Move an existing replica to another disk, and return its length and its previous disk."""
        own = self._own.get(chunk)
        if own is not None:
            self._own[chunk] = replace(own, disk=disk)
            return own.length_bytes, own.disk
        row = self._find_row(chunk)
        assert row is not None, f"there is no replica of chunk {chunk} here"
        before = int(self._disks[row])
        self._disks = write_value(self._disks, row, disk)
        return int(self._lengths[row]), before

    def extend(
        self, chunk: int, version: int, disk: int, extents: Sequence[Extent], checksums: Sequence[int] = ()
    ) -> int:
        """Append extents to a replica, creating it if needed, and return its new length.

        ``checksums``: the extents' checksums, if known. ``disk``: the disk to use if the replica is new or empty.
        """
        own = self._own.get(chunk)
        old = own or self.get(chunk)
        assert old is None or old.sound, f"chunk {chunk} is damaged and was added to"
        if old is None:
            # Records are read one by one, each with its own checksum.
            parts = StoredExtents(extents, checksums) if len(extents) > 1 else extents
            grown = Replica(version, disk, parts, compute_checksum(extents))
        else:
            checksums = checksums or [compute_checksum((extent,)) for extent in extents]
            grown = old.copy_with_appended(version, old.disk if old.length_bytes else disk, extents, checksums)
            if own is not None and own.length_bytes and own.version == version:
                # Only its length is new, which no observer needs.
                self._own[chunk] = grown
                self.changes.append(chunk)
                return grown.length_bytes
        self.put(chunk, grown)
        return grown.length_bytes

    def raise_version(self, chunk: int, version: int, floor: int) -> int | None:
        """Raise a replica's version and return its length.

        Returns None unless an undamaged replica exists with a version between ``floor`` and ``version``.
        """
        old = self.get(chunk)
        if old is None or not floor <= old.version <= version or not old.sound:
            return None
        if old.version != version:
            self.put(chunk, replace(old, version=version))
        return old.length_bytes

    # Damage

    def find_at_quantile(self, uniform: float, disk: int) -> int | None:
        """Return the chunk at relative position ``uniform`` in [0, 1) on a disk; None if the disk is empty."""
        chunks = self.on_disk(disk)
        return int(chunks[int(uniform * len(chunks))]) if len(chunks) else None

    def rot(self, chunk: int, uniform: float) -> None:
        """Flip bits of a replica; the stored checksum stays as it was."""
        old = self.get(chunk)
        if old is not None:
            self.put(chunk, old.copy_with_damage(flip_bits(old.content, uniform)))

    def make_unreadable(self, chunk: int) -> None:
        """Make a sector of a replica unreadable."""
        old = self.get(chunk)
        if old is not None:
            self.put(chunk, replace(old, readable=False))

    def alter(self, chunk: int, extents: Sequence[Extent]) -> None:
        """Corrupt a replica by replacing its content with ``extents`` of equal length, keeping the old checksum."""
        old = self.get(chunk)
        if old is not None:
            self.put(chunk, old.copy_with_damage(extents))

    # Inside

    def _find_row(self, chunk: int) -> int | None:
        if self._new_rows:
            self._merge()
        if chunk > self._last:
            # Chunks that were written since the dataset was placed are in no row.
            return None
        # For a single number, faster than a search of numpy.
        chunks = self._chunks.data
        row = bisect_left(chunks, chunk)
        return row if chunks[row] == chunk else None

    def _merge(self) -> None:
        if not self._new_rows:
            return
        parts = [(self._chunks, self._versions, self._lengths, self._disks)] if len(self._chunks) else []
        parts += self._new_rows
        self._new_rows = []
        row = (
            parts[0]
            if len(parts) == 1
            else _pack_columns(*(np.concatenate(columns) for columns in zip(*parts, strict=True)))
        )
        if (row[0][1:] < row[0][:-1]).any():
            order = np.argsort(row[0], kind="stable")
            row = row[0][order], pick_rows(row[1], order), pick_rows(row[2], order), row[3][order]
        self._chunks, self._versions, self._lengths, self._disks = row
        self._last = int(self._chunks[-1]) if len(self._chunks) else -1

    def _keep(self, rows: npt.NDArray[np.bool_]) -> None:
        self.rows_revision += 1
        self._chunks = self._chunks[rows]
        self._versions = pick_rows(self._versions, rows)
        self._lengths = pick_rows(self._lengths, rows)
        self._disks = self._disks[rows]
        self._last = int(self._chunks[-1]) if len(self._chunks) else -1


def _pack_columns(chunks: Column, versions: Column, lengths: Column, disks: Column) -> Row:
    # Replicas move between disks one by one, so that column is never constant.
    on = disks.astype(choose_narrowest_dtype(0, int(disks.max(initial=0))), copy=False)
    return chunks.astype(_NUMBER, copy=False), compact(versions), compact(lengths), on


# Cached: the same replica is read repeatedly from several servers, and a replica never changes.
@lru_cache(1 << 12)
def _build_dataset_replica(chunk: int, length_bytes: int, version: int, disk: int) -> Replica:
    """Build an unmodified dataset replica, generating its content from the chunk number and length."""
    extents = create_dataset_extents(chunk, length_bytes)
    return Replica(version, disk, extents, compute_checksum(extents))
