"""Plants a bottleneck: narrows one setting of a roomy scenario until it binds. Only reruns decide that."""

import json
from collections.abc import Callable
from dataclasses import dataclass
from functools import lru_cache
from random import Random
from typing import Any

from feitian_sim.kernel import ScenarioError
from feitian_sim.kernel.measures.remedy import Remedy
from tests.tools.accuracy.trial import Run, simulate
from tests.tools.bottlenecks.settings import Node, find_values, load_data, scale_value, set_value

#: A setting binds if the result is this many times worse. It then causes more of the result than all else together.
MIN_SLOWDOWN = 2.5
_MAX_STEPS = 6
_MAX_DRAWS = 5


@dataclass(frozen=True)
class Family:
    """Roomy scenarios of one kind, which take about one CPU second each."""

    name: str
    #: Draws a scenario. It must state the keys that have no plain default, if they are narrowed.
    draw: Callable[[Random], Node]
    #: The full keys that can be narrowed, each with the direction that relieves it.
    knobs: tuple[Remedy, ...]
    #: The result. Higher is better if its name ends with ``_per_s`` or ``.count``, and otherwise lower.
    metric: str
    #: The activity whose utilisation explains the result.
    activity: str = "load"
    #: The factor by which each attempt narrows a setting.
    step: int = 4

    def measure_speed(self, scenario: Node) -> float:
        """Return the result as a number that is higher if it is better; 0 if the run has none."""
        value = float(run_scenario(scenario).metrics.get(self.metric, 0.0))
        return value if self.metric.endswith(("_per_s", ".count")) or not value else 1 / value


@dataclass(frozen=True)
class Planted:
    """A ``scenario`` in which the key of ``knob`` is ``narrow``, and whose result is ``slowdown`` times worse for it."""

    family: Family
    scenario: Node
    knob: Remedy
    roomy: Any
    narrow: Any
    slowdown: float


def run_scenario(scenario: Node) -> Run:
    """Run a scenario, unless it is among the latest ones. Raises ScenarioError if it is not valid."""
    return _run_text(json.dumps(scenario))


@lru_cache(maxsize=8)
def _run_text(text: str) -> Run:
    return simulate(load_data(json.loads(text)))


def lengthen(scenario: Node, factor: float) -> Node:
    """Return the scenario with ``factor`` times as much time after its warm-up."""
    times = load_data(scenario).scenario
    return scenario | {"duration": f"{times.warmup + round(factor * (times.duration - times.warmup))}ns"}


def narrow_knob(family: Family, scenario: Node, knob: Remedy) -> Planted | None:
    """Narrow one setting in steps until it binds; None if it never does, or only by leaving no result."""
    roomy = find_values(scenario, knob.key).get(knob.key)
    if roomy is None:
        return None
    roomy_speed = family.measure_speed(scenario)
    for step in range(1, _MAX_STEPS + 1):
        narrow = scale_value(roomy, family.step ** (step if knob.direction == "lower" else -step))
        narrowed = set_value(scenario, knob.key, narrow)
        try:
            speed = family.measure_speed(narrowed)
        except ScenarioError:
            return None
        if not speed:
            return None
        if family.metric.endswith("_per_s") and "warmup" in scenario and roomy_speed >= 2 * MIN_SLOWDOWN * speed:
            # Keep as many requests as a case that just binds has: a few dozen would measure only the start of the load.
            narrowed = lengthen(narrowed, roomy_speed / speed / MIN_SLOWDOWN)
            speed = family.measure_speed(narrowed)
        if roomy_speed >= MIN_SLOWDOWN * speed:
            return Planted(family, narrowed, knob, roomy=roomy, narrow=narrow, slowdown=roomy_speed / speed)
    return None


def plant(family: Family, random: Random) -> Planted:
    """Draw a scenario and narrow a random setting that can bind in it. Raises ValueError if none can."""
    for _ in range(_MAX_DRAWS):
        scenario = {"name": family.name, "seed": random.randrange(1, 10**6)} | family.draw(random)
        # Beside heavy traffic, a short run can end before anything is repaired.
        if family.measure_speed(scenario):
            break
    for knob in random.sample(family.knobs, len(family.knobs)):
        if planted := narrow_knob(family, scenario, knob):
            return planted
    raise ValueError(f"no setting of the family {family.name} binds {family.metric} in {json.dumps(scenario)}")
