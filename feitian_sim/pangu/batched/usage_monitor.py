"""Measures what is in use during the repairs and moves of the batched model. It changes nothing in the run."""

import math
from functools import partial

from feitian_sim.hardware import DataCenter
from feitian_sim.hardware.absences import Absences
from feitian_sim.kernel import SECOND
from feitian_sim.pangu.batched.arrays import Floats
from feitian_sim.pangu.batched.cell import BatchedCell
from feitian_sim.pangu.batched.copies.state import BALANCE, DRAIN, REPAIR
from feitian_sim.pangu.facts.moves import SlotsHeld, SourceRead
from feitian_sim.pangu.recovery.copy_meter import QUEUES, CopyMeter, emit_copy_usage

_LANES = {"repair": REPAIR, "drain": DRAIN, "balance": BALANCE}


class UsageMonitor:
    """Has a meter each for copies, jobs and requests, because these advance at different times."""

    def __init__(self, datacenter: DataCenter, cell: BatchedCell) -> None:
        self._datacenter = datacenter
        self._cell = cell
        self._scheduler = cell.scheduler
        self._copies = CopyMeter()
        self._jobs = CopyMeter()
        self._requests = CopyMeter()
        # For each lane: whether it was in progress at the last sample, or else how long it had been.
        self._states: list[int | None] = [0] * len(cell.scheduler.lanes)
        # Whether repairs have started or ended since the last sample, with no other work beside them.
        self._is_sample_deferred = False
        self._absences = {
            activity: Absences(datacenter, partial(self._measure_lane_ns, lane)) for activity, lane in _LANES.items()
        }
        cell.scheduler.before_run.append(self._sample_before_moves)
        cell.scheduler.after_run.append(self._sample_if_changed)
        datacenter.sim.final_probes.append(self._emit)

    def sample_requests(self, busy_s: Floats) -> None:
        """Note the seconds that requests have taken of each link until now."""
        sim = self._datacenter.sim
        commit_s = sim.costs_ns.get(("disk.commit", ""), 0) / SECOND
        self._requests.sample(busy_s, sim.now, self._measure_active_ns(), client_commit_s=commit_s)

    def _measure_active_ns(self) -> dict[str, int]:
        return {activity: self._measure_lane_ns(lane) for activity, lane in _LANES.items()}

    def _measure_lane_ns(self, number: int) -> int:
        return int(self._scheduler.lanes[number].progress_ns) + self._get_open_ns(number)

    def _get_open_ns(self, number: int) -> int:
        lane = self._scheduler.lanes[number]
        return int(self._scheduler.clock_ns - lane.noted_ns) if lane.is_in_progress else 0

    def _sample_if_changed(self) -> None:
        states = [None if lane.is_in_progress else lane.progress_ns for lane in self._scheduler.lanes]
        if states == self._states:
            return
        has_moved = states[DRAIN:] != self._states[DRAIN:] or None in states[DRAIN:]
        self._states = states
        if has_moved or self._cell.jobs is not None:
            self._sample()
        else:
            # A sample reads every link, and one covers any number of repairs.
            self._is_sample_deferred = True

    def _sample_before_moves(self) -> None:
        lanes = self._scheduler.lanes[DRAIN:]
        if self._is_sample_deferred and any(lane.wants_more or lane.end > lane.next or lane.open_steps for lane in lanes):
            self._sample()

    def _sample(self) -> None:
        self._is_sample_deferred = False
        scheduler = self._scheduler
        active_ns = self._measure_active_ns()
        commit_s = math.fsum(lane.commit_s for lane in scheduler.lanes)
        self._copies.sample(
            scheduler.speeds.sum_busy_ns() / SECOND, scheduler.active_ns, active_ns, copy_commit_s=commit_s
        )
        if self._cell.jobs is not None:
            self._jobs.sample(self._cell.jobs.streams.busy_ns / SECOND, scheduler.clock_ns, active_ns)

    def _emit(self) -> None:
        self._sample()
        for activity, active_ns in self._measure_active_ns().items():
            number = _LANES[activity]
            lane = self._scheduler.lanes[number]
            waited_ns = {limit: int(self._scheduler.copies.waited_ns[number, limit]) for limit in QUEUES}
            if lane.waits_for in waited_ns:
                waited_ns[lane.waits_for] += self._get_open_ns(number)
            meters = self._copies, self._jobs, self._requests
            emit_copy_usage(self._datacenter, activity, active_ns, waited_ns, meters, self._absences[activity])
            if lane.pieces:
                self._datacenter.sim.emit(SlotsHeld(activity, round(lane.held_s / lane.pieces * SECOND)))
            if lane.pieces and number == REPAIR:
                self._datacenter.sim.emit(SourceRead(rebuilds=int(lane.pieces), size_bytes=round(lane.source_bytes)))
