"""The time in which a system has no leader that can serve: one definition for its metric and for its periods."""

from dataclasses import dataclass

from feitian_sim.kernel.measures.incident import Effect, Period, join_periods
from feitian_sim.kernel.measures.intervals import Interval, measure_lengths, merge_intervals
from feitian_sim.kernel.measures.metric import Durations, Metric, Tables, list_failovers
from feitian_sim.nuwa.facts import ServiceLeaderless
from feitian_sim.replog.facts import LeaderAbsent, LeaderElected
from feitian_sim.replog.metrics import list_leaderless, list_vacancies


@dataclass(frozen=True, slots=True, kw_only=True)
class Leadership:
    """The leaders of one system. The system is leaderless while any of them cannot serve."""

    #: The name of the subsystem, and how labels spell it.
    system: str
    title: str
    #: What the system calls its leader.
    noun: str = "leader"
    #: The names under which its leaders are elected through Nuwa.
    services: tuple[str, ...] = ()
    #: The name of its Paxos group, if it has one.
    group: str = ""
    #: The kinds of the facts with which a leader stops and is ready, if it is not yet ready when it registers.
    term_facts: tuple[str, str] | None = None

    def list_intervals(self, tables: Tables) -> list[Interval]:
        """Return the leaderless intervals in order of time, in seconds. Intervals that overlap are one."""
        intervals = list_leaderless(tables, self.group) if self.group else []
        for service in self.services:
            intervals += list_vacancies(tables, ServiceLeaderless.kind, "service", service)
            if self.term_facts is not None:
                intervals += list_failovers(*self.term_facts, tables, service)
        return merge_intervals(intervals)

    def list_periods(self, tables: Tables) -> list[Period]:
        """Return the leaderless intervals as periods of the timeline."""
        return join_periods(self.system, f"no {self.noun}", Effect.LEADERLESS, self.list_intervals(tables))

    def _measure(self, tables: Tables) -> Durations | None:
        intervals = self.list_intervals(tables)
        # The batched models hold no elections.
        return measure_lengths(intervals, tables) if intervals or tables.count(LeaderElected.kind) else None

    def create_metric(self) -> Metric:
        """Return the metric ``<system>.leaderless_s``."""
        causes = []
        if self.services:
            causes.append(
                f"its elected {self.noun} ({' or '.join(self.services)}) died, stepped down, was paused, lost its proxy "
                f"or was cut off from Nuwa ({ServiceLeaderless.kind})"
            )
        if self.group:
            causes.append(
                "the leader of its Paxos group died, was deposed, was paused, lost its proxy or lost its majority "
                f"({LeaderAbsent.kind})"
            )
        return Metric(
            f"{self.system}.leaderless_s",
            "s",
            f"Each time that {self.title} had no {self.noun} that could serve: from when {', or '.join(causes)}, until "
            f"the same or a new {self.noun} serves, or until the end of the run. The time until the first election is "
            "left out.",
            self._measure,
            label=f"time that {self.title} had no {self.noun}",
            category="failure",
            better="lower",
            headline=("max",),
            statistics=True,
        )
