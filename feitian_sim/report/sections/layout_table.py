"""The rows on the layout of each design, which ``feitian assess --all`` prints: balance, copysets and movement."""

from collections.abc import Iterator, Sequence
from operator import attrgetter

from feitian_sim.experiments.planning.model import BurstRisk, Movement, Survey
from feitian_sim.experiments.planning.table.table import DesignTable
from feitian_sim.kernel.number_format import (
    PROBABILITY,
    format_labelled,
    format_number,
    format_probability,
    format_row,
    pluralize,
)
from feitian_sim.report.model import Heading, Priority, Row, Table

_QUANTILES = {"minimum": "emptiest", "p10": "p10", "p50": "median", "p90": "p90", "maximum": "fullest"}

#: One for each design; None if it was rejected.
_Surveys = Sequence[Survey | None]


def tabulate_layouts(table: DesignTable) -> list[Table]:
    """Return the main measures of the layouts, and the others, with a column for each design."""
    surveys = [column.survey for column in table.columns]
    if not any(surveys):
        return []
    columns = ["", *(column.name if len(table.columns) > 1 else "" for column in table.columns)]
    numeric = range(1, len(columns))
    legend = (
        "A copyset is a set of servers whose joint failure loses data. "
        "The scatter width of a server is the number of others with which it shares data."
    )
    if any(len(column.assessments) > 1 for column in table.columns):
        legend += " The rows are of each design's first layout."
    main = Table(
        title="Layout",
        columns=columns,
        rows=list(_list_main_rows(surveys)),
        numeric=numeric,
        legend=legend,
        priority=Priority.DETAIL,
    )
    risks = [risk for survey in surveys if survey for risk in survey.bursts]
    details = Table(
        title="Layout in detail",
        columns=columns,
        rows=list(_list_detail_rows(surveys)),
        numeric=numeric,
        legend="" if all(risk.counted for risk in risks) else "≈ marks a probability that is estimated from a sample.",
        priority=Priority.DETAIL,
    )
    return [main, details]


def _list_main_rows(surveys: _Surveys) -> Iterator[Row]:
    yield _read_row(surveys, "fill of the cluster", "fill_ratio", "ratio", "pangu.fill_ratio")
    yield _read_row(surveys, "fullest disk", "disks.maximum", "ratio", "pangu.layout_max_disk_ratio")
    yield _read_row(surveys, "copysets", "copysets", "", "pangu.copysets_count")
    yield _create_width_row(surveys, "scatter width", 0)
    yield from _list_movement_rows(surveys, "grown", "join")


def _list_detail_rows(surveys: _Surveys) -> Iterator[Row | Heading]:
    yield _read_row(surveys, "raw capacity", "raw_tb", "TB")
    yield _read_row(surveys, "chunks", "chunks", "")
    yield _create_width_row(surveys, "scatter width, smallest", 1)
    yield _create_width_row(surveys, "scatter width, largest", 2)
    racked = [survey if survey and survey.has_known_racks else None for survey in surveys]
    if any(racked):
        yield _read_row(racked, "chunks or stripes on distinct racks", "rack_apart_ratio", "ratio")
        yield _read_row(racked, "spare racks", "spare_racks", "", "pangu.spare_racks_count")
    if any(survey and survey.servers.count > 1 for survey in surveys):
        yield from _list_movement_rows(surveys, "shrunk", "leave")
    yield Heading("Probability of data loss if at once")
    if any(racked):
        yield _read_row(racked, "a rack fails", "one_rack_lost.any_loss_ratio", PROBABILITY, "pangu.rack_loss_ratio")
        yield _read_row(
            racked, "two racks fail", "two_racks_lost.any_loss_ratio", PROBABILITY, "pangu.two_rack_loss_ratio"
        )
    for failures in sorted({risk.failures for survey in surveys if survey for risk in survey.bursts}):
        risks = [None if survey is None else survey.find_burst_risk(failures) for survey in surveys]
        cells = [_format_burst_risk(risk) for risk in risks]
        yield Row([_format_servers(failures, "fail"), *cells], ["pangu.burst_loss_ratio"])
        yield _read_row(risks, "  chunks lost, if any", "chunks_per_incident", "", "pangu.burst_incident_chunks")
    for level, known in (("disks", surveys), ("servers", surveys), ("racks", racked), ("power_domains", racked)):
        if not any(known):
            continue
        yield Heading(f"Fill of {level.replace('_', ' ')}")
        yield from (_read_row(known, label, f"{level}.{field}", "ratio") for field, label in _QUANTILES.items())
        yield _read_row(known, "standard deviation", f"{level}.sd", "ratio")


def _read_row(records: Sequence[object], label: str, field: str, unit: str, *metrics: str) -> Row:
    """Return a row with a numeric field of each variant's record, which may be None."""
    values = [None if record is None else attrgetter(field)(record) for record in records]
    if unit == PROBABILITY:
        return Row([label, *format_row(values, unit)], metrics)
    return Row(format_labelled(label, values, unit), metrics)


def _format_burst_risk(risk: BurstRisk | None) -> str:
    """Return the probability of any loss. A sampled one is marked, and has two digits even if it is close to 100 %."""
    if risk is None:
        return format_number(None)
    if risk.counted:
        return format_probability(risk.any_loss_ratio)
    is_nearly_certain = risk.any_loss_ratio > 0.99
    return f"≈ {format_probability(round(risk.any_loss_ratio, 2) if is_nearly_certain else risk.any_loss_ratio)}"


def _create_width_row(surveys: _Surveys, label: str, index: int) -> Row:
    widths = [None if survey is None else survey.scatter_width[index] for survey in surveys]
    return Row(format_labelled(label, widths, ""), ["pangu.scatter_width_count"])


def _list_movement_rows(surveys: _Surveys, field: str, verb: str) -> Iterator[Row]:
    """Yield the share of the data that moves when servers join or leave, and the optimum."""
    movements = [None if survey is None else getattr(survey, field) for survey in surveys]
    counts = {abs(movement.servers) for movement in movements if movement}
    change = _format_servers(min(counts), verb) if len(counts) == 1 else f"servers {verb}"
    cells = [_format_movement(movement) for movement in movements]
    yield Row([f"data moved if {change}, %", *cells], ["pangu.growth_moved_ratio"])
    yield _read_row(movements, "  least that would balance the disks", "optimum_ratio", "ratio")


def _format_movement(movement: Movement | None) -> str:
    if movement is None:
        return format_number(None)
    return format_number(100 * movement.moved_ratio) if movement.has_legal_place else "no legal place"


def _format_servers(count: int, verb: str) -> str:
    """Return ``1 server fails`` or ``3 servers fail``."""
    return f"{pluralize(count, 'server')} {verb}{'s' * (count == 1)}"
