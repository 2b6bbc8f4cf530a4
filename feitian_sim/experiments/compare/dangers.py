"""States lost data and unfinished repairs in the runs of a comparison, with which its answer opens."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from feitian_sim.experiments.assessment.model import CONSEQUENCES, RepairOutcome
from feitian_sim.experiments.compare.comparison import Comparison
from feitian_sim.kernel.measures.phrases import join_words


def describe_dangers(comparison: Comparison) -> Iterator[str]:
    """Yield a sentence on each kind of loss and of incomplete repair, worst first."""
    stated = {label for label, outcome in comparison.unrepaired.items() if outcome is RepairOutcome.LOST}
    for goal in comparison.goals:
        if goal.category == "loss":
            labels = [label for label in comparison.finished if label not in stated and comparison.mean(goal, label) > 0]
            if labels:
                yield f"There are losses with {_locate(comparison, labels)}: {goal.label}."
            stated.update(labels)
    for outcome, consequence in CONSEQUENCES.items():
        if labels := [label for label, own in comparison.unrepaired.items() if own is outcome]:
            yield f"With {_locate(comparison, labels)}, {consequence}."


def _locate(comparison: Comparison, labels: Sequence[str]) -> str:
    """Name the variants of some points, each with its conditions unless these are all."""
    all_names = set(map(comparison.get_name, comparison.labels))
    groups: dict[tuple[str, ...], list[str]] = {}
    for name in dict.fromkeys(map(comparison.get_name, labels)):
        own = {label for label in labels if comparison.get_name(label) == name}
        conditions = tuple(condition.name for condition in comparison.conditions if own & set(condition.labels.values()))
        groups.setdefault(conditions, []).append(name)
    clauses = []
    for conditions, names in groups.items():
        who = "every variant" if set(names) == all_names else join_words(names)
        clauses.append(who if len(conditions) == len(comparison.conditions) else f"{who} ({'; '.join(conditions)})")
    return ", and with ".join(clauses)
