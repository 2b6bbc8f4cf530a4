"""The incident timeline: the effects of a run's first fault or planned change on each layer and on users.

Each entry (``Link``) is a time span with its cause, derived only from the facts of its layer. An entry that was still in
progress when the run ended has no end time.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from itertools import islice

import numpy as np

from feitian_sim.experiments.answer.detections import find_detections
from feitian_sim.experiments.answer.phases import fault_windows, missing_over_time
from feitian_sim.experiments.bottleneck import MAX_ELECTION_S
from feitian_sim.experiments.results.rollout_history import rollouts_of
from feitian_sim.kernel.metric import Column, Durations, Floats, Tables, rows
from feitian_sim.kernel.number_format import counted, format_seconds
from feitian_sim.pangu.metrics import recovery
from feitian_sim.pangu.metrics.moves import summarize_moves
from feitian_sim.runtime.incident import Incident, Span, first_time, last_time, overall_span, waves
from feitian_sim.runtime.load_requests import LoadRequests
from feitian_sim.runtime.subsystem import Subsystem, resolved
from feitian_sim.scenario.subsystems import SUBSYSTEMS

#: A request is slow if it takes this many times the p99 before the incident, and longer than any request before it.
_SLOW = 2.0
#: After the recovery, slow requests count only if they are this many times as frequent as chance explains, within this
#: many seconds on either side. By the rule of three, what none of n requests did has a probability below 3 / n.
_BEYOND_CHANCE, _NEAR_S = 3.0, 30.0
#: Slow requests were blocked if the longest waited for this share of their whole wave, and this many times the limit
#: of a slow one: they ended when their cause did. Source: own choice.
_BLOCKED_SHARE = 2 / 3
_BLOCKED = 10.0
_MAX_DETECTIONS = 3
#: The number of layers from which an incident gets the figure of layers.
_MIN_LAYERS = 4
_MAX_TARGETS = 3
_MONITORING, _USERS = "Shennong", "users"
_MISPLACED = "chunks misplaced"
#: The names of moves, by their reason.
MOVE_NAMES = {"drain": "drain", "balance": "rebalancing"}


@dataclass(frozen=True, slots=True)
class Link:
    """One entry of the incident timeline. ``end_s`` is None if it was still in progress when the run ended."""

    layer: str
    what: str
    start_s: float
    end_s: float | None
    cause: str

    @property
    def is_outage(self) -> bool:
        """Whether a part of the layer did not serve. Layers name such entries ``no master`` or ``partitions down``."""
        return self.layer != _USERS and (self.what.startswith("no ") or self.what.endswith(" down"))


_Layer = Callable[[Incident], Iterator[Span]]


def timeline(
    run: Tables, requests: Mapping[str, LoadRequests], subsystems: Sequence[Subsystem] = SUBSYSTEMS
) -> tuple[Link, ...]:
    """Return the incident's trigger, followed by its effects ordered by layer and time.

    The result is empty without a fault or a planned change. ``requests`` maps each load's name to its requests.
    """
    triggers = [link for link in (_fault(run), _rollout(run), _operation(run)) if link is not None]
    if not triggers:
        return ()
    trigger, *others = sorted(triggers, key=lambda link: link.start_s)
    incident = Incident(run, trigger.start_s, run.duration_s if trigger.end_s is None else trigger.end_s)
    links = [trigger, *others]
    services = {system.name.upper(): resolved(system.timeline) for system in subsystems if system.timeline}

    def users(incident: Incident) -> Iterator[Span]:
        # The last layer: ``links`` has all others by now.
        _, recovered_s = incident_window(run, links) or (0.0, run.duration_s)
        for load, own in requests.items():
            yield from _load(incident, load, own, recovered_s)

    for layer, spans in {**_LAYERS, **services, _USERS: users}.items():
        for what, start_s, end_s, cause in sorted(spans(incident), key=lambda span: (span[1], span[2] or np.inf)):
            links.append(Link(layer, what, max(trigger.start_s, start_s), end_s, cause))
    return tuple(links)


def incident_window(run: Tables, links: Sequence[Link]) -> tuple[float, float] | None:
    """Return the interval from the trigger until the platform and its users recover; None without a trigger.

    For a single fault that the platform reacts to, the interval ends with the recovery, even if the hardware stays down:
    a longer window would dilute the latency percentiles. For anything else (a gray failure, a rollout, several faults),
    it lasts until that event itself ends.
    """
    if not links:
        return None
    trigger, faults = links[0], fault_windows(run, run.duration_s)
    recovery = [link for link in links[1:] if link.layer not in (_MONITORING, _USERS)]
    # Misplaced chunks that wait for the hardware to return are no activity.
    recovery = [link for link in recovery if link.what != _MISPLACED or link.end_s is not None]
    first_waves = {link.what.replace(": blocked", ": slow"): link for link in reversed(links) if link.layer == _USERS}
    ends = [link.end_s for link in (*recovery, *first_waves.values())]
    if not recovery or trigger.layer != "hardware":
        ends.append(trigger.end_s if trigger.end_s != trigger.start_s or ends else None)
    if any(fault.start_s > trigger.start_s for fault in faults):
        ends += [fault.end_s for fault in faults]
    return trigger.start_s, max(run.duration_s if end_s is None else end_s for end_s in ends)


def outage_spans(run: Tables, links: Sequence[Link]) -> list[tuple[float, float]]:
    """Return the disjoint parts of the incident in which a fault was in force and the platform had not recovered.

    After them clients catch up on their backlog, so a rate over the whole incident looks as if nothing had happened.
    Empty if the incident did not start with a fault, or no fault has a duration.
    """
    window = incident_window(run, [link for link in links if link.layer != _USERS])
    if window is None or links[0].layer != "hardware":
        return []
    spans: list[tuple[float, float]] = []
    for fault in fault_windows(run, run.duration_s):
        end_s = min(fault.end_s, window[1])
        if spans and fault.start_s <= spans[-1][1]:
            spans[-1] = spans[-1][0], max(spans[-1][1], end_s)
        elif fault.start_s < end_s:
            spans.append((fault.start_s, end_s))
    return spans


def spans_layers(links: Sequence[Link]) -> bool:
    """Whether the incident affected enough layers to get the cross-layer figure.

    Incidents confined to the file system have their own figures.
    """
    return len(dict.fromkeys(link.layer for link in links)) >= _MIN_LAYERS


# Triggers


def _listed(names: Sequence[str]) -> str:
    more = f" and {len(names) - _MAX_TARGETS} more" if len(names) > _MAX_TARGETS else ""
    return ", ".join(names[:_MAX_TARGETS]) + more


def _fault(run: Tables) -> Link | None:
    windows = fault_windows(run, run.duration_s)
    if not windows:
        return None
    first = [window for window in windows if window.start_s == windows[0].start_s]
    kinds, targets = (list(dict.fromkeys(getattr(window, name) for window in first)) for name in ("kind", "target"))
    end_s, later = max(window.end_s for window in first), windows[len(first) :]
    cause = f"then {len(later)} more from {format_seconds(later[0].start_s)} on" if later else ""
    what = f"{_listed(kinds)} {_listed(targets)}".rstrip()
    return Link("hardware", what, first[0].start_s, end_s if end_s < run.duration_s else None, cause)


def _rollout(run: Tables) -> Link | None:
    rollouts = [rollout for rollout in rollouts_of(run) if rollout.versions]
    if not rollouts:
        return None
    first, last = rollouts[0], rollouts[-1]
    what = f"rollout of {first.what if len(first.versions) == 1 else f'{len(first.versions)} modules'}"
    outcome = "completed" if first.outcome == "done" else first.outcome.replace("-", " ")
    cause = outcome + (f": {first.reason}" if first.reason else "")
    cause += f", then {len(rollouts) - 1} more" if rollouts[1:] else ""
    return Link("Dayu", what, first.started_s, last.ended_s, cause)


def _operation(run: Tables) -> Link | None:
    ordered = run.columns("operations.requested")
    if not ordered:
        return None
    action, start_s = str(ordered["action"][0]), first_time(ordered)
    machines = list(dict.fromkeys(rows(ordered, action=action)["machine"].tolist()))
    return Link("operator", f"{action} {_listed(machines)}", start_s, start_s, "")


# Layers


def _leaderless(incident: Incident, group: str) -> list[tuple[float, float | None, bool]]:
    """Return the periods in which a Paxos group had no leader: start, end, and whether it outlasted any election."""
    ended = incident.after("replog.leader_absent", group=group)
    still = incident.after("run.unfinished", ends_as="replog.leader_absent", what=group)
    return [
        (start_s, end_s if found is ended else None, end_s - start_s > MAX_ELECTION_S)
        for found in (ended, still)
        if found
        for start_s, end_s in zip(found["start_s"].tolist(), found["time_s"].tolist(), strict=True)
    ]


def _waits_for_loading(incident: Incident, group: str, start_s: float, end_s: float | None) -> bool:
    """Return whether a member loaded its state for most of a leaderless period, and until the end of that period."""
    if end_s is None:
        loading = incident.after("run.unfinished", ends_as="replog.member_recovered", what=group)
        return bool(loading) and first_time(loading, "start_s") < (start_s + incident.run.duration_s) / 2
    recovered = incident.after("replog.member_recovered", group=group)
    if not recovered:
        return False
    is_last = (recovered["time_s"] <= end_s) & (recovered["time_s"] >= end_s - MAX_ELECTION_S)
    return bool((is_last & (recovered["recovery_s"] > (end_s - start_s) / 2)).any())


def _nuwa(incident: Incident) -> Iterator[Span]:
    periods = _leaderless(incident, "nuwa")
    for start_s, end_s, is_stuck in periods[:1]:
        detail = "no quorum to elect one" if is_stuck else "until a new leader is elected"
        if is_stuck and _waits_for_loading(incident, "nuwa", start_s, end_s):
            detail = "a restarted server loads its image and log"
        yield "no leader", start_s, end_s, detail + (f"; the first of {len(periods):,} times" if periods[1:] else "")


def _no_master(incident: Incident, subsystem: str) -> Iterator[Span]:
    stopped = incident.after(f"{subsystem}.master_stopped")
    if stopped:
        ready_s = incident.run.column(f"{subsystem}.master_ready", "time_s")
        later_s = ready_s[ready_s >= first_time(stopped)]
        end_s = float(later_s.min()) if len(later_s) else None
        start_s = first_time(stopped)
        yield "no master", start_s, end_s, _explain_no_master(incident, subsystem, start_s, end_s)


def _explain_no_master(incident: Incident, subsystem: str, start_s: float, end_s: float | None) -> str:
    """Return why a subsystem had no master from ``start_s`` to ``end_s``."""
    without_quorum: dict[str, None] = {}
    loading: dict[str, None] = {}
    groups = (("Nuwa", "Nuwa server", "nuwa"), ("the masters", "master", f"{subsystem}.masters"))
    for name, member, group in groups:
        for since_s, until_s, is_stuck in _leaderless(incident, group):
            if not (is_stuck and since_s < (end_s or np.inf) and (until_s or np.inf) > start_s):
                continue
            if _waits_for_loading(incident, group, since_s, until_s):
                loading[f"a restarted {member} loads its image and log"] = None
            else:
                without_quorum[name] = None
    # Unlike a lost majority, this is also true of a single member, and of a custom quorum system.
    causes = [f"{' and '.join(without_quorum)} had no working quorum"] if without_quorum else []
    return "; ".join([*causes, *loading]) or "its Nuwa session ends, then a successor rebuilds"


def _detections(incident: Incident, kind: str, column: str, noun: str, verdict: str) -> Iterator[Span]:
    """Yield the detection of each fault; of many, only the first."""
    detections = find_detections(incident.run, kind, column, incident.start_s)
    more = f"; the first of {len(detections):,} times" if len(detections) > _MAX_DETECTIONS else ""
    for detection in detections[:1] if more else detections:
        cause = f"{counted(detection.machines, noun)} declared {verdict}{more}"
        yield "detection", detection.fault_s, detection.detected_s, cause


def _pangu(incident: Incident) -> Iterator[Span]:
    yield from _no_master(incident, "pangu")
    yield from _detections(incident, "pangu.server_dead", "server", noun="chunk server", verdict="dead")
    since_s, until_s, misplaced = _while_positive(incident, "pangu.misplaced", "time_s", "chunks")
    if len(misplaced):
        left, most = int(incident.run.column("pangu.misplaced", "chunks")[-1]), int(misplaced.max())
        cause = f"{left:,} still break the spread rule" if left else f"up to {most:,} broke the spread rule"
        yield overall_span(_MISPLACED, since_s, until_s, cause)
    since_s, until_s, at_risk = _while_positive(incident, "pangu.at_risk", "since_s", "groups")
    repairs = incident.after("pangu.repair")
    lost = int(incident.run.last("pangu.survival", "lost") or 0)
    # Lost chunks stay below full redundancy for good, but no repair waits for them.
    has_only_losses = recovery.has_only_losses(incident.run)
    if len(at_risk):
        cause = "until all replicas exist, even if misplaced" if len(misplaced) else "until full redundancy"
        if has_only_losses:
            kinds = ("pangu.repair", "pangu.chunk_lost", "pangu.server_dead", "pangu.server_returned")
            settled_s = max(np.max(incident.run.column(kind, "time_s"), initial=since_s[-1]) for kind in kinds)
            until_s = np.minimum(until_s, settled_s)
            cause = f"{counted(lost, 'chunk')} lost for good; no other is at risk"
        yield overall_span("chunks at risk", since_s, until_s, cause)
    if repairs and (started := repairs["started_s"] >= incident.start_s).any():
        cause = f"{counted(int(repairs['chunks'][started].sum()), 'replica')} copied"
        if missing := _under_replicated_at_end(incident):
            cause += f", {counted(missing, 'chunk')} degraded when the fault ended"
        end_s = None if incident.run.last("pangu.at_risk", "groups") and not has_only_losses else last_time(repairs)
        yield "re-replication", float(repairs["started_s"][started].min()), end_s, cause
    for reason, what in MOVE_NAMES.items():
        summary = summarize_moves(reason, incident.run)
        if summary is not None and (periods := [period for period in summary.periods_s if period[1] >= incident.start_s]):
            end_s = periods[-1][1] if summary.is_finished else None
            yield what, periods[0][0], end_s, f"{counted(summary.moves, 'replica')} moved"


def _while_positive(incident: Incident, kind: str, since: str, count: str) -> tuple[Floats, Floats, Floats]:
    """Return the start, end and value of each step of a count that is above zero during the incident."""
    since_s, values = (incident.run.column(kind, name).astype(np.float64) for name in (since, count))
    until_s = np.append(since_s, np.inf)[1:]
    chosen = (values > 0) & (until_s > incident.start_s)
    return since_s[chosen], until_s[chosen], values[chosen]


def _under_replicated_at_end(incident: Incident) -> int:
    """Count the under-replicated chunks at the last sample before the fault ended; 0 if it never ended."""
    missing = missing_over_time(incident.run)
    if missing is None or incident.end_s >= incident.run.duration_s:
        return 0
    times_s, chunks = missing
    during = chunks[(times_s > incident.start_s) & (times_s < incident.end_s)]
    return int(during[-1]) if len(during) else 0


def _fuxi(incident: Incident) -> Iterator[Span]:
    yield from _no_master(incident, "fuxi")
    yield from _detections(incident, "fuxi.machine_lost", "machine", noun="machine", verdict="lost")
    yield from _reruns(incident)


def _reruns(incident: Incident) -> Iterator[Span]:
    """Yield the span of the backups that won and of all retries, also those that were interrupted again or still run."""
    interrupted = incident.after("fuxi.instance_ended", ok=False)
    starts_s: list[float] = []
    end_s = None
    for kind in ("fuxi.instance_ended", "fuxi.instance_open"):
        attempts = incident.after(kind)
        if not attempts:
            continue
        is_rerun = np.where(attempts["backup"], attempts.get("ok", False), _is_retry(attempts, interrupted))
        is_rerun &= attempts["started_s"] >= incident.start_s
        if is_rerun.any():
            starts_s += attempts["started_s"][is_rerun].tolist()
            end_s = float(attempts["time_s"][is_rerun].max()) if "ok" in attempts else None
    if starts_s:
        yield "reruns", min(starts_s), end_s, f"{counted(len(starts_s), 'instance')} lost or late"


def _is_retry(attempts: Mapping[str, Column], interrupted: Mapping[str, Column]) -> Column:
    """For each attempt, whether its instance had an earlier one. A new JobMaster starts a new range of numbers."""
    from feitian_sim.fuxi.job.facts import ATTEMPTS_PER_MASTER

    def identify(table: Mapping[str, Column], row: int) -> tuple[str, str, int]:
        return table["job"][row], table["task"][row], table["instance"][row]

    numbers = attempts["attempt"]
    is_retry: Column = numbers % ATTEMPTS_PER_MASTER != 1
    first_interrupted: dict[tuple[str, str, int], int] = {}
    for row, number in enumerate(interrupted.get("attempt", ())):
        first_interrupted.setdefault(identify(interrupted, row), number)
    for row in np.flatnonzero(~is_retry & (numbers > 1)).tolist():
        is_retry[row] = first_interrupted.get(identify(attempts, row), numbers[row]) < numbers[row]
    return is_retry


def _load(incident: Incident, load: str, requests: LoadRequests, recovered_s: float) -> Iterator[Span]:
    """Yield the time spans in which a load's requests failed, or were much slower than before the incident."""
    start_s, since = requests.start_s, requests.open_end_s >= incident.start_s

    def spans(what: str, chosen: Column, cause: str) -> Iterator[Span]:
        spread_s = np.broadcast_to(requests.spread_s, len(chosen))[chosen]
        first_s, last_s = start_s[chosen] - spread_s, requests.open_end_s[chosen] + spread_s
        weights = requests.weights(chosen)
        return waves(f"{load}: {what}", first_s, last_s, lambda n: f"{counted(n, 'request')} {cause}", weights=weights)

    yield from spans("errors", since & requests.failed, "failed")
    settled_s = incident.run.warmup_s if incident.run.warmup_s < incident.start_s else 0.0
    before = ~since & ~requests.failed & (start_s >= settled_s)
    if before.any():
        usual = Durations(requests.lasted_s(before)).repeated(requests.weights(before))
        limit_s = max(_SLOW * usual.quantile(0.99), usual.longest())
        slow = since & ~requests.failed & (requests.end_s - start_s > limit_s)
        if (late := slow & (start_s - requests.spread_s > recovered_s + _NEAR_S)).any():
            slow[late] = _is_burst(requests, late, slow, float(np.sum(requests.weights(before))))
        lasted_s = requests.lasted_s(slow)
        for what, from_s, until_s, cause in spans("slow", slow, f"took over {format_seconds(limit_s)}"):
            end_s = incident.run.duration_s if until_s is None else until_s
            longest_s = np.max(lasted_s, where=(start_s[slow] >= from_s) & (start_s[slow] <= end_s), initial=0.0)
            is_blocked = longest_s >= max(_BLOCKED_SHARE * (end_s - from_s), _BLOCKED * limit_s)
            yield f"{load}: blocked" if is_blocked else what, from_s, until_s, cause


def _is_burst(requests: LoadRequests, chosen: Column, slow: Column, before_count: float) -> Column:
    """For each chosen request, whether more are slow around it than a tail that ``before_count`` requests missed."""
    at_s = requests.start_s[chosen]

    def near(among: Column) -> Column:
        order = np.argsort(times_s := requests.start_s[among], kind="stable")
        totals, times_s = np.append(0, np.cumsum(requests.weights(among)[order])), times_s[order]
        found: Column = (
            totals[np.searchsorted(times_s, at_s + _NEAR_S)] - totals[np.searchsorted(times_s, at_s - _NEAR_S)]
        )
        return found

    # In windows, one simulated request stands for several.
    count, simulated = (requests.tables.total("pangu.operation_bin", name) for name in ("count", "simulated"))
    weight = count / simulated if simulated else 1.0
    return near(slow) > _BEYOND_CHANCE * weight * (1 + near(~requests.failed) / before_count)


def _alarm_times(facts: Mapping[str, Column]) -> Iterator[tuple[tuple[str, str, float], float]]:
    """Yield the alarm that each fact is about, and the fact's time."""
    columns = (facts.get(name, ()) for name in ("rule", "subject", "fired_s", "time_s"))
    for rule, subject, fired_s, time_s in zip(*columns, strict=True):
        yield (rule, subject, fired_s), time_s


def _first_alarm(run: Tables) -> Iterator[Span]:
    """Yield the time to the first alarm that noticed a fault, as in ``shennong.detect_s``; others are no detection."""
    from feitian_sim.shennong.truth import alarms_of, faults_of, noticing

    alarms = alarms_of(run) if run.count("shennong.watched") else []
    faults = faults_of(run)
    for alarm, fault in islice(noticing(alarms, faults), 1):
        yield "detection", faults[fault].start_s, alarms[alarm].fired_s, "until the first alarm"


def _alarms(incident: Incident) -> Iterator[Span]:
    fired = incident.after("shennong.alarm_fired")
    if fired:
        resolved_s = dict(_alarm_times(incident.after("shennong.alarm_resolved")))
        end_s = np.array([resolved_s.get(alarm, np.inf) for alarm, _ in _alarm_times(fired)])
        yield from _first_alarm(incident.run)
        yield overall_span("alarms", fired["time_s"], end_s, counted(len(end_s), "alarm"))


#: The layers of the platform, from the bottom to the top. Services declare theirs in ``Subsystem.timeline``.
_LAYERS: Mapping[str, _Layer] = {
    "Nuwa": _nuwa,
    "Pangu": _pangu,
    "Fuxi": _fuxi,
    _MONITORING: _alarms,
}
