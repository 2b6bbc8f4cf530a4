"""Tables of facts: one typed column per field, one Parquet file per kind.

A subscriber of the fact bus. Times become seconds (``start_ns`` -> ``start_s``), because people read tables in seconds.
The first column of every table is ``time_s``, the time at which the fact was published.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Any

import numpy as np
import numpy.typing as npt

from feitian_sim.kernel.facts import Fact, FactBus
from feitian_sim.kernel.units import SECOND

Column = npt.NDArray[Any]


class _Table:
    """The facts of one kind: when each was published, and the values of its fields.

    ``cells`` has the values of one fact after another. A tuple for each fact would take more memory, and the garbage
    collector would have to scan it.
    """

    __slots__ = ("cells", "names", "times", "values")

    def __init__(self, what: type[Fact]) -> None:
        self.names = what.field_names
        self.values = what.values
        self.times: list[int] = []
        self.cells: list[Any] = []


class FactTables:
    """Collects every fact of a simulation into columns."""

    def __init__(self, bus: FactBus, leave_out: tuple[str, ...] = ()) -> None:
        self._leave_out = leave_out
        self._tables: dict[str, _Table] = {}
        bus.subscribe("*", self._take)

    def _take(self, time_ns: int, item: Fact) -> None:
        table = self._tables.get(item.kind)
        if table is None:
            if item.kind in self._leave_out:
                return
            table = self._tables[item.kind] = _Table(type(item))
        table.times.append(time_ns)
        table.cells += table.values(item)

    def kinds(self) -> tuple[str, ...]:
        """Return the fact kinds seen so far, sorted."""
        return tuple(sorted(self._tables))

    def column_names(self, kind: str) -> tuple[str, ...]:
        """Return the column names of a fact kind that has occurred, without building the columns."""
        return ("time_s", *map(_column_name, self._tables[kind].names))

    def row(self, kind: str, number: int) -> dict[str, Any]:
        """Return the fields of the fact in row ``number`` of the table for ``kind``."""
        table = self._tables[kind]
        first = range(len(table.times))[number] * len(table.names)
        return {name: table.cells[first + place] for place, name in enumerate(table.names)}

    def columns(self, kind: str) -> dict[str, Column]:
        """Return a fact kind's columns by name; empty if there was no such fact. Times are float seconds."""
        table = self._tables.get(kind)
        if table is None:
            return {}
        columns = {"time_s": _column("time_ns", table.times)}
        for place, name in enumerate(table.names):
            columns[_column_name(name)] = _column(name, table.cells[place :: len(table.names)])
        return columns

    def write_parquet(self, folder: Path) -> list[Path]:
        """One zstd-compressed Parquet file per kind under ``folder``; returns their paths."""
        return [write_columns(folder / f"{kind}.parquet", self.columns(kind)) for kind in self.kinds()]


def write_columns(path: Path, columns: Mapping[str, Column]) -> Path:
    """Write columns as one Parquet file."""
    import pyarrow as pa  # heavy: imported where it is used
    import pyarrow.parquet as pq

    path.parent.mkdir(parents=True, exist_ok=True)
    pq.write_table(pa.table({name: _to_arrow(column) for name, column in columns.items()}), path, compression="zstd")
    return path


def read_columns(path: Path) -> dict[str, Column]:
    """The columns of a Parquet file."""
    import pyarrow.parquet as pq

    table = pq.ParquetFile(path).read()
    return {name: _from_arrow(table.column(name).combine_chunks()) for name in table.column_names}


# Arrow's own conversions from and to numpy import pandas, which takes over a second, so the usual types are converted
# here through their buffers (https://arrow.apache.org/docs/format/Columnar.html): bits for bool, offsets for texts.


def _to_arrow(column: Column) -> Any:
    import pyarrow as pa

    buffers: list[Any]
    if column.dtype in (np.int64, np.float64):
        buffers = [np.ascontiguousarray(column)]
        kind = pa.from_numpy_dtype(column.dtype)
    elif column.dtype == np.bool_:
        buffers = [np.packbits(column, bitorder="little")]
        kind = pa.bool_()
    elif set(map(type, column)) == {str}:
        texts = [text.encode() for text in column]
        buffers = [np.cumsum([0, *map(len, texts)]).astype(np.int32), b"".join(texts)]
        kind = pa.string()
    else:
        return pa.array(column)
    return pa.Array.from_buffers(kind, len(column), [None, *map(pa.py_buffer, buffers)])


def _from_arrow(array: Any) -> Column:
    import pyarrow as pa

    if (
        not len(array)
        or array.null_count
        or array.offset
        or array.type not in (pa.int64(), pa.float64(), pa.bool_(), pa.string())
    ):
        converted: Column = array.to_numpy(zero_copy_only=False)
        return converted
    if array.type == pa.string():
        # Each different text is made once.
        encoded = array.dictionary_encode()
        texts = np.array(encoded.dictionary.to_pylist(), dtype=object)
        return texts[np.frombuffer(encoded.indices.buffers()[1], np.int32, len(array))]
    values = array.buffers()[1]
    if array.type == pa.bool_():
        return np.unpackbits(np.frombuffer(values, np.uint8), count=len(array), bitorder="little").astype(np.bool_)
    return np.frombuffer(values, np.int64 if array.type == pa.int64() else np.float64, len(array))


def _column_name(name: str) -> str:
    return f"{name[:-3]}_s" if name.endswith("_ns") else name


def _column(name: str, values: Sequence[Any]) -> Column:
    if name.endswith("_ns"):
        # Not through int64, which ends at 292 years.
        return np.array(values, dtype=np.float64) / SECOND
    first = values[0]
    if isinstance(first, bool):
        return np.array(values, dtype=np.bool_)
    if isinstance(first, int):
        return np.array(values, dtype=np.int64)
    if isinstance(first, float):
        return np.array(values, dtype=np.float64)
    return np.array(values, dtype=object)
