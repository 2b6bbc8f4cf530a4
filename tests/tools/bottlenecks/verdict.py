"""Checks the ``Limit`` of a planted bottleneck: it names the planted key, and following it does no harm."""

from __future__ import annotations

from dataclasses import dataclass

from feitian_sim.experiments.bottleneck import Bottleneck, LoadBottleneck, find_bottlenecks
from feitian_sim.kernel import ScenarioError
from feitian_sim.kernel.remedy import Remedy
from tests.tools.bottlenecks.planting import Family, Planted, lengthen, run_scenario
from tests.tools.bottlenecks.settings import Node, find_values, scale_value, set_value

#: A smaller loss is chance: a changed setting reorders the few hundred requests of a run.
_NOISE = 0.05
#: A loss of rate is measured again in a run this many times as long. In a short one, a single batch can exceed the noise.
_CONFIRMATION_FACTOR = 8


@dataclass(frozen=True)
class Outcome:
    """What ``Limit`` said, and by which factor each of its remedies improved the result; None if it cannot be applied."""

    text: str
    is_named: bool
    gains: dict[str, float | None]

    @property
    def is_worse(self) -> bool:
        """Whether any remedy made the result worse."""
        return any(gain is not None and gain < 1 - _NOISE for gain in self.gains.values())

    @property
    def useless_keys(self) -> list[str]:
        """The keys of the remedies that changed the result by no more than chance."""
        return [key for key, gain in self.gains.items() if gain is not None and abs(gain - 1) <= _NOISE]


def find_limit(family: Family, scenario: Node) -> Bottleneck | None:
    """Return the ``Limit`` that explains the family's result in this scenario."""
    run = run_scenario(scenario)
    limits = find_bottlenecks(
        run.metrics, run.result.tables, has_load=bool(run.loaded.scenario.load), scenario=run.loaded.scenario
    )
    return next((limits[subject] for subject in family.subjects if subject in limits), None)


def follow_remedy(family: Family, scenario: Node, remedy: Remedy) -> float | None:
    """Double or halve a setting, and return the factor by which the result improves; None if that is not possible."""
    before = family.measure_speed(scenario)
    values = find_values(scenario, remedy.key)
    try:
        for key, value in values.items():
            scenario = set_value(scenario, key, scale_value(value, 0.5 if remedy.direction == "lower" else 2))
        return family.measure_speed(scenario) / before if values else None
    except (ValueError, ScenarioError):
        return None


def _measure_gain(planted: Planted, remedy: Remedy) -> float | None:
    gain = follow_remedy(planted.family, planted.scenario, remedy)
    if gain is not None and gain < 1 - _NOISE and planted.family.metric.endswith("_per_s"):
        return follow_remedy(planted.family, lengthen(planted.scenario, _CONFIRMATION_FACTOR), remedy)
    return gain


def evaluate(planted: Planted) -> Outcome:
    """Read the ``Limit`` of a planted case, and follow each of its remedies."""
    limit = find_limit(planted.family, planted.scenario)
    if limit is None:
        return Outcome("no limit", is_named=False, gains={})
    remedies = limit.remedies
    if isinstance(limit, LoadBottleneck) and planted.family.metric.endswith("_per_s"):
        remedies += limit.more_clients
    is_named = any(
        remedy.direction == planted.knob.direction and planted.knob.key in find_values(planted.scenario, remedy.key)
        for remedy in remedies
    )
    gains = {remedy.key: _measure_gain(planted, remedy) for remedy in remedies}
    return Outcome(limit.text, is_named, gains)
