"""Metrics of the ``rpc`` load."""

import numpy as np

from feitian_sim.kernel.measures.metric import Durations, Measured, Metric, Tables, largest
from feitian_sim.kernel.measures.request_latency import FAILURES_COUNT, compute_per_active_s, request_latencies

_CALL = "kuafu.call"


def _call_latency(tables: Tables) -> Durations | None:
    return request_latencies(tables, _CALL, "measured", measured=True)


def _measure_calls_per_s(tables: Tables) -> Measured:
    latencies = _call_latency(tables)
    return None if latencies is None else compute_per_active_s(tables, _CALL, len(latencies.ended))


def _count_failed_calls(tables: Tables) -> Measured:
    ended = tables.select_after_warmup(_CALL, measured=True)
    return float(np.sum(ended["error"] != "")) if ended else None


RPC_METRICS: tuple[Metric, ...] = (
    Metric(
        "kuafu.rpc_latency_s",
        "s",
        "Time from call to reply of each call of the measured rpc loads that was answered after the warm-up "
        "(kuafu.call). A call that had not ended counts with the time until the end of the run. " + FAILURES_COUNT,
        _call_latency,
        label="RPC load latency",
        category="duration",
        better="lower",
        headline=("p99",),
        statistics=True,
    ),
    Metric(
        "kuafu.rpc_per_s",
        "1/s",
        "Calls of the measured rpc loads answered, over the loads' active time after the warm-up.",
        _measure_calls_per_s,
        label="RPC load throughput",
        category="rate",
        better="higher",
        headline=True,
    ),
    Metric(
        "kuafu.rpc_failed_count",
        "",
        "Calls of the measured rpc loads that ended with an error after the warm-up, after all retries (kuafu.call).",
        _count_failed_calls,
        label="failed calls of RPC loads",
        category="failure",
        better="lower",
        headline=True,
    ),
    Metric(
        "kuafu.server_held_bytes",
        "B",
        "Peak bytes of unanswered requests that one server process of an rpc load held at any time (kuafu.server_held).",
        largest("max_bytes", "kuafu.server_held"),
        label="peak backlog of an RPC server",
        category="level",
        better="lower",
    ),
)
