"""BlockFile, an open random access file: reads and writes of whole blocks anywhere, by one client at a time.

A write is acknowledged when all replicas have it, and is durable after a flush. Before the flush, a power failure may
undo it if the client fails as well: each block then holds its last flushed write or any later write. A read concurrent
with a write may return either the old or the new content of each block.

The client holds the file as long as it renews its lease at least once per ``pangu.writer_lease``, which it does
automatically while the file is in use. After another client has taken the file over, every operation fails with the error
``fenced``.
"""

from collections.abc import Generator, Iterator, Sequence
from typing import Any

from feitian_sim.kernel import Steps
from feitian_sim.pangu.client.block_chunk import PIECE_BYTES, BlockCalls, BlockChunk
from feitian_sim.pangu.client.retry import PanguError, PanguRejected, RetryState
from feitian_sim.pangu.facts.trace import BlocksFlushed, BlocksRead, BlocksSent, BlocksWritten, format_block_values
from feitian_sim.pangu.messages.blocks import BlocksOpened, KeepFile
from feitian_sim.pangu.messages.master import CloseFile


class BlockFile:
    """A random access file that is open for one client. Several operations may run at once."""

    def __init__(self, calls: BlockCalls, path: str, holder: str, opened: BlocksOpened, requested_ns: int) -> None:
        self._sim = calls.sim
        self._calls = calls
        self.path = path
        # Names this open file and no other.
        self._holder = holder
        #: Sizes of the file and of each of its blocks.
        self.size_bytes = opened.size_bytes
        self.block_bytes = opened.block_bytes
        self._chunks = [BlockChunk(calls, path, holder, chunk, opened.block_bytes) for chunk in opened.chunks]
        # Send time of the last lease request that the master has answered.
        self._held_ns = requested_ns
        self._is_renewing = False
        self._is_closed = False
        self._writes = 0

    def read(self, offset: int = 0, length: int | None = None) -> Generator[Any, Any, tuple[bytes, ...]]:
        """Read whole blocks, by default to the end of the file. Return one value per block, empty if unwritten."""
        length = self.size_bytes - offset if length is None else length
        self._check(offset, length)
        values = yield from self._calls.run("block-read", self.path, length, lambda p: self._read(offset, length, p))
        return tuple(values)

    def write(self, offset: int, length: int, values: Sequence[bytes] = ()) -> Steps:
        """Write whole blocks. ``values``: the content of each; default: empty."""
        self._check(offset, length)
        count = length // self.block_bytes
        if len(values) not in (0, count):
            raise PanguRejected(f"{len(values)} values for {count} blocks of {self.path}", "unaligned")
        given = values or (b"",) * count
        yield from self._calls.run("block-write", self.path, length, lambda p: self._write(offset, given, p))

    def preload(self, offset: int, length: int) -> Steps:
        """Mark whole blocks as already written before the simulation started (:mod:`feitian_sim.pangu.content.blocks`).

        This takes one request per chunk. Blocks that have been written keep their content. A file has one preloaded
        range; repeating the call changes nothing.
        """
        self._check(offset, length)
        yield from self._calls.run("block-preload", self.path, 0, lambda p: self._preload(offset, length, p))

    def list_written(self) -> Generator[Any, Any, list[int]]:
        """The numbers of all blocks that were ever written, ascending."""
        places: list[int] = yield from self._calls.run("block-map", self.path, 0, self._list_written)
        return places

    def flush(self) -> Steps:
        """Make all previously acknowledged writes durable."""
        yield from self._calls.run("block-flush", self.path, 0, self._flush)

    def close(self) -> Steps:
        """Flush, and let another client open the file."""
        yield from self.flush()
        self._is_closed = True
        request = CloseFile(self.path, self._holder, self._calls.token())
        yield from self._calls.run("close", self.path, 0, lambda p: self._calls.master.query(request, p))

    def _check(self, offset: int, length: int) -> None:
        """Raise :class:`PanguRejected` unless the byte range consists of whole blocks within the file."""
        if offset % self.block_bytes or length % self.block_bytes or offset < 0 or length <= 0:
            raise PanguRejected(
                f"{length} bytes from {offset} on are not whole blocks of {self.block_bytes} bytes", "unaligned"
            )
        if offset + length > self.size_bytes:
            raise PanguRejected(
                f"{self.path} has {self.size_bytes} bytes, and {length} bytes from {offset} on end beyond it",
                "beyond-end",
            )

    def _split_range(
        self, first: int, count: int, piece_bytes: int = PIECE_BYTES
    ) -> Iterator[tuple[BlockChunk, int, int]]:
        """Split a block range into requests, yielding (chunk, first block index in the chunk, block count)."""
        per_chunk, at_once = self._calls.config.chunk_size // self.block_bytes, max(1, piece_bytes // self.block_bytes)
        while count:
            position, place = divmod(first, per_chunk)
            here = min(count, per_chunk - place, at_once)
            yield self._chunks[position], place, here
            first += here
            count -= here

    def _read(self, offset: int, length: int, retry: RetryState) -> Steps:
        first, started_ns, values = offset // self.block_bytes, self._sim.now, list[bytes]()
        yield from self._hold(retry)
        for chunk, place, count in self._split_range(first, length // self.block_bytes):
            values += yield from chunk.read(place, count, retry)
        # A replica that was left behind would not know of another writer.
        yield from self._hold(retry)
        if self._sim.facts.wants(BlocksRead):
            self._sim.emit(BlocksRead(self._holder, self.path, started_ns, first, format_block_values(values)))
        return values

    def _write(self, offset: int, values: Sequence[bytes], retry: RetryState) -> Steps:
        yield from self._hold(retry)
        self._writes += 1
        number, first, done, name = self._writes, offset // self.block_bytes, 0, self._holder
        if self._sim.facts.wants(BlocksSent):
            self._sim.emit(BlocksSent(name, self.path, number, first, format_block_values(values)))
        for chunk, place, count in self._split_range(first, len(values)):
            yield from chunk.write(place, values[done : done + count], retry)
            done += count
            if chunk.unflushed_bytes >= self._calls.config.block_file.unflushed:
                yield from chunk.flush(retry)
        if self._sim.facts.wants(BlocksWritten):
            self._sim.emit(BlocksWritten(name, self.path, number))

    def _preload(self, offset: int, length: int, retry: RetryState) -> Steps:
        yield from self._hold(retry)
        for chunk, place, count in self._split_range(offset // self.block_bytes, length // self.block_bytes, length):
            yield from chunk.preload(place, count, retry)

    def _list_written(self, retry: RetryState) -> Generator[Any, Any, list[int]]:
        yield from self._hold(retry)
        per_chunk, found = self._calls.config.chunk_size // self.block_bytes, list[int]()
        for position, chunk in enumerate(self._chunks):
            found += [position * per_chunk + place for place in (yield from chunk.list_written(retry))]
        return found

    def _flush(self, retry: RetryState) -> Steps:
        yield from self._hold(retry)
        started_ns = self._sim.now
        unflushed = [chunk for chunk in self._chunks if chunk.unflushed_bytes]
        if len(unflushed) == 1:
            yield from unflushed[0].flush(retry)
        elif unflushed:
            flushes = [self._sim.process(_catch_error(chunk.flush(retry))) for chunk in unflushed]
            yield self._sim.all_of(flushes)
            for failure in [flush.value for flush in flushes if flush.value is not None]:
                raise failure
        if self._sim.facts.wants(BlocksFlushed):
            self._sim.emit(BlocksFlushed(self._holder, self.path, started_ns))

    # The lease

    def _hold(self, retry: RetryState) -> Steps:
        """Keep the lease on the file: renew it in the background, and block only when it may have expired."""
        if self._is_closed:
            raise PanguRejected(f"{self.path} was closed", "fenced")
        age_ns, lease_ns = self._sim.now - self._held_ns, self._calls.config.writer_lease
        if age_ns >= lease_ns:
            yield from self._renew(retry)
        elif age_ns >= lease_ns // 4 and not self._is_renewing:
            self._is_renewing = True
            self._sim.process(self._renew_in_background())

    def _renew(self, retry: RetryState) -> Steps:
        requested_ns = self._sim.now
        yield from self._calls.master.query(KeepFile(self.path, self._holder), retry)
        retry.reset_backoff()
        self._held_ns = max(self._held_ns, requested_ns)

    def _renew_in_background(self) -> Steps:
        """Renew the lease in the background. If that fails, the first operation that needs it gets the error."""
        try:
            with self._calls.retry_state() as retry:
                yield from _catch_error(self._renew(retry))
        finally:
            self._is_renewing = False


def _catch_error(steps: Steps) -> Generator[Any, Any, PanguError | None]:
    """Run the generator ``steps``; return the :class:`PanguError` that it raises, or None."""
    try:
        yield from steps
    except PanguError as failure:
        return failure
    return None
