"""The incident timeline: the effects of a run's first fault or planned change on each layer and on users.

Each entry (``Link``) is a time span with its event, derived only from the facts of its layer. An entry that was still in
progress when the run ended has no end time.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import asdict, dataclass, replace
from itertools import islice

import numpy as np

from feitian_sim.experiments.answer.detections import find_detections
from feitian_sim.experiments.answer.phases import fault_windows, missing_over_time
from feitian_sim.experiments.bottleneck import MAX_ELECTION_S
from feitian_sim.experiments.results.rollout_history import rollouts_of
from feitian_sim.kernel.incident import Effect, Incident, Span, first_time, last_time, overall_span, waves
from feitian_sim.kernel.metric import Column, Durations, Floats, Tables, rows
from feitian_sim.kernel.number_format import counted, format_seconds
from feitian_sim.pangu.metrics import recovery
from feitian_sim.pangu.metrics.moves import summarize_moves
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
#: The common faults in plain words, with one target and with several.
_FAULT_PHRASES = {
    "rack-power-loss": ("rack {} loses power", "racks {} lose power"),
    "machine-crash": ("machine {} crashes and is down", "machines {} crash and are down"),
    "machine-loss": ("machine {} is lost with its data", "machines {} are lost with their data"),
    "disk-fail": ("disk {} fails", "disks {} fail"),
}
_MONITORING = "shennong"
USERS = "users"
#: The names of moves, by their reason.
MOVE_NAMES = {"drain": "drain", "balance": "rebalancing"}


@dataclass(frozen=True, slots=True, kw_only=True)
class Link(Span):
    """One entry of the incident timeline. The event of a trigger is a whole clause."""

    #: The name of a subsystem, or ``hardware``, ``operator`` or ``users``.
    layer: str
    #: The load whose requests it is about, in the layer of users.
    load: str = ""

    @property
    def is_trigger(self) -> bool:
        """Whether it is a fault or a planned change, rather than an effect of one."""
        return self.effect in (Effect.FAULT, Effect.ROLLOUT, Effect.OPERATION)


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
    services = {system.name: resolved(system.timeline) for system in subsystems if system.timeline}

    def create_link(span: Span, layer: str, load: str = "") -> Link:
        return Link(**asdict(replace(span, start_s=max(trigger.start_s, span.start_s))), layer=layer, load=load)

    def order(span: Span) -> tuple[float, float]:
        return span.start_s, span.end_s or np.inf

    for layer, find_spans in {**_LAYERS, **services}.items():
        links += [create_link(span, layer) for span in sorted(find_spans(incident), key=order)]
    _, recovered_s = incident_window(run, links) or (0.0, run.duration_s)
    of_users = [
        create_link(span, USERS, load)
        for load, own in requests.items()
        for span in _load(incident, load, own, recovered_s)
    ]
    links += sorted(of_users, key=order)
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
    recovery = [link for link in links[1:] if link.layer not in (_MONITORING, USERS)]
    # Misplaced chunks that wait for the hardware to return are no activity.
    recovery = [link for link in recovery if link.effect is not Effect.MISPLACED or link.end_s is not None]
    first_waves = {(link.load, link.effect): link for link in reversed(links) if link.layer == USERS}
    ends = [link.end_s for link in (*recovery, *first_waves.values())]
    if not recovery or trigger.layer != "hardware":
        ends.append(trigger.end_s if trigger.end_s != trigger.start_s or ends else None)
    if any(fault.start_s > trigger.start_s for fault in faults):
        ends += [fault.end_s for fault in faults]
    return trigger.start_s, max(run.duration_s if end_s is None else end_s for end_s in ends)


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
    start_s = first[0].start_s
    subject = _listed(targets) or "the cluster"
    if len(kinds) == 1 and kinds[0] in _FAULT_PHRASES:
        event = _FAULT_PHRASES[kinds[0]][len(targets) > 1].format(subject)
    else:
        event = f"the faults {_listed(kinds)} hit {subject}" if kinds[1:] else f"the fault {kinds[0]} hits {subject}"
    if end_s > start_s:
        event += f" for {format_seconds(end_s - start_s) if end_s < run.duration_s else 'the rest of the run'}"
    if len(later) == 1:
        target = f" on {later[0].target}" if later[0].target else ""
        event += f", followed by the fault {later[0].kind}{target} at {format_seconds(later[0].start_s)}"
    elif later:
        event += f", followed by {counted(len(later), 'more fault')} from {format_seconds(later[0].start_s)} on"
    return Link(_listed(kinds), start_s, end_s if end_s < run.duration_s else None, event, Effect.FAULT, layer="hardware")


def _rollout(run: Tables) -> Link | None:
    rollouts = [rollout for rollout in rollouts_of(run) if rollout.versions]
    if not rollouts:
        return None
    first, last = rollouts[0], rollouts[-1]
    what = f"rollout of {first.what if len(first.versions) == 1 else f'{len(first.versions)} modules'}"
    event = f"a {what} starts"
    if first.ended_s is None:
        event += ", which does not finish in this run"
    else:
        event += f", which is {first.outcome.replace('-', ' ')} after {format_seconds(first.ended_s - first.started_s)}"
    if rollouts[1:]:
        event += f", followed by {counted(len(rollouts) - 1, 'more rollout')}"
    return Link("rollout", first.started_s, last.ended_s, event, Effect.ROLLOUT, layer="dayu")


def _operation(run: Tables) -> Link | None:
    ordered = run.columns("operations.requested")
    if not ordered:
        return None
    action, start_s = str(ordered["action"][0]), first_time(ordered)
    machines = list(dict.fromkeys(rows(ordered, action=action)["machine"].tolist()))
    event = f'the operation "{action}" starts on {_listed(machines)}'
    return Link(action, start_s, start_s, event, Effect.OPERATION, layer="operator")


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
        event = "has no quorum to elect a leader" if is_stuck else "elects a new leader"
        if is_stuck and _waits_for_loading(incident, "nuwa", start_s, end_s):
            event = "has no leader while a restarted server loads its image and log"
        if periods[1:]:
            event += f" (the first of {len(periods):,} times)"
        yield Span("no leader", start_s, end_s, event, Effect.LEADERLESS)


def _no_master(incident: Incident, subsystem: str) -> Iterator[Span]:
    stopped = incident.after(f"{subsystem}.master_stopped")
    if stopped:
        ready_s = incident.run.column(f"{subsystem}.master_ready", "time_s")
        later_s = ready_s[ready_s >= first_time(stopped)]
        end_s = float(later_s.min()) if len(later_s) else None
        start_s = first_time(stopped)
        event = _explain_no_master(incident, subsystem, start_s, end_s)
        yield Span("no master", start_s, end_s, event, Effect.LEADERLESS)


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
    causes = [f"there is no working quorum of {' or '.join(without_quorum)}"] if without_quorum else []
    if causes or loading:
        return f"has no master while {' and '.join([*causes, *loading])}"
    return "has no master" if end_s is None else "fails over to a new master"


def _detections(incident: Incident, kind: str, column: str, noun: str, verdict: str) -> Iterator[Span]:
    """Yield the detection of each fault; of many, only the first."""
    detections = find_detections(incident.run, kind, column, incident.start_s)
    more = f" (the first of {len(detections):,} times)" if len(detections) > _MAX_DETECTIONS else ""
    for detection in detections[:1] if more else detections:
        event = f"declares {counted(detection.machines, noun)} {verdict}{more}"
        yield Span("detection", detection.fault_s, detection.detected_s, event, Effect.DETECTION)


def _pangu(incident: Incident) -> Iterator[Span]:
    yield from _no_master(incident, "pangu")
    yield from _detections(incident, "pangu.server_dead", "server", noun="server", verdict="dead")
    since_s, until_s, misplaced = _while_positive(incident, "pangu.misplaced", "time_s", "chunks")
    if len(misplaced):
        left, most = int(incident.run.column("pangu.misplaced", "chunks")[-1]), int(misplaced.max())
        event = f"leaves {counted(left, 'chunk')}" if left else f"keeps up to {counted(most, 'chunk')}"
        event += " in too few racks or zones"
        yield overall_span("chunks misplaced", since_s, until_s, event, Effect.MISPLACED)
    since_s, until_s, at_risk = _while_positive(incident, "pangu.at_risk", "since_s", "groups")
    lost = int(incident.run.last("pangu.survival", "lost") or 0)
    # Lost chunks stay below full redundancy for good, but no repair waits for them.
    has_only_losses = recovery.has_only_losses(incident.run)
    if len(at_risk):
        event = "has chunks with missing replicas"
        if has_only_losses:
            kinds = ("pangu.repair", "pangu.chunk_lost", "pangu.server_dead", "pangu.server_returned")
            settled_s = max(np.max(incident.run.column(kind, "time_s"), initial=since_s[-1]) for kind in kinds)
            until_s = np.minimum(until_s, settled_s)
            event += f", and loses {counted(lost, 'chunk')} for good"
        span = overall_span("chunks at risk", since_s, until_s, event, Effect.AT_RISK)
        yield replace(span, metrics=("pangu.time_at_risk_s",))
    yield from _repairs(incident)
    for reason, what in MOVE_NAMES.items():
        summary = summarize_moves(reason, incident.run)
        if summary is not None and (periods := [period for period in summary.periods_s if period[1] >= incident.start_s]):
            end_s = periods[-1][1] if summary.is_finished else None
            event = f"moves {counted(summary.moves, 'replica')} for the {what}"
            effect = Effect.DRAIN if reason == "drain" else Effect.REBALANCING
            yield Span(what, periods[0][0], end_s, event, effect)


def _repairs(incident: Incident) -> Iterator[Span]:
    """Yield the copies for each of a few faults. Repairs that overlap share a span."""
    run = incident.run
    repairs = incident.after("pangu.repair")
    if not repairs or not (remaining := repairs["started_s"] >= incident.start_s).any():
        return

    def create_span(chosen: Column, end_s: float | None, remark: str = "") -> Span:
        event = f"copies {counted(int(repairs['chunks'][chosen].sum()), 'replica')}{remark}"
        start_s = float(repairs["started_s"][chosen].min())
        return Span("re-replication", start_s, end_s, event, metrics=("pangu.restore_after_detection_s",))

    detections = find_detections(run, "pangu.server_dead", "server", incident.start_s)
    for detection in detections[1:] if len(detections) <= _MAX_DETECTIONS else ():
        earlier = remaining & (repairs["started_s"] < detection.detected_s)
        later = remaining & ~earlier
        if earlier.any() and later.any() and (end_s := float(repairs["time_s"][earlier].max())) < detection.detected_s:
            yield create_span(earlier, end_s)
            remaining = later
    missing = _under_replicated_at_end(incident)
    remark = f", with {counted(missing, 'chunk')} still at risk when the fault ends" if missing else ""
    is_unfinished = run.last("pangu.at_risk", "groups") and not recovery.has_only_losses(run)
    yield create_span(remaining, None if is_unfinished else last_time(repairs), remark)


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
    backups = 0
    end_s = None
    for kind in ("fuxi.instance_ended", "fuxi.instance_open"):
        attempts = incident.after(kind)
        if not attempts:
            continue
        is_rerun = np.where(attempts["backup"], attempts.get("ok", False), _is_retry(attempts, interrupted))
        is_rerun &= attempts["started_s"] >= incident.start_s
        if is_rerun.any():
            starts_s += attempts["started_s"][is_rerun].tolist()
            backups += int(np.count_nonzero(attempts["backup"][is_rerun]))
            end_s = float(attempts["time_s"][is_rerun].max()) if "ok" in attempts else None
    if starts_s:
        retries = len(starts_s) - backups
        clauses = [f"reruns {counted(retries, 'task instance')}"] if retries else []
        if backups:
            clauses.append(f"completes {counted(backups, 'backup instance')}")
        yield Span("reruns", min(starts_s), end_s, ", ".join(clauses))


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

    def spans(effect: Effect, chosen: Column, outcome: str) -> Iterator[Span]:
        spread_s = np.broadcast_to(requests.spread_s, len(chosen))[chosen]
        first_s, last_s = start_s[chosen] - spread_s, requests.open_end_s[chosen] + spread_s
        return waves(
            what=f"{load}: {effect}",
            start_s=first_s,
            end_s=last_s,
            describe=lambda count: f"sees {counted(count, 'request')} {outcome}",
            weights=requests.weights(chosen),
            effect=effect,
        )

    yield from spans(Effect.ERRORS, since & requests.failed, "fail")
    settled_s = incident.run.warmup_s if incident.run.warmup_s < incident.start_s else 0.0
    before = ~since & ~requests.failed & (start_s >= settled_s)
    if before.any():
        usual = Durations(requests.lasted_s(before)).repeated(requests.weights(before))
        limit_s = max(_SLOW * usual.quantile(0.99), usual.longest())
        slow = since & ~requests.failed & (requests.end_s - start_s > limit_s)
        if (late := slow & (start_s - requests.spread_s > recovered_s + _NEAR_S)).any():
            slow[late] = _is_burst(requests, late, slow, float(np.sum(requests.weights(before))))
        lasted_s = requests.lasted_s(slow)
        for span in spans(Effect.SLOW, slow, f"take over {format_seconds(limit_s)}"):
            from_s = span.start_s
            end_s = incident.run.duration_s if span.end_s is None else span.end_s
            longest_s = np.max(lasted_s, where=(start_s[slow] >= from_s) & (start_s[slow] <= end_s), initial=0.0)
            is_blocked = longest_s >= max(_BLOCKED_SHARE * (end_s - from_s), _BLOCKED * limit_s)
            yield replace(span, what=f"{load}: blocked") if is_blocked else span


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
        yield Span("detection", faults[fault].start_s, alarms[alarm].fired_s, "notices a failure", Effect.DETECTION)


def _alarms(incident: Incident) -> Iterator[Span]:
    fired = incident.after("shennong.alarm_fired")
    if fired:
        resolved_s = dict(_alarm_times(incident.after("shennong.alarm_resolved")))
        end_s = np.array([resolved_s.get(alarm, np.inf) for alarm, _ in _alarm_times(fired)])
        yield from _first_alarm(incident.run)
        yield overall_span("alarms", fired["time_s"], end_s, f"raises {counted(len(end_s), 'alarm')}")


#: The layers of the platform, from the bottom to the top. Services declare theirs in ``Subsystem.timeline``.
_LAYERS: Mapping[str, _Layer] = {
    "nuwa": _nuwa,
    "pangu": _pangu,
    "fuxi": _fuxi,
    _MONITORING: _alarms,
}
