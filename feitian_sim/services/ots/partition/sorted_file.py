"""Sorted files: blocks of rows in key order, followed by an index.

Each block is one record of a Pangu file, so it can be read and checksummed on its own. The index holds the first key and
the offset of each block, and a bloom filter. The index is the last record; it is read when the file is first needed, and
stays in memory.
"""

from bisect import bisect_left, bisect_right
from collections.abc import Iterable, Sequence
from typing import Protocol, cast

import msgpack

from feitian_sim.kernel import record
from feitian_sim.services.ots.partition.bloom_filter import BloomFilter, hash_key
from feitian_sim.services.ots.partition.entries import DELETION, Entry

Rows = Sequence[tuple[bytes, Entry]]
#: Index bytes per block, excluding its first key.
_PLACE_BYTES = 8


@record
class FileMeta:
    """Metadata of a partition's sorted file. Files with the same ``level`` and ``run`` do not overlap.

    Lower levels hold newer data; within a level, a higher ``run`` number is newer.
    """

    name: str
    level: int
    run: int
    #: The partition's part of the file: from the first key up to, not including, the last.
    low: bytes
    high: bytes
    #: Bytes of the rows in this part, and of all blocks.
    size_bytes: int
    blocks_bytes: int
    index_bytes: int
    #: Rows in all blocks, and how many of them are deletions.
    rows: int
    deletions: int = 0
    #: For initial rows: the number of their table, and of the first row. The table is negative for other files.
    table: int = -1
    first_row: int = 0

    @property
    def age(self) -> tuple[int, int]:
        """Sort key by age: older files have larger values."""
        return self.level, -self.run

    @property
    def is_cut(self) -> bool:
        """Whether part of the file lies outside this partition's key range, as after a split."""
        return self.size_bytes < self.blocks_bytes

    def overlaps(self, low: bytes, high: bytes) -> bool:
        """Return whether the file's key range overlaps ``low`` to ``high`` (exclusive; empty means no limit)."""
        return self.high > low and (not high or self.low < high)


class Block(Protocol):
    """Block of a sorted file, in memory."""

    def get(self, key: bytes) -> Entry | None:
        """Return the entry stored for ``key``, or None if this block does not contain it."""
        ...

    def list_rows(self, low: bytes, high: bytes) -> Iterable[tuple[bytes, Entry]]:
        """Return the (key, entry) pairs from ``low`` to ``high`` (exclusive), in key order."""
        ...


class FileIndex(Protocol):
    """Index of a sorted file, which maps keys to blocks. Blocks are numbered from 0."""

    @property
    def count(self) -> int:
        """The number of blocks."""
        ...

    def block_with(self, key: bytes, hashed: int) -> int | None:
        """Return the block that may contain the key, or None if the key is absent. ``hashed`` is the key's hash."""
        ...

    def block_of(self, key: bytes) -> int:
        """Return the number of the only block that could contain the key."""
        ...

    def get_first_key(self, block: int) -> bytes:
        """The first key of a block."""
        ...

    def place(self, block: int) -> int:
        """The file offset of a block; for ``block == count``, the end of the last block."""
        ...


class WrittenBlock:
    """Block of a sorted file that a compaction wrote, as opposed to a computed block of initial rows."""

    __slots__ = ("_entries", "_found", "_keys")

    def __init__(self, value: bytes) -> None:
        flat = iter(cast("list[bytes]", msgpack.unpackb(value)))
        self._entries = dict(zip(flat, flat, strict=True))
        self._keys = list(self._entries)
        # Cache of decoded entries, by key: some are read often.
        self._found: dict[bytes, Entry] = {}

    def get(self, key: bytes) -> Entry | None:
        """Return the entry stored for ``key``, or None if this block does not contain it."""
        entry = self._found.get(key)
        if entry is None and key in self._entries:
            entry = self._found[key] = Entry.decode(self._entries[key])
        return entry

    def list_rows(self, low: bytes, high: bytes) -> Rows:
        """Return the (key, entry) pairs from ``low`` to ``high`` (exclusive), in key order."""
        keys, entries = self._keys, self._entries
        return [(key, Entry.decode(entries[key])) for key in keys[bisect_left(keys, low) : bisect_left(keys, high)]]


class WrittenIndex:
    """Index of a sorted file that a compaction wrote, as opposed to a computed index of initial rows."""

    __slots__ = ("_filter", "_firsts", "_places")

    def __init__(self, firsts: list[bytes], places: list[int], bloom: BloomFilter) -> None:
        self._firsts = firsts
        self._places = places
        self._filter = bloom

    @classmethod
    def decode(cls, value: bytes) -> WrittenIndex:
        """Decode an index from its file record."""
        firsts, places, bits, probes = msgpack.unpackb(value)
        return cls(firsts, places, BloomFilter(bits, probes))

    def encode(self) -> tuple[int, bytes]:
        """The index as a record: its size in bytes, and its value."""
        bits = self._filter.bits
        size = sum(map(len, self._firsts)) + _PLACE_BYTES * len(self._places) + len(bits)
        return size, msgpack.packb((self._firsts, self._places, bits, self._filter.probes))

    @property
    def count(self) -> int:
        """The number of blocks."""
        return len(self._firsts)

    def block_with(self, key: bytes, hashed: int) -> int | None:
        """Return the block that may contain the key, or None if the key is absent. ``hashed`` is the key's hash."""
        return self.block_of(key) if self._filter.may_have(hashed) else None

    def block_of(self, key: bytes) -> int:
        """Return the number of the only block that could contain the key."""
        return max(0, bisect_right(self._firsts, key) - 1)

    def get_first_key(self, block: int) -> bytes:
        """The first key of a block."""
        return self._firsts[block]

    def place(self, block: int) -> int:
        """The file offset of a block; for ``block == count``, the end of the last block."""
        return self._places[block]


@record
class BuiltFile:
    """Sorted file that is to be written: its records, and the values for its :class:`FileMeta`."""

    records: Sequence[tuple[int, bytes]]
    index: WrittenIndex
    blocks_bytes: int
    low: bytes
    high: bytes
    rows: int
    deletions: int


def estimate_index_bytes(index: FileIndex, rows: int, bits_per_key: int) -> int:
    """Return the size that an index and its Bloom filter would have if written, with keys as long as the first."""
    return index.count * (len(index.get_first_key(0)) + _PLACE_BYTES) + rows * bits_per_key // 8


def build_file(rows: Rows, block_bytes: int, bits_per_key: int) -> BuiltFile:
    """Build a sorted file from ``rows``, which must be non-empty and in key order."""
    records: list[tuple[int, bytes]] = []
    firsts: list[bytes] = []
    flat: list[bytes] = []
    places, size = [0], 0
    for key, entry in rows:
        if not flat:
            firsts.append(key)
        flat += (key, entry.encoded)
        size += len(key) + entry.size_bytes
        if size >= block_bytes:
            records.append((size, msgpack.packb(flat)))
            places.append(places[-1] + size)
            flat, size = [], 0
    if flat:
        records.append((size, msgpack.packb(flat)))
        places.append(places[-1] + size)
    index = WrittenIndex(firsts, places, BloomFilter.of([hash_key(key) for key, _ in rows], bits_per_key))
    records.append(index.encode())
    deletions = sum([entry.kind == DELETION for _, entry in rows])
    return BuiltFile(records, index, places[-1], rows[0][0], rows[-1][0] + b"\0", len(rows), deletions)
