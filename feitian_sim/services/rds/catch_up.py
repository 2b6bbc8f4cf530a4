"""Measures how a standby or read replica catches up with its primary, and describes it for the summary."""

from __future__ import annotations

import math
from collections.abc import Iterator
from operator import attrgetter
from types import SimpleNamespace

import numpy as np

from feitian_sim.kernel import Simulation
from feitian_sim.kernel.metric import Tables, rows
from feitian_sim.kernel.number_format import counted
from feitian_sim.runtime.decisions import Action, CatchUp, describe_catch_ups, iterate_facts
from feitian_sim.services.rds.facts import CatchUpStarted, CaughtUp

#: A shorter period without a standby or a commit, as in a switchover, is not reported. Source: own choice.
_MIN_WAIT_S = 1.0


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
    """Yield the catch-ups and rollbacks of the followers of all databases, and the periods without a standby."""
    yield from _describe_catch_ups(tables)
    for database in dict.fromkeys(tables.column("rds.standby_joined", "database").tolist()):
        yield from _describe_missing_standby(tables, database)
    for fact in iterate_facts(tables, "rds.rewound"):
        yield Action(f"rolls back {counted(fact.records, 'log record')} on {fact.member}", fact.time_s, fact.time_s)


def _describe_missing_standby(tables: Tables, database: str) -> Iterator[Action]:
    """Yield each period in which a primary had no standby in its in-sync set, once the database has had one."""

    def list_facts(*kinds: str) -> list[SimpleNamespace]:
        return [fact for kind in kinds for fact in iterate_facts(tables, kind, database=database)]

    ends = list_facts("rds.standby_joined", "rds.primary_stopped")
    commits = rows(tables.columns("rds.commit_answered"), database=database, is_unreplicated=True)
    commits_s = commits.get("time_s", np.zeros(0))
    end_s = list_facts("rds.standby_joined")[0].time_s
    for start in sorted(list_facts("rds.primary_ready", "rds.standby_left"), key=attrgetter("time_s")):
        # A standby that times out before it has joined starts no new period.
        if start.time_s < end_s:
            continue
        ends_s = [end.time_s for end in ends if end.epoch == start.epoch and end.time_s >= start.time_s]
        # A paused primary stops only after its successor serves.
        ends_s += [ready.time_s for ready in list_facts("rds.primary_ready") if ready.epoch > start.epoch]
        end_s = min(ends_s, default=math.inf)
        count = int(np.count_nonzero((commits_s >= start.time_s) & (commits_s <= end_s)))
        if not count and end_s - start.time_s < _MIN_WAIT_S:
            continue
        committed = counted(count, "transaction") if count else "nothing"
        yield Action(
            text=f"runs {database} without a standby, and commits {committed}",
            start_s=start.time_s,
            end_s=end_s if math.isfinite(end_s) else None,
        )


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
            amount=counted(pages, "page") if pages else counted(fact.records, "record"),
        )
        finished.append(catch_up)
    return describe_catch_ups(finished, tables.lookup("rds.catch_up_started", "member", "time_s"))
