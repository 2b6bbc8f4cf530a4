"""A job's snapshot (F10): one file in Nuwa that records the finished instances and their outputs.

Each task has a bitmap of its instances. For output on local disks, the snapshot also stores the machine of each finished
instance; for output in Pangu, it stores the attempt whose file is valid. A JobMaster recomputes everything else or learns
it from workers. Writes are conditional on the version that was read, and the file contains the JobMaster's attempt
number, so only the later of two attempts can write.
"""

import struct
from collections.abc import Sequence
from dataclasses import dataclass

import numpy as np
import numpy.typing as npt

Bits = npt.NDArray[np.bool_]
Ints = npt.NDArray[np.int64]

#: Largest file of Nuwa (N3).
LARGEST_BYTES = 1_000_000
_HEAD = struct.Struct("<IIH")
_TASK = struct.Struct("<IB")
_MACHINES, _ATTEMPTS, _ALL = 1, 2, 4


@dataclass(frozen=True, slots=True)
class TaskRecord:
    """The durable state of one task."""

    done: Bits
    #: By instance; valid only for finished instances. None: not needed.
    machines: Ints | None = None
    attempts: Ints | None = None


@dataclass(frozen=True, slots=True)
class Snapshot:
    """The durable state of a job. ``attempt`` identifies the JobMaster that wrote it; ``number`` counts writes."""

    attempt: int
    number: int
    tasks: tuple[TaskRecord, ...]

    def encode(self) -> bytes:
        """Return the snapshot as bytes."""
        parts = [_HEAD.pack(self.attempt, self.number, len(self.tasks))]
        for task in self.tasks:
            whole = bool(task.done.all())
            flags = _ALL if whole else 0
            flags |= _MACHINES if task.machines is not None else 0
            flags |= _ATTEMPTS if task.attempts is not None else 0
            parts.append(_TASK.pack(len(task.done), flags))
            if not whole:
                parts.append(np.packbits(task.done, bitorder="little").tobytes())
            if task.machines is not None:
                parts.append(task.machines[task.done].astype("<u4").tobytes())
            if task.attempts is not None:
                parts.append(task.attempts[task.done].astype("<u4").tobytes())
        return b"".join(parts)


def decode_snapshot(data: bytes) -> Snapshot:
    """Decode a snapshot from ``data``."""
    attempt, number, tasks = _HEAD.unpack_from(data)
    at = _HEAD.size
    records: list[TaskRecord] = []
    for _ in range(tasks):
        count, flags = _TASK.unpack_from(data, at)
        at += _TASK.size
        done: Bits = np.ones(count, dtype=np.bool_)
        if not flags & _ALL:
            size = -(-count // 8)
            bits = np.frombuffer(data, dtype=np.uint8, count=size, offset=at)
            done = np.unpackbits(bits, count=count, bitorder="little").astype(np.bool_)
            at += size
        columns: list[Ints | None] = []
        for flag in (_MACHINES, _ATTEMPTS):
            column = None
            if flags & flag:
                column = np.zeros(count, dtype=np.int64)
                column[done] = np.frombuffer(data, dtype="<u4", count=int(done.sum()), offset=at)
                at += 4 * int(done.sum())
            columns.append(column)
        records.append(TaskRecord(done, *columns))
    return Snapshot(attempt, number, tuple(records))


def compute_max_bytes(tasks: Sequence[tuple[int, int]]) -> int:
    """Return the maximum snapshot size for tasks given as (instance count, integers stored per instance)."""
    return _HEAD.size + sum(_TASK.size + -(-count // 8) + 4 * numbers * count for count, numbers in tasks)


def check_snapshot_size(tasks: Sequence[tuple[int, int]]) -> str:
    """Return an error message if the snapshot for ``tasks`` might not fit in a Nuwa file, otherwise ""."""
    size = compute_max_bytes(tasks)
    if size <= LARGEST_BYTES:
        return ""
    instances = sum(count for count, _ in tasks)
    return (
        f"a snapshot of its {instances:,} instances may take {size:,} bytes, and a file of Nuwa holds {LARGEST_BYTES:,}"
    )
