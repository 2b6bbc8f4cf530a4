"""Drains of chunk servers: selects the next replica to move, and its target.

A drain makes repeated passes (*rounds*) over the server's replicas. A chunk cannot move while it is being written, is
under-replicated, or has no target that obeys the placement rule. It is then skipped until the next pass, so that it does
not block other chunks (HDFS-17569). If a whole pass finds no targets, the drain is blocked and reports the reason. Later
passes then check only the deferred chunks, until a full server has room again or a replica of the drain's chunks has
moved. No replica is dropped before it has been copied elsewhere.
"""

from collections import deque
from collections.abc import Callable
from dataclasses import dataclass, field
from functools import partial

import numpy as np

from feitian_sim.kernel import Stream
from feitian_sim.kernel.number_format import pluralize
from feitian_sim.pangu.master.context import MasterContext
from feitian_sim.pangu.master.legal_targets import find_best_targets, without
from feitian_sim.pangu.master.moves import Moves
from feitian_sim.pangu.placement.policy import (
    Ints,
    PlacementImpossible,
    Servers,
    explain_full,
    list_possible_targets,
    place_checked,
)
from feitian_sim.pangu.rebalance import Move, keeps_rule
from feitian_sim.pangu.recovery.blocked_backfills import Block

#: Maximum numbers of chunks waiting for slots, and of unmovable chunks, examined before another drain gets its turn.
_MAX_WAIT = 16
_MAX_PASS = 256
#: Reasons other than a missing target why a chunk cannot move now: its servers have no free slot, or it must wait.
_BUSY = "busy"
_LATER = "later"


@dataclass(frozen=True, slots=True)
class Conditions:
    """Snapshot of the cluster state that determines whether a server's replicas can be moved elsewhere."""

    #: The server's chunks, and where their replicas are.
    chunks: Ints
    holders: Servers
    #: Bytes of a new chunk that each server can take; -1 if it takes none at all.
    room_bytes: Ints

    def same_as(self, others: Conditions) -> bool:
        """Return whether the chunks, their locations and the free space are the same as in ``others``."""
        return (
            np.array_equal(self.room_bytes, others.room_bytes)
            and np.array_equal(self.chunks, others.chunks)
            and np.array_equal(self.holders, others.holders)
        )


@dataclass(slots=True)
class Drain:
    """A server that is being drained."""

    server: int
    #: Chunks to examine in this round.
    round: deque[int] = field(default_factory=deque)
    #: The conditions at the last scan of all replicas.
    conditions: Conditions | None = None
    #: Chunks of this round that are being moved, or have to wait for a repair or a writer.
    later: list[int] = field(default_factory=list)
    #: Chunks of this round whose replica no server can take, by reason.
    blocked: dict[str, int] = field(default_factory=dict)
    #: Whether a move has started in this round: then the next round follows at once.
    progress: bool = False
    #: Latest time of the next check.
    next_ns: int = 0
    #: The last reported reason for being blocked.
    said: str = ""


class Drains:
    """Tracks the chunk servers that one master is draining, and picks their next replica moves."""

    def __init__(
        self,
        context: MasterContext,
        moves: Moves,
        stream: Stream,
        is_being_written: Callable[[int, int], bool],
        retry_ns: int,
    ) -> None:
        self._context = context
        self._moves = moves
        self._stream = stream
        self._is_being_written = is_being_written
        self._retry_ns = retry_ns
        self._drains: dict[int, Drain] = {}

    def sync(self) -> list[Drain]:
        """Start and end drains to match the membership roster; return the drains in progress.

        A drained server is drained again if it still holds a valid replica: the previous master may have died before
        sending the drop command.
        """
        roster, locations = self._context.state.roster, self._context.locations
        leaving = roster.list_leaving() + [server for server in roster.list_drained() if locations.count_on(server)]
        self._drains = {server: self._drains.get(server) or Drain(server) for server in leaving}
        return list(self._drains.values())

    @property
    def any(self) -> bool:
        """Whether a server is being drained."""
        return bool(self._drains)

    def find_next_check_ns(self) -> int | None:
        """Return the time by which a drain must next be checked, or None if no drain is in progress."""
        return min((drain.next_ns for drain in self._drains.values()), default=None)

    def start_round(self, drain: Drain, now_ns: int) -> None:
        """Start a pass over all of the server's replicas, or only the deferred ones if nothing has changed."""
        conditions = self._observe_conditions(drain)
        # The place of a piece also depends on the other pieces of its stripe.
        if drain.conditions is None or self._context.stripes is not None or not conditions.same_as(drain.conditions):
            drain.round = deque(conditions.chunks.tolist())
            drain.blocked = {}
        else:
            drain.round = deque(drain.later)
        drain.conditions = conditions
        drain.later = []
        drain.progress = False
        drain.next_ns = now_ns + self._retry_ns

    def _observe_conditions(self, drain: Drain) -> Conditions:
        locations, view = self._context.locations, self._context.view
        chunks = drain.conditions.chunks if drain.conditions is not None else None
        if chunks is None or not locations.holds_just(drain.server, chunks):
            chunks = locations.list_chunks_on(drain.server)
        free_bytes = np.minimum(view.measure_copy_room(), self._context.config.chunk_size)
        return Conditions(chunks, locations.get_rows(chunks), np.where(view.alive & view.accepting, free_bytes, -1))

    def on_move_failed(self, server: int, chunk: int, now_ns: int) -> None:
        """Delay the drain's next pass after a failed move off ``server``, so the move is not retried at once."""
        drain = self._drains.get(server)
        if drain is not None:
            drain.progress = False
            drain.next_ns = now_ns + self._retry_ns
            # A target refuses the copy if its free space is scattered over its disks.
            is_held = self._context.state.chunks.knows(chunk) and server in self._context.locations.list_servers(chunk)
            if is_held and (reason := self._explain_full(server, chunk)):
                drain.blocked[reason] = drain.blocked.get(reason, 0) + 1

    def is_empty(self, drain: Drain) -> bool:
        """Return whether the drained server holds no replica and is receiving no clone."""
        view = self._context.view
        return not self._context.locations.count_on(drain.server) and not view.clones_in[drain.server]

    def choose_next_move(self, drain: Drain, now_ns: int) -> tuple[Move, int] | None:
        """Return the next move off the server and the server to copy from, or None if no move can start now."""
        waiting = passed = 0
        while drain.round and waiting < _MAX_WAIT and passed < _MAX_PASS and not self._moves.is_full("drain"):
            chunk = drain.round.popleft()
            if drain.server not in self._context.locations.list_servers(chunk):
                continue
            if chunk in self._moves:
                drain.later.append(chunk)
                continue
            choice = self._choose(drain, chunk, now_ns)
            if not isinstance(choice, str):
                # If the move fails, the chunk is still to leave.
                drain.later.append(chunk)
                drain.progress = True
                return choice
            if choice == _BUSY:
                drain.round.append(chunk)
                waiting += 1
            else:
                if choice == _LATER:
                    drain.later.append(chunk)
                else:
                    drain.blocked[choice] = drain.blocked.get(choice, 0) + 1
                passed += 1
        if drain.round:
            # If slots were missing, the end of a move or a repair wakes the drain earlier.
            heartbeat = self._context.config.heartbeat
            drain.next_ns = now_ns + (min(heartbeat.scan, heartbeat.every) if passed else self._retry_ns)
        return None

    def _choose(self, drain: Drain, chunk: int, now_ns: int) -> tuple[Move, int] | str:
        """Plan the move of ``chunk``; return the move and the server to copy from, or the reason it cannot move."""
        context = self._context
        holders = context.locations.list_servers(chunk)
        if len(holders) < context.count_wanted(chunk) or context.is_copied(chunk):
            return _LATER  # missing replicas are repaired first, and the pieces of a stripe move one at a time
        if self._is_being_written(chunk, now_ns):
            return _LATER
        if (block := context.repair.groups.find_block(chunk, leaving=drain.server)) is not Block.NONE:
            return block.explain(context.get_policy(chunk).rule)
        choose_reader = partial(self._moves.choose_reader, "drain", holders, chunk + now_ns // self._retry_ns)
        if choose_reader() is None:
            return _BUSY
        busy = np.flatnonzero(self._moves.find_busy_targets("drain")).tolist()
        holders = context.list_holders(chunk)
        target = self._choose_target(drain.server, chunk, holders, busy)
        if target is None:
            if self._choose_target(drain.server, chunk, holders, []) is not None:
                return _BUSY
            return self._explain_full(drain.server, chunk) or self._explain_no_target(chunk)
        reader = choose_reader(target)
        assert reader is not None
        return Move(chunk, drain.server, target, int(context.state.chunks.lengths[chunk])), reader

    def _choose_target(self, leaving: int, chunk: int, holders: tuple[int, ...], busy: list[int]) -> int | None:
        context = self._context
        rest, policy = [server for server in dict.fromkeys(holders) if server != leaving], context.get_policy(chunk)
        size_bytes = int(context.state.chunks.lengths[chunk])
        if (rule := policy.rule) is not None:
            rest = list(without(holders, leaving))
            best = find_best_targets(rule, context.view, rest, size_bytes, (leaving,))
        else:
            best = context.view.find_copy_targets(holders, size_bytes)
        restricted = policy.restrict_targets(context.view, rest, best)
        if rule is not None or not np.array_equal(restricted, best):
            restricted[busy] = False
            if not restricted.any():
                return None
            busy = np.flatnonzero(~restricted).tolist()
        try:
            (target,) = place_checked(
                policy,
                context.view.limit_fill(context.view.copy_limit),
                1,
                self._stream,
                exclude=(leaving, *busy),
                existing=rest,
                size_bytes=size_bytes,
            )
        except PlacementImpossible:
            return None
        # A policy may accept a worse place for a chunk at risk; this chunk is not at risk.
        return int(target) if keeps_rule(policy, context.view, holders, [*rest, int(target)]) else None

    def _explain_full(self, leaving: int, chunk: int) -> str:
        context = self._context
        targets = list_possible_targets(context.get_policy(chunk), context.view, context.list_holders(chunk), leaving)
        return explain_full(context.view, targets, int(context.state.chunks.lengths[chunk]))

    def _explain_no_target(self, chunk: int) -> str:
        view = self._context.view
        open_to_all = np.flatnonzero(view.alive & view.accepting)
        racks = len(np.unique(view.rack[open_to_all]))
        return (
            f"no server can take the replica under placement {self._context.config.placement}: "
            f"{pluralize(len(open_to_all), 'server')} in {pluralize(racks, 'rack')} accept replicas, "
            f"and the chunk has {len(self._context.list_holders(chunk))}"
        )
