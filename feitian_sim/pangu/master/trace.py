"""Trace facts of masters, for checkers: applied records, the resulting state, clone and drop commands."""

from collections.abc import Iterable, Iterator
from hashlib import blake2b
from typing import assert_never

from feitian_sim.kernel.names import join_names
from feitian_sim.pangu.facts.trace import CloneRequested, DropRequested, MasterNotified, RecordChosen, TreeStatus
from feitian_sim.pangu.master.context import MasterContext
from feitian_sim.pangu.master.effects import Send
from feitian_sim.pangu.master.legal_targets import stays_in_rack
from feitian_sim.pangu.master.log_records import (
    BackfillsEnded,
    ChunkAbandoned,
    ChunkAdded,
    ChunkSealed,
    ChunksReserved,
    Deleted,
    DirectoryMade,
    DiskChanged,
    FileCreated,
    FileSealed,
    GroupsAssigned,
    GroupsMapped,
    HomeZoneSet,
    Record,
    Renamed,
    RequestRejected,
    RequestSkipped,
    ServerModeSet,
    SnapshotMade,
    StripeAdded,
    Truncated,
    VersionRaised,
    WriterSet,
)
from feitian_sim.pangu.master.replicated_state import MasterState
from feitian_sim.pangu.messages.master import BadReplica, CloneChunk, Holdings, HoldingsRead, ReplicasGone
from feitian_sim.pangu.messages.stripes import NONE, EncodeStripe, RebuildPiece, StripeAllocated
from feitian_sim.pangu.redundancy import mask_of


def record_chosen(member: str, index: int, record: Record) -> RecordChosen:
    """Convert a committed log record to a trace fact."""
    reported: tuple[str, str, str, int, int]
    match record:
        case FileCreated():
            reported = ("create", record.path, record.kind, -1, -1)
        case DirectoryMade():
            reported = ("directory", record.path, "", -1, -1)
        case Deleted():
            reported = ("delete", record.path, "", -1, -1)
        case Renamed():
            reported = ("rename", record.path, record.new_path, -1, -1)
        case ChunkAdded():
            reported = ("add", record.path, "", record.chunk, -1)
        case ChunkSealed():
            reported = ("blocks" if record.block_bytes else "seal", "", "", record.chunk, record.length_bytes)
        case HomeZoneSet():
            reported = ("home", "", "", record.chunk, record.zone)
        case ChunkAbandoned():
            reported = ("abandon", record.path, "", record.chunk, -1)
        case VersionRaised():
            reported = ("raise", "", "", record.chunk, record.version)
        case ServerModeSet():
            reported = ("mode", "", record.mode, record.server, -1)
        case Truncated():
            reported = ("truncate", record.path, "", -1, record.left_bytes)
        case SnapshotMade():
            reported = ("snapshot", record.path, record.new_path, -1, -1)
        case WriterSet():
            reported = ("writer", record.path, record.writer, -1, -1)
        case FileSealed():
            reported = ("finish", record.path, "", -1, -1)
        case ChunksReserved():
            reported = ("reserve", "", "", -1, record.count)
        case StripeAdded():
            left_out = mask_of(piece for piece, server in enumerate(record.servers) if server == NONE)
            reported = ("stripe", "", " ".join(map(str, record.chunks)), record.chunks[0], left_out)
        case GroupsMapped() | GroupsAssigned() | BackfillsEnded() | DiskChanged():
            reported = ("groups", "", "", -1, -1)
        case RequestRejected() | RequestSkipped():
            reported = ("reject", "", "", -1, -1)
        case _:
            assert_never(record)
    return RecordChosen(member, index, *reported)


def describe_tree(member: str, state: MasterState, reason: str) -> TreeStatus:
    """Return a trace fact with a hash of a master's namespace and chunks."""
    total, chunks = 0, state.chunks
    for directory, files in state.namespace.list_directories():
        total ^= _hash(f"d {directory}")
        for path, all_held in files:
            # A file that was moved out of the dataset counts without the dataset's chunks.
            held, kept = [chunk for chunk in all_held if chunk >= chunks.preloaded], state.namespace.get_kept_bytes(path)
            named = [f"{chunk}:{kept[chunk]}" if chunk in kept else str(chunk) for chunk in held]
            total ^= _hash(" ".join(["f", path, *named]))
            for chunk in filter(chunks.knows, held):
                length_bytes = int(chunks.lengths[chunk]) if chunks.sealed[chunk] else -1
                total ^= _hash(f"c {chunk} {int(chunks.versions[chunk])} {length_bytes}")
    return TreeStatus(member, state.records_applied, total, reason)


def describe_clone(
    context: MasterContext, command: CloneChunk | RebuildPiece, target: int, now_ns: int
) -> CloneRequested:
    """Return a trace fact for a repair command, with the concurrency counts and limits that checkers verify."""
    view, maximum = context.view, context.repair.slots.max_clones
    clone = context.repair.slots.running.get(command.chunk)
    copies = clone.copies_left if clone is not None else context.locations.count_copies(command.chunk)
    if isinstance(command, CloneChunk):
        source, instead = command.source, _find_more_urgent(context, command, copies, target, now_ns)
    else:
        # Of several sources the one that is nearest to its limit.
        sources = [command.stripe.servers[piece] for piece in command.reads]
        source, instead = max(sources, key=lambda server: view.clones_out[server] - maximum[server], default=target), -1
    return CloneRequested(
        epoch=context.incarnation,
        chunk=command.chunk,
        copies_left=copies,
        source=view.names[source],
        target=view.names[target],
        from_source=int(view.clones_out[source]),
        into_target=int(view.clones_in[target]),
        running=len(context.repair.slots.running),
        max_from_source=int(maximum[source]),
        max_into_target=int(context.repair.slots.max_incoming[target]),
        max_running=context.repair.limit_at_last_start,
        instead=instead,
        slots_taken=int(view.clones_in.sum() + view.clones_out.sum()),
        slots_used=context.repair.slots.used_count,
    )


def _find_more_urgent(context: MasterContext, command: CloneChunk, copies: int, target: int, now_ns: int) -> int:
    """Return a due chunk with fewer copies that could have used this source and target, or -1 if none.

    Chunks of random access files are ignored, because their version changes between planning a clone and sending its
    command. So are placement groups that backfill, since each has its own source and target.

    Whether a chunk is due follows from ``pangu.repair``, and is not asked of the planner or the queue, which are under
    test. If the scenario replaces the planner's delays, no chunk is known to be due.
    """
    config = context.config.repair
    table, source = context.state.chunks, command.source
    if command.chunk in table.blocks or context.stripe_policy.backfills:
        return -1
    if context.repair.planner.is_overridden("compute_delay_ns"):
        return -1
    for chunk, since_ns in context.repair.queue.waiting.items():
        holders = context.locations.list_servers(chunk)
        if not 0 < len(holders) < copies or source not in holders or target in holders:
            continue
        if not table.knows(chunk) or not table.sealed[chunk] or chunk in table.blocks or table.is_coded(chunk):
            continue
        if config.delay and (config.delays_last_copy or len(holders) > 1) and now_ns <= since_ns + config.delay:
            continue
        if target in context.repair.failures.get_avoided(chunk):
            continue
        if stays_in_rack(config, context.policy, holders):
            continue
        if int(target) not in context.view.candidates(holders, int(table.lengths[chunk])).tolist():
            continue
        if context.policy.satisfied(context.view, (*holders, target)):
            return chunk
    return -1


def list_current_drops(context: MasterContext, answer: HoldingsRead) -> list[int]:
    """Return the chunks of which the answer to a report can drop a replica of the logged version.

    For the others it names an older version, so a server that has caught up since its report keeps the replica.
    """
    table = context.state.chunks
    drops = zip(answer.drop.tolist(), answer.versions.tolist(), strict=True)
    return [chunk for chunk, version in drops if table.knows(chunk) and version >= table.get_version(chunk)]


def describe_drops(
    context: MasterContext, server: int, chunks: Iterable[int], cause: Send | None
) -> Iterator[DropRequested]:
    """Yield a trace fact for each sealed, still needed chunk in a drop command.

    A retired server is skipped: it may be switched off at any time, so its replicas do not count. ``cause`` is the
    command whose answer led to the drop command, or None.
    """
    table, view = context.state.chunks, context.view
    for chunk in () if context.state.roster.is_out(server) else chunks:
        if not table.knows(chunk) or not table.sealed[chunk]:
            continue
        is_coded = table.is_coded(chunk)
        yield DropRequested(
            epoch=context.incarnation,
            server=view.names[server],
            chunk=chunk,
            version=int(table.versions[chunk]),
            length_bytes=int(table.lengths[chunk]),
            is_coded=is_coded,
            wanted=1 if is_coded else context.config.replicas,
            listed=join_names(
                view.names[holder] for holder in context.locations.list_servers(chunk) if view.alive[holder]
            ),
            is_new=cause is not None and (chunk, server) in _list_copies(cause),
            named=join_names(view.names[member] for member in table.blocks[chunk].servers)
            if chunk in table.blocks
            else "",
        )


def _list_copies(sent: Send) -> list[tuple[int, int]]:
    """Return the (chunk, server) pairs of the copies that the command ``sent`` creates."""
    match command := sent.message:
        case CloneChunk() | RebuildPiece():
            return [(command.chunk, sent.server)]
        case EncodeStripe():
            return list(zip(command.stripe.chunks, command.targets, strict=True))
    return []


def list_new_chunks(context: MasterContext, sent: object) -> tuple[int, ...]:
    """Return the chunk numbers that a log record, reply or command presents as new."""
    match sent:
        case ChunkAdded():
            return (sent.chunk,)
        case StripeAllocated():
            return sent.chunks
        case EncodeStripe():
            return sent.stripe.chunks[context.config.scheme.data_count :]
    return ()


def describe_report(context: MasterContext, message: object) -> MasterNotified | None:
    """Return a trace fact for a chunk server's report about its own replicas; None for other messages."""
    names = context.view.names
    match message:
        case Holdings() | ReplicasGone():
            chunks = " ".join(map(str, message.chunks.tolist()))
            return MasterNotified(context.incarnation, names[message.server], chunks, isinstance(message, ReplicasGone))
        case BadReplica() if message.by == names[message.server]:
            return MasterNotified(context.incarnation, message.by, str(message.chunk), True)
    return None


def _hash(line: str) -> int:
    return int.from_bytes(blake2b(line.encode(), digest_size=8).digest(), "big")
