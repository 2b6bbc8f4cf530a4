"""Summarizes a comparison: which variants meet the expectations, whether one can be chosen, and how they differ.

A variant is chosen if the user's expectations or objective select it. Otherwise it must be better in something, worse in
nothing, and shown to be no worse in every major concern (:data:`feitian_sim.kernel.metric.Concern`). In all other cases
the answer states the trade-off, or what is not known.
"""

from __future__ import annotations

import math
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from itertools import permutations
from typing import TYPE_CHECKING

from feitian_sim.experiments.answer.goals import MARGIN, Goal, expectation_label
from feitian_sim.experiments.answer.sameness import LARGE, describe_sameness
from feitian_sim.experiments.compare.differences import Gap, find_gaps, format_gap, quote_labels, select_gaps
from feitian_sim.experiments.compare.evidence import ERROR_RATE, MIN_RUNS
from feitian_sim.experiments.results.summary import Verdict
from feitian_sim.kernel.diagnostic import Diagnostic, Severity
from feitian_sim.kernel.metric import upper_bound
from feitian_sim.kernel.number_format import format_quantity
from feitian_sim.kernel.phrases import join_words

if TYPE_CHECKING:
    from feitian_sim.experiments.compare.comparison import Comparison

#: Maximum number of failed expectations, or of unsettled minor metrics, that a sentence lists.
_MAX_LISTED = 2
#: Minor differences are part of the conclusion while it states fewer differences than this.
_MAX_GAPS = 3


@dataclass(frozen=True, slots=True)
class Answer:
    """A comparison's conclusion: its sentences, the recommended variants, and the metrics cited.

    Several variants are recommended if they tie.
    """

    sentences: tuple[str, ...]
    recommended: tuple[str, ...]
    cited: tuple[str, ...]
    #: Sentences on minor and unsettled differences.
    further_differences: tuple[str, ...]
    #: Whether the variants do not differ in what was asked. The first sentence then says so.
    is_same: bool
    diagnostics: tuple[Diagnostic, ...]


@dataclass(frozen=True, slots=True)
class _Advice:
    """The sentence that says what to do, the variants that it chooses, and the metrics that prevent a choice."""

    sentence: str
    chosen: Sequence[str] = ()
    unknown: Sequence[Goal] = ()
    finds_no_difference: bool = False


def answer_of(comparison: Comparison) -> Answer:
    """Summarize a comparison, and recommend a variant if that is safe."""
    finished = comparison.finished
    passing = [label for label in finished if comparison.passes(label)]
    goals = [goal for goal in comparison.goals if goal.better is not None]
    gaps = find_gaps(comparison)
    asked = [comparison.goal(name) for name in comparison.shown_first] or goals
    sameness = describe_sameness([comparison.runs[label] for label in finished], asked, comparison.units)
    if any(gap.goal in asked or not comparison.shown_first for gap in gaps):
        sameness = ""
    advice = _advise(comparison, goals, gaps, passing)
    stated = select_gaps(gaps, comparison.objective)
    main = [
        gap
        for position, gap in enumerate(stated)
        if position < _MAX_GAPS or gap.goal.concern or gap.goal.metric in comparison.shown_first
    ]
    sentences = [sameness, *_expectations(comparison, finished, passing)]
    if not (sameness and advice.finds_no_difference):
        sentences.append(advice.sentence)
    sentences += [format_gap(comparison, gap) for gap in main]
    further = [format_gap(comparison, gap) for gap in stated if gap not in main]
    if others := [gap.goal for gap in gaps if not gap.goal.concern and gap not in stated]:
        further.append(f"The variants also differ in {quote_labels(others)}.")
    unsettled = _find_unsettled(comparison, goals, gaps)
    (sentences if any(goal.concern for goal in unsettled) else further).append(_format_unsettled(comparison, unsettled))
    diagnostics = tuple(_diagnose(comparison, goals, advice.chosen))
    cited = [goal.metric for goal in (*(gap.goal for gap in stated), *advice.unknown) if goal.metric]
    cited += [name for diagnostic in diagnostics for name in diagnostic.metrics]
    return Answer(
        sentences=tuple(filter(None, sentences)),
        recommended=tuple(advice.chosen),
        cited=tuple(dict.fromkeys(cited)),
        further_differences=tuple(filter(None, further)),
        is_same=bool(sameness),
        diagnostics=diagnostics,
    )


def _expectations(comparison: Comparison, finished: Sequence[str], passing: Sequence[str]) -> list[str]:
    count = max((len(verdicts) for verdicts in comparison.verdicts.values()), default=0)
    if not count:
        return []
    what = "the expectation" if count == 1 else "both expectations" if count == 2 else f"all {count} expectations"
    if len(passing) == len(comparison.labels):
        return [f"Every variant meets {what}."]
    if not passing:
        met = f"No variant meets {what}"
    else:
        met = f"Only {_join_names(comparison, passing)} {'meets' if len(passing) == 1 else 'meet'} {what}"
    missed: dict[tuple[str, bool], dict[str, Verdict]] = {}
    for label in finished:
        verdicts = [verdict for verdict in comparison.verdicts.get(label, ()) if not verdict.held]
        if verdicts:
            first = next((verdict for verdict in verdicts if verdict.runs_failed), verdicts[0])
            missed.setdefault((first.text, bool(first.runs_failed)), {})[label] = first
    clauses = [_miss(comparison, verdicts) for verdicts in missed.values()][:_MAX_LISTED]
    return [f"{met}: {', and '.join(clauses)}." if clauses else f"{met}."]


def _miss(comparison: Comparison, verdicts: dict[str, Verdict]) -> str:
    verdict = next(iter(verdicts.values()))
    name = expectation_label(verdict.text, verdict.metric, comparison.goal(verdict.metric).label)
    who = _join_names(comparison, list(verdicts))
    if not verdict.runs_failed:
        return f"for {who} the run is too short to decide {name}"
    if len(verdicts) > 1:
        return f"{who} fail {name}"
    found = "not measured" if verdict.found is None else format_quantity(verdict.found, verdict.unit)
    runs = f", in {verdict.runs_failed} of {verdict.runs} runs" if verdict.runs > 1 else ""
    return f"{who} fails {name} ({found}{runs})"


def _advise(comparison: Comparison, goals: Sequence[Goal], gaps: Sequence[Gap], passing: Sequence[str]) -> _Advice:
    if len(comparison.finished) < 2:
        return _Advice("Fewer than two variants have finished runs, so there is nothing to compare.")
    runs = _count_pairs(comparison)
    if not runs:
        return _Advice("The runs have different seeds and cannot be paired, so no variant is marked as best.")
    if runs < MIN_RUNS:
        count = "One run" if runs == 1 else f"{runs} runs"
        too_few = f"{count} of each variant cannot separate a simulated difference from chance: use --runs 5 or more."
        is_trade_off = all(any(label in gap.losers for gap in gaps) for label in comparison.finished)
        if is_trade_off:
            return _Advice(f"It is a trade-off: each variant is worse in something. {too_few}")
        return _Advice(too_few, finds_no_difference=True)
    if not passing:
        return _Advice("")
    candidates = [label for label in comparison.finished if not _is_ruled_out(comparison, label, passing)]
    if len(candidates) == 1:
        return _Advice(f"Choose {_join_names(comparison, passing)}, by the expectations.", chosen=passing)
    if comparison.objective:
        return _advise_by_objective(comparison, comparison.goal(comparison.objective), passing)
    if not goals:
        return _Advice("No headline metric was measured: name the metrics to compare with --metric.")
    wins = {pair for gap in gaps for pair in gap.pairs if set(pair) <= set(candidates)}
    if not wins:
        who = "the variants" if len(candidates) == len(comparison.labels) else _join_names(comparison, candidates)
        return _Advice(
            f"{runs} runs each do not show a difference of {100 * MARGIN:g} % or more between {who}.",
            finds_no_difference=True,
        )
    losers = [label for label in candidates if any(label == loser for _, loser in wins)]
    leaders = [label for label in passing if label not in losers]
    if not leaders:
        who = "variant" if len(passing) == len(comparison.finished) else "variant that meets the expectations"
        return _Advice(f"It is a trade-off: each {who} is worse in something. To choose, name an --objective.")
    return _advise_leaders(comparison, goals, leaders, candidates, wins)


def _advise_leaders(
    comparison: Comparison,
    goals: Sequence[Goal],
    leaders: Sequence[str],
    candidates: Sequence[str],
    wins: set[tuple[str, str]],
) -> _Advice:
    """Choose among the ``leaders``, which no candidate beats in anything, those that are shown to be safe."""
    doubts = {
        leader: [goal for goal in goals if any(_may_be_worse(comparison, goal, leader, other) for other in candidates)]
        for leader in leaders
        if any(leader == winner for winner, _ in wins)
    }
    if not doubts:
        return _Advice(f"No choice: the runs show no advantage and no drawback of {_join_names(comparison, leaders)}.")
    safe = [leader for leader, unknown in doubts.items() if not unknown]
    if safe and not comparison.unmeasured:
        who = _join_names(comparison, safe, "or")
        among = "" if len(candidates) == len(comparison.finished) else " among those that meet the expectations"
        return _Advice(f"Choose {who}: these runs show an advantage, and no drawback{among}.", chosen=safe)
    leader = min(doubts, key=lambda label: len(doubts[label]))
    what = quote_labels(doubts[leader]) if doubts[leader] else "what was not compared"
    return _Advice(
        f"No choice: {comparison.get_name(leader)} leads, but may be worse in {what}.",
        unknown=doubts[leader][:_MAX_LISTED],
    )


def _may_be_worse(comparison: Comparison, goal: Goal, label: str, other: str) -> bool:
    """Whether a drawback is possible: any in a major concern, or else a large one by the means or by unfinished work."""
    if label == other:
        return False
    if goal.concern:
        return not comparison.is_no_worse(goal, label, other)
    ours, theirs = (upper_bound(comparison.mean(goal, name)) for name in (label, other))
    if goal.better == "lower" and math.isinf(ours) and math.isfinite(theirs):
        return True
    evidence = comparison.weigh(goal, other, label)
    return evidence is not None and evidence.lead >= LARGE and not comparison.is_bound(goal, other)


def _advise_by_objective(comparison: Comparison, goal: Goal, passing: Sequence[str]) -> _Advice:
    if missing := [label for label in passing if comparison.cell(goal.metric, label) is None]:
        return _Advice(
            f"No choice: the objective, {goal.label}, was not measured for {_join_names(comparison, missing)}."
        )
    wins = [(winner, loser) for winner, loser in comparison.list_wins(goal) if winner in passing]
    unbeaten = {winner for winner, _ in wins} - {loser for _, loser in wins}
    if not unbeaten:
        return _Advice(f"No choice: no variant that qualifies is shown to lead in the objective, {goal.label}.")
    chosen = [label for label in passing if label in unbeaten]
    return _Advice(f"Choose {_join_names(comparison, chosen, 'or')}, by the objective: {goal.label}.", chosen=chosen)


def _is_ruled_out(comparison: Comparison, label: str, passing: Sequence[str]) -> bool:
    """Whether a variant misses an expectation, and not just by chance: it is worse in that metric, or fails often."""
    passed_runs = min(len(comparison.runs[other]) for other in passing)
    for verdict in comparison.verdicts.get(label, ()):
        if verdict.held:
            continue
        # Fisher's exact test: the chance that all failed runs of two equivalent variants belong to this one.
        chance = math.comb(verdict.runs, verdict.runs_failed) / math.comb(verdict.runs + passed_runs, verdict.runs_failed)
        if chance <= ERROR_RATE or any(
            comparison.beats(comparison.goal(verdict.metric), other, label) for other in passing
        ):
            return True
    return False


def _count_pairs(comparison: Comparison) -> int:
    numbers = [set(comparison.runs[label]) for label in comparison.finished]
    return len(set.intersection(*numbers)) if numbers else 0


def _find_unsettled(comparison: Comparison, goals: Sequence[Goal], gaps: Sequence[Gap]) -> list[Goal]:
    """Return the goals whose means differ by enough to matter, for a variant that the runs do not show to be worse."""
    losers = {gap.goal: gap.losers for gap in gaps}
    return [
        goal
        for goal in goals
        if (goal.concern or (goal not in losers and _count_pairs(comparison) >= MIN_RUNS))
        and any(
            (evidence := comparison.weigh(goal, label, other)) and evidence.lead > goal.margin
            for label, other in permutations(comparison.finished, 2)
            if other not in losers.get(goal, ()) and not comparison.is_bound(goal, label)
        )
    ]


def needs_more_runs(comparison: Comparison) -> bool:
    """Whether the means of a metric differ by a factor of 1.5, although the runs show no difference in it yet."""
    for goal in comparison.goals:
        if goal.better is None or comparison.list_wins(goal):
            continue
        for label, other in permutations(comparison.finished, 2):
            evidence = comparison.weigh(goal, label, other)
            if evidence is not None and evidence.lead >= LARGE and not comparison.is_bound(goal, label):
                return True
    return False


def _format_unsettled(comparison: Comparison, goals: Sequence[Goal]) -> str:
    """Name a goal of each major concern and a few minor ones, without a direction, which may be chance."""
    if not goals:
        return ""
    major: dict[str, Goal] = {}
    for goal in goals:
        if goal.concern:
            major.setdefault(goal.concern, goal)
    names = quote_labels(
        [*major.values(), *(goal for goal in goals if not goal.concern)], max(len(major), _MAX_LISTED) + 1
    )
    needs_layouts = comparison.sharing_layout and any(goal.is_surveyed for goal in goals)
    return f"There are too few {'layouts or ' if needs_layouts else ''}runs to rank all variants by {names}."


def _diagnose(comparison: Comparison, goals: Sequence[Goal], chosen: Sequence[str]) -> Iterator[Diagnostic]:
    """Yield warnings about what was not compared, data loss in the chosen variants, and unfinished work."""
    finished = comparison.finished
    for subject in comparison.unmeasured:
        yield Diagnostic(code="not-compared", severity=Severity.WARNING, message=f"the comparison leaves out {subject}")
    if missing := tuple(name for name in comparison.shown_first if name not in comparison.metrics):
        message = f"no run measured {join_words(missing, 'or')}"
        yield Diagnostic(code="not-measured", severity=Severity.WARNING, message=message, metrics=missing)
    losses = [(goal, label) for goal in goals if goal.category == "loss" for label in chosen]
    for goal, label in losses:
        runs = comparison.runs[label].values()
        if hits := sum(values.get(goal.metric, 0) > 0 for values in runs):
            yield Diagnostic(
                code="choice-loses-data",
                severity=Severity.DEGRADED,
                message=f"the recommended {comparison.get_name(label)} has {goal.label} in {hits} of {len(runs)} runs",
                metrics=(goal.metric,),
            )
            break
    unfinished = [
        (goal, label)
        for goal in goals
        for label in finished
        if (cell := comparison.cell(goal.metric, label)) and upper_bound(cell.estimate.value) > cell.estimate.value
    ]
    if unfinished:
        who = _join_names(comparison, [label for label in finished if any(label == other for _, other in unfinished)])
        goal = unfinished[0][0]
        has_loss = any(
            values.get(loss.metric, 0) > 0
            for loss in goals
            for _, label in unfinished
            for values in comparison.runs[label].values()
            if loss.category == "loss"
        )
        # No run has shown that a longer one would end it: a majority that is lost for good never returns.
        message = f'with {who}, "{goal.label}" was still growing when a run ended, so it is only a lower bound'
        if has_loss:
            message += ". Lost data is never restored, however long the run"
        yield Diagnostic(
            code="unfinished-variant",
            severity=Severity.WARNING,
            message=message,
            metrics=(goal.metric,),
        )


def _join_names(comparison: Comparison, labels: Sequence[str], conjunction: str = "and") -> str:
    return join_words([comparison.get_name(label) for label in labels], conjunction)
