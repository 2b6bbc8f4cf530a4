"""A planted bug, and how it is hunted."""

import time
from collections.abc import Callable, Collection, Iterator
from contextlib import contextmanager
from dataclasses import dataclass, replace
from typing import Literal, NamedTuple

import pytest

from feitian_sim.experiments.check.cost_limits import measure_scenario_limits
from feitian_sim.experiments.check.knobs import Setting
from feitian_sim.experiments.check.run_trial import Finding, evaluate_trial
from feitian_sim.experiments.check.shrink import Shrinker, Shrunk
from feitian_sim.experiments.check.trial import TrialGenerator
from feitian_sim.scenario import load
from feitian_sim.scenario.invariants import list_invariant_ids

Patch = pytest.MonkeyPatch
Hit = Callable[[], None]
#: ``targeted``: written to test an invariant. ``published``: taken from a report on another system, before any hunt (see
#: ``first_try.py``). ``blind-1``, ``blind-2``: two sets that were written without studying the checks (``blind.py``).
#: Language models wrote the bugs of every origin.
Origin = Literal["targeted", "published", "blind-1", "blind-2"]


class FirstResult(NamedTuple):
    """The first hunt of a bug, after so many seeds of this check. It is a measurement, and is never changed.

    ``never ran``: no seed reached the wrong code. ``invariant``: the one that found the bug, if that was recorded.
    """

    outcome: Literal["found", "missed", "never ran"]
    seeds: int
    check: str
    invariant: str = ""


@dataclass(frozen=True, slots=True)
class Mutant:
    """A bug: ``plant(patch, hit)`` replaces a function by one that is wrong and calls ``hit()`` whenever it runs.

    ``expected``: the invariants that may find it first. ``scenario``: the smallest check that holds its mechanism.
    """

    id: str
    what: str
    provenance: str
    expected: tuple[str, ...]
    plant: Callable[[Patch, Hit], None]
    scenario: str = "scenarios/check/nuwa.yaml"
    profile: str = "swarm"
    origin: Origin = "targeted"
    first_result: FirstResult | None = None

    @property
    def is_blind(self) -> bool:
        """Whether the bug belongs to a blind test, so that no invariant is expected for it."""
        return self.origin in ("blind-1", "blind-2")


@dataclass(frozen=True, slots=True)
class Hunted:
    """What became of a hunt: ``seeds`` looked at, the last of which failed if it was caught; how often the bug ran.

    ``innocent``: seeds that failed without the bug too.
    """

    caught: bool
    seeds: int
    finding: Finding
    hits: int
    cpu_s: float
    innocent: int = 0
    #: The settings in place of the drawn ones, if any.
    settings: tuple[Setting, ...] | None = None


class Counter:
    """How often the planted code ran."""

    def __init__(self) -> None:
        self.hits = 0

    def __call__(self) -> None:
        self.hits += 1


@contextmanager
def planted(mutant: Mutant) -> Iterator[Counter]:
    """The bug is there while the block runs."""
    patch, counter = Patch(), Counter()
    mutant.plant(patch, counter)
    try:
        yield counter
    finally:
        patch.undo()


_generators: dict[tuple[str, str, bool], TrialGenerator] = {}
#: Whether a trial fails without any bug, by scenario, profile, seed, invariants and settings: many bugs share one.
_fails_anyway: dict[tuple[str, str, int, tuple[str, ...] | None, str], bool] = {}


def generator_of(mutant: Mutant) -> TrialGenerator:
    """The check on which it is hunted."""
    # Measuring the limits of cost takes a run, which the other bugs do not need.
    is_waste = not {"G9", "RG5"}.isdisjoint(mutant.expected)
    key = (mutant.scenario, mutant.profile, is_waste)
    if key not in _generators:
        generator = _generators[key] = TrialGenerator(load(mutant.scenario), mutant.profile)
        for (scenario, _, _), other in _generators.items():
            # The census takes two runs, and depends only on the scenario.
            if scenario == mutant.scenario and "trigger_kinds" in vars(other):
                generator.trigger_kinds = other.trigger_kinds
        generator.limits = measure_scenario_limits(generator) if is_waste else None
    return _generators[key]


def hunted(
    mutant: Mutant, first: int, maximum: int, without: Collection[str] = (), settings: tuple[Setting, ...] | None = None
) -> Hunted:
    """Look at seeds from ``first`` on, ``maximum`` of them, until one fails; ``without``: invariants that are switched off.

    A seed that fails without the bug as well counts for nothing. ``settings`` replace those that the seeds draw.
    """
    generator, started_s = generator_of(mutant), time.process_time()
    watched = generator.check.invariants or list_invariant_ids()
    evaluating = tuple(invariant for invariant in watched if invariant not in without) if without else None
    hits, innocent = 0, 0
    for seed in range(first, first + maximum):
        trial = generator.draw_trial(seed, settings=settings)
        if evaluating is not None:
            trial = replace(trial, invariants=evaluating)
        with planted(mutant) as counter:
            finding = evaluate_trial(generator, trial)
        hits += counter.hits
        # An error of the platform's own code cannot be switched off, but passed over.
        caught = finding.failed and finding.invariant not in without
        if caught:
            key = (mutant.scenario, mutant.profile, seed, evaluating, repr(trial.knobs))
            if key not in _fails_anyway:
                _fails_anyway[key] = evaluate_trial(generator, trial).failed
            if _fails_anyway[key]:
                caught, innocent = False, innocent + 1
        if caught:
            break
    return Hunted(caught, seed - first + 1, finding, hits, time.process_time() - started_s, innocent, settings)


def shrunk(mutant: Mutant, hunt: Hunted, budget: int = 400) -> Shrunk:
    """The smallest scenario in which the bug still shows."""
    generator = generator_of(mutant)
    with planted(mutant):
        return Shrinker(
            generator, generator.draw_trial(hunt.finding.seed, settings=hunt.settings), hunt.finding, budget
        ).run()
