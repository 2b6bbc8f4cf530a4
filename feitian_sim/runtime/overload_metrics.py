"""The overload metrics that all services share: goodput, attempts, wasted work, and recovery from a trigger.

A *trigger* is a temporary stress: a fault, or a surge of load. A failure is *metastable* if goodput stays low after the
trigger has ended (Bronson et al., "Metastable Failures in Distributed Systems", HotOS 2021).
"""

from dataclasses import dataclass
from functools import partial

import numpy as np

from feitian_sim.kernel.measures.columns import peek
from feitian_sim.kernel.measures.metric import (
    AtLeast,
    Column,
    Durations,
    Floats,
    Metric,
    Tables,
    compute_ratio,
    select_rows,
)
from feitian_sim.kernel.measures.request_bins import get_weights, with_bins
from feitian_sim.kernel.measures.request_latency import (
    compute_per_active_s,
    compute_per_period_s,
    find_active_periods,
    find_load_periods,
    sum_within,
)
from feitian_sim.runtime.load_requests import Collector, LoadRequests

_TRIGGER, _TOTALS = "workloads.trigger", "kuafu.service_totals"
# Source of these four: own choice.
#: Goodput has recovered at this share of what is expected.
_RECOVERED = 0.9
#: Answers that a load needs before the trigger to have a baseline, and missing answers that make an outage.
_MIN_BASELINE, _MIN_DEFICIT = 10, 3
#: A deficit that still grew in this last share of the observed time has not ended.
_LAST_SHARE = 0.05
#: The times at which the deficit is computed, as shares of the observed time: dense at first.
_GRID = np.square(np.linspace(0, 1, 4097))


@dataclass(frozen=True, slots=True)
class Recovery:
    """How one load's goodput recovered from the run's trigger. Times are seconds."""

    #: From the end of the trigger; a lower bound unless ``has_recovered``.
    after_s: float
    has_recovered: bool
    #: Answers per second before the trigger, and in the second half of the time since its end.
    before_per_s: float
    late_per_s: float


def measure_recovery(requests: LoadRequests) -> Recovery | None:
    """Measure the recovery of one load; None without a trigger, or unless the load ran both before and after it.

    The deficit is 90 % of the answers expected since the end of the trigger, less those received. Goodput has recovered
    where the deficit peaks: a CUSUM change point (Page, Biometrika 41, 1954), which needs no window and ignores a short
    remission. An open load expects its earlier share of answers for each arrival, within its earlier p99 latency. A
    closed load, whose arrivals slow down with the service, expects its earlier rate.
    """
    tables, load = requests.tables, str(requests.load[0])
    trigger = select_rows(tables.columns(_TRIGGER), load=load)
    if not trigger or not len(trigger["load"]):
        return None
    settled_s, from_s, until_s = (float(trigger[name][0]) for name in ("baseline_s", "from_s", "until_s"))
    start_s, end_s, answered = requests.start_s, requests.open_end_s, requests.answered
    before = (end_s >= settled_s) & (end_s < from_s)
    baseline = requests.count(before & answered)
    is_complete = tables.count("run.load_complete", load=load) > 0
    last_s = float(np.max(start_s)) if is_complete else tables.duration_s
    last_s = float(np.min(select_rows(tables.columns("workloads.stopping"), load=load).get("from_s", ()), initial=last_s))
    if baseline < _MIN_BASELINE or last_s <= until_s:
        return None
    grid_s = until_s + (last_s - until_s) * _GRID
    if requests.weight is not None:
        # Histograms are exact only at the ends of their intervals.
        edges_s = tables.read_column("pangu.operation_bin", "time_s")
        grid_s = np.unique(np.append(np.clip(edges_s, until_s, last_s), until_s))

    def count_cumulatively(times_s: Floats, chosen: Column) -> Floats:
        counts, _ = np.histogram(times_s[chosen], grid_s, weights=requests.select_weights(chosen))
        return np.append(0.0, np.cumsum(counts))

    before_per_s = baseline / (from_s - max(settled_s, float(np.min(start_s - requests.spread_s))))
    if trigger["is_closed"][0]:
        # Less two standard errors, if the baseline is so short that they exceed the margin.
        expected = min(_RECOVERED, 1 - 2 / np.sqrt(baseline)) * before_per_s * (grid_s - until_s)
    else:
        usual = Durations(requests.compute_durations_s(before & answered)).repeat(
            requests.select_weights(before & answered)
        )
        due_s = np.minimum(end_s, start_s + usual.quantile(0.99))
        expected = _RECOVERED * baseline / requests.count(before) * count_cumulatively(due_s, due_s > until_s)
    served = count_cumulatively(end_s, answered)
    deficit = expected - served
    peak, span_s = int(np.argmax(deficit)), last_s - until_s
    after_s = float(grid_s[peak] - until_s) if deficit[peak] >= _MIN_DEFICIT else 0.0
    has_recovered = after_s < (1 - _LAST_SHARE) * span_s
    late_per_s = float(served[-1] - np.interp(until_s + span_s / 2, grid_s, served)) / (span_s / 2)
    return Recovery(after_s, has_recovered, before_per_s, late_per_s)


def trigger_times_s(tables: Tables) -> list[float]:
    """The start and end of the run's trigger, at which histograms must be divided; empty without one."""
    return [float(time_s) for name in ("from_s", "until_s") for time_s in tables.read_column(_TRIGGER, name)[:1]]


def _measure_recovery_s(kind: str, collect: Collector | None, tables: Tables) -> float | None:
    if not (cuts_s := trigger_times_s(tables)):
        return None
    whole_run = Tables(with_bins(tables, cuts_s).columns, duration_s=tables.duration_s)
    ended = whole_run.columns(kind)
    loads = [load for load in dict.fromkeys(peek(ended, "load")) if load] if ended else []
    if collect is not None and (all_requests := collect(whole_run)) is not None:
        requests = (all_requests.select_load(load) if load in all_requests.load else None for load in loads)
    else:
        requests = (LoadRequests.of_any_kind(whole_run, load, [kind]) for load in loads)
    recoveries = [recovery for own in requests if own is not None and (recovery := measure_recovery(own))]
    if not recoveries:
        return None
    longest_s = max(recovery.after_s for recovery in recoveries)
    return longest_s if all(recovery.has_recovered for recovery in recoveries) else AtLeast(longest_s)


def _measure_goodput_per_s(kind: str, collect: Collector | None, tables: Tables) -> float | None:
    if collect is not None:
        if (requests := collect(tables)) is None:
            return None
        answered = requests.count(requests.answered)
        del requests
    else:
        ended = with_bins(tables).select_after_warmup(kind)
        if not ended or not (of_loads := peek(ended, "load") != "").any():
            return None
        answered = int(np.sum(get_weights(ended), where=of_loads & (peek(ended, "error") == "")))
    return compute_per_active_s(tables, kind, answered, collect)


def create_overload_metrics(service: str, title: str, kind: str, collect: Collector | None = None) -> tuple[Metric, ...]:
    """The overload metrics of ``service``, whose requests end with facts of ``kind`` with a ``load`` and an ``error``.

    ``title``: its name in labels. ``collect``: its ``Subsystem.requests``, if it has one; otherwise every error counts as
    a failure.
    """

    def measure_growth(tables: Tables, column: str) -> float | None:
        samples = select_rows(tables.columns(_TOTALS), service=service)
        if samples and len(samples[column]) and samples["time_s"][0] > tables.warmup_s:
            # A service has no samples until its first use, so its totals were 0 at the end of the warm-up.
            return float(samples[column][-1])
        return tables.measure_growth(_TOTALS, column, service=service)

    def measure_attempts(tables: Tables) -> float | None:
        operations, retries = (measure_growth(tables, name) or 0.0 for name in ("operations", "retries"))
        return compute_ratio(operations + retries, operations)

    def measure_per_s(column: str, tables: Tables) -> float | None:
        grown = measure_growth(tables, column)
        if not grown:
            return grown
        samples = select_rows(tables.columns(_TOTALS), service=service)
        grew = np.diff(samples[column], prepend=0), np.append(0.0, samples["time_s"][:-1]), samples["time_s"]
        periods = find_active_periods(tables, kind, collect)
        if sum_within(periods, *grew) < grown:
            # Other services called it while its own loads were idle.
            periods = find_load_periods(tables)
        return compute_per_period_s(periods, min(grown, sum_within(periods, *grew)))

    return (
        Metric(
            f"{service}.goodput_per_s",
            "1/s",
            f"Requests of loads that were answered while their caller still waited, per second after the warm-up "
            f"({kind}), in which a load was between its first request and its last, or the end of the run if it is "
            "not complete. "
            "Retries, failures and late answers do not count.",
            partial(_measure_goodput_per_s, kind, collect),
            label=f"{title} goodput",
            category="rate",
            better="higher",
        ),
        Metric(
            f"{service}.attempts_ratio",
            "",
            f"Attempts for each operation of all clients of {title}, those of other services included, after the "
            f"warm-up ({_TOTALS}): 1 without retries. Going to another server after a failure or rejection is a retry.",
            measure_attempts,
            label=f"{title} attempts per request",
            category="level",
            better="lower",
        ),
        Metric(
            f"{service}.abandoned_per_s",
            "1/s",
            f"Wasted work: calls that servers of {title} executed and answered after the caller had timed out, cancelled "
            f"or died, per second of the same time as goodput ({_TOTALS}).",
            partial(measure_per_s, "abandoned"),
            label=f"{title} work for callers that gave up",
            category="rate",
            better="lower",
        ),
        Metric(
            f"{service}.shed_per_s",
            "1/s",
            f"Calls that servers of {title} rejected for overload, or dropped as expired, without executing them, per "
            f"second of the same time as goodput ({_TOTALS}).",
            partial(measure_per_s, "shed"),
            label=f"{title} requests shed",
            category="rate",
        ),
        Metric(
            f"{service}.goodput_recovery_s",
            "s",
            f"Time from the end of the trigger ({_TRIGGER}: faults and surges of load) until the goodput of every load "
            f"stays above 90 % of what it was before, for open loads relative to their arrivals ({kind}). A lower bound "
            "if it never recovered.",
            partial(_measure_recovery_s, kind, collect),
            label=f"{title} goodput recovery time",
            category="duration",
            better="lower",
            # The batched model has one histogram for each sampling interval.
            sampled=service == "pangu",
        ),
    )
