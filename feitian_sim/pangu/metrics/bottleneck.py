"""Metrics for the share of the time in which repair waited (:mod:`..repair_limits`), or a loss was undetected."""

from functools import partial

import numpy as np

from feitian_sim.kernel.measures.metric import Metric, Tables, compute_ratio
from feitian_sim.pangu.facts.core import AtRisk, RepairConditions, RepairLimited, ServerDead
from feitian_sim.pangu.facts.moves import Balance
from feitian_sim.pangu.metrics.recovery import DETECTIONS, find_risk_periods_s, list_detections_s
from feitian_sim.pangu.recovery.repair_limits import DELAY, LIMITS, NO_TARGET, SERVERS, WAITS, Limit, compute_shares

#: What keeps a loss undetected.
TIMEOUT, SCAN, SCRUB = RISK_LIMITS = (
    Limit("detection", "heartbeat timeouts", "pangu.heartbeat.timeout"),
    Limit("scan", "scans for silent servers", "pangu.heartbeat.scan"),
    Limit("scrub", "undetected damage", "pangu.scrub.every"),
)


def format_metric_id(limit: Limit) -> str:
    """The id of the metric of a limit."""
    return f"pangu.{'risk' if limit in RISK_LIMITS else 'repair'}_limit_{limit.name}_ratio"


def has_too_few_servers(tables: Tables) -> bool:
    """Return whether, at some sample, fewer servers were in service than a whole chunk or stripe needs."""
    min_servers = tables.find_last(RepairConditions.kind, "min_servers") or 0
    return bool((tables.read_column(Balance.kind, "servers") < min_servers).any())


def _measure_repair_share(number: int, tables: Tables) -> float | None:
    by_name = tables.lookup(RepairLimited.kind, "limit", "duration_s")
    durations_s = [by_name.get(limit.name, 0.0) for limit in LIMITS]
    if any(durations_s) and has_too_few_servers(tables):
        # If no copy has ever run, none would have without the delay either.
        for wait in (NO_TARGET,) if any(durations_s[:NO_TARGET]) else (NO_TARGET, DELAY):
            durations_s[SERVERS] += durations_s[wait]
            durations_s[wait] = 0.0
    shares = compute_shares(durations_s)
    return shares[number] if shares else None


def _measure_risk_share(limit: Limit, tables: Tables) -> float | None:
    """Return the share of the time degraded that passed before the first detection of each period, due to ``limit``."""
    starts_s, ends_s = find_risk_periods_s(tables).T
    if not len(starts_s):
        return None
    spans_s = np.minimum(ends_s, tables.duration_s) - starts_s
    waits_s = {}
    for kind in DETECTIONS:
        is_pending = kind == ServerDead.kind and tables.collect_durations(None, kind) is not None
        times_s = np.r_[list_detections_s(tables, (kind,)), tables.duration_s if is_pending else np.inf, np.inf]
        waits_s[kind] = times_s[np.searchsorted(times_s, starts_s)] - starts_s
    first_s = np.minimum.reduce([spans_s, *waits_s.values()])
    # A new master finds the replicas of a silent server missing.
    kinds = ("pangu.corruption_found",) if limit == SCRUB else (ServerDead.kind, "pangu.missing_replicas_found")
    undetected_s = first_s[np.minimum.reduce([waits_s[kind] for kind in kinds]) == first_s]
    if limit != SCRUB:
        timeout_s = tables.find_last(RepairConditions.kind, "timeout_s") or 0.0
        scans_s = np.clip(undetected_s - timeout_s, 0.0, tables.find_last(RepairConditions.kind, "scan_s") or 0.0)
        undetected_s = scans_s if limit == SCAN else undetected_s - scans_s
    return compute_ratio(float(undetected_s.sum()), float(spans_s.sum()))


METRICS: tuple[Metric, ...] = (
    *(
        Metric(
            format_metric_id(LIMITS[number]),
            "ratio",
            f"Share of the repair time, from detection on, in which repair waited because of: {LIMITS[number].label} "
            f"({LIMITS[number].key or 'for a readable source or the end of a write'}). In the time that no such wait "
            f"takes, copies ran ({RepairLimited.kind}).",
            partial(_measure_repair_share, number),
            label=f"repair bound by {LIMITS[number].label}",
            category="share",
            sampled=number in (NO_TARGET, DELAY, SERVERS),
        )
        for number in WAITS
    ),
    *(
        Metric(
            format_metric_id(limit),
            "ratio",
            f"Share of the time degraded before the master knew of any loss, because of this: {limit.label} "
            f"({limit.key}). An outage that ends before it is detected does not count ({AtRisk.kind}).",
            partial(_measure_risk_share, limit),
            label=f"risk due to {limit.label}",
            category="share",
        )
        for limit in RISK_LIMITS
    ),
)
