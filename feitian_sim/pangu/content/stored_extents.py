"""The extents of a replica that grows, each with the checksum that was stored when it was written.

A read of a part finds its extents by their places and checks them alone, as HDFS checks 512 bytes at a time
(``dfs.bytes-per-checksum``). A replica may have hundreds of thousands of extents, so adding one must not copy the others.
"""

from bisect import bisect_left
from collections.abc import Iterable, Iterator, Sequence
from itertools import accumulate, islice
from typing import overload

from feitian_sim.pangu.content.extents import Extent, compute_checksum


class StoredExtents(Sequence[Extent]):
    """An immutable sequence of extents with their checksums.

    Appending returns a longer sequence that shares its underlying lists with the original; each sequence sees only its
    own prefix.
    """

    __slots__ = ("_checksums", "_count", "_extents", "_starts", "length_bytes")

    def __init__(self, extents: Iterable[Extent] = (), checksums: Iterable[int] = ()) -> None:
        self._extents = list(extents)
        self._count = len(self._extents)
        self._checksums = list(checksums) or [compute_checksum((extent,)) for extent in self._extents]
        ends = list(accumulate((extent.length_bytes for extent in self._extents), initial=0))
        #: Bytes in all extents.
        self.length_bytes = ends.pop()
        self._starts = ends

    def copy_with_appended(self, extents: Sequence[Extent], checksums: Sequence[int]) -> StoredExtents:
        """Return a new sequence with ``extents`` and their ``checksums`` appended."""
        longer = object.__new__(StoredExtents)
        if self._count == len(self._extents):
            longer._extents, longer._starts, longer._checksums = self._extents, self._starts, self._checksums
        else:
            # Another sequence has already extended the shared lists.
            longer._extents = self._extents[: self._count]
            longer._starts = self._starts[: self._count]
            longer._checksums = self._checksums[: self._count]
        length_bytes = self.length_bytes
        for extent in extents:
            longer._starts.append(length_bytes)
            length_bytes += extent.length_bytes
        longer._extents += extents
        longer._checksums += checksums
        longer._count = self._count + len(extents)
        longer.length_bytes = length_bytes
        return longer

    def copy_with_damage(self, extents: Sequence[Extent]) -> StoredExtents:
        """Return a corrupted copy that holds ``extents``, of the same lengths, but keeps the old checksums."""
        assert len(extents) == self._count, f"{len(extents)} extents in place of {self._count}"
        damaged = object.__new__(StoredExtents)
        damaged._extents = list(extents)
        damaged._starts = self._starts[: self._count]
        damaged._checksums = self._checksums[: self._count]
        damaged._count = self._count
        damaged.length_bytes = self.length_bytes
        return damaged

    def select_range(self, start_bytes: int, end_bytes: int) -> tuple[int, tuple[Extent, ...], bool]:
        """The extents that start in a byte range: the first one's offset, the extents, and whether all are intact."""
        first = bisect_left(self._starts, start_bytes, 0, self._count)
        last = bisect_left(self._starts, end_bytes, first, self._count)
        selected = tuple(self._extents[first:last])
        sound = all(
            compute_checksum((extent,)) == crc for extent, crc in zip(selected, self._checksums[first:last], strict=True)
        )
        return self._starts[first] if first < last else start_bytes, selected, sound

    def __len__(self) -> int:
        return self._count

    def __iter__(self) -> Iterator[Extent]:
        return islice(self._extents, self._count)

    @overload
    def __getitem__(self, index: int) -> Extent: ...

    @overload
    def __getitem__(self, index: slice) -> tuple[Extent, ...]: ...

    def __getitem__(self, index: int | slice) -> Extent | tuple[Extent, ...]:
        if isinstance(index, slice):
            return tuple(self._extents[: self._count][index])
        return self._extents[range(self._count)[index]]

    def __eq__(self, other: object) -> bool:
        if isinstance(other, StoredExtents) and other._extents is self._extents and other._count == self._count:
            return True
        if not isinstance(other, StoredExtents | tuple) or len(other) != self._count:
            return False
        return all(extent == another for extent, another in zip(self, other, strict=True))

    __hash__ = None  # type: ignore[assignment]

    def __repr__(self) -> str:
        return f"StoredExtents({self._count} extents, {self.length_bytes} bytes)"
