"""Progress of an experiment, reported to a listener; the command shows it on stderr.

The runner reports simulated time. Wall time is read here and nowhere in the simulation. The listener is called at most
a few times a second, so that reports cost nothing. No time left is predicted: the cost of a simulated second changes
too much within a run.
"""

import sys
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from time import monotonic
from typing import NamedTuple

from feitian_sim.kernel.number_format import format_quantity

_REPORT_EVERY_S = 0.1


@dataclass(frozen=True, slots=True)
class Progress:
    """Progress of an experiment: run ``run`` (from 0) of ``runs``, and its simulated time."""

    run: int
    runs: int
    sim_s: float
    duration_s: float

    @property
    def done_ratio(self) -> float:
        """Share of all simulated time that is done, 0 to 1."""
        within = self.sim_s / self.duration_s if self.duration_s > 0 else 1.0
        return min((self.run + min(within, 1.0)) / self.runs, 1.0)

    @property
    def label(self) -> str:
        """The progress in words."""
        run = f" run {self.run + 1} of {self.runs}" if self.runs > 1 else ""
        return f"simulating{run}: {format_quantity(self.sim_s, 's')} of {format_quantity(self.duration_s, 's')}"


class Step(NamedTuple):
    """Progress that is not simulated time, such as the finished runs of a study."""

    done_ratio: float
    label: str
    #: An intermediate result, to show at once and to keep on the screen.
    message: str = ""


Listener = Callable[[Progress | Step], None]


@dataclass(slots=True)
class Activity:
    """What this process is doing. The status line of a terminal reads it several times a second."""

    step: str = ""
    #: The current part of the step, if that part reports no progress.
    part: str = ""
    #: In a local worker: sends a text to the parent, which shows it as its ``part``.
    relay: Callable[[str], None] = lambda _: None

    def __str__(self) -> str:
        return "; ".join(filter(None, (self.part, self.step)))

    @contextmanager
    def show_part(self, part: str) -> Iterator[None]:
        """Name the current part of the step while the block runs."""
        outer_part = self.part
        self.part = part
        try:
            yield
        finally:
            self.part = outer_part


ACTIVITY = Activity()


class ProgressReporter:
    """Reports progress to a listener at intervals."""

    def __init__(self, listener: Listener | None, runs: int, duration_s: float) -> None:
        self._listener = listener
        self._runs = runs
        self._duration_s = duration_s
        self._started = monotonic()
        self._reported = -1.0

    def notify(self, run: int, sim_s: float, *, last: bool = False) -> None:
        """Report progress to the listener, rate-limited unless ``last`` is set."""
        if self._listener is None:
            return
        elapsed_s = monotonic() - self._started
        if last or elapsed_s - self._reported >= _REPORT_EVERY_S:
            self._reported = elapsed_s
            self._listener(Progress(run, self._runs, sim_s, self._duration_s))


def print_note(text: str) -> None:
    """Print a note about the execution of a study on stderr."""
    sys.stderr.write(f"note: {text}\n")
