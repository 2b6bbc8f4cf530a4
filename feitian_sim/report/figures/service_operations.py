"""Helpers for figures about a service's client operations: their kinds and rates over time.

The parameter ``fact`` names the kind of fact that reports an operation. It must have the columns ``op`` and ``error``.
"""

from __future__ import annotations

from collections import Counter

import numpy as np

from feitian_sim.kernel.columns import among
from feitian_sim.kernel.metric import Tables, rows
from feitian_sim.report.axis_units import Scale
from feitian_sim.report.figure_builder import FigureBuilder
from feitian_sim.report.figures.operations import event_rate, window_edges
from feitian_sim.report.run_data import RunData
from feitian_sim.report.series import Floats
from feitian_sim.report.style import CYCLE, SeriesStyle
from feitian_sim.report.timeline import time_scale

_FAILED = SeriesStyle(CYCLE[6].colour, width=0.9)
#: Maximum number of kinds of operations with a curve, and the minimum share of all operations that a kind needs.
_MAXIMUM, _MINIMUM = 4, 0.01


def kinds_by_frequency(data: RunData, fact: str) -> list[str]:
    """The kinds of operations, the most frequent first; without those that are less than 1 % of all."""
    times = Counter(str(name) for run in data.runs for name in run.column(fact, "op"))
    return [
        name for name in sorted(times, key=lambda name: (-times[name], name)) if times[name] >= _MINIMUM * times.total()
    ]


def rates_panel(builder: FigureBuilder, data: RunData, fact: str, maximum: int = _MAXIMUM) -> None:
    """Successful operations per second for the ``maximum`` most frequent kinds, and failed operations per second."""
    windows = window_edges(data)
    panel = builder.panel("rate", time_scale(data), Scale(1.0, "1/s"), "operations")
    highest = 0.0
    for op, series_style in zip(kinds_by_frequency(data, fact)[:maximum], CYCLE, strict=False):
        ended_s = [rows(run.columns(fact), op=op, error="").get("time_s", np.zeros(0)) for run in data.runs]
        series = event_rate(ended_s, windows)
        highest = max(
            highest,
            float(np.max((series.y if series.high is None else series.high)[series.x >= data.warmup_s], initial=0.0)),
        )
        panel.line(op, series, series_style, steps=True)
    failed = [_failed_s(run, fact) for run in data.runs]
    if any(len(failed_s) for failed_s in failed):
        series = event_rate(failed, windows)
        highest = max(highest, series.largest)
        panel.line("with an error", series, _FAILED, steps=True)
    # During the warm-up a load may write what it needs as fast as it can.
    panel.axes.set_ylim(0, 1.1 * highest or None)


def _failed_s(run: Tables, fact: str) -> Floats:
    failed_s: Floats = run.column(fact, "time_s")[~among(run.column(fact, "error"), ("",))]
    return failed_s
