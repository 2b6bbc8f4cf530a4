"""Messages between OTS clients and partition workers.

They are the ``body`` of the service framework's ``Request`` and ``Answered``. Keys are bytes (:mod:`.keys`): the table's
name and all key columns, in an order-preserving encoding.

A client groups rows by partition before sending. If a partition has been split since, some rows of a request are in
another one. The partition then serves the rows that it has and lists the others, which the client requests again.
"""

from typing import Literal

from feitian_sim.fuxi.service.messages import Answered
from feitian_sim.kernel import record
from feitian_sim.services.ots.permissions import format_table_resource
from feitian_sim.services.ots.rows import Cell, Row


@record
class Condition:
    """Precondition that the row must satisfy for a write to be applied."""

    #: Whether the row must exist; None: either way.
    exists: bool | None = None
    #: (column, value): the row exists, and the column has this value; a value of None: it does not have the column.
    equals: tuple[tuple[str, Cell | None], ...] = ()

    def holds(self, row: Row | None) -> bool:
        """Return whether ``row`` satisfies the condition. ``row`` is None if the row does not exist."""
        if self.exists is not None and self.exists != (row is not None):
            return False
        return not self.equals or (row is not None and all(row.get(column) == value for column, value in self.equals))


@record
class Write:
    """Write to one row: ``put`` replaces it, ``update`` sets and drops cells, ``delete`` removes it."""

    kind: Literal["put", "update", "delete"]
    key: bytes
    #: (column, value) to set.
    cells: tuple[tuple[str, Cell], ...] = ()
    drop: tuple[str, ...] = ()
    condition: Condition | None = None


@record
class WriteRows:
    """Client to worker: write distinct rows of one partition. Each row is atomic; with ``together``, so is the batch.

    ``id`` identifies the request across retries. A partition remembers its writes for as long as clients may retry, and
    deduplicates the retries (Lee and others, "Implementing linearizability at large scale and low latency", SOSP 2015).
    An attempt can arrive later still. The partition detects that by ``date_ns``, and rejects it.
    """

    id: str
    writes: tuple[Write, ...]
    together: bool = False
    #: Whether a failed condition is also remembered, so that no retry is executed later.
    final: bool = False
    #: When the request was made, by the wall clock of its first sender; the same in all attempts.
    date_ns: int = 0
    #: Unless ``final``: identifies the attempts that have these conditions. If they fail in one, no other is executed.
    operation: str = ""
    #: A row for which one of these ids was finally rejected is not written, and gets :data:`FENCED`.
    fences: tuple[str, ...] = ()

    def resource(self, instance: str) -> str:
        """Return the resource name against which this request is authorized."""
        return format_table_resource(instance, [write.key for write in self.writes])


@record
class RowsWritten:
    """Worker to client: one error code per write, empty if the write succeeded and is durable.

    :data:`ELSEWHERE` means that the row is in another partition.
    """

    errors: tuple[str, ...]
    #: Whether some of the writes were executed by an earlier attempt.
    repeated: bool = False


@record
class ReadRows:
    """Client to worker: read rows of one partition. ``columns`` selects the columns; empty means all."""

    keys: tuple[bytes, ...]
    columns: tuple[str, ...] = ()

    def resource(self, instance: str) -> str:
        """Return the resource name against which this request is authorized."""
        return format_table_resource(instance, self.keys)


@record
class RowsRead:
    """Worker to client: for each key its row, or None. ``elsewhere``: the positions of keys that are in another
    partition."""

    rows: tuple[Row | None, ...]
    elsewhere: tuple[int, ...] = ()


@record
class ScanRows:
    """Client to worker: read a snapshot of the rows from ``low`` to ``high`` (exclusive), within one partition.

    Returns at most ``limit`` rows, and stops after ``limit_bytes``.
    """

    low: bytes
    high: bytes
    limit: int
    limit_bytes: int
    columns: tuple[str, ...] = ()

    def resource(self, instance: str) -> str:
        """Return the resource name against which this request is authorized."""
        return format_table_resource(instance, (self.low, self.high))


@record
class RowsScanned:
    """Worker to client: rows in key order. ``next``: the first key not scanned; empty if nothing is left."""

    rows: tuple[tuple[bytes, Row], ...]
    next: bytes


#: Codes in :class:`RowsWritten`, as clients of the real service know them.
CONDITION_FAILED = "OTSConditionCheckFail"
ELSEWHERE = "OTSPartitionUnavailable"
#: Only the platform's own services set fences.
FENCED = "fenced"
#: The error codes that ``feitian check --coverage`` expects to see.
ERROR_CODES = (CONDITION_FAILED, ELSEWHERE)


def list_error_codes(answer: object) -> tuple[str, ...]:
    """The error codes in an answer of OTS; none for any other answer."""
    body = answer.body if isinstance(answer, Answered) else None
    if isinstance(body, RowsRead):
        return (ELSEWHERE,) * len(body.elsewhere)
    return tuple(filter(None, body.errors)) if isinstance(body, RowsWritten) else ()
