"""A durability study: assesses each variant of a scenario under the same failures and stores the results.

Survival and the chances of a loss come from :mod:`.tasks`, and the nines and the traffic from :mod:`.durability_task`.
If losses are so frequent that the simulated years give the nines, those years also give the loss in a year.

The results folder has ``durability.json`` with all metrics, ``summary.csv`` with the same data as a tidy table, the
resolved scenario and a manifest. JSON has no infinity, so an infinite figure or interval bound is written as null.
"""

import json
import math
from collections.abc import Iterable, Mapping
from dataclasses import replace
from functools import partial
from hashlib import blake2b
from pathlib import Path
from typing import Annotated, Any, ClassVar

from pydantic import Field

from feitian_sim.experiments.planning.commands.durability_task import (
    create_assessment_task,
    create_cell,
    read_yearly_risk,
)
from feitian_sim.experiments.planning.commands.tasks import assess_designs
from feitian_sim.experiments.planning.design.imported import find_withheld
from feitian_sim.experiments.planning.model import Risk, Section
from feitian_sim.experiments.planning.risk.assumptions import choose_reserved_level
from feitian_sim.experiments.planning.risk.estimator import require_horizon_ns
from feitian_sim.experiments.planning.risk.figures import METRICS, MTTDL, YEAR_S, Figure, apply_decreasing
from feitian_sim.experiments.planning.risk.risks import is_usual_year
from feitian_sim.experiments.planning.table.rows import WITHOUT_RACKS, know_any_rack
from feitian_sim.experiments.planning.table.table import Column, DesignTable, RowDefinition, dump_table
from feitian_sim.experiments.results import manifest
from feitian_sim.experiments.results.confinement import open_atomic_text
from feitian_sim.experiments.results.csv_tables import write_rows
from feitian_sim.experiments.results.summary import write_json
from feitian_sim.experiments.runs.progress import Step
from feitian_sim.experiments.runs.task import ScenarioSpec
from feitian_sim.experiments.studies.basis import Basis
from feitian_sim.experiments.studies.request import StudyKind, StudyRequest
from feitian_sim.experiments.studies.result import Context, Steps, StudyResult
from feitian_sim.experiments.studies.study import Axes, Point, Study
from feitian_sim.kernel import ScenarioError
from feitian_sim.kernel.measures.diagnostic import create_failure
from feitian_sim.pangu.crush.flags import Falsified
from feitian_sim.pangu.risk.estimates import Estimate, compute_hazard
from feitian_sim.scenario import Loaded

_SECTIONS = (Section.SURVIVAL, Section.YEARLY, Section.OUTAGE)
COST = "design.usd_per_tb_year"


class Durability(StudyKind):
    """Assesses each variant, or the scenario alone if there are no axes."""

    name: ClassVar[str] = "durability"
    report: ClassVar[str] = "feitian_sim.report.commands.durability:build_report"
    injects_incidents: ClassVar[bool] = True
    document_file: ClassVar[str] = "durability.json"
    #: The fewest runs that give traffic and repair times a useful interval.
    default_runs: ClassVar[int] = 3

    #: The required number of nines.
    target: Annotated[float, Field(gt=0, le=100)] | None = None

    def prepare(self, request: StudyRequest) -> Study:
        """See :class:`..studies.request.StudyKind`."""
        study = request.load_study(own_sweep="optional")
        for variant in study.variants.values():
            require_horizon_ns(variant)
            if withheld := find_withheld(variant, Falsified.YEARLY):
                raise ScenarioError(
                    f"{variant.path}: there is no estimate, since {withheld.reason}. For the cluster without it, delete "
                    "it from `flags` in the file pangu.placement.map"
                )
        return replace(study, diagnostics=(*study.warn_of_unevaluated(), *study.warn_of_unequal_data()))

    def run_steps(self, study: Study, context: Context) -> Steps[StudyResult[None]]:
        """See :class:`..studies.request.StudyKind`. Raises ScenarioError if every variant fails."""
        name, count, listener = study.base.scenario.name, len(study.points), context.execution.listener

        def report(label: str, step: str) -> None:
            if listener is not None:
                done = len(context.outcomes)
                listener(Step(done / count, f"{done} of {count} variants; {label}: {step}"))

        tasks = []
        for point, variant in study.variants.items():
            spec, label = ScenarioSpec.of(variant, study.run_count), point.label or name
            task = create_assessment_task(spec, study.locate_point_folder(context.folder, point), label)
            tasks.append(replace(task, notify=partial(report, label)) if context.is_in_process else task)
        outcomes = dict(zip(study.points, (yield tasks), strict=True))
        done, failed = _split_outcomes(study.base, outcomes.items())
        yearly_risks = {
            point: read_yearly_risk(outcome)
            for point, outcome in outcomes.items()
            if isinstance(outcome, dict) and outcome["method"] == "plain" and is_usual_year(study.variants[point])
        }
        # The cost orders the variants that reach the target.
        needs_cost = self.target is not None and count > 1
        sections = (*_SECTIONS, Section.ROOM) if needs_cost else _SECTIONS
        level = choose_reserved_level(study.unvaried)
        table = yield from assess_designs(study, context, sections, reserved_level=level, yearly_risks=yearly_risks)
        document = _build_document(study.base, study.axes, done, failed, table, self.target)
        write_json(context.folder / self.document_file, document)
        _write_csv(context.folder / "summary.csv", document)
        variants = document["variants"]
        failures = [f"{failure['label']}: {failure['reason']}" for failure in document["failed"]]
        unanswered = [
            f"{variant['label']} has no accepted estimate. What may help: {variant['remedy']}"
            for variant in variants
            if variant["method"] is None
        ]
        is_missed = self.target is not None and not document["target"]["reached_by"]
        return StudyResult(
            study,
            document,
            document["digest"],
            None,
            "unknown" if len(unanswered) == len(variants) else "missed" if is_missed else "met",
            diagnostics=tuple(map(create_failure, (*failures, *unanswered))),
            basis=tuple(Basis(point.name, (task.folder,)) for point, task in zip(study.points, tasks, strict=True)),
        )


def _split_outcomes(
    base: Loaded, outcomes: Iterable[tuple[Point, dict[str, Any] | str]]
) -> tuple[list[dict[str, Any]], list[dict[str, Any]]]:
    """Return the documents of the variants, and the failures. Raises ScenarioError if there are only failures."""
    done: list[dict[str, Any]] = []
    failed: list[dict[str, Any]] = []
    for point, found in outcomes:
        head = {"label": point.label or base.scenario.name, "name": point.name, "axes": dict(point.values)}
        if isinstance(found, str):
            failed.append({**head, "reason": found})
        else:
            done.append({**head, **found})
    if not done:
        reasons = dict.fromkeys(failure["reason"] for failure in failed)
        raise ScenarioError("\n".join(reasons if len(reasons) == 1 else (f"{o['label']}: {o['reason']}" for o in failed)))
    return done, failed


def _add_design_figures(variant: dict[str, Any], column: Column, *, knows_any_rack: bool) -> dict[str, Any]:
    """Return a variant with the risks and the cost of its column among its figures, and the MTTDL that follows."""
    figures = {}
    for assessment in column.assessments:
        for name, risk in (("yearly", assessment.yearly), ("outage", assessment.outage)):
            if isinstance(risk, Risk):
                method = "bound" if risk.left_out else "assessment"
                figures[f"design.{name}_loss_ratio"] = create_cell(risk.chance, method)
                figures[f"design.{name}_loss_bytes"] = create_cell(risk.size_bytes, method)
        if knows_any_rack and isinstance(risk := assessment.yearly_without_racks, Risk):
            figures[WITHOUT_RACKS] = create_cell(risk.chance, "bound" if risk.left_out else "assessment")
        yearly = assessment.yearly
        # A loss that is nearly certain says little of the time between losses.
        if isinstance(yearly, Risk) and not yearly.left_out and yearly.chance.high < 1:
            figures[MTTDL] = create_cell(
                apply_decreasing(compute_hazard(yearly.chance), lambda rate: YEAR_S / rate), "assessment"
            )
    if COST in column.cells and column.cells[COST].is_comparable and (cost := column.cells[COST].value) is not None:
        figures[COST] = create_cell(Estimate.exact(cost), "assessment")
    return variant | {"figures": variant["figures"] | figures}


def _build_document(
    base: Loaded,
    axes: Axes,
    done: list[dict[str, Any]],
    failed: list[dict[str, Any]],
    table: DesignTable,
    target: float | None,
) -> dict[str, Any]:
    columns = {column.label: column for column in table.columns}
    knows_any_rack = know_any_rack(column.cells for column in columns.values())
    done = [_add_design_figures(variant, columns[variant["label"]], knows_any_rack=knows_any_rack) for variant in done]
    for variant in done:
        variant["reaches_target"] = None if target is None else _compare_with_target(variant, target)
    reaching = sorted(
        (variant for variant in done if variant["reaches_target"] == "yes"),
        key=lambda variant: variant["figures"].get(COST, {}).get("value") or math.inf,
    )
    names = {name for variant in done for name in variant["figures"]}
    metrics: tuple[Figure | RowDefinition, ...] = (
        *METRICS[:1],
        *(row for row in table.rows if row.name in names),
        *METRICS[1:],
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
            for metric in metrics
        ],
        "designs": dump_table(table),
        "variants": done,
        "failed": failed,
        "target": None if target is None else {"nines": target, "reached_by": [o["label"] for o in reaching]},
    }


def _compare_with_target(variant: Mapping[str, Any], target: float) -> str:
    """Compare the durability confidence interval with ``target`` nines: "yes", "no" or "uncertain"."""
    if variant["method"] is None:
        return "uncertain"
    low, high = (math.inf if end is None else end for end in variant["figures"]["durability.nines"]["interval"])
    return "no" if high < target else "yes" if low >= target and not variant["left_out"] else "uncertain"


def _write_csv(path: Path, document: Mapping[str, Any]) -> None:
    units = {metric["name"]: metric["unit"] for metric in document["metrics"]}
    columns = [*document["axes"], "metric", "value", "low", "high", "unit", "effective_samples", "method", "left_out"]
    rows = []
    for variant in document["variants"]:
        for name, cell in variant["figures"].items():
            numbers = [math.inf if number is None else number for number in (cell["value"], *cell["interval"])]
            left_out = variant["left_out"] if cell["method"] in ("counting", "biasing") else ""
            samples = cell["effective_samples"] or math.inf
            rows.append([*variant["axes"].values(), name, *numbers, units[name], samples, cell["method"], left_out])
    with open_atomic_text(path.parent, path.name) as file:
        write_rows(file, columns, rows)
