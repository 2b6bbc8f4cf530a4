"""Compactions: memtables become sorted files (minor), sorted files are merged (major).

A *minor* compaction starts when the memtable is large. The log is rolled, and the memtable is frozen and written. Once
the new file is committed, the log before the roll is deleted. *Major* compactions run one at a time, in the traffic class
``background``. To save memory, they merge one file-sized key range at a time. Writes stall while the compaction backlog
is too large.
"""

from collections.abc import Callable, Generator, Sequence
from dataclasses import replace
from itertools import pairwise
from typing import Any

from feitian_sim.fuxi.service.partition_log import PartitionLog, classify_log_error
from feitian_sim.fuxi.service.program import PartitionContext
from feitian_sim.kernel import SECOND, Steps, noop
from feitian_sim.kuafu.client import CallEvent
from feitian_sim.pangu.client import PanguClient
from feitian_sim.pangu.client.retry import PanguError
from feitian_sim.services.ots.partition.blocks import BlockReader
from feitian_sim.services.ots.partition.compaction_policies import Compaction, CompactionPolicy
from feitian_sim.services.ots.partition.done_requests import DoneFile, DoneRequests, Outcomes, encode_outcomes
from feitian_sim.services.ots.partition.entries import Entry, merge_entries, resolve_entry
from feitian_sim.services.ots.partition.memtable import Memtable
from feitian_sim.services.ots.partition.sorted_file import FileMeta, Rows, build_file
from feitian_sim.services.ots.partition.state import PartitionState
from feitian_sim.services.ots.partition.tree import Tree
from feitian_sim.services.ots.storage_config import StorageConfig
from feitian_sim.services.ots.storage_facts import Compaction as Compacted
from feitian_sim.services.ots.storage_facts import Flush

#: Delay before a failed major compaction is retried.
_AGAIN_NS = 10 * SECOND
#: Files with fewer bytes are not compacted just to reclaim space.
_LITTLE_BYTES = 1 << 20


class Compactions:
    """Compactions of one partition."""

    def __init__(
        self,
        context: PartitionContext,
        config: StorageConfig,
        policy: CompactionPolicy,
        log: PartitionLog,
        tree: Tree,
        blocks: BlockReader,
        done: DoneRequests,
        done_files: Sequence[DoneFile] = (),
    ) -> None:
        self._context = context
        self._sim = context.sim
        self._config = config
        self._policy = policy
        self._log = log
        self._tree = tree
        self._blocks = blocks
        self._done = done
        self._done_files = tuple(done_files)
        # Outcomes from before the last log roll, after their newest date.
        self._outcomes: tuple[int, Outcomes] = (0, {})
        self._runs = max([file.run for file in tree.files], default=0)
        self._named = 0
        self._is_flushing = self._is_merging = False
        #: Called when a compaction has ended.
        self.progressed: Callable[[], object] = noop

    @property
    def is_behind(self) -> bool:
        """Whether the backlog is so large that writes must wait for the running compaction."""
        tree, config = self._tree, self._config
        return tree.memtables_written_bytes >= config.stall_memtables * config.memtable or (
            self._is_merging and tree.newest_runs >= config.stall_files
        )

    def on_write(self) -> None:
        """After a write: start a minor compaction if one is due."""
        is_due = self._tree.memtable.written_bytes >= self._config.memtable or self._is_mostly_deleted
        if is_due and not self._is_flushing:
            self._is_flushing = True
            self._context.owner.process(self._flush())

    @property
    def _is_mostly_deleted(self) -> bool:
        """Whether the deletions in the memtable may cover half of the rows in the files.

        Without a flush, the space of those rows would never be reclaimed in a partition that gets no more writes, for
        example after a table is deleted.
        """
        tree = self._tree
        return tree.files_bytes > _LITTLE_BYTES and 2 * tree.memtable.deletions >= tree.files_rows

    def on_files_changed(self) -> None:
        """After the set of files has changed: start a major compaction if one is due."""
        if not self._is_merging:
            chosen = self._policy.choose(self._tree.files)
            if chosen is not None:
                self._is_merging = True
                self._context.owner.process(self._merge(chosen))

    # Minor

    def _flush(self) -> Steps:
        started_ns = self._sim.now
        try:
            yield from self._log.roll(self._freeze)
            file = yield from self.save(since_roll=True)
        except PanguError as error:
            self._context.give_up(classify_log_error(error))
            return
        assert file is not None, "the memtable was large"
        self._sim.emit(Flush(self._context.app, self._context.partition, file.rows, file.size_bytes, started_ns))
        self._is_flushing = False
        self.on_write()
        self.on_files_changed()
        self.progressed()

    def _freeze(self) -> None:
        tree = self._tree
        tree.frozen, tree.memtable = tree.memtable, Memtable()
        self._outcomes = self._done.cut()

    def start(self) -> Steps:
        """Persist a new partition's initial or inherited state in its own files."""
        self._freeze()
        yield from self.save(since_roll=False)

    def save(self, *, since_roll: bool) -> Generator[Any, Any, FileMeta | None]:
        """Write the frozen memtable to a file and commit the new state. Return the file, if one was written."""
        tree, pangu = self._tree, self._context.pangu()
        file = None
        if tree.frozen is not None and len(tree.frozen):
            self._runs += 1
            file = yield from self._write(list(tree.frozen.list_rows()), 0, self._runs, pangu)
        date_ns, outcomes = self._outcomes
        if outcomes:
            name = self._allocate_name()
            yield from pangu.write_records(self._context.folder + name, encode_outcomes(outcomes))
            self._done_files = (*self._done_files, DoneFile(name, date_ns))
        tree.set_files([*tree.files, file] if file is not None else tree.files)
        tree.frozen = None
        yield from self._commit((), since_roll=since_roll)
        return file

    # Major

    def _merge(self, chosen: Compaction) -> Steps:
        started_ns = self._sim.now
        made: list[FileMeta] = []
        try:
            if _only_moves(chosen):
                made.append(replace(chosen.inputs[0], level=chosen.level, run=chosen.run))
            else:
                yield from self._write_merged(chosen, made)
        except PanguError:
            # The inputs are intact. Discard the partial output.
            for file in made:
                yield from self._log.remove(file.name)
            self._context.owner.call_later(_AGAIN_NS, self._merge_again)
            return
        gone = set(chosen.inputs)
        self._tree.set_files([*(file for file in self._tree.files if file not in gone), *made])
        kept = {file.name for file in made}
        try:
            yield from self._commit([file.name for file in chosen.inputs if file.name not in kept])
        except PanguError as error:
            self._context.give_up(classify_log_error(error))
            return
        read_bytes, written_bytes = (sum([file.size_bytes for file in files]) for files in (chosen.inputs, made))
        if not kept & {file.name for file in chosen.inputs}:
            context = self._context
            self._sim.emit(
                Compacted(
                    context.app,
                    context.partition,
                    chosen.level,
                    len(chosen.inputs),
                    read_bytes,
                    written_bytes,
                    started_ns,
                )
            )
        self._merge_again()
        self.progressed()

    def _merge_again(self) -> None:
        self._is_merging = False
        self.on_files_changed()

    def _write_merged(self, chosen: Compaction, made: list[FileMeta]) -> Steps:
        """Write the merged output, one file per key range."""
        pangu = self._context.pangu("background")
        inputs = sorted(chosen.inputs, key=lambda file: file.age)
        for file in inputs:
            yield from self._blocks.load_index(file, pangu)
        for low, high in pairwise(self._choose_boundaries(inputs)):
            entries: dict[bytes, Entry] = {}
            for file in inputs:
                if not file.overlaps(low, high):
                    continue
                for key, older in (yield from self._read_rows(file, low, high, pangu)):
                    newer = entries.get(key)
                    entries[key] = older if newer is None else merge_entries(newer, older)
            rows: Rows = sorted(entries.items())
            if self._is_oldest(chosen, low, high):
                whole = [(key, resolve_entry(entry)) for key, entry in rows]
                rows = [(key, entry) for key, entry in whole if entry is not None]
            if rows:
                made.append((yield from self._write(rows, chosen.level, chosen.run, pangu)))
                yield self._charge_merge(made[-1].size_bytes)

    def _choose_boundaries(self, inputs: Sequence[FileMeta]) -> list[bytes]:
        """Return the boundary keys that split the inputs into ranges of about one output file each."""
        starts = self._blocks.list_block_sizes(inputs)
        cuts, size_bytes = [starts[0][0]], 0
        for key, block_bytes in starts:
            if size_bytes >= self._config.file and key > cuts[-1]:
                cuts.append(key)
                size_bytes = 0
            size_bytes += block_bytes
        return [*cuts, max(file.high for file in inputs)]

    def _read_rows(self, file: FileMeta, low: bytes, high: bytes, pangu: PanguClient) -> Generator[Any, Any, Rows]:
        """Read the file's rows from ``low`` to ``high`` (exclusive)."""
        index = self._blocks.index(file)
        assert index is not None, "the indexes are in memory"
        low, high = max(low, file.low), min(high, file.high)
        first, last = index.block_of(low), index.block_of(high)
        if last > first and index.get_first_key(last) >= high:
            last -= 1
        blocks = yield from self._blocks.read(file, first, last - first + 1, pangu)
        return [row for block in blocks for row in block.list_rows(low, high)]

    def _is_oldest(self, chosen: Compaction, low: bytes, high: bytes) -> bool:
        """Return whether no older file overlaps this key range, so that deletion markers can be dropped."""
        age = (chosen.level, -chosen.run)
        return not any(
            file.age > age and file.overlaps(low, high) for file in self._tree.files if file not in chosen.inputs
        )

    def _charge_merge(self, size_bytes: int) -> CallEvent:
        """Return an event that fires once the worker has spent the CPU time to merge ``size_bytes``."""
        merged = CallEvent(self._sim)
        self._context.compute(size_bytes * 8 * SECOND // self._config.merge_rate, merged.arrived, None)
        return merged

    # Both

    def _write(self, rows: Rows, level: int, run: int, pangu: PanguClient) -> Generator[Any, Any, FileMeta]:
        made = build_file(rows, self._config.block, self._config.bloom_bits)
        name = self._allocate_name()
        yield from pangu.write_records(self._context.folder + name, made.records)
        self._blocks.keep_index(name, made.index)
        size, index_bytes = made.blocks_bytes, made.records[-1][0]
        return FileMeta(
            name=name,
            level=level,
            run=run,
            low=made.low,
            high=made.high,
            size_bytes=size,
            blocks_bytes=size,
            index_bytes=index_bytes,
            rows=made.rows,
            deletions=made.deletions,
        )

    def _allocate_name(self) -> str:
        self._named += 1
        return f"{self._context.token}-{self._named}"

    def _commit(self, unneeded: Sequence[str], *, since_roll: bool = False) -> Steps:
        """Commit the current set of files, then delete the files that are no longer needed."""
        old = [file.name for file in self._done_files if self._done.forget_if_old(file.date_ns)]
        self._done_files = tuple(file for file in self._done_files if file.name not in old)
        yield from self._log.commit(self.state.encode(), since_roll=since_roll)
        for name in (*unneeded, *old):
            self._blocks.forget(name)
            yield from self._log.remove(name)

    @property
    def state(self) -> PartitionState:
        """The partition's current sorted files and deduplication files, as a commit would record them."""
        return PartitionState(self._tree.files, self._done_files, self._done.forgotten_ns)


def _only_moves(chosen: Compaction) -> bool:
    """Return whether the compaction only moves one file to another level, without rewriting it."""
    (first, *others) = chosen.inputs
    return not others and not first.is_cut and not first.deletions and first.level != chosen.level
