"""Rough estimate of the CPU time and memory of a run.

A pilot run (:mod:`.pilot`) simulates the start for a few seconds, and its rate is extrapolated over simulated time.
Repairs come in bursts that the pilot run may not reach, so they are counted from the scenario (:mod:`.repairs`) and added
at a fixed cost each. There is no error bound: other work that starts after the pilot run is missed, and work that ends
early is overestimated.
"""

from dataclasses import dataclass, replace

from feitian_sim.experiments.estimate.batched import estimate_batched_repairs
from feitian_sim.experiments.estimate.pilot import OF_LATE, Pilot, read_resident_bytes, run_pilot
from feitian_sim.kernel import SECOND
from feitian_sim.pangu.batched.table.weights import choose_weight
from feitian_sim.pangu.lint.rules import estimate_chunk_count
from feitian_sim.scenario import Loaded, Scenario
from feitian_sim.scenario.lint.batched_limits import count_run_tables, estimate_batched_bytes
from feitian_sim.scenario.lint.expected_repairs import (
    PER_PLACEMENT_S,
    PER_REPAIR_S,
    Repairs,
    count_dataset_pieces,
    estimate_repairs,
)
from feitian_sim.scenario.roles import list_absent

#: CPU time of the pilot run, without building the platform.
PILOT_S = 8.0
#: The dataset of a pilot run has at most so many chunks for each of its seconds.
_PILOT_CHUNKS_PER_S = 1_000_000

# Orders of magnitude, in CPU seconds: to start and draw the figures; to repair a replica in the batched model.
_OVERHEAD_S = 2.5
_PER_BATCHED_REPAIR_S = 1e-6
# Bytes: for drawing figures; of the facts that a second of simulation leaves.
_FIGURES_BYTES = 140 << 20
_PER_SECOND_BYTES = 2 << 20


@dataclass(frozen=True, slots=True)
class Estimated:
    """Cost estimate of a scenario: the size of one run, and the CPU time and memory of all runs."""

    machines: int
    chunks: int
    repairs: int
    runs: int
    cpu_seconds: float
    memory_bytes: int
    #: Fraction of one run's simulated time that the pilot run covered.
    pilot_ratio: float


def estimate(loaded: Loaded, pilot_s: float = PILOT_S) -> Estimated:
    """Estimate the time and memory of a scenario, with a pilot run of ``pilot_s`` CPU seconds.

    Raises ScenarioError for what is only found when the platform is built.
    """
    scenario = loaded.scenario
    runs = scenario.runs + (1 if scenario.baseline else 0)
    chunks = estimate_chunk_count(scenario.pangu) if scenario.pangu else 0
    absent = list_absent(scenario)
    weight = choose_weight(scenario.pangu, scenario.cluster, absent) if scenario.pangu and scenario.is_batched else 1
    # A survey places every chunk.
    placed_weight = 1 if scenario.pangu and scenario.pangu.survey else weight
    kept_ratio = min(1.0, pilot_s * _PILOT_CHUNKS_PER_S * placed_weight / max(chunks, 1))
    small = _with_less_data(loaded, kept_ratio, weight)
    before_bytes = read_resident_bytes()
    pilot = run_pilot(small, pilot_s, build_twice=runs > 1)

    repairs = sum(burst.replicas for burst in _estimate_repairs(loaded))
    run_s, covered_repairs = _extrapolate(pilot, scenario, _estimate_repairs(small))
    run_s += max(0.0, repairs - covered_repairs) * (
        _PER_BATCHED_REPAIR_S / weight if scenario.is_batched else PER_REPAIR_S
    )
    build_s = pilot.build_s + (1 - kept_ratio) * count_dataset_pieces(scenario) / placed_weight * PER_PLACEMENT_S
    if scenario.is_batched and kept_ratio < 1:
        memory_bytes = estimate_batched_bytes(scenario, count_run_tables(scenario))
    else:
        memory_bytes = (
            before_bytes + round((pilot.built_bytes - before_bytes) / kept_ratio) + _estimate_fact_bytes(pilot, run_s)
        )
    return Estimated(
        machines=scenario.cluster.server_count,
        chunks=chunks,
        repairs=round(repairs),
        runs=scenario.runs,
        cpu_seconds=_OVERHEAD_S + (1 if scenario.shares_layout else runs) * build_s + runs * run_s,
        memory_bytes=memory_bytes + _FIGURES_BYTES,
        pilot_ratio=1.0 if pilot.is_whole else pilot.samples[-1][0] * SECOND / scenario.duration,
    )


def _estimate_repairs(loaded: Loaded) -> list[Repairs]:
    return (
        list(estimate_batched_repairs(loaded.scenario))
        if loaded.scenario.is_batched
        else estimate_repairs(loaded.scenario)
    )


def _extrapolate(pilot: Pilot, scenario: Scenario, repairs: list[Repairs]) -> tuple[float, float]:
    """Extrapolate the pilot run to a whole run; return its CPU seconds and how many repairs they cover."""
    reached_s, spent_s = pilot.samples[-1]
    if pilot.is_whole:
        return spent_s, sum(burst.replicas for burst in repairs)
    duration_s = scenario.duration / SECOND
    # Repairs that last the whole run are part of the rate. A burst is not: the rate is measured before it.
    bursts = [burst for burst in repairs if burst.start_s > 0 or burst.end_s < duration_s]
    covered = sum(burst.estimate_repaired_by(reached_s) if burst in bursts else burst.replicas for burst in repairs)
    until_s = min((burst.start_s for burst in bursts), default=reached_s)
    samples = [sample for sample in pilot.samples if sample[0] <= until_s]
    if len(samples) < 2:
        samples = list(pilot.samples)
    last = samples[-1]
    first = max(sample for sample in samples[:-1] if sample[1] <= (1 - OF_LATE) * last[1])
    rate = (last[1] - first[1]) / (last[0] - first[0])
    # The rate holds until the last load stops.
    stop_s = max((getattr(load, "stop", None) or scenario.duration for load in scenario.load), default=0) / SECOND
    end_s = stop_s if reached_s < stop_s < duration_s else duration_s
    return spent_s + rate * (end_s - reached_s), covered


def _with_less_data(loaded: Loaded, ratio: float, weight: int) -> Loaded:
    """Return the scenario with its dataset scaled by ``ratio``; its rows keep their ``weight``."""
    if ratio >= 1:
        return loaded
    scenario = loaded.scenario
    assert scenario.pangu is not None
    assert scenario.pangu.dataset is not None
    fewer = {"bytes": round(scenario.pangu.dataset.bytes * ratio), "fill": None}
    pangu = scenario.pangu.model_copy(update={"dataset": scenario.pangu.dataset.model_copy(update=fewer)})
    if scenario.is_batched:
        pangu = pangu.model_copy(
            update={"max_pieces": round(1.01 * ratio * count_dataset_pieces(scenario) / weight) + 100}
        )
    return replace(loaded, scenario=scenario.model_copy(update={"pangu": pangu}))


def _estimate_fact_bytes(pilot: Pilot, run_s: float) -> int:
    """Estimate the memory used by a run's recorded facts, which grows with the run's CPU time."""
    later_s = max(0.0, run_s - pilot.samples[-1][1])
    return round(max(0, pilot.end_bytes - pilot.built_bytes) + later_s * min(pilot.grown_bytes_per_s, _PER_SECOND_BYTES))
