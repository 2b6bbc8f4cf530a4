"""Metrics: measures of a run, computed from the tables of its facts and from nothing else.

Each subsystem declares its metrics in ``metrics.py`` as a tuple of :class:`Metric`; the command, expectations, tables and
the report read them there. Most are computed by one of the functions here: :func:`count`, :func:`total`, :func:`largest`,
:func:`lasted`, :func:`measure_failovers`. A metric of many values (the latency of each operation) is expanded to the
statistics ``.mean .p50 .p95 .p99 .max .count``, some also to ``.p999``, the 99.9th percentile. A metric with nothing to
measure in a run is absent from it. The statistics over runs count an absent total as zero: see :func:`list_idle_totals`.

A repair, a job or a read may still be open when the run ends. A metric of durations counts its elapsed time
(:class:`Durations`), and values that it could raise are lower bounds (:class:`AtLeast`). There are two kinds of open
durations:

- A repair, a drain, or an operation of a load that has started all its operations is expected to end. It may still take
  any time: a value that it could raise is a lower bound. A request that failed counts likewise.
- A continuous load always has some operations open when a run ends. They are censored as in the Kaplan-Meier estimate
  (JASA 53, 1958): each counts for its elapsed time, and then like those that lasted longer.
"""

import math
import re
from collections.abc import Callable, Iterable, Iterator, Mapping
from dataclasses import KW_ONLY, dataclass, field, replace
from operator import methodcaller
from typing import Any, Literal

import numpy as np
import numpy.typing as npt

from feitian_sim.kernel.measures.columns import BLOCK_ROWS, count_rows, create_view, is_among, peek, select

Column = npt.NDArray[Any]
Floats = npt.NDArray[np.float64]
#: Open operations of a running load are a backlog beyond this number and this share of all. Source: own assumption.
_MIN_BACKLOG, _BACKLOG_RATIO = 20, 0.1
#: The most values of a long sample that are weighted as one group.
_GROUP = 1024
#: The most groups into which :meth:`Durations.quantiles` divides a long sample.
_RANKS = 16_384


class AtLeast(float):
    """A measured value that is only a lower bound, because some of the measured work outlasted the run.

    ``maximum`` is the upper bound, or infinity if unknown. Operations of a continuous load are assumed to end soon, so if
    only they could raise the value, ``maximum`` equals the value.
    """

    __slots__ = ("maximum",)
    maximum: float

    def __new__(cls, value: float, maximum: float = math.inf) -> AtLeast:  # noqa: D102
        made = super().__new__(cls, value)
        made.maximum = maximum
        return made

    def __repr__(self) -> str:
        return f"AtLeast({float(self)!r})"

    def __reduce__(self) -> tuple[Any, ...]:
        return AtLeast, (float(self), self.maximum)


def get_upper_bound(value: float) -> float:
    """Return ``value.maximum`` for an :class:`AtLeast`, and otherwise the value itself."""
    return value.maximum if isinstance(value, AtLeast) else value


def _create_empty_array() -> Floats:
    return np.zeros(0, dtype=np.float64)


def _default_to_ones(weights: Column | None, values: Floats) -> Column:
    return np.broadcast_to(np.int64(1), len(values)) if weights is None else weights


@dataclass(frozen=True, slots=True)
class Durations:
    """A sample of durations in seconds, including those of operations unfinished at the end of the run.

    ``ended``: the completed durations. ``open``: the elapsed times of unfinished finite work, such as a repair.
    ``recurring``: the elapsed times of in-flight operations of a workload that was still running.
    """

    ended: Floats
    open: Floats = field(default_factory=_create_empty_array)
    recurring: Floats = field(default_factory=_create_empty_array)
    #: How many durations each of ``ended`` stands for, as positive integers; None if each stands for one.
    weights: Column | None = None
    #: The same for ``open``.
    open_weights: Column | None = None
    #: How many of ``recurring`` belong to closed loads, which always have some operations open.
    closed_count: int = 0
    #: Whether some of ``ended`` are known to be too short, so that every statistic is a lower bound.
    is_shortened: bool = False

    def with_failures(self, lasted_s: Floats, times: Column) -> Durations:
        """Return a copy with requests that failed after ``lasted_s``, each counted as often as ``times`` specifies.

        A failed request never got its answer, so it is open. It counts as at least as slow as the slowest completed one,
        so that failing fast does not improve latency.
        """
        if not len(lasted_s):
            return self
        failed = np.maximum(lasted_s, np.max(self.ended, initial=0.0))
        repeats = np.concatenate([times, _default_to_ones(self.open_weights, self.open)])
        return replace(
            self, open=np.concatenate([failed, self.open]), open_weights=repeats if np.any(repeats != 1) else None
        )

    def repeat(self, times: Column) -> Durations:
        """Return a copy in which each completed duration counts as often as ``times`` specifies.

        The statistics are those of the expanded sample, which is never built.
        """
        if np.all(times == 1):
            return self
        return replace(self, ended=self.ended[times > 0], weights=times[times > 0].astype(np.int64))

    @property
    def ended_count(self) -> int:
        """The number of completed durations."""
        return len(self.ended) if self.weights is None else int(np.sum(self.weights))

    def __len__(self) -> int:
        return self.ended_count + int(np.sum(_default_to_ones(self.open_weights, self.open))) + len(self.recurring)

    def _join_weights(self) -> Column | None:
        """The repetitions of the leading values of ``ended`` followed by ``open``."""
        if self.open_weights is None:
            return self.weights
        return np.concatenate([_default_to_ones(self.weights, self.ended), self.open_weights])

    def compute_max(self) -> float:
        """Return the longest duration; a lower bound if an unfinished operation could still exceed it."""
        ended = float(np.max(self.ended)) if len(self.ended) else -math.inf
        unfinished = max((float(np.max(part)) for part in (self.open, self.recurring) if len(part)), default=-math.inf)
        if len(self.open) or self.has_backlog or self.is_shortened:
            return AtLeast(max(ended, unfinished))
        return AtLeast(unfinished, unfinished) if unfinished > ended else ended

    def mean(self) -> float:
        """Return the mean; if the longest durations are censored, the mean restricted to the observed time."""
        if len(self) == self.ended_count and not self.is_shortened:
            return float(np.average(self.ended, weights=self.weights))
        values, repeats = np.concatenate([self.ended, self.open]), self._join_weights()
        if repeats is None and len(values) > BLOCK_ROWS:
            cuts = _sort_into_groups(values, self.recurring)
            repeats = np.diff(cuts)
            values = np.clip(np.add.reduceat(values, cuts[:-1]) / repeats, values[cuts[:-1]], values[cuts[1:] - 1])
        values, times, weights, known = _weigh_samples(values, self.recurring, repeats)
        found = float(np.sum(values * weights * times))
        if len(self.open) or self.is_shortened:
            return AtLeast(found)
        return found if known == len(values) else self._mark_censored(found)

    def quantile(self, share: float) -> float:
        """Return the linearly interpolated quantile; equals :func:`numpy.quantile` if all durations have ended."""
        found, is_known = _quantile(np.concatenate([self.ended, self.open]), self.recurring, self._join_weights(), share)
        if self.is_shortened:
            return AtLeast(found)
        if len(self.open):
            # Each of ``open`` may still take longer than all the others.
            longest = float(self.compute_max())
            longer = np.full(len(self.open), 2 * longest + 1)
            highest, _ = _quantile(np.concatenate([self.ended, longer]), self.recurring, self._join_weights(), share)
            if highest != found:
                return AtLeast(found, math.inf if highest > longest else highest)
        return found if is_known else self._mark_censored(found)

    def quantiles(self, shares: Floats) -> tuple[Floats, Column]:
        """Return :meth:`quantile` at many shares, and a mask of the lower bounds among them.

        In a long sample, the rank of a value, counted from the longest, may be off by 0.1 %.
        """
        found, is_known = _quantiles(
            np.concatenate([self.ended, self.open]), self.recurring, self._join_weights(), shares
        )
        if len(self.open):
            longer = np.full(len(self.open), 2 * float(self.compute_max()) + 1)
            highest, _ = _quantiles(np.concatenate([self.ended, longer]), self.recurring, self._join_weights(), shares)
            is_known &= highest == found
        return found, ~is_known | self.is_shortened

    @property
    def has_backlog(self) -> bool:
        """Whether so many workload operations are unfinished that they arrive faster than they are served."""
        return len(self.recurring) - self.closed_count > max(_MIN_BACKLOG, _BACKLOG_RATIO * len(self))

    def _mark_censored(self, value: float) -> AtLeast:
        """Wrap ``value`` as a lower bound that only a running workload's unfinished operations could raise.

        Its upper bound equals the value, unless those operations form a backlog.
        """
        return AtLeast(value, math.inf if self.has_backlog else value)


#: What the computation of a metric may return: one number, many numbers, durations, or nothing to measure.
Measured = float | npt.NDArray[Any] | Durations | None

#: The share of the values at or below each percentile.
PERCENTILES = {"p50": 0.50, "p95": 0.95, "p99": 0.99, "p999": 0.999}
#: Statistics of a metric with many values; ``p95`` is the 95th percentile with linear interpolation. ``count`` is the
#: number of those that had ended, ``open`` of those that had not, or had failed.
STATISTICS: dict[str, Callable[[Durations], float]] = {
    "mean": lambda values: values.mean(),
    **{name: methodcaller("quantile", share) for name, share in PERCENTILES.items()},
    "max": lambda values: values.compute_max(),
    "count": lambda values: float(values.ended_count),
    "open": lambda values: float(len(values) - values.ended_count),
}
#: Statistics that only durations have: other values cannot be open.
_OF_DURATIONS = ("open",)


def _quantile(values: Floats, censored: Floats, repeats: Column | None, share: float) -> tuple[float, bool]:
    """Return a quantile of a censored sample, and whether it lies at or before the last uncensored value.

    Reorders ``values``.
    """
    if not len(censored) and repeats is None:
        return float(np.quantile(values, share, overwrite_input=True)), True
    if repeats is None and len(values) > BLOCK_ROWS:
        # With each group as its largest value, find the group of the quantile. Only that one needs its single values.
        cuts = _sort_into_groups(values, censored)
        largest = values[cuts[1:] - 1]
        group = min(int(np.searchsorted(largest, _quantile(largest, censored, np.diff(cuts), share)[0])), len(cuts) - 2)
        cuts = np.union1d(cuts, np.arange(cuts[group], cuts[group + 1]))
        values, repeats = values[cuts[1:] - 1], np.diff(cuts)
    places, found, known_share = _locate_corners(values, censored, repeats)
    position = int(np.searchsorted(places, share, side="left"))
    if places[min(position, len(places) - 1)] == share or position == 0:
        return float(found[min(position, len(places) - 1)]), share <= known_share
    return float(np.interp(share, places, found)), share <= known_share


def _quantiles(values: Floats, censored: Floats, repeats: Column | None, shares: Floats) -> tuple[Floats, Column]:
    """The same as :func:`_quantile`, for many shares."""
    if repeats is None and len(values) > BLOCK_ROWS:
        ranks = len(values) - np.geomspace(1, len(values), _RANKS).astype(np.int64)
        cuts = np.union1d(_sort_into_groups(values, censored), ranks)
        values, repeats = values[cuts[1:] - 1], np.diff(cuts)
    places, found, known_share = _locate_corners(values, censored, repeats)
    return np.interp(shares, places, found), shares <= known_share


def _locate_corners(values: Floats, censored: Floats, repeats: Column | None) -> tuple[Floats, Floats, float]:
    """Return the shares and values of the quantile function's corners, and the share of the last uncensored value."""
    found, times, weights, known = _weigh_samples(values, censored, repeats)
    kept = weights > 0
    last = int(np.count_nonzero(kept[:known])) - 1
    is_complete = known == len(found)
    found, times, weights = found[kept], times[kept], weights[kept]
    # Each value spans its weight; the first lies at 0, the last at 1, as in numpy's linear interpolation.
    sums = np.cumsum(weights * times)
    whole = np.maximum(sums[-1] - weights, np.finfo(np.float64).tiny)
    places = (sums - weights) / whole
    known_share = math.inf if is_complete else float(places[last]) if last >= 0 else -math.inf
    if repeats is not None:
        # A repeated value holds from the place of its first repetition to that of its last.
        places, found = np.column_stack([(sums - weights * times) / whole, places]).ravel(), np.repeat(found, 2)
    return places, found, known_share


def _sort_into_groups(values: Floats, censored: Floats) -> Column:
    """Sort ``values`` in place, and return the edges of groups of them that have no censored value in between.

    The values of a group have equal weights, so :func:`_weigh_samples` needs one row for it, and little memory.
    """
    values.sort()
    regular = np.append(np.arange(0, len(values), _GROUP), len(values))
    return np.union1d(regular, np.searchsorted(values, censored, side="right"))


def _weigh_samples(values: Floats, censored: Floats, repeats: Column | None) -> tuple[Floats, Column, Floats, int]:
    """Return the sorted values, their repetitions, each one's Kaplan-Meier weight, and where the censored tail starts.

    ``repeats`` are the repetitions of the leading ``values``; all others occur once. A censored value passes its weight
    to all longer ones. Those after the last uncensored value keep theirs.
    """
    order = np.argsort(np.concatenate([values, censored]), kind="stable")
    found = np.concatenate([values, censored])[order]
    ended = order < len(values)
    times = np.broadcast_to(np.int64(1), len(found))
    if repeats is not None:
        times = np.concatenate([repeats, times[len(repeats) :]])[order]
    at_risk = np.cumsum(times[::-1], dtype=np.float64)[::-1]
    survival = np.cumprod(np.where(ended, 1 - times / at_risk, 1.0))
    before = np.concatenate([[1.0], survival[:-1]])
    weights = np.where(ended, before / at_risk, 0.0)
    known = int(np.flatnonzero(ended)[-1]) + 1 if ended.any() else 0
    if known < len(found):
        weights[known:] = before[known] / (len(found) - known)
    return found, times, weights, known


def select_rows(columns: Mapping[str, Column], /, **values: object) -> Mapping[str, Column]:
    """Filter rows by column values; a tuple matches any of its elements, as in ``op=("write", "append")``."""
    if not columns or not values:
        return create_view(columns)
    keep = np.logical_and.reduce(
        [
            is_among(peek(columns, name), value) if isinstance(value, tuple) else peek(columns, name) == value
            for name, value in values.items()
        ]
    )
    return select(columns, keep)


def compute_ratio(part: float, whole: float) -> float | None:
    """``part`` divided by ``whole``; None if ``whole`` is 0."""
    return part / whole if whole else None


class Tables:
    """The facts of one run as one table per fact kind, with the simulated time span that they cover.

    ``read`` returns the columns of a fact kind, or ``{}`` if it never occurred; each kind is read once. If they
    are :class:`~feitian_sim.kernel.measures.columns.Columns`, a long column stays in memory only while a caller uses it.
    """

    def __init__(
        self,
        read: Callable[[str], Mapping[str, Column]],
        *,
        duration_s: float,
        warmup_s: float = 0.0,
        fault_kind: str = "",
    ) -> None:
        self._read = read
        self._seen: dict[str, Mapping[str, Column]] = {}
        self.duration_s = duration_s
        self.warmup_s = warmup_s
        #: The fault kind that metrics are restricted to; empty for all.
        self.fault_kind = fault_kind

    def columns(self, kind: str) -> Mapping[str, Column]:
        """Return the columns of one fact kind by name; empty if it never occurred. Times are float seconds."""
        if kind not in self._seen:
            self._seen[kind] = self._read(kind)
        return create_view(self._seen[kind])

    def read_column(self, kind: str, name: str) -> Column:
        """Return one column of a fact kind; empty if it never occurred. Raises KeyError for an unknown column."""
        columns = self.columns(kind)
        return columns[name] if columns else np.zeros(0)

    def lookup(self, kind: str, key: str, column: str) -> dict[str, Any]:
        """Return a dict from the ``key`` column to ``column`` for one kind of fact; empty if there are none."""
        columns = self.columns(kind)
        return dict(zip(columns[key].astype(str).tolist(), columns[column].tolist(), strict=True)) if columns else {}

    def count(self, kind: str, /, **values: object) -> int:
        """Count the facts of a kind, optionally filtered by column ``values`` as in :func:`select_rows`."""
        return count_rows(select_rows(self.columns(kind), **values))

    def select_machines(self, machines: Iterable[str]) -> Tables:
        """Return tables restricted to these machines; facts without a ``machine`` column are kept."""
        names = tuple(machines)

        def read(kind: str) -> Mapping[str, Column]:
            columns = self.columns(kind)
            return select_rows(columns, machine=names) if "machine" in columns else columns

        return Tables(read, duration_s=self.duration_s, warmup_s=self.warmup_s)

    def restrict_to_fault_kind(self, kind: str) -> Tables:
        """Return the same tables with ``fault_kind`` set, for metrics restricted to one kind of fault."""
        return Tables(self.columns, duration_s=self.duration_s, warmup_s=self.warmup_s, fault_kind=kind)

    def total(self, kind: str, column: str, /, **values: object) -> float:
        """Sum of a column over the facts of a kind; 0 when none happened."""
        found = select_rows(self.columns(kind), **values)
        return float(np.sum(found[column])) if found else 0.0

    def find_last(self, kind: str, column: str) -> float | None:
        """Return the value of ``column`` in the last fact of a kind, or None if there is no such fact."""
        values = self.read_column(kind, column)
        return float(values[-1]) if len(values) else None

    def measure_growth(self, kind: str, column: str, /, **values: object) -> float | None:
        """Return how much a sampled running total grew from the end of the warm-up to the end of the run.

        A run takes a sample at both times. Without such samples the total is interpolated, from 0 at time 0.
        """
        samples = select_rows(self.columns(kind), **values)
        if not samples or not len(samples[column]):
            return None
        times, totals = samples["time_s"], samples[column].astype(np.float64)
        if times[0] > 0:
            times, totals = np.insert(times, 0, 0.0), np.insert(totals, 0, 0.0)
        return float(totals[-1] - np.interp(self.warmup_s, times, totals))

    def select_after_warmup(self, kind: str, /, **values: object) -> Mapping[str, Column]:
        """Return the columns of the facts of a kind published after the warm-up, filtered by ``values``."""
        columns = self.columns(kind)
        if not columns:
            return {}
        return select_rows(select(columns, peek(columns, "time_s") >= self.warmup_s), **values)

    def sum_after_warmup(self, kind: str, column: str, /, **values: object) -> float:
        """Sum a column over the facts after the warm-up. A sample at the very end of the warm-up belongs to it."""
        facts = self.select_after_warmup(kind, **values)
        from_s = self.warmup_s + 1e-9 if self.warmup_s else -1.0
        return float(np.sum(facts[column], where=facts["time_s"] > from_s)) if facts else 0.0

    def compute_per_s(self, amount: float) -> float:
        """Divide ``amount`` by the run's duration after the warm-up, in seconds."""
        return amount / max(1e-9, self.duration_s - self.warmup_s)

    def mark_if_unfinished(self, amount: float, ends_as: str, *what: str) -> float:
        """Return ``amount``, marked as a lower bound if work that adds to it is unfinished.

        The other arguments are as for :meth:`collect_durations`.
        """
        return amount if self.collect_durations(None, ends_as, *what) is None else AtLeast(amount)

    def collect_durations(self, ended: Column | None, ends_as: str, *what: str) -> Durations | None:
        """Combine the ``ended`` durations with the elapsed times of unfinished operations (run.unfinished).

        Only operations whose end is a fact of the kind ``ends_as`` count; ``what`` restricts them by name. Returns None
        if there are neither ended nor unfinished ones.
        """
        unfinished, complete = self.columns("run.unfinished"), self.read_column("run.load_complete", "load")
        known = np.asarray(ended if ended is not None else (), dtype=np.float64)
        if not unfinished:
            return Durations(known) if ended is not None else None
        chosen = unfinished["ends_as"].astype(str) == ends_as
        if what:
            chosen &= np.isin(unfinished["what"].astype(str), what)
        if ended is None and not chosen.any():
            return None
        loads = unfinished["load"].astype(str)
        # If no operation has ended, those of a continuous load may never end either.
        continues = (loads != "") & ~np.isin(loads, complete.astype(str)) & (len(known) > 0)
        lasted = self.duration_s - unfinished["start_s"]
        counts = unfinished["count"]
        is_open = chosen & ~continues & (counts > 0)
        is_recurring = chosen & continues
        return Durations(
            ended=known,
            open=lasted[is_open],
            # These are requests that were simulated one by one, so they are few.
            recurring=np.repeat(lasted[is_recurring], counts[is_recurring]),
            open_weights=counts[is_open] if np.any(counts[is_open] != 1) else None,
            closed_count=int(np.sum(counts[is_recurring & self.are_closed(loads)])),
        )

    def are_closed(self, loads: npt.ArrayLike) -> Column:
        """Return a mask of the names in ``loads`` that are closed loops of clients (run.closed_load)."""
        return np.isin(np.asarray(loads).astype(str), self.read_column("run.closed_load", "load").astype(str))


def count(kind: str, /, *, if_any: str = "", **values: object) -> Callable[[Tables], float | None]:
    """Build a metric function that counts the facts of a kind, filtered by ``values``.

    If ``if_any`` is given and no fact of that kind occurred, the metric is None.
    """
    return lambda tables: float(tables.count(kind, **values)) if not if_any or tables.count(if_any) else None


def total(kind: str, column: str) -> Callable[[Tables], float | None]:
    """Build a metric function that sums a column over the facts of a kind; None if there are none."""
    return lambda tables: tables.total(kind, column) if tables.count(kind) else None


def largest(column: str, *kinds: str) -> Callable[[Tables], float | None]:
    """Build a metric function for the maximum of a column over facts of these kinds; None if there are none."""

    def compute(tables: Tables) -> float | None:
        found = np.concatenate([tables.read_column(kind, column) for kind in kinds])
        return float(np.max(found)) if len(found) else None

    return compute


def lasted(
    kind: str, since: str = "start_s", /, *what: str, settled: bool = False, **values: object
) -> Callable[[Tables], Durations | None]:
    """Build a metric function for durations: ``time_s`` minus the column ``since`` of each fact of a kind.

    Unfinished operations are included; ``what`` restricts them by name. ``settled``: exclude the facts of the warm-up.
    ``values``: include only facts whose columns have these values.
    """

    def compute(tables: Tables) -> Durations | None:
        columns = tables.select_after_warmup(kind, **values) if settled else select_rows(tables.columns(kind), **values)
        return tables.collect_durations(columns["time_s"] - columns[since] if columns else None, kind, *what)

    return compute


def measure_failovers(stopped: str, ready: str, tables: Tables, service: str = "") -> Durations | None:
    """Return the seconds of each of :func:`list_failovers`; None if no leader ever served or stopped."""
    if not tables.count(stopped) and not tables.count(ready):
        return None
    start_s, end_s = np.array(list_failovers(stopped, ready, tables, service), dtype=np.float64).reshape(-1, 2).T
    has_ended = np.isfinite(end_s)
    return Durations((end_s - start_s)[has_ended], tables.duration_s - start_s[~has_ended])


def list_failovers(stopped: str, ready: str, tables: Tables, service: str = "") -> list[tuple[float, float]]:
    """Return the start and end of each failover: from a leader's end until a newer leader serves, or else infinity.

    ``stopped`` and ``ready`` are fact kinds with an ``epoch``. A leader that stops before it serves does not end the
    failover. ``service``: the name under which the leader is elected through Nuwa. If it is given, the failover of a
    paused or cut-off leader counts from that fault, not from when the leader noticed.
    """
    ends, starts = tables.columns(stopped), tables.columns(ready)
    if not ends and not starts:
        return []
    over: dict[float, float] = {}
    for time_s, epoch in sorted(zip(ends["time_s"].tolist(), ends["epoch"].tolist(), strict=True)) if ends else ():
        later = starts["time_s"][starts["epoch"] > epoch] if starts else _create_empty_array()
        served_s = float(np.min(later)) if len(later) else math.inf
        if served_s > time_s:
            over.setdefault(served_s, time_s)
    ended = select_rows(tables.columns("nuwa.service_leaderless"), service=service, elected=True)
    still = (
        select_rows(tables.columns("run.unfinished"), ends_as="nuwa.service_leaderless", what=service) if service else {}
    )
    vacancies = list(zip(ended["start_s"].tolist(), ended["time_s"].tolist(), strict=True)) if ended else []
    for start_s, elected_s in vacancies + [(float(start_s), math.inf) for start_s in still.get("start_s", ())]:
        later = starts["time_s"][starts["time_s"] >= elected_s] if starts else _create_empty_array()
        served_s = float(np.min(later)) if len(later) else math.inf
        over[served_s] = min(start_s, over.get(served_s, math.inf))
    return [(start_s, served_s) for served_s, start_s in over.items()]


def without_kind(name: str) -> str:
    """Strip the bracketed machine kind or fault kind from the name of a metric or of one of its values."""
    return re.sub(r"\[.*\]", "", name)


def parse_metric_kind(name: str) -> str:
    """The machine kind or fault kind that a metric is restricted to; empty for all."""
    return name.partition("[")[2].rpartition("]")[0]


@dataclass(frozen=True, slots=True)
class Kinds:
    """A breakdown of a metric by machine kind or fault kind, in addition to its overall value."""

    #: Kinds of what: ``machine``, ``module``, ``fault``, ``operation`` or ``workload``.
    what: str
    #: The tables for each kind in a run, by its name; empty when there is none.
    tables: Callable[[Tables], Mapping[str, Tables]]


#: The class of a metric. Each class has rules that a property test holds all metrics to.
#:
#: - ``loss``: data or acknowledged work that is gone. 0 unless the scenario causes it.
#: - ``failure``: errors, outages and stalls that users or operators see. 0 or absent unless the scenario causes them.
#: - ``balance``: the remainder of an accounting identity. Always 0.
#: - ``duration``: a latency, or the time that something took. Never negative.
#: - ``rate``: an amount per unit of time.
#: - ``total``: a count or sum over the run.
#: - ``share``: a part of a whole, in [0, 1].
#: - ``level``: any other value, such as a size at the end of the run, a price, or a ratio that can exceed 1.
Category = Literal["loss", "failure", "balance", "duration", "rate", "total", "share", "level"]
#: The direction in which a metric is better.
Direction = Literal["lower", "higher"]


@dataclass(frozen=True, slots=True)
class Metric:
    """A measure of a run: ``id`` is ``<part>.<noun>_<unit>``, ``definition`` says how it is computed from facts."""

    id: str
    unit: str
    definition: str
    compute: Callable[[Tables], Measured]
    _: KW_ONLY
    #: Its name in tables and on axes, without the unit or a statistic: ``time at risk``.
    label: str
    category: Category
    #: None if neither direction is better.
    better: Direction | None = None
    #: Whether summaries and comparisons show it by default; for a metric with statistics, which of them.
    headline: bool | tuple[str, ...] = False
    #: Whether it is a maximum or percentile of periodic samples, and so depends on ``sample_every``.
    sampled: bool = False
    #: Whether ``compute`` returns many values, which are then shown as statistics.
    statistics: bool = False
    #: Whether the 99.9th percentile is among the statistics.
    tail: bool = False
    #: The statistics that it has, if not all.
    only_statistics: tuple[str, ...] = ()
    #: Its breakdown by kind: ``hardware.disk_use_ratio[new]`` covers the machines of the kind ``new``.
    kinds: Kinds | None = None
    #: The optional keys of a subsystem's section without which there is nothing to measure: ``pangu.survey``.
    needs: tuple[str, ...] = ()
    #: Whether it adds up over the run. None leaves that to the category: see :attr:`total_name`.
    cumulative: bool | None = None
    #: For a metric that only some models or settings measure: the kinds of fact of which such a run has at least one.
    #: In any other run the value is unknown, so it does not count as zero.
    measured_with: tuple[str, ...] = ()
    #: The kinds of fact with any of which its value is unknown in a run.
    unknown_with: tuple[str, ...] = ()

    @property
    def total_name(self) -> str | None:
        """The name of its value that is zero if nothing happened; None if it has none.

        That is a total, a loss or a failure other than a ratio, and the count of a sample of durations.
        """
        if self.statistics:
            return f"{self.id}.count" if self.unit == "s" else None
        is_total = self.cumulative
        if is_total is None:
            is_total = self.category in ("total", "loss", "failure") and self.unit != "ratio"
        return self.id if is_total else None

    @property
    def statistic_names(self) -> tuple[str, ...]:
        """The names of the metric's statistics; empty for a single-valued metric."""
        if not self.statistics:
            return ()
        if self.only_statistics:
            return self.only_statistics
        left_out = (() if self.unit == "s" else _OF_DURATIONS) + (() if self.tail else ("p999",))
        return tuple(name for name in STATISTICS if name not in left_out)

    def tag_with_kind(self, kind: str) -> Metric:
        """Return this metric with its id tagged by a machine or fault kind: ``hardware.disk_use_ratio[new]``."""
        return replace(self, id=f"{self.id}[{kind}]")

    def list_value_names(self) -> tuple[str, ...]:
        """The names under which its values appear."""
        return tuple(f"{self.id}.{name}" for name in self.statistic_names) or (self.id,)

    def get_value_unit(self, name: str) -> str:
        """The unit of one of its values: a count has none."""
        return "" if self.statistics and name.endswith((".count", ".open")) else self.unit

    def measure_values(self, tables: Tables) -> dict[str, float]:
        """Its values in one run by name; empty when there is nothing to measure."""
        measured = None if any(map(tables.count, self.unknown_with)) else self.compute(tables)
        if measured is None:
            return {}
        if not self.statistics:
            assert not isinstance(measured, Durations), f"{self.id} is one value"
            return {self.id: measured if isinstance(measured, AtLeast) else float(measured)}
        durations = measured if isinstance(measured, Durations) else Durations(np.asarray(measured, dtype=np.float64))
        names = self.statistic_names if len(durations) else ("count",)
        return {f"{self.id}.{name}": STATISTICS[name](durations) for name in names}


def measure(metrics: Iterable[Metric], tables: Tables) -> dict[str, float]:
    """Every value of every metric in one run, in the order of the metrics."""
    values: dict[str, float] = {}
    for metric in metrics:
        values.update(metric.measure_values(tables))
    return values


def measure_kinds(metrics: Iterable[Metric], tables: Tables) -> dict[str, float]:
    """The values per machine kind and fault kind, of the metrics that have such a breakdown."""
    values: dict[str, float] = {}
    for metric, of_kind in _break_down(metrics, tables):
        values.update(metric.measure_values(of_kind))
    return values


def _break_down(metrics: Iterable[Metric], tables: Tables) -> Iterator[tuple[Metric, Tables]]:
    """Yield each metric that has a breakdown once for each kind in the run, with the tables of that kind."""
    by_kinds: dict[Kinds, list[Metric]] = {}
    for metric in metrics:
        if metric.kinds is not None:
            by_kinds.setdefault(metric.kinds, []).append(metric)
    for kinds, of_kinds in by_kinds.items():
        for kind, of_kind in kinds.tables(tables).items():
            for metric in of_kinds:
                yield metric.tag_with_kind(kind), of_kind


def list_idle_totals(metrics: Iterable[Metric], tables: Tables, values: Mapping[str, float]) -> list[str]:
    """Return the names of the totals that are missing from the ``values`` of a run because nothing happened.

    They are zero, and a mean over runs that left them out would be too high.
    """
    totals = [
        metric
        for metric in metrics
        if metric.total_name and (not metric.measured_with or any(map(tables.count, metric.measured_with)))
        if not any(map(tables.count, metric.unknown_with))
    ]
    totals += [metric for metric, _ in _break_down(totals, tables)]
    return [name for metric in totals if (name := metric.total_name) and name not in values]
