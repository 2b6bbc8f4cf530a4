"""The oracle "the delivered load follows the stated curve".

The stated rate is computed here from the keys as the guide defines them, without the simulator's curves and drivers. It
is compared with the starts of the requests that clients report, in every span between two points of a grid.

Batched runs that sample their requests are left out.
"""

import math
from collections.abc import Iterator
from itertools import combinations
from pathlib import Path
from typing import Any, NamedTuple

import numpy as np
from scipy.stats import poisson

from feitian_sim.kernel import SECOND
from feitian_sim.kernel.measures.metric import Floats, select_rows
from feitian_sim.kernel.measures.request_bins import get_weights, with_bins
from feitian_sim.kernel.measures.request_latency import collect_dropped_arrivals, read_load_names
from feitian_sim.kernel.settings.data_files import find_data_file
from feitian_sim.kernel.units import parse_duration
from feitian_sim.scenario import build
from feitian_sim.scenario.lint.loads import load_names
from tests.tools.accuracy import sections
from tests.tools.accuracy.differential import models_of
from tests.tools.accuracy.load_scenarios import READY_S, TRACE_TIMES_S, TRACES
from tests.tools.accuracy.trial import TOLERANCES, Finding, Run, Trial

_KINDS_BY_FACT = {
    "pangu.operation": ("write", "read", "append", "mix", "online", "block-trace", "log-history", "block-history"),
    "history.invoked": ("file-history", "table-history", "object-history", "nuwa-history", "dashboard-history"),
    "workloads.request": ("fuxi-jobs", "fuxi-trace", "flows", "requests", "lock"),
    "rds.transaction": ("rds-oltp", "rds-bank", "rds-append", "rds-rows"),
    "oss.operation": ("objects", "object-trace"),
    "ecs.instance_requested": ("ecs-instances", "ecs-trace"),
    "ecs.packing": ("instance-packing",),
    "fuxi.service_request": ("fuxi-service",),
    "ots.operation": ("ycsb",),
    "odps.statement": ("odps-queries",),
    "ace.page": ("web",),
    "nuwa.operation": ("nuwa",),
    "kuafu.call": ("rpc",),
    "zhongkui.attempt": ("attack",),
    "zhongkui.key_rotated": ("key-rotation",),
    "invalid_requests.answered": ("invalid-requests",),
    "workloads.vacating_started": ("maintenance",),
}
#: By kind of load: the fact that reports each of its requests once.
REQUEST_FACTS = {kind: fact for fact, kinds in _KINDS_BY_FACT.items() for kind in kinds}
#: These are in no table, so they take a run of their own.
_DETAIL_FACTS = ("history.invoked", "invalid_requests.answered", "workloads.vacating_started")
#: Sequences of unequal steps, whose keys imply no rate. They must only run, and not before their start.
_WITHOUT_RATE = ("log-history", "block-history", "instance-packing", "invalid-requests", "maintenance")
_PANGU_SETUP_OPS = ("create", "open", "make-directory", "block-map", "block-preload")
_GRID_SPANS = 18
_INTEGRATION_STEPS = 100_000
#: The probability that a Poisson count is outside its limits. A campaign compares about 50,000 counts.
_FALSE_ALARM = 1e-7
#: The time that a load may take to prepare on a service that is ready.
_PREPARATION_S = 0.5


class _Requests(NamedTuple):
    """Each row is ``counts`` requests that started within ``spread_s`` of ``start_s``."""

    start_s: Floats
    spread_s: Floats
    counts: Floats
    mean_latency_s: float = 0.0
    max_latency_s: float = 0.0

    def count_between(self, from_s: float, until_s: float) -> tuple[float, float]:
        """Return the fewest and the most requests that can have started in a span."""
        first_s = self.start_s - self.spread_s
        last_s = self.start_s + self.spread_s
        is_inside = (first_s >= from_s) & (last_s < until_s)
        overlaps = (last_s >= from_s) & (first_s < until_s)
        return float(self.counts[is_inside].sum()), float(self.counts[overlaps].sum())


def check_load_curve(trial: Trial) -> Iterator[Finding]:
    """Yield each load whose requests do not start as its keys say, in any model."""
    loads = sections.loads_of(trial.scenario)
    for load, name in zip(loads, load_names(loads), strict=True):
        for model in models_of(trial.scenario) if load.kind in REQUEST_FACTS else ():
            run = trial.run(model)
            # A sample of the requests says too little about short spans. The oracle sample-sizes covers it.
            is_sampled = run.metrics.get("pangu.simulated_time_ratio", 1) < 1
            if not is_sampled and (deviation := _find_deviation(run, load, name)):
                yield f"a load of kind {load.kind} is not delivered as stated", " ".join((*model, f"{name}:", deviation))


def _find_deviation(run: Run, load: Any, name: str) -> str:
    requests = _collect_requests(run, load, name)
    if early := requests.count_between(-math.inf, load.start / SECOND - 1e-6)[0]:
        return f"{early:.0f} requests before its start"
    if requests.counts.sum() > _find_limit(load):
        return f"{requests.counts.sum():.0f} requests, with a limit of {_find_limit(load)}"
    if getattr(load, "arrival", None):
        return _compare_counts(run, load, name, requests)
    if not len(requests.counts):
        return "no request"
    # All other loads wait for the platform, so a fault rightly slows them.
    if load.kind in _WITHOUT_RATE or run.loaded.scenario.faults:
        return ""
    if load.is_closed or load.kind == "key-rotation":
        # Clients that wait longer than they think have no stated rate. The oracle littles-law covers them.
        return _compare_counts(run, load, name, requests) if _find_pause_s(load) > requests.max_latency_s else ""
    return _compare_trace(load, requests) if _has_known_trace(load) else ""


def _collect_requests(run: Run, load: Any, name: str) -> _Requests:
    """Return the requests that have ended, are unfinished, or were dropped with a report."""
    kind = REQUEST_FACTS[load.kind]
    if kind in _DETAIL_FACTS:
        return _record_requests(run, kind, name)
    tables = run.result.tables
    ended = with_bins(tables).columns(kind)
    if ended:
        is_own = np.full(len(ended["time_s"]), True) if load.kind == "key-rotation" else read_load_names(ended) == name
        if kind == "pangu.operation":
            is_own &= ~np.isin(ended["op"].astype(str), _PANGU_SETUP_OPS)
        ended = {key: column[is_own] for key, column in ended.items()}
    parts = [ended, select_rows(collect_dropped_arrivals(tables), load=name)]
    if kind != "ecs.instance_requested" and (unfinished := select_rows(tables.columns("run.unfinished"), load=name)):
        parts.append({"start_s": np.repeat(unfinished["start_s"], unfinished["count"])})
    columns = [np.zeros((3, 0))]
    for part in filter(None, parts):
        start_s = part["start_s" if "start_s" in part else "time_s"]
        columns.append(np.array(np.broadcast_arrays(start_s, part.get("spread_s", 0.0), part.get("weight", 1.0))))
    start_s, spread_s, counts = np.hstack(columns)
    if not len(ended.get("start_s", ())):
        return _Requests(start_s, spread_s, counts)
    latencies_s = ended["time_s"] - ended["start_s"]
    mean_latency_s = float(np.average(latencies_s, weights=get_weights(ended)))
    return _Requests(start_s, spread_s, counts, mean_latency_s, float(latencies_s.max()))


def _record_requests(run: Run, kind: str, name: str) -> _Requests:
    times_s = []

    def record(now_ns: int, fact: Any) -> None:
        # Operations that prepare a history have negative numbers.
        if getattr(fact, "load", name) == name and getattr(fact, "number", 0) >= 0:
            times_s.append(now_ns / SECOND)

    build(run.loaded, subscribe=lambda bus: bus.subscribe(kind, record)).run()
    return _Requests(np.array(times_s), np.zeros(len(times_s)), np.ones(len(times_s)))


def _find_start_s(load: Any) -> float:
    return float(load.start + getattr(load, "warm", 0) + getattr(load, "settle", 0)) / SECOND


def _has_known_trace(load: Any) -> bool:
    return any(Path(file.name).parent == TRACES for file in load.data_files())


def _find_limit(load: Any) -> float:
    if hasattr(load, "operations") and load.kind not in _WITHOUT_RATE:
        return float(load.operations * load.clients)
    return min(getattr(load, "limit", None) or math.inf, len(TRACE_TIMES_S) if _has_known_trace(load) else math.inf)


def _find_pause_s(load: Any) -> float:
    """Return the stated time from a client's answer to its next request; 0 unless that is constant."""
    values = load.model_dump(mode="json", include={"think", "lifetime" if load.kind == "ecs-instances" else "every"})
    pauses = list(filter(None, values.values()))
    return sum(map(parse_duration, pauses)) / SECOND if all(isinstance(pause, str) for pause in pauses) else 0.0


def _count_clients(run: Run, load: Any) -> int:
    servers = len(run.datacenter.machines)
    if load.kind == "rpc":
        clients = load.callers.per_machine * len(load.callers.machines or range(servers))
    elif getattr(load, "clients_per_server", None):
        clients = round(load.clients_per_server * servers)
    else:
        clients = getattr(load, "clients", 1)
    return int(clients * getattr(load, "outstanding", 1))


def _ramp(times_s: Floats, from_ns: int, rise_ns: int) -> Floats:
    return np.clip((times_s * SECOND - from_ns) / max(rise_ns, 1), 0, 1)


def _compute_open_rates(run: Run, load: Any, times_s: Floats) -> Floats:
    factors = np.ones(len(times_s))
    for stage in load.stages:
        factors += (stage.factor - factors) * _ramp(times_s, stage.at, stage.rise)
    if load.day is not None:
        daily = np.array(load.day.factors)
        if load.day.file is not None:
            file = find_data_file(load.day.file, run.loaded.base_dir, run.loaded.data_dirs)
            daily = np.loadtxt(file, delimiter=",", skiprows=1, usecols=1)
        days = times_s * SECOND / load.day.length
        factors *= np.interp(days, np.arange(len(daily)) / len(daily), daily / daily.mean(), period=1)
    for crowd in load.crowds:
        falls_ns = crowd.at + crowd.rise + crowd.duration
        factors += (crowd.factor - 1) * (_ramp(times_s, crowd.at, crowd.rise) - _ramp(times_s, falls_ns, crowd.rise))
    return float(load.arrival.rate) * factors


def _compare_counts(run: Run, load: Any, name: str, requests: _Requests) -> str:
    """Describe the span whose count is furthest outside its limits, or return ""."""
    start_s = _find_start_s(load)
    end_s = run.result.tables.duration_s
    if requests.counts.sum() == _find_limit(load):
        end_s = float(requests.start_s.max())
    # A load waits for its service. But a spike must not get lost in that wait without a warning.
    from_s = max(start_s, min(READY_S, requests.start_s.min(initial=math.inf)))
    spikes_s = [(crowd.at / SECOND, crowd.end_ns / SECOND) for crowd in getattr(load, "crowds", ())]
    edges_s = [*np.linspace(from_s, end_s, _GRID_SPANS + 1), *np.ravel(spikes_s)]
    spans_s = list(combinations(sorted(edge_s for edge_s in edges_s if from_s <= edge_s <= end_s), 2))
    if not any(warning.startswith(f"workload {name} started") for warning in run.result.warnings):
        spans_s += [span_s for span_s in spikes_s if load.start / SECOND <= span_s[0] and span_s[1] <= end_s]

    times_s, step_s = np.linspace(0, end_s, _INTEGRATION_STEPS, retstep=True)
    arrival = getattr(load, "arrival", None)
    if arrival is None:
        clients = _count_clients(run, load)
        active = np.ceil(clients * _ramp(times_s, round(from_s * SECOND), getattr(load, "ramp", 0)))
        rates = active / (_find_pause_s(load) + requests.mean_latency_s)
    else:
        rates = _compute_open_rates(run, load, times_s)
    rates[times_s * SECOND >= (getattr(load, "stop", None) or math.inf)] = 0
    stated = np.diff(np.interp(np.reshape(spans_s, (-1, 2)), times_s, np.cumsum(rates) * step_s)).ravel()

    if arrival is not None and arrival.kind == "poisson":
        low, high = poisson.interval(1 - _FALSE_ALARM, stated + 1e-6)
    else:
        # Each client, or the one stream of arrivals, can be a request off at either end of a span.
        slack = 2 * clients + TOLERANCES["throughput"] * stated if arrival is None else 2 + 0.02 * stated
        low = stated - slack
        high = stated + slack
    fewest, most = np.reshape([requests.count_between(*span_s) for span_s in spans_s], (-1, 2)).T
    excess = np.maximum(low - most, fewest - high)
    if excess.max(initial=0) <= 0:
        return ""
    worst = int(excess.argmax())
    span = "from {:.4g} s to {:.4g} s".format(*spans_s[worst])
    return f"{most[worst]:.0f} requests {span}, where {stated[worst]:.1f} are stated"


def _compare_trace(load: Any, requests: _Requests) -> str:
    delivered_s = np.sort(requests.start_s)
    from_s = max(_find_start_s(load), min(READY_S, delivered_s[0]))
    stated_s = from_s + getattr(load, "time_scale", 1) * np.array(TRACE_TIMES_S[: int(_find_limit(load))])
    if len(delivered_s) == len(stated_s) and np.allclose(delivered_s, stated_s, atol=_PREPARATION_S):
        return ""
    return f"requests at {delivered_s.round(1).tolist()} s, where {stated_s.round(1).tolist()} s are stated"
