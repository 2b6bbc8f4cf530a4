"""The report of ``feitian run``: Summary, Expectations, Timeline, Workloads, Utilisation, and warnings, in this order.

The Summary and the Expectations cover all runs. Everything else is of run 0, and says so if there are several.
"""

from collections.abc import Iterator, Mapping
from functools import partial
from pathlib import Path
from typing import Any

from feitian_sim.experiments.answer.text import get_system_title
from feitian_sim.experiments.results.job_times import measure_job_times
from feitian_sim.experiments.results.reader import Results
from feitian_sim.experiments.sweep.table_rows import name_workload_values
from feitian_sim.kernel.measures.diagnostic import Diagnostic, create_warning
from feitian_sim.kernel.measures.metric import Tables
from feitian_sim.kernel.number_format import pluralize
from feitian_sim.report.data.cluster_snapshot import read_worst_moment
from feitian_sim.report.data.run_data import RunData
from feitian_sim.report.model import Link, Report, Section, Text
from feitian_sim.report.sections.details import describe_details
from feitian_sim.report.sections.expectations import (
    describe_success,
    describe_violation,
    list_failures,
    tabulate_expectations,
)
from feitian_sim.report.sections.jobs import describe_jobs
from feitian_sim.report.sections.queries import describe_query, list_query_files
from feitian_sim.report.sections.single_runs import Measure, tabulate_stored_runs
from feitian_sim.report.sections.summary import describe_conditions, list_summary_tiles, tabulate_summary
from feitian_sim.report.sections.timeline import tabulate_other_decisions, tabulate_timeline
from feitian_sim.report.sections.utilisation import describe_utilisation
from feitian_sim.report.sections.warnings import list_warnings
from feitian_sim.report.sections.workloads import (
    describe_workloads,
    get_detail_priority,
    list_workload_tiles,
    tabulate_operations,
    tabulate_phases,
)
lazy from feitian_sim.report.figures.drawing.gallery import Gallery, draw_gallery
lazy from feitian_sim.report.figures.drawing.style import COLUMN_IN
lazy from feitian_sim.report.figures.run import SUBJECTS

#: A run can have twenty figures, and each format draws a figure again.
_PNG_COUNT = 3
#: The headings of the figures that are not about one system.
_SUBJECT_TITLES = frozendict(
    {"loads": "Workloads", "workloads": "Workloads", "show": "Metrics named in show", "plugin": "Metrics of plug-ins"}
)


def build_report(folder: Path) -> Report:
    """Return the report of the results of a run. Raises EnvironmentFailure if the folder is damaged."""
    results = Results(folder)
    if results.interrupted and not (folder / "summary.json").is_file():
        finished = pluralize(results.runs, "finished run")
        sentence = f"Interrupted after {finished}. Continue with `feitian resume .` in the results folder."
        return Report(title=results.name, sections=[Text(sentences=[sentence], is_summary=True)])
    data = RunData(folder)
    sections: list[Section] = [tabulate_summary(data)]
    if results.violation:
        sections += describe_violation(results.violation, is_history=_has_conflict(data))
    else:
        sections.append(tabulate_expectations(data.expectations, results.runs))
    diagnostics: list[Diagnostic] = []
    if results.interrupted:
        diagnostics.append(create_warning("interrupted", "the study was interrupted: only the finished runs are here"))
    tiles = list_summary_tiles(data)
    if results.run_folders:
        run = results.tables(0)
        scope = " in run 0" if results.runs > 1 else ""
        sections += _describe_first_run(data, results, run, scope)
        if results.runs > 1:
            sections.append(tabulate_stored_runs(folder, _list_measures(data)))
        called_titles = [get_system_title(name) for name in data.answer.called_systems]
        called_tiles = [tile for title in called_titles for tile in tiles if tile.group == title]
        other_tiles = [tile for tile in tiles if tile.group not in called_titles]
        tiles = [*called_tiles, *list_workload_tiles(data.answer, scope), *other_tiles]
        diagnostics += list_warnings(data.answer, run, results.metrics, scope)
    return Report(
        title=data.name,
        conditions=describe_conditions(data.answer, seed=data.seed, run_count=results.runs),
        question=data.answer.question,
        sections=sections,
        storage=", ".join(data.answer.storage),
        success="" if results.violation else describe_success(data.expectations),
        failures=[] if results.violation else list_failures(data.expectations),
        tiles=tiles,
        read_cluster=partial(read_worst_moment, folder) if results.run_folders else None,
        lead_figure_count=1,
        group_figures=_group_figures,
        draw=partial(_draw, data),
        png_count=_PNG_COUNT,
        links=list(_list_links(data, results)),
        diagnostics=diagnostics,
    )


def _describe_first_run(data: RunData, results: Results, run: Tables, scope: str) -> Iterator[Section]:
    answer = data.answer
    yield tabulate_timeline(answer, scope)
    yield describe_workloads(answer, scope)
    yield tabulate_operations(answer, run, scope)
    for load in answer.loads:
        yield tabulate_phases(answer, load, scope)
    priority = get_detail_priority(answer)
    for path in list_query_files(results):
        yield describe_query(path, scope, priority)
    if jobs := measure_job_times(run):
        yield from describe_jobs(jobs, run, scope, priority, has_cache=_has_shuffle_cache(data.scenario))
    yield from describe_utilisation(results.run_folders[0], scope)
    yield tabulate_other_decisions(answer, scope)
    yield from describe_details(data, run, results.runs, scope)


def _list_measures(data: RunData) -> list[Measure]:
    """Return the values of the Summary and of the expectations, and the main values of each workload."""
    names = [*(entry.name for entry in data.answer.summary), *(verdict.metric for verdict in data.expectations)]
    for load in data.answer.loads:
        workload = name_workload_values(load.name)
        names += [workload.failed, workload.rate, workload.p99]
    quantities = {quantity.metric: quantity for quantity in data.quantities}
    return [
        Measure(name, quantities[name].label, quantities[name].unit)
        for name in dict.fromkeys(names)
        if name in quantities
    ]


def _has_conflict(data: RunData) -> bool:
    return any(run.count("workloads.conflict") for run in data.runs)


def _has_shuffle_cache(scenario: Mapping[str, Any]) -> bool:
    fuxi = scenario.get("fuxi") or {}
    return bool(fuxi.get("jobs", {}).get("shuffle", {}).get("page_cache"))


def _list_links(data: RunData, results: Results) -> Iterator[Link]:
    answer = data.answer
    for path in list_query_files(results)[:1]:
        yield Link("Answers", f"{{directory}}/{path.parent.relative_to(results.directory.absolute()).as_posix()}")
    has_failed = any(verdict.runs_failed for verdict in data.expectations)
    has_errors = any(load.total and load.total.errors for load in answer.loads)
    # A history is judged after the run, so no event causes its violation.
    if _has_conflict(data):
        yield Link("Explore", ("feitian", "explore", "{directory}"))
    elif answer.violated_run is not None:
        run = ("--run", str(answer.violated_run)) if answer.violated_run else ()
        yield Link("Explain", ("feitian", "why", "{directory}", *run, "--fact", "run.violated:0"))
    elif has_failed or (has_errors and not answer.timeline.triggers):
        yield Link("Explain", ("feitian", "why", "{directory}"))
    else:
        yield Link("Explore", ("feitian", "explore", "{directory}"))


def _group_figures() -> dict[str, list[str]]:
    groups: dict[str, list[str]] = {}
    for subject, names in SUBJECTS.items():
        groups.setdefault(_SUBJECT_TITLES.get(subject) or get_system_title(subject), []).extend(names)
    return groups


def _draw(data: RunData, width_in: float | None) -> Gallery:
    return draw_gallery(data, width_in or COLUMN_IN)
