"""Warm-up: the part at the start of a run that statistics leave out, as given or as found by MSER-5.

MSER-5 (White, Simulation 69, 1997) detects the initial transient of a series: it drops the number of leading batches of
five values that minimises the standard error of the mean of the rest. The series is the number of completions in each of
a thousand windows: operations of Pangu's clients and requests of other loads.
"""

from collections.abc import Sequence

import numpy as np

from feitian_sim.kernel.measures.metric import Tables
from feitian_sim.kernel.measures.request_bins import get_weights, with_bins
from feitian_sim.kernel.measures.request_latency import find_load_periods
from feitian_sim.scenario.model import Scenario

_WINDOWS = 1000
_BATCH = 5
_COMPLETED = ("pangu.operation", "hardware.request")


def sample_times_ns(scenario: Scenario) -> list[int]:
    """Return the sampling times before the end of a run, in ascending order.

    There is one sample every ``sample_every``, one at each possible end of the warm-up, so that totals after the
    warm-up are exact, and one where utilisation is measured from.
    """
    return sorted(
        {*range(0, scenario.duration, scenario.sampling_ns), *list_warmup_ends_ns(scenario), find_busy_start_ns(scenario)}
    )


def find_start_ns(load: object) -> int:
    """Return the time from which a load may start operations."""
    return getattr(load, "start", 0) + getattr(load, "warm", 0)


def find_busy_start_ns(scenario: Scenario) -> int:
    """Return the time from which utilisation is measured: the end of the warm-up, or the start of the first load."""
    first_ns = min(map(find_start_ns, scenario.request_loads), default=0)
    return first_ns if scenario.warmup < first_ns < scenario.duration else scenario.warmup


def list_warmup_ends_ns(scenario: Scenario) -> list[int]:
    """Return the times at which the warm-up may turn out to end."""
    ends_ns = [scenario.warmup]
    if scenario.warmup_rule == "mser-5":
        ends_ns += [scenario.duration * window // _WINDOWS for window in range(0, _WINDOWS // 2 + 1, _BATCH)]
    return [end_ns for end_ns in ends_ns if scenario.warmup <= end_ns < scenario.duration]


def detect_warmup_s(tables: Tables, min_s: float) -> float:
    """Return the MSER-5 warm-up of a run in seconds, at least ``min_s``; ``min_s`` if nothing completed."""
    edges = np.linspace(0.0, tables.duration_s, _WINDOWS + 1)
    tables = with_bins(tables, edges)
    times = np.concatenate([tables.read_column(kind, "time_s") for kind in _COMPLETED])
    if not len(times):
        return min_s
    counts = np.concatenate([get_weights(tables.columns(kind)) for kind in _COMPLETED])
    series, _ = np.histogram(times, bins=_WINDOWS, range=(0.0, tables.duration_s), weights=counts)
    # The idle time after the loads would be the steadiest part.
    series = series[edges[:-1] < find_load_periods(tables)[-1][1]]
    return max(min_s, float(edges[mser5(series.tolist())]))


def mser5(values: Sequence[float]) -> int:
    """Return the number of leading values that MSER-5 classifies as warm-up, a multiple of five.

    The second half is not searched, because a minimum there means that the series is too short.
    """
    batches = np.array(values[: len(values) // _BATCH * _BATCH], dtype=np.float64).reshape(-1, _BATCH).mean(axis=1)
    if len(batches) < 4:
        return 0
    errors = [float(np.var(batches[first:])) / (len(batches) - first) for first in range(len(batches) // 2 + 1)]
    return _BATCH * int(np.argmin(errors))
