"""Measures how a standby or read replica catches up with its primary, and describes it for the summary."""

from collections.abc import Iterator

from feitian_sim.kernel import Simulation
from feitian_sim.kernel.measures.metric import Tables
from feitian_sim.kernel.number_format import pluralize
from feitian_sim.runtime.decisions import Action, CatchUp, describe_catch_ups, iterate_facts
from feitian_sim.services.rds.facts import CatchUpStarted, CaughtUp


class CatchUpMeter:
    """Emits the start and the end of each catch-up of one incarnation of a follower."""

    def __init__(self, sim: Simulation, database: str, member: str) -> None:
        self._sim = sim
        self._database = database
        self._member = member
        self._start_ns: int | None = None
        self._start_lsn = 0

    def start(self, lsn: int) -> None:
        """Record that the follower is behind at ``lsn``, unless it is catching up already."""
        if self._start_ns is None:
            self._start_ns = self._sim.now
            self._start_lsn = lsn
            self._sim.emit(CatchUpStarted(self._database, self._member))

    def end(self, lsn: int) -> None:
        """Record that the follower is up to date at ``lsn``."""
        if self._start_ns is not None:
            self._sim.emit(CaughtUp(self._database, self._member, self._start_ns, max(0, lsn - self._start_lsn)))
            self._start_ns = None


def describe_decisions(tables: Tables) -> Iterator[str | Action]:
    """Yield the catch-ups and rollbacks of the followers of all databases."""
    yield from _describe_catch_ups(tables)
    for fact in iterate_facts(tables, "rds.rewound"):
        yield Action(f"rolls back {pluralize(fact.records, 'log record')} on {fact.member}", fact.time_s, fact.time_s)


def _describe_catch_ups(tables: Tables) -> Iterator[str]:
    finished = []
    for fact in iterate_facts(tables, "rds.caught_up"):
        copies = iterate_facts(tables, "rds.copied", database=fact.database, member=fact.member)
        pages = sum(copy.pages for copy in copies if fact.start_s <= copy.time_s <= fact.time_s)
        catch_up = CatchUp(
            follower=fact.member,
            start_s=fact.start_s,
            end_s=fact.time_s,
            method="by copy" if pages else "by log",
            amount=pluralize(pages, "page") if pages else pluralize(fact.records, "record"),
        )
        finished.append(catch_up)
    return describe_catch_ups(finished, tables.lookup("rds.catch_up_started", "member", "time_s"))
