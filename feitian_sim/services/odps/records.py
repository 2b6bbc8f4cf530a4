"""Records of tables, partitions and queries, which the ODPS master stores in its log."""

from typing import Any, Literal

from feitian_sim.kernel import record

#: (column, distinct values, mean width in bytes, share of NULL, lowest, highest, groups), as in ``ColumnStatistics``.
ColumnSummary = tuple[str, float | None, float | None, float, float | None, float | None, tuple[tuple[float, float], ...]]
QueryState = Literal["waiting", "running", "finished", "failed"]


@record
class Table:
    """Table, with the id ``project.name``. Names are in lower case."""

    id: str
    project: str
    name: str
    #: (name, type) of each column.
    columns: tuple[tuple[str, str], ...]
    partitioned_by: tuple[tuple[str, str], ...] = ()
    #: After this time without a change, the table or a partition of it is deleted; 0: never.
    lifecycle_days: int = 0
    figures: tuple[ColumnSummary, ...] = ()
    #: Whether the rows are known, and not only their number.
    has_rows: bool = True


@record
class Partition:
    """The record of a table partition. An unpartitioned table has a single partition with no values.

    The id is the table's id followed by the partition values: ``project.table/ds=20240101``.
    """

    id: str
    table: str
    values: tuple[str, ...]
    #: (path, bytes, rows) of each file.
    files: tuple[tuple[str, int, int], ...] = ()
    changed_ns: int = 0


@record
class Query:
    """Query: a statement that runs as a job."""

    id: str
    project: str
    user: str
    text: str
    started_ns: int
    state: QueryState = "running"
    code: str = ""
    error: str = ""
    #: Files with the answer, and its columns.
    files: tuple[str, ...] = ()
    columns: tuple[tuple[str, str], ...] = ()


@record
class UnusedFile:
    """The path of a file that no partition references any more, until it is deleted."""

    id: str


#: The kinds of records, in the order in which the log counts them.
KINDS: tuple[type[Any], ...] = (Table, Partition, Query, UnusedFile)


def partition_id(table: Table, values: tuple[str, ...]) -> str:
    """The id of a partition."""
    named = "/".join(f"{name}={value}" for (name, _), value in zip(table.partitioned_by, values, strict=True))
    return f"{table.id}/{named}"
