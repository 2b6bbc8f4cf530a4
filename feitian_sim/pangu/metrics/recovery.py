"""The times of recovery in both models, from one series of the groups that miss a replica: ``pangu.at_risk``.

Periods are float arrays of shape [n, 2]: disjoint starts and ends in seconds, ascending. The end of one that outlasts the
run is infinite.
"""

import numpy as np

from feitian_sim.kernel.measures.intervals import merge_intervals
from feitian_sim.kernel.measures.metric import AtLeast, Column, Tables, select_rows
from feitian_sim.pangu.facts.core import (
    REPAIR,
    AtRisk,
    MasterReady,
    Repair,
    RepairConditions,
    ServerDead,
    ServerReturned,
    Survival,
)
from feitian_sim.runtime.decisions import iterate_facts

#: The facts by which a master detects a loss.
DETECTIONS = (ServerDead.kind, "pangu.replicas_lost", "pangu.corruption_found", "pangu.missing_replicas_found")


def find_positive_s(tables: Tables, kind: str, since: str, count: str) -> Column:
    """Return the periods in which the column ``count`` of a series is above 0. A value holds from its ``since`` on."""
    times_s = np.append(tables.read_column(kind, since), np.inf)
    is_positive = np.r_[False, tables.read_column(kind, count) > 0, False]
    periods_s: Column = times_s[np.diff(is_positive)].reshape(-1, 2)
    return periods_s


def find_risk_periods_s(tables: Tables) -> Column:
    """Return the periods in which some chunk or stripe was below full redundancy."""
    return find_positive_s(tables, AtRisk.kind, "since_s", "groups")


def list_detections_s(tables: Tables, kinds: tuple[str, ...] = DETECTIONS) -> Column:
    """Return the ascending times at which a master detected a loss. The death of an empty server is none."""
    parts = []
    for kind in kinds:
        times_s = tables.read_column(kind, "time_s")
        parts.append(times_s[tables.read_column(kind, "replicas") > 0] if kind == ServerDead.kind else times_s)
    return np.sort(np.concatenate(parts))


def _find_next_s(times_s: Column, from_s: Column) -> Column:
    """Return the first of the ascending ``times_s`` at or after each of ``from_s``; infinity where there is none."""
    next_s: Column = np.append(times_s, np.inf)[np.searchsorted(times_s, from_s)]
    return next_s


def has_only_losses(tables: Tables) -> bool:
    """Return whether the run ends with lost chunks, and no others below full redundancy. A master may wait for them."""
    lost = tables.find_last(Survival.kind, "lost")
    return bool(lost) and lost == tables.find_last(Survival.kind, "under_replicated")


def find_repair_periods_s(tables: Tables) -> Column:
    """Return the periods from each detection of a loss until no repair waits or runs."""
    return _find_periods_s(tables, delay_s=0.0)


def find_copy_periods_s(tables: Tables) -> Column:
    """Return the periods of repair without the times in which all repairs wait for ``pangu.repair.delay``."""
    return _find_periods_s(tables, delay_s=tables.find_last(RepairConditions.kind, "delay_s") or 0.0)


def find_delay_periods_s(tables: Tables) -> Column:
    """Return the periods in which all known repairs wait for ``pangu.repair.delay``, also if their server returns."""
    delay_s = tables.find_last(RepairConditions.kind, "delay_s")
    if not delay_s:
        return np.zeros((0, 2))
    waits = find_repair_periods_s(tables).tolist()
    for dead in iterate_facts(tables, ServerDead.kind):
        returns_s = select_rows(tables.columns(ServerReturned.kind), server=dead.server).get("time_s", np.zeros(0))
        end_s = min(dead.time_s + delay_s, _find_next_s(returns_s, np.array([dead.time_s]))[0])
        if dead.replicas:
            waits.append([dead.time_s, end_s if end_s <= tables.duration_s else np.inf])
    waits_s = np.array(merge_intervals(map(tuple, waits))).reshape(-1, 2)
    idle_s = np.r_[-np.inf, find_copy_periods_s(tables).ravel(), np.inf].reshape(-1, 2)
    return _intersect(_intersect(waits_s, idle_s), find_risk_periods_s(tables))


def _find_periods_s(tables: Tables, delay_s: float) -> Column:
    """Return the periods in which a repair runs, or has waited for more than ``delay_s`` since its detection.

    A new master queues the repairs again. Its election does not interrupt a period in which data stays at risk.
    """
    due_s = np.minimum(
        tables.read_column(Repair.kind, "queued_s") + delay_s, tables.read_column(Repair.kind, "started_s")
    )
    ended_s = tables.read_column(Repair.kind, "time_s")
    unfinished = tables.collect_durations(None, Repair.kind)
    if unfinished is not None and unfinished.open.max() >= delay_s and not has_only_losses(tables):
        due_s = np.append(due_s, tables.duration_s - unfinished.open.max() + delay_s)
        ended_s = np.append(ended_s, np.inf)
    if not len(due_s):
        return np.zeros((0, 2))
    order = np.argsort(due_s, kind="stable")
    due_s = due_s[order]
    ended_s = np.maximum.accumulate(ended_s[order])
    idle_since_s = np.r_[-np.inf, ended_s[:-1]]
    risks_s = find_risk_periods_s(tables)
    at_risk_since_s = np.append(risks_s[:, 0], np.inf)[np.searchsorted(risks_s[:, 1], due_s)]
    has_failover = _find_next_s(tables.read_column(MasterReady.kind, "time_s"), idle_since_s) <= due_s
    is_first = (due_s > idle_since_s) & ~(has_failover & (at_risk_since_s < idle_since_s))
    detected_s = _find_next_s(list_detections_s(tables), np.maximum(at_risk_since_s, idle_since_s))
    starts_s = np.minimum(detected_s + delay_s, due_s)[is_first]
    return np.column_stack([[round(start_s, 9) for start_s in starts_s.tolist()], ended_s[np.r_[is_first[1:], True]]])


def _sum_periods_s(periods_s: Column, tables: Tables) -> float:
    return float(np.sum(np.diff(np.minimum(periods_s, tables.duration_s))))


def _is_unfinished(periods_s: Column) -> bool:
    return bool(np.isinf(periods_s).any())


def _intersect(first_s: Column, second_s: Column) -> Column:
    """Return the periods that lie in both sets."""
    starts_s, ends_s = np.sort(np.concatenate([first_s, second_s]), axis=0).T
    overlaps_s: Column = np.column_stack([starts_s[1:], ends_s[:-1]])[starts_s[1:] < ends_s[:-1]]
    return overlaps_s


def measure_time_at_risk_s(tables: Tables) -> float:
    """Return the seconds during which any chunk was under-replicated; a lower bound if one still is."""
    risks_s = find_risk_periods_s(tables)
    total_s = _sum_periods_s(risks_s, tables)
    return AtLeast(total_s) if _is_unfinished(risks_s) else total_s


def measure_critical_group_s(tables: Tables) -> float:
    """Return the integral over time of the groups that one more loss can destroy; a lower bound if some are left."""
    spans_s = np.diff(tables.read_column(AtRisk.kind, "since_s"), append=tables.duration_s)
    total_s = float(np.sum(spans_s * tables.read_column(AtRisk.kind, "critical_groups")))
    return AtLeast(total_s) if tables.find_last(AtRisk.kind, "critical_groups") else total_s


def measure_restore_s(tables: Tables) -> float | None:
    """Return the seconds at risk in the periods of repair; a lower bound if replicas are missing. None without either."""
    risks_s = find_risk_periods_s(tables)
    repairs_s = find_repair_periods_s(tables)
    total_s = _sum_periods_s(_intersect(risks_s, repairs_s), tables)
    if not _is_unfinished(risks_s):
        return total_s if len(repairs_s) else None
    # What was detected and cannot be repaired stays missing after the last repair.
    detected_s = _find_next_s(list_detections_s(tables), risks_s[-1:, 0])[0]
    return AtLeast(total_s + max(0.0, tables.duration_s - float(repairs_s.max(initial=detected_s))))


def repair_bytes_per_s(tables: Tables) -> float | None:
    """Return the throughput of repair after its delay, unfinished copies included; None without repairs."""
    periods_s = find_copy_periods_s(tables)
    copied_bytes = tables.total(Repair.kind, "size_bytes")
    if _is_unfinished(periods_s):
        samples = select_rows(tables.columns("hardware.transferred"), purpose=REPAIR)
        copied_bytes = float(np.max(samples.get("bytes", 0), initial=copied_bytes))
    span_s = _sum_periods_s(periods_s, tables)
    return copied_bytes / span_s if span_s else None
