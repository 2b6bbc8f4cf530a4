"""Ground truth for alarms: which alarm belongs to which fault, from the facts of a finished run.

A rule *claims* a fault if its ``detects`` names the fault's kind, or a kind that the fault includes
(``includes`` of its traits). A rule without ``detects`` claims every fault.

An alarm *belongs to* a fault that its rule claims if it was raised for a related component while the fault lasted, or
later from samples of that time. Up to :data:`GRACE_S` after the fault's end it also does with later samples, unless the
rule has seen the component recover since, or a fault that the rule does not claim has hit it. The related components are:

- for a fault of a machine, a disk, a process or a NIC: all components of that machine (except its other disks, for a disk
  fault), its rack, and any role as a whole;
- for a fault of a rack or its switch: everything in the rack;
- for a fault of a core switch: everything;
- for a fault that a rule's ``detects`` covers: every subject of that rule, if it watches a gauge of a service. A
  router's share of errors, for example, says that users suffer, not where the cause is.

Other effects on other machines are not related, because an alarm there sends operators to the wrong place. Planned
operations (``operator-rolling-restart``) are not faults, and should not page anyone. A bad release is a fault wherever it
runs (``bad-release``). Faults of the clients' machines do not count, since no agent runs there.
"""

import math
import re
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, replace
from enum import Enum
from typing import Any, NamedTuple

from feitian_sim.kernel.fault_traits import find_traits
from feitian_sim.kernel.measures.metric import Tables
from feitian_sim.shennong.metric_catalogue import METRICS
from feitian_sim.shennong.places import are_two_disks, list_enclosing_places, place_of

#: Time after the end of a fault in which an alarm still belongs to it, seconds. Source: own choice: alerts of Prometheus
#: must usually hold for 5 minutes (``for: 5m``), and what ended at once can only be noticed afterwards.
GRACE_S = 300.0
#: The rack of the machines without servers.
CLIENT_RACK = "clients"
#: The fault kind of a bad release, wherever it runs.
BAD_RELEASE = "bad-release"


@dataclass(frozen=True, slots=True)
class FaultSeen:
    """A fault that took effect. ``end_s``: infinity where it had not ended."""

    kind: str
    target: str
    start_s: float
    end_s: float
    #: The names of the cluster's zones.
    zones: tuple[str, ...] = ()
    #: Whether it crashed its machine, which some kinds do only by an option or by chance.
    has_crashed_machine: bool = False

    def is_claimed_by(self, detects: frozenset[str]) -> bool:
        """Return whether a rule with this ``detects`` is meant to notice the fault; an empty one means all faults."""
        kinds = (self.kind, "machine-crash") if self.has_crashed_machine else (self.kind,)
        return not detects or any(not detects.isdisjoint((kind, *find_traits(kind).includes)) for kind in kinds)

    @property
    def last_s(self) -> float:
        """The latest time at which a new alarm is still attributed to this fault."""
        return self.end_s + GRACE_S

    @property
    def places(self) -> tuple[str, ...]:
        """The machines and racks that the fault affected; for a network partition, those on all sides.

        A fault between zones affects the whole cluster.
        """
        places = (place_of(part.strip()) for part in re.split(r"[,|]", self.target))
        return tuple(dict.fromkeys("" if place in self.zones else place for place in places))


@dataclass(frozen=True, slots=True)
class AlarmSeen:
    """An alarm that was raised. ``resolved_s``: infinity while it fires; ``detects``: the kinds of faults that its rule
    is meant to notice."""

    rule: str
    subject: str
    fired_s: float
    resolved_s: float
    detects: frozenset[str]
    #: The start of the period in which its condition began to hold.
    sampled_s: float = math.inf
    #: Whether its rule watches a gauge that a service exports.
    is_of_service: bool = False


@dataclass(frozen=True, slots=True)
class RuleSeen:
    """A rule that was in force: the kinds of faults that it is meant to notice, and the time between its evaluations."""

    detects: frozenset[str]
    period_s: float
    #: Whether it watches a gauge that a service exports.
    is_of_service: bool


class Outcome(Enum):
    """What became of a fault."""

    DETECTED = "detected"
    MISSED = "missed"
    #: Not detected when the run ended, but a rule that claims it had not been evaluated after its end.
    OPEN = "open"
    #: No rule claims it, or it started during the warm-up.
    NOT_COUNTED = "not counted"


class JudgedFault(NamedTuple):
    """A fault with its outcome. ``waited_s``: from its start until its detection, or else until the end of the run."""

    fault: FaultSeen
    outcome: Outcome
    waited_s: float


def read_rules(tables: Tables) -> dict[str, RuleSeen]:
    """Return the rules of a run by name."""
    return {
        rule: RuleSeen(frozenset(filter(None, kinds.split(","))), period_s, is_of_service=metric not in METRICS)
        for rule, kinds, period_s, metric in _read_rows(
            tables, "shennong.watched", "rule", "detects", "period_s", "metric"
        )
    }


def read_faults(tables: Tables) -> list[FaultSeen]:
    """Return a run's faults in start order, excluding planned operations and faults of client machines."""
    ends = _group_end_times(tables, "faults.ended", "fault", "target")
    zones = tuple(zone for (zone,) in _read_rows(tables, "hardware.zone_installed", "zone"))
    faults = [
        FaultSeen(kind, target, time_s, _end(ends, fault, target), zones)
        for fault, kind, target, time_s in _read_rows(tables, "faults.started", "fault", "kind", "target", "time_s")
        if not find_traits(kind).is_planned
    ]
    faults = list(_mark_crashes(tables, faults))
    faults += _read_bad_releases(tables)
    faults.sort(key=lambda fault: fault.start_s)
    return [fault for fault in faults if not all(place.partition("/")[0] == CLIENT_RACK for place in fault.places)]


def _mark_crashes(tables: Tables, faults: Sequence[FaultSeen]) -> Iterator[FaultSeen]:
    """Yield the faults, each with whether it crashed the machine of its target."""
    crashes_s: dict[tuple[str, str], list[float]] = {}
    for machine, cause, time_s in _read_rows(tables, "hardware.machine_crashed", "machine", "cause", "time_s"):
        crashes_s.setdefault((machine, cause), []).append(time_s)
    for fault in faults:
        times_s = crashes_s.get((place_of(fault.target), fault.kind), ())
        yield replace(fault, has_crashed_machine=any(fault.start_s <= time_s <= fault.end_s for time_s in times_s))


def _read_bad_releases(tables: Tables) -> Iterator[FaultSeen]:
    """Yield one fault per process that runs a bad release, lasting until another release is installed."""
    bad = list(_read_rows(tables, "dayu.bad_release", "module", "version", "role"))
    since_s: dict[tuple[str, str], float] = {}
    for machine, role, version, time_s in (
        _read_rows(tables, "dayu.installed", "machine", "role", "version", "time_s") if bad else ()
    ):
        started_s = since_s.pop((role, machine), None)
        if started_s is not None:
            yield FaultSeen(BAD_RELEASE, f"{role}@{machine}", started_s, time_s)
        if any((role.partition(".")[0], version, of or role) == (module, known, role) for module, known, of in bad):
            since_s[role, machine] = time_s
    for (role, machine), started_s in since_s.items():
        yield FaultSeen(BAD_RELEASE, f"{role}@{machine}", started_s, math.inf)


def read_alarms(tables: Tables) -> list[AlarmSeen]:
    """The alarms of a run, in the order in which they were raised."""
    rules = read_rules(tables)
    ends = _group_end_times(tables, "shennong.alarm_resolved", "rule", "subject")
    return [
        AlarmSeen(
            rule=rule,
            subject=subject,
            fired_s=time_s,
            resolved_s=_end(ends, rule, subject),
            detects=rules[rule].detects,
            sampled_s=since_s - rules[rule].period_s,
            is_of_service=rules[rule].is_of_service,
        )
        for rule, subject, time_s, since_s in _read_rows(
            tables, "shennong.alarm_fired", "rule", "subject", "time_s", "since_s"
        )
    ]


def judge_faults(
    tables: Tables, faults: Sequence[FaultSeen], detections: Iterable[tuple[int, float]]
) -> Iterator[JudgedFault]:
    """Yield each fault with its outcome. ``detections``: (fault index, time of a detection), in order of time."""
    rules = read_rules(tables).values()
    first_s: dict[int, float] = {}
    for number, time_s in detections:
        first_s.setdefault(number, time_s)
    for number, fault in enumerate(faults):
        periods_s = [rule.period_s for rule in rules if fault.is_claimed_by(rule.detects)]
        if not periods_s or fault.start_s < tables.warmup_s:
            outcome = Outcome.NOT_COUNTED
        elif number in first_s:
            outcome = Outcome.DETECTED
        elif fault.end_s + max(periods_s) > tables.duration_s:
            outcome = Outcome.OPEN
        else:
            outcome = Outcome.MISSED
        yield JudgedFault(fault, outcome, max(0.0, first_s.get(number, tables.duration_s) - fault.start_s))


def judge_by_alarms(tables: Tables) -> list[JudgedFault]:
    """Return the faults of a run with their outcomes: the source of recall, missed faults and the time to detect."""
    alarms = [alarm for alarm in read_alarms(tables) if alarm.fired_s >= tables.warmup_s]
    faults = read_faults(tables)
    detections = ((number, alarms[position].fired_s) for position, number in match_detections(alarms, faults))
    return list(judge_faults(tables, faults, detections))


def read_first_suspects(tables: Tables) -> list[AlarmSeen]:
    """Return the components that diagnosis ranked first, each represented as an alarm."""
    reported = _read_rows(tables, "shennong.diagnosed", "part", "rank", "time_s")
    return [AlarmSeen("", part, time_s, time_s, frozenset()) for part, rank, time_s in reported if rank == 1]


def match_alarms(alarms: Sequence[AlarmSeen], faults: Sequence[FaultSeen]) -> Iterator[tuple[int, int]]:
    """Yield (alarm index, fault index) for each alarm and each fault that it belongs to."""
    for position, _, causes in _find_causes(alarms, faults):
        for number in causes:
            yield position, number


def match_detections(alarms: Sequence[AlarmSeen], faults: Sequence[FaultSeen]) -> Iterator[tuple[int, int]]:
    """Yield (alarm index, fault index) for each fault that an alarm detects, in alarm order.

    Of the faults that an alarm matches (:func:`match_alarms`), it detects those that are active when it fires, or else
    the one that ended last. While it keeps firing because of a fault, it also detects claimed faults that start later,
    with two exceptions that give an operator no new information: a stuck alarm detects no later faults, and a rack or
    role alarm detects no later fault of a single machine.
    """
    for position, claimed, found in _find_causes(alarms, faults):
        alarm = alarms[position]
        lasting = [number for number in found if faults[number].end_s >= alarm.fired_s]
        last = max(found, key=lambda index: faults[index].end_s)
        # One injection can hit several targets.
        latest = [number for number in found if faults[number].start_s == faults[last].start_s]
        later: list[int] = []
        until_s, place = max(faults[number].last_s for number in found), place_of(alarm.subject)
        for number in sorted(claimed, key=lambda number: faults[number].start_s):
            fault = faults[number]
            is_specific = ("/" in place and not alarm.is_of_service) or place in fault.places
            if is_specific and alarm.fired_s < fault.start_s <= min(alarm.resolved_s, until_s):
                later.append(number)
                until_s = max(until_s, fault.last_s)
        for number in (*(lasting or latest), *later):
            yield position, number


def _find_causes(alarms: Sequence[AlarmSeen], faults: Sequence[FaultSeen]) -> Iterator[tuple[int, list[int], list[int]]]:
    """Yield for each true alarm its index, the related faults that its rule claims, and those of them that it belongs to.

    The alarms must be in the order in which they were raised.
    """
    resolved_s: dict[tuple[str, str], float] = {}
    for position, related in _find_related_faults(alarms, faults):
        alarm = alarms[position]
        # Faults that ended before this time have no grace left.
        superseded_s = resolved_s.get((alarm.rule, alarm.subject), -math.inf)
        if alarm.resolved_s < math.inf:
            resolved_s[alarm.rule, alarm.subject] = alarm.resolved_s
        claimed = []
        for number in related:
            if faults[number].is_claimed_by(alarm.detects):
                claimed.append(number)
            elif faults[number].start_s <= alarm.fired_s:
                superseded_s = max(superseded_s, faults[number].start_s)
        causes = [number for number in claimed if _is_in_time(alarm, faults[number], superseded_s)]
        if causes:
            yield position, claimed, causes


def _is_in_time(alarm: AlarmSeen, fault: FaultSeen, superseded_s: float) -> bool:
    """Return whether the times allow that the fault has raised the alarm."""
    if alarm.fired_s < fault.start_s:
        return False
    if min(alarm.fired_s, alarm.sampled_s) <= fault.end_s:
        return True
    return superseded_s <= fault.end_s and alarm.fired_s <= fault.last_s


def _find_related_faults(alarms: Sequence[AlarmSeen], faults: Sequence[FaultSeen]) -> Iterator[tuple[int, list[int]]]:
    """Yield the index of each alarm with those of the faults of related components, regardless of time and kind."""
    at: dict[str, list[int]] = {}
    within: dict[str, list[int]] = {}
    for number, fault in enumerate(faults):
        for place in fault.places:
            at.setdefault(place, []).append(number)
            for around in list_enclosing_places(place):
                within.setdefault(around, []).append(number)
    for position, alarm in enumerate(alarms):
        place = place_of(alarm.subject)
        near = [number for around in list_enclosing_places(place) for number in at.get(around, ())]
        if alarm.is_of_service and alarm.detects:
            near += [number for number, fault in enumerate(faults) if fault.is_claimed_by(alarm.detects)]
        numbers = dict.fromkeys((*near, *within.get(place, ())))
        yield position, [number for number in numbers if not are_two_disks(alarm.subject, faults[number].target)]


def _group_end_times(tables: Tables, kind: str, *names: str) -> dict[tuple[str, ...], list[float]]:
    """Return the times of the ``kind`` facts, latest first, grouped by the columns ``names``."""
    ends: dict[tuple[str, ...], list[float]] = {}
    for *what, time_s in _read_rows(tables, kind, *names, "time_s"):
        ends.setdefault(tuple(what), []).insert(0, time_s)
    return ends


def _end(ends: dict[tuple[str, ...], list[float]], *what: str) -> float:
    """Pop the earliest remaining end time for the key ``what``; return infinity if there is none."""
    return ends[what].pop() if ends.get(what) else math.inf


def _read_rows(tables: Tables, kind: str, *names: str) -> Iterator[tuple[Any, ...]]:
    """Yield a tuple of the columns ``names`` for each fact of this kind."""
    columns = tables.columns(kind)
    if columns:
        yield from zip(*(columns[name].tolist() for name in names), strict=True)
