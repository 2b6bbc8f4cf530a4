"""The report of ``feitian assess``: lost data first, then the user's choice, then the table of designs."""

from dataclasses import replace
from datetime import datetime
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING

from feitian_sim.experiments.planning.table.rows import format_label, list_cells
from feitian_sim.experiments.planning.table.table import Column, DesignTable, read_table
from feitian_sim.experiments.results.reader import StudyFolder
from feitian_sim.experiments.results.stored_files import read_document
from feitian_sim.experiments.runs.run_folder import run_folder
from feitian_sim.experiments.studies.study import Point
from feitian_sim.kernel import EnvironmentFailure
from feitian_sim.kernel.measures.phrases import capitalize
from feitian_sim.kernel.number_format import MONTHS, format_quantity
from feitian_sim.report.build import check_finished
from feitian_sim.report.model import Cell, Priority, Report, Row, Table, Text
from feitian_sim.report.sections.design_rows import NO_VALUE, format_cells
from feitian_sim.report.sections.design_table import describe_dangers, describe_designs, tabulate_designs
from feitian_sim.report.sections.layout_table import tabulate_layouts
from feitian_sim.report.sections.purchase import (
    describe_decision,
    list_decision_tiles,
    tabulate_differences,
    tabulate_settings,
)
from feitian_sim.report.sections.single_runs import TITLE
lazy from feitian_sim.experiments.planning.purchase.columns import TODAY
lazy from feitian_sim.report.figures.study.designs import DesignPlots, draw_designs

if TYPE_CHECKING:
    from feitian_sim.report.figures.drawing.gallery import Gallery
    from feitian_sim.report.plots import Plotter

_DOCUMENT_FILE = "assessment.json"


def build_report(folder: Path) -> Report:
    """Return the report of an assessment. Raises EnvironmentFailure if it is unfinished or damaged."""
    table = _read_table(folder)
    report = describe_assessment(table)
    report = replace(report, sections=[*report.sections, _tabulate_single_runs(folder, table)])
    if table.buy_for_s is None:
        return report
    started = StudyFolder(folder).manifest.get("wall_start")
    return replace(report, tiles=list_decision_tiles(table, datetime.fromisoformat(started) if started else None))


def describe_assessment(table: DesignTable) -> Report:
    """Return the report of a table. It recommends a design only if requirements or an objective have chosen one."""
    if table.buy_for_s is not None:
        return _describe_purchase(table)
    return Report(
        title=f"{table.scenario}: {'comparison of designs' if len(table.columns) > 1 else 'assessment'}",
        question=table.question,
        sections=[
            Text(sentences=[*describe_dangers(table), *table.answer], is_summary=True),
            *sorted([_tabulate_definitions(table), *describe_designs(table)], key=lambda section: section.priority),
            *tabulate_layouts(table),
        ],
        draw=partial(_draw_figures, table),
    )


def _describe_purchase(table: DesignTable) -> Report:
    """Return the decision, the figure and the rows that differ, and everything else as details."""
    setup, whole, *others = describe_designs(table)
    details = [
        replace(setup, title="The designs", is_summary=False),
        replace(whole, title="All rows", is_summary=False),
        tabulate_settings(table),
        *others,
        _tabulate_definitions(table),
        *tabulate_layouts(table),
    ]
    return Report(
        title=f"{table.scenario}: purchase for {format_quantity(table.buy_for_s, MONTHS)}",
        conditions=today.hardware if (today := table.columns[0].setup) else "",
        question=table.question,
        sections=[
            Text(sentences=[*describe_decision(table), *describe_dangers(table)], is_summary=True),
            tabulate_differences(table),
            *(replace(section, priority=max(section.priority, Priority.DETAIL)) for section in details),
        ],
        has_cover=True,
        lead_figure_count=1,
        group_figures=lambda: {"Recovery and risk": ("recovery", "outages")},
        draw=partial(_draw_figures, table),
    )


def create_plotter(folder: Path) -> Plotter:
    """Return what draws the figures of a results folder by name."""
    return DesignPlots(_read_table(folder))


def _read_table(folder: Path) -> DesignTable:
    check_finished(folder, _DOCUMENT_FILE)
    try:
        return read_table(read_document(folder / _DOCUMENT_FILE))
    except ValueError as error:
        raise EnvironmentFailure(f"{folder / _DOCUMENT_FILE} is damaged or of another version: {error}") from None


def _draw_figures(table: DesignTable, width_in: float | None) -> Gallery:
    return draw_designs(table, width_in)


def _tabulate_single_runs(folder: Path, table: DesignTable) -> Table:
    """Return the values of each design in each of its layouts, below a link to all that was measured in the layout."""
    layout_count = max(len(column.assessments) for column in table.columns)
    layouts = [(column, number) for column in table.columns for number in range(len(column.assessments))]
    cells = [
        list_cells([column.assessments[number]], table.assumptions, forecast=column.forecast)
        for column, number in layouts
    ]
    rows = [Row(["All measurements", *(_link_layout(folder, table, column, number) for column, number in layouts)])]
    if layout_count > 1:
        rows += [
            Row([capitalize(format_label(table, row)), *format_cells(row, [each.get(row.name) for each in cells])])
            for row in table.rows
            if any(row.name in each for each in cells)
        ]
    return Table(
        title=TITLE,
        columns=["", *(f"{column.name}, run {number}" for column, number in layouts)],
        rows=rows,
        numeric=range(1, len(layouts) + 1),
        legend="Each run has its own layout of the data. The links lead into the results folder."
        if layout_count > 1
        else "Each design has one run, whose values are in the table of designs. The links lead into the results folder.",
        priority=Priority.APPENDIX,
        has_whole_labels=True,
    )


def _link_layout(folder: Path, table: DesignTable, column: Column, number: int) -> Cell:
    point = Point(tuple(column.axes.items())) if column in table.candidates else TODAY
    path = run_folder(Path("runs", "designs", point.folder), number) / "design.json"
    return Cell(path.name, link=path.as_posix()) if (folder / path).is_file() else Cell(NO_VALUE)


def _tabulate_definitions(table: DesignTable) -> Table:
    definitions = {row.name: row for row in table.rows}
    shown = [(row.cells[0], definitions[name]) for row in tabulate_designs(table).value_rows for name in row.metrics]
    return Table(
        title="What the rows mean, and their names for expect: and --objective",
        columns=("row", "definition"),
        rows=[Row((f"{label}: {row.name}", row.definition.replace("`", ""))) for label, row in shown],
        priority=Priority.DETAIL,
    )
