"""When databases cannot commit for want of a primary or a standby: one source for their metrics and their periods."""

import math
from collections.abc import Iterable, Iterator
from dataclasses import dataclass

import numpy as np

from feitian_sim.kernel.measures.incident import Effect, Period, join_periods
from feitian_sim.kernel.measures.intervals import Interval, merge_intervals
from feitian_sim.kernel.measures.metric import Floats, Tables, select_rows
from feitian_sim.runtime.decisions import iterate_facts
from feitian_sim.services.ecs.metrics import collect_unreachable_intervals
from feitian_sim.services.rds.ports import name_process

_STOPPED = "rds.primary_stopped"
_ELECTED = "rds.primary_elected"
_LOCATED = "rds.primary_located"
_STANDBY_LEFT = "rds.standby_left"


@dataclass(frozen=True, slots=True, kw_only=True)
class _Term:
    """The term of a primary. A time is infinity if the event has not happened."""

    database: str
    epoch: int
    #: Whether it is the first term of its database.
    is_first: bool
    #: Whether it commits nothing until a standby follows it.
    needs_standby: bool
    ready_s: float
    #: From when it never served again.
    lost_s: float
    successor_elected_s: float
    successor_ready_s: float
    #: The times in which it could not serve, and after which it continued.
    interruptions: list[Interval]


def find_times_s(tables: Tables, kind: str, database: str, **values: object) -> Floats:
    """Return the times of a database's facts of one kind whose columns have these ``values``."""
    return select_rows(tables.columns(kind), database=database, **values).get("time_s", np.zeros(0))


def _list_interruptions(tables: Tables, *, member: str, boot: int, host: str) -> list[Interval]:
    """Return the intervals in which one boot of a member was paused, or its host was unreachable."""
    changes = select_rows(tables.columns("ecs.guest_paused"), process=name_process(member), boot=boot)
    pauses = _pair_changes(changes.get("time_s", np.zeros(0)))
    return merge_intervals([*pauses, *collect_unreachable_intervals(tables).get(host, ())])


def _pair_changes(changes_s: Floats) -> list[Interval]:
    """Return the intervals of a state that starts and ends in turn at these times."""
    edges_s = [*changes_s.tolist(), math.inf]
    return list(zip(edges_s[::2], edges_s[1::2], strict=False))


def _clip(intervals: Iterable[Interval], from_s: float, until_s: float) -> list[Interval]:
    clipped = [(max(start_s, from_s), min(end_s, until_s)) for start_s, end_s in intervals]
    return [(start_s, end_s) for start_s, end_s in clipped if start_s < end_s]


def _list_terms(tables: Tables) -> Iterator[_Term]:
    """Yield the terms of the primaries that have served, database by database."""
    for database in dict.fromkeys(tables.read_column(_LOCATED, "database").tolist()):
        primaries = list(iterate_facts(tables, _LOCATED, database=database))
        for primary, successor in zip(primaries, [*primaries[1:], None], strict=True):
            ready_s = elected_s = math.inf
            if successor is not None:
                ready_s = successor.time_s
                # Earlier elections, whose winner did not serve, are part of the wait for the lease.
                elected_s = min([ready_s, *find_times_s(tables, _ELECTED, database, epoch=successor.epoch).tolist()])
            # A paused primary stops only after its successor serves.
            lost_s = min([ready_s, *find_times_s(tables, _STOPPED, database, epoch=primary.epoch).tolist()])
            interruptions = _list_interruptions(tables, member=primary.member, boot=primary.boot, host=primary.host)
            for start_s, end_s in interruptions:
                if start_s <= lost_s <= end_s:
                    lost_s = max(start_s, primary.time_s)
            yield _Term(
                database=database,
                epoch=primary.epoch,
                is_first=primary is primaries[0],
                needs_standby=primary.needs_standby,
                ready_s=primary.time_s,
                lost_s=lost_s,
                successor_elected_s=max(lost_s, elected_s),
                successor_ready_s=ready_s,
                interruptions=_clip(interruptions, primary.time_s, lost_s),
            )


def list_failover_times(tables: Tables) -> Iterator[tuple[float, float, float]]:
    """Yield three times per failover: primary lost, successor elected, successor serving.

    A time is infinity if the event has not happened. The successor may be the same member in a new term.
    """
    for term in _list_terms(tables):
        if math.isfinite(term.lost_s):
            yield term.lost_s, term.successor_elected_s, term.successor_ready_s


def _list_missing_primary(term: _Term) -> list[Interval]:
    """Return the intervals in which the primary of a term could not serve, until its successor did."""
    failover = [(term.lost_s, term.successor_ready_s)] if math.isfinite(term.lost_s) else []
    return term.interruptions + failover


def _list_standby_waits(tables: Tables, term: _Term) -> list[Interval]:
    """Return the intervals of a term in which commits depended on a standby that could not serve."""
    standbys = list(iterate_facts(tables, "rds.standby_located", database=term.database, epoch=term.epoch))
    changes_s = [standby.time_s for standby in standbys]
    changes_s += find_times_s(tables, _STANDBY_LEFT, term.database, epoch=term.epoch).tolist()
    waits: list[Interval] = []
    # The start of a database is no outage, unless its standby never arrives.
    if term.needs_standby and not (term.is_first and standbys):
        waits.append((term.ready_s, min(changes_s, default=math.inf)))
    for standby in standbys:
        stops = iterate_facts(tables, "rds.member_stopped", member=standby.member, boot=standby.boot)
        absences = [(stop.time_s, math.inf) for stop in stops if stop.time_s >= standby.time_s]
        absences += _list_interruptions(tables, member=standby.member, boot=standby.boot, host=standby.host)
        absences += _pair_changes(find_times_s(tables, "rds.replication_path_changed", term.database))
        until_s = min((time_s for time_s in changes_s if time_s > standby.time_s), default=math.inf)
        waits += _clip(absences, standby.time_s, until_s)
    return _clip(waits, term.ready_s, term.lost_s)


def list_outages(tables: Tables) -> list[Interval]:
    """Return the outages of all databases, in seconds. Those of one database that overlap or touch are one."""
    by_database: dict[str, list[Interval]] = {}
    for term in _list_terms(tables):
        by_database.setdefault(term.database, []).extend(_list_missing_primary(term) + _list_standby_waits(tables, term))
    return [outage for outages in by_database.values() for outage in merge_intervals(outages)]


def list_periods(tables: Tables) -> Iterator[Period]:
    """Yield the periods in which some database had no primary, waited for its standby, or had no standby."""
    terms = list(_list_terms(tables))
    missing_primaries = [interval for term in terms for interval in _list_missing_primary(term)]
    waits = [interval for term in terms for interval in _list_standby_waits(tables, term)]
    yield from join_periods("rds", "no primary", Effect.OUTAGE, missing_primaries)
    yield from join_periods("rds", "waiting for the standby", Effect.OUTAGE, waits)
    yield from join_periods("rds", "no standby", Effect.RECOVERY, [*waits, *_list_unreplicated(tables, terms)])


def _list_unreplicated(tables: Tables, terms: Iterable[_Term]) -> Iterator[Interval]:
    """Yield the intervals in which a primary had no standby in its in-sync set, once its database has had one."""
    for term in terms:
        first_joined_s = min(find_times_s(tables, "rds.standby_joined", term.database), default=math.inf)
        joined_s = find_times_s(tables, "rds.standby_joined", term.database, epoch=term.epoch).tolist()
        left_s = find_times_s(tables, _STANDBY_LEFT, term.database, epoch=term.epoch).tolist()
        for start_s in (term.ready_s, *left_s):
            if first_joined_s <= start_s < term.lost_s:
                yield start_s, min([term.lost_s, *(time_s for time_s in joined_s if time_s >= start_s)])
