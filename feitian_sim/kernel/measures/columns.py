"""Columns of a table of facts that are read on demand, and filters that keep them so.

A run may have millions of requests. A metric needs two or three of their columns, and only while it is computed.
"""

from collections import Counter
from collections.abc import Callable, Collection, Iterable, Iterator, Mapping
from typing import Any

import numpy as np
import numpy.typing as npt

Column = npt.NDArray[Any]
#: Long columns are stored and processed in blocks of this many rows.
BLOCK_ROWS = 16_384
#: A column of up to this many rows (2 MiB of numbers) stays in memory once it is read.
_MAX_HELD_ROWS = 1 << 18
#: A longer column that is read this often is read in a loop, and stays in memory, too.
_MAX_READS = 256


class Columns(Mapping[str, Column]):
    """Columns of ``row_count`` values each, by name. ``read(name)`` returns one when it is first needed.

    A column that was looked up stays in memory for as long as this mapping does. See :func:`peek` and
    :func:`create_view`.
    """

    __slots__ = ("_held", "_names", "_read", "_reads", "row_count")

    def __init__(self, names: Iterable[str], read: Callable[[str], Column], row_count: int) -> None:
        self._names, self._read, self.row_count = tuple(names), read, row_count
        self._held: dict[str, Column] = {}
        self._reads: Counter[str] = Counter()

    def __getitem__(self, name: str) -> Column:
        column = self._held[name] = self.peek(name)
        return column

    def __contains__(self, name: object) -> bool:
        return name in self._names

    def __iter__(self) -> Iterator[str]:
        return iter(self._names)

    def __len__(self) -> int:
        return len(self._names)

    def peek(self, name: str) -> Column:
        """Return a column without keeping a long one in memory. Raises KeyError for an unknown name."""
        if name in self._held:
            return self._held[name]
        if name not in self._names:
            raise KeyError(name)
        column = self._read(name)
        self._reads[name] += 1
        if len(column) <= _MAX_HELD_ROWS or self._reads[name] >= _MAX_READS:
            self._held[name] = column
        return column


def peek(columns: Mapping[str, Column], name: str) -> Column:
    """Return ``columns[name]`` for a single use: ``columns`` does not keep it in memory."""
    return columns.peek(name) if isinstance(columns, Columns) else columns[name]


def create_view(columns: Mapping[str, Column]) -> Mapping[str, Column]:
    """Return the same columns; the long ones that are looked up in the result are released with it."""
    if isinstance(columns, Columns) and columns.row_count > BLOCK_ROWS:
        return Columns(columns, columns.peek, columns.row_count)
    return columns


def count_rows(columns: Mapping[str, Column]) -> int:
    """Return the number of rows, without reading a column."""
    return columns.row_count if isinstance(columns, Columns) else len(next(iter(columns.values()), ()))


def select(columns: Mapping[str, Column], keep: Column) -> Mapping[str, Column]:
    """Return the rows for which the boolean mask ``keep`` is true. Each column is filtered when it is needed."""
    count = int(np.count_nonzero(keep))
    if count == len(keep) > BLOCK_ROWS:
        return create_view(columns)
    return Columns(columns, lambda name: peek(columns, name)[keep], count)


def is_among(column: Column, texts: Collection[str]) -> Column:
    """Return a mask of the values that are in ``texts``. Unlike ``np.isin``, it makes no fixed-width copy of strings."""
    if column.dtype != object:
        return np.isin(column.astype(str, copy=False), list(texts))
    return np.fromiter(map(frozenset(texts).__contains__, column), np.bool_, len(column))


def split_into_blocks(count: int) -> Iterator[slice]:
    """Yield slices that cover ``count`` rows, to bound the size of temporary arrays."""
    return (slice(first, first + BLOCK_ROWS) for first in range(0, count, BLOCK_ROWS))
