"""Service program that loads an OTS partition from the files in its folder.

A partition is recovered from its log and its committed files. A partition split or merge is executed here too: the new
partition takes zero-copy snapshots of its parents' files, and sees only its own key range in them. Until the new state is
committed, every load attempt starts from scratch, so a crash at any time is safe.
"""

from collections.abc import Callable, Generator, Iterable
from contextlib import suppress
from dataclasses import replace
from typing import Any

from feitian_sim.fuxi.service.partition_log import PartitionLog
from feitian_sim.fuxi.service.program import PartitionContext
from feitian_sim.kernel import Steps
from feitian_sim.pangu.client.retry import PanguError, PanguRejected
from feitian_sim.services.ots.partition.blocks import BlockReader
from feitian_sim.services.ots.partition.compaction_policies import CompactionPolicy
from feitian_sim.services.ots.partition.compactions import Compactions
from feitian_sim.services.ots.partition.done_requests import DoneRequests, decode_outcomes
from feitian_sim.services.ots.partition.initial_rows import InitialFile, InitialRows
from feitian_sim.services.ots.partition.partition import TablePartition
from feitian_sim.services.ots.partition.sorted_file import FileMeta
from feitian_sim.services.ots.partition.state import PartitionState
from feitian_sim.services.ots.partition.tree import Tree
from feitian_sim.services.ots.partition.writes import apply, decode_records
from feitian_sim.services.ots.storage_config import CostConfig, StorageConfig


class TableProgram:
    """Fuxi service program that loads OTS partitions. ``initial``: the preloaded rows.

    ``first_column``: truncates a key after its first column; partitions start only at such keys.
    """

    #: The type of resource as which the threads of its workers are metered.
    resource_type = "ots_worker"

    def __init__(
        self,
        config: StorageConfig,
        costs: CostConfig,
        first_column: Callable[[bytes], bytes],
        policy: CompactionPolicy,
        initial: InitialRows | None = None,
    ) -> None:
        self._config = config
        self._costs = costs
        self._first_column = first_column
        self._initial = initial or InitialRows()
        self._policy = policy

    def load(self, context: PartitionContext) -> Generator[Any, Any, TablePartition]:
        """Load a partition."""
        config = self._config
        log = PartitionLog(context.sim, context.pangu(), context.owner, context.folder, context.token)
        blocks = BlockReader(
            context, self._initial, config.cache, block_ns=self._costs.block, bloom_bits=config.bloom_bits
        )
        done = DoneRequests(config.dedup_window, context.machine.clock)
        values = yield from log.open()
        is_new = values is None
        if values is not None:
            state = PartitionState.decode(log.state)
            yield from _restore_outcomes(context, context.folder, state, done)
        elif context.parents:
            state, values = yield from _inherit(context, log, blocks, done)
        else:
            state, values = (yield from self._adopt_initial_files(context)), []
            for meta in state.files:
                blocks.keep_index(meta.name, self._initial.index(meta))
            if not config.cold_start:
                blocks.warm_up(state.files)
        tree = Tree(blocks, state.files)
        for request, entries, errors, date_ns in decode_records(values):
            apply(tree, {key: entry for key, entry in entries.items() if _is_own(context, key)})
            done.restore({(request, key): error for key, error in errors.items()}, date_ns)
        compactions = Compactions(
            context=context,
            config=config,
            policy=self._policy,
            log=log,
            tree=tree,
            blocks=blocks,
            done=done,
            done_files=state.done_files,
        )
        if is_new:
            yield from compactions.start()
        yield from log.sweep(compactions.state.names)
        return TablePartition(
            context=context,
            costs=self._costs,
            first_column=self._first_column,
            log=log,
            tree=tree,
            blocks=blocks,
            done=done,
            compactions=compactions,
        )

    def _adopt_initial_files(self, context: PartitionContext) -> Generator[Any, Any, PartitionState]:
        """Put the files of this partition's initial rows into its folder: snapshot shared files, and move others."""
        files = self._initial.list_files(context.low)
        names = [f"initial-{file.table}-{file.first}" for file in files]
        yield from _run_concurrently(
            context, [_adopt_file(context, file, name) for file, name in zip(files, names, strict=True)]
        )
        metas = [self._initial.build_file_meta(file, name) for file, name in zip(files, names, strict=True)]
        level = self._policy.level_of(sum(meta.size_bytes for meta in metas))
        return PartitionState(tuple([replace(meta, level=level) for meta in metas]))


def _adopt_file(context: PartitionContext, file: InitialFile, name: str) -> Steps:
    take = context.pangu().snapshot if file.is_shared else context.pangu().rename
    # An earlier try may have taken it already.
    with suppress(PanguRejected):
        yield from take(file.path, context.folder + name)


def _inherit(
    context: PartitionContext, log: PartitionLog, blocks: BlockReader, done: DoneRequests
) -> Generator[Any, Any, tuple[PartitionState, list[bytes]]]:
    """After a split or merge, inherit the parent partitions' files and unflushed log records."""
    files: list[FileMeta] = []
    values: list[bytes] = []
    for parent in context.parents:
        committed, appended = yield from log.read_parent(parent)
        state = PartitionState.decode(committed) if committed else PartitionState()
        values += appended
        yield from _restore_outcomes(context, parent, state, done)
        own = [file for file in state.files if file.overlaps(context.low, context.high)]
        names = [f"{context.token}-of-{len(files) + number}" for number in range(len(own))]
        snapshots = [
            context.pangu().snapshot(parent + file.name, context.folder + name)
            for file, name in zip(own, names, strict=True)
        ]
        yield from _run_concurrently(context, snapshots)
        for file, name in zip(own, names, strict=True):
            files.append((yield from _cut(context, blocks, replace(file, name=name))))
    return PartitionState(tuple(files)), values


def _cut(context: PartitionContext, blocks: BlockReader, file: FileMeta) -> Generator[Any, Any, FileMeta]:
    """The file's metadata, restricted to the partition's key range."""
    low, high = max(file.low, context.low), file.high
    if context.high:
        high = min(high, context.high)
    if (low, high) == (file.low, file.high):
        return file
    yield from blocks.load_index(file, context.pangu("online"))
    file = replace(file, low=low, high=high)
    return replace(file, size_bytes=sum([size for _, size in blocks.list_block_sizes((file,))]))


def _restore_outcomes(context: PartitionContext, folder: str, state: PartitionState, done: DoneRequests) -> Steps:
    """Read the write outcomes of the partition or of a parent, from the deduplication files that have not expired."""
    done.forget(state.forgotten_ns)
    for file in state.done_files:
        if not done.forget_if_old(file.date_ns):
            extents = yield from context.pangu().read_records(folder + file.name)
            outcomes = decode_outcomes(extent.value for extent in extents)
            done.restore(outcomes, file.date_ns, is_in_file=folder == context.folder)


def _is_own(context: PartitionContext, key: bytes) -> bool:
    return context.low <= key and (not context.high or key < context.high)


def _run_concurrently(context: PartitionContext, operations: Iterable[Steps]) -> Steps:
    """Run Pangu operations concurrently. When all have ended, the first error is raised."""
    running = [context.owner.process(_catch_error(steps)) for steps in operations]
    errors = []
    for process in running:
        errors.append((yield process))
    for error in errors:
        if error is not None:
            raise error


def _catch_error(steps: Steps) -> Generator[Any, Any, PanguError | None]:
    try:
        yield from steps
    except PanguError as error:
        return error
    return None
