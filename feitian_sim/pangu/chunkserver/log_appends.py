"""Appends to log files at one replica: the client alone chooses the offsets, and there is no primary.

A client may write to a replica from its creation until the master seals the chunk by raising its version. This permission
is in memory only: after a restart the server rejects the client, and the log continues in a new chunk. So a stale client
can never write to a replica that is copied here later.

Appends that wait for the disk share a sync (:mod:`.group_commit`). An append that arrives out of order waits for its
predecessors, at most for ``timeout_ns``.
"""

from collections.abc import Iterable
from dataclasses import dataclass, field

from feitian_sim.hardware import Disk
from feitian_sim.kernel import SimulatedError
from feitian_sim.kuafu import Endpoint, IncomingCall
from feitian_sim.pangu.chunkserver.group_commit import GroupCommit
from feitian_sim.pangu.chunkserver.local_replicas import LocalReplicas
from feitian_sim.pangu.facts.core import ReplicaExtended
from feitian_sim.pangu.messages.chunks import AppendLog, AppendRefused, LogAppended
from feitian_sim.pangu.messages.permissions import WRITE_CHUNK


@dataclass(slots=True)
class _Tail:
    """The appends to one replica that wait for the disk. They start where the replica ends."""

    disk: Disk
    end_bytes: int
    #: Space that was allocated for them.
    reserved_bytes: int = 0
    calls: list[IncomingCall] = field(default_factory=list)


class LogAppends:
    """Handles log file appends at one chunk-server process."""

    def __init__(
        self, endpoint: Endpoint, replicas: LocalReplicas, commits: GroupCommit, chunk_size_bytes: int, timeout_ns: int
    ) -> None:
        self._sim = endpoint.sim
        self._endpoint = endpoint
        self._owner = endpoint.owner
        self._replicas = replicas
        self._commits = commits
        self._chunk_size_bytes = chunk_size_bytes
        self._timeout_ns = timeout_ns
        self._server = replicas.machine.index
        # The chunks to which clients may write here, each with its version.
        self._open: dict[int, int] = {}
        self._tails: dict[int, _Tail] = {}
        # Appends that have overtaken others, by chunk and offset.
        self._early: dict[tuple[int, int], IncomingCall] = {}
        # Allocated space belongs to the process: its death frees it.
        self._owner.on_death(self._release_all)
        endpoint.serve(AppendLog, self._serve, WRITE_CHUNK)

    def open(self, chunk: int, version: int) -> None:
        """Open the replica for appends of a client that has this version."""
        self._open[chunk] = version

    def close(self, chunk: int) -> None:
        """Close the replica for appends, and reject the appends that are not yet on disk."""
        if self._open.pop(chunk, None) is not None:
            self._end(chunk, "the chunk is sealed", fenced=True)

    def is_writing(self, chunk: int) -> bool:
        """Return whether any append to the chunk is waiting for the disk."""
        return chunk in self._tails

    def on_disk_lost(self, disk: Disk, chunks: Iterable[int]) -> None:
        """Close the replicas of ``chunks`` on a failed disk and reject their pending appends."""
        for chunk in chunks:
            # Otherwise an append would wait for those before it, which were lost.
            self._open.pop(chunk, None)
        for chunk, tail in list(self._tails.items()):
            if tail.disk is disk:
                self._end(chunk, f"{disk.name} has failed")

    # Appends

    def _serve(self, call: IncomingCall) -> None:
        self._take(call)
        while self._early:
            tail = self._tails.get(call.message.chunk)
            following = None if tail is None else self._early.pop((call.message.chunk, tail.end_bytes), None)
            if following is None:
                break
            self._take(following)

    def _take(self, call: IncomingCall) -> None:
        """Write an append to disk, buffer it if earlier appends are missing, or reject it if it is invalid."""
        request: AppendLog = call.message
        chunk, offset_bytes, size_bytes = request.chunk, request.offset_bytes, request.extent.length_bytes
        if self._open.get(chunk) != request.version:
            self._reject(call, "clients may not write to this version of the chunk here", fenced=True)
            return
        tail = self._tails.get(chunk)
        end_bytes = tail.end_bytes if tail is not None else self._replicas.find_write_offset(chunk, request.version)
        if end_bytes is None:
            self._reject(call, "the replica is damaged")
        elif offset_bytes > end_bytes:
            self._early[chunk, offset_bytes] = call
            self._owner.call_later(self._timeout_ns, self._give_up, call)
            self._endpoint.release_inbox(call)
        elif offset_bytes < end_bytes or end_bytes + size_bytes > self._chunk_size_bytes:
            self._reject(call, f"the chunk has {end_bytes} bytes: nothing can be added at {offset_bytes}")
        else:
            try:
                disk = tail.disk if tail is not None else self._replicas.choose_write_disk(chunk, size_bytes)
                self._replicas.allocate(disk, size_bytes, is_copy=False)
            except SimulatedError as error:
                self._reject(call, str(error))
                return
            if tail is None:
                tail = self._tails[chunk] = _Tail(disk, end_bytes)
            tail.end_bytes += size_bytes
            tail.reserved_bytes += size_bytes
            tail.calls.append(call)
            self._commits.write(disk, size_bytes, self._on_synced, chunk, tail)

    def _on_synced(self, chunk: int, tail: _Tail) -> None:
        """Commit and acknowledge the oldest pending append, which is now durable."""
        if self._tails.get(chunk) is not tail:
            return
        request: AppendLog = tail.calls[0].message
        if self._replicas.find_write_offset(chunk, request.version) != request.offset_bytes:
            self._end(chunk, "the replica is damaged")
            return
        call = tail.calls.pop(0)
        if not tail.calls:
            del self._tails[chunk]
        # From now on the space is the replica's.
        tail.reserved_bytes -= request.extent.length_bytes
        length_bytes = self._replicas.extend(chunk, request.version, tail.disk, (request.extent,), (request.crc,))
        if self._sim.facts.wants(ReplicaExtended):
            machine, crc = self._endpoint.machine.name, self._replicas.get_crc(chunk)
            self._sim.emit(ReplicaExtended(machine, chunk, request.version, length_bytes, crc))
        call.reply(LogAppended(self._server, chunk, length_bytes))

    # Cleanup

    def _give_up(self, call: IncomingCall) -> None:
        """Time out an append that is still waiting for its predecessors, unless they are arriving."""
        place = call.message.chunk, call.message.offset_bytes
        if self._early.get(place) is not call:
            return
        if call.is_behind_bulk(self._timeout_ns):
            self._owner.call_later(self._timeout_ns, self._give_up, call)
        else:
            del self._early[place]
            self._reject(call, "the appends before it have not come")

    def _end(self, chunk: int, reason: str, *, fenced: bool = False) -> None:
        """Reject all pending appends to a chunk."""
        tail = self._tails.pop(chunk, None)
        waiting = [] if tail is None else tail.calls
        if tail is not None:
            tail.disk.release(tail.reserved_bytes)
        for place in [place for place in self._early if place[0] == chunk]:
            waiting.append(self._early.pop(place))
        for call in waiting:
            self._reject(call, reason, fenced=fenced)

    def _reject(self, call: IncomingCall, reason: str, *, fenced: bool = False) -> None:
        call.reply(AppendRefused(self._server, call.message.chunk, reason, fenced))

    def _release_all(self) -> None:
        for tail in self._tails.values():
            tail.disk.release(tail.reserved_bytes)
        self._tails.clear()
