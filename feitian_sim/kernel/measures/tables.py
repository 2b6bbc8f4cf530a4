"""Tables of facts: one typed column per field, one Parquet file per kind.

A subscriber of the fact bus. Times become seconds (``start_ns`` -> ``start_s``), because people read tables in seconds.
The first column of every table is ``time_s``, the time at which the fact was published.

Facts are flushed in batches during the run: to arrays in memory, or to Parquet files. A Parquet file is readable only
once it is closed, so each batch is a file of its own in the folder ``<kind>.parquet``, which Parquet readers take as one
table. At the end of the run, one file of the same name replaces the folder. Its bytes do not depend on the batches.
"""

import math
import shutil
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from contextlib import AbstractContextManager, nullcontext
from functools import reduce
from pathlib import Path
from typing import Any

import numpy as np
import numpy.typing as npt
lazy import pyarrow as pa
lazy import pyarrow.parquet as pq

from feitian_sim.kernel.facts import Fact, FactBus
from feitian_sim.kernel.measures.columns import BLOCK_ROWS, Columns
from feitian_sim.kernel.units import SECOND

Column = npt.NDArray[Any]
#: Facts of all kinds between two flushes; as Python objects they take about 2 MB.
FLUSH_FACTS = 8192


class _Table:
    """The facts of one kind: the flushed ``parts``, followed by the rest in ``times`` and ``cells``.

    ``cells`` has the values of one fact after another. A tuple for each fact would take more memory, and the garbage
    collector would have to scan it.
    """

    __slots__ = ("cells", "dtypes", "flushed", "names", "parts", "places", "times", "values")

    def __init__(self, first: Fact) -> None:
        self.names = first.field_names
        self.values = type(first).values
        self.places = {_format_column_name(name): place for place, name in enumerate(self.names)}
        #: The first fact decides the type of each column, for all parts.
        self.dtypes: dict[str, type] = {"time_s": np.float64} | {
            _format_column_name(name): _choose_dtype(name, value)
            for name, value in zip(self.names, self.values(first), strict=True)
        }
        self.times: list[int] = []
        self.cells: list[Any] = []
        self.parts: list[dict[str, Column] | Path] = []
        self.flushed = 0

    def get_unflushed(self, name: str) -> Column:
        """Return a column of the facts that are not flushed."""
        place = self.places.get(name)
        values = self.times if place is None else self.cells[place :: len(self.names)]
        column: Column = np.array(values, dtype=self.dtypes[name])
        return column / SECOND if place is None or self.names[place].endswith("_ns") else column

    def take_pending(self) -> dict[str, Column]:
        """Remove the facts that are not flushed, and return their columns."""
        columns = {name: self.get_unflushed(name) for name in self.dtypes}
        self.flushed += len(self.times)
        self.times, self.cells = [], []
        return columns

    def read_pieces(self, name: str) -> Iterator[Column]:
        """Yield a column piece by piece."""
        for part in self.parts:
            yield from _read_pieces(part, name) if isinstance(part, Path) else (part[name],)
        if self.times:
            yield self.get_unflushed(name)


class FactTables:
    """Collects the facts of a simulation into columns: all, or those whose kind starts with a prefix in ``only``.

    With ``keep_rows`` it never flushes, as :meth:`read_row` needs.
    """

    def __init__(self, bus: FactBus, *, only: tuple[str, ...] = ("",), keep_rows: bool = False) -> None:
        self._only = only
        self._tables: dict[str, _Table] = {}
        self._flush_facts = self._until_flush = math.inf if keep_rows else FLUSH_FACTS
        self._folder: Path | None = None
        self._guard: Callable[[], AbstractContextManager[object]] = nullcontext
        bus.subscribe("*", self._take)

    def _take(self, time_ns: int, item: Fact) -> None:
        table = self._tables.get(item.kind)
        if table is None:
            if not item.kind.startswith(self._only):
                return
            table = self._tables[item.kind] = _Table(item)
        table.times.append(time_ns)
        table.cells += table.values(item)
        self._until_flush -= 1
        if not self._until_flush:
            self.flush()

    def store_in(self, folder: Path, guard: Callable[[], AbstractContextManager[object]] = nullcontext) -> None:
        """Flush to Parquet files under the new ``folder`` from now on. ``guard()`` surrounds each write, for OSError."""
        self._folder, self._guard = folder, guard
        for kind, table in self._tables.items():
            parts, table.parts = table.parts, []
            for part in parts:
                assert not isinstance(part, Path), "facts are stored in one folder"
                self._add_part(kind, part)

    def flush(self) -> None:
        """Flush the facts of all kinds, so that the flushed tables end at the same fact."""
        self._until_flush = self._flush_facts
        for kind, table in self._tables.items():
            if table.times:
                self._add_part(kind, table.take_pending())

    def _add_part(self, kind: str, columns: dict[str, Column]) -> None:
        parts = self._tables[kind].parts
        # After compact(), a file has taken the place of the folder.
        if self._folder is None or parts[:1] == [self._folder / f"{kind}.parquet"]:
            parts.append({name: _intern_strings(column) for name, column in columns.items()})
            return
        path = self._folder / f"{kind}.parquet" / f"{len(parts):08}.parquet"
        with self._guard():
            parts.append(write_columns(_name_hidden_file(path), columns).rename(path))

    def list_kinds(self) -> tuple[str, ...]:
        """Return the fact kinds seen so far, sorted."""
        return tuple(sorted(self._tables))

    def list_column_names(self, kind: str) -> tuple[str, ...]:
        """Return the column names of a fact kind that has occurred, without building the columns."""
        return tuple(self._tables[kind].dtypes)

    def read_row(self, kind: str, number: int) -> dict[str, Any]:
        """Return the fields of the fact in row ``number`` of the table for ``kind``. Needs ``keep_rows``."""
        table = self._tables[kind]
        assert not table.parts, "flushed facts have lost their nanoseconds"
        first = range(len(table.times))[number] * len(table.names)
        return {name: table.cells[first + place] for place, name in enumerate(table.names)}

    def view_columns(self, kind: str) -> Mapping[str, Column]:
        """Return the columns of a fact kind so far, read on demand; empty if there was none. Times are seconds."""
        table = self._tables.get(kind)
        if table is None:
            return {}
        count = table.flushed + len(table.times)
        return Columns(table.dtypes, lambda name: _join_pieces(table.read_pieces(name), count), count)

    def compact(self) -> None:
        """Merge the files that the run has flushed, if any, so that its columns are faster to read."""
        if self._folder is not None and any(table.parts for table in self._tables.values()):
            with self._guard():
                self.write_parquet(self._folder)

    def write_parquet(self, folder: Path) -> list[Path]:
        """One zstd-compressed Parquet file per kind under ``folder``; returns their paths. Raises OSError."""
        folder.mkdir(parents=True, exist_ok=True)
        paths = [folder / f"{kind}.parquet" for kind in self.list_kinds()]
        for kind, path in zip(self.list_kinds(), paths, strict=True):
            table = self._tables[kind]
            if table.parts == [path] and not table.times:
                continue
            pending = [{name: table.get_unflushed(name) for name in table.dtypes}] if table.times else []
            _merge([*table.parts, *pending], _name_hidden_file(path))
            flushed = path.rename(_name_hidden_file(path, "parts")) if path.is_dir() else None
            _name_hidden_file(path).replace(path)
            if folder == self._folder and table.parts:
                table.take_pending()
                table.parts = [path]
            if flushed is not None:
                shutil.rmtree(flushed)
        return paths


def _name_hidden_file(path: Path, suffix: str = "partial") -> Path:
    """Return a name beside ``path`` that Parquet readers ignore."""
    return path.with_name(f".{path.name}.{suffix}")


def _intern_strings(column: Column) -> Column:
    """Return a column in which equal strings are one object."""
    if column.dtype != object or set(map(type, column)) != {str}:
        return column
    first: dict[str, str] = {}
    texts = column.tolist()
    return np.array(list(map(first.setdefault, texts, texts, strict=True)), dtype=object)


def _merge(parts: Sequence[Mapping[str, Column] | Path], path: Path) -> None:
    """Write the rows of ``parts`` as one file with row groups of equal size, holding one group at a time."""
    sources = [part if isinstance(part, Path) else _build_table(part) for part in parts]
    # They differ only where a field of a user's fact is None in a whole part.
    schemas = (pq.read_schema(part) if isinstance(part, Path) else part.schema for part in sources)
    schema = reduce(lambda first, second: pa.unify_schemas([first, second]), schemas)
    read = (_open_parquet(part).read(use_threads=False) if isinstance(part, Path) else part for part in sources)
    tables = (table if table.schema == schema else table.cast(schema) for table in read)
    group = next(tables)
    with pq.ParquetWriter(path, schema, compression="zstd") as writer:
        for table in tables:
            group = pa.concat_tables([group, table])
            while len(group) > BLOCK_ROWS:
                writer.write_table(group.slice(0, BLOCK_ROWS).combine_chunks())
                group = group.slice(BLOCK_ROWS)
        writer.write_table(group.combine_chunks(), row_group_size=BLOCK_ROWS)


def write_columns(path: Path, columns: Mapping[str, Column]) -> Path:
    """Write columns as one Parquet file."""
    path.parent.mkdir(parents=True, exist_ok=True)
    pq.write_table(_build_table(columns), path, compression="zstd")
    return path


def read_columns(path: Path) -> dict[str, Column]:
    """All columns of a Parquet file."""
    table = _open_parquet(path).read(use_threads=False)
    return {name: _from_arrow(table.column(name).combine_chunks()) for name in table.column_names}


def count_rows(path: Path) -> int:
    """Return the number of rows of a Parquet file, from its metadata."""
    return int(_open_parquet(path).metadata.num_rows)


def open_columns(path: Path, check: Callable[[], None] = lambda: None) -> Mapping[str, Column]:
    """The columns of a Parquet file; those of a long table are read on demand, each after a call of ``check``."""
    file = _open_parquet(path)
    count = file.metadata.num_rows
    if count <= BLOCK_ROWS // 4:
        return read_columns(path)

    def read(name: str) -> Column:
        check()
        return _join_pieces(_read_pieces(path, name), count)

    return Columns(file.schema_arrow.names, read, count)


def _open_parquet(path: Path) -> Any:
    return pq.ParquetFile(path, pre_buffer=False)


def _read_pieces(path: Path, name: str) -> Iterator[Column]:
    with _open_parquet(path) as file:
        for group in range(file.num_row_groups):
            yield _from_arrow(file.read_row_group(group, [name], use_threads=False).column(0).combine_chunks())


def _join_pieces(pieces: Iterable[Column], count: int) -> Column:
    """Return the first ``count`` values of ``pieces`` as one column, holding one piece at a time."""
    column: Column = np.zeros(0)
    filled = 0
    for piece in pieces:
        if not filled:
            if len(piece) >= count:
                return piece[:count]
            column = np.empty(count, piece.dtype)
        column[filled : filled + len(piece)] = piece[: count - filled]
        filled = min(count, filled + len(piece))
    return column


def _build_table(columns: Mapping[str, Column]) -> Any:
    return pa.table({name: _to_arrow(column) for name, column in columns.items()})


# Arrow's own conversions from and to numpy import pandas, which takes over a second, so the usual types are converted
# here through their buffers (https://arrow.apache.org/docs/format/Columnar.html): bits for bool, offsets for texts.


def _to_arrow(column: Column) -> Any:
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


def _format_column_name(name: str) -> str:
    return f"{name[:-3]}_s" if name.endswith("_ns") else name


def _choose_dtype(name: str, value: object) -> type:
    if name.endswith("_ns"):
        # Not int64, which ends at 292 years.
        return np.float64
    types = ((bool, np.bool_), (int, np.int64), (float, np.float64))
    return next((dtype for plain, dtype in types if isinstance(value, plain)), object)
