"""``feitian sweep``: runs one scenario with every combination of the swept parameter values.

Every run is a separate task, and gives the same results in any process. A failed run does not stop the others; the sweep
reports it at the end. Finished runs are kept whatever happens to the sweep, and :func:`resume` continues from them.
"""

from __future__ import annotations

import fnmatch
import os
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from dataclasses import dataclass, field, replace
from pathlib import Path
from time import monotonic
from typing import Any

from feitian_sim.experiments.answer.goals import value_names
from feitian_sim.experiments.answer.shown_metrics import select_metrics
from feitian_sim.experiments.results import summary as summaries
from feitian_sim.experiments.results.confinement import check_tree, remove, write_file
from feitian_sim.experiments.results.drawings import keep_drawings
from feitian_sim.experiments.results.manifest import SCHEMA_VERSION, RunRecord, total_digest, wall_clock
from feitian_sim.experiments.results.store import StagedFolder, staged_folder, wrapping_os_errors
from feitian_sim.experiments.results.summary import write_json
from feitian_sim.experiments.runs.executors import Engine, InProcessEngine
from feitian_sim.experiments.runs.run import copy_own_classes, write_manifest
from feitian_sim.experiments.runs.run_folder import read_record, remove_unfinished
from feitian_sim.experiments.runs.task import Outcome
from feitian_sim.experiments.studies.comparison import Comparison, Reference, comparison_of
from feitian_sim.experiments.studies.study import PLAN, Axes, Point, Study, format_value, planned, study_of
from feitian_sim.kernel import EnvironmentFailure
from feitian_sim.kernel.units import parse_numbers
from feitian_sim.scenario.metrics import declared, library
from feitian_sim.scenario.model import ExpectedFailure
from feitian_sim.scenario.source.in_memory import Origin
from feitian_sim.scenario.validation_config import reference_of
from feitian_sim.trust import replaying

#: Draws the figures of a sweep's folder into it; returns the files written. Passed in from the layer above.
Render = Callable[[Path], list[Path]]


@dataclass(frozen=True, slots=True)
class StudyProgress:
    """Progress of a study: finished runs, all runs, and the expected wall seconds for the rest."""

    done: int
    runs: int
    left_s: float


Listener = Callable[[StudyProgress], None]


@dataclass(frozen=True, slots=True)
class SweepOptions:
    """Options of a sweep in addition to the scenario."""

    overrides: tuple[str, ...] = ()
    axes: Axes = field(default_factory=dict)
    seed: int | None = None
    runs: int | None = None
    engine: Engine = field(default_factory=InProcessEngine)
    output: Path = Path("results")
    data: Path | None = None
    fail_fast: bool = False
    render: Render | None = None
    #: Points to run in place of the combinations of the axes; see :func:`.study.study_of`.
    points: tuple[Point, ...] = ()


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
    """A sweep's finished and failed runs, in task order; ``digest`` covers the finished runs."""

    records: tuple[tuple[Point, RunRecord], ...]
    failed: tuple[FailedRun, ...]
    digest: str

    @property
    def by_point(self) -> dict[Point, list[RunRecord]]:
        """The finished runs, grouped by parameter combination."""
        by_point: dict[Point, list[RunRecord]] = {}
        for point, record in self.records:
            by_point.setdefault(point, []).append(record)
        return by_point


@dataclass(frozen=True, slots=True)
class SweepResult:
    """A finished sweep."""

    study: Study
    found: Outcomes
    directory: Path
    figures: tuple[Path, ...]
    missed_expectations: tuple[MissedExpectation, ...]

    @property
    def held(self) -> bool:
        """Whether every expectation held, apart from those that the scenario declares as expected failures."""
        return all(failure.declared is not None for failure in self.missed_expectations)

    @property
    def name(self) -> str:
        """Name of the scenario."""
        return self.study.base.scenario.name

    @property
    def seed(self) -> int:
        """Seed of all random draws."""
        return self.study.base.scenario.seed

    @property
    def axes(self) -> tuple[str, ...]:
        """The keys that are varied."""
        return tuple(self.study.axes)

    @property
    def shown(self) -> tuple[str, ...]:
        """The metrics that the table and the figure show, in order."""
        return shown_metrics(self.study, self.found)

    @property
    def records(self) -> tuple[tuple[Point, RunRecord], ...]:
        """The finished runs."""
        return self.found.records

    @property
    def failed(self) -> tuple[FailedRun, ...]:
        """The runs that failed."""
        return self.found.failed

    @property
    def digest(self) -> str:
        """The digest over all finished runs, in order."""
        return self.found.digest


def sweep(path: str | Origin, options: SweepOptions, listener: Listener | None = None) -> SweepResult:
    """Run the scenario at ``path`` over its axes and store the results.

    Raises ScenarioError for mistakes in the scenario at any point, before anything is run.
    """
    data = (options.data,) if options.data else ()
    study = study_of(
        "sweep", path, options.overrides, options.axes, options.seed, options.runs, data, listed=options.points
    )
    started = wall_clock()
    with study_folder(options.output, study) as folder:
        outcomes = execute(study, folder, options, started, listener)
        return complete(study, folder, outcomes, started, options.render)


@replaying()
def resume(directory: str | Path, options: SweepOptions, listener: Listener | None = None) -> SweepResult:
    """Run the missing runs of the stopped sweep whose results folder is ``directory``.

    Raises EnvironmentFailure if there is no such sweep or its scenario has changed. Raises ScenarioProblems if the
    scenario names code or outside files, unless the trust level is ``Trust.ALL``.
    """
    started = wall_clock()
    with reopened(Path(directory)) as (study, folder):
        outcomes = execute(study, folder, options, started, listener)
        return complete(study, folder, outcomes, started, options.render)


@contextmanager
def reopened(directory: Path) -> Iterator[tuple[Study, StagedFolder]]:
    """Lock the folder of a stopped study, and load its plan. Raises as :func:`resume`."""
    root, name, present = unfinished(directory)
    study = planned(present)
    with staged_folder(root, name, resume=True, keeping=True) as folder:
        if present != folder.path and study.path.parent == present:
            # The folder has moved, and the copy of the scenario with it.
            study = planned(folder.path)
        yield study, folder


def unfinished(directory: Path) -> tuple[Path, str, Path]:
    """Locate a possibly unfinished study; return its parent folder, its final name and its current folder.

    The current folder is the partial, the interrupted or the final folder, whichever is found first.
    """
    # The user may name a link to the folder; the names that are derived from it must not be links.
    directory = Path(os.path.realpath(directory)) if directory.is_symlink() else directory.absolute()
    name = directory.name.removesuffix(".interrupted")
    if name.startswith(".") and name.endswith(".partial"):
        name = name.removesuffix(".partial")[1:]
    final = directory.with_name(name)
    made = StagedFolder(final)
    for present in (made.path, made.interrupted, final):
        if present.is_dir():
            return directory.parent, name, check_tree(present)
    # A shell finds no match for results/NAME-*-sweep while the result is incomplete, and passes the pattern unchanged.
    matching = fnmatch.filter(stopped_in(directory.parent), name)
    if len(matching) > 1:
        raise EnvironmentFailure(f"{directory}: several were stopped: name one of them: {', '.join(matching)}")
    if matching:
        return unfinished(directory.with_name(matching[0]))
    raise EnvironmentFailure(
        f"{directory}: there is no such results folder, and no stopped sweep or comparison of that name"
    )


def stopped_in(root: Path) -> list[str]:
    """Names of the sweeps and comparisons under ``root`` that were killed or interrupted."""
    left = [path.parent.name for pattern in (".*.partial", "*.interrupted") for path in root.glob(f"{pattern}/{PLAN}")]
    return sorted({name.removesuffix(".interrupted").removesuffix(".partial").removeprefix(".") for name in left})


@contextmanager
def study_folder(output: Path, study: Study) -> Iterator[StagedFolder]:
    """Create and lock the results folder of a new study, and write its scenario and plan there."""
    with staged_folder(output, study.folder_name, keeping=True) as folder:
        with wrapping_os_errors(folder.final):
            copy_own_classes(study.policies, folder.path)
            study.write_source(folder.path)
            study.write_plan(folder.path)
        yield folder


def execute(
    study: Study,
    folder: StagedFolder,
    options: SweepOptions,
    started: str,
    listener: Listener | None,
) -> dict[int, Outcome]:
    """Run the tasks of a study and return the outcomes by number; finished runs are read from the folder.

    An interruption keeps the finished runs in a folder that cannot be taken for a complete result.
    """
    tasks = study.tasks(folder.path)
    read = {number: read_record(task.run_folder) for number, task in tasks.items()}
    outcomes: dict[int, Outcome] = {number: record for number, record in read.items() if record is not None}
    missing = {number: task for number, task in tasks.items() if number not in outcomes}
    for task in missing.values():
        remove(folder.path, task.run_folder.relative_to(folder.path).as_posix())
    started_s, at_first = monotonic(), len(outcomes)
    try:
        for number, outcome in options.engine.outcomes(missing):
            outcomes[number] = outcome
            if listener is not None:
                pace_s = (monotonic() - started_s) / (len(outcomes) - at_first)
                listener(StudyProgress(len(outcomes), len(tasks), pace_s * (len(tasks) - len(outcomes))))
            if options.fail_fast and isinstance(outcome, str):
                break
    except KeyboardInterrupt as error:
        _keep(study, folder, collect_outcomes(study, outcomes), started, error)
        raise
    return outcomes


def complete(
    study: Study, folder: StagedFolder, outcomes: Mapping[int, Outcome], started: str, render: Render | None
) -> SweepResult:
    """Write the results over all runs, and move the folder into place."""
    found = collect_outcomes(study, outcomes)
    remove_unfinished(folder.path)
    figures = _write(study, folder, found, started, "incomplete" if found.failed else "finished", render)
    folder.commit()
    moved = tuple(folder.final / figure.relative_to(folder.path) for figure in figures)
    return SweepResult(study, found, folder.final, moved, _missed_expectations(study, found))


def collect_outcomes(study: Study, outcomes: Mapping[int, Outcome]) -> Outcomes:
    """The outcomes in the order of the tasks, separated into finished and failed runs."""
    todo = study.todo
    ordered = sorted(outcomes.items())
    records = tuple((todo[n][0], got) for n, got in ordered if isinstance(got, RunRecord))
    failed = tuple(FailedRun(*todo[n], got) for n, got in ordered if isinstance(got, str))
    return Outcomes(records, failed, total_digest([record.digest for _, record in records]))


def shown_metrics(study: Study, found: Outcomes) -> tuple[str, ...]:
    """The metrics that the table and the figure of a study show, in order."""
    expected = [*value_names(study.base.scenario.show, library()), *(rule.metric for rule in study.base.expectations)]
    return select_metrics(expected, study.axes, declared(), [record for _, record in found.records])


def _missed_expectations(study: Study, found: Outcomes) -> tuple[MissedExpectation, ...]:
    return tuple(
        MissedExpectation(point, record.run, verdict.text, _declared(study, point, verdict.metric))
        for point, record in found.records
        for verdict in summaries.evaluated(study.base.expectations, [record])
        if not verdict.held
    )


def _declared(study: Study, point: Point, metric: str) -> ExpectedFailure | None:
    for failure in study.base.scenario.expected_failures:
        if failure.metric == metric and all(
            (key, format_value(value)) in point.values for key, value in failure.variant.items()
        ):
            return failure
    return None


def _keep(study: Study, folder: StagedFolder, found: Outcomes, started: str, error: KeyboardInterrupt) -> None:
    """Save an interrupted sweep's finished runs in a folder marked as interrupted."""
    if not found.records:
        error.add_note("no run was finished, nothing was kept")
        return
    remove_unfinished(folder.path)
    _write(study, folder, found, started, "interrupted", None)
    kept = folder.keep_interrupted()
    error.add_note(
        f"{len(found.records)} of {len(study.todo)} runs were finished and are kept in {kept}; "
        f"continue with feitian resume {kept}"
    )


def _write(
    study: Study, folder: StagedFolder, found: Outcomes, started: str, status: str, render: Render | None
) -> list[Path]:
    """Write the results over all runs; returns the figures."""
    base, axes, records = study.base, study.axes, found.records
    metrics = tuple(library())
    units = summaries.units_of(metrics)
    columns = {key: _column(key, values) for key, values in axes.items()}
    headers = [header for header, _ in columns.values()]
    settings = [dict(point.values) for point, _ in records]
    values = [tuple(columns[key][1][given[key]] if key in given else "" for key in axes) for given in settings]
    with wrapping_os_errors(folder.final):
        write_file(folder.path, "scenario.resolved.yaml", base.resolved_yaml())
        summaries.write_csv(folder.path / "summary.csv", [record for _, record in records], units, headers, values)
        summary = _summary(study, found, units)
        if render is None:
            keep_drawings(folder, summary)
        write_json(folder.path / "summary.json", summary)
        if study.kind == "compare" and records:
            comparison = compared(study, found)
            write_json(folder.path / "comparison.json", comparison.document(summaries.definitions_of(metrics)))
            comparison.write_csv(folder.path / "comparison.csv")
        figures = render(folder.path) if render else []
        about = {
            "scenario_file": str(study.origin),
            "base_dir": str(study.origin.parent),
            "axes": {key: list(given) for key, given in axes.items()},
            **study.listing,
            "resolved_overrides": [list(settings) for settings in study.resolved_overrides],
            "cpu_seconds_of_points": [
                {**dict(point.values), "cpu_seconds": record.cpu_seconds} for point, record in records
            ],
        }
        write_manifest(folder.path, base, status, started, [record for _, record in records], about)
    return figures


#: Ending of a column's name for each unit, as in metrics.
_ENDINGS = {"": "", "s": "_s", "B": "_bytes", "B/s": "_bytes_per_s", "1/s": "_per_s", "ratio": "_ratio"}


def _column(key: str, values: Sequence[str]) -> tuple[str, Mapping[str, str]]:
    """Return an axis's CSV column header, and a mapping from its values to cell text.

    Units move to the header: ``30s`` becomes 30 in a column whose name ends in ``_s``.
    """
    numbers = parse_numbers(values)
    if numbers is None:
        return key, {value: value for value in values}
    unit, found = numbers
    cells = {value: str(summaries.plain(number)) for value, number in zip(values, found, strict=True)}
    return key + _ENDINGS[unit], cells


def compared(study: Study, found: Outcomes) -> Comparison:
    """Build the variant comparison from a study's finished runs."""
    labelled = [(point.label, record) for point, record in found.records]
    labels = [point.label for point in study.points]
    units = summaries.units_of(tuple(library()))
    return replace(
        comparison_of(labelled, labels, labels[study.baseline], units, _published(study)),
        verdicts={point.label: verdicts for point, verdicts in verdicts_of(study, found).items()},
        question=study.base.scenario.question or "",
        show=study.base.scenario.show,
        axes=tuple(study.axes),
        sharing_layout=tuple(point.label for point in study.sharing_layout),
        tolerated=study.tolerated,
    )


def verdicts_of(study: Study, found: Outcomes) -> dict[Point, tuple[summaries.Verdict, ...]]:
    """Return the expectation verdicts for each parameter combination that has finished runs."""
    return {point: summaries.evaluated(study.base.expectations, records) for point, records in found.by_point.items()}


def _published(study: Study) -> dict[str, Reference]:
    """Return the reference values from the scenario's ``validation:`` section, by metric.

    The result is empty if overrides have changed the scenario.
    """
    validation = study.base.scenario.validation
    found: dict[str, Reference] = {}
    if validation is None or study.overrides:
        return found
    labels = {frozenset(point.values): point.label for point in study.points}
    for published in validation.quantities:
        label = labels.get(frozenset((key, format_value(value)) for key, value in published.given.items()))
        if label is not None and published.metric is not None and published.more_than is None:
            found.setdefault(published.metric, Reference(published.quantity, {})).values[label] = reference_of(
                study.base.path, published
            )
    return found


def _summary(study: Study, found: Outcomes, units: dict[str, str]) -> dict[str, Any]:
    base, axes = study.base, study.axes
    return {
        "schema_version": SCHEMA_VERSION,
        "scenario": base.scenario.name,
        "seed": base.scenario.seed,
        "runs": base.scenario.runs,
        "digest": found.digest,
        "axes": {key: list(values) for key, values in axes.items()},
        "shown": list(shown_metrics(study, found)),
        "points": [
            {
                "axes": dict(point.values),
                "events": [record.events for record in records],
                "digests": [record.digest for record in records],
                "metrics": [summaries.metric_row(estimate) for estimate in summaries.estimates(records, units)],
                "expectations": [
                    summaries.expectation_row(verdict) for verdict in summaries.evaluated(base.expectations, records)
                ],
            }
            for point, records in found.by_point.items()
        ],
        "failed": [failure.document() for failure in found.failed],
    }
