"""YCSB metrics: availability, latency and throughput, excluding the phase that populates the table."""

from functools import partial

import numpy as np

from feitian_sim.kernel.measures.metric import Metric, Tables
from feitian_sim.kernel.measures.request_latency import compute_per_active_s
from feitian_sim.runtime.load_requests import LoadRequests, measure_requests


def load_requests(tables: Tables) -> LoadRequests | None:
    """The requests of loads to OTS."""
    return LoadRequests.of(tables, "ots.operation", lambda _: True, min_overdue_s=1.0)


_measured = partial(measure_requests, load_requests)


def _build_latency_metric(op: str, what: str, *headline: str) -> Metric:
    return Metric(
        f"ots.{op}_latency_s",
        "s",
        f"As ots.latency_s, of {what} alone.",
        _measured(lambda requests: requests.measure_latency(requests.with_op(op))),
        label=f"OTS {op} latency",
        category="duration",
        better="lower",
        headline=headline or False,
        statistics=True,
    )


YCSB_METRICS: tuple[Metric, ...] = (
    Metric(
        "ots.available_ratio",
        "ratio",
        "Share of the time after the warm-up for which the most recent operation of a ycsb load did not fail, was not "
        "dropped, and did not hang until the end of the run: for over 1 s and ten times the median latency "
        "(ots.operation). A slow success counts as available, however long it took. Source: as oss.available_ratio.",
        _measured(LoadRequests.measure_availability),
        label="OTS availability, ignoring slow successes",
        category="share",
        better="higher",
        headline=True,
    ),
    _build_latency_metric("read", "reads of one record", "p99"),
    _build_latency_metric("update", "updates of one record", "p99"),
    Metric(
        "ots.longest_pause_s",
        "s",
        "Longest time after the warm-up from the start of an operation until the next success of the same kind of "
        "operation in its ycsb load (ots.operation). Start-up, until the first success or fault, is left out.",
        _measured(LoadRequests.measure_longest_pause_s),
        label="longest time without a success in OTS",
        category="duration",
        better="lower",
    ),
    Metric(
        "ots.operations_per_s",
        "1/s",
        "Operations of ycsb loads that succeeded, over the loads' active time after the warm-up (ots.operation).",
        _measured(
            lambda requests: compute_per_active_s(requests.tables, "ots.operation", float(np.sum(requests.answered)))
        ),
        label="OTS operation rate",
        category="rate",
        better="higher",
    ),
    Metric(
        "ots.operations_failed_count",
        "",
        "Operations of ycsb loads after the warm-up that ended with an error or were dropped (ots.operation, "
        "workloads.dropped).",
        _measured(lambda requests: float(np.sum(requests.failed))),
        label="OTS failed operations",
        category="failure",
        better="lower",
    ),
    Metric(
        "ots.latency_s",
        "s",
        "Time from start to end of each operation of ycsb loads after the warm-up, retries included (ots.operation). One "
        "that had not ended counts with the time until the end of the run. One that failed or was dropped counts as "
        "open, and as at least as slow as the slowest that succeeded.",
        _measured(lambda requests: requests.measure_latency(np.ones_like(requests.failed))),
        label="OTS operation latency",
        category="duration",
        better="lower",
        headline=("max",),
        statistics=True,
    ),
    _build_latency_metric("insert", "insertions of a record"),
    _build_latency_metric("scan", "scans"),
    _build_latency_metric("modify", "reads of a record with the update that follows"),
)
