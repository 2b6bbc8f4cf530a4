"""A durability study: assesses each variant of a scenario under the same failures and stores the results.

The results folder has ``durability.json`` with all metrics, ``summary.csv`` with the same data as a tidy table, the
resolved scenario and a manifest. JSON has no infinity, so an infinite value or interval bound is written as null.
"""

from __future__ import annotations

import csv
import json
import math
from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from functools import partial
from hashlib import blake2b
from pathlib import Path
from typing import Any

from feitian_sim.experiments.durability.assessment import checked_horizon_ns
from feitian_sim.experiments.durability.figures import FIGURES
from feitian_sim.experiments.durability.task import RUNS, AssessmentTask, variant_document
from feitian_sim.experiments.results import manifest
from feitian_sim.experiments.results.confinement import confined, remove, text_file, write_file
from feitian_sim.experiments.results.store import StagedFolder, staged_folder, wrapping_os_errors
from feitian_sim.experiments.results.stored_scenario import input_dirs, recorded_dirs
from feitian_sim.experiments.results.summary import write_json
from feitian_sim.experiments.runs.executors import Engine, InProcessEngine
from feitian_sim.experiments.runs.run import copy_own_classes, write_manifest
from feitian_sim.experiments.studies.study import Axes, Point, Study, axes_of, points_of, study_of
from feitian_sim.experiments.studies.sweep import reopened
from feitian_sim.kernel import ScenarioError, SimulatedError
from feitian_sim.scenario import Loaded, load
from feitian_sim.scenario.source.in_memory import Origin
from feitian_sim.trust import replaying

DOCUMENT = "durability.json"
Render = Callable[[Path], Sequence[Path]]
#: Receives the share of the variants that are finished, and a description of the current step.
Listener = Callable[[tuple[float, str]], None]


@dataclass(frozen=True, slots=True)
class Options:
    """Command-line options of a durability study. ``target`` is the required number of nines.

    If ``axes`` is empty, the file's sweep is used, or else the scenario alone.
    """

    overrides: tuple[str, ...] = ()
    axes: Axes = field(default_factory=dict)
    seed: int | None = None
    runs: int | None = None
    target: float | None = None
    data: tuple[Path, ...] = ()
    #: To repeat a study from its resolved scenario: the settings of each variant, in place of the values of its axes.
    resolved_overrides: tuple[tuple[str, ...], ...] = ()


def assessed(path: Origin, options: Options) -> dict[str, Any]:
    """Assess all variants in this process and return the study's JSON document, without writing any file.

    Raises ScenarioError for a mistake in any variant, or if every variant fails.
    """
    base, axes, variants = _variants(path, options)
    outcomes: list[tuple[Point, dict[str, Any] | str]] = []
    for point, loaded in variants:
        try:
            outcomes.append((point, variant_document(loaded)))
        except (ScenarioError, SimulatedError) as error:
            outcomes.append((point, str(error)))
    return _document(base, axes, outcomes, options.target)


def _document(
    base: Loaded, axes: Axes, outcomes: Iterable[tuple[Point, dict[str, Any] | str]], target: float | None
) -> dict[str, Any]:
    done: list[dict[str, Any]] = []
    failed: list[dict[str, Any]] = []
    for point, found in outcomes:
        head = {"label": point.label or base.scenario.name, "axes": dict(point.values)}
        if isinstance(found, str):
            failed.append({**head, "reason": found})
            continue
        kept = {key: value for key, value in found.items() if key not in ("cpu_seconds", "source_hash")}
        done.append({**head, **kept, "reaches_target": None if target is None else _reaches(found, target)})
    if not done:
        reasons = dict.fromkeys(failure["reason"] for failure in failed)
        raise ScenarioError("\n".join(reasons if len(reasons) == 1 else (f"{o['label']}: {o['reason']}" for o in failed)))
    reaching = sorted(
        (variant for variant in done if variant["reaches_target"] == "yes"),
        key=lambda variant: (variant["figures"]["durability.usd_per_tb_year"]["value"], variant["label"]),
    )
    numbers = json.dumps([[variant["figures"], variant["methods"]] for variant in done], sort_keys=True)
    return {
        "schema_version": manifest.SCHEMA_VERSION,
        "scenario": base.scenario.name,
        "question": base.scenario.question,
        "seed": base.scenario.seed,
        "runs": base.scenario.runs,
        "digest": blake2b(numbers.encode(), digest_size=16).hexdigest(),
        "axes": {key: list(values) for key, values in axes.items()},
        "metrics": [
            {"name": metric.name, "label": metric.label, "unit": metric.unit, "definition": metric.definition}
            for metric in FIGURES
        ],
        "variants": done,
        "failed": failed,
        "target": None if target is None else {"nines": target, "reached_by": [o["label"] for o in reaching]},
    }


def _runs(path: Origin, options: Options) -> int | None:
    is_default = (
        options.runs is None and load(path, options.overrides, options.seed, None, options.data).scenario.runs == 1
    )
    return RUNS if is_default else options.runs


def _variants(path: Origin, options: Options) -> tuple[Loaded, Axes, list[tuple[Point, Loaded]]]:
    runs = _runs(path, options)
    base = load(path, options.overrides, options.seed, runs, options.data)
    axes = axes_of(base, options.axes) if options.axes or base.scenario.sweep else {}
    points = points_of(axes)
    settings = dict(zip(points, options.resolved_overrides, strict=False))
    variants = [
        (point, load(path, (*options.overrides, *settings.get(point, point.overrides)), options.seed, runs, options.data))
        for point in points
    ]
    for _, loaded in variants:
        checked_horizon_ns(loaded)
    return base, axes, variants


def _reaches(variant: Mapping[str, Any], target: float) -> str:
    """Compare the durability confidence interval with ``target`` nines: "yes", "no" or "uncertain"."""
    if variant["method"] is None:
        return "uncertain"
    low, high = (math.inf if end is None else end for end in variant["figures"]["durability.nines"]["interval"])
    return "no" if high < target else "yes" if low >= target and not variant["left_out"] else "uncertain"


def study(
    path: Origin, options: Options, output: Path, render: Render | None, engine: Engine | None = None,
    listener: Listener | None = None,
) -> tuple[dict[str, Any], Path]:  # fmt: skip
    """Assess the variants and write the results; returns the document and its folder. Raises as :func:`assessed`.

    If the study is interrupted or killed, :func:`resume` continues from the finished variants.
    """
    base, axes, variants = _variants(path, options)
    decides = repr((list(axes.items()), [loaded.config_hash for _, loaded in variants], options.target))
    name = f"{base.scenario.name}-{blake2b(decides.encode(), digest_size=4).hexdigest()}-durability"
    plan = study_of("durability", path, options.overrides, axes, options.seed, _runs(path, options), options.data)
    plan = replace(plan, target=options.target)
    with staged_folder(output, name, keeping=True) as folder:
        with wrapping_os_errors(folder.final):
            copy_own_classes(plan.policies, folder.path)
            plan.write_source(folder.path)
            plan.write_plan(folder.path)
        return _completed(plan, folder, render, engine or InProcessEngine(), listener)


@replaying()
def resume(
    directory: Path, render: Render | None, engine: Engine, listener: Listener | None = None
) -> tuple[dict[str, Any], Path]:
    """Assess the missing variants of a stopped study. Returns as :func:`study`, and raises as :func:`.sweep.resume`."""
    with reopened(directory) as (plan, folder):
        return _completed(plan, folder, render, engine, listener)


def _completed(
    plan: Study, folder: StagedFolder, render: Render | None, engine: Engine, listener: Listener | None
) -> tuple[dict[str, Any], Path]:
    started = manifest.wall_clock()
    with wrapping_os_errors(folder.final):
        outcomes = _executed(plan, folder, engine, listener or (lambda _: None))
        document = _document(plan.base, plan.axes, zip(plan.points, outcomes, strict=True), plan.target)
        write_file(folder.path, "scenario.resolved.yaml", plan.base.resolved_yaml())
        write_json(folder.path / DOCUMENT, document)
        _write_csv(folder.path / "summary.csv", document)
        if render is not None:
            render(folder.path)
        extra = {
            "digest": document["digest"],
            "axes": document["axes"],
            "scenario_file": str(plan.origin),
            "base_dir": str(plan.origin.parent),
            "data_dirs": [str(data_dir) for data_dir in plan.data],
            "resolved_overrides": [list(settings) for settings in plan.resolved_overrides],
        }
        write_manifest(folder.path, plan.base, "finished", started, [], extra)
    return document, folder.commit()


def _executed(plan: Study, folder: StagedFolder, engine: Engine, listener: Listener) -> list[dict[str, Any] | str]:
    """Return each variant's document, or the reason why it failed. Stored documents are not computed again."""
    count, name = len(plan.points), plan.base.scenario.name

    def report(label: str, step: str) -> None:
        listener((len(outcomes) / count, f"{len(outcomes)} of {count} variants; {label or name}: {step}"))

    tasks = {
        number: AssessmentTask(
            plan.path, (*plan.overrides, *point.overrides), plan.seed, confined(folder.path, "runs", point.folder),
            plan.run_count, plan.data, run_hash,
            notify=partial(report, point.label) if isinstance(engine, InProcessEngine) else None,
        )
        for number, (point, run_hash) in enumerate(zip(plan.points, plan.hashes, strict=True))
    }  # fmt: skip
    outcomes: dict[int, dict[str, Any] | str] = {n: found for n, task in tasks.items() if (found := task.stored())}
    try:
        for number, outcome in engine.outcomes({n: task for n, task in tasks.items() if n not in outcomes}):
            outcomes[number] = outcome
            report(plan.points[number].label, "failed" if isinstance(outcome, str) else "finished")
    except KeyboardInterrupt as error:
        if finished := sum(task.result_file.is_file() for task in tasks.values()):
            remove(folder.path, "manifest.json")
            kept = folder.keep_interrupted()
            error.add_note(f"{finished} of {count} variants are finished and kept; continue with feitian resume {kept}")
        raise
    return [outcomes[number] for number in tasks]


@replaying()
def repeated_digest(folder: Path, about: Mapping[str, Any]) -> str:
    """Rerun the study stored in ``folder`` and return its digest. ``about`` is the folder's manifest."""
    axes = {key: tuple(values) for key, values in about["axes"].items()}
    options = Options(axes=axes, runs=about["runs"], data=input_dirs(folder, recorded_dirs(about)))
    options = replace(options, resolved_overrides=tuple(map(tuple, about.get("resolved_overrides", ()))))
    return str(assessed(folder / "scenario.resolved.yaml", options)["digest"])


def _write_csv(path: Path, document: Mapping[str, Any]) -> None:
    units = {metric["name"]: metric["unit"] for metric in document["metrics"]}
    with text_file(path.parent, path.name) as file:
        writer = csv.writer(file, lineterminator="\n")
        writer.writerow(
            [*document["axes"], "metric", "value", "low", "high", "unit", "effective_samples", "method", "left_out"]
        )
        for variant in document["variants"]:
            for name, cell in variant["figures"].items():
                numbers = ["inf" if number is None else number for number in (cell["value"], *cell["interval"])]
                left_out = variant["left_out"] if cell["method"] in ("counting", "biasing") else ""
                samples = cell["effective_samples"] or "inf"
                writer.writerow(
                    [*variant["axes"].values(), name, *numbers, units[name], samples, cell["method"], left_out]
                )
