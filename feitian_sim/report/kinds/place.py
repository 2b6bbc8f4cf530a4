"""The report of ``feitian place``: what each layout holds, costs and survives."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from operator import attrgetter
from pathlib import Path

from feitian_sim.experiments.place.place import (
    Level,
    Place,
    Placed,
    Survey,
    deciding_burst,
    distinct_levels,
    read_variants,
)
from feitian_sim.experiments.place.text import describe_layouts, format_limits, format_reserve, format_servers
from feitian_sim.kernel.number_format import format_labelled, format_number, format_quantity
from feitian_sim.report.kinds.sweep import read_finished
from feitian_sim.report.model import Priority, Report, Row, Table, Text

_MAX_BURSTS = 4
_TOLERATED = ("pangu.tolerated_racks_count", "pangu.tolerated_machines_count")
_LEVEL_METRICS = (*_TOLERATED, "pangu.rack_loss_ratio", "pangu.two_rack_loss_ratio", "pangu.zone_loss_ratio")
_QUANTILES = {"minimum": "emptiest", "p10": "p10", "p50": "median", "p90": "p90", "maximum": "fullest"}


def build_report(folder: Path) -> Report:
    """Return the report of a comparison of layouts. Raises EnvironmentFailure if it is not finished."""
    document = read_finished(folder, Place.document_file)
    variants = read_variants(document)
    is_single = len(variants) == 1
    columns = ["", *(variant.label for variant in variants)]
    numeric = range(1, len(columns))
    main = Table(columns=columns, rows=list_main_rows(variants), numeric=numeric)
    levels = list(_tabulate_levels(variants, Priority.MAIN if is_single else Priority.DETAIL))
    return Report(
        title=f"{document['scenario']}: placement",
        sections=[
            Text(sentences=describe_layouts(variants), metrics=[*_TOLERATED, *main.metrics], priority=Priority.ANSWER),
            *([*levels, main] if is_single else [main, *levels]),
            Table(
                title="Layouts in detail",
                columns=columns,
                rows=list_detail_rows(variants),
                numeric=numeric,
                legend=(
                    "Capacities and costs are estimates. A copyset is a set of servers whose joint failure loses data. "
                    "The scatter width of a server is the number of others with which it shares data."
                ),
                priority=Priority.DETAIL,
            ),
        ],
    )


def list_main_rows(variants: Sequence[Placed]) -> list[Row]:
    """Return the rows by which a layout is chosen, with a cell for each variant."""
    surveys = [variant.survey for variant in variants]
    rows = []
    if len(surveys) > 1:
        # The answer states these for a single layout.
        rows += _list_capacity_rows(surveys)
    rows.append(
        _read_row(surveys, "cost per usable TB and year", "usd_per_usable_tb_year", "USD", "pangu.usd_per_tb_year")
    )
    if (failures := deciding_burst(variants)) is not None:
        risks = [survey.burst_of(failures) for survey in surveys]
        label = f"risk of data loss if {format_servers(failures, 'fail')}"
        rows.append(_read_row(risks, label, "any_loss_ratio", "ratio", "pangu.burst_loss_ratio"))
        rows.append(
            _read_row(risks, "chunks lost in such a loss", "chunks_per_incident", "", "pangu.burst_incident_chunks")
        )
    if len(surveys) > 1:
        racks = [survey.levels["rack"].one_lost for survey in surveys]
        rows.append(
            _read_row(racks, "risk of data loss if a rack fails", "any_loss_ratio", "ratio", "pangu.rack_loss_ratio")
        )
        rows.append(_read_row(surveys, "fullest disk", "disks.maximum", "ratio", "pangu.layout_max_disk_ratio"))
    return [*rows, *_list_movement_rows(surveys, "grown", "join")]


def list_detail_rows(variants: Sequence[Placed]) -> list[Row]:
    """Return all measures in groups, with a cell for each variant."""
    surveys = [variant.survey for variant in variants]
    rows = [
        Row(["Capacity"]),
        _read_row(surveys, "raw capacity", "raw_tb", "TB"),
        _read_row(surveys, "fill limit", "fill_limit_ratio", "ratio"),
        *_list_capacity_rows(surveys),
        Row(["disk that fills first", *(survey.first_full_disk for survey in surveys)]),
        Row(["When the first disk is full"]),
        _read_row(surveys, "cost per usable TB and year", "usd_per_usable_tb_year", "USD", "pangu.usd_per_tb_year"),
        _read_row(surveys, "usable capacity", "usable_tb", "TB"),
        _read_row(surveys, "margin of error of both", "capacity_margin_ratio", "ratio"),
        _read_row(surveys, "usable share of raw capacity", "usable_ratio", "ratio", "pangu.usable_ratio"),
        _read_row(surveys, "fill of the cluster", "max_fill_ratio", "ratio", "pangu.max_fill_ratio"),
        Row(["With the dataset"]),
        _read_row(surveys, "fill of the cluster", "fill_ratio", "ratio", "pangu.fill_ratio"),
        _read_row(surveys, "chunks", "chunks", ""),
        _read_row(surveys, "copysets", "copysets", "", "pangu.copysets_count"),
    ]
    for index, statistic in enumerate(("mean", "smallest", "largest")):
        widths = [survey.scatter_width[index] for survey in surveys]
        rows.append(Row(format_labelled(f"scatter width, {statistic}", widths, ""), ["pangu.scatter_width_count"]))
    rows.append(_read_row(surveys, "chunks or stripes on distinct racks", "rack_apart_ratio", "ratio"))
    rows.append(_read_row(surveys, "spare racks", "spare_racks", "", "pangu.spare_racks_count"))
    bursts = {deciding_burst(variants), *(risk.failures for risk in surveys[0].bursts[:_MAX_BURSTS])}
    for failures in sorted(filter(None, bursts)):
        rows += _list_burst_rows(surveys, failures)
    for level in ("disks", "servers", "racks", "power_domains"):
        rows.append(Row([f"Fill of {level.replace('_', ' ')}"]))
        rows += [_read_row(surveys, label, f"{level}.{field}", "ratio") for field, label in _QUANTILES.items()]
        rows.append(_read_row(surveys, "standard deviation", f"{level}.sd", "ratio"))
    rows += [Row(["Changes of the cluster"]), *_list_movement_rows(surveys, "grown", "join")]
    if surveys[0].levels["machine"].domains > 1:
        rows += _list_movement_rows(surveys, "shrunk", "leave")
    return rows


def _read_row(records: Sequence[object], label: str, field: str, unit: str, *metrics: str) -> Row:
    """Return a row with a numeric field of each variant's record, which may be None."""
    values = [None if record is None else attrgetter(field)(record) for record in records]
    return Row(format_labelled(label, values, unit), metrics)


def _list_capacity_rows(surveys: Sequence[Survey]) -> list[Row]:
    limits = {survey.fill_limit_ratio for survey in surveys}
    limit = f"{format_quantity(min(limits), 'ratio')} fill" if len(limits) == 1 else "the fill limit"
    rows = [_read_row(surveys, f"usable at {limit}", "usable_at_limit_tb", "TB", "pangu.usable_at_limit_bytes")]
    for level, example in {survey.reserve_level: survey for survey in surveys if survey.reserve_level}.items():
        reserving = [survey if survey.reserve_level == level else None for survey in surveys]
        label = f"usable with room to rebuild a {format_reserve(example)}"
        rows.append(_read_row(reserving, label, "usable_with_reserve_tb", "TB", "pangu.usable_with_reserve_bytes"))
    return rows


def _list_burst_rows(surveys: Sequence[Survey], failures: int) -> list[Row]:
    risks = [survey.burst_of(failures) for survey in surveys]
    rows = [
        Row([f"If {format_servers(failures, 'fail')}"]),
        _read_row(risks, "risk of data loss", "any_loss_ratio", "ratio", "pangu.burst_loss_ratio"),
    ]
    if any(risk and not risk.counted for risk in risks):
        rows.append(_read_row(risks, "lower end of its interval", "low", "ratio"))
        rows.append(_read_row(risks, "upper end of its interval", "high", "ratio"))
    if any(risk and risk.any_loss_ratio for risk in risks):
        rows.append(_read_row(risks, "expected chunks lost", "expected_chunks", "", "pangu.burst_lost_chunks"))
        rows.append(_read_row(risks, "chunks lost, if any", "chunks_per_incident", "", "pangu.burst_incident_chunks"))
    return rows


def _list_movement_rows(surveys: Sequence[Survey], field: str, verb: str) -> list[Row]:
    """Return the share of the data that moves when servers join or leave, and the optimum."""
    movements = [getattr(survey, field) for survey in surveys]
    counts = {abs(movement.servers) for movement in movements}
    change = format_servers(min(counts), verb) if len(counts) == 1 else f"servers {verb}"
    cells = [format_number(100 * move.moved_ratio) if move.has_legal_place else "no legal place" for move in movements]
    return [
        Row([f"data moved if {change}, %", *cells], ["pangu.growth_moved_ratio"]),
        _read_row(movements, "  least that would balance the disks", "optimum_ratio", "ratio"),
    ]


def _tabulate_levels(variants: Sequence[Placed], priority: Priority) -> Iterator[Table]:
    """Yield a table of failure domains for each variant, with a column for each level."""
    headings = (
        "number in the cluster",
        "can fail without data loss",
        "can fail without an outage",
        "what one more failure stops",
        "can one be rebuilt elsewhere?",
        "risk of data loss if one fails, %",
        "risk of data loss if two fail, %",
    )
    for variant in variants:
        levels = distinct_levels(variant.survey.levels)
        columns = [_format_level(level) for level in levels.values()]
        yield Table(
            title=f"Failure domains with {variant.label}" if len(variants) > 1 else "",
            columns=["", *levels],
            rows=[Row(cells, _LEVEL_METRICS) for cells in zip(headings, *columns, strict=True)],
            numeric=range(1, len(levels) + 1),
            legend="Nuwa (coordination) and the masters (file metadata) stop when they lose their quorum.",
            priority=priority,
        )


def _format_level(level: Level) -> list[str]:
    return [
        format_number(level.domains),
        str(level.tolerated),
        str(level.tolerated_available),
        format_limits(level),
        level.rebuild,
        format_number(100 * level.one_lost.any_loss_ratio),
        format_number(100 * level.two_lost.any_loss_ratio if level.domains > 1 else None),
    ]
