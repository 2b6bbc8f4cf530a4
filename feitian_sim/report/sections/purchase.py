"""The decision on a purchase, in words that need no id of a metric: full when, buy what, and full again when."""

import math
import re
import shlex
from collections.abc import Iterator
from dataclasses import replace
from datetime import datetime, timedelta

from feitian_sim.experiments.planning.table.rows import UNTIL_FULL, USABLE, format_label
from feitian_sim.experiments.planning.table.table import Column, DesignTable
from feitian_sim.kernel.measures.phrases import capitalize, join_words
from feitian_sim.kernel.number_format import DOLLARS, MONTHS, format_number, format_quantity, pluralize
from feitian_sim.report.model import Cell, Heading, Mark, Row, Table, Tile
from feitian_sim.report.sections.design_rows import name_level
from feitian_sim.report.sections.design_table import describe_reserve, tabulate_designs
lazy from feitian_sim.experiments.planning.capacity.room import describe_limit

#: A later day is not worth a date.
_MAX_DATED = timedelta(days=36_525)


def describe_decision(table: DesignTable) -> list[str]:
    """Return the sentences with which the report of a purchase opens."""
    chosen = _find_chosen(table)
    sentences = [_describe_today(table)]
    if chosen is not None:
        sentences += [*_describe_purchase(table, chosen), _describe_capacity_after(table, chosen)]
    if len(table.candidates) > 1 or chosen is None:
        sentences += [_spell_out_rows(table, sentence) for sentence in table.answer]
    for column in table.candidates:
        if reason := column.rejection_reason.rstrip("."):
            sentences.append(f"With {column.name}, {reason}." if len(table.candidates) > 1 else f"{capitalize(reason)}.")
    return sentences


def list_decision_tiles(table: DesignTable, today: datetime | None) -> list[Tile]:
    """Return the main values of the decision. The times get their months on the calendar if ``today`` is known."""
    tiles = [_create_time_tile(f"Today, {today:%Y-%m-%d}" if today else "Today", "Full in", table.columns[0], today)]
    chosen = _find_chosen(table)
    if chosen is not None and (purchase := chosen.purchase) is not None:
        group = f"Purchase: {chosen.name}" if len(table.candidates) > 1 else "Purchase"
        tiles += [
            Tile(group=group, label="Machines", value=Cell(format_number(purchase.machine_count))),
            Tile(group=group, label="Price", value=Cell(format_quantity(purchase.price_usd, DOLLARS))),
            _create_time_tile("After the purchase", "Full again in", chosen, today),
        ]
    return tiles


def tabulate_differences(table: DesignTable) -> Table:
    """Return the table of designs without the rows that are equal in all columns, unless they miss a requirement."""
    whole = tabulate_designs(table)
    assessed = [number for number, column in enumerate(table.columns, 1) if column.assessments]
    rows: list[Row | Heading] = []
    heading: list[Heading] = []
    for row in whole.rows:
        if isinstance(row, Heading):
            heading = [row]
            continue
        cells = [row.list_cells()[number] for number in assessed]
        is_decisive = row.metrics[0] in (USABLE, UNTIL_FULL) or any(cell.mark is Mark.FAILING for cell in cells)
        if is_decisive or len(set(cells)) > 1:
            rows += [*heading, row]
            heading = []
    legend = (
        f"The first column has today's data, and the others that of {format_quantity(table.buy_for_s, MONTHS)} later, "
        f"under today's workloads. {describe_reserve(table)} "
    )
    if (chosen := _find_chosen(table)) is not None and chosen.setup is not None:
        legend += f"After the purchase, {describe_limit(chosen.assessments[0].room)}. Prices: {chosen.setup.prices}. "
    legend += whole.legend
    return replace(whole, title="Rows that differ", rows=rows, legend=legend, is_summary=False, is_beside_figure=True)


def tabulate_settings(table: DesignTable) -> Table:
    """Return the options with which any command simulates a design after its purchase."""
    rows = []
    for column in table.candidates:
        if column.purchase is not None:
            settings = [*(f"{key}={value}" for key, value in column.axes.items()), *column.purchase.settings]
            rows.append(Row((column.name, shlex.join(word for setting in settings for word in ("--set", setting)))))
    return Table(title="The options that give each design after its purchase", columns=("", ""), rows=rows)


def _find_chosen(table: DesignTable) -> Column | None:
    return next((column for column in table.candidates if column.label in table.chosen[:1]), None)


def _get_until_full_s(column: Column) -> float | None:
    cell = column.cells.get(UNTIL_FULL)
    return None if cell is None else cell.value


def _describe_when(time_s: float) -> str:
    return "never full" if math.isinf(time_s) else f"full in {format_quantity(time_s, MONTHS)}" if time_s else "full now"


def _describe_capacity(table: DesignTable, column: Column) -> str:
    cell = column.cells[USABLE]
    room = f"room to rebuild a {name_level(table.assumptions.reserved_level)}"
    return f"{format_quantity(cell.value, 'B')} with {cell.qualifier if cell.qualifier.startswith('room') else room}"


def _describe_today(table: DesignTable) -> str:
    today = table.columns[0]
    time_s = _get_until_full_s(today)
    if time_s is None or today.forecast is None:
        reason = today.rejection_reason or (today.cells[USABLE].reason if USABLE in today.cells else "")
        return f"Today's cluster has no capacity with room to rebuild{reason and ': '}{reason.rstrip('.')}."
    return (
        f"Today's cluster is {_describe_when(time_s)}: it holds {_describe_capacity(table, today)}, and its "
        f"{format_quantity(today.forecast.today_bytes, 'B')} of data grow by {today.forecast.growth}."
    )


def _describe_purchase(table: DesignTable, column: Column) -> Iterator[str]:
    purchase = column.purchase
    assert purchase is not None
    parts = []
    if purchase.added_count:
        machines = f"{pluralize(purchase.added_count, 'machine')} with {purchase.machine}"
        machines += " each" * (purchase.added_count > 1)
        parts.append(f"{pluralize(purchase.rack_count, 'rack')} ({machines})" if purchase.rack_count else machines)
    if own_count := purchase.machine_count - purchase.added_count:
        parts.append(f"the design's own {pluralize(own_count, 'new machine')}")
    if purchase.replaced_disk_count:
        parts.append(f"{pluralize(purchase.replaced_disk_count, 'disk')} for today's machines")
    design = f", and use {column.name}" if len(table.candidates) > 1 else ""
    price = format_quantity(purchase.price_usd, DOLLARS)
    yield f"Buy {join_words(parts)}, for {price}{design}." if parts else f"Buy nothing{design}."
    if purchase.added_count and purchase.rack_size and not purchase.rack_count:
        largest = pluralize(purchase.rack_size, "machine")
        yield f"The machines go to the smallest existing racks. The largest rack then has {largest}."


def _describe_capacity_after(table: DesignTable, column: Column) -> str:
    purchase = column.purchase
    forecast = column.forecast
    assert purchase is not None
    assert forecast is not None
    data_bytes = forecast.growth.grow(forecast.today_bytes, table.buy_for_s or 0.0)
    need = f"the data will be {format_quantity(data_bytes, 'B')} in {format_quantity(table.buy_for_s, MONTHS)}"
    if not table.buy_for_s:
        need = f"the data is {format_quantity(data_bytes, 'B')}"
    if purchase.needed_bytes > data_bytes:
        need += (
            f". The change of code needs {format_quantity(purchase.needed_bytes, 'B')}, for today's data in both codes"
        )
    when = _describe_when(_get_until_full_s(column) or 0.0)
    if when.startswith("full in"):
        when = f"full again{when.removeprefix('full')} from today"
    return f"Then the cluster is {when}: it holds {_describe_capacity(table, column)}, and {need}."


def _spell_out_rows(table: DesignTable, sentence: str) -> str:
    """Return a sentence with the label of each row in place of its name."""
    labels = {row.name: format_label(table, row) for row in table.rows}
    pattern = "|".join(map(re.escape, sorted(labels, key=len, reverse=True)))
    return re.sub(pattern, lambda found: labels[found[0]], sentence)


def _create_time_tile(group: str, label: str, column: Column, today: datetime | None) -> Tile:
    time_s = _get_until_full_s(column)
    note = ""
    if today is not None and time_s and time_s < _MAX_DATED.total_seconds():
        note = f"{today + timedelta(seconds=time_s):%B %Y}"
    if not time_s or math.isinf(time_s):
        label = label.removesuffix(" in")
    value = Cell(format_quantity(time_s, MONTHS), Mark.FAILING if time_s == 0 else None)
    return Tile(group=group, label=label, value=value, note=note)
