"""RDS messages: between clients and database servers, and between the servers of one database."""

from typing import Any

from feitian_sim.kernel import record
from feitian_sim.services.rds.engine.pages import PAGE_BYTES
from feitian_sim.services.rds.engine.redo import Redo
from feitian_sim.services.rds.statements import Statement

#: Size of a message excluding its statements or records, and of a statement with its texts. Source: roughly MySQL's
#: packets.
_HEADER_BYTES = 128
_STATEMENT_BYTES = 128


@record
class Execute:
    """Client to primary: execute statements of a transaction, and then optionally commit it.

    A ``connection`` runs one transaction at a time, with increasing ``transaction`` numbers. ``is_first`` marks the
    message that starts the transaction.
    """

    database: str
    connection: str
    transaction: int
    statements: tuple[Statement, ...]
    is_first: bool = False
    commit: bool = False
    #: Size of the rows that it inserts.
    rows_bytes: int = 0

    @property
    def wire_bytes(self) -> int:
        """Bytes on the wire."""
        return _HEADER_BYTES + _STATEMENT_BYTES * len(self.statements) + self.rows_bytes

    @property
    def channel(self) -> str:
        """Each connection has its own window: statements that wait for a lock must not keep out those of its holder."""
        return self.connection


@record
class Executed:
    """Primary to client: the results of the statements. ``is_unreplicated``: committed without a copy on a standby."""

    results: tuple[Any, ...]
    is_unreplicated: bool = False
    #: Size of the rows.
    rows_bytes: int = 0

    @property
    def wire_bytes(self) -> int:
        """Bytes on the wire."""
        return _HEADER_BYTES + self.rows_bytes


@record
class Rejected:
    """Server to client: an error. ``is_open``: only the statement failed, and the transaction continues."""

    code: str
    text: str = ""
    is_open: bool = False


@record
class RollBack:
    """Client to primary: roll the transaction back."""

    database: str
    connection: str
    transaction: int


@record
class GetCommitStatus:
    """Client to primary: has this transaction committed? If not, it never will."""

    database: str
    connection: str
    transaction: int


@record
class CommitStatus:
    """Primary to client: whether the transaction has committed."""

    has_committed: bool


@record
class ReadRows:
    """Client to database server: execute reads on one consistent snapshot, which may be stale on a replica."""

    database: str
    statements: tuple[Statement, ...]

    @property
    def wire_bytes(self) -> int:
        """Bytes on the wire."""
        return _HEADER_BYTES + _STATEMENT_BYTES * len(self.statements)


@record
class RowsRead:
    """Database server to client: read results, and an upper bound on the server's replication lag."""

    results: tuple[Any, ...]
    lag_ns: int
    rows_bytes: int = 0

    @property
    def wire_bytes(self) -> int:
        """Bytes on the wire."""
        return _HEADER_BYTES + self.rows_bytes


# Between members


@record
class Follow:
    """Standby or replica to primary: subscribe to redo records. The sender's log ends at ``last_lsn``.

    ``boot`` is the boot number of the sender's VM. ``epochs`` lists each epoch in the sender's log with its first LSN.
    """

    database: str
    member: str
    boot: int
    address: str
    is_replica: bool
    last_lsn: int
    epochs: tuple[tuple[int, int], ...]
    #: Whether its pages are those of another member, and it needs all of them.
    is_empty: bool = False


@record
class Followed:
    """Primary to standby or replica: reply to ``Follow``. ``common_lsn`` is the last record both logs share.

    The later records are streamed only if the follower's log has not diverged. ``is_kept``: whether they are all still in
    the primary's memory; if not, the follower must copy all pages.
    """

    epoch: int
    common_lsn: int
    is_kept: bool


@record
class Superseded:
    """Primary to standby or replica: reply to ``Follow`` if the primary knows a later boot of the sender's VM."""


@record
class AppendRedo:
    """Primary to standby or replica: the records after ``before_lsn``; none if there is nothing new."""

    database: str
    epoch: int
    before_lsn: int
    records: tuple[Redo, ...]
    #: The last record that is durable at the primary, when this was sent.
    last_lsn: int
    sent_ns: int

    has_idle_timeout = True

    @property
    def wire_bytes(self) -> int:
        """Bytes on the wire."""
        return _HEADER_BYTES + sum([redo.size_bytes for redo in self.records])


@record
class RedoTaken:
    """Standby or replica to primary: acknowledges all redo records up to ``lsn``."""

    lsn: int


@record
class CopyPages:
    """Standby or replica to primary: request the current contents of ``count`` pages, starting at ``first``."""

    database: str
    member: str
    is_replica: bool
    epoch: int
    first: int
    count: int

    has_idle_timeout = True


@record
class PagesCopied:
    """Primary to standby or replica: images of pages, empty for those that were never written.

    They have the changes of all records up to ``first_lsn``, and perhaps of some up to ``last_lsn``. The pages of the
    database end at ``end_page``.
    """

    images: tuple[bytes, ...]
    first_lsn: int
    last_lsn: int
    end_page: int
    epochs: tuple[tuple[int, int], ...]

    @property
    def wire_bytes(self) -> int:
        """Bytes on the wire."""
        return _HEADER_BYTES + PAGE_BYTES * len(self.images)


# --- the operator to agents ------------------------------------------------------------------------


@record
class StopMembers:
    """Operator to agent: stop the host's database servers after handover; they restart with the agent.

    ``returns_to_service``: restart them now instead.
    """

    returns_to_service: bool = False
    #: The fencing token of an elected operator; 0 for any other.
    epoch: int = 0


@record
class Stopped:
    """Agent to operator: the database servers on this host have stopped."""


def list_error_codes(answer: object) -> tuple[str, ...]:
    """The error codes in an answer of RDS; none for any other answer."""
    return (answer.code,) if isinstance(answer, Rejected) else ()
