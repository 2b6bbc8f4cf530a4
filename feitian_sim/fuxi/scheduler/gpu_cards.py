"""Per-GPU allocation on a machine: a process has whole GPUs, or a share of one.

A machine with half of each of two GPUs free has no whole GPU free. So the amount available to one more process is not the
sum of the free shares (fragmentation; Weng et al., Beware of Fragmentation, USENIX ATC 2023). It is still a single
number: all completely free GPUs, or else the largest free share. A process fits exactly when it needs no more than that.

Shares go to the fullest GPU with room (best fit), so that whole GPUs stay free. Amounts are in thousandths of a GPU. The
processes of a unit on one machine are interchangeable: the newest is assumed to end first. After a failover the
FuxiMaster learns which processes run on a machine, but not on which GPU. It repacks them, the largest first; if that
fails, some share a GPU in its accounting until one of them has ended.
"""

from collections.abc import Hashable, Mapping
from typing import Any

from feitian_sim.fuxi.resources import ONE_GPU


class GpuDevices:
    """The GPUs of one machine: the free fraction of each, and the GPUs assigned to each process."""

    __slots__ = ("_held", "free", "is_overbooked")

    def __init__(self, gpus: int = 0) -> None:
        self.free = [ONE_GPU] * gpus
        #: In a copy made by :meth:`predict`: whether a reservation did not fit.
        self.is_overbooked = False
        # Unit -> for each of its processes, in order of arrival: how much it needs, and which GPUs it holds.
        self._held: dict[Hashable, list[tuple[int, tuple[int, ...]]]] = {}

    @property
    def available(self) -> int:
        """The largest GPU amount that one more process can get, in thousandths of a GPU."""
        whole = self.free.count(ONE_GPU)
        return whole * ONE_GPU if whole else max([0, *self.free])

    def fit(self, amount: int) -> int:
        """Return how many more processes that each need ``amount`` fit on these GPUs."""
        if amount >= ONE_GPU:
            return self.free.count(ONE_GPU) // (amount // ONE_GPU)
        return sum(free // amount for free in self.free if free > 0)

    def take(self, unit: Hashable, amount: int, count: int) -> None:
        """Assign GPUs to ``count`` more processes. If there is no room, they get the emptiest GPUs."""
        gpus, each = max(1, amount // ONE_GPU), min(amount, ONE_GPU)
        for _ in range(count):
            # Sorted by the remainder: the fullest GPU with room is first, those without room are last.
            order = sorted(range(len(self.free)), key=lambda gpu: (self.free[gpu] < each, abs(self.free[gpu] - each)))
            places = tuple(order[:gpus])
            for device in places:
                self.free[device] -= each
            self._held.setdefault(unit, []).append((amount, places))

    def release(self, unit: Hashable, count: int) -> None:
        """Free the GPUs of the ``count`` newest processes of ``unit``."""
        processes = self._held[unit]
        for _ in range(count):
            amount, places = processes.pop()
            for gpu in places:
                self.free[gpu] += min(amount, ONE_GPU)
        if not processes:
            del self._held[unit]

    def resize(self, gpus: int) -> None:
        """Set the machine's number of GPUs, and repack its processes.

        A new FuxiMaster learns what runs on a machine before it learns the machine's GPU capacity.
        """
        self.free = [ONE_GPU] * gpus
        held, self._held = self._held, {}
        for unit, processes in sorted(held.items(), key=lambda item: -item[1][0][0]):
            self.take(unit, processes[0][0], len(processes))

    def without_emptiest(self, amount: int) -> GpuDevices:
        """Return the free shares of the GPUs that remain if the emptiest ones are set aside for ``amount``."""
        rest = GpuDevices()
        rest.free = sorted(self.free, reverse=True)[-(-amount // ONE_GPU) :]
        return rest

    def predict(self, ending: Mapping[Any, int], reserved: Mapping[Any, tuple[int, int]]) -> GpuDevices:
        """Return a copy of the GPU state after the ``ending`` processes exit and the ``reserved`` ones start.

        ``ending`` maps a unit to a process count, and ``reserved`` maps a unit to (amount, count). If a reservation does
        not fit, the copy has nothing free, since that reservation is waiting for processes to exit.
        """
        copy = GpuDevices()
        copy.free = list(self.free)
        copy._held = {unit: list(processes) for unit, processes in self._held.items()}
        for unit, count in ending.items():
            copy.release(unit, count)
        for unit, (amount, count) in reserved.items():
            if copy.fit(amount) < count:
                copy.free = [0] * len(self.free)
                copy.is_overbooked = True
                break
            copy.take(unit, amount, count)
        return copy
