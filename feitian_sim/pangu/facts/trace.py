"""Trace facts of Pangu, for checkers. They are built only if subscribed to, and are not part of digests.

Servers are given as machine names, separated by spaces. ``content`` lists extents in order, separated by spaces, each as
``writer#sequence+offset:length``, followed by ``=value`` in hexadecimal if the extent has a value.
"""

from collections.abc import Iterable
from urllib.parse import quote_from_bytes

from feitian_sim.kernel import Fact, fact
from feitian_sim.kernel.names import join_names
from feitian_sim.pangu.content.extents import Extent


def format_content(extents: Iterable[Extent]) -> str:
    """Format extents as the ``content`` string of a trace fact."""
    return join_names(map(_format_extent, extents))


def _format_extent(extent: Extent) -> str:
    value = f"={extent.value.hex()}" if extent.value else ""
    return f"{extent.writer}#{extent.sequence}+{extent.offset_bytes}:{extent.length_bytes}{value}"


@fact("pangu.lease_taken", canonical=False, detail=True)
class LeaseTaken(Fact):
    """A chunk server's process has become the primary of a chunk under this version, until the lease ends."""

    server: str
    chunk: int
    version: int
    until_ns: int


@fact("pangu.write_session_started", canonical=False, detail=True)
class WriteSessionStarted(Fact):
    """A chunk's primary replica has started a write session."""

    server: str
    chunk: int
    version: int


@fact("pangu.lease_granted", canonical=False, detail=True)
class LeaseGranted(Fact):
    """The master has granted a lease; ``servers`` hold replicas of this version, the primary first."""

    epoch: int
    chunk: int
    version: int
    servers: str
    until_ns: int


@fact("pangu.write_committed", canonical=False, detail=True)
class WriteAcknowledged(Fact):
    """A primary has acknowledged a write that ends at ``length_bytes``; ``leading``: its lease has not expired."""

    server: str
    chunk: int
    version: int
    length_bytes: int
    leading: bool


@fact("pangu.chunk_closed", canonical=False, detail=True)
class ChunkClosed(Fact):
    """The master has sealed a chunk at this length; these servers hold all of it."""

    chunk: int
    length_bytes: int
    servers: str


@fact("pangu.record_chosen", canonical=False, detail=True)
class RecordChosen(Fact):
    """A master has applied record number ``index`` of the log.

    ``op`` is create, directory, delete, rename, add, seal, blocks (a chunk is sealed whose blocks can be overwritten),
    abandon, raise, mode, truncate, snapshot, writer, finish, reserve, stripe, home or reject. ``path``, ``other`` (the
    kind of a new file, the new path, the mode, the writer, or the chunks of a stripe), ``chunk`` (or server) and
    ``number`` (length, version, zone, count, or a bit mask of the pieces that a writer left out) are the record's fields.
    """

    member: str
    index: int
    op: str
    path: str
    other: str
    chunk: int
    number: int


@fact("pangu.tree_status", canonical=False, detail=True)
class TreeStatus(Fact):
    """A hash of a master's state after ``records`` records.

    ``sum`` is the XOR of the 64-bit BLAKE2b hashes of these lines: ``d PATH`` for each directory; ``f PATH CHUNK
    CHUNK...`` for each file, with ``CHUNK:BYTES`` for a partly truncated chunk; and ``c CHUNK VERSION LENGTH`` for each
    chunk, once per file that references it, with length -1 while the chunk is open. The preloaded dataset is left out.
    """

    member: str
    records: int
    sum: int
    reason: str


@fact("pangu.replica_dropped", canonical=False, detail=True)
class ReplicaDropped(Fact):
    """A server removes a replica on the master's command.

    ``needed``: the chunk is part of a file, and sealed. ``good``: the replica was undamaged, whole and of the right
    version. ``others``: how many good replicas there are elsewhere, on disks that have not failed.
    """

    server: str
    chunk: int
    needed: bool
    good: bool
    others: int


@fact("pangu.drop_requested", canonical=False, detail=True)
class DropRequested(Fact):
    """The master of ``epoch`` has commanded ``server`` to drop its replica of a sealed chunk.

    ``version`` and ``length_bytes`` describe the chunk. ``wanted``: the number of copies that the chunk should have.
    ``listed``: the servers that the master lists for it afterwards, except those declared dead. ``is_new``: the master
    discards a copy that it has just requested. ``named``: for a random access file, the servers that accepted the version
    according to the log; all other replicas are stale.
    """

    epoch: int
    server: str
    chunk: int
    version: int
    length_bytes: int
    is_coded: bool
    wanted: int
    listed: str
    is_new: bool
    named: str


@fact("pangu.chunk_issued", canonical=False, detail=True)
class ChunkIssued(Fact):
    """The master of ``epoch`` has given a new chunk number to a file, a writer or an encoder. It may repeat that."""

    epoch: int
    chunk: int


@fact("pangu.master_notified", canonical=False, detail=True)
class MasterNotified(Fact):
    """The master of ``epoch`` received a server's report: it has replicas of these chunks, or has lost them."""

    epoch: int
    server: str
    chunks: str
    are_lost: bool


@fact("pangu.replica_held", canonical=False, detail=True)
class ReplicaHeld(Fact):
    """The state and content of one replica on disk.

    ``reason``: the chunk was just ``sealed``, the replica was just ``copied``, a replica is about to be ``dropped``, or
    the run has ``ended``. ``is_sound``: the replica is readable, matches its checksums and is not quarantined.
    ``is_listed``: at the end of the run, the active master gives this location to clients. ``content`` is empty for a
    random access file.
    """

    server: str
    chunk: int
    reason: str
    version: int
    length_bytes: int
    is_sound: bool
    is_listed: bool
    has_blocks: bool
    content: str


@fact("pangu.drop_surveyed", canonical=False, detail=True)
class DropSurveyed(Fact):
    """The actual state of a chunk's replicas at the time of a :class:`DropRequested`.

    ``good`` and ``damaged`` list the servers whose replica has the right version and length; ``stale`` lists the other
    holders.
    """

    good: str
    damaged: str
    stale: str


@fact("pangu.replicas_vanished", canonical=False, detail=True)
class ReplicasVanished(Fact):
    """A disk has failed or was wiped, destroying the server's replicas of these chunks."""

    server: str
    chunks: str


@fact("pangu.report_made", canonical=False, detail=True)
class ReportMade(Fact):
    """A chunk server has made a report for the master, which names its replicas of these chunks as good."""

    server: str
    chunks: str


@fact("pangu.read_without_disk", canonical=False, detail=True)
class ReadWithoutDisk(Fact):
    """A chunk server served a read without disk I/O, from its page cache, its journal's tail or an unwritten range."""

    server: str
    size_bytes: int


@fact("pangu.replica_served", canonical=False, detail=True)
class ReplicaServed(Fact):
    """A chunk server hands out bytes that it has read at ``read_ns``, to a client or to another server.

    ``is_sound``: they match the checksums that go with them. ``content`` is empty for a random access file.
    """

    server: str
    chunk: int
    reader: str
    read_ns: int
    is_sound: bool
    content: str


@fact("pangu.blocks_held", canonical=False, detail=True)
class BlocksHeld(Fact):
    """The durable block values of an intact, current replica of a random access file, from block ``first`` on."""

    server: str
    path: str
    first: int
    contents: str


@fact("pangu.replicas_status", canonical=False, detail=True)
class ReplicasStatus(Fact):
    """Emitted at the end of a run: a registered server's replica count, and its orphaned replicas."""

    server: str
    replicas: int
    orphans: str
    #: If all orphans are quarantined as damaged: the interval at which the server reminds the master of them; else 0.
    report_every_ns: int = 0


@fact("pangu.space_status", canonical=False, detail=True)
class SpaceStatus(Fact):
    """Emitted at the end of a run: a server's used space, and the total size of its replicas.

    Emitted only if the copying of hot chunks is disabled.
    """

    server: str
    used_bytes: int
    replica_bytes: int


@fact("pangu.clone_requested", canonical=False, detail=True)
class CloneRequested(Fact):
    """The master has sent the command to repair a replica.

    The counts include this clone; the ``max_...`` fields are their limits. ``instead`` is a chunk with fewer copies that
    could have been repaired from this source to this target instead, or -1 if there was none.
    """

    epoch: int
    chunk: int
    copies_left: int
    source: str
    target: str
    from_source: int
    into_target: int
    running: int
    max_from_source: int
    max_into_target: int
    max_running: int
    instead: int
    #: Slots of all servers that the master counts as taken, and those that its running clones need.
    slots_taken: int
    slots_used: int


@fact("pangu.clone_stored", canonical=False, detail=True)
class CloneStored(Fact):
    """A server has stored a cloned replica; ``took_ns`` is the duration of the transfer."""

    server: str
    chunk: int
    size_bytes: int
    took_ns: int
    max_bps: int


@fact("pangu.scrub_started", canonical=False, detail=True)
class ScrubStarted(Fact):
    """A chunk server's process has started to scrub its replicas, each once in a period."""

    server: str
    every_ns: int


@fact("pangu.damage_noticed", canonical=False, detail=True)
class DamageNoticed(Fact):
    """A chunk server has found its own replica damaged, and no longer serves it."""

    server: str
    chunk: int


@fact("pangu.bytes_sent", canonical=False, detail=True)
class BytesSent(Fact):
    """A client is about to write these extents into a chunk."""

    client: str
    chunk: int
    content: str


@fact("pangu.bytes_acknowledged", canonical=False, detail=True)
class BytesAcknowledged(Fact):
    """A client got the acknowledgement of these extents, at this offset of the chunk."""

    client: str
    chunk: int
    offset_bytes: int
    content: str


@fact("pangu.write_completed", canonical=False, detail=True)
class WriteCompleted(Fact):
    """A client takes a chunk or a stripe for written. ``ends``: each of its chunks as ``chunk:end of the write``.

    ``minimum``: the replicas or pieces that the scenario requires of a write.
    """

    client: str
    ends: str
    minimum: int


@fact("pangu.chunk_read", canonical=False, detail=True)
class ChunkRead(Fact):
    """A client has read a chunk; ``content``: all that the replica holds.

    If it has read records, they start at or after ``offset_bytes`` and before ``end_bytes`` (-1: to the end).
    """

    client: str
    path: str
    chunk: int
    started_ns: int
    content: str
    offset_bytes: int = 0
    end_bytes: int = -1


@fact("pangu.log_appended", canonical=False, detail=True)
class LogRecordAcknowledged(Fact):
    """The writer of a log has got the acknowledgement of a record, at this offset of the file."""

    writer: str
    path: str
    offset_bytes: int
    content: str


@fact("pangu.records_read", canonical=False, detail=True)
class RecordsRead(Fact):
    """A client has read the records of a file that start from ``offset_bytes`` to before ``end_bytes`` (-1: the end)."""

    client: str
    path: str
    started_ns: int
    content: str
    offset_bytes: int = 0
    end_bytes: int = -1


@fact("pangu.file_read", canonical=False, detail=True)
class FileRead(Fact):
    """A client has read a file from ``offset_bytes`` to before ``end_bytes`` (-1: the end), and got ``size_bytes``."""

    client: str
    path: str
    started_ns: int
    size_bytes: int
    offset_bytes: int = 0
    end_bytes: int = -1


def format_block_values(values: Iterable[bytes]) -> str:
    """Format block values for a trace fact: URL-quoted, separated by spaces, with ``(zeros)`` for an empty one."""
    return " ".join([quote_from_bytes(value) or "(zeros)" for value in values])


@fact("pangu.blocks_sent", canonical=False, detail=True)
class BlocksSent(Fact):
    """A client is about to write these values into a random access file, from block ``first`` on.

    ``holder`` is the client name plus a file handle number. ``number`` counts the writes made through that handle.
    """

    holder: str
    path: str
    number: int
    first: int
    contents: str


@fact("pangu.replicas_addressed", canonical=False, detail=True)
class ReplicasAddressed(Fact):
    """A client sends blocks of a random access file to the chunk servers at ``addresses``, separated by spaces."""

    path: str
    addresses: str


@fact("pangu.blocks_written", canonical=False, detail=True)
class BlocksWritten(Fact):
    """A write to a random access file was acknowledged."""

    holder: str
    path: str
    number: int


@fact("pangu.blocks_flushed", canonical=False, detail=True)
class BlocksFlushed(Fact):
    """Every write to a random access file that was acknowledged before ``started_ns`` is durable."""

    holder: str
    path: str
    started_ns: int


@fact("pangu.blocks_read", canonical=False, detail=True)
class BlocksRead(Fact):
    """A client has read these values from block ``first`` on."""

    holder: str
    path: str
    started_ns: int
    first: int
    contents: str


@fact("pangu.blocks_opened", canonical=False, detail=True)
class BlocksOpened(Fact):
    """A client has opened a random access file; ``is_new``: it has created it.

    ``fence``: the directory that names the client's generation, if any. Later generations sort after earlier ones.
    """

    holder: str
    path: str
    is_new: bool
    fence: str = ""


@fact("pangu.drain_status", canonical=False, detail=True)
class DrainStatus(Fact):
    """For checkers: the most servers per chunk or stripe, and the delay before a drained machine powers off."""

    width: int
    linger_ns: int


@fact("pangu.placement_made", canonical=False, detail=True)
class PlacementMade(Fact):
    """A replica or piece was placed on ``server``; ``cause`` is preload, write, coding, repair or move.

    ``broken``: the limit of the spread rule that this exceeds, or empty. ``legal``: if so, the available servers that
    would have kept the rule. A new chunk or stripe has one fact, about the first server that exceeds a limit.
    """

    chunk: int
    cause: str
    server: str
    broken: str
    legal: str


@fact("pangu.pieces_on_disks", canonical=False, detail=True)
class PiecesOnDisks(Fact):
    """The disk of each piece of a stripe, after its piece ``chunk`` was stored; only if pieces may share a machine."""

    chunk: int
    disks: str


@fact("pangu.acknowledged_loss", canonical=False, detail=True)
class AcknowledgedLoss(Fact):
    """Emitted at the end of a run, for each loss that ``pangu.acknowledged_files`` counts.

    ``lost``: ``bytes`` (no disk holds them) or ``metadata`` (the masters' durable log lacks the name or the chunk).
    ``chunks``: the lost chunk or, if it is coded, all chunks of its stripe; empty if the name is lost. ``has_blocks``:
    the chunk belongs to a random access file. ``log_disks``: the masters' disks. Lists are separated by spaces.
    """

    path: str
    lost: str
    chunks: str
    has_blocks: bool
    log_disks: str
    has_master: bool


@fact("pangu.damage_surveyed", canonical=False, detail=True)
class DamageSurveyed(Fact):
    """Emitted at each inspection: the chunks of files that a fault has ever damaged, or whose stripe it has damaged.

    ``chunks`` has one line for each file and chunk: the machines whose disks hold a good replica, separated by spaces,
    then a colon and the path.
    """

    chunks: str


def parse_damaged_chunks(what: str) -> list[int]:
    """Return the chunks that the ``what`` of a ``hardware.disk_damaged`` fact names; none if it names other data."""
    return [int(word) for word in what.split() if word.isdigit()] if what.startswith("chunk") else []
