"""Progress of an experiment, reported to a listener; the command shows it on stderr.

The runner reports simulated time. Wall time is read here and nowhere in the simulation. The listener is called at most
a few times a second, so that reports cost nothing.
"""

from __future__ import annotations

import sys
from collections.abc import Callable
from dataclasses import dataclass
from time import monotonic
from typing import NamedTuple

from feitian_sim.kernel.jit.compiled import get_compiling_s
from feitian_sim.kernel.number_format import format_quantity

_REPORT_EVERY_S = 0.1
#: A lower rate is not shown: the model computes in bulk, so its few events say nothing about its speed.
_MIN_EVENTS_PER_S = 100


@dataclass(frozen=True, slots=True)
class Progress:
    """Progress of an experiment: run ``run`` (from 0) of ``runs``, its simulated time, and all events so far."""

    run: int
    runs: int
    sim_s: float
    duration_s: float
    events: int
    elapsed_s: float
    #: The part of ``elapsed_s`` before the simulation started, or in the compiler. It does not recur.
    setup_s: float = 0.0

    @property
    def done_ratio(self) -> float:
        """Share of all simulated time that is done, 0 to 1."""
        within = self.sim_s / self.duration_s if self.duration_s > 0 else 1.0
        return min((self.run + min(within, 1.0)) / self.runs, 1.0)

    @property
    def remaining_s(self) -> float | None:
        """Expected wall time to the end; None at the very start."""
        if self.done_ratio < 0.01:
            return None
        return (self.elapsed_s - self.setup_s) * (1 / self.done_ratio - 1)

    @property
    def events_per_s(self) -> float:
        """Events per wall second since the experiment started."""
        return self.events / self.elapsed_s if self.elapsed_s > 0 else 0.0

    @property
    def label(self) -> str:
        """The progress in words."""
        run = f"run {self.run + 1} of {self.runs}, " if self.runs > 1 else ""
        left = "" if self.remaining_s is None else f", {format_quantity(max(self.remaining_s, 1.0), 's')} left"
        simulated = f"{format_quantity(self.sim_s, 's')} of {format_quantity(self.duration_s, 's')} simulated"
        rate = f", {self.events_per_s:,.0f} events/s" if self.events_per_s >= _MIN_EVENTS_PER_S else ""
        return f"{run}{simulated}{rate}{left}"


class Step(NamedTuple):
    """Progress that is not simulated time, such as the finished runs of a study."""

    done_ratio: float
    label: str
    #: An intermediate result, to show at once and to keep on the screen.
    message: str = ""


Listener = Callable[[Progress | Step], None]


class ProgressReporter:
    """Reports progress to a listener at intervals."""

    def __init__(self, listener: Listener | None, runs: int, duration_s: float) -> None:
        self._listener = listener
        self._runs = runs
        self._duration_s = duration_s
        self._started = monotonic()
        self._reported = -1.0
        self._present = (-1, 0)
        self._events_before = 0
        self._setup_s: float | None = None
        self._compiling_before_s = 0.0

    def notify(self, run: int, sim_s: float, events: int, *, last: bool = False) -> None:
        """Report progress to the listener, rate-limited unless ``last`` is set."""
        if self._listener is None:
            return
        if run != self._present[0]:
            self._events_before += self._present[1]
        self._present = (run, events)
        elapsed_s = monotonic() - self._started
        if self._setup_s is None:
            self._setup_s = elapsed_s
            self._compiling_before_s = get_compiling_s()
        if last or elapsed_s - self._reported >= _REPORT_EVERY_S:
            self._reported = elapsed_s
            in_all = self._events_before + events
            setup_s = self._setup_s + get_compiling_s() - self._compiling_before_s
            self._listener(Progress(run, self._runs, sim_s, self._duration_s, in_all, elapsed_s, setup_s))


def print_note(text: str) -> None:
    """Print a note about the execution of a study on stderr."""
    sys.stderr.write(f"note: {text}\n")
