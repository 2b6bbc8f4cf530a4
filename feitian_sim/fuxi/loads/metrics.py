"""Metrics of Fuxi's load generators: trace rows used, jobs submitted, and service requests."""

import numpy as np

from feitian_sim.kernel.measures.metric import Durations, Measured, Metric, Tables, total
from feitian_sim.kernel.measures.request_latency import FAILURES_COUNT, compute_per_active_s, request_latencies

_READ, _ACCOUNT = "fuxi.trace_read", "fuxi.load_account"
_REQUEST, _REQUESTS = "fuxi.service_request", "fuxi.service_account"


def _count_unaccounted(tables: Tables) -> Measured:
    columns = tables.columns(_ACCOUNT)
    if not columns:
        return None
    reported = sum(columns[name] for name in ("submitting", "rejected", "finished", "failed", "running"))
    return float(np.sum(columns["started"] - reported))


def _request_latency(tables: Tables) -> Durations | None:
    return request_latencies(tables, _REQUEST)


def _measure_requests_per_s(tables: Tables) -> Measured:
    latencies = _request_latency(tables)
    return None if latencies is None else compute_per_active_s(tables, _REQUEST, len(latencies.ended))


FUXI_LOAD_METRICS: tuple[Metric, ...] = (
    Metric(
        "fuxi.request_latency_s",
        "s",
        "Time from the first try to the answer of each request to a service that was answered after the warm-up, retries "
        "and reads of the partition table included (fuxi.service_request). A request that had not ended counts with the "
        "time until the end of the run. " + FAILURES_COUNT,
        _request_latency,
        label="Fuxi service request latency",
        category="duration",
        better="lower",
        headline=("p99",),
        statistics=True,
    ),
    Metric(
        "fuxi.requests_per_s",
        "1/s",
        "Requests to services answered, over the loads' active time after the warm-up (fuxi.service_request).",
        _measure_requests_per_s,
        label="Fuxi service throughput",
        category="rate",
        better="higher",
    ),
    Metric(
        "fuxi.requests_failed_count",
        "",
        "Requests to services that were not answered by their deadline (fuxi.service_account: failed).",
        total(_REQUESTS, "failed"),
        label="failed Fuxi service requests",
        category="failure",
        better="lower",
        headline=True,
    ),
    Metric(
        "fuxi.requests_open_count",
        "",
        "Requests to services that had neither been answered nor failed at the end of the run (fuxi.service_account: "
        "open).",
        total(_REQUESTS, "open"),
        label="Fuxi service requests in flight",
        category="level",
    ),
    Metric(
        "fuxi.request_retries_count",
        "",
        "Times that a request to a service was sent again, because another worker had its key or no answer came "
        "(fuxi.service_account: retries).",
        total(_REQUESTS, "retries"),
        label="Fuxi service request retries",
        category="total",
        better="lower",
    ),
    Metric(
        "fuxi.trace_rows_count",
        "",
        "Rows of all traces of jobs that were read: kept and dropped.",
        total(_READ, "rows"),
        label="job trace rows",
        category="total",
    ),
    Metric(
        "fuxi.trace_kept_count",
        "",
        "Rows of traces whose jobs are replayed (fuxi.trace_read).",
        total(_READ, "kept"),
        label="job trace rows replayed",
        category="total",
    ),
    Metric(
        "fuxi.trace_dropped_count",
        "",
        "Rows of traces that were left out, for the reasons in fuxi.trace_dropped.",
        total(_READ, "dropped"),
        label="job trace rows skipped",
        category="total",
    ),
    Metric(
        "fuxi.trace_jobs_count",
        "",
        "Jobs of traces that are replayed (fuxi.trace_read).",
        total(_READ, "jobs"),
        label="jobs replayed from traces",
        category="total",
    ),
    Metric(
        "fuxi.trace_instances_count",
        "",
        "Instances of these jobs (fuxi.trace_read).",
        total(_READ, "instances"),
        label="task instances from traces",
        category="total",
    ),
    Metric(
        "fuxi.jobs_offered_count",
        "",
        "Jobs that loads have submitted (fuxi.load_account).",
        total(_ACCOUNT, "started"),
        label="jobs submitted by loads",
        category="total",
    ),
    Metric(
        "fuxi.jobs_unanswered_count",
        "",
        "Jobs that loads had submitted and no FuxiMaster had answered at the end of the run "
        "(fuxi.load_account: submitting).",
        total(_ACCOUNT, "submitting"),
        label="job submissions in flight",
        category="level",
        better="lower",
    ),
    Metric(
        "fuxi.jobs_rejected_count",
        "",
        "Jobs of loads that the FuxiMaster rejected (fuxi.load_account).",
        total(_ACCOUNT, "rejected"),
        label="rejected jobs",
        category="failure",
        better="lower",
    ),
    Metric(
        "fuxi.jobs_running_count",
        "",
        "Jobs of loads that the FuxiMaster had accepted and that had not ended at the end of the run "
        "(fuxi.load_account).",
        total(_ACCOUNT, "running"),
        label="jobs of loads running at the end",
        category="level",
    ),
    Metric(
        "fuxi.jobs_lost_count",
        "",
        "Jobs of loads that had been accepted, had not ended, and were unknown to the active FuxiMaster at the end of "
        "the run (fuxi.load_account).",
        total(_ACCOUNT, "lost"),
        label="lost jobs",
        category="loss",
        better="lower",
        headline=True,
    ),
    Metric(
        "fuxi.jobs_unaccounted_count",
        "",
        "Jobs submitted by loads less those unanswered, rejected, finished, failed and running (fuxi.load_account). 0 "
        "when every job is accounted for.",
        _count_unaccounted,
        label="unaccounted jobs",
        category="balance",
    ),
)
