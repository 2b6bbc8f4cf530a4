"""Replicas of random access files at one chunk server: block reads, writes, flushes, and copies.

A write goes to a journal on the replica's disk, whose cache accepts it at once while it has room. Then it is
acknowledged, and can be read. A flush syncs the disk. Then the blocks are durable and join the replica's table. Nothing
is overwritten in place, so block writes are atomic across a crash: a torn record in the journal is discarded.
Approximation: the space of overwritten blocks is free at once, and garbage collection costs nothing. With
``pangu.block_file.write_through``, each write takes a disk access and is acknowledged when it is durable.

The replica serves clients that have its version, and only in the process that took that version from the master. After a
restart, unflushed writes may be missing. So it waits until the master opens it again, and the client, which buffers these
writes, resends them.
"""

from collections.abc import Callable
from dataclasses import dataclass, field
from functools import partial

import numpy as np

from feitian_sim.hardware import DataCenter, Disk
from feitian_sim.kernel import SimulatedError, record
from feitian_sim.kuafu import CallError, Endpoint, IncomingCall
from feitian_sim.pangu.chunkserver.group_commit import GroupCommit
from feitian_sim.pangu.chunkserver.local_replicas import LocalReplicas
from feitian_sim.pangu.chunkserver.read_cancellation import ReadCancellation
from feitian_sim.pangu.chunkserver.replica_reads import reply_bps
from feitian_sim.pangu.config.cell import PanguConfig
from feitian_sim.pangu.content.blocks import Block, BlockTable, Placed
from feitian_sim.pangu.content.extents import compute_checksum
from feitian_sim.pangu.facts.trace import ReadWithoutDisk, ReplicaServed
from feitian_sim.pangu.messages.blocks import (
    BlockNumbers,
    BlocksForwarded,
    BlocksRead,
    BlocksRefused,
    BlocksTaken,
    CompareBlocks,
    FlushBlocks,
    ForwardBlocks,
    OpenReplica,
    PreloadBlocks,
    PullBlocks,
    ReadBlocks,
    WriteBlocks,
)
from feitian_sim.pangu.messages.master import NO_REPLICA, CloneChunk, Cloned, CloneFailed, Failed, VersionTaken
from feitian_sim.pangu.messages.permissions import BE_SERVER, READ_CHUNK, WRITE_CHUNK
from feitian_sim.runtime.fencing import Fence

_JOURNAL = "pangu.blocks"
#: Timeout of a copy, as a multiple of its duration at its rate.
_TIMEOUT = 10


@record
class _Written:
    """Journal record: blocks written to the replica of ``chunk`` that was created at ``made_version``."""

    chunk: int
    made_version: int
    blocks: Placed


@dataclass(slots=True)
class _OpenReplica:
    """A replica that this process serves."""

    version: int
    disk: Disk
    length_bytes: int
    #: The blocks that are durable.
    table: BlockTable
    #: Whether older blocks are still to be copied to it: then it takes writes, and cannot be read.
    is_joining: bool = False
    is_copying: bool = False
    #: The newest blocks that are in the journal.
    recent: dict[int, Block] = field(default_factory=dict)

    def get(self, place: int) -> Block | None:
        """The newest content of a block; None when it was never written."""
        return self.recent.get(place) or self.table.get(place)

    def collect_blocks(self) -> dict[int, Block]:
        """The newest content of all blocks that were written."""
        return dict(self.table.items()) | self.recent


class BlockReplicas:
    """The replicas of random access files that one chunk-server process serves."""

    def __init__(
        self,
        endpoint: Endpoint,
        datacenter: DataCenter,
        replicas: LocalReplicas,
        config: PanguConfig,
        address_of: Callable[[int], str],
        fence: Fence,
        commits: GroupCommit,
        on_damage: Callable[[int], object],
        cancellation: ReadCancellation,
        is_registered: Callable[[], bool],
    ) -> None:
        self._is_registered = is_registered
        self._endpoint = endpoint
        endpoint.is_progressing = self._is_progressing
        self._owner = endpoint.owner
        self._datacenter = datacenter
        self._replicas = replicas
        self._config = config
        self._address_of = address_of
        self._fence = fence
        self._commits = commits
        self._on_damage = on_damage
        self._cancellation = cancellation
        self._open: dict[int, _OpenReplica] = {}  # by chunk
        # Disks whose journal this process has read.
        self._recovered: dict[Disk, None] = {}
        self._owner.on_death(self._release_all)
        endpoint.serve(OpenReplica, self._serve_open, BE_SERVER)
        endpoint.serve(WriteBlocks, self._serve_write, WRITE_CHUNK)
        endpoint.serve(ForwardBlocks, self._serve_forward, WRITE_CHUNK)
        endpoint.serve(PreloadBlocks, self._serve_preload, WRITE_CHUNK)
        endpoint.serve(FlushBlocks, self._serve_flush, WRITE_CHUNK)
        endpoint.serve(ReadBlocks, self._serve_read, READ_CHUNK)
        endpoint.serve(CompareBlocks, self._serve_compare, READ_CHUNK)
        endpoint.serve(PullBlocks, self._serve_pull, READ_CHUNK)

    # Versions

    def _serve_open(self, call: IncomingCall) -> None:
        order: OpenReplica = call.message
        if not self._fence.admits(order.epoch):
            call.reply(Failed("another master has been elected since"))
        elif not self._is_late(call):
            try:
                disk = self._choose_disk(order)
                disk.admit(0)
            except SimulatedError as error:
                call.reply(Failed(str(error)))
                return
            # The new version must survive a crash before the master relies on it, and so must what the journal has.
            self._commits.write(disk, 0, self._take_version, call, disk)

    def _is_late(self, call: IncomingCall) -> bool:
        """If an ``OpenReplica`` command is stale or a duplicate, reply to it and return True."""
        order: OpenReplica = call.message
        known, replica = self._open.get(order.chunk), self._replicas.store.get(order.chunk)
        newest = max(0 if known is None else known.version, 0 if replica is None else replica.version)
        is_made = known is not None and (not order.make or known.table.version == order.version)
        if known is not None and known.version == order.version and is_made:
            call.reply(self._confirm_version(order))
        elif newest > order.version or (order.make and newest == order.version):
            call.reply(Failed("the replica is newer"))
        else:
            return False
        return True

    def _choose_disk(self, order: OpenReplica) -> Disk:
        """The disk of the replica, or one with room for it. Raises :class:`SimulatedError`."""
        if order.make:
            return self._replicas.find_emptiest_disk(order.length_bytes)
        return self._replicas.choose_write_disk(order.chunk, 0)

    def _take_version(self, call: IncomingCall, disk: Disk) -> None:
        order: OpenReplica = call.message
        if not self._settle(disk) or self._is_late(call):
            return
        if not self._is_registered():
            # The report in flight has the old version. However late it arrives, the master would copy over this replica.
            call.reply(Failed("the server is registering just now"))
            return
        if order.make:
            try:
                # Choose again: all commands that waited for this sync saw the same emptiest disk.
                disk = self._choose_disk(order)
                if not self._settle(disk):
                    return
                self._make(order, disk)
            except SimulatedError as error:
                call.reply(Failed(str(error)))
                return
        elif self._replicas.take_version(order.chunk, order.version, order.floor) is None:
            call.reply(Failed("there is no good replica of the version before", code=NO_REPLICA))
            return
        else:
            replica = self._replicas.store.get(order.chunk)
            assert replica is not None, f"there is no replica of chunk {order.chunk} here"
            assert replica.blocks is not None, f"chunk {order.chunk} has no blocks"
            before = self._open.get(order.chunk)
            recent = {} if before is None else before.recent
            self._open[order.chunk] = _OpenReplica(order.version, disk, order.length_bytes, replica.blocks, recent=recent)
        call.reply(self._confirm_version(order))

    def _confirm_version(self, order: OpenReplica) -> VersionTaken:
        return VersionTaken(order.chunk, order.version, order.length_bytes)

    def _make(self, order: OpenReplica, disk: Disk) -> None:
        """Create a new replica, replacing any existing one. Raises :class:`SimulatedError` if there is no room."""
        chunk = order.chunk
        self.on_replica_dropped(chunk)
        if self._replicas.store.get(chunk) is not None:
            self._replicas.drop(np.array([chunk], dtype=np.int64))
        self._replicas.allocate(disk, order.length_bytes, is_copy=order.make == "copy")
        made = _OpenReplica(order.version, disk, order.length_bytes, BlockTable(order.version), order.make == "copy")
        self._open[chunk] = made
        if made.is_joining:
            self._owner.call_later(self._config.lease, self._expire, chunk, made)
        else:
            self._replicas.put_blocks(chunk, made.version, disk, made.length_bytes, made.table)

    # Clients

    def _find_or_reject(self, call: IncomingCall) -> _OpenReplica | None:
        """Return the open replica that a call requests, or reject the call and return None."""
        return self._find_open(call.message.chunk, call.message.version, call.reply)

    def _find_open(self, chunk: int, version: int, reply: Callable[[object], object]) -> _OpenReplica | None:
        found = self._open.get(chunk)
        if found is None or found.version != version:
            here = "not open" if found is None else f"of version {found.version}"
            reply(BlocksRefused(f"the replica is {here}", closed=True))
        elif self._replicas.is_quarantined(chunk):
            reply(BlocksRefused("the replica here is damaged", damaged=True))
        else:
            return found
        return None

    def _is_progressing(self, message: object) -> bool:
        """Return whether an unanswered write or flush is for a healthy disk, so that it only waits its turn.

        A hard disk can take longer than ``slow_after`` to write back its cache. Replacing its replicas would add load.
        """
        request = message.write if isinstance(message, ForwardBlocks) else message
        if not isinstance(request, WriteBlocks | FlushBlocks):
            return False
        replica = self._open.get(request.chunk)
        return replica is not None and replica.version == request.version and replica.disk.has_full_speed

    def _serve_write(self, call: IncomingCall) -> None:
        self._write(call.message, call.reply)

    def _serve_forward(self, call: IncomingCall) -> None:
        request: ForwardBlocks = call.message
        replies: dict[int, object] = {}

        def note(server: int, reply: object) -> None:
            replies[server] = reply
            if len(replies) > len(request.secondaries):
                call.reply(BlocksForwarded(replies))

        for server in request.secondaries:
            ended = partial(note, server)
            self._endpoint.call(self._address_of(server), request.write, self._config.block_file.slow_after, ended, ended)
        self._write(request.write, partial(note, self._endpoint.machine.index))

    def _write(self, request: WriteBlocks, reply: Callable[[object], object]) -> None:
        found = self._find_open(request.chunk, request.version, reply)
        if found is None:
            return
        written = _Written(request.chunk, found.table.version, request.blocks)
        journal = found.disk.journal(_JOURNAL)
        try:
            if self._config.block_file.write_through:
                journal.write_through(written, request.wire_bytes, self._owner, self._acknowledge, reply, found.disk)
            else:
                journal.append(written, request.wire_bytes, self._owner, reply, BlocksTaken())
        except SimulatedError as error:
            reply(BlocksRefused(str(error)))
            return
        for place, block in request.blocks:
            old = found.get(place)
            if old is None or old.number <= block.number:
                found.recent[place] = block
            if (caches := self._replicas.page_caches) is not None:
                size_bytes = block.extent.length_bytes
                caches.add(self._endpoint.machine, request.chunk, place * size_bytes, size_bytes)

    def _acknowledge(self, reply: Callable[[object], object], disk: Disk) -> None:
        if self._settle(disk):
            reply(BlocksTaken())

    def _serve_preload(self, call: IncomingCall) -> None:
        found = self._find_or_reject(call)
        if found is not None:
            found.table.preloaded = call.message.blocks
            call.reply(BlocksTaken())

    def _serve_flush(self, call: IncomingCall) -> None:
        found = self._find_or_reject(call)
        if found is not None and self._config.block_file.write_through:
            self._on_flushed(call, found)
        elif found is not None:
            self._commits.write(found.disk, 0, self._on_flushed, call, found)

    def _on_flushed(self, call: IncomingCall, found: _OpenReplica) -> None:
        if self._settle(found.disk):
            found.table.settled = max(found.table.settled, call.message.settled)
            call.reply(BlocksTaken())

    def _serve_read(self, call: IncomingCall) -> None:
        read_cost = self._config.request.read_cost
        if read_cost:
            self._endpoint.machine.cpu.delay(read_cost, self._owner, self._read, call)
        else:
            self._read(call)

    def _read(self, call: IncomingCall) -> None:
        request: ReadBlocks = call.message
        found = self._find_or_reject(call)
        if found is None:
            return
        if found.is_joining:
            call.reply(BlocksRefused("the replica is not whole yet"))
            return
        if found.disk.read_fails():
            # The bytes may be good: the reader goes elsewhere, and one error leads to no repair.
            call.reply(BlocksRefused("the disk failed to read it"))
            return
        places = range(request.first, request.first + request.count)
        blocks = tuple([(place, block) for place in places if (block := found.get(place)) is not None])
        if not self._are_sound(request.chunk, blocks):
            call.reply(BlocksRefused("the replica here is damaged", damaged=True))
            return
        # A block that was never written need not be read. Only the page cache spares a recently written one the disk,
        # since otherwise a small file would be free to read.
        size_bytes = sum([block.extent.length_bytes for _, block in blocks])
        size_bytes += found.table.preloaded.count_unwritten_bytes(places, blocks)
        machine, caches = self._endpoint.machine, self._replicas.page_caches
        start = (request.chunk, request.first * request.length_bytes // request.count)
        if size_bytes and caches is not None and caches.read(machine, *start, request.length_bytes):
            size_bytes = 0
        elif size_bytes < request.length_bytes:
            self._endpoint.sim.trace(ReadWithoutDisk, machine.name, request.length_bytes - size_bytes)
        ticket = None if request.entry is None else self._cancellation.create_ticket(call, size_bytes)
        if call.answered:
            return
        reply = BlocksRead(blocks, request.length_bytes)
        self._emit_served(call, blocks)
        if size_bytes:
            rate_bps = reply_bps(self._endpoint, call)
            found.disk.read(size_bytes, self._owner, call.reply, reply, place=start, send_bps=rate_bps, ticket=ticket)
        else:
            call.reply(reply)

    def _are_sound(self, chunk: int, blocks: Placed) -> bool:
        """Return whether the blocks are readable and match their checksums, and report the damage if not."""
        replica = self._replicas.store.get(chunk)
        if (replica is None or replica.readable) and all(block.is_sound for _, block in blocks):
            return True
        self._on_damage(chunk)
        return False

    def _emit_served(self, call: IncomingCall, blocks: Placed) -> None:
        sim = self._endpoint.sim
        if sim.facts.wants(ReplicaServed):
            is_sound = all(compute_checksum((block.extent,)) == block.crc for _, block in blocks)
            sim.emit(ReplicaServed(self._endpoint.machine.name, call.message.chunk, call.sender, sim.now, is_sound, ""))

    def _serve_compare(self, call: IncomingCall) -> None:
        found = self._find_or_reject(call)
        if found is None:
            return
        settled, blocks = found.table.settled, found.collect_blocks()
        after = -1 if call.message.every else settled
        numbers = tuple([(place, block.number) for place, block in blocks.items() if block.number > after])
        if call.message.every:
            numbers += tuple([(place, 0) for place in found.table.preloaded.places if place not in blocks])
        highest = max([block.number for block in blocks.values()], default=0)
        call.reply(BlockNumbers(numbers, settled, highest))

    def _settle(self, disk: Disk) -> bool:
        """Apply a disk's durable journal records to the block tables.

        If the journal has failed, stop the process and return False.
        """
        journal = disk.journal(_JOURNAL)
        if disk not in self._recovered:
            # A record torn by a crash, and all after it, were in no acknowledged flush.
            journal.truncate()
            self._recovered[disk] = None
        if journal.has_failed:
            disk.stop(self._owner, "sync")
            return False
        count = journal.durable_count
        for written in journal.list_records()[:count]:
            assert isinstance(written, _Written), written
            self._keep(written)
        journal.cut(count)
        return True

    def _keep(self, written: _Written) -> None:
        found, replica = self._open.get(written.chunk), self._replicas.store.get(written.chunk)
        table = found.table if found is not None else replica.blocks if replica is not None else None
        if table is None or table.version != written.made_version:
            # The replica was dropped.
            return
        for place, block in written.blocks:
            table.put(place, block)
            if found is not None and found.recent.get(place) is block:
                del found.recent[place]

    # Copies

    def is_joining(self, chunk: int) -> bool:
        """Whether this server's replica of ``chunk`` is still waiting for older blocks to be copied to it."""
        return chunk in self._open and self._open[chunk].is_joining

    def copy(self, call: IncomingCall) -> None:
        """Handle the master's command to fill a new replica with the older blocks from another server."""
        order: CloneChunk = call.message
        found = self._open[order.chunk]
        if found.version != order.version:
            call.reply(CloneFailed(order.chunk, "the replica is of another version"))
            return
        found.is_copying = True
        rate_bps = order.rate_bps
        at_rate_ns = order.length_bytes * 8 * 1_000_000_000 // rate_bps
        pull = self._endpoint.call(
            self._address_of(order.source),
            PullBlocks(order.chunk, order.version, found.disk.name, rate_bps, order.purposes),
            self._config.client.data_deadline + _TIMEOUT * at_rate_ns,
            partial(self._on_pulled, call, found),
            partial(self._on_pull_failed, call, found),
        )
        call.depend_on(pull)

    def _on_pulled(self, call: IncomingCall, found: _OpenReplica, reply: BlocksRead | BlocksRefused) -> None:
        chunk = call.message.chunk
        if isinstance(reply, BlocksRefused):
            self._fail_copy(call, found, reply.reason, is_damaged=reply.damaged)
        elif not all(block.is_sound for _, block in reply.blocks):
            self._fail_copy(call, found, "what arrived does not match its checksums")
        elif self._open.get(chunk) is not found:
            self._fail_copy(call, found, "the replica was dropped")
        else:
            for place, block in reply.blocks:
                found.table.put(place, block)
            found.table.settled = reply.settled
            if reply.preloaded.count:
                found.table.preloaded = reply.preloaded
            self._commits.write(found.disk, 0, self._on_copied, call, found, reply.moved_bytes)

    def _on_pull_failed(self, call: IncomingCall, found: _OpenReplica, error: CallError) -> None:
        self._fail_copy(call, found, str(error))

    def _fail_copy(self, call: IncomingCall, found: _OpenReplica, reason: str, *, is_damaged: bool = False) -> None:
        self._give_up(call.message.chunk, found)
        call.reply(CloneFailed(call.message.chunk, reason, is_damaged))

    def _on_copied(self, call: IncomingCall, found: _OpenReplica, moved_bytes: int) -> None:
        chunk = call.message.chunk
        if not self._settle(found.disk):
            return
        if self._open.get(chunk) is not found:
            self._fail_copy(call, found, "the replica was dropped")
            return
        found.is_joining = False
        self._replicas.put_blocks(chunk, found.version, found.disk, found.length_bytes, found.table)
        call.reply(Cloned(chunk, found.version, found.length_bytes, moved_bytes))

    def _serve_pull(self, call: IncomingCall) -> None:
        request: PullBlocks = call.message
        found = self._find_or_reject(call)
        if found is None:
            return
        blocks = tuple(found.collect_blocks().items())
        if not self._are_sound(request.chunk, blocks):
            call.reply(BlocksRefused("the replica here is damaged", damaged=True))
            return
        reply = BlocksRead(blocks, 0, found.table.settled, found.table.preloaded)
        self._emit_served(call, blocks)
        size_bytes = reply.moved_bytes
        if not size_bytes:
            call.reply(reply)
            return
        flow = self._datacenter.network.transfer(
            self._endpoint.machine,
            call.machine,
            size_bytes,
            disks_read=found.disk.read_links,
            disks_write=self._datacenter.disk(request.into_disk).write_links,
            cap_bps=request.cap_bps,
            weight=self._config.repair.weight,
            traffic_class="background",
            owner=self._owner,
            on_done=lambda _: call.reply(reply),
            on_fail=lambda _, reason: call.fail(f"the transfer failed: {reason}"),
        )
        self._datacenter.transfer_meter.track(flow, *request.purposes)
        call.mark_streaming(flow)

    # Cleanup

    def _expire(self, chunk: int, found: _OpenReplica) -> None:
        """Time out a new replica whose copy command has not arrived; the master that wanted it may be gone."""
        if not found.is_copying:
            self._give_up(chunk, found)

    def _give_up(self, chunk: int, found: _OpenReplica) -> None:
        """Remove a new replica whose initial copy did not complete, and free its space."""
        if self._open.get(chunk) is found and found.is_joining:
            del self._open[chunk]
            found.disk.release(found.length_bytes)

    def on_replica_dropped(self, chunk: int) -> None:
        """Stop serving the replica of ``chunk``, which is being removed."""
        found = self._open.get(chunk)
        if found is not None:
            self._give_up(chunk, found)
            self._open.pop(chunk, None)

    def on_disk_lost(self, disk: Disk) -> None:
        """Forget the open replicas on a failed disk."""
        self._recovered.pop(disk, None)
        for chunk in [chunk for chunk, found in self._open.items() if found.disk is disk]:
            del self._open[chunk]

    def _release_all(self) -> None:
        for chunk, found in list(self._open.items()):
            self._give_up(chunk, found)
        self._open.clear()
