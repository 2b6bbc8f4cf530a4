"""Finds the disks and links at which requests pile up.

A backlog changes only in windows. One that grows until the end of the run is therefore too short, and its latencies are
lower bounds. One that drains also lasts too long, so that its latencies are not known. Only the requests of open loads
count, since the queues of a closed load cannot grow beyond its clients.

Each flow takes its share of a disk or link. So a backlog of flows also decides the speed of the copies beside it.
"""

from dataclasses import dataclass

import numpy as np

from feitian_sim.kernel.portable_math import sum_sequentially
from feitian_sim.pangu.batched.arrays import Floats, Ints, Mask
from feitian_sim.pangu.batched.requests.state import FLOWING, NEVER, UNLIMITED, Traffic

#: A queue of this many requests is a backlog. At 60 % utilisation, an M/M/1 queue is as long for 0.2 % of the time.
_MIN_BACKLOG = 12


@dataclass(frozen=True, slots=True)
class Overload:
    """The backlogs that have not drained."""

    #: The link from whose backlog the most work was extrapolated.
    link: int
    from_ns: int
    queued_count: int
    extrapolated_ns: float


def _mark_used(row_count: int, free_rows: Ints) -> Mask:
    is_used = np.ones(row_count, dtype=np.bool_)
    is_used[free_rows] = False
    return is_used


def _count_open_requests(traffic: Traffic) -> tuple[Ints, Ints]:
    """Return the flows of open loads on each link, and their accesses in the queue of each disk, by its link of reads."""
    legs = traffic.legs
    link_count = len(traffic.links)
    is_open = _mark_used(len(legs), traffic.free_legs[: traffic.progress.free_legs]) & (legs["request"] >= 0)
    loads = traffic.requests["load"][legs["request"][is_open]]
    is_open[is_open] = ~traffic.loads["is_closed"][loads]

    flowing_legs = np.flatnonzero(is_open & (legs["state"] == FLOWING))
    paths = traffic.hops["link"].reshape(len(legs), -1)[flowing_legs]
    is_on_path = np.arange(paths.shape[1]) < legs["hop_count"][flowing_legs, np.newaxis]
    flows = np.bincount(paths[is_on_path], minlength=link_count)

    accesses = traffic.accesses
    is_queued = _mark_used(len(accesses), traffic.free_accesses[: traffic.progress.free_accesses])
    is_queued &= accesses["leg"] >= 0
    is_queued[is_queued] = is_open[accesses["leg"][is_queued]]
    read_link_of = np.arange(link_count)
    read_link_of[traffic.disks["write_link"]] = traffic.disks["read_link"]
    return flows, np.bincount(read_link_of[accesses["link"][is_queued]], minlength=link_count)


class Backlogs:
    """Follows the queues of ``link_count`` links from window to window."""

    def __init__(self, link_count: int, lane_count: int) -> None:
        # By link: the work that was extrapolated from windows with a backlog, and when the first of them started.
        self._extrapolated_ns = np.zeros(link_count)
        self._from_ns = np.full(link_count, NEVER)
        # By link: its requests at the end of the last window, and the most in any backlog.
        self._queued: Ints = np.zeros(link_count, dtype=np.int64)
        self._max_queued = np.zeros(link_count, dtype=np.int64)
        #: By lane: the work that was extrapolated from backlogs of flows beside copies, while that lane had any.
        self.beside_copies_ns = np.zeros(lane_count)
        #: All work of links with a backlog while any copies ran, whether it was simulated or extrapolated.
        self.while_copying_ns = 0.0

    def add_window(
        self, traffic: Traffic, flows: Ints, busy_ns: Floats, *, weight: float, from_ns: int, is_copying: Mask
    ) -> None:
        """Add the window of the segment that started at ``from_ns``, with the flows and the work of each link.

        ``is_copying``: whether each lane has running copies.
        """
        is_closed = traffic.loads["is_closed"]
        if is_closed.all():
            return
        self._queued = flows.copy()
        self._queued[traffic.disks["read_link"]] += traffic.disks["waiting"]
        links = np.flatnonzero(self._queued >= _MIN_BACKLOG)
        if not len(links):
            return
        if is_closed.any():
            flows, queued_accesses = _count_open_requests(traffic)
            self._queued = flows + queued_accesses
        # Flows only pass through a link that does not limit them.
        passing = flows[links] * (traffic.links["share"][links] >= UNLIMITED)
        links = links[self._queued[links] - passing >= _MIN_BACKLOG]
        self._extrapolated_ns[links] += (weight - 1.0) * busy_ns[links]
        self._from_ns[links] = np.minimum(self._from_ns[links], from_ns)
        self._max_queued[links] = np.maximum(self._max_queued[links], self._queued[links])
        if is_copying.any():
            self.while_copying_ns += weight * sum_sequentially(busy_ns[links].tolist())
        shared_links = links[(flows[links] >= _MIN_BACKLOG) & (traffic.links["copy_count"][links] > 0)]
        self.beside_copies_ns[is_copying] += (weight - 1.0) * sum_sequentially(busy_ns[shared_links].tolist())

    def sum_extrapolated_ns(self) -> float:
        """Return the work that was extrapolated from links with a backlog."""
        return sum_sequentially(self._extrapolated_ns.tolist())

    def find_overload(self) -> Overload | None:
        """Return the backlogs that are now closer to their longest than to none; None if there is no such backlog."""
        is_lasting = (self._queued >= _MIN_BACKLOG) & (2 * self._queued > self._max_queued)
        links = np.flatnonzero(is_lasting & (self._extrapolated_ns > 0))
        if not len(links):
            return None
        return Overload(
            link=int(links[self._extrapolated_ns[links].argmax()]),
            from_ns=int(self._from_ns[links].min()),
            queued_count=int(self._queued[links].sum()),
            extrapolated_ns=sum_sequentially(self._extrapolated_ns[links].tolist()),
        )
