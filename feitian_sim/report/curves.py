"""Curves: the time series of a run, for the console's plots and the counter tracks of a trace file."""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Iterator, Mapping
from contextlib import suppress
from dataclasses import dataclass

import numpy as np

from feitian_sim.experiments.answer.withheld import COPY_TIMES, THROUGHPUTS
from feitian_sim.kernel import Unfinished
from feitian_sim.kernel.columns import select
from feitian_sim.kernel.metric import rows as rows_with
from feitian_sim.kernel.request_bins import BIN_SUFFIX, binned_kinds, weights, with_bins
from feitian_sim.kernel.shortfall import find_shortfall, read_shortfalls
from feitian_sim.kernel.tables import Column
from feitian_sim.report import series
from feitian_sim.report.byte_rates import align_to_samples, copy_rate
from feitian_sim.report.latency_samples import LatencySample, sample_latencies, trace_percentile
from feitian_sim.report.machine_views import STATES, Changes, states
from feitian_sim.report.redundancy_levels import trace_redundancy
from feitian_sim.report.series import Floats
from feitian_sim.report.stored_run import NotRecorded, StoredRun, failed

#: Target number of requests per window for rates and latencies, and the limits on the number of windows.
_WINDOW_REQUESTS = 20
_MIN_WINDOWS, _MAX_WINDOWS = 60, 240
#: Maximum number of points of a curve. A longer curve is downsampled to the maximum of each window.
_MAX_POINTS = 1200
_SHORT_CHUNKS, _SHORT_STRIPES = "Chunks with missing replicas", "Stripes and chunks with missing pieces"
_FIRST = ("Machines in trouble", "Requests failed", _SHORT_CHUNKS, _SHORT_STRIPES, "Slowest request")
#: Requests to a CPU. Their facts do not name a load.
_PLAIN_REQUEST = "hardware.request"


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


def _loads(run: StoredRun) -> Iterator[tuple[str, Column, Column, Column, Column, LatencySample]]:
    """Yield (label, start times, end times, failure flags, mask, latencies) for the ended requests of each workload.

    The mask selects the workload's rows in the table of unfinished work.
    """
    kinds_of_load = Counter(requests.load for requests in run.requests)
    ends_as, loads = (column.astype(object) for column in run.columns(Unfinished.kind, "ends_as", "load"))
    for load, kind, rows in run.requests:
        label = load if kinds_of_load[load] == 1 else f"{load} ({kind})"
        start_s, end_s = run.columns(kind, "start_s", "time_s")
        sample = sample_latencies(run.tables, kind, select(run.facts[kind], np.isin(np.arange(len(end_s)), rows)))
        yield (
            label,
            start_s[rows],
            end_s[rows],
            failed(run.facts[kind])[rows],
            (ends_as == kind) & (loads == load),
            sample,
        )
    if _PLAIN_REQUEST in run.facts:
        start_s, end_s = run.columns(_PLAIN_REQUEST, "arrived_s", "time_s")
        sample = sample_latencies(run.tables, _PLAIN_REQUEST, run.facts[_PLAIN_REQUEST], "arrived_s")
        yield _PLAIN_REQUEST, start_s, end_s, failed(run.facts[_PLAIN_REQUEST]), ends_as == _PLAIN_REQUEST, sample


def _requests(run: StoredRun) -> Iterator[Curves]:
    edges = _edges(run)
    widths_s = np.diff(edges)
    ended, errors, slowest, medians, in_flight = {}, {}, {}, {}, {}
    open_s, open_counts = run.columns(Unfinished.kind, "start_s", "count")
    for label, start_s, end_s, is_failed, is_open, sample in _loads(run):
        ended[label] = series.counts(end_s[~is_failed], edges) / widths_s
        errors[label] = series.counts(end_s[is_failed], edges) / widths_s
        medians[label] = trace_percentile(sample, edges, 50).y
        # A request that had not ended counts at the end of the run, with its age.
        all_end_s = np.append(end_s, np.full(int(is_open.sum()), run.duration_s))
        all_start_s = np.append(start_s, open_s[is_open])
        slowest[label] = np.fmax(
            series.window_largest(all_end_s, all_end_s - all_start_s, edges),
            trace_percentile(sample, edges, 100).y,
        )
        steps = np.concatenate([np.ones(len(end_s)), open_counts[is_open], -np.ones(len(end_s))])
        in_flight[label] = series.peaks(np.append(all_start_s, end_s), steps, edges)
    for kind in binned_kinds(run.facts):
        binned = with_bins(run.tables, edges)
        for label in sorted(set(run.facts[kind + BIN_SUFFIX]["load"])):
            own = rows_with(binned.columns(kind), load=label)
            end_s, took_s, is_failed, counts = own["time_s"], own["time_s"] - own["start_s"], failed(own), weights(own)
            ended[label] = series.counts(end_s, edges, counts * ~is_failed) / widths_s
            served = series.Series(edges, np.append(ended[label], 0.0))
            served = series.add_sampling_error(served, select(own, ~is_failed), "weight")
            if served.low is not None and served.high is not None:
                ended[f"{label}, 95 % low"] = served.low[:-1]
                ended[f"{label}, 95 % high"] = served.high[:-1]
            errors[label] = series.counts(end_s, edges, counts * is_failed) / widths_s
            sample = sample_latencies(binned, kind, own)
            medians[label] = trace_percentile(sample, edges, 50).y
            slowest[label] = trace_percentile(sample, edges, 100).y
            # The mean, by Little's law: histograms do not show the peak.
            in_flight[label] = series.counts(end_s, edges, counts * took_s) / widths_s
    yield Curves("Requests served", "/s", edges[:-1], ended)
    yield Curves("Requests failed", "/s", edges[:-1], {label: y for label, y in errors.items() if y.any()})
    yield Curves("Slowest request", "s", edges[:-1], slowest, is_log=True)
    yield Curves("Median latency", "s", edges[:-1], medians, is_log=True)
    yield Curves("Requests in flight", "", edges[:-1], in_flight)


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
