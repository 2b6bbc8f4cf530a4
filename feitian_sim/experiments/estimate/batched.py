"""Estimates how many repairs a run needs in Pangu's batched (bulk repair) model, without simulating it."""

from collections.abc import Iterator
from math import log1p
from typing import Any

from feitian_sim.faults.cluster_names import Places, build_places
from feitian_sim.faults.fault import Target
from feitian_sim.faults.targets import list_candidates, select
from feitian_sim.kernel import SECOND, Simulation
from feitian_sim.kernel.fault_traits import DataEffect
from feitian_sim.scenario import Scenario
from feitian_sim.scenario.lint.expected_repairs import (
    Repairs,
    count_dataset_pieces,
    estimate_injections,
    sum_capacity_bytes,
)
from feitian_sim.scenario.roles import assign_roles

#: Simulated seconds for the copies after one injection; in a run of years the value hardly matters.
_COPYING_S = 86_400.0


def estimate_batched_repairs(scenario: Scenario) -> Iterator[Repairs]:
    """Yield the estimated number of replicas or erasure-coded fragments copied after each fault and drain."""
    sim, where = Simulation(scenario.seed), build_places(scenario.cluster, assign_roles(scenario))
    for fault in scenario.faults:
        names, pieces = _count_targets_and_pieces(fault, scenario, where, sim)
        times = _estimate_hits(fault, scenario.duration / SECOND) / (max(1, names) if fault.trigger == "trace" else 1)
        yield Repairs(*_estimate_repair_span_s(fault, scenario), pieces * times * _estimate_copied_ratio(fault, scenario))
    for operation in scenario.operations:
        if operation.kind != "machine-add":
            yield Repairs(
                *_estimate_repair_span_s(operation, scenario),
                _count_targets_and_pieces(operation, scenario, where, sim)[1],
            )


def _estimate_repair_span_s(fault: Any, scenario: Scenario) -> tuple[float, float]:
    """Return the start and end, in seconds, of the repair work that a fault or an operation causes."""
    duration_s = scenario.duration / SECOND
    if fault.at is not None:
        return fault.at / SECOND, min(duration_s, fault.at / SECOND + _COPYING_S)
    return fault.start / SECOND, min(duration_s, (fault.until or scenario.duration) / SECOND)


def _count_targets_and_pieces(fault: Any, scenario: Scenario, where: Places, sim: Simulation) -> tuple[int, float]:
    """Return the number of targets of a fault or operation, and how many replicas or fragments they store."""
    target = getattr(fault, "target", None)
    target = target if isinstance(target, Target) else None
    names = select(target, list_candidates(target or Target(), fault.unit, where), sim.stream("estimate"))
    # A link or a switch stands for its machine or rack.
    parts = tuple(name.removesuffix("/nic").removesuffix("/uplink").removesuffix("/switch") for name in names)
    unit = fault.unit if fault.unit not in ("link", "switch") else "machine" if "/" in "".join(parts[:1]) else "rack"
    return len(names), count_dataset_pieces(scenario) * sum_capacity_bytes(parts, unit, scenario.cluster) / max(
        scenario.cluster.capacity_bytes, 1
    )


def _estimate_hits(fault: Any, duration_s: float) -> float:
    """Return how often a fault is expected to hit one target; for a trace, a guess of the total count."""
    if fault.trigger in ("at", "trace", "message"):
        return 100.0 if fault.trigger == "trace" else 1.0
    span_s = max(0.0, min(duration_s, (fault.until or duration_s * SECOND) / SECOND) - fault.start / SECOND)
    lifetime = fault.distribution
    if lifetime is None or span_s * SECOND > lifetime.compute_mean():
        return estimate_injections(fault, span_s)
    # The cumulative hazard over the run.
    before, after = (lifetime.share_below(fault.age + time_s * SECOND) for time_s in (0, span_s))
    return min(log1p(-before) - log1p(-after), 1 + estimate_injections(fault, span_s))


def _estimate_copied_ratio(fault: Any, scenario: Scenario) -> float:
    """Return the fraction of a fault's occurrences that last long enough to trigger re-replication."""
    assert scenario.pangu is not None, "only Pangu has a batched model"
    duration = getattr(fault, "duration", None)
    cuts_servers_off = fault.traits.data_effect is DataEffect.OUTAGE and fault.unit in ("link", "switch")
    if not fault.traits.loses_replicas and not cuts_servers_off:
        return 0.0
    if duration is None:
        return 1.0
    return float(1 - duration.share_below(scenario.pangu.heartbeat.timeout + scenario.pangu.repair.delay))
