"""Moving mean and standard deviation of each monitored entity's samples, in constant memory.

The first ``window`` samples have equal weight. After that, each new sample has the weight 1/window, and the older weights
decay by the same fraction (Finch, "Incremental calculation of weighted mean and variance", 2009, sec. 9).
"""

import numpy as np

from feitian_sim.shennong.rules.rule import Floats, pad_rows


class MovingMoments:
    """Sample count, moving mean and population variance, with an array row per monitored entity."""

    def __init__(self, window: int) -> None:
        self._window = window
        self.count: Floats = np.zeros(0)
        self.mean: Floats = np.zeros(0)
        self._variance: Floats = np.zeros(0)

    def grow(self, subjects: int) -> None:
        """Extend the arrays to one row for each of ``subjects`` monitored entities."""
        self.count, self.mean, self._variance = (
            pad_rows(column, subjects, 0.0) for column in (self.count, self.mean, self._variance)
        )

    @property
    def deviation(self) -> Floats:
        """Standard deviation."""
        return np.sqrt(self._variance)

    def add(self, values: Floats) -> None:
        """Update the statistics with one sample per monitored entity. NaN marks a missing sample."""
        is_new = ~np.isnan(values)
        self.count = self.count + is_new
        weight = is_new / np.clip(self.count, 1, self._window)
        distance = np.where(is_new, values - self.mean, 0.0)
        self.mean = self.mean + weight * distance
        self._variance = (1 - weight) * (self._variance + weight * distance * distance)
