"""Finds the disks and links at which requests pile up.

A backlog changes only in windows. One that grows until the end of the run is therefore too short, and its latencies are
lower bounds. One that drains also lasts too long, so that its latencies are not known.
"""

from __future__ import annotations

from dataclasses import dataclass

import numpy as np

from feitian_sim.kernel.portable_math import plain_sum
from feitian_sim.pangu.batched.arrays import Floats, Ints
from feitian_sim.pangu.batched.requests.state import NEVER, UNLIMITED, Traffic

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


class Backlogs:
    """Follows the queues of ``link_count`` links from window to window."""

    def __init__(self, link_count: int) -> None:
        # By link: the work that was extrapolated from windows with a backlog, and when the first of them started.
        self._extrapolated_ns = np.zeros(link_count)
        self._from_ns = np.full(link_count, NEVER)
        # By link: its requests at the end of the last window, and the most in any backlog.
        self._queued: Ints = np.zeros(link_count, dtype=np.int64)
        self._max_queued = np.zeros(link_count, dtype=np.int64)

    def add_window(self, traffic: Traffic, flows: Ints, busy_ns: Floats, *, weight: float, from_ns: int) -> None:
        """Add the window of the segment that started at ``from_ns``, with the flows and the work of each link."""
        self._queued = flows.copy()
        self._queued[traffic.disks["read_link"]] += traffic.disks["waiting"]
        links = np.flatnonzero(self._queued >= _MIN_BACKLOG)
        if not len(links):
            return
        # Flows only pass through a link that does not limit them.
        passing = flows[links] * (traffic.links["share"][links] >= UNLIMITED)
        links = links[self._queued[links] - passing >= _MIN_BACKLOG]
        self._extrapolated_ns[links] += (weight - 1.0) * busy_ns[links]
        self._from_ns[links] = np.minimum(self._from_ns[links], from_ns)
        self._max_queued[links] = np.maximum(self._max_queued[links], self._queued[links])

    def sum_extrapolated_ns(self) -> float:
        """Return the work that was extrapolated from links with a backlog."""
        return plain_sum(self._extrapolated_ns.tolist())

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
            extrapolated_ns=plain_sum(self._extrapolated_ns[links].tolist()),
        )
