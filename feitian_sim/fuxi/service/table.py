"""The partition table of a service, stored as a file in Nuwa: each partition's key range and owner.

Keys are bytes. A partition covers the keys from ``low`` up to, not including, ``high``; an empty ``high`` means no upper
bound. Each key is in exactly one partition. Partition numbers are never reused, and fencing tokens only grow. Worker 0
means that there is no owner.
"""

import json
from bisect import bisect_right
from collections.abc import Sequence
from dataclasses import dataclass

NO_WORKER = 0
_KEY_BYTES = 8
#: Largest size of a row beside its keys: four numbers, two parents and the name of a machine.
_ROW_BYTES = 100


def encode_integer_key(number: int) -> bytes:
    """Encode an integer as a key, preserving sort order."""
    return number.to_bytes(_KEY_BYTES)


@dataclass(frozen=True, slots=True)
class Partition:
    """A table row: ``worker`` on ``machine`` owns the keys [``low``, ``high``) under the fencing ``token``.

    ``parents``: the partitions from which it was split or merged, in key order, until the owner no longer needs their
    files.
    """

    number: int
    low: bytes
    high: bytes
    worker: int = NO_WORKER
    machine: str = ""
    token: int = 0
    parents: tuple[int, ...] = ()


@dataclass(frozen=True, slots=True)
class Table:
    """The partition table: all partitions in key order.

    ``attempt``: the ServiceMaster attempt that wrote it. ``number``: the sequence number of the write. ``last``: the
    largest partition number ever used. ``token``: the last fencing token issued.
    """

    attempt: int
    number: int
    last: int
    token: int
    partitions: tuple[Partition, ...]

    def encode(self) -> bytes:
        """The table as bytes; keys are hexadecimal."""
        rows = [
            [
                partition.number,
                partition.low.hex(),
                partition.high.hex(),
                partition.worker,
                partition.machine,
                partition.token,
                *partition.parents,
            ]
            for partition in self.partitions
        ]
        head = [self.attempt, self.number, self.last, self.token]
        return json.dumps([head, rows], separators=(",", ":")).encode()

    @property
    def size_bytes(self) -> int:
        """An upper bound on the size of the encoded table, in bytes."""
        return sum([_ROW_BYTES + 2 * (len(partition.low) + len(partition.high)) for partition in self.partitions])


def decode_table(data: bytes) -> Table:
    """Decode a partition table from bytes."""
    (attempt, number, last, token), rows = json.loads(data)
    partitions = tuple(
        Partition(number, bytes.fromhex(low), bytes.fromhex(high), worker, machine, token, tuple(parents))
        for number, low, high, worker, machine, token, *parents in rows
    )
    return Table(attempt, number, last, token, partitions)


def create_table(bounds: Sequence[bytes], attempt: int) -> Table:
    """The table of a new service: partitions that start at these keys, without owners."""
    ends = (*bounds[1:], b"")
    rows = tuple(Partition(place, low, high) for place, (low, high) in enumerate(zip(bounds, ends, strict=True), 1))
    return Table(attempt, 0, len(rows), 0, rows)


class Routes:
    """Finds the partition of a key."""

    __slots__ = ("_lows", "partitions")

    def __init__(self, partitions: Sequence[Partition]) -> None:
        self.partitions = partitions
        self._lows = [partition.low for partition in partitions]

    def get_partition(self, key: bytes) -> Partition:
        """The partition of a key."""
        return self.partitions[bisect_right(self._lows, key) - 1]
