"""Curves: the time series of a run, for the console's plots and the counter tracks of a trace file."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping
from contextlib import suppress
from dataclasses import dataclass
from typing import TYPE_CHECKING

import numpy as np

from feitian_sim.experiments.answer.requests import collect_loads
from feitian_sim.experiments.answer.withheld import COPY_TIMES, THROUGHPUTS
from feitian_sim.kernel.measures.columns import select
from feitian_sim.kernel.measures.request_bins import binned_kinds
from feitian_sim.kernel.measures.shortfall import find_shortfall, read_shortfalls
from feitian_sim.kernel.measures.tables import Column
from feitian_sim.report.data import series
from feitian_sim.report.data.byte_rates import align_to_samples, copy_rate
from feitian_sim.report.data.latency_samples import LatencySample, trace_percentile
from feitian_sim.report.data.machine_views import STATES, Changes, states
from feitian_sim.report.data.redundancy_levels import trace_redundancy
from feitian_sim.report.data.run_curves import trace_rate
from feitian_sim.report.data.series import Floats
from feitian_sim.report.data.stored_run import NotRecorded, StoredRun

if TYPE_CHECKING:
    from feitian_sim.runtime.load_requests import LoadRequests

#: Target number of requests per window for rates and latencies, and the limits on the number of windows.
_WINDOW_REQUESTS = 20
_MIN_WINDOWS, _MAX_WINDOWS = 60, 240
#: Maximum number of points of a curve. A longer curve is downsampled to the maximum of each window.
_MAX_POINTS = 1200
_SHORT_CHUNKS, _SHORT_STRIPES = "Chunks degraded", "Stripes and chunks degraded"
_FIRST = ("Machines in trouble", "Requests failed", _SHORT_CHUNKS, _SHORT_STRIPES, "Max latency")


@dataclass(frozen=True, slots=True)
class Curves:
    """The curves of one plot. Each value applies until the next timestamp; missing values are NaN."""

    title: str
    #: ``s``, ``B/s``, ``/s``, ``%``, or empty for a count.
    unit: str
    times_s: Floats
    values: Mapping[str, Floats]
    is_log: bool = False


def curves_of(run: StoredRun) -> list[Curves]:
    """Return the plots of a run, with plots of failures and damage first. All-zero plots are omitted."""
    found: list[Curves] = []
    shortfalls = read_shortfalls(run.tables)
    for source in _SOURCES:
        if find_shortfall(shortfalls, *_SHOWN.get(source, ())) is not None:
            continue
        with suppress(NotRecorded):
            found += [
                _reduced(curves, run) for curves in source(run) if any(np.nansum(y) for y in curves.values.values())
            ]
    return sorted(found, key=lambda curves: _FIRST.index(curves.title) if curves.title in _FIRST else len(_FIRST))


def _edges(run: StoredRun) -> Floats:
    count = sum(len(requests.rows) for requests in run.requests) // _WINDOW_REQUESTS
    return np.linspace(0, run.duration_s, min(max(count, _MIN_WINDOWS), _MAX_WINDOWS) + 1)


def _reduced(curves: Curves, run: StoredRun) -> Curves:
    if len(curves.times_s) <= _MAX_POINTS:
        return curves
    edges = np.linspace(0, run.duration_s, _MAX_POINTS + 1)
    values = {
        label: np.fmax(series.window_largest(curves.times_s, y, edges), series.held(curves.times_s, y, edges[:-1]))
        for label, y in curves.values.items()
    }
    return Curves(curves.title, curves.unit, edges[:-1], values, curves.is_log)


def _levels(title: str, steps: Mapping[str, tuple[Floats, Floats]]) -> Curves:
    """Build running counts from ``steps``, which maps each label to the times and sizes of its changes."""
    times_s = np.unique(np.concatenate([[0.0], *(at_s for at_s, _ in steps.values())]))
    values = {
        label: np.cumsum(np.bincount(np.searchsorted(times_s, at_s), sizes, len(times_s)), dtype=np.float64)
        for label, (at_s, sizes) in steps.items()
    }
    return Curves(title, "", times_s, values)


def _in_category(changes: Changes, category: int) -> tuple[Floats, Floats]:
    """Return when the number of machines in ``category`` changes, and by how much."""
    is_in = (changes.values == category).astype(np.float64)
    was_in = np.where(np.diff(changes.places, prepend=-1) == 0, np.roll(is_in, 1), 0)
    moves = is_in != was_in
    return changes.times_s[moves], (is_in - was_in)[moves]


def _machines(run: StoredRun) -> Iterator[Curves]:
    changes = states(run)
    steps = {STATES[code].label: _in_category(changes, code) for code in range(len(STATES) - 1, 0, -1)}
    yield _levels("Machines in trouble", {label: moves for label, moves in steps.items() if len(moves[0])})


def _requests(run: StoredRun) -> Iterator[Curves]:
    edges = _edges(run)
    kinds = [*dict.fromkeys(requests.kind for requests in run.requests), *binned_kinds(run.facts)]
    served: dict[str, Floats] = {}
    errors, slowest, medians, in_flight = {}, {}, {}, {}
    for load, _, requests in collect_loads(run.tables, kinds, edges.tolist()):
        outcomes = requests.count_rejections_as_failures()
        served.update(_trace_answers(load, outcomes, edges))
        errors[load] = trace_rate(outcomes, outcomes.failed, edges).y[:-1]
        sample = LatencySample.of(requests)
        medians[load] = trace_percentile(sample, edges, 50).y
        # A request that had not ended counts at the end of the run, with its age.
        longest_s = series.window_largest(requests.end_s, requests.end_s - requests.start_s, edges)
        slowest[load] = np.fmax(longest_s, trace_percentile(sample, edges, 100).y)
        in_flight[load] = _count_in_flight(requests, edges)
    yield Curves("Requests served", "/s", edges[:-1], served)
    yield Curves("Requests failed", "/s", edges[:-1], {label: y for label, y in errors.items() if y.any()})
    yield Curves("Max latency", "s", edges[:-1], slowest, is_log=True)
    yield Curves("p50 latency", "s", edges[:-1], medians, is_log=True)
    yield Curves("Requests in flight", "", edges[:-1], in_flight)


def _trace_answers(load: str, requests: LoadRequests, edges: Floats) -> Iterator[tuple[str, Floats]]:
    """Yield the labels and values of a load's answers per second, and of their sampling error if there is one."""
    answered = requests.answered
    rate = trace_rate(requests, answered, edges)
    if requests.weight is not None and requests.simulated is not None:
        bins = {"time_s": requests.end_s, "weight": requests.weight, "simulated": requests.simulated}
        rate = series.add_sampling_error(rate, select(bins, answered), "weight")
    for label, values in ((load, rate.y), (f"{load}, 95 % low", rate.low), (f"{load}, 95 % high", rate.high)):
        if values is not None:
            yield label, values[:-1]


def _count_in_flight(requests: LoadRequests, edges: Floats) -> Floats:
    """Return the peak in each window. Histograms do not show it, and get the mean by Little's law."""
    ended = ~requests.in_flight
    end_s = requests.end_s[ended]
    if requests.weight is not None:
        return series.counts(end_s, edges, requests.weights(ended) * requests.lasted_s(ended)) / np.diff(edges)
    steps = np.append(np.ones(len(requests.start_s)), -np.ones(len(end_s)))
    return series.peaks(np.append(requests.start_s, end_s), steps, edges)


def _by_label(times_s: Column, labels: Column, values: Column) -> tuple[Floats, dict[str, Floats]]:
    """Split a table of samples into one curve per label."""
    at_s = np.unique(times_s)
    return at_s, {
        str(label): series.held(times_s[labels == label], values[labels == label].astype(np.float64), at_s)
        for label in dict.fromkeys(labels.tolist())
    }


def _storage(run: StoredRun) -> Iterator[Curves]:
    at_s, levels = trace_redundancy(run.tables)
    short = {f"{level} missing": chunks for level, chunks in levels.items()}
    is_coded = run.columns("pangu.space", "coded_bytes")[0].any()
    yield Curves(_SHORT_STRIPES if is_coded else _SHORT_CHUNKS, "", at_s, short)
    edges = align_to_samples(run.tables, _edges(run))
    # A piece is made of several others: much more is read than is restored.
    purposes = {"repairs": "repair", "moves": "move", "read for repairs": "repair-read"}
    rates = {label: copy_rate(run.tables, purpose, edges) for label, purpose in purposes.items()}
    if np.allclose(rates["read for repairs"], rates["repairs"]):
        del rates["read for repairs"]
    yield Curves("Repair traffic", "B/s", edges[:-1], {label: y for label, y in rates.items() if y.any()})


def _alarms(run: StoredRun) -> Iterator[Curves]:
    fired_s, rules = run.columns("shennong.alarm_fired", "time_s", "rule")
    over_s, over_rules = run.columns("shennong.alarm_resolved", "time_s", "rule")
    steps = {}
    for rule in dict.fromkeys(rules.tolist()):
        up_s, down_s = fired_s[rules == rule], over_s[over_rules == rule] if len(over_s) else over_s
        steps[rule] = np.append(up_s, down_s), np.append(np.ones(len(up_s)), -np.ones(len(down_s)))
    yield _levels("Alarms firing", steps)


def _versions(run: StoredRun) -> Iterator[Curves]:
    first = dict(run.rows("dayu.role_listed", "role", "version"))
    running: dict[tuple[str, str], str] = {}
    steps: dict[str, list[tuple[float, int]]] = {}
    for time_s, machine, role, version, error in run.rows(
        "dayu.installed", "time_s", "machine", "role", "version", "error"
    ):
        now = "" if error or version == first.get(role) else f"{role.partition('.')[0]} {version}"
        for label, step in ((running.get((machine, role), ""), -1), (now, 1)):
            if label:
                steps.setdefault(label, []).append((time_s, step))
        running[machine, role] = now
    as_arrays = {label: np.array(found, dtype=np.float64) for label, found in steps.items()}
    yield _levels(
        "Processes with a new version", {label: (array[:, 0], array[:, 1]) for label, array in as_arrays.items()}
    )


def _jobs(run: StoredRun) -> Iterator[Curves]:
    at_s, waiting, running = run.columns("fuxi.queue", "time_s", "instances_waiting", "instances_running")
    values = {"running": running.astype(np.float64), "waiting": waiting.astype(np.float64)}
    yield Curves("Instances of jobs", "", at_s, values)


def _network(run: StoredRun) -> Iterator[Curves]:
    at_s, carried = _by_label(*run.columns("hardware.traffic", "time_s", "link_class", "bytes"))
    rates = {label: np.diff(y) / np.diff(at_s) for label, y in carried.items()}
    yield Curves("Traffic by class of link", "B/s", at_s[:-1], {label: y for label, y in rates.items() if y.any()})


_SOURCES: tuple[Callable[[StoredRun], Iterator[Curves]], ...] = (
    _machines,
    _versions,
    _storage,
    _alarms,
    _requests,
    _jobs,
    _network,
)
#: The values that a source's curves would show. It has none if a run withholds one of them.
_SHOWN: Mapping[Callable[[StoredRun], Iterator[Curves]], tuple[str, ...]] = {
    _storage: COPY_TIMES,
    _requests: THROUGHPUTS,
    _network: (*COPY_TIMES, *THROUGHPUTS),
}
