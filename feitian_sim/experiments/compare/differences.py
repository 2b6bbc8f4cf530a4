"""Finds the differences that a comparison states, puts them in order, and formats each as a sentence."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, replace
from itertools import permutations
from typing import TYPE_CHECKING, get_args

from feitian_sim.experiments.answer.goals import Goal
from feitian_sim.experiments.answer.sameness import LARGE
from feitian_sim.experiments.compare.evidence import measure_lead
from feitian_sim.kernel.metric import Concern
from feitian_sim.kernel.number_format import format_quantity, format_row
from feitian_sim.kernel.phrases import capitalize, join_words

if TYPE_CHECKING:
    from feitian_sim.experiments.compare.comparison import Comparison

#: Minor differences that get a sentence in any case; and how many are stated in all, if they are large.
_MAX_MINOR = 3
_MAX_LARGE = 6
#: Distinct values that a sentence lists before it gives a range.
_MAX_VALUES = 3


@dataclass(frozen=True, slots=True)
class Gap:
    """A quantity in which variants are shown to differ. ``goal.metric`` is empty if the configuration fixes it."""

    goal: Goal
    values: Mapping[str, float]
    #: Each better variant with a worse one.
    pairs: frozenset[tuple[str, str]]
    #: Related quantities in which the same variants differ.
    likewise: tuple[Goal, ...] = ()

    @property
    def losers(self) -> set[str]:
        """The variants that are worse than some other."""
        return {loser for _, loser in self.pairs}

    @property
    def size(self) -> float:
        """The largest difference, as a share of the larger value."""
        return max(abs(measure_lead(self.values[winner], self.values[loser])) for winner, loser in self.pairs)


def find_gaps(comparison: Comparison) -> list[Gap]:
    """Return all differences: those of ``show``, then by concern, expected values, loads, and large before small ones."""
    gaps = []
    for goal, values in _list_configured(comparison):
        sign = 1 if goal.better == "lower" else -1
        pairs = [(a, b) for a, b in permutations(values, 2) if sign * measure_lead(values[a], values[b]) > goal.margin]
        gaps.append(Gap(goal, values, frozenset(pairs)))
    for goal in comparison.goals:
        values = {label: comparison.mean(goal, label) for label in comparison.finished}
        gaps.append(Gap(goal, values, frozenset(comparison.list_wins(goal))))

    declared = ["", *comparison.metrics]

    def rank(gap: Gap) -> tuple[int, int]:
        if gap.goal.metric in comparison.shown_first:
            return -1, comparison.shown_first.index(gap.goal.metric)
        concern = (*get_args(Concern), None).index(gap.goal.concern)
        if gap.goal.concern:
            return concern, declared.index(gap.goal.metric)
        if gap.goal.metric in comparison.requested:
            return concern, 0
        if gap.goal.metric in comparison.derived:
            return concern, 1
        return concern, 2 if gap.size >= LARGE else 3

    return sorted((gap for gap in gaps if gap.pairs), key=rank)


def find_mean_gap(comparison: Comparison, goal: Goal) -> Gap:
    """Return the differences between means that are large enough to matter, proven or not. Lower bounds never lead."""
    values = {label: comparison.mean(goal, label) for label in comparison.finished}
    pairs = comparison.list_better_means(replace(goal, better=goal.better or "lower"))
    return Gap(goal, values, frozenset(pair for pair in pairs if not comparison.is_bound(goal, pair[0])))


def _list_configured(comparison: Comparison) -> list[tuple[Goal, dict[str, float]]]:
    """Return the quantities that follow exactly from the configuration, with their values by variant."""
    quantities: dict[Goal, dict[str, float]] = {}
    has_capacity = any(comparison.goal(name).concern == "usable capacity" for name in comparison.metrics)
    overhead = Goal("", "raw bytes per byte of data", "lower", "level", concern="usable capacity")
    for label in comparison.finished:
        for failures, count in comparison.tolerated.get(label, {}).items():
            goal = Goal("", f"tolerated {failures}", "higher", "level", concern="tolerated failures")
            quantities.setdefault(goal, {})[label] = count
        if label in comparison.overheads and not has_capacity:
            quantities.setdefault(overhead, {})[label] = comparison.overheads[label]
    return list(quantities.items())


def select_gaps(gaps: Iterable[Gap]) -> list[Gap]:
    """Return the differences to state: all major ones, a few minor ones, and the first minor drawback of each variant."""
    major: dict[object, Gap] = {}
    minor: list[Gap] = []
    for gap in gaps:
        if gap.goal.concern:
            # A loss that happened is not merged with the risk of one.
            key = (gap.goal.concern, gap.goal.category == "loss", gap.pairs)
            major[key] = replace(major[key], likewise=(*major[key].likewise, gap.goal)) if key in major else gap
        elif len(minor) < (_MAX_LARGE if gap.size >= LARGE else _MAX_MINOR) or gap.losers.difference(
            *(earlier.losers for earlier in minor)
        ):
            minor.append(gap)
    return [*major.values(), *minor]


def format_gap(comparison: Comparison, gap: Gap) -> str:
    """Name every variant that is worse: ``Time at risk: worse with random (12 min) than with hdfs (3 min).``"""
    losers = [label for label in gap.values if label in gap.losers]
    losers.sort(key=gap.values.__getitem__, reverse=gap.goal.better == "lower")
    clauses = []
    while losers:
        beaten = {label: [loser for loser in losers if (label, loser) in gap.pairs] for label in gap.values}
        winner, worse = max(beaten.items(), key=lambda item: len(item[1]))
        clauses.append(
            f"with {_format_values(comparison, gap, worse)} than with {_format_values(comparison, gap, [winner])}"
        )
        losers = [label for label in losers if label not in worse]
    likewise = f" The same holds for {quote_labels(gap.likewise)}." if gap.likewise else ""
    return f"{capitalize(gap.goal.label)}: worse {', and '.join(clauses)}.{likewise}"


def format_extremes(comparison: Comparison, gap: Gap) -> str:
    """Name the two variants that differ most, the better one first: ``3 min with hdfs against 12 min with random``."""
    pair = max(sorted(gap.pairs), key=lambda pair: abs(gap.values[pair[0]] - gap.values[pair[1]]))
    texts = format_row([gap.values[label] for label in pair], comparison.units.get(gap.goal.metric, ""))
    return " against ".join(f"{text} with {comparison.get_name(label)}" for text, label in zip(texts, pair, strict=True))


def format_means(comparison: Comparison, goal: Goal) -> str:
    """State the means without a judgement; of many variants, only the lowest and the highest."""
    values = {label: comparison.mean(goal, label) for label in comparison.finished if comparison.cell(goal.metric, label)}
    unit = comparison.units.get(goal.metric, "")
    labels = sorted(values, key=values.__getitem__)
    texts = format_row([values[label] for label in labels], unit)
    clauses = [f"{text} with {comparison.get_name(label)}" for text, label in zip(texts, labels, strict=True)]
    text = join_words(clauses) if len(clauses) <= _MAX_VALUES else f"from {clauses[0]} to {clauses[-1]}"
    if missing := [comparison.get_name(label) for label in comparison.finished if label not in values]:
        text += f"; not measured with {join_words(missing)}"
    elif len(set(values.values())) == 1:
        text = f"{format_quantity(values[labels[0]], unit)} with every variant"
    return f"{capitalize(goal.label)}: {text}."


def quote_labels(goals: Sequence[Goal], max_count: int = _MAX_VALUES) -> str:
    """List goals in a sentence. Several are put in quotation marks, since a label may have a comma."""
    if len(goals) == 1:
        return goals[0].label
    names = [f'"{goal.label}"' for goal in goals]
    if len(names) > max_count:
        names[max_count - 1 :] = [f"{len(names) - max_count + 1} more"]
    return join_words(names)


def _format_values(comparison: Comparison, gap: Gap, labels: Sequence[str]) -> str:
    groups: dict[str, list[str]] = {}
    compared = [label for label in gap.values if any(label in pair for pair in gap.pairs)]
    texts = format_row([gap.values[label] for label in compared], comparison.units.get(gap.goal.metric, ""))
    for label in labels:
        groups.setdefault(texts[compared.index(label)], []).append(comparison.get_name(label))
    if len(groups) > _MAX_VALUES:
        worst, *others = groups
        groups = {
            worst: groups[worst],
            f"{others[-1]} to {others[0]}": [name for text in others for name in groups[text]],
        }
    return join_words([f"{', '.join(names)} ({text})" for text, names in groups.items()])
