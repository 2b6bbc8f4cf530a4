"""Metrics of Shennong: precision and recall of alarms against the injected faults, and monitoring cost.

:mod:`.truth` matches alarms to faults. An alarm is *true* if it belongs to a fault that its rule claims. Every false
alarm counts, but the true alarms of one rule for one fault count once, so that a rule cannot raise its precision by
firing repeatedly. Faults that no rule claims are noise, and count nowhere. A fault has one outcome, so the counts of
the single kinds (``shennong.missed_count[disk-slow]``) add up to the total.

Faults and alarms during the warm-up are excluded, except false alarms that keep firing. So are planned operations, and
faults that had no effect (``faults.absorbed``) and thus cannot be detected.
"""

from collections.abc import Iterable, Iterator
from dataclasses import dataclass

import numpy as np

from feitian_sim.kernel.measures.incident import Effect, Period, join_periods
from feitian_sim.kernel.measures.metric import AtLeast, Durations, Kinds, Metric, Tables, compute_ratio, largest
from feitian_sim.runtime.leaderless import Leadership
from feitian_sim.shennong.places import place_of
from feitian_sim.shennong.truth import (
    GRACE_S,
    AlarmSeen,
    FaultSeen,
    JudgedFault,
    Outcome,
    judge_by_alarms,
    judge_faults,
    match_alarms,
    match_detections,
    read_alarms,
    read_faults,
    read_first_suspects,
    read_rules,
)

_S_PER_DAY = 86_400.0


def _split_by_fault_kind(tables: Tables) -> dict[str, Tables]:
    """Return a view of the results for each fault kind that occurred or that a rule is meant to detect."""
    if not tables.count("shennong.watched"):
        return {}
    meant = ",".join(tables.read_column("shennong.watched", "detects").tolist()).split(",")
    happened = [fault.kind for fault in read_faults(tables)]
    return {kind: tables.restrict_to_fault_kind(kind) for kind in sorted({*meant, *happened} - {""})}


def _select_alarms(tables: Tables) -> list[AlarmSeen]:
    """Return the alarms of the rules that claim the selected kind of fault; all alarms if no kind is selected."""
    alarms = read_alarms(tables)
    if not tables.fault_kind:
        return alarms
    # A rule also claims a kind that has not occurred.
    faults = [fault for fault in read_faults(tables) if fault.kind == tables.fault_kind]
    faults.append(FaultSeen(kind=tables.fault_kind, target="", start_s=0.0, end_s=0.0))
    rules = {
        name for name, rule in read_rules(tables).items() if any(fault.is_claimed_by(rule.detects) for fault in faults)
    }
    return [alarm for alarm in alarms if alarm.rule in rules]


def _list_alarms_after_warmup(tables: Tables) -> list[AlarmSeen]:
    """Return the selected alarms that fired after the warm-up."""
    return [alarm for alarm in _select_alarms(tables) if alarm.fired_s >= tables.warmup_s]


@dataclass(frozen=True, slots=True)
class _Outcomes:
    """What became of the faults that count: each was detected, was missed, or is open at the end of the run."""

    #: The time to the first alarm of each detected fault, seconds.
    detected_s: list[float]
    #: The age of each open fault, seconds.
    open_s: list[float]
    missed_count: int

    @property
    def count(self) -> int:
        """The number of faults."""
        return len(self.detected_s) + len(self.open_s) + self.missed_count

    @property
    def detected_ratio(self) -> float | None:
        """The share of the faults that were detected; a lower bound if some are open."""
        if not self.count:
            return None
        share = len(self.detected_s) / self.count
        return AtLeast(share, 1 - self.missed_count / self.count) if self.open_s else share


def _summarize(tables: Tables, judged: Iterable[JudgedFault]) -> _Outcomes:
    """Return the outcomes of the faults that count, of the selected kind if there is one."""
    detected_s = []
    open_s = []
    missed_count = 0
    for fault, outcome, waited_s in judged:
        if tables.fault_kind not in ("", fault.kind):
            continue
        if outcome is Outcome.DETECTED:
            detected_s.append(waited_s)
        elif outcome is Outcome.OPEN:
            open_s.append(waited_s)
        elif outcome is Outcome.MISSED:
            missed_count += 1
    return _Outcomes(detected_s=detected_s, open_s=open_s, missed_count=missed_count)


def _classify_by_alarms(tables: Tables) -> _Outcomes:
    return _summarize(tables, judge_by_alarms(tables))


def _measure_recall(tables: Tables) -> float | None:
    return _classify_by_alarms(tables).detected_ratio


def _count_missed(tables: Tables) -> float | None:
    outcomes = _classify_by_alarms(tables)
    return float(outcomes.missed_count) if outcomes.count else None


def _detect_s(tables: Tables) -> Durations | None:
    outcomes = _classify_by_alarms(tables)
    if not outcomes.count:
        return None
    return Durations(np.array(outcomes.detected_s, dtype=np.float64), np.array(outcomes.open_s, dtype=np.float64))


def _measure_root_cause_ratio(tables: Tables) -> float | None:
    faults = read_faults(tables)
    suspects = read_first_suspects(tables)
    detections = (
        (number, suspects[position].fired_s)
        for position, number in match_detections(suspects, faults)
        if place_of(suspects[position].subject) in faults[number].places
    )
    return _summarize(tables, judge_faults(tables, faults, detections)).detected_ratio


def _count_true_and_false(tables: Tables) -> tuple[int, int]:
    """The numbers of true and of false alarms. The true alarms of one rule for one fault count once."""
    faults = read_faults(tables)
    stuck = [
        alarm
        for alarm in _select_alarms(tables)
        if alarm.fired_s < tables.warmup_s and alarm.resolved_s > tables.warmup_s + GRACE_S
    ]
    alarms = stuck + _list_alarms_after_warmup(tables)
    # An alarm that belongs to several faults is attributed to the one that started last.
    fault_of: dict[int, int] = {}
    for position, number in match_alarms(alarms, faults):
        fault_of[position] = max(number, fault_of.get(position, number))
    true = {(alarms[position].rule, number) for position, number in fault_of.items() if position >= len(stuck)}
    return len(true), len(alarms) - len(fault_of)


def _measure_precision(tables: Tables) -> float | None:
    true, false = _count_true_and_false(tables)
    return compute_ratio(true, true + false)


def _measure_false_alarm_rate(tables: Tables) -> float | None:
    machines = largest("machines", "shennong.cost")(tables)
    return tables.compute_per_s(_count_true_and_false(tables)[1]) * _S_PER_DAY / machines if machines else None


def _measure_alarm_count(tables: Tables) -> float | None:
    return float(len(_list_alarms_after_warmup(tables))) if tables.count("shennong.watched") else None


def _measure_cpu_per_machine(tables: Tables) -> float | None:
    spent_s, machines = tables.measure_growth("shennong.cost", "cpu_s"), largest("machines", "shennong.cost")(tables)
    return None if spent_s is None or not machines else tables.compute_per_s(spent_s) / machines


def _compute_send_rate(tables: Tables) -> float | None:
    sent = tables.measure_growth("shennong.cost", "sent_bytes")
    return None if sent is None else tables.compute_per_s(sent)


def _measure_lag_s(tables: Tables) -> float | None:
    lag_s, arrived = tables.measure_growth("shennong.cost", "lag_s"), tables.measure_growth("shennong.cost", "arrived")
    return None if lag_s is None or not arrived else lag_s / arrived


_FAULT_KINDS = Kinds("fault", _split_by_fault_kind)

LEADERSHIP = Leadership(
    system="shennong", title="Shennong", services=("shennong", "shennong.monitor", "shennong.analysis")
)

METRICS: tuple[Metric, ...] = (
    Metric(
        "shennong.recall_ratio",
        "ratio",
        "Share of the faults that were noticed by a true alarm (shennong.precision_ratio), or by one that still fired "
        "for an earlier fault of the same place. Faults that no rule's detects covers are left out, unless a rule has no "
        "detects. The same holds for one kind of faults ([disk-slow] after the name), so a kind that no rule covers has "
        "no value. A lower bound where a fault is open (shennong.detect_s). Each target of a fault counts separately.",
        _measure_recall,
        kinds=_FAULT_KINDS,
        label="faults detected",
        category="share",
        better="higher",
        headline=True,
    ),
    Metric(
        "shennong.missed_count",
        "",
        "Number of the faults of shennong.recall_ratio that ended unnoticed.",
        _count_missed,
        kinds=_FAULT_KINDS,
        label="faults missed",
        category="total",
        better="lower",
        headline=True,
    ),
    Metric(
        "shennong.detect_s",
        "s",
        "Time from the start of each fault to the first alarm by which it was noticed (shennong.recall_ratio). An "
        "unnoticed fault is open if it lasts until the end of the run, or ended within the last period of a rule meant "
        "for it. Any other was missed (shennong.missed_count), and has no time.",
        _detect_s,
        statistics=True,
        kinds=_FAULT_KINDS,
        label="time to detect",
        category="duration",
        better="lower",
        headline=("p50", "p95"),
    ),
    Metric(
        "shennong.precision_ratio",
        "ratio",
        "Share of the alarms (shennong.alarm_fired) that were true: raised for a part that a fault had affected, for its "
        "machine or its rack, if the rule's detects is empty or covers the fault. An alarm on a gauge of a service "
        "counts for the covered faults wherever they are. Its samples must be from the time of the fault; or it comes up "
        "to 5 minutes after the end, before the rule has seen the part recover and before a fault that it does not "
        "cover. The true alarms of one rule for one fault count once. A false alarm of the warm-up counts if it keeps "
        "firing. For one kind of faults: of the alarms of rules meant for this kind, as is a rule without detects.",
        _measure_precision,
        kinds=_FAULT_KINDS,
        label="alarm precision",
        category="share",
        better="higher",
        headline=True,
    ),
    Metric(
        "shennong.false_alarms_per_machine_day",
        "",
        "Alarms that were not true (shennong.precision_ratio) per day, over the number of machines that are watched. For "
        "one kind of faults: those of rules meant for this kind.",
        _measure_false_alarm_rate,
        kinds=_FAULT_KINDS,
        label="false alarms per machine-day",
        category="rate",
        better="lower",
        headline=True,
    ),
    Metric(
        "shennong.alarms_count",
        "",
        "Number of shennong.alarm_fired facts after the warm-up. For one kind of faults: of rules meant for this kind.",
        _measure_alarm_count,
        kinds=_FAULT_KINDS,
        label="alarms fired",
        category="total",
    ),
    Metric(
        "shennong.root_cause_top1_ratio",
        "ratio",
        "Share of the faults of shennong.recall_ratio whose machine or rack was named as the most probable cause "
        "(shennong.diagnosed with rank 1) while the fault lasted or up to 5 minutes later.",
        _measure_root_cause_ratio,
        kinds=_FAULT_KINDS,
        label="root cause ranked first",
        category="share",
        better="higher",
    ),
    Metric(
        "shennong.cpu_per_machine_cores",
        "cores",
        "CPU time that monitoring spent in the simulation, on agents and servers, after the warm-up: per second "
        "and machine that is watched (shennong.cost).",
        _measure_cpu_per_machine,
        label="monitoring CPU per machine",
        category="rate",
        better="lower",
        headline=True,
    ),
    Metric(
        "shennong.sent_bytes_per_s",
        "B/s",
        "Bytes of the messages with samples, after the warm-up (shennong.cost).",
        _compute_send_rate,
        label="monitoring traffic",
        category="rate",
        better="lower",
    ),
    Metric(
        "shennong.delivery_delay_s",
        "s",
        "Mean time from a sample to its arrival at the subscriber, over all messages after the warm-up (shennong.cost).",
        _measure_lag_s,
        label="monitoring delivery delay",
        category="duration",
        better="lower",
    ),
    LEADERSHIP.create_metric(),
)


def list_periods(tables: Tables) -> Iterator[Period]:
    """Yield the periods without a leader, and those in which some alarm fired."""
    yield from LEADERSHIP.list_periods(tables)
    firing = [(alarm.fired_s, alarm.resolved_s) for alarm in read_alarms(tables)]
    yield from join_periods("shennong", "alarms firing", Effect.DETECTION, firing)
