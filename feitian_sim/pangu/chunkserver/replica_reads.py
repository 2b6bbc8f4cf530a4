"""Reads of replicas, for clients and for repair: the checksum is verified, then the bytes are streamed.

The server checks its CRC-32C over what it is about to send, so that it never sends damaged bytes. Instead it rejects the
read, and reports the bad replica to the master. The answer carries the extents and their stored checksum, so that the
reader can check what came over the network.

A client that reads records gets only those that start in the requested range, and only they are checked. Small reads of
the class online return their data inline in the answer; the disk's cost is the same either way. Background reads, such
as those of repairs, bypass the page cache.
"""

from collections.abc import Callable, Sequence
from functools import partial
from typing import Protocol

from feitian_sim.hardware import DataCenter, Disk
from feitian_sim.kernel import record
from feitian_sim.kuafu import Endpoint, IncomingCall
from feitian_sim.pangu.chunkserver.page_cache import PageCaches
from feitian_sim.pangu.chunkserver.read_cancellation import ReadCancellation
from feitian_sim.pangu.content.extents import Extent, compute_checksum, sum_extent_bytes
from feitian_sim.pangu.content.stored_extents import StoredExtents
from feitian_sim.pangu.facts.trace import ReplicaServed, format_content
from feitian_sim.pangu.messages.chunks import ChunkPulled, PullChunk, PullRefused
from feitian_sim.pangu.messages.permissions import READ_CHUNK

#: Reads of more bytes are flows: as kuafu.bulk_above, above which a message is a flow anyway.
INLINE_BYTES = 256 << 10


@record
class Stored:
    """A replica as read from disk, with the result of its integrity check."""

    disk: Disk
    version: int
    length_bytes: int
    extents: Sequence[Extent]
    #: The checksum stored beside the bytes.
    crc: int
    #: Whether the bytes can be read and agree with the checksum.
    sound: bool
    #: Whether the bytes can be read at all; those of a replica that was quarantined are not.
    readable: bool = True
    #: Offset in the chunk at which the extents start.
    offset_bytes: int = 0

    def select_range(self, start_bytes: int, length_bytes: int) -> Stored:
        """Return the extents that start in a byte range, with their checksum. A negative length means to the end."""
        end_bytes = self.length_bytes if length_bytes < 0 else start_bytes + length_bytes
        extents = self.extents if isinstance(self.extents, StoredExtents) else StoredExtents(self.extents)
        offset_bytes, selected, sound = extents.select_range(start_bytes, end_bytes)
        sound = self.sound or (self.readable and sound and extents is self.extents)
        return Stored(
            self.disk,
            self.version,
            self.length_bytes,
            selected,
            compute_checksum(selected),
            sound,
            self.readable,
            offset_bytes,
        )


def reply_bps(endpoint: Endpoint, call: IncomingCall) -> int:
    """The rate of the slower NIC between a server and its caller, in bits per second; 0 within one machine."""
    return 0 if call.machine is endpoint.machine else min(endpoint.machine.config.nic, call.machine.config.nic)


class ReadableReplicas(Protocol):
    """Interface of the replicas from which reads are served."""

    def get_stored(self, chunk: int) -> Stored | None:
        """Return the replica of ``chunk`` with its integrity status, or None if there is none."""
        ...


class ReadCounter(Protocol):
    """Interface of the per-chunk read counter, used if temporary copies of hot chunks are enabled."""

    def read(self, chunk: int) -> None:
        """Count a read of a chunk."""
        ...

    def is_hot(self, chunk: int) -> bool:
        """Whether the chunk's read count on this server has reached the hot threshold."""
        ...


class ReplicaReads:
    """Serves the reads of one chunk-server process."""

    def __init__(
        self,
        endpoint: Endpoint,
        replicas: ReadableReplicas,
        datacenter: DataCenter,
        on_damage: Callable[[int], object],
        cancellation: ReadCancellation,
        request_ns: int,
        counter: ReadCounter | None = None,
        caches: PageCaches | None = None,
    ) -> None:
        self._endpoint = endpoint
        self._replicas = replicas
        self._datacenter = datacenter
        self._on_damage = on_damage
        self._cancellation = cancellation
        # Time spent on each request before the first byte.
        self._request_ns = request_ns
        self._counter = counter
        self._caches = caches
        # Small reads in progress, each with its disk.
        self._small: dict[IncomingCall, Disk] = {}
        # For checkers only: when the replica was read for each request that waits for the CPU.
        self._read_ns: dict[IncomingCall, int] = {}
        self._is_traced = endpoint.sim.facts.wants(ReplicaServed)
        endpoint.serve(PullChunk, self._serve, READ_CHUNK)

    def _serve(self, call: IncomingCall) -> None:
        request: PullChunk = call.message
        if self._counter is not None and (request.entry is None or not request.entry.is_backup):
            self._counter.read(request.chunk)
        stored = self._replicas.get_stored(request.chunk)
        if stored is not None and request.records:
            stored = stored.select_range(request.offset_bytes, request.length_bytes)
        if stored is None or stored.version < request.version:
            call.reply(PullRefused("no replica of this version here"))
        elif stored.disk.read_fails():
            # The bytes may be good: the reader goes elsewhere, and one error leads to no repair.
            call.reply(PullRefused("the disk failed to read it"))
        elif not stored.sound:
            call.reply(PullRefused("the replica here is damaged", damaged=True))
            self._on_damage(request.chunk)
        elif self._request_ns:
            if self._is_traced:
                self._read_ns[call] = self._endpoint.now_ns
            self._endpoint.machine.cpu.delay(
                self._request_ns, self._endpoint.owner, self._stream_replica, call, request, stored
            )
        else:
            self._stream_replica(call, request, stored)

    def _stream_replica(
        self, call: IncomingCall, request: PullChunk, stored: Stored, *, is_positioned: bool = False
    ) -> None:
        if request.parts > 1 and not is_positioned:
            if self._is_traced:
                self._read_ns.setdefault(call, self._endpoint.now_ns)
            stream = partial(self._stream_replica, call, request, stored, is_positioned=True)
            stored.disk.position(
                request.parts - 1, self._endpoint.owner, stream, partial(self._on_transfer_failed, call, None)
            )
            return
        left_bytes = max(0, stored.length_bytes - request.offset_bytes)
        size_bytes = left_bytes if request.length_bytes < 0 else min(left_bytes, request.length_bytes)
        if request.records:
            size_bytes = sum_extent_bytes(stored.extents)
        place = (request.chunk, stored.offset_bytes if request.records else request.offset_bytes)
        disk_bytes, caches = size_bytes, self._caches if size_bytes and request.traffic_class != "background" else None
        if caches is not None and caches.read(self._endpoint.machine, *place, size_bytes):
            disk_bytes = 0
        ticket = None if request.entry is None else self._cancellation.create_ticket(call, disk_bytes)
        if call.answered:
            self._read_ns.pop(call, None)
            return
        hot = self._counter is not None and self._counter.is_hot(request.chunk)
        is_small = request.traffic_class == "online" and size_bytes <= INLINE_BYTES
        inline_bytes = size_bytes if is_small else 0
        length_bytes, offset_bytes = stored.length_bytes, stored.offset_bytes
        pulled = ChunkPulled(
            version=stored.version,
            length_bytes=length_bytes,
            extents=stored.extents,
            crc=stored.crc,
            moved_bytes=size_bytes,
            hot=hot,
            offset_bytes=offset_bytes,
            inline_bytes=inline_bytes,
        )
        if self._is_traced:
            self._emit(call, pulled)
        if not size_bytes or (inline_bytes and not disk_bytes):
            call.reply(pulled)
            return
        if inline_bytes:
            self._small[call] = stored.disk
            if ticket is not None:
                ticket.on_withdraw.append(partial(self._small.pop, call, None))
            owner, rate_bps = self._endpoint.owner, reply_bps(self._endpoint, call)
            stored.disk.read(size_bytes, owner, self._read, call, pulled, place=place, send_bps=rate_bps, ticket=ticket)
            return
        into = self._datacenter.disk(request.into_disk).write_links if request.into_disk else ()
        flow = self._datacenter.network.transfer(
            self._endpoint.machine,
            call.machine,
            size_bytes,
            disks_read=stored.disk.read_links if disk_bytes else (),
            disks_write=into,
            place=place,
            ticket=ticket if disk_bytes else None,
            contiguous_bytes=size_bytes // request.parts,
            cap_bps=request.cap_bps or None,
            shared_bps=request.shared_bps,
            weight=request.weight,
            traffic_class=request.traffic_class,
            owner=self._endpoint.owner,
            on_done=partial(self._on_sent, call, pulled),
            on_fail=partial(self._on_transfer_failed, call),
        )
        self._datacenter.transfer_meter.track(flow, *request.purposes)
        if request.flows is not None:
            request.flows.append((request.chunk, flow))
        call.mark_streaming(flow)

    def _emit(self, call: IncomingCall, pulled: ChunkPulled) -> None:
        sim, server = self._endpoint.sim, self._endpoint.machine.name
        read_ns, is_sound = self._read_ns.pop(call, sim.now), compute_checksum(pulled.extents) == pulled.crc
        sim.emit(
            ReplicaServed(server, call.message.chunk, call.sender, read_ns, is_sound, format_content(pulled.extents))
        )

    def _read(self, call: IncomingCall, pulled: ChunkPulled) -> None:
        if self._small.pop(call, None) is not None:
            call.reply(pulled)

    def on_disk_lost(self, disk: Disk) -> None:
        """Fail the small inline reads that were in progress on a failed disk."""
        for call in [call for call, source in self._small.items() if source is disk]:
            del self._small[call]
            call.fail(f"{disk.name} has failed")

    def _on_sent(self, call: IncomingCall, pulled: ChunkPulled, _: object) -> None:
        call.reply(pulled)

    def _on_transfer_failed(self, call: IncomingCall, _: object, reason: str) -> None:
        call.fail(f"the transfer failed: {reason}")
