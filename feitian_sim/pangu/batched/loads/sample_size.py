"""Checks that enough requests were simulated for each count, throughput and percentile that a run reports."""

import math
from collections.abc import Iterator, Mapping, Sequence

import numpy as np

from feitian_sim.kernel.measures.columns import select
from feitian_sim.kernel.measures.metric import PERCENTILES, Column, Durations, Tables, select_rows
from feitian_sim.kernel.measures.request_bins import with_bins
from feitian_sim.kernel.measures.shortfall import Shortfall
from feitian_sim.kernel.number_format import format_seconds
from feitian_sim.pangu.batched.loads.request_loads import RequestSource
from feitian_sim.pangu.batched.shortfalls import REQUEST_BUDGET, REQUEST_TOTALS
from feitian_sim.pangu.facts.core import Operation
from feitian_sim.pangu.metrics.core import METRICS
from feitian_sim.pangu.metrics.periods import RepairRequests

#: With fewer requests, a count has a standard error above 10 %.
_MIN_SAMPLE = 100
#: A percentile needs this many requests above it. With five, the sample's maximum exceeds it in 99 % of the runs.
_MIN_TAIL = 5
_MIN_FOR_P99 = 100 * _MIN_TAIL
_MIN_FOR_P999 = 1000 * _MIN_TAIL
#: The standard errors of a percentile's rank that its confidence interval spans on each side.
_STANDARD_ERRORS = 2
#: The factor by which an end of that interval may differ from the percentile: that of the models against real clusters.
_MAX_PERCENTILE_FACTOR = 1.5


def measure_sample_size(requests: Mapping[str, Column]) -> float:
    """Return the effective size of a sample of weighted requests; infinite if every request was simulated.

    This is Kish's size with the finite population correction: the squared count over its Horvitz-Thompson variance.
    """
    if not requests:
        return math.inf
    counts = requests["weight"].astype(np.float64)
    variance = math.fsum((counts * (counts / requests["simulated"] - 1.0)).tolist())
    # Less than one request is rounding.
    return float(counts.sum()) ** 2 / variance if variance >= 1.0 else math.inf


def find_small_samples(tables: Tables, loads: Sequence[RequestSource]) -> Iterator[Shortfall]:
    """Yield a shortfall for each load, and each set of requests behind a metric, with too small a sample."""
    requests = with_bins(tables).select_after_warmup(Operation.kind)

    def measure(chosen: Sequence[RequestSource], **values: object) -> float:
        # A load that no window has met has no rows.
        is_missed = not any(load.simulated for load in chosen) and any(load.skipped for load in chosen)
        return 0.0 if is_missed else measure_sample_size(select_rows(requests, **values))

    if (size := measure(loads)) < _MIN_SAMPLE:
        yield Shortfall(key=REQUEST_BUDGET, reason=_describe(size, "requests", _MIN_SAMPLE), metrics=REQUEST_TOTALS)
    repairs = RepairRequests(tables)
    for op in dict.fromkeys(load.config.kind for load in loads):
        own = [load for load in loads if load.config.kind == op]
        size = measure(own, op=op)
        yield from _check(size, f"{op}s", f"pangu.{op}_latency_s", total=f"pangu.{op}_bytes_per_s")
        yield from _check_p99(size, f"{op}s", f"pangu.{op}_latency_s", tables)
        for load in own if size >= _MIN_SAMPLE else ():
            if (load_size := measure([load], load=load.name)) < _MIN_SAMPLE:
                reason = _describe(load_size, f"requests of the load {load.name}", _MIN_SAMPLE)
                yield Shortfall(key=REQUEST_BUDGET, reason=reason, metrics="", load=load.name)
        if len(repairs.periods_s):
            ended = repairs.tables.select_after_warmup(Operation.kind, op=op)
            during = select(ended, repairs.is_included(ended["start_s"], ended["time_s"])) if ended else {}
            size = measure_sample_size(during)
            yield from _check(size, f"{op}s during repair", f"pangu.repair_{op}_latency_s")
            yield from _check_p99(size, f"{op}s during repair", f"pangu.repair_{op}_latency_s", tables)
    size = measure_sample_size(select_rows(requests, degraded=True, ok=True))
    yield from _check(size, "degraded reads", "pangu.degraded_read_latency_s", total="pangu.degraded_reads_count")


def _check(size: float, what: str, latency: str, total: str = "") -> Iterator[Shortfall]:
    """Yield a shortfall for the statistics of ``latency``, and the metric ``total``, that ``size`` is too small for."""
    needs = [(_MIN_SAMPLE, f"{latency}.* {total}".strip()), (_MIN_FOR_P99, f"{latency}.p99*")]
    if any(metric.id == latency and metric.tail for metric in METRICS):
        needs.append((_MIN_FOR_P999, f"{latency}.p999"))
    for min_size, metrics in needs:
        if size < min_size:
            yield Shortfall(key=REQUEST_BUDGET, reason=_describe(size, what, min_size), metrics=metrics)
            return


def _check_p99(size: float, what: str, latency: str, tables: Tables) -> Iterator[Shortfall]:
    """Yield a shortfall if ``latency`` rises so steeply near its p99 that chance decides the p99 of a sample of ``size``.

    The confidence interval is that of an order statistic, whose rank is binomial (Le Boudec, Performance Evaluation of
    Computer and Communication Systems, theorem 2.1).
    """
    if not _MIN_FOR_P99 <= size < math.inf:
        return
    latencies = next(metric for metric in METRICS if metric.id == latency).compute(tables)
    if not isinstance(latencies, Durations) or latencies.is_shortened:
        # The p99 of a lasting overload is reported as a lower bound.
        return
    share = PERCENTILES["p99"]
    margin = _STANDARD_ERRORS * math.sqrt(share * (1 - share) / size)
    (low_s, p99_s, high_s), _ = latencies.quantiles(np.array([share - margin, share, share + margin]))
    if high_s > _MAX_PERCENTILE_FACTOR * p99_s or p99_s > _MAX_PERCENTILE_FACTOR * low_s:
        reason = (
            f"with a sample of {int(size):,} {what}, their p99 can be anywhere from {format_seconds(low_s)} to "
            f"{format_seconds(high_s)}"
        )
        yield Shortfall(key=REQUEST_BUDGET, reason=reason, metrics=f"{latency}.p99")


def _describe(size: float, what: str, min_size: int) -> str:
    return f"the simulated windows hold a sample of only {int(size):,} {what}, where {min_size:,} are needed"
