"""Turns the request loop's log into latency histograms.

A report divides a run into periods, such as before, during and after a repair
(:func:`feitian_sim.kernel.measures.incident.divide`). A *cut* is a time at which such a period may start. No bin mixes
requests from both sides of a cut, so each request counts in the same period as it would on its own. A cut only divides
the log: it does not affect the simulation.

The requests of one *bin* have the same load and outcome, and nearly the same latency. They all started between the same
two cuts, and ended between the same two *edges*. The edges are the cuts and the times at which bins are emitted.
"""

from bisect import bisect_left, bisect_right
from collections.abc import Sequence
from typing import NamedTuple

import numpy as np

from feitian_sim.kernel import Simulation
from feitian_sim.pangu.batched.arrays import Floats, Ints
from feitian_sim.pangu.batched.copies.scheduler import Scheduler
from feitian_sim.pangu.batched.copies.state import BALANCE, REPAIR
from feitian_sim.pangu.batched.loads.request_loads import RequestSource
from feitian_sim.pangu.batched.request_facts import OperationBin
from feitian_sim.pangu.batched.requests import state
from feitian_sim.pangu.facts.core import AtRisk
from feitian_sim.pangu.facts.moves import BalancePlanned
from feitian_sim.pangu.record import Rows
from feitian_sim.workloads.facts import ArrivalsDropped

#: Bins for each doubling of latency, so that none is wider than 1.6 %.
_BINS_PER_OCTAVE = 64
_BINS = 65 * _BINS_PER_OCTAVE
#: The facts at which a trigger or a period can start or end although neither the cell nor a load changes.
_CUTTING_KINDS = (
    "operations.requested",
    "pangu.drained",
    "replog.leader_elected",
    "replog.leader_deposed",
    "replog.leader_absent",
)
_ERRORS = {
    state.UNAVAILABLE: "too few replicas or pieces can be reached",
    state.TIMED_OUT: "timed out",
    state.FULL: "the cluster is full",
}


class _Intervals(NamedTuple):
    """Ascending boundaries in time, and for each request the index of the last boundary at or before its time."""

    boundaries_ns: Ints
    indexes: Ints


def _locate(boundaries_ns: Ints, times_ns: Ints) -> _Intervals:
    return _Intervals(boundaries_ns, np.searchsorted(boundaries_ns, times_ns, side="right") - 1)


def _classify_latencies(latency_ns: Ints) -> Ints:
    """Return the index of each latency on a logarithmic scale, which is below ``_BINS``."""
    mantissa, exponent = np.frexp(latency_ns + 1.0)
    indexes: Ints = exponent * _BINS_PER_OCTAVE + ((2 * mantissa - 1) * _BINS_PER_OCTAVE).astype(np.int64)
    return indexes


def _insert(times_ns: list[int], time_ns: int) -> None:
    index = bisect_left(times_ns, time_ns)
    if times_ns[index] != time_ns:
        times_ns.insert(index, time_ns)


def _list_around(times_ns: list[int], values_ns: Ints) -> Ints:
    """Return the ascending ``times_ns`` from the last one at or before all values to the first one after them."""
    first = bisect_right(times_ns, int(values_ns.min())) - 1
    return np.array(times_ns[first : bisect_right(times_ns, int(values_ns.max())) + 1])


class Histograms:
    """Emits ``pangu.operation_bin`` and ``workloads.dropped_batch``. ``max_in_flight``: the limit of each load."""

    def __init__(
        self, sim: Simulation, scheduler: Scheduler, loads: Sequence[RequestSource], max_in_flight: Sequence[int]
    ) -> None:
        self._sim = sim
        self._scheduler = scheduler
        self._loads = loads
        self._max_in_flight = max_in_flight
        # Ascending: the cuts, and the cuts together with the times at which bins were emitted.
        self._cuts_ns = [0, state.NEVER]
        self._edges_ns = [0, state.NEVER]
        # By load and outcome: the fraction of a request that no count includes yet.
        self._rounding = np.zeros((len(loads), state.OUTCOMES))
        self._balance_state = ""
        self._is_at_risk = False
        for kind in _CUTTING_KINDS:
            sim.facts.subscribe(kind, lambda time_ns, _: self.cut(time_ns))
        sim.facts.subscribe(BalancePlanned, self._note_plan)
        sim.facts.subscribe(AtRisk, self._note_risk)
        scheduler.on_repair_due.append(self.cut)
        scheduler.after_run.append(self._cut_at_last_copies)

    def cut(self, time_ns: int) -> None:
        """Add a cut. It divides the requests that have not been emitted yet."""
        _insert(self._cuts_ns, time_ns)
        _insert(self._edges_ns, time_ns)

    def _note_plan(self, time_ns: int, planned: BalancePlanned) -> None:
        if planned.state != self._balance_state:
            self.cut(time_ns)
        self._balance_state = planned.state

    def _note_risk(self, _time_ns: int, risk: AtRisk) -> None:
        """Cut where a write or a deletion starts or ends the delay of a repair."""
        if bool(risk.groups) != self._is_at_risk:
            self.cut(risk.since_ns)
        self._is_at_risk = bool(risk.groups)

    def _cut_at_last_copies(self) -> None:
        """Cut where a lane has become idle. Only later facts show whether a repair or a rebalancing ended there."""
        for lane in (REPAIR, BALANCE):
            if not self._scheduler.is_transferring(lane):
                self.cut(int(self._scheduler.lanes[lane].last_ns))

    def emit(self, log: Rows[state.Ending]) -> None:
        """Emit the bins of some rows of the log. The cost is that of sorting them."""
        now_ns = self._sim.now
        _insert(self._edges_ns, now_ns)
        if not len(log):
            return
        latency_ns = log["latency_ns"]
        start_ns = log["start_ns"]
        end_ns = start_ns + latency_ns
        starts = _locate(_list_around(self._cuts_ns, start_ns), start_ns)
        # A latency can include waits that the loop adds without simulating them, so a request can end in the future.
        # The cuts there are not known yet. Each such end becomes an edge, so that no later cut can fall within a bin.
        future_ends_ns = end_ns[end_ns >= now_ns]
        ends = _locate(np.union1d(_list_around(self._edges_ns, end_ns), future_ends_ns), end_ns)
        # Requests with the same key form a bin. A series is a pair of a load and an outcome.
        series = log["load"] * state.OUTCOMES + log["outcome"]
        keys = series * len(ends.boundaries_ns) + ends.indexes
        keys = keys * len(starts.boundaries_ns) + starts.indexes
        keys = keys * _BINS + _classify_latencies(latency_ns)
        self._summarize_bins(log, keys=keys, series=series, starts=starts, ends=ends)

    def _summarize_bins(
        self, log: Rows[state.Ending], *, keys: Ints, series: Ints, starts: _Intervals, ends: _Intervals
    ) -> None:
        """Compute and emit the count, bytes, mean latency and range of end times of each bin."""
        sorted_rows = np.argsort(keys)
        is_first = np.diff(keys[sorted_rows], prepend=-1) > 0
        bin_offsets = np.flatnonzero(is_first)
        # One row of the log for each bin, from which to read what all its requests share.
        first_rows = sorted_rows[bin_offsets]

        # Floats are added in the order of the log, since that of equal keys depends on the processor.
        bin_of_row = np.empty(len(log), dtype=np.int64)
        bin_of_row[sorted_rows] = np.cumsum(is_first) - 1
        weight = log["weight"]
        simulated = np.diff(bin_offsets, append=len(log))
        weights = np.bincount(bin_of_row, weight)
        mean_latency_ns = np.rint(np.bincount(bin_of_row, weight * log["latency_ns"]) / weights).astype(np.int64)
        mean_bytes = np.bincount(bin_of_row, weight * log["size_bytes"]) / weights

        sorted_ends_ns = (log["start_ns"] + log["latency_ns"])[sorted_rows]
        from_ns = np.minimum.reduceat(sorted_ends_ns, bin_offsets)
        until_ns = np.maximum.reduceat(sorted_ends_ns, bin_offsets)
        # Under a heavy load, only short windows are simulated, and each request stands for several. Such a bin is
        # widened to the whole time between its two edges, in which the requests that it stands for have ended.
        is_sample = (weights > simulated) & (from_ns < self._sim.now)
        edge_indexes = ends.indexes[first_rows]
        from_ns = np.where(is_sample, ends.boundaries_ns[edge_indexes], from_ns)
        until_ns = np.where(is_sample, ends.boundaries_ns[edge_indexes + 1] - 1, until_ns)
        # Readers compute a start as the end minus the mean latency. Narrow the range to keep that between the bin's cuts.
        cut_indexes = starts.indexes[first_rows]
        from_ns = np.maximum(from_ns, starts.boundaries_ns[cut_indexes] + mean_latency_ns)
        until_ns = np.minimum(until_ns, starts.boundaries_ns[cut_indexes + 1] - 1 + mean_latency_ns)

        series_of_bin = series[first_rows]
        for series_number in np.unique(series_of_bin).tolist():
            number, outcome = divmod(series_number, state.OUTCOMES)
            own = series_of_bin == series_number
            counts = self._round_counts(number, outcome, weights[own])
            sizes = np.rint(mean_bytes[own] * counts).astype(np.int64)
            columns = mean_latency_ns[own], simulated[own], counts, sizes, from_ns[own], until_ns[own]
            self._emit_bins(number, outcome, np.column_stack(columns).tolist())

    def _round_counts(self, number: int, outcome: int, weights: Floats) -> Ints:
        """Round so that the errors do not add up."""
        totals = self._rounding[number, outcome] + np.cumsum(weights)
        self._rounding[number, outcome] = totals[-1] % 1.0
        counts: Ints = np.diff(np.floor(totals), prepend=0.0).astype(np.int64)
        return counts

    def _emit_bins(self, number: int, outcome: int, bins: list[list[int]]) -> None:
        emit = self._sim.emit
        load = self._loads[number]
        if outcome == state.DROPPED:
            reason = f"{self._max_in_flight[number]} were in flight"
            for _, _, count, _, from_ns, until_ns in bins:
                emit(ArrivalsDropped(load.name, load.config.kind, reason, count, from_ns, until_ns))
            return
        error = _ERRORS.get(outcome, "")
        for values in bins:
            emit(OperationBin(load.name, load.config.kind, not error, error, outcome == state.DEGRADED, *values))
