"""Decides at which intervals the rebalancer plans, so that its cost follows its moves. Both models use it.

A plan gives each server more moves than it can start in an interval, and a slow move lasts for many intervals. So a plan
is kept until a third of it is used up, or the servers change. After a plan that has moved nothing, the next one waits
until disk use has changed, or for a pause that doubles each time. The moves of a policy that computes its locations
(:mod:`.remapping`) come before those of the rebalancer.
"""

from dataclasses import replace

import numpy as np

from feitian_sim.kernel.components import Component
from feitian_sim.kernel.plugin_errors import build_result_error
from feitian_sim.pangu.facts.moves import BalancePlanned
from feitian_sim.pangu.placement.cluster_view import ClusterView, Ints
from feitian_sim.pangu.rebalance.rebalancer import FailedPairs, Move, Rebalancer, Situation
from feitian_sim.pangu.rebalance.remapping import Remapping

#: A plan is replaced when one in so many of its moves has left the queue.
RENEWAL = 3
#: A server's data must change by this share to end a pause. Source: own choice, below the useful thresholds.
_DRIFT_RATIO = 0.005


class Planner(Component):
    """Decides when the rebalancer plans, and which of its moves are made.

    By default it plans when the plan can differ from the last one in a way that matters.
    """

    overridable = ("is_due", "choose_moves")

    def __init__(self, rebalancer: Rebalancer) -> None:
        self._rebalancer = rebalancer
        self._failed = FailedPairs()
        # At the last plan: the capacity and use of the servers, whether chunks were degraded, and the numbers of moves.
        self._capacity_bytes = self._used_bytes = np.zeros(0, dtype=np.int64)
        self.was_degraded = False
        self.planned = self._running = 0
        self._pause_ns = rebalancer.interval
        #: When the pause after a plan that moves nothing ends.
        self.retry_ns = 0
        self._remapping: Remapping | None = None
        # The capacity of the servers if the last plan has found them balanced.
        self._balanced_bytes: Ints | None = None

    def follow(self, remapping: Remapping | None) -> None:
        """Also plan the moves of ``remapping``."""
        self._remapping = remapping

    @property
    def is_active(self) -> bool:
        """Whether it ever plans moves."""
        return self._rebalancer.active or self._remapping is not None

    def count_spare(self, waiting: int) -> int:
        """Return how many of the ``waiting`` moves of the plan can start before it is used up; 0 or less if it is."""
        return waiting - self.planned * (RENEWAL - 1) // RENEWAL

    def is_due(self, now_ns: int, view: ClusterView, degraded: int, waiting: int, running: int) -> bool:
        """Return whether to plan at this interval. After a plan without moves, the pause before the next doubles.

        ``degraded`` chunks are under-replicated, ``waiting`` moves of the plan have not started, and ``running`` moves
        of any kind are in progress.
        """
        capacity_bytes = _find_open_capacity_bytes(view)
        if is_changed := not np.array_equal(capacity_bytes, self._capacity_bytes):
            self._failed.clear()
        elif not (is_changed := bool(degraded) != self.was_degraded):
            if self.count_spare(waiting) > 0:
                return False
            change_bytes = np.abs(view.used_bytes - self._used_bytes)
            if self.planned:
                is_changed = running != self._running or bool(change_bytes.any())
            else:
                is_changed = running < self._running or bool((change_bytes > _DRIFT_RATIO * self._used_bytes).any())
            if not is_changed and now_ns < self.retry_ns:
                return False
        if not running:
            self._failed.clear()
        self._pause_ns = self._rebalancer.interval if is_changed else 2 * self._pause_ns
        self.retry_ns = now_ns + self._pause_ns
        self._capacity_bytes, self._used_bytes = capacity_bytes, view.used_bytes.copy()
        self.was_degraded, self._running = bool(degraded), running
        return True

    def choose_moves(self, situation: Situation) -> list[Move]:
        """Return the moves that replace the waiting ones; by default those of the rebalancer."""
        return self._rebalancer.plan(situation)

    def plan(self, situation: Situation, balancing: int) -> tuple[list[Move], BalancePlanned]:
        """Return the moves that replace the waiting ones, and the fact. ``balancing``: its own moves in progress."""
        self._failed.plans += 1
        moves = self._remap(situation) or self.choose_moves(replace(situation, failed=self._failed))
        if not isinstance(moves, list):
            raise build_result_error(self, "choose_moves", moves, "a list of moves")
        self.planned = len(moves)
        self._balanced_bytes = None
        if moves or balancing:
            return moves, BalancePlanned(len(moves), "moving")
        if situation.degraded and self._has_work(situation):
            return moves, BalancePlanned(0, "paused")
        self._balanced_bytes = _find_open_capacity_bytes(situation.view)
        return moves, BalancePlanned(0, "balanced")

    def conclude(self, situation: Situation, balancing: int) -> BalancePlanned:
        """Return the fact for the end of the run, which says whether anything is left to move.

        If the last plan has ended the rebalancing of these servers, that stands. A plan samples the chunks, so another
        one could find a last movable chunk by chance.
        """
        capacity_bytes = _find_open_capacity_bytes(situation.view)
        has_ended = self._balanced_bytes is not None and np.array_equal(capacity_bytes, self._balanced_bytes)
        is_moving = balancing or (not has_ended and (self._remap(situation) or self._has_work(situation)))
        return BalancePlanned(0, "moving" if is_moving else "balanced")

    def _remap(self, situation: Situation) -> list[Move]:
        if self._remapping is None:
            return []
        return self._remapping.plan(situation, self._rebalancer.budget_bytes(situation))

    def _has_work(self, situation: Situation) -> bool:
        return bool(self._rebalancer.plan(replace(situation, degraded=0)))


def _find_open_capacity_bytes(view: ClusterView) -> Ints:
    return view.capacity_bytes * (view.alive & view.accepting)
