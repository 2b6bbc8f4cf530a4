"""Progress of an experiment, reported to a listener; the command shows it on stderr.

The runner reports simulated time. Wall time is read here and nowhere in the simulation. The listener is called at most
a few times a second, so that reports cost nothing.
"""

from __future__ import annotations

import sys
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from time import monotonic, process_time

from feitian_sim.experiments.estimate.extrapolation import Account
from feitian_sim.experiments.estimate.pieces import Piece

_TELL_EVERY_S = 0.1
#: The pace that is expected of work that has not begun.
_SLOWNESS = 1.2


@dataclass(frozen=True, slots=True)
class Progress:
    """Progress of an experiment: run ``run`` (from 0) of ``runs``, its simulated time, and all events so far."""

    run: int
    runs: int
    sim_s: float
    duration_s: float
    events: int
    elapsed_s: float
    #: Wall seconds to the end by the work that is foreseen; None where none is, and simulated time counts.
    foreseen_s: float | None = None

    @property
    def done_ratio(self) -> float:
        """Share of all simulated time that is done, 0 to 1."""
        within = self.sim_s / self.duration_s if self.duration_s > 0 else 1.0
        return min((self.run + min(within, 1.0)) / self.runs, 1.0)

    @property
    def remaining_s(self) -> float | None:
        """Expected wall time to the end; None at the very beginning."""
        if self.done_ratio < 0.01:
            return None
        return self.elapsed_s * (1 / self.done_ratio - 1) if self.foreseen_s is None else self.foreseen_s

    @property
    def events_per_s(self) -> float:
        """Events per wall second since the experiment began."""
        return self.events / self.elapsed_s if self.elapsed_s > 0 else 0.0


Listener = Callable[[Progress], None]


class ProgressReporter:
    """Reports progress to a listener at intervals."""

    def __init__(self, listener: Listener | None, runs: int, duration_s: float, pieces: Sequence[Piece] = ()) -> None:
        """``pieces``: the work of one run, by which the time left is foreseen."""
        self._listener = listener
        self._runs = runs
        self._duration_s = duration_s
        self._began = monotonic()
        self._told = -1.0
        self._present = (-1, 0)
        self._events_before = 0
        self._pieces = pieces
        self._account = Account(pieces, _SLOWNESS)
        # Processor time at the beginning, at the first report of the present run, and at the last entry in its account.
        self._began_s = self._built_s = self._entered_s = process_time()
        self._first_build_s = 0.0
        self._modules = 0

    def tell(self, run: int, sim_s: float, events: int, *, last: bool = False) -> None:
        """Report the progress; skipped shortly after another report, unless it is the last one."""
        if self._listener is None:
            return
        if run != self._present[0]:
            self._events_before += self._present[1]
            # Building the platform says nothing about the pace.
            self._account, self._modules = Account(self._pieces, _SLOWNESS), len(sys.modules)
            self._built_s = self._entered_s = process_time()
            self._first_build_s = self._first_build_s if run else self._built_s - self._began_s
        self._present = (run, events)
        elapsed_s = monotonic() - self._began
        if last or elapsed_s - self._told >= _TELL_EVERY_S:
            self._told = elapsed_s
            foreseen_s = self._foreseen_s(run, sim_s, elapsed_s) if self._pieces else None
            in_all = self._events_before + events
            self._listener(Progress(run, self._runs, sim_s, self._duration_s, in_all, elapsed_s, foreseen_s))

    def _foreseen_s(self, run: int, sim_s: float, elapsed_s: float) -> float:
        """Wall seconds for the rest of this run and for the later runs, with the share of a core that was had so far."""
        now_s, modules = process_time(), len(sys.modules)
        # Loading and compiling code says nothing about the pace.
        took_s = now_s - self._entered_s if modules == self._modules else min(now_s - self._entered_s, _TELL_EVERY_S)
        self._entered_s, self._modules = now_s, modules
        self._account.enter(sim_s, took_s)
        left_s = self._account.left_s()
        if run:
            each_s = (self._built_s - self._began_s - self._first_build_s) / run
        else:
            each_s = self._first_build_s + sum(self._account.spent) + left_s
        return (left_s + (self._runs - run - 1) * each_s) * elapsed_s / max(now_s - self._began_s, 1e-9)
