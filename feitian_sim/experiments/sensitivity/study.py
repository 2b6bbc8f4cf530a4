"""The sensitivity study: runs each variant unchanged, and then with the changes that a screening asks for.

All variants get the same changes and the same random draws, so each change also tests their ranking.
"""

import json
import math
from collections.abc import Mapping, Sequence
from dataclasses import replace
from hashlib import blake2b
from typing import ClassVar

from feitian_sim.experiments.answer.goals import build_goal, check_workload, parse_subsystem
from feitian_sim.experiments.results.confinement import join_inside
from feitian_sim.experiments.results.manifest import SCHEMA_VERSION, RunRecord, combine_digests, list_reported
from feitian_sim.experiments.results.summary import write_json
from feitian_sim.experiments.runs.run_folder import run_folder
from feitian_sim.experiments.runs.task import FIELDS_READ, ScenarioSpec, Task
from feitian_sim.experiments.sensitivity.effects import Sample
from feitian_sim.experiments.sensitivity.findings import (
    SIDES,
    Findings,
    Trial,
    describe_trial,
    describe_variant,
    find_upsets,
    find_without_effect,
    list_unresolved,
)
from feitian_sim.experiments.sensitivity.metric import choose_metric, resolve_metric
from feitian_sim.experiments.sensitivity.screening import DOUBLED, Probe, Screening
from feitian_sim.experiments.settings import STATED, Setting, list_overrides, list_scalable_settings
from feitian_sim.experiments.studies.request import StudyKind, StudyRequest
from feitian_sim.experiments.studies.result import Context, Steps, StudyResult
from feitian_sim.experiments.studies.study import Point, Study
from feitian_sim.kernel import ScenarioError
from feitian_sim.kernel.errors import PluginError
from feitian_sim.kernel.measures.diagnostic import Diagnostic, create_warning
from feitian_sim.kernel.units import parse_numbers
from feitian_sim.runtime.lint import find_nearest
from feitian_sim.scenario import Loaded, load
from feitian_sim.scenario.source.fragments import WITHOUT_AXES

Settings = Mapping[Point, Mapping[str, Setting]]


class Sensitivity(StudyKind):
    """Finds the settings that move ``metric`` most, in at most ``max_runs`` runs of each variant.

    ``keys`` are examined first, whether or not their direction is known.
    """

    name: ClassVar[str] = "sensitivity"
    report: ClassVar[str] = "feitian_sim.report.commands.sensitivity:build_report"
    document_file: ClassVar[str] = "sensitivity.json"
    other_files: ClassVar[tuple[str, ...]] = ()
    default_runs: ClassVar[int] = 3
    is_search: ClassVar[bool] = True

    metric: str | None = None
    keys: tuple[str, ...] = ()
    max_runs: int = 40

    def prepare(self, request: StudyRequest) -> Study:
        """See :class:`..studies.request.StudyKind`."""
        # The file's own number of runs could use up the whole budget.
        study = request.load_study(own_sweep="optional").with_runs(request.runs or self.default_runs)
        if study.run_count < 2:
            raise ScenarioError("--runs: one run cannot distinguish an effect from chance: give at least 2")
        if self.max_runs < (needed := study.run_count + 2 * max(1, len(self.keys))):
            raise ScenarioError(
                f"--max-runs: give at least {needed}: {study.run_count} unchanged runs, and two for each key"
            )
        if self.metric is not None:
            scenarios = [variant.scenario for variant in (study.base, *study.variants.values())]
            check_workload("--metric", resolve_metric(study.base, self.metric), scenarios)
        preset_keys = study.base.preset_keys if request.provenance is None else request.provenance.preset_keys
        study = replace(study, preset_keys=preset_keys)
        known = _merge(_list_unvaried(study)) if self.keys else {}
        for key in self.keys:
            if key not in known:
                if key in study.axes:
                    raise ScenarioError(f"--key: {key} differs between the variants: name another key")
                near = find_nearest(key, known)
                hint = f"; did you mean {near!r}?" if near else ": see `feitian explain`"
                raise ScenarioError(f"--key: this scenario has no fixed numeric setting {key}{hint}")
            if not known[key].can_scale(DOUBLED):
                raise ScenarioError(f"--key: {key} is zero, so it has no half or double: give it a value with --set")
        return study.with_warnings()

    def build_folder_name(self, study: Study) -> str:
        """See :class:`..studies.request.StudyKind`. The results also depend on which values are stated."""
        inputs = json.dumps(
            [super().build_folder_name(study), study.base.data, study.preset_keys], sort_keys=True, default=str
        )
        return f"{study.base.label}-{blake2b(inputs.encode(), digest_size=4).hexdigest()}-{self.name}"

    def run_steps(self, study: Study, context: Context) -> Steps[StudyResult[Findings]]:
        """See :class:`..studies.request.StudyKind`. Raises ScenarioError if an unchanged run has no result."""
        context.phase = "screening"
        records = yield from _run_unchanged(study, context)
        reported = [list_reported(runs) for runs in records.values()]
        metric = choose_metric(study.base, [run for runs in reported for run in runs], self.metric)
        settings = self._list_used(study, context)
        simulator = _Simulator(study, context, settings, metric)
        screening = Screening(
            simulator,
            baseline=[[run[metric] for run in runs] for runs in reported],
            budget=self.max_runs - study.run_count,
            is_share=build_goal(metric, study.base.metrics).category == "share",
        )
        scalable = [setting for setting in _merge(settings).values() if setting.can_scale(DOUBLED)]
        directed = {setting.key: setting.acts for setting in scalable if setting.acts is not None}
        yield from screening.run(self.keys, directed, _order_undirected(scalable, metric))
        findings = self._collect_findings(study, screening, simulator)
        document = findings.model_dump(mode="json")
        write_json(context.folder / self.document_file, document)
        unchanged = tuple(record for runs in records.values() for record in runs)
        diagnostics = list(simulator.failures)
        if findings.has_lower_bound:
            message = "some runs ended too early to show every effect: lengthen duration, or choose another --metric"
            diagnostics.append(create_warning("effect-cut-off", message))
        return StudyResult(
            study=study,
            document=document,
            digest=combine_digests([*(record.digest for record in unchanged), *simulator.digests]),
            details=findings,
            diagnostics=tuple(diagnostics),
            basis=study.list_basis(context.folder),
            records=unchanged,
        )

    def _list_used(self, study: Study, context: Context) -> Settings:
        used = {}
        for point, settings in _list_unvaried(study).items():
            record = run_folder(study.locate_point_folder(context.folder, point), 0) / FIELDS_READ
            fields = set(record.read_text(encoding="utf-8").splitlines())
            used[point] = {
                key: setting for key, setting in settings.items() if setting.field in fields or key in self.keys
            }
        return used

    def _collect_findings(self, study: Study, screening: Screening, simulator: _Simulator) -> Findings:
        goal = build_goal(simulator.metric, study.base.metrics)
        labels = [point.label for point in study.points]
        without_effect = find_without_effect(screening)
        unresolved = list_unresolved(screening)
        not_screened: dict[str, list[str]] = {}
        for key, setting in _merge(simulator.settings).items():
            if key not in (*screening.examined, *without_effect, *unresolved):
                not_screened.setdefault(simulator.explain_omission(setting), []).append(key)
        return Findings(
            schema_version=SCHEMA_VERSION,
            scenario=study.base.scenario.name,
            metric=goal.metric,
            label=goal.label,
            unit=study.base.metrics.split(goal.metric)[0].get_value_unit(goal.metric),
            better=goal.better,
            chosen_keys=list(self.keys),
            baseline_runs=study.run_count,
            runs=self.max_runs - screening.remaining,
            variants=[
                describe_variant(screening, position, point.label, simulator.settings[point], simulator.invalid)
                for position, point in enumerate(study.points)
            ],
            order=[(labels[lower], labels[higher]) for lower, higher in screening.order],
            upsets=list(find_upsets(screening, labels)),
            without_effect=without_effect,
            unresolved=unresolved,
            unresolved_size=max((group.size for group in screening.pending), default=0.0),
            not_screened=not_screened,
            names={point.label: point.name for point in study.points},
            trials=simulator.list_trials(screening),
        )


def _prefix_with_label(point: Point, text: str) -> str:
    return f"{point.label}: {text}" if point.values else text


def _describe_probe(probe: Probe) -> str:
    return ", ".join(f"{key} {SIDES[factor]}" for key, factor in probe) or "unchanged"


def _run_unchanged(study: Study, context: Context) -> Steps[dict[Point, list[RunRecord]]]:
    tasks = [replace(task, records_reads=task.run == 0) for task in study.create_tasks(context.folder)]
    records: dict[Point, list[RunRecord]] = {point: [] for point in study.points}
    for position, outcome in enumerate((yield tasks)):
        point = study.points[position // study.run_count]
        if not isinstance(outcome, RunRecord):
            raise ScenarioError(
                _prefix_with_label(point, f"run {tasks[position].run} fails before any setting is changed: {outcome}")
            )
        records[point].append(outcome)
    return records


def _list_unvaried(study: Study) -> Settings:
    return {
        point: {
            setting.key: setting
            for setting in list_scalable_settings(variant, study.preset_keys)
            if setting.key not in study.axes
        }
        for point, variant in study.variants.items()
    }


def _merge(settings: Settings) -> dict[str, Setting]:
    """Return each key of any variant once, with a value other than zero if it has one."""
    merged: dict[str, Setting] = {}
    for of_variant in settings.values():
        merged |= {key: setting for key, setting in of_variant.items() if key not in merged or setting.can_scale(DOUBLED)}
    return merged


def _order_undirected(settings: Sequence[Setting], metric: str) -> list[str]:
    """Return the unstated keys of unknown direction. Those of the metric's system come first, and timers last."""

    def rank(setting: Setting) -> tuple[bool, bool, int]:
        unit, _ = parse_numbers([str(setting.value)]) or ("", ())
        return parse_subsystem(setting.key) != parse_subsystem(metric), unit == "s", setting.key.count(".")

    return [setting.key for setting in sorted(settings, key=rank) if setting.acts is None and setting.origin != STATED]


class _Simulator:
    """See :class:`.screening.Simulator`."""

    def __init__(self, study: Study, context: Context, settings: Settings, metric: str) -> None:
        self._study = study
        self._context = context
        self._loaded: dict[Probe, list[Loaded]] = {}
        self._rejected_keys: set[str] = set()
        self.settings = settings
        self.metric = metric
        #: The probes that make a variant invalid.
        self.invalid: set[Probe] = set()
        self.digests: list[str] = []
        #: A warning for each changed scenario whose run failed.
        self.failures: list[Diagnostic] = []

    def restrict(self, probe: Probe) -> Probe:
        """See :class:`.screening.Simulator`."""
        effective = (change for change in probe if any(self._select(point, (change,)) for point in self.settings))
        return self._extend((), tuple(effective))

    def _extend(self, valid: Probe, more: Probe) -> Probe:
        if not more or self._is_valid(valid + more):
            return valid + more
        if len(more) == 1:
            self._rejected_keys.add(more[0][0])
            return valid
        return self._extend(self._extend(valid, more[: len(more) // 2]), more[len(more) // 2 :])

    def _select(self, point: Point, probe: Probe) -> list[tuple[Setting, float]]:
        settings = self.settings[point]
        return [(settings[key], factor) for key, factor in probe if key in settings and settings[key].can_scale(factor)]

    def _is_valid(self, probe: Probe) -> bool:
        if probe not in self._loaded and probe not in self.invalid:
            try:
                self._loaded[probe] = [self._load(point, probe) for point in self._study.points]
            except PluginError:
                raise
            except ScenarioError:
                self.invalid.add(probe)
        return probe in self._loaded

    def _load(self, point: Point, probe: Probe) -> Loaded:
        variant = self._study.variants[point]
        if not (changes := self._select(point, probe)):
            return variant
        # A change need not be valid for the other values of the file's axes.
        overrides = (
            *variant.overrides,
            *WITHOUT_AXES,
            *list_overrides(changes),
        )
        return load(
            variant.origin, overrides, seed=variant.scenario.seed, runs=self._study.run_count, data=variant.data_dirs
        )

    def measure(self, probes: Sequence[Probe], runs: int) -> Steps[list[list[Sample]]]:
        """See :class:`.screening.Simulator`."""
        batches = [
            [
                self._create_tasks(point, probe, loaded, runs)
                for point, loaded in zip(self._study.points, self._loaded[probe], strict=True)
            ]
            for probe in probes
        ]
        yield [task for batch in batches for tasks in batch for task in tasks]
        return [[[self._read_value(task) for task in tasks] for tasks in batch] for batch in batches]

    def _create_tasks(self, point: Point, probe: Probe, loaded: Loaded, runs: int) -> list[Task]:
        spec = ScenarioSpec.of(loaded)
        folder = join_inside(self._context.folder, "runs", "changed", spec.run_hash)
        if loaded is self._study.variants[point]:
            folder = self._study.locate_point_folder(self._context.folder, point)
        label = _prefix_with_label(point, _describe_probe(probe))
        shared = loaded if self._context.is_in_process else None
        return [Task(spec, run_folder(folder, run), label, run, loaded=shared) for run in range(runs)]

    def _read_value(self, task: Task) -> float | None:
        outcome = self._context.outcomes.get(task.folder)
        if not isinstance(outcome, RunRecord):
            self.failures.append(create_warning("probe-failed", f"a run with {task.variant} failed: {outcome}"))
            return None
        self.digests.append(outcome.digest)
        value = outcome.values.get(self.metric, math.nan)
        return value if math.isfinite(value) else None

    def list_trials(self, screening: Screening) -> list[Trial]:
        """Return every scenario that was run, by variant, the unchanged one first."""
        trials = []
        for position, point in enumerate(self._study.points):
            for probe, samples in ({(): screening.baseline} | screening.samples).items():
                changes = self._select(point, probe)
                if changes or not probe:
                    own = tuple((setting.key, factor) for setting, factor in changes)
                    overrides = (*point.overrides, *WITHOUT_AXES, *list_overrides(changes))
                    trials.append(
                        describe_trial(_prefix_with_label(point, _describe_probe(own)), overrides, samples[position])
                    )
        return trials

    def explain_omission(self, setting: Setting) -> str:
        """Return why a setting was never changed."""
        if not setting.can_scale(DOUBLED):
            return "the value is zero"
        if setting.key in self._rejected_keys:
            return "invalid if changed"
        return "no known direction of effect" if setting.acts is None else "beyond --max-runs"
