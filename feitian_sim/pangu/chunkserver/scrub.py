"""Scrubbing: every replica is read and checked once per period, even if no client reads it (P11).

Each server scans its replicas cyclically; a replica's position in the scan is derived from the server and the chunk.
Checking an undamaged replica changes nothing, so only checks that will find damage are simulated. Damage is found when
the scan next reaches the replica, so within one period. The disk time is charged by :mod:`..scrub_load`.
"""

from collections.abc import Callable

from feitian_sim.kernel import Owner, Simulation


class Scrubber:
    """The scrubber of one chunk-server process."""

    def __init__(self, sim: Simulation, owner: Owner, server: str, every_ns: int, check: Callable[[int], object]) -> None:
        self._sim = sim
        self._owner = owner
        self._stream = sim.stream("pangu.scrub", server)
        self._every_ns = every_ns
        # Reads the replica and reports it if it is bad.
        self._check = check
        self._awaited: dict[int, None] = {}

    def on_replica_damaged(self, chunk: int) -> None:
        """Schedule the scrub check that will find the damage to the replica of ``chunk``."""
        if chunk not in self._awaited:
            self._awaited[chunk] = None
            self._owner.call_later(self.delay_ns(chunk), self._on_scrub_due, chunk)

    def delay_ns(self, chunk: int) -> int:
        """Return the time until the periodic scrub next reaches ``chunk``."""
        place_ns = int(self._stream.at(chunk) * self._every_ns)
        return (place_ns - self._sim.now) % self._every_ns or self._every_ns

    def _on_scrub_due(self, chunk: int) -> None:
        del self._awaited[chunk]
        self._check(chunk)
