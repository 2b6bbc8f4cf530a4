"""Redo records: one per committed transaction, containing all of its page changes.

A transaction keeps its changes private until it commits. The log therefore needs no undo, and a server that applies whole
records never exposes a partial transaction.
"""

from collections.abc import Iterable, Sequence
from struct import Struct
from typing import Any
from zlib import crc32

import msgpack

from feitian_sim.kernel import record
from feitian_sim.services.rds.engine.pages import PAGE_BYTES, Change

#: Size of a record excluding its rows: header, and type and place of each change. Source: roughly InnoDB's records.
RECORD_BYTES = 64
CHANGE_BYTES = 16

#: Before each block's share of a batch: checksum, position in the log, and whether the batch ends there.
_HEADER = Struct("<IQB")
_pack = msgpack.Packer().pack


@record
class Redo:
    """Redo record of one transaction. ``lsn``: its log sequence number, one more than that of the record before."""

    lsn: int
    #: The fencing token of the primary that wrote it.
    epoch: int
    #: When the transaction committed.
    time_ns: int
    size_bytes: int
    changes: tuple[Change, ...]
    #: The last record before it that has written one of its rows: when that is applied, this one can be computed.
    after_lsn: int
    #: The rows that it writes, without those of internal tables.
    row_count: int = 0


def serialize_records(records: Iterable[Redo]) -> bytes:
    """Serialize redo records to bytes."""
    image: bytes = _pack(
        [
            (redo.lsn, redo.epoch, redo.time_ns, redo.size_bytes, redo.changes, redo.after_lsn, redo.row_count)
            for redo in records
        ]
    )
    return image


def deserialize_records(image: bytes) -> list[Redo]:
    """Deserialize redo records from bytes."""
    return [Redo(*fields) for fields in msgpack.unpackb(image, use_list=False, strict_map_key=False)]


def encode_batch(batch: Sequence[Redo], position: int, seal: int) -> tuple[list[bytes], int]:
    """Encode a batch as log blocks starting at ``position``; return the blocks and the last block's checksum.

    Checksums are chained, starting from ``seal``. A stale block that an earlier incarnation left beyond the end of the
    log is therefore not mistaken for part of the log.
    """
    image, count = serialize_records(batch), count_blocks(batch)
    share, blocks = -(-len(image) // count), []
    for number in range(count):
        header = _HEADER.pack(0, position + number, number == count - 1)
        rest = header[4:] + image[number * share : (number + 1) * share]
        seal = crc32(rest, seal)
        blocks.append(seal.to_bytes(4, "little") + rest)
    return blocks, seal


def count_blocks(batch: Iterable[Redo]) -> int:
    """Return the number of log blocks needed to store a batch of redo records."""
    return max(1, -(-sum([redo.size_bytes for redo in batch]) // PAGE_BYTES))


class BatchReader:
    """Parses the log block by block from ``position``. ``seal`` is the checksum of the preceding block."""

    def __init__(self, position: int, seal: int) -> None:
        #: Position and checksum after the last complete batch.
        self.position, self.seal = position, seal
        #: Whether the log ends here: the next block is torn or old, or was never written.
        self.is_over = False
        self._next, self._check = position, seal
        self._image = b""

    def take(self, block: bytes) -> list[Redo]:
        """Consume the next block. Return the batch's records if the block completes a batch, else an empty list."""
        if len(block) < _HEADER.size:
            self.is_over = True
            return []
        found, at, is_last = _HEADER.unpack_from(block)
        self._check = crc32(block[4:], self._check)
        if found != self._check or at != self._next:
            self.is_over = True
            return []
        self._next += 1
        self._image += block[_HEADER.size :]
        if not is_last:
            return []
        image, self._image = self._image, b""
        self.position, self.seal = self._next, self._check
        return deserialize_records(image)


def seal_block(content: Any) -> bytes:
    """Serialize content for one block, with a checksum."""
    image: bytes = _pack(content)
    return crc32(image).to_bytes(4, "little") + image


def unseal_block(block: bytes) -> Any:
    """Verify a block's checksum and decode its content; return None if it is damaged or empty."""
    if len(block) < 5 or crc32(block[4:]) != int.from_bytes(block[:4], "little"):
        return None
    return msgpack.unpackb(block[4:], use_list=False, strict_map_key=False)
