"""Rows of OTS: cells of named columns, and their sizes in logs and files.

A cell is an integer, a string, bytes, or a :class:`Blob`, a small placeholder for a large value.
"""

from __future__ import annotations

from collections.abc import Mapping

from feitian_sim.kernel import record


@record
class Blob:
    """Large value that represents ``size_bytes`` bytes and is identified by ``tag``."""

    tag: bytes
    size_bytes: int


Cell = int | str | bytes | Blob
Row = Mapping[str, Cell]

#: Overhead per cell and per row, in bytes: type, lengths and timestamp.
CELL_BYTES = 8
ROW_BYTES = 16


def size_of(cell: Cell) -> int:
    """The size of a cell's value in bytes."""
    if isinstance(cell, Blob):
        return cell.size_bytes
    if isinstance(cell, int):
        return 8
    return len(cell.encode()) if isinstance(cell, str) else len(cell)


def row_bytes(key: bytes, row: Mapping[str, Cell | None]) -> int:
    """The size of a row in a log or a file, in bytes; for a cell that is None only the name counts."""
    size = ROW_BYTES + len(key) + CELL_BYTES * len(row)
    for name, cell in row.items():
        size += len(name)
        if type(cell) is Blob:
            size += cell.size_bytes
        elif cell is not None:
            size += size_of(cell)
    return size
