"""Compares scenario variants with a baseline on the same random numbers, or compares stored results.

A comparison is executed like a sweep. With a target precision, runs are added until the chosen metric's confidence
interval is narrow enough for every variant; finished runs are kept.
"""

from __future__ import annotations

from collections.abc import Sequence
from contextlib import suppress
from dataclasses import dataclass, replace
from pathlib import Path

from feitian_sim.experiments.results import summary as summaries
from feitian_sim.experiments.results.manifest import RunRecord, wall_clock
from feitian_sim.experiments.results.reader import BASE, Results
from feitian_sim.experiments.results.stored_scenario import load_stored
from feitian_sim.experiments.runs.run_folder import read_record
from feitian_sim.experiments.studies.comparison import Comparison, comparison_of
from feitian_sim.experiments.studies.paired import runs_needed
from feitian_sim.experiments.studies.study import Study, study_of, tolerated_failures
from feitian_sim.experiments.studies.sweep import (
    Listener,
    Outcomes,
    SweepOptions,
    SweepResult,
    collect_outcomes,
    compared,
    complete,
    execute,
    study_folder,
)
from feitian_sim.kernel import EnvironmentFailure, ScenarioError
from feitian_sim.scenario.metrics import library
from feitian_sim.scenario.source.in_memory import Origin

#: Default number of runs of each variant: fewer say little about how much runs vary.
RUNS = 5


@dataclass(frozen=True, slots=True)
class Precision:
    """Target precision: runs are added until the confidence interval of ``metric`` is within ``ratio`` of the mean.

    If ``metric`` is None, the first compared metric that varies between runs is used.
    """

    ratio: float
    metric: str | None
    max_runs: int


@dataclass(frozen=True, slots=True)
class Compared:
    """A finished comparison."""

    swept: SweepResult
    comparison: Comparison


def compare(
    path: str | Origin,
    options: SweepOptions,
    baseline: str | None = None,
    precision: Precision | None = None,
    listener: Listener | None = None,
) -> Compared:
    """Run the variants of the scenario at ``path`` (the combinations of its axes) and compare them.

    Raises ScenarioError for mistakes in the scenario of any variant, before anything is run.
    """
    data = (options.data,) if options.data else ()
    study = study_of("compare", path, options.overrides, options.axes, options.seed, options.runs, data, baseline)
    if len(study.points) < 2:
        raise ScenarioError(f"{path}: a comparison needs at least two variants: give them, as in --vary key=a,b")
    if study.base.own["runs"] == 1:
        # For comparisons the default counts as the file's own number.
        study = replace(study, base=replace(study.base, own={**study.base.own, "runs": RUNS}))
        if options.runs is None and study.run_count == 1:
            study = study.with_runs(RUNS)
    if precision is not None:
        study = replace(study, until=repr(precision))
    started = wall_clock()
    with study_folder(options.output, study) as folder:
        outcomes = execute(study, folder, options, started, listener)
        while precision is not None:
            more = _more_runs(study, collect_outcomes(study, outcomes), precision)
            if more <= study.run_count:
                break
            study = study.with_runs(more)
            study.write_plan(folder.path)
            outcomes = execute(study, folder, options, started, listener)
        swept = complete(study, folder, outcomes, started, options.render)
        return Compared(swept, compared(study, swept.found))


def _more_runs(study: Study, found: Outcomes, precision: Precision) -> int:
    """Estimate from the finished runs how many runs per variant are needed to reach ``precision``."""
    comparison = compared(study, found)
    metric = precision.metric or _first_that_varies(comparison)
    if metric is None:
        return study.run_count
    values = [[run[metric] for run in comparison.runs[label].values() if metric in run] for label in comparison.labels]
    known = [sample for sample in values if len(sample) >= 2]
    if not known:
        raise ScenarioError(
            f"{metric} was measured in fewer than two runs, so it has no precision: choose another metric with --of"
        )
    needed = max(runs_needed(sample, precision.ratio) for sample in known)
    # An estimate from a few runs is itself uncertain: at most three times as many at once.
    return min(needed, 3 * study.run_count, precision.max_runs)


def _first_that_varies(comparison: Comparison) -> str | None:
    for goal in comparison.goals:
        for label in comparison.labels:
            cell = comparison.cell(goal.metric, label)
            if cell is not None and cell.estimate.interval is not None:
                low, high = cell.estimate.interval
                if low < high and cell.estimate.value:
                    return goal.metric
    return None


def compare_results(directories: Sequence[Path]) -> Comparison:
    """Compare results of ``feitian run``, the first as the baseline; runs are paired where the seed is the same.

    Raises EnvironmentFailure for a folder that is no such result.
    """
    results = [Results(directory) for directory in directories]
    labels = _labels(results)
    records: list[tuple[str, RunRecord]] = []
    for label, result in zip(labels, results, strict=True):
        if result.manifest.get("axes"):
            raise EnvironmentFailure(f"{result.directory} is a sweep: name results of `feitian run`")
        found = [read_record(folder) for folder in sorted(result.directory.glob(f"runs/{BASE}/run=*"))]
        records += [(label, record) for record in found if record is not None]
    if len({result.seed for result in results}) > 1:
        # Runs of different seeds are independent and are not paired.
        records = [(label, replace(record, run=record.run + 10**6 * labels.index(label))) for label, record in records]
    comparison = comparison_of(records, labels, labels[0], summaries.units_of(tuple(library())))
    tolerated = {}
    for label, result in zip(labels, results, strict=True):
        # Results whose scenario needs --trust, or no longer loads, are still compared.
        with suppress(ScenarioError):
            (stored,) = load_stored(result.directory / "scenario.resolved.yaml", [()], None, (), ())
            tolerated[label] = tolerated_failures(stored.scenario)
    verdicts = {label: stored_verdicts(result) for label, result in zip(labels, results, strict=True)}
    return replace(comparison, verdicts=verdicts, tolerated=tolerated)


def stored_verdicts(results: Results) -> list[summaries.Verdict]:
    """The expectations of a stored result, as they were evaluated when it ran."""
    return [
        summaries.Verdict(
            row["text"], row["metric"], row["ok"], summaries.measured(row), row["unit"], row["runs_held"],
            row["runs_failed"], row["runs"],
        )
        for row in results.expectations
    ]  # fmt: skip


def _labels(results: Sequence[Results]) -> list[str]:
    names: list[str] = [result.name for result in results]
    if len(dict.fromkeys(names)) == len(names):
        return names
    folders = [result.directory.name for result in results]
    if len(dict.fromkeys(folders)) == len(folders):
        return folders
    return [str(result.directory) for result in results]
