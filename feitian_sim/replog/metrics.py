"""Measures of a replicated log. Each system that has a log reports them under its own name."""

import math

from feitian_sim.kernel.measures.intervals import Interval
from feitian_sim.kernel.measures.metric import Metric, Tables, select_rows
from feitian_sim.replog.facts import LeaderAbsent, LeaderElected


def list_vacancies(tables: Tables, kind: str, name_column: str, name: str) -> list[Interval]:
    """Return the intervals that the :class:`~feitian_sim.replog.Vacancy` of this name reports in facts of ``kind``."""
    ended = select_rows(tables.columns(kind), **{name_column: name})
    unfinished = select_rows(tables.columns("run.unfinished"), ends_as=kind, what=name)
    intervals = list(zip(ended.get("start_s", ()), ended.get("time_s", ()), strict=True))
    return intervals + [(start_s, math.inf) for start_s in unfinished.get("start_s", ())]


def list_leaderless(tables: Tables, group: str) -> list[Interval]:
    """Return the intervals in which a log had no working leader."""
    return list_vacancies(tables, LeaderAbsent.kind, "group", group)


def create_elections_metric(*, system: str, title: str, group: str) -> Metric:
    """Return the metric ``<system>.elections_count`` of the Paxos group ``group``. ``title`` names the system."""
    return Metric(
        f"{system}.elections_count",
        "",
        f"Leaders that the Paxos group of {title} elected after the first ({LeaderElected.kind}).",
        lambda tables: float(max(0, tables.count(LeaderElected.kind, group=group) - 1)),
        label=f"Paxos leader changes of {title}",
        category="failure",
        better="lower",
    )
