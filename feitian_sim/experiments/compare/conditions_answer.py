"""Summarizes a comparison under conditions: variants are ranked within each, and never across two."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace
from typing import TYPE_CHECKING

from feitian_sim.experiments.answer.goals import Goal
from feitian_sim.experiments.compare import storage
from feitian_sim.experiments.compare.comparison_answer import (
    Answer,
    count_pairs,
    describe_expectations,
    describe_hazards,
    describe_too_few_runs,
    describe_unmeasured,
    list_doubts,
)
from feitian_sim.experiments.compare.differences import Gap, find_gaps, find_mean_gap, format_extremes
from feitian_sim.experiments.compare.evidence import MIN_RUNS
from feitian_sim.kernel.phrases import capitalize, join_words

if TYPE_CHECKING:
    from feitian_sim.experiments.compare.comparison import Comparison

#: Minor differences that the user has not asked for are stated up to this number.
_MAX_UNASKED = 2


@dataclass(frozen=True, slots=True)
class _Finding:
    """A difference under one condition."""

    condition: str
    part: Comparison
    gap: Gap

    @property
    def order(self) -> set[tuple[str, str]]:
        """The name of each better variant with that of a worse one."""
        return {(self.part.get_name(winner), self.part.get_name(loser)) for winner, loser in self.gap.pairs}


def summarize_conditions(comparison: Comparison) -> Answer:
    """Return the answer of a comparison that has conditions. It recommends variants, not points."""
    parts = comparison.parts
    findings = [_Finding(name, part, gap) for name, part in parts.items() for gap in find_gaps(part)]
    runs = min((count_pairs(part) for part in parts.values() if part.finished), default=0)
    advice, chosen = _advise(comparison, findings, runs)
    sentences = [*_describe_expectations(parts), advice]
    cited: dict[str, list[str]] = {name: [] for name in parts}
    for goal in _select_goals(comparison, findings):
        own = [finding for finding in findings if finding.gap.goal == goal]
        sentence, examples = _describe_goal(comparison, goal, own)
        if examples or goal.metric in comparison.shown_first:
            sentences.append(sentence)
        for example in examples:
            cited[example.condition].append(goal.metric)
    sentences += [*describe_unmeasured(comparison), *describe_hazards(comparison)]
    if runs < MIN_RUNS:
        sentences.append(describe_too_few_runs(runs))
    diagnostics = [
        replace(diagnostic, message=f"{name}: {diagnostic.message}") if diagnostic.metrics else diagnostic
        for name, part in parts.items()
        for diagnostic in part.answer.diagnostics
        # The answer has said that data is lost, or that a repair is unfinished.
        if not (diagnostic.metrics and part.unrepaired) and (diagnostic.code != "choice-loses-data" or chosen)
    ]
    variants = {variant: label for condition in comparison.conditions for variant, label in condition.labels.items()}
    return Answer(
        sentences=tuple(filter(None, sentences)),
        recommended=tuple(variant for variant, label in variants.items() if comparison.get_name(label) in chosen),
        cited=tuple(dict.fromkeys(name for names in cited.values() for name in names if name)),
        further_differences=(),
        is_same=False,
        diagnostics=tuple(dict.fromkeys(diagnostics)),
        cited_by_condition=cited,
    )


def _describe_expectations(parts: Mapping[str, Comparison]) -> list[str]:
    missed = {name: part for name, part in parts.items() if not all(map(part.passes, part.finished))}
    if not missed:
        has_any = any(verdicts for part in parts.values() for verdicts in part.verdicts.values())
        return ["Every variant meets the expectations in every condition."] if has_any else []
    return [f"{capitalize(name)}: {text}" for name, part in missed.items() for text in describe_expectations(part)]


def _advise(comparison: Comparison, findings: Sequence[_Finding], runs: int) -> tuple[str, list[str]]:
    """Choose the variants that some condition recommends and none speaks against; return a sentence and their names."""
    parts = list(comparison.parts.values())
    names = list(dict.fromkeys(map(comparison.get_name, comparison.finished)))
    if len(names) < 2:
        return "Fewer than two variants have finished runs, so there is nothing to compare.", []
    if runs < MIN_RUNS:
        return "", []
    passing = [
        name for name in names if all(name in map(part.get_name, filter(part.passes, part.finished)) for part in parts)
    ]
    if not passing:
        return "No variant qualifies in every condition.", []
    favoured = {part.get_name(label) for part in parts for label in part.answer.recommended}
    deciding = [finding for finding in findings if comparison.objective in (None, finding.gap.goal.metric)]
    losers = {loser for finding in deciding for winner, loser in finding.order if winner in passing}
    leaders = [name for name in passing if name not in losers]
    if not leaders:
        return f"No variant is best in {'every condition' if comparison.objective else 'everything'}.", []
    doubted = set()
    for part in () if comparison.objective else parts:
        rivals = [label for label in part.finished if part.get_name(label) in passing]
        doubted |= {part.get_name(label) for label in rivals if list_doubts(part, label, rivals)}
    if chosen := [name for name in leaders if name in favoured - doubted]:
        reason = ": it leads, and trails in no condition"
        if len(passing) == 1:
            reason = ": no other variant qualifies in every condition"
        elif comparison.objective:
            reason = f", by the objective: {comparison.goal(comparison.objective).label}"
        return f"Choose {join_words(chosen, 'or')}{reason}.", chosen
    winners = {winner for finding in deciding for winner, _ in finding.order}
    if ahead := [name for name in leaders if name in winners]:
        return f"No choice: the runs favour {join_words(ahead)}, but do not rule out a drawback.", []
    return f"{runs} runs each do not show that any variant is the best.", []


def _select_goals(comparison: Comparison, findings: Sequence[_Finding]) -> list[Goal]:
    """Return what the user asked for, or else the time of recovery; then major concerns, and other drawbacks."""
    goals = [comparison.goal(name) for name in comparison.shown_first if name in comparison.metrics]
    if not comparison.shown_first:
        times = map(comparison.goal, (storage.TIME_AT_RISK, storage.BALANCING_TIME))
        goals = [goal for goal in times if any(comparison.mean(goal, label) > 0 for label in comparison.finished)]
    major = [finding for finding in findings if finding.gap.goal.concern]
    minor = [finding for finding in findings if not finding.gap.goal.concern]
    for finding in major:
        concerns = {goal.concern for goal in goals}
        # The cost of a terabyte follows from the capacity.
        if finding.gap.goal.concern not in concerns and not (
            finding.gap.goal.concern == "cost" and "usable capacity" in concerns
        ):
            goals.append(finding.gap.goal)
    max_count = len(goals) + _MAX_UNASKED
    for finding in minor:
        losers = {loser for stated in findings if stated.gap.goal in goals for _, loser in stated.order}
        if len(goals) < max_count and any(loser not in losers for _, loser in finding.order):
            goals.append(finding.gap.goal)
    consistent = [
        goal
        for goal in comparison.derived.values()
        if goal not in goals
        and not goal.concern
        and any(comparison.always_trails(goal, *pair) for pair in comparison.rivals)
    ]
    return [*goals, *consistent[:1]][:max_count]


def _describe_goal(comparison: Comparison, goal: Goal, findings: Sequence[_Finding]) -> tuple[str, list[_Finding]]:
    """Return a sentence on the largest difference and on whether its order holds, with the findings that it quotes."""
    label = capitalize(goal.label)
    measured = {
        name: part
        for name, part in comparison.parts.items()
        if goal in part.goals and any(abs(part.mean(goal, point)) > 0 for point in part.finished)
    }
    is_proven = bool(findings)
    if not is_proven:
        gaps = {name: find_mean_gap(part, goal) for name, part in measured.items()}
        findings = [_Finding(name, measured[name], gap) for name, gap in gaps.items() if gap.pairs]
    if not findings:
        return f"{label}: no variant is ahead in any condition.", []
    findings = sorted(findings, key=lambda finding: -finding.gap.size)
    largest = findings[0]
    is_doubtful = not is_proven and goal.better and count_pairs(largest.part) >= MIN_RUNS
    doubt = ", which may be chance" if is_doubtful else ""
    for first in findings:
        for second in findings:
            if swapped := first.order & {(loser, winner) for winner, loser in second.order}:
                names = min(swapped)
                examples = f"{_quote(first, names)}, but {_quote(second, names)}"
                return f"{label}: the order depends on the condition{doubt}. It is {examples}.", [first, second]
    if not goal.metric or len(comparison.parts) == 1 or (goal.is_surveyed and len(measured) == 1):
        return f"{label}: {format_extremes(largest.part, largest.gap)}{doubt}.", [largest]
    sentence = f"{label}: {_quote(largest)}{doubt}."
    if len(measured) > 1 and not is_doubtful:
        holds = sum(largest.order <= finding.order for finding in findings) == len(measured)
        scope = (
            "all conditions"
            if len(measured) == len(comparison.parts)
            else f"all {len(measured)} conditions where it applies"
        )
        sentence += f" The order holds in {scope}." if holds else " No condition clearly reverses the order."
    return sentence, [largest]


def _quote(finding: _Finding, names: Sequence[str] = ()) -> str:
    """Format the two variants that differ most, or those with these names, and the condition."""
    gap = finding.gap
    if names:
        gap = replace(
            gap, pairs=frozenset(pair for pair in gap.pairs if set(map(finding.part.get_name, pair)) == set(names))
        )
    return f"{format_extremes(finding.part, gap)} ({finding.condition})"
