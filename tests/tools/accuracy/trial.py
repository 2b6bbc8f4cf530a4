"""Runs one scenario and its variants, and compares their results over seeds."""

import json
import math
import statistics
from collections.abc import Callable, Iterator, Mapping
from contextlib import nullcontext
from dataclasses import dataclass, field
from functools import cached_property
from time import process_time
from typing import Any, NamedTuple

import numpy as np
from scipy.stats import t as student

from feitian_sim.experiments.answer.withheld import is_tail_withheld
from feitian_sim.hardware import DataCenter
from feitian_sim.kernel import SECOND
from feitian_sim.kernel.measures.metric import PERCENTILES, AtLeast, Column, select_rows
from feitian_sim.kernel.measures.request_bins import get_weights, with_bins
from feitian_sim.kernel.measures.request_latency import compute_per_active_s, request_latencies, select_within
from feitian_sim.kernel.measures.shortfall import find_shortfall
from feitian_sim.pangu.metrics.periods import RepairRequests
from feitian_sim.pangu.metrics.recovery import find_repair_periods_s
from feitian_sim.scenario import build
from feitian_sim.scenario.lint.batched_limits import select_simulated_loads
from feitian_sim.scenario.load import Loaded, load_text
from feitian_sim.scenario.metrics import build_metric_table
from feitian_sim.scenario.platform.requests import is_load_withheld
from feitian_sim.scenario.platform.wiring import RunResult
from tests.tools.accuracy.meter import Meter

#: A cause, which has no numbers and groups findings, and its details.
Finding = tuple[str, str]
#: Overrides, as for ``--set``.
Settings = tuple[str, ...]

#: By class of quantity. Fill and outcomes (1 or 0, averaged over seeds) differ absolutely, the others relatively.
TOLERANCES = {"duration": 0.15, "throughput": 0.15, "p50": 0.15, "p99": 0.30, "fill": 0.03, "outcome": 0.0}
#: The classes of quantities of the batched model of Fuxi, with their metrics.
COMPLETIONS = {
    f"{statistic} completion time": f"fuxi.job_completion_s.{statistic}" for statistic in ("mean", "p50", "p95")
}
#: The classes of quantities that are compared while a repair saturates the hardware, with their tolerances.
IN_REPAIR = {"repair time": 0.15, "throughput in repair": 0.15}
#: The percentiles of each load among the requests that the run attributes to a repair.
LATENCY_IN_REPAIR = {"p50 in repair": 0.30, "p99 in repair": 0.30}
#: Those that are compared for jobs that move data: the time of each job, and of a repair beside them.
BESIDE_JOBS = {"job time": 0.25, "repair time": 0.25}
#: The utilisation by clients up to which the tolerances apply.
MAX_BUSY = 0.7
#: A difference is reported after at least and at most so many seeds, if chance would give it less often than this.
MIN_SEEDS, MAX_SEEDS, _SIGNIFICANCE = 3, 6, 0.02
#: The requests that a percentile needs.
_MIN_REQUESTS = {"p50": 30, "p99": 150}
#: A percentile is compared if the ends of its 95 % interval are within this factor.
_MAX_STEP = 10
_DURATIONS = (
    "pangu.restore_after_detection_s", "pangu.time_at_risk_s", "pangu.drain_s.max", "pangu.balancing_s",
    "fuxi.job_completion_s.mean", "odps.statement_s.mean", "ecs.start_s.mean", "ecs.outage_s.max", "dayu.rollout_s.max",
    "rds.failover_s.max",
)  # fmt: skip
#: The throughputs of copies, each with the duration that it is divided by.
_COPY_DURATIONS = {"bytes repaired": "pangu.restore_after_detection_s", "bytes moved": "pangu.drain_s.max"}
_FILLS = ("pangu.used_max_ratio", "pangu.used_min_ratio", "pangu.used_p50_ratio")
_OUTCOMES = ("pangu.chunks_lost", "pangu.operations_failed_count")
_MAX_INTERVALS = 60


@dataclass(frozen=True)
class Run:
    """A finished run. Only the scenario's own run and its explicit variant have a ``meter``."""

    loaded: Loaded
    result: RunResult
    datacenter: DataCenter
    meter: Meter | None
    cpu_s: float

    @cached_property
    def metrics(self) -> dict[str, float]:
        """All metrics, by name."""
        return self.result.metrics

    @property
    def is_overloaded(self) -> bool:
        """Whether open loads keep a resource busier than :data:`MAX_BUSY`, where latencies have no stable value."""
        is_open = any(getattr(load, "arrival", None) for load in self.loaded.scenario.load)
        return is_open and any(busy > MAX_BUSY for name, busy in self.metrics.items() if ".busiest_" in name)

    @cached_property
    def quantities(self) -> dict[tuple[str, str], float]:
        """The results that users act on, by class (see :data:`TOLERANCES` and :data:`COMPLETIONS`) and name."""
        metrics, scenario = self.metrics, self.loaded.scenario
        values = dict(self._pangu_loads()) | dict(self._measure_repair()) | dict(self._measure_latency_in_repair())
        values |= {("duration", name): metrics[name] for name in _DURATIONS if metrics.get(name)}
        values |= {(quantity, "jobs"): metrics[name] for quantity, name in COMPLETIONS.items() if name in metrics}
        if jobs := select_rows(self.result.tables.columns("fuxi.app_ended"), ok=True):
            values |= {
                ("job time", str(job)): float(ran_s) for job, ran_s in zip(jobs["app"], jobs["ran_s"], strict=True)
            }
        values |= {("fill", name): metrics[name] for name in _FILLS if name in metrics}
        if scenario.pangu is not None:
            values |= {("outcome", name): float(metrics.get(name, 0) > 0) for name in _OUTCOMES}
        for name, duration in _COPY_DURATIONS.items():
            # Unfinished copies have no duration, but a speed.
            if duration_s := metrics.get(duration):
                values["throughput", name] = metrics.get(f"pangu.{name.removeprefix('bytes ')}_bytes", 0) / duration_s
        table = build_metric_table(scenario.measured, scenario.known_load_kinds)
        for name, value in metrics.items():
            metric, statistic = table.split(name)
            if not metric.headline or name.startswith(("pangu.", "hardware.")):
                continue
            if statistic and metrics.get(f"{metric.id}.count", 0) >= _MIN_REQUESTS.get(statistic, math.inf):
                values[statistic, metric.id] = value
            elif statistic is None and metric.category in ("loss", "failure"):
                values["outcome", name] = float(value > 0)
            elif statistic is None and metric.category == "rate":
                values["throughput", name] = value
        return {key: value for key, value in values.items() if not self.withholds(*key)}

    def withholds(self, quantity: str, name: str) -> bool:
        """Whether the run withholds one of its :attr:`quantities`, which then is unknown rather than 0."""
        shortfalls = self.result.shortfalls
        if quantity == "job time":
            name = "fuxi.job_completion_s.mean"
        op, is_of_load, load = name.partition("s of load ")
        if quantity in LATENCY_IN_REPAIR:
            return find_shortfall(shortfalls, f"pangu.repair_{op}_latency_s.{quantity.split()[0]}") is not None
        if is_of_load:
            # The run reports all latencies behind such a backlog as lower bounds.
            if quantity in ("p50", "p99") and self.result.tables.count("run.shortened_backlog"):
                return True
            return is_load_withheld(shortfalls, load, op) or (quantity == "p99" and is_tail_withheld(shortfalls, op))
        return find_shortfall(shortfalls, _COPY_DURATIONS.get(name, name)) is not None

    def _measure_repair(self) -> Iterator[tuple[tuple[str, str], float]]:
        """Yield the time of the repairs, also if some data is lost, and the throughput of each load while both run."""
        tables = self.result.tables
        periods_s = np.minimum(find_repair_periods_s(tables), tables.duration_s)
        if not len(periods_s):
            return
        yield ("repair time", "pangu.restore_after_detection_s"), float(np.diff(periods_s).sum())
        for name, load in select_simulated_loads(self.loaded.scenario).items():
            active_s = periods_s.clip(load.start / SECOND, (load.stop or math.inf) / SECOND)
            if span_s := float(np.diff(active_s).sum()):
                ended = with_bins(tables, active_s.ravel()).select_after_warmup("pangu.operation", load=name, ok=True)
                size_bytes = float(np.sum(select_within(ended, active_s).get("size_bytes", 0)))
                yield ("throughput in repair", f"{load.kind}s of load {name}"), size_bytes / span_s

    def _measure_latency_in_repair(self) -> Iterator[tuple[tuple[str, str], float]]:
        """Yield the percentiles of ``pangu.repair_read_latency_s`` and its twin for writes, for each load by itself."""
        repairs = RepairRequests(self.result.tables)
        for name, load in select_simulated_loads(self.loaded.scenario).items() if len(repairs.periods_s) else ():
            latencies = request_latencies(
                repairs.tables, "pangu.operation", load.kind, is_included=repairs.is_included, op=load.kind, load=name
            )
            if latencies is not None:
                for statistic in _list_stable_percentiles(latencies.ended, latencies.weights):
                    key = f"{statistic} in repair", f"{load.kind}s of load {name}"
                    yield key, latencies.quantile(PERCENTILES[statistic])

    def _pangu_loads(self) -> Iterator[tuple[tuple[str, str], float]]:
        """Yield the throughput and latency of each load by itself: a total hides small requests behind large ones."""
        tables = self.result.tables
        facts = with_bins(tables).select_after_warmup("pangu.operation")
        for load in dict.fromkeys(facts["load"].tolist()) if facts else ():
            for op in ("read", "write") if load else ():
                own = (facts["load"] == load) & (facts["op"] == op) & facts["ok"]
                latencies_s, counts = (facts["time_s"] - facts["start_s"])[own], get_weights(facts)[own]
                if counts.sum():
                    size_bytes = float(facts["size_bytes"][own].sum())
                    # The last request of a closed load may or may not start before its stop, so its time counts too.
                    is_closed = tables.are_closed(np.array([load], dtype=object)).any()
                    active_rate = compute_per_active_s(tables, "pangu.operation", size_bytes, loads=[load])
                    yield (
                        ("throughput", f"{op}s of load {load}"),
                        active_rate if is_closed else tables.compute_per_s(size_bytes),
                    )
                for statistic in _list_stable_percentiles(latencies_s, counts):
                    value = np.quantile(latencies_s, PERCENTILES[statistic], weights=counts, method="inverted_cdf")
                    yield (statistic, f"{op}s of load {load}"), float(value)


def _list_stable_percentiles(latencies_s: Column, counts: Column | None) -> Iterator[str]:
    """Yield the names of the percentiles that have enough requests, and do not lie on a step of the distribution."""
    total = len(latencies_s) if counts is None else counts.sum()
    for statistic, min_count in _MIN_REQUESTS.items():
        if total >= min_count:
            share = PERCENTILES[statistic]
            shares = share + np.array([-2, 2]) * math.sqrt(share * (1 - share) / total)
            low, high = np.quantile(latencies_s, shares.clip(0, 1), weights=counts, method="inverted_cdf")
            # If about 1 % of the requests time out, chance decides on which side of that step p99 lies.
            if high <= _MAX_STEP * low:
                yield statistic


class Comparison(NamedTuple):
    """The means of one quantity in two variants. ``status``: agrees, differs, noisy, or why it does not count."""

    quantity: str
    name: str
    reference: float
    value: float
    seeds: int
    status: str

    @property
    def difference(self) -> float:
        """The signed difference, in the unit of the quantity's tolerance."""
        if self.quantity in ("fill", "outcome") or self.value == self.reference:
            return self.value - self.reference
        return self.value / self.reference - 1 if self.reference else math.inf

    def __str__(self) -> str:
        means = f"{self.value:.4g} against {self.reference:.4g}"
        return f"{self.quantity} of {self.name}: {means} ({self.difference:+.0%}, {self.seeds} seeds)"


@dataclass
class Trial:
    """One scenario. Its runs are kept, so that the oracles share them. Raises ScenarioError if it is not valid."""

    data: Mapping[str, Any]
    #: By shortcut: what the differential oracle has compared.
    comparisons: dict[str, list[Comparison]] = field(default_factory=dict)
    _runs: dict[tuple[Settings, int], Run] = field(default_factory=dict)

    def __post_init__(self) -> None:
        self.scenario = self.load().scenario

    def load(self, settings: Settings = ()) -> Loaded:
        """Load a variant."""
        return load_text(json.dumps(self.data), overrides=settings)

    def run(self, settings: Settings = (), repeat: int = 0) -> Run:
        """Return the run of a variant, with the scenario's seed plus ``repeat``."""
        own = f"pangu.model={'batched' if self.scenario.is_batched else 'explicit'}"
        key = () if settings == (own,) else settings, repeat
        if key not in self._runs:
            loaded = self.load((*settings, f"seed={self.scenario.seed + repeat}"))
            is_metered = not repeat and key[0] in ((), ("pangu.model=explicit",)) and not loaded.scenario.is_batched
            self._runs[key] = simulate(loaded, is_metered=is_metered)
        return self._runs[key]

    def compare(
        self,
        reference: Settings,
        variant: Settings,
        exemption: Callable[[str, str], str] = lambda quantity, name: "",
        tolerances: Mapping[str, float] = TOLERANCES,
    ) -> list[Comparison]:
        """Compare the classes of quantities in ``tolerances``, adding seeds while a difference may be chance.

        ``exemption(quantity, name)`` returns why a quantity does not count, or the empty string.
        """
        pairs: dict[tuple[str, str], list[tuple[float, float]]] = {}
        comparisons: dict[tuple[str, str], Comparison] = {}
        for repeat in range(MAX_SEEDS):
            runs = [self.run(settings, repeat) for settings in (reference, variant)]
            first, second = (run.quantities for run in runs)
            for key in first | second:
                if any(run.withholds(*key) for run in runs):
                    continue
                # A percentile needs enough requests. Any other value that one side lacks is a difference.
                is_percentile = key[0] in _MIN_REQUESTS or key[0] in LATENCY_IN_REPAIR
                if key[0] in tolerances and (not is_percentile or (key in first and key in second)):
                    pair = first.get(key, 0.0), second.get(key, 0.0)
                    if not all(isinstance(value, AtLeast) for value in pair):
                        pairs.setdefault(key, []).append(pair)
                        comparison = evaluate_pairs(*key, pairs[key], tolerances[key[0]])
                        comparisons[key] = comparison._replace(status=exemption(*key) or comparison.status)
            statuses = {comparison.status for comparison in comparisons.values()}
            if "differs" in statuses or "noisy" not in statuses:
                break
        return list(comparisons.values())


def evaluate_pairs(quantity: str, name: str, pairs: list[tuple[float, float]], tolerance: float) -> Comparison:
    """Compare the means of (reference, value) pairs. One out of tolerance ``differs`` if a paired t-test confirms it."""
    mean_reference, mean_value = map(statistics.fmean, zip(*pairs, strict=True))
    comparison = Comparison(quantity, name, mean_reference, mean_value, len(pairs), "agrees")
    if abs(comparison.difference) <= tolerance:
        return comparison
    if len(pairs) >= MIN_SEEDS:
        # On a log scale, so that a seed with a much larger difference confirms it instead of adding variance.
        scale = math.log if min(map(min, pairs)) > 0 else float
        differences = [scale(value) - scale(reference) for reference, value in pairs]
        error = statistics.stdev(differences) / math.sqrt(len(pairs))
        # The test is repeated after each seed, so the earlier ones need stronger evidence (Haybittle and Peto).
        significance = _SIGNIFICANCE if len(pairs) >= MAX_SEEDS else _SIGNIFICANCE / 10
        if abs(statistics.fmean(differences)) > student.isf(significance / 2, len(pairs) - 1) * error:
            return comparison._replace(status="differs")
    return comparison._replace(status="noisy")


def simulate(loaded: Loaded, *, is_metered: bool = False) -> Run:
    """Run a scenario in this process."""
    scenario, start_s = loaded.scenario, process_time()
    meter = Meter(scenario.cluster) if is_metered else None
    with meter.installed() if meter else nullcontext():
        platform = build(loaded)

        def sample() -> None:
            assert meter is not None
            if platform.sim.now - meter.edges_s[-1] * 1e9 >= scenario.duration / _MAX_INTERVALS:
                meter.end_interval(platform.sim.now / 1e9)

        if meter:
            platform.sim.probes.append(sample)
        result = platform.run()
    if meter:
        meter.end_interval(result.tables.duration_s)
    return Run(loaded, result, platform.datacenter, meter, process_time() - start_s)
