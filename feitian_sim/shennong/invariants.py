"""Invariants of monitoring: the evidence for alarms, what survives a master failover, and what must be detected.

They check the sample messages that were sent and counted, and the machines that went down and came up. The sample values
are checked by tests, since only the rules see them.
"""

from __future__ import annotations

from bisect import bisect_right
from typing import TYPE_CHECKING, ClassVar

from feitian_sim.checking import protocols
from feitian_sim.checking.config import CheckConfig
from feitian_sim.checking.context import InvariantContext
from feitian_sim.checking.invariant import Invariant, When, on
from feitian_sim.checking.liveness import AnsweredAgain, Recoverable

if TYPE_CHECKING:
    from feitian_sim.hardware import facts as hardware_facts
    from feitian_sim.shennong import facts

_NEEDS = ("shennong",)
#: Rules whose condition is the absence of samples.
_OF_SILENCE = ("absence",)


def _machine_of(subject: str) -> str:
    """Extract the machine from a name: ``r3/m1`` for ``r3/m1``, ``r3/m1/d0`` and ``pangu.master@r3/m1``."""
    return "/".join(subject.rpartition("@")[2].split("/")[:2])


class SamplesCountOnce(Invariant):
    """SN1: every sample message that a subscriber accepts was sent by an agent, and is accepted only once."""

    id = "SN1"
    name = "shennong.samples-count-once"
    needs = _NEEDS
    claim = "samples that count were sent by an agent, and count once"

    def __init__(self) -> None:
        super().__init__()
        self._open: dict[tuple[str, int, str, int], None] = {}

    @on("shennong.samples_sent")
    def _sent(self, now_ns: int, fact: facts.SamplesSent) -> None:
        self._open[fact.machine, fact.incarnation, fact.subscriber, fact.number] = None

    @on("shennong.samples_counted")
    def _counted(self, now_ns: int, fact: facts.SamplesCounted) -> None:
        self.evaluated += 1
        note = (fact.machine, fact.incarnation, fact.subscriber, fact.number)
        if note not in self._open:
            self.violate(now_ns, f"note {fact.number} of {fact.machine} to {fact.subscriber} counts, and is not open")
        del self._open[note]


class AlarmsMatchSamples(Invariant):
    """SN2: an alarm is backed by fresh samples or their prolonged absence, and fires once until resolved."""

    id = "SN2"
    name = "shennong.alarms-justified"
    needs = _NEEDS
    claim = "an alarm rests on samples that have just arrived, or on a silence that lasts; it fires once until it ends"
    remedy = "an alarm must fire: add a rule for silent machines with a time shorter than the faults"

    def __init__(self) -> None:
        super().__init__()
        self._rules: dict[str, facts.Watched] = {}
        # When samples of each machine were taken into account, by the address of the monitor.
        self._counted_ns: dict[str, dict[str, list[int]]] = {}
        # When each monitor subscribed, and its address.
        self._monitors: list[tuple[int, str]] = []
        self._firing: dict[tuple[str, str], None] = {}
        # Machines that the operator has ever taken out of service: their missing samples no longer raise an alarm.
        self._excused: dict[str, None] = {}

    @on("operations.ordered")
    def _taken_out(self, now_ns: int, fact: protocols.Ordered) -> None:
        if fact.action != "add":
            self._excused[fact.machine] = None

    @on("shennong.watched")
    def _watched(self, now_ns: int, fact: facts.Watched) -> None:
        self._rules[fact.rule] = fact

    @on("shennong.samples_counted")
    def _counted(self, now_ns: int, fact: facts.SamplesCounted) -> None:
        if fact.subscriber.startswith("shennong.monitor"):
            self._counted_ns.setdefault(fact.address, {}).setdefault(fact.machine, [0]).append(now_ns)

    @on("shennong.subscribed")
    def _subscribed(self, now_ns: int, fact: facts.Subscribed) -> None:
        if fact.name.startswith("shennong.monitor"):
            self._monitors.append((now_ns, fact.address))

    def _last_sample_ns(self, monitor: str, subject: str, until_ns: int) -> int:
        """Return the last time, up to ``until_ns``, that a sample from this entity's machine arrived at a monitor."""
        times = self._counted_ns.get(monitor, {}).get(_machine_of(subject), [0])
        return times[bisect_right(times, until_ns) - 1]

    @on("shennong.alarm_fired")
    def _fired(self, now_ns: int, fact: facts.AlarmFired) -> None:
        self.evaluated += 1
        alarm = (fact.rule, fact.subject)
        if alarm in self._firing:
            self.violate(now_ns, f"{fact.rule} fires for {fact.subject}, and has fired already")
        self._firing[alarm] = None
        rule = self._rules[fact.rule]
        if rule.scope:
            return
        is_of_silence = rule.rule_kind in _OF_SILENCE
        # The alarm is that of the monitor that subscribed last: an earlier one can no longer persist any. Samples that
        # reach a deposed monitor, for example at the end of a pause, are no evidence for or against it.
        subscribed = (address for since_ns, address in reversed(self._monitors) if since_ns <= fact.fired_ns)
        # On bare machines, no master reports the subscription of the first monitor.
        monitor = next(subscribed, next(iter(self._counted_ns), ""))
        # At both times there was a score, and a silence cannot have been shorter than its limit.
        for time_ns in (fact.since_ns, fact.fired_ns):
            silent_ns = time_ns - self._last_sample_ns(monitor, fact.subject, time_ns)
            if silent_ns < rule.limit * 1e9 if is_of_silence else silent_ns > 2 * rule.period_ns:
                self.violate(now_ns, f"{fact.rule} fires for {fact.subject}, {silent_ns} ns after its last sample")
        last_seen_ns = self._last_sample_ns(monitor, fact.subject, fact.fired_ns)
        if is_of_silence and last_seen_ns > fact.since_ns:
            text = f"{fact.rule} fires for {fact.subject} for a silence since {fact.since_ns} ns"
            self.violate(now_ns, f"{text}, which a sample has ended at {last_seen_ns} ns")

    @on("shennong.alarm_resolved")
    def _resolved(self, now_ns: int, fact: facts.AlarmResolved) -> None:
        self.evaluated += 1
        if self._firing.pop((fact.rule, fact.subject), self) is self:
            self.violate(now_ns, f"{fact.rule} is resolved for {fact.subject}, and has not fired")
        rule = self._rules[fact.rule]
        is_of_one = not rule.scope and rule.rule_kind in _OF_SILENCE
        is_silent = is_of_one and all(
            self._last_sample_ns(monitor, fact.subject, now_ns) < fact.fired_ns for monitor in self._counted_ns
        )
        if is_silent and not self.excuse("out-of-service", _machine_of(fact.subject) in self._excused):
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
    def _subscribed(self, now_ns: int, fact: facts.Subscribed) -> None:
        self._kept[fact.name] = None

    @on("shennong.master_serving")
    def _serving(self, now_ns: int, fact: facts.MasterServing) -> None:
        self._inherited[fact.epoch] = tuple(self._kept)

    @on("shennong.followed")
    def _followed(self, now_ns: int, fact: facts.Followed) -> None:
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
    def _watched(self, now_ns: int, fact: facts.Watched) -> None:
        if fact.rule_kind in _OF_SILENCE and fact.figure.startswith("machine."):
            self._silences[fact.rule] = fact

    @on("operations.ordered")
    def _operated(self, now_ns: int, fact: protocols.Ordered) -> None:
        self._out[fact.machine] = fact.action != "add"

    @on("hardware.machine_crashed")
    def _fell(self, now_ns: int, fact: hardware_facts.MachineCrashed) -> None:
        self._down[fact.machine] = now_ns

    @on("hardware.machine_restarted", "hardware.machine_switched_off")
    def _came(self, now_ns: int, fact: hardware_facts.MachineRestarted | hardware_facts.MachineSwitchedOff) -> None:
        self._down.pop(fact.machine, None)

    @on("shennong.alarm_fired")
    def _fired(self, now_ns: int, fact: facts.AlarmFired) -> None:
        if fact.rule in self._silences:
            self._firing[fact.rule, fact.subject] = now_ns

    @on("shennong.alarm_resolved")
    def _resolved(self, now_ns: int, fact: facts.AlarmResolved) -> None:
        self._firing.pop((fact.rule, fact.subject), None)

    def settled(self, now_ns: int) -> bool:
        """Return whether the absence alarms already match the machines that are down."""
        return not self._silences or not self._wrong(self._from_ns)

    def at_end(self, now_ns: int) -> None:
        """Report a violation if a down machine has no missing-sample alarm, or a healthy one still has one."""
        if not self._silences or now_ns < self._from_ns + self._bound_ns or self._recoverable.rejection_reason():
            return
        self.evaluated += 1
        wrong = self._wrong(now_ns - self._bound_ns)
        if wrong:
            self.violate(now_ns, wrong)

    def _wrong(self, before_ns: int) -> str:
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

    def _returned(self, now_ns: int, fact: protocols.Returned) -> None:
        started_ns, requested = self._open.get((fact.client, fact.number), (0, None))
        super()._returned(now_ns, fact)
        if requested is None or started_ns < self._from_ns:
            return
        if requested.op != "figure" or fact.outcome != "ok" or self._recoverable.rejection_reason():
            return
        if not fact.result or now_ns - int(fact.result) > self._bound_ns:
            since = f"since {int(fact.result) / 1e9:.1f} s" if fact.result else "at all"
            self.violate(now_ns, f"the figure {requested.argument} has had no sample {since}")

    def settled(self, now_ns: int) -> bool:
        """Return whether the check is already satisfied; always False before the liveness period starts."""
        return now_ns >= self._from_ns and super().settled(now_ns)


def invariants(context: InvariantContext) -> list[Invariant]:
    """The invariants of Shennong."""
    safety: list[Invariant] = [SamplesCountOnce(), AlarmsMatchSamples(), SubscriptionsOutliveTheMaster()]
    if context.core is None:
        return safety
    return [
        *safety,
        DownMachinesAreDetected(context.config, context.recoverable),
        DashboardsAreFresh(context.config, context.recoverable),
    ]
