"""Compares the prediction of an experiment with its recording, and turns the recording into a validation."""

from __future__ import annotations

import statistics
from collections.abc import Sequence
from typing import Any, NamedTuple

import numpy as np
from matplotlib.figure import Figure

from feitian_sim.report.style import paper_style
from feitian_sim.scenario.recordings import UNITS, Quantity, Timeline

#: A prediction holds within this share of the measurement; a time also within so many seconds.
TOLERANCE_RATIO = 0.25
TOLERANCE_S = 3.0
_LABELS: dict[Quantity, str] = {
    "repair-start": "time to the start of repair",
    "repair-rate": "repair rate",
    "clients-before": "client throughput before the event",
    "clients-during": "client throughput during repair",
}
_RATE_WINDOW_S = 10


class Comparison(NamedTuple):
    """One quantity of an experiment. ``predicted``: the mean over the seeds; None if a seed lacks the quantity."""

    quantity: Quantity
    measured: float
    predicted: float | None

    @property
    def has_absolute_tolerance(self) -> bool:
        return UNITS[self.quantity] == "s" and TOLERANCE_RATIO * self.measured < TOLERANCE_S

    @property
    def holds(self) -> bool:
        allowed = TOLERANCE_S if self.has_absolute_tolerance else TOLERANCE_RATIO * self.measured
        return self.predicted is not None and abs(self.predicted - self.measured) <= allowed

    @property
    def is_within_factor_two(self) -> bool:
        return self.holds or (self.predicted is not None and self.measured / 2 <= self.predicted <= 2 * self.measured)

    def format_value(self, value: float) -> str:
        """Format a value of this quantity as a scenario states it."""
        return f"{value:.1f}s" if UNITS[self.quantity] == "s" else f"{value / 1000:.0f}kB/s"

    def __str__(self) -> str:
        predicted = "nothing" if self.predicted is None else self.format_value(self.predicted)
        verdict = "holds" if self.holds else "misses" if self.is_within_factor_two else "MISSES by over a factor of 2"
        return f"{_LABELS[self.quantity]}: measured {self.format_value(self.measured)}, predicted {predicted}: {verdict}"


def compare(recording: Timeline, predictions: Sequence[Timeline]) -> list[Comparison]:
    """Compare each quantity that the recording has."""
    comparisons = []
    for quantity in UNITS:
        if (measured := recording.measure(quantity)) is not None:
            values = [value for timeline in predictions if (value := timeline.measure(quantity)) is not None]
            predicted = statistics.fmean(values) if len(values) == len(predictions) else None
            comparisons.append(Comparison(quantity, measured, predicted))
    return comparisons


def summarize(comparisons: Sequence[Comparison]) -> list[str]:
    """Return a line for each quantity, with the number of predictions that hold."""
    lines = []
    for quantity, label in _LABELS.items():
        if own := [comparison for comparison in comparisons if comparison.quantity == quantity]:
            held = sum(comparison.holds for comparison in own)
            beyond = sum(not comparison.is_within_factor_two for comparison in own)
            lines.append(f"{label}: {held} of {len(own)} hold, {beyond} beyond a factor of 2")
    return lines


def draw_overlay(name: str, recording: Timeline, predictions: Sequence[Timeline]) -> Figure:
    """Draw the restored bytes and the client throughput of the recording over those of each seed."""
    with paper_style():
        figure = Figure(figsize=(9, 3.2), layout="constrained")
        restored, clients = figure.subplots(1, 2, sharex=True)
        curves = [(timeline, "tab:orange", "predicted") for timeline in predictions] + [(recording, "black", "measured")]
        for timeline, color, label in curves:
            restored.plot(timeline.times_s, timeline.restored_bytes / 1e6, color=color, linewidth=1, label=label)
            edges_s = np.arange(0, timeline.times_s[-1], _RATE_WINDOW_S)
            rates = np.diff(np.interp(edges_s, timeline.times_s, timeline.client_bytes)) / _RATE_WINDOW_S / 1e6
            clients.stairs(rates, edges_s, baseline=None, color=color, linewidth=1)
        restored.set(title=name, ylabel="Restored (MB)", xlim=(0, 1.3 * recording.times_s[-1]))
        clients.set(ylabel="Clients (MB/s)", ylim=(0, None))
        for axes in (restored, clients):
            axes.set_xlabel("Time (s)")
            axes.axvline(recording.event_s, color="gray", linestyle=":", linewidth=1)
        restored.legend(restored.lines[-3:-1], ("predicted", "measured"))
    return figure


def build_validation(comparisons: Sequence[Comparison], *, file: str, version: str) -> dict[str, Any]:
    """Return the section ``validation`` for a recording. A miss becomes a known gap, whose reason must be filled in."""
    quantities = []
    for comparison in comparisons:
        entry: dict[str, Any] = {
            "quantity": _LABELS[comparison.quantity],
            "class": "recorded",
            "recording": {"file": file, "quantity": comparison.quantity},
            "tolerance": {"absolute": f"{TOLERANCE_S:g}s"}
            if comparison.has_absolute_tolerance
            else f"{TOLERANCE_RATIO:.0%}",
            "source": version,
        }
        if not comparison.holds and comparison.predicted is not None:
            entry["known_gap"] = {"simulated": comparison.format_value(comparison.predicted), "reason": "not known"}
        quantities.append(entry)
    return {
        "source": f"{version} on this project's testbed, recorded in {file}",
        "quick": False,
        "quantities": quantities,
    }
