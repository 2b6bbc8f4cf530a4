"""Records of the master's log: all metadata that must survive a restart, and nothing else.

A record is applied by :class:`~feitian_sim.pangu.master.replicated_state.MasterState` in the order of the log; the same
records give the same state. The locations of replicas are in none of them: chunk servers report them.
"""

from __future__ import annotations

from feitian_sim.kernel import record
from feitian_sim.pangu.master.membership import Mode
from feitian_sim.pangu.master.namespace import FileKind

_FIXED_BYTES = 48
_BYTES_PER_PIECE = 12


@record
class FileCreated:
    """An empty file, and the directories above it, exist; ``token`` names the attempt that made it."""

    path: str
    token: str = ""
    kind: FileKind = ""


@record
class DirectoryMade:
    """A directory, and those above it, exist; ``token`` names the attempt that made it."""

    path: str
    token: str = ""


@record
class Deleted:
    """A file or an empty directory is gone; ``token`` names the attempt that removed it."""

    path: str
    token: str = ""


@record
class Renamed:
    """A file has another path; ``token`` names the attempt that gave it."""

    path: str
    new_path: str
    token: str = ""


@record
class Truncated:
    """A file has only its first ``left_bytes``; ``token`` names the attempt that cut it."""

    path: str
    left_bytes: int
    token: str = ""


@record
class SnapshotMade:
    """Another file has the chunks of a file, all of them sealed; ``token`` names the attempt that made it."""

    path: str
    new_path: str
    token: str = ""


@record
class WriterSet:
    """A file lease: ``writer`` alone may write to the file; empty: any client may. ``token`` names its attempt."""

    path: str
    writer: str
    token: str = ""


@record
class FileSealed:
    """A log file is complete: nothing is added to it any more. ``token`` names the attempt that sealed it."""

    path: str
    token: str = ""


@record
class ChunkAdded:
    """A chunk of version 1 is appended to a file."""

    path: str
    chunk: int


@record
class ChunkSealed:
    """A chunk ends: nothing is added to it any more. In a random access file, its blocks can be overwritten."""

    chunk: int
    length_bytes: int
    #: Size of the blocks that can be overwritten; 0 for none.
    block_bytes: int = 0


@record
class ChunkAbandoned:
    """A chunk that holds nothing acknowledged is out of its file."""

    path: str
    chunk: int


@record
class VersionRaised:
    """A chunk has a new version; replicas of older ones are stale.

    ``servers``: for a chunk of a random access file, the only ones whose replicas count from now on.
    """

    chunk: int
    version: int
    servers: tuple[int, ...] = ()


@record
class ChunksReserved:
    """The numbers of chunks below ``count`` are taken: servers may store parities under the new ones."""

    count: int


@record
class StripeAdded:
    """Chunks and their parities are a stripe; each piece is synced on its server, and needs no other replica."""

    chunks: tuple[int, ...]
    servers: tuple[int, ...]


@record
class ServerModeSet:
    """The operator, or a drain that ended, has changed the membership of a server.

    ``token`` identifies the operator's command and the server in it.
    """

    server: int
    mode: Mode
    at_ns: int
    token: str = ""


Record = (
    FileCreated
    | DirectoryMade
    | Deleted
    | Renamed
    | ChunkAdded
    | ChunkSealed
    | ChunkAbandoned
    | VersionRaised
    | ServerModeSet
    | Truncated
    | SnapshotMade
    | WriterSet
    | FileSealed
    | ChunksReserved
    | StripeAdded
)


def size_bytes(record: Record) -> int:
    """Bytes of a record in the log: its paths and the name of a writer, or its pieces, beside a fixed part."""
    if isinstance(record, StripeAdded):
        return _FIXED_BYTES + _BYTES_PER_PIECE * len(record.chunks)
    return _FIXED_BYTES + sum(len(getattr(record, name, "")) for name in ("path", "new_path", "writer"))
