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
from feitian_sim.kernel.number_format import format_row
from feitian_sim.kernel.phrases import capitalize, join_words

if TYPE_CHECKING:
    from feitian_sim.experiments.compare.comparison import Comparison

#: Minor differences that the user has not asked for are stated up to this number.
_MAX_UNASKED = 2
#: What a sentence calls the metrics of a concern, by their better direction, where their labels suit only a table.
_NOUNS: Mapping[tuple[str | None, str | None], str] = {
    ("tolerated failures", "higher"): "failure tolerance",
    ("size of a loss", "lower"): "amount lost at once",
    ("usable capacity", "higher"): "usable capacity",
}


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


@dataclass(frozen=True, slots=True)
class _Ranking:
    """How the means of one goal differ under all conditions."""

    goal: Goal
    findings: Sequence[_Finding]
    #: The number of conditions in which the goal has a value other than zero.
    measured_count: int
    #: The variants that are ahead somewhere and behind nowhere, and the reverse.
    leaders: Sequence[str]
    trailers: Sequence[str]
    may_be_chance: bool

    def find_example(self) -> _Finding:
        """Return the largest difference in favour of a leader, or of any variant if none leads. There must be one."""
        examples = [
            replace(finding, gap=replace(finding.gap, pairs=frozenset([(winner, loser)])))
            for finding in self.findings
            for winner, loser in sorted(finding.gap.pairs)
            if not self.leaders or finding.part.get_name(winner) in self.leaders
        ]
        return max(examples, key=lambda example: example.gap.size)

    def get_superlative(self, *, is_best: bool = True) -> str:
        """Return what the best or the worst value is. Without a direction, the lowest counts as the best."""
        return "highest" if (self.goal.better == "higher") == is_best else "lowest"


def summarize_conditions(comparison: Comparison) -> Answer:
    """Return the answer of a comparison that has conditions. It recommends variants, not points."""
    parts = comparison.parts
    findings = [_Finding(name, part, gap) for name, part in parts.items() for gap in find_gaps(part)]
    runs = min((count_pairs(part) for part in parts.values() if part.finished), default=0)
    advice, chosen = _advise(comparison, findings, runs)
    sentences = [*_describe_expectations(parts), advice]
    cited: dict[str, list[str]] = {name: [] for name in parts}
    asked = [_rank(comparison, goal, findings, runs) for goal in _list_asked(comparison)]
    unasked = [_rank(comparison, goal, findings, runs) for goal in _select_unasked(comparison, findings)]
    for ranking in (*asked, *unasked):
        for finding in [ranking.find_example()] if ranking.leaders else ranking.findings:
            cited[finding.condition].append(ranking.goal.metric)
    asked = [ranking for ranking in asked if ranking.findings or comparison.shown_first]
    if asked:
        sentences.insert(0 if comparison.subject else len(sentences), _describe_first(comparison, asked[0]))
        sentences.append(_join_clauses([_describe_briefly(ranking) for ranking in asked[1:]]))
    sentences.append(_describe_unasked([ranking for ranking in unasked if ranking.goal.concern or runs >= MIN_RUNS]))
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


def _list_asked(comparison: Comparison) -> list[Goal]:
    """Return what the user asked for, or else the times of recovery."""
    if comparison.shown_first:
        return [comparison.goal(name) for name in comparison.shown_first if name in comparison.metrics]
    times = map(comparison.goal, (storage.TIME_AT_RISK, storage.BALANCING_TIME))
    return [goal for goal in times if any(comparison.mean(goal, label) > 0 for label in comparison.finished)]


def _select_unasked(comparison: Comparison, findings: Sequence[_Finding]) -> list[Goal]:
    """Return the other goals to state: major concerns, the first drawback of a variant, and an effect on clients."""
    goals = _list_asked(comparison)
    asked_count = len(goals)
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
    return [*goals, *consistent[:1]][asked_count:max_count]


def _rank(comparison: Comparison, goal: Goal, proven: Sequence[_Finding], runs: int) -> _Ranking:
    proven = [finding for finding in proven if finding.gap.goal == goal]
    measured = {
        name: part
        for name, part in comparison.parts.items()
        if goal in part.goals and any(abs(part.mean(goal, label)) > 0 for label in part.finished)
    }
    of_means = [_Finding(name, part, find_mean_gap(part, goal)) for name, part in measured.items()]
    # What the configuration fixes has no means.
    findings = [finding for finding in of_means if finding.gap.pairs] or proven
    winners = {winner for finding in findings for winner, _ in finding.order}
    losers = {loser for finding in findings for _, loser in finding.order}
    unfinished: set[str] = set()
    for part in measured.values():
        bounded = [label for label in part.finished if part.is_bound(goal, label)]
        if len(bounded) < len(part.finished):
            unfinished.update(map(part.get_name, bounded))
    names = dict.fromkeys(map(comparison.get_name, comparison.finished))
    leaders = [name for name in names if name in winners - losers - unfinished]
    proven_winners = {winner for finding in proven for winner, _ in finding.order}
    return _Ranking(
        goal=goal,
        findings=findings,
        measured_count=len(measured),
        leaders=leaders,
        trailers=[name for name in names if name in losers - winners],
        may_be_chance=bool(goal.better) and runs >= MIN_RUNS and proven_winners.isdisjoint(leaders or winners),
    )


def _describe_first(comparison: Comparison, ranking: _Ranking) -> str:
    """Return a sentence on who leads, on whether the order holds in all conditions, and on the largest difference."""
    if not ranking.findings:
        return _join_clauses([_describe_briefly(ranking)])
    largest = ranking.find_example()
    example = format_extremes(largest.part, largest.gap)
    if ranking.measured_count > 1 or not ranking.goal.is_surveyed:
        example += f" ({largest.condition})"
    doubt = ", which may be chance" if ranking.may_be_chance else ""
    return f"{capitalize(_describe_lead(ranking))}{_describe_order(comparison, ranking)}: {example}{doubt}."


def _describe_lead(ranking: _Ranking) -> str:
    """Name the variants that lead overall, or else those that lead in each condition."""
    goal = ranking.goal
    # A label such as "read latency, p99" needs a closing comma.
    subject = f"{goal.label}," if "," in goal.label else goal.label
    opening = f"{subject} is {ranking.get_superlative()}"
    if ranking.leaders and ranking.measured_count > 1:
        # In a single condition, another variant may be ahead by too little to matter.
        opening += " overall"
    parts = [finding.part for finding in ranking.findings]
    if any(
        part.saves_by_doing_less(goal, label, other) and part.mean(goal, label) < part.mean(goal, other)
        for part in parts
        for label, other in part.rivals
        if part.get_name(other) in ranking.leaders and part.get_name(label) not in ranking.leaders
    ):
        opening += ", for the same work,"
    if ranking.leaders:
        return f"{opening} with {join_words(ranking.leaders)}"
    conditions: dict[str, list[str]] = {}
    for finding in ranking.findings:
        winners = sorted(winner for winner, _ in finding.gap.pairs)
        best = (max if goal.better == "higher" else min)(winners, key=finding.gap.values.__getitem__)
        conditions.setdefault(finding.part.get_name(best), []).append(finding.condition)
    clauses = [f"with {name} ({'; '.join(own)})" for name, own in conditions.items()]
    return f"{opening} {join_words(clauses)}"


def _describe_order(comparison: Comparison, ranking: _Ranking) -> str:
    """Return a clause on whether the order holds in all conditions; empty if only one applies."""
    if ranking.measured_count < 2:
        return ""
    pairs = {pair for finding in ranking.findings for pair in finding.order}
    if any((loser, winner) in pairs for winner, loser in pairs):
        subject = "while the order of the others" if ranking.leaders else "so the order"
        return f", {subject} depends on the condition"
    if not ranking.leaders:
        return ", but no variant leads in all conditions"
    if sum(finding.order == pairs for finding in ranking.findings) < ranking.measured_count:
        return ", and no condition clearly reverses the order"
    scope = "in all conditions" if ranking.measured_count == len(comparison.parts) else "wherever it applies"
    return f", and the order holds {scope}"


def _describe_briefly(ranking: _Ranking) -> str:
    """Return a clause on who leads, with the largest difference."""
    if not ranking.findings:
        return f"no variant is ahead in {ranking.goal.label}"
    doubt = ", which may be chance" if ranking.may_be_chance else ""
    if not ranking.leaders:
        return _describe_lead(ranking) + doubt
    example = ranking.find_example()
    (pair,) = example.gap.pairs
    texts = format_row([example.gap.values[label] for label in pair], example.part.units.get(ranking.goal.metric, ""))
    return f"{_describe_lead(ranking)} ({' against '.join(texts)}{doubt})"


def _describe_unasked(rankings: Sequence[_Ranking]) -> str:
    """Return a sentence on the variants that stand out in each goal: the best or the worst, whichever are fewer."""
    traits: dict[tuple[str, ...], list[str]] = {}
    mixed = []
    for ranking in rankings:
        noun = _NOUNS.get((ranking.goal.concern, ranking.goal.better), ranking.goal.label)
        if groups := [group for group in (ranking.leaders, ranking.trailers) if group]:
            names = min(groups, key=len)
            superlative = ranking.get_superlative(is_best=names == ranking.leaders)
            doubt = " (which may be chance)" if ranking.may_be_chance else ""
            traits.setdefault(tuple(names), []).append(f"the {superlative} {noun}{doubt}")
        elif ranking.findings:
            mixed.append(f"the order in {noun} depends on the condition")
    clauses = [
        f"{join_words(names)} {'has' if len(names) == 1 else 'have'} {join_words(own)}" for names, own in traits.items()
    ]
    # The name of a variant keeps its case.
    return f"{'; '.join([*clauses, *mixed])}." if clauses else _join_clauses(mixed)


def _join_clauses(clauses: Sequence[str]) -> str:
    return f"{capitalize(', and '.join(clauses))}." if clauses else ""
