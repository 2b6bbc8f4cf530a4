"""Compares scenario variants with a baseline on the same random numbers, or compares stored results.

A comparison is executed like a sweep. With a target precision, runs are added until the chosen metric's confidence
interval is narrow enough for every variant; finished runs are kept.
"""

from collections.abc import Sequence
from contextlib import suppress
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Annotated, Any, ClassVar

from pydantic import Field

from feitian_sim.experiments.answer.goals import build_goal, check_workload, expand_metric_names
from feitian_sim.experiments.compare.comparison import Comparison, Reference, build_comparison
from feitian_sim.experiments.compare.document import build_document, write_csv
from feitian_sim.experiments.compare.overview import OVERVIEW_FILE, write_overview
from feitian_sim.experiments.compare.paired import compute_relative_half_width, estimate_runs_needed
from feitian_sim.experiments.compare.study_comparison import add_conditions, add_measurements
from feitian_sim.experiments.results import summary as summaries
from feitian_sim.experiments.results.manifest import RunRecord
from feitian_sim.experiments.results.reader import Results
from feitian_sim.experiments.results.stored_scenario import load_stored
from feitian_sim.experiments.runs.run_folder import read_record
from feitian_sim.experiments.studies.request import StudyRequest
from feitian_sim.experiments.studies.result import Context, Steps, StudyResult
from feitian_sim.experiments.studies.study import Study, format_value
from feitian_sim.experiments.studies.variant_warnings import warn_of_missing_rebalancer, warn_of_shared_rule
from feitian_sim.experiments.sweep.measurements import StoredRun, measure_runs
from feitian_sim.experiments.sweep.sweep import (
    Outcomes,
    Sweep,
    find_declared_failure,
    list_stored_runs,
    run_points,
    write_results,
)
from feitian_sim.kernel import EnvironmentFailure, ScenarioError
from feitian_sim.kernel.measures.diagnostic import create_warning
from feitian_sim.scenario import design_rows
from feitian_sim.scenario.metrics import build_metric_table
from feitian_sim.scenario.validation_config import read_reference_value


@dataclass(frozen=True, slots=True)
class Compared:
    """The details of a finished comparison."""

    outcomes: Outcomes
    comparison: Comparison


class Compare(Sweep):
    """Runs every point, and compares each with the baseline."""

    name: ClassVar[str] = "compare"
    report: ClassVar[str] = "feitian_sim.report.commands.compare:build_report"
    document_file: ClassVar[str] = "comparison.json"
    other_files: ClassVar[tuple[str, ...]] = (*Sweep.other_files, "comparison.csv", OVERVIEW_FILE)
    #: Fewer runs say little about how much runs vary.
    default_runs: ClassVar[int] = 5

    #: The label of the variant that the others are compared with; None for the first.
    baseline: str | None = None
    #: The metric by which a variant is chosen among those that meet the expectations.
    objective: str | None = None
    #: The only metrics in the table; empty for the Summary, the timeline and the workloads.
    metrics: tuple[str, ...] = ()
    #: Runs are added, up to ``max_runs``, until the 95 % interval of the metric ``of`` is within this share of its mean.
    precision: Annotated[float, Field(gt=0, lt=1)] | None = None
    #: None for the first compared metric that varies between runs.
    of: str | None = None
    max_runs: Annotated[int, Field(ge=2)] = 200

    def prepare(self, request: StudyRequest) -> Study:
        """See :class:`..studies.request.StudyKind`."""
        check_metrics([*self.metrics, self.of] if self.of else self.metrics)
        resolve_objective(self.objective)
        study = super().prepare(request)
        if len(study.points) < 2:
            raise ScenarioError(
                f"{study.base.path}: a comparison needs at least two variants: give them, as in --vary key=a,b, or "
                "assess one storage design with `feitian assess`"
            )
        _find_baseline(study, self.baseline)
        scenarios = [variant.scenario for variant in (study.base, *study.variants.values())]
        options = [("--objective", self.objective), ("--of", self.of), *(("--metric", name) for name in self.metrics)]
        for option, name in options:
            if name is not None:
                check_workload(option, name, scenarios)
        return study

    def build_folder_name(self, study: Study) -> str:
        """Leave out the objective and the metrics, so that naming them afterwards reuses the runs."""
        named = self.model_copy(update={"objective": None, "metrics": ()})
        return Sweep.build_folder_name(named, study)

    def run_steps(self, study: Study, context: Context) -> Steps[StudyResult[Any]]:
        """See :class:`..studies.request.StudyKind`."""
        while True:
            outcomes = yield from run_points(study, context)
            comparison = replace(_compare(study, outcomes, self.baseline), objective=resolve_objective(self.objective))
            stored = list_stored_runs(study, outcomes, context.folder)
            measurements = measure_runs(stored)
            comparison = add_measurements(comparison, stored, measurements)
            samples = self._list_precision_samples(comparison)
            needed = max((estimate_runs_needed(sample, self.precision or 0) for sample in samples), default=0)
            # An estimate from a few runs is itself uncertain: at most three times as many at once.
            runs = min(needed, 3 * study.run_count, self.max_runs)
            if runs <= study.run_count:
                break
            study = study.with_runs(runs)
        comparison = replace(comparison, selected=self.metrics)
        result = write_results(study, outcomes, measurements, context.folder)
        document = build_document(comparison, summaries.index_definitions(tuple(build_metric_table())))
        if outcomes.records:
            write_overview(document, context.folder)
            summaries.write_json(context.folder / self.document_file, document)
            write_csv(comparison, context.folder / "comparison.csv")
        diagnostics = (
            *result.diagnostics,
            *warn_of_missing_rebalancer(study),
            *warn_of_shared_rule(study),
        )
        if self.precision and needed > study.run_count:
            reached = max(compute_relative_half_width(sample) for sample in samples)
            message = (
                f"the precision of {100 * self.precision:g} % was not reached in {study.run_count} runs, only "
                f"{100 * reached:.2g} %: raise --max-runs"
            )
            diagnostics += (create_warning("precision-not-reached", message),)
        document |= {key: result.document[key] for key in ("scenario", "seed", "failed", "missed_expectations")}
        details: Any = Compared(outcomes, comparison)
        return replace(result, document=document, details=details, diagnostics=diagnostics)

    def _list_precision_samples(self, comparison: Comparison) -> list[list[float]]:
        """Return each variant's values of the metric that has a target precision."""
        if self.precision is None or (metric := self.of or _find_varying_metric(comparison)) is None:
            return []
        samples = [[run[metric] for run in runs.values() if metric in run] for runs in comparison.runs.values()]
        if all(len(sample) < 2 for sample in samples):
            raise ScenarioError(
                f"{metric} was measured in fewer than two runs, so it has no precision: choose another metric with --of"
            )
        return [sample for sample in samples if len(sample) >= 2]


def check_metrics(names: Sequence[str]) -> None:
    """Raise ScenarioError for a name that is no metric."""
    try:
        for name in names:
            if name.startswith(design_rows.PREFIX):
                row = design_rows.find_row(name)
                raise ValueError(f"{row.name} is a row of the table of designs: use `feitian assess`")
            build_metric_table().split(name)
    except ValueError as error:
        raise ScenarioError(str(error)) from None


def resolve_objective(name: str | None) -> str | None:
    """Return the metric value that an objective names. Raises ScenarioError unless it has a better direction."""
    if name is None:
        return None
    check_metrics([name])
    value = expand_metric_names([name], build_metric_table())[0]
    if build_goal(value, build_metric_table()).better is None:
        raise ScenarioError(
            f"{name} cannot be the objective, since neither lower nor higher is better: name a time, a rate or a cost"
        )
    return value


def _choose_baseline(labels: Sequence[str], label: str | None) -> str:
    if label is not None and label not in labels:
        raise ScenarioError(f"there is no variant {label!r}: the baseline must be one of {'; '.join(labels)}")
    return labels[0] if label is None else label


def _find_baseline(study: Study, name: str | None) -> str:
    """Return the label of the first point of the variant ``name``, or of the point with that label."""
    labels: dict[str, str] = {}
    for point in study.points:
        if point.label == name:
            return point.label
        labels.setdefault(point.variant or point.label, point.label)
    return labels[_choose_baseline(list(labels), name)]


def _compare(study: Study, outcomes: Outcomes, baseline: str | None) -> Comparison:
    labelled = [(point.label, record) for point, record in outcomes.records]
    scenarios = {point.label: variant.scenario for point, variant in study.variants.items()}
    labels, expectations = [point.label for point in study.points], study.base.expectations
    comparison = replace(
        build_comparison(
            labelled, labels, _find_baseline(study, baseline), summaries.index_units(tuple(build_metric_table()))
        ),
        references=_read_references(study),
        verdicts={
            point.label: summaries.evaluate_expectations(expectations, runs) for point, runs in outcomes.by_point.items()
        },
        expected_failures=tuple(
            (point.label, expectation.metric)
            for point in study.points
            for expectation in expectations
            if find_declared_failure(study, point, expectation.metric)
        ),
        question=study.base.scenario.question or "",
        show=study.base.scenario.shown_metrics,
        axes=tuple(study.axes),
        sharing_layout=tuple(label for label, scenario in scenarios.items() if scenario.shares_layout),
    )
    return add_conditions(comparison, study)


def _read_references(study: Study) -> dict[str, Reference]:
    """Return the reference values from the scenario's ``validation:`` section, by metric.

    The result is empty if overrides have changed the scenario.
    """
    validation = study.base.scenario.validation
    references: dict[str, Reference] = {}
    if validation is None or study.base.overrides:
        return references
    labels = {frozenset(point.values): point.label for point in study.points}
    for published in validation.quantities:
        label = labels.get(frozenset((key, format_value(value)) for key, value in published.given.items()))
        if label is not None and published.metric is not None and published.more_than is None:
            references.setdefault(published.metric, Reference(published.quantity, {})).values[label] = (
                read_reference_value(study.base.path, published)
            )
    return references


def _find_varying_metric(comparison: Comparison) -> str | None:
    """Return the first value that varies between runs. Counts without a better direction come last."""
    for goal in sorted(comparison.goals, key=lambda goal: not goal.better and goal.metric not in comparison.requested):
        for label in comparison.labels:
            cell = comparison.cell(goal.metric, label)
            if cell is not None and cell.estimate.interval is not None:
                low, high = cell.estimate.interval
                if low < high and cell.estimate.value:
                    return goal.metric
    return None


def compare_results(directories: Sequence[Path], baseline: str | None = None) -> Comparison:
    """Compare results of ``feitian run`` with the ``baseline``, or the first; runs are paired where the seed is the same.

    Raises EnvironmentFailure for a folder that is no such result, and ScenarioError for an unknown baseline.
    """
    results = [Results(directory) for directory in directories]
    labels = _choose_labels(results)
    records: list[tuple[str, RunRecord]] = []
    folders = []
    for label, result in zip(labels, results, strict=True):
        if not result.is_single:
            raise EnvironmentFailure(f"{result.directory} is a sweep or another study: name results of `feitian run`")
        for folder in result.run_folders:
            if (record := read_record(folder)) is not None:
                records.append((label, record))
                folders.append(folder)
    if len({result.seed for result in results}) > 1:
        # Runs of different seeds are independent and are not paired.
        records = [(label, replace(record, run=record.run + 10**6 * labels.index(label))) for label, record in records]
    comparison = build_comparison(
        records, labels, _choose_baseline(labels, baseline), summaries.index_units(tuple(build_metric_table()))
    )
    variants = {}
    for label, result in zip(labels, results, strict=True):
        # Results whose scenario needs --trust, or no longer loads, are still compared.
        with suppress(ScenarioError):
            (stored,) = load_stored(result.directory / "scenario.resolved.yaml", [()], None, (), ())
            variants[label] = stored
    runs = [
        StoredRun(label=label, record=record, folder=folder, loaded=variants.get(label))
        for (label, record), folder in zip(records, folders, strict=True)
    ]
    show = dict.fromkeys(name for variant in variants.values() for name in variant.scenario.shown_metrics)
    comparison = add_measurements(replace(comparison, show=tuple(show)), runs, measure_runs(runs))
    verdicts = {
        label: list(map(summaries.read_verdict, result.expectations))
        for label, result in zip(labels, results, strict=True)
    }
    return replace(comparison, verdicts=verdicts)


def _choose_labels(results: Sequence[Results]) -> list[str]:
    names: list[str] = [result.name for result in results]
    if len(dict.fromkeys(names)) == len(names):
        return names
    folders = [result.directory.name for result in results]
    if len(dict.fromkeys(folders)) == len(folders):
        return folders
    return [str(result.directory) for result in results]
