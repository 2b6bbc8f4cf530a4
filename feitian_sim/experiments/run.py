"""``feitian run``: runs one scenario in this process and writes one results folder. Runs are substreams of one seed.

Each finished run is written at once, its ``DONE`` file last. When all runs are finished, the summary, the figures and
the manifest follow, and the complete folder moves into place. An interruption keeps the finished runs in a separate
folder, marked as interrupted.
"""

from __future__ import annotations

import shutil
from collections.abc import Callable, Iterable
from dataclasses import dataclass, replace
from pathlib import Path
from time import monotonic

from feitian_sim.experiments import summary as summaries
from feitian_sim.experiments.drawings import keep_drawings
from feitian_sim.experiments.estimate_pieces import pieces_of
from feitian_sim.experiments.event_files import recorder_for
from feitian_sim.experiments.manifest import Began, RunRecord, document, file_hashes, total_digest
from feitian_sim.experiments.progress import Listener, ProgressReporter
from feitian_sim.experiments.results import BASE
from feitian_sim.experiments.run_folder import write_run
from feitian_sim.experiments.single_run import run_once
from feitian_sim.experiments.store import Building, building, refusing
from feitian_sim.experiments.summary import Summary, write_json
from feitian_sim.kernel import SECOND
from feitian_sim.runtime.subsystem import Subsystem
from feitian_sim.scenario import Loaded, load
from feitian_sim.scenario.custom_parts import OwnPart
from feitian_sim.scenario.inputs import imported_beside
from feitian_sim.scenario.subsystems import SUBSYSTEMS

TWIN = "twin"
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
    twin: bool | None = None
    render: Render | None = None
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
    #: The axes under ``sweep``, which a single experiment does not vary.
    ignored_axes: tuple[str, ...] = ()

    @property
    def events(self) -> int:
        """Events of all runs."""
        return sum(record.events for record in self.records)


def run(path: str | Path, options: Options | None = None, listener: Listener | None = None) -> Experiment:
    """Load the scenario at ``path``, run it and store the results.

    Raises ScenarioError for mistakes in the scenario, EnvironmentRefusal for problems such as a folder that cannot be
    written.
    """
    options = options or Options()
    given = [options.data] if options.data else []
    loaded = load(path, options.overrides, options.seed, options.runs, given, options.subsystems)
    return run_loaded(loaded, options, listener)


def run_loaded(loaded: Loaded, options: Options, listener: Listener | None = None) -> Experiment:
    """Run a scenario that is loaded already."""
    wall_s, began = monotonic(), Began.now()
    loaded = replace(loaded, inputs_then=loaded.inputs)
    if options.twin is not None:
        loaded = replace(loaded, scenario=loaded.scenario.model_copy(update={"twin": options.twin}))
    with building(options.output, loaded.result_name) as folder:
        records: list[RunRecord] = []
        try:
            _simulate(loaded, options, folder, records, listener)
            figures = _complete(loaded, options, folder, records, began)
        except KeyboardInterrupt as error:
            _keep(loaded, folder, records, began, error)
            raise
    moved = tuple(folder.final / path.relative_to(folder.path) for path in figures)
    return Experiment(
        _summary(loaded, records),
        tuple(records),
        folder.final,
        moved,
        _warnings(loaded, records),
        loaded.scenario.duration / SECOND,
        monotonic() - wall_s,
        tuple(loaded.scenario.sweep),
    )


def _simulate(
    loaded: Loaded, options: Options, folder: Building, records: list[RunRecord], listener: Listener | None
) -> None:
    scenario = loaded.scenario
    runs = scenario.runs + (1 if scenario.twin else 0)
    reporter = ProgressReporter(listener, runs, scenario.duration / SECOND, pieces_of(loaded) if listener else ())
    with refusing(folder.final):
        (folder.path / "scenario.resolved.yaml").write_text(loaded.resolved_yaml(), encoding="utf-8")
        copy_own_classes(loaded.policies, folder.path)
    for number in range(scenario.runs):
        done = run_once(loaded, number, reporter, None, recorder_for(options.events))
        with refusing(folder.final):
            write_run(folder.path / "runs" / BASE, number, done)
        records.append(done.record)
    if scenario.twin:
        faultless = replace(loaded, scenario=scenario.model_copy(update={"faults": ()}))
        done = run_once(faultless, 0, reporter, scenario.runs)
        with refusing(folder.final):
            write_run(folder.path / "runs" / TWIN, 0, done)


def copy_own_classes(parts: Iterable[OwnPart], folder: Path) -> None:
    """Copy the user's classes and their imports beside the resolved scenario, so that the folder can run alone."""
    for part in parts:
        relative = Path(part.reference.rpartition(":")[0])
        if not relative.is_absolute() and ".." not in relative.parts:
            for file in (part.file, *imported_beside(part.file)):
                target = (folder / relative).parent / file.relative_to(part.file.parent)
                target.parent.mkdir(parents=True, exist_ok=True)
                shutil.copyfile(file, target)


def _complete(loaded: Loaded, options: Options, folder: Building, records: list[RunRecord], began: Began) -> list[Path]:
    """Write the results over all runs; then the folder moves into place."""
    metrics = tuple(loaded.metrics)
    with refusing(folder.final):
        summaries.write_csv(folder.path / "summary.csv", records, summaries.units_of(metrics))
        definitions = summaries.definitions_of(metrics)
        summary = _summary(loaded, records).document(definitions, _warnings(loaded, records))
        if options.render is None:
            keep_drawings(folder, summary)
        write_json(folder.path / "summary.json", summary)
        # Written twice: the figures are drawn from a complete folder, and the second manifest lists them, too.
        _write_manifest(loaded, folder, records, began, "finished")
        figures, mistake = _drawn(options.render, folder)
        _write_manifest(loaded, folder, records, began, "finished")
    folder.commit()
    if mistake is not None:
        mistake.add_note(f"the results in {folder.final} are complete; only the figures are missing")
        raise mistake
    return figures


def _drawn(render: Render | None, folder: Building) -> tuple[list[Path], Exception | None]:
    """The figures; an error while drawing must not cost the results."""
    try:
        return (render(folder.path) if render else []), None
    except OSError:
        raise
    except Exception as mistake:
        return [], mistake


def _keep(loaded: Loaded, folder: Building, records: list[RunRecord], began: Began, error: KeyboardInterrupt) -> None:
    """Keep the finished runs of an interrupted experiment in a folder that cannot be taken for a complete result."""
    if folder.placed is not None:
        return
    if not records:
        error.add_note("no run was finished, nothing was kept")
        return
    finished = {f"run={record.run:04}" for record in records}
    with refusing(folder.final):
        for path in sorted(folder.path.iterdir()):
            if path.name in ("figures", "summary.csv", "summary.json", "report.html", "manifest.json"):
                shutil.rmtree(path) if path.is_dir() else path.unlink()
        shutil.rmtree(folder.path / "runs" / TWIN, ignore_errors=True)
        for path in sorted((folder.path / "runs" / BASE).iterdir()):
            if path.name not in finished:
                shutil.rmtree(path)
        _write_manifest(loaded, folder, records, began, "interrupted")
        kept = folder.keep_interrupted()
    error.add_note(f"{len(records)} of {loaded.scenario.runs} runs were finished and are kept in {kept}")


def _write_manifest(loaded: Loaded, folder: Building, records: list[RunRecord], began: Began, status: str) -> None:
    scenario = loaded.scenario
    about = {
        "name": scenario.name,
        "config_hash": loaded.config_hash,
        "inputs": dict(loaded.inputs),
        "scenario_file": str(loaded.path),
        "base_dir": str(loaded.base_dir.absolute()),
        "data_dirs": [str(path) for path in loaded.data_dirs if path.is_dir()],
        "seed": scenario.seed,
        "runs": scenario.runs,
        "sim_duration_s": scenario.duration / SECOND,
        "calibrated": list(scenario.calibrated),
        "warnings": _warnings(loaded, records),
    }
    written = document(status=status, began=began, records=records, **about)
    written["files"] = file_hashes(folder.path)
    write_json(folder.path / "manifest.json", written)


def _warnings(loaded: Loaded, records: list[RunRecord]) -> tuple[str, ...]:
    """Warnings about the scenario before it ran, and about its runs."""
    before = tuple(str(problem) for problem in loaded.warnings)
    of_runs = [(f"run {record.run}: " if len(records) > 1 else "", record.warnings) for record in records]
    return before + tuple(f"{which}{words}" for which, found in of_runs for words in found)


def _summary(loaded: Loaded, records: list[RunRecord]) -> Summary:
    return Summary(
        name=loaded.scenario.name,
        seed=loaded.scenario.seed,
        runs=loaded.scenario.runs,
        digest=total_digest([record.digest for record in records]),
        metrics=summaries.estimates(records, summaries.units_of(tuple(loaded.metrics))),
        verdicts=summaries.judged(loaded.expectations, records),
    )
