"""Computes the latency, availability and longest pause of workload requests from the facts of a run.

A request that failed, was dropped or never finished must not improve any of these metrics. So all three are computed from
one list, which includes both answered and unanswered requests.
"""

from collections.abc import Callable, Collection, Iterable, Iterator, Mapping
from dataclasses import dataclass, replace
from functools import partial
from typing import Any

import numpy as np

from feitian_sim.kernel.measures.columns import Columns, count_rows, is_among, peek, select, split_into_blocks
from feitian_sim.kernel.measures.intervals import Pause, find_longest_pause, merge_intervals
from feitian_sim.kernel.measures.metric import Column, Durations, Floats, Tables, select_rows
from feitian_sim.kernel.measures.request_latency import collect_in_flight_drops, read_load_names
from feitian_sim.kernel.measures.shortfall import mark_shortened

#: A request that is in flight at the end of the run is overdue after this multiple of the median latency of its kind.
#: Source: own assumption; far enough out that a healthy run has no such request.
_OVERDUE_FACTOR = 10
#: Entries of ``run.unfinished`` that are not requests: the pause of a client, and a lock that is held.
NOT_REQUESTS = ("", "hold")
#: The operation of a request whose fact names none.
ANY_OP = "request"


@dataclass(frozen=True, slots=True)
class LoadRequests:
    """Workload requests as parallel arrays. Times are in seconds."""

    tables: Tables
    #: The facts of the requests that ended. These requests come first in the arrays.
    facts: Mapping[str, Column]
    #: The columns ``load`` and ``op``.
    labels: Mapping[str, Column]
    start_s: Floats
    #: The end of the run for a request that was in flight then.
    end_s: Floats
    #: It ended with an error of the service, or its arrival was dropped.
    failed: Column
    in_flight: Column
    #: The minimum time after which a request in flight is overdue.
    min_overdue_s: float = 0.0
    #: For rows of histograms (``with_bins``): the number of requests that each stands for, how many of them were
    #: simulated, and by how much their times may differ from the row's. Only :meth:`of_any_kind` sets them.
    weight: Column | None = None
    simulated: Column | None = None
    spread_s: Floats | float = 0.0
    #: It ended with an error that the summary counts even if the service is not at fault, such as invalid SQL.
    rejected: Column | None = None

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
        """Collect the requests after the warm-up that end with facts of ``kind``, or return None if there are none.

        The facts must have the columns ``load``, ``start_s`` and ``error``. ``is_failure(code)`` returns whether an error
        is the service's fault. Requests without a load are internal to the platform and are excluded, as are requests for
        which ``is_setup(load, op)`` is true.
        """

        def select_user_requests(columns: Mapping[str, Column], op: str) -> Mapping[str, Column]:
            if not columns:
                return {}
            keep = peek(columns, "load") != ""
            if is_setup is not None:
                keep &= ~np.fromiter(
                    map(is_setup, peek(columns, "load"), peek(columns, op), strict=True), np.bool_, len(keep)
                )
            return select(columns, keep)

        ended = select_user_requests(tables.select_after_warmup(kind), op_column)
        unfinished = select_user_requests(tables.select_after_warmup("run.unfinished", ends_as=kind), "what")
        if not count_rows(ended) + count_rows(unfinished):
            return None
        dropped: Mapping[str, Column] = {}
        if tables.count("workloads.dropped"):
            loads = tuple(load for part in (ended, unfinished) if part for load in dict.fromkeys(peek(part, "load")))
            dropped = tables.select_after_warmup("workloads.dropped", load=loads)

        def join(*sources: object) -> Column:
            """Join the ended, unfinished and dropped requests. Each source is the name of a column, or values."""
            return np.concatenate(
                [
                    peek(part, source)
                    if isinstance(source, str)
                    else np.broadcast_to(np.asarray(source), count_rows(part))
                    for part, source in zip((ended, unfinished, dropped), sources, strict=True)
                    if part
                ]
            )

        errors = dict.fromkeys(peek(ended, "error")) if ended else {}
        failures = [code for code in errors if code != "" and is_failure(code)]
        failed = join(is_among(peek(ended, "error"), failures) if ended else False, False, True)
        load, op = _compress(join("load", "load", "load")), _compress(join(op_column, "what", [""]))
        labels = Columns(("load", "op"), lambda name: load() if name == "load" else op(), len(failed))
        start_s, end_s = join("start_s", "start_s", "time_s"), join("time_s", tables.duration_s, "time_s")
        start_s, end_s = start_s.astype(np.float64, copy=False), end_s.astype(np.float64, copy=False)
        return cls(tables, ended, labels, start_s, end_s, failed, join(False, True, False), min_overdue_s)

    @classmethod
    def of_any_kind(cls, tables: Tables, load: str, kinds: Iterable[str]) -> LoadRequests | None:
        """Collect one load's requests in the whole run from facts of ``kinds``, or return None if there are none.

        This serves systems that declare no ``Subsystem.requests``. Every error but the load's regular answers counts as
        a failure. Pass tables ``with_bins`` to include histograms.
        """
        parts = []
        # For each part, a function that returns its operations. Most callers do not need them.
        ops: list[Callable[[], Column]] = []
        # The parts that are rows of histograms, by their index.
        bins: dict[int, Mapping[str, Column]] = {}
        for columns in map(tables.columns, kinds):
            if "ok" in columns or "error" in columns:
                ended = select(columns, read_load_names(columns) == load)
                failed = ~peek(ended, "ok") if "ok" in ended else peek(ended, "error") != ""
                failed = _without_answers(tables, ended, failed)
                parts.append(_broadcast_columns(peek(ended, "start_s"), peek(ended, "time_s"), failed, False))
                ops.append(partial(_read_ops, ended))
                if "spread_s" in ended:
                    bins[len(parts) - 1] = ended
        if dropped := select_rows(collect_in_flight_drops(tables), load=load):
            parts.append(_broadcast_columns(dropped["time_s"], dropped["time_s"], True, False))
            ops.append(partial(np.full, len(parts[-1][0]), "", dtype=object))
            if "spread_s" in dropped:
                bins[len(parts) - 1] = {**dropped, "simulated": dropped["weight"]}
        if unfinished := select_rows(tables.columns("run.unfinished"), load=load):
            own = ~np.isin(unfinished["what"].astype(str), NOT_REQUESTS)
            parts.append(
                _broadcast_columns(
                    np.repeat(unfinished["start_s"][own], unfinished["count"][own]), tables.duration_s, False, True
                )
            )
            ops.append(partial(_read_open_ops, tables, select(unfinished, own)))
        if not any(len(part[0]) for part in parts):
            return None
        start_s, end_s, failed, in_flight = map(np.concatenate, zip(*parts, strict=True))
        _, loads = _broadcast_columns(start_s, load)
        labels = Columns(
            ("load", "op"), lambda name: loads if name == "load" else np.concatenate([read() for read in ops]), len(loads)
        )
        found = cls(tables, {}, labels, start_s, end_s, failed, in_flight)
        if not bins:
            return found
        weight, simulated, spread_s = (
            np.concatenate(
                [bins[at][name] if at in bins else np.full(len(part[0]), one) for at, part in enumerate(parts)]
            )
            for name, one in (("weight", 1), ("simulated", 1), ("spread_s", 0.0))
        )
        return replace(found, weight=weight, simulated=simulated, spread_s=spread_s)

    def select_weights(self, chosen: Column) -> Column:
        """Return the number of requests that each row in the mask ``chosen`` stands for."""
        return np.broadcast_to(np.int64(1), int(np.sum(chosen))) if self.weight is None else self.weight[chosen]

    def count(self, chosen: Column) -> int:
        """Return the number of requests that the rows in the mask ``chosen`` stand for."""
        return int(np.sum(self.select_weights(chosen)))

    def mark_rejections(self, answers: Collection[str] = ("",)) -> LoadRequests:
        """Return these requests with every error as ``rejected``, but for ``answers`` and the loads' regular answers."""
        rejected = self.mask_where(
            "error", lambda errors: _without_answers(self.tables, self.facts, ~is_among(errors, answers))
        )
        return replace(self, rejected=rejected)

    def count_rejections_as_failures(self) -> LoadRequests:
        """Return these requests as the table of loads shows them."""
        return self if self.rejected is None else replace(self, failed=self.failed | self.rejected)

    def select_load(self, load: str) -> LoadRequests:
        """Return the requests of one load, without their facts."""
        own, names = self.load == load, ("start_s", "end_s", "failed", "in_flight")
        columns: dict[str, Any] = {name: _apply_mask(getattr(self, name), own) for name in names}
        if self.rejected is not None:
            columns["rejected"] = self.rejected[own]
        return replace(self, facts={}, labels=select(self.labels, own), **columns)

    @property
    def load(self) -> Column:
        """The name of each request's workload."""
        return peek(self.labels, "load")

    @property
    def op(self) -> Column:
        """The operation of each request; empty for a dropped arrival."""
        return peek(self.labels, "op")

    def compute_durations_s(self, chosen: Column) -> Floats:
        """Return the time from start to end of the requests in the mask ``chosen``."""
        lasted_s, filled = np.empty(np.count_nonzero(chosen)), 0
        for block in split_into_blocks(len(chosen)):
            part = (self.end_s[block] - self.start_s[block])[chosen[block]]
            lasted_s[filled : filled + len(part)] = part
            filled += len(part)
        return lasted_s

    @property
    def open_end_s(self) -> Floats:
        """The end of each request, with infinity for those in flight."""
        return np.where(self.in_flight, np.inf, self.end_s)

    @property
    def answered(self) -> Column:
        """A mask of the requests that the service answered, either with a result or with a client error."""
        answered: Column = ~self.failed & ~self.in_flight
        return answered

    def mask_where(self, column: str, condition: Callable[[Column], Column]) -> Column:
        """Return a mask of the ended requests whose fact satisfies ``condition`` on ``column``."""
        chosen = np.zeros(len(self.start_s), dtype=np.bool_)
        if self.facts:
            chosen[: count_rows(self.facts)] = condition(peek(self.facts, column))
        return chosen

    def mask_successes(self) -> Column:
        """Whether each request ended without any error."""
        return self.mask_where("error", lambda errors: errors == "")

    def with_op(self, op: str) -> Column:
        """Return a mask of the requests whose operation is ``op``.

        A request that the workload dropped on arrival has no operation. A workload's dropped requests are therefore
        divided among its operations in proportion to their frequency.
        """
        chosen: Column = self.op == op
        dropped = self.op == ""
        for load in self._mask_each_load() if dropped.any() else ():
            arrivals = np.flatnonzero(load & dropped)
            chosen[arrivals[: round(len(arrivals) * float(np.mean(chosen[load & ~dropped])))]] = True
        return chosen

    def mask_overdue(self) -> Column:
        """Return a mask of the requests that had been in flight for too long at the end of the run.

        The threshold is ten times the median latency of the same operation in the same load, and at least
        ``min_overdue_s``. If no such request was answered, it is ten times ``min_overdue_s``.
        """
        answered, overdue = self.answered, np.zeros_like(self.in_flight)
        late = self.in_flight.copy()
        late[self.in_flight] = self.compute_durations_s(self.in_flight) > self.min_overdue_s
        for load, op in dict.fromkeys(zip(self.load[late].tolist(), self.op[late].tolist(), strict=True)):
            same = (self.load == load) & (self.op == op)
            usual_s = self.min_overdue_s
            if (same & answered).any():
                usual_s = float(np.median(self.compute_durations_s(same & answered), overwrite_input=True))
            overdue[same & late] = self.compute_durations_s(same & late) > _OVERDUE_FACTOR * usual_s
        return overdue

    def measure_latency(self, chosen: Column) -> Durations | None:
        """Return the latencies of the ``chosen`` requests, or None if no request is chosen.

        Failed requests count as in :meth:`Durations.with_failures`.
        """
        if not chosen.any():
            return None
        ended = self.compute_durations_s(chosen & self.answered)
        failed, in_flight = chosen & self.failed, chosen & self.in_flight
        complete = self.tables.read_column("run.load_complete", "load").astype(str)
        # As in Tables.durations: where none has ended, the requests of a running load may never end either.
        is_recurring = ~np.isin(self.load[in_flight].astype(str), complete) & (len(ended) > 0)
        waiting = self.compute_durations_s(in_flight)
        closed_count = int(np.sum(is_recurring & self.tables.are_closed(self.load[in_flight])))
        durations = Durations(ended, waiting[~is_recurring], waiting[is_recurring], closed_count=closed_count)
        durations = mark_shortened(durations, self.tables, self.end_s[chosen & self.answered])
        return durations.repeat(self.select_weights(chosen & self.answered)).with_failures(
            self.compute_durations_s(failed), self.select_weights(failed)
        )

    def measure_availability(self) -> float | None:
        """Return the share of time in which a workload's latest request was an answered one, over all workloads.

        This is user-uptime (Hauer et al., "Meaningful Availability", NSDI 2020). Unlike a share of requests, it does not
        improve when blocked clients send fewer of them. Requests in flight at the end count only if they are overdue.
        None if no request has an outcome.
        """
        bad = self.failed | self.mask_overdue()
        down_s = total_s = 0.0
        for load in self._mask_each_load():
            chosen = load & (bad | self.answered)
            if chosen.any():
                starts_s = self.start_s[chosen]
                np.maximum(starts_s, self.tables.warmup_s, out=starts_s).sort()
                last_s = float(np.max(self.end_s, where=chosen, initial=0))
                # The requests that start at the same time share the span until the next start.
                bad_s, times = np.unique(np.maximum(self.start_s[load & bad], self.tables.warmup_s), return_counts=True)
                first, after = np.searchsorted(starts_s, bad_s), np.searchsorted(starts_s, bad_s, side="right")
                next_s = np.where(after < len(starts_s), starts_s[np.minimum(after, len(starts_s) - 1)], last_s)
                lost_s = float(np.sum((next_s - bad_s) * times / (after - first)))
                down_s += lost_s
                total_s += last_s - float(starts_s[0]) if (load & self.answered).any() else lost_s
        if not total_s:
            return 0.0 if bad.any() else None
        return max(0.0, 1 - down_s / total_s)

    def measure_longest_pause_s(self) -> float:
        """Return the longest time that a workload had requests of one operation outstanding, and none was answered."""
        pauses_s = (pause.length_s for load in self._mask_each_load() for pause in self.find_pauses(load).values())
        return max(pauses_s, default=0.0)

    def find_pauses(self, load: Column) -> dict[str, Pause]:
        """Return the longest time without an answer for each operation of the workload with the mask ``load``.

        Arrivals that were dropped have no operation. Each operation gets its share of them, spread evenly over time.
        """
        ops, codes = _encode(self.op)
        is_dropped = load & (ops == "")[codes] & self.failed
        dropped = np.flatnonzero(is_dropped)
        issued = load & ~is_dropped
        pauses = {}
        for op in sorted(ops[np.unique(codes[issued])]) or [""]:
            chosen = issued & (ops == op)[codes]
            share = self.count(chosen) / self.count(issued) if issued.any() else 1.0
            chosen[dropped[np.diff(np.floor(share * np.arange(len(dropped) + 1))) > 0]] = True
            if (pause := self._find_pause(chosen)) is not None:
                pauses[str(op)] = pause
        return pauses

    def _find_pause(self, chosen: Column) -> Pause | None:
        answered = chosen & self.answered
        served_s, start_s, end_s = (
            self.end_s[answered],
            _apply_mask(self.start_s, chosen),
            _apply_mask(self.end_s, chosen),
        )
        # A request in flight leaves the same pause as one that fails at the end of the run.
        has_failed = (self.failed | self.in_flight)[chosen]
        if not isinstance(self.spread_s, np.ndarray):
            served_s.sort()
            return find_longest_pause(served_s, start_s, end_s, has_failed, self.tables)
        # A histogram with an answer counts as served throughout its interval.
        spread_s = self.spread_s[answered]
        intervals = set(zip((served_s - spread_s).tolist(), (served_s + spread_s).tolist(), strict=True))
        from_s, until_s = np.array(merge_intervals(intervals), dtype=np.float64).reshape(-1, 2).T
        start_s = start_s - self.spread_s[chosen]
        return find_longest_pause(from_s, start_s, end_s, has_failed, self.tables, until_s)

    def _mask_each_load(self) -> Iterator[Column]:
        return (self.load == load for load in dict.fromkeys(self.load))


def _read_ops(ended: Mapping[str, Column]) -> Column:
    """Return the operation of each request that ended."""
    return peek(ended, "op") if "op" in ended else np.full(count_rows(ended), ANY_OP, dtype=object)


def _read_open_ops(tables: Tables, unfinished: Mapping[str, Column]) -> Column:
    """Return the operation of each open request, under the name that it would have had after its end."""
    kinds = unfinished["ends_as"]
    without_op = [kind for kind in dict.fromkeys(kinds) if tables.columns(kind) and "op" not in tables.columns(kind)]
    return np.repeat(np.where(is_among(kinds, without_op), ANY_OP, unfinished["what"]), unfinished["count"])


def _without_answers(tables: Tables, ended: Mapping[str, Column], failed: Column) -> Column:
    """Clear the mask ``failed`` for the requests in ``ended`` whose error is a regular answer to their load."""
    answers = tables.columns("workloads.regular_answer")
    for load in dict.fromkeys(answers["load"]) if answers and "error" in ended else ():
        errors = list(dict.fromkeys(select_rows(answers, load=load)["error"]))
        failed = failed & ~((read_load_names(ended) == load) & is_among(peek(ended, "error"), errors))
    return failed


def _encode(column: Column) -> tuple[Column, Column]:
    """Return the few different strings of a column, and the index of each row's string in one or two bytes."""
    numbers = {text: number for number, text in enumerate(dict.fromkeys(column))}
    codes = np.fromiter(map(numbers.__getitem__, column), np.min_scalar_type(len(numbers)), len(column))
    return np.array(list(numbers), dtype=object), codes


def _compress(column: Column) -> Callable[[], Column]:
    """Return a function that rebuilds a column of few different strings from its codes."""
    texts, codes = _encode(column)
    return lambda: texts[codes]


def _apply_mask(column: Column, chosen: Column) -> Column:
    return column if chosen.all() else column[chosen]


def _broadcast_columns(first: Column, *others: object) -> list[Column]:
    """Return ``first`` and ``others`` as columns of equal length, broadcasting single values."""
    return [first, *(np.broadcast_to(np.asarray(column), first.shape) for column in others)]


def measure_requests(
    requests: Callable[[Tables], LoadRequests | None], measure: Callable[[LoadRequests], float | Durations | None]
) -> Callable[[Tables], float | Durations | None]:
    """Return a function that applies ``measure`` to a run's requests, or returns None if there are none."""

    def compute(tables: Tables) -> float | Durations | None:
        found = requests(tables)
        return None if found is None else measure(found)

    return compute


Collector = Callable[[Tables], LoadRequests | None]
