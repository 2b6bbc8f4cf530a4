"""Evaluates the requirements and the objective on a table of designs."""

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace

from feitian_sim.experiments.answer.choice import Candidate, Choice, Objective, choose, find_runner_up
from feitian_sim.experiments.answer.ranges import describe_values
from feitian_sim.experiments.planning.model import CONSEQUENCES, Assessment, Risk
from feitian_sim.experiments.planning.table.rows import (
    SWITCH,
    WITHOUT_RACKS,
    YEARLY_ROWS,
    define_row,
    format_label,
    get_display_unit,
    list_cells,
    list_contenders,
)
from feitian_sim.experiments.planning.table.table import Cell, Column, DesignTable
from feitian_sim.experiments.results.statistics import compute_confidence_interval
from feitian_sim.kernel import ScenarioError
from feitian_sim.kernel.measures.metric import AtLeast, Direction
from feitian_sim.kernel.measures.phrases import join_words
from feitian_sim.kernel.number_format import PROBABILITY, format_quantity
from feitian_sim.scenario.design_rows import PREFIX, PURCHASE_ROWS, find_row
from feitian_sim.scenario.expectations import Expectation
from feitian_sim.scenario.metrics import MetricTable

_ABSENT = Cell(value=None)


def get_direction(name: str, metrics: MetricTable) -> Direction:
    """Return whether lower or higher is better in a row. Raises ScenarioError if neither is."""
    better = find_row(name).better if name.startswith(PREFIX) else metrics.split(name)[0].better
    if better is None:
        raise ScenarioError(
            f"{name} cannot be the objective, since neither lower nor higher is better: name a time, a rate or a cost"
        )
    return better


def choose_design(
    table: DesignTable, requirements: Sequence[Expectation], objective: str | None, metrics: MetricTable
) -> DesignTable:
    """Return the table with what each design misses, and with the choice.

    A requirement must hold in every layout. A missing value, one that is not comparable, and one from a repair that
    fails meet no requirement and win no objective. A design that was rejected takes no part. Whether a design meets a
    requirement does not depend on the other designs.
    """
    columns = []
    for column in table.candidates:
        layouts = _list_layouts(table, column)
        misses = [(line.metric, miss) for line in requirements if (miss := _describe_miss(line, layouts))]
        missed_rows = tuple(dict.fromkeys(name for name, _ in misses))
        columns.append(replace(column, missed=tuple(miss for _, miss in misses), missed_rows=missed_rows))
    by_name = {column.name: column for column in columns if column.assessments}
    passing = [column for column in by_name.values() if not column.missed]
    values = {
        column.name: _get_value(column.cells.get(objective or "", _ABSENT))
        for column in list_contenders(passing, objective or "")
    }
    candidates = [Candidate(name=name, misses=column.missed, value=values.get(name)) for name, column in by_name.items()]
    goal = None
    if objective is not None:
        row = define_row(objective, metrics)
        goal = Objective(
            label=format_label(table, row),
            unit=get_display_unit(row),
            better=get_direction(objective, metrics),
            is_exact=objective in PURCHASE_ROWS,
        )

    def are_tied(best: str, other: str) -> bool:
        return is_tie(table, objective or "", by_name[best], by_name[other])

    choice = choose(candidates, has_expectations=bool(requirements), objective=goal, is_tie=are_tied)
    if table.buy_for_s is not None and len(candidates) == 1:
        choice = replace(choice, chosen=tuple(column.name for column in passing))
    elif goal is not None and choice.chosen and objective not in PURCHASE_ROWS:
        first, *others = choice.sentences
        choice = replace(choice, sentences=(first, *_qualify_choice(table, choice, candidates, goal), *others))
    if not set(YEARLY_ROWS).isdisjoint([objective, *(line.metric for line in requirements)]):
        choice = replace(choice, sentences=(*choice.sentences, *_describe_uncounted_racks(list(by_name.values()))))
    return replace(
        table,
        columns=(*table.columns[: -len(columns)], *columns),
        requirements=tuple(line.text for line in requirements),
        objective=objective,
        chosen=tuple(by_name[name].label for name in choice.chosen),
        answer=choice.sentences or tuple(_describe_row(table, name, metrics) for name in table.show),
    )


def meets(table: DesignTable, column: Column, line: Expectation) -> bool:
    """Return whether a design meets a requirement in every layout."""
    return not _describe_miss(line, _list_layouts(table, column))


def _qualify_choice(
    table: DesignTable, choice: Choice, candidates: Sequence[Candidate], goal: Objective
) -> Iterator[str]:
    """Yield whether today's design ties, and the runner-up if the difference from it is that of a single layout."""
    if len(choice.chosen) > 1 and table.columns[0].name in choice.chosen:
        yield f"The tie includes the current design, {table.columns[0].name}."
    runner_up = find_runner_up(candidates, choice, goal)
    if runner_up and all(len(column.assessments) < 2 for column in table.columns):
        name, value = runner_up
        yield f"The runner-up is {name} ({value}). Each has one layout: --runs 5 tests whether the difference is chance."


def _describe_uncounted_racks(columns: Sequence[Column]) -> Iterator[str]:
    """Yield a sentence on the designs whose annual probability counts no lost racks, if that of another does."""
    name = YEARLY_ROWS[0]
    contenders = {column.name for column in list_contenders(columns, name)}
    estimated = [column.name for column in columns if column.cells.get(name, _ABSENT).value is not None]
    if uncounted := [design for design in estimated if design not in contenders]:
        yield (
            f"With {join_words(uncounted)}, the annual probability of data loss counts no lost rack, so it is not "
            f"compared with that of the other designs. {WITHOUT_RACKS} compares all designs without lost racks."
        )


def _describe_row(table: DesignTable, name: str, metrics: MetricTable) -> str:
    row = define_row(name, metrics)
    values = {column.name: _get_value(column.cells.get(name, _ABSENT)) for column in table.columns}
    return describe_values(format_label(table, row), get_display_unit(row), values)


def _list_layouts(table: DesignTable, column: Column) -> list[dict[str, Cell]]:
    # The current design has no data to move, also in a table that has no other design, and so no such row.
    is_current = column.label == table.columns[0].label
    switch = column.cells.get(SWITCH, Cell(value=0.0) if is_current else _ABSENT)
    return [
        list_cells([assessment], table.assumptions, None, column.forecast, column.purchase) | {SWITCH: switch}
        for assessment in column.assessments
    ]


def _get_value(cell: Cell) -> float | None:
    if cell.value is None or cell.outcome is not None or not cell.is_comparable:
        return None
    return AtLeast(cell.value) if cell.is_lower_bound else cell.value


def _holds(line: Expectation, cell: Cell) -> bool:
    """Return whether a cell meets a requirement. An upper bound must meet it at both ends of its range."""
    values = [_get_value(cell), 0.0] if cell.is_upper_bound else [_get_value(cell)]
    return all(line.check({line.metric: value}).held for value in values)


def _describe_miss(line: Expectation, layouts: Sequence[Mapping[str, Cell]]) -> str:
    """Return the requirement with the worst value that misses it; "" if it holds in every layout."""
    cells = [layout.get(line.metric, _ABSENT) for layout in layouts]
    missed = [cell for cell in cells if not _holds(line, cell)]
    if not missed:
        return ""
    unit = find_row(line.metric).display_unit if line.metric.startswith(PREFIX) else line.unit
    limit = f" ({format_quantity(line.limit, unit)})" if unit == PROBABILITY else ""
    values = [value for cell in missed if (value := _get_value(cell)) is not None]
    if len(values) == len(missed):
        worst = max(values, key=lambda value: abs(value - line.limit))
        bound = "up to " if any(cell.is_upper_bound for cell in missed) else ""
        found = f"it has {bound}{format_quantity(worst, unit)}"
    elif marked := next((cell for cell in missed if not cell.is_comparable and cell.value is not None), None):
        found = f"it has {format_quantity(marked.value, unit)} ({marked.qualifier})"
    else:
        found = next((CONSEQUENCES[cell.outcome] for cell in missed if cell.outcome in CONSEQUENCES), "it has no value")
    scope = f", and fails in {len(missed)} of {len(cells)} layouts" if len(cells) > 1 else ""
    return f"{line.text.strip()}{limit}: {found}{scope}"


def is_tie(table: DesignTable, row: str, best: Column, other: Column) -> bool:
    """Return whether chance explains a difference: over the paired layouts, or within the error of the estimates."""
    pair = (best, other)
    ours, theirs = ([layout[row].value or 0.0 for layout in _list_layouts(table, column)] for column in pair)
    bounds = compute_confidence_interval([our - their for our, their in zip(ours, theirs, strict=True)])
    if bounds and bounds[0] <= 0 <= bounds[1]:
        return True
    return all(_overlap(row, layouts) for layouts in zip(*(column.assessments for column in pair), strict=True))


def _overlap(row: str, pair: Sequence[Assessment]) -> bool:
    """Return whether a row is an estimate of a risk, whose intervals overlap in two assessments."""
    section, _, quantity = row.removeprefix(PREFIX).partition("_loss_")
    if row == WITHOUT_RACKS:
        section = "yearly_without_racks"
        quantity = "ratio"
    risks = [getattr(assessment, section, None) for assessment in pair]
    estimates = [risk.chance if quantity == "ratio" else risk.size_bytes for risk in risks if isinstance(risk, Risk)]
    return len(estimates) == 2 and max(each.low for each in estimates) <= min(each.high for each in estimates)
