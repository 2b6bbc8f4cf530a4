"""The sentences with which a comparison opens: dangers, the choice by the user's requirements, and the shown values."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass

from feitian_sim.experiments.answer.choice import Candidate, Choice, Objective, choose, describe_misses, format_miss
from feitian_sim.experiments.answer.goals import Goal
from feitian_sim.experiments.answer.ranges import describe_values
from feitian_sim.experiments.answer.sameness import describe_sameness
from feitian_sim.experiments.compare.comparison import Comparison
from feitian_sim.experiments.compare.dangers import describe_dangers
from feitian_sim.kernel.measures.metric import AtLeast, upper_bound


@dataclass(frozen=True, slots=True, kw_only=True)
class Summary:
    """The answer of a comparison, and the metric values that it states."""

    sentences: Sequence[str]
    #: The variants that the expectations or the objective select; several if they tie.
    recommended: Sequence[str]
    cited: Sequence[str]
    #: Whether the variants do not differ in what was asked. The last sentence then says so.
    is_same: bool


def summarize(comparison: Comparison) -> Summary:
    """Return the answer. Without ``show`` or an objective, it states the first row of the table."""
    choice = _choose(comparison)
    shown = [comparison.goal(name) for name in comparison.shown_first]
    sentences = [*describe_dangers(comparison), *choice.sentences]
    sameness = ""
    if not comparison.conditions:
        asked = shown or [goal for goal in comparison.goals if goal.better]
        sameness = describe_sameness([comparison.runs[label] for label in comparison.finished], asked, comparison.units)
    if sameness:
        sentences += [_describe_goal(comparison, goal) for goal in shown if goal.metric not in comparison.metrics]
        sentences.append(sameness)
    else:
        shown = shown or [comparison.goal(name) for name in comparison.table_metrics[:1]]
        sentences += [_describe_goal(comparison, goal) for goal in shown]
        sentences += _describe_limits(comparison)
    return Summary(
        sentences=sentences,
        recommended=choice.chosen,
        cited=[goal.metric for goal in shown],
        is_same=bool(sameness),
    )


def _describe_goal(comparison: Comparison, goal: Goal) -> str:
    """State the means; of several conditions, under the one that has the worst mean."""
    part = comparison
    label = goal.label
    if comparison.conditions and (worst := _find_worst(comparison, goal, comparison.finished)):
        name, part = next((name, part) for name, part in comparison.parts.items() if worst in part.labels)
        label += f" ({name})"
    cells = {point: part.cell(goal.metric, point) for point in sorted(part.finished, key=part.baseline.__ne__)}
    means = {part.get_name(point): cell.estimate.value if cell else None for point, cell in cells.items()}
    return describe_values(label, comparison.units.get(goal.metric, ""), means)


def _find_worst(comparison: Comparison, goal: Goal, labels: Sequence[str]) -> str | None:
    """Return the point with the worst mean; without a better direction, the largest. None if none has a value."""
    means = {label: comparison.mean(goal, label) for label in labels if comparison.cell(goal.metric, label)}
    return (min if goal.better == "higher" else max)(means, key=means.__getitem__, default=None)


def _describe_limits(comparison: Comparison) -> list[str]:
    if len(set(map(comparison.get_name, comparison.finished))) < 2:
        return ["Fewer than two variants have finished runs, so there is nothing to compare."]
    if comparison.pair_count == 0:
        return ["The runs have different seeds and cannot be paired, so any difference may be chance."]
    if comparison.pair_count == 1:
        return ["One run of each variant cannot separate a difference from chance: use --runs 5 or more."]
    return []


def _choose(comparison: Comparison) -> Choice:
    """Choose among the variants. Under conditions, each must meet the expectations in all, and its worst one counts."""
    points: dict[str, list[str]] = {label: [label] for label in comparison.finished}
    if comparison.conditions:
        points = {}
        for condition in comparison.conditions:
            for variant, label in condition.labels.items():
                points.setdefault(variant, []).append(label)
    variants = {comparison.get_name(labels[0]): variant for variant, labels in points.items()}
    has_expectations = any(comparison.verdicts.values())
    goal = comparison.goal(comparison.objective) if comparison.objective else None
    candidates = []
    worst_points = {}
    for name, variant in variants.items():
        labels = points[variant]
        value = None
        is_complete = set(labels) <= set(comparison.finished)
        if goal and is_complete and (worst := _find_worst(comparison, goal, labels)):
            worst_points[name] = worst
            value = comparison.mean(goal, worst)
            if any(_is_bound(comparison, goal, label) for label in labels):
                value = AtLeast(value)
        misses = _list_misses(comparison, labels) if has_expectations else []
        candidates.append(Candidate(name=name, misses=misses, value=value))
    if not comparison.is_choice:
        sentences = describe_misses(candidates) or ["Every condition meets the expectations."] * has_expectations
        return Choice(
            sentences=(*sentences, *["Only the conditions differ, so there is nothing to choose."] * bool(goal))
        )
    objective = None
    if goal and goal.better:
        label = f"{goal.label} in its worst condition" if comparison.conditions else goal.label
        objective = Objective(label=label, unit=comparison.units.get(goal.metric, ""), better=goal.better)

    def is_tie(best: str, other: str) -> bool:
        difference = goal and comparison.subtract(goal.metric, worst_points[best], worst_points[other])
        return bool(difference and difference.is_within_chance)

    choice = choose(candidates, has_expectations=has_expectations, objective=objective, is_tie=is_tie)
    return Choice(tuple(variants[name] for name in choice.chosen), choice.sentences)


def _list_misses(comparison: Comparison, labels: Sequence[str]) -> list[str]:
    conditions = {label: condition.name for condition in comparison.conditions for label in condition.labels.values()}
    misses = []
    for label in labels:
        where = f" under {conditions[label]}" if conditions else ""
        if label not in comparison.finished:
            misses.append(f"a finished run{where}")
        for verdict in comparison.verdicts.get(label, ()):
            if not verdict.held:
                misses.append(format_miss(verdict, where))
    return misses


def _is_bound(comparison: Comparison, goal: Goal, label: str) -> bool:
    """Whether a mean is only a lower bound. If one total is, all are: an unfinished repair would have added traffic."""
    if goal.category != "total":
        return isinstance(comparison.mean(goal, label), AtLeast)
    return any(
        upper_bound(value) > value and comparison.goal(name).category == "total"
        for values in comparison.runs[label].values()
        for name, value in values.items()
    )
