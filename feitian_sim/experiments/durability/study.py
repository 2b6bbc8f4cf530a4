"""A durability study: assesses each variant of a scenario under the same failures and stores the results.

The results folder has ``durability.json`` with all metrics, ``summary.csv`` with the same data as a tidy table, the
resolved scenario and a manifest. JSON has no infinity, so an infinite value or interval bound is written as null.
"""

from __future__ import annotations

import csv
import json
import math
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from hashlib import blake2b
from pathlib import Path
from typing import Any

from feitian_sim.experiments.durability.assessment import checked_horizon_ns
from feitian_sim.experiments.durability.figures import FIGURES
from feitian_sim.experiments.durability.task import RUNS, variant_document
from feitian_sim.experiments.results import manifest
from feitian_sim.experiments.results.confinement import text_file, write_file
from feitian_sim.experiments.results.store import staged_folder, wrapping_os_errors
from feitian_sim.experiments.results.stored_scenario import copy_inputs, input_dirs, recorded_dirs
from feitian_sim.experiments.results.summary import write_json
from feitian_sim.experiments.runs.run import copy_own_classes, write_manifest
from feitian_sim.experiments.studies.study import Axes, Point, axes_of, points_of
from feitian_sim.kernel import ScenarioError, SimulatedError
from feitian_sim.scenario import Loaded, load
from feitian_sim.scenario.resolved import resolved_overrides
from feitian_sim.scenario.source.in_memory import Origin
from feitian_sim.trust import replaying

DOCUMENT = "durability.json"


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


def assessed(path: Origin, options: Options, notify: Callable[[str], None] = lambda _: None) -> dict[str, Any]:
    """Assess all variants and return the study's JSON document.

    Raises ScenarioError for a mistake in any variant, or if every variant fails.
    """
    base, axes, variants = _variants(path, options)
    done: list[dict[str, Any]] = []
    failed: list[dict[str, Any]] = []
    for point, loaded in variants:
        label = point.label or loaded.scenario.name
        try:
            found = variant_document(loaded, notify)
            reaches = None if options.target is None else _reaches(found, options.target)
            done.append({"label": label, "axes": dict(point.values), **found, "reaches_target": reaches})
        except (ScenarioError, SimulatedError) as error:
            failed.append({"label": label, "axes": dict(point.values), "reason": str(error)})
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
            {"name": metric.name, "words": metric.label, "unit": metric.unit, "definition": metric.definition}
            for metric in FIGURES
        ],
        "variants": done,
        "failed": failed,
        "target": None
        if options.target is None
        else {"nines": options.target, "reached_by": [o["label"] for o in reaching]},
    }


def _variants(path: Origin, options: Options) -> tuple[Loaded, Axes, list[tuple[Point, Loaded]]]:
    base = load(path, options.overrides, options.seed, options.runs, options.data)
    runs = RUNS if options.runs is None and base.scenario.runs == 1 else options.runs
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
    path: Origin, options: Options, output: Path, render: Callable[[Path], Sequence[Path]] | None,
    notify: Callable[[str], None] = lambda _: None,
) -> tuple[dict[str, Any], Path]:  # fmt: skip
    """Assess the variants and write the results; returns the document and its folder. Raises as :func:`assessed`."""
    started = manifest.wall_clock()
    base, axes, variants = _variants(path, options)
    decides = repr((list(axes.items()), [loaded.config_hash for _, loaded in variants], options.target))
    name = f"{base.scenario.name}-{blake2b(decides.encode(), digest_size=4).hexdigest()}-durability"
    with staged_folder(output, name) as folder:
        document = assessed(path, options, notify)
        with wrapping_os_errors(folder.final):
            write_file(folder.path, "scenario.resolved.yaml", base.resolved_yaml())
            copy_own_classes(tuple(part for _, loaded in variants for part in loaded.policies), folder.path)
            for _, loaded in variants:
                copy_inputs(loaded.portable_inputs, folder.path)
            write_json(folder.path / DOCUMENT, document)
            _write_csv(folder.path / "summary.csv", document)
            if render is not None:
                render(folder.path)
            stored = base.resolved_data()
            extra = {
                "digest": document["digest"],
                "axes": document["axes"],
                "scenario_file": str(path.absolute()),
                "data_dirs": [str(data_dir.absolute()) for data_dir in options.data],
                "resolved_overrides": [resolved_overrides(stored, loaded.scenario) for _, loaded in variants],
            }
            write_manifest(folder.path, base, "finished", started, [], extra)
        return document, folder.commit()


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
