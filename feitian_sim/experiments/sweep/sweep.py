"""``feitian sweep``: runs one scenario with every combination of the swept parameter values.

Every run is a separate task, and gives the same results in any process. A failed run does not stop the others; the sweep
reports it at the end.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import Any, ClassVar

from feitian_sim.experiments.answer.goals import goal_of, ranked, value_names
from feitian_sim.experiments.answer.sameness import describe_sameness
from feitian_sim.experiments.answer.shown_metrics import list_subject_values, select_metrics
from feitian_sim.experiments.results import summary as summaries
from feitian_sim.experiments.results.manifest import SCHEMA_VERSION, RunRecord, list_reported, total_digest
from feitian_sim.experiments.studies.request import StudyKind, StudyRequest
from feitian_sim.experiments.studies.result import Context, Steps, StudyResult
from feitian_sim.experiments.studies.study import Point, Study, format_value
from feitian_sim.kernel.measures.diagnostic import create_failure, create_warning
from feitian_sim.kernel.units import parse_numbers
from feitian_sim.scenario.metrics import declared, library
from feitian_sim.scenario.model import ExpectedFailure

#: Ending of a column's name for each unit, as in metrics.
_ENDINGS = {"": "", "s": "_s", "B": "_bytes", "B/s": "_bytes_per_s", "1/s": "_per_s", "ratio": "_ratio"}


@dataclass(frozen=True, slots=True)
class FailedRun:
    """A run that failed, and why."""

    point: Point
    run: int
    reason: str

    def document(self) -> dict[str, Any]:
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
        study = request.study()
        text = "baseline has no effect in a sweep or comparison: only `feitian run` adds a fault-free run"
        return study.with_warnings(*[create_warning("baseline-ignored", text)] * study.base.scenario.baseline)

    def steps(self, study: Study, context: Context) -> Steps[StudyResult[Any]]:
        """See :class:`..studies.request.StudyKind`."""
        return write_results(study, (yield from run_points(study, context)), context.folder)


def run_points(study: Study, context: Context, runs_of: Mapping[Point, int] | None = None) -> Steps[Outcomes]:
    """Run the tasks of all points; see :meth:`..studies.study.Study.tasks`."""
    tasks = study.tasks(context.folder, runs_of)
    points = {study.folder_of(context.folder, point): point for point in study.points}
    ended = [(points[task.folder.parent], task.run, got) for task, got in zip(tasks, (yield tasks), strict=True)]
    records = tuple((point, outcome) for point, _, outcome in ended if isinstance(outcome, RunRecord))
    expectations = study.base.expectations
    missed = (
        MissedExpectation(point, record.run, verdict.text, find_declared_failure(study, point, verdict.metric))
        for point, record in records
        for verdict in summaries.evaluated(expectations, [record])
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


def write_results(study: Study, outcomes: Outcomes, folder: Path) -> StudyResult[Outcomes]:
    """Write ``summary.json`` and ``summary.csv`` over all runs, and return the result."""
    records, units = tuple(record for _, record in outcomes.records), summaries.units_of(tuple(library()))
    columns = {key: _column(key, values) for key, values in study.axes.items()}
    settings = [dict(point.values) for point, _ in outcomes.records]
    cells = [[columns[key][1][given[key]] if key in given else "" for key in columns] for given in settings]
    summaries.write_csv(folder / "summary.csv", records, units, [header for header, _ in columns.values()], cells)
    summary = _summary(study, outcomes, units)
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
                "metrics": {name: summaries.plain(value) for name, value in record.metrics.items()},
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


def _column(key: str, values: Sequence[str]) -> tuple[str, Mapping[str, str]]:
    """Return an axis's CSV column header, and a mapping from its values to cell text.

    Units move to the header: ``30s`` becomes 30 in a column whose name ends in ``_s``.
    """
    numbers = parse_numbers(values)
    if numbers is None:
        return key, {value: value for value in values}
    unit, parsed = numbers
    cells = {value: str(summaries.plain(number)) for value, number in zip(values, parsed, strict=True)}
    return key + _ENDINGS[unit], cells


def _list_first(study: Study, outcomes: Outcomes) -> tuple[str, ...]:
    """Return the metric values of ``show``, or else those of the study's subject, such as a drain."""
    show = value_names(study.base.scenario.shown_metrics, library())
    return show or list_subject_values([record.metrics for _, record in outcomes.records])


def _list_asked(study: Study, outcomes: Outcomes) -> list[str]:
    """Return the metric values that come first, or else the expected ones and the headlines."""
    expected = [expectation.metric for expectation in study.base.expectations]
    headlines = ranked(declared(), expected, study.axes, differs=lambda _: True)
    goals = [name for name in headlines if name in expected or goal_of(name, library()).better]
    return list(_list_first(study, outcomes) or goals)


def _describe_sameness(study: Study, outcomes: Outcomes, units: Mapping[str, str]) -> str:
    variants = [
        {record.run: values for record, values in zip(records, list_reported(records), strict=True)}
        for records in outcomes.by_point.values()
    ]
    return describe_sameness(variants, [goal_of(name, library()) for name in _list_asked(study, outcomes)], units)


def _summary(study: Study, outcomes: Outcomes, units: dict[str, str]) -> dict[str, Any]:
    base, finished = study.base, [record for _, record in outcomes.records]
    show = _list_first(study, outcomes)
    expected = [*show, *(rule.metric for rule in base.expectations)]
    return {
        "schema_version": SCHEMA_VERSION,
        "scenario": base.scenario.name,
        "question": base.scenario.question or "",
        "seed": base.scenario.seed,
        "runs": base.scenario.runs,
        "digest": total_digest([record.digest for record in finished]),
        "axes": {key: list(values) for key, values in study.axes.items()},
        "show": list(show),
        "shown": list(select_metrics(expected, study.axes, declared(), finished)),
        "asked": [name for name in _list_asked(study, outcomes) if any(record.metrics.get(name) for record in finished)],
        "sameness": _describe_sameness(study, outcomes, units),
        "sharing_layout": [point.label for point, variant in study.variants.items() if variant.scenario.shares_layout],
        "points": [
            {
                "axes": dict(point.values),
                "events": [record.events for record in records],
                "digests": [record.digest for record in records],
                "metrics": [summaries.metric_row(estimate) for estimate in summaries.estimates(records, units)],
                "expectations": [
                    summaries.expectation_row(verdict)
                    | (
                        {"expected": True}
                        if not verdict.held and find_declared_failure(study, point, verdict.metric)
                        else {}
                    )
                    for verdict in summaries.evaluated(base.expectations, records)
                ],
            }
            for point, records in outcomes.by_point.items()
        ],
        "failed": [failure.document() for failure in outcomes.failed],
    }
