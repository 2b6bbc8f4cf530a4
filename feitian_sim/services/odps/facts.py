"""Facts about statements, queries and tables."""

from feitian_sim.kernel import Fact, fact


@fact("odps.statement")
class StatementEnded(Fact):
    """A client has received a statement's result or error. ``error``: the error code; empty on success."""

    project: str
    load: str
    #: Name of the statement in its load.
    name: str
    query: str
    start_ns: int
    error: str

    def find_served_load(self) -> str:
        """Return the load, unless there was an error."""
        return "" if self.error else self.load


@fact("odps.statement_sent", canonical=False)
class StatementSent(Fact):
    """A client has sent a statement. ``query``: its id in the facts of the master."""

    query: str
    load: str
    name: str


@fact("odps.statement_failed", canonical=False)
class StatementFailed(Fact):
    """The error that a load has received for its statement ``name``."""

    load: str
    name: str
    code: str
    text: str


@fact("odps.setup_statement", canonical=False)
class SetupStatement(Fact):
    """Marks a load's statement that only creates a table. Latency and throughput metrics exclude it."""

    load: str
    name: str


@fact("odps.answer", canonical=False)
class AnswerRead(Fact):
    """The result of a statement as read by its client, in CSV format. ``rows``: the number of result rows."""

    load: str
    name: str
    rows: int
    text: str


@fact("odps.query_started", canonical=False)
class QueryStarted(Fact):
    """A compiled query has been admitted under its project's quota, and its job is submitted.

    ``by_size``: whether the query runs on statistics alone. ``plan``: the planner's choices, for the summary.
    """

    query: str
    project: str
    stages: int
    input_bytes: int
    waited_ns: int
    by_size: bool
    plan: str = ""
    #: Its name in Fuxi.
    job: str = ""


@fact("odps.query_ended")
class QueryEnded(Fact):
    """The master has durably recorded that a query finished or failed."""

    query: str
    project: str
    start_ns: int
    code: str
    rows: int


@fact("odps.table_changed")
class TableChanged(Fact):
    """The files of a table's partition have changed, or the partition was deleted.

    ``reason``: insert, upload, drop, lifecycle ...
    """

    table: str
    partition: str
    reason: str
    files: int
    size_bytes: int


@fact("odps.projects", canonical=False)
class ProjectSampled(Fact):
    """A sample of a project: the numbers of queued and running queries, and the size of its tables."""

    project: str
    waiting: int
    running: int
    size_bytes: int


@fact("odps.table_preloaded", canonical=False, detail=True)
class TablePreloaded(Fact):
    """An initial table of the scenario with all its rows, for checkers.

    ``columns``: as in CREATE TABLE; ``text``: the rows as a CSV file.
    """

    table: str
    columns: str
    text: str


@fact("odps.statement_started", canonical=False, detail=True)
class StatementStarted(Fact):
    """A client is sending a SQL statement. Emitted for the invariant checkers."""

    query: str
    text: str


@fact("odps.rows_read", canonical=False, detail=True)
class RowsRead(Fact):
    """A client has read a query's complete result, given as CSV in ``text``. For the invariant checkers."""

    query: str
    text: str


@fact("odps.files_committed", canonical=False, detail=True)
class FilesCommitted(Fact):
    """A query's result files have been committed. ``files``: their paths, in order. For the invariant checkers."""

    query: str
    files: str


@fact("odps.quota_status", canonical=False, detail=True)
class QuotaStatus(Fact):
    """A project's usage after a change, and its quota, for checkers. ``max_bytes`` is -1 if unlimited."""

    project: str
    running: int
    max_queries: int
    size_bytes: int
    max_bytes: int
