"""The report of ``feitian durability``: the risks and the nines of each variant, and how they are known."""

from collections.abc import Iterator, Mapping, Sequence
from functools import partial
from pathlib import Path
from typing import Any

from feitian_sim.experiments.planning.commands.durability import COST, Durability
from feitian_sim.experiments.planning.risk.figures import describe_methods, format_method
from feitian_sim.experiments.planning.table.rows import PREFIX, WITHOUT_RACKS, find_row
from feitian_sim.experiments.planning.table.table import read_table
from feitian_sim.experiments.results.stored_files import read_document
from feitian_sim.experiments.runs.run_folder import run_folder
from feitian_sim.experiments.studies.study import Point
from feitian_sim.kernel.number_format import (
    DOLLARS,
    PROBABILITY,
    choose_scale,
    format_quantity,
    format_seconds,
    pluralize,
)
from feitian_sim.report.build import check_finished
from feitian_sim.report.model import Cell, Heading, Listing, Priority, Report, Row, Table, Text
from feitian_sim.report.sections.design_table import describe_dangers, describe_designs
from feitian_sim.report.sections.intervals import format_interval
from feitian_sim.report.sections.single_runs import Measure, SingleRun, format_repeat_command, tabulate_runs
lazy from feitian_sim.report.figures.drawing.gallery import Gallery, draw_at_fixed_width
lazy from feitian_sim.report.figures.study.durability import FIGURES

#: ``durability.json``, or an object in it.
Part = Mapping[str, Any]
_NINES = "durability.nines"
_LOST = "durability.lost_bytes"
_FILL = "durability.fill_ratio"
#: The screen leaves these to the full table.
_DETAILS = ("durability.mttdl_s", "durability.cross_rack_bytes", _FILL)
#: Of a lower bound of losses: the end of each interval that is certain, and its sign.
_BOUNDS = {_NINES: (1, "<"), "design.yearly_loss_ratio": (0, ">"), WITHOUT_RACKS: (0, ">"), _LOST: (0, ">")}
_MEASURES = (
    Measure("loss_count", "Losses of data", ""),
    Measure("lost_bytes", "Data lost", "B"),
    Measure("repair_read_bytes", "Read by repairs", "B"),
    Measure("repair_after_detection_s", "Mean repair time after detection", "s"),
)


def build_report(folder: Path) -> Report:
    """Return the report of a durability study. Raises EnvironmentFailure if it is unfinished or damaged."""
    check_finished(folder, Durability.document_file)
    document = read_document(folder / Durability.document_file)
    definitions = [Row((metric["label"], metric["name"], metric["definition"])) for metric in document["metrics"]]
    designs = read_table(document["designs"]) if document["designs"] else None
    answer = [*describe_answer(document), *(describe_dangers(designs) if designs else ())]
    return Report(
        title=f"{document['scenario']}: durability",
        question=document["question"] or "",
        sections=[
            Text(sentences=answer, is_summary=True, metrics=(_NINES,)),
            *(describe_designs(designs) if designs else ()),
            _tabulate_main(document),
            _tabulate_limits(document),
            tabulate_estimates(document),
            _tabulate_methods(document),
            _tabulate_single_runs(document),
            Table(title="Definitions", columns=("", "", ""), rows=definitions, priority=Priority.APPENDIX),
            Listing(title="The same study, from the results folder", text=_format_study_command(folder, document)),
        ],
        draw=partial(_draw, document),
    )


def _draw(document: Part, width_in: float | None) -> Gallery:
    return draw_at_fixed_width(FIGURES, document, width_in)


# The answer


def describe_answer(document: Part) -> Iterator[str]:
    """Yield sentences on which variants reach the target, the nines of a single variant, and the fill."""
    variants = document["variants"]
    if document["target"] is not None:
        yield from _describe_target(document)
    if len(variants) == 1:
        (variant,) = variants
        subject = _name(variant) if document["axes"] else "The cluster"
        yield f"{subject} has {_describe_nines(variant)}."
    fills = [variant["figures"][_FILL]["value"] for variant in variants]
    span = " to ".join(dict.fromkeys(_round(100 * fill) for fill in (min(fills), max(fills))))
    yield f"Losses are for disks that are {span} % full, and only for the failures that are named."


def _describe_target(document: Part) -> Iterator[str]:
    variants = document["variants"]
    target = f"The target of {document['target']['nines']:g} nines"
    if not document["axes"]:
        verbs = {"yes": "is reached", "no": "is missed", "uncertain": "cannot be confirmed"}
        yield f"{target} {verbs[variants[0]['reaches_target']]}."
        return
    by_label = {variant["label"]: variant for variant in variants}
    reaching = [by_label[label] for label in document["target"]["reached_by"]]
    reached = [_name(variant) for variant in reaching]
    uncertain = [_name(variant) for variant in variants if variant["reaches_target"] == "uncertain"]
    if reached:
        has_costs = len(reached) > 1 and all(COST in variant["figures"] for variant in reaching)
        order = ", in order of rising cost" if has_costs else ""
        yield f"{target} is reached by {' and by '.join(reached)}{order}."
    else:
        yield f"{target} is not {'shown to be ' if uncertain else ''}reached by any variant."
    if uncertain:
        yield f"It is uncertain for {' and for '.join(uncertain)}."


def _name(variant: Part) -> str:
    return str(variant.get("name") or Point(tuple(variant["axes"].items())).name)


def _describe_nines(variant: Part) -> str:
    cell = variant["figures"].get(_NINES)
    if cell is None or (_is_bound(variant, cell) and cell["interval"][1] is None):
        return "an unknown durability"
    if _is_bound(variant, cell):
        return f"at most {cell['interval'][1]:.2f} nines"
    if cell["value"] is None:
        return "no possible loss"
    return f"{cell['value']:.2f} nines{format_interval(cell['interval'], '{:.2f}'.format)}"


# Tables


def _tabulate_main(document: Part) -> Table:
    variants = document["variants"]
    is_single = len(variants) == 1
    rows = [
        Row((metric["label"], *format_cells(metric, variants, has_intervals=is_single)), [metric["name"]])
        for metric in _list_measured(document)
        if not metric["name"].startswith((*_DETAILS, PREFIX) if document["designs"] else _DETAILS)
    ]
    legend = "For the same failure rates, and also for faults at fixed times. At 9 nines, a billionth is lost a year."
    if is_single:
        legend += " Parentheses show 95 % confidence intervals."
    return Table(
        columns=[", ".join(document["axes"]), *(variant["label"] if document["axes"] else "" for variant in variants)],
        rows=rows,
        numeric=range(1, len(variants) + 1),
        legend=legend,
    )


def tabulate_estimates(document: Part) -> Table:
    """Return every metric with its interval, and the method behind the losses, in a column for each variant."""
    variants = document["variants"]
    rows = [
        Row((metric["label"], *format_cells(metric, variants)), [metric["name"]]) for metric in _list_measured(document)
    ]
    rows.append(Row(("method", *(format_method(variant["method"]) for variant in variants))))
    return Table(
        title="All estimates, with 95 % intervals",
        columns=["", *(variant["label"] for variant in variants)],
        rows=rows,
        numeric=range(1, len(variants) + 1),
        legend="Every variant met the same failures. The intervals cover the sampling and the measured repair times. "
        "The failure rates are taken as given.",
        priority=Priority.DETAIL,
    )


def _list_measured(document: Part) -> list[Part]:
    names = {name for variant in document["variants"] for name in variant["figures"]}
    return [metric for metric in document["metrics"] if metric["name"] in names]


def _tabulate_limits(document: Part) -> Table:
    rows = [
        Row((variant["label"], limit["resource"], format_quantity(limit["share"], "ratio"), _format_keys(limit)))
        for variant in document["variants"]
        if (limit := variant.get("bottleneck"))
    ]
    columns = ("variant" if document["axes"] else "scenario", "longest wait of repair", "share of the time", "set by")
    return Table(
        columns=columns,
        rows=rows,
        numeric=(2,),
    )


def _format_keys(limit: Part) -> str:
    return ", ".join((limit["key"], *limit.get("other_keys", ())))


def _tabulate_methods(document: Part) -> Table:
    metrics = [metric for metric in document["metrics"] if metric["name"] in (_NINES, _LOST)]
    rows: list[Row | Heading] = []
    for variant in document["variants"]:
        rows.append(Heading(variant["label"]))
        columns = [format_cells(metric, list(variant["methods"].values())) for metric in metrics]
        for index, (method, result) in enumerate(variant["methods"].items()):
            use = "the answer" if method == variant["method"] else "agrees"
            samples = "all counted"
            if result["rejection_reason"]:
                use = f"rejected: {result['rejection_reason']}"
                samples = "-"
            elif result["left_out"]:
                use += f", but leaves out {result['left_out']}"
            if result["effective_samples"] is not None:
                samples = f"{result['effective_samples']:,.0f}"
            rows.append(Row((format_method(method), *(column[index] for column in columns), samples, use)))
    runs = f"{pluralize(document['runs'], 'simulated run')} of {format_seconds(document['variants'][0]['horizon_s'])}"
    return Table(
        title="The three methods",
        columns=("method", *(metric["label"] for metric in metrics), "effective samples", "result"),
        rows=rows,
        numeric=range(1, len(metrics) + 2),
        legend=describe_methods(runs),
        priority=Priority.DETAIL,
    )


def _tabulate_single_runs(document: Part) -> Table:
    runs = []
    for variant in document["variants"]:
        folder = Path("runs", Point(tuple(variant["axes"].items())).folder)
        for number, values in enumerate(variant.get("single_runs", ())):
            label = Cell(f"run {number}", link=f"{run_folder(folder, number).as_posix()}/facts/")
            runs.append(SingleRun(variant=_name(variant) if document["axes"] else "", label=label, values=values))
    legend = (
        f"Each run simulates {format_seconds(document['variants'][0]['horizon_s'])}, and links to its facts in the "
        "results folder. The estimates of rare losses and repairs do not come from these runs."
    )
    return tabulate_runs(runs, _MEASURES, legend)


def format_cells(metric: Part, results: Sequence[Part], *, has_intervals: bool = True) -> list[str]:
    """Format a metric of several variants or methods in one unit, such as ``1.2 GB (1.1 to 1.3)``."""
    name = metric["name"]
    cells = [result["figures"].get(name) for result in results]
    factor, unit = choose_scale([cell["value"] for cell in cells if cell], metric["unit"])
    display_unit = find_row(name).display_unit if name.startswith(PREFIX) else unit
    if display_unit in (PROBABILITY, DOLLARS):
        unit = ""
    elif unit == "ratio":
        factor = 0.01
        unit = "%"
    suffix = f" {unit}" if unit else ""

    def format_value(value: float) -> str:
        if display_unit in (PROBABILITY, DOLLARS):
            return format_quantity(value, display_unit)
        return f"{value:.2f}" if name == _NINES else _round(value / factor)

    def format_cell(result: Part, cell: Part | None) -> str:
        if cell is None:
            return "-"
        if _is_bound(result, cell):
            end, sign = _BOUNDS.get(name, (0, ""))
            bound = cell["interval"][end]
            return f"{sign} {format_value(bound)}{suffix}" if sign and cell["value"] and bound else "unknown"
        if cell["value"] is None:
            return "no loss"
        interval = format_interval(cell["interval"], format_value) if has_intervals else ""
        return f"{format_value(cell['value'])}{suffix}{interval}"

    return list(map(format_cell, results, cells, strict=True))


def _is_bound(result: Part, cell: Part) -> bool:
    return cell["method"] == "bound" or (bool(result["left_out"]) and cell["method"] in ("counting", "biasing"))


def _round(value: float) -> str:
    """Format a number with three significant digits, or with two in scientific notation."""
    if value and not 0.001 <= value < 100_000:
        digits, power = f"{value:.1e}".split("e")
        return f"{digits}e{int(power)}"
    return f"{float(f'{value:.3g}'):,g}"


def _format_study_command(folder: Path, document: Part) -> str:
    words = ["--runs", str(document["runs"])]
    for key, values in document["axes"].items():
        words += ["--vary", f"{key}={','.join(values)}"]
    if document["target"]:
        words += ["--target", f"{document['target']['nines']:g}"]
    return format_repeat_command(folder, "durability", *words)
