"""Chooses among the variants of a comparison, by the user's expectations and objective."""

from __future__ import annotations

from collections.abc import Sequence

from feitian_sim.experiments.answer.choice import (
    Candidate,
    Choice,
    Objective,
    choose,
    describe_misses,
    find_runner_up,
    format_miss,
)
from feitian_sim.experiments.answer.goals import Goal
from feitian_sim.experiments.compare.comparison import Comparison
from feitian_sim.kernel.measures.metric import AtLeast, upper_bound
from feitian_sim.kernel.measures.phrases import join_words


def _find_worst(comparison: Comparison, goal: Goal, labels: Sequence[str]) -> str | None:
    """Return the point with the worst mean; without a better direction, the largest. None if none has a value."""
    means = {label: comparison.mean(goal, label) for label in labels if comparison.cell(goal.metric, label)}
    return (min if goal.better == "higher" else max)(means, key=means.__getitem__, default=None)


def describe_limits(comparison: Comparison) -> list[str]:
    """Return a sentence if the runs cannot separate a difference from chance."""
    if len(set(map(comparison.get_name, comparison.finished))) < 2:
        return ["Fewer than two variants have finished runs, so there is nothing to compare."]
    if comparison.pair_count == 0:
        return ["The runs have different seeds and cannot be paired, so any difference may be chance."]
    if comparison.pair_count == 1:
        return ["One run of each variant cannot separate a difference from chance: use --runs 5 or more."]
    if len(comparison.repeating) > 1:
        is_every = len(comparison.repeating) == len(comparison.finished)
        variants = "each variant" if is_every else f"each of {join_words(comparison.repeating)}"
        return [
            f"The runs of {variants} repeat one and the same run, so they count as one and give no interval. For "
            "variation, add random faults or a workload with random arrivals, or compare on several traces."
        ]
    return []


def choose_variant(comparison: Comparison) -> Choice:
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
        return Choice(sentences=("Only the conditions differ, so there is nothing to choose.",) if goal else ())
    objective = None
    if goal and goal.better:
        label = f"{goal.label} in its worst condition" if comparison.conditions else goal.label
        objective = Objective(label=label, unit=comparison.units.get(goal.metric, ""), better=goal.better)

    def is_tie(best: str, other: str) -> bool:
        difference = goal and comparison.subtract(goal.metric, worst_points[best], worst_points[other])
        return bool(difference and difference.is_within_chance)

    choice = choose(candidates, has_expectations=has_expectations, objective=objective, is_tie=is_tie)
    # The table shows what each variant misses.
    misses = describe_misses(candidates)
    sentences = [sentence for sentence in choice.sentences if sentence not in misses]
    if goal and objective and (runner_up := find_runner_up(candidates, choice, objective)):
        name, text = runner_up
        lead = comparison.subtract(goal.metric, worst_points[choice.chosen[0]], worst_points[name])
        if lead is None or lead.low is None:
            sentences.insert(1, f"The runner-up is {name} ({text}). Whether the difference is chance is untested.")
    return Choice(tuple(variants[name] for name in choice.chosen), tuple(sentences))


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
