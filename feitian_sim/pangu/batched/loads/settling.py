"""Detects whether a closed load has reached its steady state since the last change.

After a change the clients move to the new bottleneck, such as a slow disk, at the pace of the request loop's clock. A
window of weight w stretches that transient w times. While clients gather in a queue, its oldest request is about as old
as the change; in the steady state, it is much younger.
"""

#: A load has settled once the loop's clock has run for this many of its clients' longest cycles.
_CYCLES = 4
#: A change that leaves the longest cycle within this factor of that of a steady state has not moved the clients.
_SAME_CYCLE = 2


class Settling:
    """Follows the windows of one closed load. All times are on the loop's clock."""

    def __init__(self) -> None:
        self.is_settled = False
        self._elapsed_ns = 0
        self._steady_cycle_ns = 0.0
        # The requests that all windows stand for, and those of them that were extrapolated from a transient.
        self._represented = 0.0
        self._stretched = 0.0

    @property
    def stretched_ratio(self) -> float:
        """The share of the load's requests that was extrapolated from windows in a transient."""
        return self._stretched / self._represented if self._represented else 0.0

    def restart(self) -> None:
        """Note a change of the cluster or the loads."""
        self.is_settled = False
        self._elapsed_ns = 0

    def restart_counts(self) -> None:
        """Leave the windows so far out of :attr:`stretched_ratio`: they were the warm-up."""
        self._represented = 0.0
        self._stretched = 0.0

    def add_window(self, *, window_ns: int, cycle_ns: float, requests: int, weight: float) -> None:
        """Add a window. ``cycle_ns``: the age of the oldest request at its end, plus a client's mean pause."""
        self._elapsed_ns += window_ns
        self._represented += weight * requests
        self.is_settled = self.is_settled or self._elapsed_ns >= _CYCLES * cycle_ns
        if self.is_settled:
            self._steady_cycle_ns = max(self._steady_cycle_ns, cycle_ns)
        elif cycle_ns > _SAME_CYCLE * self._steady_cycle_ns:
            self._stretched += (weight - 1.0) * requests
