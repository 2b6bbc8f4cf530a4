"""Memory of an instance, with dirty page tracking for live migration.

A program writes pages in bursts (:meth:`GuestMemory.write`) or steadily: at a rate, over a *writable working set* of
pages (Clark and others, "Live migration of virtual machines", NSDI 2005, section 2.3). A page that is written twice is
copied once, so a steady writer never has more dirty pages than its working set. No events occur outside a copy.
"""

from feitian_sim.kernel import SECOND, Simulation


class GuestMemory:
    """Memory of one instance. Sizes are in bytes."""

    __slots__ = ("_dirty_bytes", "_rate", "_running", "_sim", "_since_ns", "_working_set", "size_bytes")

    def __init__(self, sim: Simulation, size_bytes: int) -> None:
        self._sim = sim
        self.size_bytes = size_bytes
        self._dirty_bytes = 0
        self._rate = 0
        self._running = 1.0
        self._working_set = 0
        self._since_ns = sim.now

    def write(self, size_bytes: int) -> None:
        """Mark ``size_bytes`` of clean pages as dirty."""
        self._dirty_bytes += size_bytes

    def write_steadily(self, bytes_per_s: int, working_set_bytes: int) -> None:
        """Set the steady rate at which the pages of the working set are dirtied, in sequence, from now on."""
        self._dirty_bytes += self._compute_steady_dirty_bytes()
        self._rate, self._working_set, self._since_ns = bytes_per_s, working_set_bytes, self._sim.now

    def throttle(self, running: float) -> None:
        """Scale the steady rate from now on: the writer runs only for the fraction ``running`` of the time."""
        self.write_steadily(self._rate, self._working_set)
        self._running = running

    def _compute_steady_dirty_bytes(self) -> int:
        return min(self._working_set, round(self._rate * self._running) * (self._sim.now - self._since_ns) // SECOND)

    @property
    def dirty_bytes(self) -> int:
        """Bytes of the pages that were written since they were last copied."""
        return min(self.size_bytes, self._dirty_bytes + self._compute_steady_dirty_bytes())

    def take_dirty_bytes(self) -> int:
        """Mark all dirty pages as clean at the start of a copy, and return their size in bytes."""
        dirty_bytes = self.dirty_bytes
        self._dirty_bytes, self._since_ns = 0, self._sim.now
        return dirty_bytes
