"""A comparison: every metric of every variant, and its paired difference to the baseline."""

import math
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from functools import cached_property

from feitian_sim.experiments.answer.goals import Goal, build_goal, expand_metric_names
from feitian_sim.experiments.answer.summary_rows import REQUESTED_TITLE
from feitian_sim.experiments.compare.paired import Difference, compute_variant_interval, estimate_difference
from feitian_sim.experiments.planning.model import RepairOutcome
from feitian_sim.experiments.results.manifest import RunRecord, find_always_idle, list_reported
from feitian_sim.experiments.results.statistics import Estimate, compute_wilson_interval, mean
from feitian_sim.experiments.results.summary import Verdict
from feitian_sim.experiments.sweep.table_rows import TableRow
from feitian_sim.kernel.measures.metric import Metric
from feitian_sim.kernel.measures.phrases import capitalize
from feitian_sim.scenario.metrics import MetricTable, list_declared_metrics

#: The metric for which the share of runs with any loss is reported.
_LOST = "pangu.chunks_lost"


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
    #: The label and the metric of each expectation that may fail, by the scenario's ``expected_failures``.
    expected_failures: tuple[tuple[str, str], ...] = ()
    #: The scenario's question.
    question: str = ""
    #: Metrics, or values of metrics, that the Summary also has.
    show: tuple[str, ...] = ()
    #: The metrics of ``--metric``, which replace ``show`` and are the only ones in the table.
    selected: tuple[str, ...] = ()
    #: The scenario keys that are varied.
    axes: tuple[str, ...] = ()
    #: All metrics, in the order of their declaration.
    declarations: Sequence[Metric] = field(default_factory=list_declared_metrics)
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
    #: The rows of the Summary, the timeline and the workloads.
    rows: tuple[TableRow, ...] = ()
    #: By label, the totals for which nothing happened in any run.
    idle_totals: Mapping[str, frozenset[str]] = field(default_factory=dict)
    #: The variants whose runs all repeat one run, as on a replay. They say nothing about chance.
    repeating: tuple[str, ...] = ()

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
    def requested(self) -> tuple[str, ...]:
        """The names of the metric values of ``objective``, and of ``selected`` or else ``show``."""
        return expand_metric_names(filter(None, (self.objective, *(self.selected or self.show))), self._table)

    @cached_property
    def table_rows(self) -> list[TableRow]:
        """The rows of the table: ``rows``, and the other values that are requested or have a reference."""
        rows = {row.name: row for row in self.rows}
        for name in (*self.requested, *self.references):
            label = capitalize(self.build_goal(name).label)
            rows.setdefault(name, TableRow(group=REQUESTED_TITLE, name=name, label=label))
            if name in self.metric_labels:
                rows[name] = replace(rows[name], label=label)
        shown = [row for row in rows.values() if not self.selected or row.name in self.requested]
        return sorted(shown, key=lambda row: not row.is_summary)

    @cached_property
    def goals(self) -> tuple[Goal, ...]:
        """The measured values that are requested, then those of the expectations, then the others of the table."""
        expected = [verdict.metric for verdicts in self.verdicts.values() for verdict in verdicts]
        names = dict.fromkeys((*self.requested, *expected, *(row.name for row in self.table_rows)))
        return tuple(self.build_goal(name) for name in names if name in self.metrics)

    def build_goal(self, metric: str) -> Goal:
        """Return the label, preferred direction and category of a metric value."""
        goal = self.derived.get(metric) or build_goal(metric, self._table)
        return replace(goal, label=self.metric_labels[metric]) if metric in self.metric_labels else goal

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
        is_one_sample = label in self.repeating or self._is_of_one_layout(metric, label)
        estimate = Estimate(
            name=metric,
            unit=self.units.get(metric, ""),
            value=mean(values),
            interval=None if is_one_sample else compute_variant_interval(metric, values),
            runs=len(values),
            is_idle=metric in self.idle_totals.get(label, ()),
        )
        return Cell(estimate, None if label == self.baseline else self.subtract(metric, label, self.baseline))

    def _is_of_one_layout(self, metric: str, label: str) -> bool:
        """Whether a variant's runs only repeat the one value of their shared survey."""
        if label not in self.sharing_layout or len({values.get(metric) for values in self.runs[label].values()}) > 1:
            return False
        return self.build_goal(metric).is_surveyed

    def subtract(self, metric: str, label: str, other: str) -> Difference | None:
        """Return the paired difference ``label`` minus ``other``, or None if no pair of runs has the metric."""
        ours = self.runs[label]
        theirs = self.runs[other]
        both = [run for run, values in ours.items() if metric in values and metric in theirs.get(run, ())]
        if not both:
            return None
        if label in self.repeating and other in self.repeating:
            both = both[:1]
        rival_count = max(1, len(self.get_part(label).labels) - 1)
        found = estimate_difference(
            metric, [ours[run][metric] for run in both], [theirs[run][metric] for run in both], rival_count
        )
        if found.method == "equal" and found.value and self._is_of_one_layout(metric, label):
            return replace(found, low=None, high=None, method="one layout")
        return found

    def count_runs_with_loss(self, label: str) -> tuple[int, int, float, float] | None:
        """Return (runs that lost data, all runs, low, high); low and high are the 95 % Wilson interval."""
        lost = [values[_LOST] > 0 for values in self.runs[label].values() if _LOST in values]
        return (sum(lost), len(lost), *compute_wilson_interval(sum(lost), len(lost))) if lost else None

    @cached_property
    def means(self) -> dict[str, dict[str, float]]:
        """The mean of each metric value, by label."""
        means = {}
        for label in self.labels:
            runs = self.runs[label].values()
            names = dict.fromkeys(name for run in runs for name in run)
            means[label] = {name: mean([run[name] for run in runs if name in run]) for name in names}
        return means


def build_comparison(
    records: Sequence[tuple[str, RunRecord]], labels: Sequence[str], baseline: str, units: Mapping[str, str]
) -> Comparison:
    """Compare finished runs, each given with the label of its variant."""
    runs: dict[str, dict[int, Mapping[str, float]]] = {label: {} for label in labels}
    idle_totals = {}
    repeating = []
    for label in labels:
        own = [record for variant, record in records if variant == label]
        runs[label] = {record.run: values for record, values in zip(own, list_reported(own), strict=True)}
        idle_totals[label] = find_always_idle(own)
        if len(own) > 1 and all(_has_same_values(record, own[0]) for record in own[1:]):
            repeating.append(label)
    return Comparison(tuple(labels), baseline, runs, units, idle_totals=idle_totals, repeating=tuple(repeating))


def _has_same_values(record: RunRecord, other: RunRecord) -> bool:
    """Whether two runs agree in every metric. Their digests may still differ, as by the names that a run draws."""
    return record.metrics.keys() == other.metrics.keys() and all(
        value == other.metrics[name] or (math.isnan(value) and math.isnan(other.metrics[name]))
        for name, value in record.metrics.items()
    )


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
