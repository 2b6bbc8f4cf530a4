"""Loaded OTS partition, which serves row reads, scans and writes.

A request executes atomically. If it needs blocks that are not in memory, they are read first, and the request then
executes on the partition's state at that later time.
"""

from bisect import bisect_left
from collections import deque
from collections.abc import Callable, Sequence
from dataclasses import replace
from functools import partial
from itertools import accumulate

from feitian_sim.fuxi.service.messages import Answered, Request
from feitian_sim.fuxi.service.partition_log import PartitionLog, classify_log_error
from feitian_sim.fuxi.service.program import PartitionContext
from feitian_sim.kernel import Steps
from feitian_sim.services.ots.messages import ReadRows, RowsRead, RowsScanned, ScanRows, WriteRows
from feitian_sim.services.ots.partition.blocks import BlockReader, Blocks, Missing
from feitian_sim.services.ots.partition.compactions import Compactions
from feitian_sim.services.ots.partition.done_requests import DoneRequests
from feitian_sim.services.ots.partition.entries import extract_row
from feitian_sim.services.ots.partition.own_rows import narrow_read, narrow_write
from feitian_sim.services.ots.partition.tree import Tree
from feitian_sim.services.ots.partition.writes import Writes
from feitian_sim.services.ots.rows import Row, compute_row_bytes
from feitian_sim.services.ots.storage_config import CostConfig
from feitian_sim.services.ots.storage_facts import CacheUse, PartitionUse, Stall

Answer = Callable[[Answered], object]
#: Answers a request now, or returns the blocks that must be read first.
Attempt = Callable[[Blocks], Sequence[Missing]]

_NOT_HERE = Answered(False)
_HEAD_BYTES = 64


class TablePartition:
    """Loaded partition. ``first_column`` truncates a key to its first column, giving a valid split point."""

    def __init__(
        self,
        context: PartitionContext,
        costs: CostConfig,
        first_column: Callable[[bytes], bytes],
        log: PartitionLog,
        tree: Tree,
        blocks: BlockReader,
        done: DoneRequests,
        compactions: Compactions,
    ) -> None:
        self._context = context
        self._costs = costs
        self._first_column = first_column
        self._tree = tree
        self._blocks = blocks
        self._compactions = compactions
        self._writes = Writes(
            tree, log, done, compactions.on_write, lambda error: context.give_up(classify_log_error(error))
        )
        # Writes that wait for compactions, each with the time at which it is dropped.
        self._stalled: deque[tuple[Request, Answer, int]] = deque()
        self._stalled_ns = self._stall_number = 0
        # The times from the start of the stall to the arrival of each stalled write, added up.
        self._stall_offsets_ns = 0
        compactions.progressed = self._advance
        self._sampled_hits = self._sampled_misses = 0
        context.sim.probes.append(self._sample_cache)
        context.sim.final_probes.append(self._emit_use)
        context.owner.on_death(self._end)
        compactions.on_write()
        compactions.on_files_changed()

    def compute_ns(self, request: Request) -> int:
        """Return the CPU time charged before serving, without slowdowns. Scans are charged later, per row."""
        body, costs = request.body, self._costs
        if isinstance(body, ReadRows):
            return costs.read * len(body.keys)
        if isinstance(body, WriteRows):
            return costs.write * len(body.writes)
        return 0

    def serve(self, request: Request, answer: Answer) -> None:
        """Answer a request, now or later."""
        body = request.body
        if isinstance(body, ReadRows):
            if self._has(body.keys):
                self._execute(partial(self._read, body, answer), answer, {})
                return
        elif isinstance(body, ScanRows):
            if self._has((body.low,)):
                self._execute(partial(self._scan, body, answer), answer, {})
                return
        elif request.write and self._has([write.key for write in body.writes]):
            if self._stalled or self._compactions.is_behind:
                self._stall(request, answer)
            else:
                self._write(request, answer)
            return
        self._serve_own(request, answer)

    def _serve_own(self, request: Request, answer: Answer) -> None:
        """Serve only the request's rows that belong to this partition. An atomic batch is never split."""
        body = request.body
        part: ReadRows | WriteRows | None = None
        if isinstance(body, ReadRows):
            own = self._find_own_positions(body.keys)
            part, answer = narrow_read(body, own, answer) if own else (None, answer)
        elif isinstance(body, WriteRows) and request.write and not body.together:
            own = self._find_own_positions([write.key for write in body.writes])
            part, answer = narrow_write(body, own, answer) if own else (None, answer)
        if part is None:
            answer(_NOT_HERE)
        else:
            self.serve(replace(request, body=part), answer)

    def unload(self) -> Steps:
        """Do nothing: the next worker to load the partition recovers it from the log and the files."""
        return
        yield

    @property
    def size_bytes(self) -> int:
        """Total size of the partition's rows, in bytes."""
        return self._tree.size_bytes

    def middle(self) -> bytes:
        """Return a split key that roughly halves the data, at a first-column boundary; empty if there is none."""
        places = self._blocks.list_block_sizes(self._tree.files)
        places += [(key, len(key) + entry.size_bytes) for key, entry in self._tree.memtable.list_rows()]
        if not places:
            return b""
        places.sort()
        sizes = list(accumulate([size for _, size in places]))
        half = bisect_left(sizes, sizes[-1] // 2)
        # There must be rows before the split key.
        first = places[0][0]
        for key, _ in (*places[half:], *reversed(places[:half])):
            cut = self._first_column(key)
            if cut > first:
                return cut
        return b""

    # Internals

    def _has(self, keys: Sequence[bytes]) -> bool:
        low, high = self._context.low, self._context.high
        return low <= min(keys) and (not high or max(keys) < high)

    def _find_own_positions(self, keys: Sequence[bytes]) -> list[int]:
        """The positions of the keys that are in the partition."""
        return [position for position, key in enumerate(keys) if self._has((key,))]

    def _execute(self, attempt: Attempt, answer: Answer, held: Blocks) -> None:
        """Execute a request, retrying after reading missing blocks. ``held``: blocks already read for it."""
        missing = attempt(held)
        if missing:
            self._blocks.fetch(missing, held, partial(self._on_blocks_fetched, missing, attempt, answer, held))

    def _on_blocks_fetched(
        self, missing: Sequence[Missing], attempt: Attempt, answer: Answer, held: Blocks, is_read: bool
    ) -> None:
        # If a file is gone, a compaction has replaced it meanwhile, which is no failure.
        has_failed = not is_read and all(each.file in self._tree.files for each in missing)
        if has_failed:
            answer(_NOT_HERE)
        else:
            self._execute(attempt, answer, held)

    def _read(self, body: ReadRows, answer: Answer, held: Blocks) -> Sequence[Missing]:
        rows: list[Row | None] = []
        missing: list[Missing] = []
        columns, wire_bytes = body.columns, _HEAD_BYTES
        for key in body.keys:
            found = self._tree.find(key, held)
            if isinstance(found, Missing):
                missing.append(found)
                continue
            row = extract_row(found, columns)
            rows.append(row)
            if not columns:
                wire_bytes += found.size_bytes if found is not None else 0
            elif row is not None:
                wire_bytes += compute_row_bytes(b"", row)
        if not missing:
            answer(Answered(True, RowsRead(tuple(rows)), wire_bytes))
        return missing

    def _scan(self, body: ScanRows, answer: Answer, held: Blocks) -> Sequence[Missing]:
        high, own = body.high, self._context.high
        if own and (not high or own < high):
            high = own
        found = self._tree.scan(body.low, high, body.limit, body.limit_bytes, body.columns, held)
        if isinstance(found, list):
            return found
        rows, following = found
        if not following and high != body.high:
            # The rest is in the next partition.
            following = high
        wire_bytes = _HEAD_BYTES + sum([compute_row_bytes(key, row) for key, row in rows])
        answered = Answered(True, RowsScanned(tuple(rows), following), wire_bytes)
        self._context.compute_for_request(self._costs.scan * len(rows), answer, answered)
        return ()

    # Writes

    def _write(self, request: Request, answer: Answer) -> None:
        self._execute(partial(self._writes.execute, request.body, request.is_retry, answer), answer, {})

    def _stall(self, request: Request, answer: Answer) -> None:
        if not self._stalled:
            sim = self._context.sim
            self._stalled_ns = sim.now
            self._stall_offsets_ns = 0
            self._stall_number = sim.unfinished.start(sim.now, Stall.kind, "", self._context.app)
        self._stalled.append((request, answer, self._context.sim.now + request.timeout_ns))
        self._stall_offsets_ns += self._context.sim.now - self._stalled_ns

    def _advance(self) -> None:
        """A compaction has ended: resume the stalled writes, and shed those that have waited for their whole timeout."""
        if not self._stalled or self._compactions.is_behind:
            return
        context = self._context
        context.sim.unfinished.end(self._stall_number)
        context.sim.emit(Stall(context.app, context.partition, len(self._stalled), self._stalled_ns))
        stalled_ns = len(self._stalled) * (context.sim.now - self._stalled_ns) - self._stall_offsets_ns
        context.sim.costs_ns["ots.stall", ""] += stalled_ns
        stalled, self._stalled = self._stalled, deque()
        for request, answer, until_ns in stalled:
            if context.sim.now < until_ns:
                self._write(request, answer)
            else:
                answer(_NOT_HERE)

    # Observability

    def _sample_cache(self) -> None:
        hits, misses = self._blocks.hits, self._blocks.misses
        if (hits, misses) != (self._sampled_hits, self._sampled_misses):
            self._context.sim.emit(CacheUse(hits - self._sampled_hits, misses - self._sampled_misses))
            self._sampled_hits, self._sampled_misses = hits, misses

    def _emit_use(self, *, is_end: bool = True) -> None:
        context, blocks, tree = self._context, self._blocks, self._tree
        files_bytes = sum([file.blocks_bytes + file.index_bytes for file in tree.files])
        context.sim.emit(
            PartitionUse(
                app=context.app,
                partition=context.partition,
                worker=context.worker,
                cache_hits=blocks.hits,
                cache_misses=blocks.misses,
                rows_bytes=tree.size_bytes,
                files_bytes=files_bytes,
                is_end=is_end,
            )
        )

    def _end(self) -> None:
        self._sample_cache()
        self._context.sim.probes.remove(self._sample_cache)
        self._emit_use(is_end=False)
        self._context.sim.final_probes.remove(self._emit_use)
        if self._stalled:
            self._context.sim.unfinished.end(self._stall_number)
