"""Misplaced chunks: those that break the spread rule, because no legal server was left when they were repaired.

The master counts them, and moves one replica or piece at a time as long as that makes the spread more even. A chunk for
which no such move exists is examined again when its replicas change, or when a server gains room or a disk. Moves then
pause for ``heartbeat.timeout``: the other servers of a returning zone bring copies that need not be made again.

A stripe counts as one chunk, and is listed under its first piece. Without a spread rule nothing is tracked.
"""

from collections import deque
from collections.abc import Callable
from enum import Enum, auto

import numpy as np

from feitian_sim.kernel import Stream
from feitian_sim.pangu.facts.moves import Misplaced
from feitian_sim.pangu.master.context import MasterContext
from feitian_sim.pangu.master.effects import Effect, Emit, WakeAt
from feitian_sim.pangu.master.legal_targets import compute_excess, find_best_targets, without
from feitian_sim.pangu.master.migration.starts import MoveStarter
from feitian_sim.pangu.master.moves import Moves
from feitian_sim.pangu.placement.policy import Ints, PlacementImpossible, place_checked
from feitian_sim.pangu.rebalance import Move

#: Maximum number of chunks that wait for slots and are examined in one search.
_MAX_WAIT = 16


class MisplacedState(Enum):
    """Where a misplaced chunk is in the search for its move."""

    #: It waits in the queue to be examined.
    QUEUED = auto()
    #: Its move has started, or it has none. It is queued again when its replicas change, or with all others.
    EXAMINED = auto()


class MisplacedChunks:
    """Tracks the misplaced chunks of one master, and starts the moves that bring them back."""

    def __init__(
        self,
        context: MasterContext,
        moves: Moves,
        starter: MoveStarter,
        stream: Stream,
        is_being_written: Callable[[int, int], bool],
    ) -> None:
        self._context = context
        self._moves = moves
        self._starter = starter
        self._stream = stream
        self._is_being_written = is_being_written
        self._chunks: dict[int, MisplacedState] = {}
        self._queue: deque[int] = deque()
        # The disks of each server that has room, at the last update.
        self._open = np.zeros(context.view.count, dtype=np.int64)
        self._paused_until_ns = 0
        # When all misplaced chunks are examined again; None if nothing waits for a time.
        self._next_ns: int | None = None
        # The last number of misplaced chunks that was published.
        self._published: int | None = None
        context.locations.unchecked = []

    def advance(self, now_ns: int, *, have_slots_changed: bool) -> list[Effect]:
        """Publish the number of misplaced chunks if it has changed, and start the moves that reduce it."""
        effects: list[Effect] = []
        if self._update(now_ns) or have_slots_changed:
            while (found := self._choose_next_move(now_ns)) is not None:
                effects.append(self._starter.start(found[0], "misplaced", found[1], now_ns))
        if len(self._chunks) != self._published:
            self._published = len(self._chunks)
            effects.append(Emit(Misplaced(len(self._chunks))))
        return effects if self._next_ns is None else [*effects, WakeAt(self._next_ns)]

    def _update(self, now_ns: int) -> bool:
        """Evaluate the chunks whose replicas have changed; return whether a move may have become possible."""
        context, view = self._context, self._context.view
        changed, context.locations.unchecked = context.locations.unchecked, []
        if changed:
            self._evaluate(np.unique(changed))
        if not self._chunks:
            self._next_ns = None
            return False
        before, self._open = self._open, view.find_copy_targets((), context.config.chunk_size) * view.disks
        if (self._open > before).any() and now_ns >= self._paused_until_ns:
            self._next_ns = self._paused_until_ns = now_ns + context.config.heartbeat.timeout
        if self._next_ns is None or now_ns < self._next_ns:
            return bool(changed)
        self._next_ns = None
        self._chunks, self._queue = dict.fromkeys(self._chunks, MisplacedState.QUEUED), deque(self._chunks)
        return True

    def _evaluate(self, chunks: Ints) -> None:
        context = self._context
        coded = context.state.chunks.coded[chunks]
        for chunk in chunks.tolist():
            if not context.state.chunks.is_coded(chunk) or context.list_members(chunk)[0] != chunk:
                self._chunks.pop(chunk, None)
        self._note(chunks[~coded].tolist(), context.locations.list_servers_by_chunk(chunks[~coded].tolist()))
        firsts = list(dict.fromkeys(context.list_members(chunk)[0] for chunk in chunks[coded].tolist()))
        self._note(firsts, list(map(context.list_holders, firsts)))

    def _note(self, chunks: list[int], groups: list[tuple[int, ...]]) -> None:
        """Evaluate chunks, in one step for each rule and number of replicas."""
        batches: dict[tuple[int | None, int], dict[int, tuple[int, ...]]] = {}
        blocks = self._context.state.chunks.blocks
        for chunk, row in zip(chunks, groups, strict=True):
            home = blocks[chunk].home if chunk in blocks else None
            batches.setdefault((home, len(row)), {})[chunk] = row
        for (_, width), alike in batches.items():
            rule, rows = self._context.get_policy(next(iter(alike))).rule, list(alike.values())
            holds = rule.holds(self._context.view, np.array(rows)).tolist() if rule and width else [True] * len(rows)
            for chunk, is_legal in zip(alike, holds, strict=True):
                if is_legal:
                    self._chunks.pop(chunk, None)
                elif self._chunks.get(chunk) is not MisplacedState.QUEUED:
                    self._chunks[chunk] = MisplacedState.QUEUED
                    self._queue.append(chunk)

    def retry(self, now_ns: int) -> None:
        """Examine the misplaced chunks again after ``drain.retry_after``."""
        if self._next_ns is None:
            self._next_ns = now_ns + self._context.config.drain.retry_after

    def _choose_next_move(self, now_ns: int) -> tuple[Move, int] | None:
        """Return the next move and the server to copy from, or None if no move can start now."""
        waiting = 0
        while (
            self._queue
            and waiting < _MAX_WAIT
            and now_ns >= self._paused_until_ns
            and not self._moves.is_full("misplaced")
        ):
            first = self._queue.popleft()
            if self._chunks.get(first) is not MisplacedState.QUEUED:
                continue
            try:
                choice = self._choose(first, now_ns)
            except PlacementImpossible:
                # The end of a move or of a repair frees the slots.
                self._queue.append(first)
                self.retry(now_ns)
                waiting += 1
                continue
            self._chunks[first] = MisplacedState.EXAMINED
            if choice is not None:
                return choice
        return None

    def _choose(self, first: int, now_ns: int) -> tuple[Move, int] | None:
        """Plan a move that spreads the chunk more evenly. Raises PlacementImpossible if its servers are busy."""
        context, view = self._context, self._context.view
        policy, group, members = context.get_policy(first), context.list_holders(first), context.list_members(first)
        rule = policy.rule
        assert rule is not None, f"chunk {first} is misplaced without a rule"
        if context.is_copied(first):
            self.retry(now_ns)
            return None
        now = compute_excess(rule, view, group)
        copies = [(chunk, server) for chunk in members for server in context.locations.list_servers(chunk)]
        rests = [without(group, server) for _, server in copies]
        left = rule.excess(view, np.array(rests, dtype=np.int64))
        # The copies in the most crowded domains come first.
        for place in np.argsort(left, kind="stable")[: np.count_nonzero(left < now)].tolist():
            (chunk, source), rest = copies[place], rests[place]
            holders, size_bytes = context.locations.list_servers(chunk), int(context.state.chunks.lengths[chunk])
            best = find_best_targets(rule, view, rest, size_bytes, holders)
            if not best.any() or compute_excess(rule, view, (*rest, int(best.argmax()))) >= now:
                continue
            if len(holders) != context.count_wanted(chunk) or self._is_being_written(chunk, now_ns):
                self.retry(now_ns)
                return None
            exclude = np.flatnonzero(~best | self._moves.find_busy_targets("misplaced")).tolist()
            if self._moves.choose_reader("misplaced", holders, chunk) is None:
                raise PlacementImpossible("all holders are busy")
            (target,) = place_checked(
                policy, view, 1, self._stream, exclude=exclude, existing=rest, size_bytes=size_bytes
            )
            reader = self._moves.choose_reader("misplaced", holders, chunk, int(target))
            assert reader is not None
            return Move(chunk, source, int(target), size_bytes), reader
        return None
