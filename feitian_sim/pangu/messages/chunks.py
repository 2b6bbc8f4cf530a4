"""Messages of the data path: between clients and chunk servers, and among chunk servers.

Bytes travel as separate flows; a message carries only their description (extents and their checksum). Messages to and
from the master are in ``messages``.
"""

from collections.abc import Sequence
from dataclasses import field, replace

from feitian_sim.hardware import Flow, TrafficClass
from feitian_sim.kernel import record
from feitian_sim.pangu.content.extents import Extent, flip_bits


class WritePipeline:
    """The data connection of one write, on which every replica sees the bytes arrive."""

    __slots__ = ("ended_ns", "flows")

    def __init__(self) -> None:
        #: The transfers that run, and the time of the last byte of those that are complete.
        self.flows: list[Flow] = []
        self.ended_ns = 0

    def compute_silence_ns(self, now_ns: int) -> int:
        """Return the time since the last byte; for a transfer that is stalled or has not started, since time 0."""
        is_moving = any(flow.rate_bytes_per_s > 0 for flow in self.flows)
        return 0 if is_moving else now_ns - self.ended_ns


@record
class OpenWrite:
    """Client to primary: open a write session at the chunk's end. Answered once earlier writers finish."""

    chunk: int
    version: int
    length_bytes: int
    #: Addresses of the other replicas, in the order in which the bytes will pass them.
    secondaries: tuple[str, ...]
    pipeline: WritePipeline | None = field(default=None, repr=False, compare=False)


@record
class WriteOpened:
    """Primary to client: the write session is open, and every replica has reserved space.

    ``disks``: the disks that will receive the data, the primary's first.
    """

    session: int
    disks: tuple[str, ...]
    #: Length of the chunk before this write: the offset of the new bytes.
    offset_bytes: int


@record
class WriteRefused:
    """Primary to client: the write is rejected. ``full``: use another chunk; ``failed``: the servers at fault."""

    reason: str
    full: bool = False
    failed: tuple[str, ...] = ()


@record
class CommitWrite:
    """Client to primary: the bytes have arrived at all replicas; make them part of the chunk."""

    session: int
    extents: tuple[Extent, ...]

    @property
    def wire_bytes(self) -> int:
        """Bytes on the wire: the headers plus 32 bytes per extent."""
        return 256 + 32 * len(self.extents)


@record
class WriteCommitted:
    """Primary to client: every replica has the bytes on its disk; the chunk has this length now."""

    length_bytes: int


@record
class Reserve:
    """Primary to secondary: reserve space for a write, and say on which disk."""

    chunk: int
    version: int
    #: Length that the chunk must have before the write: a replica that is shorter or longer may not take part.
    offset_bytes: int
    length_bytes: int
    pipeline: WritePipeline | None = field(default=None, repr=False, compare=False)


@record
class Reserved:
    """Secondary to primary: space is reserved on this disk."""

    disk: str


@record
class Apply:
    """Primary to secondary: add these bytes, which have arrived, at the end of the chunk, and sync."""

    chunk: int
    version: int
    offset_bytes: int
    extents: tuple[Extent, ...]
    #: Epoch of the master that granted the primary's lease.
    epoch: int = 0

    @property
    def wire_bytes(self) -> int:
        """Bytes on the wire: the headers plus 32 bytes per extent."""
        return 256 + 32 * len(self.extents)


@record
class Applied:
    """Secondary to primary: the bytes are on the disk."""

    length_bytes: int


@record
class Abort:
    """Primary to secondary: cancel a write and free the space reserved for it."""

    chunk: int
    version: int


@record
class AppendLog:
    """Client to replica: add this extent at the end of the chunk. Answered by :class:`LogAppended` or
    :class:`AppendRefused`.

    The data is in the message. ``crc``: the checksum of the extent, which is stored with it.
    """

    chunk: int
    version: int
    #: Offset in the chunk: an append that arrives out of order waits for its predecessors.
    offset_bytes: int
    extent: Extent
    crc: int

    has_idle_timeout = True

    @property
    def wire_bytes(self) -> int:
        """Bytes on the wire: the headers plus the data."""
        return 256 + self.extent.length_bytes

    @property
    def channel(self) -> int:
        """Each chunk has its own windows: the early appends of two logs could keep out each other's predecessors."""
        return self.chunk


@record
class LogAppended:
    """Replica to client: all bytes of the chunk up to this length are on the disk of ``server``."""

    server: int
    chunk: int
    length_bytes: int


@record
class AppendRefused:
    """Replica to client: the append is rejected. ``fenced``: the chunk is sealed, or its server has restarted."""

    server: int
    chunk: int
    reason: str
    fenced: bool = False


@record
class RaceEntry:
    """Part of a hedged or tied read request: its place among the requests that race to serve one read."""

    #: Number of the race, unique in the run, and of this request in it.
    race: int
    member: int
    #: The number of requests that the read takes without hedging or tying, and whether this is a further one.
    needed: int
    is_backup: bool
    #: Address and member number of each request that is notified when this one starts service.
    peers: tuple[tuple[str, int], ...] = ()
    #: The number of such notices that cancel this request; 0 if only its client can.
    cancel_after: int = 0


@record
class CancelRead:
    """One-way, to a replica: a tied request has started service, or (``is_final``) the client has its data."""

    race: int
    member: int
    is_final: bool = False


@record
class ReadCancelled:
    """Replica to client: the request was cancelled before it reached the disk."""


@record
class PullChunk:
    """Client or repairing server to a replica: send this part of the chunk."""

    chunk: int
    version: int
    offset_bytes: int
    #: Bytes wanted; fewer are sent when the chunk ends before. Negative: all.
    length_bytes: int
    #: Disk that the bytes go to at the reader, "" when they go to its memory.
    into_disk: str = ""
    #: Maximum rate of the transfer, bits per second; 0 for no limit.
    cap_bps: int = 0
    #: Share of a link beside other transfers of its class.
    weight: float = 1.0
    traffic_class: TrafficClass = "normal"
    #: Whether to send the extents that start in this part, each whole, and to check no others.
    records: bool = False
    entry: RaceEntry | None = None
    #: The number of separate places, from ``offset_bytes`` on, in which the bytes lie. Each costs a seek.
    parts: int = 1
    #: The bandwidth that it shares with other such transfers on each of the two servers; 0 for none.
    shared_bps: int = 0
    #: For measurement only: the transfer's purposes in ``hardware.transferred``, and a list that it joins with its chunk.
    purposes: tuple[str, ...] = ()
    flows: list[tuple[int, Flow]] | None = field(default=None, repr=False, compare=False)


@record
class ChunkPulled:
    """Replica to reader, after the data transfer: the extents that were sent and their stored checksum."""

    version: int
    length_bytes: int
    extents: Sequence[Extent]
    crc: int
    #: Bytes that were moved.
    moved_bytes: int
    #: Whether the chunk is read too often there: then the reader refreshes its locations from the master.
    hot: bool = False
    #: Offset in the chunk at which the extents start.
    offset_bytes: int = 0
    #: Bytes of the data that are in this message, and not in a flow before it.
    inline_bytes: int = 0

    @property
    def wire_bytes(self) -> int:
        """Bytes on the wire: the headers, 32 bytes per extent, and any inline data."""
        return 256 + 32 * len(self.extents) + self.inline_bytes

    def with_flipped_bits(self, uniform: float) -> ChunkPulled:
        """See :class:`~feitian_sim.kuafu.messages.Message`."""
        return replace(self, extents=flip_bits(self.extents, uniform))


@record
class PullRefused:
    """Replica to reader: there is no such chunk here, or not in this version, or it is damaged."""

    reason: str
    damaged: bool = False
