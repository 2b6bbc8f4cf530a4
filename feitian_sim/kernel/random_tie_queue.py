"""Event queue that runs events with the same timestamp in random order. Only ``feitian check`` uses it.

A correct model does not depend on the order of two events in the same nanosecond, unless one caused the other. Random
tie-breaking exposes models that do. Events scheduled with zero delay keep their causal order: they run first in, first
out, after the events already queued for that time. A dedicated random stream breaks the ties, so the same seed always
gives the same order.
"""

from bisect import bisect_left, bisect_right
from operator import itemgetter

from feitian_sim.kernel.event_queue import Entry, EventQueue
from feitian_sim.kernel.random_streams import Stream

_key = itemgetter(0)


class TieQueue(EventQueue):
    """Event queue sorted by descending key, in which entries with equal keys are ordered randomly."""

    __slots__ = ("_dice",)

    def __init__(self, dice: Stream) -> None:
        super().__init__()
        self._dice = dice

    def refill(self) -> bool:
        """Load the next bucket as the base class does, then shuffle each group of entries with equal keys."""
        before = self.ready
        if not super().refill():
            return False
        first, last = 0, len(before)
        while first < last - 1:
            key = before[first][0]
            end = first + 1
            while end < last and before[end][0] == key:
                end += 1
            if end - first > 1:
                tied = before[first:end]
                self._dice.shuffle(tied)
                before[first:end] = tied
            first = end
        return True

    def push(self, entry: Entry) -> None:
        """Add an entry; unless it is due immediately, it gets a random position among entries with the same key."""
        ready, key = self.ready, entry[0]
        if key < self.horizon or not ready or key >= ready[-1][0]:
            super().push(entry)
            return
        self.late += 1
        first = bisect_left(ready, (key,))
        end = bisect_right(ready, key, first, key=_key)
        ready.insert(first + self._dice.integer(end - first + 1) if end > first else first, entry)
