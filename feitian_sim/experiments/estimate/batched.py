"""The work of a run in the batched model of Pangu, counted from its scenario: for estimates and time left."""

from __future__ import annotations

from collections.abc import Iterator
from math import log1p
from typing import Any

from feitian_sim.experiments.estimate.repairs import bytes_of, strikes
from feitian_sim.faults.cluster_names import Places, places
from feitian_sim.faults.fault import Target
from feitian_sim.faults.targets import candidates, select
from feitian_sim.kernel import SECOND, Simulation
from feitian_sim.scenario import Scenario
from feitian_sim.scenario.lint.batched_limits import chunk_count
from feitian_sim.scenario.roles import roles

# Processor seconds as in :mod:`.estimate_pieces`. Of a strike and of a batch: fixed, and for each disk of the cluster.
_START_S = 0.6
_PER_DISK_S = 8e-5
_PER_PLACED_S = 0.25e-6
_PER_STRIKE_S = 2e-4
_PER_BATCH_S = (6e-4, 2e-8)
_PER_QUEUED_S = 0.15e-6
_PER_COPY_S = 1e-6
#: Simulated seconds for the copies after one strike; in a run of years the figure hardly matters.
_COPYING_S = 86_400.0
#: Faults that cut servers off without stopping them.
_CUTS = ("link-loss", "switch-loss")


def building_s(scenario: Scenario) -> float:
    """Processor seconds for the hardware and for placing the dataset."""
    return _START_S + scenario.cluster.disk_count * _PER_DISK_S + _pieces(scenario) * _PER_PLACED_S


def foreseen_work(scenario: Scenario) -> Iterator[tuple[str, float, float, float, float]]:
    """For each fault and drain: a name, from when to when, the pieces that are copied, the processor seconds."""
    sim, where = Simulation(scenario.seed), places(scenario.cluster, roles(scenario))
    batch_s = _PER_BATCH_S[0] + _PER_BATCH_S[1] * scenario.cluster.disk_count
    for fault in scenario.faults:
        names, pieces = _struck(fault, scenario, where, sim)
        times = _times(fault, scenario.duration / SECOND) / (max(1, names) if fault.trigger == "trace" else 1)
        queued, copied = (times * share for share in _shares(fault, scenario))
        cost_s = names * (times * _PER_STRIKE_S + copied * batch_s) + pieces * (
            queued * _PER_QUEUED_S + copied * _PER_COPY_S
        )
        yield f"repairs after {fault.kind}", *_span(fault, scenario), pieces * copied, cost_s
    for operation in scenario.operations:
        if operation.kind != "machine-add":
            pieces = _struck(operation, scenario, where, sim)[1]
            yield "moves", *_span(operation, scenario), pieces, 2 * pieces * _PER_COPY_S


def _span(fault: Any, scenario: Scenario) -> tuple[float, float]:
    """From when to when a fault or an operation makes work."""
    duration_s = scenario.duration / SECOND
    if fault.at is not None:
        return fault.at / SECOND, min(duration_s, fault.at / SECOND + _COPYING_S)
    return fault.start / SECOND, min(duration_s, (fault.until or scenario.duration) / SECOND)


def _pieces(scenario: Scenario) -> int:
    assert scenario.pangu is not None, "only Pangu has a batched model"
    return scenario.pangu.scheme.groups_for(chunk_count(scenario.pangu)) * scenario.pangu.scheme.width


def _struck(fault: Any, scenario: Scenario, where: Places, sim: Simulation) -> tuple[int, float]:
    """The targets of a fault or an operation, and the pieces on them."""
    target = getattr(fault, "target", None)
    target = target if isinstance(target, Target) else None
    names = select(target, candidates(target or Target(), fault.unit, where), sim.stream("estimate"))
    # A link or a switch stands for its machine or rack.
    parts = tuple(name.removesuffix("/nic").removesuffix("/uplink").removesuffix("/switch") for name in names)
    unit = fault.unit if fault.unit not in ("link", "switch") else "machine" if "/" in "".join(parts[:1]) else "rack"
    return len(names), _pieces(scenario) * bytes_of(parts, unit, scenario.cluster) / max(
        scenario.cluster.capacity_bytes, 1
    )


def _times(fault: Any, duration_s: float) -> float:
    """Expected strikes of one target; of a trace, a guess of all its strikes."""
    if fault.trigger in ("at", "trace", "message"):
        return 100.0 if fault.trigger == "trace" else 1.0
    span_s = max(0.0, min(duration_s, (fault.until or duration_s * SECOND) / SECOND) - fault.start / SECOND)
    lifetime = fault.distribution
    if lifetime is None or span_s * SECOND > lifetime.expected():
        return strikes(fault, span_s)
    # The cumulative hazard over the run.
    before, after = (lifetime.share_below(fault.age + time_s * SECOND) for time_s in (0, span_s))
    return min(log1p(-before) - log1p(-after), 1 + strikes(fault, span_s))


def _shares(fault: Any, scenario: Scenario) -> tuple[float, float]:
    """The shares of strikes after which the target's pieces are queued, and copied."""
    assert scenario.pangu is not None, "only Pangu has a batched model"
    duration = getattr(fault, "duration", None)
    if not fault.loses_replicas and fault.kind not in _CUTS:
        return 0.0, 0.0
    if duration is None:
        return 1.0, 1.0
    dead_ns = scenario.pangu.heartbeat.timeout
    return 1 - duration.share_below(dead_ns), 1 - duration.share_below(dead_ns + scenario.pangu.repair.delay)
