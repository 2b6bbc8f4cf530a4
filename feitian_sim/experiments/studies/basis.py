"""The tasks on which the answer of a study rests, and the grouping of their diagnostics: "in 3 of 8 runs"."""

from collections import Counter
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any, NamedTuple

from feitian_sim.experiments.results.manifest import RunRecord
from feitian_sim.kernel.measures.diagnostic import Diagnostic, Severity, read_diagnostics
from feitian_sim.kernel.measures.phrases import join_words
from feitian_sim.kernel.number_format import pluralize
from feitian_sim.runtime.limitations import select_names

#: Further variants are only counted.
_MAX_NAMED_VARIANTS = 4


@dataclass(frozen=True, slots=True)
class Basis:
    """The tasks of one variant on which an answer rests."""

    #: The variant in a sentence. It is only displayed.
    name: str
    #: The folder of each task, which identifies it.
    tasks: tuple[Path, ...]
    #: The values that the answer takes from them, if not all. That others are withheld is then of no concern.
    metrics: tuple[str, ...] = ()

    def is_affected_by(self, diagnostic: Diagnostic) -> bool:
        """Return whether a diagnostic of one of the tasks concerns the answer."""
        if diagnostic.severity is not Severity.WITHHELD or not self.metrics or not diagnostic.metrics:
            return True
        return bool(select_names(self.metrics, " ".join(diagnostic.metrics)))


class _Occurrence(NamedTuple):
    variant: Basis
    run: int
    diagnostic: Diagnostic


def group_diagnostics(basis: Iterable[Basis], outcomes: Mapping[Path, Any]) -> list[Diagnostic]:
    """Return one diagnostic for each code and subject, whose message says which variants and how many runs have it.

    ``outcomes`` are those of the tasks, by folder. Tasks that have failed or have not run are not counted.
    """
    # A variant can have both runs and an assessment, which does not count as one more run.
    of_runs: dict[Basis, dict[int, Sequence[Diagnostic]]] = {}
    of_documents: dict[Basis, dict[int, Sequence[Diagnostic]]] = {}
    for variant in basis:
        for number, task in enumerate(variant.tasks):
            outcome = outcomes.get(task)
            if isinstance(outcome, RunRecord):
                of_runs.setdefault(variant, {})[number] = outcome.diagnostics
            elif isinstance(outcome, dict):
                of_documents.setdefault(variant, {})[number] = read_diagnostics(outcome)
    is_named = len(of_runs | of_documents) > 1
    grouped = list(_group(of_runs, is_named=is_named))
    # An assessment does not repeat a note of the runs in its own words.
    noted = {(note.severity, note.code, note.subject) for note in grouped if note.severity is Severity.NOTE}
    assessed = _group(of_documents, is_named=is_named)
    return grouped + [other for other in assessed if (other.severity, other.code, other.subject) not in noted]


def _group(variants: Mapping[Basis, Mapping[int, Sequence[Diagnostic]]], *, is_named: bool) -> Iterator[Diagnostic]:
    groups: dict[tuple[object, int], list[_Occurrence]] = {}
    for variant, runs in variants.items():
        for run, diagnostics in runs.items():
            # Two diagnostics of one run are never merged.
            repeats: Counter[object] = Counter()
            for diagnostic in filter(variant.is_affected_by, diagnostics):
                key = diagnostic.severity, diagnostic.code, diagnostic.subject
                groups.setdefault((key, repeats[key]), []).append(_Occurrence(variant, run, diagnostic))
                repeats[key] += 1
    run_counts = {variant: len(runs) for variant, runs in variants.items()}
    for occurrences in groups.values():
        first = occurrences[0]
        members = [occurrence.diagnostic for occurrence in occurrences]
        scope = _format_scope(occurrences, run_counts, is_named=is_named)
        message = f"{scope}: {first.diagnostic.message}" if scope else first.diagnostic.message
        if len({member.message for member in members}) > 1:
            origin = [f"run {first.run}"] if run_counts[first.variant] > 1 else []
            if occurrences[-1].variant != first.variant:
                origin.append(first.variant.name)
            message += f" (example from {' of '.join(origin)})"
        yield replace(
            first.diagnostic,
            message=message,
            metrics=tuple(sorted({name for member in members for name in member.metrics})),
            weight=max(member.weight for member in members),
        )


def _format_scope(occurrences: Sequence[_Occurrence], run_counts: Mapping[Basis, int], *, is_named: bool) -> str:
    """Say where a diagnostic occurs. A warning or a note that holds everywhere needs no such words."""
    total = sum(run_counts.values())
    if len(occurrences) == total:
        return f"in all {total} runs" if total > 1 and occurrences[0].diagnostic.severity is Severity.DEGRADED else ""
    counts = Counter(occurrence.variant for occurrence in occurrences)
    if not is_named or len(counts) == len(run_counts) > _MAX_NAMED_VARIANTS:
        return f"in {len(occurrences)} of {total} runs"
    names: dict[tuple[int, int], list[str]] = {}
    for variant, count in counts.most_common(_MAX_NAMED_VARIANTS):
        share = (1, 1) if count == run_counts[variant] else (count, run_counts[variant])
        names.setdefault(share, []).append(variant.name)
    phrases = []
    for (count, runs), agreeing in names.items():
        phrase = f"with {join_words(agreeing)}"
        phrases.append(phrase if count == runs else f"in {count} of {runs} runs {phrase}")
    if len(counts) > _MAX_NAMED_VARIANTS:
        phrases.append(f"with {pluralize(len(counts) - _MAX_NAMED_VARIANTS, 'more variant')}")
    return ", and ".join(phrases)
