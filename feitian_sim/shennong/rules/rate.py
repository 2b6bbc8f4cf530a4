"""The rule ``rate``: the change of the value per second."""

from typing import Annotated, Literal

import numpy as np
from pydantic import Field

from feitian_sim.kernel import SECOND, Duration
from feitian_sim.kernel.settings.marks import Recovery
from feitian_sim.shennong.rules.rule import Floats, Ints, Rule, RuleEvaluator, Seen, infer_unit, pad_rows
from feitian_sim.shennong.rules.windows import SlidingWindow

_PER_SECOND = {"B": "B/s", "": "per_s", "ratio": "per_s"}


class RateRule(Rule):
    """Rate of change: the score is the difference between two consecutive samples, per second."""

    kind: Literal["rate"] = "rate"
    window: Annotated[Duration | None, Recovery.WAITS] = Field(
        default=None,
        gt=0,
        description="Sliding window: the change is measured from the oldest sample within this time, in time units; "
        "default one period. Source: as the range of rate in Prometheus.",
        examples=["5m"],
    )

    @property
    def window_ns(self) -> int:
        """See :attr:`RuleOptions.window_ns`."""
        return self.window or 0

    @property
    def unit(self) -> str:
        """Unit of the metric, per second."""
        return _PER_SECOND.get(infer_unit(self.metric), "")

    def evaluator(self) -> RuleEvaluator:
        """Return an evaluator that remembers the earlier samples of each monitored entity."""
        return _Changes() if self.window is None else _ChangesInWindow(self.window)


class _ChangesInWindow:
    def __init__(self, window_ns: int) -> None:
        # A change over n periods takes n + 1 samples, so the one at the edge of the window is included.
        self._first_values = SlidingWindow(window_ns + 1, "first")
        self._first_times_s = SlidingWindow(window_ns + 1, "first")

    def scores(self, seen: Seen) -> Floats:
        (values,) = seen.values
        times_s = np.where(np.isnan(values), np.nan, seen.last_seen_ns / SECOND)
        passed_s = times_s - self._first_times_s.add(seen.now_ns, times_s)
        return (values - self._first_values.add(seen.now_ns, values)) / np.where(passed_s > 0, passed_s, np.nan)


class _Changes:
    def __init__(self) -> None:
        self._values: Floats = np.zeros(0)
        self._last_seen_ns: Ints = np.zeros(0, dtype=np.int64)

    def scores(self, seen: Seen) -> Floats:
        count, (values,) = len(seen.subjects), seen.values
        before, before_ns = pad_rows(self._values, count, np.nan), pad_rows(self._last_seen_ns, count, 0)
        is_new = ~np.isnan(values) & (seen.last_seen_ns > before_ns)
        self._values = np.where(is_new, values, before)
        self._last_seen_ns = np.where(is_new, seen.last_seen_ns, before_ns)
        passed_s = np.where(is_new, seen.last_seen_ns - before_ns, 1) / SECOND
        return np.where(is_new, (values - before) / passed_s, np.nan)
