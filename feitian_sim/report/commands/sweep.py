"""The report of a sweep: a table with a column for each variant."""

from collections.abc import Sequence
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING, Any

from feitian_sim.experiments.answer.simulated_share import describe_sampling, describe_shared_layout
from feitian_sim.experiments.results.stored_files import read_document
from feitian_sim.kernel.number_format import pluralize
from feitian_sim.report.build import check_finished
from feitian_sim.report.data.variant_table import Part, VariantTable, read_sweep_table
from feitian_sim.report.model import Report, Table, Text
from feitian_sim.report.sections.single_runs import Measure, tabulate_stored_runs
from feitian_sim.report.sections.variants import explain_marks, list_failures, tabulate_intervals, tabulate_variants
lazy from feitian_sim.report.figures.study.catalogue import draw_study

if TYPE_CHECKING:
    from feitian_sim.report.figures.drawing.gallery import Gallery

#: The figure that answers, and the first figure over time.
LEAD_FIGURE_COUNT = 2


def build_report(folder: Path) -> Report:
    """Return the report of a sweep. Raises EnvironmentFailure if it is not finished."""
    summary = read_finished(folder, "summary.json")
    table = read_sweep_table(summary)
    return Report(
        title=summary["scenario"],
        conditions=describe_study(f"sweep of {pluralize(len(table.variants), 'variant')}", summary),
        question=summary["question"],
        sections=[
            Text(
                sentences=[] if summary["points"] else ["No run has finished, so there are no results."], is_summary=True
            ),
            *tabulate_variants(table),
            explain_marks([table]),
            Text(title="How it was simulated", sentences=_describe_method(summary)),
            tabulate_intervals(table),
            tabulate_single_runs(folder, [table]),
        ],
        storage=describe_shared_storage(summary),
        failures=list_failures(table),
        lead_figure_count=LEAD_FIGURE_COUNT,
        draw=partial(draw_figures, "sweep", folder),
    )


def tabulate_single_runs(folder: Path, tables: Sequence[VariantTable]) -> Table:
    """Return what each run of a sweep or a comparison has measured for the rows of its tables."""
    rows = {row.definition.name: row for table in tables for row in table.rows}
    return tabulate_stored_runs(folder, [Measure(name, row.title, row.unit) for name, row in rows.items()])


def describe_study(size: str, summary: Part) -> str:
    """Return the header of a study with this summary.json. ``size`` is a phrase such as ``sweep of 3 variants``."""
    runs = f"{pluralize(summary['runs'], 'run')} of each"
    return ", ".join((size, runs, *summary["shared_settings"]))


def describe_shared_storage(summary: Part) -> str:
    """Return what all variants of a study with this summary.json have in common in their storage."""
    return ", ".join(summary.get("shared_storage", ()))


def read_finished(folder: Path, name: str) -> dict[str, Any]:
    """Return a document that a study writes at its end. Raises EnvironmentFailure if it is missing or damaged."""
    check_finished(folder, name)
    return read_document(folder / name)


def draw_figures(kind: str, folder: Path, width_in: float | None) -> Gallery:
    """Draw the figures of a sweep or a comparison."""
    return draw_study(kind, folder, width_in)


def _describe_method(summary: Part) -> list[str]:
    points = summary["points"]
    sentences = describe_sampling({row["name"]: row["value"] for row in point["metrics"]} for point in points)
    if (sharing := summary["sharing_layout"]) and summary["runs"] > 1:
        who = "each variant" if len(sharing) >= len(points) else "some variants"
        sentences.append(describe_shared_layout(f"The runs of {who}"))
    return sentences
