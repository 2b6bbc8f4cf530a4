"""Bugs in Shennong: samples that count twice or not, alarms without a ground or without an end, forgotten subscriptions."""

from typing import Any

import numpy as np

from feitian_sim.shennong import master, monitor
from feitian_sim.shennong.agent import AgentServer
from feitian_sim.shennong.alarms import _RuleAlarms
from feitian_sim.shennong.analysis import Analysis, AnalysisServer
from feitian_sim.shennong.master import MasterServer
from feitian_sim.shennong.messages import Kept, SubscriptionList
from feitian_sim.shennong.monitor import MonitorServer
from feitian_sim.shennong.rules.absence import _Silence
from feitian_sim.shennong.series import SeriesTable
from tests.tools.mutants.edits import edit
from tests.tools.mutants.mutant import FirstResult, Hit, Mutant, Patch

_MONITORING = "scenarios/check/monitoring.yaml"

_HERE = "scenarios/check/monitoring.yaml"
_m = Mutant


def _subscriptions_are_forgotten(patch: Patch, hit: Hit) -> None:
    def nothing(_: bytes) -> dict[str, Any]:
        hit()
        return {}

    patch.setattr(master, "from_bytes", nothing)


def _subscriptions_are_not_written(patch: Patch, hit: Hit) -> None:
    def kept(self: MasterServer, term: Any) -> None:
        hit()
        requested, term.waiting = term.waiting, []
        changed = [call.message.subscription for call in requested]
        self.keep(term, term.subscriptions | {subscription.name: subscription for subscription in changed}, changed)
        for call in requested:
            call.reply(Kept(term.version))

    patch.setattr(MasterServer, "_write", kept)


def _agents_are_not_notified(patch: Patch, hit: Hit) -> None:
    def kept(self: MasterServer, term: Any, after: Any, changed: Any) -> None:
        hit()
        term.subscriptions = after
        term.version += 1

    patch.setattr(MasterServer, "keep", kept)


def _old_address(patch: Patch, hit: Hit) -> None:
    take = AgentServer.take

    def taken(self: AgentServer, update: Any) -> bool:
        known = {subscription.name: subscription for subscription in self.subscriptions}
        if any(known.get(subscription.name, subscription) != subscription for subscription in update.subscriptions):
            hit()
        same = tuple(known.get(subscription.name, subscription) for subscription in update.subscriptions)
        return take(self, SubscriptionList(update.epoch, update.version, same))

    patch.setattr(AgentServer, "take", taken)


def _sent_again_and_counted_again(patch: Patch, hit: Hit) -> None:
    take, send = SeriesTable.take, AgentServer._send

    def counted(self: SeriesTable, samples: Any, now_ns: int, clock_ns: int) -> bool:
        if self._last.pop(samples.machine, None) == (samples.incarnation, samples.number):
            hit()
        return take(self, samples, now_ns, clock_ns)

    def twice(self: AgentServer, notes: Any, cpu_ns: int) -> None:
        send(self, notes, cpu_ns)
        for address, samples in notes:
            self.process.endpoint.notify(address, samples)

    patch.setattr(SeriesTable, "take", counted)
    patch.setattr(AgentServer, "_send", twice)


def _old_samples_are_evaluated(patch: Patch, hit: Hit) -> None:
    def kept(self: SeriesTable, before_ns: int | None = None) -> None:
        hit()

    patch.setattr(SeriesTable, "forget", kept)


def _alarms_never_end(patch: Patch, hit: Hit) -> None:
    conditions = _RuleAlarms._update_conditions

    def holding(self: Any, scores: Any, now_ns: int) -> Any:
        holds, values, is_reported = conditions(self, scores, now_ns)
        fires = self._fired_ns >= 0
        if (fires & ~holds).any():
            hit()
        return holds | fires, values, is_reported

    patch.setattr(_RuleAlarms, "_update_conditions", holding)


def _alarms_are_forgotten(patch: Patch, hit: Hit) -> None:
    read = monitor.from_bytes

    def nothing(content: bytes) -> Any:
        if any(read(content)):
            hit()
        return [], []

    patch.setattr(monitor, "from_bytes", nothing)


def _reported_before_it_is_written(patch: Patch, hit: Hit) -> None:
    save = MonitorServer._save

    def early(self: MonitorServer, term: Any) -> None:
        hit()
        for alarm in term.unsaved:
            self._publish(term, alarm)
        save(self, term)

    patch.setattr(MonitorServer, "_save", early)


def _impatient(patch: Patch, hit: Hit) -> None:
    scores = _Silence.scores

    def doubled(self: Any, seen: Any) -> Any:
        hit()
        return 2 * scores(self, seen)

    patch.setattr(_Silence, "scores", doubled)


def _the_dead_are_forgotten(patch: Patch, hit: Hit) -> None:
    scores = _Silence.scores

    def short(self: Any, seen: Any) -> Any:
        found = scores(self, seen)
        if (found > 3.0).any():
            hit()
        return np.where(found > 3.0, 0.0, found)

    patch.setattr(_Silence, "scores", short)


def _successor_collects_nothing(patch: Patch, hit: Hit) -> None:
    collect_from_now = AnalysisServer.collect_from_now

    def only_the_first(self: AnalysisServer, term: Analysis) -> None:
        if self.sim.now and not any(term.history.values()):
            hit()
        else:
            collect_from_now(self, term)

    patch.setattr(AnalysisServer, "collect_from_now", only_the_first)


def _alarm_fires_once(patch: Patch, hit: Hit) -> None:
    evaluate = _RuleAlarms.evaluate

    def once(self: Any, now_ns: int, seen: Any, silenced: Any, adjust: Any) -> Any:
        over = vars(self).setdefault("over", set())
        changed = evaluate(self, now_ns, seen, {*silenced, *over}, adjust)
        if any(self._within[row][0] in over for row in np.flatnonzero((self._since_ns >= 0) & (self._fired_ns < 0))):
            hit()
        over.update(alarm.subject for alarm in changed if alarm.state == "resolved")
        return changed

    patch.setattr(_RuleAlarms, "evaluate", once)


def _pending_is_not_reset(patch: Patch, hit: Hit) -> None:
    evaluate = _RuleAlarms.evaluate

    def kept(self: Any, now_ns: int, seen: Any, silenced: Any, adjust: Any) -> Any:
        since_ns = np.where(self._fired_ns < 0, self._since_ns, -1)
        changed = evaluate(self, now_ns, seen, silenced, adjust)
        for row in np.flatnonzero((since_ns >= 0) & (self._since_ns[: len(since_ns)] < 0)):
            hit()
            self._since_ns[row] = since_ns[row]
        return changed

    patch.setattr(_RuleAlarms, "evaluate", kept)


MUTANTS: tuple[Mutant, ...] = (
    _m("OWN-246", "the next master has no subscriptions", "generic", ("SN3",), _subscriptions_are_forgotten, _HERE),
    _m("OWN-247", "subscriptions are in memory alone", "generic", ("SN4", "SN5"), _subscriptions_are_not_written, _HERE),
    _m(
        "OWN-248",
        "agents are not notified of a new subscriber",
        "generic",
        ("SN4", "SN5"),
        _agents_are_not_notified,
        _HERE,
    ),
    _m("OWN-249", "agents go on sending to the old subscriber", "generic", ("SN4",), _old_address, _HERE),
    _m("OWN-250", "a note that comes again counts again", "generic", ("SN1",), _sent_again_and_counted_again, _HERE),
    _m("OWN-251", "old samples are judged again", "generic", ("SN2",), _old_samples_are_evaluated, _HERE),
    _m("OWN-252", "an alarm never ends", "generic", ("SN4", "SN6"), _alarms_never_end, _HERE),
    _m("OWN-253", "the next monitor knows of no alarm", "generic", ("SN2",), _alarms_are_forgotten, _HERE),
    _m(
        "OWN-254", "an alarm is reported before it is written", "generic", ("SN2",), _reported_before_it_is_written, _HERE
    ),
    _m("OWN-255", "silence counts double", "generic", ("SN2",), _impatient, _HERE),
    _m(
        "OWN-256", "the alarm of a dead machine ends by itself", "generic", ("SN2", "SN4"), _the_dead_are_forgotten, _HERE
    ),
    _m("OWN-257", "the next analysis service keeps no figures", "generic", ("SN5",), _successor_collects_nothing, _HERE),
    Mutant(
        "PB-18",
        "an alarm that was resolved never fires again",
        "Prometheus #1372",
        ("SN4",),
        _alarm_fires_once,
        _MONITORING,
        origin="published",
        first_result=FirstResult("found", 6, "monitoring"),
    ),
    Mutant(
        "PB-19",
        "an alarm stays pending when its condition ends",
        "Grafana #46912",
        ("SN2",),
        _pending_is_not_reset,
        _MONITORING,
        origin="published",
        first_result=FirstResult("missed", 41, "monitoring"),
    ),
    Mutant(
        "BL-09",
        "the samples of a restarted agent are dropped as duplicates, because their numbers start again",
        "CASSANDRA-10969: peers ignore the gossip of a restarted node, and keep it marked as down (from memory)",
        expected=(),
        plant=edit(SeriesTable.take, "(samples.incarnation, samples.number)", "(0, samples.number)"),
        scenario="scenarios/check/monitoring.yaml",
        origin="blind-1",
        first_result=FirstResult("missed", 113, "monitoring"),
    ),
    Mutant(
        id="BL-29",
        what="an alarm inhibits the alarms of all machines, not only those of its own",
        provenance="Alertmanager issues 507 and 1727: alerts are inhibited although no label relates them to the source",
        expected=(),
        plant=edit(_RuleAlarms.evaluate, "elif silenced.isdisjoint(self._within[row]):", "elif not silenced:"),
        scenario="scenarios/check/monitoring.yaml",
        origin="blind-2",
        first_result=FirstResult("found", 4, "monitoring", "SN6"),
    ),
)
