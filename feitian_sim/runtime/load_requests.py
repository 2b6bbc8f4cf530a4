"""The requests of loads to a service, from the facts of a run: their latency, the availability, and the longest pause.

A request that failed, was dropped or never finished must not improve any of these. So all three are computed from the
same list, which has the unanswered requests as well as the answered ones.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterator, Mapping
from dataclasses import dataclass

import numpy as np

from feitian_sim.kernel import Unfinished
from feitian_sim.kernel.metric import AtLeast, Column, Durations, Floats, Tables

#: A request that is in flight at the end of the run is overdue after this multiple of the median latency of its kind.
#: Source: own assumption; far enough out that a healthy run has no such request.
_OVERDUE_FACTOR = 10
#: Entries of ``run.unfinished`` that are not requests: the pause of a client, and a lock that is held.
NOT_REQUESTS = ("", "hold")


def has_requests(kind: str, columns: Collection[str]) -> bool:
    """Whether the facts of this kind, which have these columns, report the ends of requests of loads."""
    return "start_s" in columns and ("load" in columns or "owner" in columns) and kind != Unfinished.kind


def loads_of(columns: Mapping[str, Column]) -> Column:
    """The load of each request: its ``load``, or the prefix of its ``owner``, such as ``pages`` for ``pages-7``."""
    if "load" in columns:
        return columns["load"]
    owners = columns["owner"].tolist()
    loads = {owner: _load_of(owner) for owner in dict.fromkeys(owners)}
    return np.array([loads[owner] for owner in owners])


def _load_of(owner: str) -> str:
    """The load whose client has this name; empty for other owners."""
    load, _, number = owner.rpartition("-")
    return load if number.isdigit() and "@" not in load else ""


@dataclass(frozen=True, slots=True)
class LoadRequests:
    """Requests after the warm-up, one array element each. Times are in seconds."""

    tables: Tables
    #: The facts of the requests that ended. These requests come first in the arrays.
    facts: Mapping[str, Column]
    load: Column
    #: The operation; empty for a dropped arrival.
    op: Column
    start_s: Floats
    #: The end of the run for a request that was in flight then.
    end_s: Floats
    #: It ended with an error of the service, or its arrival was dropped.
    failed: Column
    in_flight: Column
    #: The minimum time after which a request in flight is overdue.
    min_overdue_s: float

    @classmethod
    def of(
        cls,
        tables: Tables,
        kind: str,
        is_failure: Callable[[str], bool],
        *,
        min_overdue_s: float,
        op_column: str = "op",
        is_setup: Callable[[str, str], bool] | None = None,
    ) -> LoadRequests | None:
        """The requests that end as facts of ``kind``, with the columns ``load``, ``start_s`` and ``error``.

        ``is_failure(code)``: whether an error is the service's fault. Requests without a load are the platform's own and
        are left out, as are those for which ``is_setup(load, op)`` holds. None if no request is left.
        """

        def of_users(columns: Mapping[str, Column], op: str) -> dict[str, Column]:
            if not columns:
                return {}
            keep = columns["load"] != ""
            if is_setup is not None:
                pairs = zip(columns["load"].tolist(), columns[op].tolist(), strict=True)
                keep &= np.array([not is_setup(*pair) for pair in pairs], dtype=np.bool_)
            return {name: column[keep] for name, column in columns.items()}

        ended = of_users(tables.settled(kind), op_column)
        unfinished = of_users(tables.settled("run.unfinished", ends_as=kind), "what")
        parts = []
        if ended:
            failed = ended["error"] != ""
            failed[failed] = [is_failure(code) for code in ended["error"][failed].tolist()]
            parts.append(_part(ended["load"], ended[op_column], ended["start_s"], ended["time_s"], failed, False))
        if unfinished:
            parts.append(
                _part(unfinished["load"], unfinished["what"], unfinished["start_s"], tables.duration_s, False, True)
            )
        if not any(len(part[0]) for part in parts):
            return None
        if tables.count("workloads.dropped"):
            loads = tuple(dict.fromkeys(load for part in parts for load in part[0].tolist()))
            dropped = tables.settled("workloads.dropped", load=loads)
            parts.append(_part(dropped["load"], "", dropped["time_s"], dropped["time_s"], True, False))
        load, op, start_s, end_s, failed, in_flight = (np.concatenate(columns) for columns in zip(*parts, strict=True))
        return cls(tables, ended, load, op, start_s, end_s, failed, in_flight, min_overdue_s)

    @property
    def answered(self) -> Column:
        """Whether the service answered each request, with a result or by rejecting it as wrong."""
        answered: Column = ~self.failed & ~self.in_flight
        return answered

    def where(self, column: str, condition: Callable[[Column], Column]) -> Column:
        """Whether each request has ended with a fact whose ``column`` meets the condition."""
        chosen = np.zeros(len(self.load), dtype=np.bool_)
        if self.facts:
            chosen[: len(self.facts[column])] = condition(self.facts[column])
        return chosen

    def succeeded(self) -> Column:
        """Whether each request ended without any error."""
        return self.where("error", lambda errors: errors == "")

    def with_op(self, op: str) -> Column:
        """Whether each request is of this operation.

        The operation of a dropped arrival is never drawn. Each operation gets its share of the load's dropped arrivals.
        """
        chosen: Column = self.op == op
        dropped = self.op == ""
        for load in self._loads() if dropped.any() else ():
            arrivals = np.flatnonzero(load & dropped)
            chosen[arrivals[: round(len(arrivals) * float(np.mean(chosen[load & ~dropped])))]] = True
        return chosen

    def overdue(self) -> Column:
        """Whether each request was in flight at the end of the run, and had been for too long.

        That is ten times the median latency of the same operation of its load, and at least ``min_overdue_s``; ten times
        ``min_overdue_s`` if no such request was answered.
        """
        lasted_s, answered, overdue = self.end_s - self.start_s, self.answered, np.zeros_like(self.in_flight)
        late = self.in_flight & (lasted_s > self.min_overdue_s)
        for load, op in dict.fromkeys(zip(self.load[late].tolist(), self.op[late].tolist(), strict=True)):
            same = (self.load == load) & (self.op == op)
            usual_s = float(np.median(lasted_s[same & answered])) if (same & answered).any() else self.min_overdue_s
            overdue |= same & late & (lasted_s > _OVERDUE_FACTOR * usual_s)
        return overdue

    def latency(self, chosen: Column) -> Durations | None:
        """The latencies of the chosen requests; None if there is none.

        A failed request never got its answer. It is an open duration, and ranks with the slowest of the chosen requests
        that were answered, so that failing fast does not look fast.
        """
        if not chosen.any():
            return None
        lasted_s = self.end_s - self.start_s
        ended = lasted_s[chosen & self.answered]
        failed = np.maximum(lasted_s[chosen & self.failed], np.max(ended, initial=0.0))
        in_flight = chosen & self.in_flight
        complete = self.tables.column("run.load_complete", "load").astype(str)
        # As in Tables.durations: where none has ended, the requests of a running load may never end either.
        is_recurring = ~np.isin(self.load[in_flight].astype(str), complete) & (len(ended) > 0)
        waiting = lasted_s[in_flight]
        return Durations(ended, np.concatenate([failed, waiting[~is_recurring]]), waiting[is_recurring])

    def availability(self) -> float | None:
        """The share of time for which the most recently started request of a load was answered, over all loads.

        This is user-uptime (Hauer et al., "Meaningful Availability", NSDI 2020). Unlike a share of requests, it does not
        improve when blocked clients send fewer of them. Requests in flight at the end count only if they are overdue.
        None if no request has an outcome.
        """
        bad = self.failed | self.overdue()
        down_s = total_s = 0.0
        for load in self._loads():
            chosen = load & (bad | self.answered)
            if chosen.any():
                starts_s, group = np.unique(np.maximum(self.start_s[chosen], self.tables.warmup_s), return_inverse=True)
                spans_s = np.diff(starts_s, append=np.max(self.end_s[chosen]))
                down_s += float(np.sum(spans_s * np.bincount(group, bad[chosen]) / np.bincount(group)))
                total_s += float(np.sum(spans_s))
        if not total_s:
            return 0.0 if bad.any() else None
        return max(0.0, 1 - down_s / total_s)

    def longest_pause_s(self) -> float:
        """The longest time from a request until the next answer to any request of its load.

        Time in which a load requests nothing does not start a pause. A lower bound if the longest had not ended.
        """
        closed_s = open_s = 0.0
        answered = self.answered
        for load in self._loads():
            starts_s = np.sort(np.maximum(self.start_s[load], self.tables.warmup_s))
            answers_s = np.sort(self.end_s[load & answered])
            # For each answer, and for the last end: when the wait for it started.
            ends_s = np.append(answers_s, np.max(self.end_s[load]))
            previous_s = np.append(-np.inf, answers_s)
            over = np.searchsorted(answers_s, previous_s, side="right")
            over += np.searchsorted(np.sort(self.end_s[load & ~answered]), previous_s, side="left")
            # With n requests over, the start number n + 1 is the first at which one more is outstanding.
            pauses_s = ends_s - np.maximum(previous_s, np.append(starts_s, np.inf)[over])
            closed_s = max(closed_s, float(np.max(pauses_s[:-1], initial=0.0)))
            open_s = max(open_s, float(pauses_s[-1]))
        return AtLeast(open_s) if open_s > closed_s else closed_s

    def _loads(self) -> Iterator[Column]:
        return (self.load == load for load in dict.fromkeys(self.load.tolist()))


def _part(load: Column, *others: object) -> list[Column]:
    """Columns of equal length, from columns and single values."""
    return [load, *(np.broadcast_to(np.asarray(column), load.shape) for column in others)]


def measured(
    requests: Callable[[Tables], LoadRequests | None], measure: Callable[[LoadRequests], float | Durations | None]
) -> Callable[[Tables], float | Durations | None]:
    """The computation of a metric from requests; the metric is absent where there are none."""

    def compute(tables: Tables) -> float | Durations | None:
        found = requests(tables)
        return None if found is None else measure(found)

    return compute
