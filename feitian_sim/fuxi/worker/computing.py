"""The compute time of a machine's workers.

A computation takes its time on a healthy machine, multiplied by this machine's slowdown factor. When the factor changes,
the remaining time is stretched or shortened from that instant on.

A computing worker keeps all of its cores busy, however many of its threads compute. The machine's power follows that, and
the energy is charged to the worker's application: its cores' share of the machine's power at full load.
"""

from collections.abc import Callable
from dataclasses import dataclass
from functools import partial
from typing import Any

from feitian_sim.fuxi.process_table import WorkerProcess
from feitian_sim.hardware import Machine
from feitian_sim.hardware.power.energy import EnergyAccount
from feitian_sim.kernel import Owner


@dataclass(slots=True, eq=False)
class _Computation:
    """A computation in progress; ``left_ns`` is its remaining time at ``since_ns``, on a healthy machine.

    ``parts``: how many times it was started or rescheduled at another speed.
    """

    left_ns: int
    since_ns: int
    then: Callable[..., object]
    args: tuple[Any, ...]
    parts: int = 1


class WorkerCores:
    """The CPU cores of one worker, with its computations in progress."""

    __slots__ = ("_account", "_app", "_computing", "_in_flight", "_millicores", "_owner", "_pace", "_sim", "_work")

    def __init__(self, computing: Computing, worker: WorkerProcess, owner: Owner) -> None:
        self._computing = computing
        self._sim = computing.machine.sim
        self._pace = computing.pace
        self._owner = owner
        self._app = worker.app.name
        self._millicores = worker.unit.vector[0]
        accounts = computing.machine.account
        self._account = None if accounts is None else accounts.of(owner)
        # The number of its work in the energy account, 0 while it is idle.
        self._work = 0
        self._in_flight: dict[_Computation, None] = {}

    def start(self, duration_ns: int, then: Callable[..., object], args: tuple[Any, ...]) -> None:
        """Compute for ``duration_ns`` (on a healthy machine), then call ``then(*args)``."""
        if not self._work:
            computing = self._computing
            self._work = computing.energy.start(self._app, computing.power, self._millicores)
            if self._account is not None:
                self._account.cpu.change(self._millicores)
        computation = _Computation(duration_ns, self._sim.now, then, args)
        self._in_flight[computation] = None
        self._start_timer(computation)

    def _start_timer(self, computation: _Computation) -> None:
        takes_ns = computation.left_ns if self._pace == 1.0 else int(computation.left_ns * self._pace)
        self._sim.call_later(takes_ns, self._owner.run, self._on_computed, computation, computation.parts)

    def _on_computed(self, computation: _Computation, parts: int) -> None:
        if parts < computation.parts:
            return
        del self._in_flight[computation]
        computation.then(*computation.args)
        # Only after the callback, which may have started the next work.
        if not self._in_flight:
            self.stop_charging()

    def measure_left_ns(self) -> int:
        """Return the time that the computations in progress would still take on a healthy machine."""
        return sum(max(0, each.left_ns - int((self._sim.now - each.since_ns) / self._pace)) for each in self._in_flight)

    def stop_charging(self) -> None:
        """Stop charging CPU time and energy, because the worker is idle or has died."""
        if self._work:
            self._computing.energy.end(self._work)
            if self._account is not None:
                self._account.cpu.change(-self._millicores)
            self._work = 0

    def change_pace(self, pace: float) -> None:
        """Continue the computations with another slowdown factor; those of a paused worker when it resumes."""
        if not self._owner.paused:
            self.reschedule(pace, self._sim.now)

    def reschedule(self, pace: float, ran_until_ns: int) -> None:
        """Continue now, at ``pace``, with the work that was left at ``ran_until_ns``."""
        before, self._pace = self._pace, pace
        for computation in self._in_flight:
            done_ns = max(0, ran_until_ns - computation.since_ns)
            computation.left_ns = max(0, computation.left_ns - (done_ns if before == 1.0 else int(done_ns / before)))
            computation.since_ns = self._sim.now
            computation.parts += 1
            self._start_timer(computation)


class Computing:
    """All computations of one machine's workers."""

    __slots__ = ("_pace_now", "_workers", "energy", "machine", "pace", "power")

    def __init__(self, machine: Machine, energy: EnergyAccount, pace: Callable[[], float]) -> None:
        assert machine.cpu.power is not None, f"the power of {machine.name} is not measured: it is a client machine"
        self.machine = machine
        self.power = machine.cpu.power
        self.energy = energy
        self._pace_now = pace
        #: The factor by which computing takes longer than on a healthy machine.
        self.pace = 1.0
        self._workers: dict[WorkerCores, None] = {}

    def restart(self) -> None:
        """Reread the slowdown factor after the runtime has restarted, which killed all earlier workers."""
        self.pace = self._pace_now()

    def create_cores(self, worker: WorkerProcess, owner: Owner) -> WorkerCores:
        """Create and register the CPU cores of a live worker before its first computation."""
        cores = WorkerCores(self, worker, owner)
        self._workers[cores] = None
        owner.on_death(partial(self._on_worker_died, cores))
        return cores

    def _on_worker_died(self, cores: WorkerCores) -> None:
        del self._workers[cores]
        cores.stop_charging()

    def discount_pause(self, start_ns: int, end_ns: int) -> None:
        """Postpone all computations by a pause of the workers that ends now."""
        for cores in self._workers:
            cores.reschedule(self.pace, start_ns)

    def on_pace_changed(self) -> None:
        """Apply a changed slowdown factor of the machine or the runtime to all workers."""
        pace = self._pace_now()
        if pace != self.pace:
            self.pace = pace
            for cores in self._workers:
                cores.change_pace(pace)
