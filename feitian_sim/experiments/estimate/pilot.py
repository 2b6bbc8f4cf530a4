"""Pilot run: simulates the start of a run for a few seconds to estimate its total time and memory.

The cost of an event depends on the machine, the scenario and the version of this simulator, so it is measured rather than
kept in a table.
"""

import resource
import sys
from dataclasses import dataclass
from pathlib import Path
from time import process_time

from feitian_sim.kernel import SECOND, Simulation
from feitian_sim.scenario import Loaded
from feitian_sim.scenario.platform.wiring import build

#: The part of the pilot run that counts as late: before it, the loads still start and caches fill.
OF_LATE = 0.6
#: The clock is read at least so often in a run that is as long as the scenario says.
_CHECKS = 2000
#: Where much happens it is read more often: about once in so many processor seconds.
_CHECK_EVERY_S = 0.04


@dataclass(frozen=True, slots=True)
class Pilot:
    """The measurements of a pilot run. Times are CPU seconds unless marked as simulated."""

    build_s: float
    #: Simulated time and processor time since the start of the simulation, in order; without loading code.
    samples: tuple[tuple[float, float], ...]
    #: Whether it came to the end of the run, which may be before the scenario's duration.
    is_whole: bool
    #: Memory of the process when the platform was built, and in the end.
    built_bytes: int
    end_bytes: int
    #: Its growth in a second of processor time of late.
    grown_bytes_per_s: float = 0.0


class _Enough(BaseException):
    """Ends the pilot run at its time limit. No handler in the simulation catches a BaseException."""


class _Watch:
    """Samples CPU time and memory during a simulation, and stops the simulation at a CPU time limit."""

    def __init__(self, sim: Simulation, duration_ns: int, limit_s: float) -> None:
        self._sim = sim
        self._limit_s = self._left_s = limit_s
        self._longest_ns = max(1, duration_ns // _CHECKS)
        self._step_ns = min(self._longest_ns, SECOND // 1000)
        self._clock_s, self._modules, self._bytes = process_time(), len(sys.modules), read_resident_bytes()
        self.samples = [(0.0, 0.0)]
        #: Growth of memory in the late part.
        self.late_bytes = 0
        sim.call_later(self._step_ns, self._recheck)

    def check(self) -> float:
        """Take a sample, and return the CPU seconds used since the previous sample."""
        clock_s, modules, resident = process_time(), len(sys.modules), read_resident_bytes()
        took_s, spent_s = clock_s - self._clock_s, self.samples[-1][1]
        if modules > self._modules and took_s > _CHECK_EVERY_S:
            # Importing and compiling code happens once, so it is left out of the rate.
            took_s = _CHECK_EVERY_S
        elif spent_s > (1 - OF_LATE) * self._limit_s:
            self.late_bytes += resident - self._bytes
        self.samples.append((self._sim.now / SECOND, spent_s + took_s))
        self._clock_s, self._modules, self._bytes = process_time(), modules, resident
        return took_s

    def _recheck(self) -> None:
        took_s = self.check()
        # One long event, such as placing all instances of a trace, says nothing about the rest.
        self._left_s -= min(took_s, max(self._limit_s / 4, _CHECK_EVERY_S))
        if self._left_s < 0:
            raise _Enough
        fitting_ns = round(self._step_ns * _CHECK_EVERY_S / max(took_s, _CHECK_EVERY_S / 2))
        self._step_ns = max(1, min(fitting_ns, self._longest_ns))
        self._sim.call_later(self._step_ns, self._recheck)


def run_pilot(loaded: Loaded, limit_s: float, *, build_twice: bool = False) -> Pilot:
    """Build a scenario's platform, and simulate for ``limit_s`` CPU seconds or until the run ends.

    With ``build_twice``, only the second build is timed, so that the build time excludes loading code.
    """
    started_s = process_time()
    if build_twice:
        build(loaded).dissolve()
    first_s = process_time() - started_s
    platform = build(loaded)
    build_s, built_bytes = process_time() - started_s - first_s, read_resident_bytes()
    watch = _Watch(platform.sim, loaded.scenario.duration, limit_s)
    try:
        platform.run()
    except _Enough:
        is_whole = False
    else:
        is_whole = True
        watch.check()
    end_bytes, grown = read_resident_bytes(), max(0.0, watch.late_bytes / (OF_LATE * limit_s))
    platform.dissolve()
    return Pilot(build_s, tuple(watch.samples), is_whole, built_bytes, end_bytes, grown)


def read_resident_bytes() -> int:
    """Return this process's resident memory, or its peak if the system does not report the current value."""
    try:
        pages = int(Path("/proc/self/statm").read_text(encoding="ascii").split()[1])
    except OSError:
        maximum = resource.getrusage(resource.RUSAGE_SELF).ru_maxrss
        return maximum if sys.platform == "darwin" else maximum * 1024
    return pages * resource.getpagesize()
