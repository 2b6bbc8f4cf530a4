"""The content of replicas: extents (write descriptors) replace the actual bytes, and have a real CRC-32C.

An extent names a write (writer, sequence number) and a part of it (offset, length): two replicas hold the same bytes
exactly when they hold the same extents. The checksum is computed over their canonical encoding and stored beside them.
Disk faults alter the encoding and leave the stored checksum unchanged, so corruption is found only by reading or
scrubbing.

A write may also carry a small value that represents its payload, such as a log record or a table block. The value is
covered by the checksum and is corrupted with the bytes, so a reader decodes what its replica actually holds.
"""

from collections.abc import Callable, Iterable, Sequence
from dataclasses import replace
from operator import attrgetter

import google_crc32c

from feitian_sim.kernel import record

#: The writer of the preloaded dataset.
DATASET = "dataset"
#: The ``record_bytes`` of each part of a record but its first.
CONTINUED = -1
_length_bytes: Callable[[Extent], int] = attrgetter("length_bytes")


@record
class Extent:
    """A contiguous byte range of one write."""

    writer: str
    sequence: int
    #: Offset of the run within the write.
    offset_bytes: int
    length_bytes: int
    #: The payload, if any reader decodes it.
    value: bytes = b""
    #: 0 for a whole record. If striping has split it over chunks, its first part has the value and here its length.
    record_bytes: int = 0

    def encode(self) -> bytes:
        """Canonical encoding: fields in order, each terminated, so that no two extents have the same encoding."""
        writer, value = self.writer.encode(), self.value
        fields = b"%b\x1f%d\x1f%d\x1f%d" % (writer, self.sequence, self.offset_bytes, self.length_bytes)
        if self.record_bytes:
            fields += b"/%d" % self.record_bytes
        return b"%b\x1f%d\x1f%b\x1e" % (fields, len(value), value) if value else fields + b"\x1e"


def compute_checksum(extents: Iterable[Extent]) -> int:
    """CRC-32C (Castagnoli) over the encoding of the extents in order."""
    return int(google_crc32c.value(b"".join(map(Extent.encode, extents))))


def extend_checksum(crc: int, extents: Iterable[Extent]) -> int:
    """Extend the checksum ``crc`` with appended extents; a CRC can be computed incrementally."""
    for extent in extents:
        crc = google_crc32c.extend(crc, extent.encode())
    return crc


def sum_extent_bytes(extents: Iterable[Extent]) -> int:
    """Total length of the extents in bytes."""
    return sum(map(_length_bytes, extents))


def create_dataset_extents(chunk: int, length_bytes: int) -> tuple[Extent, ...]:
    """Generate the content of a preloaded dataset chunk: a single extent unique to that chunk."""
    return (Extent(DATASET, chunk, 0, length_bytes),)


def lose_write(extents: Sequence[Extent], first: int, until: int) -> tuple[Extent, ...]:
    """Simulate a lost write: return the extents with ``extents[first:until]`` reverted to their old content."""
    holes = tuple(replace(extent, writer=f"{extent.writer}~before", value=b"") for extent in extents[first:until])
    return (*extents[:first], *holes, *extents[until:])


def misdirect_write(extents: Sequence[Extent], hit: int, stray: Extent) -> tuple[Extent, ...]:
    """Simulate a misdirected write: return the extents with index ``hit`` replaced by ``stray``, same length."""
    landed = replace(stray, length_bytes=extents[hit].length_bytes)
    return (*extents[:hit], landed, *extents[hit + 1 :])


def flip_bits(extents: Sequence[Extent], uniform: float) -> tuple[Extent, ...]:
    """Return the extents with bits flipped in one, chosen by the random number ``uniform``; () if empty."""
    if not extents:
        return ()
    hit = int(uniform * len(extents))
    value = extents[hit].value
    flipped = value[:-1] + bytes(byte ^ 1 for byte in value[-1:])
    damaged = replace(extents[hit], writer=f"{extents[hit].writer}~rot", value=flipped)
    return (*extents[:hit], damaged, *extents[hit + 1 :])
