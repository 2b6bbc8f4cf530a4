"""Arrival process of an open-loop load: start times that do not depend on earlier operations. No I/O."""

from collections.abc import Iterator

from feitian_sim.kernel import Stream, portable_math
from feitian_sim.workloads.paced_config import Arrival, PoissonArrival
from feitian_sim.workloads.rate_curve import RateCurve

_NS_PER_S = 1e9


class Arrivals:
    """Generates one load's arrival times in order; arrival n uses the n-th random number of ``stream``.

    ``curve`` is the load's shape, if it has one.
    """

    __slots__ = ("_curve", "_is_poisson", "_mean_ns", "_start_ns", "_stream", "_time_ns", "number")

    def __init__(self, arrival: Arrival, start_ns: int, stream: Stream, curve: RateCurve | None = None) -> None:
        self._is_poisson = isinstance(arrival, PoissonArrival)
        self._mean_ns = _NS_PER_S / arrival.rate
        self._curve = curve
        self._start_ns = start_ns
        self._time_ns = start_ns
        self._stream = stream
        #: Arrivals returned so far: the number of the next.
        self.number = 0

    def advance_to_next_ns(self, stop_ns: int | None = None) -> int | None:
        """Advance to the next arrival and return its time; None if there is none, or none before ``stop_ns``."""
        self.number += 1
        gap_ns = -portable_math.log(1.0 - self._stream.uniform()) * self._mean_ns if self._is_poisson else self._mean_ns
        if self._curve is not None:
            if (time_ns := self._curve.find_time_for_area(self._time_ns, gap_ns)) is None:
                return None
        elif self._is_poisson:
            time_ns = self._time_ns + int(gap_ns)
        else:
            # Computed from the start, not from the last arrival, so that rounding errors do not add up.
            time_ns = self._start_ns + int(self.number * gap_ns)
        self._time_ns = time_ns
        return time_ns if stop_ns is None or time_ns < stop_ns else None


class RecordedArrivals:
    """The arrival times of a trace, with the interface of :class:`Arrivals`."""

    def __init__(self, times_ns: Iterator[int]) -> None:
        self._times_ns = times_ns
        self.number = 0

    def advance_to_next_ns(self, stop_ns: int | None = None) -> int | None:
        """See :meth:`Arrivals.advance_to_next_ns`."""
        self.number += 1
        time_ns = next(self._times_ns, None)
        return time_ns if time_ns is None or stop_ns is None or time_ns < stop_ns else None
