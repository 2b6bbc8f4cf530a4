"""Series that several figures share: time windows, and sampled values."""

from feitian_sim.report.data.byte_rates import align_to_samples
from feitian_sim.report.data.run_data import RunData
from feitian_sim.report.data.series import (
    Floats,
    Series,
    compute_edges,
    hold_over_runs,
)
from feitian_sim.report.figures.drawing.units import round_window_s

#: About as many windows as a 3.5 in figure can show.
WINDOWS = 120


def choose_window_edges(data: RunData) -> Floats:
    """Return the edges of the time windows in which rates are computed."""
    return compute_edges(data.duration_s, round_window_s(data.duration_s, WINDOWS))


def choose_byte_windows(data: RunData) -> Floats:
    """Return the edges of the time windows of byte rates, which are known only from sample to sample."""
    return align_to_samples(data.runs[0], choose_window_edges(data)) if data.runs else choose_window_edges(data)


def read_sampled_series(data: RunData, fact: str, column: str) -> Series:
    """A sampled column over time."""
    return hold_over_runs([(run.read_column(fact, "time_s"), run.read_column(fact, column)) for run in data.runs])
