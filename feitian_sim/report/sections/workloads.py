"""The Workloads in the report of a run: a row for each workload, and the table of a workload's phases."""

from collections.abc import Iterator, Sequence
from typing import TYPE_CHECKING, NamedTuple

from feitian_sim.experiments.answer.answer import Answer
from feitian_sim.experiments.answer.loads import LoadResult
from feitian_sim.experiments.answer.requests import list_operations, measure_after_warmup
from feitian_sim.experiments.answer.text import AFFECTED, label_phases
from feitian_sim.experiments.results.reader import SEGMENTS_FILE
from feitian_sim.kernel.measures.phrases import join_words
from feitian_sim.kernel.number_format import format_number, format_quantity, format_seconds, pluralize
from feitian_sim.report.model import Cell, Priority, Row, Table, Text, Tile
from feitian_sim.report.sections.estimates import ESTIMATE_LEGEND, ESTIMATE_MARK, format_count
from feitian_sim.report.sections.timeline import format_times

if TYPE_CHECKING:
    from feitian_sim.kernel.measures.metric import Tables
    from feitian_sim.runtime.segment_stats import WindowStats

#: With more workloads, their details are on the screen only with ``--all``.
_MAX_DETAILED_WORKLOADS = 2
#: A workload with fewer requests has no table of phases.
_MIN_PHASE_REQUESTS = 100
#: A rate over fewer expected requests is mostly chance: a Poisson count of 20 has a standard error of 22 %.
_MIN_RATE_REQUESTS = 20
_BLANK = "-"
RATE_LEGEND = "req/s counts successful requests, over the time in which the workload was active."


class Cells(NamedTuple):
    """The formatted statistics of a workload in one window of time."""

    requests: str = _BLANK
    failed: str = _BLANK
    unanswered: str = _BLANK
    rate: str = _BLANK
    p50: str = _BLANK
    p99: str = _BLANK
    max: str = _BLANK


_HEADER = Cells("requests", "failed", "unanswered", "req/s", "p50", "p99", "max")


def get_detail_priority(answer: Answer) -> Priority:
    """Return where the details of the workloads appear: their phases, the tasks of jobs, and the rows of queries."""
    count = sum(load.has_requests for load in answer.loads)
    return Priority.SHOWN if count <= _MAX_DETAILED_WORKLOADS else Priority.DETAIL


def describe_workloads(answer: Answer, scope: str = "") -> Table | Text:
    """Return a row for each workload that records requests in the first run, or only remarks if none does.

    ``scope`` is `` in run 0`` or empty.
    """
    loads = [load for load in answer.loads if load.has_requests]
    if not loads:
        return Text(title=f"Workloads{scope}", sentences=list(_list_remarks(answer)))
    totals = [format_total(answer, load) for load in loads]
    header, *lines = _select_columns(totals)
    segments = answer.timeline.segments
    span = ", after the warm-up" if segments and segments[0].start_s else ""
    return Table(
        title=f"Workloads{scope}{span}",
        columns=["name", *header],
        rows=[Row([load.name, *texts], answer.load_metrics) for load, texts in zip(loads, lines, strict=True)],
        numeric=range(1, len(header) + 1),
        legend=" ".join([*_explain_cells(totals), *_list_remarks(answer)]),
        is_beside_figure=True,
    )


def tabulate_operations(answer: Answer, run: Tables, scope: str = "") -> Table:
    """Return a row for each named operation of users' workloads; none if there are no such operations."""
    rows = {
        label: _format_window(stats, has_rate=True, is_estimate=False)
        for label, operations in list_operations(run)
        if (stats := measure_after_warmup(operations, run.warmup_s)) is not None
    }
    if not rows:
        return Table(columns=(), rows=())
    header, *lines = _select_columns(list(rows.values()))
    header = [{"requests": "operations", "req/s": "op/s"}.get(name, name) for name in header]
    segments = answer.timeline.segments
    return Table(
        title=f"Operations{scope}{', after the warm-up' if segments and segments[0].start_s else ''}",
        columns=["name", *header],
        rows=[Row([name, *texts]) for name, texts in zip(rows, lines, strict=True)],
        numeric=range(1, len(header) + 1),
        legend="An operation has failed if it had no effect, or if its outcome is unknown.",
    )


def list_workload_tiles(answer: Answer, scope: str = "") -> list[Tile]:
    """Return a tile for each workload that records requests: its rate, or the median time of whole jobs or queries."""
    tiles = []
    for load in answer.loads:
        if not load.has_requests:
            continue
        cells = format_total(answer, load)
        if load.noun == "request":
            value = f"{cells.rate} req/s"
            notes = [f"p99 {cells.p99}"]
        else:
            value = cells.p50
            notes = [
                f"median of {pluralize(load.count, load.noun)}" if load.count > 1 else pluralize(load.count, load.noun)
            ]
        notes.append(f"{cells.failed} failed")
        if _has_unanswered([cells]):
            notes.append(f"{cells.unanswered} unanswered")
        tiles.append(Tile(group=f"Workloads{scope}", label=load.name, value=Cell(value), note=", ".join(notes)))
    return tiles


def tabulate_phases(answer: Answer, load: LoadResult, scope: str = "") -> Table:
    """Return a row for each phase of a workload; none if it has a single phase, too many, or too few requests."""
    if not _has_phases(answer, load):
        return Table(columns=(), rows=())
    segments = answer.timeline.segments
    phases = format_phases(answer, load)
    header, *lines = _select_columns(phases)
    starts = format_times([segment.start_s for segment in segments])
    labels = label_phases(answer.timeline)
    rows = [
        Row([start, format_seconds(segment.end_s - segment.start_s), *texts, label], answer.load_metrics)
        for segment, start, texts, label in zip(segments, starts, lines, labels, strict=True)
    ]
    explained = list(_explain_cells([format_total(answer, other) for other in answer.loads]))
    legend = [sentence for sentence in _explain_cells(phases) if sentence not in explained]
    legend += _explain_phases(phases, labels)
    return Table(
        title=f"Phases of {load.name}{scope}",
        columns=["start", "duration", *header, "phase"],
        rows=rows,
        numeric=range(len(header) + 2),
        legend=" ".join(legend),
        priority=get_detail_priority(answer),
    )


def format_total(answer: Answer, load: LoadResult) -> Cells:
    """Format the statistics of a workload in the whole run."""
    if load.total is None:
        return Cells() if load.is_withheld else Cells(requests="0", failed="0", unanswered="0")
    return _format_window(load.total, has_rate=True, is_estimate=load.name in answer.sampled_loads)


def format_phases(answer: Answer, load: LoadResult) -> list[Cells]:
    """Format the statistics of a workload in each phase."""
    segments = answer.timeline.segments
    # The requests to expect follow from the rate before the first trigger, or else from that of the whole run.
    usual = (None if segments[0].triggers else load.segments[0]) or load.total
    usual_per_s = usual.rate_per_s if usual else 0.0
    is_estimate = load.name in answer.sampled_loads
    phases = []
    for segment, stats in zip(segments, load.segments, strict=True):
        if stats is None:
            phases.append(Cells())
            continue
        expected_count = max(stats.count, usual_per_s * (segment.end_s - segment.start_s))
        phases.append(_format_window(stats, has_rate=expected_count >= _MIN_RATE_REQUESTS, is_estimate=is_estimate))
    return phases


def _has_phases(answer: Answer, load: LoadResult) -> bool:
    is_divided = len(answer.timeline.segments) > 1 and not answer.has_many_segments
    return is_divided and load.count >= _MIN_PHASE_REQUESTS


def _format_window(stats: WindowStats, *, has_rate: bool, is_estimate: bool) -> Cells:
    def format_latency(field: str) -> str:
        return format_seconds(stats.get_latency(field)) if stats.succeeded else _BLANK

    failed = format_count(stats.errors, is_estimate=is_estimate)
    return Cells(
        requests=format_count(stats.count, is_estimate=is_estimate),
        failed=f"{failed} ({format_quantity(stats.error_ratio, 'ratio')})" if stats.errors else failed,
        unanswered=format_count(stats.overdue, is_estimate=is_estimate),
        rate=format_number(stats.rate_per_s) if has_rate else _BLANK,
        p50=format_latency("p50_s"),
        p99=format_latency("p99_s"),
        max=format_latency("max_s"),
    )


def _has_unanswered(windows: Sequence[Cells]) -> bool:
    return any(cells.unanswered not in ("0", _BLANK) for cells in windows)


def _select_columns(windows: Sequence[Cells]) -> list[list[str]]:
    """Return the header and a line for each window. Unanswered requests have a column only if there are any."""
    fields = [field for field in Cells._fields if field != "unanswered" or _has_unanswered(windows)]
    return [[getattr(cells, field) for field in fields] for cells in (_HEADER, *windows)]


def _explain_cells(windows: Sequence[Cells]) -> Iterator[str]:
    yield RATE_LEGEND
    yield "p50, p99 and max are latencies."
    if any(cells.p50 == _BLANK and cells.requests not in ("0", _BLANK) for cells in windows):
        yield "A latency is a dash if no request succeeded."
    if _has_unanswered(windows):
        yield "Unanswered requests were overdue when the run ended."
    if any(text.startswith(">") for cells in windows for text in cells):
        yield "> marks a lower bound, because some requests failed or were never answered."
    if any(cells.requests.startswith(ESTIMATE_MARK) for cells in windows):
        yield ESTIMATE_LEGEND


def _explain_phases(phases: Sequence[Cells], labels: Sequence[str]) -> Iterator[str]:
    if any(cells.rate == _BLANK and cells.requests != _BLANK for cells in phases):
        yield "req/s is a dash if the phase is too short."
    yield "A request counts in the phase where it began or met a fault; req/s counts answers on arrival."
    if any(AFFECTED in label for label in labels):
        yield "Affected: without a leader, or in an outage."


def _list_remarks(answer: Answer) -> Iterator[str]:
    names_by_noun: dict[str, list[str]] = {}
    for load in answer.loads:
        if load.noun != "request":
            names_by_noun.setdefault(load.noun, []).append(load.name)
        if load.is_withheld:
            yield f"The results of {load.name} are withheld."
        elif not load.has_requests:
            yield f"Workload {load.name} recorded no individual requests."
        elif load.progress_bytes_per_s is not None:
            speed = format_quantity(load.progress_bytes_per_s, "B/s")
            yield f"Workload {load.name} moved {speed}, with {pluralize(load.count, load.noun)} still in progress."
    for noun, names in names_by_noun.items():
        yield f"For {join_words(names)}, a request is a whole {noun}."
    if get_detail_priority(answer) is Priority.DETAIL:
        yield "--all adds the details of each workload."
    is_divided = len(answer.timeline.segments) > 1
    if is_divided and any(load.count > 1 and not _has_phases(answer, load) for load in answer.loads):
        if answer.has_many_segments:
            yield f"The run has too many phases to show; {SEGMENTS_FILE} has them."
        else:
            yield f"Phases are shown from {_MIN_PHASE_REQUESTS} requests; {SEGMENTS_FILE} always has them."
