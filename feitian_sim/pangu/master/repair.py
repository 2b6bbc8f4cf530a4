"""The repair planner: chooses the next replica to restore, and its source and target, within limits.

Chunks wait in queues by number of remaining copies, fewest first (or in a single FIFO queue). With lazy repair, a chunk
waits for a second loss. Repair may also be delayed, since most servers come back. Until its result arrives, a *clone*
(repair copy) occupies three transfer slots: at its source, at its target, and cluster-wide. By default the source is the
least loaded server with a good replica. The placement policy chooses the target given the remaining replicas, so that
restored chunks obey the same rules as new ones (racks, power domains, disk use). After a failed clone, other servers are
tried: either the source or the target may be at fault, and a flapping server would be chosen each time as the emptiest.

Randomly chosen targets get unequal numbers of clones, and the busiest target finishes last. The ``spread`` option
compares how many clones each server has received since the last time there was nothing to repair.

A missing erasure-coded fragment waits in the same queues, ranked by the fewest further losses that destroy data of its
stripe. Its repair takes a slot on every server that it reads from, and ``source`` does not apply. While it waits for
these slots, they are withheld from less urgent repairs, which would starve it. Each fragment is rebuilt separately,
destroyed ones first.

A repair waits for a busy legal target rather than take an illegal one. Under a spread rule, it counts the targets of the
repairs and moves of its stripe that are in progress. If no legal server is left it takes the most even place
(:mod:`.legal_targets`, :mod:`.misplaced`). With zones, it reads from the target's zone where it can.

A chunk for which no server has room, or that is on every live server already, is *blocked*. It leaves its queue, and
returns when a server joins, comes back or gains space.

Under a policy whose unit is the placement group, :mod:`.backfill_planner` takes the chunks first.

The planner performs no I/O: the master calls :meth:`RepairPlanner.next_clone` until it gets None.
"""

from __future__ import annotations

from bisect import insort
from collections import deque
from collections.abc import Callable, Collection, Iterable, Iterator, Mapping
from typing import NamedTuple

import numpy as np
import numpy.typing as npt

from feitian_sim.kernel import SECOND, YEAR, Stream, record
from feitian_sim.kernel.components import Component, require_integer
from feitian_sim.kernel.plugin_errors import invalid_result
from feitian_sim.pangu import repair_limits
from feitian_sim.pangu.config import RepairConfig
from feitian_sim.pangu.master.chunk_table import ChunkTable, Ints, Locations
from feitian_sim.pangu.master.legal_targets import best_targets, without
from feitian_sim.pangu.master.start_limit import StartLimit
from feitian_sim.pangu.master.stripe_locations import StripeLocations
from feitian_sim.pangu.messages.stripes import NONE, Ranges, StripePlace
from feitian_sim.pangu.placement import PlacementPolicy
from feitian_sim.pangu.placement.cluster_view import ClusterView
from feitian_sim.pangu.placement.policy import PlacementImpossible, chosen, explain_full, possible_targets
from feitian_sim.pangu.rebalance import Move
from feitian_sim.pangu.repair_plan import DirectRepair, PieceRepair, RepairPlan, Tree, checked_trees

#: Maximum number of waiting chunks examined for one that fits a free slot, and of servers examined for one that the
#: placement allows.
_MAX_CHECKS = 64
#: A legal target that has failed this many times to store a chunk no longer keeps it from a worse place.
_MAX_FAILURES = 2
#: Each rank has a queue.
_MAX_RANK = 1000
#: A delay that no run of the explicit model reaches.
_FOREVER_NS = 10 * YEAR
_BEING_WRITTEN, _SOURCES_BUSY, _TARGETS_BUSY = "is being written", "all sources are busy", "all legal targets are busy"


@record
class Clone:
    """The repair of one replica."""

    chunk: int
    version: int
    length_bytes: int
    copies_left: int
    source: int
    target: int
    queued_ns: int
    started_ns: int
    #: The time until its command is sent; ``RepairConfig.compute_dispatch_ns`` on average.
    dispatch_ns: int
    #: Of a piece that is rebuilt: its stripe, what is read, and the tree of each slice.
    stripe: StripePlace | None = None
    reads: Ranges | None = None
    trees: tuple[Tree, ...] = ()
    #: Of a step of a backfill: the disk within its target. Its ``source`` is then the primary.
    disk: int = -1

    @property
    def sources(self) -> list[int]:
        """The servers whose slots it takes for reading."""
        if self.stripe is None or self.disk >= 0:
            return [self.source]
        return list(dict.fromkeys(self.stripe.servers[piece] for piece in self.reads or ()))


class _Live(NamedTuple):
    """The number of live servers, and the cluster's repair slots that follow from them."""

    servers: int
    slots: int


class RepairPlanner(Component):
    """Decides when, in which order, and between which servers chunks are repaired. The active master has one.

    A chunk is a number; under an erasure code, each piece is a chunk. Servers are numbers in :attr:`view`. A placement
    policy that backfills by placement groups fixes the order, the sources and the targets itself.
    """

    overridable = ("compute_delay_ns", "compute_rank", "count_slots", "choose_source", "choose_target")
    readable = ("count_losses_left", "count_missing", "list_holders", "view", "waiting", "queued_count", "running_count")

    def __init__(
        self,
        config: RepairConfig,
        replicas: int,
        chunks: ChunkTable,
        locations: Locations,
        view: ClusterView,
        policy: PlacementPolicy,
        stream: Stream,
        stripes: StripeLocations | None = None,
        stripe_policy: PlacementPolicy | None = None,
        homes: Mapping[int, PlacementPolicy] | None = None,
        heartbeat_ns: int = 1,
    ) -> None:
        #: Shared with the moves of drains.
        self.starts = StartLimit(heartbeat_ns)
        self._stripes = stripes
        self._stripe_policy = stripe_policy or policy
        self._config = config
        self._replicas = replicas
        self._chunks = chunks
        self._locations = locations
        self._view = view
        self._policy = policy
        self._dispatch_stream = stream.child("dispatch")
        #: The policy for zonal files in each zone that can hold them.
        self.homes = homes or {}
        self._stream = stream
        #: Clones that each server may take part in at once, in and out.
        self.max_clones = view.by_disks(config.server_slots(view.disks))
        levels = max(replicas, stripes.code.fewest_fatal if stripes is not None else 0)
        self._queues: list[deque[int]] = [deque() for _ in range(levels + 1)]
        # The chunks in the single FIFO queue. A second entry would let a chunk's next repair overtake others.
        self._in_fifo: set[int] = set()
        # Until then a large loss belongs to the same burst as the last one.
        self._burst_until_ns = 0
        # During one search: servers for which pieces of earlier queues wait, and those of the present queue.
        self._kept: dict[int, None] = {}
        self._awaited: dict[int, None] = {}
        # When each waiting chunk was queued. No chunk is both here and in ``_running``.
        self._waiting: dict[int, int] = {}
        self._running: dict[int, Clone] = {}
        #: The limit when the last clone took its slots. Its command may be sent later, after servers have died.
        self.limit_at_last_start = 0
        self._live: _Live | None = None
        self._needs_sorting = False
        # The entries of the queues when none could start. They are scanned again only after a clone has ended, a server
        # has changed or more are queued, and not for each request of a client.
        self._stalled_at: int | None = None
        # Servers to avoid for each chunk that is still under-replicated: those of its failed clones, and silent ones.
        self._tried: dict[int, dict[int, None]] = {}
        # For each such chunk, the target of each clone that failed through no known fault of a source.
        self._failed_on: dict[int, list[int]] = {}
        #: Returns the move of a chunk that is in progress.
        self.move_of: Callable[[int], Move | None] = lambda _: None
        #: How the data for a missing piece of a stripe moves.
        self.plan: RepairPlan = DirectRepair()
        #: The number of slices of the last rebuild.
        self.slices = 1
        self._has_zones = bool(view.zone.any())
        # Chunks whose repair is delayed, each with when it is due, in order of time.
        self._delayed: deque[tuple[int, int]] = deque()
        # Waiting chunks without a target; the longest of them; and the room of each server at the last check.
        self._blocked: dict[int, None] = {}
        self._blocked_bytes = 1
        self._room = np.zeros(view.count, dtype=np.int64)
        # Lazy repair only: chunks whose repair has started, of which all copies are restored.
        self._started: dict[int, None] = {}
        # Clones that each server has received or is receiving in the present recovery.
        self._received = np.zeros(view.count, dtype=np.int64)
        #: Deferred repairs, counted by reason.
        self.put_off: dict[str, int] = {}
        self._last_put_off = ""
        self._overridden = [method for method in self.overridable if self.is_overridden(method)]
        # When a replacement is next asked for the number of slots.
        self._review_ns: int | None = None

    def compute_delay_ns(self, chunk: int) -> int | None:
        """Return how long after the detection of its first loss a chunk is repaired, unless its servers return.

        It is asked again at each further loss, and when the delay ends. None waits for a further loss.
        The default follows ``pangu.repair.delay``.
        """
        delay_ns = self._config.delay
        return delay_ns if delay_ns and (self._config.delays_last_copy or self.count_losses_left(chunk) > 1) else 0

    def compute_rank(self, chunk: int) -> int:
        """Return the queue of a chunk, from 0 to 1000; lower ones go first. It is asked again when its turn comes."""
        return 0 if self._config.order == "fifo" else min(self.count_losses_left(chunk), len(self._queues) - 1)

    def count_slots(self) -> int:
        """Return how many repairs may run in the cluster. While chunks are queued, it is asked at least each second."""
        return self._count_live().slots

    def choose_source(self, chunk: int, servers: list[int]) -> int:
        """Return the server to copy a replica from, among holders with a free slot. Not asked under an erasure code."""
        if self._config.source == "random":
            return servers[self._stream.integer(len(servers))]
        out = self._view.clones_out
        tried = self._tried.get(chunk, ())
        # Equally loaded sources take turns by chunk, so that the load spreads over all of them.
        return min(
            servers, key=lambda candidate: (candidate in tried, int(out[candidate]), (candidate + chunk) % len(out))
        )

    def choose_target(self, chunk: int, servers: list[int]) -> int | None:
        """Return the server to repair a chunk on, among legal ones with a free slot. None leaves it to the placement."""
        return None

    @property
    def view(self) -> ClusterView:
        """The servers as the master knows them."""
        return self._view

    def list_holders(self, chunk: int) -> tuple[int, ...]:
        """Return the live servers with a replica of the chunk, or with a piece of its stripe."""
        if self._stripes is not None and self._chunks.is_coded(chunk):
            return self._stripes.servers(chunk)
        return self._locations.servers(chunk)

    def count_missing(self, chunk: int) -> int:
        """Return how many replicas of the chunk, or pieces of its stripe, are missing."""
        if self._stripes is not None and self._chunks.is_coded(chunk):
            return self._stripes.missing(self._stripes.table.place_of(chunk)[0]).bit_count()
        return max(0, self._replicas - self._locations.copies(chunk))

    @property
    def queued_count(self) -> int:
        """The number of chunks waiting for repair."""
        return len(self._waiting)

    @property
    def has_queued(self) -> bool:
        """Whether any repair is queued, delayed or blocked, counting stale entries. If not, no clone can start."""
        return any(self._queues) or bool(self._delayed) or bool(self._blocked)

    @property
    def running_count(self) -> int:
        """The number of clones in progress."""
        return len(self._running)

    @property
    def waits_for(self) -> int:
        """The limit that holds back the waiting chunks: a constant of :mod:`..repair_limits`, or ``NONE``.

        Valid once no more clones can start.
        """
        if not self._waiting:
            return repair_limits.NONE
        is_queued = any(self._queues)
        if is_queued and self.starts.blocked_until_ns is not None:
            return repair_limits.STARTS
        if self._running:
            if not is_queued or self._last_put_off == _BEING_WRITTEN:
                return repair_limits.NONE
            is_full = len(self._running) >= self.limit_at_last_start
            return repair_limits.CLUSTER_SLOTS if is_full else repair_limits.SERVER_SLOTS
        if self._blocked or (is_queued and self._last_put_off not in ("", _BEING_WRITTEN, _SOURCES_BUSY)):
            return repair_limits.DISK_SPACE if self.lacks_space() else repair_limits.NO_TARGET
        return repair_limits.DELAY if self._delayed else repair_limits.OTHER

    def lacks_space(self, chunk: int | None = None) -> bool:
        """Return whether all possible targets of a chunk are full; by default of the first blocked or waiting one."""
        chunk = next(iter(self._blocked or self._waiting)) if chunk is None else chunk
        if not self._chunks.knows(chunk):
            return False
        targets = possible_targets(self.policy_of(chunk), self._view, self.list_holders(chunk))
        return bool(explain_full(self._view, targets, int(self._chunks.lengths[chunk])))

    @property
    def slots_used(self) -> int:
        """The number of transfer slots that running repairs occupy: one at the target, and one at each source."""
        return sum(1 + len(clone.sources) for clone in self._running.values())

    @property
    def waiting(self) -> Collection[int]:
        """The chunks waiting for repair, in the order in which they were queued."""
        return self._waiting.keys()

    def open_since(self) -> Iterator[tuple[int, int]]:
        """Yield (chunk, time queued) for each chunk that is waiting for repair or being cloned."""
        yield from self._waiting.items()
        for clone in self._running.values():
            yield clone.chunk, clone.queued_ns

    def running(self, chunk: int) -> Clone | None:
        """The clone of the chunk that is in progress; None when there is none."""
        return self._running.get(chunk)

    def coming_to(self, server: int) -> list[int]:
        """The chunks that are being restored on a server."""
        if not self._view.clones_in[server]:
            return []
        return [chunk for chunk, clone in self._running.items() if clone.target == server]

    @property
    def limit(self) -> int:
        """The maximum number of concurrent clones in the cluster."""
        return require_integer(self, "count_slots", self.count_slots())

    def note_servers(self) -> None:
        """Call this when a server of the view has died or returned, or its number of disks has changed."""
        self._stalled_at = None
        self._live = None

    def _count_live(self) -> _Live:
        if self._live is None:
            disks = self._view.disks[self._view.alive]
            self._live = _Live(servers=len(disks), slots=self._config.cluster_slots(disks))
        return self._live

    def add(self, chunks: Iterable[int], now_ns: int, queued_ns: int | None = None) -> None:
        """Queue chunks that may be under-replicated, unless they are queued or being cloned already.

        ``queued_ns``: when they first entered the queue, if they return to it for a further replica.
        """
        if not self._waiting and not self._running:
            self._received[:] = 0
        queued = sum(map(len, self._queues))
        for chunk in chunks:
            if chunk in self._running:
                continue
            since_ns = self._waiting.setdefault(chunk, now_ns if queued_ns is None else queued_ns)
            due_ns = self._find_due_ns(chunk)
            if due_ns > now_ns:
                if queued_ns is not None or "compute_delay_ns" in self._overridden:
                    insort(self._delayed, (due_ns, chunk), key=lambda entry: entry[0])
                elif since_ns == now_ns:
                    self._delayed.append((due_ns, chunk))
            else:
                self._enqueue(chunk)
        self._interleave(queued, now_ns)

    def _find_due_ns(self, chunk: int) -> int:
        delay_ns = self.compute_delay_ns(chunk)
        return self._waiting[chunk] + require_integer(
            self, "compute_delay_ns", _FOREVER_NS if delay_ns is None else delay_ns
        )

    def _enqueue(self, chunk: int, *, at_front: bool = False) -> None:
        if self._config.order == "fifo":
            if chunk in self._in_fifo:
                return
            self._in_fifo.add(chunk)
        queue = self._queues[self._place(chunk)]
        if at_front:
            queue.appendleft(chunk)
        else:
            queue.append(chunk)

    def _interleave(self, queued_before: int, now_ns: int) -> None:
        """Have the queues sorted by chunk number if a second large loss has just been added, which mixes the servers.

        Otherwise the search for a repair sees only the first server's chunks, whose few sources may all be busy.
        """
        if self._config.order == "priority" and sum(map(len, self._queues)) - queued_before > _MAX_CHECKS:
            self._needs_sorting |= now_ns < self._burst_until_ns
            self._burst_until_ns = now_ns + repair_limits.BURST_NS

    @property
    def next_due_ns(self) -> int | None:
        """Next time at which a delayed repair is due, or more repairs may start; None if none waits for a time."""
        delayed_ns = self._delayed[0][0] if self._delayed else None
        allowed_ns = self.starts.blocked_until_ns if any(self._queues) else None
        review_ns = self._review_ns if self._review_ns and self._waiting and self.has_queued else None
        return min((time_ns for time_ns in (delayed_ns, allowed_ns, review_ns) if time_ns is not None), default=None)

    def _ripen(self, now_ns: int) -> None:
        if "count_slots" in self._overridden:
            self._review_ns = now_ns + SECOND
        if self._delayed and self._delayed[0][0] <= now_ns:
            queued = sum(map(len, self._queues))
            while self._delayed and self._delayed[0][0] <= now_ns:
                _, chunk = self._delayed.popleft()
                if chunk not in self._waiting:
                    continue
                may_change = "compute_delay_ns" in self._overridden and self._chunks.knows(chunk)
                if may_change and (due_ns := self._find_due_ns(chunk)) > now_ns:
                    insort(self._delayed, (due_ns, chunk), key=lambda entry: entry[0])
                else:
                    self._enqueue(chunk)
            # Several servers may have become due together.
            self._burst_until_ns = now_ns + 1
            self._interleave(queued, now_ns)
        if self._blocked:
            self._release_blocked()

    def _usable_room(self) -> Ints:
        """Return each server's free bytes, capped at the size of the largest blocked chunk, times its disks.

        The value is -1 for a server that accepts no replicas, and -2 for a dead server.
        """
        view = self._view
        room = np.clip(view.capacity_bytes - view.used_bytes, 0, self._blocked_bytes) * view.disks
        return np.where(view.alive, np.where(view.accepting, room, -1), -2)

    def policy_of(self, chunk: int) -> PlacementPolicy:
        """Return the chunk's placement policy: that of its home zone, of stripes, or of other replicas."""
        if (blocks := self._chunks.blocks.get(chunk)) is not None and blocks.home is not None:
            return self.homes[blocks.home]
        return self._stripe_policy if self._chunks.is_coded(chunk) else self._policy

    def _block(self, chunk: int, holders: tuple[int, ...]) -> bool:
        """Mark the chunk as blocked if no server outside ``holders`` can store it; return whether it is blocked.

        A server that is merely busy still counts as able to store it.
        """
        length_bytes = int(self._chunks.lengths[chunk])
        rule = self.policy_of(chunk).rule
        view = self._view
        if (
            view.usable(holders, length_bytes) if rule is None else best_targets(rule, view, holders, length_bytes)
        ).any():
            return False
        if not self._blocked or length_bytes > self._blocked_bytes:
            self._blocked_bytes = max(length_bytes, 1)
            self._room = self._usable_room()
        self._blocked[chunk] = None
        return True

    def _release_blocked(self) -> None:
        """Queue the blocked chunks again if a server has gained room. Otherwise drop those that need no repair."""
        before, self._room = self._room, self._usable_room()
        if (self._room > before).any():
            blocked, self._blocked = self._blocked, {}
            for chunk in reversed(blocked):
                if chunk in self._waiting:
                    self._enqueue(chunk, at_front=True)
        while self._blocked:
            chunk, _ = self._blocked.popitem()
            if chunk in self._waiting and self._still_waits(chunk, self._place(chunk)):
                self._blocked[chunk] = None
                break

    def note_failed_disks(self, server: int, disks: tuple[int, ...]) -> None:
        """Record which disks a server reports as failed. They matter only to a planner that chooses disks."""

    def is_running(self, chunk: int) -> bool:
        """Whether a clone of the chunk is in progress."""
        return chunk in self._running

    def next_clone(self, now_ns: int, may_repair: Callable[[int], bool]) -> Clone | None:
        """Return the next repair to start, with its transfer slots reserved, or None if none can start now."""
        self._ripen(now_ns)
        if not any(self._queues) or not self.may_start(now_ns) or len(self._running) >= self.limit:
            return None
        if self._stalled_at == self._count_entries():
            return None
        self._stalled_at = None
        if self._needs_sorting:
            self._needs_sorting = False
            self._queues = [deque(sorted(queue)) for queue in self._queues]
        checked = 0
        waits_for_writer = False
        self._kept, self._awaited = {}, {}
        for left, queue in enumerate(self._queues):
            self._kept.update(self._awaited)
            skipped: list[int] = []
            clone = None
            while queue and checked < _MAX_CHECKS and clone is None:
                chunk = queue.popleft()
                self._in_fifo.discard(chunk)
                if not self._still_waits(chunk, left):
                    continue
                self._blocked.pop(chunk, None)
                if may_repair(chunk):
                    clone = self._plan(self._choose_piece(chunk), now_ns)
                else:
                    self._defer(_BEING_WRITTEN)
                    waits_for_writer = True
                if clone is None and chunk not in self._blocked:
                    checked += 1
                    skipped.append(chunk)
                elif clone is not None and clone.chunk != chunk:
                    skipped.append(chunk)
            queue.extendleft(reversed(skipped))
            if self._config.order == "fifo":
                self._in_fifo.update(skipped)
            if clone is not None:
                return clone
        if self._running and not waits_for_writer:
            self._stalled_at = self._count_entries()
        return None

    def _count_entries(self) -> int:
        return sum(map(len, self._queues))

    def _choose_piece(self, chunk: int) -> int:
        """Return the chunk, or in place of a piece on a dead server, which may return, a destroyed one of its stripe."""
        absent = self._locations.absent(self._chunks.count)
        if self._stripes is None or not absent[chunk] or not self._chunks.is_coded(chunk):
            return chunk
        members = (member for member in self._stripes.members(chunk) if member in self._waiting)
        missing = (member for member in members if member not in self._blocked and not self._locations.copies(member))
        return next((member for member in missing if not absent[member]), chunk)

    def may_start(self, now_ns: int) -> bool:
        """Return whether ``starts_per_server`` allows another repair or drain move now."""
        per_server = self._config.starts_per_server
        return per_server is None or self.starts.allows(per_server * self._count_live().servers, now_ns)

    def done(self, chunk: int, *, failed: bool = False, at_fault: tuple[int, ...] = ()) -> Clone | None:
        """Release the transfer slots of the chunk's finished or failed repair, and return that repair.

        ``at_fault`` lists the source servers that failed while an erasure-coded fragment was rebuilt.
        """
        clone = self._running.pop(chunk, None)
        self._stalled_at = None
        if clone is not None:
            for source in clone.sources:
                self._view.clones_out[source] -= 1
            self._view.clones_in[clone.target] -= 1
            if failed:
                self.avoid(chunk, (clone.source, clone.target) if clone.stripe is None else at_fault or (clone.target,))
                if not at_fault:
                    self._failed_on.setdefault(chunk, []).append(clone.target)
            else:
                self._failed_on.pop(chunk, None)
                self._tried.pop(chunk, None)
                if clone.stripe is not None:
                    self._started.pop(chunk, None)
        return clone

    def avoid(self, chunk: int, servers: Iterable[int]) -> None:
        """Avoid ``servers`` as sources and targets of this chunk's clones, as long as there are alternatives."""
        self._tried.setdefault(chunk, {}).update(dict.fromkeys(servers))

    def avoided(self, chunk: int) -> Collection[int]:
        """The servers that the chunk's clones avoid."""
        return self._tried.get(chunk, ())

    def _place(self, chunk: int) -> int:
        rank = require_integer(self, "compute_rank", self.compute_rank(chunk), maximum=_MAX_RANK)
        while len(self._queues) <= rank:
            self._queues.append(deque())
        return rank

    def count_losses_left(self, chunk: int) -> int:
        """Return the minimum number of further losses that would destroy the chunk, or data of its stripe."""
        if self._stripes is not None and self._chunks.is_coded(chunk):
            return self._stripes.losses_left(chunk)
        return self._locations.copies(chunk)

    def _still_waits(self, chunk: int, left: int) -> bool:
        """Return whether the chunk still needs repair and belongs in queue ``left``.

        If not, the caller discards the entry; a chunk whose priority has changed is queued again.
        """
        if chunk not in self._waiting:
            return False
        stripes = self._stripes if self._chunks.is_coded(chunk) else None
        is_whole = self._locations.copies(chunk) >= (self._replicas if stripes is None else 1)
        if not self._chunks.knows(chunk) or is_whole or not (copies := self.count_losses_left(chunk)):
            del self._waiting[chunk]
            self._started.pop(chunk, None)
            self._tried.pop(chunk, None)
            self._failed_on.pop(chunk, None)
            return False
        if self._config.lazy_below is not None and chunk not in self._started:
            if copies >= self._config.lazy_below:
                # The loss of another copy queues it again.
                del self._waiting[chunk]
                return False
            together = [chunk] if stripes is None else stripes.members(chunk)
            self._started.update(
                {member: None for member in together if member == chunk or not self._locations.copies(member)}
            )
        if self._place(chunk) != left:
            self._queues[self._place(chunk)].append(chunk)
            return False
        return True

    def _plan(self, chunk: int, now_ns: int) -> Clone | None:
        if self._stripes is not None and self._chunks.is_coded(chunk):
            return self._plan_piece(self._stripes, chunk, now_ns)
        holders, tried = self._locations.servers(chunk), self.avoided(chunk)
        source = self._source(chunk, holders)
        if source is None:
            self._defer(_SOURCES_BUSY)
            return None
        length_bytes = int(self._chunks.lengths[chunk])
        policy = self.policy_of(chunk)
        try:
            busy = self._full_targets() | self._worse_targets(policy, chunk, holders, length_bytes)
            target = self._untried_target(policy, chunk, holders, busy, length_bytes)
            self._check_no_better_is_busy(policy, chunk, holders, target)
        except PlacementImpossible as error:
            self._defer(str(error))
            self._block(chunk, holders)
            return None
        if self._config.source == "same-rack" or self._has_zones:
            source = self._source_near(target, chunk, holders, tried)
        queued_ns = self._waiting.pop(chunk)
        clone = Clone(
            chunk=chunk,
            version=int(self._chunks.versions[chunk]),
            length_bytes=length_bytes,
            copies_left=len(holders),
            source=source,
            target=target,
            queued_ns=queued_ns,
            started_ns=now_ns,
            dispatch_ns=self._config.draw_dispatch_ns(self._dispatch_stream, length_bytes),
        )
        return self._take_slots(clone)

    def _plan_piece(self, stripes: StripeLocations, chunk: int, now_ns: int) -> Clone | None:
        view, stripe = self._view, stripes.place(stripes.table.place_of(chunk)[0])
        holders = [server for server in stripe.servers if server != NONE]
        full = [
            holder for holder in holders if view.clones_out[holder] >= self.max_clones[holder] or holder in self._kept
        ]
        tried, policy = self.avoided(chunk), self._stripe_policy
        reads = stripes.reads(chunk, stripe, view.clones_out, full, tried)
        if reads is None:
            self._awaited.update(dict.fromkeys(holders))
            self._defer(_SOURCES_BUSY)
            return None
        coming = (self._running[member].target for member in stripe.chunks if member in self._running)
        beside, length_bytes = (*holders, *coming), int(self._chunks.lengths[chunk])
        if policy.rule is None:
            beside = tuple(dict.fromkeys(beside))
        try:
            busy = self._full_targets() | self._worse_targets(policy, chunk, beside, length_bytes)
            target = self._untried_target(policy, chunk, beside, busy, length_bytes)
            self._check_no_better_is_busy(policy, chunk, beside, target)
        except PlacementImpossible as error:
            self._defer(str(error))
            self._block(chunk, beside)
            return None
        costs = self.plan.rank_servers(view, target)
        if not np.array_equal(costs, view.clones_out):
            reads = stripes.reads(chunk, stripe, np.asarray(costs), full, tried) or reads
        helpers = {piece: stripe.servers[piece] for piece in reads}
        trees = checked_trees(self.plan, PieceRepair(length_bytes, helpers, target, view)) if reads else ({},)
        self.slices = len(trees)
        source, version = next(iter(helpers.values()), target), int(self._chunks.versions[chunk])
        left, queued_ns, ranges = (
            stripes.losses_left(chunk),
            self._waiting.pop(chunk),
            stripe.to_ranges(stripes.code, reads),
        )
        dispatch_ns = self._config.draw_dispatch_ns(self._dispatch_stream, length_bytes, stripes.code.data_count)
        times_ns = queued_ns, now_ns, dispatch_ns
        return self._take_slots(
            Clone(chunk, version, length_bytes, left, source, target, *times_ns, stripe, ranges, trees)
        )

    def _worse_targets(
        self, policy: PlacementPolicy, chunk: int, holders: tuple[int, ...], length_bytes: int
    ) -> npt.NDArray[np.bool_]:
        """Return a mask of the servers to exclude as targets because a better one exists, even if that one is busy."""
        view, rule = self._view, policy.rule
        stripes = self._stripes if self._chunks.is_coded(chunk) else None
        if rule is None:
            return self._on_taken_racks(chunk, holders, length_bytes) if stripes else np.zeros(view.count, np.bool_)
        failed = self._failed_on.get(chunk, [])
        given_up = [server for server in failed if failed.count(server) >= _MAX_FAILURES]
        best = best_targets(rule, view, holders, length_bytes, given_up)
        if not best.any():
            best = best_targets(rule, view, holders, length_bytes)
        for move in map(self.move_of, [chunk] if stripes is None else stripes.members(chunk)):
            if move is not None and move.source in holders:
                # If no server suits both outcomes of the move, the repair goes first and the move is rejected.
                both = best & rule.allowed(view, (*without(holders, move.source), move.target))
                best = both if both.any() else best
        return ~best

    def _on_taken_racks(self, chunk: int, holders: tuple[int, ...], length_bytes: int) -> npt.NDArray[np.bool_]:
        """Return a mask of the servers to exclude as targets because their rack holds a fragment of the stripe.

        Servers are excluded only if the policy keeps fragments on separate racks and another rack has room. A wide stripe
        leaves few racks unused. If the servers on those racks are busy, the repair waits rather than take a worse
        placement.
        """
        view = self._view
        racks = np.zeros(int(view.rack.max()) + 1, dtype=np.bool_)
        racks[view.rack[list(holders)]] = True
        taken: npt.NDArray[np.bool_] = racks[view.rack]
        free = view.candidates((*holders, *self._tried.get(chunk, ())), length_bytes)
        near = free[taken[free]]
        if 0 < len(near) < len(free) and not self._stripe_policy.satisfied(view, (*holders, int(near[0]))):
            return taken
        return np.zeros(view.count, dtype=np.bool_)

    def _check_no_better_is_busy(
        self, policy: PlacementPolicy, chunk: int, holders: tuple[int, ...], target: int
    ) -> None:
        """Raise PlacementImpossible if ``target`` breaks the policy's own rule, and a busy server would keep it."""
        view, busy = self._view, self._full_targets()
        if policy.rule is not None or not busy.any() or policy.satisfied(view, (*holders, target)):
            return
        busy &= view.usable((*holders, *self.avoided(chunk)), int(self._chunks.lengths[chunk]))
        if any(policy.satisfied(view, (*holders, server)) for server in np.flatnonzero(busy).tolist()):
            raise PlacementImpossible(_TARGETS_BUSY)

    def _full_targets(self) -> npt.NDArray[np.bool_]:
        return self._view.clones_in >= self.max_clones

    def _take_slots(self, clone: Clone) -> Clone:
        self._running[clone.chunk] = clone
        self.starts.record_start()
        self.limit_at_last_start = self.limit
        self._last_put_off = ""
        for source in clone.sources:
            self._view.clones_out[source] += 1
        self._view.clones_in[clone.target] += 1
        self._received[clone.target] += 1
        return clone

    def _untried_target(
        self,
        policy: PlacementPolicy,
        chunk: int,
        holders: tuple[int, ...],
        busy: npt.NDArray[np.bool_],
        length_bytes: int,
    ) -> int:
        """Choose the target of a repair, preferring servers that have not already failed to clone this chunk.

        Raises PlacementImpossible.
        """
        if "choose_target" in self._overridden:
            free = self._view.usable((*_barred(policy, holders), *self.avoided(chunk)), length_bytes) & ~busy
            legal = [server for server in free.nonzero()[0].tolist() if policy.satisfied(self._view, (*holders, server))]
            if legal and (target := self.choose_target(chunk, legal)) is not None:
                return self._require_among("choose_target", target, legal)
        if chunk in self._tried:
            excluded = busy.copy()
            excluded[list(self._tried[chunk])] = True
            try:
                return self._target(policy, holders, excluded, length_bytes)
            except PlacementImpossible:
                if policy.rule is None and self._chunks.is_coded(chunk) and (busy & ~self._full_targets()).any():
                    # Servers on other racks have room, and are busy.
                    raise
                del self._tried[chunk]
        return self._target(policy, holders, busy, length_bytes)

    def _target(
        self, policy: PlacementPolicy, holders: tuple[int, ...], busy: npt.NDArray[np.bool_], length_bytes: int
    ) -> int:
        """Choose a server that is not ``busy`` and can store the replica. Raises PlacementImpossible."""
        view = self._view
        if busy.all():
            raise PlacementImpossible(_TARGETS_BUSY)
        if self._config.target == "same-rack":
            free = view.candidates(_barred(policy, holders), length_bytes)
            near = free[np.isin(view.rack[free], view.rack[list(holders)]) & ~busy[free]]
            near = near[[policy.satisfied(view, (*holders, int(server))) for server in near]] if len(near) else near
            if len(near):
                return int(near[np.argmin(view.used_ratio()[near])])
        if self._config.spread == "even":
            target = self._least_used(policy, holders, busy, length_bytes)
            if target is not None:
                return target
        exclude = busy.nonzero()[0].tolist()
        first = self._drawn(policy, holders, exclude, length_bytes)
        if self._config.spread == "two-choices":
            try:
                second = self._drawn(policy, holders, [*exclude, first], length_bytes)
            except PlacementImpossible:
                return first
            obeys = [policy.satisfied(view, (*holders, server)) for server in (first, second)]
            if self._received[second] < self._received[first] and obeys[1] >= obeys[0]:
                return second
        return first

    def _drawn(self, policy: PlacementPolicy, holders: tuple[int, ...], exclude: list[int], length_bytes: int) -> int:
        """Return the repair target that the placement policy chooses. Raises PlacementImpossible."""
        (target,) = chosen(
            policy, self._view, 1, self._stream, exclude=exclude, existing=holders, size_bytes=length_bytes
        )
        return int(target)

    def _least_used(
        self, policy: PlacementPolicy, holders: tuple[int, ...], busy: npt.NDArray[np.bool_], length_bytes: int
    ) -> int | None:
        """Choose the allowed server that has received the fewest clones in the current recovery.

        Ties go to the emptiest server. Return None if none of the first few candidates satisfies the policy.
        """
        free = (self._view.usable(_barred(policy, holders), length_bytes) & ~busy).nonzero()[0]
        if not len(free):
            return None
        # Break ties between equally full servers by rotating from a random start.
        first_turn = self._stream.integer(len(free))
        free = np.concatenate((free[first_turn:], free[:first_turn]))
        # These forms are several times faster than indexing by a mask, and than min.
        received = self._received.take(free)
        fewest = free.compress(received == received[received.argmin()])
        used = self._view.used_ratio(fewest)
        emptiest = int(fewest[used.argmin()])
        if policy.satisfied(self._view, (*holders, emptiest)):
            return emptiest
        if len(fewest) >= _MAX_CHECKS:
            best = _emptiest(fewest, used)
        else:
            best = free[np.lexsort((self._view.used_ratio(free), received))][:_MAX_CHECKS].tolist()
        return next((server for server in best if policy.satisfied(self._view, (*holders, server))), None)

    def _source_near(self, target: int, chunk: int, holders: tuple[int, ...], tried: Collection[int]) -> int:
        """Return a server with a free transfer slot, preferring the target's rack (if configured), then its zone."""
        view = self._view
        in_rack = [server for server in holders if view.rack[server] == view.rack[target]]
        in_zone = [server for server in holders if view.zone[server] == view.zone[target] and server not in tried]
        nearest = (in_rack if self._config.source == "same-rack" else (), in_zone if self._has_zones else (), holders)
        sources = (self._source(chunk, tuple(near)) for near in nearest)
        return next(source for source in sources if source is not None)

    def _source(self, chunk: int, holders: tuple[int, ...]) -> int | None:
        out = self._view.clones_out
        free = [server for server in holders if self._view.alive[server] and out[server] < self.max_clones[server]]
        if self._kept:
            free = [server for server in free if server not in self._kept]
        return self._require_among("choose_source", self.choose_source(chunk, free), free) if free else None

    def _require_among(self, method: str, server: int, servers: list[int]) -> int:
        if server not in servers:
            raise invalid_result(self, method, server, "one of the servers that it was given")
        return int(server)

    def _defer(self, reason: str) -> None:
        self.put_off[reason] = self.put_off.get(reason, 0) + 1
        self._last_put_off = reason


def _barred(policy: PlacementPolicy, holders: tuple[int, ...]) -> tuple[int, ...]:
    """Return the holders that cannot be targets. Under a spread rule, the mask of excluded servers covers them."""
    return holders if policy.rule is None else ()


def _emptiest(servers: Ints, used: npt.NDArray[np.float64]) -> list[int]:
    """Return the ``_MAX_CHECKS`` servers with the lowest ``used``, in order, without sorting the rest."""
    first = used <= np.partition(used, _MAX_CHECKS - 1)[_MAX_CHECKS - 1]
    order = np.argsort(used[first], kind="stable")[:_MAX_CHECKS]
    found: list[int] = servers[first][order].tolist()
    return found
