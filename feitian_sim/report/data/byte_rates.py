"""Byte rates over time, for figures and the console: differences of sampled totals, like the hardware's own traffic.

The start and end of an operation do not say when its bytes moved: it may have waited through an outage. So no rate is
reconstructed from them, and windows end at samples. The totals of requests and transfers are also recorded when a fault
starts or ends, and those of Pangu's copies in the explicit model when copies start and end.
"""

from collections.abc import Mapping, Sequence
from itertools import pairwise

import numpy as np

from feitian_sim.kernel.measures.columns import count_rows, peek, split_into_blocks
from feitian_sim.kernel.measures.intervals import Interval, merge_intervals
from feitian_sim.kernel.measures.metric import Column, Tables, select_rows
from feitian_sim.report.data.series import Floats, hold_latest, locate_windows

#: The time in which copies run is divided into at least this many windows, however short it is.
_MIN_COPY_WINDOWS = 10


def _sample_times_s(run: Tables, windows: Floats) -> Floats:
    """Return the times of a run's samples, with both ends of ``windows``; ``windows`` if it has no samples."""
    times_s = run.read_column("hardware.traffic", "time_s")
    return np.union1d(times_s[times_s < windows[-1] - 1e-6], windows[[0, -1]]) if len(times_s) else windows


def align_to_samples(run: Tables, windows: Floats) -> Floats:
    """Move each window edge to the nearest sample of ``run``, and drop the windows that become empty."""
    times_s = _sample_times_s(run, windows)
    return np.unique(times_s[np.searchsorted((times_s[:-1] + times_s[1:]) / 2, windows)])


def measure_operation_rate(
    run: Tables, done: Mapping[str, Column], progress: Mapping[str, Column], windows: Floats
) -> Floats:
    """Return the bytes per second in each window, given successful operations and their rows of ``pangu.progress``."""
    faults_s = np.concatenate([run.read_column("faults.started", "time_s"), run.read_column("faults.ended", "time_s")])
    times_s = np.union1d(_sample_times_s(run, windows), faults_s[faults_s < windows[-1] - 1e-6])
    totals = _sum_finished(done, times_s)
    if progress:
        samples = np.searchsorted(times_s, np.minimum(progress["time_s"], times_s[-1]) - 1e-10)
        totals += np.bincount(samples, progress["in_flight_bytes"] + progress["abandoned_bytes"], len(times_s))
    return _differentiate(times_s, totals, windows)


def copy_rate(run: Tables, purpose: str, windows: Floats) -> Floats:
    """Return the bytes per second in each window that moved for a purpose of ``hardware.transferred``."""
    times_s = _sample_times_s(run, windows)
    if samples := select_rows(run.columns("hardware.transferred"), purpose=purpose):
        times_s = np.union1d(times_s, samples["time_s"])
        return _differentiate(times_s, hold_latest(samples["time_s"], samples["bytes"], times_s + 1e-10), windows)
    return _differentiate(times_s, np.zeros(len(times_s)), windows)


def fit_windows_to_copies(run: Tables, purposes: Sequence[str], cuts_s: Sequence[float], max_width_s: float) -> Floats:
    """Return the edges of windows for Pangu's copies in the explicit model, which do not depend on the samples.

    Windows end where copying starts and stops, and at ``cuts_s``. They are equally wide in between.
    """
    active: list[Interval] = []
    samples_s = _sample_times_s(run, np.array([0.0, run.duration_s]))
    for purpose in purposes:
        totals = select_rows(run.columns("hardware.transferred"), purpose=purpose)
        if count_rows(totals):
            # Nothing had moved at the last sample before the first total.
            first_s = samples_s[samples_s < totals["time_s"][0]].max(initial=0.0)
            times_s, has_moved = np.append(first_s, totals["time_s"]), np.diff(totals["bytes"], prepend=0) > 0
            active += zip(times_s[:-1][has_moved].tolist(), times_s[1:][has_moved].tolist(), strict=True)
    active = merge_intervals(active)
    width_s = min(max_width_s, sum(end_s - start_s for start_s, end_s in active) / _MIN_COPY_WINDOWS)
    edges_s = [0.0, run.duration_s]
    # A pause that is shorter than a window does not end a stretch of copying.
    for start_s, padded_end_s in merge_intervals([(start_s, end_s + width_s) for start_s, end_s in active]):
        end_s = padded_end_s - width_s
        inner_cuts_s = sorted(cut_s for cut_s in cuts_s if start_s < cut_s < end_s)
        for first_s, last_s in pairwise([start_s, *inner_cuts_s, end_s]):
            edges_s += np.linspace(first_s, last_s, max(1, round((last_s - first_s) / width_s)) + 1).tolist()
    return np.unique(np.round(edges_s, 9))


def _sum_finished(facts: Mapping[str, Column], times_s: Floats) -> Floats:
    """Return the total ``size_bytes`` of the facts before each of ``times_s``."""
    amounts = np.zeros(len(times_s))
    if facts:
        ends_s, sizes = peek(facts, "time_s"), peek(facts, "size_bytes")
        for block in split_into_blocks(len(ends_s)):
            amounts += np.bincount(locate_windows(ends_s[block], times_s) + 1, sizes[block], len(times_s))
    return np.cumsum(amounts)


def _differentiate(times_s: Floats, totals: Floats, windows: Floats) -> Floats:
    # A run that ended early has no progress after its last sample.
    rates: Floats = np.diff(np.interp(windows, times_s, np.maximum.accumulate(totals))) / np.diff(windows)
    return rates
