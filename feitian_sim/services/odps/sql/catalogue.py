"""What the compiler knows of tables: columns, partitions, statistics."""

from collections.abc import Mapping
from dataclasses import dataclass
from typing import Protocol

#: The values of a table's partition columns for one partition, in their order, as text: (("ds", "20240101"),).
PartitionSpec = tuple[tuple[str, str], ...]


@dataclass(frozen=True, slots=True)
class Column:
    """A column with its MaxCompute type, such as `BIGINT`, `DECIMAL(15,2)`, `STRING`, `DATE`."""

    name: str
    type: str


@dataclass(frozen=True, slots=True)
class TableSchema:
    """The columns of a table, without its partition columns, which are in `partitioned_by`."""

    name: str
    columns: tuple[Column, ...]
    partitioned_by: tuple[Column, ...] = ()
    lifecycle_days: int | None = None

    @property
    def all_columns(self) -> tuple[Column, ...]:
        """The columns visible to a query: the ordinary columns, then the partition columns."""
        return (*self.columns, *self.partitioned_by)


@dataclass(frozen=True, slots=True)
class ColumnStatistics:
    """Statistics of one column; None where they are not known.

    `width_bytes` is the mean length of a value. `low` and `high` are numbers; dates count in days since 1970. `distinct`
    does not count NULL. `groups` describes skew, as after COALESCE: each entry is a set of equally frequent values, given
    as (share of the non-NULL rows, number of values).
    """

    distinct: float | None = None
    width_bytes: float | None = None
    null_ratio: float = 0.0
    low: float | None = None
    high: float | None = None
    groups: tuple[tuple[float, float], ...] = ()


@dataclass(frozen=True, slots=True)
class TableStatistics:
    """Row count of a table, and statistics of its columns by name."""

    rows: int
    columns: Mapping[str, ColumnStatistics] = frozendict()
    #: The rows of each partition, in the catalogue's order; empty if they are not known.
    partition_rows: tuple[int, ...] = ()


class Catalogue(Protocol):
    """The metadata of a project's tables. Names are in lower case."""

    def find_schema(self, name: str) -> TableSchema | None:
        """The schema of a table, None if there is no such table."""

    def list_names(self) -> tuple[str, ...]:
        """All tables, in order."""

    def find_statistics(self, name: str) -> TableStatistics | None:
        """Statistics of a table, None where they are not known."""

    def list_partitions(self, name: str) -> tuple[PartitionSpec, ...]:
        """The partitions of a table, in order; empty if it is not partitioned."""


@dataclass(frozen=True, slots=True)
class Tables:
    """A catalogue of fixed tables."""

    schemas: Mapping[str, TableSchema]
    figures: Mapping[str, TableStatistics] = frozendict()
    parts: Mapping[str, tuple[PartitionSpec, ...]] = frozendict()

    def find_schema(self, name: str) -> TableSchema | None:
        """The schema of a table, None if there is no such table."""
        return self.schemas.get(name)

    def list_names(self) -> tuple[str, ...]:
        """All tables, in order."""
        return tuple(sorted(self.schemas))

    def find_statistics(self, name: str) -> TableStatistics | None:
        """Statistics of a table, None where they are not known."""
        return self.figures.get(name)

    def list_partitions(self, name: str) -> tuple[PartitionSpec, ...]:
        """The partitions of a table, in order."""
        return self.parts.get(name, ())
