"""The oracle "summary against facts": the printed numbers of loads, recomputed from a plain list of requests.

It reads the text of the tables of loads, so it also covers their formatting. Only the triggers and segments
come from the code under test. Where the facts leave a value open, as histograms do, it accepts the possible range.
"""

import math
import re
from collections.abc import Iterator, Sequence
from typing import Any, NamedTuple

from feitian_sim.experiments.answer.answer import Answer
from feitian_sim.experiments.answer.loads import LoadResult
from feitian_sim.kernel.measures.metric import Tables
from feitian_sim.report.sections.workloads import format_phases, format_total
from feitian_sim.scenario import Loaded
from feitian_sim.scenario.platform.wiring import RunResult
from tests.tools.accuracy.plotted import collect_answer

Finding = tuple[str, str]
Spans = Sequence[tuple[float, float]]

_UNITS = {"ns": 1e-9, "µs": 1e-6, "ms": 1e-3, "s": 1.0, "min": 60.0, "h": 3600.0, "d": 86_400.0, "%": 0.01, "": 1.0}
_QUANTITY = re.compile(r"(\d[\d,]*(?:\.\d+)?(?:e-?\d+)?)(?: (ns|µs|ms|s|min|h|d|%))?")
#: Three significant digits are printed.
_ROUNDING = 0.006
_SHARES = {"p50": 0.5, "p99": 0.99, "max": 1.0}


class Requests(NamedTuple):
    """``number`` equal requests that ended between ``from_s`` and ``until_s``, which are infinite for open ones."""

    from_s: float
    until_s: float
    first_start_s: float
    last_start_s: float
    latency_s: float
    number: int
    has_failed: bool

    @property
    def is_answered(self) -> bool:
        """Whether they ended without an error."""
        return not self.has_failed and self.until_s < math.inf


class Selection(NamedTuple):
    """The requests that certainly belong to a time window, and those that may."""

    certain: list[Requests]
    possible: list[Requests]


def check_summary(loaded: Loaded, result: RunResult) -> Iterator[Finding]:
    """Yield (cause without numbers, detail) for each statement about a load that contradicts the run's facts."""
    answer = collect_answer(loaded, result)
    for load in answer.loads:
        requests = list_requests(result.tables, result.facts.list_kinds(), load.name)
        if requests and not load.has_requests:
            yield "a load with requests has no statistics", load.name
        if load.total:
            yield from _check_totals(result.tables, answer, load, requests)
            yield from _check_accounts(result.tables, load.name, requests)
            if len(load.segments) > 1:
                yield from _check_segments(result.tables, answer, load, requests)


def _list_facts(tables: Tables, kind: str, load: str) -> list[dict[str, Any]]:
    columns = {name: column.tolist() for name, column in tables.columns(kind).items()}
    facts = [dict(zip(columns, values, strict=True)) for values in zip(*columns.values(), strict=True)]
    return [fact for fact in facts if fact.get("load", re.sub(r"-\d+$", "", fact.get("owner", ""))) == load]


def list_requests(tables: Tables, fact_kinds: Sequence[str], load: str) -> list[Requests]:
    """Return the requests of a load, from the raw facts of a run."""
    answers = {
        "NoSuchKey",
        "NotModified",
        *(fact["error"] for fact in _list_facts(tables, "workloads.regular_answer", load)),
    }
    setup = {fact["name"] for fact in _list_facts(tables, "odps.setup_statement", load)}
    setup |= {"create-bucket", "set-versioning", "delete-bucket"}
    kinds = ["workloads.request"] if tables.count("workloads.request", load=load) else fact_kinds
    requests = []
    for kind in kinds:
        names = set(tables.columns(kind))
        if "start_s" not in names or not names & {"ok", "error"}:
            continue
        for fact in _list_facts(tables, kind, load):
            if fact.get("name", fact.get("op")) not in setup:
                has_failed = not fact.get("ok", not fact.get("error")) and fact.get("error") not in answers
                start_s = fact["start_s"]
                end_s = fact["time_s"]
                requests.append(Requests(end_s, end_s, start_s, start_s, end_s - start_s, 1, has_failed))
    for fact in _list_facts(tables, "pangu.operation_bin", load):
        ends_s = sorted((fact["from_s"] + 1e-9, fact["until_s"] - 1e-9))
        starts_s = ends_s[0] - fact["latency_s"], ends_s[1] - fact["latency_s"]
        requests.append(Requests(ends_s[0], ends_s[1], *starts_s, fact["latency_s"], fact["count"], not fact["ok"]))
    for kind in ("workloads.dropped", "workloads.dropped_batch"):
        for fact in _list_facts(tables, kind, load):
            if fact["reason"].endswith("in flight"):
                times_s = fact.get("from_s", fact["time_s"]), fact.get("until_s", fact["time_s"])
                requests.append(Requests(*times_s, *times_s, 0.0, fact.get("count", 1), True))
    for fact in _list_facts(tables, "run.unfinished", load):
        if fact["what"] not in ("", "hold", *setup):
            start_s = fact["start_s"]
            age_s = tables.duration_s - start_s
            requests.append(Requests(math.inf, math.inf, start_s, start_s, age_s, fact["count"], False))
    return [request for request in requests if request.number]


def parse_quantity(printed: str) -> float:
    """Return the first number of a cell, in seconds or as a share."""
    number, unit = _QUANTITY.findall(printed)[0]
    return float(number.replace(",", "")) * _UNITS[unit]


def _count(requests: Sequence[Requests]) -> int:
    return sum(request.number for request in requests)


def _compare(what: str, shown: float, low: float, high: float) -> Iterator[Finding]:
    if not low * (1 - _ROUNDING) - 1e-9 <= shown <= high * (1 + _ROUNDING) + 1e-9:
        yield f"{what} differs from the facts", f"{shown:g} is not in {low:g} to {high:g}"


def _select_ended(requests: Sequence[Requests], from_s: float, until_s: float) -> Selection:
    return Selection(
        certain=[request for request in requests if from_s <= request.from_s and request.until_s < until_s],
        possible=[request for request in requests if from_s <= request.until_s and request.from_s <= until_s],
    )


def _find_ranked(values: list[tuple[float, int]], rank: int) -> float:
    for value, number in sorted(values):
        rank -= number
        if rank < 0:
            return value
    return math.inf


def _bound_percentile(selection: Selection, share: float) -> tuple[float, float]:
    """Return the range of a percentile. Uncertain requests may be the fastest, and unanswered ones the slowest."""
    certain, possible = selection
    rank = share * (_count(possible) - 1)
    slowest_s = max((request.latency_s for request in certain if request.is_answered), default=0.0)
    fastest = [(max(request.latency_s, slowest_s * request.has_failed), request.number) for request in certain]
    answered = [(request.latency_s, request.number) for request in certain if request.is_answered]
    low_s = _find_ranked([(0.0, _count(possible) - _count(certain)), *fastest], math.floor(rank))
    longest_s = max((request.latency_s for request in possible), default=0.0)
    return low_s, min(_find_ranked(answered, math.ceil(rank)), longest_s)


def _check_values(where: str, cells: dict[str, str], selection: Selection) -> Iterator[Finding]:
    low, high = (_count([request for request in part if request.has_failed]) for part in selection)
    yield from _compare(f"the error count {where}", parse_quantity(cells["failed"]), low, high)
    if share := cells["failed"].partition("(")[2]:
        ended = _count([request for request in selection.certain if request.until_s < math.inf])
        limits = low / max(_count(selection.possible), 1), high / max(ended, 1)
        yield from _compare(f"the error rate {where}", parse_quantity(share), *limits)
    for name, rank in _SHARES.items():
        if _QUANTITY.search(cells.get(name, "")):
            yield from _compare(f"{name} {where}", parse_quantity(cells[name]), *_bound_percentile(selection, rank))


def _check_rate(where: str, printed: str, tables: Tables, requests: list[Requests], spans: Spans) -> Iterator[Finding]:
    """A load is active from its first request to its last, or to the end of the run."""
    if not _QUANTITY.search(printed):
        return
    answered = [request for request in requests if request.is_answered]
    selections = [_select_ended(answered, *span) for span in spans]
    longest = min(request.first_start_s for request in requests), tables.duration_s
    shortest = min(request.last_start_s for request in requests), max(request.from_s for request in requests)
    longest_s, shortest_s = (
        sum(max(1e-12, min(until_s, last_s) - max(from_s, first_s)) for from_s, until_s in spans)
        for first_s, last_s in (longest, shortest)
    )
    low = sum(_count(selection.certain) for selection in selections) / longest_s
    high = sum(_count(selection.possible) for selection in selections) / shortest_s
    yield from _compare(f"the rate {where}", parse_quantity(printed), low, high)


def _check_totals(tables: Tables, answer: Answer, load: LoadResult, requests: list[Requests]) -> Iterator[Finding]:
    cells = format_total(answer, load)._asdict()
    from_s = answer.timeline.segments[0].start_s
    selection = Selection(
        certain=[request for request in requests if request.from_s >= from_s],
        possible=[request for request in requests if request.until_s >= from_s],
    )
    yield from _check_values("in the table", cells, selection)
    if _count(selection.possible) > 1:
        yield from _check_rate("in the table", cells["rate"], tables, requests, [(from_s, tables.duration_s)])


def _check_segments(tables: Tables, answer: Answer, load: LoadResult, requests: list[Requests]) -> Iterator[Finding]:
    table = format_phases(answer, load)
    for index, segment in enumerate(answer.timeline.segments):
        if load.segments[index] is not None:
            cells = table[index]._asdict()
            span = segment.start_s, segment.end_s
            yield from _check_values("of a segment", cells, _select_started(answer, requests, *span))
            yield from _check_rate("of a segment", cells["rate"], tables, requests, [span])


def _check_accounts(tables: Tables, load: str, requests: list[Requests]) -> Iterator[Finding]:
    """The failures that a load counts itself must be among its requests."""
    failed = _count([request for request in requests if request.has_failed])
    for kind in ("fuxi.load_account", "fuxi.service_account"):
        for account in _list_facts(tables, kind, load):
            if account["failed"] + account.get("rejected", 0) > failed:
                yield "a load counts failures that no request shows", f"{account}: {failed}"


def _select_started(answer: Answer, requests: list[Requests], from_s: float, until_s: float) -> Selection:
    """A request belongs to the time of its start, or of the last trigger that it met or the end of the warm-up."""
    first_cut_s = answer.timeline.segments[0].start_s
    onsets_s = [first_cut_s, *(trigger.start_s for trigger in answer.timeline.triggers)]
    selection = Selection([], [])
    for request in requests:
        first_s = max([request.first_start_s, *(time_s for time_s in onsets_s if time_s <= request.from_s)])
        last_s = max([request.last_start_s, *(time_s for time_s in onsets_s if time_s <= request.until_s)])
        if from_s <= first_s and last_s < until_s:
            selection.certain.append(request)
        if from_s <= last_s and first_s < until_s:
            selection.possible.append(request)
    return selection
