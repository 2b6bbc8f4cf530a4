"""Rows of a table or of a query stage's output, as stored in Pangu files or on workers' local disks."""

import csv
import io
from collections.abc import Sequence
from math import isfinite

import pyarrow as pa
import pyarrow.compute as pc

from feitian_sim.fuxi.job.description import Pattern
from feitian_sim.services.odps.records import ColumnSummary
from feitian_sim.services.odps.sql.partition import split
from feitian_sim.services.odps.sql.types import parse_arrow_type

#: Overhead of a file or an output, in addition to its rows.
_HEAD_BYTES = 64
#: Size of a value whose type has none of its own, and of the length of a text.
_LENGTH_BYTES = 4
#: Size of a text whose length is not known. Source: own assumption.
_TEXT_BYTES = 20.0


class Rows:
    """A set of rows with its shuffle keys. See :class:`~feitian_sim.fuxi.job.data_program.Content`.

    The size is computed from the column types and string lengths, so it does not depend on a library's memory layout or
    on floating-point rounding.
    """

    __slots__ = ("_parts", "keys", "size_bytes", "table")

    def __init__(self, table: pa.Table, keys: Sequence[str] = ()) -> None:
        self.table = table
        self.keys = tuple(keys)
        self.size_bytes = _HEAD_BYTES + sum(compute_column_bytes(column) for column in table.columns)
        # The parts of a shuffle, by their number.
        self._parts: dict[int, list[Rows]] = {}

    def select_part(self, pattern: Pattern, number: int, parts: int) -> Rows:
        """See :class:`~feitian_sim.fuxi.job.data_program.Content`."""
        if parts == 1:
            return self
        if pattern == "shuffle":
            if parts not in self._parts:
                self._parts[parts] = [Rows(piece) for piece in split(self.table, self.keys, parts)]
            return self._parts[parts][number]
        count = self.table.num_rows
        first, end = count * number // parts, count * (number + 1) // parts
        return Rows(self.table.slice(first, end - first))

    def slice_byte_range(self, offset_bytes: int, length_bytes: int, size_bytes: int) -> pa.Table:
        """Return the slice of rows that corresponds to a byte range of a file of ``size_bytes``."""
        count = self.table.num_rows
        first, end = (count * at // size_bytes for at in (offset_bytes, offset_bytes + length_bytes))
        return self.table.slice(first, end - first)


def compute_column_bytes(column: pa.ChunkedArray) -> int:
    """Return the size of a column in bytes, including a length field for each string."""
    kind = column.type
    if pa.types.is_boolean(kind):
        return len(column)
    if pa.types.is_null(kind):
        return 0
    if pa.types.is_string(kind) or pa.types.is_large_string(kind) or pa.types.is_binary(kind):
        return _LENGTH_BYTES * len(column) + int(pc.sum(pc.binary_length(column)).as_py() or 0)
    if pa.types.is_nested(kind) or not hasattr(kind, "bit_width"):
        return sum(_LENGTH_BYTES + len(repr(value)) for value in column.to_pylist())
    return int(kind.bit_width) // 8 * len(column)


def estimate_value_width(kind: str) -> float:
    """Return the default size in bytes of a value of the named type, for use when the real size is unknown."""
    data_type = parse_arrow_type(kind)
    return data_type.bit_width / 8 if pa.types.is_primitive(data_type) or pa.types.is_decimal(data_type) else _TEXT_BYTES


def summarize_columns(table: pa.Table) -> tuple[ColumnSummary, ...]:
    """Statistics of each column."""
    summaries: list[ColumnSummary] = []
    rows = max(1, table.num_rows)
    for name, column in zip(table.column_names, table.columns, strict=True):
        low = high = None
        kind = column.type
        if pa.types.is_date(kind):
            bounds = pc.min_max(column.cast(pa.date32()).cast(pa.int32())).as_py()
            low, high = bounds["min"], bounds["max"]
        elif pa.types.is_integer(kind) or pa.types.is_floating(kind) or pa.types.is_decimal(kind):
            bounds = pc.min_max(column).as_py()
            low, high = (None if bounds[end] is None else float(bounds[end]) for end in ("min", "max"))
            if low is not None and high is not None and not isfinite(high - low):
                low = high = None
        distinct = None if pa.types.is_nested(kind) else float(pc.count_distinct(column).as_py())
        summaries.append((name, distinct, compute_column_bytes(column) / rows, column.null_count / rows, low, high, ()))
    return tuple(summaries)


def as_csv(table: pa.Table) -> str:
    """Rows as a CSV file, with the names of the columns first. NULL is empty."""
    text = io.StringIO()
    writer = csv.writer(text, lineterminator="\n")
    writer.writerow(table.column_names)
    writer.writerows(zip(*(column.to_pylist() for column in table.columns), strict=True))
    return text.getvalue()
