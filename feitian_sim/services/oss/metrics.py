"""Metrics of the object store: availability, latency, throughput and errors of the loads' requests, and space.

Set-up (requests about buckets, initial objects) and the requests of other services are not counted.
"""

from functools import partial

import numpy as np

from feitian_sim.kernel.measures.columns import is_among
from feitian_sim.kernel.measures.metric import Durations, Measured, Metric, Tables, compute_ratio, select_rows
from feitian_sim.kernel.measures.request_latency import compute_per_active_s, find_loads
from feitian_sim.runtime.load_requests import LoadRequests, measure_requests
from feitian_sim.runtime.overload_metrics import create_overload_metrics
from feitian_sim.services.oss.errors import (
    ACCESS_DENIED,
    INTERNAL_ERROR,
    NO_SUCH_KEY,
    NOT_MODIFIED,
    REQUEST_TIMEOUT,
    SERVICE_UNAVAILABLE,
)

_OPERATION, _SPACE = "oss.operation", "oss.space"
#: Objects up to this size are small in the metrics (oss.small decides how they are stored).
_SMALL_BYTES = 1 << 20
#: Errors that are the platform's fault. A load is denied access when its capability could not be renewed.
_FAILURES = (INTERNAL_ERROR, REQUEST_TIMEOUT, SERVICE_UNAVAILABLE, ACCESS_DENIED)
#: Codes that are the regular answer to a correct request.
_ANSWERS = ("", NO_SUCH_KEY, NOT_MODIFIED)
_SETUP = ("create-bucket", "set-versioning", "delete-bucket")


def is_failure(code: str) -> bool:
    """Whether a request that ends with this error code has failed through the fault of OSS."""
    return code in _FAILURES


def load_requests(tables: Tables) -> LoadRequests | None:
    """The requests of loads to OSS."""
    requests = LoadRequests.of(tables, _OPERATION, is_failure, min_overdue_s=1.0, is_setup=lambda _, op: op in _SETUP)
    return None if requests is None else requests.mark_rejections(_ANSWERS)


_measured = partial(measure_requests, load_requests)


def _count_regular_answers(requests: LoadRequests) -> int:
    return int(np.sum(requests.mask_where("error", lambda errors: is_among(errors, _ANSWERS))))


def _measure_bytes_per_s(op: str, requests: LoadRequests) -> float:
    moved = select_rows(requests.facts, op=op, error="").get("size_bytes", ())
    in_parts = requests.tables.select_after_warmup("oss.progress", op=op).get("change_bytes", ())
    moved_bytes, tables = max(0.0, float(np.sum(moved) + np.sum(in_parts))), requests.tables
    return compute_per_active_s(tables, _OPERATION, moved_bytes, load_requests, find_loads(tables, _OPERATION, (op,)))


def _measure_latency(op: str, requests: LoadRequests) -> Durations | None:
    return requests.measure_latency(requests.with_op(op) & (requests.mask_successes() | ~requests.answered))


def _measure_latency_by_size(op: str, is_small: bool, requests: LoadRequests) -> Durations | None:
    of_op = requests.with_op(op)
    served = (
        of_op
        & requests.mask_successes()
        & requests.mask_where("size_bytes", lambda sizes: (sizes <= _SMALL_BYTES) == is_small)
    )
    of_loads = is_among(requests.load, dict.fromkeys(requests.load[served]))
    return requests.measure_latency(served | (of_op & of_loads & (requests.failed | requests.mask_overdue())))


def _measure_final_space_ratio(tables: Tables) -> Measured:
    return compute_ratio(tables.find_last(_SPACE, "stored_bytes") or 0.0, tables.find_last(_SPACE, "live_bytes") or 0.0)


def _build_latency_metric(op: str, what: str, *headline: str) -> Metric:
    return Metric(
        f"oss.{op}_latency_s",
        "s",
        f"As oss.latency_s, of each {what} (oss.operation with op={op}), without answers such as NoSuchKey.",
        _measured(partial(_measure_latency, op)),
        label=f"OSS {op.upper()} latency",
        category="duration",
        better="lower",
        headline=headline or False,
        statistics=True,
        tail=True,
    )


def _build_size_latency_metric(op: str, size: str, sizes: str) -> Metric:
    return Metric(
        f"oss.{op}_{size}_latency_s",
        "s",
        f"As oss.{op}_latency_s, of objects {sizes} 1 MiB. A failed or overdue request counts for each size of which its "
        "load has objects.",
        _measured(partial(_measure_latency_by_size, op, size == "small")),
        label=f"OSS {op.upper()} latency, {size} objects",
        category="duration",
        better="lower",
        statistics=True,
    )


METRICS: tuple[Metric, ...] = (
    Metric(
        "oss.available_ratio",
        "ratio",
        "Share of the time after the warm-up for which the most recent request of a load did not fail (see "
        "oss.operations_failed_count) and did not hang until the end of the run: for over 1 s and ten times the "
        "median latency. A slow success counts as available, however long it took. "
        'Source: user-uptime, Hauer et al., "Meaningful Availability", NSDI 2020.',
        _measured(LoadRequests.measure_availability),
        label="OSS availability, ignoring slow successes",
        category="share",
        better="higher",
        headline=True,
    ),
    _build_latency_metric("get", "read of an object", "p99"),
    _build_latency_metric("put", "write of an object", "p99"),
    Metric(
        "oss.longest_pause_s",
        "s",
        "Longest time after the warm-up from a request until the next answer to the same operation in its load "
        "(oss.operation). Start-up, until the first answer or fault, is left out.",
        _measured(LoadRequests.measure_longest_pause_s),
        label="longest time without a success in OSS",
        category="duration",
        better="lower",
    ),
    _build_size_latency_metric("put", "small", "up to"),
    _build_size_latency_metric("put", "large", "above"),
    _build_size_latency_metric("get", "small", "up to"),
    _build_size_latency_metric("get", "large", "above"),
    _build_latency_metric("delete", "deletion of an object"),
    _build_latency_metric("list", "page of a list"),
    Metric(
        "oss.latency_s",
        "s",
        "Time from the start to the end of each request of a load after the warm-up, retries and parts included "
        "(oss.operation). One that had not ended counts with the time until the end of the run. One that failed or was "
        "dropped counts as open, and as at least as slow as the slowest that was answered.",
        _measured(lambda requests: requests.measure_latency(np.ones_like(requests.failed))),
        label="OSS request latency",
        category="duration",
        better="lower",
        headline=("max",),
        statistics=True,
        tail=True,
    ),
    Metric(
        "oss.operations_per_s",
        "1/s",
        "Successful requests of loads, over the loads' active time after the warm-up (oss.operation). NoSuchKey and "
        "NotModified are successful answers.",
        _measured(
            lambda requests: compute_per_active_s(
                requests.tables, _OPERATION, _count_regular_answers(requests), load_requests
            )
        ),
        label="OSS request rate",
        category="rate",
        better="higher",
    ),
    Metric(
        "oss.written_bytes_per_s",
        "B/s",
        "Bytes of the objects that loads wrote, over the loads' active time after the warm-up (oss.operation with "
        "op=put). A large object counts part by part (oss.progress).",
        _measured(partial(_measure_bytes_per_s, "put")),
        label="OSS write throughput",
        category="rate",
        better="higher",
    ),
    Metric(
        "oss.read_bytes_per_s",
        "B/s",
        "Bytes of the objects that loads read, over the loads' active time after the warm-up (oss.operation with "
        "op=get). A large object counts part by part (oss.progress).",
        _measured(partial(_measure_bytes_per_s, "get")),
        label="OSS read throughput",
        category="rate",
        better="higher",
    ),
    Metric(
        "oss.operations_failed_count",
        "",
        f"Requests of loads after the warm-up that were dropped, or ended with one of {', '.join(_FAILURES)} "
        "(oss.operation, workloads.dropped). The table oss.errors has all codes.",
        _measured(lambda requests: float(np.sum(requests.failed))),
        label="OSS failed requests",
        category="failure",
        better="lower",
    ),
    Metric(
        "oss.rejected_count",
        "",
        "Requests of loads after the warm-up that were rejected as invalid or conflicting, for example with "
        "PreconditionFailed (oss.operation); without NoSuchKey and NotModified.",
        _measured(lambda requests: float(np.sum(requests.answered)) - _count_regular_answers(requests)),
        label="OSS rejected requests",
        category="total",
    ),
    Metric(
        "oss.stored_ratio",
        "",
        "Bytes in the files of the store over the bytes that belong to objects, at the end of the run (oss.space); "
        "without the replicas.",
        _measure_final_space_ratio,
        label="OSS space amplification",
        category="level",
        better="lower",
    ),
    *create_overload_metrics("oss", "OSS", _OPERATION, load_requests),
)
