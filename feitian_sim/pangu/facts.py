"""Facts of Pangu. Times of tables are seconds; ``time_s`` is when the fact was published."""

from __future__ import annotations

from feitian_sim.kernel import Fact, fact

#: In ``run.unfinished``, the load of operations that the platform's own services have started.
SERVICES = "(services)"


@fact("pangu.operation")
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


@fact("pangu.server_dead", due_to="no pangu.heartbeat from {item.server}")
class ServerDead(Fact):
    """The master declared a silent chunk server dead; ``replicas`` are those that it was known to hold."""

    server: str
    replicas: int


@fact("pangu.server_returned")
class ServerReturned(Fact):
    """A chunk server registered; counts of its replicas that are good, stale (dropped) or surplus (dropped)."""

    server: str
    kept: int
    stale: int
    surplus: int


@fact("pangu.replicas_lost")
class ReplicasLost(Fact):
    """The master learned that replicas are gone from a server, and why: a silent server, a disk, damage."""

    server: str
    cause: str
    replicas: int


@fact("pangu.repair")
class Repair(Fact):
    """Missing replicas were restored; a batch restores several. ``copies_left`` counts before it.

    Of a piece of a stripe, ``copies_left`` is the fewest losses that would have destroyed data, and ``source`` is one of
    the servers that were read (``pangu.piece_rebuilt``).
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
    """At the end: the time for which a limit was binding, while the master knew of replicas to repair."""

    limit: str
    duration_ns: int


@fact("pangu.repair_failed")
class RepairFailed(Fact):
    """A clone did not succeed; it is tried again elsewhere."""

    chunk: int
    source: str
    target: str
    reason: str


@fact("pangu.chunk_unavailable")
class ChunkUnavailable(Fact):
    """The master knows no live replica of the chunk; one may come back with a server."""

    chunk: int


@fact("pangu.chunk_available")
class ChunkAvailable(Fact):
    """A chunk that was unavailable has a live replica again."""

    chunk: int


@fact("pangu.chunk_lost")
class ChunkLost(Fact):
    """Every replica of the chunk is gone for good."""

    chunk: int


@fact("pangu.corruption_found")
class CorruptionFound(Fact):
    """A replica's bytes do not match their checksum, or cannot be read; ``by`` is the server or client that noticed."""

    server: str
    chunk: int
    by: str


@fact("pangu.corruption_repaired")
class CorruptionRepaired(Fact):
    """The chunk of a damaged replica is whole again, and the damaged replica is gone."""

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
    """The active master's term ended: its process died, or another may have been elected."""

    machine: str
    epoch: int


@fact("pangu.master_ready")
class MasterReady(Fact):
    """An elected master serves, ``recovery_ns`` after its election; its state is that of ``records`` records."""

    machine: str
    records: int
    recovery_ns: int
    epoch: int


@fact("pangu.layout_surveyed", canonical=False)
class LayoutSurveyed(Fact):
    """Properties of the dataset's layout, as the survey finds them: shares of 1, and chunks."""

    chunks: int
    used_sd: float
    used_mean: float
    used_max: float
    max_fill: float
    usable: float
    copysets: int
    scatter_width: float
    least_scatter_width: int
    rack_loss: float
    rack_chunks: float
    two_rack_loss: float
    two_rack_chunks: float
    spare_racks: int
    grown: float
    usable_tb: float
    usd_per_tb_year: float
    moved_tb_usd: float


@fact("pangu.burst_surveyed", canonical=False)
class BurstSurveyed(Fact):
    """The risk when ``failures`` servers fail for good at one time: P(any loss) with its bounds."""

    failures: int
    any_loss: float
    low: float
    high: float
    counted: bool
    expected_chunks: float


@fact("pangu.redundancy", canonical=False)
class Redundancy(Fact):
    """Sampled: number of chunks with ``missing`` replicas missing, by ground truth.

    A stripe counts as one chunk, and its pieces as replicas.
    """

    missing: int
    chunks: int


@fact("pangu.short_chunks", canonical=False)
class ShortChunks(Fact):
    """Sampled, and emitted on change: number of under-replicated chunks on the disks of a server.

    For the servers that ``cluster.sample_machines`` names, also while they are down. The missing replica may be on any
    server. A piece of a stripe counts while the stripe is missing a piece.
    """

    server: str
    chunks: int


@fact("pangu.at_risk", canonical=False)
class AtRisk(Fact):
    """Whether any sealed chunk is missing a replica, or any stripe a piece, from ``since_ns`` on; by ground truth.

    A replica is missing if it is destroyed or corrupt, or if its chunk server is down, paused or cut off from the
    masters. The fact may be emitted before or after ``since_ns``. A run starts with full redundancy.
    """

    since_ns: int
    at_risk: bool


@fact("pangu.unserved", canonical=False)
class Unserved(Fact):
    """Number of chunks that cannot be read or decoded from ``since_ns`` on; replicas count as in ``pangu.at_risk``."""

    since_ns: int
    chunks: int


@fact("pangu.repair_queue", canonical=False)
class RepairQueue(Fact):
    """Sampled: chunks that wait for repair, and clones in progress."""

    queued: int
    running: int


@fact("pangu.stored", canonical=False, detail=True)
class ReplicaExtended(Fact):
    """A chunk server's disk holds more of a chunk, durably, under this version; ``length_bytes`` in all.

    ``crc``: the checksum of all that it holds now.
    """

    server: str
    chunk: int
    version: int
    length_bytes: int
    crc: int


@fact("pangu.chunk_told", canonical=False, detail=True)
class ChunkTold(Fact):
    """At the end: the holders of a sealed chunk according to the active master, and by ground truth.

    Servers are machines, separated by spaces. ``holders`` are up, and have the chunk whole and undamaged. ``promised``:
    whether a client got an acknowledgement for data in it. ``alternatives``: if the believed servers violate the
    placement policy, the servers of other racks that have room for a replica; otherwise empty.
    """

    chunk: int
    version: int
    believed: str
    holders: str
    living_servers: int
    promised: bool
    alternatives: str = ""


@fact("pangu.chunk_hot")
class ChunkHot(Fact):
    """A chunk is hot at one server, so another gets a temporary copy. ``served``: servers that had it."""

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
    """A client's operation was interrupted: from the first failed attempt until progress or its end.

    Progress means that data was read or is durable. A chunk lookup at the master does not end an interruption.
    """

    client: str
    load: str
    pause_ns: int


@fact("pangu.shortage", canonical=False)
class Shortage(Fact):
    """Sampled: missing replicas known to the master, over the chunks of all files, lost chunks included.

    ``replicas`` is counted in its table of locations. ``expected`` is its running balance: replicas found missing, less
    those that were restored, came back or were deleted. A new master emits none until all servers have reported.
    """

    replicas: int
    expected: int


@fact("pangu.survival", canonical=False)
class Survival(Fact):
    """At the end: sealed chunks in the namespace, and how many have no good replica on any disk that has not failed.

    Disks of machines that are down count: what is on them may come back. ``under_replicated``: chunks of files that
    are missing a replica on the machines that are up, or whose stripe is missing a piece; lost ones included.
    """

    chunks: int
    lost: int
    under_replicated: int


@fact("pangu.promises", canonical=False)
class Promises(Fact):
    """At the end, by ground truth: files with acknowledged data, and how many of them the cell has lost.

    ``lost_metadata`` counts files whose name or chunks are not in the master's durable log; ``lost_bytes`` files with an
    acknowledged extent that no working disk holds undamaged.
    """

    files: int
    lost_metadata: int
    lost_bytes: int
