"""Checks that the work of weighted requests, copies and jobs fits the capacity of each single disk and link.

Work is measured in the time that it takes at the link's capacity of the moment, so it covers bytes and positioning.
"""

from collections.abc import Iterator

import numpy as np

from feitian_sim.hardware import DataCenter
from feitian_sim.hardware.flows.streams import MAX_TICK_NS
from feitian_sim.kernel.measures.shortfall import Shortfall
from feitian_sim.kernel.number_format import format_seconds
from feitian_sim.kernel.units import SECOND
from feitian_sim.pangu.batched import shortfalls
from feitian_sim.pangu.batched.arrays import Floats
from feitian_sim.pangu.batched.cell import BatchedCell

#: An excess counts from this many standard errors. By chance, one in three million saturated links has it.
_STANDARD_ERRORS = 5.0
#: The relative error of sums of many times, each rounded to a nanosecond.
_ROUNDING = 1e-6


class CapacityCheck:
    """Compares the work of each link with the time that it has had.

    A span of the comparison ends at each sample at which no copy is in progress, and at the end of the run.
    """

    def __init__(self, datacenter: DataCenter, cell: BatchedCell) -> None:
        self._sim = datacenter.sim
        self._names = datacenter.network.links.names
        self._cell = cell
        links = len(datacenter.network.links.capacity)
        self._start_ns = 0
        # By link: the work of copies and of jobs before this span, and the work of requests in it with its variance.
        self._copied_ns = np.zeros(links)
        self._streamed_ns = np.zeros(links)
        self._requested_ns = np.zeros(links)
        self._variance = np.zeros(links)
        # The first overload in words, and whether requests, windows and copies have had a part in any.
        self._reason = ""
        self._has_requests = False
        self._has_windows = False
        self._has_copies = False
        self._has_jobs = False
        self._is_span_windowed = False

    def add_requests(self, busy_ns: Floats, service_ns: Floats, weight: float) -> None:
        """Add a window's work on each link. One request takes about ``service_ns`` of it, and stands for ``weight``."""
        self._requested_ns += weight * busy_ns
        # That of a compound Poisson sum: busy_ns / service_ns terms of weight * service_ns each.
        self._variance += weight * weight * busy_ns * service_ns
        self._is_span_windowed |= weight > 1.0

    def sample(self) -> None:
        """End the span, unless copies or jobs are transferring."""
        if not self._cell.scheduler.open_count and not (self._cell.jobs is not None and len(self._cell.jobs.streams)):
            self._end_span()

    def _end_span(self) -> None:
        span_ns = self._sim.now - self._start_ns
        if not span_ns:
            return
        carried_ns = self._cell.scheduler.measure_busy_ns()
        copied_ns = carried_ns - self._copied_ns
        jobs = self._cell.jobs
        streamed_ns = self._streamed_ns if jobs is None else jobs.streams.busy_ns - self._streamed_ns
        self._streamed_ns = self._streamed_ns + streamed_ns
        # A leg gains or loses a part of a tick at each of its ends.
        self._variance += np.maximum(streamed_ns, 0) * MAX_TICK_NS / 12
        work_ns = copied_ns + self._requested_ns + streamed_ns
        excess_ns = work_ns - (1 + _ROUNDING) * span_ns - _STANDARD_ERRORS * np.sqrt(self._variance)
        is_overloaded = excess_ns > 0
        if is_overloaded.any():
            link = int(excess_ns.argmax())
            self._reason = self._reason or (
                f"{self._names[link]} did {format_seconds(work_ns[link] / SECOND)} of work in the "
                f"{format_seconds(span_ns / SECOND)} from {format_seconds(self._start_ns / SECOND)} on"
            )
            has_requests = bool(self._requested_ns[is_overloaded].any())
            self._has_requests |= has_requests
            self._has_windows |= has_requests and self._is_span_windowed
            self._has_copies |= bool(copied_ns[is_overloaded].any())
            self._has_jobs |= bool(streamed_ns[is_overloaded].any())
        self._start_ns = self._sim.now
        self._copied_ns = carried_ns
        self._requested_ns[:] = 0.0
        self._variance[:] = 0.0
        self._is_span_windowed = False

    def find_shortfalls(self, *, has_weighted_rows: bool) -> Iterator[Shortfall]:
        """At the end of the run, yield a shortfall for each sample that had a part in an overload."""
        self._end_span()
        if not self._reason:
            return
        metrics = [shortfalls.REQUEST_METRICS if self._has_requests else shortfalls.UTILIZATION_METRICS]
        if self._has_copies:
            metrics += [shortfalls.REPAIR_METRICS, shortfalls.DRAIN_METRICS, shortfalls.BALANCE_METRICS]
        if self._has_jobs:
            metrics.append(shortfalls.JOB_METRICS)
        keys = []
        if self._has_windows:
            keys.append(shortfalls.REQUEST_BUDGET)
        if self._has_copies and has_weighted_rows:
            keys.append(shortfalls.MAX_PIECES)
        for key in keys or [""]:
            yield Shortfall(key=key, reason=self._reason, metrics=" ".join(metrics))
