"""The loads in the report of a run: a table by segment, a table of the whole run, or a sentence."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import TYPE_CHECKING, NamedTuple

from feitian_sim.experiments.answer.answer import Answer
from feitian_sim.experiments.answer.loads import LoadResult
from feitian_sim.experiments.answer.text import list_in_force
from feitian_sim.kernel.number_format import counted, format_number, format_quantity, format_row, format_seconds
from feitian_sim.report.model import Priority, Row, Section, Table, Text
from feitian_sim.report.sections.timeline import format_times

if TYPE_CHECKING:
    from feitian_sim.runtime.segment_stats import WindowStats

#: A rate over fewer expected requests is mostly chance: a Poisson count of 20 has a standard error of 22 %.
_MIN_RATE_REQUESTS = 20
_BLANK = "-"


class Cells(NamedTuple):
    """The formatted statistics of some windows of time, each in one unit. A list is empty if it would say nothing."""

    requests: list[str]
    rate: list[str]
    errors: list[str]
    p50: list[str]
    p99: list[str]
    max: list[str]


def describe_loads(answer: Answer, scope: str = "", stated: Sequence[LoadResult] = ()) -> list[Section]:
    """Return the sections about the loads of the first run. ``scope`` is `` in run 0`` or empty.

    The screen divides the first load with several requests, and the page all. The sentences of the loads that the
    answer has ``stated`` are left out.
    """
    tabulated = [load for load in answer.loads if load.count > 1 and load.progress_bytes_per_s is None]
    divided = tabulated if len(answer.timeline.segments) > 1 and not answer.has_many_segments else []
    sections: list[Section] = [_tabulate_segments(answer, load, scope, Priority.SHOWN) for load in divided[:1]]
    if others := tabulated[len(sections) :]:
        sections.append(_tabulate_totals(answer, others, scope))
    sentences = [
        summarize_load(load, scope) for load in answer.loads if load.has_requests and load not in (*tabulated, *stated)
    ]
    sections.append(Text(sentences=sentences, metrics=answer.load_metrics))
    return [*sections, *(_tabulate_segments(answer, load, scope, Priority.DETAIL) for load in divided[1:])]


def describe_backlogs(answer: Answer, scope: str) -> Iterator[str]:
    """Yield a sentence for each load whose requests pile up."""
    for load in answer.loads:
        if (stats := load.total) is not None and stats.offered_per_s is not None:
            yield (
                f'Load "{load.name}" is not keeping up{scope}: {format_number(stats.offered_per_s)} {load.noun}s arrive '
                f"per second, and {format_number(stats.open)} were unfinished at the end."
            )


def summarize_load(load: LoadResult, scope: str = "") -> str:
    """Return the outcome of a load's requests in a sentence or two."""
    stats = load.total
    if load.is_withheld:
        return f'The results of load "{load.name}" are withheld.'
    if stats is None or not stats.count:
        return f'Load "{load.name}" had no {load.noun} to measure{scope}.'
    if load.progress_bytes_per_s is not None:
        return (
            f'Load "{load.name}" moved {format_quantity(load.progress_bytes_per_s, "B/s")}{scope}, with '
            f"{counted(stats.count, load.noun)} still in progress at the end."
        )
    if stats.count == 1:
        outcome = "failed after" if stats.errors else "was unfinished after" if stats.open else "took"
        return f'The {load.noun} of load "{load.name}" {outcome} {format_seconds(stats.max_s)}{scope}.'
    outcome = f"{stats.errors:,} failed" if stats.errors else "None failed"
    if stats.overdue or stats.open == stats.count:
        outcome += f", and {stats.open:,} had not ended when the run did"
    elif stats.succeeded:
        outcome += f", and the slowest took {format_seconds(stats.latency('max_s')).replace('>', 'over')}"
    return f'Load "{load.name}" completed {counted(stats.succeeded, load.noun)}{scope}. {outcome}.'


def format_segments(answer: Answer, load: LoadResult) -> Cells:
    """Format a load's statistics in each segment."""
    segments = answer.timeline.segments
    # The requests to expect follow from the rate before the first trigger, or else from that of the whole run.
    usual = (None if segments[0].triggers else load.segments[0]) or load.total
    usual_per_s = usual.rate_per_s if usual else 0.0
    rates = []
    for segment, stats in zip(segments, load.segments, strict=True):
        expected = max(stats.count, usual_per_s * (segment.end_s - segment.start_s)) if stats else 0
        rates.append(stats.rate_per_s if stats and expected >= _MIN_RATE_REQUESTS else None)
    return _format_windows(load.segments, rates)


def format_totals(loads: Sequence[LoadResult]) -> Cells:
    """Format the statistics of each load in the whole run."""
    windows = [load.total for load in loads]
    return _format_windows(windows, [stats.rate_per_s if stats else None for stats in windows])


def _format_windows(windows: Sequence[WindowStats | None], rates: Sequence[float | None]) -> Cells:
    def list_latencies(field: str, min_count: int) -> list[float | None]:
        return [
            stats.latency(field) if stats and stats.count >= min_count and stats.errors < stats.count else None
            for stats in windows
        ]

    p50_s = list_latencies("p50_s", min_count=2)
    p99_s = list_latencies("p99_s", min_count=2)
    max_s = list_latencies("max_s", min_count=1)

    def format_latencies(values: Sequence[float | None]) -> list[str]:
        """Format the values in the unit that suits all latencies."""
        texts = format_row([*values, *p50_s, *p99_s, *max_s], "s")[: len(values)]
        return texts if any(value is not None for value in values) else []

    return Cells(
        requests=[format_number(stats.count) if stats else _BLANK for stats in windows],
        rate=format_row(rates, "") if any(rate is not None for rate in rates) else [],
        errors=list(map(_format_errors, windows)) if any(stats and stats.errors for stats in windows) else [],
        p50=format_latencies(p50_s),
        p99=format_latencies(p99_s),
        max=format_latencies(max_s),
    )


def _format_errors(stats: WindowStats | None) -> str:
    if stats is None:
        return _BLANK
    return f"{format_number(stats.errors)} ({format_quantity(stats.error_ratio, 'ratio')})" if stats.errors else "0"


def _label_cells(cells: Cells, noun: str) -> dict[str, list[str]]:
    labelled = {
        f"{noun}s": cells.requests,
        "answers/s": cells.rate,
        "failed": cells.errors,
        "median": cells.p50,
        "p99": cells.p99,
        "slowest": cells.max,
    }
    return {label: texts for label, texts in labelled.items() if texts}


def _explain_bounds(cells: Cells) -> str:
    has_bounds = any(text.startswith(">") for text in (*cells.p50, *cells.p99, *cells.max))
    return "A time with > includes requests that failed or were never answered." if has_bounds else ""


def _tabulate_totals(answer: Answer, loads: Sequence[LoadResult], scope: str) -> Table:
    cells = format_totals(loads)
    columns = _label_cells(cells, loads[0].noun if len({load.noun for load in loads}) == 1 else "request")
    segments = answer.timeline.segments
    span = " after warm-up" if segments and segments[0].start_s else ", whole run" if segments[1:] else ""
    return Table(
        columns=[f"Load{scope}{span}", *columns],
        rows=[
            Row([load.name, *texts], answer.load_metrics) for load, *texts in zip(loads, *columns.values(), strict=True)
        ],
        numeric=range(1, len(columns) + 1),
        legend=_explain_bounds(cells),
    )


def _tabulate_segments(answer: Answer, load: LoadResult, scope: str, priority: Priority) -> Table:
    segments = answer.timeline.segments
    cells = format_segments(answer, load)
    columns = {
        "from": format_times([segment.start_s for segment in segments]),
        "for": format_times([segment.end_s - segment.start_s for segment in segments]),
        "in force": list_in_force(answer.timeline),
        **_label_cells(cells, load.noun),
    }
    return Table(
        title=f'Load "{load.name}"{scope}:' if scope or answer.loads[1:] else "",
        columns=list(columns),
        rows=[Row(texts, answer.load_metrics) for texts in zip(*columns.values(), strict=True)],
        numeric=[0, 1, *range(3, len(columns))],
        legend=_explain_bounds(cells),
        priority=priority,
        is_indented=True,
    )
