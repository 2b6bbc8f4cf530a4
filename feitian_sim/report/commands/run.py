"""The report of ``feitian run``: the answer, a timeline, the loads by segment, and what was in use.

Metrics and expectations cover all runs. Everything else is of run 0, and says so if there are several.
"""

from __future__ import annotations

import csv
from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import replace
from functools import partial
from itertools import islice
from pathlib import Path
from typing import TYPE_CHECKING, Any

from feitian_sim.experiments.answer.answer import Answer
from feitian_sim.experiments.answer.goals import get_label
from feitian_sim.experiments.answer.loads import LoadResult
from feitian_sim.experiments.answer.shown_metrics import part_of
from feitian_sim.experiments.answer.simulated_share import shared_layout_sentence, simulated_sentences
from feitian_sim.experiments.answer.text import found_text, verdict_word
from feitian_sim.experiments.results.job_times import JobTimes, measure_job_times
from feitian_sim.experiments.results.reader import Results
from feitian_sim.experiments.results.summary import Verdict
from feitian_sim.kernel.number_format import counted
from feitian_sim.report.data.run_data import Quantity, RunData
from feitian_sim.report.model import Link, Priority, Report, Row, Section, Table, Text
from feitian_sim.report.sections.details import INTERVAL_LEGEND, describe_details, format_estimate
from feitian_sim.report.sections.jobs import describe_jobs, summarize_failures, summarize_jobs
from feitian_sim.report.sections.outcomes import state_outcomes
from feitian_sim.report.sections.timeline import describe_other_decisions, describe_timeline
from feitian_sim.report.sections.utilisation import describe_utilisation
from feitian_sim.report.sections.workloads import describe_backlogs, describe_loads, summarize_load

if TYPE_CHECKING:
    from feitian_sim.report.figures.drawing.gallery import Gallery

#: A run can have twenty figures, and each format draws a figure again.
_PNG_COUNT = 3
_MAX_LOAD_SENTENCES = 2
_MAX_QUERY_ROWS = 10


def build_report(folder: Path) -> Report:
    """Return the report of the results of a run. Raises EnvironmentFailure if the folder is damaged."""
    results = Results(folder)
    if results.interrupted and not (folder / "summary.json").is_file():
        sentence = f"Interrupted after {counted(results.runs, 'finished run')}. Continue with `feitian resume`."
        return Report(title=results.name, sections=[Text(sentences=[sentence], is_summary=True)])
    data = RunData(folder)
    scope = " in run 0" if results.runs > 1 else ""
    jobs = measure_job_times(results.tables(0)) if results.run_folders else []
    opening = _state_answer(data, results, jobs, scope)
    sections: list[Section] = [opening, _tabulate_requested(data, stated=opening.metrics)]
    if results.run_folders:
        sections += _describe_runs(data, results, jobs, scope, stated=opening.metrics)
    return Report(
        title=data.name,
        question=data.answer.question,
        sections=sections,
        draw=partial(_draw, data),
        png_count=_PNG_COUNT,
        links=list(_list_links(data, results)),
    )


def _describe_runs(
    data: RunData, results: Results, jobs: Sequence[JobTimes], scope: str, stated: Collection[str]
) -> Iterator[Section]:
    answer = data.answer
    run = results.tables(0)
    queries = _list_query_files(results)
    timeline = answer.timeline
    has_triggers = bool(timeline.triggers)
    *events, decisions = describe_timeline(answer, scope)
    yield from events
    yield from describe_loads(answer, scope, stated=[] if results.violation else _select_main_load(answer, jobs))
    yield decisions
    if not (answer.has_show or (has_triggers and timeline.periods) or queries):
        yield _tabulate_headlines(data, stated)
    for index, path in enumerate(queries):
        yield _tabulate_query(path, scope, Priority.SHOWN)
    is_about_jobs = _are_jobs_the_subject(answer, jobs)
    has_cache = bool(jobs) and _has_shuffle_cache(data.scenario)
    if is_about_jobs:
        priority = Priority.SHOWN
        yield from describe_jobs(jobs, run, scope, priority, has_cache=has_cache)
    is_divided = any(load.count > 1 and len(load.segments) > 1 for load in answer.loads)
    for section in describe_utilisation(results.run_folders[0], scope):
        # The rows of the timeline go first.
        yield (
            replace(
                section,
            )
            if is_divided
            else section
        )
    if not is_about_jobs:
        yield from describe_jobs(jobs, run, scope, Priority.SHOWN, has_cache=has_cache)
    sentences = simulated_sentences([results.metrics])
    if answer.shares_layout:
        sentences.append(shared_layout_sentence())
    yield Text(sentences=sentences)
    yield describe_other_decisions(answer, scope)
    yield from describe_details(data, run, results.runs, scope)


def _has_shuffle_cache(scenario: Mapping[str, Any]) -> bool:
    fuxi = scenario.get("fuxi") or {}
    return bool(fuxi.get("jobs", {}).get("shuffle", {}).get("page_cache"))


def _are_jobs_the_subject(answer: Answer, jobs: Sequence[JobTimes]) -> bool:
    """Return whether every load of a run submits jobs."""
    return {load.name for load in answer.loads} <= {group.template.load for group in jobs}


# The answer


def _state_answer(data: RunData, results: Results, jobs: Sequence[JobTimes], scope: str) -> Text:
    if results.violation:
        sentences = [
            f"An invariant was violated: {results.violation}.",
            "The results end there, and no expectation was evaluated.",
        ]
        return Text(sentences=sentences, verdict="FAILED", is_summary=True)
    answer = data.answer
    verdicts = data.expectations
    sentences = ["The experiment was interrupted: only the finished runs are here."] if results.interrupted else []
    if verdicts:
        sentences.append(_count_verdicts(verdicts, results.runs))
    outcomes = state_outcomes(answer, results, scope)
    sentences += outcomes.sentences
    backlogs = list(islice(describe_backlogs(answer, scope), _MAX_LOAD_SENTENCES))
    sentences += backlogs or [summarize_load(load, scope) for load in _select_main_load(answer, jobs)]
    if _are_jobs_the_subject(answer, jobs):
        sentences += [] if any(load.count > 1 for load in answer.loads) else summarize_failures(jobs, scope)
        sentences += summarize_jobs(jobs, scope)
    return Text(
        sentences=[" ".join(sentences) or "The simulation finished. The scenario has no expectations to check."],
        verdict="" if not verdicts else "PASS" if all(verdict.held for verdict in verdicts) else "FAILED",
        metrics=outcomes.metrics,
        is_summary=True,
    )


def _select_main_load(answer: Answer, jobs: Sequence[JobTimes]) -> list[LoadResult]:
    """Return the load that the answer is about, if any: the first with several requests, or else a lone request."""
    if several := [load for load in answer.loads if load.count > 1]:
        return several[:1]
    # A lone job has a sentence of its own.
    is_stated = _are_jobs_the_subject(answer, jobs) and (summarize_failures(jobs, "") or summarize_jobs(jobs, ""))
    return [] if is_stated else [load for load in answer.loads if load.count or load.is_withheld][:1]


def _count_verdicts(verdicts: Sequence[Verdict], run_count: int) -> str:
    failed = sum(verdict.runs_failed > 0 for verdict in verdicts)
    unknown = sum(not verdict.held for verdict in verdicts) - failed
    if not failed and not unknown:
        openings = {1: "The expectation holds", 2: "Both expectations hold"}
        opening = openings.get(len(verdicts), f"All {len(verdicts)} expectations hold")
        return f"{opening} in each of {run_count} runs." if run_count > 1 else f"{opening}."
    subject = f"{failed or unknown} of {len(verdicts)} expectations" if verdicts[1:] else "The expectation"
    if not failed:
        return f"{subject} cannot be decided."
    rest = f", and {unknown} cannot be decided" if unknown else ""
    return f"{subject} {'does' if failed == 1 else 'do'} not hold{rest}."


# Metrics


def _tabulate_requested(data: RunData, stated: Collection[str]) -> Table:
    """Return the values of ``expect`` and ``show`` but those that are ``stated``, with missed expectations first."""
    quantities = {quantity.metric: quantity for quantity in data.quantities}
    verdicts = [verdict for verdict in data.expectations if not verdict.held or verdict.metric not in stated]
    rows = []
    # A lower and an upper limit that both hold share a row.
    held: dict[str, list[str]] = {}
    for verdict in verdicts:
        if verdict.held:
            held.setdefault(verdict.metric, []).append(verdict.text)
        else:
            cells = _label(verdict.metric, quantities), found_text(verdict), f"{verdict_word(verdict)}: {verdict.text}"
            rows.append(Row(cells, [verdict.metric]))
    prefix = "PASS:" if rows else "expected"
    for name, texts in held.items():
        rows.append(_create_row(name, quantities, f"{prefix} {' and '.join(texts)}"))
    if data.answer.has_show:
        rows += _list_headline_rows(data, stated)
    table = _tabulate_values(data, rows, Priority.SHOWN)
    # The reason why a value is withheld must be wrapped.
    return replace(table, numeric=()) if any(verdict.withheld for verdict in verdicts) else table


def _tabulate_headlines(data: RunData, stated: Collection[str]) -> Table:
    """Return the default headlines: of the subsystems that the expectations name, or else of all."""
    focus = {part_of(verdict.metric) for verdict in data.expectations}
    rows = [row for row in _list_headline_rows(data, stated) if not focus or part_of(row.metrics[0]) in focus]
    return _tabulate_values(data, rows, Priority.SHOWN)


def _list_headline_rows(data: RunData, stated: Collection[str]) -> list[Row]:
    quantities = {quantity.metric: quantity for quantity in data.quantities}
    seen = {_identify(name, quantities) for name in (*stated, *(verdict.metric for verdict in data.expectations))}
    rows = []
    for headline in data.answer.headlines:
        name = headline.name
        if _identify(name, quantities) not in seen:
            seen.add(_identify(name, quantities))
            rows.append(_create_row(name, quantities, remark=name))
    return rows


def _create_row(name: str, quantities: Mapping[str, Quantity], remark: str) -> Row:
    value = format_estimate(quantities[name]) if name in quantities else "nothing to measure"
    return Row((_label(name, quantities), value, remark), [name])


def _tabulate_values(data: RunData, rows: Sequence[Row], priority: Priority) -> Table:
    legend = INTERVAL_LEGEND if any(quantity.runs > 1 for quantity in data.quantities) else ""
    return Table(columns=("", "", ""), rows=rows, numeric=[1], legend=legend, priority=priority)


def _identify(name: str, quantities: Mapping[str, Quantity]) -> str:
    """Return the name of a value, but without its statistic if that is of a single sample."""
    metric, _, statistic = name.rpartition(".")
    counts = [quantities.get(f"{metric}.{part}") for part in ("count", "open")]
    sample_count = sum(count.value or 0 for count in counts if count)
    return metric if sample_count == 1 and statistic not in ("count", "open") else name


def _label(name: str, quantities: Mapping[str, Quantity]) -> str:
    identity = _identify(name, quantities)
    return quantities[identity].label if identity in quantities else get_label(identity)


# Queries, links and figures


def _list_query_files(results: Results) -> list[Path]:
    return [path for folder in results.run_folders[:1] for path in sorted(folder.glob("answers/*.csv"))]


def _tabulate_query(path: Path, scope: str, priority: Priority) -> Section:
    """Return the first rows of a query's answer. That of a failed query has none: its error is in the timeline."""
    with path.open(encoding="utf-8", newline="") as file:
        lines = csv.reader(file)
        try:
            columns = next(lines, [])
            rows = [Row(cells) for cells in islice(lines, _MAX_QUERY_ROWS) if len(cells) == len(columns)]
            more = sum(1 for _ in lines)
        except csv.Error:
            return Text(sentences=[f"{path.name} has a value that is too long to show."], priority=priority)
    if not rows:
        return Text(sentences=[f'No rows came from "{path.stem}"{scope}.'], priority=priority)
    legend = f"{path.name} has {counted(more, 'more row')}." if more else ""
    return Table(title=f'Answer of "{path.stem}"{scope}:', columns=columns, rows=rows, legend=legend, priority=priority)


def _list_links(data: RunData, results: Results) -> Iterator[Link]:
    answer = data.answer
    for path in _list_query_files(results)[:1]:
        yield Link("Answers", f"{{directory}}/{path.parent.relative_to(results.directory.absolute()).as_posix()}")
    has_failed = any(verdict.runs_failed for verdict in data.expectations)
    has_errors = any(load.total and load.total.errors for load in answer.loads)
    if answer.violated_run is not None:
        run = f" --run {answer.violated_run}" if answer.violated_run else ""
        yield Link("Explain", f"feitian why {{directory}}{run} --fact run.violated:0")
    elif has_failed or (has_errors and not answer.timeline.triggers):
        yield Link("Explain", "feitian why {directory}")
    else:
        yield Link("Explore", "feitian explore {directory}")


def _draw(data: RunData, width_in: float | None) -> Gallery:
    from feitian_sim.report.figures.drawing.gallery import by_relevance, gallery
    from feitian_sim.report.figures.drawing.style import COLUMN_IN

    drawn = gallery(data, width_in or COLUMN_IN)
    return replace(drawn, drawings=tuple(by_relevance(drawn.drawings, data)))
