"""Follows a batched run from the loss of hardware until its repairs and moves have ended, or can make no progress."""

from __future__ import annotations

from dataclasses import dataclass

import numpy as np

from feitian_sim.kernel import SECOND, YEAR, Simulation
from feitian_sim.pangu.batched.arrays import Column, Ints, Mask
from feitian_sim.pangu.batched.cell import BatchedCell
from feitian_sim.pangu.batched.copies.state import BALANCE, REPAIR
from feitian_sim.pangu.batched.table.state import DELAYED, PARKED
from feitian_sim.pangu.config.cell import PanguConfig
from feitian_sim.pangu.facts.core import AtRisk
from feitian_sim.pangu.rebalance import Rebalancer

#: What has not happened this long after the loss counts as never.
_HORIZON_NS = 10 * YEAR
#: Each look at the run is this many times as long after the loss as the one before.
_STEP_RATIO = 1.25
#: The same while no repair has started, so that the curve does not fall before the loss is detected.
_WAITING_STEP_RATIO = 1.02
_MAX_CURVE_POINTS = 60
#: A repair that is only timed is looked at so often in its window.
_LOOKS = 64


@dataclass(frozen=True, slots=True, kw_only=True)
class Aftermath:
    """The end of such a run. Counts and bytes are those of the real chunks, and times are from the loss."""

    has_lost_data: bool
    #: Whether all groups have all their pieces.
    is_restored: bool
    #: Whether the master has not noticed the loss, and whether repairs wait for a target that they cannot get.
    is_undetected: bool
    is_blocked: bool
    #: Whether the last repair without a target had none because the disks are full.
    lacks_space: bool
    #: Repaired groups that break the rule of the placement.
    misplaced_count: int
    #: Whether the disks that are left can hold a group under the spread rule, given room.
    can_keep_rule: bool
    #: Until no group lacks a piece, and until none is critical; until the end of the run if some still are.
    at_risk_s: float
    critical_s: float
    rebuilt_bytes: int
    #: What the rebalancer has moved.
    balanced_bytes: int
    #: By disk.
    used_bytes: Ints
    held_pieces: Ints
    is_working: Mask
    #: Seconds, and the bytes of the pieces that are then missing.
    curve: tuple[tuple[float, float], ...]
    #: Without a loss, the disk of each piece: [rows, width].
    disks: Column | None


class LossWatch:
    """Create it before the cell, which counts the groups at risk only if their fact has a subscriber."""

    def __init__(self, sim: Simulation) -> None:
        self._sim = sim
        self._was_critical = False
        sim.facts.subscribe(AtRisk, self._note_risk)

    def _note_risk(self, _time_ns: int, risk: AtRisk) -> None:
        self._was_critical |= risk.critical_groups > 0

    def follow(self, cell: BatchedCell, config: PanguConfig, rebalancer: Rebalancer, *, start_ns: int) -> Aftermath:
        """Run the simulation, in which the loss is scheduled for ``start_ns``."""
        curve = self._run(cell, config, rebalancer, start_ns)
        counts = cell.table.counts
        scheduler = cell.scheduler
        repairs = scheduler.lanes[REPAIR]
        is_restored = not counts.degraded_groups and not counts.lost_groups
        at_risk_s = max(0, (repairs.last_ns if is_restored else self._sim.now) - start_ns) / SECOND
        critical_end_ns = self._sim.now if counts.critical_groups else scheduler.copies.progress.last_critical_ns
        if is_restored:
            curve = [*(point for point in curve if point[0] < at_risk_s), (at_risk_s, 0.0)]
        kept = np.unique(np.linspace(0, len(curve) - 1, _MAX_CURVE_POINTS).round().astype(np.int64))
        arrays = cell.table.arrays
        return Aftermath(
            has_lost_data=bool(counts.lost_groups),
            is_restored=is_restored,
            is_undetected=bool(cell.silent),
            is_blocked=bool(arrays.by_place[PARKED]),
            lacks_space=scheduler.lacks_space,
            misplaced_count=_count_misplaced(cell),
            can_keep_rule=_can_keep_rule(cell),
            at_risk_s=at_risk_s,
            critical_s=max(0, critical_end_ns - start_ns) / SECOND if self._was_critical else 0.0,
            rebuilt_bytes=int(repairs.written_bytes),
            balanced_bytes=int(scheduler.lanes[BALANCE].written_bytes),
            used_bytes=arrays.used_bytes[:-1].copy(),
            held_pieces=arrays.held[:-1].copy(),
            is_working=(scheduler.copies.room_bytes > 0) & cell.view.alive[arrays.server_of[:-1]],
            curve=tuple(curve[index] for index in kept.tolist()),
            disks=None if counts.destroyed_pieces else arrays.disks[: len(cell.table)],
        )

    def measure_repair_s(self, cell: BatchedCell, *, start_ns: int, window_ns: int) -> float | None:
        """Run the simulation only until no group lacks a piece. Return its seconds; None if they exceed ``window_ns``."""
        for look in range(1, _LOOKS + 1):
            self._sim.run_until(start_ns + window_ns * look // _LOOKS)
            if not cell.table.counts.degraded_groups:
                return float(max(0, cell.scheduler.lanes[REPAIR].last_ns - start_ns) / SECOND)
        return None

    def _run(
        self, cell: BatchedCell, config: PanguConfig, rebalancer: Rebalancer, start_ns: int
    ) -> list[tuple[float, float]]:
        """Run until nothing is left to do, or nothing has happened for longer than any retry waits. Return the curve."""
        sim = self._sim
        scheduler = cell.scheduler
        counts = cell.table.counts
        pauses_ns = [config.repair.retry_after, config.drain.retry_after, config.election.session]
        if rebalancer.active:
            pauses_ns.append(rebalancer.interval)
        curve: list[tuple[float, float]] = []
        copied_pieces = 0
        busy_ns = 1
        elapsed_ns = 1
        while True:
            sim.run_until(start_ns + elapsed_ns)
            missing_bytes = float(counts.destroyed_bytes - scheduler.copies.progress.refilled_bytes)
            if len(curve) > 1 and curve[-2][1] == curve[-1][1] == missing_bytes:
                curve.pop()
            curve.append((elapsed_ns / SECOND if curve else 0.0, missing_bytes))
            pieces = int(scheduler.copies.lanes["pieces"].sum())
            is_waiting = bool(cell.silent or cell.table.arrays.by_place[DELAYED] or scheduler.waits_for_starts)
            if is_waiting or scheduler.running_count or pieces != copied_pieces:
                busy_ns = elapsed_ns
            copied_pieces = pieces
            can_respread = cell.respreading is not None and cell.respreading.misplaced > 0 and _can_keep_rule(cell)
            has_work = counts.degraded_groups or scheduler.open_count or can_respread
            # A backoff doubles, so it is never longer than the time so far.
            end_ns = min(_HORIZON_NS, 2 * (busy_ns + max(pauses_ns)))
            if elapsed_ns >= end_ns or not (has_work or rebalancer.active) or (not is_waiting and _has_no_place(cell)):
                return curve
            step_ratio = _WAITING_STEP_RATIO if is_waiting and not pieces else _STEP_RATIO
            next_ns = max(int(step_ratio * elapsed_ns), min(sim.peek(), _HORIZON_NS) - start_ns + 1, SECOND)
            elapsed_ns = int(min(next_ns, _HORIZON_NS if is_waiting or scheduler.running_count else end_ns))


def _has_no_place(cell: BatchedCell) -> bool:
    """Return whether the only repairs that are left have no place, which no move of other pieces can change."""
    scheduler = cell.scheduler
    repairs = scheduler.lanes[REPAIR]
    is_repairing = repairs.active or repairs.open_steps or repairs.wants_more or repairs.next < repairs.end
    return scheduler.has_blocked and not scheduler.lacks_space and not is_repairing


def _can_keep_rule(cell: BatchedCell) -> bool:
    if cell.spread_rule is None:
        return True
    working_disks = cell.table.sum_by_server(np.append(cell.scheduler.copies.room_bytes > 0, 0)) * cell.view.alive
    return cell.spread_rule.room(cell.view, working_disks, cell.table.scheme.width) >= cell.table.scheme.width


def _count_misplaced(cell: BatchedCell) -> int:
    if cell.respreading is not None:
        return cell.respreading.misplaced
    assert cell.misplaced_repairs is not None
    return cell.misplaced_repairs.count()
