"""Byte rates over time, for figures and the console: differences of sampled totals, like the hardware's own traffic.

The start and end of an operation do not say when its bytes moved: it may have waited through an outage. So no rate is
reconstructed from them, and no window is shorter than the sampling interval.
"""

from __future__ import annotations

from collections.abc import Mapping

import numpy as np

from feitian_sim.kernel.measures.columns import blocks, peek
from feitian_sim.kernel.measures.metric import Column, Tables, rows
from feitian_sim.report.data.series import Floats, held, window_of


def _sample_times_s(run: Tables, windows: Floats) -> Floats:
    """Return the times of a run's samples, with both ends of ``windows``; ``windows`` if it has no samples."""
    times_s = run.column("hardware.traffic", "time_s")
    return np.union1d(times_s[times_s < windows[-1] - 1e-6], windows[[0, -1]]) if len(times_s) else windows


def align_to_samples(run: Tables, windows: Floats) -> Floats:
    """Move each window edge to the nearest sample of ``run``, and drop the windows that become empty."""
    times_s = _sample_times_s(run, windows)
    return np.unique(times_s[np.searchsorted((times_s[:-1] + times_s[1:]) / 2, windows)])


def operation_rate(run: Tables, done: Mapping[str, Column], progress: Mapping[str, Column], windows: Floats) -> Floats:
    """Return the bytes per second in each window, given successful operations and their rows of ``pangu.progress``."""
    times_s = _sample_times_s(run, windows)
    totals = _sum_finished(done, times_s)
    if progress:
        samples = np.searchsorted(times_s, progress["time_s"] - 1e-6)
        totals += np.bincount(samples, progress["in_flight_bytes"] + progress["abandoned_bytes"], len(times_s))
    return _differentiate(times_s, totals, windows)


def copy_rate(run: Tables, purpose: str, windows: Floats) -> Floats:
    """Return the bytes per second in each window that moved for a purpose of ``hardware.transferred``."""
    times_s = _sample_times_s(run, windows)
    if samples := rows(run.columns("hardware.transferred"), purpose=purpose):
        return _differentiate(times_s, held(samples["time_s"], samples["bytes"], times_s + 1e-6), windows)
    return _differentiate(times_s, np.zeros(len(times_s)), windows)


def _sum_finished(facts: Mapping[str, Column], times_s: Floats) -> Floats:
    """Return the total ``size_bytes`` of the facts before each of ``times_s``."""
    amounts = np.zeros(len(times_s))
    if facts:
        ends_s, sizes = peek(facts, "time_s"), peek(facts, "size_bytes")
        for block in blocks(len(ends_s)):
            amounts += np.bincount(window_of(ends_s[block], times_s) + 1, sizes[block], len(times_s))
    return np.cumsum(amounts)


def _differentiate(times_s: Floats, totals: Floats, windows: Floats) -> Floats:
    # A run that ended early has no progress after its last sample.
    rates: Floats = np.diff(np.interp(windows, times_s, np.maximum.accumulate(totals))) / np.diff(windows)
    return rates
