"""Messages of the master: requests of clients, chunk servers and the operator, and its commands to chunk servers.

Machines that serve chunks are named by their index, chunks by their number. Messages between clients and chunk servers
are in :mod:`feitian_sim.pangu.messages.chunks`.
"""

from dataclasses import dataclass

import numpy as np
import numpy.typing as npt

from feitian_sim.kernel import record
from feitian_sim.pangu.facts.core import MOVE, REPAIR, REPAIR_READ
from feitian_sim.pangu.master.membership import Action
from feitian_sim.pangu.messages.stripes import StripePlace

Ints = npt.NDArray[np.int64]

_BYTES_PER_ENTRY = 16
_HEADER_BYTES = 256

# --- clients to the master ------------------------------------------------------------------------


@record
class CreateFile:
    """Client to master: create an empty file, and the directories above it. Answered by :class:`Done`.

    ``token`` is an idempotency token, so that retrying a request that has succeeded is not an error.
    """

    path: str
    token: str = ""


@record
class CreateFileWithChunk:
    """Client to master: create a file and its first chunk, avoiding ``exclude``. Answered by :class:`Leased`.

    ``token`` is an idempotency token; ``writer`` and ``expected_bytes`` are as in :class:`AddChunk`.
    """

    path: str
    token: str
    writer: int
    exclude: tuple[int, ...] = ()
    expected_bytes: int = 0


@record
class MakeDirectory:
    """Client to master: make a directory (``/a/b/``) and those above it. Answered by :class:`Done`.

    ``token`` is an idempotency token, as in :class:`CreateFile`.
    """

    path: str
    token: str = ""


@record
class DeleteFile:
    """Client to master: remove a file, or an empty directory. Answered by :class:`Done`.

    ``token`` is an idempotency token, as in :class:`CreateFile`.
    """

    path: str
    token: str = ""


@record
class RenameFile:
    """Client to master: rename a file; the new path must not exist. Answered by :class:`Done`.

    ``token`` is an idempotency token, as in :class:`CreateFile`.
    """

    path: str
    new_path: str
    token: str = ""


@record
class TruncateFile:
    """Client to master: truncate a file to its first ``left_bytes`` bytes. Answered by :class:`Done`.

    ``token`` is an idempotency token, as in :class:`CreateFile`.
    """

    path: str
    left_bytes: int
    client: str
    token: str = ""


@record
class SnapshotFile:
    """Client to master: snapshot a file to ``new_path``, which must not exist. Answered by :class:`Done`.

    ``token`` is an idempotency token, as in :class:`CreateFile`.
    """

    path: str
    new_path: str
    token: str = ""


@record
class UndeleteFile:
    """Client to master: restore the most recently deleted file of this path. Answered by :class:`Done`.

    ``token`` is an idempotency token, as in :class:`CreateFile`.
    """

    path: str
    token: str = ""


@record
class OpenFile:
    """Client to master: from now on only ``client`` may write to the file. Answered by :class:`Done`.

    ``token`` is an idempotency token, as in :class:`CreateFile`.
    """

    path: str
    client: str
    token: str = ""


@record
class CloseFile:
    """Client to master: release the write lease of ``client`` on the file. Answered by :class:`Done`.

    ``token`` is an idempotency token, as in :class:`CreateFile`.
    """

    path: str
    client: str
    token: str = ""


@record
class CreateLog:
    """Client to master: create a log file to which only ``client`` writes. Answered by :class:`Done`.

    ``client`` is unique to one writer, so it also serves as the idempotency token (see :class:`CreateFile`).
    """

    path: str
    client: str


@record
class RecoverLog:
    """Client to master: seal a log's last chunk and make ``client`` the log's only writer.

    Answered by :class:`Done`. ``client`` is as in :class:`CreateLog`.
    """

    path: str
    client: str


@record
class ExtendLog:
    """Client to master: add a chunk to a log, avoiding the servers in ``exclude``.

    Answered by :class:`ChunkCreated`. ``finished`` is the previous chunk (-1 if there is none), which has
    ``length_bytes`` acknowledged bytes; the servers in ``failed`` are missing some of these bytes. ``writer`` is as in
    :class:`AddChunk`.
    """

    path: str
    client: str
    writer: int
    finished: int = -1
    length_bytes: int = 0
    failed: tuple[int, ...] = ()
    exclude: tuple[int, ...] = ()


@record
class ChunkCreated:
    """Master to client: all of ``servers`` have an empty replica of this chunk, to which the client writes itself.

    ``offset_bytes``: the offset of the chunk in the file.
    """

    chunk: int
    version: int
    servers: tuple[int, ...]
    offset_bytes: int


@record
class SealLog:
    """Client to master: seal a log permanently. Answered by :class:`Done`.

    ``finished``, ``length_bytes`` and ``failed`` are as in :class:`ExtendLog`.
    """

    path: str
    client: str
    finished: int = -1
    length_bytes: int = 0
    failed: tuple[int, ...] = ()


@record
class ListDirectory:
    """Client to master: list a directory. Answered by :class:`DirectoryListed`."""

    path: str


@record
class DirectoryListed:
    """Master to client: names in the directory, sorted; those of directories end in ``/``."""

    names: tuple[str, ...]

    @property
    def wire_bytes(self) -> int:
        """Bytes on the wire."""
        return _HEADER_BYTES + sum(_BYTES_PER_ENTRY + len(name) for name in self.names)


@record
class Locate:
    """Client to master: locate the chunks of a file, from the ``first`` on. Answered by :class:`Located`."""

    path: str
    first: int = 0
    count: int = 1_000_000


@record
class ChunkPlace:
    """The location of a chunk: its version, its length, and the servers with a good replica."""

    chunk: int
    version: int
    length_bytes: int
    servers: tuple[int, ...]
    #: Tells a chunk that was sealed empty from an open one: the length of both is 0.
    is_sealed: bool = False
    #: Of a coded chunk: the stripe from which it can be decoded.
    stripe: StripePlace | None = None


@record
class Located:
    """Master to client: the file's size, number of chunks, and the requested chunks."""

    size_bytes: int
    chunk_count: int
    places: tuple[ChunkPlace, ...]
    #: Whether it is a random access file, which is read in blocks.
    has_blocks: bool = False

    @property
    def wire_bytes(self) -> int:
        """Message size in bytes: a header, an entry per chunk, and the location of each distinct stripe."""
        stripes = {place.stripe.chunks: place.stripe.wire_bytes for place in self.places if place.stripe is not None}
        return _HEADER_BYTES + 2 * _BYTES_PER_ENTRY * len(self.places) + sum(stripes.values())


@record
class AddChunk:
    """Client to master: add a chunk at index ``position`` of the file, avoiding the servers in ``exclude``.

    Answered by :class:`Leased`. An unsealed chunk already at that position comes from an attempt whose answer was lost,
    and is abandoned. ``writer`` is the client's machine, for policies that place the first replica near it. ``finished``
    is the chunk that the client wrote before, if any, with ``length_bytes`` acknowledged. The same request seals that
    chunk, as HDFS's addBlock commits the previous block. ``expected_bytes``: the length of the new chunk.
    """

    path: str
    position: int
    writer: int
    exclude: tuple[int, ...] = ()
    finished: int | None = None
    length_bytes: int = 0
    expected_bytes: int = 0


@record
class LeaseLast:
    """Client to master: grant a lease to append to the file, on its last chunk or on a new one. Answered by Leased.

    The last chunk is sealed first when it is ``full``, or when one of its servers is in ``exclude``. ``client`` is the
    requester, which is checked against the file's exclusive writer.
    """

    path: str
    writer: int
    exclude: tuple[int, ...] = ()
    full: int = -1
    client: str = ""
    #: If not negative: only extend the current lease on this chunk, for a write in progress. Nothing is sealed or added.
    renew: int = -1


@record
class Leased:
    """Master to client: write to this chunk through its primary, the first of ``servers``, until the lease ends."""

    chunk: int
    version: int
    servers: tuple[int, ...]
    until_ns: int


@record
class SealChunk:
    """Client to master: seal the chunk; bytes up to ``length_bytes`` are acknowledged. Answered by Done."""

    path: str
    chunk: int
    length_bytes: int
    #: Servers whose replica is missing some of the writes.
    failed: tuple[int, ...] = ()


@record
class BadReplica:
    """Client or chunk server to master: this replica is damaged. Answered by :class:`Done`."""

    chunk: int
    server: int
    by: str


@record
class Done:
    """Answer to a request or command: it was executed, and is durable."""


#: Error code of a chunk server that has no usable replica of the chunk.
NO_REPLICA = "no-replica"
#: Error code of a chunk server that has no replica of the chunk at all, not even a damaged one or one of another version.
NOT_STORED = "not-stored"


@record
class Failed:
    """Answer to a request or command: it cannot be executed. ``final``: a retry will not help.

    ``code``: as in :class:`feitian_sim.pangu.master.namespace.NamespaceError`.
    """

    reason: str
    final: bool = True
    code: str = ""


# --- chunk servers to the master ------------------------------------------------------------------


@dataclass(frozen=True, slots=True, eq=False)
class Holdings:
    """Chunk server to master: a report of the server's undamaged replicas, as parallel arrays.

    With ``first``, the server registers and reports all replicas. Later reports contain only the changed replicas.
    """

    server: int
    first: bool
    capacity_bytes: int
    used_bytes: int
    chunks: Ints
    versions: Ints
    lengths: Ints
    #: Chunks whose replica it had, and has no more.
    gone: Ints
    #: Number of replica changes that the report covers, including those reported before.
    changes: int
    working_disks: int = 1
    failed_disks: tuple[int, ...] = ()
    stops_all_writes: bool = False
    #: A time on the master's clock that was not after the report was made; None in a registration.
    made_ns: int | None = None

    @property
    def wire_bytes(self) -> int:
        """Message size in bytes: a header, one entry per replica, and half an entry per removed replica."""
        return _HEADER_BYTES + _BYTES_PER_ENTRY * len(self.chunks) + _BYTES_PER_ENTRY * len(self.gone) // 2


@dataclass(frozen=True, slots=True, eq=False)
class HoldingsRead:
    """Master to chunk server: reply to a chunk report, listing stale, surplus and orphaned replicas to drop."""

    drop: Ints
    #: The version in which each of them was reported. A replica that has a higher one by now is kept.
    versions: Ints
    #: The master's incarnation, by which a server notices a new one; 0 when the server must register first.
    incarnation: int
    #: Number of the server's replica changes that need not be reported again.
    changes: int = 0
    #: The time on the master's clock.
    now_ns: int = 0

    @property
    def wire_bytes(self) -> int:
        """Bytes on the wire."""
        return _HEADER_BYTES + _BYTES_PER_ENTRY * len(self.drop) // 2


@record
class Heartbeat:
    """Chunk server to master: a heartbeat with its disk usage. Answered by :class:`HeartbeatSeen`."""

    server: int
    used_bytes: int
    capacity_bytes: int
    working_disks: int = 1
    sent_ns: int = 0
    failed_disks: tuple[int, ...] = ()
    #: See :func:`feitian_sim.pangu.placement.room.stops_all_writes`.
    stops_all_writes: bool = False


@record
class HeartbeatSeen:
    """Master to chunk server: the heartbeat arrived; ``known`` is false when the server must register first."""

    known: bool
    incarnation: int
    #: The time on the master's clock.
    now_ns: int = 0


@dataclass(frozen=True, slots=True, eq=False)
class ReplicasGone:
    """Chunk server to master: these replicas are lost for good. Answered by :class:`Done`."""

    server: int
    cause: str
    chunks: Ints
    #: The server's space after the loss, so that the repairs do not go where there is none any more.
    space: Heartbeat | None = None

    @property
    def wire_bytes(self) -> int:
        """Message size in bytes: a header and half an entry per replica."""
        return _HEADER_BYTES + _BYTES_PER_ENTRY * len(self.chunks) // 2


@record
class HeatReport:
    """Chunk server to master: the number of reads of a chunk on this server within one time window.

    ``hot`` means that the reads are too many for one server. A server with a temporary copy also reports while the copy
    is being read. Answered by :class:`Done`.
    """

    server: int
    chunk: int
    reads: int
    hot: bool


# --- the operator to the master -------------------------------------------------------------------


@record
class ChangeMembership:
    """Operator to master: add these servers to the cluster, drain them, or decommission them.

    The command is applied to all servers at once, so that no data is moved between them. ``token`` identifies the
    command, so that a retry of an applied command is not rejected. ``again`` means that another caller may already have
    sent the command, so it is not rejected for servers where it is already in effect. Answered by
    :class:`MembershipChanged`.
    """

    servers: tuple[int, ...]
    action: Action
    token: str
    again: bool = False
    #: The fencing token of an elected operator; 0 for any other.
    epoch: int = 0

    @property
    def wire_bytes(self) -> int:
        """Message size in bytes: a header and one entry per server."""
        return _HEADER_BYTES + _BYTES_PER_ENTRY * len(self.servers)


@record
class MembershipChanged:
    """Master to operator: the command is applied and durable, except for ``rejected`` (servers with reasons)."""

    rejected: tuple[tuple[int, str], ...] = ()


@record
class AwaitRetirement:
    """Operator to master: reply once this draining server is empty and may be switched off.

    Answered by :class:`Done` at that time, or by :class:`Failed` if the server is not being drained or the drain is
    cancelled.
    """

    server: int

    @property
    def is_answered_later(self) -> bool:
        """See :class:`feitian_sim.kuafu.messages.Message`."""
        return True


@record
class SetReplicas:
    """Operator to master: add or retire temporary copies until each chunk of a file has ``count`` copies in all.

    Answered by :class:`Done` or :class:`Failed`. The copies expire unless it is repeated within ``pangu.hot.idle``.
    """

    path: str
    count: int


# --- the master's commands ------------------------------------------------------------------------


@record
class CloneChunk:
    """Master to a chunk server: fetch this chunk from ``source``. Answered by :class:`Cloned` or CloneFailed."""

    chunk: int
    version: int
    length_bytes: int
    source: int
    #: Bandwidth limit of the transfer, bits per second.
    rate_bps: int
    #: Whether it is the first half of a move: a replica elsewhere will be dropped after it.
    moving: bool = False
    #: Epoch of the master that commands: its fencing token.
    epoch: int = 0
    #: The chunks of its stripe, if pieces may share a machine: it must not share a disk with them.
    members: tuple[int, ...] = ()
    #: The server's disk on which its placement group belongs; -1 if the server chooses.
    disk: int = -1
    #: The data pieces of its code; 1 for a replica.
    data_count: int = 1
    #: The bandwidth that it shares with the other moves of each of its servers, and the least that these leave to it.
    #: Both may be 0 if it shares none.
    shared_bps: int = 0
    min_rate_bps: int = 0

    @property
    def purposes(self) -> tuple[str, ...]:
        """The purposes of its transfer in ``hardware.transferred``."""
        return (MOVE,) if self.moving else (REPAIR, REPAIR_READ)


@record
class Cloned:
    """Chunk server to master: the copy is complete and synced."""

    chunk: int
    version: int
    length_bytes: int
    #: Bytes transferred to the disk. Less than the length if a random access file has blocks that were never written.
    moved_bytes: int


@record
class CloneFailed:
    """Chunk server to master: the copy failed; ``source_damaged`` when the source says its replica is bad."""

    chunk: int
    reason: str
    source_damaged: bool = False
    #: Of work on a stripe: the other servers that failed it.
    at_fault: tuple[int, ...] = ()
    #: Of a backfill: whether the disk that the command names has no room.
    is_disk_full: bool = False


@record
class CopyHot:
    """Master to a chunk server: keep a temporary copy of this chunk. Answered by :class:`Cloned` or CloneFailed."""

    chunk: int
    version: int
    length_bytes: int
    source: int
    #: Epoch of the master that commands: its fencing token.
    epoch: int = 0
    #: Whether the server should have the copy already, and is to keep it as if it had been read now. The holder of a
    #: replica instead tells its readers to ask for the locations again.
    is_renewal: bool = False


#: The version that a drop command names for a chunk that will never get a new one, because it is sealed or deleted.
FINAL_VERSION = 2**63 - 1


@record
class DropReplicas:
    """Master to a chunk server: drop these replicas. Answered by :class:`Done`."""

    chunks: tuple[int, ...]
    #: The highest version to drop, for each chunk. A replica with a higher one is kept, and reported again.
    versions: tuple[int, ...]
    #: Epoch of the master that commands: its fencing token.
    epoch: int = 0

    @property
    def wire_bytes(self) -> int:
        """Bytes on the wire."""
        return _HEADER_BYTES + _BYTES_PER_ENTRY * len(self.chunks) // 2


@record
class NewVersion:
    """Master to a replica: raise the chunk's version; ``lease_until_ns`` is 0 except for the primary.

    Only a replica whose version is at least ``floor`` may accept. Answered by :class:`VersionTaken`, or by
    :class:`Failed` if the replica is older.
    """

    chunk: int
    version: int
    floor: int
    lease_until_ns: int
    #: Epoch of the master that commands: its fencing token.
    epoch: int = 0
    #: Whether a client may write to this replica itself, under this version, as long as the server's process runs.
    direct: bool = False


@record
class VersionTaken:
    """Chunk server to master: the replica has accepted ``version`` and is ``length_bytes`` long.

    ``was_ahead``: whether the replica's previous version was one that is not in the master's log.
    """

    chunk: int
    version: int
    length_bytes: int
    was_ahead: bool = False
