"""Assesses the variants of a study, in tasks that any engine can execute and that a resumed study reuses.

The first tasks choose the assumptions, whose level is the largest that any design can rebuild. Then there is one task for
each design and layout. A process keeps today's design from task to task, since the switch to every other design needs it.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Mapping, Sequence
from dataclasses import dataclass, replace
from functools import partial
from pathlib import Path
from typing import Any

from feitian_sim.experiments.assessment.assess import assess, assess_too_small
from feitian_sim.experiments.assessment.design import Design
from feitian_sim.experiments.assessment.model import TOO_SMALL, Assessment, Assumptions, Migration, Missing, Risk, Section
from feitian_sim.experiments.assessment.room import choose_reserved_level, has_larger_units, shrink_to_fit
from feitian_sim.experiments.assessment.rows import LEVELS, SWITCH, exclude_uncounted_racks, list_cells, list_rows
from feitian_sim.experiments.assessment.setup import describe_setup
from feitian_sim.experiments.assessment.table import Cell, Column, DesignTable, dump_record, read_record
from feitian_sim.experiments.results.confinement import confined
from feitian_sim.experiments.runs.progress import Step
from feitian_sim.experiments.runs.run_folder import run_folder
from feitian_sim.experiments.runs.task import DocumentTask, ScenarioSpec, load_spec
from feitian_sim.experiments.studies.basis import Basis
from feitian_sim.experiments.studies.result import Context, Steps
from feitian_sim.experiments.studies.study import Point, Study, points_of
from feitian_sim.kernel import ScenarioError
from feitian_sim.kernel.errors import PluginError
from feitian_sim.kernel.measures.diagnostic import dump_diagnostics
from feitian_sim.scenario import Loaded
from feitian_sim.scenario.plugins.loader import blaming

_Notify = Callable[[str], None]
#: Today's design, if this process has it.
_kept: list[Design] = []


@dataclass(frozen=True, slots=True, kw_only=True)
class _Request:
    """What one task assesses."""

    run: int
    assumptions: Assumptions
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


@dataclass(frozen=True, slots=True, kw_only=True)
class _Result:
    """The document of a task. A design that cannot be placed is a result, not a failure."""

    assumptions: Assumptions | None = None
    #: Of the task that chooses the assumptions: whether the design cannot hold its data.
    is_too_small: bool = False
    assessment: Assessment | None = None
    switch: Migration | Missing | None = None
    rejection_reason: str = ""


def assess_designs(
    study: Study,
    context: Context,
    sections: Collection[Section],
    *,
    incidents: Sequence[str] = (),
    metrics: Sequence[str] = (),
    today: Point | None = None,
    layouts: int = 1,
    measures_switch: bool = False,
    yearly_risks: Mapping[Point, Risk | Missing] | None = None,
) -> Steps[DesignTable]:
    """Assess so many ``layouts`` of each variant, and return the table, without requirements or a choice.

    See :func:`.assess.assess` for ``sections``, ``incidents`` and ``metrics``. ``today`` is the first point by default.
    Only the switch depends on which design is today's. Raises ScenarioError if every design is rejected.
    ``yearly_risks`` are those that the caller has estimated; they are not estimated again. ``Section.LAYOUT`` is
    measured only for the first layout.
    """
    points = _list_points(study, today)
    reasons = dict(study.rejected)
    earlier_phase = context.phase
    try:
        context.phase = "placing the current design"
        for first in (point for point in points if point not in study.rejected):
            folder = _locate(context, first) / "assumptions"
            choose = partial(_choose_assumptions, is_alone=len(points) == 1)
            (outcome,) = yield [_create_task(study, context, first, folder, choose)]
            result = _read_result(outcome)
            if result.assumptions is not None:
                break
            reasons[first] = result.rejection_reason
        else:
            raise _create_error(study, reasons)
        others = [point for point in points if point != first and point not in reasons]
        assumptions = yield from _widen_assumptions(study, context, others, result.assumptions, sections)
        assumptions = _include_zones(assumptions, [study.variants[point] for point in others])
        has_switch = measures_switch and first == points[0] and len(points) > 1 and not result.is_too_small
        today_spec = _create_spec(study.variants[first])
        tasks = {}
        for point in (point for point in points if point not in reasons):
            for run in range(layouts):
                request = _Request(
                    run=run,
                    assumptions=assumptions,
                    sections=tuple(section for section in sections if run == 0 or section is not Section.LAYOUT),
                    incidents=tuple(incidents),
                    metrics=tuple(metrics),
                    is_today=point == first,
                    is_alone=len(points) == 1,
                    switch_from=today_spec if has_switch and point != first and run == 0 else None,
                    yearly=(yearly_risks or {}).get(point),
                )
                folder = run_folder(_locate(context, point), run)
                tasks[point, run] = _create_task(study, context, point, folder, partial(_assess, request))
        context.phase = "assessing the designs"
        results = dict(zip(tasks, map(_read_result, (yield list(tasks.values()))), strict=True))
    finally:
        context.phase = earlier_phase
        _kept.clear()
    for (point, _), result in results.items():
        if result.assessment is None:
            reasons.setdefault(point, result.rejection_reason)
    if len(reasons) == len(points):
        raise _create_error(study, reasons)
    columns = []
    for point in points:
        own = [] if point in reasons else [results[point, run] for run in range(layouts)]
        column = _create_column(study, point, own, assumptions, reasons.get(point, ""))
        if has_switch and own and point == first:
            column = replace(column, cells=column.cells | {SWITCH: Cell(value=0.0)})
        columns.append(column)
    columns = [replace(column, cells=exclude_uncounted_racks(column.cells, columns)) for column in columns]
    return DesignTable(
        scenario=study.base.scenario.name,
        question=study.base.scenario.question or "",
        assumptions=assumptions,
        rows=list_rows((column.cells for column in columns), study.variants[first].metrics),
        columns=tuple(columns),
    )


def _widen_assumptions(
    study: Study, context: Context, others: Sequence[Point], assumptions: Assumptions, sections: Collection[Section]
) -> Steps[Assumptions]:
    """Return the assumptions of one design, with the lowest fill limit and the largest level among it and ``others``."""
    fill_limit = min(variant.scenario.fill_limit for variant in study.variants.values())
    if {Section.INCIDENTS, Section.ROOM, Section.CLIENTS, Section.UTILISATION}.isdisjoint(sections):
        return replace(assumptions, fill_limit=fill_limit, reserved_level=None)
    levels = [assumptions.reserved_level]
    tasks = [
        _create_task(study, context, point, _locate(context, point) / "assumptions", partial(_raise_level, assumptions))
        for point in others
        if has_larger_units(study.variants[point].scenario.cluster, assumptions.reserved_level)
    ]
    if tasks:
        context.phase = "finding the largest unit that a design can rebuild"
        # A design that fails here fails again, and is rejected, when it is assessed.
        results = map(_read_result, (yield tasks))
        levels += [result.assumptions.reserved_level for result in results if result.assumptions is not None]
    level = max(filter(None, levels), key=LEVELS.index, default=None)
    return replace(assumptions, fill_limit=fill_limit, reserved_level=level)


def list_design_basis(study: Study, context: Context, layouts: int = 1) -> tuple[Basis, ...]:
    """Return the tasks of :func:`assess_designs` by variant, from which the runner collects the diagnostics."""
    return tuple(
        Basis(point.name, tuple(run_folder(_locate(context, point), run) for run in range(layouts)))
        for point in study.points
    )


def _include_zones(assumptions: Assumptions, others: Sequence[Loaded]) -> Assumptions:
    """Return the assumptions with zones among what is never lost, if that holds for another design that has zones."""
    from feitian_sim.experiments.assessment.risks import select_yearly_faults

    zoned = next((loaded for loaded in others if loaded.scenario.cluster.zone_names), None)
    if zoned is None or "zone" in assumptions.never_lost or "zone" not in select_yearly_faults(zoned).never_lost:
        return assumptions
    return replace(assumptions, never_lost=(*assumptions.never_lost, "zone"))


def _list_points(study: Study, today: Point | None) -> list[Point]:
    """Return all points, also the rejected ones, with today's first."""
    points = [*study.points, *study.rejected] if study.is_listed else points_of(study.axes)
    return sorted(points, key=lambda point: point != today)


def _locate(context: Context, point: Point) -> Path:
    return confined(context.folder, "runs", "designs", point.folder)


def _create_error(study: Study, reasons: dict[Point, str]) -> ScenarioError:
    if len(set(reasons.values())) == 1:
        return ScenarioError(next(iter(reasons.values())))
    lines = [f"{point.label}: {reason}" for point, reason in reasons.items()]
    return ScenarioError("\n  ".join([f"{study.base.path}: no design can be assessed:", *lines]))


def _create_spec(variant: Loaded) -> ScenarioSpec:
    """Lint would reject a design that is too small for the data."""
    return replace(ScenarioSpec.of(variant, 1), lint=False)


def _create_task(
    study: Study, context: Context, point: Point, folder: Path, work: Callable[[Loaded, _Notify], dict[str, Any]]
) -> DocumentTask:
    label = point.label or study.base.scenario.name
    listener = context.execution.listener

    def report(step: str) -> None:
        if listener is not None:
            done = len(context.outcomes)
            listener(Step(done / max(done + 1, 1 + len(study.points) * study.run_count), f"{label}: {step}"))

    return DocumentTask(
        spec=_create_spec(study.variants[point]),
        folder=folder,
        variant=label,
        file_name="design.json",
        compute=partial(_compute, work),
        notify=report if context.is_in_process else None,
    )


def _compute(
    work: Callable[[Loaded, _Notify], dict[str, Any]], loaded: Loaded, _folder: Path, notify: _Notify
) -> dict[str, Any]:
    try:
        with blaming(tuple(part.own for part in loaded.policies)):
            return work(loaded, notify)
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


def _choose_assumptions(loaded: Loaded, notify: _Notify, *, is_alone: bool) -> dict[str, Any]:
    from feitian_sim.experiments.assessment.assumptions import choose_assumptions

    design = _get_today(loaded, notify)
    # Without another design to compare with, data that does not fit is an error of the input.
    shrunk = design if is_alone else shrink_to_fit(design)
    return dump_record(_Result(assumptions=choose_assumptions(shrunk), is_too_small=shrunk is not design))


def _raise_level(assumptions: Assumptions, loaded: Loaded, notify: _Notify) -> dict[str, Any]:
    level = choose_reserved_level(shrink_to_fit(Design(loaded, notify=notify)), assumptions.reserved_level)
    return dump_record(_Result(assumptions=replace(assumptions, reserved_level=level)))


def _assess(request: _Request, loaded: Loaded, notify: _Notify) -> dict[str, Any]:
    is_kept = request.is_today and request.run == 0
    design = _get_today(loaded, notify) if is_kept else Design(loaded, request.run, notify)
    shrunk = design if request.is_alone else shrink_to_fit(design)
    if shrunk is not design:
        too_small = assess_too_small(design, shrunk, request.assumptions, request.sections)
        no_switch = None if request.switch_from is None else Missing(TOO_SMALL)
        return dump_record(_Result(assessment=too_small, switch=no_switch))
    sections = [section for section in request.sections if section != Section.YEARLY or request.yearly is None]
    assessment = assess(design, request.assumptions, sections, request.incidents, request.metrics)
    if request.yearly is not None:
        assessment = replace(assessment, yearly=request.yearly)
    switch = None
    if request.switch_from is not None:
        from feitian_sim.experiments.assessment.switch import measure_switch

        notify("comparing its layout with the current one")
        switch = measure_switch(_get_today(load_spec(request.switch_from), notify), design)
    document = dump_record(_Result(assessment=assessment, switch=switch))
    return document | {"diagnostics": dump_diagnostics(dict.fromkeys(design.diagnostics))}


def _read_result(outcome: dict[str, Any] | str | None) -> _Result:
    if isinstance(outcome, dict):
        return read_record(_Result, outcome)
    return _Result(rejection_reason=str(outcome or "it was not assessed, since an earlier task failed"))


def _create_column(
    study: Study, point: Point, results: Sequence[_Result], assumptions: Assumptions, rejection_reason: str
) -> Column:
    assessments = tuple(result.assessment for result in results if result.assessment is not None)
    switch = results[0].switch if results else None
    return Column(
        label=point.label or study.base.scenario.name,
        name=point.name or study.base.scenario.name,
        axes=dict(point.values),
        assessments=assessments,
        rejection_reason=rejection_reason,
        switch=switch,
        setup=describe_setup(study.variants[point]) if point in study.variants else None,
        cells=list_cells(assessments, assumptions, switch),
    )
