"""Search for failing seeds: runs many seeds, in this process or in several, and combines their results.

Workers get seeds in small batches and return findings; the results are the same for any number of workers. Some of the
seeds are run twice in one process and once in another with another ``PYTHONHASHSEED``: a difference is nondeterminism,
and a finding like any other.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Collection, Iterator
from concurrent.futures import FIRST_COMPLETED, Future, ProcessPoolExecutor, wait
from dataclasses import dataclass, field
from pathlib import Path
from time import monotonic
from typing import Any

from feitian_sim.checking.invariant import Invariant
from feitian_sim.experiments.check.coverage import Coverage
from feitian_sim.experiments.check.run_trial import Finding, judge
from feitian_sim.experiments.check.trial import Arena
from feitian_sim.experiments.results.signals import raise_if_requested
from feitian_sim.experiments.runs.executors import one_process
from feitian_sim.kernel import FactBus, ScenarioError
from feitian_sim.scenario import load
from feitian_sim.scenario.invariants import known_invariants
from feitian_sim.scenario.platform.wiring import checker_of

#: Maximum seeds per batch, and minimum batches per worker: all workers then end at about the same time.
_BATCH = 25
_BATCHES_OF_A_WORKER = 8
_LOOK_EVERY_S = 0.5
#: With fewer seeds, an invariant that was never evaluated may simply not have been reached.
ENOUGH_SEEDS = 50


@dataclass
class Told:
    """Progress of the search."""

    done: int
    seeds: int
    failed: int
    elapsed_s: float


@dataclass
class Hunt:
    """Combined results of all seeds."""

    seeds: int = 0
    cpu_s: float = 0.0
    events: int = 0
    failed: list[Finding] = field(default_factory=list)
    evaluated: Counter[str] = field(default_factory=Counter)
    #: For each probe (an interesting situation), the number of seeds that reached it.
    reached: Counter[str] = field(default_factory=Counter)
    #: A digest over the digests of all seeds, in order of the seeds.
    digests: dict[int, str] = field(default_factory=dict)
    #: Empty unless requested.
    coverage: Coverage = field(default_factory=Coverage)

    def take(self, finding: Finding) -> None:
        """Add the result of one more seed."""
        self.seeds += 1
        self.cpu_s += finding.cpu_s
        self.events += finding.events
        self.evaluated.update(finding.evaluated)
        self.reached.update({name: int(count > 0) for name, count in finding.probes.items()})
        self.coverage.take(finding.exercised)
        self.digests[finding.seed] = finding.digest
        if finding.failed:
            self.failed.append(finding)
            self.failed.sort(key=lambda failure: failure.seed)

    @property
    def unjudged(self) -> tuple[str, ...]:
        """Invariants that were never evaluated."""
        return tuple(name for name, count in self.evaluated.items() if not count)

    @property
    def unreached(self) -> tuple[str, ...]:
        """Probes (interesting situations) that no seed reached."""
        return tuple(name for name, count in self.reached.items() if not count)


def hunt(
    arena: Arena,
    first: int,
    seeds: int,
    jobs: int = 1,
    told: Callable[[Told], None] | None = None,
    most_failures: int | None = None,
    *,
    coverage: bool = False,
) -> Hunt:
    """Run the seeds from ``first`` on; ends early after ``most_failures``. An interruption keeps the results so far."""
    found, began_s = Hunt(), monotonic()
    findings = _here(arena, first, seeds, coverage) if jobs == 1 else _beside(arena, first, seeds, jobs, coverage)
    try:
        for finding in findings:
            found.take(finding)
            if told is not None:
                told(Told(found.seeds, seeds, len(found.failed), monotonic() - began_s))
            if most_failures is not None and len(found.failed) >= most_failures:
                break
    except KeyboardInterrupt as error:
        error.add_note(f"{found.seeds} of {seeds} seeds were judged, {len(found.failed)} failed")
        error.found = found  # type: ignore[attr-defined]
        raise
    return found


def _here(arena: Arena, first: int, seeds: int, coverage: bool) -> Iterator[Finding]:
    for seed in range(first, first + seeds):
        raise_if_requested()
        yield judge(arena, arena.trial(seed), coverage=coverage)


def _beside(arena: Arena, first: int, seeds: int, jobs: int, coverage: bool) -> Iterator[Finding]:
    loaded = arena.loaded
    size = max(1, min(_BATCH, seeds // (_BATCHES_OF_A_WORKER * jobs)))
    batches = [(start, min(size, first + seeds - start)) for start in range(first, first + seeds, size)]
    pools = [one_process() for _ in range(min(jobs, len(batches)))]
    running: dict[Future[Any], ProcessPoolExecutor] = {}
    waiting = iter(batches)

    def begin(pool: ProcessPoolExecutor) -> None:
        batch = next(waiting, None)
        if batch is not None:
            running[pool.submit(judge_batch, loaded.path, loaded.overrides, arena.profile, *batch, coverage)] = pool

    try:
        for pool in pools:
            begin(pool)
        while running:
            done, _ = wait(running, timeout=_LOOK_EVERY_S, return_when=FIRST_COMPLETED)
            raise_if_requested()
            for future in done:
                pool = running.pop(future)
                findings = future.result()
                begin(pool)
                yield from findings
    finally:
        for pool in pools:
            pool.shutdown(wait=False, cancel_futures=True)


_arenas: dict[tuple[str, tuple[str, ...], str], Arena] = {}


def judge_batch(
    path: Path, overrides: tuple[str, ...], profile: str, first: int, seeds: int, coverage: bool
) -> list[Finding]:
    """In a worker: run some seeds. The scenario is read once in each process."""
    key = (str(path), overrides, profile)
    arena = _arenas.get(key)
    if arena is None:
        arena = _arenas[key] = Arena(load(path, overrides), profile)
    return [judge(arena, arena.trial(seed), coverage=coverage) for seed in range(first, first + seeds)]


def remedies(arena: Arena, unjudged: Collection[str]) -> dict[str, tuple[str, str]]:
    """For each of these invariants of a check: its claim, and the remedy that would get it evaluated."""
    faults = "; most also need faults, and the profile none draws none" if arena.profile == "none" else ""
    return {one.id: (one.claim, one.advice() + faults) for one in _invariants(arena) if one.id in unjudged}


def refuse_idle_invariants(arena: Arena) -> None:
    """Raises ScenarioError when the check names invariants that do not apply to the scenario."""
    written = arena.loaded.scenario.check
    assert written is not None
    there = [invariant.id for invariant in _invariants(arena)]
    known = known_invariants(arena.loaded.scenario.subsystems)
    idle = [one for one in known if one.is_among(written.invariants or ()) and one.id not in there]
    if idle:
        needs = "; ".join(f"{invariant.id} needs {' or '.join(invariant.needs)}" for invariant in idle)
        text = f"check.invariants names some that have nothing to check here ({needs}): add that, or leave them out"
        raise ScenarioError(f"{arena.loaded.path}: {text}")


def _invariants(arena: Arena) -> list[Invariant]:
    """The invariants that apply to the scenario with all its loads; a single trial may have fewer."""
    whole = arena.scenario(arena.trial(0)).scenario.model_copy(update={"load": arena.loaded.scenario.load})
    checker = checker_of(whole, FactBus(lambda: 0))
    assert checker is not None
    return checker.invariants


def fails_by_itself(arena: Arena) -> Finding:
    """Run the scenario as written, without any fault. Raises ScenarioError when it fails already."""
    finding = judge(Arena(arena.loaded, "none"), Arena(arena.loaded, "none").trial(arena.loaded.scenario.seed))
    if finding.failed:
        raise ScenarioError(
            f"{arena.loaded.path}: this scenario fails without any fault: {finding.label} at "
            f"{finding.time_ns / 1e9:.3f} s: {finding.text}. Correct that first; random faults were not tried"
        )
    return finding
