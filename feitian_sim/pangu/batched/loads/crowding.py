"""Detects a repair beside writes whose crowding the windows of requests cannot follow.

A policy that prefers emptier servers sends most writes to those whose copies lag. If a write spends more time on seeks
than on its bytes, it costs such a server more copied bytes than it adds, so the lag grows. The clients of a closed load
then wait at a few disks, and leave the others to the repair. This takes minutes of requests, and the windows of a long
repair have only seconds. They overstate the time of the repair, and the throughput during it, in tests by 5 to 50 %.

Under such a policy, the copies also disagree with the explicit model if closed writes saturate the disks. A write keeps
its share of all its disks while one of them stalls it, but the copies are given all time in which a disk moves no bytes.
"""

from collections.abc import Sequence

import numpy as np

from feitian_sim.kernel.measures.shortfall import Shortfall
from feitian_sim.pangu.batched.cell import BatchedCell
from feitian_sim.pangu.batched.copies.state import REPAIR
from feitian_sim.pangu.batched.loads.mean_load import Demand, MeanLoad
from feitian_sim.pangu.batched.shortfalls import REPAIR_METRICS, REQUEST_BUDGET
from feitian_sim.pangu.placement.policy import PlacementPolicy, find_repair_choice

#: The code of a run's warning about such a repair.
WRITES_CROWD = "writes-crowd"
#: What the table of designs withholds for it.
CROWDING_SHORTFALL = Shortfall(
    key=REQUEST_BUDGET,
    reason=(
        "small writes crowd the servers that the repair fills most slowly. A sample of the requests misses that, and can "
        "overstate the repair time and the throughput during the repair by half"
    ),
    metrics=f"{REPAIR_METRICS} pangu.write_bytes_per_s",
)
#: Windows follow the crowding if each simulated request stands for at most this many.
_MAX_WEIGHT = 2
#: Writes that want less of the disks' time cannot change a repair by 15 %, which is the tolerance of ``make accuracy``.
_MIN_BUSY_RATIO = 0.13
#: Up to this mean number of transfers on a disk, repairs beside closed writes agree with the explicit model.
_MAX_DISK_FLOWS = 2
#: A run's warning about a repair beside more transfers.
SATURATION_MESSAGE = (
    f"closed writes keep more than {_MAX_DISK_FLOWS} transfers on each disk during the repair. Under a placement "
    "policy that prefers emptier servers, such as pangu or two-choices, the batched model's repair can then take less "
    "than half of the explicit model's time: use fewer clients, or confirm the result on less data with "
    "pangu.model: explicit"
)


class WriteCrowding:
    """Follows the repairs of ``cell``, whose new files ``policy`` places, from window to window."""

    def __init__(self, cell: BatchedCell, policy: PlacementPolicy, mean_load: MeanLoad) -> None:
        self._cell = cell
        self._mean_load = mean_load
        sampling = find_repair_choice(policy).sampling
        #: Whether new files go to the servers that lag.
        self.prefers_emptier = sampling is not None and sampling.choices > 1 and sampling.preference == 1
        # The time with running repairs, and the part of it in which the windows have missed the crowding.
        self._repair_ns = 0
        self._missed_ns = 0
        # The mean number of transfers on a disk beside closed writes, summed over that time.
        self._flow_ns = 0.0

    @property
    def is_missed(self) -> bool:
        """Whether the windows have missed the crowding for most of the time of repairs so far."""
        return 2 * self._missed_ns > self._repair_ns

    @property
    def is_saturated(self) -> bool:
        """Whether closed writes have kept the disks busier during the repairs so far than the copies are right for."""
        return self._flow_ns > _MAX_DISK_FLOWS * self._repair_ns

    def add_segment(self, closed_writes: Sequence[Demand], *, span_ns: int, weight: float) -> None:
        """Add a segment whose window has this ``weight``, and the closed write loads in it, at their highest rates."""
        if not self._cell.scheduler.lanes[REPAIR].active:
            return
        self._repair_ns += span_ns
        if not self.prefers_emptier or not closed_writes:
            return
        self._flow_ns += span_ns * self._mean_load.count_flows_per_disk()
        if weight <= _MAX_WEIGHT or not self._involves_most_servers():
            return
        seek_ratio, transfer_ratio = self._mean_load.estimate_disk_ratios(closed_writes)
        if seek_ratio > transfer_ratio and seek_ratio + transfer_ratio >= _MIN_BUSY_RATIO:
            self._missed_ns += span_ns

    def _involves_most_servers(self) -> bool:
        copies = self._cell.scheduler.copies
        busy_count = np.count_nonzero(copies.incoming[REPAIR] + copies.outgoing[REPAIR])
        return bool(2 * busy_count > np.count_nonzero(self._cell.view.alive))
