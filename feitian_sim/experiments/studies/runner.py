"""Runs a study of any kind: locks its folder, stores the request, executes the missing tasks and writes the manifest.

Finished work is never lost. A task whose files are intact is not executed again, provided that the same study and code
wrote them (:mod:`.reuse`). Other earlier results are kept beside the new ones.
Whatever stops a study, its finished runs stay in a folder that cannot be taken for a complete result.
"""

from collections.abc import Iterator, Mapping, Sequence
from contextlib import closing, contextmanager, suppress
from dataclasses import asdict, replace
from functools import cached_property
from pathlib import Path
from typing import Any

from feitian_sim.experiments.results.confinement import link, list_files, remove, remove_files, write_file, write_files
from feitian_sim.experiments.results.manifest import (
    MANIFEST,
    PLAN,
    RESULTS_FORMAT,
    RunRecord,
    Setup,
    build_manifest,
    describe_file,
    read_versions,
    read_wall_clock,
)
from feitian_sim.experiments.results.ownership import is_presentation, list_own_files, read_task_files
from feitian_sim.experiments.results.reader import StudyFolder
from feitian_sim.experiments.results.store import StagedFolder, stage_folder, wrap_os_errors
from feitian_sim.experiments.results.summary import write_json
from feitian_sim.experiments.runs.executors import DaskEngine, Engine, LocalEngine, create_engine
from feitian_sim.experiments.runs.progress import ACTIVITY, Step
from feitian_sim.experiments.runs.run_folder import is_intact, list_run_folders, read_record, remove_unfinished
from feitian_sim.experiments.runs.same_code import compute_source_hash
from feitian_sim.experiments.runs.segments import join_segments
from feitian_sim.experiments.runs.task import Job, PluginReason, Task, isolate
from feitian_sim.experiments.studies.axis_checks import (
    warn_of_fixed_axes,
    warn_of_replaced_overrides,
    warn_of_unused_axes,
)
from feitian_sim.experiments.studies.basis import group_diagnostics
from feitian_sim.experiments.studies.request import Provenance, StudyKind, StudyRequest, read_source_files
from feitian_sim.experiments.studies.result import Context, Execution, StudyResult
from feitian_sim.experiments.studies.reuse import StudyIdentity
from feitian_sim.experiments.studies.study import Study
from feitian_sim.kernel import SECOND, EnvironmentFailure, ScenarioError
from feitian_sim.kernel.measures.diagnostic import create_failure, dump_diagnostics, format_failures, sort_diagnostics
from feitian_sim.kernel.number_format import pluralize
from feitian_sim.kernel.shell import format_command
from feitian_sim.scenario.lint.model_support import list_batched
from feitian_sim.scenario.resolved import compute_overrides

_RESOLVED = "scenario.resolved.yaml"


@isolate()
def run_study(request: StudyRequest, execution: Execution | None = None, stored: Path | None = None) -> StudyResult[Any]:
    """Run a study, or the part of it that is missing, and return its result.

    ``stored`` is the folder from which the request was read, if any. Raises ScenarioError for mistakes in any variant,
    before anything is run, and EnvironmentFailure if the folder cannot be written or the scenario of ``stored`` has
    changed. A note on the error says what was kept.
    """
    execution = execution or Execution()
    study = request.params.prepare(request)
    if request.provenance is None:
        has_own_axes = bool(request.axes or request.listed_points)
        unused = warn_of_unused_axes(study.base.scenario, study.kind, study.axes, has_own_axes=has_own_axes)
        fixed = () if has_own_axes else warn_of_fixed_axes(study.base.scenario, study.base.overrides, study.axes)
        replaced = warn_of_replaced_overrides(study.base.scenario, request.overrides, study.axes)
        study = replace(study, diagnostics=(*study.diagnostics, *unused, *fixed, *replaced))
    else:
        # The stored copy of the scenario has its preset merged in.
        variants = {point: replace(loaded, preset=request.provenance.preset) for point, loaded in study.variants.items()}
        study = replace(study, variants=variants, diagnostics=request.provenance.diagnostics)
    identity = StudyIdentity.of(request, study)
    if stored and identity.has_same_code(stored) and not identity.has_same_study(stored):
        raise EnvironmentFailure(
            f"{stored} cannot be continued: {request.scenario}, or a file that it names, has changed since: restore it, "
            "or start again"
        )
    execution.on_start(study)
    execution = replace(execution, engine=_fit_engine(request.params, study, execution))
    if isinstance(execution.engine, LocalEngine):
        execution.engine.worker_modules = request.params.worker_modules

    def is_reusable(earlier: Path) -> bool:
        if execution.fresh:
            return False
        if obstacle := identity.find_reuse_obstacle(earlier):
            execution.notify(f"no run is taken from {earlier}: {obstacle}")
        return not obstacle

    name = identity.study if stored is None else StagedFolder.derive_final_name(stored)
    sources = read_source_files(study)
    with stage_folder(execution.output, name, is_reusable, sources) as folder:
        runner = _Runner(request, study, folder, execution, identity, sources)
        try:
            return runner.run()
        except BaseException as error:
            if folder.placed is None and isinstance(error, ScenarioError):
                runner.abandon(error)
            elif folder.placed is None:
                runner.keep(error)
            raise
        finally:
            for path, description in folder.set_aside.items():
                execution.notify(f"{description} are kept in {path}")


def _fit_engine(kind: StudyKind, study: Study, execution: Execution) -> Engine:
    """Return the engine with the number of jobs that the study chooses, or with no more than fit into the memory."""
    engine = execution.engine
    if execution.chooses_jobs:
        jobs = kind.choose_jobs(study)
        return DaskEngine(engine.address, jobs) if isinstance(engine, DaskEngine) else create_engine("local", jobs)
    if isinstance(engine, LocalEngine) and (jobs := kind.count_fitting_jobs(study)) < engine.jobs:
        execution.notify(f"the memory is enough for {jobs} of the {engine.jobs} jobs at once")
        return LocalEngine(jobs)
    return engine


class _Runner:
    """One execution of a study in its locked folder."""

    def __init__(
        self,
        request: StudyRequest,
        study: Study,
        folder: StagedFolder,
        execution: Execution,
        identity: StudyIdentity,
        sources: Mapping[str, bytes],
    ) -> None:
        self._request, self._kind, self._study = request, request.params, study
        self._folder, self._execution, self._started = folder, execution, read_wall_clock()
        self._identity = identity
        self._sources = sources
        self._context = Context(folder.path, folder.final, execution)
        base = study.base
        self._provenance = request.provenance or Provenance(
            scenario_file=Path(str(base.origin.absolute())),
            data=tuple(path.absolute() for path in base.data_dirs if path.is_dir()),
            diagnostics=study.diagnostics,
            fault_lines=base.fault_lines,
            preset_keys=base.preset_keys,
            preset=base.preset,
        )
        #: The variant of each task so far, by the task's folder.
        self._variants: dict[Path, str] = {}
        self._reused = 0

    def run(self) -> StudyResult[Any]:
        """Execute the steps, write the results, and move the folder into place."""
        folder, outcomes = self._folder, None
        with wrap_os_errors(folder.final), closing(self._execution.engine):
            write_files(folder.path, self._sources)
            self._write_plan()
            steps = self._kind.run_steps(self._study, self._context)
            try:
                while True:
                    outcomes = self._execute(steps.send(outcomes))  # type: ignore[arg-type]
            except StopIteration as stop:
                result: StudyResult[Any] = replace(stop.value, directory=folder.final)
            finally:
                if self._reused:
                    self._execution.notify(
                        f"{self._reused} of {len(self._variants)} runs were finished before, and are reused; "
                        "--fresh simulates them again"
                    )
            join_segments(folder.path, self._variants)
            of_tasks = group_diagnostics(result.basis, self._context.outcomes)
            diagnostics = sort_diagnostics((*self._study.diagnostics, *result.diagnostics, *of_tasks))
            if not format_failures(diagnostics):
                # A search continues after a failed candidate, but an error in a plug-in is no property of a candidate.
                ended = self._context.outcomes.values()
                reasons = sorted({str(outcome) for outcome in ended if isinstance(outcome, PluginReason)})
                diagnostics = sort_diagnostics((*diagnostics, *map(create_failure, reasons)))
            result = replace(result, diagnostics=diagnostics)
            errors = self._present(result)
        folder.commit(has_same_results=self._has_same_results(result))
        if errors:
            errors[0].add_note(f"the results in {folder.final} are complete; only the figures or the summary are missing")
            raise errors[0]
        return replace(result, figures=tuple(folder.final / path.relative_to(folder.path) for path in self._figures))

    def _has_same_results(self, result: StudyResult[Any]) -> bool:
        """Whether the folder that this study replaces has the same results."""
        final = self._folder.final
        is_same_study = self._identity.has_same_code(final) and self._identity.has_same_study(final)
        return is_same_study and _read_digest(final) == result.digest

    def _name_original_files(self, reason: str) -> str:
        """Return why a task failed, with the user's files in place of the copies that a resumed study reads."""
        loaded_file = Path(str(self._study.base.origin.absolute()))
        original = self._provenance.scenario_file
        named = reason.replace(str(loaded_file), str(original)).replace(str(loaded_file.parent), str(original.parent))
        return type(reason)(named)

    def _execute(self, tasks: Sequence[Job[Any]]) -> list[Any]:
        """Return the outcome of each task: the stored one if it is intact, or else that of its execution."""
        outcomes, root = self._context.outcomes, self._folder.path
        missing = []
        for folder, task in {task.folder: task for task in tasks if task.folder not in outcomes}.items():
            self._variants[folder] = task.variant
            if (stored := self._find_stored(task)) is not None:
                outcomes[folder], self._reused = stored, self._reused + 1
            else:
                remove(root, folder.relative_to(root).as_posix())
                missing.append(self._restore_presets(task))
        self._write_plan()
        engine = self._execution.engine
        if missing and not self._is_stopped(tasks):
            ACTIVITY.step = self._describe_progress().label
            for number, outcome in engine.run_tasks(dict(enumerate(missing))):
                outcomes[missing[number].folder] = (
                    self._name_original_files(outcome) if isinstance(outcome, str) else outcome
                )
                if self._execution.listener is not None:
                    self._execution.listener(self._describe_progress())
                if self._is_stopped(tasks):
                    break
        ACTIVITY.step = "summarizing the results"
        return [outcomes.get(task.folder) for task in tasks]

    def _list_presets(self) -> list[str]:
        """Return the preset that the scenario extends. A plan of an older version names it only for each key."""
        if self._provenance.preset:
            return [self._provenance.preset]
        return sorted({*self._provenance.preset_keys.values()})

    def _restore_presets(self, task: Job[Any]) -> Job[Any]:
        """Return the task with the origins of its settings, which the stored copy of a scenario does not have."""
        if isinstance(task, Task) and (provenance := self._request.provenance) is not None:
            return replace(task, preset_keys=tuple(provenance.preset_keys.items()))
        return task

    def _find_stored(self, task: Job[Any]) -> Any:
        """Return the result of a task from this study, or from another that shares it; None if there is no intact one."""
        root = self._folder.path
        name = task.folder.relative_to(root).as_posix()
        for other in self._sharing_folders:
            # The other study may be damaged, or be replaced meanwhile.
            with suppress(OSError, EnvironmentFailure):
                if is_intact(other / name) and not is_intact(task.folder):
                    remove(root, name)
                    for file in list_files(other / name):
                        link(other, root, f"{name}/{file}")
        return task.read_stored()

    @cached_property
    def _sharing_folders(self) -> list[Path]:
        if not self._kind.shares_tasks or self._execution.fresh or self._identity.unhashed_input:
            return []
        siblings = sorted(self._folder.final.parent.glob(f"*-{self._kind.name}*"))
        return [folder for folder in siblings if folder != self._folder.path and self._identity.has_same_code(folder)]

    def _is_stopped(self, tasks: Sequence[Job[Any]]) -> bool:
        """Whether a task stops the study, and all before it have ended: so the result does not depend on the engine."""
        for task in tasks:
            if (outcome := self._context.outcomes.get(task.folder)) is None:
                return False
            if (isinstance(outcome, RunRecord) and outcome.violation) or (
                isinstance(outcome, str) and self._execution.fail_fast
            ):
                return True
        return False

    def _describe_progress(self) -> Step:
        done, count = len(self._context.outcomes), len(self._variants)
        if self._kind.is_search:
            # A search does not know its length, so its share only approaches the end.
            return Step(1 - 0.97**done, f"{self._context.phase or 'searching'}: {pluralize(done, 'run')} finished")
        phase = self._context.phase or "simulating"
        return Step(done / count, f"{phase}: {done} of {count} runs finished" if count > 1 else phase)

    def _present(self, result: StudyResult[Any]) -> list[Exception]:
        """Write the manifest and the figures. Return the errors of the presentation, which must not cost the results."""
        folder, errors, self._figures = self._folder, list[Exception](), list[Path]()
        remove_unfinished(folder.path)
        status = "failed" if result.violation else "incomplete" if result.failures else "finished"
        self._write_manifest(result, status)
        with _defer_errors(errors):
            self._execution.on_result(folder.path)
        with _defer_errors(errors):
            if self._execution.render is not None:
                self._figures = self._execution.render(folder.path)
        if self._has_same_results(result):
            # Figures of the same results stay valid.
            for name in filter(is_presentation, list_own_files(folder.final)):
                link(folder.final, folder.path, name)
        # The figures are drawn from a complete folder, and the second manifest lists them, too.
        self._write_manifest(result, status)
        return errors

    def abandon(self, error: ScenarioError) -> None:
        """End the study after a mistake in its input. Resuming would only repeat the mistake, so it is not advised.

        Finished runs stay in the hidden working folder, from which the same study takes them if the mistake was outside
        its scenario. Tasks that only prepare runs, or that found the mistake, are deleted.
        """
        folder = self._folder
        with suppress(OSError):
            remove_unfinished(folder.path)
            runs = [run for run in list_run_folders(folder.path) if run.name.startswith("run=")]
            if runs:
                error.add_note(f"{pluralize(len(runs), 'finished run')} can be found in {folder.path}")
            else:
                remove(folder.path, "runs")

    def keep(self, error: BaseException) -> None:
        """Move the finished tasks to a folder that is marked as interrupted, and say so in a note on ``error``."""
        folder, study = self._folder, self._study
        if not (finished := len(list_run_folders(folder.path))):
            if isinstance(error, KeyboardInterrupt | EnvironmentFailure):
                error.add_note("no run was finished, nothing was kept")
            return
        total = f" of {len(self._variants)}" * (finished <= len(self._variants))
        self._variants = {task: label for task, label in self._variants.items() if (task / "DONE").is_file()}
        # On a full disk the runs stay even if the manifest cannot be written.
        with suppress(OSError):
            remove_unfinished(folder.path)
            remove_files(folder.path, filter(self._is_written_last, list_files(folder.path)))
            runs = (
                run for point in study.points for run in list_run_folders(study.locate_point_folder(folder.path, point))
            )
            records = tuple(filter(None, map(read_record, runs)))
            self._write_manifest(StudyResult(study, {}, "", None, records=records), "interrupted")
        with suppress(EnvironmentFailure):
            folder.keep_interrupted()
        kept = folder.placed or folder.path
        resume = format_command("feitian", "resume", kept)
        advice = f"to continue, repeat the command or use {resume}"
        if self._identity.unhashed_input:
            advice = f"a repeat starts from the first run: {self._identity.find_reuse_obstacle(kept)}"
        elif self._execution.fresh:
            advice = f"to continue, use {resume}"
        error.add_note(f"{finished}{total} runs were finished and are kept in {kept}; {advice}")

    def _is_written_last(self, name: str) -> bool:
        """Whether a file is one that only a complete study has."""
        return name == MANIFEST or is_presentation(name) or self._kind.is_summary_file(name)

    def _write_plan(self) -> None:
        study = self._study
        plan = {
            "schema_version": RESULTS_FORMAT,
            "kind": self._kind.name,
            "name": study.base.scenario.name,
            **self._request.model_dump(mode="json", exclude=None if self._request.listed_points else {"listed_points"}),
            **({} if study.is_listed else {"axes": study.axes}),
            **self._provenance.model_dump(mode="json"),
            "study": self._identity.study,
            "source_hash": self._identity.source_hash,
            "versions": read_versions(),
            "runs_of_each": study.run_count,
            "runs_in_all": len(self._variants),
            "inputs": sorted({name for variant in study.variants.values() for name in variant.inputs}),
            "points": [
                {"axes": dict(point.values), "run_hash": run_hash}
                for point, run_hash in zip(study.points, study.hashes, strict=True)
            ],
        }
        if names := study.base.scenario.variant_names:
            plan["variant_names"] = names
        if any(variant.scenario.pangu and variant.scenario.pangu.dataset for variant in study.variants.values()):
            plan["has_dataset"] = True
        write_json(self._folder.path / PLAN, plan)

    def _describe_setup(self, study: Study) -> Setup:
        scenarios = [variant.scenario for variant in study.variants.values()]
        return Setup(
            presets=self._list_presets(),
            is_batched=self._kind.injects_incidents or any(map(list_batched, scenarios)),
            has_incident=self._kind.injects_incidents
            or any(scenario.faults or scenario.operations for scenario in scenarios),
        )

    def _write_manifest(self, result: StudyResult[Any], status: str) -> None:
        root, study, provenance = self._folder.path, result.study, self._provenance
        base, scenario = study.base, study.base.scenario
        write_file(root, _RESOLVED, base.format_resolved_yaml())
        about: dict[str, Any] = {
            "kind": self._kind.name,
            "name": scenario.name,
            "config_hash": base.config_hash,
            "source_hash": compute_source_hash(),
            "inputs": dict(base.inputs),
            "scenario_file": str(provenance.scenario_file),
            "base_dir": str(provenance.scenario_file.parent),
            "data_dirs": [str(path) for path in provenance.data],
            "seed": scenario.seed,
            "runs": scenario.runs,
            "sim_duration_s": scenario.duration / SECOND,
            "fault_lines": provenance.fault_lines,
            "calibrated": scenario.calibrated,
            "setup": asdict(self._describe_setup(study)),
            "diagnostics": dump_diagnostics(result.diagnostics),
            **({"violation": result.violation} if result.violation else {}),
            "variants": {path.relative_to(root).as_posix(): label for path, label in self._variants.items()},
        }
        if study.axes:
            resolved = base.dump_resolved_data()
            about["axes"] = study.axes
            about["resolved_overrides"] = [compute_overrides(resolved, each.scenario) for each in study.variants.values()]
            if study.is_listed or study.rejected:
                about["listed_points"] = [dict(point.values) for point in study.points]
        manifest = build_manifest(status=status, started=self._started, records=result.records, **about)
        digest = result.digest or manifest["digest"]
        write_json(root / MANIFEST, {**manifest, "digest": digest, "files": self._describe_files()})

    def _describe_files(self) -> dict[str, dict[str, Any]]:
        """Return the size and hash of each file that the study wrote. What a user added or edited meanwhile differs."""
        root = self._folder.path
        task_files = read_task_files(root)
        written_first = {PLAN, _RESOLVED, *self._sources}
        files = {}
        for name in list_files(root):
            if name in task_files:
                files[name] = task_files[name]
            elif name != MANIFEST and (name in written_first or self._is_written_last(name)):
                files[name] = describe_file(root / name)
        return files


def _read_digest(folder: Path) -> str:
    try:
        return StudyFolder(folder).digest
    except EnvironmentFailure:
        return ""


@contextmanager
def _defer_errors(errors: list[Exception]) -> Iterator[None]:
    """Collect errors of the presentation, such as a closed pipe."""
    try:
        yield
    except Exception as error:
        if isinstance(error, OSError) and not isinstance(error, BrokenPipeError):
            raise
        errors.append(error)
