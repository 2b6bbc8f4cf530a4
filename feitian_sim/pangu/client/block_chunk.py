"""Client-side access to one chunk of a random access file: reads from one replica, writes to all.

The client orders its writes by numbering them, and sends each to all replicas at once. A write is acknowledged when every
replica has it. The client buffers it until a flush has made it durable everywhere, as an NFS client does until its COMMIT
(RFC 1813, section 3.3.21). When a replica fails or has restarted, the master raises the chunk's version
(:mod:`feitian_sim.pangu.master.block_requests`), and the client replays its buffered writes to the remaining replicas. So
no write is lost while the client is alive, even if replicas lose data. With ``pangu.client.via_primary``, the first
replica forwards each write to the others, and returns their replies.

A client that takes a file over does not know its predecessor's unflushed writes, and replicas may differ in exactly those
blocks. The client queries all replicas for the write numbers of these blocks, writes the newest content to all replicas,
and flushes it.
"""

from collections.abc import Callable, Generator, Sequence
from dataclasses import dataclass
from functools import partial
from typing import Any

from feitian_sim.kernel import SimulatedError, Simulation, Steps
from feitian_sim.kernel.names import join_names
from feitian_sim.kuafu import CallFailed, Endpoint
from feitian_sim.kuafu.call import PendingCall
from feitian_sim.kuafu.client import CallEvent
from feitian_sim.pangu.client.chunk_reader import ReadPath
from feitian_sim.pangu.client.master_calls import MasterCalls
from feitian_sim.pangu.client.retry import RetryState
from feitian_sim.pangu.client.stragglers import limit_stragglers
from feitian_sim.pangu.client.via_primary import extend_for_primary
from feitian_sim.pangu.config.cell import PanguConfig
from feitian_sim.pangu.content.blocks import Block, Placed, Preloaded
from feitian_sim.pangu.content.extents import Extent, compute_checksum
from feitian_sim.pangu.facts.trace import ReplicasAddressed
from feitian_sim.pangu.messages.blocks import (
    BlockNumbers,
    BlocksForwarded,
    BlocksRead,
    BlocksRefused,
    BlocksTaken,
    CompareBlocks,
    FlushBlocks,
    ForwardBlocks,
    OpenChunk,
    PreloadBlocks,
    ReadBlocks,
    ReopenChunk,
    WriteBlocks,
)
from feitian_sim.pangu.messages.master import ChunkPlace
from feitian_sim.pangu.reads.suspects import SuspectList

#: The servers that have failed, empty if the version has changed; None when all have succeeded.
Failures = tuple[int, ...] | None
#: Maximum bytes that one request reads or writes.
PIECE_BYTES = 1 << 20


@dataclass(frozen=True, slots=True)
class BlockCalls:
    """Endpoint, settings and callbacks shared by all chunks of one client's random access files."""

    sim: Simulation
    endpoint: Endpoint
    config: PanguConfig
    master: MasterCalls
    reader: ReadPath
    suspects: SuspectList
    address_of: Callable[[int], str]
    #: Called with (chunk, server) when a replica is damaged.
    on_damage: Callable[[int, int], object]
    #: Runs an operation and publishes its outcome: (op, path, bytes, steps).
    run: Callable[[str, str, int, Callable[[RetryState], Steps]], Steps]
    retry_state: Callable[[], RetryState]
    #: Returns a unique token for a mutating request.
    token: Callable[[], str]

    @property
    def slow_after_ns(self) -> int:
        """Time limit for the silence of a replica."""
        return self.config.block_file.slow_after

    def query_all(self, servers: Sequence[int], message: object, deadline_ns: int) -> CallEvent:
        """Call ``servers`` in parallel. The returned event maps each server to its reply or :class:`CallError`."""
        ended, replies = CallEvent(self.sim), dict[int, Any]()
        calls: list[PendingCall] = []

        def on_reply(server: int, reply: object) -> None:
            replies[server] = reply
            if len(replies) == len(servers):
                # The calls refer to this function: break the cycle.
                calls.clear()
                ended.arrived(replies)
            elif 2 * len(replies) > len(servers):
                limit_stragglers(calls)

        for server in servers:
            on_end = partial(on_reply, server)
            calls.append(self.endpoint.call(self.address_of(server), message, deadline_ns, on_end, on_end))
        return ended


@dataclass(slots=True)
class _Unflushed:
    """The latest write of a block, buffered until it is durable on all replicas."""

    block: Block
    #: All writes of the block with lower numbers are durable.
    since: int
    #: Whether all replicas have it.
    is_taken: bool = False


class BlockChunk:
    """Client-side handle for one chunk of an open random access file."""

    def __init__(self, calls: BlockCalls, path: str, holder: str, opened: OpenChunk, block_bytes: int) -> None:
        self._calls = calls
        self._path = path
        self._holder = holder
        self._opened = opened
        self._block_bytes = block_bytes
        # Whether all replicas are known to have the same blocks.
        self._is_level = False
        # While one operation recovers the replicas: the event for which the others wait.
        self._changing: CallEvent | None = None
        # Reason for the latest replica failure.
        self._reason = ""
        # The blocks of the last slow read; 0 if a read of as many has been fast since.
        self._slow_count = 0
        # The number of the last write, and up to which all are known to be durable on all replicas.
        self._number = self._settled = 0
        self._unflushed: dict[int, _Unflushed] = {}

    @property
    def unflushed_bytes(self) -> int:
        """Bytes of the blocks that are not yet known to be durable on all replicas."""
        return len(self._unflushed) * self._block_bytes

    # Operations

    def write(self, first: int, values: Sequence[bytes], retry: RetryState) -> Steps:
        """Write one block per value, starting at block index ``first``."""
        yield from self._sync_replicas(retry)
        self._number += 1
        blocks = tuple([(place, self._create_block(place, value)) for place, value in enumerate(values, first)])
        self._remember(blocks)
        while True:
            since_ns, opened = retry.now_ns, self._opened
            failed = yield from self._send(opened, blocks)
            if failed is None:
                break
            yield from self._advance(opened, failed, since_ns, retry)
        retry.record_progress()

    def preload(self, first: int, count: int, retry: RetryState) -> Steps:
        """Mark blocks on all replicas as already written before the simulation started."""
        blocks = Preloaded(first, count, self._block_bytes)
        while True:
            since_ns, opened = retry.now_ns, self._opened
            request = PreloadBlocks(opened.chunk, opened.version, blocks)
            failed = yield from self._query_all(opened.servers + opened.joining, request, self._calls.slow_after_ns)
            if failed is None:
                break
            yield from self._advance(opened, failed, since_ns, retry)
        retry.record_progress()

    def read(self, first: int, count: int, retry: RetryState) -> Generator[Any, Any, list[bytes]]:
        """Read blocks and return their values; a block that was never written has an empty value."""
        yield from self._sync_replicas(retry)
        while True:
            since_ns, opened = retry.now_ns, self._opened
            found, failed, reason = yield from self._read_one(opened, first, count, retry)
            if found is not None and failed is None:
                yield from self._calls.reader.groups.await_readable(_to_place(opened), retry)
                retry.record_progress()
                values = {place: block.extent.value for place, block in found.blocks}
                return [values.get(place, b"") for place in range(first, first + count)]
            if found is None:
                yield from retry.wait(since_ns, reason)
            yield from self._advance(opened, (), since_ns, retry)

    def flush(self, retry: RetryState) -> Steps:
        """Make all acknowledged writes durable on all replicas."""
        while self._unflushed:
            since_ns, opened = retry.now_ns, self._opened
            failed = yield from self._sync(opened)
            if failed is None:
                break
            yield from self._advance(opened, failed, since_ns, retry)
        retry.reset_backoff()

    def list_written(self, retry: RetryState) -> Generator[Any, Any, list[int]]:
        """Return the sorted indexes of all blocks that were ever written."""
        yield from self._sync_replicas(retry)
        while True:
            since_ns, opened = retry.now_ns, self._opened
            request = CompareBlocks(opened.chunk, opened.version, every=True)
            replies = yield self._calls.query_all(opened.servers, request, self._calls.slow_after_ns)
            failed = self._find_failures(replies, BlockNumbers)
            if failed is None:
                retry.record_progress()
                return sorted(dict.fromkeys([place for reply in replies.values() for place, _ in reply.numbers]))
            yield from self._advance(opened, failed, since_ns, retry)

    # Steps: each returns what has failed

    def _create_block(self, place: int, value: bytes) -> Block:
        extent = Extent(self._holder, self._number, place * self._block_bytes, self._block_bytes, value)
        return Block(extent, compute_checksum((extent,)))

    def _remember(self, blocks: Placed) -> None:
        for place, block in blocks:
            old = self._unflushed.get(place)
            self._unflushed[place] = _Unflushed(block, block.number if old is None else old.since)

    def _send(self, opened: OpenChunk, blocks: Placed) -> Generator[Any, Any, Failures]:
        """Write blocks to all replicas, in requests of at most ``PIECE_BYTES``. Return the failures, or None."""
        calls = self._calls
        if calls.sim.facts.wants(ReplicasAddressed):
            addresses = join_names(map(calls.address_of, opened.servers + opened.joining))
            calls.sim.emit(ReplicasAddressed(self._path, addresses))
        step = max(1, PIECE_BYTES // self._block_bytes)
        for start in range(0, len(blocks), step):
            piece = blocks[start : start + step]
            request = WriteBlocks(opened.chunk, opened.version, piece)
            failed = yield from self._write_all(opened.servers + opened.joining, request)
            if failed is not None:
                return failed
            for place, block in piece:
                entry = self._unflushed.get(place)
                if entry is not None and entry.block is block:
                    entry.is_taken = True
        return None

    def _write_all(self, servers: tuple[int, ...], request: WriteBlocks) -> Generator[Any, Any, Failures]:
        calls = self._calls
        if not calls.config.client.via_primary:
            return (yield from self._query_all(servers, request, calls.slow_after_ns))
        deadline_ns = extend_for_primary(calls.slow_after_ns)
        replies = yield calls.query_all(servers[:1], ForwardBlocks(request, servers[1:]), deadline_ns)
        reply = replies[servers[0]]
        return self._find_failures(reply.replies if isinstance(reply, BlocksForwarded) else replies, BlocksTaken)

    def _sync(self, opened: OpenChunk) -> Generator[Any, Any, Failures]:
        """Flush the blocks that all replicas have accepted, and drop them from the buffer."""
        taken = [(place, entry.block) for place, entry in self._unflushed.items() if entry.is_taken]
        deadline_ns = self._calls.slow_after_ns * (1 + self.unflushed_bytes // PIECE_BYTES)
        request = FlushBlocks(opened.chunk, opened.version, self._settled)
        failed = yield from self._query_all(opened.servers + opened.joining, request, deadline_ns)
        if failed is None:
            for place, block in taken:
                entry = self._unflushed.get(place)
                if entry is not None and entry.block is block:
                    del self._unflushed[place]
                elif entry is not None:
                    entry.since = max(entry.since, block.number + 1)
            self._settled = min([entry.since for entry in self._unflushed.values()], default=self._number + 1) - 1
        return failed

    def _query_all(self, servers: tuple[int, ...], request: object, deadline_ns: int) -> Generator[Any, Any, Failures]:
        replies = yield self._calls.query_all(servers, request, deadline_ns)
        return self._find_failures(replies, BlocksTaken)

    def _find_failures(self, replies: dict[int, Any], expected: type) -> Failures:
        if all(isinstance(reply, expected) for reply in replies.values()):
            return None
        others = {server: reply for server, reply in replies.items() if not isinstance(reply, expected)}
        self._reason = "; ".join(
            [f"{self._calls.address_of(replica)}: {_describe_failure(reply)}" for replica, reply in others.items()]
        )
        failed = tuple([server for server, reply in others.items() if not getattr(reply, "closed", False)])
        self._calls.suspects.suspect(failed, self._calls.sim.now)
        return failed

    def _read_one(
        self, opened: OpenChunk, first: int, count: int, retry: RetryState
    ) -> Generator[Any, Any, tuple[BlocksRead | None, Failures, str]]:
        """Read blocks from the best working replica and return (reply, failures, error text).

        ``failures`` is not None if the chunk must be reopened with a new version.

        A first replica that is slow is left for the next. If that is slow too, the client's own link is the likely cause,
        so reads continue while their data moves, until one is fast again.
        """
        calls, reason, failed = self._calls, "no replica is known", None
        servers, since_ns = calls.reader.rank(opened.servers), retry.now_ns
        for position in range(len(servers)):
            if position:
                retry.fail_over(since_ns, reason)
            sent_ns = retry.now_ns
            request = ReadBlocks(
                chunk=opened.chunk,
                version=opened.version,
                first=first,
                count=count,
                length_bytes=count * self._block_bytes,
                has_idle_timeout=position > 0 or len(servers) == 1 or count >= self._slow_count > 0,
            )
            try:
                server, reply = yield from calls.reader.request_read(
                    servers, position, request, calls.slow_after_ns, retry
                )
            except CallFailed as error:
                reason = str(error)
                calls.suspects.suspect((servers[position],), calls.sim.now)
                yield from calls.reader.skip_dead(_to_place(opened), servers, position, retry)
                continue
            calls.suspects.clear(server)
            if isinstance(reply, BlocksRead):
                if retry.now_ns - sent_ns >= calls.slow_after_ns:
                    self._slow_count = count
                elif count >= self._slow_count:
                    self._slow_count = 0
                if all(block.is_sound for _, block in reply.blocks):
                    return reply, failed, ""
                reason = f"the blocks from {calls.address_of(server)} do not match their checksums"
                calls.on_damage(opened.chunk, server)
            else:
                reason = f"{calls.address_of(server)}: {reply.reason}"
                if reply.closed:
                    failed = ()
        return None, (), reason

    # Changes of the replicas

    def _advance(self, before: OpenChunk, failed: tuple[int, ...], since_ns: int, retry: RetryState) -> Steps:
        """Wait until the chunk is reopened in a newer version than ``before``, without the failed replicas.

        ``since_ns``: start of the failed attempt.
        """
        retry.record_failure(since_ns)
        if failed:
            yield from retry.reopen(since_ns, self._reason)
        while self._opened is before:
            yield from self._run_alone(partial(self._change, failed, retry))

    def _sync_replicas(self, retry: RetryState) -> Steps:
        """Wait until all replicas have the same blocks."""
        while not self._is_level:
            yield from self._run_alone(partial(self._compare, retry))

    def _run_alone(self, steps: Callable[[], Steps]) -> Steps:
        """Run ``steps`` as the only recovery of this chunk; if one is already running, wait for it instead."""
        if self._changing is not None:
            yield self._changing
            return
        self._changing = CallEvent(self._calls.sim)
        try:
            yield from steps()
        except SimulatedError:
            self._on_change_ended()
            raise
        self._on_change_ended()

    def _on_change_ended(self) -> None:
        changing, self._changing = self._changing, None
        if changing is not None:
            changing.arrived(None)

    def _change(self, failed: tuple[int, ...], retry: RetryState) -> Steps:
        """Reopen the chunk at the master, and resend all unflushed blocks to the replicas that it names."""
        opened = self._opened
        while True:
            since_ns = retry.now_ns
            request = ReopenChunk(self._path, self._holder, opened.chunk, opened.version, failed)
            opened = yield from self._calls.master.query(request, retry)
            unflushed = tuple([(place, entry.block) for place, entry in self._unflushed.items()])
            missing = yield from self._send(opened, unflushed)
            if missing is None:
                break
            failed = missing
            yield from retry.wait(since_ns, self._reason)
        self._opened = opened

    def _compare(self, retry: RetryState) -> Steps:
        """Reconcile the replicas, which a previous client may have left inconsistent."""
        while True:
            since_ns, opened, calls = retry.now_ns, self._opened, self._calls
            request = CompareBlocks(opened.chunk, opened.version)
            replies = yield calls.query_all(opened.servers, request, calls.slow_after_ns)
            failed = self._find_failures(replies, BlockNumbers)
            if failed is None:
                failed = yield from self._equalise(opened, replies)
            if failed is None:
                self._is_level = True
                return
            retry.record_failure(since_ns)
            if failed:
                yield from retry.reopen(since_ns, self._reason)
            yield from self._change(failed, retry)

    def _equalise(self, opened: OpenChunk, reported: dict[int, BlockNumbers]) -> Generator[Any, Any, Failures]:
        """Write the newest content of each block to all replicas, if it is missing on any, and flush it."""
        self._number = max([self._number, *(reply.highest for reply in reported.values())])
        self._settled = max([self._settled, *(reply.settled for reply in reported.values())])
        numbers = {server: dict(reply.numbers) for server, reply in reported.items()}
        newest: dict[int, tuple[int, int]] = {}
        for server, known in numbers.items():
            for place, number in known.items():
                newest[place] = max(newest.get(place, (0, 0)), (number, server))
        if not newest:
            return None
        missing = []
        for place, (number, server) in newest.items():
            if all(number <= reported[other].settled or known.get(place) == number for other, known in numbers.items()):
                continue
            request = ReadBlocks(opened.chunk, opened.version, place, 1, self._block_bytes, has_idle_timeout=True)
            replies = yield self._calls.query_all((server,), request, self._calls.slow_after_ns)
            failed = self._find_failures(replies, BlocksRead)
            if failed is not None:
                return failed
            if not all(block.is_sound for _, block in replies[server].blocks):
                self._calls.on_damage(opened.chunk, server)
                return (server,)
            missing += replies[server].blocks
        self._remember(tuple(missing))
        failed = yield from self._send(opened, tuple(missing))
        return failed if failed is not None else (yield from self._sync(opened))


def _to_place(opened: OpenChunk) -> ChunkPlace:
    return ChunkPlace(opened.chunk, opened.version, opened.length_bytes, opened.servers)


def _describe_failure(reply: object) -> str:
    """Return the error text of a failed replica's reply."""
    return reply.reason if isinstance(reply, BlocksRefused) else str(reply)
