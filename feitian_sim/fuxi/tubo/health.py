"""The health score that a Tubo computes for its machine, from 0 (unusable) to 100.

The score is the lower of two percentages: working disks, and successful recent launches. Launches count only if there are
at least three. A disabled machine launches nothing, so its Tubo clears the launch history after a while.
"""

from collections import deque

#: Number of launches remembered, and the minimum number for a score. Source: own assumption.
_REMEMBERED = 10
_FEWEST = 3
BEST = 100


class LaunchHistory:
    """The outcomes of the last launches on a machine."""

    __slots__ = ("_last",)

    def __init__(self) -> None:
        self._last: deque[bool] = deque(maxlen=_REMEMBERED)

    def record(self, ok: bool) -> None:
        """Add the outcome of one launch."""
        self._last.append(ok)

    def forget(self) -> None:
        """Clear the launch history."""
        self._last.clear()

    @property
    def score(self) -> int:
        """The share of launches that succeeded, in percent."""
        count = len(self._last)
        return BEST if count < _FEWEST else BEST * sum(self._last) // count


def compute_health(launches: int, working_disks: int, disks: int) -> int:
    """Return a machine's health score: the lower of its launch score and its percentage of working disks."""
    return min(launches, BEST * working_disks // disks if disks else BEST)
