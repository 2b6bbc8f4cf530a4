"""The CPU cores of a machine: identical servers with one FIFO queue (M/M/c for exponential Poisson jobs).

A job is a computation that keeps its core until it ends, such as receiving a message, a checksum or a task instance. A
slow machine lengthens all jobs for as long as it is slow; a slow process lengthens only its own.
"""

import sys
from collections.abc import Callable
from typing import Any

from feitian_sim.hardware.power.draw import PowerDraw
from feitian_sim.hardware.service_queue import QueueAccount, Service, ServiceQueue
from feitian_sim.kernel import Owner, Simulation


class Cpu:
    """The cores of one machine."""

    __slots__ = ("_delays", "_fault_factor", "_halted", "_on_pace", "_own", "_queue", "_sim", "_variation")

    def __init__(self, sim: Simulation, cores: int) -> None:
        self._sim = sim
        self._queue = ServiceQueue(sim, cores)
        # The work that needs no core, and the owner of that which belongs to no process. Both are made at first use.
        self._delays: ServiceQueue | None = None
        self._own: Owner | None = None
        self._halted = False
        self._fault_factor = self._variation = 1.0
        self._on_pace: list[Callable[[], object]] = []

    @property
    def cores(self) -> int:
        """The number of CPU cores, which is how many jobs can run at once."""
        return self._queue.servers

    @property
    def busy(self) -> int:
        """The number of busy cores."""
        return self._queue.busy

    @property
    def power(self) -> PowerDraw | None:
        """The machine's power meter, which follows its CPU load; None if power is not measured."""
        return self._queue.power

    def measure(self, power: PowerDraw) -> None:
        """Attach a power meter that tracks the number of busy cores."""
        self._queue.power = power

    def book(self, account: QueueAccount) -> None:
        """Attach usage counters that are notified when jobs start and end."""
        self._queue.account = account

    @property
    def waiting(self) -> int:
        """The number of jobs waiting for a core."""
        return self._queue.waiting

    def count_jobs(self, owner: Owner) -> tuple[int, int]:
        """Return the numbers of an owner's running jobs and waiting jobs."""
        return self._queue.count_jobs(owner)

    @property
    def slow_factor(self) -> float:
        """Factor by which jobs take longer than nominal. An assigned value, that of faults, multiplies the variation."""
        return self._queue.slow_factor

    @slow_factor.setter
    def slow_factor(self, factor: float) -> None:
        assert factor > 0, f"a core cannot be {factor} times slower"
        self._fault_factor = factor
        self.set_variation(self._variation)

    def set_variation(self, factor: float) -> None:
        """Set the slowdown that the machine has without faults (:mod:`.variation`)."""
        self._variation = factor
        for queue in filter(None, (self._queue, self._delays)):
            queue.set_slow_factor(factor * self._fault_factor)
        self._notify_pace()

    def slow_down(self, owner: Owner, factor: float) -> None:
        """Make the jobs of ``owner`` take ``factor`` times as long; a factor of 1 restores normal speed."""
        assert factor > 0, f"a process cannot be {factor} times slower"
        self._queue.slow_down(owner, factor)
        self._open_delays().slow_down(owner, factor)
        self._notify_pace()

    def compute_slowdown(self, owner: Owner | None) -> float:
        """Factor by which the work of ``owner`` takes longer than on a healthy machine."""
        owner_factor = self._queue.find_slowdown(owner) if self._queue.slow_owners else 1.0
        return self._queue.slow_factor * owner_factor

    def is_slowed(self, owner: Owner | None) -> bool:
        """Whether a fault slows the machine or ``owner`` down."""
        return self._fault_factor != 1.0 or self._queue.find_slowdown(owner) != 1.0

    def delay(self, work_ns: int, owner: Owner | None, callback: Callable[..., object], *args: Any) -> None:
        """Call ``callback(*args)`` after work that takes no core, but follows the slowdowns of the machine and ``owner``.

        The call is dropped if the owner dies or the machine goes down.
        """
        if owner is None:
            owner = self._own = self._own or self._sim.owner("hardware.cpu")
        (self._delays or self._open_delays()).submit(work_ns, owner, callback, *args)

    def _open_delays(self) -> ServiceQueue:
        if self._delays is None:
            self._delays = ServiceQueue(self._sim, sys.maxsize)
            self._delays.set_slow_factor(self.slow_factor)
        return self._delays

    def _notify_pace(self) -> None:
        for reported in self._on_pace:
            reported()

    def on_pace(self, reported: Callable[[], object]) -> None:
        """Call ``reported()`` whenever the speed of the machine or of a process changes (:meth:`compute_slowdown`).

        For work that is not queued here.
        """
        self._on_pace.append(reported)

    def submit(self, service_ns: Service, owner: Owner, callback: Callable[..., object], *args: Any) -> None:
        """Compute for ``service_ns``, then call ``callback(*args)``. The job is dropped if the owner dies.

        If ``service_ns`` is a function, it is called when the job gets a core.
        """
        if not self._halted:
            self._queue.submit(service_ns, owner, callback, *args)

    def halt(self) -> None:
        """The machine went down: drop every job, and accept none until :meth:`resume`."""
        self._halted = True
        for queue in filter(None, (self._queue, self._delays)):
            queue.clear()

    def resume(self) -> None:
        """Accept jobs again after the machine has come back up."""
        self._halted = False
