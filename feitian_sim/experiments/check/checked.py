"""The steps of a check before and after the search for failing seeds, and its result."""

from collections.abc import Callable, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from feitian_sim.experiments.check.failure_scenario import SavedFailure, keep
from feitian_sim.experiments.check.repeatability import check_repeatable
from feitian_sim.experiments.check.seed_search import (
    ENOUGH_SEEDS,
    SearchResult,
    check_without_faults,
    reject_idle_invariants,
    suggest_remedies,
)
from feitian_sim.experiments.check.shrink import Shrinker
from feitian_sim.experiments.check.trial import TrialGenerator
from feitian_sim.experiments.results.manifest import combine_digests
from feitian_sim.experiments.results.store import probe, wrap_os_errors
from feitian_sim.kernel import InvariantError

#: Number of failing seeds that are shrunk; the others are only named.
SHRUNK = 3


@dataclass(frozen=True, slots=True)
class Checked:
    """Result of checking one scenario: the seed search, its minimized failures, and nondeterministic seeds."""

    generator: TrialGenerator
    found: SearchResult
    kept: list[SavedFailure]
    leaks: list[str]

    @property
    def unevaluated(self) -> tuple[str, ...]:
        """The invariants that were never evaluated, if there were enough seeds to expect it."""
        return self.found.unevaluated if self.found.seeds >= ENOUGH_SEEDS else ()

    @property
    def failed(self) -> bool:
        """Whether an invariant was violated or (despite enough seeds) never evaluated, or a rerun diverged."""
        return bool(self.found.failed or self.leaks or self.unevaluated)

    def dump(self) -> dict[str, Any]:
        """Return the result as a JSON-serializable dict."""
        generator, found, kept, leaks = self.generator, self.found, self.kept, self.leaks
        paths = {saved.finding.seed: (str(saved.path), saved) for saved in kept}
        failed = []
        for finding in found.failed:
            path, saved = paths.get(finding.seed, ("", None))
            row = {
                "seed": finding.seed,
                "invariant": finding.invariant,
                "name": finding.name,
                "time_s": finding.time_ns / 1e9,
                "text": finding.text,
            }
            if saved is not None:
                row |= {"scenario": path, "faults": saved.shrunk.faults, "operations": saved.shrunk.operations}
                row |= {"replays": saved.replays}
                row |= {"replay_command": saved.replay_command, "diagram_command": saved.diagram_command}
            failed.append(row)
        return {
            "schema_version": 1,
            "scenario": generator.loaded.scenario.name,
            "profile": generator.profile,
            "seeds": found.seeds,
            "digest": combine_digests([found.digests[seed] for seed in sorted(found.digests)]),
            "events": found.events,
            "growth": [dict(zip(("seeds", "events", "behaviours"), row, strict=True)) for row in found.growth],
            "failed": failed,
            "note": generator.note,
            "warnings": list(generator.warnings),
            "not_repeatable": leaks,
            "evaluated": dict(sorted(found.evaluated.items())),
            "never_evaluated": list(found.unevaluated),
            "excused": {
                name: {"uses": uses, "seeds": found.excused_seeds[name]} for name, uses in sorted(found.excused.items())
            },
            "remedies": {name: remedy for name, (_, remedy) in suggest_remedies(generator, found).items()},
            "reached": dict(sorted(found.reached.items())),
            "never_reached": list(found.unreached),
        }


def prepare(generators: Sequence[TrialGenerator], output: Path | None) -> None:
    """Raise before the search if ``output`` cannot be written, or if a scenario fails even without faults.

    If a user's assertion fails without random faults, the error is an InvariantError with the bug report.
    """
    if output is not None:
        with wrap_os_errors(output):
            probe(output)
    for generator in generators:
        reject_idle_invariants(generator)
        finding = check_without_faults(generator)
        if finding.failed:
            report = f"{finding.label} at {finding.time_ns / 1e9:.6f} s: {finding.text}"
            if output is not None:
                faultless = TrialGenerator(generator.loaded, "none")
                shrunk = Shrinker(faultless, faultless.draw_trial(finding.seed), finding).run()
                report = keep(faultless, shrunk, finding, output).format_report()
            raise InvariantError(f"{generator.loaded.path} fails before any random fault is tried\n\n{report}")


def conclude(
    generator: TrialGenerator,
    found: SearchResult,
    double: int,
    output: Path | None,
    notify: Callable[[str], None] = lambda _: None,
) -> Checked:
    """Repeat the first ``double`` seeds, and shrink the first failures into ``output`` unless it is None."""
    leaks = check_repeatable(generator, dict(sorted(found.digests.items())[:double]))
    return Checked(generator, found, [] if output is None else _shrink_and_save(generator, found, output, notify), leaks)


def _shrink_and_save(
    generator: TrialGenerator, found: SearchResult, output: Path, notify: Callable[[str], None]
) -> list[SavedFailure]:
    kept = []
    for finding in found.failed[:SHRUNK]:
        notify(f"seed {finding.seed} violates {finding.label}; shrinking it ...")
        shrinker = Shrinker(generator, generator.draw_trial(finding.seed), finding)
        try:
            shrunk = shrinker.run()
        except KeyboardInterrupt as error:
            best = keep(generator, shrinker.best, finding, output)
            error.add_note(f"the smallest failure so far is in {best.path}")
            raise
        kept.append(keep(generator, shrunk, finding, output))
    return kept
