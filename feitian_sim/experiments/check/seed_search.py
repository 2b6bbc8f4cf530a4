"""Search for failing seeds: runs many seeds, in this process or in several, and combines their results.

Workers get seeds in small batches and return findings; the results are the same for any number of workers. Some of the
seeds are run twice in one process and once in another with another ``PYTHONHASHSEED``: a difference is nondeterminism,
and a finding like any other.
"""

import sys
from collections import Counter
from collections.abc import Callable, Generator, Mapping
from contextlib import closing
from dataclasses import dataclass, field
from functools import cache, partial
from itertools import batched
from pathlib import Path

from feitian_sim.checking.invariant import LINEARIZABILITY, USER_INVARIANTS, Invariant
from feitian_sim.experiments.check.cost_limits import measure_scenario_limits
from feitian_sim.experiments.check.coverage import Coverage
from feitian_sim.experiments.check.exposure import Exposure
from feitian_sim.experiments.check.run_trial import Finding, evaluate_trial
from feitian_sim.experiments.check.trial import TrialGenerator
from feitian_sim.experiments.results.signals import raise_if_requested
from feitian_sim.experiments.runs.executors import map_in_workers
from feitian_sim.faults.swarm.swarm import can_draw_faults
from feitian_sim.faults.swarm.trigger_sampler import TRIGGERED_PROFILES, TriggerKinds
from feitian_sim.kernel import FactBus, ScenarioError
from feitian_sim.scenario import load
from feitian_sim.scenario.invariants import list_invariants
from feitian_sim.scenario.platform.wiring import create_checker
from feitian_sim.scenario.source.in_memory import Origin

#: Maximum seeds per batch, and minimum batches per worker: all workers then end at about the same time.
_BATCH = 25
_BATCHES_OF_A_WORKER = 8
#: With fewer seeds, an invariant that was never evaluated may simply not have been reached.
ENOUGH_SEEDS = 50


@dataclass
class SearchProgress:
    """Progress of the search."""

    done: int
    #: None: only the budget limits the search.
    seeds: int | None
    #: The share of the seeds or of the budget that is used up, from 0 to 1.
    share: float
    failed: int


@dataclass
class SearchResult:
    """Combined results of all seeds."""

    seeds: int = 0
    cpu_s: float = 0.0
    events: int = 0
    failed: list[Finding] = field(default_factory=list)
    evaluated: Counter[str] = field(default_factory=Counter)
    #: For each excuse (``invariant id/name``), how often it was used, and in how many seeds.
    excused: Counter[str] = field(default_factory=Counter)
    excused_seeds: Counter[str] = field(default_factory=Counter)
    #: For each probe (an interesting situation), the number of seeds that reached it.
    reached: Counter[str] = field(default_factory=Counter)
    #: A digest over the digests of all seeds, in order of the seeds.
    digests: dict[int, str] = field(default_factory=dict)
    #: Empty unless requested.
    coverage: Coverage = field(default_factory=Coverage)
    #: The distinct behaviours of all seeds (see :class:`.coverage.Behaviours`).
    behaviours: set[tuple[str, ...]] = field(default_factory=set)
    #: The totals of seeds, events and behaviours after each seed that reached a new behaviour.
    growth: list[tuple[int, int, int]] = field(default_factory=list)

    def take(self, finding: Finding) -> None:
        """Add the result of one more seed."""
        self.seeds += 1
        self.cpu_s += finding.cpu_s
        self.events += finding.events
        self.evaluated.update(finding.evaluated)
        self.excused.update(finding.excused)
        self.excused_seeds.update(finding.excused.keys())
        self.reached.update({name: int(count > 0) for name, count in finding.probes.items()})
        self.coverage.take(finding.exercised)
        self.digests[finding.seed] = finding.digest
        if not self.behaviours.issuperset(finding.behaviours):
            self.behaviours.update(finding.behaviours)
            self.growth.append((self.seeds, self.events, len(self.behaviours)))
        if finding.failed:
            self.failed.append(finding)

    def count_behaviours_after(self, seeds: int) -> int:
        """Return the number of distinct behaviours that the first ``seeds`` seeds reached."""
        return max((count for done, _, count in self.growth if done <= seeds), default=0)

    @property
    def unevaluated(self) -> tuple[str, ...]:
        """Invariants that were never evaluated."""
        return tuple(name for name, count in self.evaluated.items() if not count)

    def list_excuses(self, invariant: str) -> list[str]:
        """Return the excuses (``invariant id/name``) that the invariant with this id has used."""
        return sorted(name for name in self.excused if name.startswith(f"{invariant}/"))

    @property
    def unreached(self) -> tuple[str, ...]:
        """Probes (interesting situations) that no seed reached."""
        return tuple(name for name, count in self.reached.items() if not count)


def search_seeds(
    generator: TrialGenerator,
    first: int,
    seeds: int | None,
    jobs: int = 1,
    reported: Callable[[SearchProgress], None] | None = None,
    max_failures: int | None = None,
    *,
    coverage: bool = False,
    budget: int | None = None,
) -> SearchResult:
    """Run the seeds from ``first`` on. An interruption keeps the results so far.

    The search ends after ``seeds`` seeds, with the seed that exhausts ``budget`` simulated events, or after
    ``max_failures``, whichever comes first. Without ``seeds`` and ``budget`` it runs ``check.seeds`` seeds.
    """
    if seeds is None and budget is None:
        seeds = generator.check.seeds
    if generator.limits is None:
        generator.limits = measure_scenario_limits(generator)
    found = SearchResult()
    numbers = range(first, first + (seeds or sys.maxsize))
    size = 1 if budget else max(1, min(_BATCH, len(numbers) // (_BATCHES_OF_A_WORKER * jobs)))
    findings = (
        _run_in_workers(generator, numbers, jobs, size, coverage)
        if jobs > 1 and len(numbers) > 1
        else (_evaluate(generator, seed, coverage) for seed in numbers)
    )
    try:
        for finding in findings:
            found.take(finding)
            share = min(1.0, max(found.seeds / len(numbers), found.events / budget if budget else 0.0))
            if reported is not None:
                reported(SearchProgress(found.seeds, seeds, share, len(found.failed)))
            if share == 1 or (max_failures is not None and len(found.failed) >= max_failures):
                break
            raise_if_requested()
    except KeyboardInterrupt as error:
        error.add_note(f"{found.seeds}{f' of {seeds}' if seeds else ''} seeds were evaluated, {len(found.failed)} failed")
        error.found = found  # type: ignore[attr-defined]
        raise
    finally:
        findings.close()
    return found


def _evaluate(generator: TrialGenerator, seed: int, coverage: bool) -> Finding:
    return evaluate_trial(generator, generator.draw_trial(seed), coverage=coverage, behaviours=True)


def _run_in_workers(generator: TrialGenerator, seeds: range, jobs: int, size: int, coverage: bool) -> Generator[Finding]:
    """Yield the findings in the order of ``seeds``, so that a search that ends early does not depend on timing."""
    loaded = generator.loaded
    # Taken once here, and not by every worker.
    kinds = generator.trigger_kinds if generator.profile in TRIGGERED_PROFILES else None
    scenario = loaded.origin, loaded.overrides, tuple(loaded.data_dirs), generator.profile
    evaluate = partial(evaluate_batch, *scenario, coverage=coverage, kinds=kinds, limits=generator.limits)
    with closing(map_in_workers(evaluate, batched(seeds, size, strict=False), jobs, fail_fast=True)) as batches:
        for findings in batches:
            yield from findings


@cache
def _load_generator(path: Origin, overrides: tuple[str, ...], data: tuple[Path, ...], profile: str) -> TrialGenerator:
    return TrialGenerator(load(path, overrides, data=data), profile)


def evaluate_batch(
    path: Origin,
    overrides: tuple[str, ...],
    data: tuple[Path, ...],
    profile: str,
    seeds: tuple[int, ...],
    coverage: bool,
    kinds: TriggerKinds | None,
    limits: Mapping[str, int] | None,
) -> list[Finding]:
    """Run a batch of seeds in a worker process. Each process loads the scenario only once."""
    generator = _load_generator(path, overrides, data, profile)
    generator.limits = limits
    if kinds is not None:
        generator.trigger_kinds = kinds
    return [_evaluate(generator, seed, coverage) for seed in seeds]


def suggest_remedies(generator: TrialGenerator, found: SearchResult) -> dict[str, tuple[str, str]]:
    """Map each invariant that was never evaluated to its claim and a hint on how to get it evaluated."""
    faults = "; most also need faults, and the profile none draws none" if generator.profile == "none" else ""

    def suggest_remedy(invariant: Invariant) -> str:
        if excuses := found.list_excuses(invariant.id):
            return f"change the faults or settings so that some case does not fall under {' or '.join(excuses)}"
        return invariant.suggest_remedy() + faults

    unjudged = ("the model explains the operations", "put the calls of request into `with self.operation(...):` blocks")
    return {name: unjudged for name in found.unevaluated if name.startswith(LINEARIZABILITY)} | {
        invariant.id: (invariant.claim, suggest_remedy(invariant))
        for invariant in _list_invariants(generator)
        if invariant.id in found.unevaluated
    }


def reject_idle_invariants(generator: TrialGenerator) -> None:
    """Raises ScenarioError when the check names invariants that do not apply to the scenario."""
    written = generator.loaded.scenario.check
    assert written is not None
    applicable = [invariant.id for invariant in _list_invariants(generator)]
    known = list_invariants(generator.loaded.scenario.subsystems)
    idle = [
        invariant
        for invariant in known
        if invariant.is_among(written.invariants or ()) and invariant.id not in applicable
    ]
    if idle:
        needs = "; ".join(f"{invariant.id} needs {' or '.join(invariant.needs)}" for invariant in idle)
        text = f"check.invariants names some that have nothing to check here ({needs}): add that, or leave them out"
        raise ScenarioError(f"{generator.loaded.path}: {text}")


def _list_invariants(generator: TrialGenerator) -> list[Invariant]:
    """The invariants that apply to the scenario with all its loads; a single trial may have fewer."""
    whole = generator.build_scenario(generator.draw_trial(0, triggers=False)).scenario
    whole = whole.model_copy(update={"load": generator.loaded.scenario.load})
    checker = create_checker(whole, FactBus(lambda: 0))
    assert checker is not None
    return checker.invariants


def check_without_faults(generator: TrialGenerator) -> Finding:
    """Run the scenario without faults, and raise ScenarioError if it fails even then. Sets ``generator.warnings``.

    A violation of a user's assertion or model is returned instead: it is a finding, and no mistake in the scenario.
    """
    faultless, exposure = TrialGenerator(generator.loaded, "none"), Exposure()
    finding = evaluate_trial(faultless, faultless.draw_trial(generator.loaded.scenario.seed), exposure.subscribe)
    if finding.failed and finding.invariant not in USER_INVARIANTS:
        raise ScenarioError(
            f"{generator.loaded.path}: this scenario fails without any fault: {finding.label} at "
            f"{finding.time_ns / 1e9:.3f} s: {finding.text}. Correct that first; random faults were not tried"
        )
    if generator.profile != "none":
        generator.warnings = tuple(exposure.list_warnings(generator.loaded.scenario, generator.check))
        if not can_draw_faults(generator.profile, generator.targets):
            generator.warnings += (
                f"the profile {generator.profile} injects NO fault, because nothing that it aims at runs in this "
                "scenario. Choose another profile, such as swarm",
            )
    return finding
