"""Aggregation of samples over time in the monitor: of one period, and of a sliding window. NaN is a missing sample."""

from collections.abc import Callable, Mapping, Sequence
from dataclasses import replace
from functools import reduce
from typing import Annotated

import numpy as np
from pydantic import Field, model_validator

from feitian_sim.kernel import Duration
from feitian_sim.kernel.settings.marks import Recovery
from feitian_sim.shennong.rules.rule import Floats, Rule, RuleEvaluator, Seen, pad_rows


def _add(older: Floats, newer: Floats) -> Floats:
    return np.where(np.isnan(older), newer, older + np.nan_to_num(newer))


_COMBINERS: Mapping[str, Callable[[Floats, Floats], Floats]] = {
    "sum": _add,
    "max": np.fmax,
    "min": np.fmin,
    "first": lambda older, newer: np.where(np.isnan(older), newer, older),
    "last": lambda older, newer: np.where(np.isnan(newer), older, newer),
}


def aggregate_period(readings: Sequence[Seen], aggregate: str) -> Seen:
    """Combine the readings of one period, oldest first, as an agent would have."""
    if len(readings) == 1:
        return readings[0]
    columns = []
    for samples in zip(*(reading.values for reading in readings), strict=True):
        if aggregate == "mean":
            columns.append(reduce(_add, samples) / np.maximum(1, np.sum(~np.isnan(samples), axis=0)))
        else:
            columns.append(reduce(_COMBINERS[aggregate], samples))
    return replace(readings[-1], values=tuple(columns))


class SlidingWindow:
    """The mean, sum, max, min, first or last of each subject's samples that are younger than ``window_ns``.

    The cost of a sample does not depend on the length of the window, and rounding errors leave with their samples.
    Source: the algorithm Two-Stacks (Tangwongsan, Hirzel and Schneider, DEBS 2017).
    """

    def __init__(self, window_ns: int, aggregate: str) -> None:
        self._window_ns = window_ns
        self._counts = SlidingWindow(window_ns, "sum") if aggregate == "mean" else None
        self._combiner = _COMBINERS["sum" if aggregate == "mean" else aggregate]
        # The newer samples with their times, and their aggregate.
        self._newer: list[tuple[int, Floats]] = []
        self._newer_total: Floats = np.zeros(0)
        # For each older sample, its time and the aggregate from it up to the newer ones. The oldest is last.
        self._older: list[tuple[int, Floats]] = []

    def add(self, now_ns: int, values: Floats) -> Floats:
        """Add a sample of each subject, and return the aggregates; NaN for a subject whose new sample is missing."""
        self._newer.append((now_ns, values))
        self._newer_total = self._combine(self._newer_total, values)
        self._expire(now_ns - self._window_ns)
        total = self._combine(self._older[-1][1], self._newer_total)
        is_missing = np.isnan(values)
        if self._counts is not None:
            total = total / self._counts.add(now_ns, np.where(is_missing, np.nan, 1.0))
        return np.where(is_missing, np.nan, total)

    def _expire(self, until_ns: int) -> None:
        while not self._older or self._older[-1][0] <= until_ns:
            if self._older:
                self._older.pop()
                continue
            total: Floats = np.zeros(0)
            while self._newer:
                time_ns, values = self._newer.pop()
                total = self._combine(values, total)
                self._older.append((time_ns, total))
            self._newer_total = np.zeros(0)

    def _combine(self, older: Floats, newer: Floats) -> Floats:
        count = max(len(older), len(newer))
        return self._combiner(pad_rows(older, count, np.nan), pad_rows(newer, count, np.nan))


class WindowedRule(Rule):
    """Base class of the rules that can score a sliding window in place of the last period."""

    window: Annotated[Duration | None, Recovery.WAITS] = Field(
        default=None,
        gt=0,
        description="Sliding window: each evaluation aggregates the periods within this time, in time units; default "
        "one period. Source: as the range of avg_over_time in Prometheus.",
        examples=["1h"],
    )

    @property
    def window_ns(self) -> int:
        """See :attr:`RuleOptions.window_ns`."""
        return self.window or 0

    def apply_window(self, evaluator: RuleEvaluator) -> RuleEvaluator:
        """Return an evaluator that passes the aggregates of the window to ``evaluator``."""
        if self.window is None:
            return evaluator
        return _Windowed(evaluator, [SlidingWindow(self.window, self.aggregate) for _ in self.metrics])

    @model_validator(mode="after")
    def _check_aggregate(self) -> WindowedRule:
        if self.window is not None and self.aggregate == "last":
            raise ValueError("window has no effect with aggregate: last; write mean, max, min or sum, or remove window")
        return self


class _Windowed:
    def __init__(self, evaluator: RuleEvaluator, windows: Sequence[SlidingWindow]) -> None:
        self._evaluator = evaluator
        self._windows = windows

    def scores(self, seen: Seen) -> Floats:
        columns = [window.add(seen.now_ns, values) for window, values in zip(self._windows, seen.values, strict=True)]
        return self._evaluator.scores(replace(seen, values=tuple(columns)))
