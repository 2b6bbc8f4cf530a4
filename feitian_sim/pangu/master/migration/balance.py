"""The moves of :mod:`feitian_sim.pangu.rebalance`: planned at intervals, and started as slots become free."""

from collections import deque
from collections.abc import Callable

import numpy as np

from feitian_sim.kernel import Stream
from feitian_sim.pangu.facts.moves import BalancePlanned
from feitian_sim.pangu.master.context import MasterContext
from feitian_sim.pangu.master.effects import Effect, Emit
from feitian_sim.pangu.master.legal_targets import find_best_targets, without
from feitian_sim.pangu.master.migration.endings import keeps_spread
from feitian_sim.pangu.master.migration.remapped import RemappedGroups, RemapState
from feitian_sim.pangu.master.migration.starts import MoveStarter
from feitian_sim.pangu.master.moves import Moves
from feitian_sim.pangu.placement.cluster_view import Ints
from feitian_sim.pangu.rebalance import Move, Rebalancer, Situation
from feitian_sim.pangu.rebalance.planner import Planner
from feitian_sim.pangu.rebalance.remapping import Remapping

#: Maximum number of a target's planned moves that are examined to find one whose source is free.
_MAX_CHECKS = 8


class Balancer:
    """Asks the rebalancer for plans, and starts their moves."""

    def __init__(
        self,
        context: MasterContext,
        rebalancer: Rebalancer,
        remapping: Remapping | None,
        moves: Moves,
        starter: MoveStarter,
        remapped: RemappedGroups,
        stream: Stream,
        now_ns: int,
    ) -> None:
        self._context = context
        self._rebalancer = rebalancer
        self._planner = Planner.create(rebalancer)
        self._planner.follow(remapping)
        self._moves = moves
        self._starter = starter
        self._remapped = remapped
        self._stream = stream
        # Moves that wait for slots, by target.
        self._planned: dict[int, deque[Move]] = {}
        #: When :meth:`plan` is next due; None without a rebalancer.
        self.next_plan_ns = self._compute_next_plan_ns(now_ns) if self._planner.is_active else None

    def _compute_next_plan_ns(self, now_ns: int) -> int:
        return (now_ns // self._rebalancer.interval + 1) * self._rebalancer.interval

    def plan(self, now_ns: int) -> list[Effect]:
        """Replace the waiting moves by a new plan, if the rebalancer wants to make one now."""
        self.next_plan_ns = self._compute_next_plan_ns(now_ns)
        if self._remapped.state is RemapState.MOVING:
            return []
        waiting = sum(map(len, self._planned.values()))
        if not self._planner.is_due(now_ns, self._context.view, self._count_degraded(), waiting, len(self._moves)):
            return []
        moves, planned = self._planner.plan(self._describe_situation(), self._moves.count("balance"))
        self._planned = {}
        for move in moves:
            self._planned.setdefault(move.target, deque()).append(move)
        return [Emit(planned)]

    def conclude(self) -> list[BalancePlanned]:
        """Return the state of the rebalancer at the end of the run, if there is one."""
        is_active = self._planner.is_active
        balancing = self._moves.count("balance") + (self._remapped.state is RemapState.MOVING)
        return [self._planner.conclude(self._describe_situation(), balancing)] if is_active else []

    def _count_degraded(self) -> int:
        return self._context.repair.open_count

    def _describe_situation(self) -> Situation:
        """Return the rebalancer's input: the cluster as it will be once the running moves have finished."""
        context = self._context
        ahead = context.view.copy()
        in_flight = [running.move for running in self._moves.list_running()]
        for move, running in zip(in_flight, self._moves.list_running(), strict=True):
            ahead.used_bytes[move.source] -= move.size_bytes
            is_booked = context.is_booked(move.target, running.started_ns)
            if not is_booked and not context.knows_reservation(move.target, running.started_ns, running.dispatch_ns):
                ahead.used_bytes[move.target] += move.size_bytes
        table = context.state.chunks
        return Situation(
            view=ahead,
            policy=context.policy,
            # The table's dtype is as narrow as its values; sums and products of a user's rebalancer need the whole range.
            lengths=table.lengths.astype(np.int64),
            chunks_on=self._create_movable_lister(),
            holders=context.list_holders,
            policy_of=context.get_policy,
            members=context.list_members,
            moves=tuple(in_flight),
            degraded=self._count_degraded(),
            stream=self._stream,
            throttle=self._moves.throttles["balance"],
        )

    def _create_movable_lister(self) -> Callable[[int], Ints]:
        """Return a function that lists the movable chunks of a server; its first call indexes all servers."""
        groups: list[Ints] = []

        def list_movable(server: int) -> Ints:
            if not groups:
                context, table = self._context, self._context.state.chunks
                whole = context.count_missing() == 0
                wanted = table.sealed & table.present & whole
                wanted[[running.move.chunk for running in self._moves.list_running()]] = False
                groups.extend(context.locations.group_by_server(wanted, context.view.count))
            return groups[server]

        return list_movable

    def start_planned(self, now_ns: int) -> list[Effect]:
        """Start planned moves. Each target first gets an equal share of the cluster's slots, and then what is left."""
        if not self._planned:
            return []
        throttle = self._moves.throttles["balance"]
        share = max(1, throttle.cluster_slots // len(self._planned))
        effects = self._fill_targets(now_ns, share)
        if share < throttle.server_slots.max():
            effects += self._fill_targets(now_ns, throttle.cluster_slots)
        return effects

    def _fill_targets(self, now_ns: int, max_moves: int) -> list[Effect]:
        """Start planned moves until each target receives ``max_moves``, or slots are lacking."""
        effects: list[Effect] = []
        busy_sources = self._moves.find_busy_sources("balance").tolist()
        busy_targets = self._moves.find_busy_targets("balance").tolist()
        for target, queue in list(self._planned.items()):
            checked = 0
            while queue and not busy_targets[target] and checked < _MAX_CHECKS and not self._moves.is_full("balance"):
                if self._moves.count_incoming("balance", target) >= max_moves:
                    break
                move = queue.popleft()
                if busy_sources[move.source]:
                    queue.append(move)
                    checked += 1
                elif self._is_still_right(move):
                    effects.append(self._starter.start(move, "balance", move.source, now_ns))
                    busy_sources = self._moves.find_busy_sources("balance").tolist()
                    busy_targets = self._moves.find_busy_targets("balance").tolist()
            if not queue:
                del self._planned[target]
        return effects

    def _is_still_right(self, move: Move) -> bool:
        context, view = self._context, self._context.view
        holders = context.locations.list_servers(move.chunk)
        if not context.state.chunks.knows(move.chunk) or context.is_copied(move.chunk):
            return False
        usable = view.alive[move.target] and view.accepting[move.target] and view.alive[move.source]
        if not usable or move.source not in holders or len(holders) != context.count_wanted(move.chunk):
            return False
        group, rule = context.list_holders(move.chunk), context.get_policy(move.chunk).rule
        if rule is None:
            return move.target not in group
        best = find_best_targets(rule, view, without(group, move.source), move.size_bytes, holders)
        return bool(best[move.target]) and keeps_spread(context, move, group)
