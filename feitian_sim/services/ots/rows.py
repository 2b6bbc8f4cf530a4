"""OTS rows: the values (cells) of named columns, and their sizes in logs and files.

A cell is an integer, a string, bytes, or a :class:`Blob`, a small placeholder for a large value.
"""

from collections.abc import Mapping

from feitian_sim.kernel import record


@record
class Blob:
    """Placeholder for a large value of ``size_bytes`` bytes, identified by ``tag``."""

    tag: bytes
    size_bytes: int


Cell = int | str | bytes | Blob
Row = Mapping[str, Cell]

#: Overhead per cell and per row, in bytes: type, lengths and timestamp.
CELL_BYTES = 8
ROW_BYTES = 16


def compute_cell_bytes(cell: Cell) -> int:
    """The size of a cell's value in bytes."""
    if isinstance(cell, Blob):
        return cell.size_bytes
    if isinstance(cell, int):
        return 8
    return len(cell.encode()) if isinstance(cell, str) else len(cell)


def compute_row_bytes(key: bytes, row: Mapping[str, Cell | None]) -> int:
    """Return a row's stored size in bytes. A dropped column (value None) adds no value bytes."""
    size = ROW_BYTES + len(key) + CELL_BYTES * len(row)
    for name, cell in row.items():
        size += len(name)
        if type(cell) is Blob:
            size += cell.size_bytes
        elif cell is not None:
            size += compute_cell_bytes(cell)
    return size
