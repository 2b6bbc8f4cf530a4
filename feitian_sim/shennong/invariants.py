"""Invariants of monitoring: the evidence for alarms, what survives a master failover, and what must be detected.

They check the sample messages that were sent and counted, and the machines that went down and came up. The sample values
are checked by tests, since only the rules see them.
"""

from bisect import bisect_right
from collections.abc import Iterator
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, ClassVar

from feitian_sim.checking import protocols
from feitian_sim.checking.config import CheckConfig
from feitian_sim.checking.context import InvariantContext
from feitian_sim.checking.eventual_invariant import Core, EventualInvariant, Open
from feitian_sim.checking.invariant import Invariant, When, on
from feitian_sim.checking.liveness import AnsweredAgain, Recoverable
from feitian_sim.kernel.names import split_names

if TYPE_CHECKING:
    from feitian_sim.hardware import facts as hardware_facts
    from feitian_sim.kernel import Fact
    from feitian_sim.shennong import facts

_NEEDS = ("shennong",)
#: Rules whose condition is the absence of samples.
_OF_SILENCE = ("absence",)


def _parse_machine(subject: str) -> str:
    """Extract the machine from a name: ``r3/m1`` for ``r3/m1``, ``r3/m1/d0`` and ``pangu.master@r3/m1``."""
    return "/".join(subject.rpartition("@")[2].split("/")[:2])


class SamplesCountOnce(Invariant):
    """SN1: a subscriber accepts only sample messages that were sent, each once, and discards only outdated ones."""

    id = "SN1"
    name = "shennong.samples-count-once"
    needs = _NEEDS
    claim = "samples that count were sent by an agent, and count once; only duplicates and overtaken ones are dropped"

    def __init__(self) -> None:
        super().__init__()
        self._open: dict[tuple[str, int, str, int], None] = {}
        # By machine, subscription and subscriber's address: when the newest counted samples were taken.
        self._newest_ns: dict[tuple[str, str, str], int] = {}

    @on("shennong.samples_dropped")
    def _on_samples_dropped(self, now_ns: int, fact: facts.SamplesDropped) -> None:
        if fact.taken_ns > self._newest_ns.get((fact.machine, fact.subscriber, fact.address), -1):
            self.violate(now_ns, f"{fact.subscriber} drops the newest samples of {fact.machine}")

    @on("shennong.samples_sent")
    def _on_samples_sent(self, now_ns: int, fact: facts.SamplesSent) -> None:
        self._open[fact.machine, fact.incarnation, fact.subscriber, fact.number] = None

    @on("shennong.samples_counted")
    def _on_samples_counted(self, now_ns: int, fact: facts.SamplesCounted) -> None:
        self.evaluated += 1
        note = (fact.machine, fact.incarnation, fact.subscriber, fact.number)
        if note not in self._open:
            self.violate(now_ns, f"note {fact.number} of {fact.machine} to {fact.subscriber} counts, and is not open")
        del self._open[note]
        key = (fact.machine, fact.subscriber, fact.address)
        self._newest_ns[key] = max(fact.taken_ns, self._newest_ns.get(key, 0))


class AlarmsMatchSamples(Invariant):
    """SN2: an alarm is backed by fresh samples or their prolonged absence, and fires once until resolved."""

    id = "SN2"
    name = "shennong.alarms-justified"
    needs = _NEEDS
    is_built_on = True
    claim = "an alarm rests on samples that have just arrived, or on a silence that lasts; it fires once until it ends"
    remedy = "an alarm must fire: add a rule for silent machines with a time shorter than the faults"

    def __init__(self) -> None:
        super().__init__()
        self.rules: dict[str, facts.Watched] = {}
        # When samples of each machine were taken into account, by the address of the monitor.
        self._counted_ns: dict[str, dict[str, list[int]]] = {}
        self._evaluations: dict[int, list[facts.RulesEvaluated]] = {}
        self._firing: dict[tuple[str, str], None] = {}
        # Machines that the operator has ever taken out of service: their missing samples no longer raise an alarm.
        self._excused: dict[str, None] = {}

    @on("operations.requested")
    def _on_operation(self, now_ns: int, fact: protocols.OperationRequested) -> None:
        if fact.action != "add":
            self._excused[fact.machine] = None

    @on("shennong.watched")
    def _on_rule_watched(self, now_ns: int, fact: facts.Watched) -> None:
        self.rules[fact.rule] = fact

    @on("shennong.samples_counted")
    def _on_samples_counted(self, now_ns: int, fact: facts.SamplesCounted) -> None:
        if fact.subscriber.startswith("shennong.monitor"):
            self._counted_ns.setdefault(fact.address, {}).setdefault(fact.machine, [0]).append(now_ns)

    @on("shennong.rules_evaluated")
    def _on_evaluated(self, now_ns: int, fact: facts.RulesEvaluated) -> None:
        self._evaluations.setdefault(now_ns, []).append(fact)

    def _find_last_sample_ns(self, monitor: str, subject: str, until_ns: int) -> int:
        """Return the last time, up to ``until_ns``, that a sample from this entity's machine arrived at a monitor."""
        times = self._counted_ns.get(monitor, {}).get(_parse_machine(subject), [0])
        return times[bisect_right(times, until_ns) - 1]

    @on("shennong.alarm_fired")
    def _on_alarm_fired(self, now_ns: int, fact: facts.AlarmFired) -> None:
        self.evaluated += 1
        alarm = (fact.rule, fact.subject)
        if alarm in self._firing:
            self.violate(now_ns, f"{fact.rule} fires for {fact.subject}, and has fired already")
        self._firing[alarm] = None
        rule = self.rules[fact.rule]
        if rule.scope:
            return
        # A deposed monitor may evaluate at the same time as the leader, on other samples.
        line, evaluations = f"{fact.rule} {fact.subject}", self._evaluations.get(fact.fired_ns, ())
        flaws = [
            self._describe_unsupported_alarm(seen.address, rule, fact)
            for seen in evaluations
            if line in seen.firing.splitlines()
        ]
        if all(flaws):
            self.violate(now_ns, f"{fact.rule} fires for {fact.subject}, {flaws[0] if flaws else 'with no evaluation'}")

    def _describe_unsupported_alarm(self, monitor: str, rule: facts.Watched, fact: facts.AlarmFired) -> str:
        """Return why the samples that reached a monitor do not support an alarm; empty if they do."""
        is_of_silence = rule.rule_kind in _OF_SILENCE
        # At both times there was a score, and a silence cannot have been shorter than its limit.
        for time_ns in (fact.since_ns, fact.fired_ns):
            silent_ns = time_ns - self._find_last_sample_ns(monitor, fact.subject, time_ns)
            if silent_ns < rule.limit * 1e9 if is_of_silence else silent_ns > 2 * rule.period_ns:
                return f"{silent_ns} ns after its last sample"
        last_ns = self._find_last_sample_ns(monitor, fact.subject, fact.fired_ns)
        is_ended = is_of_silence and last_ns > fact.since_ns
        return f"for a silence since {fact.since_ns} ns, which a sample has ended at {last_ns} ns" if is_ended else ""

    @on("shennong.alarm_resolved")
    def _on_alarm_resolved(self, now_ns: int, fact: facts.AlarmResolved) -> None:
        self.evaluated += 1
        if self._firing.pop((fact.rule, fact.subject), self) is self:
            self.violate(now_ns, f"{fact.rule} is resolved for {fact.subject}, and has not fired")
        rule = self.rules[fact.rule]
        is_of_one = not rule.scope and rule.rule_kind in _OF_SILENCE
        is_silent = is_of_one and all(
            self._find_last_sample_ns(monitor, fact.subject, now_ns) < fact.fired_ns for monitor in self._counted_ns
        )
        if is_silent and not self.excuse("out-of-service", _parse_machine(fact.subject) in self._excused):
            self.violate(now_ns, f"{fact.rule} is resolved for {fact.subject}, from which no sample has come")


class SubscriptionsOutliveTheMaster(Invariant):
    """SN3: subscriptions survive a master failover: every registered agent applies each exactly once."""

    id = "SN3"
    name = "shennong.subscriptions-survive-failover"
    needs = _NEEDS
    claim = "every subscription that was kept is followed by each agent that registers, exactly once"

    def __init__(self) -> None:
        super().__init__()
        self._kept: dict[str, None] = {}
        # By epoch: the stored subscriptions when the master of this epoch started to serve.
        self._inherited: dict[int, tuple[str, ...]] = {}

    @on("shennong.subscribed")
    def _on_subscribed(self, now_ns: int, fact: facts.Subscribed) -> None:
        self._kept[fact.name] = None

    @on("shennong.master_serving")
    def _on_master_serving(self, now_ns: int, fact: facts.MasterServing) -> None:
        self._inherited[fact.epoch] = tuple(self._kept)

    @on("shennong.followed")
    def _on_followed(self, now_ns: int, fact: facts.Followed) -> None:
        self.evaluated += 1
        names = fact.subscriptions.split(",") if fact.subscriptions else []
        if len(dict.fromkeys(names)) < len(names):
            self.violate(now_ns, f"the agent of {fact.machine} follows a subscription twice: {fact.subscriptions}")
        lost = [name for name in self._inherited.get(fact.epoch, ()) if name not in names]
        if lost:
            self.violate(now_ns, f"the agent of {fact.machine} does not follow {', '.join(lost)}, which was kept")


class DownMachinesAreDetected(Invariant):
    """SN4: missing-sample alarms eventually match the machines that are down."""

    id = "SN4"
    name = "shennong.down-machines-detected"
    needs = _NEEDS
    claim = "with a healthy core, a machine that is down has an alarm within the bound, and one of the core has none"
    when: ClassVar[When] = "liveness"

    def __init__(self, config: CheckConfig, recoverable: Recoverable) -> None:
        super().__init__()
        self._recoverable = recoverable
        assert config.liveness is not None
        self._core = config.liveness.core
        self._from_ns = config.liveness.after
        self._bound_ns = config.converge
        self._down: dict[str, int] = {}
        self._silences: dict[str, facts.Watched] = {}
        # Machines that the operator has taken out of service: they are not watched.
        self._out: dict[str, bool] = {}
        self._firing: dict[tuple[str, str], int] = {}

    @on("shennong.watched")
    def _on_rule_watched(self, now_ns: int, fact: facts.Watched) -> None:
        if fact.rule_kind in _OF_SILENCE and fact.metric.startswith("machine."):
            self._silences[fact.rule] = fact

    @on("operations.requested")
    def _on_operation(self, now_ns: int, fact: protocols.OperationRequested) -> None:
        self._out[fact.machine] = fact.action != "add"

    @on("hardware.machine_crashed")
    def _on_machine_down(self, now_ns: int, fact: hardware_facts.MachineCrashed) -> None:
        self._down[fact.machine] = now_ns

    @on("hardware.machine_restarted", "hardware.machine_switched_off")
    def _on_machine_up(
        self, now_ns: int, fact: hardware_facts.MachineRestarted | hardware_facts.MachineSwitchedOff
    ) -> None:
        self._down.pop(fact.machine, None)

    @on("shennong.alarm_fired")
    def _on_alarm_fired(self, now_ns: int, fact: facts.AlarmFired) -> None:
        if fact.rule in self._silences:
            self._firing[fact.rule, fact.subject] = now_ns

    @on("shennong.alarm_resolved")
    def _on_alarm_resolved(self, now_ns: int, fact: facts.AlarmResolved) -> None:
        self._firing.pop((fact.rule, fact.subject), None)

    def settled(self, now_ns: int) -> bool:
        """Return whether the absence alarms already match the machines that are down."""
        return not self._silences or not self._describe_wrong_alarm(self._from_ns)

    def at_end(self, now_ns: int) -> None:
        """Report a violation if a down machine has no missing-sample alarm, or a healthy one still has one."""
        if not self._silences or now_ns < self._from_ns + self._bound_ns or self._recoverable.explain_rejection():
            return
        self.evaluated += 1
        violation = self._describe_wrong_alarm(now_ns - self._bound_ns)
        if violation:
            self.violate(now_ns, violation)

    def _describe_wrong_alarm(self, before_ns: int) -> str:
        """Describe the first missing or spurious absence alarm; empty if there is none.

        An alarm is required only for machines that went down at or before ``before_ns``.
        """
        parts = {subject for _, subject in self._firing}
        for machine, since_ns in self._down.items():
            rack = machine.partition("/")[0]
            is_watched = not machine.startswith("clients") and not self._out.get(machine)
            if since_ns <= before_ns and is_watched and not parts & {machine, rack}:
                return f"{machine} has been down since {since_ns} ns, and there is no alarm"
        late = [subject for subject in parts if subject in self._core and subject not in self._down]
        return f"{late[0]} is healthy and in the core, and still has an absence alarm" if late else ""


class DashboardsAreFresh(AnsweredAgain):
    """SN5: while the checked machines are healthy, queries are answered (cf. NW15) with fresh metrics."""

    id = "SN5"
    name = "shennong.dashboards-fresh"
    needs = ("dashboard-history",)
    claim = "with a healthy core, each query for a metric or for alarms is answered, and metrics have new samples"
    service = "shennong"

    def _on_returned(self, now_ns: int, fact: protocols.Returned) -> None:
        started_ns, requested = self._open.get((fact.client, fact.number), (0, None))
        super()._on_returned(now_ns, fact)
        if requested is None or started_ns < self._from_ns:
            return
        if requested.op != "metric" or fact.outcome != "ok" or self._recoverable.explain_rejection():
            return
        if not fact.result or now_ns - int(fact.result) > self._bound_ns:
            since = f"since {int(fact.result) / 1e9:.1f} s" if fact.result else "at all"
            self.violate(now_ns, f"the metric {requested.argument} has had no sample {since}")

    def settled(self, now_ns: int) -> bool:
        """Return whether the check is already satisfied; always False before the liveness period starts."""
        return now_ns >= self._from_ns and super().settled(now_ns)


@dataclass(slots=True)
class _Rule:
    """What one monitor has received for one rule in its current term. Times are by machine, or by alarm subject."""

    loaded: facts.RuleLoaded
    first_ns: int = -1
    #: The arrival of the last samples, and when the last two were taken.
    arrived_ns: dict[str, int] = field(default_factory=dict)
    taken_ns: dict[str, tuple[int, int]] = field(default_factory=dict)
    #: Machines with samples since the last evaluation, and the last evaluation that had samples of each.
    new: set[str] = field(default_factory=set)
    scored_ns: dict[str, int] = field(default_factory=dict)
    #: Since when the condition of an alarm has certainly held, without inhibition.
    since_ns: dict[str, int] = field(default_factory=dict)


class AlarmsFollowTheTruth(Invariant):
    """SN6: each evaluation agrees with the samples that arrived and with the processes that really ran.

    A condition is true, false or unknown. It is known for ungrouped rules of absence, for thresholds whose samples are
    stale, and for ``process.up`` of Shennong's own processes, of which a machine has one for each role.
    """

    id = "SN6"
    name = "shennong.alarms-complete"
    needs = _NEEDS
    is_built_on = True
    claim = "an alarm fires once its condition has held for long enough without inhibition, and ends when it is over"
    remedy = "add an absence or threshold rule"

    def __init__(self, justified: AlarmsMatchSamples) -> None:
        super().__init__()
        self._watched = justified.rules
        self._rules: dict[tuple[str, str], dict[str, _Rule]] = {}
        # Whether each process runs, and since when that is so.
        self._processes: dict[str, tuple[bool, int]] = {}
        # A process that Dayu has stopped does not count as down.
        self._has_dayu = False
        #: The last evaluation of the monitor on each machine.
        self.latest: dict[str, facts.RulesEvaluated] = {}

    @on("dayu.role_listed")
    def _on_deployed(self, now_ns: int, fact: Fact) -> None:
        self._has_dayu = True

    @on("hardware.process_started", "hardware.process_ended")
    def _on_change(self, now_ns: int, fact: hardware_facts.ProcessStarted | hardware_facts.ProcessEnded) -> None:
        if fact.role.startswith("shennong."):
            self._processes[f"{fact.role}@{fact.machine}"] = (fact.kind == "hardware.process_started", now_ns)

    @on("shennong.rule_loaded")
    def _on_rule_loaded(self, now_ns: int, fact: facts.RuleLoaded) -> None:
        if self._watched[fact.rule].rule_kind in ("absence", "threshold") and not self._watched[fact.rule].scope:
            self._rules.setdefault((fact.address, fact.subscriber), {})[fact.rule] = _Rule(fact)

    @on("shennong.samples_counted")
    def _on_samples_counted(self, now_ns: int, fact: facts.SamplesCounted) -> None:
        for rule in self._rules.get((fact.address, fact.subscriber), {}).values():
            rule.arrived_ns[fact.machine] = now_ns
            rule.taken_ns[fact.machine] = (rule.taken_ns.get(fact.machine, (-1, -1))[1], fact.taken_ns)
            rule.new.add(fact.machine)

    @on("shennong.rules_evaluated")
    def _on_evaluated(self, now_ns: int, fact: facts.RulesEvaluated) -> None:
        self.latest[fact.address.removeprefix("tcp://").partition(":")[0]] = fact
        firing = set(fact.firing.splitlines())
        for name, rule in self._rules.get((fact.address, fact.subscriber), {}).items():
            self.evaluated += 1
            rule.first_ns = now_ns if rule.first_ns < 0 else rule.first_ns
            rule.scored_ns |= dict.fromkeys(rule.new, now_ns)
            rule.arrived_ns |= dict.fromkeys(split_names(fact.idle), now_ns)
            rule.taken_ns |= dict.fromkeys(split_names(fact.idle), (-1, -1))
            before, rule.since_ns = rule.since_ns, {}
            for subject in split_names(rule.loaded.subjects):
                holds = self._predict_condition(rule, self._watched[name], subject, now_ns)
                if holds is False and f"{name} {subject}" in firing:
                    self.violate(now_ns, f"{name} fires for {subject}, and its condition is over")
                if not holds:
                    continue
                within = (
                    subject,
                    _parse_machine(subject),
                    _parse_machine(subject).partition("/")[0],
                    subject.split("@")[0],
                )
                if any(f"{other} {part}" in firing for other in rule.loaded.inhibitors.split() for part in within):
                    continue
                since_ns = rule.since_ns[subject] = before.get(subject, now_ns)
                if now_ns - since_ns >= rule.loaded.for_ns and f"{name} {subject}" not in firing:
                    self.violate(now_ns, f"{name} does not fire for {subject}, whose condition holds since {since_ns} ns")
            rule.new.clear()

    def _predict_condition(self, rule: _Rule, watched: facts.Watched, subject: str, now_ns: int) -> bool | None:
        machine, loaded = _parse_machine(subject), rule.loaded
        silent_ns = now_ns - rule.arrived_ns.get(machine, rule.first_ns)
        if watched.rule_kind in _OF_SILENCE:
            is_silent, is_heard = silent_ns / 1e9 > watched.limit, silent_ns / 1e9 <= loaded.clear
            return is_silent if loaded.is_above and (is_silent or (is_heard and machine in rule.arrived_ns)) else None
        if machine not in rule.new:
            return False if now_ns - rule.scored_ns.get(machine, rule.first_ns) >= watched.forget_ns else None
        if watched.metric != "process.up" or loaded.is_above or not 0 < watched.limit <= loaded.clear <= 1:
            return None
        is_up, changed_ns = self._processes.get(subject, (True, now_ns))
        # A sample aggregates the readings since the one before it. It can be two periods old when it enters a window.
        lookback_ns = watched.window_ns + 2 * watched.period_ns if watched.window_ns else 0
        is_known = changed_ns + lookback_ns < rule.taken_ns[machine][0] and silent_ns <= watched.period_ns
        return not is_up if is_known and (is_up or not self._has_dayu) else None


class AlarmsArePublished(EventualInvariant):
    """SN7: the alarms that were announced, and those that queries return, become those of the leading monitor."""

    id = "SN7"
    name = "shennong.alarms-published"
    needs = _NEEDS
    claim = "with a healthy core, the start and the end of each alarm are announced, and show in queries"
    remedy = "add an alarm rule"

    def __init__(self, core: Core, evaluations: AlarmsFollowTheTruth) -> None:
        super().__init__(core)
        self._latest = evaluations.latest
        self._announced: set[str] = set()

    @on("shennong.alarm_fired", "shennong.alarm_resolved")
    def _on_change(self, now_ns: int, fact: facts.AlarmFired | facts.AlarmResolved) -> None:
        change = self._announced.add if fact.kind == "shennong.alarm_fired" else self._announced.discard
        change(f"{fact.rule} {fact.subject}")

    def open(self, now_ns: int) -> Iterator[Open]:
        """Yield the alarms on which the leader's last evaluation, its answers and the announcements disagree."""
        status = self.core.roles.get("shennong.monitor")
        if status is not None and status.leader in self.core.machines and (latest := self._latest.get(status.leader)):
            self.evaluated += 1
            firing = set(latest.firing.splitlines())
            for alarm in sorted((firing ^ self._announced) | (firing ^ set(latest.listed.splitlines()))):
                change = "start" if alarm in firing else "end"
                yield Open((alarm, change), f"the {change} of the alarm {alarm} is not published")


def create_invariants(context: InvariantContext) -> list[Invariant]:
    """The invariants of Shennong."""
    evaluations = AlarmsFollowTheTruth(justified := AlarmsMatchSamples())
    safety: list[Invariant] = [SamplesCountOnce(), justified, SubscriptionsOutliveTheMaster(), evaluations]
    if context.core is None:
        return safety
    bounded = [kind(context.config, context.recoverable) for kind in (DownMachinesAreDetected, DashboardsAreFresh)]
    return [*safety, *bounded, AlarmsArePublished(context.core, evaluations)]
