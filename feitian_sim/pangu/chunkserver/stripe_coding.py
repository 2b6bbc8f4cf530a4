"""Erasure coding at a chunk server: rebuilds a stripe's fragment, encodes a new stripe, or stores a fragment.

Fragments are read into memory in parallel, with their combined rate limited to the repair or coding rate. The computed
fragments are then written and synced. In between, the computation takes one core (``pangu.coding.core_rate``). A
rebuild does this slice by slice, along the trees of its repair plan (:mod:`.repair_transfers`).
"""

from collections.abc import Callable, Sequence
from dataclasses import dataclass, field
from functools import partial

from feitian_sim.hardware import DataCenter, Disk, Flow, Machine
from feitian_sim.kernel import SimulatedError
from feitian_sim.kuafu import Endpoint, IncomingCall
from feitian_sim.pangu.chunkserver.cloning import DEPOSED, reserve_space
from feitian_sim.pangu.chunkserver.copy_commits import commit_copy
from feitian_sim.pangu.chunkserver.local_replicas import LocalReplicas
from feitian_sim.pangu.chunkserver.repair_transfers import RepairTransfers
from feitian_sim.pangu.config.cell import PanguConfig
from feitian_sim.pangu.content.extents import compute_checksum
from feitian_sim.pangu.content.stored_extents import StoredExtents
from feitian_sim.pangu.content.stripes import Extents, compute_parity, cut_to_sealed_length, decode_piece
from feitian_sim.pangu.facts.core import REPAIR, ReplicaExtended
from feitian_sim.pangu.facts.trace import CloneStored
from feitian_sim.pangu.messages.chunks import PullChunk
from feitian_sim.pangu.messages.master import Cloned, CloneFailed
from feitian_sim.pangu.messages.permissions import BE_SERVER, WRITE_CHUNK
from feitian_sim.pangu.messages.stripes import (
    NONE,
    CombineSlice,
    EncodeStripe,
    RebuildPiece,
    StorePiece,
    StripeEncoded,
    StripePlace,
    WritePiece,
)
from feitian_sim.pangu.reads.piece_reads import PieceReads, Pieces
from feitian_sim.pangu.recovery.repair_plan import TARGET, find_height
from feitian_sim.runtime.fencing import Fence

#: Timeout of transfers, as a multiple of their duration at their rate.
_TIMEOUT = 10
#: Bytes of a rebuilt piece that are requested ahead of its pipeline: above the bandwidth-delay product of a chain.
_READ_AHEAD_BYTES = 16 << 20


@dataclass(slots=True)
class _Reservation:
    """Disk space reserved for an erasure-coded fragment, with the size and rate limit of its transfers."""

    disk: Disk
    started_ns: int
    moved_bytes: int
    max_bps: int
    #: Of a rebuild: the slices requested and passed to the disk, and the sizes of the decoded ones not yet on it.
    requested: int = 0
    written: int = 0
    unwritten: list[int] = field(default_factory=list)


class StripeCoding:
    """Runs the erasure-coding commands of one chunk-server process."""

    def __init__(
        self,
        endpoint: Endpoint,
        datacenter: DataCenter,
        replicas: LocalReplicas,
        config: PanguConfig,
        address_of: Callable[[int], str],
        fence: Fence,
        on_stored: Callable[[int], object],
    ) -> None:
        """``on_stored(epoch)`` is called when a piece requested by the master of this epoch is stored."""
        self._on_stored = on_stored
        self._endpoint = endpoint
        self._network = datacenter.network
        self._meter = datacenter.transfer_meter
        self._replicas = replicas
        self._config = config
        self._code = config.scheme
        self._address_of = address_of
        self._fence = fence
        self._transfers = RepairTransfers(endpoint, datacenter.network, config, address_of)
        self._rooms: dict[IncomingCall, _Reservation] = {}
        endpoint.owner.on_death(self._release_all)
        replicas.incoming.append(lambda: ((call.message.chunk, room.disk) for call, room in self._rooms.items()))
        endpoint.serve(RebuildPiece, self._rebuild, BE_SERVER)
        endpoint.serve(EncodeStripe, self._encode, BE_SERVER)
        endpoint.serve(StorePiece, self._store, BE_SERVER)
        endpoint.serve(WritePiece, self._accept, WRITE_CHUNK)

    def _read(
        self,
        call: IncomingCall,
        stripe: StripePlace,
        pieces: Sequence[int],
        rate_bps: int,
        then: Callable[[PieceReads], object],
    ) -> None:
        total_bytes = sum(stripe.lengths[piece] for piece in pieces)
        requests = {
            piece: PullChunk(
                stripe.chunks[piece],
                stripe.versions[piece],
                offset_bytes=0,
                length_bytes=stripe.lengths[piece],
                cap_bps=max(1, rate_bps * stripe.lengths[piece] // max(1, total_bytes)),
                weight=self._config.repair.weight,
                traffic_class="background",
            )
            for piece in pieces
        }

        def compute(reads: PieceReads) -> None:
            if reads.failed:
                then(reads)
            else:
                cpu_ns = self._config.coding.compute_cpu_ns(total_bytes)
                self._endpoint.machine.cpu.submit(cpu_ns, self._endpoint.owner, then, reads)

        reads = PieceReads(self._endpoint, self._address_of, stripe, requests, self._config.client.data_deadline, compute)
        call.depend_on(*reads.calls)

    # Rebuilding a piece

    def _rebuild(self, call: IncomingCall) -> None:
        order: RebuildPiece = call.message
        rate_bps = order.rate_bps * max(1, len(order.reads))
        if order.shares_machines:
            members = tuple(chunk for chunk in order.stripe.chunks if chunk != NONE)
            self._replicas.note_pieces(members, members)
        if self._reserve(call, order.read_bytes, rate_bps, order.disk):
            # One slice for each hop and read fills a pipeline; the others cover the latency of requests.
            self._request_slices(
                call,
                max(map(find_height, order.trees))
                + 1
                + _READ_AHEAD_BYTES * len(order.trees) // max(1, order.length_bytes),
            )

    def _request_slices(self, call: IncomingCall, count: int) -> None:
        room, target = self._rooms[call], self._endpoint.machine.index
        for number in range(room.requested, min(room.requested + count, len(call.message.trees))):
            room.requested += 1
            request = CombineSlice(call.message, target, room.started_ns, number, TARGET)
            self._transfers.gather(call, request, partial(self._decode, call, request))

    def _decode(self, call: IncomingCall, request: CombineSlice, reads: Pieces) -> None:
        room = self._rooms.get(call)
        if reads.failed:
            self._fail(call, reads.reason, tuple(reads.failed))
        elif room is not None:
            room.unwritten.append(request.size_bytes)
            self._request_slices(call, 1)
            if len(room.unwritten) == 1:
                self._write_slices(call, reads)

    def _write_slices(self, call: IncomingCall, reads: Pieces) -> None:
        """Write all slices that are decoded. Those that arrive meanwhile share the next write."""
        order: RebuildPiece = call.message
        room = self._rooms[call]
        count, size_bytes = len(room.unwritten), sum(room.unwritten)
        room.written += count

        def on_written(_: object) -> None:
            del room.unwritten[:count]
            if room.written == len(order.trees):
                piece = order.stripe.chunks.index(order.chunk)
                extents = decode_piece(self._code, order.stripe, piece, reads.got)
                version = order.stripe.versions[piece]
                self._commit(call, room.disk, version, extents, compute_checksum(extents))
            elif room.unwritten and call in self._rooms:
                self._write_slices(call, reads)

        self._meter.track(self._transfer(call, self._endpoint.machine, size_bytes, None, on_written), REPAIR)

    # Encoding a stripe

    def _encode(self, call: IncomingCall) -> None:
        order: EncodeStripe = call.message
        if self._fence.admits(order.epoch):
            self._read(
                call, order.stripe, range(self._code.data_count), self._config.coding.rate, partial(self._send, call)
            )
        else:
            call.reply(CloneFailed(order.stripe.chunks[0], DEPOSED))

    def _send(self, call: IncomingCall, reads: PieceReads) -> None:
        """Compute the parities, and send each fragment that is not yet on its target server."""
        order: EncodeStripe = call.message
        stripe, rate_bps = order.stripe, self._config.coding.rate
        if reads.failed:
            call.reply(CloneFailed(stripe.chunks[0], reads.reason, at_fault=tuple(reads.failed)))
            return
        contents = {piece: cut_to_sealed_length(extents, stripe.lengths[piece]) for piece, extents in reads.got.items()}
        for parity in range(self._code.data_count, self._code.width):
            contents[parity] = compute_parity(self._code, stripe, parity, contents)
        waiting = {piece: None for piece, target in enumerate(order.targets) if target != stripe.servers[piece]}
        total_bytes = sum(stripe.lengths[piece] for piece in waiting)
        if order.shares_machines:
            # Pieces that are already there come first, so that they keep their disks.
            waiting = dict.fromkeys(sorted(range(self._code.width), key=waiting.__contains__))
        deadline_ns = self._config.client.data_deadline + _TIMEOUT * total_bytes * 8 * 1_000_000_000 // rate_bps
        at_fault: list[int] = []
        for piece in tuple(waiting):
            extents, length_bytes = contents[piece], stripe.lengths[piece]
            cap_bps = max(1, rate_bps * length_bytes // total_bytes)
            store = StorePiece(
                stripe.chunks[piece],
                stripe.versions[piece],
                length_bytes,
                extents,
                compute_checksum(extents),
                cap_bps,
                order.epoch,
                members=stripe.chunks if order.shares_machines else (),
                is_there=order.targets[piece] == stripe.servers[piece],
            )
            ended = partial(self._on_piece_stored, call, waiting, at_fault, piece)
            call.depend_on(self._endpoint.call(self._address_of(order.targets[piece]), store, deadline_ns, ended, ended))

    def _on_piece_stored(
        self, call: IncomingCall, waiting: dict[int, None], at_fault: list[int], piece: int, reply: object
    ) -> None:
        order: EncodeStripe = call.message
        del waiting[piece]
        if not isinstance(reply, Cloned):
            at_fault.append(order.targets[piece])
        if waiting:
            return
        if at_fault:
            call.reply(CloneFailed(order.stripe.chunks[0], "a piece could not be stored", at_fault=tuple(at_fault)))
        else:
            call.reply(StripeEncoded())

    def _store(self, call: IncomingCall) -> None:
        order: StorePiece = call.message
        replicas = self._replicas
        if order.members and self._fence.admits(order.epoch):
            # Replicas of the other chunks are no pieces unless they are ordered here too: they will be dropped.
            replicas.note_pieces((order.chunk,), order.members)
            here = replicas.get_stored(order.chunk) if order.is_there else None
            if here is not None and here.sound and here.disk not in replicas.list_stripe_disks(order.chunk):
                call.reply(Cloned(order.chunk, order.version, order.length_bytes, moved_bytes=0))
                return
        if self._reserve(call, order.length_bytes, order.cap_bps):
            self._write(call, call.machine, order.cap_bps, order.version, order.extents, order.crc)

    # A piece from a client that codes on write

    def _accept(self, call: IncomingCall) -> None:
        """Reserve space for a new piece. No epoch is needed: only the master that allocated a stripe commits it."""
        request: WritePiece = call.message
        replicas, endpoint = self._replicas, self._endpoint
        if replicas.store.get(request.chunk) is not None:
            call.reply(CloneFailed(request.chunk, "the chunk exists already"))
            return
        if request.members:
            replicas.note_pieces((request.chunk,), request.members)
        try:
            disk = replicas.choose_disk_in_turn(request.length_bytes, replicas.list_stripe_disks(request.chunk))
            disk.allocate(request.length_bytes)
        except SimulatedError as error:
            call.reply(CloneFailed(request.chunk, str(error)))
            return
        self._rooms[call] = _Reservation(disk, endpoint.sim.now, request.length_bytes, 0)
        write = partial(self._write, call, call.machine, None, 1, request.extents, request.crc)
        if cost_ns := self._config.request.write_cost:
            endpoint.machine.cpu.delay(cost_ns, endpoint.owner, write)
        else:
            write()

    # Writing a piece

    def _reserve(self, call: IncomingCall, moved_bytes: int, max_bps: int, preferred: int = -1) -> bool:
        """Reserve disk space for the fragment that a command will write; False if the command was rejected."""
        taken = self._replicas.list_stripe_disks(call.message.chunk)
        disk = reserve_space(call, self._fence, self._replicas, "", taken, preferred)
        if disk is not None:
            self._rooms[call] = _Reservation(disk, self._endpoint.sim.now, moved_bytes, max_bps)
        return disk is not None

    def _write(
        self, call: IncomingCall, source: Machine, cap_bps: int | None, version: int, extents: Extents, crc: int
    ) -> None:
        """Transfer an erasure-coded fragment from the memory of ``source`` to its reserved disk, and sync."""
        room = self._rooms.get(call)
        if room is not None:
            self._transfer(
                call,
                source,
                call.message.length_bytes,
                cap_bps,
                lambda _: self._commit(call, room.disk, version, extents, crc),
            )

    def _commit(self, call: IncomingCall, disk: Disk, version: int, extents: Extents, crc: int) -> None:
        """Make a written piece durable, as a client's write or as a copy."""
        owner = self._endpoint.owner
        synced = partial(self._on_synced, call, version, extents, crc)
        if isinstance(call.message, WritePiece):
            disk.sync(owner, synced, commit_seeks=self._config.commit_seeks)
        else:
            size_bytes = call.message.length_bytes
            commit_copy(disk, self._config, owner, synced, size_bytes=size_bytes, data_count=self._code.data_count)

    def _transfer(
        self, call: IncomingCall, source: Machine, size_bytes: int, cap_bps: int | None, then: Callable[[Flow], object]
    ) -> Flow:
        request = call.message if isinstance(call.message, WritePiece) else None
        flow = self._network.transfer(
            source,
            self._endpoint.machine,
            size_bytes,
            disks_write=self._rooms[call].disk.write_links,
            cap_bps=cap_bps,
            weight=self._config.repair.weight if request is None else 1.0,
            traffic_class="background" if request is None else request.traffic_class,
            owner=self._endpoint.owner,
            on_done=then,
            on_fail=lambda _, reason: self._fail(call, f"the transfer failed: {reason}"),
        )
        call.mark_streaming(flow)
        if request is not None:
            request.flows.append((request.chunk, flow))
        return flow

    def _on_synced(self, call: IncomingCall, version: int, extents: Extents, crc: int) -> None:
        room, order, sim = self._rooms.pop(call, None), call.message, self._endpoint.sim
        if room is None:
            return
        name, is_written = self._endpoint.machine.name, isinstance(order, WritePiece)
        # With a checksum for each record, a reader of one need not check them all.
        content = StoredExtents(extents) if is_written and len(extents) > 1 else extents
        self._replicas.put_clone(order.chunk, version, room.disk, content, crc)
        if is_written:
            if self._replicas.page_caches is not None:
                self._replicas.page_caches.add(self._endpoint.machine, order.chunk, 0, order.length_bytes)
            sim.trace(ReplicaExtended, name, order.chunk, version, order.length_bytes, crc)
        elif sim.facts.wants(CloneStored):
            sim.emit(CloneStored(name, order.chunk, room.moved_bytes, sim.now - room.started_ns, room.max_bps))
        call.reply(Cloned(order.chunk, version, order.length_bytes, moved_bytes=order.length_bytes))
        if not is_written:
            self._on_stored(order.epoch)

    def _fail(self, call: IncomingCall, reason: str, at_fault: tuple[int, ...] = ()) -> None:
        room = self._rooms.pop(call, None)
        if room is not None:
            room.disk.release(call.message.length_bytes)
            call.reply(CloneFailed(call.message.chunk, reason, at_fault=at_fault))

    def on_disk_lost(self, disk: Disk) -> None:
        """Fail the commands that were writing erasure-coded fragments to a failed disk."""
        for call in [call for call, room in self._rooms.items() if room.disk is disk]:
            del self._rooms[call]
            call.reply(CloneFailed(call.message.chunk, f"{disk.name} has failed"))

    def _release_all(self) -> None:
        for call, room in self._rooms.items():
            room.disk.release(call.message.length_bytes)
        self._rooms.clear()
