"""AnalysisService (S5): cluster-wide metrics over time, and root cause analysis.

The service retains every sample of a few metrics for a limited time, and answers queries with totals, percentiles and the
top machines, disks or processes. It receives alarms as events. Once the alarms stop changing, it reports the components
whose failure best explains them (:mod:`.diagnosis`).
"""

from collections import deque
from collections.abc import Callable, Sequence

import numpy as np
import numpy.typing as npt

from feitian_sim.hardware import Machine
from feitian_sim.kernel import Timer
from feitian_sim.kuafu import IncomingCall
from feitian_sim.nuwa.versioned_file import VersionedFile
from feitian_sim.runtime.leader_election import LeaderElection
from feitian_sim.shennong.alarms import Alarm
from feitian_sim.shennong.config import AnalysisConfig
from feitian_sim.shennong.diagnosis import Dependencies, diagnose
from feitian_sim.shennong.facts import Diagnosed, MetricSampled
from feitian_sim.shennong.messages import MAY_QUERY, Event, MetricOverTime, QueryMetric, Subscription, Wanted
from feitian_sim.shennong.monitor import FIRED, PATH, from_bytes
from feitian_sim.shennong.parts import MonitoringContext
from feitian_sim.shennong.ports import ANALYSIS_PORT, ANALYSIS_ROLE
from feitian_sim.shennong.rules.rule import Floats, Subjects
from feitian_sim.shennong.series import Reporting, SeriesTable
from feitian_sim.shennong.subscriber import Subscriber

SERVICE = "shennong.analysis"
ELECTION = "/shennong.analysis/servers/"
#: Maximum number of suspects that it names.
_NAMED = 3

#: Samples of all subjects at one instant.
Sample = tuple[int, npt.NDArray[np.float32]]


def compute_statistic(values: Floats, name: str) -> float:
    """Return the total, mean, largest or a percentile (such as p99) of the non-NaN values; NaN if none."""
    known = values[~np.isnan(values)]
    if not len(known):
        return float("nan")
    plain: dict[str, Callable[[Floats], float]] = {"total": np.sum, "mean": np.mean, "largest": np.max}
    if name in plain:
        return float(plain[name](known))
    if not name.startswith("p") or not name[1:].isdigit():
        raise ValueError(f"{name!r} is no statistic: total, mean, largest, or a percentile such as p99")
    return float(np.percentile(known, min(100, int(name[1:]))))


class Analysis:
    """State of the elected analysis service. ``changed()`` is called with each change of alarms."""

    def __init__(self, tables: dict[str, SeriesTable], config: AnalysisConfig, changed: Callable[[], object]) -> None:
        self.tables = tables
        maximum = max(1, config.keep // config.period)
        #: The samples of each metric, the newest last.
        self.history: dict[str, deque[Sample]] = {metric: deque(maxlen=maximum) for metric in config.metrics}
        self.subjects: dict[str, Subjects] = {}
        #: The alarms that fire, by rule and subject.
        self.alarms: dict[tuple[str, str], Alarm] = {}
        self.named: tuple[str, ...] = ()
        self.settling: Timer | None = None
        self._changed = changed

    def on_event(self, event: Event) -> None:
        """Update the set of firing alarms from a fired or resolved event."""
        if event.name == FIRED:
            self.alarms[event.text, event.subject] = Alarm(event.text, event.subject, "firing", 0, 0, 0.0)
        else:
            self.alarms.pop((event.text, event.subject), None)
        self._changed()

    def answer(self, requested: QueryMetric) -> MetricOverTime:
        """Answer a query for a metric's time series. Raises ValueError for an unknown metric or statistic."""
        if requested.metric not in self.history:
            raise ValueError(f"{requested.metric!r} is not kept ({', '.join(self.history)})")
        kept = [entry for entry in self.history[requested.metric] if requested.since_ns <= entry[0] < requested.until_ns]
        values = tuple(compute_statistic(sample.astype(np.float64), requested.statistic) for _, sample in kept)
        return MetricOverTime(tuple(time_ns for time_ns, _ in kept), values, self._rank_top_subjects(requested, kept))

    def _rank_top_subjects(self, requested: QueryMetric, kept: Sequence[Sample]) -> tuple[tuple[str, float], ...]:
        """Return the monitored entities with the highest mean values, as (name, mean) pairs."""
        if not requested.top or not kept:
            return ()
        table = np.array([sample for _, sample in kept], dtype=np.float64)
        counts = np.count_nonzero(~np.isnan(table), axis=0)
        means = np.where(counts > 0, np.nansum(table, axis=0) / np.maximum(counts, 1), -np.inf)
        order = np.argsort(-means, kind="stable")[: min(requested.top, int(np.count_nonzero(counts)))]
        names = self.subjects[requested.metric].names
        return tuple((names[place], float(means[place])) for place in order.tolist())


class AnalysisServer(Subscriber[Analysis]):
    """One replica of the analysis service, across process restarts."""

    def __init__(
        self,
        parts: MonitoringContext,
        machine: Machine,
        election: LeaderElection,
        reporting: Reporting,
        dependencies: Callable[[], Dependencies],
    ) -> None:
        process = parts.process(machine, ANALYSIS_ROLE, ANALYSIS_PORT)
        super().__init__(parts, process, election, reporting)
        self._config = config = parts.config.analysis
        self._dependencies = dependencies
        wanted = tuple(Wanted(metric) for metric in config.metrics)
        #: What it subscribes to.
        self.subscriptions = (Subscription(SERVICE, process.address, config.period, wanted, ("alarm.*",)),)
        self.serve(QueryMetric, self._request, MAY_QUERY)

    def on_elected(self) -> None:
        """Load the firing alarms from Nuwa, then subscribe. The leader at time 0 skips this (see :meth:`start`)."""
        if self.sim.now:
            self.read_state(VersionedFile(self.client, PATH), self._recover)

    def start_with_cell(self) -> None:
        """Start as the initial leader, as if it had been collecting since before time 0."""
        self.collect_from_now(self.start())

    def _recover(self, content: bytes) -> None:
        term = self.start()
        self.announce()
        self.subscribe(term, lambda _: self.collect_from_now(term))
        for alarm in from_bytes(content)[0]:
            term.alarms[alarm.rule, alarm.subject] = alarm
        self._settle(term)

    def start(self) -> Analysis:
        """Start retaining metrics and receiving alarms."""
        term = Analysis(self.create_tables(self.subscriptions), self._config, lambda: self._settle(term))
        self.term = term
        return term

    # Metrics

    def collect_from_now(self, term: Analysis) -> None:
        """Schedule the next collection for the end of the current period, once the agents are subscribed."""
        self.process.call_later(self.compute_sample_wait_ns(self._config.period), self._collect, term)

    def _collect(self, term: Analysis) -> None:
        """Append the samples of the period that is ending to each metric's history."""
        if self.term is not term:
            return
        self.collect_from_now(term)
        table = term.tables[SERVICE]
        for metric, history in term.history.items():
            seen = table.collect((Wanted(metric),), self.sim.now)
            term.subjects[metric] = seen.subjects
            history.append((self.sim.now, seen.values[0].astype(np.float32)))
            if self.sim.facts.wants(MetricSampled):
                self._emit(metric, seen.subjects, seen.values[0])
        table.forget()

    def _emit(self, metric: str, subjects: Subjects, values: Floats) -> None:
        known = np.flatnonzero(~np.isnan(values))
        if not len(known):
            return
        total, mean, p50, p99 = (compute_statistic(values, name) for name in ("total", "mean", "p50", "p99"))
        place = int(known[np.argmax(values[known])])
        largest = float(values[place])
        self.sim.emit(
            MetricSampled(
                metric=metric,
                subjects=len(known),
                total=total,
                mean=mean,
                p50=p50,
                p99=p99,
                largest=largest,
                largest_subject=subjects.names[place],
            )
        )

    def _request(self, term: Analysis, call: IncomingCall) -> None:
        try:
            call.reply(term.answer(call.message))
        except ValueError as error:
            call.fail(str(error))

    # Diagnosis

    def _settle(self, term: Analysis) -> None:
        """Debounce a change of alarms: diagnose once they have been stable for a while."""
        if term.settling is not None:
            term.settling.cancel()
        term.settling = self.process.call_later(self._config.settle, self._diagnose, term)

    def _diagnose(self, term: Analysis) -> None:
        if self.term is not term:
            return
        suspects = diagnose(tuple(term.alarms.values()), self._dependencies())[:_NAMED]
        named = tuple(suspect.part for suspect in suspects)
        if named != term.named:
            term.named = named
            for suspect in suspects:
                # Suspects with equal scores have the same rank.
                rank = 1 + sum(other.score > suspect.score for other in suspects)
                self.sim.emit(Diagnosed(suspect.part, suspect.kind, rank, suspect.reason))
