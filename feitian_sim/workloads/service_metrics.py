"""Metrics of the loads of the base services: Nuwa's files and locks, Kuafu's calls, attacks on Zhongkui."""

from __future__ import annotations

import numpy as np

from feitian_sim.kernel.metric import Measured, Metric, Tables, count, largest, lasted, total

_CALL = "kuafu.call"
_HELD = "nuwa.lock_held"
_TOUCHED = "nuwa.resource_touched"
_ATTEMPT = "zhongkui.attempt"

_call_latency = lasted(_CALL, "start_s", "measured", settled=True, error="", measured=True)


def _waited_s(tables: Tables) -> Measured:
    return tables.durations(tables.settled("nuwa.lock_acquired").get("waited_s"), _HELD, "wait")


def _calls_per_s(tables: Tables) -> Measured:
    latencies = _call_latency(tables)
    return None if latencies is None else tables.per_s(len(latencies.ended))


def _calls_failed(tables: Tables) -> Measured:
    ended = tables.settled(_CALL, measured=True)
    return float(np.sum(ended["error"] != "")) if ended else None


SERVICE_METRICS: tuple[Metric, ...] = (
    Metric(
        "nuwa.acknowledged_lost_count",
        "",
        "Files created or versions written, each acknowledged to a client of a nuwa load, that the servers do not have "
        "at the end of the run (nuwa.account: lost).",
        total("nuwa.account", "lost"),
        label="lost acknowledged Nuwa writes",
        category="loss",
        better="lower",
        headline=True,
    ),
    Metric(
        "nuwa.failed_count",
        "",
        "Operations of nuwa loads that ended with an error (nuwa.account: failed).",
        total("nuwa.account", "failed"),
        label="failed Nuwa operations",
        category="failure",
        better="lower",
        headline=True,
    ),
    Metric(
        "nuwa.lock_wait_s",
        "s",
        "Time from a client's wish for a lock until it holds it, the time to open a session included "
        "(nuwa.lock_acquired). A client that still waits at the end of the run counts with the time until then.",
        _waited_s,
        label="Nuwa lock wait",
        category="duration",
        better="lower",
        headline=("p99",),
        statistics=True,
    ),
    Metric(
        "nuwa.lock_held_s",
        "s",
        "Time for which each lock was held, until it was released or its session was no longer certain (nuwa.lock_held). "
        "A lock that is held at the end of the run counts with the time until then.",
        lasted(_HELD, "start_s", "hold", settled=True),
        label="Nuwa lock hold time",
        category="duration",
        statistics=True,
    ),
    Metric(
        "nuwa.locks_lost_count",
        "",
        "Locks that their holder gave up because its session was no longer certain (nuwa.lock_held with how=lost).",
        count(_HELD, if_any=_HELD, how="lost"),
        label="lost Nuwa locks",
        category="failure",
        better="lower",
        headline=True,
    ),
    Metric(
        "nuwa.fenced_count",
        "",
        "Requests that guarded resources refused because a newer holder of the lock had used them "
        "(nuwa.resource_touched).",
        count(_TOUCHED, if_any=_TOUCHED, accepted=False),
        label="fenced requests of lock holders",
        category="failure",
    ),
    Metric(
        "kuafu.rpc_latency_s",
        "s",
        "Time from call to reply of each call of the measured rpc loads that was answered after the warm-up "
        "(kuafu.call). A call that had not ended counts with the time until the end of the run; failed calls are in "
        "kuafu.rpc_failed_count.",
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
        "Calls of the measured rpc loads answered, over the time after the warm-up.",
        _calls_per_s,
        label="RPC load throughput",
        category="rate",
        better="higher",
        headline=True,
    ),
    Metric(
        "kuafu.rpc_failed_count",
        "",
        "Calls of the measured rpc loads that ended with an error after the warm-up, after all retries (kuafu.call).",
        _calls_failed,
        label="failed calls of RPC loads",
        category="failure",
        better="lower",
        headline=True,
    ),
    Metric(
        "kuafu.server_held_bytes",
        "B",
        "The most bytes of unanswered requests that one server process of an rpc load held at any time "
        "(kuafu.server_held).",
        largest("most_bytes", "kuafu.server_held"),
        label="peak backlog of an RPC server",
        category="level",
        better="lower",
    ),
    Metric(
        "zhongkui.attempts_count",
        "",
        "Unauthorised requests of compromised machines that were answered (zhongkui.attempt).",
        count(_ATTEMPT, if_any=_ATTEMPT),
        label="attack requests",
        category="total",
        headline=True,
    ),
    Metric(
        "zhongkui.unauthorised_count",
        "",
        "Unauthorised requests that a server carried out (zhongkui.attempt: refused is empty).",
        count(_ATTEMPT, if_any=_ATTEMPT, refused=""),
        label="successful attack requests",
        category="failure",
        better="lower",
        headline=True,
    ),
)
