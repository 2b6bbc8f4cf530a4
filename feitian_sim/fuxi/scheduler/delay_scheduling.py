"""Delay scheduling: a resource request briefly waits for its preferred machines (Zaharia et al., EuroSys 2010).

At first the request accepts only its preferred machines. After ``machine_wait`` it accepts their racks as well, and after
a further ``rack_wait`` any machine. The wait restarts when it is granted a preferred machine. Meanwhile other requests
get the machines that it does not accept, even if they are behind it in the queue. A gang, or a request without
preferences, does not wait. A job releases a worker that has used up the input on its machine, unless the wait is over.

Machines that a request does not accept yet are added to its avoid list (:attr:`.allocations.Unit.avoid`).
"""

from collections.abc import Sequence
from heapq import heappop, heappush

from feitian_sim.fuxi.scheduler.allocations import Unit
from feitian_sim.fuxi.scheduler.free_index import list_machines_in_mask


class DelayScheduling:
    """Tracks which machines each waiting resource request accepts so far. ``racks``: each machine's rack."""

    def __init__(self, machine_wait_ns: int, rack_wait_ns: int, racks: Sequence[int]) -> None:
        self._waits_ns = (machine_wait_ns, machine_wait_ns + rack_wait_ns)
        self._racks = racks
        self._all = (1 << len(racks)) - 1
        self._in_rack = [0] * (max(racks, default=-1) + 1)
        for machine, rack in enumerate(racks):
            self._in_rack[rack] |= 1 << machine
        self.is_on = self._waits_ns[1] > 0
        #: The time of the last event that carried a timestamp.
        self.now_ns = 0
        #: When a unit accepts more machines: the time, a serial number, the unit. Outdated entries are skipped.
        self._due: list[tuple[int, int, Unit]] = []
        self._serial = 0

    def start(self, unit: Unit) -> None:
        """Restart a request's locality delay, when it starts waiting or is granted a preferred machine."""
        if self.is_on:
            unit.deadline_ns = self.now_ns
            for wait_ns in dict.fromkeys(self._waits_ns):
                self._serial += 1
                heappush(self._due, (self.now_ns + wait_ns, self._serial, unit))
        self.update(unit)

    def update(self, unit: Unit) -> None:
        """Recompute the machines that ``unit`` avoids, after its preferences, its blacklist or the time changed."""
        unit.avoid = unit.blacklist | (self._all & ~self._find_accepted_machines(unit) if self.is_on else 0)

    def _find_accepted_machines(self, unit: Unit) -> int:
        waited_ns = self.now_ns - unit.deadline_ns
        if waited_ns >= self._waits_ns[1] or not unit.preferred_machines or unit.is_gang:
            return self._all
        if waited_ns < self._waits_ns[0]:
            return unit.preferred_mask
        accepted = 0
        for machine in list_machines_in_mask(unit.preferred_mask):
            accepted |= self._in_rack[self._racks[machine]]
        return accepted

    @property
    def next_due_ns(self) -> int | None:
        """The next time at which a resource request's locality delay expires; None if none is pending."""
        return self._due[0][0] if self._due else None

    def take_due(self) -> list[Unit]:
        """Return the waiting requests whose locality delay has expired, so that they now accept more machines."""
        found: dict[Unit, None] = {}
        while self._due and self._due[0][0] <= self.now_ns:
            unit = heappop(self._due)[2]
            before = unit.avoid
            self.update(unit)
            if unit.wanted and unit.avoid != before:
                found[unit] = None
        return list(found)
