"""Chooses among the variants of a comparison, by the user's expectations and objective.

- A *variant* is one of the alternatives between which the user chooses, such as a placement policy.
- A *condition* is a circumstance under which every variant is run, such as a fault. A comparison may have none.
- A *label* identifies the runs of one variant under one condition. Without conditions, it is the variant itself.
- A *name* is what the sentences of the report call a variant.
"""

from collections.abc import Mapping, Sequence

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
from feitian_sim.kernel.measures.metric import AtLeast, get_upper_bound
from feitian_sim.kernel.measures.phrases import join_words


def _find_worst_label(comparison: Comparison, goal: Goal, labels: Sequence[str]) -> str | None:
    """Return the label with the worst mean; without a better direction, the largest. None if none has a value."""
    means = {label: comparison.mean(goal, label) for label in labels if comparison.cell(goal.metric, label)}
    return (min if goal.better == "higher" else max)(means, key=means.__getitem__, default=None)


def list_statistical_caveats(comparison: Comparison) -> list[str]:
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
    labels_by_variant = _group_labels_by_variant(comparison)
    variant_by_name = {comparison.get_name(labels[0]): variant for variant, labels in labels_by_variant.items()}
    labels_by_name = {name: labels_by_variant[variant] for name, variant in variant_by_name.items()}
    has_expectations = any(comparison.verdicts.values())
    goal = comparison.build_goal(comparison.objective) if comparison.objective else None
    candidates, worst_labels = _build_candidates(comparison, goal, labels_by_name, has_expectations=has_expectations)
    if not comparison.is_choice:
        return Choice(sentences=("Only the conditions differ, so there is nothing to choose.",) if goal else ())
    objective = None
    if goal and goal.better:
        title = f"{goal.label} in its worst condition" if comparison.conditions else goal.label
        objective = Objective(label=title, unit=comparison.units.get(goal.metric, ""), better=goal.better)

    def is_tie(best: str, other: str) -> bool:
        difference = goal and comparison.subtract(goal.metric, worst_labels[best], worst_labels[other])
        return bool(difference and difference.is_within_chance)

    choice = choose(candidates, has_expectations=has_expectations, objective=objective, is_tie=is_tie)
    # The table shows what each variant misses.
    misses = describe_misses(candidates)
    sentences = [sentence for sentence in choice.sentences if sentence not in misses]
    if goal and objective and (runner_up := find_runner_up(candidates, choice, objective)):
        name, text = runner_up
        lead = comparison.subtract(goal.metric, worst_labels[choice.chosen[0]], worst_labels[name])
        if lead is None or lead.low is None:
            sentences.insert(1, f"The runner-up is {name} ({text}). Whether the difference is chance is untested.")
    return Choice(tuple(variant_by_name[name] for name in choice.chosen), tuple(sentences))


def _group_labels_by_variant(comparison: Comparison) -> dict[str, list[str]]:
    """Return the labels of each variant: one for each condition, or else a single one."""
    if not comparison.conditions:
        return {label: [label] for label in comparison.finished}
    labels_by_variant: dict[str, list[str]] = {}
    for condition in comparison.conditions:
        for variant, label in condition.labels.items():
            labels_by_variant.setdefault(variant, []).append(label)
    return labels_by_variant


def _build_candidates(
    comparison: Comparison, goal: Goal | None, labels_by_name: Mapping[str, Sequence[str]], *, has_expectations: bool
) -> tuple[list[Candidate], dict[str, str]]:
    """Return a candidate for each variant and, by name, the label of the worst condition, which gives its value.

    A variant has a value only if there is a goal, and all its labels have finished runs.
    """
    candidates = []
    worst_labels = {}
    for name, labels in labels_by_name.items():
        value = None
        is_complete = set(labels) <= set(comparison.finished)
        if goal and is_complete and (worst_label := _find_worst_label(comparison, goal, labels)):
            worst_labels[name] = worst_label
            value = comparison.mean(goal, worst_label)
            if any(_is_lower_bound(comparison, goal, label) for label in labels):
                value = AtLeast(value)
        misses = _list_misses(comparison, labels) if has_expectations else []
        candidates.append(Candidate(name=name, misses=misses, value=value))
    return candidates, worst_labels


def _list_misses(comparison: Comparison, labels: Sequence[str]) -> list[str]:
    """Return a phrase for each expectation that a variant misses, and for each of its labels without a finished run."""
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


def _is_lower_bound(comparison: Comparison, goal: Goal, label: str) -> bool:
    """Whether a mean is only a lower bound. If one total is, all are: an unfinished repair would have added traffic."""
    if goal.category != "total":
        return isinstance(comparison.mean(goal, label), AtLeast)
    return any(
        get_upper_bound(value) > value and comparison.build_goal(metric).category == "total"
        for values in comparison.runs[label].values()
        for metric, value in values.items()
    )
