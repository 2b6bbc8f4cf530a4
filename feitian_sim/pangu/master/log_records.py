"""Records of the master's log: all metadata that must survive a restart, and nothing else.

A record is applied by :class:`~feitian_sim.pangu.master.replicated_state.MasterState` in the order of the log; the same
records give the same state. The locations of replicas are in none of them: chunk servers report them.
"""

from feitian_sim.kernel import record
from feitian_sim.pangu.master.membership import Mode
from feitian_sim.pangu.master.namespace import FileKind

_FIXED_BYTES = 48
_BYTES_PER_PIECE = 12


@record
class FileCreated:
    """Log record: an empty file and its parent directories were created by the request with ``token``."""

    path: str
    token: str = ""
    kind: FileKind = ""


@record
class DirectoryMade:
    """Log record: a directory and its parents were created by the request with ``token``."""

    path: str
    token: str = ""


@record
class Deleted:
    """Log record: a file or an empty directory was deleted by the request with ``token``."""

    path: str
    token: str = ""


@record
class Renamed:
    """Log record: a file was renamed to ``new_path`` by the request with ``token``."""

    path: str
    new_path: str
    token: str = ""


@record
class Truncated:
    """Log record: a file was truncated to its first ``left_bytes`` bytes by the request with ``token``."""

    path: str
    left_bytes: int
    token: str = ""


@record
class SnapshotMade:
    """Log record: ``new_path`` was created as a snapshot of ``path`` by the request with ``token``.

    The two files share their chunks, all of which are sealed.
    """

    path: str
    new_path: str
    token: str = ""


@record
class WriterSet:
    """Log record: ``writer`` was granted the file's write lease by the request with ``token``.

    An empty ``writer`` releases the lease, so that any client may write.
    """

    path: str
    writer: str
    token: str = ""


@record
class FileSealed:
    """Log record: a log file was sealed against further appends by the request with ``token``."""

    path: str
    token: str = ""


@record
class ChunkAdded:
    """Log record: a new chunk with version 1 was appended to a file."""

    path: str
    chunk: int
    #: Its servers in the order of their placement, if clients go through the first (``pangu.client.via_primary``).
    servers: tuple[int, ...] = ()


@record
class ChunkSealed:
    """Log record: a chunk was sealed and can no longer grow.

    In a random access file, its blocks can still be overwritten.
    """

    chunk: int
    length_bytes: int
    #: Size of the blocks that can be overwritten; 0 for none.
    block_bytes: int = 0


@record
class HomeZoneSet:
    """Log record: all replicas of a chunk of a random access file belong in ``zone`` from now on."""

    chunk: int
    zone: int


@record
class ChunkAbandoned:
    """Log record: a chunk with no acknowledged data was removed from its file."""

    path: str
    chunk: int


@record
class VersionRaised:
    """Log record: a chunk's version was raised, which makes replicas of older versions stale.

    For a chunk of a random access file, only the replicas on ``servers`` are valid from now on.
    """

    chunk: int
    version: int
    servers: tuple[int, ...] = ()


@record
class ChunksReserved:
    """Log record: chunk numbers below ``count`` are reserved; the new ones are for parity chunks."""

    count: int


@record
class StripeAdded:
    """Log record: data and parity chunks now form an erasure-coded stripe.

    Each of these chunks is durable on its server and needs no other replica. A piece that its writer left out has the
    server -1.
    """

    chunks: tuple[int, ...]
    servers: tuple[int, ...]


@record
class ServerModeSet:
    """Log record: a server's membership mode was changed by the operator or by a completed drain.

    ``token`` identifies the combination of the operator's command and this server.
    """

    server: int
    mode: Mode
    at_ns: int
    token: str = ""


@record
class RequestRejected:
    """Log record: the request with ``token`` was rejected. No other attempt of it may take effect."""

    token: str
    reason: str
    code: str


@record
class RequestSkipped:
    """Log record: the request with ``token`` found nothing to do. No other attempt of it may take effect."""

    token: str


@record
class GroupsMapped:
    """Log record: the placement groups were mapped to other disks, when there were ``row_count`` chunks or stripes.

    ``misplaced_rows`` are those of the groups that have left a working disk.
    """

    unusable_disks: tuple[int, ...]
    row_count: int
    misplaced_rows: tuple[int, ...]


@record
class GroupsAssigned:
    """Log record: written chunks or stripes, each with its placement group and the present disks of that group."""

    rows: tuple[tuple[int, int, tuple[int, ...]], ...]
    #: Whether the group is yet to leave some of these disks.
    are_misplaced: bool = False


@record
class BackfillsEnded:
    """Log record: these chunks or stripes need no further move to the disks of their groups."""

    rows: tuple[int, ...]


@record
class DiskChanged:
    """Log record: a backfill has copied a chunk to another disk of one of the servers that first held it."""

    chunk: int
    server: int
    disk: int


#: Their lists add nothing to their size: a real system computes them from the names of the objects and the changed map.
GroupRecord = GroupsMapped | GroupsAssigned | BackfillsEnded | DiskChanged

Record = (
    FileCreated
    | DirectoryMade
    | Deleted
    | Renamed
    | ChunkAdded
    | ChunkSealed
    | HomeZoneSet
    | ChunkAbandoned
    | VersionRaised
    | ServerModeSet
    | Truncated
    | SnapshotMade
    | WriterSet
    | FileSealed
    | ChunksReserved
    | StripeAdded
    | RequestRejected
    | RequestSkipped
    | GroupRecord
)


def compute_size_bytes(record: Record) -> int:
    """Return a record's size in the log: a fixed part plus its paths and writer name, or its stripe's chunks."""
    if isinstance(record, StripeAdded):
        return _FIXED_BYTES + _BYTES_PER_PIECE * len(record.chunks)
    return _FIXED_BYTES + sum(len(getattr(record, name, "")) for name in ("path", "new_path", "writer"))
