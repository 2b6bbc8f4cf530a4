"""A comparison: every metric of every variant, and its paired difference to the baseline."""

from __future__ import annotations

import math
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from functools import cached_property
from itertools import chain, zip_longest

from feitian_sim.experiments.answer.goals import MARGIN, Goal, goal_of, main_values, ranked, value_names
from feitian_sim.experiments.answer.sameness import measure_spread
from feitian_sim.experiments.answer.shown_metrics import list_subject_values
from feitian_sim.experiments.assessment.model import RepairOutcome
from feitian_sim.experiments.compare.clients import name_duration
from feitian_sim.experiments.compare.paired import Difference, difference, interval_of
from feitian_sim.experiments.results.manifest import RunRecord, list_reported
from feitian_sim.experiments.results.statistics import Estimate, mean, wilson
from feitian_sim.experiments.results.summary import Verdict
from feitian_sim.kernel.measures.metric import Metric
from feitian_sim.scenario.metrics import MetricTable, declared

#: The metric for which the share of runs with any loss is reported.
_LOST = "pangu.chunks_lost"
#: Other metrics fill up the main table to this many rows, and each of its sections if there are conditions.
_TABLE_ROWS = 8
CONDITION_ROWS = 4


@dataclass(frozen=True, slots=True)
class Cell:
    """One variant's estimate of a metric. ``difference`` is None for the baseline or without paired runs."""

    estimate: Estimate
    difference: Difference | None


@dataclass(frozen=True, slots=True)
class Reference:
    """Published or closed-form reference values of a metric, by variant; ``quantity`` describes them."""

    quantity: str
    values: dict[str, float]


@dataclass(frozen=True, slots=True)
class Condition:
    """What all variants undergo. ``labels`` has the point of each variant."""

    name: str
    labels: Mapping[str, str]
    baseline: str


@dataclass(frozen=True)
class Comparison:
    """Compares variants with a baseline. ``runs`` holds the metrics by label and run number.

    With ``conditions``, a label stands for a variant under a condition, and is compared only within that condition.
    """

    labels: tuple[str, ...]
    baseline: str
    runs: Mapping[str, Mapping[int, Mapping[str, float]]]
    units: Mapping[str, str]
    #: What is published of a metric, or follows from a closed form.
    references: Mapping[str, Reference] = field(default_factory=dict)
    #: The result of each expectation, by variant.
    verdicts: Mapping[str, Sequence[Verdict]] = field(default_factory=dict)
    #: The scenario's question.
    question: str = ""
    #: Metrics, or values of metrics, that are shown first.
    show: tuple[str, ...] = ()
    #: The metrics of ``--metric``, which replace ``show`` and are the only ones in the table.
    selected: tuple[str, ...] = ()
    #: The scenario keys that are varied.
    axes: tuple[str, ...] = ()
    #: All metrics, in the order of their declaration.
    declarations: Sequence[Metric] = field(default_factory=declared)
    #: The variants whose runs share one layout and survey (``pangu.share_layout``).
    sharing_layout: tuple[str, ...] = ()
    #: The metric value by which the user wants a variant to be chosen.
    objective: str | None = None
    #: What sentences call a variant, if not by its label.
    names: Mapping[str, str] = field(default_factory=dict)
    conditions: tuple[Condition, ...] = ()
    #: False if the labels are themselves conditions, of which none can be recommended.
    is_choice: bool = True
    #: The values in ``runs`` that no metric declares, such as the throughput of a load during a repair.
    derived: Mapping[str, Goal] = field(default_factory=dict)
    #: Labels of metric values that are more specific than the declared ones.
    metric_labels: Mapping[str, str] = field(default_factory=dict)

    @cached_property
    def parts(self) -> dict[str, Comparison]:
        """The comparison under each condition, by its name; empty without conditions."""
        parts = {}
        for condition in self.conditions:
            labels = tuple(condition.labels.values())
            parts[condition.name] = replace(self, labels=labels, baseline=condition.baseline, conditions=())
        return parts

    def get_part(self, label: str) -> Comparison:
        """Return the comparison under the condition of a label."""
        return next((part for part in self.parts.values() if label in part.labels), self)

    @cached_property
    def unrepaired(self) -> dict[str, RepairOutcome]:
        """The variants of which a run has ended without full redundancy, or with repairs that break the spread rule."""
        outcomes = {label: _classify_runs(self.runs[label].values()) for label in self.finished}
        return {label: outcome for label, outcome in outcomes.items() if outcome is not RepairOutcome.REPAIRED}

    @cached_property
    def pair_count(self) -> int:
        """The number of runs that all finished variants have in common."""
        numbers = [set(self.runs[label]) for label in self.finished]
        return len(set.intersection(*numbers)) if numbers else 0

    def get_name(self, label: str) -> str:
        """Return what sentences call a variant."""
        return self.names.get(label, label)

    @cached_property
    def finished(self) -> list[str]:
        """The variants that have finished runs."""
        return [label for label in self.labels if self.runs[label]]

    @cached_property
    def metrics(self) -> tuple[str, ...]:
        """The metrics that at least one run has."""
        return tuple(dict.fromkeys(name for label in self.labels for run in self.runs[label].values() for name in run))

    @cached_property
    def _table(self) -> MetricTable:
        return MetricTable(self.declarations)

    @cached_property
    def shown_first(self) -> tuple[str, ...]:
        """The names of the metric values that ``objective`` and ``show`` select for display first, or ``subject``."""
        return self.subject or value_names(filter(None, (self.objective, *(self.selected or self.show))), self._table)

    @cached_property
    def subject(self) -> tuple[str, ...]:
        """The results of the drain, rollout, alarms or rebalancing that is studied, unless the user names others."""
        if self.objective or self.selected or self.show:
            return ()
        return list_subject_values([values for runs in self.runs.values() for values in runs.values()])

    @cached_property
    def goals(self) -> tuple[Goal, ...]:
        """The measured metric values to compare: those shown first, losses, then headlines and loads in turns."""
        expected = [verdict.metric for verdicts in self.verdicts.values() for verdict in verdicts]
        headlines = ranked(self.declarations, expected, (*(self.selected or self.show), *self.axes), self.differs)
        losses = [name for metric in self.declarations if metric.category == "loss" for name in main_values(metric)]
        losses = [name for name in losses if any(means.get(name) for means in self.means.values())]
        others = chain.from_iterable(zip_longest([name for name in headlines if name in self.metrics], self.derived))
        names = dict.fromkeys((*self.shown_first, *sorted(losses, key=lambda name: name not in headlines), *others))
        return tuple(self.goal(name) for name in names if name in self.metrics)

    @cached_property
    def table_metrics(self) -> list[str]:
        """The metric values of the main table, or of its sections under conditions."""
        if self.conditions:
            return list(dict.fromkeys(name for part in self.parts.values() for name in part.list_rows(CONDITION_ROWS)))
        return self.list_rows(_TABLE_ROWS)

    def list_rows(self, count: int) -> list[str]:
        """Return the values that are shown first, filled up to ``count`` with those whose means differ, then others."""
        names = [name for name in self.shown_first if name in self.metrics]
        if self.selected:
            return names
        others = [
            goal
            for goal in self.goals
            if goal.metric not in names
            and (goal.better or goal.metric in self.references)
            and any(means.get(goal.metric) for means in self.means.values())
        ]
        others.sort(key=lambda goal: goal.category != "loss" and self._measure_spread(goal) <= MARGIN)
        names += [goal.metric for goal in others[: max(0, count - len(names))]]
        # Values that were measured during some background work stand together, after its duration.
        blocks: dict[str, list[str]] = {}
        for name in names:
            duration = name_duration(name)
            first = duration if duration and duration in self.metrics else name
            blocks.setdefault(first, [first]).append(name)
        return list(dict.fromkeys(chain.from_iterable(blocks.values())))

    def _measure_spread(self, goal: Goal) -> float:
        means = [self.means[label].get(goal.metric, 0.0) for label in self.finished]
        return measure_spread(goal, min(means), max(means))

    @cached_property
    def has_throughput(self) -> bool:
        """Whether a compared metric measures the work done over a whole run, and is not always zero."""
        names = [goal.metric for goal in self.goals if goal.category == "rate" and goal.better == "higher"]
        return any(means.get(name) for name in names for means in self.means.values())

    def goal(self, metric: str) -> Goal:
        """Return the label, preferred direction and category of a metric value."""
        goal = self.derived.get(metric) or goal_of(metric, self._table)
        return replace(goal, label=self.metric_labels[metric]) if metric in self.metric_labels else goal

    def differs(self, metric: str) -> bool:
        """Whether the means of the variants differ; a missing value counts as zero."""
        cells = [self.cell(metric, label) for label in self.labels if self.runs[label]]
        return len({cell.estimate.value if cell else 0.0 for cell in cells}) > 1

    def mean(self, goal: Goal, label: str) -> float:
        """The mean over the runs of a variant; NaN where no run has the value."""
        cell = self.cell(goal.metric, label)
        return math.nan if cell is None else cell.estimate.value

    def cell(self, metric: str, label: str) -> Cell | None:
        """Return a variant's estimate of a metric, or None if none of its runs measured the metric."""
        if self.conditions:
            return self.get_part(label).cell(metric, label)
        if (metric, label) not in self._cells:
            self._cells[metric, label] = self._compute_cell(metric, label)
        return self._cells[metric, label]

    @cached_property
    def _cells(self) -> dict[tuple[str, str], Cell | None]:
        return {}

    def _compute_cell(self, metric: str, label: str) -> Cell | None:
        ours = {run: values[metric] for run, values in self.runs[label].items() if metric in values}
        if not ours:
            return None
        values = list(ours.values())
        estimate = Estimate(metric, self.units.get(metric, ""), mean(values), interval_of(metric, values), len(values))
        if self._is_of_one_layout(metric, label):
            estimate = replace(estimate, interval=None)
        return Cell(estimate, None if label == self.baseline else self.subtract(metric, label, self.baseline))

    def _is_of_one_layout(self, metric: str, label: str) -> bool:
        """Whether a variant's runs only repeat the one value of their shared survey."""
        if label not in self.sharing_layout or len({values.get(metric) for values in self.runs[label].values()}) > 1:
            return False
        return self.goal(metric).is_surveyed

    def subtract(self, metric: str, label: str, other: str) -> Difference | None:
        """Return the paired difference ``label`` minus ``other``, or None if no pair of runs has the metric."""
        ours = self.runs[label]
        theirs = self.runs[other]
        both = [run for run, values in ours.items() if metric in values and metric in theirs.get(run, ())]
        if not both:
            return None
        rival_count = max(1, len(self.get_part(label).labels) - 1)
        found = difference(
            metric, [ours[run][metric] for run in both], [theirs[run][metric] for run in both], rival_count
        )
        if found.method == "equal" and found.value and self._is_of_one_layout(metric, label):
            return replace(found, low=None, high=None, method="one layout")
        return found

    def lost(self, label: str) -> tuple[int, int, float, float] | None:
        """Return (runs that lost data, all runs, low, high); low and high are the 95 % Wilson interval."""
        lost = [values[_LOST] > 0 for values in self.runs[label].values() if _LOST in values]
        return (sum(lost), len(lost), *wilson(sum(lost), len(lost))) if lost else None

    @cached_property
    def means(self) -> dict[str, dict[str, float]]:
        """The mean of each metric value, by label."""
        means = {}
        for label in self.labels:
            runs = self.runs[label].values()
            names = dict.fromkeys(name for run in runs for name in run)
            means[label] = {name: mean([run[name] for run in runs if name in run]) for name in names}
        return means


def comparison_of(
    records: Sequence[tuple[str, RunRecord]], labels: Sequence[str], baseline: str, units: Mapping[str, str]
) -> Comparison:
    """Compare finished runs, each given with the label of its variant."""
    runs: dict[str, dict[int, Mapping[str, float]]] = {label: {} for label in labels}
    for label in labels:
        own = [record for variant, record in records if variant == label]
        runs[label] = {record.run: values for record, values in zip(own, list_reported(own), strict=True)}
    return Comparison(tuple(labels), baseline, runs, units)


def _classify_runs(runs: Iterable[Mapping[str, float]]) -> RepairOutcome:
    return RepairOutcome.find_worst(map(_classify_run, runs))


def _classify_run(values: Mapping[str, float]) -> RepairOutcome:
    if values.get("pangu.chunks_lost"):
        return RepairOutcome.LOST
    if not values.get("pangu.under_replicated_chunks_count"):
        is_misplaced = values.get("pangu.repaired_bytes") and values.get("pangu.misplaced_chunks_count")
        return RepairOutcome.MISPLACED if is_misplaced else RepairOutcome.REPAIRED
    if values.get("pangu.repair_limit_disk_space_ratio"):
        return RepairOutcome.NO_ROOM
    if values.get("pangu.repair_limit_no_target_ratio") or values.get("pangu.repair_limit_servers_ratio"):
        return RepairOutcome.NO_PLACE
    return RepairOutcome.UNFINISHED
