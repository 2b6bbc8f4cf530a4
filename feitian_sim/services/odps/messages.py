"""Messages of ODPS. Each docstring names sender and receiver."""

from feitian_sim.kernel import record
from feitian_sim.services.odps.records import ColumnSummary, Partition, Query, Table


@record
class Rejected:
    """Master to client: the request is rejected; ``code`` as in :mod:`.errors`."""

    code: str
    text: str


@record
class RunStatement:
    """Client to master: execute one statement. Answered by :class:`StatementStatus`.

    ``token``: idempotency token; a statement that is sent again is executed once. ``wants_rows``: whether the client
    needs the result rows; if so, the statement is rejected when a table that it reads has only statistics.
    """

    token: str
    user: str
    project: str
    text: str
    wants_rows: bool = True

    @property
    def wire_bytes(self) -> int:
        """Bytes on the wire."""
        return 128 + len(self.text)


@record
class PollQuery:
    """Client to master: long poll for a query. Answered by :class:`StatementStatus` at its end, or after a minute."""

    user: str
    project: str
    query: str


@record
class StatementStatus:
    """Master to client: the state of a statement.

    For a statement that needs no job, ``rows`` holds the result as strings.
    """

    query: Query | None
    names: tuple[str, ...] = ()
    rows: tuple[tuple[str, ...], ...] = ()

    @property
    def wire_bytes(self) -> int:
        """Bytes on the wire."""
        return 256 + sum(len(text) for row in self.rows for text in row)


@record
class WrittenFile:
    """A file that a query has written. ``values``: its partition values, if the file goes into a table."""

    path: str
    size_bytes: int
    rows: int
    values: tuple[str, ...] = ()


@record
class CommitQuery:
    """A query's JobMaster to the ODPS master: commit these result files. Answered by :class:`Committed`."""

    project: str
    query: str
    files: tuple[WrittenFile, ...]
    figures: tuple[ColumnSummary, ...] = ()

    @property
    def wire_bytes(self) -> int:
        """Bytes on the wire."""
        return 128 + 96 * len(self.files)


@record
class Committed:
    """Master to JobMaster: the outcome of a commit. ``reason``: why it failed; empty on success."""

    reason: str = ""


@record
class UploadTable:
    """Client to master: create a table from files that the client wrote. Answered by :class:`Committed`."""

    project: str
    table: Table
    partitions: tuple[Partition, ...]
    token: str = ""

    @property
    def wire_bytes(self) -> int:
        """Bytes on the wire."""
        return 256 + 96 * sum(len(partition.files) for partition in self.partitions)


def list_error_codes(answer: object) -> tuple[str, ...]:
    """The error codes in an answer of ODPS; none for any other answer."""
    if isinstance(answer, StatementStatus) and answer.query is not None and answer.query.code:
        return (answer.query.code,)
    return (answer.code,) if isinstance(answer, Rejected) else ()
