"""The loads in the report of a run: a table by phase, and a sentence for each load that has no statistics."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import NamedTuple

from feitian_sim.experiments.answer.answer import Answer, LoadResult
from feitian_sim.experiments.answer.requests import WindowStats
from feitian_sim.kernel.number_format import counted, format_number, format_quantity, format_row, format_seconds
from feitian_sim.report.model import Priority, Row, Section, Table, Text

#: A rate over fewer expected requests is mostly chance: a Poisson count of 20 has a standard error of 22 %.
_MIN_RATE_REQUESTS = 20
_BLANK = "-"


class Cells(NamedTuple):
    """The formatted statistics of some windows of time, each in one unit. A list is empty if it would say nothing."""

    rate: list[str]
    errors: list[str]
    p50: list[str]
    p99: list[str]
    max: list[str]


def describe_loads(answer: Answer, scope: str = "") -> list[Section]:
    """Return the sections about the loads of the first run. ``scope`` is `` in run 0`` or empty."""
    tabulated = [load for load in answer.loads if _count_requests(load) > 1 and (load.during or any(load.phases))]
    sentences = [summarize_load(load, scope) for load in answer.loads if load.has_requests and load not in tabulated]
    if not tabulated:
        return [Text(sentences=sentences, metrics=answer.load_metrics)]
    if any(stats and stats.lower_bounds for load in tabulated for stats in _list_windows(load)):
        sentences.insert(0, "A time with > includes requests that failed or were never answered.")
    if not answer.phases:
        return [_tabulate_loads(answer, tabulated, scope, legend=" ".join(sentences))]
    return [_tabulate_phases(answer, tabulated, scope, legend=" ".join(sentences)), _list_phases(answer, scope)]


def describe_backlogs(answer: Answer, scope: str) -> Iterator[str]:
    """Yield a sentence for each load whose requests pile up."""
    for load in answer.loads:
        if (stats := load.during) is not None and stats.offered_per_s is not None:
            yield (
                f'Load "{load.name}" is not keeping up{scope}: {format_number(stats.offered_per_s)} {load.noun}s arrive '
                f"per second, and {format_number(stats.open)} were unfinished at the end."
            )


def summarize_load(load: LoadResult, scope: str = "") -> str:
    """Return a sentence about the outcome of a load's requests."""
    windows = [stats for stats in _list_windows(load) if stats and stats.count]
    if load.is_withheld:
        return f'The results of load "{load.name}" are withheld.'
    if not windows:
        return f'Load "{load.name}" had no {load.noun} to measure{scope}.'
    if _count_requests(load) > 1:
        succeeded = counted(sum(stats.succeeded for stats in windows), load.noun)
        errors = sum(stats.errors for stats in windows)
        sentence = f'Load "{load.name}" completed {succeeded}{scope}, and {f"{errors:,}" if errors else "none"} failed'
        if any(stats.overdue for stats in windows):
            sentence += f", but {sum(stats.open for stats in windows):,} had not ended when the run did"
        return f"{sentence}."
    (stats,) = windows
    outcome = "failed after" if stats.errors else "was unfinished after" if stats.open else "took"
    return f'The {load.noun} of load "{load.name}" {outcome} {format_seconds(stats.max_s)}{scope}.'


def format_phases(answer: Answer, load: LoadResult) -> Cells:
    """Format a load's statistics before the incident, and in each of its phases."""
    rates = [load.before.rate_per_s if load.before and load.before.count > 1 else None]
    for phase, stats in zip(answer.phases, load.phases, strict=True):
        expected = max(stats.count, (load.before or stats).rate_per_s * phase.duration_s) if stats else 0
        rates.append(stats.rate_per_s if stats and expected >= _MIN_RATE_REQUESTS else None)
    return _format_windows(_list_windows(load), rates)


def format_totals(loads: Sequence[LoadResult]) -> Cells:
    """Format the statistics of each load of a run without an incident."""
    windows = [load.during for load in loads]
    return _format_windows(windows, [stats.rate_per_s if stats else None for stats in windows])


def _list_windows(load: LoadResult) -> list[WindowStats | None]:
    return [load.before, *(load.phases or [load.during])]


def _count_requests(load: LoadResult) -> int:
    return sum(stats.count for stats in _list_windows(load) if stats)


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


def _label_cells(cells: Cells, noun: str, *, has_median: bool = True) -> dict[str, list[str]]:
    labelled = {
        f"{noun}s per second": cells.rate,
        "failed": cells.errors,
        "median latency": cells.p50 if has_median else [],
        "p99 latency": cells.p99,
        "slowest": cells.max,
    }
    return {label: texts for label, texts in labelled.items() if texts}


def _tabulate_loads(answer: Answer, loads: Sequence[LoadResult], scope: str, legend: str) -> Table:
    noun = loads[0].noun if len({load.noun for load in loads}) == 1 else "request"
    columns = _label_cells(format_totals(loads), noun)
    return Table(
        columns=[f"Load{scope} after warm-up" if answer.warmup_s else f"Load{scope}", *columns],
        rows=[
            Row([load.name, *cells], answer.load_metrics) for load, *cells in zip(loads, *columns.values(), strict=True)
        ],
        numeric=range(1, len(columns) + 1),
        legend=legend,
    )


def _tabulate_phases(answer: Answer, loads: Sequence[LoadResult], scope: str, legend: str) -> Table:
    names = ["before", *(phase.name for phase in answer.phases)]
    texts = [cells for load in loads for cells in format_phases(answer, load) if cells]
    shown = [index for index in range(len(names)) if any(cells[index] != _BLANK for cells in texts)]
    is_single = len(loads) == 1
    rows = []
    for load in loads:
        for label, cells in _label_cells(format_phases(answer, load), load.noun, has_median=is_single).items():
            name = f"  {label}" if is_single else f"  {load.name}: {label}"
            rows.append(Row([name, *(cells[index] for index in shown)], answer.load_metrics))
    return Table(
        columns=[f'Load "{loads[0].name}"{scope}' if is_single else f"Loads{scope}", *(names[index] for index in shown)],
        rows=rows,
        numeric=range(1, len(shown) + 1),
        legend=legend,
    )


def _list_phases(answer: Answer, scope: str) -> Table:
    starts = format_row([phase.spans_s[0][0] for phase in answer.phases], "s")
    durations = format_row([phase.duration_s for phase in answer.phases], "s")
    return Table(
        title=f"Phases{scope}",
        columns=("phase", "from", "periods", "total time"),
        rows=[
            Row((phase.name, start, format_number(len(phase.spans_s)), duration))
            for phase, start, duration in zip(answer.phases, starts, durations, strict=True)
        ],
        numeric=(1, 2, 3),
        legend="A request counts in the phase in which it started, or in that of the last fault that it met.",
        priority=Priority.DETAIL,
    )
