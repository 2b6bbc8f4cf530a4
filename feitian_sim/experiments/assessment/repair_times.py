"""Times the repairs of a level beside the requests of the scenario's loads.

Each loss is first simulated beside the mean of the loads, which is cheap and gives its outcome. That mean knows neither
hot files, nor how much a closed load slows down during the repair. So each repair is simulated again beside requests, as
in a run. The longest repair comes first. The others keep their proportion to it if reads have changed its time no more
than their mean has, or if only chance distinguishes the units. But chance does not repeat itself beside requests, so
among equal units the one that stands for most is timed as well. Among unlike units, the median and the shortest repair
follow. If the requests slow these three alike, each other repair keeps its proportion to the nearest; else all are timed.

If requests pile up beside the repair, its time depends on the length of their windows. As in a run, the sample is then
refined once, and the time is withheld if that does not suffice.

Chance gives a unit more or fewer weighted rows than its real chunks would fill. Its repair is scaled to its real bytes.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from dataclasses import dataclass, replace

from feitian_sim.experiments.assessment.design import Design
from feitian_sim.experiments.assessment.model import RepairOutcome, UnitLoss
from feitian_sim.experiments.assessment.observed import reload_steady
from feitian_sim.experiments.results.signals import raise_if_requested
from feitian_sim.experiments.studies.incidents import MAX_DOUBLINGS, choose_window_s
from feitian_sim.experiments.studies.request_budget import choose_request_budget
from feitian_sim.kernel import SECOND
from feitian_sim.kernel.measures.shortfall import Shortfall, format_remedy
from feitian_sim.pangu.batched.shortfalls import REFINEMENT
from feitian_sim.scenario.lint.batched_limits import select_simulated_loads

#: The requests for timing a repair, which needs fewer than a percentile does.
_MIN_REQUESTS = 10_000
#: Beside writes, a repair ends about a tenth too early with that few.
_MIN_REQUESTS_WITH_WRITES = 50_000
_REQUESTS_PER_CLIENT = 200
#: Two times of the same repair count as equal if they differ by at most this share.
_EQUAL_RATIO = 0.03
#: Requests slow repairs alike if their factors differ by at most this one. Each factor scatters by about 4 % by chance.
_MAX_ALIKE_FACTOR = 1.1


@dataclass(frozen=True, slots=True, kw_only=True)
class _Timing:
    """The time of one repair beside requests."""

    #: A lower bound if the repair has not ended.
    at_risk_s: float
    has_ended: bool
    #: Why the sample of requests does not support the time, if so.
    shortfall: Shortfall | None


def time_losses(design: Design, level: str, weights: Mapping[str, float]) -> tuple[UnitLoss, ...]:
    """Return the losses of some units of a level. ``weights``: the units that each stands for, by its full name."""
    losses = {name: loss for name, weight in weights.items() if (loss := design.losses.lose(level, name, weight).loss)}
    repaired = {
        name: loss
        for name, loss in losses.items()
        if loss.outcome in (RepairOutcome.REPAIRED, RepairOutcome.MISPLACED) and loss.rebuilt_bytes
    }
    if select_simulated_loads(design.loaded.scenario) and repaired:
        losses |= _time_repairs(design, repaired)
    for name in repaired:
        losses[name] = _resize(losses[name], design.losses.estimate_real_ratio(level, name))
    return tuple(losses.values())


def _time_repairs(design: Design, repaired: Mapping[str, UnitLoss]) -> dict[str, UnitLoss]:
    """Return these losses, by the full names of their units, with the times that they have beside requests."""
    timings: dict[str, _Timing] = {}

    def add_timings(*names: str) -> None:
        for name in names:
            if name not in timings:
                timings[name] = _time_with_refinement(design, repaired[name], name)

    longest_first = sorted(repaired, key=lambda name: -repaired[name].at_risk_s)
    longest = longest_first[0]
    add_timings(longest)
    if _confirms_mean_load(design, repaired[longest], timings[longest]):
        models = dict.fromkeys(repaired, longest)
    elif design.losses.is_symmetric:
        add_timings(max(repaired, key=lambda name: repaired[name].weight))
        models = {name: name if name in timings else longest for name in repaired}
    else:
        add_timings(longest_first[len(longest_first) // 2], longest_first[-1])
        if not _are_slowed_alike(repaired, timings):
            add_timings(*longest_first)
        models = {name: name if name in timings else _find_nearest(repaired, name, timings) for name in repaired}
    return {
        name: _apply_timing(repaired[name], timings[model], timed_loss=repaired[model]) for name, model in models.items()
    }


def _are_slowed_alike(repaired: Mapping[str, UnitLoss], timings: Mapping[str, _Timing]) -> bool:
    """Return whether the requests have changed the times of all timed repairs by about the same factor."""
    ratios = [timing.at_risk_s / repaired[name].at_risk_s for name, timing in timings.items()]
    is_supported = all(timing.has_ended and timing.shortfall is None for timing in timings.values())
    return is_supported and max(ratios) <= _MAX_ALIKE_FACTOR * min(ratios)


def _find_nearest(repaired: Mapping[str, UnitLoss], name: str, candidates: Iterable[str]) -> str:
    """Return the candidate whose repair beside the mean load takes most nearly as long as that of the unit ``name``."""
    return min(candidates, key=lambda other: abs(repaired[other].at_risk_s - repaired[name].at_risk_s))


def _confirms_mean_load(design: Design, loss: UnitLoss, timing: _Timing) -> bool:
    """Return whether the requests slow a repair as their mean does. Writes depend on the fills, and so on the loss."""
    is_equal = abs(timing.at_risk_s - loss.at_risk_s) <= _EQUAL_RATIO * loss.at_risk_s
    return is_equal and timing.shortfall is None and not _has_writes(design)


def _has_writes(design: Design) -> bool:
    return any(load.kind == "write" for load in select_simulated_loads(design.loaded.scenario).values())


def count_timing_requests(design: Design) -> int:
    """Return the requests to simulate beside a repair whose latencies are not needed."""
    min_count = _MIN_REQUESTS_WITH_WRITES if _has_writes(design) else _MIN_REQUESTS
    return min(design.config.request_budget, max(min_count, _REQUESTS_PER_CLIENT * _count_closed_clients(design)))


def _count_closed_clients(design: Design) -> int:
    scenario = design.loaded.scenario
    loads = select_simulated_loads(scenario).values()
    return sum(load.count_clients(scenario.cluster.server_count) or 1 for load in loads if load.arrival is None)


def _time_with_refinement(design: Design, loss: UnitLoss, name: str) -> _Timing:
    """Time the repair after the loss of the unit of this full name, again if the first sample falls short."""
    timing = _time_beside_requests(design, loss, name, count_timing_requests(design))
    if timing.shortfall is None:
        return timing
    return _time_beside_requests(design, loss, name, REFINEMENT * choose_request_budget(design.loaded, ()))


def _apply_timing(loss: UnitLoss, timing: _Timing, *, timed_loss: UnitLoss) -> UnitLoss:
    """Return ``loss`` with copies that the requests slow as much as those of ``timed_loss``, which has ``timing``."""
    waiting_s = _find_waiting_s(timed_loss)
    ratio = max(0.0, timing.at_risk_s - waiting_s) / (timed_loss.at_risk_s - waiting_s)
    shortfall = timing.shortfall
    return replace(
        _stretch(loss, ratio),
        outcome=loss.outcome if timing.has_ended else RepairOutcome.UNFINISHED,
        withheld_reason="" if shortfall is None else f"{shortfall.reason}: {format_remedy(shortfall)}",
    )


def _time_beside_requests(design: Design, loss: UnitLoss, name: str, request_budget: int) -> _Timing:
    """Time the repair after the loss of the unit of this full name."""
    design.notify(f"timing the repair of {loss.level.replace('_', ' ')} {loss.unit} beside requests")
    steady = reload_steady(design.loaded, lint=False)
    for doublings in range(MAX_DOUBLINGS + 1):
        raise_if_requested()
        window_s = choose_window_s(loss.at_risk_s) * 2**doublings
        at_risk_s, shortfall = design.runs.measure_repair_time(
            design.losses.create_fault(loss.level, name),
            design.losses.balanced_table,
            select_simulated_loads(steady.scenario),
            steady_writers=steady.steady_writers,
            request_budget=request_budget,
            window_ns=round(window_s * SECOND),
        )
        if at_risk_s is not None:
            return _Timing(at_risk_s=at_risk_s, has_ended=True, shortfall=shortfall)
    return _Timing(at_risk_s=window_s, has_ended=False, shortfall=None)


def _find_waiting_s(loss: UnitLoss) -> float:
    """Return the last time at which nothing was repaired yet. Loads do not change it."""
    missing_bytes = max(size_bytes for _, size_bytes in loss.curve)
    times_s = (time_s for time_s, size_bytes in loss.curve if size_bytes == missing_bytes and time_s < loss.at_risk_s)
    return max(times_s, default=0.0)


def _resize(loss: UnitLoss, ratio: float) -> UnitLoss:
    """Return a loss of ``ratio`` times the data, which is repaired at the same rate."""
    if ratio == 1:
        return loss
    stretched = _stretch(loss, ratio)
    return replace(
        stretched,
        rebuilt_bytes=round(ratio * loss.rebuilt_bytes),
        curve=tuple((time_s, ratio * size_bytes) for time_s, size_bytes in stretched.curve),
    )


def _stretch(loss: UnitLoss, ratio: float) -> UnitLoss:
    """Return a loss whose copies take ``ratio`` times as long."""
    waiting_s = _find_waiting_s(loss)

    def convert(time_s: float) -> float:
        return min(time_s, waiting_s) + ratio * max(0.0, time_s - waiting_s)

    return replace(
        loss,
        at_risk_s=convert(loss.at_risk_s),
        last_copy_s=convert(loss.last_copy_s),
        curve=tuple((convert(time_s), size_bytes) for time_s, size_bytes in loss.curve),
    )
