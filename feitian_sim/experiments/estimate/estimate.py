"""Estimate of the time and memory of a run.

The beginning of the run is simulated for some seconds (:mod:`.pilot`). A run that ends within them is measured, not
estimated. Of a longer one, the rest is predicted from its pieces (:mod:`.estimate_pieces`) at the measured pace
(:mod:`.extrapolation`). Where much of the work begins later, a second pilot run leaves out the loads that were measured,
and so comes to that work soon. What no pilot run has reached counts with its known costs, in proportion to the slowness
of this core.
"""

from __future__ import annotations

from dataclasses import dataclass, replace
from functools import cache
from time import process_time

from feitian_sim.experiments.estimate import batched as estimate_batched
from feitian_sim.experiments.estimate.extrapolation import measured_costs
from feitian_sim.experiments.estimate.pieces import Piece, dataset_of, pieces_of
from feitian_sim.experiments.estimate.pilot import Pilot, pilot_run, resident_bytes
from feitian_sim.kernel import ScenarioError, Simulation
from feitian_sim.scenario import Loaded
from feitian_sim.scenario.lint.batched_limits import batched_bytes, chunk_count
from feitian_sim.scenario.lint.loads import load_names

#: The true time lies between the estimate divided by this and multiplied by it.
ERROR_FACTOR = 2.0
#: Processor time of the pilot run, without building the platform. A second one takes half of it.
PILOT_S = 8.0
#: A shorter pilot run tells little, and each builds its platform: a sweep of hundreds of points would take minutes.
_PILOT_LEAST_S = 0.1
#: The dataset of a pilot run has at most so many chunks for each of its seconds.
_PILOT_CHUNKS_PER_S = 1_000_000
#: With this share of the work not measured, there is a second pilot run.
_MUCH_RATIO = 0.25

#: Processor seconds of :func:`_yardstick` on the core on which the known costs were measured.
_YARDSTICK_S = 0.016
# Known costs, in processor seconds.
_START_S = 0.8
_RESULTS_S = 0.1
_FIGURES_S = 1.8
_PER_RUN_S = 0.1
_PER_MACHINE_S = 1e-3
_PER_REPLICA_S = 0.3e-6
#: Loading code takes no longer. Compiling does, but the pilot run has done that for all later runs.
_LOADING_S = 2.5
#: Computing metrics and writing facts, as a share of the time of the simulation.
_RESULTS_RATIO = 0.06
# Bytes: for drawing figures; of a chunk; of the facts that a second of simulation leaves.
_FIGURES_BYTES = 140 << 20
_PER_CHUNK_BYTES = 80
_PER_SECOND_BYTES = 2 << 20


@dataclass(frozen=True, slots=True)
class Estimated:
    """The size of one run, and the processor time and memory of all runs."""

    machines: int
    chunks: int
    operations: int
    repairs: int
    runs: int
    cpu_seconds: float
    memory_bytes: int
    #: Processor seconds of each part, the longest first.
    parts: tuple[tuple[str, float], ...]
    error_factor: float = ERROR_FACTOR


def estimate(loaded: Loaded, pilot_s: float = PILOT_S) -> Estimated:
    """The time and memory that this scenario will take. ``pilot_s``: time for the pilot run.

    With less than :data:`_PILOT_LEAST_S` there is none, and the known costs count.
    Raises ScenarioError for what is only found when the platform is built.
    """
    scenario = loaded.scenario
    runs = scenario.runs + (1 if scenario.twin else 0)
    chunks = chunk_count(scenario.pangu) if scenario.is_batched and scenario.pangu else dataset_of(scenario.pangu)[0]
    pieces = pieces_of(loaded)
    kept_ratio = min(1.0, pilot_s * _PILOT_CHUNKS_PER_S / max(chunks, 1))
    before_bytes = resident_bytes()
    # The work of the batched model does not grow in proportion to the dataset.
    if pilot_s < _PILOT_LEAST_S or (scenario.is_batched and kept_ratio < 1):
        loading_s, build_s, costs = 0.0, _building_s(loaded), [piece.cost_s * _slowness() for piece in pieces]
        if scenario.is_batched:
            memory_bytes = batched_bytes(scenario)
        else:
            memory_bytes = before_bytes + chunks * _PER_CHUNK_BYTES + round(sum(costs) * _PER_SECOND_BYTES)
    else:
        small = _with_less_data(loaded, kept_ratio)
        pilot = pilot_run(small, pilot_s, build_twice=runs > 1)
        loading_s = min(pilot.loading_s, _LOADING_S * _slowness())
        build_s = pilot.build_s * _building_s(loaded) / _building_s(small)
        tried = pieces if small is loaded else pieces_of(small)
        costs = _scaled(_costs(small, tried, pilot, pilot_s / 2), tried, pieces)
        built_bytes = before_bytes + round((pilot.built_bytes - before_bytes) / kept_ratio)
        memory_bytes = built_bytes + _kept_bytes(pilot, sum(costs))
    parts = {"start": _START_S * _slowness() + loading_s, "building": runs * build_s}
    for piece, cost_s in zip(pieces, costs, strict=True):
        parts[piece.name] = parts.get(piece.name, 0.0) + runs * cost_s
    parts["results and figures"] = (runs * _RESULTS_S + _FIGURES_S) * _slowness() + runs * sum(costs) * _RESULTS_RATIO
    return Estimated(
        machines=scenario.cluster.server_count,
        chunks=chunks,
        operations=round(sum(piece.count for piece in pieces if piece.name.startswith("load "))),
        repairs=round(sum(piece.count for piece in pieces if piece.name.startswith("repairs "))),
        runs=scenario.runs,
        cpu_seconds=sum(parts.values()),
        memory_bytes=memory_bytes + _FIGURES_BYTES,
        parts=tuple(sorted(parts.items(), key=lambda part: -part[1])),
    )


def _with_less_data(loaded: Loaded, ratio: float) -> Loaded:
    """The scenario with this share of its dataset; what happens to a chunk costs the same."""
    if ratio >= 1:
        return loaded
    scenario = loaded.scenario
    assert scenario.pangu is not None
    assert scenario.pangu.dataset is not None
    fewer = {"bytes": round(scenario.pangu.dataset.bytes * ratio)}
    pangu = scenario.pangu.model_copy(update={"dataset": scenario.pangu.dataset.model_copy(update=fewer)})
    return replace(loaded, scenario=scenario.model_copy(update={"pangu": pangu}))


def _building_s(loaded: Loaded) -> float:
    """Processor seconds for building the platform, by counts alone."""
    if loaded.scenario.is_batched:
        return estimate_batched.building_s(loaded.scenario) * _slowness()
    chunks, replicas, _ = dataset_of(loaded.scenario.pangu)
    machines_s = loaded.scenario.cluster.server_count * _PER_MACHINE_S
    return (_PER_RUN_S + machines_s + chunks * replicas * _PER_REPLICA_S) * _slowness()


def _costs(loaded: Loaded, pieces: list[Piece], pilot: Pilot, again_s: float) -> list[float]:
    """The processor seconds of each piece; ``again_s``: time for a second pilot run."""
    costs = measured_costs(pieces, pilot, _slowness())
    loads = range(1, 1 + len(loaded.scenario.load))
    known = [piece.cost_s * _slowness() for piece in pieces]
    measured_s = sum(cost_s for cost_s in costs if cost_s is not None)
    late = [place for place, cost_s in enumerate(costs) if cost_s is None]
    # The known costs of a load may be far off: how fast its clients are is a result of the simulation.
    is_much = any(place in loads for place in late) or sum(known[place] for place in late) > _MUCH_RATIO * measured_s
    if is_much and any(place not in late for place in loads):
        kept = [place for place in range(len(pieces)) if place in late or place not in loads]
        again = _pilot_with(loaded, [place - 1 for place in kept if place in loads], again_s)
        if again is not None:
            found = measured_costs([pieces[place] for place in kept], again, _slowness())
            for place, cost_s in zip(kept, found, strict=True):
                costs[place] = cost_s if place in late else costs[place]
    return [known_s if cost_s is None else cost_s for cost_s, known_s in zip(costs, known, strict=True)]


def _pilot_with(loaded: Loaded, numbers: list[int], limit_s: float) -> Pilot | None:
    """A pilot run with only these loads; None if they need one of the others, as readers need their writer."""
    scenario = loaded.scenario
    names = load_names(scenario.load)
    loads = tuple(scenario.load[number] for number in numbers)
    if any(getattr(load, "over", None) in set(names) - {names[number] for number in numbers} for load in loads):
        return None
    try:
        return pilot_run(replace(loaded, scenario=scenario.model_copy(update={"load": loads})), limit_s)
    except ScenarioError:
        return None


def _scaled(costs: list[float], tried: list[Piece], pieces: list[Piece]) -> list[float]:
    """The costs of the pieces with the whole dataset, from those of the ``tried`` ones with a part of it."""
    if len(tried) != len(pieces):
        return [piece.cost_s * sum(costs) / sum(one.cost_s for one in tried) for piece in pieces]
    return [
        cost_s * piece.cost_s / one.cost_s if one.cost_s else piece.cost_s * _slowness()
        for cost_s, one, piece in zip(costs, tried, pieces, strict=True)
    ]


def _kept_bytes(pilot: Pilot, run_s: float) -> int:
    """The facts that a run keeps: they grow with the time that it takes."""
    later_s = max(0.0, run_s - pilot.looks[-1][1])
    return round(max(0, pilot.end_bytes - pilot.built_bytes) + later_s * min(pilot.grown_bytes_per_s, _PER_SECOND_BYTES))


@cache
def _slowness() -> float:
    """The slowness of this core: the time that work takes here over that on the core of the measured costs."""
    return min(_yardstick() for _ in range(3)) / _YARDSTICK_S


def _yardstick() -> float:
    """Processor seconds for 20,000 timers of a simulation."""
    sim = Simulation(0)
    began_s = process_time()
    for number in range(20_000):
        sim.call_later(number % 1000 + 1, int)
    sim.run()
    return process_time() - began_s
