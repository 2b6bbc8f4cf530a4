"""The bytes that elided heartbeats would carry between zones, where traffic has a price.

They take no time of any link. Within a zone they are not counted.
"""

from collections.abc import Hashable, Iterable
from dataclasses import dataclass

from feitian_sim.hardware.network.topology import Station
from feitian_sim.kernel import Simulation


@dataclass(slots=True)
class _Series:
    """Rounds of heartbeats, of which the first that is not yet counted is due at ``next_ns``."""

    round_bytes: int
    every_ns: int
    next_ns: int

    def count_due_rounds(self, now_ns: int) -> int:
        return max(0, (now_ns - self.next_ns) // self.every_ns + 1)


class ElidedTraffic:
    """Counts the elided heartbeats of each sender, which is any object that identifies them."""

    def __init__(self, sim: Simulation) -> None:
        self._sim = sim
        self._series: dict[Hashable, _Series] = {}
        self._ended_bytes = 0

    def start(
        self, sender: Hashable, exchanges: Iterable[tuple[Station, Station, int]], *, every_ns: int, first_ns: int
    ) -> None:
        """Count rounds from ``first_ns`` on. An exchange is two machines, and the bytes of a heartbeat and answer."""
        if round_bytes := sum(size_bytes for source, target, size_bytes in exchanges if source.zone != target.zone):
            self._series[sender] = _Series(round_bytes, every_ns, first_ns)

    def postpone(self, sender: Hashable) -> None:
        """Let a whole period pass before the next round, because another message has just served its purpose."""
        if (series := self._series.get(sender)) is not None:
            self._ended_bytes += series.round_bytes * series.count_due_rounds(self._sim.now)
            series.next_ns = self._sim.now + series.every_ns

    def stop(self, sender: Hashable) -> None:
        """Count no further rounds of ``sender``."""
        self.postpone(sender)
        self._series.pop(sender, None)

    def sum_bytes(self) -> int:
        """Return the bytes sent from one zone to another so far."""
        now_ns = self._sim.now
        return self._ended_bytes + sum(each.round_bytes * each.count_due_rounds(now_ns) for each in self._series.values())
