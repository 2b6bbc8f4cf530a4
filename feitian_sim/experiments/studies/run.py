"""``feitian run``: the study of one scenario as it is written. Its runs use random substreams of one seed.

A violated invariant ends the study: the results up to the violation are stored, marked as failed.
"""

import json
from collections.abc import Sequence
from dataclasses import dataclass, replace
from pathlib import Path
from typing import ClassVar, Literal

from feitian_sim.experiments.answer.answer import TIMELINE_FILE, Answer, answer_of, store_answer
from feitian_sim.experiments.results import summary as summaries
from feitian_sim.experiments.results.confinement import join_inside, remove
from feitian_sim.experiments.results.manifest import RunRecord, combine_digests
from feitian_sim.experiments.results.reader import BASELINE
from feitian_sim.experiments.results.summary import Summary, write_json
from feitian_sim.experiments.runs.progress import ProgressReporter
from feitian_sim.experiments.runs.run_folder import open_stored_tables, run_folder
from feitian_sim.experiments.runs.task import Task
from feitian_sim.experiments.studies.basis import Basis
from feitian_sim.experiments.studies.request import StudyKind, StudyRequest
from feitian_sim.experiments.studies.result import Context, Steps, StudyResult
from feitian_sim.experiments.studies.study import Study
from feitian_sim.kernel import SECOND, InvariantError, ScenarioError
from feitian_sim.scenario.metrics import list_declared_metrics


@dataclass(frozen=True, slots=True)
class Experiment:
    """The details of a finished ``run``."""

    summary: Summary
    duration_s: float
    answer: Answer
    #: What the violated invariant claims.
    violation_notes: tuple[str, ...]


class Run(StudyKind):
    """Simulates the scenario's runs and, with ``baseline: true``, one more without faults."""

    name: ClassVar[str] = "run"
    report: ClassVar[str] = "feitian_sim.report.commands.run:build_report"
    other_files: ClassVar[tuple[str, ...]] = (*StudyKind.other_files, TIMELINE_FILE)

    #: What is stored of the events of each run, for ``feitian diff``.
    events: Literal["", "checkpoints", "lines"] = ""

    def prepare(self, request: StudyRequest) -> Study:
        """See :class:`.request.StudyKind`."""
        return request.load_study(own_sweep="ignored").with_warnings()

    def build_folder_name(self, study: Study) -> str:
        """See :class:`.request.StudyKind`."""
        return study.base.result_name

    def has_several_tasks(self, study: Study) -> bool:
        """See :class:`.request.StudyKind`."""
        return study.base.scenario.baseline or super().has_several_tasks(study)

    def run_steps(self, study: Study, context: Context) -> Steps[StudyResult[Experiment]]:
        """See :class:`.request.StudyKind`. Raises ScenarioError if a run fails in another process."""
        tasks, count = self._create_tasks(study, context), study.run_count
        records: list[RunRecord] = []
        for task, outcome in zip(tasks, (yield tasks), strict=True):
            if records and records[-1].violation:
                # With several processes, a later run may have ended first.
                remove(context.folder, task.folder.relative_to(context.folder).as_posix())
            elif isinstance(outcome, str):
                raise ScenarioError(f"run {task.run}: {outcome}")
            else:
                records.append(outcome)
        violated = len(records) - 1 if records[-1].violation and len(records) <= count else None
        return _write_results(study, context, tasks[0].folder, records[:count], records[-1].violation, violated)

    def _create_tasks(self, study: Study, context: Context) -> list[Task]:
        tasks = [replace(task, events=self.events, is_standalone=True) for task in study.create_tasks(context.folder)]
        if study.base.scenario.baseline:
            folder = run_folder(join_inside(context.folder, "runs", BASELINE), 0)
            tasks.append(replace(tasks[0], folder=folder, variant=BASELINE, events="", without_faults=True))
        if not context.is_in_process:
            return tasks
        reporter = ProgressReporter(context.execution.listener, len(tasks), study.base.scenario.duration / SECOND)
        return [replace(task, loaded=study.base, progress=(reporter, position)) for position, task in enumerate(tasks)]


def _write_results(
    study: Study,
    context: Context,
    first: Path,
    records: Sequence[RunRecord],
    violation: Sequence[str],
    number: int | None,
) -> StudyResult[Experiment]:
    """Write the summary of the runs. ``first`` is the folder of run 0, and run ``number`` has the ``violation``."""
    loaded, metrics = study.base, list_declared_metrics(study.base.scenario.used)
    where = " (in the run without faults)" if number is None else f" (in run {number})" if number else ""
    summary = Summary(
        name=loaded.scenario.name,
        seed=loaded.scenario.seed,
        runs=len(records),
        digest=combine_digests([record.digest for record in records]),
        metrics=summaries.estimate_metrics(records, summaries.index_units(metrics)),
        # Expectations are about complete runs.
        verdicts=() if violation else summaries.evaluate_expectations(loaded.expectations, records),
        violation=f"{violation[0]}{where}" if violation else "",
    )
    duration_s = loaded.scenario.duration / SECOND
    if number == 0:
        duration_s = json.loads((first / "summary.json").read_bytes())["duration_s"]
    values = {estimate.name: estimate.value for estimate in summary.metrics if not estimate.is_idle}
    shortfalls = [shortfall for record in records for shortfall in record.shortfalls]
    answer = answer_of(loaded, first, open_stored_tables(first, duration_s, records[0].warmup_s), values, shortfalls)
    answer = replace(answer, violated_run=number)
    document = summary.dump(summaries.index_definitions(metrics)) | {"answer": store_answer(answer, context.folder)}
    summaries.write_csv(context.folder / "summary.csv", records, summaries.index_units(metrics))
    write_json(context.folder / Run.document_file, document)
    return StudyResult(
        study,
        document | {"digests": [record.digest for record in records]},
        summary.digest,
        Experiment(summary, duration_s, answer, tuple(violation[1:])),
        "met" if summary.held else "missed",
        basis=(Basis("", tuple(run_folder(first.parent, record.run) for record in records)),),
        records=tuple(records),
        violation=summary.violation,
    )


def raise_violation(result: StudyResult[Experiment]) -> StudyResult[Experiment]:
    """Return the result of a run. Raises InvariantError, with the results folder, if an invariant was violated."""
    if not result.violation:
        return result
    error, seed = InvariantError(result.violation), result.details.summary.seed
    error.directory = result.directory
    for note in result.details.violation_notes:
        error.add_note(note)
    error.add_note(f"the results with seed {seed}, up to the violation, are in {result.directory}")
    raise error
