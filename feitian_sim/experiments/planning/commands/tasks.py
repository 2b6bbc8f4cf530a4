"""Assesses the variants of a study, in tasks that any engine can execute and that a resumed study reuses.

There is one task for each design and layout. All can start at once, since no value depends on the other candidates.
A process keeps today's design from task to task, since the switch to every other design needs it.
"""

from collections.abc import Callable, Collection, Mapping, Sequence
from dataclasses import dataclass, replace
from functools import partial
from pathlib import Path
from typing import Any

from feitian_sim.experiments.planning.capacity.room import shrink_to_fit
from feitian_sim.experiments.planning.design.design import Design
from feitian_sim.experiments.planning.design.observed import reload
from feitian_sim.experiments.planning.design.setup import describe_setup
from feitian_sim.experiments.planning.design.variants import list_points
from feitian_sim.experiments.planning.model import (
    TOO_SMALL,
    Assessment,
    Assumptions,
    Forecast,
    Migration,
    Missing,
    Purchase,
    Risk,
    Section,
)
from feitian_sim.experiments.planning.purchase.search import Order, PurchaseSearch
from feitian_sim.experiments.planning.table.assess import assess, assess_too_small
from feitian_sim.experiments.planning.table.rows import SWITCH, list_cells, list_rows
from feitian_sim.experiments.planning.table.table import Cell, Column, DesignTable, dump_record, read_record
from feitian_sim.experiments.results.confinement import join_inside, remove
from feitian_sim.experiments.runs.progress import Step
from feitian_sim.experiments.runs.run_folder import run_folder
from feitian_sim.experiments.runs.task import DocumentTask, ScenarioSpec, load_spec
from feitian_sim.experiments.studies.basis import Basis
from feitian_sim.experiments.studies.result import Context, Steps
from feitian_sim.experiments.studies.study import Point, Study
from feitian_sim.kernel import ScenarioError
from feitian_sim.kernel.errors import PluginError
from feitian_sim.kernel.measures.diagnostic import dump_diagnostics
from feitian_sim.pangu.config.growth import parse_growth
from feitian_sim.scenario import Loaded
from feitian_sim.scenario.plugins.loader import report_user_errors
lazy from feitian_sim.experiments.planning.repairs.switch import measure_switch
lazy from feitian_sim.experiments.planning.risk.assumptions import describe_assumptions
lazy from feitian_sim.experiments.planning.risk.risks import select_yearly_faults

_Notify = Callable[[str], None]
#: Today's design, if this process has it.
_kept: list[Design] = []


@dataclass(frozen=True, slots=True, kw_only=True)
class _Request:
    """What one task assesses."""

    run: int
    reserved_level: str
    sections: tuple[Section, ...]
    incidents: tuple[str, ...]
    metrics: tuple[str, ...]
    is_today: bool
    #: Whether the table has no other design. Then data that does not fit is an error.
    is_alone: bool
    #: Today's scenario, if the task measures the switch from it.
    switch_from: ScenarioSpec | None
    #: The risk of a year, if it is already known.
    yearly: Risk | Missing | None
    #: What the design must hold, if the task first searches for its purchase.
    order: Order | None


@dataclass(frozen=True, slots=True, kw_only=True)
class _Result:
    """The document of a task. A design that cannot be placed is a result, not a failure."""

    #: Those of a table with only this design. None if it is rejected.
    assumptions: Assumptions | None = None
    assessment: Assessment | None = None
    switch: Migration | Missing | None = None
    purchase: Purchase | None = None
    rejection_reason: str = ""


def assess_designs(
    study: Study,
    context: Context,
    sections: Collection[Section],
    *,
    reserved_level: str,
    incidents: Sequence[str] = (),
    metrics: Sequence[str] = (),
    today: Point | None = None,
    layouts: int = 1,
    measures_switch: bool = False,
    yearly_risks: Mapping[Point, Risk | Missing] | None = None,
    orders: Mapping[Point, Order] | None = None,
) -> Steps[DesignTable]:
    """Assess so many ``layouts`` of each variant, and return the table, without requirements or a choice.

    See :func:`.assess.assess` for ``sections``, ``incidents`` and ``metrics``. ``today`` is the first point by default.
    Only the switch depends on which design is today's. Raises ScenarioError if every design is rejected.
    ``yearly_risks`` are those that the caller has estimated; they are not estimated again. A variant with an order is
    assessed after its smallest purchase. ``Section.LAYOUT`` is measured only for the first layout.
    """
    points = list_points(study, today)
    accepted = [point for point in points if point not in study.rejected]
    today_spec = _create_spec(study.variants[points[0]]) if measures_switch and points[0] in accepted else None
    requests = {}
    for point in accepted:
        for run in range(layouts):
            requests[point, run] = _Request(
                run=run,
                reserved_level=reserved_level,
                sections=tuple(section for section in sections if run == 0 or section is not Section.LAYOUT),
                incidents=tuple(incidents),
                metrics=tuple(metrics),
                is_today=point == points[0],
                is_alone=len(points) == 1,
                switch_from=today_spec if point != points[0] and run == 0 else None,
                yearly=(yearly_risks or {}).get(point),
                order=(orders or {}).get(point) if run == 0 else None,
            )
    earlier_phase = context.phase
    try:
        # The further layouts of a design wait for its purchase.
        waiting = {(point, run): request for (point, run), request in requests.items() if run and point in (orders or {})}
        results = yield from _execute(study, context, {key: requests[key] for key in requests if key not in waiting})
        bought = {
            point: reload(study.variants[point], *result.purchase.settings, lint=False)
            for (point, _), result in results.items()
            if result.purchase is not None
        }
        study = replace(study, variants={**study.variants, **bought})
        if waiting := {key: request for key, request in waiting.items() if key[0] in bought}:
            results |= yield from _execute(study, context, waiting)
    finally:
        context.phase = earlier_phase
        _kept.clear()
    reasons = dict(study.rejected)
    for (point, _), result in results.items():
        if result.assessment is None:
            reasons.setdefault(point, result.rejection_reason)
    if len(reasons) == len(points):
        # These tasks have only found the mistake, so they are not worth keeping.
        remove(context.folder, "runs/designs")
        raise _create_error(study, reasons)
    first, *others = (point for point in points if point not in reasons)
    of_first = results[first, 0]
    assert of_first.assumptions is not None
    assert of_first.assessment is not None
    assumptions = _include_zones(of_first.assumptions, [study.variants[point] for point in others])
    has_switch = measures_switch and first == points[0] and len(points) > 1 and not of_first.assessment.is_too_small
    columns = []
    for point in points:
        own = [] if point in reasons else [results[point, run] for run in range(layouts)]
        if not has_switch:
            own = [replace(result, switch=None) for result in own]
        column = _create_column(study, point, own, assumptions, reasons.get(point, ""))
        if has_switch and own and point == first:
            column = replace(column, cells=column.cells | {SWITCH: Cell(value=0.0)})
        columns.append(column)
    return DesignTable(
        scenario=study.base.scenario.name,
        question=study.base.scenario.question or "",
        assumptions=assumptions,
        rows=list_rows((column.cells for column in columns), study.variants[first].metrics),
        columns=tuple(columns),
    )


def _execute(
    study: Study, context: Context, requests: Mapping[tuple[Point, int], _Request]
) -> Steps[dict[tuple[Point, int], _Result]]:
    """Return the result for each point and layout."""
    context.phase = "assessing the designs"
    tasks = [
        _create_task(study, context, point, _locate(context, point, run), request)
        for (point, run), request in requests.items()
    ]
    return dict(zip(requests, map(_read_result, (yield tasks)), strict=True))


def list_design_basis(study: Study, context: Context, layouts: int = 1) -> tuple[Basis, ...]:
    """Return the tasks of :func:`assess_designs` by variant, from which the runner collects the diagnostics."""
    return tuple(
        Basis(point.name, tuple(_locate(context, point, run) for run in range(layouts))) for point in study.points
    )


def _include_zones(assumptions: Assumptions, others: Sequence[Loaded]) -> Assumptions:
    """Return the assumptions with zones among what is never lost, if that holds for another design that has zones."""
    zoned = next((loaded for loaded in others if loaded.scenario.cluster.zone_names), None)
    if zoned is None or "zone" in assumptions.never_lost or "zone" not in select_yearly_faults(zoned).never_lost:
        return assumptions
    return replace(assumptions, never_lost=(*assumptions.never_lost, "zone"))


def _locate(context: Context, point: Point, run: int) -> Path:
    return run_folder(join_inside(context.folder, "runs", "designs", point.folder), run)


def _create_error(study: Study, reasons: dict[Point, str]) -> ScenarioError:
    if len(set(reasons.values())) == 1:
        return ScenarioError(next(iter(reasons.values())))
    lines = [f"{point.label}: {reason}" for point, reason in reasons.items()]
    return ScenarioError("\n  ".join([f"{study.base.path}: no design can be assessed:", *lines]))


def _create_spec(variant: Loaded) -> ScenarioSpec:
    """Lint would reject a design that is too small for the data."""
    return replace(ScenarioSpec.of(variant, 1), lint=False)


def _create_task(study: Study, context: Context, point: Point, folder: Path, request: _Request) -> DocumentTask:
    label = point.label or study.base.scenario.name
    listener = context.execution.listener

    def report(step: str) -> None:
        if listener is not None:
            done = len(context.outcomes)
            listener(Step(done / max(done + 1, len(study.points) * study.run_count), f"{label}: {step}"))

    return DocumentTask(
        spec=_create_spec(study.variants[point]),
        folder=folder,
        variant=label,
        file_name="design.json",
        compute=partial(_compute, request),
        notify=report if context.is_in_process else None,
    )


def _compute(request: _Request, loaded: Loaded, _folder: Path, notify: _Notify) -> dict[str, Any]:
    try:
        with report_user_errors(tuple(part.own for part in loaded.policies)):
            return _assess(request, loaded, notify)
    except PluginError:
        raise
    except ScenarioError as error:
        return dump_record(_Result(rejection_reason=str(error)))


def _get_today(loaded: Loaded, notify: _Notify) -> Design:
    """Return today's design with its first layout. A scenario that had to be loaded again is also placed again."""
    if not _kept or _kept[0].loaded is not loaded:
        _kept[:] = [Design(loaded)]
    _kept[0].notify = notify
    return _kept[0]


def _assess(request: _Request, loaded: Loaded, notify: _Notify) -> dict[str, Any]:
    purchase = room = None
    if request.order is not None:
        purchase, design, room = PurchaseSearch(loaded, request.order).run(notify)
    elif request.is_today and request.run == 0:
        design = _get_today(loaded, notify)
    else:
        design = Design(loaded, request.run, notify)
    # Without another design to compare with, data that does not fit is an error of the input.
    shrunk = design if request.is_alone else shrink_to_fit(design)
    assumptions = describe_assumptions(design.loaded, request.reserved_level)
    if shrunk is not design:
        too_small = assess_too_small(design, shrunk, assumptions, request.sections)
        no_switch = None if request.switch_from is None else Missing(TOO_SMALL)
        return dump_record(_Result(assumptions=assumptions, assessment=too_small, switch=no_switch))
    assessment = assess(
        design, assumptions, request.sections, request.incidents, request.metrics, yearly=request.yearly, room=room
    )
    switch = None if request.switch_from is None else _measure_switch(load_spec(request.switch_from), design)
    document = dump_record(_Result(assumptions=assumptions, assessment=assessment, switch=switch, purchase=purchase))
    return document | {"diagnostics": dump_diagnostics(dict.fromkeys(design.diagnostics))}


def _measure_switch(current: Loaded, design: Design) -> Migration | Missing | None:
    """Return None if the data of the ``current`` design cannot be placed, which its own task reports."""
    today = _get_today(current, design.notify)
    try:
        with report_user_errors(tuple(part.own for part in current.policies)):
            _ = today.runs
    except ScenarioError:
        return None
    design.notify("comparing its layout with the current one")
    return measure_switch(today, design)


def _read_result(outcome: dict[str, Any] | str | None) -> _Result:
    if isinstance(outcome, dict):
        return read_record(_Result, outcome)
    return _Result(rejection_reason=str(outcome or "it was not assessed, since an earlier task failed"))


def _create_column(
    study: Study, point: Point, results: Sequence[_Result], assumptions: Assumptions, rejection_reason: str
) -> Column:
    assessments = tuple(result.assessment for result in results if result.assessment is not None)
    switch = results[0].switch if results else None
    purchase = results[0].purchase if results else None
    forecast = _create_forecast(study.variants[point], purchase) if point in study.variants else None
    return Column(
        label=point.label or study.base.scenario.name,
        name=point.name or study.base.scenario.name,
        axes=dict(point.values),
        assessments=assessments,
        rejection_reason=rejection_reason,
        switch=switch,
        setup=describe_setup(study.variants[point]) if point in study.variants else None,
        fill_limit=study.variants[point].scenario.fill_limit if point in study.variants else None,
        forecast=forecast,
        purchase=purchase,
        cells=list_cells(assessments, assumptions, switch, forecast, purchase),
    )


def _create_forecast(loaded: Loaded, purchase: Purchase | None) -> Forecast | None:
    dataset = Design(loaded).config.dataset
    if dataset is None or dataset.growth is None:
        return None
    return Forecast(today_bytes=purchase.today_bytes if purchase else dataset.bytes, growth=parse_growth(dataset.growth))
