"""One line of the table of benchmarks, and the yardstick that turns CPU time into a ratio."""

import gc
import math
from collections.abc import Callable, Generator
from dataclasses import dataclass
from pathlib import Path
from statistics import mean, median
from time import process_time

import simpy

#: The ``yardstick`` of a line whose value comes from :func:`in_timeouts`.
TIMEOUT = "a stock SimPy timeout"
_SLEEPERS, _NAPS = 1_000, 100


@dataclass(frozen=True, slots=True)
class Line:
    """What was measured, in ``unit``, against which yardstick; ``at_least`` or ``at_most`` is the aim.

    The aim is a ratio to the ``peer``, another simulator or model. Without one, it is a guard against regression.
    """

    what: str
    value: float
    unit: str
    yardstick: str
    at_least: float | None = None
    at_most: float | None = None
    peer: str = ""

    @property
    def aim(self) -> str:
        """The aim in words."""
        if self.at_least is not None:
            return f">= {number(self.at_least)}"
        return "-" if self.at_most is None else f"<= {number(self.at_most)}"

    @property
    def source(self) -> str:
        """The peer from which the aim comes, or ``guard``; empty without an aim."""
        return self.peer or ("guard" if self.verdict else "")

    @property
    def verdict(self) -> str:
        """Whether it is met."""
        if self.at_least is not None:
            return "met" if self.value >= self.at_least else "NOT MET"
        if self.at_most is not None:
            return "met" if self.value <= self.at_most else "NOT MET"
        return ""


def number(value: float) -> str:
    """Three significant digits, and all digits before the point."""
    return f"{value:,.0f}" if abs(value) >= 100 else f"{value:.3g}"


def ratio(yardstick: Callable[[], float], ours: Callable[[], float], rounds: int = 5) -> float:
    """How many times as fast as the yardstick: the median over paired rounds of seconds."""
    return median(yardstick() / ours() for _ in range(rounds))


def read_peak_bytes(status: str | None = None) -> int:
    """Return the peak resident memory from a ``/proc/PID/status``, by default of this process.

    Not ``ru_maxrss``, which a process inherits from a larger parent.
    """
    status = status or Path("/proc/self/status").read_text(encoding="utf-8")
    return 1024 * int(status.rpartition("VmHWM:")[2].split()[0])


def timeout_s(rounds: int = 3) -> float:
    """Processor seconds of one stock SimPy timeout, the common yardstick: the lowest of some rounds of 0.1 to 0.2 s.

    A thousand processes each yield ``env.timeout`` in a loop. The garbage collector is off meanwhile, so that the
    yardstick does not depend on what else the process holds. Call it next to the measurement that it scales: the speed
    of a shared machine changes by the second.
    """

    def sleeper(environment: simpy.Environment, delay: int) -> Generator[simpy.Event]:
        for _ in range(_NAPS):
            yield environment.timeout(delay)

    best_s, collects = math.inf, gc.isenabled()
    gc.disable()
    try:
        for _ in range(rounds):
            environment = simpy.Environment()
            for index in range(_SLEEPERS):
                environment.process(sleeper(environment, 1000 + index * 7919 % 1000))
            started_s = process_time()
            environment.run()
            best_s = min(best_s, process_time() - started_s)
    finally:
        if collects:
            gc.enable()
    return best_s / (_SLEEPERS * _NAPS)


def in_timeouts(seconds: Callable[[], float], rounds: int = 1) -> float:
    """The CPU time that ``seconds`` returns, in stock SimPy timeouts: the median over paired rounds.

    The yardstick is measured before and after each round. Load compiled code first, by a small run.
    """
    yardsticks_s, costs = [timeout_s()], []
    for _ in range(rounds):
        spent_s = seconds()
        yardsticks_s.append(timeout_s())
        costs.append(spent_s / mean(yardsticks_s[-2:]))
    return median(costs)
