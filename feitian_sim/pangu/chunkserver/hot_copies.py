"""Temporary copies of hot chunks on one chunk server, and its reports of how often chunks are read.

A copy lies on a disk of the machine and is served like a replica, but it is not in the replica store, and no chunk
report names it. It is gone when the process that made it dies, and is dropped when it was not read for a while.
"""

from collections.abc import Callable
from functools import partial

from feitian_sim.hardware import Disk
from feitian_sim.kuafu import CallError, Endpoint, IncomingCall
from feitian_sim.pangu.chunkserver.cloning import reserve_space
from feitian_sim.pangu.chunkserver.local_replicas import LocalReplicas
from feitian_sim.pangu.chunkserver.replica_reads import Stored
from feitian_sim.pangu.config.cell import HotConfig
from feitian_sim.pangu.content.extents import compute_checksum
from feitian_sim.pangu.facts.core import HotCopyDropped
from feitian_sim.pangu.messages.chunks import ChunkPulled, PullChunk, PullRefused
from feitian_sim.pangu.messages.master import Cloned, CloneFailed, CopyHot, HeatReport
from feitian_sim.pangu.messages.permissions import BE_SERVER
from feitian_sim.runtime.fencing import Fence


class ReadCounter:
    """Counts one chunk server's reads per chunk and time window, to detect hot chunks. Does no I/O."""

    def __init__(self, window_ns: int, above: int) -> None:
        self._window_ns = window_ns
        self._above = above
        self._window = -1
        self._reads: dict[int, int] = {}
        self._before: dict[int, int] = {}

    def read(self, chunk: int, now_ns: int) -> int:
        """Count a read; return the time window's read count if the chunk has just become hot, else 0."""
        self._turn(now_ns)
        reads = self._reads[chunk] = self._reads.get(chunk, 0) + 1
        return reads if reads == self._above else 0

    def is_hot(self, chunk: int, now_ns: int) -> bool:
        """Whether the chunk's reads reached the hot threshold in the current or previous time window."""
        self._turn(now_ns)
        return max(self._reads.get(chunk, 0), self._before.get(chunk, 0)) >= self._above

    def _turn(self, now_ns: int) -> None:
        window = now_ns // self._window_ns
        if window != self._window:
            self._before = self._reads if window == self._window + 1 else {}
            self._window, self._reads = window, {}


class _Copy:
    """A temporary copy, or the space for one that is being made (``stored`` is None)."""

    __slots__ = ("disk", "read_ns", "reads", "size_bytes", "stored")

    def __init__(self, disk: Disk, size_bytes: int, now_ns: int) -> None:
        self.disk = disk
        self.size_bytes = size_bytes
        self.stored: Stored | None = None
        self.read_ns = now_ns
        # Reads since the last report to the master.
        self.reads = 0


class HotCopies:
    """Temporary copies of hot chunks in one chunk-server process. ``notify`` sends reports to the master."""

    def __init__(
        self,
        endpoint: Endpoint,
        replicas: LocalReplicas,
        config: HotConfig,
        data_deadline_ns: int,
        address_of: Callable[[int], str],
        fence: Fence,
        notify: Callable[[HeatReport], object],
    ) -> None:
        self._endpoint = endpoint
        self._owner = endpoint.owner
        self._replicas = replicas
        self._config = config
        self._deadline_ns = data_deadline_ns
        self._address_of = address_of
        self._fence = fence
        self._emit = notify
        self._heat = ReadCounter(config.window, config.above)
        self._copies: dict[int, _Copy] = {}
        # By chunk: until when readers are redirected to the copies that an operator has ordered.
        self._announced_until_ns: dict[int, int] = {}
        self._owner.on_death(self._release_all)
        endpoint.serve(CopyHot, self._serve, BE_SERVER)

    # Reading

    def get_stored(self, chunk: int) -> Stored | None:
        """Return the local replica of a chunk, or its temporary copy if there is no replica."""
        found = self._replicas.get_stored(chunk)
        copy = self._copies.get(chunk) if found is None else None
        return found if copy is None else copy.stored

    def read(self, chunk: int) -> None:
        """Count a read of a chunk."""
        now_ns = self._endpoint.sim.now
        copy = self._copies.get(chunk)
        if copy is not None:
            copy.read_ns = now_ns
            copy.reads += 1
        reads = self._heat.read(chunk, now_ns)
        if reads:
            self._emit(HeatReport(self._replicas.machine.index, chunk, reads, hot=True))

    def is_hot(self, chunk: int) -> bool:
        """Whether the chunk's read count on this server has reached the hot threshold, or it is getting copies."""
        now_ns = self._endpoint.sim.now
        return self._heat.is_hot(chunk, now_ns) or now_ns < self._announced_until_ns.get(chunk, 0)

    def _check(self, chunk: int, copy: _Copy) -> None:
        """Drop the temporary copy if it is idle; otherwise report its read count. Runs once per window."""
        if self._copies.get(chunk) is not copy:
            return
        if self._endpoint.sim.now - copy.read_ns >= self._config.idle:
            self._drop(chunk)
            return
        if copy.reads:
            self._emit(HeatReport(self._replicas.machine.index, chunk, copy.reads, hot=False))
            copy.reads = 0
        self._owner.call_later(self._config.window, self._check, chunk, copy)

    # Making copies

    def _serve(self, call: IncomingCall) -> None:
        order: CopyHot = call.message
        if order.is_renewal:
            self._renew(call, order)
            return
        rejected = "there is one here, or one comes" if order.chunk in self._copies else ""
        disk = reserve_space(call, self._fence, self._replicas, rejected)
        if disk is None:
            return
        copy = self._copies[order.chunk] = _Copy(disk, order.length_bytes, self._endpoint.sim.now)
        request = PullChunk(order.chunk, order.version, 0, -1, disk.name, self._config.rate, self._config.weight)
        pull = self._endpoint.call(
            self._address_of(order.source),
            request,
            self._deadline_ns,
            partial(self._on_pulled, call, copy),
            partial(self._on_pull_failed, call, copy),
        )
        call.depend_on(pull)

    def _renew(self, call: IncomingCall, order: CopyHot) -> None:
        copy = self._copies.get(order.chunk)
        if copy is None:
            self._announced_until_ns[order.chunk] = self._endpoint.sim.now + self._config.idle
            call.reply(CloneFailed(order.chunk, "there is no temporary copy here"))
        else:
            copy.read_ns = self._endpoint.sim.now
            call.reply(Cloned(order.chunk, order.version, order.length_bytes, moved_bytes=0))

    def _on_pulled(self, call: IncomingCall, copy: _Copy, reply: ChunkPulled | PullRefused) -> None:
        order: CopyHot = call.message
        if isinstance(reply, PullRefused):
            self._give_up(call, copy, reply.reason)
        elif compute_checksum(reply.extents) != reply.crc or reply.length_bytes != order.length_bytes:
            self._give_up(call, copy, "what arrived is not what was ordered")
        elif self._copies.get(order.chunk) is not copy:
            self._give_up(call, copy, "the disk that it went to has failed")
        else:
            copy.stored = Stored(copy.disk, reply.version, reply.length_bytes, reply.extents, reply.crc, True)
            copy.read_ns = self._endpoint.sim.now
            self._owner.call_later(self._config.window, self._check, order.chunk, copy)
            call.reply(Cloned(order.chunk, reply.version, reply.length_bytes, reply.moved_bytes))

    def _on_pull_failed(self, call: IncomingCall, copy: _Copy, error: CallError) -> None:
        self._give_up(call, copy, str(error))

    def _give_up(self, call: IncomingCall, copy: _Copy, reason: str) -> None:
        chunk = call.message.chunk
        if self._copies.get(chunk) is copy:
            del self._copies[chunk]
            copy.disk.release(copy.size_bytes)
        call.reply(CloneFailed(chunk, reason))

    # Cleanup

    def _drop(self, chunk: int) -> None:
        copy = self._copies.pop(chunk)
        copy.disk.release(copy.size_bytes)
        self._endpoint.sim.emit(HotCopyDropped(chunk, self._replicas.machine.name))

    def on_disk_lost(self, disk: Disk) -> None:
        """Forget the temporary copies on a failed disk."""
        for chunk in [chunk for chunk, copy in self._copies.items() if copy.disk is disk]:
            del self._copies[chunk]

    def _release_all(self) -> None:
        for copy in self._copies.values():
            copy.disk.release(copy.size_bytes)
        self._copies.clear()
