"""Entries: the values that logs, memtables and sorted files store for a key.

An entry is a *whole* row, a *deletion*, or a *change* to an older entry. In logs and files it is encoded as its kind, its
stored size and its cells. Most entries that a request needs are in memory, and most entries in a file are only copied to
another file. An entry is therefore encoded when it is first written, and decoded when its cells are first needed.
"""

from collections.abc import Callable, Collection, Mapping
from typing import cast

import msgpack

from feitian_sim.services.ots.messages import Write
from feitian_sim.services.ots.rows import Blob, Cell, Row, compute_row_bytes

#: The first byte of an entry.
WHOLE, DELETION, CHANGE = range(3)
_SIZE_BYTES = 4
_HEAD_BYTES = 1 + _SIZE_BYTES

Cells = Mapping[str, Cell | None]
#: One packer for all entries: msgpack.packb makes one for each call, with a large buffer.
pack: Callable[[object], bytes] = msgpack.Packer().pack


class Entry:
    """Immutable value stored for a key: a whole row, a deletion marker or a partial update."""

    __slots__ = ("_cells", "_encoded", "kind", "size_bytes")

    def __init__(self, kind: int, cells: Cells, size_bytes: int | None = None) -> None:
        self.kind = kind
        self._cells: Cells | None = cells
        self._encoded = b""
        #: Its size in the log or a file, excluding its key.
        self.size_bytes = compute_row_bytes(b"", cells) if size_bytes is None else size_bytes

    @classmethod
    def decode(cls, data: bytes) -> Entry:
        """Decode an entry from bytes."""
        entry = object.__new__(cls)
        entry.kind = data[0]
        entry.size_bytes = int.from_bytes(data[1:_HEAD_BYTES])
        entry._cells = None
        entry._encoded = data
        return entry

    @property
    def cells(self) -> Cells:
        """The values by column name. In a partial update, None means that the column is dropped."""
        if self._cells is None:
            stored = msgpack.unpackb(self._encoded[_HEAD_BYTES:])
            self._cells = {name: Blob(cell[1], cell[0]) if type(cell) is list else cell for name, cell in stored.items()}
        return self._cells

    @property
    def encoded(self) -> bytes:
        """The entry as bytes."""
        if not self._encoded:
            # A blob is stored as a list, which no cell is: that is much faster than an extension of msgpack.
            stored = {
                name: [cell.size_bytes, cell.tag] if type(cell) is Blob else cell for name, cell in self.cells.items()
            }
            self._encoded = bytes((self.kind,)) + self.size_bytes.to_bytes(_SIZE_BYTES) + pack(stored)
        return self._encoded


def build_entry(write: Write) -> Entry:
    """Convert a write request to the entry that the log and the memtable store."""
    if write.kind == "delete":
        return _DELETED
    if write.kind == "put":
        return Entry(WHOLE, dict(write.cells))
    cells: dict[str, Cell | None] = dict.fromkeys(write.drop)
    cells.update(write.cells)
    return Entry(CHANGE, cells)


def merge_entries(newer: Entry, older: Entry) -> Entry:
    """The entry equivalent to ``newer`` applied on top of ``older``."""
    if newer.kind != CHANGE:
        return newer
    cells = {**older.cells, **newer.cells}
    return Entry(CHANGE, cells) if older.kind == CHANGE else Entry(WHOLE, _remove_dropped_columns(cells))


def resolve_entry(entry: Entry) -> Entry | None:
    """Resolve an entry that has no older version: return a whole row, or None for a deletion."""
    if entry.kind == CHANGE:
        return Entry(WHOLE, _remove_dropped_columns(entry.cells))
    return entry if entry.kind == WHOLE else None


def extract_row(entry: Entry | None, columns: Collection[str] = ()) -> Row | None:
    """Return the row for a fully merged entry, or None if the row is missing or deleted.

    ``columns`` selects the columns; empty means all.
    """
    if entry is None or entry.kind == DELETION:
        return None
    row = cast("Row", entry.cells) if entry.kind == WHOLE else _remove_dropped_columns(entry.cells)
    return {name: row[name] for name in row if name in columns} if columns else row


def _remove_dropped_columns(cells: Cells) -> dict[str, Cell]:
    """Return the cells without the None values that mark dropped columns."""
    return {name: cell for name, cell in cells.items() if cell is not None}


_DELETED = Entry(DELETION, {})
