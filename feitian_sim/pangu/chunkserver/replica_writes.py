"""Writes at one replica: reserve space, then sync the bytes and add them to the chunk.

The primary requests both steps, for its own replica too. The space stays reserved until the write is applied or aborted,
or until no data has arrived for ``session_ns``.

Data becomes part of the chunk only after the sync: an earlier crash may lose it, but it
was not yet acknowledged.
"""

from collections.abc import Callable
from dataclasses import dataclass

from feitian_sim.hardware import Disk
from feitian_sim.kernel import SimulatedError, Timer, noop
from feitian_sim.kuafu import Endpoint, IncomingCall
from feitian_sim.pangu.chunkserver.local_replicas import LocalReplicas
from feitian_sim.pangu.facts.core import ReplicaExtended
from feitian_sim.pangu.messages.chunks import Abort, Applied, Apply, Reserve, Reserved, WritePipeline
from feitian_sim.pangu.messages.permissions import WRITE_CHUNK


class WriteImpossible(SimulatedError):
    """A replica cannot take part in a write; the message says why."""


@dataclass(slots=True)
class _Reservation:
    version: int
    disk: Disk
    length_bytes: int
    timer: Timer


class ReplicaWrites:
    """Handles the reserve, apply and abort steps of writes at one chunk-server process.

    ``on_created(epoch)`` is called when a write has created a replica, under a lease from the master of that epoch.
    """

    def __init__(
        self,
        endpoint: Endpoint,
        replicas: LocalReplicas,
        session_ns: int,
        on_created: Callable[[int], object] = noop,
        commit_seeks: int = 0,
    ) -> None:
        self._on_created = on_created
        self._commit_seeks = commit_seeks
        self._endpoint = endpoint
        self._owner = endpoint.owner
        self._replicas = replicas
        self._session_ns = session_ns
        self._rooms: dict[int, _Reservation] = {}  # by chunk
        self._syncing: dict[int, tuple[_Reservation, Callable[[int | None], object]]] = {}
        # Reserved space belongs to the process: its death frees it.
        self._owner.on_death(self._release_all)
        endpoint.serve(Reserve, self._serve_reserve, WRITE_CHUNK)
        endpoint.serve(Apply, self._serve_apply, WRITE_CHUNK)
        endpoint.serve(Abort, self._serve_abort, WRITE_CHUNK)

    def find_write_offset(self, chunk: int, version: int) -> int | None:
        """The offset at which a write would start; None when this replica must not take part."""
        return self._replicas.find_write_offset(chunk, version)

    def is_writing(self, chunk: int) -> bool:
        """Whether space is reserved for a write to the chunk, or one is being synced."""
        return chunk in self._rooms or chunk in self._syncing

    def reserve(
        self, chunk: int, version: int, offset_bytes: int, length_bytes: int, pipeline: WritePipeline | None = None
    ) -> Disk:
        """Reserve space for a write at ``offset_bytes``. Raises :class:`WriteImpossible`."""
        length_now = self._replicas.find_write_offset(chunk, version)
        if length_now != offset_bytes:
            raise WriteImpossible(f"replica of chunk {chunk} has length {length_now}, not {offset_bytes}")
        self.abort(chunk)
        try:
            replicas = self._replicas
            disk = (
                replicas.choose_write_disk(chunk, length_bytes)
                if length_now
                else replicas.choose_disk_in_turn(length_bytes)
            )
            replicas.allocate(disk, length_bytes, is_copy=False)
        except SimulatedError as error:
            raise WriteImpossible(str(error)) from error
        timer = self._owner.start_timer(self._session_ns, self._expire, chunk, pipeline)
        self._rooms[chunk] = _Reservation(version, disk, length_bytes, timer)
        return disk

    def compute_time_left_ns(self, pipeline: WritePipeline | None) -> int:
        """Return how much longer a write whose timer has expired may stay open, because its data was still arriving."""
        if pipeline is None:
            return 0
        return max(0, self._session_ns - pipeline.compute_silence_ns(self._endpoint.now_ns))

    def _expire(self, chunk: int, pipeline: WritePipeline | None) -> None:
        room = self._rooms.get(chunk)
        if room is not None and (left_ns := self.compute_time_left_ns(pipeline)):
            room.timer = self._owner.start_timer(left_ns, self._expire, chunk, pipeline)
        else:
            self.abort(chunk)

    def abort(self, chunk: int) -> None:
        """Cancel a pending write and free its reserved space."""
        room = self._rooms.pop(chunk, None)
        if room is not None:
            room.timer.cancel()
            room.disk.release(room.length_bytes)

    def apply(self, request: Apply, done: Callable[[int | None], object]) -> None:
        """Sync the received bytes and add them; ``done`` gets the new length, or None when that fails."""
        if self._is_superseded(request):
            done(None)
            return
        if self._replicas.find_write_offset(request.chunk, request.version) != request.offset_bytes:
            self.abort(request.chunk)
        room = self._rooms.pop(request.chunk, None)
        if room is None:
            done(None)
            return
        room.timer.cancel()
        self._syncing[request.chunk] = (room, done)
        room.disk.sync(self._owner, self._on_synced, request, room, commit_seeks=self._commit_seeks)

    def _is_superseded(self, request: Apply | Abort) -> bool:
        """Return whether the space is reserved for the primary of a later version than that of ``request``."""
        room = self._rooms.get(request.chunk)
        return room is not None and room.version > request.version

    def _on_synced(self, request: Apply, room: _Reservation) -> None:
        syncing = self._syncing.pop(request.chunk, None)
        if syncing is None:
            return
        _, done = syncing
        if self._replicas.find_write_offset(request.chunk, request.version) != request.offset_bytes:
            room.disk.release(room.length_bytes)
            done(None)
        else:
            is_new = self._replicas.store.get(request.chunk) is None
            # From now on the space is the replica's.
            length_bytes = self._replicas.extend(request.chunk, request.version, room.disk, request.extents)
            if self._endpoint.sim.facts.wants(ReplicaExtended):
                machine, crc = self._endpoint.machine.name, self._replicas.get_crc(request.chunk)
                self._endpoint.sim.emit(ReplicaExtended(machine, request.chunk, request.version, length_bytes, crc))
            if is_new:
                self._on_created(request.epoch)
            done(length_bytes)

    def on_disk_lost(self, disk: Disk) -> None:
        """Drop the reservations on a failed disk and fail the writes that were syncing to it."""
        for chunk, room in list(self._rooms.items()):
            if room.disk is disk:
                room.timer.cancel()
                del self._rooms[chunk]
        for chunk, (room, done) in list(self._syncing.items()):
            if room.disk is disk:
                del self._syncing[chunk]
                done(None)

    def on_replica_dropped(self, chunk: int) -> None:
        """Cancel any write in progress to a removed replica, so that the write does not recreate it."""
        self.abort(chunk)
        room, done = self._syncing.pop(chunk, (None, noop))
        if room is not None:
            room.disk.release(room.length_bytes)
            done(None)

    def _release_all(self) -> None:
        for room in [*self._rooms.values(), *(room for room, _ in self._syncing.values())]:
            room.disk.release(room.length_bytes)
        self._rooms.clear()
        self._syncing.clear()

    # Served to primaries

    def _serve_reserve(self, call: IncomingCall) -> None:
        request: Reserve = call.message
        try:
            disk = self.reserve(
                request.chunk, request.version, request.offset_bytes, request.length_bytes, request.pipeline
            )
        except WriteImpossible as error:
            call.fail(str(error))
        else:
            call.reply(Reserved(disk.name))

    def _serve_apply(self, call: IncomingCall) -> None:
        def on_applied(length_bytes: int | None) -> None:
            if length_bytes is None:
                call.fail("the write was not reserved, or its replica has changed")
            else:
                call.reply(Applied(length_bytes))

        self.apply(call.message, on_applied)

    def _serve_abort(self, call: IncomingCall) -> None:
        if not self._is_superseded(call.message):
            self.abort(call.message.chunk)
        call.reply(Applied(0))
