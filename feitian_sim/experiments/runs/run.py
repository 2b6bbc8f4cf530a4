"""``feitian run``: runs one scenario in this process and writes one results folder.

Runs use random substreams of one seed. Each finished run is written at once, its ``DONE`` file last. After the last run,
the summary, the figures and the manifest are written, and the complete folder moves into place. An interruption keeps the
finished runs in a separate folder, marked as interrupted. A violated invariant ends the experiment: its results up to
the violation are stored, marked as failed.
"""

from __future__ import annotations

import json
from collections.abc import Callable, Iterable, Iterator, Mapping
from contextlib import contextmanager
from dataclasses import dataclass, field, replace
from pathlib import Path
from time import monotonic
from typing import Any

from feitian_sim.experiments.answer.answer import Answer, answer_of
from feitian_sim.experiments.results import summary as summaries
from feitian_sim.experiments.results.confinement import make_folder, remove, write_file
from feitian_sim.experiments.results.drawings import keep_drawings
from feitian_sim.experiments.results.event_files import recorder_for
from feitian_sim.experiments.results.manifest import RunRecord, document, file_hashes, total_digest, wall_clock
from feitian_sim.experiments.results.reader import BASE
from feitian_sim.experiments.results.store import StagedFolder, staged_folder, wrapping_os_errors
from feitian_sim.experiments.results.stored_scenario import copy_inputs
from feitian_sim.experiments.results.summary import Summary, write_json
from feitian_sim.experiments.runs.progress import Listener, ProgressReporter
from feitian_sim.experiments.runs.run_folder import run_folder, staged_run, stored_tables, write_run
from feitian_sim.experiments.runs.single_run import run_once
from feitian_sim.kernel import SECOND, InvariantError
from feitian_sim.runtime.subsystem import Subsystem
from feitian_sim.scenario import Loaded, load
from feitian_sim.scenario.custom_parts import OwnPart
from feitian_sim.scenario.metrics import declared
from feitian_sim.scenario.plugins import imported_beside
from feitian_sim.scenario.source.in_memory import Origin
from feitian_sim.scenario.subsystems import SUBSYSTEMS

BASELINE = "baseline"
#: Draws the figures of a results folder into it; returns the files written. Passed in from the layer above.
Render = Callable[[Path], list[Path]]


@dataclass(frozen=True, slots=True)
class Options:
    """Options of a run in addition to the scenario; None keeps the scenario's own value."""

    overrides: tuple[str, ...] = ()
    seed: int | None = None
    runs: int | None = None
    output: Path = Path("results")
    data: Path | None = None
    baseline: bool | None = None
    render: Render | None = None
    #: Called with the results before the figures are drawn.
    on_results: Callable[[Experiment], None] | None = None
    #: What is stored of the events of each run: nothing, ``checkpoints``, or ``lines``, too.
    events: str = ""
    #: The table by which the scenario is read and its platform is built.
    subsystems: tuple[Subsystem, ...] = SUBSYSTEMS


@dataclass(frozen=True, slots=True)
class Experiment:
    """A finished experiment: its results and their folder."""

    summary: Summary
    records: tuple[RunRecord, ...]
    directory: Path
    figures: tuple[Path, ...]
    warnings: tuple[str, ...]
    duration_s: float
    wall_seconds: float
    answer: Answer = field(default_factory=Answer)
    #: The answers of the first run's queries as CSV text, by the file that holds each.
    query_answers: Mapping[Path, str] = field(default_factory=dict)
    #: The axes under ``sweep``, which a single experiment does not vary.
    ignored_axes: tuple[str, ...] = ()
    #: The lines of ``expect`` on durability and capacity, which only a study evaluates.
    unevaluated: tuple[str, ...] = ()
    #: The number of the run that violated an invariant; None if none did, or only the baseline.
    violated_run: int | None = None

    @property
    def events(self) -> int:
        """Total number of simulation events in all runs."""
        return sum(record.events for record in self.records)


class StoppedByViolation(InvariantError):
    """An invariant was violated, and the experiment up to the violation is stored in ``directory``."""

    experiment: Experiment


def run(path: str | Origin, options: Options | None = None, listener: Listener | None = None) -> Experiment:
    """Load the scenario at ``path``, run it and store the results.

    Raises ScenarioError for mistakes in the scenario, EnvironmentFailure for problems such as a folder that cannot be
    written, and StoppedByViolation after storing a run that violated an invariant.
    """
    options = options or Options()
    given = [options.data] if options.data else []
    loaded = load(path, options.overrides, options.seed, options.runs, given, options.subsystems)
    return run_loaded(loaded, options, listener)


def run_loaded(loaded: Loaded, options: Options, listener: Listener | None = None) -> Experiment:
    """Run a scenario that is loaded already."""
    wall_s, started = monotonic(), wall_clock()
    loaded = replace(loaded, inputs_then=loaded.inputs)
    if options.baseline is not None:
        loaded = replace(loaded, scenario=loaded.scenario.model_copy(update={"baseline": options.baseline}))
    with staged_folder(options.output, loaded.result_name) as folder:
        records: list[RunRecord] = []
        try:
            stopped = _simulate(loaded, options, folder, records, listener)
            done = _experiment(loaded, folder, records, monotonic() - wall_s)
            if stopped is not None:
                done = _failed(done, *stopped, folder)
            done = _complete(loaded, options, folder, done, started)
        except KeyboardInterrupt as error:
            _keep(loaded, folder, records, started, error)
            raise
    if stopped is None:
        return done
    failure = StoppedByViolation(done.summary.violation)
    failure.experiment, failure.directory = done, done.directory
    for note in getattr(stopped[0], "__notes__", ()):
        failure.add_note(note)
    failure.add_note(f"the results with seed {loaded.scenario.seed}, up to the violation, are in {done.directory}")
    raise failure from stopped[0]


def _failed(done: Experiment, error: InvariantError, number: int | None, folder: StagedFolder) -> Experiment:
    """Mark an experiment as failed in run ``number`` (None: the baseline). Expectations are about complete runs."""
    where = " (in the run without faults)" if number is None else f" (in run {number})" if number else ""
    summary = replace(done.summary, runs=len(done.records), verdicts=(), violation=f"{error}{where}")
    if number == 0:
        about = (run_folder(folder.path / "runs" / BASE, 0) / "summary.json").read_text(encoding="utf-8")
        done = replace(done, duration_s=json.loads(about)["duration_s"])
    return replace(done, summary=summary, violated_run=number)


def _experiment(loaded: Loaded, folder: StagedFolder, records: list[RunRecord], wall_seconds: float) -> Experiment:
    answers = sorted(run_folder(folder.path / "runs" / BASE, 0).glob("answers/*.csv"))
    return Experiment(
        summary=_summary(loaded, records),
        records=tuple(records),
        directory=folder.final,
        figures=(),
        warnings=_warnings(loaded, records),
        duration_s=loaded.scenario.duration / SECOND,
        wall_seconds=wall_seconds,
        query_answers={_final(folder, path): path.read_text(encoding="utf-8") for path in answers},
        unevaluated=tuple(line.text for line in loaded.requirements if line.needs_study),
        ignored_axes=tuple(loaded.scenario.sweep),
    )


def _final(folder: StagedFolder, path: Path) -> Path:
    return folder.final / path.relative_to(folder.path)


def _simulate(
    loaded: Loaded, options: Options, folder: StagedFolder, records: list[RunRecord], listener: Listener | None
) -> tuple[InvariantError, int | None] | None:
    """Simulate and write the runs. Return the violation that stopped them, if any, and its run (None: the baseline)."""
    scenario = loaded.scenario
    runs = scenario.runs + (1 if scenario.baseline else 0)
    reporter = ProgressReporter(listener, runs, scenario.duration / SECOND)
    with wrapping_os_errors(folder.final):
        write_file(folder.path, "scenario.resolved.yaml", loaded.resolved_yaml())
        copy_own_classes(loaded.policies, folder.path)
        copy_inputs(loaded.portable_inputs, folder.path)
    for number in range(scenario.runs):
        with staged_run(folder.path / "runs" / BASE, number) as staged:
            done = run_once(
                loaded, number, reporter, None, recorder_for(options.events), keep_violated=True, staged=staged
            )
            with wrapping_os_errors(folder.final):
                write_run(staged, number, done)
        records.append(done.record)
        if done.violation is not None:
            return done.violation, number
    if scenario.baseline:
        faultless = replace(loaded, scenario=scenario.model_copy(update={"faults": ()}))
        with staged_run(folder.path / "runs" / BASELINE, 0) as staged:
            done = run_once(faultless, 0, reporter, scenario.runs, keep_violated=True, staged=staged)
            with wrapping_os_errors(folder.final):
                write_run(staged, 0, done)
        if done.violation is not None:
            return done.violation, None
    return None


def copy_own_classes(parts: Iterable[OwnPart], folder: Path) -> None:
    """Copy user-defined classes and their imports into the results folder, to make it self-contained."""
    for part in parts:
        relative = Path(part.reference.rpartition(":")[0])
        if not part.own.is_in_session and not relative.is_absolute() and ".." not in relative.parts:
            for file in (part.file, *imported_beside(part.file)):
                target = relative.parent / file.relative_to(part.file.parent)
                make_folder(folder, *target.parent.parts)
                write_file(folder, target.as_posix(), file.read_bytes())


def _complete(loaded: Loaded, options: Options, folder: StagedFolder, done: Experiment, started: str) -> Experiment:
    """Write the summary, figures and manifest, then move the results folder into place."""
    metrics, records = declared(loaded.scenario.used), list(done.records)
    errors: list[Exception] = []
    violation = done.summary.violation
    status = "failed" if violation else "finished"
    with wrapping_os_errors(folder.final):
        with _deferred(errors):
            first = run_folder(folder.path / "runs" / BASE, 0)
            tables = stored_tables(first, done.duration_s, records[0].warmup_s)
            values = {estimate.name: estimate.value for estimate in done.summary.metrics}
            done = replace(done, answer=answer_of(loaded, first, tables, values))
        summaries.write_csv(folder.path / "summary.csv", records, summaries.units_of(metrics))
        summary = done.summary.document(summaries.definitions_of(metrics), done.warnings)
        summary["answer"] = done.answer.document()
        if options.render is None:
            keep_drawings(folder, summary)
        write_json(folder.path / "summary.json", summary)
        # Written twice: the figures are drawn from a complete folder, and the second manifest lists them, too.
        _write_manifest(loaded, folder, records, started, status, violation)
        with _deferred(errors):
            if options.on_results is not None:
                options.on_results(done)
        with _deferred(errors):
            if options.render is not None:
                done = replace(done, figures=tuple(_final(folder, path) for path in options.render(folder.path)))
        _write_manifest(loaded, folder, records, started, status, violation)
    folder.commit()
    if errors:
        errors[0].add_note(f"the results in {folder.final} are complete; only the figures or the summary are missing")
        raise errors[0]
    return done


@contextmanager
def _deferred(errors: list[Exception]) -> Iterator[None]:
    """Defer presentation errors, such as a closed pipe, so that the results are still saved."""
    try:
        yield
    except Exception as error:
        if isinstance(error, OSError) and not isinstance(error, BrokenPipeError):
            raise
        errors.append(error)


def _keep(loaded: Loaded, folder: StagedFolder, records: list[RunRecord], started: str, error: KeyboardInterrupt) -> None:
    """Save an interrupted experiment's finished runs in a folder marked as interrupted."""
    if folder.placed is not None:
        return
    if not records:
        error.add_note("no run was finished, nothing was kept")
        return
    finished = {f"run={record.run:04}" for record in records}
    with wrapping_os_errors(folder.final):
        for name in ("figures", "summary.csv", "summary.json", "report.html", "manifest.json", f"runs/{BASELINE}"):
            remove(folder.path, name)
        for path in sorted((folder.path / "runs" / BASE).iterdir()):
            if path.name not in finished:
                remove(folder.path, f"runs/{BASE}/{path.name}")
        _write_manifest(loaded, folder, records, started, "interrupted")
        kept = folder.keep_interrupted()
    error.add_note(f"{len(records)} of {loaded.scenario.runs} runs were finished and are kept in {kept}")


def write_manifest(
    folder: Path, loaded: Loaded, status: str, started: str, records: list[RunRecord], extra: Mapping[str, Any]
) -> None:
    """Write the manifest, with the hashes of the files now in ``folder``; ``extra`` adds or replaces entries."""
    scenario = loaded.scenario
    about = {
        "name": scenario.name,
        "config_hash": loaded.config_hash,
        "inputs": dict(loaded.inputs),
        "scenario_file": str(loaded.path),
        "base_dir": str(loaded.base_dir.absolute()),
        "data_dirs": [str(path.absolute()) for path in loaded.data_dirs if path.is_dir()],
        "seed": scenario.seed,
        "runs": scenario.runs,
        "sim_duration_s": scenario.duration / SECOND,
    }
    manifest = document(status=status, started=started, records=records, **about)
    write_json(folder / "manifest.json", {**manifest, **extra, "files": file_hashes(folder)})


def _write_manifest(
    loaded: Loaded, folder: StagedFolder, records: list[RunRecord], started: str, status: str, violation: str = ""
) -> None:
    extra = {
        **({"violation": violation} if violation else {}),
        "fault_lines": list(loaded.fault_lines),
        "calibrated": list(loaded.scenario.calibrated),
        "warnings": _warnings(loaded, records),
    }
    write_manifest(folder.path, loaded, status, started, records, extra)


def _warnings(loaded: Loaded, records: list[RunRecord]) -> tuple[str, ...]:
    """Warnings about the scenario before it ran, and about its runs."""
    before = tuple(str(problem) for problem in loaded.warnings)
    of_runs = [(f"run {record.run}: " if len(records) > 1 else "", record.warnings) for record in records]
    return before + tuple(f"{which}{warning}" for which, found in of_runs for warning in found)


def _summary(loaded: Loaded, records: list[RunRecord]) -> Summary:
    return Summary(
        name=loaded.scenario.name,
        seed=loaded.scenario.seed,
        runs=loaded.scenario.runs,
        digest=total_digest([record.digest for record in records]),
        metrics=summaries.estimates(records, summaries.units_of(declared(loaded.scenario.used))),
        verdicts=summaries.evaluated(loaded.expectations, records),
    )
