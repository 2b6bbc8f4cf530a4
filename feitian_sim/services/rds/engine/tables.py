"""Table definitions: a name, a row size, and the initial rows.

Initial rows are never actually written. When a page that was never written is first read, its content is computed as a
bulk load would have produced it. Such pages are preloaded on the data disk (:meth:`~.buffer_pool.BufferPool.preload`), so
they take the same space and have the same read cost as written pages.
"""

from bisect import bisect_left
from collections.abc import Sequence
from dataclasses import dataclass
from typing import Protocol
from weakref import WeakValueDictionary

from feitian_sim.services.rds.engine.pages import ENTRY_BYTES, PAGE_BYTES, Key, Page, Row

#: Share of a page that a bulk load fills. Source: innodb_fill_factor leaves 1/16 for the growth of the index.
_FILLED = 15 / 16
#: Entries of a page above the leaves.
INDEX_ENTRIES = PAGE_BYTES // ENTRY_BYTES


class FirstRows(Protocol):
    """Initial rows of a table, in key order."""

    @property
    def count(self) -> int:
        """The number of rows."""
        ...

    def key(self, number: int) -> Key:
        """Return the key of the initial row at this zero-based position."""
        ...

    def build_row(self, key: Key) -> Row:
        """Return the initial column values of the row with this key."""
        ...


class NoRows:
    """The initial rows of an empty table."""

    count = 0

    def key(self, number: int) -> Key:
        """See :class:`FirstRows`."""
        raise IndexError(number)

    def build_row(self, key: Key) -> Row:
        """See :class:`FirstRows`."""
        raise KeyError(key)


_NO_ROWS = NoRows()


@dataclass(frozen=True, slots=True)
class Table:
    """Definition of a table."""

    name: str
    #: Size of a row with its key, by which pages and redo records are filled.
    row_bytes: int
    rows: FirstRows = _NO_ROWS

    @property
    def max_rows(self) -> int:
        """Maximum number of rows per page."""
        return max(2, PAGE_BYTES // self.row_bytes)


class TableLayout:
    """Initial pages of one table: its root at ``first``, then level by level down to the leaves."""

    def __init__(self, table: Table, first: int) -> None:
        self.table = table
        self.root = first
        self._rows_per_leaf = max(1, int(table.max_rows * _FILLED))
        self._entries = int(INDEX_ENTRIES * _FILLED)
        # Pages of each level, the leaves first.
        counts = [max(1, -(-table.rows.count // self._rows_per_leaf))]
        while counts[-1] > 1:
            counts.append(-(-counts[-1] // self._entries))
        self._firsts = [first] * len(counts)
        for level in range(len(counts) - 2, -1, -1):
            self._firsts[level] = self._firsts[level + 1] + counts[level + 1]
        self._counts = counts
        #: The first page after the table's pages.
        self.end = self._firsts[0] + counts[0]

    def count_rows_before(self, key: Key) -> int:
        """Return the number of initial rows whose key sorts before ``key``."""
        return bisect_left(range(self.table.rows.count), key, key=self.table.rows.key)

    def locate(self, row: int) -> list[int]:
        """Return the pages from the leaf of an initial row, or of the nearest one, up to the root."""
        leaf = min(max(0, row) // self._rows_per_leaf, self._counts[0] - 1)
        return [first + leaf // self._entries**level for level, first in enumerate(self._firsts)]

    def build_page(self, number: int) -> Page:
        """A page in its initial state."""
        level = next(height for height, first in enumerate(self._firsts) if first <= number)
        place, rows = number - self._firsts[level], self.table.rows
        if level:
            first = place * self._entries
            below = range(first, min(first + self._entries, self._counts[level - 1]))
            rows_each = self._rows_per_leaf * self._entries ** (level - 1)
            return Page(
                number,
                level,
                [rows.key(child * rows_each) for child in below],
                [self._firsts[level - 1] + child for child in below],
            )
        first = place * self._rows_per_leaf
        here = range(first, min(first + self._rows_per_leaf, rows.count))
        keys = [rows.key(row_number) for row_number in here]
        return Page(number, 0, keys, [rows.build_row(key) for key in keys])


class Layout:
    """Initial pages of all tables, shared by all servers of a database (:func:`ensure_layout`)."""

    def __init__(self, tables: Sequence[Table]) -> None:
        # Cache of computed pages, which no member changes.
        self._made: dict[int, Page] = {}
        self.tables: dict[str, TableLayout] = {}
        self.end = 0
        for table in tables:
            self.tables[table.name] = layout = TableLayout(table, self.end)
            self.end = layout.end

    def copy_initial_page(self, number: int) -> Page:
        """Return a copy of a page's initial content. Pages beyond the last table are empty."""
        initial_page = self._made.get(number)
        if initial_page is None:
            table_layout = next((layout for layout in self.tables.values() if number < layout.end), None)
            initial_page = self._made[number] = (
                Page(number, 0, [], []) if table_layout is None else table_layout.build_page(number)
            )
        return Page(number, initial_page.level, initial_page.keys.copy(), initial_page.values.copy())


_layouts: WeakValueDictionary[tuple[Table, ...], Layout] = WeakValueDictionary()


def ensure_layout(tables: Sequence[Table]) -> Layout:
    """Return the initial page layout of these tables, cached for as long as it is in use."""
    key = tuple(tables)
    layout = _layouts.get(key)
    if layout is None:
        layout = _layouts[key] = Layout(key)
    return layout
