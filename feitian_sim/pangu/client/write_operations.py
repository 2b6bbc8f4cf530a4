"""Write operations: whole-file writes and record appends.

A whole-file write allocates chunks one at a time. Each allocation request creates the file or seals the previous chunk.
If a chunk cannot be written, the client abandons it and retries with another, excluding the failed servers. The file is
acknowledged only when every chunk is sealed in the master's log. Coding on write is in :mod:`.striped_writes`.

An append goes to the file's last chunk, through the primary that holds its lease. If it fails, the master seals that
chunk or grants a new lease, with a higher version and without the failed servers.
"""

from collections.abc import Generator, Iterable, Sequence
from dataclasses import replace
from functools import partial
from itertools import zip_longest
from typing import Any

from feitian_sim.kernel import Simulation, Steps
from feitian_sim.pangu.client.acknowledged_writes import AcknowledgedWrites
from feitian_sim.pangu.client.chunk_writer import Pushed, WritePath
from feitian_sim.pangu.client.lease_renewal import LeaseRenewal
from feitian_sim.pangu.client.master_calls import MasterCalls
from feitian_sim.pangu.client.retry import PanguError, RetryState
from feitian_sim.pangu.client.striped_writes import StripedWrites
from feitian_sim.pangu.config.cell import PanguConfig
from feitian_sim.pangu.content.extents import Extent, sum_extent_bytes
from feitian_sim.pangu.facts.trace import BytesAcknowledged, BytesSent, WriteCompleted, format_content
from feitian_sim.pangu.messages.chunks import WriteCommitted
from feitian_sim.pangu.messages.master import AddChunk, CreateFile, CreateFileWithChunk, Leased, LeaseLast, SealChunk
from feitian_sim.pangu.messages.stripes import AddStripe
from feitian_sim.pangu.reads.suspects import SuspectList

Extents = tuple[Extent, ...]


class WriteOperations:
    """The write and append operations of one Pangu client."""

    def __init__(
        self,
        sim: Simulation,
        name: str,
        writer: int,
        config: PanguConfig,
        master: MasterCalls,
        path: WritePath,
        acknowledged: AcknowledgedWrites,
        suspects: SuspectList,
        stripes: StripedWrites | None = None,
    ) -> None:
        self._sim = sim
        self._name = name
        # Index of the client's machine among the servers; negative when it is none of them.
        self._writer = writer
        self._chunk_size_bytes = config.chunk_size
        self._config = config
        self._stripes = stripes
        self._suspects = suspects
        self._master = master
        self._path = path
        self._acknowledged = acknowledged
        self._writes = 0
        self._leases: dict[str, Leased] = {}

    def create(self, path: str, retry: RetryState) -> Steps:
        """Create an empty file."""
        self._writes += 1
        requested_ns = retry.now_ns
        yield from self._master.query(CreateFile(path, self._token), retry)
        self._acknowledged.on_created(path, requested_ns)

    @property
    def _token(self) -> str:
        return f"{self._name}#{self._writes}"

    def write_file(self, path: str, size_bytes: int, request_bytes: int | None, retry: RetryState) -> Steps:
        """Create a file and write all of it in requests of ``request_bytes`` (None: one request per chunk)."""
        if not size_bytes:
            yield from self.create(path, retry)
            return
        self._writes += 1
        if self._stripes is not None:
            yield from self._write_stripes(self._stripes, path, [Extent(self._name, self._writes, 0, size_bytes)], retry)
            return
        chunks: list[list[Extents]] = []
        for offset in range(0, size_bytes, self._chunk_size_bytes):
            length = min(self._chunk_size_bytes, size_bytes - offset)
            step = request_bytes or length
            chunks.append(
                [
                    (Extent(self._name, self._writes, offset + part, min(step, length - part)),)
                    for part in range(0, length, step)
                ]
            )
        yield from self._write_chunks(path, chunks, retry)

    def write_records(self, path: str, records: Sequence[tuple[int, bytes]], retry: RetryState) -> Steps:
        """Create a file from (size in bytes, value) records, with one request per chunk or stripe."""
        if not records:
            yield from self.create(path, retry)
            return
        self._writes += 1
        chunks: list[list[Extent]] = [[]]
        offset = left = 0
        for size_bytes, value in records:
            if size_bytes > self._chunk_size_bytes:
                raise PanguError(f"a record of {size_bytes} bytes does not fit into a chunk of {self._chunk_size_bytes}")
            if left + size_bytes > self._chunk_size_bytes:
                chunks.append([])
                left = 0
            chunks[-1].append(Extent(self._name, self._writes, offset, size_bytes, value))
            offset, left = offset + size_bytes, left + size_bytes
        if self._stripes is not None:
            yield from self._write_stripes(self._stripes, path, [extent for each in chunks for extent in each], retry)
        else:
            yield from self._write_chunks(path, [[tuple(extents)] for extents in chunks], retry)

    def _write_stripes(self, stripes: StripedWrites, path: str, records: Sequence[Extent], retry: RetryState) -> Steps:
        """Create a file of ``records``, coded on write."""
        token, config = self._token, self._config
        safe: list[tuple[int, Extents]] = []

        def issue(data: list[Extents], chunks: Sequence[int]) -> None:
            if not safe:
                self._acknowledged.on_created(path, started_ns)
            for chunk, extents in zip(chunks, data, strict=False):
                self._issue(chunk, extents)

        started_ns = retry.now_ns
        for data in stripes.cut(records):
            request = AddStripe(path, token, len(safe), tuple(map(sum_extent_bytes, data)), self._writer)
            chunks = yield from stripes.write(request, data, retry, partial(issue, data))
            safe += zip(chunks, data, strict=False)
            ends = zip_longest(chunks, request.lengths, fillvalue=request.lengths[0])
            self._emit_completed(ends, config.min_pieces or config.scheme.width)
        for chunk, extents in safe:
            self._acknowledge(path, chunk, 0, extents)

    def _write_chunks(self, path: str, chunks: Sequence[Sequence[Extents]], retry: RetryState) -> Steps:
        """Create a file of these chunks. Each chunk is given as its sequence of write requests."""
        request: CreateFileWithChunk | AddChunk = CreateFileWithChunk(path, self._token, self._writer)
        safe: list[tuple[int, Extents]] = []
        for position, requests in enumerate(chunks):
            extents = tuple([extent for each in requests for extent in each])
            length = sum_extent_bytes(extents)
            chunk = yield from self._write_chunk(replace(request, expected_bytes=length), requests, retry)
            safe.append((chunk, extents))
            request = AddChunk(path, position + 1, self._writer, finished=chunk, length_bytes=length)
        yield from self._master.query(SealChunk(path, chunk, length), retry)
        for chunk, extents in safe:
            self._emit_completed([(chunk, sum_extent_bytes(extents))], self._config.min_replicas)
            self._acknowledge(path, chunk, 0, extents)

    def _write_chunk(
        self, request: CreateFileWithChunk | AddChunk, requests: Sequence[Extents], retry: RetryState
    ) -> Generator[Any, Any, int]:
        """Allocate a new chunk with ``request`` and write it; returns the chunk, which is not sealed yet."""
        has_failed, start_bytes = False, retry.progress.done_bytes
        # A client that keeps no suspects still avoids the servers that have failed this chunk.
        excluded: tuple[int, ...] = ()
        while True:
            since_ns = retry.now_ns
            preferred = replace(request, exclude=self._suspects.list_suspects(since_ns) or excluded)
            target: Leased = yield from self._master.query(preferred, retry, request)
            if not has_failed:
                if isinstance(request, CreateFileWithChunk):
                    retry.reset_backoff()
                    self._acknowledged.on_created(request.path, since_ns)
                else:
                    # The previous chunk is sealed.
                    retry.record_progress()
            self._issue(target.chunk, tuple([extent for each in requests for extent in each]))
            outcome = yield from self._push_each(request.path, target, requests, retry)
            if isinstance(outcome, WriteCommitted):
                self._clear_suspects(target)
                return target.chunk
            has_failed = True
            retry.progress.measure()
            retry.progress.done_bytes = start_bytes
            failed = tuple(self._path.select_servers(target, outcome.failed))
            self._suspects.suspect(failed, retry.now_ns)
            if not self._config.client.avoid:
                excluded += failed
            yield from retry.wait(since_ns, outcome.reason)

    def _push_each(
        self, path: str, target: Leased, requests: Sequence[Extents], retry: RetryState
    ) -> Generator[Any, Any, Pushed]:
        """Send the requests in sequence; returns the last outcome, or the first rejection."""
        outcome: Pushed = WriteCommitted(0)
        renewal = self._plan_renewal(path, target)
        for extents in requests:
            outcome = yield from self._path.push(target, extents, retry, renewal)
            if not isinstance(outcome, WriteCommitted):
                break
            retry.progress.complete_step(sum_extent_bytes(extents))
        return outcome

    def append(self, path: str, size_bytes: int, retry: RetryState) -> Steps:
        """Append one record to the file, within a single chunk, at an offset that the primary chooses."""
        if size_bytes > self._chunk_size_bytes:
            raise PanguError(f"a record of {size_bytes} bytes does not fit into a chunk of {self._chunk_size_bytes}")
        self._writes += 1
        extents: Extents = (Extent(self._name, self._writes, 0, size_bytes),)
        full = -1
        while True:
            since_ns = retry.now_ns
            target = yield from self._acquire_lease(path, full, retry)
            self._issue(target.chunk, extents)
            outcome = yield from self._path.push(target, extents, retry, self._plan_renewal(path, target))
            if isinstance(outcome, WriteCommitted):
                self._clear_suspects(target)
                self._emit_completed([(target.chunk, outcome.length_bytes)], self._config.min_replicas)
                self._acknowledge(path, target.chunk, outcome.length_bytes - size_bytes, extents)
                return
            self._leases.pop(path, None)
            if outcome.full:
                full = target.chunk
            else:
                self._suspects.suspect(self._path.select_servers(target, outcome.failed), retry.now_ns)
                yield from retry.wait(since_ns, outcome.reason)

    def _plan_renewal(self, path: str, target: Leased) -> LeaseRenewal:
        request = LeaseLast(path, self._writer, client=self._name, renew=target.chunk)
        return LeaseRenewal(self._master, request, target, lease_ns=self._config.lease, now_ns=self._sim.now)

    def _clear_suspects(self, target: Leased) -> None:
        """Stop avoiding the servers of a committed write. Without a spare server, each new chunk would need a retry."""
        for server in target.servers:
            self._suspects.clear(server)

    def forget(self, path: str) -> None:
        """Forget the lease on the last chunk of a file."""
        self._leases.pop(path, None)

    def _issue(self, chunk: int, extents: Extents) -> None:
        self._acknowledged.on_issued(chunk, extents)
        if self._sim.facts.wants(BytesSent):
            self._sim.emit(BytesSent(self._name, chunk, format_content(extents)))

    def _emit_completed(self, ends: Iterable[tuple[int, int]], minimum: int) -> None:
        if self._sim.facts.wants(WriteCompleted):
            self._sim.emit(WriteCompleted(self._name, " ".join(f"{chunk}:{end}" for chunk, end in ends), minimum))

    def _acknowledge(self, path: str, chunk: int, offset_bytes: int, extents: Extents) -> None:
        self._acknowledged.on_acknowledged(path, chunk, extents)
        if self._sim.facts.wants(BytesAcknowledged):
            self._sim.emit(BytesAcknowledged(self._name, chunk, offset_bytes, format_content(extents)))

    def _acquire_lease(self, path: str, full: int, retry: RetryState) -> Generator[Any, Any, Leased]:
        cached = self._leases.get(path)
        # The primary ends its lease early by the maximum drift, and by as much again if its clock is fast.
        margin_ns = 2 * self._config.lease * self._config.log.drift_ppm // 1_000_000
        if cached is not None and cached.until_ns - margin_ns > retry.now_ns:
            return cached
        anywhere = LeaseLast(path, self._writer, full=full, client=self._name)
        preferred = replace(anywhere, exclude=self._suspects.list_suspects(retry.now_ns))
        leased: Leased = yield from self._master.query(preferred, retry, anywhere)
        self._leases[path] = leased
        return leased
