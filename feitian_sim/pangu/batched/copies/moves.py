"""Batched data moves: the operator's add, drain and decommission commands, the rebalancer's plans (P6), and
the moves that restore the spread rule.

A drain makes repeated passes over the replicas or fragments left on its servers. Chunks or stripes that are degraded or
being copied wait for a later pass. The rebalancer runs at those intervals at which its plan may be due. It plans move by
move, as in the explicit model, so its moves cost far more to simulate than repairs or drains.
"""

from collections.abc import Iterator, Sequence
from functools import cache

import numpy as np

from feitian_sim.hardware import Machine
from feitian_sim.kernel import DAY, Simulation, Stream, Timer, Unfinished
from feitian_sim.pangu.batched.arrays import Ints, Mask, Numbers, sort_distinct
from feitian_sim.pangu.batched.copies.allocation import BATCH
from feitian_sim.pangu.batched.copies.scheduler import Scheduler
from feitian_sim.pangu.batched.copies.state import BALANCE, DRAIN, REPAIR, RESPREAD
from feitian_sim.pangu.batched.copies.targets import Targets, can_take
from feitian_sim.pangu.batched.table import table_loops
from feitian_sim.pangu.batched.table.group_table import GroupTable
from feitian_sim.pangu.batched.table.state import IDLE, PLACE_BITS, PLANNED
from feitian_sim.pangu.config.cell import DrainConfig
from feitian_sim.pangu.config.throttle import Throttle
from feitian_sim.pangu.facts.moves import DrainBlocked, DrainStarted, Misplaced, ServerDrained
from feitian_sim.pangu.master.membership import Action, Roster
from feitian_sim.pangu.placement.cluster_view import ClusterView
from feitian_sim.pangu.placement.mixing import hash_pairs
from feitian_sim.pangu.placement.policy import NO_ROOM, PlacementPolicy, obeying
from feitian_sim.pangu.placement.spread import SpreadRule
from feitian_sim.pangu.rebalance import Move, Rebalancer, Situation, keeps_rule
from feitian_sim.pangu.rebalance.planner import RENEWAL, Planner
from feitian_sim.pangu.rebalance.remapping import Remapping
from feitian_sim.pangu.recovery.blocked_backfills import Block

#: How many sampled rows are checked at once; about what a plan takes from one server.
_SAMPLED_ROWS = 16
#: How many are kept for later plans. This bounds the memory, and how long a new row cannot be drawn.
_KEPT_ROWS = 1024


class _Lane:
    """Queue of moves waiting to be batched: int64[n, 3] of chunk or stripe, source server, target or -1."""

    def __init__(self, lane: int, table: GroupTable, scheduler: Scheduler) -> None:
        self._lane = lane
        self._table = table
        self._scheduler = scheduler
        self._waiting = np.zeros((0, 3), dtype=np.int64)

    @property
    def is_idle(self) -> bool:
        """Whether no move waits or runs."""
        lane = self._scheduler.lanes[self._lane]
        return not (len(self._waiting) or lane.active or lane.end > lane.next or lane.open_steps)

    def _wait(self, moves: Ints) -> None:
        self._waiting = moves
        self._scheduler.lanes[self._lane].wants_more = len(moves) > 0

    def _dequeue_batch(self) -> tuple[Ints, Ints, Ints]:
        """Dequeue a batch of moves; return the valid ones, their other servers and their ``table_loops.describe`` rows.

        A move is valid if its chunk or stripe is intact, has no pending copy, and is still on the source server.
        """
        moves = self._waiting[:BATCH]
        self._wait(self._waiting[BATCH:])
        moves = moves[np.sort(np.unique(moves[:, 0], return_index=True)[1])]
        holders, found = self._scheduler.describe_rows(moves[:, 0].astype(np.int32), moves[:, 1].copy())
        is_idle = self._table.arrays.states[moves[:, 0]] & PLACE_BITS == IDLE
        may = is_idle & (found[:, 0] == self._table.scheme.width - 1) & (found[:, 2] >= 0)
        return moves[may], holders[may, :-1], found[may]

    def _start(self, groups: Ints, targets: Ints, pieces: Ints) -> None:
        numbers = groups.astype(np.int32)
        table_loops.shift(self._table.arrays, numbers, IDLE, PLANNED)
        ticket = self._scheduler.issue_ticket()
        self._table.arrays.tickets[numbers] = ticket
        self._scheduler.plan(self._lane, numbers, targets, pieces)


class Drains(_Lane):
    """Tracks which chunk servers belong to the cluster, and drains the servers that leave."""

    def __init__(
        self,
        sim: Simulation,
        machines: Sequence[Machine],
        config: DrainConfig,
        table: GroupTable,
        view: ClusterView,
        policy: PlacementPolicy,
        targets: Targets,
        scheduler: Scheduler,
    ) -> None:
        super().__init__(DRAIN, table, scheduler)
        self._sim = sim
        self._machines = machines
        self._config = config
        self._view = view
        self._policy = policy
        self._targets = targets
        self.roster = Roster()
        for machine in machines:
            if not machine.up:
                self.roster.set(machine.index, "absent", 0)
        self._round: Timer | None = None
        self._pause_ns = config.retry_after
        # The moves and interruptions before the present round, and servers already reported as blocked, with reasons.
        self._moved = 0
        self._interruptions = 0
        self._blocked: dict[tuple[int, str], None] = {}
        scheduler.feeds[DRAIN] = self._feed
        scheduler.after_run.append(self._check)

    def order(self, machines: Sequence[Machine], action: Action) -> None:
        """Execute an operator command. The scheduler must have been interrupted first."""
        sim = self._sim
        roster = self.roster
        if action == "add":
            self._scheduler.refresh_view()
            added = [machine.index for machine in machines]
            self._policy.add_servers(self._view, added, sim.stream("pangu.placement", "", "added"))
        for machine in machines:
            server = machine.index
            self._blocked = {key: None for key in self._blocked if key[0] != server}
            if action == "add":
                roster.set(server, "in-service", sim.now)
                machine.switch_on()
            elif not roster.is_out(server):
                if server not in roster.list_leaving():
                    sim.emit(DrainStarted(machine.name, action, self._table.count_pieces_on(server)))
                roster.set(server, "draining" if action == "drain" else "decommissioning", sim.now)
        self._scheduler.accepting[:] = roster.find_accepting(len(self._machines))
        self._pause_ns = self._config.retry_after
        self._start_round()

    def _start_next_round(self) -> None:
        self._scheduler.interrupt()
        self._start_round()
        self._scheduler.resume(has_gained=True)

    def _start_round(self) -> None:
        if self._round is not None:
            self._round.cancel()
        self._moved = self._scheduler.lanes[DRAIN].pieces
        self._interruptions = self._scheduler.interruptions[DRAIN]
        servers = [server for server in self.roster.list_leaving() if self._view.alive[server]]
        held = [self._table.on_server(server) for server in servers]
        moves = np.full((sum(map(len, held)), 3), -1)
        if held:
            moves[:, 0] = np.concatenate(held)
            moves[:, 1] = np.repeat(servers, list(map(len, held)))
            # A group moves one piece in a pass. A hash picks it, so that each pass loads the servers equally.
            shuffled = np.argsort(hash_pairs(moves[:, 0], moves[:, 1]), kind="stable")
            moves = moves[np.sort(shuffled[np.unique(moves[shuffled, 0], return_index=True)[1]])]
            # Each drain starts one move before any starts a second.
            turns = np.concatenate([np.arange(np.count_nonzero(moves[:, 1] == server)) for server in servers])
            moves = moves[np.argsort(turns, kind="stable")]
        self._wait(moves)

    def _feed(self) -> None:
        moves, holders, found = self._dequeue_batch()
        is_free = self._skip_blocked(moves, found[:, 2])
        if not is_free.any():
            return
        moves = moves[is_free]
        holders = holders[is_free]
        found = found[is_free]
        targets = self._targets.plan(holders, found[:, 1])
        # A policy may accept a worse place for a group at risk; these are not at risk.
        fits = (targets >= 0) & obeying(self._policy, self._view, np.column_stack([holders, targets.clip(0)]))
        for row in np.flatnonzero((targets >= 0) & ~fits).tolist():
            rest = holders[row].tolist()
            fits[row] = keeps_rule(self._policy, self._view, [*rest, moves[row, 1]], [*rest, targets[row]])
        stuck = np.flatnonzero(~fits)
        servers, firsts = np.unique(moves[stuck, 1], return_index=True)
        for server, row in zip(servers.tolist(), stuck[firsts].tolist(), strict=True):
            count = self._table.weigh(moves[stuck[moves[stuck, 1] == server], 0])
            is_full = self._targets.exists(self._scheduler.accepting, [*holders[row].tolist(), server], server)
            self._report_blocked(server, count, NO_ROOM if is_full else "no server can take them under the placement")
        self._start(moves[fits, 0], targets[fits], found[fits, 2])

    def _skip_blocked(self, moves: Ints, pieces: Ints) -> Mask:
        """Report the moves whose backfill is blocked, and return a mask of the others."""
        reasons = self._scheduler.find_blocked_moves(moves[:, 0].astype(np.int32), pieces)
        is_free: Mask = reasons == Block.NONE
        for server, reason in np.unique(np.column_stack([moves[:, 1], reasons])[~is_free], axis=0).tolist():
            count = self._table.weigh(moves[(moves[:, 1] == server) & (reasons == reason), 0])
            self._report_blocked(server, count, Block(reason).explain(self._policy.rule))
        return is_free

    def _report_blocked(self, server: int, replicas: int, reason: str) -> None:
        if (server, reason) not in self._blocked:
            self._blocked[server, reason] = None
            reported = DrainBlocked(self._view.names[server], replicas, reason)
            self._sim.call_at(self._scheduler.clock_ns, self._sim.emit, reported)

    def _check(self) -> None:
        """After a drain pass, finish the drains of empty servers and schedule another pass for the others."""
        if not self.roster.list_leaving() or not self.is_idle or (self._round is not None and self._round.active):
            return
        held = self._table.sum_by_server(self._table.arrays.held)
        time_ns = self._scheduler.clock_ns
        for server in self.roster.list_leaving():
            is_for_good = self.roster.get_mode(server) == "decommissioning"
            if not held[server] and (self._view.alive[server] or is_for_good):
                goal = "decommission" if is_for_good else "drain"
                reported = ServerDrained(self._view.names[server], goal, self.roster.get_mode_since_ns(server))
                self.roster.set(server, "retired" if is_for_good else "drained", time_ns)
                self._sim.call_at(time_ns, self._sim.emit, reported)
                self._sim.call_at(time_ns + self._config.linger, self._switch_off, server)
        if self.roster.list_leaving():
            # A pass that was cut short has not shown that the drain is blocked.
            was_interrupted = self._scheduler.interruptions[DRAIN] > self._interruptions
            is_blocked = self._scheduler.lanes[DRAIN].pieces == self._moved and not was_interrupted
            # A target refuses a copy if its free space is scattered over its disks.
            for server in self.roster.list_leaving() if is_blocked and self._scheduler.copies.is_full.any() else ():
                if self._view.alive[server]:
                    self._report_blocked(server, int(held[server]), NO_ROOM)
            self._pause_ns = min(2 * self._pause_ns, DAY) if is_blocked else self._config.retry_after
            self._round = self._sim.start_timer(
                time_ns + (self._pause_ns if is_blocked else 0) - self._sim.now, self._start_next_round
            )

    def _switch_off(self, server: int) -> None:
        if self.roster.get_mode(server) == "retired":
            self._machines[server].switch_off("decommissioned")

    def list_unfinished(self) -> Iterator[Unfinished]:
        """The drains that have not ended."""
        for server in self.roster.list_leaving():
            yield Unfinished(
                ServerDrained.kind, self.roster.get_mode(server), "", self.roster.get_mode_since_ns(server), 1
            )


class RowSampler:
    """Draws the movable rows of servers. A sample lasts for many plans, so that their cost follows their moves."""

    def __init__(self, table: GroupTable, stream: Stream) -> None:
        self._table = table
        self._stream = stream
        # By server: rows in random order that were movable when they were sampled, and have not been drawn since.
        self._samples: dict[int, Ints] = {}

    def draw(self, server: int) -> Iterator[int]:
        """Yield each row that can be moved away from ``server`` once, in random order. The table must not change."""
        drawn: list[int] = []
        while True:
            if not len(self._samples.get(server, ())):
                others = np.setdiff1d(self._table.list_movable(server), drawn, assume_unique=True)
                if not len(others):
                    return
                keys = self._stream.uniforms(len(others))
                kept = np.flatnonzero(keys * len(others) < max(_KEPT_ROWS, len(drawn)))
                self._samples[server] = others[kept[np.argsort(keys[kept], kind="stable")]]
            sample = self._samples[server]
            self._samples[server] = sample[_SAMPLED_ROWS:]
            rows = self._table.filter_movable(server, sample[:_SAMPLED_ROWS]).tolist()
            drawn += rows
            yield from rows


class Balancing(_Lane):
    """Requests moves from the rebalancer and passes them to the scheduler."""

    def __init__(
        self,
        sim: Simulation,
        rebalancer: Rebalancer,
        throttle: Throttle,
        table: GroupTable,
        view: ClusterView,
        policy: PlacementPolicy,
        scheduler: Scheduler,
    ) -> None:
        super().__init__(BALANCE, table, scheduler)
        self._sim = sim
        self._rebalancer = rebalancer
        self._throttle = throttle
        self._view = view
        self._policy = policy
        self._planner = Planner.create(rebalancer)
        self._planner.follow(Remapping.create([(policy, table.scheme)], view))
        self._timer: Timer | None = None
        self._due_ns = 0
        # Bytes of the longest piece of each row, as of the last plan.
        self._lengths = np.zeros(0, dtype=np.int64)
        self._sampler = RowSampler(table, sim.stream("pangu.rebalance"))
        scheduler.feeds[BALANCE] = self._feed
        scheduler.before_run.append(self._watch)
        self.wake()

    def wake(self, after_ns: int = 0) -> None:
        """After a change, schedule a check of the plan for the end of the present interval, or that of ``after_ns``."""
        interval_ns = self._rebalancer.interval
        due_ns = (max(after_ns, self._scheduler.clock_ns) // interval_ns + 1) * interval_ns
        if self._timer is not None and self._timer.active:
            if self._due_ns <= due_ns:
                return
            self._timer.cancel()
        if self._planner.is_active:
            self._due_ns, self._timer = due_ns, self._sim.start_timer(due_ns - self._sim.now, self._check)

    def conclude(self) -> None:
        """Emit the state of the rebalancer at the end of the run."""
        if self._planner.is_active:
            lane = self._scheduler.lanes[BALANCE]
            self._sim.emit(self._planner.conclude(self._describe_situation(), lane.active + lane.open_steps))

    def _count_waiting(self) -> int:
        return len(self._waiting) + self._scheduler.lanes[BALANCE].end - self._scheduler.lanes[BALANCE].next

    def _count_degraded(self) -> int:
        return self._table.counts.open_groups - self._scheduler.count_moving()

    def _watch(self) -> None:
        """Wake if repairs run that the rebalancer may wait for, or if an interruption has discarded its plan."""
        is_discarded = self._planner.planned and self._scheduler.running_count and not self._count_waiting()
        if is_discarded or self._planner.was_degraded:
            self.wake()

    def _check(self) -> None:
        """Plan if that is due. Otherwise sleep until enough copies have ended to change the answer."""
        copies = self._scheduler.copies
        if copies.lanes[BALANCE].open_steps:
            # Remapped groups are about to change the fill of the servers.
            self.wake()
            return
        planner = self._planner
        waiting = self._count_waiting()
        self._scheduler.refresh_view()
        running = int(copies.lanes["active"][DRAIN:].sum())
        if planner.is_due(self._sim.now, self._view, self._count_degraded(), waiting, running):
            self._plan()
        elif count := copies.progress.running_count:
            ended = max(0, min(planner.count_spare(waiting) - 1, count // RENEWAL))
            # Repairs pause moves, and their end is a change.
            self.wake(0 if count > running else np.partition(copies.heap_ns[:count], ended).item(ended))
        elif planner.planned:
            self.wake(planner.retry_ns - 1)

    def _plan(self) -> None:
        scheduler = self._scheduler
        scheduler.interrupt()
        moves, planned = self._planner.plan(self._describe_situation(), scheduler.lanes[BALANCE].active)
        self._sim.emit(planned)
        if moves or scheduler.running_count:
            self.wake()
        # The targets take turns, so that the first moves of a batch do not all wait for the same server.
        turns: dict[int, int] = {}
        ranks = []
        for move in moves:
            turns[move.target] = turns.get(move.target, 0) + 1
            ranks.append(turns[move.target])
        rows = np.array([(move.chunk, move.source, move.target) for move in moves], dtype=np.int64).reshape(-1, 3)
        self._wait(rows[np.argsort(ranks, kind="stable")])
        scheduler.resume()

    def _feed(self) -> None:
        moves, holders, found = self._dequeue_batch()
        targets = moves[:, 2]
        view = self._view
        rule = self._policy.rule
        fits = view.alive[targets] & view.accepting[targets] & can_take(view, rule, targets, holders)
        if rule is not None:
            # Other pieces of the group may have moved since the plan was made.
            before, after = (rule.excess(view, np.column_stack([holders, moves[:, end]])) for end in (1, 2))
            fits &= after <= before
        self._start(moves[fits, 0], targets[fits], found[fits, 2])

    def _describe_situation(self) -> Situation:
        table = self._table.arrays
        self._scheduler.refresh_view()
        if len(self._lengths) < len(self._table):
            new = np.arange(len(self._lengths), len(self._table))
            self._lengths = np.r_[self._lengths, table.lengths[new[0] :].max(axis=1) * self._table.get_weights(new)]
        ahead = self._view.copy()
        # A server that has refused a copy for lack of room is still in service, and the first to give.
        ahead.accepting[:] = self._scheduler.accepting
        running = self._scheduler.list_running()
        moving = running[running["lane"] != REPAIR]
        groups = moving["group"]
        sizes = moving["written_bytes"]
        sources = table.server_of[table.disks[groups, moving["piece"]]]
        targets = table.server_of[moving["target_disk"]]
        np.subtract.at(ahead.used_bytes, sources, sizes)
        np.add.at(ahead.used_bytes, targets, sizes)

        return Situation(
            view=ahead,
            policy=self._policy,
            lengths=self._lengths,
            chunks_on=cache(self._table.list_movable),
            holders=lambda group: tuple(server for server in table.server_of[table.disks[group]].tolist() if server >= 0),
            moves=tuple(map(Move, groups.tolist(), sources.tolist(), targets.tolist(), sizes.tolist(), strict=True)),
            degraded=self._count_degraded(),
            stream=self._sim.stream("pangu.rebalance"),
            throttle=self._throttle,
            draw_chunks=self._sampler.draw,
        )


class Respreading(_Lane):
    """Counts the chunks or stripes that break the spread rule, and moves their pieces when that makes them more even."""

    def __init__(
        self,
        sim: Simulation,
        config: DrainConfig,
        table: GroupTable,
        view: ClusterView,
        rule: SpreadRule,
        targets: Targets,
        scheduler: Scheduler,
    ) -> None:
        super().__init__(RESPREAD, table, scheduler)
        self._sim = sim
        self._config = config
        self._view = view
        self._rule = rule
        self._targets = targets
        #: The number of groups whose pieces on live servers break the rule.
        self.misplaced = 0
        self._is_misplaced = np.zeros(len(table), dtype=np.bool_)
        self._changed: list[Numbers] = []
        # The changed groups whose copies have not ended.
        self._copying: Numbers = np.zeros(0, dtype=np.int32)
        # Whether another pass may find a better place for some group.
        self._is_due = False
        self._last_room = np.zeros(view.count, dtype=np.int64)
        self._timer: Timer | None = None
        scheduler.feeds[RESPREAD] = self._feed
        scheduler.on_change = self.note
        scheduler.after_run.append(self._check)
        sim.emit(Misplaced(0))

    def note(self, groups: Numbers) -> None:
        """Evaluate these chunks or stripes again once their present copies have ended."""
        self._changed.append(groups.copy())
        if len(self._is_misplaced) < len(self._table):
            self._is_misplaced = np.pad(self._is_misplaced, (0, len(self._table) * 5 // 4 - len(self._is_misplaced)))

    def note_split(self, group: int | Numbers, new: Numbers) -> None:
        """Count the rows ``new``, which were part of ``group`` or each of its own, as that is counted."""
        self.note(new)
        self._is_misplaced[new] = self._is_misplaced[group]

    def wake(self) -> None:
        """Look for better places again if a server has more room than in the last pass."""
        self._is_due |= self.misplaced > 0 and bool((self._count_free_slots() > self._last_room).any())
        self._schedule()

    def _count_free_slots(self) -> Ints:
        self._scheduler.refresh_view()
        return self._rule.slots(self._view, 1)

    def _check(self) -> None:
        time_ns = self._scheduler.clock_ns
        before = self.misplaced
        states = self._table.arrays.states
        is_copying = states[self._copying] & PLACE_BITS >= PLANNED
        if self._changed or not is_copying.all():
            groups = sort_distinct(*self._changed, self._copying[~is_copying])
            for first in range(0, len(groups), BATCH):
                self._evaluate(groups[first : first + BATCH])
            self._changed = []
            self._copying = self._copying[is_copying]
            if len(planned := groups[states[groups] & PLACE_BITS >= PLANNED]):
                self._copying = sort_distinct(self._copying, planned)
        if self.misplaced != before:
            self._sim.call_at(time_ns, self._sim.emit, Misplaced(self.misplaced))
        self._schedule()

    def _schedule(self) -> None:
        if self.misplaced and self._is_due and self.is_idle and (self._timer is None or not self._timer.active):
            delay_ns = self._scheduler.clock_ns + self._config.retry_after - self._sim.now
            self._timer = self._sim.start_timer(delay_ns, self._start_round)

    def _evaluate(self, groups: Numbers) -> None:
        holders, found = self._scheduler.describe_rows(groups, np.full(len(groups), -2))
        counts = found[:, 0]
        breaks = np.zeros(len(groups), dtype=np.bool_)
        for count in np.flatnonzero(np.bincount(counts[counts > 1])).tolist():
            breaks[counts == count] = ~self._rule.holds(self._view, holders[counts == count, :count])
        self.misplaced += self._table.weigh(groups[breaks]) - self._table.weigh(groups[self._is_misplaced[groups]])
        self._is_misplaced[groups] = breaks
        self._is_due |= bool((breaks & (counts == holders.shape[1])).any())

    def _start_round(self) -> None:
        self._scheduler.interrupt()
        self._is_due, self._last_room = False, self._count_free_slots()
        groups = np.flatnonzero(self._is_misplaced)
        self._wait(np.column_stack([groups, np.full((len(groups), 2), -1)]))
        self._scheduler.resume()

    def _feed(self) -> None:
        table = self._table.arrays
        view = self._view
        rule = self._rule
        # The piece that moves is the one without which the others are spread most evenly.
        moves = self._waiting[:BATCH]
        servers = table.server_of[table.disks[moves[:, 0]]].astype(np.int64).clip(0)
        left = np.array([rule.excess(view, np.delete(servers, piece, axis=1)) for piece in range(servers.shape[1])])
        # Among equals, that of the fullest server.
        self._scheduler.refresh_view()
        fill = view.used_bytes[servers] / np.maximum(view.capacity_bytes[servers], 1)
        moves[:, 1] = servers[
            np.arange(len(moves)), np.where(left.min(axis=0)[:, None] == left.T, fill, -1).argmax(axis=1)
        ]
        moves, holders, found = self._dequeue_batch()
        if not len(moves):
            return
        targets = self._targets.plan(holders, found[:, 1])
        before, after = (rule.excess(view, np.column_stack([holders, end])) for end in (moves[:, 1], targets.clip(0)))
        gains = (targets >= 0) & (after < before)
        self._start(moves[gains, 0], targets[gains], found[gains, 2])
