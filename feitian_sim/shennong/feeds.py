"""Feeds, which turn a machine's metric readings into the samples that its agent sends for one subscription.

The Inspector reads each metric once per ``inspect`` interval, for all subscriptions. At the end of its period, a feed
aggregates the readings into one value for each monitored machine, disk or process.
"""

import math
from collections.abc import Callable, Sequence
from statistics import fmean

from feitian_sim.shennong.messages import Subscription

#: The values of each metric that an agent has read, one for each subject.
Reading = dict[str, list[float]]


class Feed:
    """Produces one agent's samples for one subscription.

    For each subscribed metric, ``places`` holds the indexes of the selected machines, disks or processes, or None for
    all.
    """

    def __init__(self, subscription: Subscription, places: Sequence[Sequence[int] | None], intervals: int) -> None:
        self.subscription = subscription
        #: Whether the subscription still holds.
        self.is_followed = True
        self._wanted = [
            (wanted.metric, of, wanted.aggregate) for wanted, of in zip(subscription.wanted, places, strict=True)
        ]
        self._intervals = intervals
        self._readings: list[list[list[float]]] = []

    def add_reading(self, reading: Reading, interval: int) -> tuple[float, ...] | None:
        """Add a reading; returns the samples to send if the period ends with this interval."""
        columns = [
            reading[metric] if places is None else [reading[metric][place] for place in places]
            for metric, places, _ in self._wanted
        ]
        if self._intervals > 1:
            self._readings.append(columns)
            if (interval + 1) % self._intervals:
                return None
            readings, self._readings = self._readings, []
            columns = [
                aggregate_readings([earlier[number] for earlier in readings], how)
                for number, (_, _, how) in enumerate(self._wanted)
            ]
        return tuple([value for column in columns for value in column])


_AGGREGATES: dict[str, Callable[[Sequence[float]], float]] = {
    "mean": fmean,
    "max": max,
    "min": min,
    "sum": math.fsum,
    "last": lambda values: values[-1],
}


def aggregate_readings(readings: Sequence[Sequence[float]], how: str) -> list[float]:
    """Aggregate a period's readings into one value per monitored entity; NaN if it has no reading."""
    known = ([value for value in values if value == value] for values in zip(*readings, strict=True))
    return [_AGGREGATES[how](values) if values else math.nan for values in known]
