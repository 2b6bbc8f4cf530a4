"""Divides the time since an incident into phases, and finds the one in which a load suffered most.

Statistics over a whole incident hide its worst part: 15 minutes of timeouts do not move the p99 of a repair that takes
hours. The phases cover the time from the trigger to the end of the run once, and each fault starts a new one.
"""

from __future__ import annotations

from bisect import bisect_right
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from itertools import pairwise
from math import fsum
from operator import attrgetter

import numpy as np

from feitian_sim.experiments.answer.detections import find_detections
from feitian_sim.experiments.answer.phases import fault_windows
from feitian_sim.experiments.answer.requests import WindowStats, measure_rate, summarize_requests
from feitian_sim.experiments.answer.timeline import MOVE_NAMES, Link
from feitian_sim.kernel.columns import blocks
from feitian_sim.kernel.intervals import Interval
from feitian_sim.kernel.metric import Column, Floats, Tables
from feitian_sim.pangu.metrics.recovery import DETECTIONS
from feitian_sim.runtime.load_requests import LoadRequests

#: With more phases than this, those of the same name are pooled.
_MAX_PHASES = 16
#: A failover or repair that starts within this time of its cause includes the wait. Source: own choice.
_MAX_LEAD_S = 30.0
#: Latencies or error rates within this factor count as equal. Source: own choice.
_SIMILAR = 1.2
#: From this error rate on, the p99 is a failed request, so errors outweigh any latency.
_MIN_ERROR_RATIO = 0.01
_UNDETECTED = "before detection"
_UNDETECTED_BY_FUXI = "before Fuxi's detection"
_REPAIR = "during repair"
_FAILOVER = "during failover"
_FAULT = "during the fault"
_EARLY = "early in the fault"
#: What follows a phase while the fault is still in force.
_FOLLOWING = {
    _UNDETECTED: "after detection",
    _UNDETECTED_BY_FUXI: "after detection",
    _REPAIR: "after repair",
    _FAILOVER: "after failover",
    _EARLY: "later in the fault",
}


@dataclass(frozen=True, slots=True)
class IncidentPhase:
    """A part of an incident, such as ``before detection``. With many faults it has several spans of time."""

    name: str
    spans_s: tuple[tuple[float, float], ...]

    @property
    def duration_s(self) -> float:
        """The total length of its spans."""
        return fsum(end_s - start_s for start_s, end_s in self.spans_s)


def divide_incident(run: Tables, links: Sequence[Link]) -> tuple[IncidentPhase, ...]:
    """Return the phases of the incident with the timeline ``links``, in order of time; empty without one."""
    if not links:
        return ()
    onsets_s = _list_onsets_s(run, links[0].start_s)
    activities = _list_activities(run, links, onsets_s)
    times_s = [time_s for spans in activities.values() for span in spans for time_s in span]
    edges_s = np.unique(np.clip([*onsets_s, *times_s, run.duration_s], onsets_s[0], run.duration_s))
    is_active = {name: _is_covered(edges_s[:-1], spans) for name, spans in activities.items()}
    is_onset = np.isin(edges_s, onsets_s)
    idle = "after the fault" if activities[_FAULT] else "after the change"
    phases: list[IncidentPhase] = []
    for index, (start_s, end_s) in enumerate(pairwise(edges_s.tolist())):
        name = next((name for name, mask in is_active.items() if mask[index]), idle)
        previous = "" if is_onset[index] else phases[-1].name
        if name == _FAULT:
            name = previous if previous in _FOLLOWING.values() else _FOLLOWING.get(previous, name)
        from_s = phases.pop().spans_s[0][0] if name == previous else start_s
        phases.append(IncidentPhase(name, ((from_s, end_s),)))
    if len(phases) <= _MAX_PHASES:
        return tuple(phases)
    pooled: dict[str, list[Interval]] = {}
    for phase in phases:
        pooled.setdefault(phase.name, []).extend(phase.spans_s)
    return tuple(IncidentPhase(name, tuple(spans)) for name, spans in pooled.items())


def _list_onsets_s(run: Tables, trigger_s: float) -> list[float]:
    return sorted({trigger_s, *run.column("faults.started", "time_s").tolist()})


def _is_covered(times_s: Floats, spans: Sequence[Interval]) -> Column:
    started = np.searchsorted(sorted(start_s for start_s, _ in spans), times_s, side="right")
    ended = np.searchsorted(sorted(end_s for _, end_s in spans), times_s, side="right")
    return started > ended


def _extend_to_cause(start_s: float, causes_s: Sequence[float]) -> float:
    cause_s = causes_s[max(0, bisect_right(causes_s, start_s) - 1)]
    return cause_s if 0 <= start_s - cause_s <= _MAX_LEAD_S else start_s


def _list_activities(run: Tables, links: Sequence[Link], onsets_s: Sequence[float]) -> dict[str, list[Interval]]:
    """Return the spans of each activity. Where they overlap, the first names the phase."""

    def find_end_s(link: Link) -> float:
        return run.duration_s if link.end_s is None else link.end_s

    outages = [(_extend_to_cause(link.start_s, onsets_s), link.end_s) for link in links[1:] if link.is_outage]
    undetected = _list_undetected(run, onsets_s)
    return {
        _FAILOVER: [(start_s, end_s) for start_s, end_s in outages if end_s is not None],
        _UNDETECTED: undetected,
        _REPAIR: list(_list_repairs(run, sorted(end_s for _, end_s in undetected))),
        "during the outage": [(start_s, run.duration_s) for start_s, end_s in outages if end_s is None],
        **{
            f"during the {what}": [(link.start_s, find_end_s(link)) for link in links if link.what == what]
            for what in MOVE_NAMES.values()
        },
        _UNDETECTED_BY_FUXI: [
            (detection.fault_s, detection.detected_s)
            for detection in find_detections(run, "fuxi.machine_lost", "machine", onsets_s[0])
        ],
        _EARLY: [] if undetected else list(_list_early_waves(run, links)),
        _FAULT: [(fault.start_s, fault.end_s) for fault in fault_windows(run, run.duration_s)],
        "during the rollout": [(link.start_s, find_end_s(link)) for link in links if link.layer == "Dayu"],
    }


def _list_early_waves(run: Tables, links: Sequence[Link]) -> Iterator[Interval]:
    """Yield the time that clients took to get around a fault by themselves, if that was less than half of the fault."""
    waves = [(link.start_s, link.end_s) for link in links if link.layer == "users" and link.end_s is not None]
    for fault in fault_windows(run, run.duration_s):
        for start_s, end_s in waves:
            if 0 <= start_s - fault.start_s <= _MAX_LEAD_S and end_s < (fault.start_s + fault.end_s) / 2:
                yield fault.start_s, end_s


def _list_undetected(run: Tables, onsets_s: Sequence[float]) -> list[Interval]:
    """Return the time from each fault to its detection: as a dead chunk server, as lost replicas, or else by Fuxi."""
    servers = find_detections(run, "pangu.server_dead", "server", onsets_s[0])
    detected_s = {detection.fault_s: detection.detected_s for detection in servers}
    losses_s = np.concatenate([run.column(kind, "time_s") for kind in DETECTIONS])
    for time_s in np.setdiff1d(losses_s[losses_s >= onsets_s[0]], run.column("pangu.server_dead", "time_s")).tolist():
        detected_s.setdefault(onsets_s[bisect_right(onsets_s, time_s) - 1], time_s)
    for detection in find_detections(run, "fuxi.machine_lost", "machine", onsets_s[0]):
        detected_s.setdefault(detection.fault_s, detection.detected_s)
    # What is found after a fault has ended, as by a new master, still starts a repair. No client waited for it.
    ends_s = {fault.start_s: fault.end_s for fault in sorted(fault_windows(run, np.inf), key=attrgetter("end_s"))}
    return [
        (time_s if fault_s < ends_s.get(fault_s, np.inf) < time_s else fault_s, time_s)
        for fault_s, time_s in detected_s.items()
    ]


def _list_repairs(run: Tables, detections_s: Sequence[float]) -> Iterator[Interval]:
    """Yield the span of the copies that started after each detection."""
    started_s = run.column("pangu.repair", "started_s")
    order = np.argsort(started_s, kind="stable")
    started_s = started_s[order]
    ended_s = run.column("pangu.repair", "time_s")[order]
    for first, last in pairwise(np.searchsorted(started_s, [*detections_s, np.inf])):
        if first < last:
            is_unfinished = last == len(order) and run.durations(None, "pangu.repair") is not None
            end_s = run.duration_s if is_unfinished else float(ended_s[first:last].max())
            yield _extend_to_cause(float(started_s[first]), detections_s), end_s


def measure_phases(requests: LoadRequests, phases: Sequence[IncidentPhase]) -> tuple[WindowStats | None, ...]:
    """Return one load's statistics in each phase; None where it had no request.

    A request belongs to the phase in which it started, or to that of the last fault that it met. So a request that
    waits through an outage does not count against the time after it. Rates count answers when they arrive.
    """
    if not phases:
        return ()
    requests = requests.count_rejections_as_failures()
    onsets_s = np.array([-np.inf, *_list_onsets_s(requests.tables, phases[0].spans_s[0][0])])
    starts = sorted((start_s, number) for number, phase in enumerate(phases) for start_s, _ in phase.spans_s)
    starts_s = np.array([start_s for start_s, _ in starts])
    numbers = np.array([-1, *(number for _, number in starts)])
    phase_of = np.empty(len(requests.start_s), dtype=np.int8)
    for block in blocks(len(phase_of)):
        last_onset_s = onsets_s[np.searchsorted(onsets_s, requests.end_s[block], side="right") - 1]
        at_s = np.maximum(requests.start_s[block], last_onset_s)
        phase_of[block] = numbers[np.searchsorted(starts_s, at_s, side="right")]
    return tuple(
        summarize_requests(requests, phase_of == number, measure_rate(requests, phase.spans_s) or 0.0)
        if number in phase_of
        else None
        for number, phase in enumerate(phases)
    )


def select_worst(
    phases: Sequence[IncidentPhase], measured: Sequence[WindowStats | None], before: WindowStats | None
) -> int | None:
    """Return the index of a load's worst phase; None if none is worse than the time ``before`` the incident.

    Phases rank by their error rate if it reaches 1 %, then by the rise of the p99 or the mean latency, then by rarer
    errors. The mean shows a stall that only a few requests see, as in a closed loop. Of similar phases the longest wins.
    """
    active = {index: stats for index, stats in enumerate(measured) if stats is not None}
    if not active:
        return None
    if before is None or before.mean_s is None:
        before = min(active.values(), key=lambda stats: (stats.error_ratio, stats.mean_s or 0.0))
    usual_ratio = _SIMILAR * before.error_ratio
    errors = {index: stats.error_ratio for index, stats in active.items() if stats.error_ratio > usual_ratio}
    slowdowns = {index: compute_slowdown(stats, before) for index, stats in active.items()}
    scores = (
        {index: ratio for index, ratio in errors.items() if ratio >= _MIN_ERROR_RATIO}
        or {index: slowdown for index, slowdown in slowdowns.items() if slowdown > _SIMILAR}
        or errors
    )
    worst = [index for index, score in scores.items() if score * _SIMILAR >= max(scores.values())]
    return max(worst, key=lambda index: phases[index].duration_s, default=None)


def compute_slowdown(stats: WindowStats, before: WindowStats) -> float:
    """Return the factor by which the p99 or the mean latency has risen, whichever is larger."""
    pairs = (stats.p99_s, before.p99_s), (stats.mean_s, before.mean_s)
    return max((now_s / usual_s for now_s, usual_s in pairs if now_s and usual_s), default=1.0)
