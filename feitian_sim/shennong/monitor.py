"""MonitorService (S4): evaluates the alarm rules once a period, and persists the alarms.

The elected monitor subscribes to the metrics of its rules. The agents' samples arrive in a table (:mod:`.subscriber`,
:mod:`.series`). Then, for each period (:meth:`MonitorServer._on_samples_due`):

1. It collects each rule's samples from the table. A sample that has not arrived is NaN.
2. It evaluates the rules, which yields the alarms that have fired or resolved (:mod:`.alarms`).
3. It writes the firing alarms to one file in Nuwa. A change takes effect when it is in the file, so the next leader knows
   each alarm and raises none of them again. The file also has the pending alarms.
4. Only then it notifies subscribers, by the events ``alarm.fired`` and ``alarm.resolved``.
"""

from collections.abc import Iterable, Mapping, Sequence
from functools import partial
from itertools import chain

from feitian_sim.hardware import Machine
from feitian_sim.kernel import Simulation
from feitian_sim.kernel.names import join_names
from feitian_sim.kernel.units import format_duration
from feitian_sim.kuafu import IncomingCall
from feitian_sim.nuwa.results import Answer
from feitian_sim.nuwa.versioned_file import VersionedFile
from feitian_sim.runtime.leader_election import LeaderElection
from feitian_sim.shennong.alarms import Alarm, AlarmEvaluator, State, map_inhibitors
from feitian_sim.shennong.client import notify
from feitian_sim.shennong.facts import AlarmFired, AlarmResolved, RuleLoaded, RulesEvaluated
from feitian_sim.shennong.messages import MAY_QUERY, AlarmsFiring, Event, ListAlarms, Subscription, Wanted
from feitian_sim.shennong.metric_catalogue import get_subject_type
from feitian_sim.shennong.parts import MonitoringContext
from feitian_sim.shennong.pending_alarms import PendingAlarm
from feitian_sim.shennong.ports import AGENT_ROLE, MONITOR_PORT, MONITOR_ROLE
from feitian_sim.shennong.rules.rule import Rule, Seen
from feitian_sim.shennong.rules.windows import aggregate_period
from feitian_sim.shennong.series import Reporting, SeriesTable
from feitian_sim.shennong.subscriber import Subscriber
from feitian_sim.zhongkui.encoding import decode, encode

SERVICE = "shennong.monitor"
ELECTION = "/shennong.monitor/servers/"
PATH = "/shennong.monitor/alarms"
FIRED = "alarm.fired"
RESOLVED = "alarm.resolved"
#: A sample that arrived more than this many periods ago is stale.
_FRESH_PERIODS = 2


class MonitorTerm:
    """State of the elected monitor: rules by period, their samples, and the alarms."""

    def __init__(
        self,
        tables: dict[str, SeriesTable],
        rules: Mapping[str, Sequence[Rule]],
        evaluator: AlarmEvaluator,
        kept: Iterable[Alarm],
        unreported: Iterable[Alarm],
    ) -> None:
        self.tables = tables
        self.rules = rules
        self.evaluator = evaluator
        #: By rule: the samples that were collected since its last evaluation.
        self.readings: dict[str, list[Seen]] = {}
        #: The alarms that fire, as the file says.
        self.firing = {(alarm.rule, alarm.subject): alarm for alarm in kept}
        #: Changes in the file that the agent of this machine has not acknowledged yet.
        self.unreported = dict.fromkeys(unreported)
        #: Changes that are not in the file yet.
        self.unsaved: list[Alarm] = []
        #: The pending alarms that the next monitor may continue, and whether the file lacks their latest state.
        self.pending: tuple[PendingAlarm, ...] = ()
        self.has_unsaved_pending = False
        self.is_writing = False

    def on_event(self, _: Event) -> None:
        """Ignore the event: the monitor subscribes to none."""


class MonitorServer(Subscriber[MonitorTerm]):
    """One replica of the monitor service, across process restarts."""

    def __init__(
        self,
        parts: MonitoringContext,
        machine: Machine,
        election: LeaderElection,
        reporting: Reporting,
        rules: Sequence[Rule],
        facts: AlarmFacts,
    ) -> None:
        process = parts.process(machine, MONITOR_ROLE, MONITOR_PORT)
        super().__init__(parts, process, election, reporting)
        self._config = config = parts.config
        self._roster_of = parts.roster
        self._rules = rules
        self._facts = facts
        self._by_period: dict[str, list[Rule]] = {}
        # By subscription: the time between evaluations, and between messages.
        self._evaluation_periods: dict[str, int] = {}
        periods: dict[str, int] = {}
        for rule in rules:
            period_ns = rule.period or config.period
            name = f"{SERVICE}/{format_duration(period_ns)}"
            self._by_period.setdefault(name, []).append(rule)
            self._evaluation_periods[name] = period_ns
            periods[name] = period_ns if config.aggregate_at == "agent" else config.inspect
        self.serve(ListAlarms, self._report_alarms, MAY_QUERY)
        #: What it subscribes to: one subscription for all rules of a period.
        self.subscriptions = tuple(
            Subscription(name, process.address, periods[name], tuple(dict.fromkeys(chain(*map(list_wanted, of_period)))))
            for name, of_period in self._by_period.items()
        )

    # From samples to alarms

    def _on_samples_due(self, term: MonitorTerm, table: SeriesTable, ends_period: bool) -> None:
        """Collect the samples that have arrived, and evaluate the rules if their period ends with them."""
        if self.term is not term:
            return
        self.evaluate_from_now(term, table)
        idle = self._collect_samples(term, table, ends_period)
        if ends_period:
            self._evaluate_rules(term, table, idle)

    def _collect_samples(self, term: MonitorTerm, table: SeriesTable, ends_period: bool) -> Sequence[str]:
        """Move the table's samples to the readings of each rule. Return the machines whose agent is idle on purpose."""
        now_ns = self.sim.now
        # Samples are old when this process was paused, or has waited for the master to keep its subscription.
        table.forget(before_ns=now_ns - _FRESH_PERIODS * table.subscription.period_ns)
        idle = self._roster.list_idle_machines(AGENT_ROLE)
        if ends_period:
            table.excuse(self.reporting.list_positions(idle), now_ns)
        period_start_ns = now_ns - self._evaluation_periods[table.subscription.name]
        for rule in term.rules[table.subscription.name]:
            earlier = [reading for reading in term.readings.get(rule.name, ()) if reading.now_ns > period_start_ns]
            term.readings[rule.name] = [*earlier, table.collect(list_wanted(rule), now_ns)]
        table.forget()
        return idle

    def _evaluate_rules(self, term: MonitorTerm, table: SeriesTable, idle: Sequence[str]) -> None:
        """Evaluate the rules on the readings of their period, and spend the CPU time for that."""
        rules = term.rules[table.subscription.name]
        seen = {rule.name: aggregate_period(term.readings.pop(rule.name), rule.aggregate) for rule in rules}
        changed = term.evaluator.evaluate(self.sim.now, seen)
        if self.sim.facts.wants(RulesEvaluated):
            firing = "\n".join(f"{alarm.rule} {alarm.subject}" for alarm in term.evaluator.firing)
            listed = "\n".join(map(" ".join, term.firing))
            self.sim.emit(RulesEvaluated(self.process.address, table.subscription.name, firing, listed, join_names(idle)))
        cpu_ns = self._config.evaluate_cpu * sum(len(samples.subjects) for samples in seen.values())
        self.costs.cpu_ns += cpu_ns
        pending = term.evaluator.list_restorable()
        self.machine.cpu.submit(cpu_ns, self.process.owner, self._on_evaluated, term, changed, pending)

    def _on_evaluated(self, term: MonitorTerm, changed: Sequence[Alarm], pending: tuple[PendingAlarm, ...]) -> None:
        if self.term is term and (changed or pending != term.pending):
            term.unsaved += changed
            term.has_unsaved_pending |= pending != term.pending
            term.pending = pending
            if not term.is_writing:
                self._save(term)

    def _save(self, term: MonitorTerm) -> None:
        """Persist the alarm state changes in Nuwa, then report them."""
        term.is_writing = True
        saved = term.unsaved
        term.unsaved = []
        term.has_unsaved_pending = False
        for alarm in saved:
            term.firing.pop((alarm.rule, alarm.subject), None)
            if alarm.state == "firing":
                term.firing[alarm.rule, alarm.subject] = alarm
        term.unreported |= dict.fromkeys(saved)

        def on_written(answer: Answer) -> None:
            if self.term is not term:
                return
            if not answer.ok:
                self.step_down()
                return
            term.is_writing = False
            for alarm in saved:
                self._publish(term, alarm)
            if term.unsaved or term.has_unsaved_pending:
                self._save(term)

        self._file.write(to_bytes(term.firing.values(), term.unreported, term.pending), on_written)

    def _publish(self, term: MonitorTerm, alarm: Alarm) -> None:
        """Send a persisted alarm change to the local agent, which forwards it to subscribers."""
        self._facts.publish(alarm)
        # This name and number deduplicate the event, whichever monitor sends it.
        source = f"{alarm.rule} {alarm.subject} {alarm.state}"
        event = Event(FIRED if alarm.state == "firing" else RESOLVED, alarm.subject, alarm.rule, source, alarm.fired_ns)
        notify(self.process.endpoint, event, lambda: term.unreported.pop(alarm, None))

    def evaluate_from_now(self, term: MonitorTerm, table: SeriesTable) -> None:
        """Schedule the next evaluation of the rules, for when the current period's samples have arrived.

        That is in the second half of the period's last sampling interval. Call this only once the agents are subscribed;
        before that, missing samples mean nothing.
        """
        wait_ns = self.compute_sample_wait_ns(table.subscription.period_ns)
        ends_period = wait_ns == self.compute_sample_wait_ns(self._evaluation_periods[table.subscription.name])
        self.process.call_later(wait_ns, self._on_samples_due, term, table, ends_period)

    # Becoming the leader

    def on_elected(self) -> None:
        """Load the firing alarms, then start monitoring. The leader at time 0 skips this (see :meth:`start`)."""
        self._file = VersionedFile(self.client, PATH, version=0)
        if self.sim.now:
            self.read_state(self._file, self._recover)

    def _recover(self, content: bytes) -> None:
        term = self.start(*from_bytes(content))
        self.announce()
        self.subscribe(term, partial(self.evaluate_from_now, term))

    def start(
        self, kept: Sequence[Alarm] = (), unreported: Sequence[Alarm] = (), pending: Sequence[PendingAlarm] = ()
    ) -> MonitorTerm:
        """Start monitoring with the alarms that fire (``kept``) or are ``pending``, and send ``unreported`` again."""
        self._roster = self._roster_of(self.process.endpoint)
        tables = self.create_tables(self.subscriptions)
        evaluator = AlarmEvaluator.create(self._rules, kept=kept)
        self.term = term = MonitorTerm(tables, self._by_period, evaluator, kept, unreported)
        term.pending = tuple(pending)
        evaluator.inherit_pending(pending)
        for alarm in unreported:
            self._publish(term, alarm)
        for name, rules in self._by_period.items() if self.sim.facts.wants(RuleLoaded) else ():
            for rule in rules:
                subjects = join_names(self.reporting.ensure_column(list_wanted(rule)[0]).subjects.names)
                inhibitors = " ".join(map_inhibitors(self._rules)[rule.name])
                condition = rule.for_, rule.limits()[1], rule.above is not None
                self.sim.emit(RuleLoaded(self.process.address, name, rule.name, subjects, inhibitors, *condition))
        return term

    def start_with_cell(self) -> None:
        """Start as the initial leader, as if it had been monitoring since before time 0."""
        term = self.start()
        for table in term.tables.values():
            self.evaluate_from_now(term, table)

    # Queries

    def _report_alarms(self, term: MonitorTerm, call: IncomingCall) -> None:
        request: ListAlarms = call.message
        unmonitored = [machine for machine in request.machines if self._is_stale(term, machine)]
        call.reply(AlarmsFiring(tuple(term.firing.values()), tuple(unmonitored)))

    def _is_stale(self, term: MonitorTerm, machine: str) -> bool:
        """Whether rules expect samples of a machine, and none has arrived recently."""
        (position,) = self.reporting.list_positions([machine])
        stale = [
            self.sim.now - last_ns > _FRESH_PERIODS * table.subscription.period_ns
            for table in term.tables.values()
            if (last_ns := table.get_last_sample_ns(position)) is not None
        ]
        return bool(stale) and all(stale)


class AlarmFacts:
    """Emits each alarm state change as a fact exactly once, even if a second monitor reports it again."""

    def __init__(self, sim: Simulation) -> None:
        self._sim = sim
        self._published: dict[Alarm, None] = {}

    def publish(self, alarm: Alarm) -> None:
        """Emit the fact that an alarm fired or resolved, unless it was already emitted."""
        if alarm in self._published:
            return
        self._published[alarm] = None
        if alarm.state == "firing":
            self._sim.emit(AlarmFired(alarm.rule, alarm.subject, alarm.since_ns, alarm.fired_ns, alarm.value))
        else:
            self._sim.emit(AlarmResolved(alarm.rule, alarm.subject, alarm.fired_ns))


def list_wanted(rule: Rule) -> tuple[Wanted, ...]:
    """The metrics that a rule needs from the agents."""
    subject_type = get_subject_type(rule.metric)
    return tuple(
        Wanted(metric, rule.where if get_subject_type(metric) == subject_type else "*", rule.aggregate)
        for metric in rule.metrics
    )


def to_bytes(firing: Iterable[Alarm], unreported: Iterable[Alarm], pending: Iterable[PendingAlarm] = ()) -> bytes:
    """Serialize the firing alarms, the undelivered state changes and the pending alarms for their file in Nuwa."""
    pending_rows = ((alarm.rule, alarm.subject, alarm.since_ns, alarm.evaluated_ns) for alarm in pending)
    return encode((tuple(map(_to_row, firing)), tuple(map(_to_row, unreported)), *pending_rows))


def _to_row(alarm: Alarm) -> tuple[str | int, ...]:
    return alarm.rule, alarm.subject, alarm.state, alarm.since_ns, alarm.fired_ns, repr(alarm.value)


def from_bytes(content: bytes) -> tuple[list[Alarm], list[Alarm], list[PendingAlarm]]:
    """Deserialize the alarms file into the firing alarms, the undelivered state changes and the pending alarms."""
    firing_rows, unreported_rows, *pending_rows = decode(content)
    firing, unreported = ([_from_row(*columns) for columns in rows] for rows in (firing_rows, unreported_rows))
    return firing, unreported, [PendingAlarm(*columns) for columns in pending_rows]


def _from_row(rule: str, subject: str, state: State, since_ns: int, fired_ns: int, value: str) -> Alarm:
    return Alarm(rule, subject, state, since_ns, fired_ns, float(value))
