"""Cloning: a chunk server restores a replica on the master's command (GFS, SOSP 2003, sec. 4.3).

1. Reserve space on a disk. Reject the command if no disk has room, or if its master has been deposed.
2. Pull the data from the source, at no more than the rate in the command: that of repair, or of a move. A source whose
   own replica is damaged reports the damage instead of sending.
3. Verify the data against the checksum that came with it.
4. Sync the data to the disk.
5. Store the replica, and reply to the master, which only then counts it.

The master waits for the overhead ``dispatch_cost`` before it sends the command.
"""

from collections.abc import Callable, Collection
from dataclasses import dataclass
from functools import partial

from feitian_sim.hardware import Disk
from feitian_sim.kernel import SimulatedError
from feitian_sim.kuafu import CallError, Endpoint, IncomingCall
from feitian_sim.pangu.chunkserver.block_replicas import BlockReplicas
from feitian_sim.pangu.chunkserver.copy_commits import commit_copy
from feitian_sim.pangu.chunkserver.local_replicas import LocalReplicas
from feitian_sim.pangu.config.cell import PanguConfig
from feitian_sim.pangu.content.extents import compute_checksum
from feitian_sim.pangu.facts.trace import CloneStored
from feitian_sim.pangu.messages.chunks import ChunkPulled, PullChunk, PullRefused
from feitian_sim.pangu.messages.master import CloneChunk, Cloned, CloneFailed
from feitian_sim.pangu.messages.permissions import BE_SERVER
from feitian_sim.pangu.placement.room import measure_room
from feitian_sim.runtime.fencing import Fence

#: Timeout of a clone that makes no progress, as a multiple of its duration at its rate.
_TIMEOUT = 10
DEPOSED = "another master has been elected since"


@dataclass(slots=True)
class _Reservation:
    call: IncomingCall
    disk: Disk
    size_bytes: int
    started_ns: int
    took_ns: int = 0
    # Once the sync has started, only a failure of the disk ends the clone.
    syncing: bool = False


class Cloning:
    """Runs the commands to copy replicas from other servers to one chunk-server process."""

    def __init__(
        self,
        endpoint: Endpoint,
        replicas: LocalReplicas,
        config: PanguConfig,
        address_of: Callable[[int], str],
        fence: Fence,
        blocks: BlockReplicas,
        on_stored: Callable[[int], object],
    ) -> None:
        """``on_stored(epoch)`` is called when a clone requested by the master of this epoch is stored."""
        self._on_stored = on_stored
        self._endpoint = endpoint
        self._owner = endpoint.owner
        self._replicas = replicas
        self._blocks = blocks
        self._config = config
        self._call_ns = config.client.data_deadline
        self._address_of = address_of
        self._fence = fence
        # Space reserved for clones in progress; the death of the process frees it.
        self._reservations: dict[int, _Reservation] = {}
        self._owner.on_death(self._release_all)
        replicas.incoming.append(lambda: ((chunk, reservation.disk) for chunk, reservation in self._reservations.items()))
        endpoint.serve(CloneChunk, self._serve_clone, BE_SERVER)

    def _serve_clone(self, call: IncomingCall) -> None:
        """Reserve space, and request the data from the source (steps 1 and 2)."""
        order: CloneChunk = call.message
        if self._blocks.is_joining(order.chunk):
            self._blocks.copy(call)
            return
        rejected = "a clone of it is in progress here" if order.chunk in self._reservations else ""
        self._replicas.note_pieces(order.members, order.members)
        taken = self._replicas.list_stripe_disks(order.chunk)
        disk = reserve_space(call, self._fence, self._replicas, rejected, taken, order.disk)
        if disk is None:
            return
        self._reservations[order.chunk] = _Reservation(call, disk, order.length_bytes, self._endpoint.sim.now)
        request = PullChunk(
            chunk=order.chunk,
            version=order.version,
            offset_bytes=0,
            length_bytes=-1,
            into_disk=disk.name,
            cap_bps=order.rate_bps,
            shared_bps=order.shared_bps,
            weight=self._config.repair.weight,
            traffic_class="background",
            purposes=order.purposes,
        )
        at_rate_ns = order.length_bytes * 8 * 1_000_000_000 // (order.min_rate_bps or order.rate_bps)
        pull = self._endpoint.call(
            self._address_of(order.source),
            request,
            self._call_ns + _TIMEOUT * at_rate_ns,
            partial(self._on_pulled, call),
            partial(self._on_pull_failed, call),
        )
        call.depend_on(pull)

    def _on_pulled(self, call: IncomingCall, reply: ChunkPulled | PullRefused) -> None:
        """Verify the data, and start to sync it (steps 3 and 4)."""
        order: CloneChunk = call.message
        if isinstance(reply, PullRefused):
            self._fail(call, reply.reason, damaged=reply.damaged)
        elif compute_checksum(reply.extents) != reply.crc:
            self._fail(call, "what arrived does not match its checksum")
        elif order.chunk not in self._reservations:
            self._fail(call, "the disk that it went to has failed")
        else:
            reservation = self._reservations[order.chunk]
            reservation.syncing = True
            reservation.took_ns = self._endpoint.sim.now - reservation.started_ns
            commit_copy(
                reservation.disk,
                self._config,
                self._owner,
                partial(self._on_synced, call, reply),
                size_bytes=reply.moved_bytes,
                data_count=order.data_count,
            )

    def _on_synced(self, call: IncomingCall, pulled: ChunkPulled) -> None:
        """Store the replica, which is now durable, and reply to the master (step 5)."""
        order: CloneChunk = call.message
        reservation = self._reservations.pop(order.chunk, None)
        if reservation is None:
            return
        # The replica may be longer or shorter than the master knew: account for what it is.
        reservation.disk.release(reservation.size_bytes)
        try:
            reservation.disk.allocate(pulled.length_bytes)
        except SimulatedError as error:
            call.reply(CloneFailed(order.chunk, str(error)))
            return
        self._replicas.put_clone(order.chunk, pulled.version, reservation.disk, pulled.extents, pulled.crc)
        self._emit(order, pulled, reservation.took_ns)
        call.reply(Cloned(order.chunk, pulled.version, pulled.length_bytes, pulled.moved_bytes))
        self._on_stored(order.epoch)

    def _emit(self, order: CloneChunk, pulled: ChunkPulled, took_ns: int) -> None:
        sim = self._endpoint.sim
        if sim.facts.wants(CloneStored):
            sim.emit(CloneStored(self._endpoint.machine.name, order.chunk, pulled.moved_bytes, took_ns, order.rate_bps))

    # Failures

    def _on_pull_failed(self, call: IncomingCall, error: CallError) -> None:
        self._fail(call, str(error))

    def _fail(self, call: IncomingCall, reason: str, *, damaged: bool = False) -> None:
        reservation = self._reservations.pop(call.message.chunk, None)
        if reservation is not None:
            reservation.disk.release(reservation.size_bytes)
        call.reply(CloneFailed(call.message.chunk, reason, damaged))

    def on_disk_lost(self, disk: Disk) -> None:
        """Abort the clones that were being written to a failed disk."""
        for chunk, reservation in list(self._reservations.items()):
            if reservation.disk is disk:
                del self._reservations[chunk]
                if reservation.syncing:
                    reservation.call.reply(CloneFailed(chunk, f"{disk.name} has failed"))

    def _release_all(self) -> None:
        for reservation in self._reservations.values():
            reservation.disk.release(reservation.size_bytes)
        self._reservations.clear()


def reserve_space(
    call: IncomingCall,
    fence: Fence,
    replicas: LocalReplicas,
    rejected: str,
    taken: Collection[Disk] = (),
    preferred: int = -1,
) -> Disk | None:
    """Reserve space for a requested replica or temporary copy (:mod:`.hot_copies`) and return the disk.

    Replies with a failure and returns None if the requesting master is deposed, if no disk has room, or if the caller
    passes its own rejection reason in ``rejected``. The disks in ``taken`` are not used, and a backfill to the disk
    numbered ``preferred`` fails if that is full.
    """
    order = call.message
    if not fence.admits(order.epoch):
        rejected = DEPOSED
    elif not rejected:
        try:
            disk = replicas.choose_disk(order.length_bytes, taken, preferred)
            padded_bytes = order.length_bytes + -order.length_bytes % replicas.unit_bytes
            if disk.index == preferred and measure_room(disk, replicas.full_at.copies) < padded_bytes:
                call.reply(CloneFailed(order.chunk, f"{disk.name} is full", is_disk_full=True))
                return None
            disk.allocate(order.length_bytes)
            return disk
        except SimulatedError as error:
            rejected = str(error)
    call.reply(CloneFailed(order.chunk, rejected))
    return None
