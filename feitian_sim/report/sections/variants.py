"""The table that sweeps and comparisons print: Summary, expectations, timeline and workloads, by variant."""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from itertools import groupby

from feitian_sim.kernel.measures.metric import AtLeast
from feitian_sim.kernel.number_format import format_row, format_seconds, pluralize
from feitian_sim.report.data.variant_table import VariantRow, VariantTable, VariantVerdict
from feitian_sim.report.model import SYMBOLS, Cell, Heading, Mark, Priority, Row, Table, Text
from feitian_sim.report.sections.estimates import COVERAGE_LEGEND, ESTIMATE_LEGEND, add_coverage, format_count
from feitian_sim.report.sections.workloads import RATE_LEGEND

#: With more variants, the screen has the minimum and the maximum of each row.
MAX_COLUMNS = 12
LOWER_BOUND_LEGEND = "A value with > is a lower bound: the run ended first, or requests failed."
_NO_VALUE = "-"
#: Durations in a row that differ by a larger factor have no unit that suits all of them.
_MAX_RATIO_IN_ONE_UNIT = 1000
_CHANCE_LEGENDS = {
    "~": "~ marks a difference from {baseline} that is within chance.",
    "?": "? marks a difference from {baseline} that rests on one layout or one pair of runs, and may be chance.",
}


@dataclass(frozen=True, slots=True, kw_only=True)
class Line:
    """A formatted row, with a cell for each variant."""

    group: str
    label: str
    cells: Sequence[Cell]
    #: The numbers by which the minimum and the maximum are found; None where a variant has no value.
    numbers: Sequence[float | None]
    metrics: Sequence[str] = ()


def tabulate_variants(table: VariantTable, *, title: str = "", outcomes: Sequence[Line] = ()) -> list[Table]:
    """Return the table of all variants. Above ``MAX_COLUMNS`` it is a detail, after a table of each row's extremes.

    ``outcomes`` are further rows, which follow the Summary.
    """
    lines = [
        *_list_run_counts(table),
        *(line for row in table.rows if row.definition.is_summary for line in _format_row(row)),
        *outcomes,
        *_format_expectations(table),
        *(line for row in table.rows if not row.definition.is_summary for line in _format_row(row)),
    ]
    complete = Table(
        title=title,
        columns=[", ".join(table.axes), *table.variants],
        rows=_add_headings(lines, [_create_row(line, line.cells) for line in lines]),
        numeric=range(1, len(table.variants) + 1),
        is_summary=True,
        has_whole_labels=True,
    )
    if len(table.variants) <= MAX_COLUMNS:
        return [complete]
    all_title = f"{title}: all variants" if title else "All variants"
    detail = replace(complete, title=all_title, priority=Priority.DETAIL, is_summary=False, is_beside_figure=True)
    extremes = replace(
        complete,
        unabridged=detail,
        columns=["", "minimum", "variant", "maximum", "variant"],
        rows=_add_headings(lines, [_create_row(line, _list_extremes(line, table.variants)) for line in lines]),
        numeric=(1, 3),
        legend=(
            f"There are {len(table.variants)} variants{f' of {complete.columns[0]}' if table.axes else ''}. "
            "The page and --all show each of them."
        ),
    )
    return [extremes, detail]


def list_failures(table: VariantTable) -> list[str]:
    """Return a sentence for each expectation that some variants fail, unless the scenario says that they will."""
    sentences = []
    for text, results in table.expectations.items():
        count = sum(bool(result and result.verdict.runs_failed and not result.is_expected) for result in results)
        if count:
            sentences.append(f"Expectation failed in {count} of {pluralize(len(results), 'variant')}: {text.strip()}.")
    return sentences


def explain_marks(tables: Sequence[VariantTable], baseline: str = "") -> Text:
    """Return the legend of some tables: a line for each mark that occurs in them."""
    values = [value for table in tables for row in table.rows for value in row.values]
    known = [value for value in values if value]
    verdicts = [each.verdict for table in tables for row in table.expectations.values() for each in row if each]
    has_means = any(count > 1 for table in tables for count in table.run_counts)
    sentences = ["Values are means over the runs."] if has_means else []
    if any(value.coverage for value in known):
        sentences.append(COVERAGE_LEGEND)
    if any(verdict.runs_failed for verdict in verdicts):
        worst = ", with the value of the worst run and the number of runs that failed" if has_means else ""
        sentences.append(f"{SYMBOLS[Mark.FAILING]} marks a failed expectation{worst}.")
    if any(not verdict.held and not verdict.runs_failed for verdict in verdicts):
        sentences.append("An expectation is undecided if the run ended first, or if the value is withheld.")
    marks = {value.chance_mark for value in known}
    sentences += [legend.format(baseline=baseline) for mark, legend in _CHANCE_LEGENDS.items() if mark in marks]
    if any(value.is_estimate for value in known):
        sentences.append(ESTIMATE_LEGEND)
    if any(isinstance(value.mean, AtLeast) for value in known):
        sentences.append(LOWER_BOUND_LEGEND)
    if len(known) < len(values):
        sentences.append("A dash means that the variant has no value.")
    sentences += dict.fromkeys(row.definition.note for table in tables for row in table.rows if row.definition.note)
    if any(_is_request_rate(row) for table in tables for row in table.rows):
        sentences.append(RATE_LEGEND)
    return Text(sentences=sentences)


def tabulate_intervals(table: VariantTable) -> Table:
    """Return the 95 % interval of each mean that has one."""
    lines = []
    for row in table.rows:
        if any(value and value.interval for value in row.values):
            intervals = [value.interval if value else None for value in row.values]
            cells = [Cell(text) for text in format_intervals(intervals, row.unit)]
            lines.append(replace(_format_row(row)[0], cells=cells))
    return Table(
        title="95 % intervals of the means",
        columns=[", ".join(table.axes), *table.variants],
        rows=_add_headings(lines, [Row([line.label, *line.cells], line.metrics) for line in lines]),
        numeric=range(1, len(table.variants) + 1),
        legend="summary.csv has every metric of every run.",
        priority=Priority.DETAIL,
        has_whole_labels=True,
    )


def format_intervals(intervals: Sequence[tuple[float, float] | None], unit: str) -> list[str]:
    """Format intervals in one multiple of ``unit``. One that is missing or has no width is a dash."""
    texts = format_row([end for interval in intervals for end in interval or (None, None)], unit)
    return [_NO_VALUE if low == high else f"{low} to {high}" for low, high in zip(texts[::2], texts[1::2], strict=True)]


def _list_run_counts(table: VariantTable) -> Iterator[Line]:
    if len(set(table.run_counts)) > 1:
        cells = [Cell(str(count), None if count else Mark.FAILING) for count in table.run_counts]
        yield Line(group="Runs", label="Finished runs", cells=cells, numbers=table.run_counts)


def _is_request_rate(row: VariantRow) -> bool:
    return row.unit == "1/s" and not row.definition.is_summary


def _format_values(values: Sequence[float | None], unit: str) -> list[str]:
    """Format a row in one unit, unless its durations are as far apart as ``7.15 s`` and ``1.72 ms``."""
    sizes = [abs(value) for value in values if value]
    if unit == "s" and sizes and max(sizes) > _MAX_RATIO_IN_ONE_UNIT * min(sizes):
        return [format_seconds(value) for value in values]
    return format_row(values, unit)


def _format_row(row: VariantRow) -> list[Line]:
    """Return the line of a row, and one of its published or closed-form values if there are any."""
    definition = row.definition
    means = [value.mean if value else None for value in row.values]
    references = [value.reference if value else None for value in row.values]
    # The label of a rate of requests has its unit.
    unit = "" if _is_request_rate(row) else row.unit
    texts = _format_values([*means, *references], unit)
    cells = []
    for value, text in zip(row.values, texts, strict=False):
        number = format_count(value.mean, is_estimate=True) if value and value.is_estimate else text
        number = add_coverage(number, value.coverage if value else "")
        cells.append(Cell(f"{value.chance_mark} {number}" if value and value.chance_mark else number))
    line = Line(group=definition.group, label=definition.label, cells=cells, numbers=means, metrics=[definition.name])
    if all(reference is None for reference in references):
        return [line]
    reference_cells = [Cell(text) for text in texts[len(means) :]]
    return [line, replace(line, label=f"Reference: {row.reference_label}", cells=reference_cells, numbers=references)]


def _format_expectations(table: VariantTable) -> Iterator[Line]:
    columns = list(zip(*table.expectations.values(), strict=True))
    passed = sum(any(column) and all(each.verdict.held for each in column if each) for column in columns)
    group = f"Expectations: passed by {passed} of {len(columns)} variants"
    for text, results in table.expectations.items():
        first = next((result.verdict for result in results if result), None)
        if first is None:
            continue
        numbers = [result.verdict.found if result else None for result in results]
        texts = _format_values(numbers, first.unit)
        cells = [_format_verdict(result, value) for result, value in zip(results, texts, strict=True)]
        yield Line(group=group, label=text.strip(), cells=cells, numbers=numbers, metrics=[first.metric])


def _format_verdict(result: VariantVerdict | None, value: str) -> Cell:
    if result is None:
        return Cell(_NO_VALUE)
    verdict = result.verdict
    if verdict.found is None:
        value = "withheld" if verdict.withheld else "no value"
    if verdict.held:
        return Cell(f"ok {value}")
    if not verdict.runs_failed:
        return Cell(f"undecided: {value}")
    remarks = [f"{verdict.runs_failed} of {verdict.runs} runs"] if verdict.runs > 1 else []
    if result.is_expected:
        remarks.append("expected")
    return Cell(f"{value} ({', '.join(remarks)})" if remarks else value, Mark.FAILING)


def _list_extremes(line: Line, variants: Sequence[str]) -> list[Cell]:
    """Return the smallest cell and the variants that have it, and the same for the largest."""
    numbers = {index: number for index, number in enumerate(line.numbers) if number is not None}
    if not numbers:
        return [line.cells[0], Cell("all"), line.cells[0], Cell("all")]
    cells = []
    for extreme in (min(numbers.values()), max(numbers.values())):
        first, *others = (index for index, number in numbers.items() if number == extreme)
        names = f"{variants[first]} and {len(others)} more" if others else variants[first]
        cells += [line.cells[first], Cell("all" if len(others) + 1 == len(variants) else names)]
    return cells


def _create_row(line: Line, cells: Sequence[Cell]) -> Row:
    """Return a row, which is dimmed if all variants have the same text and none fails."""
    labelled = [Cell(line.label), *cells]
    if len(line.cells) > 1 and len(set(line.cells)) == 1 and line.cells[0].mark is None:
        labelled = [Cell(cell.text, Mark.DIM) for cell in labelled]
    return Row(labelled, line.metrics)


def _add_headings(lines: Sequence[Line], rows: Sequence[Row]) -> list[Row | Heading]:
    result: list[Row | Heading] = []
    for group, members in groupby(zip(lines, rows, strict=True), key=lambda pair: pair[0].group):
        result += [Heading(group), *(row for _, row in members)]
    return result
