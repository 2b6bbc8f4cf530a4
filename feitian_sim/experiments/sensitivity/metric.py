"""Chooses the metric of a sensitivity study."""

import math
from collections.abc import Mapping, Sequence

from feitian_sim.experiments.answer.goals import expand_metric_names, main_values, parse_subsystem
from feitian_sim.kernel import ScenarioError
from feitian_sim.kernel.measures.metric import get_upper_bound
from feitian_sim.scenario import Loaded
from feitian_sim.scenario.metrics import list_declared_metrics
from feitian_sim.scenario.subsystems import SUBSYSTEMS

#: Subsystems in order of what users notice first.
_PARTS = (
    *(system.name for system in reversed(SUBSYSTEMS) if system.is_tenant_service),
    "fuxi",
    "pangu",
    "workloads",
    "nuwa",
    "kuafu",
    "zhongkui",
    "hardware",
)


def resolve_metric(loaded: Loaded, name: str) -> str:
    """Return the name of one value: a metric without a statistic stands for its main one. Raises ScenarioError."""
    try:
        return expand_metric_names([name], loaded.metrics)[0]
    except ValueError as error:
        raise ScenarioError(f"--metric: {error}") from None


def choose_metric(loaded: Loaded, runs: Sequence[Mapping[str, float]], requested: str | None) -> str:
    """Return the ``requested`` value, or else the first candidate that is neither zero nor a lower bound in ``runs``.

    Raises ScenarioError if not all runs have measured it.
    """

    def is_measured(name: str) -> bool:
        return all(math.isfinite(run.get(name, math.nan)) for run in runs)

    def rank_flaws(name: str) -> tuple[bool, bool]:
        return not all(run[name] for run in runs), any(get_upper_bound(run[name]) > run[name] for run in runs)

    candidates = sorted(filter(is_measured, _list_candidates(loaded)), key=rank_flaws)
    if requested is None:
        if not candidates:
            raise ScenarioError(f"{loaded.path}: its runs measure no headline metric: name a metric with --metric")
        return candidates[0]
    if not is_measured(name := resolve_metric(loaded, requested)):
        others = f", such as {' or '.join(candidates[:2])}" if candidates else ""
        raise ScenarioError(f"--metric: not every run measures {name}: lengthen duration, or choose another{others}")
    return name


def _list_candidates(loaded: Loaded) -> list[str]:
    """Return the values under ``show``, then times and rates, then the rest; those under ``expect`` before headlines."""
    scenario = loaded.scenario
    has_incident = bool(scenario.faults or scenario.operations)
    # Clients that wait for each answer measure a throughput. With arrivals, it is just the rate that is offered.
    prefers_rate = not has_incident and any(load.is_closed for load in scenario.load)
    headlines = [metric for metric in list_declared_metrics(scenario.used) if metric.headline]
    # Goodput counts only for systems that are judged by their requests, not by their jobs or instances.
    rates = {f"{parse_subsystem(metric.id)}.goodput_per_s" for metric in headlines if metric.id.endswith("latency_s")}
    headlines += [metric for metric in list_declared_metrics(scenario.used) if metric.id in rates]
    # What the user asks for comes before the systems that it runs on.
    loaded_systems = [
        system.name for system in scenario.used if any(kind.name in scenario.load_kinds for kind in system.loads)
    ]
    parts = [
        *sorted(set(loaded_systems) & set(_PARTS), key=_PARTS.index),
        *_PARTS,
        *(parse_subsystem(metric.id) for metric in headlines),
    ]
    headlines.sort(
        key=lambda metric: (parts.index(parse_subsystem(metric.id)), (metric.category == "rate") != prefers_rate)
    )
    names = [line.metric for line in loaded.expectations] + [name for metric in headlines for name in main_values(metric)]

    def is_time_or_rate(name: str) -> bool:
        metric, _ = loaded.metrics.split(name)
        return metric.get_value_unit(name) == "s" or metric.category == "rate"

    return list(
        dict.fromkeys(
            (*expand_metric_names(scenario.shown_metrics, loaded.metrics), *filter(is_time_or_rate, names), *names)
        )
    )
