"""Arrival process of an open-loop load: start times that do not depend on earlier operations. No I/O."""

from __future__ import annotations

from feitian_sim.kernel import Stream
from feitian_sim.kernel import portable_math as steady
from feitian_sim.workloads.paced_config import Arrival, PoissonArrival

_NS_PER_S = 1e9


class Arrivals:
    """Generates one load's arrival times in order; arrival n uses the n-th random number of ``stream``."""

    __slots__ = ("_arrival", "_start_ns", "_stream", "_time_ns", "number")

    def __init__(self, arrival: Arrival, start_ns: int, stream: Stream) -> None:
        self._arrival = arrival
        self._start_ns = start_ns
        self._time_ns = start_ns
        self._stream = stream
        #: Arrivals returned so far: the number of the next.
        self.number = 0

    def next_ns(self) -> int:
        """Advance to the next arrival and return its time."""
        mean_ns = _NS_PER_S / self._arrival.rate
        self.number += 1
        if isinstance(self._arrival, PoissonArrival):
            self._time_ns += int(-steady.log(1.0 - self._stream.uniform()) * mean_ns)
        else:
            # Computed from the start, not from the last arrival, so that rounding errors do not add up.
            self._time_ns = self._start_ns + int(self.number * mean_ns)
        return self._time_ns
