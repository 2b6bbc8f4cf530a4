"""Columns of the large tables: numpy arrays that take as few bytes as their values need.

There are tens of millions of chunks, and most never change after placement. A column whose values are all equal takes a
few bytes: all rows share one memory location (numpy broadcasting). It reads like any other array but is read-only; the
first write materializes it. Other columns have the narrowest type that holds their values.
"""

from functools import lru_cache
from typing import Any

import numpy as np
import numpy.typing as npt

Column = npt.NDArray[Any]
#: Minimum number of spare rows that a growing column allocates.
_SPARE_ROWS = 1024
#: Rows that are counted at once.
_COUNTED_ROWS = 1 << 15


def create_constant(value: int, rows: int, kind: npt.DTypeLike) -> Column:
    """A column with the same value in every row; read-only."""
    # Several times faster than np.broadcast_to; the bytes make it read-only.
    return np.ndarray((rows,), kind, np.array(value, dtype=kind).tobytes(), strides=(0,))


@lru_cache(256)
def choose_narrowest_dtype(minimum: int, maximum: int) -> np.dtype[Any]:
    """The narrowest signed type for integers from ``minimum`` to ``maximum``."""
    return np.promote_types(np.min_scalar_type(min(minimum, -1)), np.min_scalar_type(-1 - maximum))


def compact(values: Column) -> Column:
    """The same non-negative integers, stored in as few bytes as possible."""
    if not len(values):
        return values.astype(np.int8)
    minimum, maximum = (values.item(0),) * 2 if values.strides == (0,) else (int(values.min()), int(values.max()))
    kind = choose_narrowest_dtype(minimum, maximum)
    return create_constant(minimum, len(values), kind) if minimum == maximum else values.astype(kind)


def pick_rows(column: Column, rows: Column) -> Column:
    """The values of the selected rows (a mask or indices); a constant column stays constant."""
    if column.strides == (0,) and len(column):
        chosen = int(np.count_nonzero(rows)) if rows.dtype == np.bool_ else len(rows)
        return np.broadcast_to(column[0], chosen)
    return column[rows]


def count_values(values: Column, limit: int) -> npt.NDArray[np.int64]:
    """How often each of 0 to ``limit - 1`` occurs in a column or table that holds no other values."""
    counts = np.zeros(limit, dtype=np.int64)
    # np.bincount copies its input to 64 bits; a block's copy stays in the processor's cache.
    for first in range(0, len(values), _COUNTED_ROWS):
        counts += np.bincount(values[first : first + _COUNTED_ROWS].ravel(), minlength=limit)
    return counts


def sum_by_group(values: Column, groups: Column, count: int = 0) -> list[int]:
    """The sum of ``values`` for each of at least ``count`` groups; ``groups`` has the group of each row, from 0."""
    if values.strides == (0,) and len(values):
        sums = np.bincount(groups, minlength=count) * values.item(0)
    else:
        sums = np.bincount(groups, values, count).astype(np.int64)
    found: list[int] = sums.tolist()
    return found


def write_value(column: Column, row: int, value: int) -> Column:
    """Set ``column[row]`` to ``value`` and return the column, copied first if it is read-only or too narrow."""
    try:
        column[row] = value
    except ValueError:
        column = column.copy()
        return write_value(column, row, value)
    except OverflowError:
        column = column.astype(np.int64)
        column[row] = value
    return column


def grow_column(column: Column, rows: int, value: int = 0) -> Column:
    """A longer copy of a column, for ``rows`` rows plus spare capacity; new rows hold ``value``."""
    # Doubling would leave half of a large table empty.
    longer = max(rows, len(column) + len(column) // 8 + _SPARE_ROWS)
    # Pages that are never written take no physical memory.
    copy = np.zeros((longer, *column.shape[1:]), dtype=column.dtype)
    copy[: len(column)] = column
    if value:
        copy[len(column) :] = value
    return copy
