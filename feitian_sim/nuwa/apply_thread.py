"""The thread on which a leader applies the writes of clients, one after the other (``nuwa.apply_cpu``)."""

from collections import deque
from collections.abc import Callable

from feitian_sim.hardware import Machine
from feitian_sim.hardware.resources import open_meter
from feitian_sim.kernel import Owner, Simulation
from feitian_sim.nuwa.results import Answer


class ApplyThread:
    """Delays the answer of each committed write by its turn on one core. It ends with the process ``owner``."""

    def __init__(self, sim: Simulation, machine: Machine, owner: Owner, cost_ns: int) -> None:
        self._cpu = machine.cpu
        self._owner = owner
        self._cost_ns = cost_ns
        self._meter = open_meter(sim, "nuwa_apply", machine.name, owner=owner)
        self._queue: deque[tuple[Callable[[Answer], object], Answer]] = deque()

    def submit(self, done: Callable[[Answer], object], answer: Answer) -> None:
        """Call ``done(answer)`` when the thread has worked off this write and all earlier ones."""
        self._queue.append((done, answer))
        if len(self._queue) == 1:
            self._start_next()

    def _start_next(self) -> None:
        self._meter.set(1 if self._queue else 0)
        if self._queue:
            self._cpu.submit(self._cost_ns, self._owner, self._finish)

    def _finish(self) -> None:
        done, answer = self._queue.popleft()
        self._start_next()
        done(answer)
