"""Starts the most urgent repair for which there are servers and slots (GFS, SOSP 2003, sec. 4.3).

The master calls :meth:`RepairScheduler.start_next_clone` until it returns None. Each call does the following:

1. Stop if the cluster already runs as many clones as it may (:mod:`.slots`).
2. Go through the waiting chunks, the most urgent first (:mod:`.queue`). Skip a chunk that is being written.
3. Find the holders of the chunk that have a free slot. Skip the chunk if there are too few.
4. Choose a target (:mod:`.targets`), and then a source near it (:mod:`.sources`). Skip the chunk if no target is free.
5. Take the slots of these servers, and return the clone. :meth:`RepairScheduler.on_clone_ended` frees the slots.

A replica is copied from one source. A piece of a stripe is rebuilt from several; each missing piece is rebuilt
separately, destroyed ones first.
"""

from collections.abc import Callable, Iterable, Iterator
from enum import Enum, auto
from itertools import islice

import numpy as np

from feitian_sim.kernel import SECOND, Stream
from feitian_sim.kernel.components import require_integer
from feitian_sim.pangu.config.cell import RepairConfig
from feitian_sim.pangu.master.legal_targets import prefers_rack_source
from feitian_sim.pangu.master.repair.chunks import ChunkView
from feitian_sim.pangu.master.repair.failures import FailureHistory
from feitian_sim.pangu.master.repair.groups import PlacementGroups
from feitian_sim.pangu.master.repair.planner import RepairPlanner
from feitian_sim.pangu.master.repair.queue import RepairQueue
from feitian_sim.pangu.master.repair.slots import Clone, RepairSlots
from feitian_sim.pangu.master.repair.sources import SourceChooser
from feitian_sim.pangu.master.repair.targets import TargetChooser
from feitian_sim.pangu.master.stripe_locations import StripeLocations
from feitian_sim.pangu.messages.stripes import NONE, Ranges, StripePlace
from feitian_sim.pangu.placement.cluster_view import ClusterView
from feitian_sim.pangu.placement.policy import PlacementImpossible
from feitian_sim.pangu.recovery import repair_limits
from feitian_sim.pangu.recovery.blocked_backfills import Block
from feitian_sim.pangu.recovery.repair_plan import DirectRepair, PieceRepair, RepairPlan, Tree, route_and_check


class _Wait(Enum):
    """What a repair that cannot start waits for."""

    WRITER = auto()
    SOURCE = auto()
    TARGET = auto()


class RepairScheduler:
    """Takes chunks from the queue, finds their servers, and gives them slots. The active master has one."""

    def __init__(
        self, *, config: RepairConfig, chunks: ChunkView, view: ClusterView, stream: Stream, heartbeat_ns: int = 1
    ) -> None:
        self._config = config
        self._view = view
        self._dispatch_stream = stream.child("dispatch")
        self._max_checks = repair_limits.count_max_checks(view.count)
        self.chunks = chunks
        # A backfill takes only the slot of its primary.
        sources = 1 if chunks.stripes is None or chunks.stripe_policy.backfills else chunks.stripes.code.repair_read_count
        self.slots = RepairSlots(config, view, heartbeat_ns, sources)
        self.failures = FailureHistory()
        waiting: dict[int, int] = {}
        self.planner = planner = RepairPlanner.create(
            config=config,
            view=view,
            chunks=chunks,
            waiting=waiting.keys(),
            slots=self.slots,
            failures=self.failures,
            stream=stream,
        )
        self.queue = RepairQueue(config=config, chunks=chunks, planner=planner, failures=self.failures, waiting=waiting)
        self._sources = SourceChooser(planner, self.slots, self.failures)
        self.targets = TargetChooser(
            config=config, chunks=chunks, planner=planner, slots=self.slots, failures=self.failures, stream=stream
        )
        #: Does nothing unless the placement policy has groups.
        self.groups = PlacementGroups()
        #: How the data for a missing piece of a stripe moves.
        self.plan: RepairPlan = DirectRepair()
        #: The limit when the last clone took its slots. Its command may be sent later, after servers have died.
        self.limit_at_last_start = 0
        # The entries of the queues when none could start. They are scanned again only after a clone has ended, a server
        # has changed or more are queued, and not for each request of a client.
        self._stalled_at: int | None = None
        self._last_wait: _Wait | None = None
        # When the planner is next asked for the number of slots; None if the answer does not depend on the time.
        self._review_ns: int | None = 0 if planner.is_overridden("count_slots") else None

    def start_next_clone(self, now_ns: int, may_repair: Callable[[int], bool]) -> Clone | None:
        """Take the slots of the most urgent repair that can start now, and return its clone; None if there is none.

        ``may_repair(chunk)`` is false while the chunk is being written.
        """
        self._advance(now_ns)
        if not self.queue.due_count or not self._has_cluster_slot(now_ns):
            return None
        if self._stalled_at == self.queue.due_count:
            # Nothing has changed since the last search, which found no repair.
            return None
        self._stalled_at = None
        waits: list[_Wait] = []
        rank = 0
        while rank < self.queue.rank_count:
            if (clone := self._search_rank(rank, waits, now_ns, may_repair)) is not None:
                return clone
            rank += 1
        if self.slots.running and _Wait.WRITER not in waits:
            self._stalled_at = self.queue.due_count
        return None

    def _has_cluster_slot(self, now_ns: int) -> bool:
        """Return whether the limits of the whole cluster, on starts and on running clones, allow one more clone."""
        return self.slots.may_start(now_ns) and len(self.slots.running) < self.limit

    def _search_rank(self, rank: int, waits: list[_Wait], now_ns: int, may_repair: Callable[[int], bool]) -> Clone | None:
        """Start the first possible repair of a rank, and return its clone; None if no repair can start.

        Chunks that cannot start are put back in their order. ``waits`` gets one entry for each, which says what the chunk
        waits for. All ranks of one search share ``waits``, and the search gives up at ``_max_checks`` entries.
        """
        self._sources.start_rank(rank)
        to_put_back: list[int] = []
        clone = None
        while clone is None and len(waits) < self._max_checks:
            if self._skip_chunks_with_busy_sources(rank, waits, to_put_back):
                continue
            if not (popped := self.queue.pop(rank, 1)):
                break
            (chunk,) = popped
            if not self.queue.confirm(chunk, rank):
                continue
            outcome = self._try_start(chunk, now_ns) if may_repair(chunk) else _Wait.WRITER
            if isinstance(outcome, _Wait):
                self._skip_chunks([chunk], outcome, waits, to_put_back)
            else:
                clone = outcome
                if clone.chunk != chunk:
                    # Another piece of its stripe went first.
                    to_put_back.append(chunk)
        self.queue.put_back(rank, to_put_back)
        return clone

    def _skip_chunks_with_busy_sources(self, rank: int, waits: list[_Wait], to_put_back: list[int]) -> bool:
        """Skip the chunks at the front of a rank whose sources are still busy, and return whether there were any.

        This only saves time: it is much cheaper than trying to start each of these chunks again.
        """
        remaining_checks = self._max_checks - len(waits)
        busy_count = self._sources.keep_waiting(islice(self.queue.peek(rank), remaining_checks))
        if busy_count:
            self._skip_chunks(self.queue.pop(rank, busy_count), _Wait.SOURCE, waits, to_put_back)
        return busy_count > 0

    def _skip_chunks(self, chunks: list[int], wait: _Wait, waits: list[_Wait], to_put_back: list[int]) -> None:
        """Record that popped chunks cannot start. Blocked chunks stay out of the queue until a server has room."""
        self._last_wait = wait
        unblocked = [chunk for chunk in chunks if chunk not in self.queue.blocked.chunks]
        waits.extend([wait] * len(unblocked))
        to_put_back.extend(unblocked)

    def _try_start(self, chunk: int, now_ns: int) -> Clone | _Wait:
        """Start the repair of a chunk and return its clone, or return what the chunk must wait for."""
        if self._block_backfill(chunk):
            return _Wait.TARGET
        stripes = self.chunks.get_stripes(chunk)
        if stripes is None:
            return self._try_copy(chunk, now_ns)
        return self._try_rebuild(stripes, self._choose_piece(chunk), now_ns)

    def _try_copy(self, chunk: int, now_ns: int) -> Clone | _Wait:
        """Start to copy a replica from one holder with a free slot, or return what the chunk waits for."""
        holders = self.chunks.locations.list_servers(chunk)
        free = self._sources.list_free(holders)
        if not free:
            self._sources.wait(chunk, holders, needed=1, is_rebuild=False)
            return _Wait.SOURCE
        target = self._choose_target(chunk, holders, free)
        if target is None:
            return _Wait.TARGET
        prefers_rack = prefers_rack_source(self._config, self.chunks.get_policy(chunk))
        source = self._sources.choose(chunk, free, target, prefers_rack=prefers_rack)
        return self._start(chunk, now_ns, source=source, target=target)

    def _choose_target(self, chunk: int, holders: tuple[int, ...], sources: list[int]) -> int | None:
        """Return the target of a repair, or None. The chunk is blocked if not even a busy server can store it."""
        try:
            return self.targets.choose(chunk, holders, sources)
        except PlacementImpossible:
            if not self.targets.exists(chunk, holders):
                self.queue.blocked.add(chunk, self.chunks.get_length_bytes(chunk))
            return None

    def _start(
        self,
        chunk: int,
        now_ns: int,
        *,
        source: int,
        target: int,
        stripe: StripePlace | None = None,
        reads: Ranges | None = None,
        trees: tuple[Tree, ...] = (),
        disk: int = -1,
        wait_ns: int = 0,
    ) -> Clone:
        """Turn a waiting chunk into a running clone. ``wait_ns`` adds to its dispatch; the rest are its fields."""
        length_bytes = self.chunks.get_length_bytes(chunk)
        stripes = self.chunks.get_stripes(chunk)
        data_count = 1 if stripes is None else stripes.code.data_count
        clone = Clone(
            chunk=chunk,
            version=int(self.chunks.table.versions[chunk]),
            length_bytes=length_bytes,
            copies_left=self.chunks.count_losses_left(chunk),
            source=source,
            target=target,
            queued_ns=self.queue.waiting.pop(chunk),
            started_ns=now_ns,
            dispatch_ns=wait_ns
            + self._config.draw_dispatch_ns(
                self._dispatch_stream,
                length_bytes,
                data_count,
                server=source if stripe is None else target,
                now_ns=now_ns,
            ),
            stripe=stripe,
            reads=reads,
            trees=trees,
            disk=disk,
        )
        self.slots.take(clone)
        self.limit_at_last_start = self.limit
        self._last_wait = None
        return clone

    def on_clone_ended(
        self, chunk: int, now_ns: int, *, failed: bool = False, at_fault: tuple[int, ...] = ()
    ) -> Clone | None:
        """Release the slots of the chunk's finished or failed repair, and return that repair.

        ``at_fault`` lists the source servers that failed while a piece of a stripe was rebuilt.
        """
        self._stalled_at = None
        clone = self.slots.release(chunk)
        if clone is None:
            return None
        if failed:
            self.failures.record(clone, at_fault)
        else:
            self.failures.forget(chunk)
            if clone.stripe is not None:
                self.queue.note_restored(chunk)
                self._sources.forget(clone.stripe.chunks)
        return clone

    # Rebuilding a piece of a stripe

    def _choose_piece(self, chunk: int) -> int:
        """Return the piece, or in place of one on a dead server, which may return, a destroyed one of its stripe."""
        locations = self.chunks.locations
        absent = locations.count_absent(self.chunks.table.count)
        for member in self.chunks.list_members(chunk) if absent[chunk] else ():
            is_queued = member in self.queue.waiting and member not in self.queue.blocked.chunks
            is_destroyed = is_queued and not absent[member] and not locations.count_copies(member)
            if is_destroyed and self.groups.find_block(member) is Block.NONE:
                return member
        return chunk

    def _try_rebuild(self, stripes: StripeLocations, chunk: int, now_ns: int) -> Clone | _Wait:
        """Start to rebuild a piece from other pieces of its stripe, whose servers all need a free slot."""
        view = self._view
        stripe = stripes.place(stripes.table.place_of(chunk)[0])
        holders = [server for server in stripe.servers if server != NONE]
        free = self._sources.list_free(holders)
        busy = [server for server in holders if server not in free]
        avoided = self.failures.get_avoided(chunk)
        reads = stripes.choose_reads(chunk, stripe, view.clones_out, busy, avoided)
        if reads is None:
            fewest = stripe.repair_reads(stripes.code, stripe.chunks.index(chunk), stripe.missing) or ()
            self._sources.wait(chunk, holders, needed=min(len(fewest), stripes.code.data_count), is_rebuild=True)
            return _Wait.SOURCE
        running = self.slots.running
        beside = (*holders, *(running[member].target for member in stripe.chunks if member in running))
        if self.chunks.stripe_policy.rule is None:
            beside = tuple(dict.fromkeys(beside))
        target = self._choose_target(chunk, beside, free)
        if target is None:
            return _Wait.TARGET
        costs = self.plan.rank_servers(view, target)
        if not np.array_equal(costs, view.clones_out):
            reads = stripes.choose_reads(chunk, stripe, np.asarray(costs), busy, avoided) or reads
        helpers = {piece: stripe.servers[piece] for piece in reads}
        repair = PieceRepair(self.chunks.get_length_bytes(chunk), helpers, target, view)
        return self._start(
            chunk,
            now_ns,
            source=next(iter(helpers.values()), target),
            target=target,
            stripe=stripe,
            reads=stripe.to_ranges(stripes.code, reads),
            trees=route_and_check(self.plan, repair) if reads else ({},),
        )

    # Changes of the queue and of the servers

    def add(self, chunks: Iterable[int], now_ns: int, queued_ns: int | None = None) -> None:
        """Queue chunks that may be under-replicated, unless they are being cloned.

        ``queued_ns``: when they first entered the queue, if they return to it for a further replica.
        """
        idle = [chunk for chunk in chunks if chunk not in self.slots.running]
        self._sources.forget(idle)
        self.queue.add(idle, now_ns, queued_ns)

    def _advance(self, now_ns: int) -> None:
        if self._review_ns is not None:
            self._review_ns = now_ns + SECOND
        self.queue.advance(now_ns)

    def _block_backfill(self, chunk: int) -> bool:
        """Add a waiting chunk to the blocked ones if its backfill is blocked, and return whether it is."""
        if self.groups.find_block(chunk) is Block.NONE:
            return False
        # Its next attempt is a backfill again.
        self.failures.forget(chunk)
        self.queue.blocked.add(chunk, self.chunks.get_length_bytes(chunk))
        return True

    def note_servers(self) -> None:
        """Call this when a server of the view has died or returned, or its number of disks has changed."""
        self._stalled_at = None
        self.slots.note_servers()
        self.targets.note_servers()
        self._sources.forget()

    # What the master and the metrics read

    @property
    def limit(self) -> int:
        """The maximum number of concurrent clones in the cluster."""
        return require_integer(self.planner, "count_slots", self.planner.count_slots())

    @property
    def open_count(self) -> int:
        """The number of chunks that wait for repair or are being cloned."""
        return len(self.queue.waiting) + len(self.slots.running)

    @property
    def has_queued(self) -> bool:
        """Whether :meth:`start_next_clone` may have something to do."""
        return self.queue.has_entries

    @property
    def next_due_ns(self) -> int | None:
        """Next time at which a delayed repair is due, or more repairs may start; None if none waits for a time."""
        if not self.has_queued:
            return None
        allowed_ns = self.slots.starts.blocked_until_ns if self.queue.due_count else None
        review_ns = self._review_ns if self._review_ns and self.queue.waiting else None
        times_ns = (self.queue.next_due_ns, allowed_ns, review_ns)
        return min((time_ns for time_ns in times_ns if time_ns is not None), default=None)

    @property
    def waits_for(self) -> int:
        """The limit that holds back the waiting chunks: a constant of ``repair_limits``, or ``NONE``.

        Valid once no more clones can start.
        """
        queue = self.queue
        if not queue.waiting:
            return repair_limits.NONE
        if queue.due_count and self.slots.starts.blocked_until_ns is not None:
            return repair_limits.STARTS
        if self.slots.running:
            if not queue.due_count or self._last_wait is _Wait.WRITER:
                return repair_limits.NONE
            is_full = len(self.slots.running) >= self.limit_at_last_start
            return repair_limits.CLUSTER_SLOTS if is_full else repair_limits.SERVER_SLOTS
        if queue.blocked.chunks or (queue.due_count and self._last_wait is _Wait.TARGET):
            chunk = next(iter(queue.blocked.chunks or queue.waiting))
            return repair_limits.DISK_SPACE if self.lacks_space(chunk) else repair_limits.NO_TARGET
        return repair_limits.OTHER if queue.next_due_ns is None else repair_limits.DELAY

    def lacks_space(self, chunk: int) -> bool:
        """Return whether a chunk without a target has none because disks are full."""
        block = self.groups.find_block(chunk)
        return self.targets.lacks_space(chunk) if block is Block.NONE else block is Block.NO_ROOM

    def list_open_since(self) -> Iterator[tuple[int, int]]:
        """Yield (chunk, time queued) for each chunk that is waiting for repair or being cloned."""
        yield from self.queue.waiting.items()
        for clone in self.slots.running.values():
            yield clone.chunk, clone.queued_ns
