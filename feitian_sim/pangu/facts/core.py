"""Facts published by Pangu. In tables, times are in seconds and ``time_s`` is the publication time."""

from feitian_sim.kernel import Fact, fact

#: In ``run.unfinished``, the load of operations that the platform's own services have started.
SERVICES = "(services)"
#: Purposes in ``hardware.transferred``.
REPAIR, REPAIR_READ, MOVE = "repair", "repair-read", "move"


@fact("pangu.operation", setup_ops=("create", "open", "make-directory"))
class Operation(Fact):
    """A client's operation ended.

    ``op`` is write, read, append, create, delete, undelete, rename, truncate, snapshot, open, close or make-directory.
    """

    client: str
    load: str
    op: str
    path: str
    size_bytes: int
    start_ns: int
    ok: bool
    error: str
    retries: int

    def find_served_load(self) -> str:
        """Return the load if the operation has succeeded, and is no part of its setup."""
        return self.load if self.ok and self.op not in self.setup_ops else ""


@fact("pangu.progress", canonical=False)
class Progress(Fact):
    """Sampled, unless both are 0: the bytes that have moved for a load's operations that have not succeeded.

    ``in_flight_bytes`` belong to running operations. ``abandoned_bytes`` is the total of those that have failed or lost
    their client. A byte counts once, however many replicas, fragments or attempts carry it. A sample is also taken
    when a fault starts or ends.
    """

    load: str
    op: str
    in_flight_bytes: int
    abandoned_bytes: int


@fact("pangu.cluster_full", canonical=False)
class ClusterFull(Fact):
    """A new chunk found no place, and ``full`` of the ``servers`` that accept chunks had no room for it.

    Emitted once by each master. The batched model emits it at the end of the sampling interval at the latest.
    """

    full: int
    servers: int


@fact("pangu.server_dead", due_to="no pangu.heartbeat from {item.server}")
class ServerDead(Fact):
    """The master declared a silent chunk server dead; ``replicas`` counts the server's known replicas."""

    server: str
    replicas: int


@fact("pangu.server_returned")
class ServerReturned(Fact):
    """A chunk server registered; its good replicas were kept, and stale or surplus ones were dropped."""

    server: str
    kept: int
    stale: int
    surplus: int


@fact("pangu.replicas_lost")
class ReplicasLost(Fact):
    """The master learned that a server's replicas are lost.

    ``cause`` is an unresponsive server, a failed disk or data corruption.
    """

    server: str
    cause: str
    replicas: int


@fact("pangu.missing_replicas_found")
class MissingReplicasFound(Fact):
    """A new master found that ``chunks`` miss replicas. Its predecessor may not have learned of their loss."""

    chunks: int


@fact("pangu.repair")
class Repair(Fact):
    """Missing replicas were restored, possibly several in one batch.

    ``copies_left`` is the number of copies before the repair. For an erasure-coded fragment, it is the smallest number of
    further losses that would have destroyed data, and ``source`` is one of the servers that were read
    (``pangu.piece_rebuilt``). ``size_bytes`` omits blocks of a random access file that were never written: they are not
    copied.
    """

    chunk: int
    chunks: int
    copies_left: int
    source: str
    target: str
    size_bytes: int
    queued_ns: int
    started_ns: int


@fact("pangu.repair_limited", canonical=False)
class RepairLimited(Fact):
    """Emitted at the end of a run: how long repairs that the master knew were needed waited for one reason.

    The ``limit`` named ``running`` is the rest of their time, in which copies ran.
    """

    limit: str
    duration_ns: int


@fact("pangu.backfill_blocked", canonical=False)
class BackfillBlocked(Fact):
    """Emitted at the end of a run, for each cause: so many placement groups miss pieces that they cannot restore.

    ``full_disk``: the disk without room for which most of their pieces wait, or empty. ``used``: its used share.
    """

    groups: int
    reason: str
    full_disk: str
    used: float


@fact("pangu.repair_conditions", canonical=False)
class RepairConditions(Fact):
    """Emitted at the end of a run: the servers that a whole chunk or stripe needs, and the waits for a silent one."""

    min_servers: int
    timeout_ns: int
    scan_ns: int
    delay_ns: int


@fact("pangu.repair_failed")
class RepairFailed(Fact):
    """Copying a replica for repair failed; the copy is retried elsewhere."""

    chunk: int
    source: str
    target: str
    reason: str


@fact("pangu.chunk_unavailable")
class ChunkUnavailable(Fact):
    """The master knows of no live replica of the chunk; a returning server may still bring a replica back."""

    chunk: int


@fact("pangu.chunk_available")
class ChunkAvailable(Fact):
    """A chunk that was unavailable has a live replica again."""

    chunk: int


@fact("pangu.chunk_lost")
class ChunkLost(Fact):
    """Every replica of a sealed chunk with data is gone for good. An open or empty chunk is only reported unavailable."""

    chunk: int


@fact("pangu.corruption_found")
class CorruptionFound(Fact):
    """A replica's bytes do not match their checksum, or cannot be read; ``by`` is the server or client that noticed."""

    server: str
    chunk: int
    by: str


@fact("pangu.corruption_repaired")
class CorruptionRepaired(Fact):
    """A chunk with a damaged replica is fully replicated again, and the damaged replica was removed."""

    server: str
    chunk: int


@fact("pangu.wrong_bytes")
class WrongBytes(Fact):
    """A client was given bytes that are not what was acknowledged. This must never happen."""

    client: str
    path: str
    chunk: int


@fact("pangu.master_stopped")
class MasterStopped(Fact):
    """The active master's term ended: its process died, or another master may have been elected."""

    machine: str
    epoch: int


@fact("pangu.master_ready")
class MasterReady(Fact):
    """A newly elected master started serving, ``recovery_ns`` after its election.

    ``records`` is the number of log records applied to its state.
    """

    machine: str
    records: int
    recovery_ns: int
    epoch: int


@fact("pangu.layout_surveyed", canonical=False)
class LayoutSurveyed(Fact):
    """Results of the survey of the dataset's layout, as fractions (0 to 1) and counts."""

    used_sd: float
    used_max: float
    disk_max: float
    copysets: int
    scatter_width: float
    rack_loss: float
    two_rack_loss: float
    spare_racks: int
    grown: float


@fact("pangu.burst_surveyed", canonical=False)
class BurstSurveyed(Fact):
    """Probability of any data loss, with bounds, if ``failures`` servers fail permanently at once."""

    failures: int
    any_loss: float
    low: float
    high: float
    counted: bool
    expected_chunks: float


@fact("pangu.redundancy", canonical=False)
class Redundancy(Fact):
    """Sampled: number of chunks with ``missing`` replicas missing, by ground truth and as in :class:`AtRisk`.

    An erasure-coded stripe counts as one chunk, and its fragments as replicas.
    """

    missing: int
    chunks: int


@fact("pangu.redundancy_changed", canonical=False)
class RedundancyChanged(Fact):
    """The counts of :class:`Redundancy` from ``since_ns`` on, at each change of the degraded chunks.

    The rows of one change start with ``missing`` = 0, and may omit the other counts that are 0. The batched model emits
    them at each change of the cluster, but not at each repair.
    """

    since_ns: int
    missing: int
    chunks: int


@fact("pangu.short_chunks", canonical=False)
class ShortChunks(Fact):
    """Number of under-replicated chunks on a server's disks; sampled, and also emitted on change.

    Emitted for the servers listed in ``cluster.sample_machines``, even while they are down. The missing replica may be on
    any server. An erasure-coded fragment counts while its stripe is incomplete.
    """

    server: str
    chunks: int


@fact("pangu.at_risk", canonical=False)
class AtRisk(Fact):
    """The number of sealed chunks and stripes below full redundancy from ``since_ns`` on, by ground truth.

    A replica is missing if it is destroyed or corrupt, or if its chunk server is down, paused or cut off from the
    masters. The fact may be emitted before or after ``since_ns``. A run starts with full redundancy.
    ``critical_groups``: those that one more loss can destroy, or that cannot be read in full. The batched model merges
    the steps between two changes of the cluster, and keeps the peaks, the zeros and the integral of ``critical_groups``.
    """

    since_ns: int
    groups: int
    critical_groups: int


@fact("pangu.unserved", canonical=False)
class Unserved(Fact):
    """Number of chunks that cannot be read or decoded from ``since_ns`` on; replicas count as in ``pangu.at_risk``.

    That includes the chunks of placement groups that block below ``pangu.min_pieces``.
    """

    since_ns: int
    chunks: int


@fact("pangu.below_minimum", canonical=False)
class BelowMinimum(Fact):
    """From ``since_ns`` on, ``pangu.min_pieces`` blocked data that could be read, or a write that could be stored.

    Only the first case of each is emitted; for writes, by each master.
    """

    since_ns: int


@fact("pangu.repair_queue", canonical=False)
class RepairQueue(Fact):
    """Sampled: the number of chunks waiting for repair, and of repair copies in progress."""

    queued: int
    running: int


@fact("pangu.stored", canonical=False, detail=True)
class ReplicaExtended(Fact):
    """A chunk server durably extended its replica of a chunk to ``length_bytes``, under ``version``.

    ``crc`` is the checksum of the whole replica after the write.
    """

    server: str
    chunk: int
    version: int
    length_bytes: int
    crc: int


@fact("pangu.chunk_status", canonical=False, detail=True)
class ChunkStatus(Fact):
    """Emitted at the end of a run: a sealed chunk's believed and actual replica locations.

    Servers are given as machine names, separated by spaces. ``believed`` are the servers that the active master lists.
    ``holders`` are up and have a complete, undamaged replica. ``promised``: whether a client got an acknowledgement for
    data in the chunk. ``alternatives``: if the believed servers violate the placement policy, the servers of other racks
    that have room for a replica; otherwise empty. ``excluded``: the servers that still store a replica of a random access
    file whose writer has continued without it. ``blocked``: the replicas that are missing because the backfill of the
    chunk's placement group is blocked.
    """

    chunk: int
    version: int
    believed: str
    holders: str
    live_servers: int
    promised: bool
    alternatives: str = ""
    excluded: str = ""
    blocked: int = 0


@fact("pangu.chunk_hot")
class ChunkHot(Fact):
    """A chunk is hot on ``server``, so ``target`` gets a temporary copy.

    ``served`` is the number of servers that already had the chunk.
    """

    chunk: int
    server: str
    reads: int
    target: str
    served: int


@fact("pangu.hot_copy_made")
class HotCopyMade(Fact):
    """A temporary copy of a hot chunk is readable; it was requested at ``since_ns``."""

    chunk: int
    source: str
    target: str
    size_bytes: int
    since_ns: int


@fact("pangu.hot_copy_dropped")
class HotCopyDropped(Fact):
    """A temporary copy was no longer read, and its server dropped it."""

    chunk: int
    server: str


@fact("pangu.client_paused")
class ClientPaused(Fact):
    """A client's operation stalled, from its first failed attempt until it made progress or ended.

    Progress means that data was read or became durable. A chunk lookup at the master does not end a stall.
    """

    client: str
    load: str
    pause_ns: int


@fact("pangu.shortage", canonical=False)
class Shortage(Fact):
    """Sampled: number of replicas that the master knows are missing, including those of lost chunks.

    The count covers the chunks of all files. ``replicas`` is counted from the master's location table. ``expected`` is
    the master's running total: replicas found missing, minus those that were restored, came back or were deleted. A new
    master does not emit this fact until all servers have reported.
    """

    replicas: int
    expected: int


@fact("pangu.survival", canonical=False)
class Survival(Fact):
    """Emitted at the end of a run: the number of sealed chunks in the namespace, and how many are lost.

    A chunk is lost if no working disk has a good replica. Disks of machines that are down count as working, because their
    data may come back. ``under_replicated``: chunks of files that are missing a replica, as in :class:`AtRisk`, or
    whose stripe is missing a fragment; lost chunks are included. An open chunk counts, in all three numbers, only if
    acknowledged bytes of it are lost. An empty chunk is never lost.
    """

    chunks: int
    lost: int
    under_replicated: int


@fact("pangu.acknowledged_files", canonical=False)
class AcknowledgedFiles(Fact):
    """Emitted at the end of a run: the number of files with acknowledged data, and how many were lost.

    The counts are ground truth. ``lost_metadata`` counts files whose name or chunks are not in the master's durable log.
    ``lost_bytes`` counts files with an acknowledged extent that no working disk holds undamaged.
    """

    files: int
    lost_metadata: int
    lost_bytes: int


@fact("pangu.raced_read", canonical=False)
class RacedRead(Fact):
    """A request of a client that hedges or ties its reads started service at a chunk server, or was cancelled there.

    The requests of one read share ``race``; without hedging or tying it would take ``needed`` requests.
    ``disk_bytes`` is 0 if the request was cancelled or served from memory.
    """

    server: str
    race: int
    needed: int
    is_backup: bool
    cancelled: bool
    disk_bytes: int


@fact("pangu.page_cache_use", canonical=False)
class PageCacheUse(Fact):
    """The reads that the chunk servers' page caches have served and missed since the last sample, if any."""

    hits: int
    misses: int
