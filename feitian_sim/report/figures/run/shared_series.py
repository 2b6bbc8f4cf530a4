"""Series that several figures share: time windows, and sampled values."""

from __future__ import annotations

from feitian_sim.report.data.byte_rates import align_to_samples
from feitian_sim.report.data.run_data import RunData
from feitian_sim.report.data.series import (
    Floats,
    Series,
    edges,
    hold_over_runs,
)
from feitian_sim.report.figures.drawing.units import round_window_s

#: About as many windows as a 3.5 in figure can show.
WINDOWS = 120


def window_edges(data: RunData) -> Floats:
    """Return the edges of the time windows in which rates are computed."""
    return edges(data.duration_s, round_window_s(data.duration_s, WINDOWS))


def byte_windows(data: RunData) -> Floats:
    """Return the edges of the time windows of byte rates, which are known only from sample to sample."""
    return align_to_samples(data.runs[0], window_edges(data)) if data.runs else window_edges(data)


def read_sampled_series(data: RunData, fact: str, column: str) -> Series:
    """A sampled column over time."""
    return hold_over_runs([(run.column(fact, "time_s"), run.column(fact, column)) for run in data.runs])
