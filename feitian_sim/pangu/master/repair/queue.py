"""The order of repairs: the chunk that is closest to being lost goes first (GFS, SOSP 2003, sec. 4.3).

1. A chunk that has lost a copy waits for its *delay*, since most servers come back
   (:meth:`.RepairPlanner.compute_delay_ns`).
2. It then joins the queue of its *rank* (:meth:`.RepairPlanner.compute_rank`). By default the rank is the number of
   further losses that would destroy data, so a chunk with one copy left has rank 1.
3. The scheduler serves the lowest rank first, and each rank first in, first out. A chunk whose servers are busy is
   skipped, and keeps its place. After two large losses in quick succession, each rank is sorted by chunk number, which
   mixes the chunks of the lost servers.
4. When its turn comes, the chunk is checked again. It leaves if it needs no repair any more, or if lazy repair waits for
   a further loss. It changes queues if its rank has changed.
5. A chunk for which no server has room, or that is on every live server already, is *blocked*. It leaves its queue, and
   returns to the front when a server joins, comes back or gains space.
"""

from bisect import insort
from collections import deque
from collections.abc import Callable, Iterable, Iterator
from itertools import islice

import numpy as np

from feitian_sim.kernel import YEAR
from feitian_sim.kernel.components import require_integer
from feitian_sim.pangu.config.cell import RepairConfig
from feitian_sim.pangu.master.repair.chunks import ChunkView
from feitian_sim.pangu.master.repair.failures import FailureHistory
from feitian_sim.pangu.master.repair.planner import RepairPlanner
from feitian_sim.pangu.placement.cluster_view import ClusterView, Ints
from feitian_sim.pangu.recovery import repair_limits

#: Each rank has a queue.
_MAX_RANK = 1000
#: A delay that no run of the explicit model reaches.
_FOREVER_NS = 10 * YEAR


class RepairQueue:
    """Orders the waiting chunks by the planner's delays and ranks. Entries that are out of date are dropped lazily."""

    def __init__(
        self,
        *,
        config: RepairConfig,
        chunks: ChunkView,
        planner: RepairPlanner,
        failures: FailureHistory,
        waiting: dict[int, int],
    ) -> None:
        self._config = config
        self._chunks = chunks
        self._planner = planner
        self._failures = failures
        #: When each waiting chunk was queued. A chunk whose clone runs is not waiting.
        self.waiting = waiting
        self.blocked = BlockedChunks(planner.view)
        #: Is offered each chunk that becomes due, and returns whether it takes the chunk in place of the queues.
        self.divert: Callable[[int], bool] = lambda _: False
        #: By chunk: when its delay ends at the latest, since the server that lacks it is out or has returned.
        self.due_by_ns: dict[int, int] = {}
        self._by_rank: list[deque[int]] = [deque() for _ in range(chunks.max_losses_left + 1)]
        # The chunks in the single FIFO queue. A second entry would let a chunk's next repair overtake others.
        self._in_fifo: set[int] = set()
        # When each delayed chunk is due, and the chunk, in order of time.
        self._delayed: deque[tuple[int, int]] = deque()
        self._has_custom_delay = planner.is_overridden("compute_delay_ns")
        # Lazy repair only: chunks whose repair has started, of which all copies are restored.
        self._started: set[int] = set()
        # Until then a large loss belongs to the same burst as the last one.
        self._burst_until_ns = 0
        self._needs_sorting = False

    # Steps 1 and 2: the delay, and then the queue of the rank

    def add(self, chunks: Iterable[int], now_ns: int, queued_ns: int | None) -> None:
        """Queue or delay chunks. ``queued_ns``: when they were first queued, if they return for a further replica."""
        earlier_count = self.due_count
        for chunk in chunks:
            since_ns = self.waiting.setdefault(chunk, now_ns if queued_ns is None else queued_ns)
            due_ns = self._compute_due_ns(chunk)
            if due_ns <= now_ns:
                self._make_due(chunk)
            elif queued_ns is not None or self._has_custom_delay or chunk in self.due_by_ns:
                self._insert_delayed(chunk, due_ns)
            elif since_ns == now_ns:
                # All other delays are equally long, so this one ends last.
                self._delayed.append((due_ns, chunk))
        self._note_burst(earlier_count, now_ns)

    def _compute_due_ns(self, chunk: int) -> int:
        """Return when the chunk's delay ends, which counts from when the chunk was first queued."""
        delay_ns = self._planner.compute_delay_ns(chunk)
        if delay_ns is None:
            delay_ns = _FOREVER_NS
        due_ns = self.waiting[chunk] + require_integer(self._planner, "compute_delay_ns", delay_ns)
        return min(due_ns, self.due_by_ns.get(chunk, due_ns))

    def _make_due(self, chunk: int, *, at_front: bool = False) -> None:
        """Queue a chunk whose delay is over, unless the backfill of its placement group takes it."""
        if not self.divert(chunk):
            self.push(chunk, at_front=at_front)

    def push(self, chunk: int, *, at_front: bool = False) -> None:
        """Put a waiting chunk into the queue of its rank."""
        if self._config.order == "fifo":
            if chunk in self._in_fifo:
                return
            self._in_fifo.add(chunk)
        queue = self._by_rank[self._compute_rank(chunk)]
        if at_front:
            queue.appendleft(chunk)
        else:
            queue.append(chunk)

    def _compute_rank(self, chunk: int) -> int:
        rank = require_integer(self._planner, "compute_rank", self._planner.compute_rank(chunk), maximum=_MAX_RANK)
        while len(self._by_rank) <= rank:
            self._by_rank.append(deque())
        return rank

    def advance(self, now_ns: int) -> None:
        """Queue the chunks whose delay has ended, and the blocked ones if a server has gained room."""
        if self._delayed and self._delayed[0][0] <= now_ns:
            self._end_delays(now_ns)
        if self.blocked.chunks:
            self.review_blocked()

    def _end_delays(self, now_ns: int) -> None:
        earlier_count = self.due_count
        while self._delayed and self._delayed[0][0] <= now_ns:
            _, chunk = self._delayed.popleft()
            if chunk not in self.waiting:
                continue
            may_change = self._has_custom_delay and self._chunks.table.knows(chunk)
            if may_change and (due_ns := self._compute_due_ns(chunk)) > now_ns:
                self._insert_delayed(chunk, due_ns)
            else:
                self._make_due(chunk)
        # Several servers may have become due together.
        self._burst_until_ns = now_ns + 1
        self._note_burst(earlier_count, now_ns)

    def _insert_delayed(self, chunk: int, due_ns: int) -> None:
        insort(self._delayed, (due_ns, chunk), key=lambda entry: entry[0])

    def cancel_delays(self, restored: Iterable[int]) -> None:
        """End the delays of chunks whose copies have returned, so that their next loss waits for a whole delay."""
        if not self._delayed or not (chunks := self.waiting.keys() & restored):
            return
        self._delayed = deque(
            (due_ns, chunk) for due_ns, chunk in self._delayed if chunk not in chunks or self.revalidate(chunk)
        )

    # Step 3: taking chunks in order

    def peek(self, rank: int) -> Iterator[int]:
        """Iterate over the entries of a rank, which may be out of date."""
        if self._needs_sorting:
            self._needs_sorting = False
            self._by_rank = [deque(sorted(queue)) for queue in self._by_rank]
        return iter(self._by_rank[rank])

    def pop(self, rank: int, count: int) -> list[int]:
        """Remove and return the first ``count`` entries of :meth:`peek`, or all if there are fewer."""
        chunks = list(islice(self.peek(rank), count))
        queue = self._by_rank[rank]
        for _ in chunks:
            queue.popleft()
        self._in_fifo.difference_update(chunks)
        return chunks

    def put_back(self, rank: int, chunks: list[int]) -> None:
        """Undo :meth:`pop` for chunks that could not start."""
        self._by_rank[rank].extendleft(reversed(chunks))
        if self._config.order == "fifo":
            self._in_fifo.update(chunks)

    def _note_burst(self, earlier_count: int, now_ns: int) -> None:
        """Have the queues sorted by chunk number if a second large loss has just been added, which mixes the servers.

        Otherwise the search for a repair sees only the first server's chunks, whose few sources may all be busy.
        """
        if self._config.order == "priority" and self.due_count - earlier_count > repair_limits.LARGE_LOSS:
            self._needs_sorting |= now_ns < self._burst_until_ns
            self._burst_until_ns = now_ns + repair_limits.BURST_NS

    # Step 4: the check when a chunk's turn comes

    def confirm(self, chunk: int, rank: int) -> bool:
        """Return whether a popped chunk still needs repair at this rank. If its rank has changed, it is queued there."""
        if not self.revalidate(chunk):
            return False
        present_rank = self._compute_rank(chunk)
        if present_rank != rank:
            self._by_rank[present_rank].append(chunk)
            return False
        self.blocked.chunks.pop(chunk, None)
        return True

    def revalidate(self, chunk: int) -> bool:
        """Return whether a chunk still waits for repair. One that needs none ceases to wait."""
        if chunk not in self.waiting:
            return False
        if not self._chunks.is_repairable(chunk):
            del self.waiting[chunk]
            self.note_restored(chunk)
            self._failures.forget(chunk)
            return False
        if self._config.lazy_below is not None and chunk not in self._started:
            if self._chunks.count_losses_left(chunk) >= self._config.lazy_below:
                # The loss of another copy queues it again.
                del self.waiting[chunk]
                return False
            members = self._chunks.list_members(chunk)
            self._started.update(member for member in members if not self._chunks.locations.count_copies(member))
            self._started.add(chunk)
        return True

    def note_restored(self, chunk: int) -> None:
        """Record that a chunk misses no copy, so that its next loss is subject to lazy repair again."""
        self._started.discard(chunk)
        self.due_by_ns.pop(chunk, None)

    # Step 5: blocked chunks

    def review_blocked(self, *, is_forced: bool = False) -> None:
        """Queue the chunks of :meth:`BlockedChunks.release` again. Of the others, drop those that need no repair."""
        for chunk in reversed(self.blocked.release(is_forced=is_forced)):
            if chunk in self.waiting:
                self._make_due(chunk, at_front=True)
        blocked = self.blocked.chunks
        while blocked and not self.revalidate(next(reversed(blocked))):
            blocked.popitem()

    # The state of the queues

    @property
    def rank_count(self) -> int:
        """The number of queues. It grows with the highest rank that the planner has given."""
        return len(self._by_rank)

    @property
    def due_count(self) -> int:
        """The entries of the queues, including those that are out of date."""
        return sum(map(len, self._by_rank))

    @property
    def has_entries(self) -> bool:
        """Whether any chunk is queued, delayed or blocked, counting entries that are out of date."""
        return any(self._by_rank) or bool(self._delayed) or bool(self.blocked.chunks)

    @property
    def next_due_ns(self) -> int | None:
        """When the next delay ends; None if no chunk is delayed."""
        return self._delayed[0][0] if self._delayed else None


class BlockedChunks:
    """The waiting chunks without a target, and the room that the servers had at the last check."""

    def __init__(self, view: ClusterView) -> None:
        self._view = view
        self._max_length_bytes = 1
        self._room = np.zeros(view.count, dtype=np.int64)
        self.chunks: dict[int, None] = {}

    def add(self, chunk: int, length_bytes: int) -> None:
        """Block a chunk of this length."""
        if not self.chunks or length_bytes > self._max_length_bytes:
            self._max_length_bytes = max(length_bytes, 1)
            self._room = self._measure_room()
        self.chunks[chunk] = None

    def release(self, *, is_forced: bool = False) -> list[int]:
        """If ``is_forced``, or a server has gained room since the last call, unblock all chunks and return them."""
        before = self._room
        self._room = self._measure_room()
        if not (is_forced or (self._room > before).any()):
            return []
        chunks = list(self.chunks)
        self.chunks.clear()
        return chunks

    def _measure_room(self) -> Ints:
        """Return each server's free bytes, capped at the size of the largest blocked chunk, times its disks.

        The value is -1 for a server that accepts no replicas, and -2 for a dead server.
        """
        view = self._view
        room = np.clip(view.measure_copy_room(), 0, self._max_length_bytes) * view.disks
        return np.where(view.alive, np.where(view.accepting, room, -1), -2)
