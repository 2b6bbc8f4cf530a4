"""``feitian sweep``: runs one scenario with every combination of the swept parameter values.

Every run is a separate task, and gives the same results in any process. A failed run does not stop the others; the sweep
reports it at the end.
"""

from collections.abc import Mapping, Sequence
from dataclasses import asdict, dataclass, field, replace
from pathlib import Path
from typing import Any, ClassVar

from feitian_sim.experiments.answer.goals import expand_metric_names
from feitian_sim.experiments.answer.simulated_share import describe_model
from feitian_sim.experiments.answer.text import describe_cluster, describe_storage
from feitian_sim.experiments.results import summary as summaries
from feitian_sim.experiments.results.manifest import SCHEMA_VERSION, RunRecord, combine_digests
from feitian_sim.experiments.results.statistics import estimate_over_runs
from feitian_sim.experiments.runs.run_folder import run_folder
from feitian_sim.experiments.studies.request import StudyKind, StudyRequest
from feitian_sim.experiments.studies.result import Context, Steps, StudyResult
from feitian_sim.experiments.studies.study import Point, Study, format_value
from feitian_sim.experiments.sweep.measurements import Measurements, StoredRun, measure_runs
from feitian_sim.experiments.sweep.table_rows import list_table_rows
from feitian_sim.kernel.measures.diagnostic import create_failure, create_warning
from feitian_sim.kernel.number_format import format_seconds
from feitian_sim.kernel.units import SECOND, parse_numbers
from feitian_sim.scenario.lint.model_support import list_batched
from feitian_sim.scenario.metrics import build_metric_table
from feitian_sim.scenario.model import ExpectedFailure
from feitian_sim.scenario.source.fragments import CONDITION, VARIANT

#: Ending of a column's name for each unit, as in metrics.
_ENDINGS = {"": "", "s": "_s", "B": "_bytes", "B/s": "_bytes_per_s", "1/s": "_per_s", "ratio": "_ratio"}


@dataclass(frozen=True, slots=True)
class FailedRun:
    """A run that failed, and why."""

    point: Point
    run: int
    reason: str

    def dump(self) -> dict[str, Any]:
        """Serialize the failure for JSON."""
        return {"axes": dict(self.point.values), "run": self.run, "reason": self.reason}


@dataclass(frozen=True, slots=True)
class MissedExpectation:
    """An expectation that failed in a run; ``declared``: its ``expected_failures`` entry, if any."""

    point: Point
    run: int
    expectation: str
    declared: ExpectedFailure | None = None


@dataclass(frozen=True, slots=True)
class Outcomes:
    """A sweep's finished runs, failed runs and missed expectations, in the order of the points and runs."""

    records: tuple[tuple[Point, RunRecord], ...]
    failed: tuple[FailedRun, ...]
    missed: tuple[MissedExpectation, ...]
    #: The content of ``summary.json``, once it is written.
    summary: Mapping[str, Any] = field(default_factory=dict)

    @property
    def by_point(self) -> dict[Point, list[RunRecord]]:
        """The finished runs, grouped by parameter combination."""
        by_point: dict[Point, list[RunRecord]] = {}
        for point, record in self.records:
            by_point.setdefault(point, []).append(record)
        return by_point


class Sweep(StudyKind):
    """Runs every point."""

    name: ClassVar[str] = "sweep"
    report: ClassVar[str] = "feitian_sim.report.commands.sweep:build_report"

    def prepare(self, request: StudyRequest) -> Study:
        """See :class:`..studies.request.StudyKind`."""
        study = request.load_study()
        text = "baseline has no effect in a sweep or comparison: only `feitian run` adds a fault-free run"
        return study.with_warnings(*[create_warning("baseline-ignored", text)] * study.base.scenario.baseline)

    def run_steps(self, study: Study, context: Context) -> Steps[StudyResult[Any]]:
        """See :class:`..studies.request.StudyKind`."""
        outcomes = yield from run_points(study, context)
        measurements = measure_runs(list_stored_runs(study, outcomes, context.folder))
        return write_results(study, outcomes, measurements, context.folder)


def run_points(study: Study, context: Context, runs_of: Mapping[Point, int] | None = None) -> Steps[Outcomes]:
    """Run the tasks of all points; see :meth:`..studies.study.Study.create_tasks`."""
    tasks = study.create_tasks(context.folder, runs_of)
    points = {study.locate_point_folder(context.folder, point): point for point in study.points}
    ended = [(points[task.folder.parent], task.run, got) for task, got in zip(tasks, (yield tasks), strict=True)]
    records = tuple((point, outcome) for point, _, outcome in ended if isinstance(outcome, RunRecord))
    expectations = study.base.expectations
    missed = (
        MissedExpectation(point, record.run, verdict.text, find_declared_failure(study, point, verdict.metric))
        for point, record in records
        for verdict in summaries.evaluate_expectations(expectations, [record])
        if not verdict.held
    )
    return Outcomes(records, tuple(FailedRun(*run) for run in ended if isinstance(run[2], str)), tuple(missed))


def find_declared_failure(study: Study, point: Point, metric: str) -> ExpectedFailure | None:
    """Return the entry of ``expected_failures`` by which a point may miss an expectation on ``metric``, if any."""
    for failure in study.base.scenario.expected_failures:
        if failure.metric == metric and all(
            (key, format_value(value)) in point.values for key, value in failure.variant.items()
        ):
            return failure
    return None


def list_stored_runs(study: Study, outcomes: Outcomes, folder: Path) -> list[StoredRun]:
    """Return the finished runs in the results folder ``folder``."""
    return [
        StoredRun(
            label=point.label,
            record=record,
            folder=run_folder(study.locate_point_folder(folder, point), record.run),
            loaded=study.variants[point],
            condition=point.condition,
        )
        for point, record in outcomes.records
    ]


def write_results(study: Study, outcomes: Outcomes, measurements: Measurements, folder: Path) -> StudyResult[Outcomes]:
    """Write ``summary.json`` and ``summary.csv`` over all runs, and return the result."""
    records, units = tuple(record for _, record in outcomes.records), summaries.index_units(tuple(build_metric_table()))
    columns = {key: _format_axis_column(key, values) for key, values in study.axes.items()}
    settings = [dict(point.values) for point, _ in outcomes.records]
    cells = [[columns[key][1][given[key]] if key in given else "" for key in columns] for given in settings]
    summaries.write_csv(folder / "summary.csv", records, units, [header for header, _ in columns.values()], cells)
    summary = _build_summary(study, outcomes, measurements, units, folder)
    summaries.write_json(folder / Sweep.document_file, summary)
    document = {
        **{key: summary[key] for key in ("schema_version", "scenario", "seed", "failed")},
        "missed_expectations": [
            {"axes": dict(missed.point.values), "run": missed.run, "expectation": missed.expectation}
            | ({"expected": True} if missed.declared else {})
            for missed in outcomes.missed
        ],
        "axes": list(study.axes),
        "points": [
            {
                "axes": dict(point.values),
                "run": record.run,
                "digest": record.digest,
                "metrics": {name: summaries.dump_number(value) for name, value in record.values.items()},
            }
            for point, record in outcomes.records
        ],
        "expectations": [{"axes": point["axes"], **row} for point in summary["points"] for row in point["expectations"]],
    }
    failures = (
        f"{' '.join(map('='.join, failed.point.texts.items()))} run {failed.run}: {failed.reason}"
        for failed in outcomes.failed
    )
    return StudyResult(
        study,
        document,
        summary["digest"],
        replace(outcomes, summary=summary),
        "met" if all(missed.declared for missed in outcomes.missed) else "missed",
        diagnostics=tuple(map(create_failure, failures)),
        basis=study.list_basis(folder),
        records=records,
    )


def _format_axis_column(key: str, values: Sequence[str]) -> tuple[str, Mapping[str, str]]:
    """Return an axis's CSV column header, and a mapping from its values to cell text.

    Units move to the header: ``30s`` becomes 30 in a column whose name ends in ``_s``. Names stay as they are.
    """
    numbers = None if key in (VARIANT, CONDITION) else parse_numbers(values)
    if numbers is None:
        return key, {value: value for value in values}
    unit, parsed = numbers
    cells = {value: str(summaries.dump_number(number)) for value, number in zip(values, parsed, strict=True)}
    return key + _ENDINGS[unit], cells


def _describe_measurements(measurements: Measurements, label: str) -> list[dict[str, Any]]:
    """Return the estimate of each value that was measured from the facts of a variant, with its value in each run."""
    runs = list(measurements.values[label].values())
    units = {name: quantity.unit for name, quantity in measurements.quantities.items()}
    return [
        summaries.dump_estimate(estimate)
        | {
            "label": measurements.quantities[estimate.name].goal.label,
            "by_run": [
                summaries.dump_number(values[estimate.name]) if estimate.name in values else None for values in runs
            ],
        }
        for estimate in estimate_over_runs(runs, units)
    ]


def _list_shared_storage(study: Study) -> list[str]:
    """Return the disks, the redundancy and the placement policy, each if all variants have the same."""
    variants = [describe_storage(variant.scenario) for variant in study.variants.values()]
    return [texts[0] for texts in zip(*variants, strict=False) if len(set(texts)) == 1]


def _list_shared_settings(study: Study) -> list[str]:
    """Return the size of the cluster, the duration, the seed and the model, each if all variants have the same."""
    variants = [
        (
            describe_cluster(variant.scenario.cluster),
            format_seconds(variant.scenario.duration / SECOND),
            f"seed {variant.scenario.seed}",
            describe_model(is_batched=bool(list_batched(variant.scenario))),
        )
        for variant in study.variants.values()
    ]
    return [texts[0] for texts in zip(*variants, strict=True) if len(set(texts)) == 1]


def _build_summary(
    study: Study, outcomes: Outcomes, measurements: Measurements, units: dict[str, str], folder: Path
) -> dict[str, Any]:
    base = study.base
    finished = [record for _, record in outcomes.records]
    show = expand_metric_names(base.scenario.shown_metrics, build_metric_table())
    rows = list_table_rows(list_stored_runs(study, outcomes, folder), measurements, show)
    return {
        "schema_version": SCHEMA_VERSION,
        "scenario": base.scenario.name,
        "question": base.scenario.question or "",
        "seed": base.scenario.seed,
        "runs": base.scenario.runs,
        "digest": combine_digests([record.digest for record in finished]),
        "axes": {key: list(values) for key, values in study.axes.items()},
        "show": list(show),
        "shared_settings": _list_shared_settings(study),
        "shared_storage": _list_shared_storage(study),
        "rows": [asdict(row) for row in rows],
        "variants": [{"label": point.label, "axes": dict(point.values)} for point in study.points],
        "sharing_layout": [point.label for point, variant in study.variants.items() if variant.scenario.shares_layout],
        "points": [
            {
                "axes": dict(point.values),
                "events": [record.events for record in records],
                "digests": [record.digest for record in records],
                "metrics": [summaries.dump_estimate(estimate) for estimate in summaries.estimate_metrics(records, units)],
                "measurements": _describe_measurements(measurements, point.label),
                "expectations": [
                    summaries.dump_verdict(verdict)
                    | (
                        {"expected": True}
                        if not verdict.held and find_declared_failure(study, point, verdict.metric)
                        else {}
                    )
                    for verdict in summaries.evaluate_expectations(base.expectations, records)
                ],
            }
            for point, records in outcomes.by_point.items()
        ],
        "failed": [failure.dump() for failure in outcomes.failed],
    }
