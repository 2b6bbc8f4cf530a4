"""Divides the time since an incident into phases, and measures the loads in each.

Statistics over a whole incident hide its worst part: 15 minutes of timeouts do not move the p99 of a repair that takes
hours. The phases cover the time from the trigger to the end of the run once.
"""

from __future__ import annotations

from bisect import bisect_right
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from enum import StrEnum
from itertools import pairwise
from math import fsum
from operator import attrgetter

import numpy as np

from feitian_sim.experiments.answer.detections import find_detections
from feitian_sim.experiments.answer.phases import fault_windows
from feitian_sim.experiments.answer.requests import WindowStats, measure_rate, summarize_requests
from feitian_sim.experiments.answer.timeline import Link
from feitian_sim.kernel.columns import blocks
from feitian_sim.kernel.incident import Effect
from feitian_sim.kernel.intervals import Interval
from feitian_sim.kernel.metric import Column, Floats, Tables, rows
from feitian_sim.pangu.metrics.recovery import has_only_losses, list_detections_s
from feitian_sim.runtime.load_requests import LoadRequests

#: A failover or repair that starts within this time of its cause includes the wait. Source: own choice.
_MAX_LEAD_S = 30.0


class Stage(StrEnum):
    """What happens in a phase."""

    UNDETECTED = "until detection"
    FAILOVER = "during failover"
    REPAIR = "during repair"
    OUTAGE = "during the outage"
    DRAIN = "during the drain"
    REBALANCING = "during rebalancing"
    EARLY = "early in the fault"
    FAULT = "during the fault"
    LATE = "later in the fault"
    ROLLOUT = "during the rollout"
    AFTER = "after"


#: What follows a stage while its fault is still in force.
_FOLLOWING = {
    Stage.UNDETECTED: Stage.LATE,
    Stage.FAILOVER: Stage.LATE,
    Stage.EARLY: Stage.LATE,
    Stage.LATE: Stage.LATE,
    Stage.REPAIR: Stage.AFTER,
    Stage.AFTER: Stage.AFTER,
}


@dataclass(frozen=True, slots=True)
class IncidentPhase:
    """A part of an incident, such as ``until detection``. With several faults it has several spans of time."""

    name: Stage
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
    times_s = [time_s for _, spans in activities for span in spans for time_s in span]
    edges_s = np.unique(np.clip([*onsets_s, *times_s, run.duration_s], onsets_s[0], run.duration_s))
    is_active = [(stage, _is_covered(edges_s[:-1], spans)) for stage, spans in activities]
    is_onset = np.isin(edges_s, onsets_s)
    spans_s: dict[Stage, list[Interval]] = {}
    undetected_since_s = _find_undetected_loss_s(run)
    previous = None
    for index, (start_s, end_s) in enumerate(pairwise(edges_s.tolist())):
        stage = next((stage for stage, mask in is_active if mask[index]), Stage.AFTER)
        if stage is Stage.FAULT and previous is not None and not is_onset[index]:
            stage = _FOLLOWING.get(previous, stage)
            if stage is Stage.AFTER and start_s >= undetected_since_s:
                stage = Stage.LATE
        from_s = spans_s[stage].pop()[0] if stage is previous else start_s
        spans_s.setdefault(stage, []).append((from_s, end_s))
        previous = stage
    stages = sorted(spans_s, key=lambda stage: stage is Stage.AFTER)
    return tuple(IncidentPhase(stage, tuple(spans_s[stage])) for stage in stages)


def _find_undetected_loss_s(run: Tables) -> float:
    """Return since when a chunk server that is not yet declared dead has been silent; infinity if no data is at risk."""
    silent = rows(run.columns("run.unfinished"), ends_as="pangu.server_dead")
    return float(np.min(silent.get("start_s", ()), initial=np.inf)) if run.last("pangu.at_risk", "groups") else np.inf


def _list_onsets_s(run: Tables, trigger_s: float) -> list[float]:
    return sorted({trigger_s, *run.column("faults.started", "time_s").tolist()})


def _is_covered(times_s: Floats, spans: Sequence[Interval]) -> Column:
    started = np.searchsorted(sorted(start_s for start_s, _ in spans), times_s, side="right")
    ended = np.searchsorted(sorted(end_s for _, end_s in spans), times_s, side="right")
    return started > ended


def _extend_to_cause(start_s: float, causes_s: Sequence[float]) -> float:
    cause_s = causes_s[max(0, bisect_right(causes_s, start_s) - 1)]
    return cause_s if 0 <= start_s - cause_s <= _MAX_LEAD_S else start_s


def _list_activities(run: Tables, links: Sequence[Link], onsets_s: Sequence[float]) -> list[tuple[Stage, list[Interval]]]:
    """Return the spans of each activity. Where they overlap, the first names the phase."""

    def list_spans(effect: Effect) -> list[Interval]:
        return [
            (link.start_s, run.duration_s if link.end_s is None else link.end_s)
            for link in links
            if link.effect is effect
        ]

    def list_outages(effect: Effect, *, has_ended: bool) -> list[Interval]:
        return [
            (_extend_to_cause(start_s, onsets_s), end_s)
            for start_s, end_s in list_spans(effect)
            if (end_s < run.duration_s) == has_ended
        ]

    undetected = _list_undetected(run, onsets_s)
    failovers = list_outages(Effect.OUTAGE, has_ended=True)
    elections = list_outages(Effect.LEADERLESS, has_ended=True)
    return [
        (Stage.FAILOVER, failovers),
        # Clients wait for a silent server whether or not a leader was lost with it.
        (Stage.UNDETECTED, undetected),
        (Stage.FAILOVER, elections),
        (Stage.REPAIR, list(_list_repairs(run, sorted(end_s for _, end_s in undetected)))),
        (Stage.OUTAGE, list_outages(Effect.OUTAGE, has_ended=False) + list_outages(Effect.LEADERLESS, has_ended=False)),
        (Stage.DRAIN, list_spans(Effect.DRAIN)),
        (Stage.REBALANCING, list_spans(Effect.REBALANCING)),
        # A failover is over when the clients have followed it.
        (
            Stage.FAILOVER if failovers or elections else Stage.EARLY,
            [] if undetected else list(_list_early_waves(run, links)),
        ),
        (Stage.FAULT, [(fault.start_s, fault.end_s) for fault in fault_windows(run, run.duration_s)]),
        (Stage.ROLLOUT, list_spans(Effect.ROLLOUT)),
    ]


def _list_early_waves(run: Tables, links: Sequence[Link]) -> Iterator[Interval]:
    """Yield the time that clients took to get around a fault by themselves, if that was less than half of the fault."""
    waves = [(link.start_s, link.end_s) for link in links if link.load and link.end_s is not None]
    for fault in fault_windows(run, run.duration_s):
        for start_s, end_s in waves:
            if 0 <= start_s - fault.start_s <= _MAX_LEAD_S and end_s < (fault.start_s + fault.end_s) / 2:
                yield fault.start_s, end_s


def _list_undetected(run: Tables, onsets_s: Sequence[float]) -> list[Interval]:
    """Return the time from each fault to its detection: as a dead chunk server, as lost replicas, or else by Fuxi."""
    losses_s = list_detections_s(run)
    servers = find_detections(run, "pangu.server_dead", "server", onsets_s[0], only_s=set(losses_s.tolist()))
    detected_s = {detection.fault_s: detection.detected_s for detection in servers}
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
    has_open_repairs = run.durations(None, "pangu.repair") is not None and not has_only_losses(run)
    for first, last in pairwise(np.searchsorted(started_s, [*detections_s, np.inf])):
        if first < last:
            is_unfinished = last == len(order) and has_open_repairs
            end_s = run.duration_s if is_unfinished else float(ended_s[first:last].max())
            yield _extend_to_cause(float(started_s[first]), detections_s), end_s


def measure_phases(requests: LoadRequests, phases: Sequence[IncidentPhase]) -> tuple[WindowStats | None, ...]:
    """Return one load's statistics in each phase; None where it was not active.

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
    rates = [measure_rate(requests, phase.spans_s) for phase in phases]
    return tuple(
        summarize_requests(requests, phase_of == number, rate or 0.0) if rate is not None or number in phase_of else None
        for number, rate in enumerate(rates)
    )
