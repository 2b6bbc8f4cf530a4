"""The initial tables of a scenario: from CSV or Parquet files, or from statistics alone."""

from collections.abc import Callable
from itertools import pairwise, product
from math import inf, prod
from pathlib import Path

import pyarrow as pa
import pyarrow.compute as pc
import pyarrow.csv
import pyarrow.parquet
from sqlglot.errors import ParseError

from feitian_sim.kernel import ScenarioError, limits
from feitian_sim.kernel.portable_math import sum_sequentially
from feitian_sim.services.odps.config import ColumnStatisticsConfig, TableConfig
from feitian_sim.services.odps.partition_values import MAX_PARTITIONS, partition_shares
from feitian_sim.services.odps.records import ColumnSummary, Table
from feitian_sim.services.odps.rows import Rows, estimate_value_width, summarize_columns
from feitian_sim.services.odps.sql import Column, SqlError, Tables, TableSchema, compile_statement
from feitian_sim.services.odps.sql import statements as s
from feitian_sim.services.odps.sql.types import format_type_name, parse_arrow_type

#: A partition's values, and its files: (bytes, rows, content or None).
FirstPartition = tuple[tuple[str, ...], tuple[tuple[int, int, Rows | None], ...]]


def load_initial_table(config: TableConfig, data_file: Callable[[str], Path]) -> tuple[Table, tuple[FirstPartition, ...]]:
    """Load an initial table of the scenario with its partitions.

    Raises :class:`ScenarioError` if its file cannot be read or does not match the configuration.
    """
    given = _parse_columns(config)
    if config.file is None:
        return _build_from_statistics(config, given)
    rows = _read(config, data_file(config.file), given)
    keys = tuple(name.lower() for name in config.partitioned_by)
    for name in keys:
        if name not in rows.column_names:
            raise ScenarioError(
                f"table {config.name}: it is partitioned by {name}, which {config.file} does not have "
                f"(columns: {', '.join(rows.column_names)})"
            )
    own = [name for name in rows.column_names if name not in keys]
    types = {name: format_type_name(rows.schema.field(name).type) for name in rows.column_names}
    name = config.name.lower()
    table = Table(
        f"{config.project}.{name}",
        config.project,
        name,
        tuple((column, types[column]) for column in own),
        tuple((key, types[key]) for key in keys),
        config.lifecycle,
        summarize_columns(rows),
    )
    if not keys:
        return table, (((), _split_into_files(rows, config.files)),)
    texts = pa.table([rows.column(key).cast(pa.string()) for key in keys], names=list(keys))
    order = [(key, "ascending") for key in keys]
    partitions: list[FirstPartition] = []
    for spec in texts.group_by(list(keys)).aggregate([]).sort_by(order).to_pylist():
        values = tuple(spec[key] for key in keys)
        if None in values:
            raise ScenarioError(f"table {config.name}: {config.file} has rows without a value for {', '.join(keys)}")
        mask = pc.equal(texts.column(keys[0]), values[0])
        for key, value in zip(keys[1:], values[1:], strict=True):
            mask = pc.and_(mask, pc.equal(texts.column(key), value))
        partitions.append((values, _split_into_files(rows.filter(mask).select(own), config.files)))
    return table, tuple(partitions)


def load_initial_schema(config: TableConfig, data_file: Callable[[str], Path]) -> TableSchema:
    """Return an initial table's schema, reading its file only if ``columns`` is unset. Raises ScenarioError."""
    columns = _parse_columns(config)
    if not columns and config.file is not None:
        rows = _read(config, data_file(config.file), (), schema_only=True)
        columns = tuple(Column(field.name, format_type_name(field.type)) for field in rows.schema)
    if config.file is None:
        _partition_shares(config, columns)
    by_name = {column.name: column for column in columns}
    keys = tuple(by_name.pop(name.lower()) for name in config.partitioned_by if name.lower() in by_name)
    return TableSchema(config.name.lower(), tuple(by_name.values()), keys)


def _parse_columns(config: TableConfig) -> tuple[Column, ...]:
    """Parse the column definitions in a table's configuration; empty if there are none."""
    if config.columns is None:
        return ()
    try:
        made, _ = compile_statement(f"CREATE TABLE `{config.name}` ({config.columns})", Tables({}))
    except SqlError as error:
        raise ScenarioError(f"table {config.name}: its columns cannot be read: {error.message}") from None
    assert isinstance(made, s.CreateTable), "the text says CREATE TABLE"
    return made.schema.columns


def _read(config: TableConfig, path: Path, given: tuple[Column, ...], *, schema_only: bool = False) -> pa.Table:
    """Read a CSV or Parquet file into a table with lower-case column names."""
    try:
        if path.suffix == ".parquet":
            limits.ODPS_PARQUET_ROWS.check(pyarrow.parquet.read_metadata(path).num_rows, str(path))
            rows = pyarrow.parquet.read_schema(path).empty_table() if schema_only else pyarrow.parquet.read_table(path)
        else:
            with pa.input_stream(path) as stream:
                limits.ODPS_CSV_BYTES.check_stream(stream.read, str(path))
            types = {column.name: parse_arrow_type(column.type) for column in given}
            rows = pyarrow.csv.read_csv(path, convert_options=pyarrow.csv.ConvertOptions(column_types=types))
        names = [name.lower() for name in rows.column_names]
        twice = next((name for name in names if names.count(name) > 1), None)
        if twice is not None:
            raise ScenarioError(
                f"table {config.name}: {config.file} has more than one column {twice!r}; capitals make no difference"
            )
        rows = rows.rename_columns(names)
        if not given:
            return rows.cast(pa.schema([(field.name, _choose_nearest_type(field.type)) for field in rows.schema]))
        missing = [column.name for column in given if column.name not in rows.column_names]
        if missing:
            raise ScenarioError(
                f"table {config.name}: {config.file} has no column {', '.join(missing)} "
                f"(columns: {', '.join(rows.column_names)})"
            )
        return pa.table(
            [rows.column(column.name).cast(parse_arrow_type(column.type)) for column in given],
            names=[column.name for column in given],
        )
    except (pa.ArrowInvalid, pa.ArrowNotImplementedError) as error:
        raise ScenarioError(f"table {config.name}: {config.file} cannot be read: {error}") from None
    except UnicodeDecodeError:
        raise ScenarioError(f"table {config.name}: {config.file} is not in UTF-8; save it in that encoding") from None


def _choose_nearest_type(kind: pa.DataType) -> pa.DataType:
    """Return the supported type closest to a file's column type; string if none fits, as for a time of day."""
    if pa.types.is_dictionary(kind):
        return _choose_nearest_type(kind.value_type)
    if pa.types.is_unsigned_integer(kind):
        return pa.int64()
    try:
        return parse_arrow_type(format_type_name(kind))
    except KeyError, ParseError:
        return pa.string()


def _split_into_files(rows: pa.Table, count: int) -> tuple[tuple[int, int, Rows | None], ...]:
    """The rows split into ``count`` consecutive files."""
    bounds = [rows.num_rows * number // count for number in range(count + 1)]
    parts = [Rows(rows.slice(first, end - first)) for first, end in pairwise(bounds)]
    return tuple((part.size_bytes, part.table.num_rows, part) for part in parts)


def _count_distinct(statistics: ColumnStatisticsConfig, kind: str) -> float | None:
    """Return a column's distinct count: as configured, or else the maximum that its type and bounds allow."""
    if statistics.distinct is not None:
        return statistics.distinct
    arrow = parse_arrow_type(kind)
    if statistics.bounds is not None and (pa.types.is_integer(arrow) or pa.types.is_date(arrow)):
        low, high = statistics.bounds
        return high - low + 1
    return 2.0 if pa.types.is_boolean(arrow) else None


def _summarize(column: Column, statistics: ColumnStatisticsConfig, distinct: float | None) -> ColumnSummary:
    groups = [(share / (1 - statistics.nulls), 1.0) for share in statistics.most_common]
    if groups:
        others = inf if distinct is None else max(1.0, distinct - len(groups))
        groups.append((statistics.other_share / (1 - statistics.nulls), others))
    low, high = statistics.bounds or (None, None)
    return (
        column.name,
        distinct,
        statistics.width or estimate_value_width(column.type),
        statistics.nulls,
        low,
        high,
        tuple(groups),
    )


def _resolve_statistics(config: TableConfig, columns: tuple[Column, ...]) -> dict[str, ColumnStatisticsConfig]:
    """Return the statistics of every column by name. Raises ScenarioError."""
    statistics_by_column = {column.name: ColumnStatisticsConfig() for column in columns}
    for name, statistics in config.statistics.items():
        if name.lower() not in statistics_by_column:
            raise ScenarioError(f"table {config.name}: statistics of {name}, which is not among its columns")
        statistics_by_column[name.lower()] = statistics
    return statistics_by_column


def _partition_shares(config: TableConfig, columns: tuple[Column, ...]) -> dict[str, dict[str, float]]:
    """Return the values of each partition column with their shares of the rows. Raises ScenarioError."""
    types = {column.name: column.type for column in columns}
    shares = {}
    for key in map(str.lower, config.partitioned_by):
        if key not in types:
            raise ScenarioError(
                f"table {config.name}: add its partition column {key} to its columns ({', '.join(types)})"
            )
        try:
            shares[key] = partition_shares(_resolve_statistics(config, columns)[key], types[key])
        except (ValueError, OverflowError) as error:
            raise ScenarioError(f"table {config.name}: partition column {key}: {error}") from None
    if len(shares) == len(columns):
        raise ScenarioError(f"table {config.name}: it needs a column that is not in partitioned_by")
    if (count := prod(map(len, shares.values()))) > MAX_PARTITIONS:
        raise ScenarioError(f"table {config.name}: it has {count:,} partitions, and the maximum is {MAX_PARTITIONS:,}")
    return shares


def _build_from_statistics(config: TableConfig, columns: tuple[Column, ...]) -> tuple[Table, tuple[FirstPartition, ...]]:
    """Build a table and its partitions from statistics alone, without actual rows."""
    assert config.rows is not None, "a table without a file has a number of rows"
    statistics = _resolve_statistics(config, columns)
    shares = _partition_shares(config, columns)
    summaries = []
    for column in columns:
        known = statistics[column.name]
        distinct = len(shares[column.name]) if column.name in shares else _count_distinct(known, column.type)
        summaries.append(_summarize(column, known, distinct))
    name = config.name.lower()
    types = {column.name: column.type for column in columns}
    table = Table(
        id=f"{config.project}.{name}",
        project=config.project,
        name=name,
        columns=tuple((column, kind) for column, kind in types.items() if column not in shares),
        partitioned_by=tuple((key, types[key]) for key in shares),
        lifecycle_days=config.lifecycle,
        figures=tuple(summaries),
        has_rows=False,
    )
    row_bytes = sum_sequentially(statistics[column].width or estimate_value_width(kind) for column, kind in table.columns)
    partitions: list[FirstPartition] = []
    assigned_share = 0.0
    for values in product(*shares.values()):
        first_row = round(config.rows * assigned_share)
        assigned_share += prod(shares[key][value] for key, value in zip(shares, values, strict=True))
        rows = round(config.rows * assigned_share) - first_row
        bounds = [rows * number // config.files for number in range(config.files + 1)]
        files = tuple((int((end - first) * row_bytes), end - first, None) for first, end in pairwise(bounds))
        partitions.append((values, files))
    return table, tuple(partitions)
